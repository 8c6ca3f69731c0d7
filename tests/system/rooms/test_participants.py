"""Which rooms are conversations of several users, and their participants in the list of rooms."""

import re
import sqlite3
from contextlib import closing

from herald_harness.rooms import School
from herald_harness.user_rooms import UserRoom, ask_as, conversations


def suggestion(school, login, *others):
    return ask_as(school, login, "GET", f"/v1/rooms?members={'+'.join(school[other].uuid for other in others)}").json["free_name"]


def test_only_a_private_room_with_a_name_that_the_server_could_suggest_is_a_conversation(start):
    school = School(start(), {}, "ann", "bob", "cy")
    name = suggestion(school, "ann", "bob", "cy")
    chosen = ["ann-onboarding-202701", "ann-202701", "bob-cy-202701", "ann-bob-review-202701", "annual-202612", "ann-bob-cy",
              "ann-bob-12345", "ann-bob-123456x", "ann-bob--123456", "-123456", f"ann-{'b' * 50}-123456"]
    for one in name, "room-123456", *chosen:
        UserRoom.create(school, "ann", one, "bob", "cy", private=True)
    UserRoom.create(school, "ann", "ann-bob-111111", "bob", "cy").change("ann", private=True)
    assert conversations(school, "bob") == {name: ["ann", "cy"], "room-123456": ["ann", "cy"]}


def test_the_creator_can_state_the_kind(start):
    school = School(start(), {}, "ann", "bob")
    UserRoom.create(school, "ann", "room-202701", private=True, conversation=False)
    UserRoom.create(school, "ann", "plans", private=True, conversation=True)
    UserRoom.create(school, "ann", "open", conversation=True)
    assert conversations(school, "ann") == {"plans": []}


def test_every_suggested_name_creates_a_conversation(start):
    long, expected = "d" * 47, {}
    school = School(start(), {}, "Ann-Lee", "Ann", "-b-", "@home", long, "e" * 60)
    for users, stem in ((["Ann-Lee", "-b-", "Ann"], "Ann-Lee--b--Ann"), (["Ann", long, "@home"], "Ann-@home"),
                        (["Ann", long, "e" * 60], "room"), (["e" * 60, "Ann", "-b-"], "room"), (["@home", "Ann", "-b-"], "room")):
        name = suggestion(school, *users)
        assert re.fullmatch(rf"{stem}-\d{{6}}", name)
        UserRoom.create(school, users[0], name, *users[1:], private=True)
        expected[name] = [login for login in users if login != "Ann"]
    assert conversations(school, "Ann") == expected


def test_a_conversation_outlasts_its_members_and_their_logins_but_not_a_new_name(start):
    school = School(start(), {}, "ann", "bob", "cy", "dee")
    room = UserRoom.create(school, "ann", "ann-bob-123456", "bob", private=True)
    assert conversations(school, "bob") == {room.name: []}
    assert room.put("ann", "cy").status == room.put("ann", "dee").status == 204
    school.change("ann", login="anne")
    school.change("bob", disabled=True)
    assert room.change(None, name=room.name, archived=True).status == 200
    assert conversations(school, "cy") == {room.name: ["anne", "bob", "dee"]}
    assert room.change(None, name="anne-bob-202701").status == 200
    assert conversations(school, "cy") == {}


def test_a_room_of_an_earlier_release_is_judged_by_its_name_until_it_is_renamed(start):
    school = School(start(), {}, "ann", "bob", "cy")
    matching = ["ann-left-gone-123456", "left-bob-cy-123456", "room-123456"]
    first, *_ = (UserRoom.create(school, "ann", name, "bob", "cy", private=True)
                 for name in (*matching, "onboarding-cy-202612", "annual-202612", "ann-bob-cy", "ann-12345", "ann-123456x"))
    UserRoom.create(school, "ann", "ann-bob-111111", "bob", "cy")
    UserRoom.create(school, "ann", "ann-bob-222222", "bob", "cy", private=True, temporary=True)
    school.server.stop()
    with closing(sqlite3.connect(school.server.directory / "state.db")) as database, database:
        database.execute("UPDATE user_rooms SET kind = 0")
    school.server = start.restart(school.server)
    assert conversations(school, "bob") == dict.fromkeys(matching, ["ann", "cy"])
    assert first.change("ann", name="ann-onboarding-202701").status == 200
    assert list(conversations(school, "bob")) == matching[1:]


def test_a_list_of_participants_is_never_incomplete(start):
    *others, last = (f"user{number}" for number in range(21))
    school = School(start(), {}, "ann", *others, last)
    room = UserRoom.create(school, "ann", "ann-user0-123456", *others, private=True)
    assert conversations(school, "ann") == {room.name: others}
    assert room.put("ann", last).status == 204
    assert conversations(school, "ann") == conversations(school, last) == {room.name: []}
