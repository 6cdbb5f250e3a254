"""A replica whose primary loses its machine during a full synchronisation."""
from lib.net import PORT, Network, Resident
from lib.nodes import Nodes, server_path
from lib.wait import wait_until


def test_a_replica_gives_the_transfer_up_before_its_timeout(nodes: Nodes):
    network = Network(2)
    settings = {"protected-mode": "no", "repl-diskless-sync-delay": 0, "repl-timeout": 35,
                "rdb-key-save-delay": 100_000_000, "save": ""}
    with network.switch.inside():
        nodes.nodes += [Resident(each, str(server_path()), nodes.folder / each.address, settings)
                        for each in network.machines]
        primary, replica = (node.start() for node in nodes.nodes)
        primary.call("MSET", *range(1000))
        replica.call("REPLICAOF", primary.host, PORT)
        wait_until(lambda: "begins a full sync" in replica.log(), "the transfer begins", 20)
        network.cut_off(primary.machine)
        wait_until(lambda: "Retrying the connection" in replica.log(), "the replica retries", 45)
        assert "repl-timeout" not in replica.log()
