"""Real groups of Sentinels, ours and those of redis-server, over servers of both makes."""
import time

from lib.counters import Counters
from lib.nodes import Node, Nodes, Skip, redis_path, server_path
from lib.ports import free_port
from lib.resp import ReplyError
from lib.switches import start_data, start_sentinel
from lib.wait import wait_until

SWITCH = 60.0  # seconds, on a busy machine


def sentinel(nodes: Nodes, program, primary: Node, *lines: str) -> Node:
    """A started Sentinel of this make, which watches `primary` as "g"; more lines for its file."""
    if not program:
        raise Skip("redis-server is not installed")
    port = free_port()
    node = Node(program, nodes.folder / f"sentinel{port}", {}, port, nodes.tls)
    node.config = node.folder / "sentinel.conf"
    node.config.write_text(f"port {port}\n"
                           f"sentinel monitor g 127.0.0.1 {primary.port} 2\n"
                           "sentinel down-after-milliseconds g 3000\n"
                           "sentinel failover-timeout g 20000\n"
                           + "".join(line + "\n" for line in lines))
    nodes.nodes.append(node)
    node.start("--sentinel")
    if not any("requirepass" in line for line in lines):
        node.call("SENTINEL", "DEBUG", "info-period", 500, "publish-period", 300)
    return node


def fields(node: Node, *words) -> dict[bytes, bytes]:
    flat = node.call("SENTINEL", *words)
    return dict(zip(flat[::2], flat[1::2]))


