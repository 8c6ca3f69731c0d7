"""Hearing activities as Server-Sent Events, with a reader as anybody writes it: what is said while it is away, it hears
when it comes again."""

import base64
import json
import re
import signal
import subprocess
import sys
import urllib.error
from contextlib import closing, suppress
from http.client import IncompleteRead

import pytest
from herald_harness import Closed, Http, admin, eventually, new_name, new_secret
from herald_harness.browser import Driver
from herald_harness.server import ROOT, reserve_port
from herald_harness.sse import Reader


@pytest.fixture
def hear(start):
    return lambda *words, **more: start.keep(Reader(*words, **more))


def say(client, numbers):
    for number in numbers:
        client.publish({"type": "Note", "n": number})
        client.hear(n=number)


# --- what comes -------------------------------------------------------------------------------------------------
def test_an_activity_is_heard_as_on_the_stream_and_tells_when_and_its_name(start, hear):
    server = start()
    reader = hear(server).begun()
    assert reader.answer.headers["Content-Type"] == "text/event-stream"
    assert reader.answer.headers["X-Accel-Buffering"] == "no" and reader.answer.headers["Cache-Control"] == "no-store"
    client = server.anonymous()
    client.publish({"type": "Note", "text": "line\nline\r\u2028"})
    broadcast = client.expect("ACTIVITY_BROADCAST")
    what, said = reader.event()
    assert what == "heard" and said["activity"] == broadcast["activity"]
    origin, number = said["name"]
    assert origin and number > 0
    say(client, [2])
    _, after = reader.event()
    assert after["name"] == [origin, number + 1] and after["at"] >= said["at"] > 1.7e12


def test_who_comes_for_the_first_time_hears_the_latest(start, hear):
    server = start()
    client = server.anonymous()
    say(client, range(10))
    assert hear(server, "?last=3").numbers(3) == [7, 8, 9]
    assert hear(server, "?last=50").numbers(10) == list(range(10))
    assert hear(server, "?since=5m&last=3").numbers(10) == list(range(10))
    late = hear(server).begun()
    say(client, [10])
    assert late.numbers(1) == [10]


def test_simultaneous_posts_are_all_acknowledged_and_survive_a_kill(start, hear):
    server = start(http="127.0.0.1:0", shards=1)
    user = server.register()
    clients = [start.keep(Http(server)) for _ in range(10)]
    cookie = clients[0].post("/v1/sessions", {"login": user[0], "password": user[1]}).header("Set-Cookie").partition(";")[0]
    for client in clients:
        assert client.get("/v1/sessions/self", Cookie=cookie).status == 200
    server.halt()  # All requests then arrive in one iteration of the event loop.
    for index, client in enumerate(clients):
        client.send("".join(f"POST /v1/activities HTTP/1.1\r\nHost: herald\r\nCookie: {cookie}\r\nSec-Fetch-Site: none\r\n"
                            f'Content-Type: application/json\r\nContent-Length: 8\r\n\r\n{{"n":{number:2}}}'
                            for number in (2 * index, 2 * index + 1)))
    clients.pop(5).close()  # Its response has nowhere to go.
    server.signal(signal.SIGCONT)
    answers = [client.answer("POST") for client in clients for _ in range(2)]
    assert [answer.status for answer in answers] == [202] * 18
    server.kill()
    reader = hear(start.restart(server), "?last=20")
    missing = {answer.json["name"][1] for answer in answers}
    assert len(missing) == 18
    while missing:
        missing.discard(reader.event()[1]["name"][1])


def test_who_comes_again_hears_what_came_meanwhile(start, hear):
    """A browser asks with its old address; what its header says counts."""
    server = start()
    client = server.anonymous()
    with closing(hear(server)) as reader:
        first = reader.begun().place
        say(client, [1, 2])
        assert reader.numbers(1) == [1]
        place = reader.place
    say(client, [3])
    assert hear(server, f"?since={first}&last=1", place=place).numbers(2) == [2, 3]
    assert hear(server, f"?since={place}").numbers(2) == [2, 3]
    assert hear(server, f"?since={first}&lastEventId={place}").numbers(2) == [2, 3]


def test_who_comes_again_at_another_server_of_the_tree_misses_nothing(start, hear):
    root = start()
    leaf = start(parent=root)
    leaf.wait_links(1)
    client = leaf.anonymous()
    with closing(hear(leaf)) as reader:
        reader.begun()
        say(client, [1, 2])
        assert reader.numbers(2) == [1, 2]
    say(client, [3, 4])
    there = hear(root, place=reader.place)
    assert there.numbers(2) == [3, 4]
    say(client, [5])
    assert there.numbers(1) == [5]


