"""No command ends or hangs a server that is busy with a script, loading or paused. All commands of
the table are tried, on every kind of connection that another program may have."""
import select
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager, suppress

from lib.cluster import wait_ok
from lib.generate import read_table
from lib.nodes import Node, Nodes
from lib.resp import Client, encode
from lib.table_walk import CLOSED_PORT, Examples
from lib.wait import wait_until

State = Callable[[Node], AbstractContextManager]
Commands = tuple[list[bytes], list[bytes]]

ID = "a" * 40
NOWHERE = f"127.0.0.1 {CLOSED_PORT}"
# These replace the table's examples, which would end the state, name another port, or be too many.
INSTEAD = {"shutdown": ["SHUTDOWN ABORT"], "script kill": [], "client unpause": [],
           "client pause": ["CLIENT PAUSE 1 WRITE"],
           "client kill": ["CLIENT KILL TYPE pubsub", "CLIENT KILL TYPE replica"],
           "client list": ["CLIENT LIST", "CLIENT LIST TYPE replica"],
           "cluster meet": [f"CLUSTER MEET {NOWHERE} {CLOSED_PORT}"]}
# The table does not describe the arguments of our internal commands.
BESIDES = {
    "replconf": [f"REPLCONF {words}" for words in (
        "BACKUP 1 2 3", "BACKUP NONE", "ACK 0", "ACK 1 FACK 1", "GETACK *", "rdb-only 1",
        f"listening-port {CLOSED_PORT}", "capa eof capa psync2", "ip-address 127.0.0.1")],
    "psync": ["PSYNC ? -1", f"PSYNC {ID} 1", f"PSYNC {ID} 1 FAILOVER"],
    "lease": [f"LEASE {ID} 3 0", "LEASE PEER", "LEASE FLOOR", f"LEASE LOADING {NOWHERE}"],
    "hello": ["HELLO 3 AUTH default any SETNAME sentinel-1-cmd", "HELLO 2 SETNAME banyan-backup"],
    "auth": ["AUTH default any"],
    "client capa": ["CLIENT CAPA redirect"],
    "cluster syncslots": [f"CLUSTER SYNCSLOTS IMPORT {ID} {ID} 0 9"],
    "active peer": [f"ACTIVE PEER {words}" for words in (
        "NODES fra", "PULL", "PART", "COMPARE x", "COPY fra x x", "FOLLOW fra x ams 0 0")],
    "quorum leads": [f"QUORUM LEADS 9 127.0.0.1:{CLOSED_PORT} 0"],
    "quorum promise": [f"QUORUM PROMISE 9 127.0.0.1:{CLOSED_PORT}"],
    "ft.create": ["FT.CREATE index SCHEMA a TAG"],
    "ft._part": ["FT._PART 0 FT.SEARCH index *"]}
# What a connection has done before. The last ones get no reply to what they send afterwards.
CLIENTS = {
    "caching": ["HELLO 3", "CLIENT TRACKING ON", "GET {t}held"],
    "watching": ["WATCH {t}held"],
    "transaction": ["WATCH {t}held", "MULTI", "SET {t}a 1"],
    "subscriber": ["SUBSCRIBE __sentinel__:hello"],
    "shard subscriber": ["HELLO 3", "SSUBSCRIBE {t}held"],
    "monitor": ["MONITOR"],
    "durable": ["CLIENT DURABILITY QUORUM NODES 1 TIMEOUT 1"],
    "sentinel": ["CLIENT SETNAME sentinel-1-cmd", "LEASE PEER"],
    "tool": ["HELLO 2 SETNAME banyan-backup", "REPLCONF capa eof"]}
SILENT_CLIENTS = {
    "blocked": ["PING\r\nBLPOP {t}empty 0"],
    "replica": [f"REPLCONF listening-port {CLOSED_PORT} capa eof capa psync2", "PSYNC ? -1"],
    "relay": ["REPLCONF capa eof", "PSYNC ? -1"],
    "backup": ["REPLCONF capa eof rdb-only 1", "PSYNC ? -1"]}
# This is answered in every state, and only when the command that came with it has been seen.
RECEIPT = encode("AUTH", "nobody", "wrong")
AT_ONCE = 400
PUBLISH = "redis.call('PUBLISH', '__sentinel__:hello', 'x')"  # it then holds the order of messages


def examples_of(node: Node) -> Commands:
    """Returns all examples, and those that may depend on what the connection has done before."""
    every, special = [], []
    for name, command in read_table(node.client()).items():
        made = [encode(*text.split()) for text in INSTEAD.get(name, []) + BESIDES.get(name, [])]
        if name not in INSTEAD:
            made += [encode(*words) for words in Examples(command).with_each_option(1, 1)]
        every += made
        if "allow_busy" in command.flags or command.group == "transactions" or name == "psync":
            special += made
    assert len(every) > 600 and len(special) > 20
    return every, special


def reply_to(node: Node, *words, timeout_s: float = 20) -> str:
    with Client(node.port, timeout_s=timeout_s) as client:
        return str(client.pipeline([words])[0])


def wait_for_data(clients: list[Client], within_s: float) -> bool:
    waiting = {client.socket for client in clients}
    while waiting and (ready := select.select(waiting, [], [], within_s)[0]):
        waiting -= set(ready)
    return not waiting


