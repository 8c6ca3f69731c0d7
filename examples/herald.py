#!/usr/bin/env python3
"""Herald from Python: sign in, say something, hear everybody, go on after a cut. This one file is all it takes.

    from herald import Herald
    herald = Herald("http://127.0.0.1:3781", "carol", "her password")  # or "https://example.org/herald/"
    herald.say("The north gate opens at six.")
    herald.say("Page 12, please.", to="7b")  # a room: the members of that group
    for heard in herald.hear(last=50, rooms=True):  # without an end
        print(heard)

As a program it is a small chat:  herald.py [LOGIN [ADDRESS [ROOM]]]"""

import base64
import getpass
import http.client
import json
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from collections.abc import Iterator
from typing import Any

ANSWER_S = 60  # many who sign in at once wait for each other
SILENCE_S = 40  # the server says something each 15 s
PAUSE_S = 10  # between two tries, at most


def _integer(digits: str) -> int | str:
    """Returns an integer that is too long for Python to convert (by default, over 4,300 digits) as a string."""
    try:
        return int(digits)
    except ValueError:
        return digits


class Refused(Exception):
    """By the server, with its reason."""

    def __init__(self, answer: urllib.error.HTTPError) -> None:
        try:
            problem = dict(json.loads(answer.read()))
        except (ValueError, TypeError):  # A proxy sends its own error pages.
            problem = {}
        super().__init__(problem.get("detail") or f"the server answers {answer.code}")
        self.code = problem.get("code", "")
        self.later = answer.code in (429, 502, 503, 504)  # the same may be let through then
        wait = answer.headers.get("Retry-After", "")
        self.wait = float(wait) if wait.isdecimal() else 1.0  # A proxy may send a date.


class Herald:
    """A server, and who asks: without a login nobody in particular, who hears and says nothing."""

    def __init__(self, address: str = "http://127.0.0.1:3781", login: str = "", password: str = "") -> None:
        self.address = address.rstrip("/")
        self.place = ""  # after what was heard last: another hear(place) goes on there, also tomorrow or at another server
        self.clock = (0, 0)  # the latest of the roll that we know: nobody who was put out of a room by then hears us there
        self.headers = {"Content-Type": "application/json"}
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(f"{login}:{password}".encode()).decode()

    def _open(self, method: str, path: str, body: Any, seconds: int, more: dict[str, str] | None = None) -> Any:
        data = None if body is None else json.dumps(body).encode()
        request = urllib.request.Request(self.address + path, data, self.headers | (more or {}), method=method)
        try:
            answer = urllib.request.urlopen(request, timeout=seconds)
        except urllib.error.HTTPError as refusal:
            raise Refused(refusal) from None
        if clock := answer.headers.get("Herald-Clock"):
            epoch, count = map(int, clock.split("."))
            self.clock = epoch, max(count, self.clock[1] if epoch == self.clock[0] else 0)
        return answer

    def request(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> Any:
        """Any request of the HTTP API. Gives what it answers, or raises Refused, or OSError when there is no answer."""
        with self._open(method, path, body, ANSWER_S, headers) as answer:
            return json.loads(answer.read() or "null", parse_int=_integer)

    def say(self, what: str | dict[str, Any], to: str | None = None) -> None:
        """A text, or an activity; to everybody, or `to` a room: the name or the uuid of its group. Waits for a server that is
        away. OSError: cut off meanwhile, so it may have been heard."""
        room = "" if to is None else "?to=" + urllib.parse.quote(to, safe="")
        clock = {"Herald-Clock": "%d.%d" % self.clock} if room and any(self.clock) else {}
        if isinstance(what, str):
            note = {"type": "Note", "mediaType": "text/plain", "content": what}
            what = {"@context": "https://www.w3.org/ns/activitystreams", "type": "Create", "id": uuid.uuid4().urn, "object": note}
        while True:
            try:
                self.request("POST", "/v1/activities" + room, what, clock)
                return
            except Refused as refused:
                if not refused.later:
                    raise
                time.sleep(refused.wait)
            except urllib.error.URLError as fault:
                if not isinstance(fault.reason, ConnectionRefusedError):
                    raise
                time.sleep(1)

    def hear(self, place: str = "", last: int = 0, rooms: bool = False) -> Iterator[dict[str, Any]]:
        """What everybody says from `place` on, or from the `last` ones on; each once, over cuts and restarts. Gives
        {"activity", "at", "name"}, or {"missed": [{"id", "count"}]} where some are gone, or {"gone": name} of what is taken
        back. With `rooms` also {"room": {"to", "group", "activity", "at", "name"}} for what is said in ours, and
        {"missed": "rooms"} where some of that may be missing."""
        self.place, failures, more = place, 0, "&rooms=true" if rooms else ""
        while True:
            try:
                with self._open("GET", f"/v1/activities?since={self.place}&last={last}{more}", None, SILENCE_S) as answer:
                    for event, data in self._events(answer):
                        yield {event: data} if event else data
                        failures = 0
            except Refused as refused:
                if not refused.later:
                    raise
            except (OSError, http.client.HTTPException):
                pass
            failures += 1
            time.sleep(min(PAUSE_S, 0.25 * 2**failures))

    def _events(self, answer: Any) -> Iterator[tuple[str, Any]]:
        event: dict[str, str] = {}
        for line in answer:
            name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")  # The last line may be cut off.
            event[name] = value
            if line != b"\n":
                continue
            self.place = event.get("id", self.place)  # it is whole
            if "data" in event:
                yield event.get("event", ""), json.loads(event["data"], parse_int=_integer)
            event = {}


def show(heard: dict[str, Any]) -> None:
    """In a line, for people."""
    activity = heard.get("room", heard).get("activity", {})
    where = f" to {heard['room']['to']}" if "room" in heard else ""
    said = activity.get("object")
    text = said.get("content") if isinstance(said, dict) else None
    line = f"{activity.get('authenticated_user', 'herald')}{where}: {text or json.dumps(activity or heard)}"
    line = "".join(letter if letter.isprintable() else " " for letter in line)  # Control characters could alter the terminal.
    encoding = sys.stdout.encoding or "utf-8"
    print(line.encode(encoding, "replace").decode(encoding), flush=True)


def chat(login: str = "", address: str = "http://127.0.0.1:3781", room: str | None = None) -> None:
    """Shows what is heard, and says what is typed: to everybody, or to that room."""
    herald = Herald(address, login, getpass.getpass() if login else "")
    to = None if room is None else herald.request("GET", "/v1/groups?name=" + urllib.parse.quote(room, safe=""))["uuid"]

    def speak() -> None:
        for line in sys.stdin:
            try:
                herald.say(line.rstrip("\n"), to)
            except (Refused, OSError) as why:
                print(f"herald.py: {line.strip()!r}: {why}", file=sys.stderr)

    threading.Thread(target=speak, daemon=True).start()
    for heard in herald.hear(last=20, rooms=to is not None):
        show(heard)


if __name__ == "__main__":
    try:
        chat(*sys.argv[1:4])
    except Refused as reason:
        sys.exit(f"herald.py: {reason}")
    except KeyboardInterrupt:
        pass
    except BrokenPipeError:  # The reader of the output, such as `head`, has exited.
        del sys.stdout  # Otherwise Python reports the same error when it flushes at exit.
