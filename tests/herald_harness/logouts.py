"""An application's endpoint for back-channel logout, which verifies the tokens that it receives.

    with LogoutReceiver(provider) as receiver:
        tokens = provider.tokens(receiver.app, cookie)
        provider.sign_out(cookie)
        assert receiver.await_sessions() == {sid_of(tokens): user.uuid}"""

import contextlib
import json
import pathlib
import sqlite3
from typing import Any
from urllib.parse import parse_qsl

from .clock import eventually
from .http import control
from .openid import FORM, Provider, unb64
from .receiver import Receiver, Reply, Request
from .server import Server

EVENTS: dict[str, Any] = {"http://schemas.openid.net/event/backchannel-logout": {}}


def token_of(request: Request) -> str:
    (name, token), = parse_qsl(request.body.decode(), strict_parsing=True)
    assert (name, request.headers["content-type"]) == ("logout_token", FORM)
    return token


def unverified_claims(request: Request) -> Any:
    return json.loads(unb64(token_of(request).split(".")[1]))


def count_due(server: Server) -> int:
    with contextlib.closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
        return int(database.execute("SELECT count(*) FROM logouts WHERE due").fetchall()[0][0])


def await_due(server: Server, count: int = 0) -> None:
    eventually(lambda: count_due(server) == count, lambda: f"{count} logouts are due, and not {count_due(server)}")


def logout_problem(server: Server) -> Any:
    return next((one for one in control(server, command="status")["status"]["problems"] if one["name"] == "logout"), None)


class LogoutReceiver(Receiver):
    """Registers the application `app`, with its own URL and further `settings`."""

    def __init__(self, provider: Provider, status: Reply = 200, tls: pathlib.Path | None = None, **settings: Any) -> None:
        super().__init__(status, tls)
        self.provider: Any = provider
        self.app = self.provider.add_app(backchannel_logout_uri=self.url("/logout"), **settings)

    def verify(self, request: Request) -> Any:
        """Checks the token's signature and form, and returns its claims."""
        token = token_of(request)
        claims = self.provider.verify(token)
        assert json.loads(unb64(token.split(".")[0]))["typ"] == "logout+jwt"
        assert set(claims) - {"sub"} == {"iss", "aud", "iat", "exp", "jti", "events", "sid"}
        assert (claims["aud"], claims["events"], claims["exp"] - claims["iat"]) == (self.app.name, EVENTS, 120)
        return claims

    def accepted(self) -> list[Request]:
        return [one for one in self.sent_to() if one.reply in (200, 204)]

    def await_sessions(self) -> dict[str, str | None]:
        """Waits until the server has no due logout. Returns the `sub`, or None, for each `sid` that was accepted so far."""
        await_due(self.provider.server)
        return {claims["sid"]: claims.get("sub") for claims in map(self.verify, self.accepted())}
