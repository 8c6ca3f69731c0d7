"""A MongoDB replica set on loopback, and the minimal client that configures it. bench/inquire sends the measured requests."""

import contextlib
import os
import pathlib
import shutil
import socket
import struct
import subprocess
import time
from collections.abc import Callable, Sequence
from typing import Any, TypeVar

from cluster.members import MEMBERS, PATIENCE
from shared.common import Failed
from shared.peers import free_ports

CACHE_GB = 0.25                 # the smallest WiredTiger cache that mongod accepts
OP_MSG = 2013
DOUBLE, STRING, DOCUMENT, ARRAY, BINARY = 1, 2, 3, 4, 5  # BSON's types
OBJECT_ID, BOOL, DATE, NULL, INT32, TIMESTAMP, INT64 = 7, 8, 9, 10, 16, 17, 18
FORMATS = {DOUBLE: "<d", OBJECT_ID: "12s", BOOL: "?", DATE: "<q", NULL: "0s", INT32: "<i", TIMESTAMP: "<Q", INT64: "<q"}
MAJORITY = {"w": "majority", "j": True}
Result = TypeVar("Result")


def find_mongod() -> str:
    """Returns the path of mongod. scripts/bench passes it in HERALD_MONGOD, because scripts/env may replace PATH."""
    given = os.environ.get("HERALD_MONGOD")
    if path := shutil.which(given or "mongod"):
        return path
    cause = f"cannot run {given} (scripts/env may hide /usr and /var)" if given else "there is no mongod on the PATH"
    raise Failed(f"{cause}. Install MongoDB, for example with `micromamba create -p ~/mongodb -c conda-forge mongodb=7.0`, "
                 "and put ~/mongodb/bin first in PATH")


# --- client -----------------------------------------------------------------------------------------------------

def encode(document: dict[str, Any]) -> bytes:
    """Returns the BSON of a document. Values of the type bytes are object IDs."""
    body = b""
    for key, value in document.items():
        if isinstance(value, dict):
            kind, data = DOCUMENT, encode(value)
        elif isinstance(value, list):
            kind, data = ARRAY, encode({str(index): item for index, item in enumerate(value)})
        elif isinstance(value, str):
            kind, data = STRING, struct.pack("<i", len(value.encode()) + 1) + value.encode() + b"\0"
        else:
            kind = {bool: BOOL, int: INT32, float: DOUBLE, bytes: OBJECT_ID}[type(value)]
            data = struct.pack(FORMATS[kind], value)
        body += bytes([kind]) + key.encode() + b"\0" + data
    return struct.pack("<i", len(body) + 5) + body + b"\0"


def decode(data: bytes) -> dict[str, Any]:
    document: dict[str, Any] = {}
    rest = data[4:-1]
    while rest:
        kind, (name, _, rest) = rest[0], rest[1:].partition(b"\0")
        key, size = name.decode(), int.from_bytes(rest[:4], "little")
        if kind in (DOCUMENT, ARRAY):
            inner = decode(rest[:size])
            document[key] = inner if kind == DOCUMENT else list(inner.values())
        elif kind == STRING:
            document[key], size = rest[4:size + 3].decode(), size + 4
        elif kind == BINARY:
            document[key], size = rest[5:size + 5], size + 5
        else:
            document[key], size = struct.unpack_from(FORMATS[kind], rest)[0], struct.calcsize(FORMATS[kind])
        rest = rest[size:]
    return document


def message(document: dict[str, Any]) -> bytes:
    body = encode(document)
    return struct.pack("<5iB", 21 + len(body), 0, 0, OP_MSG, 0, 0) + body


def command(port: int, request: dict[str, Any], database: str = "admin") -> dict[str, Any]:
    """Returns the response. Raises Failed if the connection, the command, its write or its write concern fails."""
    try:
        with socket.create_connection(("127.0.0.1", port), PATIENCE) as connection, connection.makefile("rb") as stream:
            connection.sendall(message(request | {"$db": database}))
            length, = struct.unpack("<i17x", stream.read(21))
            response = decode(stream.read(length - 21))
    except (OSError, struct.error) as error:
        raise Failed(f"mongod on port {port}: {error}") from error
    if problem := response.get("errmsg") or response.get("writeErrors") or response.get("writeConcernError"):
        raise Failed(f"mongod refused {next(iter(request))}: {problem}")
    return response


