"""Reactions, pins and typing notices in the chat, in Chromium."""

import threading
import urllib.parse
from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.admin_page import look
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD, HOLD_HISTORY, HOLD_TIMERS, ROW, Chat, Team
from herald_harness.clock import patience
from herald_harness.rooms import School
from herald_harness.unreliable_proxy import UnreliableProxy

# The reactions below a message. A star marks the user's own.
CHIPS = f"""Array.from({ROW}.querySelectorAll('.reactions button'),
    (one) => one.textContent + (one.ariaPressed === 'true' ? '*' : '')).join()"""
PINS = "Array.from(document.querySelectorAll('[data-panel=pins] li [dir=auto]'), (one) => one.textContent).join()"
TYPISTS = "document.querySelector('.typists').textContent.replace(/[\\u2068\\u2069]/g, '')"
# A typing notice lasts until the test calls expire().
HOLD_TYPISTS = HOLD_TIMERS % 7000
LAYOUT = """return Array.from(document.querySelectorAll('.message, .composer form'), (one) => one.getBoundingClientRect().top)"""
POPUP_FITS = """[document.querySelector('dialog').getBoundingClientRect()]
    .every(({ left, top, right, bottom }) => left >= 0 && top >= 0 && right <= innerWidth && bottom <= innerHeight)"""
# Whether the dialog is next to the rectangle a[0] without covering it.
POPUP_IS_BESIDE = """[document.querySelector('dialog').getBoundingClientRect()]
    .map(({ left, top, right, bottom }) => Math.max(left - a[0].right, a[0].left - right, top - a[0].bottom, a[0].top - bottom))
    .every((gap) => gap > 0 && gap < 16)"""
# Delays the requests for reactions and pins until the test calls release().
HOLD_CLICKS = """const real = fetch, gate = new Promise((resolve) => (window.release = resolve));
    window.fetch = async (address, how) => (address.includes("/log.rooms/") && await gate, real(address, how));"""


@pytest.fixture(scope="module")
def window():
    with Driver() as driver:
        yield driver.open("about:blank")


@pytest.fixture
def team(start):
    team = Team(start())
    with closing(UnreliableProxy(team.server.http_port)) as team.proxy:
        team.address = team.proxy.address + "/"
        yield team


@pytest.fixture
def chat(window, team):
    window.look(1440)
    yield Chat(window, team)
    window.go("about:blank")
    window.tell("Emulation.setTouchEmulationEnabled", enabled=False)
    assert not [line for line in window.log() if "Uncaught" in line or "Content Security Policy" in line]


def react(team, login, message, emoji, method="PUT"):
    team.request(login, method, f"/v1/activities/log.rooms/{message['id']}/reactions/{urllib.parse.quote(emoji)}")


def pin(team, login, message, method="PUT"):
    team.request(login, method, f"/v1/activities/log.rooms/{message['id']}/pin")


def chips(chat, text, *wanted):
    chat.wait(f"{CHIPS} === a[1]", text, ",".join(wanted))


def visit(chat, room="7b"):
    """Returns once the page has read the history again, which it does when its subscription has started."""
    chat.visit("ann", room)
    chat.team.await_subscriptions(1)
    chat.find(".member")
    return chat


def test_reactions_are_counted_named_and_toggled(team, chat):
    message = team.post("bob", "7b", "Lunch?")
    react(team, "bob", message, "🍕")
    visit(chat)
    chips(chat, "Lunch?", "🍕 1")
    chat.click(".reactions button")
    chips(chat, "Lunch?", "🍕 2*")
    react(team, "mara", message, "🍕")
    chat.find(".reactions [title='You, Bob Stone and Mara Keller reacted with 🍕']:focus")
    chat.act("Lunch?", "'React with 👍'")
    chips(chat, "Lunch?", "🍕 3*", "👍 1*")
    chat.act("Lunch?", "'Add reaction'")
    chat.find("dialog input:focus")
    chat.keys("tada", "Enter")
    chips(chat, "Lunch?", "🍕 3*", "👍 1*", "🎉 1*")
    chat.click(".reactions [value=👍]")
    chips(chat, "Lunch?", "🍕 3*", "🎉 1*")
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{message['id']}", {"object": {"type": "Note", "content": "Dinner?"}})
    chips(chat, "Dinner?", "🍕 3*", "🎉 1*")


