"""The features of the chat view, in Chromium. test_web_chat_scenarios.py has the long scenarios."""

import json
import re
import struct

import pytest
from herald_harness import Http, eventually
from herald_harness.admin_page import check_screen
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD, HOLD_TIMERS, RECORD_NOTIFICATIONS, ROW, Chat, Team
from herald_harness.snapshot import Snapshot

# Lets the next published message reach the server, but loses the response.
LOSE_ONE_RESPONSE = """
    const real = fetch;
    window.posts = 0;
    window.fetch = async (address, how) => {
        const response = await real(address, how);
        if (how.method === "POST" && address.includes("/v1/activities") && posts++ === 0) throw new TypeError("lost");
        return response;
    };"""
# Changes the cookie without the page's knowledge, as happens to a frozen tab, and sends the draft. The sign-in is synchronous.
# Otherwise a request of the page, such as a typing notice, could reveal the change and reload the page before the draft is sent.
SEND_WITH_ANOTHER_COOKIE = """
    const [login, password] = arguments, request = new XMLHttpRequest();
    request.open("POST", "v1/sessions", false);
    request.setRequestHeader("Content-Type", "application/json");
    request.send(JSON.stringify({ login, password }));
    document.querySelector(".composer form").requestSubmit();
    return request.status;"""

# Lists the requests that get a response from now on, without their cursors.
RECORD_REQUESTS = """
    const real = fetch;
    window.requests = [];
    window.fetch = async (address, how) => {
        const response = await real(address, how);
        requests.push(`${how.method} ${address.replace(/^.*\\/v1|since=[^&]*&/g, "")}`);
        return response;
    };"""

MEMBER_ACTIONS = ["Add reaction", "Reply in thread", "Quote", "Copy", "Copy link", "Mark as unread", "Save for later", "Pin"]


@pytest.fixture(scope="module")
def browsers():
    with Driver() as driver:
        windows = []

        def nth(number):
            while len(windows) <= number:
                windows.append(driver.open("about:blank"))
            return windows[number]
        yield nth


@pytest.fixture
def team(start):
    return Team.restartable(start)


@pytest.fixture
def browse(browsers):
    """Returns the next browser, which has no cookie for the team's server."""
    used = []

    def take(team):
        used.append(browsers(len(used)))
        used[-1].look(1440)
        return Chat(used[-1], team)
    yield take
    for window in used:
        first, *others = window.ask("GET", "/window/handles")
        for tab in others:
            window.ask("POST", "/window", {"handle": tab})
            window.ask("DELETE", "/window")
        window.ask("POST", "/window", {"handle": first})
        window.go("about:blank")
        assert not [line for line in window.log() if "Uncaught" in line or "Content Security Policy" in line]


@pytest.mark.open
@pytest.mark.long
def test_a_quiet_room_keeps_its_history_and_its_unread_count_beside_a_busy_room(team, browse):
    team.post("bob", "10a", "quiet one", "quiet two, @ann")
    read = team.post("bob", "7b", *(f"old {n}" for n in range(130)))["id"]
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": read})
    team.post("bob", "7b", *(f"new {n}" for n in range(70)))
    ann = browse(team).visit("ann")
    ann.reads("Registration is open, so anyone can create an account and read General.")
    assert ann.run("return Array.from(document.querySelectorAll('.room-name'), (one) => one.innerText)") == \
        ["General", "7b", "10a", "Public stream"]
    ann.counts(_7b=70, _10a=2)
    ann.wait("document.title === '(72) General · Herald' && document.querySelector('link[rel=icon]').href.startsWith('data:')")
    ann.find(".sidebar li:last-child .urgent")  # The mention arrived before the page was opened.

    # The room opens at the first unread message, and only the visible messages count as read.
    ann.enter("7b")
    assert ann.wait("document.querySelector('.separator.new + .message .message-text').innerText") == "new 0"
    assert ann.in_view("new 0") and not ann.in_view("new 69")
    left = eventually(lambda: (count := team.unread("ann")["7b"]) < 70 and count, "the marker to move")
    ann.counts(_7b=left, _10a=2)
    ann.wait("!(document.querySelector('.timeline-scroller').scrollTop = 0) && document.querySelector('.timeline-start')")
    assert ann.texts()[:131] == [f"old {n}" for n in range(130)] + ["new 0"]
    ann.reads("Today")
    ann.click(".jump")
    ann.press("Mark as read")
    ann.counts(_10a=2)

    # A search result opens in its room, between its neighbours.
    ann.enter("10a")
    ann.shows("quiet one", "quiet two, @Ann Lee")
    ann.wait("document.title === '10a · Herald' && document.querySelector('link[rel=icon]').href.endsWith('.svg')")
    ann.type(".chat [type=search]", "OLD 77\ue007")
    ann.reads("1 result")
    assert ann.run("return Array.from(document.querySelectorAll('mark'), (one) => one.innerText)") == ["old", "77"]
    ann.click(".search-results a")
    assert ann.wait("document.querySelector('.highlighted .message-text').innerText") == "old 77"
    assert ann.in_view("old 76") and ann.in_view("old 78")


