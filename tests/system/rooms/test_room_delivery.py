"""Publishing to stored and live-only rooms and receiving from them, over TCP, WebSocket and HTTP."""

import json
import socket
import sqlite3
import struct
import subprocess
import time

import pytest
from herald_harness import binary, control, eventually, frozen
from herald_harness.clock import patience
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.connection import Connection
from herald_harness.http import Http, basic
from herald_harness.room_delivery import Subscriber, message, post, posted, request
from herald_harness.rooms import TABS, Pupil, School
from herald_harness.sse import Reader
from herald_harness.websocket import CLOSE, TEXT, WebSocket

pytestmark = pytest.mark.open
GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"


def web_socket(start, school, login, query):
    return start.keep(WebSocket(school.server, query, Authorization=basic(school[login].user))).begun()


def events(start, school, login, query, place=""):
    return start.keep(Reader(school.server, query, place, Authorization=basic(school[login].user)))


def send(web, *lines):
    web.send(TEXT, "\n".join(map(json.dumps, lines)).encode())


def numbers(client, count):
    return [client.next("ROOM_BROADCAST")["activity"]["n"] for _ in range(count)]


def online(school, login, group, server=None):
    answer = request(school, login, "GET", f"/v1/groups/{group}/members?online=true", server=server)
    return sorted(member["login"] for member in answer.json["members"]) if answer.status == 200 else answer.status


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"]}, "z")


# --- publishing -----------------------------------------------------------------------------------------------------

def test_a_key_returns_the_first_id_in_every_protocol_even_after_a_mute(start, school):
    x, y = Subscriber(school.server, school["x"]), Subscriber(school.server, school["y"], to="7b")
    web = web_socket(start, school, "x", "?with=z")
    first = posted(school, "x", "to=7b", 1, Idempotency_Key="k1")
    assert first == {"authenticated_user": "x", "id": first["id"], "name": ["log.rooms", first["id"]]}
    line = x.hears(1, "7b")
    assert (line["id"], line["author"], line["group"]) == (first["id"], school["x"].uuid, school.groups["7b"])
    school.put("x", "7b", muted=True)
    again = post(school, "x", "to=7B", 1, Idempotency_Key="k1")
    assert (again.status, again.json, again.header("idempotency-replayed")) == (202, first, "true")
    assert post(school, "x", "to=7b", 2, Idempotency_Key="k1").code == "idempotency_key_reused"
    x.send(message(1, to="7b", key="k1"), message(2, to="7b", key="k1"), message(3, to="7b", key="k3"))
    replies = {(line["key"], line.get("stored") or line["code"], line.get("number")) for line in (x.receive() for _ in range(3))}
    assert replies == {("k1", first["id"], None), ("k1", "idempotency_key_reused", 2), ("k3", "not_a_speaker", 3)}
    send(web, message(1, to="7b", key="k1"))
    while "changed" in (line := web.line()):
        pass
    assert (line["stored"], line["key"]) == (first["id"], "k1") and line["cursor"]
    assert posted(school, "y", "to=7b", 4, Idempotency_Key="k1")["id"] > first["id"], "Keys belong to one author."
    assert numbers(y, 2) == [1, 4]


def test_malformed_requests_are_refused(school):
    for line, reason in ((message(1), "field to is missing"), (message(1, to="7b", with_="y"), "exclude each other"),
                         (message(1, to="7b", key="k" * 256), "1 to 255 bytes"), (message(1, to="7b", key=""), "1 to 255 bytes"),
                         ({"command": "ROOM_READ", "to": "7b", "id": "last"}, "ID of a message"),
                         ({"command": "ACTIVITY_EDIT", "name": 5, "activity": {}}, "message ID")):
        x = Subscriber(school.server, school["x"])
        x.send(line)
        assert reason in x.expect_refusal("INVALID_MESSAGE")["info"]
    x = Subscriber(school.server, school["x"])
    x.send(x.line("private") | {"with": "y"})
    x.is_refused("field_invalid", 1)
    assert post(school, "x", "to=7b&with=y", 1).code == "parameter_invalid"
    assert post(school, "x", "to=7b", 1, Idempotency_Key="k" * 256).code == "header_invalid"
    assert request(school, "x", "GET", "/v1/activities?to=7b&with=y").code == "parameter_invalid"


