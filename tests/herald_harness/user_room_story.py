"""The story of message_story.py, and beside it an open and a private user room with reactions, typing, webhooks and push.

    ann moderates; bob publishes to both rooms ────────────┐
    stay is a member throughout; guest comes and goes ─────┼──► Record (user_room_record.py)
    outsider is never a member; each room has a webhook ───┘

stay, guest and outsider each subscribe over SSE, a WebSocket and TCP, and have a phone that every message mentions.
guest and outsider also try every read at every node."""

import base64
import contextlib
import functools
import http.client
import itertools
import json
import math
import random
import time
from collections.abc import Iterator
from typing import Any

from .clock import eventually
from .cluster import Cluster, ask
from .http import control
from .message_story import ATTEMPT_SECONDS, PACE_SECONDS, Lines, Membership, Sent, Story
from .names import new_id, new_secret
from .push import PushService
from .receiver import Receiver
from .room_requests import history, path_of, request, settled
from .rooms import Person
from .server import Server
from .sse import Reader
from .user_room_record import EMOJI, OPEN, PRIVATE, TRANSPORTS, Record, Sighting
from .websocket import TEXT, WebSocket

WATCHERS = ("stay", "guest", "outsider")
QUERY = "?rooms=all&events=updated,typing,presence,members&heartbeat=1&since="
Event = tuple[str, Any, str]  # its name, its data, and the cursor after it or an empty string


def _authorization(person: Person) -> str:
    return "Basic " + base64.b64encode(f"{person.login}:{person.secret}".encode()).decode()


def _note(text: str) -> Any:
    return {"type": "Note", "content": f"{text} needle @all " + " ".join(f"@{login}" for login in WATCHERS)}


def _sse_events(server: Server, person: Person, cursor: str) -> Iterator[Event]:
    with contextlib.closing(Reader(server, QUERY + cursor, Authorization=_authorization(person))) as reader:
        yield "start", None, reader.begun().place if not cursor else ""
        while event := reader.event():
            yield *event, reader.place


def _event_of_line(line: Any) -> Event:
    name = next((name for name in ("updated", "typing") if name in line), "")
    kind = name or ("edited" if "edited" in line else "room" if line.get("command") == "ROOM_BROADCAST" else "other")
    return kind, line.get(name, line), line.get("cursor", "")


def _tcp_events(server: Server, person: Person, cursor: str) -> Iterator[Event]:
    with Lines(server, person, cursor or None, rooms="all") as lines:
        lines.log_in()
        while True:
            yield _event_of_line(lines.receive())


def _websocket_events(server: Server, person: Person, cursor: str) -> Iterator[Event]:
    # The WebSocket of the harness reports the end of its connection as a failed assertion.
    with contextlib.suppress(AssertionError, IndexError), \
            contextlib.closing(WebSocket(server, QUERY + cursor, Authorization=_authorization(person))) as socket:
        while socket.status == 101:
            opcode, payload = socket.frame()
            yield _event_of_line(json.loads(payload) if opcode == TEXT else {})


EVENTS = {"sse": _sse_events, "websocket": _websocket_events, "tcp": _tcp_events}


