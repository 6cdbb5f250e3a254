"""Starts the service of a systemd unit as the unit says, where no systemd runs: every line of its
section [Service] is carried out here, and one that is not known is an error.

usage, as root: unit.py UNIT PROGRAM FOLDER     PROGRAM takes the place of the one that ExecStart
names; $NOTIFY_SOCKET is as systemd sets it. The folders that the service may write are fresh, and
lie in FOLDER; the files of /etc/redis are copies.
"""
import ctypes
import grp
import os
import pwd
import re
import resource
import shlex
import shutil
import subprocess
import sys
from pathlib import Path

libc = ctypes.CDLL(None, use_errno=True)
NEW_MOUNTS, NEW_NAMES, NEW_IPC, NEW_USERS = 0x20000, 0x4000000, 0x8000000, 0x10000000
READ_ONLY, NO_EXEC, REMOUNT, BIND, RECURSIVE, PRIVATE = 1, 8, 32, 4096, 16384, 1 << 18
NEW_ANY = 0x7E020000  # the flags of clone() for all namespaces
ALLOW, KILL = 0x7FFF0000, 0x80000000
EPERM, ENOSYS, NO_FAMILY = (0x50000 | number for number in (1, 38, 97))  # errors to return
# What the list of calls does not say. (Call, argument, mask, value): refused where they agree.
WRITE_AND_EXECUTE = [("mmap", 2, 6, 6), ("mprotect", 2, 4, 4), ("pkey_mprotect", 2, 4, 4),
                     ("shmat", 2, 0x8000, 0x8000)]
SET_ID = [(call, at, mask, mask) for mask in (0o2000, 0o4000)
          for call, at in (("chmod", 1), ("fchmod", 1), ("fchmodat", 2), ("mkdir", 1),
                           ("mkdirat", 2), ("mknod", 1), ("mknodat", 2))]
REFUSED = {
    "LockPersonality": ["personality"], "ProtectHostname": ["sethostname", "setdomainname"],
    "ProtectKernelLogs": ["syslog"], "ProtectClock": ["clock_settime", "settimeofday", "adjtimex"],
    "ProtectKernelModules": ["init_module", "finit_module", "delete_module"],
    "RestrictNamespaces": ["unshare", "setns"], "RestrictRealtime": ["sched_setscheduler"],
}
# These only matter to systemd itself, or are done for every service here.
NOTHING = {"Type", "PIDFile", "TimeoutStopSec", "Restart", "RemoveIPC", "SystemCallArchitectures"}


def checked(result: int, what: str) -> None:
    if result != 0:
        sys.exit(f"{what}: {os.strerror(ctypes.get_errno())}")


def mount(source: str, target: str, kind: str | None, flags: int, options: str = "") -> None:
    checked(libc.mount(source.encode(), target.encode(), kind.encode() if kind else None,
                       ctypes.c_ulong(flags), options.encode() or None),
            f"mount {source} {target} {options}")


def calls_named(words: list[str]) -> set[str]:
    """System calls by name or by group, as systemd knows its groups."""
    found: set[str] = set()
    for word in words:
        if not word.startswith("@"):
            found.add(word)
            continue
        shown = subprocess.run(["systemd-analyze", "syscall-filter", word], check=True, text=True,
                               capture_output=True).stdout
        found |= calls_named([line.strip() for line in shown.splitlines()[1:]
                              if line.strip() and not line.strip().startswith("#")])
    return found


def call_numbers() -> dict[str, int]:
    header = Path("/usr/include/x86_64-linux-gnu/asm/unistd_64.h").read_text()
    return {name: int(number) for name, number in re.findall(r"__NR_(\w+) (\d+)", header)}


class Unit:
    def __init__(self, path: str):
        text = Path(path).read_text().split("[Service]")[1].split("\n[")[0]
        pairs = [line.partition("=")[::2] for line in text.splitlines()
                 if line.strip() and not line.startswith("#")]
        self.lines: dict[str, list[str]] = {}
        for key, value in pairs:
            self.lines.setdefault(key.strip(), []).append(value.strip())
        self.read: set[str] = set()

    def all(self, key: str) -> list[str]:
        self.read.add(key)
        return self.lines.get(key, [])

    def one(self, key: str) -> str:
        return (self.all(key) or [""])[-1]

    def is_on(self, key: str) -> bool:
        return self.one(key) == "true"

    def paths(self, *keys: str) -> list[str]:
        lines = [line for key in keys for line in self.all(key)]
        return [os.path.realpath(word.lstrip("-")) for line in lines for word in line.split()]


