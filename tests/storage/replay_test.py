"""The replay of an append-only file changes the data, and has no other effect."""
from lib.nodes import Node, Nodes
from lib.wait import wait_until

SLOWLY = ("--key-load-delay", "100000", "--loading-process-events-interval-bytes", "1024")


def launch_slowly(node: Node) -> None:
    """Starts a node that needs a tenth of a second for each key, until finish_loading()."""
    node.launch(*SLOWLY)
    wait_until(lambda: node.info("persistence")["loading"] == "1", "the node is loading", 60)


def finish_loading(node: Node) -> None:
    node.call("CONFIG", "SET", "key-load-delay", 0)
    wait_until(lambda: node.info("persistence")["loading"] == "0", "the node has loaded", 60)


def write_keys(node: Node, prefix: str, count: int = 1000) -> None:
    with node.client() as client:
        for number in range(count):
            client.call("SET", f"{prefix}{number}", f"{number:-<200}")


def test_a_replayed_flushall_saves_no_snapshot(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", save=["3600", "1"])
    node.call("SET", "flushed", 1)
    node.call("FLUSHALL")
    write_keys(node, "key", 3000)
    node.stop()
    for turn in range(3):
        node.start()
        assert node.call("DBSIZE") == 3000 + turn
        node.call("SET", f"later{turn}", 1)
        state = node.info("persistence")
        assert (state["rdb_saves"], state["rdb_bgsave_in_progress"]) == ("0", "0")
        node.kill()


def test_subscribers_hear_nothing_of_a_replay(nodes: Nodes):
    node = nodes.banyan(appendonly="yes", notify_keyspace_events="KEA")
    write_keys(node, "key")
    node.call("PUBLISH", "news", "old")
    node.call("HSET", "last", "field", 1)
    node.stop()
    launch_slowly(node)
    subscriber = node.client()
    subscriber.call("PSUBSCRIBE", "*")
    finish_loading(node)
    node.call("PUBLISH", "news", "new")
    assert subscriber.answer()[2:] == [b"news", b"new"]


def test_commands_of_administration_in_the_file_do_not_run(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    node.stop()
    commands = ["SET first 1", "SAVE", "BGSAVE", "CONFIG SET maxmemory 1", "CLIENT PAUSE 100000",
                f"REPLICAOF 127.0.0.1 {node.port}", "SHUTDOWN", "SET last 1"]
    with next((node.folder / "appendonlydir").glob("*.incr.aof")).open("a", newline="") as file:
        for words in map(str.split, commands):
            file.write(f"*{len(words)}\r\n" + "".join(f"${len(w)}\r\n{w}\r\n" for w in words))
    node.start()
    assert node.call("SET", "new", 1) == "OK" and node.call("DBSIZE") == 3
    assert not (node.folder / "dump.rdb").exists()
