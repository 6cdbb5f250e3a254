"""The checks find what they are for, and nothing where there is nothing."""
import re
import subprocess
import sys
import tempfile
import tomllib
import unittest
from pathlib import Path

TOOLS = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(TOOLS))

import check_docs
import check_headers
import check_layers
import check_sizes
import cpp_text
from devkit import graph, parts
from devkit.common import Failure, Tally

RULES = tomllib.loads((TOOLS / "layers.toml").read_text())


class Tree(unittest.TestCase):
    """A small source tree that a test fills."""

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.root = Path(folder.name)
        (self.root / "src").mkdir()

    def write(self, name: str, text: str = "") -> Path:
        path = self.root / name
        path.parent.mkdir(parents=True, exist_ok=True)
        path.write_text(text)
        return path


class LayersTest(Tree):
    def errors(self) -> str:
        errors = check_layers.Layers(self.root / "src", RULES).check()
        return "\n".join(e for e in errors if not e.startswith("tools/layers.toml"))

    def test_what_stands_above_may_be_included(self):
        self.write("src/base/a.h")
        self.write("src/resp/a.h", '#include "base/a.h"\n')
        self.write("src/resp/a.cc", '#include "resp/a.h"\n#include <string>\n')
        self.assertEqual(self.errors(), "")

    def test_a_forbidden_include_is_found(self):
        self.write("src/dispatch/a.h")
        self.write("src/data/store/a.cc", '#include "dispatch/a.h"\n')
        self.assertIn("src/data/store/a.cc: data/store/ may not include dispatch/a.h",
                      self.errors())

    def test_a_call_that_a_newer_standard_library_would_capture_is_found(self):
        self.write("src/resp/a.cc", "std::string quoted(Bytes text);\nout += resp::quoted(text);\n"
                                    "out += quoted(text);\nreturn quoted(text);\n")
        self.assertEqual(re.findall(r"a\.cc:(\d)", self.errors()), ["3", "4"])

    def test_no_program_includes_another(self):
        self.write("src/programs/proxy/core/a.h")
        self.write("src/programs/proxy/main.cc", '#include "programs/proxy/core/a.h"\n')
        self.assertEqual(self.errors(), "")
        self.write("src/programs/relay/a.cc", '#include "programs/proxy/core/a.h"\n')
        self.assertIn("programs/relay/ may not include programs/proxy/core/a.h: it belongs to the "
                      "program proxy", self.errors())

    def test_subfolders_are_layers_of_their_own(self):
        self.write("src/node/cluster/a.h")
        self.write("src/node/storage/a.cc", '#include "node/cluster/a.h"\n')
        self.write("src/node/new/a.h")
        errors = self.errors()
        self.assertIn("node/storage/ may not include node/cluster/a.h", errors)
        self.assertIn("src/node/new/a.h: node/new is not in tools/layers.toml", errors)

    def test_protocols_and_the_kernel_are_kept_apart(self):
        self.write("src/net/a.h")
        self.write("src/protocols/sentinel/a.h")
        self.write("src/protocols/cluster/a.cc", '#include "protocols/sentinel/a.h"\n')
        self.write("src/node/a.cc", '#include "net/a.h"\n')
        errors = self.errors()
        self.assertIn("the two do not know each other", errors)
        self.assertIn("net/ is not for it", errors)

    def test_a_folder_that_does_not_exist_is_found(self):
        errors = check_layers.Layers(self.root / "src", RULES).check()
        self.assertIn("tools/layers.toml: there is no src/base", errors)

    def test_tests_may_include_more(self):
        self.write("src/dispatch/a.h")
        self.write("src/data/store/a_test.cc", '#include "dispatch/a.h"\n')
        self.assertEqual(self.errors(), "")

    def test_cycles_of_files_are_found(self):
        self.write("src/base/one.h", '#include "base/two.h"\n')
        self.write("src/base/two.cc", '#include "base/one.h"\n')
        self.write("src/base/two.h")
        self.assertIn("cycle among files: base/one -> base/two -> base/one", self.errors())

    def test_clocks_kernel_and_threads_are_found_where_they_may_not_be(self):
        self.write("src/resp/a.cc", "#include <unistd.h>\n"
                                    "auto n = std::chrono::steady_clock::now();\n"
                                    "long t = time(nullptr);\nint r = rand();\nstd::mutex m;\n")
        errors = self.errors()
        for line in range(1, 6):
            self.assertIn(f"src/resp/a.cc:{line}:", errors)

    def test_comments_strings_and_members_are_no_offence(self):
        self.write("src/resp/a.cc", '// calls time(nullptr) and std::mutex\nauto s = "rand()";\n'
                                    "auto a = call.time(0);\nauto b = rng->rand();\n")
        self.write("src/data/store/lock.cc", "#include <atomic>\nstd::atomic<int> n;\n")
        self.write("src/os/clock.cc", "#include <unistd.h>\nlong t = time(nullptr);\n")
        self.assertEqual(self.errors(), "")


