"""The Webhooks page in Chromium."""

from urllib.parse import urlsplit

import pytest
from herald_harness import Http, new_name
from herald_harness.admin_page import ADMIN, ask, fits, look, show, signed_in, tick, with_admin
from herald_harness.browser import Driver
from herald_harness.chat_page import TEXTS
from herald_harness.places import WallClock
from herald_harness.webhooks import UNUSED_URL

FOCUS_HAS = "document.activeElement.matches(a[0])"


@pytest.fixture(scope="module")
def server(shared_server):
    return with_admin(shared_server)


@pytest.fixture(scope="module")
def driver():
    with Driver() as started:
        yield started


@pytest.fixture(scope="module")
def window(driver, server):
    return signed_in(driver, server)


def webhook(server, name):
    return next((one for one in ask(server, "GET", "/v1/webhooks")["webhooks"] if one["name"] == name), None)


def tab_to(window, text):
    """Presses Tab until the button with this text has the focus."""
    for _ in range(30):
        if window.run("return document.activeElement.matches('button') && document.activeElement.textContent") == text:
            return
        window.keys("Tab")
    pytest.fail(f"the keyboard does not reach {text}")


def begin_adding(window, name):
    show(window, "apps")
    window.click(".admin a[href='#webhooks']")
    window.wait(FOCUS_HAS, "[placeholder='Name or room…']")
    window.keys("Shift+Tab", "Enter")
    window.wait(FOCUS_HAS, "dialog [name=name]")
    window.keys(name, "Tab")


def take_secret(window):
    window.reads("It will not be shown again")
    secret = window.run("return document.querySelector('dialog code').textContent")
    window.keys("Escape", "Escape")
    tab_to(window, "Done")
    window.keys("Enter")
    window.wait("!document.documentElement.outerHTML.includes(a[0])", secret)
    return secret


def post(server, url, text):
    with Http(server) as http:
        return http.post(urlsplit(url).path, {"text": text}).status


@pytest.mark.long
def test_an_incoming_webhook_is_added_paused_and_deleted_by_keyboard(window, server):
    name, bot = new_name("alerts"), new_name("bot")
    begin_adding(window, name)
    window.keys("Tab", "nowhere", "Tab", bot, "Enter")
    window.wait(FOCUS_HAS, "[name=to][aria-invalid]")
    window.keys("Control+a", "@general", "Enter")
    url = take_secret(window)
    assert post(server, url, "List<String> <https://ci.example.org/7|failed>") == 200
    assert ask(server, "GET", f"/v1/identities?login={bot}")["bot"] is True

    window.reads("Posts as")
    assert window.barriers() == []
    tab_to(window, "Pause")
    window.keys("Enter")
    window.reads("Paused.")
    assert post(server, url, "refused") == 403
    tab_to(window, "Delete…")
    window.keys("Enter")
    window.wait(FOCUS_HAS, "dialog input")
    window.reads("the next run of herald apply creates it again")
    window.keys(name, "Enter")
    window.wait("!document.querySelector('.admin aside') && !document.querySelector('.admin').innerText.includes(a[0])", name)
    assert webhook(server, name) is None

    show(window, "stream")
    window.wait(f"{TEXTS}.includes(a[0])", "List<String> failed ci.example.org")


def check_screen(window, name):
    for width in 360, 1440:
        window.look(width)
        look(window, f"webhooks-{name}-{width}")
    fits(window)


@pytest.mark.long
def test_an_outgoing_webhook_is_added_and_changed_and_every_screen_is_accessible(window, server):
    name, room = new_name("archive"), ask(server, "POST", "/v1/groups", {"name": new_name("ops")})
    ask(server, "POST", "/v1/identities", {"login": "monitoring", "bot": True})
    ask(server, "POST", "/v1/webhooks", {"name": "alerts", "to": "@general", "as": "monitoring"})
    begin_adding(window, name)
    check_screen(window, "add")
    tick(window, "Outgoing: accounts")
    window.wait("!Array.from(document.querySelectorAll('[name=to], [name=as]')).some((one) => one.checkVisibility())")
    window.keys("Up", "Tab", room["name"], "Tab", UNUSED_URL, "Enter")
    window.reads("Signing secret")
    check_screen(window, "secret")
    assert take_secret(window).startswith("whsec_")

    window.click("aside [name=url]")
    window.keys("Control+a", f"{UNUSED_URL}/new", "Enter")
    window.reads("Saved.")
    assert webhook(server, name)["url"] == f"{UNUSED_URL}/new"
    ask(server, "DELETE", f"/v1/groups/{room['uuid']}")
    window.reload()
    window.reads("Its room was deleted.")
    check_screen(window, "panel")
    show(window, "webhooks")
    window.reads("Failing")
    check_screen(window, "list")
    show(window, "apps")
    window.reads("No applications yet")
    check_screen(window, "link")


@pytest.mark.long
def test_an_old_session_is_asked_for_the_password_before_a_webhook_is_added(driver, start, tmp_path):
    clock = WallClock(tmp_path)
    server = with_admin(start(env=clock.env))
    window = signed_in(driver, server)
    clock.jump(11 * 60)
    begin_adding(window, "late")
    window.keys("Tab", "@general", "Tab", "monitoring", "Enter")
    window.reads("Sign in again")
    assert webhook(server, "late") is None
    window.type("dialog [name=password]", ADMIN[1])
    window.keys("Enter")
    assert post(server, take_secret(window), "hello") == 200


@pytest.mark.long
def test_a_room_can_be_given_by_the_name_that_the_sidebar_shows(window, server):
    room, shared = new_name("lunch"), new_name("ops")
    for name in room, shared:
        ask(server, "POST", "/v1/rooms", {"name": name})
    ask(server, "POST", "/v1/groups", {"name": shared})
    for typed, address in ("General", "@general"), (room, f"@{room}"), (shared.upper(), shared), (f"@{shared}", f"@{shared}"):
        name = new_name("alerts")
        begin_adding(window, name)
        window.keys("Tab", typed, "Tab", new_name("bot"), "Enter")
        take_secret(window)
        assert webhook(server, name)["to"] == address
