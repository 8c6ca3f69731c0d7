"""Replies in threads: posting, events, history, and the rules of access."""

import json

import pytest
from herald_harness import control
from herald_harness.backups import restore
from herald_harness.cluster import needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.files import Files
from herald_harness.http import Http, basic
from herald_harness.network import network
from herald_harness.outgoing_webhooks import Site
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.survival import Surviving
from herald_harness.user_rooms import UserRoom, access_token


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y"], "choir": ["x", "z"]})


def send(school, login, method, path, body=None, **more):
    with Http(school.server, host=school.server.host) as http:
        return http.request(method, path, body, user=school[login].user if login else None, **more)


def attempt(school, text, thread=None, login="x", room="to=7b", **more):
    query = room if thread is None else f"{room}&thread={thread}"
    return send(school, login, "POST", f"/v1/activities?{query}", {"type": "Note", "content": text}, **more)


def post(*arguments, **more):
    answer = attempt(*arguments, **more)
    assert answer.status == 202, answer
    return answer.json["id"]


def change(school, method, message, body=None):
    assert send(school, "x", method, f"/v1/activities/log.rooms/{message}", body).status == 204


def page(school, query="", login="x", room="to=7b"):
    return send(school, login, "GET", f"/v1/messages?{room}&{query}".rstrip("&")).json


def texts(school, query="", *arguments, **more):
    """Returns the texts, each followed by its number of replies. A search on a busy machine can take several pages."""
    found = page(school, query, *arguments, **more)
    messages = found["messages"]
    while found["next"] is not None:
        found = page(school, f"{query}&before={found['next']}", *arguments, **more)
        messages += found["messages"]
    return [one["activity"]["content"] + (f"+{one['replies']['count']}" if "replies" in one else "") for one in messages]


@pytest.mark.quick
def test_history_counts_lists_and_folds_replies(school):
    root = post(school, "root")
    first = post(school, "one", root, "y")
    post(school, "plain")
    last = post(school, "two", first)
    assert [{key: message[key] for key in ("thread", "replies") if key in message} for message in page(school)["messages"]] == [
        {"thread": root}, {}, {"thread": root}, {"replies": {"count": 2, "last": last}}]
    assert page(school, "fold=0") == page(school) == page(school, room="limit=9")
    assert texts(school, f"fold={first}") == ["two", "plain", "root+2"]
    assert texts(school, f"fold={last}&after=0") == ["root+2", "plain"]
    assert texts(school, f"thread={root}") == texts(school, f"thread={first}") == ["two", "one", "root+2"]
    assert page(school, f"thread={root}&limit=2")["next"] == first
    assert texts(school, f"thread={root}&before={first}") == ["root+2"]
    assert texts(school, f"thread={root}&after={root}&before={last}") == ["one"]
    assert send(school, "y", "GET", "/v1/read?to=7b").json["rooms"][0]["last"] == last


def test_filters_combine_with_thread_and_fold(school):
    root = post(school, "@y root exam")
    reply, plain = post(school, "@y reply exam", root), post(school, "@y plain exam")
    last = post(school, "other", root, "y")
    for message in root, reply, plain:
        change(school, "PUT", f"{message}/pin")
    for query in "q=exam", "q=ex", "by=x", "mentions=true", "pinned=true":
        assert texts(school, f"{query}&thread={root}", "y") == ["@y reply exam", "@y root exam+2"], query
        assert texts(school, f"{query}&fold={last}", "y") == ["@y plain exam", "@y root exam+2"], query


def test_a_thread_and_its_idempotency_keys_outlast_the_root(school):
    root, other, key = post(school, "root"), post(school, "other"), {"headers": {"Idempotency-Key": "k"}}
    reply = post(school, "one", root, **key)
    assert [attempt(school, "one", thread, **key).code for thread in (None, other)] == ["idempotency_key_reused"] * 2
    change(school, "DELETE", root)
    assert post(school, "one", root, **key) == reply
    assert attempt(school, "late", root).code == "activity_absent"
    last = post(school, "two", reply)
    assert texts(school, f"thread={root}") == ["two", "one"]
    assert texts(school, f"fold={last}") == ["two", "one", "other"]


