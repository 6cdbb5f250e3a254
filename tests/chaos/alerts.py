"""The check of alerts: an outage that the dashboard shows is also sent to its webhook, once."""
import time
from typing import Any

from lib.webhook import Webhook

from .findings import Journal
from .member import Member

ALERT_DELAY_S = 6  # after the headline shows an outage


class Alerts:
    def __init__(self, hook: Webhook, dashboard: Member, journal: Journal) -> None:
        self.hook, self.dashboard, self.journal = hook, dashboard, journal
        self.outage: tuple[int, float] | None = None  # the process that shows it, and since when
        self.checked = 0
        self.last: tuple[int, Any] = (0, None)  # a process, and what it has sent

    def look(self, level: str | None) -> None:
        """`level` is that of the headline, or None if the dashboard does not answer."""
        process, messages = self.dashboard.starts, list(self.hook.messages)
        for message in messages[self.checked:]:
            told = [message[name] for name in ("severity", "headline", "lost_primaries")]
            self.journal.note(f"alert: {told}")
            if self.last == (process, told):
                self.journal.find("honesty/alert", f"the dashboard sends {told} twice")
            self.last = (process, told)
        self.checked = len(messages)
        if level != "bad":
            self.outage = None
        elif not self.outage or self.outage[0] != process:
            self.outage = (process, time.monotonic())
        elif time.monotonic() > self.outage[1] + ALERT_DELAY_S and \
                not (messages and messages[-1]["severity"] == "critical"):
            self.journal.find("honesty/alert", "the dashboard has shown an outage for "
                                               f"{ALERT_DELAY_S} s, but has sent no critical alert")
