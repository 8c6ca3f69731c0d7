"""POST /hooks/SECRET, and the bots as which incoming webhooks post."""

import json
import os
import shlex
import shutil
import subprocess
import time
from contextlib import closing
from dataclasses import replace
from urllib.parse import urlencode, urlsplit

import pytest
from herald_harness import Http, eventually, new_name, reserve_port
from herald_harness.command import DONE, herald_run
from herald_harness.daemons import Daemon, code_block
from herald_harness.http import encode_request
from herald_harness.openid import Provider
from herald_harness.push import PushService
from herald_harness.webhooks import add_bot, add_incoming, listed

FORM = "application/x-www-form-urlencoded"
BODY_MAX = 256 * 1024


@pytest.fixture(scope="module")
def site(shared_server):
    return Provider(shared_server)


@pytest.fixture
def hook(site):
    return add_incoming(site)


def is_ok(response):
    return (response.status, response.body) == (200, b"ok")


def cards_of(hook):
    return [message["activity"]["object"].get("cards") for message in hook.messages()]


def refusal(response):
    return response.status, response.code


@pytest.mark.quick
def test_a_post_is_stored_as_a_note_of_the_bot(hook):
    assert is_ok(hook.post({"text": "<https://ci.example.org/7|Build 7> failed", "channel": "#other", "username": "root"}))
    (message,) = hook.messages()
    assert message["author"] == hook.bot["uuid"]
    assert message["activity"] == {
        "type": "Create", "authenticated_user": hook.bot["login"], "webhook": True,
        "object": {"type": "Note", "mediaType": "text/plain", "content": "[Build 7](https://ci.example.org/7) failed"}}
    assert hook.site.manage("GET", f"/v1/groups/{hook.group['uuid']}")["members"] == 1


def test_a_subscriber_receives_the_post(hook):
    with Http(hook.site.server) as http:
        path = f"/v1/activities?to={hook.group['name']}"
        http.send(encode_request("GET", path, user=(hook.reader.login, hook.reader.password)))
        assert http.head().status == 200
        assert is_ok(hook.post(b"live from the webhook"))
        while b"live from the webhook" not in http.chunk():
            pass


def test_json_a_form_and_plain_text_are_accepted(hook):
    pretty = json.dumps({"text": "1 + 1 & é"}, indent=1)
    for body, media in [(pretty, FORM), (pretty, "text/plain"), (pretty, None), (urlencode({"payload": pretty}), FORM),
                        ("1 + 1 & é\n", FORM), ("1 + 1 & é", "text/plain; charset=utf-8")]:
        assert is_ok(hook.post(body.encode(), headers={"Content-Type": media} if media else {})), (body, media)
    assert hook.texts() == ["1 + 1 & é"] * 6


def test_messages_in_the_shapes_of_common_tools_are_readable(hook):
    grafana = {"channel": "", "username": "Grafana", "attachments": [{
        "title": "[FIRING:1] Disk full", "title_link": "https://grafana.example.org/alerting/list", "color": "#D63232",
        "text": "**Firing**\n\nValue: A=97\nLabels:\n - instance = db1\n", "fallback": "[FIRING:1] Disk full",
        "footer": "Grafana v11.0.0", "footer_icon": "https://grafana.example.org/icon.png", "ts": 1798500000}]}
    gitlab = {"username": "", "fallback": "Ida pushed",
              "attachments": [{"text": "<https://git.example.org/c/1a2b|1a2b>: Fix a &lt; b", "color": "#345"}],
              "text": "Ida pushed to branch <https://git.example.org/b/main|main> of <https://git.example.org/shop|shop>"}
    kuma = {"text": "Uptime Kuma Alert", "channel": "#ops", "attachments": [{"color": "#e01e5a", "blocks": [
        {"type": "header", "text": {"type": "plain_text", "text": "Uptime Kuma Alert"}},
        {"type": "section", "fields": [{"type": "mrkdwn", "text": "*Message*\n[Shop] [Down] timeout"},
                                       {"type": "mrkdwn", "text": "*Time (UTC)*\n2026-12-29 10:00:00"}]},
        {"type": "actions", "elements": [{"type": "button", "text": {"type": "plain_text", "text": "Visit site"},
                                          "value": "Site", "url": "https://shop.example.org"}]}]}]}
    assert is_ok(hook.post(grafana)) and is_ok(hook.post(kuma))
    assert is_ok(hook.post(urlencode({"payload": json.dumps(gitlab)}).encode(), content_type=FORM))
    assert hook.texts() == [
        "[[FIRING:1] Disk full](https://grafana.example.org/alerting/list)\n"
        "**Firing**\n\nValue: A=97\nLabels:\n - instance = db1\nGrafana v11.0.0",
        "Uptime Kuma Alert\n*Message*\n[Shop] [Down] timeout\n*Time (UTC)*\n2026-12-29 10:00:00\n"
        "[Visit site](https://shop.example.org)",
        "Ida pushed to branch [main](https://git.example.org/b/main) of [shop](https://git.example.org/shop)\n"
        "[1a2b](https://git.example.org/c/1a2b): Fix a < b"]
    assert cards_of(hook) == [[{"color": "#D63232", "title": 0, "text": 1, "fields": [], "footer": 6, "end": 7}],
                              [{"color": "#e01e5a", "title": 1, "text": 1, "fields": [], "footer": 6, "end": 6}],
                              [{"color": "#334455", "title": 1, "text": 1, "fields": [], "footer": 2, "end": 2}]]


