"""A primary, two replicas and three Sentinels on this machine, each with a folder of its own.

Their roles change while they run: the nodes have numbers, and INFO says their roles."""
import os
import signal
import subprocess
import sys
from pathlib import Path

from .common import ROOT, DevError, say

sys.path.insert(0, str(ROOT / "tests"))

from lib.resp import Client, ReplyError, info
from lib import wait

NAME = "mymaster"  # of the group, as clients ask Sentinels for it
SENTINELS_ABOVE = 10000  # their ports, counted from those of the nodes
LEASE_MS = 1000


def wait_until(condition, what: str, within_s: float, every_s: float = 0.01) -> None:
    """As in tests, but a timeout is reported in one sentence."""
    try:
        wait.wait_until(condition, what, within_s, every_s)
    except AssertionError as late:
        raise DevError(str(late)) from None


class Member:
    """One server: its folder, and its process if there is one."""

    def __init__(self, folder: Path, is_sentinel: bool = False):
        self.folder, self.name, self.is_sentinel = folder, folder.name, is_sentinel
        self.file = folder / ("sentinel.conf" if is_sentinel else "banyan.conf")

    @property
    def port(self) -> int:
        return int((self.folder / "port").read_text())

    @property
    def address(self) -> str:
        return f"127.0.0.1:{self.port}"

    def pid(self) -> int | None:
        """The process we started, if it still runs; a pid that something else has got by now does
        not count."""
        try:
            pid = int((self.folder / "pid").read_text())
            words = Path(f"/proc/{pid}/cmdline").read_bytes()
            state = Path(f"/proc/{pid}/stat").read_text().rpartition(")")[2].split()[0]
        except (OSError, ValueError):
            return None
        # Some servers rewrite their command line to "NAME ADDRESS:PORT".
        ours = str(self.folder).encode() in words or f":{self.port}".encode() in words
        return pid if ours and state != "Z" else None

    def configure(self, port: int, lines: list[str]) -> None:
        """Servers rewrite these files themselves, when roles change."""
        self.folder.mkdir(parents=True, exist_ok=True)
        self.file.write_text("\n".join([f"port {port}", f'dir "{self.folder}"', *lines, ""]))
        (self.folder / "port").write_text(str(port))

    def set_lease(self, program: Path) -> None:
        """A primary that is cut off is to stop taking writes; only our servers can, and others do
        not start with such a line."""
        lines = [line for line in self.file.read_text().splitlines()
                 if not line.startswith("primary-lease ")]
        if program.name.startswith("banyan"):
            lines.append(f"primary-lease {LEASE_MS}")
        self.file.write_text("\n".join([*lines, ""]))

    def words(self, program: Path) -> list[str]:
        return [str(program), str(self.file)] + (["--sentinel"] if self.is_sentinel else [])

    def start(self, program: Path) -> None:
        with open(self.folder / "server.log", "a") as log:
            begun = log.tell()
            process = subprocess.Popen(self.words(program), cwd=self.folder, stdout=log,
                                       stdin=subprocess.DEVNULL, stderr=subprocess.STDOUT,
                                       start_new_session=True)
        (self.folder / "pid").write_text(str(process.pid))

        def answers() -> bool:
            if process.poll() is not None:
                said = (self.folder / "server.log").read_bytes()[begun:].decode(errors="replace")
                last = "\n".join(said.splitlines()[-3:])
                raise DevError(f"{self.name} ended with {process.returncode}:\n{last}")
            told = self.ask(lambda client: info(client, "server")["process_id"])
            return told == str(process.pid)  # not another server on this port

        wait_until(answers, f"{self.name} answers on port {self.port}", within_s=20)

    def ask(self, question):
        """What `question` gets from a client of it; None while it does not answer."""
        try:
            with Client(self.port, timeout_s=3) as client:
                return question(client)
        except (OSError, ReplyError, KeyError, ValueError):
            return None

    def replication(self) -> dict[str, str] | None:
        return self.ask(lambda client: info(client, "replication"))

    def watched(self) -> dict[str, str] | None:
        """What a Sentinel knows of the primary."""
        flat = self.ask(lambda client: client.call("SENTINEL", "MASTER", NAME))
        words = [word.decode() for word in flat or []]
        return dict(zip(words[::2], words[1::2])) or None

    def count_linked_replicas(self) -> int:
        """Those that a Sentinel has seen with a link to their primary."""
        replicas = self.ask(lambda client: client.call("SENTINEL", "REPLICAS", NAME)) or []
        return sum(dict(zip(flat[::2], flat[1::2])).get(b"master-link-status") == b"ok"
                   for flat in replicas)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int | None:
        """Returns the pid of what ran."""
        if (pid := self.pid()) is not None:
            os.kill(pid, how)
            wait_until(lambda: self.pid() is None, f"{self.name} (pid {pid}) ends", within_s=60)
        (self.folder / "pid").unlink(missing_ok=True)
        return pid


