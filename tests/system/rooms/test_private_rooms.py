"""A private user room reaches only its members, and no user room acts as a group."""

import json

import pytest
from herald_harness import Http, control
from herald_harness.http import basic
from herald_harness.room_delivery import Subscriber, post, posted
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom, access_token, ask_as
from herald_harness.websocket import TEXT, WebSocket

NO_ROOM = "019b7a2e-5c41-7d3a-9f06-2b8e41c7d905"
EVERYTHING = "?rooms=all&events=updated,typing,presence,members"


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["ann", "bob", "cy"]})


def probe(school, login, room, message, **credentials):
    """Returns the responses to every request that names the room or its message."""
    me, other = school[login].uuid, school["ann"].uuid
    path, activity = f"/v1/rooms/{room}", f"/v1/activities/log.rooms/{message}"
    requests = [("GET", path, None), ("PATCH", path, {"archived": True}), ("DELETE", path, None),
                ("GET", f"{path}/members", None), ("GET", f"{path}/members?online=true", None),
                ("PUT", f"{path}/members/{me}", None), ("PUT", f"{path}/members/{other}", {"muted": True}),
                ("DELETE", f"{path}/members/{me}", None), ("DELETE", f"{path}/members/{other}", None),
                ("GET", f"/v1/groups/{room}", None), ("GET", f"/v1/groups/{room}/members", None),
                ("GET", f"/v1/messages?to={room}", None), ("GET", f"/v1/read?to={room}", None),
                ("PUT", f"/v1/read?to={room}", {"id": 1}), ("GET", f"/v1/activities?to={room}", None),
                ("POST", f"/v1/activities?to={room}", {"n": 0}), ("POST", f"/v1/typing?to={room}", None),
                ("PUT", f"/v1/topic?to={room}", {"topic": "x"}), ("PUT", f"/v1/notify?to={room}", {"notify": "all"}),
                ("GET", f"/v1/notify?to={room}", None), ("PUT", f"/v1/notify?to={room}", {"default": "all"}),
                ("PUT", activity, {"n": 0}), ("DELETE", activity, None), ("PUT", f"{activity}/pin", None),
                ("PUT", f"{activity}/reactions/%F0%9F%91%8D", None)]
    answers = [ask_as(school, login, *request, **credentials) for request in requests]
    answers.append(ask_as(school, login, "POST", f"/v1/activities?to={room}", {"n": 0}, Idempotency_Key="k", **credentials))
    return [(answer.status, answer.body) for answer in answers]


def assert_hidden(school, login, room, message, **credentials):
    answers = probe(school, login, room.uuid, message, **credentials)
    assert answers == probe(school, login, NO_ROOM, 1, **credentials)
    assert {status for status, _ in answers} == {404}
    for path in ("/v1/rooms", "/v1/rooms?q=plot", "/v1/read", "/v1/messages", "/v1/messages?q=secret", "/v1/groups"):
        answer = ask_as(school, login, "GET", path, **credentials)
        assert answer.status == 200 and room.uuid.encode() not in answer.body, path


def stir(school, room):
    """Causes every kind of event in the room, and then posts the number 99 to the group."""
    message = posted(school, "ann", room.to, "secret")["id"]
    activity = f"/v1/activities/log.rooms/{message}"
    for request in (("PUT", activity, {"n": "secret!"}), ("PUT", f"{activity}/pin"), ("POST", f"/v1/typing?{room.to}"),
                    ("PUT", f"/v1/read?{room.to}", {"id": message}), ("DELETE", activity),
                    ("POST", f"/v1/activities?{room.to}", {"n": "secret"})):
        assert ask_as(school, "ann", *request).status < 300, request
    posted(school, "ann", "to=7b", 99)


def events_until_the_end(reader):
    events = [reader.event()]
    while events[-1][0] != "room" or events[-1][1]["activity"]["n"] != 99:
        events.append(reader.event())
    return json.dumps(events)


def test_a_private_room_looks_absent_to_an_outsider_and_to_a_removed_member(start, school):
    plot = UserRoom.create(school, "ann", "plot", "bob", private=True)
    message = posted(school, "ann", plot.to, "secret")["id"]
    readers = {login: start.keep(Reader(school.server, EVERYTHING, Authorization=basic(school[login].user))).begun()
               for login in ("bob", "cy")}
    assert plot.remove("ann", "bob").status == 204
    assert plot.remove("ann", "cy").code == "identity_absent"
    for login in readers:
        assert_hidden(school, login, plot, message)
    stir(school, plot)
    assert "secret" not in events_until_the_end(readers["bob"]) and plot.uuid not in events_until_the_end(readers["cy"])
    replay = start.keep(Reader(school.server, f"{EVERYTHING}&since=start", Authorization=basic(school["bob"].user)))
    assert plot.uuid not in events_until_the_end(replay)
    assert (refused := plot.change("ann", private=False)).status == 422 and refused.json["field"] == "private"
    assert plot.change(None, private=False).status == 422


