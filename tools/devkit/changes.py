"""Which files count as changed: those that are not committed, and those of new commits."""
import os
from dataclasses import dataclass

from cpp_text import without_layout

from . import common
from .common import CACHE, DevError, git

UPSTREAMS = ("@{upstream}", "origin/main", "main")
PASSED = CACHE / "passed"  # an empty file for each commit that has passed --rest or --full
# Where neither git nor that record tells which commits are new, the newest one is, with those of
# the hours before it. Continuous integration on a new machine is in that position.
RECENT_HOURS = 3


@dataclass(frozen=True)
class Change:
    files: list[str]  # relative to the root; deleted files too
    since: str        # the commit with which they were compared
    reworded: tuple[str, ...] = ()  # further C++ files, changed only in comments or layout


def is_ci() -> bool:
    return os.environ.get("CI", "").lower() not in ("", "0", "false")


def last_pushed() -> str | None:
    """The newest commit of this branch that its upstream has too. None without an upstream."""
    branch = git("rev-parse", "--abbrev-ref", "HEAD")
    forks = (git("merge-base", name, "HEAD") for name in UPSTREAMS if [name] != branch)
    return next((fork[0] for fork in forks if fork), None)


def last_passed(commits: str) -> str | None:
    """The newest of these commits that has passed. It need not have been in this clone."""
    passed = {path.name for path in PASSED.glob("*")}
    return next((each for each in git("rev-list", "--topo-order", commits) if each in passed), None)


def committed_head() -> str | None:
    """The commit that is checked out, unless files differ from it."""
    return None if git("status", "--porcelain") else next(iter(git("rev-parse", "HEAD")), None)


def record_pass(commit: str | None) -> None:
    """`commit` is what committed_head() said before the run."""
    if commit and commit == committed_head():
        PASSED.mkdir(parents=True, exist_ok=True)
        (PASSED / commit).touch()


def before_recent_commits() -> str:
    commits = [line.split() for line in git("log", "--first-parent", "--format=%H %ct", "-n5000")]
    earliest = int(commits[0][1]) - RECENT_HOURS * 3600
    return next((commit for commit, time in commits if int(time) < earliest), commits[-1][0])


def is_reworded(name: str, commit: str) -> bool:
    if not name.endswith((".cc", ".h")) or not (path := common.ROOT / name).is_file():
        return False
    before = "\n".join(git("show", f"{commit}:{name}"))
    return bool(before) and without_layout(before) == without_layout(path.read_text())


def since(commit: str) -> Change:
    if not git("rev-parse", "--verify", "--quiet", f"{commit}^{{commit}}"):
        raise DevError(f"git does not know the commit {commit}")
    files = git("diff", "--name-only", "--no-renames", commit, "--")
    files += git("ls-files", "--others", "--exclude-standard")
    reworded = tuple(name for name in files if is_reworded(name, commit))
    return Change(sorted(set(files) - set(reworded)), git("rev-parse", "--short", commit)[0],
                  reworded)


def unpushed() -> Change:
    """For ./dev test --changed. Without an upstream, only what is not committed."""
    return since(last_pushed() or "HEAD")


def unverified() -> Change:
    """For the linter, the sanitizers and the fuzzers: what continuous integration has not seen
    before."""
    if not (head := git("rev-parse", "HEAD")):
        raise DevError("this is not a git repository with a commit")
    pushed = last_pushed()
    if pushed is None or (pushed == head[0] and is_ci()):
        return since(last_passed("HEAD") or before_recent_commits())
    return since(last_passed(f"{pushed}..HEAD") or pushed)
