#!/usr/bin/env python3
"""How much processor time a server spends on one request.

usage: requests.py [--rounds N] [--only get,lpush] [--filters | --scripts | --rules]
                   NAME=CMD [NAME=CMD ...]

redis-benchmark sends the requests with 50 connections, to each server in turn; the server gets the
last core, the client the others. Prints the median of all rounds in microseconds, and the ratio to
the last server: ratios of one run say more than single figures.
"""
import argparse
import hashlib
import os
import shlex
import statistics
import subprocess
import sys
from pathlib import Path

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from load import Client, Server

KEYS = 1_000_000
FIELDS = " ".join(f"attribute{number} text-of-attribute{number}" for number in range(20))
# What is sent, how many at a time on a connection, and how many in all.
WORKLOADS = {
    "SET, one at a time": ("SET key:__rand_int__ value:0123456789", 1, 200_000),
    "GET, one at a time": ("GET key:__rand_int__", 1, 200_000),
    "SET": ("SET key:__rand_int__ value:0123456789", 32, 2_000_000),
    "GET": ("GET key:__rand_int__", 32, 2_000_000),
    "SET with EX": ("SET session:__rand_int__ value:0123456789 EX 3600", 32, 1_000_000),
    "INCR": ("INCR counter:__rand_int__", 32, 1_000_000),
    "LPUSH": ("LPUSH list element:0123456789", 32, 1_000_000),
    "SADD": ("SADD set element:__rand_int__", 32, 1_000_000),
    "HSET": ("HSET hash field:__rand_int__ value:0123456789", 32, 1_000_000),
    "ZADD": ("ZADD sorted __rand_int__ element:__rand_int__", 32, 1_000_000),
    "XADD": ("XADD stream * field value:0123456789", 32, 1_000_000),
    "SPOP": ("SPOP set", 32, 500_000),
    "LRANGE of 100": ("LRANGE list 0 99", 4, 200_000),
    "ZRANGE of 50": ("ZRANGE sorted 0 49 WITHSCORES", 4, 200_000),
    "HSET of 20 fields": (f"-r 100000 HSET object:__rand_int__ {FIELDS}", 8, 400_000),
    "HGETALL of 20": ("-r 100000 HGETALL object:__rand_int__", 8, 400_000),
    "HSET in 20 fields": ("-r 100000 HSET object:__rand_int__ attribute15 __rand_int__", 32,
                          1_000_000),
    "SET of 16 KB": ("-r 5000 -d 16384 -t set", 1, 100_000),
    "GET of 16 KB": ("-r 5000 -t get", 1, 100_000),
    "SET of 512 KB": ("-r 100 -d 524288 -t set", 1, 5_000),
    "GET of 512 KB": ("-r 100 -t get", 1, 5_000),
}
# With --filters, beside SET and GET: for servers that have them.
FILTER_WORKLOADS = {
    "BF.ADD": ("BF.ADD bloom key:__rand_int__", 32, 2_000_000),
    "BF.EXISTS": ("BF.EXISTS bloom key:__rand_int__", 32, 2_000_000),
    "CF.ADD": ("CF.ADDNX cuckoo key:__rand_int__", 32, 2_000_000),
    "CF.EXISTS": ("CF.EXISTS cuckoo key:__rand_int__", 32, 2_000_000),
}
# A token bucket: four commands.
LIMITER = """
local time = redis.call('TIME')
local now = time[1] + time[2] / 1e6
local bucket = redis.call('HMGET', KEYS[1], 'tokens', 'at')
local rate, size = tonumber(ARGV[1]), tonumber(ARGV[2])
local tokens = math.min(size, (bucket[1] or size) + (now - (bucket[2] or now)) * rate)
local is_allowed = tokens >= 1
if is_allowed then tokens = tokens - 1 end
redis.call('HSET', KEYS[1], 'tokens', tokens, 'at', now)
redis.call('PEXPIRE', KEYS[1], math.ceil(size / rate * 1000))
return is_allowed and 1 or 0"""
LOOP = """
local words, sum = {}, 0
for i = 1, 1000 do
  sum = sum + i * 2
  words[#words + 1] = 'item:' .. sum
end
return #table.concat(words, ',')"""
SUM = "local sum = 0 for i = 1, 20000 do sum = sum + i % 7 * 2 end return sum"
# With --scripts, beside GET.
SCRIPT_WORKLOADS = {
    "GET while tracking, one at a time": ("GET key:__rand_int__", 1, 200_000),
    "GET while tracking": ("GET key:__rand_int__", 32, 2_000_000),
    "EVAL of a GET": ("EVAL \"return redis.call('GET', KEYS[1])\" 1 key:__rand_int__", 16, 500_000),
    "EVALSHA, limiter": (f"EVALSHA {hashlib.sha1(LIMITER.encode()).hexdigest()} 1 "
                         "limit:__rand_int__ 10 100", 16, 200_000),
    "EVAL of a loop": (f'EVAL "{LOOP}" 0', 16, 20_000),
    "EVAL of arithmetic": (f'EVAL "{SUM}" 0', 16, 10_000),
}
# With --rules, beside SET and GET: for a user with ten of them.
RULES = ["-@all", "+@read", "+@write", "+@connection", "-@dangerous", "+info", "~counter:*",
         "~session:*", "%R~config:*", "~key:*"]
