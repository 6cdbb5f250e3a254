"""Runs inside the virtual machine of kernel_proof.py. Two directors, two proxies and a Sentinel
group of three each have a network namespace, and run as services. Clients count through the virtual
address during planned changes, which must cause no error, and while machines die."""
import re
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from lib.resp import Client, ReplyError
from lib.wait import wait_until

VIP, PORT = "10.0.0.10", 6380
DIRECTORS, PROXIES = ["10.0.0.8", "10.0.0.9"], ["10.0.0.11", "10.0.0.12"]
SERVERS = ["10.0.0.21", "10.0.0.22", "10.0.0.23"]
SERVED_AGAIN_S, PATIENCE_S = 5, 60
UNITS = Path("/etc/systemd/system")


def shell(command: str) -> str:
    done = subprocess.run(["sh", "-ec", command], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True)
    assert done.returncode == 0, f"{command}: {done.stdout}"
    return done.stdout.strip()


def call(host: str, port: int, *words):
    with Client(port, host) as client:
        return client.call(*words)


def units_of(host: str) -> str:
    if host in DIRECTORS:
        return f"director-{host}"
    return f"banyan-proxy@{host}" if host in PROXIES else f"banyan@{host} banyan-sentinel@{host}"


def place(unit: str, host: str) -> None:
    (folder := UNITS / f"{unit}.service.d").mkdir()
    (folder / "place.conf").write_text(f"[Service]\nNetworkNamespacePath=/run/netns/{host}\n")


def configure(kind: str, host: str, *lines: str) -> None:
    Path(f"/etc/banyan/{kind}@{host}.conf").write_text("".join(line + "\n" for line in lines))


def set_up_machines() -> None:
    shell("ip link add lan address 02:00:00:00:00:01 up type bridge; "
          "ip address add 10.0.0.2/24 dev lan")
    for host in DIRECTORS + PROXIES + SERVERS:
        shell(f"ip netns add {host}; ip link add to{host} master lan up type veth "
              f"peer eth0 netns {host}; ip -n {host} address add {host}/24 dev eth0; "
              f"ip -n {host} link set eth0 up; ip -n {host} link set lo up")
        for unit in units_of(host).split():
            place(unit, host)


def start_group() -> None:
    shell("dpkg -i /proof/previous/banyan_*.deb; systemctl disable --now banyan")
    for host in SERVERS:
        configure("banyan", host, f"dir /var/lib/banyan/{host}", "protected-mode no",
                  "appendonly yes", "primary-lease 1000", "repl-diskless-sync-delay 0",
                  f"replicaof {SERVERS[0]} 6379" * (host != SERVERS[0]))
        configure("sentinel", host, "port 26379", f"dir /var/lib/banyan/{host}",
                  f"sentinel monitor mymaster {SERVERS[0]} 6379 2")
    for host in PROXIES:
        configure("proxy", host, f"listen 0.0.0.0:{PORT} redis+sentinel://{','.join(SERVERS)}"
                  "/mymaster", "metrics 0.0.0.0:9390")
    shell("chown -R banyan: /etc/banyan; systemctl daemon-reload; systemctl start " +
          " ".join(map(units_of, SERVERS + PROXIES)))
    wait_whole()


def wait_whole() -> None:
    def is_whole() -> bool:
        return call(primary(), 6379, "INFO").count(b"state=online") == 2 and all(
            b"slaves=2,sentinels=3" in call(host, 26379, "INFO") for host in SERVERS)
    wait_until(is_whole, "the group is whole", PATIENCE_S, every_s=0.5)


def primary() -> str:
    return call(SERVERS[0], 26379, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "mymaster")[0].decode()


