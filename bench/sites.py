#!/usr/bin/env python3
"""What a second site that takes writes costs, and how soon it has them (active-site).

usage: sites.py [--rounds N] [--rate WRITES] [--seconds S] [--keys N] [--writes N]
                [--megabytes N] [--only NAME] [--replica]
                {cost,lag,cut,hot,outage,replay,growth} BANYAN-SERVER

cost  The processor time of a GET and a SET, as requests.py measures it, of a server that has a
      peer, of one that has a replica instead, and of one that has neither.
lag   One site gets writes at a steady rate, while another client writes and waits with WAITSITES
      until the other site has confirmed that: the way there and back.
cut   Both sites get random SETs while they are apart. Then how long they take to agree, and how
      long a client waits meanwhile.
hot   The same with one key that gets all writes, and goes on getting some. Then, while a third
      site is away and nothing comes to rest, the processor time that these take. With
      --replica, the client waits at a replica of a site.
outage  Both sites write far more than their backlog of 100 MB while they are apart, and one of
      them saves a snapshot. Its memory, and the processor time and the longest wait of a client
      during the writes, the snapshot and the merge.
replay  A site restarts without data while it is cut off, and takes 200 MB of writes. It then copies
      the other site and replays them. The longest wait of a client in each primary and replica,
      in processor time of the thread that serves the client.
growth  The processor time of both sites and the bytes between them during a merge, after N writes
      and after ten times as many. Work that grows in proportion to the writes has a ratio of at
      most 10, and quadratic work one of up to 100.
"""
import argparse
import contextlib
import itertools
import os
import random
import re
import socket
import statistics
import subprocess
import sys
import threading
import time
from collections.abc import Callable

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server, request, wait_for
from requests import measure, split_cores
from site_outages import GROWING, Outage

NAMES = ("ams", "fra")
BATCHES_PER_S = 100
HOT_KEYS = {"counter": "INCR k", "leaderboard": "ZINCRBY k 1 a", "session": "HSET k f v",
            "flag": "SET k v",
            "queue": "RPUSH k a; LPOP k", "recent": "LPUSH k a; LTRIM k 0 99", "log": "RPUSH k a",
            "stream": "XADD k MAXLEN 1000 * f v"}
# {n} counts the writes, and {r} is a random number below 10,000.
REPLAYED = {"counter": "INCR k", "flag": "SET k {n}", "leaderboard": "ZINCRBY k 1 player:{r}",
            "session": "HSET k field:{r} {n}; EXPIRE k 86400",
            "visitors": "SADD k user:{r}; SREM k user:1{r}; SADD k user:1{r}",
            "queue": "RPUSH k job:{n}; LPOP k", "recent": "LPUSH k item:{n}; LTRIM k 0 99",
            "stream": "XADD k MAXLEN 1000 * f {n}", "counters": "INCR key:{r}",
            "keys": "SET key:{n} 0123456789012345678901234567890123456789",
            "log": "RPUSH k line:{n}", "members": "SADD k user:{n}",
            "ranking": "ZADD k {r} user:{n}", "events": "XADD k * f {n}"}


class Site(Server):
    """One of two that know each other's port."""

    def __init__(self, program: str, at: int, ports: list[int], cores: set[int]):
        self.at, self.ports = at, ports
        super().__init__(program, cores)

    def options(self) -> list[str]:
        self.port = self.ports[self.at]
        other = 1 - self.at
        return [*super().options(), "--active-site", NAMES[self.at], "--active-peer", NAMES[other],
                "127.0.0.1", str(self.ports[other])]


class Replica(Server):
    def __init__(self, program: str, primary: Site, cores: set[int]):
        self.primary = primary
        super().__init__(program, cores)

    def options(self) -> list[str]:
        return [*super().options(), "--active-site", NAMES[self.primary.at],
                "--replicaof", "127.0.0.1", str(self.primary.port)]


