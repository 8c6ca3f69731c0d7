"""Writes every family of replicated change, for recorded clusters and for clusters in which two releases run.

To cover a new feature, write a function that takes a WritingSite, and add it to FAMILIES with the feature's batch level.
test_mixed_cluster.py fails if a table stays empty, so it names a new table that nothing here writes."""

import sqlite3
from collections.abc import Callable
from contextlib import closing
from pathlib import Path
from typing import Any

from .avatars import LOGO, avatar_path, png
from .clock import eventually
from .collaboration import THUMB, Workspace
from .command import herald_run, url
from .factors import ADDRESS, cookie_of, credentials_of
from .files import Files
from .foreign_hashes import CHEAP_SCRYPT, HASHES, PASSWORD, let_in, move
from .forward import Site as ProtectedSite
from .http import Answer
from .lapses import await_lapse
from .lifetimes import Sessions
from .logouts import LogoutReceiver
from .mail_requests import add_user, reset
from .mail_server import MailServer
from .moderation import GENERAL, READ_ONLY, Dispute
from .names import new_name
from .openid import User
from .push import PushService
from .receiver import Receiver
from .replicas import reports, tables_of
from .room_requests import path_of
from .server import Server, run
from .signups import write_guest_signups, write_signups
from .site_files import Site as SiteFiles
from .site_files import secret
from .ssh_keys import encode_key
from .unix import add_unix
from .upstream import MockProvider, get_proof
from .user_rooms import UserRoom
from .webhooks import UNUSED_URL, add_incoming, listed

FACTOR_SETTING = "/v1/settings/herald.second_factor"


class Services:
    """The other servers that the writes need. Each node must have `options()`."""

    def __init__(self, folder: Path) -> None:
        self.home = folder / "home"
        self.home.mkdir(exist_ok=True)
        self.smtp, self.push, self.receiver = MailServer(folder), PushService(), Receiver()
        self.upstream = MockProvider()

    def options(self) -> dict[str, Any]:
        """Returns those that the program in HERALDD knows."""
        known = run("--help").stdout
        options = self.upstream.options("10s", ADDRESS, forwarded_from="127.0.0.1", push_origins=self.push.origin)
        return {name: value for name, value in (options | self.smtp.options()).items() if f"--{name.replace('_', '-')}" in known}

    def close(self) -> None:
        with closing(self.smtp), closing(self.push), closing(self.upstream):
            self.receiver.close()


class WritingSite(Sessions):
    """`level` is the highest batch level that all nodes support."""

    def __init__(self, node: Server, services: Services) -> None:
        super().__init__(node, ADDRESS)
        self.services, self.level = services, min(report["level"] for report in reports(node))


def as_user(site: WritingSite, user: User, method: str, path: str, body: object = None) -> Any:
    response = site.request(method, path, body, user=(user.login, user.password))
    assert response.status < 300, response
    return response.json if response.body else None


def post(site: WritingSite, user: User, room: str, text: str) -> Any:
    return as_user(site, user, "POST", f"/v1/activities?{room}", {"text": text})


def count_messages(site: WritingSite, user: User, room: str) -> int:
    return len(as_user(site, user, "GET", f"/v1/messages?{room}")["messages"])


# --- accounts and sign-ins -------------------------------------------------------------------------------------------

def write_accounts(site: WritingSite) -> None:
    changed, deleted = site.add_user(), site.add_user()
    site.change_user(changed, login=new_name(), name="Changed", email=f"{new_name()}@example.org", email_verified=True)
    site.change_user(changed, password="another password", disabled=True)
    site.manage("DELETE", f"/v1/identities/{deleted.uuid}")
    assert site.request("POST", "/v1/identities", {"login": new_name()}, Idempotency_Key=new_name("a key ") * 2).status == 201
    imported, _ = move(site.server, site.admin)
    assert let_in(site.server, imported)
    eventually(lambda: HASHES["bcrypt"] not in tables_of(site.server)["accounts"]["secret_hash"], "the hash is replaced")


