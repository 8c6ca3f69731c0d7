"""Expiry dates of accounts and admin tokens: who can set them, and what happens when they pass."""

import json
import re
import sqlite3
import time
from contextlib import closing
from http.server import BaseHTTPRequestHandler, HTTPServer
from threading import Thread
from urllib.request import Request, urlopen

import pytest
from herald_harness import control, eventually, new_name, new_secret
from herald_harness.backups import restore
from herald_harness.clock import Deadline
from herald_harness.command import DONE, UNKNOWN, USAGE, herald_run, terminal_lines, url
from herald_harness.expiry import after, await_delay, await_disabled, delay_of, expire_another, is_disabled, path_of
from herald_harness.factors import ADDRESS, Site
from herald_harness.lifetimes import DAY, HOUR
from herald_harness.places import WallClock
from herald_harness.server import Server
from herald_harness.signups import Link

DATE, END_OF_DATE = "2097-07-31", "2097-07-31T23:59:59.000Z"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("expiry") / "data", address=ADDRESS)
    yield Site(server, ADDRESS)
    server.finish()


@pytest.fixture
def clock(tmp_path):
    return WallClock(tmp_path)


@pytest.fixture
def boot(start, clock, tmp_path):
    """Starts a server on the same data each time, with a clock that is `ahead` seconds ahead."""
    def boot(ahead=0, *words, **options):
        clock.jump(ahead)
        return start(*words, data=tmp_path / "data", address=ADDRESS, env=clock.env, **options)
    return boot


def run(site, home, line, status=DONE):
    done = herald_run(home, *line.split(), "--data", site.server.directory)
    assert done.returncode == status, done.stderr
    return done


def test_only_admins_set_a_date_and_only_they_and_the_user_see_it(site):
    user, other = site.add_user(expires_at=DATE), site.add_user()
    scoped = site.control("scoped_token_add", label="backend", scopes=["act-as", "backup"], act_for_everyone=True)["token"]
    for credentials in {"user": user.basic}, {"user": other.basic}, {"token": scoped}:
        for date in None, "2098-01-01":
            assert site.request("PATCH", path_of(user), {"expires_at": date}, **credentials).status == 403
    assert site.request("POST", "/v1/identities", {"login": new_name(), "expires_at": DATE}).status in (401, 403)
    for path in path_of(user), f"/v1/identities?login={user.login}":
        assert site.manage("GET", path)["expires_at"] == END_OF_DATE
        assert site.request("GET", path, user=user.basic).json["expires_at"] == END_OF_DATE
        assert "expires_at" not in site.request("GET", path, user=other.basic).json
    assert "expires_at" not in site.manage("PATCH", path_of(user), {"expires_at": None})


def test_no_path_gives_an_admin_a_date(site):
    chief, user = site.add_admin(), site.add_user(expires_at=DATE)
    for method, path, body in [("PATCH", path_of(chief), {"expires_at": DATE}), ("PATCH", path_of(user), {"admin": True}),
                               ("POST", "/v1/identities", {"login": new_name(), "admin": True, "expires_at": DATE})]:
        response = site.request(method, path, body, user=chief.basic)
        assert response.status == 403 and "an admin cannot have an expiry date" in response.json["detail"]
    for command in "admin_add", "admin_link":
        assert "--expires never" in control(site.server, command=command, login=user.login)["error"]
    assert site.sign_in(user)  # The refused link has not removed the password.
    assert site.request("PATCH", path_of(user), {"admin": True, "expires_at": None}, user=chief.basic).json["admin"]
    assert site.request("PATCH", path_of(user), {"admin": False, "expires_at": DATE}, user=chief.basic).status == 200


