#!/usr/bin/env python3
"""Runs the transcripts tests/commands/*.test against our server with one and four workers and with
all values on disk, against a reference server, and through banyan-proxy. Each file gets a new
server. Format: docs/internals/testing/transcripts.md."""
import argparse
import os
import re
import subprocess
import sys
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass, field
from pathlib import Path

TESTS = Path(__file__).resolve().parent
sys.path[:0] = [str(TESTS), str(TESTS.parent / "tools")]

from devkit import crashes
from devkit.common import CPUS, Stopwatch, Tally, failure, say, verdict
from lib import data_disk, own_network, through_proxy, transcript
from lib.cluster import make_cluster
from lib.nodes import Node, Nodes, redis_path, server_path
from lib.proxy import proxy_path, start_proxy, url_of
from lib.resp import Client, ReplyError
from lib.transcript import Case, Step, matches, put_in_order, render

WAITING, CLOSED, NOTHING = ["(waiting)"], ["(closed)"], ["(nothing)"]
SUBSCRIBERS = {b"subscribe", b"psubscribe", b"ssubscribe", b"unsubscribe", b"punsubscribe",
               b"sunsubscribe"}
UNKNOWN = ("-ERR unknown command", "-ERR unknown subcommand", "-ERR Unknown subcommand")
QUIET_S = 0.05  # how long silence must last to be taken for "no message"
PATIENCE_S = 60.0  # for a reply that is expected; it only guards against a hang


def has_shared_lua(program: str) -> bool:
    return b"liblua" in subprocess.run(["ldd", program], capture_output=True).stdout


@dataclass
class Target:
    name: str            # in reports
    family: str          # "banyan" or "redis", as directives name it
    program: str
    settings: dict = field(default_factory=dict)
    version: tuple[int, int] = (99, 0)
    behind: str = ""  # clients reach through banyan-proxy: a "server", "ring" or "cluster"

    def wants(self, step: Step) -> bool:
        for directive in step.targets:
            word, what = directive.split()
            if word == "only" and what != self.family or word == "not" and what == self.family:
                return False
            if what == "shared-lua" and has_shared_lua(self.program):
                return False
            if word == "since" and tuple(map(int, what.split("."))) > self.version:
                return False
        return True


class Session:
    """The connections of one file to one server; carries out steps."""

    def __init__(self, port: int):
        self.port = port
        self.behind: list[int] = []  # the ports of the servers, if `port` is a proxy's
        self.patience_s = PATIENCE_S
        self.connections: dict[str, Client] = {}

    def connection(self, name: str) -> Client:
        if name not in self.connections:
            self.connections[name] = Client(self.port, timeout_s=self.patience_s)
            self.connections[name].id = None
        return self.connections[name]

    def close(self) -> None:
        for client in self.connections.values():
            client.close()
        self.connections.clear()

    def carry_out(self, step: Step) -> list[str]:
        """Returns the reply's lines; empty for steps without a reply."""
        if step.kind == "?":
            self.connection(step.connection).call("HELLO", step.text.split()[-1])
        elif step.text == "reset" and step.kind == "!":
            self.close()
            self.connection("").call("FLUSHALL")
        elif step.kind == "!":
            time.sleep(int(step.text.split()[1]) / 1000)
        else:
            return self.exchange(step)
        return []

    def exchange(self, step: Step) -> list[str]:
        client = self.connection(step.connection)
        try:
            if step.expected == WAITING:
                return self.expect_waiting(client, step)
            if step.kind == "<":
                if step.expected == NOTHING and not client.has_data(QUIET_S) and not client.pushes:
                    return NOTHING
                reply = client.pushes.pop(0) if client.pushes else client.read()
            else:
                client.send(*step.words)
                is_subscriber = step.words[0].lower() in SUBSCRIBERS
                reply = client.read() if is_subscriber else client.read_reply()
            return render(reply, step.order)
        except TimeoutError:
            return WAITING
        except OSError:
            client.close()
            del self.connections[step.connection]
            return CLOSED

    def expect_waiting(self, client: Client, step: Step) -> list[str]:
        """Sends a command that blocks, and returns once the server says so itself."""
        if self.behind:
            return self.expect_waiting_behind(client, step)
        if client.id is None:
            client.id = client.call("CLIENT", "ID")
        client.send(*step.words)
        with Client(self.port) as observer:
            deadline = time.monotonic() + self.patience_s
            while time.monotonic() < deadline and not client.has_data():
                try:
                    line = observer.call("CLIENT", "LIST", "ID", client.id)
                except ReplyError:
                    return WAITING if not client.has_data(QUIET_S) else render(client.read())
                if re.search(rb" flags=\w*b", line):
                    return WAITING
                client.has_data(0.002)
        return render(client.read()) if client.has_data() else WAITING

    def expect_waiting_behind(self, client: Client, step: Step) -> list[str]:
        """The servers do not know the client: a command must wait that did not before.
        Counting is not enough, since a client of the last test may leave at the same time."""
        with ExitStack() as stack:
            observers = [stack.enter_context(Client(port)) for port in self.behind]

            def blocked() -> set[tuple]:
                return {(each, *re.findall(rb"\b(?:id|tot-cmds)=\d+", line)) for each in observers
                        for line in each.call("CLIENT", "LIST").splitlines()
                        if re.search(rb" flags=\w*b", line)}
            before, deadline = blocked(), time.monotonic() + self.patience_s
            client.send(*step.words)
            try:
                while time.monotonic() < deadline and not client.has_data(0.002):
                    if blocked() - before:
                        return WAITING
            except ReplyError:  # a script keeps the server busy
                return WAITING
        return render(client.read()) if client.has_data() else WAITING


