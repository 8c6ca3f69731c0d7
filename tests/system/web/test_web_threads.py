"""Threads in the web UI, in Chromium."""

from itertools import dropwhile

import pytest
from herald_harness import eventually
from herald_harness.chat_files import FileChat
from herald_harness.chat_page import FIELD, HOLD_HISTORY, RECORD_NOTIFICATIONS, ROW
from herald_harness.http import Http
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

REPLY = ".thread-panel textarea"
SCREENS = ((360, 740), (1024, 768), (1440, 900))
# Records the requests for history and threads, and holds each random delay until endDelays() is called.
RECORD_HISTORY = """const real = fetch, later = setTimeout, delayed = [];
    window.asked = [];
    window.fetch = (address, how) => (/v1.(messages|threads)/.test(address) && asked.push(address), real(address, how));
    Math.random = () => NaN;
    window.setTimeout = (task, ms, ...rest) => (Number.isNaN(ms) ? void delayed.push(task) : later(task, ms, ...rest));
    window.endDelays = () => delayed.splice(0).forEach((task) => task());"""


def post(team, login, *texts, thread=0, room="7b", in_room=False):
    """Returns the ID of the last message."""
    return team.post(login, room, *texts, thread=thread, in_room=in_room)["id"]


def numbered(word, count):
    return [f"{word} {number}" for number in range(count)]


def delete(team, message):
    team.ask("DELETE", f"/v1/activities/log.rooms/{message}")


def newest(team):
    return team.request("ann", "GET", "/v1/messages?to=7b&limit=1")["messages"][0]


def read_all(team):
    team.request("ann", "PUT", "/v1/read?to=7b", {"id": newest(team)["id"]})


def awaits_unread(team, room, *threads):
    """Waits for the server's counts of the timeline and of each followed thread."""
    def counts():
        rooms = team.request("ann", "GET", "/v1/read?to=7b&replies=false")["rooms"]
        return [one["unread"] for one in rooms + team.request("ann", "GET", "/v1/threads")["threads"]]
    eventually(lambda: counts() == [room, *threads], lambda: f"the counts {room, *threads} instead of {counts()}")


def has(chat, selector, *texts):
    def found():
        return chat.run("return Array.from(document.querySelectorAll(arguments[0]), (one) => one.textContent)", selector)
    eventually(lambda: found() == list(texts), lambda: f"{selector} has {texts} instead of {found()}")


def room_shows(chat, *texts):
    has(chat, ".chat-main [data-key] .message-text", *texts)


def thread_shows(chat, *texts):
    has(chat, ".thread-panel [data-key] .message-text", *texts)


def has_badge(chat, count):
    has(chat, ".sidebar-threads .badge", *[f"{count} unread"] * (count > 0))


def reply(chat, text=""):
    chat.click(REPLY)
    chat.keys(*filter(None, [text, "Enter"]))


def is_in_thread(chat, root, highlighted=None):
    chat.wait("document.querySelector('.thread-panel') && location.hash.includes(`&thread=${a[0]}`)", root)
    if highlighted:
        has(chat, ".thread-panel .highlighted .message-text", highlighted)


def leave_thread(chat):
    chat.click(".thread-close")
    has(chat, ".thread-panel")


def await_list(team, count=1):
    eventually(lambda: team.proxy.count("GET /v1/threads") >= count, "the request for the list of threads")


def has_replies(chat, count):
    chat.wait("Number(document.querySelector('.replies')?.dataset.count ?? 0) === a[0]", count)


def visit_link(chat, query, room="7b"):
    chat.go(f"{chat.team.address}#stream?{chat.team.key(room)}&{query}")
    return chat.sign_in("ann")


def requests_until(chat, text):
    """Returns the number of further requests for history, once the page has handled all events so far."""
    post(chat.team, "bob", text)
    chat.receives(text)
    return len(chat.run("return asked.splice(0)"))


def open_at_end(chat):
    read_all(chat.team)
    chat.visit("ann", "10a").find("[title='Attach files']")
    # The page loads both lists once it has subscribed. A marker or a message before that would cause further requests.
    await_list(chat.team)
    eventually(lambda: any(request.startswith("GET /v1/read") for request, _ in dropwhile(
        lambda entry: not entry[0].startswith("GET /v1/activities"), chat.team.proxy.log)), "the request for the list of rooms")
    chat.enter("7b")
    post(chat.team, "bob", "subscribed")
    chat.receives("subscribed")


