"""Idle nodes stay online without writing to etcd."""

import signal
import time

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.faults import OnDisks
from herald_harness.replicas import call_etcd, read_reports

pytestmark = needs_etcd

OFFLINE_S = 3.3  # By then, a node with neither reports nor a lease is offline.


def count_online(cluster):
    """Returns the number of online nodes, as seen by the node that sees the fewest."""
    return min(sum(node["state"] != "away" for node in cluster.status(server)["members"]) for server in cluster.living())


def await_silence(cluster):
    """Waits until etcd's revision has stood still for long enough, and all running nodes are still online."""
    server, since = cluster.living()[0], {}

    def is_silent():
        response = read_reports(server)
        still_s = time.monotonic() - since.setdefault(response, time.monotonic())
        return b"applied" in response and still_s > OFFLINE_S and count_online(cluster) == len(cluster.living())
    eventually(is_silent, lambda: f"etcd's revision stands still, after {len(since)} changes", 60)


def test_an_idle_node_keeps_a_lease_and_skips_a_report(start, tmp_path):
    """A stall cannot fail this test, because a lease outlasts the wait. The long tests wait for several renewals."""
    server, since = Cluster(start, tmp_path).found(), {}

    def has_skipped():
        response = call_etcd(server, "KV/Range", b"\x0a\x07online/\x12\x07online0")  # It includes etcd's revision.
        return b'{"term":' in response and time.monotonic() - since.setdefault(response, time.monotonic()) > 1.4
    eventually(has_skipped, lambda: f"the node has a lease and does not write, after {len(since)} reports", 60)


@pytest.mark.long
def test_idle_voters_and_standbys_notice_a_node_that_stops_and_returns(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.join(cluster.new_token())
    cluster.await_ready()
    for number in 3, 1:  # a standby and a voter, whose etcd keeps running
        await_silence(cluster)
        cluster.members[number].halt()
        eventually(lambda number=number: cluster.told(number)["state"] == "away", "the node is offline")
        cluster.members[number].signal(signal.SIGCONT)
    await_silence(cluster)
    cluster.kill(0)  # the coordinator and etcd's leader
    eventually(lambda: cluster.told(0)["state"] == "away" and cluster.status()["coordinator"] not in ("", "s1"),
               "another node takes over")
    await_silence(cluster)
    cluster.kill(1)
    eventually(lambda: not any(cluster.status(server)["majority"] for server in cluster.living()), "there is no quorum")


@pytest.mark.long
def test_an_idle_cluster_notices_the_slow_disk_of_its_leader(start, tmp_path):
    cluster = OnDisks(start, tmp_path)
    server = cluster.found()
    await_silence(cluster)
    cluster.disks[0].delay(0.15)
    server.wait_log(msg="writes are slow on this node, so etcd leadership moves to another node: check this disk", seconds=60)
