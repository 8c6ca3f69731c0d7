"""herald mirror: a roll as files, kept up to date."""

import contextlib
import json
import os
import random
import re
import shlex
import signal
import socket
import socketserver
import subprocess
import threading
from pathlib import Path

import pytest
from herald_harness import admin, control, eventually, needs, reserve_port
from herald_harness.cluster import Cluster, ask
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, Command, command_environment, herald, herald_run, url
from herald_harness.freezer import halt
from herald_harness.http import Http
from herald_harness.places import Tmpfs
from herald_harness.server import ROOT

pytestmark = pytest.mark.open
ACCOUNTS = ["accounts.csv", "accounts.jsonl"]


class Roll:
    """A server, who administers it, and mirrors of it."""

    def __init__(self, start, home, *words):
        self.home, self.starts, self.port = home, start, reserve_port()
        self.server = start(*words, http=f"127.0.0.1:{self.port}", registers_per_minute=0)
        self.token = admin(self.server)

    def do(self, *words, **more):
        done = herald_run(self.home, *words, HERALD_SERVERS=url(self.server), HERALD_TOKEN=self.token, **more)
        assert done.returncode == DONE, done.stderr
        return done.stdout

    def restart(self):
        self.server = self.starts.restart(self.server, http=f"127.0.0.1:{self.port}", registers_per_minute=0)

    def mirror(self, directory, *words, **more):
        return self.starts.keep(Command(self.home, "mirror", directory, *words, HERALD_SERVERS=url(self.server),
                                        HERALD_TOKEN=self.token, **more))

    def run(self, *words, **more):
        return herald_run(self.home, "mirror", *words, **{"HERALD_SERVERS": url(self.server), "HERALD_TOKEN": self.token, **more})

    def accounts(self):
        """What herald export writes: the two files."""
        return [self.do("export", "--format", form) for form in ("csv", "jsonl")]

    def is_in(self, directory):
        return [read(Path(directory) / name) for name in ACCOUNTS] == self.accounts()

    def wait_in(self, directory):
        eventually(lambda: self.is_in(directory), f"{directory} has what the server has")


class SlowLine(socketserver.ThreadingTCPServer):
    """A forwarder before a server: what it answers takes up to `most` seconds, and one answer of `lost` gets lost."""

    daemon_threads = allow_reuse_address = True

    def __init__(self, port, dice, most=0.15, lost=12):
        super().__init__(("127.0.0.1", 0), SlowLine.Through)
        self.port, self.dice, self.most, self.lost, self.quick = port, dice, most, lost, threading.Event()
        self.asked = []  # what came through to the server, in pieces
        self.meanwhile = lambda: None  # what happens before the server gets the newest of them
        self.quick.set()  # until it is told otherwise
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    class Through(socketserver.BaseRequestHandler):
        def handle(self):
            with socket.create_connection(("127.0.0.1", self.server.port)) as there, contextlib.suppress(OSError):
                threading.Thread(target=self.answer, args=(there,), daemon=True).start()
                while data := self.request.recv(65536):
                    self.server.asked.append(data)
                    self.server.meanwhile()
                    there.sendall(data)

        def answer(self, there):
            line = self.server
            with contextlib.suppress(OSError):
                while data := there.recv(65536):
                    if data.startswith(b"HTTP") and not line.quick.wait(line.dice.random() * line.most):
                        if line.dice.randrange(line.lost) == 0:
                            break
                    self.request.sendall(data)
            for end in (there, self.request):
                with contextlib.suppress(OSError):
                    end.shutdown(socket.SHUT_RDWR)


def read(path):
    return path.read_bytes().decode() if path.exists() else None


@pytest.fixture
def roll(start, home):
    return Roll(start, home)


def test_accounts_are_written_as_export_does_and_follow_each_change(roll, tmp_path):
    directory = tmp_path / "mirror"
    roll.do("create", "alice", "=1+1, \"Alice\"")
    mirror = roll.mirror(directory)
    mirror.wait_err("mirror: 1 users")
    assert roll.is_in(directory)
    for change in (["create", "bob", "Bób"], ["create", "carol"], ["modify", "alice", "--login", "zoe"],
                   ["group", "add", "7b", "zoe", "bob"], ["modify", "zoe", "--email", "z@example.org"],
                   ["group", "rename", "7b", "8b"], ["group", "remove", "8b", "zoe"], ["delete", "bob"]):
        roll.do(*change)
        roll.wait_in(directory)
    assert [json.loads(line)["login"] for line in read(directory / "accounts.jsonl").splitlines()] == ["zoe", "carol"]
    mirror.signal(signal.SIGINT)
    mirror.expect_exit(DONE)
    assert sorted(path.name for path in directory.iterdir()) == [*ACCOUNTS, "mirror.state", "settings"]
    assert len(mirror.err) == 1, mirror.err