def test_the_api_refuses_unclear_dates_and_recognizes_a_repeated_request(site):
    user = site.add_user()

    def patch(date, key=None, **more):
        body = {"expires_at": date} | more
        return site.request("PATCH", path_of(user), body, token=site.admin, Idempotency_Key=key or new_name())
    for response, cause in [(patch("03/04/2027"), "ambiguous"), (patch(""), "YYYY-MM-DD"), (patch("30d"), "YYYY-MM-DD"),
                            (patch("2020-01-01", disabled=False), "in the past")]:
        assert response.status == 422 and cause in response.json["detail"]
    assert patch(DATE, "key").json["expires_at"] == patch(DATE, "key").json["expires_at"] == END_OF_DATE
    assert patch("2098-01-01", "key").status >= 400


def test_the_commands_set_show_and_explain_a_date(site, home, tmp_path):
    for line, cause in [("user add ida --expires 03/04/2027", "ambiguous"),
                        ("user modify ida --expires 2020-01-01", "in the past"),
                        ("admin token add x --expires 6M", "write min for minutes"),
                        ("user add ida --expires 1d --expires 2d", "once"),
                        ("user list --expires 1d", "--expires")]:
        assert cause in run(site, home, line, USAGE).stderr
    assert f"(expires {DATE})" in run(site, home, f"user add ida --expires {DATE}").stdout
    assert f"\nexpires   {DATE}\n" in run(site, home, "user show ida").stdout
    table = terminal_lines(home, "user", "list", "ida", HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.admin)
    assert f"expires {DATE}" in table[1]
    run(site, home, f"user export-data ida {tmp_path}/ida")
    assert f'"expires_at":"{DATE}T23:59:59Z"' in (tmp_path / "ida/data.jsonl").read_text()
    assert f"Expires at: {DATE}" in (tmp_path / "ida/account.txt").read_text()
    run(site, home, "user modify ida --expires 1s")
    site.server.wait_log("event=account_expired login=ida .*expires_at=")
    assert "stays disabled" in run(site, home, "user modify ida --expires never").stderr
    rows = [re.split("  +", line) for line in run(site, home, "user history ida").stdout.splitlines()[:3]]
    assert [(row[1], row[3].partition(' "')[0]) for row in rows] == [
        ("admin on the server", "removed the expiry date"), ("-", "the account expired and was disabled"),
        ("admin on the server", "set the expiry date to")]


def test_an_account_that_expires_overnight_is_disabled_before_the_server_listens_again(boot, start, clock, home, tmp_path):
    site = Site(boot(), ADDRESS)
    leaver, other, deleted = (site.add_user(expires_at=after(hours * HOUR)) for hours in (5, 20, 5))
    site.manage("DELETE", path_of(deleted))
    token = site.control("expiring_token_add", label="short", expires_at=after(HOUR))["token"]
    (tmp_path / "backup").write_bytes(site.request("GET", "/v1/backup", token=token).body)
    restore(home, tmp_path / "backup", tmp_path / "restored")
    site.server.stop()
    for server in boot(12 * HOUR), start(data=tmp_path / "restored", address=ADDRESS, env=clock.env):
        site = site.at(server)
        assert (site.session(leaver).status, site.session(other).status) == (401, 201)
        assert server.log_text().partition("listening for HTTP")[0].count("event=account_expired") == 1
        assert site.request("GET", "/v1/status", token=token).status == 401


def test_enabling_says_what_happens_to_a_past_date(boot, home):
    site = Site(boot(-2 * DAY), ADDRESS)
    removed, kept, future = (site.add_user(expires_at=after(days * DAY), disabled=True).login for days in (-3, -1, 1))
    assert "stays disabled" in run(site, home, f"user modify {future} --expires 30d").stderr
    first, second = run(site, home, f"user enable {removed} {kept} {future}").stderr.splitlines()
    assert f"{removed} no longer expires" in first and f"{kept} keeps the past expiry date" in second