# --- what is gone -----------------------------------------------------------------------------------------------
def test_who_was_away_too_long_is_told_how_much_is_gone(start, hear):
    server = start(reel_segments=8, reel_segment_size="64KiB", max_message="16KiB")
    client = server.anonymous()
    with closing(hear(server)) as reader:
        reader.begun()
    for number in range(100):
        client.publish({"n": number, "text": "x" * 10000})
        client.hear(n=number)
    again = hear(server, place=reader.place)
    what, missed = again.event()
    assert what == "missed" and len(missed) == 1
    heard = again.numbers(100 - missed[0]["count"])
    assert heard == list(range(missed[0]["count"], 100))


@pytest.mark.parametrize("place", ["nonsense", "1.42", "A" * 5000])
def test_a_place_that_nobody_knows_is_no_refusal(start, hear, place):
    """A browser would never come again."""
    server = start()
    reader = hear(server, place=place)
    assert reader.event() == ("missed", [])
    say(server.anonymous(), [1])
    assert reader.numbers(1) == [1]


# --- who may ----------------------------------------------------------------------------------------------------
def create(http):
    user = new_name("user"), new_secret()
    made = http.post("/v1/identities", {"login": user[0], "password": user[1]})
    assert made.status == 201, made
    return f"/v1/identities/{made.json['uuid']}", user


def basic(user):
    return {"Authorization": "Basic " + base64.b64encode(":".join(user).encode()).decode()}


def test_without_anonymous_only_accounts_and_admins_hear(start, hear):
    server = start(anonymous="refuse")
    token = admin(server)
    with Http(server) as http:
        assert http.get("/v1/activities").code == "credentials_missing"
        _, user = create(http)
        signed_in = http.post("/v1/sessions", {"login": user[0], "password": user[1]})
        # urllib names the port in Host, and so it is in the cookie.
        cookie = signed_in.header("set-cookie").split(";")[0].replace("herald=", f"herald_{server.http_port}=")
        readers = [hear(server, **basic(user)), hear(server, Authorization=f"Bearer {token}"), hear(server, Cookie=cookie)]
        for reader in readers:
            reader.begun()
        assert http.post("/v1/activities", {"n": 1}, user=user).status == 202
        assert [reader.numbers(1) for reader in readers] == [[1]] * 3
        with pytest.raises(urllib.error.HTTPError, match="401"):
            hear(server, **basic((user[0], new_secret())))


def test_what_is_asked_wrongly_is_refused(shared):
    with Http(shared) as http:
        for query in ("last=x", "last=", "last=-1", "last=1&last=2", "since=a&since=b", "until=5"):
            refused = http.get(f"/v1/activities?{query}")
            assert (refused.status, refused.code) == (400, "parameter_invalid"), query
        head = http.request("HEAD", "/v1/activities")
        assert head.status == 200 and head.header("content-type") == "text/event-stream"
        assert http.get("/health/live").status == 200  # on the same connection


@pytest.mark.parametrize("change", [{"login": "another"}, {"password": "another one"}, {"disabled": True}, None])
def test_an_account_that_changes_hears_no_more(start, hear, change):
    server = start()
    token = admin(server)
    with Http(server) as http:
        path, user = create(http)
        reader, bystander = hear(server, **basic(user)).begun(), hear(server).begun()
        done = http.request("PATCH" if change else "DELETE", path, change, token=token)
        assert done.status in (200, 204), done
        say(server.anonymous(), [1])
        assert bystander.numbers(1) == [1]
        ended(reader)


def ended(reader):
    with suppress(ConnectionError, IncompleteRead):
        assert reader.event() is None


# --- beside others ----------------------------------------------------------------------------------------------
def test_who_reads_too_slowly_is_closed_and_told_what_is_gone(start, hear):
    # A second worker could fall behind the ring buffer before it has sent anything to the slow client.
    server = start(shards=1, reel_segments=8, reel_segment_size="64KiB", max_message="16KiB")
    client = server.anonymous()
    with Http(server) as slow:
        slow.send("GET /v1/activities HTTP/1.1\r\nHost: x\r\n\r\n")
        assert slow.head().status == 200
        text = slow.chunk()  # its place
        before = server.rss()
        for number in range(1000):
            client.publish({"n": number, "text": "x" * 10000})
            client.hear(n=number)
        assert server.rss() - before < 4 << 20
        with pytest.raises(Closed):
            while True:
                text += slow.chunk()
    assert server.wait_log("lapped", msg="client closed").fields["client"].startswith("127.0.0.1:")
    with Http(server) as http:
        assert b'closed_total{reason="lapped"} 1\n' in http.get("/metrics").body
    events = [dict(line.split(": ", 1) for line in event.split("\n")) for event in text.decode().split("\n\n")[1:-1]]
    heard = [json.loads(event["data"])["activity"]["n"] for event in events]
    again = hear(server, place=events[-1]["id"])
    what, missed = again.event()
    assert what == "missed" and heard == list(range(len(heard)))
    first = len(heard) + missed[0]["count"]
    assert again.numbers(1000 - first) == list(range(first, 1000))


