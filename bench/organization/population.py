"""Creates the data directory of an organization. Its content is seeded, and only General grows with the number of users."""

import contextlib
import dataclasses
import json
import os
import pathlib
import random
import re
import shutil
import uuid
from collections.abc import Iterable
from typing import Any

from organization.installation import Installation
from rooms.browsers import HEADERS, Connection, Response, Task, run_tasks
from shared.common import Failed
from shared.servers import CHEAP_HASH, CHEAP_SECRET, admin
from web.visits import GENERAL

from herald_harness.chat_files import png  # shared.servers has put the tests on the path.

GROUP_SIZES = (25, 25, 25, 25, 150)     # Each user is in one group of each of these sizes.
USER_ROOM_SIZES = (5, 10, 20, 25)
CONVERSATIONS = 8
ROOM_MESSAGES, GENERAL_MESSAGES = 10, 100
UNREAD = (0, 0, 3, 3, 3, 0, 0, 0, 3)    # unread messages in each of a user's groups and user rooms
FIRST_NAMES = "Ada Ben Carla David Emma Felix Gita Hana Ivan Julia Kofi Lena Maria Noah Omar Paula Ravi Sara Tom Yuki".split()
SYLLABLES = "ba den fi go ka ler lo mi ner ra ri sen so ta ton va".split()

Call = tuple[str, str, str, Any]        # a header line with the credential, the method, the path and the body


@dataclasses.dataclass
class User:
    login: str
    uuid: str
    online: bool
    rooms: list[str] = dataclasses.field(default_factory=list)
    peers: list[str] = dataclasses.field(default_factory=list)
    markers: list[int] = dataclasses.field(default_factory=list)    # the read marker of each room, and then of each conversation

    def identifiers(self) -> list[str]:
        """Returns a list in which each position has the same meaning for all users."""
        return [self.login, self.uuid, *self.rooms, *self.peers, *map(str, self.markers)]


def note(text: str) -> dict[str, Any]:
    return {"@context": "https://www.w3.org/ns/activitystreams", "type": "Create", "id": uuid.uuid4().urn,
            "object": {"type": "Note", "mediaType": "text/plain", "content": text}}


def send_all(server: Installation, calls: Iterable[Call], connections: int = 200) -> list[Response]:
    """Sends the requests over many connections, so that they share commits. Returns the responses in order."""
    pending, responses = list(enumerate(calls))[::-1], {}

    def work(number: int) -> Task[None]:
        with contextlib.closing(Connection()) as connection:
            yield from connection.connect(f"127.2.0.{number % 250 + 1}", server.http_port, None)
            while pending:
                index, (credential, method, path, body) = pending.pop()
                if isinstance(body, bytes):
                    head = f"{method} {path} HTTP/1.1\r\n{HEADERS}{credential}Content-Type: image/png\r\n"
                    response = yield from connection.exchange(f"{head}Content-Length: {len(body)}\r\n\r\n".encode() + body)
                else:
                    response = yield from connection.request(method, path, credential, body)
                if response.status >= 300:
                    raise Failed(f"{method} {path} returned {response.status}: {response.body.decode()}")
                responses[index] = response

    run_tasks(map(work, range(min(connections, len(pending)))), deadline=900)
    return [responses[index] for index in range(len(responses))]


