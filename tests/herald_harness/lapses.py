"""A server with a provider, and the means to let its connected accounts lapse without waiting for days."""

import contextlib
import datetime
import sqlite3
import time
from typing import Any

from .clock import eventually
from .expiry import path_of
from .factors import Site, cookie_of
from .names import new_name
from .openid import User
from .upstream import MockProvider, get_proof

PERIOD = 7 * 86400  # the default of provider_lapse


def seconds_of(text: str) -> float:
    return datetime.datetime.fromisoformat(text).timestamp()


def query(site: Any, sql: str, *values: object) -> list[Any]:
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        return database.execute(sql, values).fetchall()


def age(site: Any, user: User, seconds: float) -> None:
    """Dates one user's last confirmation back, on a single server. Moving the clock would count as an interruption."""
    query(site, "UPDATE subjects SET confirmed_ms = confirmed_ms - ? WHERE subject = ?", int(seconds * 1000), user.login)
    site.add_group()  # The schedule reads the database again after a commit.


def has_lapsed(site: Any, user: User) -> bool:
    return "lapsed" in site.manage("GET", path_of(user))


def await_lapse(site: Any, user: User) -> None:
    eventually(lambda: has_lapsed(site, user), lambda: f"the account lapses\n{site.server.log_text()}", 60)


def let_lapse(site: Any, user: User) -> None:
    """It is overdue by so much that no interruption postpones it, so the account lapses even while the provider fails."""
    age(site, user, PERIOD + 31 * 86400)
    await_lapse(site, user)


def add_connected(site: Any, **fields: object) -> User:
    """The user's subject is the login."""
    login = new_name().lower()
    return User(site.manage("POST", "/v1/identities", {"login": login, "provider_subject": login} | fields)["uuid"], login, "")


def try_sign_in(site: Any, user: User) -> Any:
    """The site must have its MockProvider in `upstream`."""
    return site.session(proof=get_proof(site.server, site.upstream, user.login)["proof"], keep=True)


class LapseSite(Site):
    """`clock` is the WallClock of its server."""

    def __init__(self, server: Any, upstream: MockProvider, clock: Any, address: str) -> None:
        super().__init__(server, address)
        self.upstream, self.clock = upstream, clock

    def enter(self, user: User) -> str:
        return cookie_of(try_sign_in(self, user))

    def lapses_at(self, user: User) -> float:
        return seconds_of(self.manage("GET", path_of(user))["lapses_at"])

    def problems(self) -> dict[str, str]:
        return {one["name"]: one["cause"] for one in self.control("status")["status"]["problems"]}

    def heartbeat(self) -> float:
        return float(query(self, "SELECT running_ms FROM lapse_record")[0][0]) / 1000

    def jump_to(self, moment: float) -> None:
        """Returns after the next heartbeat. The moment must be later than that is due."""
        self.clock.jump(int(moment - time.time()) + 1)
        eventually(lambda: self.heartbeat() >= moment, lambda: f"a heartbeat follows\n{self.server.log_text()}", 60)

    def settle(self) -> None:
        """Returns once the schedule has let another account lapse, and so has spared the accounts that are older."""
        other = add_connected(self)
        let_lapse(self, other)
        self.manage("DELETE", path_of(other))
