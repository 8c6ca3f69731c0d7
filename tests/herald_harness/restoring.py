"""A server whose database is backed up and restored in place, and the access that its database gives."""

import contextlib
import shlex
import sqlite3
from pathlib import Path
from typing import Any

from . import directory
from .command import DONE, herald_run
from .factors import ADDRESS, Site
from .names import new_name
from .server import Server
from .upstream import MockProvider

OPTIONS = {"address": ADDRESS, "anonymous": "refuse", **directory.OPTIONS}

# Each row of these queries is something that lets somebody do more.
ACCESS = {
    "enabled": "SELECT login FROM accounts WHERE NOT disabled",
    "admin": "SELECT login FROM accounts WHERE admin",
    "full user": "SELECT login FROM accounts WHERE NOT guest",
    "password": "SELECT login, secret_hash FROM accounts WHERE secret_hash NOT NULL",
    "address": "SELECT login, email FROM accounts WHERE email <> ''",
    "verified": "SELECT login, email FROM accounts WHERE verified",
    "never expires": "SELECT login FROM accounts WHERE expires_ms = 0",
    "credential": "SELECT login, kind, label, hex(lookup), suspended FROM credentials JOIN accounts ON created = account",
    "token": "SELECT label, scopes FROM tokens",
    "webhook": "SELECT name FROM webhooks WHERE bot IS NULL OR pause = 0",
    "unix": "SELECT name, number, shell FROM unix_entries WHERE holder NOT NULL AND shell NOT LIKE '%nologin'",
    "reads the past": "SELECT hex(uuid) FROM groups JOIN rooms ON id = created WHERE past_all",
    "anyone posts": "SELECT hex(uuid) FROM groups WHERE speakers IS NULL",
    "open room": "SELECT name FROM user_rooms WHERE private_since = 0",
    "active room": "SELECT name FROM user_rooms WHERE NOT archived",
    "posts in General": "SELECT login FROM accounts EXCEPT SELECT login FROM accounts JOIN membership ON created = account "
                        "WHERE grp = 0 AND muted",
}
for condition, right in ("1", "member of"), ("NOT muted", "posts in"), ("moderator", "moderates"):
    ACCESS[f"{right} group"] = ("SELECT login, hex(g.uuid) FROM membership JOIN accounts a ON a.created = account "
                                f"JOIN groups g ON g.created = grp WHERE {condition}")
    ACCESS[f"{right} room"] = ("SELECT login, r.name FROM user_room_members JOIN accounts a ON a.created = account "
                               f"JOIN user_rooms r ON r.id = room WHERE joined > 0 AND {condition}")


class Restorable(Site):
    def __init__(self, home: Path, data: Path, upstream: MockProvider | None = None) -> None:
        self.home, self.data, self.upstream = home, data, upstream
        self.options = OPTIONS | (upstream.options(address=ADDRESS) if upstream else {})
        super().__init__(Server(data, **self.options), ADDRESS)
        self.chief = self.add_admin()

    def run(self, *words: object) -> Any:
        return herald_run(self.home, "--data", self.data, *words)

    def herald(self, *words: object) -> Any:
        done = self.run(*words)
        assert done.returncode == DONE, done
        return done

    def back_up(self) -> Path:
        path = self.home / f"{new_name()}.backup"
        self.herald("backup", path)
        return path

    def start(self) -> None:
        self.server = self.server.restart(**self.options)

    def restore(self, backup: Path, *options: str) -> Any:
        self.server.finish()
        done = self.herald("restore", backup, "--yes", *options)
        self.start()
        return done

    def undo(self, listing: str) -> None:
        """Runs the commands that a restore has listed."""
        for line in listing.splitlines():
            if words := shlex.split(line, comments=True):
                done = herald_run(self.home, *words[1:])
                assert done.returncode == DONE, (line, done)

    def query(self, sql: str) -> list[tuple[Any, ...]]:
        with contextlib.closing(sqlite3.connect(f"file:{self.data}/state.db?mode=ro", uri=True)) as database:
            return database.execute(sql).fetchall()

    def access(self) -> set[tuple[Any, ...]]:
        return {(name, *row) for name, sql in ACCESS.items() for row in self.query(sql)}
