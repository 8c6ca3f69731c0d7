"""The list of problems: each problem is provoked, appears in every channel, and clears when it is repaired."""

import contextlib
import json
import os
import re
import signal
import resource
import shutil
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, control, eventually, needs, new_name, reserve_port
from herald_harness.backlog import charge
from herald_harness.cluster import Cluster, ask, await_health, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.disk import SlowDisk
from herald_harness.failing_database import FailingDatabase
from herald_harness.files import Files, path_on_disk
from herald_harness.mail_server import SENDER, MailServer
from herald_harness.places import Tmpfs, Volume, WallClock
from herald_harness.released import RELEASED, unpack
from herald_harness.room_requests import request
from herald_harness.rooms import School
from herald_harness.server import ROOT
from herald_harness.upstream import MockProvider

pytestmark = pytest.mark.open
ADMIN = "boss@example.org"
SIZE = "herald.history.size"
DAY = 86400


def problems(server):
    """Returns the problems without notices, by name. Those of other nodes are named NAME@NODE."""
    listed = control(server, command="status")["status"]["problems"]
    return {one["name"] + (f"@{one['node']}" if "node" in one else ""): one for one in listed if one["severity"] == "problem"}


def await_problems(server, *names, seconds=None):
    eventually(lambda: set(problems(server)) == set(names), lambda: f"{names} are listed: {problems(server)}", seconds)


def metrics(server, token=None):
    with Http(server) as http:
        text = http.request("GET", "/metrics", token=token).body.decode()
    return {name: int(value) for name, value in re.findall(r'(?m)^herald_problem\{problem="(\w+)"\} (\d)$', text)}


def trouble(server):
    health = ask(server, "GET", "/health/ready")[1]
    return health.get("trouble") or health.get("detail", "")


class Site:
    """A server with a room, and with an admin whose address is verified."""

    def __init__(self, start, tmp_path):
        self.start, self.folder, self.mail = start, tmp_path, None
        self.server = self.school = None
        self.options = {}

    def with_mail(self):
        self.mail = self.start.keep(MailServer(self.folder, tls=None))  # A wrong clock would reject a certificate.
        self.options |= {"smtp": f"smtp://127.0.0.1:{self.mail.port}", "mail_from": SENDER}
        return self

    def open(self, server=None, **options):
        self.options |= options
        self.server = server or self.start(**self.options)
        self.school = School(self.server, {"team": ["ann"]})
        self.add_user("boss", ADMIN, is_admin=True)
        return self.server

    def add_user(self, login, address, is_admin, verified=True):
        self.school.ask("POST", "/v1/identities", {"login": login, "email": address, "email_verified": verified})
        if is_admin:
            control(self.server, command="admin_add", login=login)

    def restart(self, meanwhile=lambda: None):
        self.server.stop()
        meanwhile()
        self.server = self.school.server = self.start.restart(self.server, **self.options)

    def set(self, key, value):
        with Http(self.server) as http:
            return http.request("PUT", f"/v1/settings/{key}", value.encode(), token=self.school.token).status

    def post(self, size):
        return request(self.server, self.school["ann"], "POST", "/v1/activities?to=team", {"text": "x" * size})[0]

    def fill_history(self, percent):
        assert self.set(SIZE, "100KiB") < 300
        for _ in range(percent // 5):
            assert self.post(4950) == 202

    def spoil_setting(self):
        self.set("herald.general", "on")
        with contextlib.closing(sqlite3.connect(self.server.directory / "state.db", timeout=30)) as database, database:
            database.execute("UPDATE settings SET value = ? WHERE key = 'herald.general'", [b"perhaps"])

    def invite(self, address):
        user = self.school.ask("POST", "/v1/identities", {"login": new_name(), "email": address})
        self.school.ask("POST", f"/v1/identities/{user['uuid']}/invitations")

    def small_disk(self):
        disk = Tmpfs(self.folder / "disk", "32m")
        server = self.start(data=disk.directory, under=disk.under, **self.options)
        server.directory = disk.inside(server)
        self.open(server)
        self.set("herald.files.size", "0")  # The disk is too small for uploads.
        return disk

    def leave_free(self, mebibytes):
        with (self.server.directory / "filler").open("ab") as file:
            file.write(bytes(shutil.disk_usage(self.server.directory).free - int(mebibytes * 2 ** 20)))

    def mailed(self):
        """Returns the summaries in each e-mail to the admin."""
        return [re.findall(r"(?m)^Problem: (.*?)\r?$", one.text) for one in self.mail.sent_to(ADMIN)]


@pytest.fixture
def site(start, tmp_path):
    return Site(start, tmp_path)


# --- the problems. Each function provokes one, yields the names that must be listed, and then repairs it ---------------


def history(site):
    site.open()
    site.fill_history(85)
    yield ["history"]
    site.set(SIZE, "1MiB")


def eviction(site):
    site.open()
    site.fill_history(120)
    yield ["eviction"]
    site.set("herald.ignore", "history")


def quota(site):
    site.open()
    assert site.post(10) == 202
    site.restart(lambda: charge(site.server, site.school["ann"].uuid, 950 << 20))
    yield ["quota"]
    site.set(SIZE, "2GiB")


def file_space(site):
    site.open()
    site.set("herald.files.size", "100KiB")
    assert request(site.server, site.school["ann"], "POST", "/v1/files", {"name": "large", "size": 95 * 1024})[0] == 201
    yield ["file_space"]
    site.set("herald.ignore", "file_space")


def files_missing(site):
    site.open()
    ann = Files(site.server, site.school["ann"])
    file = ann.upload(b"contents")
    path_on_disk(site.server, file).unlink()
    assert ann.download(file).status == 503
    yield ["files_missing"]
    path_on_disk(site.server, file).write_bytes(b"contents")


def disk(site):
    small = site.small_disk()
    site.leave_free(7)
    assert site.post(10) == 202
    yield ["disk"]
    small.empty(site.server)


def messages(site):
    small = site.small_disk()
    site.leave_free(2)
    assert site.post(10) == 503
    yield ["messages", "disk"]
    small.empty(site.server)


def full_disk(site):
    small = site.small_disk()
    small.fill(site.server)
    assert ask(site.server, "POST", "/v1/identities", {"login": "late"})[0] == 503
    yield ["writes", "messages", "disk"]
    small.empty(site.server)


def failing_writes(site):
    server = site.open()
    resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (4096, resource.RLIM_INFINITY))
    assert ask(server, "POST", "/v1/identities", {"login": "late"})[0] == 503
    yield ["writes"]
    resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
    site.school.ask("POST", "/v1/identities", {"login": "late"})


