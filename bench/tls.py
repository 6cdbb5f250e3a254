#!/usr/bin/env python3
"""What encryption costs a server, and what handshakes cost its other clients.

usage: tls.py [--rounds N] [--rate N] [--key ec] [--only get,handshakes] NAME=CMD [NAME=CMD ...]

- GET: processor time per request, one at a time and 32 at a time, as requests.py measures it.
- Handshakes: a prober asks for a key 1,000 times a second, by the clock, while other clients
  connect --rate times a second, with a full handshake each. Prints the 99th
  percentile of its waits without them and with them.

For GET, the server gets the last core, the clients the others. Prints the medians of all rounds.
"""
import argparse
import multiprocessing
import os
import socket
import ssl
import statistics
import subprocess
import sys
import tempfile
import time
from pathlib import Path

sys.path.insert(0, str(Path(__file__).resolve().parents[1] / "tests"))
sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from lib.tls import Certificates
from load import Server, request, run_first
from requests import KEYS, processor_seconds

PERIOD_S = 0.001
SECONDS = 5
CONNECTING = 5  # processes: each waits for its handshake before it begins the next


class TlsServer(Server):
    def __init__(self, command: str, certificates: Certificates,
                 cores: set[int] | None = None):
        with socket.socket() as probe:
            probe.bind(("127.0.0.1", 0))
            self.tls_port = probe.getsockname()[1]
        words = [*certificates.options(self.tls_port)[2:],  # it has another port, too
                 "--tls-auth-clients", "optional"]
        super().__init__(" ".join([command, *words]), cores)


def benchmark(server: TlsServer, certificates: Certificates, cores: set[int], command: str,
              depth: int, count: int) -> float:
    """Microseconds of the server's processor time per request."""
    before = processor_seconds(server.process.pid)
    subprocess.run(["redis-benchmark", "-p", str(server.tls_port), "--tls", "--cacert",
                    certificates.path("authority.crt"), "--cert", certificates.path("server.crt"),
                    "--key", certificates.path("server.key"), "-q", "-c", "50", "-P", str(depth),
                    "-n", str(count), "-r", str(KEYS), *command.split()], check=True,
                   stdout=subprocess.DEVNULL, preexec_fn=lambda: os.sched_setaffinity(0, cores))
    return (processor_seconds(server.process.pid) - before) / count * 1e6


def measure_get(server: TlsServer, certificates: Certificates, cores: set[int],
                depth: int) -> float:
    benchmark(server, certificates, cores, "SET key:__rand_int__ value:0123456789", 32, 1_000_000)
    return benchmark(server, certificates, cores, "GET key:__rand_int__", depth,
                     200_000 if depth == 1 else 2_000_000)


def wait_until(due: float) -> None:
    while (left := due - time.perf_counter()) > 0:
        time.sleep(left * 0.5)


def connect_at_rate(port: int, certificates: Certificates, rate: int, done) -> None:
    context = certificates.context(None)  # signing and verifying would take a core, too
    context.verify_mode = ssl.CERT_NONE
    context.set_ecdh_curve("prime256v1")  # some systems prefer P-384, which costs 6 ms on each side
    due = time.perf_counter()
    while True:
        due += 1 / rate
        wait_until(due)
        with socket.create_connection(("127.0.0.1", port)) as plain:
            with context.wrap_socket(plain) as client:
                client.sendall(b"PING\r\n")
                client.recv(16)
        with done.get_lock():
            done.value += 1


def probe(port: int, certificates: Certificates, out) -> None:
    """Puts the 99th percentile of the waits, in milliseconds."""
    client = certificates.context().wrap_socket(socket.create_connection(("127.0.0.1", port)))
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    line, waits = request(b"GET", b"probed"), []
    due = time.perf_counter()
    for _ in range(round(SECONDS / PERIOD_S)):
        due += PERIOD_S
        wait_until(due)
        client.sendall(line)
        client.recv(64)
        waits.append(time.perf_counter() - due)
    out.put(statistics.quantiles(waits, n=100)[98] * 1e3)


def waits_of_another(server: TlsServer, certificates: Certificates) -> float:
    out: multiprocessing.Queue = multiprocessing.Queue()
    prober = multiprocessing.Process(target=probe, args=(server.tls_port, certificates, out))
    prober.start()
    run_first(server.process, prober.pid)
    found = out.get()
    prober.join()
    return found


def measure_handshakes(server: TlsServer, certificates: Certificates,
                       rate: int) -> tuple[float, float, float]:
    """The percentile without and with handshakes, and how many there were in a second."""
    quiet = waits_of_another(server, certificates)
    done, rate_of_each = multiprocessing.Value("i", 0), rate // CONNECTING
    connecting = [multiprocessing.Process(target=connect_at_rate, daemon=True,
                                          args=(server.tls_port, certificates, rate_of_each, done))
                  for _ in range(CONNECTING)]
    for each in connecting:
        each.start()
    loud = waits_of_another(server, certificates)
    for each in connecting:
        each.kill()
        each.join()
    return quiet, loud, done.value / SECONDS


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--rate", type=int, default=500)
    parser.add_argument("--key", default="rsa:2048", help="of the certificate; or ec, for P-256")
    parser.add_argument("--only", default="get,handshakes")
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    commands = dict(server.split("=", 1) for server in options.servers)
    cores = os.sched_getaffinity(0)
    server_cores = {max(cores)}
    client_cores = cores - server_cores or cores
    with tempfile.TemporaryDirectory() as folder:
        certificates = Certificates(Path(folder) / "tls", key=options.key)
        for depth in (1, 32) if "get" in options.only else ():
            times: dict[str, list[float]] = {name: [] for name in commands}
            for _ in range(options.rounds):
                for name, command in commands.items():
                    with TlsServer(command, certificates, server_cores) as server:
                        times[name].append(measure_get(server, certificates, client_cores, depth))
            medians = [statistics.median(each) for each in times.values()]
            print(f"GET, {depth} at a time: " + ", ".join(
                f"{name} {each:.2f} µs" for name, each in zip(commands, medians))
                + f"; ratio {medians[0] / medians[-1]:.2f}", flush=True)
        for name, command in commands.items() if "handshakes" in options.only else ():
            rounds = []
            for _ in range(options.rounds):
                with TlsServer(command, certificates) as server:
                    rounds.append(measure_handshakes(server, certificates, options.rate))
            quiet, loud, rate = (statistics.median(each) for each in zip(*rounds))
            print(f"{name}: p99 {quiet:.2f} ms, {loud:.2f} ms with {rate:.0f} handshakes a second",
                  flush=True)


if __name__ == "__main__":
    main()
