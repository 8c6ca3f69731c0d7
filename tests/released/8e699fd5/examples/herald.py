#!/usr/bin/env python3
"""A single-file Herald client that publishes, subscribes and reconnects. It needs only the standard library.

    from herald import Herald
    herald = Herald("http://127.0.0.1:3781", "carol", "her password")  # or "https://example.org/herald/"
    herald.publish("The north gate opens at six.")
    herald.publish("Page 12, please.", to="7b")  # to the room 7b
    print(herald.publish("Thanks.", with_="bob")["id"])  # a direct message
    print(list(herald.search("page", to="7b")))
    for event in herald.subscribe(last=50, rooms=True):  # runs until you stop it
        print(event)

To use an access token instead of a password:  Herald(address, token=token)

Run as a program, it is a small chat client:  herald.py [USERNAME [URL [ROOM]]]"""

import base64
import getpass
import http.client
import json
import re
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from collections.abc import Callable, Iterator
from typing import Any

ANSWER_S = 60  # Request timeout. Simultaneous sign-ins queue on the server.
SILENCE_S = 40  # Stream timeout. The server sends a keep-alive every 15 s.
PAUSE_S = 10  # Maximum delay between reconnects.
GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"  # The UUID of the room "@general".


def _integer(digits: str) -> int | str:
    """Returns an integer that is too long for Python to convert (by default, over 4,300 digits) as a string."""
    try:
        return int(digits)
    except ValueError:
        return digits


def _query(**parameters: Any) -> str:
    """Returns the parameters that are not None as a query string. `with_` and `as_` lose their underscores."""
    given = {name.rstrip("_"): "true" if value is True else value for name, value in parameters.items() if value is not None}
    return "?" + urllib.parse.urlencode(given, quote_via=urllib.parse.quote) if given else ""


def _path(message: int | list[Any]) -> str:
    """Returns the path of a stored message's ID, or of any message's name."""
    origin, number = ("log.rooms", message) if isinstance(message, int) else message
    return f"/v1/activities/{urllib.parse.quote(str(origin), safe='')}/{int(number)}"


def _activity(what: str | dict[str, Any], **more: str) -> dict[str, Any]:
    """Wraps text in an Activity Streams Note."""
    if not isinstance(what, str):
        return what
    note = {"type": "Note", "mediaType": "text/plain", "content": what}
    return {"@context": "https://www.w3.org/ns/activitystreams", "type": "Create", **more, "object": note}


class Refused(Exception):
    """An error response from the server."""

    def __init__(self, answer: urllib.error.HTTPError) -> None:
        try:
            problem = dict(json.loads(answer.read()))
        except (ValueError, TypeError):  # A proxy sends its own error pages.
            problem = {}
        super().__init__(problem.get("detail") or f"the server responded with status {answer.code}")
        self.status = answer.code
        self.code = problem.get("code", "")
        self.field = problem.get("field", "")  # The request field that caused the error.
        self.later = answer.code in (429, 502, 503, 504)  # The request may succeed if it is retried.
        wait = answer.headers.get("Retry-After", "")
        self.wait = float(wait) if wait.isdecimal() else 1.0  # A proxy may send a date.


