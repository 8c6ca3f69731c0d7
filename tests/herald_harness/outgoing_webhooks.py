"""A server with the group `team`, and the requests with which tests manage and observe its outgoing webhooks."""

import contextlib
import sqlite3
from typing import Any

from .clock import eventually
from .http import Http, control
from .names import new_id
from .receiver import Request
from .room_requests import settled
from .rooms import School
from .server import Server


def summary(requests: list[Request]) -> list[str]:
    """Describes each event by the last word of its type, and its text or reason."""
    def describe(event: Any) -> str:
        detail = event["data"].get("activity", {}).get("text") or event["data"].get("reason")
        return " ".join(filter(None, [event["type"].rpartition(".")[2], detail]))
    return [describe(one.json) for one in list(requests)]


class Site(School):
    def __init__(self, server: Server, *others: str) -> None:
        super().__init__(server, {"team": ["alice", "bob"]}, *others)

    def request(self, method: str, path: str, body: Any = None, login: str = "alice", key: str = "") -> Any:
        status, answer = settled(self.server, self[login], method, path, body, key)
        assert status < 300, answer
        return answer

    def post(self, text: str, room: str = "to=team", login: str = "alice") -> Any:
        return self.request("POST", f"/v1/activities?{room}", {"text": text}, login, new_id())

    def add(self, name: str, url: str, **source: Any) -> str:
        """Creates an outgoing webhook, and returns its secret."""
        return str(self.ask("POST", "/v1/webhooks", {"name": name, "url": url} | source)["secret"])

    def pause(self, name: str) -> None:
        self.ask("PATCH", f"/v1/webhooks/{name}", {"paused": True})

    def resume(self, name: str) -> None:
        self.ask("PATCH", f"/v1/webhooks/{name}", {"paused": False})

    def listed(self, name: str) -> Any:
        with Http(self.server) as http:
            return next(one for one in http.get("/v1/webhooks", token=self.token).json["webhooks"] if one["name"] == name)

    def await_error(self, name: str, error: str | None) -> None:
        eventually(lambda: self.listed(name)["error"] == error, lambda: f"{self.listed(name)} has the error {error}")

    def await_problem(self, cause: str | None) -> None:
        def causes() -> list[str]:
            problems = control(self.server, command="status")["status"]["problems"]
            return [one["cause"] for one in problems if one["name"].startswith("webhook")]
        eventually(lambda: causes() == ([cause] if cause else []), lambda: f"{causes()} is {cause}", 60)

    def _select_cursor(self, name: str, value: str) -> Any:
        query = f"SELECT {value} FROM webhooks w JOIN send_cursors ON id = uuid WHERE name = ?"
        with contextlib.closing(sqlite3.connect(f"file:{self.server.directory}/state.db?mode=ro", uri=True)) as database:
            return database.execute(query, [name]).fetchall()[0][0]

    def saved_position(self, name: str) -> int:
        return int(self._select_cursor(name, "position"))

    def await_saved(self, name: str) -> None:
        """Waits until the webhook's cursor in the database has reached the newest message of its room."""
        reached = "position = (SELECT max(m.id) FROM messages m JOIN rooms r ON r.id = m.room WHERE group_uuid = w.room)"
        eventually(lambda: self._select_cursor(name, reached), f"the cursor of {name} is saved")

    def metrics(self, node: Server | None = None) -> dict[str, float]:
        with Http(node or self.server) as http:
            lines = http.get("/metrics", token=self.token).body.decode().splitlines()
        return {name: float(value) for name, _, value in (line.rpartition(" ") for line in lines if not line.startswith("#"))}
