"""Rolling upgrades from the releases 0.1.0c to 0.4.0, during which old and new nodes write every family of change.

To cover a new feature, write a function that takes a Site. Add it to FAMILIES if 0.1.0c has the feature, and otherwise call it
after the upgrade. The test fails if a table stays empty, so it names a new table that nothing here writes."""

from contextlib import closing
from uuid import uuid4

import pytest
from herald_harness import admin, binary, control, eventually, new_name
from herald_harness.avatars import LOGO, avatar_path, png
from herald_harness.backlog import add_backlog, count_rows
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.collaboration import THUMB, Workspace
from herald_harness.command import herald_run, url
from herald_harness.earlier import LEVEL_6, LEVEL_12, LEVEL_18, LEVEL_23, LEVEL_28, earlier
from herald_harness.factors import ADDRESS, Site, cookie_of, credentials_of
from herald_harness.files import CHUNK, Files, bytes_on_disk, contents
from herald_harness.foreign_hashes import CHEAP_SCRYPT, HASHES, PASSWORD, let_in, move
from herald_harness.forward import Site as ProtectedSite
from herald_harness.lifetimes import DAY, Sessions
from herald_harness.logouts import LogoutReceiver
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.moderation import GENERAL, READ_ONLY, Dispute
from herald_harness.network import network
from herald_harness.places import WallClock
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports, tables_of
from herald_harness.room_requests import path_of
from herald_harness.rooms import School
from herald_harness.server import version
from herald_harness.signups import write_signups
from herald_harness.ssh_keys import encode_key
from herald_harness.unix import add_unix
from herald_harness.survival import Surviving
from herald_harness.user_rooms import UserRoom, ask_as
from herald_harness.webhooks import UNUSED_URL, add_incoming, listed

pytestmark = [needs_etcd, pytest.mark.long]

UPGRADED_FEATURES = ["presence", "rooms", "push", "webhooks", "session_lifetimes", "site_passwords", "details", "moderation",
                     "erasure", "mentions", "signups", "unix", "own_avatar", "account_history", "stable_signins", "leavers",
                     "notifications", "threads", "merged_sign_outs", "complete_logouts", "following", "program_rooms",
                     "habits"]
HABIT_TABLES = {"saved", "statuses", "habit_changes"}
EMPTY_TABLES = {"reserved",  # It has rows only while a federated server is being asked for a login.
                "missed_mail_earlier"}  # It needs a clock that jumps, as in rooms/test_thread_notifications.py.


def features_from(first):
    return UPGRADED_FEATURES[UPGRADED_FEATURES.index(first):]


def as_user(site, user, method, path, body=None):
    response = site.request(method, path, body, user=(user.login, user.password))
    assert response.status < 300, response
    return response.json if response.body else None


def write_accounts(site):
    changed, deleted = site.add_user(), site.add_user()
    site.change_user(changed, login=new_name(), name="Changed", email=f"{new_name()}@example.org", email_verified=True)
    site.change_user(changed, password="another password", disabled=True)
    site.manage("DELETE", f"/v1/identities/{deleted.uuid}")
    assert site.request("POST", "/v1/identities", {"login": new_name()}, Idempotency_Key=new_name("a key ") * 2).status == 201
    imported, _ = move(site.server, site.admin)
    assert let_in(site.server, imported)
    eventually(lambda: HASHES["bcrypt"] not in tables_of(site.server)["accounts"]["secret_hash"], "the hash is replaced")


def write_settings(site):
    kept, deleted = (f"/v1/settings/{new_name()}" for _ in range(2))
    for path in (kept, kept, deleted):
        assert site.request("PUT", path, new_name().encode(), token=site.admin).status < 300
    site.manage("DELETE", deleted)


def write_admin_tokens(site):
    site.control("token_add", label="backend", act_for_everyone=True)
    site.control("token_revoke", id=site.control("token_add", label="lost")["id"])


def write_scoped_tokens(site, upgraded):
    added = control(site.server, command="scoped_token_add", label="ci", scopes=["act-as"], act_for_everyone=True)
    if upgraded:
        path = f"/v1/activities?to=@general&as={site.add_user().login}"
        assert site.request("POST", path, {"text": "one"}, token=added["token"]).status == 202
        assert site.request("GET", "/v1/groups", token=added["token"]).status == 403
    else:
        assert not added["ok"] and ("upgrade it" in added["error"] or "unknown control command" in added["error"]), added


def write_groups(site):
    staying, leaving = site.add_user(), site.add_user()
    path = f"/v1/groups/{site.add_group(staying, leaving)['uuid']}"
    site.manage("PATCH", path, {"name": new_name("group"), "past": "all", "max_age": "90d"})
    site.manage("PUT", f"{path}/members/{staying.uuid}", {"muted": True, "moderator": True})
    site.manage("DELETE", f"{path}/members/{leaving.uuid}")
    site.manage("DELETE", f"/v1/groups/{site.add_group(staying)['uuid']}")


def write_sessions(site):
    user, other = site.add_user(), site.add_user()
    site.sign_out(site.sign_in(user))
    assert site.session(link=site.link(user), password="another password").status == 201
    site.sign_in(other)
    site.manage("DELETE", f"/v1/identities/{other.uuid}/sessions")
    site.link(other)


def write_messages(site):
    author, reader = site.add_user(), site.add_user()
    group = site.add_group(author, reader)["name"]
    for room, own in ((f"to={group}",) * 2, ("to=@general",) * 2, (f"with={reader.login}", f"with={author.login}")):
        edited, deleted = (as_user(site, author, "POST", f"/v1/activities?{room}", {"text": text}) for text in ("one", "two"))
        as_user(site, author, "PUT", path_of(edited["name"]), {"text": "edited"})
        as_user(site, author, "DELETE", path_of(deleted["name"]))
        as_user(site, reader, "POST", f"/v1/activities?{own}", {"text": "purged"})
    as_user(site, reader, "PUT", f"/v1/read?{own}", {"id": edited["id"]})
    site.manage("DELETE", f"/v1/messages?by={reader.uuid}")


def write_thread(site):
    user, path = site.add_user(), "/v1/activities?to=@general"
    root = as_user(site, user, "POST", path, {"text": "root"})["id"]
    as_user(site, user, "POST", f"{path}&thread={root}", {"text": "reply"})


def write_habits(site):
    """Marks a room and a thread, saves a message and sets a status. Returns the responses."""
    user, path = site.add_user(), "/v1/activities?to=@general"
    root = as_user(site, user, "POST", path, {"text": "root"})["id"]
    reply = as_user(site, user, "POST", f"{path}&thread={root}", {"text": "reply"})["id"]
    as_user(site, user, "PUT", "/v1/read?to=@general", {"id": root})
    writes = [("/v1/read?to=@general", {"unread": root}), (f"/v1/threads?to=@general&thread={root}", {"unread": reply}),
              (f"/v1/activities/log.rooms/{root}/saved", None), (f"/v1/identities/{user.uuid}/status", {"text": "Away"})]
    return [site.request("PUT", *write, user=user.basic) for write in writes]


