"""Unread marks, saved messages, favourites and statuses: their rules, their event, and who may see them."""

import json
from contextlib import closing
from datetime import date

import pytest
from herald_harness import control
from herald_harness.backups import restore
from herald_harness.command import DONE, herald_run, url
from herald_harness.followers import Forum
from herald_harness.http import Http, basic
from herald_harness.limited_app import Member, Streams
from herald_harness.openid import Provider
from herald_harness.places import WallClock
from herald_harness.replicas import tables_of
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom, access_token

AWAY = {"text": "<b>Away</b>", "paused_until": "2097-01-01T08:00:00.000Z"}


class Habits(Forum):
    def mark(self, login, message, room="to=7b", thread=0, status=204):
        self.expect(status, login, "PUT", f"/v1/threads?{room}&thread={thread}" if thread else f"/v1/read?{room}",
                    {"unread": message})

    def marked(self, login, room="to=7b&replies=false"):
        return self.room(login, room).get("marked")

    def save(self, login, *messages, method="PUT", status=204):
        for message in messages:
            self.expect(status, login, method, f"/v1/activities/log.rooms/{message}/saved")

    def saved(self, login, query=""):
        return [one["id"] for one in self.get(login, f"/v1/messages?saved=true&after=0{query}")["messages"]]

    def favor(self, login, room, favorite=True, status=204):
        return self.expect(status, login, "PUT", f"/v1/read?{room}", {"favorite": favorite})

    def favorites(self, login):
        return [one.get("to") or one["with"] for one in self.get(login, "/v1/read")["rooms"] if one.get("favorite")]

    def status_path(self, login):
        return f"/v1/identities/{self[login].uuid}/status"

    def set_status(self, login, body, status=204):
        return self.expect(status, login, "PUT", self.status_path(login), body)

    def listed_status(self, reader, login):
        path = f"/v1/groups/{self.groups['7b']}/members?details=true&users={login}"
        return self.get(reader, path)["members"][0].get("status")

    def subscribe(self, start, login, query="rooms=all&events=habits", token=None):
        authorization = f"Bearer {token}" if token else basic(self[login].user)
        return start.keep(Reader(self.server, f"?{query}", Authorization=authorization)).begun()

    def run(self, home, login, *words):
        done = herald_run(home, *words, "-u", login, "--password", self[login].secret, HERALD_SERVERS=url(self.server))
        assert done.returncode == DONE, done
        return done.stdout


@pytest.fixture
def forum(start):
    return Habits(start())


def events_before_a_message(reader):
    """Returns the data of each event that precedes the next room message, by its kind."""
    events = []
    while (event := reader.event())[0] != "room":
        events.append((event[0], {name: value for name, value in event[1].items() if name not in ("group", "peer")}))
    return events


# --- marks ---

@pytest.mark.quick
def test_only_null_clears_a_mark_and_the_marker_stays(forum):
    own, second, third = forum.post("ann", "one"), forum.post("bob", "two"), forum.post("bob", "three")
    forum.post("bob", "a reply", second)
    assert forum.marked("ann") is None
    forum.mark("ann", second)
    forum.expect(204, "ann", "PUT", "/v1/read?to=7b&replies=false", {"id": third})
    forum.post("ann", "four")
    assert forum.room("ann").items() >= {"read": third, "unread": 0}.items()
    assert forum.marked("ann") == {"id": second, "count": 2} and forum.marked("ann", "to=7b") == {"id": second, "count": 3}
    assert forum.unread("bob") == {second: 0} and forum.marked("bob") is None
    forum.mark("ann", own)
    assert forum.marked("ann") == {"id": own, "count": 2}
    forum.mark("ann", last := forum.post("ann", "five"))
    assert forum.marked("ann") == {"id": last, "count": 1}
    forum.mark("ann", None)
    assert forum.marked("ann") is None


