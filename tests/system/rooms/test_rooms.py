"""Rooms at one server, and beside servers that are no members of its cluster: client-protocol.md, Rooms.

That somebody has not heard a word is seen by a later one, which comes behind it: `bell` is a group that everybody is in."""

import json
import subprocess

import pytest
from herald_harness import Http
from herald_harness.http import basic
from herald_harness.peer import PATIENT
from herald_harness.places import WallClock
from herald_harness.rooms import ANONYMOUS, Person, Pupil, Redirected, School
from herald_harness.server import binary
from herald_harness.sse import Reader
from herald_harness.websocket import TEXT, WebSocket

CURSORS = b"\t\t\t\n"


def open_school(server):
    return School(server, {"7b": ["x", "y"], "bell": ["x", "y", "z"]})


def nothing_came(ringer, *pupils):
    ringer.says("bell", "bell")
    for pupil in (ringer, *pupils):
        pupil.hears("bell", "bell")


def flood(pupil, to, count=200):
    """More than the smallest history holds."""
    for number in range(count):
        pupil.says(number, to, fill="f" * 1000)
        pupil.hears(number, to)


@pytest.fixture
def school(start):
    return open_school(start())


def come(school, *logins):
    return [Pupil(school.server, school[login]) for login in logins]


# --- who hears ------------------------------------------------------------------------------------------------------

@pytest.mark.open
def test_members_hear_it_and_nobody_else_learns_anything(school):
    server = school.server
    setup = server.log_text()  # The audit log names the groups that the admin has created.
    x, y, z = come(school, "x", "y", "z")
    plain, older, stranger = server.anonymous(), Pupil(server, school["x"], tabs=CURSORS), Pupil(server, ANONYMOUS)
    first = y.tells(0)
    before = [pupil.hears(0)["cursor"] for pupil in (x, z, older, stranger)][2:]
    plain.hear(n=0)
    y.says(1, "7B", authenticated_user="x")
    for pupil in (x, y):
        word = pupil.hears(1, "7b")
        assert word["activity"] == {"n": 1, "authenticated_user": "y"} and word["name"] == ["log.rooms", word["id"]]
    nothing_came(y, x, z)
    assert y.tells(2)["name"][1] == first["name"][1] + 1, "no gap in what is public"
    plain.hear(n=2)
    assert "." not in older.hears(2)["cursor"] and "roll" not in older.place
    assert stranger.hears(2)["cursor"].partition(".")[2] == before[1].partition(".")[2]
    with Http(server) as http:
        metrics = http.get("/metrics", check=False).body.decode()
    assert "herald_stream_activities_total 2\n" in metrics
    assert not any(secret in metrics + server.log_text().removeprefix(setup) for secret in ("bell", *school.groups.values()))


def test_the_to_of_an_activity_decides_nothing(school):
    y, z = come(school, "y", "z")
    y.send(y.line(1) | {"activity": {"n": 1, "to": "7b"}})
    z.hears(1)
    y.hears(1)
    y.send(y.line(2, "7b") | {"activity": {"n": 2, "to": ["https://www.w3.org/ns/activitystreams#Public", "bell"]}})
    y.hears(2, "7b")
    nothing_came(y, z)


def test_who_comes_and_goes_hears_from_then_on_and_until_then(school):
    x, y, z = come(school, "x", "y", "z")
    away = z.cursor
    y.tells(1, "7b")
    x.hears(1, "7b")
    school.put("z", "7b")
    school.take_out("x", "7b")
    y.tells(2, "7b")
    z.hears(2, "7b")
    nothing_came(y, x, z)
    for since in (away, "5m"):
        Pupil(school.server, school["z"], since).hears(2, "7b")


def test_a_reenabled_user_resumes_with_the_messages_that_were_sent_meanwhile(school):
    x, y = come(school, "x", "y")
    school.change("x", disabled=True)
    y.tells(1, "7b")
    x.expect_refusal("AUTHENTICATION_FAIL")
    school.change("x", disabled=False)
    y.tells(2, "7b")
    x = Pupil(school.server, school["x"], x.cursor)
    x.hears(1, "7b")
    x.hears(2, "7b")
    y.tells(3, "7b")
    x.hears(3, "7b")


