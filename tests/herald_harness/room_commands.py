"""A server with groups, and the `herald` commands that its users run."""

import pytest

from .command import DONE, Command, herald, herald_run, url
from .http import admin
from .library import Library
from .names import new_secret
from .server import reserve_port
from .unreliable_proxy import UnreliableProxy
from .window import Window

# For a test that passes `transport` to School.use.
both_transports = pytest.mark.parametrize("transport", ["TCP", pytest.param("HTTP", marks=pytest.mark.long)])


class School:
    """A server of its own. Tina teaches 7b and 8a; Carla is in 7b, Otto in 8a."""

    def __init__(self, start, home, **options):
        self.start, self.home, self.secret = start, home, new_secret()
        self.server = start(listen=f"127.0.0.1:{reserve_port()}", **options)
        self.token, self.proxy = admin(self.server), None
        for name in ("tina", "carla", "otto"):
            self.server.register(name=name, secret=self.secret)
        for words in (("7b", "tina", "carla"), ("8a", "tina", "otto"), ("teachers", "tina")):
            self.group("add", *words)

    def servers(self):
        return f"{self.server.address},{url(self.server)}"

    def use(self, transport):
        """With "HTTP", chats reach the server only through self.proxy."""
        if transport == "HTTP":
            self.proxy = self.start.keep(UnreliableProxy(self.server.http_port, host="127.0.0.2"))
        return self

    def chat_servers(self):
        return self.proxy.address if self.proxy else self.servers()

    def group(self, *words, status=DONE):
        done = herald_run(self.home, "group", *words, HERALD_SERVERS=self.servers(), HERALD_TOKEN=self.token)
        assert done.returncode == status, done.stderr
        return done.stdout if status == DONE else done.stderr

    def post(self, who, *words, status=DONE, **more):
        done = herald_run(self.home, "post", "-u", who, "-s", self.secret, *words, HERALD_SERVERS=self.servers(), **more)
        assert done.returncode == status, done.stderr
        return done.stderr

    def follow(self, who, *words):
        command = Command(self.home, "follow", "-u", who, "-s", self.secret, *words, HERALD_SERVERS=self.servers())
        return self.start.keep(command).ready()

    def chat(self, who, *words):
        line = " ".join([str(herald()), "chat", "-u", who, f"--secret={self.secret}", *words])
        window = self.start.keep(Window(self.home, line, columns=160, HERALD_SERVERS=self.chat_servers()))
        window.wait("0 reconnects")
        return window

    def session(self, who, *more):
        one = self.start.keep(Library(self.server, *more, user=who, secret=self.secret, rooms=1))
        one.expect("PLACE", skip=True)
        return one


def said(follower):
    """What it has printed when it ends, without the times."""
    follower.expect_exit(DONE)
    return [line.split(" ", 1)[1] for line in follower.out]
