#!/usr/bin/env python3
"""A single-file Herald client that publishes, subscribes and reconnects. It needs only the standard library.

    from herald import Herald
    herald = Herald("http://127.0.0.1:3781", "carol", "her password")  # or "https://example.org/herald/"
    herald.publish("The north gate opens at six.")
    herald.publish("Page 12, please.", to="7b")  # to the room 7b
    for event in herald.subscribe(last=50, rooms=True):  # runs until you stop it
        print(event)

Run as a program, it is a small chat client:  herald.py [USERNAME [URL [ROOM]]]"""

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

ANSWER_S = 60  # Request timeout. Simultaneous sign-ins queue on the server.
SILENCE_S = 40  # Stream timeout. The server sends a keep-alive every 15 s.
PAUSE_S = 10  # Maximum delay between reconnects.


def _integer(digits: str) -> int | str:
    """Returns an integer that is too long for Python to convert (by default, over 4,300 digits) as a string."""
    try:
        return int(digits)
    except ValueError:
        return digits


class Refused(Exception):
    """An error response from the server."""

    def __init__(self, answer: urllib.error.HTTPError) -> None:
        try:
            problem = dict(json.loads(answer.read()))
        except (ValueError, TypeError):  # A proxy sends its own error pages.
            problem = {}
        super().__init__(problem.get("detail") or f"the server responded with status {answer.code}")
        self.code = problem.get("code", "")
        self.field = problem.get("field", "")  # The request field that caused the error.
        self.later = answer.code in (429, 502, 503, 504)  # The request may succeed if it is retried.
        wait = answer.headers.get("Retry-After", "")
        self.wait = float(wait) if wait.isdecimal() else 1.0  # A proxy may send a date.


class Herald:
    """A client of one server. Without a login it is anonymous, and can subscribe but not publish."""

    def __init__(self, address: str = "http://127.0.0.1:3781", login: str = "", password: str = "") -> None:
        self.address = address.rstrip("/")
        self.cursor = ""  # Pass it to subscribe() to resume after the last event, even later or on another server.
        # The latest known database revision. Users removed from a room by then do not receive our messages.
        self.clock = (0, 0)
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
        """Sends an API request and returns its JSON. Raises Refused for an error response, or OSError if there is no response."""
        with self._open(method, path, body, ANSWER_S, headers) as answer:
            return json.loads(answer.read() or "null", parse_int=_integer)

    def publish(self, what: str | dict[str, Any], to: str | None = None) -> None:
        """Publishes text or an activity, publicly or `to` a room (a group's name or UUID). Retries while the server is down or
        busy. Raises OSError if the connection breaks during the request; the message may then have been published."""
        room = "" if to is None else "?to=" + urllib.parse.quote(to, safe="")
        headers = {"Herald-Clock": "%d.%d" % self.clock} if room and any(self.clock) else {}
        headers["Idempotency-Key"] = uuid.uuid4().urn  # With the key, a retry is not published twice.
        if isinstance(what, str):
            note = {"type": "Note", "mediaType": "text/plain", "content": what}
            what = {"@context": "https://www.w3.org/ns/activitystreams", "type": "Create", "id": uuid.uuid4().urn, "object": note}
        while True:
            try:
                self.request("POST", "/v1/activities" + room, what, headers)
                return
            except Refused as refused:
                if refused.field == "Idempotency-Key" and headers.pop(refused.field, None):  # An older server rejects keys.
                    continue
                if not refused.later:
                    raise
                time.sleep(refused.wait)
            except urllib.error.URLError as fault:
                if not isinstance(fault.reason, ConnectionRefusedError):
                    raise
                time.sleep(1)

    def subscribe(self, cursor: str = "", last: int = 0, rooms: bool = False) -> Iterator[dict[str, Any]]:
        """Yields the events after `cursor`, or the `last` messages and then new events. Reconnects and resumes automatically.

            {"activity", "at", "name"}                           a public message; `name` is its ID
            {"missed": [{"id", "count"}]}                        public messages that are no longer available, by server
            {"gone": name}                                       the message with this ID was deleted
            {"room": {"to", "group", "activity", "at", "name"}}  a message in one of the user's rooms (only with `rooms`)
            {"missed": "rooms"}                                  some room messages may be missing (only with `rooms`)
        """
        self.cursor, failures, more = cursor, 0, "&rooms=true" if rooms else ""
        while True:
            try:
                with self._open("GET", f"/v1/activities?since={self.cursor}&last={last}{more}", None, SILENCE_S) as answer:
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
            self.cursor = event.get("id", self.cursor)  # A blank line completes the event.
            if "data" in event:
                yield event.get("event", ""), json.loads(event["data"], parse_int=_integer)
            event = {}

    # Aliases, for programs that use the earlier names.
    say = publish

    def hear(self, place: str = "", last: int = 0, rooms: bool = False) -> Iterator[dict[str, Any]]:
        return self.subscribe(place, last, rooms)

    @property
    def place(self) -> str:
        return self.cursor

    @place.setter
    def place(self, cursor: str) -> None:
        self.cursor = cursor


def show(event: dict[str, Any]) -> None:
    """Prints an event as one readable line."""
    activity = event.get("room", event).get("activity", {})
    where = f" to {event['room']['to']}" if "room" in event else ""
    body = activity.get("object")
    text = body.get("content") if isinstance(body, dict) else None
    line = f"{activity.get('authenticated_user', 'herald')}{where}: {text or json.dumps(activity or event)}"
    line = "".join(letter if letter.isprintable() else " " for letter in line)  # Control characters could alter the terminal.
    encoding = sys.stdout.encoding or "utf-8"
    print(line.encode(encoding, "replace").decode(encoding), flush=True)


def chat(login: str = "", address: str = "http://127.0.0.1:3781", room: str | None = None) -> None:
    """Prints incoming messages, and publishes each line of standard input, publicly or to `room`."""
    herald = Herald(address, login, getpass.getpass() if login else "")
    to = None if room is None else herald.request("GET", "/v1/groups?name=" + urllib.parse.quote(room, safe=""))["uuid"]

    def speak() -> None:
        for line in sys.stdin:
            try:
                herald.publish(line.rstrip("\n"), to)
            except (Refused, OSError) as why:
                print(f"herald.py: {line.strip()!r}: {why}", file=sys.stderr)

    threading.Thread(target=speak, daemon=True).start()
    for event in herald.subscribe(last=20, rooms=to is not None):
        show(event)


if __name__ == "__main__":
    try:
        chat(*sys.argv[1:4])
    except Refused as reason:
        sys.exit(f"herald.py: {reason}")
    except KeyboardInterrupt:
        pass
    except BrokenPipeError:  # The reader of the output, such as `head`, has exited.
        del sys.stdout  # Otherwise Python reports the same error when it flushes at exit.
