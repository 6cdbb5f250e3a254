"""Time series and their rules on replicas, in files and backups, and across shards and sites."""
import random
import threading

from backup.ledger import url
from backup.log_test import QUICK
from cluster.slot_migration_test import move, wait_over
from lib.aof import SETTINGS, increments, wait_rewritten
from lib.backup import Destination, Recorder
from lib.cluster import ClusterClient, make_cluster, my_id, slot_of
from lib.nodes import Nodes
from lib.proxy import start_proxy, url_of
from lib.relay import Relay
from lib.resp import ReplyError
from lib.sites import Sites
from lib.wait import wait_until
from relay.copies import rows_of, wait_equal, wait_passed
from relay.shards_test import PATIENT

AGGREGATORS = ("avg", "max", "count", "first", "last", "std.s", "twa")
SOURCES = ("{b}raw", "{c}raw", "{a}raw")
QUERIES = [
    ("TS.QUERYINDEX", "kind=(raw,avg)"),
    ("TS.MGET", "LATEST", "WITHLABELS", "FILTER", "all=yes", "kind!=max"),
    ("TS.MRANGE", "-", "+", "SELECTED_LABELS", "kind", "FILTER", "all=yes"),
    ("TS.MREVRANGE", 0, "+", "COUNT", 9, "AGGREGATION", "sum", 70, "FILTER", "all=yes",
     "GROUPBY", "kind", "REDUCE", "max")]


def create(client, source: str) -> None:
    client.call("TS.CREATE", source, "CHUNK_SIZE", 64, "DUPLICATE_POLICY", "SUM",
                "LABELS", "all", "yes", "kind", "raw")
    for name in AGGREGATORS:
        client.call("TS.CREATE", f"{source}:{name}", "LABELS", "all", "yes", "kind", name)
        client.call("TS.CREATERULE", source, f"{source}:{name}", "AGGREGATION", name, 50)


class Samples:
    """Writes new samples, late ones and duplicates, and deletes some."""

    def __init__(self, seed: int = 1, sources: tuple[str, ...] = SOURCES):
        self.draw, self.now, self.sources = random.Random(seed), 100, sources

    def write(self, client, count: int = 200) -> None:
        for _ in range(count):
            self.now += self.draw.randint(1, 15)
            key, value = self.draw.choice(self.sources), self.draw.randint(-50, 50)
            past = self.now - self.draw.randint(0, 100)
            client.call(*self.draw.choices(
                [("TS.ADD", key, self.now, value), ("TS.ADD", key, past, value),
                 ("TS.MADD", key, self.now, value, key, past, 1), ("TS.DEL", key, past, past + 30),
                 ("TS.INCRBY", key, value, "TIMESTAMP", self.now)], (10, 3, 3, 1, 2))[0])


def started(client, seed: int = 1) -> Samples:
    for source in SOURCES:
        create(client, source)
    samples = Samples(seed)
    samples.write(client)
    return samples


def answers(node) -> list:
    return [node.call(*query) for query in QUERIES]


def test_a_destination_has_what_a_query_computes_from_its_source(nodes: Nodes):
    node = nodes.banyan(threads=4)
    started(node).write(node, 1500)
    for source in SOURCES:
        for name in ("avg", "max", "count", "first", "last"):
            assert node.call("TS.RANGE", f"{source}:{name}", "-", "+", "LATEST") == \
                node.call("TS.RANGE", source, "-", "+", "AGGREGATION", name, 50), (source, name)


def test_a_late_replica_and_a_restarted_server_have_the_same_series(nodes: Nodes):
    for preamble in ("yes", "no"):
        primary = nodes.banyan(threads=2, aof_use_rdb_preamble=preamble,
                               ts_compaction_policy="min:20m:1d", **SETTINGS)
        replica = nodes.banyan(threads=2, ts_duplicate_policy="first", ts_retention_policy=5,
                               enable_debug_command="yes")
        samples = started(primary)
        replica.call("REPLICAOF", *primary.address.split(":"))
        primary.call("BGREWRITEAOF")
        samples.write(primary)
        replica.wait_link_up()
        wait_rewritten(primary)
        samples.write(primary)
        for time in (1, 30, "*"):
            primary.call("TS.ADD", "by policy", time, 1)
        primary.call("RENAME", "{a}raw:avg", "renamed")
        samples.write(primary)
        nodes.wait_in_step(primary, replica)
        expected = rows_of(primary), answers(primary), primary.call("DEBUG", "DIGEST")
        for node in (replica, primary.restart()):
            assert (rows_of(node), answers(node), node.call("DEBUG", "DIGEST")) == expected


