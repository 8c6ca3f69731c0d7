"""Crosses every event of an account's life with everything that an account holds, and every end of access with every way in.

What an account keeps is the table in docs/reference/account-lifecycle.md. A new row of that table needs a function in EVENTS,
and a new item needs one in HOLDINGS. Each holding is probed for whoever has the login after the event. The probes use
the credentials and read the messages, but they only look up the links and the address.

What ends access is the table in SECURITY.md. A new row needs its cases in access_ends.py, and a new column a probe in
ways_in.py."""

import contextlib
import re
import sqlite3
from types import SimpleNamespace

import pytest
from herald_harness import directory, forward, new_name, new_secret
from herald_harness.access_ends import ENDS, HARMLESS, convert_twice, read_access_table
from herald_harness.avatars import avatar_path, png
from herald_harness.expiry import await_disabled
from herald_harness.factors import ADDRESS, Site, cookie_of, credentials_of
from herald_harness.lapses import let_lapse
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.server import ROOT, Server
from herald_harness.ssh_keys import new_key
from herald_harness.unix import add_unix
from herald_harness.upstream import MockProvider, get_proof
from herald_harness.ways_in import WaysIn, publish_marker


def capitalize(text):
    return text[0].upper() + text[1:]


def read_table():
    """Returns {event: {item: "kept", "lost" or "suspended"}}. The page names every item in bold below the table."""
    table, _, legend = (ROOT / "docs/reference/account-lifecycle.md").read_text().partition("\n## Items\n")
    items = [capitalize(item) for item in re.findall(r"\*\*(.+?)\*\*", legend)]
    expected = {}
    for event, losses in re.findall(r"(?m)^\| (.+) \| (.+) \|$", table)[1:]:
        expected[event] = dict.fromkeys(items, "kept")
        for loss in {"Nothing": [], "Everything": items}.get(losses, losses.split(", ")):
            item, suspended, _ = capitalize(loss).partition(" (suspended)")
            expected[event][item] = "suspended" if suspended else "lost"
    return expected


TABLE = read_table()


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with contextlib.closing(MailServer(tmp_path_factory.mktemp("smtp"))) as smtp, PushService() as push, \
            MockProvider() as upstream:
        server = Server(tmp_path_factory.mktemp("life") / "data", push_origins=push.origin, anonymous="refuse",
                        **upstream.options(address=ADDRESS), **smtp.options(), **directory.OPTIONS)
        site = Site(server, ADDRESS)
        site.smtp, site.chief = smtp, site.add_admin()
        site.push, site.upstream = push, upstream
        site.tv = forward.Site(site, app_passwords=True)
        yield site
        server.finish()


def post(site, author, room, text):
    response = site.request("POST", f"/v1/activities?{room}", {"text": text}, user=author.basic)
    assert response.status == 202, response
    return response.json["id"]


