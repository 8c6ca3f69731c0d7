"""The previous release evicts at 1 GiB by default. That ends with the upgrade of a server, or of a cluster's last node."""

import pytest
from herald_harness import binary, eventually
from herald_harness.backlog import add_backlog, charge, count_rows
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.command import herald_run
from herald_harness.earlier import PREVIOUS, earlier
from herald_harness.mattermost import Export, Move
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports
from herald_harness.room_requests import settled
from herald_harness.rooms import School

pytestmark = pytest.mark.long
GIB = 1 << 30


def full_school(start, monkeypatch, **options):
    """Returns a school on a stopped server of the previous release, whose history counts as exactly 1 GiB."""
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    school = School(start(**options), {"team": ["ann", "bob"]})
    for login in "ann", "bob":
        settled(school.server, school[login], "POST", "/v1/activities?to=team", {"text": "x" * 1000})
    school.server.stop()
    add_backlog(school.server, 1000, days=0)
    charge(school.server, school["ann"].uuid, GIB // 4 * 3)
    charge(school.server, school["bob"].uuid, GIB // 4)
    return school


def evicts(school, server):
    before = count_rows(server)
    assert settled(server, school["bob"], "POST", "/v1/activities?to=team", {"text": "x" * 100_000})[0] == 202
    return count_rows(server) <= before


def test_a_single_server_stops_evicting(start, monkeypatch):
    current = binary()
    school = full_school(start, monkeypatch)
    server = start.restart(school.server)
    assert evicts(school, server)
    server.stop()
    monkeypatch.setenv("HERALDD", str(current))
    server = school.server = start.restart(server)
    assert school.ask("GET", "/v1/status")["history"]["quota"] == GIB
    assert not evicts(school, server) and school.ask("GET", "/v1/status")["history"]["bytes"] > GIB
    school.set("herald.history.size", "1GiB")
    eventually(lambda: school.ask("GET", "/v1/status")["history"]["bytes"] <= GIB, "the former limit applies again")


@pytest.mark.parametrize("as_cluster", [False, pytest.param(True, marks=needs_etcd)], ids=["server", "cluster"])
def test_a_restored_database_of_the_previous_release_evicts_nothing(start, tmp_path, monkeypatch, as_cluster):
    current, data = binary(), tmp_path / "member0"
    school = full_school(start, monkeypatch)
    monkeypatch.setenv("HERALDD", str(current))
    assert herald_run(tmp_path, "restore", school.server.directory / "state.db", "--data", data).returncode == 0
    server = Cluster.of_three(start, tmp_path).members[0] if as_cluster else start(data=data)
    assert not evicts(school, server) and count_rows(server) == 1003


def test_an_import_into_a_database_of_the_previous_release_evicts_nothing(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(PREVIOUS)))
    move = Move(start, tmp_path, Export().channel("town").user("ann", "town").post("town", "ann", "imported"))
    move.publish("ann", "with=ann", "earlier")
    charge(move.stop().server, move["ann"].uuid, GIB)
    monkeypatch.setenv("HERALDD", str(current))
    move.run("--yes")
    assert count_rows(move.server) == 2


@needs_etcd
def test_a_mixed_cluster_evicts_the_same_messages_until_its_last_node_is_upgraded(start, tmp_path, monkeypatch):
    current = binary()
    school = full_school(start, monkeypatch, data=tmp_path / "member0")
    cluster = Cluster.of_three(start, tmp_path)
    monkeypatch.setenv("HERALDD", str(current))
    for number in 0, 1:
        school.server = upgrade(cluster, number)
        for node in school.server, cluster.members[2]:
            assert evicts(school, node)
            await_equal_tables(cluster)
        assert school.ask("GET", "/v1/status")["history"]["limit"] == GIB

    upgrade(cluster, 2)
    eventually(lambda: not evicts(school, school.server), "every node has the new batch level")
    for node in cluster.members:
        await_equal_tables(cluster)
        assert not evicts(school, node)
    await_equal_tables(cluster)
    assert school.ask("GET", "/v1/status")["history"]["bytes"] > GIB
    written = max(report["applied"] for report in reports(school.server))
    upgrade(cluster, 0)
    await_equal_digests(cluster, written)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)
