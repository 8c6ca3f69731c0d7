"""A database with a corrupted page: what the server reports, which writes continue, and how a cluster repairs it."""

import contextlib
import sqlite3

import pytest
from herald_harness import Http, admin, eventually
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.room_requests import publish, request, texts
from herald_harness.rooms import School

pytestmark = pytest.mark.open
DAMAGED = "the database is damaged"
NOTES = [f"note {number} " + "x" * 900 for number in range(20)]


def fill(server):
    school = School(server, {"team": ["ann"], "other": ["ann", "bob"]})
    for note in NOTES:
        publish(server, school["ann"], note[:7].replace(" ", "-"), content=note)
    return school


def corrupt(directory, table="messages"):
    """Overwrites the header of the table's first leaf page."""
    path = directory / "state.db"
    with contextlib.closing(sqlite3.connect(path)) as database:
        assert database.execute("PRAGMA wal_checkpoint(TRUNCATE)").fetchone() == (0, 0, 0)
        query = "SELECT pageno FROM dbstat WHERE name = ? AND pagetype = 'leaf' ORDER BY path"
        (page,) = database.execute(query, [table]).fetchone()
    with path.open("r+b") as file:
        file.seek((page - 1) * 4096)
        file.write(b"\xff" * 64)


def trouble(server):
    health = ask(server, "GET", "/health/ready")[1]
    return health.get("trouble") or health.get("detail", "")


def manage(server, method, path, body=None):
    with Http(server) as http:
        return http.request(method, path, body, token=admin(server))


def team_path(server):
    groups = manage(server, "GET", "/v1/groups").json["groups"]
    return next(f"/v1/groups/{group['uuid']}" for group in groups if group["name"] == "team")


@pytest.fixture
def damaged(start):
    """A single server that has not yet met its corrupted page, and its users. Only ann has written messages."""
    first = start()
    school = fill(first)
    first.stop()
    corrupt(first.directory)
    server = start.restart(first)
    assert trouble(server) == ""
    return server, school["ann"], school["bob"]


@pytest.mark.parametrize("finder", ["history", "backup"])
def test_health_reports_corruption_that_any_connection_meets(damaged, finder):
    server, ann, _ = damaged
    if finder == "history":
        assert request(server, ann, "GET", "/v1/messages?to=team&after=0")[0] == 503
    else:
        assert manage(server, "GET", "/v1/backup").status == 503
    assert ask(server, "GET", "/health/ready")[0] == 200
    assert DAMAGED in trouble(server) and "restore" in trouble(server)


@pytest.mark.parametrize("method, body", [("PATCH", {"max_age": "1s"}), ("DELETE", None)], ids=["expiry", "deletion"])
def test_a_single_server_skips_a_failed_cleanup(damaged, method, body):
    server, ann, _ = damaged
    assert manage(server, method, team_path(server), body).status in (200, 204)
    server.wait_log("a clean-up is skipped")
    for text in ("one", "two"):
        assert request(server, ann, "POST", "/v1/activities?to=other", {"text": text})[0] == 202
    assert texts(server, ann, "to=other") == ["one", "two"]
    assert manage(server, "PATCH", f"/v1/identities/{ann.uuid}", {"disabled": True}).status == 200
    assert DAMAGED in trouble(server)


def test_hidden_messages_that_cannot_be_removed_cost_no_readable_message(damaged):
    """Eviction takes from the largest author, so the readable messages need an author whose rows are intact."""
    server, _, bob = damaged
    assert manage(server, "DELETE", team_path(server)).status == 204
    server.wait_log("a clean-up is skipped")
    assert manage(server, "PUT", "/v1/settings/herald.history.size", b"64KiB").status == 201
    for number in range(50):
        assert request(server, bob, "POST", "/v1/activities?to=other", {"text": f"{number} " + "x" * 900})[0] == 202
    assert len(texts(server, bob, "to=other")) == 50


def restart_corrupted(cluster, *numbers):
    for number in numbers:
        cluster.members[number].signal(15)
        assert cluster.members[number].wait_exit() == 0
    for number in numbers:
        corrupt(cluster.options[number]["data"])
        cluster.back(number)


@needs_etcd
@pytest.mark.long
def test_a_node_that_cannot_apply_the_log_installs_a_snapshot(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    first = cluster.members[0]
    ann = fill(first)["ann"]
    eventually(lambda: len(texts(cluster.members[2], ann)) == len(NOTES), "the node has the messages")
    cluster.members[2].signal(15)
    assert cluster.members[2].wait_exit() == 0
    corrupt(cluster.options[2]["data"])
    path = team_path(first)
    eventually(lambda: manage(first, "DELETE", path).status in (204, 404), "the room is deleted", 30)
    node = cluster.back(2)
    node.wait_log(msg="installed a database snapshot from another node", seconds=30)
    publish(node, ann, "after", "to=other")
    eventually(lambda: "has been replaced" in trouble(node), lambda: trouble(node))
    assert not node.count_log("a clean-up is skipped")
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]


@needs_etcd
@pytest.mark.long
@pytest.mark.parametrize("count", [1, 2])
def test_a_node_without_a_healthy_peer_keeps_its_database(start, tmp_path, count):
    cluster = Cluster(start, tmp_path)
    cluster.found()
    for _ in range(count - 1):
        cluster.join()
    cluster.await_ready()
    ann = fill(cluster.members[0])["ann"]
    eventually(lambda: len(texts(cluster.members[-1], ann)) == len(NOTES), "the node has the messages")
    restart_corrupted(cluster, *range(count))
    for number, node in enumerate(cluster.members):
        eventually(lambda node=node: DAMAGED in trouble(node), cluster.status, 30)
        publish(node, ann, f"after{number}", "to=other")
        assert any(DAMAGED in member.get("trouble", "") for member in cluster.status(node)["members"])
        assert not node.count_log("installed a database snapshot")
