"""The HTTP routes for stored room messages: history, search, read markers, room options, moderators and General."""

import json
import re
from urllib.parse import parse_qsl, quote, urlencode

import pytest
from herald_harness import Http, Server, admin, control, new_name, new_secret
from herald_harness.clock import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"


class User:
    def __init__(self, site, stem, **fields):
        self.site = site
        self.login, self.password = new_name(stem), new_secret()
        body = {"login": self.login, "password": self.password, **fields}
        self.uuid = site.admin("POST", "/v1/identities", body, 201).json["uuid"]

    def request(self, method, path, body=None, **more):
        return self.site.http.request(method, path, body, user=(self.login, self.password), **more)

    def get(self, path, **more):
        response = self.request("GET", path, **more)
        assert response.status == 200, response
        return response.json

    def post(self, room, content, **fields):
        """Publishes to `room`, a query string such as to=7b. Returns the message's ID."""
        response = self.request("POST", f"/v1/activities?{room}", {"type": "Note", "content": content, **fields})
        assert response.status == 202, response
        return response.json["id"]

    def history(self, query, **more):
        """Returns one page, or all pages of a search, which can run out of time on a busy machine."""
        page = self.get(f"/v1/messages?{query}", **more)
        if page["next"] is None or not re.search("q=|by=|mentions=", query):
            return contents(page)
        rest = dict(parse_qsl(query)) | {"after" if "after=" in query else "before": page["next"]}
        return contents(page) + self.history(urlencode(rest), **more)

    def conversation(self, room):
        return self.get(f"/v1/read?{room}")["rooms"][0]


class Site:
    """A server with an admin token and three users."""

    def __init__(self, server):
        self.server, self.http, self.token = server, Http(server), admin(server)
        self.ann, self.bob, self.eve = User(self, "ann", name="Ann Ames"), User(self, "bob"), User(self, "eve")

    def admin(self, method, path, body=None, status=204, **more):
        response = self.http.request(method, path, body, token=self.token, **more)
        assert response.status == status, response
        return response

    def room(self, **options):
        """Creates a group with Ann and Bob. Returns its path and the query string that names it."""
        group = self.admin("POST", "/v1/groups", {"name": new_name("class"), **options}, 201).json
        path = f"/v1/groups/{group['uuid']}"
        for user in (self.ann, self.bob):
            self.admin("PUT", f"{path}/members/{user.uuid}", {})
        return path, f"to={group['name']}"

    def set(self, key, value):
        assert self.http.request("PUT", f"/v1/settings/{key}", value.encode(), token=self.token).status in (200, 201)

    def metric(self, name):
        return int(re.search(rf"(?m)^{name} (\d+)$", self.http.get("/metrics", token=self.token).body.decode())[1])


def contents(page):
    return [message["activity"]["content"] for message in page["messages"]]


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("history") / "data", log_level="info", max_message="1MiB")
    made = Site(server)
    yield made
    made.http.close()
    server.finish()


@pytest.fixture
def own_site(start):
    """Starts a server of the test's own, for tests that change what all rooms share."""
    sites = []

    def make(server=None):
        sites.append(Site(server or start()))
        return sites[-1]
    yield make
    for each in sites:
        each.http.close()


def test_history_pages_in_both_directions(site):
    _, room = site.room()
    ids = [site.ann.post(room, str(number)) for number in range(5)]
    first = site.bob.get(f"/v1/messages?{room}&limit=2")
    assert contents(first) == ["4", "3"] and first["next"] == ids[3]
    newest = first["messages"][0]
    assert (newest["id"], newest["name"], newest["author"]) == (ids[4], ["log.rooms", ids[4]], site.ann.uuid)
    assert first["authors"] == {site.ann.uuid: {"login": site.ann.login, "name": "Ann Ames"}}
    last = site.bob.get(f"/v1/messages?{room}&limit=3&before={first['next']}")
    assert contents(last) == ["2", "1", "0"] and last["next"] is None
    forward = site.bob.get(f"/v1/messages?{room}&limit=2&after={ids[0]}")
    assert contents(forward) == ["1", "2"] and forward["next"] == ids[2]
    between = site.bob.get(f"/v1/messages?{room}&after={ids[0]}&before={ids[3]}")
    assert contents(between) == ["1", "2"] and between["next"] is None

    assert site.ann.request("PUT", f"/v1/activities/log.rooms/{ids[4]}", {"content": "edited"}).status == 204
    assert site.ann.request("DELETE", f"/v1/activities/log.rooms/{ids[3]}").status == 204
    page = site.bob.get(f"/v1/messages?{room}&limit=2")
    assert contents(page) == ["edited", "2"]
    assert ["edited_at" in message for message in page["messages"]] == [True, False]