def write_expiry(site):
    """Lets a message expire, and then removes the limit. Returns the expired ID that the room has recorded, or 0."""
    user = site.add_user()
    group = site.add_group(user)
    path, room = f"/v1/groups/{group['uuid']}", f"to={group['name']}"
    message = as_user(site, user, "POST", f"/v1/activities?{room}", {"text": "expires"})
    site.manage("PATCH", path, {"max_age": "1s"})
    eventually(lambda: message["id"] not in tables_of(site.server)["messages"]["id"], "the row is removed")
    site.manage("PATCH", path, {"max_age": None})
    assert count_messages(site, user, room) == 0
    return max(tables_of(site.server)["rooms"].get("expired", [0]))


def suspend(site, user):
    for disabled in (True, False):
        site.change_user(user, disabled=disabled)


def write_suspension(site):
    """Returns a member who was re-enabled after writing a message, and the room."""
    user = site.add_user()
    room = f"to={site.add_group(user)['name']}"
    as_user(site, user, "POST", f"/v1/activities?{room}", {"text": "before"})
    suspend(site, user)
    return user, room


def count_messages(site, user, room):
    return len(as_user(site, user, "GET", f"/v1/messages?{room}")["messages"])


def write_applications(site):
    app, user, chief = site.add_app(), site.add_user(), site.add_admin()
    site.change_app(app, stream=True)
    site.control("app_secret", name=app.name)
    site.control("app_delete", name=site.add_app().name)
    as_user(site, chief, "POST", "/v1/keys", {"now": True})
    site.change_user(user, login=new_name())
    as_user(site, chief, "DELETE", f"/v1/reserved-logins/{user.login}")
    site.manage("DELETE", f"/v1/identities/{user.uuid}")


def write_grants(site):
    public, confidential, cookie = site.add_app(public=True), site.add_app(), site.sign_in(site.add_user())
    assert site.accepts(site.refresh(public, site.tokens(public, cookie)).json)
    revoked = site.tokens(confidential, cookie)
    assert site.post("/oauth/revoke", confidential, token=revoked["refresh_token"]).status == 200
    assert not site.accepts(revoked)


def write_credentials(site):
    user, cleared = site.add_user(), site.add_user()
    app = site.enrol(user)
    assert site.session(user, code=app.next_code()).status == site.session(user, code=app.recovery_codes[0]).status == 201
    assert site.use_passkey(site.add_passkey(user, app.cookie)).status == 201
    _, removed = (site.add(user, app.cookie, "app_password", label=label) for label in ("kept", "removed"))
    assert site.send(app.cookie, "DELETE", f"{credentials_of(user)}/{removed['id']}").status == 204
    site.add_passkey(cleared)
    site.manage("DELETE", credentials_of(cleared))


def add_short_app_password(node):
    site = Site(node, ADDRESS)
    user = site.add_user()
    body = {"kind": "app_password", "label": "TV", "short": True}
    return user, site.send(site.sign_in(user), "POST", credentials_of(user), body)


def add_application_with_capitals(site):
    return control(site.server, command="app_add", body={"name": "FileSync", "everyone": True})


def turn_off_public_stream(site):
    return site.request("PUT", "/v1/settings/herald.public_stream", b"off", token=site.admin)


def refuses_public_messages(site):
    user = site.add_user()
    return site.request("POST", "/v1/activities", {"text": "hello"}, user=(user.login, user.password)).status == 403


def refuse_application_with_capitals(site):
    chief = site.add_admin()
    response = site.request("POST", "/v1/apps", {"name": "FileSync", "everyone": True}, user=(chief.login, chief.password))
    for text in add_application_with_capitals(site)["error"], response.json["detail"]:
        assert "a name with capitals needs" in text and "runs Herald 0.1.0" in text


def add_user_with_scrypt(site, login):
    return site.request("POST", "/v1/identities", {"login": login, "password_hash": CHEAP_SCRYPT}, token=site.admin)


APP_EXTENSION = {"forward": "https://tv.example.net", "display_name": "TV", "url": "https://tv.example.net/web",
                 "scopes": ["email"], "claims": [{"name": "roles", "value": ["viewer"]}]}


def refuse_application_extension(site):
    name = site.add_app().name
    for field, value in APP_EXTENSION.items():
        for command, body in ("app_add", {"name": new_name("app"), "everyone": True}), ("app_modify", {}):
            text = control(site.server, command=command, name=name, body=body | {field: value})["error"]
            assert "these settings need" in text and "runs Herald 0.1.0" in text
    refused = control(site.server, command="app_claim_add", name=name, body={"name": "a", "value": 1})
    assert "runs Herald 0.1.0" in refused["error"]


def write_application_extension(site):
    name = site.control("app_add", body={"name": new_name("app"), "everyone": True} | APP_EXTENSION)["name"]
    site.control("app_claim_add", name=name, body={"name": "roles", "value": ["admin"], "group": site.add_group()["name"]})


def privacy_of(server):
    return control(server, command="private")["privacy"]


def write_privacy_at_an_old_node(new, old):
    """The new node refuses the setting, but enforces a value that the old node has accepted."""
    site, path = Site(old, ADDRESS), "/v1/settings/herald.private"
    assert "upgrade it" in control(new, command="private", value="on")["error"]
    refusal = Site(new, ADDRESS).request("PUT", path, b"on", token=admin(new))
    assert refusal.status == 503 and "upgrade it" in refusal.json["detail"]
    assert site.request("PUT", path, b"yes", token=site.admin).status == 201
    eventually(lambda: privacy_of(new)["private"], "the new node is private")
    new.wait_log("older Herald that ignores it")
    assert site.request("POST", "/v1/identities", {"login": new_name()}).status == 201
    site.manage("DELETE", path)
    eventually(lambda: not privacy_of(new)["private"], "the new node is open")
    assert privacy_of(new)["self_registered"]["count"] == 0 < privacy_of(new)["unknown_origin"]["count"]


def write_privacy(server):
    site, login = Site(server, ADDRESS), new_name()
    assert site.request("POST", "/v1/identities", {"login": login}).status == 201
    assert login in control(server, command="private", value="on")["privacy"]["self_registered"]["logins"]
    assert site.request("DELETE", "/v1/settings/herald.private", token=site.admin).status == 403
    assert control(server, command="private", value="off")["ok"]


