"""The access tokens of an application that is limited to rooms reach those rooms and nothing else."""

import json
import re
from contextlib import closing

import pytest
from herald_harness import control, new_name
from herald_harness.command import DONE, REFUSED, USAGE, herald_run
from herald_harness.http import openapi
from herald_harness.limited_app import GENERAL, NOTE, Member, Room, Streams, read_status
from herald_harness.openid import Provider
from herald_harness.server import Server
from herald_harness.site_files import Site
from herald_harness.websocket import WebSocket

# Every other operation that reads credentials must refuse the token, including those that are added later.
LOOKUPS = {"listIdentities", "getIdentity", "getAvatar"}
IN_ANY_ROOM = {"listMessages", "postActivity", "editActivity", "deleteActivity", "addReaction", "removeReaction", "pinMessage",
               "unpinMessage", "listConversations", "markRead", "listThreads", "updateThread", "announceTyping",
               "getNotificationDefault"}
OF_GROUPS, OF_USER_ROOMS = {"getGroup", "listMembers"}, {"getRoom", "listRoomMembers"}
SUBSCRIPTIONS = {("get", "/v1/activities"), ("get", "/v1/stream")}
# These operations never read the header Authorization.
IGNORE_TOKENS = {("post", "/v1/authorizations"), ("post", "/v1/proofs"), ("post", "/v1/sessions")}


@pytest.fixture(scope="module")
def site(tmp_path_factory, access):
    server = Server(tmp_path_factory.mktemp("limits") / "data", metrics="authenticated")
    yield Provider(server)
    server.finish()


@pytest.fixture
def member(site):
    return Member(site)


def other_rooms(member):
    return [member.add_group(), member.add_user_room(), Room("@general", GENERAL), member.direct]


def requests_about(member, room, thread):
    """Yields a request for each operation, which names the room, its message, its thread and its file wherever it can."""
    for pattern, operations in openapi()["paths"].items():
        for method, operation in operations.items():
            if not operation["security"] or (method, pattern) in IGNORE_TOKENS | SUBSCRIPTIONS:
                continue
            name, content = operation["operationId"], operation.get("requestBody", {}).get("content", {})
            values = {"uuid": member.user.uuid if "/identities/" in pattern else room.uuid, "origin": "log.rooms",
                      "number": thread.reply if name == "deleteActivity" else thread.root, "id": thread.file,
                      "emoji": "%F0%9F%91%8D"}
            path = re.sub(r"\{(\w+)\}", lambda match: str(values.get(match[1], member.friend.uuid)), pattern)
            accepted = {parameter.get("name") for parameter in operation.get("parameters", [])}
            query = "&".join(one for one in (room.query, f"thread={thread.root}") if one.partition("=")[0] in accepted)
            body = content["application/json"].get("example", {}) if "application/json" in content else b"on" if content else None
            if name == "modifyGroup":  # The body is validated first, and General refuses the example.
                body = {"speakers": None}
            yield name, (method.upper(), f"{path}?{query}" if query else path, body)


def walk(member, token, room, thread):
    """Returns the responses other than a refusal because of the token's limits, by operation."""
    responses = {name: member.site.request(*request, token=token) for name, request in requests_about(member, room, thread)}
    assert len(responses) > 100
    return {name: one for name, one in responses.items() if one.status != 403 or "limited to" not in one.json["detail"]}


def traces(threads):
    return [str(value) for thread in threads for value in vars(thread).values()]


@pytest.mark.parametrize("flow, kind", [("code", "group"), ("client", "user_room")])
def test_every_operation_is_refused_unless_it_names_an_allowed_room(site, member, flow, kind):
    allowed, others = getattr(member, f"add_{kind}")(), other_rooms(member)
    token, threads = member.token(member.add_app(allowed), flow), [member.write_thread(room) for room in others]
    before = member.ask("GET", "/v1/messages"), member.ask("GET", "/v1/read")
    for room, thread in zip(others, threads):
        accepted = walk(member, token, room, thread)
        assert set(accepted) == LOOKUPS, {name: accepted[name] for name in set(accepted) - LOOKUPS}
    assert (member.ask("GET", "/v1/messages"), member.ask("GET", "/v1/read")) == before

    accepted = walk(member, token, allowed, member.write_thread(allowed))
    assert set(accepted) == LOOKUPS | IN_ANY_ROOM | OF_GROUPS | OF_USER_ROOMS
    absent = {"getAvatar"} | (OF_USER_ROOMS if kind == "group" else OF_GROUPS)
    assert {name: one.status for name, one in accepted.items() if one.status >= 300} == dict.fromkeys(absent, 404)
    received = b"".join(one.body for one in accepted.values()).decode()
    assert [trace for trace in traces(threads) + [room.uuid for room in others[:3]] if trace in received] == []


