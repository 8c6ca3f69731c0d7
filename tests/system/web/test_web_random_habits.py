"""Unread marks and saved messages amid random events, in Chromium.

ann reads, marks, saves and posts on two devices, while others write, edit, delete and remove her from a room."""

import itertools
from dataclasses import dataclass

import pytest
from herald_harness import eventually
from herald_harness.dice import new_dice
from herald_harness.habits_page import device
from herald_harness.user_room_page import driver, team

__all__ = ["driver", "team"]
pytestmark = pytest.mark.long

STEPS = 50
# The windows are so high that every message is on the screen.
HEIGHT = 2400
ROOMS = {"7b": "7b", "10a": "10a", "bob": "Bob Stone"}
SIDEBAR = """const count = (badge) => parseInt(badge?.textContent) || 0;
    return {
        rooms: Object.fromEntries(Array.from(document.querySelectorAll('.sidebar li .count'), (badge) =>
            [badge.parentNode.querySelector('.room-name').textContent, count(badge)])),
        threads: count(document.querySelector('.sidebar-threads .badge')),
        saved: !document.querySelector('.sidebar-saved').hidden,
    };"""
ROWS = """return Array.from(document.querySelectorAll(`${arguments[0]} [data-key]:not(.deleted)`), (row) =>
    [+row.dataset.key.split('/')[1], row.querySelector('.message-text').firstChild.firstChild.textContent,
     Boolean(row.querySelector('.saved-mark'))])"""


@dataclass
class Message:
    id: int
    room: str
    thread: int


def badge(entry):
    return max(entry["unread"], entry.get("marked", {"count": 0})["count"])


def text_of(message):
    return message["activity"]["object"]["content"]


