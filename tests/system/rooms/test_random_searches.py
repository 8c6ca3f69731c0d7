"""Every kind of search finds what a plain scan of a model finds, before, during and after the rebuild of the index."""

import contextlib
import sqlite3
from dataclasses import dataclass
from urllib.parse import urlencode

from herald_harness import eventually
from herald_harness.dice import new_dice
from herald_harness.files import Files
from herald_harness.http import Http, basic
from herald_harness.rooms import School
from herald_harness.search_clock import SearchClock

USERS = ["ann", "bob", "cem", "dan"]
GROUPS = {"all": USERS, "past": ["ann", "bob"], "pair": ["ann", "cem"], "brief": USERS}
WORDS = ["the", "the", "budget", "budgets", "fjord", "Q3", "q4", "k8s", "to", "be", "or", "熊猫", "@bob", "@cem", "@all"]
QUERIES = ["budget", "udge", "fjord the", "q3", "Q3 budget", "k8", "8s", "be", "to q4", '"to be"', '"the Q3"', "猫", "absent", "e"]


@dataclass
class Message:
    id: int
    room: str  # a group, or the two logins of a direct conversation
    author: str
    text: str
    has_file: bool
    thread: int
    readers: set[str]


class Site:
    def __init__(self, server, dice):
        self.school, self.dice, self.messages = School(server, GROUPS), dice, []
        self.members = {name: set(logins) for name, logins in GROUPS.items()}
        self.school.change_group("past", past="all")
        self.http = Http(server)

    def request(self, login, method, path, body=None):
        answer = self.http.request(method, path, body, {"Authorization": basic(self.school[login].user)}, check=False)
        assert answer.status < 300, (path, answer)
        return answer.json if answer.body else None

    def text(self):
        return " ".join(self.dice.choices(WORDS, k=self.dice.randint(1, 4)))

    def post(self, room):
        readers = set(self.members.get(room) or room.split())
        author = self.dice.choice(["ann", *sorted(readers)] if "ann" in readers else sorted(readers))
        roots = [one.id for one in self.messages if one.room == room and author in one.readers and not one.thread]
        text, has_file = self.text(), self.dice.random() < 0.15
        # A reply with @all would also be in the timeline.
        thread = self.dice.choice(roots) if roots and "@all" not in text and self.dice.random() < 0.2 else 0
        query, note = urlencode(naming(room, author) | ({"thread": thread} if thread else {})), {"content": text}
        if has_file:
            files = Files(self.school.server, self.school[author])
            number = files.attach(query, files.upload(b"contents"), activity=note)
        else:
            number = self.request(author, "POST", f"/v1/activities?{query}", note)["id"]
        self.messages.append(Message(number, room, author, text, has_file, thread, readers))

    def toggle_member(self, room, login):
        joins = login not in self.members[room]
        (self.school.put if joins else self.school.take_out)(login, room)
        self.members[room] ^= {login}
        for message in self.messages:
            if message.room == room:
                message.readers = message.readers | {login} if joins and room == "past" else message.readers - {login}

    def change(self):
        choice = self.dice.random()
        message = self.dice.choice([one for one in self.messages if one.author in one.readers and one.room != "brief"] or [None])
        if choice < 0.07:
            self.toggle_member(self.dice.choice(["all", "past", "pair"]), self.dice.choice(USERS[1:]))
        elif choice < 0.14 and message:
            self.request(message.author, "DELETE", f"/v1/activities/log.rooms/{message.id}")
            self.messages.remove(message)
        elif choice < 0.25 and message and not message.has_file:
            message.text = self.text()
            self.request(message.author, "PUT", f"/v1/activities/log.rooms/{message.id}", {"content": message.text})
        else:
            self.post(self.dice.choice(["all", "past", "pair", "ann bob", "ann dan", "cem dan"]))

    def random_query(self, login):
        dice, ids = self.dice, [one.id + self.dice.randint(-1, 1) for one in self.dice.sample(self.messages, 2)]
        choices = {"q": (0.6, dice.choice(QUERIES)), "by": (0.35, dice.choice(USERS)), "files": (0.25, "true"),
                   "mentions": (0.2, "true"), "after": (0.4, dice.choice([0, min(ids)])), "before": (0.25, max(ids))}
        query = {name: value for name, (share, value) in choices.items() if dice.random() < share}
        room = dice.choice([None, None, None, *(name for name, logins in self.members.items() if login in logins)])
        if room:
            is_search = query.keys() - {"after", "before"}  # Other pages of a timeline also have the deleted roots.
            query |= naming(room, login) | ({"replies": "false"} if is_search and dice.random() < 0.3 else {})
        return query | {"limit": dice.choice([2, 7, 1000])}

    def compare(self, count):
        for _ in range(count):
            login = self.dice.choice(USERS)
            query = self.random_query(login)
            direction = "after" if "after" in query else "before"
            readable = [one for one in self.messages if login in one.readers]
            expected = [(one.id, one.text) for one in readable if matches(one, login, query)]
            found, position = [], {}
            while position is not None:
                page = self.request(login, "GET", f"/v1/messages?{urlencode(query | position)}")
                found += [(one["id"], one["activity"]["content"]) for one in page["messages"]]
                assert page["next"] in (None, *(one.id for one in readable)), (login, query)
                position = page["next"] and {direction: page["next"]}
            assert found == (expected if direction == "after" else expected[::-1]), (login, query)


