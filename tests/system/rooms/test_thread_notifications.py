"""Pushes and e-mails for the replies in threads. Each push takes five seconds, so a test checks many cases at once."""

import random
from collections import defaultdict

import pytest
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import ADDRESS, NEXT_DAY, MissedSite
from herald_harness.places import WallClock
from herald_harness.push import PushService, settle
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports

THREADS = f"{ADDRESS}/#stream?threads"
GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"


class ThreadSite(MissedSite):
    """The methods act in `room`."""
    room = "to=@general"

    def say(self, text, thread=None, user=None, in_room=False, tags=()):
        query = self.room + (f"&thread={thread}" if thread else "") + "&in_room=true" * in_room
        note = {"type": "Note", "content": text, "tag": [{"type": "Mention", "name": f"@{one.login}"} for one in tags]}
        return self.act(user or self.author, "POST", f"/v1/activities?{query}", {"type": "Create", "object": note})["id"]

    def mark(self, user, thread, **state):
        self.act(user, "PUT", f"/v1/threads?{self.room}&thread={thread}", state)

    def start_thread(self, *followers):
        root = self.say("root")
        for user in followers:
            self.mark(user, root, following=True)
        return root

    def lines(self, user, number=1):
        """Returns the counts and the links to the chat in an e-mail."""
        lines = self.smtp.wait(user.email, number).text.splitlines()
        return [line for line in lines if line.rpartition(": ")[2].isdigit() or "#stream" in line]


@pytest.fixture
def service(start):
    return start.keep(PushService())


@pytest.fixture
def smtp(start, tmp_path):
    return start.keep(MailServer(tmp_path))


@pytest.fixture
def site(start, smtp, service, tmp_path):
    clock = WallClock(tmp_path)
    return ThreadSite(start(env=clock.env, address=ADDRESS, push_origins=service.origin, **smtp.options()), smtp, clock.jump)


def subscribe(site, service, users):
    return [service.subscribe(site.server, user.basic) for user in users]


def test_nobody_is_notified_of_a_reply_that_they_cannot_read_or_do_not_want(site, service):
    pushed, mailed = site.users(11), site.users(11)
    phones = subscribe(site, service, pushed)
    for follower, removed, rejoined, blocker, muter, reader, of_deleted, late, outsider, quitter, shunner in mailed, pushed:
        followers = follower, removed, rejoined, blocker, muter, reader
        group = site.add_group(site.author, *followers, of_deleted, quitter, shunner)
        site.room, members = f"to={group['name']}", f"/v1/groups/{group['uuid']}/members"
        root, other = site.start_thread(*followers), site.start_thread(of_deleted)
        site.act(muter, "PUT", f"/v1/notify?{site.room}", {"notify": "none"})
        site.mark(quitter, root, following=False)
        for user in blocker, shunner:  # Only the first of them follows.
            site.act(user, "PUT", f"/v1/blocks/{site.author.uuid}")
        site.manage("DELETE", f"{members}/{rejoined.uuid}")
        site.act(site.author, "DELETE", f"/v1/activities/log.rooms/{site.say('regretted', other)}")
        reply = site.say(" ".join(f"@{user.login}" for user in (late, outsider, blocker, shunner, muter)), root, tags=[quitter])
        site.manage("DELETE", f"{members}/{removed.uuid}")
        site.mark(reader, root, read=reply)
        for user in late, rejoined:
            site.manage("PUT", f"{members}/{user.uuid}", {})
    settle(site.server, reply)
    assert [len(phone.requests()) for phone in phones] == [1] + [0] * 10
    site.settle()
    assert site.received(*mailed, *pushed) == [1] + [0] * 21
    assert site.lines(mailed[0]) == ["Messages in rooms: 2", "Threads with new replies: 1", THREADS]

    # An e-mail with another cause does not count these replies either.
    site.act(pushed[0], "POST", "/v1/activities?to=@general", {"text": "@all"})
    site.advance()
    for user in mailed[1:]:
        assert not [line for line in site.lines(user) if "threads" in line.lower()]


