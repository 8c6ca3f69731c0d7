"""The participants of a conversation of several users in the list of rooms."""

from herald_harness.rooms import School
from herald_harness.user_rooms import UserRoom, ask_as


def participants(school, login):
    rooms = ask_as(school, login, "GET", "/v1/read").json["rooms"]
    return {room["name"]: [user["login"] for user in room["participants"]] for room in rooms if "participants" in room}


def test_only_private_rooms_with_a_suggested_name_and_three_members_have_participants(start):
    school = School(start(), {}, "ann", "bob", "cy", "dee")
    name = ask_as(school, "ann", "GET", f"/v1/rooms?members={school['bob'].uuid}+{school['cy'].uuid}").json["free_name"]
    for one in name, "room-123456", "annual-202612", "ann-bob-cy", "ann-12345", "ann-123456x":
        UserRoom.create(school, "ann", one, "bob", "cy", private=True)
    UserRoom.create(school, "ann", "ann-bob-open-123456", "bob", "cy")
    UserRoom.create(school, "ann", "ann-bob-123456", "bob", private=True)
    UserRoom.create(school, "dee", "ann-bob-654321", "ann", "bob", private=True)
    school.change("dee", disabled=True)
    assert participants(school, "bob") == {name: ["ann", "cy"], "room-123456": ["ann", "cy"], "ann-bob-654321": ["dee", "ann"]}


def test_the_name_must_start_with_a_login_or_contain_two(start):
    school = School(start(), {}, "ann", "bob", "cy")
    for name in "onboarding-cy-202612", "ann-left-gone-123456", "left-bob-cy-123456":
        UserRoom.create(school, "ann", name, "bob", "cy", private=True)
    assert set(participants(school, "bob")) == {"ann-left-gone-123456", "left-bob-cy-123456"}


def test_a_list_of_participants_is_never_incomplete(start):
    *others, last = (f"user{number}" for number in range(21))
    school = School(start(), {}, "ann", *others, last)
    room = UserRoom.create(school, "ann", "ann-user0-123456", *others, private=True)
    assert participants(school, "ann") == {"ann-user0-123456": others}
    assert room.put("ann", last).status == 204
    assert participants(school, "ann") == participants(school, last) == {}
