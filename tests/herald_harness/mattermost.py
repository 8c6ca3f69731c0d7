"""Builds bulk exports in Mattermost's format, and moves them into a server.

    export = Export().channel("town").user("ann", "town").post("town", "ann", "hello")
    move = Move(start, tmp_path, export)       # a stopped server that has the export's users
    move.run("--yes")
    assert move.serve().texts("ann", "to=@Town") == ["hello"]"""

from __future__ import annotations

import contextlib
import hashlib
import json
import sqlite3
import zipfile
from pathlib import Path
from typing import Any
from urllib.parse import quote

from .command import DONE, REFUSED, herald_run
from .http import Http
from .names import new_secret
from .rooms import Person, School
from .server import Server

TEAM = "acme"
START_MS = 1_600_000_000_000


class Export:
    """Each post is one second younger than the previous one, unless it has its own `create_at`."""

    def __init__(self) -> None:
        self.lines: list[Any] = [{"type": "version", "version": 1, "info": {"generator": "mattermost-server"}}]
        self.files: dict[str, bytes] = {}
        self.now_ms = START_MS

    def add(self, kind: str, /, **fields: Any) -> Export:
        self.lines.append({"type": kind, kind: fields})
        return self

    def channel(self, name: str, team: str = TEAM, **fields: Any) -> Export:
        return self.add("channel", **{"team": team, "name": name, "display_name": name.title(), "type": "O"} | fields)

    def user(self, login: str, *channels: str, moderates: tuple[str, ...] = (), **fields: Any) -> Export:
        """A channel is NAME or TEAM/NAME."""
        teams: dict[str, list[Any]] = {}
        for channel in channels:
            team, _, name = channel.rpartition("/")
            roles = "channel_admin channel_user" if channel in moderates else "channel_user"
            teams.setdefault(team or TEAM, []).append({"name": name, "roles": roles})
        return self.add("user", **{"username": login, "email": f"{login}@example.org", "first_name": login.title(),
                                   "last_name": "Lee", "roles": "system_user", "delete_at": 0,
                                   "teams": [{"name": name, "channels": listed} for name, listed in teams.items()]} | fields)

    def file(self, name: str, content: bytes) -> dict[str, str]:
        """Adds a file to the archive, and returns the entry for `attachments`."""
        path = f"20200913/teams/noteam/{len(self.files)}/{name}"
        self.files[path] = content
        return {"path": path}

    def message(self, user: str, text: str, **fields: Any) -> dict[str, Any]:
        """Returns the fields of a post or a reply."""
        self.now_ms += 1000
        return {"user": user, "type": "", "message": text, "props": {}, "create_at": self.now_ms, "edit_at": 0} | fields

    def post(self, channel: str, user: str, text: str, *replies: tuple[Any, ...], **fields: Any) -> Export:
        """A reply is (USER, TEXT) or (USER, TEXT, FIELDS)."""
        team, _, name = channel.rpartition("/")
        return self.add("post", team=team or TEAM, channel=name, **self._thread(user, text, replies, fields))

    def direct(self, members: list[str], user: str, text: str, *replies: tuple[Any, ...], **fields: Any) -> Export:
        return self.add("direct_post", channel_members=members, **self._thread(user, text, replies, fields))

    def _thread(self, user: str, text: str, replies: Any, fields: Any) -> dict[str, Any]:
        root = self.message(user, text, **fields)
        return root | {"replies": [self.message(one[0], one[1], **(one[2] if one[2:] else {})) for one in replies]}

    def text(self, end: str = "\n") -> bytes:
        return "".join(json.dumps(line, separators=(",", ":")) + end for line in self.lines).encode()

    def entries(self, text: bytes | None = None) -> dict[str, bytes]:
        files = {f"data/{path}": content for path, content in self.files.items()}
        return {"import.jsonl": self.text() if text is None else text} | files


def reactions(*pairs: tuple[str, str]) -> list[dict[str, Any]]:
    return [{"user": user, "emoji_name": emoji, "create_at": START_MS} for user, emoji in pairs]


def write_zip(path: Path, entries: dict[str, bytes], method: int = zipfile.ZIP_DEFLATED) -> Path:
    with zipfile.ZipFile(path, "w", method, compresslevel=1) as archive:
        for name, content in entries.items():
            archive.writestr(name, content)
    return path


