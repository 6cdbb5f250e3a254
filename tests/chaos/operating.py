"""What the operations of one event share."""
import random
import time
from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any, TypeVar

from lib.resp import ReplyError

from . import web
from .deployment import Deployment, Site
from .member import Member
from .patience import insist, require
from .story import Story
from .wholeness import require_whole
from .workload import Workload

T = TypeVar("T")


@dataclass
class Operator:
    """It repeats a step that fails, for as long as faults last and for `patience_s` after them."""
    deployment: Deployment
    workload: Workload
    story: Story
    chance: random.Random
    patience_s: float
    step_began: float = 0.0

    @property
    def site(self) -> Site:
        return self.deployment.sites[0]

    def note(self, text: str) -> None:
        self.step_began = time.monotonic()
        self.deployment.journal.note(text)

    def time_left(self) -> float:
        if self.deployment.journal.is_over():
            return 0
        patience_s = self.patience_s + self.story.tilt_s()
        return max(self.story.healed, self.step_began) + patience_s - time.monotonic()

    def insist(self, attempt: Callable[[], T]) -> T:
        return insist(attempt, self.time_left)

    def wait_whole(self) -> None:
        self.step_began = time.monotonic()
        self.insist(partial(require_whole, self.deployment))

    def api(self, path: str, body: object = None) -> Any:
        assert self.site.dashboard
        return web.api(self.site.dashboard, path, body)

    def shown_address(self, member: Member) -> str:
        """What the dashboard calls this server."""
        shown = [node["address"] for node in self.api("deployment")["nodes"]
                 if member.is_at(node["address"].rpartition(":")[0])]
        require(shown, f"the dashboard does not show {member}")
        return shown[0]

    def forget(self, ids: list[str]) -> None:
        """The nodes of the cluster forget these, which have ended."""
        def tell(member: Member, node: str) -> None:
            try:
                member.call("CLUSTER", "FORGET", node)
            except ReplyError as error:
                if "Unknown node" not in str(error):
                    raise
        for member in self.site.servers():
            for node in ids:
                self.insist(partial(tell, member, node))

    def set_on(self, members: list[Member], name: str, value: object) -> None:
        for member in members:
            self.insist(partial(member.call, "CONFIG", "SET", name, value))
            self.insist(partial(member.call, "CONFIG", "REWRITE"))