def test_the_files_say_whether_the_mirror_had_an_admins_rights(roll, tmp_path):
    password = "Tulip-4471"
    roll.do("create", "alice", "--password", password)
    roll.do("group", "add", "7b", "alice")
    assert control(roll.server, command="admin_add", login="alice")["ok"]
    for login, words in ("bob", []), ("carol", ["--user", "alice", "--password", password]), ("dora", []):
        roll.do("create", login)
        assert roll.run(tmp_path / "mirror", "--once", *words, HERALD_TOKEN=None).returncode == DONE
        exports = [herald_run(roll.home, "export", "--format", form, *words, HERALD_SERVERS=url(roll.server)).stdout
                   for form in ("csv", "jsonl")]
        assert [read(tmp_path / "mirror" / name) for name in ACCOUNTS] == exports
        assert all(("7b" if words else "unknown") in text for text in exports)


def test_a_machine_that_fails_and_comes_back_has_what_all_have(roll, tmp_path):
    """Seed 003, scenario 1: a client fails. The server and the other machines go on, and it catches up."""
    one, other = tmp_path / "one", tmp_path / "other"
    roll.do("create", "alice")
    failing, staying = roll.mirror(one), roll.mirror(other)
    roll.wait_in(one)
    failing.signal(signal.SIGKILL)
    failing.wait_exit()
    left = [read(one / name) for name in ACCOUNTS]
    (one / "accounts.jsonl.new").write_text("half a fi")  # as a machine leaves it that dies while it writes
    roll.do("create", "bob")
    roll.do("delete", "alice")
    roll.wait_in(other)
    assert [read(one / name) for name in ACCOUNTS] == left
    back = roll.mirror(one)
    roll.wait_in(one)
    assert not back.err  # it has gone on from where it was
    for mirror in (back, staying):
        mirror.signal(signal.SIGTERM)
        mirror.expect_exit(DONE)


def test_a_first_time_that_was_cut_short_is_begun_again(roll, tmp_path):
    directory = tmp_path / "mirror"
    roll.do("create", "alice")
    mirror = roll.mirror(directory)
    eventually((directory / "accounts.jsonl").exists, "a file is there")
    mirror.signal(signal.SIGKILL)
    mirror.wait_exit()
    assert roll.run(directory, "--once").returncode == DONE
    assert roll.is_in(directory)


def test_it_goes_on_when_its_server_is_back(roll, tmp_path):
    roll.do("create", "alice")
    mirror = roll.mirror(tmp_path / "mirror")
    roll.wait_in(tmp_path / "mirror")
    roll.server.kill()
    mirror.wait_err("retrying")
    roll.restart()
    roll.do("create", "bob")
    roll.wait_in(tmp_path / "mirror")
    mirror.wait_err("mirroring resumed")
    mirror.signal(signal.SIGINT)
    mirror.expect_exit(DONE)


@pytest.mark.long
def test_another_member_of_the_cluster_will_do(start, home, tmp_path):
    cluster, directory = Cluster(start, tmp_path), tmp_path / "mirror"
    cluster.found()
    cluster.grow(3)
    cluster.await_voters(3)
    servers = ",".join(url(server) for server in cluster.members)
    mirror = start.keep(Command(home, "mirror", directory, HERALD_SERVERS=servers))
    mirror.wait_err("mirror: 0 users")
    for number in range(3):
        cluster.kill(number)
        login = f"user{number}"
        eventually(lambda login=login: ask(cluster.living()[0], "POST", "/v1/identities", {"login": login})[0] in (201, 409),
                   "the others go on")
        eventually(lambda login=login: login in read(directory / "accounts.csv"), f"{login} is in the mirror")
        cluster.back(number)
        cluster.await_ready()
    assert [json.loads(line)["login"] for line in read(directory / "accounts.jsonl").splitlines()] == ["user0", "user1", "user2"]
    mirror.signal(signal.SIGINT)
    mirror.expect_exit(DONE)


def test_what_has_not_changed_is_not_written(roll, tmp_path):
    directory = tmp_path / "mirror"
    roll.do("create", "alice")
    assert roll.run(directory, "--once").returncode == DONE
    (directory / "accounts.jsonl").chmod(0o644)
    before = [(directory / name).stat().st_ino for name in ACCOUNTS]
    done = roll.run(directory, "--once")
    assert done.returncode == DONE and done.stderr.endswith("mirror: 1 users, 0 settings\n")
    assert [(directory / name).stat().st_ino for name in ACCOUNTS] == before
    roll.do("create", "bob")
    assert roll.run(directory, "--once").returncode == DONE
    assert roll.is_in(directory)
    assert [(directory / name).stat().st_mode & 0o777 for name in ACCOUNTS] == [0o600, 0o644]  # as they were


@pytest.mark.long
def test_more_changes_than_are_noted_one_by_one(roll, tmp_path):
    directory, people = tmp_path / "mirror", tmp_path / "people.csv"
    people.write_text("login\n" + "".join(f"user{n}\n" for n in range(1500)))
    roll.mirror(directory)
    roll.wait_in(directory)
    roll.do("import", people)
    roll.wait_in(directory)


