"""The seeds or rounds that a random test takes, as src/base/seeds_for_test.h has them."""
import os


def seeds_for_test(count: int, least: int = 1) -> range:
    """All from 0 to count - 1. A short run of ./dev test gets one fixed share of them,
    but no fewer than `least`."""
    share, shares = map(int, os.environ.get("BANYAN_SEED_SHARE", "0/1").split("/"))
    size = max(count * (share + 1) // shares - count * share // shares, least)
    first = min(count * share // shares, count - size)
    return range(first, first + size)