@pytest.mark.parametrize("line", ["add bob", "modify ann --login bob"])
def test_a_change_with_a_duration_can_be_repeated_after_a_lost_response(start, home, line):
    site = Site(start())
    site.add_user("ann")
    changes = []

    class LosesResponses(BaseHTTPRequestHandler):
        def relay(self):
            body, key = self.rfile.read(int(self.headers.get("Content-Length", 0))), self.headers["Idempotency-Key"]
            response = site.request(self.command, self.path, json.loads(body) if body else None, token=site.admin,
                                    **{"Idempotency-Key": key} if key else {})
            if body:
                changes.append(response.json)
            else:
                self.wfile.write(b"HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n" + response.body)
        do_GET = do_POST = do_PATCH = relay

    words = "user", *line.split(), "--expires", "30d", "--json"
    with HTTPServer(("127.0.0.1", 0), LosesResponses) as proxy:
        Thread(target=proxy.serve_forever, daemon=True).start()
        lost = herald_run(home, *words, HERALD_SERVERS=f"http://127.0.0.1:{proxy.server_port}", HERALD_TOKEN=site.admin)
        proxy.shutdown()
    assert lost.returncode == UNKNOWN, lost.stderr
    eventually(lambda: after(30 * DAY) >= changes[0]["expires_at"], "the duration ends in another second")
    done = herald_run(home, *words, HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.admin)
    assert done.returncode == DONE and json.loads(done.stdout) == changes[0], done.stderr


def test_a_restore_on_a_machine_with_a_wrong_clock_waits_too(site, boot, home, tmp_path):
    user = site.add_user(expires_at=after(30 * DAY))
    (tmp_path / "backup").write_bytes(site.request("GET", "/v1/backup", token=site.admin).body)
    restore(home, tmp_path / "backup", tmp_path / "data")
    restored = site.at(boot(365 * DAY))
    assert "the clock jumped" in delay_of(restored) and not is_disabled(restored, user)


def test_a_jump_of_the_clock_delays_expiry_for_an_hour_or_until_it_is_undone(boot, clock):
    site = Site(boot(), ADDRESS)
    user = site.add_user(expires_at=after(2 * DAY))
    clock.jump(365 * DAY)
    await_delay(site, "the clock jumped")
    clock.jump(0)
    expire_another(site)
    assert not delay_of(site)
    for _ in range(2):  # The second start must not take the wrong clock for granted.
        site.server.kill()
        site = site.at(boot(8 * DAY))
        assert "the clock jumped" in delay_of(site) and not is_disabled(site, user)
    clock.jump(8 * DAY + HOUR)
    await_disabled(site, user)
    assert not delay_of(site)


@pytest.mark.long
def test_weeks_without_a_write_are_no_jump_and_cause_no_write(boot, clock, tmp_path):
    site, saved = Site(boot(), ADDRESS), tmp_path / "data/last_running"
    user = site.add_user(expires_at=after(19 * DAY))
    revision = site.request("GET", path_of(user)).header("herald-clock")
    for days in 6, 12, 18:
        clock.jump(days * DAY)
        least = after((days - 1) * DAY)
        eventually(lambda: saved.exists() and saved.read_text() > least, "the server notes the day")
    assert revision and site.request("GET", path_of(user)).header("herald-clock") == revision
    site.server.kill()
    site = site.at(boot(20 * DAY))
    assert is_disabled(site, user) and not delay_of(site)


@pytest.mark.long
def test_other_writes_continue_while_5000_accounts_expire(boot, clock):
    site, date = Site(boot(), ADDRESS), after(HOUR)
    for number in range(5000):
        site.manage("POST", "/v1/identities", {"login": f"pupil{number}", "expires_at": date})
    last, waits = site.add_user(expires_at=date), []
    clock.jump(2 * HOUR)
    began = time.monotonic()

    def write():
        sent = time.monotonic()
        disabled = "disabled" in site.manage("PATCH", path_of(last), {"name": new_name()})
        waits.append(time.monotonic() - sent)
        return disabled
    eventually(write, "the last account expires", 60)
    print(f"{time.monotonic() - began:.1f} s, and at most {max(waits):.3f} s for each of {len(waits)} other writes")
    site.server.wait_log("event=account_expired", count=5001)
    log = site.server.log_text()
    assert "event=account_changed" in log[log.index("event=account_expired"):log.rindex("event=account_expired")]


