"""Rooms: a roll with people and groups, and clients that have asked for rooms.

    school = School(server, {"7b": ["x", "y"]}, "z")      x = Pupil(server, school["x"])      x.says(1, "7b"); x.hears(1, "7b")
"""

import json
import socket
from dataclasses import dataclass
from typing import Any

from .clock import eventually, patience
from .connection import Connection, Message
from .http import Answer, Http, admin
from .names import new_id, new_secret
from .server import Server

TABS = b"\t\t\t\t\n"


@dataclass
class Person:
    login: str
    secret: str
    uuid: str

    @property
    def user(self) -> tuple[str, str]:
        return self.login, self.secret


ANONYMOUS = Person("anonymous", "", "")


class School:
    """Makes what is named, and changes it as an admin, at `server`, which may be set to another member."""

    def __init__(self, server: Server, groups: dict[str, list[str]], *others: str) -> None:
        self.server, self.token = server, admin(server)
        self.people: dict[str, Person] = {}
        self.groups: dict[str, str] = {}
        self.clock = ""
        for login in sorted({*others, *(login for members in groups.values() for login in members)}):
            secret = new_secret()
            made = self.ask("POST", "/v1/identities", {"login": login, "password": secret})
            self.people[login] = Person(login, secret, made["uuid"])
        for name, members in groups.items():
            self.add_group(name, *members)

    def __getitem__(self, login: str) -> Person:
        return self.people[login]

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        """Again, while a cluster does not know whether it was done."""
        once = {} if path.startswith("/v1/activities") else {"Idempotency-Key": new_id()}

        def answered() -> Answer | None:
            with Http(self.server, host=self.server.host) as http:
                answer = http.request(method, path, body, once, token=self.token, check=False)
            return answer if answer.status != 503 else None
        answer = eventually(answered, f"{method} {path} is answered", 60)
        assert answer.status < 300, answer
        self.clock = answer.header("herald-clock") or self.clock
        return json.loads(answer.body) if answer.body else None

    def import_users(self, text: str) -> None:
        after: str | None = ""
        while after is not None:
            after = self.ask("POST", f"/v1/import{after and f'?after={after}'}", text.encode())["next"]

    def add_group(self, name: str, *members: str) -> None:
        self.groups[name] = self.ask("POST", "/v1/groups", {"name": name})["uuid"]
        for login in members:
            self.put(login, name)

    def put(self, login: str, group: str, muted: bool = False) -> None:
        self.ask("PUT", f"/v1/groups/{self.groups[group]}/members/{self[login].uuid}", {"muted": muted})

    def take_out(self, login: str, group: str) -> None:
        self.ask("DELETE", f"/v1/groups/{self.groups[group]}/members/{self[login].uuid}")

    def set(self, key: str, value: str) -> None:
        """Stores a replicated setting."""
        self.ask("PUT", f"/v1/settings/{key}", value.encode())

    def change(self, login: str, /, **members: Any) -> None:
        self.ask("PATCH", f"/v1/identities/{self[login].uuid}", members)

    def change_group(self, group: str, **members: Any) -> None:
        self.ask("PATCH", f"/v1/groups/{self.groups[group]}", members)


class Redirected(AssertionError):
    pass


class Pupil(Connection):
    """Keeps its last cursor. tabs: three of them ask for cursors alone."""

    def __init__(self, server: Server, person: Person, since: str | None = None, tabs: bytes = TABS) -> None:
        super().__init__(socket.create_connection((server.host, server.port), patience()), person.login)
        self.herald, self.person = True, person
        self.log_in(person, since, tabs)
        self.place = self.expect(("HERALD", "REDIRECT"))
        if self.place["command"] == "REDIRECT":
            self.close()
            raise Redirected(self.place["port"])
        self.cursor = self.place["cursor"]

    @classmethod
    def staying(cls, server: Server, person: Person, since: str | None = None, tabs: bytes = TABS) -> "Pupil":
        """It comes again when it is sent to another server."""
        def let_in() -> "Pupil | None":
            try:
                return cls(server, person, since, tabs)
            except Redirected:
                return None
        return eventually(let_in, f"{person.login} may stay")

    def log_in(self, person: Person, since: str | None = None, tabs: bytes = TABS) -> None:
        login = {"command": "LOGIN", "username": person.login, "secret": person.secret, "since": since}
        self.send(json.dumps(login).encode() + tabs)
        self.expect("LOGIN_SUCCESS")
        self.person = person

    def line(self, number: Any, to: str | None = None, **more: Any) -> dict[str, Any]:
        """to: None is everybody."""
        kind = {"command": "ACTIVITY_MESSAGE"} if to is None else {"command": "ROOM_MESSAGE", "to": to}
        return kind | {"username": self.person.login, "secret": self.person.secret, "activity": {"n": number} | more}

    def says(self, number: Any, to: str | None = None, **more: Any) -> None:
        self.send(self.line(number, to, **more))

    def next(self, command: str, **fields: Any) -> Message:
        message = self.expect(command, **fields)
        self.cursor = message.get("cursor", self.cursor)
        return message

    def hears(self, number: Any, to: str | None = None) -> Message:
        """And nothing before it."""
        command = "ACTIVITY_BROADCAST" if to is None else "ROOM_BROADCAST"
        return self.next(command, to=to, activity=lambda activity: activity["n"] == number)

    def tells(self, number: Any, to: str | None = None) -> Message:
        """And hears it, so that the server has it."""
        self.says(number, to)
        return self.hears(number, to)

    def misses(self) -> None:
        self.next("HERALD", missed="rooms")

    def is_refused(self, code: str, number: int | None = None) -> Message:
        return self.next("HERALD", code=code, number=lambda found: number in (None, found))
