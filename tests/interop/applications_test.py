"""Applications that were written for Redis, and live on its scripts, run without a change."""
import subprocess

from interop.interop_clients_test import PYTHON, SCRIPTS, check_clients, node_scripts, running
from lib.nodes import Nodes, Skip

RUBY = "/usr/bin/ruby"  # with the packages of Debian


def skip_without(package: str, *words: str) -> None:
    """Unless the command, which uses the package, goes well."""
    try:
        subprocess.run(words, capture_output=True, check=True)
    except (OSError, subprocess.CalledProcessError):
        raise Skip(f"{package} is not installed") from None


def check(nodes: Nodes, program: list, worker: list | None = None) -> None:
    """The program, which checks all itself, ends well with one worker thread and with four. Beside
    it runs a worker process of the application, if it has one."""
    ports = [nodes.banyan(threads=threads).port for threads in (1, 4)]
    commands = [["/usr/bin/env", f"REDIS_URL=redis://127.0.0.1:{port}", *words]
                for port in ports for words in ([*program, port], worker) if words]
    with running(nodes.folder, commands, []) as scripts:
        for script in scripts[::2 if worker else 1]:
            try:
                code = script.process.wait(50)
            except subprocess.TimeoutExpired:
                code = None
            assert code == 0, "\n".join([f"exit code {code}", *(one.errors() for one in scripts)])


def test_locks_of_redis_py_exclude_each_other(nodes: Nodes):
    skip_without("python3-redis", PYTHON, "-c", "import redis")
    check(nodes, [PYTHON, SCRIPTS / "redis_py_lock.py"])


def test_rq_runs_jobs(nodes: Nodes):
    skip_without("python3-rq", PYTHON, "-c", "import rq")
    check(nodes, [PYTHON, SCRIPTS / "rq_jobs.py"])


def test_sidekiq_runs_jobs(nodes: Nodes):
    skip_without("ruby-sidekiq", RUBY, "-e", "require 'sidekiq'")
    jobs = SCRIPTS / "sidekiq_jobs.rb"
    check(nodes, [RUBY, jobs], worker=[RUBY, "/usr/bin/sidekiq", "-c", "2", "-r", jobs])


def test_scripts_of_ioredis_run(nodes: Nodes):
    check(nodes, ["node", node_scripts(nodes.folder) / "ioredis_scripts.mjs"])


def test_bullmq_runs_jobs(nodes: Nodes):
    check(nodes, ["node", node_scripts(nodes.folder) / "bullmq_jobs.mjs"])


def test_bullmq_goes_on_after_a_failover(nodes: Nodes):
    check_clients(nodes, [["node", node_scripts(nodes.folder) / "bullmq_sentinels.mjs"]], threads=4)


def test_applications_go_on_after_a_failover(nodes: Nodes):
    """Locks, a limiter, and the jobs of RQ and Sidekiq."""
    skip_without("python3-rq", PYTHON, "-c", "import redis, rq")
    skip_without("ruby-sidekiq", RUBY, "-e", "require 'sidekiq'")
    check_clients(nodes, [["node", node_scripts(nodes.folder) / "ioredis_scripts_sentinels.mjs"],
                          [PYTHON, SCRIPTS / "redis_py_lock_sentinels.py"],
                          [PYTHON, SCRIPTS / "rq_sentinels.py"],
                          [RUBY, SCRIPTS / "sidekiq_sentinels.rb"]], threads=4)


test_scripts_of_ioredis_run.limit_s = 120  # npm may have to install
test_bullmq_runs_jobs.limit_s = 120
test_bullmq_goes_on_after_a_failover.limit_s = 200
test_applications_go_on_after_a_failover.limit_s = 300
