"""Removals and automatic recoveries work while a cluster has nodes of the previous release."""

import shutil

import pytest
from herald_harness import binary, eventually
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import at_home, upgrade
from herald_harness.earlier import PREVIOUS, earlier, has_new_schema
from herald_harness.power import boot
from herald_harness.voters import in_order

pytestmark = [needs_etcd, pytest.mark.long]


def has(node, login):
    return ask(node, "GET", f"/v1/identities?login={login}")[0] == 200


@pytest.mark.parametrize("is_leaver_new", [False, True])
def test_a_coordinator_removes_a_running_node_of_the_other_release(start, tmp_path, monkeypatch, is_leaver_new):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster = in_order(Cluster(start, tmp_path))
    for number in [2] if is_leaver_new else [0, 1]:
        cluster.options[number]["program"] = current
        upgrade(cluster, number)
    if not is_leaver_new:
        upgrade(cluster, 2)  # It keeps its release, but the restart ends its role as the coordinator.
    eventually(lambda: "coordinator" in (cluster.told(0)["state"], cluster.told(1)["state"]), "a node that stays coordinates", 30)
    done = at_home(cluster, 0, "remove", "s3")
    assert done.returncode == 0, done
    assert cluster.members[2].wait_exit() == 0
    cluster.members[2] = None
    Writer(cluster, "user").make("ann")
    eventually(lambda: [node["name"] for node in cluster.status()["members"]] == ["s1", "s2"], "two nodes remain")


@pytest.mark.parametrize("is_ahead", [False, True], ids=["the upgraded node has no log", "the upgraded node has more"])
def test_survive_recovers_beside_a_node_of_the_previous_release(start, tmp_path, monkeypatch, is_ahead):
    current, cluster = binary(), Cluster(start, tmp_path)
    voters = 1 if is_ahead else 2
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    cluster.found(voters=voters)
    cluster.join(voters=voters)
    cluster.await_voters(voters)
    cluster.await_ready()
    # Between equal nodes, the lower address would take precedence.
    new = 0 if is_ahead else min((0, 1), key=lambda number: cluster.options[number]["cluster"])
    old = 1 - new
    if is_ahead:
        cluster.kill(old)
    Writer(cluster, "user").make("ann")
    eventually(lambda: all(has(node, "ann") for node in cluster.living()), "the running nodes have the write")
    cluster.stop()
    shutil.rmtree(cluster.options[new]["data"] / "cluster/etcd/member/wal")
    for options in cluster.options:
        options.update(voters=voters, survive="5s")
    cluster.options[new]["program"] = current
    boot(cluster, (0, 1))
    survivor = cluster.members[new if is_ahead else old]
    eventually(lambda: cluster.is_ready(survivor), survivor.log_text, 40)
    assert ask(survivor, "POST", "/v1/identities", {"login": "bob"})[0] == 201
    if is_ahead and has_new_schema():  # The previous release cannot read a snapshot with a newer schema.
        cluster.members[old].stop()
        cluster.back(old, program=current)
    for node in cluster.members:
        eventually(lambda node=node: cluster.is_ready(node) and has(node, "ann") and has(node, "bob"), node.log_text, 60)
