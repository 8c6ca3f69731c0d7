"""The requests of a page while nobody writes, and after many messages were deleted at once."""

import pytest
from herald_harness import eventually
from herald_harness.browser import Driver
from herald_harness.chat_page import Team
from herald_harness.http import basic
from herald_harness.page_traffic import add_pupils, observed, routes, set_topic, traffic
from herald_harness.sse import Reader

# Stops the clock for all timers of more than a second. advance() adds half a minute, and fires each timer that is due once.
# Only the subscription's watchdog never fires, because the server's heartbeats follow the real clock.
CLOCK = """{
    const set = setTimeout, clear = clearTimeout;
    let now = Date.now(), last = 0;
    window.timers = new Map();
    Date.now = () => now;
    const hold = (action, ms, repeats) => (timers.set(--last, { action, ms, repeats, due: now + ms }), last);
    window.setTimeout = (action, ms) => (ms > 1000 ? hold(action, ms, false) : set(action, ms));
    window.setInterval = (action, ms) => hold(action, ms, true);
    window.clearTimeout = window.clearInterval = (id) => timers.delete(id) || clear(id);
    window.advance = () => {
        now += 30_000;
        for (const [id, timer] of [...timers]) {
            if (timer.due > now || timer.ms === 40_000) continue;
            timer.due = now + timer.ms;
            if (!timer.repeats) timers.delete(id);
            timer.action();
        }
    };
}"""
# A headless window cannot lose the focus.
SET_FOCUS = "document.hasFocus = () => arguments[0]; dispatchEvent(new Event(arguments[0] ? 'focus' : 'blur'))"
POLL = {"GET /groups/members": 1}


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def team(start):
    return Team(start())


@pytest.fixture
def chat(driver, team):
    with observed(driver, team) as one:
        one.tell("Page.addScriptToEvaluateOnNewDocument", source=CLOCK)
        yield one


def sent(chat):
    return routes(traffic(chat)[0])