@pytest.mark.parametrize("end", ["logout", "end of input", "close frame"])
def test_an_orderly_close_follows_the_commit_and_all_results(start, school, end):
    lines = [message(n, to="7b" if n % 50 else "nowhere", key=f"k{n}") for n in range(1, 241)]
    if end == "close frame":
        web = web_socket(start, school, "x", "?rooms=true")
        send(web, *lines)
        web.send(CLOSE, struct.pack("!H", 1000))
        replies = [json.loads(text) for _, text in iter(web.frame, (CLOSE, struct.pack("!H", 1000)))]
    else:
        x = Subscriber(school.server, school["x"])
        x.send(*lines, *[{"command": "LOGOUT"}] * (end == "logout"))
        if end == "end of input":
            x.sock.shutdown(socket.SHUT_WR)
        replies = [json.loads(line) for line in x.read_to_close()]
    school.server.kill()
    stored = [n for n in range(1, 241) if n % 50]
    assert [line["key"] for line in replies if "stored" in line] == [f"k{n}" for n in stored]
    assert [line["number"] for line in replies if "refused" in line] == [50, 100, 150, 200]
    assert numbers(Subscriber(start.restart(school.server), school["y"], "5m"), len(stored)) == stored


def test_a_connection_has_64_messages_outstanding_and_its_later_lines_wait(school):
    x, z = Subscriber(school.server, school["x"]), Subscriber(school.server, school["z"])
    school.add_group("quiet", "x")
    school.put("x", "quiet", muted=True)

    def waiting():
        metrics = request(school, None, "GET", "/metrics", check=False).body.decode()
        return int(metrics.split("\nherald_proposals_waiting ")[1].split()[0])

    with frozen(school.server, "storage"):
        x.send(*(message(n, to="quiet", key="k") if n == 5 else message(n, to="7b") for n in range(1, 101)), x.line("public"))
        eventually(lambda: waiting() >= 64, "the messages are proposed")
        z.tells("meanwhile")
        assert waiting() == 64 and x.hears("meanwhile")
    order = [line.get("code") or line["activity"]["n"] for line in (x.receive() for _ in range(101))]
    assert order.index("not_a_speaker") < order.index(6)
    assert [n for n in order if isinstance(n, int)] == [n for n in range(1, 101) if n != 5]
    assert order.index("public") > order.index("not_a_speaker")


def test_a_backend_publishes_only_for_the_users_of_its_token(school):
    school.add_group("bots", "z", "y")
    control(school.server, command="admin_add", login="y")
    backend = control(school.server, command="token_add", label="ci", act_for="bots")["token"]
    x = Subscriber(school.server, school["x"])
    for name in ("z", school["z"].uuid):
        assert posted(school, None, f"to=7b&as={name}", 1, token=backend)["authenticated_user"] == "z"
        line = x.hears(1, "7b")
        assert (line["author"], line["activity"]["authenticated_user"]) == (school["z"].uuid, "z")
    school.server.wait_log(r"event=message_on_behalf .*login=z .*token=ci")
    for query in ("to=7b&as=x", "to=7b&as=y", "to=7b&as=nobody", "with=x&as=z", "to=7b", "as=x"):
        assert post(school, None, query, 2, token=backend).code == "forbidden", query
    assert post(school, None, "to=7b&as=z", 2, token=school.token).code == "forbidden"
    assert post(school, "y", "to=7b&as=z", 2).code == "forbidden"
    school.take_out("z", "bots")
    assert post(school, None, "to=7b&as=z", 2, token=backend).code == "forbidden"
    x.tells(3, "7b")