def hung_disk(site):
    slow = SlowDisk(site.folder / "slow")
    server = site.open(site.start(under=slow.under, **site.options))
    slow.delay(40)
    with ThreadPoolExecutor() as pool:
        pool.submit(ask, server, "POST", "/v1/identities", {"login": "late"})
        await_problems(server, "writes", seconds=30)
        yield ["writes"]
        slow.delay(0)


def moved_directory(site):
    server = site.open()
    home, server.directory = server.directory, server.directory.rename(site.folder / "moved")
    assert ask(server, "POST", "/v1/identities", {"login": "late"})[0] == 503
    await_problems(server, "writes")
    assert f"to {server.directory}/state.db" in problems(server)["writes"]["cause"]
    assert control(server, command="status")["status"]["database"]["bytes"] > 0
    yield ["writes"]
    server.directory = server.directory.rename(home)
    site.school.ask("POST", "/v1/identities", {"login": "late"})


def damage(site, restarts=False):
    path, intact = site.open().directory / "state.db", site.folder / "intact.db"
    site.fill_history(25)

    def corrupt():
        with contextlib.closing(sqlite3.connect(path)) as database:
            database.execute("PRAGMA wal_checkpoint(TRUNCATE)")
            page, = database.execute("SELECT pageno FROM dbstat WHERE name = 'messages' AND pagetype = 'leaf'").fetchone()
        shutil.copy(path, intact)
        with path.open("r+b") as file:
            file.seek((page - 1) * 4096)
            file.write(b"\xff" * 64)
    site.restart(corrupt)
    assert request(site.server, site.school["ann"], "GET", "/v1/messages?to=team&after=0")[0] == 503
    await_problems(site.server, "damage")
    if restarts:
        site.restart()
    yield ["damage"]
    site.restart(lambda: shutil.copy(intact, path))
    assert not (site.server.directory / "damaged").exists()
    assert request(site.server, site.school["ann"], "GET", "/v1/messages?to=team&after=0")[0] == 200


