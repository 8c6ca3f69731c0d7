"""A guest signs in to an application, a protected site, LDAP or a Linux host only through a group."""

import json

import pytest
from herald_harness import forward, new_name
from herald_harness.clock import eventually
from herald_harness.command import herald_run
from herald_harness.directory import OPTIONS, PEOPLE, Ldap, group_dn, user_dn
from herald_harness.factors import ADDRESS, Site
from herald_harness.logouts import LogoutReceiver
from herald_harness.openid import error_of
from herald_harness.site_files import Site as SiteFiles
from herald_harness.site_files import secret
from herald_harness.sse import Reader
from herald_harness.ssh_keys import new_key
from herald_harness.unix import UNIX, add_unix, unix_dn

COMPARE_TRUE, INVALID_CREDENTIALS, NO_ACCESS = 6, 49, 50


class Company(Site):
    """Ann is a full user, and Carl and Dora are guests. All are in `atlas`, and only Carl is in `contractors`."""

    def __init__(self, start):
        super().__init__(start(address=ADDRESS, **OPTIONS), ADDRESS)
        self.keep = start.keep
        self.users = self.add_user("ann"), self.add_user("carl", guest=True), self.add_user("dora", guest=True)
        self.ann, self.carl, self.dora = self.users
        self.atlas, self.contractors = self.add_group(*self.users), self.add_group(self.carl)
        self.both = {"everyone": True, "groups": [self.contractors["name"]]}

    def ldap(self, *credentials):
        connection = self.keep(Ldap(self.server))
        assert not credentials or connection.bind(*credentials) == 0
        return connection

    def ldap_application(self, name, **settings):
        app = self.control("app_add", body={"name": name} | settings)
        return self.ldap(app["bind_dn"], app["client_secret"])

    def authorizes(self, app, cookie):
        return "code=" in self.authorize(app, cookie).header("location")

    def admitted(self, app):
        return [user["login"] for user in self.manage("GET", f"/v1/identities?app={app.name}")["identities"]]

    def warnings(self, app):
        return " ".join(self.manage("GET", f"/v1/apps/{app.name}")["warnings"])

    def is_active(self, app, tokens):
        return self.post("/oauth/introspect", app, token=tokens["access_token"]).json["active"]


@pytest.fixture
def site(start):
    return Company(start)


def test_openid_connect_admits_a_guest_only_through_a_group(site):
    wiki, git = site.add_app(url="https://wiki.example/"), site.add_app(url="https://git.example/", **site.both)
    cookies = [site.sign_in(user) for user in site.users]
    assert [site.authorizes(wiki, cookie) for cookie in cookies] == [True, False, False]
    assert [site.authorizes(git, cookie) for cookie in cookies] == [True, True, False]
    assert [site.admitted(app) for app in (wiki, git)] == [["ann"], ["ann", "carl"]]
    assert "1 user who can sign in has no" in site.warnings(wiki) and "2 users who can sign in have no" in site.warnings(git)
    for user, cookie, apps in zip(site.users, cookies, ([wiki, git], [git], [])):
        listed = site.send(cookie, "GET", f"/v1/identities/{user.uuid}/apps").json["apps"]
        assert {app["display_name"] for app in listed} == {app.name for app in apps}

    tokens, code = site.tokens(git, cookies[1], scope="openid offline_access"), site.code(git, cookies[1])
    tokens = site.refresh(git, tokens).json
    assert site.userinfo(tokens).json["sub"] == site.carl.uuid and site.is_active(git, tokens)
    site.change_app(git, groups=[])
    assert not site.accepts(tokens) and not site.is_active(git, tokens)
    assert error_of(site.refresh(git, tokens)) == error_of(site.redeem(git, code)) == "invalid_grant"


def test_a_protected_site_admits_a_guest_only_through_a_group(site):
    tv = forward.Site(site, app_passwords=True, **site.both)
    cookies = {user.login: tv.enter(site.sign_in(user)) for user in (site.ann, site.carl)}
    basic = {user.login: forward.basic(user.login, forward.add_password(site, user, tv.name)["password"])
             for user in (site.ann, site.carl)}
    assert "code=" not in tv.authorize(tv.navigate(), site.sign_in(site.dora)).header("location")

    def check(login):
        return tv.admits_on_every_worker(cookies[login]), {tv.check(headers=basic[login]).status for _ in range(4)}

    assert check("ann") == check("carl") == (True, {200})
    site.change_user(site.ann, guest=True)
    site.manage("DELETE", f"/v1/groups/{site.contractors['uuid']}/members/{site.carl.uuid}")
    assert check("ann") == check("carl") == (False, {403})


