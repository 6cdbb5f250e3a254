"""Client-side caching (CLIENT TRACKING) and MONITOR with several worker threads."""
from lib.nodes import Node, Nodes
from lib.resp import Client
from lib.wait import wait_until


def caching(node: Node, *options) -> Client:
    client = node.client(protocol=3)
    client.call("CLIENT", "TRACKING", "ON", *options)
    return client


def test_a_cache_is_invalid_before_its_client_gets_the_next_reply(nodes: Nodes):
    """Once a write has its reply, no cached value may be taken for the present one."""
    node = nodes.banyan(threads=4)
    writer, readers = node.client(), [caching(node) for _ in range(8)]
    for value in range(200):
        for reader in readers:
            reader.call("GET", "key")
        writer.call("SET", "key", value)
        for reader in readers:
            reader.call("PING")
            assert [push.plain() for push in reader.pushes] == [[b"invalidate", [b"key"]]]
            reader.pushes.clear()


def test_a_thousand_clients_hear_of_a_change(nodes: Nodes):
    node = nodes.banyan(threads=4)
    readers = [caching(node) for _ in range(1000)]
    for reader in readers:
        reader.call("GET", "key")
    assert node.info("stats")["tracking_total_items"] == "1000"
    node.call("SET", "key", 1)
    for reader in readers:
        assert reader.read_push() == [b"invalidate", [b"key"]]
    assert node.info("stats")["tracking_total_keys"] == "0"
    for reader in readers:
        reader.close()
    wait_until(lambda: node.info("clients")["tracking_clients"] == "0", "they are forgotten")


def test_messages_are_redirected_to_clients_of_other_workers(nodes: Nodes):
    node = nodes.banyan(threads=4)
    receivers = [node.client() for _ in range(4)]
    ids = [receiver.call("CLIENT", "ID") for receiver in receivers]
    for receiver in receivers:
        receiver.call("SUBSCRIBE", "__redis__:invalidate")
    readers = [caching(node, "REDIRECT", id) for id in ids]
    for number, reader in enumerate(readers):
        reader.call("GET", f"key{number}")
    for number, receiver in enumerate(receivers):
        node.call("SET", f"key{number}", 1)
        assert receiver.answer() == [b"message", b"__redis__:invalidate", [b"key%d" % number]]
    for reader, receiver in zip(readers, receivers):
        reader.call("GET", "other")
        receiver.close()
    wait_until(lambda: not node.call("CLIENT", "LIST", "TYPE", "pubsub"), "the receivers are gone")
    node.call("SET", "other", 1)
    for reader, id in zip(readers, ids):
        assert reader.read_push() == [b"tracking-redir-broken", id]


def test_the_number_of_remembered_keys_is_limited(nodes: Nodes):
    node = nodes.banyan(threads=4, tracking_table_max_keys=100)
    reader = caching(node)
    for number in range(1000):
        reader.call("GET", f"key{number}")
    wait_until(lambda: int(node.info("stats")["tracking_total_keys"]) <= 100, "keys are forgotten")
    reader.call("PING")
    assert len(reader.pushes) >= 900, "the client must drop what the server has forgotten"
    node.call("CONFIG", "SET", "tracking-table-max-keys", 1)
    assert node.info("stats")["tracking_total_keys"] == "1"


def test_caches_at_replicas_hear_of_changes_at_the_primary(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan(threads=4)
    primary.call("SET", "key", 1)
    reader = caching(replica)
    replica.follow(primary)
    replica.wait_link_up()
    assert reader.read_push() == [b"invalidate", None], "all data were replaced"
    assert reader.call("GET", "key") == b"1"
    primary.call("SET", "key", 2)
    assert reader.read_push() == [b"invalidate", [b"key"]]


def test_monitor_shows_the_commands_of_all_workers_in_order(nodes: Nodes):
    node = nodes.banyan(threads=4)
    monitor = node.client()
    monitor.call("MONITOR")
    clients = [node.client() for _ in range(8)]
    for number in range(400):
        clients[number % 8].call("INCR", "counter")
        assert monitor.answer().endswith('"INCR" "counter"')
    monitor.close()
    wait_until(lambda: " flags=O " not in node.call("CLIENT", "LIST").decode(), "it has left")
    assert node.call("GET", "counter") == b"400"


def test_a_flush_forgets_the_keys_of_clients_that_track_no_more(nodes: Nodes):
    node = nodes.banyan(enable_debug_command="yes")
    node.call("DEBUG", "PAUSE-CRON", 1)  # or the sweep would forget them first
    node.client().pipeline([("CLIENT", "TRACKING", "ON"), ("GET", "a"),
                            ("CLIENT", "TRACKING", "OFF")])
    assert node.info("stats")["tracking_total_keys"] == "1"
    node.call("FLUSHALL")
    assert node.info("stats")["tracking_total_keys"] == "0"


def test_clients_that_have_left_are_forgotten_and_the_others_are_not(nodes: Nodes):
    node, keys = nodes.banyan(threads=4), [f"key{number}" for number in range(300)]
    staying = caching(node)
    staying.pipeline([("CLIENT", "TRACKING", "OFF"), ("CLIENT", "TRACKING", "ON"),
                      ("MGET", *keys[:100])])
    for _ in range(20):
        with caching(node) as leaving:
            leaving.call("MGET", *keys)
    wait_until(lambda: node.info("stats")["tracking_total_items"] == "100", "they are gone", 30)
    assert node.info("stats")["tracking_total_keys"] == "100"
    node.call("SET", "key7", 1)
    assert staying.read_push() == [b"invalidate", [b"key7"]]


def test_broadcasts_name_only_keys_that_the_user_may_read(nodes: Nodes):
    node = nodes.banyan(threads=4)
    node.call("ACL", "SETUSER", "shop", "on", ">pw", "+@all", "~shop:*", "%W~log:*",
              "(+get %R~price:*)")
    reader = node.client(protocol=3)
    reader.pipeline([("AUTH", "shop", "pw"), ("CLIENT", "TRACKING", "ON", "BCAST")])
    node.call("SET", "session:1", 1)
    node.call("MSET", "session:2", 1, "log:1", 1, "price:1", 1, "shop:1", 1)
    assert reader.read_push() == [b"invalidate", [b"price:1", b"shop:1"]]


def test_broadcasts_name_no_keys_of_forbidden_databases(nodes: Nodes):
    node = nodes.banyan()
    node.call("ACL", "SETUSER", "shop", "on", ">pw", "+@all", "~*", "db=0")
    reader = node.client(protocol=3)
    reader.pipeline([("AUTH", "shop", "pw"), ("CLIENT", "TRACKING", "ON", "BCAST")])
    node.client().pipeline([("MULTI",), ("SET", "both", 1), ("SELECT", 1),
                            ("MSET", "both", 1, "secret", 1), ("EXEC",)])
    node.call("SET", "last", 1)
    assert [reader.read_push()[1] for _ in range(2)] == [[b"both"], [b"last"]]