def start_lvs() -> None:
    """With the files of the new package, which the earlier one may lack."""
    shell("dpkg-deb --extract /proof/banyan_*.deb /new")
    supplied = Path("/new/usr/share/banyan/vip")
    for host in PROXIES:
        (UNITS / f"banyan-vip-{host}@.service").write_text(
            (supplied / "banyan-vip@.service").read_text())
        place(f"banyan-vip-{host}@{VIP}", host)
    text = (supplied / "lvs.conf").read_text().replace("/usr/share/banyan/vip", str(supplied))
    text = re.sub(r'lvs-check-proxy (\S+)"', r'lvs-check-proxy --metrics \1 9390"', text)
    for host, other in (DIRECTORS, DIRECTORS[::-1]):
        names = dict(zip(DIRECTORS, (host, other)))
        Path(f"/etc/keepalived/{host}.conf").write_text(
            re.sub(r"10\.0\.0\.\d+", lambda found: names.get(found[0], found[0]), text))
        (UNITS / f"{units_of(host)}.service").write_text(
            "[Service]\nType=notify\nKillMode=process\nTemporaryFileSystem=/run/director\n"
            f"ExecStart=/usr/sbin/keepalived --dont-fork -f /etc/keepalived/{host}.conf "
            "-p /run/director/main -r /run/director/vrrp -c /run/director/checks\n")
    shell("systemctl daemon-reload; systemctl start " + " ".join(
        [*(f"banyan-vip-{host}@{VIP}" for host in PROXIES), *map(units_of, DIRECTORS)]))
    wait_until(lambda: call(VIP, PORT, "SET", "warm", 1), "the address serves", PATIENCE_S)


def leader() -> str:
    (host,) = [host for host in DIRECTORS
               if f"{VIP}/" in shell(f"ip -n {host} -4 address show dev eth0 up")]
    return host


def wait_weights(*expected: int) -> None:
    def weights(director: str) -> tuple[int, ...]:
        table = shell(f"ip netns exec {director} ipvsadm -Ln")
        return tuple(int(found[1]) if (found := re.search(rf"{host}:\d+ +Route +(\d+)", table))
                     else -1 for host in PROXIES)
    wait_until(lambda: all(weights(host) == expected for host in DIRECTORS),
               f"the weights are {expected}", PATIENCE_S, every_s=0.3)


class Counter(threading.Thread):
    """Increments a key of its own, and checks each reply. It has no timeout that could hide a
    connection that hangs. After `requests` it makes a new connection."""

    def __init__(self, number: int, requests: int):
        super().__init__(daemon=True)
        self.key, self.requests = f"count{number}", requests
        self.count = self.in_doubt = self.served = 0
        self.errors: list[str] = []
        self.wrong: list[str] = []
        self.longest_s, self.served_at = 0.0, time.monotonic()
        self.start()

    def run(self) -> None:
        while True:
            try:
                with Client(PORT, VIP, timeout_s=10 * PATIENCE_S) as client:
                    for _ in range(self.requests):
                        self.note(client.call("INCR", self.key))
                        time.sleep(0.1)
            except (OSError, ReplyError) as error:
                self.errors.append(f"{self.key}: {error!r}")
                self.in_doubt += not str(error).startswith("TRYAGAIN")
                time.sleep(0.1)

    def note(self, count: int) -> None:
        if not self.count < count <= self.count + 1 + self.in_doubt:
            self.wrong.append(f"{self.key}: {count} after {self.count}")
        now = time.monotonic()
        self.longest_s, self.served_at = max(self.longest_s, now - self.served_at), now
        self.count, self.in_doubt, self.served = count, 0, self.served + 1


@contextmanager
def event(counters: list[Counter], what: str, is_planned: bool = True) -> Iterator[None]:
    def wait_served() -> None:
        goals = [each.served + 12 for each in counters]
        wait_until(lambda: all(each.served >= goal for each, goal in zip(counters, goals)),
                   f"all clients are served around {what}", PATIENCE_S, every_s=0.2)
    wait_served()
    for each in counters:
        each.errors, each.longest_s = [], 0.0
    print(f"{what} begins at {time.monotonic():.0f} s")
    yield
    wait_served()
    errors = [error for each in counters for error in each.errors]
    longest_s = max(each.longest_s for each in counters)
    print(f"{what}: {len(errors)} errors; the longest wait was {longest_s:.1f} s")
    assert not any(each.wrong for each in counters), [each.wrong for each in counters]
    assert not errors if is_planned else longest_s <= SERVED_AGAIN_S, errors


