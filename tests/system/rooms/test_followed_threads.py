"""Followed threads: who follows, unread counts, the timeline without replies, the event `thread`, and the rules of access."""

import json
from uuid import UUID

import pytest
from herald_harness import control
from herald_harness.backups import restore
from herald_harness.cluster import needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.followers import Forum
from herald_harness.http import basic
from herald_harness.network import network
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.room_delivery import message
from herald_harness.sse import Reader
from herald_harness.survival import Surviving
from herald_harness.user_rooms import UserRoom, access_token
from herald_harness.websocket import TEXT, WebSocket


@pytest.fixture
def forum(start):
    return Forum(start())


def subscribe(start, forum, login, query="rooms=all&events=threads", token=None):
    authorization = f"Bearer {token}" if token else basic(forum[login].user)
    return start.keep(Reader(forum.server, f"?{query}", Authorization=authorization)).begun()


def next_state(reader):
    data = next(data for kind, data in iter(reader.event, None) if kind == "thread")
    return data["thread"], data["following"], data["unread"]


# --- who follows ---

@pytest.mark.quick
def test_the_list_has_the_first_unread_reply_or_else_the_newest(forum):
    root, other = forum.post("ann", "root"), forum.post("ann", "other")
    first = forum.post("bob", "first", root)
    forum.post("ann", "own", other)
    last = forum.post("bob", "last", first)
    page = forum.get("ann", "/v1/threads")
    entry = page["threads"][0]
    assert [(one["thread"], one["unread"]) for one in page["threads"]] == [(root, 2), (other, 0)]
    assert (entry["to"], entry["root"]["id"], entry["reply"]["id"]) == ("7b", root, first)
    assert entry["replies"] == {"count": 2, "last": last}
    assert {author["login"] for author in page["authors"].values()} == {"ann", "bob"} and page["next"] is None
    assert forum.state("ann", last) == entry | {"authors": page["authors"]}
    forum.update("ann", first, read=last)
    assert (forum.state("ann", root)["reply"]["id"], forum.unread("ann")) == (last, {root: 0, other: 0})


def test_only_a_reply_or_a_name_in_its_text_overrides_unfollowing(forum):
    root = forum.post("ann", "@cem, look")
    reply = forum.post("bob", "`@dan` is code", root)
    forum.expect(204, "bob", "PUT", f"/v1/activities/log.rooms/{reply}", {"content": "@dan"})
    assert forum.followers(root) == {"ann", "bob", "cem"}
    forum.post("bob", "tagged", root, tags=["dan"])
    assert forum.unread("dan") == {root: 1}
    for login in "ann", "cem", "dan":
        forum.update(login, root, following=False)
    forum.post("bob", "tagged", root, tags=["ann", "cem", "dan"])
    assert forum.followers(root) == {"bob"}
    forum.post("cem", "@dan", root, tags=["dan"])
    assert [forum.unread(login) for login in ("ann", "cem", "dan")] == [{}, {root: 0}, {root: 1}]


def test_the_participants_of_a_conversation_follow_unless_they_unfollowed_left_or_blocked_the_author(forum):
    def followers(root):
        return {login for login in ("ann", "bob", "cem") if root in forum.unread(login)}
    for name, expected in ("plans", {"ann", "bob"}), ("ann-bob-cem-402917", {"ann", "bob", "cem"}):
        room = UserRoom.create(forum, "ann", name, "bob", "cem", private=True)
        root = forum.post("ann", "Shall we meet at 10?", room=room.to)
        forum.post("bob", "The client moved it to 9", root, room.to)
        assert followers(root) == expected
    assert forum.unread("cem") == {root: 1} and forum.get("cem", "/v1/messages?mentions=true")["messages"] == []
    forum.expect(204, "cem", "PUT", f"/v1/threads?{room.to}&thread={root}", {"following": False})
    forum.post("bob", "Or to 8", root, room.to)
    assert followers(root) == {"ann", "bob"}
    forum.expect(204, "cem", "PUT", f"/v1/blocks/{forum['bob'].uuid}")
    assert room.put("ann", "dan").status == 204
    forum.expect(204, "dan", "DELETE", f"{room.path}/members/{forum['dan'].uuid}")
    root = forum.post("ann", "Lunch?", room=room.to)
    forum.post("bob", "Pizza", root, room.to)
    assert followers(root) == {"ann", "bob"} and root not in forum.unread("dan")


