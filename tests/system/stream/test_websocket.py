"""The stream over a WebSocket, frame by frame as RFC 6455 has them, and in Chromium."""

import json
import signal
import socket
import struct

import pytest
from herald_harness import Deadline, Http, admin, new_name, new_secret
from herald_harness.browser import Driver
from herald_harness.http import basic
from herald_harness.websocket import BINARY, CLOSE, PING, PONG, TEXT, WebSocket


@pytest.fixture
def connect(start):
    return lambda *words, **more: start.keep(WebSocket(*words, **more))


def create(http):
    user = new_name("user"), new_secret()
    made = http.post("/v1/identities", {"login": user[0], "password": user[1]})
    assert made.status == 201, made
    return f"/v1/identities/{made.json['uuid']}", user


# --- what is said and heard -------------------------------------------------------------------------------------
@pytest.mark.quick
def test_what_is_said_is_heard_here_and_on_the_stream_and_it_goes_on(start, connect):
    server = start()
    with Http(server) as http:
        _, user = create(http)
    client, bystander = server.anonymous(), connect(server).begun()
    socket = connect(server, Authorization=basic(user)).begun()
    socket.say({"n": 1}, username=user[0].upper())
    assert client.expect("ACTIVITY_BROADCAST")["activity"] == {"n": 1, "authenticated_user": user[0]}
    assert socket.heard() == bystander.heard() == {"n": 1, "authenticated_user": user[0]}
    socket.say({"n": 2, "text": "x" * 100_000})  # nobody in particular, and a long one
    assert bystander.heard() == {"n": 2, "text": "x" * 100_000, "authenticated_user": "anonymous"}
    bystander.close()
    socket.say({"n": 3})
    assert [socket.heard()["n"] for _ in range(2)] == [2, 3]
    assert connect(server, f"?since={bystander.cursor}").begun().heard()["n"] == 3
    assert connect(server, "?last=2").begun().heard()["n"] == 2


def test_a_message_may_come_in_pieces_with_a_ping_between(start, connect):
    server = start()
    socket = connect(server).begun()
    message = {"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": {"text": "ä" * 300}}
    text = json.dumps(message, ensure_ascii=False).encode()
    socket.send(TEXT, text[:100], last=False)
    socket.send(PING, b"there?")
    assert socket.frame() == (PONG, b"there?")
    for at in range(100, len(text)):
        socket.send(0, text[at:at + 1], last=at + 1 == len(text))
    assert socket.heard()["text"] == "ä" * 300


def test_many_messages_at_once_are_heard_in_their_order(start, connect):
    server = start()
    socket = connect(server).begun()
    for number in range(500):
        socket.say({"n": number})
    assert [socket.heard()["n"] for _ in range(500)] == list(range(500))


def test_who_says_more_than_its_share_is_taken_later(start, connect):
    server = start(publish_limit="64KiB")
    socket = connect(server).begun()
    for number in range(30):
        socket.say({"n": number, "text": "x" * 4000})
    assert [socket.heard()["n"] for _ in range(30)] == list(range(30))


@pytest.mark.parametrize("opcode, payload, code", [(CLOSE, struct.pack("!H", 1000), 1000), (BINARY, b"{}", 1003),
                                                   (TEXT, b"\xff", 1007)])
def test_waiting_messages_are_published_before_the_connection_closes(start, connect, opcode, payload, code):
    """The first message exceeds the limit, so the others wait while the server has already read the last frame."""
    server = start(publish_limit="64KiB")
    publisher = connect(server).begun()
    publisher.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 1)
    for number in range(5):
        publisher.say({"n": number, "text": "x" * (80_000 if number == 0 else 1)})
    publisher.send(opcode, payload)
    publisher.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_CORK, 0)
    while (frame := publisher.frame())[0] != CLOSE:
        pass
    assert frame[1][:2] == struct.pack("!H", code)
    history = connect(server, "?last=5").begun()
    server.anonymous().publish({"n": "end"})
    assert [*iter(lambda: history.heard()["n"], "end")] == list(range(5))


def test_a_frame_is_one_indented_message_or_one_message_per_line(shared, connect):
    def message(number, **layout):
        activity = {"n": number, "text": 'a "}}" and a \\', "list": [{}, "\n"]}
        return json.dumps({"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": activity}, **layout)
    socket = connect(shared).begun()
    for text in (message(1, indent=2), "\n" + message(2, indent="\t").replace("\n", "\r\n") + "\n\n",
                 f"{message(3)}\n{message(4)}", f"{message(5)}\n"):
        socket.send(TEXT, text.encode())
    assert [socket.heard()["n"] for _ in range(5)] == [1, 2, 3, 4, 5]
    socket.send(TEXT, message(6).replace(" and ", "\n").encode())  # A raw newline in a string is not JSON.
    socket.refused("JSON parse error")


