"""Makes a failing plan as short as it can be."""
from collections.abc import Callable, Iterator
from dataclasses import replace

from .plan import Plan


def shorter_plans(plan: Plan) -> Iterator[Plan]:
    """First the last round alone, and then the plan without one round or one event."""
    rounds = plan.rounds
    if len(rounds) > 2:
        yield replace(plan, rounds=rounds[-1:])
    for at, events in enumerate(rounds):
        if at < len(rounds) - 1:
            yield replace(plan, rounds=rounds[:at] + rounds[at + 1:])
        for left_out in events if len(events) > 1 else ():
            fewer = tuple(event for event in events if event is not left_out)
            yield replace(plan, rounds=(*rounds[:at], fewer, *rounds[at + 1:]))


def shrink(plan: Plan, failed_round: int, fails: Callable[[Plan], bool]) -> Plan:
    """Returns a plan that still fails, and no longer did without any one of its events."""
    plan = replace(plan, rounds=plan.rounds[:failed_round])
    while shorter := next(filter(fails, shorter_plans(plan)), None):
        plan = shorter
    return plan
