"""Adds following, tags, `in_room`, absences and read markers to the random activity of thread_story.py."""

from collections import Counter
from collections.abc import Callable, Iterator
from random import Random
from typing import Any

from .thread_story import DIRECT, GROUP, PEERS, USERS, Posted, ThreadStory, note


class FollowStory(ThreadStory):
    def __init__(self, team: Any, dice: Random, reconnect: Callable[[], object]) -> None:
        super().__init__(team, dice, reconnect)
        self.choices: dict[tuple[str, int], bool] = {}  # whether a user follows a thread, or has unfollowed it
        self.markers: Counter[tuple[str, int | str]] = Counter()  # for a thread, or for all replies of a room
        self.in_room: set[int] = set()
        self.absent = ""

    # --- the model ---

    def blocks(self, login: str, author: str) -> bool:
        return bool(self.ann_blocks_bob) and (login, author) == ("ann", "bob")

    def rooms(self, login: str) -> list[str]:
        return [GROUP] * (login != self.absent) + [DIRECT] * (login in PEERS)

    def followed(self, login: str) -> dict[int, list[int]]:
        """Returns the unread replies of each thread that the user's list must have."""
        threads: dict[int, list[int]] = {}
        for reply in (one for room in self.rooms(login) for one in self.readable(login, room)):
            if self.choices.get((login, reply.thread)):
                unread = threads.setdefault(reply.thread, [])
                read = max(self.markers[login, reply.thread], self.markers[login, reply.room])
                if reply.id > read and reply.author != login and not self.blocks(login, reply.author):
                    unread.append(reply.id)
        return threads

    def _follow(self, login: str, thread: int, read: int) -> None:
        if not self.choices.get((login, thread)):
            self.choices[login, thread], self.markers[login, thread] = True, read

    def _add_followers(self, reply: Posted, tagged: list[str]) -> None:
        root = next(one for one in self.messages if one.id == reply.thread)
        for login in USERS:
            by_root = login == root.author or (f"@{login}" in root.text and not self.blocks(login, root.author))
            implied = login in tagged or reply.room == DIRECT or (by_root and not root.is_gone)
            follows = login == reply.author or f"@{login}" in reply.text or (implied and (login, root.id) not in self.choices)
            if follows and reply.room in self.rooms(login) and not self.blocks(login, reply.author):
                self._follow(login, root.id, reply.id - 1)

    # --- the steps ---

    def round(self) -> Iterator[str]:
        for step in super().round():
            yield step
            if self.dice.random() < 0.3:
                self.choose()
            if step == "delete_root":
                yield from self.stay_away()
            if step == "block":
                self.read_in_a_terminal()

    def _text(self) -> str:
        return f"text {next(self.numbers)}" + self.dice.choice(["", "", "", "", "", " @ann", " @mara", " @all"])

    def publish(self, login: str, room: str, named: Posted | None = None) -> None:
        if not named or self._is_blocked(login, room) or named not in self.readable(login, room):
            super().publish(login, room, named)
            return
        text, tagged, in_room = self._text(), self.dice.sample(USERS, self.dice.randrange(2)), self.dice.random() < 0.15
        body = note(text)
        body["object"]["tag"] = [{"type": "Mention", "name": f"@{name}"} for name in tagged]
        path = f"/v1/activities?{self.query(login, room)}&thread={named.id}" + "&in_room=true" * in_room
        reply = Posted(self._send(login, "POST", path, body, 202)["id"], room, login, text, named.thread or named.id, self.day)
        self.messages.append(reply)
        self._add_followers(reply, tagged)
        if in_room or "@all" in text:
            self.in_room.add(reply.id)

    def choose(self) -> None:
        login, room = self._writer()
        if readable := self.readable(login, room):
            named, following = self.dice.choice(readable), self.dice.random() < 0.4
            thread = named.thread or named.id
            self.team.request(login, "PUT", f"/v1/threads?{self.query(login, room)}&thread={named.id}", {"following": following})
            if following:
                self._follow(login, thread, self.messages[-1].id)
            self.choices[login, thread] = following

    def stay_away(self) -> Iterator[str]:
        self.absent = "mara"
        self.team.take_out("mara", GROUP)
        for named in self.readable("bob", GROUP)[-2:]:
            self.publish("bob", GROUP, named)
        yield "absent"
        self.team.put("mara", GROUP)
        self.absent, self.joined_after["mara"] = "", self.messages[-1].id if self.messages else 0

    def read_in_a_terminal(self) -> None:
        if readable := self.readable("ann", GROUP):
            read = self.dice.choice(readable[-5:]).id
            self.team.request("ann", "PUT", f"/v1/read?{self.query('ann', GROUP)}", {"id": read})
            self.markers["ann", GROUP] = max(self.markers["ann", GROUP], read)