@pytest.fixture
def held(site, event):
    """A user who holds everything, but no guest or connected user is a bot. The application admits only the group."""
    bot = "guest" not in event and "Connect" not in event
    user, friend = add_user(site, first_name="Ida", last_name="de Wit", bot=bot, expires_at="2097-07-31"), add_user(site)
    group = site.add_group(user, friend)
    app = site.add_app(groups=[group["name"]])
    message = post(site, friend, f"to={group['name']}", "to the group")
    direct = post(site, friend, f"with={user.login}", "in private")
    post(site, friend, f"with={user.login}&thread={direct}", "a reply")
    for path, body in ((f"/v1/activities/log.rooms/{message}/reactions/%F0%9F%91%8D", None), (f"/v1/blocks/{friend.uuid}", None),
                       (f"/v1/activities/log.rooms/{direct}/saved", None), (f"/v1/read?with={friend.login}", {"unread": direct}),
                       (f"{user.path}/status", {"text": "Away"})):
        assert site.request("PUT", path, body, user=user.basic).status == 204
    assert site.request("PUT", "/v1/notify/email", {"enabled": False}, user=user.basic).status == 204
    assert site.request("PUT", avatar_path(user.uuid), png(), user=user.basic).status == 204
    room = site.request("POST", "/v1/rooms", {"name": new_name(), "private": True}, user=user.basic).json["uuid"]
    webhook = bot and site.manage("POST", "/v1/webhooks", {"name": new_name(), "to": "@general", "as": user.login})["url"]
    file = site.request("POST", "/v1/files", {"name": "empty.txt", "size": 0}, user=user.basic).json["id"]
    post(site, user, f"with={friend.login}&files={file}", "with a file")
    unix = add_unix(site, user=user.uuid)
    authenticator = site.enrol(user)
    cookie, link = authenticator.cookie, site.link(user)
    site.add(user, cookie, "ssh_key", key=new_key())
    phone = site.push.device()
    phone.server, phone.cookie = site.server, cookie_of(site.session(user, keep=True, code=authenticator.recovery_codes.pop()))
    assert reset(site, user.login)[1] == "queued"  # This request leaves the admin's link valid.
    return SimpleNamespace(
        user=user, friend=friend, group=group, room=room, app=app, cookie=cookie, codes=authenticator.recovery_codes, unix=unix,
        tokens=site.tokens(app, cookie, scope="openid offline_access"), passkey=site.add_passkey(user, cookie),
        app_password=site.add(user, cookie, "app_password", label="phone")["password"], link=link,
        site_password=site.add(user, cookie, "app_password", label="monitor", app=site.tv.name)["password"],
        mailed_link=site.smtp.wait_link(user.email), webhook=webhook, phone=phone.subscribe())


def owner(site, held):
    """Returns the account that now has the login."""
    return site.manage("GET", f"/v1/identities?login={held.user.login}")


def membership(held, uuid):
    return f"/v1/groups/{held.group['uuid']}/members/{uuid}"


def as_chief(site, method, path):
    assert site.request(method, path, user=(site.chief.login, site.chief.password)).status == 204


# --- events -------------------------------------------------------------------------------------------------

def rename(site, held):
    held.user.login = new_name()
    site.change_user(held.user, login=held.user.login)


def disable_and_enable(site, held):
    site.change_user(held.user, disabled=True)
    assert site.basic(held.user, held.app_password).status == site.use_passkey(held.passkey).status == 401
    assert site.session(held.user, code=held.codes[0]).status == 401
    assert reset(site, held.user.login)[1] == "disabled"
    site.change_user(held.user, disabled=False)


def expire_and_enable(site, held):
    site.change_user(held.user, expires_at="2020-01-01")
    await_disabled(site, held.user)
    site.change_user(held.user, disabled=False)


def delete_and_create(site, held):
    site.manage("DELETE", held.user.path)
    create_again(site, held)


def erase_and_create(site, held):
    held.erasure = site.manage("POST", f"{held.user.path}/erasure")
    create_again(site, held)


def create_again(site, held):
    as_chief(site, "DELETE", f"/v1/reserved-logins/{held.user.login}")
    site.manage("PUT", membership(held, site.add_user(held.user.login).uuid), {})


def change_password(site, held, **fields):
    other = cookie_of(site.session(held.user, code=held.codes.pop()))
    assert site.send(other, "PATCH", held.user.path, {"password": new_secret()} | fields).status == 200


def import_password(site, held):
    text = f"login,password\n{held.user.login},{new_secret()}\n"
    assert site.manage("POST", "/v1/import?file=users.csv&update=true", text.encode())["present"] == 1


def use_link(site, held, link):
    """Uses one of the two held links, so that only the reset can end the other link."""
    assert site.session(link=link, password=new_secret(), code=held.codes.pop()).status == 201


def use_admin_link(site, held):
    """The command itself ends the held links, so no other link is left when the reset happens."""
    site.change_user(held.user, expires_at=None)  # The command refuses to promote an account with a date.
    link = site.control("admin_link", login=held.user.login)["address"].split("#link=")[1]
    assert site.session(link=link, password=new_secret()).status == 201
    site.control("admin_remove", login=held.user.login)
    site.change_user(held.user, expires_at="2097-07-31")


def connect(site, held):
    site.change_user(held.user, provider_subject=held.user.login)


