"""The runners count right, end what hangs, and leave no process behind."""
import contextlib
import io
import json
import os
import socket
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "tools"))

from devkit import parts
from devkit.common import Failure, Tally, run_counted
from devkit.schedule import Job, run_job

TESTS = '''
import subprocess
from pathlib import Path
from lib.nodes import Skip

def test_passes(nodes):
    assert nodes.folder.is_dir()

def test_fails(nodes):
    assert 1 == 2, "one is not two"

def test_is_skipped(nodes):
    raise Skip("not today")

def test_hangs(nodes):
    child = subprocess.Popen(["sleep", "1000"])
    Path(__file__).with_name("pid").write_text(str(child.pid))
    try:
        child.wait()
    finally:
        child.kill()
        child.wait()

test_hangs.limit_s = 2
'''

OWN_NETWORK = '''
import os, socket
from lib.own_network import on_the_machines_network

def test_takes_a_port_that_is_taken_outside(nodes):
    address = ("127.0.0.1", int(os.environ["PORT"]))
    with socket.create_server(address):
        socket.create_connection(address).close()
    with on_the_machines_network():
        socket.create_connection(address).close()
'''

WITH_PEER = '''
from lib import peers
from lib.nodes import Skip

@peers.needs("valkey")
def test_peer(nodes):
    raise Skip("it does not start")
'''


class RunnerTest(unittest.TestCase):
    def test_each_outcome_is_counted(self):
        with tempfile.TemporaryDirectory() as name:
            folder = Path(name)
            (folder / "some_test.py").write_text(TESTS)
            done = subprocess.run([sys.executable, ROOT / "tests/run.py", folder / "some_test.py",
                                   "--tally", folder / "tally"], capture_output=True, text=True)
            tally = json.loads((folder / "tally").read_text())
            left_behind = int((folder / "pid").read_text())
        self.assertEqual(done.returncode, 1, done.stdout + done.stderr)
        self.assertEqual((tally["passed"], tally["failed"], tally["skipped"]), (1, 2, 1))
        self.assertEqual([each["name"] for each in tally["failures"]],
                         ["some_test.test_fails", "some_test.test_hangs"])
        self.assertIn("one is not two", done.stdout)
        self.assertIn("skip  some_test.test_is_skipped: not today", done.stdout)
        self.assertIn("no end after 6 s", done.stdout)
        with self.assertRaises(ProcessLookupError):
            os.kill(left_behind, 0)

    def test_gtest_reports_are_counted_by_case(self):
        cases = [{"name": "a", "result": "COMPLETED"}, {"name": "b", "result": "SKIPPED"},
                 {"name": "c", "result": "COMPLETED", "failures": [{"failure": "no"}]},
                 {"name": "d", "result": "SUPPRESSED"}]
        with tempfile.NamedTemporaryFile("w", suffix=".json") as report:
            json.dump({"testsuites": [{"name": "Some", "testsuite": cases}]}, report)
            report.flush()
            tally = parts.read_gtest(Path(report.name), "asan:")
        self.assertEqual(tally, Tally(1, 1, 1, [Failure("asan:Some.c", case="Some.c")]))

    def test_only_a_unit_test_that_uses_the_kernel_may_be_flaky(self):
        files = {"../../src/net/listener_test.cc": True, "src/resp/bulk_run_test.cc": False,
                 str(ROOT / "sim/worlds/server/disk_world_test.cc"): False}
        for file, may_be_flaky in files.items():
            folder = ROOT / "build/asan" if file.startswith("..") else ROOT
            self.assertTrue((folder / file).resolve().is_file(), file)
            case = {"name": "a", "file": file, "failures": [{"failure": "1 is not 2"}]}
            with tempfile.NamedTemporaryFile("w", suffix=".json") as report:
                json.dump({"testsuites": [{"name": "Some", "testsuite": [case]}]}, report)
                report.flush()
                [failed] = parts.read_gtest(Path(report.name), "", folder).failures
            self.assertEqual((failed.may_be_flaky, failed.output), (may_be_flaky, "1 is not 2"))

    def test_a_sanitizers_report_makes_every_failure_of_a_runner_count(self):
        for said, may_be_flaky in (("late", [True]), ("==1==ERROR: LeakSanitizer", [False])):
            tally = run_counted(["sh", "-c", f"echo {said}; exit 1"], "runner", 60)
            self.assertEqual([each.may_be_flaky for each in tally.failures], may_be_flaky)

    def test_a_part_that_breaks_counts_as_failed(self):
        with contextlib.redirect_stdout(io.StringIO()):
            tally = run_job(Job("broken", lambda: 1 // 0)).tally
        self.assertEqual(tally, Tally(0, 1, 0, [Failure("broken", command="./dev test broken")]))

    def test_a_runner_that_counts_nothing_has_not_passed(self):
        self.assertEqual([each.name for each in run_counted(["true"], "silent", 60).failures],
                         ["silent (exit code 0)"])

    def test_the_same_test_in_two_builds_is_one_distinct_test(self):
        total = Tally(passed=1, tests={"A.b": 1})
        total.add(Tally(passed=2, tests={"A.b": 3, "A.c": 2}))
        self.assertEqual((total.passed, total.tests), (3, {"A.b": 3, "A.c": 2}))

    def run_file(self, text, **env):
        with tempfile.TemporaryDirectory() as name:
            (Path(name) / "some_test.py").write_text(text)
            return subprocess.run([sys.executable, ROOT / "tests/run.py", f"{name}/some_test.py"],
                                  capture_output=True, text=True, env=os.environ | env).stdout

    def test_each_test_has_a_network_of_its_own(self):
        if subprocess.run(["unshare", "--net", "true"], capture_output=True).returncode != 0:
            self.skipTest("network namespaces need privileges")
        with socket.create_server(("127.0.0.1", 0)) as taken:
            said = self.run_file(OWN_NETWORK, PORT=str(taken.getsockname()[1]))
        self.assertIn("1 passed, 0 failed", said)

    def test_a_test_with_peers_is_skipped_only_without_micromamba(self):
        with tempfile.TemporaryDirectory() as name:
            env = {"PATH": name, "XDG_CACHE_HOME": name}
            said = self.run_file(WITH_PEER, **env)
            self.assertIn("skip  some_test.test_peer: it needs valkey-server=9.1: put micromamba "
                          "on the PATH and run ./dev setup\n0 passed, 0 failed, 1 skipped", said)
            micromamba = Path(name) / "micromamba"
            micromamba.write_text("#!/bin/sh\necho no network; exit 1\n")
            micromamba.chmod(0o755)
            said = self.run_file(WITH_PEER, **env)
            self.assertIn("micromamba could not install valkey-server=9.1", said)
            self.assertIn("no network", said)
            self.assertIn("0 passed, 1 failed", said)
            micromamba.write_text('#!/bin/sh\n/bin/mkdir "$4"\n')
            said = self.run_file(WITH_PEER, **env)
            self.assertIn("It must not be skipped", said)
            self.assertIn("0 passed, 1 failed", said)


if __name__ == "__main__":
    unittest.main()
