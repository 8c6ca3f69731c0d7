"""Reactions, pins and typing, with their events `updated` and `typing`."""

import time
from urllib.parse import quote

import pytest
from herald_harness import control, eventually
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.http import Http, basic
from herald_harness.network import network
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.room_delivery import Subscriber, posted, request
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.survival import Surviving
from herald_harness.user_rooms import UserRoom, access_token
from herald_harness.websocket import WebSocket

THUMB, HEART = "\U0001f44d", "\u2764\ufe0f"


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"]}, "z")


def subscribe(start, school, login, query="?rooms=all&events=updated,typing", server=None, place=""):
    return start.keep(Reader(server or school.server, query, place, Authorization=basic(school[login].user))).begun()


def post(school, login, room, number=0, **more):
    return posted(school, login, room, number, **more)["id"]


def react(school, login, message, emoji=THUMB, method="PUT", **more):
    return request(school, login, method, f"/v1/activities/log.rooms/{message}/reactions/{quote(emoji)}", **more)


def pin(school, login, message, method="PUT", **more):
    return request(school, login, method, f"/v1/activities/log.rooms/{message}/pin", **more)


def typing(school, login, room, **more):
    return request(school, login, "POST", f"/v1/typing?{room}", **more)


def set_preferences(school, login, blocked):
    return (request(school, None, "PUT", "/v1/topic?to=7b", {"topic": "Exams"}, token=school.token),
            request(school, login, "PUT", "/v1/notify?to=7b", {"notify": "all"}),
            request(school, login, "PUT", f"/v1/blocks/{school[blocked].uuid}"))


def done(*answers):
    assert [answer.status for answer in answers] == [204] * len(answers), answers


def history(school, login, query, **more):
    return request(school, login, "GET", f"/v1/messages?{query}", **more).json["messages"]


def reaction(school, emoji, *logins, **more):
    return {"emoji": emoji, "count": len(logins), "users": [school[login].uuid for login in logins]} | more


def next_message(reader):
    """Skips `changed`, and returns the number in the next event, which must be a message."""
    while (event := reader.event())[0] == "changed":
        pass
    assert event[0] == "room", event
    return event[1]["activity"]["n"]


def test_reactions_and_pins_reach_the_history_and_the_subscribers_that_ask(start, school):
    assert "rooms" in request(school, None, "GET", "/v1/features").json["features"]
    for room, fields in (("to=7b", {"to": "7b", "group": school.groups["7b"]}),
                         ("to=@general", {"to": "@general", "group": "ffffffff-ffff-ffff-ffff-ffffffffffff"}),
                         ("with=y", {"with": "y", "peer": school["y"].uuid})):
        message = post(school, "x", room)
        reader, plain = subscribe(start, school, "x"), subscribe(start, school, "x", "?rooms=all&events=members")
        web = start.keep(WebSocket(school.server, f"?{room}&events=updated", Authorization=basic(school["x"].user))).begun()
        tcp = start.keep(Subscriber(school.server, school["x"], rooms="all"))
        done(react(school, "y", message))
        update = fields | {"id": message, "files": [], "reactions": [reaction(school, THUMB, "y")], "pinned": False}
        assert reader.event() == ("updated", update)
        line = web.line()
        assert line == {"command": "HERALD", "updated": update, "cursor": line["cursor"]}
        done(react(school, "x", message, "\u2764"), react(school, "y", message, HEART), react(school, "y", message),
             pin(school, "y", message))
        [stored] = history(school, "x", room)
        assert stored["reactions"] == [reaction(school, THUMB, "y", me=False), reaction(school, HEART, "x", "y", me=True)]
        assert stored["pinned"] is True
        done(*(react(school, login, message, emoji, "DELETE") for login in "xy" for emoji in (THUMB, HEART)),
             pin(school, "x", message, "DELETE"))
        assert not {"reactions", "pinned"} & set(history(school, "x", room)[0])
        while reader.event() != ("updated", fields | {"id": message, "files": [], "reactions": [], "pinned": False}):
            pass
        post(school, "x", room, 1)
        assert next_message(plain) == 1
        tcp.next("ROOM_BROADCAST", activity=lambda activity: activity["n"] == 1)
        tcp.close()


