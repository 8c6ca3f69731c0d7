"""What was said is taken back by its name: who heard it is told, who comes later is spared it."""

import json
import time

import pytest
from herald_harness import Http, Swarm, SwarmClient, admin, new_id
from herald_harness.clock import patience
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.cursors import Author, Listener, account_login, stays
from herald_harness.dice import new_dice
from herald_harness.peer import PATIENT
from herald_harness.relay import Line

PARENTS = [0, 0, 1, 1]  # The parent of each server after the first.
ROUNDS = 20


def hears_that_it_is_gone(listener, name):
    assert listener.expect("HERALD")["gone"] == name


def is_kept(author, name):
    """The question comes back; who asked stays."""
    assert "or is too old" in author.expect("ACTIVITY_DELETE", name=name)["info"]


def test_who_heard_it_is_told_and_who_comes_later_is_spared_it(start):
    north = start(announce_interval="300ms")
    south = start(parent=north, announce_interval="300ms")
    south.wait_links(1)
    account = north.register()
    author = Author(north, account)
    far, early = stays(south), stays(north)
    behind = early.cursor
    one, two = author.says(1), author.says(2)
    for listener in (early, far):
        assert [listener.expect("ACTIVITY_BROADCAST")["name"] for _ in "12"] == [one, two]
    author.takes_back(one)
    for listener in (author, early, far):
        hears_that_it_is_gone(listener, one)
    for server in (south, north):
        late = stays(server, behind)
        assert late.expect("ACTIVITY_BROADCAST")["name"] == two
        hears_that_it_is_gone(late, one)


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_it_is_gone_after_a_restart_and_from_the_disk(start, end):
    server = start()
    author, before = Author(server, server.register()), Listener(server).cursor
    one, two = author.says(111111111), author.says(2)
    author.takes_back(one)
    hears_that_it_is_gone(author, one)
    getattr(server, end)()
    server = start.restart(server)
    late = Listener(server, before)
    assert late.expect("ACTIVITY_BROADCAST")["name"] == two
    hears_that_it_is_gone(late, one)
    assert b"111111111" not in (server.directory / "reel").read_bytes()


def test_a_server_that_was_away_is_spared_it(start, dial):
    server = start(**PATIENT)
    author = Author(server, server.register())
    one, two = author.says(1), author.says(2)
    author.takes_back(one)
    hears_that_it_is_gone(author, one)
    peer = dial(server, herald={"version": 1, "id": new_id(), "resume": 1})
    peer.expect("HERALD")
    peer.expect("HERALD")
    peer.send({"command": "HERALD", "heard": []})
    heard = [peer.expect("ACTIVITY_BROADCAST") for _ in range(3)]
    assert [each["sequence"] for each in heard] == [1, 2, 3]  # no number is missing
    assert heard[0]["gone"] == heard[2]["gone"] == one and heard[0]["activity"]["type"] == "Tombstone"
    assert heard[1]["activity"]["n"] == 2 and two[1] == 2


def test_who_has_no_cursor_hears_a_delete(start):
    server = start()
    author, plain = Author(server, server.register()), server.anonymous()
    origin, number = author.says(1)
    author.takes_back([origin, number])
    plain.hear(n=1)
    plain.hear(type="Delete", object=f"/v1/activities/{origin}/{number}")


def test_only_its_author_takes_it_back(start):
    server = start()
    author, account = Author(server, server.register()), server.register()
    name = author.says(1)
    other = Author(server, account)
    for wrong in (name, [name[0], 99], ["elsewhere", 1]):
        other.takes_back(wrong)
        is_kept(other, wrong)
    anonymous = Listener(server)
    anonymous.send({"command": "ACTIVITY_DELETE", "name": name})
    anonymous.expect_refusal("AUTHENTICATION_FAIL")
    malformed = Author(server, account)
    malformed.send({"command": "ACTIVITY_DELETE", "name": "x"})
    malformed.expect_refusal("INVALID_MESSAGE")
    author.takes_back(name)
    hears_that_it_is_gone(author, name)
    author.takes_back(name)  # it is not there any more
    is_kept(author, name)


