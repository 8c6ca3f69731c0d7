"""Simulates the HTTP traffic of thousands of browsers on one thread.

A task is a generator that yields the socket and the event that it waits for. asyncio would cost several times the CPU of the
server under test, and 256 KiB for each TLS connection."""

import collections
import dataclasses
import heapq
import json
import os
import re
import select
import socket
import ssl
import time
from collections.abc import Generator, Iterable
from typing import Any, TypeVar

from shared.common import Failed

T = TypeVar("T")
Task = Generator[tuple[socket.socket, int] | float, None, T]    # A number is a pause in seconds.

DEADLINE = 120.0
# The headers that Chromium sends with fetch(). The name of the session cookie depends on the port in Host, so Host has none.
HEADERS = ("Host: localhost\r\nConnection: keep-alive\r\nCache-Control: max-age=0\r\nsec-ch-ua-platform: \"Linux\"\r\n"
           "User-Agent: Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 (KHTML, like Gecko) Chrome/140.0.0.0 Safari/537.36\r\n"
           "sec-ch-ua: \"Chromium\";v=\"140\", \"Not=A?Brand\";v=\"24\"\r\nsec-ch-ua-mobile: ?0\r\nAccept: */*\r\n"
           "Sec-Fetch-Site: same-origin\r\nSec-Fetch-Mode: cors\r\nSec-Fetch-Dest: empty\r\nReferer: http://localhost/\r\n"
           "Accept-Encoding: gzip, deflate, br, zstd\r\nAccept-Language: en-US,en;q=0.9\r\n")


def run_tasks(tasks: Iterable[Task[None]], concurrency: int = 1 << 30, deadline: float = DEADLINE) -> None:
    """Runs the tasks to their end. It starts `concurrency` of them before it resumes any."""
    unstarted, end = collections.deque(tasks), time.monotonic() + deadline
    waiting: dict[int, Task[None]] = {}
    pausing: list[tuple[float, int, Task[None]]] = []   # a heap

    def resume(task: Task[None]) -> None:
        awaited = next(task, None)
        if isinstance(awaited, tuple):
            waiting[awaited[0].fileno()] = task
            poller.register(*awaited)
        elif awaited is not None:
            heapq.heappush(pausing, (time.monotonic() + awaited, id(task), task))

    with select.epoll() as poller:
        while unstarted or waiting or pausing:
            while unstarted and len(waiting) + len(pausing) < concurrency:
                resume(unstarted.popleft())
            timeout = pausing[0][0] - time.monotonic() if pausing else 1 if waiting else 0
            for descriptor, _ in poller.poll(max(0, timeout)):
                poller.unregister(descriptor)
                resume(waiting.pop(descriptor))
            now = time.monotonic()
            while pausing and pausing[0][0] <= now:
                resume(heapq.heappop(pausing)[2])
            if now > end:
                raise Failed(f"{len(waiting) + len(pausing)} clients were still waiting after {deadline:.0f} s")


@dataclasses.dataclass
class Response:
    status: int
    head: str
    body: bytes


class Connection:
    """A persistent HTTP/1.1 connection, which can end in a stream of Server-Sent Events."""

    def __init__(self) -> None:
        self.socket = socket.socket(type=socket.SOCK_STREAM | socket.SOCK_NONBLOCK)
        self.input = b""
        self.events = b""   # the part of the stream that has left its chunks but has not been parsed
        self.cursor = ""

    def close(self) -> None:
        self.socket.close()

    def connect(self, source: str, port: int, tls: ssl.SSLContext | None, target: str = "127.0.0.1",
                name: str | None = None) -> Task[None]:
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.socket.bind((source, 0))
        self.socket.connect_ex((target, port))
        yield self.socket, select.EPOLLOUT
        if error := self.socket.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR):
            raise OSError(error, os.strerror(error))
        if tls is None:
            return
        self.socket = tls.wrap_socket(self.socket, server_hostname=name, do_handshake_on_connect=False)
        while True:
            try:
                return self.socket.do_handshake()
            except ssl.SSLWantReadError:
                yield self.socket, select.EPOLLIN

    def _receive(self) -> Task[None]:
        yield self.socket, select.EPOLLIN
        try:
            data = self.socket.recv(65536)     # This takes a whole TLS record, so OpenSSL keeps nothing back.
        except ssl.SSLWantReadError:
            return
        if not data:
            raise ConnectionError("the server closed the connection")
        self.input += data

    def _read_until(self, separator: bytes) -> Task[bytes]:
        while separator not in self.input:
            yield from self._receive()
        data, _, self.input = self.input.partition(separator)
        return data

    def _read(self, size: int) -> Task[bytes]:
        while len(self.input) < size:
            yield from self._receive()
        data, self.input = self.input[:size], self.input[size:]
        return data

    def request(self, method: str, path: str, headers: str = "", body: Any = None) -> Task[Response]:
        """Sends a request. If the response is a stream, its body is left for next_event."""
        content = "" if body is None else json.dumps(body)
        if method != "GET":
            headers += f"Content-Type: application/json\r\nContent-Length: {len(content)}\r\n"
        return self.exchange(f"{method} {path} HTTP/1.1\r\n{HEADERS}{headers}\r\n{content}".encode())

    def exchange(self, request: bytes) -> Task[Response]:
        self.socket.sendall(request)
        head = (yield from self._read_until(b"\r\n\r\n")).decode()
        length = re.search(r"\nContent-Length: (\d+)", head)
        return Response(int(head[9:12]), head, (yield from self._read(int(length[1]) if length else 0)))

    def next_event(self) -> Task[dict[str, str]]:
        """Returns the fields of the next event, and keeps its ID as the cursor."""
        while b"\n\n" not in self.events:
            size = int((yield from self._read_until(b"\r\n")), 16)
            self.events += (yield from self._read(size + 2))[:size]
        block, _, self.events = self.events.partition(b"\n\n")
        fields = dict(line.split(": ", 1) for line in block.decode().split("\n") if not line.startswith(":"))
        self.cursor = fields.get("id", self.cursor)
        return fields
