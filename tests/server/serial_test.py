"""Four workers answer as one: whatever clients on different workers find out from each other has
one order. Each test provokes one contradiction many times: a single round rarely meets it."""
import threading
from contextlib import contextmanager

from lib.nodes import Nodes
from lib.resp import Client, ReplyError, encode
from lib.seeds import seeds_for_test
from lib.wait import wait_until

ROUNDS = 60


def meanwhile(*works) -> None:
    """Runs all at the same moment, each on a thread of its own; what one raises is raised here."""
    start, errors = threading.Barrier(len(works)), []

    def run(work) -> None:
        start.wait()
        try:
            work()
        except BaseException as error:  # pylint: disable=broad-except
            errors.append(error)

    threads = [threading.Thread(target=run, args=(work,)) for work in works]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]


def clients_of_all_workers(node, **options) -> list[Client]:
    """Connections are given out in turn."""
    return [node.client(**options) for _ in range(4)]


def quietly(client: Client, *words) -> None:
    try:
        client.call(*words)
    except ReplyError:
        pass


@contextmanager
def crowded_gate(node):
    """Meanwhile commands that run alone on the node have to queue: much can happen between
    the moment when a command is admitted and the moment when it runs."""
    done = threading.Event()

    def be_alone() -> None:
        with node.client() as client:
            while not done.is_set():
                client.pipeline([("MULTI",), ("DEBUG", "SLEEP", 0.002), ("EXEC",)])

    threads = [threading.Thread(target=be_alone) for _ in range(2)]
    for thread in threads:
        thread.start()
    try:
        yield
    finally:
        done.set()
        for thread in threads:
            thread.join()


def test_a_flush_that_meets_a_change_of_role_empties_no_replica(nodes: Nodes):
    """FLUSHALL ran, unlogged, on a node that was a replica by then: in step, and empty."""
    primary = nodes.banyan(threads=4, repl_diskless_sync_delay=0)
    node = nodes.banyan(threads=4, enable_debug_command="yes")
    primary.call("SET", "k", "v")
    mine, others = node.client(), clients_of_all_workers(node)
    for _ in range(20):
        with crowded_gate(node):
            meanwhile(lambda: mine.call("REPLICAOF", "127.0.0.1", primary.port),
                      *(lambda c=c: [quietly(c, "FLUSHALL") for _ in range(5)] for c in others))
        node.wait_link_up()
        nodes.wait_in_step(primary, node)
        assert node.call("GET", "k") == b"v", "the replica lost what its primary has"
        mine.call("REPLICAOF", "NO", "ONE")


def test_nothing_changes_behind_a_pause(nodes: Nodes):
    """SWAPDB, and transactions that must be alone, still changed data."""
    node = nodes.banyan(threads=4, enable_debug_command="yes")
    mine, swapping, counting = node.client(), node.client(), clients_of_all_workers(node)
    mine.call("SET", "k", "v")
    for _ in range(20):
        with crowded_gate(node):
            swapping.send_raw(b"SWAPDB 0 1\r\n" * 5)
            for i, client in enumerate(counting):
                client.send_raw(b"MULTI\r\nINCR n%d\r\nDBSIZE\r\nEXEC\r\n" % i * 5)
            seen = ("MGET", "k", "n0", "n1", "n2", "n3")
            ok, *paused = mine.pipeline([("CLIENT", "PAUSE", 60000, "WRITE"), seen])
            for _ in range(10):
                assert [ok, mine.call(*seen)] == ["OK", *paused]
            mine.call("CLIENT", "UNPAUSE")
            for client, replies in [(swapping, 5), *((c, 20) for c in counting)]:
                for _ in range(replies):
                    client.read()


