"""Users of whole servers: their files, their clients, and the links of replicas and Sentinels."""
import hashlib
from collections.abc import Callable
from pathlib import Path

from lib.nodes import Node, Nodes, redis_path, server_path
from lib.ports import free_port
from lib.resp import Client, ReplyError
from lib.wait import wait_until

# What Redis documents for them.
OF_REPLICAS = ("on", ">r", "+psync", "+replconf", "+ping")
OF_SENTINELS = ("on", ">s", "allchannels", "+multi", "+slaveof", "+ping", "+exec", "+subscribe",
                "+config|rewrite", "+role", "+publish", "+info", "+client|setname", "+client|kill",
                "+script|kill")


def with_file(nodes: Nodes, *lines: str, **settings) -> tuple[Node, Path]:
    """A node that is not started, and its ACL file with these lines."""
    folder = nodes.folder / f"node{len(nodes.nodes) + 1}"
    node = Node(server_path(), folder, {"save": "", "aclfile": "users.acl", **settings})
    nodes.nodes.append(node)
    file = folder / "users.acl"
    file.write_text("".join(f"{line}\n" for line in lines))
    return node, file


def logged_in(node: Node, user: str, password: str = "x") -> Client:
    client = node.client()
    assert client.call("AUTH", user, password) == "OK"
    return client


def error_of(client: Client, *words: str) -> str:
    try:
        return f"no error: {client.call(*words)!r}"
    except ReplyError as error:
        return str(error)


def is_closed(client: Client) -> bool:
    try:
        client.call("PING")
        return False
    except ReplyError:
        return False
    except OSError:
        return True


def commands_of(node: Node, user: str) -> bytes:
    told = node.call("ACL", "GETUSER", user)
    return told[told.index(b"commands") + 1]


def test_users_live_in_the_acl_file(nodes: Nodes):
    node, file = with_file(nodes, "user alice on >x ~a* +@read (+set %W~w*)", "")
    node.start()
    assert node.call("ACL", "USERS") == [b"alice", b"default"]
    alice = logged_in(node, "alice")
    assert alice.call("SET", "w1", "v") == "OK"
    node.call("ACL", "SETUSER", "bob", "on", ">x", "~b", "+get")
    assert node.call("ACL", "SAVE") == "OK"
    saved = file.read_text()
    assert "user bob on sanitize-payload #" in saved and ">x" not in saved, saved
    node.restart()
    assert logged_in(node, "bob").call("GET", "b") is None
    assert "NOPERM" in error_of(logged_in(node, "alice"), "GET", "w1")


def test_a_wrong_acl_file_changes_nothing_and_is_no_start(nodes: Nodes):
    node, file = with_file(nodes, "user alice on nopass +get")
    node.start()
    file.write_text("user alice on +none\nuser bob on\nuser bob off\n")
    said = node.error_of("ACL", "LOAD")
    assert "users.acl:1: Error in applying operation '+none'" in said, said
    assert "Duplicate user 'bob' found on line 3" in said, said
    assert "no change to the previously active ACL rules was performed" in said, said
    assert commands_of(node, "alice") == b"-@all +get"
    node.stop()
    lines = node.start_in_vain()
    assert len(lines) == 1 and "cannot start with this ACL file" in lines[0], lines
    file.unlink()
    lines = node.start_in_vain()
    assert "Error loading ACLs, opening file 'users.acl': No such file" in lines[-1], lines


def test_an_acl_file_and_user_lines_do_not_go_together(nodes: Nodes):
    node, _ = with_file(nodes, user="bob on")
    lines = node.start_in_vain()
    assert len(lines) == 1 and "Users are defined both by" in lines[0], lines


def test_load_closes_clients_of_users_that_changed(nodes: Nodes):
    node, file = with_file(nodes, "user same on >x +ping", "user less on >x +@all",
                           "user gone on >x +@all", threads=4)
    node.start()
    clients = {name: [logged_in(node, name) for _ in range(5)] for name in ("same", "less", "gone")}
    asks = logged_in(node, "less")
    file.write_text("user same on >x +ping\nuser less on >x +ping\n")
    assert asks.call("ACL", "LOAD") == "OK", "the reply comes before the end"
    assert is_closed(asks)
    for client in [*clients["less"], *clients["gone"]]:
        wait_until(lambda: is_closed(client), "its user has changed")
    assert [client.call("PING") for client in clients["same"]] == ["PONG"] * 5
    assert node.call("PING") == "PONG", "the file does not mention the default user"