class UserRoomStory(Story):
    def __init__(self, cluster: Cluster, dice: random.Random, receiver: Receiver, service: PushService) -> None:
        super().__init__(cluster, dice)
        self.record, self.receiver = Record(), receiver
        self.departures = 0
        for room in (OPEN, PRIVATE):
            body = {"name": room, "private": room == PRIVATE}
            self.record.rooms[room] = self._insist(self.school["ann"], "POST", "/v1/rooms", body)["uuid"]
            for login in ("bob", "stay"):
                self._add(self.school["ann"], self.school[login], room)
        # Only an admin who is a member can add a private room's webhook.
        assert control(self.school.server, command="admin_add", login="stay")["ok"]
        self.await_caught_up(self.school.server)
        for room, uuid in self.record.rooms.items():
            body = {"name": room, "url": receiver.url(f"/{room}"), "to": uuid}
            assert settled(self.school.server, self.school["stay"], "POST", "/v1/webhooks", body, new_id())[0] == 201
        self.phones = {login: service.subscribe(self.school.server, self.school[login].user) for login in WATCHERS}
        cluster.await_all_on()
        self.positions = {(login, transport): "" for login in WATCHERS for transport in TRANSPORTS}
        self.subscribers += [self._start(functools.partial(self._watch, transport), login) for login, transport in self.positions]
        self._await(lambda: all(self.positions.values()), "the subscribers to user rooms have cursors")
        self.publishers.append(self._start(self._publish_to_rooms, "bob"))

    def _await(self, condition: Any, what: str) -> None:
        eventually(lambda: self.problems or condition(), what, 60)
        assert not self.problems, self.problems

    def _insist(self, person: Person, method: str, path: str, body: Any = None, dice: random.Random | None = None) -> Any:
        """Repeats a write at random nodes until one has accepted it."""
        key, uncertain = new_id(), False
        for server in self._nodes(dice or random.Random(len(self.sent))):
            status, response = request(server, person, method, path, body, key, ATTEMPT_SECONDS)
            if status < 300 or (status == 404 and uncertain and method == "DELETE"):
                return response
            assert status == 503, f"{method} {path} returns {status} {response} to {person.login}"
            uncertain = True
        return None

    # --- in the background ------------------------------------------------------------------------------------

    def _publish_to_rooms(self, person: Person, dice: random.Random) -> None:
        for number, room in enumerate(itertools.cycle((OPEN, PRIVATE))):
            if self.pausing.wait(2 * PACE_SECONDS):
                return
            text = f"{room}-{number}"
            sent = self.record.sent[text] = Sent(time.monotonic(), 0)
            if receipt := self._insist(person, "POST", f"/v1/activities?to=@{room}", _note(text), dice):
                sent.id, sent.acknowledged = receipt["id"], time.monotonic()

    def _watch(self, transport: str, person: Person, dice: random.Random) -> None:
        """Moves to another node when the connection fails, and now and then without a reason."""
        events, key = EVENTS[transport], (person.login, transport)
        for server in self._nodes(dice, math.inf):
            with contextlib.suppress(OSError, http.client.HTTPException):
                for name, data, cursor in itertools.islice(events(server, person, self.positions[key]), dice.randrange(50, 400)):
                    self.record.sightings.append(Sighting(person.login, f"{transport} {name}", data, time.monotonic()))
                    self.positions[key] = cursor or self.positions[key]
                    if self.closing.is_set():
                        return

    # --- memberships ------------------------------------------------------------------------------------------

    def _member_path(self, person: Person, room: str) -> str:
        return f"/v1/rooms/{self.record.rooms[room]}/members/{person.uuid}"

    def _add(self, actor: Person, person: Person, room: str) -> None:
        period = Membership(time.monotonic())
        self.record.periods.setdefault((person.login, room), []).append(period)
        self._insist(actor, "PUT", self._member_path(person, room))
        period.added = time.monotonic()

    def _guest_comes(self) -> None:
        """guest joins the open room alone, unless ann has removed them from it."""
        ann, guest = self.school["ann"], self.school["guest"]
        was_removed = self.departures > 0 and self.departures % 2 == 0
        self._add(ann if was_removed else guest, guest, OPEN)
        self._add(ann, guest, PRIVATE)

    def _guest_goes(self) -> None:
        """guest leaves one room and ann removes them from the other. The rooms take turns."""
        ann, guest = self.school["ann"], self.school["guest"]
        for room, actor in zip((OPEN, PRIVATE), (ann, guest) if self.departures % 2 else (guest, ann)):
            self._insist(actor, "DELETE", self._member_path(guest, room))
            self.record.periods["guest", room][-1].removed = time.monotonic()
        self.departures += 1

    def _members(self) -> list[str]:
        periods = self.record.periods.get(("guest", OPEN))
        return ["stay", "guest"] if periods and periods[-1].removed == math.inf else ["stay"]

    # --- what happens in each round ---------------------------------------------------------------------------

    def _members_got(self, event: str, room: str, **fields: Any) -> bool:
        wanted = (fields | {"group": self.record.rooms[room]}).items()
        return all(any(wanted <= data.items() for data in self.record.events(login, f"{transport} {event}"))
                   for login in self._members() for transport, events in TRANSPORTS.items() if event in events)

    def _acknowledged_in(self, room: str, since: float = -math.inf) -> list[int]:
        return [sent.id for text, sent in list(self.record.sent.items())
                if sent.id and sent.began > since and text.startswith(room)]

    def _await_new_message(self, room: str) -> int:
        now = time.monotonic()
        self._await(lambda: self._acknowledged_in(room, now), f"a message to @{room} is acknowledged")
        message = self._acknowledged_in(room, now)[0]
        self._await(lambda: self._members_got("room", room, id=message), f"lost: the members receive {message} in @{room}")
        return message

    def _edit(self, room: str, message: int) -> None:
        text = next(text for text, sent in list(self.record.sent.items()) if sent.id == message)
        activity = _note(text) | {"summary": "edited"}
        self.record.edits[message] = time.monotonic()
        self._insist(self.school["bob"], "PUT", path_of(["log.rooms", message]), activity)
        self._await(lambda: self._members_got("edited", room, activity=activity | {"authenticated_user": "bob"}),
                    f"lost: the members learn of an edit in @{room}")

    def _collect_pushes(self) -> None:
        for login, phone in self.phones.items():
            for one in phone.requests()[len(self.record.events(login, "push")):]:
                self.record.sightings.append(Sighting(login, "push", json.loads(phone.decrypt(one)), one.at))

    def _got_push(self, login: str, room: str, message: int = 0) -> bool:
        """Returns whether the user has got a push for the room's `message`, or for a later one."""
        self._collect_pushes()
        return any(push["tag"] == f"room={self.record.rooms[room]}" and push["id"] >= message
                   for push in self.record.events(login, "push"))

    def _react(self, room: str) -> None:
        """Chooses among all messages, so that some reactions concern a message that a former member has seen."""
        message = self.dice.choice([one for one in self._acknowledged_in(room) if one not in self.record.reactions])
        self.record.reactions[message] = time.monotonic()
        self._insist(self.school["ann"], "PUT", f"{path_of(['log.rooms', message])}/reactions/%F0%9F%91%8D")
        self._await(lambda: self._members_got("updated", room, id=message), f"lost: the members learn of a reaction in @{room}")

    def _type(self) -> None:
        """A typing event has no ID, so each round has its own typist. The event is not replayed, so the typist keeps typing."""
        login, secret = f"typist{len(self.record.typists)}", new_secret()
        self.school.server = server = self.dice.choice(self.cluster.living())
        typist = Person(login, secret, self.school.ask("POST", "/v1/identities", {"login": login, "password": secret})["uuid"])
        for room in self.record.rooms:
            self._add(self.school["ann"], typist, room)
        self.await_caught_up(server)
        self.record.typists[typist.uuid] = time.monotonic()

        def arrived(room: str) -> bool:
            status, response = request(server, typist, "POST", f"/v1/typing?to=@{room}")
            assert status in (204, 503), response
            return self._members_got("typing", room, author=typist.uuid)
        for room in self.record.rooms:
            self._await(functools.partial(arrived, room), f"the members see that {login} is typing in @{room}")

    def _read_everything(self, server: Server, person: Person) -> None:
        reads = [("history", "/v1/messages?limit=20"), ("search", "/v1/messages?limit=6&q=needle"), ("read", "/v1/read"),
                 ("rooms", "/v1/rooms")]
        for room, uuid in self.record.rooms.items():
            reads += [("history", f"/v1/messages?limit=2&to={uuid}"), ("search", f"/v1/messages?limit=2&q=needle&to=@{room}"),
                      ("read", f"/v1/read?to={uuid}"), ("rooms", f"/v1/rooms/{uuid}")]
        reads.append(("members", f"/v1/rooms/{self.record.rooms[PRIVATE]}/members"))
        headers = {"Authorization": _authorization(person), "Herald-Consistency": "linearizable"}

        def answered(channel: str, path: str) -> bool:
            requested = time.monotonic()
            status, response = ask(server, "GET", path, None, headers)
            assert status in (200, 404, 503), f"GET {path} returns {status} {response}"
            if status == 200:
                response |= {"of": path} if channel == "members" else {}  # The list does not name its room.
                self.record.sightings.append(Sighting(person.login, channel, response, time.monotonic(), requested))
            return status != 503
        for channel, path in reads:
            self._await(functools.partial(answered, channel, path), f"GET {path} is answered")

    def carry_on(self) -> None:
        """Also lets guest come or go, and then uses every channel."""
        super().carry_on()
        if "guest" in self._members():
            self._guest_goes()
        else:
            self._guest_comes()
        for room in self.record.rooms:
            self._edit(room, self._await_new_message(room))
            self._react(room)
        self._type()
        for room in self.record.rooms:  # A push takes five seconds, so only guest's first visit waits for one.
            self._await(functools.partial(self._got_push, "guest", room), f"guest gets a push for @{room}")
        for server in self.cluster.living():
            for login in ("guest", "outsider"):
                self._read_everything(server, self.school[login])

    # --- checking ---------------------------------------------------------------------------------------------

    def _check_user_room_history(self, server: Server) -> None:
        self.await_caught_up(server)
        for room, uuid in self.record.rooms.items():
            messages = history(server, self.school["stay"], f"to={uuid}")
            assert [one["id"] for one in messages] == self.record.ids(room), f"lost: the history of @{room} differs"
            reacted = {one["id"]: [(each["emoji"], each["count"]) for each in one["reactions"]]
                       for one in messages if "reactions" in one}
            assert reacted == {one: [(EMOJI, 1)] for one in self.record.ids(room) if one in self.record.reactions}, \
                f"lost: the reactions in @{room} are {reacted}"

    def _receiver_has(self, room: str, message: int) -> bool:
        self.record.deliveries[room] = [(one.headers["webhook-id"], one.json) for one in self.receiver.sent_to(f"/{room}")]
        return message in self.record.delivered(room)

    def check(self) -> None:
        super().check()
        for server in self.cluster.living():
            self._check_user_room_history(server)
        for room in self.record.rooms:
            last = self.record.ids(room)[-1]
            self._await(functools.partial(self._receiver_has, room, last), f"lost: the receiver of @{room} gets the last message")
            self._await(functools.partial(self._got_push, "stay", room, last), f"lost: stay gets the last push for @{room}")
        self.record.check()

    def pause(self) -> None:
        super().pause()
        for room in self.record.rooms:
            self._await(functools.partial(self._members_got, "room", room, id=self.record.ids(room)[-1]),
                        f"lost: the members receive the last message in @{room}")
