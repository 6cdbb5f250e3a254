"""The files in which a server saves writes that its new primary lacks."""
from pathlib import Path

from .nodes import Node
from .wait import wait_until


def wait_saved(node: Node, text: str) -> Path:
    """Until the server reports such a file, which must contain the text."""
    name = wait_until(lambda: node.info("replication")["dropped_writes_file"],
                      "the server reports a file with dropped writes", 60)
    path = node.folder / name
    assert text.encode() in path.read_bytes(), f"{name} lacks {text}"
    return path
