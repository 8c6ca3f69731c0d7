"""Users publish to a stored room and subscribe to it at random nodes, while a test damages the cluster.

    ann and bob publish over HTTP; cat publishes bursts over TCP ─┐
    stay is a member throughout; guest joins and leaves ──────────┼──► a record of events ──► Story.check
    outsider is never a member ───────────────────────────────────┘

Every client retries at another node until it gets an answer. The record has the time before each request and after
its answer, so the checker demands only what the order of those times proves."""

import contextlib
import itertools
import json
import math
import random
import socket
import threading
import time
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from typing import Any

from .clock import Deadline, eventually
from .cluster import Cluster, ask
from .room_requests import history, path_of, request
from .rooms import TABS, Person, School
from .server import Server

ROOM = "team"
ATTEMPT_SECONDS = 2  # A client gives up on a partitioned node after this long.
PACE_SECONDS = 0.03  # Clients pause between requests, which keeps the story cheap.
BURST = 5


@dataclass
class Sent:
    """One message. A time is infinite until its event has happened."""

    began: float
    floor: int  # the highest ID that had been acknowledged to anyone at `began`
    acknowledged: float = math.inf
    id: int = 0
    deleting: float = math.inf
    deleted: float = math.inf


@dataclass
class Membership:
    """One period in which guest is a member."""

    adding: float
    added: float = math.inf
    removed: float = math.inf


class Lines:
    """A logged-in TCP connection. Every failure raises OSError."""

    def __init__(self, server: Server, person: Person, since: str | None = None, **fields: str) -> None:
        self.sock = socket.create_connection((server.host, server.port), ATTEMPT_SECONDS)
        self.file = self.sock.makefile("rb")
        login = {"command": "LOGIN", "username": person.login, "secret": person.secret, "since": since} | fields
        self.login = json.dumps(login).encode() + TABS

    def __enter__(self) -> "Lines":
        return self

    def __exit__(self, *_: Any) -> None:
        self.file.close()
        self.sock.close()

    def log_in(self) -> None:
        self.sock.sendall(self.login)
        if self.receive()["command"] != "LOGIN_SUCCESS":
            raise OSError("the node refused the login")

    def receive(self) -> Any:
        while (line := self.file.readline()).endswith(b"\n"):
            if not line.strip():
                continue
            message = json.loads(line)
            if message["command"] != "REDIRECT":
                return message
        raise OSError("the connection has ended")