def test_who_has_a_new_password_goes_on_where_the_old_one_ended(school):
    x, y = come(school, "x", "y")
    x.tells(1, "7b")
    school["x"].secret = "another one"
    school.change("x", password="another one")
    y.hears(1, "7b")
    y.tells(2, "7b")
    x.expect_refusal("AUTHENTICATION_FAIL")
    Pupil(school.server, school["x"], x.cursor).hears(2, "7b")


def test_a_group_that_is_renamed_or_deleted(school):
    x, y = come(school, "x", "y")
    school.change_group("7b", name="8b")
    y.says(1, "7b")
    y.is_refused("group_absent")
    y.says(2, school.groups["7b"])
    y.hears(2, "8b")
    x.hears(2, "8b")
    school.ask("DELETE", f"/v1/groups/{school.groups['7b']}")
    school.add_group("8b", "x", "z")
    y.says(3, "8b")
    y.is_refused("group_absent")
    Pupil(school.server, school["z"], "5m").tells(4, "8b")
    x.hears(4, "8b")


def test_a_second_login_has_the_rooms_of_the_second(school):
    x, y = come(school, "x", "y")
    x.log_in(school["z"])
    y.tells(1, "7b")
    nothing_came(y, x)


def test_a_word_comes_behind_what_was_public_before_it(school):
    x, y = come(school, "x", "y")
    y.send(*(y.line(number, "7b" if number % 2 else None) for number in range(400)))
    heard = [x.receive()["activity"]["n"] for _ in range(400)]
    assert [n for n in heard if n % 2] == list(range(1, 400, 2)) and [n for n in heard if n % 2 == 0] == list(range(0, 400, 2))
    assert all(heard.index(n - 1) < heard.index(n) for n in range(1, 400, 2))


@pytest.mark.long
def test_who_reads_slowly_hears_it_all_and_holds_up_nobody(school):
    x, y = come(school, "x", "y")
    for number in range(300):
        y.says(number, None if number % 50 == 0 else "7b", fill="f" * (200000 if number % 7 == 0 else 10000))
        y.hears(number, None if number % 50 == 0 else "7b")
    heard = [x.receive() for _ in range(300)]
    words = [one for one in heard if one["command"] == "ROOM_BROADCAST"]
    assert [one["activity"]["n"] for one in words] == [n for n in range(300) if n % 50]
    for at in (10, 150, 290):  # each cursor is that of its place
        again = Pupil(school.server, school["x"], heard[at]["cursor"])
        assert {again.receive()["activity"]["n"] for _ in heard[at + 1:]} == {one["activity"]["n"] for one in heard[at + 1:]}
        again.close()
    nothing_came(y, x)


# --- going on -------------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("end", ["kill", "stop"])
def test_what_was_said_outlives_the_process(start, school, end):
    x, y = come(school, "x", "y")
    x.tells(1, "7b")
    y.hears(1, "7b")
    y.tells(2, "7b")
    getattr(school.server, end)()
    server = start.restart(school.server)
    back = Pupil(server, school["x"], x.cursor)
    assert back.place["roll"] == x.place["roll"]
    back.hears(2, "7b")
    back.tells(3, "7b")
    Pupil(server, school["y"], y.cursor).hears(3, "7b")


def test_evicted_messages_are_reported_once_and_only_to_members(start):
    server = start()
    school = School(server, {"7b": ["x", "y"], "8a": ["z"]})
    school.set("herald.history.size", "100KiB")
    x, y, z = come(school, "x", "y", "z")
    x.close()
    z.close()
    flood(y, "7b")
    x = Pupil(server, school["x"], x.cursor)
    assert set(x.next("HERALD", missed="rooms")) == {"command", "missed", "cursor"}
    first = x.next("ROOM_BROADCAST")["activity"]["n"]
    for number in range(first + 1, 200):
        x.hears(number, "7b")
    z = Pupil(server, school["z"], z.cursor)
    z.tells("public")
    x.hears("public")
    z.tells("caught up", "8a")  # Only a stored message shows that z has finished resuming before it joins 7b.
    school.put("z", "7b")
    z.tells("new", "7b")
    Pupil(server, school["x"], x.cursor).hears("new", "7b")  # it is told once


def test_the_half_for_rooms_outlives_a_time_without_them(school):
    x, y = come(school, "x", "y")
    x.close()
    y.tells(1, "7b")
    y.tells(2)
    without = Pupil(school.server, school["x"], x.cursor, CURSORS)
    without.hears(2)
    Pupil(school.server, school["x"], without.cursor).hears(1, "7b")