def test_a_page_ends_at_one_mebibyte(site):
    _, room = site.room()
    ids = [site.ann.post(room, letter * 400_000) for letter in "abc"]
    page = site.bob.get(f"/v1/messages?{room}")
    assert [message["id"] for message in page["messages"]] == [ids[2], ids[1]] and page["next"] == ids[1]


def test_invalid_requests_name_their_parameter(site):
    _, room = site.room()
    for query, field in [("before=x", "before"), ("after=-1", "after"), ("before=", "before"), ("limit=1001", "limit"),
                         ("q=" + "x" * 257, "q"), ("with=bob", "with")]:
        response = site.ann.request("GET", f"/v1/messages?{room}&{query}")
        assert (response.status, response.json["field"]) == (400, field)
    for body in ({}, {"id": "1"}, {"id": -1}, {"id": 1, "more": 2}):
        assert site.ann.request("PUT", f"/v1/read?{room}", body).status == 422
    assert site.ann.request("PUT", "/v1/read", {"id": 1}).status == 400
    site.admin("DELETE", "/v1/messages", status=400)
    site.admin("DELETE", "/v1/messages?by=nobody", status=404)
    site.admin("DELETE", "/v1/messages?to=nothing", status=404)
    assert site.http.request("DELETE", "/v1/messages?by=nobody").status == 401


def test_only_members_read_and_newcomers_need_past_all(site):
    path, room = site.room()
    site.ann.post(room, "before")
    for route in ("/v1/messages", "/v1/read"):
        refused, unknown = (site.eve.request("GET", f"{route}?{query}") for query in (room, "to=nothing"))
        assert refused.code == "group_absent" and refused.json == unknown.json
        site.admin("GET", f"{route}?{room}", status=403)
    assert site.eve.request("PUT", f"/v1/read?{room}", {"id": 1}).code == "group_absent"
    site.admin("PUT", f"{path}/members/{site.eve.uuid}", {})
    site.ann.post(room, "after")
    assert site.eve.history(room) == ["after"] and site.eve.history(f"{room}&q=before") == []
    site.admin("PATCH", path, {"past": "all"}, 200)
    assert site.eve.history(room) == ["after", "before"]
    site.admin("DELETE", f"{path}/members/{site.eve.uuid}")
    assert site.eve.request("GET", f"/v1/messages?{room}").status == 404


def test_search_matches_folded_substrings_of_the_text(site):
    _, room = site.room()
    for content in ("Prüfung in room 12", "明天考试", 'C++ and "quotes"', "line\nbreak"):
        site.ann.post(room, content)
    site.ann.post(room, "nested", object={"tags": [{"name": "homework"}]})
    for words, found in [("12 PRUF", ["Prüfung in room 12"]), ("考试", ["明天考试"]), ("c++", ['C++ and "quotes"']),
                         ('"quotes"', ['C++ and "quotes"']), ("homework", ["nested"]), ("line break", ["line\nbreak"]),
                         ("prufung 13", []), ("Note", []), ("content", []), (site.ann.login, [])]:
        assert site.bob.history(f"{room}&{urlencode({'q': words})}") == found, words


def test_search_matches_quoted_phrases(site):
    _, room = site.room()
    phrase, apart, code = "The Budget\n  plan is due", "plan the budget", '{"cost": 1, "for": "tea"}'
    for content in (phrase, apart, code):
        site.ann.post(room, content)
    site.ann.post(room, "a budget", name="plan b")
    for words, found in [('"budget plan"', [phrase]), ("“budget plan” due", [phrase]), ("« budget plan »", [phrase]),
                         ('due "budget pl', [phrase]), ('"the budget" "plan the"', [apart]), ('"budget plan" late', []),
                         ('"cost": "tea"}', [code]), ('"budget plan" ""', [phrase]), ('""', []), ('"', [code]),
                         ('"cost tea"', [])]:
        assert site.bob.history(f"{room}&{urlencode({'q': words})}") == found, words