def test_following_starts_with_everything_read_and_can_precede_the_replies(forum):
    root = forum.post("ann", "root")
    forum.update("cem", root, following=True)
    forum.update("ann", root, following=False)
    assert forum.state("cem", root).items() >= {"following": True, "reply": None, "replies": {"count": 0, "last": 0}}.items()
    assert forum.unread("cem") == {}
    forum.post("bob", "reply", root)
    for login in "cem", "dan":
        forum.update(login, root, following=True)
    assert [forum.unread(login) for login in ("ann", "cem", "dan")] == [{}, {root: 1}, {root: 0}]


def test_reading_neither_follows_nor_unfollows(forum):
    root = forum.post("ann", "root")
    forum.update("cem", root, read=forum.post("bob", "reply", root))
    assert forum.state("cem", root).items() >= {"following": False, "unread": 0}.items()
    forum.post("bob", "tagged", root, tags=["cem"])
    assert forum.unread("cem") == {root: 1}


def test_a_message_of_more_than_64_kib_adds_followers_only_by_its_tags(forum):
    def post(size, query=""):
        note = {"type": "Note", "content": "@cem", "tag": [{"type": "Mention", "name": "@dan"}], "data": "x" * size}
        return forum.expect(202, "ann", "POST", f"/v1/activities?to=7b{query}", note).json["id"]
    for size, expected in (65_000, {"ann", "cem", "dan"}), (66_000, {"ann", "dan"}):
        large_root, small_root = post(size), forum.post("ann", "root")
        forum.post("ann", "reply", large_root)
        post(size, f"&thread={small_root}")
        assert forum.followers(large_root) == forum.followers(small_root) == expected


@pytest.mark.long
def test_a_reply_adds_100_mentioned_users_and_a_page_has_100_threads(forum):
    logins = [f"user{number}" for number in range(101)]
    forum.import_users("login\n" + "\n".join(logins))
    root = forum.post("ann", "root", room="to=@general")
    forum.post("ann", " ".join(f"@{login}" for login in logins), root, "to=@general", tags=["bob"])
    assert len(tables_of(forum.server)["follows"]["account"]) == 101 and forum.unread("bob") == {}
    for _ in range(100):
        forum.post("bob", "reply", forum.post("ann", "root"))
    first = forum.get("ann", "/v1/threads")
    second = forum.get("ann", f"/v1/threads?before={first['next']}")
    assert (len(first["threads"]), [one["thread"] for one in second["threads"]], second["next"]) == (100, [root], None)
    for _ in range(5):
        forum.post("bob", "x" * 600_000, forum.post("ann", "x" * 600_000))
    assert len(forum.get("ann", "/v1/threads")["threads"]) == 4


# --- access ---

def test_a_mention_adds_nobody_who_cannot_read_the_reply(forum):
    forum.post("cem", "hello", room="with=bob")
    direct, private = forum.post("ann", "@cem", room="with=bob"), UserRoom.create(forum, "ann", "plot", private=True)
    forum.post("ann", "@cem @dan", direct, "with=bob")
    secret = forum.post("ann", "@cem", room=private.to)
    forum.post("ann", "@cem", secret, private.to)
    assert sorted(tables_of(forum.server)["follows"]["thread"]) == [direct, direct, secret]
    assert forum.unread("bob") == {direct: 1}
    for method, body in ("GET", None), ("PUT", {"following": True}):
        assert forum.expect(404, "cem", method, f"/v1/threads?{private.to}&thread={secret}", body).code == "group_absent"
        answers = [forum.expect(404, "cem", method, f"/v1/threads?{room}&thread={thread}", body).json
                   for room in ("to=7b", "with=bob", "with=ann") for thread in (12345, direct, secret)]
        assert answers == answers[:1] * 9 and answers[0]["code"] == "activity_absent"


