"""Active sites, each one server, whose links can be cut."""
import io
from pathlib import Path

from .cutter import Cutter
from .distance import Distance
from .nodes import Node, Nodes, Skip, server_path
from .ports import free_port
from .wait import wait_until


def is_at_rest(node: Node) -> bool:
    state = node.info("active")
    return state["active_state"] in ("online", "replica") and state["active_fresh_bytes"] == "0"


def values_in(text: bytes) -> list[list[tuple[bytes, ...]]]:
    """The values in a file that a site has set aside, each as its commands after the SELECT."""
    values: list[list[tuple[bytes, ...]]] = []
    stream = io.BytesIO(text)
    while line := stream.readline():
        words = tuple(stream.read(int(stream.readline()[1:]) + 2)[:-2]
                      for _ in range(int(line[1:])))
        values.append([]) if words[0] == b"SELECT" else values[-1].append(words)
    return values


class Sites:
    """What one gets of another passes a cutter: doors["ams", "fra"] is where ams follows fra."""

    def __init__(self, nodes: Nodes, names: tuple[str, ...] = ("ams", "fra"),
                 one_way_s: float = 0, program: Path | None = None, **settings):
        if not server_path().exists():
            raise Skip(f"{server_path().name} is not built")
        ports = {name: free_port() for name in names}
        # Through these, the clients of other sites reach a site. They exist only with a delay.
        self.distances = {name: Distance(ports[name], one_way_s) for name in names if one_way_s}
        far_ports = ports | {name: each.port for name, each in self.distances.items()}
        self.doors = {(name, other): Cutter(far_ports[other])
                      for name in names for other in names if name != other}
        nodes.cutters.extend([*self.doors.values(), *self.distances.values()])
        self.nodes: list[Node] = []
        for name in names:
            peers = [word for other in names if other != name
                     for word in (other, "127.0.0.1", str(self.doors[name, other].port))]
            mine = {"save": "", "active-site": name, "enable-debug-command": "yes",
                    "active-peer": peers,
                    **{key.replace("_", "-"): value for key, value in settings.items()}}
            node = Node(program or server_path(), nodes.folder / name, mine, ports[name])
            nodes.nodes.append(node)
            self.nodes.append(node)
            node.launch()
        for node in self.nodes:
            node.wait_ready()
        self.wait_equal()

    def wait_equal(self) -> None:
        wait_until(lambda: all(is_at_rest(node) for node in self.nodes)
                   and len({node.call("DEBUG", "DIGEST") for node in self.nodes}) == 1,
                   "all sites have the same data", 60)

    def set_aside(self) -> list[tuple[bytes, ...]]:
        """The commands in the files that the sites report."""
        return [command for node in self.nodes
                if (name := node.info("replication").get("dropped_writes_file"))
                for value in values_in((node.folder / name).read_bytes()) for command in value]

    def cut(self, site: str | None = None) -> None:
        """The links of one site, or all."""
        for names, door in self.doors.items():
            if site is None or site in names:
                door.refuse()
                door.cut()

    def mend(self) -> None:
        for door in self.doors.values():
            door.resume()
