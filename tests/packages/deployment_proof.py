"""docs/deployment.md on three bare machines with the package: ./dev package --prove."""
import contextlib
import subprocess

from lib.counting import CountingWriter
from lib.machine import Machine, fenced
from lib.net import Network
from lib.nodes import Nodes
from lib.resp import Client, info
from lib.wait import wait_until


def copy_folder(first: Machine, to: Machine, host):
    """In the place of scp."""
    subprocess.run(["cp", "-aT", first.root / "srv/machines" / host, to.root / "srv" / host],
                   check=True)


def test_three_bare_machines_become_a_quorum_cluster(nodes: Nodes):
    network = Network(3)
    hosts = [each.address for each in network.machines]
    description, on_first, joining = (block.replace("10.0.0.", "10.7.0.") for block in
                                      fenced("deployment.md", "A first deployment"))
    assert len(description.splitlines()) <= 20 and len((on_first + joining).splitlines()) <= 3
    first = Machine(nodes.folder / "machine1", network.machines[0])
    first.prepare()
    machines = [first] + [Machine(nodes.folder / f"machine{number}", space, like=first)
                          for number, space in enumerate(network.machines[1:], 2)]

    def install_others():
        for machine, host in zip(machines[1:], hosts[1:]):
            copy_folder(first, machine, host)
            machine.shell(f"/srv/{host}/install")

    def connect(host=hosts[0], port=6390):
        with network.switch.inside():
            client = Client(port, host, timeout_s=20)
        client.call("AUTH", (first.root / "srv/shop.passwords/default").read_text().strip())
        return client

    def roll_out(text):
        (first.root / "srv/shop.yaml").write_text(text)
        first.shell(f"set -e; cd /srv\n{on_first}")
        install_others()
        return first.shell(f"cd /srv; {joining.strip()} --yes")

    with contextlib.ExitStack() as stack:
        for machine in machines:
            stack.callback(machine.close)
            machine.boot()
            machine.install()
        (first.root / "srv/shop.yaml").write_text(description)
        first.shell(f"set -e; cd /srv\n{on_first}")
        install_others()
        said = first.shell(f"cd /srv; {joining}")
        assert "The servers are as described." in said and "Warning" not in said, said
        with connect(port=7000) as server:
            assert b"cluster_state:ok" in server.call("CLUSTER", "INFO")
            assert len(info(server, "replication")["quorum_members"].split()) == 3

        grown = description.replace("shards: 3", "shards: 4") + "proxies: 1\n"
        roll_out(grown)
        with CountingWriter(connect) as writer:
            roll_out(grown.replace("shards: 4", "shards: 3"))
            assert "Removed banyan@7003." in machines[1].shell(f"/srv/{hosts[1]}/install")
            assert "7003.removed-" in machines[1].shell("ls /var/lib/banyan")
            machines[2].shell("systemctl restart 'banyan@*'")
            first.shell(f"cd /srv; {joining}")
            assert writer.errors == []
            machines[1].close()
            machines[1].systemd = machines[1].group = None
            done = len(writer.acknowledged)
            wait_until(lambda: len(writer.acknowledged) > done + 300, "writes go on", 60)
        assert writer.lost() == []

        (first.root / "srv/shop.yaml").write_text(description.replace("shop", "other"))
        refusal = first.shell(f"cd /srv\n{on_first.strip()} || true")
        assert "does not belong to the deployment other" in refusal, refusal


test_three_bare_machines_become_a_quorum_cluster.limit_s = 400
