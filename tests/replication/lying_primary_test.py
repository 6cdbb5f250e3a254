"""Primaries that lie. A replica keeps its data, says why, and stays up."""
import random

from lib.fake import FakePrimary, Talk
from lib.load import fill
from lib.nodes import Node, Nodes, Skip
from lib.resp import encode
from lib.wait import wait_until

SETTINGS = {"repl_diskless_sync_delay": 0, "enable_debug_command": "yes", "threads": 2,
            "repl_ping_replica_period": 3600}


def make(nodes: Nodes, **more) -> Node:
    return nodes.banyan(**{**SETTINGS, **more})


ID = "0123456789abcdef0123456789abcdef01234567"


def check_liar(nodes: Nodes, script, tries: int = 1) -> list[str]:
    """A node with data follows the liar; then it has its data still and follows an honest node.
    Gives the warnings that it logged meanwhile, except the one that names its saved data."""
    node = make(nodes, repl_timeout=3)
    fill(node)
    digest = node.call("DEBUG", "DIGEST")
    said = len(node.log())
    with FakePrimary(script, tries) as liar:
        node.call("REPLICAOF", "127.0.0.1", liar.port)
        wait_until(lambda: liar.served == tries, f"{tries} tries", 10 + 3 * tries)
        wait_until(liar.has_caller, "the node is done with the last try, and begins another", 40)
        wait_until(lambda: node.info("replication")["master_link_status"] == "down", "link down")
        assert node.call("DEBUG", "DIGEST") == digest
        assert node.is_running() and node.call("PING") == "PONG"
        lines = node.log()[said:].splitlines()
    honest = make(nodes)
    honest.call("SET", "honest", "yes")
    node.follow(honest)
    nodes.wait_in_step(honest, node)
    assert node.call("DEBUG", "DIGEST") == honest.call("DEBUG", "DIGEST")
    return [line.split(" # ", 1)[1] for line in lines
            if " # " in line and "are kept in the snapshot" not in line]


def an_rdb(nodes: Nodes) -> bytes:
    source = make(nodes)
    source.call("SET", "from the liar", "x" * 300)
    source.call("SAVE")
    data = (source.folder / "dump.rdb").read_bytes()
    source.stop()
    return data


def payload_script(header: bytes, payload: bytes):
    def script(talk: Talk, _: int) -> None:
        talk.until_psync()
        talk.send(f"+FULLRESYNC {ID} 100\r\n".encode() + header + payload)
        if not header.startswith(b"$EOF") and len(payload) < int(header[1:]):
            return  # closes before its end
        talk.wait_closed()
    return script


def test_a_primary_that_speaks_garbage(nodes: Nodes):
    noise = random.Random(1).randbytes(5000).replace(b"\n", b"")

    def script(talk: Talk, number: int) -> None:
        if number == 0:
            talk.send(noise[:100] + b"\r\n" + noise)
        else:
            talk.until_psync()
            talk.send(b"+" + noise[:50] + b"\r\n")
        talk.wait_closed()
    complaints = check_liar(nodes, script, tries=2)
    assert len(complaints) >= 2
    assert all(len(each) < 400 and each.isprintable() for each in complaints), complaints


def test_a_primary_that_closes_at_each_step(nodes: Nodes):
    rdb = an_rdb(nodes)
    header = f"+FULLRESYNC {ID} 100\r\n".encode()

    def script(talk: Talk, number: int) -> None:
        if number < 4:
            for _ in range(number):
                words = talk.command()
                talk.send(b"+PONG\r\n" if words[0].upper() == b"PING" else b"+OK\r\n")
            return
        talk.until_psync()
        steps = [b"", b"\n", header[:20], header, header + b"$", header + b"$%d\r\n" % len(rdb),
                 header + b"$%d\r\n" % len(rdb) + rdb[:-1]]
        talk.send(steps[number - 4])
    complaints = check_liar(nodes, script, tries=11)
    for step in ("before any reply", "during the handshake", "before it replied to PSYNC",
                 "before its snapshot began", "during the transfer of its snapshot"):
        assert any(step in each for each in complaints), (step, complaints)
    before_transfer = [each for each in complaints if "during the transfer" not in each]
    assert len(before_transfer) == len(set(before_transfer)), complaints


