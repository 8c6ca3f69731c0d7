"""The network fails at random moments while a user writes, attaches, marks, saves and reloads, in Chromium."""

import random

import pytest
from herald_harness import eventually
from herald_harness.chat_files import team, window
from herald_harness.dice import new_dice
from herald_harness.habits_page import has_mark, post_read
from herald_harness.outage_page import chat, summary

__all__ = ["chat", "team", "window"]

# The window is so high that every message is on the screen.
HEIGHT = 4000
# Returns what each row shows: its text with the names of its files, and whether it is saved, pinned and has a reaction.
ROWS = """return Array.from(document.querySelectorAll('.message'), (row) => [
    Array.from(row.querySelectorAll('.message-text, .file-name, .early-files bdi, .names bdi'), (one) => one.textContent.trim())
        .join(' '),
    ...['.saved-mark', '.pin-mark', '.reactions button'].map((mark) => Boolean(row.querySelector(mark)))])"""
SAVED, PINNED, REACTED = 1, 2, 3
FAULTS = ["502", "late-502", "lose", "pass", "pass", "pass"]


class Story:
    def __init__(self, team, chat, dice):
        self.team, self.chat, self.dice = team, chat, dice
        texts = [f"old {number}." for number in range(3)]
        self.ids = dict(zip(texts, post_read(team, "7b", *texts)))
        self.rows = [[text, False, False, False] for text in texts]
        self.marked = None

    def page_agrees(self):
        eventually(lambda: self.chat.run(ROWS) == self.rows, lambda: f"{self.rows} instead of {self.chat.run(ROWS)}")
        self.chat.wait("Boolean(document.querySelector('.timeline.marked')) === a[0]", self.marked is not None)

    def stored(self):
        messages = self.team.request("ann", "GET", f"/v1/messages?{self.team.query('7b')}&limit=1000")["messages"]
        return [[summary(one), "saved" in one, one.get("pinned", False), bool(one.get("reactions"))] for one in messages[::-1]]

    # --- the user's steps ---

    def write(self, *files):
        text = f"new {len(self.rows)}."
        self.chat.send(text)
        self.rows.append([" ".join([text, *files]), False, False, False])

    def attach(self):
        name = f"file{len(self.rows)}.bin"
        self.chat.pick({name: self.dice.randbytes(self.dice.choice([10, 300_000]))})
        self.write(name)

    def toggle(self, column, to_set, to_clear):
        row = self.dice.choice(self.rows[:len(self.ids)])
        self.chat.act(row[0], to_clear if row[column] else to_set)
        row[column] = not row[column]

    def save(self):
        self.toggle(SAVED, "Save for later", "Remove from saved")

    def pin(self):
        self.toggle(PINNED, "Pin", "Unpin")

    def react(self):
        self.toggle(REACTED, "React with 👍", "React with 👍")

    def mark(self):
        text = self.dice.choice(list(self.ids))
        self.chat.act(text, "Mark as unread")
        self.marked = self.ids[text]

    def reload(self):
        """Lets only reads and uploads pass, because a reload needs the server, and cannot keep an unfinished upload."""
        self.team.proxy.rule = lambda request: "pass" if request.startswith("GET") or "/v1/files" in request else "502"
        self.chat.run("dispatchEvent(new Event('online'))")
        self.chat.wait("!document.querySelector('.early-files, .pending progress:not([hidden])')")
        self.chat.reload()
        self.chat.find("[title='Attach files']")

    # --- the network's steps ---

    def cut(self):
        self.team.proxy.go_down()

    def disturb(self):
        """The proxy's threads have their own random numbers, so that the steps depend only on the seed."""
        faults = random.Random(self.dice.random())
        self.team.proxy.rule = lambda request: faults.choice(FAULTS)

    def repair(self):
        self.chat.come_back()


@pytest.mark.parametrize("rounds, keep", [(1, False), pytest.param(5, False, marks=pytest.mark.long),
                                          pytest.param(5, True, marks=pytest.mark.long)])
def test_the_server_ends_with_what_the_page_showed_in_that_order(team, chat, rounds, keep):
    story = Story(team, chat, dice := new_dice(1))
    chat.look(1440, HEIGHT)
    chat.connect(keep=keep)
    steps = [story.write, story.write, story.attach, story.save, story.mark, story.pin, story.react, story.cut, story.disturb]
    if rounds > 1:
        steps += [story.cut, story.repair, story.reload]
    story.cut()
    for step in dice.sample(steps * rounds, len(steps) * rounds):
        print(step.__name__)
        step()
        story.page_agrees()
    story.reload()
    story.repair()
    eventually(lambda: story.stored() == story.rows, lambda: f"{story.rows} instead of {story.stored()}")
    has_mark(team, "7b", story.marked)
    chat.wait("!document.querySelector('.pending')")
    story.page_agrees()