def test_unread_counts_agree_on_two_devices_and_admin_pages_read_nothing(team, browse):
    desk, phone = browse(team).visit("root", "7b"), browse(team).visit("root")
    desk.press("Users")
    desk.find(".admin .head")
    team.post("ann", "7b", "one", "two")
    doomed = team.post("ann", "7b", "three")
    phone.counts(_7b=3)
    desk.wait("document.title === '(3) Users · Herald'")
    team.request("ann", "DELETE", f"/v1/activities/log.rooms/{doomed['id']}")
    phone.counts(_7b=2)
    desk.wait("document.title === '(2) Users · Herald'")
    assert team.unread("root")["7b"] == 2
    desk.press("Chat")
    desk.shows("one", "two")
    desk.reads("New messages")
    phone.counts()


@pytest.mark.long
def test_typing_after_a_click_on_a_message_goes_to_the_field_and_deletes_nothing(team, browse):
    team.post("ann", "7b", "The contract")
    ann = browse(team).visit("ann", "7b")
    ann.click(".message-text")
    ann.keys("thanka", "Backspace", "s Bob")
    assert ann.draft() == "thanks Bob"

    ann.click(".message-text")
    ann.keys("Backspace", "Control+c", "Space")
    assert ann.run("return document.activeElement.matches('.message') && !document.querySelector('dialog')")
    ann.keys("Delete")
    ann.dialog_focuses("Cancel")
    ann.keys("Space")
    ann.wait("!document.querySelector('dialog')")
    ann.keys("Tab", ", see you", "Enter")  # Tab reaches a button of the message, which a space would press.
    ann.shows("The contract", "thanks Bob, see you")


@pytest.mark.long
def test_a_profile_shows_the_job_title_and_only_admins_see_the_address(team, browse):
    team.ask("PATCH", f"/v1/identities/{team['bob'].uuid}", {"job_title": "Head of support", "email": "bob@example.org"})
    for viewer, shown in ("ann", ["Head of support"]), ("root", ["Head of support", "bob@example.org"]):
        window = browse(team).visit(viewer, "7b")
        window.click("[data-control='user bob']")
        window.reads("Head of support")
        assert window.run("return [...document.querySelectorAll('.profile-account p')].map((one) => one.textContent)") == shown
        check_screen(window, f"profile-for-{viewer}")


@pytest.mark.long
def test_a_profile_without_a_send_button_does_not_focus_mute(team, browse):
    team.set("herald.direct", "off")
    mara = browse(team).visit("mara", "7b")
    mara.click("[data-control='user bob']")
    mara.reads("Mute")
    mara.dialog_focuses("Close")


