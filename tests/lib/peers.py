"""Redis 8.8, Valkey 9.1 and Kubernetes, which ./dev setup takes from conda-forge."""
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from devkit import peers

Test = TypeVar("Test", bound=Callable[..., object])


def needs(*names: str) -> Callable[[Test], Test]:
    """Marks a test that needs these peers. The runner installs them, or skips the test where it
    cannot. Once they are there, the test fails if it skips itself."""
    assert set(names) <= set(peers.PACKAGES), names

    def mark(test: Test) -> Test:
        setattr(test, "peers", list(names))
        return test
    return mark


def program(peer: str, name: str) -> Path:
    """As in program("valkey", "valkey-server")."""
    return peers.prefix(peer) / "bin" / name