def write_settings(site: WritingSite) -> None:
    kept, deleted = (f"/v1/settings/{new_name()}" for _ in range(2))
    for path in (kept, kept, deleted):
        assert site.request("PUT", path, new_name().encode(), token=site.admin).status < 300
    site.manage("DELETE", deleted)


def write_admin_tokens(site: WritingSite) -> None:
    site.control("token_add", label="backend", act_for_everyone=True, full_rights=True)
    site.control("token_revoke", id=site.control("token_add", label="lost")["id"])


def write_scoped_tokens(site: WritingSite) -> None:
    token = site.control("scoped_token_add", label="ci", scopes=["act-as"], act_for_everyone=True)["token"]
    path = f"/v1/activities?to=@general&as={site.add_user().login}"
    assert site.request("POST", path, {"text": "one"}, token=token).status == 202
    assert site.request("GET", "/v1/groups", token=token).status == 403


def write_groups(site: WritingSite) -> None:
    staying, leaving = site.add_user(), site.add_user()
    path = f"/v1/groups/{site.add_group(staying, leaving)['uuid']}"
    site.manage("PATCH", path, {"name": new_name("group")})
    site.manage("PUT", f"{path}/members/{staying.uuid}", {"muted": True})
    site.manage("DELETE", f"{path}/members/{leaving.uuid}")
    site.manage("DELETE", f"/v1/groups/{site.add_group(staying)['uuid']}")


def write_group_rooms(site: WritingSite) -> None:
    staying, leaving, newcomer = (site.add_user() for _ in range(3))
    kept, closed = (site.manage("POST", "/v1/rooms", {"name": new_name()})["uuid"] for _ in range(2))
    path = f"/v1/groups/{site.add_group(staying, leaving)['uuid']}"
    site.manage("PATCH", path, {"rooms": [kept, closed]})
    as_user(site, leaving, "DELETE", f"/v1/rooms/{kept}/members/{leaving.uuid}")
    site.manage("PATCH", f"/v1/rooms/{closed}", {"private": True})
    site.manage("PUT", f"{path}/members/{newcomer.uuid}", {})
    site.manage("POST", "/v1/groups", {"name": new_name("group"), "rooms": [kept]})


def write_sessions(site: WritingSite) -> None:
    user, other = site.add_user(), site.add_user()
    site.sign_out(site.sign_in(user))
    assert site.session(link=site.link(user), password="another password").status == 201
    site.sign_in(other)
    site.manage("DELETE", f"/v1/identities/{other.uuid}/sessions")
    site.link(other)


def write_links(site: WritingSite) -> None:
    """From level 5 on, each of these events ends a link, and a verified address cannot become another user's login."""
    address, lost = f"{new_name()}@example.org", site.control("token_add", label="lost")
    replaced, readdressed, promoted, revoked = (site.add_user() for _ in range(4))
    for user in replaced, replaced, readdressed, promoted:
        site.link(user)
    assert site.request("POST", f"/v1/identities/{revoked.uuid}/links", token=lost["token"]).status == 201
    site.change_user(readdressed, email=address, email_verified=True)
    site.control("admin_add", login=promoted.login)
    site.control("token_revoke", id=lost["id"])
    status = site.request("POST", "/v1/identities", {"login": address}, token=site.admin).status
    assert status == (409 if site.level >= 5 else 201)


def write_many_sessions(site: WritingSite) -> None:
    """Exceeds the limits of a user's sessions and of the sign-ins in the account's history."""
    user = site.add_user()
    for host in range(25):
        assert site.request("POST", "/v1/sessions", {"login": user.login, "password": user.password},
                            Sec_Fetch_Site="same-origin", X_Forwarded_For=f"192.0.2.{host}").status == 201


def write_applications(site: WritingSite) -> None:
    app, user, chief = site.add_app(), site.add_user(), site.add_admin()
    site.change_app(app, stream=True, rooms=None)
    site.control("app_secret", name=app.name)
    site.control("app_delete", name=site.add_app().name)
    as_user(site, chief, "POST", "/v1/keys", {"now": True})
    site.change_user(user, login=new_name())
    as_user(site, chief, "DELETE", f"/v1/reserved-logins/{user.login}")
    site.manage("DELETE", f"/v1/identities/{user.uuid}")