# --- subscribing ----------------------------------------------------------------------------------------------------

def test_each_subscription_receives_only_its_rooms_live_and_in_a_replay(start, school):
    wanted = {"rooms=true": ["public", "7b"], "rooms=all": ["public", "7b", "general", "from y", "from z", "to y"],
              "to=7b": ["7b"], "to=@general": ["general"], "with=y": ["from y", "to y"]}
    fields = {query: dict([query.split("=")]) for query in wanted}
    tcp = {query: Subscriber(school.server, school["x"], **fields[query]) for query in wanted}
    webs = {query: web_socket(start, school, "x", f"?{query}") for query in wanted}
    readers = {query: events(start, school, "x", f"?{query}").begun() for query in wanted}
    cursors = {query: tcp[query].cursor for query in wanted}
    for _ in range(2):  # The second round shows that nothing else came behind the first.
        for login, query, text in (("y", "", "public"), ("y", "to=7b", "7b"), ("z", "to=@general", "general"),
                                   ("y", "with=x", "from y"), ("y", "with=z", "secret"), ("z", "with=x", "from z"),
                                   ("x", f"with={school['y'].uuid}", "to y")):
            posted(school, login, query, text)
        for query, texts in wanted.items():
            lines = [tcp[query].receive() for _ in texts]
            assert [line["activity"]["n"] for line in lines] == texts, query
            assert [webs[query].line()["activity"]["n"] for _ in texts] == texts, query
            assert [readers[query].event()[1]["activity"]["n"] for _ in texts] == texts, query
    assert [(line["with"], line["peer"]) for line in lines] == [("y", school["y"].uuid)] * 2 and "to" not in lines[0]
    for query, texts in wanted.items():
        replay = [text for text in texts if text == "public"] * 2 + [text for text in texts if text != "public"] * 2
        for since in (cursors[query], "5m"):
            back = Subscriber(school.server, school["x"], since, **fields[query])
            assert [back.receive()["activity"]["n"] for _ in replay] == replay, (query, since)
    last = events(start, school, "x", "?with=y&last=3").begun()
    for reader in (events(start, school, "x", "?with=y", last.place), last):  # The first cursor includes the replay.
        assert [reader.event()[1]["activity"]["n"] for _ in range(3)] == ["to y", "from y", "to y"]


def test_a_subscription_continues_after_the_id_of_a_message(start, school):
    ids = [posted(school, "y", "to=7b", n)["id"] for n in (1, 2, 3)]
    posted(school, "y", "", "public")
    for since, rest in (("start", [1, 2, 3]), (ids[0], [2, 3])):
        for reader in (events(start, school, "x", f"?to=7b&since={since}"), events(start, school, "x", "?rooms=all", str(since))):
            assert [reader.event()[1]["activity"]["n"] for _ in rest] == rest
        web = web_socket(start, school, "x", f"?rooms=all&since={since}")
        assert [web.line()["activity"]["n"] for _ in rest] == rest
        assert numbers(Subscriber(school.server, school["x"], str(since)), len(rest)) == rest
    newest = events(start, school, "x", f"?to=7b&since={ids[2]}").begun()
    now = events(start, school, "x", "?to=7b&since=0").begun()  # This is a duration, and not an ID.
    unknown = events(start, school, "x", f"?to=7b&since={ids[0] - 1}").begun()
    future = events(start, school, "x", f"?to=7b&since={ids[2] * 2}").begun()
    posted(school, "y", "to=7b", 4)
    assert unknown.event() == future.event() == ("missed", "rooms")
    assert [reader.event()[1]["activity"]["n"] for reader in (newest, now, unknown, future)] == [4, 4, 1, 4]
    assert events(start, school, "x", f"?since={ids[0]}").event() == ("missed", []), "The public stream has no IDs."
    school.ask("DELETE", f"/v1/messages?by={school['y'].uuid}")
    assert events(start, school, "x", f"?to=7b&since={ids[0]}").event() == ("missed", "rooms")