def test_an_allowed_room_does_not_open_the_threads_messages_or_files_of_another(site, member):
    allowed = member.add_group()
    token, own = member.token(member.add_app(allowed)), member.write_thread(allowed)
    assert site.request("POST", f"/v1/activities?{allowed.query}&files={own.file}", NOTE, token=token).status == 403
    for room in other_rooms(member):
        thread = member.write_thread(room)
        member.ask("PUT", f"/v1/activities/log.rooms/{thread.root}/pin")
        for query in f"q={thread.text}", "pinned=true", f"by={member.user.login}", f"thread={thread.root}":
            page = site.request("GET", f"/v1/messages?{allowed.query}&{query}", token=token)
            assert page.status == 200 and thread.text.encode() not in page.body
        assert site.request("GET", f"/v1/messages?{allowed.query}&{room.query}", token=token).status == 400
        for method, path, body in [("GET", "threads", None), ("PUT", "threads", {"following": False}),
                                   ("POST", "activities", NOTE)]:
            assert site.request(method, f"/v1/{path}?{allowed.query}&thread={thread.root}", body, token=token).status == 404
    found = site.request("GET", f"/v1/messages?to={allowed.uuid}&q={own.text}", token=token).json["messages"]
    assert [message["id"] for message in found] == [own.reply, own.root]


def test_requests_without_an_allowed_room_get_one_refusal(site, member):
    token, details = member.token(member.add_app(member.add_group())), set()
    public = member.ask("POST", "/v1/activities", NOTE)["name"]
    for query in "", "to=", "to=absent", "with=nobody", *(room.query for room in other_rooms(member)):
        for method, path in ("GET", "messages"), ("GET", "read"), ("GET", "threads"), ("POST", "activities"):
            response = site.request(method, f"/v1/{path}?{query}", NOTE if method == "POST" else None, token=token)
            details.add((response.status, response.json.get("detail")))
        for subscription in query, f"rooms=all&{query}":
            assert site.request("HEAD", f"/v1/activities?{subscription}", token=token).status == 403
            with closing(WebSocket(site.server, f"?{subscription}", Authorization=f"Bearer {token}")) as socket:
                assert socket.status == 403
    for name in f"{public[0]}/{public[1]}", "log.rooms/1", "log.rooms/x":
        response = site.request("DELETE", f"/v1/activities/{name}", token=token)
        assert response.status == 403 and "none of them has this message" in response.json["detail"]
    (status, detail), = details
    assert status == 403 and "ask an admin to add the room" in detail


@pytest.mark.parametrize("events", ["details", "presence,members"])
def test_streams_carry_nothing_of_other_rooms(site, member, events):
    allowed, others = member.add_group(), other_rooms(member)
    token, own = member.token(member.add_app(allowed)), member.write_thread(allowed)
    threads = [member.write_thread(room) for room in others]
    query = f"{allowed.query}&rooms=all&since=start&events={events},threads,typing,updated"
    with closing(Streams(site, token, query)) as streams:
        for room in others:
            threads.append(thread := member.write_thread(room))
            member.ask("PUT", f"/v1/activities/log.rooms/{thread.root}/pin")
            member.ask("PUT", f"/v1/activities/log.rooms/{thread.root}", {"content": thread.text})
            member.ask("DELETE", f"/v1/activities/log.rooms/{thread.reply}")
        assert site.request("POST", f"/v1/typing?{others[0].query}", user=member.friend.basic).status == 204
        site.manage("DELETE", f"/v1/groups/{others[0].uuid}/members/{member.friend.uuid}")
        member.ask("POST", "/v1/activities", {"content": thread.text})
        member.ask("PUT", f"/v1/read?{member.direct.query}", {"id": thread.root})
        member.post(allowed, "the end")
        received = streams.until("the end")
    assert str(own.root) in received
    assert [trace for trace in traces(threads) + [room.uuid for room in others] if trace in received] == []


