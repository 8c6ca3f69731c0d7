"""Marking rooms, direct conversations and threads as unread, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.habits_page import chat, has_mark, mark, post_read, save
from herald_harness.user_room_page import driver, team

__all__ = ["chat", "driver", "team"]


def test_a_mark_survives_a_reload_and_navigating_to_its_room_shows_and_clears_it(team, chat):
    ids = post_read(team, "7b", "one", "two", "three")
    chat.visit("ann", "7b").act("two", "Mark as unread")
    has_mark(team, "7b", ids[1])
    chat.counts(_7b=2)
    chat.reload()
    chat.is_new_from("two")
    chat.enter("10a")
    chat.counts(_7b=2)
    chat.enter("7b")
    chat.is_new_from("two")
    chat.counts()
    has_mark(team, "7b", None)


def keeps_mark(team, chat, message, thread=0):
    """Checks the mark after a later change has reached the server, because the page sends such changes in order."""
    chat.choose_in_sidebar("10a", "Mark as unread")
    has_mark(team, "10a", team.request("ann", "GET", "/v1/read?to=10a")["rooms"][0]["last"])
    has_mark(team, "7b", message, thread)


@pytest.mark.parametrize("way", ["saved", *(pytest.param(way, marks=pytest.mark.long) for way in ("thread", "post", "unread"))])
def test_a_mark_lasts_until_its_message_has_been_shown(team, chat, way):
    post_read(team, "10a", "elsewhere")
    root = post_read(team, "7b", "root")[0] if way == "thread" else 0
    ids = [team.post("bob", "7b", f"text {n}\n.\n.", thread=root)["id"] for n in range(40)]
    if way not in ("unread", "thread"):
        team.request("ann", "PUT", "/v1/read?to=7b", {"id": ids[-1]})
    marked = 30 if way == "unread" else 10
    save(team, ids[38])
    mark(team, "7b", ids[marked], root)
    chat.visit("ann", "General")
    if way == "unread":
        chat.enter("7b")
        chat.find(".separator.new")
    else:
        chat.click(".sidebar-saved")
        chat.click(".search-results a")
        chat.find(".highlighted")
    if way == "post":
        chat.send("mine")
        chat.receives("mine")
    keeps_mark(team, chat, ids[marked], root)
    # Without the event, a render could return to the end before the page learns of the scrolling.
    chat.run("""const row = document.querySelector(arguments[0]);
        row.scrollIntoView({ block: 'center' });
        row.closest('.timeline-scroller').dispatchEvent(new Event('scroll'));""", f"[data-key$='/{ids[marked]}']")
    has_mark(team, "7b", None, root)


@pytest.mark.long
@pytest.mark.parametrize("later", [[], ["three"]])
def test_the_actions_of_the_first_new_message_leave_its_label_visible(team, chat, later):
    mark(team, "7b", post_read(team, "7b", "one", "two", *later)[1])
    chat.visit("ann", "7b").is_new_from("two")
    for width in 360, 800, 1440:
        chat.look(width, 640)
        chat.run("document.querySelector('.new + .message').focus()")
        chat.wait("""((label, bar, view) => bar.height && bar.bottom <= view.bottom &&
            (bar.top >= label.bottom || bar.left >= label.right))(
            ...['.new span', '.new + .message .message-actions', '.timeline']
                .map((one) => document.querySelector(one).getBoundingClientRect()))""")


@pytest.mark.long
def test_a_mark_is_cleared_by_the_button_esc_and_the_rooms_entry(team, chat):
    ids = post_read(team, "7b", *(f"text {n}" for n in range(120)))
    chat.visit("ann", "7b")
    for clear in (lambda: chat.press("Mark as read"), lambda: chat.keys("Escape"),
                  lambda: chat.choose_in_sidebar("7b", "Mark as read"), lambda: chat.enter("7b")):
        mark(team, "7b", ids[30])
        chat.counts(_7b=90)
        chat.wait("document.title.startsWith('(90)')")
        chat.reads("Unread messages")
        clear()
        chat.counts()
        has_mark(team, "7b", None)
    chat.is_new_from("text 30")
    mark(team, "7b", ids[30])
    chat.counts(_7b=90)
    chat.keys("Control+k", "7b")
    chat.find(".finder [role=option]")
    chat.keys("Enter")
    has_mark(team, "7b", None)


@pytest.mark.long
def test_reading_focus_reconnects_and_threads_keep_a_mark_whose_count_follows_the_messages(team, chat):
    post_read(team, "7b", "root")
    own = team.post("ann", "7b", "mine")["id"]
    chat.visit("ann", "7b").shows("root", "mine")
    chat.wait("document.querySelector('.sidebar li > button:not([hidden])')")
    chat.alt_click_message("mine")
    chat.is_new_from("mine")
    has_mark(team, "7b", own)
    later = [team.post("bob", "7b", text)["id"] for text in ("a", "b")]
    chat.counts(_7b=2)
    chat.hide()
    chat.hide(False)
    with chat.disconnected():
        team.post("bob", "7b", "c")
    chat.counts(_7b=3)
    chat.act("root", "Reply in thread")
    chat.click(".thread-close")
    chat.wait("!document.querySelector('.thread-panel')")
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{later[0]}")
    chat.counts(_7b=2)
    has_mark(team, "7b", own)
    team.request("ann", "DELETE", f"/v1/activities/log.rooms/{own}")
    chat.counts()


@pytest.mark.long
def test_the_sidebar_marks_the_newest_message_that_exists(team, chat):
    ids, direct = post_read(team, "10a", "old", "new", "gone"), post_read(team, "bob", "hello")
    chat.visit("ann", "7b")
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{ids[2]}")
    chat.choose_in_sidebar("10a", "Mark as unread")
    chat.alt_click(chat.entry("bob"))
    chat.counts(_10a=1, Bob_Stone=1)
    has_mark(team, "10a", ids[1])
    has_mark(team, "bob", direct[0])
    chat.is_in("7b")
    chat.keys("Alt+Shift+Down")
    chat.is_new_from("new")
    chat.counts(Bob_Stone=1)
    # A click that the page leaves to the browser downloads the link's target.
    chat.run("addEventListener('click', (event) => { window.downloads = !event.defaultPrevented; event.preventDefault() })")
    chat.alt_click(".sidebar a[href*=threads]")
    chat.wait("window.downloads === false")


@pytest.mark.long
def test_a_quiet_room_shows_the_larger_count_while_it_is_marked_and_readable(team, chat):
    team.ask("PUT", "/v1/notify?to=10a", {"default": "none"})
    ids = [team.post("bob", "10a", text)["id"] for text in ("one", "two", "three")]
    chat.visit("ann", "7b").reads("Quiet rooms")
    chat.lists("10a", False)
    mark(team, "10a", ids[2])
    chat.counts(_10a=3)
    team.take_out("ann", "10a")
    chat.lists("10a", False)
    chat.wait("!document.title.startsWith('(')")


@pytest.mark.long
def test_a_marked_reply_makes_its_thread_unread_until_the_user_opens_it_again(team, chat):
    root, = post_read(team, "7b", "root")
    ids = [team.post("bob", "7b", text, thread=root)["id"] for text in ("first", "second", "third")]
    chat.visit("ann", "7b").click(".replies")
    chat.act("second", "Mark as unread")
    has_mark(team, "7b", ids[1], root)
    chat.reload()
    chat.is_new_from("second", ".thread-panel")
    chat.keys("Escape")
    chat.wait("!document.querySelector('.thread-panel')")
    team.post("bob", "7b", "fourth", thread=root)
    chat.reads("3 new")
    chat.counts()
    chat.counts_threads(1)
    chat.click(".sidebar-threads")
    chat.click(".thread-list .unread")
    chat.is_new_from("second", ".thread-panel")
    chat.counts_threads(0)
    has_mark(team, "7b", None, root)
    for clear in lambda: chat.press("Mark all as read"), lambda: chat.click(".thread-follow"):
        mark(team, "7b", ids[0], root)
        chat.counts_threads(1)
        clear()
        chat.counts_threads(0)
    team.request("ann", "PUT", f"/v1/threads?to=7b&thread={root}", {"following": True})
    has_mark(team, "7b", None, root)


@pytest.mark.long
def test_marks_from_a_time_without_a_connection_appear_and_lead_to_their_threads(team, chat):
    (root,), (lonely,) = post_read(team, "bob", "root"), post_read(team, "10a", "no replies")
    reply = team.post("ann", "bob", "reply", thread=root)["id"]
    chat.visit("ann", "7b")
    team.await_subscriptions(1)
    with chat.disconnected():
        mark(team, "bob", reply, root)
        mark(team, "10a", lonely)
    chat.counts(_10a=1, Bob_Stone=1)
    chat.counts_threads(1)
    chat.click(chat.entry("bob"))
    chat.is_new_from("reply", ".thread-panel")
    chat.counts_threads(0)
    chat.counts(_10a=1)


@pytest.mark.long
def test_a_root_marks_its_thread_only_if_it_has_replies(team, chat):
    root, = post_read(team, "7b", "root")
    chat.visit("ann", "7b").act("root", "Reply in thread")
    chat.look(360)
    chat.reads("No replies yet")
    chat.alt_click(".thread-panel .message-text")
    has_mark(team, "7b", root)
    team.post("bob", "7b", "reply", thread=root)
    chat.reads("1 reply")
    chat.alt_click(".thread-panel .message-text")
    has_mark(team, "7b", root, root)
    chat.is_new_from("root", ".thread-panel")
    chat.wait("document.querySelector('.thread-panel .unread-above').innerText === 'Mark as read'")
    chat.check_screen("mark-thread")


@pytest.mark.long
def test_a_refused_mark_is_reported_and_undone(team, chat):
    post_read(team, "7b", "one")
    chat.visit("ann", "7b").run("""const real = fetch; window.fetch = (url, how) =>
        real(url, `${how.body}`.includes("unread") ? { ...how, body: '{"unread":1}' } : how);""")
    chat.act("one", "Mark as unread")
    chat.reads("Not saved")
    chat.counts()


@pytest.mark.long
def test_the_keyboard_reaches_both_menus_and_the_screens_are_accessible(team, chat):
    ids = post_read(team, "7b", "one", "two")
    team.post("bob", "10a", "Hello @ann")
    chat.visit("ann", "7b").find("textarea")
    chat.run("document.querySelector('.sidebar [aria-current]').focus()")
    chat.wait("document.querySelector('[aria-current] + button:not([hidden])')")
    chat.keys("Tab", "Enter", "Down")
    chat.check_screen("mark-sidebar-menu", [(1440, 900)])
    chat.keys("Enter")
    has_mark(team, "7b", ids[1])
    chat.run("document.querySelector('.message').focus()")
    chat.reach(".message-actions [popovertarget]")
    chat.keys("Enter")
    chat.check_screen("mark-message-menu")
    chat.reach(".menu:popover-open button:nth-child(4)", "Down")
    chat.keys("Enter")
    chat.is_new_from("one")
    chat.check_screen("mark-timeline")
    chat.look(360, 640)
    chat.click(".chat-menu")
    chat.choose_in_sidebar("10a", "Mark as read")
    chat.counts(_7b=2)
    chat.click(f"{chat.entry('10a')} + button")
    chat.check_screen("mark-drawer", [(360, 640)])


@pytest.mark.long
def test_posting_keeps_a_mark_that_has_not_been_shown(team, chat):
    ids = [team.post("bob", "7b", f"text {n}")["id"] for n in range(40)]
    mark(team, "7b", ids[30])
    chat.look(1440, 500)
    chat.visit("ann", "7b").is_new_from("text 0")
    chat.send("mine")
    # Changes are sent in their order.
    chat.act("text 0", "Save for later")
    eventually(lambda: team.request("ann", "GET", "/v1/messages?saved=true")["messages"], "the saved message")
    has_mark(team, "7b", ids[30])
