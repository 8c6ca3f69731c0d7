"""What a guest can do, what others see of a guest, and what a conversion changes. test_guest_secrets.py has what stays hidden."""

import json

import pytest
from herald_harness import Server
from herald_harness.avatars import avatar_path, png
from herald_harness.guests import EMOJI, WORD, Firm
from herald_harness.http import basic
from herald_harness.push import PushService
from herald_harness.rooms import Person, Pupil
from herald_harness.sse import Reader
from herald_harness.websocket import TEXT, WebSocket

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"


@pytest.fixture
def firm(start):
    return Firm(start())


@pytest.fixture(scope="module")
def unchanged_firm(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("guests") / "data")
    yield Firm(server)
    server.finish()


def person(user):
    return Person(*user.basic, user.uuid)


def rooms_of(firm, user):
    return {room["name"]: room for room in firm.get(user, "/v1/read")["rooms"]}


def members(firm, user, path):
    return {member["login"]: member for member in firm.get(user, path)["members"]}


def subscribe(start, firm, user, query="?rooms=all"):
    return start.keep(Reader(firm.server, query, Authorization=basic(user.basic))).begun()


def next_event(reader, **fields):
    while not fields.items() <= (data := reader.event()[1]).items():
        pass
    return data


def test_a_guest_works_in_the_given_rooms_and_writes_to_their_members(firm):
    ann, carl = firm.ann, firm.carl
    origin, number = firm.say(ann, "to=@atlas", "the plan")
    firm.say(carl, f"to=@atlas&thread={number}", "agreed")
    firm.act(carl, "PUT", f"/v1/activities/{origin}/{number}/reactions/{EMOJI}")
    firm.say(carl, "to=suppliers", "hello")
    firm.act(carl, "PUT", "/v1/read?with=ann", {"favorite": True})
    listed = firm.get(carl, "/v1/read")
    assert [room["name"] for room in listed["rooms"]] == ["suppliers", "atlas", "Ann"]
    assert (listed["general"], listed["public_stream"]) == (False, False)
    firm.say(carl, "with=ann", "a question")
    assert firm.get(carl, "/v1/identities?login=ann")["uuid"] == firm.get(carl, f"/v1/identities/{ann.uuid}")["uuid"]
    assert set(members(firm, carl, f"/v1/rooms/{firm.atlas}/members")) == {"ann", "carl"}
    rooms = firm.get(carl, "/v1/rooms")
    assert ([room["name"] for room in rooms["rooms"]], rooms["can_create"]) == (["atlas"], False)
    assert [sorted(join) for join in firm.get(carl, f"/v1/rooms/{firm.atlas}/joins")["joins"]] == [["at", "kind", "user"]]
    firm.act(carl, "PUT", avatar_path(carl.uuid), png())
    firm.act(carl, "PUT", f"/v1/blocks/{ann.uuid}")
    firm.act(carl, "DELETE", f"/v1/rooms/{firm.atlas}/members/{carl.uuid}")
    assert firm.ask(carl, "PUT", f"/v1/rooms/{firm.atlas}/members/{carl.uuid}").status == 403
    firm.act(carl, "PATCH", f"/v1/identities/{carl.uuid}", {"password": "another long password"})


def test_a_guest_knows_a_sender_and_forgets_the_members_of_a_lost_room(firm):
    carl, zelda, bob = firm.carl, firm.zelda, firm.add_person("bob")
    firm.act(bob, "PUT", avatar_path(bob.uuid), png())
    firm.add_member(bob, firm.atlas, bob)
    firm.say(bob, "to=@atlas", "goodbye")
    paths = [f"/v1/identities/{bob.uuid}{rest}" for rest in ("", "/status", "/avatar")] + ["/v1/messages?with=bob"]
    assert [firm.ask(carl, "GET", path).status for path in paths] == [200] * 4
    firm.act(bob, "DELETE", f"/v1/rooms/{firm.atlas}/members/{bob.uuid}")
    assert [firm.ask(carl, "GET", path).status for path in paths] == [404] * 4
    assert firm.get(carl, "/v1/messages?to=@atlas")["authors"] == {bob.uuid: {"login": "bob", "name": "Bob"}}
    firm.say(zelda, "with=carl", "welcome")
    firm.say(carl, f"with={WORD}", "thank you")
    assert firm.get(carl, f"/v1/identities/{zelda.uuid}/status")["text"] == WORD