def test_mentions_links_authors_and_command_output_of_common_tools_arrive_whole(hook):
    git = "https://git.example.org"
    grafana = {"attachments": [{"pretext": "<!here|here> <!subteam^dba> <@ann><@bo>", "title": ":fire: Load"}]}
    gitea = {"text": f"[<{git}/map|map>:<{git}/map/src/dev|dev>] 2 new commits pushed by bo", "link_names": 0, "attachments": [
        {"fallback": "", "title": f"{git}/map", "title_link": f"{git}/map", "text": f"<{git}/c/9f|9f>: Add a scale - Bo"}]}
    gitlab = {"text": "", "attachments": [{
        "author_name": "Bo (bo)", "author_link": f"{git}/bo", "author_icon": f"{git}/bo.png", "footer": "map",
        "title": "Pipeline #8 has failed in 01:10", "title_link": f"{git}/p/8",
        "fields": [{"title": "Failed jobs", "value": f"<{git}/j/1|lint>, <{git}/j/2|unit>", "short": True}]}]}
    for body in grafana, gitea, gitlab, b'{"text":"du:\n9G\t/srv"}':
        assert is_ok(hook.post(body)), body
    assert hook.texts() == [
        "@all @dba @ann @bo\n🔥 Load",
        f"[[map]({git}/map):[dev]({git}/map/src/dev)] 2 new commits pushed by bo\n{git}/map\n"
        f"[9f]({git}/c/9f): Add a scale - Bo",
        f"[Pipeline #8 has failed in 01:10]({git}/p/8)\nFailed jobs: [lint]({git}/j/1), [unit]({git}/j/2)\n"
        f"[Bo (bo)]({git}/bo)\nmap",
        "du:\n9G\t/srv"]


def test_a_search_finds_the_text_of_a_card_and_an_edit_removes_the_card(site, hook, tmp_path):
    assert is_ok(hook.post({"attachments": [{"color": "abcdef", "title": "Firing", "text": "Disk full"}]}))
    (message,) = hook.messages()
    for word, count in ("disk", 1), ("abcdef", 0), ("footer", 0):
        found = site.request("GET", f"/v1/messages?q={word}", user=(hook.reader.login, hook.reader.password))
        assert len(found.json["messages"]) == count, word
    site.manage("PATCH", f"/v1/identities/{hook.bot['uuid']}", {"password": "a password for a bot"})
    site.manage("PUT", f"/v1/groups/{hook.group['uuid']}/members/{hook.bot['uuid']}", {})
    done = herald_run(tmp_path, "message", "edit", str(message["id"]), "Resolved", "--user", hook.bot["login"],
                      "--password", "a password for a bot", "--server", f"http://127.0.0.1:{site.server.http_port}")
    assert done.returncode == DONE, done
    assert (hook.texts(), cards_of(hook)) == (["Resolved"], [None])


def test_other_routes_refuse_a_raw_line_break(hook):
    response = hook.site.request("POST", f"/v1/activities?to={hook.group['name']}", b'{"content":"a\nb"}',
                                 content_type="application/json", user=(hook.reader.login, hook.reader.password))
    assert response.status == 400


