"""What each size of ./dev test takes after a change, with the real graph of this repository."""
import sys
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from devkit import parts, selection
from devkit.changes import Change


class SelectionTest(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.parts = parts.all_parts([])
        cls.area_of = {test.title: test.area for test in parts.all_process_tests()}

    def choose(self, choice, *files):
        chosen = choice(self.parts, Change(list(files), "abc"))
        return chosen, {part.name for part in chosen.parts}

    def areas(self, chosen):
        return {self.area_of[title] for title in chosen.process_tests}

    def test_the_usual_run_has_the_short_process_tests_and_says_what_it_leaves_out(self):
        chosen, names = self.choose(selection.usual)
        long = {test.title for test in selection.long_tests()}
        self.assertEqual((chosen.process_tests, chosen.worlds), (set(self.area_of) - long, None))
        self.assertLess(len(long), len(self.area_of) / 5)
        self.assertLessEqual({"transcripts", "transcripts-asan", "processes", "interop", "sim",
                              "unit:sim", "differential"}, names)
        self.assertFalse([name for name in names if name.startswith(("asan:", "tsan:", "fuzz:"))])
        self.assertRegex(chosen.not_run[0], r"check:portable, asan:sim, \d+ of tsan:\*.*--full")
        self.assertIn(f"{len(long)} long process tests", chosen.not_run[1])
        self.assertRegex(chosen.not_run[2], r"check:tidy.* of asan:\*.* of fuzz:\*.*--full")

    def test_the_usual_run_has_a_long_test_that_has_changed(self):
        for file, has_it in (("tests/dashboard/dashboard_test.py", True),
                             ("web/src/page.tsx", True), ("src/base/check.h", False)):
            chosen, _ = self.choose(selection.usual, file)
            self.assertEqual(selection.PAGE_TEST in chosen.process_tests, has_it, file)

    def test_sanitizers_fuzzing_and_the_linter_follow_the_change(self):
        _, names = self.choose(selection.usual, "src/data/log/log.cc")
        self.assertLessEqual({"check:tidy", "check:headers", "build:release", "fuzz:aof_parser",
                              "asan:log", "asan:node"}, names)
        self.assertFalse({"fuzz:http_request", "asan:resp"} & names)

    def test_the_usual_run_needs_two_builds_besides_that_of_the_short_run(self):
        needs = parts.Builds()
        for part in self.choose(selection.usual, "CMakeLists.txt", "src/base/check.h")[0].parts:
            part.jobs(parts.Size(), needs)
        self.assertEqual({preset for preset, _ in needs.groups}, {"release", "checked", "asan"})

    def test_the_full_run_has_all_that_the_usual_one_leaves_out(self):
        self.assertIsNone(selection.full(self.parts).process_tests)
        names = {part.name for part in selection.full(self.parts).parts}
        self.assertLessEqual({part.name for part in self.parts
                              if part.name.startswith(("asan:", "fuzz:", "check:"))}, names)
        self.assertLessEqual({"tsan:log", "tsan:node", "transcripts-tsan"}, names)

    def test_a_change_in_the_proxy_takes_what_runs_the_proxy(self):
        chosen, names = self.choose(selection.affected, "src/programs/proxy/core/guard.cc")
        self.assertLessEqual({"asan:proxy", "asan:proxy_program", "transcripts", "sim"}, names)
        self.assertEqual(chosen.targets, {"proxy"})
        self.assertFalse({"asan:node", "differential", "transcripts-asan"} & names)
        self.assertIn("proxy", chosen.worlds)
        self.assertNotIn("cluster", chosen.worlds)
        self.assertLessEqual({"proxy", "dashboard", "client"}, self.areas(chosen))
        self.assertFalse({"storage", "cluster", "relay"} & self.areas(chosen))
        self.assertEqual({name for name in names if name.startswith("fuzz:")},
                         {"fuzz:proxy_conversation"})

    def test_a_change_in_a_family_of_commands_takes_the_tests_of_commands(self):
        chosen, names = self.choose(selection.affected, "src/commands/collections/hash.cc")
        self.assertLessEqual({"asan:collections", "transcripts-asan", "differential"}, names)
        self.assertIn("asan:keys", names)
        self.assertFalse({"asan:encodings", "asan:active", "asan:node"} & names)
        self.assertEqual(self.areas(chosen), selection.FAMILY_AREAS)
        self.assertIn("only use the changed commands", chosen.not_run[-1])

    def test_a_change_in_the_backup_program_takes_its_tests_in_all_areas(self):
        for files in (["src/programs/backup/restoring/replay.cc"],
                      ["src/programs/backup/restoring/replay.cc",
                       "src/commands/collections/hash.cc"]):
            chosen, _ = self.choose(selection.affected, *files)
            self.assertLessEqual({"backup", "chaos", "packages"}, self.areas(chosen), files)

    def test_a_header_or_a_deleted_file_of_the_server_takes_every_area(self):
        for file in ("src/data/store/keyspace.h", "src/node/storage/gone.cc", "CMakeLists.txt"):
            chosen, names = self.choose(selection.affected, file)
            self.assertEqual(chosen.process_tests, set(self.area_of), file)
            self.assertLessEqual({"asan:node", "sim", "differential"}, names)
            self.assertLessEqual({"replication", "disk"}, chosen.worlds)

    def test_a_changed_module_takes_the_tests_that_import_it(self):
        chosen, names = self.choose(selection.affected, "tests/lib/kafka.py")
        self.assertEqual(self.areas(chosen), {"relay"})
        self.assertFalse([name for name in names if name.startswith("asan:")])

    def test_a_unit_test_takes_only_its_program(self):
        chosen, names = self.choose(selection.affected, "src/resp/bulk_run_test.cc")
        self.assertEqual([name for name in names if name.startswith("asan:")], ["asan:resp"])
        self.assertEqual((chosen.process_tests, chosen.worlds), (set(), set()))

    def test_the_usual_run_takes_the_first_share_of_the_seeds(self):
        self.assertEqual(parts.Size().seeds_of(200), range(1, 11))
        self.assertEqual(parts.Size().environment()["BANYAN_SEED_SHARE"], "0/20")
        self.assertEqual(parts.Size(share=3).seeds_of(200), range(31, 41))

    def test_the_shares_of_the_seeds_make_up_all_of_them(self):
        seeds = [seed for share in range(parts.SHARES) for seed in parts.share_of(25, share)]
        self.assertEqual(seeds, list(range(1, 26)))
