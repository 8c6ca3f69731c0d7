"""The list of mentions, and searches that name a user, in Chromium."""

import pytest
from herald_harness.search_page import TEXTS, lists, search
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

UNREAD = "document.querySelectorAll('.search-results .badge:not([hidden])').length"


def test_mentions_and_replies_from_all_rooms_are_listed_and_stay_current(team, chat):
    team.post("bob", "10a", "Agenda for @ann", "Not for her")
    chat.visit("ann", "7b").click(".sidebar-mentions")
    lists(chat, "Agenda for @Ann Lee")
    chat.wait(f"{UNREAD} === 1")
    reply = {"type": "Note", "content": "Yes", "tag": [{"type": "Mention", "name": "@ann"}]}
    path = "/v1/activities/log.rooms/{id}".format(**team.request("mara", "POST", "/v1/activities?to=@general", reply))
    lists(chat, "Yes", "Agenda for @Ann Lee")
    team.request("mara", "PUT", path, reply | {"content": "No"})
    lists(chat, "No", "Agenda for @Ann Lee")
    team.request("mara", "DELETE", path)
    lists(chat, "Agenda for @Ann Lee")
    chat.click(".search-results a")
    chat.receives("Not for her")
    chat.wait(f"{UNREAD} === 0")
    team.post("mara", "10a", "Another agenda")
    assert search(chat, "from:@bob agenda") == ["Agenda for @Ann Lee"]


@pytest.mark.long
def test_the_sidebar_counts_unread_mentions(team, chat):
    count = "document.querySelector('.sidebar-mentions .badge:not([hidden])')?.textContent"
    team.post("bob", "10a", "Agenda for @ann", "Not for her")
    chat.visit("ann", "7b").wait(f"{count} === '1 unread'")
    team.post("bob", "General", "@channel Hello")
    chat.wait(f"{count} === '2 unread'")
    chat.enter("10a")
    chat.wait(f"{count} === '1 unread'")
    chat.enter("General")
    chat.wait(f"{count} === undefined")


@pytest.mark.long
def test_the_mentions_show_names_that_are_learned_later_and_highlight_a_mention_of_everyone(team, chat):
    team.import_users("login,name\nzoe,Zoë Müller\n")
    team.post("bob", "10a", "@channel Welcome @zoe")
    chat.visit("ann", "7b").click(".sidebar-mentions")
    lists(chat, "@channel Welcome @Zoë Müller")
    assert chat.run("return document.querySelector('.search-text mark').textContent") == "@channel"
    chat.reach(".search-results a")
    team.change("bob", name="Robert Stone")
    chat.wait("document.querySelector('.search-results a:focus b').textContent.includes('Robert Stone')")


@pytest.mark.long
def test_a_search_understands_the_names_of_authors_and_of_mentioned_users(team, chat):
    team.change("mara", name="Daniel Weber")
    team.request("root", "PATCH", f"/v1/identities/{team['root'].uuid}", {"name": "Daniel <b>Roth</b>"})
    for login in "ann", "bob", "mara", "root":
        team.post(login, "7b", f"agenda {len(login)}{login[0]}")
    team.post("mara", "10a", "Thanks @bob", "From: office")
    team.change("mara", disabled=True)
    chat.visit("ann", "General")
    for text in ("from:@mara agenda", "agenda FROM:mara", "from:weber agenda", 'from:"Daniel W" agenda',
                 "from:@Daniel Weber agenda"):
        assert search(chat, text) == ["agenda 4m"], text
    assert search(chat, "from:me") == ["agenda 3a"]
    assert search(chat, "from:Bob Stone") == ["agenda 3b"]
    assert search(chat, "From: office") == ["From: office"]
    assert "No user has the name" in search(chat, "from:nobody agenda")
    assert "only one" in search(chat, "from:ann from:bob")

    assert "Several users" in search(chat, "from:Daniel agenda")
    chat.check_screen("search-authors")
    chat.press("From Daniel <b>Roth</b> (@root)")
    lists(chat, "agenda 4r")
    advice = search(chat, "Daniel agenda")
    assert "No messages match" in advice and "from:name" in advice
    chat.check_screen("search-advice")
    chat.reach(".search-others button")
    chat.keys("Enter")
    lists(chat, "agenda 4m")
    chat.wait("document.activeElement.matches('.search-results a')")
    search(chat, "Bob Stone")
    chat.press("Mentions of Bob Stone (@bob)")
    lists(chat, "Thanks @Bob Stone")
    assert chat.run("return document.querySelector('.search-text mark').textContent") == "@Bob Stone"


