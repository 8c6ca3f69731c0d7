"""`herald chat` says where it posts, and its status line counts what is unread elsewhere."""

import socket

import pytest
from herald_harness import Http
from herald_harness.command import DONE, herald, herald_run
from herald_harness.room_commands import School, both_transports
from herald_harness.window import Window

pytestmark = pytest.mark.open


@pytest.fixture
def school(start, home):
    return School(start, home)


@both_transports
def test_the_status_line_counts_what_is_unread_outside_the_current_room(school, transport):
    school.use(transport)
    school.post("otto", "--to", "8a", "-", input="page 3\n@tina is that right?\n")
    school.post("carla", "--to", "7b", "hello @tina")
    school.post("carla", "--with", "tina", "are you there?")
    tina = school.chat("tina")
    tina.wait("^-- this is the public stream")
    tina.wait(r"\| tina \(public stream\) \| unread: 2 mentions, 1 direct, 3 in rooms \| \d+ ms")
    tina.line("/to 8a")
    tina.wait(r"\| tina in 8a \| unread: 1 mention, 1 direct, 1 in rooms \| \d+ ms")


def test_a_mention_in_a_reply_counts_once_and_only_until_the_room_is_read(school):
    def api(user, path, text):
        with Http(school.server) as http:
            return http.request("POST", f"/v1/activities?to=8a{path}", {"content": text}, user=(user, school.secret)).json

    root = api("otto", "", "homework")["name"][1]
    api("otto", f"&thread={root}", "@tina read")
    read = herald_run(school.home, "history", "--to", "8a", "--mark-read", "-u", "tina", "--password", school.secret,
                      HERALD_SERVERS=school.servers())
    assert read.returncode == DONE, read.stderr
    api("otto", f"&thread={root}", "@tina in the thread")
    api("otto", f"&thread={root}&in_room=true", "@tina in both")
    school.chat("tina", "--to", "7b").wait("unread: 2 mentions, 2 in rooms ")


@pytest.mark.long
def test_the_counts_follow_new_messages_and_read_markers(school):
    school.post("otto", "--to", "8a", "@tina one")
    school.post("carla", "--with", "tina", "are you there?")
    tina = school.chat("tina", "--to", "7b")
    tina.wait("unread: 1 mention, 1 direct, 1 in rooms ")
    school.post("otto", "--to", "8a", "-", input="@all two\nthree\n")
    read = herald_run(school.home, "history", "--with", "carla", "--mark-read", "-u", "tina", "--password", school.secret,
                      HERALD_SERVERS=school.servers())
    assert read.returncode == DONE, read.stderr
    tina.wait("unread: 2 mentions, 3 in rooms ", seconds=30)


@pytest.mark.long
def test_a_mention_stops_counting_when_its_thread_is_read_elsewhere(school):
    def api(user, method, path, body):
        with Http(school.server) as http:
            response = http.request(method, f"/v1/{path}", body, user=(user, school.secret))
            assert response.status < 300, response.json
            return response

    root = api("otto", "POST", "activities?to=8a", {"content": "@tina homework"}).json["name"][1]
    reply = api("otto", "POST", f"activities?to=8a&thread={root}", {"content": "@tina page 3"}).json["name"][1]
    tina = school.chat("tina", "--to", "7b")
    tina.wait("unread: 2 mentions, ")
    api("tina", "PUT", f"threads?to=8a&thread={root}", {"read": reply})
    tina.wait("unread: 1 mention, ", seconds=30)


@pytest.mark.long
def test_the_mentions_of_every_unread_room_are_counted(school):
    for number in range(65):
        school.group("add", f"room{number}", "tina", "otto")
        school.post("otto", "--to", f"room{number}", "@tina")
    school.chat("tina", "--to", "7b").wait("unread: 65 mentions, 65 in rooms ", seconds=30)


def test_typing_continues_while_the_http_api_does_not_respond(school):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        servers = f"{school.server.address},http://127.0.0.1:{silent.getsockname()[1]}"
        line = f"{herald()} chat -u tina --secret={school.secret} --timeout 5m; echo status $?; sleep 60"
        tina = school.start.keep(Window(school.home, line, columns=160, HERALD_SERVERS=servers))
        silent.settimeout(20)
        with silent.accept()[0] as request:
            assert request.recv(4096).startswith(b"GET /v1/read ")
            tina.line("still here")
            tina.wait("tina: still here$", seconds=4)
            assert not tina.seen("unread|herald:")
            tina.line("/quit")
            tina.wait("^status 0", seconds=4)


def test_herald_without_a_command_first_says_where_it_posts(school):
    line = f"echo hello | {herald()} --server {school.server.address}; echo status $?; sleep 60"
    window = school.start.keep(Window(school.home, line, columns=160))
    window.wait("^status 0")
    assert window.rows()[0] == "herald: each line of input is posted to the public stream; herald help lists the commands"
    assert "herald help" not in herald_run(school.home, "--server", school.server.address, input="hello\n").stderr