def lay_out(unit: Unit, program: str, folder: Path, user: int, group: int) -> None:
    """The file system that the service sees."""
    writable = unit.paths("ReadWritePaths", "ReadWriteDirectories")
    command = shlex.split(unit.one("ExecStart"))[0]
    runtime = "/run/" + unit.one("RuntimeDirectory")
    mount("tmpfs", "/run", "tmpfs", 0, "mode=755")
    for number, path in enumerate(dict.fromkeys([*writable, runtime])):
        fresh = folder / str(number)
        fresh.mkdir()
        if path == "/etc/redis":
            shutil.copy(path + "/redis.conf", fresh)
            os.chown(fresh / "redis.conf", user, group)
        os.chown(fresh, user, group)
        os.makedirs(path, exist_ok=True)
        mount(str(fresh), path, None, BIND)
        os.chmod(path, int(unit.one("RuntimeDirectoryMode"), 8) if path == runtime else 0o750)
    # The package has its copies of the compiler's libraries below /usr/lib.
    libraries = subprocess.run(["ldd", program], capture_output=True, text=True).stdout
    compiler_folders = {os.path.dirname(os.path.realpath(path))
                        for path in re.findall(r"(/\S+/lib(?:stdc\+\+|gcc_s)\.so\S*)", libraries)}
    mount(program, command, None, BIND)
    if unit.is_on("PrivateDevices"):
        mount("tmpfs", "/mnt", "tmpfs", 0, "mode=755")
        for device in ("null", "zero", "full", "random", "urandom", "tty"):
            Path("/mnt", device).touch()
            mount(f"/dev/{device}", f"/mnt/{device}", None, BIND)
        mount("/mnt", "/dev", None, BIND | RECURSIVE)
    hidden = ["/home", "/root", "/run/user"] if unit.is_on("ProtectHome") else []
    hidden += ["/lib/modules"] if unit.is_on("ProtectKernelModules") else []
    for path in filter(os.path.isdir, hidden):
        mount("tmpfs", path, "tmpfs", READ_ONLY, "mode=000")
    for path in ("/tmp", "/var/tmp") if unit.is_on("PrivateTmp") else ():
        mount("tmpfs", path, "tmpfs", 0, "mode=1777")
        writable.append(path)
    mount("proc", "/proc", "proc", 0, f"hidepid={unit.one('ProtectProc') or 'off'}")
    executable = [*unit.paths("ExecPaths"), *compiler_folders]
    tuned = ["/proc/sys", "/sys"] if unit.is_on("ProtectKernelTunables") else []
    for path in [*executable, *tuned]:
        mount(path, path, None, BIND | RECURSIVE)
    restrict(writable, executable, unit)


def restrict(writable: list[str], executable: list[str], unit: Unit) -> None:
    """Nothing may be written or run but where the unit says so."""
    strict, bars = unit.one("ProtectSystem") == "strict", unit.all("NoExecPaths") == ["/"]
    unit.all("ProtectControlGroups")  # a part of /sys
    for line in Path("/proc/self/mountinfo").read_text().splitlines():
        path = line.split()[4]
        may_write = path in writable or path in ("/proc", "/dev")
        may_run = any(path == each or path.startswith(each + "/") for each in executable)
        flags = (READ_ONLY if strict and not may_write else 0) | (
            NO_EXEC if bars and not may_run else 0)
        libc.mount(None, path.encode(), None, ctypes.c_ulong(REMOUNT | BIND | flags), None)


