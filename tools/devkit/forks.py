"""Starts process tests as forks of one interpreter that has already loaded them.

A new interpreter would spend a third of a second on imports, which is more than most tests need
for their work. The runner has threads and therefore cannot fork, so a *fork server* does it. It
answers one line of JSON with another, and ends when its input is closed. It reaps a test only when
it is asked to, so that the runner can use the test's process id until then, as that of a child.
"""
import atexit
import gc
import json
import os
import subprocess
import sys
import tempfile
import threading
import traceback
from collections.abc import Callable
from typing import Any, NoReturn

from .common import ROOT, DevError, Ended, reap, watch_group

Work = Callable[[], int]  # returns the exit code


class ForkServer:
    """The runner's side. Any thread may use it."""

    def __init__(self, command: list[str], env: dict[str, str]) -> None:
        """`command` starts a program that calls serve()."""
        self.lock = threading.Lock()
        self.process = subprocess.Popen(command, cwd=ROOT, env=env, process_group=0, text=True,
                                        stdin=subprocess.PIPE, stdout=subprocess.PIPE)
        atexit.register(self.process.communicate)

    def watch(self, words: list[str], limit_s: float) -> Ended:
        """As common.watch(), for the work that the server makes of these words."""
        with tempfile.NamedTemporaryFile(prefix="banyan-output-") as output:
            pid = self.ask(start=words, output=output.name)
            return watch_group(pid, limit_s, output, lambda: self.ask(reap=pid))

    def ask(self, **request: object) -> Any:
        assert self.process.stdin and self.process.stdout
        with self.lock:
            print(json.dumps(request), file=self.process.stdin, flush=True)
            if answer := self.process.stdout.readline():
                return json.loads(answer)
        raise DevError(f"the fork server of the tests has ended with {self.process.wait()}")


def serve(prepare: Callable[..., Work]) -> None:
    """The server's side. `prepare` gets the words of a request, and runs before the fork."""
    with os.fdopen(os.dup(1), "w") as answers:
        os.dup2(2, 1)  # what a module prints must not be taken for an answer
        for line in sys.stdin:
            request = json.loads(line)
            if "reap" in request:
                answer: object = reap(request["reap"])
            else:
                answer = start(prepare(*request["start"]), request["output"], answers.fileno())
            print(json.dumps(answer), file=answers, flush=True)


def start(work: Work, output: str, answers: int) -> int:
    gc.freeze()  # a collection in the child would otherwise copy every page
    if pid := os.fork():
        os.setpgid(pid, pid)
        return pid
    os.setpgid(0, 0)  # on both sides, so that neither goes on before the group exists
    os.close(answers)
    with open(os.devnull) as nothing, open(output, "a") as file:
        for source, target in ((nothing, 0), (file, 1), (file, 2)):
            os.dup2(source.fileno(), target)
    finish(work)


def finish(work: Work) -> NoReturn:
    """The child must not return into the server's loop, and need not free its objects."""
    code = 1
    try:
        code = work()
    except BaseException:
        traceback.print_exc()
    finally:
        os._exit(code)