class Story:
    def __init__(self, cluster: Cluster, dice: random.Random) -> None:
        self.cluster, self.dice = cluster, dice
        self.school = School(cluster.living()[0], {ROOM: ["ann", "bob", "cat", "stay"], "other": ["outsider"]}, "guest")
        cluster.await_same()
        self.sent: dict[str, Sent] = {}
        self.highest = 0
        self.memberships: list[Membership] = []
        self.received: dict[str, list[Any]] = {"stay": [], "guest": [], "outsider": []}
        self.cursors: dict[str, str | None] = dict.fromkeys(self.received)
        self.restores = 0
        self.problems: list[str] = []
        self.lock = threading.Lock()
        self.closing, self.pausing = threading.Event(), threading.Event()
        self.subscribers = [self._start(self._subscribe, login) for login in self.received]
        eventually(lambda: all(self.cursors.values()), "the subscribers have cursors")
        self.publishers: list[threading.Thread] = []
        self.resume()

    def _start(self, work: Callable[[Person, random.Random], None], login: str) -> threading.Thread:
        dice = random.Random(self.dice.random())

        def run() -> None:
            try:
                work(self.school[login], dice)
            except Exception as error:  # The test's own thread reports it.
                self.problems.append(f"{login}: {error!r}")
        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        return thread

    def _nodes(self, dice: random.Random, seconds: float = 120) -> Iterator[Server]:
        """Yields a random running node for each attempt of a request."""
        deadline = Deadline(seconds)
        while not self.closing.wait(PACE_SECONDS):
            assert not deadline.passed(), f"no node has answered for {seconds} s"
            if living := self.cluster.living():
                yield dice.choice(living)

    # --- publishing -------------------------------------------------------------------------------------------

    def _begin(self, text: str) -> str:
        with self.lock:
            self.sent[text] = Sent(time.monotonic(), self.highest)
        return text

    def _acknowledge(self, text: str, number: int) -> None:
        with self.lock:
            sent = self.sent[text]
            assert sent.id in (0, number), f"doubled: {text} was acknowledged as {sent.id} and as {number}"
            sent.id, sent.acknowledged = number, min(sent.acknowledged, time.monotonic())
            self.highest = max(self.highest, number)

    def _post(self, person: Person, dice: random.Random, text: str) -> None:
        for server in self._nodes(dice):
            status, answer = request(server, person, "POST", f"/v1/activities?to={ROOM}", {"text": text}, text, ATTEMPT_SECONDS)
            assert status in (202, 503), f"{text}: {status} {answer}"
            if status == 202:
                self._acknowledge(text, answer["id"])
                return

    def _texts(self, person: Person) -> Iterator[str]:
        return (f"{person.login}-{number}" for number in itertools.count(len(self.sent)))

    def _publish_over_http(self, person: Person, dice: random.Random) -> None:
        texts = self._texts(person)
        while not self.pausing.is_set():
            text = self._begin(next(texts))
            self._post(person, dice, text)
            if dice.random() < 0.2:  # The client behaves as if the acknowledgement had been lost.
                self._post(person, dice, text)

    def _send_burst(self, lines: Lines, burst: list[str]) -> None:
        lines.sock.sendall(b"".join(
            json.dumps({"command": "ROOM_MESSAGE", "to": ROOM, "key": text, "activity": {"text": text}}).encode() + b"\n"
            for text in burst))
        waiting = set(burst)
        while waiting:
            line = lines.receive()
            if "refused" in line:
                assert line["code"] in ("storage_unavailable", "outcome_unknown"), line
                raise OSError(line["refused"])
            if "stored" in line and line["command"] == "HERALD":
                self._acknowledge(line["key"], line["stored"])
                waiting.remove(line["key"])

    def _publish_over_tcp(self, person: Person, dice: random.Random) -> None:
        """After a failure the client sends the whole burst again, and the order within that burst is not checked."""
        texts = self._texts(person)
        while not self.pausing.wait(2 * PACE_SECONDS):
            burst = [self._begin(next(texts)) for _ in range(BURST)]
            for attempt, server in enumerate(self._nodes(dice)):
                with contextlib.suppress(OSError), Lines(server, person) as lines:
                    lines.log_in()
                    self._send_burst(lines, burst)
                    ids = [self.sent[text].id for text in burst]
                    assert attempt > 0 or ids == sorted(ids), f"reordered: the burst {burst} has the IDs {ids}"
                    break

    def resume(self) -> None:
        self.pausing.clear()
        self.publishers = [self._start(self._publish_over_http, "ann"), self._start(self._publish_over_http, "bob"),
                           self._start(self._publish_over_tcp, "cat")]

    def pause(self) -> None:
        """Returns when every message has been acknowledged."""
        self.pausing.set()
        for thread in self.publishers:
            thread.join()
        assert not self.problems, self.problems

    def await_messages(self, count: int) -> None:
        wanted = len(self._acknowledged()) + count
        eventually(lambda: self.problems or len(self._acknowledged()) >= wanted, f"{count} more messages are acknowledged", 120)
        assert not self.problems, self.problems

    def _acknowledged(self) -> dict[str, Sent]:
        with self.lock:
            return {text: sent for text, sent in self.sent.items() if sent.id}

    # --- subscribing ------------------------------------------------------------------------------------------

    def _subscribe(self, person: Person, dice: random.Random) -> None:
        """Moves to another node when the connection fails or stays silent, and now and then without a reason."""
        for server in self._nodes(dice, math.inf):
            with contextlib.suppress(OSError), Lines(server, person, since=self.cursors[person.login]) as lines:
                lines.log_in()
                for _ in range(dice.randrange(20, 400)):
                    line = lines.receive()
                    self.received[person.login].append(line)
                    self.cursors[person.login] = line.get("cursor", self.cursors[person.login])
                    if self.closing.is_set():
                        return

    # --- what the admin does ----------------------------------------------------------------------------------

    def _as_admin(self, method: str, path: str, body: Any = None) -> None:
        """Without a key, a repeat of an uncertain request could be overtaken by the first attempt."""
        key = {} if path.startswith("/v1/activities") else {"Idempotency-Key": f"admin-{time.monotonic_ns()}"}
        uncertain = False
        for server in self._nodes(random.Random(len(self.sent))):
            status, answer = 503, None
            with contextlib.suppress(OSError, ValueError):
                status, answer = ask(server, method, path, body, {"Authorization": f"Bearer {self.school.token}"} | key,
                                     ATTEMPT_SECONDS)
            if status < 300 or (status == 404 and uncertain):
                return
            assert status in (500, 503), f"lost: {method} {path} returns {status} {answer}"
            uncertain = True

    def delete_one(self) -> None:
        recent = [sent for sent in self._acknowledged().values() if sent.deleting == math.inf][-40:]
        sent = recent[int(self.dice.random() * len(recent))]
        sent.deleting = time.monotonic()
        self._as_admin("DELETE", path_of(["log.rooms", sent.id]))
        sent.deleted = time.monotonic()

    def _guest_is_member(self) -> bool:
        return bool(self.memberships) and self.memberships[-1].removed == math.inf

    def toggle_guest(self) -> None:
        path = f"/v1/groups/{self.school.groups[ROOM]}/members/{self.school['guest'].uuid}"
        if self._guest_is_member():
            self._as_admin("DELETE", path)
            self.memberships[-1].removed = time.monotonic()
        else:
            self.memberships.append(Membership(time.monotonic()))
            self._as_admin("PUT", path, {})
            self.memberships[-1].added = time.monotonic()

    def carry_on(self) -> None:
        """Lets messages flow, deletes one and changes a membership. The cluster must have quorum."""
        self.await_messages(10)
        self.delete_one()
        self.toggle_guest()
        self.await_messages(10)

    # --- checking ---------------------------------------------------------------------------------------------

    def await_caught_up(self, server: Server) -> None:
        """Waits until the node has applied everything that was acknowledged before this call."""
        def read() -> bool:
            return ask(server, "GET", "/v1/identities?login=ann", None, {"Herald-Consistency": "linearizable"})[0] == 200
        eventually(read, "the node has caught up", 60)

    def check_restarted(self, server: Server, began: float) -> None:
        """The first history that a node returns after its start must already reflect all that preceded the start."""
        found = {message["activity"]["text"] for message in history(server, self.school["stay"])}
        for text, sent in self._acknowledged().items():
            assert sent.deleted > began or text not in found, f"came back: {text} at a restarted node"
            assert sent.acknowledged > began or sent.deleting < math.inf or text in found, f"lost: {text} at a restarted node"

    def _check_history(self, messages: list[Any]) -> None:
        found = [message["activity"]["text"] for message in messages]
        assert len(set(found)) == len(found), f"doubled: {[text for text in found if found.count(text) > 1]}"
        ids = {message["activity"]["text"]: message["id"] for message in messages}
        assert list(ids.values()) == sorted(ids.values()), "reordered: the history is not in the order of its IDs"
        assert ids.keys() <= self.sent.keys(), f"invented: {ids.keys() - self.sent.keys()}"
        for text, sent in self.sent.items():
            assert sent.id > sent.floor, f"reordered: {text} precedes a message that was acknowledged before it was sent"
            if sent.deleted < math.inf:
                assert text not in ids, f"came back: {text}"
            else:
                assert ids.get(text) == sent.id, f"lost: {text} was acknowledged as {sent.id}, and is {ids.get(text)}"

    def _broadcasts(self, login: str) -> list[Any]:
        return [line for line in self.received[login] if line["command"] == "ROOM_BROADCAST"]

    def _check_subscriber(self, login: str, periods: list[Membership]) -> None:
        ids = [line["id"] for line in self._broadcasts(login)]
        assert len(set(ids)) == len(ids), f"doubled: {login} received a message twice"
        assert ids == sorted(ids), f"reordered: {login} received messages out of order"
        gone = set()
        for line in self.received[login]:
            if "gone" in line:
                gone.add(line["gone"][1])
            if line["command"] != "ROOM_BROADCAST":
                continue
            sent = self.sent[line["activity"]["text"]]
            assert line["id"] == sent.id, f"doubled: {login} received {line}, which was acknowledged as {sent.id}"
            assert line["id"] not in gone, f"came back: {login} received {line} after its deletion"
            assert any(period.adding < sent.acknowledged and sent.began < period.removed for period in periods), \
                f"leaked: {login} received {line} without being a member"

    def _check_complete(self) -> None:
        """The permanent member has received every message, and the deletion of each one that it had received."""
        ids = {line["id"] for line in self._broadcasts("stay")}
        gone = {line["gone"][1] for line in self.received["stay"] if "gone" in line}
        for text, sent in self.sent.items():
            assert sent.id in ids or sent.deleted < math.inf, f"lost: the subscriber never received {text}"
            assert sent.id not in ids or sent.deleted == math.inf or sent.id in gone, f"came back: {text} at the subscriber"
        missed = sum(line.get("missed") == "rooms" for line in self.received["stay"])
        assert missed <= self.restores, f"the subscriber was told {missed} times that it had missed messages"

    def _check_newcomer(self, server: Server) -> None:
        found = {message["activity"]["text"] for message in history(server, self.school["guest"])}
        joined = self.memberships[-1]
        for text, sent in self.sent.items():
            assert text not in found or sent.acknowledged > joined.adding, f"leaked: guest reads {text} from before joining"
            assert text in found or sent.began < joined.added or sent.deleted < math.inf, f"lost: guest cannot read {text}"
        status, answer = request(server, self.school["outsider"], "GET", f"/v1/messages?to={ROOM}")
        assert status == 404, f"leaked: outsider reads {answer}"

    def check(self) -> None:
        """Ends the story. All nodes must be running and connected."""
        if not self._guest_is_member():
            self.toggle_guest()
        self.await_messages(5)
        self.pause()
        self._post(self.school["ann"], self.dice, self._begin("the end"))
        histories = []
        for server in self.cluster.living():
            self.await_caught_up(server)
            histories.append(history(server, self.school["stay"]))
            self._check_history(histories[-1])
            self._check_newcomer(server)
        assert all(one == histories[0] for one in histories), "the nodes return different histories"
        eventually(lambda: any(line["id"] == self.highest for line in self._broadcasts("stay")),
                   "lost: the subscriber receives the last message", 60)
        self.close()
        assert not self.problems, self.problems
        self._check_subscriber("stay", [Membership(-math.inf)])
        self._check_subscriber("guest", self.memberships)
        self._check_subscriber("outsider", [])
        self._check_complete()
        assert self._broadcasts("guest"), "guest never received a message, so the story proves too little"

    def close(self) -> None:
        self.pausing.set()
        self.closing.set()
        for thread in self.publishers + self.subscribers:
            thread.join()
