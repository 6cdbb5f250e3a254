"""Clients that reach the primary of a group through HAProxy, or through a name that lags."""
import threading
import time

from lib.haproxy import start_haproxy, supplied_file
from lib.nodes import Node, Nodes
from lib.resp import Client, ReplyError
from lib.switches import are_of_one_mind, master, start_data, start_sentinel
from lib.wait import wait_until

WITHIN_S = 60
# Unlike the supplied file, this leaves the connections of a server that has failed its check open.
PLAIN_FILE = r"""defaults
  mode tcp
  maxconn 200
  timeout connect 4s
  timeout client 60s
  timeout server 60s
listen primary
  bind ADDRESS
  option tcp-check
  tcp-check send "INFO replication\r\n"
  tcp-check expect string role:master
"""


class Writers:
    """Clients that connect again only when their connection has ended."""

    def __init__(self, port: int, *commands: tuple):
        self.is_over, self.counts = False, [0] * len(commands)
        self.threads = [threading.Thread(target=self.run, args=(port, number, command), daemon=True)
                        for number, command in enumerate(commands)]
        for thread in self.threads:
            thread.start()

    def run(self, port: int, number: int, command: tuple) -> None:
        while not self.is_over:
            try:
                with Client(port) as client:
                    while not self.is_over:
                        self.counts[number] += isinstance(client.pipeline([command])[0], int)
                        time.sleep(0.02)
            except OSError:
                time.sleep(0.02)

    def wait(self, what: str) -> None:
        goals = [count + 10 for count in self.counts]
        wait_until(lambda: all(count >= goal for count, goal in zip(self.counts, goals)),
                   lambda: f"all clients write {what}: {self.counts}, {goals}", WITHIN_S)


def start_group(nodes: Nodes) -> tuple[list[Node], list[Node]]:
    data = start_data(nodes)
    sentinels = [start_sentinel(nodes, data[0]) for _ in range(3)]
    wait_until(lambda: are_of_one_mind(sentinels), "all know all", WITHIN_S)
    return data, sentinels


def start_balancer(nodes: Nodes, text: str) -> Node:
    """At its start, HAProxy takes every server for the primary."""
    balancer = start_haproxy(nodes, text)
    wait_until(lambda: balancer.log().count("is DOWN") >= 2, balancer.log, WITHIN_S)
    return balancer


def start_writers(port: int) -> Writers:
    script = "return redis.call('INCR', KEYS[1])"
    return Writers(port, ("INCR", "a"), ("INCR", "b"), ("EVAL", script, 1, "c"))


def fail_over(data: list[Node], sentinel: Node) -> None:
    old = next(node for node in data if node.port == int(master(sentinel)[b"port"]))
    wait_until(lambda: sentinel.call("SENTINEL", "FAILOVER", "g"), "it begins", WITHIN_S)
    wait_until(lambda: int(master(sentinel)[b"port"]) != old.port and
               old.info("replication")["role"] == "slave", "it has ended", WITHIN_S)


def test_clients_follow_the_primary_through_the_supplied_file(nodes: Nodes):
    data, sentinels = start_group(nodes)
    writers = start_writers(start_balancer(nodes, supplied_file(data)).port)
    writers.wait("at first")
    fail_over(data, sentinels[0])
    writers.wait("after a handover")
    wait_until(lambda: are_of_one_mind(sentinels), "all agree", WITHIN_S)
    primary = next(node for node in data if node.port == int(master(sentinels[0])[b"port"]))
    wait_until(lambda: primary.info("replication")["connected_slaves"] == "2", "both follow",
               WITHIN_S)
    primary.kill()
    writers.wait("after a crash")
    writers.is_over = True


def test_clients_follow_the_primary_through_a_plain_check_of_the_role(nodes: Nodes):
    data, sentinels = start_group(nodes)
    servers = "".join(f"  server s{node.port} {node.address} check inter 1s\n" for node in data)
    writers = start_writers(start_balancer(nodes, PLAIN_FILE + servers).port)
    writers.wait("at first")
    fail_over(data, sentinels[0])
    writers.wait("after a handover")
    writers.is_over = True


def test_the_supplied_file_logs_in_and_keeps_a_full_primary(nodes: Nodes):
    data = start_data(nodes)
    for node in data:
        node.call("CONFIG", "SET", "masterauth", "secret", "requirepass", "secret")
    primary = data[0].client()
    primary.call("AUTH", "secret")
    primary.call("CONFIG", "SET", "maxmemory", 1)
    balancer = start_balancer(nodes, supplied_file(data, "secret"))
    for _ in range(6):
        client = balancer.client()
        client.call("AUTH", "secret")
        assert client.call("DEL", "key") == 0


def test_only_writers_that_return_after_a_dismissal_are_sent_away(nodes: Nodes):
    def refuses(client: Client, *words) -> bool:
        reply = client.pipeline([words])[0]
        return isinstance(reply, ReplyError) and "READONLY" in str(reply)

    def age(client: Client) -> int:
        return int(client.call("CLIENT", "INFO").split(b" age=")[1].split()[0])

    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    sentinel = replica.client()
    wait_until(lambda: age(sentinel) >= 2, "the connection is old")
    assert refuses(sentinel, "SET", "k", "v") and refuses(sentinel, "SET", "k", "v")
    sentinel.call("CLIENT", "KILL", "TYPE", "normal")
    reader, writer, scripted = replica.client(), replica.client(), replica.client()
    wait_until(lambda: age(scripted) >= 2, "the connections are old")
    assert refuses(writer, "SET", "k", "v") and writer.is_closed_by_peer()
    assert refuses(scripted, "EVAL", "return redis.call('SET', 'k', 'v')", 0)
    assert scripted.is_closed_by_peer()
    assert reader.call("GET", "k") is None
    assert refuses(sentinel, "SET", "k", "v") and sentinel.call("PING") == "PONG"


def test_a_replica_that_has_not_just_led_keeps_its_writers(nodes: Nodes):
    first, second = (nodes.banyan(repl_diskless_sync_delay=0) for _ in range(2))
    born, moved = nodes.banyan(replicaof=[first.host, str(first.port)]), nodes.banyan()
    born.wait_link_up()
    moved.follow(first)
    moved.call("REPLICAOF", second.host, second.port)
    for replica in (born, moved):
        replica.call("CLIENT", "KILL", "TYPE", "normal")
    clients = [born.client(), moved.client()]
    for client in clients:
        wait_until(lambda: int(client.call("CLIENT", "INFO").split(b" age=")[1].split()[0]) >= 2,
                   "the connection is old")
        assert "READONLY" in str(client.pipeline([("SET", "k", "v")])[0])
        assert client.call("PING") == "PONG"


test_clients_follow_the_primary_through_the_supplied_file.limit_s = 180
test_clients_follow_the_primary_through_a_plain_check_of_the_role.limit_s = 120
