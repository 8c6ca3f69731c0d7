"""Without limits, no message is deleted, and a quota for each account protects the disk."""

import json

import pytest
from herald_harness import Http, eventually
from herald_harness.backlog import charge, count_rows, pass_days
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.client_libraries import Setup
from herald_harness.command import herald_run, url
from herald_harness.files import Files
from herald_harness.http import basic
from herald_harness.room_requests import path_of, publish, request, texts
from herald_harness.rooms import Person, Pupil, School
from herald_harness.websocket import TEXT, WebSocket

GIB = 1 << 30
REMEDY = "quota of 1 GiB of stored messages; delete large messages, or ask an admin"


def post(school, login, text="more", room="to=team", key=""):
    return request(school.server, school[login], "POST", f"/v1/activities?{room}", {"text": text}, key, 60)


def quota_problem(school):
    return next((one for one in school.ask("GET", "/v1/status")["problems"] if one["name"] == "quota"), None)


def restart_at_quota(start, school, login):
    school.server.stop()
    charge(school.server, school[login].uuid, GIB)
    school.server = start.restart(school.server)


def test_an_account_at_its_quota_is_refused_in_every_way_while_others_post(start, tmp_path):
    school = School(start(), {"team": ["ann", "bob"], "board": ["ann"]})
    bob = school["bob"]
    large = request(school.server, bob, "POST", "/v1/activities?to=team", {"text": "x" * 2000})[1]["name"]
    first = publish(school.server, bob, "first")
    restart_at_quota(start, school, "bob")
    server = school.server

    status, refusal = post(school, "bob")
    assert (status, refusal["code"]) == (507, "storage_full") and REMEDY in refusal["detail"]
    assert post(school, "bob", room="with=ann")[0] == post(school, "bob", room=f"to=team&thread={first['id']}")[0] == 507
    assert request(server, bob, "PUT", path_of(first["name"]), {"text": "edited"})[0] == 507
    client = start.keep(Pupil(server, bob))
    client.says(1, "team")
    client.is_refused("storage_full", 1)
    socket = start.keep(WebSocket(server, "?rooms=true", Authorization=basic(bob.user)))
    socket.begun().send(TEXT, json.dumps({"command": "ROOM_MESSAGE", "to": "team", "activity": {"n": 2}}).encode())
    assert socket.line()["code"] == "storage_full"
    (tmp_path / "password").write_text(bob.secret)
    (tmp_path / "password").chmod(0o600)
    for address in url(server), f"127.0.0.1:{server.port}":
        done = herald_run(tmp_path, "post", "--to", "team", "more", "--user", "bob", "--server", address,
                          "--password-file", tmp_path / "password")
        assert done.returncode == 1 and REMEDY in done.stderr, done

    # The quota reveals no room, and does not hide that an earlier attempt has succeeded.
    assert post(school, "bob", room="to=board", key="new") == post(school, "bob", room="to=absent", key="new")
    assert publish(server, bob, "first")["id"] == first["id"]
    assert request(server, bob, "PUT", f"{path_of(first['name'])}/reactions/%F0%9F%91%8D")[0] < 300
    publish(server, school["ann"], "still here")
    assert texts(server, bob)[1:] == ["first", "still here"]
    problem = eventually(lambda: quota_problem(school), "the admin is told")
    assert "bob (1.0 GiB, refused)" in problem["cause"] and "ann" not in problem["cause"] and "purge" in problem["remedy"]
    assert "history:  1.0 GiB, up to 1 GiB per account" in herald_run(tmp_path, "status", "--data", server.directory).stdout

    assert request(server, bob, "DELETE", path_of(large))[0] == 204
    assert [post(school, "bob", "x" * 2000)[0] for _ in range(2)] == [202, 507]
    school.set("herald.history.size", "2GiB")
    assert post(school, "bob")[0] == 202
    school.set("herald.history.size", "none")
    assert post(school, "bob")[0] == 507


