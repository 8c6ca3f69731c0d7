"""A node on a slow disk names the disk instead of a lost quorum, and stays ready while its writes commit in time."""

from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import admin, eventually
from herald_harness.cluster import Cluster, Writer, ask, await_health, needs_etcd
from herald_harness.disk import SlowDisk, with_option

pytestmark = [needs_etcd, pytest.mark.long]

SLOW = "the disk of this node needs more than 200 ms for each sync, so writes are slow and can time out: stop other programs"


class OnWholeDisks(Cluster):
    """Each node has a disk that can slow down both heraldd and its etcd.

    An etcd leader sends no heartbeats during a sync. Its election timeout is therefore three slow syncs here."""

    def __init__(self, start, tmp_path):
        super().__init__(start, tmp_path)
        self.disks = []

    def _options(self):
        self.disks.append(SlowDisk(self.folder / f"disk{len(self.disks)}"))
        options = super()._options()
        etcd = with_option(self.disks[-1].folder, options["etcd"], "--election-timeout=1200")
        return options | {"under": self.disks[-1].under, "etcd": etcd}

    def slow_down(self, numbers, seconds):
        for number, disk in enumerate(self.disks):
            disk.delay(seconds if number in numbers else 0, overlapping=True)


@pytest.fixture
def cluster(start, tmp_path):
    made = OnWholeDisks.of_three(start, tmp_path)
    yield made
    made.slow_down([], 0)


@pytest.fixture
def writer(cluster):
    thread = Writer(cluster, "user")
    thread.start()
    yield thread
    thread.over.set()


def await_steady_writes(node):
    """Waits for five writes in a row, after each of which the node is ready."""
    results = []

    def is_steady():
        status = ask(node, "POST", "/v1/identities", {"login": f"at{node.http_port}-{len(results)}"}, seconds=30)[0]
        results.append((status, ask(node, "GET", "/health/ready")[0]))
        return results[-5:] == [(201, 200)] * 5
    eventually(is_steady, lambda: f"the node writes and is ready: {results}", 90)


def write_on_slow_disks(cluster, slow):
    cluster.slow_down(slow, 0.4)
    with ThreadPoolExecutor() as pool:
        list(pool.map(await_steady_writes, cluster.members))
    for node in cluster.members:
        assert not node.count_log("problem=quorum"), node.log_text()


@pytest.mark.parametrize("slow", [[0], [0, 1, 2]], ids=["one node", "all nodes"])
def test_nodes_whose_syncs_take_400_ms_are_ready_and_name_their_disks(cluster, slow):
    token = {"Authorization": "Bearer " + admin(cluster.members[0])}

    def problems():
        status = ask(cluster.members[1], "GET", "/v1/status", headers=token)[1]
        return [problem["name"] for problem in status["problems"]]
    write_on_slow_disks(cluster, slow)
    for number, node in enumerate(cluster.members):
        await_health(node, 200, SLOW if number in slow else "")
    eventually(lambda: problems() == ["slow_disk"] * len(slow) and cluster.status()["coordinator"], problems, 60)
    cluster.slow_down([], 0)
    eventually(lambda: not problems() and cluster.status()["coordinator"], problems, 60)


def test_a_slow_disk_does_not_hide_a_lost_quorum(cluster, writer):
    cluster.slow_down([0], 0.4)
    await_health(cluster.members[0], 200, SLOW)
    writer.stop()
    cluster.kill(1)
    cluster.kill(2)
    await_health(cluster.members[0], 503, "2 of 3 voters are unreachable")


def test_a_node_whose_disk_makes_requests_time_out_is_not_ready(cluster, writer):
    cluster.slow_down([2], 2.5)
    await_health(cluster.members[2], 503, SLOW, 90)
    cluster.slow_down([], 0)
    writer.stop()
    await_health(cluster.members[2], 200)


def test_a_standby_that_waits_for_slow_voters_is_ready_and_does_not_blame_its_disk(cluster):
    standby = cluster.join(cluster.new_token())
    cluster.await_ready()
    write_on_slow_disks(cluster, [0, 1, 2])
    for node in cluster.members[:3]:
        await_health(node, 200, SLOW)
    assert not standby.count_log("problem=slow_disk")
