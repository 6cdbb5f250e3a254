"""Sends each command and option of the server's table through the proxy, in each topology: alone,
in a transaction and in a script. It must get the reply of a single server, or a documented refusal.
"""
import re
from pathlib import Path

from dashboard.sharded_test import start_groups
from lib.cluster import make_cluster
from lib.compare import CLOCK_TOLERANCE, agree, alike, plain
from lib.generate import Command, read_table
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.resp import Client, Reply, encode
from lib.sites import Sites
from lib.table_walk import TAG, Examples, fill, is_about_data

PAGE = Path(__file__).resolve().parents[2] / "docs/reference/differences.md"
SECTION = PAGE.read_text().split("## Through banyan-proxy")[1].split("\n## ")[0]
TAGS = (TAG, b"{u12}")  # Each topology keeps them apart.
# A save or a rewrite that an earlier command began may end later on one of the two servers.
BUSY = re.compile("in progress|Another child process is active")
CALL = "return redis.pcall(unpack(ARGV))"
# Each refusal, with the words in which the manual announces it.
REFUSALS = {
    "CROSSSLOT": "cause `CROSSSLOT`",
    "concerns all servers": "commands for all servers cannot be part of a transaction",
    "concerns all shards": "cannot search a cluster",
    "cannot be part of a transaction through": "are not allowed in a transaction",
    "a position applies to one group": "CLIENT POSITION and READ-AFTER are errors",
    "non local key|hash to the same slot":
        "scripts and functions reach only the keys that they declare",
    "not allowed in cluster mode": "SELECT, MOVE, SWAPDB and COPY to another one are errors",
    "denied in Cluster mode": "a pattern needs a `{tag}`",
    "cluster support disabled": "INFO, CLIENT, CLUSTER and PING are answered by the proxy",
    "are reserved|DB index is out of range": "with `--slots`, SELECT, SWAPDB",
    "not allowed on an active site": "an active site refuses SWAPDB",
    "TRACKING|[Tt]racking|REDIRECT": "CLIENT TRACKING needs RESP3, and has no REDIRECT",
}
REFUSED_BY_NAME = ("needs a connection to a server|state of a connection|unknown subcommand|"
                   "syntax error|client type")


def is_documented(command: Command, refusal: str) -> bool:
    if re.search(REFUSED_BY_NAME, refusal):
        return bool(re.search(rf"\b{command.name.upper()}\b", SECTION))
    return any(re.search(pattern, refusal) and words in SECTION
               for pattern, words in REFUSALS.items())


def ways_to_send(words: list[bytes], keys: list[bytes]) -> dict[str, list[tuple]]:
    return {"alone": [tuple(words)],
            "in a transaction": [("MULTI",), tuple(words), ("EXEC",)],
            "in a script": [("EVAL", CALL, len(keys), *keys, *words)]}


def outcome(replies: list[Reply]) -> Reply | None:
    """The first error, or else the reply to the command itself."""
    if errors := [reply for reply in replies if reply.kind == "-"]:
        return errors[0]
    if len(replies) == 3 and replies[1].value == "QUEUED" and replies[2].value:
        return replies[2].value[0]
    return replies[0] if replies else None


def is_error(reply: Reply | None) -> bool:
    return reply is not None and reply.kind == "-"