@pytest.mark.long
def test_the_mentions_work_by_keyboard_and_on_a_phone(team, chat):
    chat.visit("ann", "7b").reach(".sidebar-mentions", "Shift+Tab")
    chat.keys("Enter")
    chat.reads("Messages that mention or quote you appear here.")
    team.request("ann", "PUT", f"/v1/blocks/{team['mara'].uuid}")
    team.post("mara", "10a", "Blocked @ann")
    team.post("bob", "General", *(f"@all number {number}" for number in range(24)), "Can you bring the keys, @ann?")
    chat.reads("bring the keys")
    assert "Blocked" not in chat.text() and "appear here" not in chat.text()
    chat.check_screen("mentions")
    chat.keys("Escape")
    chat.wait("document.activeElement.matches('.sidebar-mentions')")

    chat.look(360)
    chat.click(".chat-menu")
    chat.click(".sidebar-mentions")
    chat.press("Show more results")
    chat.wait(f"{TEXTS}.length === 25")
    chat.keys("Enter")
    chat.receives("@all number 4")
    chat.run("history.back()")
    chat.wait("document.activeElement.matches('.search-results a')")
    chat.keys("Escape")
    chat.wait("document.activeElement.matches('.chat-menu')")


def entry_has(chat, room, *badges):
    chat.wait("Array.from(document.querySelectorAll(a[0]), (one) => one.textContent).join() === a[1]",
              f".sidebar a[href*='{chat.team.key(room)}'] .badge", ",".join(badges))


def mention_count_is(chat, count):
    chat.wait("(parseInt(document.querySelector('.sidebar-mentions .badge')?.textContent) || 0) === a[0]", count)


def thread_order_is(chat, *roots):
    chat.wait("Array.from(document.querySelectorAll('.thread-list a'), (one) => +one.dataset.thread).join() === a[0].join()",
              roots)


@pytest.mark.parametrize("level", ["none", pytest.param("mentions", marks=pytest.mark.long)])
def test_after_a_day_off_a_mention_and_a_direct_reply_are_one_click_away(team, chat, level):
    roots = [team.post("ann", "7b", f"Task {number}")["id"] for number in range(15)]
    budget = team.post("ann", "bob", "The budget")["id"]
    team.post("bob", "ann", "The client is waiting", thread=budget)
    team.post("bob", "7b", "They sent a new version", "@ann we need your signature", "Thanks", thread=roots[0])
    for root in roots[1:]:
        team.post("bob", "7b", "Done", thread=root)
    for room in "7b", "bob":
        notify = level if room == "7b" or level == "none" else "all"
        team.request("ann", "PUT", f"/v1/notify?{team.query(room)}", {"notify": notify})
    mention_count_is(chat.visit("ann", "10a"), 1)
    entry_has(chat, "7b", "@mentions you")
    entry_has(chat, "bob", "1 unread")
    for room, text in ("7b", "we need your signature"), ("bob", "The client is waiting"):
        chat.click(f".sidebar a[href*='{team.key(room)}']")
        chat.wait("document.querySelector('.thread-panel')?.innerText.includes(a[0])", text)
        entry_has(chat, room)
    mention_count_is(chat, 0)


@pytest.mark.parametrize("room, level, width", [
    ("7b", "mentions", 1440),
    *(pytest.param(*case, marks=pytest.mark.long) for case in [("7b", "none", 360), ("bob", "all", 1440), ("bob", "none", 360)])])
def test_the_badge_of_the_open_room_leads_to_each_thread_that_causes_it(team, chat, room, level, width):
    is_direct = room == "bob"  # Its badge counts every reply, and starts with the latest.
    roots = [team.post("ann", room, f"Task {number}")["id"] for number in range(2)]
    team.request("ann", "PUT", f"/v1/notify?{team.query(room)}", {"notify": level})
    for root in roots:
        team.post("bob", "ann" if is_direct else room, f"please sign {root}" + " @ann" * (not is_direct), thread=root)
    chat.look(width)
    chat.visit("ann", room)
    for root in roots[::-1] if is_direct else roots:
        entry = f".sidebar [aria-current][href$='thread={root}']"
        chat.wait("document.querySelector(a[0])", f"{entry} .badge")
        if width == 360:
            chat.click(".chat-menu")
        chat.click(entry)
        chat.wait("document.querySelector('.thread-panel')?.innerText.includes(a[0])", f"please sign {root}")
        chat.wait("!document.querySelector(a[0])", entry)
        chat.click(".thread-close")
        chat.wait("!document.querySelector('.thread-panel')")
    entry_has(chat, room)