class Story:
    def __init__(self, team, devices, dice):
        self.team, self.devices, self.dice = team, devices, dice
        self.texts = (f"text {number}." for number in itertools.count())
        self.messages, self.is_member = [], True

    # --- what the server has ---

    def get(self, path):
        return self.team.request("ann", "GET", f"/v1/{path}")

    def rooms(self):
        return [room for room in ROOMS if room != "10a" or self.is_member]

    def entries(self):
        return {one["name"]: one for one in self.get("read?replies=false")["rooms"]}

    def unread_threads(self):
        return [one for one in self.get("threads")["threads"] if badge(one)]

    def history(self, room, thread=0):
        query = f"{self.team.query(room)}&{f'thread={thread}' if thread else 'replies=false'}&limit=1000"
        return [one for one in reversed(self.get(f"messages?{query}")["messages"]) if not one.get("deleted")]

    def saved(self):
        return self.get("messages?saved=true&limit=1000")["messages"]

    def sidebar(self):
        rooms, threads = {name: badge(one) for name, one in self.entries().items()}, self.unread_threads()
        if direct := sum(badge(one) for one in threads if "peer" in one):
            rooms[ROOMS["bob"]] += direct
        return {"rooms": {name: count for name, count in rooms.items() if count}, "threads": len(threads),
                "saved": bool(self.saved())}

    # --- checks ---

    def devices_agree(self):
        def shown():
            return [chat.run(SIDEBAR) for chat in self.devices]
        eventually(lambda: shown() == [self.sidebar()] * 2, lambda: f"{self.sidebar()} instead of {shown()}")

    def shows(self, chat, room, thread=0):
        """Waits until a timeline has the server's messages, and the server knows that ann has read them."""
        def expected():
            return [[one["id"], text_of(one), one.get("saved", False)] for one in self.history(room, thread)]

        def shown():
            return chat.run(ROWS, ".thread-panel" if thread else ".chat-main")
        eventually(lambda: shown() == expected(), lambda: f"{expected()} instead of {shown()}")
        eventually(lambda: not self.entry(room, thread).get("unread"), f"{room} {thread} is read")

    def entry(self, room, thread=0):
        if thread:
            return self.get(f"threads?{self.team.query(room)}&thread={thread}")
        return self.entries().get(ROOMS[room], {})

    def shows_cause(self, chat, room, entry):
        """Checks that a click has led to the first message that the entry counted, and that nothing is left to count."""
        thread, marked = entry.get("thread", 0), entry.get("marked", {}).get("id")
        first = next(one for one in self.history(room, thread) if one["id"] == marked or (
            entry["unread"] and one["id"] > max(entry["read"], thread) and one["author"] != self.team["ann"].uuid))
        chat.is_new_from(text_of(first), ".thread-panel" if thread else ".chat-main")
        eventually(lambda: not badge(self.entry(room, thread)), f"{room} {thread} has no badge")

    # --- ann's steps ---

    def open(self, chat, room, thread=0):
        """Goes to a room by way of another one, which clears its mark."""
        for address in self.team.key("General"), self.team.key(room) + (f"&thread={thread}" if thread else ""):
            chat.run("location.hash = arguments[0]", f"stream?{address}")
            chat.wait("document.querySelector('.sidebar [aria-current]').hash.includes(a[0])", address.split("&")[0])
        self.shows(chat, room, thread)
        eventually(lambda: "marked" not in self.entry(room, thread), "the mark is cleared")

    def pick(self, chat):
        """Opens a timeline, and returns its room, its thread and one of its messages."""
        room = self.dice.choice(self.rooms())
        roots = [one["id"] for one in self.history(room) if "replies" in one]
        thread = self.dice.choice([0, 0, *roots[-2:]])
        self.open(chat, room, thread)
        messages = [one for one in self.history(room, thread) if one["id"] != thread]
        return room, thread, self.dice.choice(messages[-4:] or [None])

    def mark(self, chat):
        room, thread, message = self.pick(chat)
        if message:
            chat.act(text_of(message), "Mark as unread")
            eventually(lambda: self.entry(room, thread).get("marked", {}).get("id") == message["id"], "the mark")

    def save(self, chat):
        if message := self.pick(chat)[2]:
            chat.act(text_of(message), "Remove from saved" if message.get("saved") else "Save for later")
            eventually(lambda: (message["id"] in [one["id"] for one in self.saved()]) != ("saved" in message), "the change")

    def post(self, chat):
        room, text = self.dice.choice(self.rooms()), next(self.texts)
        self.open(chat, room)
        chat.send(text)
        eventually(lambda: text in map(text_of, self.history(room)), "the message")

    def click_badge(self, chat):
        """A device reads what it has open, so both leave their rooms before the badges are compared with their causes."""
        for one in self.devices:
            one.enter("General")
        self.devices_agree()
        entries, threads = self.entries(), self.unread_threads()
        rooms = [room for room in self.rooms() if ROOMS[room] in self.sidebar()["rooms"]]
        choice = self.dice.choice([*rooms, *threads] or [None])
        if choice in rooms:
            entry = entries[ROOMS[choice]]
            chat.click(f"{chat.entry(choice)} .count")
            self.shows_cause(chat, choice, entry if badge(entry) else next(one for one in threads if "peer" in one))
        elif choice:
            chat.click(".sidebar-threads .badge")
            chat.click(f".unread[data-thread='{choice['thread']}']")
            self.shows_cause(chat, choice.get("to", "bob"), choice)
        return choice

    def click_saved(self, chat):
        if saved := self.saved():
            chat.click(".sidebar-saved")
            chat.lists_saved(*map(text_of, saved))
            message = self.dice.choice(saved)
            chat.click(f".search-results a[href$='{message['id']}']")
            chat.find(f".highlighted[data-key$='/{message['id']}'] .saved-mark")

    def reload(self, chat):
        marks = [one.get("marked") for one in [*self.entries().values(), *self.get("threads")["threads"]]]
        chat.reload()
        chat.find(".timeline-start, .thread-list, .chat-unavailable")
        self.devices_agree()
        assert marks == [one.get("marked") for one in [*self.entries().values(), *self.get("threads")["threads"]]]

    # --- the steps of others ---

    def write(self, _):
        room = self.dice.choice(list(ROOMS))
        thread = self.dice.choice([0, 0, *[one.id for one in self.messages if one.room == room and not one.thread][-2:]])
        posted = self.team.post("bob", room.replace("bob", "ann"), next(self.texts), thread=thread)
        self.messages.append(Message(posted["id"], room, thread))

    def choose_message(self):
        """Prefers the messages that ann has marked or saved."""
        kept = {one.get("marked", {}).get("id") for one in [*self.entries().values(), *self.unread_threads()]}
        kept |= {one["id"] for one in self.saved()}
        return self.dice.choice([*self.messages[-2:], *[one for one in self.messages if one.id in kept] * 2])

    def edit(self, _):
        note = {"object": {"type": "Note", "content": next(self.texts)}}
        self.team.request("bob", "PUT", f"/v1/activities/log.rooms/{self.choose_message().id}", note)

    def delete(self, chat):
        self.messages.remove(message := self.choose_message())
        self.team.request("bob", "DELETE", f"/v1/activities/log.rooms/{message.id}")
        self.write(chat)

    def change_membership(self, _):
        (self.team.take_out if self.is_member else self.team.put)("ann", "10a")
        self.is_member = not self.is_member

    def reconnect(self, _):
        self.team.proxy.cut_streams()


@pytest.mark.parametrize("seed", [1, 2])
def test_two_devices_agree_after_each_step_and_every_badge_leads_to_its_cause(team, driver, seed):
    with device(driver, team) as first, device(driver, team) as second:
        story = Story(team, (first, second), dice := new_dice(seed))
        for _ in range(10):
            story.write(None)
        for chat in story.devices:
            chat.look(1440, HEIGHT)
            chat.visit("ann", "General", keep=True)
        steps = [*[story.write, story.mark] * 4, *[story.save, story.click_badge, story.delete] * 2, story.post,
                 story.click_saved, story.reload, story.edit, story.change_membership, story.reconnect]
        for _ in range(STEPS):
            step, chat = dice.choice(steps), dice.choice(story.devices)
            print(step.__name__, story.devices.index(chat))
            step(chat)
            story.devices_agree()
        story.click_saved(second)
        while story.click_badge(first):
            story.devices_agree()
