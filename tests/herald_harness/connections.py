"""Accounts that an admin has connected to the upstream provider. `site` is a Provider (openid.py)."""

import contextlib
import sqlite3
from typing import Any

from .names import new_name
from .openid import Provider, User

CONFIRMED_MS = 1_600_000_000_000


def add_connected(site: Provider, login: str = "", **fields: object) -> User:
    """The user's subject is `id-LOGIN`."""
    login = login or new_name()
    made = site.manage("POST", "/v1/identities", {"login": login, "provider_subject": f"id-{login}"} | fields)
    return User(made["uuid"], login, "")


def record(site: Provider, user: User) -> Any:
    return site.manage("GET", f"/v1/identities/{user.uuid}?has_password=true")


def restart_with_lapsed(site: Provider, users: list[User], **options: Any) -> None:
    """Marks the users as lapsed in the stopped server's database, because a short period could end during a test."""
    site.server.stop()
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db")) as database, database:
        for user in users:
            created, = database.execute("UPDATE accounts SET disabled = 1, lapsed = 1 WHERE login = ? RETURNING created",
                                        (user.login,)).fetchone()
            database.execute("UPDATE subjects SET confirmed_ms = ? WHERE account = ?", (CONFIRMED_MS, created))
    site.server.finish()
    site.server = site.server.restart(**options)