@pytest.mark.long
def test_what_is_damaged_or_deleted_is_mended(roll, tmp_path):
    """At once, and at the next start; files that are not the mirror's stay as they are."""
    directory = tmp_path / "mirror"
    roll.do("create", "alice")
    for key in ("a", "b"):
        roll.do("settings", "set", key, key)
    there = {"a": b"a", "b": b"b", "own": b"of somebody else"}

    def whole():
        return roll.is_in(directory) and settings(directory) == there

    mirror = roll.mirror(directory)
    mirror.wait_err("2 settings")
    (directory / "settings/own").write_bytes(there["own"])
    for damage in (lambda: (directory / "accounts.jsonl").write_text("nonsense\n"), (directory / "accounts.csv").unlink,
                   lambda: (directory / "accounts.csv").write_text("x"), (directory / "settings/a").unlink,
                   lambda: (directory / "settings/b").write_text("spoilt")):
        damage()
        eventually(whole, "it is as it was")
    mirror.wait_err("b was changed or deleted locally")
    (directory / "settings").rename(tmp_path / "away")
    del there["own"]
    eventually(whole, "the directory is there again")
    (directory / "settings/a").unlink()
    eventually(whole, "it is watched, too")
    mirror.signal(signal.SIGKILL)
    mirror.wait_exit()
    (directory / "accounts.csv").write_text("x")
    (directory / "settings/a").write_text("spoilt")
    (directory / "settings/b").unlink()
    roll.mirror(directory)
    eventually(whole, "it is mended at the start")


def test_of_another_history_it_begins_anew_when_it_is_told_to(roll, start, home, tmp_path):
    directory = tmp_path / "mirror"
    for name in ("alice", "bob", "carol"):
        roll.do("create", name)
    assert roll.run(directory, "--once").returncode == DONE
    roll.server.stop()
    other = start(http=f"127.0.0.1:{roll.port}")  # the same address, with other data
    mirror = start.keep(Command(home, "mirror", directory, HERALD_SERVERS=url(other)))
    mirror.wait_err("--forget")
    mirror.signal(signal.SIGINT)
    mirror.expect_exit(DONE)
    done = herald_run(home, "mirror", directory, "--once", HERALD_SERVERS=url(other))
    assert done.returncode == REFUSED and "--forget" in done.stderr, done
    assert "carol" in read(directory / "accounts.jsonl")
    done = herald_run(home, "mirror", directory, "--once", "--forget", HERALD_SERVERS=url(other))
    assert done.returncode == DONE and read(directory / "accounts.jsonl") == "", done


@pytest.mark.long
def test_a_list_that_is_somebody_else_s_is_read_once_until_it_changes(roll, start, home, tmp_path):
    directory, line = tmp_path / "mirror", SlowLine(roll.port, random.Random())
    servers = f"http://127.0.0.1:{line.server_address[1]}"

    def asked(limit):
        return b"".join(line.asked).count(b"GET /v1/identities?limit=%d " % limit)

    roll.do("create", "alice")
    assert roll.run(directory, "--once", HERALD_SERVERS=servers, HERALD_TOKEN="").returncode == DONE
    other = Roll(start, home)
    line.port, line.asked = other.port, []
    mirror = start.keep(Command(home, "mirror", directory, HERALD_SERVERS=servers))
    mirror.wait_err("--forget")
    eventually(lambda: asked(1) > 2, "it is tried again")
    assert asked(1000) == 1

    def move_away():
        """While the list, which has changed, is read again."""
        if asked(1000) == 2 and not (tmp_path / "away").exists():
            (directory / "accounts.jsonl").rename(tmp_path / "away")

    line.meanwhile = move_away
    other.do("create", "bob")
    taken = [herald_run(home, "export", "--format", form, HERALD_SERVERS=url(other.server)).stdout for form in ("csv", "jsonl")]
    assert all("bob" in text for text in taken)
    eventually(lambda: [read(directory / name) for name in ACCOUNTS] == taken, "nothing is lost by taking what the server has",
               90)  # it tries once a minute
    assert "alice" in read(tmp_path / "away")


@pytest.mark.long
def test_after_a_restore_a_version_is_not_taken_for_the_same(roll, tmp_path):
    """The roll goes on from before what the mirror has: its next change has a number that the mirror knows."""
    directory, saved, data = tmp_path / "mirror", tmp_path / "saved", tmp_path / "restored"
    roll.do("settings", "set", "a", "before")
    roll.do("backup", saved)
    roll.do("settings", "set", "a", "lost")
    mirror = roll.mirror(directory)
    mirror.wait_err("1 settings")
    assert read(directory / "settings/a") == "lost"
    roll.server.kill()
    mirror.wait_err("retrying")
    assert herald_run(roll.home, "restore", saved, "--data", data).returncode == DONE
    roll.server = roll.starts(data=data, http="127.0.0.1:0")
    version = roll.do("settings", "set", "a", "after")
    roll.server.stop()
    roll.server = roll.starts(data=data, http=f"127.0.0.1:{roll.port}")
    assert f"setting {version.split()[-1]} " in read(directory / "mirror.state")
    eventually(lambda: read(directory / "settings/a") == "after", "it has the new one")