class Herald:
    """A client of one server. Without a login or a token it is anonymous, and can subscribe but not publish.

    `token` is an access token or an admin token. A function is called for the first token, and again whenever the server
    rejects the current token."""

    def __init__(self, address: str = "http://127.0.0.1:3781", login: str = "", password: str = "",
                 token: str | Callable[[], str] = "") -> None:
        self.address = address.rstrip("/")
        self.cursor = ""  # Pass it to subscribe() to resume after the last event, even later or on another server.
        # The latest known database revision. Users removed from a room by then do not receive our messages.
        self.clock = (0, 0)
        self.headers = {"Content-Type": "application/json"}
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(f"{login}:{password}".encode()).decode()
        self._token_source = token if callable(token) else None
        if isinstance(token, str) and token:
            self.headers["Authorization"] = "Bearer " + token

    def _open(self, method: str, path: str, body: Any, seconds: int, more: dict[str, str] | None = None) -> Any:
        if "Authorization" in self.headers or not self._token_source:
            try:
                return self._send(method, path, body, seconds, more)
            except Refused as refused:
                if refused.status != 401 or not self._token_source:
                    raise
        self.headers["Authorization"] = "Bearer " + self._token_source()
        return self._send(method, path, body, seconds, more)

    def _send(self, method: str, path: str, body: Any, seconds: int, more: dict[str, str] | None) -> Any:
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

    def publish(self, what: str | dict[str, Any], to: str | None = None, *, with_: str | None = None, as_: str | None = None,
                key: str | None = None) -> Any:
        """Publishes text or an activity: publicly, `to` a room (a group's name or UUID, or "@general"), or `with_` a user.
        `as_` publishes for that user, with an admin token that may act for them. Returns the response, which has the `id` of a
        stored message. Retries while the server is down or busy. Raises OSError if the connection breaks during the request;
        the message may then have been published. With a `key`, it is safe to repeat the call."""
        room = _query(to=to, with_=with_, as_=as_)
        headers = {"Herald-Clock": "%d.%d" % self.clock} if room and any(self.clock) else {}
        headers["Idempotency-Key"] = key or uuid.uuid4().urn  # With the key, a retry is not published twice.
        # A repeat with the caller's key must have the same content, so such a note has no random ID.
        activity = _activity(what) if key else _activity(what, id=uuid.uuid4().urn)
        while True:
            try:
                return self.request("POST", "/v1/activities" + room, activity, headers)
            except Refused as refused:
                if refused.field == "Idempotency-Key" and not key and headers.pop(refused.field, None):
                    continue  # An older server rejects keys.
                if not refused.later:
                    raise
                time.sleep(refused.wait)
            except urllib.error.URLError as fault:
                if not isinstance(fault.reason, ConnectionRefusedError):
                    raise
                time.sleep(1)

    def history(self, to: str | None = None, **query: Any) -> Any:
        """Returns one page of stored messages: newest first, or oldest first with `after`. The other parameters are `with_`,
        `before`, `limit` and `q`. Without a room, the page covers all of the user's rooms."""
        return self.request("GET", "/v1/messages" + _query(to=to, **query))

    def messages(self, to: str | None = None, **query: Any) -> Iterator[dict[str, Any]]:
        """Yields the messages of all pages of history()."""
        direction = "before" if query.get("after") is None else "after"
        while True:
            page = self.history(to, **query)
            yield from page["messages"]
            if page["next"] is None:
                return
            query[direction] = page["next"]

    def search(self, words: str, to: str | None = None, **query: Any) -> Iterator[dict[str, Any]]:
        """Yields the messages that contain all of the words."""
        return self.messages(to, q=words, **query)

    def edit(self, message: int | list[Any], what: str | dict[str, Any]) -> None:
        """Replaces one of the user's room messages, given by its ID or name."""
        self.request("PUT", _path(message), _activity(what))

    def delete(self, message: int | list[Any]) -> None:
        """Deletes a message, as its author, a moderator or an admin."""
        self.request("DELETE", _path(message))

    def purge(self, by: str | None = None, to: str | None = None) -> None:
        """Deletes all stored messages of a user, a room, or both. It needs an admin."""
        self.request("DELETE", "/v1/messages" + _query(by=by, to=to))

    def rooms(self) -> Any:
        """Lists the user's rooms, with the read marker `read` and the count `unread`."""
        return self.request("GET", "/v1/read")["rooms"]

    def mark_read(self, message: int, to: str | None = None, *, with_: str | None = None) -> None:
        """Moves the user's read marker forwards to the message with this ID."""
        self.request("PUT", "/v1/read" + _query(to=to, with_=with_), {"id": message})

    def _uuid(self, lookup: str, name: str) -> str:
        if re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", name, re.IGNORECASE):
            return name
        return str(self.request("GET", f"/v1/{lookup}={urllib.parse.quote(name, safe='')}")["uuid"])

    def _members_path(self, group: str) -> str:
        return f"/v1/groups/{GENERAL if group == '@general' else self._uuid('groups?name', group)}/members"

    def members(self, group: str, *, online: bool = False, flagged: bool = False) -> Iterator[dict[str, Any]]:
        """Yields a room's members: all, only those who are `online`, or only the moderators and muted members (`flagged`)."""
        path, after = self._members_path(group), None
        while True:
            page = self.request("GET", path + _query(online=online or None, flagged=flagged or None, limit=1000, after=after))
            yield from page["members"]
            if not (after := page.get("next")):
                return

    def set_member(self, group: str, user: str, **flags: bool) -> None:
        """Sets `muted`, as a moderator or an admin, or `moderator`, as an admin. An admin also adds the user to the group."""
        self.request("PUT", f"{self._members_path(group)}/{self._uuid('identities?login', user)}", flags)

    def subscribe(self, cursor: str = "", last: int = 0, rooms: bool | str = False, *, to: str | None = None,
                  with_: str | None = None) -> Iterator[dict[str, Any]]:
        """Yields the events after `cursor`, or the `last` messages and then new events. Reconnects and resumes automatically.
        `rooms=True` adds the user's groups, and `rooms="all"` also General and direct messages. `to` or `with_` selects one room.

            {"activity", "at", "name"}                           a public message; `name` is its ID
            {"missed": [{"id", "count"}]}                        public messages that are no longer available, by server
            {"gone": name}                                       the message with this ID was deleted
            {"room": {"to", "group", "activity", "at", "name"}}  a message in one of the user's rooms (only with `rooms`)
            {"missed": "rooms"}                                  some room messages may be missing (only with `rooms`)
            {"edited": {"id", "activity", ...}}                  the new content of a room message
            {"read": {"read", ...}}, {"changed": "rooms"}        a marker or the room list changed (not with `rooms=True`)
        """
        self.cursor, failures = cursor, 0
        scope = "all" if rooms == "all" else bool(rooms) or None
        while True:
            try:
                query = _query(since=self.cursor, last=last, rooms=scope, to=to, with_=with_)
                with self._open("GET", "/v1/activities" + query, None, SILENCE_S) as answer:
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
    room = event.get("room", {})
    where = f" to {room['to']}" if "to" in room else f" with {room['with']}" if room else ""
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
