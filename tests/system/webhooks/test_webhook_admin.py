"""The administration of webhooks over HTTP and with `herald webhook`."""

import base64
import json
import os
import subprocess
from itertools import islice
from pathlib import Path

import pytest
from herald_harness import Deadline, Http, command, eventually, new_name
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, url
from herald_harness.factors import Site
from herald_harness.http import basic as basic_header, encode_request
from herald_harness.places import WallClock
from herald_harness.server import ROOT
from herald_harness.webhooks import UNUSED_ORIGIN, UNUSED_URL, add_bot, add_incoming, listed

WEBHOOKS = "/v1/webhooks"


@pytest.fixture(scope="module")
def site(shared_server):
    return Site(shared_server)


def outgoing(site, **fields):
    """Returns the body for an outgoing webhook of a new, silent room."""
    return {"name": new_name("hook"), "url": UNUSED_URL, "to": site.add_group()["name"]} | fields


def basic(user):
    return user.login, user.password


def herald(site, home, *words):
    return herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=site.admin)


def next_changes(feed, count):
    return list(islice((event["data"] for event in iter(feed.event, None) if "data" in event), count))


def problem(site):
    """Returns the problem about paused webhooks, or None."""
    return next((one for one in site.manage("GET", "/v1/status")["problems"] if one["name"] == "webhook_paused"), None)


def test_an_outgoing_webhook_is_added_changed_and_deleted(site):
    body = outgoing(site, url=UNUSED_ORIGIN.replace("://", "://ida:hunter22@") + "/T0KEN?key=K3Y")
    path, mark = f"{WEBHOOKS}/{body['name'].upper()}", site.server.log_length()
    added = site.manage("POST", WEBHOOKS, body)
    secret = added.pop("secret")
    assert len(base64.b64decode(secret.removeprefix("whsec_"), validate=True)) == 32
    assert added.items() >= (body | {"direction": "outgoing", "paused": False, "error": None}).items()
    assert listed(site, body["name"]) == added
    assert site.request("GET", WEBHOOKS, token=site.admin).header("cache-control") == "no-store"
    assert site.request("POST", WEBHOOKS, body | {"name": body["name"].upper()}, token=site.admin).code == "webhook_taken"

    assert site.manage("PATCH", path, {"paused": True}) == added | {"paused": True, "paused_reason": "admin"}
    assert site.manage("PATCH", path, {"url": f"{UNUSED_ORIGIN}/N3W"})["paused"] is True
    assert site.manage("PATCH", path, {"paused": False}) == added | {"url": f"{UNUSED_ORIGIN}/N3W"}
    site.manage("DELETE", path)
    assert listed(site, body["name"]) is None
    for method, patch in ("PATCH", {"paused": True}), ("DELETE", None):
        assert site.request(method, path, patch, token=site.admin).code == "webhook_absent"

    for line in (f'webhook_made .*token="a test" .*origin={UNUSED_ORIGIN}$', "webhook_changed .*paused=admin$",
                 f"webhook_changed .*origin={UNUSED_ORIGIN}$", "webhook_changed .*paused=no$",
                 f"webhook_deleted .*webhook={body['name']}"):
        site.server.wait_log(line, after=mark)
    assert [text for text in (secret, "hunter22", "T0KEN", "K3Y", "N3W") if text in site.server.log_text()] == []


def test_mistakes_are_refused_with_their_field(site):
    room, bot, live = site.add_group()["name"], add_bot(site)["login"], site.add_group()
    site.manage("PATCH", f"/v1/groups/{live['uuid']}", {"history": False})
    cases = [("name", {"name": "no spaces", "to": room, "as": bot}), ("url", {"to": room}),
             ("url", {"to": room, "as": bot, "url": UNUSED_URL}), ("to", {"as": bot}), ("to", {"url": UNUSED_URL}),
             ("to", {"url": UNUSED_URL, "to": room, "accounts": True}), ("accounts", {"as": bot, "accounts": True}),
             ("to", {"to": "nowhere", "as": bot}), ("to", {"to": live["name"], "as": bot}), ("as", {"to": room, "as": "nobody"}),
             ("with", {"with": bot, "url": UNUSED_URL})]
    cases += [("url", {"to": room, "url": text}) for text in (
        "", UNUSED_URL.removeprefix("http://"), UNUSED_URL.replace("http", "ftp"), "http://", f"{UNUSED_URL} x",
        f"{UNUSED_URL}#x", UNUSED_URL.ljust(2049, "x"))]
    for field, body in cases:
        response = site.request("POST", WEBHOOKS, {"name": "refused"} | body, token=site.admin)
        assert (response.status, response.json["field"]) == (422, field), body
    response = site.request("POST", WEBHOOKS, {"name": "refused", "to": room, "as": site.add_user().login}, token=site.admin)
    assert response.status == 403 and "not a bot" in response.json["detail"]
    hook = add_incoming(site)
    assert "url" not in listed(site, hook.name) and listed(site, "refused") is None
    for patch in {}, {"url": UNUSED_URL}, {"name": "other"}:
        assert site.request("PATCH", f"{WEBHOOKS}/{hook.name}", patch, token=site.admin).status == 422


