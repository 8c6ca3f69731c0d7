"""The parts of an erasure that concern other users: their direct messages to the user, and rooms named after the user."""

import contextlib
import json
import sqlite3
from urllib.parse import quote

import pytest
from herald_harness import eventually
from herald_harness.chat_page import Team
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import REFUSED, herald_run, url
from herald_harness.files import Files, bytes_on_disk
from herald_harness.http import Http, encode_request
from herald_harness.leaver import LEAVER, SchoolWithLeaver
from herald_harness.replicas import await_equal_tables
from herald_harness.rooms import School
from herald_harness.user_rooms import UserRoom, ask_as

COUNTS = "2 direct messages from other users, with 1 file"


def send_diagnosis(school):
    """Sends the leaver a pinned message with a reaction and a file, and returns the file's ID."""
    files = Files(school.server, school["ann"])
    file = files.upload(b"asthma", "diagnosis.txt")
    message = files.attach(f"with={LEAVER}", file, activity={"type": "Note", "content": "your diagnosis"})
    for annotation in "pin", f"reactions/{quote('👍')}":
        school.send("ann", "PUT", f"/v1/activities/log.rooms/{message}/{annotation}")
    return file


def places_with_diagnosis(school):
    queries = f"with={school.uuid}", f"with={school.uuid}&pinned=true", "q=diagnosis"
    return sum("diagnosis" in str(school.send("ann", "GET", f"/v1/messages?{query}")) for query in queries)


def count_rows(server, source):
    with contextlib.closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
        return database.execute(f"SELECT count(*) FROM {source}").fetchone()[0]


def details(school, uuid):
    return school.ask("GET", f"/v1/identities/{uuid}/erasure?details=true")


def test_the_preview_counts_the_replies_that_leave_the_timeline(start, home):
    team = Team(start())
    question, other = team.post("bob", "7b", "a question")["id"], team.post("ann", "7b", "another question")["id"]
    team.post("ann", "7b", "hidden", "also hidden", thread=question)
    team.post("ann", "7b", "stays in the room", thread=question, in_room=True)
    team.post("bob", "7b", "erased", thread=question)
    team.post("mara", "7b", "in another thread", thread=other)
    assert details(team, team["bob"].uuid)["hidden_replies"] == 2
    said = herald_run(home, "user", "erase", "bob", "--yes", "--server", url(team.server), HERALD_TOKEN=team.token)
    assert "no longer appear in their rooms: 2" in said.stderr
    assert details(team, team["bob"].uuid)["hidden_replies"] == 0


def test_received_messages_are_erased_only_on_request_and_again_after_a_restore(start, home, tmp_path):
    school = SchoolWithLeaver(start(), home)
    file = send_diagnosis(school)
    school.run("backup", tmp_path / "backup")
    assert f"also to erase: {COUNTS}" in school.run("user", "erase", LEAVER, "--conversations", status=REFUSED).stderr
    kept = school.run("user", "erase", LEAVER, "--yes", "--json")
    assert f"to keep, unless you add --conversations: {COUNTS}" in kept.stderr and "received" not in kept.stdout
    assert f"to erase them, run: herald user erase {school.uuid} --conversations" in kept.stderr
    assert "conversations" not in school.server.wait_log(msg="account erased").fields

    assert "conversations=yes" in school.run("restore", tmp_path / "backup", "--data", tmp_path / "restored").stderr
    for server in school.server, start(data=tmp_path / "restored"):
        school.server = server
        assert places_with_diagnosis(school) == 3
        done = school.run("user", "erase", school.uuid, "--conversations", "--yes")
        assert COUNTS in done.stderr and "to erase them" not in done.stderr
        assert f"then run: herald user erase {school.uuid} --conversations" in done.stderr
        server.wait_log("conversations=yes", msg="account erased")
        assert places_with_diagnosis(school) == 0 and Files(server, school["ann"]).ids() == []
        assert school.uuid not in str(school.send("ann", "GET", "/v1/read"))
        others = str(school.send("ann", "GET", "/v1/messages"))
        assert "between two others" in others and "for the class" in others
        assert "no data of this user" in school.run("user", "export-data", school.uuid, tmp_path / "data", status=REFUSED).stderr
        eventually(lambda: bytes_on_disk(school.server, file) is None, "the file is unlinked")
        for source in "reactions", "annotations WHERE room < 0", "signatures WHERE room = -1":
            assert count_rows(server, source) == 0, source
        server.stop()
        assert b"diagnosis" not in (server.directory / "state.db").read_bytes()