def write_grants(site: WritingSite) -> None:
    public, confidential, cookie = site.add_app(public=True), site.add_app(), site.sign_in(site.add_user())
    assert site.accepts(site.refresh(public, site.tokens(public, cookie)).json)
    revoked = site.tokens(confidential, cookie)
    assert site.post("/oauth/revoke", confidential, token=revoked["refresh_token"]).status == 200
    assert not site.accepts(revoked)


def write_credentials(site: WritingSite) -> None:
    user, cleared = site.add_user(), site.add_user()
    app = site.enrol(user)
    assert site.session(user, code=app.next_code()).status == site.session(user, code=app.recovery_codes[0]).status == 201
    assert site.use_passkey(site.add_passkey(user, app.cookie)).status == 201
    _, removed = (site.add(user, app.cookie, "app_password", label=label) for label in ("kept", "removed"))
    assert site.send(app.cookie, "DELETE", f"{credentials_of(user)}/{removed['id']}").status == 204
    site.add_passkey(cleared)
    site.manage("DELETE", credentials_of(cleared))


def write_lost_factors(site: WritingSite) -> None:
    """From level 7 on, a passkey's session ends with a reset of the factors, and a passkey survives a reset by mail."""
    robbed, forgetful = site.add_user(), add_user(site)
    by_code = site.enrol(robbed).cookie
    cookie = cookie_of(site.use_passkey(site.add_passkey(robbed, by_code)))
    site.tokens(site.add_app(), cookie)
    site.manage("DELETE", credentials_of(robbed))
    assert site.is_signed_in(by_code) == (site.level < 35)
    site.add_passkey(forgetful)
    reset(site, forgetful.login)
    assert site.session(link=site.services.smtp.wait_link(forgetful.email), password="another password").status == 201
    assert (not site.is_signed_in(cookie)) == (site.kinds(forgetful) == ["passkey"]) == (site.level >= 7)


def write_privacy(site: WritingSite) -> None:
    login = new_name()
    assert site.request("POST", "/v1/identities", {"login": login}).status == 201
    assert login in site.control("private", value="off")["privacy"]["self_registered"]["logins"]


def write_application_extension(site: WritingSite) -> None:
    name = site.control("app_add", body={
        "name": new_name("App"), "everyone": True, "forward": "https://tv.example.net", "display_name": "TV",
        "url": "https://tv.example.net/web", "scopes": ["email"], "claims": [{"name": "roles", "value": ["viewer"]}]})["name"]
    site.control("app_claim_add", name=name, body={"name": "roles", "value": ["admin"], "group": site.add_group()["name"]})


def write_other_passwords(site: WritingSite) -> None:
    user, login = site.add_user(), new_name()
    short = site.add(user, site.sign_in(user), "app_password", label="TV", short=True)
    site.manage("POST", "/v1/identities", {"login": login, "password_hash": CHEAP_SCRYPT})
    assert site.server.lets_in(user.login, short["password"]) and let_in(site.server, (login, PASSWORD))


def write_job_title(site: WritingSite) -> None:
    site.change_user(site.add_user(job_title="Engineer"), job_title="Head of support")


def write_names(site: WritingSite) -> None:
    file, logins = site.services.home / "users.csv", [new_name() for _ in range(3)]
    rows = [f"{login},Nora,van der Veen,{login}@example.org\n" for login in logins]
    heading = "login,first name,last name,email\n"
    file.write_text(heading + rows[0] + rows[1])
    done = herald_run(file.parent, "import", file, "--update", HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.admin)
    assert done.returncode == 0, done
    site.manage("POST", "/v1/import", (heading + rows[2]).encode())
    assert {site.manage("GET", f"/v1/identities?login={login}")["last_name"] for login in logins} == {"van der Veen"}
    site.change_user(site.add_user(first_name="Ida", last_name="de Wit"), name="Ida Smit")
    body = {"login": new_name(), "last_name": "Smit"}
    assert site.request("POST", "/v1/identities", body, Idempotency_Key=new_name("a key ") * 2).status == 201


