"""What comes from a primary or from a file happened already: what limits clients does not concern
it, and it happens in the same place, or not at all."""
from lib.aof import increments
from lib.nodes import Nodes
from lib.wait import wait_until

SYNC = {"repl_diskless_sync_delay": 0}


def test_a_replica_with_fewer_databases_changes_nothing_elsewhere(nodes: Nodes):
    primary, replica = nodes.banyan(**SYNC), nodes.banyan(databases=4, **SYNC)
    replica.follow(primary)
    client = primary.client()
    client.call("SET", "precious", 1)
    nodes.wait_in_step(primary, replica)
    refused = "raise the setting 'databases'"

    def link_ends_for(*commands) -> None:
        before = replica.log().count(refused)
        for command in commands:
            client.call(*command)
        wait_until(lambda: replica.log().count(refused) > before, f"{commands} ends the link")
        assert replica.call("KEYS", "*") == [b"precious"]
        assert replica.call("GET", "precious") == b"1"

    link_ends_for(("SELECT", 10), ("SET", "other", 1), ("FLUSHDB",), ("SET", "other", 2))
    replica.stop()
    replica.settings["databases"] = 16
    replica.start().follow(primary)
    nodes.wait_in_step(primary, replica)
    assert replica.info("keyspace").keys() >= {"db0", "db10"}

    client.call("SELECT", 0)
    client.call("FLUSHALL")
    client.call("SET", "precious", 1)
    nodes.wait_in_step(primary, replica)
    replica.stop()
    replica.settings["databases"] = 4
    replica.start()
    replica.follow(primary)
    link_ends_for(("MULTI",), ("INCR", "precious"), ("MOVE", "precious", 9), ("EXEC",))


def test_an_append_only_file_for_more_databases_stops_the_start(nodes: Nodes):
    node = nodes.banyan(appendonly="yes")
    client = node.client()
    client.call("SET", "precious", 1)
    client.call("SELECT", 9)
    client.call("SET", "other", 1)
    client.call("FLUSHDB")
    node.stop()
    node.settings["databases"] = 4
    said = " ".join(node.start_in_vain())
    assert "the data use database 9" in said and "raise the setting 'databases'" in said
    node.settings["databases"] = 16
    assert node.start().call("KEYS", "*") == [b"precious"]


def test_renamed_and_disabled_commands_are_logged_by_their_own_names(nodes: Nodes):
    primary, replica = nodes.banyan(appendonly="yes", **SYNC), nodes.banyan(**SYNC)
    primary.stop()
    primary.config = primary.folder / "redis.conf"
    primary.config.write_text("rename-command FLUSHDB hidden\nrename-command XGROUP groups\n"
                              "rename-command INCR plus\nrename-command HDEL \"\"\n")
    primary.start()
    replica.follow(primary)
    client = primary.client()
    client.call("SET", "gone", 1)
    client.call("hidden", "SYNC")
    client.call("plus", "a")
    client.call("groups", "CREATE", "s", "g", 0, "MKSTREAM")
    client.pipeline([("MULTI",), ("plus", "a"), ("plus", "b"), ("EXEC",)])
    client.call("HSET", "h", "f", 1, "g", 2)
    client.call("HPEXPIRE", "h", 1, "FIELDS", 1, "f")  # an HDEL in the log, in the end
    wait_until(lambda: client.call("HGETALL", "h") == [b"g", b"2"], "the field expires")
    nodes.wait_in_step(primary, replica)
    assert primary.error_of("INCR", "a").startswith("ERR unknown command")
    for _ in range(2):
        assert replica.call("MGET", "gone", "a", "b") == [None, b"2", b"1"]
        assert replica.call("XINFO", "GROUPS", "s")[0][1] == b"g"
        assert replica.call("HGETALL", "h") == [b"g", b"2"]
        replica.call("REPLICAOF", "NO", "ONE")
        primary.stop()
        replica, primary.config = primary, None  # its own file, without the renaming
        primary.start()
    log = b"".join(path.read_bytes() for path in increments(primary)).lower()
    assert b"hidden" not in log and b"plus" not in log and b"groups" not in log


def test_what_a_redis_primary_renamed_is_applied_where_it_is_renamed_too(nodes: Nodes):
    rename = {"rename_command": ["FLUSHALL", "hidden"]}
    primary, replica = nodes.redis(**rename, **SYNC), nodes.banyan(**rename, **SYNC)
    replica.follow(primary)
    primary.call("SET", "a", 1)
    primary.call("hidden")
    nodes.wait_in_step(primary, replica)
    assert replica.call("DBSIZE") == 0


def test_limits_for_clients_do_not_concern_a_primary_or_a_file(nodes: Nodes):
    primary = nodes.banyan(appendonly="yes", **SYNC)
    limits = {"proto-max-bulk-len": "1mb", "min-replicas-to-write": 3}
    replica = nodes.banyan(proto_max_bulk_len="1mb", min_replicas_to_write=3, **SYNC)
    replica.follow(primary)
    primary.call("SETRANGE", "long", 3_000_000, "x")
    primary.call("APPEND", "long", "y" * 500_000)
    primary.call("SETBIT", "bits", 30_000_000, 1)
    nodes.wait_in_step(primary, replica)
    primary.kill()
    primary.settings |= limits
    for node in (replica, primary.start()):
        assert node.call("STRLEN", "long") == 3_500_001
        assert node.call("BITCOUNT", "bits") == 1