def test_a_mark_in_a_thread_follows_it(forum):
    root, other = forum.post("ann", "root"), forum.post("ann", "other")
    first, _ = forum.post("bob", "one", root), forum.post("bob", "two", root)
    forum.mark("cem", first, thread=root)
    entry, = forum.get("cem", "/v1/threads")["threads"]
    assert (entry["following"], entry["unread"], entry["marked"]) == (True, 0, {"id": first, "count": 2})
    forum.update("cem", root, read=forum.post("bob", "three", root))
    assert forum.state("cem", root)["marked"] == {"id": first, "count": 3} and forum.marked("cem") is None
    forum.mark("cem", other, thread=root, status=404)
    forum.update("cem", root, following=False)
    assert "marked" not in forum.state("cem", root)
    forum.mark("cem", None, thread=root)
    assert not forum.state("cem", root)["following"]
    forum.mark("cem", first, thread=root)
    for following in False, True:
        forum.update("cem", root, following=following)
    assert "marked" not in forum.state("cem", root)
    forum.mark("cem", other, thread=other)
    assert [one["marked"]["id"] for one in forum.get("cem", "/v1/threads")["threads"] if one["reply"] is None] == [other]
    forum.mark("cem", first, thread=root)
    forum.delete("bob", first)
    assert "marked" not in forum.state("cem", root)


def test_the_first_page_of_threads_has_the_marked_threads_of_later_pages(forum):
    def page(query=""):
        found = forum.get("ann", "/v1/threads" + query)
        return [one["thread"] for one in found["threads"]], found["next"]

    roots = [forum.post("ann", "root") for _ in range(102)]
    replies = [forum.post("bob", "reply", root) for root in roots]
    for index in 0, 50:
        forum.mark("ann", replies[index], thread=roots[index])
    first, position = page()
    assert first == [*reversed(roots[2:]), roots[0]]
    assert page(f"?before={position}") == ([roots[1], roots[0]], None)


def test_a_mark_needs_a_message_that_its_conversation_shows(forum):
    root, secret = forum.post("ann", "root"), forum.post("ann", "secret", room="with=bob")
    for message in secret, forum.post("ann", "reply", root), root + 1:
        forum.mark("cem", message, status=404)
    forum.mark("cem", secret, "with=ann", status=404)
    for body in {"unread": 0}, {"unread": "1"}, {"unread": True}, {"unread": root, "id": root}:
        forum.expect(422, "cem", "PUT", "/v1/read?to=7b", body)
    for login in "cem", "dan":
        forum.mark(login, root)
    forum.take_out("cem", "7b")
    forum.put("cem", "7b")
    forum.post("ann", "later")
    assert forum.marked("cem") is None and forum.marked("dan")
    forum.delete("ann", root)
    assert forum.marked("dan") is None


def test_the_command_shows_a_mark_and_clears_it(forum, home):
    _, second, third = (forum.post("bob", text) for text in ("one", "two", "three"))
    forum.expect(204, "ann", "PUT", "/v1/read?to=7b", {"id": third})
    forum.mark("ann", second)
    assert "to 7b: 2 unread" in forum.run(home, "ann", "rooms")
    forum.run(home, "ann", "history", "--to", "7b", "--before", str(second), "--mark-read")
    lines = forum.run(home, "ann", "history", "--to", "7b", "--unread", "--mark-read").splitlines()
    assert [int(line.split()[0]) for line in lines] == [second, third] and forum.marked("ann") is None


# --- saved messages ---

def test_the_saved_list_has_only_what_the_user_can_read_now(forum):
    room = UserRoom.create(forum, "bob", "plans", "ann", private=True)
    kept, deleted, purged = forum.post("bob", "kept"), forum.post("bob", "deleted"), forum.post("cem", "purged")
    reply, private, direct = forum.post("bob", "reply", deleted), forum.post("bob", "x", room=room.to), \
        forum.post("bob", "direct", room="with=ann")
    forum.post("bob", "not saved")
    forum.save("ann", kept, kept, deleted, purged, reply, private, direct)
    forum.save("cem", private, direct, status=404)
    assert forum.saved("ann") == [kept, deleted, purged, reply, private, direct] and forum.saved("bob") == []
    forum.expect(204, "bob", "PUT", f"/v1/activities/log.rooms/{kept}", {"content": "edited"})
    forum.delete("bob", deleted)
    forum.ask("DELETE", "/v1/messages?by=cem")
    forum.expect(204, "bob", "DELETE", f"/v1/rooms/{room.uuid}/members/{forum['ann'].uuid}")
    assert forum.saved("ann") == [kept, reply, direct]
    for message in kept, forum.post("bob", "pinned"):
        forum.expect(204, "bob", "PUT", f"/v1/activities/log.rooms/{message}/pin")
    for query in "&q=edited", "&pinned=true", "&to=7b&replies=false":
        assert forum.saved("ann", query) == [kept], query
    forum.save("ann", kept, kept, method="DELETE")
    assert forum.saved("ann", "&to=7b") == [reply]


