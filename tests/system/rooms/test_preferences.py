"""Topics, notification levels and blocked users."""

from urllib.request import Request, urlopen

import pytest
from herald_harness import control
from herald_harness.clock import patience
from herald_harness.http import basic
from herald_harness.names import new_id
from herald_harness.room_delivery import post, posted, request
from herald_harness.rooms import Pupil, School
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom, access_token

UNKNOWN = "11111111-1111-4111-8111-111111111111"


@pytest.fixture
def school(start):
    school = School(start(log_level="info"), {"7b": ["x", "y"]}, "z")
    school.ask("PUT", f"/v1/groups/{school.groups['7b']}/members/{school['x'].uuid}", {"moderator": True})
    return school


def entry(school, login, query):
    return request(school, login, "GET", f"/v1/read?{query}").json["rooms"][0]


def subscribe(start, school, login):
    return start.keep(Reader(school.server, "?rooms=all", Authorization=basic(school[login].user))).begun()


def block(school, login, other, method="PUT"):
    return request(school, login, method, f"/v1/blocks/{school[other].uuid}")


def test_moderators_and_admins_set_the_topic_and_members_are_notified(start, school):
    assert "topic" not in entry(school, "y", "to=7b")
    member, outsider = subscribe(start, school, "y"), subscribe(start, school, "z")
    assert request(school, "y", "PUT", "/v1/topic?to=7b", {"topic": "Mine"}).code == "forbidden"
    assert request(school, "z", "PUT", "/v1/topic?to=7b", {"topic": "Mine"}).code == "group_absent"
    assert request(school, "x", "PUT", "/v1/topic?to=7b", {"topic": "<b>Exam</b> ✎"}).status == 204
    assert member.event() == ("changed", "rooms")
    assert entry(school, "y", "to=7b")["topic"] == "<b>Exam</b> ✎"
    posted(school, "x", "to=@general", 1)
    assert outsider.event()[0] == "room"

    assert request(school, "x", "PUT", "/v1/topic?to=@general", {"topic": "Mine"}).code == "forbidden"
    school.ask("PUT", "/v1/topic?to=@general", {"topic": "Welcome"})
    assert outsider.event() == ("changed", "rooms")
    assert entry(school, "z", "to=@general")["topic"] == "Welcome"
    assert school.server.wait_log("event=topic_changed.* token=").fields["group"] == "@general"

    assert request(school, "x", "PUT", "/v1/topic?to=7b", {"topic": ""}).status == 204
    assert "topic" not in entry(school, "y", "to=7b")


def test_the_topic_of_a_user_room_needs_an_unmuted_moderator_and_no_archive(start, school):
    room = UserRoom.create(school, "x", "lunch", "y", private=True)

    def set_topic(login, topic):
        return request(school, login, "PUT", f"/v1/topic?{room.to}", {"topic": topic})
    member = subscribe(start, school, "y")
    assert (set_topic("y", "Mine").code, set_topic("z", "Mine").code) == ("forbidden", "group_absent")
    assert set_topic("x", "Pizza").status == 204
    assert member.event() == ("changed", "rooms")
    assert room.put("x", "y", moderator=True, muted=True).status == 204
    assert "muted" in set_topic("y", "Mine").json["detail"]
    assert room.change("x", archived=True).status == 200
    assert "archived" in set_topic("x", "Soup").json["detail"]
    assert entry(school, "y", room.to)["topic"] == "Pizza"


def set_level(school, login, query, **body):
    return request(school, login, "PUT", f"/v1/notify?{query}", body, check=False)


