"""The check of links in the manual, which must also work where the package installs it."""
import sys
import tempfile
import unittest
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1]))

import check_docs


class LinksTest(unittest.TestCase):
    def errors(self, name: str, text: str) -> list[str]:
        with tempfile.TemporaryDirectory() as folder:
            root = Path(folder)
            (root / "docs/guides").mkdir(parents=True)
            (root / "LICENSE").touch()
            (root / "docs/other.md").touch()
            (root / name).write_text(text)
            return check_docs.check_links(root, root / name)

    def test_a_link_is_relative_to_its_page(self):
        self.assertEqual(self.errors("docs/guides/a.md", "[a](../other.md) [b](other.md#part)"),
                         ["docs/guides/a.md: the link to other.md is broken"])

    def test_only_the_readme_may_link_to_files_that_are_not_packaged(self):
        self.assertEqual(self.errors("README.md", "[a](LICENSE)"), [])
        self.assertEqual(self.errors("docs/a.md", "[a](../LICENSE)"),
                         ["docs/a.md: the link to ../LICENSE leads out of the packaged manual"])

    def test_code_and_web_addresses_are_ignored(self):
        self.assertEqual(self.errors("docs/a.md", "`f[0](x)` [a](https://example.org)"), [])
