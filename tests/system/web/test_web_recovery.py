"""How the web UI recovers from outages and ended sessions, and what it marks as read, behind a failing proxy."""

import os
import resource
import sqlite3
from contextlib import closing
from pathlib import Path

import pytest
from herald_harness import eventually
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD, Chat, Team
from herald_harness.openid import Provider, encode
from herald_harness.unreliable_proxy import UnreliableProxy

SCROLLER = "document.querySelector('.timeline-scroller')"
ASKS_BEFORE_CLOSING = "return !dispatchEvent(new Event('beforeunload', { cancelable: true }))"


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def team(start):
    team = Team.restartable(start)
    with closing(UnreliableProxy(team.server.http_port)) as team.proxy:
        team.address = team.proxy.address + "/"
        yield team


@pytest.fixture
def chat(driver, team):
    with closing(driver.open("about:blank", height=700)) as window:
        yield Chat(window, team)
        assert not [line for line in window.log() if "Uncaught" in line]


def fail(team, fault, prefix=""):
    """Applies a fault to all later requests that start with the prefix."""
    team.proxy.rule = lambda request: fault if request.startswith(prefix) else "pass"


def disconnect(team, chat):
    fail(team, "502")
    team.proxy.cut_streams()
    chat.reads("Reconnecting…")


def connected(team, chat, login="ann", keep=False, greeter="bob"):
    """Opens the room 7b, and waits until the subscription delivers."""
    chat.visit(login, "7b", keep)
    team.await_subscriptions(1)
    team.post(greeter, "7b", "hello")
    chat.shows("hello")


def end_sessions(team, login):
    team.request(login, "DELETE", f"/v1/identities/{team[login].uuid}/sessions")


def has_kept_cookie(chat):
    return ["expiry" in cookie for cookie in chat.ask("GET", "/cookie")] == [True]


def check_screen(chat, name):
    """Set HERALD_PICTURES to a folder to keep the screens."""
    if "HERALD_PICTURES" in os.environ:
        chat.picture(Path(os.environ["HERALD_PICTURES"]) / f"{name}.png")
    assert chat.beyond() + chat.barriers() == []


def sign_out(chat):
    chat.click("#me button")
    chat.press("Sign out")


def open_login_page(team, chat, path, **parameters):
    """Opens the login page behind the proxy, for a request of a new application."""
    provider = Provider(team.server)
    app = provider.add_app(f"{team.address}callback")
    eventually(provider.keys, "the provider's keys")
    chat.go(f"{team.address}{path}?{encode(parameters | {'client_id': app.name, 'redirect_uri': app.redirect})}")
    location = chat.ask("GET", "/url")
    chat.go(team.address + location[location.index("signin#"):])


def recover_much_later(team, chat):
    """Moves the page's clock ahead, and waits until the page has recovered three times without a reload."""
    chat.run("""const { now } = Date;
        Date.now = () => now() + 60_000;
        window.isSame = true;
        addEventListener('beforeunload', () => (window.isSame = false));""")
    for _ in range(3):
        checks = team.proxy.log.count(("GET /", "pass"))
        team.await_subscriptions(1)
        team.proxy.cut_streams()
        eventually(lambda checks=checks: team.proxy.log.count(("GET /", "pass")) > checks, "a check of the version")
    assert chat.run("return window.isSame")


def send_in_second_tab(team, chat, text):
    """Leaves a message waiting in a new tab of a kept session, and returns the first tab."""
    first = chat.ask("GET", "/window")
    connected(team, chat, keep=True)
    chat.new_tab(f"{team.address}#stream?{team.key('7b')}")
    fail(team, "502", "POST /v1/activities")
    chat.ready().send(text)
    chat.reads("Sending…")
    return first


def is_stored(chat, text):
    return chat.run("return JSON.stringify([localStorage, sessionStorage]).includes(arguments[0])", text)


# --- read markers ---


