"""Users create, find, join, leave and moderate rooms of their own."""

import re
import subprocess

import pytest
from herald_harness import Http, binary, control
from herald_harness.http import basic
from herald_harness.room_delivery import Subscriber, message, post, posted
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom, access_token, ask_as
from herald_harness.websocket import WebSocket


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["ann", "bob"]}, "cy", "dee")


def refusal(answer):
    return answer.status, answer.code


def create(school, actor, name, **fields):
    return ask_as(school, actor, "POST", "/v1/rooms", {"name": name} | fields)


def listed(school, actor, query=""):
    return [room["name"] for room in ask_as(school, actor, "GET", f"/v1/rooms?{query}").json["rooms"]]


def numbers(school, login, query):
    return [each["activity"]["n"] for each in ask_as(school, login, "GET", f"/v1/messages?{query}").json["messages"]]


def entry(school, login, room):
    return ask_as(school, login, "GET", f"/v1/read?{room.to}").json["rooms"][0]


@pytest.mark.quick
def test_a_user_creates_a_room_and_another_joins_reads_its_past_and_leaves(school):
    created = create(school, "ann", "Lunch", topic="Where?")
    lunch = UserRoom(school, "Lunch", created.json["uuid"])
    expected = {"uuid": lunch.uuid, "name": "Lunch", "to": "@Lunch", "private": False, "topic": "Where?", "archived": False,
                "members": 1, "joined": True}
    assert (created.status, created.json, created.header("location")) == (201, expected, lunch.path)
    first = posted(school, "ann", "to=@lunch", 1)
    assert ask_as(school, "cy", "GET", "/v1/rooms").json == {"rooms": [expected | {"joined": False}], "next": None,
                                                             "can_create": True}
    outside = post(school, "cy", lunch.to, 0)
    assert refusal(outside) == (404, "group_absent") and "join" in outside.json["detail"]
    assert refusal(ask_as(school, "cy", "GET", f"/v1/messages?{lunch.to}")) == (404, "group_absent")
    assert refusal(lunch.get("cy", "/members")) == (403, "forbidden")

    lunch.join("cy")
    lunch.join("cy")
    assert lunch.get("cy").json == expected | {"members": 2}
    assert entry(school, "cy", lunch) == {
        "to": "@Lunch", "group": lunch.uuid, "name": "Lunch", "read": first["id"], "last": first["id"], "unread": 0, "members": 2,
        "can_post": True, "muted": False, "moderator": False, "topic": "Where?", "user_room": True, "private": False,
        "archived": False, "history": True, "past": "all", "max_age": None}
    second = posted(school, "cy", f"to={lunch.uuid}", 2)
    assert numbers(school, "cy", lunch.to) == numbers(school, "cy", "") == [2, 1]
    assert entry(school, "ann", lunch)["unread"] == 1
    assert ask_as(school, "ann", "PUT", f"/v1/read?{lunch.to}", {"id": second["id"]}).status == 204
    assert entry(school, "ann", lunch)["unread"] == 0
    assert lunch.members() == {"ann": {"moderator"}, "cy": set()}

    lunch.leave("cy")
    assert refusal(lunch.remove("cy", "cy")) == (404, "identity_absent")
    assert numbers(school, "cy", "") == [] and lunch.get("cy").json["members"] == 1
    assert [room["to"] for room in ask_as(school, "cy", "GET", "/v1/read").json["rooms"]] == ["@general"]


