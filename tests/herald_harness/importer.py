"""Imports a file with `herald import`, or over HTTP as the web UI does."""

import contextlib
import re
import shlex
import sqlite3
import urllib.parse
from collections.abc import Iterable
from pathlib import Path
from typing import Any

from . import Http, admin, eventually, new_name
from .command import DONE, herald_run, url
from .server import ROOT


def flags_of(options: Iterable[str]) -> list[str]:
    """Returns the command's flags for the switches of POST /v1/import."""
    renamed = {"verified": "--email-verified=yes", "preview": "--dry-run"}
    return [renamed.get(one, "--" + one.replace("_", "-")) for one in options]


def manual_recipe(login: str) -> list[list[str]]:
    """Returns the manual's commands that free a login for another person, without the word `herald`."""
    blocks = re.findall(r"(?s)```sh\n(.*?)```", (ROOT / "docs/admin/importing.md").read_text())
    (block,) = (block for block in blocks if "app release" in block)
    return [shlex.split(line.replace(" jm", f" {login}"))[1:] for line in block.splitlines()]


def recipe_in(message: str, login: str) -> list[list[str]]:
    """Like manual_recipe, for the commands in a refusal or a warning."""
    found = re.search("free the login with herald (.*) and then herald (.*?);", message)
    assert found, message
    return [shlex.split(command.replace("LOGIN", login)) for command in found.groups()]


def lapse(server: Any, *logins: str) -> None:
    """Lets enabled, connected accounts lapse, by dating their last confirmation back a year."""
    with contextlib.closing(sqlite3.connect(server.directory / "state.db", timeout=60)) as database, Http(server) as http:
        with database:
            database.executemany("UPDATE subjects SET confirmed_ms = confirmed_ms - 365 * 86400000 "
                                 "WHERE account = (SELECT created FROM accounts WHERE login = ?)", [[one] for one in logins])
        token = admin(server)
        assert http.request("PUT", f"/v1/settings/{new_name()}", b"", token=token).status < 300  # A write wakes the schedule.
        paths = [f"/v1/identities?login={one}" for one in logins]
        eventually(lambda: all("lapsed" in http.request("GET", path, token=token).json for path in paths),
                   "the accounts lapse")


class Importer:
    """Imports files into the shared server, with the command or over HTTP."""

    def __init__(self, way: str, server: Any, home: Path, folder: Path) -> None:
        self.way, self.server, self.home, self.folder, self.token = way, server, home, folder, admin(server)

    def command(self, *words: Any, **more: Any) -> Any:
        return herald_run(self.home, "import", *words, HERALD_SERVERS=url(self.server), HERALD_TOKEN=self.token, **more)

    def __call__(self, name: str, content: str | bytes, columns: str | None = None) -> tuple[bool, str]:
        """Returns whether the whole file was accepted, and everything that the import reported."""
        content = content if isinstance(content, bytes) else content.encode()
        if self.way == "command":
            (self.folder / name).write_bytes(content)
            done = self.command(self.folder / name, *(["--columns", columns] if columns else []))
            return done.returncode == DONE, done.stderr
        reports = []
        for piece in self.pieces(content, file=name, columns=columns or ""):
            reports += [f"line {line['line']}: {line['why']}" for line in piece["lines"]]
            reports += [piece["trouble"]] if "trouble" in piece else []
        return not reports, "\n".join(reports)

    def report(self, content: str | bytes, *options: str, name: str = "a.csv", columns: str = "") -> str:
        """Imports with options that are named as in the query. Returns the refusals and the notes, one on each line."""
        content = content if isinstance(content, bytes) else content.encode()
        if self.way == "command":
            (self.folder / name).write_bytes(content)
            return str(self.command(self.folder / name, *flags_of(options), *(["--columns", columns] if columns else [])).stderr)
        pieces = self.pieces(content, file=name, columns=columns, **dict.fromkeys(options, "true"))
        assert not any("trouble" in piece for piece in pieces), pieces
        entries = (entry for piece in pieces for entry in piece["lines"] + piece["notes"])
        return "".join(f"line {entry['line']}: {entry['login']} {entry['why']}\n" for entry in entries)

    def pieces(self, content: bytes, **query: str) -> list[Any]:
        """Sends the file to POST /v1/import until it is complete, and returns the responses."""
        query, pieces = {key: value for key, value in query.items() if value}, []
        while query.get("after", "") is not None:
            pieces.append(self.ask("POST", "/v1/import?" + urllib.parse.urlencode(query, quote_via=urllib.parse.quote), content))
            query["after"] = pieces[-1]["next"]
        return pieces

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        with Http(self.server) as http:
            response = http.request(method, path, body, token=self.token)
        assert response.status < 300, response
        return response.json

    def add(self, **fields: Any) -> str:
        """Creates an account, and returns its login."""
        return str(self.ask("POST", "/v1/identities", {"login": new_name(), **fields})["login"])

    def modify(self, login: str, **fields: Any) -> None:
        self.ask("PATCH", f"/v1/identities/{self.user(login)['uuid']}", fields)

    def user(self, login: str) -> Any:
        with Http(self.server) as http:
            response = http.request("GET", f"/v1/identities?groups=true&login={urllib.parse.quote(login)}", token=self.token)
        return response.json if response.status == 200 else None

    def signs_in(self, login: str, password: str) -> bool:
        with Http(self.server) as http:
            return bool(http.request("GET", "/v1/groups", user=(login, password)).status == 200)