class FunctionsTest(unittest.TestCase):
    def found(self, text: str) -> dict[str, int]:
        return {name: last - first + 1 for name, first, last in cpp_text.functions(text)}

    def test_functions_of_all_kinds_are_measured(self):
        self.assertEqual(self.found("""
namespace a {
class B : public C<D> {
 public:
  explicit B(int x) : x_{x}, y_(2) {
    go();
  }
  ~B() override {}
  bool operator==(const B& other) const { return true; }
 private:
  int x_{0};
};
template <class T, std::size_t kSize = 4>
[[nodiscard]] T B::get(std::function<void()> f, Options o = {}) const noexcept {
  if (f) { return {}; }
  return {};
}
TEST_F(LinkTest, works) {
  EXPECT_TRUE(true);
}
}  // namespace a
"""), {"B": 3, "~B": 1, "operator==": 1, "B::get": 5, "TEST_F(LinkTest, works)": 3})

    def test_tables_types_and_macros_are_not_functions(self):
        rows = "    {.name = name(\"a{\"), .run = run},\n" * 100
        self.assertEqual(self.found(
            f"constexpr CommandSpec kTable[] = {{\n{rows}}};\n"
            "enum class E : int {\n  a,\n};\nstruct alignas(64) S {\n  int a = 1;\n};\n"
            "#define M(x) do { \\\n  f(x); \\\n} while (false)\n"
            "// void f() {\nconst char* text = R\"(void g() { )\";\nint n = 1'000; char c = '{';\n"
            "extern \"C\" {\nvoid h();\n}\n"), {})


class SizesTest(Tree):
    LONG = "void f() {\n" + "  g();\n" * 80 + "}\n"

    def errors(self) -> str:
        return "\n".join(check_sizes.Sizes(self.root).check())

    def test_oversized_things_are_found(self):
        self.write("src/a/f.cc", self.LONG + "// " + "x" * 100 + "\n")
        self.write("src/a/h.h", "//\n" * 1000)
        self.write("src/b/long.cc", "//\n" * 501)
        self.write("src/b/wide.h", "class W : B {\n public:\n" + "  int f(A a = {}) { g(); }\n" * 41
                   + "  W(const W&) = delete;\n  F<void()> x;\n private:\n  void g();\n};\n")
        errors = self.errors()
        self.assertIn("function src/a/f.cc:f: 82 lines, the limit is 70", errors)
        self.assertIn("src/a/f.cc:83: 103 columns", errors)
        self.assertNotIn("src/a/h.h", errors)
        self.assertIn("file src/b/long.cc: 501 lines", errors)
        self.assertIn("class src/b/wide.h:W: 41 public methods, the limit is 40", errors)

    def test_a_class_is_judged_as_a_whole(self):
        self.write("src/a/big.h", "class Big {\n public:\n  void f();\n private:\n"
                   + "  void g();\n" * 60 + "};\n")
        for name in ("one", "two"):
            self.write(f"src/a/{name}.cc", "void Big::g() {}\n")
        self.write("src/a/other.cc", "void g() { Big::f(); }\n")
        self.assertEqual(self.errors(),
                         "whole class src/a/big.h:Big: 61 methods in 3 files, the limit is 60")

    def test_tests_do_not_count_towards_their_folder(self):
        self.write("src/a/a.h", "//\n" * 8000)
        self.write("src/a/a_test.cc", "//\n" * 100)
        self.assertEqual(self.errors(), "")
        self.write("src/a/a.cc", "//\n")
        self.assertEqual(self.errors(), "folder src/a: 8001 lines, the limit is 8000")

    def test_the_ratchet_only_turns_one_way(self):
        self.write("src/a/f.cc", self.LONG)
        self.write("tools/sizes.txt", "function src/a/f.cc:f 82\n")
        self.assertEqual(self.errors(), "")
        self.write("tools/sizes.txt", "function src/a/f.cc:f 81\n")
        self.assertIn("grew to 82", self.errors())
        self.write("tools/sizes.txt", "function src/a/f.cc:f 90\n")
        self.assertIn("lower its 90", self.errors())
        self.write("tools/sizes.txt", "function src/a/f.cc:f 82\nfile src/a/gone.cc 900\n")
        self.assertIn("src/a/gone.cc fits now or is gone", self.errors())


