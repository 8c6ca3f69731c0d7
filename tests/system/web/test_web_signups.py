"""Sign-up links in Chromium: the admin's page, and the pages of a visitor on a private server."""

import base64
import re
import sqlite3
from contextlib import closing

import pytest
from herald_harness import control, eventually, new_name
from herald_harness.admin_page import ADMIN, ask, check_screen, look, show, sign_in, signs_in, tick, user, with_admin
from herald_harness.browser import Driver
from herald_harness.chat_page import HOLD_TIMERS
from herald_harness.http import Http
from herald_harness.unreliable_proxy import UnreliableProxy

PASSWORD = "chalk and board"
USED_UP = "This link has been used as many times as it allows."


@pytest.fixture
def server(start):
    started = with_admin(start(registers_per_minute=2))
    ask(started, "PUT", "/v1/settings/herald.name", b"Harbour School")
    return started


@pytest.fixture
def window(server):
    with Driver() as driver:
        yield driver.open("about:blank", width=360, height=740)


def visit(window, address):
    """Opens the address as a new visitor."""
    window.go("about:blank")
    window.tell("Network.clearBrowserCookies")
    window.go(address)


def as_admin(window, server, place):
    visit(window, f"http://127.0.0.1:{server.http_port}/#{place}")
    sign_in(window)


def submit(window, login):
    window.wait("document.querySelector('[name=email]') && document.activeElement.name === 'login'")
    window.keys("Control+a")
    window.paste(login)
    window.keys("Tab", "Tab", "Tab")
    window.paste(PASSWORD)
    window.keys("Enter")


def in_room(window, name):
    window.wait("document.querySelector('.chat-title h1').innerText.includes(a[0])", name)


def new_link(server, **fields):
    """Returns the link's address on loopback, because the harness sends another Host header."""
    return f"http://127.0.0.1:{server.http_port}/#{ask(server, 'POST', '/v1/signups', fields)['url'].split('#')[1]}"


def sign_up(server, link, login):
    with Http(server) as http:
        account = {"login": login, "name": f"<b>{login}</b>", "password": PASSWORD, "signup": link.split("=")[1]}
        assert http.post("/v1/identities", account).status in (201, 202)


def shown_link(window):
    address = window.wait("document.querySelector('dialog code').textContent")
    window.press("Done")
    window.wait("!document.body.innerHTML.includes(a[0])", address)
    return address


def test_a_visitor_joins_a_group_with_the_link_that_an_admin_has_created(server, window):
    ask(server, "POST", "/v1/groups", {"name": "7b"})
    as_admin(window, server, "signups?new")
    tick(window, "7b")
    window.keys("Enter")
    link = shown_link(window)
    visit(window, link)
    submit(window, "ann")
    in_room(window, "7b")
    traces = window.run("""return JSON.stringify([location.href, history.state, sessionStorage, localStorage,
        document.documentElement.outerHTML, performance.getEntriesByType("resource")])""")
    assert link.split("=")[1] not in traces + server.log_text()


@pytest.mark.long
def test_an_open_page_shows_a_new_request_without_a_reload(server, window):
    window.tell("Page.addScriptToEvaluateOnNewDocument", source=HOLD_TIMERS % 3000)
    as_admin(window, server, "signups")
    window.reads("No requests are waiting.")
    sign_up(server, new_link(server, approve=True), "ann")
    for _ in range(10):
        window.wait("held.size")
        window.run("expire()")
    window.press("Waiting sign-up requests: 1")
    window.reads("<b>ann</b>")


@pytest.mark.long
def test_a_group_that_is_created_with_the_link_shows_its_welcome_message(server, window):
    as_admin(window, server, "signups?new")
    window.press("New group…")
    window.type("dialog [name=name]", "Choir")
    window.keys("Enter")
    window.find("[name=groups]:checked")
    window.wait("""((list) => list.nextSibling.offsetTop - list.offsetTop - list.offsetHeight > 4)
        (document.querySelector('.picklist:has([name=groups])'))""")
    check_screen(window, "signup-new-group")
    window.press("Create link")
    link = shown_link(window)
    with Http(server) as http:
        assert http.post("/v1/activities?to=Choir", {"content": "Welcome, everybody"}, user=ADMIN).status == 202
    visit(window, link)
    submit(window, "ann")
    window.reads("Welcome, everybody")