RULE_WORKLOADS = {
    "SET with ten rules": ("SET key:__rand_int__ value:0123456789", 32, 2_000_000),
    "GET with ten rules": ("GET key:__rand_int__", 32, 2_000_000),
}
# What comes first, unmeasured.
BEFORE = {"GET": "SET", "GET, one at a time": "SET", "BF.EXISTS": "BF.ADD", "CF.EXISTS": "CF.ADD",
          "SPOP": "SADD", "LRANGE of 100": "LPUSH", "ZRANGE of 50": "ZADD",
          "HGETALL of 20": "HSET of 20 fields", "HSET in 20 fields": "HSET of 20 fields",
          "GET of 16 KB": "SET of 16 KB", "GET of 512 KB": "SET of 512 KB",
          "GET while tracking, one at a time": "SET", "GET while tracking": "SET",
          "EVAL of a GET": "SET", "GET with ten rules": "SET"}


def processor_seconds(pid: int) -> float:
    """Of all threads, as the scheduler counts it."""
    states = Path(f"/proc/{pid}/task").glob("*/schedstat")
    return sum(int(state.read_text().split()[0]) for state in states) / 1e9


def send(server: Server, words: list[str], client_cores: set[int]) -> float:
    """Runs redis-benchmark, and returns the 99th percentile of its waits in microseconds."""
    done = subprocess.run(["redis-benchmark", "-p", str(server.port), "--csv", "-c", "50", "-r",
                           str(KEYS), *words], capture_output=True, text=True,
                          preexec_fn=lambda: os.sched_setaffinity(0, client_cores))
    if done.returncode != 0:
        raise SystemExit(f"redis-benchmark: {done.stderr}")
    return float(done.stdout.split(",")[-2].strip('"')) * 1000


def measure(server: Server, name: str, client_cores: set[int], share: float = 1) -> float:
    """Sends this share of the workload's requests."""
    command, depth, whole = (WORKLOADS | FILTER_WORKLOADS | SCRIPT_WORKLOADS | RULE_WORKLOADS)[name]
    count = int(whole * share)
    more = ["--enable-tracking"] if "tracking" in name else []
    if name in RULE_WORKLOADS:
        Client(server.port).call(b"ACL", b"SETUSER", b"bound", b"on", b">secret",
                                 *(rule.encode() for rule in RULES))
        more = ["--user", "bound", "-a", "secret"]
    before = processor_seconds(server.process.pid)
    send(server, ["-P", str(depth), "-n", str(count), *more, *shlex.split(command)], client_cores)
    return (processor_seconds(server.process.pid) - before) / count * 1e6


def split_cores() -> tuple[set[int], set[int]]:
    """Those of the server and of the client."""
    cores = os.sched_getaffinity(0)
    server_cores = {max(cores)}
    return server_cores, cores - server_cores or cores


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__,
                                     formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", default="", help="workloads with one of these in their name")
    parser.add_argument("--filters", action="store_true", help="filters, beside SET and GET")
    parser.add_argument("--scripts", action="store_true", help="scripts and tracking, beside GET")
    parser.add_argument("--rules", action="store_true", help="a user with rules, beside GET")
    parser.add_argument("--items", type=int, default=KEYS, help="that the filters are made for")
    parser.add_argument("servers", nargs="+", metavar="NAME=CMD")
    options = parser.parse_args()
    chosen = list(WORKLOADS)
    if options.filters:
        chosen = ["SET", "GET", *FILTER_WORKLOADS]
    if options.scripts:
        chosen = ["GET, one at a time", "GET", *SCRIPT_WORKLOADS]
    if options.rules:
        chosen = ["SET", "GET", *RULE_WORKLOADS]
    chosen = [name for name in chosen
              if any(part in name.lower() for part in options.only.lower().split(","))]
    commands = dict(server.split("=", 1) for server in options.servers)
    server_cores, client_cores = split_cores()
    print(f"{'µs per request':<34}" + "".join(f"{name:>14}" for name in commands) + "   ratio")
    for name in chosen:
        times: dict[str, list[float]] = {server: [] for server in commands}
        for _ in range(options.rounds):
            for label, command in commands.items():
                with Server(command, server_cores) as server:
                    if name in FILTER_WORKLOADS:
                        client = Client(server.port)
                        client.call(b"BF.RESERVE", b"bloom", b"0.01", b"%d" % options.items)
                        client.call(b"CF.RESERVE", b"cuckoo", b"%d" % (2 * options.items))
                    if name in SCRIPT_WORKLOADS:
                        Client(server.port).call(b"SCRIPT", b"LOAD", LIMITER.encode())
                    if name in BEFORE:
                        measure(server, BEFORE[name], client_cores)
                    times[label].append(measure(server, name, client_cores))
        medians = [statistics.median(each) for each in times.values()]
        print(f"{name:<34}" + "".join(f"{each:>14.3f}" for each in medians)
              + f"{medians[0] / medians[-1]:>8.2f}", flush=True)


if __name__ == "__main__":
    main()
