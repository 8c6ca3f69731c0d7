"""Fills a server's directory, and talks LDAP to it byte by byte with an encoder that is independent of liblber."""

import re
import socket
import ssl
from dataclasses import dataclass, field
from typing import Any

import ldap3

from .clock import patience
from .http import Http, admin, control
from .names import new_secret
from .server import Server

BASE = "dc=example,dc=org"
PEOPLE, GROUPS = f"ou=people,{BASE}", f"ou=groups,{BASE}"
OPTIONS = {"ldap": "127.0.0.1:0", "ldap_base": BASE}
PAGED, WHO_AM_I = "1.2.840.113556.1.4.319", "1.3.6.1.4.1.4203.1.11.3"
SCOPES = {"base": 0, "one": 1, "sub": 2, "children": 3}


def user_dn(login: str) -> str:
    return f"uid={login},{PEOPLE}"


def group_dn(name: str) -> str:
    return f"cn={name},{GROUPS}"


def ldap_port(server: Server) -> int:
    return int(server.wait_log(msg="listening for LDAP").fields["address"].rsplit(":", 1)[1])


class Directory:
    """Creates users, groups and applications on one server. All users share `password`."""

    def __init__(self, server: Server) -> None:
        self.server, self.token, self.password = server, admin(server), new_secret()
        self.users: dict[str, str] = {}
        self.groups: dict[str, str] = {}

    def request(self, method: str, path: str, body: object = None, **headers: str) -> Any:
        with Http(self.server) as http:
            answer = http.request(method, path, body, token=self.token, check=False, **headers)
        assert answer.status < 300, answer
        return answer.json if answer.body else None

    def add_user(self, login: str, *groups: str, signs_in: bool = True, **fields: object) -> None:
        body = {"login": login, **({"password": self.password} if signs_in else {}), **fields}
        self.users[login] = self.request("POST", "/v1/identities", body)["uuid"]
        for group in groups:
            self.set_member("PUT", group, login)

    def import_users(self, csv: str) -> None:
        query = ""
        while (after := self.request("POST", f"/v1/import{query}", csv.encode(), content_type="text/csv")["next"]) is not None:
            query = f"?after={after}"

    def change_user(self, login: str, /, **fields: object) -> None:
        self.request("PATCH", f"/v1/identities/{self.users[login]}", fields)

    def add_groups(self, *names: str) -> None:
        for name in names:
            self.groups[name] = self.request("POST", "/v1/groups", {"name": name})["uuid"]

    def set_member(self, method: str, group: str, login: str) -> None:
        self.request(method, f"/v1/groups/{self.groups[group]}/members/{self.users[login]}", {} if method == "PUT" else None)

    def app_command(self, command: str, **fields: object) -> Any:
        answer = control(self.server, command=f"app_{command}", **fields)
        assert answer["ok"], answer
        return answer["result"]

    def add_app(self, name: str, **fields: object) -> tuple[str, str]:
        """Returns the application's bind DN and secret."""
        app = self.app_command("add", body={"name": name, "directory": True, **fields})
        return app.get("bind_dn", f"cn={name},ou=apps,{BASE}"), app.get("client_secret", "")

    def ldap3(self, dn: str | None = None, password: str | None = None) -> ldap3.Connection:
        server = ldap3.Server("127.0.0.1", ldap_port(self.server), get_info=ldap3.ALL)
        return ldap3.Connection(server, dn, password, auto_bind=True, receive_timeout=int(patience()))


# --- BER ----------------------------------------------------------------------------------------------------

def element(tag: int, *parts: bytes | str) -> bytes:
    body = b"".join(part.encode() if isinstance(part, str) else part for part in parts)
    return bytes([tag]) + (bytes([len(body)]) if len(body) < 128 else b"\x83" + len(body).to_bytes(3)) + body