def test_config_rewrite_keeps_the_users(nodes: Nodes):
    node = Node(server_path(), nodes.folder / "node", {"save": ""})
    nodes.nodes.append(node)
    node.config = node.folder / "redis.conf"
    line = "user alice on >plain +get ~a"
    node.config.write_text(f"timeout 0\n{line}\nuser bob on nopass +@all\n")
    node.start()
    node.call("ACL", "SETUSER", "carol", "on", ">x", "+@read", "-get", "(+set ~\"q\")")
    node.call("ACL", "SETUSER", "default", "-flushall")
    node.call("ACL", "DELUSER", "bob")
    before = node.call("ACL", "LIST")
    node.call("CONFIG", "REWRITE")
    text = node.config.read_text()
    assert line in text, "what has not changed stays as it was written"
    assert "user bob" not in text, text
    assert node.restart().call("ACL", "LIST") == before
    assert "NOPERM" in node.error_of("FLUSHALL")


def test_requirepass_is_the_password_of_the_default_user(nodes: Nodes):
    node = nodes.banyan(threads=4)
    early = [node.client() for _ in range(4)]
    assert [client.call("PING") for client in early] == ["PONG"] * 4
    admin = early[0]
    admin.call("CONFIG", "SET", "requirepass", "p")
    late = [node.client() for _ in range(4)]
    assert all(error_of(client, "PING").startswith("NOAUTH") for client in late)
    assert [client.call("PING") for client in early] == ["PONG"] * 4, "they came when it was open"
    hashed = hashlib.sha256(b"p").hexdigest().encode()
    assert hashed in admin.call("ACL", "LIST")[0]
    admin.call("ACL", "SETUSER", "default", "nopass")
    assert [client.call("PING") for client in late] == ["PONG"] * 4
    assert admin.call("CONFIG", "GET", "requirepass") == [b"requirepass", b""]
    admin.call("CONFIG", "SET", "requirepass", "q")
    assert all(error_of(client, "PING").startswith("NOAUTH") for client in late)
    assert late[0].call("AUTH", "q") == "OK"


def test_changed_rights_hold_for_clients_of_all_workers(nodes: Nodes):
    node = nodes.banyan(threads=4)
    node.call("ACL", "SETUSER", "bob", "on", ">x", "+@all", "~*", "&*")
    clients = [logged_in(node, "bob") for _ in range(8)]
    listeners = [logged_in(node, "bob") for _ in range(8)]
    for number, client in enumerate(listeners):
        client.call("SUBSCRIBE", f"c{number % 2}")
    node.call("ACL", "SETUSER", "bob", "-set", "resetkeys", "~a", "resetchannels", "&c0")
    for client in clients:
        assert "run the 'set' command" in error_of(client, "SET", "a", "v")
        assert "access a key" in error_of(client, "GET", "b")
        assert client.call("GET", "a") is None
    assert [is_closed(client) for client in listeners] == [False, True] * 4
    assert node.call("ACL", "DELUSER", "bob") == 1
    assert all(is_closed(client) for client in clients)
    assert "user=bob" not in node.call("CLIENT", "LIST").decode()


def test_a_user_that_deletes_itself_has_no_rights_in_the_rest_of_its_transaction(nodes: Nodes):
    node = nodes.banyan()
    node.call("ACL", "SETUSER", "leaver", "on", "nopass", "~own", "+@all")
    client = node.client()
    client.call("AUTH", "leaver", "any")
    replies = client.pipeline([
        ("MULTI",), ("ACL", "DELUSER", "leaver"), ("SET", "own", 1), ("ACL", "SETUSER", "heir"),
        ("EVAL", "return redis.call('SET', 'foreign', 1)", 0), ("EXEC",)])[-1]
    assert replies[0] == 1 and all("NOPERM" in str(reply) for reply in replies[1:]), replies
    assert client.is_closed_by_peer()
    assert node.call("DBSIZE") == 0 and node.call("ACL", "USERS") == [b"default"]


def test_rules_name_commands_as_they_were_before_they_were_renamed(nodes: Nodes):
    node = nodes.banyan(rename_command=("GET", "fetch"))
    node.call("ACL", "SETUSER", "bob", "on", ">x", "+get", "~a")
    bob = logged_in(node, "bob")
    assert bob.call("FETCH", "a") is None
    assert "access a key" in error_of(bob, "FETCH", "b")
    assert "Unknown command" in node.error_of("ACL", "SETUSER", "bob", "+fetch")


def test_refusals_of_all_workers_are_counted_together(nodes: Nodes):
    node = nodes.banyan(threads=4)
    node.call("ACL", "SETUSER", "bob", "on", ">x", "+get")
    for _ in range(8):
        assert "NOPERM" in error_of(logged_in(node, "bob"), "GET", "k")
    (entry,) = node.call("ACL", "LOG")
    assert entry[:2] == [b"count", 8], entry
    assert "WRONGPASS" in node.error_of("AUTH", "bob", "wrong")
    stats = node.info("stats")
    assert stats["acl_access_denied_key"] == "8" and stats["acl_access_denied_auth"] == "1"
    node.call("CONFIG", "SET", "acllog-max-len", 1)
    assert "WRONGPASS" in node.error_of("AUTH", "eve", "wrong")
    assert len(node.call("ACL", "LOG")) == 1