@pytest.mark.long
def test_a_click_shows_at_once_and_an_earlier_event_does_not_undo_it(team, chat):
    message = team.post("bob", "7b", "Vote")
    react(team, "bob", message, "👍")
    chips(visit(chat), "Vote", "👍 1")
    chat.run(HOLD_CLICKS)
    chat.click(".reactions button")
    chat.act("Vote", "Pin")
    react(team, "mara", message, "🎉")
    chips(chat, "Vote", "👍 2*", "🎉 1")
    chat.find(".pin-mark")
    chat.run("release()")
    eventually(lambda: team.request("ann", "GET", f"/v1/messages?{team.query('7b')}&pinned=true")["messages"], "the pin")
    chips(chat, "Vote", "👍 2*", "🎉 1")
    team.proxy.rule = lambda request: "409" if "/reactions/" in request else "pass"
    chat.click(".reactions button")
    chat.reads("Not saved")
    chips(chat, "Vote", "👍 2*", "🎉 1")


@pytest.mark.long
def test_failed_and_repeated_clicks_leave_a_popular_reaction_correct(team, chat):
    message = team.post("bob", "General", "Popular")
    fans = School(team.server, {}, *(f"fan{number}" for number in range(21))).people
    team.people |= fans
    for login in fans:
        react(team, login, message, "👍")
    chips(visit(chat, "General"), "Popular", "👍 21")
    chat.run(HOLD_CLICKS)
    team.proxy.rule = lambda request: "409" if "/reactions/" in request else "pass"
    for shown in "👍 22*", "👍 21":
        chat.click(".reactions button")
        chips(chat, "Popular", shown)
    chat.run("release()")
    chat.reads("Not saved")
    # The page is not told that this reaction from another device is the user's own, and repeating it causes no event.
    react(team, "ann", message, "👍")
    chips(chat, "Popular", "👍 22")
    team.proxy.rule = lambda request: "pass"
    chat.click(".reactions button")
    chips(chat, "Popular", "👍 22*")


@pytest.mark.long
def test_a_click_hides_neither_a_new_pin_nor_the_history_after_a_gap(team, chat):
    message = team.post("bob", "7b", "Vote")
    visit(chat).click("[title='Pinned messages']")
    chat.reads("This conversation has no pinned messages.")
    chat.run(HOLD_CLICKS)
    chat.act("Vote", "'React with 👍'")
    pin(team, "bob", message)
    chat.wait(f"{PINS} === 'Vote'")
    chat.act("Vote", "Unpin")
    pin(team, "bob", team.post("bob", "7b", "Rules"))
    chat.wait(f"{PINS} === 'Rules'")
    team.proxy.rule = lambda request: "409" if request.startswith("DELETE") else "pass"
    chat.run("release()")
    chat.wait(f"{PINS} === 'Rules,Vote'")
    team.proxy.come_back()

    chat.run(HOLD_HISTORY + "document.dispatchEvent(new Event('freeze'))")
    team.proxy.cut_streams()
    react(team, "bob", message, "🎉")
    team.post("bob", "10a", *map(str, range(60)))
    chat.run("document.dispatchEvent(new Event('resume'))")
    chat.wait("window.holding")
    chat.act("Vote", "'React with ✅'")
    chat.run("release()")
    chat.find(".reactions [value=🎉]")
    chat.find(".reactions [value=✅][aria-pressed=true]")


