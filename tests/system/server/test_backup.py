"""Backups: the roll of a server that goes on working, in one file, and a data directory made of that."""

import contextlib
import os
import random
import shutil
import signal
import sqlite3
import subprocess
import threading
from types import SimpleNamespace

import pytest

from herald_harness import Deadline, Host, Http, admin, control, eventually, needs, new_name, new_secret
from herald_harness.cluster import Cluster, ask
from herald_harness.command import DONE, REFUSED, Command, command_environment, herald, herald_run, url
from herald_harness.places import Tmpfs
from herald_harness.window import Window

pytestmark = pytest.mark.open
VALUE = b"\x00v" * 32768  # 64 KiB, the most that a setting has


def fill(server, megabytes):
    """Settings that make the roll so large."""
    with Http(server) as http:
        for number in range(megabytes * 16):
            assert http.request("PUT", f"/v1/settings/big/{number}", VALUE, token=server.token).status == 201


def ask_for_one(http, token, path="/v1/backup"):
    """Asks for one, and reads nothing."""
    http.send(f"GET {path} HTTP/1.1\r\nHost: h\r\nAuthorization: Bearer {token}\r\n\r\n")


def rest(http):
    """How many bytes come until the connection ends."""
    count = len(http.held)
    while data := http.sock.recv(1 << 20):
        count += len(data)
    return count


def left(server):
    """What a backup leaves in the data directory."""
    return [path.name for path in server.directory.glob("backup*")]


@contextlib.contextmanager
def database(folder, body):
    path = folder / "look.db"
    path.write_bytes(body)
    with contextlib.closing(sqlite3.connect(path)) as opened:
        yield opened


class Writers:
    """Accounts made by several clients at a time until the end of the block. `made`: {login: (uuid, password)} of those
    that were answered."""

    def __init__(self, server, count=3):
        self.server, self.made, self.wrong, self._over = server, {}, [], threading.Event()
        self._threads = [threading.Thread(target=self._write) for _ in range(count)]

    def _write(self):
        with Http(self.server) as http:
            while not self._over.is_set():
                login = new_name("w")
                answer = http.post("/v1/identities", {"login": login, "name": "Läufer"})
                if answer.status == 201:
                    self.made[login] = answer.json["uuid"]
                else:
                    self.wrong.append(answer)

    def __enter__(self):
        for thread in self._threads:
            thread.start()
        eventually(lambda: len(self.made) > 20 or self.wrong, "accounts are made")
        return self

    def __exit__(self, *_):
        self._over.set()
        for thread in self._threads:
            thread.join()


@pytest.fixture
def server(start):
    server = start()
    server.token = admin(server)
    return server


# --- over HTTP --------------------------------------------------------------------------------------------------
def test_a_backup_is_for_admins(server):
    user = (new_name(), new_secret())
    with Http(server) as http:
        assert http.post("/v1/identities", {"login": user[0], "password": user[1]}).status == 201
        assert http.get("/v1/backup").code == "credentials_missing"
        assert http.get("/v1/backup", user=user).code == "forbidden"
        assert http.get("/v1/backup", token="herald_" + "a" * 26).code == "credentials_wrong"
        refused = http.get("/v1/backup?with=everything", token=server.token)
        assert (refused.code, refused.json["field"]) == ("parameter_invalid", "with")
    assert not left(server)


def test_a_backup_is_the_roll_at_the_moment_of_its_clock(server, tmp_path):
    with Writers(server) as writers:
        before = set(writers.made)
        with Http(server) as http:
            answer = http.get("/v1/backup", token=server.token)
    assert not writers.wrong
    assert (answer.status, answer.header("content-type")) == (200, "application/vnd.sqlite3")
    with database(tmp_path, answer.body) as opened:
        epoch, clock, accounts = opened.execute("SELECT epoch, clock, accounts FROM meta").fetchone()
        logins = {login for login, in opened.execute("SELECT login FROM accounts")}
        assert answer.header("herald-clock") == f"{epoch}.{clock}"
        assert len(logins) == accounts == clock - 1  # and the token
        assert before <= logins <= set(writers.made)
        assert opened.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    assert not left(server)