def write_devices(herald: WritingSite) -> None:
    """Replaces and evicts sessions. From level 13 on, 20 sign-ins spare a kept session, its subscription and its site."""
    site, user, other = ProtectedSite(herald), herald.add_user(), herald.add_user()
    for successor, keep in (other, True), (user, False), (user, True):
        phone = herald.services.push.subscribe(herald.server, (user.login, user.password))
        cookie = site.enter(phone.cookie)
        phone.cookie = cookie_of(herald.open(successor, keep, phone.cookie))
        assert (site.admits(cookie), phone.is_subscribed()) == (successor is user, successor is user and keep)
    for _ in range(20):
        site.enter(herald.sign_in(user))
    assert {herald.is_signed_in(phone.cookie), phone.is_subscribed(), site.admits(cookie)} == {herald.level >= 13}


def write_lifetimes(site: WritingSite) -> None:
    """A lower setting shortens the existing sessions only from level 13 on."""
    site.keep(site.add_user())
    assert site.set_lifetime("keep", "25d").status < 300
    site.manage("DELETE", "/v1/settings/herald.session.keep")


def write_site_passwords(site: WritingSite) -> None:
    user, protected = site.add_user(), ProtectedSite(site)
    site.change_app(protected, app_passwords=True)
    site.add(user, site.sign_in(user), "app_password", label="TV", app=protected.name)


def write_unix_accounts(site: WritingSite) -> None:
    """Leaves a Unix account with an SSH key, a replaced secret of Linux hosts, and the reserved name of an erased user."""
    kept, erased = site.add_user(), site.add_user()
    for user in kept, erased:
        add_unix(site, user=user.login)
        key = {"kind": "ssh_key", "label": "Laptop", "key": encode_key("ssh-ed25519", bytes(32))}
        as_user(site, user, "POST", credentials_of(user), key)
    add_unix(site, group=site.add_group(kept, erased)["name"])
    site.control("app_secret", name=site.add_app(unix=True).name)
    site.manage("POST", f"/v1/identities/{erased.uuid}/erasure")


def write_logouts(site: WritingSite) -> None:
    """One user stays signed in, one is disabled, and one expires."""
    with LogoutReceiver(site) as receiver:
        staying, leaver, guest = (site.add_user() for _ in range(3))
        for user in staying, leaver, guest:
            site.tokens(receiver.app, site.sign_in(user))
        site.change_user(leaver, disabled=True)
        site.change_user(guest, expires_at="2020-01-01")
        eventually(lambda: set(receiver.await_sessions().values()) == {leaver.uuid, guest.uuid}, "both users are logged out")


def write_ends_of_access(site: WritingSite) -> None:
    """Ends access in the three ways that cause a logout only from level 25 on."""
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
        assert len(receiver.await_sessions()) == (3 if site.level >= 25 else 0)


def write_session_ends(site: WritingSite) -> None:
    user, other = site.add_user(), site.add_user()
    site.sign_in(other, site.sign_in(user, site.sign_in(user)))
    tokens = site.tokens(site.add_app(), site.sign_in(user))
    assert site.visit("/oauth/logout", id_token_hint=tokens["id_token"]).status == 200 and not site.accepts(tokens)
    site.sign_in(user)
    site.manage("DELETE", f"/v1/identities/{user.uuid}")
    site.manage("POST", f"/v1/identities/{other.uuid}/erasure")


# --- rooms -----------------------------------------------------------------------------------------------------------

