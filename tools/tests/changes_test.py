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

    def test_on_main_without_an_upstream_the_last_commits_count(self):
        for number in range(changes.RECENT_COMMITS + 2):
            self.commit(f"src/{number:02}.cc", hour=24 * number)
        self.assertEqual(changes.unverified().files,
                         [f"src/{number:02}.cc" for number in range(2, changes.RECENT_COMMITS + 2)])
        self.assertEqual(changes.unpushed().files, [])

    def test_continuous_integration_sees_a_whole_day_of_pushed_commits(self):
        self.commit("src/old.cc")
        for number in range(30):
            self.commit(f"src/{number:02}.cc", hour=100 + number // 3)
        self.push()
        self.assertEqual(changes.unverified().files, [])
        os.environ["CI"] = "true"
        self.assertEqual(changes.unverified().files, [f"src/{n:02}.cc" for n in range(30)])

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
