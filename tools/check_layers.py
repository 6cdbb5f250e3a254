#!/usr/bin/env python3
"""Checks that src/ keeps its layers (tools/layers.toml): which folder or subfolder includes which,
no cycles among components (a .h/.cc pair), no kernel, clock or thread in what must be pure."""
import argparse
import re
import sys
import tomllib
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parent))
import cpp_text

ROOT = Path(__file__).resolve().parents[1]

KERNEL = [
    (r"#\s*include\s*<(?:sys/|netinet/|arpa/|linux/|net/)[^>]*>", "a kernel header"),
    (r"#\s*include\s*<(?:unistd|fcntl|netdb|poll|signal|csignal|time|ctime|dirent|pthread|sched"
     r"|fstream|filesystem|random)(?:\.h)?>", "a header of the outside world"),
    (r"_clock::now\b", "a clock"),
    (r"\b(?:clock_gettime|gettimeofday)\s*\(", "a clock"),
    (r"(?:\bstd::|(?<![\w.>:]))time\s*\(\s*(?:0|NULL|nullptr|&\w+)\s*\)", "a clock"),
    (r"(?<![\w.>])s?rand(?:om)?\s*\(\s*\)", "hidden randomness"),
    (r"\bstd::random_device\b", "hidden randomness"),
    (r"(?<![\w.>])(?:sleep_for|sleep_until|usleep|nanosleep|sleep)\s*\(", "sleeping"),
    (r"(?<![\w.>])(?:std::)?getenv\s*\(", "the environment"),
]
EVERYWHERE = [(r"\b__builtin_prefetch\b", "what prefetch_line() makes safe"),
              (r"\bshrink_to_fit\b", "what does nothing without exceptions: use free_spare_room()"),
              # Newer standard libraries declare these in headers such as <chrono>, and a call with
              # a std::string then finds them. A name that follows a type is being declared.
              (r"(?:(?<=return )|(?<![\w.>:])(?<![\w>] ))"
               r"(?:quoted|vformat|format_to|format_to_n|formatted_size|println)\(",
               "a name without its namespace that std has too")]
THREADS = [
    (r"#\s*include\s*<(?:thread|mutex|shared_mutex|condition_variable|atomic|future|semaphore"
     r"|latch|barrier|stop_token)>", "a header for threads"),
    (r"\bstd::(?:(?:this_|j)?thread|(?:shared_|recursive_|timed_)*mutex|atomic"
     r"|condition_variable)\b", "threads"),
]


class Layers:
    def __init__(self, source: Path, rules: dict):
        self.source, self.rules = source, rules
        self.rank = {folder: at for at, folder in enumerate(rules["order"])}
        self.errors: list[str] = []
        self.components: dict[str, set[str]] = {}

    def check(self) -> list[str]:
        for path in sorted(self.source.rglob("*")):
            if path.suffix in (".h", ".cc"):
                self.check_file(path)
        for folder in self.rules["order"]:
            if not any((self.source / folder).glob("*.h")):
                self.errors.append(f"tools/layers.toml: there is no src/{folder}")
        self.errors += [f"cycle among files: {c}" for c in cycles(self.components)]
        return self.errors

    def check_file(self, path: Path) -> None:
        name = path.relative_to(self.source)
        folder = str(name.parent)
        if folder not in self.rank:
            self.errors.append(f"src/{name}: {folder} is not in tools/layers.toml")
            return
        if name.stem.endswith("_test") or name.stem.endswith("_for_test"):
            return
        text = path.read_text(errors="replace")
        for target in cpp_text.includes(text):
            self.check_include(name, folder, target)
        self.check_banned(name, folder, text)

    def check_include(self, name: Path, folder: str, target: str) -> None:
        if "/" not in target or not (self.source / target).is_file():
            self.errors.append(f"src/{name}: no such file under src/: {target}")
            return
        to = str(Path(target).parent)
        if to != folder and (why := self.forbids(folder, to)):
            self.errors.append(f"src/{name}: {folder}/ may not include {target}: {why}")
        source, destination = str(name.with_suffix("")), target.rsplit(".", 1)[0]
        if source != destination:
            self.components.setdefault(source, set()).add(destination)

    def forbids(self, folder: str, to: str) -> str:
        """Why one folder may not include another; empty if it may."""
        if program_of(to) not in ("", program_of(folder)):
            return f"it belongs to the program {program_of(to)}"
        if self.rank.get(to, len(self.rank)) > self.rank[folder]:
            return f"{to}/ stands above it"
        if any(folder in group and to in group for group in self.rules.get("apart", [])):
            return "the two do not know each other"
        if folder not in self.rules.get("only_for", {}).get(to, [folder]):
            return f"{to}/ is not for it"
        return ""

    def is_of(self, folder: str, kind: str) -> bool:
        return any(folder == top or folder.startswith(top + "/")
                   for top in self.rules["kinds"][kind])

    def check_banned(self, name: Path, folder: str, text: str) -> None:
        if str(name) in self.rules.get("exempt", {}):
            return
        banned = EVERYWHERE + (KERNEL if self.is_of(folder, "pure") else [])
        if not self.is_of(folder, "threads"):
            banned += THREADS
        code = cpp_text.strip(text)
        for pattern, what in banned:
            for match in re.finditer(pattern, code):
                line = code.count("\n", 0, match.start()) + 1
                self.errors.append(
                    f"src/{name}:{line}: {folder}/ may not use {what}: {match.group()}")


def program_of(folder: str) -> str:
    """The name of the program to which a folder belongs; empty for a library."""
    top, _, rest = folder.partition("/")
    return rest.split("/")[0] if top == "programs" else ""


def cycles(graph: dict[str, set[str]]) -> list[str]:
    """One line per cycle that a depth-first walk closes."""
    found, done = [], set()

    def visit(node: str, trail: list[str]) -> None:
        if node in trail:
            found.append(" -> ".join([*trail[trail.index(node):], node]))
        elif node not in done:
            for successor in sorted(graph.get(node, ())):
                visit(successor, [*trail, node])
            done.add(node)

    for node in sorted(graph):
        visit(node, [])
    return found


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--root", type=Path, default=ROOT, help="the tree to check")
    root = arguments.parse_args().root
    rules = tomllib.loads((ROOT / "tools/layers.toml").read_text())
    errors = Layers(root / "src", rules).check()
    print("\n".join(errors) or "layers: fine")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