def test_users_mention_reply_edit_delete_and_write_to_each_other(team, browse):
    ann, bob = browse(team).visit("ann", "7b"), browse(team).visit("bob", "7b")
    ann.reads("Bob Stone")
    ann.write("Ready, @sto")
    ann.find(".suggestions [aria-selected=true]")
    ann.keys("Enter", "Backspace", "?", "Enter")
    bob.shows("Ready, @Bob Stone?")
    sender = "return ['.message-author', '.shield'].map((one) => document.querySelector('.mentioned ' + one).textContent)"
    assert bob.run(sender) == ["Ann Lee", "AL"]
    assert bob.actions("Ready") == MEMBER_ACTIONS
    bob.act("Ready", "Quote")
    bob.keys("Yes.", "Enter")
    assert ann.wait("document.querySelector('a.message-quote').textContent") == "Ann Lee Ready, @Bob Stone?"

    ann.write("a draft")
    ann.act("Ready", "Edit")
    ann.keys("Control+a", "Set?", "Enter")
    bob.shows("Set? (edited)", "Yes.")
    bob.reads("Ann Lee Set?")
    ann.wait("document.querySelector(a[0]).value === 'a draft'", FIELD)
    ann.act("Set?", "Delete")
    ann.click("dialog .main")
    bob.shows("Yes.")
    bob.reads("The original message is not available.")
    assert "Set?" not in bob.text()

    # An avatar opens the profile, and leaves the room as it is.
    ann.shows("Yes.")
    ann.click(".message-avatar")
    ann.wait("/@bob\\s+Online/.test(document.querySelector('.profile').innerText)")
    ann.reads("Online · 2")  # The member list is redrawn later than the profile.
    assert ann.texts() == ["Yes."]
    assert re.search(r"Online · 2.*Bob Stone.*Offline · 2.*Mara Keller\s+Moderator", ann.text(), re.S)
    ann.press("Send message")
    ann.reads("Only the two of you take part in this conversation. Admins can export it.")
    ann.send("Just for you.")
    bob.counts(Ann_Lee=1)
    bob.enter("ann")
    bob.shows("Just for you.")
    assert team.history("ann", "bob") == [("ann", "Just for you.")]
    ann.reload()
    ann.ready().enter("7b")
    assert ann.draft() == "a draft"


FORMATS = {
    "**bold** *one* _two_ ~~gone~~ `a *b*`": "<strong>bold</strong> <em>one</em> <em>two</em> <s>gone</s> <code>a *b*</code>",
    "**bold _and_ more**": "<strong>bold <em>and</em> more</strong>",
    "2*3*4, snake_case_name, a * b * c, __init__": "2*3*4, snake_case_name, a * b * c, __init__",
    "```text\n    if a:\n        b\n```": "<small>text</small><pre><code>    if a:\n        b</code></pre>",
    "    indented\n    code": "    indented\n    code",
    "> quoted\nanswer": "<blockquote>quoted</blockquote>answer",
    "(www.example.org/a_b_c).": '(<a href="https://www.example.org/a_b_c">www.example.org/a_b_c</a>).',
    'javascript:alert(1) http://a.example/"onclick="x':
        'javascript:alert(1) <a href="http://a.example/">http://a.example/</a>"onclick="x',
    "[bank](http://a.example)": '<a href="http://a.example">bank a.example</a>',
    "<img src=x onerror=alert(1)> **<b>&amp;**": "&lt;img src=x onerror=alert(1)&gt; <strong>&lt;b&gt;&amp;amp;</strong>",
    "`@ann` ann@ann.example @annabel": "<code>@ann</code> ann@ann.example @annabel",
}


def test_text_is_formatted_but_never_becomes_markup(team, browse):
    name = "<img/src=x/onerror=alert(1)>"
    team.change("bob", name=name)
    team.post("bob", "7b", *FORMATS, "שלום!", "top" + "\n." * 500 + "bottom", "after")
    ann = browse(team).visit("ann", "7b")
    ann.receives("after")
    markup = ann.run("return Array.from(document.querySelectorAll('.message-text'), (one) => one.innerHTML)")
    assert all('rel="noopener noreferrer"' in one for one in markup if "<a " in one)
    frame = r'</?(p|div|span|bdi)( [^>]*)?>|<button.*?</button>| (class|dir|rel|target|tabindex|title|translate)="[^"]*"'
    bare = [re.sub(frame, "", one) for one in markup]
    assert bare[:len(FORMATS)] == [*FORMATS.values()]
    assert ann.run("return document.querySelector('.message-author').textContent") == name
    assert ann.run("return document.querySelectorAll('.chat img, .mentioned').length") == 0
    assert ann.wait(f"getComputedStyle({ROW}.querySelector('p')).direction", "שלום") == "rtl"
    assert ann.wait(f"{ROW}.offsetHeight", "top") < 400
    ann.press("Show more")
    assert ann.wait(f"{ROW}.offsetHeight", "bottom") > 5000

    ann.send("    my indent\nstays")
    eventually(lambda: team.history("ann", "7b")[-1] == ("ann", "    my indent\nstays"), "the message to be stored")


