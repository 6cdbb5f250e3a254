"""tools/install on machines that lack something."""
import re
import shutil
import subprocess
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]


class InstallTest(unittest.TestCase):
    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.bin = Path(folder.name)
        for name in ("sh", "dirname", "sed", "grep", "mktemp", "rm", "tail", "env"):
            (self.bin / name).symlink_to(shutil.which(name))
        self.program("id", "echo 1000")

    def program(self, name: str, body: str) -> None:
        (self.bin / name).write_text(f"#!{shutil.which('sh')}\n{body}\n")
        (self.bin / name).chmod(0o755)

    def install(self, *sections: str) -> tuple[int, list[str]]:
        done = subprocess.run([ROOT / "tools/install", *sections], capture_output=True, text=True,
                              env={"PATH": str(self.bin), "TMPDIR": str(self.bin)})
        return done.returncode, (done.stdout + done.stderr).splitlines()

    def test_without_root_it_prints_the_command_to_type(self):
        self.program("dpkg-query", "echo 'installed g++'; echo 'config-files ninja-build'")
        code, said = self.install("run")
        self.assertEqual((code, len(said)), (1, 2), said)
        self.assertIn("apt-get install -y --no-install-recommends python3 ninja-build", said[1])
        self.assertNotIn("clang", said[1])
        self.assertIn("clang-22", self.install("run", "test")[1][1])

    def test_nothing_is_said_when_everything_is_there(self):
        self.program("dpkg-query", 'shift 3; for name; do echo "installed $name"; done')
        self.assertEqual(self.install("run", "test"), (0, []))

    def test_what_went_wrong_is_told_with_the_line_to_type(self):
        self.program("dpkg-query", "exit 1")
        self.program("sudo", "echo 'no network'; exit 100")
        code, said = self.install("run")
        self.assertEqual(code, 1)
        self.assertIn("no network", said)
        self.assertTrue(said[-1].startswith("apt-get update && apt-get install"), said)

    @unittest.skipUnless(shutil.which("dpkg-query"), "this is no Debian")
    def test_the_package_of_each_included_header_is_listed(self):
        names = {name for folder in ("src", "sim", "fuzz", "bench")
                 for path in (ROOT / folder).rglob("*") if path.suffix in (".h", ".cc")
                 for name in re.findall(r"^#include <(.*\..*)>", path.read_text(), re.M)}
        found = subprocess.run(["dpkg-query", "-S", *(f"/usr/include/{name}" for name in names)],
                               capture_output=True, text=True).stdout
        needed = set(re.findall(r"^[^: ]+(?=:)", found, re.M))
        self.assertIn("libgtest-dev", needed)
        of_compiler = {"libc6-dev", "linux-libc-dev"}
        listed = set((ROOT / "tools/packages.txt").read_text().splitlines())
        self.assertEqual(needed - of_compiler - listed, set())


if __name__ == "__main__":
    unittest.main()