def write_messages(site: WritingSite) -> None:
    author, reader = site.add_user(), site.add_user()
    group = site.add_group(author, reader)
    site.manage("PATCH", f"/v1/groups/{group['uuid']}", {"past": "all", "max_age": "90d"})
    site.manage("PUT", f"/v1/groups/{group['uuid']}/members/{author.uuid}", {"moderator": True})
    for room, own in ((f"to={group['name']}",) * 2, ("to=@general",) * 2, (f"with={reader.login}", f"with={author.login}")):
        edited, deleted = (post(site, author, room, text) for text in ("one", "two"))
        as_user(site, author, "PUT", path_of(edited["name"]), {"text": "edited"})
        as_user(site, author, "DELETE", path_of(deleted["name"]))
        post(site, reader, own, "purged")
    as_user(site, reader, "PUT", f"/v1/read?{own}", {"id": edited["id"]})
    site.manage("DELETE", f"/v1/messages?by={reader.uuid}")


def write_expiry(site: WritingSite) -> None:
    """Lets a message expire, and then removes the limit. The room records the expired ID from level 9 on."""
    user = site.add_user()
    group = site.add_group(user)
    path, room = f"/v1/groups/{group['uuid']}", f"to={group['name']}"
    message = post(site, user, room, "expires")
    site.manage("PATCH", path, {"max_age": "1s"})
    eventually(lambda: message["id"] not in tables_of(site.server)["messages"]["id"], "the row is removed")
    site.manage("PATCH", path, {"max_age": None})
    assert count_messages(site, user, room) == 0
    assert any(tables_of(site.server)["rooms"].get("expired", [])) == (site.level >= 9)


def write_suspension(site: WritingSite) -> None:
    """From level 7 on, a member who is re-enabled can still read the earlier messages."""
    user = site.add_user()
    room = f"to={site.add_group(user)['name']}"
    post(site, user, room, "before")
    for disabled in True, False:
        site.change_user(user, disabled=disabled)
    assert count_messages(site, user, room) == (site.level >= 7)


def write_webhooks(site: WritingSite) -> None:
    assert add_incoming(site).post(b"hello").status == 200
    token = site.control("token_add", label="lost")
    webhook = {"name": new_name("paused"), "url": UNUSED_URL, "to": site.add_group()["name"]}
    assert site.request("POST", "/v1/webhooks", webhook, token=token["token"]).status == 201
    site.control("token_revoke", id=token["id"])
    assert listed(site, webhook["name"])["paused"]


def write_newcomer(site: WritingSite) -> None:
    """A new user joins a user room and is added to a group. These rooms and General have two older messages."""
    author = site.add_user()
    group, room = site.add_group(author)["uuid"], as_user(site, author, "POST", "/v1/rooms", {"name": new_name()})["uuid"]
    site.manage("PATCH", f"/v1/groups/{group}", {"past": "all"})
    for to in ["@general", group, room] * 2:
        post(site, author, f"to={to}", "earlier")
    user = site.add_user()
    site.manage("PUT", f"/v1/groups/{group}/members/{user.uuid}", {})
    as_user(site, user, "PUT", f"/v1/rooms/{room}/members/{user.uuid}")


def write_many_reactions(site: WritingSite) -> None:
    """From level 15 on, the deletion of a user announces only 100 of the reactions that it removes."""
    author, leaver = site.add_user(), site.add_user()
    cookie, room = site.sign_in(leaver), f"to={site.add_group(author, leaver)['name']}"
    for _ in range(105):
        message = post(site, author, room, "liked")
        assert site.send(cookie, "PUT", f"{path_of(message['name'])}/reactions/{THUMB}").status < 300
    site.manage("DELETE", f"/v1/identities/{leaver.uuid}")


def write_avatars(site: WritingSite) -> None:
    kept, removed, deleted = (site.add_user() for _ in range(3))
    assert site.request("PUT", "/v1/settings/herald.files.size", b"1GiB", token=site.admin).status < 300
    for path in LOGO, *(avatar_path(user.uuid) for user in (kept, kept, removed, deleted)):
        site.manage("PUT", path, png())
    site.manage("DELETE", avatar_path(removed.uuid))
    site.manage("DELETE", f"/v1/identities/{deleted.uuid}")