def test_replies_stay_out_of_the_room_and_stay_new_until_their_thread_is_opened(team, chat):
    root, other = post(team, "ann", "Lunch?"), post(team, "bob", "Tea?")
    post(team, "mara", "Pizza", "Or soup", thread=root)
    post(team, "mara", "Gladly", thread=other)
    chat.visit("ann", "7b").shows("Lunch?", "Tea?")
    has(chat, ".replies b", "2 replies", "1 reply")
    has(chat, ".new-replies", "2 new")
    awaits_unread(team, 0, 2)
    has_badge(chat, 1)
    assert team.proxy.count("GET /v1/threads") == 1
    chat.click(".replies")
    has(chat, ".thread-panel .new + .message .message-text", "Pizza")
    reply(chat, "Soup")
    thread_shows(chat, "Lunch?", "Pizza", "Or soup", "Soup")
    sent = newest(team)
    assert sent["thread"] == root and sent["activity"]["object"]["inReplyTo"] == f"log.rooms/{root}"
    assert "tag" not in sent["activity"]["object"] and "in_room" not in sent and not team.proxy.count("POST /v1/typing")
    room_shows(chat, "Lunch?", "Tea?")
    has(chat, ".selected .reply-authors .shield", "MK", "AL")
    has_badge(chat, 0)
    awaits_unread(team, 0, 0)


def test_threads_shows_nothing_of_a_room_that_the_user_has_left_or_from_before_they_joined(team, chat):
    root = post(team, "bob", "secret, @ann")
    post(team, "mara", "secret too", thread=root)
    chat.visit("ann", "10a").click(".sidebar-threads")
    chat.click(".thread-list a")
    chat.receives("secret too")
    team.take_out("ann", "7b")
    chat.wait("!document.body.textContent.includes('secret')")
    leave_thread(chat)
    team.put("ann", "7b")
    post(team, "mara", "Pizza", thread=root)
    has(chat, ".thread-reply", "Mara Keller: Pizza")
    chat.click(".thread-list a")
    thread_shows(chat, "Pizza")
    reply(chat, "Soup")
    thread_shows(chat, "Pizza", "Soup")
    assert "secret" not in chat.text()


@pytest.mark.parametrize("shown", ["thread", *(pytest.param(one, marks=pytest.mark.long) for one in ("pins", "search", "badge"))])
def test_a_user_who_left_and_joined_while_offline_loses_the_earlier_messages(team, chat, shown):
    root = post(team, "bob", "secret" if shown == "search" else "secret, @ann")
    post(team, "mara", "secret too", thread=root)
    team.request("mara", "PUT", f"/v1/activities/log.rooms/{root}/pin")
    chat.visit("ann", "7b" if shown in ("thread", "pins") else "10a")
    await_list(team)
    if shown == "thread":
        chat.click(".replies")
    elif shown == "pins":
        chat.choose("Pinned messages")
    elif shown == "search":
        chat.type(".chat-header [type=search]", "secret\n")
    chat.find({"thread": ".thread-panel .message", "badge": ".sidebar-mentions .badge"}.get(shown, ".search-results a"))
    team.proxy.rule = lambda request: "502"
    team.proxy.cut_streams()
    chat.reads("Reconnecting…")
    team.take_out("ann", "7b")
    team.put("ann", "7b")
    post(team, "bob", "Welcome back")
    team.proxy.rule = lambda request: "pass"
    chat.wait("!document.body.textContent.includes('secret') && !document.querySelector('.sidebar .urgent')")
    chat.enter("7b")
    chat.shows("Welcome back")


@pytest.mark.long
def test_threads_lists_the_first_unread_reply_and_works_by_keyboard(team, chat):
    roots = [post(team, "ann", text) for text in ("Lunch?", "Tea?", "Cake?")]
    for root in roots:
        post(team, "bob", "first", "latest", thread=root)
    chat.visit("ann", "10a").reach(".sidebar-threads", "Shift+Tab")
    chat.keys("Enter")
    has(chat, ".thread-root", "Cake?", "Tea?", "Lunch?")
    chat.keys("Down", "Down", "Enter")
    chat.find(f"{REPLY}:focus")
    has(chat, ".thread-reply bdi:not(b *)", "first", "latest", "first")
    post(team, "mara", "Green", thread=roots[1])
    has(chat, ".timeline > [role=status]", "Mara Keller in a thread: Green")
    has(chat, ".thread-root", "Cake?", "Tea?", "Lunch?")
    chat.reload()
    thread_shows(chat, "Tea?", "first", "latest", "Green")
    chat.wait("document.title.startsWith('(2) Threads')")
    chat.keys("Escape")
    chat.find(f"[data-thread='{roots[1]}']:focus")
    chat.press("Mark all as read")
    has_badge(chat, 0)
    awaits_unread(team, 0, 0, 0, 0)