@dataclass
class Run:
    """One file on one target."""
    path: Path
    target: Target
    rewrite: bool = False
    fixes: dict[int, tuple[int, list[str]]] = field(default_factory=dict)

    def settings(self) -> dict[str, str]:
        """`*.cluster.test` is for a node in cluster mode."""
        return {"cluster-enabled": "yes"} if ".cluster" in self.path.name else {}

    def start_behind_proxy(self, nodes: Nodes) -> tuple[Node, list[int]]:
        """The proxy, and the ports of its servers."""
        if self.target.behind == "cluster":
            servers, _ = make_cluster(nodes, 2, 0)
            words = [f"redis+cluster://{servers[0].address}"]
        else:
            servers = [nodes.start(self.target.program, {})
                       for _ in range(2 if self.target.behind == "ring" else 1)]
            servers.sort(key=lambda server: server.port)  # keys are in the same places always
            words = [*map(url_of, servers), *(["--ring", "modula:md5"] if servers[1:] else [])]
        return start_proxy(nodes, *words), [server.port for server in servers]

    def run(self) -> Tally:
        tally = Tally()
        nodes = Nodes()
        try:
            cases = transcript.parse(self.path)
            if self.target.behind:
                node, behind = self.start_behind_proxy(nodes)
            else:
                node, behind = nodes.start(self.target.program,
                                           {**self.target.settings, **self.settings()}), []
            session = Session(node.port)
            session.behind = behind
            for case in cases:
                watch = Stopwatch()
                outcome = self.run_case(case, session)
                if not outcome.skipped:
                    outcome.tests[f"{self.path.name}:{case.line + 1}"] = watch.seconds()
                tally.add(outcome)
                if not outcome.passed:
                    session.close()  # unread replies must not meet the next case
                if not node.is_running():
                    say(f"FAIL  the server died\n{nodes.logs()}")
                    break
            session.close()
            if code := node.stop():
                raise AssertionError(f"it ended with {code}\n{nodes.logs()}")
        except (OSError, AssertionError, ReplyError, transcript.TranscriptError) as error:
            tally.add(self.fail(f"{self.path.name} on {self.target.name}", str(error)))
        finally:
            crashes.print_reports(nodes.folder)
            nodes.close()
        if self.fixes:
            self.write_back()
        return tally

    def fail(self, name: str, why: str) -> Tally:
        say(f"FAIL  {name}: {why}")
        return failure(name, why, self.path.name, may_be_flaky=True)

    def run_listed(self, case: Case, session: Session) -> Tally:
        """A case that is known to go another way. It runs to its end: later ones build on it."""
        if (self.path.name, "*") in through_proxy.known(self.target.behind):
            return Tally(skipped=1)
        differs = False
        session.close()
        session.patience_s = 1
        for step in case.steps:
            if self.target.wants(step):
                actual = session.carry_out(step)
                expected = put_in_order(step.expected, step.order)
                differs = differs or step.kind not in "!?" and not matches(expected, actual)
        session.close()
        session.patience_s = PATIENCE_S
        name = f"{self.path.name}:{case.line + 1} on {self.target.name}"
        if differs:
            return Tally(passed=1)
        return self.fail(name, "it goes as without a proxy: take it out of "
                               f"{through_proxy.LIST.name}")

    def run_case(self, case: Case, session: Session) -> Tally:
        if self.target.behind and through_proxy.is_known(self.target.behind, self.path.name,
                                                         case.title):
            return self.run_listed(case, session)
        ran = False
        for step in case.steps:
            if not self.target.wants(step):
                continue
            actual = session.carry_out(step)
            if step.kind in "!?":
                continue
            expected = put_in_order(step.expected, step.order)
            if matches(expected, actual):
                ran = True
                continue
            if self.target.family == "redis" and actual[0].startswith(UNKNOWN):
                return Tally(skipped=1)  # what follows builds on a command that it lacks
            if (self.target.behind in ("ring", "cluster") and actual[0].startswith("-CROSSSLOT")
                    and self.has_keys_apart(case, step, session)):
                return Tally(skipped=1)  # and here, on one that cannot have keys on two servers
            if self.rewrite:
                self.fixes[step.line] = (len(step.expected), actual)
                continue
            return self.fail(
                f"{self.path.name}:{step.line + 1} on {self.target.name}",
                f"{case.title}\n      > {step.text}\n      expected:\n"
                + "".join(f"        {line}\n" for line in expected or ["(no line)"])
                + "      got:\n" + "\n".join(f"        {line}" for line in actual))
        return Tally(passed=1) if ran else Tally(skipped=1)

    def has_keys_apart(self, case: Case, step: Step, session: Session) -> bool:
        commands = [each.words for each in case.steps if each.line <= step.line and each.words
                    and each.connection == step.connection and self.target.wants(each)]
        return through_proxy.are_apart(commands, self.target.behind, session.behind[0])

    def write_back(self) -> None:
        lines = self.path.read_text().splitlines()
        for line, (count, actual) in sorted(self.fixes.items(), reverse=True):
            lines[line + 1:line + 1 + count] = actual
        self.path.write_text("\n".join(lines) + "\n")
        say(f"rewrote {len(self.fixes)} replies of {self.path.name}")