def test_a_removed_member_learns_nothing_and_a_late_joiner_only_of_later_replies(start, forum):
    root = forum.post("ann", "root")
    forum.post("bob", "early", root)
    reader = subscribe(start, forum, "ann")
    forum.take_out("ann", "7b")
    forum.post("bob", "@ann is away", root)
    assert forum.get("ann", "/v1/threads") == {"threads": [], "authors": {}, "next": None}
    for method, body in ("GET", None), ("PUT", {"following": True}), ("PUT", {"read": root}):
        assert forum.expect(404, "ann", method, f"/v1/threads?to=7b&thread={root}", body).code == "group_absent"
    forum.put("ann", "7b")
    assert forum.unread("ann") == {}
    forum.expect(404, "ann", "GET", f"/v1/threads?to=7b&thread={root}")
    late = forum.post("bob", "late", root)
    assert next_state(reader) == (root, True, 1)
    (entry,) = forum.get("ann", "/v1/threads")["threads"]
    assert (entry["root"], entry["reply"]["id"], entry["replies"]["count"]) == (None, late, 1)
    forum.delete("ann", root)
    assert forum.timeline("ann") == []


def test_a_position_in_the_list_does_not_reveal_a_reply_to_a_removed_member(forum):
    root = forum.post("ann", "root")
    early = forum.post("bob", "early", root)
    forum.take_out("ann", "7b")
    hidden = forum.post("bob", "hidden", root)
    assert sorted(tables_of(forum.server)["follows"]["last"]) == [early, hidden]  # `next` can be any row's value.


def test_a_private_directory_hides_the_current_name_of_an_author_who_has_left(start):
    forum = Forum(start("--directory", "admin"))
    root = forum.post("ann", "root")
    forum.post("bob", "reply", root)
    forum.take_out("bob", "7b")
    for path in "threads", f"threads?to=7b&thread={root}", "messages?to=7b&replies=false":
        assert list(forum.get("ann", f"/v1/{path}")["authors"]) == [forum["ann"].uuid]


def test_the_replies_from_before_a_return_to_a_room_count_as_read(forum):
    room = UserRoom.create(forum, "ann", "plot", "bob")
    root = forum.post("bob", "root", room=room.to)
    forum.post("ann", "early", root, room.to)
    room.leave("bob")
    forum.post("ann", "away", root, room.to)
    assert forum.unread("bob") == {}
    room.join("bob")
    forum.post("ann", "late", root, room.to)
    assert forum.unread("bob") == {root: 1}
    room.put("ann", "cem")
    assert forum.room("cem", f"{room.to}&replies=false")["unread"] == 1


def test_a_blocked_author_adds_nobody_and_is_not_counted(start, forum):
    root, block = forum.post("ann", "root"), f"/v1/blocks/{forum['bob'].uuid}"
    forum.expect(204, "ann", "PUT", block)
    forum.post("bob", "@ann", root)
    forum.post("cem", "reply", forum.post("bob", "@ann"))
    assert forum.unread("ann") == {}
    forum.update("ann", root, following=True)
    reader = subscribe(start, forum, "ann")
    forum.post("bob", "blocked", root)
    shown = forum.post("cem", "shown", root)
    assert next_state(reader) == (root, True, 1) and forum.state("ann", root)["reply"]["id"] == shown
    forum.expect(204, "ann", "DELETE", block)
    assert forum.unread("ann") == {root: 2}


def test_tokens_and_subscriptions_get_only_the_threads_of_their_rooms(start, forum):
    private = UserRoom.create(forum, "ann", "plot", "bob", private=True)
    token = access_token(forum, "bob", control(forum.server, command="token_add", label="app", act_for_everyone=True)["token"])
    everything, limited = subscribe(start, forum, "bob"), subscribe(start, forum, "bob", token=token)
    single, plain = subscribe(start, forum, "bob", "to=7b&events=threads"), subscribe(start, forum, "bob", "to=7b")
    roots = []
    for room in "with=bob", private.to, "to=@general", "to=7b":
        roots.append(forum.post("ann", "root", room=room))
        forum.post("ann", "@bob", roots[-1], room)
    for reader, expected in (everything, roots), (limited, roots[2:]), (single, roots[3:]):
        assert [next_state(reader)[0] for _ in expected] == expected
    forum.post("ann", "last")
    assert [plain.event()[0] for _ in range(3)] == ["room"] * 3
    assert [one["thread"] for one in forum.get(None, "/v1/threads", token=token)["threads"]] == [roots[3], roots[2]]
    for method, body in ("GET", None), ("PUT", {"following": False}), ("PUT", {"read": roots[3]}):
        forum.expect(403, None, method, f"/v1/threads?with=ann&thread={roots[0]}", body, token=token)
        forum.expect(404, None, method, f"/v1/threads?{private.to}&thread={roots[1]}", body, token=token)
    forum.set("herald.general", "off")
    assert roots[2] not in forum.unread("bob")