def test_nobody_else_learns_what_a_user_has_saved(start, forum):
    root = forum.post("ann", "root")
    reply = forum.post("bob", "reply", root)
    token = access_token(forum, "ann", control(forum.server, command="token_add", label="app", act_for_everyone=True)["token"])
    everything = "rooms=all&events=habits,updated,threads,details"
    others = [forum.subscribe(start, "bob", everything), forum.subscribe(start, "ann", everything, token),
              forum.subscribe(start, "ann", "rooms=all&events=updated")]
    own, changes = forum.subscribe(start, "ann"), tables_of(forum.server)["changes"]
    forum.save("ann", root, reply)
    assert [own.event()[1]["id"] for _ in range(2)] == [root, reply]
    forum.post("cem", "the end")
    assert [[one for one in events_before_a_message(reader) if "online" not in one[1]] for reader in others] == [[], [], []]
    assert tables_of(forum.server)["changes"] == changes and forum.server.count_log(str(root)) == 0
    for path in "/v1/messages", "/v1/threads", f"/v1/threads?to=7b&thread={root}":
        texts = [json.dumps(one) for one in (forum.get("ann", path), forum.get("bob", path), forum.get(None, path, token=token))]
        assert [text.count('"saved": true') for text in texts] == [2, 0, 0]
    for method, path in ("GET", "/v1/messages?saved=true"), *((one, f"/v1/activities/log.rooms/{root}/saved")
                                                              for one in ("PUT", "DELETE")):
        forum.expect(403, None, method, path, token=token)


@pytest.mark.parametrize("flow, is_limited", [("client", False), ("code", True)])
def test_an_application_that_acts_for_the_user_or_is_limited_sees_nothing_saved(start, flow, is_limited):
    member = Member(site := Provider(start()))
    room = member.add_group()
    token, message = member.token(member.add_app(*[room] * is_limited), flow), member.post(room, "hello")
    with closing(Streams(site, token, f"{room.query}&events=habits")) as streams:
        member.ask("PUT", f"/v1/activities/log.rooms/{message}/saved")
        member.ask("PUT", f"/v1/identities/{member.user.uuid}/status", AWAY)
        member.ask("PUT", f"/v1/read?{room.query}", {"unread": message})
        assert streams.until("marked") == ""
    assert b"saved" not in site.request("GET", f"/v1/messages?{room.query}", token=token).body
    assert site.request("GET", f"/v1/messages?{room.query}&saved=true", token=token).status == 403
    members = site.request("GET", f"/v1/groups/{room.uuid}/members?details=true", token=token)
    assert members.status == 200 and (b"Away" in members.body) != is_limited


# --- statuses ---

@pytest.mark.open
def test_only_signed_in_users_who_know_the_user_and_are_not_blocked_see_a_status(start, forum):
    changes, watcher = tables_of(forum.server)["changes"], forum.subscribe(start, "bob", "rooms=all&events=habits,details")
    forum.set_status("ann", AWAY)
    assert tables_of(forum.server)["changes"] == changes
    forum.post("ann", "hello", room="with=bob")
    assert [one for one in events_before_a_message(watcher) if "online" not in one[1]] == []
    forum.expect(204, "ann", "PUT", f"/v1/blocks/{forum['cem'].uuid}")
    path = forum.status_path("ann")
    assert [(forum.get(login, path), forum.listed_status(login, "ann")) for login in ("bob", "cem")] == [(AWAY, AWAY), ({}, None)]
    forum.expect(401, None, "GET", path)
    assert forum.listed_status("ann", "bob") is None
    assert "Away" not in json.dumps([forum.get(None, f"/v1/identities/{forum['ann'].uuid}"),
                                     forum.ask("GET", f"/v1/identities/{forum['ann'].uuid}/history")])
    forum.server.stop()
    forum.server = start.restart(forum.server, "--directory", "admin")
    assert [forum.get("ann", path), forum.get("dan", path), forum.listed_status("dan", "ann")] == [AWAY] * 3
    for login in "bob", "dan":
        forum.take_out(login, "7b")
    assert forum.get("bob", path) == AWAY, "a direct conversation is enough"
    forum.expect(404, "dan", "GET", path)


