"""Sign-up links on a private server, over HTTP and with `herald signup`. tests/unit/store/signups.c covers times and limits."""

import contextlib
import json
import sqlite3
from concurrent.futures import ThreadPoolExecutor
from uuid import uuid4

import pytest
from herald_harness import eventually, new_name, new_secret
from herald_harness.accounts import browser
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, url
from herald_harness.directory import OPTIONS, Directory, Ldap, user_dn
from herald_harness.http import Http
from herald_harness.mail_requests import reset
from herald_harness.mail_server import MailServer
from herald_harness.openid import SAME_ORIGIN, Provider, User
from herald_harness.places import WallClock
from herald_harness.receiver import Receiver
from herald_harness.server import Server
from herald_harness.signups import PASSWORD, REQUESTS, Link, members, waiting


@pytest.fixture(scope="module")
def site(tmp_path_factory, access):
    server = Server(tmp_path_factory.mktemp("signup") / "data", registers_per_minute=1, password_min=10)
    site = Provider(server)
    site.chief = site.add_admin()
    yield site
    server.finish()


def herald(site, home, *words, status=DONE):
    result = herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=site.admin)
    assert result.returncode == status, result.stderr
    return result


def as_user(user):
    return {"user": (user.login, user.password)}


@pytest.mark.quick
def test_thirty_users_behind_one_address_join_a_group_and_the_next_is_told_why_not(site):
    group, logins = site.add_group(), sorted(new_name() for _ in range(30))
    link = Link(site, groups=[group["uuid"]], uses=30)
    offer = {"needs_approval": False, "groups": [{"uuid": group["uuid"], "name": group["name"]}], "password_min": 10}

    def join(login):
        assert link.check().json == offer
        assert link.use(login).status == 201
        return site.is_signed_in(site.sign_in(User("", login, PASSWORD)))
    with ThreadPoolExecutor(30) as pool:
        assert all(pool.map(join, logins))
    assert members(site, group) == logins
    assert link.refusal() == link.listed()["state"] == "used_up"
    assert site.request("POST", "/v1/identities", {"login": new_name()}).status == 401
    site.server.wait_log(f"event=account_made .* via=signup signup={link.id}", count=30)
    assert site.server.count_log(f"event=signup_made .* signup={link.id} uses=30 approve=default groups={group['uuid']}")
    assert link.secret not in site.server.log_text() + str(link.listed())
    assert not any(link.secret.encode() in file.read_bytes() for file in site.server.directory.glob("state.db*"))


def test_a_refused_sign_up_spends_nothing_and_a_link_grants_only_an_ordinary_account(site):
    link, headers = Link(site), SAME_ORIGIN | {"Cookie": site.sign_in(site.chief)}
    for field, value in [("admin", True), ("email_verified", True), ("uuid", str(uuid4())), ("bot", True), ("first_name", "A"),
                         ("password_hash", "x"), ("password", None), ("password", "short"), ("email", "nowhere"),
                         ("login", "Admin"), ("login", "root"), ("login", "administrator"), ("login", "\u0430dmin")]:
        response = link.use(headers=headers, **{field: value})
        assert (response.status, response.json["field"]) == (422, field), response
    assert link.use(site.chief.login.upper()).code == "login_taken"
    account = link.use(headers=headers, name="Ann Lee", email="ann@example.org").json
    assert account["name"] == "Ann Lee" and not account.get("admin") and not account.get("email_verified")
    assert link.refusal() == "used_up"


@pytest.mark.parametrize("approve, status", [(False, 201), (True, 202)])
def test_a_repeated_sign_up_spends_nothing(site, approve, status):
    link, login, key = Link(site, uses=2, approve=approve), new_name(), {"Idempotency-Key": str(uuid4())}
    first = link.use(login, headers=key)
    assert link.use(login).json == link.use(site.chief.login).json
    assert link.use().status == first.status == status
    again = link.use(login, headers=key)
    assert (again.status, again.json, again.header("idempotency-replayed")) == (status, first.json, "true")
    assert Link(site).use(login, headers=key).code == "idempotency_key_reused"


def test_invalid_terms_are_refused(site):
    for field, value in [("uses", 0), ("uses", 10001), ("uses", "3"), ("uses", 1.5), ("expires", "7"), ("expires", "366d"),
                         ("expires", "0s"), ("approve", "no"), ("groups", "a"), ("groups", [1]), ("groups", [str(uuid4())] * 21)]:
        response = site.request("POST", "/v1/signups", {field: value}, token=site.admin)
        assert (response.status, response.json["field"]) == (422, field), response
    assert site.request("POST", "/v1/signups", {"groups": [str(uuid4())]}, token=site.admin).code == "group_absent"


