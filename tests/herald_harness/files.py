"""Uploads, attaches and downloads files, on a single server or on a cluster node.

    alice = Files(server, school["alice"])
    file = alice.upload(b"contents", "notes.txt")
    message = alice.attach("to=team", file)
    assert Files(server, school["bob"]).download(file).body == bytes_on_disk(server, file)

The methods that return an Answer make one attempt. The others retry after status 503, and assert their success."""

import random
from collections.abc import Callable
from pathlib import Path
from typing import Any

from .clock import eventually
from .http import Answer, Http
from .names import new_id
from .rooms import Person
from .server import Server

CHUNK = 64 * 1024  # bytes in one change of the replicated log
PUT_MAX = 1024 * 1024  # bytes in one request


def contents(size: int, seed: int = 0) -> bytes:
    """Returns random bytes that depend only on the arguments."""
    return random.Random(seed).randbytes(size)


def path_on_disk(server: Server, file: str) -> Path:
    return Path(server.directory) / "files" / file


def bytes_on_disk(server: Server, file: str) -> bytes | None:
    """Returns None if the node lacks the file. No node has an entry for an empty file."""
    try:
        return path_on_disk(server, file).read_bytes()
    except FileNotFoundError:
        return None


def available(attempt: Callable[[], Answer], status: int) -> Answer:
    """Repeats a request while it gets status 503, and asserts the final status."""
    answers: list[Answer] = []

    def is_answered() -> bool:
        answers.append(attempt())
        return answers[-1].status != 503
    eventually(is_answered, lambda: f"the server is available: {answers[-1]}", 60)
    assert answers[-1].status == status, answers[-1]
    return answers[-1]


class Files:
    """One user at one server. `credentials`, such as token=..., replace the user's password."""

    def __init__(self, server: Server, person: Person, **credentials: Any) -> None:
        self.server, self.person = server, person
        self.credentials = credentials or {"user": person.user}

    def at(self, server: Server) -> "Files":
        """Returns the same user at another node."""
        return Files(server, self.person, **self.credentials)

    def request(self, method: str, path: str, body: Any = None, **more: Any) -> Answer:
        with Http(self.server, host=self.server.host) as http:
            answer: Answer = http.request(method, path, body, **self.credentials, **more)
        return answer

    def create(self, size: int, name: str = "notes.txt", **more: Any) -> Answer:
        return self.request("POST", "/v1/files", {"name": name, "size": size}, **more)

    def put(self, file: str, offset: int, data: bytes, **more: Any) -> Answer:
        return self.request("PUT", f"/v1/files/{file}?offset={offset}", data, **more)

    def post(self, room: str, *files: str, activity: Any = None, **more: Any) -> Answer:
        """`room` is a query such as "to=team"."""
        return self.request("POST", f"/v1/activities?{room}&files={','.join(files)}", activity or {"type": "Create"}, **more)

    def download(self, file: str, **more: Any) -> Answer:
        return self.request("GET", f"/v1/files/{file}", **more)

    def delete(self, file: str, **more: Any) -> Answer:
        return self.request("DELETE", f"/v1/files/{file}", **more)

    def begin(self, size: int, name: str = "notes.txt") -> str:
        """Starts an upload, and returns the file's ID."""
        key = new_id()
        return str(available(lambda: self.create(size, name, Idempotency_Key=key), 201).json["id"])

    def write(self, file: str, offset: int, data: bytes) -> int:
        """Sends one part of a file, and returns `received`."""
        return int(available(lambda: self.put(file, offset, data), 200).json["received"])

    def upload(self, data: bytes, name: str = "notes.txt") -> str:
        """Uploads a whole file, and returns its ID."""
        file = self.begin(len(data), name)
        for offset in range(0, len(data), PUT_MAX):
            self.write(file, offset, data[offset:offset + PUT_MAX])
        return file

    def attach(self, room: str, *files: str, activity: Any = None) -> int:
        """Publishes a message with these files, and returns its ID."""
        key = new_id()
        return int(available(lambda: self.post(room, *files, activity=activity, Idempotency_Key=key), 202).json["id"])

    def page(self, query: str = "") -> Any:
        """Returns the response to GET /v1/files."""
        return available(lambda: self.request("GET", f"/v1/files?{query}".rstrip("?")), 200).json

    def ids(self) -> list[str]:
        """Returns the IDs of up to 1,000 of the user's files, largest first."""
        return [file["id"] for file in self.page("limit=1000")["files"]]