def write_moderation(site: WritingSite) -> None:
    """Tries each rule of moderation. They are in force from level 16 on."""
    dispute = Dispute(site.server, private=True)
    room, school, files = dispute.room, dispute.school, Files(site.server, dispute.school["owner"])
    direct, file = dispute.post("member", f"with={school['owner'].uuid}"), files.upload(b"evidence")
    files.attach(room.to, file)
    own, warning, pinned, kept, complaint = map(dispute.post, ("owner", "admin", "friend", "member", "member"))
    rules = {"joins": bool(room.get("member", "/joins", check=False).json.get("joins"))}

    def attempt(rule: str, *answers: Answer) -> None:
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
    assert set(rules.values()) == {site.level >= 16}, rules
    if rules["speakers"]:
        site.manage("PATCH", GENERAL, {"speakers": None})


def write_notification_choices(site: WritingSite) -> None:
    assert site.request("PUT", "/v1/notify/email", {"enabled": False}, user=site.add_user().basic).status == 204
    site.manage("PUT", f"/v1/notify?to={site.add_group()['name']}", {"default": "all"})
    for limit in b"200", b"0":
        site.manage("PUT", "/v1/settings/herald.mail.missed", limit)


def write_thread(site: WritingSite) -> None:
    """From level 26 on, a reply adds followers."""
    author, replier, mentioned = (site.add_user() for _ in range(3))
    room = f"to={site.add_group(author, replier, mentioned)['name']}"
    thread = f"{room}&thread={post(site, author, room, 'root')['id']}"
    reply = as_user(site, replier, "POST", f"/v1/activities?{thread}", {"content": f"@{mentioned.login}"})
    as_user(site, author, "PUT", f"/v1/read?{room}", {"id": reply["id"]})
    post(site, replier, thread, "unread")


def write_group_mentions(site: WritingSite) -> None:
    """From level 33 on, a message stores the groups that it mentions."""
    author, member = site.add_user(), site.add_user()
    text = f"@{site.add_group(member)['name']}"
    root = post(site, author, "to=@general", text)["id"]
    post(site, author, f"to=@general&thread={root}", text)
    as_user(site, author, "PUT", f"/v1/activities/log.rooms/{root}", {"text": f"{text} please"})
    page = as_user(site, member, "GET", f"/v1/messages?to=@general&thread={root}")["messages"]
    assert ["mentioned_groups" in one for one in page] == [site.level >= 33] * 2


def write_follows(site: WritingSite) -> None:
    author, follower = site.add_user(), site.add_user()
    thread = f"to=@general&thread={post(site, author, 'to=@general', 'root')['id']}"
    as_user(site, follower, "PUT", f"/v1/threads?{thread}", {"following": True})
    reply = post(site, author, f"{thread}&in_room=true", "reply")["id"]
    as_user(site, follower, "PUT", f"/v1/threads?{thread}", {"read": reply})
    as_user(site, follower, "PUT", "/v1/read?to=@general&replies=false", {"id": reply})
    as_user(site, author, "PUT", f"/v1/threads?{thread}", {"following": False})


def write_program_rooms(site: WritingSite) -> None:
    """An application is limited to a room, a room becomes quiet, and an admin moderates a temporary room."""
    site.add_app(stream=True, rooms=[site.add_group()["name"]])
    dispute = Dispute(site.server, temporary=True)
    room, message = dispute.room, dispute.post("member")
    answers = [dispute.ask("owner", "PUT", f"/v1/notify?{room.to}", {"default": "none"}), room.put("admin", "friend", muted=True),
               dispute.ask("admin", "PUT", f"{message}/pin"), dispute.ask("admin", "DELETE", message),
               dispute.ask("owner", "DELETE", UserRoom.create(dispute.school, "owner", new_name("game"), temporary=True).path)]
    assert all(answer.status < 300 for answer in answers), answers