def test_head_tells_how_large_it_is(server):
    with Http(server) as http:
        told = http.request("HEAD", "/v1/backup", token=server.token)
        assert told.status == 200
    with Http(server) as http:
        given = http.get("/v1/backup", token=server.token)
        assert len(given.body) == int(given.header("content-length")) == int(told.header("content-length"))


def test_nobody_waits_for_who_fetches_a_backup_and_few_may(server):
    fill(server, 12)  # more than sockets hold
    with contextlib.ExitStack() as stack:
        slow = [stack.enter_context(Http(server)) for _ in range(2)]
        for http in slow:
            ask_for_one(http, server.token)
            assert http.head().status == 200
        others = [stack.enter_context(Http(server)) for _ in range(4)]  # on each of the shards
        for http in others:
            assert http.post("/v1/identities", {"login": new_name()}).status == 201
            refused = http.get("/v1/backup", token=server.token)
            assert (refused.status, refused.code, refused.header("retry-after")) == (503, "busy", "1")
        slow[0].close()  # in the middle
        eventually(lambda: others[0].request("HEAD", "/v1/backup", token=server.token).status == 200,
                   "there is room for another one")
        assert rest(slow[1]) > 12 << 20
    assert not left(server)


@pytest.mark.long
def test_a_server_that_stops_does_not_wait_for_who_does_not_read(server):
    fill(server, 12)
    with Http(server) as http:
        ask_for_one(http, server.token)
        assert http.head().status == 200
        server.stop()
    assert not left(server)


def test_what_a_killed_server_has_left_goes_at_the_next_start(start, server):
    server.kill()
    (server.directory / "backup.1").write_bytes(b"half of one")
    start.restart(server)
    assert not left(server)


def test_a_backup_leaves_room_for_those_who_write(start, tmp_path):
    disk = Tmpfs(tmp_path / "disk", size="24m")
    server = start(data=disk.directory, under=disk.under)
    inside = os.open(disk.inside(server), os.O_PATH)  # the whole path is too long for a socket
    server.token = admin(SimpleNamespace(directory=f"/proc/self/fd/{inside}"))
    os.close(inside)
    fill(server, 12)
    with Http(server) as http:
        refused = http.get("/v1/backup", token=server.token)
        assert (refused.status, refused.code) == (503, "storage_unavailable")
        assert refused.json["detail"].startswith("the disk is full: "), refused
        assert http.post("/v1/identities", {"login": new_name()}).status == 201
        assert http.get("/health/ready").status == 200
    assert not list(disk.inside(server).glob("backup*"))
    server.wait_log(msg="backup failed")


# --- after it was restored --------------------------------------------------------------------------------------
def test_who_has_seen_what_is_no_more_is_answered(server):
    with Http(server) as http:
        assert http.get("/v1/identities", Herald_Clock="0.999999").status == 200
        assert http.get("/v1/identities", Herald_Clock="9999999999999.1").code == "clock_not_reached"