def clock_behind(site):
    clock = WallClock(site.folder)
    site.open(env=clock.env)
    clock.jump(-3600)
    yield ["clock"]
    clock.jump(0)


def message_ids_ahead(site):
    clock = WallClock(site.folder)
    site.open(env=clock.env)
    clock.jump(30 * DAY)
    assert site.post(10) == 202
    clock.jump(0)
    yield ["clock"]
    site.set("herald.ignore", "disk, clock")


def settings(site):
    site.open()
    site.spoil_setting()
    yield ["settings"]
    site.set("herald.general", "on")


def connections(site):
    server = site.open(max_connections=20)
    clients = [server.client() for _ in range(20)]
    for client in clients:
        client.login(*site.school["ann"].user)
    with contextlib.suppress(OSError):  # The server may close the connection before it has read the request.
        assert ask(server, "GET", "/health/ready")[0] == 503
    clients.pop().close()
    clients.pop().close()
    yield ["connections"]
    for client in clients:
        client.close()


def mail(site):
    site.open()
    site.mail.close()
    site.invite("new@example.org")
    yield ["mail"]
    site.mail.start()


def provider(site):
    upstream = site.start.keep(MockProvider())
    site.open(**upstream.options())
    upstream.fail()
    site.server.signal(signal.SIGHUP)
    yield ["provider"]
    upstream.recover()


def mail_deferred(site):
    clock = WallClock(site.folder)
    site.open(env=clock.env)
    site.mail.replies["new@example.org"] = ["452 4.5.3 The daily quota is used up"] * 100
    site.invite("new@example.org")
    hours = iter(range(1, 1000))
    eventually(lambda: "mail_deferred" in problems(site.server) or clock.jump(next(hours) * 3600), "the deferral lasts")
    yield ["mail_deferred"]
    site.mail.replies.clear()


def check_channels(site, home, names):
    server, token = site.server, site.school.token
    await_problems(server, *names)
    listed = problems(server)
    assert list(listed) == names and all(one["cause"] and one["remedy"] for one in listed.values())
    assert [name for name, value in metrics(server, token).items() if value] == names
    said = herald_run(home, "status", "--data", server.directory)
    assert said.returncode == 1, said
    for name, one in listed.items():
        assert server.wait_log(f"problem={name} ").text.count("cure=") == 1 and server.count_log(f"problem={name} ") == 1
        assert said.stdout.count(f"problem {name}: {one['summary']}") == 1 and one["remedy"] in said.stdout
    status, health = ask(server, "GET", "/health/ready")
    if names == ["mail_deferred"]:  # It could reveal that a password reset found an account.
        assert health == {"status": "ready"} and not any(metrics(server).values())
    elif status == 200:
        assert all(one["summary"] in health["trouble"] or one["cause"] in health["trouble"] for one in listed.values())
        assert "/" not in health["trouble"]
    assert status == (503 if len(names) == 3 or "moved" in listed[names[0]]["cause"] else 200)
    return [one["summary"] for one in listed.values()]


def check_repair(site, home, scenario):
    assert next(scenario, None) is None
    await_problems(site.server, seconds=60)
    assert trouble(site.server) == "" and not any(metrics(site.server, site.school.token).values())
    said = herald_run(home, "status", "--data", site.server.directory)
    assert said.returncode == 0 and "problems: none" in said.stdout


@pytest.mark.long
@pytest.mark.parametrize("provoke", [history, eviction, disk, messages, full_disk, failing_writes, hung_disk, moved_directory,
                                     damage, clock_behind, message_ids_ahead, settings, connections, mail, mail_deferred,
                                     file_space, files_missing, quota, provider])
def test_a_problem_appears_once_in_every_channel_and_clears(site, home, provoke):
    scenario = provoke(site.with_mail())
    names = next(scenario)
    summaries = check_channels(site, home, names)
    if names != ["mail"]:
        eventually(site.mailed, "the admin gets an e-mail", 60)
        assert problems(site.server)[names[0]]["remedy"] in site.mail.wait(ADMIN).text
    check_repair(site, home, scenario)
    assert site.mailed() == ([] if names == ["mail"] else [summaries])


def test_a_restart_does_not_hide_damage(site, home):
    scenario = damage(site, restarts=True)
    assert next(scenario) == list(problems(site.server))
    check_repair(site, home, scenario)


