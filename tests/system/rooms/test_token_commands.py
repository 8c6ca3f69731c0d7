"""`herald post`, `follow` and `chat` with an access token, and their options for IDs, all rooms and whole input."""

import http.client
import http.server
import json
import socket
import threading

import pytest
from herald_harness.command import DONE, REFUSED, UNKNOWN, UNREACHABLE, USAGE, Command, herald, herald_run, url
from herald_harness.http import control
from herald_harness.openid import Provider
from herald_harness.room_commands import School, said
from herald_harness.server import reserve_port
from herald_harness.window import Window


class Tokens(School):
    """Its commands use Carla's access token, and know only the server's HTTP port."""

    def __init__(self, start, home):
        super().__init__(start, home)
        backend = control(self.server, command="token_add", label="backend", act_for_everyone=True)["token"]
        self.access = herald_run(home, "token", "carla", HERALD_SERVERS=url(self.server), HERALD_TOKEN=backend).stdout.strip()
        self.environment = {"HERALD_SERVERS": url(self.server), "HERALD_TOKEN": self.access}

    def run(self, *words, status=DONE, **more):
        done = herald_run(self.home, *words, **self.environment | more)
        assert done.returncode == status, done.stderr
        return done

    def subscribe(self, *words, **more):
        return self.start.keep(Command(self.home, "follow", *words, **self.environment | more)).ready()

    def save_token(self, token):
        saved = self.home / ".config" / "herald" / "token"
        saved.parent.mkdir(parents=True, exist_ok=True)
        saved.write_text(token + "\n")
        saved.chmod(0o600)
        return saved

    def stored(self):
        return [json.loads(line) for line in self.run("history", "--to", "7b", "--json").stdout.splitlines()]

    def texts(self):
        return [message["activity"]["object"]["content"] for message in self.stored()]


class Proxy(http.server.ThreadingHTTPServer):
    """Serves the API under /herald. Each entry of `faults` spoils one request for /v1/activities."""

    def __init__(self, server, *faults):
        super().__init__(("127.0.0.1", 0), Forwarder)
        self.backend, self.faults, self.keys = server.http_port, list(faults), []
        self.url = f"http://127.0.0.1:{self.server_port}/herald"
        threading.Thread(target=self.serve_forever, args=(0.01,), daemon=True).start()

    def close(self):
        self.shutdown()
        self.server_close()


class Forwarder(http.server.BaseHTTPRequestHandler):
    def forward(self):
        fault = self.server.faults.pop(0) if self.server.faults else None
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        self.server.keys.append(self.headers.get("Idempotency-Key"))
        if isinstance(fault, int):
            self.send_error(fault)
            return
        backend = http.client.HTTPConnection("127.0.0.1", self.server.backend)
        backend.request(self.command, self.path.split("/herald", 1)[1], body or None, dict(self.headers))
        response = backend.getresponse()
        if fault != "lose the response":
            self.send_response(response.status)
            self.end_headers()
            for line in response:
                if fault == "cut a message" and b"second" in line:
                    self.wfile.write(line[:40])
                    break
                self.wfile.write(line)
        backend.close()

    do_GET = do_POST = forward

    def log_message(self, *_):
        pass


@pytest.fixture
def school(start, home):
    return Tokens(start, home)


@pytest.mark.open
def test_a_token_posts_and_follows_as_its_user(school, home):
    public, room = school.subscribe("-n", 2), school.subscribe("--to", "7b", "-n", 3)
    school.run("post", "to all")
    school.run("post", "-u", "anonymous", "on purpose", HERALD_SERVERS=school.servers())
    assert said(public) == ["carla: to all", "anonymous: on purpose"]
    first, again = (school.run("post", "--to", "7b", "--key", "k", "once").stdout for _ in range(2))
    assert first == again == f"{school.stored()[0]['id']}\n"
    lines = school.run("post", "--to", "7b", "-", input='one\n{"broken": }\ntwo\n', status=REFUSED)
    assert "line 2 was not posted" in lines.stderr and said(room) == ["carla: once", "carla: one", "carla: two"]
    assert "not posted to 8a" in school.run("post", "--to", "8a", "elsewhere", status=REFUSED).stderr
    school.run("follow", "--to", "8a", status=REFUSED)
    saved = school.save_token(school.access)
    school.run("post", "--to", "7b", "saved", HERALD_TOKEN=None)
    school.run("post", "--to", "7b", "--token-file", saved, "file", HERALD_TOKEN=school.token)
    assert school.texts()[3:] == ["saved", "file"]