def during(chat, seconds):
    """Returns the requests of this much of the page's time, without earlier ones."""
    traffic(chat)
    for _ in range(seconds // 30):
        chat.wait("busy.size === 0 && !advance()")
    return sent(chat)


def visit(chat, login, room):
    chat.visit(login, room).find(".member")     # The members are loaded after the subscription has started.
    traffic(chat)


def test_presence_is_polled_only_while_somebody_looks_at_it(start, team, chat):
    add_pupils(team, range(200))
    visit(chat, "ann", "General")
    assert during(chat, 180) == {"GET /groups/members": 6}
    assert during(chat, 600) == {}, "The user is idle."
    start.keep(Reader(team.server, "?rooms=all", Authorization=basic(team["bob"].user))).begun()
    chat.keys("Shift")
    chat.find("[data-control='user bob'] .online")
    assert sent(chat) == POLL

    for absence, expected in (60, POLL), (0, {}):
        chat.run(SET_FOCUS, False)
        assert during(chat, absence) == {}
        chat.run(SET_FOCUS, True)
        assert sent(chat) == expected

    chat.click("[aria-label='Close members']")
    assert during(chat, 60) == {}
    chat.click("[title=Members]")
    assert sent(chat) == POLL

    chat.click("[data-control='user bob']")
    chat.find(".profile")
    assert during(chat, 60) == {}, "A dialog covers the list."
    chat.press("Close")
    chat.wait("requests.length")
    assert sent(chat) == POLL

    chat.hide()
    assert during(chat, 60) == {}
    start.keep(Reader(team.server, "?rooms=all", Authorization=basic(team["mara"].user))).begun()
    chat.hide(False)
    chat.find("[data-control='user mara'] .online")


@pytest.mark.long
@pytest.mark.parametrize("width", [360, 1440])
def test_a_direct_conversation_shows_the_current_presence_when_the_user_returns(start, team, chat, width):
    add_pupils(team, range(200))
    chat.look(width)
    chat.visit("ann", "bob").reads("@bob · Offline")
    assert during(chat, 600) == {"GET /groups/members": 6}
    start.keep(Reader(team.server, "?rooms=all", Authorization=basic(team["bob"].user))).begun()
    chat.keys("Shift")
    chat.reads("@bob · Online")


@pytest.mark.long
def test_of_an_idle_admins_pages_only_a_visible_dashboard_polls(team, chat):
    dashboards = {"servers": {"GET /servers": 1}, "health": {"GET /status": 1, "GET /load": 1, "GET /mail": 1}}
    chat.visit("root", "7b").find(".member")
    chat.wait("['GET /status', 'GET /servers'].every((route) => requests.some(([one]) => one === route))")
    assert during(chat, 180)["GET /status"] == 6
    assert during(chat, 120) == {}
    for page in "people", "signups", "groups", "rooms", "apps", "webhooks", "settings", "texts", "files", *dashboards:
        chat.run("location.hash = arguments[0]", page)
        chat.wait("requests.length")
        assert during(chat, 30) == dashboards.get(page, {}), page
    chat.keys("Shift")
    chat.wait("['GET /status', 'GET /servers'].every((route) => requests.some(([one]) => one === route))")
    chat.hide()
    assert during(chat, 60) == {}
    chat.hide(False)
    chat.wait("requests.some(([one]) => one.startsWith('GET /load'))")


@pytest.mark.open
@pytest.mark.long
def test_an_idle_anonymous_reader_does_not_poll(team, chat):
    team.post("bob", "public", "Hello")
    chat.go(team.address)
    chat.press("Continue anonymously")
    chat.receives("Hello")
    assert not {"GET /threads", "GET /messages"} & set(sent(chat)), "Only a user has threads and saved messages."
    assert during(chat, 600) == {"GET /about": 6}
    chat.keys("Shift")
    assert sent(chat) == {"GET /about": 1}


def reload_after(team, chat, method, path, body=None):
    """Deletes messages, and returns the requests of the page, which shows the room 7b."""
    traffic(chat)
    team.ask(method, path, body)
    set_topic(team, chat, "7b", "Deleted")
    return sent(chat) + during(chat, 120)


def mention_badges(chat):
    return chat.run("return [...document.querySelectorAll('.sidebar li:has(.urgent) .room-name')].map((one) => one.textContent)")


@pytest.mark.parametrize("erases", [False, pytest.param(True, marks=pytest.mark.long)])
def test_a_purge_reloads_once_what_the_page_shows(team, chat, erases):
    team.add_group("choir", "ann", "bob", "mara")
    visit(chat, "ann", "7b")
    # The server reports each 64 messages with an event of their own.
    for room, kept, purged in ("10a", "kept", "spam @ann"), ("choir", "@ann", "spam"), ("General", "kept", "spam"):
        team.post("mara", room, kept)
        team.post("bob", room, *[purged] * 64)
    spam = team.post("bob", "7b", "spam")["id"]
    team.request("mara", "PUT", f"/v1/activities/log.rooms/{spam}/pin")
    reply = {"type": "Note", "content": "a reply", "inReplyTo": f"log.rooms/{spam}"}
    team.request("mara", "POST", "/v1/activities?to=7b", {"type": "Create", "object": reply})
    chat.shows("spam", "a reply")
    chat.click("[title='Pinned messages']")
    chat.find(".search-results li")
    chat.counts(_10a=65, choir=65, General=65)

    request = ("POST", f"/v1/identities/{team['bob'].uuid}/erasure") if erases else ("DELETE", "/v1/messages?by=bob")
    # The page reads the room, its pins, the quoted message, and with one request the mentions of both rooms with a badge.
    # After an erasure, it also reads the room's number of members.
    assert reload_after(team, chat, *request) == {"GET /read": 2 if erases else 1, "GET /threads": 1, "GET /messages": 4}
    assert "spam" not in chat.run("return document.body.textContent") and mention_badges(chat) == ["choir"]
    chat.counts(_10a=1, choir=1, General=1)
    chat.enter("10a")
    assert chat.texts() == ["kept"]


@pytest.mark.long
def test_clearing_a_room_also_removes_its_search_results(team, chat):
    team.post("bob", "10a", "a cleared word")
    team.post("bob", "General", "a kept word")
    team.post("ann", "7b", "Hello")
    visit(chat, "ann", "7b")
    chat.type(".search input", "word")
    chat.keys("Enter")
    chat.reads("2 results")
    # A search also looks for users with that name.
    assert reload_after(team, chat, "DELETE", "/v1/messages?to=10a") == {
        "GET /read": 1, "GET /threads": 1, "GET /messages": 2, "GET /identities": 1}
    assert "cleared" not in chat.text() and "a kept word" in chat.text()
    chat.counts(General=1)


@pytest.mark.long
def test_continuing_purges_postpone_the_reload_for_a_limited_time(team, chat):
    team.post("ann", "7b", "Hello")
    visit(chat, "ann", "7b")
    for period in range(6):
        team.post("bob", "10a", "spam")
        chat.counts(_10a=period + 1)
        for purge in range(2):
            team.ask("DELETE", "/v1/messages?to=10a")
            set_topic(team, chat, "7b", f"Period {period}.{purge}")
        assert sent(chat) + during(chat, 30) == ({"GET /read": 1, "GET /threads": 1, "GET /messages": 1} if period == 5 else {})
    chat.counts()


@pytest.mark.long
def test_a_room_that_is_opened_before_the_reload_has_no_purged_message(team, chat):
    visit(chat, "ann", "7b")
    team.post("mara", "10a", "kept")
    team.post("bob", "10a", "spam")
    chat.counts(_10a=2)
    team.ask("DELETE", "/v1/messages?by=bob")
    set_topic(team, chat, "7b", "Deleted")
    chat.enter("10a")
    assert chat.texts() == ["kept"]


@pytest.mark.long
def test_a_room_does_not_open_with_a_message_that_expired_after_the_page_received_it(team, chat):
    team.ask("PATCH", f"/v1/groups/{team.groups['10a']}", {"max_age": "2s"})
    visit(chat, "ann", "7b")
    team.post("bob", "10a", "expired, @ann")
    eventually(lambda: team.history("ann", "10a") == [], "the message expires")
    set_topic(team, chat, "7b", "Expired")
    during(chat, 600)
    chat.enter("10a")
    assert chat.texts() == []
    chat.counts()


def drop_imported_events(chat):
    # A merge after a split imports messages, and reports them only with the same event as a purge.
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source=r"""{
        const real = fetch;
        let rest = "";
        const transform = (text, output) => {
            const events = (rest + text).split("\n\n");
            rest = events.pop();
            for (const event of events) if (!/imported|event: thread/.test(event)) output.enqueue(`${event}\n\n`);
        };
        window.fetch = async (address, how) => {
            const response = await real(address, how);
            return !address.includes("/activities") ? response : new Response(response.body.pipeThrough(new TextDecoderStream())
                .pipeThrough(new TransformStream({ transform })).pipeThrough(new TextEncoderStream()), response);
        };
    }""")