# --- settings ---------------------------------------------------------------------------------------------------


def settings(directory):
    found = {}
    for path in (directory / "settings").iterdir():
        with contextlib.suppress(FileNotFoundError):  # it was being written
            found[path.name] = path.read_bytes()
    return found


def test_each_setting_is_a_file(roll, tmp_path):
    """Seed 003: the initialization files are the same on every machine."""
    directory, value = tmp_path / "mirror", bytes(range(256)) * 256
    (tmp_path / "value").write_bytes(value)
    roll.do("settings", "set", "App/SecurityManager.ini", "[servers]\nS1\nS2\n")
    roll.do("settings", "set", "bytes", "--file", tmp_path / "value")
    mirror = roll.mirror(directory)
    mirror.wait_err("mirror: 0 users, 2 settings")
    there = {"App%2FSecurityManager.ini": b"[servers]\nS1\nS2\n", "bytes": value}
    assert settings(directory) == there
    untouched = (directory / "settings/bytes").stat().st_ino
    names = {".hidden": "%2Ehidden", "50%": "50%25", "." * 240: "%2E" + "." * 239, "a~": "a%7E", "x.new": "x.new"}
    for key, name in names.items():
        roll.do("settings", "set", key, key)
        there[name] = key.encode()
        eventually(lambda: settings(directory) == there, f"{name} is there")
    roll.do("settings", "set", "App/SecurityManager.ini", "")
    roll.do("settings", "delete", ".hidden")
    there["App%2FSecurityManager.ini"] = b""
    del there["%2Ehidden"]
    eventually(lambda: settings(directory) == there, "all is as on the server")
    assert (directory / "settings/bytes").stat().st_ino == untouched
    roll.do("settings", "set", "/" * 100, "x")
    mirror.wait_err("too long for a file")


def test_settings_that_changed_meanwhile_are_brought_after_an_end(roll, tmp_path):
    directory = tmp_path / "mirror"
    for key in "abc":
        roll.do("settings", "set", key, "old")
    mirror = roll.mirror(directory)
    mirror.wait_err("3 settings")
    mirror.signal(signal.SIGKILL)
    mirror.wait_exit()
    roll.do("settings", "delete", "a")
    roll.do("settings", "set", "b", "new")
    (directory / "settings/own").write_text("of somebody else")
    again = roll.mirror(directory)
    there = {"b": b"new", "c": b"old", "own": b"of somebody else"}
    eventually(lambda: settings(directory) == there, "they are as on the server")
    again.signal(signal.SIGINT)
    again.expect_exit(DONE)
    (directory / "settings/c").write_text("spoilt")
    roll.do("settings", "delete", "b")
    assert roll.run(directory, "--once").returncode == DONE
    assert settings(directory) == {"c": b"old", "own": b"of somebody else"}


@pytest.mark.parametrize("ways", [(), ("--both-ways",)], ids=["one way", "both ways"])
def test_a_file_keeps_its_owner_and_a_link_its_end(roll, tmp_path, ways):
    needs.root()
    directory, keys = tmp_path / "mirror", ("kept", "linked", "strange", "unsafe")
    for key in keys:
        roll.do("settings", "set", key, "old")
    assert roll.run(directory, "--once").returncode == DONE
    for name in ("accounts.csv", "settings/kept"):
        os.chown(directory / name, 12, 34)
        (directory / name).chmod(0o640)
    for key in keys[1:]:
        (tmp_path / key).mkdir()
        (directory / "settings" / key).rename(tmp_path / key / "end")
        (directory / "settings" / key).symlink_to(f"../../{key}/end")
    os.chown(directory / "settings/strange", 12, 34, follow_symlinks=False)
    os.chown(tmp_path / "unsafe", 12, 34)  # who could make a link of it
    roll.do("create", "alice")
    for key in keys:
        roll.do("settings", "set", key, "new")
    done = roll.run(directory, "--once", *ways, HERALD_TOKEN=roll.token)
    assert done.returncode == REFUSED, done
    assert "which another user created" in done.stderr and "other users can write to" in done.stderr
    for name, text in (("accounts.csv", "alice"), ("settings/kept", "new")):
        there = (directory / name).stat()
        assert (there.st_uid, there.st_gid, there.st_mode & 0o777) == (12, 34, 0o640) and text in read(directory / name)
    assert [[read(file) for file in (tmp_path / key).iterdir()] for key in keys[1:]] == [["new"], ["old"], ["old"]]
    assert all((directory / "settings" / key).is_symlink() for key in keys[1:])