def test_only_admins_learn_who_fills_the_history(site, home):
    control(site.open(), command="admin_add", login="ann")
    others = School(site.server, {"club": ["flooder", "leaver", "quiet"]})
    site.fill_history(10)
    for login, size in ("flooder", 55000), ("leaver", 20000), ("quiet", 10):
        assert request(site.server, others[login], "POST", "/v1/activities?to=club", {"text": "x" * size})[0] == 202
    others.ask("DELETE", f"/v1/identities/{others['leaver'].uuid}")
    names = rf"from flooder \(54 KiB\), {others['leaver'].uuid} \(20 KiB\), ann \([\d.]+ KiB\)$"
    eventually(lambda: re.search(names, problems(site.server).get("history", {}).get("cause", "")), lambda: problems(site.server))
    site.server.wait_log("problem=history .*flooder")
    with Http(site.server) as http:
        assert not any(b"flooder" in http.request("GET", path).body for path in ("/health/ready", "/metrics", "/v1/status"))
    token = control(site.server, command="scoped_token_add", label="monitor", scopes=["metrics"])["token"]
    scoped = ask(site.server, "GET", "/v1/status", None, {"Authorization": f"Bearer {token}"})[1]
    assert scoped["problems"][0]["cause"].endswith("%)") and "flooder" in str(others.ask("GET", "/v1/status"))
    follow_remedy(site, home, "history", index=1, LOGIN="flooder")
    await_problems(site.server)


def test_a_full_history_is_reported_until_the_admin_accepts_it(site, home):
    scenario = eviction(site)
    check_channels(site, home, next(scenario))
    assert site.set("herald.ignore", "history, damage") == 422
    check_repair(site, home, scenario)


@pytest.mark.parametrize("loss", ["rm -r $0", pytest.param("rm $0/state.db-wal", marks=pytest.mark.long),
                                  pytest.param("cp $0/state.db $0/new && mv $0/new $0/state.db", marks=pytest.mark.long)])
def test_a_deleted_database_refuses_writes_and_can_be_rescued(start, home, tmp_path, loss):
    needs.root()
    server = start()
    user = server.register()
    subprocess.run(["sh", "-ec", loss, server.directory], check=True)
    assert ask(server, "POST", "/v1/identities", {"login": "late"})[0] == 503
    status, health = ask(server, "GET", "/health/ready")
    assert status == 503 and "deleted" in health["detail"]
    remedy = server.wait_log("problem=writes ").fields["cure"]
    subprocess.run(["sh", "-ec", re.search(r"run (cp [^;]+);", remedy)[1]], cwd=tmp_path, check=True)
    server.stop()
    assert herald_run(home, "restore", tmp_path / "state.db", "--data", tmp_path / "rescued").returncode == 0
    assert start(data=tmp_path / "rescued").lets_in(*user)


def follow_remedy(site, home, name, index=0, **values):
    """Runs a command in a remedy, as the admin ann, with `values` for its placeholders."""
    remedy = next(one["remedy"] for one in control(site.server, command="status")["status"]["problems"] if one["name"] == name)
    words = [({"ADMIN": "ann"} | values).get(word, word) for word in re.findall(r"\bherald ([^;,]+)", remedy)[index].split()]
    password = [site.school["ann"].secret] if words[-1] == "--password" else []
    said = herald_run(home, *words, *password, "--server", url(site.server))
    assert said.returncode == 0, said


def test_the_remedy_for_a_full_history_works_as_written(site, home):
    control(site.open(), command="admin_add", login="ann")
    site.fill_history(85)
    await_problems(site.server, "history")
    follow_remedy(site, home, "history", SIZE="1MiB")
    await_problems(site.server)


@pytest.mark.long
def test_eviction_ends_when_messages_are_deleted(site):
    server = site.open()
    site.fill_history(120)
    await_problems(server, "eviction")
    ann = site.school["ann"]
    for message in request(server, ann, "GET", "/v1/messages?to=team&after=0&limit=3")[1]["messages"]:
        assert request(server, ann, "DELETE", f"/v1/activities/log.rooms/{message['id']}")[0] == 204
    await_problems(server, "history")