def test_who_asks_in_vain_waits_for_each_answer(start):
    """For each the whole reel is looked through."""
    server = start()
    author = Author(server, server.register())
    name, begun = [author.says(1)[0], 99], time.monotonic()
    for _ in range(11):
        author.takes_back(name)
    for _ in range(11):
        is_kept(author, name)
    assert time.monotonic() - begun >= 0.2


def test_no_client_can_say_that_something_is_gone(start):
    server = start()
    author, other = Author(server, server.register()), server.anonymous()
    name = author.says(1)
    other.hear(n=1)
    other.send({"command": "ACTIVITY_MESSAGE", "username": "anonymous", "gone": name, "activity": {"type": "Delete"}})
    assert author.expect("ACTIVITY_BROADCAST")["activity"]["type"] == "Delete"


def test_a_server_that_names_nothing_takes_nothing_back(start, dial):
    server = start()
    author, before = Author(server, server.register()), Listener(server).cursor
    name = author.says(1)
    says_so = {"type": "Delete", "object": "/v1/activities/%s/%d" % tuple(name)}
    dial(server).send({"command": "ACTIVITY_BROADCAST", "gone": name, "activity": says_so})
    assert author.expect("ACTIVITY_BROADCAST")["activity"]["object"] == says_so["object"]
    assert Listener(server, before).expect("ACTIVITY_BROADCAST")["name"] == name


def test_over_http(start):
    server = start()
    account, other = server.register(), server.register()
    author = Author(server, account)
    one, two = author.says(1), author.says(2)
    token = admin(server)
    with Http(server) as http:
        path = "/v1/activities/%s/%d"
        assert http.request("DELETE", path % tuple(one)).status == 401
        assert http.request("DELETE", path % tuple(one), user=other).code == "activity_absent"
        assert http.request("DELETE", path % tuple(one), user=account).status == 204
        hears_that_it_is_gone(author, one)
        assert http.request("DELETE", path % tuple(one), user=account).status == 404
        assert http.request("DELETE", "/v1/activities/x/y", user=account).status == 404
        assert http.request("DELETE", path % tuple(two), token=token).status == 204  # an admin
        hears_that_it_is_gone(author, two)


# --- in a tree ----------------------------------------------------------------------------------------------------


class Talker(SwarmClient):
    """Says words and takes some back; knows what it has heard, and what of that is gone."""

    def __init__(self, server):
        self.account = server.register()
        super().__init__(("127.0.0.1", server.port))
        self.cursor, self.heard, self.gone, self.own, self.taken = None, set(), set(), {}, set()

    def on_open(self):
        self.send(account_login(self.account))

    def say(self, message):
        self.send(json.dumps(message).encode() + b"\n")

    def speak(self, word):
        name, secret = self.account
        self.say({"command": "ACTIVITY_MESSAGE", "username": name, "secret": secret, "activity": {"word": word}})

    def take_one_back(self, dice):
        left = [name for name in self.own if name not in self.taken]
        if left:
            name = dice.choice(left)
            self.taken.add(name)
            self.say({"command": "ACTIVITY_DELETE", "name": name})

    def on_line(self, line):
        if line == b"\t":  # a heartbeat
            return
        message = json.loads(line)
        self.cursor = self.cursor or message.get("cursor")
        if "gone" in message:
            self.gone.add(tuple(message["gone"]))
        elif "activity" in message:
            name = tuple(message["name"])
            assert name not in self.heard | self.gone and "word" in message["activity"], message
            self.heard.add(name)
            if message["activity"]["authenticated_user"] == self.account[0]:
                self.own[name] = message["activity"]["word"]
        else:
            assert "cursor" in message or message["command"] == "LOGIN_SUCCESS", message


