"""Status texts and pauses of notifications, in Chromium."""

from contextlib import closing
from datetime import UTC, datetime, timedelta, timezone

import pytest
from herald_harness import eventually
from herald_harness.chat_page import RECORD_NOTIFICATIONS
from herald_harness.http import Http
from herald_harness.page_traffic import observed, set_topic, traffic
from herald_harness.user_room_page import RoomChat, RoomTeam, chat, driver, team

__all__ = ["chat", "driver", "team"]

MARKUP = "<img src=x> **Away** &amp; {name} www.example.org"
HEADER, CARD, NOTICE, BUTTON = ".chat-title .user-status", ".profile-status", ".pause-notice", ".sidebar-status"
BOB = ".member[data-control='user bob']"
BELL = "[aria-label^='Notifications are paused until']"
# skip() advances the page's clock, and fires the timers of more than ten minutes that are due by then.
SKIP_TIME = """{
    const now = Date.now, set = setTimeout, long = new Set();
    window.setTimeout = (action, ms) => (ms > 600_000 && long.add([Date.now() + ms, action]), set(action, ms));
    window.skip = (minutes) => {
        Date.now = () => now() + minutes * 60_000;
        for (const timer of [...long]) if (timer[0] <= Date.now() && long.delete(timer)) timer[1]();
    };
}"""
# `due` counts the notifications whose delay, SEEN_MS in chat_alerts.js, has passed.
# `decided` counts those that were then shown or dropped.
COUNT_DUE = """{
    const set = setTimeout;
    window.due = 0;
    window.setTimeout = (action, ms) => set(ms === 400 ? async () => (due++, await action(), decided++) : action, ms);
    window.decided = 0;
}"""
# Delays the responses with a status from hold() until release().
HOLD_STATUS = """{
    const real = fetch;
    window.hold = () => (window.released = new Promise((resolve) => (window.release = resolve)));
    window.fetch = async (address, how) => {
        const response = await real(address, how);
        if (`${address}`.endsWith("/status")) await ((window.holding = true), window.released);
        return response;
    };
}"""


def after(minutes):
    return (datetime.now(UTC) + timedelta(minutes=minutes)).isoformat(timespec="seconds")


def set_status(team, login, **status):
    team.request(login, "PUT", f"/v1/identities/{team[login].uuid}/status", status)


def status_of(team, login):
    with Http(team.server) as http:
        answer = http.request("GET", f"/v1/identities/{team[login].uuid}/status", user=team[login].user)
    assert answer.status == 200, answer
    return answer.json


def prepare(chat, *scripts):
    for script in scripts:
        chat.tell("Page.addScriptToEvaluateOnNewDocument", source=script)
    return chat


def shows(chat, selector, text):
    chat.wait("document.querySelector(a[0]).textContent === a[1]", selector, text)


def hides(chat, selector):
    chat.wait("!document.querySelector(a[0])?.checkVisibility()", selector)


def choose(chat, field, value):
    chat.find(f"dialog [name={field}]")
    chat.click_found("document.querySelector(a[0])", f"dialog [name={field}] [value='{value}']")


def close_dialog(chat):
    chat.keys("Escape")
    hides(chat, "dialog")


def notified_after(chat, count):
    """Waits until the page has decided about this many notifications. Returns the texts of those that it has shown."""
    return chat.wait("decided === a[0] && [notified.map(({ body }) => body)]", count)[0]


def test_a_status_with_markup_stays_text(team, chat):
    for login in "ann", "bob":
        set_status(team, login, text=MARKUP)
    chat.visit("ann", "7b").click(BOB)
    for place in f"{BOB} .user-status", CARD, BUTTON:
        shows(chat, place, MARKUP)
    close_dialog(chat)
    chat.go(f"{team.address}#stream?{team.key('bob')}")
    shows(chat, HEADER, MARKUP)


