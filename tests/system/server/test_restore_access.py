"""A restore brings data back, but no access that has ended since the backup."""

import contextlib
import json
import os
import random
import re

import pytest
from herald_harness import forward, new_name, new_secret
from herald_harness.access_ends import ENDS, HARMLESS, read_access_table
from herald_harness.directory import ldap_port
from herald_harness.factors import credentials_of
from herald_harness.receiver import Receiver
from herald_harness.restoring import Restorable
from herald_harness.ssh_keys import new_key
from herald_harness.unix import add_unix
from herald_harness.upstream import MockProvider
from herald_harness.ways_in import WaysIn


@pytest.fixture
def site(home, tmp_path):
    with MockProvider() as upstream:
        site = Restorable(home, tmp_path / "data", upstream)
        yield site
        site.server.finish()


def post(site, author, room, text):
    response = site.request("POST", f"/v1/activities?{room}", {"text": text}, user=author.basic)
    assert response.status == 202, response
    return response.json["id"]


def texts(site, reader, room):
    response = site.request("GET", f"/v1/messages?{room}", user=reader.basic)
    return [message["activity"]["text"] for message in response.json["messages"][::-1]] if response.status == 200 else None


def add_room(site, creator, *members, **fields):
    room = site.request("POST", "/v1/rooms", {"name": new_name()} | fields, user=creator.basic).json
    for member in members:
        site.manage("PUT", f"/v1/rooms/{room['uuid']}/members/{member.uuid}", {})
    return room


def signs_in_again(site, ways):
    """Returns which applications admit a new session that has only the password of the backup's time."""
    session = site.session(ways.user)
    cookie = session.header("set-cookie").split(";")[0] if session.status == 201 else None
    started = ways.protected.navigate()
    locations = {column: site.authorize(app, cookie).header("location") for column, app in ways.apps.items()}
    locations["Protected site"] = ways.protected.authorize(started, cookie).header("location") if started.status < 400 else None
    return {(column, "new sign-in"): "code=" in (location or "") for column, location in locations.items()}


def test_no_way_in_that_the_manual_ends_works_after_a_restore(site):
    assert read_access_table().keys() == ENDS.keys()
    cases = {name: one for row in (*ENDS.values(), HARMLESS) for name, one in row.items()}
    with Receiver() as receiver:
        with contextlib.ExitStack() as cleanup:
            users = {name: WaysIn(site, receiver, cleanup, **one.setup) for name, one in cases.items()}
        backup = site.back_up()
        before = {}
        for name, ways in users.items():
            cases[name].act(site, ways)
            before[name] = ways.probe_requests() | signs_in_again(site, ways)
        site.restore(backup)
        after = {}
        for name, ways in users.items():
            ways.ldap_port = ldap_port(site.server)
            after[name] = ways.probe_requests() | signs_in_again(site, ways)
    assert [(name, way) for name in cases for way, works in after[name].items() if works and not before[name][way]] == []
    lasting = {way for way in after["no event"] if way[0] in ("Password", "LDAP bind", "Linux host") or way[1] == "new sign-in"}
    for name in "no event", "sign out", "revoke all sessions", "revoke the grants":
        assert {way for way, works in after[name].items() if works} == lasting, name