class Changers(Writers):
    """They also rename, delete, set settings and passwords. `values`, `passwords`: what was set, with the version that it
    made: {key: {version: value}}, {uuid: {version: password}}."""

    KINDS = ("create",) * 6 + ("rename", "delete", "put", "put", "unset", "password")  # the last one takes long

    def __init__(self, server, passwords):
        super().__init__(server)
        self.passwords, self.values = passwords, {}

    def _write(self):
        dice, own = random.Random(str(threading.get_ident())), []
        with Http(self.server) as http:
            while not self._over.is_set():
                self._change(http, dice, own)

    def _change(self, http, dice, own):
        kind, more = dice.choice(self.KINDS), {"token": self.server.token}
        key = f"gates/{dice.randrange(12)}"
        if kind in ("rename", "delete") and own:
            path = f"/v1/identities/{own.pop(dice.randrange(len(own)))}"
            answer = http.request("DELETE", path, **more) if kind == "delete" else \
                http.request("PATCH", path, {"login": new_name("é"), "name": f"N {dice.random()}"}, **more)
        elif kind == "put":
            value = dice.randbytes(dice.randrange(3000))
            answer = http.request("PUT", f"/v1/settings/{key}", value, **more)
            self.values.setdefault(key, {})[version(answer)] = value
        elif kind == "unset":
            answer = http.request("DELETE", f"/v1/settings/{key}", **more)
        elif kind == "password":
            uuid, password = dice.choice(list(self.passwords)), new_secret()
            answer = http.request("PATCH", f"/v1/identities/{uuid}", {"password": password}, **more)
            self.passwords[uuid][version(answer)] = password
        else:
            answer = http.post("/v1/identities", {"login": new_name("w")})
            own.append(answer.json["uuid"])
            self.made[answer.json["login"]] = answer.json["uuid"]
        if answer.status >= 300 and answer.status != 404:
            self.wrong.append(answer)


def version(answer):
    return int(answer.header("etag").strip('"'))


def history(http, until):
    """What the change log makes of the roll up to that clock: accounts {uuid: (login, name)} in their order, settings
    {key: version}."""
    accounts, settings = {}, {}
    assert http.follow(since=0).status == 200
    while (event := http.event()) and (clock := int(event["id"].split(".")[1])) <= until:
        data = event["data"]
        if data["kind"] in ("create", "modify"):
            accounts[data["uuid"]] = (data["login"], data["name"])
        elif data["kind"] == "delete":
            del accounts[data["uuid"]]
        elif data["kind"] == "setting_put":
            settings[data["key"]] = clock
        elif data["kind"] == "setting_delete":
            del settings[data["key"]]
        if clock == until:
            break
    return accounts, settings


def everything(http, path, what):
    found, after = [], ""
    while after is not None:
        page = http.get(f"{path}?limit=1000{after and '&after=' + after}").json
        found, after = found + page[what], page["next"]
    return found


def of(versions, until):
    """The latest of {version: value} up to that clock."""
    return versions[max(version for version in versions if version <= until)]


def test_what_is_restored_is_what_was_there_under_load(start, server, home, tmp_path):
    file, passwords = tmp_path / "roll.backup", {}
    revoked = control(server, command="token_add", label="revoked")
    assert control(server, command="token_revoke", id=revoked["id"])["ok"]
    with Http(server) as http:
        for _ in range(4):
            made = http.post("/v1/identities", {"login": new_name(), "password": "the first one"})
            passwords[made.json["uuid"]] = {version(made): "the first one"}
    with Changers(server, passwords) as writers:
        done = herald_run(home, "backup", file, HERALD_SERVERS=url(server), HERALD_TOKEN=server.token)
        assert (done.returncode, done.stdout, done.stderr) == (0, "", "")
        before = len(writers.made)
        eventually(lambda: len(writers.made) > before + 5, "they go on")
    assert not writers.wrong and file.stat().st_mode & 0o777 == 0o600
    with database(tmp_path, file.read_bytes()) as opened:
        (clock,) = opened.execute("SELECT clock FROM meta").fetchone()
    with Http(server) as http:
        accounts, settings = history(http, clock)
    with Http(server) as http:
        seen = http.get("/v1/identities?limit=1").header("herald-clock")
    assert int(seen.split(".")[1]) > clock
    server.stop()
    done = herald_run(home, "restore", file, "--data", tmp_path / "restored")
    assert done.returncode == 0 and f"{len(accounts)} accounts" in done.stderr, done
    again = start(data=tmp_path / "restored")
    with Http(again) as http:
        found = everything(http, "/v1/identities", "identities")
        assert [(one["uuid"], one["login"], one["name"]) for one in found] == [(uuid, *both) for uuid, both in accounts.items()]
        found = everything(http, "/v1/settings", "settings")
        assert {one["key"]: one["version"] for one in found} == settings
        for key, number in settings.items():
            assert http.get(f"/v1/settings/{key}").body == writers.values[key][number]
        for uuid, versions in passwords.items():
            login, right = accounts[uuid][0], of(versions, clock)
            assert http.post("/v1/activities", {"type": "Note"}, user=(login, right)).status == 202
            wrong = {password for password in versions.values() if password != right}
            assert all(http.post("/v1/activities", {}, user=(login, one)).status == 401 for one in list(wrong)[-1:])
        assert http.request("PUT", "/v1/settings/a", b"1", token=server.token).status == 201
        assert http.request("PUT", "/v1/settings/a", b"2", token=revoked["token"]).status == 401
        # Who has seen what came after the backup is answered at once, and told where the new history is.
        told = http.get("/v1/identities?limit=1", Herald_Clock=seen)
        assert told.status == 200 and int(told.header("herald-clock").split(".")[0]) > 10 ** 9
    done = herald_run(home, "list", "users", HERALD_SERVERS=url(again))  # which has seen it, too
    assert done.returncode == 0 and done.stdout.split() == [login for login, _ in accounts.values()]