def test_who_has_never_asked_for_rooms_has_a_place_in_them_at_once(school):
    y, = come(school, "y")
    y.tells(1, "7b")
    x = Pupil(school.server, school["x"], Pupil(school.server, school["x"], tabs=CURSORS).cursor)
    x.close()
    y.tells(2, "7b")
    Pupil(school.server, school["x"], x.cursor).hears(2, "7b")


@pytest.mark.parametrize("half", ["x", "AQ.1", "AZsB.1-", "AZsB.zz-1"])
def test_a_half_that_nobody_can_read_begins_now_and_says_so(school, half):
    y, = come(school, "y")
    y.tells(1, "7b")
    x = Pupil(school.server, school["x"], y.cursor.partition(".")[0] + "." + half)
    x.misses()
    x.tells(2, "7b")


def test_a_cursor_that_is_ahead_of_the_server_skips_the_messages_that_it_covers(start, tmp_path):
    clock = WallClock(tmp_path)
    school = School(start(env=clock.env), {"7b": ["x", "y"]})
    y, = come(school, "y")
    first = y.tells(1, "7b")["id"]
    clock.jump(10**6)  # The cursor is ahead of the last ID but not of the clock, as on a node that lags.
    x = Pupil(school.server, school["x"], f"{y.cursor.rpartition('-')[0]}-{first + 10**12:x}")
    clock.jump(0)
    y.tells(2, "7b")
    y.tells(3)
    assert x.hears(3)["cursor"].endswith(f"-{first + 10**12:x}")


def test_a_restored_roll_has_none_of_the_words(start, school, tmp_path):
    """x is put out, something is said, and the roll becomes as it was before."""
    server = school.server
    x, y = come(school, "x", "y")
    with Http(server) as http:
        (tmp_path / "saved").write_bytes(http.get("/v1/backup", token=school.token, check=False).body)
    school.take_out("x", "7b")
    y.says(1, "7b", text="now that x is gone")
    y.hears(1, "7b")
    server.stop()
    for file in server.directory.glob("state.db*"):
        file.unlink()
    done = subprocess.run([binary().parent / "herald", "restore", tmp_path / "saved", "--data", server.directory],
                          capture_output=True, text=True, check=False)
    assert done.returncode == 0, done.stderr
    server = start.restart(server)
    Pupil(server, school["x"], "5m").tells(2, "7b")
    x = Pupil(server, school["x"], x.cursor)
    x.misses()
    x.hears(2, "7b")
    x.tells(3, "7b")


def test_a_crash_that_damages_the_public_ring_buffer_keeps_the_rooms(start, school):
    x, y = come(school, "x", "y")
    x.close()
    y.says(1, text="the question")
    y.hears(1)
    y.tells(2, "7b")
    school.server.kill()
    with open(school.server.directory / "reel", "r+b") as file:
        file.seek(file.read().index(b"the question"))
        file.write(b"\0")
    x = Pupil(start.restart(school.server), school["x"], x.cursor)
    while (line := x.receive())["command"] == "HERALD":
        assert line["missed"] != "rooms"
    assert line["activity"]["n"] == 2
    x.tells(3, "7b")


# --- who may speak --------------------------------------------------------------------------------------------------

@pytest.mark.open
def test_who_is_no_member_is_told_the_same_as_of_no_group_and_stays(school):
    y, z = come(school, "y", "z")
    z.tells(0)
    y.hears(0)
    z.send(z.line(1, "7b"), z.line(2, school.groups["7b"]), z.line(3, "nowhere"), z.line(4, ""), z.line(5, "x" * 5000))
    assert len({z.is_refused("group_absent", number)["refused"] for number in range(2, 7)}) == 1
    y.send(y.line(6, "7b") | {"username": "anonymous"})
    y.is_refused("group_absent", 1)
    stranger = Pupil(school.server, ANONYMOUS)
    stranger.says(7, "7b")
    stranger.is_refused("group_absent", 1)
    nothing_came(z, y)