def test_an_admin_learns_only_totals_and_a_refused_request_erases_nothing(start, home):
    school = SchoolWithLeaver(start(), home)
    send_diagnosis(school)
    path = f"/v1/identities/{school.uuid}/erasure"
    for login in "ann", LEAVER:
        assert ask_as(school, login, "GET", f"{path}?details=true").status == 403
        assert ask_as(school, login, "POST", f"{path}?conversations=true").status == 403
    assert ask_as(school, None, "POST", f"{path}?conversations=perhaps").status == 400
    plain = school.ask("GET", path)
    added = {"received_messages": 2, "received_files": 1, "hidden_replies": 0, "room_names": [], "room_names_omitted": 0}
    assert plain["account"] and not set(added) & set(plain)
    assert details(school, school.uuid) == plain | added
    assert school.ask("POST", f"{path}?conversations=false") == plain
    assert places_with_diagnosis(school) == 3


def test_the_command_lists_room_names_with_the_login_until_they_are_renamed_and_released(start, home):
    school = SchoolWithLeaver(start(), home)
    name = school.send("ann", "GET", f"/v1/rooms?members={school.uuid}+{school['bob'].uuid}")["free_name"]
    room = UserRoom.create(school, "ann", name, private=True)
    group = school.ask("POST", "/v1/groups", {"name": "ZQuorrs tutors"})["uuid"]
    school.change(LEAVER, login="renamed")

    def preview():
        return school.run("user", "erase", "renamed", status=REFUSED).stderr
    shown = preview()
    assert f"room name: {name}\n" in shown and "group name: ZQuorrs tutors\n" in shown and "chess" not in shown
    school.server.wait_log("event=rooms_viewed.* room=all")
    assert [one["uuid"] for one in details(school, school.uuid)["room_names"]] == [group, room.uuid]
    school.ask("PATCH", f"/v1/groups/{group}", {"name": "tutors"})
    assert room.change(None, name="care").status == 200
    assert f"reserved name: {name}\n" in preview()
    school.send(None, "DELETE", f"/v1/room-names/{name}")
    assert "room names" not in preview()

    for number in range(102):
        school.ask("POST", "/v1/rooms", {"name": f"renamed-{number}"})
    assert "renamed-99\nherald: - and 2 more\n" in preview()


def test_room_names_match_altered_logins_but_not_short_logins_inside_words(start):
    school = School(start(), {})
    matches = {"ann": "planning-ann-402917", "@home": "home-bob-402917", "Jürgen": "JÜRGENS", "kim.former2": "bob-kim-402917"}
    for name in "planning", "annual", "joann", *matches.values():
        school.ask("POST", "/v1/rooms", {"name": name})
    for login, name in matches.items():
        user = school.ask("POST", "/v1/identities", {"login": login})["uuid"]
        assert [one["name"] for one in details(school, user)["room_names"]] == [name]


@pytest.mark.long
def test_the_removal_of_100000_received_messages_continues_after_kill_9(start, home):
    school = SchoolWithLeaver(start(publish_limit=0), home)
    request = encode_request("POST", f"/v1/activities?with={LEAVER}", {"content": "diagnosis"}, user=school["ann"].user)
    senders = [start.keep(Http(school.server)) for _ in range(50)]
    for _ in range(100):
        for http in senders:
            http.send(20 * request)
        assert {http.answer().status for http in senders for _ in range(20)} == {202}
    file = send_diagnosis(school)
    erased = school.ask("POST", f"/v1/identities/{school.uuid}/erasure?conversations=true")
    school.server.kill()
    assert erased["received_messages"] == 100_002 and count_rows(school.server, "messages WHERE room = -1") > 0
    school.server = start.restart(school.server)
    assert Files(school.server, school["ann"]).download(file).status == 404 and places_with_diagnosis(school) == 0
    eventually(lambda: bytes_on_disk(school.server, file) is None, "the file of the last message is unlinked")
    assert count_rows(school.server, "messages WHERE room = -1") == count_rows(school.server, "signatures WHERE room = -1") == 0


@needs_etcd
@pytest.mark.long
def test_the_option_completes_an_earlier_erasure_on_every_node(start, tmp_path, home):
    cluster = Cluster.of_three(start, tmp_path)
    school = SchoolWithLeaver(cluster.members[1], home)
    file = send_diagnosis(school)
    school.run("user", "erase", LEAVER, "--yes")
    await_equal_tables(cluster)

    school.server = cluster.members[0]
    erased = json.loads(school.run("user", "erase", school.uuid, "--conversations", "--yes", "--json").stdout)
    assert (erased["account"], erased["received_messages"]) == (False, 2)
    await_equal_tables(cluster)
    for node in cluster.members:
        school.server = node
        assert places_with_diagnosis(school) == 0
        eventually(lambda: bytes_on_disk(school.server, file) is None, "the file is unlinked")