def test_a_search_without_a_room_covers_only_the_users_own_rooms(site):
    _, room = site.room()
    word, admin_user = new_name("word"), User(site, "head")
    assert control(site.server, command="admin_add", login=admin_user.login)["ok"]
    site.ann.post(room, f"group {word}")
    site.ann.post(f"with={site.bob.login}", f"direct {word}")
    site.ann.post("to=@general", f"general {word}")
    found = site.bob.get(f"/v1/messages?q={word}")["messages"]
    assert [(one.get("to"), one.get("with")) for one in found] == [("@general", None), (None, site.ann.login), (room[3:], None)]
    assert admin_user.history(f"q={word}") == [f"general {word}"]


def test_the_history_can_be_limited_to_one_author(site, home):
    path, room = site.room()
    dan = User(site, "dan")
    site.admin("PUT", f"{path}/members/{dan.uuid}", {})
    first = dan.post(room, "the agenda")
    site.ann.post(room, "her agenda")
    dan.post(f"with={site.bob.login}", "ok")
    dan.post(f"with={site.eve.login}", "secret agenda")
    for query, found in [("limit=9", ["ok", "the agenda"]), ("q=agenda", ["the agenda"]), ("q=ok", ["ok"]),
                         (room, ["the agenda"]), ("after=0", ["the agenda", "ok"]),
                         (f"after={first}", ["ok"]), ("pinned=true", [])]:
        assert site.bob.history(f"by={dan.login.upper()}&{query}") == found, query
    (password := home / "password").touch(mode=0o600)
    password.write_text(site.bob.password)
    printed = herald_run(home, "history", "-u", site.bob.login, "--by", dan.login, "--search", "agenda",
                         "--password-file", password, HERALD_SERVERS=url(site.server))
    assert "the agenda" in printed.stdout and "her agenda" not in printed.stdout, printed
    site.admin("DELETE", f"/v1/identities/{dan.uuid}")
    assert site.bob.history(f"by={dan.uuid}&{room}") == ["the agenda"]
    assert site.bob.request("GET", f"/v1/messages?by={dan.login}").json["code"] == "identity_absent"
    past = "2020-01-01T00:00:00.000Z"
    record = {"uuid": dan.uuid, "login": dan.login, "created_at": past, "modified_at": past, "created_from": ""}
    site.admin("DELETE", f"/v1/reserved-logins/{dan.login}")
    site.admin("POST", "/v1/import?file=users.jsonl", json.dumps(record).encode(), 200)
    assert site.bob.history(f"by={dan.login}&{room}") == ["the agenda"]


def test_a_search_by_author_does_not_reveal_the_logins_of_a_private_directory(start):
    site = Site(start("--directory", "admin"))
    site.ann.post("to=@general", "hello")
    assert site.bob.get("/v1/messages?by=nobody") == site.bob.get(f"/v1/messages?by={site.eve.login}")


def test_mentions_and_replies_are_listed_from_all_rooms(site):
    path, room = site.room()
    dan = User(site, "dan")
    site.admin("POST", "/v1/identities", {"login": f"{dan.login}.lee"}, 201)
    site.admin("PUT", f"{path}/members/{dan.uuid}", {})
    name, query = f"@{dan.login}", f"mentions=true&after={site.ann.post(room, 'start')}"
    wanted = [f"{name}, hello", f"Bye {name.upper()}.", "@all lunch", "＠ALL lunch", "@channel lunch"]
    ids = [site.ann.post(room, text) for text in (*wanted, f"`{name}`", f"{name}.lee", f"{name}x", f"mail{name}", "@allergy")]
    site.bob.post(f"with={dan.login}", "a reply", tag=[{"type": "Mention", "name": name}])
    site.ann.post(f"with={site.bob.login}", f"{name} cannot read this")
    dan.post(room, f"@all and {name}")
    assert dan.history(query) == [*wanted, "a reply"]
    assert dan.history(f"{query}&{room}&q=lunch") == wanted[2:]

    site.ann.request("PUT", f"/v1/activities/log.rooms/{ids[0]}", {"content": "hello"})
    site.ann.request("DELETE", f"/v1/activities/log.rooms/{ids[1]}")
    site.ann.request("PUT", f"/v1/activities/log.rooms/{ids[len(wanted)]}", {"content": name})
    dan.request("PUT", f"/v1/blocks/{site.bob.uuid}")
    assert dan.history(query) == [*wanted[2:], name]
    site.admin("DELETE", f"{path}/members/{dan.uuid}")
    assert dan.history(query) == []


