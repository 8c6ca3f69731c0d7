"""The admin pages describe the present state, and offer remedies that need no terminal."""

import re
from contextlib import closing

import pytest
from herald_harness import Http, control, eventually, new_name
from herald_harness.admin_page import ADMIN, ask, fits, show, signed_in, unfold, user, with_admin
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.outgoing_webhooks import Site
from herald_harness.receiver import Receiver
from herald_harness.server import ROOT
from herald_harness.webhooks import UNUSED_URL

pytestmark = pytest.mark.long

PANEL_TEXT = "return document.querySelector('.admin aside').innerText"
WARNS_BEFORE_UNLOAD = "return !dispatchEvent(new Event('beforeunload', { cancelable: true }))"


@pytest.fixture(scope="module")
def server(shared_server):
    return with_admin(shared_server)


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture(scope="module")
def window(driver, server):
    window = signed_in(driver, server)
    yield window
    assert not [line for line in window.log() if "Uncaught" in line]


@pytest.fixture
def app(server):
    """While an application exists, the server reserves former logins."""
    name = new_name("wiki")
    as_admin(server, "POST", "/v1/apps", {"name": name, "redirect_uris": ["https://wiki.example.org/cb"], "everyone": True})
    yield name
    as_admin(server, "DELETE", f"/v1/apps/{name}")


def as_admin(server, method, path, body=None):
    with Http(server) as http:
        response = http.request(method, path, body, user=ADMIN)
    assert response.status < 300, response
    return response.json if response.body else None


def add_user(server, login=None, **fields):
    return ask(server, "POST", "/v1/identities", {"login": login or new_name("user"), **fields})


def add_group(server):
    return ask(server, "POST", "/v1/groups", {"name": new_name("team")})


def add_webhook(server, to, bot=None):
    bot = bot or add_user(server, bot=True)
    return ask(server, "POST", "/v1/webhooks", {"name": new_name("hook"), "to": to, "as": bot["login"]})


def reserve_login(server):
    leaver = add_user(server)
    ask(server, "DELETE", f"/v1/identities/{leaver['uuid']}")
    return leaver["login"]


def dialog_text(window, *parts):
    for part in parts:
        window.wait("Array.from(document.querySelectorAll('dialog')).pop().innerText.includes(a[0])", part)
    return window.run("return Array.from(document.querySelectorAll('dialog')).pop().innerText")


def value_of(window, selector):
    return window.run("return document.querySelector(arguments[0]).value", selector)


def test_a_new_admin_gets_the_admin_pages_in_an_open_tab(driver, start):
    team = Team(start())
    with closing(Chat(driver.open("about:blank"), team).visit("ann", "7b")) as ann:
        team.await_subscriptions(1)
        assert control(team.server, command="admin_add", login="ann")["ok"]
        ann.find("#tabs a[href='#people']")


# --- webhooks -------------------------------------------------------------------------------------------------

def test_a_webhook_of_a_read_only_room_is_failing_and_health_leads_to_the_room(window, server):
    group = add_group(server)
    name = add_webhook(server, group["name"])["name"]
    ask(server, "PATCH", f"/v1/groups/{group['uuid']}", {"speakers": add_group(server)["uuid"]})
    show(window, "health")
    window.wait("document.querySelector('.health [data-problem=webhook_failing]').innerText.includes(a[0])", name)
    window.click(".health [data-problem=webhook_failing] a[href='#webhooks']")
    window.click(f".keys a[href$='{name}']")
    window.wait("/make it a moderator.*Status\\s+Failing/s.test(document.querySelector('.admin aside').innerText)")
    fits(window)
    window.click(f"aside a[href='#groups?open={group['uuid']}']")
    window.reads("Room settings")
    ask(server, "DELETE", f"/v1/webhooks/{name}")


def test_a_failing_outgoing_webhook_can_be_retried_and_a_silent_one_is_idle(window, server):
    name, group = new_name("hook"), add_group(server)
    ask(server, "POST", "/v1/webhooks", {"name": name, "url": UNUSED_URL, "accounts": True})
    add_user(server)
    eventually(lambda: any(one.get("failing_since") for one in ask(server, "GET", "/v1/webhooks")["webhooks"]), "a failure")
    show(window, f"webhooks?open={name}")
    window.press("Retry now")
    window.reads("Retrying.")
    ask(server, "DELETE", f"/v1/webhooks/{name}")

    ask(server, "POST", "/v1/webhooks", {"name": name, "url": UNUSED_URL, "to": group["name"]})
    ask(server, "PATCH", f"/v1/groups/{group['uuid']}", {"history": False})
    show(window, f"webhooks?open={name}")
    window.wait("/Status\\s+Idle/.test(document.querySelector('.admin aside').innerText)")