def cut_power(host: str) -> None:
    """The machine vanishes without closing a connection, and its services start no more."""
    shell(f"ip link set to{host} nomaster; systemctl kill --signal STOP {units_of(host)}")
    if host in DIRECTORS:
        shell(f"ip -n {host} link set eth0 down")


def check_planned_changes(counters: list[Counter]) -> None:
    show = "systemctl show -P MainPID " + " ".join(map(units_of, SERVERS + PROXIES))
    with event(counters, "an upgrade of the package"):
        before = shell(show).split()
        shell("dpkg -i /proof/banyan_*.deb")
        wait_whole()
        after = shell(show).split()
        assert "0" not in after and not set(before) & set(after), (before, after)
    with event(counters, "a reload that fails, and one that succeeds"):
        unit, file = units_of(PROXIES[0]), Path(f"/etc/banyan/proxy@{PROXIES[0]}.conf")
        text = file.read_text()
        file.write_text(text + "no-such-option\n")
        shell(f"! systemctl reload {unit}")
        assert shell(show).split() == after
        file.write_text(text)
        shell(f"systemctl reload {unit}; systemctl is-active {unit}")
        assert shell(show).split() != after
    with event(counters, "a drain"):
        call(PROXIES[0], PORT, "PROXY", "DRAIN")
        wait_weights(0, 1)
        assert all(b"proxy_draining:0" in call(VIP, PORT, "INFO", "server") for _ in range(20))
        # The hash would send some of these to the other proxy; only the table knows better.
        counters += [Counter(number, 10**9) for number in range(100, 106)]
        wait_until(lambda: all(each.served for each in counters), "all are connected", PATIENCE_S)
        call(PROXIES[0], PORT, "PROXY", "RESUME")
        wait_weights(1, 1)
    for _ in range(2):
        old = leader()
        (other,) = set(DIRECTORS) - {old}
        wait_known(other)
        with event(counters, "a planned change of director"):
            shell(f"systemctl stop {units_of(old)}")
            wait_until(lambda: leader() == other, "the other director leads", PATIENCE_S)
        shell(f"systemctl start {units_of(old)}")
        wait_weights(1, 1)


def wait_known(director: str) -> None:
    """A director that has just started learns of the busy connections within ten seconds."""
    def clients(command: str) -> set[str]:
        return set(re.findall(r"10\.0\.0\.2:\d+", shell(command)))
    list_open = f"ss -Htn state established dst {VIP}"
    earlier = clients(list_open)
    wait_until(lambda: earlier & clients(list_open) <= clients(
        f"ip netns exec {director} ipvsadm -Lnc"), f"{director} knows all", PATIENCE_S, every_s=1)


def check_deaths(counters: list[Counter]) -> None:
    (standby,) = set(DIRECTORS) - {leader()}
    wait_known(standby)
    with event(counters, "the death of a director", is_planned=False):
        cut_power(leader())
    with event(counters, "the death of a proxy's machine", is_planned=False):
        cut_power(PROXIES[1])
    with event(counters, "the death of the primary's machine", is_planned=False):
        cut_power(primary())


def main() -> None:
    set_up_machines()
    start_group()
    start_lvs()
    wait_weights(1, 1)
    counters = [Counter(number, 10**9 if number < 6 else 5) for number in range(8)]
    check_planned_changes(counters)
    check_deaths(counters)


if __name__ == "__main__":
    try:
        main()
    except AssertionError:
        print(shell("journalctl -q -o short-monotonic -n 100"))
        raise
