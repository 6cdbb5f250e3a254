"""A Debian 12 in a virtual machine, for what needs a kernel of its own. It has no network card: the
test gives it commands over a serial line, and files on a second disk, which is /proof."""
import fcntl
import hashlib
import os
import platform
import re
import shlex
import shutil
import subprocess
from collections.abc import Iterator
from pathlib import Path

from .bare import CACHE, SUITES, sources_for
from .machine import PACKAGES
from .nodes import ROOT, Skip

TOOLS = ("linux-image-amd64 tiny-initramfs kmod systemd-sysv udev dbus procps iproute2 nftables "
         "keepalived ipvsadm python3 redis-tools").split()
END = "=== status "
# It runs each line that arrives, and reports the status on a line of its own.
AGENT = f"""[Unit]
After=multi-user.target
[Service]
Environment=PYTHONUNBUFFERED=1 PYTHONPATH=/proof/tests
ExecStart=/bin/sh -c 'exec <>/dev/ttyS1 >&0 2>&0; stty raw -echo; mount -r /dev/vdb /proof; \\
  echo {END}0; while read -r line; do bash -ec "$$line" </dev/null; \\
  printf "\\\\n{END}$$?\\\\n"; done'
"""
PREPARE = ("mkdir /proof; echo guest >/etc/hostname; echo 127.0.0.1 localhost guest >/etc/hosts; "
           "mktirfs -o /initrd -m no -M no "
           "--include-modules=virtio_pci,virtio_blk,crc32c_generic,ext4 $(ls /lib/modules)")


def dependencies() -> set[str]:
    texts = [subprocess.check_output(["dpkg-deb", "--field", file, "Depends"], text=True)
             for file in PACKAGES.glob("**/banyan_*.deb")]
    return {name for text in texts for name in re.findall(r"(?:^|, )([^\s,]+)", text)}


def base() -> Path:
    """A folder with a kernel and a disk that has what the packages depend on. It is made once."""
    if os.getuid() != 0 or platform.machine() != "x86_64":
        raise Skip("needs root on x86-64")
    for program in ("mmdebstrap", "mke2fs", "qemu-system-x86_64"):
        if not shutil.which(program):
            raise Skip(f"{program} is not installed")
    wanted = ",".join(sorted({*TOOLS, *dependencies()}))
    made = CACHE / f"guest-{hashlib.sha1((wanted + AGENT + PREPARE).encode()).hexdigest()[:8]}"
    made.mkdir(parents=True, exist_ok=True)
    with open(made / "lock", "w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)  # proofs run side by side
        if not (made / "disk").exists():
            build(made, wanted)
    return made


def build(folder: Path, packages: str) -> None:
    tree, sources = folder / "tree", folder / "debian.sources"
    subprocess.run(["rm", "-rf", "--one-file-system", tree], check=True)
    sources.write_text(sources_for(SUITES[12]))
    subprocess.run(["mmdebstrap", "--quiet", "--variant=minbase", f"--include={packages}",
                    f'--customize-hook=chroot "$1" sh -ec {shlex.quote(PREPARE)}', SUITES[12], tree,
                    *([sources] if sources.read_text() else [])], check=True)
    (tree / "etc/systemd/system/agent.service").write_text(AGENT)
    shutil.copy(next(tree.glob("boot/vmlinuz-*")), folder / "kernel")
    shutil.copy(tree / "initrd", folder / "initrd")
    make_disk(tree, folder / "part", "3G")
    (folder / "part").rename(folder / "disk")
    subprocess.run(["rm", "-rf", "--one-file-system", tree], check=True)


def make_disk(tree: Path, file: Path, size: str) -> None:
    file.unlink(missing_ok=True)
    subprocess.run(["mke2fs", "-q", "-t", "ext4", "-d", tree, file, size], check=True,
                   stdout=subprocess.DEVNULL)


class Guest:
    """/proof has the tests' library and the packages, with the earlier one in /proof/previous."""

    def __init__(self, folder: Path):
        self.base, self.folder = base(), folder
        files = folder / "files"
        for name in ("tests/lib", "tests/packages"):
            shutil.copytree(ROOT / name, files / name)
        for file in PACKAGES.glob("**/banyan_*.deb"):
            (files / file.parent.relative_to(PACKAGES)).mkdir(exist_ok=True)
            shutil.copy(file, files / file.relative_to(PACKAGES))
        make_disk(files, folder / "files.disk", "256M")
        subprocess.run(["cp", "--sparse=always", self.base / "disk", folder], check=True)

    def __enter__(self) -> "Guest":
        self.boot()
        return self

    def __exit__(self, *_) -> None:
        self.cut_power()

    def boot(self) -> None:
        """The guest's clock counts its instructions, so its timeouts hold on a busy host too."""
        disks = [f"file={self.folder / name},format=raw,if=virtio,cache=unsafe"
                 for name in ("disk", "files.disk")]
        self.emulator = subprocess.Popen(
            ["qemu-system-x86_64", "-icount", "shift=0", "-cpu", "Nehalem", "-m", "1536",
             "-nodefaults", "-nic", "none", "-display", "none", "-no-reboot",
             "-device", "virtio-rng-pci", "-drive", disks[0], "-drive", disks[1],
             "-kernel", self.base / "kernel", "-initrd", self.base / "initrd", "-append",
             "root=/dev/vda rw console=ttyS0 quiet panic=-1 mitigations=off cryptomgr.notests "
             "systemd.wants=agent.service",
             "-serial", f"file:{self.folder / 'console'}", "-serial", "stdio"],
            stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, errors="replace")
        list(self.output_of("the start"))

    def cut_power(self) -> None:
        """The disk keeps what the guest has written to it, and the guest's page cache is lost."""
        self.emulator.kill()
        self.emulator.wait()

    def lines(self, command: str) -> Iterator[str]:
        """Runs the command as root, and yields its output as it comes."""
        assert "\n" not in command and self.emulator.stdin
        print(command, file=self.emulator.stdin, flush=True)
        return self.output_of(command)

    def shell(self, command: str) -> str:
        return "\n".join(self.lines(command)).strip()

    def output_of(self, command: str) -> Iterator[str]:
        assert self.emulator.stdout
        said: list[str] = []
        for line in self.emulator.stdout:
            if line.startswith(END):
                assert line.strip() == f"{END}0", f"{command}: {line}" + "".join(said[-150:])
                return
            said.append(line)
            yield line.rstrip()
        console = (self.folder / "console").read_text(errors="replace")
        raise AssertionError(f"the guest ended during {command}: {console[-3000:]}")
