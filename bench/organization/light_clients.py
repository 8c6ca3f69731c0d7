"""Light clients, which send the recorded requests as their own users and hold the subscriptions."""

import contextlib
import itertools
import random
import re
import select
import socket
import ssl
import threading
import time
import uuid

from organization.population import User
from organization.recorder import Step
from rooms.browsers import Connection, Task
from shared.common import Failed

# A UUID, a message ID or a login.
IDENTIFIER = re.compile(r"[0-9a-f]{8}-[0-9a-f-]{27}|\d{16}|[a-z]{6,9}\d{5}")
RANDOM_PAUSE = 1.0      # A longer pause is taken for the mean of a random delay.


def personalize(request: str, identifiers: dict[str, str], cookie: str, cursor: str) -> bytes:
    """Turns a request of the recorded user into another user's."""
    def replace(text: str) -> str:
        return IDENTIFIER.sub(lambda match: identifiers.get(match[0], match[0]), text)

    head, _, body = request.partition("\r\n\r\n")
    line, _, headers = head.partition("\r\n")
    if "/avatar" not in line:   # The corresponding user may have no avatar.
        line = re.sub(r"(?<=[?&]since=)(?!\d+[& ])[^& ]+", lambda match: cursor or match[0], replace(line))
    content = replace(body).encode()
    headers = re.sub(r"\nCookie: [^\r]*", lambda _: f"\nCookie: {cookie}", headers)
    headers = re.sub(r"\n[Hh]erald-[^\r]*", lambda match: replace(match[0]), headers)
    if not line.startswith("GET "):
        headers = re.sub(r"\nContent-Length: \d+", f"\nContent-Length: {len(content)}", headers)
        headers = re.sub(r"(?i)\nIdempotency-Key: [^\r]*", f"\nIdempotency-Key: {uuid.uuid4()}", headers)
    return f"{line}\r\n{headers}\r\n\r\n".encode() + content


class Client:
    def __init__(self, index: int, user: User, recorded: User) -> None:
        self.user, self.address = user, f"127.1.{index // 250}.{index % 250 + 1}"
        self.identifiers = dict(zip(recorded.identifiers(), user.identifiers(), strict=True))
        self.cookie = self.cursor = ""
        self.stream: socket.socket | None = None
        self.chunks = self.events = b""     # the incomplete ends of the stream, with and without its framing
        self.last_received = 0.0
        self.response_bytes = self.stream_bytes = 0


