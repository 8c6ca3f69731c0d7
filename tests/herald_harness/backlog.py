"""Prepares a backlog of old room messages in the database of a stopped server."""

import contextlib
import sqlite3

from .server import Server

DAY_MS = 86_400_000


def _run(server: Server, script: str) -> None:
    with contextlib.closing(sqlite3.connect(server.directory / "state.db")) as database:
        database.executescript(script)


def add_backlog(server: Server, count: int, days: int) -> None:
    """Adds `count` copies of the oldest message, with the IDs 1 to `count`. Then all messages become `days` older."""
    _run(server, f"""
        CREATE TEMP TABLE oldest AS SELECT *, 150 + length(body) AS size FROM messages ORDER BY id LIMIT 1;
        WITH RECURSIVE ids (copy) AS (SELECT 1 UNION ALL SELECT copy + 1 FROM ids WHERE copy < {count})
        INSERT INTO messages (id, room, author, kind, imported, clock, at_ms, elapsed_ms, edited_ms, number, body)
        SELECT copy, room, author, kind, imported, clock, at_ms, elapsed_ms, edited_ms, number, body FROM ids, oldest;
        UPDATE usage SET bytes = bytes + {count} * size FROM oldest WHERE usage.author = oldest.author;
        UPDATE history SET row_count = row_count + {count}, bytes = bytes + {count} * size FROM oldest;""")
    pass_days(server, days)


def charge(server: Server, account: str, total: int) -> None:
    """Makes the messages of the account with this UUID, which must have posted, count as `total` bytes."""
    _run(server, f"""UPDATE usage SET bytes = {total} WHERE uuid = x'{account.replace("-", "")}';
                     UPDATE history SET bytes = (SELECT sum(bytes) FROM usage);""")


def pass_days(server: Server, days: int) -> None:
    """Makes all messages this much older."""
    _run(server, f"UPDATE meta SET elapsed_ms = elapsed_ms + {days * DAY_MS}")


def stall_removal(server: Server, after_id: int) -> None:
    """Makes every step of a removal fail that reaches beyond this ID, so that a test can look at an unfinished removal."""
    _run(server, f"CREATE TRIGGER stall BEFORE DELETE ON messages WHEN old.id > {after_id} "
                 "BEGIN SELECT raise(ABORT, 'stall'); END")


def allow_removal(server: Server) -> None:
    _run(server, "DROP TRIGGER stall")


def count_rows(server: Server) -> int:
    """This function also works while the server runs."""
    with contextlib.closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
        return int(database.execute("SELECT count(*) FROM messages").fetchone()[0])
