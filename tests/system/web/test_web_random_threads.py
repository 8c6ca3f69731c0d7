"""Threads amid random replies, mentions, following, edits, deletions, expiry, blocking, leaving and reconnects, in Chromium.

ann's page stays open and applies events. Her second browser loads the page afresh, and a third device uses the API."""

from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.chat_page import RECORD_NOTIFICATIONS, Chat, Team
from herald_harness.dice import new_dice
from herald_harness.follow_story import FollowStory
from herald_harness.thread_story import DIRECT, GROUP
from herald_harness.unreliable_proxy import UnreliableProxy
from herald_harness.user_room_page import driver

__all__ = ["driver"]
pytestmark = pytest.mark.long

# The window is so high that everything is on the screen.
HEIGHT = 2400
# A list of threads that has stayed open keeps the places of the threads that were unread, so their order is left out.
SCREEN = """const texts = (selector) => Array.from(document.querySelectorAll(selector), (one) => one.textContent);
    return [".sidebar-threads", ".sidebar .count", ".message-text, .replies"].map(texts)
        .concat([texts(".thread-list li").sort()]);"""
ROWS = """return Array.from(document.querySelectorAll(`${arguments[0]} [data-key]`), (row) => [
    +row.dataset.key.split('/')[1], /text \\d+/.exec(row.querySelector('.message-text').textContent)?.[0] ?? null,
    +(row.querySelector('.replies')?.dataset.count ?? 0)])"""


def agree(found, expected):
    eventually(lambda: found() == expected(), lambda: f"\n{expected()}\ninstead of\n{found()}")


def bare(text):
    return text.partition(" @")[0]


def followed(story):
    return story.team.request("ann", "GET", "/v1/threads")["threads"]


def agrees_with_server(window, story):
    """This is cheap enough to follow single steps, before a reload of the list can hide a mishandled event."""
    gone = {bare(one.text) for one in story.messages if one.is_gone}
    agree(lambda: window.run("return parseInt(document.querySelector('.sidebar-threads .badge')?.innerText)"),
          lambda: sum(one["unread"] > 0 for one in followed(story)) or None)
    agree(lambda: gone & set(window.run(r"return document.body.innerText.match(/text \d+/g) ?? []")), set)


def use_third_device(story):
    room = story.dice.choice((GROUP, DIRECT))
    if not (replies := [one for one in story.readable("ann", room) if one.thread]):
        return
    reply, query = story.dice.choice(replies[-3:]), story.query("ann", room)
    thread = f"/v1/threads?{query}&thread={reply.thread}"
    path, body = story.dice.choice([(thread, {"following": True}), (thread, {"following": False}), (thread, {"read": reply.id}),
                                    (f"/v1/read?{query}", {"id": reply.id})])
    print("ann", path, body)
    story.team.request("ann", "PUT", path, body)


def shows_thread(chat, story, root):
    """Waits until the panel has exactly the readable messages of a thread, and returns their IDs."""
    entries = story.expected("ann", GROUP, thread=root) | story.expected("ann", DIRECT, thread=root)
    agree(lambda: chat.run(ROWS, ".thread-panel"), lambda: [[id, bare(one["text"]), 0] for id, one in entries.items()])
    eventually(lambda: not any(one["unread"] for one in followed(story) if one["thread"] == root), "the thread is read")
    chat.click(".thread-close")
    chat.wait("!document.querySelector('.thread-panel')")
    return set(entries)


def show(chat, query):
    chat.run("location.hash = arguments[0]", f"stream?{query}")
    chat.wait("document.querySelector('.sidebar [aria-current]').hash.includes(a[0])", query)


def read_everything(chat, story):
    """Opens what Threads lists, then the other threads of both rooms, and searches for the replies that are left."""
    reached = set()
    show(chat, "threads")
    for entry in followed(story):
        chat.click(f"[data-thread='{entry['thread']}']")
        reached |= shows_thread(chat, story, entry["thread"])
    chat.wait("!document.querySelector('.sidebar-threads .badge, .new-replies')")
    for room, name in (GROUP, GROUP), (DIRECT, "bob"):
        show(chat, story.team.key(name))
        entries = story.expected("ann", room)
        agree(lambda: [row for row in chat.run(ROWS, ".chat-main") if row[1]],
              lambda: [[id, bare(one["text"]), one.get("replies", {"count": 0})["count"]]
                       for id, one in entries.items() if "thread" not in one or id in story.in_room])
        for id, one in entries.items():
            if id in reached or id in story.in_room or "thread" not in one:
                continue
            if one["thread"] in [row[0] for row in chat.run(ROWS, ".chat-main")]:
                # The toolbar of the focused message can cover this button.
                chat.run("document.querySelector(arguments[0]).click()", f"[data-key$='/{one['thread']}'] .replies")
                reached |= shows_thread(chat, story, one["thread"])
            else:
                chat.run("document.querySelector('.chat [type=search]').value = ''")  # A narrow window keeps the last search.
                chat.type(".chat [type=search]", f'"{bare(one["text"])}"\n')
                chat.click(f".search-results a[href$='{id}']")
                reached |= shows_thread(chat, story, one["thread"])
                chat.click("[title='Close search results']")
        chat.wait("!document.querySelector('.sidebar [aria-current] .count')")
    chat.wait("!document.querySelector('.sidebar .badge') && !document.title.startsWith('(')")


@pytest.mark.parametrize("seed, place, width", [(1, GROUP, 1440), (2, "threads", 360), (3, "bob", 1024)])
def test_a_page_that_applied_events_agrees_with_a_fresh_one_and_reaches_every_message(start, driver, seed, place, width):
    team = Team.restartable(start)
    with (closing(UnreliableProxy(team.server.http_port)) as proxy, closing(driver.open("about:blank")) as first,
          closing(driver.open("about:blank")) as second):
        query = place if place == "threads" else team.key(place)
        address = f"{team.address}#stream?{query}"
        Chat(second, team).visit("ann", "10a", keep=True).go("about:blank")
        team.address = proxy.address + "/"
        story = FollowStory(team, new_dice(seed), proxy.cut_streams)
        list(story.round())
        for window in first, second:
            window.look(width, HEIGHT)
        first.tell("Page.addScriptToEvaluateOnNewDocument", source=RECORD_NOTIFICATIONS)
        chat, unreadable = Chat(first, team).visit("ann", "10a", keep=True), set()
        for day in range(3):
            show(chat, query)
            if day == 1:
                team.take_out("ann", GROUP)
                for message in story.readable("bob", GROUP)[-3:]:
                    story.publish("bob", GROUP, message)
                    unreadable.add(bare(story.messages[-1].text))
                team.put("ann", GROUP)
                story.joined_after["ann"] = story.messages[-1].id
            for number, step in enumerate(story.round()):
                if story.dice.random() < 0.2:
                    use_third_device(story)
                    agrees_with_server(first, story)
                elif step.startswith("delete"):
                    agrees_with_server(first, story)
                if step == "expire" or number % 12 == 11:
                    second.go(address)
                    agrees_with_server(second, story)
                    agree(lambda: first.run(SCREEN), lambda: second.run(SCREEN))
                    second.go("about:blank")
            read_everything(chat, story)
        notified = set(map(bare, chat.run("return notified.map(({ body }) => body)")))
        assert notified and not notified & unreadable
        assert not [line for line in first.log() + second.log() if "Uncaught" in line]