@pytest.mark.parametrize("method, path, body", [
    ("GET", "/v1/identities", None), ("GET", "/v1/identities?begins=a", None), ("GET", "/v1/settings", None),
    ("GET", "/v1/changes", None), ("GET", "/v1/cluster", None), ("GET", "/metrics", None), ("GET", "/v1/activities", None),
    ("GET", "/v1/rooms?user={ann}", None), ("GET", "/v1/rooms?members={ann}", None), ("POST", "/v1/activities", {"n": 1}),
    ("POST", "/v1/rooms", {"name": "mine"}), ("PATCH", "/v1/rooms/{atlas}", {"name": "mine"}),
    ("PUT", "/v1/rooms/{atlas}/members/{ann}", None), ("DELETE", "/v1/rooms/{atlas}/members/{ann}", None),
    ("PUT", "/v1/topic?to=@atlas", {"topic": "mine"}), ("DELETE", "/v1/identities/{carl}", None)])
def test_a_guest_is_refused_with_the_cause(unchanged_firm, method, path, body):
    firm = unchanged_firm
    response = firm.ask(firm.carl, method, path.format(ann=firm.ann.uuid, carl=firm.carl.uuid, atlas=firm.atlas), body)
    assert response.status == 403 and "guests" in response.json["detail"], response


def test_a_guest_cannot_change_the_profile_or_the_flag_even_where_others_can(start):
    firm = Firm(start(open=True))
    for fields in {"login": WORD}, {"name": "Ann"}, {"email": "ann@example.org"}, {"guest": False}:
        assert firm.ask(firm.carl, "PATCH", f"/v1/identities/{firm.carl.uuid}", fields).status == 403
    firm.act(firm.ann, "PATCH", f"/v1/identities/{firm.ann.uuid}", {"name": "Anne"})
    assert firm.ask(firm.ann, "PATCH", f"/v1/identities/{firm.ann.uuid}", {"guest": True}).status == 403
    assert firm.request("POST", "/v1/identities", {"login": "eve", "password": "long enough too", "guest": True}).status == 401


def test_a_guest_has_no_role_and_only_a_moderator_adds_one(firm):
    ann, carl, boss, zelda = firm.ann, firm.carl, firm.boss, firm.zelda
    firm.add_member(ann, firm.open, ann)
    for actor, method, path, body, cause in [
            (boss, "PATCH", f"/v1/identities/{carl.uuid}", {"admin": True}, "admin cannot be a guest"),
            (boss, "PATCH", f"/v1/identities/{firm.add_admin().uuid}", {"guest": True}, "admin cannot be a guest"),
            (boss, "POST", "/v1/identities", {"login": "robot", "bot": True, "guest": True}, "bot cannot be a guest"),
            (boss, "PUT", f"/v1/rooms/{firm.atlas}/members/{carl.uuid}", {"moderator": True}, "cannot be a moderator"),
            (boss, "PUT", f"/v1/groups/{firm.suppliers}/members/{carl.uuid}", {"moderator": True}, "cannot be a moderator"),
            (ann, "PUT", f"/v1/rooms/{firm.open}/members/{carl.uuid}", None, "only a moderator")]:
        response = firm.ask(actor, method, path, body)
        assert response.status == 403 and cause in response.json["detail"], response
    firm.add_member(zelda, firm.open, carl)
    assert WORD in str(firm.get(carl, f"/v1/messages?to={firm.open}")["messages"]), "a guest reads the room's past"


def test_a_token_gives_a_guest_no_further_place_to_post(firm):
    token = firm.control("token_add", label="backend", act_for_everyone=True)["token"]
    statuses = {login: [firm.request("POST", f"/v1/activities?as={login}&{place}", {"n": 1}, token=token).status
                        for place in ("to=@atlas", f"to={firm.open}", f"to={firm.group}", "to=@general", "")]
                for login in ("ann", "carl")}
    assert statuses == {"ann": [202] * 5, "carl": [202, 404, 404, 404, 403]}


def test_a_keyed_post_to_a_hidden_place_is_refused_without_a_write(firm):
    """A write would take longer than the refusal of an absent place. Only a write notices that the key is in use."""
    def post(place):
        return firm.request("POST", f"/v1/activities?{place}", {"n": 1}, user=firm.carl.basic, Idempotency_Key="one").status
    assert post("to=@atlas") == 202
    firm.act(firm.ann, "DELETE", f"/v1/rooms/{firm.atlas}/members/{firm.carl.uuid}")
    assert post("to=@atlas") == post(f"with={WORD}") == 404


