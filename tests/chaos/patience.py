"""Waiting for a deployment to reach a state."""
import time
from collections.abc import Callable
from typing import TypeVar

from .member import TROUBLE

T = TypeVar("T")


class NotYet(Exception):
    """A condition does not hold. The text says what is the case instead."""


class TooLate(Exception):
    """A condition did not hold by its deadline. The text is that of the last attempt."""


def require(condition: object, otherwise: str) -> None:
    if not condition:
        raise NotYet(otherwise)


def insist(attempt: Callable[[], T], within_s: float | Callable[[], float],
           every_s: float = 0.1) -> T:
    """Repeats the attempt until it neither raises NotYet nor fails to get an answer. A limit that
    is a function gives the time that is left."""
    began = time.monotonic()
    while True:
        # The attempt that decides begins after the deadline, however long attempts take.
        waited_s = time.monotonic() - began
        is_last = (within_s() if callable(within_s) else within_s - waited_s) <= 0
        try:
            return attempt()
        except FileNotFoundError:  # that is an error of this tool, and no answer of a server
            raise
        except (NotYet, *TROUBLE) as error:
            if is_last:
                raise TooLate(str(error) or type(error).__name__) from error
        time.sleep(every_s + min(waited_s / 20, 0.5))
