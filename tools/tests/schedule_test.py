"""In which order the jobs of a test run start, and how many at once."""
import contextlib
import io
import os
import subprocess
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from devkit import common, durations, process_tests
from devkit.common import ROOT, TIMED_OUT, Tally, failure, watch
from devkit.durations import Duration
from devkit.schedule import Job, Lane, Schedule, total_of


class ScheduleTest(unittest.TestCase):
    def setUp(self):
        self.said = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.order = []

    def job(self, name, result=None, **more):
        return Job(name, lambda: self.order.append(name) or result or Tally(passed=1), **more)

    def test_what_others_need_starts_first_and_then_the_slowest(self):
        jobs = [self.job("build"), self.job("quick"), self.job("new", guess_s=5),
                self.job("slow", after=("build",))]
        Schedule(jobs, {"quick": Duration(1, 1), "slow": Duration(9, 9)}, cpus=1).run()
        self.assertEqual(self.order, ["build", "slow", "new", "quick"])

    def test_waiting_jobs_run_beside_a_build_and_at_a_higher_priority(self):
        together, priorities = threading.Barrier(5, timeout=30), {}

        def meet(name):
            priorities[name] = os.nice(0)
            together.wait()
            return Tally(passed=1)
        jobs = [Job("build", lambda: meet("build"))]
        jobs += [Job(name, lambda name=name: meet(name), lane=Lane.waiting) for name in "abcd"]
        total = total_of(Schedule(jobs, dict.fromkeys("abcd", Duration(4, 1)), cpus=1).run())
        self.assertEqual(total, Tally(passed=5))
        self.assertEqual((priorities["build"], priorities["a"]), (19, os.nice(0)))

    def test_busy_jobs_get_a_processor_each(self):
        jobs = [self.job(name, lane=Lane.waiting) for name in "abcd"]
        schedule = Schedule(jobs, dict.fromkeys("abcd", Duration(4, 8)), cpus=2)
        schedule.start_what_fits()
        self.assertEqual([job.name for job in schedule.running], ["a", "b"])
        self.assertEqual(len(schedule.run()), 4)

    def test_a_test_with_a_browser_gets_a_processor_though_it_was_measured_as_idle(self):
        tests = process_tests.discover([ROOT / "tests/dashboard/dashboard_api_test.py"])
        jobs = [process_tests.job_of(test, "processes", {}) for test in tests]
        schedule = Schedule(jobs, {job.name: Duration(20, 4) for job in jobs}, cpus=2)
        shares = {job.name.partition(".")[2]: schedule.share(job) for job in jobs}
        self.assertEqual(shares["test_the_page_without_a_mouse"], 1)
        self.assertEqual(min(shares.values()), 0.2)

    def test_nothing_runs_on_a_failed_build_and_nothing_passes(self):
        jobs = [self.job("build", failure("build")), self.job("test", after=("build",))]
        total = total_of(Schedule(jobs, {}).run())
        self.assertEqual(self.order, ["build"])
        self.assertEqual((total.line(), [each.name for each in total.failures]),
                         ("0 passed, 2 failed, 0 skipped",
                          ["build", "test (not run: build failed)"]))

    def test_the_last_lane_waits_for_the_others(self):
        jobs = [self.job("proofs", lane=Lane.last, guess_s=99), self.job("build"),
                self.job("test", lane=Lane.waiting, after=("build",))]
        Schedule(jobs, {}).run()
        self.assertEqual(self.order, ["build", "test", "proofs"])

    def test_a_starved_program_is_not_taken_for_one_that_hangs(self):
        with mock.patch.object(common, "_starved_seconds", return_value=600):
            self.assertEqual(watch(["sleep", "0.3"], 0.1).code, 0)
        self.assertEqual(watch(["sleep", "600"], 0.1).code, TIMED_OUT)

    @unittest.skipUnless(Path("/proc/self/schedstat").exists(), "the kernel does not tell")
    def test_two_programs_on_one_processor_starve_each_other(self):
        busy = ["taskset", "-c", str(min(os.sched_getaffinity(0))),
                "sh", "-c", "i=0; while [ $i -lt 100000 ]; do i=$((i + 1)); done"]
        with subprocess.Popen(busy) as first, subprocess.Popen(busy):
            os.waitid(os.P_PID, first.pid, os.WEXITED | os.WNOWAIT)
            self.assertGreater(common._starved_seconds(first.pid), 0.001)

    def test_a_skipped_job_does_not_say_ok(self):
        Schedule([self.job("test", Tally(skipped=1, remarks=["no root"]))], {}).run()
        self.assertEqual(self.said.getvalue(), "skip  test: no root\n")

    def test_durations_are_kept_and_a_damaged_record_is_passed_over(self):
        path = Path(self.enterContext(tempfile.TemporaryDirectory())) / "durations.json"
        path.write_text('{"a": [1')
        durations.save({"a": Duration(1, 2)}, path)
        durations.save({"b": Duration(3, 4)}, path)
        self.assertEqual(durations.read(path), {"a": Duration(1, 2), "b": Duration(3, 4)})