@pytest.mark.long
def test_thirty_users_behind_one_address_join_on_phones_and_the_next_is_told_why_not(server, window):
    group = ask(server, "POST", "/v1/groups", {"name": "7b"})["uuid"]
    link = new_link(server, groups=[group], uses=30)
    for number in range(30):
        visit(window, link)
        submit(window, f"pupil{number}")
        in_room(window, "7b")
        assert user(server, f"pupil{number}")["groups"] == ["7b"]
    visit(window, link)
    window.reads(USED_UP)
    assert window.run("return document.querySelector('input')") is None
    check_screen(window, "signup-used-up")


@pytest.mark.long
def test_the_first_application_says_that_an_active_link_now_needs_approval(server, window):
    def has_note():
        show(window, "apps?open=wiki")
        window.reads("Discovery URL")
        return "an admin must approve each new user" in window.text()

    def add_application(name):
        body = {"name": name, "redirect_uris": ["https://wiki.example/"], "everyone": True}
        assert control(server, command="app_add", body=body)["ok"]

    sign_up(server, new_link(server), "ann")  # This link is used up.
    new_link(server, approve=False)
    add_application("wiki")
    as_admin(window, server, "apps")
    assert not has_note()
    new_link(server)
    assert has_note()
    check_screen(window, "signup-first-application")
    window.press("Go to Sign-up links")
    window.reads("Needs approval")
    add_application("files")
    assert not has_note()