def test_the_credentials_of_a_backend_lose_a_room_when_it_becomes_private(start, school):
    backend = control(school.server, command="token_add", label="app", act_for="7b")["token"]
    token = access_token(school, "ann", backend)
    assert ask_as(school, "ann", "POST", "/v1/rooms", {"name": "x", "private": True}, token=token).status == 403
    plot = UserRoom(school, "plot", ask_as(school, "ann", "POST", "/v1/rooms", {"name": "plot"}, token=token).json["uuid"])
    assert ask_as(school, "ann", "PATCH", plot.path, {"private": True}, token=token).status == 403
    reader = start.keep(Reader(school.server, "?rooms=all&events=updated,typing", Authorization=f"Bearer {token}")).begun()
    socket = start.keep(WebSocket(school.server, "?rooms=true", Authorization=f"Bearer {token}")).begun()
    assert plot.remove("ann", "cy").status == 204
    assert post(school, None, f"{plot.to}&as=cy", 0, token=backend).code == "not_a_speaker"
    posted(school, None, f"{plot.to}&as=bob", 1, token=backend)
    assert reader.event()[1]["to"] == "@plot"

    assert plot.change("ann", private=False).status == plot.change("ann", private=True).status == 200
    message = posted(school, "ann", plot.to, "secret")["id"]
    assert_hidden(school, "ann", plot, message, token=token)
    for key in ({}, {"Idempotency_Key": "k"}):
        assert post(school, None, f"{plot.to}&as=ann", 0, token=backend, **key).code == "group_absent"
    for line in ({"command": "ROOM_READ", "id": message}, {"command": "ROOM_MESSAGE", "activity": {}, "key": "k"}):
        socket.send(TEXT, json.dumps(line | {"to": "@plot"}).encode())
        assert socket.line()["code"] == "group_absent"
    stir(school, plot)
    replay = start.keep(Reader(school.server, f"{EVERYTHING}&since=start", Authorization=f"Bearer {token}"))
    assert plot.uuid not in events_until_the_end(reader) + events_until_the_end(replay)


def test_an_admin_manages_a_private_room_and_must_join_it_to_read(school):
    control(school.server, command="admin_add", login="cy")
    plot = UserRoom.create(school, "ann", "plot", private=True)
    posted(school, "ann", plot.to, 1)
    assert plot.get("cy").json["joined"] is False and ask_as(school, "cy", "GET", "/v1/rooms").json["rooms"] == []
    assert ask_as(school, "cy", "GET", f"/v1/messages?{plot.to}").status == 404
    assert plot.get("cy", "/members?online=true").status == 403
    plot.join("cy")
    assert len(ask_as(school, "cy", "GET", f"/v1/messages?{plot.to}").json["messages"]) == 1
    assert ask_as(school, None, "DELETE", f"/v1/messages?{plot.to}").status == 204
    assert ask_as(school, "ann", "GET", f"/v1/messages?{plot.to}").json["messages"] == []
    scoped = control(school.server, command="scoped_token_add", label="app", act_for="7b", scopes=["act-as"])["token"]
    assert plot.get(None, token=scoped).status == 403


def test_a_user_room_is_no_group_and_stays_out_of_the_change_feed(start):
    school = School(start(speakers="@lunch"), {"7b": ["ann"]}, "bob")
    before = school.clock
    lunch = UserRoom.create(school, "ann", "lunch", "bob")
    assert lunch.remove("ann", "bob").status == 204 and lunch.change("ann", archived=False).status == 200
    school.change_group("7b", speakers=lunch.uuid)
    with Http(school.server) as http:
        assert http.follow(before, Authorization=f"Bearer {school.token}").status == 200
        while "data" not in (event := http.event()):
            pass
        assert event["data"]["kind"] == "group_modify"
    for actor, path in ((None, "/v1/groups"), ("ann", "/v1/groups"), (None, f"/v1/identities/{school['ann'].uuid}/groups")):
        assert [group["name"] for group in ask_as(school, actor, "GET", path).json["groups"]] == ["7b"]
    assert ask_as(school, None, "PUT", f"/v1/groups/{lunch.uuid}/members/{school['bob'].uuid}", {}).code == "group_absent"
    assert ask_as(school, "ann", "PUT", f"/v1/groups/{lunch.uuid}/members/{school['bob'].uuid}", {"muted": True}).status == 403
    assert not control(school.server, command="token_add", label="app", act_for="@lunch")["ok"]
    school.change_group("7b", history=False)  # Only the cache of memberships checks a message that is not stored.
    tcp = start.keep(Subscriber(school.server, school["ann"], rooms="all"))
    for to in (None, "7b"):
        tcp.says(0, to)
        tcp.is_refused("not_a_speaker")