def test_only_admins_and_full_tokens_manage_webhooks(site):
    hook = add_incoming(site)
    scoped = site.control("scoped_token_add", label="backups", scopes=["backup"])["token"]
    requests = [("GET", WEBHOOKS, None), ("POST", WEBHOOKS, outgoing(site)),
                ("PATCH", f"{WEBHOOKS}/{hook.name}", {"paused": True}), ("DELETE", f"{WEBHOOKS}/{hook.name}", None)]
    for credentials, status in ({}, 401), ({"user": basic(hook.reader)}, 403), ({"token": scoped}, 403):
        assert [site.request(*request, **credentials).status for request in requests] == [status] * 4


@pytest.mark.long
def test_giving_access_needs_a_recent_sign_in_and_ending_it_does_not(start, tmp_path):
    clock = WallClock(tmp_path)
    site = Site(start(env=clock.env))
    cookie, body = site.sign_in(site.add_admin()), outgoing(site)
    path = f"{WEBHOOKS}/{body['name']}"
    assert site.send(cookie, "POST", WEBHOOKS, body).status == 201
    clock.jump(11 * 60)
    assert site.send(cookie, "POST", WEBHOOKS, outgoing(site)).status == 401
    assert site.send(cookie, "PATCH", path, {"paused": True}).status == 200
    for patch in {"paused": False}, {"url": UNUSED_URL}, {"paused": True, "url": UNUSED_URL}:
        assert site.send(cookie, "PATCH", path, patch).status == 401
    assert site.send(cookie, "DELETE", path).status == 204


@pytest.mark.parametrize("method, body", [("PATCH", {"disabled": True}), ("PATCH", {"admin": False}), ("DELETE", None)])
def test_an_admin_who_loses_the_rights_pauses_the_outgoing_webhooks(site, method, body):
    leaver, chief, own, taken_over = site.add_admin(), site.add_admin(), outgoing(site), outgoing(site)
    incoming = {"name": new_name("hook"), "to": own["to"], "as": add_bot(site)["login"]}
    for webhook in own, taken_over, incoming:
        assert site.request("POST", WEBHOOKS, webhook, user=basic(leaver)).status == 201
    site.manage("PATCH", f"{WEBHOOKS}/{taken_over['name']}", {"url": UNUSED_URL})
    assert site.request("PATCH", f"/v1/identities/{leaver.uuid}", {"name": "Ida"}, user=basic(chief)).status == 200
    assert not listed(site, own["name"])["paused"]
    assert site.request(method, f"/v1/identities/{leaver.uuid}", body, user=basic(chief)).status < 300
    assert [listed(site, one["name"]).get("paused_reason") for one in (own, taken_over, incoming)] == ["revoked", None, None]
    site.manage("DELETE", f"{WEBHOOKS}/{own['name']}")


@pytest.mark.long
def test_revoking_a_token_pauses_its_webhooks_and_reports_a_problem(site):
    token, body = site.control("token_add", label="leaked"), outgoing(site, url=f"{UNUSED_URL}/T0KEN")
    site.manage("POST", WEBHOOKS, body)
    assert site.request("PATCH", f"{WEBHOOKS}/{body['name']}", {"paused": False}, token=token["token"]).status == 200
    site.control("token_revoke", id=token["id"])
    assert "lost its rights" in listed(site, body["name"])["error"]
    eventually(lambda: body["name"] in str(problem(site)), "the problem is listed")
    assert f"herald webhook resume {body['name']}" in problem(site)["remedy"] and "T0KEN" not in str(problem(site))
    site.manage("PATCH", f"{WEBHOOKS}/{body['name']}", {"paused": False})
    eventually(lambda: problem(site) is None, "the problem ends")