@pytest.mark.long
def test_after_an_outage_the_room_stops_at_the_first_unread_message(team, chat):
    connected(team, chat, greeter="ann")  # The list would also stop at another user's message from the last second.
    disconnect(team, chat)
    texts = ["first", *(f"line {number}" for number in range(40)), "@ann, at the end"]
    team.post("bob", "7b", *texts)
    fail(team, "pass")
    chat.receives("@Ann Lee, at the end")
    assert chat.wait("document.querySelector('.separator.new + .message .message-text').innerText") == "first"
    assert chat.in_view("first")
    chat.find(".sidebar .urgent")
    left = eventually(lambda: (count := team.unread("ann")["7b"]) < len(texts) and count, "the marker to move")
    assert chat.in_view(texts[-left - 1]) and not chat.in_view("@Ann Lee, at the end")


@pytest.mark.long
def test_the_unread_count_follows_a_marker_that_moved_while_the_room_list_was_loading(team, chat):
    connected(team, chat)
    disconnect(team, chat)
    texts = [f"line {number}" for number in range(60)]
    team.post("bob", "7b", *texts)
    team.change_group("10a", name="Choir")
    chat.run("""const real = fetch, released = new Promise((resolve) => (window.release = resolve));
        window.fetch = async (url, options) => {
            const response = await real(url, options);
            if (String(url).endsWith('/v1/read?replies=false')) await released;
            return response;
        };""")
    fail(team, "pass")
    chat.receives(texts[-1])
    eventually(lambda: team.unread("ann")["7b"] < len(texts), "the marker to move")
    # The subscription delivers this message after the marker.
    team.post("ann", "7b", "from another device")
    chat.receives("from another device")
    chat.run("release()")
    chat.reads("Choir")  # The page has applied the outdated list.
    left = team.unread("ann")["7b"]
    chat.counts(_7b=left)
    chat.wait("document.title.startsWith(a[0])", f"({left})")
    assert chat.in_view(texts[-left - 1])


@pytest.mark.long
@pytest.mark.parametrize("how", ["scrollbar", "button"])
def test_skipped_messages_stay_unread_until_the_user_marks_them(team, chat, how):
    team.post("bob", "7b", *(f"line {number}" for number in range(48)))
    chat.look(390, 500)
    chat.visit("ann", "7b")
    eventually(lambda: team.unread("ann")["7b"] < 48, "the marker to move")
    if how == "scrollbar":
        chat.run(f"{SCROLLER}.scrollTop = {SCROLLER}.scrollHeight")
    else:
        chat.click(".jump")
    chat.find(".unread-above")
    team.post("bob", "7b", "followed")
    chat.receives("followed")
    assert chat.in_view("followed") and team.unread("ann")["7b"] > 30
    check_screen(chat, "unread-above")
    chat.press("↑ Unread messages")
    chat.wait("document.querySelector('.unread-above').hidden")
    assert not chat.in_view("followed")
    chat.keys("Escape")
    eventually(lambda: team.unread("ann")["7b"] == 0, "the room to be read")


@pytest.mark.long
@pytest.mark.parametrize("cover", [".chat-menu", "[title=Members]"])
def test_messages_behind_a_drawer_or_a_panel_stay_unread(team, chat, cover):
    chat.look(390, 700)
    connected(team, chat)
    chat.click(cover)
    team.post("bob", "7b", "covered")
    chat.receives("covered")
    chat.wait("document.title.startsWith('(1)')")
    chat.keys("Escape")
    eventually(lambda: team.unread("ann")["7b"] == 0, "the room to be read")


# --- sessions ---


def test_a_failed_sign_out_says_so_and_is_completed_after_a_reload(team, chat):
    connected(team, chat)
    fail(team, "502", "DELETE")
    sign_out(chat)
    chat.reads("You are not signed out yet")
    chat.reload()
    chat.reads("You are not signed out yet")
    assert "hello" not in chat.text()
    check_screen(chat, "not-signed-out")
    fail(team, "pass")
    chat.find("[name=login]")
    assert team.request("ann", "GET", f"/v1/identities/{team['ann'].uuid}/sessions")["sessions"] == []