def retry(action: Callable[[], Result]) -> Result:
    """Repeats an action until it no longer raises Failed, for at most PATIENCE seconds."""
    end = time.monotonic() + PATIENCE
    while time.monotonic() < end:
        with contextlib.suppress(Failed):
            return action()
        time.sleep(0.01)
    return action()


# --- servers ----------------------------------------------------------------------------------------------------

class ReplicaSet:
    """Three mongod processes. The caller calls `start`, and calls `close` even if that fails."""

    manner = "mongodb"

    def __init__(self, folder: pathlib.Path, prefix: Sequence[str] = ()) -> None:
        self.folder, self.prefix = folder, prefix
        self.ports = free_ports(MEMBERS)
        self.processes: dict[int, subprocess.Popen[bytes]] = {}
        self.options: list[str] = []  # for inquire

    def start(self) -> None:
        self.heal()
        members = [{"_id": node, "host": self.address(node)} for node in range(MEMBERS)]
        command(self.ports[0], {"replSetInitiate": {"_id": "bench", "members": members}})
        index = {"key": {"login": 1}, "name": "login", "unique": True}
        command(self.ports[self.leader()], {"createIndexes": "accounts", "indexes": [index], "writeConcern": MAJORITY}, "bench")

    def close(self) -> None:
        for process in self.processes.values():
            process.kill()
            process.wait()

    def heal(self) -> None:
        """Starts the nodes that are not running, and waits until they respond."""
        for node, port in enumerate(self.ports):
            if node in self.processes and self.processes[node].poll() is None:
                continue
            data = self.folder / str(node)
            data.mkdir(exist_ok=True)
            with open(data / "log", "ab") as log:
                self.processes[node] = subprocess.Popen(
                    [*self.prefix, find_mongod(), "--replSet", "bench", "--dbpath", str(data), "--bind_ip", "127.0.0.1",
                     "--port", str(port), "--nounixsocket", "--quiet", "--wiredTigerCacheSizeGB", str(CACHE_GB),
                     "--setParameter", "diagnosticDataCollectionEnabled=false"],
                    stdin=subprocess.DEVNULL, stdout=log, stderr=log, process_group=0)
        for node, process in self.processes.items():
            retry(lambda: process.poll() is not None or command(self.ports[node], {"ping": 1}))
            if process.poll() is not None:
                log_end = (self.folder / str(node) / "log").read_text(encoding="utf-8", errors="replace")[-1000:]
                raise Failed(f"mongod exited with status {process.returncode}; the end of its log is:\n{log_end}")

    def address(self, node: int) -> str:
        return f"127.0.0.1:{self.ports[node]}"

    def pids(self, node: int) -> list[int]:
        return [self.processes[node].pid]

    def leader(self) -> int:
        """Waits until one node is the primary and the others are secondaries, and returns the primary."""
        def primary() -> int:
            states = [command(port, {"hello": 1}) for port in self.ports]
            writable = [state["isWritablePrimary"] for state in states]
            if sum(writable) != 1 or sum(state["secondary"] for state in states) != MEMBERS - 1:
                raise Failed("the replica set does not have one primary and two secondaries")
            return writable.index(True)
        return retry(primary)

    def is_debug_build(self) -> bool:
        return bool(command(self.ports[0], {"buildInfo": 1})["debug"])

    def checkpoint(self) -> None:
        for port in self.ports:
            command(port, {"fsync": 1})

    def set_election_timeout(self, milliseconds: int) -> None:
        port = self.ports[self.leader()]
        config = command(port, {"replSetGetConfig": 1})["config"]
        before, config["settings"]["electionTimeoutMillis"] = config["settings"]["electionTimeoutMillis"], milliseconds
        if before != milliseconds:
            command(port, {"replSetReconfig": config | {"version": config["version"] + 1}})
            time.sleep(1.2 * before / 1000)  # A running election timer keeps the old timeout, plus a random part.

    def await_write(self, without: int) -> None:
        """Waits until a node other than `without` has created an account."""
        def insert() -> None:
            request = {"insert": "accounts", "documents": [{"login": f"probe{time.time_ns()}"}], "writeConcern": MAJORITY}
            first, second = (port for node, port in enumerate(self.ports) if node != without)
            try:
                command(first, request, "bench")
            except Failed:
                command(second, request, "bench")
        retry(insert)
