"""The setting herald.private holds on every node: on nodes that were offline, on new nodes, and after a split."""

import contextlib
import sqlite3

import pytest
from herald_harness import Deadline, admin, control, eventually, needs, new_name, new_secret
from herald_harness.cluster import ask, needs_etcd
from herald_harness.network import network
from herald_harness.survival import Surviving

pytestmark = [needs_etcd, pytest.mark.long]


def switch(server, value):
    eventually(lambda: control(server, command="private", value=value)["ok"], f"herald.private is {value}", 30)


def visit(server):
    return ask(server, "GET", "/v1/identities")[0]


def assert_never_open(server):
    """The node may answer 503 while it starts."""
    def refuses():
        statuses = {ask(server, "POST", "/v1/identities", {"login": new_name()})[0], visit(server)}
        assert statuses <= {401, 503}, server.log_text()
        return statuses == {401}
    eventually(refuses, "the node refuses visitors", 60)
    assert not server.lets_in("anonymous", "") and not server.registers(new_name(), new_secret())
    assert ask(server, "GET", "/v1/about")[1]["private"] is True


def test_every_node_becomes_private_including_returning_and_joining_nodes(cluster, tmp_path):
    first, second, _ = cluster.members
    visitor = second.anonymous()
    cluster.kill(2)
    switch(first, "on")
    visitor.expect_refusal("AUTHENTICATION_FAIL")
    assert_never_open(second)
    assert_never_open(cluster.back(2))

    # The new node cannot get the database while its etcd waits for the gate.
    gate, slow_etcd = tmp_path / "gate", tmp_path / "slow-etcd"
    slow_etcd.write_text(f'#!/bin/sh\n[ "$1" = --version ] || until [ -e {gate} ]; do sleep 0.1; done\n'
                         f'exec "{needs.etcd()}" "$@"\n')
    slow_etcd.chmod(0o700)
    options = cluster._options() | {"etcd": slow_etcd, "data": tmp_path / "joiner", "join_file": cluster.new_token()}
    joiner = cluster.start(**options)
    assert visit(joiner) in (401, 503)
    gate.touch()
    assert_never_open(joiner)

    token = {"Authorization": "Bearer " + admin(first)}
    assert ask(first, "DELETE", "/v1/settings/herald.private", headers=token)[0] == 403
    switch(joiner, "off")
    eventually(lambda: [visit(node) for node in cluster.members] == [200] * 3, "every node is open")


def test_a_node_that_installs_a_snapshot_becomes_private(cluster):
    cluster.await_same()
    cluster.members[2].stop()
    file = cluster.options[2]["data"] / "state.db"
    with contextlib.closing(sqlite3.connect(file)) as database:
        database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
        (page,) = database.execute("SELECT rootpage FROM sqlite_schema WHERE name = 'changes'").fetchone()
    with file.open("r+b") as damaged:  # The node can apply no further change.
        damaged.seek((page - 1) * 4096)
        damaged.write(b"\xff" * 64)
    switch(cluster.members[0], "on")
    node = cluster.back(2)
    node.wait_log(msg="installed a database snapshot from another node", seconds=60)
    assert visit(node) == 401 and not node.lets_in("anonymous", "")


@pytest.mark.parametrize("before, alone, others", [("on", "off", None), ("off", "on", "off")])
def test_the_merge_after_a_split_leaves_the_cluster_private(start, tmp_path, before, alone, others):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        switch(cluster.members[0], before)
        eventually(lambda: all(control(node, command="private")["privacy"]["chosen"] for node in cluster.members),
                   "every node has the setting")
        cluster.cut_off(0)
        switch(cluster.goes_on(0), alone)
        if others:
            switch(cluster.members[1], others)
        token = {"Authorization": "Bearer " + admin(cluster.members[0])}  # It arrives with the merge.
        for machine in machines:
            machine.mend()
        deadline = Deadline(90)
        while any(ask(node, "GET", "/v1/privacy", headers=token)[0] != 200 for node in cluster.members[1:]):
            # A pause between the requests would hide the time between the snapshot and the merge.
            assert (before, alone) != ("off", "on") or visit(cluster.members[0]) != 200
            assert not deadline.passed(), "the merge does not reach every node"
        assert [visit(node) for node in cluster.members] == [401] * 3
