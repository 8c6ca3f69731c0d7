"""Compares the databases of running cluster nodes, which may run different releases."""

import contextlib
import json
import os
import re
import sqlite3
import subprocess
from pathlib import Path
from typing import Any, BinaryIO

from .clock import Deadline, eventually
from .cluster import Cluster
from .server import Server

# A node's position in the replicated log, the files that it has yet to unlink, and the tables of SQLite and the search indexes.
LOCAL_TABLES = re.compile(r"journal|slots|deleted_files|sqlite_.*|found.*|signatures.*")
# The coordinator advances the elapsed time continuously. The start of a generation is part of the position in the log.
LOCAL_COLUMNS = {("meta", "elapsed_ms"), ("history", "generation_began")}

Tables = dict[str, dict[str, list[Any]]]


def tables_of(node: Server) -> Tables:
    """Returns all replicated data on the node's disk, by table and column."""
    tables = {}
    with contextlib.closing(sqlite3.connect(f"file:{node.directory}/state.db?mode=ro", uri=True)) as database:
        database.execute("BEGIN")
        for table, in database.execute("SELECT name FROM sqlite_schema WHERE type = 'table'").fetchall():
            if not LOCAL_TABLES.fullmatch(table):
                cursor = database.execute(f'SELECT * FROM "{table}" NOT INDEXED')
                rows = cursor.fetchall()
                tables[table] = {column: [row[index] for row in rows] for index, (column, *_) in enumerate(cursor.description)
                                 if (table, column) not in LOCAL_COLUMNS}
    return tables


def differing_columns(nodes: list[Server]) -> list[str]:
    """Compares every column among the nodes whose schema has that column."""
    values: dict[str, list[Any]] = {}
    for node in nodes:
        for table, columns in tables_of(node).items():
            for column, cells in columns.items():
                values.setdefault(f"{table}.{column}", []).append(cells)
    return [name for name, copies in values.items() if any(cells != copies[0] for cells in copies)]


def await_equal_tables(cluster: Cluster) -> None:
    eventually(lambda: not differing_columns(cluster.living()),
               lambda: f"the nodes have the same data, but they differ in {differing_columns(cluster.living())}")


def call_etcd(node: Server, method: str, request: bytes) -> bytes:
    """Sends an encoded gRPC request to the node's own etcd, and returns the encoded response."""
    return subprocess.run(
        ["curl", "--silent", "--http2-prior-knowledge", "--unix-socket", "etcd.sock", "--data-binary", "@-", "--noproxy", "*",
         "--header", "Content-Type: application/grpc", f"http://localhost/etcdserverpb.{method}"],
        input=len(request).to_bytes(5, "big") + request, cwd=node.directory / "cluster", capture_output=True, check=False,
        timeout=Deadline().seconds).stdout


def read_reports(node: Server) -> bytes:
    """Returns etcd's encoded response. It begins with etcd's revision, so it changes with every write to etcd."""
    request = b"\x0a\x03at/\x12\x03at0"  # the keys that start with "at/"
    # etcd refuses a read while its leader changes, which happens after each change of the coordinator.
    response: bytes = eventually(lambda: call_etcd(node, "KV/Range", request), "etcd responds to a read")
    return response


def reports(node: Server) -> list[dict[str, Any]]:
    """Returns each node's report from etcd. It has the `digest` of the node's database at the log position `moment`."""
    return [json.loads(report) for report in re.findall(rb'\{"applied":[ -~]*?"\}', read_reports(node))]


def await_equal_digests(cluster: Cluster, after: int) -> None:
    """Waits until the nodes compare their databases at a log position later than `after`, which they do soon after a node starts.

    Nodes with the same schema must then report the same digest."""
    def compared() -> list[dict[str, Any]]:
        found = reports(cluster.living()[0])
        moments = {report["moment"] for report in found}
        return found if len(found) == len(cluster.members) and len(moments) == 1 and min(moments) > after else []

    found = eventually(compared, lambda: f"the nodes compare their databases: {reports(cluster.living()[0])}", 60)
    digests = {(report["schema"], report["digest"]) for report in found}
    assert len(digests) == len(dict(digests)) and all(re.fullmatch("[0-9a-f]+", digest) for _, digest in digests), found


def compact_log(node: Server) -> None:
    """Removes all that the node has applied from the replicated log, so that a node which lacks any of it needs a snapshot."""
    with contextlib.closing(sqlite3.connect(f"file:{node.directory}/state.db?mode=ro", uri=True)) as database:
        (revision,) = database.execute("SELECT revision FROM journal").fetchone()
    varint = bytes(revision >> shift & 0x7f | 0x80 for shift in (0, 7, 14, 21)) + b"\0"
    assert call_etcd(node, "KV/Compact", b"\x08" + varint)


def stall_download(data: Path) -> BinaryIO:
    """Replaces the file of the next snapshot with a pipe, which takes only its first 64 KiB. Returns the pipe."""
    data.mkdir(0o700, exist_ok=True)
    (data / "cluster").mkdir(0o700, exist_ok=True)
    os.mkfifo(data / "cluster" / "image.taken")
    return open(os.open(data / "cluster" / "image.taken", os.O_RDONLY | os.O_NONBLOCK), "rb", buffering=0)