def test_revoked_credentials_stay_revoked_and_new_ones_are_not_copied(site):
    owner, loser, guarded, mailer = (site.add_user(email=f"{new_name()}@example.org", email_verified=True) for _ in range(4))
    authenticator = site.enrol(owner)
    kept, revoked = (site.add(owner, authenticator.cookie, "app_password", label=label) for label in ("kept", "revoked"))
    key = site.add(owner, authenticator.cookie, "ssh_key", key=new_key())
    passkeys = [site.add_passkey(owner, authenticator.cookie) for _ in range(2)]
    site.enrol(loser)
    tv = forward.Site(site, app_passwords=True)
    tv_password = site.add(owner, authenticator.cookie, "app_password", label="tv", app=tv.name)["password"]
    token = site.control("token_add", label="leaked")
    app = site.add_app(account=site.add_user().login)
    hook = site.manage("POST", "/v1/webhooks", {"name": "ci", "to": "@general", "as": site.add_user(bot=True).login})
    backup = site.back_up()

    used_code = authenticator.recovery_codes.pop()
    assert site.session(owner, code=used_code).status == 201
    passkey_id = next(one["id"] for one in site.manage("GET", credentials_of(owner))["credentials"] if one["kind"] == "passkey")
    for credential in revoked["id"], key["id"], passkey_id:
        site.manage("DELETE", f"{credentials_of(owner)}/{credential}")
    new_password = site.add(owner, authenticator.cookie, "app_password", label="intruder")["password"]
    site.manage("DELETE", credentials_of(loser))
    site.enrol(guarded)
    site.change_user(mailer, email="intruder@example.org", email_verified=True, password=(replacement := new_secret()))
    site.control("app_delete", name=tv.name)
    site.herald("admin", "token", "revoke", token["id"])
    new_token = site.control("token_add", label="intruder")["token"]
    new_client_secret = site.control("app_secret", name=app.name)["client_secret"]
    site.manage("DELETE", "/v1/webhooks/ci")
    listing = site.restore(backup).stdout

    assert site.session(owner, code=used_code).status == 401
    assert site.session(owner, code=authenticator.recovery_codes.pop()).status == 201
    assert [site.basic(owner, one).status for one in (kept["password"], revoked["password"], new_password)] == [200, 401, 401]
    assert [site.use_passkey(passkey).status for passkey in passkeys] == [401, 201]
    assert "ssh_key" not in site.kinds(owner) and site.kinds(loser) == site.kinds(guarded) == []
    for user in loser, guarded, mailer:
        assert site.session(user).status == 401 and f"user link {user.login} " in listing
    assert ["email_verified" in site.manage("GET", f"/v1/identities/{user.uuid}") for user in (loser, guarded)] == [True, False]
    assert site.basic(mailer, replacement).status == 401 and not site.manage("GET", f"/v1/identities/{mailer.uuid}").get("email")
    assert [site.request("GET", "/v1/webhooks", token=one).status for one in (token["token"], new_token)] == [401, 401]
    for secret in app.secret, new_client_secret:
        assert site.request("POST", "/oauth/token", b"grant_type=client_credentials", user=(app.name, secret),
                            headers={"Content-Type": "application/x-www-form-urlencoded"}).status == 401
    assert site.request("POST", "/hooks/" + hook["url"].rpartition("/")[2], {"text": "hello"}).status == 404
    site.undo(listing)
    assert tv.check(headers=forward.basic(owner.login, tv_password)).status == 401
    (secret_file := site.home / "secret").write_text(app.secret)
    secret_file.chmod(0o600)
    assert "was revoked" in site.run("app", "secret", app.name, "--client-secret-file", secret_file).stderr


def test_deleted_rooms_and_messages_return_but_give_no_access_and_an_erased_user_stays_erased(site):
    ann, leaver, erased = (site.add_user() for _ in range(3))
    group, staff = site.add_group(ann, leaver, erased), site.add_group(ann)
    room = add_room(site, ann, private=True)
    app, wiki = site.add_app(groups=[group["name"]]), site.add_app(groups=[staff["name"]])
    site.herald("app", "claim", "add", wiki.name, "role", '"admin"', "--group", group["name"])
    site.herald("admin", "token", "add", "bridge", "--act-for", group["name"])
    add_unix(site, group=group["uuid"])
    for author in ann, leaver, erased:
        post(site, author, f"to={group['name']}", f"by {author.login}")
    post(site, ann, f"to={room['to']}", "in the room")
    message = post(site, ann, f"to={staff['name']}", "deleted alone")
    post(site, ann, f"with={erased.login}", "to the erased user")
    backup = site.back_up()

    site.manage("DELETE", f"/v1/activities/log.rooms/{message}")
    site.manage("DELETE", f"/v1/identities/{leaver.uuid}")
    site.herald("user", "erase", erased.login, "--conversations", "--yes")
    site.manage("DELETE", f"/v1/groups/{group['uuid']}")
    site.manage("DELETE", f"/v1/rooms/{room['uuid']}")
    listing = site.restore(backup).stdout

    assert texts(site, ann, f"to=restored-{group['name']}") == [f"by {ann.login}", f"by {leaver.login}"]
    assert texts(site, ann, f"to={room['to']}") == ["in the room"]
    assert texts(site, ann, f"to={staff['name']}") == ["deleted alone"]
    assert not texts(site, ann, f"with={erased.uuid}")
    assert site.manage("GET", f"/v1/identities/{leaver.uuid}")["disabled"]
    assert site.request("GET", f"/v1/identities/{erased.uuid}", token=site.admin).status == 404
    assert erased.uuid in listing and erased.login not in listing

    def rights():
        cookie = site.sign_in(ann)
        claims = site.userinfo(site.tokens(wiki, cookie, scope="openid groups")).json
        return ["code=" in site.authorize(app, cookie).header("location"), "role" in claims, group["name"] in claims["groups"],
                "bridge" in site.herald("admin", "token", "list").stdout, bool(site.manage("GET", "/v1/unix")["entries"])]

    assert rights() == [False] * 5
    site.undo(listing)
    assert rights() == [True] * 5