@pytest.mark.long
@pytest.mark.skipif(not shutil.which("apprise"), reason="Apprise is not installed")
def test_apprise_posts_with_the_command_of_the_manual(hook, tmp_path):
    *command, target = shlex.split(code_block("develop/webhooks.md", "text", "apprise"))
    assert target == "mmosts://id.example.org/SECRET"
    target = f"mmost://127.0.0.1:{hook.site.server.http_port}{hook.path.removeprefix('/hooks')}"
    subprocess.run([*command, target], check=True, env={"PATH": os.environ["PATH"], "HOME": tmp_path})
    assert [text.splitlines() for text in hook.texts()] == [["Backup", "The backup has finished."]]


class Alertmanager:
    """Debian's Alertmanager with the manual's configuration and a button. It checks its alerts ten times a second."""

    def __init__(self, folder, url):
        self.http_port = reserve_port()
        config = code_block("develop/webhooks.md", "yaml").replace("https://id.example.org/hooks/SECRET", url)
        config = config.replace("route:\n", "route:\n  group_wait: 0s\n  group_interval: 100ms\n")
        config += '        actions: [{type: button, text: Silence, url: \'http://alerts.example.org/?filter=a="b"\'}]\n'
        self.daemon = Daemon(folder, config, self.http_port, "prometheus-alertmanager", "--cluster.listen-address=",
                             f"--web.listen-address=127.0.0.1:{self.http_port}", "--web.external-url=http://alerts.example.org",
                             f"--storage.path={folder}", "--log.level=debug", "--config.file")

    def close(self):
        self.daemon.close()

    def fire(self, **alert):
        eventually(self.daemon.listens, "Alertmanager listens")
        body = json.dumps([alert]).encode()
        with Http(self) as http:
            assert http.request("POST", "/api/v2/alerts", body, content_type="application/json", check=False).status == 200

    def logged(self, text):
        return self.daemon.output.read_text().count(text)


def test_alertmanager_posts_one_readable_message(hook, tmp_path):
    with closing(Alertmanager(tmp_path, hook.url)) as alertmanager:
        alertmanager.fire(labels={"alertname": "DiskFull", "instance": "db1"}, annotations={"summary": "The disk is 97% full"})
        eventually(lambda: alertmanager.logged("flushing") >= 6, "six group intervals have passed")
        assert (alertmanager.logged("Notify success"), alertmanager.logged("failed")) == (1, 0)
    assert hook.texts() == [
        "[[FIRING:1]  (DiskFull db1)](http://alerts.example.org/#/alerts?receiver=herald)\nThe disk is 97% full\n"
        "[Silence](http://alerts.example.org/?filter=a=%22b%22)"]
    assert cards_of(hook) == [[{"color": "#d00000", "title": 0, "text": 1, "fields": [], "footer": 2, "end": 3}]]


def test_a_body_without_text_or_with_a_mistake_is_refused(hook):
    for body in {}, {"text": " "}, {"channel": "#ops"}, [1], b"", b'{"text":"cut', b"payload=%7B%7", b"\xff\xfe":
        assert refusal(hook.post(body)) == (400, "bad_request"), body
    assert "no text" in hook.post({}).json["detail"]
    assert hook.post(b"--a\r\n", content_type="multipart/form-data; boundary=a").status == 415
    assert hook.texts() == []


def test_the_body_has_a_limit(hook):
    assert is_ok(hook.post(b"x" * BODY_MAX))
    assert str(BODY_MAX) in hook.post(b"x" * (BODY_MAX + 1)).json["detail"]
    assert refusal(hook.post(b"\x01" * BODY_MAX)) == (413, "body_too_large")  # Each byte takes six as JSON.
    assert [len(text) for text in hook.texts()] == [BODY_MAX]


def test_an_unknown_secret_is_refused_before_a_large_body_is_sent(hook):
    wrong = hook.path[:-1] + ("0" if hook.path[-1] != "0" else "1")
    with Http(hook.site.server) as http:
        assert refusal(http.post(wrong, b"hello")) == (404, "webhook_absent")
        http.send(encode_request("POST", wrong, content_length=BODY_MAX, expect="100-continue"))
        assert http.answer().status == 404


def test_the_secret_is_the_only_credential_and_no_other(hook):
    assert is_ok(hook.post(b"hello", user=("nobody", "wrong"), cookie="herald_3781=expired", origin="https://other.example"))
    assert hook.site.request("GET", "/v1/webhooks", token=hook.path.split("/")[-1]).status == 401
    assert hook.site.request("GET", hook.path).status == 405


