"""Erasing a user, with `herald user erase` and over HTTP."""

import contextlib
import json
import uuid

import pytest
from herald_harness import control, eventually, new_name
from herald_harness.accounts import browser, make, make_admin
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import REFUSED, Command, url
from herald_harness.directory import BASE, Directory, Ldap
from herald_harness.files import bytes_on_disk
from herald_harness.http import Http, basic, encode_request
from herald_harness.leaver import LEAVER, MARK, SchoolWithLeaver
from herald_harness.replicas import await_equal_digests, await_equal_tables, reports
from herald_harness.rooms import School
from herald_harness.sse import Reader
from herald_harness.user_rooms import ask_as


def changes_until(follower, key):
    events = (event["data"] for event in iter(follower.event, None) if "data" in event)
    found = [next(events)]
    while found[-1].get("key") != key:
        found.append(next(events))
    return found


def follow(start, school, since=None, server=None):
    follower = start.keep(Http(server or school.server))
    assert follower.follow(since, Authorization=f"Bearer {school.token}").status == 200
    return follower


def replayed(school, query, place="", server=None):
    """Returns the events that a new subscriber gets before a new message."""
    end, events = new_name(), []
    with contextlib.closing(Reader(server or school.server, query, Authorization=basic(school["ann"].user))) as reader:
        reader.begun()
        school.say("ann", place, end)
        while end not in str(event := reader.event()):
            assert event
            events.append(event)
    return events


def everything_shown(start, school, server):
    """Returns what each route that could name the leaver shows, in lower case."""
    key = new_name()
    school.set(key, "")
    school.send(None, "GET", "/v1/settings", server=server, Herald_Clock=school.clock)
    shown = {"feed": changes_until(follow(start, school, 0, server), key),
             "public": replayed(school, "?last=1000", server=server),
             "rooms": replayed(school, "?to=7b&since=start", "to=7b", server),
             "retry": school.send(None, "POST", "/v1/identities", school.creation, Idempotency_Key="the-leaver", server=server)}
    for login, path in [
            (None, "/v1/identities?begins=zelda"), (None, f"/v1/identities/{school.uuid}/erasure"),
            (None, f"/v1/groups/{school.groups['7b']}/members"), (None, f"{school.room.path}/members"), ("ann", "/v1/read"),
            *(("ann", f"/v1/messages?{query}") for query in ("to=7b", "to=@general", school.room.to, f"with={school.uuid}"))]:
        shown[path] = school.send(login, "GET", path, server=server)
    return {route: json.dumps(value).lower() for route, value in shown.items()}


def routes_with_mark(shown):
    return {route for route, text in shown.items() if MARK in text}


def test_an_erasure_leaves_no_name_or_text_and_keeps_the_events(start, home):
    school = SchoolWithLeaver(start(), home)
    school.import_users("login,name\n" + "".join(f"u{n},User {n}\n" for n in range(512)))  # The name index now has the leaver.
    school.server.stop()
    school.server = server = start.restart(school.server)
    school.say(LEAVER, "", "quorr after a restart")
    preview = school.run("user", "erase", LEAVER, status=REFUSED).stderr
    assert f"user {LEAVER} (Zelda Quorrimund-Lee), UUID {school.uuid}" in preview and "add --yes" in preview
    assert "5 room or direct messages, 2 public messages, 1 reaction and 2 files" in preview
    before = everything_shown(start, school, server)
    assert routes_with_mark(before) == set(before)
    follower = follow(start, school)
    reader, own = (start.keep(Reader(server, "?rooms=all", Authorization=basic(school[login].user))).begun()
                   for login in ("ann", LEAVER))

    done = school.run("user", "erase", LEAVER, "--yes")
    assert done.stdout == f"erased the account and the data of {school.uuid}\n"
    assert f"herald user erase {school.uuid}" in done.stderr
    assert all(word in done.stderr for word in ("backups", "logs", "quotations", "merge", "federated", "webhook", "Linux hosts"))
    events = []
    while events.count("gone") < 2 or "missed" not in events:
        events.append(reader.event()[0])
    list(iter(own.event, None))
    school.set("after", "")
    assert [event["kind"] for event in changes_until(follower, "after")] == ["modify", "delete", "setting_put"]
    after = everything_shown(start, school, server)
    assert routes_with_mark(after) == set()
    for old, new in zip(json.loads(before["feed"]), json.loads(after["feed"])):
        assert new == {field: "" if MARK in str(value) else value for field, value in old.items()}
    assert "in public" in after["public"] and "a direct reply" in after[f"/v1/messages?with={school.uuid}"]
    assert "for the class" in after["/v1/messages?to=7b"] and "reactions" not in after["/v1/messages?to=7b"]
    assert server.wait_log(msg="account erased").fields["uuid"] == school.uuid
    eventually(lambda: not list((server.directory / "files").glob("*-*-*")), "the files and the avatar are unlinked")
    assert json.loads(school.run("user", "erase", school.uuid.upper(), "--yes", "--json").stdout)["messages"] == 0
    server.stop()
    for name in "state.db", "reel":
        assert MARK.encode() not in (server.directory / name).read_bytes().lower(), name


