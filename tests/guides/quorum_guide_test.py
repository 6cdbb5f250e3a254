"""The commands of docs/guides/quorum.md run as they are written, and leave the group that the page
describes."""
import os
import select
import signal

from guides.reader import TIMEOUT_S, Machine, Reader
from lib.machine import fenced
from lib.nodes import Nodes

PAGE = "guides/quorum.md"
SERVER, PRIMARY = "redis-cli -h $ADDRESS -p 6379 --raw", "redis-cli -h $(primary) -p 6379 --raw"


def new_machine(reader: Reader, number: int) -> Machine:
    own_variables, common_variables = fenced(PAGE, "Before you begin")
    machine = Machine(reader, number, own_variables)
    machine.run("systemctl start banyan")  # as the package does
    machine.follow(common_variables)
    return machine


def follow_on(machines: list[Machine], *headings: str) -> None:
    for heading in headings:
        for machine in machines:
            machine.follow(*fenced(PAGE, heading))


def end_process(machine: Machine, unit: str) -> None:
    process = os.pidfd_open(int((machine.folder / f"{unit}.pid").read_text()))
    signal.pidfd_send_signal(process, signal.SIGKILL)
    assert select.select([process], [], [], TIMEOUT_S)[0], f"{unit} has ended"
    os.close(process)


def set_up_and_fail_over(reader: Reader) -> list[Machine]:
    machines = [new_machine(reader, number) for number in (1, 2, 3)]
    follow_on(machines, "Configure the servers", "Start the Sentinels", "Check the group")
    follow_on(machines[:1], "Watch a failover")
    machines[0].repeat("primary | grep -c -x -e 10.0.0.2 -e 10.0.0.3", "1\n")
    return machines


def replace_first(machines: list[Machine], is_lost: bool) -> list[Machine]:
    """Returns the machines that form the group afterwards."""
    variables, add, remove, turn_off, finish = fenced(PAGE, "Replace a voter")
    fourth = new_machine(machines[0].reader, 4)
    fourth.follow(variables)
    follow_on([fourth], "Configure the servers", "Start the Sentinels")
    fourth.follow(add, remove)
    if not is_lost:
        machines[0].follow(turn_off)
    remaining = [*machines[1:], fourth]
    for machine in remaining:
        machine.follow(finish)
        saved = machine.shell("grep ^repl-voters /etc/banyan/banyan.conf").stdout.replace('"', "")
        assert saved == machine.adapted("repl-voters 10.0.0.2:6379 10.0.0.3:6379 10.0.0.4:6379\n")
    return remaining


def assert_survives_loss_of_primary(machines: list[Machine]) -> None:
    """The two other machines are a majority only if the new voter and its Sentinel count."""
    machines[0].repeat(f"{PRIMARY} SET order:3 packed", "OK\n")
    address = machines[0].shell("primary").stdout
    lost, = (machine for machine in machines if machine.shell("echo $ADDRESS").stdout == address)
    end_process(lost, "banyan")
    end_process(lost, "banyan-sentinel")
    survivors = [machine for machine in machines if machine is not lost]
    survivors[0].repeat("redis-cli -h $(redis-cli -h $ADDRESS -p 26379 SENTINEL "
                        "GET-MASTER-ADDR-BY-NAME mymaster | head -n 1) -p 6379 SET order:4 new",
                        "OK\n")
    for machine in survivors:
        machine.repeat(f"{SERVER} MGET order:{{1,2,3,4}}", "paid\nshipped\npacked\nnew\n")


def test_a_group_fails_over_and_a_running_voter_is_replaced(nodes: Nodes):
    machines = set_up_and_fail_over(Reader(nodes))
    follow_on(machines[:1], "Bring the server back")
    assert_survives_loss_of_primary(replace_first(machines, is_lost=False))


def test_a_lost_voter_is_replaced_by_the_same_steps(nodes: Nodes):
    machines = set_up_and_fail_over(Reader(nodes))
    end_process(machines[0], "banyan-sentinel")
    assert_survives_loss_of_primary(replace_first(machines, is_lost=True))


for slow in (test_a_group_fails_over_and_a_running_voter_is_replaced,
             test_a_lost_voter_is_replaced_by_the_same_steps):
    slow.limit_s = 300  # type: ignore[attr-defined]