test_a_primary_that_closes_at_each_step.limit_s = 90


def test_a_primary_that_sends_an_endless_line(nodes: Nodes):
    def script(talk: Talk, _: int) -> None:
        talk.command()
        for _ in range(1000):
            talk.send(b"+" + b"x" * 100_000)
    complaints = check_liar(nodes, script)
    assert len(complaints) == 1 and "sent a reply that is too long" in complaints[0], complaints


def test_payloads_that_are_no_rdb(nodes: Nodes):
    rdb = an_rdb(nodes)
    flipped = bytearray(rdb)
    flipped[len(rdb) // 2] ^= 4
    bad = [b"REDIS9999" + rdb[9:], b"x" * 200, bytes(flipped), rdb[:60], rdb[:-8] + bytes(7) + b"1"]

    def script(talk: Talk, number: int) -> None:
        payload = bad[number % len(bad)]
        payload_script(b"$%d\r\n" % len(payload), payload)(talk, number)
    complaints = check_liar(nodes, script, tries=len(bad))
    assert len(complaints) == len(bad), complaints


def test_payloads_that_end_early_or_never(nodes: Nodes):
    rdb = an_rdb(nodes)
    mark = b"m" * 40
    scripts = [payload_script(b"$%d\r\n" % (len(rdb) + 1000), rdb),
               payload_script(b"$%d\r\n" % 10**18, rdb),
               payload_script(b"$EOF:" + mark + b"\r\n", rdb + mark[:-1]),
               payload_script(b"$EOF:" + mark + b"\r\n", rdb[:50] + mark)]
    complaints = check_liar(nodes, lambda talk, n: scripts[n % 4](talk, n), tries=4)
    assert len(complaints) == 4, complaints


def test_answers_that_make_no_sense(nodes: Nodes):
    answers = [b"+FULLRESYNC\r\n", b"+FULLRESYNC short 1\r\n", f"+FULLRESYNC {ID} -5\r\n".encode(),
               f"+FULLRESYNC {ID} 99999999999999999999\r\n".encode(), b"+CONTINUE nonsense\r\n",
               f"+FULLRESYNC {ID} 1\r\n$-1\r\n".encode(), f"+FULLRESYNC {ID} 1\r\n$x\r\n".encode(),
               f"+FULLRESYNC {ID} 1\r\n$EOF:short\r\n".encode(), b"-LOADING not yet\r\n"]

    def script(talk: Talk, number: int) -> None:
        talk.until_psync()
        talk.send(answers[number % len(answers)])
        talk.wait_closed()
    complaints = check_liar(nodes, script, tries=len(answers))
    # The first four get the same complaint, which is logged once, and -LOADING gets none.
    assert len(complaints) == len(set(complaints)) == len(answers) - 4, complaints


test_answers_that_make_no_sense.limit_s = 90


def test_scripts_of_an_old_primary_are_told_of_once(nodes: Nodes):
    """Redis before 5.0 sends scripts instead of what they write."""
    replica, rdb = nodes.banyan(), an_rdb(nodes)
    if replica.call("COMMAND", "INFO", "eval")[0]:
        raise Skip("this server runs scripts")

    def script(talk: Talk, _: int) -> None:
        talk.until_psync()
        talk.send(f"+FULLRESYNC {ID} 100\r\n$%d\r\n".encode() % len(rdb) + rdb)
        for name in (b"EVAL", b"EVAL", b"evalsha"):
            talk.send(b"*3\r\n$%d\r\n%s\r\n$1\r\nx\r\n$1\r\n0\r\n" % (len(name), name))
        talk.send(b"*3\r\n$3\r\nSET\r\n$5\r\nafter\r\n$1\r\n1\r\n")
        talk.wait_closed()
    with FakePrimary(script, 1) as old:
        replica.follow(old)
        wait_until(lambda: replica.call("GET", "after") == b"1", "the stream goes on")
    assert replica.log().count("CRITICAL") == 1, replica.log()
    assert "lacks what Lua scripts write on its master" in replica.log()


def test_a_stream_that_is_no_stream(nodes: Nodes):
    """After an honest full sync the data is the primary's; nonsense after it ends the link only."""
    rdb = an_rdb(nodes)
    streams = [b"*1\r\n$-5\r\n", b"*2\r\n$3\r\nSET\r\n:5\r\n", b"*99999999999999\r\n",
               b"*3\r\n$3\r\nSET\r\n$99999999999999999999\r\n"]

    def script(talk: Talk, number: int) -> None:
        talk.until_psync()
        talk.send(f"+FULLRESYNC {ID} 100\r\n$".encode() + b"%d\r\n" % len(rdb) + rdb)
        talk.send(streams[number % len(streams)])
        talk.wait_closed()
    node = make(nodes, repl_timeout=3)
    with FakePrimary(script, len(streams)) as liar:
        node.call("REPLICAOF", "127.0.0.1", liar.port)
        wait_until(lambda: liar.served == len(streams), "all were tried", 20)
    assert node.call("GET", "from the liar") == b"x" * 300
    assert node.log().count("primary violates the protocol") >= len(streams)


def test_a_stream_that_carries_more_than_replicates_is_not_obeyed(nodes: Nodes):
    rdb = an_rdb(nodes)
    said = [("SELECT", 0), ("SET", "k", 1), ("CONFIG", "SET", "maxclients", 7),
            ("DEBUG", "SET-ACTIVE-EXPIRE", 0), ("REPLICAOF", "NO", "ONE"),
            ("CLIENT", "REPLY", "OFF"), ("SAVE",), ("SHUTDOWN", "NOSAVE"), ("MULTI",),
            ("SHUTDOWN", "NOSAVE"), ("INCR", "k"), ("EXEC",), ("PING",), ("PUBLISH", "c", "m"),
            ("INCR", "k")]

    def script(talk: Talk, _: int) -> None:
        talk.until_psync()
        talk.send(f"+FULLRESYNC {ID} 100\r\n${len(rdb)}\r\n".encode() + rdb)
        talk.send(b"".join(encode(*words) for words in said))
        talk.wait_closed()
    node = make(nodes)
    listener = node.client()
    listener.call("SUBSCRIBE", "c")
    with FakePrimary(script, 1) as liar:
        node.follow(liar)
        wait_until(lambda: node.call("GET", "k") == b"3", "what replicates is obeyed")
        assert listener.answer() == [b"message", b"c", b"m"]
        assert node.call("CONFIG", "GET", "maxclients") != [b"maxclients", b"7"]
        assert node.info("replication")["master_link_status"] == "up"
        assert node.log().count("== CRITICAL ==") == 7
        assert not (node.folder / "dump.rdb").exists()


def test_a_replica_waits_long_after_a_command_that_it_lacks(nodes: Nodes):
    rdb = an_rdb(nodes)

    def script(talk: Talk, _: int) -> None:
        talk.until_psync()
        talk.send(f"+FULLRESYNC {ID} 100\r\n$".encode() + b"%d\r\n" % len(rdb) + rdb)
        talk.send(b"*2\r\n$7\r\nNEW.SET\r\n$1\r\nk\r\n")
        talk.wait_closed()
    node = make(nodes)
    with FakePrimary(script, 3) as primary:
        node.call("REPLICAOF", "127.0.0.1", primary.port)
        wait_until(lambda: "waits 15 seconds before it asks for another copy" in node.log(),
                   "it says so")
        fields = node.info("replication")
        assert "NEW.SET" in fields["replica_failed_write"].upper()
        assert fields["master_total_sync_attempts"] == "2"
        node.call("REPLICAOF", "127.0.0.1", primary.port)
        wait_until(lambda: primary.served == 3, "REPLICAOF ends the wait")