@pytest.mark.long
def test_a_chat_acts_as_the_user_of_the_token(school, start, home):
    school.post("tina", "--to", "7b", "earlier")
    line = f"{herald()} chat --to 7b --token-file {school.save_token(school.access)}"
    chat = start.keep(Window(home, line, columns=160, HERALD_SERVERS=url(school.server)))
    chat.wait("tina: earlier$")
    chat.wait(r"\| carla in 7b \|")
    for line, shown in (("helo", "carla: helo$"), ("/edit hello", r"carla: hello \(edited\)$"),
                        ("/to @general", "carla in @general"), ("hi", "carla: hi$"), ("/undo", r"carla: \[deleted\]$")):
        chat.line(line)
        chat.wait(shown)
    assert school.texts() == ["earlier", "hello"]


@pytest.mark.long
def test_a_token_that_is_limited_to_a_room_can_chat_there(school, start, home):
    provider = Provider(school.server)
    app = provider.add_app(stream=True, account="tina", rooms=["7b"])
    token = provider.post("/oauth/token", app, grant_type="client_credentials").json["access_token"]
    school.post("carla", "--to", "7b", "earlier")
    chat = start.keep(Window(home, f"{herald()} chat --to 7b", columns=160, **school.environment | {"HERALD_TOKEN": token}))
    chat.wait("carla: earlier$")
    for line, shown in (("/to 8a", "^-- room not changed: "), ("hello", "tina: hello$")):
        chat.line(line)
        chat.wait(shown)


@pytest.mark.long
def test_herald_without_a_command_posts_with_the_token_and_prints_its_own_lines(school):
    printed = school.run(input="".join(f"n{number}\n" for number in range(50))).stdout
    assert [line.split(" ", 1)[1] for line in printed.splitlines()] == [f"carla: n{number}" for number in range(50)]


@pytest.mark.long
def test_a_token_that_cannot_be_used_is_never_ignored(school, home):
    public = school.subscribe("-n", 1)
    for token in (school.access[:-8], f"Bearer {school.access}", "herald_rt_abc"):
        school.run("post", "wrong", HERALD_SERVERS=school.servers(), HERALD_TOKEN=token, status=REFUSED)
    for words in (("follow",), ("post", "-"), ("history",), ()):
        expired = school.run(*words, input="a\nb\n", HERALD_TOKEN=school.access[:-8], status=REFUSED).stderr
        assert "get a new token" in expired and "admin" not in expired
    for words in (("post", "wrong"), ("chat",), ()):
        assert "--server" in school.run(*words, "-rh", "127.0.0.1", input="wrong\n", status=USAGE).stderr
    school.run("post", "--token-file", home / "token", "-u", "carla", "wrong", status=USAGE)
    assert "HTTP API" in school.run("post", "--server", f"http://127.0.0.1:{reserve_port()}", "wrong", status=UNREACHABLE).stderr
    school.run("post", "right")
    assert said(public) == ["carla: right"]