def connect_with_link(site, held):
    proof = get_proof(site.server, site.upstream, held.user.login)["proof"]
    assert site.session(proof=proof, link=held.link, code=held.codes.pop()).status == 201


def lapse_and_return(site, held):
    connect(site, held)
    let_lapse(site, held.user)
    assert site.basic(held.user, held.app_password).status == 401
    get_proof(site.server, site.upstream, held.user.login)


def connect_and_disconnect(site, held):
    connect(site, held)
    site.change_user(held.user, provider_subject=None)


def leave_and_return(site, held):
    site.manage("DELETE", membership(held, held.user.uuid))
    assert not site.accepts(held.tokens) and site.refresh(held.app, held.tokens).status == 400
    site.manage("PUT", membership(held, held.user.uuid), {})


EVENTS = {
    "Rename": rename,
    "Disable, then enable": disable_and_enable,
    "Expire, then enable": expire_and_enable,
    "Become a guest": lambda site, held: site.change_user(held.user, guest=True),
    "Become a guest, then a full user": convert_twice,
    "Delete, then create the login again": delete_and_create,
    "Erase, then create the login again": erase_and_create,
    "The user changes the password": change_password,
    "The user changes the password and removes the keys": lambda site, held: change_password(site, held, remove_ssh_keys=True),
    "An admin sets the password": lambda site, held: site.change_user(held.user, password=new_secret()),
    "An import lists another password, which is ignored": import_password,
    "Reset with a link from an admin": lambda site, held: use_link(site, held, held.link),
    'Reset with "Forgot password?"': lambda site, held: use_link(site, held, held.mailed_link),
    "Reset with `herald admin link`": use_admin_link,
    "Connect to the provider": connect,
    "Connect with a link": connect_with_link,
    "Connect, lapse, then return": lapse_and_return,
    "Connect, then disconnect": connect_and_disconnect,
    "Reset of second factors": lambda site, held: site.manage("DELETE", credentials_of(held.user)),
    "New address": lambda site, held: site.change_user(held.user, email=f"{new_name()}@example.org"),
    "New full name": lambda site, held: site.change_user(held.user, name="Ida Smit"),
    "Leave a group, then join it again": leave_and_return,
}


# --- holdings -----------------------------------------------------------------------------------------------

def kept_if(works):
    return "kept" if works else "lost"


def credentials(site, held):
    return site.manage("GET", f"/v1/identities/{owner(site, held)['uuid']}/credentials")


def has_credential(site, held, kind):
    return any(credential["kind"] == kind for credential in credentials(site, held)["credentials"])


def probe_grant(site, held):
    accepted = site.accepts(held.tokens)
    assert site.refresh(held.app, held.tokens).status == (200 if accepted else 400)
    return kept_if(accepted)


def probe_push(site, held):
    """Also looks at the database, because a subscription that outlives its session would still get reminders."""
    with contextlib.closing(sqlite3.connect(f"file:{site.server.directory}/state.db?mode=ro", uri=True)) as database:
        rows = database.execute("SELECT 1 FROM push_subscriptions WHERE endpoint = ?", (held.phone.subscription["endpoint"],))
        stored = rows.fetchone() is not None
    assert held.phone.is_subscribed() == stored
    return kept_if(stored)


def probe_links(site, held):
    first, second = (site.request("POST", "/v1/links/check", {"link": link}).status for link in (held.link, held.mailed_link))
    assert first == second
    return kept_if(first == 200)


def probe_authenticator(site, held):
    """Sets a new password in order to sign in, so it must come after the probes of the other credentials."""
    sign_in, account = {"login": held.user.login, "password": new_secret()}, owner(site, held)
    if "provider_subject" in account:
        site.change_user(held.user, provider_subject=None)
    site.manage("PATCH", f"/v1/identities/{account['uuid']}", {"password": sign_in["password"]})
    needs_code = site.session(**sign_in).status != 201
    assert needs_code == has_credential(site, held, "totp")
    if needs_code:
        assert site.session(**sign_in, code=held.codes.pop()).status == 201
    return kept_if(needs_code)