def test_an_expired_token_is_refused_everywhere_and_only_its_password_links_outlive_it(boot, clock, home):
    site = Site(boot(metrics="admin"), ADDRESS)
    full, scoped = (run(site, home, f"admin token add short --expires 2h {rights}").stdout.strip()
                    for rights in ("--act-for-everyone --scope all", "--scope metrics,backup"))
    assert run(site, home, "admin token list").stdout.count("  (expires 2") == 2
    user, signup = site.add_user(), Link(site, by={"token": full})
    done = herald_run(home, "user", "link", user.login, HERALD_SERVERS=url(site.server), HERALD_TOKEN=full)
    link = done.stdout.strip().split("#link=")[1]
    assert "it works once and expires in 7 days" in done.stderr
    access = site.request("POST", f"{path_of(user)}/tokens", {"ttl": "24h"}, token=full).json["access_token"]
    uses = [(full, "/v1/status"), (scoped, "/metrics"), (scoped, "/v1/backup"), (access, "/v1/rooms")]
    assert {site.request("GET", path, token=token).status for token, path in uses} == {200}
    assert site.request("GET", "/v1/signups", token=scoped).status == 403
    assert site.request("POST", "/v1/links/check", {"link": link}).status == signup.check().status == 200
    streams = [urlopen(Request(url(site.server) + path, headers={"Authorization": f"Bearer {token}"}), timeout=Deadline().seconds)
               for token, path in [(full, "/v1/changes"), (full, "/v1/activities"), (access, "/v1/activities")]]
    clock.jump(3 * HOUR)
    for token, path in uses:
        response = site.request("GET", path, token=token)
        assert response.status == 401 and "expired" in response.json["detail"]
    for stream in streams:
        with stream:
            eventually(lambda: not stream.readline(), "the stream ends")
    assert site.session(link=link, password=new_secret()).status == 201 and signup.refusal() == "expired"
    site.server.wait_log("event=token_refused .*token=short reason=expired")


@pytest.mark.long
@pytest.mark.parametrize("damage, repair", [
    ("DROP INDEX accounts_expiring", "CREATE INDEX accounts_expiring ON accounts (expires_ms)"),
    ("CREATE TRIGGER stall BEFORE UPDATE ON accounts BEGIN SELECT raise(ABORT, 'stall'); END", "DROP TRIGGER stall"),
], ids=["read", "write"])
def test_a_failure_to_disable_is_logged_once_and_retried(boot, clock, damage, repair):
    site = Site(boot(), ADDRESS)
    users = [site.add_user(expires_at=after(HOUR)) for _ in range(3)]
    with closing(sqlite3.connect(site.server.directory / "state.db")) as database:
        database.executescript(damage)
        clock.jump(2 * HOUR)
        site.server.wait_log("cannot disable expired accounts")
        database.executescript(repair)
    await_disabled(site, users[-1])
    assert site.server.log_text().count("cannot disable expired accounts") == 1


def test_the_control_socket_ignores_no_expiry(site):
    for command, fields, cause in [("token_add", {"expires_at": DATE}, "needs this command"),
                                   ("expiring_token_add", {}, "needs expires_at"),
                                   ("expiring_token_add", {"expires_at": None}, "YYYY-MM-DD"),
                                   ("expiring_token_add", {"expires_at": "2020-01-01"}, "in the past"),
                                   ("expiring_token_add", {"expires_at": DATE, "scopes": []}, "scopes must be")]:
        assert cause in control(site.server, command=command, label="x", **fields)["error"]


def test_an_expired_token_gets_only_the_blurred_public_metrics(boot, clock):
    site = Site(boot(0, "--directory", "admin"), ADDRESS)
    token = site.control("expiring_token_add", label="monitor", scopes=["metrics"], expires_at=after(HOUR))["token"]

    def cache(**credentials):
        return re.findall(r"(?m)^herald_cache.*", site.request("GET", "/metrics", **credentials).body.decode())
    eventually(lambda: site.manage("GET", f"/v1/identities?login={site.add_user().login}") and cache(token=token) != cache(),
               "the exact values differ from the public ones")
    clock.jump(2 * HOUR)
    assert cache(token=token) == cache()