def test_ldap_shows_and_binds_a_guest_only_through_a_group(site):
    def seen(client):
        names = client.search("(uid=*)", base=PEOPLE).names
        (_, group), = client.search(base=group_dn(site.atlas["name"]), scope="base").entries
        assert group.get("member", []) == [user_dn(name) for name in names]
        assert client.search(f"(memberOf={group_dn(site.atlas['name'])})").names == names
        for login in "ann", "carl", "dora":
            for query in f"(uid={login})", f"(uid=*{login[1:]})", f"(member={user_dn(login)})":
                assert bool(client.search(query).entries) == (login in names), query
            for compared in (user_dn(login), "uid", login), (group_dn(site.atlas["name"]), "member", user_dn(login)):
                assert (client.compare(*compared) == COMPARE_TRUE) == (login in names), compared
        return names

    def binds():
        return [site.ldap().bind(user_dn(user.login), user.password) for user in site.users]

    wiki = site.ldap_application("wiki", directory=True, everyone=True)
    assert binds() == [0, INVALID_CREDENTIALS, INVALID_CREDENTIALS]
    git = site.ldap_application("git", directory=True, **site.both)
    assert (seen(wiki), seen(git), binds()) == (["ann"], ["ann", "carl"], [0, 0, INVALID_CREDENTIALS])
    carl, ann = (site.ldap(user_dn(user.login), user.password) for user in (site.carl, site.ann))
    assert seen(carl) == ["carl"]
    site.change_user(site.ann, guest=True)
    site.change_user(site.dora, guest=False)
    assert (seen(wiki), seen(git), binds()) == (["dora"], ["carl", "dora"], [INVALID_CREDENTIALS, 0, 0])
    assert ann.search().code == NO_ACCESS


def test_a_linux_host_finds_a_guest_only_through_a_group(site):
    def seen(host):
        names = host.search("(objectClass=posixAccount)", base=UNIX).names
        (_, group), = host.search("(cn=atlas)", base=UNIX).entries
        assert group.get("memberUid", []) == host.search("(sshPublicKey=*)", base=UNIX).names == names
        for login in "ann", "carl", "dora":
            assert bool(host.search(f"(|(cn={login})(memberUid={login}))", base=UNIX).entries) == (login in names)
        return names

    for user in site.users:
        add_unix(site, user=user.uuid)
        site.add(user, site.sign_in(user), "ssh_key", key=new_key())
    add_unix(site, group=site.atlas["uuid"], name="atlas")
    desks = site.ldap_application("desks", unix=True, everyone=True)
    builders = site.ldap_application("ci", unix=True, **site.both)
    assert (seen(desks), seen(builders)) == (["ann"], ["ann", "carl"])
    assert [site.ldap().bind(unix_dn(user.login), user.password) for user in site.users] == [0, 0, INVALID_CREDENTIALS]
    site.change_user(site.ann, guest=True)
    assert (seen(desks), seen(builders)) == ([], ["carl"])


@pytest.mark.parametrize("guest", [True, pytest.param(False, marks=pytest.mark.long)])
def test_a_conversion_ends_grants_and_connections_and_sends_logouts(site, guest):
    user = site.dora if not guest else site.ann
    with LogoutReceiver(site) as receiver:
        site.change_app(receiver.app, everyone=True, groups=[site.atlas["name"]])
        cookie = site.sign_in(user)
        tokens = site.tokens(receiver.app, cookie, scope="openid offline_access")
        password = site.add(user, cookie, "app_password", label="phone")["password"]
        stream = site.keep(Reader(site.server, f"?to={site.atlas['name']}", **forward.basic(user.login, password)).begun())
        site.change_user(user, guest=guest)
        assert list(receiver.await_sessions().values()) == [user.uuid]
        assert not site.accepts(tokens) and error_of(site.refresh(receiver.app, tokens)) == "invalid_grant"
        assert not site.is_signed_in(cookie)
        eventually(lambda: stream.event() is None, "the stream ends")
        assert site.basic(user, password).status == 200 and site.accepts(site.tokens(receiver.app, site.sign_in(user)))


@pytest.mark.parametrize("loss", ["application", pytest.param("group", marks=pytest.mark.long)])
def test_a_guest_whose_group_no_longer_counts_is_logged_out_of_an_application_for_everyone(site, loss):
    with LogoutReceiver(site) as receiver:
        site.change_app(receiver.app, **site.both)
        for user in site.ann, site.carl:
            site.tokens(receiver.app, site.sign_in(user))
        if loss == "group":
            site.manage("DELETE", f"/v1/groups/{site.contractors['uuid']}")
        else:
            site.change_app(receiver.app, groups=[])
        assert list(receiver.await_sessions().values()) == [site.carl.uuid]


