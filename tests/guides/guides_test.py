"""The commands of docs/guides run as they are written, and print what the pages show."""
from guides.reader import Machine, Reader
from lib.backup import backup_path
from lib.javascript import node_scripts
from lib.machine import fenced
from lib.nodes import Nodes

GROUP, CLUSTER, CONNECTING = "guides/three-machines.md", "guides/cluster.md", "guides/connecting.md"
BACKUP, UPGRADE = "guides/backup.md", "guides/upgrade.md"
PYTHON = "/usr/bin/python3"  # with the packages of Debian


def set_up_group(reader: Reader) -> list[Machine]:
    variables, = fenced(GROUP, "Before you begin")
    configure, name_primary, restart = fenced(GROUP, "Configure the servers")
    machines = [Machine(reader, number, variables) for number in (1, 2, 3)]
    for machine in machines:
        machine.run("systemctl start banyan")  # as the package does
        machine.follow(configure)
    for machine in machines[1:]:
        machine.follow(name_primary)
    for block in restart, *fenced(GROUP, "Start the Sentinels"), *fenced(GROUP, "Check the group"):
        for machine in machines:
            machine.follow(block)
    return machines


def set_up_cluster(reader: Reader) -> Machine:
    variables, = fenced(CLUSTER, "Before you begin")
    machines = [Machine(reader, number, variables) for number in (1, 2, 3)]
    for machine in machines:
        machine.follow(*fenced(CLUSTER, "Start the nodes"))
    machines[0].follow(*fenced(CLUSTER, "Create the cluster"))
    for machine in machines:
        machine.follow(*fenced(CLUSTER, "Check the cluster"))
    return machines[0]


def run_examples(machine: Machine, index: int) -> None:
    """Runs the first or the second program of each language."""
    folder = node_scripts(machine.folder)
    for heading, program, name in ("Python", PYTHON, "guide.py"), ("Node.js", "node", "guide.mjs"):
        (folder / name).write_text(machine.adapted(fenced(CONNECTING, heading)[index]))
        machine.repeat(f"{program} {folder.name}/{name}", "hello\n")


def test_three_machines_form_a_group_that_fails_over(nodes: Nodes):
    set_up_group(Reader(nodes))[0].follow(*fenced(GROUP, "Try a failover"))


def test_a_cluster_is_created_and_gets_another_shard(nodes: Nodes):
    reader = Reader(nodes)
    first = set_up_cluster(reader)
    variables, = fenced(CLUSTER, "Before you begin")
    for number in 4, 5, 6:
        Machine(reader, number, variables).follow("PORTS=7001", *fenced(CLUSTER, "Start the nodes"))
    first.follow(*fenced(CLUSTER, "Add a shard"), *fenced(CLUSTER, "Move slots to the new shard"))


def test_deleted_keys_are_restored_from_a_backup(nodes: Nodes):
    backup_path()  # skips the test if the program is not built
    first = set_up_group(Reader(nodes))[0]
    for heading in ("Before you begin", "Start the backups", "Delete keys by accident",
                    "Restore the keys"):
        first.follow(*fenced(BACKUP, heading))


def test_a_group_is_upgraded_one_machine_at_a_time(nodes: Nodes):
    def process_ids() -> set[str]:
        return {path.read_text() for path in nodes.folder.glob("machine*/*.pid")}

    first, *replicas = machines = set_up_group(Reader(nodes))
    before = process_ids()
    upgrade = fenced(UPGRADE, "Upgrade the replicas")
    first.follow(*fenced(UPGRADE, "Before you begin"))
    for machine in replicas:
        machine.follow(*upgrade)
    first.follow(*fenced(UPGRADE, "Hand over the primary role"), *upgrade)
    for machine in machines:
        machine.follow(*fenced(UPGRADE, "Check the group"))
        machine.repeat("redis-cli -h $ADDRESS -p 6379 --raw GET greeting", "hello\n")
    assert len(before) == 6 and before.isdisjoint(process_ids()), "all programs were restarted"


def test_python_and_node_connect_to_the_group(nodes: Nodes):
    run_examples(set_up_group(Reader(nodes))[0], 0)


def test_python_and_node_connect_to_the_cluster(nodes: Nodes):
    run_examples(set_up_cluster(Reader(nodes)), 1)


def test_the_cpp_example_is_one_that_client_docs_test_compiles(nodes: Nodes):
    assert fenced(CONNECTING, "C++") == fenced("client.md", "First program")


for slow in (test_three_machines_form_a_group_that_fails_over,
             test_a_cluster_is_created_and_gets_another_shard,
             test_deleted_keys_are_restored_from_a_backup,
             test_a_group_is_upgraded_one_machine_at_a_time,
             test_python_and_node_connect_to_the_group,
             test_python_and_node_connect_to_the_cluster):
    slow.limit_s = 300  # type: ignore[attr-defined]
