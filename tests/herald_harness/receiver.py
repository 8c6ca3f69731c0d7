"""An HTTP server on loopback that records POST requests, such as webhooks and push notifications."""

from __future__ import annotations

import contextlib
import http.server
import json
import pathlib
import socket
import ssl
import threading
import time
from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from .clock import eventually
from .veil import make_certificate

HANG = "hang"  # The request waits for release(), and then gets the receiver's `status`.
DROP = "drop"  # The connection is closed without a response.
Reply = int | str | bytes  # a status, HANG, DROP, or the bytes of a whole response


def refusal(status: int, body: str = "", retry_after: int | None = None) -> bytes:
    header = "" if retry_after is None else f"Retry-After: {retry_after}\r\n"
    return f"HTTP/1.1 {status} Status\r\n{header}Connection: close\r\n\r\n{body}".encode()


@dataclass
class Request:
    path: str
    headers: dict[str, str]  # The names are in lower case.
    body: bytes
    at: float  # time.monotonic() at its arrival
    reply: Reply

    @property
    def json(self) -> Any:
        return json.loads(self.body)


class Receiver:
    """Responds with the next entry of `replies`, or else with the result of `decide`, or else with `status`.

    With a folder in `tls`, it speaks only `tls_version`. A server trusts it if SSL_CERT_FILE names `certificate`.
    """

    def __init__(self, status: Reply = 204, tls: pathlib.Path | None = None,
                 tls_version: ssl.TLSVersion = ssl.TLSVersion.TLSv1_2, names: str = "IP:127.0.0.1",
                 host: str = "127.0.0.1") -> None:
        self.status, self.host = status, host
        self.replies: list[Reply] = []
        self.decide: Callable[[Request], Reply | None] = lambda request: None
        self.requests: list[Request] = []
        self.connections = 0
        self.lock, self.released = threading.Lock(), threading.Event()
        self.sockets: set[socket.socket] = set()
        self.context = self.certificate = None
        if tls is not None:
            self.certificate, key = make_certificate(tls, f"receiver-{id(self)}", names)
            self.context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            self.context.minimum_version = self.context.maximum_version = tls_version
            self.context.load_cert_chain(self.certificate, key)
        self._server = _Server(self)
        self.port = self._server.server_address[1]
        self.origin = f"{'http' if tls is None else 'https'}://{host}:{self.port}"
        threading.Thread(target=self._server.serve_forever, args=(0.02,), daemon=True).start()

    def __enter__(self) -> Receiver:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def url(self, path: str = "/hook") -> str:
        return self.origin + path

    def sent_to(self, path: str | None = None) -> list[Request]:
        """Returns the requests so far to one path, or to all paths."""
        return [one for one in list(self.requests) if path in (None, one.path)]

    def wait(self, count: int = 1, path: str | None = None) -> list[Request]:
        """Waits until at least `count` requests have arrived, and returns all of them."""
        eventually(lambda: len(self.sent_to(path)) >= count, f"{count} requests reach {self.url(path or '')}")
        return self.sent_to(path)

    def release(self) -> None:
        """Lets the requests that hang now continue."""
        with self.lock:
            released, self.released = self.released, threading.Event()
        released.set()

    def close(self) -> None:
        self._server.shutdown()
        self._server.server_close()
        for one in list(self.sockets):
            with contextlib.suppress(OSError):
                one.shutdown(socket.SHUT_RDWR)
        self.release()


class _Server(http.server.ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, receiver: Receiver) -> None:
        super().__init__((receiver.host, 0), _Handler)
        self.receiver = receiver

    def finish_request(self, request: Any, client_address: Any) -> None:
        receiver = self.receiver
        with receiver.lock:
            receiver.connections += 1
        # A client may reject the certificate, or be killed.
        with contextlib.suppress(OSError):
            with receiver.context.wrap_socket(request, server_side=True) if receiver.context else request as connection:
                receiver.sockets.add(connection)
                try:
                    super().finish_request(connection, client_address)
                finally:
                    receiver.sockets.discard(connection)


class _Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True
    server: _Server

    def do_POST(self) -> None:
        receiver, length = self.server.receiver, int(self.headers["Content-Length"])
        headers = {name.lower(): value for name, value in self.headers.items()}
        request = Request(self.path, headers, self.rfile.read(length), time.monotonic(), DROP)
        if len(request.body) == length:
            with receiver.lock:
                request.reply = receiver.replies.pop(0) if receiver.replies else receiver.decide(request) or receiver.status
                receiver.requests.append(request)
                released = receiver.released
            if request.reply == HANG:
                released.wait()
                request.reply = receiver.status
        if isinstance(request.reply, int):
            self.wfile.write(b"HTTP/1.1 %d Status\r\nContent-Length: 0\r\n\r\n" % request.reply)
        else:
            self.wfile.write(request.reply if isinstance(request.reply, bytes) else b"")
            self.close_connection = True