@needs.mark(needs.etcd)
def test_a_member_s_backup_is_a_server_by_itself_or_founds_another_cluster(start, home, tmp_path):
    old, new = (Cluster(start, tmp_path / name) for name in ("old", "new"))
    for cluster in (old, new):
        cluster.folder.mkdir()
    old.found()
    token = admin(old.members[0])
    old.join()
    old.await_ready()
    made = [ask(server, "POST", "/v1/identities", {"login": new_name()})[1] for server in old.members]
    old.await_same()
    done = herald_run(home, "backup", tmp_path / "roll", "--server", url(old.members[1]), HERALD_TOKEN=token)
    assert done.returncode == 0, done
    old.stop()
    for name in ("alone", "new/member0"):
        assert herald_run(home, "restore", tmp_path / "roll", "--data", tmp_path / name).returncode == 0
    alone = start(data=tmp_path / "alone")
    new.found(tmp_path / "new/member0")
    new.join()
    new.await_ready()
    new.await_same()
    for server in (alone, *new.members):
        assert ask(server, "GET", "/v1/identities")[1]["identities"] == [one | {"created_from": ""} for one in made]
    for server in (alone, *new.members):
        assert ask(server, "POST", "/v1/identities", {"login": new_name()})[0] == 201


# --- the command, when something fails --------------------------------------------------------------------------
class Giver(Host):
    """Answers with so many bytes of a backup (None: all), then hangs up, or says nothing more (`stalls`)."""

    def __init__(self, backup, *amounts, stalls=False):
        self.backup, self.amounts, self.stalls, self.asked = backup, list(amounts), stalls, 0
        super().__init__()

    def came(self, client):
        self.watch(client)

    def readable(self, sock):
        if not sock.recv(65536):
            return self.hang_up(sock)
        self.asked += 1
        amount = self.amounts.pop(0) if self.amounts else None
        head = f"HTTP/1.1 200 OK\r\nContent-Length: {len(self.backup)}\r\nHerald-Clock: 1.9\r\n\r\n"
        sock.sendall(head.encode() + self.backup[:amount])
        return None if self.stalls else self.hang_up(sock)


@pytest.fixture
def backup(server):
    fill(server, 1)
    with Http(server) as http:
        return http.get("/v1/backup", token=server.token).body


def beside(file):
    """What lies in its folder."""
    return sorted(path.name for path in file.parent.iterdir())


