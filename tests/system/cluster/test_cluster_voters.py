"""A fault or a removal never costs the cluster its quorum or the second copy of a write, and the status says what is left."""

import contextlib
import re
import shutil
import signal
import subprocess

import pytest
from herald_harness import Http, admin, binary, eventually
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import addresses, at_home, await_status, remove, status_of
from herald_harness.command import DONE, REFUSED
from herald_harness.earlier import PREVIOUS, earlier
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


def test_a_removal_is_refused_while_the_remaining_voters_would_have_no_quorum(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    await_cluster_status(cluster, 0, ONE_MORE)
    with Http(cluster.members[0]) as http:
        figures = http.get("/v1/cluster").json["redundancy"]
    assert (figures["copies"], figures["tolerated_failures"]) == (2, 1)
    cluster.kill(1)
    await_cluster_status(cluster, 0, NO_MORE + "s1 or s3\n")
    for name in "s1", "s3":
        done = at_home(cluster, 0, "remove", name)
        assert done.returncode == REFUSED and "s2 is offline" in done.stderr and "first repair s2" in done.stderr, done
    Writer(cluster, "writer").make("ann")
    done = at_home(cluster, 0, "remove", "s2")
    assert (done.returncode, done.stdout) == (DONE, "s2 is leaving the cluster\n"), done
    assert "one failure can stop writes" in done.stderr and "voters = 1" in done.stderr, done
    eventually(lambda: list(addresses(cluster)) == ["s1", "s3"], "s2 has gone")
    await_cluster_status(cluster, 0, NO_MORE + "s1 or s3\n")
    assert_kept_vote(*cluster.living())
    done = at_home(cluster, 0, "remove", "s3")
    assert (done.returncode, done.stderr) == (DONE, ""), done
    assert cluster.members[2].wait_exit() == 0
    cluster.members[2] = None
    Writer(cluster, "writer").make("bob")


@pytest.mark.long
def test_two_remaining_voters_acknowledge_nothing_alone_until_an_admin_asks_for_one_voter(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    cluster.kill(2)
    await_cluster_status(cluster, 0, NO_MORE)
    remove(cluster, "s3")
    Writer(cluster, "writer").make("ann")
    cluster.kill(1)
    assert_refuses_writes(cluster.members[0])
    cluster.kill(0)
    for number in 0, 1:
        cluster.back(number, voters=1)
    cluster.await_voters(1)


@pytest.mark.long
def test_a_quick_move_to_other_machines_never_leaves_one_voter(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    remove(cluster, "s3")
    assert cluster.members[2].wait_exit() == 0
    cluster.members[2] = None
    for old in 0, 1:
        name, node = cluster.told(old)["name"], cluster.join(cluster.new_token())
        eventually(lambda node=node: cluster.is_ready(node), "the new node is ready")
        done = at_home(cluster, len(cluster.members) - 1, "remove", name)
        assert done.returncode == DONE, done
        copies = set()

        def has_gone(node=node, name=name, copies=copies):
            status = ask(node, "GET", "/v1/cluster?redundancy=true")[1]
            copies.add(status.get("redundancy", {"copies": 2})["copies"])
            return name not in [member["name"] for member in status["members"]]
        eventually(has_gone, f"{name} has gone")
        assert copies == {2} and cluster.members[old].wait_exit() == 0
        cluster.members[old] = None
    cluster.await_voters(2)
    Writer(cluster, "writer").make("ann")


@pytest.mark.long
def test_a_move_to_machines_without_etcd_stops_at_two_voters(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    for old, status in (2, DONE), (1, REFUSED):
        options = cluster._options() | {"data": tmp_path / f"new{old}", "etcd": tmp_path / "absent"}
        node = start(**options, join_file=cluster.new_token())
        eventually(lambda node=node: cluster.is_ready(node), "the new node is ready")
        eventually(lambda: cluster.status()["members"][-1]["state"] == "follower", "the new node has reported")
        done = at_home(cluster, 0, "remove", f"s{old + 1}")
        assert done.returncode == status and ("voters = 1" in done.stderr) == (status == DONE), done
        if status == DONE:
            assert cluster.members[old].wait_exit() == 0
            cluster.members[old] = None
    assert "cannot vote, because its etcd is missing" in done.stderr, done
    cluster.kill(1)
    assert_refuses_writes(cluster.members[0])


@pytest.mark.long
def test_a_removal_is_cancelled_if_the_only_standby_fails_before_its_promotion(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    cluster.join(cluster.new_token())
    cluster.await_ready()
    eventually(lambda: cluster.told(3)["state"] == "follower", "the standby has reported")
    headers = {"Authorization": "Bearer " + admin(cluster.members[0])}
    cluster.kill(3)  # It counts as online for some seconds.
    for name in "s2", "s3":
        assert ask(cluster.members[0], "DELETE", f"/v1/cluster/members/{name}", headers=headers) == (202, {})
    cluster.members[0].wait_log(msg="the removal of a node was cancelled", seconds=60)
    (kept,) = eventually(lambda: len(names := {"s2", "s3"} & set(addresses(cluster))) == 1 and names, "one of them has gone")
    gone = 2 if kept == "s2" else 1
    assert cluster.members[gone].wait_exit() == 0
    cluster.members[gone] = None
    cluster.await_voters(2)
    await_cluster_status(cluster, 0, NO_MORE + f"s1 or {kept}\n")
    await_status(cluster, 0, f"the removal of {kept} was cancelled, because no other node can take its vote")
    await_cluster_status(cluster, 3 - gone, f"the removal of {kept} was cancelled")
    cluster.await_ready()
    assert ask(cluster.members[3 - gone], "POST", "/v1/identities", {"login": "ann"})[0] == 201
    for name in "s4", kept:
        remove(cluster, name)
    assert cluster.members[3 - gone].wait_exit() == 0
    await_status(cluster, 0, "problems: none")


@pytest.mark.long
def test_a_machine_whose_data_path_is_too_long_for_etcd_does_not_join(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    node = start(**cluster._options(), data=tmp_path / ("x" * 90), join_file=cluster.token, waits=False)
    assert node.wait_exit() == 1 and "too long for etcd's Unix socket" in node.log_text()
    assert list(addresses(cluster)) == ["s1"]


@pytest.mark.long
def test_a_node_that_has_just_joined_does_not_count_on_a_dead_voter(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    cluster.kill(1)
    await_cluster_status(cluster, 0, NO_MORE)
    node = cluster.join(cluster.new_token())
    figures = eventually(lambda: ask(node, "GET", "/v1/cluster?redundancy=true")[1].get("redundancy"), "the node has the figures")
    assert figures["tolerated_failures"] == 0


@pytest.mark.long
@pytest.mark.parametrize("names", [("s3", "s2"), ("s2", "s3"), ("s1", "s2")], ids="-".join)
def test_two_of_three_voters_can_be_removed_at_once(start, tmp_path, names):
    cluster = in_order(Cluster(start, tmp_path))
    (last,) = {"s1", "s2", "s3"} - set(names)
    remaining = cluster.members[cluster.number_of(last)]
    headers = {"Authorization": "Bearer " + admin(remaining)}
    for name in names:
        assert ask(remaining, "DELETE", f"/v1/cluster/members/{name}", headers=headers)[0] == 202
    for number, node in enumerate(cluster.members):
        if node is not remaining:
            assert node.wait_exit() == 0
            cluster.members[number] = None
    Writer(cluster, "writer").make("ann")
    eventually(lambda: list(addresses(cluster)) == [last], "the remaining node has read the list of nodes again")


@pytest.mark.long
def test_a_removal_that_is_accepted_while_a_dead_voter_counts_as_online_waits_for_that_voter(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path), voters=2)
    headers = {"Authorization": "Bearer " + admin(cluster.members[0])}
    cluster.kill(1)
    assert ask(cluster.members[0], "DELETE", "/v1/cluster/members/s3", headers=headers)[0] == 202
    await_status(cluster, 0, "the removal of s3 waits", 60)
    await_cluster_status(cluster, 0, NO_MORE + "s1 or s3\n")
    Writer(cluster, "writer").make("ann")
    cluster.back(1)
    assert cluster.members[2].wait_exit() == 0
    cluster.members[2] = None
    Writer(cluster, "writer").make("bob")


@pytest.mark.long
def test_the_other_dead_voter_is_demoted_when_one_of_five_is_removed(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    cluster.found(voters=5)
    for _ in range(4):
        cluster.join(cluster.new_token(), voters=5)
    cluster.await_voters(5)
    for number in 1, 2:
        cluster.kill(number)
    await_cluster_status(cluster, 0, "on at least 3 nodes, and no further failure is safe")
    remove(cluster, "s2")
    await_cluster_status(cluster, 0, ONE_MORE)
    assert_kept_vote(*cluster.living())


@pytest.mark.long
def test_a_replacement_without_etcd_is_named_and_takes_no_other_vote(start, tmp_path):
    with network(4) as machines:
        cluster = in_order(Spread(start, tmp_path, machines))
        cluster.kill(2)
        token = cluster.new_token()
        options = cluster.options_at(machines[3]) | {"data": tmp_path / "fourth", "etcd": tmp_path / "absent"}
        start(**options, join_file=token)
        await_status(cluster, 0, "etcd is not installed: install the package etcd-server", 60)
        remove(cluster, "s3")
        await_status(cluster, 0, "too few voters, because s4 does not become one", 60)
        await_cluster_status(cluster, 0, NO_MORE + "s1 or s2\n")
        assert_kept_vote(*cluster.living())
        for other in machines[1:]:
            machines[0].lose(other)
        assert_refuses_writes(cluster.members[0])


@pytest.mark.long
def test_the_other_nodes_name_the_read_only_disk_of_a_voter(start, tmp_path):
    cluster, disk = Cluster(start, tmp_path), start.keep(Volume(tmp_path / "third", "400m"))
    cluster.found()
    cluster.join()
    third = cluster.join(data=disk.directory, under=disk.under)
    cluster.await_voters(3)
    # Open files prevent a remount, so the disk turns read-only only for an etcd that starts later.
    etcd_folder = disk.directory / "cluster" / "etcd"
    disk.run("mount", "--no-mtab", "--bind", "-o", "ro", etcd_folder, etcd_folder)
    signal_etcd(third, signal.SIGKILL)
    await_status(cluster, 0, 's3 runs without quorum, and reports "the disk is read-only', 60)
    assert "start the node" not in status_of(cluster, 0)
    assert str(etcd_folder) in third.log_text() and str(tmp_path) not in cluster_status(cluster, 0)
    await_cluster_status(cluster, 1, NO_MORE + "s1 or s2\n")
    disk.run("umount", "--no-mtab", etcd_folder)
    await_cluster_status(cluster, 1, ONE_MORE)
    eventually(lambda: "read-only" not in status_of(cluster, 0), "the problem ends")
    assert_kept_vote(*cluster.members)


@pytest.mark.long
@pytest.mark.parametrize("port", [3782, 3783, 3784])
@pytest.mark.parametrize("direction", ["to", "from"])
def test_a_port_that_is_blocked_in_one_direction_is_named_until_it_opens(start, tmp_path, port, direction):
    with network(3) as machines:
        cluster = in_order(Spread(start, tmp_path, machines))
        with contextlib.ExitStack() as firewall:
            for machine in machines[:2]:
                source, target = (machine, machines[2]) if direction == "to" else (machines[2], machine)
                firewall.enter_context(source.dropping(target, port))
            name, machine = ("s3", machines[2]) if direction == "to" else ("s1", machines[0])
            await_status(cluster, 0, f"cannot reach {name} ({machine.address}) on port {port}", 60)
            if port == 3783:
                eventually(lambda: re.search("a port is blocked|no further failure", cluster_status(cluster, 0)),
                           "the status promises no further failure")
        await_status(cluster, 0, "problems: none", 60)
        assert_kept_vote(*cluster.members)


@pytest.mark.long
def test_a_standby_that_cannot_reach_the_etcd_of_any_voter_names_the_port(start, tmp_path):
    with network(2) as machines:
        cluster = Spread(start, tmp_path, machines)
        cluster.found()
        standby = cluster.join()
        cluster.await_ready()
        with machines[1].dropping(machines[0], 3784):
            for number in 1, 0:
                await_status(cluster, number, f"cannot reach s1 ({machines[0].address}) on port 3784", 60)
        assert standby.count_log("cluster reset") == 0


@pytest.mark.long
def test_no_node_acknowledges_a_write_alone_after_a_firewall_has_cut_off_the_etcd_of_another(start, tmp_path):
    with network(3) as machines, contextlib.ExitStack() as firewall:
        cluster = in_order(Spread(start, tmp_path, machines))
        for machine in machines[:2]:
            firewall.enter_context(machine.dropping(machines[2], 3783))
            firewall.enter_context(machines[2].dropping(machine, 3783))
        cluster.kill(2)
        shutil.rmtree(cluster.options[2]["data"] / "cluster" / "etcd")
        third = cluster.back(2)
        third.wait_log(msg="etcd does not work on this node, so another node should become a voter", seconds=90)
        await_status(cluster, 0, "on port 3783", 60)
        await_status(cluster, 0, "too few voters", 60)
        assert_kept_vote(*cluster.members[:2])
        for other in machines[1:]:
            machines[0].lose(other)
        assert_refuses_writes(cluster.members[0])


@pytest.mark.long
def test_a_restored_machine_that_is_ahead_of_the_others_is_told_how_to_rejoin(start, tmp_path):
    cluster = in_order(Cluster(start, tmp_path))
    writer = Writer(cluster, "writer")
    for number, node in enumerate(cluster.members):
        for count in range(30):
            writer.make(f"user{number}x{count}")
        cluster.await_same()
        node.halt()
        signal_etcd(node, signal.SIGSTOP)
        subprocess.run(["cp", "-a", "--sparse=always", cluster.options[number]["data"], tmp_path / f"copy{number}"], check=True)
        signal_etcd(node, signal.SIGCONT)
        node.signal(signal.SIGCONT)
    for number in range(3):
        cluster.kill(number)
        shutil.rmtree(cluster.options[number]["data"])
        (tmp_path / f"copy{number}").rename(cluster.options[number]["data"])
    for number in 0, 1:
        cluster.back(number)
    writer.make("restored")
    third = cluster.back(2)
    for number in 2, 0:
        await_status(cluster, number, "stop this node, run herald cluster reset, join it again", 90)
    assert "cannot reach" not in status_of(cluster, 0)
    third.stop()
    cluster.members[2] = None
    assert at_home(cluster, 2, "reset").returncode == DONE
    cluster.back(2, join_file=cluster.new_token())
    remove(cluster, "s3")
    await_cluster_status(cluster, 0, ONE_MORE)
    await_status(cluster, 0, "problems: none")


@pytest.mark.long
def test_nodes_of_the_previous_release_and_new_nodes_show_the_status_and_remove_each_other(start, tmp_path):
    cluster, old = Cluster(start, tmp_path), earlier(PREVIOUS)
    cluster.found(program=old)
    for program in binary(), old, binary(), binary():
        cluster.join(cluster.new_token(), program=program)
    cluster.await_voters(3)
    assert "election: " in cluster_status(cluster, 0)
    # The old coordinator removes a new voter and then itself. A new coordinator removes the last old voter.
    for number in 1, 0, 2:
        cluster.await_voters(3)
        await_cluster_status(cluster, 4, ONE_MORE)
        done = at_home(cluster, 4, "remove", f"s{number + 1}")
        assert done.returncode == DONE, done
        assert cluster.members[number].wait_exit() == 0
        cluster.members[number] = None
        Writer(cluster, "writer").make(f"after{number}")
    assert not any(node.count_log("cannot reach s") for node in cluster.living())
