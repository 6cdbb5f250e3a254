"""Follows a guide as its reader would, but on one machine and without privileges.

Each machine of the guide is a folder and a loopback address, and each port is a free one. The
files `systemctl` and `apt` in this folder start the services, and Nodes.close() ends them."""
import os
import re
import shutil
import subprocess
from pathlib import Path

from lib.nodes import ROOT, Nodes, Skip, end_of, server_path
from lib.ports import free_port
from lib.wait import wait_until

TIMEOUT_S = 120  # for one step; generous, because the machine may be saturated
# Saves the variables and functions of a shell for the next block.
SAVE_SHELL = "{ export -p; declare -f; } >shell"
PORTS = ("6379", "26379", "7001", "7002", "7003", "6380", "8080", "22223")  # that the guides name


def environment() -> dict[str, str]:
    return {"PATH": f"{Path(__file__).parent}:{server_path().parent}:{os.environ['PATH']}"}


class Reader:
    def __init__(self, nodes: Nodes) -> None:
        if not server_path().exists() or not shutil.which("redis-cli"):
            raise Skip("needs banyan-server and redis-cli")
        self.folder = nodes.folder
        self.ports = {port: str(free_port()) for port in PORTS}

    def with_real_addresses(self, text: str) -> str:
        text = re.sub(r"\b\d+\b", lambda number: self.ports.get(number[0], number[0]), text)
        return text.replace("10.0.0.", "127.0.1.")

    def logs(self) -> str:
        return "".join(f"\n--- {path}\n{end_of(path.read_text(errors='replace'))}"
                       for path in sorted(self.folder.glob("*/log/*")) if path.stat().st_size)


class Machine:
    """Has the configuration files of the package, and a shell with the guide's variables."""

    def __init__(self, reader: Reader, number: int, variables: str) -> None:
        self.reader, self.folder = reader, reader.folder / f"machine{number}"
        address = f"10.0.0.{number}"
        for name in ("etc", "lib", "log"):
            (self.folder / name).mkdir(parents=True)
        for name in ("banyan.conf", "sentinel.conf"):
            packaged = (ROOT / "packaging" / name).read_text()
            (self.folder / "etc" / name).write_text(self.adapted(f"{packaged}bind {address}\n"))
        shutil.copy(ROOT / "packaging/backup.conf", self.folder / "etc")
        (self.folder / "shell").touch()
        self.run(variables.replace("10.0.0.1", address))

    def adapted(self, text: str) -> str:
        text = self.reader.with_real_addresses(text).replace("-o banyan -g banyan ", "")
        text = text.replace("/mnt/backups", f"{self.folder}/backups")
        return re.sub(r"(?:/var)?/(etc|lib|log)/banyan\b", rf"{self.folder}/\1", text)

    def shell(self, commands: str) -> subprocess.CompletedProcess[str]:
        return subprocess.run(
            ["bash", "-ec", f". ./shell\n{self.adapted(commands)}\n{SAVE_SHELL}"], cwd=self.folder,
            env=environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True,
            timeout=TIMEOUT_S)

    def run(self, commands: str) -> None:
        done = self.shell(commands)
        assert done.returncode == 0, f"{done}{self.reader.logs()}"

    def launch(self, command: str) -> None:
        """Starts a program that the reader would leave running in a terminal of its own."""
        with open(self.folder / "log" / command.split()[0], "a") as log:
            subprocess.Popen(["bash", "-c", self.adapted(command)], cwd=self.folder,
                             env=environment(), stdin=subprocess.DEVNULL, stdout=log, stderr=log)

    def repeat(self, command: str, output: str) -> None:
        """Repeats a command until it prints the output, as the guides tell their reader to do."""
        attempts = []

        def prints_output() -> bool:
            attempts.append(done := self.shell(command))
            return done.returncode == 0 and done.stdout == self.adapted(output)

        wait_until(prints_output, lambda: f"{output!r} from {attempts[-1]}{self.reader.logs()}",
                   TIMEOUT_S, every_s=0.3)

    def follow(self, *blocks: str) -> None:
        """A block is either a script, or commands after the prompt `$` with their output."""
        for block in blocks:
            if not block.startswith("$ "):
                self.run(block)
                continue
            for step in re.split(r"^\$ ", block, flags=re.MULTILINE)[1:]:
                command, output = step.split("\n", 1)
                if output:
                    self.repeat(command, output)
                else:
                    self.run(command)