def test_an_id_that_a_restore_has_lost_is_reported_as_missed(start, school, tmp_path):
    posted(school, "y", "to=7b", 1)
    with Http(school.server) as http:
        (tmp_path / "backup").write_bytes(http.get("/v1/backup", token=school.token, check=False).body)
    lost = posted(school, "y", "to=7b", 2)["id"]
    school.server.stop()
    subprocess.run([binary().parent / "herald", "restore", tmp_path / "backup", "--data", tmp_path / "restored"], check=True)
    school.server = start(data=tmp_path / "restored")
    reader = events(start, school, "x", f"?to=7b&since={lost}").begun()
    posted(school, "y", "to=7b", 3)
    assert reader.event() == ("missed", "rooms")
    assert reader.event()[1]["activity"]["n"] == 3


@needs_etcd
@pytest.mark.long
def test_a_cluster_node_waits_only_for_a_recent_id_that_it_lacks(start, cluster):
    school = School(cluster.members[0], {"7b": ["x", "y"]})
    cluster.await_all_on()
    old, recent = (events(start, school, "x", f"?to=7b&since={int((time.time() - age) * 1e6)}").begun() for age in (3600, 0))
    posted(school, "y", "to=7b", 1)
    assert old.event() == ("missed", "rooms")
    assert old.event()[1]["activity"]["n"] == recent.event()[1]["activity"]["n"] == 1


def test_unknown_and_forbidden_rooms_get_the_same_refusal(start):
    school = School(start("--directory", "admin"), {"7b": ["x", "y"]}, "z")
    for field, names, code in (("to", ("7b", "nowhere"), "group_absent"), ("with", ("x", "nobody"), "identity_absent")):
        details = set()
        for name in names:
            assert request(school, "z", "HEAD", f"/v1/activities?{field}={name}").status == 404
            for answer in (request(school, "z", "GET", f"/v1/activities?{field}={name}"), post(school, "z", f"{field}={name}", 1),
                           post(school, "z", f"{field}={name}", 1, Idempotency_Key="k")):
                assert (answer.status, answer.code) == (404, code)
                details.add(answer.json["detail"])
            assert start.keep(WebSocket(school.server, f"?{field}={name}", Authorization=basic(school["z"].user))).status == 404
            client = Connection(socket.create_connection((school.server.host, school.server.port)))
            client.herald = True
            login = {"command": "LOGIN", "username": "z", "secret": school["z"].secret, field: name}
            client.send(json.dumps(login).encode() + TABS)
            client.expect("LOGIN_SUCCESS")
            details.add(client.expect_refusal("HERALD", code=code)["refused"])
        assert len(details) == 1
    control(school.server, command="admin_add", login="x")  # With a private directory, only an admin can start a conversation.
    posted(school, "x", "with=z", 1)
    posted(school, "z", "with=x", 2)
    school.set("herald.general", "off")
    assert post(school, "z", "to=@general", 3).code == "group_absent"


def test_a_token_from_a_backend_does_not_cover_direct_messages(start, school):
    backend = control(school.server, command="token_add", label="app", act_for="7b")["token"]
    token = request(school, None, "POST", f"/v1/identities/{school['x'].uuid}/tokens", {}, token=backend).json["access_token"]
    own = posted(school, "x", "with=y", "before")["id"]
    reader = start.keep(Reader(school.server, "?rooms=all&last=10", Authorization=f"Bearer {token}")).begun()
    posted(school, "y", "with=x", "after")
    posted(school, None, "to=7b", "group", token=token)
    assert reader.event()[1]["activity"]["n"] == "group"
    assert post(school, None, "with=y", 1, token=token).code == "forbidden"
    assert request(school, None, "HEAD", "/v1/activities?with=y", token=token).status == 404
    for method, body in (("PUT", {}), ("DELETE", None)):
        assert request(school, None, method, f"/v1/activities/log.rooms/{own}", body, token=token).status == 404