def test_erasing_one_owner_of_a_login_spares_the_others(start, home):
    school = SchoolWithLeaver(start(), home)
    school.change(LEAVER, login=f"{LEAVER}.former1")
    school.people |= School(school.server, {}, LEAVER).people
    school.say(LEAVER, "", "from the successor")
    refusal = school.run("user", "erase", LEAVER, "--yes", status=REFUSED).stderr
    assert f"is now {LEAVER}.former1" in refusal and f"herald user erase {school[LEAVER].uuid} --yes" in refusal
    Directory(school.server).add_app("wiki", everyone=True)
    assert "earlier user's: 1" in school.run("user", "erase", school[LEAVER].uuid, "--yes").stderr
    public = str(replayed(school, "?last=100"))
    assert "quorr wrote" in public and "from the successor" not in public
    assert "reserved" in ask_as(school, None, "POST", "/v1/identities", {"login": LEAVER}).json["detail"]

    school.run("user", "delete", f"{LEAVER}.former1")
    school.run("app", "release", f"{LEAVER}.former1", "--data", school.server.directory)
    assert "give its UUID" in school.run("user", "erase", f"{LEAVER}.former1", "--yes", status=REFUSED).stderr
    assert f"deleted user {LEAVER}.former1 (Zelda" in school.run("user", "erase", school.uuid, "--yes").stderr
    assert routes_with_mark(everything_shown(start, school, school.server)) == set()


def test_only_a_recently_signed_in_admin_erases_and_never_an_admin(shared):
    with Http(shared) as http:
        (target, user), (chief, credentials), (other, _) = make(http), make_admin(http, shared), make_admin(http, shared)
        scoped = control(shared, command="scoped_token_add", label="nightly", scopes=["backup"])["token"]

        def statuses(account, **who):
            return [http.request(method, f"/v1/identities/{account['uuid']}/erasure", **who).status for method in ("GET", "POST")]
        assert statuses(target) == [401, 401]
        assert statuses(target, user=user) == statuses(target, token=scoped) == [403, 403]
        assert statuses(chief, user=credentials) == statuses(other, user=credentials) == [403, 403]
        for unknown in uuid.uuid4(), uuid.UUID(int=0):
            assert statuses({"uuid": unknown}, user=credentials) == [404, 404]
        assert statuses(target, headers=browser(http, shared, credentials, 11)) == [200, 401]
        for account in target, other:
            assert "disabled" not in http.get(f"/v1/identities/{account['uuid']}", user=credentials).json
        assert statuses(target, headers=browser(http, shared, credentials, 1)) == [200, 200]
        assert http.get(f"/v1/identities/{target['uuid']}", user=credentials).status == 404


