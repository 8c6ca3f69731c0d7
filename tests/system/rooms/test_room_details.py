"""The event `details`, and the parameters `details`, `begins` and `users` of member lists."""

import pytest
from herald_harness import control, eventually
from herald_harness.avatars import avatar_path, png
from herald_harness.chat_page import GENERAL
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.http import basic
from herald_harness.room_delivery import posted, request
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom, access_token
from herald_harness.websocket import WebSocket

EVERYBODY = f"/v1/groups/{GENERAL}"


def watch(start, school, login, query="rooms=all&events=details", server=None):
    return start.keep(Reader(server or school.server, f"?{query}", Authorization=basic(school[login].user))).begun()


def next_details(reader, presence_of=None):
    """Returns the next event, which must be `details`. It skips the presence of all users but one."""
    while True:
        kind, data = reader.event()
        assert kind == "details", data
        if "online" not in data or (presence_of and data["user"] == presence_of.uuid):
            return data


def members(school, room, query, login="x"):
    return request(school, login, "GET", f"{room}/members?{query}")


def logins(school, room, query):
    found, after = [], ""
    while after is not None:
        page = members(school, room, query + (after and f"&after={after}")).json
        found += [one["login"] for one in page["members"]]
        after = page["next"]
    return found


def add_pupils(school, count, group_of=lambda number: ""):
    school.import_users("login,name,groups\n" + "".join(f"p{n},Zoë Pupil-No{n},{group_of(n)}\n" for n in range(count)))


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"]}, "z")


def test_members_are_found_by_the_start_of_a_name_and_by_login_or_uuid(school):
    group, lunch = f"/v1/groups/{school.groups['7b']}", UserRoom.create(school, "x", "lunch", "y", "z")
    school.change("y", name="Zoe Young")
    school.change("z", name="Zoe Zorn")
    assert lunch.remove("x", "z").status == 204
    school.change("y", disabled=True)

    def check(pupils, in_group):
        assert logins(school, EVERYBODY, "begins=ZOE&limit=200") == ["z", *pupils]
        assert logins(school, group, "begins=zoe&limit=90") == ["y", *in_group]
        assert logins(school, lunch.path, "begins=zoe&limit=1") == ["y"]

    check([], [])
    add_pupils(school, 560, lambda number: "7b" if number % 2 == 0 else "")  # Only the first 512 revisions are indexed.
    pupils = [f"p{number}" for number in range(560)]
    check(pupils, pupils[::2])
    assert logins(school, group, "begins=zo+no550") == ["p550"]
    assert logins(school, group, "begins=") == logins(school, group, "begins=%22*") == []

    named = f"users=P110+{school['y'].uuid}%20z+nobody+{GENERAL}"
    assert [logins(school, room, named) for room in (group, EVERYBODY, lunch.path)] == [["p110", "y"], ["p110", "z"], ["y"]]
    assert logins(school, EVERYBODY, "users=" + "+".join(pupils[:100])) == pupils[:100]
    for query in ("users=" + "+".join(pupils[:101]), "users=", "users=x&limit=1", "users=x&begins=x", "begins=x&flagged=true",
                  "details=yes"):
        assert members(school, group, query).code == "parameter_invalid", query
    for query in "users=x", "begins=x", "details=true":
        assert [members(school, room, query, "z").status for room in (group, lunch.path)] == [404, 403]
    assert request(school, None, "GET", f"{group}/members?details=true", token=school.token).status == 403


def test_an_event_carries_the_entry_that_the_list_has(start, school):
    paths = {"@general": EVERYBODY, "7b": f"/v1/groups/{school.groups['7b']}",
             "@lunch": UserRoom.create(school, "x", "lunch").path}
    reader, z = watch(start, school, "x"), school["z"].uuid

    def entries(*rooms):
        found = [next_details(reader) for _ in rooms]
        for event, room in zip(found, rooms):
            listed = members(school, paths[room], f"details=true&users={z}").json["members"]
            count = request(school, "x", "GET", f"/v1/read?to={room}").json["rooms"][0]["members"]
            assert (event["to"], event["user"], [event["member"]], event["members"]) == (room, z, listed or [None], count)
        return [event["member"] for event in found]

    school.put("z", "7b", muted=True)
    school.ask("PUT", f"{paths['@lunch']}/members/{z}", {"moderator": True})
    in_group, in_room = entries("7b", "@lunch")
    assert in_group["muted"] and in_room["moderator"] and not in_group["online"] and in_group["position"] < in_room["position"]
    school.change("z", email="z@example.org")
    school.change("z", name='Zoe "Z" Zorn')
    school.ask("PUT", avatar_path(school["y"].uuid), png())
    assert {one["name"] for one in entries(*paths)} == {'Zoe "Z" Zorn'}
    assert all(next_details(reader)["member"]["avatar"] for _ in ("@general", "7b"))
    school.change("z", disabled=True)
    assert [one and one["disabled"] for one in entries(*paths)] == [None, True, True]
    school.take_out("z", "7b")
    assert entries("7b") == [None]
    school.ask("DELETE", f"/v1/identities/{z}")
    assert entries("@general") == [None] and next_details(reader) == {"user": z, "deleted": True}
    school.ask("POST", "/v1/identities", {"login": "new"})
    assert next_details(reader)["member"]["login"] == "new"