def app_settings(site):
    volatile = ("modified_at", "version", "secret_changed_at")
    return [{key: value for key, value in app.items() if key not in volatile} for app in site.manage("GET", "/v1/apps")["apps"]]


def test_each_restriction_stays_and_its_listed_command_undoes_it(site):
    ann, bob, dash = site.add_user(email="ann@example.org", email_verified=True), site.add_admin(), site.add_user("-o'dash")
    one, two = site.add_group(ann, bob, dash), site.add_group(ann)
    room = add_room(site, bob, ann, dash)
    site.herald("group", "promote", one["name"], ann.login, bob.login)
    site.herald("group", "options", one["name"], "--past", "all")
    for user in ann, bob:
        add_unix(site, user=user.uuid)
    site.herald("webhook", "add", "paused", "--to", one["name"], "--as", "robot")
    site.herald("webhook", "add", "deleted", "--to", room["to"], "--as", "robot")
    token = json.loads(site.herald("admin", "token", "add", "my backups", "--scope", "backup,metrics", "--json").stdout)
    site.herald("settings", "set", "herald.session.length", "24h")
    site.herald("app", "add", "wiki", "--redirect", "https://a.example/1", "--redirect", "https://a.example/2", "--everyone",
                "--scope", "email", "--stream", "--all-rooms")
    site.herald("app", "claim", "add", "wiki", "roles", '["admin"]', "--group", one["name"])
    site.herald("app", "claim", "add", "wiki", "level", "--", "-1")
    site.herald("app", "add", "site", "--forward", "https://old.example", "--allow-origin", "https://b.example",
                "--app-passwords", "--group", one["name"], "--group", two["name"])
    site.herald("app", "add", "phone", "--public", "--redirect", "https://c.example/", "--group", two["name"])
    backup, in_backup, apps = site.back_up(), site.access(), app_settings(site)

    site.change_user(ann, email_verified=False, expires_at="2097-07-31")
    site.change_user(dash, disabled=True)
    site.herald("admin", "remove", bob.login)
    site.herald("group", "remove", one["name"], ann.login)
    site.herald("group", "demote", one["name"], bob.login)
    site.herald("group", "mute", one["name"], "--", dash.login)
    site.herald("group", "mute", "@general", ann.login)
    site.herald("group", "options", one["name"], "--past", "joined")
    site.herald("group", "speakers", one["name"], two["name"])
    site.manage("DELETE", f"/v1/rooms/{room['uuid']}/members/{dash.uuid}")
    assert site.request("DELETE", f"/v1/rooms/{room['uuid']}/members/{ann.uuid}", user=ann.basic).status == 204
    site.herald("unix", "delete", ann.login)
    site.herald("unix", "modify", bob.login, "--shell", "/usr/bin/git-shell")
    site.manage("PATCH", "/v1/webhooks/paused", {"paused": True})
    site.herald("webhook", "delete", "deleted")
    site.herald("admin", "token", "revoke", token["id"])
    site.herald("app", "modify", "wiki", "--redirect", "https://a.example/2", "--redirect", "https://intruder.example/",
                "--unset", "everyone", "--group", two["name"], "--second-factor", "--unset", "scope", "--room", one["name"])
    site.herald("app", "claim", "remove", "wiki", "roles", "--group", one["name"])
    site.herald("app", "claim", "remove", "wiki", "level")
    site.herald("app", "modify", "site", "--forward", "https://new.example", "--group", two["name"], "--unset", "app-passwords")
    site.herald("app", "delete", "phone")
    settings = {"herald.direct": "shared", "herald.rooms": "admins", "herald.admin_second_factor": "on", "herald.general": "off"}
    for key, value in (settings | {"herald.history.age": "1d", "herald.name": "later"}).items():
        site.herald("settings", "set", key, value, "--yes")
    site.herald("settings", "delete", "herald.session.length")
    before = site.access()
    listing = site.restore(backup).stdout

    assert site.access() == before & in_backup and len(in_backup - before) >= 19
    assert {key: value.decode() for key, value in site.query("SELECT key, value FROM settings")} == settings
    wiki, protected, phone = app_settings(site)
    assert (wiki["redirect_uris"], wiki["groups"], wiki["second_factor"]) == (["https://a.example/2"], [two["name"]], True)
    assert not (wiki["everyone"] or wiki.get("scopes") or wiki.get("claims")) and len(wiki["rooms"]) == 1
    assert not protected.get("forward") and protected["groups"] == [two["name"]] and phone["groups"] == []
    site.undo(listing)
    assert site.access() == in_backup and app_settings(site) == apps
    assert site.query("SELECT key, value FROM settings") == [("herald.session.length", b"24h")]