def test_a_groups_rooms_and_mentions_give_a_guest_nothing(firm):
    ann, carl, newcomer = firm.ann, firm.carl, firm.add_person("dan", guest=True)
    firm.manage("PUT", f"/v1/groups/{firm.suppliers}/members/{newcomer.uuid}", {})
    assert set(members(firm, ann, f"/v1/rooms/{firm.open}/members")) == {WORD, "ann"}
    assert firm.get(carl, "/v1/group-names")["names"] == ["suppliers"]
    firm.say(carl, "to=@atlas", f"@suppliers and @{WORD}es")
    message, = firm.get(ann, "/v1/messages?to=@atlas")["messages"]
    assert [group["name"] for group in message["mentioned_groups"]] == ["suppliers"]
    assert firm.get(carl, "/v1/messages?mentions=true")["messages"] == firm.get(carl, "/v1/threads")["threads"] == []


def test_everybody_can_tell_a_guest_and_general_has_none(start, firm):
    ann, carl = firm.ann, firm.carl
    firm.say(carl, "with=ann", "hello")
    rooms, general = rooms_of(firm, ann), f"/v1/groups/{GENERAL}/members"
    assert rooms["atlas"]["guests"] == rooms["suppliers"]["guests"] == {"count": 1, "names": ["Carl Ostrow"]}
    assert rooms["Carl Ostrow"]["guest"] and "guests" not in rooms["General"] and rooms["General"]["members"] == 3
    assert firm.get(ann, "/v1/messages?with=carl")["authors"][carl.uuid]["guest"]
    assert members(firm, ann, f"/v1/rooms/{firm.atlas}/members")["carl"]["guest"]
    firm.manage("PUT", f"{general}/{carl.uuid}", {"muted": True})
    for query in "", "?begins=carl", "?users=carl", "?flagged=true":
        assert "carl" not in members(firm, ann, general + query)
    for value, logins in ("true", ["carl"]), ("false", ["ann", WORD, f"{WORD}-boss"]):
        assert [user["login"] for user in firm.manage("GET", f"/v1/identities?guest={value}")["identities"]] == logins

    watcher = subscribe(start, firm, ann, "?rooms=all&events=details")
    guests = [firm.add_person(f"guest{number}", guest=True) for number in range(6)]
    for guest in guests:
        firm.add_member(ann, firm.atlas, guest)
    named = next_event(watcher, to="@atlas", user=guests[-1].uuid)["guests"]
    assert (named["count"], len(named["names"])) == (7, 5)
    firm.change_user(carl, disabled=True)
    assert "guests" not in next_event(watcher, to="suppliers", user=carl.uuid)
    firm.add_member(firm.boss, firm.open, carl)
    assert (rooms_of(firm, ann)["atlas"]["guests"]["count"], rooms_of(firm, ann)[f"{WORD}-open"].get("guests")) == (6, None)
    firm.change_user(carl, disabled=False)
    assert [rooms_of(firm, ann)[name]["guests"]["count"] for name in ("atlas", f"{WORD}-open", "suppliers")] == [7, 1, 1]


def test_general_reports_neither_the_arrival_nor_the_presence_of_a_guest(start, firm):
    watcher = subscribe(start, firm, firm.ann, "?to=@general&events=presence,members")
    guest = firm.add_person("dan", guest=True)
    subscribe(start, firm, guest)
    bob = firm.add_person("bob")
    subscribe(start, firm, bob)
    while (event := watcher.event())[0] != "presence" or bob.uuid not in str(event):
        assert guest.uuid not in str(event)
    firm.change_user(bob, guest=True)
    while (event := watcher.event())[0] != "members":
        assert guest.uuid not in str(event)
    assert event[1]["joined"] is False