def test_a_moderator_deletes_and_mutes_and_refused_text_is_kept(team, browse):
    team.post("ann", "7b", "Bob is a goat.")
    team.post("ann", "10a", "elsewhere")
    mara, ann = browse(team).visit("mara", "7b"), browse(team).visit("ann", "7b")
    ann.write("Me!")
    mara.click(".message-author")
    mara.press("Mute")
    ann.reads("A moderator has muted you in this room.")
    mara.act("goat", "Delete")
    mara.click("dialog .main")
    ann.shows()
    ann.send()
    ann.reads("Not sent: ")
    mara.click("[data-control='user ann']")
    mara.press("Unmute")
    ann.wait("!document.body.innerText.includes('has muted you')")
    ann.press("Retry")
    mara.shows("Me!")
    mara.enter("10a")
    assert mara.actions("elsewhere") == MEMBER_ACTIONS

    team.change_group("7b", speakers="00000000-0000-0000-0000-000000000001")
    ann.reads("This room is read-only for you.")
    team.take_out("ann", "7b")
    ann.reads("You are not a member of this room")
    assert "Me!" not in ann.text()
    for address in ("room=10a", "room="):  # An address without a UUID leads to no room.
        ann.enter("10a")
        ann.go(f"{team.address}#stream?{address}")
        ann.reads("This conversation is not available")


def test_a_retried_message_appears_once_and_unsent_messages_survive_a_kill_and_a_reload(team, browse):
    ann = browse(team).visit("ann", "7b")
    team.post("bob", "7b", "connected")
    ann.shows("connected")
    # The outbox is made to miss the delivery, so that only the idempotency key can prevent a second copy.
    ann.run("""const { parse } = JSON;
        JSON.parse = (text) => parse(window.posts > 1 ? text : text.replaceAll("urn:uuid:", "urn:other:"));""")
    ann.run(LOSE_ONE_RESPONSE)
    ann.send("once")
    ann.wait("posts === 2")
    ann.shows("connected", "once")

    ann.enter("10a")
    team.server.kill()
    ann.reads("Reconnecting…")
    for text in ("cancelled", "while away"):
        ann.send(text)
    ann.reads("cancelled\n\nSending…")
    ann.press("Cancel")
    assert ann.draft() == "cancelled"
    ann.go("about:blank")
    team.restart()
    team.change_group("7b", name="between")  # The queued message belongs to the room, whatever its name is now.
    team.change_group("10a", name="7b")
    ann.go(team.address)
    ann.ready().shows("while away")
    assert ann.draft() == "cancelled"
    assert team.history("ann", "7b") == [("bob", "connected"), ("ann", "once")]
    assert team.history("ann", "10a") == [("ann", "while away")]


@pytest.mark.long
def test_the_chat_reports_a_rollback_of_the_server_and_keeps_sending(team, browse):
    ann = browse(team).visit("ann", "7b")
    team.post("bob", "7b", "kept")
    team.server.kill()
    snapshot = Snapshot(team.server.directory)
    team.restart()
    team.change("mara", name="A lost name")
    ann.send("lost")
    ann.shows("kept", "lost")
    team.server.kill()
    snapshot.roll_back()
    team.restart()
    ann.send("afterwards")
    ann.reads("The server has gone back to an earlier state.")
    ann.shows("kept", "afterwards")