@pytest.mark.long
def test_threads_drops_the_texts_of_deleted_messages(team, chat):
    root = post(team, "ann", "Lunch?")
    latest = post(team, "ann", "Pizza", "Soup", thread=root)
    chat.visit("ann", "10a").click(".sidebar-threads")
    chat.look(360)
    has(chat, ".thread-reply", "You: Soup")
    delete(team, latest)
    has(chat, ".thread-reply", "You: Pizza")
    delete(team, root)
    has(chat, ".thread-root", "The original message is not available.")


@pytest.mark.long
def test_go_to_finds_threads_which_marks_a_draft(team, chat):
    post(team, "bob", "Pizza", thread=post(team, "ann", "Lunch?"))
    chat.visit("ann", "10a").keys("Control+k", "thre", "Enter")
    chat.click(".thread-list a")
    chat.type(REPLY, "Soup")
    leave_thread(chat)
    has(chat, ".thread-list time b", "Draft · ")


@pytest.mark.long
def test_threads_recovers_from_a_failure_and_loads_further_pages(team, chat):
    for text in numbered("topic", 101):
        post(team, "ann", "reply", thread=post(team, "ann", text))
    team.proxy.rule = lambda request: "502" if "/v1/threads" in request else "pass"
    chat.visit("ann", "10a").click(".sidebar-threads")
    chat.find(".thread-list .failure")
    team.proxy.rule = lambda request: "pass"
    chat.press("Show more")
    has(chat, ".thread-root", *reversed(numbered("topic", 101)))


@pytest.mark.long
def test_only_followed_threads_notify_and_count(team, chat):
    root, own, silent = post(team, "bob", "Lunch?"), post(team, "ann", "Tea?"), post(team, "ann", "Cake?", room="10a")
    team.request("ann", "PUT", "/v1/notify?to=7b", {"notify": "all"})
    team.request("ann", "PUT", "/v1/notify?to=10a", {"notify": "none"})
    team.request("ann", "PUT", f"/v1/blocks/{team['root'].uuid}")
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source=RECORD_NOTIFICATIONS)
    visit_link(chat, f"thread={root}").press("Follow")
    chat.reads("Following")
    leave_thread(chat)
    post(team, "mara", "followed", thread=root)
    chat.wait("notified.length === 1 && !notified[0].onclick()")
    is_in_thread(chat, root, "followed")
    chat.press("Following")
    has(chat, ".thread-follow", "Follow")
    leave_thread(chat)
    chat.enter("General")
    post(team, "mara", "unfollowed", thread=root)
    post(team, "mara", "silent", thread=silent, room="10a")
    post(team, "root", "blocked", thread=own)
    last = post(team, "mara", "own", thread=own)
    post(team, "mara", "@all hurry", thread=root)
    chat.wait("notified.map(({ body }) => body).sort().join() === '@all hurry,followed,own'")
    has_badge(chat, 1)
    team.request("ann", "PUT", f"/v1/threads?to=7b&thread={own}", {"read": last})
    chat.wait("notified.find(({ body }) => body === 'own').closed")
    has_badge(chat, 0)


@pytest.mark.long
def test_the_badge_follows_deletions_clients_without_threads_and_reconnects(team, chat):
    root = post(team, "ann", "Lunch?")
    chat.visit("ann", "10a")
    await_list(team)
    for clear in lambda id: delete(team, id), lambda _: read_all(team):
        new = post(team, "bob", "Pizza", thread=root)
        has_badge(chat, 1)
        clear(new)
        has_badge(chat, 0)
    team.proxy.stall_streams()
    post(team, "bob", "Soup", thread=root)
    team.proxy.cut_streams()
    has_badge(chat, 1)


