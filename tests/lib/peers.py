"""Redis 8.8, Valkey 9.1, SeaweedFS and Kubernetes, which ./dev setup takes from conda-forge."""
from collections.abc import Callable
from pathlib import Path
from typing import TypeVar

from devkit import peers

from .nodes import Node, Nodes

Test = TypeVar("Test", bound=Callable[..., object])
Check = Callable[[Nodes, str], None]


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


def server(peer: str) -> Path:
    return program(peer, f"{peer}-server")


def with_each(**marks: object) -> Callable[[Check], Check]:
    """Makes two tests of a function check_NAME(nodes, peer): test_NAME_with_redis and
    test_NAME_with_valkey. They get `marks`, such as limit_s, as their attributes."""
    def test_with(check: Check, peer: str) -> Callable[[Nodes], None]:
        def test(nodes: Nodes) -> None:
            check(nodes, peer)
        test.__dict__.update(marks)
        return needs(peer)(test)

    def add_tests(check: Check) -> Check:
        for peer in ("redis", "valkey"):
            name = f"test_{check.__name__.removeprefix('check_')}_with_{peer}"
            check.__globals__[name] = test_with(check, peer)
        return check
    return add_tests


def start(nodes: Nodes, peer: str, **settings: object) -> Node:
    """A started server of this peer, or with "banyan" one of ours."""
    settings = {"repl_diskless_sync_delay": 0, **settings}
    return nodes.banyan(**settings) if peer == "banyan" else nodes.start(server(peer), settings)