@pytest.mark.long
def test_a_reconnect_sends_four_requests_and_still_shows_what_changed(team, browse):
    # The page would repeat an unfinished search for mentions after the restart. The badge shows that the search has ended.
    team.post("bob", "10a", "before the visit, @ann")
    ann = browse(team).visit("ann", "7b")
    ann.find(".sidebar .urgent")
    ann.reads("Offline")
    ann.click("[aria-label='Close members']")  # An open list is loaded again after a reconnect.
    ann.hide()
    team.await_subscriptions(1)
    # The first mention that arrives live makes the page load the blocked users, and then gets its badge.
    team.post("bob", "7b", "connected, @ann")
    ann.wait("document.querySelectorAll('.sidebar .urgent').length === 2")
    ann.counts(_10a=1, _7b=1)
    team.server.kill()
    ann.reads("Reconnecting…")
    ann.run(RECORD_REQUESTS)
    team.restart()
    team.post("bob", "10a", "missed, @ann")
    ann.counts(_10a=2, _7b=1)
    status = f"GET /identities/{team['ann'].uuid}/status"
    ann.wait("requests.includes('GET /read?replies=false') && requests.includes(a[0])", status)
    team.post("bob", "7b", "live")
    ann.receives("live")
    assert sorted(ann.run("return requests")) == [
        "GET /activities?rooms=all&events=updated%2Ctyping%2Cdetails%2Cthreads%2Chabits", status,
        "GET /read?replies=false", "GET /sessions/self"]

    team.server.kill()
    ann.reads("Reconnecting…")
    ann.run("window.online = fetch; window.fetch = () => Promise.reject(new TypeError('offline'))")
    team.restart()
    team.ask("PUT", f"/v1/groups/{team.groups['7b']}/members/{team['ann'].uuid}", {"moderator": True})
    ann.run("window.fetch = online")
    ann.hide(False)
    ann.click("[title=Members]")
    ann.find("[data-control='user ann'] .role")


def test_tabs_share_one_connection_on_plain_http_and_leave_nothing_to_the_next_user(team, browse):
    team.address = team.address.replace("127.0.0.1", "plain.test")
    window = browse(team).visit("ann", "7b")
    assert window.run("return [isSecureContext, 'locks' in navigator]") == [False, False]
    team.post("bob", "public", "before the others opened")
    tabs = [window.ask("GET", "/window")]
    for room in ("public", "10a"):
        tabs.append(window.new_tab(f"{team.address}#stream?{team.key(room)}"))
        window.ready()
    team.await_subscriptions(1)
    window.switch(tabs[0])
    window.ask("DELETE", "/window")
    window.switch(tabs[2])
    team.post("bob", "10a", "after the first tab closed")
    window.shows("after the first tab closed")
    team.await_subscriptions(1)
    window.write("a private draft")
    team.ask("PATCH", f"/v1/identities/{team['ann'].uuid}", {"login": "anna"})
    window.wait("document.querySelector('#me').textContent.includes('anna: your account')")

    window.switch(tabs[1])
    window.shows("before the others opened")
    window.click("#me button")
    window.press("Sign out")
    window.press("Discard and sign out")
    window.find("[name=login]")
    window.switch(tabs[2])
    window.find("[name=login]")
    assert window.run("return [document.title, location.hash, sessionStorage.length]") == ["Herald", "", 0]
    assert "10a" not in window.text()
    window.sign_in("bob").enter("10a")
    assert window.draft() == ""

    window.write("Bob wrote this.")
    assert window.run(SEND_WITH_ANOTHER_COOKIE, *team["mara"].user) == 201
    eventually(lambda: "Mara Keller" in window.run("return document.querySelector('#me')?.textContent ?? ''"), "a reload")
    window.ready().enter("10a")
    window.shows("after the first tab closed")
    assert team.history("mara", "10a") == [("bob", "after the first tab closed")]


def test_the_server_refuses_the_cookie_of_another_account_than_the_expected_one(team):
    with Http(team.server) as http:
        cookie = http.request("POST", "/v1/sessions", {"login": "ann", "password": team["ann"].secret}).header("set-cookie")
        statuses = [http.request("GET", "/v1/read", headers={"Cookie": cookie.split(";")[0], "Herald-Account": expected},
                                 check=False).status for expected in (team["ann"].uuid, team["bob"].uuid, "no UUID")]
    assert statuses == [200, 401, 401]


