"""JSON documents through banyan-proxy, in each topology."""
from dashboard.dashboard_operations_test import carry_out, wait_job
from dashboard.sharded_test import NO_DELAY, slot_of, start_groups
from lib.cluster import make_cluster
from lib.json_examples import each_command, large_text, use_documents
from lib.nodes import Node, Nodes
from lib.proxy import start_proxy, url_of
from lib.sites import Sites
from lib.wait import wait_until
from proxy.proxy_hot_test import HOT, warm_up
from proxy.proxy_pin_test import keys_of, pinned_cluster
from proxy.proxy_tracking_test import tracking
from relay.copies import rows_of

KEYS = [f"{letter}:{number}" for number in range(5) for letter in "ab"]
CALL = "return redis.call(unpack(ARGV))"


def check_each_command(proxy: Node, single: Node) -> None:
    for protocol in (2, 3):
        ours, theirs = proxy.client(protocol=protocol), single.client(protocol=protocol)
        for key in KEYS:
            plain = each_command(key)
            for words in (*plain, ["MULTI"], *plain, ["EXEC"], ["JSON.DEBUG", "HELP"],
                          *(["EVAL", CALL, 1, key, *words] for words in plain)):
                assert ours.call(*words) == theirs.call(*words), words


def check_shards(nodes: Nodes, proxy: Node, *servers: Node) -> None:
    check_each_command(proxy, nodes.banyan())
    assert all(server.call("KEYS", "?:*") for server in servers)
    for number, key in enumerate(KEYS):
        proxy.call("JSON.SET", key, "$.nx", number)
    triples = [word for key in KEYS for word in (key, "$.nx", -1)]
    assert proxy.error_of("JSON.MSET", *triples).startswith("CROSSSLOT")
    for path, form in (("$.nx", b"[%d]"), ("nx", b"%d")):
        assert proxy.call("JSON.MGET", "none", *KEYS, path) == [
            None, *(form % number for number in range(len(KEYS)))]
    assert proxy.error_of("JSON.MGET", *KEYS, "$[") == proxy.error_of("JSON.MGET", KEYS[0], "$[")
    for words in (["JSON.MGET"], ["JSON.MGET", "a"], ["JSON.DEBUG", "MEMORY"]):
        assert "wrong number" in proxy.error_of(*words)
    queued = proxy.client().pipeline([("MULTI",), ("JSON.MGET", *KEYS, "$"), ("EXEC",)])
    assert "CROSSSLOT" in str(queued)


def test_a_ring(nodes: Nodes):
    servers = nodes.banyan(), nodes.banyan()
    check_shards(nodes, start_proxy(nodes, *map(url_of, servers), "--ring", "modula:md5"), *servers)


def test_routes_by_prefix(nodes: Nodes):
    first, second = nodes.banyan(), nodes.banyan()
    proxy = start_proxy(nodes, url_of(first), "--prefix", "b:", url_of(second))
    check_shards(nodes, proxy, first, second)


def test_a_cluster(nodes: Nodes):
    members, _ = make_cluster(nodes, 2, 0, cluster_node_timeout=None)
    check_shards(nodes, start_proxy(nodes, f"redis+cluster://{members[0].address}"), *members)


def test_active_sites(nodes: Nodes):
    ams, fra = Sites(nodes, active_home=["*", "ams"]).nodes
    proxy = start_proxy(nodes, url_of(ams), "--site", "fra", url_of(fra))
    check_each_command(proxy, nodes.banyan())


def test_sharded_groups_and_their_slot_moves(nodes: Nodes):
    first, second, single = nodes.banyan(**NO_DELAY), nodes.banyan(**NO_DELAY), nodes.banyan()
    page, proxy = start_groups(nodes, first, second)
    check_shards(nodes, proxy, first, second)
    tag = next(key for key in KEYS if slot_of(key) < 512)
    clients = proxy.client(), single.client()
    for client in clients:
        client.call("JSON.SET", f"{{{tag}}}large", "$", large_text(300))

    def write() -> bool:
        for client in clients:
            use_documents(client, *KEYS)
            client.call("JSON.ARRAPPEND", f"{{{tag}}}large", "$.rows", 1)
        return not first.call("EXISTS", tag)
    job = carry_out(page, "/api/slots/move", slots="0-511", to=second.address)
    wait_until(write, "the documents have left", 40)
    wait_job(page, job)
    assert rows_of(second) == rows_of(single)


def test_documents_do_not_move_to_a_group_without_json(nodes: Nodes):
    first, second = nodes.banyan(**NO_DELAY), nodes.redis(**NO_DELAY)
    page, proxy = start_groups(nodes, first, second)
    key = next(key for key in KEYS if slot_of(key) < 512)
    proxy.call("JSON.SET", key, "$", "[1]")
    job = carry_out(page, "/api/slots/move", slots="0-511", to=second.address)
    assert "JSON" in str(wait_job(page, job, "failed"))
    assert proxy.call("JSON.ARRAPPEND", key, "$", 2) == [2]


def test_a_pinned_client(nodes: Nodes):
    members, proxy = pinned_cluster(nodes)
    check_each_command(proxy, nodes.banyan())
    proxy.call("JSON.MSET", *(word for key in KEYS for word in (key, "$", 1)))
    assert proxy.call("JSON.MGET", *KEYS, ".") == [b"1"] * len(KEYS)
    assert keys_of(*members) == sorted(b"{jobs}" + key.encode() for key in KEYS)


def test_each_document_that_was_read_is_tracked(nodes: Nodes):
    proxy = start_proxy(nodes, url_of(nodes.banyan()), "--prefix", "b:", url_of(nodes.banyan()))
    use_documents(proxy.client(), *KEYS)
    reader = tracking(proxy)
    reader.call("JSON.GET", KEYS[0])
    reader.call("JSON.DEBUG", "MEMORY", KEYS[1])
    reader.call("JSON.MGET", *KEYS[2:], "$.n")
    for key in KEYS:
        proxy.call("JSON.TOGGLE", key, "$.on")
        assert reader.read().plain() == [b"invalidate", [key.encode()]]


def test_a_hot_key_can_become_a_document(nodes: Nodes):
    server = nodes.banyan()
    client = start_proxy(nodes, url_of(server), *HOT).client()
    client.call("SET", "k", "text")
    warm_up(client, [server])
    replies = client.pipeline([("DEL", "k"), ("JSON.MSET", "other", "$", 1, "k", "$", 2),
                               ("GET", "k"), ("JSON.GET", "k")])
    assert "WRONGTYPE" in str(replies[2]) and replies[3] == b"2", replies