@pytest.mark.long
def test_a_post_through_a_failing_proxy_is_retried_with_its_key(school, start):
    proxy = start.keep(Proxy(school.server, "lose the response", None, 502, None, 429))
    school.run("post", "--to", "7b", "--server", proxy.url, "-", input="one\ntwo\nthree\n")
    assert school.texts() == ["one", "two", "three"]
    assert proxy.keys[::2] == proxy.keys[1::2] and len(set(proxy.keys)) == 3
    proxy.faults = ["lose the response", 401]
    assert "outcome unknown" in school.run("post", "--to", "7b", "--server", proxy.url, "four", status=UNKNOWN).stderr


@pytest.mark.long
def test_follow_resumes_from_its_cursor_after_a_cut_and_a_rename(school, start, home):
    proxy = start.keep(Proxy(school.server, "cut a message", 502))
    follower = school.subscribe("--to", "7b", "--server", proxy.url, "-n", 3, "--cursor-file", home / "cursor")
    school.run("post", "--to", "7b", "first")
    follower.wait_out("first")
    school.group("rename", "7b", "8b")
    school.run("post", "--to", "8b", "-", input="second\nthird\nfourth\n")
    assert said(follower) == ["carla: first", "carla: second", "carla: third"]
    assert said(school.subscribe("--to", "8b", "-n", 1, "--cursor-file", home / "cursor")) == ["carla: fourth"]
    assert said(school.subscribe("--to", "8b", "-n", 1, "--since", "1h")) == ["carla: first"]


def test_follow_prints_the_ids_and_rooms_that_edits_and_deletions_refer_to(school):
    programs = school.subscribe("--all-rooms", "--json", "-n", 2), school.follow("carla", "--all-rooms", "--json", "-n", 2)
    text, single = school.follow("carla", "--all-rooms", "--ids"), school.subscribe("--to", "7b", "--ids", "--json", "-n", 1)
    number = school.run("post", "--to", "7b", "--key", "k", "helo").stdout.strip()
    for words in (("edit", number, "hello"), ("delete", number)):
        school.run("message", *words, "-u", "carla", "--password", school.secret)
        for program in programs:
            program.wait_out("Update" if words[0] == "edit" else "Delete")
    school.post("tina", "to all")
    for program in (*programs, single):
        program.expect_exit(DONE)
    created, edited, deleted, public = map(json.loads, programs[0].out)
    assert programs[0].out == programs[1].out and single.out == programs[0].out[:1]
    assert created["target"] == edited["target"] == deleted["object"] == f"/v1/activities/log.rooms/{number}"
    assert (created["type"], created["id"], created["to"]) == ("Create", int(number), "7b")
    assert public["object"]["authenticated_user"] == "tina" and "target" in public and "to" not in public
    school.post("otto", "--with", "carla", "hi")
    text.wait_out(rf"^{number} \[to 7b\] \S+ carla: helo$")
    text.wait_out(r"^\S+/\d+ \S+ tina: to all$")
    text.wait_out(r"^\d+ \[with otto\] \S+ otto: hi$")


def test_whole_input_is_one_message(school):
    log = '{"step": 1}\n\n  failed\n'
    school.post("carla", "--to", "7b", "--whole", "-", input=log)
    school.run("post", "--to", "7b", "--whole", "--raw", "--key", "k", "-", input='{"object":\n{"content": "raw"}}\n')
    school.run("post", "--to", "7b", "--whole", "-u", "carla", "--password", "-", "-", input=f"{school.secret}\na\nb\n")
    assert "empty" in school.run("post", "--to", "7b", "--whole", "-", input=" \n", status=REFUSED).stderr
    assert school.texts() == [log[:-1], "raw", "a\nb"]
    for line in ("post --whole text", "follow --all-rooms --to 7b", "follow --all-rooms -u anonymous"):
        school.run(*line.split(), HERALD_SERVERS=school.server.address, status=USAGE)


