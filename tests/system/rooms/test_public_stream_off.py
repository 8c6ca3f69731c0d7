"""The setting herald.public_stream: while it is off, the server's clients cannot publish public messages."""

import json

import pytest
from herald import Herald, Refused
from herald_harness import Http, control
from herald_harness.client_libraries import Setup
from herald_harness.command import REFUSED, herald, herald_run, url
from herald_harness.http import basic
from herald_harness.peer import PATIENT
from herald_harness.room_commands import School as Commands
from herald_harness.rooms import ANONYMOUS, Pupil, School
from herald_harness.websocket import TEXT, WebSocket
from herald_harness.window import Window

pytestmark = pytest.mark.open
KEY, CAUSE = "herald.public_stream", "the public stream is turned off"
WITHOUT_ROOMS = b"\t\t\t\n"


def about(server):
    with Http(server) as http:
        return http.request("GET", "/v1/about").json


def post(server, query="", **credentials):
    with Http(server) as http:
        return http.request("POST", f"/v1/activities{query}", {"n": "http"}, **credentials)


def test_open_connections_are_refused_and_keep_their_rooms(start):
    server = start()
    school = School(server, {"7b": ["x"]})
    x, guest = Pupil(server, school["x"]), Pupil(server, ANONYMOUS)
    plain = [Pupil(server, person, tabs=WITHOUT_ROOMS) for person in (school["x"], ANONYMOUS)]
    socket = WebSocket(server, "?rooms=true", Authorization=basic(school["x"].user)).begun()
    name = x.tells(1)["name"]
    assert socket.line()["name"] == name and "public_stream" not in about(server)
    for client in (guest, *plain):
        client.hears(1)

    school.set(KEY, "No")
    assert about(server)["public_stream"] is False
    for client in (x, guest):
        client.says(2)
        assert CAUSE in client.is_refused("not_a_speaker")["refused"]
    for client in plain:
        client.says(3)
        assert CAUSE in client.expect_refusal("AUTHENTICATION_FAIL")["info"]
    socket.send(TEXT, json.dumps(x.line(4)).encode())
    assert CAUSE in socket.line()["refused"]
    response = post(server, user=school["x"].user)
    assert (response.status, response.code) == (403, "not_a_speaker") and KEY in response.json["detail"]

    x.tells(5, "7b")
    x.send({"command": "ACTIVITY_DELETE", "name": name})
    x.next("HERALD", gone=name)
    school.ask("DELETE", f"/v1/settings/{KEY}")
    x.tells(6)
    assert "public_stream" not in about(server)


def test_nobody_is_exempt_and_a_restart_keeps_the_setting(start):
    server = start(speakers="teachers")
    school = School(server, {"teachers": ["x", "y"]})
    backend = control(server, command="token_add", label="backend", act_for="teachers")["token"]
    senders = [{"user": school["x"].user}, {"query": "?as=y", "token": backend}]
    school.set(KEY, "off")
    for sender in senders:
        assert CAUSE in post(server, **sender).json["detail"]
    server.stop()
    server = school.server = start.restart(server)
    assert CAUSE in post(server, **senders[0]).json["detail"]
    school.set(KEY, "on")
    assert [post(server, **sender).status for sender in senders] == [202, 202]


def test_messages_of_federated_servers_are_still_delivered(start, dial):
    school = School(start(**PATIENT), {}, "x")
    school.set(KEY, "off")
    x = Pupil(school.server, school["x"])
    dial(school.server).send({"command": "ACTIVITY_BROADCAST", "activity": {"n": 1, "authenticated_user": "far"}})
    x.hears(1)


def test_the_commands_report_the_cause_and_end(start, home):
    school = Commands(start, home)
    chat = start.keep(Window(home, f"{herald()} chat -u carla --secret={school.secret}; echo status $?; cat", columns=160,
                             HERALD_SERVERS=school.servers()))
    chat.wait("0 reconnects")
    herald_run(home, "settings", "set", KEY, "off", HERALD_SERVERS=url(school.server), HERALD_TOKEN=school.token)
    for words in (("hello",), ("-",)):
        error = school.post("carla", *words, input="hello\n", status=REFUSED)
        assert CAUSE in error and "--to GROUP" in error and "unmute" not in error and "posted to :" not in error
    chat.line("hello")
    chat.wait(f"status {REFUSED}")
    assert chat.seen(CAUSE) and not chat.seen("unmute")
    school.post("carla", "--to", "7b", "hello")


@pytest.mark.long
def test_the_client_packages_report_the_cause_and_continue(start):
    setup = Setup(start)
    setup.set(KEY, "off")
    with Herald(setup.address, *setup["ann"].user) as ann, pytest.raises(Refused, match=CAUSE):
        ann.publish("never")
    setup.node("""
        for (const options of [{}, { websocket: true }, { websocket: true, room() {} }]) {
          const ann = await signedIn("ann");
          await ann.subscribe({ activity() {}, ...options }).ready;
          await assert.rejects(ann.publish("never"), { status: 403, message: /the public stream is turned off/ });
          await ann.publish("in a room", "7b");
          assert.equal(ann.waiting.length, 0);
        }""")
    assert setup.stored() == ["ann: in a room"] * 3