def test_a_setting_that_is_edited_here_is_set_there(roll, tmp_path):
    one, other = tmp_path / "one", tmp_path / "other"
    roll.do("settings", "set", "app/theme", "dark")
    mirrors = [roll.mirror(directory, "--both-ways") for directory in (one, other)]
    for mirror in mirrors:
        mirror.wait_err("1 settings")
    (one / "settings/app%2Ftheme").write_text("light")
    eventually(lambda: settings(other) == {"app%2Ftheme": b"light"}, "the other machine has it")
    assert roll.do("settings", "get", "app/theme") == "light"
    (one / "settings/new").write_text("")
    eventually(lambda: settings(other) == {"app%2Ftheme": b"light", "new": b""}, "a new one, too")
    for name in (".draft.swp", "theme~", "no name"):
        (one / "settings" / name).write_text("of an editor")
    (other / "settings/new").unlink()
    (other / "settings/app%2Ftheme").write_text("blue")
    eventually(lambda: (one / "settings/app%2Ftheme").read_text() == "blue", "it goes the other way, too")
    assert [json.loads(line)["key"] for line in roll.do("settings", "list", "--json").splitlines()] == ["app/theme", "new"]
    for mirror in mirrors:
        mirror.signal(signal.SIGINT)
        mirror.expect_exit(DONE)


def test_what_is_being_written_is_sent_when_it_is_whole(roll, tmp_path):
    directory = tmp_path / "mirror"
    for key in ("app", "other"):
        roll.do("settings", "set", key, "old")
    mirror = roll.mirror(directory, "--both-ways")
    mirror.wait_err("2 settings")
    with (directory / "settings/app").open("w") as app, (directory / "settings/other").open("w") as other:
        for file in (app, other):
            file.write("half")
            file.flush()
        (directory / "settings/news").write_text("whole")  # so that files are looked at
        mirror.wait_err("news: uploaded")
        assert roll.do("settings", "get", "app") == "old"
        roll.do("settings", "set", "other", "theirs")
        mirror.wait_err("other was changed both locally and on the server")
        for file in (app, other):
            file.write(" and half")
    eventually(lambda: roll.do("settings", "get", "app") == "half and half", "all of it is set")
    assert settings(directory) == {"app": b"half and half", "news": b"whole", "other": b"theirs", "other%mine": b"half and half"}


def test_what_is_open_while_its_setting_changes_is_not_lost(roll, tmp_path):
    directory = tmp_path / "mirror"
    roll.do("settings", "set", "notes", "old")
    mirror = roll.mirror(directory, "--both-ways")
    mirror.wait_err("1 settings")
    with (directory / "settings/notes").open("a") as notes:
        roll.do("settings", "set", "notes", "theirs")
        eventually(lambda: settings(directory)["notes"] == b"theirs", "the change has come")
        notes.write(", and mine")
    both = {"notes": b"theirs", "notes%mine": b"old, and mine"}
    eventually(lambda: settings(directory) == both, "both are there, and nothing else")


def test_each_byte_goes_the_way_and_programs_are_told_on_both_machines(roll, tmp_path):
    one, other = tmp_path / "one", tmp_path / "other"
    mirrors = [roll.mirror(place, "--both-ways", "--exec", "echo $HERALD_CHANGED >>$HERALD_MIRROR/told")
               for place in (one, other)]
    for mirror in mirrors:
        mirror.wait_err("0 settings")
    value = b"\xef\xbb\xbf[app]\r\ncolour = blue\r\n\0"  # as Windows saves, and worse
    (one / "settings/app.ini").write_bytes(value)
    eventually(lambda: settings(other) == {"app.ini": value}, "the other machine has it")
    for place in (one, other):
        eventually(lambda place=place: "settings/app.ini" in (read(place / "told") or ""), "its program is told")
    (other / "settings/end").write_text("x")
    for place in (one, other):
        eventually(lambda place=place: "settings/end" in read(place / "told"), "again")
        assert read(place / "told").count("settings/app.ini") == 1


def test_a_file_that_comes_whole_is_seen(roll, tmp_path):
    directory, value = tmp_path / "mirror", tmp_path / "value"
    mirror = roll.mirror(directory, "--both-ways")
    mirror.wait_err("0 settings")
    value.write_text("x")
    (directory / "settings/soft").symlink_to(value)
    os.link(value, tmp_path / "second")
    (tmp_path / "second").rename(directory / "settings/moved")
    os.link(value, directory / "settings/hard")
    eventually(lambda: all(f"{key}  " in roll.do("settings", "list") for key in ("hard", "moved", "soft")), "all are set")
    for text in ("through the link", "again"):
        (directory / "settings/soft").write_text(text)
        eventually(lambda text=text: roll.do("settings", "get", "soft") == text, "what is written through it, too")
    (tmp_path / "fresh").write_text("as editors save")
    (tmp_path / "fresh").rename(value)
    eventually(lambda: roll.do("settings", "get", "soft") == "as editors save", "and at its end")
    roll.do("settings", "set", "soft", "theirs")
    eventually(lambda: value.read_text() == "theirs", "the other way")
    value.write_text("mine")
    eventually(lambda: roll.do("settings", "get", "soft") == "mine", "the new file is watched")