def test_a_retry_with_a_key_is_stored_once(hook):
    assert is_ok(hook.post(b"once", idempotency_key="7")) and is_ok(hook.post(b"once", idempotency_key="7"))
    assert refusal(hook.post(b"other", idempotency_key="7")) == (422, "idempotency_key_reused")
    assert hook.texts() == ["once"]


def test_webhooks_that_share_a_bot_do_not_share_keys(site, hook):
    second = site.manage("POST", "/v1/webhooks", {"name": new_name("hook"), "to": hook.group["uuid"], "as": hook.bot["uuid"]})
    for key, text in ("7", b"passed"), ("8", b"failed"):
        assert is_ok(hook.post(b"passed", idempotency_key=key))
        assert is_ok(replace(hook, url=second["url"]).post(text, idempotency_key=key))
    assert hook.texts() == ["passed", "passed", "passed", "failed"]


@pytest.mark.long
def test_each_webhook_takes_600_posts_a_minute(site, hook):
    started = time.monotonic()
    with Http(site.server) as http:
        statuses = {http.post(hook.path, b"", check=False).status for _ in range(599)}
    assert statuses == {400} and is_ok(hook.post(b"the last one"))
    response = hook.post(b"too many")
    assert time.monotonic() - started < 60
    assert response.status == 429 and "600" in response.json["detail"] and 0 < int(response.header("retry-after")) <= 60
    assert is_ok(add_incoming(site).post(b"another webhook"))


def test_a_paused_or_deleted_webhook_posts_nothing(site, hook):
    site.manage("PATCH", f"/v1/webhooks/{hook.name}", {"paused": True})
    assert refusal(response := hook.post(b"paused")) == (403, "forbidden") and "paused" in response.json["detail"]
    site.manage("PATCH", f"/v1/webhooks/{hook.name}", {"paused": False})
    assert is_ok(hook.post(b"resumed"))
    site.manage("DELETE", f"/v1/webhooks/{hook.name}")
    assert refusal(hook.post(b"deleted")) == (404, "webhook_absent")
    assert hook.texts() == ["resumed"]


def test_the_bot_is_checked_at_every_post(site, hook):
    path = f"/v1/identities/{hook.bot['uuid']}"
    site.manage("PATCH", path, {"disabled": True})
    assert refusal(hook.post(b"disabled")) == (403, "forbidden") and "bot" in listed(site, hook.name)["error"]
    site.manage("PATCH", path, {"disabled": False, "password": "a password for an admin"})
    site.add_admin()
    site.control("admin_add", login=hook.bot["login"])
    assert refusal(hook.post(b"admin")) == (403, "forbidden")
    site.control("admin_remove", login=hook.bot["login"])
    assert is_ok(hook.post(b"back")) and listed(site, hook.name)["error"] is None
    site.manage("DELETE", path)
    assert refusal(hook.post(b"deleted")) == (403, "forbidden") and listed(site, hook.name)["as"] is None
    site.manage("POST", "/v1/identities", {"login": new_name(), "uuid": hook.bot["uuid"]})
    assert refusal(hook.post(b"a person with the same UUID")) == (403, "forbidden")
    assert hook.texts() == ["back"]


def test_the_room_is_checked_at_every_post(site, hook):
    path, speakers = f"/v1/groups/{hook.group['uuid']}", site.add_group()
    site.manage("PATCH", path, {"speakers": speakers["uuid"]})
    assert refusal(hook.post(b"no speaker")) == (403, "not_a_speaker")
    assert listed(site, hook.name)["error"].startswith("its bot may not post in its room")
    site.manage("PUT", f"/v1/groups/{speakers['uuid']}/members/{hook.bot['uuid']}", {})
    site.manage("PATCH", path, {"name": new_name("renamed")})
    assert is_ok(hook.post(b"renamed"))
    assert listed(site, hook.name)["error"] is None
    site.manage("PATCH", path, {"history": False})
    assert refusal(response := hook.post(b"live only")) == (403, "forbidden") and "history" in response.json["detail"]
    assert hook.texts() == ["renamed"] and listed(site, hook.name)["error"] == "its room no longer stores messages"
    site.manage("DELETE", path)
    assert refusal(hook.post(b"deleted")) == (404, "group_absent")
    assert (listed(site, hook.name)["to"], listed(site, hook.name)["error"]) == (None, "its room was deleted")


