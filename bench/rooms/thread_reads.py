"""Measures the server's CPU time for pages of history with and without threads, and for the list of followed threads."""

import contextlib
import dataclasses
import itertools
import pathlib
import random
import sqlite3
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from rooms.history_reads import PAGE
from rooms.room_cases import FOLLOWED, LONG, NO_THREADS, TYPICAL
from shared.common import Failed
from shared.herald_api import Api
from shared.servers import CHEAP_HASH, import_users
from year.history import user_api
from year.processes import await_quiet, cpu_time, data_of, machine_cpu_time, running

# The possible numbers of replies to a message. A typical thread has 3.5 on average, so 78% of the messages are replies.
REPLIES = {NO_THREADS: [0], TYPICAL: [1, 1, 1, 1, 2, 2, 3, 4, 6, 14], LONG: [100, 110, 150]}
SIMULTANEOUS = 3    # threads that take turns in a room
COUNT_LIMIT = 100   # The server stops counting replies here.
LIST_PAGE = 100
UNREAD_EVERY = 10   # Every tenth followed thread is unread.
TEXT = "Friday does not work for me after all. Could we meet on Monday, directly after the staff meeting?"
ACTIVITY = {"type": "Create", "object": {"type": "Note", "content": TEXT}}

# Publishing the messages would take minutes, so they are copies of real messages, without idempotency keys.
COPY = """INSERT INTO messages (id, thread, room, author, kind, imported, clock, at_ms, elapsed_ms, edited_ms, number, body)
SELECT ?, ?, ?, author, kind, 0, clock, at_ms, elapsed_ms, 0, 0, body FROM sample WHERE rowid = ?"""
TOTALS = """
UPDATE usage SET bytes = (SELECT sum(length(body) + 150) FROM messages WHERE author = usage.author);
UPDATE history SET last_id = last_id + {count}, row_count = {count}, stored = {count}, bytes = (SELECT sum(bytes) FROM usage);
UPDATE history SET backfill_room = (SELECT max(id) + 1 FROM rooms); -- The server must add no followers meanwhile.
"""
# Each user follows the typical threads with the latest replies, so that all lists begin with the same page.
FOLLOW = f"""INSERT INTO follows (room, thread, account, following, read, last, serial)
SELECT room, thread, (SELECT created FROM accounts WHERE login = ?), 1,
       iif(row_number() OVER (ORDER BY max(id) DESC) % {UNREAD_EVERY}, max(id), thread), max(id), 0
FROM messages WHERE thread IS NOT NULL AND kind = 1 GROUP BY room, thread HAVING count(*) < {COUNT_LIMIT}
ORDER BY max(id) DESC LIMIT ?"""


@dataclasses.dataclass
class Room:
    name: str
    variant: str
    uuid: str = ""
    last: int = 0                                                       # the ID of its newest message
    replies: dict[int, int] = dataclasses.field(default_factory=dict)   # their number, by the ID of the root


def conversation(room: Room, ids: Sequence[int], dice: random.Random) -> Iterator[tuple[int, int | None]]:
    """Yields each ID with its root, if it is a reply. A thread starts only if enough IDs remain for all its replies."""
    missing: dict[int, int] = {}
    root = 0
    for index, message in enumerate(ids):
        wanted = dice.choice(REPLIES[room.variant])
        if len(missing) < SIMULTANEOUS and len(ids) - index > max(REPLIES[room.variant]) + sum(missing.values()):
            room.replies[message], missing[message] = 0, wanted
            yield message, None
        else:
            root = dice.choice(list(missing) or [root])
            room.replies[root] += 1
            missing[root] = missing.get(root, 1) - 1
            yield message, root
        missing = {thread: count for thread, count in missing.items() if count}
    room.last = ids[-1]


def fill(directory: pathlib.Path, rooms: list[Room], count: int) -> None:
    """Replaces the history of a stopped server, which has one message for each of the rooms, in their order."""
    dice = random.Random(1)
    with contextlib.closing(sqlite3.connect(directory / "state.db")) as database:
        database.executescript("PRAGMA cache_size = -262144;"
                               "CREATE TEMP TABLE sample AS SELECT * FROM messages ORDER BY id; DELETE FROM messages;")
        (first,) = database.execute("SELECT last_id + 1 FROM history").fetchone()
        ids = range(first, first + count)
        database.executemany(COPY, sorted(
            (message, root, key, dice.randint(1, len(rooms)))
            for index, (key,) in enumerate(database.execute("SELECT room FROM sample ORDER BY id"))
            for message, root in conversation(rooms[index], ids[index::len(rooms)], dice)))
        database.executemany(FOLLOW, FOLLOWED.items())
        database.executescript(TOTALS.format(count=count))