def test_newcomers_get_the_past_only_if_the_room_shows_it(school):
    posted(school, "x", "to=7b", 1)
    school.put("z", "7b")
    posted(school, "x", "to=7b", 2)
    Subscriber(school.server, school["z"], "5m").hears(2, "7b")
    school.change_group("7b", past="all")
    assert numbers(Subscriber(school.server, school["z"], "5m"), 2) == [1, 2]


def test_an_old_cursor_keeps_its_public_half_and_heartbeats_refresh_the_new_one(start):
    school = School(start(heartbeat="100ms"), {"7b": ["x", "y"]}, "z")
    public = Subscriber(school.server, school["x"]).cursor.partition(".")[0]
    posted(school, "y", "", "public")
    posted(school, "y", "to=7b", "old")
    x = Subscriber(school.server, school["x"], f"{public}.{public}.97f3f188df-2a")
    x.hears("public")
    x.misses()
    other = posted(school, "y", "with=z", "elsewhere")["id"]
    assert x.next("HERALD", heartbeat=True)["cursor"].endswith(f"-{other:x}")
    x.tells("new", "7b")


def test_a_subscriber_that_stops_reading_catches_up_without_a_gap(school):
    x, y = Subscriber(school.server, school["x"]), Subscriber(school.server, school["y"], with_="z")
    receipts = (line for line in iter(y.receive, None) if "heartbeat" not in line)
    for first in range(0, 400, 100):  # Ten megabytes fill the socket and then the subscriber's queue.
        y.send(*(y.line(n, "7b", fill="f" * 25000) | {"key": f"k{n}"} for n in range(first, first + 100)))
        assert all("stored" in next(receipts) for _ in range(100))
    y.send(*(message(n, to="7b") for n in range(400, 600)))
    assert numbers(x, 600) == list(range(600))


# --- editing, deleting and read markers -----------------------------------------------------------------------------

def test_edits_and_deletions_reach_connected_and_returning_subscribers(start, school):
    x, web = Subscriber(school.server, school["x"]), web_socket(start, school, "y", "?to=7b")
    reader = events(start, school, "x", "?to=7b").begun()
    first, second = (posted(school, "y", "to=7b", n) for n in (1, 2))
    assert numbers(x, 2) == [1, 2] and [web.line()["id"] for _ in range(2)] == [first["id"], second["id"]]
    away, path = x.cursor, f"/v1/activities/log.rooms/{first['id']}"
    for method, body in (("PUT", {"n": "forged"}), ("DELETE", None)):
        assert request(school, "x", method, path, body).code == "activity_absent"
    x.send({"command": "ACTIVITY_EDIT", "name": first["name"], "activity": {}})
    assert "number" not in x.next("HERALD", code="activity_absent", name=first["name"])
    assert request(school, "y", "PUT", path, {"n": "one", "authenticated_user": "x"}).status == 204
    edit = x.next("HERALD", edited=first["name"], message=first["id"], to="7b", author=school["y"].uuid)
    assert edit["activity"] == {"n": "one", "authenticated_user": "y"} and web.line()["edited"] == first["name"]
    send(web, {"command": "ACTIVITY_EDIT", "name": second["name"], "activity": {"n": "two"}})
    assert x.next("HERALD", edited=second["name"]) and web.line()["edited"] == second["name"]
    seen = [reader.event() for _ in range(4)]
    assert [(kind, data["id"], data["activity"]["n"]) for kind, data in seen[2:]] == [
        ("edited", first["id"], "one"), ("edited", second["id"], "two")]
    send(web, *[{"command": "ACTIVITY_DELETE", "name": second["name"]}] * 2)
    x.next("HERALD", gone=second["name"], message=second["id"], to="7b")
    assert {web.line()["command"] for _ in range(2)} == {"HERALD", "ACTIVITY_DELETE"}
    assert reader.event() == ("gone", second["name"])
    back = Subscriber(school.server, school["x"], away)
    back.next("HERALD", edited=first["name"])
    back.next("HERALD", gone=second["name"])
    school.put("y", "7b", muted=True)
    assert request(school, "y", "PUT", path, {}).code == "not_a_speaker"
    school.ask("PUT", f"/v1/groups/{school.groups['7b']}/members/{school['x'].uuid}", {"moderator": True})
    assert request(school, "x", "DELETE", path).status == 204
    assert request(school, "y", "PUT", path, {}).code == "activity_absent"