def test_a_guest_stays_a_guest_without_the_rooms_and_roles_that_it_has_lost(site):
    converted, returned, deleted = (site.add_user() for _ in range(3))
    boss, guest = site.add_admin(), site.add_user(guest=True)
    group, room = site.add_group(converted, guest), add_room(site, converted, guest)
    add_room(site, returned)
    for name in group["name"], "@general":
        site.herald("group", "promote", name, converted.login)
    backup, in_backup = site.back_up(), site.access()
    site.herald("admin", "remove", boss.login)
    for user in converted, returned, deleted, boss:
        site.change_user(user, guest=True)
    site.change_user(returned, guest=False)
    site.manage("DELETE", f"/v1/rooms/{room['uuid']}/members/{guest.uuid}")
    site.manage("DELETE", f"/v1/groups/{group['uuid']}/members/{guest.uuid}")
    before = site.access()
    site.manage("DELETE", f"/v1/identities/{deleted.uuid}")
    listing = site.restore(backup).stdout

    assert site.access() == before - {("enabled", deleted.login)}
    assert f"user modify {converted.login} --guest no" in listing and listing.count("no longer moderates") == 4
    assert texts(site, guest, f"to={room['to']}") is texts(site, converted, "to=@general") is None
    site.undo(listing)
    assert {right for right, *_ in site.access() ^ in_backup} == {"moderates room"}  # Only the chat undoes that.


@pytest.mark.long
def test_no_guest_regains_an_application(site):
    later = site.add_user()
    staff, guests, future = (site.add_group(user)["name"] for user in (site.add_user(), site.add_user(guest=True), later))
    everyone, groups = {"everyone": True, "groups": []}, {"everyone": False, "groups": [staff, guests, future]}
    cases = [(everyone, groups, [staff]), (groups, everyone, [staff]), (groups | {"everyone": True}, everyone, []),
             (everyone | {"groups": [guests]}, groups, [staff, guests])]
    apps = [site.add_app(**in_backup) for in_backup, _, _ in cases]
    backup, settings = site.back_up(), app_settings(site)
    site.change_user(later, guest=True)
    for app, (_, changed, _) in zip(apps, cases):
        site.change_app(app, **changed)
    listing = site.restore(backup).stdout
    assert [(app["everyone"], app["groups"]) for app in app_settings(site)] == [
        (in_backup["everyone"] and changed["everyone"], kept) for in_backup, changed, kept in cases]
    site.undo(listing)
    assert app_settings(site) == settings


def test_restrictions_in_the_chat_stay(site):
    ann, bob, cid = (site.add_user() for _ in range(3))
    room, old = add_room(site, ann, bob, cid), add_room(site, ann)
    site.manage("PUT", f"/v1/rooms/{room['uuid']}/members/{cid.uuid}", {"moderator": True})
    backup, in_backup = site.back_up(), site.access()
    site.manage("PUT", f"/v1/rooms/{room['uuid']}/members/{bob.uuid}", {"muted": True})
    site.manage("PUT", f"/v1/rooms/{room['uuid']}/members/{cid.uuid}", {"moderator": False})
    site.manage("DELETE", f"/v1/rooms/{old['uuid']}/members/{bob.uuid}")
    site.manage("PATCH", f"/v1/rooms/{room['uuid']}", {"private": True})
    site.manage("PATCH", f"/v1/rooms/{old['uuid']}", {"archived": True})
    assert site.request("PUT", f"/v1/blocks/{bob.uuid}", user=ann.basic).status == 204
    before, members = site.access(), site.query("SELECT * FROM user_room_members")
    assert len(site.restore(backup).stdout.splitlines()) == 6
    assert site.access() == before < in_backup and site.query("SELECT * FROM user_room_members") == members
    assert site.request("POST", f"/v1/activities?with={ann.login}", {"text": "hi"}, user=bob.basic).code == "blocked"