@pytest.mark.long
def test_the_history_removes_the_reactions_of_a_deleted_user_that_got_no_event(team, chat):
    messages = [team.post("bob", "7b", "Oldest"), *(team.post("bob", "10a", str(number)) for number in range(100))]
    visit(chat)
    for message in messages:
        react(team, "mara", message, "👍")
    chips(chat, "Oldest", "👍 1")
    chat.enter("General")
    team.ask("DELETE", f"/v1/identities/{team['mara'].uuid}")
    chat.run("const now = Date.now; Date.now = () => now() + 10_000")
    chat.enter("7b")
    chips(chat, "Oldest")


@pytest.mark.long
def test_the_names_of_a_reaction_are_requested_only_when_the_user_looks_at_them(team, chat):
    team.people |= School(team.server, {}, "fan", "critic").people
    for login in "fan", "critic":
        team.put(login, "7b")
    message = team.post("bob", "7b", "Vote")
    for login, emoji in ("fan", "👍"), ("critic", "👀"):
        react(team, login, message, emoji)
        team.take_out(login, "7b")
    visit(chat)
    react(team, "bob", message, "🎉")
    chips(chat, "Vote", "👍 1", "👀 1", "🎉 1")
    chat.run("document.querySelector('.reactions button').focus()")
    chat.find(".reactions [title='fan reacted with 👍']")
    assert team.proxy.count(f"GET /v1/identities/{team['critic'].uuid}") == 0
    chat.act("Vote", "'Add reaction'")
    chat.reads("👀 critic")


@pytest.mark.long
def test_a_pin_marks_the_message_and_the_panel_leads_to_it(team, chat):
    old = team.post("bob", "7b", "The door code")
    last = team.post("bob", "7b", *(f"chatter {number}" for number in range(60)))
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": last["id"]})
    visit(chat).click("[title='Pinned messages']")
    chat.reads("This conversation has no pinned messages.")
    pin(team, "bob", old)
    chat.act("chatter 59", "Pin")
    chat.wait(f"{PINS} === 'chatter 59,The door code' && {ROW}.querySelector('.pin-mark')", "chatter 59")
    chat.click("[data-panel=pins] li:last-child a")
    chat.find(".highlighted .pin-mark")
    assert chat.in_view("The door code")
    chat.act("The door code", "Unpin")
    chat.wait(f"{PINS} === 'chatter 59' && !{ROW}.querySelector('.pin-mark')", "The door code")
    path = f"/v1/activities/log.rooms/{last['id']}"
    team.request("bob", "PUT", path, {"object": {"type": "Note", "content": "corrected"}})
    chat.wait(f"{PINS} === 'corrected'")
    team.request("bob", "DELETE", path)
    chat.reads("This conversation has no pinned messages.")


def test_typing_is_shown_without_moving_anything_until_the_message_arrives(team, chat):
    team.post("bob", "7b", "hello")
    visit(chat).counts()
    chat.run(HOLD_TYPISTS)
    before = chat.run(LAYOUT)
    for login, room in ("ann", "7b"), ("mara", "10a"), ("bob", "7b"):
        team.request(login, "POST", f"/v1/typing?to={room}")
    chat.wait(f"{TYPISTS} === 'Bob Stone is typing…'")
    assert chat.run(LAYOUT) == before and not chat.run("return document.querySelector('.typists').closest('[role], [aria-live]')")
    team.request("mara", "POST", "/v1/typing?to=7b")
    chat.wait(f"{TYPISTS} === 'Bob Stone and Mara Keller are typing…'")
    team.post("bob", "7b", "done")
    chat.receives("done")
    assert chat.run(f"return {TYPISTS}") == "Mara Keller is typing…"


