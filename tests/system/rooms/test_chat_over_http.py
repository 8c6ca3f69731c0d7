"""`herald chat` behind a proxy that forwards only HTTP, and sometimes fails. Tests marked `both_transports` cover the rest."""

import re
import threading

import pytest
from herald_harness import eventually
from herald_harness.command import DONE, herald, herald_run
from herald_harness.room_commands import School
from herald_harness.window import Window

pytestmark = pytest.mark.open


@pytest.fixture
def school(start, home):
    return School(start, home).use("HTTP")


def in_a_shell(school, *words):
    window = school.start.keep(Window(school.home, "env PS1='$ ' bash --norc --noprofile", columns=160, rows=40,
                                      HERALD_SERVERS=school.proxy.address))
    window.wait(r"^\$")
    window.line(" ".join([f"{herald()} chat", *words]))
    return window


def carla_in_a_shell(school, *words):
    window = in_a_shell(school, "-u carla", f"--secret={school.secret}", *words)
    window.wait("0 reconnects")
    return window


def expect_status(window, status):
    window.wait(r"^\$$")
    window.line("echo status $?")
    window.wait(f"^status {status}$")


def run(school, who, *words):
    credentials = ("-u", who, "--password", school.secret) if who else ()
    done = herald_run(school.home, *words, *credentials, HERALD_SERVERS=school.servers(),
                      HERALD_TOKEN=None if who else school.token)
    assert done.returncode == DONE, done.stderr
    return done.stdout


def hold(school, prefix):
    """Delays the requests that start with the prefix until the returned event is set."""
    released = threading.Event()

    def rule(request):
        if request.startswith(prefix):
            released.wait(60)
        return "pass"

    school.proxy.rule = rule
    return released


def numbers(text):
    return [int(number) for number in re.findall(r"(?m): n(\d+)$", text)]


def test_a_user_reads_and_types_while_a_post_is_slow(school):
    school.post("tina", "--to", "7b", "n0")
    carla = school.chat("carla", "--to", "7b")
    carla.wait(f"^ {school.proxy.address} ")
    carla.wait("tina: n0$")
    released = hold(school, "POST")
    for number in (2, 3):
        carla.line(f"n{number}")
    carla.wait("bytes unsent")
    carla.text("n4")
    school.post("tina", "--to", "7b", "n1")
    carla.wait("tina: n1$")
    carla.wait_last("^> n4$")
    released.set()
    carla.keys("Enter")
    carla.wait("carla: n4$")
    assert numbers("\n".join(carla.rows())) == [0, 1, 2, 3, 4]


@pytest.mark.long
@pytest.mark.parametrize("room", [(), ("--to", "@general"), ("--to", "@lunch"), ("--with", "tina")], ids=" ".join)
def test_lost_responses_and_cut_streams_cause_no_gap_or_duplicate(school, room):
    run(school, "tina", "room", "create", "lunch")
    run(school, "carla", "room", "join", "lunch")
    carla = school.chat("carla", *room)
    carla.line("n0")
    carla.wait("carla: n0$")
    school.proxy.fail_once("POST", "lose", "pass", "late-502", "429", "pass")
    carla.paste("n1\nn2\nn3\n")
    carla.wait("carla: n3$")
    released = hold(school, "GET /v1/activities")
    school.proxy.cut_streams()
    carla.wait(r"\| not connected \|")
    carla.line("/undo")
    carla.wait("^-- not deleted: not connected")
    school.post("tina", *[word.replace("tina", "carla") for word in room], "n4")
    carla.line("n5")
    released.set()
    carla.wait("carla: n5$")
    assert numbers("\n".join(carla.rows())) == [0, 1, 2, 3, 4, 5]
    school.proxy.fail_once("DELETE", "lose")
    carla.line("/undo")
    carla.wait(r"carla: \[deleted\]$")
    carla.line("n6")
    carla.wait("carla: n6$")
    assert carla.seen("not deleted") == 1