def write_habits(site: WritingSite) -> None:
    """Marks a room and a thread as unread, saves a message and sets a status."""
    user = site.add_user()
    root = post(site, user, "to=@general", "root")["id"]
    reply = post(site, user, f"to=@general&thread={root}", "reply")["id"]
    for path, body in (("/v1/read?to=@general", {"id": root}), ("/v1/read?to=@general", {"unread": root}),
                       (f"/v1/threads?to=@general&thread={root}", {"unread": reply}),
                       (f"/v1/activities/log.rooms/{root}/saved", None),
                       (f"/v1/identities/{user.uuid}/status", {"text": "Away"})):
        as_user(site, user, "PUT", path, body)


def write_favorites(site: WritingSite) -> None:
    user, other = site.add_user(), site.add_user()
    for room, favorite in ("to=@general", True), (f"with={other.uuid}", True), ("to=@general", False):
        as_user(site, user, "PUT", f"/v1/read?{room}", {"favorite": favorite})


def write_revoked_secrets(site: WritingSite) -> None:
    """A site file changes a token and a webhook, and then deletes them. From level 30 on, their secrets cannot return."""
    name, files = new_name(), SiteFiles(site.server, site.services.home)
    token, hook = {"scope": "metrics", "token-secret": secret(f"token-{name}")}, {"as": name, "webhook-secret": secret(name)}
    app = {"redirect": "https://wiki.example/cb", "everyone": True, "client-secret": secret(f"app-{name}")}
    file = {"apps": {name: app}, "webhooks": {name: hook | {"to": "@general"}}, "tokens": {name: token}}
    files.apply(file)
    files.apply({"webhooks": {name: hook | {"to": site.add_group()["name"]}}, "tokens": {name: token | {"scope": "backup"}}})
    files.apply({section: {name: {"absent": True}} for section in file})
    assert files.attempt(file).stderr.count("was revoked") == (3 if site.level >= 30 else 0)


def write_room_kinds(site: WritingSite) -> None:
    """From level 32 on, a new conversation and a renamed one store their kinds."""
    user, other = site.add_user(), site.add_user()
    for new in None, new_name():
        name = as_user(site, user, "GET", f"/v1/rooms?members={other.uuid}")["free_name"]
        room = as_user(site, user, "POST", "/v1/rooms", {"name": name, "private": True})
        as_user(site, user, "PATCH", f"/v1/rooms/{room['uuid']}", {"name": new or name})


def write_guests(site: WritingSite) -> None:
    """A user who becomes a guest is logged out of an application for everyone, unless a group admits the guest."""
    user, member = site.add_user(), site.add_user()
    group = site.add_group(user, member)
    as_user(site, user, "POST", "/v1/rooms", {"name": new_name()})
    site.manage("PUT", f"/v1/groups/{group['uuid']}/members/{user.uuid}", {"moderator": True})
    with LogoutReceiver(site) as receiver:
        site.change_app(receiver.app, everyone=True, groups=[group["name"]])
        site.tokens(receiver.app, site.sign_in(user))
        responses = [site.request("POST", "/v1/identities", {"login": new_name(), "guest": True}, token=site.admin,
                                  Idempotency_Key=new_name("a key ") * 2),
                     site.request("PATCH", f"/v1/identities/{user.uuid}", {"guest": True}, token=site.admin)]
        assert all(one.status < 300 for one in responses), responses
        for signing_in in user, member:
            site.tokens(receiver.app, site.sign_in(signing_in))
        site.manage("DELETE", f"/v1/groups/{group['uuid']}")
        site.change_app(receiver.app, groups=[])
        assert list(receiver.await_sessions().values()) == [user.uuid] * 2
    site.change_user(user, guest=False)


def write_required_factor(site: WritingSite) -> None:
    """It must come last, because the logouts for the closed receivers of earlier writers stay due until the next round."""
    user, cookie = site.add_user(), site.enrol(site.add_admin()).cookie
    with LogoutReceiver(site) as receiver:
        site.tokens(receiver.app, site.sign_in(user))
        assert site.send(cookie, "PUT", FACTOR_SETTING, b"on").status == 201
        assert receiver.verify(eventually(receiver.accepted, "the logout arrives")[0])["sub"] == user.uuid
        site.add_passkey(user)
    assert site.send(cookie, "DELETE", FACTOR_SETTING).status == 204


