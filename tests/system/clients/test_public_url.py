"""`herald` on a laptop uses a server behind Caddy, which is set up as in docs/admin/production.md."""

import json
import re
import shlex
import socket
import subprocess

import pytest
from herald_harness import eventually, needs
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, Command, herald, herald_run
from herald_harness.factors import Site
from herald_harness.network import HOME, network
from herald_harness.production import page_sections
from herald_harness.prompts import at_a_terminal
from herald_harness.veil import make_certificate
from herald_harness.window import Window

URL, PASSWORD = f"https://{HOME}", "a long password"


class Laptop:
    """A second machine. The server's machine runs Caddy on port 443, and Herald on its default ports of loopback."""

    def __init__(self, start, home, machine):
        self.start, self.home, self.machine = start, home, machine
        self.certificate, self.key = make_certificate(home.parent, names=f"IP:{HOME}")
        self.options = {"listen": "127.0.0.1:3780", "address": URL, "forwarded_from": "127.0.0.1"}
        self.variables = {"HERALD_SERVERS": URL, "SSL_CERT_FILE": str(self.certificate)}

    def set_up(self, **options):
        self.options |= options
        self.server = self.start(**self.options)
        for line in "user add ida", "user add boss":
            self.on_server(*line.split(), "--password", PASSWORD)
        self.on_server("admin", "add", "boss")
        self.on_server("group", "add", "team", "ida", "boss")

    def on_server(self, *words):
        done = herald_run(self.home.parent, *words, "--data", self.server.directory)
        assert done.returncode == DONE, done
        return done.stdout

    def start_caddy(self):
        commands = "".join(step.text for steps in page_sections().values() for step in steps)
        site = re.search(r"(?ms)^\$DOMAIN \{\n(.*?)^\}$", commands)[1]
        file = self.home.parent / "Caddyfile"
        file.write_text(f"{{\nadmin off\nauto_https off\ndefault_sni {HOME}\n}}\n"
                        f"{URL} {{\ntls {self.certificate} {self.key}\n{site}}}\n")
        self.caddy = subprocess.Popen([needs.program("caddy"), "run", "--adapter", "caddyfile", "--config", file],
                                      env={"HOME": str(self.home.parent)}, stderr=subprocess.DEVNULL)

    def stop_caddy(self):
        self.caddy.kill()
        self.caddy.wait()

    def __call__(self, *words, status=DONE, **more):
        done = herald_run(self.home, *words, under=self.machine.under, **self.variables | more)
        assert done.returncode == status, done
        return done

    def background(self, *words):
        return self.start.keep(Command(self.home, *words, under=self.machine.under, **self.variables))

    def chat(self, *words):
        line = shlex.join(map(str, [*self.machine.under, herald(), "chat", *words]))
        return self.start.keep(Window(self.home, f"{line}; echo status $?; cat", columns=160, **self.variables))

    def on_terminal(self, *words, answers=()):
        return at_a_terminal(self.home, words, answers, under=self.machine.under, **self.variables)


@pytest.fixture
def laptop(start, home):
    def listens():
        with socket.socket() as probe:
            return probe.connect_ex((HOME, 443)) == 0

    with network(1) as (machine,):
        laptop = Laptop(start, home, machine)
        laptop.start_caddy()
        try:
            eventually(listens, "Caddy listens")
            yield laptop
        finally:
            laptop.stop_caddy()