class Clients:
    """A thread reads all subscriptions, so that they never fill up while the main thread waits for the browser."""
    busy_statuses: tuple[int, ...] = (503,)
    transient_errors: tuple[type[Exception], ...] = ()

    def __init__(self, port: int, users: list[User], recorded: User) -> None:
        self.port, self.random = port, random.Random(1)
        self.all = [Client(index, user, recorded) for index, user in enumerate(users)]
        self.requests = self.retries = 0
        self.last_event = self.last_reload = self.longest_attempt = 0.0
        self.expected, self.unreached = re.compile(b""), set[Client]()
        self.streams: dict[int, Client] = {}
        self.poller, self.lock, self.closed = select.epoll(), threading.RLock(), threading.Event()
        self.reader = threading.Thread(target=self._read, daemon=True)
        self.reader.start()

    def close(self) -> None:
        self.closed.set()
        self.reader.join()
        for client in self.all:
            self.disconnect(client)
        self.poller.close()

    def expect(self, pattern: re.Pattern[bytes], audience: list[Client] | None = None) -> None:
        """Keeps the audience, or every client, in `unreached` until its subscription receives the pattern."""
        with self.lock:
            self.expected, self.unreached = pattern, set(audience or self.all)

    def disconnect(self, client: Client) -> None:
        with self.lock:
            if client.stream:
                del self.streams[client.stream.fileno()]
                self.poller.unregister(client.stream)
                client.stream.close()
                client.stream = None

    def _read(self) -> None:
        while not self.closed.wait(0.05):
            with self.lock:
                for descriptor, _ in self.poller.poll(0, len(self.all)):
                    client = self.streams[descriptor]
                    try:
                        data = client.stream and client.stream.recv(100_000)
                    except ssl.SSLWantReadError:
                        continue
                    except OSError:
                        data = b""
                    if data:
                        self._receive(client, data)
                    else:
                        self.disconnect(client)

    def _receive(self, client: Client, data: bytes) -> None:
        client.stream_bytes += len(data)
        client.last_received = time.monotonic()
        client.chunks += data
        size = None
        while size != 0 and (start := client.chunks.find(b"\r\n") + 2) > 1:
            if len(client.chunks) < start + (size := int(client.chunks[:start], 16)) + 2:
                break
            client.events += client.chunks[start:start + size]
            client.chunks = client.chunks[start + size + 2:]
        events, _, client.events = client.events.rpartition(b"\n\n")
        self.take_events(client, b"\n" + events + b"\n")
        if size == 0:
            self.disconnect(client)

    def take_events(self, client: Client, events: bytes) -> None:
        if events.count(b"\ndata: ") > events.count(b"\nevent: heartbeat\n"):
            self.last_event = client.last_received
            if b"event: changed" in events or b'"missed"' in events:
                self.last_reload = self.last_event
        if (start := events.rfind(b"\nid: ")) >= 0:
            client.cursor = events[start + 5:events.find(b"\n", start + 1)].decode()
        if client in self.unreached and self.expected.search(events):
            self.unreached.remove(client)

    def connect(self, client: Client, connection: Connection) -> Task[None]:
        return connection.connect(client.address, self.port, None)

    def pause_after(self, failures: int) -> float:
        """Returns the backoff of clients/javascript/herald.js."""
        return float(min(10, 0.25 * 2 ** failures) * self.random.uniform(0.5, 1))

    def _hold(self, client: Client, connection: Connection) -> None:
        with self.lock:
            self.disconnect(client)
            client.stream, client.chunks, client.events = connection.socket, b"", b""
            self.streams[connection.socket.fileno()] = client
            self.poller.register(connection.socket, select.EPOLLIN)
            self._receive(client, connection.input)

    def _send(self, client: Client, connection: Connection, step: Step) -> Task[bool]:
        """Returns False if the server is busy."""
        response = yield from connection.exchange(personalize(step.request, client.identifiers, client.cookie, client.cursor))
        self.requests += 1
        client.response_bytes += len(response.head) + 4 + len(response.body)
        if response.status in self.busy_statuses:
            if seconds := re.search(r"\nRetry-After: (\d+)", response.head):
                yield float(seconds[1])
            return False
        # A recorded ETag can be out of date, or belong to the recorded user's own data.
        if response.status != step.status and {response.status, step.status} != {200, 304}:
            raise Failed(f"{client.user.login} got status {response.status} instead of {step.status} for {step.line}: "
                         f"{response.body.decode(errors='replace')[:300]}")
        if not step.is_stream and "\nTransfer-Encoding:" in response.head:
            raise Failed(f"the light clients cannot read the chunked response to {step.line}")
        if cookie := re.search(r"\nSet-Cookie: ([^;]*)", response.head):
            client.cookie = cookie[1]
        return True

    def replay(self, client: Client, steps: list[Step], start: float = 0, pauses: bool = False) -> Task[None]:
        """Sends the requests one after another, from the monotonic time `start` on."""
        connection, due = None, start
        try:
            for step in steps:
                if pauses:
                    due += step.pause * (self.random.uniform(0, 2) if step.pause > RANDOM_PAUSE else 1)
                if (delay := due - time.monotonic()) > 0:
                    yield delay
                for failures in itertools.count(2):     # The end of a page's subscription is its first failure.
                    with contextlib.suppress(*self.transient_errors):
                        if connection is None:
                            connection, began = Connection(), time.monotonic()
                            yield from self.connect(client, connection)
                        if (yield from self._send(client, connection, step)):
                            break
                    if connection:
                        connection.close()
                    connection = None
                    self.retries += 1
                    yield self.pause_after(failures)
                if step.is_stream and connection:
                    self.longest_attempt = max(self.longest_attempt, time.monotonic() - began)
                    self._hold(client, connection)
                    connection, due = None, max(due, time.monotonic())  # The page's later delays begin here.
        finally:
            if connection:
                connection.close()
