"""Rooms as their users meet them: `herald post`, `follow` and `chat` with --to, `herald group`, and libherald."""

import json
import signal

import pytest
from herald_harness import Fake, eventually, reserve_port
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, Command, herald_run, url
from herald_harness.room_commands import School, both_transports, said

pytestmark = pytest.mark.open


@pytest.fixture
def school(start, home):
    return School(start, home)


# --- post and follow --------------------------------------------------------------------------------------------


def test_a_room_is_heard_by_who_follows_it_and_by_nobody_else(school, tmp_path):
    room, public = school.follow("tina", "--to", "7B", "-n", 3, "--timeout", "1m"), school.follow("tina", "-n", 2)
    other = school.follow("otto", "--to", "8a", "-n", 2)
    (tmp_path / "one.json").write_text('{"type":"Note","content":"a file"}')
    school.post("tina", "to all")
    school.post("tina", "--to", "8a", "page 30")
    school.post("tina", "--to", "7b", "page 12")
    school.post("carla", "--to", "7b", "-", input="a line\n")
    school.post("carla", "--to", "7b", "--file", tmp_path / "one.json")
    school.post("tina", "--to", json.loads(school.group("list", "--json").splitlines()[1])["uuid"], "the end")
    school.post("tina", "the end")
    assert said(room) == ["tina: page 12", "carla: a line", "carla: a file"]
    assert said(other) == ["tina: page 30", "tina: the end"]
    assert said(public) == ["tina: to all", "tina: the end"]
    assert room.err == [f"herald: logged in as tina at {school.server.address}, for the room 7B"]


def test_a_member_of_a_new_group_receives_a_post_to_its_room(school):
    assert all(school.server.registers(name, school.secret) for name in ("alice", "bob"))
    school.group("add", "7b", "alice", "bob")
    follower = school.follow("bob", "--to", "7b", "-n", 1)
    school.post("alice", "--to", "7b", "page", "12")
    assert said(follower) == ["alice: page 12"]


def test_a_room_is_followed_from_a_time_and_from_where_it_was_left(school, tmp_path):
    school.post("tina", "--to", "7b", "-", input="one\ntwo\n")
    words = ("--to", "7b", "--since", "5m", "--cursor-file", tmp_path / "place", "-n")
    assert said(school.follow("carla", *words, 1)) == ["tina: one"]
    school.post("tina", "--to", "7b", "three")
    assert said(school.follow("carla", *words, 2)) == ["tina: two", "tina: three"]


def test_a_place_that_is_of_no_use_is_told_once(school):
    follower = school.follow("carla", "--to", "7b", "--since", "AQxxxxxxxxxx", "-n", 1)
    follower.wait_err("may have been missed")
    school.post("tina", "--to", "7b", "page 12")
    assert said(follower) == ["tina: page 12"] and len(follower.err) == 2


def test_a_name_that_is_none_of_ones_rooms_is_told(school):
    for name in ("7c", "8a"):
        words = school.post("carla", "--to", name, "hello", status=REFUSED)
        assert f"not posted to {name}: " in words and "herald group list" in words
    words = school.post("carla", "--to", "7c", "-", input="one\n\nthree\n", status=REFUSED)
    assert "line 1 was not" in words and "line 3 was not" in words and "nothing was posted" in words
    assert words.count("herald group list") == 1
    follower = school.follow("carla", "--to", "8a", "--timeout", "1m")
    follower.wait_err("you are not a member of a group with that name")
    school.group("add", "8a", "carla")
    school.post("tina", "--to", "8a", "welcome")
    follower.wait_out("tina: welcome")
    follower.signal(signal.SIGINT)
    follower.expect_exit(DONE)


def test_a_room_that_is_renamed_is_followed_on(school):
    follower = school.follow("tina", "--to", "7b", "-n", 1, "--timeout", "1m")
    school.group("rename", "7b", "8b")
    school.group("rename", "8a", "9a")
    school.post("otto", "--to", "9a", "page 30")
    school.post("carla", "--to", "8b", "page 12")
    assert said(follower) == ["carla: page 12"] and follower.err[1:] == ["herald: 7b was renamed to 8b"]


