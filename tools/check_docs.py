#!/usr/bin/env python3
"""Checks the documentation against the tree: every path, heading, test and ./dev command that
README.md and docs/ name exists, docs/ARCHITECTURE.md has every folder of src/ on its map once,
every link also works in the packaged manual, and no file speaks of the machine it was written on.
"""
import argparse
import importlib.machinery
import importlib.util
import re
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
TOP = {"src", "sim", "tests", "tools", "docs", "fuzz", "bench", "cmake", "web", "packaging", ".ci"}
# Written so that the patterns do not find themselves.
MACHINE = [
    (r"(?<![\w.])/wor[k]/|(?<![\w.])/farm[/]|(?<![\w.])/roo[t]/", "a path of one machine"),
    (r"\b(?:(?:deb|security)[.]debian|registry[.]npmjs|pypi|crates|proxy[.]golang)[.](?:org|io)\b",
     "the host name of a package registry"),
]
PATH = re.compile(r"(?<![\w/.<>-])([\w.<>*-]+(?:/[\w.<>*{},-]+)+/?)")
TEST = re.compile(r"`(\w+\.[a-z0-9]+(?:_[a-z0-9]+){2,})`")
UNIT_TEST = re.compile(r"^TEST(?:_F|_P)?\(\s*(\w+),\s*(\w+)", re.MULTILINE)
FILE_LINK = re.compile(r"\]\(([^)#\s]+)[^)\s]*\)")
HEADING_LINK = re.compile(r"\]\(([^)#\s]*)#([^)\s]+)\)")
COMMAND = re.compile(r"(?<![\w/.])\./dev ([a-z]+)\b")


def spoken_paths(text: str) -> set[str]:
    """What stands in backticks, code blocks or link targets and looks like a path."""
    quoted = re.findall(r"```.*?```|`[^`\n]+`|\]\([^)\s]+\)", text, flags=re.DOTALL)
    return {match.rstrip(".,:;") for piece in quoted for match in PATH.findall(piece)}


def exists(root: Path, name: str, beside: Path) -> bool:
    pattern = re.sub(r"<[^>]*>", "*", name).rstrip("/")
    for base in (root, root / "src", beside):
        variants = [pattern]
        if brace := re.match(r"(.*)\{([^}]*)\}(.*)", pattern):
            variants = [brace[1] + part + brace[3] for part in brace[2].split(",")]
        if all((base / v).exists() or any(base.glob(v)) for v in variants):
            return True
    return False


def dev_commands(root: Path) -> set[str]:
    loader = importlib.machinery.SourceFileLoader("dev", str(root / "dev"))
    spec = importlib.util.spec_from_loader("dev", loader)
    assert spec is not None
    module = importlib.util.module_from_spec(spec)
    loader.exec_module(module)
    return set(module.COMMANDS)


def tests_of(root: Path) -> set[str]:
    """As `Suite.name` and `file_test.test_name`."""
    names = {f"{path.stem}.{name}" for path in (root / "tests").rglob("*_test.py")
             for name in re.findall(r"^def (test_\w+)", path.read_text(), flags=re.MULTILINE)}
    for folder in ("src", "sim"):
        for path in (root / folder).rglob("*_test.cc"):
            names |= {".".join(found) for found in UNIT_TEST.findall(path.read_text())}
    return names


def anchors(page: Path) -> set[str]:
    """The headings of a page, as links name them: "What it does" is what-it-does."""
    headings = re.findall(r"^#+ (.+)$", page.read_text(), flags=re.MULTILINE)
    return {re.sub(r"[^\w -]", "", text.lower()).replace(" ", "-") for text in headings}


def check_headings(page: Path, name: Path) -> list[str]:
    errors = []
    for target, heading in HEADING_LINK.findall(page.read_text()):
        path = page.parent / target if target else page
        if "://" not in target and path.is_file() and heading not in anchors(path):
            errors.append(f"{name}: {path.name} has no heading #{heading}")
    return errors


def check_links(root: Path, page: Path) -> list[str]:
    """The package contains docs/ and nothing around it, so its pages must link within it."""
    manual, name = (root / "docs").resolve(), page.relative_to(root)
    prose = re.sub(r"```.*?```|`[^`\n]+`", "", page.read_text(), flags=re.DOTALL)
    errors = []
    for target in sorted(set(FILE_LINK.findall(prose))):
        if "://" in target:
            continue
        path = (page.parent / target).resolve()
        if not path.exists():
            errors.append(f"{name}: the link to {target} is broken")
        elif page.resolve().is_relative_to(manual) and not path.is_relative_to(manual):
            errors.append(f"{name}: the link to {target} leads out of the packaged manual")
    return errors


def check_page(root: Path, page: Path, commands: set[str], tests: set[str]) -> list[str]:
    text, name = page.read_text(), page.relative_to(root)
    folders = {path.name for path in (root / "src").iterdir() if path.is_dir()}
    errors = check_headings(page, name) + check_links(root, page)
    for path in sorted(spoken_paths(text)):
        first = path.split("/")[0]
        if first in TOP | folders and not exists(root, path, page.parent):
            errors.append(f"{name}: {path} does not exist")
    for command in sorted(set(COMMAND.findall(text)) - commands):
        errors.append(f"{name}: there is no ./dev {command}")
    for test in sorted(set(TEST.findall(text)) - tests):
        errors.append(f"{name}: there is no test {test}")
    return errors


def check_map(root: Path) -> list[str]:
    """Each folder of src/ begins exactly one row or item of the map, as `src/NAME`."""
    page = root / "docs/ARCHITECTURE.md"
    if not page.exists():
        return []
    rows = re.findall(r"^(?:\| *|[-*] +)?`src/([\w/]+?)/?`", page.read_text(), flags=re.MULTILINE)
    errors = []
    source = root / "src"
    for folder in sorted({str(path.parent.relative_to(source)) for path in source.rglob("*.*")}):
        if rows.count(folder) != 1:
            errors.append(f"docs/ARCHITECTURE.md: src/{folder} is on the map {rows.count(folder)} "
                          "times, not once (a line that begins with its name in backticks)")
    return errors


def check_machine_words(root: Path) -> list[str]:
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            cwd=root, capture_output=True, check=True).stdout.decode()
    errors = []
    for name in sorted(set(filter(None, listed.split("\0")))):
        path = root / name
        if not path.is_file() or path.is_symlink() or b"\0" in path.read_bytes()[:4096]:
            continue
        for number, line in enumerate(path.read_text(errors="replace").splitlines(), 1):
            for pattern, what in MACHINE:
                if found := re.search(pattern, line):
                    errors.append(f"{name}:{number}: {what}: {found.group()}")
    return errors


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("--root", type=Path, default=ROOT, help="the tree to check")
    root = arguments.parse_args().root.resolve()
    commands = dev_commands(root) if (root / "dev").exists() else set()
    tests = tests_of(root)
    pages = [*sorted(root.glob("*.md")), root / "examples/README.md",
             *sorted((root / "docs").rglob("*.md"))]
    errors = check_map(root) + check_machine_words(root)
    for page in pages:
        if page.exists():
            errors += check_page(root, page, commands, tests)
    print("\n".join(errors) or "docs: fine")
    return 1 if errors else 0


if __name__ == "__main__":
    sys.exit(main())
