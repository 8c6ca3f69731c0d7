"""The open pages of an organization on three machines. Chromium's requests are recorded once, and light clients send them.

A light client notices a dead connection and pauses between its attempts as clients/javascript/herald.js does. Unlike the page, it
repeats only the failed request, and never abandons an attempt, so the benchmark reports the longest attempt."""

import contextlib
import dataclasses
import re
import subprocess
import threading
import time
from collections.abc import Callable

from organization.light_clients import Client, Clients
from organization.population import User
from organization.recorder import SILENCE_SECONDS, Recorder, Step
from organization.scenarios import ARRIVING, PRESENCE_SECONDS
from rooms.browsers import Connection, Task, run_tasks
from shared.common import Failed

from herald_harness.browser import Driver  # shared.servers has put the tests on the path.
from herald_harness.one_host_name import ADDRESS, NAME, PLAIN_PORT, URL, FloatingSite
from herald_harness.veil import trusting

SOURCES = [f"10.0.0.{number}" for number in range(20, 220)]
MARK = re.compile(rb'"content":"(mark-[\w-]+)"')
POLL_SECONDS = 0.25     # A light client notices a closed connection within this time.
DEADLINE = 180.0


def for_the_site(steps: list[Step]) -> list[Step]:
    """Replaces the address of the recorder's relay."""
    def replace(request: str) -> str:
        return re.sub(r"127\.0\.0\.1:\d+", NAME, re.sub(r"http://127\.0\.0\.1:\d+", URL, request))
    return [dataclasses.replace(step, request=replace(step.request)) for step in steps]


class Pages(Clients):
    busy_statuses = (502, 503)
    transient_errors = (OSError,)

    def __init__(self, site: FloatingSite, users: list[User]) -> None:
        self.recorded, *others = (user for user in users if user.online)
        self.tls = trusting(site.certificate)
        self.steps: list[Step] = []
        self.reconnects = 0
        super().__init__(443, others, self.recorded)
        self.marks: dict[Client, list[tuple[str, float]]] = {client: [] for client in self.all}
        subprocess.run(["ip", "-batch", "-"], input="".join(f"address add {source}/24 dev bridge\n" for source in SOURCES),
                       text=True, check=True)
        for index, client in enumerate(self.all):
            client.address = SOURCES[index % len(SOURCES)]

    def connect(self, client: Client, connection: Connection) -> Task[None]:
        return connection.connect(client.address, self.port, self.tls, ADDRESS, NAME)

    def take_events(self, client: Client, events: bytes) -> None:
        super().take_events(client, events)
        self.marks[client] += [(mark.decode(), client.last_received) for mark in MARK.findall(events)]

    def record(self, lose_power: Callable[[], object]) -> None:
        """Opens all pages, and records Chromium during a first power loss, while all pages reconnect."""
        with contextlib.ExitStack() as stack:
            page = Recorder(stack, stack.enter_context(Driver()), f"{ADDRESS}:{PLAIN_PORT}", self.recorded.login)
            visit = for_the_site(page.capture(page.visit))
            self.steps = [step for step in visit if step.is_stream][-1:]
            opening = [step for step in visit if step.line == "POST /v1/sessions"] + self.steps
            run_tasks((self.replay(client, opening) for client in self.all), ARRIVING, DEADLINE)
            self.await_calm()

            def lose_and_return() -> None:
                finished = threading.Event()
                lose_power()
                finished.set()
                self.keep_connected(finished)
                self.await_calm()

            self.steps = for_the_site(page.record(lose_and_return))
        if sum(step.is_stream for step in self.steps) != 1:
            raise Failed(f"the page did not subscribe exactly once: {[step.line for step in self.steps]}")
        for step in self.steps[:1 + [step.is_stream for step in self.steps].index(True)]:
            step.pause = 0  # These times were spent waiting for the server.

    def await_calm(self) -> None:
        began = time.monotonic()
        while time.monotonic() - max(began, self.last_event) < PRESENCE_SECONDS:
            if time.monotonic() - began > DEADLINE:
                raise Failed("the server does not stop sending events")
            time.sleep(0.1)

    def keep_connected(self, finished: threading.Event) -> None:
        """Keeps all pages connected until each has reconnected and has the expected event, and `finished` is set."""
        returning = set(self.all)

        def stay_connected(client: Client) -> Task[None]:
            while returning or self.unreached or not finished.is_set():
                patience = client.last_received + SILENCE_SECONDS - time.monotonic()
                if client.stream and patience > 0:
                    yield min(patience, POLL_SECONDS)
                    continue
                returning.add(client)
                self.disconnect(client)
                self.reconnects += 1
                yield from self.replay(client, self.steps, time.monotonic() + self.pause_after(1), pauses=True)
                returning.discard(client)

        run_tasks(map(stay_connected, self.all), deadline=DEADLINE)