def test_a_user_logs_in_posts_and_follows_through_a_restart_and_an_admin_manages_users(laptop):
    laptop.set_up()
    assert "unknown user or wrong password" in laptop("login", "ida", "--password", "wrong", "--save", status=REFUSED).stderr
    assert "no anonymous users" in laptop("login", status=REFUSED).stderr
    assert not (laptop.home / ".config").exists()
    status, seen = laptop.on_terminal("login", "ida", "--save", answers=[("password for ida: ", PASSWORD + "\r")])
    assert status == DONE and f"logged in as ida at {URL}\n" in seen, seen
    laptop("login", "boss", "--password", PASSWORD, "--save", "--server", URL)
    laptop("user", "add", "kim", "--group", "team", "-u", "boss", "--server", URL)
    laptop("user", "disable", "kim", "-u", "boss")
    assert json.loads(laptop.on_server("user", "show", "kim", "--json"))["disabled"]

    follow = laptop.background("follow", "-u", "ida", "--to", "team").ready()
    post = laptop.background("post", "-u", "boss", "--to", "team", "-")
    for number in range(30):
        post.type(f"line {number}\n")
        if number in (9, 19):
            follow.wait_out("line", count=number - 4)
            (laptop.server.stop if number == 9 else laptop.server.kill)()
            laptop.server = laptop.start.restart(laptop.server, **laptop.options)
    post.end_input()
    post.expect_exit(DONE, 30)
    laptop("post", "-u", "ida", "--to", "team", "the end")
    follow.wait_out("the end", seconds=30)
    assert [line.split(" ", 1)[1] for line in follow.out] == [*(f"boss: line {number}" for number in range(30)), "ida: the end"]

    laptop("logout", "ida")
    assert "ida@" not in (laptop.home / ".config/herald/secrets").read_text()


def test_a_stopped_server_behind_the_proxy_gives_status_3_or_is_awaited(laptop):
    laptop.set_up()
    laptop.server.stop()
    ida = "-u", "ida", "--password", PASSWORD
    for words in ["post", "--to", "team", "lost"], ["follow"], ["login", "--timeout", "300ms"], ["rooms", "--timeout", "300ms"]:
        assert "needs the server's stream port" not in laptop(*words, *ida, status=UNREACHABLE).stderr
    post = laptop.background("post", *ida, "--to", "team", "kept", "--timeout", "1m")
    laptop.server = laptop.start.restart(laptop.server, **laptop.options)
    post.expect_exit(DONE)
    assert laptop("history", *ida, "--to", "team").stdout.endswith(" ida: kept\n")


@pytest.mark.long
@pytest.mark.parametrize("options", [{}, {"tls": "auto"}], ids=["port without TLS", "closed port"])
def test_a_chat_continues_through_restarts_of_the_server_and_the_proxy(laptop, options):
    laptop.set_up(**options)
    laptop("login", "ida", "--password", PASSWORD, "--save")
    boss = "post", "-u", "boss", "--password", PASSWORD, "--to", "team"
    laptop.on_server(*boss, "n0")
    chat = laptop.chat("-u", "ida", "--to", "team")
    chat.wait("boss: n0$")
    laptop.server.kill()
    chat.wait(r"\| not connected \|")
    chat.line("n1")
    chat.wait("bytes unsent")
    laptop.server = laptop.start.restart(laptop.server, **laptop.options)
    chat.wait("ida: n1$", seconds=30)
    laptop.stop_caddy()
    chat.wait(r"\| not connected \| 2 reconnects")
    laptop.on_server(*boss, "n2")
    chat.line("n3")
    laptop.start_caddy()
    chat.wait("ida: n3$", seconds=30)
    assert re.findall(r": n(\d)", "\n".join(chat.rows())) == list("0123") and chat.seen(f"^-- reconnected to {URL}") == 2


@pytest.mark.long
def test_a_chat_asks_for_the_second_factor_once_and_signs_out_at_the_end(laptop):
    laptop.set_up()
    site = Site(laptop.server)
    user = site.add_user("tom")
    cookie = site.sign_in(user)
    app = site.enrol(user, cookie)
    laptop.on_server("post", "-u", "ida", "--password", PASSWORD, "--with", "tom", "are you there?")

    def sessions():
        return site.send(cookie, "GET", f"/v1/identities/{user.uuid}/sessions").json["sessions"]

    before = len(sessions())
    chat = laptop.chat("-u", "tom", "--to", "@general")
    for shown, line in (("password for tom:", user.password), ("authenticator app:", app.next_code()),
                        ("0 reconnects", "/with ida"), (r"ida: are you there\?$", "/rooms"),
                        ("/with ida: you are here", "yes"), ("tom: yes$", "/quit")):
        chat.wait(shown)
        chat.line(line)
    chat.wait("^status 0")
    assert len(sessions()) == before