def test_every_protocol_delivers_a_user_room_but_not_to_clients_that_ask_only_for_groups(start, school):
    lunch, server, auth = UserRoom.create(school, "ann", "lunch"), school.server, basic(school["bob"].user)
    everything, groups = (start.keep(Reader(server, f"?rooms={rooms}", Authorization=auth)).begun() for rooms in ("all", "true"))
    groups_began = groups.place
    lunch.join("bob")
    assert everything.event() == ("changed", "rooms")
    away = everything.place
    socket = start.keep(WebSocket(server, f"?{lunch.to}", Authorization=auth)).begun()
    tcp = start.keep(Subscriber(server, school["bob"], rooms="all"))
    tcp.tells(1, "@lunch")
    kind, data = everything.event()
    assert (kind, data["to"], data["group"], data["author"]) == ("room", "@lunch", lunch.uuid, school["bob"].uuid)
    assert socket.line()["activity"]["n"] == 1
    assert start.keep(Reader(server, "?rooms=all", away, Authorization=auth)).event() == (kind, data)

    lunch.leave("bob")
    assert everything.event() == ("changed", "rooms")
    tcp.next("HERALD", changed="rooms")
    tcp.send(tcp.line(0, "@lunch") | message(0))
    tcp.is_refused("group_absent")
    posted(school, "ann", lunch.to, 2)
    posted(school, "ann", "to=7b", 3)
    lunch.join("bob")
    resumed = start.keep(Reader(server, "?rooms=true", groups_began, Authorization=auth))
    assert groups.event()[1]["to"] == resumed.event()[1]["to"] == "7b"


@pytest.mark.long
def test_members_receive_presence_and_membership_events(start, school):
    lunch = UserRoom.create(school, "ann", "lunch")
    watcher = start.keep(Reader(school.server, f"?{lunch.to}&events=presence,members",
                                Authorization=basic(school["ann"].user))).begun()

    def next_about_cy():
        while (event := watcher.event())[1]["user"] != school["cy"].uuid:
            pass
        assert (event[1]["to"], event[1]["group"]) == ("@lunch", lunch.uuid)
        return event[0], event[1].get("joined", event[1].get("online"))

    lunch.join("cy")
    assert next_about_cy() == ("members", True)
    assert lunch.put("ann", "cy", muted=True).status == 204
    start.keep(Reader(school.server, f"?{lunch.to}", Authorization=basic(school["cy"].user))).begun()
    assert next_about_cy() == ("presence", True)
    lunch.join("dee")
    for query, expected in (("online=here", ["ann", "cy"]), ("flagged=true", ["ann", "cy"]), ("limit=1", ["ann"])):
        assert [member["login"] for member in lunch.get("dee", f"/members?{query}").json["members"]] == expected
    assert lunch.remove("ann", "cy").status == 204
    assert next_about_cy() == ("members", False)


@pytest.mark.long
def test_the_list_is_searched_and_paged_and_has_only_the_private_rooms_of_the_user(school):
    for name in ("Team Lunch", "Über", "c++"):
        UserRoom.create(school, "ann", name)
    UserRoom.create(school, "ann", "lunch plot", "bob", private=True)
    assert listed(school, "bob", "q=LUN") == listed(school, None, "q=lun&all=true") == ["Team Lunch", "lunch plot"]
    assert listed(school, "cy", "q=lun") == listed(school, None, "q=lun") == listed(school, "cy", "q=m+l") == ["Team Lunch"]
    assert [listed(school, "cy", f"q={text}") for text in ("%C3%BC", "%2B", "%25", "m++l")] == [["Über"], ["c++"], [], []]
    first = ask_as(school, "cy", "GET", "/v1/rooms?limit=2").json
    assert listed(school, "cy", f"limit=2&after={first['next']}") == ["c++"]
    assert refusal(ask_as(school, "bob", "GET", "/v1/rooms?all=true")) == (403, "forbidden")


@pytest.mark.long
def test_invalid_bodies_are_refused_and_a_retry_creates_one_room(school):
    for name in ("", "@", "@@x", " x", "a  b", "x" * 64, "a\nb", "gener\u0430l"):
        assert create(school, "ann", name).json["field"] == "name", name
    for fields in ({"topic": "x" * 256}, {"topic": "a\nb"}, {"private": "yes"}, {"archived": True}):
        assert create(school, "ann", "x", **fields).json["field"] == next(iter(fields))
    assert create(school, "ann", "@" + "x" * 63).json["name"] == "x" * 63
    first, again, other = (ask_as(school, "ann", "POST", "/v1/rooms", {"name": name}, Idempotency_Key="k")
                           for name in ("чай time", "чай time", "other"))
    assert (again.status, again.json, again.header("idempotency-replayed")) == (201, first.json, "true")
    assert other.code == "idempotency_key_reused"
    assert ask_as(school, "bob", "POST", "/v1/rooms", {"name": "other"}, Idempotency_Key="k").status == 201
    assert refusal(ask_as(school, "ann", "PATCH", f"/v1/rooms/{first.json['uuid']}", {})) == (422, "field_invalid")
    for uuid in ("lunch", school.groups["7b"], "ffffffff-ffff-ffff-ffff-ffffffffffff"):
        for method, rest in (("GET", ""), ("GET", "/members"), ("PUT", f"/members/{school['cy'].uuid}"), ("DELETE", "")):
            assert refusal(ask_as(school, None, method, f"/v1/rooms/{uuid}{rest}")) == (404, "group_absent")