@pytest.mark.long
def test_the_setup_guide_leads_to_a_link_that_is_copied_printed_and_deleted(server, window):
    for name in "7b", "<i>Choir</i>":
        ask(server, "POST", "/v1/groups", {"name": name})
    as_admin(window, server, "setup")
    window.find("[data-step=users][data-state=open]")
    check_screen(window, "signup-setup")
    with closing(sqlite3.connect(server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000")
    window.press("Create a sign-up link")
    window.find("[name=uses]:focus")
    check_screen(window, "signup-new")
    window.keys("30", "Tab", "Tab", "Space", "Tab", "Tab", "Tab", "Down", "Tab", "Down", "Tab", "Enter")
    window.press("Not now")
    window.reads("No link was created, because this needs a recent sign-in.")
    window.press("Create link")
    window.type("dialog [name=password]", ADMIN[1])
    window.keys("Enter")
    window.dialog_focuses("Copy")
    [link] = ask(server, "GET", "/v1/signups")["signups"]
    assert (link["uses"], link["approve"], [group["name"] for group in link["groups"]]) == (30, True, ["<i>Choir</i>"])
    check_screen(window, "signup-link")
    window.tell("Browser.grantPermissions", permissions=["clipboardReadWrite", "clipboardSanitizedWrite"])
    window.keys("Escape", "Enter")
    window.reads("Copied")
    assert len(re.findall(rb"/Type /Page\b", base64.b64decode(window.tell("Page.printToPDF")["data"]))) == 1
    window.tell("Emulation.setEmulatedMedia", media="print")
    window.find(".poster svg")
    look(window, "signup-poster")
    window.look(1440)
    address = shown_link(window)
    assert window.run("return navigator.clipboard.readText()") == address
    window.press("Continue the setup")
    window.find("[data-step=users][data-state=done]")

    show(window, "people")
    window.find("td.who")
    check_screen(window, "signup-users")
    window.press("Sign-up links")
    window.reads("0 of 30 used")
    window.click(".signups .choices button")
    window.press("Delete link")
    window.reads("There are no sign-up links.")
    for broken, reason in (address, "An admin has deleted this link."), (address[:-5], "Check that you copied all of it"):
        visit(window, broken)
        window.reads(reason)
    window.keys("Enter")
    window.reads("Forgot password?")


@pytest.mark.long
def test_requests_wait_for_an_admin_who_decides_many_at_once_and_sees_each_failure(server, window):
    link, taken = new_link(server, uses=24, approve=True), [f"taken{number}" for number in range(22)]
    for login in "bob", *taken:
        sign_up(server, link, login)
    visit(window, link)
    window.reads("An admin must approve your account.")
    submit(window, "ann")
    window.reads("Your request awaits approval")
    window.reload()
    window.reads("you can sign in as ann")
    check_screen(window, "signup-waiting")
    assert not signs_in(server, "ann", PASSWORD)

    for login in taken:
        ask(server, "POST", "/v1/identities", {"login": login})
    as_admin(window, server, "stream")
    window.press("Waiting sign-up requests: 24")
    window.reads("<b>bob</b>")
    window.click(".signups thead input")
    check_screen(window, "signup-requests")
    window.press("Approve…")
    window.dialog_focuses("Cancel")
    window.keys("Shift+Tab", "Enter")
    window.reads("2 users approved.")
    assert all(f"({login}): " in window.text() for login in taken)
    check_screen(window, "signup-failures")
    window.press("Close")
    window.reads("Waiting sign-up requests: 22")
    window.press("Reject…")
    window.press("Reject")
    window.reads("No requests are waiting.")
    window.wait("!document.querySelector('#banner [href=\"#signups\"]')")
    assert signs_in(server, "ann", PASSWORD) and signs_in(server, "bob", PASSWORD)
    sign_up(server, new_link(server, uses=5, approve=True), "carol")
    window.press("Refresh")
    window.reads("<b>carol</b>")
    window.reads("Waiting sign-up requests: 1")
    check_screen(window, "signup-list")


@pytest.mark.long
def test_a_signed_in_visitor_continues_or_signs_out_and_the_form_explains_refusals(server, window):
    link = new_link(server, groups=[ask(server, "POST", "/v1/groups", {"name": "7b"})["uuid"]])
    as_admin(window, server, "stream")
    window.go(link)
    window.reads("You are already signed in")
    check_screen(window, "signup-signed-in")
    window.press("Continue as mara")
    in_room(window, "General")
    window.go(link)
    window.press("Sign out and create another account")
    window.reads("Join Harbour School")
    assert "signup" not in window.ask("GET", "/url")
    window.reload()
    submit(window, "root")
    window.find("[name=login][aria-invalid]")
    submit(window, "mara")
    window.reads("This username is taken.")
    check_screen(window, "signup-form")
    sign_up(server, link, "quicker")
    submit(window, "ann")
    window.reads(USED_UP)
    assert "earlier attempt" not in window.text()


@pytest.mark.long
def test_an_expired_ended_or_throttled_link_is_explained(server, window):
    expired, admin = new_link(server, expires="1s"), user(server, ADMIN[0])["uuid"]
    as_admin(window, server, "signups?new")
    window.press("Create link")
    ended = shown_link(window)
    eventually(lambda: ask(server, "GET", "/v1/signups")["signups"][0]["state"] == "expired", "the link expires")
    window.go(expired)
    window.reads("This link has expired.")
    assert "Continue as mara" in window.text() and "Sign out" not in window.text()
    with Http(server) as http:
        assert http.request("PATCH", f"/v1/identities/{admin}", {"password": PASSWORD}, user=ADMIN).status == 200
        visit(window, ended)
        window.reads("This link is no longer valid.")
        eventually(lambda: http.post("/v1/signups/check", {"signup": "wrong"}).status == 429, "unknown links are throttled")
    visit(window, ended[:-1])
    window.reads("This link is not known.")


@pytest.mark.long
def test_a_lost_response_spends_one_use_and_the_visitor_learns_the_result(server, window):
    with closing(UnreliableProxy(server.http_port)) as proxy:
        def lose_response(path="/v1/identities", then="The server did not respond.", **fields):
            login = new_name()
            visit(window, f"{proxy.address}/#{new_link(server, **fields).split('#')[1]}")
            proxy.rule = lambda request: "lose" if request == f"POST {path}" else "pass"
            submit(window, login)
            window.reads(then)
            proxy.rule = lambda request: "pass"
            return login

        lose_response()
        window.press("Create account")
        in_room(window, "General")

        lose_response(approve=True)
        window.press("Request account")
        window.reads("Your request awaits approval")

        login = lose_response(uses=2)
        window.reload()
        submit(window, login)
        in_room(window, "General")

        login = lose_response(uses=2, approve=True)
        window.reload()
        submit(window, login)
        window.reads(f"Your earlier attempt as {login} may have succeeded.")

        login = lose_response()
        window.reload()
        window.reads(f"Your earlier attempt as {login} may have succeeded.")

        assert signs_in(server, lose_response("/v1/sessions", "Your account has been created"), PASSWORD)
    assert {link["used"] for link in ask(server, "GET", "/v1/signups")["signups"]} == {1}


@pytest.mark.long
def test_a_wait_outlasts_reloads_such_as_that_of_a_sign_up_link(server, window):
    visit(window, new_link(server))
    window.run("sessionStorage.reloads = 0")
    window.wait("""sessionStorage.reloads > 8
        || void (window.timer ??= setTimeout(() => (sessionStorage.reloads++, location.reload()), 50))""")


@pytest.mark.long
@pytest.mark.parametrize("kind", ["rooms", "groups"])
def test_the_form_of_a_link_says_how_many_choices_are_too_many(server, window, kind):
    for number in range(21):
        ask(server, "POST", f"/v1/{kind}", {"name": f"place{number}"})
    as_admin(window, server, "signups?new")
    tick(window, "Create guests")
    window.wait("document.querySelectorAll(`dialog [name=${a[0]}]`).length === 21", kind)
    window.run("document.querySelectorAll(`dialog [name=${arguments[0]}]`).forEach((one) => one.click())", kind)
    window.press("Create link")
    window.reads(f"Choose at most 20 {kind}. You have chosen 21.")
    tick(window, "place0")
    window.press("Create link")
    window.reads("Copy or print it now.")


@pytest.mark.long
def test_an_admin_creates_a_link_for_guests_and_approves_its_request(server, window):
    def offered(*names):
        window.wait("""Array.from(document.querySelectorAll('[name=rooms]'), (one) => one.nextSibling.firstChild.textContent)
            .join() === a[0]""", ",".join(names))
    rooms = [ask(server, "POST", "/v1/rooms", {"name": name, "private": name == "atlas"})
             for name in ("atlas", "help", "lunch", "old")]
    ask(server, "POST", "/v1/rooms", {"name": "ann-bob-helga", "private": True, "conversation": True})
    ask(server, "POST", "/v1/groups", {"name": "acme"})
    ask(server, "PATCH", f"/v1/rooms/{rooms[3]['uuid']}", {"archived": True})
    as_admin(window, server, "signups?new")
    tick(window, "Create guests")
    offered("atlas", "help", "lunch")
    window.reads("but not its default rooms")
    tick(window, "atlas")
    window.type("dialog [type=search]", "#hel")
    window.keys("Enter")
    offered("atlas", "help")
    tick(window, "help")
    tick(window, "acme")
    window.run("document.querySelector('[name=approve]').value = 'true'")
    check_screen(window, "signup-guests")
    window.press("Create link")
    window.reads("can request a guest account")
    link = shown_link(window)
    window.wait("document.querySelector('.choices li').innerText.replace(/\\s+/g, '').startsWith('#atlas,#help,acmeGuest')")

    visit(window, link)
    window.reads("You join as a guest")
    window.reads("Your group: acme")
    assert "atlas" not in window.run("return document.documentElement.outerHTML")
    check_screen(window, "signup-guest-form")
    submit(window, "carl")
    window.reads("Your request awaits approval")

    as_admin(window, server, "signups")
    window.wait("/carl\\s*Guest\\s*#atlas, #help/.test(document.querySelector('tbody').innerText)")
    check_screen(window, "signup-guest-request")
    window.click("tbody [type=checkbox]")
    window.press("Approve…")
    window.reads("carl, as a guest")
    window.press("Approve")
    window.reads("No requests are waiting.")
    assert user(server, "carl")["guest"]