def test_only_admins_manage_links_and_creating_needs_a_recent_sign_in(site):
    link, user = Link(site, approve=True), site.add_user()
    request = f"{REQUESTS}/{link.use().json['id']}"
    scoped = site.control("scoped_token_add", label="metrics", scopes=["metrics"])["token"]
    for call in [("GET", "/v1/signups"), ("POST", "/v1/signups", {}), ("DELETE", f"/v1/signups/{link.id}"), ("GET", REQUESTS),
                 ("POST", request), ("DELETE", request)]:
        assert [site.request(*call, **who).status for who in ({}, as_user(user), {"token": scoped})] == [401, 403, 403]
    with Http(site.server) as http:
        old, recent = (browser(http, site.server, as_user(site.add_admin())["user"], minutes) for minutes in (11, 0))
    assert site.request("POST", "/v1/signups", {}, headers=old).code == "credentials_missing"
    assert Link(site, {"headers": recent}).created["qr_code"][0].startswith("11111110")
    key = str(uuid4())
    first, again = (site.request("POST", request, headers=old, Idempotency_Key=key) for _ in range(2))
    assert (first.status, again.status, again.json) == (201, 201, first.json)
    assert site.request("POST", request, headers=old).code == "signup_request_absent"


def test_unknown_secrets_are_throttled_and_a_valid_link_still_works(start):
    site = Provider(start())
    link, wrong = Link(site), Link(site)
    wrong.secret = wrong.secret[:-1]
    assert {wrong.refusal() for _ in range(10)} == {"unknown"}
    assert wrong.use().status == 429 and int(wrong.check().header("retry-after")) > 0
    assert link.use().status == 201
    site.server.wait_log(msg="account created")
    assert site.server.count_log("event=signup_refused") == 20


def test_a_link_tests_a_limited_number_of_logins_and_successes_do_not_count(site):
    link, login = Link(site, uses=2), new_name()
    assert link.use(login).status == 201
    with Http(site.server) as http:
        body = {"login": login, "password": PASSWORD, "signup": link.secret}
        assert {http.request("POST", "/v1/identities", body).status for _ in range(200)} == {409}
    assert [link.use(login).status, link.use().status, Link(site).use().status] == [429, 429, 201]
    site.manage("DELETE", f"/v1/signups/{link.id}")
    assert link.refusal() == "deleted"


@pytest.mark.long
def test_thirty_users_sign_up_and_sign_in_at_once_with_real_hashes_and_the_default_limits(start):
    site = Provider(start(real_hashing=True, registers_per_minute=1, login_failures=5, hash_queue=4096))
    link = Link(site, uses=30)
    with ThreadPoolExecutor(30) as pool:
        assert all(pool.map(lambda _: site.is_signed_in(site.sign_in(User("", link.use().json["login"], PASSWORD))), range(30)))


@pytest.mark.open
def test_a_rename_gives_no_login_that_the_link_refuses(start):
    def rename(user, login):
        return site.request("PATCH", f"/v1/identities/{user.uuid}", {"login": login}, **as_user(user)).status
    site = Provider(start())
    uuid = Link(site).use("ann").json["uuid"]
    assert [rename(User(uuid, "ann", PASSWORD), login) for login in ("Admin", "\uff41dmin", "anna")] == [422, 422, 200]
    site.manage("PATCH", f"/v1/identities/{uuid}", {"login": "support"})
    user = User(uuid, "support", PASSWORD)
    assert [rename(user, "support"), rename(user, "root"), rename(site.add_user(), "root")] == [200, 422, 200]
    site.add_app()
    assert rename(user, "bob") == 403


def test_a_rejected_request_leaves_no_personal_data_in_the_database(site):
    def is_stored():
        with contextlib.closing(sqlite3.connect(f"file:{site.server.directory / 'state.db'}?mode=ro", uri=True)) as database:
            tables = database.execute("SELECT name FROM sqlite_master WHERE type = 'table' AND rootpage > 0").fetchall()
            return any(word in str(database.execute(f'SELECT * FROM "{table}"').fetchall()) for table, in tables)
    word = new_name()
    request = Link(site, approve=True).use(word, name=word, email=f"{word}@example.org").json
    assert is_stored()
    site.manage("DELETE", f"{REQUESTS}/{request['id']}")
    assert not is_stored()


