"""A small git repository in the place of this one, for tests of the tools."""
import os
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path
from unittest import mock

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

from devkit import changes, common, graph, lint

AUTHOR = ["-c", "user.name=test", "-c", "user.email=test@example.org"]


class Repository(unittest.TestCase):
    def setUp(self) -> None:
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        for module in (common, graph, lint):
            self.enterContext(mock.patch.object(module, "ROOT", self.root))
        self.enterContext(mock.patch.object(changes, "PASSED", self.root / ".git/passed"))
        self.enterContext(mock.patch.dict(os.environ, {"CI": ""}))
        self.addCleanup(graph.included.cache_clear)
        self.git("init", "-q", "-b", "main")

    def git(self, *words: str, **env: str) -> None:
        subprocess.run(["git", *AUTHOR, *words], cwd=self.root, check=True, env=os.environ | env)

    def write(self, name: str, text: str = "") -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path

    def commit(self, *names: str, hour: int = 0) -> None:
        for name in names:
            self.write(name, f"// {name}\n")
        self.git("add", ".")
        self.git("commit", "-qm", "test", GIT_COMMITTER_DATE=f"{1_700_000_000 + hour * 3600} +0000")
