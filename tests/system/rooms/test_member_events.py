"""The events `presence` and `members`, the list of features, and subscribers that vanish."""

import socket
import time

import pytest
from herald_harness import control, eventually
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.http import basic
from herald_harness.room_delivery import posted, request
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.websocket import WebSocket

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
IP_MINTTL = 21


def subscribe(start, school, login, query, server=None):
    return start.keep(Reader(server or school.server, query, Authorization=basic(school[login].user))).begun()


def online(school, login, group, server=None, where="here"):
    answer = request(school, login, "GET", f"/v1/groups/{group}/members?online={where}", server=server)
    return sorted(member["login"] for member in answer.json["members"])


def next_about(reader, school, login):
    """Returns the next event that is about this user or about no user, as (event, room, state)."""
    while True:
        kind, data = reader.event()
        if kind not in ("presence", "members"):
            return kind, None, None
        if data["user"] == school[login].uuid:
            return kind, data["to"], data["online" if kind == "presence" else "joined"]


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"], "choir": ["x", "y"]}, "z")


def test_anyone_can_list_the_features_and_unknown_events_are_refused(start):
    school = School(start("--directory", "admin", "--anonymous", "refuse"), {"7b": ["x"]})
    backend = control(school.server, command="token_add", label="app", act_for="7b")["token"]
    token = request(school, None, "POST", f"/v1/identities/{school['x'].uuid}/tokens", {}, token=backend).json["access_token"]
    for login, credentials in ((None, {}), ("x", {}), (None, {"token": token})):
        assert "presence" in request(school, login, "GET", "/v1/features", **credentials).json["features"]
    for query in ("rooms=all&events=sleeping", "rooms=all&events=presence,", "rooms=all&events=members,x", "events=presence"):
        assert request(school, "x", "GET", f"/v1/activities?{query}").code == "parameter_invalid", query
        assert start.keep(WebSocket(school.server, f"?{query}", Authorization=basic(school["x"].user))).status == 400


def test_presence_follows_the_rooms_that_a_user_subscribes_to(start, school):
    watcher = subscribe(start, school, "x", "?rooms=true&events=presence")
    web = start.keep(WebSocket(school.server, "?to=7b&events=presence", Authorization=basic(school["x"].user))).begun()
    outsider, plain = subscribe(start, school, "z", "?rooms=true&events=presence"), subscribe(start, school, "x", "?rooms=all")
    subscribe(start, school, "y", "?with=x")
    one = subscribe(start, school, "y", "?to=7b")
    assert next_about(watcher, school, "y") == ("presence", "7b", True)
    while (line := web.line())["presence"]["user"] != school["y"].uuid:
        pass
    assert line == {"command": "HERALD", "cursor": line["cursor"],
                    "presence": {"to": "7b", "group": school.groups["7b"], "user": school["y"].uuid, "online": True}}
    assert [online(school, "x", room) for room in (*school.groups.values(), GENERAL)] == [["x", "y"], ["x"], ["x", "z"]]
    assert online(school, "x", school.groups["choir"], where="true") == ["x", "y"]
    assert request(school, "x", "GET", f"/v1/groups/{GENERAL}/members?online=there").code == "parameter_invalid"
    everywhere = subscribe(start, school, "y", "?rooms=all")
    assert {next_about(watcher, school, "y") for _ in range(2)} == {("presence", "7b", True), ("presence", "choir", True)}
    everywhere.close()
    assert next_about(watcher, school, "y") == ("presence", "choir", False)
    one.close()
    assert next_about(watcher, school, "y") == ("presence", "7b", False)
    posted(school, "x", "", "end")
    assert outsider.event()[0] == plain.event()[0] == "heard"


def test_members_learn_who_joins_and_leaves(start):
    school = School(start("--directory", "admin"), {"7b": ["x", "y"]}, "z", "boss")
    control(school.server, command="admin_add", login="boss")
    member, admin = (subscribe(start, school, login, "?rooms=all&events=members") for login in ("x", "boss"))
    direct = subscribe(start, school, "boss", "?with=x&events=members,presence")
    away = member.place
    school.put("y", "7b", muted=True)
    school.put("z", "7b")
    assert member.event() == ("members", {"to": "7b", "group": school.groups["7b"], "user": school["z"].uuid, "joined": True})
    school.change("y", disabled=True)
    school.take_out("z", "7b")
    new = school.ask("POST", "/v1/identities", {"login": "new"})["uuid"]
    assert member.event()[1]["joined"] is False, "The members of General are as private as the directory."
    assert next_about(admin, school, "y") == ("members", "@general", False)
    assert admin.event() == ("members", {"to": "@general", "group": GENERAL, "user": new, "joined": True})
    school.ask("DELETE", f"/v1/identities/{new}")
    assert member.event() == ("changed", "rooms")
    posted(school, "x", "to=7b", 1)
    assert subscribe(start, school, "x", f"?rooms=all&events=members&since={away}").event()[0] == "room"
    posted(school, "boss", "with=x", 2)
    assert direct.event()[0] == "room", "A direct conversation has no member list to reload."