def test_a_freed_name_stays_reserved_and_groups_cannot_take_the_name_of_a_room(school):
    school.add_group("@staff", "bob")
    lunch, tea = UserRoom.create(school, "ann", "lunch"), UserRoom.create(school, "ann", "tea")
    posted(school, "ann", tea.to, 1)
    assert lunch.change("ann", name="Lunch").json["to"] == "@Lunch"
    assert lunch.change("ann", name="dinner").json["to"] == "@dinner"
    assert refusal(post(school, "ann", "to=@lunch", 0)) == (404, "group_absent")
    assert refusal(ask_as(school, "ann", "DELETE", tea.path)) == (403, "forbidden")
    assert ask_as(school, None, "DELETE", tea.path).status == 204
    assert numbers(school, "ann", "") == [] and tea.get(None).status == 404
    assert ask_as(school, None, "GET", "/v1/room-names").json == {"names": [{"name": "Lunch"}, {"name": "tea"}], "next": None}
    for name in ("General", "STAFF", "Dinner", "lunch", "tea"):
        assert refusal(create(school, "bob", name)) == (409, "room_taken"), name
    for name in ("@Dinner", "@tea"):
        assert refusal(ask_as(school, None, "POST", "/v1/groups", {"name": name})) == (409, "room_taken")
        assert refusal(ask_as(school, None, "PATCH", f"/v1/groups/{school.groups['7b']}", {"name": name})) == (409, "room_taken")
    school.add_group("dinner")
    assert refusal(lunch.change("ann", name="tea")) == (409, "room_taken")
    assert lunch.change("ann", name="lunch").status == 200, "A room can take back its own former name."

    for method, path in (("GET", "/v1/room-names"), ("DELETE", "/v1/room-names/tea")):
        assert refusal(ask_as(school, "ann", method, path)) == (403, "forbidden")
    assert ask_as(school, None, "DELETE", "/v1/room-names/TEA").status == 204
    for name in ("tea", "lunch"):
        assert refusal(ask_as(school, None, "DELETE", f"/v1/room-names/{name}")) == (404, "room_name_absent")
    assert refusal(ask_as(school, None, "DELETE", "/v1/room-names/%20")) == (400, "parameter_invalid")
    assert numbers(school, "bob", UserRoom.create(school, "bob", "tea").to) == []


def test_only_moderators_manage_a_room_and_a_mute_or_a_removal_cannot_be_evaded(school):
    lunch = UserRoom.create(school, "ann", "lunch", "bob", "cy")
    for answer in (lunch.change("bob", archived=True), lunch.put("bob", "cy", muted=True), lunch.remove("bob", "cy"),
                   lunch.put("bob", "bob", moderator=True), lunch.put("dee", "bob"), lunch.put("dee", "dee", moderator=True)):
        assert refusal(answer) == (403, "forbidden")
    spam = posted(school, "cy", lunch.to, 1)
    assert lunch.put("ann", "cy", muted=True).status == lunch.put("ann", "bob", moderator=True).status == 204
    lunch.leave("cy")
    lunch.join("cy")
    assert refusal(post(school, "cy", lunch.to, 0)) == (403, "not_a_speaker")
    assert ask_as(school, "bob", "DELETE", f"/v1/activities/log.rooms/{spam['id']}").status == 204

    lunch.leave("cy")
    lunch.join("dee")
    assert lunch.remove("bob", "cy").status == 204
    assert refusal(lunch.remove("bob", "cy")) == (404, "identity_absent")
    for actor in ("cy", "dee"):
        assert refusal(answer := lunch.put(actor, "cy")) == (403, "forbidden") and "removed" in answer.json["detail"]
    school.set("herald.direct", "off")
    assert "no longer banned" in lunch.put("bob", "cy").json["detail"]
    lunch.join("cy")
    assert lunch.members() == {"ann": {"moderator"}, "bob": {"moderator"}, "dee": set(), "cy": {"muted"}}
    assert lunch.put(None, "bob", muted=True).status == 204
    assert refusal(lunch.put("bob", "bob", muted=False)) == (403, "forbidden")


