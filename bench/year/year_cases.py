"""The cases of scripts/bench year."""

import dataclasses

from shared.common import HERALD, PLAIN
from shared.earlier import EARLIER

SYSTEMS = (HERALD, EARLIER)
FULL = "full"               # The history is at its size limit, so new messages evict old ones.
ACCOUNTS = "accounts"       # Accounts are created during the expiry.


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    size: int               # messages, or seconds for `idle` and `erase`
    quick_size: int
    variants: tuple[str, ...] = (PLAIN,)
    waits: bool = False     # The case mostly waits for timers, so it runs in the background during the searches.
    repeats: int = 1        # runs in each round
    systems: tuple[str, ...] = SYSTEMS
    quick: bool = True
    usual: bool = True


STORE = Case("store", 40_000, 4_000, (PLAIN, FULL), repeats=2)
SEARCH = Case("search", 3_000_000, 30_000)
IDLE = Case("idle", 60, 4, waits=True)
ERASE = Case("erase", 150, 2, waits=True)
EXPIRY = Case("expiry", 200_000, 10_000, (PLAIN, ACCOUNTS), waits=True)
CASES = [STORE, SEARCH, IDLE, ERASE, EXPIRY]
