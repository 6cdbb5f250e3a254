"""Memory is full (`maxmemory`): replicas and the append-only file hold what the primary holds."""
import threading

from lib.nodes import Node, Nodes
from lib.resp import Client, encode
from lib.wait import wait_until

MEGABYTE = 1024 * 1024


def write_many(node: Node, writer: int, keys: int, at_once: int = 1000) -> None:
    """Sets new keys of about 100 bytes, in two databases."""
    value = "v" * 70
    with Client(node.port, timeout_s=60) as client:
        client.call("SELECT", writer % 2)
        for first in range(0, keys, at_once):
            client.send_raw(b"".join(encode("SET", f"{writer}:{number}", value)
                                     for number in range(first, first + at_once)))
            assert client.read_exactly(5 * at_once) == b"+OK\r\n" * at_once


def write_from_all_sides(node: Node, keys: int, writers: int = 4) -> None:
    threads = [threading.Thread(target=write_many, args=(node, number, keys // writers))
               for number in range(writers)]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


def test_replica_and_append_only_file_are_in_step_after_a_million_evictions(nodes: Nodes):
    debug = {"threads": 4, "enable_debug_command": "yes"}
    primary = nodes.banyan(appendonly="yes", maxmemory=20 * MEGABYTE,
                           maxmemory_policy="allkeys-lru", **debug)
    replica = nodes.banyan(**debug)
    replica.follow(primary)
    write_from_all_sides(primary, 1_200_000)
    figures = primary.info()
    assert int(figures["evicted_keys"]) > 1_000_000, figures["evicted_keys"]
    counted = int(figures["used_memory"]) - int(figures["mem_not_counted_for_evict"])
    assert counted < 20 * MEGABYTE * 1.02, counted
    primary.call("CONFIG", "SET", "maxmemory", 0)  # so that nothing more goes
    nodes.wait_in_step(primary, replica)
    data = replica.call("DEBUG", "DIGEST")
    assert primary.call("DEBUG", "DIGEST") == data
    primary.stop()
    primary.settings["maxmemory"] = 0
    primary.start()
    assert primary.call("DEBUG", "DIGEST") == data


test_replica_and_append_only_file_are_in_step_after_a_million_evictions.limit_s = 180


def test_half_of_the_memory_is_given_back_while_clients_are_served(nodes: Nodes):
    node = nodes.banyan(threads=4, maxmemory_policy="allkeys-lru")
    write_from_all_sides(node, 400_000)
    limit = int(node.info("memory")["used_memory"]) // 2
    assert node.call("CONFIG", "SET", "maxmemory", limit) == "OK"
    assert "MiB in use. Depending on maxmemory-policy" in node.log()
    assert node.call("SET", "written", "at once") == "OK"
    wait_until(lambda: int(node.info("memory")["used_memory"]) < limit * 1.02, "it is freed", 30)
    wait_until(lambda: node.info("stats")["current_eviction_exceeded_time"] == "0", "all of it")
    assert int(node.info("stats")["total_eviction_exceeded_time"]) > 0


def test_memory_of_replies_that_no_client_reads_makes_keys_go(nodes: Nodes):
    """No write asks for room: the server looks by itself."""
    node = nodes.banyan(maxmemory=30 * MEGABYTE, maxmemory_policy="allkeys-lru")
    for number in range(100):
        node.call("SET", f"key{number}", "v" * 100_000)
    node.call("SET", "copied", "v" * 4000)  # replies share a longer value, and need no memory
    assert node.info("stats")["evicted_keys"] == "0"
    silent = [node.client() for _ in range(10)]
    for client in silent:
        client.send("MGET", *["copied"] * 5000)  # more than the kernel takes
    wait_until(lambda: int(node.info("stats")["evicted_keys"]) > 50, "keys are evicted")


def test_large_values_that_are_still_being_freed_are_no_reason_to_evict_more(nodes: Nodes):
    node = nodes.banyan(maxmemory_policy="allkeys-lru")
    with Client(node.port, timeout_s=60) as client:
        for number in range(40):
            client.call("SADD", f"set{number}", *(f"member{number}:{i}" for i in range(20_000)))
    used = int(node.info("memory")["used_memory"])
    node.call("CONFIG", "SET", "maxmemory", used * 3 // 4)
    wait_until(lambda: int(node.info("memory")["used_memory"]) < used * 0.76, "it is freed", 30)
    assert 10 <= int(node.info("stats")["evicted_keys"]) <= 12, node.info("stats")["evicted_keys"]


def test_volatile_policies_evict_only_keys_that_expire(nodes: Nodes):
    for policy in ("volatile-lru", "volatile-lfu", "volatile-random", "volatile-ttl"):
        node = nodes.banyan(threads=4, maxmemory_policy=policy, maxmemory_samples=10,
                            maxmemory_eviction_tenacity=20)
        client, value = node.client(), "v" * 1000
        client.pipeline([("SET", f"stays{number}", value) for number in range(1000)])
        node.call("CONFIG", "SET", "maxmemory", int(node.info("memory")["used_memory"]) + MEGABYTE)
        for number in range(3000):
            assert client.call("SET", f"goes{number}", value, "EX", 1000 + number) == "OK"
        assert int(node.info("stats")["evicted_keys"]) > 1500, policy
        assert client.call("EXISTS", *(f"stays{number}" for number in range(1000))) == 1000, policy
        replies = client.pipeline([("SET", f"more{number}", value) for number in range(3000)])
        assert str(replies[-1]).startswith("OOM"), policy