def call_filter(unit: Unit) -> bytes:
    """The program of seccomp for the unit's lines about system calls."""
    numbers, refused = call_numbers(), []
    allowed = calls_named(["@default"])
    for line in unit.all("SystemCallFilter"):
        named = calls_named(line.lstrip("~").split())
        allowed = allowed - named if line.startswith("~") else allowed | named
    for key, calls in REFUSED.items():
        refused += [(call, 0, 0, 0) for call in calls if unit.is_on(key)]
    refused += WRITE_AND_EXECUTE if unit.is_on("MemoryDenyWriteExecute") else []
    refused += SET_ID if unit.is_on("RestrictSUIDSGID") else []
    steps: list[tuple[int, int, int, int]] = [(0x20, 0, 0, 0)]  # load the number of the call

    def when(call: str, body: list[tuple[int, int, int, int]]) -> None:
        steps.extend([(0x15, 0, len(body) + 1, numbers[call]), *body, (0x20, 0, 0, 0)])

    for call, argument, mask, value in refused:
        when(call, [(0x20, 0, 0, 16 + 8 * argument), (0x54, 0, 0, mask), (0x15, 0, 1, value),
                    (0x06, 0, 0, EPERM)])
    if unit.is_on("RestrictNamespaces"):
        when("clone", [(0x20, 0, 0, 16), (0x45, 0, 1, NEW_ANY), (0x06, 0, 0, EPERM)])
        when("clone3", [(0x06, 0, 0, ENOSYS)])  # its flags lie in memory: glibc tries clone()
    if families := unit.one("RestrictAddressFamilies").split():
        import socket
        known = [int(getattr(socket, name)) for name in families]
        when("socket", [(0x20, 0, 0, 16), *[(0x15, len(known) - at, 0, number)
                                            for at, number in enumerate(known)],
                        (0x06, 0, 0, NO_FAMILY)])
    for call in sorted(allowed & numbers.keys()):
        steps += [(0x15, 0, 1, numbers[call]), (0x06, 0, 0, ALLOW)]
    steps.append((0x06, 0, 0, KILL))
    return b"".join(code.to_bytes(2, "little") + bytes([yes, no]) + value.to_bytes(4, "little")
                    for code, yes, no, value in steps)


def enter_user_namespace(user: int, group: int) -> None:
    """One that knows root and the service's user only."""
    us, begin = os.getpid(), os.pipe()
    if (helper := os.fork()) == 0:
        os.read(begin[0], 1)
        for kind, own in (("uid", user), ("gid", group)):
            Path(f"/proc/{us}/{kind}_map").write_text(f"0 0 1\n{own} {own} 1\n")
        os._exit(0)
    checked(libc.unshare(NEW_USERS), "user namespace")
    os.write(begin[1], b"x")
    assert os.waitpid(helper, 0)[1] == 0


def main() -> None:
    unit, program, folder = Unit(sys.argv[1]), sys.argv[2], Path(sys.argv[3])
    user, group = pwd.getpwnam(unit.one("User")).pw_uid, grp.getgrnam(unit.one("Group")).gr_gid
    filtered = call_filter(unit)
    checked(libc.unshare(NEW_MOUNTS | NEW_NAMES | NEW_IPC), "namespaces")
    mount("none", "/", None, RECURSIVE | PRIVATE)
    lay_out(unit, program, folder, user, group)
    files = min(int(unit.one("LimitNOFILE")), resource.getrlimit(resource.RLIMIT_NOFILE)[1])
    resource.setrlimit(resource.RLIMIT_NOFILE, (files, files))
    os.umask(int(unit.one("UMask"), 8))
    command = shlex.split(unit.one("ExecStart"))
    if unit.is_on("PrivateUsers"):
        enter_user_namespace(user, group)
    if unit.all("CapabilityBoundingSet") == [""]:
        for capability in range(41):
            checked(libc.prctl(24, capability, 0, 0, 0), "capability")
    os.setgroups([group])
    os.setresgid(group, group, group)
    os.setresuid(user, user, user)
    if unit.is_on("NoNewPrivileges"):
        checked(libc.prctl(38, 1, 0, 0, 0), "no new privileges")
    if unknown := unit.lines.keys() - unit.read - NOTHING:
        sys.exit(f"lines that are not carried out here: {unknown}")
    code = ctypes.create_string_buffer(filtered, len(filtered))
    head = (len(filtered) // 8).to_bytes(8, "little") + ctypes.addressof(code).to_bytes(8, "little")
    checked(libc.prctl(22, 2, ctypes.create_string_buffer(head, 16), 0, 0), "seccomp")
    os.execv(command[0], command)


if __name__ == "__main__":
    main()
