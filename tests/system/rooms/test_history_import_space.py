"""`herald message import` refuses a history after which the server could not accept messages."""

import contextlib
import itertools
import os
import random
import re
import shutil
import sqlite3

import pytest
from herald_harness import eventually
from herald_harness.backlog import charge
from herald_harness.command import REFUSED
from herald_harness.http import Http
from herald_harness.mattermost import Export, Move, leftovers, reactions, to
from herald_harness.places import Volume

MIB = 1 << 20
HEADROOM = 8 * MIB
USERS = ["ann", "bob", "cy"]
DICE = random.Random(1)
WORDS = ["".join(DICE.choices("abcdefghijklmnop", k=DICE.randint(2, 9))) for _ in range(3000)]


def team(channels=1):
    export = Export()
    names = ["town", *(f"c{number}" for number in range(1, channels))]
    for name in names:
        export.channel(name)
    for login in USERS:
        export.user(login, *names)
    return export


def text(length):
    return " ".join(DICE.choices(WORDS, k=length // 5 + 1))[:length].strip()


def posts(count, *lengths):
    export = team()
    for number in range(count):
        export.post("town", USERS[number % 3], text(lengths[number % len(lengths)]))
    return export


def threads():
    export = team(20)
    for number in range(8000):
        liked = {"reactions": reactions(*((login, "+1") for login in USERS))}
        export.post(f"c{number % 19 + 1}", "ann", text(60), ("bob", text(30), liked), ("cy", text(30)))
    return export


def files():
    export = team()
    for number in range(2500):
        export.post("town", USERS[number % 3], "", attachments=[export.file("photo.png", bytes(5000)) for _ in range(2)])
    return export


def rooms():
    export = team(900)
    for number in range(1, 900):
        export.post(f"c{number}", "ann", text(60))
    return export


def conversations():
    export, logins = team(), [f"user{number}" for number in range(100)]
    for login in logins:
        export.user(login, "town")
    for pair in itertools.combinations(logins, 2):
        export.direct(list(pair), pair[0], text(60))
    return export


class Disk:
    """Moves the data directory to a file system whose free space the test sets."""

    def __init__(self, start, move, size="128m"):
        self.move, self.volume = move, start.keep(Volume(move.home / "disk", size))
        self.data, self.under = self.volume.inside(), self.volume.under
        shutil.copyfile(move.stop().data / "state.db", self.data / "state.db")
        move.data = self.volume.directory

    def leave(self, free):
        with open(self.data / "filler", "wb") as filler:
            os.posix_fallocate(filler.fileno(), 0, shutil.disk_usage(self.data).free - free)

    def missing(self, *options):
        """Asserts that the import is refused without a trace, and returns the bytes that it asks for."""
        database = (self.data / "state.db").read_bytes()
        error = self.move.run(*options, status=REFUSED, under=self.under).stderr
        assert leftovers(self.data) == [] and (self.data / "state.db").read_bytes() == database
        return int(re.search(r"disk of the data directory, which has only .* free: free or add (\d+) MiB", error)[1]) * MIB


LONG = {"short": lambda: posts(40_000, 40), "half a page": lambda: posts(6000, 1800), "long": lambda: posts(6000, 2800),
        "very long": lambda: posts(1500, 16_000), "mixed": lambda: posts(15_000, 20, 300, 50, 1700, 1800, 90, 4500),
        "threads": threads, "files": files, "rooms": rooms, "conversations": conversations}


@pytest.mark.parametrize("shape, size", [pytest.param(lambda: posts(120, 30_000), "128m", id="small"), *(
    pytest.param(shape, "256m", id=name, marks=pytest.mark.long) for name, shape in LONG.items())])
def test_the_space_that_the_refusal_asks_for_suffices_and_is_not_excessive(start, tmp_path, shape, size):
    move = Move(start, tmp_path, shape())
    move.publish("ann", "with=bob", "Older messages go before this one, which fills the pages less well.")
    disk = Disk(start, move, size)
    disk.leave(MIB)
    asked = MIB + disk.missing()
    disk.leave(asked - MIB)
    assert disk.missing("--yes") == MIB
    disk.leave(asked)
    assert "Warning: uploads need 1 GiB" in move.run("--yes", under=disk.under).stdout

    server = move.server = start(data=move.data, under=disk.under)
    with Http(server) as http:
        eventually(lambda: b"\nherald_history_indexing 0\n" in http.get("/metrics", token=move.token).body,
                   "the search index is complete")
    move.publish("ann", to("@Town"), "hello")
    server.stop()
    # The server refuses messages unless a copy of the database and 16 MiB are free.
    least = asked - shutil.disk_usage(disk.data).free + (disk.data / "state.db").stat().st_size + 16 * MIB
    print(f"asked for {asked // MIB} MiB, and needed {least // MIB} MiB")
    assert least < asked - HEADROOM < 1.5 * least


def test_a_history_that_outgrows_the_estimate_is_refused_before_the_commit(start, tmp_path):
    move = Move(start, tmp_path, posts(16, 10)).stop()
    with contextlib.closing(sqlite3.connect(move.data / "state.db")) as database:
        database.executescript(f"CREATE TABLE padding (bytes); CREATE TRIGGER pad AFTER INSERT ON messages "
                               f"BEGIN INSERT INTO padding VALUES (zeroblob({MIB // 2})); END")
    disk = Disk(start, move)
    disk.leave(32 * MIB)
    assert disk.missing() == disk.missing("--yes") >= 8 * MIB


def test_files_count_on_their_own_volume(start, tmp_path):
    export = team()
    export.post("town", "ann", "big", attachments=[export.file("big", bytes(3 * MIB))])
    move = Move(start, tmp_path, export).stop()
    shutil.rmtree(move.data / "files", ignore_errors=True)
    volume = start.keep(Volume(move.data / "files", "2m"))
    error = move.run("--yes", status=REFUSED, under=volume.under).stderr
    assert "needs 3.0 MiB on the disk of the folder files, which has only 2.0 MiB free: free or add 2 MiB" in error


def test_the_report_names_the_users_whom_the_import_puts_above_their_quota(start, tmp_path):
    move = Move(start, tmp_path, posts(3, 100))
    move.publish("ann", "with=bob", "hello")
    charge(move.stop().server, move["ann"].uuid, (1 << 30) - 1)
    assert "who cannot post until you set herald.history.size:\n  ann  1.0 GiB\n\n" in move.run("--yes").stdout