@contextlib.contextmanager
def server_with_threads(program: str, folder: pathlib.Path, count: int, prefix: Sequence[str] = (),
                        rooms_per_variant: int = 4) -> Iterator[Any]:
    """Yields an idle server with the attribute `rooms`. It has as many authors as rooms, and all write in every room."""
    rooms = [Room(f"{variant}{number}", variant) for number in range(rooms_per_variant) for variant in REPLIES]
    with running(program, folder) as server:
        groups = ";".join(room.name for room in rooms)
        logins = [*(f"user{number}" for number in range(len(rooms))), *FOLLOWED]
        import_users(str(pathlib.Path(program).with_name("herald")), server, server.http, folder, "login,password_hash,groups\n" +
                     "".join(f"{login},{CHEAP_HASH},{groups}\n" for login in logins))
        for number, room in enumerate(rooms):
            with user_api(server, f"user{number}") as api:
                room.uuid = api.get(f"/v1/groups?name={room.name}")["uuid"]
                api.send("POST", f"/v1/activities?to={room.uuid}", ACTIVITY)
    fill(data_of(folder), rooms, count)
    with running(program, folder, prefix) as server:
        await_quiet(server.pid)
        server.rooms = rooms
        yield server


def read_page(api: Api, room: Room, roots: list[int], before: int | None) -> int:
    """Reads the timeline, and follows `next` until the page is full. Returns the number of requests."""
    found: dict[int, int] = {}
    requests = 0
    while before and len(found) < PAGE:
        page = api.get(f"/v1/messages?to={room.uuid}&before={before}&limit={PAGE - len(found)}&replies=false")
        found |= {message["id"]: message.get("replies", {"count": 0})["count"] for message in page["messages"]}
        before, requests = page["next"], requests + 1
    if found != {root: min(room.replies[root], COUNT_LIMIT) for root in roots}:
        raise Failed(f"a page of the room {room.name} has the wrong messages or numbers of replies: {found}")
    return requests


def watch_others(server: Any) -> Callable[[], float]:
    """Returns a function that gives the share of a core that other processes have used since this call."""
    def used() -> float:
        return float(machine_cpu_time() - cpu_time(server.pid) - time.process_time())

    began, before = time.monotonic(), used()
    return lambda: (used() - before) / (time.monotonic() - began)


def measure_pages(server: Any, variant: str, seconds: float) -> dict[str, Any]:
    """Measures the newest page of a room, which stays in SQLite's cache, and then pages at random positions."""
    rooms = [(room, [*room.replies, room.last + 1]) for room in server.rooms if room.variant == variant]
    result: dict[str, Any] = {}
    others = watch_others(server)
    with user_api(server, "user0") as api:
        for position in ("newest", "random"):
            cpu, end, requests = cpu_time(server.pid), time.monotonic() + seconds / 2, 0
            for pages in itertools.count(1):
                room, roots = rooms[0] if position == "newest" else random.choice(rooms)
                edge = len(roots) - 1 if position == "newest" else random.randrange(PAGE, len(roots))
                requests += read_page(api, room, roots[edge - PAGE:edge], roots[edge])
                if time.monotonic() > end:
                    break
            result |= {f"{position}_us": 1e6 * (cpu_time(server.pid) - cpu) / pages, "requests": requests / pages}
    return result | {"others_cpu": others()}


def measure_list(server: Any, login: str, seconds: float) -> dict[str, Any]:
    """Measures the first page of the threads that this user follows."""
    replies = {root: count for room in server.rooms for root, count in room.replies.items()}
    others = watch_others(server)
    with user_api(server, login) as api:
        cpu, end = cpu_time(server.pid), time.monotonic() + seconds
        for pages in itertools.count(1):
            threads = api.get("/v1/threads")["threads"]
            expected = [0 if number % UNREAD_EVERY else replies[one["thread"]] for number, one in enumerate(threads, 1)]
            if len(threads) != LIST_PAGE or [one["unread"] for one in threads] != expected:
                raise Failed(f"the list of the user {login} is incomplete, or has the wrong numbers of unread replies")
            if time.monotonic() > end:
                break
        return {"list_us": 1e6 * (cpu_time(server.pid) - cpu) / pages, "others_cpu": others()}