def import_names(node, home):
    """Imports two new users with the command and one over HTTP. Returns their last names, and the messages of both imports."""
    site, file, logins = Site(node, ADDRESS), home / "users.csv", [new_name() for _ in range(3)]
    rows = [f"{login},Nora,van der Veen,{login}@example.org\n" for login in logins]
    heading = "login,first name,last name,email\n"
    file.write_text(heading + rows[0] + rows[1])
    first, second = (herald_run(home, "import", file, "--update", HERALD_SERVERS=url(node), HERALD_TOKEN=site.admin)
                     for _ in range(2))
    assert "created 2" in first.stdout and "changed 0" in second.stdout and first.returncode == second.returncode == 0
    response = site.manage("POST", "/v1/import", (heading + rows[2]).encode())
    accounts = [site.manage("GET", f"/v1/identities?login={login}") for login in logins]
    assert all(account["name"] == "Nora van der Veen" and account["email"] for account in accounts)
    return {account.get("last_name") for account in accounts}, first.stderr, str(response["notes"])


def refuse_names(new, old, home):
    site = Site(new, ADDRESS)
    refusal = site.request("POST", "/v1/identities", {"login": new_name(), "first_name": "Nora"}, token=site.admin)
    assert refusal.status == 503 and "runs Herald 0.1.0" in refusal.json["detail"]
    names, said, notes = import_names(new, home)
    assert names == {None} and "not stored separately" in said and "not stored separately" in notes
    names, said, _ = import_names(old, home)
    assert names == {None} and "not stored separately" in said


def write_names(node, home):
    site = Site(node, ADDRESS)
    names, said, notes = import_names(node, home)
    assert names == {"van der Veen"} and "not stored" not in said + notes
    site.change_user(site.add_user(first_name="Ida", last_name="de Wit"), name="Ida Smit")
    body = {"login": new_name(), "last_name": "Smit"}
    assert site.request("POST", "/v1/identities", body, Idempotency_Key=new_name("a key ") * 2).status == 201


def write_webhooks(site):
    assert add_incoming(site).post(b"hello").status == 200
    token = site.control("token_add", label="lost")
    webhook = {"name": "paused", "url": UNUSED_URL, "to": site.add_group()["name"]}
    assert site.request("POST", "/v1/webhooks", webhook, token=token["token"]).status == 201
    site.control("token_revoke", id=token["id"])
    assert listed(site, "paused")["paused"]


def refuse_avatars(site):
    for path in avatar_path(site.add_user().uuid), LOGO:
        for method, body in ("PUT", png()), ("DELETE", None):
            refusal = site.request(method, path, body, token=site.admin)
            assert refusal.status == 503 and "runs Herald 0.1.0" in refusal.json["detail"], refusal
        assert site.request("GET", path, token=site.admin).code == "avatar_absent"


def write_avatars(site):
    kept, removed, deleted = (site.add_user() for _ in range(3))
    assert site.request("PUT", "/v1/settings/herald.files.size", b"1GiB", token=site.admin).status < 300
    for path in LOGO, *(avatar_path(user.uuid) for user in (kept, kept, removed, deleted)):
        site.manage("PUT", path, png())
    site.manage("DELETE", avatar_path(removed.uuid))
    site.manage("DELETE", f"/v1/identities/{deleted.uuid}")


FAMILIES = [write_accounts, write_settings, write_admin_tokens, write_groups, write_sessions, write_messages, write_applications,
            write_grants, write_suspension, write_credentials]


@pytest.fixture
def smtp(tmp_path_factory):
    with closing(MailServer(tmp_path_factory.mktemp("smtp"))) as server:
        yield server


def write_files(cluster):
    """Uploads are off until an admin turns them on."""
    school = School(cluster.members[2], {"uploaders": ["uploader"]})
    uploader, data = Files(school.server, school["uploader"]), contents(CHUNK + 1)
    assert "uploads are turned off" in uploader.create(1).json["detail"] and "files" not in features_of(school.server)
    school.set("herald.files.size", "1GiB")
    assert "files" in features_of(school.server)
    file = uploader.upload(data)
    uploader.attach("to=uploaders", file)
    eventually(lambda: all(bytes_on_disk(node, file) == data for node in cluster.members), "every node has the file")


def lose_factors(node, smtp):
    """Returns whether a passkey's session ends with a reset of the factors, and whether a passkey survives a reset by mail."""
    site = Site(node, ADDRESS)
    robbed, forgetful = site.add_user(), add_user(site)
    cookie = cookie_of(site.use_passkey(site.add_passkey(robbed, site.enrol(robbed).cookie)))
    site.tokens(site.add_app(), cookie)
    site.manage("DELETE", credentials_of(robbed))
    site.add_passkey(forgetful)
    reset(site, forgetful.login)
    assert site.session(link=smtp.wait_link(forgetful.email), password="another password").status == 201
    return not site.is_signed_in(cookie), site.kinds(forgetful) == ["passkey"]


def keep_passkey(node):
    """Signs in with a passkey, and returns a function that checks the passkey and its session after the upgrade."""
    site = Site(node, ADDRESS)
    user = site.add_user()
    passkey = site.add_passkey(user)
    cookie = cookie_of(site.use_passkey(passkey))

    def check(upgraded):
        site = Site(upgraded, ADDRESS)
        assert site.is_signed_in(cookie) and site.use_passkey(passkey).status == 201
        site.manage("DELETE", credentials_of(user))
        assert not site.is_signed_in(cookie)
    return check


def write_at(cluster, *numbers):
    for number in numbers:
        site = Site(cluster.members[number], ADDRESS)
        for family in FAMILIES:
            family(site)
    await_equal_tables(cluster)


def opt_out(site):
    return site.request("PUT", "/v1/notify/email", {"enabled": False}, user=site.add_user().basic)


def empty_tables(node):
    return {table for table, columns in tables_of(node).items() if not any(columns.values())}


def restart(cluster, number):
    """Restarts a node with the program in HERALDD. The nodes then compare digests that cover all writes so far."""
    written = max(report["applied"] for report in reports(cluster.members[number]))
    upgrade(cluster, number)
    await_equal_digests(cluster, written)


def add_push_service(start, cluster):
    """Each node gets the option at its next start, because 0.1.0c does not know it."""
    service = start.keep(PushService())
    for options in cluster.options:
        options["push_origins"] = service.origin
    return service


