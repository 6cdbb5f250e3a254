"""What clang-tidy gets: every wanted file, unless it is known to be fine."""
from pathlib import Path
from unittest import mock

from repository import Repository

from devkit import lint
from devkit.common import DevError, Ended


class LintTest(Repository):
    def setUp(self):
        super().setUp()
        self.enterContext(mock.patch.object(lint, "MARKS", self.root / "cache"))
        self.addCleanup(lint.digest.cache_clear)
        self.write(".clang-tidy", "Checks: '*'\n")
        self.units = []
        self.enterContext(mock.patch.object(lint, "units", lambda: self.units))
        self.enterContext(mock.patch.object(lint, "watch", self.clang_tidy))
        self.read = []

    def clang_tidy(self, words, _):
        self.read.append(Path(words[words.index("--") - 1]).read_text())
        return Ended(int("bad" in self.read[-1]), "", 0)

    def batch(self, *names):
        text = "".join(f'#include "src/{name}.cc"\n' for name in names)
        self.units.append(lint.Unit(self.write(f"build/batches/{names[0]}.cc", text), ()))
        return [self.write(f"src/{name}.cc", f"int {name};\n") for name in names]

    def is_fine(self, files):
        return not any([job.run().failed for job in lint.jobs_for(files)])

    def test_a_file_is_read_again_when_a_header_has_changed(self):
        source = self.write("src/a.cc", '#include "a.h"\n')
        header = self.write("src/a.h", "int a;\n")
        before = lint.mark(source)
        header.write_text("// A new comment.\nint a;\n")
        lint.digest.cache_clear()
        self.assertEqual(lint.mark(source), before)
        header.write_text("int b;\n")
        lint.digest.cache_clear()
        self.assertNotEqual(lint.mark(source), before)

    def test_a_file_that_was_fine_is_not_read_again(self):
        good, bad = self.batch("good"), self.batch("bad")
        self.assertFalse(self.is_fine(good + bad))
        self.assertTrue(self.is_fine(good))
        self.assertEqual(len(self.read), 2)
        self.assertFalse(self.is_fine(bad))

    def test_every_wanted_file_is_read_and_no_other(self):
        files = [self.batch(f"a{number}", f"b{number}")[1] for number in range(50)]
        self.assertTrue(self.is_fine(files))
        self.assertEqual(self.read, [f'#include "src/b{number}.cc"\n' for number in range(50)])

    def test_a_file_sees_the_headers_of_the_files_before_it_as_in_the_build(self):
        before, wanted, behind = self.batch("before", "wanted", "behind")
        beside = self.write("src/beside.h")
        before.write_text('// Why.\n#include "a/first.h"\n\n#include <set>\n#include "beside.h"\n'
                          'int table[] = {\n#include "table.inc"\n};\n')
        behind.write_text('#include "last.h"\n')
        self.assertTrue(self.is_fine([wanted]))
        self.assertEqual(self.read, ['#include "a/first.h"\n#include <set>\n'
                                     f'#include "{beside}"\n#include "src/wanted.cc"\n'])

    def test_a_header_is_read_through_a_source_that_includes_it(self):
        header = self.write("src/only.h")
        self.batch("a", "b")[1].write_text('#include "only.h"\n')
        self.assertTrue(self.is_fine([header]))
        self.assertEqual(self.read, ['#include "src/b.cc"\n'])

    def test_a_file_that_cannot_be_read_does_not_pass(self):
        self.batch("a")
        with self.assertRaisesRegex(DevError, "cannot read src/lost.h"):
            lint.jobs_for([self.write("src/lost.h")])

    def test_without_changed_files_there_is_nothing_to_pass(self):
        self.assertEqual(lint.jobs_for([]), [])