def test_a_resumed_stream_gets_one_update_and_edits_keep_reactions(start, school):
    old = post(school, "x", "to=7b", 1)
    place = subscribe(start, school, "y").place
    new = post(school, "x", "to=7b", 2)
    done(react(school, "y", new), react(school, "x", old), react(school, "y", old), pin(school, "x", old))
    reader, plain = subscribe(start, school, "y", place=place), subscribe(start, school, "y", "?rooms=all", place=place)
    both = [reaction(school, THUMB, "x", "y")]

    def summary(event):
        return event[0], event[1]["id"], event[1].get("reactions"), event[1].get("pinned")
    assert [summary(reader.event()) for _ in range(3)] == [
        ("room", new, [reaction(school, THUMB, "y")], None), ("updated", new, [reaction(school, THUMB, "y")], False),
        ("updated", old, both, True)]
    assert summary(plain.event()) == ("room", new, None, None)
    done(request(school, "x", "PUT", f"/v1/activities/log.rooms/{old}", {"n": 3}))
    assert summary(reader.event()) == ("edited", old, both, True)
    assert summary(plain.event()) == ("edited", old, None, None)
    [room] = request(school, "y", "GET", "/v1/read?to=7b").json["rooms"]
    assert (room["last"], room["unread"]) == (new, 2)
    done(request(school, "x", "DELETE", f"/v1/activities/log.rooms/{old}"))
    late = subscribe(start, school, "y", place=place)
    assert [late.event()[0] for _ in range(3)] == ["room", "updated", "gone"]


def test_the_list_of_pins_can_be_paged_and_searched(school):
    ids = [post(school, "x", "to=7b", word) for word in ("apple", "pear", "plum", "apple pie")]
    direct = post(school, "x", "with=y", "apple")
    done(*(pin(school, "y", message) for message in (ids[3], ids[0], ids[2], direct)), react(school, "y", ids[1]))

    def listed(query):
        page = request(school, "x", "GET", f"/v1/messages?pinned=true&{query}").json
        return [message["id"] for message in page["messages"]], page["next"]
    assert listed("to=7b&limit=2") == ([ids[3], ids[2]], ids[2])
    assert listed(f"to=7b&before={ids[2]}") == ([ids[0]], None)
    assert listed("after=0&q=apple") == ([ids[0], ids[3], direct], None)
    assert len(history(school, "x", "to=7b&pinned=false")) == 4
    assert request(school, "x", "GET", "/v1/messages?pinned=maybe").code == "parameter_invalid"


def test_nobody_learns_of_a_message_that_is_not_in_their_history(start, school):
    earlier_message, private = post(school, "x", "to=7b"), post(school, "x", "with=y")
    post(school, "z", "with=x")
    post(school, "z", "with=y")
    assert react(school, "z", earlier_message).code == "activity_absent"
    school.put("z", "7b")
    reader = subscribe(start, school, "z")
    place = reader.place
    for message in earlier_message, private, 1, 2 ** 64 - 1, "first":
        for method in "PUT", "DELETE":
            assert react(school, "z", message, method=method).code == pin(school, "z", message, method).code == "activity_absent"
    public = posted(school, "z", "", 0)["name"]
    assert reader.event()[0] == "heard"
    assert request(school, "z", "PUT", f"/v1/activities/{quote(public[0])}/{public[1]}/pin").code == "activity_absent"
    done(react(school, "x", earlier_message), pin(school, "x", earlier_message), pin(school, "x", private))
    post(school, "x", "to=7b", 1)
    assert next_message(reader) == next_message(subscribe(start, school, "z", "?to=7b&events=updated", place=place)) == 1
    assert history(school, "z", "pinned=true") == []
    school.change_group("7b", past="all")
    done(react(school, "z", earlier_message))


