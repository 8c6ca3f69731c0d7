"""A cluster under faults, ten times for a minute, and for half an hour.
tests/system/cluster/test_cluster_network.py has the short form."""

import contextlib
import os
import random
import subprocess
import time

import pytest
from herald_harness import eventually, needs
from herald_harness.cluster import Writer
from herald_harness.faults import Harmed, Spread, endure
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


def test_power_losses_on_a_busy_machine_raise_no_alarm_about_ports(start, tmp_path, row):
    """Every second loss lasts for longer than the report of a blocked port takes."""
    losses = 20
    with network(3) as machines, contextlib.ExitStack() as load:
        for _ in range(os.cpu_count()):
            load.callback(load.enter_context(subprocess.Popen(["sha256sum", "/dev/zero"])).kill)
        cluster = Spread.founded(start, tmp_path, machines)
        nodes = list(cluster.members)
        for loss in range(losses):
            number = loss % 3
            machines[number].pull()
            cluster.kill(number)
            Writer(cluster, "writer").make(f"user{loss}")
            end = time.monotonic() + 20 * (loss % 2)
            eventually(lambda end=end: time.monotonic() > end, "the outage has lasted", 60)
            machines[number].mend()
            nodes.append(cluster.back(number))
            cluster.await_ready()
        assert [node.log_text() for node in nodes if node.count_log("cannot reach .* on port")] == []
    row("power losses on a busy machine", f"{losses} losses among three nodes", "no report of a blocked port")