def test_a_backends_access_token_does_not_cover_direct_messages(site):
    word = new_name("word")
    site.ann.post(f"with={site.bob.login}", f"direct {word}")
    site.ann.post("to=@general", f"general {word}")
    backend = control(site.server, command="token_add", label="backend", act_for_everyone=True)["token"]
    token = site.http.post(f"/v1/identities/{site.bob.uuid}/tokens", {}, token=backend).json["access_token"]
    assert contents(site.http.get(f"/v1/messages?q={word}", token=token).json) == [f"general {word}"]
    assert not any("with" in room for room in site.http.get("/v1/read", token=token).json["rooms"])
    assert site.http.get(f"/v1/messages?with={site.ann.login}", token=token).status == 403


def test_conversations_have_unread_counts_and_markers_only_advance(site):
    _, room = site.room()
    first, second = site.ann.post(room, "1"), site.ann.post(room, "2")
    own = site.bob.post(room, "own")
    site.eve.post(f"with={site.bob.login}", "hello")
    listed = {one.get("to") or one["with"]: one for one in site.bob.get("/v1/read")["rooms"]}
    assert listed["@general"]["name"] == "General" and listed[site.eve.login]["unread"] == 1
    assert [listed[room[3:]][field] for field in ("read", "last", "unread", "members", "can_post")] == [0, own, 2, 2, True]
    for marker in (second, first):
        assert site.bob.request("PUT", f"/v1/read?{room}", {"id": marker}).status == 204
        assert [site.bob.conversation(room)[field] for field in ("read", "unread")] == [second, 0]
    assert site.eve.conversation(f"with={site.ann.login}")["name"] == "Ann Ames"


def test_room_options_are_validated_stored_and_audited(site):
    path, room = site.room(max_age="48h")

    def options(group):
        return [group[field] for field in ("history", "past", "max_age")]
    assert options(site.ann.get(path)) == [True, "joined", "2d"]
    assert options(site.admin("PATCH", path, {"history": False, "past": "all"}, 200).json) == [False, "all", "2d"]
    site.server.wait_log("event=group_changed .*changed=history,past")
    assert options(site.admin("PATCH", path, {"max_age": None}, 200).json) == [False, "all", None]
    assert options(site.ann.conversation(room)) == [False, "all", None]
    for body in ({"max_age": "90"}, {"max_age": "0d"}, {"max_age": "36501d"}, {"past": "some"}, {"history": "no"},
                 {"name": "@General"}):
        assert site.admin("PATCH", path, body, 422).json["field"] == next(iter(body))
    site.admin("PATCH", path, {"max_age": "1d"}, 200, idempotency_key=path)
    assert site.admin("PATCH", path, {"max_age": "2d"}, 422, idempotency_key=path).code == "idempotency_key_reused"


def test_an_idle_server_expires_messages(site):
    _, room = site.room(max_age="1s")
    site.ann.post(room, "short-lived")
    eventually(lambda: site.bob.history(room) == [], "the message expires")


def test_a_moderator_mutes_and_deletes_but_cannot_manage_the_group(site):
    path, room = site.room()
    ann, bob, eve = (f"{path}/members/{user.uuid}" for user in (site.ann, site.bob, site.eve))
    assert site.ann.request("PUT", bob, {"muted": True}).status == 403
    site.admin("PUT", ann, {"moderator": True})
    site.server.wait_log(f"event=member_set .*login={site.ann.login} .*moderator=yes")
    spam = site.bob.post(room, "spam")
    assert site.ann.request("PUT", bob, {"muted": True}).status == 204
    site.server.wait_log(f"event=member_set .*login={site.bob.login} .*by={site.ann.login} .*muted=yes")
    assert not site.bob.conversation(room)["can_post"]
    assert site.ann.request("DELETE", f"/v1/activities/log.rooms/{spam}").status == 204
    members = site.bob.get(f"{path}/members")["members"]
    assert [(one.get("moderator"), one.get("muted")) for one in members] == [(True, None), (None, True)]
    assert site.ann.request("PUT", eve, {}).status == 404
    for method, target, body in [("PUT", bob, {"moderator": True}), ("PUT", ann, {"muted": True}), ("DELETE", bob, None),
                                 ("PATCH", path, {"past": "all"}), ("DELETE", f"/v1/messages?{room}", None)]:
        assert site.ann.request(method, target, body).status == 403, (method, target)


