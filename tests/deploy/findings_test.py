"""The dashboard, the doctor, deploy and the operator report the same incident.

Each test takes a deployment through a table of states, and carries out the remedy of each."""
import signal

from deploy.judged import Judged
from lib.nodes import Nodes
from lib.wait import wait_until
from programs.doctor_test import banyan


def test_the_settings_of_a_group(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        primary, replicas, told = shop.primaries(), shop.replicas(), shop.told
        priority, needed = "CONFIG SET replica-priority", "CONFIG SET min-replicas-to-write"
        shop.go_through([
            ("one replica is never promoted", "", told(replicas[:1], priority, 0, 100)),
            ("no replica is promoted", "no_successor critical_machine",
             told(replicas, priority, 0, 100)),
            ("one replica is needed", "", told(shop.all, needed, 1, 0)),
            ("both replicas are needed", "critical_machine", told(shop.all, needed, 2, 0)),
            ("three replicas are needed", "writes_refused", told(primary, needed, 3, 0)),
            ("a replica has other rights", "users_differ critical_machine",
             told(replicas[:1], "ACL SETUSER default", "-set", "+@all")),
            ("a replica is too small", "memory_full critical_machine",
             told(replicas[:1], "CONFIG SET maxmemory", "100kb", 0)),
            ("a replica has an old password", "login_refused",
             told(replicas[:1], "CONFIG SET masteruser", "gone", "banyan")),
            ("two machines share a zone", "critical_zone",
             told([*primary, replicas[0]], "CONFIG SET availability-zone", "a", ""),
             told(replicas[1:], "CONFIG SET availability-zone", "b", ""))])
        with told(primary, "ACL SETUSER default", ">other", "<other"):
            shop.expect("only the primary has a password",
                        "password_differs users_differ critical_machine")
        shop.expect("the passwords are the same again", "")
        shop.call(primary[0], "REPLCONF", "BACKUP", 600, 90000, 600)
        shop.expect("the backups have stopped", "backups_behind")


def test_the_sentinels_of_a_group(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        primary, told = shop.primaries()[0], shop.told
        others = [unit for unit in shop.sentinels if unit.machine != primary.machine]
        shop.go_through([
            ("all must agree", "critical_machine",
             told(shop.sentinels, "SENTINEL SET g quorum", 3, 2)),
            ("four must agree", "quorum_too_high critical_machine",
             told(shop.sentinels, "SENTINEL SET g quorum", 4, 2)),
            ("one cannot log in", "link_failing critical_machine",
             told(others[:1], "SENTINEL SET g auth-user", "banyan", "banyan"),
             told(others[:1], "SENTINEL SET g auth-pass", "wrong", shop.password("banyan"))),
            ("one is dead", "node_down critical_machine", shop.dead(others[:1]))])
        shop.call(shop.sentinels[-1], "SENTINEL", "REMOVE", "g")
        shop.expect("one has forgotten the group", "question_refused critical_machine")
        shop.mend("question_refused")
        shop.expect("it watches the group again", "")


def test_the_failures_of_a_group(nodes: Nodes):
    with Judged(nodes) as shop:
        shop.start()
        primary, replicas = shop.primaries(), shop.replicas()
        shop.go_through([
            ("one replica is dead", "node_down", shop.dead(replicas[:1])),
            ("its machine is dead", "machine_down node_down critical_machine",
             shop.dead([unit for unit in (*shop.all, *shop.sentinels)
                        if unit.machine == replicas[0].machine]))])
        for replica in replicas:
            shop.call(replica, "CONFIG", "SET", "replica-priority", 0)
        shop.expect("no replica is promoted", "no_successor critical_machine")
        wait_until(lambda: all(each[each.index(b"slave-priority") + 1] == b"0"
                               for unit in shop.sentinels
                               for each in shop.call(unit, "SENTINEL", "REPLICAS", "g")),
                   "the Sentinels know that", 30)
        primary[0].stop(signal.SIGKILL)
        shop.expect("the primary is dead", "node_down no_primary replica_stale")
        shop.mend("no_primary")
        shop.wait_shown(lambda shown: shown["headline"].startswith("Serving"), "a replica leads")


def test_a_group_of_voters(nodes: Nodes):
    with Judged(nodes, durability="quorum") as shop:
        shop.start()
        replica = shop.replicas()[:1]
        said = banyan("doctor", replica[0].file("conf"), shop.sentinels[0].file("conf"),
                      status=None)
        assert "No answer" not in said and "Unknown" not in said, said
        shop.go_through([
            ("a voter does not wait for its disk", "voter_not_durable",
             shop.told(replica, "CONFIG SET appendfsync", "everysec", "always")),
            ("a voter is dead", "node_down voters_missing critical_machine", shop.dead(replica))])


def test_a_cluster(nodes: Nodes):
    with Judged(nodes, mode="cluster", copies=2) as shop:
        shop.start()
        replica = shop.replicas()[:1]
        shop.go_through([
            ("a replica is never promoted", "no_successor critical_machine",
             shop.told(replica, "CONFIG SET cluster-replica-no-failover", "yes", "no")),
            ("a replica has other rights", "users_differ critical_machine",
             shop.told(replica, "ACL SETUSER default", "-set", "+@all")),
            ("a replica is dead", "node_down no_successor critical_machine", shop.dead(replica))])
        shop.call(replica[0], "CLUSTER", "FAILOVER")
        shop.expect("two primaries share a machine", "critical_machine")
        shop.mend("critical_machine")
        shop.expect("the primaries are apart", "")


for test in [value for name, value in list(globals().items()) if name.startswith("test_")]:
    test.limit_s = 400