def two_ports() -> list[int]:
    probes = [socket.create_server(("127.0.0.1", 0)) for _ in NAMES]
    ports = [probe.getsockname()[1] for probe in probes]
    for probe in probes:
        probe.close()
    return ports


def wait_for_peer(site: Site) -> None:
    client = Client(site.port, 10)
    for _ in range(100):
        if b"active_state:online" in client.call(b"ACTIVE", b"STATUS"):
            return
        time.sleep(0.1)
    raise SystemExit("the sites do not connect")


def compare(program: str, rounds: int) -> None:
    server_cores, client_cores = split_cores()
    print(f"{'µs per request':<22}{'peer':>8}{'replica':>8}{'neither':>8}   peer to the others")
    ports = two_ports()
    with (Site(program, 0, ports, server_cores) as ams, Site(program, 1, ports, client_cores),
          Server(program, server_cores) as primary, Server(program, client_cores) as replica,
          Server(program, server_cores) as alone):
        wait_for_peer(ams)
        Client(primary.port).call(b"CONFIG", b"SET", b"repl-diskless-sync-delay", b"0")
        Client(replica.port).call(b"REPLICAOF", b"127.0.0.1", b"%d" % primary.port)
        Client(primary.port).call(b"WAIT", b"1", b"10000")
        for server in (ams, primary, alone):
            measure(server, "SET", client_cores)
        for name in ("GET, one at a time", "SET, one at a time", "GET", "SET"):
            times = [[measure(server, name, client_cores, 0.2) for server in (ams, primary, alone)]
                     for _ in range(rounds)]
            ratios = [statistics.median(each[0] / each[at] for each in times) for at in (1, 2)]
            figures = [*(statistics.median(each) for each in zip(*times)), *ratios]
            print(f"{name:<22}" + "".join(f"{each:>8.2f}" for each in figures), flush=True)


def write(client: Client, commands: str, times: int) -> None:
    batch = b"".join(request(*each.encode().split()) for each in commands.split(";"))
    client.socket.sendall(request(b"CLIENT", b"REPLY", b"OFF") + batch * times)
    client.call(b"CLIENT", b"REPLY", b"ON")


