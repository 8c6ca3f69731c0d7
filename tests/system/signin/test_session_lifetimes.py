"""The settings herald.session.*, the extension of kept sessions, and a sign-in over another session."""

import resource
import sqlite3
from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.command import herald_run
from herald_harness.forward import Site, attributes_of, cookie_of
from herald_harness.freezer import frozen
from herald_harness.lifetimes import DAY, HOUR, Sessions, full_disk
from herald_harness.openid import SAME_ORIGIN
from herald_harness.places import WallClock
from herald_harness.sse import Reader


@pytest.fixture
def clock(tmp_path):
    return WallClock(tmp_path)


@pytest.fixture
def herald(start, clock):
    return Sessions(start(env=clock.env))


def test_use_extends_a_kept_session_in_the_background_and_is_no_sign_in(herald, clock):
    site, app, user = Site(herald), herald.add_app(), herald.add_user()
    for_api, for_site, for_app = (herald.keep(user) for _ in range(3))
    cookie, tokens = site.enter(for_site), herald.tokens(app, for_app)
    auth_time = herald.verify(herald.tokens(app, for_api)["id_token"])["auth_time"]
    clock.jump(3 * DAY - HOUR)
    assert herald.is_signed_in(for_api)
    herald.await_earlier_writes()
    assert herald.hours(user) == [720] * 3 and site.admits_on_every_worker(cookie)

    clock.jump(3 * DAY)
    with frozen(herald.server, "storage"):  # No write can empty the workers' caches.
        assert site.admits_on_every_worker(cookie) and all(herald.is_signed_in(for_api) for _ in range(4))
    assert herald.refresh(app, tokens).status == 200
    herald.await_earlier_writes()
    herald.await_days(user, 33, 33, 30)
    first, _, last = herald.listed(user)
    assert first["extended_at"] > first["since"] and "extended_at" not in last
    herald.server.wait_log(f"event=session_extended address=127.0.0.1 login={user.login} uuid={user.uuid} session={first['id']}")
    assert herald.send(for_api, "PATCH", f"/v1/identities/{user.uuid}", {"password": "another password"}).status == 401
    assert herald.verify(herald.tokens(app, for_api)["id_token"])["auth_time"] == auth_time
    assert herald.server.count_log("event=session_extended") == 2

    clock.jump(32 * DAY)
    assert site.admits_on_every_worker(cookie) and not herald.is_signed_in(for_app)
    clock.jump(33 * DAY + HOUR)
    assert not herald.is_signed_in(for_api)
    herald.await_days(user, 62)


def test_the_settings_decide_the_lifetimes_and_raising_one_needs_a_recent_sign_in(herald, clock):
    for value in "0s", "999ms", "3651d", "none", "", "12", "6M", "soon":
        assert "from 1s to 3650d" in herald.set_lifetime("keep", value).json["detail"]
    for name, value in ("length", "60 days"), ("keep", "2h"), ("max", "2y"):
        assert herald.set_lifetime(name, value).status == 201
    herald.server.wait_log("event=setting_changed .* key=herald.session.max value=730d")
    site, user, chief = Site(herald), herald.add_user(), herald.add_admin()
    brief, kept = herald.open(user, False), herald.open(user, True)
    assert herald.hours(user) == [60 * 24, 2] and (brief.json["kept"], kept.json["kept"]) == (False, True)
    assert kept.json["lifetimes"] == {"length": 60 * DAY, "keep": 2 * HOUR, "max": 730 * DAY}
    assert herald.request("GET", "/v1/sessions/self", Cookie=cookie_of(kept)).json == kept.json
    entered = [site.navigate(*site.start(cookie_of(session))) for session in (brief, kept)]
    assert [[round(int(one[8:]) / DAY) for one in attributes_of(response) if one.startswith("Max-Age=")]
            for response in (brief, kept, *entered)] == [[], [730], [], [730]]

    cookie, path = herald.sign_in(chief), "/v1/settings/herald.session.keep"
    clock.jump(HOUR)
    for method, value in ("PUT", b"3h"), ("DELETE", None):
        refusal = herald.send(cookie, method, path, value)
        assert refusal.status == 401 and "ten minutes" in refusal.json["detail"]
    assert herald.send(cookie, "PUT", path, b"30m").status == 200
    assert herald.send(herald.sign_in(chief), "DELETE", path).status == 204
    assert not herald.is_signed_in(cookie_of(kept))
    assert [site.admits_on_every_worker(cookie_of(response)) for response in entered] == [True, False]
    assert herald.set_lifetime("length", "30m").status == 200
    assert not site.admits_on_every_worker(cookie_of(entered[0]))


def test_a_sign_in_ends_the_session_whose_cookie_it_overwrites(shared_server):
    herald = Sessions(shared_server)
    site, app, teacher, pupil = Site(herald), herald.add_app(), herald.add_user(), herald.add_user()
    first = herald.sign_in(teacher)
    second = herald.sign_in(teacher, first)
    cookie, tokens = site.enter(second), herald.tokens(app, second)
    third = herald.keep(teacher, second)
    assert herald.hours(teacher) == [720] and site.admits_on_every_worker(cookie) and herald.accepts(tokens)
    assert herald.send(third, "POST", "/v1/sessions", {"login": pupil.login, "password": "wrong"}).status == 401
    assert herald.is_signed_in(third)
    herald.sign_in(pupil, third)
    assert herald.hours(teacher) == [] and not site.admits_on_every_worker(cookie) and not herald.accepts(tokens)


