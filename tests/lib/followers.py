"""Replicas of the two servers of tests/differential.py: each is followed by the other program."""
from .digest import first_difference
from .nodes import Node, Nodes
from .wait import wait_until


class Follower:
    """A replica that must hold what its primary holds, by the stream or by a snapshot."""

    def __init__(self, nodes: Nodes, name: str, primary: Node, replica: Node):
        self.nodes, self.name, self.primary, self.replica = nodes, name, primary, replica
        self.clients = primary.client(), replica.client()
        replica.follow(primary)
        primary.call("CONFIG", "RESETSTAT")

    def copies_sent(self) -> int:
        return int(self.primary.info("stats")["sync_full"])

    def difference(self) -> str:
        """Empty if the replica has applied all writes, and holds the same data."""
        self.primary.call("PUBLISH", "end-of-a-round", "")  # which starts a stream that is held
        self.nodes.wait_in_step(self.primary, self.replica)
        if self.copies_sent() > 0:
            return "the replica needed a new copy:\n" + self.replica.log()[-1500:]
        if self.replica.info("stats")["unexpected_error_replies"] != "0":
            return "the replica could not apply a write:\n" + self.replica.log()[-1500:]
        return first_difference(*self.clients)

    def copy_anew(self) -> None:
        self.replica.call("REPLICAOF", "NO", "ONE")
        self.replica.call("FLUSHALL")
        self.replica.follow(self.primary)
        self.replica.call("CONFIG", "RESETSTAT")
        self.primary.call("CONFIG", "RESETSTAT")
        wait_until(lambda: "state=online" in self.primary.info("replication").get("slave0", ""),
                   "the primary sends its stream")


class Twin(Follower):
    """Both servers are builds of ours, so they have the same DEBUG DIGEST."""

    def difference(self) -> str:
        if found := super().difference():
            return found
        digests = [client.call("DEBUG", "DIGEST") for client in self.clients]
        return f"the digests differ: {digests}" if digests[0] != digests[1] else ""