# --- the timeline and the markers ---

def test_the_timeline_has_replies_with_in_room_or_all_and_a_placeholder_for_a_deleted_root(forum):
    root, lonely = forum.post("ann", "@all root"), forum.post("ann", "lonely")
    forum.post("ann", "hidden reply", root)
    both, everyone = forum.post("bob", "shown reply", root, "to=7b&in_room=true"), forum.post("cem", "@all", root)
    last = forum.post("bob", "hidden", root)
    assert [(one["id"], "in_room" in one) for one in forum.timeline("dan", "&after=0")] == [
        (root, False), (lonely, False), (both, True), (everyone, True)]
    assert [one["id"] for one in forum.get("dan", "/v1/messages?to=7b")["messages"] if "in_room" in one] == [both]
    assert forum.room("dan").items() >= {"unread": 4, "last": everyone}.items() and forum.unread("dan") == {}
    assert forum.room("dan", "to=7b").items() >= {"unread": 6, "last": last}.items()
    at = forum.timeline("dan")[-1]["at"]
    for author, deleted in ("ann", root), ("ann", lonely), ("cem", everyone):
        forum.delete(author, deleted)
    for query in "&q=reply", "&by=bob":
        assert [one["id"] for one in forum.timeline("dan", query)] == [both]
    assert forum.timeline("dan", "&by=ann") == []
    page = forum.get("dan", "/v1/messages?to=7b&replies=false")
    assert page["messages"][1:] == [{"id": root, "at": at, "to": "7b", "group": forum.groups["7b"], "deleted": True,
                                     "name": ["log.rooms", root], "author": str(UUID(int=0)), "activity": {},
                                     "replies": {"count": 3, "last": last, "authors": [forum["bob"].uuid, forum["ann"].uuid]}}]
    assert forum["ann"].uuid in page["authors"] and forum.state("dan", root)["root"] is None


def test_a_conversation_with_only_replies_stays_listed(forum):
    root = forum.post("ann", "root", room="with=bob")
    forum.post("ann", "reply", root, "with=bob")
    forum.delete("ann", root)
    assert forum.get("bob", "/v1/read?replies=false")["rooms"][-1].items() >= {"with": "ann", "last": 0}.items()


def test_only_a_marker_without_the_parameter_reads_the_replies(forum):
    root = forum.post("ann", "root")
    first, _, last = forum.post("bob", "one", root), forum.post("bob", "two", root), forum.post("bob", "plain")
    forum.expect(204, "ann", "PUT", "/v1/read?to=7b&replies=false", {"id": last})
    assert (forum.room("ann")["unread"], forum.unread("ann")) == (0, {root: 2})
    forum.expect(204, "ann", "PUT", "/v1/read?to=7b", {"id": first})
    assert (forum.room("ann")["read"], forum.state("ann", root)["read"], forum.unread("ann")) == (last, first, {root: 1})


def test_every_change_reaches_all_devices(start, forum):
    root, reader = forum.post("ann", "root"), subscribe(start, forum, "ann")
    socket = start.keep(WebSocket(forum.server, "?rooms=all&events=threads", Authorization=basic(forum["ann"].user))).begun()
    reply = forum.post("bob", "@all", root)
    assert "in_room" not in socket.line() and next_state(reader) == (root, True, 1)
    assert socket.line()["thread"] == {"to": "7b", "group": forum.groups["7b"], "thread": root, "following": True,
                                       "read": reply - 1, "unread": 1}
    forum.update("ann", root, read=2 ** 53)
    assert next_state(reader) == (root, True, 0) and socket.line()["thread"]["read"] == reply
    forum.update("ann", root, following=False)
    assert next_state(reader) == (root, False, 0) and not socket.line()["thread"]["following"]
    socket.send(TEXT, json.dumps(message(1, to="7b", thread=root, in_room=True)).encode())
    assert socket.line()["in_room"] and reader.event()[1]["in_room"] and next_state(reader) == (root, True, 0)