def integer(number: int, tag: int = 2) -> bytes:
    return element(tag, number.to_bytes(number.bit_length() // 8 + 1, signed=True))


def string(text: bytes | str) -> bytes:
    return element(4, text)


def elements(data: bytes) -> list[tuple[int, bytes]]:
    found, at = [], 0
    while at < len(data):
        more = data[at + 1] - 128 if data[at + 1] > 128 else 0
        start = at + 2 + more
        end = start + (int.from_bytes(data[at + 2:start]) if more else data[at + 1])
        assert end <= len(data)
        found.append((data[at], data[start:end]))
        at = end
    return found


def encode_term(text: str) -> bytes:
    def unescape(value: str) -> bytes:
        return re.sub(rb"\\([0-9a-f]{2})", lambda match: bytes.fromhex(match[1].decode()), value.encode())

    name, operator, value = re.split(r"([<>~:]?=)", text, maxsplit=1)
    if operator == ":=":
        name, _, rule = name.partition(":")
        return element(0xa9, element(0x81, rule) if rule else b"", element(0x82, name), element(0x83, value))
    if value == "*":
        return element(0x87, name)
    if "*" not in value:
        return element({"=": 0xa3, ">=": 0xa5, "<=": 0xa6, "~=": 0xa8}[operator], string(name), string(unescape(value)))
    first, *middle, last = value.split("*")
    pieces = [(0x80, first), *((0x81, piece) for piece in middle), (0x82, last)]
    return element(0xa4, string(name), element(0x30, *(element(tag, unescape(piece)) for tag, piece in pieces if piece)))


def encode_filter(text: str) -> bytes:
    """Encodes the text form of a filter (RFC 4515)."""
    stack: list[tuple[int, list[bytes]]] = [(0, [])]
    for token in re.findall(r"\([&|!]|\([^()]*\)|\)", text):
        if token == ")":
            tag, children = stack.pop()
            stack[-1][1].append(element(tag, *children))
        elif token[1] in "&|!":
            stack.append((0xa0 + "&|!".index(token[1]), []))
        else:
            stack[-1][1].append(encode_term(token[1:-1]))
    return stack[0][1][0]


def bind_request(dn: str, password: str, version: int = 3) -> bytes:
    return element(0x60, integer(version), string(dn), element(0x80, password))


def search_request(query: str | bytes = "(objectClass=*)", *attributes: str, base: str = BASE, scope: str = "sub",
                   size_limit: int = 0, time_limit: int = 0, types_only: bool = False) -> bytes:
    return element(0x63, string(base), integer(SCOPES.get(scope, 9), 10), integer(0, 10), integer(size_limit),
                   integer(time_limit), element(1, bytes([types_only])),
                   encode_filter(query) if isinstance(query, str) else query, element(0x30, *map(string, attributes)))


def control_of(oid: str, critical: bool, *value: bytes) -> bytes:
    return element(0x30, string(oid), element(1, bytes([critical])), *map(string, value))


def paging(size: int, cookie: bytes = b"") -> bytes:
    return control_of(PAGED, True, element(0x30, integer(size), string(cookie)))


@dataclass
class Result:
    number: int = 0
    tag: int = 0
    code: int = 0
    matched: str = ""
    text: str = ""
    extra: dict[int, bytes] = field(default_factory=dict)
    cookie: bytes | None = None
    entries: list[tuple[str, dict[str, list[str]]]] = field(default_factory=list)

    @property
    def names(self) -> list[str]:
        """The value of the first component of each entry's DN, in the order of arrival."""
        return [dn.split(",")[0].partition("=")[2] for dn, _ in self.entries]


class Ldap:
    """One connection to a server, or to a port on loopback."""

    def __init__(self, server: Server | int, source: str | None = None, tls: ssl.SSLContext | None = None,
                 preamble: bytes = b"") -> None:
        port = server if isinstance(server, int) else ldap_port(server)
        self.sock = socket.create_connection(("127.0.0.1", port), patience(), (source, 0) if source else None)
        self.sock.sendall(preamble)
        if tls is not None:
            self.sock = tls.wrap_socket(self.sock, server_hostname="localhost")
        self.input = self.sock.makefile("rb")
        self.number = 0

    def close(self) -> None:
        self.input.close()
        self.sock.close()

    def message(self, operation: bytes, *controls: bytes) -> bytes:
        self.number += 1
        return element(0x30, integer(self.number), operation, element(0xa0, *controls) if controls else b"")

    def receive(self) -> list[tuple[int, bytes]]:
        tag, length = self.input.read(2)
        assert tag == 0x30
        return elements(self.input.read(int.from_bytes(self.input.read(length - 128)) if length > 128 else length))

    def result(self) -> Result:
        """Reads up to the next message that is not a search entry."""
        result = Result()
        while True:
            (_, number), (result.tag, body), *controls = self.receive()
            fields = elements(body)
            if result.tag != 0x64:
                break
            attributes = [elements(attribute) for _, attribute in elements(fields[1][1])]
            result.entries.append((fields[0][1].decode(), {
                name.decode(): [value.decode() for _, value in elements(values)] for (_, name), (_, values) in attributes}))
        result.number, result.code = int.from_bytes(number), int.from_bytes(fields[0][1])
        result.matched, result.text, result.extra = fields[1][1].decode(), fields[2][1].decode(), dict(fields[3:])
        if controls:
            (_, oid), (_, value) = elements(elements(controls[0][1])[0][1])
            assert oid.decode() == PAGED
            result.cookie = elements(elements(value)[0][1])[1][1]
        return result

    def ask(self, operation: bytes, *controls: bytes) -> Result:
        self.sock.sendall(self.message(operation, *controls))
        result = self.result()
        assert result.number == self.number, result
        return result

    def bind(self, dn: str, password: str) -> int:
        return self.ask(bind_request(dn, password)).code

    def search(self, *words: Any, **options: Any) -> Result:
        return self.ask(search_request(*words, **options))

    def compare(self, dn: str, attribute: str, value: str) -> int:
        return self.ask(element(0x6e, string(dn), element(0x30, string(attribute), string(value)))).code

    def who_am_i(self) -> str:
        return self.ask(element(0x77, element(0x80, WHO_AM_I))).extra[0x8b].decode()

    def disconnection(self) -> Result:
        """Reads a notice of disconnection and the end of the connection."""
        notice = self.result()
        assert (notice.number, notice.tag, notice.extra) == (0, 0x78, {0x8a: b"1.3.6.1.4.1.1466.20036"}), notice
        assert self.input.read(1) == b""
        return notice
