"""Starts PostgreSQL, and talks to it in its wire protocol, so that the benchmark needs no driver."""

import contextlib
import os
import pathlib
import secrets
import socket
import struct
import subprocess
import time
from collections.abc import Iterable, Iterator, Sequence
from typing import Any

from shared import peers
from shared.campaign import LONGEST
from shared.common import Failed

USER, NOBODY = "postgres", 65534
PASSWORD = secrets.token_hex(16)
# PostgreSQL refuses to run as root.
UNPRIVILEGED = ["setpriv", f"--reuid={NOBODY}", f"--regid={NOBODY}", "--clear-groups"] if os.geteuid() == 0 else []
STARTING = b"C57P03"  # the error while the server starts up


def config(site: peers.Site) -> list[str]:
    """The data fit into the cache. Parallel workers and compiled queries would only add CPU time."""
    return [f"data_directory = '{site.folder}'", f"hba_file = '{site.folder}/pg_hba.conf'",
            f"ident_file = '{site.folder}/pg_ident.conf'", "listen_addresses = '127.0.0.1'", f"port = {site.port}",
            "unix_socket_directories = ''", "fsync = on", "synchronous_commit = on", "wal_level = minimal", "max_wal_senders = 0",
            "shared_buffers = 1GB", "work_mem = 64MB", "maintenance_work_mem = 512MB", "max_wal_size = 4GB",
            "checkpoint_timeout = 1h", "random_page_cost = 1.1", "jit = off", "max_parallel_workers = 0",
            "max_parallel_workers_per_gather = 0"]


def initdb(package: peers.Package, configuration: pathlib.Path, site: Any) -> None:
    password = configuration.with_name("password")
    password.touch(0o600)
    password.write_text(PASSWORD)
    for path in (site.folder, configuration, password) if UNPRIVILEGED else ():
        os.chown(path, NOBODY, NOBODY)
    done = subprocess.run([*UNPRIVILEGED, package.program("initdb"), "--no-sync", "--no-locale", "--encoding=UTF8",
                           "--auth=password", f"--username={USER}", f"--pwfile={password}", site.folder],
                          cwd="/", env=package.environment(), stdin=subprocess.DEVNULL, capture_output=True, text=True,
                          check=False)
    if done.returncode != 0:
        raise peers.Unavailable(f"initdb failed: {done.stderr.strip()[-500:]}\n"
                                "If it lacks a permission, set --data and HERALD_CACHE to folders that `nobody` can reach.")


KIND = peers.Kind("postgres", "postgresql-17", "", config, program="postgres", prepare=initdb, option="--config-file=")


class Connection:
    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), LONGEST)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.input = self.socket.makefile("rb")

    def close(self) -> None:
        self.input.close()
        self.socket.close()

    def _send(self, kind: bytes, body: bytes) -> None:
        self.socket.sendall(kind + struct.pack("!I", len(body) + 4) + body)

    def _receive(self) -> tuple[bytes, bytes]:
        if len(head := self.input.read(5)) < 5:
            raise Failed("PostgreSQL closed the connection")
        kind, length = struct.unpack("!cI", head)
        return kind, self.input.read(length - 4)

    def _rows(self) -> list[list[str]]:
        """Reads until the server awaits the next query, or the data of a COPY."""
        rows = []
        while (message := self._receive())[0] not in b"ZG":
            kind, body = message
            if kind == b"E":
                raise Failed("PostgreSQL: " + body.replace(b"\0", b" ").decode(errors="replace"))
            if kind == b"D":
                row, at = [], 2
                while at < len(body):
                    length = max(0, struct.unpack_from("!i", body, at)[0])  # NULL becomes an empty text.
                    row.append(body[at + 4:at + 4 + length].decode())
                    at += 4 + length
                rows.append(row)
        return rows

    def sign_in(self) -> bool:
        """Returns False if the server is still starting."""
        self._send(b"", struct.pack("!HH", 3, 0) + f"user\0{USER}\0\0".encode())
        if STARTING in self._receive()[1]:
            return False
        self._send(b"p", f"{PASSWORD}\0".encode())
        self._rows()
        return True

    def query(self, sql: str) -> list[list[str]]:
        self._send(b"Q", f"{sql}\0".encode())
        return self._rows()

    def copy(self, table: str, rows: Iterable[Sequence[object]]) -> None:
        """No value may contain a tab, a line break or a backslash."""
        self.query(f"COPY {table} FROM STDIN")
        self._send(b"d", "".join("\t".join(map(str, row)) + "\n" for row in rows).encode())
        self._send(b"c", b"")
        self._rows()

    def settle(self) -> None:
        """Does the work that would otherwise follow a bulk load in the background."""
        self.query("VACUUM (FREEZE, ANALYZE)")
        self.query("CHECKPOINT")


class Postgres:
    def __init__(self, process: peers.Running) -> None:
        self.pid, self.port = process.pid, int(process.address.partition(":")[2])

    def connect(self) -> Connection:
        end = time.monotonic() + peers.PATIENCE
        while not (connection := Connection(self.port)).sign_in():
            connection.close()
            if time.monotonic() > end:
                raise Failed(f"PostgreSQL is still starting after {peers.PATIENCE:.0f} s")
            time.sleep(0.01)
        return connection


@contextlib.contextmanager
def running(folder: pathlib.Path, prefix: Sequence[str]) -> Iterator[Postgres]:
    with peers.peers(KIND, 1, folder, [*prefix, *UNPRIVILEGED]) as (process,):
        yield Postgres(process)