def test_a_skipped_event_can_be_dismissed_once(driver, start):
    site, receiver = Site(start()), start.keep(Receiver())
    receiver.replies += [400] * 3
    site.add("hook", receiver.url(), to="team")
    site.post("rejected")
    site.await_problem("the webhook hook has skipped an event because the receiver rejected it three times")
    with closing(signed_in(driver, with_admin(site.server))) as window:
        show(window, "webhooks?open=hook")
        window.press("Dismiss")
        window.reads("Dismissed.")
        assert "Dismiss" not in window.run(PANEL_TEXT)
        site.await_problem(None)
        window.reload()
        window.reads("Skipped events")
        assert "Dismiss" not in window.run(PANEL_TEXT)


def test_deleting_a_group_names_its_webhooks_links_and_read_only_rooms(window, server):
    group, news = add_group(server), add_group(server)
    webhook, other = add_webhook(server, group["name"]), add_webhook(server, "@general")
    as_admin(server, "POST", "/v1/signups", {"groups": [group["uuid"]]})
    as_admin(server, "POST", "/v1/signups", {})
    ask(server, "PATCH", f"/v1/groups/{news['uuid']}", {"speakers": group["uuid"]})
    show(window, f"groups?open={group['uuid']}")
    window.press("Delete group…")
    text = dialog_text(window, f"stop working: {webhook['name']}", "1 sign-up link",
                       f"Only moderators can then post in: {news['name']}")
    assert other["name"] not in text
    fits(window)


def test_deleting_a_user_room_or_a_bot_names_its_webhooks(window, server):
    room, bot = as_admin(server, "POST", "/v1/rooms", {"name": new_name("room")}), add_user(server, bot=True)
    webhook = add_webhook(server, room["uuid"], bot)
    for place, action in (f"rooms?open={room['uuid']}", "Delete room…"), (f"people?open={bot['uuid']}", "Delete…"):
        show(window, place)
        window.click_found("Array.from(document.querySelectorAll('aside button'))"
                           ".find((one) => one.textContent === a[0])", action)
        dialog_text(window, f"stop working: {webhook['name']}")


# --- reserved usernames ---------------------------------------------------------------------------------------

def test_without_an_application_a_deleted_username_becomes_available(window, server):
    show(window, f"people?open={add_user(server)['uuid']}")
    window.click(".admin aside .alarm")
    assert "reserved" not in dialog_text(window, "becomes available")


def test_a_deleted_username_stays_reserved_until_an_admin_releases_it(window, server, app):
    leaver = add_user(server)
    show(window, f"people?open={leaver['uuid']}")
    window.click(".admin aside .alarm")
    assert "becomes available" not in dialog_text(window, "stays reserved")
    window.type("dialog [name=typed]", leaver["login"])
    window.keys("Enter")
    window.wait("!document.querySelector('.admin aside')")
    show(window, "apps")
    window.press("Release a username…")
    window.keys("nobody", "Enter")
    dialog_text(window, "is not reserved")
    fits(window)
    window.keys("Control+a", leaver["login"], "Enter")
    window.reads("is available again")
    add_user(server, leaver["login"])


def test_adding_or_renaming_a_user_offers_to_release_a_reserved_username(window, server, app):
    first, second = reserve_login(server), reserve_login(server)
    show(window, "people")
    window.press("Add user")
    window.keys(first, "Enter")
    window.dialog_focuses("Cancel")
    window.keys("Enter")
    assert "herald " not in dialog_text(window, "is reserved for the account")
    window.press("Create user")
    window.press("Release")
    created = eventually(lambda: ask(server, "GET", f"/v1/identities?begins={first}")["identities"], "the user exists")[0]

    show(window, f"people?open={created['uuid']}")
    window.click("aside [name=login]")
    window.keys("Control+a", second, "Enter")
    window.press("Release")
    window.reads("Saved.")
    assert user(server, second)["uuid"] == created["uuid"]