def test_only_the_user_sets_a_status_and_an_admin_deletes_it(start, home):
    forum = Habits(start(self_service="password"))
    path, pause = forum.status_path("ann"), {"paused_until": AWAY["paused_until"]}
    token = access_token(forum, "ann", control(forum.server, command="token_add", label="app", act_for_everyone=True)["token"])
    forum.set_status("ann", AWAY, 403)
    forum.set_status("ann", pause)
    assert herald_run(home, "admin", "add", "dan", "--data", forum.server.directory).returncode == DONE
    for login, more in ("bob", {}), ("dan", {}), (None, {"token": token}), (None, {"token": forum.token}):
        forum.expect(403, login, "PUT", path, {}, **more)
    password = forum.expect(201, "ann", "POST", f"/v1/identities/{forum['ann'].uuid}/credentials",
                            {"kind": "app_password", "label": "bot"}).json["password"]
    with Http(forum.server) as http:
        assert http.request("PUT", path, {}, user=("ann", password)).status == 403
    for login, more in ("bob", {}), (None, {"token": token}):
        forum.expect(403, login, "DELETE", path, **more)
    assert forum.get("ann", path) == pause
    forum.expect(204, "dan", "DELETE", path)
    assert forum.get("ann", path) == {}
    forum.server.wait_log("event=status_deleted")
    forum.expect(404, "dan", "DELETE", f"/v1/identities/{forum.groups['7b']}/status")


def test_the_parts_of_a_status_end_at_their_times_without_a_write(start, tmp_path):
    clock, year = WallClock(tmp_path), date.today().year
    forum = Habits(start(env=clock.env))
    for body in ({"text": "é" * 101}, {"text": "two\nlines"}, {"text_until": "2097-01-01T00:00:00Z"}, {"paused_until": "soon"},
                 {"text": "x", "paused_until": "2097-01-01T08:00"}, {"emoji": "x"}):
        assert forum.set_status("ann", body, 422).json["field"] == list(body)[-1]
    assert forum.set_status("ann", {"paused_until": "1999-01-01"}, 422).json["detail"].startswith("the date must be")
    forum.set_status("ann", {"text": "😀" * 100, "text_until": f"{year + 4}-01-01T01:00:00+01:00",
                             "paused_until": f"{year + 2}-01-01T00:00:00Z"})
    text = {"text": "😀" * 100, "text_until": f"{year + 4}-01-01T00:00:00.000Z"}
    assert forum.get("bob", forum.status_path("ann")) == text | {"paused_until": f"{year + 2}-01-01T00:00:00.000Z"}
    stored = tables_of(forum.server)["statuses"]
    for days, expected in (800, text), (1600, {}):
        clock.jump(days * 86400)
        assert forum.get("bob", forum.status_path("ann")) == expected
    assert tables_of(forum.server)["statuses"] == stored


# --- favourites ---

def test_favourites_are_private_and_survive_a_kill(start, forum):
    forum.post("bob", "direct", room="with=ann")
    for room in "to=7b", "to=@general", "with=bob", "with=ann", "to=7b":
        forum.favor("ann", room)
    forum.favor("ann", "to=@general", False)
    forum.server.kill()
    forum.server = start(data=forum.server.directory)
    assert forum.favorites("ann") == ["7b", "bob", "ann"] and forum.favorites("bob") == []
    assert forum.favor("ann", "to=7b", "yes", status=422).json["detail"] == "favorite must be true or false"
    forum.expect(422, "ann", "PUT", "/v1/read?to=7b", {"favorite": False, "id": 1})


def test_a_favourite_needs_access_to_its_room_and_ends_with_the_room_or_the_partner(forum):
    room = UserRoom.create(forum, "bob", "plans")
    forum.favor("ann", room.to, status=404)
    for one in "to=7b", "with=bob":
        forum.favor("ann", one)
    forum.favor("cem", "to=@general")
    forum.favor("bob", room.to)
    forum.ask("DELETE", f"/v1/groups/{forum.groups['7b']}/members/{forum['ann'].uuid}")
    assert forum.favorites("ann") == ["bob"]
    for path in f"/v1/groups/{forum.groups['7b']}", f"/v1/identities/{forum['bob'].uuid}":
        forum.ask("DELETE", path)
    assert len(tables_of(forum.server)["favorites"]["account"]) == 1 and forum.favorites("cem") == ["@general"]


