"""./dev up --file: the deployment of a description, with all its machines on this one.

This module does what the package's script and systemd do on real machines."""
import contextlib
import os
import shutil
import signal
import subprocess
from dataclasses import dataclass
from pathlib import Path

from .common import DevError
from .group import wait_until

PROGRAMS = ["banyan-server", "banyan-deploy", "banyan-proxy", "banyan-backup"]


@dataclass(frozen=True)
class Unit:
    """One service of one machine, such as banyan@7000."""
    machine: Path
    name: str

    @property
    def program(self) -> str:
        return "banyan-server" if self.kind == "banyan" else self.kind

    @property
    def kind(self) -> str:
        return self.name.partition("@")[0]

    @property
    def folder(self) -> Path:
        return self.machine / "data" / self.name.partition("@")[2]

    def file(self, suffix: str) -> Path:
        return self.machine / "etc" / f"{self.name.removeprefix('banyan-')}.{suffix}"

    def pid(self) -> int | None:
        """A process id that something else has got by now does not count."""
        with contextlib.suppress(OSError, ValueError):
            pid = int(self.file("pid").read_text())
            if Path(f"/proc/{pid}/cwd").readlink() == self.folder.resolve():
                return pid
        return None

    def start(self, programs: Path) -> None:
        self.folder.mkdir(parents=True, exist_ok=True)
        words: list[str | Path] = [programs / self.program, self.file("conf")]
        if self.file("described").exists():
            words = [programs / "banyan-deploy", "prepare", self.file("described"),
                     self.file("conf"), "--run", programs / self.program]
        with open(self.folder / "server.log", "a") as log:
            process = subprocess.Popen(words, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log,
                                       stderr=log, start_new_session=True)
        self.file("pid").write_text(str(process.pid))

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int | None:
        """Returns the process id of what ran."""
        if (pid := self.pid()) is not None:
            os.kill(pid, how)
            wait_until(lambda: self.pid() is None, f"{self.name} (pid {pid}) ends", within_s=60)
        return pid


class Described:
    """The deployment of one description. Its machines and its passwords are in `folder`."""

    def __init__(self, file: Path, folder: Path, programs: Path) -> None:
        self.file, self.folder, self.programs = file, folder, programs

    def words(self, command: str, *more: str) -> list[str]:
        return [str(self.programs / "banyan-deploy"), command, str(self.file), "--local",
                "--passwords", str(self.folder / "passwords"), *more]

    def install(self) -> None:
        """Renders the description, and starts the services that do not run yet."""
        for listed in self.folder.glob("*/units"):  # a machine may have left the description
            listed.unlink()
        done = subprocess.run(self.words("render", "--out", str(self.folder)), text=True,
                              capture_output=True)
        if done.returncode != 0:
            raise DevError(done.stderr.strip())
        wanted = [Unit(listed.parent, name) for listed in sorted(self.folder.glob("*/units"))
                  for name in listed.read_text().split()]
        for unit in set(started_in(self.folder)) - set(wanted):
            self._retire(unit)
        for machine in {unit.machine for unit in wanted}:
            (machine / "etc").mkdir(exist_ok=True)
            for file in (machine / "files").iterdir():
                if file.suffix != ".acl" or not (machine / "etc" / file.name).exists():
                    shutil.copy(file, machine / "etc")
        for unit in wanted:
            if unit.pid() is None:
                unit.start(self.programs)

    @staticmethod
    def _retire(unit: Unit) -> None:
        """A server that still runs is shut down by apply."""
        if not unit.file("described").exists():
            unit.stop()
        if unit.pid() is None:
            shutil.rmtree(unit.folder, ignore_errors=True)
            for suffix in ("pid", "conf", "described", "acl"):
                unit.file(suffix).unlink(missing_ok=True)


def started_in(folder: Path) -> list[Unit]:
    """Proxies and Sentinels come first, since they would react to the end of the servers."""
    units = [Unit(path.parents[1], path.stem if path.stem.startswith("banyan@")
                  else f"banyan-{path.stem}") for path in folder.glob("*/etc/*.pid")]
    return sorted(units, key=lambda unit: (unit.kind == "banyan", unit.name, unit.machine))