def test_members_see_the_names_of_webhooks_and_only_admins_their_events(site):
    reader = site.add_user()
    group, chief = site.add_group(reader), site.add_admin()

    def entry():
        return site.request("GET", f"/v1/read?to={group['name']}", user=basic(reader)).json["rooms"][0]

    assert "webhooks" not in entry()
    with Http(site.server) as admin_feed, Http(site.server) as public_feed, Http(site.server) as subscription:
        admin_feed.follow(Authorization=f"Bearer {site.admin}")
        public_feed.follow(Authorization=basic_header(basic(reader)))
        subscription.send(encode_request("GET", "/v1/activities?rooms=all", user=basic(reader)))
        assert subscription.head().status == 200
        site.manage("POST", WEBHOOKS, {"name": "first", "to": group["uuid"], "as": add_bot(site)["uuid"]})
        site.manage("POST", WEBHOOKS, {"name": "second", "to": group["name"], "url": UNUSED_URL})
        assert site.request("PATCH", f"/v1/identities/{chief.uuid}", {"name": "Ida"}, user=basic(chief)).status == 200
        assert [change.get("webhook") for change in next_changes(admin_feed, 4)] == [None, "first", "second", None]
        assert [change["kind"] for change in next_changes(public_feed, 2)] == ["create", "modify"]
        while b"event: changed" not in subscription.chunk():
            pass
    assert entry()["webhooks"] == ["first", "second"]
    assert "webhooks" in site.request("GET", "/v1/features").json["features"]


def test_a_private_room_needs_an_admin_who_is_a_member(site):
    member, outsider, bot = site.add_admin(), site.add_admin(), add_bot(site)["login"]
    room = site.request("POST", "/v1/rooms", {"name": new_name("room"), "private": True}, user=basic(member)).json
    body = {"name": new_name("hook"), "to": room["to"], "as": bot}
    path, others = f"{WEBHOOKS}/{body['name']}", ({"user": basic(outsider)}, {"token": site.admin})
    for credentials in others:
        for refused in body, outgoing(site, to=room["uuid"]):
            response = site.request("POST", WEBHOOKS, refused, **credentials)
            assert response.status == 403 and "who is a member" in response.json["detail"]
    hook = site.request("POST", WEBHOOKS, body, user=basic(member)).json["url"].removeprefix(url(site.server))
    assert site.request("POST", hook, b"hello").status == 200
    assert site.request("GET", f"/v1/read?to={room['uuid']}", user=basic(member)).json["rooms"][0]["webhooks"] == [body["name"]]
    for credentials in others:
        assert [site.request("PATCH", path, {"paused": paused}, **credentials).status for paused in (True, False)] == [200, 403]
    assert site.request("PATCH", path, {"paused": False}, user=basic(member)).status == 200


def test_an_outgoing_webhook_of_a_private_room_is_paused_unless_its_admin_is_a_member(site):
    member, outsider = site.add_admin(), site.add_admin()
    room = site.request("POST", "/v1/rooms", {"name": new_name("room")}, user=basic(member)).json
    path = f"/v1/rooms/{room['uuid']}"
    names = [site.request("POST", WEBHOOKS, outgoing(site, to=room["uuid"]), **credentials).json["name"]
             for credentials in ({"user": basic(member)}, {"user": basic(outsider)}, {"token": site.admin})]

    def reasons():
        return [listed(site, name).get("paused_reason") for name in names]

    site.manage("PUT", f"{path}/members/{outsider.uuid}")
    site.manage("DELETE", f"{path}/members/{outsider.uuid}")
    assert reasons() == [None, None, None]
    site.manage("PATCH", path, {"private": True})
    assert reasons() == [None, "private", "private"]
    site.manage("DELETE", f"{path}/members/{member.uuid}")
    assert reasons() == ["private"] * 3
    for name in names:
        site.manage("DELETE", f"{WEBHOOKS}/{name}")


