"""Applications that were written for one Redis server, and are given nothing but its URL.

Each has a script in tests/clients. With the argument "check", the script uses the application once
and exits with 0 if all went well; a job queue adds the jobs CHECKED_JOBS. With "produce", it adds a
job for each number on its standard input, and prints "acknowledged N" or "failed N ERROR". A job
appends its number to a file, so that the record of runs does not depend on the servers under test.
"""
import os
import re
import subprocess
from pathlib import Path

from .javascript import SCRIPTS, node_scripts
from .nodes import Node, Nodes, Skip

PYTHON, RUBY = "/usr/bin/python3", "/usr/bin/ruby"  # with the packages of Debian
PACKAGES = ("python3-celery", "python3-django-redis", "python3-rq", "ruby-sidekiq")
CHECKED_JOBS = {1, 2, 3, 4, 5}


class Program(Node):
    """A process of an application. As a Node, it is ended with the test, and so are its children.
    The report of a failed test includes its output."""

    def __init__(self, folder: Path, words: list, environment: dict[str, str]):
        super().__init__(words[0], folder, {})
        with open(self.log_path, "a") as log:
            self.process = subprocess.Popen(words, cwd=folder, env=os.environ | environment,
                                            stdin=subprocess.PIPE, stdout=log,
                                            stderr=subprocess.STDOUT, bufsize=0)


class Application:
    """The commands that start an application's script and, for a job queue, its worker."""

    def __init__(self, nodes: Nodes, url: str, name: str, script: list, worker: list,
                 site: str):
        self.nodes, self.name, self.script, self.worker = nodes, name, script, worker
        self.file_name = name + site
        self.runs_file = nodes.folder / f"{self.file_name}.runs"
        self.runs_file.touch()
        self.environment = {"REDIS_URL": url, "RUNS_FILE": str(self.runs_file),
                            "PYTHONPATH": str(SCRIPTS), "PYTHONUNBUFFERED": "1"}

    def start_script(self, mode: str) -> Program:
        return self._start(mode, [*self.script, mode])

    def start_worker(self) -> Program:
        return self._start("worker", self.worker)

    def _start(self, role: str, words: list) -> Program:
        program = Program(self.nodes.folder / f"{self.file_name}-{role}", words, self.environment)
        self.nodes.nodes.append(program)
        return program

    def runs(self) -> list[int]:
        """The numbers of the jobs that have run, once for each run."""
        return [int(number) for number in re.findall(r"(\d+)\n", self.runs_file.read_text())]


def skip_without_packages() -> None:
    for package in PACKAGES:
        if not Path(f"/var/lib/dpkg/info/{package}.list").exists():
            raise Skip(f"{package} is not installed")


def applications(nodes: Nodes, server: Node, site: str = "") -> list[Application]:
    """All of them, as clients of this server or proxy. None is started yet. Those of one `site`
    have their own files."""
    skip_without_packages()
    url = f"redis://{server.address}"
    bullmq, sidekiq = node_scripts(nodes.folder) / "bullmq_app.mjs", SCRIPTS / "sidekiq_app.rb"
    commands: list[tuple[str, list, list]] = [
        ("BullMQ", ["node", bullmq], ["node", bullmq, "work"]),
        ("Celery", [PYTHON, SCRIPTS / "celery_app.py"],
         [PYTHON, "-m", "celery", "--app", "celery_app", "worker"]),
        ("RQ", [PYTHON, SCRIPTS / "rq_app.py"], [PYTHON, "/usr/bin/rq", "worker", "--url", url]),
        ("Sidekiq", [RUBY, sidekiq], [RUBY, "/usr/bin/sidekiq", "--require", sidekiq]),
        ("Django", [PYTHON, SCRIPTS / "django_app.py"], []),
    ]
    return [Application(nodes, url, *each, site) for each in commands]