class HeadersTest(Tree):
    def test_what_a_header_needs_and_does_not_include_is_found(self):
        self.write("src/a/bad.h", "#pragma once\nstd::string f();\n")
        self.write("src/a/good.h", '#pragma once\n#include "a/base.h"\nstd::string f();\n')
        self.write("src/a/base.h", "#pragma once\n#include <string>\n")
        self.write("src/a/bad.cc", '#include "a/bad.h"\n')
        tree = check_headers.Tree(self.root)
        self.assertEqual(tree.lacks("a/bad.h"), "a/bad.h does not include <string>")
        self.assertIn("a/bad.h does not compile alone", tree.compile_alone("a/bad.h"))
        self.assertEqual(tree.lacks("a/good.h") + tree.compile_alone("a/good.h"), "")
        self.assertEqual(tree.first_of_a_source(), {"a/bad.h"})
        self.write("src/a/good.cc", '#include "a/good.h"\n')
        self.assertEqual(tree.first_of_a_source(), {"a/bad.h", "a/good.h", "a/base.h"})


class DocsTest(Tree):
    def test_wrong_paths_and_commands_are_found(self):
        self.write("src/resp/writer.cc")
        page = self.write("docs/page.md",
                          "See `src/resp/writer.cc`, `resp/writer.cc`, `src/*/w*.cc`,"
                          " `src/resp/reader.cc`.\nRun `./dev up`, `./dev fly`.\n"
                          "See `A.that_it_is_so`, `A.that_it_is_not`.\n")
        self.assertEqual(check_docs.check_page(self.root, page, {"up"}, {"A.that_it_is_so"}),
                         ["docs/page.md: src/resp/reader.cc does not exist",
                          "docs/page.md: there is no ./dev fly",
                          "docs/page.md: there is no test A.that_it_is_not"])

    def test_wrong_headings_are_found_in_pages_of_any_length(self):
        self.write("docs/other.md", "# Other\n\n## What it's for\n")
        page = self.write("docs/page.md", "[a](other.md#what-its-for), [b](other.md#why), [c](#x)\n"
                          + "text\n" * 260)
        self.assertEqual(check_docs.check_page(self.root, page, set(), set()),
                         ["docs/page.md: other.md has no heading #why",
                          "docs/page.md: page.md has no heading #x"])

    def test_the_map_has_every_folder_once(self):
        self.write("src/resp/a.cc")
        self.write("src/os/a.cc")
        self.write("docs/ARCHITECTURE.md", "| `src/os` | threads |\n| `src/os` | again |\n")
        errors = "\n".join(check_docs.check_map(self.root))
        self.assertIn("src/os is on the map 2 times", errors)
        self.assertIn("src/resp is on the map 0 times", errors)

    def test_words_of_one_machine_are_found(self):
        subprocess.run(["git", "init", "-q", self.root], check=True)
        # The samples come from the patterns, because this file must not contain them either.
        paths, hosts = (re.sub(r"\[(.)\]", r"\1", pattern) for pattern, _ in check_docs.MACHINE)
        path, host = re.search(r"/\w+/", paths)[0], re.search(r"\|(\w+\.\w+)\|", hosts)[1]
        self.write("a.txt", f"see {path}x and https://{host}.org/\nfine: net{path}x\n")
        errors = check_docs.check_machine_words(self.root)
        self.assertEqual([error.split(": ")[0] for error in errors], ["a.txt:1", "a.txt:1"])


class TallyTest(unittest.TestCase):
    def test_the_last_line_counts_all(self):
        total = Tally(passed=2)
        total.add(Tally(passed=1, failed=1, failures=[Failure("x")]))
        self.assertEqual(total.line(), "3 passed, 1 failed, 0 skipped")
        self.assertEqual(total.failures, [Failure("x")])


class MutantsTest(unittest.TestCase):
    def test_each_mutant_fits_the_source_as_it_is(self):
        mutants = sorted((TOOLS.parent / "sim/mutants").glob("*.patch"))
        self.assertTrue(mutants)
        for patch in mutants:
            with self.subTest(patch.name):
                tried = subprocess.run(["git", "apply", "--check", patch], cwd=TOOLS.parent,
                                       capture_output=True, text=True)
                self.assertEqual(tried.returncode, 0, tried.stderr)

    def test_each_mutant_names_a_world_or_a_program_that_exists(self):
        known = {"World": parts.worlds(), "Test": graph.load().programs()}
        for patch in sorted((TOOLS.parent / "sim/mutants").glob("*.patch")):
            kind, name = re.search(r"^(World|Test): (\S+)$", patch.read_text(), re.M).groups()
            self.assertIn(name, known[kind], patch.name)


if __name__ == "__main__":
    unittest.main()
