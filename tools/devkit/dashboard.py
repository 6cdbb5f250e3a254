"""The dashboard of the servers of ./dev up. It is built in the background, when they serve."""
import os
import signal
import subprocess
from pathlib import Path

from . import builds
from .common import BUILD, CPUS, say
from .group import Member, wait_until

from lib.ports import FIRST, free_port, is_free

PROGRAM = BUILD / "release/bin/banyan-dashboard"
PORTS_ABOVE = 80  # the first node's


class Dashboard(Member):
    """Of the group, or with the kind "cluster-" of the cluster."""

    def __init__(self, folder: Path, kind: str = ""):
        super().__init__(folder / f"{kind}dashboard")

    def launch(self, server: Path | None, base: int, url: str, proxies: list[str]) -> None:
        """Unless it runs. Beside another server program there may be none."""
        program = server.absolute().parent / PROGRAM.name if server else PROGRAM
        if self.pid() or not (program if server else BUILD / "release/build.ninja").exists():
            return
        self.folder.mkdir(parents=True, exist_ok=True)
        port = base + PORTS_ABOVE
        is_ours = port < FIRST and is_free(port)  # tests share out the ports from FIRST on
        (self.folder / "port").write_text(str(port if is_ours else free_port()))
        words = [str(program), "--listen", self.address, "--store", str(self.folder / "state"), url]
        words += ["--proxies", ",".join(proxies)] if proxies else []
        if not server:
            build = f'flock "$0/{builds.LOCK}" nice ninja -j{CPUS} -C "$0" {PROGRAM.name}'
            words = ["sh", "-c", f'{build} && exec "$@"', str(BUILD / "release"), *words]
        with open(self.folder / "server.log", "a") as log:
            process = subprocess.Popen(words, cwd=self.folder, stdout=log, stderr=subprocess.STDOUT,
                                       stdin=subprocess.DEVNULL, start_new_session=True)
        (self.folder / "pid").write_text(str(process.pid))
        wait_until(lambda: process.poll() is not None or (
            not is_free(self.port) if server else self.pid()), f"{self.name} starts", 20)

    def stop(self, how: signal.Signals = signal.SIGTERM) -> int | None:
        """With its build."""
        if (pid := self.pid()) is not None:
            os.killpg(pid, how)
            wait_until(lambda: self.pid() is None, f"{self.name} (pid {pid}) ends", within_s=60)
        (self.folder / "pid").unlink(missing_ok=True)
        return pid

    def report(self) -> None:
        if pid := self.pid():
            is_built = not Path(f"/proc/{pid}/cmdline").read_bytes().startswith(b"sh\0")
            say(f"The dashboard: http://{self.address}/" + ("" if is_built else
                " (in a moment; the first time it is built in the background)"))