def test_a_favourite_without_a_message_reveals_no_user_of_a_private_directory_and_nothing_to_a_narrow_token(start, forum):
    forum.favor("ann", "with=bob")
    token = access_token(forum, "ann", control(forum.server, command="token_add", label="app", act_for_everyone=True)["token"])
    listed = forum.get(None, "/v1/read", token=token)["rooms"]
    forum.expect(403, None, "PUT", "/v1/read?with=bob", {"favorite": False}, token=token)
    assert forum.favorites("ann") == ["bob"] and not any("with" in one for one in listed)
    forum.server.stop()
    forum.server = start("--directory", "admin", data=forum.server.directory)
    assert forum.favorites("ann") == []


# --- all of them ---

def test_the_users_own_subscriptions_get_each_change_once_and_no_read_event(start, forum):
    root, direct = forum.post("bob", "root"), forum.post("bob", "direct", room="with=ann")
    reply = forum.post("bob", "reply", root)
    everything, single = forum.subscribe(start, "ann"), forum.subscribe(start, "ann", "with=bob&events=habits")
    steps = [(lambda: forum.mark("ann", root), {"to": "7b", "marked": {"id": root, "count": 1}}),
             (lambda: forum.mark("ann", reply, thread=reply), {"to": "7b", "thread": root, "marked": {"id": reply, "count": 1}}),
             (lambda: forum.mark("ann", None), {"to": "7b", "marked": None}),
             (lambda: forum.save("ann", direct), {"with": "bob", "id": direct, "saved": True}),
             (lambda: forum.save("ann", direct, method="DELETE"), {"with": "bob", "id": direct, "saved": False}),
             (lambda: forum.favor("ann", "to=7b"), {"to": "7b", "favorite": True}),
             (lambda: forum.favor("ann", "to=7b", False), {"to": "7b", "favorite": False})]
    for step, expected in steps:
        step()
        step()
        kind, data = everything.event()
        assert kind == "habit" and data.items() >= expected.items()
    for status in AWAY, {}:
        forum.set_status("ann", status)
        assert everything.event() == ("habit", {"status": status})
    forum.post("bob", "the end", room="with=ann")
    assert events_before_a_message(everything) == [] and [one[1]["id"] for one in events_before_a_message(single)] == [direct] * 2


def test_an_export_and_a_restore_have_the_state_and_an_erasure_removes_it(start, forum, tmp_path):
    root = forum.post("bob", "root")
    reply = forum.post("bob", "reply", root)
    forum.mark("ann", root)
    forum.mark("ann", reply, thread=root)
    forum.save("ann", reply)
    forum.set_status("ann", AWAY)
    forum.favor("ann", "to=7b")
    forum.favor("ann", "with=bob")
    for command in ("user", "export-data", "ann", tmp_path / "export"), ("backup", tmp_path / "backup"):
        assert herald_run(tmp_path, *command, HERALD_SERVERS=url(forum.server), HERALD_TOKEN=forum.token).returncode == DONE
    records = map(json.loads, (tmp_path / "export/data.jsonl").read_text().splitlines())
    assert [one for one in records if one["type"] in ("unread_mark", "saved_message", "status", "favorite")] == [
        {"type": "unread_mark", "room": "7b", "message": root}, {"type": "unread_mark", "room": "7b", "message": reply},
        {"type": "saved_message", "message": reply},
        {"type": "status", "text": AWAY["text"], "text_until": None, "paused_until": "2097-01-01T08:00:00Z"},
        {"type": "favorite", "room": "7b"}, {"type": "favorite", "with": "bob"}]
    assert AWAY["text"] in (tmp_path / "export/account.txt").read_text()
    forum.ask("POST", f"/v1/identities/{forum['ann'].uuid}/erasure")
    tables = tables_of(forum.server)
    assert not any(tables[name].get("account") for name in ("saved", "statuses", "favorites", "habit_changes", "reads"))
    assert not any(tables["follows"]["marked"])
    restore(tmp_path, tmp_path / "backup", tmp_path / "restored")
    forum.server = start(data=tmp_path / "restored")
    assert (forum.marked("ann")["id"], forum.state("ann", root)["marked"]["id"], forum.saved("ann")) == (root, reply, [reply])
    assert forum.get("bob", forum.status_path("ann")) == AWAY
    assert forum.favorites("ann") == ["7b", "bob"]