def test_register_says_how_to_open_the_stream_port(laptop):
    laptop.set_up()
    for status, options in (REFUSED, {}), (UNREACHABLE, {"tls": "auto"}):
        laptop.server.stop()
        laptop.server = laptop.start.restart(laptop.server, **laptop.options | options)
        said = laptop("register", "kim", status=status).stderr
        assert "register needs the server's stream port" in said and "tls = auto" in said


def test_a_url_leads_to_a_stream_port_with_tls_and_to_http_while_that_port_is_closed(laptop):
    laptop.set_up(listen="0.0.0.0:3780", http="127.0.0.1:3781", tls="auto")
    login = "login", "ida", "--password", PASSWORD
    assert laptop(*login, "--save").stdout == f"logged in as ida at {HOME}:3780\n"
    laptop.server.stop()
    laptop.server = laptop.start.restart(laptop.server, **laptop.options | {"listen": "127.0.0.1:3780"})
    assert laptop(*login).stdout == f"logged in as ida at {URL}\n"
    laptop("post", "-u", "ida", "--to", "team", "over HTTP", "--server", URL, "--timeout", "20s")
    assert laptop("follow", "-u", "ida", "--to", "team", "--since", "1h", "-n", "1").stdout.endswith(" ida: over HTTP\n")


@pytest.mark.parametrize("trust", [{}, {"SSL_CERT_FILE": None}], ids=["trusted proxy", "pinned proxy"])
def test_the_url_supplies_the_key_of_the_stream_port(laptop, trust):
    laptop.set_up(listen="0.0.0.0:3780", http="127.0.0.1:3781", tls="auto")
    done = laptop("login", "ida", "--password", PASSWORD, **trust)
    assert done.stdout == f"logged in as ida at {HOME}:3780\n" and f"first connection to {HOME}:3780" not in done.stderr


@pytest.mark.open
def test_an_anonymous_user_of_an_open_server_can_follow_and_is_told_why_posting_needs_a_user(laptop):
    laptop.set_up(open="yes")
    assert laptop("login").stdout == f"logged in as anonymous at {URL}\n"
    follow = laptop.background("follow").ready()
    assert "add --user LOGIN" in laptop("post", "lost", status=REFUSED).stderr
    laptop.on_server("post", "hello")
    assert follow.wait_out().endswith(" anonymous: hello")


def test_a_second_factor_needs_a_code_or_an_app_password(laptop):
    laptop.set_up()
    site = Site(laptop.server)
    user = site.add_user("tom")
    password = site.add(user, site.sign_in(user), "app_password", label="laptop")["password"]
    app = site.enrol(user)
    assert "use an app password" in laptop("login", "tom", "--password", user.password, status=REFUSED).stderr
    status, seen = laptop.on_terminal("login", "tom", "--save", answers=[("tom: ", user.password + "\r"),
                                                                         ("app: ", app.next_code() + "\r")])
    assert status == REFUSED and "save an app password" in seen, seen
    laptop("login", "tom", "--password", password, "--save")
    laptop("post", "-u", "tom", "--to", "@general", "hello")


def test_a_password_that_needs_tls_is_not_sent_over_plain_http(laptop):
    laptop.set_up(http="0.0.0.0:3781", plaintext="yes")
    login = "login", "ida", "--password", PASSWORD, "--server", f"http://{HOME}:3781"
    for option in [], ["--tls"], ["--ca", laptop.certificate]:
        assert "add --plaintext" in laptop(*login, *option, status=USAGE).stderr
    assert laptop(*login, "--plaintext").stderr == ""