def test_what_was_edited_on_both_sides_is_kept_twice(roll, tmp_path):
    directory = tmp_path / "mirror"
    for key in ("changed", "deleted", "same"):
        roll.do("settings", "set", key, "old")
    assert roll.run(directory, "--once").returncode == DONE
    for key in ("changed", "deleted", "same"):
        (directory / "settings" / key).write_text("mine")
    roll.do("settings", "set", "changed", "theirs")
    roll.do("settings", "delete", "deleted")
    roll.do("settings", "set", "same", "mine")
    mirror = roll.mirror(directory, "--both-ways")
    mirror.wait_err("changed was changed both locally and on the server: your version is saved in .*/changed%mine")
    mirror.wait_err("deleted was changed both locally and on the server")
    there = {"changed": b"theirs", "changed%mine": b"mine", "deleted%mine": b"mine", "same": b"mine"}
    eventually(lambda: settings(directory) == there, "both are there")
    (directory / "settings/changed").write_bytes((directory / "settings/changed%mine").read_bytes())
    eventually(lambda: roll.do("settings", "get", "changed") == "mine", "what was settled by hand is set")


def test_nothing_is_lost_when_all_write_at_once(roll, tmp_path):
    """Two machines, and somebody at the server, at the same moment: one value is the setting's, and the others are beside it."""
    seed = int(os.environ.get("HERALD_SEED", random.randrange(1 << 32)))
    print(f"HERALD_SEED={seed}")
    dice, places = random.Random(seed), [tmp_path / "one", tmp_path / "other"]
    mirrors = [roll.mirror(place, "--both-ways") for place in places]
    for mirror in mirrors:
        mirror.wait_err("0 settings")

    def same():
        there = [json.loads(line)["key"] for line in roll.do("settings", "list", "--json").splitlines()]
        found = [{name: value for name, value in settings(place).items() if "%" not in name} for place in places]
        return found[0] == found[1] and sorted(found[0]) == there

    written = set()
    for turn in range(8):
        for mirror in mirrors:
            halt(mirror.process.pid)
        for key in dice.sample("abcd", 2):
            for who in dice.sample([*places, None], dice.randrange(1, 4)):
                value = f"{turn} {key} {who and who.name}"
                written.add(value.encode())
                if who is None:
                    roll.do("settings", "set", key, value)
                    continue
                (who / "draft").write_text(value)  # as editors save
                (who / "draft").rename(who / "settings" / key)
        for mirror in mirrors:
            mirror.signal(signal.SIGCONT)
        eventually(lambda: written <= {value for place in places for value in settings(place).values()}, "each is somewhere")
        eventually(same, "both have what the server has")
        for place in places:
            written -= set(settings(place).values())


def test_over_a_slow_line_the_newest_is_kept(roll, tmp_path):
    """Files are saved, deleted and renamed again before the server has answered, or its answer gets lost; some are changed
    elsewhere, too."""
    seed = int(os.environ.get("HERALD_SEED", random.randrange(1 << 32)))
    print(f"HERALD_SEED={seed}")
    dice, directory = random.Random(seed), tmp_path / "mirror"
    line = SlowLine(roll.port, random.Random(seed + 1))
    mirror = roll.mirror(directory, "--both-ways", "--server", f"http://127.0.0.1:{line.server_address[1]}")
    mirror.wait_err("0 settings")
    line.quick.clear()
    place, ours, shared, written, key = directory / "settings", dict.fromkeys("abc"), dict.fromkeys("xy"), set(), "a"
    with Http(roll.server) as elsewhere:
        def there(key, value=None, version=None):
            """What the server has; or it becomes that, if it has this version."""
            if value is None:
                got = elsewhere.get(f"/v1/settings/{key}")
                return (got.body, got.header("etag")) if got.status == 200 else (None, None)
            condition = {"If_Match": version} if version else {"If_None_Match": "*"}
            return elsewhere.request("PUT", f"/v1/settings/{key}", value, token=roll.token, Content_Type="text/plain",
                                     **condition).status in (200, 201)

        def here(known, key, value):
            """Saved in place or as a whole, deleted, or renamed."""
            way = dice.randrange(7)
            if way == 5:
                (place / key).unlink(missing_ok=True)
            elif way == 6 and known is ours:
                other = dice.choice(sorted(known))
                if (place / key).exists() and other != key:
                    (place / key).rename(place / other)
                    known[key], known[other] = None, known[key]
                return
            elif way % 2:
                (place / key).write_bytes(value)
            else:
                (directory / "draft").write_bytes(value)
                (directory / "draft").rename(place / key)
            known[key] = None if way == 5 else value

        for turn in range(20):
            value = f"{turn}".encode()
            if turn % 3 and ours.get(key) is not None:  # it has just arrived there, and the mirror has not heard that
                eventually(lambda: there(key)[0] == ours[key], "what was saved is set")  # noqa: B023
            else:
                key = dice.choice("abcxy")
            if key in ours:
                here(ours, key, value)
            elif dice.randrange(2):
                before, version = there(key)
                if there(key, b"there " + value, version):
                    written.discard(before)  # by somebody who has seen it
            else:
                written.discard(shared[key])  # ... likewise
                here(shared, key, value)
                written.update({shared[key]} - {None})
        line.quick.set()
        kept = {key: value for key, value in ours.items() if value is not None}

        def settled():
            found = settings(directory)
            return ({key: found.get(key) for key in ours} == ours and {key: there(key)[0] for key in kept} == kept
                    and all(found.get(key) in (None, there(key)[0]) for key in shared)
                    and written <= {*found.values(), *(there(key)[0] for key in shared)})

        eventually(settled, lambda: f"{ours}, {written}: {settings(directory)}, {[(key, there(key)) for key in 'abcxy']}",
                   seconds=30)
        there("end", b"x")
        eventually(lambda: "end" in settings(directory), "all that was changed has come")
        assert settled() and not [name for name in settings(directory) if name[0] in ours and "%" in name], settings(directory)


