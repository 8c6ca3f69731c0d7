"""Creates and manages user rooms as the users of a School (rooms.py).

    lunch = UserRoom.create(school, "ann", "lunch", "bob")    lunch.join("cy")    posted(school, "bob", lunch.to, 1)

A method that names an actor returns the response unchecked. The actor None is the school's admin token."""

from dataclasses import dataclass
from typing import Any
from urllib.parse import quote

from .http import Answer, Http
from .rooms import School
from .server import Server


def ask_as(school: School, actor: str | None, method: str, path: str, body: Any = None, server: Server | None = None,
           **more: Any) -> Answer:
    """Sends a request with the actor's password. `token=` replaces the credentials."""
    credentials: dict[str, Any] = {"token": school.token} if actor is None else {"user": school[actor].user}
    server = server or school.server
    with Http(server, host=server.host) as http:
        answer: Answer = http.request(method, path, body, **credentials | more)
        return answer


def access_token(school: School, login: str, backend_token: str) -> str:
    """Returns a token that a backend has requested for the user. It covers neither direct messages nor private rooms."""
    return str(ask_as(school, None, "POST", f"/v1/identities/{school[login].uuid}/tokens", {},
                      token=backend_token).json["access_token"])


def conversations(school: School, login: str) -> dict[str, list[str]]:
    """Returns the user's conversations of several users by their names, each with the logins of its participants."""
    rooms = ask_as(school, login, "GET", "/v1/read").json["rooms"]
    assert all(room["conversation"] for room in rooms if "participants" in room)
    return {room["name"]: [user["login"] for user in room.get("participants", [])] for room in rooms if "conversation" in room}


@dataclass
class UserRoom:
    school: School
    name: str
    uuid: str

    @classmethod
    def create(cls, school: School, creator: str, name: str, *members: str, **fields: Any) -> "UserRoom":
        """Creates the room and adds the members. `fields` are `private`, `temporary` and `topic`."""
        answer = ask_as(school, creator, "POST", "/v1/rooms", {"name": name} | fields)
        assert answer.status == 201, answer
        room = cls(school, name, answer.json["uuid"])
        for login in members:
            added = room.put(creator, login)
            assert added.status == 204, added
        return room

    @property
    def path(self) -> str:
        return f"/v1/rooms/{self.uuid}"

    @property
    def to(self) -> str:
        """The query parameter that selects the room."""
        return f"to={quote('@' + self.name)}"

    def get(self, actor: str | None, rest: str = "", **more: Any) -> Answer:
        return ask_as(self.school, actor, "GET", self.path + rest, **more)

    def change(self, actor: str | None, **fields: Any) -> Answer:
        return ask_as(self.school, actor, "PATCH", self.path, fields)

    def put(self, actor: str | None, login: str, **flags: bool) -> Answer:
        """Adds a member, or sets `muted` or `moderator`."""
        return ask_as(self.school, actor, "PUT", f"{self.path}/members/{self.school[login].uuid}", flags or None)

    def remove(self, actor: str | None, login: str) -> Answer:
        return ask_as(self.school, actor, "DELETE", f"{self.path}/members/{self.school[login].uuid}")

    def join(self, login: str) -> None:
        answer = self.put(login, login)
        assert answer.status == 204, answer

    def leave(self, login: str) -> None:
        answer = self.remove(login, login)
        assert answer.status == 204, answer

    def members(self, server: Server | None = None) -> dict[str, set[str]]:
        """Returns each member's flags, as an admin sees them."""
        page = self.get(None, "/members?limit=1000", server=server).json
        return {member["login"]: {flag for flag in ("muted", "moderator") if member.get(flag)} for member in page["members"]}