def test_an_import_offers_to_release_a_username_and_names_no_command(window, server, app, tmp_path):
    login, known = reserve_login(server), add_user(server, name="Ida Ek", disabled=True)
    (tmp_path / "users.csv").write_text(f"login,name\n{login},New Owner\n{known['login']},Ida Ek\n")
    show(window, "import")
    window.type("input[type=file]", str(tmp_path / "users.csv"))
    window.reads("cannot be imported")
    assert "herald " not in window.text() and "the command" not in window.text()
    window.press("Release…")
    window.press("Release")
    window.wait("/1\\s+to import/.test(document.body.innerText) && !document.body.innerText.includes('cannot be imported')")


# --- commands in the server's texts ---------------------------------------------------------------------------

def test_every_rewording_matches_a_text_of_the_server():
    sources = "".join(path.read_text() for path in (ROOT / "src").rglob("*.[ch]") if "cli" not in path.parts)
    # The server builds the last line of an import's refusal from parts.
    texts = re.findall(r'"(.*)"', re.sub(r'"[\s\\]*"', "", sources)) + ["first run: herald user modify tim --login tom"]
    table = (ROOT / "src/web/admin/remedies.js").read_text().split("const REWORDINGS")[1].split("\n];")[0]
    patterns = re.findall(r"(?m)^ +\[?/(.+)/,", table)
    assert len(patterns) > 20
    texts = [part for text in texts if "herald" in text or "command" in text or "--" in text for part in text.split('"')]
    assert [pattern for pattern in patterns if not any(re.search(pattern, text) for text in texts)] == []


def test_a_refusal_names_the_page_instead_of_a_command(window, server):
    show(window, f"people?open={add_user(server, expires_at='2099-01-01')['uuid']}")
    window.click("aside fieldset input")
    window.press("Make admin")
    window.reads("remove either the date or the admin role")

    owner = add_user(server, password=ADMIN[1])
    with Http(server) as http:
        room = http.request("POST", "/v1/rooms", {"name": new_name("room"), "private": True},
                            user=(owner["login"], ADMIN[1])).json
    show(window, "webhooks")
    window.press("Add webhook")
    window.keys(new_name("hook"), "Tab", "Tab", room["name"], "Tab", new_name("bot"), "Enter")
    assert "herald " not in dialog_text(window, "join the room in Chat")


def test_the_access_that_remains_for_an_admin_names_pages(window, server, app):
    colleague = add_user(server, password=ADMIN[1])
    assert control(server, command="admin_add", login=colleague["login"])["ok"]
    show(window, f"people?open={colleague['uuid']}")
    window.click(".admin aside .alarm")
    assert "herald " not in dialog_text(window, "Applications › Admin tokens")


# --- erasing --------------------------------------------------------------------------------------------------

def test_an_erasure_announces_hidden_replies_and_offers_to_erase_conversations_later(driver, start):
    team = Team(start())
    team.post("ann", "7b", "one", "two", thread=team.post("bob", "7b", "a question")["id"])
    team.post("ann", "bob", "for the leaver")
    with closing(Chat(driver.open("about:blank"), team).visit("root")) as window:
        show(window, f"people?open={team['bob'].uuid}")
        window.click("aside .alarm")
        window.press("Erase…")
        dialog_text(window, "no longer appear in their rooms: 2")
        window.keys("bob", "Enter")
        window.press("Erase them…")
        window.press("Erase")
        window.wait("!document.body.innerText.includes('sent to this user remain')")
    assert team.ask("GET", f"/v1/identities/{team['bob'].uuid}/erasure?details=true")["received_messages"] == 0


# --- unsaved edits --------------------------------------------------------------------------------------------

def test_unsaved_edits_of_a_profile_are_discarded_only_after_a_question(window, server):
    prefix = new_name("pair")
    first, second = add_user(server, f"{prefix}a"), add_user(server, f"{prefix}b")
    show(window, f"people?begins={prefix}&open={first['uuid']}")
    window.type("aside [name=job_title]", "Cook")
    assert window.run(WARNS_BEFORE_UNLOAD)
    for leave in lambda: window.click(f"[data-uuid='{second['uuid']}']"), lambda: window.click("aside [aria-label=Close]"):
        leave()
        window.dialog_focuses("Cancel")
        window.keys("Enter")
        window.wait("!document.querySelector('dialog') && location.hash.endsWith(a[0])", first["uuid"])
        assert value_of(window, "aside [name=job_title]") == "Cook"

    window.press("Health")
    window.ask("POST", "/back")
    window.find("aside [name=job_title]")
    window.click(f"[data-uuid='{second['uuid']}']")
    window.press("Discard")
    window.wait("document.querySelector('.admin aside [name=login]').value === a[0]", second["login"])
    assert not window.run(WARNS_BEFORE_UNLOAD)

    window.type("aside [name=job_title]", "Baker")
    window.click(".admin aside .alarm")
    window.type("dialog [name=typed]", second["login"])
    window.keys("Enter")
    window.wait("!document.querySelector('.admin aside, dialog')")