@pytest.mark.long
def test_a_client_without_threads_clears_the_badge_after_the_page_missed_its_own_marker(team, chat):
    post(team, "bob", "Pizza", thread=post(team, "ann", "Lunch?"))
    post(team, "bob", "Tea?")
    has_badge(chat.visit("ann", "10a"), 1)
    team.proxy.stall_streams()
    chat.enter("7b")
    awaits_unread(team, 0, 1)
    other = post(team, "ann", "Cake?", room="10a")
    post(team, "bob", "Gladly", thread=other, room="10a")
    team.proxy.cut_streams()
    has_badge(chat, 2)
    post(team, "bob", "subscribed", room="10a")
    chat.counts(_10a=1)
    read_all(team)
    has_badge(chat, 1)


@pytest.mark.long
def test_a_quote_of_a_reply_in_the_room_stays_in_its_thread(team, chat):
    root = post(team, "bob", "Lunch?")
    quoted = post(team, "mara", "Pizza", thread=root, in_room=True)
    chat.visit("ann", "7b").act("Pizza", "Quote")
    chat.keys("Yes", "Enter")
    thread_shows(chat, "Lunch?", "Pizza", "Yes")
    assert newest(team)["activity"]["object"]["inReplyTo"] == f"log.rooms/{quoted}"


@pytest.mark.long
def test_a_reply_can_be_sent_to_the_room_too_which_an_announcement_preselects(team, chat):
    root, other = post(team, "ann", "@all Lunch at one"), post(team, "bob", "@all Tea?")
    visit_link(chat, f"thread={root}").find(".in-room :checked")
    reply(chat, "At two")
    room_shows(chat, "@all Lunch at one", "@all Tea?", "At two")
    chat.reads("In thread: @all Lunch at one")
    chat.reads("Also sent to the room")
    chat.click(".in-room")
    reply(chat, "Sorry")
    chat.receives("Sorry")
    assert "in_room" not in newest(team)
    chat.act("Tea?", "'Reply in thread'")
    is_in_thread(chat, other)
    chat.find(".in-room input:not(:checked)")
    awaits_unread(team, 0, 0)
    post(team, "bob", "Seen in the room", thread=root, in_room=True)
    awaits_unread(team, 0, 0)
    post(team, "bob", "@all Now", thread=root)
    has(chat, ".chat-main .message:last-child .message-text", "@all Now")
    team.ask("PATCH", f"/v1/groups/{team.groups['7b']}", {"speakers": team.groups["10a"]})
    chat.find(".in-room :checked")


@pytest.mark.long
def test_the_screens_of_threads_fit_and_pass_axe(team, chat):
    team.create("ann", "hiring", private=True)
    team.create("ann", "Web launch", "bob", "mara", "root")
    here = {"room": "Web launch"}
    post(team, "ann", "Yes, it is fine.", thread=post(team, "bob", "Could you check the budget?", room="ann"), room="bob")
    gone = post(team, "ann", "Wrong room", **here)
    post(team, "bob", "Never mind", thread=gone, **here)
    delete(team, gone)
    roots = [post(team, "mara", "@ann Which payment provider do we take?", **here),
             post(team, "ann", "Can we fix the launch date while I am away? I suggest the 14th.", **here)]
    for login, text in ("bob", "They need the contract by Thursday noon."), ("mara", "That is the trade fair."), ("root", "Oh"):
        for root in roots:
            post(team, login, text, thread=root, **here)
    post(team, "mara", "Decided: we launch on the 21st.", thread=root, in_room=True, **here)
    chat.visit("ann", "Web launch").reads("4 new")
    chat.check_screen("room-with-threads", SCREENS)
    chat.click(f"[data-key$='{root}'] .replies")
    chat.reads("Also sent to the room")
    chat.check_screen("thread", SCREENS)
    chat.click(".sidebar-threads")
    chat.reads("Bob Stone to you")
    chat.check_screen("threads", SCREENS)
    chat.click(f"[data-thread='{root}']")
    chat.reads("Also sent to the room")
    chat.check_screen("threads-with-thread", SCREENS[1:])


@pytest.mark.long
@pytest.mark.parametrize("width", [360, 1440])
def test_back_restores_the_position_and_the_focus(team, chat, width):
    chat.look(width)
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
        thread_shows(chat, "Lunch?", "Pizza")
        chat.find(f"{REPLY}:focus")
        post(team, "bob", "meanwhile")
        leave()
        chat.find(".message:focus .replies")
        chat.wait(f"Math.abs({ROW}.getBoundingClientRect().top - a[1]) < 2", "Lunch?", top)
    chat.counts(_7b=3)