class Group:
    def __init__(self, folder: Path):
        self.nodes = [Member(folder / f"node{number}") for number in (1, 2, 3)]
        self.sentinels = [Member(folder / f"sentinel{number}", True) for number in (1, 2, 3)]
        self.members = self.nodes + self.sentinels
        self.has_quorum = False  # writes are answered when a majority has them
        self.host = "127.0.0.1"  # by which its members name each other

    def ports(self, base: int) -> dict[Member, int]:
        return {member: base + index % 3 + SENTINELS_ABOVE * member.is_sentinel
                for index, member in enumerate(self.members)}

    def configure(self, base: int, down_after_ms: int, settings: list[str] = [],
                  reached_at: int | None = None) -> None:
        """The last primary leads again. `reached_at`: the port at which others find it."""
        first = next((node for node in self.nodes
                      if node.file.exists() and "\nreplicaof" not in node.file.read_text()),
                     self.nodes[0])
        ports = self.ports(base)
        at = reached_at or ports[first]
        if self.has_quorum:
            voters = [f"{self.host}:{at if node is first else ports[node]}" for node in self.nodes]
            settings = [*settings, "repl-ack-mode quorum", f"repl-voters {' '.join(voters)}"]
        for node in self.nodes:
            role = [] if node is first else [f"replicaof {self.host} {at}"]
            node.configure(ports[node], settings + role)
        if reached_at:
            first.configure(ports[first], [*settings, f"replica-announce-port {reached_at}"])
        for sentinel in self.sentinels:
            sentinel.configure(ports[sentinel], [
                f"sentinel monitor {NAME} {self.host} {at} 2",
                f"sentinel down-after-milliseconds {NAME} {down_after_ms}",
                f"sentinel failover-timeout {NAME} 20000",
                *(f"sentinel known-replica {NAME} {self.host} {ports[node]}"
                  for node in self.nodes if node is not first)])

    def start(self, program: Path) -> None:
        """Starts those that do not run, and waits until all is well."""
        for member in self.members:
            if member.pid() is None:
                if not member.is_sentinel:
                    member.set_lease(program)
                member.start(program)
        self.wait(self.in_step, "both replicas are in step")
        self.wait(self.is_well, "the Sentinels know the group")

    def wait(self, condition, what: str) -> None:
        try:
            wait_until(condition, what, within_s=60, every_s=0.05)
        except DevError as late:
            self.report()
            raise DevError(f"{late}; the logs are in {self.nodes[0].folder.parent}") from None

    def in_step(self) -> bool:
        """Both links are up and all replicas are at the primary's offset."""
        states = [node.replication() for node in self.nodes]
        if None in states:
            return False
        links = sorted(state.get("master_link_status", "") for state in states)
        return links == ["", "up", "up"] and len({s["master_repl_offset"] for s in states}) == 1

    def is_well(self) -> bool:
        """The servers are in step. Every Sentinel knows the other Sentinels, a working primary,
        and two replicas that have a link to it."""
        seen = [sentinel.watched() for sentinel in self.sentinels]
        return None not in seen and self.in_step() and all(
            each["flags"] == "master" and int(each["num-slaves"]) >= 2
            and int(each["num-other-sentinels"]) >= 2 for each in seen
        ) and all(sentinel.count_linked_replicas() >= 2 for sentinel in self.sentinels)

    def report(self) -> bool:
        """Prints a line for each member. Whether all do their work."""
        say(f"{'':<9} {'port':>5} {'pid':>7}  {'role':<8} {'link':<5} {'offset':>10} {'lag':>6}")
        states = {node: node.replication() if node.pid() else None for node in self.nodes}
        heads = [int(state["master_repl_offset"]) for state in states.values()
                 if state and state["role"] == "master"]
        fine = len(heads) == 1
        for node, state in states.items():
            if state is None:
                say(absent(node))
                fine = False
                continue
            role = {"master": "primary", "slave": "replica"}[state["role"]]
            link = state.get("master_link_status", "-")
            offset = int(state.get("slave_repl_offset", state["master_repl_offset"]))
            lag = str(max(0, max(heads) - offset)) if heads else "?"
            fine = fine and link != "down"
            say(f"{node.name:<9} {node.port:>5} {node.pid():>7}  {role:<8} {link:<5} "
                f"{offset:>10} {lag:>6}")
        for sentinel in self.sentinels:
            seen = sentinel.watched() if sentinel.pid() else None
            say(f"{sentinel.name:<9} {sentinel.port:>5} {sentinel.pid():>7}  names "
                f"{seen['ip']}:{seen['port']}, {seen['flags'].replace('master', 'primary')}"
                if seen else absent(sentinel))
            fine = fine and seen is not None
        return fine


def absent(member: Member) -> str:
    pid = member.pid()
    return f"{member.name:<9} {'':>5} {pid or '':>7}  {'no answer' if pid else 'not running'}"