def test_a_server_that_is_lost_in_the_middle_leaves_the_old_file(backup, start, home, tmp_path):
    folder = tmp_path / "backups"
    folder.mkdir()
    file = folder / "roll"
    file.write_bytes(old := backup[:1000])
    giver = start.keep(Giver(backup, 900000, 0))
    done = herald_run(home, "backup", file, "--server", f"http://{giver.address}", HERALD_TOKEN="t")
    assert done.returncode in (1, 3) and done.stderr, done
    assert file.read_bytes() == old and beside(file) == ["roll"]
    done = herald_run(home, "backup", "-", "--server", f"http://{giver.address}", HERALD_TOKEN="t")
    assert done.returncode != 0
    # Another one, or the same again, gives it from the beginning.
    giver.amounts = [900000, 300000]
    done = herald_run(home, "backup", file, "--server", f"http://{giver.address}", "--timeout", "60s", HERALD_TOKEN="t")
    assert (done.returncode, done.stderr) == (0, "") and file.read_bytes() == backup and beside(file) == ["roll"]
    giver.amounts = [900000]
    done = herald_run(home, "backup", "-", "--server", f"http://{giver.address}", "--timeout", "60s", HERALD_TOKEN="t")
    assert done.returncode == 1 and "lost during the download" in done.stderr


def test_what_was_damaged_on_its_way_is_no_backup(backup, start, home, tmp_path):
    damaged = bytearray(backup)
    damaged[len(damaged) // 2] ^= 1
    for body, words in ((bytes(damaged), "damaged"), (b"<html>" + b" " * 600, "damaged"),
                        (backup[:-48], "check that this is a Herald server")):
        giver = start.keep(Giver(body))
        done = herald_run(home, "backup", tmp_path / "roll", "--server", f"http://{giver.address}", HERALD_TOKEN="t")
        assert done.returncode == 1 and words in done.stderr, done
        assert not list(tmp_path.glob("roll*"))


@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM, signal.SIGKILL], ids=lambda number: number.name)
def test_a_command_that_is_ended_leaves_the_old_file(backup, start, home, tmp_path, number):
    file = tmp_path / "roll"
    file.write_bytes(old := backup[:1000])
    giver = start.keep(Giver(backup, 900000, stalls=True))
    command = start.keep(Command(home, "backup", file, "--server", f"http://{giver.address}", HERALD_TOKEN="t"))
    eventually(lambda: any(path.stat().st_size > 800000 for path in tmp_path.glob("roll.*")), "half of it is there")
    command.signal(number)
    assert command.process.wait(Deadline().seconds) == (-number if number == signal.SIGKILL else 1)
    assert file.read_bytes() == old
    assert number == signal.SIGKILL or not list(tmp_path.glob("roll.*"))


def test_a_full_disk_is_called_one(backup, start, home, tmp_path):
    disk, file = Tmpfs(tmp_path / "disk", size="512k"), tmp_path / "roll"
    file.write_bytes(backup)
    giver = start.keep(Giver(backup))
    for words in (["backup", disk.directory / "roll", "--server", f"http://{giver.address}"],
                  ["restore", file, "--data", disk.directory / "data"]):
        look = ["sh", "-c", '"$@"; status=$?; find "$0" -type f; exit $status', disk.directory]
        done = subprocess.run([*disk.under, *look, herald(), *words], env=command_environment(home, HERALD_TOKEN="t"),
                              capture_output=True, text=True, check=False)
        assert done.returncode == 1 and "the disk is full" in done.stderr, done
        assert done.stdout.split() in ([], [f"{disk.directory}/data/lock"])


def test_the_help_says_what_a_backup_reveals(home):
    assert "all stored messages, password hashes and TOTP seeds" in herald_run(home, "backup", "--help").stdout


def test_a_terminal_and_what_is_no_file_are_refused(server, home, start):
    window = start.keep(Window(home, f"{herald()} backup -; echo status $?; sleep 60", HERALD_TOKEN=server.token,
                               HERALD_SERVERS=url(server)))
    window.wait("status 2")
    assert window.seen("refusing to write a backup to a terminal")
    done = herald_run(home, "backup", "/dev/null", HERALD_TOKEN=server.token, HERALD_SERVERS=url(server))
    assert done.returncode == 2 and "not a regular file" in done.stderr