# --- what is wrong ----------------------------------------------------------------------------------------------
@pytest.mark.parametrize("line, why", [
    (b"[]", "not a JSON object"), (b"", "is empty"), (b'{"command":"LOGIN","username":"anonymous"}', "only ACTIVITY_MESSAGE"),
    (b'{"command":"AUTHENTICATE","secret":"x"}', "only ACTIVITY_MESSAGE"),
    (b'{"command":"ACTIVITY_MESSAGE","username":"eve","secret":"x","activity":{}}', "username")])
def test_a_wrong_line_is_answered_and_ends_it(shared, line, why):
    socket = WebSocket(shared).begun()
    socket.send(TEXT, line)
    socket.refused(why)
    socket.close()


def test_frames_that_are_none_end_it_with_their_code(start, connect):
    server = start(max_message="64KiB")
    for code, frames in {
        1002: [(TEXT, b"{}", {"masked": False})],
        1003: [(BINARY, b"{}", {})],
        1007: [(TEXT, b"\xff", {})],
        1009: [(TEXT, b"{", {"length": (64 << 10) + 1})],  # at once, not when it is here
    }.items():
        socket = connect(server).begun()
        for opcode, payload, more in frames:
            socket.send(opcode, payload, **more)
        socket.ended(code)
    socket = connect(server).begun()
    for opcode in (TEXT, 0):  # together too long
        socket.send(opcode, b" " * (40 << 10), last=False)
    socket.ended(1009)


@pytest.mark.parametrize("opcode, payload, last", [
    (PING, bytes(126), True), (PING, b"", False), (CLOSE, bytes(126), True), (CLOSE, struct.pack("!H", 1005), True),
    (3, b"", True)],
    ids=["long ping", "fragmented ping", "long close", "reserved code", "unknown opcode"])
def test_a_malformed_frame_closes_with_1002(shared, connect, opcode, payload, last):
    socket = connect(shared).begun()
    socket.send(opcode, payload, last=last)
    socket.ended(1002)


def test_who_says_goodbye_is_answered(shared):
    socket = WebSocket(shared).begun()
    socket.send(CLOSE, struct.pack("!H", 1000))
    socket.ended(1000)
    socket.close()


# --- who may ----------------------------------------------------------------------------------------------------
def test_without_anonymous_only_who_is_known_comes_in(start, connect):
    server = start(anonymous="refuse")
    with Http(server) as http:
        token = admin(server)
        _, user = create(http)
        assert (connect(server).status, connect(server, Authorization=basic((user[0], "guess"))).status) == (401, 401)
        cookie = http.post("/v1/sessions", {"login": user[0], "password": user[1]}).header("set-cookie").split(";")[0]
        cookie = cookie.replace("herald=", f"herald_{server.http_port}=")  # Host has the port here
        connect(server, Authorization=f"Bearer {token}").begun()
        socket = connect(server, Cookie=cookie, Origin=f"http://127.0.0.1:{server.http_port}").begun()
        socket.say({}, username=user[0])
        assert socket.heard() == {"authenticated_user": user[0]}
        socket.say({})
        socket.refused("username")


def test_pages_of_other_sites_do_not_come_in(start, connect):
    server = start(allow_origin="https://app.example")
    refused = connect(server, Origin="https://evil.example")
    assert (refused.status, refused.body["code"]) == (403, "forbidden")
    connect(server, Origin="https://app.example").begun()
    with Http(server) as http:
        _, user = create(http)
        cookie = http.post("/v1/sessions", {"login": user[0], "password": user[1]}).header("set-cookie").split(";")[0]
    cookie = cookie.replace("herald=", f"herald_{server.http_port}=")
    assert connect(server, Cookie=cookie, Origin="https://evil.example").status == 403
    for site in ("", "same-site", "cross-site"):  # The cookie is ignored, so the client cannot publish as its user.
        socket = connect(server, Cookie=cookie, Origin="https://app.example", Sec_Fetch_Site=site).begun()
        socket.say({}, username=user[0])
        socket.refused("username")