@pytest.mark.long
def test_a_history_that_its_age_limit_keeps_steady_is_no_problem(site):
    site.open()
    site.fill_history(85)
    await_problems(site.server, "history")
    site.set("herald.history.age", "1000d")
    site.restart()
    await_problems(site.server, "history")

    def age():
        with contextlib.closing(sqlite3.connect(site.server.directory / "state.db")) as database, database:
            database.execute("UPDATE meta SET elapsed_ms = elapsed_ms + ?", [990 * DAY * 1000])
    site.restart(age)
    site.set("herald.history.size", "101KiB")
    site.spoil_setting()
    site.server.wait_log("problem=settings ")  # This is the last of the checks.
    await_problems(site.server, "settings")
    for _ in range(3):
        site.post(4950)
    await_problems(site.server, "history", "settings")


# --- who sees what -----------------------------------------------------------------------------------------------------


def test_the_command_shows_as_much_as_its_credentials_allow(site, home):
    server = site.open()
    remote = ["status", "--server", url(server)]
    assert herald_run(home, *remote).returncode == 0
    site.spoil_setting()
    public = herald_run(home, *remote)
    assert public.returncode == 1 and "has an invalid value" in public.stdout and "sudo herald status" in public.stderr
    assert ask(server, "GET", "/v1/status")[0] == 401 and request(server, site.school["ann"], "GET", "/v1/status")[0] == 403
    token = control(server, command="scoped_token_add", label="monitor", scopes=["metrics"])["token"]
    full = herald_run(home, *remote, "--json", HERALD_TOKEN=token)
    status = json.loads(full.stdout)
    assert full.returncode == 1 and status["problems"][0] == problems(server)["settings"]
    assert status["history"] == {"bytes": 0, "limit": 2 ** 63 - 1, "quota": 1 << 30}
    assert 0 < status["disk"]["free"] <= status["disk"]["total"]
    control(server, command="admin_add", login="ann")
    assert "remedy: set it to on" in herald_run(home, *remote, "-u", "ann", "--password", site.school["ann"].secret).stdout
    assert herald_run(home, *remote, "--data", server.directory).returncode == 2
    server.stop()
    assert herald_run(home, *remote).returncode == 3


def test_a_private_server_gives_unauthenticated_clients_no_details(site):
    site.options |= {"open": "no"}
    small = site.small_disk()
    site.leave_free(7)
    await_problems(site.server, "disk")
    assert trouble(site.server) == "the server needs attention; an admin can run herald status"
    small.fill(site.server)
    status, health = ask(site.server, "GET", "/health/ready")
    assert status == 503 and "disk" not in health["detail"]