@pytest.mark.long
def test_an_admin_is_told_to_join_a_private_room_and_can_then_resume_its_webhook(start, tmp_path):
    site = Site(start())
    boss, room = site.add_admin(), site.manage("POST", "/v1/rooms", {"name": "project"})
    name = site.manage("POST", WEBHOOKS, outgoing(site, to="@project"))["name"]
    site.manage("PATCH", f"/v1/rooms/{room['uuid']}", {"private": True})
    eventually(lambda: problem(site), "the problem is listed")
    assert "herald room join" in problem(site)["remedy"]
    as_boss = ("--user", boss.login, "--password", boss.password)
    assert "herald room join" in herald(site, tmp_path, "webhook", "resume", name, *as_boss).stderr
    assert herald(site, tmp_path, "room", "join", "project", *as_boss).returncode == DONE
    assert herald(site, tmp_path, "webhook", "resume", name, *as_boss).returncode == DONE


def test_a_webhook_follows_its_user_room_and_not_the_name(site):
    chief, name = site.add_admin(), new_name("room")
    path = "/v1/rooms/" + site.request("POST", "/v1/rooms", {"name": name}, user=basic(chief)).json["uuid"]
    added = site.manage("POST", WEBHOOKS, {"name": new_name("hook"), "to": f"@{name}", "as": add_bot(site)["login"]})
    hook = added["url"].removeprefix(url(site.server))
    site.manage("PATCH", path, {"name": f"{name}-2"})
    assert site.request("POST", hook, b"renamed").status == 200 and listed(site, added["name"])["to"] == f"@{name}-2"
    site.manage("PATCH", path, {"archived": True})
    assert site.request("POST", hook, b"archived").status == 403
    assert listed(site, added["name"])["error"] == "its room is archived"
    site.manage("DELETE", path)
    assert site.request("POST", hook, b"deleted").code == "group_absent"


@pytest.mark.long
def test_a_server_has_at_most_200_webhooks(start, tmp_path):
    site = Site(start())
    body = {"to": site.add_group()["name"], "as": add_bot(site)["login"]}
    with Http(site.server) as http:
        responses = [http.post(WEBHOOKS, body | {"name": f"hook{number}"}, token=site.admin, check=False)
                     for number in range(201)]
    assert [response.status for response in responses] == [201] * 200 + [409]
    assert responses[-1].code == "full" and "200" in responses[-1].json["detail"]
    done = herald(site, tmp_path, "webhook", "add", "extra", "--to", body["to"], "--as", "newbot")
    assert done.returncode == REFUSED and "200 webhooks" in done.stderr
    assert site.request("GET", "/v1/identities?login=newbot", token=site.admin).status == 404


@pytest.mark.long
def test_a_restore_pauses_outgoing_webhooks_and_says_so(start, tmp_path):
    site = Site(start())
    hook, body = add_incoming(site), outgoing(site)
    site.manage("POST", WEBHOOKS, body)
    assert herald(site, tmp_path, "backup", tmp_path / "backup").returncode == DONE
    done = herald_run(tmp_path, "restore", tmp_path / "backup", "--data", tmp_path / "restored")
    assert done.returncode == DONE and "paused 1 outgoing webhook," in done.stderr, done
    assert not listed(site, body["name"])["paused"]
    site.server = start(data=tmp_path / "restored")
    assert listed(site, body["name"])["paused_reason"] == "restored" and hook.post(b"restored").status == 200
    lines = herald(site, tmp_path, "webhook", "list").stdout.splitlines()
    assert lines[1].endswith("paused: the database was restored from a backup")
    assert herald(site, tmp_path, "webhook", "resume", body["name"]).stdout == f"resumed {body['name']}\n"
    assert not listed(site, body["name"])["paused"]


# --- the command --------------------------------------------------------------------------------------------

def test_the_first_example_of_the_manual_posts_twice(site, tmp_path):
    script = (ROOT / "docs/develop/webhooks.md").read_text().split("```sh\n")[1].split("```")[0]
    env = command.command_environment(tmp_path, HERALD_TOKEN=site.admin, HERALD_SERVERS=url(site.server),
                                      PATH=f"{Path(command.herald()).parent}:{os.environ['PATH']}")
    done = subprocess.run(["bash", "-ec", script], env=env, capture_output=True, text=True, timeout=Deadline().seconds,
                          check=False)
    assert done.returncode == 0 and done.stdout.endswith("okok"), done


