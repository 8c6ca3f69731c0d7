#!/usr/bin/env python3
"""The Herald client for Python. This file needs only the standard library, and works as herald.py when it is copied alone.

    from herald import Herald
    herald = Herald("http://127.0.0.1:3781", "carol", "her password")  # or "https://example.org/herald/"
    herald.publish("The north gate opens at six.")
    herald.publish("Page 12, please.", to="7b")  # to the room 7b
    print(herald.publish("Thanks.", with_="bob")["id"])  # a direct message
    herald.publish("The way there.", to="7b", files=[herald.upload("map.png")])
    print(list(herald.search("page", to="7b")))
    for event in herald.subscribe(last=50, rooms=True):  # runs until you stop it
        print(event)

To use an access token instead of a password:  Herald(address, token=token)
The package also has the same interface for asyncio:  from herald.aio import AsyncHerald
The logger "herald" reports why the client keeps retrying, and that a server was rolled back.

Run as a program, it is a small chat client:  herald.py [--plaintext] [USERNAME [URL [ROOM]]]"""

import base64
import concurrent.futures
import contextlib
import email.message
import functools
import getpass
import http.client
import io
import ipaddress
import json
import logging
import os
import random
import re
import socket
import ssl
import stat
import sys
import threading
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
import zlib
from collections.abc import Callable, Generator, Iterable, Iterator, Mapping
from typing import IO, Any, Concatenate, Literal, NoReturn, NotRequired, ParamSpec, TypedDict, TypeVar, cast

ANSWER_S = 60  # The default request timeout. Simultaneous sign-ins queue on the server.
SILENCE_S = 40  # The stream timeout. The server sends a keep-alive every 15 s.
PAUSE_S = 10  # The maximum delay between retries.
_STORED_MAX_BYTES = 2**20  # The server stores neither a larger message nor its key.
_PIECE_FIRST, _PIECE_MIN, _PIECE_MAX = 2**16, 2**12, 2**20  # The bytes of an upload's request. The maximum is the server's.
_PIECE_S = 5  # The intended duration of such a request. The server ends a request whose body takes 30 s.
_AVATAR_MAX_BYTES = 2**16
_CLEANUP_S = 3  # A failed upload waits this long for the deletion of its file.
_READ_BYTES = 2**18  # A download holds at most this much in memory.
_TAGGED_REPLIES = 10  # A reply notifies the authors of this many earlier replies.
# The refusals of a reply to a deleted root. With the second code, an earlier attempt has named the thread by a reply.
_ROOT_MAY_BE_GONE = "activity_absent", "idempotency_key_reused"
GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"  # The UUID of the room "@general".

Activity = dict[str, Any]  # The content of a message: any JSON object.
Message = dict[str, Any]  # "activity", "at" and "name". A room message also has its room, "author" and, if it is stored, "id".
Event = dict[str, Any]  # See Herald.subscribe().
OptionalEvent = Literal["presence", "members", "updated", "typing", "details", "threads", "habits"]
Progress = Callable[[int, int], object]  # Gets the bytes that have arrived, and the size of the file.
MessageRef = Mapping[str, Any] | int | list[Any]  # A message, its event, its receipt, its "id" or its "name".
# A path, the contents, or a seekable file that is read from its position.
Source = str | os.PathLike[str] | bytes | bytearray | memoryview | IO[bytes]

_P = ParamSpec("_P")
_T = TypeVar("_T")
# Yields the arguments of request(), or a call of one of the client's I/O methods. Receives the result or the exception.
_Steps = Generator[tuple[Any, ...] | Callable[[], Any], Any, _T]