@pytest.mark.open
def test_a_websocket_writes_only_to_allowed_rooms(site, member):
    first, second, others = member.add_group(), member.add_user_room(), other_rooms(member)
    own, public = member.write_thread(second), member.ask("POST", "/v1/activities", NOTE)["name"]

    def lines(room, thread):
        return [{"command": "ROOM_MESSAGE", room.parameter: room.name, "activity": NOTE, "key": new_name("key")},
                {"command": "ROOM_READ", room.parameter: room.name, "id": thread.root},
                {"command": "ACTIVITY_EDIT", "name": ["log.rooms", thread.root], "activity": {"content": "edited"}},
                {"command": "ACTIVITY_DELETE", "name": ["log.rooms", thread.reply]}]

    refused = [line for room in others for line in lines(room, member.write_thread(room))] + lines(Room("absent", ""), own)[:2]
    refused += [{"command": "ACTIVITY_MESSAGE", "username": name, "activity": NOTE} for name in (member.user.login, "anonymous")]
    refused += [{"command": "ACTIVITY_DELETE", "name": name} for name in (public, ["log.rooms", 1])]
    refused += [{"command": "ROOM_MESSAGE", "to": first.name, "activity": NOTE, "files": [own.file]}]
    before = member.ask("GET", "/v1/messages")
    with closing(Streams(site, member.token(member.add_app(first, second)), first.query)) as streams:
        for line in refused:
            streams.send(**line)
            assert "limited to" in json.dumps(streams.socket.line()), line
        assert member.ask("GET", "/v1/messages") == before
        for line in lines(second, own):
            streams.send(**line)
        streams.send(command="ROOM_MESSAGE", to=first.name, activity={"content": "the end"})
        assert "limited to" not in streams.until("the end")
    messages = member.ask("GET", f"/v1/messages?{second.query}")["messages"]
    assert [one["activity"]["content"] for one in messages] == ["hello", "edited"]


def test_a_new_or_narrower_limit_applies_to_existing_tokens_and_streams(site, member):
    kept, lost = member.add_group(), member.add_group()
    unlimited, wider, swapped, renamed = (member.add_app(*rooms) for rooms in ([], [kept, lost], [lost], [kept, lost]))
    tokens = [member.token(unlimited, "code"), member.token(wider), member.token(swapped)]
    with closing(Streams(site, member.token(renamed), lost.query)) as unaffected:
        site.change_app(renamed, display_name="Dashboard", rooms=[lost.name, kept.name])
        streams = [Streams(site, token, query) for token, query in zip(tokens, ("rooms=all", lost.query, lost.query))]
        for app, token in zip((unlimited, wider, swapped), tokens):
            site.change_app(app, rooms=[kept.name])
            assert [read_status(site, token, room) for room in (kept, lost, member.direct)] == [200, 403, 403]
        for stream in streams:
            stream.await_revocation()
        member.post(lost, "still open")
        unaffected.until("still open")
    site.change_app(wider, rooms=None)
    assert read_status(site, tokens[1], member.direct) == 200


def test_a_limit_follows_a_renamed_room_and_outlasts_its_last_room(site, member, home):
    room, other = member.add_group(), member.add_group()
    app = member.add_app(room)
    token = member.token(app)
    site.manage("PATCH", f"/v1/groups/{room.uuid}", {"name": room.name + "2"})
    site.manage("PATCH", f"/v1/groups/{other.uuid}", {"name": room.name})
    assert [read_status(site, token, one) for one in (Room(room.name + "2", ""), room)] == [200, 403]
    with closing(Streams(site, token, f"to={room.uuid}")) as streams:
        site.manage("DELETE", f"/v1/groups/{room.uuid}")
        streams.until("changed")
        streams.await_revocation()
    assert re.search(r"^room +\(none\)", herald_run(home, "app", "show", app.name, "--data", site.server.directory).stdout, re.M)
    shown = site.control("app_show", name=app.name)
    assert shown["rooms"] == [] and any("cannot use any room" in warning for warning in shown["warnings"])
    for changes in {}, {"rooms": shown["rooms"]}:
        site.change_app(app, stream=False)
        site.change_app(app, stream=True, **changes)
        assert [read_status(site, token, one) for one in (room, member.direct)] == [403, 403]


def test_a_limit_grants_no_membership_and_the_consent_names_only_the_users_rooms(site, member):
    own, foreign = member.add_group(), Member(site).add_user_room()
    app = member.add_app(own, foreign, Room("@general", GENERAL))
    token = member.token(app)
    assert read_status(site, token, foreign) == 404
    assert site.request("POST", f"/v1/activities?{foreign.query}", NOTE, token=token).status == 404
    assert site.request("GET", f"/v1/rooms/{foreign.uuid}", token=token).status == 404
    request = site.pending(site.authorize(app, scope="openid stream", prompt="consent"))
    assert "rooms" not in site.proceed(request)
    assert site.proceed(request, site.sign_in(member.user))["rooms"] == [own.name, "@general"]
    assert site.control("app_show", name=app.name)["rooms"] == [own.name, foreign.name, "@general"]