def test_moderators_and_admins_set_the_default_level_and_members_are_notified(start, school):
    assert "notify_default" not in entry(school, "y", "to=7b")
    assert school.ask("GET", "/v1/notify?to=7b") == {"default": "mentions"}
    member, outsider = subscribe(start, school, "y"), subscribe(start, school, "z")
    assert [set_level(school, login, "to=7b", default="all").status for login in "yzx"] == [403, 404, 204]
    assert member.event() == ("changed", "rooms")
    assert entry(school, "y", "to=7b")["notify_default"] == "all"
    assert request(school, "y", "GET", "/v1/notify?to=7b").json == {"default": "all"}
    assert request(school, "z", "GET", "/v1/notify?to=7b").code == "group_absent"

    assert set_level(school, "x", "to=@general", default="all").code == "forbidden"
    school.ask("PUT", "/v1/notify?to=@general", {"default": "all"})
    assert outsider.event() == ("changed", "rooms")
    assert school.server.wait_log("event=notify_default_changed.* token=").fields["group"] == "@general"

    room = UserRoom.create(school, "x", "lunch", "y")
    assert room.put("x", "y", moderator=True, muted=True).status == 204
    assert "muted" in set_level(school, "y", room.to, default="all").json["detail"]
    assert room.change("x", archived=True).status == 200
    assert "archived" in set_level(school, "x", room.to, default="all").json["detail"]
    for body in {}, {"default": "some"}, {"default": None}, {"default": "all", "notify": "all"}:
        assert set_level(school, "x", "to=7b", **body).code == "field_invalid"
    assert "direct conversation" in set_level(school, "x", "with=y", default="all").json["detail"]
    assert request(school, None, "PUT", "/v1/notify?to=7b", {"notify": "all"}, token=school.token).code == "forbidden"


def test_null_removes_only_the_users_own_level(school):
    for query in "to=7b", "with=z":
        for login, level in ("x", "none"), ("y", "mentions"), ("x", None), ("x", None):
            assert set_level(school, login, query, notify=level).status == 204
        assert [entry(school, login, query).get("notify") for login in "xy"] == [None, "mentions"]


def test_limited_tokens_reach_neither_private_rooms_nor_blocks(school):
    private = UserRoom.create(school, "x", "secret", private=True).to
    backend = control(school.server, command="scoped_token_add", label="app", act_for="7b", scopes=["act-as"])["token"]
    token = access_token(school, "x", backend)

    def status(token, method, path, body=None):
        return request(school, None, method, path, body, token=token).status
    assert [status(token, "PUT", f"/v1/topic?{room}", {"topic": "t"}) for room in ("to=7b", private)] == [204, 404]
    for room, expected in ("to=7b", 204), (private, 404), ("with=y", 403):
        assert status(token, "PUT", f"/v1/notify?{room}", {"notify": "all"}) == expected
    other = f"/v1/blocks/{school['y'].uuid}"
    assert status(token, "GET", "/v1/blocks") == status(token, "PUT", other) == status(token, "DELETE", other) == 403
    assert status(backend, "PUT", "/v1/topic?to=7b", {"topic": "t"}) == 403


def test_invalid_topics_and_levels_are_refused(school):
    for topic in ("x" * 256, "é" * 128, "two\nlines", "a\x00b", "a\x85b", 7, None):
        assert request(school, "x", "PUT", "/v1/topic?to=7b", {"topic": topic}, check=False).status == 422, topic
    assert request(school, "x", "PUT", "/v1/topic?to=7b", {"topic": "x" * 255}).status == 204
    assert request(school, "x", "PUT", "/v1/topic", {"topic": "t"}).code == "parameter_invalid"
    assert request(school, "x", "PUT", "/v1/topic?with=y", {"topic": "t"}, check=False).code == "parameter_invalid"
    assert request(school, "x", "PUT", "/v1/notify?to=7b", {"notify": "loud"}, check=False).code == "field_invalid"
    assert request(school, "z", "PUT", "/v1/notify?to=7b", {"notify": "all"}).code == "group_absent"
    assert request(school, "z", "PUT", "/v1/notify?with=nobody", {"notify": "all"}).code == "identity_absent"


