"""A site that sends e-mails about missed messages, with a clock that the test advances."""

from __future__ import annotations

from collections.abc import Callable
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from .clock import eventually
from .command import DONE, herald_run
from .mail_requests import add_user
from .mail_server import MailServer, Received
from .openid import FORM, Provider
from .server import Server

ADDRESS = "https://chat.example.org"
SETTING = "/v1/settings/herald.mail.missed"
SWITCH = "/v1/notify/email"
MINUTE, HOUR = 60, 3600
DELAY, NEXT_DAY = 16 * MINUTE, 25 * HOUR


def unsubscribe_path(email: Received) -> str:
    return urlsplit(str(email.message["List-Unsubscribe"]).strip("<>")).path


class MissedSite(Provider):
    """`jump` sets how many seconds the server's clock is ahead, like WallClock.jump."""

    def __init__(self, server: Server, smtp: MailServer, jump: Callable[[int], None], limit: int = 200) -> None:
        super().__init__(server, ADDRESS)
        self.smtp, self.jump, self.ahead = smtp, jump, 0
        self.author = self.add_user(name="Secret Author")
        self.set_limit(limit)

    def set_limit(self, limit: int) -> None:
        self.manage("PUT", SETTING, str(limit).encode())

    def run(self, home: Path, *words: Any) -> str:
        done = herald_run(home, *words, "--server", f"http://127.0.0.1:{self.server.http_port}", HERALD_TOKEN=self.admin)
        assert done.returncode == DONE, done
        return str(done.stdout)

    def users(self, count: int) -> list[Any]:
        return [add_user(self) for _ in range(count)]

    def import_users(self, count: int, verified: bool = True) -> None:
        rows = "login,email,email_verified\n" + "".join(
            f"user{number},user{number}@example.org,{'yes' if verified else 'no'}\n" for number in range(count))
        query = ""
        while (after := self.manage("POST", f"/v1/import{query}", rows.encode())["next"]) is not None:
            query = f"?after={after}"

    def act(self, user: Any, method: str, path: str, body: Any = None) -> Any:
        response = self.request(method, path, body, user=user.basic)
        assert response.status < 300, response
        return response.json if response.body else None

    def post(self, room: str, text: str = "@all secret text") -> int:
        return int(self.act(self.author, "POST", f"/v1/activities?{room}", {"text": text})["name"][1])

    def write_to(self, user: Any) -> int:
        return self.post(f"with={user.login}", "secret text")

    def unsubscribe(self, path: str) -> Any:
        return self.request("POST", path, b"List-Unsubscribe=One-Click", content_type=FORM)

    def advance(self, seconds: int = DELAY) -> None:
        self.ahead += seconds
        self.jump(self.ahead)

    def settle(self, seconds: int = DELAY) -> None:
        """Advances the clock, and waits for every e-mail that is then due. It uses two e-mails of the limit.

        The e-mail to a first new user shows that a round has begun, and that to a second user shows that it has ended."""
        for step in seconds, DELAY:
            witness = add_user(self)
            self.write_to(witness)
            self.advance(step)
            self.smtp.wait(witness.email)
            self.change_user(witness, disabled=True)

    def received(self, *users: Any) -> list[int]:
        return [sum("List-Unsubscribe" in one.message for one in self.smtp.sent_to(user.email)) for user in users]

    def await_counts(self, sent: int, dropped: int) -> None:
        def counts() -> tuple[int, int]:
            status = self.manage("GET", "/v1/mail")["missed"]
            return status["sent"], status["dropped"]
        eventually(lambda: counts() == (sent, dropped), lambda: f"{sent} are sent and {dropped} dropped, not {counts()}", 120)

    def await_received(self, count: int) -> None:
        eventually(lambda: len(self.smtp.received) == count, lambda: f"{count} e-mails arrive, not {len(self.smtp.received)}")
