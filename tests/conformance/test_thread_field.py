"""client-protocol.md, Rooms: the fields `thread` and `in_room`."""

from herald_harness.room_delivery import message
from herald_harness.rooms import Pupil, School


def test_only_a_room_message_can_name_a_thread_and_its_events_repeat_it(start):
    school = School(start(), {"7b": ["x"]})
    client = start.keep(Pupil(school.server, school["x"]))
    root = client.tells(1, "7b")["id"]
    client.send(message(2, to="7b", thread=root))
    name = client.next("ROOM_BROADCAST", thread=root)["name"]
    edit = {"command": "ACTIVITY_EDIT", "name": name, "activity": {"n": 3}}
    for line in edit, client.line(4):
        client.send(line | {"thread": root})
        client.is_refused("field_invalid")
    client.send(edit)
    client.next("HERALD", edited=name, thread=root)
    client.send({"command": "ACTIVITY_DELETE", "name": name})
    client.next("HERALD", gone=name, thread=root)
    client.send(message(5, to="7b", thread=name[1]))
    client.is_refused("activity_absent")
    client.send(message(6, to="7b", thread=None))
    assert "thread" not in client.hears(6, "7b")
    client.send(message(7, to="7b", thread=0))
    client.expect("INVALID_MESSAGE", info="the field thread must be the ID of a message")


def test_only_a_reply_can_have_in_room_and_an_edit_keeps_it(start):
    school = School(start(), {"7b": ["x"]})
    client = start.keep(Pupil(school.server, school["x"]))
    root = client.tells(1, "7b")["id"]
    client.send(message(2, to="7b", thread=root, in_room=True))
    edit = {"command": "ACTIVITY_EDIT", "name": client.next("ROOM_BROADCAST", in_room=True)["name"], "activity": {"n": 3}}
    for line in edit, client.line(4), message(5, to="7b"):
        client.send(line | {"in_room": True})
        client.is_refused("field_invalid")
    client.send(edit)
    client.next("HERALD", edited=edit["name"], in_room=True)
    client.send(message(6, to="7b", thread=root, in_room=False))
    assert "in_room" not in client.hears(6, "7b")
    client.send(message(7, to="7b", thread=root, in_room="yes"))
    client.expect("INVALID_MESSAGE", info="the field in_room must be true or false")
