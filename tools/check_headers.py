#!/usr/bin/env python3
"""Checks that headers can be included alone. Most are the first thing that their own source
includes, or the first thing in such a header. Compiling all of those takes long, so this check does
it only with --all. The builds do not prove them, as a batch gives a file its neighbours' headers.
It always compiles the others. What a header needs of the standard library is told from its text,
since that library is parsed before, here as in the builds (cmake/parsed_headers.cmake). Only the
public headers are compiled without it. What compiled once, in any clone, ccache knows."""
import argparse
import os
import re
import shutil
import subprocess
import sys
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
FOLDERS = ["src", "sim", "fuzz", "bench"]
FLAGS = ["-std=c++23", "-Wall", "-Wextra", "-Wshadow", "-Wconversion", "-Wswitch-enum", "-Werror",
         "-O0", "-isystem", "/usr/include/lua5.1"]
CCACHE = ["ccache"] if shutil.which("ccache") else []
CCACHE_SETTINGS = {"CCACHE_NOHASHDIR": "1", "CCACHE_DEPEND": "1", "CCACHE_PCH_EXTSUM": "1",
                   "CCACHE_SLOPPINESS": "pch_defines,time_macros"}
PUBLIC = "library/banyan/"
# Of the standard library, by the header that has it. The other names are in headers that nearly
# everything includes.
NAMES = {
    "algorithm": "clamp copy_n find_if partition_point ranges",
    "array": "array",
    "atomic": "atomic atomic_ref",
    "bit": "bit_floor bit_width countr_zero endian rotl",
    "chrono": "chrono",
    "condition_variable": "condition_variable condition_variable_any",
    "cstring": "memcmp memcpy memmove",
    "deque": "deque",
    "expected": "expected unexpected",
    "functional": "function move_only_function",
    "limits": "numeric_limits",
    "list": "list",
    "map": "map multimap",
    "memory": "make_shared make_unique shared_ptr unique_ptr",
    "mutex": "lock_guard mutex scoped_lock unique_lock",
    "optional": "nullopt optional",
    "set": "multiset set",
    "span": "span",
    "string": "string to_string",
    "thread": "thread",
    "unordered_map": "unordered_map",
    "unordered_set": "unordered_set",
    "variant": "get_if monostate variant visit",
    "vector": "vector",
}
HEADER_OF = {name: header for header, names in NAMES.items() for name in names.split()}


class Tree:
    def __init__(self, root: Path):
        self.root = root
        self.headers = {}  # by the name under which they are included: their text
        for path in self.files("*.h"):
            base = root / "src" if path.is_relative_to(root / "src") else root
            self.headers[str(path.relative_to(base))] = re.sub(r"//.*", "", path.read_text())

    def files(self, pattern: str) -> list[Path]:
        return [path for folder in FOLDERS for path in sorted((self.root / folder).rglob(pattern))]

    def first_of_a_source(self) -> set[str]:
        found = [re.search(r'^#include "(.*)"|^#include <', path.read_text(), re.M)
                 for path in self.files("*.cc")]
        names = {first[1] for first in found if first and first[1]}
        waiting = list(names)
        while waiting:
            first = re.search(r'^#include "(.*)"', self.headers.get(waiting.pop(), ""), re.M)
            if first and first[1] not in names:
                names.add(first[1])
                waiting.append(first[1])
        return names

    def parse_standard_headers(self) -> list[str]:
        """Returns the options with which a compiler uses them."""
        header = self.root / "build/headers/standard.h"
        text = "".join(f"#include <{name}>\n" for name in NAMES) + f"// {FLAGS}\n"
        known = header.with_suffix(".h.gch.sum")  # ccache reads it in place of the parsed headers
        if not known.exists() or known.read_text() != text:
            header.parent.mkdir(parents=True, exist_ok=True)
            header.write_text(text)
            subprocess.run(["g++", *FLAGS, "-x", "c++-header", header], check=True)
            known.write_text(text)
        return ["-include", str(header.relative_to(self.root))]

    def included(self, name: str, seen: set[str]) -> set[str]:
        """The standard headers that it includes itself, or by others of ours."""
        seen.add(name)
        text = self.headers.get(name, "")
        found = set(re.findall(r"^#include <(.*)>", text, re.M))
        for other in re.findall(r'^#include "(.*)"', text, re.M):
            if other not in seen:
                found |= self.included(other, seen)
        return found

    def lacks(self, name: str) -> str:
        """What it uses and does not include, one complaint a line."""
        used = set(re.findall(r"\bstd::(\w+)", self.headers[name]))
        needed = {HEADER_OF[each] for each in used if each in HEADER_OF}
        return "\n".join(f"{name} does not include <{header}>"
                         for header in sorted(needed - self.included(name, set())))

    def compile_alone(self, name: str, parsed: Sequence[str] = ()) -> str:
        """The compiler's complaint, empty when there is none."""
        source = self.root / "build/headers" / f"{name}.cc"
        source.parent.mkdir(parents=True, exist_ok=True)
        source.write_text(f'#include "{name}"\n#include "{name}"\n')
        done = subprocess.run([*CCACHE, "g++", *FLAGS, *(() if PUBLIC in name else parsed), "-Isrc",
                               "-I.", "-Isrc/library", "-MD", "-c", source.relative_to(self.root),
                               "-o", source.with_suffix(".o").relative_to(self.root)],
                              capture_output=True, text=True, cwd=self.root,
                              env=os.environ | CCACHE_SETTINGS | {"CCACHE_BASEDIR": str(self.root)})
        return ("" if done.returncode == 0
                else f"{name} does not compile alone:\n{done.stderr[:3000]}")


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--root", type=Path, default=ROOT, help="the tree to check")
    arguments.add_argument("--all", action="store_true", help="compile every header")
    options = arguments.parse_args()
    tree = Tree(options.root.resolve())
    errors = [tree.lacks(name) for name in tree.headers]
    skipped = set() if options.all else tree.first_of_a_source()
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        errors += pool.map(partial(tree.compile_alone, parsed=tree.parse_standard_headers()),
                           tree.headers.keys() - skipped)
    errors = list(filter(None, errors))
    print("\n".join(errors) or f"headers: {len(tree.headers)} can be included alone")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