def hears_what_is_left(server, since, left, taken):
    """Who comes later."""
    late, heard, gone = stays(server, since), set(), set()
    while heard != left or gone != set(taken):
        message = late.expect(("ACTIVITY_BROADCAST", "HERALD"))
        if "gone" in message:
            gone.add(tuple(message["gone"]))
        else:
            heard.add(tuple(message["name"]))
            assert heard <= left, message
    late.close()


@pytest.mark.long
def test_it_goes_wherever_the_word_went_over_links_that_break(start):
    dice = new_dice()
    servers, lines = [start(announce_interval="300ms")], []
    for parent in PARENTS:
        lines.append(start.keep(Line(servers[parent])))
        servers.append(start(parent=lines[-1].address, secret=servers[0].secret, announce_interval="300ms"))
    for server in servers[1:]:
        server.wait_log(msg="link up")
    with Swarm() as swarm:
        talkers = [swarm.add(Talker(server)) for server in servers]
        swarm.run(lambda: all(talker.cursor for talker in talkers), "all are logged in")
        since, words = talkers[0].cursor, 0
        for _ in range(ROUNDS):
            line = dice.choice(lines)
            line.hold()
            for _ in range(dice.randrange(40)):
                talker = dice.choice(talkers)
                if dice.random() < 0.3:
                    talker.take_one_back(dice)
                else:
                    talker.speak(f"word {words}.")
                    words += 1
                swarm.serve(lambda: False, dice.choice([0, 0, 0.002]))
            line.cut()
            swarm.serve(lambda: False, dice.random() * 0.5)
        swarm.run(lambda: sum(len(talker.own) for talker in talkers) == words, "all is said")
        said = {name for talker in talkers for name in talker.own}
        taken = {name: talker.own[name] for talker in talkers for name in talker.taken}
        left = said - set(taken)
        swarm.serve(lambda: all(talker.gone == set(taken) and talker.heard >= left for talker in talkers), patience() * 2)
        assert [talker.gone for talker in talkers] == [set(taken)] * len(talkers)
        assert [left - talker.heard for talker in talkers] == [set()] * len(talkers)
    for server in servers:
        hears_what_is_left(server, since, left, taken)
    servers[-1].kill()
    servers[-1] = start.restart(servers[-1])
    hears_what_is_left(servers[-1], since, left, taken)
    kept = (servers[-1].directory / "reel").read_bytes()
    assert not [word for word in taken.values() if word.encode() in kept]


# --- in a cluster -------------------------------------------------------------------------------------------------


@needs_etcd
@pytest.mark.long
def test_any_member_takes_back_what_was_said_at_another_that_is_away(cluster):
    """And that one spares it those who come later, when it is there again."""
    await_tree(cluster)
    here, there, far = cluster.members
    account = here.register()
    author, before = Author(here, account), stays(here).cursor
    one, two, three = (author.says(n) for n in (1, 2, 3))
    for server in (there, far):
        listener = stays(server, before)
        assert [listener.expect("ACTIVITY_BROADCAST")["name"] for _ in "123"] == [one, two, three]
    again = stays(there, account=account)
    stranger = stays(there, account=there.register())
    stranger.takes_back(one)
    is_kept(stranger, one)
    token = admin(far)
    cluster.kill(0)
    again.takes_back(one)
    with Http(far) as http:
        assert http.request("DELETE", "/v1/activities/%s/%d" % tuple(two), token=token).status == 204
    for heard in (listener, again):
        assert sorted(heard.expect("HERALD")["gone"] for _ in "12") == [one, two]
    cluster.back(0)
    await_tree(cluster)
    first, gone = stays(cluster.members[0], before), 0  # it may be let in before that one has heard what it missed
    while gone < 2:
        gone += "gone" in first.expect(("ACTIVITY_BROADCAST", "HERALD"))
    for server in cluster.members:
        late = stays(server, before)
        assert late.expect("ACTIVITY_BROADCAST")["name"] == three
