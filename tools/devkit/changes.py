"""Which files count as changed: those that are not committed, and those of new commits."""
import os
from dataclasses import dataclass

from .common import DevError, git

UPSTREAMS = ("@{upstream}", "origin/main", "main")
# Where git cannot tell which commits are new, the last few are, and all before them back to a pause
# in the work. Continuous integration is in that position when its commit has just been pushed.
RECENT_COMMITS, PAUSE_HOURS = 10, 3


@dataclass(frozen=True)
class Change:
    files: list[str]  # relative to the root; deleted files too
    since: str        # the commit with which they were compared


def is_ci() -> bool:
    return os.environ.get("CI", "").lower() not in ("", "0", "false")


def last_pushed() -> str | None:
    """The newest commit of this branch that its upstream has too. None without an upstream."""
    branch = git("rev-parse", "--abbrev-ref", "HEAD")
    forks = (git("merge-base", name, "HEAD") for name in UPSTREAMS if [name] != branch)
    return next((fork[0] for fork in forks if fork), None)


def before_recent_commits() -> str:
    commits = [line.split() for line in git("log", "--first-parent", "--format=%H %ct", "-n5000")]
    paused = (at for at in range(1, len(commits))
              if int(commits[at - 1][1]) - int(commits[at][1]) > PAUSE_HOURS * 3600)
    last = len(commits) - 1
    return commits[min(max(next(paused, last), RECENT_COMMITS), last)][0]


def since(commit: str) -> Change:
    if not git("rev-parse", "--verify", "--quiet", f"{commit}^{{commit}}"):
        raise DevError(f"git does not know the commit {commit}")
    files = git("diff", "--name-only", "--no-renames", commit, "--")
    files += git("ls-files", "--others", "--exclude-standard")
    return Change(sorted(set(files)), git("rev-parse", "--short", commit)[0])


def unpushed() -> Change:
    """For ./dev test --changed. Without an upstream, only what is not committed."""
    return since(last_pushed() or "HEAD")


def unverified() -> Change:
    """For the linter, the thread sanitizer and the fuzzers: what continuous integration has not
    seen before."""
    if not (head := git("rev-parse", "HEAD")):
        raise DevError("this is not a git repository with a commit")
    pushed = last_pushed()
    if pushed is None or (pushed == head[0] and is_ci()):
        return since(before_recent_commits())
    return since(pushed)
