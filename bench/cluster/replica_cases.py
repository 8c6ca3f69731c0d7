"""The systems and cases of scripts/bench replicas."""

import dataclasses

from shared.common import HERALD, PLAIN

ALONE, ETCD, REDIS = "alone", "etcd", "redis"
SYSTEMS = (HERALD, ALONE, ETCD, REDIS)
LEADER, FOLLOWER, ALL_NODES = "leader", "follower", "all nodes"


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    kind: str                   # "create" or "lookup"
    title: str
    connections: int
    through: str = LEADER       # which node receives the requests, by the role of its etcd
    systems: tuple[str, ...] = (HERALD, ETCD)
    target: float | None = None  # the lowest acceptable rate, as a multiple of etcd's
    password: str = ""          # the password of the new accounts
    usual: bool = True          # whether it runs without --all
    quick: bool = False         # whether it runs with --quick
    variants: tuple[str, ...] = (PLAIN,)
    repeats: int = 1


CASES = [
    Case("creates-1", "create", "Creations, 1 connection to the leader", 1, target=0.7, quick=True),
    Case("creates-1-follower", "create", "Creations, 1 connection to a follower", 1, FOLLOWER, target=0.7),
    Case("creates-16", "create", "Creations, 16 connections to the leader", 16, systems=SYSTEMS, usual=False),
    Case("creates", "create", "Creations, 100 connections to the leader", 100, systems=(HERALD, ETCD, REDIS), target=2,
         quick=True),
    Case("creates-follower", "create", "Creations, 100 connections to a follower", 100, FOLLOWER, target=2),
    Case("creates-spread", "create", "Creations, 100 connections to all nodes", 100, ALL_NODES, usual=False),
    Case("creates-1000", "create", "Creations, 1,000 connections to the leader", 1000),
    Case("creates-hashed", "create", "Creations with passwords, 100 connections", 100, systems=(HERALD, ALONE),
         password="wonderland", usual=False),
    Case("lookups", "lookup", "Lookups, 100 connections to a follower", 100, FOLLOWER, (HERALD, ALONE, ETCD), quick=True),
]
