"""banyan-relay: every change, in its order, through the deaths of every part."""
import json
import os
import random
from collections import Counter
from collections.abc import Callable
from pathlib import Path
from subprocess import run

from devkit.group import NAME, Group
from lib.digest import content
from lib.kafka import Brokers
from lib.load import Writer, fill, fill_filters, fill_types
from lib.nodes import Node, Nodes, Skip, server_path
from lib.ports import free_ports
from lib.relay import Relay, changes_in, strings_after, values_after
from lib.wait import wait_until


def strings_of(node: Node) -> dict[tuple[int, str], str]:
    with node.client() as client:
        return {(database, key.decode()): value.decode()
                for database, key, kind, value, *_ in content(client)}


def lines_of(file: Path) -> list[str]:
    return file.read_text().splitlines()


def check_file(nodes: Nodes, source: Node) -> None:
    file = nodes.folder / "changes.json"
    with Relay(nodes, f"redis://{source.address}", str(file)) as relay, Writer(source) as writer:
        wait_until(Path(f"{file}.position").read_text, "it has noted the end of the snapshot", 30)
        for _ in range(5):
            lines = len(writer.acknowledged)
            size = file.stat().st_size if file.exists() else 0
            wait_until(lambda: file.exists() and file.stat().st_size > size + 20_000,
                       "changes arrive", 30)
            wait_until(lambda: len(writer.acknowledged) > lines, "writes go on")
            relay.kill()
            relay.start()
        writer.stop()
        wait_until(lambda: strings_after(changes_in(lines_of(file))) == strings_of(source),
                   "the file leads to the data of the server", 30)
        assert relay.stop() == 0, relay.log()
    assert relay.log().count("a snapshot begins") == 1, relay.log()


def test_a_file_gets_every_change_though_the_relay_is_killed(nodes: Nodes):
    check_file(nodes, nodes.banyan(repl_diskless_sync_delay=0))


def test_a_file_gets_every_change_of_a_redis(nodes: Nodes):
    check_file(nodes, nodes.redis(repl_diskless_sync_delay=0))


def is_copy(source: Node, target: Node) -> bool:
    """Apart from the key in which the relay keeps its position."""
    with source.client() as ours, target.client() as theirs:
        return content(ours) == [row for row in content(theirs) if row[1] != b"banyan-relay:1"]


def check_copy(nodes: Nodes, source: Node, target: Node) -> None:
    """No change takes effect twice: INCR is among them."""
    fill(source)
    fill_types(source)
    target.call("SET", "old", "data")
    cutter = nodes.cutter(target)
    with Relay(nodes, f"redis://{source.address}", f"redis://127.0.0.1:{cutter.port}",
               "--flush") as relay, Writer(source) as writer:
        for step in range(6):
            count = int(target.call("GET", "count") or 0)
            wait_until(lambda: int(target.call("GET", "count") or 0) > count + 100,
                       f"changes arrive\n{relay.log()}", 30)
            if step % 2:
                relay.kill()
                relay.start()
            else:
                cutter.cut()
        writer.stop()
        wait_until(lambda: is_copy(source, target), f"both hold the same\n{relay.log()}", 30)


def test_a_redis_gets_every_change_once(nodes: Nodes):
    check_copy(nodes, nodes.redis(repl_diskless_sync_delay=0), nodes.redis())


def test_a_server_of_ours_gets_every_change_once(nodes: Nodes):
    check_copy(nodes, nodes.banyan(repl_diskless_sync_delay=0), nodes.banyan())


def test_a_copy_is_whole_though_any_part_is_killed(nodes: Nodes):
    always = {"appendonly": "yes", "appendfsync": "always", "repl_diskless_sync_delay": 0}
    source, target = nodes.banyan(**always), nodes.banyan(**always)
    chance = random.Random(1)
    killed = Counter[str]()
    with Relay(nodes, f"redis://{source.address}", f"redis://{target.address}",
               "--flush") as relay, Writer(source) as writer:
        for _ in range(50 if os.environ.get("BANYAN_SOAK") else 6):
            count = len(writer.acknowledged)
            wait_until(lambda: len(writer.acknowledged) > count + 50 and
                       target.call("DBSIZE") > 50, f"changes arrive\n{relay.log()}", 30)
            part = chance.choice([source, target, relay])
            killed["relay" if part is relay else part.folder.name] += 1
            part.kill()
            part.start()
        writer.stop()
        wait_until(lambda: is_copy(source, target), f"both hold the same\n{relay.log()}", 30)
    assert not writer.missing(target, writer.acknowledged), killed
    print(f"{len(writer.acknowledged)} writes, killed: {dict(killed)}")


