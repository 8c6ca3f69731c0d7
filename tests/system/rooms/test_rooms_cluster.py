"""Rooms among the members of a cluster, with real processes."""

import pytest
from herald_harness import Http, eventually
from herald_harness.cluster import ask, await_tree, needs_etcd
from herald_harness.dice import new_dice
from herald_harness.later import later
from herald_harness.lesson import Lesson
from herald_harness.network import network
from herald_harness.room_faults import FAULTS, live
from herald_harness.rooms import Pupil, School
from herald_harness.survival import Surviving

pytestmark = pytest.mark.open


def await_clock(school, *servers):
    for server in servers:
        eventually(lambda server=server: ask(server, "GET", "/v1/identities?login=x", None,
                                             {"Herald-Clock": school.clock})[0] == 200, "it is as far", 60)


@needs_etcd
@pytest.mark.long
def test_nobody_hears_what_is_not_for_them_and_everybody_what_is(start, dial, tmp_path):
    live(start, dial, tmp_path, FAULTS)


@pytest.mark.parametrize("stem, old, new, found", [
    # A user who was removed keeps receiving the room's messages.
    ("stream/rooms/rooms_seats", "case FAMILY_MEMBERSHIP:", r"\g<0> if (logged->kind != CHANGE_MEMBER_REMOVE)", "a leak"),
    # Who has joined hears what was said before: for the second time, if they were in then and have been out since.
    ("store/messages/rooms", r"view->options.past_all \? 0", "true ? 0", "a leak|twice"),
], ids=["put out", "joined later"])
@pytest.mark.long
def test_a_server_that_leaks_is_found(start, tmp_path, monkeypatch, stem, old, new, found):
    monkeypatch.setenv("HERALDD", str(later(tmp_path / "leaks", {f"src/{stem}.c": (old, new)}, [stem, "daemon/main"])))
    lesson = start.keep(Lesson(new_dice(), [start()]))
    with pytest.raises(AssertionError, match=found):
        for _ in range(50):
            lesson.settle()
            lesson.play(200)


@needs_etcd
def test_members_have_one_roll_and_take_back_each_other_s_words(cluster):
    await_tree(cluster)
    school = School(cluster.members[0], {"7b": ["x", "y"]}, "z")
    await_clock(school, *cluster.members)
    x, y, z = (Pupil.staying(server, school[login]) for server, login in zip(cluster.members, "xyz", strict=True))
    assert x.place["roll"] == y.place["roll"] == z.place["roll"]
    name = x.tells(1, "7b")["name"]
    assert y.hears(1, "7b")["name"] == name
    school.put("z", "7b")
    x.tells(2, "7b")
    z.hears(2, "7b")
    y.hears(2, "7b")
    school.server = cluster.members[2]
    school.ask("DELETE", f"/v1/activities/{name[0]}/{name[1]}")
    for pupil in (x, y):
        pupil.next("HERALD", gone=name)
    y.tells(3, "7b")
    z.hears(3, "7b")  # and nothing of a word that it has not heard
    y.close()
    y = Pupil.staying(cluster.members[1], school["y"], "5m")
    y.hears(2, "7b")
    y.next("HERALD", gone=name)
    y.hears(3, "7b")
    cluster.members[1].stop()
    assert y.expect("REDIRECT")["port"] in (cluster.members[0].port, cluster.members[2].port)


@needs_etcd
@pytest.mark.long
def test_a_user_removed_during_a_partition_does_not_receive_the_merged_messages(start, tmp_path):
    """One node continues alone, x is removed there, and y posts. The other nodes still have x as a member."""
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        school = School(cluster.members[0], {"7b": ["x", "y"], "bell": ["x", "y"]})
        await_clock(school, *cluster.members)
        alone, other = cluster.members[:2]
        x, y = Pupil.staying(other, school["x"]), Pupil.staying(alone, school["y"])
        cluster.cut_off(0)
        y = Pupil.staying(cluster.goes_on(0), school["y"], y.cursor)
        y.misses()
        school.take_out("x", "7b")
        y.tells("now that x is gone", "7b")
        y.close()
        cluster.come_together()
        await_tree(cluster)
        cluster.await_same()
        x.close()
        Pupil.staying(alone, school["y"], y.cursor).misses()

        def is_merged():
            with Http(other, host=other.host) as http:
                return http.get("/v1/messages?to=7b", user=school["y"].user).json.get("messages")

        eventually(is_merged, "the message is merged", 60)
        y = Pupil.staying(other, school["y"], "5m")
        y.hears("now that x is gone", "7b")
        y.tells("bell", "bell")
        for pupil in (Pupil.staying(other, school["x"], x.cursor), Pupil.staying(cluster.members[2], school["x"], "5m")):
            while (heard := pupil.receive()).get("missed") == "rooms":
                pass
            assert heard["activity"]["n"] == "bell"
