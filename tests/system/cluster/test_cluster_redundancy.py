"""After a fault, the line `redundancy` is right or too cautious, and a node that has lost etcd's log resyncs."""

import contextlib
import re
import shutil
import signal

import pytest
from herald_harness import admin, eventually
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import at_home, await_status, goes_on, recover, status_of
from herald_harness.faults import Spread
from herald_harness.network import network
from herald_harness.places import Volume
from herald_harness.voters import (
    NO_MORE,
    ONE_MORE,
    assert_kept_vote,
    assert_refuses_writes,
    await_cluster_status,
    cluster_status,
    in_order,
    signal_etcd,
)

pytestmark = needs_etcd

FIREWALL = re.compile("firewall|blocked|cannot reach|allow the cluster port")


def delete_log(cluster, number, part="etcd/member/wal/*.wal"):
    paths = list((cluster.options[number]["data"] / "cluster").glob(part))
    assert paths
    for path in paths:
        shutil.rmtree(path) if path.is_dir() else path.unlink()


# --- a lost log ---

@pytest.mark.parametrize("part, runs", [("etcd/member/wal/*.wal", True),
                                        pytest.param("etcd/member/wal/*.wal", False, marks=pytest.mark.long),
                                        pytest.param("etcd/member/wal", False, marks=pytest.mark.long),
                                        pytest.param("etcd", True, marks=pytest.mark.long),
                                        pytest.param("etcd", False, marks=pytest.mark.long)])
def test_a_node_that_has_lost_its_log_votes_again(start, tmp_path, part, runs):
    cluster = in_order(Cluster(start, tmp_path))
    cluster.members[2].wait_log(msg="this node is now a voter")  # Otherwise its next process would log this first promotion.
    Writer(cluster, "writer").make("ann")
    cluster.kill(2)
    if runs:  # An etcd that has been restarted since it joined no longer has the list of its peers in its arguments.
        goes_on(cluster, 2)
    delete_log(cluster, 2, part)
    third = cluster.members[2] or cluster.back(2)
    third.wait_log(msg="this node is now a voter", seconds=60)
    await_cluster_status(cluster, 0, ONE_MORE)
    assert_kept_vote(*cluster.members[:2])
    cluster.kill(0)
    Writer(cluster, "writer").make("bob")


@pytest.mark.long
@pytest.mark.parametrize("remedy", ["start", "recover"])
def test_without_quorum_a_node_that_has_lost_its_log_deletes_nothing_and_names_the_recovery(start, tmp_path, remedy):
    cluster = in_order(Cluster(start, tmp_path))
    Writer(cluster, "writer").make("ann")
    cluster.kill(1)
    delete_log(cluster, 2)
    for number in 0, 2:
        await_status(cluster, number, "cluster recover", 60)
    assert "this node's etcd has no log" in status_of(cluster, 2)
    assert_refuses_writes(cluster.members[0])
    assert (cluster.options[2]["data"] / "cluster/etcd/member/snap/db").exists()
    assert_kept_vote(cluster.members[0])
    if remedy == "recover":
        cluster.await_same()
        recover(cluster, 0)
    goes_on(cluster, 1)
    eventually(lambda: ONE_MORE in cluster_status(cluster, 0), lambda: cluster_status(cluster, 0), 60)
    Writer(cluster, "writer").make("bob")


@pytest.mark.long
def test_a_write_for_an_earlier_generation_is_no_gap_in_the_next_recovery(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    for number in range(6):
        assert ask(cluster.members[2], "POST", "/v1/identities", {"login": f"user{number}"})[0] == 201
    cluster.await_same()
    cluster.kill(1)
    delete_log(cluster, 2)
    await_status(cluster, 2, "cluster recover", 60)
    writers = [Writer(cluster, f"writer{number}x") for number in range(4)]
    for writer in writers:
        writer.start()  # s3 sends these writes to the etcd of s1, also just after the recovery.
    recover(cluster, 0)
    goes_on(cluster, 1)
    cluster.await_voters(3)
    for writer in writers:
        writer.stop()
    for number in 1, 2:
        cluster.kill(number)
    eventually(lambda: at_home(cluster, 0, "recover", "--yes").returncode == 0, "the second recovery", 60)
    assert cluster.members[0].count_log("unreadable") == 0


@pytest.mark.long
def test_the_only_voter_names_the_recovery_when_its_log_disappears(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    node = cluster.found()
    Writer(cluster, "writer").make("ann")
    delete_log(cluster, 0, "etcd/member/wal")
    await_status(cluster, 0, "its etcd data is gone: run herald cluster recover")
    assert_refuses_writes(node)
    recover(cluster, 0)
    Writer(cluster, "writer").make("bob")


# --- a failed disk and a broken path ---

@pytest.mark.long
def test_a_voter_with_a_full_disk_is_no_spare_node(start, tmp_path):
    cluster, disk = Cluster(start, tmp_path), start.keep(Volume(tmp_path / "third", "600m"))
    cluster.found()
    cluster.join()
    cluster.join(data=disk.directory, under=disk.under)
    await_cluster_status(cluster, 0, ONE_MORE)
    disk.fill()
    await_cluster_status(cluster, 0, NO_MORE + "s1 or s2\n")
    disk.empty()
    eventually(lambda: ONE_MORE in cluster_status(cluster, 0), lambda: cluster_status(cluster, 0), 60)
    cluster.kill(1)
    Writer(cluster, "writer").make("ann")


@pytest.mark.long
def test_a_voter_whose_data_directory_is_deleted_gives_up_its_vote(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    shutil.rmtree(cluster.options[2]["data"])
    await_cluster_status(cluster, 0, NO_MORE + "s1 or s2\n")
    cluster.kill(1)
    assert_refuses_writes(cluster.members[0])
    cluster.kill(2)


@pytest.mark.long
def test_a_path_that_drops_large_packets_is_named_and_lowers_the_redundancy(start, tmp_path):
    with network(3) as machines:
        cluster = in_order(Spread(start, tmp_path, machines))
        machines[1].narrow(machines[2])
        await_status(cluster, 0, "a wrong MTU", 60)
        await_cluster_status(cluster, 0, "but a port does not respond, so the next failure may stop writes")
        assert not FIREWALL.search(status_of(cluster, 0) + cluster_status(cluster, 0))
        headers = {"Authorization": "Bearer " + admin(cluster.members[0])}
        cluster.await_same()
        machines[0].pull()
        cluster.kill(0)
        assert ask(cluster.members[1], "PUT", "/v1/settings/large", "x" * 5000, headers, seconds=30)[0] == 503


@pytest.mark.long
def test_a_stopped_etcd_process_gets_no_advice_about_a_firewall(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    with contextlib.ExitStack() as stack:
        signal_etcd(cluster.members[2], signal.SIGSTOP)
        stack.callback(signal_etcd, cluster.members[2], signal.SIGCONT)
        await_status(cluster, 0, "gets no response from s3", 60)
        await_status(cluster, 2, "this node's etcd process is stopped: send it SIGCONT, or restart this node", 90)
        assert ONE_MORE not in cluster_status(cluster, 0)
        for number in range(3):
            assert not FIREWALL.search(text := status_of(cluster, number) + cluster_status(cluster, number)), text
    eventually(lambda: ONE_MORE in cluster_status(cluster, 0), lambda: cluster_status(cluster, 0), 60)
    await_status(cluster, 2, "problems: none", 60)
    cluster.kill(0)
    Writer(cluster, "writer").make("ann")