@pytest.mark.long
def test_a_site_stays_open_after_its_session_is_replaced_by_a_kept_one(herald, clock):
    site, user = Site(herald), herald.add_user()
    session = herald.sign_in(user)
    cookie = site.enter(session)
    herald.keep(user, session)
    clock.jump(20 * DAY)
    assert site.admits(cookie)
    herald.await_days(user, 50)


@pytest.mark.long
def test_an_open_stream_extends_its_session_until_the_maximum(herald, clock):
    user = herald.add_user()
    herald.set_lifetime("max", "40d")
    with closing(Reader(herald.server, Host="herald", Cookie=herald.keep(user)).begun()) as stream:
        clock.jump(20 * DAY)
        herald.await_days(user, 40)
        clock.jump(40 * DAY)
        while stream.event() is not None:
            pass


def test_with_a_full_disk_requests_succeed_and_sessions_in_memory_obey_the_same_rules(herald, clock):
    site, (user, leaver, pupil) = Site(herald), (herald.add_user() for _ in range(3))
    herald.set_lifetime("length", "3h")
    used, left = herald.keep(user), herald.keep(leaver)
    cookie, left_cookie = site.enter(used), site.enter(left)
    clock.jump(10 * DAY)
    with full_disk(herald.server):
        assert herald.is_signed_in(used) and site.admits_on_every_worker(cookie)
        first = herald.sign_in(pupil, left)
        second = herald.sign_in(pupil, first)
        assert [herald.is_signed_in(one) for one in (left, first, second)] == [False, False, True]
        assert herald.hours(user) == [720] and herald.hours(pupil) == [3]
    eventually(lambda: site.admits(cookie) and herald.hours(user) == [40 * 24], "a later use extends the session")
    assert not site.admits_on_every_worker(left_cookie)
    herald.await_days(leaver)
    for value in "1h", "5h":
        assert herald.set_lifetime("length", value).status == 200
    assert herald.hours(pupil) == [1]
    herald.sign_in(user, second)
    assert not herald.is_signed_in(second)


def test_a_sign_out_on_a_full_disk_closes_sites_at_once_and_is_written_later(start, tmp_path):
    herald = Sessions(start(data=tmp_path / "data"))
    site, app, teacher, pupil = Site(herald), herald.add_app(), herald.add_user(), herald.add_user()
    sessions = herald.keep(teacher), herald.keep(teacher)
    cookies, tokens = [site.enter(session) for session in sessions], herald.tokens(app, sessions[0])
    with full_disk(herald.server):
        assert all(map(site.admits_on_every_worker, cookies))
        assert herald.request("DELETE", "/v1/sessions/self", headers=SAME_ORIGIN, Cookie=sessions[0]).code == "sign_out_pending"
        herald.sign_in(pupil, sessions[1])
        assert not any(map(site.admits_on_every_worker, cookies))
    with closing(sqlite3.connect(f"file:{tmp_path}/data/state.db?mode=ro", uri=True)) as database:
        eventually(lambda: not database.execute("SELECT 1 FROM sessions").fetchall(), "the idle server writes the sign-outs")
    assert not herald.accepts(tokens)
    herald.server.stop()
    restarted = Sessions(start(data=tmp_path / "data"))
    assert not any(map(site.at(restarted).admits_on_every_worker, cookies)) and not any(map(restarted.is_signed_in, sessions))


def test_a_sign_out_on_a_full_disk_outlasts_a_crash_and_is_written_after_the_restart(start):
    herald = Sessions(start())
    user = herald.add_user()
    *ended, other = (herald.keep(user) for _ in range(3))
    # The database cannot write beyond its first page, while the start of a file can still be overwritten.
    resource.prlimit(herald.server.process.pid, resource.RLIMIT_FSIZE, (4096, resource.RLIM_INFINITY))
    for cookie in ended:
        assert herald.request("DELETE", "/v1/sessions/self", headers=SAME_ORIGIN, Cookie=cookie).code == "sign_out_pending"
    herald.server.kill()
    herald = herald.at(start.restart(herald.server))
    assert not any(map(herald.is_signed_in, ended)) and herald.is_signed_in(other)
    eventually(lambda: len(herald.listed(user)) == 1, "the server writes the sign-outs")
    eventually(lambda: not any((herald.server.directory / "sign_outs").read_bytes()), "the file forgets them")


@pytest.mark.long
def test_a_restore_keeps_the_settings_and_ends_extended_sessions(herald, clock, start, tmp_path):
    user = herald.add_user()
    herald.set_lifetime("keep", "90d")
    cookie = herald.keep(user)
    clock.jump(60 * DAY)
    assert herald.is_signed_in(cookie)
    herald.await_days(user, 150)
    saved = herald_run(tmp_path, "backup", tmp_path / "backup", "--server", herald.issuer, HERALD_TOKEN=herald.admin)
    assert saved.returncode == 0
    assert herald_run(tmp_path, "restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == 0
    restored = Sessions(start(data=tmp_path / "restored", env=clock.env))
    assert not restored.is_signed_in(cookie)
    restored.keep(user, cookie)
    restored.await_days(user, 90)