@pytest.mark.long
def test_an_ended_session_hides_the_messages_and_offers_another_account(team, chat):
    connected(team, chat, keep=True)
    chat.write("a draft")
    end_sessions(team, "ann")
    chat.wait("document.title === 'Session ended · Herald'")
    chat.keys("Escape", "Escape")
    assert "hello" not in chat.text() and "7b" not in chat.text()
    check_screen(chat, "ended")
    team.post("bob", "7b", "meanwhile")
    chat.type("dialog [name=password]", team["ann"].secret)
    chat.click("dialog .main")
    chat.shows("hello", "meanwhile")
    chat.find(f"{FIELD}:focus")
    assert has_kept_cookie(chat) and chat.draft() == "a draft"

    fail(team, "502", "POST /v1/activities")
    chat.send()
    end_sessions(team, "ann")
    chat.press("Use another account")
    fail(team, "pass")
    chat.sign_in("bob").enter("7b")
    chat.send("Bob's")
    chat.shows("hello", "meanwhile", "Bob's")
    assert not chat.run("return JSON.stringify([localStorage, sessionStorage]).includes('a draft')")


@pytest.mark.long
def test_a_half_filled_form_and_a_restored_tab_continue_after_the_sign_in(team, chat):
    chat.visit("root").go(f"{team.address}#groups")
    chat.press("New group")
    chat.type("dialog [name=name]", "cho")
    end_sessions(team, "root")
    chat.press("Forgot password?")
    chat.reads("Ask an admin for a link")
    chat.keys("Enter")
    for width in 360, 1440:
        chat.look(width, 700)
        check_screen(chat, f"ended-{width}")
    chat.type("dialog [name=password]", team["root"].secret + "\ue007")
    assert chat.wait("document.querySelector('dialog:not(.concealed) [name=name]:focus').value") == "cho"
    chat.keys("ir")
    assert chat.run("return document.activeElement.value") == "choir"
    chat.keys("Enter")
    chat.reads("choir")

    team.post("bob", "7b", "hello")
    for place, text in (f"#stream?{team.key('7b')}", "hello"), ("#groups", "New group"):
        chat.go("about:blank")
        end_sessions(team, "root")
        chat.go(team.address + place)
        chat.type("[name=login]", f"root\ue004{team['root'].secret}\ue007")
        chat.reads(text)


@pytest.mark.long
def test_the_next_user_s_sign_in_erases_the_drafts_of_an_ended_session(team, chat):
    chat.visit("ann", "7b").write("a draft")
    end_sessions(team, "ann")
    chat.reload()
    chat.sign_in("bob")
    assert not chat.run("return JSON.stringify(sessionStorage).includes('a draft')")


@pytest.mark.long
def test_an_invitation_offers_a_kept_session_and_a_new_password_keeps_it(team, chat):
    link = team.ask("POST", f"/v1/identities/{team['ann'].uuid}/links")["address"]
    chat.go(team.address + link[link.index("#"):])
    chat.type("[name=password]", "the first password")
    chat.click("[name=keep]")
    chat.click(".gate .main")
    assert chat.ready() and has_kept_cookie(chat)
    chat.click("#me button")
    chat.press("Change password…")
    chat.type("[name=old]", "the first password")
    chat.type("[name=password]", "the second password")
    chat.press("Save")
    chat.reads("Password changed.")
    assert has_kept_cookie(chat) and "Sign in again" not in chat.text()