def write_connected_accounts(site: WritingSite) -> None:
    """It leaves no connected account enabled, because that would lapse during a later check."""
    owner, invited, assigned = (site.add_user() for _ in range(3))
    created, newcomer, waiting = (new_name() for _ in range(3))

    def proof(subject: str) -> Any:
        return get_proof(site.server, site.services.upstream, subject)["proof"]
    responses = [site.send(site.sign_in(owner), "POST", "/v1/sessions", {"proof": proof(owner.login), "connect": True}),
                 site.session(proof=proof(invited.login), link=site.link(invited)),
                 site.request("PATCH", f"/v1/identities/{assigned.uuid}", {"provider_subject": assigned.login}, token=site.admin),
                 site.request("POST", "/v1/identities", {"login": created, "provider_subject": created}, token=site.admin),
                 *(site.request("POST", "/v1/identities", {"proof": proof(one), "login": one}) for one in (newcomer, waiting))]
    assert [one.status for one in responses] == [201, 201, 200, 201, 202, 202], responses
    site.manage("POST", f"/v1/signup-requests/{responses[4].json['id']}")
    site.change_user(assigned, provider_subject=None)
    await_lapse(site, invited)
    assert site.session(proof=proof(invited.login)).status == 201
    path = f"/v1/identities/{invited.uuid}"
    lapses_at = site.manage("GET", path)["lapses_at"]
    eventually(lambda: proof(invited.login) and site.manage("GET", path)["lapses_at"] > lapses_at, "a proof confirms the account")
    site.manage("DELETE", path)
    site.change_user(owner, disabled=True)
    eventually(lambda: all(one["disabled"] for one in site.manage("GET", "/v1/identities?connected=true")["identities"]),
               "the other accounts lapse", 60)


def write_workspace(site: WritingSite) -> None:
    """This has fixed names, so only its first call for a cluster writes."""
    if not tables_of(site.server)["blocks"]["account"]:
        Workspace(site.server, site.services.push, site.services.receiver).await_delivered("first")


def drop_due_logouts(site: WritingSite) -> None:
    """Deletes the applications of an earlier round whose receivers are closed, because writers wait until no logout is due."""
    with closing(sqlite3.connect(f"file:{site.server.directory}/state.db?mode=ro", uri=True)) as database:
        names = database.execute("SELECT name FROM apps WHERE uuid IN (SELECT app FROM logouts WHERE due)").fetchall()
    for name, in names:
        site.control("app_delete", name=name)


# The writers, by the batch level that they need.
FAMILIES: dict[int, list[Callable[[WritingSite], None]]] = {
    4: [write_accounts, write_settings, write_admin_tokens, write_groups, write_sessions, write_links, write_many_sessions],
    6: [write_applications, write_grants, write_credentials, write_lost_factors, write_messages, write_expiry, write_suspension],
    12: [write_workspace, write_scoped_tokens, write_privacy, write_application_extension, write_other_passwords, write_names,
         write_devices, write_lifetimes, write_webhooks, write_newcomer, write_many_reactions, write_avatars, write_moderation],
    18: [write_site_passwords, write_signups, write_unix_accounts, write_session_ends],
    23: [write_logouts, write_ends_of_access, write_notification_choices, write_thread],
    27: [write_follows, write_program_rooms],
    29: [write_habits, write_revoked_secrets, write_room_kinds, write_group_mentions],
    31: [write_job_title],
    33: [write_group_rooms, write_favorites],
    35: [write_guest_signups, write_guests, write_connected_accounts, write_required_factor],
}


def write_families(node: Server, services: Services) -> None:
    """Writes each family that all nodes of the cluster support."""
    site = WritingSite(node, services)
    drop_due_logouts(site)
    for level, writers in FAMILIES.items():
        if level <= site.level:
            for write in writers:
                write(site)