@pytest.mark.long
def test_earlier_and_new_messages_show_their_files(school):
    file = school.home / "plan.txt"
    file.write_text("12345")
    school.post("tina", "--to", "7b", "--attach", file, "earlier")
    carla = school.chat("carla", "--to", "7b")
    carla.wait(r"tina: earlier \[file plan.txt, 5 B, ")
    school.post("tina", "--to", "7b", "--attach", file, "new")
    carla.wait(r"tina: new \[file plan.txt, 5 B, ")


@pytest.mark.long
def test_a_refused_change_or_post_is_reported_and_the_chat_continues(school):
    carla = school.chat("carla", "--to", "7b")
    carla.line("helo")
    carla.wait("carla: helo$")
    for method, line, notice in (("PUT /v1/activities", "/edit hello", "not edited"), ("DELETE", "/undo", "not deleted"),
                                 ("POST", "more", "not posted")):
        school.proxy.fail_once(method, "403")
        carla.line(line)
        carla.wait(f"^-- {notice}: .*403")
    carla.line("/undo")
    carla.wait(r"carla: \[deleted\]$")
    assert carla.seen("0 reconnects")


@pytest.mark.long
@pytest.mark.parametrize("key", ["C-c", "C-d"])
def test_the_end_waits_for_posts_and_the_read_marker(school, key):
    carla = carla_in_a_shell(school, "--to 7b")
    school.proxy.fail_once("PUT /v1/read", "502")
    school.post("tina", "--to", "7b", "n0")
    eventually(lambda: "to 7b: 0 unread" in run(school, "carla", "rooms"), "the read marker is sent again")
    carla.keys("C-z")
    carla.wait("Stopped")
    school.post("tina", "--to", "7b", "n1")
    carla.line("fg")
    carla.wait("tina: n1$")
    carla.paste("".join(f"n{number}\n" for number in range(2, 100)))
    carla.wait("press y to post them")
    # With this latency, the whole queue takes longer than the chat waits for one response.
    school.proxy.rule = lambda request: threading.Event().wait(0.04) or "pass"
    carla.text("y")
    carla.wait("carla: n")
    carla.keys(key)
    expect_status(carla, 0)
    assert numbers(run(school, "tina", "history", "--to", "7b", "--limit", 200)) == list(range(100))
    assert "to 7b: 0 unread" in run(school, "carla", "rooms")


@pytest.mark.long
def test_a_post_without_a_response_is_reported_at_the_end(school):
    carla = carla_in_a_shell(school)
    released = hold(school, "POST")
    carla.line("one")
    carla.wait("bytes unsent")
    carla.line("/quit")
    carla.wait("your last line may not have been posted")
    expect_status(carla, 4)
    released.set()


@pytest.mark.long
def test_a_changed_password_ends_the_chat(school):
    carla = carla_in_a_shell(school, "--to 7b")
    run(school, None, "user", "modify", "carla", "--new-password", "another long password")
    carla.wait("refused: .*wrong password")
    expect_status(carla, 1)


@pytest.mark.long
def test_a_chat_continues_at_a_server_that_was_rolled_back(school):
    school.post("tina", "--to", "7b", "earlier")
    herald_run(school.home, "rooms", "-u", "carla", "--password", school.secret, HERALD_SERVERS=school.proxy.address)
    memory = school.home / ".local/state/herald/servers"
    memory.write_text(re.sub(r"(?<=\s)(\d+)\.\d+(?=\s)", r"\1.9999", memory.read_text()))
    carla = school.chat("carla", "--to", "7b")
    carla.wait("tina: earlier$")
    assert carla.seen("server has gone back from revision", history=True) == 1 and not carla.seen("may have been missed")


@pytest.mark.long
def test_an_anonymous_user_reads_and_is_told_why_posting_needs_a_user(school):
    window = in_a_shell(school)
    window.wait("0 reconnects")
    window.line("lost")
    window.wait("^-- not posted: anonymous users cannot post over HTTP; add --user LOGIN")
    school.post("tina", "hello")
    window.wait("tina: hello$")