def test_a_room_that_became_private_before_its_deletion_returns_private(site):
    ann, stranger = site.add_user(), site.add_user()
    closed, untouched = add_room(site, ann), add_room(site, ann)
    backup = site.back_up()
    site.manage("PATCH", f"/v1/rooms/{closed['uuid']}", {"private": True})
    for room in closed, untouched:
        site.manage("DELETE", f"/v1/rooms/{room['uuid']}")
    listing = site.restore(backup).stdout
    assert [site.request("GET", f"/v1/rooms/{room['uuid']}", user=stranger.basic).status
            for room in (closed, untouched)] == [404, 200]
    assert f"{closed['name']} was changed and deleted, so it is private" in listing
    assert f"{closed['name']} is archived" in listing and len(listing.splitlines()) == 2
    assert texts(site, ann, f"to={closed['to']}") == []


def test_a_deleted_group_returns_with_the_restrictions_that_it_may_have_had(site):
    demoted, untouched, returned = (site.add_user() for _ in range(3))
    group, speakers = site.add_group(demoted, untouched, returned), site.add_group(untouched)
    name = group["name"]
    site.herald("group", "promote", name, demoted.login)
    site.herald("group", "options", name, "--past", "all")
    backup, in_backup = site.back_up(), site.access()
    site.herald("group", "speakers", name, speakers["name"])
    for verb, user in ("demote", demoted), ("remove", returned), ("add", returned):
        site.herald("group", verb, name, user.login)
    site.herald("group", "options", name, "--past", "joined")
    (users := site.home / "users.csv").write_text(f"login,groups\n{untouched.login},{name}\n")
    site.herald("user", "import", users)
    before = site.access()
    site.manage("DELETE", f"/v1/groups/{group['uuid']}")
    listing = site.restore(backup).stdout

    assert site.access() == before
    assert site.request("POST", f"/v1/activities?to={name}", {"text": "hi"}, user=returned.basic).status == 403
    site.undo(listing)
    assert site.access() == in_backup


def test_a_deleted_user_room_returns_with_the_restrictions_that_it_may_have_had(site):
    ann, muted, demoted, returned, newcomer, muted_newcomer = (site.add_user() for _ in range(6))
    room, archived = add_room(site, ann, muted, demoted, returned), add_room(site, ann, private=True)
    members = f"/v1/rooms/{room['uuid']}/members"
    site.manage("PUT", f"{members}/{demoted.uuid}", {"moderator": True})
    backup, in_backup = site.back_up(), site.access()
    assert site.request("DELETE", f"{members}/{returned.uuid}", user=returned.basic).status == 204
    for user, fields in ((muted, {"muted": True}), (demoted, {"moderator": False}), (returned, {}), (newcomer, {}),
                         (muted_newcomer, {}), (muted_newcomer, {"muted": True})):
        site.manage("PUT", f"{members}/{user.uuid}", fields)
    site.manage("PATCH", f"/v1/rooms/{archived['uuid']}", {"archived": True})
    before = site.access()
    for one in room, archived:
        site.manage("DELETE", f"/v1/rooms/{one['uuid']}")
    listing = site.restore(backup).stdout

    assert site.access() == (before & in_backup) - {("posts in room", demoted.login, "@" + room["name"])}
    assert f"{muted.login} is muted as a precaution in @{room['name']}" in listing
    for user, status in (newcomer, 202), (muted_newcomer, 403):
        assert site.request("PUT", f"{members}/{user.uuid}", {}, user=user.basic).status < 300
        assert site.request("POST", f"/v1/activities?to={room['to']}", {"text": "hi"}, user=user.basic).status == status