def test_old_and_new_nodes_write_every_family_of_change_and_keep_equal_databases(start, home, tmp_path, monkeypatch, smtp):
    current, new = binary(), version()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_6)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **smtp.options(), **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    assert new != "0.1.0"
    old_token = control(cluster.members[0], command="token_add", label="old", act_for_everyone=True)["token"]
    check_passkey = keep_passkey(cluster.members[0])
    service = add_push_service(start, cluster)

    suspended = []
    for upgraded in range(3):
        suspended.append(write_suspension(Site(cluster.members[0], ADDRESS)))
        assert [cluster.told(number)["version"] for number in range(3)] == [new] * upgraded + ["0.1.0"] * (3 - upgraded)
        assert lose_factors(cluster.members[0], smtp) == (False, False)
        assert write_expiry(Site(cluster.members[0], ADDRESS)) == 0
        write_at(cluster, *([upgraded - 1] if upgraded else []), upgraded)  # at the latest new node, and at an old node
        for node in cluster.members[0], cluster.members[2]:
            write_scoped_tokens(Site(node, ADDRESS), upgraded=False)
        if upgraded:
            refuse_application_with_capitals(Site(cluster.members[0], ADDRESS))
            refuse_application_extension(Site(cluster.members[0], ADDRESS))
            assert "runs Herald 0.1.0" in turn_off_public_stream(Site(cluster.members[0], ADDRESS)).json["detail"]
            assert "runs Herald 0.1.0" in add_short_app_password(cluster.members[0])[1].json["detail"]
            assert "runs Herald 0.1.0" in add_user_with_scrypt(Site(cluster.members[0], ADDRESS), "scrypt").json["detail"]
            write_privacy_at_an_old_node(cluster.members[0], cluster.members[2])
            refuse_names(cluster.members[0], cluster.members[2], home)
            refuse_avatars(Site(cluster.members[0], ADDRESS))
        restart(cluster, upgraded)
    assert [cluster.told(number)["version"] for number in range(3)] == [new] * 3
    eventually(lambda: add_application_with_capitals(Site(cluster.members[2], ADDRESS))["ok"], "the name is accepted")
    viewer, short = add_short_app_password(cluster.members[2])
    assert all(node.lets_in(viewer.login, short.json["password"]) for node in cluster.members)
    write_application_extension(Site(cluster.members[2], ADDRESS))
    write_privacy(cluster.members[2])
    write_webhooks(Site(cluster.members[2], ADDRESS))
    write_files(cluster)
    Workspace(cluster.members[2], service, start.keep(Receiver())).await_delivered("first")
    assert add_user_with_scrypt(Site(cluster.members[2], ADDRESS), "scrypt").status == 201
    assert let_in(cluster.members[2], ("scrypt", PASSWORD))
    write_names(cluster.members[2], home)
    write_avatars(Site(cluster.members[2], ADDRESS))
    write_signups(Site(cluster.members[2], ADDRESS))
    add_unix(Site(cluster.members[2], ADDRESS), user="scrypt")
    write_retired_secret(Site(cluster.members[2], ADDRESS))
    write_logouts(Site(cluster.members[2], ADDRESS))
    assert opt_out(Site(cluster.members[2], ADDRESS)).status == 204
    Site(cluster.members[2], ADDRESS).manage("PUT", f"/v1/notify?to={Site(cluster.members[2], ADDRESS).add_group()['name']}",
                                             {"default": "all"})
    assert write_expiry(Site(cluster.members[2], ADDRESS)) > 0
    write_at(cluster, 2)
    assert turn_off_public_stream(Site(cluster.members[2], ADDRESS)).status == 201
    assert all(refuses_public_messages(Site(node, ADDRESS)) for node in cluster.members)
    write_scoped_tokens(Site(cluster.members[1], ADDRESS), upgraded=True)
    created = Site(cluster.members[1], ADDRESS).request("POST", "/v1/groups", {"name": new_name("group")}, token=old_token)
    assert created.status == 201  # A token from before the upgrade keeps its full rights.
    assert lose_factors(cluster.members[0], smtp) == (True, True)
    check_passkey(cluster.members[0])
    site = Site(cluster.members[2], ADDRESS)
    for user, room in suspended:  # A suspension that ended while an old node was present keeps its effect.
        suspend(site, user)
        assert count_messages(site, user, room) == 0
    write_thread(site)
    assert {answer.status for answer in write_habits(site)} == {204}
    assert count_messages(site, *write_suspension(site)) == 1
    restart(cluster, 0)

    assert empty_tables(cluster.members[0]) <= EMPTY_TABLES, "add a function that writes these tables"
    # A diverged node would have repaired itself from a snapshot, which hides the difference.
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def test_nodes_of_0_2_0_and_new_nodes_share_files_rooms_webhooks_and_push(start, tmp_path, monkeypatch):
    current, new, service = binary(), version(), start.keep(PushService())
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_12)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, push_origins=service.origin, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    restart(cluster, 0)
    assert [cluster.told(number)["version"] for number in range(3)] == [new, "0.2.0", "0.2.0"]

    write_at(cluster, 0, 1)
    for node in cluster.members[:2]:
        write_avatars(Site(node, ADDRESS))
        login, group, data = new_name(), new_name("group"), contents(CHUNK + 1)
        uploader = Files(node, School(node, {group: [login]})[login])
        file = uploader.upload(data)
        uploader.attach(f"to={group}", file)
        eventually(lambda: all(bytes_on_disk(one, file) == data for one in cluster.members), "every node has the file")
    site = Workspace(cluster.members[0], service, start.keep(Receiver()))
    site.await_delivered("first")
    expected = site.describe()
    for number in 1, 2:
        restart(cluster, number)
        site.server = site.phone.server = cluster.members[number]
        if number == 2:
            expected["/v1/features"]["features"] += features_from("session_lifetimes")
            eventually(lambda: site.ask("GET", "/v1/features") == expected["/v1/features"], "the new features are listed")
        assert site.describe() == expected and site.phone.is_subscribed()
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def write_moderation(node):
    """Tries each rule of moderation. Returns whether each was in force, and a room that an admin has archived."""
    dispute = Dispute(node, private=True)
    room, school, files = dispute.room, dispute.school, Files(node, dispute.school["owner"])
    direct, file = dispute.post("member", f"with={school['owner'].uuid}"), files.upload(b"evidence")
    files.attach(room.to, file)
    own, warning, pinned, kept, complaint = map(dispute.post, ("owner", "admin", "friend", "member", "member"))
    rules = {"joins": bool(room.get("member", "/joins", check=False).json.get("joins"))}

    def attempt(rule, *answers):
        """The last request breaks the rule, and the others prepare it."""
        assert all(answer.status < 300 for answer in answers[:-1]) and answers[-1].status in (200, 204, 403, 404), answers
        rules[rule] = answers[-1].status >= 400
    attempt("block", dispute.react("friend", complaint), dispute.ask("member", "PUT", f"/v1/blocks/{school['admin'].uuid}"),
            dispute.react("admin", complaint))
    attempt("moderator's pin", dispute.ask("friend", "PUT", f"{pinned}/pin"), dispute.ask("member", "DELETE", f"{pinned}/pin"))
    attempt("admin's pin", dispute.ask("admin", "PUT", f"{own}/pin"), dispute.ask("owner", "DELETE", f"{own}/pin"))
    attempt("pinned message", dispute.ask("admin", "PUT", f"{kept}/pin"), dispute.ask("owner", "DELETE", kept))
    assert dispute.ask(None, "DELETE", f"/v1/messages?by={school['friend'].uuid}").status == 204
    rules["purge"] = dispute.count_reactions() == 0
    rules["emoji"] = dispute.react("member", own).status == dispute.clear("owner", own).status
    rules["speakers"] = dispute.ask(None, "PATCH", GENERAL, READ_ONLY).status == 200
    attempt("mute in General", dispute.set_in_general(None, "owner", moderator=True),
            dispute.set_in_general(None, "friend", muted=True), dispute.set_in_general("owner", "friend", muted=False))
    attempt("admin's message", dispute.ask("owner", "DELETE", warning))
    attempt("muting an admin", room.put("owner", "admin", muted=True))
    attempt("removing an admin", room.remove("owner", "admin"))
    attempt("muted moderator", room.put(None, "friend", muted=True), dispute.ask("friend", "DELETE", complaint))
    attempt("mute", room.put("owner", "friend", muted=False))
    attempt("demotion", room.put(None, "friend", moderator=False), room.put("owner", "friend", moderator=True))
    attempt("removal", room.remove(None, "friend"), room.put("owner", "friend"))
    attempt("appointment", room.put(None, "stranger", moderator=True), room.remove("owner", "stranger"))
    school.set("herald.direct", "off")
    attempt("ban", room.remove("owner", "member"), room.put("owner", "member"))
    attempt("direct reaction", dispute.react("owner", direct))
    school.set("herald.direct", "anyone")
    attempt("name", room.change(None, name=new_name("room")), room.change("owner", name=room.name))
    attempt("archive", room.change(None, archived=True), room.change("owner", archived=False))
    attempt("archived message", room.change(None, archived=True), dispute.ask("owner", "DELETE", own))
    attempt("archived file", files.delete(file))
    return rules, room


