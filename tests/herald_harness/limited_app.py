"""A user with rooms of every kind, and applications that are limited to some of them."""

import json
from dataclasses import dataclass
from typing import Any

from .files import Files
from .names import new_name
from .openid import App, Provider
from .rooms import Person
from .sse import Reader
from .websocket import TEXT, WebSocket

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
NOTE = {"type": "Note", "content": "hello"}


@dataclass
class Room:
    name: str  # For a direct conversation, the name and the UUID are the other user's.
    uuid: str
    parameter: str = "to"

    @property
    def query(self) -> str:
        return f"{self.parameter}={self.name}"


@dataclass
class Thread:
    text: str  # It is also the name and the contents of the root's file.
    file: str
    root: int
    reply: int


class Member:
    def __init__(self, site: Provider) -> None:
        self.site, self.user, self.friend = site, site.add_user(), site.add_user()
        self.direct = Room(self.friend.login, self.friend.uuid, "with")

    def ask(self, method: str, path: str, body: Any = None) -> Any:
        response = self.site.request(method, path, body, user=self.user.basic)
        assert response.status < 300, response
        return response.json if response.body else None

    def add_group(self) -> Room:
        group = self.site.add_group(self.user, self.friend)
        return Room(group["name"], group["uuid"])

    def add_user_room(self) -> Room:
        name = new_name("room")
        return Room(f"@{name}", self.ask("POST", "/v1/rooms", {"name": name, "private": True})["uuid"])

    def post(self, room: Room, text: str, more: str = "") -> int:
        return int(self.ask("POST", f"/v1/activities?{room.query}{more}", NOTE | {"content": text})["id"])

    def write_thread(self, room: Room) -> Thread:
        text, person = new_name("text"), Person(self.user.login, self.user.password, self.user.uuid)
        file = Files(self.site.server, person).upload(text.encode(), text)
        root = self.post(room, text, f"&files={file}")
        return Thread(text, file, root, self.post(room, text, f"&thread={root}"))

    def add_app(self, *rooms: Room) -> App:
        """The application is unlimited without rooms. It can get the user's tokens through both flows."""
        limit = {"rooms": [room.name for room in rooms]} if rooms else {}
        app: App = self.site.add_app(stream=True, everyone=True, account=self.user.login, **limit)
        return app

    def token(self, app: App, flow: str = "client") -> str:
        if flow == "client":
            return str(self.site.client_token(app).json["access_token"])
        return str(self.site.tokens(app, self.site.sign_in(self.user), scope="openid stream")["access_token"])


def read_status(site: Provider, token: str, room: Room) -> int:
    return int(site.request("GET", f"/v1/messages?{room.query}", token=token).status)


class Streams:
    """The same subscription over SSE and WebSocket."""

    def __init__(self, site: Provider, token: str, query: str) -> None:
        self.sse = Reader(site.server, f"?{query}", Authorization=f"Bearer {token}").begun()
        self.socket = WebSocket(site.server, f"?{query}", Sec_WebSocket_Protocol=f"herald, bearer.{token}").begun()

    def send(self, **line: Any) -> None:
        self.socket.send(TEXT, json.dumps(line).encode())

    def until(self, text: str) -> str:
        """Returns everything that both streams carry up to the text."""
        received = ""
        for read in self.sse.event, self.socket.line:
            while text not in (event := json.dumps(read())):
                assert event != "null", "the stream has ended"
                received += event
        return received

    def await_revocation(self) -> None:
        self.socket.ended(1008, "changed")
        try:
            assert self.sse.event() is None
        except ConnectionResetError:
            pass
        self.close()

    def close(self) -> None:
        self.sse.close()
        self.socket.close()