def test_what_was_edited_while_no_server_was_there_is_sent_later(roll, tmp_path):
    directory = tmp_path / "mirror"
    roll.do("settings", "set", "app", "old")
    mirror = roll.mirror(directory, "--both-ways")
    mirror.wait_err("1 settings")
    roll.server.kill()
    mirror.wait_err("retrying")
    (directory / "settings/app").write_text("new")
    roll.restart()
    eventually(lambda: roll.do("settings", "get", "app") == "new", "it is set")


@pytest.mark.long
def test_what_no_member_can_change_now_is_set_later(start, home, tmp_path):
    """Of two members the first one is gone: nothing can be changed until it is back."""
    cluster, directory = Cluster(start, tmp_path), tmp_path / "mirror"
    cluster.found()
    cluster.grow(2)
    token = admin(cluster.members[0])
    mirror = start.keep(Command(home, "mirror", directory, "--both-ways", HERALD_TOKEN=token,
                                HERALD_SERVERS=",".join(url(server) for server in cluster.members)))
    mirror.wait_err("0 settings")
    cluster.kill(0)
    (directory / "settings/app").write_text("new")
    mirror.wait_err("app: cannot be uploaded now; retrying", seconds=60)  # each member is given its time
    cluster.back(0)
    mirror.wait_err("app: uploaded", seconds=60)
    latest = {"Herald-Consistency": "linearizable"}  # the other one may have done it
    assert ask(cluster.members[1], "GET", "/v1/settings", headers=latest)[1]["settings"][0]["key"] == "app"


def test_edits_that_a_server_refuses_are_named_and_the_rest_goes_on(roll, tmp_path):
    directory = tmp_path / "mirror"
    done = roll.run(directory, "--both-ways", HERALD_TOKEN="")
    assert done.returncode == USAGE and "admin token" in done.stderr
    mirror = roll.mirror(directory, "--both-ways")
    mirror.wait_err("0 settings")
    (directory / "settings/long").write_bytes(b"x" * 65537)
    mirror.wait_err("long: was not uploaded: a value can be at most 64 KiB")
    (directory / "settings/longer").write_bytes(b"x" * (1 << 21))
    mirror.wait_err("longer: was not uploaded: a value can be at most 64 KiB")
    (directory / "settings/short").write_text("x")
    eventually(lambda: "short" in roll.do("settings", "list"), "the other one is set")
    assert "long" not in roll.do("settings", "list") and len(read(directory / "settings/long")) == 65537


# --- telling a program ------------------------------------------------------------------------------------------


def test_a_command_runs_after_a_change(roll, tmp_path):
    directory, told = tmp_path / "mirror", tmp_path / "told"
    command = f'echo "$HERALD_MIRROR" $HERALD_CHANGED >>{told}; [ "$HERALD_CHANGED" != settings/app%2Ftheme ] || exit 3'
    mirror = roll.mirror(directory, "--exec", command)
    mirror.wait_err("0 settings")
    roll.do("settings", "set", "app/theme", "dark")
    mirror.wait_err("exited with status 3")
    mirror.wait_err("run again in 1 s or at the next change")
    mirror.wait_err("exited with status 3", 2)
    roll.do("create", "alice")
    accounts, theme = f"{directory} accounts.jsonl accounts.csv", f"{directory} settings/app%2Ftheme"
    missed = f"{theme} accounts.jsonl accounts.csv"
    eventually(lambda: read(told).splitlines()[-1] == missed, "it is told what it has missed, too")
    assert dict.fromkeys(read(told).splitlines()) == dict.fromkeys([accounts, theme, missed])
    mirror.signal(signal.SIGINT)
    mirror.expect_exit(DONE)
    times = len(read(told).splitlines())
    done = roll.run(directory, "--once", "--exec", "exit 1")
    assert done.returncode == DONE and len(read(told).splitlines()) == times  # nothing has changed
    roll.do("create", "bob")
    assert roll.run(directory, "--once", "--exec", "exit 1").returncode == REFUSED
    assert roll.run(directory, "--once", "--exec", f"echo again >>{told}").returncode == DONE
    assert read(told).endswith("again\n")