@pytest.mark.long
def test_a_room_whose_moderators_are_gone_waits_for_an_admin_to_appoint_one(school):
    lunch = UserRoom.create(school, "ann", "lunch", "bob", "cy")
    assert lunch.put("ann", "bob", moderator=True).status == 204
    lunch.leave("ann")
    lunch.join("ann")
    school.ask("DELETE", f"/v1/identities/{school['bob'].uuid}")
    assert lunch.members() == {"cy": set(), "ann": set()} and lunch.get("cy").json["members"] == 2
    posted(school, "cy", lunch.to, 1)
    assert lunch.put(None, "cy", moderator=True).status == 204
    assert lunch.change("cy", name="ours").status == 200


@pytest.mark.long
def test_an_archived_room_is_read_only(start, school):
    lunch = UserRoom.create(school, "ann", "lunch", "bob")
    path = f"/v1/activities/log.rooms/{posted(school, 'ann', lunch.to, 1)['id']}"
    tcp = start.keep(Subscriber(school.server, school["bob"], rooms="all"))
    assert lunch.change("ann", archived=True).json["archived"]
    tcp.next("HERALD", changed="rooms")
    tcp.says(0, "@lunch")
    assert "archived" in tcp.is_refused("not_a_speaker")["refused"]
    for answer in (post(school, "ann", lunch.to, 0), post(school, "ann", lunch.to, 0, Idempotency_Key="k"),
                   ask_as(school, "ann", "PUT", path, {"n": 0})):
        assert refusal(answer) == (403, "not_a_speaker") and "archived" in answer.json["detail"]
    assert refusal(ask_as(school, "ann", "PUT", f"/v1/topic?{lunch.to}", {"topic": "x"})) == (403, "forbidden")
    lunch.join("cy")
    assert numbers(school, "cy", lunch.to) == [1]
    assert entry(school, "ann", lunch).items() >= {"archived": True, "can_post": False}.items()
    assert lunch.change("ann", archived=False).status == 200
    posted(school, "bob", lunch.to, 2)


@pytest.mark.long
def test_members_add_only_the_users_to_whom_they_may_send_direct_messages(school):
    plot = UserRoom.create(school, "ann", "plot", "cy", private=True)
    assert ask_as(school, "dee", "PUT", f"/v1/blocks/{school['cy'].uuid}").status == 204
    assert refusal(plot.put("cy", "dee")) == (403, "blocked")
    school.set("herald.direct", "shared")
    assert refusal(plot.put("ann", "dee")) == (404, "identity_absent")
    assert post(school, "ann", "with=cy", 0).status == 404, "A user room does not count as a shared group."
    school.change("bob", disabled=True)
    assert refusal(plot.put("ann", "bob")) == (404, "identity_absent")
    school.change("bob", disabled=False)
    assert plot.put("ann", "bob").status == plot.put(None, "dee").status == 204
    nobody = "019b7a2e-5c41-7d3a-9f06-2b8e41c7d905"
    assert refusal(ask_as(school, None, "PUT", f"{plot.path}/members/{nobody}")) == (404, "identity_absent")