def test_a_link_ends_with_its_admin_or_token_and_stays_ended(site):
    def change(user, **fields):
        assert site.request("PATCH", f"/v1/identities/{user.uuid}", fields, **as_user(site.chief)).status == 200
    spared = Link(site, as_user(site.chief)), Link(site)
    for end in [lambda user: (change(user, admin=False), change(user, admin=True)),
                lambda user: (change(user, disabled=True), change(user, disabled=False)),
                lambda user: change(user, password=new_secret()),
                lambda user: site.request("DELETE", f"/v1/identities/{user.uuid}", **as_user(site.chief))]:
        admin = site.add_admin()
        link = Link(site, as_user(admin))
        change(admin, login=new_name())
        assert link.check().status == 200
        end(admin)
        assert link.refusal() == link.listed()["state"] == "ended"
    token = site.control("token_add", label="leaver")
    link = Link(site, {"token": token["token"]})
    site.control("token_revoke", id=token["id"])
    assert link.refusal() == "ended" and all(other.check().status == 200 for other in spared)


def test_a_link_expires(site):
    link = Link(site, expires="1ms")
    eventually(lambda: link.listed()["state"] == "expired", "the link expires")
    assert link.refusal() == "expired"


def test_a_restore_ends_links_and_keeps_requests(site, start, home, tmp_path):
    link = Link(site, approve=True, uses=2)
    request = link.use().json
    herald(site, home, "backup", home / "backup")
    assert herald_run(home, "restore", home / "backup", "--data", tmp_path / "restored").returncode == DONE
    link.site = site.at(start(data=tmp_path / "restored"))
    assert link.refusal() == "ended"
    link.site.manage("POST", f"{REQUESTS}/{request['id']}")
    link.site.sign_in(User("", request["login"], PASSWORD))


def test_a_waiting_request_opens_nothing_and_only_admins_see_it(start, home, tmp_path):
    smtp, receiver, address = start.keep(MailServer(tmp_path)), start.keep(Receiver()), "https://id.example.org"
    site = Provider(start(address=address, **OPTIONS, **smtp.options()), address)
    chief, member = site.add_admin(), site.add_user()
    group, user = site.add_group(member), User("", "applicant", PASSWORD)
    link = Link(site, groups=[group["uuid"]], uses=2)
    assert link.created["url"].startswith(f"{address}/#signup=") and not link.created["needs_approval"]
    app, reader = site.add_app(), Directory(site.server).add_app("wiki", everyone=True)
    site.manage("POST", "/v1/webhooks", {"name": "accounts", "url": receiver.url(), "accounts": True})
    feed = start.keep(Http(site.server))
    assert feed.follow(0, Authorization=f"Bearer {site.admin}").status == 200

    def access():
        marker, events = site.add_user().login, ""
        while marker not in events:
            events += str(event := feed.event())
            assert event
        eventually(lambda: marker in str(receiver.requests), "the webhook is up to date")
        herald(site, home, "mirror", home / "mirror", "--once")
        with contextlib.closing(Ldap(site.server)) as ldap:
            assert ldap.bind(*reader) == 0
            shown = {"feed": events, "webhook": receiver.requests, "directory": ldap.search().entries,
                     "users": site.manage("GET", "/v1/identities"), "members": members(site, group),
                     "mirror": [file.read_bytes() for file in (home / "mirror").rglob("*") if file.is_file()]}
            binds = ldap.bind(user_dn(user.login), PASSWORD) == 0
        session = site.request("POST", "/v1/sessions", {"login": user.login, "password": PASSWORD})
        cookie = (session.header("set-cookie") or "").split(";")[0]
        return {place: user.login in str(value) for place, value in shown.items()} | {
            "bind": binds, "session": session.status == 201, "tcp": site.server.lets_in(user.login, PASSWORD),
            "basic": site.request("GET", "/v1/read", **as_user(user)).status == 200,
            "openid": site.authorize(app, cookie).header("location").startswith(app.redirect),
            "reset": reset(site, user.login)[1] != reset(site, "nobody")[1],
            "link": site.request("POST", f"/v1/identities/{request['id']}/links", token=site.admin).status == 201}

    def count_for(viewer):
        session = site.request("GET", "/v1/sessions/self", Cookie=site.sign_in(viewer))
        return session.json.get("signup_requests")

    assert link.check().json["needs_approval"]
    request = link.use(user.login, email="applicant@example.org").json
    assert [place for place, opens in access().items() if opens] == []
    assert (waiting(site), count_for(chief), count_for(member)) == ([user.login], 1, None)
    site.manage("POST", f"{REQUESTS}/{request['id']}")
    assert [place for place, opens in access().items() if not opens] == []
    assert (waiting(site), count_for(chief)) == ([], None)

    imported = site.manage("POST", "/v1/import?file=users.csv&update=true", b"login,groups\napplicant,staff\n")
    assert imported["updated"] == 0 and "rename or delete it" in str(imported)
    assert user.login not in str(site.manage("GET", "/v1/privacy")["self_registered"])
    added = site.control("app_add", body={"name": new_name("wiki"), "directory": True, "groups": [group["name"]]})
    assert "1 invited user, applicant," in str(added["warnings"]) and "self-registered" not in str(added["warnings"])
    site.manage("POST", f"/v1/identities/{request['id']}/erasure")
    assert "reserved" in link.use(user.login).json["detail"] and link.use("a@example.org").code == "forbidden"