@pytest.mark.long
def test_the_replay_of_an_old_message_does_not_end_a_typing_notice(team, chat):
    """The server sends a typing notice at once, so it can overtake the replay with which a subscription starts."""
    team.post("bob", "7b", "hello")
    chat.go(f"{team.address}#stream?{team.key('7b')}")
    chat.find("[name=password]")
    chat.run(HOLD_TYPISTS)
    chat.run("""const real = fetch, [group, author] = arguments;
        const notice = `event: typing\\ndata: ${JSON.stringify({ to: "7b", group, author })}\\n\\n`;
        window.fetch = async (address, how) => {
            const response = await real(address, how);
            if (!`${address}`.includes("rooms=all")) return response;
            const prefix = new TransformStream({ start: (out) => out.enqueue(new TextEncoder().encode(notice)) });
            return new Response(response.body.pipeThrough(prefix), response);
        };""", team.groups["7b"], team["bob"].uuid)
    chat.sign_in("ann")
    team.await_subscriptions(1)
    team.request("mara", "POST", "/v1/typing?to=7b")
    team.post("root", "7b", "after the replay")
    chat.receives("after the replay")
    chat.wait(f"{TYPISTS} === 'Bob Stone and Mara Keller are typing…'")


@pytest.mark.long
def test_typing_is_sent_once_in_three_seconds_and_expires(team, chat):
    visit(chat).run("""window.clock = performance.now(); performance.now = () => clock;
        const real = fetch; window.notices = 0;
        window.fetch = (address, how) => ((notices += address.includes("/v1/typing")), real(address, how));""")
    for elapsed, notices in (0, 1), (2900, 1), (200, 2):
        chat.run("clock += arguments[0]", elapsed)
        chat.type(FIELD, "words ")
        assert chat.run("return notices") == notices
    chat.send()
    chat.shows("words words words")
    chat.run("clock += 4000")
    chat.keys("Up", "an edit is no new message")
    assert chat.run("return notices") == 2
    chat.run(HOLD_TYPISTS)
    for login in "bob", "mara", "root":
        team.request(login, "POST", "/v1/typing?to=7b")
    chat.wait(f"{TYPISTS} === 'Several people are typing…'")
    chat.run("expire()")
    chat.wait(f"{TYPISTS} === ''")


@pytest.mark.long
def test_the_user_s_own_reaction_among_more_than_twenty_is_known_in_every_tab(team, chat):
    message = team.post("bob", "General", "Popular")
    crowd = School(team.server, {}, *(f"fan{number}" for number in range(21)))
    team.people |= crowd.people
    *early, late = crowd.people
    for login in early:
        react(team, login, message, "👍")
    first = visit(chat, "General").ask("GET", "/window")
    chat.new_tab(f"{team.address}#stream?{team.key('General')}")
    chips(chat, "Popular", "👍 20")
    chat.click(".reactions button")
    chips(chat, "Popular", "👍 21*")
    chat.ask("DELETE", "/window")
    chat.switch(first)
    react(team, late, message, "👍")
    chips(chat, "Popular", "👍 22*")
    chat.reload()
    chips(chat, "Popular", "👍 22*")
    chat.run("document.querySelector('.reactions button').focus()")
    chat.wait("/^You, .* and 1 other reacted/.test(document.querySelector('.reactions button').title)")
    chat.click(".reactions button")
    chips(chat, "Popular", "👍 21")


@pytest.mark.long
def test_marks_are_right_after_a_reconnect_and_after_a_gap(team, chat):
    message = team.post("bob", "7b", "Vote")
    visit(chat)
    react(team, "bob", message, "👍")
    chips(chat, "Vote", "👍 1")
    team.proxy.rule = lambda request: "502"
    team.proxy.cut_streams()
    chat.reads("Reconnecting…")
    chat.click(".reactions button")
    chips(chat, "Vote", "👍 2*")
    react(team, "mara", message, "👍")
    pin(team, "mara", message)
    team.proxy.rule = lambda request: "pass"
    chips(chat, "Vote", "👍 3*")
    chat.find(".pin-mark")

    # A frozen tab has no subscription, and the next one replays only the latest events.
    chat.run("document.dispatchEvent(new Event('freeze'))")
    team.proxy.cut_streams()
    for login in "ann", "bob", "mara":
        react(team, login, message, "👍", "DELETE")
    pin(team, "mara", message, "DELETE")
    team.post("bob", "10a", *map(str, range(60)))
    chat.run("document.dispatchEvent(new Event('resume'))")
    chips(chat, "Vote")
    chat.wait("!document.querySelector('.pin-mark')")