def test_a_thread_that_covers_its_room_reads_only_its_own_replies(team, chat):
    root = post(team, "ann", "Lunch?")
    first = post(team, "mara", "Pizza", thread=root)
    post(team, "bob", "unseen")
    chat.look(360)
    is_in_thread(visit_link(chat, f"message={first}"), root, "Pizza")
    post(team, "mara", "Soup", thread=root)
    awaits_unread(team, 1, 0)
    chat.ask("POST", "/back")
    chat.shows("Lunch?", "unseen")
    awaits_unread(team, 0, 0)


@pytest.mark.long
def test_back_closes_whatever_covers_the_conversation_on_a_phone(team, chat):
    covers = ".drawer-open, .chat-panel:not([hidden]), dialog"
    post(team, "bob", "Lunch?")
    chat.visit("ann", "10a").enter("7b")
    chat.look(360)
    for cover, selector in ((lambda: chat.click(".chat-menu"), ".drawer-open"),
                            (lambda: chat.click(".chat-menu") or chat.click(".sidebar-mentions"), "[data-panel=search]"),
                            (lambda: chat.click("[title=Members]"), "[data-panel=members]"),
                            (lambda: chat.choose("Pinned messages"), "[data-panel=pins]"),
                            (lambda: chat.click(".message-author"), "dialog"),
                            (lambda: chat.type(".chat [type=search]", "Lunch\n"), "[data-panel=search]")):
        cover()
        chat.find(selector)
        chat.run("history.back()")
        has(chat, covers)
        chat.is_in("7b")
    # A cover that was closed in another way costs no further step.
    chat.click(FIELD)
    chat.click("[title=Members]")
    chat.click("[title='Close members']")
    chat.run("history.back()")
    chat.is_in("10a")


@pytest.mark.parametrize("keep", [True, pytest.param(False, marks=pytest.mark.long)])
def test_only_a_kept_session_shares_its_drafts_with_later_tabs_until_the_sign_out(team, chat, keep):
    def has_drafts(*texts):
        chat.wait("Array.from(document.querySelectorAll('textarea'), ({ value }) => value).join() === a[0].join()", texts)
    post(team, "bob", "Lunch?")
    chat.visit("ann", "7b", keep=keep).write("private note")
    chat.act("Lunch?", "'Reply in thread'")
    chat.type(REPLY, "private reply")
    first = chat.ask("GET", "/window")
    chat.new_tab(chat.ask("GET", "/url"))
    has_drafts("private note" * keep, "private reply" * keep)
    if keep:
        chat.send()
        has_drafts("", "private reply")
        chat.wait("!JSON.stringify(localStorage).includes('private note')")  # An unsent message would delay the sign-out.
        chat.switch(first)
        has_drafts("", "private reply")
        has(chat, ".pending")
        chat.click("#me > button")
        chat.press("Sign out")
        chat.press("Discard and sign out")
        chat.find("[name=password]")
    assert "private" not in chat.run("return JSON.stringify([localStorage, sessionStorage])")


@pytest.mark.long
def test_stray_keys_and_files_go_to_the_composer_that_had_the_focus_last(team, chat, tmp_path):
    chat = FileChat(chat.window, team, tmp_path)
    visit_link(chat, f"thread={post(team, 'bob', 'Lunch?')}").reads("No replies yet")
    for part, key in (".chat-main", "a"), (".thread-panel", "b"):
        chat.click(f"{part} textarea")
        chat.run("""document.activeElement.blur();
            const clipboardData = new DataTransfer();
            clipboardData.items.add(new File(["x"], "pasted.txt"));
            document.dispatchEvent(new ClipboardEvent("paste", { clipboardData }));""")
        chat.drag(".timeline", chat.save({"dropped.txt": b"x"}))
        has(chat, f"{part} .tray .file-name", "pasted.txt", "dropped.txt")
        chat.run("document.activeElement.blur()")
        chat.keys(key)
        chat.wait("document.querySelector(a[0]).value === a[1]", f"{part} textarea", key)
    chat.click(".in-room")
    has(chat, ".tray progress:not([hidden])")
    chat.reload()
    has(chat, ".thread-panel .tray .file-name", "pasted.txt", "dropped.txt")
    reply(chat)
    room_shows(chat, "Lunch?", "b")
    assert len(newest(team)["files"]) == 2


