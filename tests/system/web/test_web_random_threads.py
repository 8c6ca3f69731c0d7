"""Threads amid random edits, deletions, expiry, blocking, late joiners and reconnects, on a page that stays open in Chromium."""

from contextlib import closing
from itertools import groupby

import pytest
from herald_harness import eventually
from herald_harness.chat_files import window
from herald_harness.chat_page import Chat, Team
from herald_harness.dice import new_dice
from herald_harness.thread_story import DIRECT, GROUP, ThreadStory
from herald_harness.unreliable_proxy import UnreliableProxy

__all__ = ["window"]
pytestmark = pytest.mark.long

SCROLLER = "Array.from(document.querySelectorAll('.timeline-scroller')).find((one) => one.offsetParent)"
# A reply that is part of a line has no text of its own.
SHOWN = f"""return Array.from({SCROLLER}?.querySelectorAll('.message[data-key], .thread-line') ?? []).flatMap((row) =>
    row.dataset.ids?.split(' ').map((id) => [+id, null, 0]) ?? [[
        +row.dataset.key.split('/')[1], /text \\d+/.exec(row.querySelector('.message-text').textContent)[0],
        +(row.querySelector('.replies')?.dataset.count ?? 0)]])"""
# Scrolls by half a screen after each painted frame, as a reader does.
SCROLL_DOWN = f"""const done = arguments[0], scroller = {SCROLLER}, frame = () => new Promise(requestAnimationFrame);
    (async () => {{
        scroller.scrollTop = 0;
        for (let before; before !== scroller.scrollTop; scroller.scrollTop += scroller.clientHeight / 2) {{
            await frame().then(frame).then(frame);
            before = scroller.scrollTop;
        }}
    }})().then(done);"""


def scroll_through(chat):
    chat.ask("POST", "/execute/async", {"script": SCROLL_DOWN, "args": []})


def shows(chat, story, entries, in_thread=False):
    """Waits until the page shows exactly these entries, with their current texts and numbers of replies."""
    def agrees():
        if seen and len(seen[-1]) < len(entries):  # Further pages load only near an end.
            chat.run(f"{SCROLLER}?.scrollTo(0, arguments[0])", len(seen) % 2 * 10**6)
        seen.append(chat.run(SHOWN))
        # The lines between two full messages can interleave.
        runs = [(is_line, [row[0] for row in rows]) for is_line, rows in groupby(seen[-1], lambda row: row[1] is None)]
        order = [id for is_line, ids in runs for id in (sorted(ids) if is_line else ids)]
        return order == sorted(entries) and all(is_right(*row) for row in seen[-1])

    def is_right(id, text, count):
        one = entries[id]
        latest = [other for other in sorted(entries) if other <= id and entries[other].get("thread") == one.get("thread")][-11:]
        addresses_ann = id in direct or any(entries[other]["text"].endswith(" @ann") for other in set(latest) - own)
        if not in_thread and one.get("thread") in entries and not addresses_ann:
            return text is None
        return text == one["text"].removesuffix(" @ann") and (in_thread or count == one.get("replies", {"count": 0})["count"])
    seen, own = [], {one.id for one in story.messages if one.author == "ann"}
    direct = {one.id for one in story.messages if one.room == DIRECT}
    eventually(agrees, lambda: f"the page shows\n{entries}\ninstead of\n{seen[-1]}")


def open_threads(chat, story, room, entries):
    """Opens every thread that the timeline offers, and returns the IDs of all messages whose text was displayed."""
    reached = {id for id, text, _ in chat.run(SHOWN) if text}
    roots = {id: f".message[data-key$='/{id}'] .replies" for id, one in entries.items() if "replies" in one}
    lines = {root: f".thread-line[data-thread='{root}']"
             for root in (entries[id]["thread"] for id in entries.keys() - reached)}
    for root, opener in sorted((lines | roots).items()):
        # "Jump to latest" floats above the lower edge.
        chat.wait("[document.querySelector(a[0]).scrollIntoView({ block: 'center' })]", opener)
        chat.click(opener)
        thread = story.expected("ann", room, thread=root)
        shows(chat, story, thread, in_thread=True)
        reached |= thread.keys()
        chat.click(".thread-back")
        shows(chat, story, entries)
    return reached


@pytest.mark.parametrize("seed, room, width", [(1, GROUP, 1440), (2, GROUP, 360), (3, DIRECT, 1440)])
def test_an_open_page_agrees_with_history_reaches_every_message_and_clears_its_counts(start, window, seed, room, width):
    team = Team.restartable(start)
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        story = ThreadStory(team, new_dice(seed), proxy.cut_streams, movers=("bob", "mara"))
        list(story.round())
        story.rejoin("ann")
        window.look(width, 640)
        chat, fold = Chat(window, team), story.marker("ann", room)["read"]
        chat.visit("ann", "bob" if room == DIRECT else room, keep=True)
        for _ in range(4):
            for step in story.round():
                if step == "expire" or story.dice.random() < 0.3:
                    fresh = story.fetch("ann", room, f"fold={fold}")
                    shows(chat, story, fresh)
            eventually(lambda: scroll_through(chat) or story.marker("ann", room)["unread"] == 0, "scrolling reads everything")
            chat.wait("!document.querySelector('.sidebar [aria-current] .count')")
            assert open_threads(chat, story, room, fresh) == story.expected("ann", room).keys()
            address = chat.ask("GET", "/url")
            chat.go("about:blank")
            # The page may not have saved its marker beyond ann's own messages yet.
            team.request("ann", "PUT", f"/v1/read?{story.query('ann', room)}", {"id": max(fresh)})
            fold = story.marker("ann", room)["read"]
            chat.go(address)
            chat.ready()
        window.go("about:blank")
    assert not [line for line in window.log() if "Uncaught" in line]