def test_the_rules_of_moderation_wait_for_the_last_node_of_0_2_0(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_12)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    restart(cluster, 0)
    for node in cluster.members[1], cluster.members[0]:
        rules, room = write_moderation(node)
        assert not any(rules.values()) and "moderation" not in features_of(node), rules
    assert "runs Herald 0.2.0" in ask_as(room.school, None, "PATCH", GENERAL, READ_ONLY).json["detail"]
    await_equal_tables(cluster)

    for number in 1, 2:
        restart(cluster, number)
    eventually(lambda: "moderation" in features_of(cluster.members[0]), "the feature is listed")
    rules, _ = write_moderation(cluster.members[0])
    assert all(rules.values()), rules
    assert room.change("owner", archived=False).status == 200  # No node has recorded who archived this room.
    restart(cluster, 0)
    assert len({report["digest"] for report in reports(cluster.members[0])}) == 1
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def write_newcomer(node):
    """Returns a new user who has joined a user room and was added to a group. These rooms and General have two older messages."""
    site = Site(node, ADDRESS)
    author = site.add_user()
    group, room = site.add_group(author)["uuid"], as_user(site, author, "POST", "/v1/rooms", {"name": new_name()})["uuid"]
    site.manage("PATCH", f"/v1/groups/{group}", {"past": "all"})
    for to in ["@general", group, room] * 2:
        as_user(site, author, "POST", f"/v1/activities?to={to}", {"text": "earlier"})
    user = site.add_user()
    site.manage("PUT", f"/v1/groups/{group}/members/{user.uuid}", {})
    as_user(site, user, "PUT", f"/v1/rooms/{room}/members/{user.uuid}")
    return user


def test_read_markers_of_new_members_do_not_make_nodes_of_0_2_0_diverge(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_12)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))

    def check_newcomer_of(node):
        user = write_newcomer(node)
        await_equal_tables(cluster)
        rooms = as_user(Site(cluster.members[0], ADDRESS), user, "GET", "/v1/read")["rooms"]
        assert [room["unread"] for room in rooms] == [0, 1, 0]
    restart(cluster, 0)
    for node in cluster.members[:2]:
        check_newcomer_of(node)
    for number in 1, 2:
        restart(cluster, number)
    check_newcomer_of(cluster.members[2])
    restart(cluster, 0)
    assert len({report["digest"] for report in reports(cluster.members[0])}) == 1
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def test_sign_up_links_and_unix_accounts_wait_for_the_last_node_of_0_2_0(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_12)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    for number in 0, 1:
        restart(cluster, number)
        site = Site(cluster.members[number], ADDRESS)
        refusal = site.request("POST", "/v1/signups", {}, token=site.admin)
        assert refusal.status == 503 and "runs Herald 0.2.0" in refusal.json["detail"]
        command = herald_run(tmp_path, "signup", "add", "--server", url(site.server), HERALD_TOKEN=site.admin)
        assert "upgrade heraldd on every node" in command.stderr
        body = {"login": "early", "password": PASSWORD, "signup": "herald_0"}
        assert [ask(node, "POST", "/v1/identities", body)[0] for node in (site.server, cluster.members[2])] == [403, 422]
        chief = site.add_admin()
        site.sign_in(chief)
        assert "runs Herald 0.2.0" in site.request("POST", "/v1/unix", {"user": chief.login}, user=chief.basic).json["detail"]
        assert "runs Herald 0.2.0" in herald_run(tmp_path, "unix", "add", chief.login, "--data", site.server.directory).stderr
        await_equal_tables(cluster)

    restart(cluster, 2)
    for node in cluster.members:
        eventually(lambda node=node: "signups" in features_of(node), "the feature is listed")
        write_signups(site.at(node))
        add_unix(site.at(node), user=site.at(node).add_user().login)
    await_equal_tables(cluster)
    restart(cluster, 0)
    assert len({report["digest"] for report in reports(site.server)}) == 1
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def write_devices(herald, service):
    """Replaces and evicts sessions. Returns whether 20 sign-ins spare a kept session with its subscription and site."""
    site, user, other = ProtectedSite(herald), herald.add_user(), herald.add_user()
    for successor, keep in (other, True), (user, False), (user, True):
        phone = service.subscribe(herald.server, (user.login, user.password))
        cookie = site.enter(phone.cookie)
        phone.cookie = cookie_of(herald.open(successor, keep, phone.cookie))
        assert (site.admits(cookie), phone.is_subscribed()) == (successor is user, successor is user and keep)
    for _ in range(20):
        site.enter(herald.sign_in(user))
    spared, = {herald.is_signed_in(phone.cookie), phone.is_subscribed(), site.admits(cookie)}
    return spared


