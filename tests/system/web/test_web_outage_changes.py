"""Saved messages, unread marks, reactions and pins that wait for the server, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.chat_files import team, window
from herald_harness.habits_page import has_mark, mark, post_read
from herald_harness.outage_page import chat

__all__ = ["chat", "team", "window"]
pytestmark = pytest.mark.long

PASS_AGE_LIMIT = "const { now } = Date; Date.now = () => now() + 16 * 60_000"
# Keeps each request for a pin in the tab until release(), as a slow network does.
# The held request loses its signal, because the page's timeout would otherwise cancel it on a busy machine.
HOLD_PINS = """const real = fetch, gate = new Promise((resolve) => (window.release = resolve));
    window.fetch = (address, options) => `${address}`.endsWith('/pin')
        ? ((window.isHeld = true), gate.then(() => real(address, { ...options, signal: null }))) : real(address, options);"""


def refuse_changes(team, status="502"):
    team.proxy.rule = lambda request: status if request.startswith(("PUT", "DELETE")) else "pass"


def stored(team):
    """Returns whether each message is saved, whether it is pinned, and its reactions, oldest first."""
    messages = team.request("ann", "GET", f"/v1/messages?{team.query('7b')}")["messages"]
    return [("saved" in one, one.get("pinned", False), [reaction["emoji"] for reaction in one.get("reactions", [])])
            for one in reversed(messages)]


def shows_all_changes(chat):
    chat.wait("document.querySelectorAll('.saved-mark').length === 1")
    chat.find(".pin-mark")
    chat.find(".reactions [value=👍][aria-pressed=true]")
    chat.counts(_7b=1)


@pytest.mark.parametrize("keep", [False, True])
def test_changes_from_an_outage_survive_a_reload_and_stay_on_the_screen_until_they_are_stored(team, chat, keep):
    _, second = post_read(team, "7b", "First", "Second")
    chat.connect(keep=keep)
    team.proxy.go_down()
    for text, action in [("First", "Save for later"), ("Second", "Save for later"), ("First", "Mark as unread"),
                         ("First", "Remove from saved"), ("First", "Pin"), ("Second", "React with 👍"),
                         ("Second", "Mark as unread")]:
        chat.act(text, action)
    shows_all_changes(chat)
    eventually(chat.warns_before_leaving, "the warning")
    refuse_changes(team)
    chat.reload()
    shows_all_changes(chat)
    chat.come_back()
    has_mark(team, "7b", second)
    eventually(lambda: stored(team) == [(False, True, []), (True, False, ["👍"])], "all changes")
    shows_all_changes(chat)
    chat.offers_saved()
    eventually(lambda: not chat.warns_before_leaving(), "the end of the warning")


def test_a_stored_reaction_and_pin_stay_on_the_screen_while_only_the_subscription_is_down(team, chat):
    post_read(team, "7b", "First")
    chat.connect()
    team.proxy.rule = lambda request: "502" if request.startswith("GET") else "pass"
    team.proxy.cut_streams()
    chat.reads("Reconnecting…")
    for action in "Pin", "React with 👍":
        chat.act("First", action)
    eventually(lambda: stored(team) == [(False, True, ["👍"])], "both changes")
    # A connected page shows a stored click for two seconds, and then relies on its event.
    chat.wait("performance.now() > (window.storedAt ??= performance.now()) + 3000")
    shown = "return ['.pin-mark', '.reactions [aria-pressed=true]'].map((one) => Boolean(document.querySelector(one)))"
    assert chat.run(shown) == [True, True]


def test_another_tab_of_a_kept_session_sends_the_changes_of_a_closed_tab(team, chat):
    post_read(team, "7b", "First")
    chat.connect(keep=True)
    first = chat.ask("GET", "/window")
    chat.new_tab(f"{team.address}#stream?{team.key('7b')}")
    chat.receives("First")
    team.proxy.go_down()
    chat.act("First", "Save for later")
    chat.ask("DELETE", "/window")
    chat.switch(first)
    chat.come_back()
    eventually(lambda: stored(team) == [(True, False, [])], "the saved message")


def test_a_change_that_is_refused_after_a_reload_is_reported_and_undone(team, chat):
    post_read(team, "7b", "First")
    chat.connect()
    refuse_changes(team)
    chat.act("First", "Mark as unread")
    chat.reload()
    chat.counts(_7b=1)
    refuse_changes(team, "409")
    chat.reads("Not saved")
    chat.counts()


def test_a_room_that_was_marked_as_read_in_an_outage_stays_read_after_a_reload(team, chat):
    team.post("bob", "10a", "Unread")
    chat.connect()
    chat.counts(_10a=1)
    refuse_changes(team)
    chat.choose_in_sidebar("10a", "Mark as read")
    chat.counts()
    eventually(lambda: team.proxy.count("PUT /v1/read") > 1, "a second attempt")
    assert not chat.warns_before_leaving()
    chat.reload()
    chat.ready().come_back()
    eventually(lambda: team.unread("ann")["10a"] == 0, "the marker")
    chat.counts()


def test_signing_out_asks_before_it_discards_a_change(team, chat):
    post_read(team, "7b", "First")
    chat.connect()
    refuse_changes(team)
    chat.act("First", "Save for later")
    eventually(chat.warns_before_leaving, "the warning")
    chat.click("#me button")
    chat.press("Sign out")
    chat.reads("Signing out discards them.")


@pytest.mark.parametrize("keep", [False, True])
def test_signing_out_asks_before_it_discards_a_draft_with_text(team, chat, keep):
    def sign_out():
        chat.click("#me button")
        chat.press("Sign out")
    chat.connect(keep=keep)
    chat.write("Dear parents")
    sign_out()
    chat.reads("Signing out discards them.")
    chat.press("Cancel")
    chat.reload()
    assert chat.ready().draft() == "Dear parents"
    chat.click(".composer textarea")
    chat.keys("Control+a", " ")
    sign_out()
    chat.find("[name=login]")


def test_signing_out_asks_before_it_discards_the_draft_of_another_tab(team, chat):
    def sign_out_in(tab):
        chat.switch(tab)
        chat.click("#me button")
        chat.press("Sign out")
    chat.connect()
    first = chat.ask("GET", "/window")
    chat.write("Dear parents")
    second = chat.new_tab(team.address)
    chat.ready()
    sign_out_in(second)
    chat.reads("Signing out discards them.")
    chat.press("Cancel")
    chat.switch(first)
    chat.reload()
    assert chat.ready().draft() == "Dear parents"
    sign_out_in(second)
    chat.reads("Signing out discards them.")
    chat.press("Cancel")
    chat.switch(first)
    chat.send()
    eventually(lambda: not chat.run("return JSON.stringify(sessionStorage).includes('Dear parents')"), "the message to be sent")
    sign_out_in(second)
    chat.find("[name=login]")


def test_signing_out_asks_about_a_draft_that_only_the_duplicate_of_its_tab_has_cleared(team, chat):
    chat.connect()
    chat.write("Dear parents")
    first = chat.ask("GET", "/window")
    chat.run("open(location.href)")  # The new tab gets a copy of sessionStorage.
    chat.switch(eventually(lambda: set(chat.ask("GET", "/window/handles")) - {first}, "the second tab").pop())
    assert chat.ready().draft() == "Dear parents"
    marks = "return Object.keys(localStorage).filter((key) => key.startsWith('unsent '))"
    chat.click(".composer textarea")
    chat.keys("Control+a", " ")
    assert "Dear" not in chat.run("return JSON.stringify(sessionStorage)")
    eventually(lambda: chat.run(marks), "the first tab to renew its mark")
    chat.click("#me button")
    chat.press("Sign out")
    chat.reads("Signing out discards them.")


def test_the_draft_of_a_closed_tab_causes_no_question_after_the_next_sign_in(team, chat):
    chat.connect()
    chat.write("Dear parents")
    first = chat.ask("GET", "/window")
    second = chat.new_tab(f"{team.address}v1/about")
    chat.switch(first)
    chat.ask("DELETE", "/window")
    chat.switch(second)
    chat.ask("DELETE", "/cookie")
    chat.go(team.address)
    chat.sign_in("ann").click("#me button")
    chat.press("Sign out")
    chat.find("[name=login]")


def test_deleting_and_following_fail_visibly(team, chat):
    root = team.post("ann", "7b", "Mine")["id"]
    team.post("bob", "7b", "Reply", thread=root)
    chat.connect()
    chat.go(f"{team.address}#stream?{team.key('7b')}&thread={root}")
    chat.reads("Following")
    refuse_changes(team)
    chat.click(".thread-follow")
    chat.find("#toasts div")
    chat.reads("Following")
    chat.act("Mine", "Delete")
    chat.click("dialog .main")
    chat.find("dialog .wrong:not(:empty)")


def test_old_changes_are_reported_instead_of_overriding_newer_ones_but_a_read_marker_is_sent(team, chat):
    _, second = post_read(team, "7b", "First", "Second")
    team.post("bob", "10a", "Unread")
    chat.connect(keep=True)
    chat.counts(_10a=1)
    refuse_changes(team)
    chat.choose_in_sidebar("10a", "Mark as read")
    eventually(lambda: team.proxy.count("PUT /v1/read") > 1, "a second attempt")
    for action in "Mark as unread", "Pin":
        chat.act("First", action)
    chat.go("about:blank")
    mark(team, "7b", second)
    team.proxy.come_back()
    script = chat.tell("Page.addScriptToEvaluateOnNewDocument", source=f"{{ {PASS_AGE_LIMIT} }}")
    chat.go(f"{team.address}#stream?{team.key('General')}")
    chat.tell("Page.removeScriptToEvaluateOnNewDocument", **script)
    chat.reads("Not saved")
    eventually(lambda: team.unread("ann")["10a"] == 0, "the marker")
    chat.counts(_7b=1)
    has_mark(team, "7b", second)
    assert stored(team) == [(False, False, [])] * 2


def test_a_change_that_keeps_failing_holds_up_no_other_and_is_reported_at_the_age_limit(team, chat):
    post_read(team, "7b", "First")
    chat.connect()
    team.proxy.rule = lambda request: "502" if request.endswith("/pin") else "pass"
    for action in "Pin", "Save for later":
        chat.act("First", action)
    eventually(lambda: stored(team) == [(True, False, [])], "the saved message")
    chat.find(".pin-mark")
    chat.run(PASS_AGE_LIMIT)
    chat.reads("Not saved")
    chat.wait("!document.querySelector('.pin-mark')")
    assert not chat.warns_before_leaving()


@pytest.mark.parametrize("has_locks", [True, False])
def test_a_slow_request_of_one_tab_does_not_bring_back_what_another_tab_has_undone(team, chat, has_locks):
    """Browsers have no Web Locks on a page without HTTPS."""
    post_read(team, "7b", "First")
    chat.connect(keep=True)
    first = chat.ask("GET", "/window")
    prepare = "" if has_locks else "delete Navigator.prototype.locks;"
    chat.run(prepare + HOLD_PINS)
    chat.act("First", "Pin")
    chat.wait("window.isHeld")
    chat.new_tab(f"{team.address}#stream?{team.key('7b')}")
    chat.find(".pin-mark")
    chat.run(prepare)
    chat.act("First", "Unpin")
    chat.wait("!document.querySelector('.pin-mark')")
    chat.ask("DELETE", "/window")
    chat.switch(first)
    chat.run("release()")

    def pins():
        return [request.split()[0] for request, _ in team.proxy.log if request.endswith("/pin")]
    eventually(lambda: pins()[-2:] == ["PUT", "DELETE"] and stored(team) == [(False, False, [])], lambda: f"not {pins()}")
