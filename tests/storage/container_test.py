"""With `maxmemory-auto`, the kernel never kills a server whose container has a memory limit."""
from lib.container import contained, set_limit
from lib.memory import MEGABYTE, WRITERS, figure
from lib.nodes import Node, Nodes
from lib.wait import wait_until

CONTAINER = 160 * MEGABYTE
CACHE = {"maxmemory_auto": "yes", "maxmemory_policy": "allkeys-random", "save": "",
         "repl_diskless_sync_delay": 0}


def write(node: Node, size: int, megabytes: int) -> None:
    """The server may refuse writes for a moment, until it has made room."""
    with node.client(timeout_s=60) as client:
        for part in range(megabytes * 4):
            commands = [WRITERS["string"](f"{size}:{part}:{number}", size)
                        for number in range(MEGABYTE // 4 // size)]
            wait_until(lambda: not node.is_running() or
                       all(reply == "OK" for reply in client.pipeline(commands)), "it has room", 60)
            assert node.is_running(), "the kernel has killed the server"


def test_a_cache_is_replaced_during_a_full_sync_that_stalls(nodes: Nodes):
    with contained(nodes, CONTAINER, **CACHE) as node, node.client() as link:
        assert figure(node, "total_system_memory") == CONTAINER
        write(node, 2400, 110)
        link.call("REPLCONF", "capa", "eof", "capa", "psync2")
        link.send("PSYNC", "?", -1)
        wait_until(lambda: figure(node, "mem_transfer_buffers") > MEGABYTE, "the sync stalls", 30)
        for size in (3000, 4000, 5000, 6000, 7000, 8000, 10_000, 12_000):
            write(node, size, 25)
        assert node.call("DBSIZE") > 1000


def test_a_full_replica_loads_other_data(nodes: Nodes):
    with contained(nodes, CONTAINER, **CACHE) as primary, \
            contained(nodes, CONTAINER, **CACHE) as replica:
        write(primary, 5000, 110)
        write(replica, 2400, 110)
        assert figure(replica, "evicted_keys") > 0
        replica.follow(primary, within_s=90)
        nodes.wait_in_step(primary, replica)
        assert replica.call("DBSIZE") > 8000


def test_clients_that_read_no_replies_are_evicted(nodes: Nodes):
    with contained(nodes, CONTAINER, threads=2, **CACHE) as node:
        node.call("SET", "large", "x" * MEGABYTE)
        clients = [node.client() for _ in range(40)]
        assert all(client.call("PING") for client in clients)
        node.pause()  # so that it finds all requests in one turn
        for client in clients:
            client.send("MGET", *["large"] * 8)
        node.resume()
        wait_until(lambda: figure(node, "evicted_clients") > 0 and
                   figure(node, "keyspace_hits") + figure(node, "keyspace_misses") == 320,
                   "all requests have run", 30)


def test_a_script_that_needs_more_than_the_container_gets_an_error(nodes: Nodes):
    with contained(nodes, CONTAINER, **CACHE) as node:
        script = "local t = {} for i = 1, 3000 do t[i] = string.rep('x', 100000) .. i end"
        assert "not enough memory" in node.error_of("EVAL", script, 0)
        assert node.call("EVAL", "return 1", 0) == 1


def test_the_limit_follows_a_container_that_is_resized(nodes: Nodes):
    with contained(nodes, 2 * CONTAINER, **CACHE) as node:
        first = figure(node, "maxmemory")
        set_limit(node, CONTAINER // 2)
        wait_until(lambda: figure(node, "memory_budget") == CONTAINER // 2, "it is smaller", 30)
        write(node, 5000, 100)
        assert figure(node, "evicted_keys") > 0
        set_limit(node, 2 * CONTAINER)
        wait_until(lambda: figure(node, "maxmemory") == first, "it is as large as before", 30)


def test_a_replica_keeps_its_data_if_the_new_ones_exceed_its_container(nodes: Nodes):
    primary = nodes.banyan(save="", repl_diskless_sync_delay=0, enable_debug_command="yes")
    primary.call("DEBUG", "POPULATE", 9500, "new", 8000)  # a snapshot of only a megabyte
    with contained(nodes, CONTAINER // 2, save="", dropped_writes_max_size=0) as replica:
        write(replica, 5000, 20)
        keys = replica.call("DBSIZE")
        replica.call("REPLICAOF", primary.host, primary.port)
        wait_until(lambda: "its data alone need more" in replica.log(), "it refuses", 30)
        assert replica.call("DBSIZE") == keys


test_a_cache_is_replaced_during_a_full_sync_that_stalls.limit_s = 180
test_a_full_replica_loads_other_data.limit_s = 180