def test_session_lifetimes_wait_for_the_last_node_of_0_2_0(start, tmp_path, monkeypatch):
    current, clock, service = binary(), WallClock(tmp_path), start.keep(PushService())
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_12)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, push_origins=service.origin, env=clock.env, **options),
                               tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    old = Sessions(cluster.members[2], ADDRESS)
    site, user = ProtectedSite(old), old.add_user()
    sessions = [old.keep(user)]
    for number in 0, 1:
        restart(cluster, number)
        new = old.at(cluster.members[number])
        refusal = new.set_lifetime("keep", "1d")
        assert refusal.status == 503 and "runs Herald 0.2.0" in refusal.json["detail"]
        assert "session_lifetimes" not in features_of(new.server)
        assert old.set_lifetime("keep", "25d").status < 300  # The value has no effect yet.
        sessions.append(new.keep(user))
        assert not write_devices(old, service) and not write_devices(new, service)
        cookie = site.enter(overwritten := old.sign_in(old.add_user()))
        new.sign_in(new.add_user(), overwritten)
        await_equal_tables(cluster)
        assert not site.admits(cookie)
    cookies = [site.at(node).enter(session) for node in (old, new) for session in sessions]
    clock.jump(5 * DAY)
    cluster.await_time(5 * DAY)
    assert all(site.at(node).admits(cookie) for node in (old, new) for cookie in cookies)

    restart(cluster, 2)
    new.await_lifetimes()
    assert write_devices(new, service)
    sessions.append(new.keep(user))
    clock.jump(15 * DAY)
    cluster.await_time(15 * DAY)
    assert all(map(site.at(new).admits, cookies)) and all(map(new.is_signed_in, sessions))
    new.await_days(user, 30, 30, 30, 35)
    assert all(session["kept"] for session in new.listed(user))
    assert new.set_lifetime("keep", "20d").status == 200
    new.await_days(user, 20, 20, 20, 30)
    restart(cluster, 0)
    assert len({report["digest"] for report in reports(new.server)}) == 1
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def write_logouts(site):
    """One user stays signed in, one is disabled, and one expires."""
    with LogoutReceiver(site) as receiver:
        staying, leaver, guest = (site.add_user() for _ in range(3))
        for user in staying, leaver, guest:
            site.tokens(receiver.app, site.sign_in(user))
        site.change_user(leaver, disabled=True)
        site.change_user(guest, expires_at="2020-01-01")
        eventually(lambda: set(receiver.await_sessions().values()) == {leaver.uuid, guest.uuid}, "both users are logged out")


def write_retired_secret(site):
    site.control("app_secret", name=site.add_app(unix=True).name)


def write_unix_accounts(site):
    """Leaves a Unix account with an SSH key, and the reserved name of an erased user."""
    kept, erased = site.add_user(), site.add_user()
    for user in kept, erased:
        add_unix(site, user=user.login)
        key = {"kind": "ssh_key", "label": "Laptop", "key": encode_key("ssh-ed25519", bytes(32))}
        as_user(site, user, "POST", credentials_of(user), key)
    add_unix(site, group=site.add_group(kept, erased)["name"])
    write_retired_secret(site)
    site.manage("POST", f"/v1/identities/{erased.uuid}/erasure")


def test_nodes_of_0_3_0_and_new_nodes_write_every_table_and_keep_equal_databases(start, home, tmp_path, monkeypatch):
    current, new, service = binary(), version(), start.keep(PushService())
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_18)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, push_origins=service.origin, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    restart(cluster, 0)
    assert [cluster.told(number)["version"] for number in range(3)] == [new, "0.3.0", "0.3.0"] and new != "0.3.0"

    for node in cluster.members[:2]:
        for family in write_avatars, write_application_extension, write_signups, write_unix_accounts, write_expiry:
            family(Site(node, ADDRESS))
        rules, _ = write_moderation(node)
        assert all(rules.values()), rules
        Site(node, ADDRESS).manage("PATCH", GENERAL, {"speakers": None})
        assert write_devices(Sessions(node, ADDRESS), service)
        write_names(node, home)
    write_at(cluster, 0, 1)
    upgraded = Site(cluster.members[0], ADDRESS)
    history = f"/v1/identities/{upgraded.add_user().uuid}/history"
    assert "runs Herald 0.3.0" in upgraded.request("GET", history, token=upgraded.admin).json["detail"]
    default_level = "PUT", "/v1/notify?to=@general", {"default": "all"}
    assert "runs Herald 0.3.0" in upgraded.request(*default_level, token=upgraded.admin).json["detail"]
    assert "runs Herald 0.3.0" in opt_out(upgraded).json["detail"]
    hook = add_incoming(upgraded)
    room = f"/v1/activities?to={hook.group['name']}"
    thread = f"thread={as_user(upgraded, hook.reader, 'POST', room, {'text': 'root'})['id']}"

    def reply():
        return [upgraded.request("POST", path, {"text": "reply"}, user=hook.reader.basic)
                for path in (f"{room}&{thread}", f"{hook.path}?{thread}")]
    assert [(answer.status, "0.3.0" in answer.json["detail"]) for answer in reply()] == [(503, True), (503, False)]
    upgraded.manage("PUT", "/v1/settings/herald.mail.missed", b"200")
    assert "are not sent" in upgraded.manage("GET", "/v1/mail")["missed"]["trouble"]
    await_equal_tables(cluster)
    upgraded.manage("PUT", "/v1/settings/herald.mail.missed", b"0")
    assert "account_history" in empty_tables(upgraded.server)
    assert "retired_secrets" in empty_tables(upgraded.server)
    site = Workspace(cluster.members[1], service, start.keep(Receiver()))
    site.await_delivered("first")
    expected = site.describe()
    assert empty_tables(site.server) <= EMPTY_TABLES | HABIT_TABLES
    for number in 1, 2:
        restart(cluster, number)
        await_equal_tables(cluster)
        site.server = site.phone.server = cluster.members[number]
        if number == 2:
            expected["/v1/features"]["features"] += features_from("account_history")
            eventually(lambda: site.ask("GET", "/v1/features") == expected["/v1/features"], "the new features are listed")
        assert site.describe() == expected and site.phone.is_subscribed()
    eventually(lambda: upgraded.request("GET", history, token=upgraded.admin).status == 200, "the history is available")
    write_retired_secret(upgraded)
    write_logouts(upgraded)
    assert opt_out(upgraded).status == 204
    upgraded.manage(*default_level)
    assert [answer.status for answer in reply()] == [202, 200]
    write_at(cluster, 0)
    assert "account_history" not in empty_tables(cluster.members[2])
    assert "retired_secrets" not in empty_tables(cluster.members[2])
    assert "notify_defaults" not in empty_tables(cluster.members[2])
    restart(cluster, 1)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def write_session_ends(site):
    """Makes each change that can end a session or grant."""
    for family in write_sessions, write_grants, write_credentials, write_logouts:
        family(site)
    user, other = site.add_user(), site.add_user()
    site.sign_in(other, site.sign_in(user, site.sign_in(user)))
    tokens = site.tokens(site.add_app(), site.sign_in(user))
    assert site.visit("/oauth/logout", id_token_hint=tokens["id_token"]).status == 200 and not site.accepts(tokens)
    site.sign_in(user)
    site.manage("DELETE", f"/v1/identities/{user.uuid}")
    site.manage("POST", f"/v1/identities/{other.uuid}/erasure")


