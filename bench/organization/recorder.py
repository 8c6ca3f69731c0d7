"""Records what Chromium requests because of an event.

    Chromium ──► a relay that keeps requests and responses ──► heraldd

A recording ends when the page has no request in flight, and no pending timeout of up to 30 s. The page's periodic timers fire
only when the recorder asks, so a poll never falls into a recording by chance. A page may postpone work until its next poll.
The recorder therefore polls twice after an event, and keeps the requests that only the first poll has sent."""

import collections
import contextlib
import dataclasses
import json
import time
from collections.abc import Callable
from typing import Any

from shared.common import Failed
from shared.servers import CHEAP_SECRET
from web.visits import OBSERVER, Relay, Request

QUIET_SECONDS = 0.5
DEADLINE = 120.0
SILENCE_SECONDS = 11    # In a cluster, a visible page has this timeout, after which it takes a connection for dead.
ABSENCE_MS = 600_000    # A page that is not in use has had no input for this long.

# Math.random() stays near its mean, so that a recording has the average of each random delay.
TIMERS = """{
  const { setTimeout: start, clearTimeout: stop } = window, random = Math.random, now = Date.now;
  const timeouts = new Set(), intervals = new Map();
  window.timers = { timeouts, intervals, skipped: 0 };
  Date.now = () => now() + timers.skipped;
  Math.random = () => 0.5 + random() / 1000;
  window.setTimeout = (action, ms = 0, ...values) => {
    const id = start(() => (timeouts.delete(id), action(...values)), ms);
    if (ms <= 30000 && ms !== %d && new Error().stack.includes(location.origin)) timeouts.add(id);
    return id;
  };
  window.setInterval = (action, ms) => {
    const id = start(() => {});
    intervals.set(id, { action, ms });
    return id;
  };
  window.clearTimeout = window.clearInterval = (id) => (timeouts.delete(id), intervals.delete(id), stop(id));
}""" % (SILENCE_SECONDS * 1000)
PERIODS = "return [...new Set(Array.from(timers.intervals.values(), ({ ms }) => ms))]"
POLL = "for (const { action, ms } of [...timers.intervals.values()]) if (ms === arguments[0]) action()"


@dataclasses.dataclass
class Step:
    request: str            # with its headers and body
    status: int
    pause: float = 0        # seconds since the previous request, or since the event
    is_stream: bool = False

    @property
    def line(self) -> str:
        return self.request.partition(" HTTP/")[0]


def is_stream(request: Request) -> bool:
    return b"Content-Type: text/event-stream" in request.received[:request.received.find(b"\r\n\r\n")]


def postponed(first: list[Step], second: list[Step]) -> list[Step]:
    """Returns the steps of the first poll that the second poll has not repeated."""
    repeated, steps = collections.Counter(step.line for step in second), []
    for step in first:
        repeated[step.line] -= 1
        if repeated[step.line] < 0:
            steps.append(step)
    return steps


class Recorder:
    def __init__(self, stack: contextlib.ExitStack, driver: Any, address: str, login: str) -> None:
        self.relay = stack.enter_context(contextlib.closing(Relay(address, 0)))
        self.window = stack.enter_context(contextlib.closing(driver.open("about:blank")))
        self.window.tell("Emulation.setFocusEmulationEnabled", enabled=True)
        sign_in = OBSERVER % json.dumps({"login": login, "password": CHEAP_SECRET})
        self.window.tell("Page.addScriptToEvaluateOnNewDocument", source=TIMERS + sign_in)

    def visit(self) -> None:
        """Opens General, and signs in if necessary."""
        self.window.go("about:blank")
        self.window.go(self.relay.address)
        self.window.find(".message")
        self.window.find(".member-list .member")

    def events(self) -> bytes:
        """Returns everything that the page's subscriptions have received."""
        return b"".join(bytes(request.received) for request in self.relay.requests if is_stream(request))

    def settle(self, quiet: float = QUIET_SECONDS) -> None:
        began = active = time.monotonic()
        while time.monotonic() - active < quiet:
            time.sleep(0.05)
            if self.window.run("return timers.timeouts.size") or any(
                    request.began > active or not (request.received or request.closed) for request in self.relay.requests):
                active = time.monotonic()
            if active - began > DEADLINE:
                raise Failed(f"the page is still busy after {DEADLINE:.0f} s; it must use setInterval for periodic work")

    def capture(self, action: Callable[[], object]) -> list[Step]:
        first, previous, steps = len(self.relay.requests), time.monotonic(), []
        action()
        self.settle()
        for request in self.relay.requests[first:]:
            # The page has repeated a request that found the server stopped or busy.
            if request.received and (status := int(request.received[9:12])) not in (502, 503):
                steps.append(Step(request.sent.decode(), status, request.began - previous, is_stream(request)))
                previous = request.began
                if status >= 400 and (status != 401 or "\nCookie:" in steps[-1].request):
                    raise Failed(f"the page got status {status} for {steps[-1].line}")
        return steps

    def poll(self) -> dict[float, list[Step]]:
        """Fires each periodic timer once. Returns the requests by the period in seconds."""
        return {ms / 1000: self.capture(lambda: self.window.run(POLL, ms)) for ms in self.window.run(PERIODS)}

    def use(self) -> None:
        """Presses a key, and lets the page do its postponed work. Without input, it stops polling and marking as read."""
        self.window.keys("Shift")
        self.settle()
        self.poll()

    def poll_unused(self) -> dict[float, list[Step]]:
        """Works like poll(), for a page that is still on the screen after its user has left."""
        self.window.run("timers.skipped = arguments[0]", ABSENCE_MS)
        polls = self.poll()
        self.window.run("timers.skipped = 0")
        self.use()
        return polls

    def record(self, action: Callable[[], object]) -> list[Step]:
        self.use()
        steps = self.capture(action)
        first = self.poll()
        second = self.poll() if any(first.values()) else {}
        for period, polled in first.items():
            if later := postponed(polled, second.get(period, [])):
                steps += [dataclasses.replace(later[0], pause=period / 2), *later[1:]]
        return steps