def test_an_admin_deletes_by_author_and_by_room(site):
    (_, room), (_, other) = site.room(), site.room()
    spammer = User(site, "spammer")
    spammer.post("to=@general", spammer.login)
    for user, where in [(site.ann, room), (site.bob, room), (site.ann, other)]:
        user.post(where, user.login)
    site.admin("DELETE", f"/v1/messages?by={site.ann.login}&{room}")
    assert site.bob.history(room) == [site.bob.login] and site.bob.history(other) == [site.ann.login]
    site.admin("DELETE", f"/v1/messages?{other}")
    assert site.bob.history(room) == [site.bob.login] and site.bob.history(other) == []
    site.admin("DELETE", f"/v1/identities/{spammer.uuid}")
    assert site.bob.history(f"q={spammer.login}") == [spammer.login]
    site.admin("DELETE", f"/v1/messages?by={spammer.uuid}")
    assert site.bob.history(f"q={spammer.login}") == []
    site.server.wait_log(f"event=messages_deleted .*uuid={spammer.uuid}")


def test_general_has_members_and_moderators_but_is_not_a_group(own_site):
    site = own_site()
    members = f"/v1/groups/{GENERAL}/members"
    site.admin("PUT", f"{members}/{site.ann.uuid}", {"moderator": True})
    assert site.ann.request("PUT", f"{members}/{site.eve.uuid}", {"muted": True}).status == 204
    assert site.eve.request("POST", "/v1/activities?to=@general", {}).code == "not_a_speaker"
    assert len(site.bob.get(members)["members"]) == 3
    assert [one["uuid"] for one in site.bob.get(f"{members}?flagged=true")["members"]] == [site.ann.uuid, site.eve.uuid]
    assert site.admin("GET", "/v1/groups", status=200).json["groups"] == site.ann.get("/v1/groups")["groups"] == []
    site.admin("DELETE", f"/v1/groups/{GENERAL}", status=404)
    site.set("herald.general", "off")
    assert site.bob.get("/v1/read") == {"general": False, "direct": "anyone", "rooms": []}
    assert [site.bob.request("GET", path).status for path in (members, "/v1/messages?to=@general")] == [404, 404]


def test_a_private_directory_hides_users_who_share_no_room(own_site, start):
    site = own_site(start("--directory", "admin"))
    _, room = site.room()
    site.ann.post(room, "classmate")
    site.eve.post("to=@general", "hello")
    assert [*site.bob.get("/v1/messages")["authors"]] == [site.ann.uuid]
    assert "members" not in site.bob.conversation("to=@general")
    assert site.bob.request("GET", f"/v1/groups/{GENERAL}/members").status == 403
    for route in ("/v1/messages", "/v1/read"):
        known, unknown = (site.bob.request("GET", f"{route}?with={quote(name)}") for name in (site.eve.login, "nobody"))
        assert known.code == "identity_absent" and known.json == unknown.json


def test_a_flood_stays_within_the_size_limit_and_spares_other_users(own_site):
    site = own_site()
    site.set("herald.history.size", "64KiB")
    site.ann.post("to=@general", "kept")
    for _ in range(20):
        site.eve.post("to=@general", "x" * 10_000)
    assert site.bob.history("to=@general&after=0&limit=1") == ["kept"]
    assert site.metric("herald_history_bytes") <= site.metric("herald_history_limit_bytes") == 65536
    assert site.metric("herald_history_rows") + site.metric("herald_history_evicted_total") == 21
    assert site.metric("herald_history_stored_total") == 21