@pytest.mark.parametrize("kind", ["group", "application", "webhook"])
def test_other_panels_also_ask_before_they_discard_edits(window, server, app, kind):
    webhook = ask(server, "POST", "/v1/webhooks", {"name": new_name("hook"), "url": UNUSED_URL, "to": add_group(server)["name"]})
    place, field = {"group": (f"groups?open={add_group(server)['uuid']}", "name"),
                    "application": (f"apps?open={app}", "redirect_uris"),
                    "webhook": (f"webhooks?open={webhook['name']}", "url")}[kind]
    show(window, place)
    window.type(f"aside [name={field}]", "x")
    window.keys("Escape")
    window.press("Cancel")
    window.wait("location.hash === a[0]", f"#{place}")
    window.click("aside .unsaved .main")
    window.reads("Saved.")
    window.wait("!document.querySelector('.unsaved')")
    window.click("aside [aria-label=Close]")
    window.wait("!document.querySelector('.admin aside, dialog')")


def test_pausing_a_webhook_asks_before_it_discards_an_edited_url(window, server):
    name = new_name("hook")
    ask(server, "POST", "/v1/webhooks", {"name": name, "url": UNUSED_URL, "to": add_group(server)["name"]})
    show(window, f"webhooks?open={name}")
    window.type("aside [name=url]", "x")
    window.press("Pause")
    window.press("Cancel")
    assert value_of(window, "aside [name=url]") == f"{UNUSED_URL}x"
    window.press("Pause")
    window.press("Discard")
    window.press("Resume")
    window.reads("Resumed.")


def test_settings_keep_what_is_typed_while_they_load_again(window):
    show(window, "settings")
    window.find(".admin [name=name]")
    window.press("Health")
    window.run("""const real = fetch, gate = new Promise((open) => (window.openGate = open));
                  window.fetch = async (to, how) => (`${to}`.endsWith("/v1/privacy") && (await gate), real(to, how));
                  window.oldOption = document.querySelector("main.single code")""")
    window.press("Settings")
    window.type(".admin [name=name]", "Quay")
    window.run("openGate()")
    window.wait("!oldOption.isConnected")
    assert value_of(window, ".admin [name=name]").endswith("Quay")


def test_leaving_the_page_with_unsaved_settings_asks_first(window, server):
    ask(server, "PUT", "/v1/settings/herald.name", b"Old ")
    show(window, "settings")
    window.click(".admin [name=name]")
    assert not window.run(WARNS_BEFORE_UNLOAD)
    window.type(".admin [name=name]", "Harbour")
    assert window.run(WARNS_BEFORE_UNLOAD)
    window.keys("Enter")
    window.reads("Saved.")
    assert not window.run(WARNS_BEFORE_UNLOAD)


# --- Enter in a field that adds -------------------------------------------------------------------------------

def test_enter_adds_the_only_or_exact_match_and_otherwise_moves_to_the_suggestions(window, server):
    group, prefix = add_group(server), new_name("kim")
    for suffix in "", "a", "bb", "bc":
        add_user(server, prefix + suffix)
    show(window, f"groups?open={group['uuid']}")
    window.click("[aria-label='Add member'] input")
    for suffix in "", "a":
        window.keys(prefix + suffix, "Enter")
        window.find(f"[aria-label='Actions: {prefix}{suffix}']")
        window.wait("document.activeElement.value === ''")
    window.keys(f"{prefix}b", "Enter")
    window.wait("document.activeElement.ariaLabel === a[0]", f"Add: {prefix}bb")
    assert ask(server, "GET", f"/v1/groups/{group['uuid']}")["members"] == 2

    room = as_admin(server, "POST", "/v1/rooms", {"name": new_name("lounge")})
    unfold(window, "Default rooms")
    window.click("[aria-label='Add room'] input")
    window.keys(room["name"][:-1], "Enter")
    window.reads(f"members have joined {room['name']}")
