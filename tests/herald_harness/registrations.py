"""Helpers for registrations in a tree: the file of saved locks (src/auth/lock_file.h), and the redirects of new users."""

import uuid
from dataclasses import dataclass
from pathlib import Path

from .clock import eventually
from .http import Http
from .names import new_name, new_secret
from .peer import Peer
from .server import Server

FILE = "registrations"
RECORD_SIZE = 512


@dataclass
class Record:
    uuid: str
    hash: bytes


def saved(directory: Path) -> dict[str, Record]:
    """Returns the records of a data directory by login."""
    try:
        data = (directory / FILE).read_bytes()
    except FileNotFoundError:
        return {}
    records = [data[at:at + RECORD_SIZE] for at in range(0, len(data), RECORD_SIZE)]
    return {one[216:].rstrip(b"\0").decode(): Record(str(uuid.UUID(bytes=one[32:48])), one[88:216].rstrip(b"\0"))
            for one in records if any(one)}


def await_saved(directory: Path, *logins: str, seconds: float | None = None) -> dict[str, Record]:
    """Waits until the file has exactly these logins."""
    eventually(lambda: saved(directory).keys() == set(logins),
               lambda: f"these logins are missing or left over: {list(saved(directory).keys() ^ set(logins))[:10]}", seconds)
    return saved(directory)


def request_lock(peer: Peer) -> tuple[str, str]:
    """Registers a new user as a third-party server does. Returns the login and the password."""
    login, password = new_name(), new_secret()
    peer.request(login, password)
    peer.expect("LOCK_ALLOWED", username=login)
    return login, password


def redirect_of(server: Server, user: tuple[str, str]) -> int | None:
    """Logs in, and returns the port that the server redirects the user to. The server's load must justify a redirect."""
    client = server.client().login(*user)
    client.send_login(*user)  # A REDIRECT comes before the second response.
    message = client.expect(("REDIRECT", "LOGIN_SUCCESS"))
    client.close()
    return int(message["port"]) if message["command"] == "REDIRECT" else None


def join_idle(server: Server, peer: Peer, port: int) -> None:
    """Announces the peer with no clients, so that it is a target for redirects. Returns once the server knows it."""
    mark = server.log_length()
    peer.keep_announcing(load=0, port=port)
    server.wait_log(peer.id, msg="server discovered", after=mark)


def add_clients(server: Server, count: int = 5) -> None:
    """Raises the server's load. Call this before other servers join, or the clients are redirected."""
    for _ in range(count):
        server.anonymous()


def uuid_of(server: Server, login: str) -> str | None:
    """Returns None if the server has no account with this login."""
    with Http(server) as http:
        response = http.get(f"/v1/identities?login={login}")
    return str(response.json["uuid"]) if response.status == 200 else None
