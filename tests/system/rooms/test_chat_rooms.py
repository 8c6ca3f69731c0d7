"""`herald chat` on a terminal: recent messages, the list of rooms, and changing the room."""

import re

import pytest
from herald_harness import eventually
from herald_harness.command import DONE, Command, herald, herald_run
from herald_harness.room_commands import School, both_transports
from herald_harness.window import Window

pytestmark = pytest.mark.open


@pytest.fixture
def school(start, home):
    return School(start, home)


def run(school, who, *words):
    done = herald_run(school.home, *words, "-u", who, "--password", school.secret, HERALD_SERVERS=school.servers())
    assert done.returncode == DONE, done.stderr
    return done.stdout


def open_chat(school, *words, **more):
    line = " ".join([str(herald()), "chat", "--timeout", "1m", *words])
    return school.start.keep(Window(school.home, line, columns=160, **{"HERALD_SERVERS": school.chat_servers()} | more))


@pytest.mark.long
@both_transports
def test_recent_messages_join_the_live_ones_without_a_gap_or_duplicate(school, transport):
    school.use(transport)
    sender = school.start.keep(Command(school.home, "post", "-u", "tina", "-s", school.secret, "--to", "7b", "-",
                                       HERALD_SERVERS=school.servers()))
    follower = school.follow("tina", "--to", "7b")
    sender.type("".join(f"n{number}\n" for number in range(60)))
    follower.wait_out("n59$")
    window, sent = open_chat(school, "-u", "carla", f"--secret={school.secret}", "--to", "7b", rows=300), [59]

    def post_until_shown():
        if sent[0] < 250:
            sent[0] += 1
            sender.type(f"n{sent[0]}\n")
        return window.seen("tina: n")

    eventually(post_until_shown, "the chat shows messages")
    sender.type(f"n{sent[0] + 1}\n")
    window.wait(f"tina: n{sent[0] + 1}$")
    shown = [int(number) for number in re.findall(r"tina: n(\d+)", "\n".join(window.rows()))]
    assert shown == list(range(shown[0], sent[0] + 2)) and len(shown) > 50 and shown[0] >= 10


def test_chat_follow_and_history_show_markdown_as_readable_text(school):
    window, follower = school.chat("carla", "--to", "7b", "--timeout", "1m"), school.follow("carla", "--to", "7b")
    school.post("tina", "--to", "7b", "# [Build 7](https://ci.example/7)\n|Job|State|\n|-|-|\n|lint|**failed**|\n- [ ] retry")
    shown = "tina: # Build 7 (https://ci.example/7) Job | State; lint | failed - [ ] retry"
    window.wait(re.escape(shown) + "$")
    follower.wait_out(re.escape(shown) + "$")
    assert run(school, "carla", "history", "--to", "7b").endswith(shown + "\n")


@both_transports
def test_a_user_lists_rooms_and_changes_between_them(school, transport):
    school.use(transport)
    edited = run(school, "otto", "post", "--to", "8a", "--key", "k", "page 3").strip()
    run(school, "otto", "message", "edit", edited, "page 30")
    school.post("carla", "--with", "tina", "are you there?")
    tina = school.chat("tina", "--to", "7b", "--timeout", "1m")
    tina.line("/rooms")
    for row in ("/to 7b: you are here", "/to 8a: 1 unread", "/with carla: 1 unread"):
        tina.wait(f"^-- {row}$")
    for count, command in enumerate(("/to 9z", "/with nobody", "/to"), 1):
        tina.line(command)
        tina.wait("^-- room not changed: ", count)
    tina.paste("for 7b\n/to 8A\n/undo\nfor 8a\n")
    tina.wait(r"otto: page 30 \(edited\)$")
    tina.wait("tina: for 8a$")
    tina.line("/with carla")
    tina.wait(r"\| tina with carla \|")
    tina.wait(r"carla: are you there\?$")
    assert run(school, "carla", "history", "--to", "7b").endswith("tina: for 7b\n")
    assert run(school, "otto", "history", "--to", "8a").endswith("tina: for 8a\n")
    eventually(lambda: ": 1 unread" not in run(school, "tina", "rooms"), "the messages that were shown count as read")
    tina.line("/public")
    tina.wait("^-- this is the public stream")
    school.post("otto", "--to", "8a", "left behind")
    school.post("otto", "to all")
    tina.wait("otto: to all$")
    assert tina.seen("0 reconnects") and not tina.seen("left behind")


@pytest.mark.long
def test_a_chat_says_why_it_cannot_show_history_or_rooms(school):
    carla = open_chat(school, "-u", "carla", f"--secret={school.secret}", "--to", "7b", HERALD_SERVERS=school.server.address)
    anonymous = open_chat(school)
    carla.wait("^-- earlier messages are not shown: .*--server URL")
    carla.line("/rooms")
    carla.wait("^-- cannot list your rooms: .*--server URL")
    anonymous.wait("0 reconnects")
    anonymous.line("/to 7b")
    anonymous.wait("^-- anonymous users cannot use rooms")


@pytest.mark.long
@pytest.mark.parametrize("case", ["page", "since", "no API"])
def test_unread_messages_that_were_not_shown_stay_unread(school, case):
    school.post("tina", "--to", "7b", "-", input="".join(f"n{number}\n" for number in range(200)))
    ids = [line.split()[0] for line in run(school, "carla", "history", "--to", "7b", "--limit", 200).splitlines()]
    words = ["-u", "carla", f"--secret={school.secret}", "--to", "7b"] + (["--since", ids[189]] if case == "since" else [])
    carla = open_chat(school, *words, HERALD_SERVERS=school.server.address if case == "no API" else school.servers())
    carla.wait("earlier messages are not shown" if case == "no API" else "tina: n199$")
    school.post("tina", "--to", "7b", "live")
    carla.wait("tina: live$")
    command = "history -u carla --to 7b --unread --mark-read --limit 1000"
    carla.wait({"page": f"^-- 150 earlier unread messages.*: herald {command}$", "since": "^-- 190 earlier unread messages",
                "no API": "^-- messages are not marked as read"}[case])
    # The server stores markers in batches, so this waits for any marker that the chat has sent.
    run(school, "tina", "history", "--to", "7b", "--mark-read")
    assert len(run(school, "carla", *command.split()).splitlines()) == 201


@pytest.mark.long
@both_transports
def test_a_page_that_reaches_the_marker_marks_the_room_as_read(school, transport):
    school.use(transport)
    school.post("tina", "--to", "7b", "read")
    run(school, "carla", "history", "--to", "7b", "--mark-read")
    school.post("carla", "--to", "7b", "own")
    school.post("tina", "--to", "7b", "-", input="new\n" * 50)
    carla = school.chat("carla", "--to", "7b", "--timeout", "1m")
    eventually(lambda: "to 7b: 0 unread" in run(school, "carla", "rooms"), "the room is read")
    assert not carla.seen("earlier unread")
