"""Each node is private unless it has the option `open`, also while it joins, and the cluster reports nodes that differ."""

import re

import pytest
from herald_harness import control, eventually, needs, new_name, new_secret
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.later import VERSION, later

pytestmark = [needs_etcd, pytest.mark.long]


def visit(server):
    return ask(server, "GET", "/v1/identities")[0]


def cluster_problems(node):
    return " ".join(one["cause"] for one in control(node, command="status")["status"]["problems"] if one["name"] == "cluster")


def test_a_node_that_joins_an_open_cluster_without_the_option_is_never_open(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    assert control(first, command="private", value="off")["ok"]

    # The new node cannot get the database while its etcd waits for the gate.
    gate, slow_etcd = tmp_path / "gate", tmp_path / "slow-etcd"
    slow_etcd.write_text(f'#!/bin/sh\n[ "$1" = --version ] || until [ -e {gate} ]; do sleep 0.1; done\n'
                         f'exec "{needs.etcd()}" "$@"\n')
    slow_etcd.chmod(0o700)
    options = cluster._options() | {"etcd": slow_etcd, "data": tmp_path / "joiner", "join_file": cluster.new_token()}
    joiner = cluster.start(**options, open="no")
    assert visit(joiner) in (401, 503)
    gate.touch()
    eventually(lambda: ask(joiner, "GET", "/health/ready")[0] == 200, "the node has joined", 60)
    assert (visit(first), visit(joiner)) == (200, 401)
    assert not joiner.lets_in("anonymous", "") and not joiner.registers(new_name(), new_secret())


def test_the_cluster_reports_nodes_that_differ_until_they_agree(cluster):
    cluster.members[2].stop()
    cluster.back(2, open="no")
    for node in cluster.members:
        eventually(lambda node=node: re.search(r"s\d is open and s\d is private", cluster_problems(node)), "each node reports it")
    cluster.members[2].stop()
    cluster.back(2)
    eventually(lambda: not any(map(cluster_problems, cluster.members)), "the problem has ended")


def test_a_node_of_another_version_that_differs_is_reported(cluster, tmp_path):
    program = later(tmp_path / "later", {}, ["daemon/main", "daemon/membership"])
    cluster.members[2].stop()
    cluster.back(2, open="no", program=program)
    for node in cluster.members:
        eventually(lambda node=node: re.search(r"s\d is open and s\d is private", cluster_problems(node)), "each node reports it")
    assert cluster.told(2)["version"] == VERSION