@pytest.mark.long
def test_the_setting_decides_who_creates_rooms(school):
    def may_create(name):
        allowed = ask_as(school, "ann", "GET", "/v1/rooms").json["can_create"]
        answer = create(school, "ann", name)
        assert answer.status == (201 if allowed else 403) and (allowed or "herald.rooms" in answer.json["detail"])
        return allowed

    school.set("herald.direct", "shared")
    assert not may_create("a")
    school.set("herald.rooms", "Anyone")
    assert may_create("b")
    school.set("herald.direct", "anyone")
    school.set("herald.rooms", "admins\n")
    assert not may_create("c")
    assert ask_as(school, None, "PUT", "/v1/settings/herald.rooms", b"off").status == 422
    assert create(school, None, "by token").json["members"] == 0
    control(school.server, command="admin_add", login="ann")
    assert may_create("d")


def test_a_private_directory_hides_member_lists_and_leaves_creation_to_admins(start):
    school = School(start("--directory", "admin"), {}, "boss", "ann", "bob", "cy")
    control(school.server, command="admin_add", login="boss")
    school.set("herald.rooms", "anyone")
    assert refusal(answer := create(school, "ann", "x")) == (403, "forbidden") and "directory" in answer.json["detail"]
    lunch = UserRoom.create(school, "boss", "lunch", "ann")
    member, admin = (start.keep(Reader(school.server, f"?{lunch.to}&events=members",
                                       Authorization=basic(school[login].user))).begun() for login in ("ann", "boss"))
    assert refusal(lunch.get("ann", "/members")) == (403, "forbidden")
    assert refusal(lunch.put("ann", "bob")) == (404, "identity_absent")
    lunch.join("bob")
    assert admin.event()[0] == "members"
    posted(school, "bob", lunch.to, 1)
    assert member.event()[0] == "room"
    assert ask_as(school, "ann", "GET", f"/v1/messages?{lunch.to}").json["authors"] == {}


@pytest.mark.long
def test_rooms_survive_a_crash_and_a_restore(start, school, tmp_path):
    plot = UserRoom.create(school, "ann", "lunch", "bob", "cy", private=True)
    posted(school, "bob", plot.to, 1)
    assert plot.remove("ann", "cy").status == 204 and plot.change("ann", name="plot").status == 200
    school.server.kill()
    with Http(start(data=school.server.directory)) as http:
        (tmp_path / "backup").write_bytes(http.get("/v1/backup", token=school.token, check=False).body)
    subprocess.run([binary().parent / "herald", "restore", tmp_path / "backup", "--data", tmp_path / "restored"], check=True)
    school.server = start(data=tmp_path / "restored")
    assert numbers(school, "bob", "to=@plot") == [1] and plot.get("dee").status == 404
    assert refusal(plot.put("bob", "cy")) == (403, "forbidden")
    assert refusal(create(school, "dee", "lunch")) == (409, "room_taken")


@pytest.mark.long
def test_the_actions_of_admins_are_audited(school):
    plot = UserRoom.create(school, "ann", "plot", "bob", private=True)
    assert plot.put("ann", "bob", muted=True).status == 204 and plot.get("ann", "/members").status == 200
    assert school.server.count_log("event=room") == school.server.count_log("event=room.* by=ann") == 3
    for answer in (create(school, None, "news"), ask_as(school, None, "GET", "/v1/rooms?all=true"), plot.get(None, "/members"),
                   plot.put(None, "cy", moderator=True), plot.remove(None, "bob"), plot.change(None, archived=True),
                   ask_as(school, None, "DELETE", plot.path), ask_as(school, None, "DELETE", "/v1/room-names/plot")):
        assert answer.status < 300, answer
    lines = [line for line in school.server.log_text().splitlines() if "event=room" in line][3:]
    expected = [("room_made", "room=@news", "private=no"), ("rooms_viewed", "room=all"), ("rooms_viewed", "room=@plot"),
                ("room_member_set", "login=cy", "moderator=yes"), ("room_member_removed", "login=bob", f"room_uuid={plot.uuid}"),
                ("room_changed", "archived=yes"), ("room_deleted", "room=@plot"), ("room_name_released", "room=@plot")]
    assert len(lines) == len(expected), lines
    for line, (event, *fields) in zip(lines, expected):
        assert {f"event={event}", *fields} <= set(line.split()) and " token=" in line, line


