"""Attaching files to messages, and the field `files` wherever a message appears."""

import json
import uuid

import pytest
from herald_harness import control, eventually
from herald_harness.files import Files
from herald_harness.http import basic
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.room_delivery import Subscriber, message
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.websocket import TEXT, WebSocket


@pytest.fixture
def school(start):
    return School(start(max_message="2MiB"), {"7b": ["x", "y"], "live": ["x"]})


@pytest.fixture
def x(school):
    return Files(school.server, school["x"])


def subscribe(start, school, query, place=""):
    return start.keep(Reader(school.server, query, place, Authorization=basic(school["y"].user))).begun()


def history(user, query="to=7b"):
    return user.request("GET", f"/v1/messages?{query}").json["messages"]


def note(*names):
    attachments = [{"type": "Image", "name": name} for name in names]
    return {"type": "Create", "object": {"type": "Note", "content": ""} | ({"attachment": attachments} if names else {})}


@pytest.mark.quick
def test_a_message_has_its_files_wherever_it_appears(start, school, x):
    receiver = start.keep(Receiver())
    school.ask("POST", "/v1/webhooks", {"name": "out", "url": receiver.url("/out"), "to": "7b"})
    plain, updates = subscribe(start, school, "?rooms=all"), subscribe(start, school, "?rooms=all&events=updated")
    before = plain.place
    web = start.keep(WebSocket(school.server, "?to=7b", Authorization=basic(school["y"].user))).begun()
    tcp = start.keep(Subscriber(school.server, school["y"], rooms="all"))
    files = [{"id": x.upload(bytes(size), name), "name": name, "size": size} for name, size in (('"a".png', 3), ("empty", 0))]
    posted = x.attach("to=7b", *(file["id"] for file in files), activity=note("harbour.png"))
    seen = [plain.event()[1], updates.event()[1], web.line(), tcp.next("ROOM_BROADCAST"), receiver.wait(1)[0].json["data"],
            subscribe(start, school, "?rooms=all", before).event()[1], *history(x), *history(x, "q=harbour")]
    assert [(one["id"], one["files"]) for one in seen] == [(posted, files)] * 8

    assert x.request("PUT", f"/v1/activities/log.rooms/{posted}", {"text": "edited"}).status == 204
    assert [(event, data["files"]) for event, data in (plain.event(), updates.event())] == [("edited", files)] * 2
    assert x.delete(files[0]["id"]).status == 204
    assert updates.event() == ("updated", {"to": "7b", "group": school.groups["7b"], "id": posted, "files": files[1:],
                                           "reactions": [], "pinned": False})
    x.attach("to=7b")
    assert "files" not in plain.event()[1] and [one.get("files") for one in history(x, "to=7b&after=0")] == [files[1:], None]
    assert x.request("DELETE", f"/v1/activities/log.rooms/{posted}").status == 204
    assert x.ids() == []


def test_a_message_whose_files_cannot_be_attached_is_not_published(start, school, x):
    school.change_group("live", history=False)
    reader = start.keep(Reader(school.server, "?rooms=all", Authorization=basic(school["x"].user))).begun()
    file, incomplete, foreign = x.upload(b"file"), x.begin(1), Files(school.server, school["y"]).upload(b"foreign")
    for room, files, reason in (("to=7b", [file, incomplete], "incomplete"), ("to=7b", [foreign], "not yours"),
                                ("to=7b", [str(uuid.uuid4())], "not yours"), ("to=7b", [file, file], "only once"),
                                ("to=live", [file], "keeps history"), ("_=public", [file], "keeps history")):
        response = x.post(room, *files)
        assert (response.status, response.json["field"]) == (422, "files") and reason in response.json["detail"], response
    for malformed in "x", f"{file},", f",{file}":
        assert x.post("to=7b", malformed).code == "parameter_invalid"
    assert x.post("to=7b", *[file] * 21).code == "full"
    assert x.post("to=7b", file, activity={"text": "x" * 2**20}).status == 413
    posted = x.attach("to=7b", file)
    assert reader.event()[1]["id"] == posted
    assert x.post("with=y", file).status == 422
    assert x.request("PUT", f"/v1/activities/log.rooms/{posted}?files={file}", {}).code == "parameter_invalid"