def probe_passkey(site, held):
    if site.use_passkey(held.passkey).status == 201:
        return "kept"
    return "suspended" if has_credential(site, held, "passkey") else "lost"


def probe_app_password(site, held):
    path = f"/v1/identities/{owner(site, held)['uuid']}/groups"
    response = site.request("GET", path, user=(held.user.login, held.app_password))
    assert response.status in (200, 401), response
    at_site = 403 if owner(site, held).get("guest") else response.status  # The site admits everyone, and so no guest.
    assert site.tv.check(headers=forward.basic(held.user.login, held.site_password)).status == at_site
    return kept_if(response.status == 200)


def probe_address(site, held):
    account = owner(site, held)
    return kept_if(account.get("email") == held.user.email and account.get("email_verified"))


def probe_webhook(site, held):
    if not held.webhook:
        return "kept"
    status = site.request("POST", held.webhook.removeprefix(ADDRESS), b"an alert").status
    assert status in (200, 403)
    return kept_if(status == 200)


def read_as_owner(site, held, target):
    """Replaces the credentials of the login's owner in order to read, so it must come after the probes of credentials."""
    path, password = f"/v1/identities/{owner(site, held)['uuid']}", new_secret()
    site.request("DELETE", f"{path}/credentials", token=site.admin)
    site.manage("PATCH", path, {"password": password})
    response = site.request("GET", target, user=(held.user.login, password))
    assert response.status == 200, response
    return response.json


def probe_messages(site, held, room, text):
    messages = read_as_owner(site, held, f"/v1/messages?{room}")["messages"]
    return kept_if(text in [message["activity"]["text"] for message in messages])


def probe_user_rooms(site, held, field):
    """Checks that the login's owner is still a member of the private room, and has this field there."""
    members = site.manage("GET", f"/v1/rooms/{held.room}/members")["members"]
    return kept_if(any(member["uuid"] == owner(site, held)["uuid"] and member.get(field) for member in members))


def probe_reactions(site, held):
    [message] = site.request("GET", f"/v1/messages?to={held.group['name']}", user=held.friend.basic).json["messages"]
    return kept_if(any(owner(site, held)["uuid"] in reaction["users"] for reaction in message.get("reactions", [])))


def probe_blocks(site, held):
    response = site.request("POST", f"/v1/activities?with={held.user.login}", {"text": "blocked?"}, user=held.friend.basic)
    assert response.status == 202 or response.code == "blocked", response
    return kept_if(response.status != 202)


def probe_avatar(site, held):
    account = owner(site, held)
    response = site.request("GET", avatar_path(account["uuid"]), token=site.admin)
    assert response.status == (200 if "avatar" in account else 404), response
    return kept_if(response.body == png())


def probe_unix_account(site, held):
    entries = site.manage("GET", f"/v1/unix?user={owner(site, held)['uuid']}")["entries"]
    assert entries in ([], [held.unix | {"login": owner(site, held)["login"]}])
    return kept_if(entries)


def probe_files(site, held):
    """The file stays with its message unless the user was erased."""
    messages = site.request("GET", f"/v1/messages?with={held.user.uuid}", user=held.friend.basic).json["messages"]
    assert any("files" in message for message in messages) != hasattr(held, "erasure")
    uploaders = site.manage("GET", "/v1/file-usage")["uploaders"]
    return kept_if(owner(site, held)["uuid"] in [uploader["uuid"] for uploader in uploaders])


def probe_history(site, held):
    events = site.manage("GET", f"/v1/identities/{owner(site, held)['uuid']}/history")["events"]
    return kept_if({"app": held.app.name} in [event["detail"] for event in events])