def test_an_id_from_another_room_looks_like_an_unused_id(school):
    unused = attempt(school, "reply", 12345, "y")
    assert (unused.status, unused.code) == (404, "activity_absent")
    post(school, "hello", room="with=y")
    for room in "to=choir", "with=z", "to=@general":
        root = post(school, "secret", room=room)
        for foreign in root, post(school, "secret", root, room=room):
            for own in "to=7b", "with=x", "with=z":
                assert attempt(school, "reply", foreign, "y", own).json == unused.json
                assert page(school, f"thread={foreign}", "y", own) == {"messages": [], "authors": {}, "next": None}
            assert attempt(school, "reply", foreign, "y", "to=choir", headers={"Idempotency-Key": "k"}).code == "group_absent"
            assert page(school, f"thread={foreign}", "y", "to=choir")["code"] == "group_absent"


def test_a_new_member_reads_only_the_later_replies_and_they_are_not_folded(school):
    root = post(school, "root")
    early = post(school, "early", root)
    school.put("z", "7b")
    last = post(school, "own", post(school, "late", root), "z")
    assert [attempt(school, "reply", hidden, "z").code for hidden in (root, early)] == ["activity_absent"] * 2
    for query in f"thread={root}", f"thread={last}", f"fold={last}":
        assert texts(school, query, "z") == ["own", "late"]
    assert texts(school, f"thread={early}", "z") == []
    assert texts(school, f"fold={last}") == ["root+3"]


def test_a_reply_needs_the_same_rights_as_other_messages(school):
    private = UserRoom.create(school, "x", "plot", private=True)
    root, direct, secret = (post(school, "root", room=room) for room in ("to=7b", "with=y", private.to))
    backend = control(school.server, command="token_add", label="app", act_for_everyone=True)["token"]
    post(school, "by a backend", root, None, "to=7b&as=z", token=backend)
    assert attempt(school, "reply", secret, None, "to=7b&as=x", token=backend).code == "activity_absent"
    assert attempt(school, "reply", secret, None, private.to, token=access_token(school, "x", backend)).code == "group_absent"
    school.put("y", "7b", muted=True)
    assert attempt(school, "reply", root, "y").code == "not_a_speaker"
    post(school, "reply", direct, "y", "with=x")
    send(school, "x", "PUT", f"/v1/blocks/{school['y'].uuid}")
    assert attempt(school, "reply", direct, "y", "with=x").code == "blocked"
    assert texts(school, room="with=y") == ["reply", "root+1"]


def test_a_thread_that_cannot_be_honoured_is_refused(start):
    school = School(start(max_message=2 << 20), {"7b": ["x"]})
    root = post(school, "root")
    for value in "", "0", "-1", "root", 2 ** 53 + 1:
        assert attempt(school, "reply", value).status == page(school, f"thread={value}")["status"] == 400
    for query in f"thread={root}", "fold=0", f"to=7b&thread={root}&fold=0", "to=7b&fold=all":
        assert page(school, room=query)["status"] == 400
    refused = [attempt(school, "a" * (1 << 20), root), attempt(school, "public", room=f"thread={root}")]
    school.change_group("7b", history=False)
    for answer in *refused, attempt(school, "live", root):
        assert (answer.status, answer.json["field"]) == (422, "thread")
    assert "add to=ROOM" in send(school, "x", "POST", f"/v1/activities?thread={root}", {}).json["detail"]


def test_server_sent_events_name_the_thread(start, school):
    root, files = post(school, "root"), Files(school.server, school["x"])
    reply = files.attach(f"to=7b&thread={root}", files.upload(b"notes"))
    reader = start.keep(Reader(school.server, "?to=7b&since=start", Authorization=basic(school["y"].user)))
    assert not {"thread", "replies"} & set(reader.event()[1])
    replayed = reader.event()[1]
    assert (replayed["thread"], len(replayed["files"])) == (root, 1)
    change(school, "PUT", reply, {"content": "edited"})
    kind, edited = reader.event()
    assert (kind, edited["thread"]) == ("edited", root)
    change(school, "DELETE", reply)
    assert b"event: gone\n" in iter(reader.answer.readline, b"")
    assert [reader.answer.readline().decode() for _ in range(2)] == [f'data: ["log.rooms",{reply}]\n', f"thread: {root}\n"]
    assert texts(school) == ["root"]