def test_the_command_manages_links_and_requests(site, home):
    kept, deleted = site.add_group(), site.add_group()
    link = Link(site)
    printed = herald(site, home, "signup", "add", "--group", kept["name"], "--group", deleted["name"], "--uses", "4",
                     "--expires", "2h", "--approve", "yes")
    assert "it works for 4 users (--uses)" in printed.stderr
    address, link.secret = printed.stdout.strip().split("/#signup=")
    assert address == url(site.server)
    taken, approved, rejected = (link.use(name="Ann Lee").json for _ in range(3))
    site.add_user(taken["login"])
    site.manage("DELETE", f"/v1/groups/{deleted['uuid']}")
    row = herald(site, home, "signup", "list").stdout.splitlines()[-1]
    assert "  active  used 3 of 4  " in row and row.endswith(f"  needs approval  groups: {kept['name']}")
    link.id = row.split()[0]
    herald(site, home, "signup", "delete", link.id)
    assert link.refusal() == "deleted" and link.listed() is None
    assert "no sign-up link" in herald(site, home, "signup", "delete", link.id, status=REFUSED).stderr

    rows = herald(site, home, "signup", "requests").stdout.splitlines()
    assert f"{taken['id']}  {taken['login']}  Ann Lee  groups: {kept['name']}" in rows
    result = herald(site, home, "signup", "approve", taken["id"], approved["id"], status=REFUSED)
    assert result.stdout == f"approved {approved['id']}\n" and taken["id"] in result.stderr and "taken" in result.stderr
    assert json.loads(herald(site, home, "signup", "reject", rejected["id"], "--json").stdout) == {"rejected": rejected["id"]}
    assert members(site, kept) == [approved["login"]] and waiting(site)[-1] == taken["login"]
    for event, subject in ("requested", taken["login"]), ("rejected", rejected["login"]), ("deleted", link.id):
        site.server.wait_log(f"event=signup_{event} .*{subject}")

    assert "does not exist" in herald(site, home, "signup", "add", "--group", deleted["name"], status=REFUSED).stderr
    for words in "add --uses 0", "add --expires 7", "add --approve maybe", "list --uses 2", f"delete {printed}":
        assert link.secret not in herald(site, home, "signup", *words.split(), status=USAGE).stderr


def test_requests_are_approved_and_rejected_by_login(site, home):
    link = Link(site, approve=True, uses=3)
    approved, rejected = link.use().json, link.use().json
    assert link.use(rejected["id"]).status == 202
    result = herald(site, home, "signup", "approve", "nobody", approved["login"].upper(), "--json", status=REFUSED)
    assert json.loads(result.stdout) == {"approved": approved["id"]} and "has the login nobody" in result.stderr
    site.sign_in(User("", approved["login"], PASSWORD))
    assert herald(site, home, "signup", "reject", rejected["login"]).stdout == f"rejected {rejected['login']}\n"
    herald(site, home, "signup", "approve", rejected["id"], status=REFUSED)  # A login that imitates an ID does not match.
    assert rejected["login"] not in waiting(site) and rejected["id"] in waiting(site)
    assert link.secret not in herald(site, home, "signup", "approve", link.created["url"], status=USAGE).stderr


def test_the_lists_have_pages(site):
    for _ in range(2):
        Link(site, approve=True).use()
    for path, field in ("/v1/signups", "signups"), (REQUESTS, "requests"):
        first = site.manage("GET", f"{path}?limit=1")
        second = site.manage("GET", f"{path}?limit=1&after={first['next']}")
        assert first[field] + second[field] == site.manage("GET", f"{path}?limit=2")[field]


def test_a_clock_that_is_a_year_ahead_expires_no_request(start, tmp_path):
    clock = WallClock(tmp_path)
    site = Provider(start(env=clock.env))
    assert Link(site, approve=True).use("nina").status == 202
    clock.jump(365 * 86400)
    assert waiting(site) == ["nina"]
    site.sign_in(site.add_user())
    assert waiting(site) == ["nina"]