def test_history_survives_a_crash_and_a_restore_without_deleted_text(own_site, start, home, tmp_path):
    site = own_site()
    kept, deleted = site.ann.post("to=@general", "kept"), site.ann.post("to=@general", "regrettable " * 1000)
    assert site.ann.request("DELETE", f"/v1/activities/log.rooms/{deleted}").status == 204
    site.server.kill()
    restarted = start(data=site.server.directory)
    backup = herald_run(home, "backup", tmp_path / "backup", HERALD_SERVERS=url(restarted), HERALD_TOKEN=site.token)
    assert backup.returncode == 0, backup
    restarted.stop()
    assert not restarted.on_disk("regrettable")
    assert herald_run(home, "restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == 0
    site.http.close()
    site.http = Http(start(data=tmp_path / "restored"))
    assert [message["id"] for message in site.bob.get("/v1/messages?to=@general")["messages"]] == [kept]


def test_users_whom_an_import_disabled_by_mistake_get_their_history_back(own_site, home, tmp_path):
    site = own_site()
    ann, bob, eve = site.ann, site.bob, site.eve

    def import_users(users, *options):
        (tmp_path / "users.csv").write_text("login\n" + "".join(f"{user.login}\n" for user in users))
        done = herald_run(home, "import", tmp_path / "users.csv", *options,
                          HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.token)
        assert done.returncode == 0, done
    path, group = site.room()
    ann.post(group, "agenda")
    site.admin("PUT", f"{path}/members/{eve.uuid}", {})
    for room in (group, "to=@general", f"with={bob.login}"):
        ann.post(room, "before")
    import_users([ann], "--disable-missing", "--yes")
    assert bob.request("GET", f"/v1/messages?{group}").status == 401
    for room in (group, "to=@general"):
        ann.post(room, "meanwhile")
    done = herald_run(home, "user", "enable", bob.login, eve.login, HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.token)
    assert done.returncode == 0, done

    assert bob.history(group) == ["meanwhile", "before", "agenda"]
    assert eve.history(group) == bob.history("to=@general") == ["meanwhile", "before"]
    assert bob.history(f"with={ann.login}") == ["before"]
    assert bob.history("q=agenda") == ["agenda"] and eve.history("q=agenda") == []
    assert [user.conversation(group)["unread"] for user in (bob, eve)] == [3, 2]


def test_an_export_carries_room_options_and_moderators_but_no_messages(own_site, home, tmp_path):
    def run(site, *words):
        return herald_run(home, *words, HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.token)
    here, there, file = own_site(), own_site(), tmp_path / "all.jsonl"
    path, room = here.room(past="all", max_age="90d")
    here.ann.post(room, "confidential")
    here.admin("PATCH", path, {"history": False}, 200)
    for group in (path, f"/v1/groups/{GENERAL}"):
        here.admin("PUT", f"{group}/members/{here.ann.uuid}", {"moderator": True})
    assert run(here, "export", file, "--settings", "--with-secrets").returncode == 0
    assert not re.search("confidential|General|ffffffff", file.read_text())
    assert run(there, "import", file).returncode == 0
    here.ann.site = there
    moved = here.ann.conversation(room)
    assert [moved[field] for field in ("history", "past", "max_age", "moderator")] == [False, "all", "90d", True]
    there.admin("PATCH", f"/v1/groups/{moved['group']}", {"max_age": "1d"}, 200)
    assert "other room options" in run(there, "import", file).stderr
    assert run(there, "import", file, "--update").returncode == 0
    assert here.ann.conversation(room)["max_age"] == "90d"


@pytest.mark.long
@needs_etcd
def test_all_nodes_return_the_same_history_and_markers(own_site, start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    site = own_site(cluster.members[0])
    path, room = site.room(past="all")
    site.admin("PUT", f"{path}/members/{site.ann.uuid}", {"moderator": True})
    last = site.ann.post(room, "replicated")
    site.ann.post("to=@general", "everybody")
    assert site.bob.request("PUT", f"/v1/read?{room}", {"id": last}).status == 204
    expected = [site.bob.get(route) for route in ("/v1/messages", "/v1/read")]
    for node in cluster.members[1:]:
        site.http.close()
        site.http = Http(node)
        assert [site.bob.get(route, herald_consistency="linearizable") for route in ("/v1/messages", "/v1/read")] == expected