@pytest.mark.long
def test_a_pause_on_one_device_silences_another_while_badges_count(driver, team, chat):
    prepare(chat, RECORD_NOTIFICATIONS, COUNT_DUE).visit("ann", "7b")
    team.await_subscriptions(1)
    with closing(driver.open("about:blank")) as window:
        other = RoomChat(window, team).visit("ann", "7b")
        other.click(BUTTON)
        other.type("[name=text]", "In a meeting")
        choose(other, "paused_until", "30")
        other.confirm()
        chat.find(NOTICE)
        shows(chat, ".sidebar-footer", "Notifications are paused")
        team.post("bob", "ann", "During the pause")
        chat.counts(Bob_Stone=1)
        assert notified_after(chat, 1) == []
        other.press("Resume notifications")
        hides(chat, NOTICE)
    team.post("bob", "ann", "After the pause")
    assert notified_after(chat, 2) == ["After the pause"]
    assert status_of(team, "ann") == {"text": "In a meeting"}


@pytest.mark.long
def test_a_notification_waits_for_the_status_after_a_load_and_after_a_reconnect(team, chat):
    def is_silent(count):
        chat.wait("due === a[0] && window.holding", count)
        chat.run("release(); holding = false")
        return notified_after(chat, count) == []

    set_status(team, "ann", paused_until=after(30))
    prepare(chat, RECORD_NOTIFICATIONS, COUNT_DUE, HOLD_STATUS + "hold()").visit("ann", "7b")
    team.await_subscriptions(1)
    team.post("bob", "ann", "After the load")
    assert is_silent(1)
    chat.find(NOTICE)
    set_status(team, "ann")
    hides(chat, NOTICE)

    team.proxy.rule = lambda request: "502" if request.startswith("GET /v1/activities") else "pass"
    team.proxy.cut_streams()
    team.await_subscriptions(0)
    chat.run("hold()")
    set_status(team, "ann", paused_until=after(30))
    team.post("bob", "ann", "During the outage")
    team.proxy.rule = lambda request: "pass"
    assert is_silent(2)
    chat.find(NOTICE)


@pytest.mark.long
def test_a_slow_response_does_not_undo_a_newer_status(team, chat):
    prepare(chat, RECORD_NOTIFICATIONS, COUNT_DUE, HOLD_STATUS + "hold()").visit("ann", "7b").wait("window.holding")
    set_status(team, "ann", paused_until=after(30))
    chat.find(NOTICE)
    chat.run("release()")
    team.post("bob", "ann", "During the pause")
    assert notified_after(chat, 1) == []


@pytest.mark.long
def test_the_dialog_uses_the_browsers_time_zone_and_keeps_what_it_does_not_change(team, chat):
    def save(field, value):
        chat.click(BUTTON)
        choose(chat, field, value)
        if value == "date":
            chat.run("document.querySelector('dialog [type=datetime-local]:enabled').value = '2099-03-01T09:30'")
        chat.confirm()
        return datetime.fromisoformat(status_of(team, "ann")[field])

    zone = timezone(timedelta(hours=5, minutes=30))
    chat.tell("Emulation.setTimezoneOverride", timezoneId="Asia/Kolkata")
    set_status(team, "ann", text="Away")
    chat.visit("ann", "7b")
    for minutes in 30, 60:
        earliest = datetime.fromisoformat(after(minutes))
        assert earliest <= save("paused_until", minutes) <= datetime.now(UTC) + timedelta(minutes=minutes)
    before = datetime.now(zone)
    assert save("paused_until", "tomorrow") in [(now + timedelta(days=1)).replace(hour=8, minute=0, second=0, microsecond=0)
                                                for now in (before, datetime.now(zone))]
    assert save("text_until", "date") == datetime(2099, 3, 1, 9, 30, tzinfo=zone)

    chat.click(BUTTON)
    chat.find("dialog")
    set_status(team, "ann", text="From the phone", paused_until="2099-01-01T00:00:00Z")
    chat.confirm()
    assert status_of(team, "ann")["text"] == "From the phone"
    chat.click(BUTTON)
    chat.press("Clear status")
    shows(chat, BUTTON, "Set status or pause")
    assert {field: value[:4] for field, value in status_of(team, "ann").items()} == {"paused_until": "2099"}