def test_what_is_no_websocket_is_told_so(shared):
    for headers in ({"Upgrade": ""}, {"Upgrade": "h2c"}, {"Sec_WebSocket_Version": "8"}, {"Sec_WebSocket_Key": "short"}):
        refused = WebSocket(shared, **headers)
        assert (refused.status, refused.body["code"]) == (426, "upgrade_required")
        assert refused.headers["upgrade"] == "websocket" and refused.headers["sec-websocket-version"] == "13"
        refused.close()


def test_an_account_that_changes_is_sent_away(start, connect):
    server = start()
    with Http(server) as http:
        path, user = create(http)
        socket, bystander = connect(server, Authorization=basic(user)).begun(), connect(server).begun()
        assert http.request("PATCH", path, {"password": new_secret()}, user=user).status == 200
        socket.ended(1008, "account")
        bystander.say({"n": 1})
        assert bystander.heard()["n"] == 1


# --- its end ----------------------------------------------------------------------------------------------------
def test_a_server_that_stops_says_goodbye(start, connect):
    server = start()
    listeners = [connect(server).begun() for _ in range(3)]
    server.signal(signal.SIGTERM)
    for listener in listeners:
        listener.ended(1001, "stopping")
    assert server.wait_exit() == 0


def test_who_does_not_read_is_closed_and_harms_nobody(start, connect):
    server = start(reel_segments=8, reel_segment_size="64KiB", max_message="16KiB")
    client, slow = server.anonymous(), connect(server).begun()
    before = server.rss()
    for number in range(1000):
        client.publish({"n": number, "text": "x" * 10000})
        client.hear(n=number)
    assert server.rss() - before < 4 << 20
    assert server.wait_log("lapped", msg="client closed")
    slow.close()


def test_a_peer_that_does_not_answer_pings_is_closed(start, connect):
    """The peer keeps receiving heartbeats, which must not postpone its pings."""
    dead = connect(start(http_idle_timeout="1500ms"), "?heartbeat=1").begun()
    deadline, opcodes = Deadline(), set()
    while (frame := dead.frame())[0] != CLOSE:
        assert not deadline.passed(), "the dead peer is still connected"
        opcodes.add(frame[0])
    assert opcodes == {TEXT, PING} and frame[1][:2] == struct.pack("!H", 1001) and b"ping" in frame[1]


def test_a_peer_that_answers_pings_stays_connected(start, connect):
    socket = connect(start(http_idle_timeout="2s")).begun()
    for _ in range(3):
        assert socket.frame() == (PING, b"")
        socket.send(PONG)


def test_a_client_can_ask_for_visible_heartbeats(shared, connect):
    socket = connect(shared, "?heartbeat=1").begun()
    with Http(shared) as events, Http(shared) as http:
        events.send("GET /v1/activities?heartbeat=1 HTTP/1.1\r\nHost: herald\r\n\r\n")
        assert events.head().status == 200 and events.chunk().startswith(b"id: ")
        for _ in range(2):
            assert socket.line() == {"command": "HERALD", "heartbeat": True}
            assert events.chunk() == b"event: heartbeat\ndata: true\n\n"
        for wrong in ("0", "61", "true", ""):
            assert connect(shared, f"?heartbeat={wrong}").body["field"] == "heartbeat"
            assert http.get(f"/v1/activities?heartbeat={wrong}").status == 400


# --- others -----------------------------------------------------------------------------------------------------
def test_chromium_speaks_and_hears(start):
    server = start()
    with Http(server) as http:
        _, user = create(http)
    window = start.keep(Driver()).open(f"http://127.0.0.1:{server.http_port}/health/live")
    window.run("""
        window.heard = [];
        const [login, password] = arguments;
        fetch("/v1/sessions", {method: "POST", headers: {"Content-Type": "application/json"},
                               body: JSON.stringify({login, password})}).then(() => {
            window.socket = new WebSocket(`ws://${location.host}/v1/stream`);
            socket.onmessage = ({data}) => heard.push(JSON.parse(data));
            socket.onclose = ({code}) => heard.push(code);
        });""", *user)
    window.wait("heard.length === 1")
    window.run("""socket.send(JSON.stringify({
        command: "ACTIVITY_MESSAGE", username: arguments[0], activity: {n: 1}}))""", user[0])
    assert window.wait("heard.length === 2 && heard[1].activity") == {"n": 1, "authenticated_user": user[0]}
    server.stop()
    assert window.wait("heard.length === 3 && heard[2]") == 1001