def test_a_query_sees_all_series_at_one_moment(nodes: Nodes):
    node, is_over = nodes.banyan(threads=4), threading.Event()
    keys = [f"series{number}" for number in range(3000)]
    node.client().pipeline([("TS.ADD", key, 1, 0, "DUPLICATE_POLICY", "SUM", "LABELS", "a", 1)
                            for key in keys])

    def write() -> None:
        with node.client() as client:
            while not is_over.is_set():
                client.call("TS.MADD", *(word for key in keys[::100] for word in (key, 1, 1)))

    writer = threading.Thread(target=write)
    writer.start()
    try:
        for _ in range(20):
            values = {name.decode(): sample[1] for name, _, sample
                      in node.call("TS.MGET", "FILTER", "a=1")}
            assert len(values) == len(keys) and len({values[key] for key in keys[::100]}) == 1
    finally:
        is_over.set()
        writer.join()


def test_nodes_and_proxies_answer_for_all_shards_as_one_server_does(nodes: Nodes):
    model, shards = nodes.banyan(), [nodes.banyan() for _ in range(3)]
    primaries, _ = make_cluster(nodes, 3, 0, **PATIENT)
    of_cluster = start_proxy(nodes, f"redis+cluster://{primaries[0].address}")
    of_ring = start_proxy(nodes, *map(url_of, shards), "--ring", "modula:md5", "--hash-tag", "{}")
    for node in (model, of_cluster, of_ring):
        started(node)
    assert all(node.call("DBSIZE") for node in primaries)
    for node in (of_cluster, of_ring, *primaries):
        assert answers(node) == answers(model)
    assert "CROSSSLOT" in of_cluster.error_of("TS.CREATERULE", "{a}raw", "{b}raw", "AGGREGATION",
                                              "max", 1)
    primaries[2].kill()
    assert of_cluster.error_of(*QUERIES[0])


def test_rules_and_a_large_series_move_with_their_slot(nodes: Nodes):
    model = nodes.banyan()
    (source, target), _ = make_cluster(nodes, 2, 0, **PATIENT)
    cluster = ClusterClient(source, target)
    ours, theirs = started(cluster), started(model)
    fill = "for i = ARGV[1], ARGV[1] + 9999 do redis.call('TS.ADD', KEYS[1], i, i * i / 7) end"
    for node in (source, model):
        node.call("TS.CREATE", "{b}large")
        node.call("TS.CREATE", "{b}sums")
        node.call("TS.CREATERULE", "{b}large", "{b}sums", "AGGREGATION", "sum", 30_000)
        for first in range(1, 200_000, 10_000):
            node.call("EVAL", fill, 1, "{b}large", first)
    move(source, target, slot_of("b"), slot_of("b"))
    ours.write(cluster)
    wait_over(source)
    ours.write(cluster)
    theirs.write(model, 400)
    for node in (target, model):
        node.call("TS.ADD", "{b}large", 300_000, 1)
    assert "ts._piece" in str(target.info("commandstats"))
    assert answers(source) == answers(model)
    for key in ("{b}large", "{b}sums", "{b}raw"):
        assert target.call("DUMP", key) == model.call("DUMP", key)