def test_a_users_other_devices_learn_of_read_markers_and_membership_changes(start, school):
    phone, web = Subscriber(school.server, school["x"], rooms="all"), web_socket(start, school, "x", "?rooms=all")
    reader, older = events(start, school, "x", "?rooms=all").begun(), Subscriber(school.server, school["x"])
    other = Subscriber(school.server, school["y"], rooms="all")
    direct = posted(school, "z", "with=x", 1)["id"]
    assert phone.next("ROOM_BROADCAST")["id"] == web.line()["id"] == reader.event()[1]["id"] == direct
    send(web, {"command": "ROOM_READ", "to": "nowhere", "id": direct}, {"command": "ROOM_READ", "with": "z", "id": direct})
    assert web.line()["code"] == "group_absent"
    phone.next("HERALD", read=direct, peer=school["z"].uuid)
    assert reader.event() == ("read", {"with": "z", "peer": school["z"].uuid, "read": direct})
    school.add_group("choir", "x")
    phone.next("HERALD", changed="rooms")
    assert reader.event() == ("changed", "rooms")
    posted(school, "y", "to=7b", 2)
    for client in (phone, older, other):
        client.hears(2, "7b")


# --- messages that are not stored -----------------------------------------------------------------------------------

def test_live_only_and_oversized_messages_are_delivered_once_and_never_replayed(start):
    school = School(start(max_message="2MiB"), {"7b": ["x", "y"], "ticker": ["x", "y"]}, "z")
    school.change_group("ticker", history=False)
    x, y, z = (Subscriber(school.server, school[login], rooms="all") for login in "xyz")
    start_of_x = x.cursor
    assert posted(school, "y", "to=ticker", 1) == {"authenticated_user": "y", "stored": False}
    first = x.hears(1, "ticker")
    assert first["stored"] is False and "id" not in first and first["author"] == school["y"].uuid
    assert y.hears(1, "ticker")["name"] == first["name"]
    assert request(school, "y", "DELETE", "/v1/activities/{}/{}".format(*first["name"])).status == 404
    y.send(message(2, to="ticker", key="k"))
    assert {y.receive().get("key") for _ in range(2)} == {"k", None} and x.hears(2, "ticker")["name"] != first["name"]
    assert post(school, "z", "to=ticker", 3).code == post(school, "z", "to=ticker", 3, Idempotency_Key="k").code == "group_absent"
    huge = {"n": "huge", "fill": "f" * (1 << 20)}
    for query, room in (("to=7b", "7b"), ("with=x", None)):
        assert request(school, "y", "POST", f"/v1/activities?{query}", huge).json["stored"] is False
        assert x.next("ROOM_BROADCAST", to=room, stored=False)["activity"]["n"] == "huge"
    assert request(school, "z", "POST", "/v1/activities?to=7b", huge, Idempotency_Key="k").code == "group_absent"
    school.take_out("x", "ticker")
    x.next("HERALD", changed="rooms")
    posted(school, "y", "to=ticker", 4)
    last = posted(school, "y", "to=@general", "end")["id"]
    for client in (x, z, Subscriber(school.server, school["x"], start_of_x, rooms="all")):
        assert client.hears("end", "@general")["group"] == GENERAL
    assert request(school, "y", "PUT", f"/v1/activities/log.rooms/{last}", huge).code == "body_too_large"


