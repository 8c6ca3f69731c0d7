"""A cluster under faults, ten times for a minute, and for half an hour.
tests/system/cluster/test_cluster_network.py has the short form."""

import os
import random

import pytest
from herald_harness import needs
from herald_harness.faults import Harmed, endure
from herald_harness.network import network

pytestmark = needs.mark(needs.etcd)
LONG = int(os.environ.get("HERALD_SOAK_SECONDS", "1800"))


def run(start, tmp_path, row, what, seconds):
    """The most memory that a member took after each fault."""
    seed = int(os.environ.get("HERALD_SEED") or random.SystemRandom().randrange(1 << 32))
    with network(3) as machines:
        faults, answers, sizes = endure(Harmed.founded(start, tmp_path, machines), seed, seconds)
    row(f"a cluster under faults, {what}", f"{faults} faults, seed {seed}: kills, standstills, cuts, disks, clocks",
        f"{answers} answers, each as promised; one roll at every member", rss=max(sizes))
    return sizes


@pytest.mark.parametrize("number", range(10))
def test_a_cluster_under_faults(start, tmp_path, row, number):
    run(start, tmp_path, row, f"{number + 1}", 60)


def test_a_cluster_under_faults_takes_no_more_memory_with_time(start, tmp_path, row):
    sizes = run(start, tmp_path, row, "long", LONG)
    third = len(sizes) // 3
    assert max(sizes[-third:]) < 1.5 * max(sizes[:third]) + (32 << 20)  # there are some ten thousand accounts more by then