def test_whoever_has_no_account_goes_when_anonymous_is_refused(start, hear, tmp_path):
    conf = tmp_path / "herald.conf"
    conf.write_text("anonymous = accept\n")
    server = start("-c", conf)
    with Http(server) as http:
        _, user = create(http)
        nobody, somebody = hear(server).begun(), hear(server, **basic(user)).begun()
        conf.write_text("anonymous = refuse\n")
        server.signal(signal.SIGHUP)
        ended(nobody)
        assert http.post("/v1/activities", {"n": 1}, user=user).status == 202
        assert somebody.numbers(1) == [1]


def test_it_ends_well_with_its_server(start, hear):
    server = start()
    reader = hear(server).begun()
    server.stop()
    assert reader.event() is None


def listeners(http):
    return int(http.get("/metrics").body.split(b"\nherald_stream_listeners ")[1].split()[0])


def test_who_hears_over_http_is_a_listener_and_no_follower_of_changes(start, hear):
    server = start()
    with Http(server) as http:
        reader = hear(server).begun()
        assert listeners(http) == 1
        _, user = create(http)
        assert http.post("/v1/activities", {"n": 1}, user=user).status == 202 and reader.numbers(1) == [1]
        assert b"\nherald_stream_deliveries_total 1\n" in http.get("/metrics").body
        assert b"\nherald_change_followers 0\n" in http.get("/metrics").body
        reader.close()
        eventually(lambda: listeners(http) == 0, "it is counted out")


def heard_by(server, count):
    with Http(server) as http:
        eventually(lambda: listeners(http) == count, f"{count} listen")


# --- examples of clients.md -------------------------------------------------------------------------------------
def client_example(language, server):
    text = re.search(rf"(?ms)^```{language}\n(.*?)^```$", (ROOT / "docs" / "develop/clients.md").read_text())[1]
    return text.replace("127.0.0.1:3781", f"127.0.0.1:{server.http_port}")


class Script:
    """A program in Python that prints what it hears."""

    def __init__(self, *words, **more):
        self.process = subprocess.Popen([sys.executable, "-u", *words], stdout=subprocess.PIPE, text=True, **more)

    def heard(self, count):
        return [self.process.stdout.readline() for _ in range(count)]

    def close(self):
        self.process.kill()
        self.process.communicate()


class Page(Driver):
    """What a browser prints to its console."""

    def __init__(self, server, script):
        super().__init__()
        self.window = self.open(f"http://127.0.0.1:{server.http_port}/health/live")
        self.window.run("window.heard = []; console.log = (text) => heard.push(text);" + script)

    def heard(self, count):
        return self.window.wait("heard.length >= a[0] && heard.splice(0, a[0])", count)


@pytest.mark.parametrize("language", ["python", "js"])
@pytest.mark.long
def test_a_plain_reader_goes_on_after_kill_9_and_at_the_next_server(start, hear, language):
    """Its only server is killed and started again; then it is killed for good, and another one takes its address."""
    def hears(*numbers):
        assert [json.loads(line)["activity"]["n"] for line in reader.heard(len(numbers))] == list(numbers)

    server = start(listen=f"127.0.0.1:{reserve_port()}", shards=1)  # who is counted has a place before anything else is done
    text = client_example(language, server)
    reader = start.keep(Script("-c", text) if language == "python" else Page(server, text))
    heard_by(server, 1)
    say(server.anonymous(), [1, 2])
    hears(1, 2)
    server.kill()
    server = start.restart(server, listen=server.address)
    say(server.anonymous(), [3])
    hears(3)

    other = start(parent=server)
    assert hear(other, "?last=3").numbers(3) == [1, 2, 3]  # or it would not know the reader's cursor
    server.kill()
    client = other.anonymous()
    say(client, [4])
    start(listen=server.address, parent=other)
    hears(4)
    say(client, [5])
    hears(5)


def test_the_example_in_python_signs_in_speaks_and_goes_on(start):
    server = start(listen=f"127.0.0.1:{reserve_port()}")
    name, secret = server.register()
    words = ROOT / "examples" / "herald.py", name, f"http://127.0.0.1:{server.http_port}"
    script = start.keep(Script(*words, stdin=subprocess.PIPE, start_new_session=True))  # no terminal to ask

    def says(text):
        script.process.stdin.write(text + "\n")
        script.process.stdin.flush()

    says(secret)
    says("The north gate opens at six.")
    assert script.heard(1) == [f"{name}: The north gate opens at six.\n"]
    server.kill()
    says("Is anybody there?")
    server = start.restart(server, listen=server.address)
    assert script.heard(1) == [f"{name}: Is anybody there?\n"]
    server.anonymous().publish({"type": "Note", "text": "\u001b[2J"})
    assert script.heard(1) == ['anonymous: {"type": "Note", "text": "\\u001b[2J", "authenticated_user": "anonymous"}\n']