def write_steadily(port: int, commands: str, rate: int, is_over: Callable[[], bool]) -> None:
    client = Client(port)
    next_at = time.monotonic()
    while not is_over():
        write(client, commands, rate // BATCHES_PER_S)
        next_at += 1 / BATCHES_PER_S
        time.sleep(max(0.0, next_at - time.monotonic()))


def measure_lag(program: str, rate: int, seconds: int) -> None:
    ports = two_ports()
    cores = os.sched_getaffinity(0)
    with Site(program, 0, ports, cores) as ams, Site(program, 1, ports, cores):
        wait_for_peer(ams)
        until = time.monotonic() + seconds
        load = threading.Thread(target=write_steadily, args=(
            ams.port, "SET key value:0123456789", rate, lambda: time.monotonic() > until))
        load.start()
        client, waits = Client(ams.port, 30), []
        while time.monotonic() < until:
            client.call(b"SET", b"probe", b"1")
            began = time.monotonic()
            assert client.call(b"WAITSITES", b"1", b"10000") == b":1\r\n"
            waits.append((time.monotonic() - began) * 1000)
            time.sleep(0.005)
        load.join()
    waits.sort()
    median, last = waits[len(waits) // 2], waits[len(waits) * 99 // 100]
    print(f"{rate} writes/s, confirmed by the other site after: median {median:.1f} ms, "
          f"p99 {last:.1f} ms ({len(waits)} writes)")


def field(site: Site, name: bytes) -> int:
    status = Client(site.port).call(b"ACTIVE", b"STATUS")
    return int(re.findall(name + rb"[:=](\d+)", status)[0])


def link(sites: list[Site], on: bool, others: str = "") -> None:
    for site in sites:
        other = 1 - site.at
        peer = f"{NAMES[other]} 127.0.0.1 {site.ports[other] if on else 0}{others}"
        Client(site.port).call(b"CONFIG", b"SET", b"active-peer", peer.encode())


def probe(site: Server, is_over: Callable[[], bool], part: float = 0.999) -> float:
    """The time that this part of all GETs take at most, in milliseconds."""
    client, waits = Client(site.port), []
    with contextlib.suppress(PermissionError):  # a wait for a core is not the server's
        os.sched_setscheduler(0, os.SCHED_FIFO | os.SCHED_RESET_ON_FORK, os.sched_param(1))
    while not waits or len(waits) % 100 != 0 or not is_over():
        began = time.monotonic()
        client.call(b"GET", b"probe")
        waits.append(time.monotonic() - began)
        time.sleep(0.001)
    return sorted(waits)[int((len(waits) - 1) * part)] * 1000


def measure_cut(program: str, keys: int, writes: int) -> None:
    ports = two_ports()
    cores = os.sched_getaffinity(0)
    with Site(program, 0, ports, cores) as ams, Site(program, 1, ports, cores) as fra:
        sites = [ams, fra]
        wait_for_peer(ams)
        client = Client(ams.port)
        for first in range(0, keys, 1000):
            client.call(b"MSET", *[word for key in range(first, first + 1000)
                                   for word in (b"key:%012d" % key, b"0")])
        client.call(b"WAITSITES", b"1", b"0")
        until = time.monotonic() + 3
        quiet = probe(ams, lambda: time.monotonic() > until)
        link(sites, False)
        for site in sites:
            subprocess.run(["redis-benchmark", "-p", str(site.port), "-P", "32", "-n", str(writes),
                            "-r", str(keys), "SET", "key:__rand_int__", NAMES[site.at] * 5],
                           check=True, stdout=subprocess.DEVNULL)
            time.sleep(1)  # redis-benchmark takes its random numbers from the second
        print(f"kept for each write: {field(ams, b'fresh_bytes') / writes:.0f} bytes, and "
              f"{field(ams, b'index_bytes') / writes:.0f} in the index", flush=True)
        link(sites, True)
        began = time.monotonic()
        busy = probe(ams, lambda: all(field(site, b"unsent_bytes") == 0 for site in sites))
        print(f"{keys} keys, {writes} writes on each side: merged after "
              f"{time.monotonic() - began:.1f} s; p99.9 of a GET {busy:.2f} ms, "
              f"quiet {quiet:.2f} ms; {field(ams, b'conflicts_value')} conflicts")


def processor_s(site: Site) -> float:
    info = Client(site.port).call(b"INFO", b"cpu")
    return sum(map(float, re.findall(rb"used_cpu_(?:sys|user):([\d.]+)", info)))


def measure_hot(program: str, name: str, writes: int, at_replica: bool) -> None:
    ports, cores, done = two_ports(), os.sched_getaffinity(0), threading.Event()
    with (Site(program, 0, ports, cores) as ams, Site(program, 1, ports, cores) as fra,
          Replica(program, ams, cores) if at_replica else contextlib.nullcontext(ams) as probed):
        sites = [ams, fra]
        wait_for_peer(ams)
        if at_replica:
            Client(ams.port).call(b"WAIT", b"1", b"20000")
        link(sites, False, " rom - 0")
        for site in sites:
            write(Client(site.port), HOT_KEYS[name], writes)
        loads = [threading.Thread(target=write_steadily, daemon=True,
                                  args=(site.port, HOT_KEYS[name], 1000, done.is_set))
                 for site in sites]
        for load in loads:
            load.start()

        def until_small(counter: bytes) -> str:
            began = time.monotonic()
            longest = probe(probed, lambda: all(field(site, counter) < 100_000 for site in sites),
                            1)
            return f"{time.monotonic() - began:>10.1f} s{longest:>7.0f} ms"
        link(sites, True, " rom - 0")
        print(f"{name:<12}{until_small(b'unsent_bytes')}", end="", flush=True)
        began, before = time.monotonic(), processor_s(ams)
        longest = probe(probed, lambda: time.monotonic() > began + 3, 1)
        busy = (processor_s(ams) - before) / (time.monotonic() - began)
        memory = int(re.findall(rb"used_memory_peak:(\d+)",
                                Client(ams.port).call(b"INFO", b"memory"))[0])
        print(f"{busy:>12.0%}{longest:>7.0f} ms", end="", flush=True)
        link(sites, True)
        print(f"{until_small(b'fresh_bytes')}{memory / writes:>10.0f} B", flush=True)
        done.set()
        for load in loads:
            load.join()


def resident_mb(site: Site, name: str) -> int:
    with open(f"/proc/{site.process.pid}/status") as status:
        return int(re.findall(name + r":\s+(\d+)", status.read())[0]) >> 10


def measure_outage(program: str, writes: int) -> None:
    ports, cores = two_ports(), os.sched_getaffinity(0)
    with Site(program, 0, ports, cores) as ams, Site(program, 1, ports, cores) as fra:
        sites = [ams, fra]

        def start_writes(site: Site, count: int) -> subprocess.Popen[bytes]:
            return subprocess.Popen(
                ["redis-benchmark", "-p", str(site.port), "-P", "4", "-c", "1", "-n", str(count),
                 "-r", "100000", "SET", "key:__rand_int__", NAMES[site.at] * 330],
                stdout=subprocess.DEVNULL)

        def report(phase: str, is_over: Callable[[], bool]) -> None:
            began, before = time.monotonic(), processor_s(ams)
            longest = probe(ams, is_over, 1)
            print(f"{phase:<10}{time.monotonic() - began:>6.1f} s, processor "
                  f"{processor_s(ams) - before:.1f} s, longest wait {longest:.0f} ms, peak memory "
                  f"{resident_mb(ams, 'VmHWM')} MB, disk {field(ams, b'disk_bytes') >> 20} MB",
                  flush=True)

        wait_for_peer(ams)
        start_writes(ams, 700_000).wait()
        Client(ams.port).call(b"WAITSITES", b"1", b"0")
        report("at rest", lambda: field(ams, b"fresh_bytes") == 0)
        link(sites, False)
        for site in sites:
            Client(site.port).call(b"CONFIG", b"SET", b"active-backlog-size", b"100mb")
        start_writes(fra, writes).wait()
        load = start_writes(ams, writes)
        report("writes", lambda: load.poll() is not None)
        client = Client(ams.port)
        client.call(b"BGSAVE")
        report("snapshot",
               lambda: b"rdb_bgsave_in_progress:0" in client.call(b"INFO", b"persistence"))
        assert all(field(site, b"traced_keys") == 0 for site in sites), "the disk was too slow"
        link(sites, True)
        report("merge", lambda: all(field(site, b"fresh_bytes") == 0 for site in sites))


def longest_processor_wait(server: Server, done: threading.Event, waits: list[float]) -> None:
    """The server has one worker, which runs in its first thread."""
    client = Client(server.port)
    with open(f"/proc/{server.process.pid}/schedstat", "rb", buffering=0) as times:
        def processor_ms() -> float:
            return int(os.pread(times.fileno(), 100, 0).split()[0]) / 1e6
        before = processor_ms()
        while not done.is_set():
            client.call(b"GET", b"probe")
            before, spent = processor_ms(), before
            waits[0] = max(waits[0], before - spent)
            time.sleep(0.001)


def fill_journal(site: Site, commands: str, size: int) -> None:
    client, numbers = Client(site.port), itertools.count()
    while field(site, b"unsent_bytes") < size:
        texts = (commands.format(n=next(numbers), r=random.randrange(10_000)) for _ in range(5000))
        write(client, ";".join(texts), 1)


def measure_replay(program: str, name: str, megabytes: int) -> None:
    ports, cores, done = two_ports(), os.sched_getaffinity(0), threading.Event()
    with contextlib.ExitStack() as servers:
        ams = servers.enter_context(Site(program, 0, ports, cores))
        with Site(program, 1, ports, cores):
            wait_for_peer(ams)
            write(Client(ams.port), REPLAYED[name].format(n="first", r=1), 1)
            while field(ams, b"fresh_bytes") > 0 or field(ams, b"unsent_bytes") > 0:
                time.sleep(0.1)
        link([ams], False)
        fra = servers.enter_context(Site(program, 1, [0, ports[1]], cores))
        fra.ports = ports
        probed = [fra, servers.enter_context(Replica(program, fra, cores)),
                  ams, servers.enter_context(Replica(program, ams, cores))]
        for site in (ams, fra):
            Client(site.port).call(b"WAIT", b"1", b"20000")
        fill_journal(fra, REPLAYED[name], megabytes << 20)
        Client(fra.port).call(b"WAIT", b"1", b"60000")
        time.sleep(1)
        waits = [[0.0] for _ in probed]
        probes = [threading.Thread(target=longest_processor_wait, args=(server, done, longest))
                  for server, longest in zip(probed, waits)]
        for each in probes:
            each.start()
        began = time.monotonic()
        link([ams, fra], True)
        while not all(b"active_state:online" in Client(site.port).call(b"ACTIVE", b"STATUS")
                      and field(site, b"fresh_bytes") == 0 for site in (ams, fra)):
            time.sleep(0.1)
        took = time.monotonic() - began
        for site in (ams, fra):
            Client(site.port).call(b"WAIT", b"1", b"60000")
        time.sleep(0.5)
        done.set()
        for each in probes:
            each.join()
        print(f"{name:<12}{took:>8.1f} s" + "".join(f"{ms:>9.0f} ms" for ms, in waits), flush=True)


def write_at_size(site: Site, commands: str, size: int, **values: int) -> None:
    numbers = " ".join(map(str, range(size)))
    client = Client(site.port)
    with client.socket:
        write(client, ";".join(commands.format(n=n, size=size, all=numbers, **values)
                               for n in range(size if "{n}" in commands else 1)), 1)


class Observer:
    """Reads the INFO of sites, and counts its own bytes so that it can leave them out."""

    def __init__(self, sites: list[Site]):
        self.clients, self.own_bytes = [Client(site.port) for site in sites], 0

    def read(self, section: bytes) -> list[dict[str, str]]:
        texts = []
        for client in self.clients:
            client.socket.sendall(question := request(b"INFO", section))
            texts.append(client.read_text())
            self.own_bytes += len(question) + len(request(texts[-1].encode())) - len(b"*1\r\n")
        return [dict(re.findall(r"(\w+):(.*)\r", text)) for text in texts]

    def is_at_rest(self) -> bool:
        return all((each["active_state"], each["active_fresh_bytes"]) == ("online", "0")
                   for each in self.read(b"active"))

    def work(self) -> tuple[float, float]:
        """Milliseconds of processor time, and kilobytes. Each link is a client of one site."""
        seconds = sum(float(each[name]) for each in self.read(b"cpu")
                      for name in ("used_cpu_sys", "used_cpu_user"))
        own_bytes = self.own_bytes
        passed = sum(int(each[name]) for each in self.read(b"stats")
                     for name in ("total_net_input_bytes", "total_net_output_bytes"))
        return seconds * 1000, (passed - own_bytes) / 1000


def cut_and_expire(ams: Site, fra: Site, outage: Outage, size: int) -> None:
    deadline_s = time.time() + 1 + size / 5000
    write_at_size(ams, outage.expiry, size, at=int(deadline_s * 1000))
    wait_for(lambda: field(ams, b"unsent_bytes") == 0, "both sites have the deadline")
    link([ams, fra], False)
    write_at_size(ams, outage.renewal, size)
    if time.time() > deadline_s:
        raise SystemExit("the machine is too busy: the data expired before they were renewed")
    client = Client(fra.port)
    wait_for(lambda: client.call(b"DBSIZE") == b":0\r\n", "the copies have expired")


def measure_merge(program: str, outage: Outage, size: int) -> list[float]:
    ports, cores = two_ports(), os.sched_getaffinity(0)
    with Site(program, 0, ports, cores) as ams, Site(program, 1, ports, cores) as fra:
        observer = Observer([ams, fra])
        wait_for(observer.is_at_rest, "the sites are linked")
        write_at_size(ams, outage.shared, size)
        wait_for(observer.is_at_rest, "both sites have the data")
        cut_and_expire(ams, fra, outage, size) if outage.expiry else link([ams, fra], False)
        turns = [(Client(site.port), commands)
                 for site, commands in ((ams, outage.ams), (fra, outage.fra)) if commands]
        for n, (client, commands) in itertools.product(range(size), turns):
            write(client, commands.format(n=n), 1)
            time.sleep(0.002 if outage.expiry else 0)  # each write expires before the next
        before = observer.work()
        link([ams, fra], True)
        wait_for(observer.is_at_rest, "the sites have merged", 3600, pause_s=0.2)
        spent = [now - then for now, then in zip(observer.work(), before)]
        for site in (ams, fra):
            other = NAMES[1 - site.at].encode()
            if (reply := Client(site.port).call(b"ACTIVE", b"VERIFY", other)) != b"*0\r\n":
                raise SystemExit(f"the sites differ after the merge: {reply[:200]!r}")
        return spent


def measure_growth(program: str, names: list[str], size: int) -> None:
    columns = f"{size:>10}{10 * size:>10}{'ratio':>8}"
    print(f"{'':<20}{'processor time, ms':>28}{'sent, kB':>28}\n{'':<20}{columns}{columns}")
    for name in names:
        runs = [measure_merge(program, GROWING[name], each) for each in (size, 10 * size)]
        print(f"{name:<20}" + "".join(f"{small:>10.0f}{large:>10.0f}{large / small:>8.1f}"
                                      for small, large in zip(*runs)), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--rate", type=int, default=50_000)
    parser.add_argument("--seconds", type=int, default=10)
    parser.add_argument("--keys", type=int, default=10_000_000)
    parser.add_argument("--writes", type=int,
                        help="12,000,000 for cut, 500,000 for hot, 2,000,000 for outage, "
                             "1,000 for growth")
    parser.add_argument("--megabytes", type=int, default=200)
    parser.add_argument("--only", choices=list(HOT_KEYS | REPLAYED | GROWING))
    parser.add_argument("--replica", action="store_true")
    parser.add_argument("what", choices="cost lag cut hot outage replay growth".split())
    parser.add_argument("program", metavar="BANYAN-SERVER")
    options = parser.parse_args()
    if options.what == "cost":
        compare(options.program, options.rounds)
    elif options.what == "lag":
        measure_lag(options.program, options.rate, options.seconds)
    elif options.what == "cut":
        measure_cut(options.program, options.keys, options.writes or 12_000_000)
    elif options.what == "outage":
        measure_outage(options.program, options.writes or 2_000_000)
    elif options.what == "growth":
        measure_growth(options.program, [options.only] if options.only else list(GROWING),
                       options.writes or 1000)
    elif options.what == "replay":
        print(f"{'':<12}{'linked':>10}{'replaying':>12}{'replica':>12}{'merging':>12}"
              f"{'replica':>12}")
        for name in [options.only] if options.only else REPLAYED:
            measure_replay(options.program, name, options.megabytes)
    else:
        print(f"{'':<12}{'merged, longest wait':>22}{'a site is away':>22}{'at rest':>22}"
              f"{'a write':>12}")
        for name in [options.only] if options.only else HOT_KEYS:
            measure_hot(options.program, name, options.writes or 500_000, options.replica)


if __name__ == "__main__":
    main()