def port_told_by(node: Node) -> int:
    return int(node.call("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "g")[1])


def wait_known(sentinels: list[Node], replicas: int) -> None:
    """Until every Sentinel knows all others and all replicas."""
    def is_complete(node: Node) -> bool:
        known = fields(node, "MASTER", "g")
        return (int(known[b"num-other-sentinels"]) == len(sentinels) - 1
                and int(known[b"num-slaves"]) == replicas and known[b"flags"] == b"master")
    wait_until(lambda: all(is_complete(node) for node in sentinels), "all know all", SWITCH)


def wait_replaced(sentinels: list[Node], old: Node) -> None:
    wait_until(lambda: len(ports := {port_told_by(node) for node in sentinels}) == 1
               and old.port not in ports, "all name a new primary", SWITCH)


def fail_over(nodes: Nodes, data: list[Node], sentinels: list[Node]) -> Node:
    """Kills the first of `data`; returns the new primary, which all Sentinels name."""
    primary, replicas = data[0], data[1:]
    for replica in replicas:
        replica.follow(primary)
    wait_known(sentinels, len(replicas))
    primary.call("SET", "k", "v")
    nodes.wait_in_step(primary, *replicas)
    primary.kill()
    wait_replaced(sentinels, primary)
    chosen = next(node for node in replicas if node.port == port_told_by(sentinels[0]))
    for replica in replicas:
        if replica is not chosen:
            wait_until(lambda: replica.info("replication").get("master_port") == str(chosen.port),
                       "the other replica follows it", SWITCH)
    assert chosen.call("GET", "k") == b"v"
    chosen.call("SET", "k", "after")
    return chosen


def lead(leader: Node, data: list[Node], sentinels: list[Node]) -> None:
    """Has this Sentinel replace a healthy primary, until all Sentinels name another."""
    # The others undo a promotion that is not announced within four of these periods, and a Redis
    # Sentinel may need more than a second to notice its own.
    for node in sentinels:
        node.call("SENTINEL", "DEBUG", "publish-period", 2000)
    before = port_told_by(leader)
    wait_until(lambda: "no error" in leader.error_of("SENTINEL", "FAILOVER", "g"),
               "it knows a good replica", SWITCH)
    wait_until(lambda: port_told_by(leader) != before, "it has chosen", SWITCH)
    wait_until(lambda: len({port_told_by(node) for node in sentinels}) == 1, "all agree", SWITCH)
    chosen = next(node for node in data if node.port == port_told_by(leader))
    assert chosen.info("replication")["role"] == "master"


def wait_follows(node: Node, chosen: Node) -> None:
    node.start()
    wait_until(lambda: node.info("replication").get("master_port") == str(chosen.port),
               "the old primary follows the new one", SWITCH)


def test_three_sentinels_replace_a_dead_primary(nodes: Nodes):
    data = [nodes.banyan() for _ in range(3)]
    sentinels = [sentinel(nodes, server_path(), data[0]) for _ in range(3)]
    listener = sentinels[1].client(timeout_s=SWITCH)
    listener.call("SUBSCRIBE", "+switch-master")
    chosen = fail_over(nodes, data, sentinels)
    message = listener.read().plain()
    assert message[2] == b"g 127.0.0.1 %d 127.0.0.1 %d" % (data[0].port, chosen.port), message
    wait_follows(data[0], chosen)


def test_two_of_ours_and_one_of_redis_agree(nodes: Nodes):
    data = [nodes.banyan(), nodes.redis(), nodes.banyan()]
    makes = server_path(), server_path(), redis_path()
    sentinels = [sentinel(nodes, make, data[0]) for make in makes]
    wait_follows(data[0], fail_over(nodes, data, sentinels))
    for leader in sentinels[1:]:
        lead(leader, data, sentinels)


def test_one_of_ours_and_two_of_redis_agree(nodes: Nodes):
    data = [nodes.redis(), nodes.banyan(), nodes.redis()]
    makes = server_path(), redis_path(), redis_path()
    sentinels = [sentinel(nodes, make, data[0]) for make in makes]
    wait_follows(data[0], fail_over(nodes, data, sentinels))
    for leader in sentinels[:2]:
        lead(leader, data, sentinels)


def test_a_sentinel_reads_what_the_other_make_wrote(nodes: Nodes):
    primary = nodes.banyan()
    node = sentinel(nodes, redis_path(), primary)
    run_id = node.call("SENTINEL", "MYID")
    for program in (server_path(), redis_path()):
        node.stop()
        node.program = str(program)
        node.start("--sentinel")
        assert node.call("SENTINEL", "MYID") == run_id
        assert port_told_by(node) == primary.port


def test_sentinels_show_the_same_fields_as_redis(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    ours, theirs = (sentinel(nodes, make, primary) for make in (server_path(), redis_path()))
    wait_known([ours, theirs], 1)
    assert list(fields(ours, "MASTER", "g")) == list(fields(theirs, "MASTER", "g"))
    for words in (("REPLICAS", "g"), ("SENTINELS", "g")):
        names = [reply[::2] for node in (ours, theirs)
                 for reply in node.call("SENTINEL", *words)]
        assert len(names) == 2 and names[0] == names[1], names
    for words in (("SENTINEL", "MASTER", "x"), ("SENTINEL", "SET", "g", "quorum", "0"),
                  ("SENTINEL", "SET", "g", "colour", "1"), ("SENTINEL", "CONFIG", "SET", "x", "1"),
                  ("SENTINEL", "MONITOR", "g", "127.0.0.1", "1", "1"), ("PUBLISH", "a", "b"),
                  ("SENTINEL", "DEBUG", "ping-period", "0"), ("SENTINEL", "FAILOVER", "x"),
                  ("SENTINEL", "SET", "g", "notification-script", "/nowhere"),
                  ("SENTINEL", "SET", "g", "quorum", "9"), ("SENTINEL", "CKQUORUM", "g")):
        assert ours.error_of(*words) == theirs.error_of(*words), words


def test_a_dead_process_is_replaced_at_once(nodes: Nodes):
    data = [nodes.banyan() for _ in range(3)]
    patient = "sentinel down-after-milliseconds g 60000"
    sentinels = [sentinel(nodes, server_path(), data[0], patient) for _ in range(3)]
    began = time.monotonic()
    fail_over(nodes, data, sentinels)
    assert time.monotonic() - began < 50, "no Sentinel waits for down-after"


def keeps_its_role_over_a_restart(nodes: Nodes, data: list[Node]) -> None:
    """The process ends and is there again at once, as under systemd, while clients write."""
    sentinels = [sentinel(nodes, server_path(), data[0]) for _ in range(3)]
    for replica in data[1:]:
        replica.follow(data[0])
    wait_known(sentinels, 2)
    data[0].call("SET", "k", "v")
    nodes.wait_in_step(*data)
    killed_at = time.monotonic()
    data[0].kill()
    data[0].start()
    took = time.monotonic() - killed_at
    wait_known(sentinels, 2)
    named = {port_told_by(node) for node in sentinels}
    if named != {data[0].port} and took > 0.2:
        raise Skip(f"the restart took {took:.2f} s, and Sentinels wait 0.2 s")
    assert named == {data[0].port}
    assert data[0].info("replication")["role"] == "master"
    for replica in data[1:]:
        assert "This server is now a primary" not in replica.log()
    wait_until(lambda: data[0].call("GET", "k") == b"v", "it serves when it has been confirmed")


def test_a_primary_that_is_restarted_at_once_keeps_its_role(nodes: Nodes):
    keeps_its_role_over_a_restart(nodes, [nodes.banyan(appendonly="yes") for _ in range(3)])


def test_a_redis_primary_that_is_restarted_at_once_keeps_its_role(nodes: Nodes):
    keeps_its_role_over_a_restart(nodes, [nodes.redis(appendonly="yes") for _ in range(3)])


def test_a_coordinated_failover_loses_nothing(nodes: Nodes):
    make = nodes.banyan if nodes.banyan().call("COMMAND", "INFO", "failover")[0] else nodes.redis
    data = [make() for _ in range(3)]
    sentinels = [sentinel(nodes, server_path(), data[0]) for _ in range(3)]
    for replica in data[1:]:
        replica.follow(data[0])
    wait_known(sentinels, 2)
    writer = data[0].client()
    acknowledged = writer.call("INCR", "counter")
    order = ("SENTINEL", "FAILOVER", "g", "COORDINATED")
    wait_until(lambda: "no error" in sentinels[0].error_of(*order), "it knows a good replica")
    try:
        while True:
            acknowledged = writer.call("INCR", "counter")
    except (ReplyError, OSError):
        pass  # it is a replica now, or has ended the connection
    wait_until(lambda: port_told_by(sentinels[1]) != data[0].port, "there is a new primary", SWITCH)
    chosen = next(node for node in data if node.port == port_told_by(sentinels[1]))
    assert int(chosen.call("GET", "counter")) >= acknowledged


def test_a_primary_takes_its_role_back_from_a_successor_that_died_unseen(nodes: Nodes):
    primary, replica = nodes.banyan(), nodes.banyan()
    replica.follow(primary)
    watcher = sentinel(nodes, server_path(), primary)
    watcher.call("SENTINEL", "SET", "g", "quorum", "1")
    wait_until(lambda: watcher.call("SENTINEL", "REPLICAS", "g"), "it knows the replica")
    primary.call("SET", "k", "v")
    primary.call("FAILOVER")
    wait_until(lambda: replica.call("ROLE")[0] == b"master", "it is promoted")
    replica.kill()
    wait_until(lambda: primary.call("ROLE")[0] == b"master", "it leads again", 30)
    assert port_told_by(watcher) == primary.port and primary.call("GET", "k") == b"v"


def test_the_king_returns_without_a_lost_write(nodes: Nodes):
    """The preferred primary gets its role back once it is in sync, while clients go on."""
    data = start_data(nodes)
    king = data[0]
    lines = (f"sentinel preferred-primary g 127.0.0.1 {king.port}",
             "sentinel failover-timeout g 2000")
    sentinels = [start_sentinel(nodes, king, *lines) for _ in range(3)]
    for node in sentinels:
        node.call("SENTINEL", "DEBUG", "stable-period", 1000, "info-period", 500,
                  "publish-period", 300)
    wait_known(sentinels, 2)
    king.kill()
    wait_replaced(sentinels, king)
    counters = Counters(4, [port_told_by(sentinels[0])], [node.port for node in sentinels])
    counters.run_for(0.5)
    king.start()
    assert counters.run(lambda: counters.are_all_at(king.port), SWITCH), "it has its role again"
    counters.run_for(0.3)
    counters.close()
    assert king.info("replication")["role"] == "master"


def test_scripts_hear_of_events_and_get_no_files_of_ours(nodes: Nodes):
    primary = nodes.banyan()
    script, heard = nodes.folder / "notify.sh", nodes.folder / "heard"
    script.write_text(f'#!/bin/sh\necho "$@" $(ls /proc/self/fd) >> {heard}\n')
    script.chmod(0o755)
    node = sentinel(nodes, server_path(), primary, f"sentinel notification-script g {script}")
    wait_until(heard.read_text, "the script has run")
    said = f"+monitor master g 127.0.0.1 {primary.port} quorum 2 0 1 2"
    assert heard.read_text().startswith(said), heard.read_text()
    assert node.call("SENTINEL", "PENDING-SCRIPTS") is not None
    assert "deny-scripts" in node.error_of("SENTINEL", "SET", "g", "notification-script", script)


def test_a_new_password_is_followed(nodes: Nodes):
    primary = nodes.banyan()
    node = sentinel(nodes, server_path(), primary)
    wait_known([node], 0)
    primary.call("CONFIG", "SET", "requirepass", "new")
    node.call("SENTINEL", "SET", "g", "auth-pass", "wrong")
    wait_until(lambda: b"s_down" in fields(node, "MASTER", "g")[b"flags"], "it is a stranger")
    node.call("SENTINEL", "SET", "g", "auth-pass", "new")
    wait_known([node], 0)


def test_sentinels_that_only_have_requirepass_reach_each_other(nodes: Nodes):
    primary = nodes.banyan()
    sentinels = [sentinel(nodes, make, primary, "requirepass s")
                 for make in (server_path(), server_path(), redis_path())]
    clients = [node.client() for node in sentinels]
    for client in clients:
        client.call("AUTH", "s")

    def are_all_alive(client) -> bool:
        told = client.call("SENTINEL", "SENTINELS", "g")
        others = [dict(zip(flat[::2], flat[1::2])) for flat in told]
        return len(others) == 2 and all(other[b"last-ping-sent"] == b"0" for other in others)
    wait_until(lambda: all(are_all_alive(client) for client in clients), "all answer all", SWITCH)


def test_with_a_password_forged_messages_move_nothing(nodes: Nodes):
    primary = nodes.banyan()
    secret = ("requirepass s", "sentinel sentinel-pass s")
    sentinels = [sentinel(nodes, server_path(), primary, *secret) for _ in range(2)]
    clients = [node.client() for node in sentinels]
    for client in clients:
        client.call("AUTH", "s")

    def master(client) -> dict[bytes, bytes]:
        flat = client.call("SENTINEL", "MASTER", "g")
        return dict(zip(flat[::2], flat[1::2]))
    wait_until(lambda: all(master(client)[b"num-other-sentinels"] == b"1" for client in clients),
               "they know each other by signed hellos")
    evil = f"127.0.0.1,1,{'e' * 40},99,g,127.0.0.1,1,99"
    for forged in (evil, f"{evil},{'0' * 64}"):
        assert primary.call("PUBLISH", "__sentinel__:hello", forged) == 2
    for node in sentinels:
        assert node.error_of("PUBLISH", "__sentinel__:hello", evil).startswith("NOAUTH")
        assert node.error_of("SENTINEL", "IS-MASTER-DOWN-BY-ADDR", "127.0.0.1", primary.port, 99,
                             "e" * 40).startswith("NOAUTH")
    # What they publish next is behind the forged messages.
    listener = primary.client()
    listener.call("SUBSCRIBE", "__sentinel__:hello")
    for _ in range(4):
        assert b",99," not in listener.read().plain()[2]
    for client in clients:
        assert int(master(client)[b"port"]) == primary.port
        assert master(client)[b"num-other-sentinels"] == b"1"


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 240
