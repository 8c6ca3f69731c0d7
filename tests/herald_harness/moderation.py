"""A user room in which a moderator and an admin disagree."""

from typing import Any

from . import control, new_name
from .collaboration import THUMB
from .http import Answer
from .room_requests import path_of
from .rooms import School
from .server import Server
from .user_rooms import UserRoom, ask_as

GENERAL = "/v1/groups/ffffffff-ffff-ffff-ffff-ffffffffffff"
READ_ONLY = {"speakers": "00000000-0000-0000-0000-000000000001"}


class Dispute:
    """`owner` has created the room, and `friend` is its second moderator. `member` and `admin` have joined, and `stranger` has
    not. These roles stand for new accounts, so several disputes can share a server."""

    def __init__(self, server: Server, **fields: Any) -> None:
        logins = {role: new_name(role) for role in ("owner", "friend", "member", "admin", "stranger")}
        self.school = School(server, {}, *logins.values())
        self.school.people = {role: self.school[login] for role, login in logins.items()}
        assert control(server, command="admin_add", login=logins["admin"])["ok"]
        self.room = UserRoom.create(self.school, "owner", new_name("room"), "friend", "member", **fields)
        assert self.room.put("owner", "friend", moderator=True).status == 204
        self.room.join("admin")

    def ask(self, actor: str | None, method: str, path: str, body: Any = None, **more: Any) -> Answer:
        return ask_as(self.school, actor, method, path, body, **more)

    def post(self, actor: str, room: str = "") -> str:
        """Returns the message's path."""
        return path_of(self.ask(actor, "POST", f"/v1/activities?{room or self.room.to}", {"text": "confidential"}).json["name"])

    def react(self, actor: str, message: str) -> Answer:
        return self.ask(actor, "PUT", f"{message}/reactions/{THUMB}")

    def clear(self, actor: str, message: str) -> Answer:
        return self.ask(actor, "DELETE", f"{message}/reactions/{THUMB}?all=true")

    def count_reactions(self, room: str = "") -> int:
        """Counts the reactions to the newest message."""
        newest = self.ask("member", "GET", f"/v1/messages?{room or self.room.to}&limit=1").json["messages"][0]
        return sum(reaction["count"] for reaction in newest.get("reactions", []))

    def set_in_general(self, actor: str | None, role: str, **flags: bool) -> Answer:
        return self.ask(actor, "PUT", f"{GENERAL}/members/{self.school[role].uuid}", flags)

    def joins(self, actor: str | None = "member", query: str = "") -> list[tuple[str, ...]]:
        """Returns the kind, the user and the adder of each entry. A missing user is an empty string."""
        roles = {person.uuid: role for role, person in self.school.people.items()}
        return [(join["kind"], *(roles[join[field]["uuid"]] if field in join else "" for field in ("user", "by")))
                for join in self.room.get(actor, f"/joins?{query}").json["joins"]]