def test_the_webhook_of_a_bot_at_its_quota_is_refused_until_a_purge(start):
    def deliver():
        with Http(school.server) as http:
            return http.request("POST", "/hooks/" + hook["url"].rpartition("/")[2], {"text": "x" * 200})
    school = School(start(), {"team": ["ann"]})
    bot = school.ask("POST", "/v1/identities", {"login": "bot", "bot": True})
    school.people["bot"] = Person("bot", "", bot["uuid"])
    hook = school.ask("POST", "/v1/webhooks", {"name": "alerts", "to": "team", "as": "bot"})
    assert deliver().status == 200
    restart_at_quota(start, school, "bot")
    refusal = deliver()
    assert refusal.status == 507 and REMEDY in refusal.json["detail"]
    school.ask("DELETE", "/v1/messages?by=bot")
    assert deliver().status == 200


def test_an_age_limit_frees_a_quota_that_deleting_short_messages_does_not(start):
    school = School(start(), {"team": ["ann"]})
    short, _ = publish(school.server, school["ann"], "short"), publish(school.server, school["ann"], "other")
    school.server.stop()
    pass_days(school.server, 40)
    charge(school.server, school["ann"].uuid, GIB)
    school.server = start.restart(school.server)
    assert request(school.server, school["ann"], "DELETE", path_of(short["name"]))[0] == 204
    assert post(school, "ann")[0] == 507
    school.set("herald.history.age", "30d")
    eventually(lambda: post(school, "ann")[0] == 202, "the expired messages are removed")


@pytest.mark.long
@pytest.mark.parametrize("websocket", [False, True], ids=["sse", "websocket"])
def test_the_javascript_client_reports_the_quota_instead_of_retrying(start, websocket):
    setup = Setup(start)
    publish(setup.server, setup["ann"], "first", "to=7b")
    setup.server.stop()
    charge(setup.server, setup["ann"].uuid, GIB)
    setup.server = start.restart(setup.server, **setup.options)
    setup.node("""
        const ann = await signedIn("ann", {}, direct);
        await ann.subscribe({ websocket, room() {} }).ready;
        await assert.rejects(ann.publish("more", "7b"), { name: "Refused", code: "storage_full" });""", websocket=websocket)


@pytest.mark.long
def test_the_chat_tells_a_member_about_the_quota(start):
    team = Team.restartable(start)
    team.post("ann", "7b", "first")
    team.server.stop()
    charge(team.server, team["ann"].uuid, GIB)
    team.restart()
    with Driver() as driver:
        chat = Chat(driver.open(team.address), team).visit("ann", "7b")
        chat.send("more")
        chat.reads(REMEDY)


@pytest.mark.long
def test_a_history_above_1_gib_from_several_accounts_loses_nothing(start):
    school = School(start(), {"team": ["ann", "bob", "bot"]})
    server, text, bot = school.server, "x" * 1_000_000, Files(school.server, school["bot"])
    file = bot.upload(b"the oldest file")
    oldest = bot.attach("to=team", file)
    assert {post(school, login, text)[0] for login in ["ann", "bob"] * 50} == {202}
    stored = next(count for count in range(1100) if post(school, "bot", text)[0] != 202)
    assert stored == GIB // 1_000_200 + 1 and post(school, "bot")[0] == 507
    assert post(school, "ann")[0] == 202

    server.stop()
    server = school.server = start.restart(server)
    assert post(school, "bob")[0] == 202 and post(school, "bot")[0] == 507
    assert count_rows(server) == 1 + 100 + stored + 2 and school.ask("GET", "/v1/status")["history"]["bytes"] > GIB + 90_000_000
    assert request(server, school["ann"], "GET", "/v1/messages?to=team&after=0&limit=1")[1]["messages"][0]["id"] == oldest
    assert Files(server, school["ann"]).download(file).body == b"the oldest file"

    preview = school.ask("GET", "/v1/retention?setting=herald.history.size&value=1GiB")
    school.set("herald.history.size", "1GiB")
    eventually(lambda: count_rows(server) == 103 + stored - preview["messages"], f"the server evicts {preview}", 60)
    assert preview["files"] == 1 and post(school, "bot")[0] == 202
