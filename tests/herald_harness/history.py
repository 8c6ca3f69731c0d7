"""Clients of a cluster that write down what they ask and are told, a line each request, as tests/sim/cluster/history.h has it:
its program judges whether every promise was kept.

    history = History(file) ──► Caller(cluster, name, history, token), some of them ──► stop() ──► history.close(roll)"""

import collections
import contextlib
import http.client
import itertools
import json
import random
import subprocess
import threading
import time

from .clock import Deadline
from .server import binary

CREATED, DELETED = 1, 3  # kinds of changes (wire/change.h)
FILE_MOST = 900_000      # bytes that its program reads at once, and some to spare
SHARED = 6               # so many turns of a caller ask for the same login, which others want, too

Told = collections.namedtuple("Told", "client began ended act login value")
Answer = collections.namedtuple("Answer", "status body began ended")


def now():
    return time.monotonic_ns() // 1000


def plain(uuid):
    """As it lies on the disk."""
    return uuid.replace("-", "")


class History:
    def __init__(self, file):
        self.file = file
        self.told = []

    def note(self, client, answer, act, login, value="-"):
        self.told.append(Told(client, answer.began, answer.ended, act, login, value))

    def close(self, roll):
        """With the clock of each change, as the roll has it now; and judged."""
        clocks = {(row[1], row[3].hex()): row[0] for row in roll["changes"] if row[1] in (CREATED, DELETED)}
        lines = []
        for one in self.told:
            clock = clocks.get(({"make": CREATED, "free": DELETED}.get(one.act), one.value), "-")
            lines.append((one.login, f"{one.client} {one.began} {one.ended} {one.act} {one.login} {one.value} {clock}\n"))
        judge = binary().parent / "tests" / "sim" / "history"
        done = subprocess.run([judge, *self.write(lines)], capture_output=True, text=True, check=False)
        assert done.returncode == 0, done.stdout + done.stderr

    def write(self, lines):
        """The files. Each has all that was told of its logins, and those that were wanted at one time are in one file."""
        sizes, places, size = collections.Counter(), {}, 0
        for login, line in lines:
            sizes[login] += len(line)
        for login, more in sizes.items():
            size += more
            places[login] = self.file.with_suffix(f".{size // FILE_MOST}")
        for place in set(places.values()):
            place.write_text("".join(line for login, line in lines if places[login] == place), encoding="utf-8")
        return sorted(set(places.values()))


class Caller(threading.Thread):
    """Makes accounts, some under logins that others want, too, and deletes a part of these; and looks them up at any member,
    by each of the promises. One request after the other, each until it is answered."""

    def __init__(self, cluster, name, history, token):
        super().__init__(daemon=True)
        self.cluster, self.name, self.history, self.token = cluster, name, history, token
        self.accounts, self.answers = {}, 0  # login: uuid, of those that are still there
        self.over, self.wrong = threading.Event(), None
        self.dice, self.clock = random.Random(name), None

    def run(self):
        try:
            for number in itertools.count():
                if self.over.is_set():
                    return
                self.turn(number)
        except Exception as error:  # whatever it is, whoever stops it says so
            self.wrong = repr(error)

    def turn(self, number):
        logins = [f"{self.name}-{number}", f"shared-{number // SHARED}"]
        self.make(logins[0])
        if self.make(logins[1]) and self.dice.random() < 0.7:
            self.free(logins[1])
        for login in (*logins, self.history.told[-1].login):  # the last one is what somebody has just been told
            self.look(login)

    def make(self, login):
        """Whether it was free."""
        answer = self.ask("POST", "/v1/identities", {"login": login}, key=f"{self.name} makes {login}, request {self.answers}")
        assert answer.status in (201, 409), f"{login}: {answer}"
        if answer.status == 409:
            self.history.note(self.name, answer, "taken", login)
            return False
        self.accounts[login] = answer.body["uuid"]
        self.history.note(self.name, answer, "make", login, plain(answer.body["uuid"]))
        return True

    def free(self, login):
        uuid = self.accounts.pop(login)
        answer = self.ask("DELETE", f"/v1/identities/{uuid}", key=f"{self.name} deletes {uuid}, once and for all")
        assert answer.status == 204, f"{login}: {answer}"
        self.history.note(self.name, answer, "free", login, plain(uuid))

    def look(self, login):
        """Once: nobody is promised an answer. The latest is not found by a clock."""
        promise = self.dice.choice(("local", "causal", "linearizable", "linearizable"))
        clock = {"Herald-Clock": self.clock} if self.clock and promise != "linearizable" else {}
        answer = self.try_once("GET", f"/v1/identities?login={login}", None, {"Herald-Consistency": promise, **clock})
        if answer and answer.status in (200, 404):
            self.history.note(self.name, answer, promise, login, plain(answer.body["uuid"]) if answer.status == 200 else "-")

    def ask(self, method, path, body=None, key=""):
        """The same request, at any member, until it is known what has become of it."""
        deadline, began = Deadline(60), now()
        while True:
            assert not deadline.passed(), f"{method} {path} {body}: no answer within a minute"
            answer = self.try_once(method, path, body, {"Idempotency-Key": key, "Authorization": f"Bearer {self.token}"})
            if answer and answer.status != 503:
                return answer._replace(began=began)

    def try_once(self, method, path, body, headers):
        """None: there was no answer."""
        server = self.cluster.random_node(self.dice)
        began = now()
        with contextlib.suppress(OSError, ValueError, http.client.HTTPException):
            connection = http.client.HTTPConnection(server.host, server.http_port, timeout=7)
            with contextlib.closing(connection):
                connection.request(method, path, json.dumps(body) if body else None,
                                   {"Content-Type": "application/json", **headers})
                answer = connection.getresponse()
                text = answer.read()
            if answer.status < 500:
                self.clock = answer.getheader("Herald-Clock") or self.clock
                self.answers += 1
            return Answer(answer.status, json.loads(text) if text else None, began, now())
        return None

    def stop(self):
        self.over.set()
        self.join(90)
        assert not self.is_alive() and self.wrong is None, self.wrong
        return self.accounts
