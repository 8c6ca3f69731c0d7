"""A WebSocket client that sends and receives single frames (RFC 6455)."""

import base64
import hashlib
import json
import os
import socket
import struct

from .clock import Deadline

TEXT, BINARY, CLOSE, PING, PONG = 1, 2, 8, 9, 10


class WebSocket:
    """answer: the status and the headers of the upgrade. With 101 it speaks frames from there on."""

    def __init__(self, server, query="", port=None, tls=None, source=None, **headers):
        self.socket = socket.create_connection(("127.0.0.1", port or server.http_port), Deadline().seconds,
                                               source and (source, 0))
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.socket = tls.wrap_socket(self.socket)
        self.file = self.socket.makefile("rb")
        key = base64.b64encode(os.urandom(16)).decode()
        headers = {"Host": f"127.0.0.1:{server.http_port}", "Connection": "keep-alive, Upgrade", "Upgrade": "websocket",
                   "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": key} | {
                       name.replace("_", "-"): value for name, value in headers.items()}
        lines = [f"GET /v1/stream{query} HTTP/1.1", *(f"{name}: {value}" for name, value in headers.items() if value)]
        self.socket.sendall("\r\n".join([*lines, "", ""]).encode())
        self.status = int(self.file.readline().split()[1])
        self.headers = dict(line.decode().rstrip().lower().split(": ", 1) for line in iter(self.file.readline, b"\r\n"))
        if self.status != 101:
            self.body = json.loads(self.file.read(int(self.headers["content-length"])))
            return
        accept = hashlib.sha1((key + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11").encode()).digest()
        assert self.headers["sec-websocket-accept"] == base64.b64encode(accept).decode().lower()
        assert self.headers["upgrade"] == "websocket" and self.headers["connection"] == "upgrade"

    def send(self, opcode, payload=b"", last=True, masked=True, length=None):
        """length: what the head says; less may follow."""
        length = len(payload) if length is None else length
        size = (struct.pack("!B", length | masked << 7) if length < 126 else
                struct.pack("!BH", 126 | masked << 7, length) if length < 1 << 16 else
                struct.pack("!BQ", 127 | masked << 7, length))
        mask = os.urandom(4) if masked else b""
        if masked:
            payload = bytes(byte ^ mask[at % 4] for at, byte in enumerate(payload))
        self.socket.sendall(bytes([opcode | last << 7]) + size + mask + payload)

    def frame(self):
        """The next one: what it is and what is in it."""
        head = self.file.read(2)
        assert len(head) == 2, "the connection has ended without a word"
        length = head[1]
        assert head[0] & 0x70 == 0 and length < 128, "extensions, or a mask"
        if length > 125:
            length = int.from_bytes(self.file.read(2 if length == 126 else 8), "big")
        payload = self.file.read(length)
        assert head[0] & 0x80 and len(payload) == length
        return head[0] & 15, payload

    def line(self):
        opcode, text = self.frame()
        assert opcode == TEXT and text.endswith(b"}\n"), (opcode, text)
        return json.loads(text)

    def begun(self):
        begins = self.line()
        assert begins["command"] == "HERALD" and begins["cursor"], begins
        self.cursor = begins["cursor"]
        return self

    def heard(self):
        line = self.line()
        assert line["command"] == "ACTIVITY_BROADCAST", line
        self.cursor = line["cursor"]
        return line["activity"]

    def say(self, activity, username="anonymous", **more):
        self.send(TEXT, json.dumps({"command": "ACTIVITY_MESSAGE", "username": username, "activity": activity}).encode(), **more)

    def ended(self, code, reason=""):
        """Expects a close frame whose reason contains `reason`, and then the end of the connection."""
        opcode, payload = self.frame()
        assert (opcode, payload[:2]) == (CLOSE, struct.pack("!H", code)), payload
        assert reason in payload[2:].decode() and (code == 1000 or payload[2:]), payload
        assert self.file.read() == b""

    def refused(self, why):
        line = self.line()
        assert line["command"] == "INVALID_MESSAGE" and why in line["info"], line
        self.ended(1008, "INVALID_MESSAGE")

    def close(self):
        self.file.close()
        self.socket.close()
