"""Runs `herald apply` with site files, and reads back what a file controls."""

import base64
import contextlib
import json
import sqlite3
from pathlib import Path
from typing import Any

import yaml

from .command import DONE, REFUSED, herald_run
from .http import control
from .names import SECRET_MARK
from .server import Server


def secret(name: str) -> str:
    return f"{SECRET_MARK}-{name}".ljust(32, "0")


def signing_secret(name: str) -> str:
    """Its Base64 has the mark by which the harness finds secrets in logs."""
    return "whsec_" + base64.b64encode((base64.b64decode(SECRET_MARK + "00") + name.encode()).ljust(32, b"0")).decode()


def text_of(file: Any) -> Any:
    return file if isinstance(file, str | bytes) else yaml.safe_dump(file, sort_keys=False, allow_unicode=True)


class Site:
    """A `file` is text, or data that is written as YAML."""

    def __init__(self, server: Server, home: Path) -> None:
        self.server, self.home = server, home

    def run(self, *words: object, **more: Any) -> Any:
        done = herald_run(self.home, *words, "--data", self.server.directory, **more)
        assert SECRET_MARK not in done.stdout + done.stderr, done
        return done

    def by_hand(self, *words: object) -> str:
        done = self.run(*words)
        assert done.returncode == DONE, done
        return str(done.stdout)

    def attempt(self, file: Any, *options: str, **more: Any) -> Any:
        return self.run("apply", "-", *options, input=text_of(file), **more)

    def apply(self, file: Any, *options: str, **more: Any) -> list[str]:
        """Returns the line of each change."""
        done = self.attempt(file, *options, **more)
        assert done.returncode == DONE, f"{text_of(file)}\n{done.stderr}"
        *lines, total = done.stdout.splitlines()
        assert total == f"changed {len(lines)}", done
        return lines

    def converge(self, file: Any, *options: str) -> list[str]:
        """Also checks that a dry run predicts the lines, and that neither it nor a repeat writes anything."""
        before = self.revision()
        predicted = self.apply(file, "--dry-run", *options)
        assert self.revision() == before
        assert self.apply(file, *options) == predicted
        after = self.revision()
        assert (after > before) == bool(predicted)
        assert self.apply(file, *options) == [] and self.revision() == after, text_of(file)
        return predicted

    def refusal(self, file: Any, status: int = REFUSED) -> str:
        before, done = self.revision(), self.attempt(file)
        assert (done.returncode, done.stdout) == (status, "") and done.stderr.endswith("nothing was changed\n"), done
        assert self.revision() == before
        return str(done.stderr)

    def select(self, query: str) -> list[Any]:
        with contextlib.closing(sqlite3.connect(f"file:{self.server.directory}/state.db?mode=ro", uri=True)) as database:
            return database.execute(query).fetchall()

    def revision(self) -> int:
        return int(self.select("SELECT clock FROM meta")[0][0])

    def user(self, login: str) -> Any:
        return json.loads(self.by_hand("user", "show", login, "--json"))

    def state(self) -> dict[str, dict[str, Any]]:
        """Describes each object by its section and name, without the IDs and times that differ between servers."""
        def named(rows: Any) -> dict[str, Any]:
            return {name: rest for name, *rest in rows}

        def lasting(entry: dict[str, Any]) -> dict[str, Any]:
            return {key: entry[key] for key in entry.keys() - {"id", "issuer", "created_at", "modified_at", "warnings"}}
        secrets = dict(self.select("SELECT name, secret FROM apps"))
        digests = dict(self.select("SELECT label, token FROM tokens"))
        return {
            "settings": named(self.select("SELECT key, value FROM settings")),
            "users": named(self.select("SELECT login, name, email, verified, admin, disabled, bot FROM accounts")),
            "groups": named(self.select(
                "SELECT name, (SELECT group_concat(login) FROM (SELECT login FROM membership "
                "JOIN accounts a ON account = a.created WHERE grp = g.created ORDER BY login)) FROM groups g")),
            "apps": {app["name"]: (lasting(app), app["redirect_uris"] and not app["public"] and secrets[app["name"]])
                     for app in control(self.server, command="app_list")["result"]["apps"]},
            "webhooks": named(self.select(
                "SELECT w.name, g.name, room IS NULL, login, w.secret, url, pause FROM webhooks w "
                "LEFT JOIN groups g ON room = g.uuid LEFT JOIN accounts a ON w.bot = a.uuid")),
            "tokens": {token["label"]: (lasting(token), digests[token["label"]])
                       for token in control(self.server, command="token_list")["tokens"]},
        }


def large_file(users: int) -> dict[str, Any]:
    """Has 50 groups, and one object of each other kind."""
    logins = [f"user{number}" for number in range(users)]
    return {"settings": {"herald.name": "Large"},
            "users": {login: {"name": login.title()} for login in logins},
            "groups": {f"team{number}": {"members": logins[number::50]} for number in range(50)},
            "apps": {"wiki": {"redirect": "https://wiki.example/cb", "group": "team0", "client-secret": secret("wiki")}},
            "webhooks": {"alerts": {"to": "team1", "as": "monitoring", "webhook-secret": secret("alerts")}},
            "tokens": {"prometheus": {"scope": "metrics", "token-secret": secret("prometheus")}}}
