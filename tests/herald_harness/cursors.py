"""TCP subscribers of the public stream that keep a cursor and can resume from it."""

import json

from .clock import eventually
from .connection import Connection

TABS = b"\t\t\t\n"


def login(since):
    message = {"command": "LOGIN", "username": "anonymous"} | ({"since": since} if since is not None else {})
    return json.dumps(message).encode() + TABS


class Listener(Connection):
    """Hears with cursors, and keeps the last one."""

    def __init__(self, server, since=None):
        super().__init__(server.connect(), "listener")
        self.herald = True  # it may be told more than clients of others are
        self.send(login(since))
        self.expect("LOGIN_SUCCESS")
        self.cursor = self.expect("HERALD", next=lambda number: number > 0)["cursor"]

    def hears(self, *numbers):
        for number in numbers:
            message = self.expect("ACTIVITY_BROADCAST", activity={"n": number, "authenticated_user": "anonymous"})
            self.cursor = message["cursor"]
        return message

    def says(self, number):
        self.send({"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": {"n": number}})

    def misses(self):
        message = self.expect("HERALD")
        self.cursor = message["cursor"]
        return message["missed"]


def account_login(account):
    return json.dumps({"command": "LOGIN", "username": account[0], "secret": account[1]}).encode() + TABS


class Author(Listener):
    """A listener with an account."""

    def __init__(self, server, account):
        Connection.__init__(self, server.connect(), account[0])
        self.herald, self.account = True, account
        self.send(account_login(account))
        self.expect("LOGIN_SUCCESS")
        self.cursor = self.expect("HERALD")["cursor"]

    def says(self, number):
        name, secret = self.account
        self.send({"command": "ACTIVITY_MESSAGE", "username": name, "secret": secret, "activity": {"n": number}})
        message = self.expect("ACTIVITY_BROADCAST")
        assert message["activity"]["n"] == number
        return message["name"]

    def takes_back(self, name):
        self.send({"command": "ACTIVITY_DELETE", "name": name})


def stays(server, since=None, account=None):
    """A listener that is not sent to another server of the tree."""
    def let_in():
        try:
            return Author(server, account) if account else Listener(server, since)
        except AssertionError as redirected:
            assert "REDIRECT" in str(redirected)
            return None
    return eventually(let_in, "a listener may stay")
