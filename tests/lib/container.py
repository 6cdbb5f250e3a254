"""Servers whose memory the kernel limits, as in a container."""
import os
import re
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from .nodes import Node, Nodes, Skip, server_path

GROUPS = Path("/sys/fs/cgroup")


def own_group() -> tuple[Path, str]:
    """The control group of this process, and the name of the file that has a group's limit."""
    text = Path("/proc/self/cgroup").read_text()
    if found := re.search(r"^\d+:memory:/(.*)", text, re.MULTILINE):
        return GROUPS / "memory" / found[1], "memory.limit_in_bytes"
    return GROUPS / text.rpartition("::/")[2].strip(), "memory.max"


def set_limit(node: Node, limit_bytes: int) -> None:
    """For a server that `contained` has started."""
    parent, limit_file = own_group()
    (parent / node.folder.name / limit_file).write_text(str(limit_bytes))


@contextmanager
def limited_group(nodes: Nodes, limit_bytes: int) -> Iterator[Callable[[Path], Path]]:
    """Yields a function that returns a script, which runs a program in a new control group and is
    named after that. The group lies inside that of the test, whose limits therefore still apply."""
    parent, limit_file = own_group()
    group = parent / f"banyan-{os.getpid()}-{len(nodes.nodes)}"

    def script_for(program: Path) -> Path:
        script = nodes.folder / f"{group.name}.sh"
        script.write_text(f"#!/bin/sh -e\necho $$ >'{group}/cgroup.procs'\n"
                          f"exec '{program}' \"$@\"\n")
        script.chmod(0o755)
        return script
    try:
        group.mkdir()
    except OSError as error:
        raise Skip(f"cannot create a control group: {error}") from error
    try:
        if not (group / limit_file).exists():
            raise Skip("the memory controller is not delegated to the test's control group")
        (group / limit_file).write_text(str(limit_bytes))
        yield script_for
    finally:
        group.rmdir()


@contextmanager
def contained(nodes: Nodes, limit_bytes: int, **settings: object) -> Iterator[Node]:
    with limited_group(nodes, limit_bytes) as inside:
        script = inside(server_path())
        node = Node(script, nodes.folder / script.stem,
                    {name.replace("_", "-"): value for name, value in settings.items()})
        try:
            nodes.nodes.append(node)
            yield node.start()
        finally:
            if node.process:
                node.kill()
