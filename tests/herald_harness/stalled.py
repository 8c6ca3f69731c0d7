"""Clients of every protocol that stop in the middle of a message."""

import json
import select
import socket
import subprocess

from . import needs
from .clock import eventually, patience
from .connection import wait_for
from .directory import BASE, Directory, Ldap, element, ldap_port, search_request, user_dn
from .http import Http, basic
from .names import new_id
from .veil import trusting
from .websocket import TEXT, WebSocket

MAX_MESSAGE = 1 << 20
PATIENT = {"first_message_timeout": "1h", "http_request_timeout": "1h", "http_idle_timeout": "1h", "tls": "auto",
           "ldap": "127.0.0.1:0", "ldap_base": BASE}
TLS = trusting()


def add_users(server, *logins):
    """Creates users who may use every protocol, and returns their logins and passwords."""
    directory = Directory(server)
    directory.add_groups("staff")
    directory.add_app("wiki", groups=["staff"])
    for login in logins:
        directory.add_user(login, "staff")
    return [(login, directory.password) for login in logins]


def padded(fields, size):
    """Returns a JSON object of `size` bytes, by replacing the text PAD."""
    text = json.dumps(fields).encode()
    return text.replace(b"PAD", b"x" * (size - len(text) + 3))


def activity_line(user, size, mark=""):
    sender = {"username": user[0], "secret": user[1]} if user else {"username": "anonymous"}
    return padded({"command": "ACTIVITY_MESSAGE", **sender, "activity": {"mark": mark, "text": "PAD"}}, size)


class Stalled:
    """Sends all of a large message except its end. `user` is a login and its password, or None."""

    def __init__(self, server, user=None, tls=False, source=None):
        self.mark = new_id()
        self.sock, message = self.open(server, user, TLS if tls else None, source)
        self.rest = message[-2:]
        self.sock.sendall(memoryview(message)[:-2])

    def finish(self):
        """Sends the end of the message, and expects the server to accept it."""
        self.sock.sendall(self.rest)
        self.expect_success()

    def has_response(self):
        return wait_for(self.sock, select.POLLIN, 0)

    def close(self):
        self.link.close()


class StalledTcp(Stalled):
    def open(self, server, user, tls, source):
        sock = socket.create_connection(("127.0.0.1", server.port), patience(), source and (source, 0))
        self.link = tls.wrap_socket(sock) if tls else sock
        login = {"username": user[0], "secret": user[1]} if user else {"username": "anonymous"}
        self.link.sendall(json.dumps({"command": "LOGIN", **login}).encode() + b"\n")
        assert b"LOGIN_SUCCESS" in self.link.recv(4096)
        return self.link, activity_line(user, MAX_MESSAGE, self.mark) + b"\n"

    def expect_success(self):
        with self.link.makefile("rb") as lines:
            assert any(self.mark.encode() in line for line in lines)

    def expect_eviction(self):
        assert self.link.getsockopt(socket.SOL_SOCKET, socket.SO_ERROR) != 0, "the connection was not reset"


class StalledWebSocket(Stalled):
    def open(self, server, user, tls, source):
        self.link = WebSocket(server, tls=tls, source=source, Authorization=user and basic(user)).begun()
        head = bytes([0x80 | TEXT, 0xff]) + MAX_MESSAGE.to_bytes(8) + bytes(4)
        return self.link.socket, head + activity_line(user, MAX_MESSAGE, self.mark)

    def expect_success(self):
        while self.link.heard().get("mark") != self.mark:
            pass

    def expect_eviction(self):
        self.link.ended(1001, "too much unfinished input")


class StalledHttp(Stalled):
    """Without a user it stalls in the headers, because only a user may send a large body."""

    def open(self, server, user, tls, source):
        self.link = Http(server, source=source, tls=tls)
        if not user:
            return self.link.sock, b"GET /health/live HTTP/1.1\r\nHost: h\r\nX: " + b"x" * 16000 + b"\r\n\r\n"
        body = padded({"text": "PAD"}, MAX_MESSAGE - 200)  # The envelope counts too.
        return self.link.sock, (f"POST /v1/activities HTTP/1.1\r\nHost: h\r\nAuthorization: {basic(user)}\r\n"
                                f"Content-Type: application/json\r\nContent-Length: {len(body)}\r\n\r\n").encode() + body

    def expect_success(self):
        assert self.link.answer().status in (200, 202)

    def expect_eviction(self):
        response = self.link.answer()
        assert (response.status, response.code) == (503, "busy")
        assert "too much unfinished input" in response.json["detail"]


class StalledLdap(Stalled):
    def open(self, server, user, tls, source):
        self.link = Ldap(ldap_port(server), source=source, tls=tls)
        if user:
            assert self.link.bind(user_dn(user[0]), user[1]) == 0
        query = element(0xa3, element(4, "cn"), element(4, "x" * 65000))
        return self.link.sock, self.link.message(search_request(query, base="", scope="base"))

    def expect_success(self):
        assert self.link.result().code == 0

    def expect_eviction(self):
        assert "too much unfinished input" in self.link.disconnection().text


PROTOCOLS = [StalledTcp, StalledWebSocket, StalledHttp, StalledLdap]


def await_all_read(server):
    """Waits until the kernel holds no more input for the server."""
    ports = [server.port, server.http_port, ldap_port(server)]

    def queued(side, column):
        # A client at another loopback address can have the same port as the server.
        selection = " or ".join(f"{side} 127.0.0.1:{port}" for port in ports)
        needs.program("ss")
        table = subprocess.run(["ss", "-Htn", "state", "established", selection], capture_output=True, text=True, check=True)
        return sum(int(line.split()[column]) for line in table.stdout.splitlines())
    eventually(lambda: queued("dst", 1) + queued("src", 0) == 0, "the server has read everything")