def test_a_transaction_that_was_acknowledged_during_a_shutdown_is_saved(nodes: Nodes):
    node = nodes.banyan(threads=4, save="3600 1000000", enable_debug_command="yes")
    for turn in range(15):
        acknowledged = [0] * 8

        def count(number: int) -> None:
            try:
                with node.client() as client:
                    while True:
                        replies = client.pipeline([("MULTI",), ("INCR", f"n{number}"),
                                                   ("DEBUG", "SLEEP", 0.001), ("EXEC",)])
                        acknowledged[number] = replies[3][0]
            except (OSError, EOFError, ReplyError):
                pass  # the end of the node

        def end(least: int) -> None:
            wait_until(lambda: min(acknowledged) > least, "all are counting")
            node.stop()

        meanwhile(lambda: end(2 * turn + 2), *(lambda n=n: count(n) for n in range(8)))
        node.start()
        kept = [int(node.call("GET", f"n{number}")) for number in range(8)]
        assert all(k >= a for k, a in zip(kept, acknowledged)), (kept, acknowledged)


def test_a_message_that_was_counted_arrives_before_the_subscriber_leaves(nodes: Nodes):
    node = nodes.banyan(threads=4)
    publisher = node.client()
    for turn in range(ROUNDS):
        for leave in ("UNSUBSCRIBE", "RESET", "QUIT"):
            channel = f"{leave}{turn}".encode()  # the subscriber before may not have left yet
            client = node.client()
            client.call("SUBSCRIBE", channel)
            counted = []
            meanwhile(lambda: counted.append(publisher.call("PUBLISH", channel, turn)),
                      lambda: client.send(leave))
            replies = [client.read().plain()]
            if counted == [1]:
                assert replies[0] == [b"message", channel, b"%d" % turn], (leave, replies)
            client.close()


def test_a_message_comes_before_the_reply_to_what_was_asked_behind_it(nodes: Nodes):
    node = nodes.banyan(threads=4)
    publisher, subscribers = node.client(), clients_of_all_workers(node, protocol=3)
    for client in subscribers:
        client.send("SUBSCRIBE", "ch")
        client.read()
    for turn in range(ROUNDS * 5):
        assert publisher.call("PUBLISH", "ch", turn) == 4
        for client in subscribers:
            client.send("PING")
            assert client.read().plain() == [b"message", b"ch", b"%d" % turn]
            assert client.read().plain() == "PONG"


def test_a_client_that_was_unblocked_gets_no_element(nodes: Nodes):
    node = nodes.banyan(threads=4)
    mine, waiting = node.client(), clients_of_all_workers(node)
    ids = [client.call("CLIENT", "ID") for client in waiting]
    for _ in range(ROUNDS):
        for client, number in zip(waiting, ids):
            client.send("BLPOP", "q", 0)
            wait_until(lambda n=number: b"flags=b" in mine.call("CLIENT", "LIST", "ID", n),
                       "it waits")
            unblocked, length = mine.pipeline([("CLIENT", "UNBLOCK", number), ("RPUSH", "q", "x")])
            assert (unblocked, length) == (1, 1)
            assert client.read().plain() is None
            assert mine.call("LPOP", "q") == b"x"


def test_no_client_waits_for_ever_on_a_demoted_node(nodes: Nodes):
    """A WAIT that was registered behind the change of role was never answered."""
    node = nodes.banyan(threads=4)
    mine = node.client()
    for _ in range(ROUNDS):
        others = clients_of_all_workers(node)
        meanwhile(lambda: mine.call("REPLICAOF", "127.0.0.1", 1),
                  *(lambda c=c: c.send("WAIT", 1, 0) for c in others))
        for client in others:
            assert client.read().kind == "-"
            client.close()
        mine.call("REPLICAOF", "NO", "ONE")


