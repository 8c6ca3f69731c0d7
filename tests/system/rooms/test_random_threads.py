"""Threads amid random edits, deletions, expiry, blocking, late joiners and reconnects, as a client of the API sees them."""

from collections import Counter
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness.chat_page import Team
from herald_harness.dice import new_dice
from herald_harness.follow_story import FollowStory
from herald_harness.http import basic
from herald_harness.thread_story import DIRECT, GROUP, USERS, ThreadStory, entry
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


# --- followed threads ---

def list_threads(story, login):
    return story.team.request(login, "GET", "/v1/threads")["threads"]


class Device:
    """Keeps the unread counts of a user's threads from events. It loads the list only where the manual tells clients to."""

    def __init__(self, story, login):
        self.story, self.login, self.socket, self.counts = story, login, None, {}

    def close(self):
        if self.socket:
            self.socket.close()
        self.socket = None

    def load(self):
        self.counts = {one["thread"]: one["unread"] for one in list_threads(self.story, self.login)}

    def catch_up(self, last):
        """Applies the events up to that of the thread `last`. Returns whether the events alone were enough."""
        team, is_stale = self.story.team, not self.socket
        while self.socket:
            event = self.socket.line()
            is_stale |= bool(event.keys() & {"read", "gone", "missed", "changed"})
            if isinstance(state := event.get("thread"), dict):
                if state["thread"] == last:
                    break
                self.counts[state["thread"]] = state["unread"]
        if not self.socket:
            self.socket = WebSocket(team.server, "?rooms=all&events=threads", Authorization=basic(team[self.login].user)).begun()
        if is_stale:
            self.load()
        return not is_stale


def check_devices(story, devices):
    last, seen = story.team.post("root", "General", "All earlier events have arrived.")["id"], Counter()
    for login in USERS:
        story.team.request(login, "PUT", f"/v1/threads?to=@general&thread={last}", {"following": False})
    for device in devices:
        from_events = device.catch_up(last)
        expected = {thread: len(unread) for thread, unread in story.followed(device.login).items() if unread}
        assert {thread: count for thread, count in device.counts.items() if count} == expected
        seen["from_events"] += from_events and bool(expected)
    return seen


def check_list(story, login):
    listed, expected = list_threads(story, login), story.followed(login)
    readable = {one.id: one for room in story.rooms(login) for one in story.readable(login, room)}
    assert sorted(one["thread"] for one in listed) == sorted(expected)
    for one in listed:
        unread, replies = expected[one["thread"]], [id for id in readable if readable[id].thread == one["thread"]]
        assert (one["unread"], one["reply"]["id"]) == (len(unread), unread[0] if unread else replies[-1])
        assert one["replies"] == {"count": len(replies), "last": replies[-1]}
        assert bool(one["root"]) == (one["thread"] in readable)
    return Counter(without_root=sum(not one["root"] for one in listed))


def check_timeline(story, login, room):
    """The timeline leads to every reply whose root is readable. The search finds those that nothing else leads to."""
    readable, query = story.readable(login, room), story.query(login, room)
    timeline = story.team.request(login, "GET", f"/v1/messages?{query}&replies=false&after=0&limit=1000")["messages"]
    shown = [one for one in readable if not one.thread or one.id in story.in_room]
    assert [one["id"] for one in timeline if "deleted" not in one] == [one.id for one in shown]
    marker = story.team.request(login, "GET", f"/v1/read?{query}&replies=false")["rooms"][0]
    assert marker["unread"] == sum(one.id > marker["read"] and one.author != login for one in shown)
    reached = {one.id for one in shown}
    for root in (one["id"] for one in timeline if "replies" in one):
        reached |= story.fetch(login, room, f"thread={root}").keys()
    assert not [one for one in readable if one.id not in reached and one.thread in reached]
    assert reached <= story.fetch(login, room, "q=text").keys() == {one.id for one in readable}
    return Counter(placeholders=sum("deleted" in one for one in timeline))


def open_everything(story, login):
    """Sends the markers together, because the server stores them only once a second."""
    markers, rooms = [], "/v1/read?replies=false"
    for one in list_threads(story, login):
        room = one.get("to", DIRECT)
        if one["unread"]:
            story.markers[login, one["thread"]] = read = max(story.fetch(login, room, f"thread={one['thread']}"))
            markers.append((f"/v1/threads?{story.query(login, room)}&thread={one['thread']}", {"read": read}))
    for one in story.team.request(login, "GET", rooms)["rooms"]:
        markers.append((f"{rooms}&" + (f"to={one['group']}" if "to" in one else f"with={one['peer']}"), {"id": one["last"]}))
    with ThreadPoolExecutor(len(markers)) as pool:
        list(pool.map(lambda marker: story.team.request(login, "PUT", *marker), markers))
    assert not any(one["unread"] for one in list_threads(story, login) + story.team.request(login, "GET", rooms)["rooms"])


@pytest.mark.long
@pytest.mark.parametrize("seed", range(1, 5))
def test_followers_count_exactly_the_replies_that_they_can_read_on_every_device(start, seed):
    devices, seen = [], Counter()
    story = FollowStory(Team.restartable(start), new_dice(seed), lambda: devices[0].close())
    devices += [start.keep(Device(story, login)) for login in ("ann", "ann", "mara")]
    for day in range(6):
        for step in story.round():
            for device in devices if step == "next_day" else []:
                device.close()
            if step in ("expire", "absent") or story.dice.random() < 0.4:
                seen += check_devices(story, devices)
                for login in USERS:
                    seen += check_list(story, login)
        for reader in READERS:
            seen += check_timeline(story, *reader)
        open_everything(story, USERS[day % 3])
    assert seen["from_events"] and seen["without_root"] and seen["placeholders"], seen