def connect(node: Node, count: int, before: list[str]) -> list[Client]:
    clients = [Client(node.port) for _ in range(count)]
    for line in before:
        for client in clients:
            client.send_raw(line.encode() + b"\r\n")
        for client in clients:
            # Nobody reads the snapshot, so the later replicas may get only newlines.
            if line.startswith("PSYNC"):
                assert client.has_data(20)
            else:
                client.read()
    return clients


def try_all(node: Node, state: State, commands: Commands,
            may_wait: bool = False) -> None:
    """Each command gets a connection of its own. Half of these close while the state lasts."""
    every, special = commands
    rounds = [("new", [], every[first:first + AT_ONCE]) for first in range(0, len(every), AT_ONCE)]
    rounds += [(kind, before, [*special, b"".join(every)])
               for kind, before in (CLIENTS | SILENT_CLIENTS).items()]
    for kind, before, requests in rounds:
        print("connections:", kind)
        clients = connect(node, len(requests), before)
        with state(node):
            for client, request in zip(clients, requests):
                with suppress(ConnectionError):  # CLIENT KILL is among the commands
                    client.send_raw(RECEIPT + request)
            if kind not in SILENT_CLIENTS:
                assert wait_for_data(clients, 0.05 if may_wait else 20) or may_wait, kind
            for client in clients[::2]:
                client.close()
        for client in clients[1::2]:
            client.close()
        wait_until(lambda: not node.is_running() or reply_to(node, "ROLE"), "it answers")
        assert node.is_running(), kind


@contextmanager
def script(node: Node, text: str, *keys: str) -> Iterator[None]:
    with Client(node.port) as runner:
        runner.send("EVAL", f"{text} {PUBLISH} while true do end", len(keys), *keys)
        # A question that comes too early may wait for the end of the script.
        wait_until(lambda: reply_to(node, "FUNCTION", "STATS", timeout_s=0.2).startswith("BUSY"),
                   "the script is busy", 30)
        yield
        assert reply_to(node, "SCRIPT", "KILL") == "OK"
        assert runner.has_data(20)


def script_with_all_keys(node: Node) -> AbstractContextManager:
    return script(node, "redis.call('GET', '{t}he' .. 'ld')")


@contextmanager
def pause(node: Node, kind: str) -> Iterator[None]:
    wait_until(lambda: reply_to(node, "CLIENT", "PAUSE", 600_000, kind) == "OK", "it pauses")
    yield
    wait_until(lambda: reply_to(node, "CLIENT", "UNPAUSE") == "OK", "it goes on")


@contextmanager
def still_loading(node: Node) -> Iterator[None]:
    yield
    wait_until(lambda: reply_to(node, "GET", "k").startswith("LOADING"), "it is still loading")


def servers(nodes: Nodes) -> Iterator[tuple[Node, Commands]]:
    commands = None
    for is_cluster in (False, True):
        for threads in (1, 3):
            print("cluster:", is_cluster, "threads:", threads)
            node = nodes.banyan(threads=threads, cluster_enabled="yes" if is_cluster else "no",
                                busy_reply_threshold=1, repl_diskless_sync_delay=0)
            if is_cluster:
                node.call("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
                wait_ok([node])
            commands = commands or examples_of(node)
            yield node, commands
            assert node.is_running()
            node.kill()


def test_no_command_ends_a_server_during_a_long_script(nodes: Nodes):
    for node, commands in servers(nodes):
        try_all(node, script_with_all_keys, commands)
        assert node.call("PING") == "PONG"


def test_no_command_ends_a_server_beside_a_long_script_with_declared_keys(nodes: Nodes):
    for node, commands in servers(nodes):
        if node.settings["threads"] > 1:
            special = commands[1]
            try_all(node, lambda node: script(node, "redis.call('GET', KEYS[1])", "{t}held"),
                    (special, special), may_wait=True)


def save_keys(node: Node) -> None:
    node.client().pipeline([("SET", number, 1) for number in range(5000)] + [("SAVE",)])
    node.stop()


def load_slowly(node: Node, *options: str) -> None:
    node.launch("--key-load-delay", "100000", *options)
    wait_until(lambda: node.info("persistence")["loading"] == "1", "it is loading")


def test_no_command_ends_a_server_that_is_loading(nodes: Nodes):
    for node, commands in servers(nodes):
        save_keys(node)
        load_slowly(node)
        try_all(node, still_loading, commands)


def test_no_command_ends_a_replica_a_voter_or_a_site_that_is_loading_or_paused(nodes: Nodes):
    node = nodes.banyan(threads=2, repl_diskless_sync_delay=0)
    commands = examples_of(node)
    save_keys(node)
    for mode in (f"--replicaof {NOWHERE}", f"--active-site ams --active-peer fra {NOWHERE}",
                 f"--repl-ack-mode quorum --repl-voters {node.address} 127.0.0.1:{CLOSED_PORT}"):
        print(mode)
        load_slowly(node, *mode.split())
        try_all(node, still_loading, commands)
        node.kill()
        member = nodes.banyan(threads=2, repl_diskless_sync_delay=0)
        member.stop()
        member.launch(*mode.replace(node.address, member.address).split())
        wait_until(lambda: member.info("persistence")["loading"] == "0", "it has started")
        try_all(member, lambda each: pause(each, "WRITE"), commands)
        member.kill()


def test_no_command_ends_a_server_that_is_paused(nodes: Nodes):
    for kind in ("WRITE", "ALL"):
        for node, commands in servers(nodes):
            try_all(node, lambda node: pause(node, kind), commands)