@pytest.mark.open
def test_a_saved_access_token_is_not_dropped_at_the_tcp_port(school):
    school.save_token(school.access)
    address, port = school.server.address, school.server.address.split(":")[1]
    follower = school.subscribe("--server", address, "-u", "anonymous", "-n", 3, HERALD_TOKEN=None)
    for words in (("--server", address), ("-rh", "127.0.0.1", "-rp", port), ()):
        refused = school.run("post", *words, "wrong", HERALD_SERVERS=address, HERALD_TOKEN=None, status=USAGE).stderr
        assert "the saved token works only" in refused and "--server URL" in refused
        school.run("post", *words, "-u", "anonymous", "a", HERALD_SERVERS=address, HERALD_TOKEN=None)
    assert said(follower) == ["anonymous: a"] * 3


def test_a_given_token_is_never_sent_to_the_tcp_port(school):
    with socket.create_server(("127.0.0.1", 0)) as listener:
        port = listener.getsockname()[1]
        address, saved = f"127.0.0.1:{port}", school.save_token(school.access)
        for words in ((), ("--server", f"{url(school.server)},{address}"), ("--numport", port), ("--token-file", saved)):
            refused = school.run("post", "--timeout", "1s", *words, "a", HERALD_SERVERS=address, status=USAGE)
            assert "--server URL" in refused.stderr
        listener.setblocking(False)
        with pytest.raises(BlockingIOError):
            listener.accept()


@pytest.mark.open
def test_a_token_that_is_not_an_access_token_is_refused(school):
    for words in (("post", "a"), ("follow",), ()):
        assert "HERALD_TOKEN: needs" in school.run(*words, input="a\n", HERALD_TOKEN="garbage", status=USAGE).stderr
    assert not school.run("post", "-u", "anonymous", "a", HERALD_TOKEN="garbage").stderr
    refused = school.run("post", "--to", "7b", "a", HERALD_TOKEN=school.token, status=USAGE).stderr
    assert "HERALD_TOKEN" in refused and "--as" in refused
    school.save_token(school.token)
    assert not school.run("post", "a", HERALD_TOKEN=None).stderr
    refused = school.run("follow", "--all-rooms", HERALD_TOKEN=None, status=USAGE).stderr
    assert "-u USER" in refused and "--as" not in refused


def test_every_command_says_that_the_token_excludes_direct_messages(school):
    for words in (("history",), ("follow",), ("post", "a")):
        assert "do not cover direct messages" in school.run(*words, "--with", "tina", status=REFUSED).stderr
    assert "direct messages" in school.run("token", "--help").stdout


def test_a_token_edits_the_messages_of_its_user(school):
    own = school.run("post", "--to", "7b", "--key", "k", "helo").stdout.strip()
    school.post("tina", "--to", "7b", "other")
    school.run("message", "edit", own, "hello")
    school.run("message", "edit", school.stored()[1]["id"], "wrong", status=REFUSED)
    school.run("message", "edit", own, "wrong", HERALD_TOKEN=school.token, status=USAGE)
    assert school.texts() == ["hello", "other"]


def test_follow_continues_after_a_message_of_the_history(school):
    school.run("post", "--to", "7b", "-", input="one\ntwo\n")
    for since, expected in ((school.stored()[0]["id"], "carla: two"), ("start", "carla: one")):
        words = ("--to", "7b", "--since", since, "-n", 1)
        assert said(school.subscribe(*words)) == said(school.follow("carla", *words)) == [expected]
    assert "--to" in school.run("follow", "--since", school.stored()[0]["id"], status=USAGE).stderr


def test_errors_of_post_name_the_actual_cause(school):
    wrong_port = school.post("carla", "--server", f"127.0.0.1:{school.server.http_port}", "a", status=UNREACHABLE)
    assert "is an HTTP port" in wrong_port and "password" not in wrong_port
    assert "--whole" in school.run("post", "--raw", "a", status=USAGE).stderr
    school.group("mute", "7b", "carla")
    words = ("--to", "7b", "a")
    for muted in (school.run("post", *words, status=REFUSED).stderr, school.post("carla", *words, status=REFUSED)):
        assert "you cannot post" in muted and "herald group unmute" in muted