def test_ended_sessions_are_remembered_only_after_the_last_node_of_0_4_0(start, tmp_path, monkeypatch):
    current, new = binary(), version()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_23)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    for upgraded in 0, 1:
        restart(cluster, upgraded)
        assert [cluster.told(number)["version"] for number in (upgraded, 2)] == [new, "0.4.0"] and new != "0.4.0"
        for number in upgraded, 2:
            write_session_ends(Site(cluster.members[number], ADDRESS))
            await_equal_tables(cluster)
        assert "merged_sign_outs" not in features_of(cluster.members[upgraded])
        assert "ended_sessions" in empty_tables(cluster.members[upgraded])
    write_at(cluster, 0, 2)
    restart(cluster, 2)
    eventually(lambda: "merged_sign_outs" in features_of(cluster.members[0]), "the feature is listed")
    write_session_ends(Site(cluster.members[0], ADDRESS))
    await_equal_tables(cluster)
    assert "ended_sessions" not in empty_tables(cluster.members[2])
    restart(cluster, 1)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def test_marks_saved_messages_and_statuses_wait_for_the_last_node_of_0_6_0(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_28)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    for upgraded in 0, 1:
        restart(cluster, upgraded)
        refusals = write_habits(Site(cluster.members[upgraded], ADDRESS))
        assert [(one.status, "0.6.0" in one.json["detail"]) for one in refusals] == [(503, True)] * 4
        write_thread(Site(cluster.members[2], ADDRESS))
        await_equal_tables(cluster)
        assert "habits" not in features_of(cluster.members[upgraded])
    restart(cluster, 2)
    eventually(lambda: "habits" in features_of(cluster.members[0]), "the feature is listed")
    assert {answer.status for answer in write_habits(Site(cluster.members[0], ADDRESS))} == {204}
    await_equal_tables(cluster)
    assert not HABIT_TABLES & empty_tables(cluster.members[2])
    restart(cluster, 1)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def count_new_logouts(site):
    """Ends access in the three ways that cause no logout in 0.4.0, and returns the number of logouts."""
    user = site.add_user()
    with LogoutReceiver(site) as receiver:
        cookie = site.sign_in(user)
        tokens = site.tokens(receiver.app, cookie, scope="openid offline_access")
        assert site.visit("/oauth/logout", id_token_hint=tokens["id_token"]).status == 200
        site.tokens(receiver.app, site.sign_in(user))
        site.change_app(receiver.app, second_factor=True)
        user = site.add_user()
        site.tokens(receiver.app, site.enrol(user).cookie)
        site.manage("DELETE", credentials_of(user))
        return len(receiver.await_sessions())


def count_entries_of_25_addresses(site):
    user = site.add_user()
    for host in range(25):
        assert site.request("POST", "/v1/sessions", {"login": user.login, "password": user.password},
                            Sec_Fetch_Site="same-origin", X_Forwarded_For=f"192.0.2.{host}").status == 201
    return sum(entry["event"] == "signed_in" for entry in site.manage("GET", f"/v1/identities/{user.uuid}/history")["events"])


def test_logouts_and_histories_follow_the_new_rules_only_after_the_last_node_of_0_4_0(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_23)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, forwarded_from="127.0.0.1", **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    for upgraded in 0, 1:
        restart(cluster, upgraded)
        for site in Site(cluster.members[upgraded], ADDRESS), Site(cluster.members[2], ADDRESS):
            assert (count_new_logouts(site), count_entries_of_25_addresses(site)) == (0, 20)
            await_equal_tables(cluster)
    restart(cluster, 2)
    eventually(lambda: "complete_logouts" in features_of(cluster.members[0]), "the feature is listed")
    site = Site(cluster.members[0], ADDRESS)
    assert (count_new_logouts(site), count_entries_of_25_addresses(site)) == (3, 25)
    await_equal_tables(cluster)
    assert set(tables_of(cluster.members[2])["logouts"]["offline"]) == {0}
    restart(cluster, 1)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def test_a_sign_out_at_an_upgraded_node_that_continued_alone_reaches_the_nodes_of_0_4_0(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_23)))
    with network(3) as machines:
        cluster = Surviving.founded(lambda **options: start(address=ADDRESS, **options), tmp_path, machines)
        monkeypatch.setenv("HERALDD", str(current))
        alone = Site(upgrade(cluster, 0), ADDRESS)
        cookie = alone.sign_in(alone.add_user())
        await_equal_tables(cluster)
        cluster.cut_off(0)
        cluster.goes_on(0)
        eventually(lambda: "merged_sign_outs" in features_of(alone.server), "the node uses its own batch level")
        alone.sign_out(cookie)
        cluster.come_together()
        await_equal_tables(cluster)
        assert not any(alone.at(node).is_signed_in(cookie) for node in cluster.members)


def request_collaboration_writes(school, service):
    """Sends each write of user rooms, reactions, webhooks, push and files. Returns each request with its response."""
    ann, other = school["ann"].uuid, school["bo"].uuid
    message = path_of(ask_as(school, "ann", "POST", "/v1/activities?to=7b", {"text": "hello"}).json["name"])
    room = f"/v1/rooms/{uuid4()}"  # No room, reserved name or webhook can exist yet.
    file = uuid4()
    of_user = [
        ("POST", "/v1/files", {"name": "early", "size": 1}), ("PUT", f"/v1/files/{file}", b"x"),
        ("DELETE", f"/v1/files/{file}", None), ("POST", f"/v1/activities?to=7b&files={file}", {"text": "early"}),
        ("PUT", f"{message}/reactions/{THUMB}", None), ("DELETE", f"{message}/reactions/{THUMB}", None),
        ("PUT", f"{message}/pin", None), ("DELETE", f"{message}/pin", None), ("POST", "/v1/typing?to=7b", None),
        ("PUT", "/v1/notify?to=7b", {"notify": "all"}), ("PUT", f"/v1/blocks/{other}", None),
        ("DELETE", f"/v1/blocks/{other}", None), ("POST", "/v1/rooms", {"name": "early"})]
    of_admin = [
        ("DELETE", f"/v1/file-usage/{ann}", None),
        ("POST", "/v1/rooms", {"name": "early"}), ("PATCH", room, {"archived": True}), ("DELETE", room, None),
        ("PUT", f"{room}/members/{ann}", None), ("DELETE", f"{room}/members/{ann}", None),
        ("DELETE", "/v1/room-names/early", None),
        ("PUT", "/v1/topic?to=7b", {"topic": "Early"}), ("POST", "/v1/identities", {"login": "robot", "bot": True}),
        ("POST", "/v1/webhooks", {"name": "early", "url": UNUSED_URL, "to": "7b"}),
        ("POST", "/v1/webhooks", {"name": "early", "url": UNUSED_URL, "accounts": True}),
        ("POST", "/v1/webhooks", {"name": "early", "to": "7b", "as": "robot"}),
        ("PATCH", "/v1/webhooks/early", {"paused": True}), ("DELETE", "/v1/webhooks/early", None)]
    phone = service.device().sign_in(school.server, school["ann"].user)
    of_phone = [("GET", "/v1/push", None), ("PUT", "/v1/push", phone.subscription), ("POST", "/v1/push/test", None),
                ("DELETE", "/v1/push", None)]
    return [*((one, ask_as(school, "ann", *one)) for one in of_user), *((one, ask_as(school, "chief", *one)) for one in of_admin),
            *((one, phone.request(*one)) for one in of_phone)]