def untold_commands(options: argparse.Namespace) -> Tally:
    """Every command of ours has a transcript, or a line in tests/commands/untold.txt that says why
    it has none."""
    nodes = Nodes()
    try:
        listed = nodes.start(options.server, {}).call("COMMAND", "LIST")
    except ReplyError as error:
        say(f"skip  which commands have no transcript: COMMAND LIST says {error}")
        return Tally(skipped=1)
    finally:
        nodes.close()
    folder = TESTS / "commands"
    rows = [line.split(maxsplit=1) for line in (folder / "untold.txt").read_text().splitlines()]
    told = {row[0] for row in rows if row}
    for path in folder.glob("*.test"):
        for case in transcript.parse(path):
            told |= {step.words[0].decode().lower() for step in case.steps if step.words}
    untold = sorted({name.decode().lower().split("|")[0] for name in listed} - told)
    return none_of("every command has a transcript", "commands without a transcript", untold)


def untold_differences() -> Tally:
    return none_of("differences through a proxy are in the documents",
                   f"{through_proxy.PAGE.name} lacks what differs through a proxy",
                   through_proxy.untold())


def none_of(name: str, complaint: str, findings: list[str]) -> Tally:
    if not findings:
        return verdict(name, True)
    say(f"FAIL  {complaint}: {'; '.join(findings)}")
    return failure(name, f"{complaint}: {'; '.join(findings)}")


def all_targets(ours: str) -> list[Target]:
    found = []
    if Path(ours).exists():
        found += [Target(f"banyan-{count}", "banyan", ours, {"threads": count}) for count in (1, 4)]
        found.append(Target("disk", "banyan", ours, {"threads": 2, **data_disk.EAGER}))
        if proxy_path().exists():
            found += [Target(f"proxy-{behind}", "banyan", ours, behind=behind)
                      for behind in ("server", "ring", "cluster")]
    if reference := redis_path():
        text = subprocess.run([reference, "--version"], capture_output=True, text=True).stdout
        version = re.search(r"v=(\d+)\.(\d+)", text)
        found.append(Target("redis", "redis", reference,
                            version=(int(version[1]), int(version[2])) if version else (7, 0)))
    return found


def main() -> int:
    arguments = argparse.ArgumentParser(description=__doc__)
    arguments.add_argument("files", nargs="*", type=Path, help="default: tests/commands/*.test")
    arguments.add_argument("--server", default=str(server_path()), help="our server program")
    arguments.add_argument("--target", help="only targets whose name begins with this")
    arguments.add_argument("--filter", default="", help="only files with this in their name")
    arguments.add_argument("--rewrite", nargs="?", const="banyan-1", metavar="TARGET",
                           help="put the replies of one target (banyan-1, redis) into the files")
    arguments.add_argument("--jobs", type=int, default=max(4, CPUS))
    arguments.add_argument("--tally", type=Path, help="leave the counts in this file")
    options = arguments.parse_args()
    os.environ["BANYAN_SERVER"] = options.server = str(Path(options.server).resolve())
    own_network.enter()
    crashes.watch_children()
    files = options.files or sorted((TESTS / "commands").glob("*.test"))
    prefix = options.rewrite or options.target or ""
    targets = [each for each in all_targets(options.server) if each.name.startswith(prefix)]
    runs = [Run(path, target, bool(options.rewrite)) for path in files for target in targets
            if options.filter in path.name and not (target.behind and ".cluster" in path.name)]
    if prefix and not targets:
        sys.exit(f"there is no target {prefix}: its program is not built or not installed")
    if not runs:
        say(f"skip  transcripts: {len(files)} files, {len(targets)} targets {prefix}")
    total = Tally() if runs else Tally(skipped=1)
    with ThreadPoolExecutor(options.jobs) as pool:
        for tally in pool.map(Run.run, runs):
            total.add(tally)
    is_whole = not options.files and not options.filter and not options.rewrite
    if is_whole and any(target.name == "banyan-1" for target in targets):
        total.add(untold_commands(options))
        total.add(untold_differences())
    if options.tally:
        total.save(options.tally)
    else:
        print(total.line())
    return 1 if total.failed else 0


if __name__ == "__main__":
    sys.exit(main())