_UUID = re.compile(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", re.IGNORECASE)
_LINEARIZABLE = {"Herald-Consistency": "linearizable"}  # A node first catches up with its cluster.
_OMITTED: Any = ...  # The default of a room. None is often the result of a failed lookup, and must not select the default.
_log = logging.getLogger("herald")


class Receipt(TypedDict, total=False):
    """The response to a published message. Only a stored message has an `id`."""

    authenticated_user: str
    id: int
    name: list[Any]
    stored: bool


class Me(TypedDict):
    """The client's own user. A room message has its sender's `uuid` in "author"."""

    login: str
    uuid: str


class Page(TypedDict):
    """One page of history."""

    messages: list[Message]
    authors: dict[str, dict[str, Any]]
    next: int | None


class ThreadPage(TypedDict):
    """One page of followed threads. See Herald.get_thread() for their fields."""

    threads: list[dict[str, Any]]
    authors: dict[str, dict[str, Any]]
    next: int | None


class UserRoom(TypedDict):
    """A room that a user has created. `to` is its name with "@", and `members` is their number."""

    uuid: str
    name: str
    to: str
    private: bool
    topic: str
    archived: bool
    members: int
    joined: bool
    temporary: NotRequired[bool]
    conversation: NotRequired[bool]


class StoredFile(TypedDict):
    """An uploaded file, as upload() returns it and a message lists it. `name` can be any text, so never use it as a path."""

    id: str
    name: str
    size: int


class OwnFiles(TypedDict):
    """A user's files, each also with `received`, `created_at` and perhaps `message`. `max` is 0 while uploads are off."""

    files: list[dict[str, Any]]
    used: int
    quota: int
    max: int


class Refused(Exception):
    """An error response from the server, or from a proxy in front of it."""

    def __init__(self, answer: urllib.error.HTTPError) -> None:
        try:
            problem = dict(json.loads(answer.read()))
        except (ValueError, TypeError, OSError, http.client.HTTPException):  # A proxy sends its own error pages.
            problem = {}
        super().__init__(problem.get("detail") or f"the server responded with status {answer.code}")
        self.status: int = answer.code
        self.code: str = problem.get("code", "")
        self.field: str = problem.get("field", "")  # The request field that caused the error.
        # The request may succeed if it is retried. Some proxies report an unreachable server with 520 and above.
        self.later: bool = answer.code in (408, 429, 502, 503, 504) or answer.code >= 520
        wait = answer.headers.get("Retry-After", "")
        self.wait: float = float(wait) if wait.isdecimal() else 1.0  # A proxy may send a date.


class Closed(Exception):
    """The client was closed. A message that was being published may or may not have been published."""


class _TokenError(OSError):
    """The token function failed, so the request was not sent."""


class _PlaintextError(ValueError):
    """A request was not sent, because it would have left this machine unencrypted."""


# --- The rules that the blocking client shares with herald.aio. They do no I/O. ---


def _refuse_plaintext(url: str, proxied: bool = False) -> None:
    parts = urllib.parse.urlsplit(url)
    try:
        address = ipaddress.ip_address(parts.hostname or "")
        is_loopback = (getattr(address, "ipv4_mapped", None) or address).is_loopback
    except ValueError:
        is_loopback = parts.hostname == "localhost"
    if parts.scheme != "https" and (proxied or not is_loopback):
        raise _PlaintextError(f"{parts.scheme}://{parts.netloc.rpartition('@')[2]} is not encrypted; "
                              "use https://, or pass plaintext=True on a network that you trust")


def _room(to: str | None, with_: str | None = _OMITTED) -> dict[str, str | None]:
    """Returns the arguments that name a room. Raises ValueError if some were passed, but none has a value."""
    room = {name: value for name, value in (("to", to), ("with_", with_)) if value is not _OMITTED}
    if room and not any(room.values()):
        raise ValueError("the room is None or empty; name a room, omit the argument, or use reply() to answer a message")
    return room


def _purge_path(by: str, to: str) -> str:
    if not by:
        raise ValueError("`by` is None or empty; name a user, or omit the argument")
    return "/v1/messages" + _query(by=None if by is _OMITTED else by, **_room(to))


def _integer(digits: str) -> int | str:
    """Returns an integer that is too long for Python to convert (by default, over 4,300 digits) as a string."""
    try:
        return int(digits)
    except ValueError:
        return digits


def _json(body: bytes) -> Any:
    try:
        return json.loads(body or "null", parse_int=_integer)
    except ValueError as fault:
        raise ConnectionError("the response is not JSON; check the server's address, and any proxy in between") from fault


def _body(value: Any) -> bytes | None:
    return None if value is None else json.dumps(value).encode()


def _query(**parameters: Any) -> str:
    """Returns the parameters that are not None as a query string. `with_` and `as_` lose their underscores."""
    given = {name.rstrip("_"): "true" if value is True else value for name, value in parameters.items() if value is not None}
    return "?" + urllib.parse.urlencode(given, quote_via=urllib.parse.quote) if given else ""


def _fields(message: Mapping[str, Any]) -> Mapping[str, Any]:
    """Returns the message that an event contains, or else the argument."""
    return message.get("room") or message.get("edited") or message.get("updated") or message


def _name(message: MessageRef) -> list[Any]:
    if not isinstance(message, Mapping):
        return ["log.rooms", message] if isinstance(message, int) else message
    fields = _fields(message)
    if "id" in fields:
        return ["log.rooms", fields["id"]]
    if isinstance(name := fields.get("name"), list) and not name[0].endswith(".rooms"):
        return name
    raise _refused(404, "activity_absent", "the message has no ID, because it was not stored")


def _path(message: MessageRef) -> str:
    origin, number = _name(message)
    return f"/v1/activities/{urllib.parse.quote(str(origin), safe='')}/{int(number)}"


def _refused(status: int, code: str, detail: str) -> Refused:
    """Returns the error for a request that the client need not send to know its response."""
    problem = io.BytesIO(json.dumps({"code": code, "detail": detail}).encode())
    with urllib.error.HTTPError("", status, "", http.client.HTTPMessage(), problem) as response:
        return Refused(response)


def _is_wrong_address(fault: OSError) -> bool:
    reason = getattr(fault, "reason", None)
    cause = reason if isinstance(reason, OSError) else fault
    unknown_host = isinstance(cause, socket.gaierror) and cause.errno == socket.EAI_NONAME
    return unknown_host or isinstance(cause, (ssl.SSLCertVerificationError, urllib.error.URLError))


def _may_be_restart(fault: Refused) -> bool:
    """A proxy can send these statuses while Herald restarts. Its errors have no code."""
    return fault.status in (404, 500) and not fault.code


def _file_path(file: StoredFile | str) -> str:
    return "/v1/files/" + urllib.parse.quote(file if isinstance(file, str) else file["id"], safe="")


class _Uploaded(dict[str, Any]):
    """A StoredFile whose bytes are known. `image_format` is such as "png", or empty if the file is no image."""

    image_format = ""


_IMAGE_SIGNATURES = {"png": rb"\x89PNG\r\n\x1a\n", "jpeg": rb"\xff\xd8\xff", "gif": rb"GIF8[79]a", "webp": rb"RIFF....WEBP"}


def _image_format(start: bytes) -> str:
    return next((format for format, pattern in _IMAGE_SIGNATURES.items() if re.match(pattern, start, re.DOTALL)), "")


def _attachment(file: StoredFile | str) -> Activity:
    """Describes a file for `object.attachment`. The name decides the type only if upload() has not seen the bytes."""
    name = None if isinstance(file, str) else file["name"]
    extension = re.search(r"\.(png|jpe?g|gif|webp)$", (name or "").lower())
    format = getattr(file, "image_format", extension and extension[1].replace("jpg", "jpeg"))
    media_type = f"image/{format}" if format else "application/octet-stream"
    return _given(type="Image" if format else "Document", name=name, mediaType=media_type, url=_file_path(file))


def _mention(login: str) -> Activity:
    """Returns the tag for which the chat notifies a user."""
    return {"type": "Mention", "name": f"@{login}"}


def _activity(what: str | Activity, replied: Message | None = None, files: Iterable[StoredFile | str] = (),
              **more: str) -> Activity:
    """Wraps text in an Activity Streams Note."""
    if not isinstance(what, str):
        return what
    note: Activity = {"type": "Note", "mediaType": "text/plain", "content": what}
    if replied and "id" in replied:
        note |= {"inReplyTo": f"log.rooms/{replied['id']}", "tag": [_mention(replied["activity"]["authenticated_user"])]}
    if attachments := [_attachment(file) for file in files]:
        note["attachment"] = attachments
    return {"@context": "https://www.w3.org/ns/activitystreams", "type": "Create", **more, "object": note}


def _kept_by_edit(message: Message) -> Activity:
    """Returns the fields of a note that outlast an edit of its text: the message that it answers, and its remaining files."""
    note = message["activity"].get("object", message["activity"])
    if not isinstance(note, dict):
        return {}

    def exists(entry: Any) -> bool:
        url = str(entry.get("url")) if isinstance(entry, dict) else ""
        return not url.startswith(_file_path("")) or url in map(_file_path, message.get("files", ()))

    entries = note.get("attachment") or []
    kept = list(filter(exists, entries if isinstance(entries, list) else [entries]))
    reply = _given(inReplyTo=note["inReplyTo"], tag=note.get("tag")) if note.get("inReplyTo") else {}
    return reply | _given(attachment=kept or None)


def text_of(message: Message | Event) -> str:
    """Returns the text of a message or of a `room` event, or an empty string if it has none."""
    activity = message.get("room", message).get("activity", {})
    places = (activity.get("object"), activity)
    return next((one["content"] for one in places if isinstance(one, dict) and isinstance(one.get("content"), str)), "")


class _Retries:
    """Chooses the delays between attempts, and logs why they fail."""

    def __init__(self, task: str) -> None:
        self.task = task
        self.reset()

    def reset(self) -> None:
        self.failures = 0
        self.logged: set[str] = set()

    def delay(self, fault: Exception) -> float:
        self.failures += 1
        if self.failures > 1 and str(fault) not in self.logged:  # One failure may be a restart.
            self.logged.add(str(fault))
            untrusted = isinstance(getattr(fault, "reason", None), ssl.SSLCertVerificationError)
            remedy = "; to trust your own certificate, pass `context`" if untrusted else ""
            _log.warning("Cannot %s, and will keep trying: %s%s", self.task, str(fault) or repr(fault), remedy)
        delay: float = min(PAUSE_S, 0.25 * 2 ** min(self.failures, 10)) * random.uniform(0.5, 1)
        return delay + (fault.wait if isinstance(fault, Refused) and fault.status in (429, 503) else 0)


class _Client:
    """The address, the credentials, and what the client has learnt from responses."""

    def __init__(self, address: str, login: str, password: str, token: object, timeout: float, plaintext: bool) -> None:
        if not re.match("https?://", address, re.IGNORECASE):
            raise ValueError("the server's address must start with http:// or https://")
        self._proxies = urllib.request.getproxies()
        if not plaintext:
            _refuse_plaintext(address)
            self._proxies.pop("http", None)  # A proxy could take a request for loopback to another machine.
        self._plaintext = plaintext
        self.address = address.rstrip("/")
        self.timeout = timeout
        self.me: Me | None = None  # identify() sets it.
        self.cursor = ""  # The cursor of the latest event of any subscription.
        # The latest known database revision. Users who were removed from a room by then do not receive this client's messages.
        self.clock = (0, 0)
        self._doubts_clock = False  # The server may lack that revision.
        self.headers = {"Content-Type": "application/json"}
        self._account = ""  # The UUID of the access token's user, once the server has named it.
        self._login, self._has_token = login, bool(token)
        if login:
            self.headers["Authorization"] = "Basic " + base64.b64encode(f"{login}:{password}".encode()).decode()
        if isinstance(token, str) and token and not self._use_token(token):
            raise ValueError("the argument `token` is not a token")

    def file_url(self, file: StoredFile | str) -> str:
        """Returns the address of a file. It needs credentials, so it suits a link for users who are signed in."""
        return self.address + _file_path(file)

    def avatar_url(self, user_uuid: str) -> str:
        return f"{self.address}/v1/identities/{urllib.parse.quote(user_uuid, safe='')}/avatar"

    def _use_token(self, token: object) -> bool:
        if not isinstance(token, str) or not re.fullmatch(r"[\w.~+/=-]+", token.strip(), re.ASCII):
            return False
        self.headers["Authorization"] = "Bearer " + token.strip()
        return True

    def _use_new_token(self, token: object) -> None:
        if not self._use_token(token):
            raise _TokenError("the token function returned something other than a token")


class _Exchange:
    """The context of one request, in which the client learns its user and the database revision.

    A server that lacks the client's revision is either behind its cluster or was rolled back. A linearizable request is safe in
    both cases, and only after a rollback does it return an earlier revision."""

    def __init__(self, client: _Client, more: Mapping[str, str] | None) -> None:
        self.client, self.known, self.headers = client, client.clock, {**client.headers, **(more or {})}
        self.awaits_clock = self.headers.get("Herald-Clock") == "%d.%d" % self.known
        self.verifies = self.awaits_clock and client._doubts_clock
        if self.verifies:
            del self.headers["Herald-Clock"]
            self.headers |= _LINEARIZABLE

    def __enter__(self) -> "_Exchange":
        return self

    def __exit__(self, *_: object) -> None:
        if self.awaits_clock:  # The request may have timed out while the server waited for the revision, or for a quorum.
            self.client._doubts_clock = not self.verifies

    def learn(self, status: int, headers: Mapping[str, str] | email.message.Message) -> None:
        client = self.client
        client._account = headers.get("Herald-Account") or client._account
        if not (text := headers.get("Herald-Clock")):
            return
        epoch, count = map(int, text.split("."))
        clock, self.awaits_clock = (epoch, count), False
        if self.verifies and status < 300 and clock < self.known == client.clock:
            client.clock = clock
            _log.warning("The server has gone back from revision %d.%d to %s, and has lost recent changes.", *self.known, text)
        client.clock = max(client.clock, clock)
        client._doubts_clock = clock < min(self.known, client.clock)


def _get(path: str) -> _Steps[Any]:
    return (yield "GET", path, None)


def _replies_parameter(replies: bool | None) -> str | None:
    return None if replies or replies is None else "false"


def _threads_request(method: str, body: Any = None, **query: Any) -> _Steps[Any]:
    return (yield method, "/v1/threads" + _query(**query), body)


def _thread_authors(get: Callable[[str], _Steps[Any]], **query: Any) -> _Steps[dict[str, str]]:
    """Maps the UUIDs of the authors of a thread's latest replies and of its root to their logins."""
    try:
        page = yield from get("/v1/messages" + _query(**query, limit=_TAGGED_REPLIES))
        messages, users = page["messages"], page["authors"]
        if messages and "thread" in messages[-1]:
            page = yield from get("/v1/messages" + _query(**query, after=0, limit=1))
            messages += [message for message in page["messages"] if "thread" not in message]
            users |= page["authors"]
    except Refused as refused:
        if refused.status not in (400, 403, 404) or not refused.code:
            raise
        return {}  # A credential may be able to publish without reading.
    authors = {one["author"]: users.get(one["author"], {"login": one["activity"]["authenticated_user"]}) for one in messages}
    # Two bots that answer mentions would notify each other without end.
    return {author: user["login"] for author, user in authors.items() if not user.get("bot")}


class _Publication:
    """One message, and the decision whether to send it again."""

    def __init__(self, client: _Client, what: str | Activity, room: Mapping[str, str | None], key: str | None,
                 timeout: float | None, files: Iterable[StoredFile | str], thread: int | None, in_room: bool,
                 replied: Message | None = None) -> None:
        if key and not re.fullmatch("[ -~]{1,255}", key):
            raise ValueError("a key has 1 to 255 printable ASCII characters")
        self.client = client
        self.is_public = room.get("to") is None and room.get("with_") is None
        if thread is not None and (self.is_public or type(thread) is not int or thread < 1):
            raise ValueError("`thread` needs a room, and must be a number: the ID of a message in that room")
        if in_room and not thread and not replied:
            raise ValueError("`in_room` needs `thread`")
        self.room, self.thread, self.in_room, self.replied = room, thread, in_room, replied or {}
        if isinstance(files, (str, Mapping)):
            raise TypeError("`files` is a list of files or of their IDs")
        files = list(files)
        ids = ",".join(file if isinstance(file, str) else file["id"] for file in files)
        self.path = "/v1/activities" + _query(**room, files=ids or None)
        self.queue = _query(to=room.get("to"), with_=room.get("with_")).lower()  # Messages of one queue keep their order.
        self.headers = {"Idempotency-Key": key or uuid.uuid4().urn}  # With the key, a retry is not published twice.
        self.bind_to_user()
        # A repeat with the caller's key must have the same content, so such a note has no random ID.
        activity = _activity(what, replied, files) if key else _activity(what, replied, files, id=uuid.uuid4().urn)
        self.body = _body(activity)
        self.untagged = activity if thread and isinstance(what, str) else None  # A reply's note, until it has its tags.
        self.deadline = None if timeout is None else time.monotonic() + timeout
        self.retries = _Retries("publish")
        self.fault: Exception | None = None

    @classmethod
    def reply(cls, client: _Client, event: Message | Event, what: str | Activity, key: str | None,
              timeout: float | None, files: Iterable[StoredFile | str], thread: int | None, in_room: bool) -> "_Publication":
        message = event.get("room") or event.get("edited") or event
        room = {"to": message.get("group"), "with_": message.get("peer")}
        name = message.get("name")
        if not any(room.values()) and (not isinstance(name, list) or "activity" not in message or name[0].endswith(".rooms")):
            raise ValueError("reply() needs the whole message, as a subscription or the history has returned it")
        thread = message.get("thread") if thread is None else thread
        answer = cls(client, what, room, key, timeout, files, thread, in_room, message)
        answer.queue = _query(to=message.get("to"), with_=message.get("with")).lower()
        return answer

    def get(self, path: str) -> _Steps[Any]:
        client: Any = self.client
        return (yield functools.partial(client._fetch, "GET", path, None, self.time_left(client.timeout), _LINEARIZABLE))

    def prepare_reply(self) -> _Steps[None]:
        """Adds the tags to the text of a reply."""
        if not self.untagged:
            return
        authors = {self.replied["author"]: self.replied["activity"]["authenticated_user"]} if "author" in self.replied else {}
        authors |= yield from _thread_authors(self.get, to=self.room.get("to"), with_=self.room.get("with_"),
                                              thread=self.thread)
        sender = (self.room.get("as_") or self.client._account or self.client._login).casefold()
        tags = [_mention(login) for author, login in authors.items() if sender not in (author, login.casefold())]
        self.untagged["object"] |= {"inReplyTo": f"log.rooms/{self.replied.get('id', self.thread)}", "tag": tags}
        self.body, self.untagged = _body(self.untagged), None

    def next_path(self) -> str:
        return f"{self.path}&thread={self.thread}{'&in_room=true' if self.in_room else ''}" if self.thread else self.path

    def next_headers(self) -> dict[str, str]:
        """Returns the headers of the next attempt, with the revision that the client knows by now."""
        clock = self.client.clock
        return self.headers | ({"Herald-Clock": "%d.%d" % clock} if "?" in self.path and any(clock) else {})

    def bind_to_user(self) -> None:
        """Makes the server refuse the message if a later token belongs to another user."""
        if self.client._account:
            self.headers.setdefault("Herald-Account", self.client._account)

    def time_left(self, most: float) -> float:
        """Returns `most`, or less if the deadline is nearer. Raises TimeoutError after the deadline."""
        left = most if self.deadline is None else min(most, self.deadline - time.monotonic())
        if left <= 0 < most:
            self.time_out()
        return left

    def time_out(self) -> NoReturn:
        raise TimeoutError("the message was not confirmed in time, but may have been published") from self.fault

    def delay_after(self, fault: Refused | OSError) -> float:
        """Returns the seconds before the next attempt. Raises the fault if there must be none."""
        self.fault = fault
        self.bind_to_user()
        if self.thread and self.thread == self.replied.get("thread") and getattr(fault, "code", "") in _ROOT_MAY_BE_GONE:
            self.thread = self.replied["id"]  # A reply also names its thread.
            return 0
        if not self.may_retry(fault):
            self.time_left(1)
            raise fault
        return self.time_left(self.retries.delay(fault))

    def may_retry(self, fault: Refused | OSError) -> bool:
        # The server forgets the key of a public message when it restarts. It may also cut off a message that is too large.
        is_repeatable = not self.is_public and len(self.body or b"") <= _STORED_MAX_BYTES
        if isinstance(fault, Refused):  # A known revision proves that the address is right.
            return fault.later or (is_repeatable and any(self.client.clock) and _may_be_restart(fault))
        if any(isinstance(cause, (ConnectionRefusedError, _TokenError)) for cause in (fault, getattr(fault, "reason", None))):
            return True  # Nothing was sent.
        return is_repeatable and not _is_wrong_address(fault)


class _Feed:
    """The state of a subscription, and the parser of its Server-Sent Events."""

    def __init__(self, client: _Client, cursor: str | int, events: Iterable[OptionalEvent], heartbeat: int | None,
                 rooms: bool | str, **query: Any) -> None:
        self.client = client
        self.cursor = client.cursor = str(cursor)
        names = re.findall("[^,]+", events if isinstance(events, str) else ",".join(events))
        self.events = ",".join(name for name in names if "details" not in names or name not in ("presence", "members"))
        self.query = query | {"rooms": "all" if rooms == "all" else bool(rooms) or None, "heartbeat": heartbeat}
        self.silence = 2 * heartbeat + 1 if heartbeat else SILENCE_S
        self.retries = _Retries("subscribe")
        self.fields: dict[str, str] = {}
        self.started = False

    def path(self) -> str:
        """Returns the path of the next connection."""
        return "/v1/activities" + _query(since=self.cursor, **self.query, events=self.events or None)

    def connected(self, content_type: str) -> None:
        if content_type != "text/event-stream":
            raise ConnectionError("the response is not a stream of events; check the server's address, and any proxy in between")
        self.fields = {}

    def parse(self, line: bytes) -> Event | None:
        """Takes one line, and returns the event that it completes."""
        if line != b"\n":
            name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")  # The last line may be cut off.
            self.fields[name] = value
            return None
        fields, self.fields = self.fields, {}
        data: Event | None = _json(fields.get("data", "").encode())
        if "id" in fields:  # Only a cursor proves that a connection is good. A proxy may send the headers and nothing else.
            self.cursor = self.client.cursor = fields["id"]
            self.started = True
            self.retries.reset()
        kind = fields.get("event")
        if kind == "gone" and "thread" in fields:
            return {kind: data, "thread": int(fields["thread"])}
        return None if data is None or kind == "heartbeat" else {kind: data} if kind else data

    def delay_after(self, fault: Refused | OSError) -> float:
        """Returns the seconds before the next attempt. Raises the fault if there must be none."""
        if isinstance(fault, Refused) and not fault.later and not (self.started and _may_be_restart(fault)):
            if fault.code == "credentials_wrong":
                fault.add_note("Check whether the credential was revoked, or the account was disabled or renamed.")
            raise fault
        return self.retries.delay(fault)


def _given(**fields: Any) -> dict[str, Any]:
    return {name: value for name, value in fields.items() if value is not None}


def _all_pages(path: str, field: str, after: str | None = None, **query: Any) -> _Steps[list[Any]]:
    entries = []
    while True:
        page = yield "GET", path + _query(**query, limit=1000, after=after), None
        entries += page[field]
        if not (after := page.get("next")):
            return entries


def _user_uuid(user: str) -> _Steps[str]:
    return user if _UUID.fullmatch(user) else str((yield "GET", "/v1/identities" + _query(login=user), None)["uuid"])


def _joined_room(client: _Client, to: str) -> _Steps[dict[str, Any]]:
    """Finds a room of a token's user. A token that is limited to rooms may not search the lists of groups and rooms."""
    try:
        rooms = (yield from _get("/v1/read" + _query(to=to)))["rooms"] if client._has_token else []
    except Refused as refused:
        if refused.later:
            raise
        return {}
    return dict(rooms[0]) if rooms else {}


def _room_path(client: _Client, room: str) -> _Steps[str]:
    if _UUID.fullmatch(room):
        return f"/v1/rooms/{room}"
    name = room.removeprefix("@")
    if (joined := (yield from _joined_room(client, f"@{name}"))).get("user_room"):
        return f"/v1/rooms/{joined['group']}"
    for found in (yield from _all_pages("/v1/rooms", "rooms", q=name)):
        if found["name"].casefold() == name.casefold():
            return f"/v1/rooms/{found['uuid']}"
    raise _refused(404, "group_absent", f"there is no room @{name}, or it is private")


def _member_path(client: _Client, room: str, user: str) -> _Steps[str]:
    return f"{(yield from _room_path(client, room))}/members/{(yield from _user_uuid(user))}"


def _own_member_path(client: _Client, room: str) -> _Steps[str]:
    found = yield "GET", (yield from _room_path(client, room)), None  # The response also names the user of an access token.
    if not (user := client._account or client._login):
        raise ValueError("only a user can join or leave a room; pass a login and password, or an access token")
    return (yield from _member_path(client, found["uuid"], user))


def _reaction_path(message: MessageRef, emoji: str) -> str:
    return f"{_path(message)}/reactions/{urllib.parse.quote(emoji, safe='')}"


def _own_files() -> _Steps[OwnFiles]:
    page = yield "GET", "/v1/files", None
    rest = (yield from _all_pages("/v1/files", "files", page["next"])) if page["next"] else []
    return {"files": page["files"] + rest, "used": page["used"], "quota": page["quota"], "max": page["max"]}


def _opened(source: Source) -> contextlib.AbstractContextManager[IO[bytes]]:
    """Closes only a file that it has opened itself."""
    if isinstance(source, (bytes, bytearray, memoryview)):
        return io.BytesIO(source)
    if not isinstance(source, (str, os.PathLike)):
        if hasattr(source, "seekable") and source.seekable() and (position := source.tell()):
            if not source.read(1):
                raise ValueError("the file is at its end, so it would be sent empty; call seek(0) first")
            source.seek(position)
        return contextlib.nullcontext(source)
    if not stat.S_ISREG(os.stat(source).st_mode):
        raise ValueError(f"{os.fspath(source)} is not a regular file")
    return open(source, "rb")


@contextlib.contextmanager
def _replacing(path: str | os.PathLike[str]) -> Iterator[IO[bytes]]:
    """Yields a temporary file, which replaces `path` if the block succeeds."""
    if os.path.exists(path) and not os.path.isfile(path):  # Even /dev/null would be replaced.
        raise ValueError(f"{os.fspath(path)} is not a regular file; name a file, or pass a binary file object")
    temporary = os.path.join(os.path.dirname(path), f".herald-{uuid.uuid4().hex}.part")
    try:
        with open(temporary, "xb") as file:
            yield file
        os.replace(temporary, path)
    finally:
        with contextlib.suppress(FileNotFoundError):
            os.unlink(temporary)


_BYTES = {"Content-Type": "application/octet-stream"}


class _Transfer:
    """What uploads and downloads share. The client's methods are steps here, so its class can be blocking or asynchronous."""

    def __init__(self, client: Any, task: str, progress: Progress | None, timeout: float | None) -> None:
        self.client, self.progress, self.timeout = client, progress, timeout
        self.retries = _Retries(task)
        self.advanced = time.monotonic()
        self.seconds: float = client.timeout if timeout is None else min(client.timeout, timeout / 2)  # Of one attempt.

    def advance(self, done: int, total: int) -> None:
        self.retries.reset()
        if self.progress:
            self.progress(done, total)
        self.advanced = time.monotonic()

    def recover(self, fault: Refused | OSError) -> _Steps[None]:
        """Waits before the next attempt. Raises the fault if there must be none."""
        if (not fault.later or fault.code == "file_missing") if isinstance(fault, Refused) else _is_wrong_address(fault):
            raise fault
        delay = self.retries.delay(fault)
        if self.timeout is not None and time.monotonic() + delay - self.advanced > self.timeout:
            raise TimeoutError(f"the transfer has made no progress in time: {fault}") from fault
        yield functools.partial(self.client._pause, delay)

    def persist(self, attempt: Callable[[], _Steps[_T]]) -> _Steps[_T]:
        while True:
            try:
                return (yield from attempt())
            except (Refused, OSError) as fault:
                yield from self.recover(fault)

    def fetch(self, method: str, path: str, body: bytes | None = None, headers: Mapping[str, str] | None = None) -> _Steps[Any]:
        return (yield functools.partial(self.client._fetch, method, path, body, self.seconds, headers))


class _Upload(_Transfer):
    """Sends a file in requests whose size follows the speed of the network. The server ignores bytes that it already has."""

    def __init__(self, client: Any, file: IO[bytes], progress: Progress | None, timeout: float | None) -> None:
        super().__init__(client, "upload", progress, timeout)
        if isinstance(file, io.TextIOBase) or not file.seekable():
            raise ValueError("upload() needs a binary file that is seekable; save a stream in a temporary file first")
        self.file, self.start = file, file.tell()
        self.image_format = _image_format(file.read(12))
        self.size = file.seek(0, os.SEEK_END) - self.start
        self.version = self.current_version()
        self.piece, self.piece_max = _PIECE_FIRST, _PIECE_MAX
        self.creation: tuple[bytes | None, dict[str, str]] | None = None  # The request that may have created the file.

    def current_version(self) -> tuple[int, int] | None:
        try:
            status = os.fstat(self.file.fileno())
        except (OSError, AttributeError):  # The file is not on a disk.
            return None
        return status.st_size, status.st_mtime_ns

    def run(self, name: str, resumed: str | None) -> _Steps[StoredFile]:
        file = None
        try:
            file = yield from (self.find(resumed) if resumed else self.create(name))
            yield from self.send(file["id"], file["received"])
            uploaded = _Uploaded(id=file["id"], name=file["name"], size=file["size"])
            uploaded.image_format = self.image_format
            return cast(StoredFile, uploaded)
        except GeneratorExit:
            raise
        except BaseException as fault:
            if not (resumed and isinstance(fault, (Refused, OSError))) and (file or not isinstance(fault, Refused)):
                yield from self.discard(file)
            raise

    def discard(self, file: Any) -> _Steps[None]:
        """If this fails too, the server deletes the file after a day."""
        self.seconds = _CLEANUP_S
        with contextlib.suppress(Refused, OSError, Closed):
            if not file and self.creation:  # Its key makes the repeated request return the ID.
                file = yield from self.fetch("POST", "/v1/files", *self.creation)
            if file and "message" not in file:  # An earlier process may have attached it already.
                yield from self.fetch("DELETE", _file_path(file["id"]))

    def create(self, name: str) -> _Steps[Any]:
        features = (yield from self.persist(lambda: self.fetch("GET", "/v1/features")))["features"]
        if "files" not in features:
            raise _refused(403, "uploads_off", "uploads are off on this server; an admin can turn them on with herald.files.size")
        self.creation = creation = _body({"name": name, "size": self.size}), {"Idempotency-Key": uuid.uuid4().urn}
        return (yield from self.persist(lambda: self.fetch("POST", "/v1/files", *creation)))

    def find(self, id: str) -> _Steps[Any]:
        file = next((one for one in (yield from self.persist(_own_files))["files"] if one["id"] == id), None)
        if not file:
            raise _refused(404, "file_absent", "the upload has expired or was deleted; start again")
        if file["size"] != self.size:
            raise ValueError(f"the upload has {file['size']} bytes, but the source has {self.size}")
        return file

    def read(self, offset: int) -> bytes:
        self.file.seek(self.start + offset)
        data = self.file.read(min(self.piece, self.size - offset))
        if not data or self.current_version() != self.version:
            raise ValueError("the file changed during the upload; wait until it is complete, or upload a copy")
        return data

    def resize(self, size: float) -> None:
        self.piece = int(max(_PIECE_MIN, min(size, self.piece_max)))

    def send(self, id: str, received: int) -> _Steps[None]:
        asks = False  # After a restore, the server can have fewer bytes than it has confirmed. An empty request asks how many.
        self.advance(received, self.size)
        while received < self.size:
            offset, data = (0, b"") if asks else (received, self.read(received))
            began = time.monotonic()
            try:
                received = (yield from self.fetch("PUT", f"{_file_path(id)}?offset={offset}", data, _BYTES))["received"]
            except (Refused, OSError) as fault:
                if isinstance(fault, Refused) and fault.code == "offset_mismatch":
                    asks = True
                else:
                    yield from self.slow_down(fault, len(data))
                continue
            if not asks:
                self.resize(self.piece * min(4, min(_PIECE_S, self.seconds / 2) / max(time.monotonic() - began, 0.001)))
            asks = False
            self.advance(received, self.size)

    def slow_down(self, fault: Refused | OSError, size: int) -> _Steps[None]:
        status = fault.status if isinstance(fault, Refused) else None
        if status == 413 and size > _PIECE_MIN:  # A proxy has a lower limit than the server.
            self.piece_max = size // 2
            self.resize(self.piece_max)
            return
        if status in (None, 408, 504):
            self.resize(self.piece / 4)
        yield from self.recover(fault)


class _Download(_Transfer):
    """Writes a file as it arrives, and asks for the rest after a lost connection."""

    def __init__(self, client: Any, out: IO[bytes], progress: Progress | None, timeout: float | None) -> None:
        super().__init__(client, "download", progress, timeout)
        self.out, self.written, self.crc = out, 0, 0

    def open(self, path: str) -> _Steps[Any]:
        headers = {"Accept-Encoding": "identity"} | ({"Range": f"bytes={self.written}-"} if self.written else {})
        response = yield functools.partial(self.client._open, "GET", path, None, self.seconds, headers)
        if response.headers.get("Content-Type", "").startswith("text/html"):
            response.close()
            raise ConnectionError("the response is a web page; check the server's address, and any proxy in between")
        return response

    def run(self, path: str) -> _Steps[int]:
        while True:
            with contextlib.closing((yield from self.persist(lambda: self.open(path)))) as response:
                fault = yield from self.copy(response)
            if not fault:
                break
            yield from self.recover(fault)
        # A server may notice that its copy is damaged only at the end, and then cuts the connection. A download that resumes at
        # another node has a good end, but the damaged start.
        if int(response.headers.get("Herald-Checksum", self.crc)) != self.crc:
            raise _refused(503, "file_missing", "the downloaded data is damaged; try again")
        return self.written

    def copy(self, response: Any) -> _Steps[OSError | None]:
        """Returns a failure of the network, and raises a failure of the output."""
        position = self.written if response.status == 206 else 0  # A proxy may ignore the range.
        total = position + int(response.headers.get("Content-Length", 0))
        while True:
            try:
                data = yield functools.partial(self.client._receive, response)
            except OSError as fault:
                return fault
            if not data:
                return ConnectionError("the response is incomplete") if position < total else None
            new, position = data[self.written - position:], position + len(data)
            if new:
                self.out.write(new)
                self.written, self.crc = position, zlib.crc32(new, self.crc)
                self.advance(position, total)


class _Requests(_Client):
    """Methods that are written once as steps, from which each client derives its own blocking or asynchronous method.

    `user` is a login or a UUID. `room` is a user room's UUID, or its name with or without the "@"."""

    def identify(self) -> _Steps[Me]:
        """Looks up the user of the password or access token, and sets `me`."""
        if self._login:
            user = yield "GET", "/v1/identities" + _query(login=self._login), None
        else:
            claims = yield "GET", "/oauth/userinfo", None
            user = yield "GET", f"/v1/identities/{claims['sub']}", None
        self.me = Me(login=user["login"], uuid=user["uuid"])
        return self.me

    def history(self, /, to: str | None = _OMITTED, **query: Any) -> _Steps[Page]:
        """Returns one page of stored messages: newest first, or oldest first with `after`. The other parameters are `with_`,
        `before`, `limit`, `q`, `by`, `mentions`, `files`, `pinned` and `saved`. Without a room, it covers all the user's rooms.

        `thread` selects one thread, and `fold` omits replies up to an ID. A reply has its root's ID in "thread", and a root has
        "replies", with "count" and "last". `replies=False` leaves out the replies that were not also sent to the room. A deleted
        root with replies then has "deleted" and an empty "activity"."""
        query["replies"] = _replies_parameter(query.get("replies"))
        room = _room(to, query.pop("with_", _OMITTED))
        page: Page = yield from _get("/v1/messages" + _query(**room, **query))
        return page

    def rooms(self, *, replies: bool = True) -> _Steps[list[dict[str, Any]]]:
        """Lists the user's rooms, with the read marker `read` and the count `unread`. `replies` works as in history()."""
        path = "/v1/read" + _query(replies=_replies_parameter(replies))
        return list((yield from _get(path))["rooms"])

    def mark_read(self, message: int, to: str | None = None, *, with_: str | None = None, replies: bool = True) -> _Steps[None]:
        """Moves the user's read marker forwards to the message with this ID. With `replies=False`, threads stay unread."""
        query = _query(to=to, with_=with_, replies=_replies_parameter(replies))
        yield "PUT", "/v1/read" + query, {"id": message}

    def threads(self, *, before: int | None = None) -> _Steps[ThreadPage]:
        """Returns one page of the threads that the user follows, with the latest reply first. `before` takes a page's "next"."""
        return _threads_request("GET", before=before)

    def get_thread(self, thread: int, to: str | None = None, *, with_: str | None = None) -> _Steps[dict[str, Any]]:
        """Returns the thread of the message with this ID: its room, "thread", "following", "read", "unread" and "replies".

        "root" is None if it is deleted or unreadable. "reply" is the first unread reply, or else the latest."""
        return _threads_request("GET", to=to, with_=with_, thread=thread)

    def follow_thread(self, thread: int, to: str | None = None, *, with_: str | None = None) -> _Steps[None]:
        yield from _threads_request("PUT", {"following": True}, to=to, with_=with_, thread=thread)

    def unfollow_thread(self, thread: int, to: str | None = None, *, with_: str | None = None) -> _Steps[None]:
        yield from _threads_request("PUT", {"following": False}, to=to, with_=with_, thread=thread)

    def mark_thread_read(self, thread: int, reply: int, to: str | None = None, *, with_: str | None = None) -> _Steps[None]:
        """Moves the user's read marker of one thread forwards to the reply with this ID."""
        yield from _threads_request("PUT", {"read": reply}, to=to, with_=with_, thread=thread)

    def mark_unread(self, message: int | None, to: str | None = None, *, with_: str | None = None,
                    thread: int | None = None) -> _Steps[None]:
        """Marks a room, or one of its threads, as unread from the message with this ID on. Only None clears the mark."""
        path = "/v1/read" if thread is None else "/v1/threads"
        yield "PUT", path + _query(to=to, with_=with_, thread=thread), {"unread": message}

    def save(self, message: MessageRef) -> _Steps[None]:
        """Saves a stored message in the user's private list. history(saved=True) returns that list."""
        yield "PUT", f"{_path(message)}/saved", None

    def unsave(self, message: MessageRef) -> _Steps[None]:
        yield "DELETE", f"{_path(message)}/saved", None

    def get_status(self, user: str) -> _Steps[dict[str, str]]:
        """Returns "text", "text_until" and "paused_until" of the user with this UUID, as far as they are set."""
        return dict((yield from _get(f"/v1/identities/{urllib.parse.quote(user, safe='')}/status")))

    def set_status(self, user: str, status: Mapping[str, str]) -> _Steps[None]:
        """Replaces the user's own status. An empty one removes the text and ends the pause. Times are in RFC 3339."""
        yield "PUT", f"/v1/identities/{urllib.parse.quote(user, safe='')}/status", dict(status)

    def _prepare_reply(self, message: _Publication) -> _Steps[None]:
        return message.prepare_reply()

    def edit(self, message: MessageRef, what: str | Activity) -> _Steps[None]:
        """Replaces one of the user's room messages. With text, it keeps the description of its files, and stays a reply.

        With a token that is limited to rooms, text needs the whole message or {"id": ID, "to": ROOM}."""
        (origin, number), activity = _name(message), _activity(what)
        if isinstance(what, str) and origin == "log.rooms" and (id := int(number)) > 0:
            room = _fields(message) if self._has_token and isinstance(message, Mapping) else {}
            to = room.get("group") or room.get("to")
            try:
                page = yield "GET", "/v1/messages" + _query(after=id - 1, limit=1, to=to), None, _LINEARIZABLE
            except Refused as refused:
                if refused.code == "forbidden" and not to:
                    refused.add_note('To name the room, pass the whole message or {"id": ID, "to": ROOM}.')
                raise
            if page["messages"] and page["messages"][0]["id"] == id:
                activity["object"] |= _kept_by_edit(page["messages"][0])
            elif to:
                raise _refused(404, "activity_absent", f"the message is not in the room {to}")
        yield "PUT", _path(message), activity

    def react(self, message: MessageRef, emoji: str) -> _Steps[None]:
        """Adds the user's reaction to a stored message."""
        yield "PUT", _reaction_path(message, emoji), None

    def unreact(self, message: MessageRef, emoji: str) -> _Steps[None]:
        yield "DELETE", _reaction_path(message, emoji), None

    def pin(self, message: MessageRef) -> _Steps[None]:
        """Pins a stored message. history(to, pinned=True) finds a room's pinned messages."""
        yield "PUT", f"{_path(message)}/pin", None

    def unpin(self, message: MessageRef) -> _Steps[None]:
        yield "DELETE", f"{_path(message)}/pin", None

    def typing(self, to: str | None = None, *, with_: str | None = None) -> _Steps[None]:
        """Tells a room that the user is typing. The server forwards this once in three seconds."""
        yield "POST", "/v1/typing" + _query(to=to, with_=with_), None

    def set_topic(self, topic: str, to: str) -> _Steps[None]:
        """Sets a room's topic, as a moderator or an admin. An empty string removes it."""
        yield "PUT", "/v1/topic" + _query(to=to), {"topic": topic}

    def set_notify(self, notify: Literal["all", "mentions", "none"] | None, to: str | None = None, *,
                   with_: str | None = None, default: bool = False) -> _Steps[None]:
        """Chooses which messages of a room notify the user. None returns to the room's default.

        With `default`, a moderator or an admin sets that default instead.
        """
        yield "PUT", "/v1/notify" + _query(to=to, with_=with_), {"default" if default else "notify": notify}

    def _group_uuid(self, group: str) -> _Steps[str]:
        if group == "@general":
            return GENERAL
        if _UUID.fullmatch(group):
            return group
        if (joined := (yield from _joined_room(self, group))) and not joined.get("user_room"):
            return str(joined["group"])
        return str((yield from _get("/v1/groups" + _query(name=group)))["uuid"])

    def set_member(self, /, group: str, user: str, **flags: bool) -> _Steps[None]:
        """Sets `muted`, as a moderator or an admin, or `moderator`, as an admin. An admin also adds the user to the group."""
        room = yield from _Requests._group_uuid(self, group)
        yield "PUT", f"/v1/groups/{room}/members/{(yield from _user_uuid(user))}", flags

    def blocks(self) -> _Steps[list[dict[str, str]]]:
        """Lists the users whom the user has blocked."""
        return list((yield "GET", "/v1/blocks", None)["blocks"])

    def block(self, user: str) -> _Steps[None]:
        """Stops another user's direct messages."""
        yield "PUT", f"/v1/blocks/{(yield from _user_uuid(user))}", None

    def unblock(self, user: str) -> _Steps[None]:
        yield "DELETE", f"/v1/blocks/{(yield from _user_uuid(user))}", None

    def upload(self, source: Source, name: str | None = None, *, id: str | None = None, progress: Progress | None = None,
               timeout: float | None = None) -> _Steps[StoredFile]:
        """Uploads a file, which publish() can then attach to one message. The default name is the last part of the path.

        Resumes after network failures and restarts, and raises TimeoutError after `timeout` seconds without progress. An upload
        that fails or is cancelled, also by an exception in `progress`, deletes its file. `id` continues an upload of the same
        bytes that an earlier process has left unfinished, and keeps it after Refused or OSError."""
        with _opened(source) as file:
            path = getattr(file, "name", None)
            name = name or (os.path.basename(path) if isinstance(path, (str, os.PathLike)) else "")
            if not name and not id:
                raise ValueError("the file needs a name; pass the argument `name`")
            if not id and re.search(r"[\ud800-\udfff]", name):  # Python decodes the invalid bytes of a path to surrogates.
                raise ValueError(f"the file name {name!r} is not valid UTF-8; rename the file, or pass the argument `name`")
            return (yield from _Upload(self, file, progress, timeout).run(name, id))

    def download(self, file: StoredFile | str, target: str | os.PathLike[str] | IO[bytes], *, progress: Progress | None = None,
                 timeout: float | None = None) -> _Steps[int]:
        """Writes a file to a binary file object, or to a path that is replaced once it is complete. Returns the size.

        Resumes and times out like upload()."""
        with _replacing(target) if isinstance(target, (str, os.PathLike)) else contextlib.nullcontext(target) as out:
            return (yield from _Download(self, out, progress, timeout).run(_file_path(file)))

    def files(self) -> _Steps[OwnFiles]:
        """Lists the user's own files, largest first, with the bytes that they use."""
        return _own_files()

    def delete_file(self, file: StoredFile | str) -> _Steps[None]:
        """Deletes one of the user's own files. Its message remains."""
        yield "DELETE", _file_path(file), None

    def set_avatar(self, user: str, image: Source) -> _Steps[None]:
        """Sets a user's avatar to a PNG, JPEG, GIF or WebP image of at most 64 KiB."""
        with _opened(image) as file:
            data = file.read(_AVATAR_MAX_BYTES + 1)  # One more byte is enough for the server to refuse a larger image.
        path = f"/v1/identities/{(yield from _user_uuid(user))}/avatar"
        yield from _Transfer(self, "set an avatar", None, None).fetch("PUT", path, data, _BYTES)

    def remove_avatar(self, user: str) -> _Steps[None]:
        yield "DELETE", f"/v1/identities/{(yield from _user_uuid(user))}/avatar", None

    def create_room(self, name: str, *, private: bool = False, topic: str = "", temporary: bool = False) -> _Steps[UserRoom]:
        """Creates a room, with the user as its moderator. A `temporary` room is quiet, and its moderators can delete it."""
        fields = _given(name=name.removeprefix("@"), private=private, topic=topic, temporary=temporary or None)
        created: UserRoom = yield "POST", "/v1/rooms", fields
        return created

    def list_rooms(self, q: str | None = None, *, all: bool = False, temporary: bool | None = None) -> _Steps[list[UserRoom]]:
        """Lists the open rooms and the user's private rooms. `q` searches the names, and `all` gives an admin every room.

        `temporary` selects or omits temporary rooms."""
        return _all_pages("/v1/rooms", "rooms", q=q, all=all or None, temporary="false" if temporary is False else temporary)

    def get_room(self, room: str) -> _Steps[UserRoom]:
        found: UserRoom = yield "GET", (yield from _room_path(self, room)), None
        return found

    def update_room(self, room: str, *, name: str | None = None, private: bool | None = None,
                    archived: bool | None = None) -> _Steps[UserRoom]:
        """Renames or archives a room, or makes it private, as a moderator or an admin."""
        path = yield from _room_path(self, room)
        changed: UserRoom = yield "PATCH", path, _given(name=name, private=private, archived=archived)
        return changed

    def delete_room(self, room: str) -> _Steps[None]:
        """Deletes a room with its messages. It needs an admin, or a moderator of a temporary room."""
        yield "DELETE", (yield from _room_path(self, room)), None

    def room_members(self, room: str, *, online: bool | Literal["here"] = False,
                     flagged: bool = False) -> _Steps[list[dict[str, Any]]]:
        """Lists the members of a user room, with the filters of members()."""
        path = yield from _room_path(self, room)
        return (yield from _all_pages(f"{path}/members", "members", online=online or None, flagged=flagged or None))

    def add_room_member(self, room: str, user: str, *, muted: bool | None = None, moderator: bool | None = None) -> _Steps[None]:
        """Adds a user to a room. A moderator can also set a member's flags."""
        yield "PUT", (yield from _member_path(self, room, user)), _given(muted=muted, moderator=moderator)

    def remove_room_member(self, room: str, user: str) -> _Steps[None]:
        """Removes a member, who can then return only if a moderator adds them."""
        yield "DELETE", (yield from _member_path(self, room, user)), None

    def join_room(self, room: str) -> _Steps[None]:
        yield "PUT", (yield from _own_member_path(self, room)), None

    def leave_room(self, room: str) -> _Steps[None]:
        yield "DELETE", (yield from _own_member_path(self, room)), None


# --- The blocking client ---


def _blocking(method: Callable[Concatenate[Any, _P], _Steps[_T]]) -> Callable[Concatenate["Herald", _P], _T]:
    """Turns a method of _Requests into a method of Herald."""
    @functools.wraps(method, assigned=("__name__", "__doc__"))
    def run(client: "Herald", /, *arguments: _P.args, **keywords: _P.kwargs) -> _T:
        steps = method(client, *arguments, **keywords)
        try:
            step = next(steps)
            while True:
                try:
                    response = step() if callable(step) else client.request(*step)
                except BaseException as fault:
                    step = steps.throw(fault)
                else:
                    step = steps.send(response)
        except StopIteration as end:
            result: _T = end.value
            return result
    return run


@contextlib.contextmanager
def _network_errors() -> Iterator[None]:
    """Turns a truncated or malformed response into an OSError, like every other network failure."""
    try:
        yield
    except _PlaintextError as fault:
        raise urllib.error.URLError(f"a redirect was not followed: {fault}") from None
    except http.client.InvalidURL:
        raise
    except http.client.HTTPException as fault:
        raise fault if isinstance(fault, OSError) else ConnectionError(f"the response is incomplete: {fault!r}")


_default_context = functools.cache(ssl.create_default_context)  # Loading the system's certificates is slow.


class _PlaintextGuard(urllib.request.BaseHandler):
    """Checks every request before it is sent, which includes each redirect."""

    def default_open(self, request: urllib.request.Request) -> None:
        _refuse_plaintext(request.full_url)


class _RedirectHandler(urllib.request.HTTPRedirectHandler):
    """Keeps the credentials from another origin, as aiohttp and browsers do."""

    def redirect_request(self, req: urllib.request.Request, *arguments: Any, **keywords: Any) -> urllib.request.Request | None:
        following = super().redirect_request(req, *arguments, **keywords)
        if following and urllib.parse.urlsplit(following.full_url.lower())[:2] != urllib.parse.urlsplit(req.full_url.lower())[:2]:
            following.remove_header("Authorization")
        return following


class Subscription(Iterator[Event]):
    """An iterator of events that connects when it is first used. `with` waits until it has started. See Herald.subscribe()."""

    def __init__(self, herald: "Herald", feed: _Feed) -> None:
        self._feed = feed
        self._closer = _Closer()
        self._lines = herald._read(feed, self._closer)
        self._event: Event | None = None

    @property
    def cursor(self) -> str:
        """The position after the latest event. Pass it to subscribe() to resume, also in another process."""
        return self._feed.cursor

    def __next__(self) -> Event:
        while self._event is None:
            self._event = next(self._lines)
        event, self._event = self._event, None
        return event

    def close(self) -> None:
        """Ends the iteration. Another thread may call it."""
        self._closer.close()

    def __enter__(self) -> "Subscription":
        with contextlib.suppress(StopIteration):
            while not self._feed.started and self._event is None:
                self._event = next(self._lines)
        return self

    def __exit__(self, *_: object) -> None:
        self.close()


class _Closer:
    """Lets one thread interrupt the delays and reads of other threads."""

    def __init__(self) -> None:
        self.closed = threading.Event()
        self._actions: set[Callable[[], None]] = set()
        self._lock = threading.RLock()  # A signal handler may call close().

    def close(self) -> None:
        with self._lock:
            self.closed.set()
            for action in list(self._actions):
                with contextlib.suppress(OSError):
                    action()

    def wait_for(self, call: Callable[[], Any]) -> Any:
        """Returns the result of a call that cannot be interrupted. Raises Closed, and abandons the call, after close()."""
        result: concurrent.futures.Future[Any] = concurrent.futures.Future()
        over = threading.Event()

        def run() -> None:
            try:
                result.set_result(call())
            except BaseException as fault:
                result.set_exception(fault)
            over.set()

        with self.calling(over.set):
            if not over.is_set():
                threading.Thread(target=run, daemon=True).start()
            over.wait()
        if not result.done():
            raise Closed("the client is closed")
        return result.result()

    @contextlib.contextmanager
    def interrupting(self, answer: http.client.HTTPResponse) -> Iterator[None]:
        """Ends a read of the response if close() is called before the end of the block."""
        # Shutting down a duplicate of the socket wakes a thread that is blocked in a read.
        with socket.fromfd(answer.fileno(), socket.AF_INET, socket.SOCK_STREAM) as duplicate:
            with self.calling(lambda: duplicate.shutdown(socket.SHUT_RDWR)):
                yield

    @contextlib.contextmanager
    def calling(self, action: Callable[[], None]) -> Iterator[None]:
        """Calls `action` if close() is called before the end of the block."""
        with self._lock:
            self._actions.add(action)
            if self.closed.is_set():
                self.close()
        try:
            yield
        finally:
            with self._lock:
                self._actions.discard(action)


class Herald(_Client):
    """A client of one server. Threads can share it. Without a login or a token it can subscribe, but not publish.

    `password` can be an app password. `token` is an access token or an admin token. A function is called for the first token,
    and again whenever the server rejects the current token. `context` says which certificates to trust. A request fails after
    `timeout` seconds. `plaintext` allows http:// to another machine, which exposes credentials and messages to the network."""

    def __init__(self, address: str = "http://127.0.0.1:3781", login: str = "", password: str = "",
                 token: str | Callable[[], str] = "", *, context: ssl.SSLContext | None = None,
                 timeout: float = ANSWER_S, plaintext: bool = False) -> None:
        super().__init__(address, login, password, token, timeout, plaintext)
        self._token_source = token if callable(token) else None
        self._token_lock = threading.RLock()
        self._opener = urllib.request.build_opener(urllib.request.ProxyHandler(self._proxies), _RedirectHandler(),
                                                   urllib.request.HTTPSHandler(context=context or _default_context()))
        if not plaintext:
            self._opener.add_handler(_PlaintextGuard())
        self._closer = _Closer()

    def close(self) -> None:
        """Ends all subscriptions, and makes all requests raise Closed, also in other threads."""
        self._closer.close()

    def __enter__(self) -> "Herald":
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def _open(self, method: str, path: str, body: bytes | None, seconds: float, more: Mapping[str, str] | None = None) -> Any:
        used = self.headers.get("Authorization")
        if used or not self._token_source:
            try:
                return self._send(method, path, body, seconds, more)
            except Refused as refused:
                if refused.status != 401 or not self._token_source:
                    raise
        with self._token_lock:
            if self.headers.get("Authorization") == used:  # Otherwise another thread has renewed it.
                try:
                    token = self._token_source()
                except (OSError, http.client.HTTPException) as fault:
                    raise _TokenError(f"the token function failed: {fault}") from fault
                self._use_new_token(token)
        return self._send(method, path, body, seconds, more)

    def _send(self, method: str, path: str, body: bytes | None, seconds: float, more: Mapping[str, str] | None) -> Any:
        with _Exchange(self, more) as exchange, _network_errors():
            request = urllib.request.Request(self.address + path, body, exchange.headers, method=method)
            try:
                answer = self._closer.wait_for(lambda: self._opener.open(request, timeout=seconds))
            except urllib.error.HTTPError as refusal:
                with refusal:
                    exchange.learn(refusal.code, refusal.headers)
                    raise Refused(refusal) from None
            exchange.learn(answer.status, answer.headers)
        if method == "POST" and answer.url != request.full_url:
            answer.close()
            raise urllib.error.URLError(f"a redirect turned the POST into a GET of {answer.url}; use that server's address")
        return answer

    def _fetch(self, method: str, path: str, body: bytes | None, seconds: float, more: Mapping[str, str] | None = None) -> Any:
        with self._open(method, path, body, seconds, more) as answer, _network_errors():
            return _json(answer.read())

    def _receive(self, answer: http.client.HTTPResponse) -> bytes:
        """Returns the next bytes of a response, or none at its end."""
        if answer.isclosed():
            return b""
        with self._closer.interrupting(answer), _network_errors():
            return answer.read1(_READ_BYTES)

    def _pause(self, seconds: float) -> None:
        self._closer.closed.wait(seconds)

    def request(self, method: str, path: str, body: Any = None, headers: dict[str, str] | None = None) -> Any:
        """Sends an API request and returns its JSON. Raises Refused for an error response, or OSError if there is no response."""
        return self._fetch(method, path, _body(body), self.timeout, headers)

    def publish(self, what: str | Activity, to: str | None = _OMITTED, *, with_: str | None = _OMITTED, as_: str | None = None,
                key: str | None = None, timeout: float | None = None, files: Iterable[StoredFile | str] = (),
                thread: int | None = None, in_room: bool = False) -> Receipt:
        """Publishes text or an activity: publicly, `to` a room (a group, "@general", "@NAME" or a UUID), or `with_` a user.

        Only a message without both arguments is public. A room that is None or empty raises ValueError.
        Retries while the server is down or busy, and raises TimeoutError after `timeout` seconds. A room message is also retried
        if its response is lost. For a public message, a lost response raises OSError, and it may have been published.
        `as_` publishes for that user, with a token that may act for them. With a `key`, it is safe to repeat the call.
        `files` attaches results of upload(), or their IDs, to a room message.
        `thread` replies in the thread of the message with this ID. That notifies the thread's followers.
        `in_room` also sends such a reply to the room, where it counts and notifies like any message."""
        room = _room(to, with_) | {"as_": as_}
        return self._publish(_Publication(self, what, room, key, timeout, files, thread, in_room))

    def reply(self, message: Message | Event, what: str | Activity, *, key: str | None = None,
              timeout: float | None = None, files: Iterable[StoredFile | str] = (), thread: int | None = None,
              in_room: bool = False) -> Receipt:
        """Answers a message where it was sent: in its thread, room or direct conversation, or on the public stream."""
        return self._publish(_Publication.reply(self, message, what, key, timeout, files, thread, in_room))

    def _publish(self, message: _Publication) -> Receipt:
        while True:
            seconds = message.time_left(self.timeout)
            try:
                if message.thread:
                    self._prepare_reply(message)
                    seconds = message.time_left(self.timeout)
                receipt: Receipt = self._fetch("POST", message.next_path(), message.body, seconds, message.next_headers())
                return receipt
            except (Refused, OSError) as fault:
                self._closer.closed.wait(message.delay_after(fault))

    def subscribe(self, cursor: str | int = "", last: int = 0, rooms: bool | str = False, *, to: str | None = _OMITTED,
                  with_: str | None = _OMITTED, events: Iterable[OptionalEvent] = (),
                  heartbeat: int | None = None) -> Subscription:
        """Yields the events after `cursor`, or the `last` messages and then new events. Reconnects and resumes automatically.

        `cursor` is the cursor of an earlier subscription, the `id` of a stored message, or "start". `rooms=True` adds the user's
        groups, and `rooms="all"` also General, user rooms and direct messages. `to` or `with_` selects one room. `heartbeat` asks
        for a sign of life after that many seconds (1 to 60), and reconnects if two are missing. Raises Refused if a retry would
        not help.

            {"activity", "at", "name"}                           a public message; `name` is its ID
            {"missed": [{"id", "count"}]}                        public messages that are no longer available, by server
            {"gone": name}                                       the message with this ID was deleted; a reply adds "thread"
            {"room": {"to", "group", "activity", "at", "name"}}  a message in one of the user's rooms (only with `rooms`)
            {"missed": "rooms"}                                  some room messages may be missing (only with `rooms`)
            {"edited": {"id", "activity", ...}}                  the new content of a room message
            {"read": {"read", ...}}, {"changed": "rooms"}        a marker or the room list changed (not with `rooms=True`)
            {"presence": {"user", "online", ...}}                a member came online or went offline (only if in `events`)
            {"members": {"user", "joined", ...}}                 a user joined or left a room (only if in `events`)
            {"updated": {"id", "reactions", "pinned", ...}}      a message's reactions, pin or files changed (only if in `events`)
            {"details": {"topic" or "member" or "online", ...}}  one detail of a room changed (only if in `events`)
            {"typing": {"author", ...}}                          a user is typing (only if in `events`)
            {"thread": {"following", "read", "unread", ...}}     a followed thread changed (only with "threads" in `events`);
                                                                 check for "gone" first, whose "thread" is a number
            {"habit": {"marked" or "saved" or "status", ...}}    the user's own state changed (only with "habits" in `events`)
        """
        return Subscription(self, _Feed(self, cursor, events, heartbeat, rooms, last=last, **_room(to, with_)))

    def _read(self, feed: _Feed, closer: _Closer) -> Iterator[Event | None]:
        """Yields the event that each line completes, or None."""
        with self._closer.calling(closer.close), contextlib.suppress(Closed):
            while not closer.closed.is_set():
                try:
                    yield from self._read_connection(feed, closer)
                    raise ConnectionError("the connection was closed")
                except (Refused, OSError) as fault:
                    if not closer.closed.is_set():
                        closer.closed.wait(feed.delay_after(fault))

    def _read_connection(self, feed: _Feed, closer: _Closer) -> Iterator[Event | None]:
        with self._open("GET", feed.path(), None, feed.silence) as answer:
            feed.connected(answer.headers.get_content_type())
            with closer.interrupting(answer), _network_errors():
                for line in answer:
                    if closer.closed.is_set():
                        return
                    yield feed.parse(line)

    def messages(self, to: str | None = _OMITTED, **query: Any) -> Iterator[Message]:
        """Yields the messages of all pages of history()."""
        direction = "before" if query.get("after") is None else "after"
        while True:
            page = self.history(to, **query)
            yield from page["messages"]
            if page["next"] is None:
                return
            query[direction] = page["next"]

    def search(self, words: str, to: str | None = _OMITTED, **query: Any) -> Iterator[Message]:
        """Yields the messages that contain all of the words."""
        return self.messages(to, q=words, **query)

    def delete(self, message: MessageRef) -> None:
        """Deletes a message, as its author, a moderator or an admin."""
        self.request("DELETE", _path(message))

    def purge(self, by: str = _OMITTED, to: str = _OMITTED) -> None:
        """Deletes all stored messages of a user, a room, or both. It needs an admin."""
        self.request("DELETE", _purge_path(by, to))

    def members(self, group: str, *, online: bool | Literal["here"] = False, flagged: bool = False) -> Iterator[dict[str, Any]]:
        """Yields a room's members: all, only those who are `online`, or only the moderators and muted members (`flagged`)."""
        path, after = f"/v1/groups/{self._group_uuid(group)}/members", None
        while True:
            page = self.request("GET", path + _query(online=online or None, flagged=flagged or None, limit=1000, after=after))
            yield from page["members"]
            if not (after := page.get("next")):
                return

    identify = _blocking(_Requests.identify)
    history = _blocking(_Requests.history)
    rooms = _blocking(_Requests.rooms)
    mark_read = _blocking(_Requests.mark_read)
    threads = _blocking(_Requests.threads)
    get_thread = _blocking(_Requests.get_thread)
    follow_thread = _blocking(_Requests.follow_thread)
    unfollow_thread = _blocking(_Requests.unfollow_thread)
    mark_thread_read = _blocking(_Requests.mark_thread_read)
    mark_unread = _blocking(_Requests.mark_unread)
    save = _blocking(_Requests.save)
    unsave = _blocking(_Requests.unsave)
    get_status = _blocking(_Requests.get_status)
    set_status = _blocking(_Requests.set_status)
    _prepare_reply = _blocking(_Requests._prepare_reply)
    edit = _blocking(_Requests.edit)
    react = _blocking(_Requests.react)
    unreact = _blocking(_Requests.unreact)
    pin = _blocking(_Requests.pin)
    unpin = _blocking(_Requests.unpin)
    typing = _blocking(_Requests.typing)
    set_topic = _blocking(_Requests.set_topic)
    set_notify = _blocking(_Requests.set_notify)
    _group_uuid = _blocking(_Requests._group_uuid)
    set_member = _blocking(_Requests.set_member)
    blocks = _blocking(_Requests.blocks)
    block = _blocking(_Requests.block)
    unblock = _blocking(_Requests.unblock)
    upload = _blocking(_Requests.upload)
    download = _blocking(_Requests.download)
    files = _blocking(_Requests.files)
    delete_file = _blocking(_Requests.delete_file)
    set_avatar = _blocking(_Requests.set_avatar)
    remove_avatar = _blocking(_Requests.remove_avatar)
    create_room = _blocking(_Requests.create_room)
    list_rooms = _blocking(_Requests.list_rooms)
    get_room = _blocking(_Requests.get_room)
    update_room = _blocking(_Requests.update_room)
    delete_room = _blocking(_Requests.delete_room)
    room_members = _blocking(_Requests.room_members)
    add_room_member = _blocking(_Requests.add_room_member)
    remove_room_member = _blocking(_Requests.remove_room_member)
    join_room = _blocking(_Requests.join_room)
    leave_room = _blocking(_Requests.leave_room)


# --- The chat program ---


def show(event: Event) -> None:
    """Prints an event as one readable line."""
    activity = event.get("room", event).get("activity", {})
    room = event.get("room", {})
    where = f" to {room['to']}" if "to" in room else f" with {room['with']}" if room else ""
    line = f"{activity.get('authenticated_user', 'herald')}{where}: {text_of(event) or json.dumps(activity or event)}"
    line = "".join(letter if letter.isprintable() else " " for letter in line)  # Control characters could alter the terminal.
    encoding = sys.stdout.encoding or "utf-8"
    print(line.encode(encoding, "replace").decode(encoding), flush=True)


def chat(login: str = "", address: str = "http://127.0.0.1:3781", room: str | None = None, *, plaintext: bool = False) -> None:
    """Prints incoming messages, and publishes each line of standard input, publicly or to `room`."""
    herald = Herald(address, login, getpass.getpass() if login else "", plaintext=plaintext)
    to = _OMITTED if room is None else herald.request("GET", "/v1/groups?name=" + urllib.parse.quote(room, safe=""))["uuid"]

    def speak() -> None:
        for line in sys.stdin:
            try:
                herald.publish(line.rstrip("\n"), to)
            except (Refused, OSError) as why:
                print(f"herald.py: {line.strip()!r}: {why}", file=sys.stderr)

    threading.Thread(target=speak, daemon=True).start()
    for event in herald.subscribe(last=20, rooms=room is not None):
        show(event)


if __name__ == "__main__":
    try:
        chat(*[word for word in sys.argv[1:] if word != "--plaintext"][:3], plaintext="--plaintext" in sys.argv)
    except (Refused, ValueError) as reason:
        sys.exit(f"herald.py: {reason}".replace("plaintext=True", "--plaintext"))
    except KeyboardInterrupt:
        pass
    except BrokenPipeError:  # The reader of the output, such as `head`, has exited.
        del sys.stdout  # Otherwise Python reports the same error when it flushes at exit.
