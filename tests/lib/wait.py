"""Waiting for conditions, never for fixed times."""
import time
from collections.abc import Callable

from .resp import ReplyError


def wait_until(condition, what: str | Callable[[], str], within_s: float = 10.0,
               every_s: float | None = None):
    """Polls until condition() is true and returns what it gave. A failed call (a server that is not
    up yet, or still loading) counts as not yet. Raises AssertionError when late, with `what` or
    what it returns then. Without `every_s` the pauses grow from 10 to 50 ms, and add no more than
    a twentieth to a long wait: each look costs both the test and the server processor time."""
    began = time.monotonic()
    deadline = began + within_s
    last = None
    while True:
        try:
            if last := condition():
                return last
        except (OSError, ValueError, KeyError, ReplyError) as error:
            last = error
        if time.monotonic() > deadline:
            what = what() if callable(what) else what
            raise AssertionError(f"not within {within_s:g} s: {what} (last: {last!r})")
        usual_s = min(max((time.monotonic() - began) / 20, 0.01), 0.05)
        time.sleep(usual_s if every_s is None else every_s)