def features_of(node):
    return ask(node, "GET", "/v1/features")[1].get("features")


def test_user_rooms_webhooks_and_push_wait_for_the_last_node_and_then_work_at_every_node(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_6)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    monkeypatch.setenv("HERALDD", str(current))
    school = School(cluster.members[0], {"7b": ["ann", "bo"], "@tea": ["ann"]}, "chief")
    assert control(school.server, command="admin_add", login="chief")["ok"]
    service = add_push_service(start, cluster)
    upgrade(cluster, 0)
    school.server = upgrade(cluster, 1)
    cluster.join(cluster.new_token(), push_origins=service.origin)  # This node never had a database of 0.1.0c.
    cluster.await_ready()

    assert features_of(school.server) == []
    wrong = [f"{request[:2]}: {response.status} {response.body}"
             for request, response in request_collaboration_writes(school, service)
             if response.status != 503 or "runs Herald 0.1.0" not in response.json["detail"]]
    assert not wrong, "\n".join(wrong)
    hook = ask_as(school, None, "POST", f"/hooks/{'A' * 43}", b"alert", token=None)
    assert hook.status == 503 and "every node of the cluster is upgraded" in hook.json["detail"]
    for path in "/v1/rooms", "/v1/room-names", "/v1/blocks", "/v1/webhooks", "/v1/read", "/v1/messages?to=7b&pinned=true":
        assert ask_as(school, "bo" if "7b" in path else "chief", "GET", path).status == 200
    school.set("herald.files.size", "1GiB")
    assert features_of(school.server) == [] and Files(school.server, school["ann"]).page()["max"] == 0
    school.ask("DELETE", "/v1/settings/herald.files.size")
    await_equal_tables(cluster)

    restart(cluster, 2)
    for number, node in enumerate(cluster.members):
        eventually(lambda node=node: features_of(node) == UPGRADED_FEATURES, "the features are listed")
        school.server = node
        assert "herald.rooms" in ask_as(school, "ann", "POST", "/v1/rooms", {"name": "mine"}).json["detail"]
        assert ask_as(school, "chief", "POST", "/v1/rooms", {"name": "tea"}).code == "room_taken"
        room = UserRoom.create(school, "chief", f"room{number}", "ann")
        assert ask_as(school, "ann", "POST", f"/v1/typing?{room.to}").status == 204
        assert ask_as(school, "ann", "POST", "/v1/activities?to=@tea", {"text": "to the group"}).status == 202
        messages = ask_as(school, "ann", "GET", "/v1/messages?to=@tea").json["messages"]
        assert [message["group"] for message in messages] == [school.groups["@tea"]] * (number + 1)

    site = Workspace(cluster.members[2], service, start.keep(Receiver()))
    expected = site.describe()
    await_equal_tables(cluster)
    for node in cluster.members:
        site.server = site.phone.server = node
        assert site.describe() == expected and site.phone.is_subscribed()
    site.check_rules()
    site.await_delivered("first")
    restart(cluster, 0)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def test_nodes_agree_on_message_ids_after_a_clock_was_centuries_ahead(start, tmp_path, monkeypatch):
    current, clock = binary(), WallClock(tmp_path)
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_6)))
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, env=clock.env, **options), tmp_path)
    cluster.await_ready()
    monkeypatch.setenv("HERALDD", str(current))
    user = Site(cluster.members[0], ADDRESS).add_user()

    def post(number):
        site = Site(cluster.members[number], ADDRESS)
        return as_user(site, user, "POST", "/v1/activities?to=@general", {"text": "hello"})["id"]
    clock.jump(200 * 365 * 86400)
    assert post(0) == 2**52  # the highest ID that a wall clock can cause
    clock.jump(0)
    for upgraded in range(2):
        restart(cluster, upgraded)
        assert post(upgraded) == 2**52 + upgraded + 1  # Old nodes can only count up from there.
        await_equal_tables(cluster)
    restart(cluster, 2)
    eventually(lambda: post(2) > 2**52 + 10000, "the IDs depend on the time again")
    await_equal_tables(cluster)
    restart(cluster, 0)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def test_nodes_agree_on_a_large_expiry_that_begins_before_the_upgrade_and_ends_after_it(start, tmp_path, monkeypatch):
    current, backlog = binary(), 100_000  # Old nodes remove at most 10,000 rows a second, and 1,000 while idle.
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_6)))
    site = Site(start(address=ADDRESS, data=tmp_path / "member0"), ADDRESS)
    user = site.add_user()
    as_user(site, user, "POST", "/v1/activities?to=@general", {"text": "old"})
    site.server.stop()
    add_backlog(site.server, backlog, days=40)
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    monkeypatch.setenv("HERALDD", str(current))
    restart(cluster, 0)

    site = Site(cluster.members[0], ADDRESS)
    as_user(site, user, "POST", "/v1/activities?to=@general", {"text": "recent"})
    assert site.request("PUT", "/v1/settings/herald.history.age", b"30d", token=site.admin).status == 201
    eventually(lambda: count_rows(cluster.members[2]) < backlog, "an old node removes rows")
    for number in 1, 2:
        restart(cluster, number)
    eventually(lambda: count_messages(site, user, "to=@general") == 1, "the remaining rows are hidden")
    eventually(lambda: [count_rows(node) for node in cluster.members] == [1] * 3, "the remaining rows are removed", 120)
    await_equal_tables(cluster)
    restart(cluster, 0)
    assert not list(tmp_path.glob("*/cluster/abandoned-*")) and not any(node.count_log("diverged") for node in start.servers)


def test_an_upgraded_node_that_continued_alone_does_not_stop_the_old_nodes_that_it_rejoins(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_6)))
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        monkeypatch.setenv("HERALDD", str(current))
        alone = upgrade(cluster, 0)
        cluster.cut_off(0)
        cluster.goes_on(0)
        eventually(lambda: ask(alone, "GET", "/v1/features")[1].get("features"), "the node uses its own batch level")
        assert ask(alone, "POST", "/v1/identities", {"login": "merged", "first_name": "Nora"})[0] == 201
        cluster.come_together()
        eventually(lambda: ask(cluster.members[1], "GET", "/v1/identities?login=merged")[0] == 200,
                   cluster.members[1].log_text, 60)
        await_equal_tables(cluster)