def test_readers_react_and_only_users_who_may_post_pin_and_type(school):
    message, direct = post(school, "x", "to=7b"), post(school, "x", "with=y")
    school.change_group("7b", speakers="00000000-0000-0000-0000-000000000001")
    done(react(school, "y", message))
    for answer in pin(school, "y", message), pin(school, "y", message, "DELETE"), typing(school, "y", "to=7b"):
        assert answer.code == "not_a_speaker"
    school.put("y", "7b", muted=True)
    assert react(school, "y", message, HEART).code == "not_a_speaker"
    done(react(school, "y", message, method="DELETE"))
    assert [typing(school, "z", room).code for room in ("to=7b", "with=nobody", "")] == [
        "group_absent", "identity_absent", "parameter_invalid"]
    school.set("herald.direct", "off")
    refused = pin(school, "y", direct)
    assert (refused.code, typing(school, "y", "with=x").code) == ("not_a_speaker", "identity_absent")
    assert "direct messages" in refused.json["detail"]
    for credentials, status in ({}, 401), ({"token": school.token}, 403):
        assert react(school, None, message, **credentials).status == typing(school, None, "to=7b", **credentials).status == status


def test_a_token_for_group_chat_reaches_neither_direct_messages_nor_private_rooms(school):
    rooms = "to=7b", UserRoom.create(school, "x", "open").to, UserRoom.create(school, "x", "secret", private=True).to, "with=y"
    token = access_token(school, "x", control(school.server, command="token_add", label="app", act_for="7b")["token"])
    statuses = []
    for room in rooms:
        message = post(school, "x", room)
        statuses.append([send(school, None, target, token=token).status
                         for send, target in ((react, message), (pin, message), (typing, room))])
    assert statuses == [[204, 204, 204], [204, 204, 204], [404, 404, 404], [404, 404, 403]]


def test_a_user_room_takes_annotations_from_its_members_until_it_is_archived(start, school):
    room = UserRoom.create(school, "x", "lunch", "y")
    message = post(school, "x", room.to)
    member, outsider = subscribe(start, school, "x"), subscribe(start, school, "z")
    groups_only = subscribe(start, school, "x", "?rooms=true&events=updated,typing")
    assert (react(school, "z", message).code, typing(school, "z", room.to).code) == ("activity_absent", "group_absent")
    done(typing(school, "y", room.to))
    assert member.event() == ("typing", {"to": "@lunch", "group": room.uuid, "author": school["y"].uuid})
    done(react(school, "y", message))
    assert member.event()[1]["reactions"] == [reaction(school, THUMB, "y")]
    posted(school, "x", "", 1)
    assert outsider.event()[0] == groups_only.event()[0] == "heard"
    assert room.change("x", archived=True).status == 200
    for answer in (react(school, "x", message), react(school, "y", message, method="DELETE"), pin(school, "x", message),
                   typing(school, "x", room.to)):
        assert answer.code == "not_a_speaker" and "archived" in answer.json["detail"]
    assert history(school, "x", room.to)[0]["reactions"] == [reaction(school, THUMB, "y", me=False)]


def test_a_refusal_names_the_invalid_emoji_or_the_limit(start):
    school = School(start(publish_limit="64KiB"), {"7b": ["x"]})
    message = post(school, "x", "to=7b")
    for text in "a", "<b>", THUMB * 2, "\u200d".join([THUMB] * 10), b"\xff", "\0":
        answer = react(school, "x", message, text)
        assert (answer.code, answer.json["field"]) == ("parameter_invalid", "emoji") and "64 bytes" in answer.json["detail"]
    done(*(react(school, "x", message, chr(0x1f600 + number)) for number in range(20)))
    answer = react(school, "x", message)
    assert answer.code == "full" and "20 different emoji" in answer.json["detail"]
    for _ in range(20):
        subscribe(start, school, "x", "?rooms=all")
    with Http(school.server) as http:
        # The limit admits 12 pins a second, and eventually() slows down to 5 attempts a second, so each attempt is a burst.
        path, user = f"/v1/activities/log.rooms/{message}/pin", school["x"].user
        eventually(lambda: any(http.request("PUT", path, user=user).status == 429 for _ in range(50)), "publish_limit applies")