@pytest.mark.long
def test_the_command_adds_lists_and_deletes_webhooks(site, tmp_path):
    room, bot, name, other = site.add_group()["name"], new_name("bot"), new_name("hook"), new_name("hook")
    done = herald(site, tmp_path, "webhook", "add", name, "--to", room, "--as", bot)
    assert done.returncode == DONE and f"created the bot {bot}" in done.stderr, done
    assert site.request("POST", done.stdout.strip().removeprefix(url(site.server)), b"hello").body == b"ok"
    done = herald(site, tmp_path, "webhook", "add", new_name("hook"), "--to", room, "--as", bot, "--json")
    assert json.loads(done.stdout)["as"] == bot and done.stderr == ""
    done = herald(site, tmp_path, "webhook", "add", other, "--to", site.add_group()["name"], "--url", f"{UNUSED_URL}/T0KEN")
    assert done.stdout.startswith("whsec_") and len(done.stdout.splitlines()) == 1
    lines = herald(site, tmp_path, "webhook", "list").stdout.splitlines()
    assert f"{name}  incoming  to {room} as {bot}" in lines
    assert lines[-1] == f"{other}  outgoing  from {listed(site, other)['to']} to {UNUSED_ORIGIN}"
    assert herald(site, tmp_path, "webhook", "delete", name).stdout == f"deleted {name}\n"
    done = herald(site, tmp_path, "webhook", "delete", name)
    assert done.returncode == REFUSED and "herald webhook list" in done.stderr


@pytest.mark.long
def test_the_command_refuses_mistakes_and_then_creates_no_bot(site, tmp_path):
    hook, bot = add_incoming(site), new_name("bot")
    room = hook.group["name"]
    for words in ([], ["--to", room], ["--as", bot], ["--url", UNUSED_URL], ["--as", bot, "--url", UNUSED_URL, "--to", room],
                  ["--url", UNUSED_URL, "--to", room, "--accounts"], ["--as", bot, "--to", room, "--to", "other"]):
        assert herald(site, tmp_path, "webhook", "add", "refused", *words).returncode == USAGE, words
    assert herald(site, tmp_path, "webhook", "delete", "..").returncode == USAGE
    for name, to, login, cause in (("refused", "nowhere", bot, "no such room"), (hook.name, room, bot, "this name exists"),
                                   ("refused", room, hook.reader.login, "not a bot")):
        done = herald(site, tmp_path, "webhook", "add", name, "--to", to, "--as", login)
        assert done.returncode != DONE and cause in done.stderr and "token" not in done.stderr and done.stdout == "", done
    assert site.request("GET", f"/v1/identities?login={bot}", token=site.admin).status == 404


@pytest.mark.long
def test_an_import_spares_bots_and_an_export_keeps_them(start, tmp_path):
    site = Site(start())
    bot, leaver = add_bot(site), site.add_user()
    (tmp_path / "people.csv").write_text(f"login,bot\n{site.add_user().login},\nnewcomer,yes\n")
    assert herald(site, tmp_path, "import", tmp_path / "people.csv", "--update", "--disable-missing", "--yes").returncode == DONE
    assert ["disabled" in site.manage("GET", f"/v1/identities/{uuid}") for uuid in (bot["uuid"], leaver.uuid)] == [False, True]
    assert "\nbot       yes" in herald(site, tmp_path, "lookup", bot["login"]).stdout
    for name in "users.csv", "users.jsonl":
        other, home = Site(start()), tmp_path / f"home-{name}"
        home.mkdir()
        assert herald(site, tmp_path, "export", tmp_path / name).returncode == DONE
        assert herald(other, home, "import", tmp_path / name).returncode == DONE
        assert [one["login"] for one in other.manage("GET", "/v1/identities")["identities"] if "bot" in one] == [bot["login"]]


@pytest.mark.long
def test_an_import_does_not_give_a_bot_to_a_person(site, tmp_path):
    hook, file = add_incoming(site), tmp_path / "people.csv"
    login = hook.bot["login"]
    for text in f"login,name\n{login},Bo Jenkins\n", f"login,email\n{login},bo@example.org\n":
        file.write_text(text)
        done = herald(site, tmp_path, "import", file, "--update")
        assert done.returncode != DONE and "another person" in done.stderr, done
        response = site.request("POST", "/v1/import?update=true", text.encode(), token=site.admin, content_type="text/csv")
        assert b"another person" in response.body, response
    assert site.manage("GET", f"/v1/identities/{hook.bot['uuid']}") == hook.bot

    file.write_text(f"login,name,bot\n{login},Jenkins,yes\n")
    assert herald(site, tmp_path, "import", file, "--update", "--columns", "login=login,name=name,bot=bot").returncode == DONE
    assert site.manage("GET", f"/v1/identities/{hook.bot['uuid']}")["name"] == "Jenkins"
