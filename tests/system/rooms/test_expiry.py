"""A lowered age limit hides messages at once, and their rows are removed in the background."""

import pytest
from herald_harness import eventually
from herald_harness.backlog import add_backlog, allow_removal, count_rows, stall_removal
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import herald_run
from herald_harness.replicas import await_equal_tables
from herald_harness.room_requests import path_of, publish, request, texts
from herald_harness.rooms import Pupil, School

pytestmark = pytest.mark.open
AGE = "herald.history.age"
STEP = 5000  # REMOVAL_ROWS


def school_with_backlog(start, count, **options):
    """Returns a school whose server is stopped, and the name of a message that is 40 days old like `count` others."""
    school = School(start(**options), {"team": ["ann", "bob"]})
    name = publish(school.server, school["ann"], "old news")["name"]
    school.server.stop()
    add_backlog(school.server, count, days=40)
    return school, name


def assert_hidden(server, school, name):
    ann, bob = school["ann"], school["bob"]
    assert texts(server, bob) == ["recent"]
    assert request(server, bob, "GET", "/v1/messages?q=news")[1]["messages"] == []
    assert request(server, bob, "GET", "/v1/read?to=team")[1]["rooms"][0]["unread"] == 1
    assert request(server, ann, "PUT", path_of(name), {"text": "edited"})[0] == 404


def test_an_unfinished_removal_hides_everything_shows_its_progress_and_survives_a_crash(start, tmp_path):
    school, name = school_with_backlog(start, 2 * STEP + 99)
    stall_removal(school.server, after_id=STEP)
    server = school.server = start.restart(school.server)
    assert request(server, school["ann"], "PUT", path_of(name), {"text": "more news"})[0] == 204
    cursor = start.keep(Pupil(server, school["bob"])).cursor
    publish(server, school["ann"], "recent")
    subscriber = start.keep(Pupil(server, school["bob"]))

    school.set(AGE, "30d")
    assert_hidden(server, school, name)
    subscriber.misses()
    resumed = start.keep(Pupil(server, school["bob"], since=cursor))
    resumed.misses()
    resumed.next("ROOM_BROADCAST", activity=lambda activity: activity["text"] == "recent")

    eventually(lambda: school.ask("GET", "/v1/status")["history"].get("expired") == STEP + 100, "one step is finished")
    assert f"removing {STEP + 100} expired messages" in herald_run(tmp_path, "status", "--data", server.directory).stdout
    server.wait_log(msg="removing expired messages")
    school.set(AGE, "none")
    assert_hidden(server, school, name)
    assert ask(server, "POST", "/v1/identities", {"login": "cat"})[0] == 201

    server.kill()
    restored = herald_run(tmp_path, "restore", server.directory / "state.db", "--data", tmp_path / "restored")
    assert "restored 1 message and" in restored.stderr and "migrated" not in restored.stderr
    allow_removal(server)
    server = school.server = start.restart(server)
    assert_hidden(server, school, name)
    eventually(lambda: count_rows(server) == 2, "only the recent message and the notice of the edit remain")
    assert "expired" not in school.ask("GET", "/v1/status")["history"]


@needs_etcd
@pytest.mark.long
def test_every_node_hides_and_removes_the_same_rows_although_the_coordinator_crashes(start, tmp_path):
    school, name = school_with_backlog(start, 10 * STEP, data=tmp_path / "member0")
    cluster = Cluster(start, tmp_path)
    cluster.found()
    second, third = cluster.join(), cluster.join()
    cluster.await_ready()
    cluster.await_voters(3)
    publish(second, school["ann"], "recent")

    school.server = second
    school.change_group("team", max_age="30d")
    assert_hidden(second, school, name)
    cluster.kill(0)
    school.change_group("team", max_age=None)
    assert_hidden(second, school, name)
    eventually(lambda: count_rows(third) == 1, "another coordinator finishes the removal", 120)
    assert_hidden(third, school, name)
    cluster.back(0)
    await_equal_tables(cluster)
