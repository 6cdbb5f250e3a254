#!/usr/bin/env python3
"""Sabotages a copy of the tree, one mutant at a time, and looks for the first seed that notices.

A mutant that no seed notices says that a checker is blind.

A mutant is NAME.patch: `World: <name>` and a sentence on what it breaks, then the diff. `Test:
<program>` stands there for one that needs a rare order of events: a unit test makes it.
"""
import argparse
import re
import shutil
import subprocess
import sys
import time
from pathlib import Path

FOLDER = Path(__file__).resolve().parent
ROOT = FOLDER.parents[1]
TREE = ROOT / "build/mutants/tree"
BUILT = TREE / "build/checked"  # as in any clone, so that ccache knows all that is unchanged
CHUNK = 20
SEED_SECONDS = 30


def copy_tree() -> None:
    """What git knows of the tree, as it is now; unchanged files keep their times, for ninja."""
    listed = subprocess.run(["git", "ls-files", "-z", "--cached", "--others", "--exclude-standard"],
                            cwd=ROOT, capture_output=True, check=True).stdout.decode()
    names = {name for name in listed.split("\0") if name and (ROOT / name).is_file()}
    for name in sorted(names):
        source, target = ROOT / name, TREE / name
        if target.is_file() and target.read_bytes() == source.read_bytes():
            continue
        target.parent.mkdir(parents=True, exist_ok=True)
        shutil.copyfile(source, target)
    for path in TREE.rglob("*"):
        is_source = path.is_file() and BUILT not in path.parents
        if is_source and str(path.relative_to(TREE)) not in names:
            path.unlink()


def build(program: str, jobs: int) -> Path:
    if not (BUILT / "build.ninja").exists():
        subprocess.run(["cmake", "--preset", "checked"], check=True, stdout=subprocess.DEVNULL,
                       cwd=TREE)
    built = subprocess.run(["nice", "ninja", f"-j{jobs}", "-C", BUILT, program],
                           capture_output=True, text=True)
    if built.returncode != 0:
        sys.exit(f"the build failed:\n{built.stdout[-4000:]}")
    return BUILT / "bin" / program


def apply(patch: Path, *options: str) -> None:
    # Outside of any repository, or git would look for the files in the one around the copy.
    subprocess.run(["git", "apply", *options, patch], cwd=TREE, check=True,
                   env={"GIT_DIR": "/nonexistent", "PATH": "/usr/bin:/bin"})


def runs(program: Path, world: str, seeds: str, count: int) -> tuple[bool, str]:
    try:
        done = subprocess.run([program, world, "--seeds", seeds], capture_output=True, text=True,
                              errors="replace", timeout=SEED_SECONDS * count)
    except subprocess.TimeoutExpired:
        return False, "it hangs"
    return done.returncode == 0, (done.stdout + done.stderr).strip()


def first_seed(program: Path, world: str, last: int) -> tuple[int, str] | None:
    """The first seed that fails, and how. An abort does not say which of a chunk it was."""
    for start in range(1, last + 1, CHUNK):
        end = min(start + CHUNK - 1, last)
        if runs(program, world, f"{start}..{end}", CHUNK)[0]:
            continue
        for seed in range(start, end + 1):
            fine, output = runs(program, world, f"{seed}..{seed}", 1)
            if not fine:
                return seed, output.split("\n")[0]
    return None


def judge_by_test(name: str, program: Path) -> bool:
    done = subprocess.run([program], capture_output=True, text=True, errors="replace", cwd=TREE)
    failed = re.search(r"^\[  FAILED  \] (\S+) \(", done.stdout, re.MULTILINE)
    if done.returncode == 0:
        print(f"MISSED  {name}: {program.name} passes", flush=True)
        return False
    # A broken invariant ends the program before the test can fail.
    cause = failed[1] if failed else done.stderr.strip().partition("\n")[0][:160]
    print(f"caught  {name}: {cause}", flush=True)
    return True


def judge(patch: Path, seeds: int, jobs: int) -> bool:
    text = patch.read_text()
    named = re.search(r"^(World|Test): (\S+)$", text, re.MULTILINE)
    if not named:
        sys.exit(f"{patch.name} names no world")
    copy_tree()
    apply(patch)
    if named[1] == "Test":
        return judge_by_test(patch.stem, build(named[2], jobs))
    start = time.monotonic()
    found = first_seed(build("banyan-sim", jobs), named[2], seeds)
    seconds = time.monotonic() - start
    if found:
        print(f"caught  {patch.stem}: {named[2]} --seed {found[0]} ({seconds:.0f} s): "
              f"{found[1][:160]}", flush=True)
    else:
        print(f"MISSED  {patch.stem}: {seeds} seeds of {named[2]} hold", flush=True)
    return found is not None


def main() -> int:
    options = argparse.ArgumentParser(description=__doc__.split("\n")[0])
    options.add_argument("name", nargs="?", default="", help="part of a mutant's name")
    options.add_argument("--seeds", type=int, default=1000, help="give up after this many")
    options.add_argument("--jobs", type=int, default=2)
    chosen = options.parse_args()
    patches = [path for path in sorted(FOLDER.glob("*.patch")) if chosen.name in path.stem]
    if not patches:
        sys.exit(f"no mutant {chosen.name}")
    return 0 if all([judge(path, chosen.seeds, chosen.jobs) for path in patches]) else 1


if __name__ == "__main__":
    sys.exit(main())
