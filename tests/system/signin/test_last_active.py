"""What counts as the last activity of an account, and when a server writes it."""

import itertools
from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.backups import restore
from herald_harness.directory import OPTIONS, Ldap, user_dn
from herald_harness.forward import Site, add_password, basic
from herald_harness.last_active import Calendar, count_writes
from herald_harness.lifetimes import Sessions, full_disk
from herald_harness.sse import Reader
from herald_harness.webhooks import add_incoming
from herald_harness.websocket import WebSocket


@pytest.fixture
def calendar(tmp_path):
    return Calendar(tmp_path)


@pytest.fixture
def provider(start, calendar):
    made = Sessions(start(**OPTIONS, env=calendar.env, shards=1))
    made.add_app(directory=True)
    return made


def backend_token(provider, user):
    backend = provider.control("token_add", label="backend", act_for_everyone=True)["token"]
    return backend, provider.request("POST", f"/v1/identities/{user.uuid}/tokens", token=backend).json["access_token"]


def test_every_use_of_a_credential_counts(provider, calendar):
    users = {name: provider.add_user(name) for name in
             ("basic", "tcp", "ldap", "session", "refresh", "access", "client", "site", "site-password", "app-password")}
    app, site, hook = provider.add_app(stream=True), Site(provider, app_passwords=True), add_incoming(provider)
    service = provider.add_app(account="client", stream=True)
    session, tokens = provider.keep(users["session"]), provider.tokens(app, provider.keep(users["refresh"]))
    cookie = site.enter(provider.keep(users["site"]))
    monitor = basic("site-password", add_password(provider, users["site-password"], site.name)["password"])
    password = provider.add(users["app-password"], provider.keep(users["app-password"]), "app_password", label="Mail")["password"]
    assert calendar.days(provider.server) == dict.fromkeys(("session", "refresh", "site", "app-password"), 0)
    calendar.go_to(0, 23, 50)
    access = provider.tokens(app, provider.keep(users["access"]), scope="openid stream")["access_token"]
    assert site.admits(cookie) and site.check(headers=monitor).status == 200

    calendar.go_to(1, 0)  # No write has emptied the cache of the site since those two checks.
    assert site.admits(cookie) and site.check(headers=monitor).status == 200
    for credentials in {"user": users["basic"].basic}, {"user": ("app-password", password)}, {"token": access}:
        assert provider.request("GET", "/v1/read", **credentials).status == 200
    provider.server.client().login(*users["tcp"].basic)
    with closing(Ldap(provider.server)) as ldap:
        assert ldap.bind(user_dn("ldap"), users["ldap"].password) == 0
    assert provider.is_signed_in(session)
    assert provider.refresh(app, tokens).status == provider.client_token(service).status == 200
    assert hook.post({"text": "up"}).status == 200
    calendar.go_to(1, 2)
    calendar.await_days(provider.server, dict.fromkeys([*users, hook.bot["login"]], 1))


def test_failures_and_the_actions_of_admins_and_tokens_are_no_activity_of_the_user(provider, calendar):
    user, admin = provider.add_user(), provider.add_admin()
    assert provider.request("PATCH", f"/v1/identities/{user.uuid}", {"name": "Ann"}, user=admin.basic).status == 200
    assert provider.link(user) and provider.add_group(user)
    backend, access = backend_token(provider, user)
    assert provider.request("POST", f"/v1/activities?to=@general&as={user.login}", {"text": "one"}, token=backend).status == 202
    assert provider.request("POST", "/v1/activities?to=@general", {"text": "two"}, token=access).status == 202
    assert provider.basic(user, "a wrong password").status == 401
    provider.change_user(user, disabled=True)
    assert provider.basic(user, user.password).status == 401
    provider.server.stop()
    assert calendar.days(provider.server) == {admin.login: 0}


def test_a_flush_changes_neither_the_revision_nor_the_account_and_skips_deleted_users(provider, calendar):
    user, deleted = provider.add_user(), provider.add_user()

    def look():
        response = provider.request("GET", f"/v1/identities/{user.uuid}", token=provider.admin)
        return response.json, response.header("etag"), response.header("herald-clock")

    assert provider.basic(user, user.password).status == provider.basic(deleted, deleted.password).status == 200
    provider.manage("DELETE", f"/v1/identities/{deleted.uuid}")
    before = look()
    calendar.go_to(3)
    calendar.await_days(provider.server, {user.login: 0})
    assert look() == before and all(before)


@pytest.mark.open
def test_connections_that_stay_open_count_on_the_next_day(provider, calendar):
    server, names = provider.server, ("tcp", "ldap", "sse", "websocket")
    users = {name: provider.add_user(name) for name in (*names, "gone")}
    assert provider.basic(users["gone"], users["gone"].password).status == 200
    server.client().login(*users["tcp"].basic)
    server.anonymous()
    with (closing(Ldap(server)) as ldap, closing(Reader(server, **basic(*users["sse"].basic))) as reader,
          closing(WebSocket(server, **basic(*users["websocket"].basic))) as socket):
        assert ldap.bind(user_dn("ldap"), users["ldap"].password) == 0
        reader.begun()
        socket.begun()
        # No event tells when the worker has noted its connections. Setting the clock back and forth causes further flushes.
        hours = itertools.cycle(range(1, 23))

        def is_written():
            calendar.go_to(1, next(hours))
            return calendar.days(server) == dict.fromkeys(names, 1) | {"gone": 0}
        eventually(is_written, lambda: f"the open connections count: {calendar.days(server)}")


def test_a_failed_write_is_repeated_and_covers_sessions_in_memory(provider, calendar):
    user = provider.add_user()
    with full_disk(provider.server):
        provider.sign_in(user)
        failed = count_writes(provider.server, provider.admin, "failed")
        calendar.go_to(0, 3)
        eventually(lambda: count_writes(provider.server, provider.admin, "failed") > failed, "the flush fails")
    assert not calendar.days(provider.server)
    calendar.go_to(0, 3, 2)
    calendar.await_days(provider.server, {user.login: 0})


@pytest.mark.long
def test_a_clock_that_goes_back_changes_only_the_dates_of_the_users_who_return(provider, calendar):
    leaver, witness = provider.add_user(), provider.add_user()
    calendar.go_to(900)
    provider.sign_in(leaver)
    assert provider.basic(witness, witness.password).status == 200
    calendar.go_to(900, 3)
    calendar.await_days(provider.server, {leaver.login: 900, witness.login: 900})
    hours = itertools.cycle(range(1, 23))

    def is_corrected():
        calendar.go_to(0, next(hours))
        assert provider.basic(witness, witness.password).status == 200
        return calendar.days(provider.server)[witness.login] == 0

    eventually(is_corrected, "the correction")
    assert calendar.days(provider.server)[leaver.login] == 900


@pytest.mark.long
def test_a_restore_keeps_the_days_of_its_backup(start, provider, calendar, home, tmp_path):
    user = provider.add_user()
    provider.sign_in(user)
    (tmp_path / "backup").write_bytes(provider.request("GET", "/v1/backup", token=provider.admin).body)
    restore(home, tmp_path / "backup", tmp_path / "restored")
    assert calendar.days(start(data=tmp_path / "restored", env=calendar.env)) == {user.login: 0}