def test_elements_for_waiting_clients_are_not_seen_by_others(nodes: Nodes):
    node = nodes.banyan(threads=4)
    mine, thief = node.client(), node.client()
    waiting = [node.client() for _ in range(60)]
    for _ in range(ROUNDS // 3):
        for client in waiting:
            client.send("BLPOP", "q", 0)
        wait_until(lambda: b"blocked_clients:60" in mine.call("INFO", "clients"), "all wait")
        stolen, pushed = [], threading.Event()

        def steal() -> None:
            while not pushed.is_set():
                stolen.append(thief.call("LPOP", "q"))

        def push() -> None:
            mine.call("RPUSH", "q", *range(60))
            pushed.set()

        meanwhile(steal, push)
        assert sorted(int(client.read().plain()[1]) for client in waiting) == list(range(60))
        assert set(stolen) <= {None}


def test_questions_about_all_keys_are_answered_of_one_moment(nodes: Nodes):
    node = nodes.banyan(threads=4)
    writer, clients = node.client(), clients_of_all_workers(node)
    writer.call("SET", "a", "v")
    done = threading.Event()

    def rename() -> None:
        for _ in range(ROUNDS * 5):
            writer.pipeline([("RENAME", "a", "b"), ("RENAME", "b", "a")] * 10)
        done.set()

    def ask(client: Client) -> None:
        while not done.is_set():
            size, keys, key = client.pipeline([("DBSIZE",), ("KEYS", "*"), ("RANDOMKEY",)])
            assert (size, len(keys), key in (b"a", b"b")) == (1, 1, True), (size, keys, key)

    def finally_done(work) -> None:
        try:
            work()
        finally:
            done.set()

    meanwhile(lambda: finally_done(rename),
              *(lambda c=c: finally_done(lambda: ask(c)) for c in clients))


def test_a_subscriber_that_was_killed_counts_no_more(nodes: Nodes):
    node = nodes.banyan(threads=4)
    mine = node.client()
    for _ in range(ROUNDS):
        for client in clients_of_all_workers(node):
            number = client.call("CLIENT", "ID")
            client.call("SUBSCRIBE", "ch")
            assert mine.pipeline([("CLIENT", "KILL", "ID", number), ("PUBLISH", "ch", "x"),
                                  ("PUBSUB", "NUMSUB", "ch")]) == [1, 0, [b"ch", 0]]
            client.close()


def test_a_setting_changes_at_its_place_in_a_transaction(nodes: Nodes):
    """It took effect behind it, unless the client happened to live on the main worker."""
    node = nodes.banyan(threads=4)
    for turn in range(10):
        for client in clients_of_all_workers(node):
            replies = client.pipeline([("MULTI",), ("CONFIG", "SET", "timeout", 100 + turn),
                                       ("CONFIG", "GET", "timeout"), ("EXEC",), ("PING",)])
            assert replies[3:] == [["OK", [b"timeout", b"%d" % (100 + turn)]], "PONG"], replies
            assert client.pipeline([("CONFIG", "SET", "timeout", 0), ("PING",)]) == ["OK", "PONG"]
            client.close()


def test_a_client_that_visits_the_main_worker_goes_on_once(nodes: Nodes):
    """What it sent during the visit was run before its own worker let it go on: then it went on a
    second time, waited and did not wait at once, and the server ended."""
    node = nodes.banyan(threads=4, enable_debug_command="yes")
    node.call("SET", "large", b"x" * 100_000)
    for client in clients_of_all_workers(node):
        for turn in range(20):
            client.pipeline([("MULTI",), ("CONFIG", "SET", "timeout", 0), ("DEBUG", "SLEEP", 0.01)])
            client.send("EXEC")
            for _ in range(5):
                client.send_raw(encode("GET", "large") + encode("BLPOP", "q", 0.001))
            client.send("ECHO", turn)
            replies = [client.read().plain() for _ in range(12)]
            assert (replies[0], replies[-1]) == (["OK", "OK"], b"%d" % turn)


def test_subscribers_of_all_workers_get_messages_sent_on_the_main_worker(nodes: Nodes):
    """Those of the main worker itself were not woken, then or later."""
    node = nodes.banyan(threads=4)
    subscribers, publishers = clients_of_all_workers(node), clients_of_all_workers(node)
    for client in subscribers:
        client.call("SUBSCRIBE", "ch")
    for turn, publisher in enumerate(publishers):
        publisher.pipeline([("MULTI",), ("PUBLISH", "ch", turn), ("CONFIG", "SET", "timeout", 0),
                            ("EXEC",)])
        for client in subscribers:
            assert client.read().plain() == [b"message", b"ch", b"%d" % turn]


def test_a_message_is_heard_though_another_subscriber_is_killed_behind_it(nodes: Nodes):
    """In one transaction: what lay in the killed client's inbox was taken for all there is."""
    node = nodes.banyan(threads=4)
    hearing = clients_of_all_workers(node)
    for client in hearing:
        client.call("SUBSCRIBE", "ch")
    for publisher in clients_of_all_workers(node):
        for _ in range(4):  # one of them lives on each worker
            victim = node.client()
            number = victim.call("CLIENT", "ID")
            victim.call("SUBSCRIBE", "ch")
            publisher.pipeline([("MULTI",), ("PUBLISH", "ch", number),
                                ("CLIENT", "KILL", "ID", number), ("EXEC",)])
            for client in hearing:
                assert client.read().plain() == [b"message", b"ch", b"%d" % number]
            victim.close()


def test_a_key_behind_a_slow_command_lives_its_full_time(nodes: Nodes):
    """It was given an expiry at the time when its worker had woken, though that had to wait."""
    node = nodes.banyan(threads=4, enable_debug_command="yes")
    mine, others = node.client(), clients_of_all_workers(node)
    slow = [("MULTI",), ("DEBUG", "SLEEP", 1), ("EXEC",)]  # alone on the node
    fresh = [("SET", "k", "v", "PX", 10000), ("PEXPIRETIME", "k"), ("TIME",)]
    mine.send_raw(b"".join(encode(*command) for command in slow + fresh))
    for client in others:
        client.send_raw(b"".join(encode(*command) for command in fresh))
    for client in (mine, *others):
        replies = [client.read().plain() for _ in range(6 if client is mine else 3)]
        expiry, (seconds, us) = replies[-2:]
        lives_ms = expiry - int(seconds) * 1000 - int(us) // 1000
        assert 9500 < lives_ms <= 10000, f"{lives_ms} ms of 10000 are left"


def test_an_expired_key_does_not_reappear(nodes: Nodes):
    """Workers had clocks of their own: one found a key expired, another found it later."""
    node = nodes.banyan(threads=4)
    clients = clients_of_all_workers(node)
    names = [f"k{n}" for n in range(20)]  # so many are read beside other workers
    done = threading.Event()

    def keep_busy(client: Client) -> None:
        while not done.is_set():
            client.pipeline([("MGET", *names)] * 200)

    def look() -> None:
        try:
            for turn in seeds_for_test(ROUNDS * 5, least=ROUNDS):
                clients[0].pipeline([("SET", name, turn, "PX", 3) for name in names])
                gone = 0
                while gone < len(clients):
                    found = any(clients[gone].call("MGET", *names))
                    assert not (found and gone), "it was gone"
                    gone += not found
        finally:
            done.set()

    meanwhile(look, *(lambda c=c: keep_busy(c) for c in clients_of_all_workers(node)))


def test_late_replies_obey_the_mode_in_which_they_were_asked_for(nodes: Nodes):
    node = nodes.banyan(threads=4)
    for client in clients_of_all_workers(node):
        client.send_raw(b"CLIENT REPLY OFF\r\nWAIT 0 0\r\nCONFIG SET timeout 0\r\n"
                        b"CLIENT REPLY ON\r\nCLIENT REPLY SKIP\r\nWAIT 0 0\r\nPING\r\n")
        assert [client.read().plain() for _ in range(2)] == ["OK", "PONG"]