def test_an_admin_who_is_no_member_is_told_as_others_are(school):
    assert herald_run(school.home, "admin", "add", "otto", "--data", school.server.directory).returncode == DONE
    school.follow("otto", "--to", "7b", "--timeout", "1m").wait_err("you are not a member of a group with that name")


def test_where_the_roll_cannot_be_asked_ones_other_rooms_are_told_of(school):
    absent, foreign, own = (school.follow("carla", "--to", name, "--server", school.server.address)
                            for name in ("7c", "8a", "7b"))
    school.post("tina", "--to", "8a", "page 30")
    school.post("tina", "--to", "7b", "-", input="one\ntwo\n")
    school.group("rename", "7b", "8b")
    school.post("tina", "--to", "8b", "three")
    for follower in (absent, foreign, own):
        follower.wait_err("a message in room 8b")
        follower.signal(signal.SIGINT)
    assert said(absent) == said(foreign) == [] and said(own) == ["tina: one", "tina: two"]
    assert len(absent.err) == 4 and "herald group list" in absent.err[1] and "a message in room 7b" in absent.err[2]
    assert [line.replace("room 8a", "room 7c") for line in foreign.err] == absent.err


def test_a_server_without_rooms_is_told_nothing(start, home):
    older = start.keep(Fake())
    post = start.keep(Command(home, "post", "-u", "tina", "-s", "hush", "--to", "7b", "page 12", HERALD_SERVERS=older.address))
    visitor = older.accept().lets_in()
    visitor.say("HERALD", version=1, id="east", next=1)
    assert visitor.receive() is None
    post.expect_exit(UNREACHABLE)
    assert "does not support rooms" in post.err[0] and "needs a Herald server" in post.err[1]


@pytest.mark.parametrize("words", [("--to", "7b"), ("-u", "tina", "-s", "hush", "--to", "")])
def test_without_a_user_or_a_name_nothing_is_posted(start, home, words):
    done = herald_run(home, "post", "hello", *words, HERALD_SERVERS=start.keep(Fake()).address)
    assert done.returncode == USAGE and done.stderr.startswith("herald: --to: ")


# --- who may speak ----------------------------------------------------------------------------------------------


def test_a_member_is_muted_and_speaks_again(school):
    assert school.group("mute", "7b", "carla") == "7b: carla is muted\n"
    assert "otto is not a member of 7b" in school.group("mute", "7b", "otto", status=REFUSED)
    assert "otto is not a member of 7b" in school.group("unmute", "7b", "otto", status=REFUSED)
    school.group("add", "7b", "carla")  # as next year's list does
    assert school.group("list", "7b") == "tina\ncarla (muted)\n"
    assert "herald group unmute" in school.post("carla", "--to", "7b", "but", status=REFUSED)
    assert json.loads(school.group("unmute", "7b", "carla", "--json")) == {"group": "7b", "login": "carla", "muted": False}
    school.post("carla", "--to", "7b", "thanks")


def test_only_the_speakers_of_a_group_speak(school):
    everybody, teachers = "7b: all members can post\n", "7b: posting is limited to members of teachers\n"
    assert school.group("speakers", "7b") == everybody
    assert "group teacher does not exist;" in school.group("speakers", "7b", "teacher", status=REFUSED)
    assert school.group("speakers", "7b", "Teachers") == school.group("speakers", "7b") == teachers
    school.post("tina", "--to", "7b", "quiet")
    school.post("carla", "--to", "7b", "but", status=REFUSED)
    school.group("delete", "teachers")
    assert "deleted" in school.group("speakers", "7b")
    assert school.group("speakers", "7b", "") == everybody
    school.post("carla", "--to", "7b", "thanks")


def test_who_may_not_speak_to_everybody_is_shown_the_rooms(start, home):
    school = School(start, home, speakers="teachers")
    school.post("tina", "to all")
    for words in (("hello",), ("-",)):
        assert "herald post -u USER --to GROUP" in school.post("carla", *words, input="hello\n", status=REFUSED)
    school.post("carla", "--to", "7b", "hello")