@pytest.mark.long
def test_a_slow_page_of_history_does_not_undo_a_newer_reaction(team, chat):
    message = team.post("bob", "10a", "Vote")
    react(team, "bob", message, "👍")
    visit(chat).run(HOLD_HISTORY)
    chat.click(f".sidebar a[href$='{team.key('10a')}']")
    chat.wait("window.holding")
    react(team, "mara", message, "👍")
    team.post("bob", "General", "a later event")
    chat.counts(General=1, _10a=1)
    chat.run("release()")
    chips(chat, "Vote", "👍 2")


@pytest.mark.long
def test_a_slow_list_of_pins_leaves_out_a_message_that_was_unpinned_meanwhile(team, chat):
    kept, unpinned = team.post("bob", "7b", "kept"), team.post("bob", "7b", "unpinned")
    for message in kept, unpinned:
        pin(team, "bob", message)
    last = team.post("bob", "7b", *(f"chatter {number}" for number in range(120)))
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": last["id"]})
    visit(chat).run(HOLD_HISTORY.replace("/v1/messages", "pinned=true"))
    chat.click("[title='Pinned messages']")
    chat.wait("window.holding")
    pin(team, "bob", unpinned, "DELETE")
    team.post("bob", "General", "a later event")
    chat.counts(General=1)
    chat.run("release()")
    chat.wait(f"{PINS} === 'kept'")


@pytest.mark.long
def test_the_picker_accepts_a_pasted_flag_and_keycap(team, chat):
    team.post("bob", "7b", "Vote")
    visit(chat)
    for emoji in "🇨🇭", "7️⃣":
        chat.act("Vote", "'Add reaction'")
        chat.find("dialog input:focus")
        chat.paste(emoji)
        chat.keys("Enter")
        chat.find(f".reactions [value='{emoji}']")


@pytest.mark.long
def test_marks_above_the_view_do_not_move_the_messages_and_are_not_unread(team, chat):
    above, read = team.post("bob", "7b", "above"), team.post("bob", "7b", *(f"line {number}" for number in range(45)))
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": read["id"]})
    visit(chat).scroll_up(100)
    top = f"Math.round({ROW}.getBoundingClientRect().top)"
    before = chat.wait(top, "line 30")
    react(team, "bob", above, "👍")
    pin(team, "bob", above)
    chips(chat, "above", "👍 1")
    chat.wait("document.querySelector('.pin-mark')")
    assert abs(chat.wait(top, "line 30") - before) <= 1
    chat.counts()


@pytest.mark.long
def test_only_users_with_the_right_are_offered_reactions_and_pins(team, chat):
    react(team, "bob", team.post("bob", "7b", "Rules"), "👍")
    visit(chat)
    team.change_group("7b", speakers=team.groups["10a"])
    team.ask("DELETE", f"/v1/groups/{team.groups['10a']}/members/{team['ann'].uuid}")
    eventually(lambda: chat.actions("Rules") == ["Add reaction", "Copy", "Copy link", "Mark as unread", "Save for later"],
               "a reader may only react")
    team.put("ann", "7b", muted=True)
    eventually(lambda: chat.actions("Rules") == ["Copy", "Copy link", "Mark as unread", "Save for later"],
               "a muted user may not react")
    chat.click(".reactions [aria-disabled=true]")
    chat.reads("Bob Stone reacted with 👍")


