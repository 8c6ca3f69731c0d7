"""Threads in the web UI, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.chat_page import FIELD, HOLD_HISTORY, RECORD_NOTIFICATIONS, ROW
from herald_harness.http import Http
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

LINES = "Array.from(document.querySelectorAll('.thread-line'), (one) => one.dataset.ids.split(' ').map(Number))"
# Records the requests for history, and holds each random delay until endDelays() is called.
RECORD_HISTORY = """const real = fetch, later = setTimeout, delayed = [];
    window.asked = [];
    window.fetch = (address, how) => (address.includes("/v1/messages") && asked.push(address), real(address, how));
    Math.random = () => NaN;
    window.setTimeout = (task, ms, ...rest) => (Number.isNaN(ms) ? void delayed.push(task) : later(task, ms, ...rest));
    window.endDelays = () => delayed.splice(0).forEach((task) => task());"""


def post(team, login, *texts, thread=0, room="7b"):
    """Returns the ID of the last message."""
    return team.post(login, room, *texts, thread=thread)["id"]


def numbered(word, count):
    return [f"{word} {number}" for number in range(count)]


def delete(team, message):
    team.ask("DELETE", f"/v1/activities/log.rooms/{message}")


def newest(team):
    return team.request("ann", "GET", "/v1/messages?to=7b&limit=1")["messages"][0]


def read_all(team):
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": newest(team)["id"]})


def awaits_unread(team, count):
    eventually(lambda: team.unread("ann")["7b"] == count, f"{count} unread messages")


def has_lines(chat, *lines):
    chat.wait(f"JSON.stringify({LINES}) === JSON.stringify(a[0])", lines)


def has_replies(chat, count):
    chat.wait("Number(document.querySelector('.replies')?.dataset.count ?? 0) === a[0]", count)


def is_in_thread(chat, root, highlighted=None):
    chat.wait("document.querySelector('.thread-back') && location.hash.includes(`&thread=${a[0]}`)", root)
    if highlighted:
        chat.wait("document.querySelector('.highlighted .message-text').innerText === a[0]", highlighted)


def leave_thread(chat):
    chat.click(".thread-back")
    chat.wait("!document.querySelector('.thread-back')")


def visit_link(chat, query, room="7b"):
    chat.go(f"{chat.team.address}#stream?{chat.team.key(room)}&{query}")
    return chat.sign_in("ann")


def test_a_room_folds_old_replies_announces_new_ones_and_opens_their_thread(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Pizza", thread=root)
    read_all(team)
    new = [post(team, "mara", text, thread=root) for text in ("Or soup", "At noon")]
    chat.visit("ann", "7b").shows("Lunch?")
    has_lines(chat, new)
    has_replies(chat, 3)
    awaits_unread(team, 0)
    chat.click(".thread-line")
    is_in_thread(chat, root, "Or soup")
    chat.send("Soup")
    chat.shows("Lunch?", "Pizza", "Or soup", "At noon", "Soup")
    assert not chat.run("return document.querySelector('.message-quote')")
    reply = newest(team)
    assert reply["thread"] == root and reply["activity"]["object"]["inReplyTo"] == f"log.rooms/{root}"
    assert [tag["name"] for tag in reply["activity"]["object"]["tag"]] == ["@bob", "@mara"]
    leave_thread(chat)
    has_lines(chat, [*new, reply["id"]])
    has_replies(chat, 4)


@pytest.mark.long
def test_simultaneous_discussions_get_one_line_each_between_two_messages_of_the_room(team, chat):
    roots = [post(team, "bob", text) for text in numbered("topic", 5)]
    morning = [[post(team, "mara", "reply", thread=root) for root in roots[:3]] for _ in range(20)]
    post(team, "bob", "Lunch?")
    noon = [post(team, "mara", "reply", thread=root) for root in roots]
    chat.visit("ann", "7b")
    has_lines(chat, *zip(*morning), *zip(noon))
    # The first line after lunch may have left the screen, so its thread gets a new line.
    near, far = (post(team, "mara", "reply", thread=root) for root in (roots[1], roots[0]))
    has_lines(chat, *zip(*morning), [noon[0]], [noon[1], near], *zip(noon[2:]), [far])
    chat.look(1440, 1600)
    awaits_unread(team, 0)


@pytest.mark.long
def test_the_screens_of_threads_fit_and_pass_axe(team, chat):
    root = post(team, "ann", "Which day suits everybody for the trip to the science museum? We need to book by Friday.")
    post(team, "bob", "Tuesday works", thread=root)
    post(team, "mara", "Not for me", thread=root)
    post(team, "bob", "The projector is back")
    post(team, "mara", "@ann, what about Thursday?", thread=root)
    chat.visit("ann", "7b").reads("2 replies from")
    chat.wait(f"!{ROW}.focus() && document.querySelector('[title=\"Reply in thread\"]')", "Which day")
    chat.check_screen("room-with-threads")
    chat.click(".mentioned .thread-link")
    is_in_thread(chat, root, "@Ann Lee, what about Thursday?")
    chat.check_screen("thread")


@pytest.mark.long
def test_back_restores_the_position_and_the_focus(team, chat):
    post(team, "bob", *numbered("before", 30))
    root = post(team, "bob", "Lunch?")
    post(team, "bob", *numbered("after", 40))
    post(team, "mara", "Pizza", thread=root)
    read_all(team)
    visit_link(chat, f"message={root}").find(".highlighted")
    chat.scroll_up(90)
    top = chat.wait(f"{ROW}.getBoundingClientRect().top", "Lunch?")
    for leave in lambda: chat.keys("Escape"), lambda: chat.ask("POST", "/back"), lambda: leave_thread(chat):
        chat.click(".replies")
        chat.shows("Lunch?", "Pizza")
        chat.find(f"{FIELD}:focus")
        post(team, "bob", "meanwhile")
        leave()
        chat.find(".message:focus .replies")
        chat.wait(f"Math.abs({ROW}.getBoundingClientRect().top - a[1]) < 2", "Lunch?", top)
    chat.counts(_7b=3)


@pytest.mark.long
def test_the_keyboard_reaches_a_line_and_screen_readers_hear_of_a_reply(team, chat):
    root = post(team, "bob", "Lunch?")
    chat.visit("ann", "7b")
    post(team, "mara", "Pizza", thread=root)
    chat.wait("document.querySelector('.timeline > [role=status]').textContent.endsWith(' in a thread: Pizza')")
    chat.reach(".timeline-scroller", "Shift+Tab")
    chat.keys("Up", "Up")
    chat.reach(".replies")
    chat.keys("Down")
    post(team, "mara", "Soup", thread=root)
    chat.find(".thread-line[data-ids*=' ']:focus")
    chat.keys("Enter")
    is_in_thread(chat, root, "Pizza")
    chat.keys("Escape")
    chat.find(".thread-line:focus")


def test_a_thread_moves_the_marker_only_up_to_the_first_unseen_message(team, chat):
    root = post(team, "bob", "Lunch?")
    first = post(team, "mara", "Pizza", thread=root)
    post(team, "bob", "unseen")
    post(team, "mara", "Soup", thread=root)
    visit_link(chat, f"message={first}")
    is_in_thread(chat, root, "Pizza")
    chat.send("Salad")
    chat.shows("Lunch?", "Pizza", "Soup", "Salad")
    awaits_unread(team, 2)
    chat.counts(_7b=2)
    leave_thread(chat)
    chat.shows("Lunch?", "unseen")
    awaits_unread(team, 0)
    chat.click(".replies")
    post(team, "mara", "Fine", thread=root)
    chat.receives("Fine")
    awaits_unread(team, 0)
    # The page still has the live copies of these replies when it opens the room again.
    chat.enter("10a")
    chat.enter("7b")
    has_replies(chat, 4)
    has_lines(chat)


@pytest.mark.long
def test_a_thread_has_its_own_draft_files_edits_reactions_and_quotes(team, chat, tmp_path):
    root = post(team, "bob", "Lunch?")
    (menu := tmp_path / "menu.txt").write_text("Pizza")
    chat.visit("ann", "7b").write("for the room")
    chat.act("Lunch?", "'Reply in thread'")
    chat.reads("No replies yet")
    chat.write("The menu")
    picker = chat.wait("document.querySelector('.composer [type=file]')")
    chat.ask("POST", f"/element/{next(iter(picker.values()))}/value", {"text": str(menu)})
    chat.find(".tray:not(:has(progress:not([hidden])))")
    leave_thread(chat)
    assert chat.draft() == "for the room" and "5 bytes" not in chat.text()
    chat.click(".thread-draft")
    chat.reload()
    chat.reads("5 bytes")
    chat.send()
    chat.shows("Lunch?", "The menu")
    assert newest(team)["thread"] == root and newest(team)["files"][0]["name"] == "menu.txt"
    chat.keys("Up")
    chat.send("!")
    chat.receives("The menu! (edited)")
    chat.wait("document.querySelector('.composer-banner').hidden")
    chat.act("The menu", "'React with 👍'")
    chat.find(".reactions button")
    chat.act("The menu", "Quote")
    chat.send("See above")
    chat.click("a.message-quote")
    is_in_thread(chat, root, "The menu! (edited)")
    leave_thread(chat)
    has_replies(chat, 2)


@pytest.mark.long
def test_an_unsent_reply_survives_a_reload_a_refusal_and_the_deletion_of_its_root(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Pizza", thread=root)
    visit_link(chat, f"thread={root}")
    team.proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
    chat.send("Soup")
    eventually(lambda: team.proxy.count("POST /v1/activities"), "the first attempt")
    delete(team, root)
    chat.reload()
    chat.find(".pending")
    team.proxy.rule = lambda request: "pass"
    chat.reads("Not sent: the message that you replied to was deleted")
    leave_thread(chat)
    chat.find(".pending .thread-link")
    chat.receives("Pizza")
    chat.press("Edit")
    is_in_thread(chat, root)
    chat.reads("The original message is not available.")
    team.proxy.fail_once("POST /v1/activities", "late-502")
    chat.send()
    chat.shows("Pizza", "Soup")
    assert newest(team)["thread"] == root and team.history("ann", "7b") == [("mara", "Pizza"), ("ann", "Soup")]


@pytest.mark.long
def test_a_reply_mentions_the_last_ten_authors_even_if_they_are_not_loaded(team, chat):
    root = post(team, "bob", "Lunch?")
    first = post(team, "root", "early", thread=root)
    post(team, "root", *numbered("reply", 120), thread=root)
    post(team, "mara", "tenth from the end", thread=root)
    post(team, "ann", *numbered("own", 9), thread=root)
    visit_link(chat, f"message={first}")
    is_in_thread(chat, root, "early")
    chat.send("Soup")
    chat.receives("Soup")
    assert [tag["name"] for tag in newest(team)["activity"]["object"]["tag"]] == ["@bob", "@mara"]


@pytest.mark.long
def test_search_results_pins_mentions_quotes_and_notifications_open_the_thread(team, chat):
    root = post(team, "bob", "Lunch?")
    reply = post(team, "mara", "Pizza, @ann", thread=root)
    team.request("bob", "POST", "/v1/activities?to=7b", {"object": {"content": "Yes", "inReplyTo": f"log.rooms/{reply}"}})
    read_all(team)
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source=RECORD_NOTIFICATIONS)
    chat.visit("ann", "7b").shows("Lunch?", "Yes")
    chat.click("a.message-quote")
    is_in_thread(chat, root, "Pizza, @Ann Lee")
    chat.act("Pizza", "Pin")
    eventually(lambda: team.request("ann", "GET", "/v1/messages?to=7b&pinned=true")["messages"], "the pin")
    for title, show_list in {"Search results": lambda: chat.type(".chat-header [type=search]", "Pizza\n"),
                             "Pinned messages": lambda: chat.choose("Pinned messages"),
                             "Mentions and replies": lambda: chat.click(".sidebar-mentions")}.items():
        leave_thread(chat)
        show_list()
        chat.click(f"[aria-label='{title}'] .search-results a")
        is_in_thread(chat, root, "Pizza, @Ann Lee")
    direct = post(team, "ann", "Tea?", room="bob")
    post(team, "bob", "Gladly", thread=direct, room="ann")
    chat.wait("notified.length === 1 && !notified[0].onclick()")
    is_in_thread(chat, direct, "Gladly")
    chat.run("location.hash = arguments[0]", f"stream?{team.key('7b')}&thread={reply}")
    is_in_thread(chat, root)


@pytest.mark.long
def test_the_count_follows_deletions_at_its_limit_purges_and_reconnects(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", *numbered("reply", 98), thread=root)
    last = [post(team, "bob", text, thread=root) for text in "abc"]
    read_all(team)
    chat.visit("ann", "7b").reads("99+ replies")
    delete(team, last.pop())
    delete(team, last.pop())
    has_replies(chat, 99)
    post(team, "mara", "live", thread=root)
    has_replies(chat, 100)
    team.ask("DELETE", "/v1/messages?by=mara")
    has_replies(chat, 1)
    team.proxy.stall_streams()
    missed = [post(team, "bob", text, thread=root) for text in "def"]
    delete(team, last.pop())
    team.proxy.cut_streams()
    has_lines(chat, missed)
    has_replies(chat, 3)


@pytest.mark.long
def test_the_count_includes_the_events_that_overtake_a_page(team, chat):
    root = post(team, "bob", "Lunch?")
    old = [post(team, "mara", text, thread=root) for text in "abc"]
    read_all(team)
    chat.visit("ann", "10a").run(HOLD_HISTORY)
    chat.click(f".sidebar a[href$='{team.key('7b')}']")
    chat.wait("window.holding")
    delete(team, old[0])
    delete(team, old[2])
    new = post(team, "mara", "d", thread=root)
    chat.counts(_7b=1)
    chat.run("release()")
    has_lines(chat, [new])
    has_replies(chat, 2)


@pytest.mark.long
@pytest.mark.parametrize("between", [0, 150])
def test_replies_unfold_when_their_root_is_deleted(team, chat, between):
    root = post(team, "bob", "Lunch?")
    if between:
        post(team, "bob", *numbered("line", between))
    post(team, "mara", "Pizza", thread=root)
    post(team, "bob", "last")
    read_all(team)
    new = post(team, "mara", "Soup", thread=root)
    has_lines(chat.visit("ann", "7b"), [new])
    assert "Pizza" not in chat.texts()
    delete(team, root)
    chat.receives("Pizza")
    assert chat.texts()[-3:] == ["Pizza", "last", "Soup"]


@pytest.mark.long
def test_a_new_member_reads_and_continues_a_thread_whose_root_is_hidden(team, chat):
    root = post(team, "bob", "secret", room="10a")
    team.put("root", "10a")
    reply = post(team, "mara", "Pizza", thread=root, room="10a")
    team.request("root", "PUT", "/v1/read?to=10a", {"id": reply})
    chat.visit("root", "10a").shows("Pizza")
    chat.act("Pizza", "'Reply in thread'")
    is_in_thread(chat, root)
    chat.send("Soup")
    chat.shows("Pizza", "Soup")
    assert "secret" not in chat.text()


@pytest.mark.long
def test_more_replies_than_a_window_holds_are_read_as_lines_and_then_folded(team, chat):
    quiet = post(team, "bob", "Tea?")
    root = post(team, "bob", "Lunch?")
    chat.visit("ann", "10a")
    post(team, "mara", *numbered("reply", 450), thread=root)
    chat.enter("7b")
    chat.wait(f"{LINES}.flat().length === 450")
    awaits_unread(team, 0)
    chat.enter("10a")
    chat.enter("7b")
    post(team, "bob", "last")
    chat.shows("Tea?", "Lunch?", "last")
    has_lines(chat)
    chat.act("Tea?", "'Reply in thread'")
    chat.shows("Tea?")
    post(team, "mara", "Gladly", thread=quiet)
    chat.shows("Tea?", "Gladly")
    assert "Loading…" not in chat.run("return document.querySelector('.timeline').innerText")


@pytest.mark.long
def test_a_muted_user_reads_threads_and_the_public_stream_has_none(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Pizza", thread=root)
    team.ask("PUT", f"/v1/groups/{team.groups['7b']}/members/{team['ann'].uuid}", {"muted": True})
    visit_link(chat, f"thread={root}", "public")
    assert not chat.run("return document.querySelector('.thread-back') || location.hash.includes('thread')")
    chat.enter("7b")
    assert "Reply in thread" not in chat.actions("Lunch?")
    chat.click(".replies")
    chat.shows("Lunch?", "Pizza")
    chat.find(".thread-back:focus")


@pytest.mark.long
def test_the_reply_of_a_blocked_user_is_visible_but_gets_no_badge(team, chat):
    root = post(team, "ann", "Lunch?")
    team.request("ann", "PUT", f"/v1/blocks/{team['bob'].uuid}")
    chat.visit("ann", "10a")
    post(team, "bob", "Pizza, @ann", thread=root)
    post(team, "mara", "Soup, @ann", thread=root)
    chat.counts(_7b=2)
    chat.wait("parseInt(document.querySelector('.sidebar-mentions .badge').textContent) === 1")
    chat.enter("7b")
    chat.shows("Lunch?", "Pizza, @Ann Lee", "Soup, @Ann Lee")


@pytest.mark.long
def test_the_page_continues_after_empty_folded_pages(team, chat):
    post(team, "mara", *numbered("reply", 9), thread=post(team, "bob", "Lunch?"))
    read_all(team)
    chat.visit("ann", "10a").find("[title='Attach files']")
    # The server ends a page when its time is up, which needs a huge thread. Here it seems to end each page after two messages.
    chat.run(r"""const real = fetch;
        window.emptyPages = 0;
        window.fetch = async (address, how) => {
            if (!address.includes("&fold=")) return real(address, how);
            const page = await (await real(address.replace(/&fold=\d+/, "").replace(/limit=\d+/, "limit=2"), how)).json();
            page.messages = page.messages.filter(({ thread }) => !thread);
            emptyPages += page.messages.length === 0;
            return Response.json(page);
        };""")
    chat.enter("7b")
    has_replies(chat, 9)
    assert chat.run("return emptyPages") >= 4


@pytest.mark.long
def test_a_link_from_one_thread_to_another_leaves_the_room_unread(team, chat):
    root = post(team, "bob", "Lunch?")
    reply = post(team, "mara", "Pizza", thread=root)
    post(team, "bob", "Tea?")
    read_all(team)
    chat.visit("ann", "10a").find("[title='Attach files']")
    chat.enter("7b")
    chat.act("Tea?", "'Reply in thread'")
    chat.shows("Tea?")
    post(team, "bob", "unseen")
    chat.counts(_7b=1)
    chat.run(HOLD_HISTORY + "location.hash = arguments[0]", f"stream?{team.key('7b')}&message={reply}")
    chat.receives("unseen")
    chat.run("""document.querySelector('.timeline-scroller').onscroll();
        requestAnimationFrame(() => requestAnimationFrame(release));""")
    is_in_thread(chat, root, "Pizza")
    post(team, "bob", "also unseen")
    chat.counts(_7b=2)


@pytest.mark.long
def test_a_phone_opens_its_keyboard_only_for_replying(team, chat):
    post(team, "mara", "Pizza", thread=post(team, "bob", "Lunch?"))
    chat.look(360, 640)
    chat.tell("Emulation.setTouchEmulationEnabled", enabled=True)
    chat.visit("ann", "7b").click(".thread-line")
    chat.find(".thread-back:focus")
    leave_thread(chat)
    chat.act("Lunch?", "'Reply in thread'")
    chat.find(f"{FIELD}:focus")


def requests_until(chat, text):
    """Returns the number of further requests for history, once the page has handled all events so far."""
    post(chat.team, "bob", text)
    chat.receives(text)
    return len(chat.run("return asked.splice(0)"))


def open_at_end(chat):
    read_all(chat.team)
    chat.visit("ann", "10a").find("[title='Attach files']")
    chat.enter("7b")
    post(chat.team, "bob", "subscribed")
    chat.receives("subscribed")


@pytest.mark.long
@pytest.mark.parametrize("replies", [1, 70])
def test_a_deletion_before_the_window_costs_no_request_and_scrolling_finds_its_replies(team, chat, replies):
    old = [post(team, "bob", "old", room=room) for room in ("10a", "7b", "7b")]
    post(team, "bob", *numbered("line", 70))
    post(team, "mara", *numbered("reply", replies), thread=old[-1])
    post(team, "bob", "last")
    open_at_end(chat)
    chat.run(RECORD_HISTORY)
    for message in old:
        delete(team, message)
    assert requests_until(chat, "deleted") == 0
    chat.run("endDelays()")
    assert requests_until(chat, "waited") == 0
    chat.scroll_up()
    chat.receives("line 0")
    chat.receives("reply 0")
    assert chat.run("return asked.filter((one) => one.includes('&fold=')).length") == (1 if replies == 1 else 3)


@pytest.mark.long
def test_scrolling_finds_the_reply_to_a_deleted_root_also_at_the_end_of_the_room(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "bob", *numbered("line", 70))
    post(team, "mara", "Pizza", thread=root)
    open_at_end(chat)
    delete(team, root)
    post(team, "bob", "deleted")
    chat.receives("deleted")
    chat.scroll_up()
    chat.receives("Pizza")


@pytest.mark.long
def test_a_reader_who_skipped_unread_messages_stays_at_the_end_when_a_thread_unfolds(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Soup", thread=root)
    read_all(team)
    post(team, "bob", *numbered("line", 300))
    post(team, "mara", "Pizza", thread=root)
    chat.visit("ann", "7b").click(".jump")
    chat.find(".thread-line")
    chat.run(RECORD_HISTORY)
    delete(team, root)
    chat.receives("Pizza")
    chat.wait("endDelays() || asked.some((one) => one.includes('&fold='))")
    assert not chat.run("return asked.filter((one) => one.includes('&fold=') && one.includes('&after='))")
    post(team, "bob", "last")
    chat.receives("last")


@pytest.mark.long
def test_the_events_of_threads_cause_requests_only_after_a_random_delay(team, chat):
    far = post(team, "bob", "Tea?")
    root = post(team, "bob", *numbered("line", 70))
    counted = [post(team, "mara", text, thread=root) for text in "abc"]
    open_at_end(chat)
    chat.run(RECORD_HISTORY)
    delete(team, post(team, "mara", "live", thread=root))
    assert requests_until(chat, "deleted a live reply") == 0
    chat.run("endDelays()")
    for reply in counted[1:]:
        delete(team, reply)
    post(team, "mara", "Gladly", thread=far)
    has_replies(chat, 1)
    assert requests_until(chat, "deleted counted replies") == 0
    chat.run("endDelays()")
    chat.reads("Tea?")
    assert requests_until(chat, "waited") == 2
    delete(team, root)
    assert requests_until(chat, "deleted the root") == 0
    chat.run("endDelays()")
    chat.receives("a")


@pytest.mark.long
def test_a_slow_lookup_of_a_deleted_root_does_not_mark_its_replies_as_read(team, chat):
    root = post(team, "bob", "first", "Lunch?")
    read_all(team)
    post(team, "mara", *numbered("reply", 45), thread=root)
    delete(team, root)
    chat.look(1440, 600)
    chat.visit("ann", "10a").find("[title='Attach files']")
    chat.run(HOLD_HISTORY.replace('includes("/v1/messages")', 'endsWith("&limit=1")'))
    chat.click(f".sidebar a[href$='{team.key('7b')}']")
    chat.wait("window.holding")
    for count in 1, 2:  # Each event draws the page.
        post(team, "bob", "elsewhere", room="10a")
        chat.counts(_7b=45, _10a=count)
    has_lines(chat)
    chat.run("release()")
    chat.receives("reply 44")
    eventually(lambda: 0 < team.unread("ann")["7b"] < 45, "only the visible replies are read")
    assert chat.in_view("reply 0")


@pytest.mark.long
def test_a_line_whose_root_cannot_be_looked_up_does_not_read_the_replies_that_it_hides(team, chat):
    root = post(team, "bob", "first", "Lunch?")
    read_all(team)
    post(team, "bob", "new")
    post(team, "mara", *numbered("reply", 45), thread=root)
    delete(team, root)
    chat.look(1440, 600)
    chat.visit("ann", "10a").find("[title='Attach files']")
    chat.run("""const real = fetch;
        window.fetch = async (address, how) => (address.endsWith("&limit=1") && !window.works
            ? Response.json({ code: "busy" }, { status: 503 }) : real(address, how));""")
    chat.enter("7b")
    chat.find(".thread-line")
    awaits_unread(team, 45)
    chat.run("window.works = true")
    chat.receives("reply 0")
    chat.receives("reply 44")
    chat.wait("document.querySelector('.unread-above:not([hidden]), .jump:not([hidden])').innerText.includes('messages')")
    assert team.unread("ann")["7b"] > 0


@pytest.mark.long
def test_the_late_root_of_a_live_reply_does_not_move_the_view(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "bob", *numbered("line", 70))
    open_at_end(chat)
    chat.run(RECORD_HISTORY)
    post(team, "mara", "Pizza", thread=root)
    awaits_unread(team, 0)
    post(team, "bob", *numbered("new", 60))
    chat.receives("new 59")
    chat.scroll_up(-10**6)
    chat.scroll_up(100)
    top = chat.wait(f"{ROW}.getBoundingClientRect().top", "new 50")
    chat.run("endDelays()")
    chat.reads("Lunch?")
    assert abs(chat.wait(f"{ROW}.getBoundingClientRect().top", "new 50") - top) < 2


@pytest.mark.long
def test_the_draft_of_a_thread_stays_reachable_without_its_root_and_its_room(team, chat):
    root = post(team, "bob", "Lunch?")
    chat.visit("ann", "7b").act("Lunch?", "'Reply in thread'")
    chat.reads("No replies yet")
    chat.write("Soup")
    chat.enter("10a")
    chat.find(".sidebar [title=Draft]")
    delete(team, root)
    chat.enter("7b")
    chat.find(".draft-line")
    chat.check_screen("draft-without-root")
    chat.look(1440, 900)
    chat.click(".draft-line button")
    is_in_thread(chat, root)
    chat.enter("10a")
    team.take_out("ann", "7b")
    chat.click(f".sidebar a[href$='thread={root}']")
    is_in_thread(chat, root)
    assert chat.draft() == "Soup"


@pytest.mark.long
def test_a_reader_stays_at_the_end_when_a_large_thread_unfolds(team, chat):
    root = post(team, "bob", "first", "Lunch?")
    post(team, "mara", *numbered("reply", 600), thread=root)
    open_at_end(chat)
    delete(team, root)
    chat.receives("reply 599")
    post(team, "bob", "last")
    chat.receives("last")
    awaits_unread(team, 0)


@pytest.mark.long
def test_a_flood_of_replies_does_not_grow_the_window_without_limit(team, chat):
    root = post(team, "bob", "Log")
    open_at_end(chat)
    for _ in range(17):
        last = post(team, "ann", *numbered("entry", 300), thread=root)
        chat.wait(f"{LINES}.flat().includes(a[0])", last)
    assert chat.run(f"return {LINES}.flat().length") < 5050


@pytest.mark.long
def test_a_reply_mentions_a_bot_only_if_it_answers_that_bot(team, chat):
    def tags_after(text):
        chat.send(text)
        eventually(lambda: newest(team)["activity"]["object"]["content"] == text, "the reply")
        return [tag["name"] for tag in newest(team)["activity"]["object"]["tag"]]
    team.ask("POST", "/v1/identities", {"login": "robot", "bot": True})
    secret = team.ask("POST", "/v1/webhooks", {"name": "in", "to": "7b", "as": "robot"})["url"].rpartition("/")[2]
    root = post(team, "bob", "Lunch?")
    with Http(team.server) as http:
        assert http.request("POST", f"/hooks/{secret}?thread={root}", {"text": "Which day?"}, check=False).status == 200
    visit_link(chat, f"thread={root}").shows("Lunch?", "Which day?")
    assert tags_after("Monday") == ["@bob", "@robot"]
    post(team, "mara", "Pizza", thread=root)
    assert tags_after("Soup") == ["@bob", "@mara"]


@pytest.mark.long
def test_a_line_shows_the_latest_reply_and_a_root_its_day(team, chat):
    post(team, "bob", "Wait", "No, Monday", thread=post(team, "bob", "Friday works"))
    chat.visit("ann", "7b").reads("No, Monday")
    chat.reads("In reply to: Bob Stone Friday works")
    chat.wait("/2 replies · (Today|Yesterday)/.test(document.querySelector('.replies').innerText)")


@pytest.mark.long
def test_the_ten_replies_after_a_mention_appear_in_full_because_they_may_correct_it(team, chat):
    other, root = post(team, "bob", "Tea?"), post(team, "bob", "Lunch?")
    texts = ["No, Monday", *numbered("reply", 9)]
    post(team, "bob", "Friday works, @ann", thread=root)
    unrelated = post(team, "mara", "Gladly", thread=other)
    last = post(team, "bob", *texts, "eleventh", thread=root)
    has_lines(chat.visit("ann", "7b"), [unrelated], [last])
    assert chat.texts()[3:] == texts


@pytest.mark.long
def test_a_direct_conversation_shows_new_replies_in_full(team, chat):
    root = post(team, "bob", "Friday works", room="ann")
    post(team, "bob", "No, Monday", "See you then", thread=root, room="ann")
    chat.visit("ann", "bob").shows("Friday works", "No, Monday", "See you then")
    assert chat.run("return document.querySelectorAll('.thread-link').length") == 1
    chat.check_screen("direct-replies")
    post(team, "ann", "Fine", thread=root, room="bob")
    chat.receives("Fine")
    chat.click(FIELD)
    chat.keys("Up")
    chat.wait("document.querySelector(a[0]).value === 'Fine'", FIELD)
    chat.keys(" by me", "Enter")
    chat.receives("Fine by me (edited)")


@pytest.mark.long
def test_the_arrow_keys_start_at_a_visible_message_of_a_backlog(team, chat):
    focused = "document.querySelector('.message:focus .message-text').innerText"
    post(team, "bob", *numbered("line", 49))
    chat.look(1440, 500)
    chat.visit("ann", "7b").find(".jump")
    chat.reach(".jump", "Shift+Tab")
    chat.keys("Down")
    first = chat.wait(focused)
    chat.scroll_up(-10**6)
    assert not chat.in_view(first)
    chat.keys("Up")
    assert chat.wait(focused) == "line 48"


@pytest.mark.long
def test_the_arrow_keys_continue_at_a_message_that_new_messages_pushed_out_of_view(team, chat):
    def step(key):
        chat.keys(key)
        return chat.wait("document.querySelector('.message:focus .message-text').innerText")

    def push_away(text, prefix):
        for line in numbered(prefix, 20):
            post(team, "ann", line)
            chat.receives(line)
        assert not chat.in_view(text)

    post(team, "ann", "Lunch?")
    chat.look(1440, 500)
    chat.visit("ann", "7b").receives("Lunch?")
    chat.reach(".timeline-scroller", "Shift+Tab")
    push_away(step("Up"), "first")
    assert step("Down") == "first 0"

    # Scrolling and the End key give up that place.
    chat.scroll_up(-10**6)
    push_away(step("Up"), "second")
    chat.scroll_up()
    chat.scroll_up(-10**6)
    assert step("Up") == "second 19"
    push_away("second 19", "third")
    chat.keys("End")
    assert step("Up") == "third 19"

    # The list stops following at the start of a burst. The user then scrolls, but not to the end.
    post(team, "bob", *(f"burst {number}" + "\nmore" * 5 for number in range(30)))
    chat.find(".jump")
    chat.receives("burst 29" + "\nmore" * 5)
    chat.scroll_up(-500)
    assert step("Up").startswith("burst")


@pytest.mark.long
def test_the_focus_returns_to_the_messages_after_the_dialog_that_deletes_one(team, chat):
    post(team, "ann", "Lunch?", "Tea?")
    chat.visit("ann", "7b").reach(".timeline-scroller", "Shift+Tab")
    chat.keys("Up")
    for answer, focused in ("[autofocus]", ".message:focus-within"), (":not([autofocus])", ".timeline-scroller:focus"):
        chat.reach(".message:focus-within [aria-keyshortcuts=Delete]")
        chat.keys("Enter")
        chat.find("dialog[open]")
        chat.reach(f"dialog button{answer}")
        chat.keys("Enter")
        chat.find(focused)
    chat.shows("Lunch?")


@pytest.mark.long
def test_the_first_visit_to_a_thread_starts_at_the_replies_that_were_only_a_line(team, chat):
    root = post(team, "bob", "Lunch?")
    open_at_end(chat)
    last = post(team, "mara", *numbered("reply", 60), thread=root)
    chat.wait(f"{LINES}.flat().includes(a[0])", last)
    awaits_unread(team, 0)
    chat.click(".replies")
    chat.wait("document.querySelector('.timeline .new + .message .message-text')?.innerText === 'reply 0'")


@pytest.mark.long
def test_a_search_result_names_its_thread_and_escape_leaves_it(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", *numbered("reply", 110), "Pizza", thread=root)
    open_at_end(chat)
    chat.type(".chat-header [type=search]", "Pizza\n")
    chat.reads(" · Thread")
    chat.click(".search-results a")
    chat.wait("document.querySelector('.thread-bar')?.innerText.includes('Lunch?')")
    chat.keys("Escape")
    chat.find("[type=search]:focus")
    chat.keys("Escape")
    chat.wait("!document.querySelector('.thread-back')")


@pytest.mark.long
def test_a_quote_of_a_reply_stays_in_its_thread(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Pizza, @ann?", thread=root)
    chat.visit("ann", "7b").act("Pizza", "Quote")
    chat.send("Yes")
    chat.receives("Yes")
    assert newest(team)["thread"] == root


@pytest.mark.long
def test_the_dialog_that_deletes_a_root_says_that_its_replies_remain(team, chat):
    post(team, "mara", "Pizza", thread=post(team, "ann", "Lunch?"))
    chat.visit("ann", "7b").act("Lunch?", "Delete")
    chat.reads("Its replies remain")