@pytest.mark.long
def test_statuses_expire_by_the_clock(team, chat):
    set_status(team, "bob", text="At lunch", text_until=after(30), paused_until=after(60))
    set_status(team, "ann", paused_until=after(90))
    prepare(chat, SKIP_TIME, RECORD_NOTIFICATIONS, COUNT_DUE).visit("ann", "7b").click(BOB)
    chat.wait("document.querySelector(a[0]).textContent.startsWith('At lunchNotifications are paused')", CARD)
    chat.find(NOTICE)
    chat.run("skip(31)")
    chat.wait("!document.body.innerText.includes('At lunch')")
    close_dialog(chat)
    chat.find(f"{BOB} {BELL}")
    chat.go(f"{team.address}#stream?{team.key('bob')}")
    chat.find(f"{HEADER} {BELL}")
    chat.run("skip(61)")
    hides(chat, HEADER)
    chat.find(NOTICE)
    chat.run("skip(91)")
    hides(chat, NOTICE)
    team.post("mara", "ann", "After the pause")
    assert notified_after(chat, 1) == ["After the pause"]


@pytest.mark.long
def test_an_end_that_passes_while_the_dialog_is_open_must_be_chosen_again(team, chat):
    set_status(team, "ann", text="Lunch", text_until=after(30))
    prepare(chat, SKIP_TIME)
    chat.visit("ann", "7b").click(BUTTON)
    chat.find("dialog [name=text]")
    chat.run("skip(31); document.querySelector('dialog [name=text]').value = 'Dinner'")
    chat.click("dialog .main")
    chat.reads("This time has passed.")
    chat.find("[name=text_until]:focus")
    chat.run("document.querySelector('dialog [name=text]').value = 'Lunch'")
    choose(chat, "text_until", "")
    chat.confirm()
    assert status_of(team, "ann") == {"text": "Lunch"}


@pytest.mark.long
@pytest.mark.parametrize("directory", ["authenticated", "admin"])
def test_the_open_direct_conversation_follows_the_status(start, driver, directory):
    team = RoomTeam(start("--directory", directory))
    team.post("root", "ann", "Hello")
    set_status(team, "root", text="Away")
    with observed(driver, team) as chat:
        shows(chat.visit("ann", "root"), HEADER, "Away")
        traffic(chat)
        set_status(team, "root", text="At lunch", paused_until=after(30))
        chat.run("poll()")
        shows(chat, HEADER, "At lunch")
        chat.find(f"{HEADER} {BELL}")
        assert len(traffic(chat)[0]) == 1
        set_status(team, "root")
        chat.send("Are you back?")
        hides(chat, HEADER)
        chat.hide()
        traffic(chat)
        set_status(team, "root", text="Back")
        chat.run("poll()")
        assert traffic(chat)[0] == []
        chat.hide(False)
        chat.keys("Shift+Tab")
        shows(chat, HEADER, "Back")


@pytest.mark.long
def test_a_change_causes_no_request_from_another_users_page_and_is_read_when_shown(driver, team):
    with observed(driver, team) as chat:
        chat.visit("ann", "7b").find(BOB)
        team.await_subscriptions(1)
        set_topic(team, chat, "7b", "First topic")
        traffic(chat)
        set_status(team, "bob", text="At lunch", paused_until=after(30))
        set_topic(team, chat, "7b", "Second topic")
        assert traffic(chat)[0] == []
        chat.click("[title='Close members']")
        chat.click(".chat-header [title=Members]")
        shows(chat, f"{BOB} .user-status", "At lunch")
        team.change("bob", name="Rob Stone")
        shows(chat, f"{BOB} .cut-short", "Rob StoneAt lunch")
        set_status(team, "bob", text="Back")
        chat.click(BOB)
        shows(chat, CARD, "Back")


