#!/usr/bin/env python3
"""What trouble costs the other clients of banyan-proxy: idle clients, one that does not read, a
server that does not answer, a changed file, and a new process.

A prober asks for a key a thousand times a second, as in pauses.py. During a reload and a
replacement, four more clients write without a pause, and their errors are counted."""
import os
import signal
import sys
import threading
import time
from collections.abc import Callable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
sys.path.insert(0, str(ROOT / "tests"))

from lib.nodes import Node, Nodes
from lib.proxy import proxy_path
from lib.resp import Client, ReplyError, encode, info
from lib.twemproxy import Twemproxy
from lib.wait import wait_until
from pauses import during

IDLE, CHANGES, SECONDS = 10_000, 10, 3


class Proxy(Twemproxy):
    """Before a ring of two servers."""

    def __init__(self, folder: Path, servers: list[Node]):
        self.text = "a:\n  listen: PORT1\n  redis: true\n  servers:\n" + "".join(
            f"   - {server.address}:1\n" for server in servers)
        super().__init__(proxy_path(), folder, self.text)
        self.port = self.ports["PORT1"]

    def pid(self) -> int:
        with self.client() as client:
            return int(info(client, "server")["process_id"])

    def resident_kib(self) -> int:
        return int(Path(f"/proc/{self.pid()}/statm").read_text().split()[1]) * 4

    def reload(self, number: int) -> None:
        self.write(self.text + f"  timeout: {5000 + number}\n")
        self.hang_up()

    def replace(self, _: int) -> None:
        before = self.pid()
        os.kill(before, signal.SIGUSR1)
        wait_until(lambda: self.pid() != before, "the new process serves")


def under_load(proxy: Proxy, change: Callable[[int], None]) -> None:
    is_over, errors = threading.Event(), []

    def write(number: int) -> None:
        with proxy.client() as client:
            while not is_over.is_set():
                try:
                    client.call("INCR", f"n{number}")
                except (OSError, ReplyError) as error:
                    return errors.append(error)

    writers = [threading.Thread(target=write, args=(number,)) for number in range(4)]
    for writer in writers:
        writer.start()
    for number in range(CHANGES):
        change(number)
        time.sleep(SECONDS / CHANGES)
    is_over.set()
    for writer in writers:
        writer.join()
    print(f"{len(errors)} errors", *errors)


def measure(proxy: Proxy, servers: list[Node]) -> None:
    def watch(scenario: str, work: Callable[[], object] = lambda: time.sleep(SECONDS)) -> None:
        during(proxy, "proxy", scenario, work)

    keys = [f"{number}:big" for number in range(100)]
    for key in ("probed", *keys):
        proxy.client().call("SET", key, "v" if key == "probed" else "v" * 10_000)
    watch("quiet")
    before = proxy.resident_kib()
    idle = [proxy.client() for _ in range(IDLE)]
    for client in idle:
        client.call("GET", "probed")
    print(f"an idle client takes {(proxy.resident_kib() - before) / IDLE:.2f} KiB")
    watch(f"{IDLE} idle clients")
    for client in idle:
        client.close()
    with proxy.client() as deaf:
        deaf.send_raw(b"".join(encode("GET", key) for key in keys) * 100)
        time.sleep(0.5)
        watch("a client does not read")
    other = next(server for server in servers if not server.call("EXISTS", "probed"))
    other.pause()
    waiting: list[Client] = [proxy.client() for _ in range(100)]
    for client in waiting:
        client.send_raw(b"".join(encode("EXISTS", key) for key in keys))
    time.sleep(0.5)
    watch("a server is frozen")
    other.resume()
    for client in waiting:
        client.read_exactly(len(b":1\r\n") * len(keys))
        client.close()
    watch(f"{CHANGES} reloads", lambda: under_load(proxy, proxy.reload))
    watch(f"{CHANGES} new processes", lambda: under_load(proxy, proxy.replace))


def main() -> None:
    nodes = Nodes()
    try:
        servers = [nodes.redis() for _ in range(2)]
        measure(Proxy(nodes.folder / "proxy", servers), servers)
    finally:
        nodes.close()  # the proxy's successors, too


if __name__ == "__main__":
    main()
