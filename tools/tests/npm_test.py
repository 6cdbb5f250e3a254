"""The packages from npm are installed once, whether that succeeds or fails."""
import io
import os
from contextlib import redirect_stdout
from dataclasses import replace
from unittest import mock

from repository import Repository

from devkit import npm, parts
from devkit.common import Tally
from devkit.process_tests import ProcessTest
from devkit.schedule import Schedule, total_of


class NpmTest(Repository):
    def run_tests(self, status):
        """Three tests that need npm and one that does not. Also returns the calls of npm so far."""
        self.write("tests/clients/package.json")
        self.write("web/package-lock.json")
        self.write("bin/npm", f"#!/bin/sh\necho $1 >>{self.root}/calls\nmkdir -p node_modules\n"
                              f"exit {status}\n").chmod(0o755)
        tests = [ProcessTest("a/b.py", str(number), 1, [], ["npm"] if number else [], [], False)
                 for number in range(4)]
        needs = parts.Builds()
        with mock.patch.object(parts, "all_process_tests", lambda: tests), \
                mock.patch.object(needs, "need", lambda *_: ()), redirect_stdout(io.StringIO()), \
                mock.patch.dict(os.environ, PATH=f"{self.root}/bin:{os.environ['PATH']}"), \
                mock.patch.multiple(npm, ROOT=self.root, CLIENTS=self.root / "clients",
                                    PAGE=self.root / "web"):
            jobs = parts.process_part("processes", "checked", False).jobs(parts.Size(), needs)
            jobs = [replace(job, run=lambda: Tally(passed=1)) for job in jobs]
            total = total_of(Schedule(needs.jobs() + jobs, {}).run())
        return total.passed, (self.root / "calls").read_text().split()

    def test_a_failure_is_tried_once_and_stops_only_the_tests_that_need_npm(self):
        self.assertEqual(self.run_tests(1), (1, ["install"]))

    def test_a_second_run_installs_nothing(self):
        for _ in range(2):
            self.assertEqual(self.run_tests(0), (4, ["install", "ci"]))