def test_a_level_belongs_to_one_user_and_one_room(start, school):
    own, other = subscribe(start, school, "x"), subscribe(start, school, "y")
    for query, level in (("to=7b", "all"), ("to=@general", "none"), ("with=y", "mentions")):
        assert "notify" not in entry(school, "x", query)
        assert request(school, "x", "PUT", f"/v1/notify?{query}", {"notify": level}).status == 204
        assert own.event() == ("changed", "rooms")
        assert entry(school, "x", query)["notify"] == level
    assert "notify" not in entry(school, "y", "to=7b") and "notify" not in entry(school, "y", "with=x")
    posted(school, "x", "to=7b", 1)
    assert other.event()[0] == "room"


def test_a_blocked_user_cannot_write_or_edit_until_unblocked(start, school):
    earlier = posted(school, "y", "with=x", 1)["id"]
    assert block(school, "x", "y").status == 204
    assert post(school, "y", "with=x", 2).code == "blocked"
    assert post(school, "y", "with=x", 2, idempotency_key=new_id()).code == "blocked"
    assert request(school, "y", "PUT", f"/v1/activities/log.rooms/{earlier}", {"n": 3}).code == "blocked"
    tcp = start.keep(Pupil(school.server, school["y"]))
    tcp.send({"command": "ROOM_MESSAGE", "with": "x", "username": "y", "secret": school["y"].secret, "activity": {"n": 4}})
    tcp.is_refused("blocked")
    posted(school, "y", "to=7b", 5)
    posted(school, "x", "with=y", 6)
    assert entry(school, "x", "with=y")["blocked"] is True
    assert "blocked" not in entry(school, "y", "with=x") and not entry(school, "y", "with=x")["can_post"]
    assert request(school, "x", "GET", "/v1/blocks").json == {"blocks": [{"uuid": school["y"].uuid, "login": "y", "name": ""}]}
    assert request(school, "y", "GET", "/v1/blocks").json == {"blocks": []}

    assert block(school, "x", "y", "DELETE").status == 204
    posted(school, "y", "with=x", 7)
    history = request(school, "x", "GET", "/v1/messages?with=y&after=0").json["messages"]
    assert [message["activity"]["n"] for message in history] == [1, 6, 7]


def test_a_block_stops_a_first_message_and_survives_disabling_and_renaming(school):
    assert block(school, "x", "x").code == "field_invalid"
    assert request(school, "x", "PUT", f"/v1/blocks/{UNKNOWN}").code == "identity_absent"
    assert block(school, "x", "z").status == 204
    for login in "xz":
        school.change(login, disabled=True)
        school.change(login, disabled=False)
    school.ask("PATCH", f"/v1/identities/{school['x'].uuid}", {"login": "w"})
    school["x"].login = "w"
    assert post(school, "z", "with=w", 1).code == "blocked"
    school.ask("DELETE", f"/v1/identities/{school['z'].uuid}")
    assert request(school, "x", "GET", "/v1/blocks").json == {"blocks": []}


def test_a_block_does_not_open_a_private_directory(start):
    school = School(start("--directory", "admin"), {}, "x", "y")
    assert block(school, "x", "y").status == 204
    assert request(school, "x", "GET", "/v1/blocks").json == {"blocks": [{"uuid": school["y"].uuid}]}
    for key in {}, {"idempotency_key": new_id()}:
        assert post(school, "y", "with=x", 1, **key).code == post(school, "y", "with=nobody", 1, **key).code == "identity_absent"


def test_preferences_stay_out_of_the_change_feed_and_a_repeat_changes_nothing(school):
    since = school.clock
    for path, body in (("/v1/topic?to=7b", {"topic": "t"}), ("/v1/notify?to=7b", {"notify": "all"}),
                       (f"/v1/blocks/{school['y'].uuid}", None)):
        first, second = (request(school, "x", "PUT", path, body) for _ in range(2))
        assert first.status == second.status == 204
        assert first.header("herald-clock") == second.header("herald-clock") != since
        assert not second.header("idempotency-replayed")
    school.set("colour", "red")
    feed = Request(f"http://127.0.0.1:{school.server.http_port}/v1/changes?since={since}",
                   headers={"Authorization": f"Bearer {school.token}"})
    with urlopen(feed, timeout=patience()) as events:
        assert b'"setting_put"' in next(line for line in events if line.startswith(b"data:"))