def test_deleting_a_file_also_deletes_its_preview_and_no_other_file(school, x):
    def described(file, preview):
        return {"url": f"/v1/files/{file}", "preview": {"url": f"/v1/files/{preview}"}}

    def share(attachment, *files):
        x.attach("to=7b", *files, activity={"type": "Create", "object": {"type": "Note", "attachment": attachment}})

    photo, preview, single, small, late, gone, cover, shown, stray, elsewhere, itself = (x.begin(0) for _ in range(11))
    share(described(single, small), single, small)
    share([None, {"url": 7}, described(photo, preview), described(late, gone), described(cover, shown), described(shown, "x"),
           described(stray, elsewhere), described(itself, itself)], photo, preview, late, gone, cover, shown, stray, itself)
    share([], elsewhere)
    assert Files(school.server, school["y"]).delete(photo).status == 404
    remaining = set(x.ids())
    assert len(remaining) == 11
    for deleted in [photo, preview], [single, small], [gone], [late], [cover], [stray], [itself]:
        assert x.delete(deleted[0]).status == 204
        remaining -= set(deleted)
        assert set(x.ids()) == remaining


def test_the_preview_is_deleted_also_in_a_deeply_nested_message(x):
    photo, preview = x.begin(0), x.begin(0)
    note = {"type": "Note", "attachment": {"url": f"/v1/files/{photo}", "preview": {"url": f"/v1/files/{preview}"}},
            "tag": json.loads("[" * 50 + "]" * 50)}
    x.attach("to=7b", photo, preview, activity={"type": "Create", "object": note})
    assert x.delete(photo).status == 204
    assert x.ids() == []


def test_an_idempotency_key_covers_twenty_files(x):
    files = [x.begin(0) for _ in range(20)]
    first, second = (x.post("with=y", *files, Idempotency_Key="key") for _ in range(2))
    assert (second.json, second.header("idempotency-replayed")) == (first.json, "true")
    assert x.post("with=y", *files[1:], Idempotency_Key="key").code == "idempotency_key_reused"
    assert [[file["id"] for file in one["files"]] for one in history(x, "with=y")] == [files]


def test_websocket_and_tcp_clients_attach_files_only_to_new_room_messages(start, school, x):
    web = start.keep(WebSocket(school.server, "?to=7b", Authorization=basic(school["x"].user))).begun()

    def send(line):
        web.send(TEXT, json.dumps(line).encode())
        return web.line()
    first, second = x.upload(b"1"), x.upload(b"2")
    posted = send(message(1, to="7b", files=[first]))
    assert [file["id"] for file in posted["files"]] == [first]
    for line in (message(2, to="7b", files=[first]), {"command": "ACTIVITY_MESSAGE", "username": "x", "activity": {}},
                 {"command": "ACTIVITY_EDIT", "name": posted["name"], "activity": {}}):
        assert send({"files": [second]} | line)["code"] == "field_invalid"
    assert send(message(3, to="7b", files=[second] * 21))["code"] == "full"
    web.send(TEXT, json.dumps(message(4, to="7b", files=["x"])).encode())
    web.refused("an array of file IDs")
    tcp = start.keep(Subscriber(school.server, school["x"], rooms="all"))
    tcp.send(message(5, to="7b", files=[second]))
    assert tcp.hears(5, "7b")["files"][0]["id"] == second


def test_a_backend_attaches_the_files_of_the_user_for_whom_it_posts(school, x):
    token = control(school.server, command="scoped_token_add", label="app", act_for="7b", scopes=["act-as"])["token"]
    backend, file = Files(school.server, school["x"], token=token), x.upload(b"file")
    assert backend.create(1).status == 403 and backend.post("to=7b&as=y", file).status == 422
    assert backend.post("to=7b&as=x", file).status == 202 and history(x)[0]["files"][0]["id"] == file


@pytest.mark.long
def test_the_age_limit_deletes_files_and_keeps_their_messages(start, school, x):
    x.attach("to=7b", x.upload(b"old"))
    unattached, updates = x.upload(b"unattached"), subscribe(start, school, "?to=7b&events=updated")
    school.set("herald.files.age", "1s")
    while (event := updates.event())[0] != "updated":
        pass
    assert event[1]["files"] == [] and "files" not in history(x)[0] and x.ids() == [unattached]


@pytest.mark.long
def test_the_push_for_a_message_without_text_names_its_files(start):
    service = start.keep(PushService())
    expected = {"described": (note("cat.png"), 'Image "cat.png"'), "blank": (note(), "a.txt, b.txt"),
                "typed": ({"type": "Create"}, "a.txt, b.txt"), "text": ({"type": "Note", "content": "Look"}, "Look")}
    school = School(start(push_origins=service.origin, address="https://chat.example.org"), {}, "x", *expected)
    x, phones = Files(school.server, school["x"]), {one: service.subscribe(school.server, school[one].user) for one in expected}
    for login, (activity, _) in expected.items():
        x.attach(f"with={login}", x.upload(b"a", "a.txt"), x.upload(b"b", "b.txt"), activity=activity)
    for login, (_, body) in expected.items():
        assert eventually(phones[login].pushes, f"{login} gets a push")[0]["body"] == body