@pytest.mark.long
def test_the_next_poll_reads_the_status_of_a_member_who_has_joined(driver, team):
    team.create("ann", "lunch")
    set_status(team, "bob", text="At lunch")
    with observed(driver, team) as chat:
        chat.visit("ann", "lunch").find(".member")
        traffic(chat)
        team.ask("PUT", team.member_path("lunch", "bob"), {})
        chat.find(BOB)
        chat.run("poll()")
        shows(chat, f"{BOB} .user-status", "At lunch")
        traffic(chat)
        chat.run("poll()")
        assert traffic(chat)[0] == []


@pytest.mark.long
def test_only_an_admin_can_delete_a_status_from_the_profile(driver, team, chat):
    set_status(team, "bob", text="Rude", paused_until=after(30))
    chat.visit("mara", "7b").click(BOB)
    chat.find(CARD)
    assert "Delete status" not in chat.text()
    with closing(driver.open("about:blank")) as window:
        admin = RoomChat(window, team).visit("root", "7b")
        admin.click(BOB)
        admin.press("Delete status")
        admin.reads("The status of Bob Stone was deleted.")
        hides(admin, f"{BOB} .user-status")
    assert status_of(team, "bob") == {}


@pytest.mark.long
def test_a_direct_conversation_shows_the_status_without_a_directory(start, chat):
    team = chat.team = RoomTeam(start("--directory", "admin"))
    team.post("root", "ann", "Hello")
    set_status(team, "root", text="At lunch")
    chat.visit("ann", "root")
    shows(chat, HEADER, "At lunch")
    set_status(team, "root", text="Back")
    chat.click(".message-author")
    shows(chat, CARD, "Back")


@pytest.mark.long
def test_a_user_without_self_service_can_only_pause(start, chat):
    team = chat.team = RoomTeam(start(self_service="password"))
    chat.visit("ann", "7b").press("Pause notifications")
    choose(chat, "paused_until", "60")
    hides(chat, "[name=text]")
    chat.confirm()
    assert list(status_of(team, "ann")) == ["paused_until"]


@pytest.mark.long
def test_the_screens_fit_and_work_by_keyboard(team, chat):
    set_status(team, "bob", text="Away until Monday. Ask Mara about the timetable, and Ann about everything else",
               paused_until=after(600))
    chat.visit("root", "7b").find(BUTTON)
    chat.run("document.querySelector('.sidebar-footer').focus()")
    chat.keys("Shift+Tab", "Enter")
    chat.find("[name=text]:focus")
    chat.keys("Writing the school reports, please do not disturb", "Tab", "Tab", "End")
    chat.find("[name=paused_until_date]")
    chat.check_screen("status-dialog")
    chat.reach("dialog .main")
    chat.keys("Enter")
    chat.find(f"{BUTTON}:focus")
    chat.find(NOTICE)
    chat.look(360, 640)
    chat.wait("!document.querySelector('.member')")
    chat.click(".chat-header [title=Members]")
    chat.find(f"{BOB} {BELL}")
    chat.check_screen("status-members", [(360, 640)])
    chat.look(1440, 900)
    chat.check_screen("status-members", [(1440, 900)])
    chat.click(BOB)
    chat.find(CARD)
    chat.check_screen("status-profile")
    close_dialog(chat)
    chat.go(f"{team.address}#stream?{team.key('bob')}")
    chat.find(HEADER)
    chat.check_screen("status-direct")
    chat.look(360, 640)
    chat.click(".chat-menu")
    chat.check_screen("status-drawer", [(360, 640)])
    chat.keys("Escape")
    chat.reach(f"{NOTICE} button")
    chat.keys("Enter")
    chat.find(".chat-title button:focus")
    eventually(lambda: "paused_until" not in status_of(team, "root"), "the end of the pause")