def test_reading_the_timeline_leaves_the_email_for_a_named_user_who_does_not_follow(site):
    users = in_timeline, in_terminal, unnamed, late = site.users(4)
    room = site.act(site.author, "POST", "/v1/rooms", {"name": "plans", "private": True})["uuid"]
    site.room, members = f"to={room}", f"/v1/rooms/{room}/members"
    for user in in_timeline, in_terminal, unnamed:
        site.act(site.author, "PUT", f"{members}/{user.uuid}", {})
    reply = site.say("reply", site.start_thread())
    site.act(site.author, "PUT", f"/v1/activities/log.rooms/{reply}",  # An edit makes nobody follow.
             {"content": f"@all @{in_timeline.login} @{in_terminal.login} @{late.login}"})
    last = site.say("later")
    site.act(site.author, "PUT", f"{members}/{late.uuid}", {})
    for user in in_timeline, in_terminal, unnamed:
        site.act(user, "PUT", f"/v1/read?{site.room}" + "&replies=false" * (user is not in_terminal), {"id": last})
    site.settle()
    assert site.received(*users) == [1, 0, 0, 0]
    assert site.lines(in_timeline) == ["Messages in rooms: 1", f"{ADDRESS}/#stream"]  # The link identifies no private room.


@pytest.mark.long
def test_a_reply_reaches_others_than_followers_only_by_name_by_all_or_in_the_room(site, service):
    users = follower, eager, tagged, named, in_terminal, in_timeline, _ = site.users(7)
    root = site.start_thread(follower, tagged, named, in_terminal, in_timeline)
    phones = subscribe(site, service, users)
    settle(site.server, root)
    site.act(eager, "PUT", f"/v1/notify?{site.room}", {"notify": "all"})
    for user in tagged, named:
        site.mark(user, root, following=False)

    def pushes_for(text, **options):
        reply = site.say(text, root, **options)
        site.act(in_terminal, "PUT", f"/v1/read?{site.room}", {"id": reply})
        site.act(in_timeline, "PUT", f"/v1/read?{site.room}&replies=false", {"id": reply})
        settle(site.server, reply)
        return [sum(push["id"] == reply for push in phone.pushes()) for phone in phones]
    assert pushes_for(f"@{named.login}", tags=[tagged]) == [1, 0, 0, 1, 0, 1, 0]
    assert pushes_for("correction", in_room=True) == [1, 1, 0, 1, 0, 0, 0]
    assert pushes_for("@all") == [1, 1, 1, 1, 0, 0, 1]
    assert [push["tag"] for push in phones[0].pushes()] == [f"room={GENERAL}&thread={root}"] + [f"room={GENERAL}"] * 2
    assert len({request.headers["topic"] for request in phones[0].requests()}) == 1


@pytest.mark.long
def test_a_quiet_room_notifies_and_counts_only_for_users_who_have_chosen_a_level(site, service):
    pushed, pushed_by_choice, mailed, mailed_by_choice = users = site.users(4)
    phones = subscribe(site, service, [pushed, pushed_by_choice])
    site.manage("PUT", f"/v1/notify?{site.room}", {"default": "none"})
    for user in pushed_by_choice, mailed_by_choice:
        site.act(user, "PUT", f"/v1/notify?{site.room}", {"notify": "mentions"})
    site.say(f"@all @{pushed.login} @{mailed.login}")
    settle(site.server, site.say("reply", site.start_thread(*users)))
    site.settle()
    assert [len(phone.pushes()) for phone in phones] == [0, 2] and site.received(*users) == [0, 0, 0, 1]
    site.write_to(mailed)
    site.settle()
    assert [line for line in site.lines(mailed) if "#stream" not in line] == ["Direct messages: 1"]


@pytest.mark.long
def test_a_week_of_a_team_of_eight(site, service):
    chance = random.Random(8)
    team = site.users(8)
    pushed, mailed = team[:5], team[5:]
    devices = {user.login: subscribe(site, service, [user, user]) for user in pushed}
    site.manage("PUT", f"/v1/notify?{site.room}", {"default": "all"})
    for user in team[3:]:
        site.act(user, "PUT", f"/v1/notify?{site.room}", {"notify": "mentions"})
    followers, pushes, emails, unread = {}, defaultdict(list), defaultdict(int), defaultdict(dict)

    def read(user, root, reply):
        site.mark(user, root, read=reply)
        unread[user.login].pop(root, None)

    def write_reply(root):
        author, other, reader = chance.sample(team, 3)
        action = chance.choice(["name", "follow", "unfollow", "nothing"])
        if action in ("follow", "unfollow"):
            site.mark(other, root, following=action == "follow")
        if action == "unfollow":
            followers[root].discard(other.login)
            unread[other.login].pop(root, None)
        followers[root] |= {author.login, other.login} if action in ("name", "follow") else {author.login}
        reply = site.say(f"@{other.login}" if action == "name" else "reply", root, author)
        read(reader, root, reply)
        for login in followers[root] - {author.login, reader.login}:
            pushes[login].append(reply)
            unread[login][root] = reply
        return reply

    for _ in range(7):
        for _ in range(2):
            author = chance.choice(team)
            root = site.say("root", user=author)
            followers[root] = {author.login}
            for login in {user.login for user in team[:3]} - {author.login}:
                pushes[login].append(root)
            settle(site.server, max(map(write_reply, chance.sample(list(followers), min(3, len(followers))))))
        site.settle(NEXT_DAY)
        # These users read only threads, which must count as a visit for them to get more than three e-mails.
        for user in mailed:
            if threads := dict(unread[user.login]):
                emails[user.login] += 1
                assert site.lines(user, emails[user.login])[-2:] == [f"Threads with new replies: {len(threads)}", THREADS]
            for root, reply in threads.items():
                read(user, root, reply)
        assert site.received(*team) == [emails[user.login] for user in team]
        for login, both in devices.items():
            assert [sorted(push["id"] for push in device.pushes()) for device in both] == [pushes[login]] * 2
    assert max(emails.values()) > 3 and min(map(len, pushes.values())) > 3