@pytest.mark.parametrize("fields, cause", [({"rooms": ["absent"]}, "no such room"), ({"rooms": [""]}, "no such room"),
                                           ({"rooms": "@general"}, "array"), ({"rooms": [1]}, "array"),
                                           ({"rooms": ["@general"] * 17}, "16 rooms"),
                                           ({"rooms": ["@general"], "stream": False}, "add --stream")])
def test_an_invalid_limit_is_refused(site, fields, cause):
    result = control(site.server, command="app_add", body={"name": new_name("app"), "everyone": True, "stream": True} | fields)
    assert not result["ok"] and cause in result["error"]


def test_the_command_sets_shows_and_removes_a_limit_and_a_restore_keeps_it(site, member, home, start):
    def run(*words):
        done = herald_run(home, *words, "--data", site.server.directory)
        assert done.returncode == 0, done.stderr
        return done.stdout + done.stderr

    rooms, app = [member.add_group() for _ in range(16)], member.add_app()
    assert "all-rooms" not in run("app", "modify", app.name, *(word for room in rooms for word in ("--room", room.name)))
    assert re.findall(r"^room +(.*)", run("app", "show", app.name), re.M) == [room.name for room in rooms]
    site.server.wait_log(f"event=app_changed.*app={app.name}.*rooms=\"{rooms[0].uuid} {rooms[1].uuid} ")
    run("backup", home / "backup")
    assert re.search(r"^all-rooms +yes", run("app", "modify", app.name, "--all-rooms"), re.M)
    assert "rooms" not in site.control("app_show", name=app.name)

    assert herald_run(home, "restore", home / "backup", "--data", home / "restored").returncode == 0
    member.site = restored = Provider(start(data=home / "restored"))
    assert [read_status(restored, member.token(app), room) for room in (rooms[15], member.direct)] == [200, 403]


def test_an_application_that_signs_users_in_gets_all_rooms_only_on_request(start, home):
    site = Provider(start())
    robot, chief, redirect = site.add_user().login, site.add_admin(), "--redirect https://a.example/"
    for words, status, text in [
            (f"add wiki --everyone {redirect} --stream", REFUSED, "--all-rooms"),
            (f"add wiki --everyone {redirect} --stream --room @general --all-rooms", USAGE, "contradict"),
            (f"add wiki --everyone {redirect}", DONE, ""), ("modify wiki --stream", REFUSED, "--all-rooms"),
            ("modify wiki --stream --room @general", DONE, ""), ("modify wiki --unset room", USAGE, "--all-rooms"),
            ("modify wiki --all-rooms", DONE, ""), ("modify wiki --unset all-rooms", USAGE, "--room ROOM"),
            (f"modify wiki --stream {redirect}2", DONE, ""),  # The application keeps the rights that it has.
            ("modify wiki --unset stream", DONE, ""), ("modify wiki --stream", REFUSED, "--all-rooms"),
            (f"add bot --account {robot} --stream", DONE, ""), (f"modify bot --everyone {redirect}", REFUSED, "--all-rooms")]:
        done = herald_run(home, "app", *words.split(), "--data", site.server.directory)
        assert done.returncode == status and text in done.stderr, (words, done)
        assert status != DONE or "direct messages" not in done.stderr

    body = {"name": "board", "everyone": True, "redirect_uris": ["https://a.example/"], "stream": True}
    for method, path, fields in ("POST", "/v1/apps", body), ("PATCH", "/v1/apps/wiki", {"stream": True}):
        refused = site.request(method, path, fields, user=chief.basic)
        assert (refused.status, refused.json["field"]) == (422, "rooms")
        assert "rooms" not in site.request(method, path, fields | {"rooms": None}, user=chief.basic).json


def test_a_site_file_without_a_choice_of_rooms_neither_gives_nor_takes_rooms(start, home):
    site = Site(start(), home)
    board = {"everyone": True, "redirect": "https://a.example/", "public": True, "stream": True}
    for choice, rooms in ({"room": "@general"}, ["@general"]), ({"all-rooms": True}, None):
        site.apply({"apps": {"board": board | choice}})
        for keys in {}, {"all-rooms": False}:
            assert "all-rooms: yes" in site.refusal({"apps": {"board": board | keys}})
        assert control(site.server, command="app_show", name="board")["result"].get("rooms") == rooms
    assert "contradicts" in site.refusal({"apps": {"board": board | {"room": "@general", "all-rooms": True}}}, USAGE)
