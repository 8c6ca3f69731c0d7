"""The events of scripts/bench organization.

An event happens at least twice. At first, Chromium's requests are recorded while the light clients only read their subscriptions.
Afterwards, all light clients send those requests, and the server is measured."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import shutil
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
import uuid
from collections.abc import Callable, Iterable
from typing import Any

from organization import forward_probe
from organization.installation import Installation
from organization.light_clients import Client, Clients
from organization.population import FIRST_NAMES, User, note
from organization.recorder import Recorder, Step
from rooms.browsers import Task, run_tasks
from shared.common import Failed, say
from shared.herald_api import Api, admin_api
from shared.servers import CHEAP_HASH, CHEAP_SECRET
from web.visits import GENERAL

from herald_harness.forward import Site  # shared.servers has put the tests on the path.
from herald_harness.openid import SAME_ORIGIN, Provider

ARRIVAL_SECONDS, IDLE_SECONDS, REACTION_SECONDS = 30, 60, 20
PAGES_PER_USED_PAGE = 10    # in the idle minute
PARTICIPANTS = 200      # users who disconnect or react
ARRIVING = 32           # simultaneous page loads; a slow server stretches the arrivals
BATCHES, BATCH = 7, 20  # replays of one page's action
REPEATS, SHORT_SECONDS = 5, 3   # A short event is repeated, because its CPU time varies.
EMOJI, LAST_EMOJI = "👍🎉👏😀🙏", "🚀"
TYPING = "POST /v1/typing"  # Release 0.2.0 sends it to the whole room for any text, so it is not part of the search.
QUIET_SECONDS = 1.2     # The server can hold back an event for up to a second,
PRESENCE_SECONDS = 5.6  # and a change of presence or a request to reload for up to 5.5 s.
DELIVERY_SECONDS = 60.0
DEADLINE = 1800.0

Result = dict[str, Any]


def medians(results: list[Result]) -> Result:
    """The longest wait is the longest of all runs."""
    return {name: (max if name == "wait" else statistics.median)(result[name] for result in results)
            for name in ("cpu", "bytes", "requests", "seconds", "wait") if name in results[0]}


@dataclasses.dataclass
class Occurrence:
    # It starts the event, and may return tasks that continue it.
    cause: Callable[[], Iterable[Task[None]] | None]
    subject: str = ""       # the ID that differs between the recording and the replay
    evidence: str = ""      # a pattern that every subscription must receive
    check: Callable[[], object] = lambda: None  # It runs afterwards, and is not measured.
    audience: list[Client] | None = None        # If it is set, only these clients must receive the pattern.
    linger: float = QUIET_SECONDS


class Organization:
    """A running server on a copy of `data`, with its browser and light clients. `pace` scales the durations of the events."""

    def __init__(self, stack: contextlib.ExitStack, driver: Any, program: os.PathLike[str], data: pathlib.Path,
                 users: list[User], pace: float) -> None:
        folder = pathlib.Path(stack.enter_context(tempfile.TemporaryDirectory(dir=data.parent)))
        self.server = stack.enter_context(contextlib.closing(Installation(program, shutil.copytree(data, folder / "data"))))
        self.server.start()
        self.server.restart()   # The first start may have migrated the database, which must not count towards the memory.
        self.admin = stack.enter_context(admin_api(self.server))
        self.user, *others = (user for user in users if user.online)
        # Few users share a room with a given user, so the recorded user must not either.
        self.offline = sorted((user for user in users if not user.online),
                              key=lambda user: -len({user.uuid, *user.rooms} & {*self.user.peers, *self.user.rooms}))
        self.author = stack.enter_context(contextlib.closing(Api(self.server.http, {"Host": "herald", **SAME_ORIGIN})))
        self.author.send("POST", "/v1/sessions", {"login": self.offline.pop().login, "password": CHEAP_SECRET})
        self.pace = pace
        self.clients = stack.enter_context(contextlib.closing(Clients(self.server.http_port, others, self.user)))
        self.participants = self.clients.random.sample(self.clients.all, min(PARTICIPANTS, len(others) // 2))
        self.page = Recorder(stack, driver, self.server.http, self.user.login)
        self.window = self.page.window
        steps = self.page.capture(self.page.visit)
        self.subscription = [step for step in steps if step.is_stream][-1:]
        sign_in = [step for step in steps if step.line == "POST /v1/sessions"]
        self.run((self.clients.replay(client, sign_in) for client in self.clients.all), ARRIVING)
        self.connect()

    def run(self, tasks: Iterable[Task[None]], concurrency: int = 1 << 30, linger: float = 0) -> None:
        """Runs the tasks, and waits for `linger` seconds, for the expected event, and for a pause in the events."""
        run_tasks(tasks, concurrency, DEADLINE)
        time.sleep(linger)
        ended = time.monotonic()
        while self.clients.unreached or time.monotonic() - self.clients.last_event < min(linger, QUIET_SECONDS):
            if time.monotonic() - ended > DELIVERY_SECONDS:
                missing = len(self.clients.unreached)
                raise Failed(f"{missing} clients did not receive {self.clients.expected.pattern.decode()}" if missing
                             else "the server does not stop sending events")
            time.sleep(0.02)

    def connect(self) -> None:
        self.run((self.clients.replay(client, self.subscription) for client in self.clients.all if not client.stream),
                 ARRIVING, PRESENCE_SECONDS)
        self.await_postponed_events()

    def await_postponed_events(self) -> None:
        """After a burst of presence changes, a second request to reload can follow the first."""
        time.sleep(max(0, self.clients.last_reload + PRESENCE_SECONDS - time.monotonic()))

    def check_online(self, absent: Iterable[Client] = ()) -> None:
        online, after = set[str](), ""
        while True:
            page = self.author.get(f"/v1/groups/{GENERAL}/members?online=true&limit=1000{after}")
            online.update(member["uuid"] for member in page["members"])
            if not page["next"]:
                break
            after = f"&after={urllib.parse.quote(str(page['next']))}"
        expected = {self.user.uuid, *(client.user.uuid for client in set(self.clients.all).difference(absent))}
        if online != expected:
            raise Failed(f"{len(online)} users are online instead of {len(expected)}")

    def measure(self, steps: list[Step], work: Callable[[], object], clients: list[Client] | None = None) -> Result:
        def totals() -> dict[str, float]:
            return {"cpu": self.server.cpu(), "seconds": time.monotonic(), "requests": self.clients.requests,
                    "retries": self.clients.retries,
                    "bytes": sum(client.response_bytes + client.stream_bytes for client in clients or self.clients.all)}

        if clients is None:
            say(f"  replaying {len(steps)} requests")
        before, first = totals(), len(self.page.relay.requests)
        work()
        return {name: value - before[name] for name, value in totals().items()} | {
            "memory": self.server.peak_memory(), "clients": len(self.clients.all),
            "recorded": [f"+{step.pause:.2f} s {step.status} {step.line}" for step in steps],
            "browser_meanwhile": [request.path for request in self.page.relay.requests[first:]]}

    # --- one page ---

    def one_page(self, steps: list[Step]) -> Result:
        """Returns the cost for one client, as the median of several batches of different clients."""
        batches = []
        say(f"  replaying {len(steps)} requests {BATCHES * BATCH} times")
        for _ in range(BATCHES):
            chosen = self.clients.random.sample(self.clients.all, BATCH)
            tasks = [self.clients.replay(client, steps) for client in chosen]
            linger = 0.1 if any(step.is_stream for step in steps) else 0
            batches.append(self.measure(steps, lambda: self.run(tasks, 1, linger), chosen))
        return batches[-1] | {name: value / BATCH for name, value in medians(batches).items()}

    def load(self) -> Result:
        self.page.capture(self.page.visit)  # This fills the cache with the avatars of the users who are now online.
        return self.one_page(self.page.record(self.page.visit))

    def switch(self) -> Result:
        def there_and_back() -> None:
            for room in (self.user.rooms[0], GENERAL):
                self.window.click(f'a[href$="room={room}"]')
                self.window.find(f'a[href$="room={room}"][aria-current]')
                self.page.settle()
                self.window.find(".member-list .member")

        there_and_back()
        return self.one_page(self.page.record(there_and_back))

    def mention(self) -> Result:
        name = FIRST_NAMES[12]

        def search() -> None:
            self.window.click(".composer textarea")
            for key in f"@{name[:3].lower()}":
                self.window.keys(key)
                self.page.settle(0.2)
            self.window.wait("document.querySelector('.suggestions:not([hidden])').innerText.includes(a[0])", name)
            self.window.keys("Control+a", "Backspace")

        search()
        self.page.visit()   # The avatars stay in the cache, but the page forgets the results.
        # The cache counts as warm, but the first search can end before all avatars of its results have loaded.
        return self.one_page([step for step in self.page.record(search)
                              if not step.line.startswith(TYPING) and not ("/avatar" in step.line and step.status == 200)])

    # --- everybody ---

    def arrival(self) -> Result:
        def sign_in() -> None:
            self.window.go("about:blank")
            self.window.tell("Network.clearBrowserCookies")
            self.page.visit()

        self.page.capture(self.page.visit)
        steps = self.page.record(sign_in)
        for client in self.clients.all:
            self.clients.disconnect(client)
            client.cursor = ""
        self.run([], linger=PRESENCE_SECONDS)
        self.check_online(absent=self.clients.all)
        self.page.settle()
        start, interval = time.monotonic(), ARRIVAL_SECONDS * self.pace / len(self.clients.all)
        tasks = (self.clients.replay(client, steps, start + index * interval) for index, client in enumerate(self.clients.all))
        result = self.measure(steps, lambda: self.run(tasks, ARRIVING, PRESENCE_SECONDS))
        self.check_online()
        self.await_postponed_events()
        return result

    def idle(self) -> Result:
        self.page.use()
        used, unused = self.page.poll(), self.page.poll_unused()
        seconds, start, tasks = IDLE_SECONDS * self.pace, time.monotonic(), []
        for index, client in enumerate(self.clients.all):
            for period, steps in (unused if index % PAGES_PER_USED_PAGE else used).items():
                offset = self.clients.random.uniform(0, period)
                while offset < seconds:
                    tasks.append(self.clients.replay(client, steps, start + offset))
                    offset += period

        def wait() -> None:
            self.run(tasks)
            time.sleep(max(0, start + seconds - time.monotonic()))

        result = self.measure(sum([*used.values(), *unused.values()], []), wait)
        self.check_online()
        return result

    def happen(self, occurrence: Occurrence, steps: list[Step]) -> None:
        evidence, known = re.compile(occurrence.evidence.encode()), len(self.page.events())
        if occurrence.evidence:
            self.clients.expect(evidence, occurrence.audience)
        tasks = list(occurrence.cause() or ())
        start, subscribes = time.monotonic(), any(step.is_stream for step in steps)
        self.run(tasks + [self.clients.replay(client, steps, start, pauses=True)
                          for client in self.clients.all if client.stream or subscribes], linger=occurrence.linger)
        if occurrence.audience is None and not evidence.search(self.page.events(), known):
            raise Failed(f"the page did not receive {occurrence.evidence}")

    def replay(self, occurrence: Occurrence, steps: list[Step]) -> Result:
        return self.measure(steps, lambda: self.happen(occurrence, steps))

    def everybody(self, prepare: Callable[[], Occurrence],
                  replay: Callable[[Occurrence, list[Step]], Result] | None = None) -> Result:
        """Records one occurrence, and measures further occurrences. Returns the median."""
        first, results = prepare(), list[Result]()
        recorded = self.page.record(lambda: self.happen(first, []))
        first.check()
        while not results or (len(results) < REPEATS * self.pace and results[0]["seconds"] < SHORT_SECONDS):
            occurrence = prepare()
            steps = [dataclasses.replace(step, request=step.request.replace(first.subject, occurrence.subject))
                     for step in recorded]
            results.append((replay or self.replay)(occurrence, steps))
            occurrence.check()
        self.check_online()
        return results[-1] | medians(results)

    def account_change(self, user: str, method: str, path: str, body: Any = None) -> Occurrence:
        def cause() -> None:
            self.admin.send(method, path, body)

        return Occurrence(cause, user, f"{user}|event: changed")

    def new_user(self) -> Occurrence:
        user = str(uuid.uuid4())
        return self.account_change(user, "POST", "/v1/identities",
                                   {"login": f"new-{user[:8]}", "uuid": user, "name": "New User", "password_hash": CHEAP_HASH})

    def change_offline_user(self, method: str, body: Any = None) -> Occurrence:
        user = self.offline.pop().uuid
        return self.account_change(user, method, f"/v1/identities/{user}", body)

    def add(self) -> Result:
        return self.everybody(self.new_user)

    def disable(self) -> Result:
        return self.everybody(lambda: self.change_offline_user("PATCH", {"disabled": True}))

    def delete(self) -> Result:
        return self.everybody(lambda: self.change_offline_user("DELETE"))

    def forward(self) -> Result:
        site = Site(Provider(self.server))
        cookie = site.enter(self.author.headers["Cookie"])
        command = [sys.executable, forward_probe.__file__, self.server.http, site.route, cookie]

        def with_probe(occurrence: Occurrence, steps: list[Step]) -> Result:
            with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as probe:
                assert probe.stdout
                probe.stdout.readline()
                result = self.replay(occurrence, steps)
                output = probe.communicate()[0]
            if probe.returncode != 0:
                raise Failed("the forward-auth checks failed")
            return result | {"wait": float(output)}

        return self.everybody(self.new_user, with_probe)

    def topic(self) -> Result:
        def prepare() -> Occurrence:
            text = f"Topic {uuid.uuid4().hex[:8]}"

            def cause() -> None:
                self.admin.send("PUT", f"/v1/topic?to={GENERAL}", {"topic": text})

            return Occurrence(cause, evidence=f"{text}|event: changed", check=lambda: self.window.reads(text))

        return self.everybody(prepare)

    def departures(self) -> Result:
        def cause() -> None:
            for client in self.participants:
                self.clients.disconnect(client)

        def check() -> None:
            self.check_online(absent=self.participants)
            self.connect()

        def prepare() -> Occurrence:
            self.announce()     # This postpones all heartbeats, which would otherwise fall into some measurements only.
            return Occurrence(cause, evidence='"online":false|"missed"|event: changed', check=check, audience=classmates,
                              linger=PRESENCE_SECONDS)

        rooms = {room for client in self.participants for room in client.user.rooms}
        classmates = [client for client in set(self.clients.all) - set(self.participants) if rooms & set(client.user.rooms)]
        return self.everybody(prepare)

    def announce(self) -> str:
        """Posts to General, checks that everybody receives the message, and returns its ID."""
        text = f"Announcement {uuid.uuid4().hex[:8]}"
        self.clients.expect(re.compile(text.encode()))
        message = json.loads(self.author.send("POST", f"/v1/activities?to={GENERAL}", note(text)))
        self.run([])
        self.window.reads(text)
        return str(message["id"])

    def reactions(self) -> Result:
        headers = "Content-Length: 0\r\n" + self.subscription[0].request.partition("\r\n")[2]

        def react(message: str) -> Iterable[Task[None]]:
            start, interval = time.monotonic(), REACTION_SECONDS * self.pace / len(self.participants)
            for index, client in enumerate(self.participants):
                emoji = urllib.parse.quote(LAST_EMOJI if client is self.participants[-1] else EMOJI[index % len(EMOJI)])
                step = Step(f"PUT /v1/activities/log.rooms/{message}/reactions/{emoji} HTTP/1.1\r\n{headers}", 204)
                yield self.clients.replay(client, [step], start + index * interval)

        def check() -> None:
            self.window.wait("[...document.querySelectorAll('.message')].at(-1).querySelector(a[0])", f'[value="{LAST_EMOJI}"]')

        def prepare() -> Occurrence:
            message = self.announce()
            return Occurrence(lambda: react(message), message, LAST_EMOJI, check)

        return self.everybody(prepare)

    def restart(self) -> Result:
        def cause() -> None:
            self.admin.close()
            self.author.close()
            self.server.restart()
            for client in self.clients.all:
                self.clients.disconnect(client)

        def with_everybody() -> None:
            """The light clients return with the page, so that it gets the events that their return causes."""
            cause()
            self.connect()

        steps = self.page.record(with_everybody)
        result = self.replay(Occurrence(cause, linger=PRESENCE_SECONDS), steps)
        self.announce()
        self.check_online()
        return result
