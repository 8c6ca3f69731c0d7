"""Quiet and temporary rooms wait until no node runs release 0.4.0."""

import pytest
from herald_harness import binary, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.command import DONE, herald_run, url
from herald_harness.earlier import LEVEL_23, earlier
from herald_harness.moderation import Dispute
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports
from herald_harness.user_rooms import UserRoom

pytestmark = [needs_etcd, pytest.mark.long]


def moderate(dispute):
    """Makes the writes that have a new effect in a temporary room."""
    room, message = dispute.room, dispute.post("member")
    answers = [room.put("admin", "friend", muted=True), room.change("admin", private=True),
               dispute.ask("admin", "PUT", f"{message}/pin"), dispute.ask("admin", "DELETE", message),
               dispute.ask("admin", "DELETE", f"/v1/messages?{room.to}")]
    assert all(answer.status < 300 for answer in answers), answers
    assert dispute.ask("owner", "DELETE", room.path).status == 403


def test_a_mixed_cluster_refuses_the_new_options_and_agrees(start, home, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_23)))
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    for number in 0, 1:
        upgrade(cluster, number)
    dispute = Dispute(cluster.members[0], temporary=False)
    school = dispute.school

    def new_writes():
        return [dispute.ask("owner", "PUT", f"/v1/notify?{dispute.room.to}", {"default": "none"}),
                dispute.ask("owner", "POST", "/v1/rooms", {"name": "game", "temporary": True})]
    for answer in new_writes():
        assert answer.status == 503 and "runs Herald 0.4.0" in answer.json["detail"], answer
    for command in "group options @general --notify none", "room create game --temporary":
        done = herald_run(home, *command.split(), HERALD_SERVERS=url(school.server), HERALD_TOKEN=school.token)
        assert done.returncode != DONE and "upgrade" in done.stderr, done
    moderate(dispute)
    await_equal_tables(cluster)

    upgrade(cluster, 2)
    eventually(lambda: "program_rooms" in school.ask("GET", "/v1/features")["features"], "the feature is listed")
    quiet, game = new_writes()
    assert (quiet.status, game.status) == (204, 201)
    assert dispute.ask("owner", "DELETE", f"/v1/rooms/{game.json['uuid']}").status == 204
    dispute.room = UserRoom.create(school, "owner", "game", "member", "admin", temporary=True)
    moderate(dispute)
    await_equal_tables(cluster)
    written = max(report["applied"] for report in reports(school.server))
    upgrade(cluster, 2)
    await_equal_digests(cluster, written)
    assert not any(node.count_log("diverged") for node in start.servers)
