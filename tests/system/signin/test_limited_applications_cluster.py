"""Applications that are limited to rooms, on three nodes and during a rolling upgrade."""

import itertools

import pytest
from herald_harness import binary, control, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.earlier import LEVEL_23, earlier
from herald_harness.limited_app import NOTE, Member, Streams, read_status
from herald_harness.openid import Provider
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports

ISSUER = "https://id.example.org"

pytestmark = needs_etcd


def start_cluster(start, folder):
    cluster = Cluster.of_three(lambda **options: start(address=ISSUER, **options), folder)
    cluster.await_ready()
    return cluster, Member(Provider(cluster.members[0], ISSUER))


def test_a_narrower_limit_and_a_deleted_last_room_apply_on_every_node(start, tmp_path):
    cluster, member = start_cluster(start, tmp_path)
    nodes, kept, lost = [member.site.at(node) for node in cluster.members], member.add_group(), member.add_group()
    app = member.add_app(kept, lost)
    token = member.token(app, "code")
    for writer, other in list(itertools.permutations(nodes, 2)) * 5:
        message = writer.request("POST", f"/v1/activities?{kept.query}", NOTE, token=token).json["id"]
        assert other.request("DELETE", f"/v1/activities/log.rooms/{message}", token=token).status == 204
    streams = [Streams(node, token, lost.query) for node in nodes]
    member.site.change_app(app, rooms=[kept.name])
    for node, stream in zip(nodes, streams):
        stream.await_revocation()
        assert [read_status(node, token, room) for room in (kept, lost)] == [200, 403]
    streams = [Streams(node, token, kept.query) for node in nodes]
    member.site.manage("DELETE", f"/v1/groups/{kept.uuid}")
    for stream in streams:
        stream.until("changed")
        stream.await_revocation()
    assert {read_status(node, token, room) for node in nodes for room in (kept, lost, member.direct)} == {403}


@pytest.mark.long
def test_a_mixed_cluster_refuses_a_limit_with_its_cause_and_agrees(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_23)))
    cluster, member = start_cluster(start, tmp_path)
    room, app = member.add_group(), member.add_app()
    token, limit = member.token(app, "code"), {"rooms": [room.name]}
    monkeypatch.setenv("HERALDD", str(current))
    for upgraded in 0, 1:
        upgrade(cluster, upgraded)
        node = cluster.members[upgraded]
        for result in (control(node, command="app_modify", name=app.name, body=limit),
                       control(node, command="app_add", body={"name": "new", "everyone": True, "stream": True} | limit)):
            assert not result["ok"] and "--room needs Herald 0.5.0 on every node" in result["error"]
        member.site.at(node).change_app(app, display_name=f"Dashboard {upgraded}", rooms=None)
        await_equal_tables(cluster)
    upgrade(cluster, 2)
    site = member.site.at(cluster.members[2])
    eventually(lambda: "program_rooms" in site.request("GET", "/v1/features").json["features"], "the feature is listed")
    site.change_app(app, **limit)
    assert [read_status(site, token, one) for one in (room, member.direct)] == [200, 403]
    await_equal_tables(cluster)
    written = max(report["applied"] for report in reports(cluster.members[0]))
    upgrade(cluster, 0)
    await_equal_digests(cluster, written)