def test_who_is_muted_or_no_speaker_hears_on(school):
    x, y = come(school, "x", "y")
    school.put("x", "7b", muted=True)
    x.says(1, "7b")
    x.is_refused("not_a_speaker", 1)
    y.tells(2, "7b")
    x.hears(2, "7b")
    school.put("x", "7b")
    school.add_group("teachers", "x", "z")
    school.change_group("7b", speakers=school.groups["teachers"])
    y.says(3, "7b")
    y.is_refused("not_a_speaker", 2)
    z, = come(school, "z")
    z.says(4, "7b")
    z.is_refused("group_absent")
    x.tells(5, "7b")
    y.hears(5, "7b")
    school.ask("DELETE", f"/v1/groups/{school.groups['teachers']}")
    x.says(6, "7b")
    x.is_refused("not_a_speaker")


@pytest.mark.open
def test_an_option_says_who_speaks_to_everybody(start):
    server = start(speakers="Teachers")
    school = School(server, {"teachers": ["y"], "7b": ["x", "y"]})
    x, y = come(school, "x", "y")
    x.says(1)
    x.is_refused("not_a_speaker", 1)
    y.send(y.line(2) | {"username": "anonymous"})
    y.is_refused("not_a_speaker", 1)
    for older in (Pupil(server, school["x"], tabs=CURSORS), Pupil(server, ANONYMOUS, tabs=CURSORS)):
        older.says(3)
        assert "may not speak" in older.expect_refusal("AUTHENTICATION_FAIL")["info"]
    with Http(server) as http:
        assert http.post("/v1/activities", {"n": 4}, user=school["x"].user).code == "not_a_speaker"
        assert http.post("/v1/activities", {"n": 5}, user=school["y"].user).status == 202
    x.hears(5)
    x.tells(6, "7b")
    y.hears(5)
    y.hears(6, "7b")
    school.put("y", "teachers", muted=True)
    y.says(7)
    y.is_refused("not_a_speaker")


def test_who_has_not_asked_for_rooms_says_nothing_there(school):
    x = Pupil(school.server, school["x"], tabs=CURSORS)
    x.says(1, "7b")
    assert "subscribes to rooms" in x.expect_refusal("INVALID_MESSAGE")["info"]
    client = school.server.client()
    client.send(x.line(2, "7b"))
    client.expect_refusal("AUTHENTICATION_FAIL")


def test_a_word_is_taken_back_where_it_went(start, school):
    x, y, z = come(school, "x", "y", "z")
    y.says(1, "7b", text="a slip of the tongue")
    name = y.hears(1, "7b")["name"]
    x.hears(1, "7b")
    school.put("z", "7b")
    x.send({"command": "ACTIVITY_DELETE", "name": name})
    x.expect("ACTIVITY_DELETE")
    y.send({"command": "ACTIVITY_DELETE", "name": name})
    for pupil in (x, y):
        pupil.next("HERALD", gone=name)
    nothing_came(y, x, z)
    second = x.tells(2, "7b")["name"]
    school.ask("DELETE", f"/v1/activities/{second[0]}/{second[1]}")
    x.next("HERALD", gone=second)
    school.server.kill()
    back = Pupil(start.restart(school.server), school["x"], "5m")
    back.next("HERALD", gone=name)
    back.hears("bell", "bell")


# --- over HTTP ------------------------------------------------------------------------------------------------------

def test_rooms_as_server_sent_events(start):
    server = start()
    school = open_school(server)
    school.set("herald.history.size", "100KiB")
    x, z = school["x"], school["z"]
    readers = [Reader(server, query, Authorization=basic(who.user)).begun()
               for query, who in (("?rooms=true", x), ("?rooms=true", z), ("", x))]
    with Http(server) as http:
        for to, status in (("7b", 404), ("nowhere", 404), ("", 404), ("bell", 202)):
            answer = http.post(f"/v1/activities?to={to}", {"n": to}, user=z.user)
            assert answer.status == status and (status == 202 or answer.code == "group_absent")
        assert [reader.event()[0] for reader in readers[:2]] == ["room", "room"]
        for number in (1, 2):
            assert http.post("/v1/activities?to=7b", {"n": number}, user=x.user).status == 202
            what, data = readers[0].event()
            assert (what, data["to"], data["group"], data["activity"]["n"]) == ("room", "7b", school.groups["7b"], number)
        assert http.post("/v1/activities", {"n": 3}, user=x.user).status == 202
        assert http.get("/v1/activities?rooms=yes", user=x.user).code == "parameter_invalid"
    assert [reader.numbers(1) for reader in readers] == [[3]] * 3
    last = Reader(server, "?rooms=true&last=2", Authorization=basic(x.user))
    assert [last.event()[1]["activity"]["n"] for _ in range(3)] == [3, 1, 2]
    for reader in (*readers, last):
        reader.close()
    flood(Pupil(server, school["y"]), "7b")
    again = Reader(server, "?rooms=true", last.place, Authorization=basic(x.user))
    assert again.event() == ("missed", "rooms")
    again.close()