@pytest.mark.long
def test_an_admin_with_an_old_session_signs_in_again_to_set_their_own_password(team, chat):
    chat.visit("root")
    with closing(sqlite3.connect(team.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000")
    chat.go(f"{team.address}#people?open={team['root'].uuid}")
    chat.press("Reset password…")
    chat.press("Set password")
    chat.type("[autocomplete=current-password]", team["root"].secret)
    chat.press("Sign in")
    chat.find(".secret")
    assert "Sign in again" not in chat.text()


@pytest.mark.long
def test_the_login_page_completes_a_failed_sign_out(team, chat):
    connected(team, chat)
    fail(team, "502", "DELETE")
    sign_out(chat)
    chat.reads("You are not signed out yet")
    open_login_page(team, chat, "oauth/authorize", response_type="code", scope="openid", prompt="consent")
    chat.reads("The last user of this browser is not signed out yet.")
    check_screen(chat, "login-not-signed-out")
    fail(team, "pass")
    chat.reload()
    chat.type("[name=login]", "ann")
    chat.type("[name=password]", team["ann"].secret)
    chat.press("Sign in")
    chat.reads("You are signed in as ann.")
    chat.go(team.address)
    chat.ready()


@pytest.mark.long
@pytest.mark.parametrize("on_login_page", [False, True])
def test_a_sign_out_on_a_full_disk_tells_the_user_and_leaves_no_session(team, chat, on_login_page):
    connected(team, chat)
    if on_login_page:
        open_login_page(team, chat, "oauth/logout")
    resource.prlimit(team.server.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
    if on_login_page:
        chat.press("Sign out")
    else:
        sign_out(chat)
    chat.reads("You are signed out in this browser, but the server could not save that yet.")
    chat.go(team.address)
    chat.find("[name=login]")
    assert team.proxy.count("DELETE /v1/sessions/self") == 1


@pytest.mark.long
def test_a_sign_out_on_the_login_page_erases_waiting_messages(team, chat):
    connected(team, chat, keep=True)
    fail(team, "502", "POST /v1/activities")
    chat.send("private")
    open_login_page(team, chat, "oauth/logout")
    chat.press("Sign out")
    chat.reads("Signed out")
    assert not is_stored(chat, "private")


@pytest.mark.long
def test_the_draft_of_a_closed_browser_causes_no_question_after_a_sign_in_on_the_login_page(team, chat):
    chat.visit("ann", "7b").write("a draft")
    chat.go(f"{team.address}v1/about")
    chat.run("sessionStorage.clear()")
    chat.ask("DELETE", "/cookie")
    open_login_page(team, chat, "oauth/authorize", response_type="code", scope="openid", prompt="consent")
    chat.type("[name=login]", f"bob\ue004{team['bob'].secret}\ue007")
    chat.reads("You are signed in as bob.")
    chat.go(team.address)
    sign_out(chat.ready())
    chat.find("[name=login]")


@pytest.mark.long
def test_a_401_from_a_proxy_does_not_end_the_session(team, chat):
    connected(team, chat)
    fail(team, "401")
    chat.send("mine")
    eventually(lambda: team.proxy.log.count(("GET /v1/sessions/self", "401")) > 2, "repeated checks of the session")
    assert "Sign in again" not in chat.text()
    fail(team, "pass")
    chat.shows("hello", "mine")


@pytest.mark.long
def test_using_another_account_asks_the_server_to_end_the_session(team, chat):
    connected(team, chat)
    end_sessions(team, "ann")
    chat.press("Use another account")
    chat.find("[name=login]")
    assert team.proxy.count("DELETE /v1/sessions/self") == 1


@pytest.mark.long
def test_an_ended_session_closes_toasts_and_notifications(team, chat):
    connected(team, chat)
    chat.run("""window.setTimeout = ((real) => (run, ms) => ms === 10_000 || real(run, ms))(setTimeout);
        window.Notification = class {
            static permission = "granted";
            constructor() { window.shown = this; }
            close() { this.closed = true; }
        };
        import("./web/dom.js").then(({ toast }) => toast("A private toast"));""")
    team.post("bob", "10a", "@ann, this is private")
    chat.wait("window.shown && !shown.closed")
    chat.reads("A private toast")
    end_sessions(team, "ann")
    chat.reads("Your session has ended.")
    assert ("private" in chat.text(), chat.run("return shown.closed")) == (False, True)


# --- failed loads ---


@pytest.mark.long
def test_a_proxy_s_error_page_is_reported_as_an_unreachable_server(team, chat):
    connected(team, chat)
    disconnect(team, chat)
    chat.click(f".sidebar a[href$='{team.key('General')}']")
    chat.reads("Cannot load messages: The server cannot be reached.")
    sign_out(chat)
    chat.reads("The server cannot be reached. This page keeps trying to sign you out.")
    check_screen(chat, "unreachable")
    fail(team, "503", "DELETE")
    open_login_page(team, chat, "oauth/authorize", response_type="code", scope="openid", prompt="consent")
    chat.reads("is not signed out yet. The server cannot be reached.")


@pytest.mark.long
def test_rooms_and_pages_that_failed_to_load_are_loaded_again(team, chat):
    team.post("bob", "General", "in General")
    connected(team, chat, "root")
    chat.write("a draft")
    disconnect(team, chat)
    chat.click(f".sidebar a[href$='{team.key('General')}']")
    chat.reads("Cannot load messages")
    fail(team, "pass")
    chat.shows("in General")
    chat.reads("Mara Keller")

    fail(team, "502")
    chat.press("Users")
    chat.reads("This page could not be loaded.")
    check_screen(chat, "not-loaded")
    fail(team, "pass")
    eventually(lambda: "Mara Keller" in chat.text(), "the page to reload")

    # The subscription stays connected during these failures.
    for address, fault, prefix, text in ((f"#people?open={team['bob'].uuid}", "502", "GET /v1/identities", "Reset password"),
                                         ("#settings", "portal", "GET /v1/", "Site name"),
                                         ("#account", "lose", "GET /v1/identities", "App passwords")):
        fail(team, fault, prefix)
        chat.go(team.address + address)
        chat.find("#page > :not([hidden]) .failure")
        fail(team, "pass")
        chat.reads(text)
    fail(team, "502", "GET /v1/groups")
    chat.go(team.address + "#people?begins=m")
    team.ask("POST", "/v1/groups", {"name": "Choir"})
    eventually(lambda: ("GET /v1/groups?limit=1000", "502") in team.proxy.log, "the list of groups to fail")
    fail(team, "pass")
    chat.wait("Array.from(document.querySelectorAll('option')).some((one) => one.text === 'Choir')")
    chat.press("Chat")
    chat.ready().enter("7b")
    assert chat.draft() == "a draft"


@pytest.mark.long
def test_admin_pages_say_that_the_server_is_unreachable(team, chat):
    notice = "Reconnecting… This page may be out of date."
    connected(team, chat, "root")
    chat.press("Users")
    chat.reads("Mara Keller")
    assert notice not in chat.text()
    disconnect(team, chat)
    chat.reads(notice)
    check_screen(chat, "admin-offline")
    chat.press("Chat")
    chat.reads("Your messages will be sent")
    assert notice not in chat.text()
    chat.press("Users")
    chat.reads(notice)
    fail(team, "pass")
    chat.wait("!document.body.innerText.includes(a[0])", notice)
    disconnect(team, chat)
    chat.press("Health")
    chat.reads("This page could not be loaded. The server did not respond.")


@pytest.mark.long
def test_a_tab_reloads_for_a_new_version_and_keeps_its_text(team, chat):
    connected(team, chat)
    chat.write("a draft")
    disconnect(team, chat)
    chat.run("window.isOld = true; document.querySelector('meta[name=scripts]')?.setAttribute('content', 'older')")
    fail(team, "pass")
    eventually(lambda: chat.run("return !window.isOld"), "a reload")
    assert chat.ready().draft() == "a draft"


@pytest.mark.long
@pytest.mark.parametrize("cause", ["online", "visibilitychange", "post"])
def test_a_dead_connection_is_renewed(team, chat, cause):
    connected(team, chat)
    team.proxy.stall_streams()
    team.post("bob", "7b", "unnoticed")
    if cause == "post":
        chat.send("mine")
    else:
        chat.run("(arguments[0] === 'online' ? window : document).dispatchEvent(new Event(arguments[0]))", cause)
    chat.shows("hello", "unnoticed", *["mine"] * (cause == "post"))


@pytest.mark.long
def test_a_script_that_keeps_failing_reloads_once_and_then_only_on_request(team, chat):
    connected(team, chat, "root")
    fail(team, "502", "GET /web/selection.")
    chat.run("window.isOld = true")
    chat.press("Users")
    chat.wait("!window.isOld")
    chat.reads("This page could not be loaded.")
    chat.run("window.isOld = true")
    recover_much_later(team, chat)
    assert chat.run("return window.isOld")
    chat.press("Try again")
    chat.wait("!window.isOld")


@pytest.mark.long
def test_a_failed_script_is_loaded_again_without_a_reload_over_an_edited_form(team, chat):
    connected(team, chat, "root")
    chat.press("Settings")
    chat.type(".admin [name=name]", "unsaved")
    chat.run("document.activeElement.dataset.typed = ''")
    fail(team, "502", "GET /web/selection.")
    chat.press("Users")
    chat.reads("This page could not be loaded.")
    recover_much_later(team, chat)
    fail(team, "pass")
    chat.run("dispatchEvent(new Event('online'))")
    chat.reads("Mara Keller")
    assert chat.run("return document.querySelector('[data-typed]').value").endswith("unsaved")


@pytest.mark.long
def test_a_tab_reloads_only_once_for_the_same_version(team, chat):
    pretend_older = "window.isOld = true; document.querySelector('meta[name=scripts]').content = 'older'"
    connected(team, chat)
    chat.run(pretend_older)
    team.proxy.cut_streams()
    eventually(lambda: chat.run("return !window.isOld"), "a reload")
    chat.ready().run(pretend_older)
    recover_much_later(team, chat)
    chat.reads("A new version is available.")


# --- unsent text ---


@pytest.mark.long
@pytest.mark.parametrize("keep", [False, True])
def test_closing_asks_while_messages_wait_and_a_kept_session_keeps_them(team, chat, keep):
    first = chat.ask("GET", "/window")
    chat.new_tab("about:blank")
    connected(team, chat, keep=keep)
    assert not chat.run(ASKS_BEFORE_CLOSING)
    fail(team, "portal", "POST")
    for text in ("one", "two"):
        chat.send(text)
    chat.reads("Sending…")
    assert chat.run(ASKS_BEFORE_CLOSING)
    sign_out(chat)
    chat.reads("Signing out discards them.")
    chat.dialog_focuses("Cancel")
    chat.ask("DELETE", "/window")
    chat.switch(first)
    fail(team, "pass")
    chat.go(f"{team.address}#stream?{team.key('7b')}")
    chat.ready().send("three")
    chat.shows("hello", *["one", "two"] * keep, "three")


@pytest.mark.long
@pytest.mark.parametrize("reload", [False, True])
def test_a_cancelled_message_that_arrived_anyway_is_deleted(team, chat, reload):
    connected(team, chat)
    team.proxy.stall_streams()
    fail(team, "late-502", "POST")
    chat.send("regretted")
    eventually(lambda: len(team.history("bob", "7b")) == 2, "the message to be stored")
    fail(team, "502")
    chat.reads("Sending…")
    chat.press("Cancel")
    if reload:
        chat.go("about:blank")
        team.post("bob", "10a", *["pushes it out of the replay"] * 60)
    fail(team, "pass")
    if reload:
        chat.go(team.address)
    else:
        team.proxy.cut_streams()
    eventually(lambda: team.history("bob", "7b") == [("bob", "hello")], "the message to be deleted")
    chat.shows("hello")
    assert chat.draft() == "regretted"


@pytest.mark.long
def test_a_delivered_message_without_a_response_does_not_hold_up_the_next(team, chat):
    connected(team, chat)
    fail(team, "stall", "POST")
    chat.run("window.setInterval = () => {}")  # No request times out.
    for text in ("one", "two"):
        chat.send(text)
    chat.shows("hello", "one", "two")


@pytest.mark.long
def test_an_edit_is_kept_like_a_draft(team, chat):
    team.post("ann", "7b", "a tpyo")
    chat.visit("ann", "7b").write("a draft")
    chat.act("tpyo", "Edit")
    chat.keys("Control+a", "a typo")
    chat.enter("10a")
    chat.reload()
    chat.ready().enter("7b")
    chat.reads("Editing message")
    chat.send()
    chat.shows("a typo (edited)")
    chat.wait("document.querySelector(a[0]).value === 'a draft'", FIELD)


@pytest.mark.long
@pytest.mark.parametrize("reloads", [False, True])
def test_an_unfinished_edit_replaces_a_newer_edit_only_after_a_warning(team, chat, reloads):
    message = team.post("ann", "7b", "a tpyo")
    chat.visit("ann", "7b").act("tpyo", "Edit")
    chat.keys("Control+a", "a typo")
    team.request("ann", "PUT", f"/v1/activities/log.rooms/{message['id']}", {"object": {"type": "Note", "content": "newer"}})
    if reloads:
        chat.reload()
    chat.shows("newer (edited)")
    chat.send()
    chat.reads("Not saved: The message was edited elsewhere.")
    assert team.history("bob", "7b") == [("ann", "newer")]
    chat.send()
    chat.shows("a typo (edited)")


@pytest.mark.long
def test_a_quote_or_another_edit_does_not_discard_a_changed_edit(team, chat):
    team.post("ann", "7b", "first", "second")
    chat.visit("ann", "7b").act("first", "Edit")
    chat.act("second", "Edit")
    for action in "Quote", "Edit":
        chat.keys("!")
        chat.act("first", action)
        chat.reads("Save or cancel your edit first.")
    chat.send()
    chat.shows("first", "second!! (edited)")


@pytest.mark.long
@pytest.mark.parametrize("meanwhile", ["nothing", "typing", "another room", "another device"])
def test_an_edit_during_an_outage_is_saved_afterwards_unless_it_is_outdated(team, chat, meanwhile):
    message = team.post("ann", "7b", "a tpyo")
    chat.visit("ann", "7b")
    team.await_subscriptions(1)
    disconnect(team, chat)
    chat.act("tpyo", "Edit")
    chat.keys("Control+a", "a typo")
    chat.send()
    chat.reads("The edit will be saved when the connection is back")
    if meanwhile == "nothing":
        check_screen(chat, "edit-waits")
    elif meanwhile == "typing":
        chat.keys(" and")
    elif meanwhile == "another room":
        chat.click(f".sidebar a[href$='{team.key('10a')}']")
        chat.reads("Cannot load messages")
    else:
        team.request("ann", "PUT", f"/v1/activities/log.rooms/{message['id']}", {"object": {"type": "Note", "content": "newer"}})
    fail(team, "pass")
    if meanwhile == "another device":
        chat.reads("Not saved: The message was edited elsewhere.")
    elif meanwhile != "nothing":
        team.post("bob", "7b", "back")
        chat.ready().enter("7b")
        chat.receives("back")
    if meanwhile != "nothing":
        assert team.history("bob", "7b")[0] == ("ann", "newer" if meanwhile == "another device" else "a tpyo")
        chat.send()
    chat.receives("a typo and (edited)" if meanwhile == "typing" else "a typo (edited)")
    chat.wait("document.querySelector(a[0]).value === ''", FIELD)
    assert "Not saved" not in chat.text()


@pytest.mark.long
def test_kept_messages_stay_in_order_when_another_tab_stores_its_own(team, chat):
    never_respond = "window.setInterval = () => {}; window.fetch = () => new Promise(() => {})"
    blank = chat.ask("GET", "/window")
    first = chat.new_tab("about:blank")
    connected(team, chat, keep=True)
    chat.run(never_respond)
    chat.send("one")
    fail(team, "502", "POST /v1/activities")
    second = chat.new_tab(f"{team.address}#stream?{team.key('7b')}")
    chat.reads("Sending…")
    # The second tab must not wake up, because it would then take over the next message too.
    chat.run(f"{never_respond}; addEventListener('visibilitychange', (event) => event.stopPropagation(), true)")
    for tab, text in ((first, "two"), (second, "three")):
        chat.switch(tab)
        chat.send(text)
    for tab in (second, first):
        chat.switch(tab)
        chat.ask("DELETE", "/window")
    chat.switch(blank)
    fail(team, "pass")
    chat.go(f"{team.address}#stream?{team.key('7b')}")
    eventually(lambda: len(team.history("bob", "7b")) == 4, "the messages to be sent")
    assert [text for _, text in team.history("bob", "7b")] == ["hello", "one", "two", "three"]


@pytest.mark.long
@pytest.mark.parametrize("room", ["10a", "public"])
def test_a_restored_message_for_a_room_without_history_waits_for_retry(team, chat, room):
    team.change_group("10a", history=False)
    chat.visit("ann", room)
    fail(team, "502", "POST /v1/activities")
    chat.send("doubtful")
    chat.reads("Sending…")
    chat.go("about:blank")
    fail(team, "pass")
    chat.go(f"{team.address}#stream?{team.key(room)}")
    chat.reads("Not confirmed.")
    assert not [request for request, fault in team.proxy.log if request.startswith("POST /v1/activities") and fault == "pass"]
    check_screen(chat, "not-confirmed")
    team.await_subscriptions(1)
    chat.press("Retry")
    chat.shows("doubtful")


@pytest.mark.long
def test_signing_out_asks_while_a_kept_message_waits_in_another_tab(team, chat):
    chat.switch(send_in_second_tab(team, chat, "waiting"))
    sign_out(chat)
    chat.reads("Signing out discards them.")


@pytest.mark.long
def test_an_open_tab_sends_the_kept_message_of_a_closed_tab(team, chat):
    first = send_in_second_tab(team, chat, "stranded")
    chat.ask("DELETE", "/window")
    chat.switch(first)
    fail(team, "pass")
    team.proxy.cut_streams()
    chat.shows("hello", "stranded")


@pytest.mark.long
def test_discarding_a_failed_message_removes_it_from_all_tabs(team, chat):
    first = send_in_second_tab(team, chat, "refused")
    second = chat.ask("GET", "/window")
    team.ask("PUT", f"/v1/groups/{team.groups['7b']}/members/{team['ann'].uuid}", {"muted": True})
    fail(team, "pass")
    chat.reads("Not sent: ")
    chat.switch(first)
    chat.reload()
    chat.press("Discard")
    chat.switch(second)
    chat.shows("hello")


@pytest.mark.long
@pytest.mark.parametrize("how", ["away", "frozen"])
def test_a_tab_that_missed_the_sign_out_discards_its_text(team, chat, how):
    first = chat.ask("GET", "/window")
    if how == "frozen":
        chat.tell("Page.addScriptToEvaluateOnNewDocument", source="BroadcastChannel = class { postMessage() {} close() {} }")
    connected(team, chat)
    # The message waits for a response for as long as the test needs.
    chat.run("window.setInterval = () => {}; window.real = fetch; window.fetch = () => new Promise(() => {})")
    chat.send("private message")
    chat.write("private draft")
    if how == "away":
        chat.go(f"{team.address}v1/about")
    else:
        # A frozen tab runs no timers, so it cannot notice the sign-out before it wakes up.
        chat.run("window.getItem = Storage.prototype.getItem; Storage.prototype.getItem = () => null")
    chat.new_tab(team.address)
    sign_out(chat.ready())
    chat.press("Discard and sign out")
    chat.sign_in("ann")
    chat.switch(first)
    if how == "away":
        chat.go(team.address)
    else:
        chat.run("Storage.prototype.getItem = getItem; window.fetch = real; dispatchEvent(new Event('online'))")
    eventually(lambda: not is_stored(chat, "private"), "the text to be erased")
    eventually(lambda: chat.run("return !window.real"), "a reload")
    chat.ready().enter("7b")
    chat.send("new")
    chat.shows("hello", "new")


@pytest.mark.long
def test_cancelling_a_waiting_message_keeps_an_unfinished_edit(team, chat):
    team.post("ann", "7b", "a tpyo")
    chat.visit("ann", "7b")
    fail(team, "502", "POST /v1/activities")
    chat.send("regretted")
    chat.reads("Sending…")
    chat.act("tpyo", "Edit")
    chat.keys("Control+a", "a typo")
    chat.press("Cancel")
    assert chat.draft() == "a typo"
    chat.send()
    chat.shows("a typo (edited)")
    chat.wait("document.querySelector(a[0]).value === 'regretted'", FIELD)