@pytest.mark.open
@pytest.mark.long
def test_a_federated_namesake_keeps_public_messages_and_the_other_server_deletes_ours(start, home):
    school, other = SchoolWithLeaver(start(), home), School(start(), {}, LEAVER, "ann")
    # The two halves of this UUID cancel out in the ring buffer's short form, as if the message had no known author.
    twin = school.ask("POST", "/v1/identities", {"login": "twin", "uuid": "91111111-1111-4111-9111-111111114111"})
    other.server.stop()
    other.server = start(data=other.server.directory, connect=[school.server.address], secret=school.server.secret)
    here, there = (start.keep(Reader(server)).begun() for server in (school.server, other.server))
    other.server.wait_log(msg="link up")
    assert ask_as(other, LEAVER, "POST", "/v1/activities", {"content": "from the namesake"}).status == 202
    assert "from the namesake" in str(here.event())
    name = school.say(LEAVER, "", "quorr for both servers")["name"]
    assert school.ask("POST", f"/v1/identities/{twin['uuid']}/erasure")["public_messages"] == 0
    erased = school.ask("POST", f"/v1/identities/{school.uuid}/erasure")
    assert (erased["public_messages"], erased["public_messages_left"]) == (2, 1)
    list(iter(there.event, ("gone", name)))
    assert "from the namesake" in str(replayed(school, "?last=100"))


@pytest.mark.open
@pytest.mark.long
def test_an_erasure_that_kill_9_interrupts_has_disabled_the_user_and_can_be_repeated(start, home):
    school = SchoolWithLeaver(start(publish_limit=0), home)
    with Http(school.server) as http:
        for place, rounds in ("", 1000), ("to=7b", 30):
            for _ in range(rounds):
                http.send(100 * encode_request("POST", f"/v1/activities?{place}", {"content": MARK}, user=school[LEAVER].user))
                assert {http.answer().status for _ in range(100)} == {202}
    reader = start.keep(Reader(school.server)).begun()
    command = start.keep(Command(home, "user", "erase", LEAVER, "--yes", "--timeout", "5s",
                                 HERALD_SERVERS=url(school.server), HERALD_TOKEN=school.token))
    assert reader.event()[0] == "gone"
    school.server.kill()
    command.wait_err(f"to finish it, run: herald user erase {school.uuid}")
    assert command.wait_exit() != 0
    school.server = start.restart(school.server)
    assert school.ask("GET", f"/v1/identities/{school.uuid}")["disabled"]
    erased = json.loads(school.run("user", "erase", school.uuid, "--yes", "--json").stdout)
    assert 0 < erased["public_messages"] <= 100_000 and erased["messages"] == 3005
    assert MARK not in str(school.send("ann", "GET", "/v1/messages?to=7b"))
    assert school.ask("GET", f"/v1/identities/{school.uuid}/erasure")["public_messages"] == 0


@needs_etcd
@pytest.mark.long
def test_three_nodes_show_nothing_after_an_erasure(start, tmp_path, home):
    cluster = Cluster.of_three(lambda **options: start(ldap="127.0.0.1:0", ldap_base=BASE, **options), tmp_path)
    school = SchoolWithLeaver(cluster.members[1], home)
    school.run("user", "export-data", LEAVER, tmp_path / "export")
    assert "quorr wrote to=7b" in (tmp_path / "export/messages.txt").read_text()
    school.server = cluster.members[0]
    application = Directory(school.server).add_app("wiki", everyone=True)

    def shown_by(node):
        shown = everything_shown(start, school, node)
        ldap = start.keep(Ldap(node))
        assert ldap.bind(*application) == 0
        return shown | {"ldap": str(ldap.search().entries).lower()}
    for node in cluster.members:
        school.say(LEAVER, "", f"quorr at {node.address}", server=node)
        shown = shown_by(node)
        assert routes_with_mark(shown) == set(shown)
    follower = follow(start, school, server=cluster.members[1])
    cluster.kill(2)

    school.run("user", "erase", LEAVER, "--yes")
    school.set("after", "")
    assert [event["kind"] for event in changes_until(follower, "after")][-2:] == ["delete", "setting_put"]
    written = max(report["applied"] for report in reports(school.server))
    cluster.back(2)
    cluster.await_ready()
    replayed(school, "", server=cluster.members[2])  # The deletion notices precede this message on the link.
    for node in cluster.members:
        assert routes_with_mark(shown_by(node)) == set()
        eventually(lambda node=node: bytes_on_disk(node, school.attached) is None, "the file is unlinked")
    await_equal_tables(cluster)
    await_equal_digests(cluster, written)