def digest(data: Path) -> str:
    """Covers every row of every table of a stopped server."""
    with contextlib.closing(sqlite3.connect(data / "state.db")) as database:
        tables = database.execute("SELECT name FROM pragma_table_list WHERE schema = 'main' AND type IN ('table', 'shadow') "
                                  "ORDER BY name").fetchall()
        return hashlib.sha256(repr([database.execute(f"SELECT * FROM {name}").fetchall() for name,
                                    in tables]).encode()).hexdigest()


def leftovers(data: Path) -> list[str]:
    """Returns the uploaded files and the temporary files of an import."""
    return sorted(path.name for path in [*data.glob("files/*"), *data.glob("import*")])


def omissions(report: str) -> dict[str, int]:
    """Returns the count of each reason under "Left out"."""
    section = report.partition("Left out:\n")[2].partition("\n\n")[0]
    return {reason: int(count.replace(",", "")) for count, reason in (line.split(None, 1) for line in section.splitlines())}


def to(room: str) -> str:
    return f"to={quote(room)}"


class Move(School):
    """A server with an account for each user of the export, unless `accounts` is false. `stop` ends the preparations."""

    def __init__(self, start: Any, home: Path, export: Export, accounts: bool = True, **options: Any) -> None:
        super().__init__(start(**options), {})
        self.start, self.home, self.export, self.data = start, home, export, self.server.directory
        self.options, self.is_running = options, True
        for user in (line["user"] for line in export.lines if line["type"] == "user" and accounts):
            self.account(user["username"], f"{user['first_name']} {user['last_name']}".strip(), user["email"],
                         disabled=bool(user["delete_at"]), guest="system_guest" in user["roles"])

    def account(self, login: str, name: str, email: str, verified: bool = True, disabled: bool = False,
                guest: bool = False) -> None:
        password = new_secret()
        created = self.ask("POST", "/v1/identities", {"login": login, "password": password, "name": name, "email": email,
                                                      "email_verified": verified, **({"guest": True} if guest else {})})
        self.people[login] = Person(login, password, created["uuid"])
        if disabled:
            self.change(login, disabled=True)

    def stop(self) -> Move:
        if self.is_running:
            self.server.stop()
        self.is_running = False
        return self

    def serve(self) -> Move:
        self.server: Server = self.start.restart(self.server, **self.options)
        self.is_running = True
        return self

    def words(self, *options: str, archive: Path | None = None) -> list[Any]:
        archive = archive or write_zip(self.home / "export.zip", self.export.entries())
        return ["message", "import", archive, "--data", self.data, *options]

    def run(self, *options: str, archive: Path | None = None, status: int = DONE, **changes: Any) -> Any:
        self.stop()
        done = herald_run(self.home, *self.words(*options, archive=archive), **changes)
        assert done.returncode == status, done
        return done

    def refuses(self, *options: str, status: int = REFUSED, **more: Any) -> str:
        """Asserts that the import fails without a trace, and returns its error."""
        before = digest(self.stop().data), leftovers(self.data)
        done = self.run("--yes", *options, status=status, **more)
        assert (digest(self.data), leftovers(self.data)) == before and done.stdout == ""
        return str(done.stderr)

    def request(self, login: str, method: str, path: str, body: Any = None) -> Any:
        with Http(self.server, host=self.server.host) as http:
            return http.request(method, path, body, user=self[login].user)

    def get(self, login: str, path: str) -> Any:
        response = self.request(login, "GET", path)
        assert response.status == 200, response
        return response.json

    def messages(self, login: str, query: str = "") -> list[Any]:
        """Returns the messages that the user can read, oldest first."""
        found, after = [], 0
        while after is not None:
            page = self.get(login, f"/v1/messages?limit=1000&after={after}" + (query and f"&{query}"))
            found, after = found + page["messages"], page["next"]
        return found

    def texts(self, login: str, query: str = "") -> list[str]:
        return [message["activity"]["object"]["content"] for message in self.messages(login, query)]

    def publish(self, login: str, query: str, text: str) -> int:
        response = self.request(login, "POST", f"/v1/activities?{query}", {"object": {"content": text}})
        assert response.status == 202, response
        return int(response.json["id"])

    def unread(self, login: str) -> dict[str, int]:
        """Returns the rooms and threads that have unread messages."""
        rooms = self.get(login, "/v1/read")["rooms"] + self.get(login, "/v1/read?replies=false")["rooms"]
        threads = self.get(login, "/v1/threads")["threads"]
        return {str(one.get("thread") or one.get("to") or one["with"]): one["unread"] for one in rooms + threads if one["unread"]}