def test_exact_undoes_a_mass_disabling_and_lists_it_without_commands(site):
    logins = [site.add_user().login for _ in range(20)]
    backup, in_backup = site.back_up(), site.access()
    site.herald("user", "disable", *logins)
    listing = site.restore(backup).stdout
    assert in_backup - site.access() == {("enabled", login) for login in logins}
    assert site.restore(backup, "--exact").stdout == re.sub(r"(?m)^herald .*  # ", "# not applied: ", listing)
    assert site.access() == in_backup
    assert site.restore(site.back_up()).stdout == "" and site.access() == in_backup


def test_a_second_restore_reads_every_earlier_database_and_the_newest_decides(site):
    ann = site.add_user()
    older = site.back_up()
    bob, cid = site.add_user(), site.add_user()
    site.change_user(cid, password=cid.password)
    newer = site.back_up()
    site.herald("user", "disable", ann.login, bob.login)
    site.restore(older)
    site.change_user(ann, disabled=False)
    site.restore(newer)
    assert [site.session(user).status for user in (ann, bob, cid)] == [201, 401, 201]


def test_a_second_restore_keeps_what_an_admin_gave_back_but_no_password_of_a_deleted_application(site):
    ann = site.add_user()
    group = site.add_group(ann)
    site.add_app(groups=[group["name"]])
    tv = forward.Site(site, app_passwords=True)
    password = site.add(ann, site.sign_in(ann), "app_password", label="tv", app=tv.name)["password"]
    backup, apps = site.back_up(), app_settings(site)
    site.control("app_delete", name=tv.name)
    site.manage("DELETE", f"/v1/groups/{group['uuid']}")
    site.undo(site.restore(backup).stdout)
    site.restore(backup)
    assert (tv.check(headers=forward.basic(ann.login, password)).status, app_settings(site)) == (401, apps)


def test_a_renamed_group_gives_the_roles_of_neither_name(site):
    def names():
        return [name for name, in site.query("SELECT name FROM groups ORDER BY created")]

    old, back = (site.add_group()["name"] for _ in range(2))
    site.add_app()
    backup = site.back_up()
    for before, after in (old, "admins"), (back, "meanwhile"), ("meanwhile", back):
        site.herald("group", "rename", before, after)
    listing = site.restore(backup).stdout
    assert names() == [f"restored-{old}", back]
    site.undo(listing)
    assert names() == [old, back]


def logins_of(site, *users):
    return [site.manage("GET", f"/v1/identities/{user.uuid}")["login"] for user in users]


def test_a_login_that_another_user_has_taken_does_not_return_to_its_former_owner(site):
    users = renamed, deleted, unrivalled, _ = [site.add_user(login) for login in ("ann", "bob", "cid", "restored-bob")]
    backup = site.back_up()
    site.add_app()
    site.change_user(renamed, login="ann2")
    site.change_user(unrivalled, login="cid2")
    site.manage("DELETE", f"/v1/identities/{deleted.uuid}")
    for login in "ann", "bob":
        site.herald("app", "release", login)
        successor = site.add_user(login)
    site.herald("user", "erase", successor.login, "--yes")
    for _ in range(2):
        listing = site.restore(backup).stdout
        assert logins_of(site, *users) == ["restored-ann", f"restored-{deleted.uuid}", "cid", "restored-bob"]
        assert "is reserved" in site.run("user", "modify", "restored-ann", "--login", "ann").stderr
    site.undo(listing)
    assert logins_of(site, *users) == ["ann", "bob", "cid", "restored-bob"]
    site.restore(backup)
    assert logins_of(site, *users) == ["ann", "bob", "cid", "restored-bob"]


def test_newer_logins_stay_reserved_if_an_application_may_know_them(site):
    def create(login):
        return site.request("POST", "/v1/identities", {"login": login, "password": new_secret()}, token=site.admin).status

    ann = site.add_user("ann")
    backup = site.back_up()
    site.add_user("unknown")
    assert site.restore(backup).stdout == "" and create("unknown") == 201

    site.add_app()
    backup = site.back_up()
    for login in "ann2", "ann3":
        site.change_user(ann, login=login)
    lost, imported, erased = (site.add_user(login) for login in ("lost", "imported", "erased"))
    site.herald("user", "erase", erased.login, "--yes")
    listing = site.restore(backup).stdout
    assert [create(login) for login in ("ann2", "ANN3", lost.login, imported.login, erased.login)] == [409] * 5
    assert sorted(re.findall(r"app release (\S+)", listing)) == ["ann3", "imported", "lost"]
    site.change_user(ann, login="ann3")
    (users := site.home / "users.csv").write_text(f"login,uuid\nimported,{imported.uuid}\n")
    site.herald("user", "import", users)
    assert logins_of(site, ann, imported) == ["ann3", "imported"]
    site.herald("app", "release", lost.login)
    assert create(lost.login) == 201
    site.restore(site.back_up())
    assert create("ann2") == 409 and site.query("SELECT count(*) FROM accounts WHERE login = 'lost'") == [(1,)]


