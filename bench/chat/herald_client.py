"""A user of Herald, who sends the requests of the web UI and receives Server-Sent Events."""

import contextlib
import json
import re
import time
import urllib.parse
import uuid
from collections.abc import Generator
from typing import Any, TypeVar

from chat.chat_cases import PAGE, RESULTS, Search
from chat.team import BUSY, Line, Place, Unread
from rooms.browsers import Connection, Response, Task
from shared.common import Failed
from shared.servers import CHEAP_SECRET, PATIENCE

T = TypeVar("T")
STREAM = "/v1/activities?rooms=all&events=details,updated,typing,threads,habits"


def finish(task: Generator[Any, None, T]) -> T:
    """Runs a task whose socket blocks."""
    try:
        while True:
            next(task)
    except StopIteration as end:
        result: T = end.value
        return result


def accepted(task: Task[Response]) -> Response:
    response: Response = finish(task)
    if response.status >= 300:
        raise Failed(f"Herald responded with {response.status}: {response.body.decode(errors='replace')}")
    return response


def line_of(message: dict[str, Any]) -> Line:
    activity = message["activity"]
    return activity["authenticated_user"], activity.get("object", activity)["content"]


class Herald:
    has_threads, echoes_direct_messages = True, True

    def __init__(self, server: Any) -> None:
        self.pids, self.port = [server.pid], int(server.http.partition(":")[2])
        self.cookies: dict[str, str] = {}
        # The web UI of release 0.7.0 requests the mentions of each unread room, because its server lacks this parameter.
        with contextlib.closing(self.connect(BUSY)) as client:
            response: Response = finish(client.api.request("GET", "/v1/messages?unread=rooms", client.cookie))
        self.lists_unread = response.status == 200

    def connection(self) -> Connection:
        connection = Connection()
        finish(connection.connect("127.0.0.1", self.port, None))
        connection.socket.settimeout(PATIENCE)
        return connection

    def connect(self, login: str) -> "Client":
        """Only the first connection of a user checks the password."""
        connection = self.connection()
        if login not in self.cookies:
            head = accepted(connection.request("POST", "/v1/sessions", body={"login": login, "password": CHEAP_SECRET})).head
            self.cookies[login] = "Cookie: " + re.findall(r"\nSet-Cookie: ([^;]+)", head)[0] + "\r\n"
        return Client(self, login, connection)


class Client:
    def __init__(self, server: Herald, login: str, connection: Connection) -> None:
        self.server, self.login, self.cookie, self.api = server, login, server.cookies[login], connection
        self.addresses: dict[str, str] = {}
        self.stream: Connection | None = None
        self.sending: Task[Response] | None = None

    def close(self) -> None:
        self.api.close()
        if self.stream:
            self.stream.close()

    def get(self, path: str) -> Any:
        return json.loads(accepted(self.api.request("GET", path, self.cookie)).body)

    def rooms(self) -> list[Any]:
        rooms: list[Any] = self.get("/v1/read?replies=false")["rooms"]
        self.addresses = {room.get("to") or room["with"]: f"to={room['group']}" if "to" in room else f"with={room['peer']}"
                          for room in rooms}
        return rooms

    def address(self, place: Place) -> str:
        if not self.addresses:
            self.rooms()
        return self.addresses[f"@{place.name}" if place.name else place.peer_of(self.login)]

    def search(self, search: Search) -> list[Line]:
        words = f'"{search.words}"' if " " in search.words else search.words
        filters = {"q": words, "by": search.author, "files": "true" * search.files}
        query, before = urllib.parse.urlencode({name: value for name, value in filters.items() if value}), ""
        found: list[Line] = []
        while True:
            page = self.get(f"/v1/messages?{query}&limit={RESULTS - len(found)}{before}")
            found += map(line_of, page["messages"])
            if len(found) == RESULTS or page["next"] is None:
                return found
            before = f"&before={page['next']}"

    def page(self, place: Place, before: str = "") -> tuple[list[Line], str]:
        page = self.get(f"/v1/messages?{self.address(place)}&limit={PAGE}&replies=false" + (before and f"&before={before}"))
        return list(map(line_of, page["messages"])), str(page["next"] or "")

    def subscribe(self, places: list[Place]) -> None:
        self.stream = self.server.connection()
        accepted(self.stream.request("GET", STREAM, self.cookie))
        finish(self.stream.next_event())

    def mentions(self, rooms: list[Any]) -> list[Any]:
        if not self.server.lists_unread:
            return [message for room in rooms for message in self.get(
                f"/v1/messages?to={room['group']}&after={room['read']}&limit=100&mentions=true&replies=false")["messages"]]
        found, after = list[Any](), 0
        while after is not None:
            page = self.get(f"/v1/messages?mentions=true&unread=rooms&limit=1000&after={after}")
            found, after = found + page["messages"], page["next"]
        return found

    def catch_up(self, places: list[Place]) -> dict[str, Unread]:
        rooms = [room for room in self.rooms() if room["unread"]]
        self.get("/v1/threads")
        mentions = self.mentions(rooms)
        return {room["to"].removeprefix("@"): (room["unread"], [line_of(one) for one in mentions if one["to"] == room["to"]])
                for room in rooms}

    def send(self, place: Place, text: str) -> None:
        key = f"urn:uuid:{uuid.uuid4()}"
        activity = {"@context": "https://www.w3.org/ns/activitystreams", "type": "Create", "id": key,
                    "actor": {"type": "Person", "name": self.login}, "published": time.strftime("%FT%T.000Z", time.gmtime()),
                    "object": {"type": "Note", "mediaType": "text/plain", "content": text}}
        headers = f"{self.cookie}Idempotency-Key: {key}\r\n"
        self.sending = self.api.request("POST", f"/v1/activities?{self.address(place)}", headers, activity)
        next(self.sending)

    def receive(self) -> Line:
        if self.sending and "id" not in json.loads(accepted(self.sending).body):
            raise Failed("Herald did not store a message")
        self.sending = None
        assert self.stream
        event: dict[str, str] = {}
        while event.get("event") != "room":
            event = finish(self.stream.next_event())
        return line_of(json.loads(event["data"]))
