"""Message IDs and cursors after the system clock was far ahead or behind."""

import shutil
import time

import pytest
from herald_harness.cluster import Cluster
from herald_harness.places import WallClock
from herald_harness.room_requests import publish
from herald_harness.rooms import Pupil, School

YEAR = 365 * 86400
WARNING = "message IDs are ahead of the system clock"


@pytest.fixture
def clock(tmp_path):
    return WallClock(tmp_path)


def post(server, school, *numbers):
    return [publish(server, school["ann"], str(number), n=number)["id"] for number in numbers]


def post_ahead(server, school, clock, years):
    clock.jump(years * YEAR)
    post(server, school, 0)
    clock.jump(0)


def save(start, server, copy, **options):
    server.stop()
    shutil.copytree(server.directory, copy)
    return start.restart(server, **options)


def roll_back(start, server, copy):
    server.stop()
    shutil.rmtree(server.directory)
    shutil.copytree(copy, server.directory)
    return start.restart(server)


@pytest.mark.long
@pytest.mark.parametrize("years", [1, 200])
def test_a_rollback_repeats_no_id_and_a_subscriber_receives_every_new_message(start, tmp_path, clock, years):
    server = start(env=clock.env)
    school = School(server, {"team": ["ann", "bob"]})
    post_ahead(server, school, clock, years)
    server = save(start, server, tmp_path / "copy")
    lost = post(server, school, 1, 2)
    cursor = Pupil(server, school["bob"]).cursor
    server = roll_back(start, server, tmp_path / "copy")
    new = post(server, school, 3, 4, 5)

    assert not set(lost) & set(new) and max(new) < 2**53
    bob = Pupil(server, school["bob"], cursor)
    for number in (3, 4, 5):
        bob.hears(number, "team")
    server.wait_log(msg=WARNING)
    assert server.count_log(msg=WARNING) == 1


def test_a_cursor_from_the_future_gets_missed_after_a_rollback(start, tmp_path, clock):
    server = start(env=clock.env)
    school = School(server, {"team": ["ann", "bob"]})
    server = save(start, server, tmp_path / "copy", env=clock.env)
    post_ahead(server, school, clock, 1)
    cursor = Pupil(server, school["bob"]).cursor
    server = roll_back(start, server, tmp_path / "copy")

    bob = Pupil(server, school["bob"], cursor)
    bob.misses()
    post(server, school, 1)
    bob.hears(1, "team")
    assert server.count_log(msg=WARNING) == 0


def test_a_clock_that_was_reset_to_1970_does_not_push_the_ids_ahead(start, clock):
    server = start(env=clock.env)
    school = School(server, {"team": ["ann"]})
    first, = post(server, school, 1)
    clock.jump(3600 - int(time.time()))
    assert post(server, school, 2) == [first + 1]


@pytest.mark.long
def test_a_node_whose_clock_is_behind_the_others_does_not_push_the_ids_ahead(start, tmp_path, clock):
    cluster = Cluster(start, tmp_path)
    founder = cluster.found()
    clock.jump(-86400)
    behind = cluster.join(env=clock.env)
    cluster.await_ready()
    school = School(founder, {"team": ["ann"]})
    first, = post(founder, school, 1)
    assert post(behind, school, 2) == [first + 1]