@pytest.mark.long
def test_a_hidden_tab_notifies_of_mentions_and_direct_messages(team, browse):
    team.post("bob", "10a", "@ann, this is old")
    ann = browse(team)
    ann.new_tab("about:blank")
    ann.tell("Emulation.setFocusEmulationEnabled", enabled=True)  # The driver opens tabs without the focus.
    ann.tell("Page.addScriptToEvaluateOnNewDocument", source=RECORD_NOTIFICATIONS)
    ann.visit("ann", "7b").run(HOLD_TIMERS % 400)  # A busy browser can take longer to draw than a notification waits.
    team.post("bob", "7b", "@ann sees this")
    ann.receives("@Ann Lee sees this")
    eventually(lambda: team.unread("ann")["7b"] == 0, "the message counts as seen")
    ann.hide()
    team.post("bob", "7b", "not for her", "`@ann`", "Look, @ANN!")
    team.post("bob", "ann", "**psst**")
    assert ann.wait("expire() || notified.length >= 2 && notified.map(({ title, body }) => [title, body])") == \
        [["Bob Stone in 7b", "Look, @Ann Lee!"], ["Bob Stone", "psst"]]
    ann.counts(_7b=3, _10a=1, Bob_Stone=1)
    ann.hide(False)
    ann.wait("notified[0].closed && !notified[1].closed")
    ann.run("notified[1].onclick()")
    ann.shows("psst")


@pytest.mark.long
def test_a_window_without_input_for_three_minutes_marks_nothing_as_read(team, browse):
    ann = browse(team).visit("ann", "7b")
    ann.run("const start = Date.now(); window.idle = 0; Date.now = () => start + idle")
    ann.keys("Shift")
    ann.run("idle = 170_000")
    team.post("bob", "7b", "attended")
    eventually(lambda: "attended" in ann.texts() and team.unread("ann")["7b"] == 0, "the message is read")
    ann.run("idle = 190_000")
    team.post("bob", "7b", "unattended")
    ann.receives("unattended")
    team.post("bob", "10a", "a later event")
    ann.counts(_7b=1, _10a=1)
    assert team.unread("ann")["7b"] == 1
    ann.keys("Shift")
    ann.counts(_10a=1)


def test_the_manifest_makes_the_page_installable(team, browse):
    window = browse(team)
    team.set("herald.name", "Harbour <School>")
    window.go(team.address)
    window.wait("document.querySelector('[name=apple-mobile-web-app-title]').content === 'Harbour <School>'")
    found = window.tell("Page.getAppManifest")
    manifest = json.loads(found["data"])
    assert (found["errors"], found["manifest"]["startUrl"], manifest["display"]) == ([], team.address, "standalone")
    with Http(team.server) as http:
        for size, icon in zip((192, 512), manifest["icons"], strict=True):
            image = http.request("GET", f"/web/{icon['src']}", check=False)
            assert (image.header("content-type"), struct.unpack(">II", image.body[16:24])) == ("image/png", (size, size))


@pytest.mark.open
def test_an_anonymous_reader_sees_only_the_public_stream_and_can_filter_and_pause_it(team, browse):
    team.post("bob", "General", "members only")
    reader, talker = browse(team), team.server.anonymous()
    reader.go(f"{team.address}#stream?{team.key('General')}")
    reader.press("Continue anonymously")
    reader.reads("You are reading anonymously.")
    team.post("bob", "public", "for everybody")
    reader.shows("for everybody")
    talker.publish(*({"type": "Update", "object": {"name": f"Level {n}"}} for n in range(3)))
    reader.reads("and 2 earlier")
    assert "General" not in reader.text() and reader.actions("everybody") == ["Copy"]
    reader.type(".chat [type=search]", "stone")
    reader.shows("for everybody")
    reader.keys("Control+a", "Backspace")
    reader.press("Pause")
    doomed = team.post("bob", "public", "held back", "regretted")["name"]
    reader.reads("2 new messages")
    assert len(reader.texts()) == 2
    team.request("bob", "DELETE", "/v1/activities/{}/{}".format(*doomed))
    reader.press("Resume")
    reader.shows("for everybody", "Update“Level 2”", "held back")