def test_webhooks_report_threads_and_reply_in_them(start):
    site, receiver = Site(start()), start.keep(Receiver())
    root = site.post("root")["id"]
    site.add("out", receiver.url(), to="team")
    path = f"/v1/activities/log.rooms/{site.post('reply', f'to=team&thread={root}')['id']}"
    receiver.wait(1)
    site.request("PUT", path, {"text": "edited"})
    receiver.wait(2)
    site.request("DELETE", path)
    assert [request.json["data"]["thread"] for request in receiver.wait(3)] == [root] * 3

    site.ask("POST", "/v1/identities", {"login": "robot", "bot": True})
    hook = "/hooks/" + site.ask("POST", "/v1/webhooks", {"name": "in", "to": "team", "as": "robot"})["url"].rpartition("/")[2]
    answers = [send(site, None, "POST", f"{hook}?thread={thread}", {"text": "done"})
               for thread in (root, site.post("secret", "with=bob")["id"], "root")]
    assert [answer.status for answer in answers] == [200, 404, 400] and answers[1].code == "activity_absent"
    assert [message.get("thread") for message in page(site, "", "bob", "to=team")["messages"]] == [root, None]


def test_the_push_for_a_reply_links_to_it(start):
    service = start.keep(PushService())
    school = School(start(address="https://chat.example.org", push_origins=service.origin), {"7b": ["x", "y"]})
    phone = service.subscribe(school.server, school["y"].user)
    reply = post(school, "@y look", post(school, "root", login="y"))
    assert phone.wait(1)[0]["url"] == f"https://chat.example.org/#stream?room={school.groups['7b']}&message={reply}"


def test_threads_in_an_export_after_a_restore_and_after_an_erasure(start, school, tmp_path):
    root = post(school, "root")
    post(school, "erased", root, "y")
    post(school, "kept", root)
    other = post(school, "erased root", login="y")
    fold = f"fold={post(school, 'orphan', other)}"
    for command in ("user", "export-data", "x", tmp_path / "export"), ("backup", tmp_path / "backup"):
        assert herald_run(tmp_path, *command, HERALD_SERVERS=url(school.server), HERALD_TOKEN=school.token).returncode == 0
    records = map(json.loads, (tmp_path / "export/data.jsonl").read_text().splitlines())
    assert [record.get("thread", "absent") for record in records if record["type"] == "message"] == ["absent", root, other]
    school.ask("DELETE", f"/v1/identities/{school['y'].uuid}")
    school.ask("POST", f"/v1/identities/{school['y'].uuid}/erasure")
    assert texts(school, fold) == ["orphan", "root+1"]
    restore(tmp_path, tmp_path / "backup", tmp_path / "restored")
    school.server = start(data=tmp_path / "restored")
    assert texts(school, fold) == ["erased root+1", "root+2"]


@needs_etcd
@pytest.mark.long
def test_a_merge_joins_the_replies_of_both_sides(start, tmp_path):
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        school = School(cluster.members[0], {"7b": ["x"]})
        shared, files = post(school, "shared"), Files(school.server, school["x"])
        cluster.await_same()
        cluster.cut_off(0)
        cluster.goes_on(0)
        files.attach(f"to=7b&thread={post(school, 'alone')}", files.upload(b"notes"))
        for school.server in cluster.members[:2]:
            post(school, "reply", shared)
            last = post(school, "reply", post(school, "retried", headers={"Idempotency-Key": "k"}))
        cluster.come_together()
        cluster.await_same()
        assert texts(school, f"fold={last}") == ["retried+2", "alone+1", "shared+2"]