@pytest.mark.long
def test_a_thread_has_its_own_draft_edits_reactions_and_quotes(team, chat):
    root = post(team, "bob", "Lunch?")
    chat.visit("ann", "7b").write("for the room")
    chat.act("Lunch?", "'Reply in thread'")
    chat.type(REPLY, "The menu")
    leave_thread(chat)
    chat.click(".thread-draft")
    chat.reload()
    reply(chat)
    thread_shows(chat, "Lunch?", "The menu")
    chat.keys("Up", "!", "Enter")
    chat.receives("The menu! (edited)")
    has(chat, ".composer-banner:not([hidden])")
    chat.act("The menu", "'React with 👍'")
    chat.find(".reactions button")
    chat.act("The menu", "Quote")
    reply(chat, "See above")
    chat.click("a.message-quote")
    is_in_thread(chat, root, "The menu! (edited)")
    leave_thread(chat)
    has_replies(chat, 2)
    assert chat.draft() == "for the room"


@pytest.mark.long
def test_an_unsent_reply_survives_a_reload_a_refusal_and_the_deletion_of_its_root(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Pizza", thread=root)
    visit_link(chat, f"thread={root}")
    team.proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
    reply(chat, "Soup")
    eventually(lambda: team.proxy.count("POST /v1/activities"), "the first attempt")
    delete(team, root)
    chat.reload()
    chat.find(".pending")
    team.proxy.rule = lambda request: "pass"
    chat.reads("Not sent: the message that you replied to was deleted")
    leave_thread(chat)
    chat.find(".pending .thread-link")
    room_shows(chat, "This message was deleted.")
    chat.press("Edit")
    is_in_thread(chat, root)
    chat.reads("The original message is not available.")
    team.proxy.fail_once("POST /v1/activities", "late-502")
    reply(chat)
    thread_shows(chat, "Pizza", "Soup")
    assert newest(team)["thread"] == root and team.history("ann", "7b") == [("mara", "Pizza"), ("ann", "Soup")]


@pytest.mark.long
def test_a_reply_arrives_after_the_latest_reply_and_then_the_root_were_deleted(team, chat):
    root = post(team, "bob", "Lunch?")
    latest = post(team, "mara", "Pizza", "Salad", thread=root)
    visit_link(chat, f"thread={root}").receives("Salad")
    chat.press("Follow")
    chat.reads("Following")
    chat.run(RECORD_HISTORY)
    delete(team, latest)
    delete(team, root)
    thread_shows(chat, "Pizza")
    reply(chat, "Soup")
    thread_shows(chat, "Pizza", "Soup")


@pytest.mark.long
def test_retry_sends_a_reply_whose_root_was_deleted_while_the_page_was_closed(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Pizza", thread=root)
    team.proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
    reply(visit_link(chat, f"thread={root}"), "Soup")
    leave_thread(chat)
    chat.go("about:blank")
    delete(team, root)
    team.proxy.rule = lambda request: "pass"
    chat.go(team.address)
    chat.press("Retry")
    has_replies(chat, 2)


@pytest.mark.long
@pytest.mark.parametrize("width", [360, 1440])
def test_a_search_result_names_its_thread_and_escape_returns_to_the_results(team, chat, width):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", *numbered("reply", 110), "Pizza", thread=root)
    chat.look(width)
    chat.visit("ann", "10a").type(".chat-header [type=search]", "Pizza\n")
    chat.reads(" · Thread")
    chat.click(".search-results a")
    is_in_thread(chat, root, "Pizza")
    chat.keys("Escape")
    chat.find(".search-results a:focus")
    chat.keys("Escape")
    chat.find("[type=search]:focus")
    has(chat, ".thread-panel, .search-results")


@pytest.mark.long
def test_a_link_from_one_thread_to_another_leaves_the_covered_room_unread(team, chat):
    root = post(team, "bob", "Lunch?")
    linked, other = post(team, "mara", "Pizza", thread=root), post(team, "bob", "Tea?")
    read_all(team)
    chat.look(360)
    thread_shows(visit_link(chat, f"thread={other}"), "Tea?")
    post(team, "bob", "unseen")
    chat.counts(_7b=1)
    chat.run(HOLD_HISTORY + "location.hash = arguments[0]", f"stream?{team.key('7b')}&message={linked}")
    chat.receives("unseen")
    chat.run("""document.querySelector('.timeline-scroller').onscroll();
        requestAnimationFrame(() => requestAnimationFrame(release));""")
    is_in_thread(chat, root, "Pizza")
    post(team, "bob", "also unseen")
    chat.counts(_7b=2)


@pytest.mark.long
def test_search_results_pins_mentions_quotes_and_notifications_open_the_thread(team, chat):
    root = post(team, "bob", "Lunch?")
    reply = post(team, "mara", "Pizza, @ann", thread=root)
    team.request("bob", "POST", "/v1/activities?to=7b", {"object": {"content": "Yes", "inReplyTo": f"log.rooms/{reply}"}})
    tagged = {"content": "Only a tag", "tag": [{"type": "Mention", "name": "@ann"}]}
    team.request("bob", "POST", f"/v1/activities?to=7b&thread={root}", {"object": tagged})
    read_all(team)
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source=RECORD_NOTIFICATIONS)
    chat.visit("ann", "7b").shows("Lunch?", "Yes")
    chat.click("a.message-quote")
    is_in_thread(chat, root, "Pizza, @Ann Lee")
    chat.act("Pizza", "Pin")
    eventually(lambda: team.request("ann", "GET", "/v1/messages?to=7b&pinned=true")["messages"], "the pin")
    for title, show_list in {"Search results": lambda: chat.type(".chat-header [type=search]", "Pizza\n"),
                             "Pinned messages": lambda: chat.choose("Pinned messages"),
                             "Mentions": lambda: chat.click(".sidebar-mentions")}.items():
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
    post(team, "bob", *"def", thread=root)
    delete(team, last.pop())
    team.proxy.cut_streams()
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
    post(team, "mara", "d", thread=root, in_room=True)
    chat.counts(_7b=1)
    chat.run("release()")
    has_replies(chat, 2)


@pytest.mark.long
def test_a_muted_user_reads_threads_and_the_public_stream_has_none(team, chat):
    root = post(team, "bob", "Lunch?")
    post(team, "mara", "Pizza", thread=root)
    team.ask("PUT", f"/v1/groups/{team.groups['7b']}/members/{team['ann'].uuid}", {"muted": True})
    visit_link(chat, f"thread={root}", "public")
    assert not chat.run("return document.querySelector('.thread-panel') || location.hash.includes('thread')")
    chat.enter("7b")
    assert "Reply in thread" not in chat.actions("Lunch?")
    chat.click(".replies")
    thread_shows(chat, "Lunch?", "Pizza")
    chat.find(".thread-close:focus")


@pytest.mark.long
def test_a_phone_opens_its_keyboard_only_for_replying(team, chat):
    post(team, "mara", "Pizza", thread=post(team, "bob", "Lunch?"))
    chat.look(360, 640)
    chat.tell("Emulation.setTouchEmulationEnabled", enabled=True)
    chat.visit("ann", "7b").click(".replies")
    chat.find(".thread-close:focus")
    leave_thread(chat)
    chat.act("Lunch?", "'Reply in thread'")
    chat.find(f"{REPLY}:focus")


@pytest.mark.long
def test_the_draft_of_a_thread_stays_reachable_without_its_root_and_its_room(team, chat):
    root = post(team, "bob", "Lunch?")
    chat.visit("ann", "7b").act("Lunch?", "'Reply in thread'")
    chat.reads("No replies yet")
    chat.type(REPLY, "Soup")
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
    chat.wait("document.querySelector(a[0]).value === 'Soup'", REPLY)


@pytest.mark.long
def test_a_reply_mentions_a_bot_only_if_it_answers_that_bot(team, chat):
    def tags_after(text):
        reply(chat, text)
        eventually(lambda: newest(team)["activity"]["object"]["content"] == text, "the reply")
        return [tag["name"] for tag in newest(team)["activity"]["object"].get("tag", [])]
    team.ask("POST", "/v1/identities", {"login": "robot", "bot": True})
    secret = team.ask("POST", "/v1/webhooks", {"name": "in", "to": "7b", "as": "robot"})["url"].rpartition("/")[2]
    root = post(team, "bob", "Lunch?")
    with Http(team.server) as http:
        assert http.request("POST", f"/hooks/{secret}?thread={root}", {"text": "Which day?"}, check=False).status == 200
    visit_link(chat, f"thread={root}").receives("Which day?")
    assert tags_after("Monday") == ["@robot"]
    post(team, "mara", "Pizza", thread=root)
    chat.receives("Pizza")
    assert tags_after("Soup") == []
    with Http(team.server) as http:
        assert http.request("POST", f"/hooks/{secret}", {"text": "Disk full"}, check=False).status == 200
    post(team, "mara", "Again?", thread=newest(team)["id"])
    chat.act("Disk full", "'Reply in thread'")
    chat.receives("Again?")
    assert tags_after("Silence") == ["@robot"]


@pytest.mark.long
def test_a_deleted_root_remains_as_a_placeholder_until_its_last_reply_is_deleted(team, chat):
    root = post(team, "bob", "Lunch?")
    only = post(team, "mara", "Pizza", thread=root)
    chat.visit("ann", "7b")
    delete(team, root)
    chat.shows("This message was deleted.")
    chat.reload()
    chat.click(".deleted .replies")
    thread_shows(chat, "Pizza")
    delete(team, only)
    chat.shows()


@pytest.mark.long
def test_a_long_thread_opens_at_its_first_unread_reply_and_reads_only_what_was_seen(team, chat):
    root = post(team, "ann", "Log")
    chat.visit("ann", "10a")
    quiet = post(team, "bob", "Tea?")
    post(team, "mara", *numbered("reply", 450), thread=root)
    has_badge(chat, 1)
    chat.counts(_7b=1)
    chat.enter("7b")
    chat.click(".replies")
    has(chat, ".thread-panel .new + .message .message-text", "reply 0")
    chat.click(".thread-panel .jump")
    chat.receives("reply 449")
    awaits_unread(team, 0, 100)
    chat.click(".thread-panel .unread-above button + button")
    awaits_unread(team, 0, 0)
    # The page has dropped some of its live replies, which leaves no hole in another thread.
    chat.act("Tea?", "'Reply in thread'")
    thread_shows(chat, "Tea?")
    has(chat, ".thread-panel .timeline-edge", "", "")
    post(team, "mara", "Gladly", thread=quiet)
    thread_shows(chat, "Tea?", "Gladly")


@pytest.mark.long
def test_replies_cause_no_request_and_deletions_only_after_a_random_delay(team, chat):
    own, root = post(team, "ann", "Tea?"), post(team, "bob", "Lunch?")
    counted = [post(team, "mara", text, thread=root) for text in "abc"]
    open_at_end(chat)
    post(team, "mara", "Green", thread=own)
    has_badge(chat, 1)
    chat.run(RECORD_HISTORY)
    post(team, "mara", "Black", thread=own)
    delete(team, post(team, "mara", "live", thread=root))
    for message in counted[1:]:
        delete(team, message)
    has(chat, ".new-replies", "2 new")
    assert requests_until(chat, "deleted") == 0
    chat.run("endDelays()")
    assert requests_until(chat, "waited") == 1
    has(chat, ".replies b", "2 replies", "1 reply")


@pytest.mark.long
def test_a_reply_in_the_room_requests_its_distant_root_only_after_a_random_delay(team, chat):
    root = post(team, "bob", "Tea?")
    post(team, "bob", *numbered("line", 70))
    open_at_end(chat)
    chat.run(RECORD_HISTORY)
    post(team, "mara", "Gladly", thread=root, in_room=True)
    assert requests_until(chat, "replied") == 0
    chat.run("endDelays()")
    chat.reads("In thread: Tea?")


@pytest.mark.long
def test_a_private_site_lists_the_public_stream_only_if_it_has_messages(team, chat):
    chat.visit("ann", "7b").lists("Public stream", False)
    team.post("bob", "public", "Hello")
    chat.lists("Public stream")


@pytest.mark.long
def test_the_link_of_an_e_mail_opens_the_unread_direct_conversation(team, chat):
    post(team, "bob", "Hello", room="ann")
    chat.visit("ann", "7b").run("location.hash = 'stream?unread=direct'")
    chat.is_in("Bob Stone")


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
        chat.reach(".message:focus-within [title='More actions']")
        chat.keys("Enter")
        chat.reach(".menu:popover-open [aria-keyshortcuts=Delete]", "Down")
        chat.keys("Enter")
        chat.find("dialog[open]")
        chat.reach(f"dialog button{answer}")
        chat.keys("Enter")
        chat.find(focused)
    chat.shows("Lunch?")


@pytest.mark.long
def test_the_dialog_that_deletes_a_root_says_that_its_replies_remain(team, chat):
    post(team, "mara", "Pizza", thread=post(team, "ann", "Lunch?"))
    chat.visit("ann", "7b").act("Lunch?", "Delete")
    chat.reads("Its replies remain")