@pytest.mark.long
def test_a_webhook_that_cannot_post_is_a_problem_until_it_is_repaired_or_paused(start):
    site = Provider(start())
    hook = add_incoming(site)
    member = f"/v1/groups/{hook.group['uuid']}/members/{hook.bot['uuid']}"

    def causes():
        return [one["cause"] for one in site.manage("GET", "/v1/status")["problems"] if one["name"] == "webhook_failing"]
    for method, path, body in ("PUT", member, {"muted": False}), ("PATCH", f"/v1/webhooks/{hook.name}", {"paused": True}):
        site.manage("PUT", member, {"muted": True})
        assert refusal(hook.post(b"muted")) == (403, "not_a_speaker")
        assert f"{hook.name} cannot post because its bot is muted" in eventually(causes, "the problem is listed")[0]
        site.manage(method, path, body)
        eventually(lambda: not causes(), "the problem is cleared")


def test_the_list_shows_that_general_is_turned_off(site):
    added = site.manage("POST", "/v1/webhooks", {"name": new_name("hook"), "to": "@general", "as": add_bot(site)["login"]})
    assert added["error"] is None
    site.manage("PUT", "/v1/settings/herald.general", b"off")
    assert refusal(site.request("POST", urlsplit(added["url"]).path, b"off")) == (404, "group_absent")
    assert listed(site, added["name"])["error"] == "its room is turned off"
    site.manage("DELETE", "/v1/settings/herald.general")


def test_only_an_admin_creates_a_bot_and_no_account_becomes_one(site):
    bot, user = add_bot(site), site.add_user()
    assert site.request("GET", "/v1/read", user=(bot["login"], "")).status == 401
    assert bot["bot"] is True
    for _ in range(2):  # The second lookup comes from the account cache.
        assert site.manage("GET", f"/v1/identities?login={bot['login']}")["bot"] is True
    assert "bot" not in site.manage("GET", f"/v1/identities/{user.uuid}")
    assert site.request("POST", "/v1/identities", {"login": new_name(), "bot": True}).status == 401
    assert site.request("PATCH", f"/v1/identities/{user.uuid}", {"bot": True}, token=site.admin).status == 422
    body, key = {"login": new_name(), "bot": True}, new_name()
    for _ in range(2):
        assert site.request("POST", "/v1/identities", body, token=site.admin, idempotency_key=key).json["bot"] is True


@pytest.mark.long
def test_a_private_server_stores_a_post_before_it_responds_and_logs_no_secret(start):
    server = start(open="no", log_level="debug")
    hook = add_incoming(Provider(server))
    assert is_ok(hook.post(b"durable")) and hook.post(b"").status == 400
    secret = hook.path.split("/")[-1]
    assert secret.encode() not in hook.site.request("GET", "/metrics", token=hook.site.admin).body
    server.kill()
    assert secret not in server.log_text()
    assert not any(secret.encode() in file.read_bytes() for file in server.directory.glob("state.db*"))
    hook.site.server = start(data=server.directory, open="no")
    assert is_ok(hook.post(b"after the crash")) and hook.texts() == ["durable", "after the crash"]


@pytest.mark.long
def test_adjacent_mentions_notify_and_the_word_all_in_a_forwarded_issue_does_not(start):
    service = start.keep(PushService())
    hook = add_incoming(Provider(start(push_origins=service.origin)))
    phone = service.subscribe(hook.site.server, (hook.reader.login, hook.reader.password))
    other = add_incoming(hook.site)  # Pushes for one room could be combined.
    hook.site.manage("PUT", f"/v1/groups/{other.group['uuid']}/members/{hook.reader.uuid}", {})
    assert is_ok(other.post({"text": "Issue opened: <https://git.example.org/i/3|#3 @all>",
                             "attachments": [{"title": "#3 @all", "text": "@all &lt;!channel&gt;"}]}))
    assert is_ok(hook.post({"attachments": [{"pretext": f"<@nobody><@{hook.reader.login}>"}]}))
    phone.wait(1)
    assert is_ok(hook.post({"attachments": [{"pretext": "<!here|here>"}]}))
    eventually(lambda: "@all" in phone.texts(), "the second push arrives")
    assert [push["tag"] for push in phone.pushes()] == [f"room={hook.group['uuid']}"] * 2