def test_rooms_over_a_websocket(school):
    y, = come(school, "y")
    socket = WebSocket(school.server, "?rooms=true", Authorization=basic(school["x"].user))
    assert socket.line()["roll"] == y.place["roll"]
    for to in ("nowhere", "7b"):
        socket.send(TEXT, json.dumps({"command": "ROOM_MESSAGE", "username": "x", "to": to, "activity": {"n": 1}}).encode())
    refused = socket.line()
    assert (refused["code"], refused["number"]) == ("group_absent", 1)
    assert socket.line()["to"] == "7b"
    y.hears(1, "7b")
    without = WebSocket(school.server, Authorization=basic(school["x"].user)).begun()
    without.send(TEXT, json.dumps({"command": "ROOM_MESSAGE", "username": "x", "to": "7b", "activity": {"n": 2}}).encode())
    assert without.line()["command"] == "INVALID_MESSAGE"
    nothing_came(y)


@pytest.mark.long
def test_words_for_who_does_not_read_over_http_do_not_pile_up(start):
    server = start(http_idle_timeout="1h")
    school = open_school(server)
    school.change_group("7b", history=False)
    reader = Reader(server, "?rooms=true", Authorization=basic(school["x"].user)).begun()
    y, = come(school, "y")
    for number in range(1500):
        y.says(number, "7b", fill="f" * 60000)
        y.hears(number, "7b")
    assert "missed" in (event[0] for event in iter(reader.event, None)), "90 MB were not kept for it"
    reader.close()


@pytest.mark.long
def test_a_server_that_has_not_heard_of_the_latest_run_says_no_old_one_again(start, school):
    """A cursor names four earlier runs. The server as it was before the last of them has four, too: an older one."""
    server = school.server
    for number in range(5):
        Pupil(server, school["y"]).tells(number, "7b")
        server.stop()
        if number == 3:
            behind = {path: path.read_bytes() for path in server.directory.iterdir() if path.is_file()}
        server = start.restart(server)
    cursor = Pupil(server, school["y"]).cursor
    server.stop()
    for path, content in behind.items():
        path.write_bytes(content)
    y = Pupil(start.restart(server), school["y"], cursor)
    y.tells("public")
    y.tells("what is said in rooms would have come behind that")


# --- other servers --------------------------------------------------------------------------------------------------

@pytest.mark.parametrize("herald", [None, True, {"version": 1, "id": "east", "resume": 1}], ids=["plain", "older", "resumes"])
def test_other_servers_hear_nothing_and_say_nothing_in_rooms(start, dial, herald):
    school = open_school(start(**PATIENT))
    y, = come(school, "y")
    lines = [{"command": "ROOM_BROADCAST", "to": school.groups["7b"], "clock": 1, "origin": "east", "sequence": 1,
              "activity": {"n": "forged"}},
             {"command": "HERALD", "rooms": ".1", "heard": []}]
    for number, line in enumerate(lines):
        peer = dial(school.server, herald=herald)
        greeting = peer.expect("HERALD") if herald else {}
        if "resume" in greeting:
            assert "rooms" not in peer.expect("HERALD")
            peer.send({"command": "HERALD", "heard": [[greeting["id"]]]})  # what it says from now on
        y.tells("private", "7b")
        y.tells(number)
        peer.hear(n=number)
        peer.send(line)
        peer.expect("INVALID_MESSAGE")
    nothing_came(y)


@pytest.mark.open
def test_who_has_asked_for_rooms_is_sent_to_no_server_that_has_other_ones(start):
    first = start(announce_interval="5s")
    second = start(parent=first, announce_interval="5s")
    first.wait_log(msg="server discovered")
    name, secret = first.register()
    account = Person(name, secret, "")
    pupils = [Pupil(first, account) for _ in range(5)]
    with pytest.raises(Redirected):
        Pupil(first, account, tabs=CURSORS)
    assert Pupil.staying(second, account).place["roll"] != pupils[0].place["roll"]
    first.stop()
    assert all(not any(b"REDIRECT" in line for line in pupil.read_to_close()) for pupil in pupils)