def reaches(position: Path, offset: int) -> Callable[[], bool]:
    """Whether the relay has noted that it is so far: "id offset database"."""
    return lambda: int(position.read_text().split()[1]) >= offset


def test_kafka_gets_every_change_though_all_brokers_are_gone_for_a_while(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    position = nodes.folder / "position"
    with Brokers() as brokers, Writer(source, every_s=0.001) as writer:
        brokers.create("changes")
        with Relay(nodes, f"redis://{source.address}", f"kafka://{brokers.addresses}/changes",
                   "--position", str(position)) as relay:
            for step in range(4):
                before = position.read_text() if position.exists() else ""
                wait_until(lambda: position.exists() and position.read_text() != before,
                           f"messages are delivered\n{relay.log()}", 60)
                if step % 2:
                    relay.kill()
                    relay.start()
                else:
                    brokers.set_up(False)
                    written = len(writer.acknowledged)
                    wait_until(lambda: len(writer.acknowledged) > written + 50, "writes", 20)
                    brokers.set_up(True)
            writer.stop()
            wait_until(reaches(position, source.offset()), relay.log, 60)
        messages = brokers.read("changes")
    assert ("count", "INCR") in {(key, json.loads(text).get("command", [""])[0].upper())
                                 for key, text in messages}, "messages have their keys"
    assert strings_after(changes_in([text for _, text in messages])) == strings_of(source)


def check_failover(nodes: Nodes, *words: str) -> None:
    group = Group(nodes.folder)
    group.configure(free_ports(3), down_after_ms=500)
    file = nodes.folder / "changes.json"
    try:
        group.start(server_path())
        sentinels = ",".join(f"127.0.0.1:{sentinel.port}" for sentinel in group.sentinels)
        old = group.nodes[0]
        with Relay(nodes, f"redis+sentinel://{sentinels}/{NAME}", str(file), *words) as relay:
            assert old.ask(lambda client: client.call("SET", "before", "1")) == "OK"
            wait_until(lambda: all(node.ask(lambda client: client.call("GET", "before")) == b"1"
                                   for node in group.nodes[1:]), "the replicas have it", 20)
            wait_until(lambda: "the snapshot is complete" in relay.log(), relay.log, 20)
            wait_until(lambda: file.exists() and "before" in file.read_text(), relay.log, 20)
            old.stop(how=9)

            wait_until(lambda: any(node.ask(lambda client: client.call("SET", "after", "1")) == "OK"
                                   for node in group.nodes[1:]), "a new primary takes writes", 20)
            wait_until(lambda: "after" in file.read_text(), relay.log, 20)
            assert relay.log().count("a snapshot begins") == 1, relay.log()
    finally:
        for member in reversed(group.members):
            member.stop(how=9)


def test_it_goes_on_with_the_new_primary(nodes: Nodes):
    check_failover(nodes)


def test_values_come_from_the_new_primary(nodes: Nodes):
    check_failover(nodes, "--values")


def test_only_what_is_asked_for(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    file = nodes.folder / "changes.json"
    source.call("MSET", "user:1", "a", "other:1", "a")
    with Relay(nodes, f"redis://{source.address}", str(file), "--key", "user:*", "--database", "0"):
        wait_until(lambda: file.exists() and "end" in file.read_text(), "the snapshot", 20)
        with source.client() as client:
            client.call("SET", "other:2", "b")
            client.call("MULTI")
            client.call("SET", "other:3", "b")
            client.call("SET", "user:3", b"\xff")
            client.call("EXEC")
            client.call("SELECT", 1)
            client.call("SET", "user:4", "b")
            client.call("SELECT", 0)
            client.call("FLUSHALL")
            assert client.call("WAIT", 1, 50) == 0, "a relay is no copy of the data"
        wait_until(lambda: "FLUSHALL" in file.read_text().upper(), "all changes", 20)
    lines = changes_in(lines_of(file))
    assert [line["key"] for line in lines if "key" in line] == ["user:1"]
    commands = [line for line in lines if "offset" in line and "snapshot" not in line]
    assert commands[0]["transaction"] == [
        {"db": 0, "command": ["SET", "user:3", {"hex": "ff"}]}], commands
    assert [word.upper() for word in commands[1]["command"]] == ["FLUSHALL"]
    assert len(commands) == 2


def test_a_half_written_line_is_dropped(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    file = nodes.folder / "changes.json"
    file.write_text('{"offset":1,"db":0,"command":["SET","a","b"]}\n{"offset":2,"db"')
    with Relay(nodes, f"redis://{source.address}", str(file)):
        wait_until(lambda: '"end"' in file.read_text(), "a snapshot", 20)
    assert [json.loads(line) for line in file.read_text().splitlines()][1] == {"snapshot": "begin"}


def test_it_goes_on_when_a_full_disk_has_room_again(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0, threads=4)
    disk = nodes.folder / "disk"
    disk.mkdir()
    if os.getuid() != 0 or run(["mount", "-t", "tmpfs", "-o", "size=1m", "tmpfs", disk]).returncode:
        raise Skip("needs a file system of its own")
    try:
        file = disk / "changes.json"
        with Relay(nodes, f"redis://{source.address}", str(file)) as relay, \
                Writer(source, value_bytes=500) as writer:
            wait_until(lambda: "No space left" in relay.log(), "the disk is full", 60)
            # Each further attempt leaves a part of a line for a moment.
            wait_until(lambda: json.loads(lines_of(file)[-1]), "the last line is whole")
            run(["mount", "-o", "remount,size=200m", disk], check=True)
            writer.stop()
            wait_until(lambda: strings_after(changes_in(lines_of(file))) == strings_of(source),
                       relay.log, 60)
    finally:
        run(["umount", "--lazy", disk], check=True)


def test_a_pipe_that_is_closed_ends_it(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    pipe = nodes.folder / "pipe"
    os.mkfifo(pipe)
    with Relay(nodes, f"redis://{source.address}", str(pipe), "--position", "") as relay:
        with open(pipe) as reader:
            assert reader.readline() == '{"snapshot":"begin"}\n'
        source.call("SET", "a", "b")
        wait_until(lambda: source.call("SET", "a", "b") and relay.process.poll() is not None,
                   "it ends", 20)
        assert relay.process.returncode == 1 and "Broken pipe" in relay.log(), relay.log()


def test_wrong_arguments_are_explained(nodes: Nodes):
    for words, error in ((["redis://a"], "expected a source"),
                         (["redis://a", "redis+cluster://b"], "not a target"),
                         (["redis://a", "f", "--verify"], "needs a server"),
                         (["redis://a", "f", "--key"], "--key needs a value"),
                         (["redis://a", "f", "--colour", "red"], "unknown argument '--colour'"),
                         (["redis://127.0.0.1:1", str(Path("/absent/f"))], "No such file")):
        relay = Relay(nodes, *words).start()
        assert relay.process.wait(20) in (1, 2) and error in relay.log(), relay.log()


def all_lines(file: Path) -> list[dict]:
    """Of --values: nothing has to be left out but what a later snapshot replaces."""
    lines = [json.loads(line) for line in lines_of(file)]
    begins = [at for at, line in enumerate(lines) if line.get("snapshot") == "begin"]
    return [line for line in lines[begins[-1]:] if "snapshot" not in line]


def held_by(nodes: Nodes, source: Node) -> dict:
    """All data, as the snapshot of a new relay has them."""
    file = nodes.folder / f"snapshot{len(list(nodes.folder.glob('snapshot*')))}.json"
    with Relay(nodes, f"redis://{source.address}", str(file)) as relay:
        wait_until(lambda: file.exists() and '"end"' in file.read_text(), relay.log, 30)
    return values_after(all_lines(file))


def check_values(nodes: Nodes, source: Node) -> None:
    file = nodes.folder / "values.json"
    position = Path(f"{file}.position")
    with Relay(nodes, f"redis://{source.address}", str(file), "--values") as relay:
        wait_until(position.exists, relay.log, 20)
        with Writer(source) as writer:
            fill(source)
            fill_types(source)
            for _ in range(3):
                before = position.read_text()
                wait_until(lambda: position.read_text() != before, relay.log, 30)
                relay.kill()
                relay.start()
            writer.stop()
        with source.client() as client:
            replies = client.pipeline([
                ("SELECT", 0), ("DEL", "count"), ("SET", "short", "life", "PX", 50),
                ("MSET", "a", 1, "b", 2), ("RENAME", "a", "c"), ("MOVE", "c", 5),
                ("COPY", "b", "copy", "DB", 6), ("SORT", "types1:intset150", "STORE", "sorted"),
                ("SUNIONSTORE", "union", "types1:set5", "types1:intset5"),
                ("PERSIST", "types1:list5"), ("SELECT", 9), ("FLUSHDB",), ("SET", "new", b"\xff")])
            assert not any(isinstance(reply, Exception) for reply in replies), replies
        wait_until(lambda: source.call("EXISTS", "short") == 0, "it expires")
        source.call("SET", "last", "1")
        wait_until(lambda: '"last"' in file.read_text()
                   and values_after(all_lines(file)) == held_by(nodes, source),
                   relay.log, 40)
    assert relay.log().count("a snapshot begins") == 1, relay.log()


def test_values_of_all_types_take_the_place_of_commands(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0, repl_backlog_size="50mb", threads=4)
    with source.client() as client:
        fill_filters(client, "filter:")
    check_values(nodes, source)


def test_values_of_a_redis(nodes: Nodes):
    check_values(nodes, nodes.redis(repl_diskless_sync_delay=0, repl_backlog_size="50mb"))


def test_values_after_databases_were_swapped(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    file = nodes.folder / "values.json"
    with Relay(nodes, f"redis://{source.address}", str(file), "--values") as relay:
        wait_until(lambda: file.exists() and '"end"' in file.read_text(), relay.log, 20)
        with source.client() as client:
            client.pipeline([("SET", "a", "0"), ("SELECT", 1), ("SET", "a", "1"), ("SWAPDB", 0, 1)])
        wait_until(lambda: relay.log().count("a snapshot begins") > 1, relay.log, 20)
        wait_until(lambda: values_after(all_lines(file)) == held_by(nodes, source), relay.log, 20)
        assert relay.log().count("a snapshot begins") == 2, relay.log()


def test_values_wait_for_a_server_that_does_not_answer(nodes: Nodes):
    """And a key that changes often meanwhile comes once."""
    source = nodes.banyan(repl_diskless_sync_delay=0)
    file = nodes.folder / "values.json"
    source.call("ACL", "SETUSER", "relay", "on", ">secret", "+@all", "~*", "&*", "-dump")
    with Relay(nodes, f"redis://relay:secret@{source.address}", str(file), "--values",
               "--key", "user:*") as relay:
        wait_until(lambda: file.exists() and '"end"' in file.read_text(), relay.log, 20)
        source.call("MSET", "user:1", "a", "other", "a")
        wait_until(lambda: "NOPERM" in relay.log(), relay.log, 20)
        for number in range(100):
            source.call("SET", "user:2", number)
        source.call("ACL", "SETUSER", "relay", "+dump")
        wait_until(lambda: '"user:2"' in file.read_text(), relay.log, 20)
    lines = [(line["key"], line["value"]) for line in all_lines(file)]
    assert lines == [("user:1", "a"), ("user:2", "99")], lines


def test_kafka_gets_values(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0)
    position = nodes.folder / "position"
    with Brokers() as brokers:
        brokers.create("values")
        with Relay(nodes, f"redis://{source.address}", f"kafka://{brokers.addresses}/values",
                   "--values", "--position", str(position)) as relay:
            wait_until(position.exists, relay.log, 60)
            source.call("HSET", "user", "name", b"\xff")
            wait_until(reaches(position, source.offset()), relay.log, 60)
        key, text = brokers.read("values")[-1]
    message = json.loads(text)
    assert key == "user" and message.pop("offset") <= source.offset()
    assert message == {"db": 0, "key": "user", "type": "hash", "value": [["name", {"hex": "ff"}]]}


test_values_of_all_types_take_the_place_of_commands.limit_s = 150
test_values_of_a_redis.limit_s = 150
test_kafka_gets_values.limit_s = 150
test_kafka_gets_every_change_though_all_brokers_are_gone_for_a_while.limit_s = 200


def test_an_older_redis_gets_what_a_server_of_ours_has(nodes: Nodes):
    check_copy(nodes, nodes.banyan(repl_diskless_sync_delay=0, threads=4), nodes.redis())