@pytest.mark.long
def test_a_full_thread_notifies_its_followers_and_the_users_whom_a_reply_names(site, service):
    site.import_users(997, verified=False)
    follower, named, mailed_follower, mailed_named = users = site.users(4)
    root = site.start_thread(follower, mailed_follower)
    for first in range(0, 997, 100):
        site.say(" ".join(f"@user{number}" for number in range(first, first + 100)), root)
    assert site.request("PUT", f"/v1/threads?{site.room}&thread={root}", {"following": True}, user=named.basic).status == 409
    phones = subscribe(site, service, users[:2])
    naming = site.say(f"@{named.login} @{mailed_named.login}", root)
    last = site.say("last", root)
    settle(site.server, last)
    assert phones[0].pushes()[-1]["id"] == last and [push["id"] for push in phones[1].pushes()] == [naming]
    site.advance()
    assert site.lines(mailed_follower) == ["Messages in rooms: 1", "Threads with new replies: 1", THREADS]
    assert site.lines(mailed_named) == ["Messages in rooms: 2", f"{ADDRESS}/#stream?room={GENERAL}&message={naming}"]


@pytest.mark.long
def test_an_email_links_to_the_direct_messages_first_and_counts_no_reply_from_before_the_setting(site):
    [user] = site.users(1)
    site.set_limit(0)
    site.say("old", site.start_thread(user))
    site.set_limit(200)
    site.room = f"with={user.login}"
    site.say("reply", site.start_thread())
    site.advance()
    assert site.lines(user) == ["Direct messages: 1", "Threads with new replies: 1", f"{ADDRESS}/#stream?unread=direct", THREADS]


@needs_etcd
@pytest.mark.long
def test_a_cluster_notifies_followers_and_mails_again_after_a_visit(start, smtp, service, tmp_path):
    clock = WallClock(tmp_path)

    class Notifying(Cluster):
        def _options(self):
            return super()._options() | {"env": clock.env, "address": ADDRESS, "push_origins": service.origin} | smtp.options()

    def jump(ahead):
        clock.jump(ahead)
        cluster.await_time(ahead)

    def play():
        """Returns which pushes to a root's author and to a user at `all` have a thread's tag, and counts a visitor's e-mails."""
        author, eager, visitor = site.users(3)
        root = site.say("root", user=author)
        site.act(eager, "PUT", f"/v1/read?{site.room}", {"id": root})
        site.act(eager, "PUT", f"/v1/notify?{site.room}", {"notify": "all"})
        phones = subscribe(site, service, [author, eager])
        settle(site.server, site.say("reply", root))
        for _ in range(2):
            message = site.write_to(visitor)
            site.settle()
            site.act(visitor, "PUT", f"/v1/read?with={site.author.login}", {"id": message})
        await_equal_tables(cluster)
        return [["thread" in push["tag"] for push in phone.pushes()] for phone in phones], site.received(visitor)

    cluster = Notifying.of_three(start, tmp_path)
    cluster.await_ready()
    site = ThreadSite(cluster.members[0], smtp, jump)
    assert play() == ([[True], []], [2])
    written = max(report["applied"] for report in reports(site.server))
    upgrade(cluster, 2)
    await_equal_digests(cluster, written)
    assert not any(node.count_log("diverged") for node in start.servers)