def test_a_topic_reaches_only_its_room_and_other_subscribers_get_changed(start, school):
    secret = UserRoom.create(school, "x", "secret", private=True)
    token = access_token(school, "x", control(school.server, command="token_add", label="app", act_for="7b")["token"])
    limited = start.keep(Reader(school.server, "?rooms=all&events=details", Authorization=f"Bearer {token}")).begun()
    member, outsider = watch(start, school, "x"), watch(start, school, "z")
    released = watch(start, school, "y", "rooms=all&events=members")
    web = start.keep(WebSocket(school.server, "?to=7b&events=details", Authorization=basic(school["x"].user))).begun()
    school.ask("PUT", f"/v1/topic?to={secret.uuid}", {"topic": "@secret"})
    for room in "7b", "@general":
        school.ask("PUT", f"/v1/topic?to={room}", {"topic": room})
        assert released.event() == ("changed", "rooms")
    assert [next_details(member)["topic"] for _ in range(3)] == ["@secret", "7b", "@general"]
    assert [next_details(reader)["topic"] for reader in (limited, outsider)] == ["7b", "@general"]
    while "online" in (details := web.line()["details"]):
        pass
    assert details == {"to": "7b", "group": school.groups["7b"], "topic": "7b"}
    assert request(school, "x", "GET", "/v1/activities?rooms=all&events=details,members").code == "parameter_invalid"


def test_a_private_directory_hides_the_members_of_general_and_of_user_rooms(start):
    school = School(start("--directory", "admin"), {"7b": ["x", "y"]}, "z")
    lunch = UserRoom.create(school, None, "lunch", "x", "y")
    reader = watch(start, school, "x")
    for room in EVERYBODY, lunch.path:
        assert {members(school, room, query).status for query in ("users=y", "begins=y", "details=true")} == {403}
    school.change("z", name="Hidden")
    school.change("y", name="Classmate")
    school.ask("PUT", "/v1/topic?to=@general", {"topic": "Welcome"})
    school.ask("DELETE", f"/v1/identities/{school['z'].uuid}")
    renamed, topic, deleted = (next_details(reader) for _ in range(3))
    assert (renamed["to"], topic["topic"], deleted) == ("7b", "Welcome", {"user": school["z"].uuid, "deleted": True})


def test_events_about_members_stay_within_the_rooms_that_the_subscriber_may_read(start, school):
    school.set("herald.general", "off")
    school.add_group("choir", "x", "y")
    UserRoom.create(school, "x", "secret", "y", private=True)
    token = access_token(school, "x", control(school.server, command="token_add", label="app", act_for="choir")["token"])
    reader = start.keep(Reader(school.server, "?rooms=all&events=details", Authorization=f"Bearer {token}")).begun()
    school.take_out("x", "7b")
    while reader.event()[0] != "changed":
        pass
    school.change("y", name="Renamed")
    school.ask("PUT", "/v1/topic?to=choir", {"topic": "End"})
    assert [next_details(reader)["to"], next_details(reader).get("topic")] == ["choir", "End"]


def test_presence_is_reported_in_rooms_of_up_to_200_members(start, school):
    add_pupils(school, 198, lambda number: "7b")
    reader, released = watch(start, school, "x"), watch(start, school, "z", "to=@general&events=presence")
    watch(start, school, "y", "rooms=all")
    y = {"user": school["y"].uuid, "online": True}
    assert next_details(reader, school["y"]) == {"to": "7b", "group": school.groups["7b"]} | y, "General would come first."
    while released.event() != ("presence", {"to": "@general", "group": GENERAL} | y):
        pass
    assert [one["online"] for one in members(school, EVERYBODY, "details=true&users=y+p0").json["members"]] == [True, False]


def test_public_messages_are_replayed_beside_a_message_id_only_with_details(start, school):
    posted(school, "y", "", "earlier")
    plain, detailed = (watch(start, school, "x", f"rooms=all&since=start&last=5&events={one}") for one in ("typing", "details"))
    posted(school, "y", "", "later")
    assert (plain.numbers(1), detailed.numbers(1)) == (["later"], ["earlier"])


@pytest.mark.long
def test_a_burst_of_presence_does_not_make_the_subscriber_reload_its_rooms(start, school):
    for number in range(60):
        school.add_group(f"room{number}", "x", "y")
    reader = watch(start, school, "x")
    watch(start, school, "y", "rooms=all")
    assert next_details(reader) == {"missed": "presence"}
    school.change("y", name="In 62 rooms")
    while (event := next_details(reader)) != {"missed": "all"}:
        assert event == {"missed": "presence"} or event["member"]["name"] == "In 62 rooms"


@needs_etcd
@pytest.mark.long
def test_details_cross_the_nodes_of_a_cluster(start, cluster):
    await_tree(cluster)
    first, second, third = cluster.members
    school = School(second, {"7b": ["x", "y"]})
    cluster.await_all_on()
    eventually(lambda: "details" in request(school, None, "GET", "/v1/features", server=first).json["features"], "the feature")
    reader = watch(start, school, "x", "to=7b&events=details", first)
    watch(start, school, "y", "rooms=all", third)
    assert next_details(reader, school["y"])["online"]
    school.change("y", name="Renamed")
    assert next_details(reader)["member"].items() >= {"name": "Renamed", "online": True}.items()