@pytest.mark.long
def test_the_reload_finds_a_mention_and_a_first_thread_that_the_subscription_did_not_deliver(team, chat):
    root = team.post("ann", "10a", "Lunch?")["id"]
    drop_imported_events(chat)
    visit(chat, "ann", "7b")
    team.post("mara", "10a", "imported, @ann")
    team.post("mara", "10a", "imported", thread=root)
    team.post("bob", "General", "spam")
    chat.counts(General=1)
    reload_after(team, chat, "DELETE", "/v1/messages?by=bob")
    assert mention_badges(chat) == ["10a"]
    chat.find(".sidebar-threads .badge")


@pytest.mark.long
@pytest.mark.parametrize("posts", [False, True])
def test_the_read_marker_does_not_pass_undelivered_messages_before_the_reload(team, chat, posts):
    drop_imported_events(chat)
    team.post("bob", "General", "spam")
    team.post("ann", "7b", "Hello")
    visit(chat, "ann", "7b")
    team.post("mara", "7b", *["imported"] * 60, "imported, @ann", *["imported"] * 30)
    team.ask("DELETE", "/v1/messages?by=bob")
    set_topic(team, chat, "7b", "Deleted")
    team.post("mara", "7b", "live")
    chat.receives("live")
    if posts:
        chat.send("An answer")
        chat.receives("An answer")
    chat.run("return new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))")
    during(chat, 120)
    assert team.unread("ann")["7b"] > 30 and mention_badges(chat) == ["7b"]


@pytest.mark.long
def test_back_returns_to_the_remaining_search_results_after_a_purge(team, chat):
    team.post("bob", "10a", "cleared, @ann")
    team.post("bob", "General", "kept, @ann")
    visit(chat, "ann", "7b")
    chat.click(".sidebar-mentions")
    chat.reads("cleared")
    chat.look(360)
    chat.click(".search-results a")
    chat.find(".highlighted")
    team.ask("DELETE", "/v1/messages?to=10a")
    team.post("bob", "General", "Done")
    chat.receives("Done")
    during(chat, 120)
    chat.run("history.back()")
    assert chat.wait("document.querySelector('.search-results')?.children.length") == 1
    assert chat.run("return document.activeElement.matches('.search-status')")
