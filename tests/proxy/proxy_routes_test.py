"""banyan-proxy: which server gets a request, besides the primary of its key."""
import subprocess
import time
from collections.abc import Callable

from lib.nodes import Node, Nodes, Skip
from lib.proxy import Proxy, proxy_path, start_proxy, url_of
from lib.wait import wait_until


def reads(node: Node, command: str = "get") -> int:
    found = node.info("commandstats").get(f"cmdstat_{command}", "calls=0,")
    return int(found.split("calls=")[1].split(",")[0])


def wait_all_read_at(node: Node, read: Callable[[], object], value: object) -> None:
    """Until this server answers 50 reads in a row. One that is held up is avoided for a moment."""
    def answers_all() -> bool:
        count = reads(node)
        assert [read() for _ in range(50)] == [value] * 50
        return reads(node) == count + 50

    wait_until(answers_all, f"all reads go to {node.address}", 30)


def refusal(*words: str) -> str:
    """What the proxy says to wrong arguments."""
    if not proxy_path().exists():
        raise Skip("banyan-proxy is not built")
    done = subprocess.run([proxy_path(), *words], capture_output=True, text=True, timeout=10)
    assert done.returncode == 2, done
    return done.stderr.splitlines()[0]


def make_group(nodes: Nodes) -> tuple[Node, Node, object]:
    """A primary, its replica, and the link between them."""
    primary, replica = nodes.banyan(), nodes.banyan()
    link = nodes.cutter(primary)
    replica.follow(link)
    nodes.wait_in_step(primary, replica)
    return primary, replica, link


def before(nodes: Nodes, *servers: Node, options: tuple[str, ...]) -> Proxy:
    return start_proxy(nodes, url_of(*servers), *options)


def test_reads_go_to_replicas_that_are_current(nodes: Nodes):
    primary, replica, link = make_group(nodes)
    proxy = before(nodes, primary, replica, options=(
        "--reads", "prefer-replica", "--max-lag", "300"))
    with proxy.client() as client:
        client.call("SET", "k", "old")
        nodes.wait_in_step(primary, replica)
        wait_all_read_at(replica, lambda: client.call("GET", "k"), b"old")
        link.stall()
        client.call("SET", "k", "new")
        too_old_at = time.monotonic() + 0.3  # until then, either server may answer
        wait_until(lambda: time.monotonic() > too_old_at and client.call("GET", "k") == b"new",
                   "old data are refused", 2)
        for _ in range(50):
            assert client.call("GET", "k") == b"new"
        link.resume()
        count = reads(replica)
        wait_until(lambda: client.call("GET", "k") == b"new" and reads(replica) > count,
                   "it reads there again")


def test_a_client_reads_what_it_has_written(nodes: Nodes):
    primary, replica, link = make_group(nodes)
    proxy = before(nodes, primary, replica, options=(
        "--reads", "prefer-replica", "--max-lag", "60000", "--read-own-writes"))
    with proxy.client() as writer, proxy.client() as other:
        writer.call("SET", "k", "old")
        nodes.wait_in_step(primary, replica)
        wait_until(lambda: other.call("GET", "k") == b"old" and reads(replica) > 0,
                   "it reads from the replica")
        link.stall()
        # Also what is under way, and what a transaction or a script has written.
        for turn in range(20):
            assert writer.pipeline([("SET", "k", turn), ("GET", "k")]) == ["OK", b"%d" % turn]
            assert writer.call("GET", "k") == b"%d" % turn
            wait_until(lambda: other.call("GET", "k") == b"old", "others are content with old data")
        writer.pipeline([("MULTI",), ("SET", "k", "block"), ("EXEC",)])
        assert writer.call("GET", "k") == b"block"
        writer.call("EVAL", "return redis.call('SET', KEYS[1], 'script')", 1, "k")
        assert writer.call("GET", "k") == b"script"
        link.resume()
        count = reads(replica)
        wait_until(lambda: writer.call("GET", "k") == b"script" and reads(replica) > count,
                   "the writer reads from the replica again")


def test_reads_from_replicas_alone(nodes: Nodes):
    primary, replica, _ = make_group(nodes)
    proxy = before(nodes, primary, replica, options=("--reads", "replica", "--timeout", "1000"))
    with proxy.client() as client:
        client.call("SET", "k", "v")
        wait_until(lambda: client.call("GET", "k") == b"v", "it is there")
        assert reads(primary) == 0
        replica.kill()
        error = proxy.error_of("GET", "k")
        assert "no replica is both reachable and sufficiently up to date" in error, error
        assert client.call("SET", "k", "w") == "OK"


def test_a_cursor_stays_with_its_server(nodes: Nodes):
    """Each server has its fields in an order of its own."""
    primary = nodes.banyan()
    replicas = [nodes.banyan(), nodes.banyan()]
    for replica in replicas:
        replica.follow(primary)
    nodes.wait_in_step(primary, *replicas)
    proxy = before(nodes, primary, *replicas, options=("--reads", "nearest"))
    names = {b"field%d" % number for number in range(2000)}
    with proxy.client() as client:
        client.call("HSET", "h", *(word for name in names for word in (name, "v")))
        client.call("MSET", *(word for name in names for word in (name, "v")))
        nodes.wait_in_step(primary, *replicas)
        for command, step in ((("HSCAN", "h"), 2), (("SCAN",), 1)):
            found, cursor = set(), b"0"
            while True:
                cursor, page = client.call(*command, cursor, "COUNT", 50)
                found.update(page[::step])
                if cursor == b"0":
                    break
            assert names <= found, (command, len(found))


