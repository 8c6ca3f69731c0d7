"""A cluster on machines whose network is cut in every shape, whose disks are full or slow and whose clocks jump, while they
are killed and stand still: what was acknowledged is there once, and who reads gets what was promised. HERALD_SEED plays a
run's faults again. Longer: scripts/soak."""

import os
import random

import pytest
from herald_harness import needs
from herald_harness.faults import Harmed, endure
from herald_harness.network import network

pytestmark = needs.mark(needs.etcd)


@pytest.mark.long
def test_what_was_acknowledged_holds_whatever_happens(start, tmp_path):
    seed = int(os.environ.get("HERALD_SEED") or random.SystemRandom().randrange(1 << 32))
    with network(3) as machines:
        endure(Harmed.founded(start, tmp_path, machines), seed, 20)