@pytest.mark.long
def test_the_server_accepts_the_emoji_of_the_picker(team, chat):
    message = team.post("bob", "7b", "All of them")
    offered = visit(chat).run("return import('/web/chat_emoji.js').then(({ ALL_EMOJI }) => ALL_EMOJI.map(({ text }) => text))")
    for emoji in offered[::24]:  # tests/unit/base/emoji.c checks all of them.
        for method in "PUT", "DELETE":
            react(team, "ann", message, emoji, method)


@pytest.mark.long
def test_reactions_and_pins_work_by_keyboard(team, chat):
    team.post("bob", "7b", "Keys")
    visit(chat).find(f"{FIELD}:focus")
    chat.keys("Shift+Tab", "Up", "Tab", "Tab", "Enter")
    chat.find("dialog input:focus")
    chat.keys("Down", "Down", "Right", "Up", "Right", "Left")
    chat.find("[title='check mark button']:focus")
    chat.keys("Up", "no such name")
    chat.reads("No emoji has this name.")
    chat.keys("Enter", "Control+a")
    chat.paste("🦉")
    chat.keys("Enter")
    chips(chat, "Keys", "🦉 1*")
    chat.find(".message:focus")
    chat.keys("Tab", "Tab", "Enter")
    chips(chat, "Keys")
    chat.keys(*["Tab"] * 4)
    chat.find("[title='More actions']:focus")
    chat.keys("Enter", *["Down"] * 6, "Enter")
    chat.find(".message:focus .pin-mark")
    chat.run("document.querySelector('[title=\"Pinned messages\"]').focus()")
    chat.keys("Enter")
    chat.find("[data-panel=pins] a")
    chat.keys("Tab", "Enter")
    chat.find(".highlighted")
    chat.find("[data-panel=pins] a:focus")
    chat.keys("Escape")
    chat.find("[title='Room menu']:focus")
    chat.find("[data-panel=members]")


@pytest.mark.long
def test_the_picker_draws_more_emoji_as_the_user_scrolls(team, chat):
    team.post("bob", "7b", "Vote")
    visit(chat).act("Vote", "'Add reaction'")
    assert chat.wait("document.querySelector('.emoji-grid').children.length") < 200
    chat.wait("(document.querySelector('.emoji-grid').lastChild.focus(), document.activeElement.title === 'flag: Wales')")


@pytest.mark.long
def test_the_picker_and_profiles_open_beside_their_button_and_return_the_focus(team, chat):
    team.post("bob", "7b", "Ask @mara")
    visit(chat).receives("Ask @Mara Keller")
    for opener in ".message-author", ".mention", "[title='Add reaction']", "[data-control='user bob']":
        for by_keyboard in True, False:
            rect = chat.run("""document.querySelector('.message').focus();
                return document.querySelector(arguments[0]).getBoundingClientRect().toJSON()""", opener)
            chat.click(opener)
            chat.wait(f"{POPUP_FITS} && {POPUP_IS_BESIDE}", rect)
            chat.wait("getComputedStyle(document.querySelector('dialog'), '::backdrop').backgroundColor === 'rgba(0, 0, 0, 0)'")
            chat.click("dialog h2")
            chat.find("dialog[open]")
            if by_keyboard:
                chat.keys("Escape")
            else:
                for event in "mousePressed", "mouseReleased":
                    chat.tell("Input.dispatchMouseEvent", type=event, x=600, y=200, button="left", clickCount=1)
            chat.find(f"body:not(:has(dialog)) {'.message' if 'reaction' in opener else opener}:focus")


@pytest.mark.long
@pytest.mark.parametrize("opener", [".message-author", "[title='Add reaction']"])
def test_the_picker_and_profiles_close_when_the_address_changes(team, chat, opener):
    team.post("bob", "7b", "Hello")
    team.post("bob", "10a", "Agenda")
    visit(chat).receives("Hello")
    for navigation, text in (f"location.hash = 'stream?{team.key('10a')}'", "Agenda"), ("history.back()", "Hello"):
        chat.run("document.querySelector('.message').focus()")
        chat.click(opener)
        chat.find("dialog[open]")
        chat.run(navigation)
        chat.shows(text)
        chat.find(f"body:not(:has(dialog)) {FIELD}:focus")


