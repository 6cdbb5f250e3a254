"""What a trial leaves behind: its timeline, and the promises that it saw broken."""
import json
import threading
import time
from dataclasses import asdict, dataclass, field
from pathlib import Path

KINDS = {f"{check}/{word}" for check, words in {
    "safety": "lost repeated half copies-differ relay-differs backup-differs home stranger order "
              "two-primaries crash search state",
    "recovery": "start no-failover needless-failover unserved not-whole operation error "
                "redirection script",
    "honesty": "health doctor dashboard verdict incident alert false-alarm stale-read",
    "bounds": "memory descriptors retries log refused-below-limit cache-emptied silent-error",
}.items() for word in words.split()}
# These kinds of findings leave the deployment in a state from which the next round can begin.
PASSING = ("safety/home", "recovery/no-failover", "recovery/script", "recovery/redirection",
           "recovery/error")


@dataclass(frozen=True)
class Finding:
    kind: str   # the check and what it found, as in "safety/lost"
    text: str
    round: int  # counted from 1; 0 is the start of the deployment

    @property
    def ends_trial(self) -> bool:
        """After such a finding, further rounds would only show its consequences."""
        return self.kind.startswith(("safety/", "recovery/")) and self.kind not in PASSING


@dataclass
class Result:
    findings: list[Finding] = field(default_factory=list)
    rounds: int = 0      # that have begun
    writes: int = 0      # that were acknowledged
    was_starved: bool = False  # the machine was too busy for the timeouts of the servers
    excused: list[str] = field(default_factory=list)  # what such earlier attempts found
    error: str = ""      # of the tool itself; the trial then says nothing about the programs

    def save(self, path: Path) -> None:
        path.write_text(json.dumps(asdict(self), indent=1) + "\n")

    @staticmethod
    def load(path: Path) -> "Result":
        fields = json.loads(path.read_text())
        return Result(**fields | {"findings": [Finding(**each) for each in fields["findings"]]})


class Journal:
    """Any thread may write to it."""

    def __init__(self, timeline: Path) -> None:
        self.file = timeline.open("w", buffering=1)
        self.result = Result()
        self.began = time.monotonic()
        self.lock = threading.RLock()

    def note(self, text: str) -> None:
        now = time.time()  # as in the logs of the servers
        stamp = time.strftime("%H:%M:%S", time.localtime(now)) + f".{int(now % 1 * 1000):03}"
        with self.lock:
            self.file.write(f"{stamp} {time.monotonic() - self.began:7.2f}  {text}\n")

    def find(self, kind: str, text: str) -> None:
        """Only the first finding of each kind in a round is kept."""
        assert kind in KINDS, kind
        with self.lock:
            found = self.result.findings
            if not any(each.kind == kind and each.round == self.result.rounds for each in found):
                found.append(Finding(kind, text, self.result.rounds))
                self.note(f"FOUND {kind}: {text}")

    def is_over(self) -> bool:
        return bool(self.result.error) or any(each.ends_trial for each in self.result.findings)