def test_lists_create_the_lost_users_again_with_their_uuids(site):
    def import_users(*logins, options=()):
        (users := site.home / "users.csv").write_text("\n".join(("login", *logins, "")))
        return site.run("user", "import", users, *options)

    site.options["open"] = "yes"
    site.server.finish()
    site.start()
    site.add_app()
    ann = site.add_user("ann")
    backup = site.back_up()
    lost = [site.add_user(login) for login in ("applied", "imported", "posted")]
    site.change_user(ann, login="ann2")
    site.change_user(site.add_user("disabled"), disabled=True)
    site.manage("DELETE", f"/v1/identities/{site.add_user('deleted').uuid}")
    assert site.request("POST", "/v1/identities", {"login": "visitor", "password": new_secret()}).status == 201
    (file := site.home / "site.json").write_text(json.dumps({"users": {"applied": {}}}))
    for _ in range(2):
        site.restore(backup)
        assert site.request("POST", "/v1/identities", {"login": "imported", "password": new_secret()},
                            headers={"Idempotency-Key": "import-" + "0" * 64}).status == 409
        site.herald("apply", file)
        for options in ["--dry-run"], []:
            assert import_users("imported", options=options).returncode == 0
        response = site.request("POST", "/v1/import", b"login\nposted\n", token=site.admin, headers={"Content-Type": "text/csv"})
        assert response.status == 200, response
        assert logins_of(site, *lost) == ["applied", "imported", "posted"]
    assert "refused 4" in import_users("ann2", "disabled", "deleted", "visitor").stdout
    site.manage("DELETE", f"/v1/identities/{lost[0].uuid}")
    assert "is reserved" in site.run("apply", file).stderr


def test_lists_do_not_create_a_lost_user_whose_access_has_ended_after_an_earlier_restore(site):
    logins = ("kept", "disabled", "deleted", "renamed")
    (users := site.home / "users.csv").write_text("\n".join(("login", *logins, "")))
    site.add_app()
    before_users = site.back_up()
    kept, disabled, deleted, renamed = map(site.add_user, logins)
    site.restore(before_users)
    before_import = site.back_up()
    site.herald("user", "import", users)
    site.change_user(disabled, disabled=True)
    site.manage("DELETE", f"/v1/identities/{deleted.uuid}")
    site.change_user(renamed, login="renamed2")
    site.restore(before_import)
    assert "refused 3" in site.run("user", "import", users).stdout
    assert logins_of(site, kept) == ["kept"]


def test_a_list_creates_the_latest_owner_of_a_login_after_a_second_restore(site):
    (users := site.home / "users.csv").write_text("login\npassed\nrespelled\n")
    site.add_app()
    before_users = site.back_up()
    _, respelled = map(site.add_user, ("passed", "respelled"))
    site.restore(before_users)
    before_import = site.back_up()
    site.herald("app", "release", "passed")
    successor = site.add_user("passed")
    site.herald("user", "import", users)
    site.change_user(respelled, login="Respelled")
    for _ in range(2):
        site.restore(before_import)
        site.herald("user", "import", users)
        assert logins_of(site, successor, respelled) == ["passed", "respelled"]


@pytest.mark.parametrize("restored", ["second", "restored-passed"])
def test_a_second_restore_keeps_a_login_for_its_latest_owner_although_the_former_one_was_renamed_again(site, restored):
    (users := site.home / "users.csv").write_text("login\npassed\n")
    site.add_app()
    former = site.add_user("passed")
    if restored == "second":
        site.change_user(former, login="second")
    backup = site.back_up()
    site.change_user(former, login="third")
    site.herald("app", "release", "passed")
    successor = site.add_user("passed")
    site.restore(backup)
    site.change_user(former, login="fourth")
    site.restore(backup)
    site.herald("user", "import", users)
    assert logins_of(site, former, successor) == [restored, "passed"]


