"""A reverse proxy on loopback that fails as real proxies and networks do.

    proxy = UnreliableProxy(server.http_port)
    proxy.rule = lambda request: "lose" if request.startswith("POST") else "pass"

The rule gets "METHOD TARGET" and names the fault of that request:

    pass      forwards the request, and responds with a 502 page if the server is down
    502, 408  responds with an HTML error page of this or any other status, and does not forward the request
    401       does the same, as a proxy with its own sign-in does
    portal    responds with 200 and an HTML page, as a captive portal does
    redirect  responds with 301 and the server's own address
    late-502  forwards the request, and replaces the response with a 502 page
    lose      forwards the request, and closes the connection instead of responding
    truncate  forwards the request, and closes the connection before the last bytes of the response's first part
    partial   forwards the request, and closes the connection after PARTIAL_BYTES of the response
    damage    does the same, and changes one byte of the response's body
    no-range  forwards the request without its Range header
    stall     forwards the request, and never responds
"""

import contextlib
import re
import socket
import threading

PARTIAL_BYTES = 700_000  # More than aiohttp buffers, because it drops its buffer when a connection breaks.


class _Exchange:
    """One request on its own connection. A stream or a WebSocket lasts until a side closes it."""

    def __init__(self, client):
        self.client, self.server, self.request, self.stalled = client, None, "", False

    def cut(self):
        for end in filter(None, (self.client, self.server)):
            with contextlib.suppress(OSError):
                end.shutdown(socket.SHUT_RDWR)

    def carry(self, source, target):
        with contextlib.suppress(OSError):
            while data := source.recv(65536):
                if not self.stalled:
                    target.sendall(data)
        if source is self.client or not self.stalled:
            self.cut()

    def respond(self, status, headers=""):
        page = f"<html>\r\n<h1>{status} from the proxy</h1>\r\n</html>\r\n"
        self.client.sendall(f"HTTP/1.1 {status} Proxy\r\nContent-Type: text/html\r\nContent-Length: {len(page)}\r\n{headers}"
                            f"Connection: close\r\n\r\n{page}".encode())
        self.client.shutdown(socket.SHUT_WR)

    def drain(self):
        """Closing a socket with unread data would reset it, and the client could lose the response."""
        while self.client.recv(65536):
            pass


class UnreliableProxy:
    def __init__(self, upstream_port, stall_seconds=None, host="127.0.0.1"):
        """After `stall_seconds`, the proxy closes a stalled connection, as a real proxy's timeout does. At another loopback
        `host`, clients find the server's stream port closed."""
        self.upstream_port, self.stall_seconds, self.rule = upstream_port, stall_seconds, lambda request: "pass"
        self.port_for = lambda request: self.upstream_port
        self.log = []  # (request, fault)
        self.body_max = None  # A request with a larger body gets status 413.
        self._exchanges = set()
        self._listener = socket.create_server((host, 0))
        self.address = f"http://{host}:{self._listener.getsockname()[1]}"
        threading.Thread(target=self._accept, daemon=True).start()

    def fail_once(self, prefix, *faults):
        """Applies one fault to each of the next requests that start with the prefix."""
        left = list(faults)
        self.rule = lambda request: left.pop(0) if left and request.startswith(prefix) else "pass"

    def go_down(self):
        """Breaks every connection, and refuses all requests until come_back()."""
        self.rule = lambda request: "502"
        for exchange in list(self._exchanges):
            exchange.cut()

    def come_back(self):
        self.rule = lambda request: "pass"

    def count(self, prefix):
        return sum(request.startswith(prefix) for request, _ in self.log)

    def cut_streams(self):
        for exchange in self._streams():
            exchange.cut()

    def stall_streams(self):
        """Drops the data of the open subscriptions without closing them, as a change of network does."""
        for exchange in self._streams():
            exchange.stalled = True
            self._time_out(exchange, 2)  # Later than a request, so that a client's heartbeat can notice it first.

    def _time_out(self, exchange, factor=1):
        if self.stall_seconds:
            timer = threading.Timer(self.stall_seconds * factor, exchange.cut)
            timer.daemon = True
            timer.start()

    def close(self):
        self._listener.shutdown(socket.SHUT_RDWR)
        self._listener.close()
        for exchange in list(self._exchanges):
            exchange.cut()

    def _streams(self):
        return [one for one in list(self._exchanges) if re.match(r"GET /v1/(activities|stream)\b", one.request)]

    def _accept(self):
        with contextlib.suppress(OSError):
            while True:
                threading.Thread(target=self._serve, args=(_Exchange(self._listener.accept()[0]),), daemon=True).start()

    def _serve(self, exchange):
        self._exchanges.add(exchange)
        with exchange.client, contextlib.suppress(OSError):
            received = b""
            while b"\r\n\r\n" not in received and (data := exchange.client.recv(65536)):
                received += data
            if b"\r\n\r\n" in received:
                self._handle(exchange, received)
        self._exchanges.discard(exchange)

    def _handle(self, exchange, received):
        head, _, body = received.partition(b"\r\n\r\n")
        exchange.request = head.split(b" HTTP/")[0].decode()
        length = re.search(rb"(?im)^content-length: (\d+)", head)
        fault = "413" if self.body_max and length and int(length[1]) > self.body_max else self.rule(exchange.request)
        self.log.append((exchange.request, fault))
        if fault == "redirect":
            exchange.respond(301, f"Location: http://127.0.0.1:{self.upstream_port}{exchange.request.split()[1]}\r\n")
            return exchange.drain()
        with socket.socket() as exchange.server:
            upstream = "127.0.0.1", self.port_for(exchange.request)
            if fault.isdecimal() or fault == "portal" or exchange.server.connect_ex(upstream):
                exchange.respond(int(fault) if fault.isdecimal() else 200 if fault == "portal" else 502)
                return exchange.drain()
            if not re.search(rb"(?im)^upgrade:", head):
                head = re.sub(rb"(?i)\r\nconnection:[^\r]*", b"", head) + b"\r\nConnection: close"
            if fault == "no-range":
                head = re.sub(rb"(?i)\r\nrange:[^\r]*", b"", head)
            exchange.server.sendall(head + b"\r\n\r\n" + body)
            upload = threading.Thread(target=exchange.carry, args=(exchange.client, exchange.server), daemon=True)
            upload.start()
            self._relay_response(exchange, fault)
            upload.join()

    def _relay_response(self, exchange, fault):
        if fault in ("pass", "no-range"):
            return exchange.carry(exchange.server, exchange.client)
        with contextlib.suppress(OSError):
            response = exchange.server.recv(65536)
            if fault == "late-502":
                return exchange.respond(502)
            if fault == "stall":
                return self._time_out(exchange)
            while fault in ("partial", "damage") and len(response) < PARTIAL_BYTES and (more := exchange.server.recv(65536)):
                response += more
            if fault == "damage":
                response = response[:5000] + bytes([response[5000] ^ 1]) + response[5001:]
            if fault in ("partial", "damage"):
                exchange.client.sendall(response[:PARTIAL_BYTES])
            if fault == "truncate":
                exchange.client.sendall(response[:-3])
        exchange.cut()