def test_how_far_it_is_is_shown(backup, home, start, tmp_path):
    giver = start.keep(Giver(backup * 9, len(backup) * 5, stalls=True))
    window = start.keep(Window(home, f"{herald()} backup {tmp_path}/roll --server http://{giver.address}; sleep 60",
                               HERALD_TOKEN="t"))
    window.wait(rf"^\[=+> +\] 55%  {len(backup) * 5 // 2**20} MiB ")
    window.keys("C-c")
    window.wait("^herald: interrupted")


# --- restoring --------------------------------------------------------------------------------------------------
def test_a_roll_that_is_there_is_never_touched(server, backup, home, tmp_path):
    file = tmp_path / "roll"
    file.write_bytes(backup)
    done = herald_run(home, "restore", file, "--data", server.directory)
    assert done.returncode == 1 and "another heraldd is using the data directory" in done.stderr
    server.stop()
    before = (server.directory / "state.db").read_bytes()
    done = herald_run(home, "restore", file, "--data", server.directory)
    assert done.returncode == 1 and "already contains a database: add --yes to set it aside" in done.stderr
    assert (server.directory / "state.db").read_bytes() == before


def test_a_roll_that_was_copied_is_restored_with_its_log(start, home, tmp_path):
    """As it lies on the disk of a machine that has died: what was done last is in the log only."""
    server, logins = start(), [new_name() for _ in range(20)]
    with Http(server) as http:
        for login in logins:
            assert http.post("/v1/identities", {"login": login}).status == 201
    live = herald_run(home, "restore", server.directory / "state.db", "--data", tmp_path / "early")
    assert live.returncode == REFUSED and "herald backup FILE" in live.stderr, live
    server.kill()
    lost = tmp_path / "lost"
    lost.mkdir()
    for name in ("state.db", "state.db-wal"):
        shutil.copy(server.directory / name, lost)
    done = herald_run(home, "restore", lost / "state.db", "--data", tmp_path / "new")
    assert done.returncode == DONE and "20 accounts" in done.stderr, done
    with Http(start(data=tmp_path / "new")) as http:
        assert all(http.get(f"/v1/identities?login={login}").status == 200 for login in logins)


def test_a_backup_goes_through_a_pipe_and_takes_the_key_along(start, home, tmp_path):
    server = start(tls="auto")
    token, data = admin(server), tmp_path / "moved"
    pipe = f"{herald()} backup - --with-key --server {url(server)} | {herald()} restore - --data {data}"
    done = subprocess.run(["sh", "-c", pipe], env=command_environment(home, HERALD_TOKEN=token), capture_output=True, text=True,
                          check=False)
    assert done.returncode == 0, done
    for name in ("tls_key.pem", "tls_certificate.pem"):
        assert (data / name).read_bytes() == (server.directory / name).read_bytes()
    again = start(tls="auto", data=data)
    prints = [one.wait_log(msg="TLS certificate").fields["fingerprint"] for one in (server, again)]
    assert prints[0] == prints[1] and "new TLS key" not in done.stderr


@pytest.mark.parametrize("has_key", [False, True])
def test_a_restore_warns_of_a_new_tls_key_unless_the_directory_has_one(backup, home, tmp_path, has_key):
    data, file = tmp_path / "data", tmp_path / "herald.backup"
    file.write_bytes(backup)
    data.mkdir(mode=0o700)
    if has_key:
        (data / "tls_key.pem").write_text("the old key")
    done = herald_run(home, "restore", file, "--data", data)
    assert done.returncode == 0 and ("new TLS key" in done.stderr) != has_key, done


def test_root_restores_for_whom_the_directory_belongs_to(backup, home, tmp_path):
    needs.root()
    data, file = tmp_path / "data", tmp_path / "roll"
    file.write_bytes(backup)
    data.mkdir(mode=0o700)
    os.chown(data, 4711, 4712)
    assert herald_run(home, "restore", file, "--data", data).returncode == 0
    assert {(path.name, path.stat().st_uid, path.stat().st_gid) for path in data.iterdir()} == \
        {("lock", 4711, 4712), ("restored", 4711, 4712), ("state.db", 4711, 4712)}
