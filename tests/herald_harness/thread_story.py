"""Random activity in threads, with a model of what each user may read.

ann, bob and mara write in the room 7b, whose members read only what was sent since they joined. ann and bob also have a direct
conversation. The model knows nothing of the server's pages or events, so the tests can compare both with it."""

import itertools
from collections import Counter
from dataclasses import dataclass

from .backlog import pass_days
from .room_requests import request

USERS = ("ann", "bob", "mara")
GROUP, DIRECT = "7b", "direct"
PEERS = {"ann": "bob", "bob": "ann"}
# Each round takes these steps in a random order, so that every seed has all of them.
ROUND = ["post"] * 4 + ["reply"] * 14 + ["edit"] * 2 + ["delete_reply"] * 2 + ["delete_root", "block", "rejoin", "reconnect"]


@dataclass
class Posted:
    id: int
    room: str
    author: str
    text: str
    thread: int | None
    day: int
    is_gone: bool = False


def note(text):
    return {"object": {"type": "Note", "mediaType": "text/plain", "content": text}}


def entry(message):
    """Reduces a message of the API to the form that the model returns."""
    return {"text": message["activity"]["object"]["content"]} | {
        field: message[field] for field in ("thread", "replies") if field in message}


class ThreadStory:
    """`team` must be restartable. `reconnect` ends the readers' connections. Only the `movers` leave the room and join again."""

    def __init__(self, team, dice, reconnect, movers=USERS):
        self.team, self.dice, self.reconnect, self.movers = team, dice, reconnect, movers
        self.messages, self.numbers = [], itertools.count()
        self.joined_after = dict.fromkeys(USERS, 0)
        self.day, self.ann_blocks_bob = 0, False
        self.outcomes = Counter()

    # --- the model ---

    def readable(self, login, room):
        start = self.joined_after[login] if room == GROUP else 0
        return [one for one in self.messages if one.room == room and one.id > start and not one.is_gone]

    def expected(self, login, room, fold=0, thread=None):
        """Returns the entries of a whole timeline or thread by their IDs."""
        readable = self.readable(login, room)
        entries = {one.id: {"text": one.text} for one in readable}
        for one in (one for one in readable if one.thread):
            entries[one.id]["thread"] = one.thread
            if root := entries.get(one.thread):
                root["replies"] = {"count": root.get("replies", {"count": 0})["count"] + 1, "last": one.id}
        if thread:
            return {id: one for id, one in entries.items() if thread in (id, one.get("thread"))}
        return {id: one for id, one in entries.items() if id > fold or one.get("thread") not in entries}

    # --- the server ---

    def query(self, login, room):
        return self.team.query(PEERS[login] if room == DIRECT else room)

    def fetch(self, login, room, parameter, direction="after", limit=1000):
        """Follows `next` through a whole timeline or thread, and returns its entries by their IDs."""
        messages, position = [], "&after=0" if direction == "after" else ""
        while True:
            page = self.team.request(login, "GET", f"/v1/messages?{self.query(login, room)}&{parameter}&limit={limit}{position}")
            messages += page["messages"]
            if page["next"] is None:
                break
            position = f"&{direction}={page['next']}"
        ids = [one["id"] for one in messages]
        assert ids == sorted(set(ids), reverse=direction == "before")
        return {one["id"]: entry(one) for one in messages}

    def marker(self, login, room):
        return self.team.request(login, "GET", f"/v1/read?{self.query(login, room)}")["rooms"][0]

    def _send(self, login, method, path, body, expected):
        status, response = request(self.team.server, self.team[login], method, path, body, seconds=60)
        print(login, method, path, body and entry({"activity": body}), status, response)
        assert status == expected, response
        self.outcomes[method, status] += 1
        return response if status < 300 else None

    # --- the steps ---

    def round(self):
        """Takes the steps of one day, and yields after each. Then the messages of two days before expire."""
        for step in [*self.dice.sample(ROUND, len(ROUND)), "next_day", "expire"]:
            print(step)
            getattr(self, step)()
            yield step

    def _writer(self):
        login = self.dice.choice(USERS)
        return login, self.dice.choice((GROUP, GROUP, DIRECT)) if login in PEERS else GROUP

    def _is_blocked(self, login, room):
        return self.ann_blocks_bob and (login, room) == ("bob", DIRECT)

    def _text(self):
        return f"text {next(self.numbers)}" + " @ann" * (self.dice.random() < 0.15)

    def publish(self, login, room, named=None):
        text = self._text()
        status = 403 if self._is_blocked(login, room) else 404 if named and named not in self.readable(login, room) else 202
        path = f"/v1/activities?{self.query(login, room)}" + (f"&thread={named.id}" if named else "")
        if receipt := self._send(login, "POST", path, note(text), status):
            self.messages.append(Posted(receipt["id"], room, login, text, named and (named.thread or named.id), self.day))

    def post(self):
        self.publish(*self._writer())

    def reply(self):
        """Sometimes names any message, which may be gone, too early for the user, or in the other room."""
        login, room = self._writer()
        choices = self.messages if self.dice.random() < 0.2 else self.readable(login, room)
        roots = [one for one in choices if not one.thread]
        self.publish(login, room, self.dice.choice(choices + roots * 3) if choices else None)

    def _own_message(self, condition):
        choices = [one for one in self.messages if condition(one) and one in self.readable(one.author, one.room)]
        return self.dice.choice(choices) if choices else None

    def edit(self):
        if message := self._own_message(lambda one: not self._is_blocked(one.author, one.room)):
            message.text = self._text()
            self._send(message.author, "PUT", f"/v1/activities/log.rooms/{message.id}", note(message.text), 204)

    def _delete(self, message):
        if message:
            message.is_gone = True
            self._send(message.author, "DELETE", f"/v1/activities/log.rooms/{message.id}", None, 204)

    def delete_reply(self):
        self._delete(self._own_message(lambda one: one.thread))

    def delete_root(self):
        roots = {one.thread for one in self.messages if not one.is_gone}
        self._delete(self._own_message(lambda one: one.id in roots))

    def block(self):
        self.ann_blocks_bob = not self.ann_blocks_bob
        self.team.request("ann", "PUT" if self.ann_blocks_bob else "DELETE", f"/v1/blocks/{self.team['bob'].uuid}")

    def rejoin(self, login=None):
        login = login or self.dice.choice(self.movers)
        self.team.take_out(login, GROUP)
        self.team.put(login, GROUP)
        self.joined_after[login] = self.messages[-1].id if self.messages else 0

    def next_day(self):
        self.team.server.kill()
        pass_days(self.team.server, 1)
        self.day += 1
        self.team.restart()
        self.reconnect()

    def expire(self):
        self.team.set("herald.history.age", "60h")
        self.team.set("herald.history.age", "none")
        for message in self.messages:
            message.is_gone |= self.day - message.day > 2
