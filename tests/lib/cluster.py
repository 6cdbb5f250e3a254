"""Clusters of servers under test, ours and others mixed."""
from typing import Protocol

from .nodes import Node, Nodes
from .resp import Client, ReplyError
from .wait import wait_until

SLOTS = 16384


def slot_of(key: str | bytes) -> int:
    crc, name = 0, key.encode() if isinstance(key, str) else key
    tag, closed, _ = name.partition(b"{")[2].partition(b"}")
    for byte in tag if tag and closed else name:
        crc ^= byte << 8
        for _ in range(8):
            crc = (crc << 1 ^ 0x1021 if crc & 0x8000 else crc << 1) & 0xffff
    return crc % SLOTS


def cluster_info(node: Node) -> dict[str, str]:
    lines = node.call("CLUSTER", "INFO").decode().split()
    return dict(line.split(":", 1) for line in lines)


def hidden_keys(node: Node) -> int:
    return int(cluster_info(node)["cluster_hidden_keys"])


def is_empty(node: Node) -> bool:
    """Whether database 0 has no key, and no key is hidden."""
    return node.call("DBSIZE") == 0 and hidden_keys(node) == 0


def table(node: Node) -> dict[str, list[str]]:
    """CLUSTER NODES by id: the words behind it. Nodes that have not answered yet have no id."""
    lines = node.call("CLUSTER", "NODES").decode().splitlines()
    return {line.split()[0]: line.split()[1:] for line in lines if "handshake" not in line}


def my_id(node: Node) -> str:
    return node.call("CLUSTER", "MYID").decode()


def wait_ok(members: list[Node], within_s: float = 30) -> None:
    wait_until(lambda: all(cluster_info(node)["cluster_state"] == "ok" for node in members),
               "the cluster works, as all see it", within_s)


def owners(node: Node) -> dict[str, list[str]]:
    """The owners of the slots, as this node sees them."""
    return {name: words[7:] for name, words in table(node).items() if words[7:]}


def wait_agreed(members: list[Node]) -> None:
    wait_ok(members)
    wait_until(lambda: all(owners(node) == owners(members[0]) for node in members)
               and cluster_info(members[0])["cluster_slots_assigned"] == str(SLOTS),
               "all see the same owners of all slots")


def join(primaries: list[Node], replicas: list[Node]) -> None:
    """Makes one cluster of them: the slots in equal parts; replica i follows primary i % n."""
    members = primaries + replicas
    for number, node in enumerate(members):
        node.call("CLUSTER", "SET-CONFIG-EPOCH", number + 1)
    for number, node in enumerate(primaries):
        first = number * SLOTS // len(primaries)
        last = (number + 1) * SLOTS // len(primaries) - 1
        node.call("CLUSTER", "ADDSLOTSRANGE", first, last)
    for node in members[1:]:
        node.call("CLUSTER", "MEET", members[0].host, members[0].port)
    # A node that is known from gossip is listed before there is a link to it.
    wait_until(lambda: all(sum(words[6] == "connected" for words in table(node).values())
                           == len(members) for node in members), "all meet", 30)
    for number, node in enumerate(replicas):
        node.call("CLUSTER", "REPLICATE", my_id(primaries[number % len(primaries)]))
    wait_ok(members)
    for node in replicas:
        node.wait_link_up()
    wait_until(lambda: all(sum("slave" in words[1] for words in table(node).values())
                           == len(replicas) for node in members), "all know the replicas", 30)


def make_cluster(nodes: Nodes, primaries: int = 3, replicas: int = 3,
                 **settings) -> tuple[list[Node], list[Node]]:
    """Of servers of ours. A setting of None keeps the server's default."""
    chosen = {"cluster_enabled": "yes", "cluster_node_timeout": 1000,
              "repl_diskless_sync_delay": 0, **settings}
    options = {name: value for name, value in chosen.items() if value is not None}
    members = [nodes.banyan(**options) for _ in range(primaries + replicas)]
    join(members[:primaries], members[primaries:])
    # CLUSTER SLOTS leaves a replica out until a ping has said that it has its data.
    wait_until(lambda: not any("loading" in str(node.call("CLUSTER", "SHARDS"))
                               for node in members), "all offer the replicas to clients", 40)
    return members[:primaries], members[primaries:]


class Addressed(Protocol):
    """A server by its host and port, "127.0.0.1:6379"."""
    @property
    def address(self) -> str: ...


class RedirectionLoop(AssertionError):
    """Nodes send a client to each other. After a fault they may do so for a moment."""


class ClusterClient:
    """Follows MOVED and ASK, as clients do."""

    def __init__(self, *members: Addressed, timeout_s: float = 5):
        self.addresses = [node.address for node in members]
        self.timeout_s = timeout_s
        self.connections: dict[str, Client] = {}  # by address
        self.owners: dict[int, str] = {}  # slot: address
        self.redirections: list[str] = []
        self.last: Client | None = None  # the connection of the last command

    def close(self) -> None:
        for client in self.connections.values():
            client.close()

    def connection(self, address: str) -> Client:
        if address not in self.connections:
            host, _, port = address.rpartition(":")
            self.connections[address] = Client(int(port), host, self.timeout_s)
        return self.connections[address]

    def drop(self, address: str) -> None:
        if client := self.connections.pop(address, None):
            client.close()

    def call(self, command: str, key: str, *words):
        """One attempt, with as many redirections as it takes."""
        slot = slot_of(key)
        address, asks = self.owners.get(slot, self.addresses[0]), False
        for _ in range(16):
            try:
                client = self.last = self.connection(address)
                if asks:
                    client.call("ASKING")
                return client.call(command, key, *words)
            except ReplyError as error:
                kind, *where = str(error).split()
                if kind not in ("MOVED", "ASK"):
                    raise
                self.redirections.append(str(error))
                address, asks = where[1], kind == "ASK"
                if kind == "MOVED":
                    self.owners[slot] = address
            except OSError:
                self.drop(address)
                self.owners.pop(slot, None)
                self.addresses = self.addresses[1:] + self.addresses[:1]
                raise
        raise RedirectionLoop(f"too many redirections: {self.redirections[-3:]}")
