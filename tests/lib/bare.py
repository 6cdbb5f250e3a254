"""A Debian with nothing on it, in a folder: for trying what people install. It takes packages
from where this machine takes them. boot() starts its systemd, in a network of its own."""
import fcntl
import os
import platform
import shlex
import shutil
import subprocess
from pathlib import Path

from .net import Space, ip
from .nodes import Skip
from .wait import wait_until

CACHE = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "banyan-bare"
SUITES = {12: "bookworm", 13: "trixie"}
DEVICES = "null zero full random urandom tty"
# In a mount namespace of its own: nothing of it is left when the last process has ended.
MOUNTS = f"""set -e
mount --make-rprivate /
mount --bind "$root" "$root"
cd "$root"
mount -t proc proc proc
mount -t sysfs -o ro sys sys
mount -t tmpfs -o mode=755 dev dev
for device in {DEVICES}; do touch dev/$device; mount --bind /dev/$device dev/$device; done
mkdir dev/pts dev/shm
mount -t devpts -o newinstance,ptmxmode=666 pts dev/pts
ln -s pts/ptmx dev/ptmx
ln -s /proc/self/fd dev/fd
mount -t tmpfs -o mode=1777 shm dev/shm
"""
# Not chroot: services inside could not have user namespaces.
BOOT = """mount -t tmpfs -o mode=755 run run
mount -t cgroup2 cgroup2 sys/fs/cgroup
pivot_root . .
umount -l .
cd /
exec env -i container=test $PATHS /lib/systemd/systemd --show-status=no"""
PATHS = "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"
ENVIRONMENT = f"env -i HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive {PATHS}"


def sources_for(suite: str) -> str:
    """This machine's sources of Debian, for another release."""
    own = platform.freedesktop_os_release()["VERSION_CODENAME"]
    texts = [path.read_text() for path in sorted(Path("/etc/apt/sources.list.d").glob("*.sources"))]
    return "\n".join(text.replace(own, suite) for text in texts if own in text)


def base(version: int) -> Path:
    """Made once, by mmdebstrap."""
    if os.getuid() != 0:
        raise Skip("needs root")
    made = CACHE / f"debian{version}.tar"
    CACHE.mkdir(parents=True, exist_ok=True)
    with made.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # proofs run side by side
        if made.exists():
            return made
        if not shutil.which("mmdebstrap"):
            raise Skip("mmdebstrap is not installed")
        part, sources = made.with_suffix(".part"), made.with_suffix(".sources")
        sources.write_text(sources_for(SUITES[version]))
        subprocess.run(["mmdebstrap", "--quiet", "--format=tar", "--variant=minbase",
                        "--include=ca-certificates,systemd-sysv", SUITES[version], part,
                        *([sources] if sources.read_text() else [])], check=True)
        part.rename(made)
    return made


class Bare:
    """With `like`, it begins as a copy of that one, which must not run."""

    def __init__(self, folder: Path, space: Space | None = None, like: "Bare | None" = None,
                 version: int = 12):
        self.root, self.space = folder, space or Space()
        self.systemd: subprocess.Popen | None = None
        self.group: Path | None = None  # of its processes
        if like:
            subprocess.run(["cp", "-a", like.root, folder], check=True)
            return
        folder.mkdir()
        subprocess.run(["tar", "-C", folder, "-xf", base(version)], check=True)
        for name in ("resolv.conf", "hosts"):
            shutil.copy(f"/etc/{name}", folder / "etc" / name)
        for path in Path("/etc/apt/apt.conf.d").iterdir():
            if not (folder / str(path)[1:]).exists():
                shutil.copy(path, folder / str(path)[1:])

    def run(self, command: str) -> str:
        """On the system as it lies there, with the network of this machine."""
        return self._checked(
            ["unshare", "--mount", "--pid", "--fork", "--kill-child", "bash", "-c",
             f"{MOUNTS}exec {ENVIRONMENT} chroot . bash -c {shlex.quote(command)}"], command)

    def boot(self) -> None:
        groups = Path("/sys/fs/cgroup")
        groups = groups / "unified" if (groups / "unified").is_dir() else groups
        self.group = groups / f"bare-{os.getpid()}-{self.root.name}"
        self.group.mkdir()
        script = f"echo $$ >{self.group}/cgroup.procs; " \
            "exec unshare --mount --pid --uts --ipc --cgroup " \
            f"--fork --kill-child bash -c {shlex.quote(MOUNTS + BOOT)}"
        with self.space.inside():
            ip("link set lo up")
            with open(self.root.parent / f"{self.root.name}.log", "wb") as log:
                self.systemd = subprocess.Popen(
                    ["bash", "-c", script], stdout=log, stderr=log,
                    env=os.environ | {"root": str(self.root), "PATHS": PATHS})
        wait_until(lambda: self.shell("systemctl is-system-running --wait || true").strip()
                   in ("running", "degraded"), "the system runs", 60, every_s=0.1)

    def shell(self, command: str) -> str:
        """On the running system."""
        assert self.systemd and self.systemd.poll() is None, "it does not run"
        children = Path(f"/proc/{self.systemd.pid}/task/{self.systemd.pid}/children").read_text()
        if not children:
            raise OSError("systemd does not run yet")
        return self._checked(["nsenter", "--target", children.split()[0], "--all", "--root", "--wd",
                              *ENVIRONMENT.split(), "bash", "-c", command], command)

    def _checked(self, words: list[str], command: str) -> str:
        done = subprocess.run(words, env=os.environ | {"root": str(self.root)}, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              stdin=subprocess.DEVNULL)
        if done.returncode != 0:
            raise OSError(f"{command}: status {done.returncode}\n{done.stdout[-4000:]}")
        return done.stdout

    def close(self) -> None:
        if self.systemd:
            self.systemd.kill()
            self.systemd.wait()
        if self.group:
            wait_until(self._remove_group, "its processes have ended")

    def _remove_group(self) -> bool:
        return subprocess.run(["find", self.group, "-depth", "-type", "d", "-exec", "rmdir", "{}",
                               "+"], capture_output=True).returncode == 0