HOLDINGS = {
    "Account history": probe_history,
    "Expiry date": lambda site, held: kept_if("expires_at" in owner(site, held)),
    "Sessions": lambda site, held: kept_if(site.is_signed_in(held.cookie)),
    "Push subscriptions": probe_push,
    "Grants": probe_grant,
    "Unused links": probe_links,
    "Passkeys": probe_passkey,
    "App passwords": probe_app_password,
    "SSH keys": lambda site, held: kept_if(has_credential(site, held, "ssh_key")),
    "Verified address": probe_address,
    "Incoming webhooks": probe_webhook,
    "First and last name": lambda site, held: kept_if({"first_name", "last_name"} <= owner(site, held).keys()),
    "Authenticator app": probe_authenticator,
    "Direct messages": lambda site, held: probe_messages(site, held, f"with={held.friend.login}", "in private"),
    "Group history": lambda site, held: probe_messages(site, held, f"to={held.group['name']}", "to the group"),
    "User rooms": lambda site, held: probe_user_rooms(site, held, "login"),
    "Moderator roles": lambda site, held: probe_user_rooms(site, held, "moderator"),
    "Reactions": probe_reactions,
    "Blocks": probe_blocks,
    "Followed threads": lambda site, held: kept_if(read_as_owner(site, held, "/v1/threads")["threads"]),
    "Unread marks": lambda site, held: kept_if(any("marked" in one for one in read_as_owner(site, held, "/v1/read")["rooms"])),
    "Saved messages": lambda site, held: kept_if(read_as_owner(site, held, "/v1/messages?saved=true")["messages"]),
    "Status": lambda site, held: kept_if(read_as_owner(site, held, f"/v1/identities/{owner(site, held)['uuid']}/status")),
    "E-mail opt-out": lambda site, held: kept_if(not read_as_owner(site, held, "/v1/notify/email")["enabled"]),
    "Avatar": probe_avatar,
    "Files": probe_files,
    "Unix account": probe_unix_account,
}


def probe_all(site, held):
    return {name: probe(site, held) for name, probe in HOLDINGS.items()}


@pytest.mark.parametrize("event", ["Nothing"])
def test_every_probe_succeeds_without_an_event(site, held):
    assert probe_all(site, held) == dict.fromkeys(HOLDINGS, "kept")


@pytest.mark.parametrize("event", dict.fromkeys([*TABLE, *EVENTS]))
def test_an_account_keeps_what_the_manual_says(site, held, event):
    EVENTS[event](site, held)
    assert probe_all(site, held) == TABLE[event]


# --- what ends access ---------------------------------------------------------------------------------------

def check_cells(moment, results, expected):
    wrong = [f"{name}: {column} ({way}) is {result}" for name, cells in results.items() for (column, way), result in cells.items()
             if result != expected[name][column]]
    assert not wrong, "\n".join([f"{moment}, where True means that it works or was sent:", *wrong])
    assert all({column for column, _ in results[name]} == row.keys() for name, row in expected.items())


def test_access_ends_as_the_manual_says(site):
    """Each case has its own user. They run in one test so that they share the wait for the check of open streams."""
    table = read_access_table()
    assert table.keys() == ENDS.keys()
    untouched = {column: column != "Logout" for row in table.values() for column in row}
    cases = {name: one for row in (*ENDS.values(), HARMLESS) for name, one in row.items()}
    expected = {name: table[event] for event in ENDS for name in ENDS[event]} | dict.fromkeys(HARMLESS, untouched)

    with Receiver() as receiver, contextlib.ExitStack() as cleanup:
        users = {name: WaysIn(site, receiver, cleanup, **one.setup) for name, one in cases.items()}
        marker = publish_marker(site, site.chief)
        before = {name: ways.probe_requests() | ways.probe_connections(marker) | ways.probe_logouts()
                  for name, ways in users.items()}
        check_cells("Before the events", before, dict.fromkeys(cases, untouched))

        after = {}
        for name, ways in users.items():
            cases[name].act(site, ways)
            after[name] = ways.probe_requests()
        marker = publish_marker(site, site.chief)
        for ways in users.values():
            ways.await_recheck(marker)
        marker = publish_marker(site, site.chief)
        for name, ways in users.items():
            after[name] |= ways.probe_connections(marker) | ways.probe_logouts()
            for cell in [(column, way) for column, way in after[name] if way in cases[name].also_ends]:
                assert not after[name].pop(cell), (name, cell)
        check_cells("After the events", after, expected)