def test_messages_from_before_joining_are_read(school):
    lunch = UserRoom.create(school, "ann", "lunch")
    ids = [posted(school, "ann", lunch.to, number)["id"] for number in range(3)]
    lunch.join("bob")
    assert lunch.put("ann", "cy").status == 204
    assert entry(school, "bob", lunch).items() >= {"read": ids[2], "unread": 0}.items()
    assert numbers(school, "cy", f"{lunch.to}&after={entry(school, 'cy', lunch)['read']}") == [2]

    posted(school, "ann", lunch.to, 3)
    assert lunch.put("ann", "bob", moderator=True).status == 204
    assert [entry(school, login, lunch)["unread"] for login in ("bob", "cy")] == [1, 2]
    lunch.leave("cy")
    lunch.join("cy")
    assert entry(school, "cy", lunch)["unread"] == 0


def test_general_starts_read_for_an_imported_user_and_counts_only_enabled_users(school):
    def general():
        return ask_as(school, "ann", "GET", "/v1/read?to=@general", user=("eve", "correct horse")).json["rooms"][0]
    earlier = posted(school, "ann", "to=@general", 1)["id"]
    school.import_users("login,password\neve,correct horse\n")
    assert general().items() >= {"read": earlier, "unread": 0, "members": 5}.items()

    path = f"/v1/groups/{general()['group']}"
    eve = f"/v1/identities/{school.ask('GET', '/v1/identities?login=eve')['uuid']}"
    school.ask("PATCH", eve, {"disabled": True})
    posted(school, "ann", "to=@general", 2)
    school.ask("PATCH", eve, {"disabled": False})
    school.change("dee", disabled=True)
    assert general().items() >= {"read": earlier, "unread": 1, "members": 4}.items()
    assert school.ask("GET", path)["members"] == len(school.ask("GET", f"{path}/members")["members"]) == 4


def members_query(school, *logins):
    return "members=" + "+".join(school[login].uuid for login in logins)


def test_a_private_room_is_found_by_its_exact_members(school):
    def page(query, actor="ann", **more):
        return ask_as(school, actor, "GET", f"/v1/rooms?{query}", **more)
    trio = members_query(school, "bob", "cy")
    names = {page(trio).json["free_name"] for _ in range(3)}
    assert len(names) > 1 and all(re.fullmatch(r"ann-bob-cy-\d{6}", name) for name in names)
    assert "free_name" not in page("limit=1").json
    UserRoom.create(school, "ann", "open", "bob", "cy")
    UserRoom.create(school, "ann", "larger", "bob", "cy", "dee", private=True)
    UserRoom.create(school, "ann", "other", "bob", "dee", private=True)
    UserRoom.create(school, "ann", "archived", "bob", "cy", private=True).change("ann", archived=True)
    UserRoom.create(school, "dee", names.pop(), "bob", "cy", private=True)
    assert page(trio).json.items() >= {"rooms": [], "next": None, "can_create": True}.items()

    for name in "first", "second":
        UserRoom.create(school, "bob", name, "ann", "cy", private=True)
    assert listed(school, "ann", members_query(school, "cy", "ann", "bob", "cy")) == ["first", "second"]
    assert listed(school, "ann", f"{trio}&after={page(f'{trio}&limit=1').json['next']}") == ["second"]
    backend = control(school.server, command="token_add", label="backend", act_for_everyone=True)["token"]
    assert page(trio, None, token=access_token(school, "ann", backend)).json["rooms"] == []
    assert page(trio, None).status == 403
    for query in "members=", "members=bob", f"{trio}&q=first", members_query(school, *["bob"] * 101):
        assert page(query).status == 400

    for login in "b" * 60, "\u0431\u043e\u0431":  # The first is too long, and the second would mix scripts.
        school.change("bob", login=login)
        assert page(trio).json["free_name"][:-6] == "ann-cy-"
    school.set("herald.rooms", "admins")
    assert len(page(trio).json["rooms"]) == 2 and "free_name" not in page(trio).json


def test_a_private_directory_forbids_finding_a_room_by_its_members(start):
    school = School(start("--directory", "admin"), {}, "ann", "bob")
    answer = ask_as(school, "ann", "GET", f"/v1/rooms?{members_query(school, 'bob')}")
    assert answer.status == 403 and "option directory" in answer.json["detail"]