class Builder:
    def __init__(self, server: Installation, size: int) -> None:
        self.server, self.random = server, random.Random(1)
        self.admin = f"Authorization: Bearer {admin(server)}\r\n"
        names = [(FIRST_NAMES[index % len(FIRST_NAMES)], "".join(self.random.choices(SYLLABLES, k=3))) for index in range(size)]
        online = set(self.random.sample(range(size), size * 2 // 5))
        accounts = [{"login": f"{last}{index:05}", "name": f"{first} {last.title()}", "password_hash": CHEAP_HASH}
                    for index, (first, last) in enumerate(names)]
        uuids = self.create("uuid", ((self.admin, "POST", "/v1/identities", account) for account in accounts))
        self.users = [User(account["login"], uuids[index], index in online) for index, account in enumerate(accounts)]
        sessions = send_all(server, (("", "POST", "/v1/sessions", {"login": user.login, "password": CHEAP_SECRET})
                                     for user in self.users))
        self.cookies = {user.uuid: f"Cookie: {re.findall(r'Set-Cookie: ([^;]*)', response.head)[0]}\r\n"
                        for user, response in zip(self.users, sessions)}

    def create(self, field: str, calls: Iterable[Call]) -> list[Any]:
        return [json.loads(response.body)[field] for response in send_all(self.server, calls)]

    def post(self, messages: Iterable[tuple[User, str]]) -> list[int]:
        return self.create("id", ((self.cookies[author.uuid], "POST", f"/v1/activities?{room}",
                                   note("The meeting has moved to the second floor.")) for author, room in messages))

    def add_rooms(self, position: int, size: int) -> None:
        """Divides the users into rooms of about this size."""
        shuffled, count = self.random.sample(self.users, len(self.users)), max(1, round(len(self.users) / size))
        teams = [shuffled[start::count] for start in range(count)]
        kind, body = ("group", {"moderator": False}) if position < len(GROUP_SIZES) else ("room", None)

        def credential(user: User) -> str:
            return self.admin if kind == "group" else self.cookies[user.uuid]

        rooms = self.create("uuid", ((credential(team[0]), "POST", f"/v1/{kind}s", {"name": f"{kind}{position}-{number:04}"})
                                     for number, team in enumerate(teams)))
        send_all(self.server, ((credential(user), "PUT", f"/v1/{kind}s/{room}/members/{user.uuid}", body)
                               for room, team in zip(rooms, teams) for user in team))
        rounds = [self.post((self.random.choice(team), f"to={room}") for room, team in zip(rooms, teams))
                  for _ in range(ROOM_MESSAGES)]
        for room, team, marker in zip(rooms, teams, rounds[-1 - UNREAD[position]]):
            for user in team:
                user.rooms.append(room)
                user.markers.append(marker)

    def add_conversations(self) -> None:
        for distance in range(1, CONVERSATIONS // 2 + 1):
            pairs = [(user, self.users[index - distance]) for index, user in enumerate(self.users)]
            self.post((first, f"with={second.uuid}") for first, second in pairs)
            replies = self.post((second, f"with={first.uuid}") for first, second in pairs)
            for pair, reply in zip(pairs, replies):
                for user, peer in (pair, pair[::-1]):
                    user.peers.append(peer.uuid)
                    user.markers.append(reply)

    def fill(self) -> None:
        avatar = png(64, 64, noisy_rows=40)
        send_all(self.server, ((self.admin, "PUT", f"/v1/identities/{user.uuid}/avatar", avatar) for user in self.users[::3]))
        for position, size in enumerate(GROUP_SIZES + USER_ROOM_SIZES):
            self.add_rooms(position, size)
        self.add_conversations()
        newest = max(self.post((user, f"to={GENERAL}") for user in self.random.choices(self.users, k=GENERAL_MESSAGES)))
        calls: list[Call] = []
        for user in self.users:
            rooms = [*(f"to={room}" for room in [GENERAL, *user.rooms]), *(f"with={peer}" for peer in user.peers)]
            calls += [(self.cookies[user.uuid], "PUT", f"/v1/read?{room}", {"id": marker})
                      for room, marker in zip(rooms, [newest, *user.markers]) if user.online]
        send_all(self.server, calls, 4000)  # The server stores read markers once a second.


def populate(program: os.PathLike[str], folder: pathlib.Path, size: int) -> list[User]:
    """Creates `folder`/data unless an earlier run has completed it, and returns its users."""
    listing = folder / "users.json"
    if not listing.exists():
        shutil.rmtree(folder, ignore_errors=True)
        folder.mkdir(parents=True)
        with contextlib.closing(Installation(program, folder / "data")) as server:
            server.start()
            builder = Builder(server, size)
            builder.fill()
        listing.write_text(json.dumps([vars(user) for user in builder.users]))
    return [User(**fields) for fields in json.loads(listing.read_text())]