@pytest.mark.long
def test_a_root_shows_that_an_unread_reply_mentions_the_user(team, chat):
    def marked(*roots):
        chat.wait("""Array.from(document.querySelectorAll('.message:has(.replies .badge)'), (one) => one.dataset.key)
            .join() === a[0]""", ",".join(f"log.rooms/{root}" for root in roots))
    named, plain = (team.post("ann", "7b", text)["id"] for text in ("Summer party", "Lunch?"))
    team.post("bob", "7b", "They sent a new version", "@ann we need your signature", thread=named)
    soup = team.post("bob", "7b", "Soup", thread=plain)["id"]
    chat.visit("ann", "7b")
    marked(named)
    chat.check_screen("root-with-mention")
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{soup}", {"type": "Note", "content": "Soup, @ann?"})
    marked(named, plain)
    chat.click(".replies")
    marked(plain)


@pytest.mark.long
def test_a_mention_in_a_thread_follows_edits_deletions_and_other_devices(team, chat):
    root = team.post("bob", "7b", "Lunch?")["id"]
    team.post("bob", "7b", "@ann Pizza?", thread=root)
    mention_count_is(chat.visit("ann", "10a"), 1)
    second, third = (team.post("bob", "7b", text, thread=root)["id"] for text in ("@ann Or soup?", "Or salad?"))
    mention_count_is(chat, 2)
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{third}", {"content": "Or salad, @ann?"})
    mention_count_is(chat, 3)
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{second}")
    mention_count_is(chat, 2)
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{third}", {"content": "Or salad?"})
    mention_count_is(chat, 1)
    team.request("ann", "PUT", f"/v1/threads?to=7b&thread={root}", {"read": third})
    mention_count_is(chat, 0)
    team.post("bob", "7b", "@ann Hello?", thread=root)
    team.post("mara", "7b", "@ann Soup", thread=root)
    mention_count_is(chat, 2)
    team.request("ann", "PUT", f"/v1/blocks/{team['bob'].uuid}")
    mention_count_is(chat, 1)
    team.post("mara", "7b", "@ann Well?", thread=root, in_room=True)
    entry_has(chat, "7b", "@mentions you", "2 unread")
    mention_count_is(chat, 2)


@pytest.mark.long
def test_an_open_menu_outlasts_a_change_of_its_message(team, chat):
    root = team.post("ann", "7b", "Lunch?")["id"]
    chat.visit("ann", "7b").actions("Lunch?")
    chat.run("document.querySelector('.message').focus()")
    chat.click(".message-actions > [popovertarget]")
    team.post("bob", "7b", "Pizza", thread=root)
    team.post("bob", "7b", "Later")
    chat.shows("Lunch?", "Later")
    chat.keys("Down", "Delete")
    chat.find("dialog[open]")
    chat.keys("Escape")
    chat.reads("1 reply")


@pytest.mark.long
def test_back_closes_a_message_menu_on_a_phone(team, chat):
    team.post("ann", "7b", "Lunch?")
    chat.visit("ann", "10a").enter("7b")
    chat.look(360, 740)
    chat.actions("Lunch?")
    chat.run("document.querySelector('.message').focus()")
    chat.click(".message-actions > [popovertarget]")
    chat.wait("history.state?.extra")
    chat.run("history.back()")
    chat.wait("!history.state?.extra && !document.querySelector(':popover-open')")
    chat.shows("Lunch?")


@pytest.mark.long
def test_unread_threads_come_first_keep_their_place_and_are_reached_by_the_shortcut(team, chat):
    named, plain, *read = (team.post("ann", "7b", f"Task {number}")["id"] for number in range(4))
    team.post("bob", "7b", "They sent a new version", "@ann we need your signature by noon", thread=named)
    team.post("bob", "7b", "Done", thread=plain)
    for root in read:
        team.post("ann", "7b", "Done", thread=root)
    mention_count_is(chat.visit("ann", "10a"), 1)
    chat.keys("Alt+Shift+Down")
    order = plain, named, read[1], read[0]
    thread_order_is(chat, *order)
    chat.wait("/we need your signature.*mentions you/s.test(document.querySelector(a[0]).textContent)",
              f"[data-thread='{named}']")
    chat.check_screen("threads-with-mention", ((360, 740), (1440, 900)))
    chat.click(f"[data-thread='{named}']")
    chat.type(".thread-panel textarea", "Signed\n")
    chat.wait("document.querySelector(`[data-thread='${a[0]}']:not(.unread)`)?.innerText.includes('Signed')", named)
    thread_order_is(chat, *order)
    chat.enter("10a")
    chat.click(".sidebar-threads")
    thread_order_is(chat, plain, named, read[1], read[0])
    chat.press("Mark all as read")
    chat.enter("10a")
    chat.click(".sidebar-threads")
    thread_order_is(chat, named, read[1], read[0], plain)
