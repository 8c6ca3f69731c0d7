"""Applications that are limited to rooms, on three nodes."""

import itertools

from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.limited_app import NOTE, Member, Streams, read_status
from herald_harness.openid import Provider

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