def follow_as_user(replica: Node, primary: Node) -> None:
    replica.call("CONFIG", "SET", "masteruser", "replica", "masterauth", "r")
    replica.follow(primary)


def test_replicas_follow_as_a_user_with_the_rights_that_redis_documents(nodes: Nodes):
    makes: list[Callable[..., Node]] = [nodes.banyan, nodes.redis]
    for make_primary in makes:
        for make_replica in makes:
            if make_primary == make_replica == nodes.redis:
                continue
            primary, replica = make_primary(), make_replica()
            primary.call("ACL", "SETUSER", "replica", *OF_REPLICAS)
            admin = primary.client()
            admin.call("ACL", "SETUSER", "default", "resetpass", ">d")
            follow_as_user(replica, primary)
            # The stream is applied whatever the replica's own users may do.
            of_replica = replica.client()
            of_replica.call("ACL", "SETUSER", "default", "-set")
            admin.call("SET", "k", "v")
            wait_until(lambda: of_replica.call("GET", "k") == b"v", "the write arrives")
            assert b"user replica" not in b"".join(of_replica.call("ACL", "LIST"))


def test_a_replica_whose_user_is_deleted_loses_its_link(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    primary.call("ACL", "SETUSER", "replica", *OF_REPLICAS)
    follow_as_user(replica, primary)
    primary.call("ACL", "DELUSER", "replica")
    wait_until(lambda: replica.info("replication")["master_link_status"] == "down", "it is cut")
    wait_until(lambda: "rejected the login" in replica.log(), "it cannot come back")


def start_sentinel(nodes: Nodes, program: str | Path, primary: Node) -> Node:
    port = free_port()
    node = Node(program, nodes.folder / f"sentinel{port}", {}, port)
    node.config = node.folder / "sentinel.conf"
    node.config.write_text(
        f"port {port}\n"
        f"sentinel monitor g 127.0.0.1 {primary.port} 2\n"
        "sentinel down-after-milliseconds g 3000\n"
        "sentinel failover-timeout g 20000\n"
        "sentinel auth-user g sentinel\n"
        "sentinel auth-pass g s\n"
        "sentinel sentinel-user peer\n"
        "sentinel sentinel-pass p\n"
        "user default off\n"
        "user admin on >a +@all ~* &*\n"
        "user peer on >p +@all ~* &*\n")
    nodes.nodes.append(node)
    return node.start("--sentinel")


def test_sentinels_watch_and_replace_servers_as_users(nodes: Nodes):
    redis = redis_path()
    data = [nodes.banyan(), nodes.redis() if redis else nodes.banyan(), nodes.banyan()]
    for node in data:
        node.call("ACL", "SETUSER", "sentinel", *OF_SENTINELS)
        node.call("ACL", "SETUSER", "replica", *OF_REPLICAS)
    for replica in data[1:]:
        follow_as_user(replica, data[0])
    data[0].call("CONFIG", "SET", "masteruser", "replica", "masterauth", "r")
    sentinels = [start_sentinel(nodes, program, data[0])
                 for program in (server_path(), redis or server_path(), server_path())]
    admins = [logged_in(node, "admin", "a") for node in sentinels]

    def told(admin: Client) -> dict[bytes, bytes]:
        flat = admin.call("SENTINEL", "MASTER", "g")
        return dict(zip(flat[::2], flat[1::2]))

    def is_complete(admin: Client) -> bool:
        known = told(admin)
        return (known[b"num-other-sentinels"], known[b"num-slaves"], known[b"flags"]) \
            == (b"2", b"2", b"master")
    wait_until(lambda: all(map(is_complete, admins)), "all know all", 60)
    assert error_of(sentinels[0].client(), "SENTINEL", "MASTERS").startswith("NOAUTH")
    data[0].kill()
    wait_until(lambda: len({told(admin)[b"port"] for admin in admins}
                           | {b"%d" % data[0].port}) == 2, "all name a new primary", 60)
    assert admins[0].call("ACL", "SETUSER", "reader", "on", "+sentinel|masters") == "OK"
    admins[0].call("SENTINEL", "FLUSHCONFIG")
    assert "user reader on" in (sentinels[0].folder / "sentinel.conf").read_text()


test_sentinels_watch_and_replace_servers_as_users.limit_s = 180  # type: ignore[attr-defined]
