"""./dev demo restore: an accidental FLUSHALL under load, and a restore to the second before it."""
import subprocess
import time
from collections.abc import Callable
from datetime import datetime, timezone
from pathlib import Path

from .common import DevError, say
from .demos import Writer
from .group import Group, wait_until

from lib.resp import Client

LOAD_S = 5


def show(program: Path, *words: str) -> None:
    say(f"\n$ banyan {' '.join(words)}")
    done = subprocess.run([program, *(words[1:] if words[0] == "backup" else words)],
                          capture_output=True, text=True)
    say((done.stdout + done.stderr).rstrip())
    if done.returncode != 0:
        raise DevError(f"{program.name} has failed")


def write_for_a_while(port: int) -> Writer:
    writer = Writer("order", [], port)
    writer.start()
    with Client(port) as client:
        for _ in range(LOAD_S):
            time.sleep(1)
            say(f"{datetime.now(timezone.utc):%H:%M:%S}  {client.call('DBSIZE'):>9} keys")
    writer.stop()
    return writer


def restore(group: Group, program: Path, base: int) -> None:
    """An accidental FLUSHALL is undone from the backups."""
    server, backup = group.nodes[0], program.with_name("banyan-backup")
    server.configure(base, ['save ""', "repl-diskless-sync-delay 0"])
    server.start(program)
    url, destination = f"redis://127.0.0.1:{base}", server.folder.parent / "backups"
    say(f"$ banyan backup run {url} --to {destination} &\n")
    with open(server.folder / "backup.log", "w") as log, subprocess.Popen(
            [backup, "run", url, "--to", destination], stderr=log) as recorder:
        try:
            wait_until(lambda: any(destination.glob("backups/*.verified")),
                       "the first backup is verified", within_s=30)
            writer = write_for_a_while(base)
            with Client(base) as client:
                before, ended = time.time(), time.monotonic()
                client.call("FLUSHALL")
                say(f"{datetime.now(timezone.utc):%H:%M:%S}  {client.call('DBSIZE'):>9} keys, "
                    "after somebody has typed FLUSHALL")
        finally:
            recorder.terminate()
    until = datetime.fromtimestamp(before, timezone.utc).isoformat(timespec="milliseconds")
    show(backup, "backup", "list", str(destination))
    show(backup, "restore", str(destination), "--into", url, "--until", until)
    with Client(base) as client:
        found = client.call("DBSIZE")
    due, written = writer.written(0, ended - 1), writer.written(0, ended)
    say(f"\n{found} of {written} keys are back. The guarantee covers the {due} that were written "
        "more than a second before the accident.")
    if not due <= found <= written:
        raise DevError("the restore is not exact")


DEMOS: dict[str, Callable[[Group, Path, int], None]] = {"restore": restore}