def test_a_reaction_lists_twenty_users_and_forgets_deleted_accounts(start):
    logins = [f"user{number:02}" for number in range(22)]
    school = School(start(), {}, *logins)
    message = post(school, logins[1], "to=@general")
    done(*(react(school, login, message) for login in logins))
    assert history(school, logins[-1], "")[0]["reactions"] == [reaction(school, THUMB, *logins[:20], count=22, me=True)]
    reader = subscribe(start, school, logins[1])
    school.change(logins[2], disabled=True)
    assert react(school, logins[2], message, method="DELETE").status == 401
    school.ask("DELETE", f"/v1/identities/{school[logins[0]].uuid}")
    while (event := reader.event())[0] == "changed":
        pass
    assert event[1]["reactions"] == [reaction(school, THUMB, *logins[1:21], count=21)]


def test_annotations_and_preferences_survive_a_crash_and_a_restore(start, school, home, tmp_path):
    message = post(school, "x", "to=7b")
    place = subscribe(start, school, "y").place
    done(react(school, "y", message), pin(school, "y", message), *set_preferences(school, "y", "x"))
    school.server.kill()
    restarted = start(data=school.server.directory)
    backup = herald_run(home, "backup", tmp_path / "backup", HERALD_SERVERS=url(restarted), HERALD_TOKEN=school.token)
    assert backup.returncode == 0, backup
    assert herald_run(home, "restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == 0
    restored = start(data=tmp_path / "restored")
    [stored] = history(school, "y", "pinned=true", server=restored)
    assert stored["reactions"] == [reaction(school, THUMB, "y", me=True)]
    for since in {"place": place}, {"query": f"?to=7b&events=updated&since={message}"}:
        reader = subscribe(start, school, "y", server=restored, **since)
        while (event := reader.event())[0] == "missed":
            pass
        assert (event[0], event[1]["id"], event[1]["pinned"]) == ("updated", message, True)
    [room] = request(school, "y", "GET", "/v1/read?to=7b", server=restored).json["rooms"]
    assert (room["topic"], room["notify"]) == ("Exams", "all")
    assert typing(school, "x", "with=y", server=restored).code == "blocked"


def test_typing_reaches_the_other_members_once_and_is_not_replayed(start, school):
    school.add_group("live", "x", "y")
    school.change_group("live", history=False)
    reader, own, outsider = (subscribe(start, school, login) for login in "yxz")
    plain, place = subscribe(start, school, "y", "?rooms=all&events=updated"), reader.place
    web = start.keep(WebSocket(school.server, "?with=x&events=typing", Authorization=basic(school["y"].user))).begun()
    began = time.monotonic()
    done(*(typing(school, "x", room) for room in ("to=7b", "to=7b", "with=y", "to=live")))
    quick = time.monotonic() - began < 3
    author = {"author": school["x"].uuid}
    assert reader.event() == ("typing", {"to": "7b", "group": school.groups["7b"]} | author)
    line = web.line()
    assert line == {"command": "HERALD", "typing": {"with": "x", "peer": school["x"].uuid} | author, "cursor": line["cursor"]}
    assert reader.event() == ("typing", line["typing"]) or not quick
    while reader.event()[1].get("to") != "live":
        pass
    post(school, "x", "to=@general", 1)
    for other in own, outsider, plain, subscribe(start, school, "y", place=place):
        assert next_message(other) == 1
    assert len(history(school, "y", "")) == 1


def test_a_blocked_user_neither_types_nor_reacts_towards_the_blocker(start, school):
    direct, message = post(school, "y", "with=x"), post(school, "y", "to=7b")
    done(react(school, "x", direct), request(school, "y", "PUT", f"/v1/blocks/{school['x'].uuid}"))
    blocker, other = subscribe(start, school, "y"), subscribe(start, school, "z")
    for answer in typing(school, "x", "with=y"), react(school, "x", direct, HEART), pin(school, "x", direct):
        assert answer.code == "blocked"
    done(typing(school, "x", "to=@general"), typing(school, "z", "to=@general"))
    assert (other.event()[1]["author"], blocker.event()[1]["author"]) == (school["x"].uuid, school["z"].uuid)
    done(react(school, "x", direct, method="DELETE"), react(school, "x", post(school, "x", "to=7b")))
    assert react(school, "x", message).code == "blocked"


@needs_etcd
@pytest.mark.long
def test_updates_and_typing_cross_the_nodes_of_a_cluster(start, cluster):
    await_tree(cluster)
    first, second, third = cluster.members
    school = School(first, {"7b": ["x", "y"], "choir": ["x", "y"]})
    cluster.await_all_on()
    message = post(school, "x", "to=7b")
    cluster.await_same()
    reader, relay = subscribe(start, school, "y", server=second), subscribe(start, school, "y", server=third)
    place, began = reader.place, time.monotonic()
    done(typing(school, "x", "to=7b"))
    assert reader.event() == relay.event() == ("typing", {"to": "7b", "group": school.groups["7b"], "author": school["x"].uuid})
    done(typing(school, "x", "to=7b", server=third), typing(school, "x", "to=choir", server=third))
    quick = time.monotonic() - began < 3
    while reader.event()[1]["to"] != "choir":
        assert not quick, "The interval covers all nodes."
    done(react(school, "x", message, server=third))
    update = reader.event()
    assert update[1]["reactions"] == [reaction(school, THUMB, "x")]
    assert subscribe(start, school, "y", server=first, place=place).event() == update
    school.ask("DELETE", f"/v1/identities/{school['x'].uuid}")
    cluster.await_same()


@needs_etcd
@pytest.mark.long
def test_a_merge_keeps_the_reactions_saves_and_marks_of_the_merged_messages(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        alone, other = cluster.members[:2]
        school = School(alone, {"7b": ["x"]})

        def send(server, method, path, body=None):
            with Http(server, host=server.host) as http:
                answer = http.request(method, path, body, user=school["x"].user)
            assert answer.status < 300, answer
            return answer.json if answer.body else None
        kept, deleted = (f"/v1/activities/log.rooms/{send(alone, 'POST', '/v1/activities?to=7b', {'n': number})['id']}"
                         for number in (1, 2))
        for message in kept, deleted:
            send(alone, "PUT", f"{message}/pin")
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        new = f"/v1/activities/log.rooms/{send(alone, 'POST', '/v1/activities?to=7b', {'n': 3})['id']}"
        for message in kept, new:
            send(alone, "PUT", f"{message}/reactions/{quote(THUMB)}")
        send(alone, "PUT", f"{new}/saved")
        send(alone, "PUT", "/v1/read?to=7b", {"unread": int(new.rpartition("/")[2])})
        send(alone, "DELETE", deleted)
        cluster.come_together()
        await_equal_tables(cluster)
        assert [(message["activity"]["n"], len(message.get("reactions", [])), message.get("pinned"), message.get("saved"))
                for message in send(other, "GET", "/v1/messages")["messages"]] == [(3, 1, None, True), (1, 0, True, None)]
        assert [mark for mark in tables_of(other)["reads"]["marked"] if mark] == [int(new.rpartition("/")[2])]
        send(other, "PUT", f"{new}/reactions/{quote(THUMB)}")
