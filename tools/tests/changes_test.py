"""Which files count as changed."""
import os

from repository import Repository

from devkit import changes
from devkit.common import DevError


class ChangesTest(Repository):
    def push(self):
        self.git("update-ref", "refs/remotes/origin/main", "HEAD")

    def test_a_branch_has_changed_what_main_lacks(self):
        self.commit("src/old.cc", "src/gone.h")
        self.git("switch", "-qc", "branch")
        self.commit("src/first.cc", "src/page.md")
        self.commit("src/second.h")
        self.write("src/new one.cc")
        (self.root / "src/gone.h").unlink()
        for change in (changes.unpushed(), changes.unverified()):
            self.assertEqual(change.files, ["src/first.cc", "src/gone.h", "src/new one.cc",
                                            "src/page.md", "src/second.h"])

    def test_without_an_upstream_or_a_pass_the_last_hours_count(self):
        for hour in range(8):
            self.commit(f"src/{hour}.cc", hour=hour)
        self.assertEqual(changes.unverified().files, [f"src/{hour}.cc" for hour in (4, 5, 6, 7)])
        self.assertEqual(changes.unpushed().files, [])

    def test_continuous_integration_sees_all_since_the_last_pass(self):
        self.commit("src/old.cc")
        changes.record_pass(changes.committed_head())
        for number in range(30):
            self.commit(f"src/{number:02}.cc", hour=100 + number)
        self.push()
        self.assertEqual(changes.unverified().files, [])
        os.environ["CI"] = "true"
        self.assertEqual(changes.unverified().files, [f"src/{n:02}.cc" for n in range(30)])
        changes.record_pass(changes.committed_head())
        self.assertEqual(changes.unverified().files, [])

    def test_a_pass_counts_only_for_the_code_that_was_tested(self):
        self.commit("src/old.cc")
        self.git("switch", "-qc", "other")
        self.commit("src/other.cc")
        changes.record_pass(changes.committed_head())
        self.git("switch", "-q", "main")
        self.commit("src/new.cc")
        at_start = changes.committed_head()
        self.write("src/new.cc", "int mended;")
        changes.record_pass(at_start)
        changes.record_pass(changes.committed_head())
        self.assertIsNone(changes.last_passed("HEAD"))

    def test_only_comments_that_the_linter_reads_are_a_change(self):
        old = '// Why.\nf(/*size=*/1);  // NOLINT\nauto text = R"(// a\n)";  // so\n'
        self.write("src/a.h", old)
        self.commit()
        for before, after, counts in (("Why.", "For\n// this.\n", False), ("  // so", "", False),
                                      ("size", "count", True), ("NOLINT", "fine", True),
                                      ("// a", "// b", True), ("// a", "// a\n", True),
                                      ("1", "2", True)):
            self.write("src/a.h", old.replace(before, after))
            change = changes.unpushed()
            self.assertEqual((bool(change.files), bool(change.reworded)), (counts, not counts),
                             after)

    def test_the_layout_is_no_change(self):
        old = '#define A(b) b\nf(a, - -b, "x y");\n'
        self.write("src/a.h", old)
        self.commit()
        for before, after, counts in (("a, ", "a,\n  ", False), ("f(", "f (", False),
                                      ("- -", "--", True), ("x y", "x  y", True),
                                      ("A(", "A (", True), ("b\nf", "b f", True)):
            self.write("src/a.h", old.replace(before, after))
            self.assertEqual(bool(changes.unpushed().files), counts, after)

    def test_main_has_changed_what_its_upstream_lacks(self):
        self.commit("src/old.cc")
        self.commit("src/pushed.cc")
        self.push()
        self.commit("src/new.cc")
        os.environ["CI"] = "true"
        for change in (changes.unpushed(), changes.unverified()):
            self.assertEqual(change.files, ["src/new.cc"])

    def test_a_clone_of_one_commit_has_nothing_new(self):
        self.commit("src/only.cc")
        self.assertEqual(changes.unverified().files, [])

    def test_an_unknown_commit_is_an_error(self):
        self.commit("src/only.cc")
        with self.assertRaisesRegex(DevError, "git does not know the commit nowhere"):
            changes.since("nowhere")
