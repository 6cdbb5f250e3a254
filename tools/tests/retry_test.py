"""What ./dev test and ./dev soak --flaky make of tests that fail always, or once, or by a crash."""
import contextlib
import io
import sys
import tempfile
import threading
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from devkit import durations, process_tests, soak, suite, summary
from devkit.common import Stopwatch, Tally, failure, say
from devkit.flaky import FlakyTest, Record
from devkit.schedule import Job, Lane

PRELUDE = '''
import subprocess
from pathlib import Path
from lib.nodes import Skip

def attempt():
    with open(Path(__file__).with_name("attempts"), "a") as file:
        file.write("x")
        return file.tell()

def crash(nodes, name="banyan-server"):
    program = Path(__file__).with_name(name)
    program.write_text("#!/bin/sh\\nkill -SEGV $$\\n")
    program.chmod(0o755)
    subprocess.run([program], cwd=nodes.folder)

def test_it(nodes):
'''


class RunTest(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.said = self.enterContext(contextlib.redirect_stdout(io.StringIO()))
        self.enterContext(mock.patch.object(durations, "save"))
        self.record = Record(self.folder / "flaky", "first code")

    def run_jobs(self, jobs, *words):
        return suite.conclude(suite.judge(jobs, suite.read_options(list(words)), self.record),
                              Stopwatch())

    def run_test(self, *lines, words=()):
        """A real test with these lines, in a process of its own. Returns the run's exit code."""
        path = self.folder / "some_test.py"
        path.write_text(PRELUDE + "".join(f"    {line}\n" for line in lines))
        return self.run_jobs([process_tests.job_of(test, "processes", {})
                              for test in process_tests.discover([path])], *words)

    def attempts(self):
        return len((self.folder / "attempts").read_text())

    def end(self):
        return "\n".join(self.said.getvalue().splitlines()[-100:])

    def kept(self):
        return [path.read_text() for path in self.record.folder.glob("*/*.txt")]

    def failing(self, name, times, **how):
        """A job that fails so many times, and passes from then on."""
        results = iter([failure(name, f"{name} is wrong", **how) for _ in range(times)])
        return Job(name, lambda: next(results, Tally(passed=1)), lane=Lane.waiting)


class RetryTest(RunTest):
    def test_a_test_that_always_fails_fails_the_run(self):
        self.assertEqual(self.run_test("assert attempt() * 0 == 7, 'the count'"), 1)
        self.assertEqual(self.attempts(), 3)
        self.assertRegex(self.end(), r"failed: some_test.test_it\n"
                                     r"    AssertionError: the count\n"
                                     r"    some_test.py:18: assert attempt\(\) \* 0 == 7.*\n"
                                     r"    left: 0\n    right: 7\n"
                                     r"    again: ./dev test processes --filter some_test.test_it\n"
                                     r"in .*\n0 passed, 1 failed")
        self.assertEqual(self.record.waiting(), {})

    def test_a_flaky_test_is_reported_and_kept(self):
        self.assertEqual(self.run_test("assert attempt() > 2, 'too early'"), 0)
        self.assertRegex(self.end(), r"flaky: some_test.test_it\n    AssertionError: too early\n"
                                     r"(.*\n)+    output: .*txt\nin .*\n1 passed, 0 failed")
        [output] = self.kept()
        self.assertRegex(output, r"(?s)left: 1\n.*left: 2\n")
        later = Record(self.record.folder)
        self.assertEqual(later.waiting(),
                         {FlakyTest("processes", "some_test.test_it", "", False): "first code"})
        self.assertIn("1 flaky test is waiting", later.announcement())

    def test_no_retry_lets_the_first_failure_count(self):
        self.assertEqual(self.run_test("assert attempt() > 1", words=["--no-retry"]), 1)
        self.assertEqual(self.attempts(), 1)

    def test_a_test_that_crashes_a_server_once_fails_the_run(self):
        self.assertEqual(self.run_test("if attempt() == 1:", "    crash(nodes)",
                                       "    raise ConnectionError"), 1)
        self.assertEqual((self.attempts(), self.kept()), (1, []))
        self.assertIn("failed: some_test.test_it\n    banyan-server crashed by signal 11",
                      self.end())

    def test_a_crash_counts_although_the_test_has_not_noticed_it(self):
        self.assertEqual(self.run_test("crash(nodes, 'banyan-relay')"), 1)
        self.assertIn("0 passed, 1 failed", self.end())

    def test_a_crash_in_a_repetition_counts(self):
        self.assertEqual(self.run_test("number = attempt()", "assert number > 1",
                                       "if number == 2: crash(nodes)"), 1)
        self.assertEqual(self.attempts(), 2)
        self.assertIn("failed: some_test.test_it\n    banyan-server crashed", self.end())

    def test_reports_in_a_log_count(self):
        for report in ("CHECK failed: a < b (src/x.cc:7)", "7:M # === ASSERTION FAILED ===",
                       "==7==ERROR: AddressSanitizer: heap-use-after-free",
                       "WARNING: ThreadSanitizer: data race", "x.cc:7:3: runtime error: overflow",
                       "Banyan 1.0 crashed by signal: 11"):
            self.assertEqual(self.run_test(f"(nodes.folder / 'x.log').write_text({report!r})"), 1)
            self.assertIn(f"(a crash)\n    {report}\n", self.end())

    def test_crashes_of_other_programs_are_left_to_the_test(self):
        self.assertEqual(self.run_test("crash(nodes, 'nutcracker')",
                                       "print('Redis 7.0.15 crashed by signal: 11')"), 0)

    def test_being_skipped_is_not_passing(self):
        self.assertEqual(self.run_test("assert attempt() > 1", "raise Skip('not now')"), 1)

    def test_ten_flaky_tests_pass_and_eleven_fail_the_run(self):
        for count, code in ((10, 0), (11, 1)):
            jobs = [self.failing(f"test{n}", 1, may_be_flaky=True) for n in range(count)]
            self.assertEqual(self.run_jobs(jobs), code)
            self.assertEqual(len(self.record.waiting()), count)
        self.assertIn("failed: more than 10 tests were flaky", self.end())

    def test_a_failure_without_real_clocks_counts_at_once(self):
        self.assertEqual(self.run_jobs([self.failing("sim", 1)]), 1)
        self.assertNotIn("runs again", self.said.getvalue())

    def test_only_the_failed_case_runs_again_and_after_everything_else(self):
        order, has_failed = [], threading.Event()

        def whole():
            tally = Tally(passed=5)
            for line in (3, 9):
                tally.add(failure(f"a.test:{line}", "no reply", "a.test", may_be_flaky=True))
            has_failed.set()
            return tally

        def other():
            has_failed.wait(60)
            order.append("other")
            return Tally(passed=1)
        jobs = [Job("transcripts", whole, lane=Lane.waiting,
                    run_case=lambda case: order.append(case) or Tally(passed=2)),
                Job("other", other)]
        self.assertEqual(self.run_jobs(jobs), 0)
        self.assertEqual(order, ["other", "a.test"])
        self.assertIn("8 passed, 0 failed", self.end())

    def test_a_flaky_failure_does_not_excuse_its_namesake_in_another_build(self):
        jobs = [self.failing("a.test:3", times, may_be_flaky=True) for times in (1, 3)]
        jobs[1].command = "./dev test transcripts-asan"
        self.assertEqual(self.run_jobs(jobs), 1)
        self.assertIn("again: ./dev test transcripts-asan", self.end())


class SummaryTest(RunTest):
    def test_the_last_hundred_lines_have_each_failure(self):
        def noisy(name):
            return lambda: failure(name, f"{name} is wrong\n" + "more\n" * 500)
        self.run_jobs([Job(f"test{n}", noisy(f"test{n}")) for n in range(30)])
        for n in range(30):
            self.assertIn(f"failed: test{n}\n    test{n} is wrong\n    again: ./dev test test{n}\n",
                          self.end())

    def test_a_build_shows_the_error_that_it_has_printed(self):
        def build():
            say("[1/2] Building\n" * 50 + "src/a.cc:3:9: error: no such name")
            return failure("build")
        self.run_jobs([Job("build", build), Job("test", Tally, after=("build",))])
        self.assertIn("failed: build\n    src/a.cc:3:9: error: no such name\n", self.end())
        self.assertIn("failed: test (not run: build failed)\n", self.end())

    def test_the_line_of_the_test_is_shown_and_not_that_of_a_library(self):
        output = ('Traceback (most recent call last):\n'
                  '  File "/x/a_test.py", line 7, in test_a\n    wait_until(ready)\n'
                  '  File "/x/lib/wait.py", line 9, in wait_until\n    raise Late(what)\n'
                  '    ^^^^^\nLate: it is ready\n--- node1, end of its log\nTraceback of another\n')
        self.assertEqual(summary.cause_in(output),
                         ["Late: it is ready", "a_test.py:7: wait_until(ready)"])


class SoakTest(RunTest):
    TEST = FlakyTest("processes", "a", "", False)

    def soak(self, job, code, times=50):
        self.record.keep(self.TEST, "the first failure")
        return soak.try_flaky({self.TEST: job}, Record(self.record.folder, code), times)

    def test_failures_are_counted_and_kept(self):
        self.assertFalse(self.soak(self.failing("a", 3, may_be_flaky=True), "other code"))
        self.assertIn("a: 3 of 50 runs failed", self.end())
        self.assertEqual((len(self.kept()), self.record.waiting()), (4, {self.TEST: "other code"}))

    def test_a_test_is_forgotten_only_after_a_change_and_fifty_passes(self):
        for job, code, times in ((self.failing("a", 0), "first code", 50),
                                 (self.failing("a", 0), "other code", 49),
                                 (Job("a", lambda: Tally(skipped=1)), "other code", 50)):
            self.assertTrue(self.soak(job, code, times))
            self.assertIn(self.TEST, self.record.waiting())
        self.assertTrue(self.soak(self.failing("a", 0), "other code"))
        self.assertEqual((self.kept(), self.record.waiting()), ([], {}))

    def test_a_test_that_is_gone_has_not_passed(self):
        for job in (None, Job("a", Tally)):
            self.assertTrue(self.soak(job, "other code"))
            self.assertIn("a: this checkout has no such test", self.end().splitlines()[-1])
            self.assertIn(self.TEST, self.record.waiting())

    def test_a_damaged_record_is_passed_over(self):
        self.record.keep(self.TEST, "a failure").with_name("test.json").write_text('{"test')
        self.assertEqual(self.record.announcement(), "No flaky tests are waiting.")