@pytest.mark.long
def test_a_profile_that_loads_slowly_does_not_open_above_another_page(team, chat):
    def lookups():
        return sum(f"users={team['bob'].uuid}" in request for request, _ in team.proxy.log)
    gate = threading.Event()
    team.proxy.rule = lambda request: "pass" if "chat_profile" not in request or gate.wait(patience()) else "502"
    visit(chat).click("[data-control='user bob']")
    chat.run("location.hash = 'account'")
    chat.wait("document.querySelector('.chat').hidden")
    earlier = lookups()
    gate.set()
    eventually(lambda: lookups() > earlier, "the profile looks the user up")
    assert not chat.run("return document.querySelector('dialog')")


def tap(chat, selector):
    chat.find(selector)
    x, y = chat.run("""const { x, y, width, height } = document.querySelector(arguments[0]).getBoundingClientRect();
        return [x + width / 2, y + height / 2]""", selector)
    chat.tell("Input.dispatchTouchEvent", type="touchStart", touchPoints=[{"x": x, "y": y}])
    chat.tell("Input.dispatchTouchEvent", type="touchEnd", touchPoints=[])


@pytest.mark.long
@pytest.mark.parametrize("width, dark", [(360, False), (360, True), (1440, False), (1440, True)])
def test_reactions_and_pins_fit_the_screen_and_pass_axe(team, chat, width, dark):
    plan = team.post("mara", "7b", "The trip starts at **8:15** on platform 3. Bring your tickets.")
    own = team.post("ann", "7b", "I can bring the first-aid kit.")
    for login, message, emojis in ("bob", plan, "👍🚆🎉🙏👀🔥☕"), ("ann", plan, "👍"), ("root", plan, "👍"), ("mara", own, "🙏"):
        for emoji in emojis:
            react(team, login, message, emoji)
    pin(team, "mara", plan)
    visit(chat).look(width, 700, dark)
    chat.tell("Emulation.setTouchEmulationEnabled", enabled=width == 360)
    press = (lambda selector: tap(chat, selector)) if width == 360 else chat.click

    def check(screen):
        look(chat, f"{screen}-{width}{'-dark' * dark}")
        assert not (problems := chat.beyond() + chat.barriers()), "\n".join(problems)
    chat.wait("innerWidth > 360 || document.querySelector('.chat-panel').hidden")
    press(".message:last-child .message-text")
    chat.run(HOLD_TYPISTS)
    team.request("bob", "POST", "/v1/typing?to=7b")
    chat.reads("is typing…")
    check("reactions")
    press(".message:last-child [title='Add reaction']")
    chat.find("dialog button:focus" if width == 360 else "dialog input:focus")
    chat.reads("🙏 Mara Keller")
    check("emoji-picker")
    chat.look(width, 340, dark)
    chat.wait(POPUP_FITS)
    check("emoji-picker-keyboard")
    chat.look(width, 700, dark)
    chat.wait("document.querySelector('dialog').offsetHeight > 340")
    press("[title='red heart']")
    chips(chat, "first-aid", "🙏 1", "❤️ 1*")
    press(".message-author")
    chat.reads("Block…")
    chat.wait(POPUP_FITS)
    check("profile")
    tap(chat, "[title='Room menu']")
    chat.wait("!document.querySelector('dialog') && document.activeElement.matches('.message-author')")
    press("[title='Room menu']")
    chat.press("Pinned messages")
    chat.find("[data-panel=pins] a")
    check("pins")
    press("[data-panel=pins] a")
    chat.find(".chat-main:not(.covered) .highlighted")
