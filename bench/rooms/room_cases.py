"""The cases of scripts/bench rooms."""

import dataclasses

from shared.common import HERALD, PLAIN
from shared.earlier import EARLIER

ALWAYS, DEFAULT = "js-always", "js-default"     # JetStream with sync_interval=always, and with its default
SYSTEMS = (HERALD, EARLIER, ALWAYS, DEFAULT)
SMALL, LARGE = "small", "large"                 # the variants of the history case
FLOODED = "flooded"                             # the second variant of the account cases
NO_THREADS, TYPICAL, LONG = "none", "typical", "long"   # the variants of the case with threads
FEW, MANY = "few", "many"                       # the variants of the list of threads, and the logins of their users
FOLLOWED = {FEW: 100, MANY: 20_000}
THREAD_MESSAGES = 400_000
SUBSCRIBERS = 10                                # in each room


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    kind: str                           # stored, history, threads, following or accounts
    title: str
    target: float                       # the highest acceptable ratio
    systems: tuple[str, ...] = (HERALD,)
    variants: tuple[str, ...] = (PLAIN,)
    nodes: int = 1
    rooms: int = 100
    publishers: int = 100               # They are subscribers too, and are spread over the rooms.
    window: int = 1                     # messages in flight for each publisher
    quick: bool = True
    repeats: int = 1                    # runs in each round
    usual: bool = True                  # The case runs without --all.


CASES = [
    Case("stored-1-100", "stored", "One node, 100 publishers", 0.5, SYSTEMS),
    Case("stored-1-1000", "stored", "One node, 1,000 publishers", 0.5, SYSTEMS, publishers=1000, quick=False),
    Case("stored-3-100", "stored", "Three nodes, 100 publishers", 0.75, SYSTEMS, nodes=3),
    Case("stored-3-1000", "stored", "Three nodes, 1,000 publishers", 0.5, SYSTEMS, nodes=3, publishers=1000, quick=False),
    # Connecting 10,000 clients for every run takes several minutes in all.
    Case("stored-1-wide", "stored", "One node, 1,000 publishers in 1,000 rooms", 0.5, SYSTEMS, rooms=1000, publishers=1000,
         quick=False, usual=False),
    Case("stored-3-wide", "stored", "Three nodes, 1,000 publishers in 1,000 rooms", 0.5, SYSTEMS, nodes=3, rooms=1000,
         publishers=1000, quick=False, usual=False),
    Case("history", "history", "History", 1.5, variants=(SMALL, LARGE)),
    Case("threads", "threads", "Threads", 2, variants=(NO_THREADS, TYPICAL, LONG)),
    Case("following", "following", "Followed threads", 2, variants=(FEW, MANY)),
    Case("accounts-1", "accounts", "One node", 3, variants=(PLAIN, FLOODED), window=16),
    Case("accounts-3", "accounts", "Three nodes", 3, variants=(PLAIN, FLOODED), nodes=3, window=16, quick=False),
]
