"""What operators of Redis 8 and Valkey 9 expect of a running server."""
from lib.cluster import make_cluster
from lib.nodes import Nodes
from lib.resp import info
from lib.tls import DAYS, Certificates
from lib.wait import wait_until


def ids_of(listed: bytes) -> set[int]:
    return {int(line.split()[0].removeprefix(b"id=")) for line in listed.splitlines()}


def test_client_list_and_kill_take_filters_and_show_traffic(nodes: Nodes):
    node = nodes.banyan()
    asking, named, other = node.client(), node.client(), node.client()
    named.pipeline([("CLIENT", "SETNAME", "worker"), ("SELECT", 2), ("WATCH", "a", "b")])
    other.call("SUBSCRIBE", "channel")
    own, worker = asking.call("CLIENT", "ID"), named.call("CLIENT", "ID")
    for words in (("NAME", "worker"), ("DB", 2), ("NOT-ID", own, "TYPE", "normal")):
        assert ids_of(asking.call("CLIENT", "LIST", *words)) == {worker}, words
    fields = dict(each.split(b"=") for each in asking.call("CLIENT", "LIST", "ID", worker).split())
    assert (fields[b"watch"], fields[b"tot-cmds"]) == (b"2", b"4")
    assert int(fields[b"tot-net-in"]) > 80 and int(fields[b"tot-net-out"]) > 15
    counted = node.info("clients")
    names = ("pubsub_clients", "watching_clients", "total_watched_keys")
    assert [counted[name] for name in names] == ["1", "1", "2"]
    assert asking.call("CLIENT", "KILL", "NAME", "worker", "DB", 3) == 0
    assert asking.call("CLIENT", "KILL", "NAME", "worker", "DB", 2) == 1


def test_info_follows_the_clients_that_change_while_others_are_idle(nodes: Nodes):
    node = nodes.banyan(io_threads=2)
    asking, waiting, expiring, listening, watching = (node.client() for _ in range(5))

    def wait_for(*expected: int) -> None:
        def counted() -> tuple[int, ...]:
            fields = info(asking, "clients")
            return tuple(int(fields[name + "_clients"])
                         for name in ("connected", "blocked", "pubsub", "watching"))
        wait_until(lambda: counted() == expected, lambda: f"{counted()} == {expected}")
    wait_for(5, 0, 0, 0)
    waiting.send("BLPOP", "jobs", 0)
    listening.call("SUBSCRIBE", "news")
    watching.call("WATCH", "a")
    wait_for(5, 1, 1, 1)
    expiring.call("BLPOP", "none", 0.05)
    asking.call("RPUSH", "jobs", 1)
    watching.call("UNWATCH")
    wait_for(5, 0, 1, 0)
    listening.close()
    wait_for(4, 0, 0, 0)


def test_info_counts_expiring_fields_and_the_sizes_of_keys(nodes: Nodes):
    node = nodes.banyan()
    node.call("HSETEX", "h", "EX", 3600, "FIELDS", 2, "a", 1, "b", 2)
    node.call("MSET", "a", "12345", "b", "1234567", "c", "x" * 1024)
    assert node.info("keyspace")["db0"].endswith(",subexpiry=1")
    assert node.info("keysizes") == {"db0_distrib_strings_sizes": "4=2,1K=1",
                                     "db0_distrib_hashes_items": "2=1"}


def test_reads_do_not_protect_a_key_from_lrm(nodes: Nodes):
    client = nodes.banyan(maxmemory_policy="allkeys-lrm").client()
    client.call("MSET", "read", 1, "written", 1)
    wait_until(lambda: client.call("OBJECT", "IDLETIME", "read") >= 3, "the keys are idle")
    client.pipeline([("GET", "read"), ("SET", "read", 2, "IFEQ", 0), ("INCR", "written")])
    assert client.call("OBJECT", "IDLETIME", "read") >= 3
    assert client.call("OBJECT", "IDLETIME", "written") < client.call("OBJECT", "IDLETIME", "read")


def test_events_tell_of_overwritten_keys_and_of_the_fields_of_hashes(nodes: Nodes):
    node = nodes.banyan(notify_keyspace_events="EochST")
    listener = node.client()
    listener.call("PSUBSCRIBE", "__*")
    for words in (("SET", "k", 1), ("SET", "k", 2), ("HSET", "h", "a", 1, "bc", 2),
                  ("SET", "h", 1)):
        node.call(*words)
    assert [tuple(listener.read().plain()[2:]) for _ in range(6)] == [
        (b"__keyevent@0__:overwritten", b"k"), (b"__keyevent@0__:hset", b"h"),
        (b"__subkeyspace@0__:h", b"hset|1:a,2:bc"), (b"__subkeyevent@0__:hset", b"1:h|1:a,2:bc"),
        (b"__keyevent@0__:overwritten", b"h"), (b"__keyevent@0__:type_changed", b"h")]


def test_in_import_mode_only_the_source_decides_what_has_expired(nodes: Nodes):
    node = nodes.banyan(import_mode="yes")
    source = node.client()
    source.call("CLIENT", "IMPORT-SOURCE", "ON")
    source.pipeline([("SET", "counter", 5), ("PEXPIREAT", "counter", 1)])
    assert source.call("INCR", "counter") == 6
    node.call("CONFIG", "SET", "import-mode", "no")
    wait_until(lambda: node.call("DBSIZE") == 0, "the key expires")


def test_a_safe_shutdown_is_refused_while_no_replica_can_take_the_slots(nodes: Nodes):
    (primary,), (replica,) = make_cluster(nodes, 1, 1)
    primary.client().send("SHUTDOWN", "SAFE")
    assert primary.process.wait(30) == 0 and replica.info("replication")["role"] == "master"
    assert "SHUTDOWN" in replica.error_of("SHUTDOWN", "SAFE")
    assert replica.call("PING") == "PONG"


def test_a_client_that_takes_redirections_waits_for_the_end_of_a_failover(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    replica.follow(primary)
    client = primary.client()
    client.call("CLIENT", "CAPA", "redirect")
    replica.pause()
    primary.call("SET", "k", "before")
    primary.call("FAILOVER")
    client.send("SET", "k", "during")
    replica.resume()
    assert str(client.read().plain()) == f"REDIRECT {replica.address}"
    assert replica.call("SET", "k", "after", "GET") == b"before"


def test_certificates_are_read_again_when_their_files_change(nodes: Nodes):
    nodes.tls = Certificates(nodes.folder / "tls")
    node = nodes.banyan(tls_auto_reload_interval=1)
    left_s = int(node.info("tls")["tls_server_cert_expires_in_seconds"])
    assert (DAYS - 1) * 86_400 < left_s <= DAYS * 86_400
    nodes.tls.make("server", "renewed")
    wait_until(lambda: "renewed" in str(node.client().socket.getpeercert()), "the new certificate")
