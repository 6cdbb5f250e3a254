"""banyan-relay and its output: files that are rotated, and readers that are slow or crash."""
import fcntl
import json
import os
import socket
import struct
import subprocess
import termios
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager
from pathlib import Path

from lib.nodes import Node, Nodes
from lib.relay import Relay, changes_in, relay_path
from lib.wait import wait_until


def keys_set_in(text: str) -> list[str]:
    """As a consumer sees them that skips the offsets which it has passed."""
    return [line["command"][1] for line in changes_in(text.splitlines()) if "command" in line]


def set_and_wait(source: Node, relay: Relay, file: Path, key: str) -> None:
    source.call("SET", key, 1)
    wait_until(lambda: f'"{key}","1"]}}\n' in file.read_text(), relay.log, 40)


@contextmanager
def relay_to_file(nodes: Nodes) -> Iterator[tuple[Node, Relay, Path]]:
    source = nodes.banyan(repl_diskless_sync_delay=0)
    file = nodes.folder / "changes.json"
    with Relay(nodes, f"redis://{source.address}", str(file)) as relay:
        wait_until(lambda: '"end"' in file.read_text(), relay.log, 40)
        yield source, relay, file


def test_a_file_that_is_renamed_under_load_loses_nothing(nodes: Nodes):
    keys: list[str] = []
    with relay_to_file(nodes) as (source, relay, file), source.client() as client:
        for turn in range(10):
            keys += [f"key{turn}:{n}" for n in range(500)]
            client.pipeline([("SET", key, 1) for key in keys[-500:]])
            file.rename(f"{file}.{turn}")
            if turn % 2:
                file.touch()  # as logrotate's option create does
            keys.append(f"last{turn}")
            set_and_wait(source, relay, file, keys[-1])
    text = "".join(Path(f"{file}.{turn}").read_text() for turn in range(10)) + file.read_text()
    assert [json.loads(line)["command"][1] for line in text.splitlines()[2:]] == keys


def test_a_deleted_file_is_made_again_without_a_change(nodes: Nodes):
    with relay_to_file(nodes) as (source, relay, file):
        source.call("CONFIG", "SET", "repl-ping-replica-period", 1)
        file.unlink()
        wait_until(file.exists, relay.log, 40)
        set_and_wait(source, relay, file, "after")


def test_lines_between_a_copy_and_the_truncation_come_again(nodes: Nodes):
    with relay_to_file(nodes) as (source, relay, file):
        for turn, size in enumerate((0, 0, 10)):
            set_and_wait(source, relay, file, f"before{turn}")
            copy, began = file.read_text(), time.monotonic()
            set_and_wait(source, relay, file, f"between{turn}")
            os.truncate(file, size)
            is_in_time = time.monotonic() - began < 10  # The relay keeps lines for so long.
            set_and_wait(source, relay, file, f"after{turn}")
            found = keys_set_in(copy + file.read_text())
            assert found[-3:] == [f"before{turn}", f"between{turn}", f"after{turn}"] \
                or not is_in_time, found


@contextmanager
def relay_to_output(nodes: Nodes, source: Node, output: int, *words: str) -> Iterator[Relay]:
    """A relay whose standard output is this descriptor, which is closed here."""
    relay = Relay(nodes)
    with open(relay.log_path, "a") as log:
        relay.process = subprocess.Popen([relay_path(), f"redis://{source.address}", "-", *words],
                                         stdin=subprocess.DEVNULL, stdout=output, stderr=log)
    os.close(output)
    try:
        yield relay
    finally:
        relay.kill()


def read_until(reader: int, text: str, relay: Relay) -> str:
    os.set_blocking(reader, False)
    got = bytearray()

    def has_come() -> bool:
        got.extend(os.read(reader, 1 << 20))
        return text.encode() in got and got.endswith(b"\n")
    wait_until(has_come, relay.log, 40)
    return got.decode()


def unread(reader: int) -> int:
    return struct.unpack("i", fcntl.ioctl(reader, termios.FIONREAD, bytes(4)))[0]


def check_crashing_reader(nodes: Nodes, make_pipe: Callable[[], tuple[int, int]]) -> None:
    source = nodes.banyan(repl_diskless_sync_delay=0)
    position = nodes.folder / "position"
    reader, writer = make_pipe()
    with relay_to_output(nodes, source, writer, "--position", str(position)) as relay:
        read_until(reader, '"end"', relay)
        wait_until(position.exists, relay.log, 40)
        source.call("SET", "unread", 1)
        wait_until(lambda: unread(reader), relay.log, 40)
        relay.process.terminate()  # It wants to note its position before it ends.
        os.close(reader)
        assert relay.process.wait(40) == 1, relay.log()
    reader, writer = make_pipe()
    with relay_to_output(nodes, source, writer, "--position", str(position)) as relay:
        source.call("SET", "last", 1)
        assert keys_set_in(read_until(reader, '"last"', relay)) == ["unread", "last"]
        offset = source.offset()
        wait_until(lambda: int(position.read_text().split()[1]) >= offset, relay.log, 40)
    os.close(reader)


def test_what_the_reader_of_a_pipe_has_not_taken_comes_again(nodes: Nodes):
    check_crashing_reader(nodes, os.pipe)


def test_what_the_reader_of_a_socket_has_not_taken_comes_again(nodes: Nodes):
    def make_pair() -> tuple[int, int]:
        reader, writer = socket.socketpair()
        return reader.detach(), writer.detach()
    check_crashing_reader(nodes, make_pair)


def test_it_ends_without_a_change_when_the_reader_has_gone(nodes: Nodes):
    source = nodes.banyan(repl_diskless_sync_delay=0, repl_ping_replica_period=1)
    reader, writer = os.pipe()
    with relay_to_output(nodes, source, writer) as relay:
        read_until(reader, '"end"', relay)
        os.close(reader)
        assert relay.process.wait(40) == 1 and "Broken pipe" in relay.log(), relay.log()


def check_stalled_reader(nodes: Nodes, value_bytes: int) -> None:
    """The relay waits without using the processor, and SIGTERM ends it all the same."""
    source = nodes.banyan(repl_diskless_sync_delay=0)
    source.call("SET", "key", "x" * value_bytes)
    position = nodes.folder / "position"
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    with relay_to_output(nodes, source, writer, "--position", str(position)) as relay:
        wait_until(lambda: "the snapshot is complete" in relay.log(), relay.log, 40)
        before = os.times()
        relay.process.terminate()
        assert relay.process.wait(40) == 1 and "has not accepted" in relay.log(), relay.log()
        after = os.times()
    os.close(reader)
    assert sum(after[2:4]) - sum(before[2:4]) < 2, "seconds of processor time"
    assert not position.exists()


def test_a_full_pipe_does_not_keep_it_from_ending(nodes: Nodes):
    check_stalled_reader(nodes, 2_000_000)


def test_an_unread_line_does_not_keep_it_from_ending(nodes: Nodes):
    check_stalled_reader(nodes, 1)