# --- presence -------------------------------------------------------------------------------------------------------

def test_only_members_see_who_is_online(start, school):
    group = school.groups["7b"]
    assert online(school, "x", group) == []
    devices = [Subscriber(school.server, school["y"]), events(start, school, "y", "?to=7b").begun()]
    Subscriber(school.server, school["z"]).tells(1)
    assert online(school, "x", group) == ["y"]
    Subscriber(school.server, school["x"], tabs=b"\t\t\t\n")
    assert online(school, "z", group) == 404
    control(school.server, command="admin_add", login="z")
    assert online(school, "z", group) == 403
    assert request(school, None, "GET", f"/v1/groups/{group}/members?online=true", token=school.token).status == 403
    devices[0].send({"command": "LOGOUT"})
    devices[0].read_to_close()
    assert online(school, "x", group) == online(school, "x", GENERAL) == ["y"]
    devices[1].close()
    eventually(lambda: online(school, "x", group) == [], "the last connection is gone")


# --- clusters -------------------------------------------------------------------------------------------------------

@needs_etcd
def test_a_cluster_shares_live_messages_and_presence_also_without_quorum(cluster):
    await_tree(cluster)
    first, _, third = cluster.members
    school = School(first, {"7b": ["x", "y"], "ticker": ["x", "y"]})
    school.change_group("ticker", history=False)
    cluster.await_all_on()
    x, y = Pupil.staying(first, school["x"]), Pupil.staying(third, school["y"])
    for number, node in enumerate(cluster.members):
        posted(school, "x", "to=ticker", number, server=node)
        assert x.hears(number, "ticker")["name"] == y.hears(number, "ticker")["name"]
    assert len({posted(school, "x", "to=7b", "once", server=node, Idempotency_Key="k")["id"] for node in cluster.members}) == 1
    assert x.hears("once", "7b")["id"] == y.hears("once", "7b")["id"]
    assert online(school, "x", school.groups["7b"]) == ["x", "y"]
    database = sqlite3.connect(third.directory / "state.db", isolation_level=None)
    database.execute("BEGIN IMMEDIATE")  # The third node cannot apply the removal until this connection is closed.
    school.take_out("y", "ticker")
    x.tells("now that y is gone", "ticker")
    for _ in range(2):  # The second public message crosses the link behind the live one.
        x.tells("public")
        y.hears("public")
    database.close()
    x.tells("later", "7b")
    y.hears("later", "7b")
    cluster.kill(1)
    cluster.kill(2)
    x.send(message("keyed", to="7b", key="k2"))
    assert x.next("HERALD", key="k2")["code"] in ("outcome_unknown", "storage_unavailable")
    x.tells("without quorum", "ticker")
    eventually(lambda: online(school, "x", school.groups["7b"]) == ["x"], "the users of a dead node are offline")


@needs_etcd
@pytest.mark.long
@pytest.mark.parametrize("protocol", ["http", "tcp", "websocket"])
def test_an_unknown_outcome_without_a_key_is_never_reported_as_a_refusal(start, cluster, protocol):
    """The message is the first write after the other nodes have died, so it reaches the log and stays in doubt."""
    school = School(cluster.members[0], {"7b": ["x"]})
    x, web = Pupil.staying(school.server, school["x"]), web_socket(start, school, "x", "?to=7b")
    cluster.kill(1)
    cluster.kill(2)
    if protocol == "http":
        answer = post(school, "x", "to=7b", 1)
        assert (answer.status, answer.code) == (500, "outcome_unknown")
    elif protocol == "tcp":
        x.send(message(1, to="7b"), {"command": "LOGOUT"})
        with pytest.raises(ConnectionResetError):
            x.sock.settimeout(patience())
            x.sock.recv(1)
    else:
        send(web, message(1, to="7b"))
        web.ended(1011, "may or may not be stored")
