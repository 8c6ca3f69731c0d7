"""Four users in the room 7b, and their requests about followed threads."""

from collections.abc import Sequence
from typing import Any

from .http import Answer, Http
from .rooms import Person, School
from .server import Server


class Forum(School):
    def __init__(self, server: Server, existing: dict[str, Person] | None = None) -> None:
        super().__init__(server, {} if existing else {"7b": ["ann", "bob", "cem", "dan"]})
        self.people |= existing or {}

    def expect(self, status: int, login: str | None, method: str, path: str, body: Any = None, **more: Any) -> Answer:
        with Http(self.server, host=self.server.host) as http:
            answer: Answer = http.request(method, path, body, user=self[login].user if login else None, **more)
        assert answer.status == status, (path, body, answer)
        return answer

    def get(self, login: str | None, path: str, **more: Any) -> Any:
        return self.expect(200, login, "GET", path, **more).json

    def post(self, login: str, text: str, thread: int = 0, room: str = "to=7b", tags: Sequence[str] = ()) -> int:
        note = {"type": "Note", "content": text, "tag": [{"type": "Mention", "name": f"@{name}"} for name in tags]}
        query = f"{room}&thread={thread}" if thread else room
        return int(self.expect(202, login, "POST", f"/v1/activities?{query}", note).json["id"])

    def delete(self, login: str, message: int) -> None:
        self.expect(204, login, "DELETE", f"/v1/activities/log.rooms/{message}")

    def update(self, login: str, thread: int, **body: int) -> None:
        self.expect(204, login, "PUT", f"/v1/threads?to=7b&thread={thread}", body)

    def state(self, login: str, thread: int) -> Any:
        return self.get(login, f"/v1/threads?to=7b&thread={thread}")

    def followers(self, thread: int) -> set[str]:
        return {login for login in self.people if self.state(login, thread)["following"]}

    def unread(self, login: str) -> dict[int, int]:
        """Returns the unread count of each thread on the first page of the user's list."""
        return {one["thread"]: one["unread"] for one in self.get(login, "/v1/threads")["threads"]}

    def timeline(self, login: str, query: str = "") -> Any:
        return self.get(login, f"/v1/messages?to=7b&replies=false{query}")["messages"]

    def room(self, login: str, query: str = "to=7b&replies=false") -> Any:
        return self.get(login, f"/v1/read?{query}")["rooms"][0]