# --- chat -------------------------------------------------------------------------------------------------------


@both_transports
def test_a_class_talks_by_itself(school, transport):
    school.use(transport)
    tina, carla = school.chat("tina", "--to", "7b"), school.chat("carla", "--to", "7b")
    program = school.follow("carla", "--to", "7b", "--json")
    carla.wait(r"\| carla in 7b \|")
    school.post("tina", "to all")
    school.post("tina", "--to", "8a", "page 30")
    tina.line("page 21")
    for window in (tina, carla):
        window.wait("tina: page 21$")
        assert not window.seen("to all|page 30")
    tina.line("/undo")
    carla.wait(r"tina: \[deleted\]$")
    program.wait_out('"Delete"')
    school.group("mute", "7b", "carla")
    carla.line("which page?")
    carla.wait("^-- not posted: ")
    tina.line("page 12")
    carla.wait("tina: page 12$")
    assert not tina.seen("which page") and carla.seen("0 reconnects")


@both_transports
def test_a_chat_goes_on_when_its_room_is_renamed(school, transport):
    school.use(transport)
    carla = school.chat("carla", "--to", "7b", "--timeout", "1m")
    school.group("rename", "7b", "8b")
    carla.line("too late")
    carla.wait("^-- not posted: ")
    carla.wait("^-- 7b was renamed to 8b")
    carla.line("again")
    carla.wait("carla: again$")
    carla.wait(r"\| carla in 8b \|")


@both_transports
def test_a_chat_in_no_room_of_ones_own_says_so(school, transport):
    school.use(transport)
    school.chat("carla", "--to", "7c", "--timeout", "1m").wait("^-- you are not a member of a group with that name")


# --- libherald --------------------------------------------------------------------------------------------------


def heard(session, room):
    return [json.loads(event["json"])["n"] for event in session.events if event["event"] == "ACTIVITY" and event["room"] == room]


def test_among_many_publications_each_is_heard_or_named_as_refused(school):
    tina, carla = school.session("tina"), school.session("carla")
    rooms = ["7b", "", "7b", "8a", "", "8a", "7b"] * 100
    carla.tell("\n".join(f"to {room} " * bool(room) + f'publish {{"n":{n}}}' for n, room in enumerate(rooms)))
    carla.logout()
    carla.ends(DONE)
    numbers = {name: [n for n, room in enumerate(rooms) if room == name] for name in ("", "7b", "8a")}
    refused = [(event["number"], json.loads(event["json"])["n"], event["room"], event["code"])
               for event in carla.events if event["event"] == "LEFT_OUT"]
    assert refused == [(n + 1, n, "8a", "group_absent") for n in numbers["8a"]]
    eventually(lambda: len(heard(tina, "7b")) >= 300, "all is heard")
    assert [heard(tina, name) for name in numbers] == [numbers[""], numbers["7b"], []]


@pytest.mark.long
def test_a_word_waits_for_its_own_school(start, home, school):
    """The other one has the same names, with the same secrets."""
    other = School(start, home)
    other.secret, port = school.secret, reserve_port()
    assert herald_run(home, "modify", "tina", "--new-password", school.secret, HERALD_SERVERS=url(other.server),
                      HERALD_TOKEN=other.token).returncode == DONE
    other.server.stop()
    tina = school.session("tina", f"127.0.0.1:{port}")
    school.server.kill()
    tina.expect("LOST", skip=True)
    tina.tell('to 7b publish {"n":1}')
    other.server = start.restart(other.server, listen=f"127.0.0.1:{port}")
    eventually(lambda: any("different database" in event["text"] for event in tina.events),
               "the other school is left", 60)
    school.server = start.restart(school.server, listen=school.server.address)
    assert tina.expect("ACTIVITY", 60, skip=True)["room"] == "7b"
    other.post("tina", "--to", "7b", "the first")
    assert said(other.follow("tina", "--to", "7b", "--since", "5m", "-n", 1)) == ["tina: the first"]