def naming(room, login):
    return {"to": room} if room in GROUPS else {"with": next(other for other in room.split() if other != login)}


def matches(message, login, query):
    words, text = query.get("q", "").lower(), message.text.lower()
    mentions = message.author != login and {f"@{login}", "@all"} & set(text.split())
    return all([
        all(part in text for part in ([words.strip('"')] if '"' in words else words.split())),
        query.get("by", message.author) == message.author, query.get("to", message.room) == message.room,
        query.get("after", 0) < message.id < query.get("before", 2**53),
        "files" not in query or message.has_file, "mentions" not in query or mentions,
        "replies" not in query or not message.thread])


def restart(start, site, script, **options):
    site.http.close()
    site.school.server.stop()
    with contextlib.closing(sqlite3.connect(site.school.server.directory / "state.db")) as database:
        database.executescript(script)
    site.school.server = start(data=site.school.server.directory, publish_limit=0, **options)
    site.http = Http(site.school.server)


def indexed_until(site):
    with contextlib.closing(sqlite3.connect(f"file:{site.school.server.directory}/state.db?mode=ro", uri=True)) as database:
        return database.execute("SELECT id FROM signatures_until WHERE format NOT LIKE '3,%'").fetchone()


def test_searches_agree_with_a_plain_scan(start, tmp_path):
    site = Site(start(publish_limit=0), new_dice())
    for _ in range(6):
        site.post("brief")
    site.school.change_group("brief", max_age="1s")
    for _ in range(130):
        site.change()
    eventually(lambda: not site.request("ann", "GET", "/v1/messages?to=brief")["messages"], "the messages have expired")
    site.messages = [one for one in site.messages if one.room != "brief"]

    # This index has the previous format, and would hide every message. The trigger keeps the server from replacing it.
    restart(start, site, """
        INSERT INTO signatures SELECT id, 0, x'' FROM rooms;
        UPDATE signatures_until SET format = '3, Unicode 16.0.0', id = (SELECT max(id) FROM messages);
        CREATE TRIGGER stall BEFORE DELETE ON signatures BEGIN SELECT raise(ABORT, 'stall'); END""")
    site.compare(80)
    assert indexed_until(site) is None

    restart(start, site, "DROP TRIGGER stall", env=SearchClock(tmp_path).env)
    eventually(lambda: (indexed_until(site) or [0])[0] >= site.messages[-1].id, "the index has been rebuilt")
    for _ in range(50):
        site.change()
    site.compare(170)
    site.http.close()