@pytest.mark.long
def test_a_series_of_deletions_causes_one_changed_in_five_seconds(start, school):
    users = [school.ask("POST", "/v1/identities", {"login": login})["uuid"] for login in ("first", "second")]
    watcher = subscribe(start, school, "x", "?to=7b&events=members")
    began = time.monotonic()
    for user in users:
        school.ask("DELETE", f"/v1/identities/{user}")
        assert watcher.event() == ("changed", "rooms")
    assert time.monotonic() - began > 4.9  # A slow machine can only make it longer.
    school.put("z", "7b")
    assert next_about(watcher, school, "z") == ("members", "7b", True)


@pytest.mark.long
def test_the_limit_of_events_grows_with_the_pause_between_rounds(start, school):
    for number in range(60):
        school.add_group(f"room{number}", "x", "y", "z")
        for login in "x", "z":
            subscribe(start, school, login, f"?to=room{number}")
    watcher = subscribe(start, school, "x", "?rooms=true&events=presence")
    subscribe(start, school, "y", "?rooms=true")
    # These 122 subscriptions lengthen the pause by 6 percent.
    assert [watcher.event()[0] for _ in range(54)] == ["presence"] * 53 + ["changed"]


@pytest.mark.long
def test_many_changes_at_once_end_in_changed(start, school):
    for number in range(60):
        school.add_group(f"room{number}", "x", "y")
    watcher = subscribe(start, school, "x", "?rooms=true&events=presence")
    subscribe(start, school, "y", "?rooms=true")
    assert [watcher.event()[0] for _ in range(51)] == ["presence"] * 50 + ["changed"]
    watcher = subscribe(start, school, "x", "?to=@general&events=members")
    school.import_users("\n".join(["login", *(f"user{n}" for n in range(300))]))
    # A slow import stays within the limit, and then every user is announced.
    announced = set()
    while len(announced) < 300 and (event := watcher.event())[0] != "changed":
        announced.add(event[1]["user"])


@pytest.mark.long
def test_an_sse_subscriber_that_vanishes_goes_offline(start):
    school = School(start(http_idle_timeout="1s"), {"7b": ["x", "y"]})
    with socket.create_connection((school.server.host, school.server.http_port)) as peer:
        peer.sendall(f"GET /v1/activities?to=7b&heartbeat=1 HTTP/1.1\r\nHost: localhost\r\n"
                     f"Authorization: {basic(school['y'].user)}\r\n\r\n".encode())
        assert peer.recv(4096).startswith(b"HTTP/1.1 200")
        assert online(school, "x", school.groups["7b"]) == ["y"]
        peer.setsockopt(socket.IPPROTO_IP, IP_MINTTL, 255)  # The kernel silently drops packets with a lower TTL.
        eventually(lambda: online(school, "x", school.groups["7b"]) == [], "the server has closed the connection")


@needs_etcd
@pytest.mark.long
def test_events_cross_the_nodes_of_a_cluster(start, cluster):
    await_tree(cluster)
    first, second, third = cluster.members
    school = School(second, {"7b": ["x", "y"], "choir": ["x", "y"]}, "z")
    cluster.await_all_on()
    assert "presence" in request(school, None, "GET", "/v1/features", server=first).json["features"]
    watcher = subscribe(start, school, "x", "?rooms=true&events=presence,members", first)
    one = subscribe(start, school, "y", "?to=7b", second)
    assert next_about(watcher, school, "y") == ("presence", "7b", True)
    assert online(school, "x", school.groups["choir"], first) == ["x"]
    assert online(school, "x", school.groups["choir"], first, "true") == ["x", "y"]
    one.close()
    assert next_about(watcher, school, "y") == ("presence", "7b", False)
    assert online(school, "x", school.groups["choir"], first, "true") == ["x"]
    subscribe(start, school, "z", "?rooms=all", third)
    school.put("z", "choir")
    assert [next_about(watcher, school, "z") for _ in range(2)] == [("members", "choir", True), ("presence", "choir", True)]
    cluster.kill(2)
    while (event := next_about(watcher, school, "z")) != ("presence", "choir", False):
        assert event == ("presence", "choir", True)