def test_writes_wait_while_migrate_has_separated_the_keys_of_a_rule(nodes: Nodes):
    (source, target), _ = make_cluster(nodes, 2, 0, **PATIENT)
    for key in ("{b}raw", "{b}sums"):
        source.call("TS.CREATE", key)
    source.call("TS.CREATERULE", "{b}raw", "{b}sums", "AGGREGATION", "sum", 10)
    source.call("TS.MADD", "{b}raw", 1, 1, "{b}raw", 11, 1)
    target.call("CLUSTER", "SETSLOT", slot_of("b"), "IMPORTING", my_id(source))
    source.call("CLUSTER", "SETSLOT", slot_of("b"), "MIGRATING", my_id(target))
    late = ("TS.ADD", "{b}raw", 2, 5)
    source.call("MIGRATE", target.host, target.port, "{b}sums", 0, 9000)
    for write in (late, ("EVAL", "#!lua\nreturn redis.call('TS.DEL', KEYS[1], 0, 5)", 1, "{b}raw")):
        assert source.error_of(*write).startswith("TRYAGAIN")
    assert source.call("TS.GET", "{b}raw") == [11, "1"]
    source.call("MIGRATE", target.host, target.port, "{b}raw", 0, 9000)
    assert source.error_of(*late).startswith("ASK")
    with target.client() as client:
        replies = client.pipeline([("ASKING",), late, ("ASKING",), ("TS.GET", "{b}sums")])
    assert replies[3] == [0, "6"]