class Walk:
    def __init__(self, nodes: Nodes, proxy: Node, is_divided: bool):
        self.proxy, self.single, self.is_divided = proxy, nodes.banyan(), is_divided
        self.clients = {node: node.client() for node in (proxy, self.single)}
        self.wrong: dict[str, str] = {}  # the first case of each command
        self.compared = 0

    def send(self, node: Node, command: Command, commands: list[tuple]) -> Reply | None:
        if is_about_data(command):
            client = self.clients[node]
            client.send_raw(b"".join(encode(*each) for each in commands))
            return outcome([client.read() for _ in commands])
        # The command may change the connection, and have any number of replies.
        with Client(node.port) as client:
            client.send_raw(b"".join(encode(*each) for each in commands) + encode("QUIT"))
            replies = []
            try:
                while len(replies) < len(commands):
                    replies.append(client.read())
            except ConnectionError:
                pass
            return outcome(replies)

    def check(self, command: Command, words: list[bytes], way: str, commands: list[tuple]) -> None:
        ours = self.send(self.proxy, command, commands)
        if is_error(ours) and is_documented(command, ours.value):
            return
        theirs = self.send(self.single, command, commands)
        self.compared += 1
        if is_about_data(command):
            is_right = agree(command, words, ours, theirs) or \
                (command.words[0] == b"xinfo" and alike(ours, theirs, CLOCK_TOLERANCE))
        else:  # Such a reply describes the server that has sent it.
            is_right = not is_error(ours) or is_error(theirs) or bool(BUSY.search(ours.value))
        if not is_right:
            expected = plain(theirs)[:200] if theirs else "no reply"
            self.wrong.setdefault(command.name, f"{b' '.join(words)!r} {way}: {plain(ours)[:200]} "
                                                f"instead of {expected}")

    def run(self, command: Command) -> None:
        reference = self.clients[self.single]
        fill(reference, command)
        payload = reference.call("DUMP", TAG + b"string0")
        is_filled = False
        for tags, least, times in (((TAG,), 3, 2), (TAGS, 2, 1)):
            for words in Examples(command, tags, payload).with_each_option(least, times):
                keys = reference.pipeline([("COMMAND", "GETKEYS", *words)])[0]
                has_keys = isinstance(keys, list)
                # A script sees only the server of the keys that it declares.
                reaches_further = not has_keys or any(b"*" in word for word in words)
                for way, commands in ways_to_send(words, keys if has_keys else []).items():
                    if way == "in a script" and self.is_divided and reaches_further and \
                            is_about_data(command):
                        continue
                    if way == "in a script" and command.group == "cluster":
                        continue  # It would reach a node, and take the cluster apart.
                    if not is_filled:
                        for client in self.clients.values():
                            fill(client, command, TAGS)
                    is_filled = "readonly" in command.flags or not is_about_data(command)
                    self.check(command, words, way, commands)


def walk(nodes: Nodes, proxy: Node, is_divided: bool = True) -> None:
    walker = Walk(nodes, proxy, is_divided)
    table = read_table(walker.single.client())
    # These would lock the test out, or end its connections.
    for name in ("acl setuser", "acl deluser", "client kill"):
        table[name].arguments = []
    for command in table.values():
        try:
            walker.run(command)
        except OSError as error:
            walker.wrong[command.name] = f"{command.name}: {error!r}"
            if not proxy.is_running():
                break
    assert not walker.wrong, "\n".join(walker.wrong.values())
    assert walker.compared > 10 * len(table)


def test_one_server(nodes: Nodes):
    walk(nodes, start_proxy(nodes, url_of(nodes.banyan())), is_divided=False)


def test_a_ring(nodes: Nodes):
    walk(nodes, start_proxy(nodes, url_of(nodes.banyan()), url_of(nodes.banyan()),
                            "--ring", "modula:md5", "--hash-tag", "{}"))


def test_routes_by_prefix(nodes: Nodes):
    walk(nodes, start_proxy(nodes, url_of(nodes.banyan()), "--prefix", TAGS[1].decode(),
                            url_of(nodes.banyan())))


def test_a_cluster(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0, cluster_node_timeout=None)
    walk(nodes, start_proxy(nodes, f"redis+cluster://{primaries[0].address}"))


def test_a_non_atomic_cluster(nodes: Nodes):
    primaries, _ = make_cluster(nodes, 2, 0, cluster_node_timeout=None)
    walk(nodes, start_proxy(nodes, f"redis+cluster://{primaries[0].address}", "--non-atomic"))


def test_sharded_groups(nodes: Nodes):
    walk(nodes, start_groups(nodes, nodes.banyan(), nodes.banyan())[1])


def test_active_sites(nodes: Nodes):
    ams, fra = Sites(nodes, active_home=["*", "ams"]).nodes
    walk(nodes, start_proxy(nodes, url_of(ams), "--site", "fra", url_of(fra)), is_divided=False)