def test_a_list_creates_a_lost_user_whose_deletion_an_admin_had_undone(site):
    site.add_app()
    backup = site.back_up()
    ann = site.add_user("ann")
    site.manage("DELETE", f"/v1/identities/{ann.uuid}")
    for text in f"login,uuid\nann,{ann.uuid}\n", "login\nann\n":
        site.restore(backup)
        (users := site.home / "users.csv").write_text(text)
        site.herald("user", "import", users)
        assert logins_of(site, ann) == ["ann"]


def test_a_removed_member_stays_out_although_the_ban_was_lifted_and_a_lost_role_is_listed(site):
    ann, bob, cid = (site.add_user() for _ in range(3))
    members = f"/v1/rooms/{add_room(site, ann, bob, cid)['uuid']}/members"
    site.manage("PUT", f"{members}/{cid.uuid}", {"moderator": True})
    backup = site.back_up()
    site.manage("DELETE", f"{members}/{cid.uuid}")
    site.herald("settings", "set", "herald.direct", "off")
    for method in "DELETE", "PUT":  # Without direct messages, the PUT only lifts the ban.
        site.request(method, f"{members}/{bob.uuid}", {} if method == "PUT" else None, user=ann.basic)
    assert site.query("SELECT joined > 0, removed FROM user_room_members ORDER BY account") == [(1, 0), (0, 1)]
    before = site.access()
    listing = site.restore(backup).stdout
    assert site.access() == before and f"{cid.login} no longer moderates" in listing


def test_a_claim_rule_never_takes_the_place_of_an_earlier_rule(site):
    guest = site.add_user()
    group, app = site.add_group(guest)["name"], site.add_app()

    def claim(verb, *words):
        site.herald("app", "claim", verb, app.name, *words)

    def claims():
        given = site.userinfo(site.tokens(app, site.sign_in(guest))).json
        return [given.get(name) for name in ("role", "rank")]

    for name in "role", "rank":
        claim("add", name, '"guest"', "--group", group)
        claim("add", name, '"editor"')
    backup = site.back_up()
    claim("remove", "role")
    claim("remove", "rank", "--group", group)
    claim("add", "role", '"reader"', "--group", group)
    claim("add", "role", '"editor"')
    assert claims() == ["reader", "editor"]
    listing = site.restore(backup).stdout
    assert claims() == [None, "editor"]
    assert [line.count("claim rank") for line in listing.splitlines() if "check their order" in line] == [1]
    site.undo(listing)
    assert claims()[0] == "guest"


def test_the_last_admin_of_the_backup_loses_the_role_too(site):
    backup = site.back_up()
    site.add_admin()
    site.herald("admin", "remove", site.chief.login)
    assert "herald admin link LOGIN" in site.restore(backup).stderr
    assert site.control("admin_list")["admins"] == []


def test_a_random_story_keeps_exactly_the_access_that_both_databases_give(site):
    seed = int(os.environ.get("HERALD_SEED", random.randrange(1 << 32)))
    print(f"HERALD_SEED={seed}")
    dice = random.Random(seed)
    users = [site.add_user() for _ in range(4)]
    paths = [f"/v1/groups/{site.add_group()['uuid']}" for _ in range(2)] + [f"/v1/rooms/{add_room(site, site.chief)['uuid']}"]

    def change():
        for _ in range(40):
            user, yes = dice.choice(users), dice.random() < 0.5
            member, account = f"{dice.choice(paths)}/members/{user.uuid}", f"/v1/identities/{user.uuid}"
            request = dice.choice([
                ("PUT", member, {}), ("PUT", member, {"muted": yes}), ("PUT", member, {"moderator": yes}), ("DELETE", member),
                ("PATCH", account, {"disabled": yes}), ("PATCH", account, {"admin": yes}), ("PATCH", account, {"guest": yes}),
                ("PATCH", account, {"password": new_secret()}), ("PATCH", account, {"expires_at": "2097-07-31" if yes else None}),
                ("PATCH", account, {"email": f"{user.login}{dice.randrange(2)}@example.org", "email_verified": yes})])
            assert site.request(*request, user=site.chief.basic).status < 500

    backups = []
    for _ in range(2):
        change()
        backups.append((site.back_up(), site.access()))
    change()
    before = site.access()
    backup, in_backup = dice.choice(backups)
    site.restore(backup)
    assert site.access() == before & in_backup