def test_a_full_server_refuses_samples_or_evicts_series_as_its_policy_says(nodes: Nodes):
    primary, replica = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    samples = started(primary)
    replica.follow(primary)
    primary.call("CONFIG", "SET", "maxmemory", 1)
    before = answers(primary)
    for write in (("TS.ADD", SOURCES[0], 10**6, 1), ("TS.MADD", SOURCES[0], 10**6, 1),
                  ("TS.INCRBY", "new", 1), ("TS.CREATE", "new")):
        assert primary.error_of(*write).startswith("OOM")
    assert answers(primary) == before
    assert primary.call("TS.DEL", SOURCES[0], 0, samples.now // 2) > 0
    limit = int(primary.info()["used_memory"]) + (1 << 20)
    primary.call("CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory", limit)
    with primary.client() as client:
        for number in range(3000):
            client.pipeline([("TS.ADD", f"more{number}", 1, 1, "LABELS", "all", "yes",
                              "kind", "x" * 1000), ("TS.ADD", SOURCES[0], 10**6 + 20 * number, 1)])
    primary.call("CONFIG", "SET", "maxmemory", 0)
    assert int(primary.info()["evicted_keys"]) > 0
    nodes.wait_in_step(primary, replica)
    assert rows_of(replica) == rows_of(primary)
    listed = set(primary.call("TS.QUERYINDEX", "all=yes"))
    assert listed | {SOURCES[0].encode()} == {*primary.call("KEYS", "*"), SOURCES[0].encode()}


def test_redis_gets_the_bucket_of_a_late_sample_before_that_sample(nodes: Nodes):
    """RedisTimeSeries would store the bucket twice if it had first computed it by itself."""
    node = nodes.banyan(**SETTINGS)
    for key in ("raw", "sums"):
        node.call("TS.CREATE", key)
    node.call("TS.CREATERULE", "raw", "sums", "AGGREGATION", "sum", 10)
    node.call("TS.ADD", "raw", 25, 1)
    node.call("TS.ADD", "raw", 4, 7)
    node.call("WAITAOF", 1, 0, 9000)
    log = b"".join(each.read_bytes() for each in increments(node))
    assert log.index(b"sums\r\n$1\r\n0\r\n") < log.index(b"raw\r\n$1\r\n4\r\n")


def test_a_rule_rests_while_its_destination_is_away(nodes: Nodes):
    node, model = nodes.banyan(), nodes.banyan()
    for each in (node, model):
        create(each, "raw")
        each.call("TS.ADD", "raw", 1, 1)
    payload = node.call("DUMP", "raw:avg")
    node.call("DEL", "raw:avg")
    for time in range(20, 300, 20):
        if time == 200:
            node.call("RESTORE", "raw:avg", 0, payload)
        for each in (node, model):
            each.call("TS.ADD", "raw", time, time)
    assert rows_of(node) == rows_of(model)


def test_a_rule_catches_up_on_whole_buckets_before_their_samples_expire(nodes: Nodes):
    node = nodes.banyan()
    node.call("TS.CREATE", "raw", "RETENTION", 15)
    node.call("TS.CREATE", "sums")
    node.call("TS.CREATERULE", "raw", "sums", "AGGREGATION", "sum", 10)
    node.call("TS.ADD", "raw", 1, 1)
    payload = node.call("DUMP", "sums")
    node.call("DEL", "sums")
    for time in range(40, 60):
        node.call("TS.ADD", "raw", time, 1)
    node.call("RESTORE", "sums", 0, payload)
    node.call("TS.ADD", "raw", 70, 1)
    assert node.call("TS.RANGE", "sums", "-", "+") == [[0, "1"], [50, "10"]]


def test_an_overwritten_sample_keeps_the_expired_ones_in_the_open_bucket(nodes: Nodes):
    node = nodes.banyan()
    expected = {"max": "1000", "sum": "1011", "count": "3", "first": "1000", "range": "995"}
    node.call("TS.CREATE", "raw", "RETENTION", 15)
    for name in expected:
        node.call("TS.CREATE", name)
        node.call("TS.CREATERULE", "raw", name, "AGGREGATION", name, 100)
    node.call("TS.MADD", "raw", 1, 1000, "raw", 80, 5, "raw", 90, 7)
    node.call("TS.DECRBY", "raw", 1, "TIMESTAMP", 90)
    node.call("TS.ADD", "raw", 100, 1)
    assert {name: node.call("TS.GET", name)[1] for name in expected} == expected


def daily_rule(node, aggregator: str, minutes: int) -> None:
    """The source keeps only an hour. Its values are 5 for 500 minutes, and 100 afterwards."""
    node.call("TS.CREATE", "raw", "RETENTION", 60)
    node.call("TS.CREATE", "days")
    node.call("TS.CREATERULE", "raw", "days", "AGGREGATION", aggregator, 1440)
    node.call("TS.MADD", *[word for time in range(0, minutes, 2)
                           for word in ("raw", time, 5 if time < 500 else 100)])


def test_deleting_the_newest_sample_spares_a_closed_bucket_with_expired_ones(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes")
    daily_rule(node, "count", 1430)
    node.call("TS.ADD", "raw", 1440, 999)
    assert node.call("TS.DEL", "raw", 1440, 1440) == 1
    node.call("DEBUG", "RELOAD")
    node.call("TS.MADD", "raw", 1435, 1, "raw", 1441, 1, "raw", 2880, 1)
    assert node.call("TS.RANGE", "days", "-", "+") == [[0, "715"], [1440, "1"]]


def test_deleting_recent_samples_spares_the_bucket_whose_chunks_were_freed(nodes: Nodes):
    node = nodes.banyan()
    node.call("TS.CREATE", "raw", "RETENTION", 200, "CHUNK_SIZE", 48)
    node.call("TS.CREATE", "counts")
    node.call("TS.CREATERULE", "raw", "counts", "AGGREGATION", "count", 100)
    node.call("TS.MADD", *[word for time in range(350) if time != 199
                           for word in ("raw", time, time / 7)])
    node.call("TS.DEL", "raw", 200, "+")
    node.call("TS.MADD", "raw", 199, 1, "raw", 250, 1, "raw", 300, 1)
    assert node.call("TS.RANGE", "counts", "-", "+") == [[0, "100"], [100, "99"], [200, "1"]]


def test_the_open_bucket_of_a_young_series_is_exact(nodes: Nodes):
    node = nodes.banyan()
    for aggregator, expected in (("first", "3"), ("max", "6"), ("twa", "4.5")):
        node.call("FLUSHALL")
        node.call("TS.CREATE", "raw", "RETENTION", 60, "DUPLICATE_POLICY", "LAST")
        node.call("TS.CREATE", "days")
        node.call("TS.CREATERULE", "raw", "days", "AGGREGATION", aggregator, 1440)
        node.call("TS.MADD", "raw", 600, 999, "raw", 600, 6, "raw", 590, 3)
        assert node.call("TS.GET", "days", "LATEST")[1] == expected, aggregator


def test_a_deletion_that_finds_no_sample_spares_the_buckets(nodes: Nodes):
    node = nodes.banyan()
    node.call("TS.CREATE", "raw", "RETENTION", 10, "CHUNK_SIZE", 48)
    node.call("TS.CREATE", "counts")
    node.call("TS.CREATERULE", "raw", "counts", "AGGREGATION", "count", 100)
    node.call("TS.MADD", *[word for time in range(900) for word in ("raw", time, time / 7)])
    node.call("TS.ALTER", "raw", "RETENTION", 0)
    assert node.call("TS.DEL", "raw", 101, 102) == 0
    assert node.call("TS.RANGE", "counts", 100, 100) == [[100, "100"]]


def test_a_late_sample_keeps_the_expired_ones_in_an_area_and_a_minimum(nodes: Nodes):
    node = nodes.banyan()
    late = [(591, 300), (594, 0), (598, 50), (594, 70)]
    for aggregator in ("twa", "min"):
        node.call("FLUSHALL")
        daily_rule(node, aggregator, 600)
        node.call("TS.CREATE", "whole")
        for time, value in [(time, 5 if time < 500 else 100) for time in range(0, 600, 2)] + late:
            node.call("TS.ADD", "whole", time, value, "ON_DUPLICATE", "LAST")
        for time, value in late:
            node.call("TS.ADD", "raw", time, value, "ON_DUPLICATE", "LAST")
        [[_, exact]] = node.call("TS.RANGE", "whole", "-", "+", "AGGREGATION", aggregator, 1440)
        expected = float(exact) if aggregator == "twa" else 0  # an overwritten extreme stays
        assert abs(float(node.call("TS.GET", "days", "LATEST")[1]) - expected) < 1e-9


def test_a_rule_that_rests_can_be_deleted(nodes: Nodes):
    node = nodes.banyan()
    daily_rule(node, "sum", 10)
    payload = node.call("DUMP", "days")
    node.call("DEL", "days")
    node.call("TS.DELETERULE", "raw", "days")
    node.call("RESTORE", "days", 0, payload)
    node.call("TS.ADD", "raw", 1440, 1)
    assert node.call("TS.RANGE", "days", "-", "+") == []


def test_a_relay_copies_series_with_their_rules(nodes: Nodes):
    source, target = nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan()
    samples = started(source)
    with Relay(nodes, url(source), url(target)) as relay:
        samples.write(source)
        wait_passed(relay, source, target)
        samples.write(source)
        wait_equal(relay, target, source)


def test_a_backup_restores_series_with_their_rules(nodes: Nodes):
    source, destination = nodes.banyan(repl_diskless_sync_delay=0), Destination(nodes)
    samples = started(source)
    recorder = Recorder(destination, url(source), *QUICK)
    recorder.wait_stored()
    samples.write(source)
    recorder.wait_stored()
    assert recorder.stop() == 0
    primaries, _ = make_cluster(nodes, 2, 0, **PATIENT)
    destination.succeed("restore", "--into", url(primaries[0]))
    assert rows_of(destination.restored()) == rows_of(*primaries) == rows_of(source)


def test_active_sites_copy_series_from_their_home(nodes: Nodes):
    sites = Sites(nodes, active_home=["*raw*", "ams"])
    ams, fra = sites.nodes
    assert "needs a home" in ams.error_of("TS.ADD", "other", 1, 1)
    samples = started(ams)
    assert "HOMESITE" in fra.error_of("TS.ADD", SOURCES[0], 1, 1)
    sites.cut()
    samples.write(ams)
    sites.mend()
    wait_until(lambda: rows_of(fra) == rows_of(ams), "the writes arrive")
    sites.wait_equal()
    assert answers(fra) == answers(ams)


def test_a_user_reads_only_permitted_series_but_fills_their_destinations(nodes: Nodes):
    node = nodes.banyan()
    create(node, "raw")
    node.call("TS.ADD", "raw", 1, 1)
    node.call("ACL", "SETUSER", "app", "on", ">word", "~raw", "+@timeseries")
    with node.client() as client:
        client.call("AUTH", "app", "word")
        assert client.call("TS.ADD", "raw", 100, 1) == 100
        assert client.call("TS.MGET", "FILTER", "kind=raw") == [[b"raw", [], [100, "1"]]]
        replies = client.pipeline([("TS.MGET", "FILTER", "all=yes"), ("TS.GET", "raw:max"),
                                   ("TS.DELETERULE", "raw", "raw:max")])
    assert all(isinstance(reply, ReplyError) for reply in replies), replies
    assert node.call("TS.RANGE", "raw:max", "-", "+") == [[0, "1"]]


def test_one_selector_must_allow_both_a_query_by_labels_and_its_keys(nodes: Nodes):
    node = nodes.banyan()
    node.call("TS.ADD", "secret", 1, 42, "LABELS", "k", "v")
    node.call("ACL", "SETUSER", "app", "on", ">word", "~own:*", "+@all", "(~* +exists +ts._part)")
    all_slots = b"\x01\x80\x80\x01\x00\x01\x01"
    with node.client() as client:
        client.call("AUTH", "app", "word")
        whole, part = client.pipeline([("TS.MGET", "FILTER", "k=v"),
                                       ("TS._PART", all_slots, "ts.mget", "FILTER", "k=v")])
        assert str(whole).startswith("NOPERM") and b"NOPERM" in part, (whole, part)
        node.call("ACL", "SETUSER", "app", "(~secret +ts.mget)")
        assert client.call("TS.MGET", "FILTER", "k=v") == [[b"secret", [], [1, "42"]]]


def definition_of(node, key: str) -> tuple:
    flat = node.call("TS.INFO", key)
    info = dict(zip(map(str, flat[::2]), flat[1::2]))
    return ([word.decode() for label in info["labels"] for word in label],
            *(info[name] for name in ("retentionTime", "chunkSize", "chunkType", "duplicatePolicy",
                                      "ignoreMaxTimeDiff")))


def test_labels_may_have_the_names_of_options(nodes: Nodes):
    primary, replica = nodes.banyan(**SETTINGS), nodes.banyan(**SETTINGS)
    replica.follow(primary)
    labels = ["retention", "30", "chunk_size", "64", "encoding", "utf8", "mode", "uncompressed",
              "ignore", "1", "2", "timestamp", "DUPLICATE_POLICY", "sum", "on_duplicate", "max"]
    primary.call("TS.CREATE", "altered")
    defaults = definition_of(primary, "altered")[1:]
    commands = [("TS.CREATE", "created"), ("TS.ALTER", "altered"), ("TS.ADD", "added", 1, 1),
                ("TS.INCRBY", "raised", 1), ("TS.DECRBY", "lowered", 1)]
    for command in commands:
        primary.call(*command, "LABELS", *labels)
    assert "BLOCK" in primary.error_of("TS.ADD", "added", 1, 2, "LABELS", *labels)
    assert "a value for each name" in primary.error_of("TS.CREATE", "odd", "LABELS", "a", "b", "c")
    nodes.wait_in_step(primary, replica)
    primary.restart()
    for node in (primary, replica):
        for command in commands:
            assert definition_of(node, command[1]) == (labels, *defaults), command


def test_the_options_that_clients_append_to_the_labels_apply(nodes: Nodes):
    node = nodes.banyan()
    for number in (1, 2):
        node.call("TS.ADD", "key", 1, number, "LABELS", "a", "b", "IGNORE", 5, 0.5,
                  "ON_DUPLICATE", "sum")
    labels, *_, ignored_interval = definition_of(node, "key")
    assert (labels, ignored_interval) == (["a", "b"], 5)
    assert float(node.call("TS.GET", "key")[1]) == 3


def test_selected_labels_may_have_the_names_of_options(nodes: Nodes):
    node = nodes.banyan()
    names = [b"count", b"filter", b"latest", b"limit", b"aggregation", b"groupby", b"align"]
    node.call("TS.CREATE", "raw")
    node.call("TS.CREATE", "sums", "LABELS", *(word for name in names for word in (name, "yes")))
    node.call("TS.CREATERULE", "raw", "sums", "AGGREGATION", "sum", 10)
    node.call("TS.MADD", "raw", 0, 1, "raw", 10, 1, "raw", 20, 1)
    shown = [[name, b"yes"] for name in names]
    (_, labels, sample), = node.call("TS.MGET", "SELECTED_LABELS", *names, "FILTER", "count=yes")
    assert (labels, sample[0]) == (shown, 10)
    (_, labels, samples), = node.call("TS.MREVRANGE", "-", "+", "SELECTED_LABELS", *names,
                                      "COUNT", 1, "FILTER", "count=yes")
    assert (labels, [time for time, _ in samples]) == (shown, [10])