def test_an_application_cannot_act_as_a_guest(site, home):
    refused = herald_run(home, "app", "add", "robot", "--account", "carl", "--data", site.server.directory)
    assert refused.returncode == 1 and "cannot act as a guest" in refused.stderr
    app = site.add_app(account="ann", stream=True)
    token = site.client_token(app).json["access_token"]
    site.change_user(site.ann, guest=True)
    assert site.request("GET", "/v1/read", token=token).status == 401
    assert error_of(site.client_token(app)) == "unauthorized_client" and "has become a guest" in site.warnings(app)
    assert not site.authorizes(app, site.sign_in(site.ann)) and site.admitted(app) == []


def test_a_token_that_acts_for_a_guest_has_only_the_rooms_of_the_guest(site):
    backend = site.control("scoped_token_add", label="shop", scopes=["act-as"], act_for_everyone=True)["token"]
    own, other = (site.manage("POST", "/v1/rooms", {"name": new_name()})["uuid"] for _ in range(2))
    site.manage("PUT", f"/v1/rooms/{own}/members/{site.dora.uuid}", {})
    page = site.request("POST", f"/v1/identities/{site.dora.uuid}/tokens", token=backend).json["access_token"]
    for token, author in (backend, "as=dora&"), (page, ""):
        for room in f"to={own}", f"to={site.atlas['name']}", f"to={other}", f"to={site.contractors['name']}", "to=@general", "":
            response = site.request("POST", f"/v1/activities?{author}{room}".rstrip("&?"), {"text": "hello"}, token=token)
            assert (response.status == 202) == (room in (f"to={own}", f"to={site.atlas['name']}")), (author, room, response)
    for room, status in (own, 200), (other, 404), ("@general", 404):
        assert site.request("GET", f"/v1/messages?to={room}", token=page).status == status
    assert site.request("PUT", f"/v1/rooms/{other}/members/{site.dora.uuid}", token=page).status == 403


def test_only_a_request_with_both_fields_combines_everyone_with_groups(site):
    everyone, groups = {"everyone": True}, {"groups": [site.atlas["name"]]}
    chief = site.add_admin()
    for before, change in (everyone, groups), (groups | {"everyone": False}, everyone), (site.both, groups):
        app = site.add_app(**before)
        refused = site.request("PATCH", f"/v1/apps/{app.name}", change, user=chief.basic)
        assert (refused.status, refused.json.get("field")) == (422, "everyone"), (before, change)
        site.change_app(app, **everyone, **groups)
        site.change_app(app, display_name="Git")
        assert site.admitted(app) == ["ann", "carl", "dora", chief.login]


@pytest.mark.long
def test_an_ldap_application_for_everyone_is_warned_that_guests_can_bind(site):
    wiki = site.add_app(directory=True)
    assert "if it binds directly, it also accepts the guests" in site.warnings(wiki)
    for guest in site.carl, site.dora:
        site.change_user(guest, disabled=True)
    assert "binds directly" not in site.warnings(wiki)


@pytest.mark.long
def test_the_command_and_a_site_file_combine_everyone_with_groups(site, home):
    def herald(*words):
        done = herald_run(home, "app", *words, "--data", site.server.directory)
        assert done.returncode == 0, done
        return done

    settings = "--everyone", "--redirect", "https://git.example/cb"
    herald("add", "git", *settings)
    refused = herald_run(home, "app", "modify", "git", "--group", site.contractors["name"], "--data", site.server.directory)
    assert refused.returncode == 1 and "--unset everyone" in refused.stderr
    herald("modify", "git", "--everyone", "--group", site.contractors["name"])
    SiteFiles(site.server, home).apply({"apps": {"ci": {"everyone": True, "group": site.contractors["name"],
                                                        "redirect": "https://ci.example/cb", "client-secret": secret("ci")}}})
    for name in "git", "ci":
        shown = json.loads(herald("show", name, "--json").stdout)
        assert {field: shown[field] for field in site.both} == site.both
    deleted = herald_run(home, "group", "delete", site.contractors["name"], "--yes", "--data", site.server.directory)
    assert deleted.returncode == 0 and "locks out all users" not in deleted.stderr


@pytest.mark.long
def test_disabling_a_guest_reports_the_applications_for_everyone_only_after_a_time_as_a_full_user(site, home):
    wiki, git = site.add_app(), site.add_app(**site.both)
    site.change_user(site.ann, guest=True)
    for login, apps in ("carl", [git]), ("dora", []), ("ann", [wiki, git]):
        done = herald_run(home, "user", "disable", login, "--data", site.server.directory)
        assert [app for app in (wiki, git) if app.name in done.stdout + done.stderr] == apps, done