def test_options_that_do_not_fit_are_refused(_: Nodes):
    group, before_it = "redis://127.0.0.1:1,127.0.0.1:2", ("--listen", "1")
    assert "'all' is not primary, replica" in refusal(*before_it, group, "--reads", "all")
    assert "have no replicas" in refusal(*before_it, "redis://127.0.0.1", "--reads", "replica")
    assert "must follow --reads" in refusal(*before_it, group, "--max-lag", "10")
    assert "must follow --listen" in refusal("--reads", "replica", *before_it, group)
    assert "--reads needs a value" in refusal(*before_it, group, "--reads")
    own = ("--read-own-writes", "--reads")
    assert "needs --reads prefer-replica" in refusal(*before_it, group, *own, "replica")
    assert "needs a --max-lag" in refusal(*before_it, group, *own, "nearest", "--max-lag", "0")


def test_groups_by_prefix(nodes: Nodes):
    default, users, sessions = (nodes.banyan() for _ in range(3))
    proxy = start_proxy(nodes, url_of(default), "--prefix", "user:", url_of(users),
                        "--prefix", "user:s:", url_of(sessions))
    keys = {"a": default, "user:1": users, "user:s:1": sessions}
    with proxy.client() as client:
        assert client.call("MSET", *(word for key in keys for word in (key, key))) == "OK"
        assert client.call("MGET", *keys, "none") == [*(key.encode() for key in keys), None]
        for key, server in keys.items():
            assert server.call("KEYS", "*") == [key.encode()]
        assert client.call("DBSIZE") == client.call("DEL", *keys) == 3
        error = proxy.error_of("RENAME", "a", "user:1")
        assert error == "CROSSSLOT The prefixes of these keys are routed to different servers"
        assert client.call("SUNIONSTORE", "user:1", "user:2", "user:3") == 0


def test_prefixes_that_cannot_work_are_refused(_: Nodes):
    one = ("--listen", "1", "redis://127.0.0.1", "--prefix", "a")
    assert "needs a prefix and a URL" in refusal(*one)
    assert "cannot share a --listen" in refusal(*one, "redis+cluster://127.0.0.1")
    assert "must be those of --listen" in refusal(*one, "redis://127.0.0.1/1")
    twice = (*one, "redis://127.0.0.1:2", "--prefix", "a", "redis://127.0.0.1:3")
    assert "is given twice" in refusal(*twice)


def test_replicas_are_read_from_in_their_order(nodes: Nodes):
    primary, first, second = (nodes.banyan() for _ in range(3))
    for replica in (first, second):
        replica.follow(primary)
    primary.call("SET", "k", "v")
    nodes.wait_in_step(primary, first, second)
    proxy = before(nodes, primary, first, second, options=(
        "--reads", "prefer-replica", "--prefer", f"{second.address},{first.address}"))
    with proxy.client() as client:
        wait_all_read_at(second, lambda: client.call("GET", "k"), b"v")
        count = reads(first)
        second.kill()
        wait_until(lambda: client.call("GET", "k") == b"v" and reads(first) > count,
                   "the next one answers")
    assert "--prefer" in refusal("--listen", "1", url_of(primary), "--prefer", "a:b")


def test_a_read_in_parts_finds_own_writes(nodes: Nodes):
    groups = [make_group(nodes), make_group(nodes)]
    proxy = start_proxy(nodes, url_of(*groups[0][:2]), "--prefix", "b", url_of(*groups[1][:2]),
                        "--reads", "prefer-replica", "--max-lag", "5000", "--read-own-writes")
    with proxy.client() as writer, proxy.client() as other:
        writer.call("MSET", "a", "old", "b", "old")
        wait_until(lambda: [other.call("GET", key) for key in "ab"] == [b"old"] * 2
                   and all(reads(replica) for _, replica, _ in groups), "replicas answer", 30)
        for _, _, link in groups:
            link.stall()
        writer.call("MSET", "a", "new", "b", "new")
        assert writer.call("MGET", "a", "b") == [b"new"] * 2


def test_a_ring_whose_urls_differ_in_their_login_is_refused(_: Nodes):
    for second in ("rediss://127.0.0.1:2", "redis://127.0.0.1:2/1", "redis://:secret@127.0.0.1:2"):
        said = refusal("--listen", "1", "redis://127.0.0.1:1", second)
        assert "127.0.0.1:2: all URLs of a ring need the same" in said and "secret" not in said


def test_only_some_users_read_from_replicas(nodes: Nodes):
    primary, replica, _ = make_group(nodes)
    for node in (primary, replica):
        node.call("ACL", "SETUSER", "reports", "on", ">x", "~*", "+@all")
    proxy = before(nodes, primary, replica, options=(
        "--reads", "replica", "--max-lag", "0", "--reads-for", "other,reports"))
    with proxy.client() as client:
        client.call("GET", "k")
        assert (reads(primary), reads(replica)) == (1, 0)
        client.call("AUTH", "reports", "x")
        wait_until(lambda: client.call("GET", "k") is None and reads(replica), "it reads there")
    assert "must follow --reads" in refusal("--listen", "1", url_of(primary), "--reads-for", "a")