def test_a_private_directory_hides_the_names_of_guests_but_not_that_they_read(start):
    firm = Firm(start())
    firm.server.stop()
    firm.server = start("--directory", "admin", data=firm.server.directory)
    assert rooms_of(firm, firm.ann)["atlas"]["guests"] == {"count": 1, "names": []}
    assert rooms_of(firm, firm.ann)["suppliers"]["guests"]["names"] == ["Carl Ostrow"]
    assert set(members(firm, firm.carl, f"/v1/rooms/{firm.atlas}/members")) == {"ann", "carl"}
    watcher = subscribe(start, firm, firm.ann, "?rooms=all&events=details")
    firm.add_member(firm.boss, firm.atlas, firm.add_person("dan", guest=True))
    assert watcher.event() == ("details", {"missed": "all"})
    assert rooms_of(firm, firm.ann)["atlas"]["guests"]["count"] == 2


def test_a_push_shows_a_guest_the_names_of_known_users_only(start):
    service = start.keep(PushService())
    firm = Firm(start(push_origins=service.origin))
    firm.change_user(firm.zelda, name="Zelda Smith")
    firm.add_member(firm.boss, firm.atlas, bob := firm.add_person("bob"))
    phones = [service.subscribe(firm.server, user.basic) for user in (bob, firm.carl)]
    firm.say(firm.ann, "to=@atlas", f"@all ask @bob or @{WORD}")
    assert [phone.wait()[0]["body"] for phone in phones] == ["@all ask @Bob or @Zelda Smith", f"@all ask @Bob or @{WORD}"]


def test_a_conversion_ends_sessions_and_streams_and_keeps_rooms_without_roles(start, firm):
    ann = firm.ann
    firm.manage("PUT", f"/v1/groups/{firm.suppliers}/members/{ann.uuid}", {"moderator": True})
    earlier = firm.say(ann, "to=suppliers", "from before")[1]
    for guest in True, False:
        cookie, reader, tcp = firm.sign_in(ann), subscribe(start, firm, ann), start.keep(Pupil(firm.server, person(ann)))
        firm.change_user(ann, guest=not guest)
        assert firm.is_signed_in(cookie), "an unchanged flag ends nothing"
        firm.change_user(ann, guest=guest)
        assert not firm.is_signed_in(cookie) and "AUTHENTICATION_FAIL" in str(tcp.read_to_close())
        while reader.event() is not None:
            pass
        rooms = rooms_of(firm, ann)
        assert ("General" in rooms, rooms["atlas"]["moderator"], rooms["suppliers"]["moderator"]) == (not guest, False, False)
        assert rooms["atlas"]["guests"]["count"] == 1 + guest and rooms["suppliers"]["last"] == earlier
    events = [event["event"] for event in firm.manage("GET", f"/v1/identities/{ann.uuid}/history")["events"]]
    assert [event for event in events if event.startswith("became")] == ["became_full_user", "became_guest"]
    assert firm.server.wait_log(f"uuid={ann.uuid}.*changed=guest guest=yes")


def test_a_guest_stays_one_after_a_crash(start, firm):
    firm.server.kill()
    firm.server = start(data=firm.server.directory)
    assert set(rooms_of(firm, firm.carl)) == {"atlas", "suppliers"}


def test_tcp_and_websocket_give_a_guest_rooms_but_no_public_stream(start, unchanged_firm):
    firm = unchanged_firm
    carl, ann = person(firm.carl), person(firm.ann)
    for tabs in b"\n", b"\t\t\t\n":
        plain = start.keep(firm.server.client())
        plain.send(json.dumps({"command": "LOGIN", "username": "carl", "secret": carl.secret}).encode() + tabs)
        assert "for guests" in plain.expect_refusal("LOGIN_FAILED")["info"]
    tcp = start.keep(Pupil(firm.server, carl))
    tcp.says("public")
    assert "for guests" in tcp.is_refused("not_a_speaker")["refused"]
    tcp.tells(1, "suppliers")
    for first, second in (carl, ann), (ann, carl):
        tcp = start.keep(Pupil(firm.server, first))
        tcp.send({"command": "LOGIN", "username": second.login, "secret": second.secret})
        assert "another connection" in tcp.expect_refusal("LOGIN_FAILED")["info"]
    assert start.keep(WebSocket(firm.server, Authorization=basic(carl.user))).status == 403
    socket = start.keep(WebSocket(firm.server, "?rooms=all", Authorization=basic(carl.user))).begun()
    socket.send(TEXT, json.dumps({"command": "ACTIVITY_MESSAGE", "username": "carl", "activity": {"n": 1}}).encode())
    assert "for guests" in socket.line()["refused"]