@pytest.mark.long
def test_the_checks_run_without_http(start):
    server = start(http="off")
    server.register()
    with contextlib.closing(sqlite3.connect(server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE meta SET at_ms = at_ms + 3600000")
    server.wait_log("problem=clock ")
    await_problems(server, "clock")


def test_an_idle_server_notices_a_disk_that_refuses_writes_but_reports_a_writable_mount(start, tmp_path):
    disk = start.keep(Volume(tmp_path / "disk", "20m"))
    server = start(data=disk.directory, under=disk.under)
    with disk.aborted():
        server.wait_log('problem=writes why="the disk is read-only"')
    server.wait_log("problem=writes", msg="problem resolved")


def test_a_server_on_an_aborted_file_system_is_not_ready_and_names_the_disk_when_it_refuses_a_write(start, tmp_path):
    disk, database = start.keep(Volume(tmp_path / "disk", "20m")), FailingDatabase(tmp_path)
    # Each worker keeps its own result for a second, so the test uses one worker.
    server = start(data=disk.directory, under=disk.under, env=database.env, shards=1)
    with Http(server) as http:
        assert b"\nherald_ready 1\n" in http.get("/metrics").body
        with disk.aborted(), database.read_only():
            await_health(server, 503, "the disk is read-only")
            assert b"\nherald_ready 0\n" in http.get("/metrics").body
            status, refusal = ask(server, "POST", "/v1/identities", {"login": "ann"})
            assert status == 503 and refusal["detail"].startswith("the disk is read-only: nothing was changed")
        await_health(server, 200, "ready")


def test_a_federated_server_lists_its_missing_parent_unless_that_is_in_its_own_tree(start):
    port = reserve_port()
    first = start(parent=f"127.0.0.1:{port}")
    second = start(listen=f"127.0.0.1:{port}", parent=first)  # These two name each other, so one stays without a parent.
    parent = start()
    child = start(parent=parent)
    child.wait_log(msg="link up")
    parent.kill()
    await_problems(child, "parent", seconds=30)
    listed = problems(child)["parent"]
    assert parent.address in listed["cause"] and "fallback parent" in listed["remedy"]
    assert metrics(child)["parent"] == 1 and problems(first) == problems(second) == {}
    start(listen=parent.address, secret=parent.secret)
    await_problems(child, seconds=30)


def test_the_manual_and_the_metric_name_every_problem(start):
    names = re.findall(r'X\(\w+, "(\w+)"', (ROOT / "src/base/problem_list.h").read_text())
    manual = (ROOT / "docs/reference/problems.md").read_text()
    assert re.findall(r"(?m)^\| `(\w+)` \|", manual) == names
    assert metrics(start()) == {name: 0 for name in names if name not in ("closed", "two_nodes", "recipients")}


# --- the e-mail --------------------------------------------------------------------------------------------------------

HISTORY, SETTINGS = "the message history is near its size limit", "a setting has an invalid value"


@pytest.mark.long
def test_a_problem_is_mailed_again_only_after_a_day_without_it(site):
    clock = WallClock(site.folder)
    site.with_mail().open(env=clock.env)
    site.add_user("second", "second@example.org", is_admin=True)
    site.add_user("unsure", "unsure@example.org", is_admin=True, verified=False)
    site.add_user("pupil", "pupil@example.org", is_admin=False)
    site.fill_history(85)
    site.mail.wait("second@example.org")
    site.server.wait_log(msg="e-mail sent", count=2)
    site.restart()
    for limit, names in ("100KiB", ["history"]), ("1MiB", []), ("100KiB", ["history"]):
        site.set(SIZE, limit)
        await_problems(site.server, *names)
    site.spoil_setting()
    site.mail.wait(ADMIN, 2)
    assert site.mailed() == [[HISTORY], [SETTINGS]]
    site.set(SIZE, "1MiB")
    record = site.server.directory / "problems"
    eventually(lambda: re.search("history [1-9]", record.read_text()), "the end of the problem is recorded")
    clock.jump(DAY + 60)
    eventually(lambda: "history" not in record.read_text(), "the problem is forgotten")
    written = record.stat().st_mtime_ns
    site.set(SIZE, "100KiB")
    await_problems(site.server, "history", "settings")
    assert record.stat().st_mtime_ns == written
    assert site.mail.wait(ADMIN, 3).message["Subject"] == f"Herald: {HISTORY}"
    assert {one.recipients[0] for one in site.mail.received} == {ADMIN, "second@example.org"}


@pytest.mark.long
def test_after_an_outage_of_the_mail_server_only_remaining_problems_are_mailed(site):
    site.with_mail().open()
    site.mail.close()
    site.fill_history(85)
    site.spoil_setting()
    await_problems(site.server, "history", "settings", "mail", seconds=30)
    site.set(SIZE, "1MiB")
    await_problems(site.server, "settings", "mail")
    site.mail.start()
    eventually(site.mailed, "the admin gets an e-mail", 60)
    await_problems(site.server, "settings")
    assert site.mailed() == [[SETTINGS]]


@pytest.mark.long
def test_admins_are_told_if_none_of_them_can_get_the_e_mail(site, home):
    server = site.server = site.start(**site.with_mail().options)
    site.school = School(server, {"team": ["ann"]})
    control(server, command="admin_add", login="ann")
    server.wait_log("problem=recipients ")
    said = herald_run(home, "status", "--data", server.directory)
    assert said.returncode == 0 and "notice recipients: " in said.stdout and trouble(server) == ""
    site.fill_history(85)
    follow_remedy(site, home, "recipients", ADDRESS=ADMIN)
    server.wait_log("problem resolved.* problem=recipients")
    eventually(lambda: site.mailed() == [[HISTORY]], site.mailed, 30)


@pytest.mark.long
def test_an_unavailable_mail_server_stays_listed_after_e_mails_were_lost(site, home):
    server = site.with_mail().open()
    control(server, command="admin_add", login="ann")
    site.mail.close()
    site.spoil_setting()
    await_problems(server, "settings", "mail", seconds=30)
    assert herald_run(home, "mail", "test", ADMIN, "--server", url(server), HERALD_TOKEN=site.school.token).returncode != 0
    site.set("herald.general", "on")
    eventually(lambda: site.school.ask("GET", "/v1/mail")["queued"] == 0, "the e-mail about the setting is withdrawn", 60)
    site.fill_history(85)  # This problem shows that the checks have run again.
    await_problems(server, "history", "mail")
    assert server.count_log("problem=mail ") == 1
    site.mail.start()
    follow_remedy(site, home, "mail", ADDRESS=ADMIN)
    await_problems(server, "history")


def test_the_admin_is_told_about_each_migration(start, home, tmp_path):
    unpack(RELEASED / "8e699fd5" / "stopped", tmp_path)
    data = tmp_path / "data"
    said = herald_run(home, "restore", data / "state.db", "--data", tmp_path / "restored")
    assert "migrated the restored database from schema 7 to " in said.stderr and "level=" not in said.stderr
    start(data=data, log_level="info").wait_log("migrated the database.* from_schema=7 to_schema=")


# --- a cluster ---------------------------------------------------------------------------------------------------------


@needs_etcd
@pytest.mark.long
def test_nodes_see_each_others_problems_and_mail_a_shared_problem_once(site, start, tmp_path):
    cluster, clock = Cluster(start, tmp_path), WallClock(tmp_path)
    options = site.with_mail().options
    first = site.open(cluster.found(**options))
    second, third = cluster.join(**options), cluster.join(env=clock.env)
    cluster.await_ready()
    cluster.await_voters(3)
    await_problems(third, "cluster", seconds=30)  # A difference between nodes must last ten seconds, and its e-mail five more.
    assert "Node:    s3" in site.mail.wait(ADMIN).text  # The third node lacks smtp, so another node tells the admin.
    site.fill_history(85)
    for node, lack in (first, "cluster@s3"), (second, "cluster@s3"), (third, "cluster"):
        await_problems(node, "history", lack)
    site.mail.wait(ADMIN, 2)
    clock.jump(-30)
    eventually(lambda: "clock_skew" in problems(third) and "clock_skew@s3" in problems(second), lambda: problems(second))
    assert "seconds ahead" in trouble(third) and "seconds ahead" not in trouble(second) and metrics(third)["clock_skew"]
    assert "Node:    s3" in site.mail.wait(ADMIN, 3).text
    clock.jump(0)
    await_problems(second, "history", "cluster@s3")

    cluster.kill(0)  # The second node takes over the e-mails, and knows which have been sent.
    await_problems(second, "offline", "history", "cluster@s3", seconds=60)
    assert problems(second)["offline"]["cause"] == "s1 has not responded" and "s1" not in trouble(second)
    eventually(lambda: "offline" in site.mailed()[-1][0], site.mailed, 90)
    assert sum(site.mailed(), []).count(HISTORY) == 1
    cluster.kill(2)
    await_problems(second, "quorum", "history", seconds=60)
    assert "herald cluster recover" in eventually(lambda: "voters" in problems(second)["quorum"]["cause"] and
                                                  problems(second)["quorum"]["remedy"], "the lost nodes are known", 60)
    assert metrics(second)["quorum"] == 1 and second.count_log("problem=quorum ")
    cluster.back(0, **options)
    cluster.back(2, **options)
    await_problems(second, "history", seconds=60)


@needs_etcd
@pytest.mark.long
def test_a_new_cluster_and_a_rolling_restart_cause_no_e_mail(site, start, tmp_path):
    cluster, options = Cluster(start, tmp_path), site.with_mail().options
    site.open(cluster.found(**options))
    cluster.join(**options)
    cluster.join(**options)
    cluster.await_ready()
    cluster.await_voters(3)
    for at in range(3):
        cluster.members[at].stop()
        cluster.back(at, **options)
        cluster.await_ready()
    for node in cluster.members:
        await_problems(node, seconds=60)
    site.server = site.school.server = cluster.members[0]
    site.fill_history(85)
    site.mail.wait(ADMIN)
    assert site.mailed() == [[HISTORY]]


def test_reserved_blocks_do_not_count_as_free(start):
    school = School(start(), {})
    with Http(school.server) as http:
        text = http.request("GET", "/metrics", token=school.token).body.decode()
    disk, free = os.statvfs(school.server.directory), float(re.search(r"(?m)^herald_disk_free_bytes (.+)", text)[1])
    # Other tests write to the same disk.
    assert free == pytest.approx(disk.f_bavail * disk.f_frsize, abs=1 << 30)