def test_a_webhook_replies_in_the_room_and_adds_followers(forum):
    forum.ask("POST", "/v1/identities", {"login": "robot", "bot": True})
    hook = "/hooks/" + forum.ask("POST", "/v1/webhooks", {"name": "in", "to": "7b", "as": "robot"})["url"].rpartition("/")[2]
    root = forum.post("ann", "root")
    forum.expect(200, None, "POST", f"{hook}?thread={root}&in_room=true", {"text": "@cem, done"})
    assert forum.timeline("dan")[0]["in_room"] and forum.followers(root) == {"ann", "cem"}
    forum.expect(422, None, "POST", f"{hook}?in_room=true", {"text": "done"})


def test_requests_that_cannot_be_honoured_are_refused(forum):
    root = forum.post("ann", "root")
    thread, key = f"to=7b&thread={root}", {"Idempotency-Key": "k"}
    for path in ("threads?to=7b", f"threads?thread={root}", f"threads?{thread}&before=1", "threads?before=x", "read?replies=no",
                 "messages?replies=false", f"messages?{thread}&replies=false", "messages?to=7b&fold=0&replies=false"):
        forum.expect(400, "ann", "GET", f"/v1/{path}")
    for query, body in ("to=7b", {"read": 1}), (f"thread={root}", {"read": 1}), (thread, []):
        forum.expect(400, "ann", "PUT", f"/v1/threads?{query}", body)
    for body in {}, {"read": -1}, {"read": "1"}, {"following": 1}, {"read": 1, "following": True}:
        forum.expect(422, "ann", "PUT", f"/v1/threads?{thread}", body)
    for query in "to=7b&in_room=true", "in_room=true":
        assert forum.expect(422, "ann", "POST", f"/v1/activities?{query}", {}).json["field"] == "in_room"
    for status, value in (400, "yes"), (202, "true"), (422, "false"):
        forum.expect(status, "ann", "POST", f"/v1/activities?{thread}&in_room={value}", {}, headers=key)


# --- the life of the rows ---

def test_an_export_and_a_restore_have_the_state_and_an_erasure_removes_it(start, forum, tmp_path):
    root = forum.post("ann", "root")
    first = forum.post("bob", "@cem", root, "to=7b&in_room=true")
    forum.post("bob", "two", root)
    forum.update("ann", root, read=first)
    forum.update("cem", root, following=False)
    for command in ("user", "export-data", "ann", tmp_path / "export"), ("backup", tmp_path / "backup"):
        assert herald_run(tmp_path, *command, HERALD_SERVERS=url(forum.server), HERALD_TOKEN=forum.token).returncode == 0
    records = map(json.loads, (tmp_path / "export/data.jsonl").read_text().splitlines())
    assert [one for one in records if one["type"] == "thread"] == [
        {"type": "thread", "room": "7b", "thread": root, "following": True, "read": first}]
    forum.ask("DELETE", f"/v1/identities/{forum['bob'].uuid}")
    forum.ask("POST", f"/v1/identities/{forum['bob'].uuid}/erasure")
    assert forum.unread("ann") == {} and len(tables_of(forum.server)["follows"]["account"]) == 2
    restore(tmp_path, tmp_path / "backup", tmp_path / "restored")
    forum.server = start(data=tmp_path / "restored")
    forum.post("bob", "tagged", root, tags=["cem"])
    assert (forum.unread("ann"), forum.unread("cem"), len(forum.timeline("ann"))) == ({root: 2}, {}, 2)


@needs_etcd
@pytest.mark.long
def test_a_merge_adds_followers_and_loses_the_choices_of_the_rejoining_side(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        forum = Forum(cluster.members[0])
        shared = forum.post("ann", "shared")
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        forum.update("dan", shared, following=True)
        both = forum.post("bob", "@cem", shared, "to=7b&in_room=true")
        forum.update("ann", shared, read=both)
        alone = forum.post("bob", "@dan")
        everyone = forum.post("bob", "@all", alone)
        forum.server = cluster.members[1]
        forum.post("ann", "elsewhere", room="with=bob")
        cluster.come_together()
        cluster.await_same()
        assert [forum.unread(login) for login in ("ann", "cem", "dan")] == [{shared: 1}, {shared: 1}, {alone: 1}]
        assert [one["id"] for one in forum.timeline("ann")] == [everyone, alone, both, shared]
        await_equal_tables(cluster)