def test_a_command_that_was_killed_runs_again(roll, tmp_path):
    directory, told = tmp_path / "mirror", tmp_path / "told"
    mirror = roll.mirror(directory, "--exec", f"echo $$ >{told}; exec sleep 600")
    eventually(lambda: (read(told) or "").endswith("\n"), "it runs")
    mirror.signal(signal.SIGKILL)
    os.kill(int(read(told)), signal.SIGKILL)  # it has the mirror's output open
    mirror.wait_exit()
    told.unlink()
    mirror = roll.mirror(directory, "--exec", f'echo "<$HERALD_CHANGED>" >{told}; exec sleep 600')
    eventually(lambda: read(told) == "<>\n", "it runs, and is to look at everything")
    mirror.signal(signal.SIGTERM)  # goes on to the command
    mirror.expect_exit(DONE)


def test_the_service_of_the_examples_does_what_it_says(roll, tmp_path):
    unit = (ROOT / "examples/herald-mirror.service").read_text().replace("%S", str(tmp_path)).replace("%d", str(tmp_path))
    (password := tmp_path / "password").touch(0o600)
    password.write_text("the mirror's password\n")
    roll.do("user", "add", "mirror", "--password-file", password)
    words = shlex.split(re.search(r"(?m)^ExecStart=herald (.*)", unit)[1].replace("$$", "$"))
    mirror = roll.starts.keep(Command(roll.home, *words, HERALD_SERVERS=url(roll.server)))
    eventually(lambda: '"login":"mirror"' in (read(tmp_path / "herald-mirror" / "accounts.jsonl") or ""), "it is mirrored")
    mirror.signal(signal.SIGTERM)  # as systemd ends it
    mirror.expect_exit(DONE)


# --- what is refused --------------------------------------------------------------------------------------------


def test_a_directory_that_cannot_be_written_is_named(roll, tmp_path):
    file = tmp_path / "file"
    file.write_text("mine")
    done = roll.run(file)
    assert done.returncode == REFUSED and str(file) in done.stderr
    done = roll.run(file / "mirror")
    assert done.returncode == REFUSED and str(file) in done.stderr
    disk = Tmpfs(tmp_path / "disk", options="ro")
    done = subprocess.run([*disk.under, herald(), "mirror", disk.directory], capture_output=True, text=True, check=False,
                          env=command_environment(roll.home, HERALD_SERVERS=url(roll.server)))
    assert done.returncode == REFUSED and "cannot write" in done.stderr, done


def test_files_of_others_are_not_written_over(roll, tmp_path):
    (tmp_path / "accounts.csv").write_text("mine")
    done = roll.run(tmp_path, "--once")
    assert done.returncode == USAGE and "accounts.csv exists and was not written by herald mirror" in done.stderr
    assert read(tmp_path / "accounts.csv") == "mine"


def test_a_directory_has_one_mirror(roll, tmp_path):
    roll.mirror(tmp_path / "mirror")
    roll.wait_in(tmp_path / "mirror")
    done = roll.run(tmp_path / "mirror")
    assert done.returncode == REFUSED and "another herald mirror" in done.stderr


def test_a_full_disk_leaves_what_was_there_and_is_gone_on_from(roll, tmp_path):
    disk = Tmpfs(tmp_path / "disk", size="256k")
    mirror = roll.mirror(disk.directory / "mirror", under=disk.under)
    mirror.wait_err("mirror: 0 users")
    inside = disk.inside(mirror) / "mirror"
    disk.fill(mirror)
    roll.do("create", "alice")
    mirror.wait_err("No space left")
    assert read(inside / "accounts.jsonl") == ""
    disk.empty(mirror)
    roll.wait_in(inside)


@pytest.mark.parametrize("limit", ["instances", "watches"])
def test_where_no_more_can_be_watched_the_limit_is_named(roll, tmp_path, limit):
    """It is one of the user's programs together."""
    needs.namespaces("user")
    under = ["unshare", "-Ur", "sh", "-c", f'echo 0 >/proc/sys/user/max_inotify_{limit}; exec "$@"', "sh"]
    cause = f"inotify limit is reached; raise it with: sysctl fs.inotify.max_user_{limit}="
    roll.do("settings", "set", "a", "x")
    mirror = roll.mirror(tmp_path / "mirror", "--both-ways", under=under)
    mirror.wait_err(cause)
    mirror.expect_exit(REFUSED)
    mirror = roll.mirror(tmp_path / "mirror", under=under)
    mirror.wait_err(cause)
    mirror.wait_err("1 settings")  # it goes on without
    mirror.signal(signal.SIGINT)
    mirror.expect_exit(DONE)


def test_who_may_not_look_is_told_so(start, home, tmp_path):
    roll = Roll(start, home, "--directory", "admin")
    done = roll.run(tmp_path / "mirror", HERALD_TOKEN="")
    assert done.returncode == REFUSED and "--token-file" in done.stderr
    assert roll.run(tmp_path / "mirror", "--once", HERALD_TOKEN=roll.token).returncode == DONE


def test_without_a_server_it_is_not_begun(home, tmp_path):
    done = herald_run(home, "mirror", tmp_path / "mirror", HERALD_SERVERS=f"http://127.0.0.1:{reserve_port()}")
    assert done.returncode == UNREACHABLE and "cannot connect to" in done.stderr
