"""A message for a room never becomes public by mistake, and a subscriber never loses its rooms silently."""

import json

import pytest
from herald_harness import Http
from herald_harness.http import basic
from herald_harness.rooms import Pupil, School
from herald_harness.websocket import TEXT, WebSocket

pytestmark = pytest.mark.open
APP = "https://app.example"


@pytest.fixture
def school(start):
    return School(start(allow_origin=APP), {"7b": ["x"]})


def sign_in(http, person):
    return http.post("/v1/sessions", {"login": person.login, "password": person.secret}).header("set-cookie").split(";")[0]


def test_a_public_message_that_names_a_room_is_refused(start, school):
    server, user = school.server, school["x"].user
    outsider, tcp = server.anonymous(), start.keep(Pupil(server, school["x"]))
    socket = start.keep(WebSocket(server, "?rooms=true", Authorization=basic(user))).begun()
    for number, to in enumerate(("7b", "", ["7b"], 7), 1):
        message = tcp.line("private") | {"to": to}
        tcp.send(message)
        tcp.is_refused("field_invalid", number)
        socket.send(TEXT, json.dumps(message).encode())
        refusal = socket.line()
        assert (refusal["code"], refusal["number"]) == ("field_invalid", number) and "ROOM_MESSAGE" in refusal["refused"]
        with Http(server) as http:
            for command in ("ACTIVITY_MESSAGE", "ROOM_MESSAGE"):
                answer = http.post("/v1/activities", message | {"command": command}, user=user)
                assert answer.status == 400 and "?to=" in answer.json["detail"]
    tcp.send(tcp.line("null") | {"to": None})
    assert outsider.expect("ACTIVITY_BROADCAST")["activity"]["n"] == "null"
    plain = start.keep(Pupil(server, school["x"], tabs=b"\t\t\t\n"))  # Without rooms, `to` is an unknown field.
    plain.send(plain.line("plain") | {"to": "7b"})
    assert outsider.expect("ACTIVITY_BROADCAST")["activity"]["n"] == "plain"


def test_a_text_that_names_a_recipient_inside_the_message_is_not_published_publicly(start, school):
    server, user = school.server, school["x"].user
    outsider, tcp = server.anonymous(), start.keep(Pupil(server, school["x"]))
    private = [{"text": "private", "to": "ann"}, {"type": "Note", "content": "private", "room": "7b"},
               {"message": "private", "with": "ann"}, {"content": "private", "to": 7},
               {"type": "Create", "object": {"content": "private"}, "to": ["https://app.example/ann", "@lunch"]}]
    public = [{"from": "e2", "to": "e4"}, {"room": "kitchen", "degrees": 21}, {"text": "hello", "to": None},
              {"content": "hello", "to": "https://www.w3.org/ns/activitystreams#Public"},
              {"content": "hello", "to": ["Public", "as:Public", {"type": "Person", "name": "Ann"}]}]
    with Http(server) as http:
        for number, activity in enumerate(private, 1):
            answer = http.post("/v1/activities", activity, user=user)
            assert answer.status == 400 and "?to=ROOM or ?with=LOGIN" in answer.json["detail"], activity
            tcp.send(tcp.line(0) | {"activity": activity})
            tcp.is_refused("field_invalid", number)
        assert http.post("/v1/activities?to=7b", private[0], user=user).status == 202
        for activity in public:
            assert http.post("/v1/activities", activity, user=user).status == 202
            assert outsider.expect("ACTIVITY_BROADCAST")["activity"] == activity | {"authenticated_user": "x"}
    plain = start.keep(Pupil(server, school["x"], tabs=b"\t\t\t\n"))  # The original protocol broadcasts any object.
    plain.says("plain", text="hello", room="7b")
    assert outsider.expect("ACTIVITY_BROADCAST")["activity"]["n"] == "plain"


def test_an_ended_session_gets_401_only_when_it_asks_for_rooms(start, school):
    server = school.server
    with Http(server) as http:
        cookie = sign_in(http, school["x"])
    school.ask("DELETE", f"/v1/identities/{school['x'].uuid}/sessions")
    for query, headers, refused in (("?rooms=true", {"Cookie": cookie}, True), ("", {"Cookie": cookie}, False),
                                    ("?rooms=false", {"Cookie": cookie}, False), ("?rooms=true", {}, False)):
        with Http(server) as http:
            assert http.request("HEAD", f"/v1/activities{query}", headers=headers).status == (401 if refused else 200)
        assert start.keep(WebSocket(server, query, Host="herald", **headers)).status == (401 if refused else 101)


def test_a_cookie_never_authenticates_a_read_from_another_origin(school):
    with Http(school.server) as http:
        cookie = sign_in(http, school["x"])
        for status, site, mode, origin in (
                (401, "same-site", "cors", APP), (401, "cross-site", "cors", APP), (401, None, None, APP),
                (401, "same-site", "cors", "http://herald:81"), (401, None, None, "http://herald:81"),
                (401, "same-site", "no-cors", None), (403, "cross-site", "cors", "https://other.example"),
                (200, "same-site", "navigate", None), (200, "same-origin", "cors", None), (200, None, None, "http://herald"),
                (200, None, "cors", "https://proxy.example")):  # Node sends this behind a proxy that changes Host.
            headers = {"Cookie": cookie, "Sec-Fetch-Site": site, "Sec-Fetch-Mode": mode, "Origin": origin}
            answer = http.get("/v1/sessions/self", headers={name: value for name, value in headers.items() if value})
            assert answer.status == status, (site, mode, origin)
