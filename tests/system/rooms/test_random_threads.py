"""Threads amid random edits, deletions, expiry, blocking, late joiners and reconnects, as a client of the API sees them."""

from collections import Counter

import pytest
from herald_harness.chat_page import Team
from herald_harness.dice import new_dice
from herald_harness.http import basic
from herald_harness.thread_story import DIRECT, GROUP, ThreadStory, entry
from herald_harness.websocket import WebSocket

READERS = [("ann", GROUP), ("mara", GROUP), ("ann", DIRECT)]


class Page:
    """Loads a folded timeline and applies the events to it. It loads again only where the manual tells clients to."""

    def __init__(self, story, login, room):
        self.story, self.login, self.room = story, login, room
        self.socket, self.cursor = None, ""
        self.connect()
        self.open()

    def connect(self):
        team = self.story.team
        self.socket = WebSocket(team.server, "?rooms=all" + (self.cursor and f"&since={self.cursor}"),
                                Authorization=basic(team[self.login].user)).begun()
        self.cursor = self.socket.cursor

    def close(self):
        if self.socket:
            self.socket.close()
        self.socket = None

    def open(self):
        self.fold = self.story.marker(self.login, self.room)["read"]
        self.load()

    def load(self):
        self.entries = self.story.fetch(self.login, self.room, f"fold={self.fold}")
        self.joined_after = self.story.joined_after[self.login]
        self.loaded_until = max((one.id for one in self.story.messages), default=0)
        self.is_stale = False

    def catch_up(self, last):
        """Applies the events up to the message `last` in another room. Returns whether the events alone were enough."""
        if not self.socket:
            self.connect()
        while True:
            event = self.socket.line()
            self.cursor = event.get("cursor", self.cursor)
            if event.get("id") == last:
                break
            self.is_stale |= event.get("missed") == "rooms"
            if event.keys() & {"id", "message"} and event.get("to", DIRECT) == self.room:
                self.apply(event)
        if self.is_stale or self.joined_after != self.story.joined_after[self.login]:
            self.load()
            return False
        return True

    def apply(self, event):
        id, root = event.get("message") or event["id"], self.entries.get(event.get("thread"))
        if "edited" in event:
            self.entries.get(id, {}).update(entry(event))
        elif "gone" in event:
            shown = self.entries.pop(id, None)
            self.is_stale |= "replies" in (shown or {})
            # A replay has the notice, but not the reply, if the reply came and went while the page was offline.
            if root and (shown or id <= self.loaded_until):
                root["replies"]["count"] -= 1
        else:
            self.entries[id] = entry(event)
            if root:
                root.setdefault("replies", {"count": 0})["count"] += 1


def with_counts(entries):
    """Leaves out `last`, which a page cannot know after the deletion of a folded reply."""
    return {id: one | {"replies": one.get("replies", {"count": 0})["count"]} for id, one in entries.items()}


def check_history(story, page):
    """Pages through the timeline and its threads, which together must have every readable message and no other."""
    reader, paging = (page.login, page.room), (story.dice.choice(("before", "after")), story.dice.choice((3, 7, 50)))
    fresh = story.fetch(*reader, f"fold={page.fold}", *paging)
    assert fresh == story.expected(*reader, fold=page.fold)
    assert with_counts(page.entries) == with_counts(fresh)
    reached = dict(fresh)
    for root in sorted({one.get("thread", id) for id, one in fresh.items() if one.keys() & {"thread", "replies"}}):
        thread = story.fetch(*reader, f"thread={root}", *paging)
        assert thread == story.expected(*reader, thread=root)
        reached |= thread
    assert reached == story.expected(*reader)
    return Counter(folded=len(reached) - len(fresh),
                   without_root=sum("thread" in one and id <= page.fold for id, one in fresh.items()))


def read_to_the_end(story, page):
    reader = page.login, page.room
    marker = story.marker(*reader)
    unread = {one.id for one in story.readable(*reader) if one.id > marker["read"] and one.author != page.login}
    assert marker["unread"] == len(unread) and unread <= page.entries.keys()
    if unread:
        story.team.request(page.login, "PUT", f"/v1/read?{story.query(*reader)}", {"id": max(page.entries)})
    assert story.marker(*reader)["unread"] == 0


@pytest.mark.parametrize("seed, days", [(1, 4), *(pytest.param(seed, 8, marks=pytest.mark.long) for seed in range(2, 6))])
def test_messages_stay_reachable_counts_clear_and_events_agree_with_history(start, seed, days):
    pages, seen = [], Counter()
    story = ThreadStory(Team.restartable(start), new_dice(seed), lambda: [page.close() for page in pages])
    pages += [start.keep(Page(story, *reader)) for reader in READERS]
    for _ in range(days):
        for step in story.round():
            if step != "expire" and story.dice.random() < 0.8:
                continue
            last = story.team.post("root", "General", "All earlier events have arrived.")["id"]
            for page in pages:
                seen["from_events"] += page.catch_up(last)
                seen += check_history(story, page)
        for page in pages:
            read_to_the_end(story, page)
            page.open()
    assert seen["from_events"] and seen["folded"] and seen["without_root"] and story.outcomes["POST", 404], (seen, story.outcomes)
