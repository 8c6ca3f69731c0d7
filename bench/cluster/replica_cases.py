"""The systems and cases of scripts/bench replicas."""

import dataclasses

from shared.common import HERALD, PLAIN

MONGODB = "mongodb"
SYSTEMS = (HERALD, MONGODB)
DEFAULT_ELECTION_MS = 10_000    # MongoDB's default election timeout
ELECTION_MS = 500               # the election timeout of Herald's etcd; see src/cluster/members/member_etcd.c
OPERATIONS = {"lookup": "Lookup", "reverse": "Reverse lookup", "create": "Create", "modify": "Modify", "delete": "Delete"}
READS = ("lookup", "reverse")
# The number of writes in a run, for each of its --seconds, by the number of clients. A fixed number keeps the two
# databases equally large.
WRITES = {1: 200, 32: 1500}
PACED_WRITES, PACED_RATE = 50, 5  # the number of writes in the paced case, likewise, and the writes per second


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    kind: str                   # a key of OPERATIONS, or "failover"
    title: str
    clients: int = 1
    systems: tuple[str, ...] = SYSTEMS
    election_ms: int = DEFAULT_ELECTION_MS  # MongoDB's election timeout during a failover
    usual: bool = True          # whether it runs without --all
    quick: bool = False         # whether it runs with --quick
    variants: tuple[str, ...] = (PLAIN,)
    repeats: int = 1


WORKLOADS = [Case(f"{kind}-{clients}", kind, f"{title}, {clients} client{'s' if clients > 1 else ''}", clients, quick=clients > 1)
             for kind, title in OPERATIONS.items() for clients in WRITES]
# Back-to-back writes share their commits, which hides what a write costs at an ordinary pace.
PACED = Case("create-paced", "create", f"Create, {PACED_RATE} per second")
FAILOVERS = [Case("failover", "failover", "Herald's timeout", election_ms=ELECTION_MS),
             Case("failover-default", "failover", "MongoDB's default timeout", systems=(MONGODB,))]
CASES = [*WORKLOADS, PACED, *FAILOVERS]  # Failovers are last, because a restart resets a node's memory.
