"""`herald room`, and user rooms in the other messaging commands."""

import json
import re
from datetime import datetime, timezone

import pytest
from herald import Herald, Refused
from herald_harness import eventually
from herald_harness.command import DONE, REFUSED, USAGE, herald, herald_run, url
from herald_harness.openid import Provider
from herald_harness.room_commands import School, said
from herald_harness.window import Window


@pytest.fixture
def school(start, home):
    return School(start, home)


def run(school, user, *words, status=DONE, token=None, **environment):
    """Returns the standard output of a command that succeeds, and otherwise its standard error."""
    credentials = ("-u", user, "--password", school.secret) if user else ()
    done = herald_run(school.home, *words, *credentials, HERALD_SERVERS=school.servers(), HERALD_TOKEN=token, **environment)
    assert done.returncode == status, done.stderr
    return done.stdout if status == DONE else done.stderr


def test_users_create_list_join_and_leave_rooms(school):
    assert run(school, "tina", "room", "create", "lunch-plans") == "@lunch-plans: created\n"
    lunch = json.loads(run(school, "tina", "room", "create", "@lunch", "--json"))
    run(school, "tina", "room", "create", "secret", "--private")
    Herald(url(school.server), "tina", school.secret).set_topic("Where?", "@lunch")
    assert run(school, "otto", "room", "join", "Lunch") == "@Lunch: joined\n"
    assert run(school, "otto", "room", "list") == "@lunch-plans: 1 member\n@lunch: 2 members, joined - Where?\n"
    assert "there is no room @secret, or it is private" in run(school, "otto", "room", "join", "secret", status=REFUSED)
    assert run(school, "tina", "room", "add", "secret", "otto") == "@secret: otto is a member\n"
    assert "@secret: 2 members, private, joined\n" in run(school, "otto", "room", "list")
    left = json.loads(run(school, "otto", "room", "leave", lunch["uuid"], "--json"))
    assert (left["room"], left["joined"]) == (lunch["uuid"], False)
    rooms = map(json.loads, run(school, "otto", "room", "list", "--json").splitlines())
    assert [room["name"] for room in rooms if room["joined"]] == ["secret"]

    run(school, "otto", "room", "create", "lunch", status=REFUSED)
    assert "herald user list" in run(school, "tina", "room", "add", "lunch", "nobody", status=REFUSED)
    assert "token" not in run(school, "carla", "room", "add", "lunch", "otto", status=REFUSED)
    assert "such as lunch" in run(school, "otto", "room", "join", "@", status=USAGE)
    assert "--user LOGIN" in run(school, None, "room", "list", status=USAGE)


@pytest.mark.long
def test_a_moderator_deletes_a_temporary_room(school):
    run(school, "tina", "room", "create", "game", "--temporary")
    assert run(school, "otto", "room", "list") == "@game: 1 member, temporary\n"
    assert "moderator" in run(school, "otto", "room", "delete", "game", "--yes", status=REFUSED)
    assert "add --yes" in run(school, "tina", "room", "delete", "game", status=REFUSED)
    assert run(school, "tina", "room", "delete", "game", "--yes") == "@game: deleted the room and all its messages\n"
    uuid = json.loads(run(school, "tina", "room", "create", "game", "--temporary", "--json"))["uuid"]
    assert json.loads(run(school, "tina", "room", "delete", uuid, "--yes", "--json")) == {"room": uuid, "deleted": True}
    run(school, "tina", "room", "create", "game")
    assert "only admins" in run(school, "tina", "room", "delete", "game", "--yes", status=REFUSED)


@pytest.mark.long
def test_the_command_takes_a_saved_password_or_a_token(school):
    run(school, "tina", "login", "--save")
    run(school, None, "room", "create", "lunch", "-u", "tina")
    backend = Provider(school.server).control("token_add", label="backend", act_for_everyone=True)["token"]
    token = run(school, None, "token", "otto", token=backend).strip()
    assert run(school, None, "room", "join", "lunch", token=token) == "@lunch: joined\n"
    run(school, None, "post", "--to", "@lunch", "Pizza?", token=token)
    assert run(school, None, "follow", "--to", "@lunch", "--since", "start", "-n", "1", token=token).endswith("otto: Pizza?\n")
    assert "an admin token is not a member" in run(school, None, "room", "join", "lunch", status=USAGE, token=school.token)
    assert run(school, None, "room", "add", "lunch", "carla", token=school.token) == "@lunch: carla is a member\n"


def test_every_command_with_several_logins_names_the_unknown_one_and_continues(school):
    run(school, "tina", "room", "create", "lunch")
    groups = [f"group {verb} band" for verb in ("add", "mute", "unmute", "promote", "demote", "remove")]
    for command in "room add lunch", *groups, "user disable", "user enable":
        done = herald_run(school.home, *command.split(), "otto", "zelda", "carla", HERALD_SERVERS=school.servers(),
                          HERALD_TOKEN=school.token)
        assert done.returncode == REFUSED and "User not found (zelda)" in done.stderr, done
        assert "otto" in done.stdout and "carla" in done.stdout and "zelda" not in done.stdout, done
    assert run(school, "carla", "room", "list") == "@lunch: 3 members, joined\n"
    for verb in "approve", "reject":
        error = run(school, None, "signup", verb, "zelda", "yann", status=REFUSED, token=school.token)
        assert "login zelda" in error and "login yann" in error


def test_adding_several_users_names_each_refused_user_but_no_part_of_a_password(school):
    run(school, "tina", "room", "create", "lunch")
    assert "otto was not added" in run(school, "carla", "room", "add", "lunch", "otto", "tina", status=REFUSED)
    error = run(school, None, "room", "add", "lunch", "otto", "-u", "tina", "-p", "correct", "horse", status=REFUSED)
    assert "horse" not in error


def test_an_admin_names_and_lists_private_rooms(school):
    boss = Provider(school.server).add_admin()
    as_boss = ("-u", boss.login, "--password", boss.password)
    run(school, "tina", "room", "create", "secret", "--private")
    assert run(school, None, "room", "list", *as_boss) == "@secret: 1 member, private\n"
    assert run(school, None, "room", "join", "secret", *as_boss) == "@secret: joined\n"
    assert run(school, None, "room", "add", "secret", "carla", token=school.token) == "@secret: carla is a member\n"
    assert run(school, None, "room", "list", token=school.token) == "@secret: 3 members, private\n"
    private, absent = (run(school, "otto", "room", "leave", name, status=REFUSED) for name in ("secret", "absent"))
    assert private == absent.replace("absent", "secret") and run(school, "otto", "room", "list") == ""


def test_a_room_that_an_admin_token_creates_is_reported_as_empty(school):
    done = herald_run(school.home, "room", "create", "lunch", HERALD_SERVERS=school.servers(), HERALD_TOKEN=school.token)
    assert done.stdout == "@lunch: created\n"
    assert "no members" in done.stderr and "herald room add" in done.stderr and "Groups > User rooms" in done.stderr


def test_leaving_a_room_without_being_a_member_names_that_cause(school):
    run(school, "tina", "room", "create", "lunch")
    assert run(school, "otto", "room", "leave", "lunch", status=REFUSED) == (
        "herald: you are not a member of this room; herald room list marks your rooms as joined\n")


def test_the_group_command_says_how_a_user_room_gets_a_moderator(school):
    run(school, "tina", "room", "create", "lunch")
    existing, absent = (school.group("promote", name, "otto", status=REFUSED) for name in ("@lunch", "@absent"))
    assert "Groups > User rooms" in existing and existing == absent.replace("@absent", "@lunch")
    assert "user room" not in school.group("promote", "absent", "otto", status=REFUSED)


def test_a_name_with_spaces_needs_quotes_and_no_part_of_a_password_is_printed(home):
    done = herald_run(home, "room", "create", "team", "chat", "-u", "bob", "-p", "horse")
    assert done.returncode == USAGE and "chat: unexpected argument" in done.stderr and "quotes" in done.stderr
    for words in (["team", "-p", "correct", "horse"], ["-p", "correct", "battery", "horse"]):
        done = herald_run(home, "room", "create", *words)
        assert done.returncode == USAGE and "horse" not in done.stderr and "quotes" in done.stderr


def test_a_name_without_its_at_sign_gets_a_hint_that_reveals_no_room(school):
    run(school, "tina", "room", "create", "lunch")
    hint = "a user room's name starts with @"
    for words in (["post", "hi"], ["history"]):
        existing, absent = (run(school, "tina", *words, "--to", name, status=REFUSED) for name in ("lunch", "absent"))
        assert existing.count(hint) == 1 and existing == absent.replace("absent", "lunch")
    school.follow("tina", "--to", "lunch").wait_err(hint)


def test_the_messaging_commands_take_a_user_room(school):
    run(school, "tina", "room", "create", "lunch")
    refusal = run(school, "otto", "post", "Pizza?", "--to", "@lunch", status=REFUSED)
    assert "herald room join NAME" in refusal and "herald group" not in refusal
    follower = school.follow("otto", "--to", "@lunch", "-n", "1")
    tina = Herald(url(school.server), "tina", school.secret)
    tina.add_room_member("lunch", "otto")
    tina.publish("Page 12.", "8a")
    tina.publish("Hello, all.", "@general")
    tina.publish("Hello, Otto.", with_="otto")
    school.post("tina", "--to", "@lunch", "Pizza?")
    assert said(follower) == ["tina: Pizza?"]
    notices = "\n".join(follower.err)
    assert notices.count("herald room join NAME") == 1 and "is not shown" not in notices
    assert run(school, "otto", "rooms", "--to", "@lunch") == "to @lunch: 1 unread\n"
    chat = school.chat("otto", "--to", "@lunch")
    chat.wait("tina: Pizza")
    chat.line("Sushi!")
    chat.wait("otto: Sushi!")
    assert [line.split(" ", 2)[2] for line in run(school, "tina", "history", "--to", "@lunch").splitlines()] == [
        "tina: Pizza?", "otto: Sushi!"]


@pytest.mark.long
@pytest.mark.parametrize("knows_api", [True, False])
def test_follow_waits_for_a_group_whose_name_starts_with_an_at_sign(school, knows_api):
    school.group("add", "@ops", "tina")
    follower = school.follow("otto", "--to", "@ops", "-n", "1", *(() if knows_api else ("--server", school.server.address)))
    school.group("add", "@ops", "otto")
    school.post("tina", "--to", "@ops", "Deployed.")
    assert said(follower) == ["tina: Deployed."]


@pytest.mark.long
def test_follow_continues_when_a_user_room_is_renamed(school):
    tina = Herald(url(school.server), "tina", school.secret)
    tina.create_room("lunch")
    follower = school.follow("tina", "--to", "@lunch", "-n", "1")
    tina.update_room("lunch", name="dinner")
    tina.publish("Pizza?", "@dinner")
    assert said(follower) == ["tina: Pizza?"]
    assert any("@lunch was renamed to @dinner" in line for line in follower.err)


@pytest.mark.long
def test_history_shows_reactions_and_pins_only_on_a_terminal(school):
    tina, carla = (Herald(url(school.server), login, school.secret) for login in ("tina", "carla"))
    message = tina.publish("Pizza?", "7b")["id"]
    tina.pin(message)
    for user in (tina, carla):
        user.react(message, "🍕")
    assert run(school, "tina", "history").endswith("tina: Pizza?\n")
    line = f"{herald()} history -u tina --password={school.secret}; read key"  # The window stays open.
    window = school.start.keep(Window(school.home, line, columns=160, HERALD_SERVERS=school.servers()))
    window.wait(r"Pizza\? \(pinned\) \[🍕 2\]")


def test_a_user_who_tries_to_manage_a_group_is_pointed_to_user_rooms(school):
    for words in (["add", "lunch"], ["remove", "8a", "otto"]):
        refusal = run(school, "otto", "group", *words, status=REFUSED)
        assert "user rooms" in refusal and "herald room --help" in refusal and "token" not in refusal


def test_a_user_room_can_be_named_as_in_the_chat(school):
    assert run(school, "tina", "room", "create", "#lunch") == "@lunch: created\n"
    run(school, "tina", "post", "--to", "#lunch", "Pizza?")
    run(school, "tina", "post", "--to=#general", "Hello")
    assert run(school, "tina", "history", "--to", "#lunch").endswith(" tina: Pizza?\n")
    assert run(school, "tina", "history", "--to", "@general").endswith(" tina: Hello\n")
    assert said(school.follow("tina", "--to", "#Lunch", "--since", "start", "-n", 1)) == ["tina: Pizza?"]
    hook = run(school, None, "webhook", "add", "menu", "--to", "#lunch", "--as", "cook", "--json", token=school.token)
    assert json.loads(hook)["to"] == "@lunch"
    for line in "post --to", "history --to", "webhook add menu --to", "room join":  # A shell has dropped #lunch.
        assert "needs quotes, as in '#lunch'" in run(school, None, *line.split(), status=USAGE)
    chat = school.chat("tina", "--to", "7b")
    chat.line("/to #lunch")
    chat.wait("this is the room @lunch")


@pytest.mark.parametrize("name", ["ops", "general"])
def test_a_group_whose_name_starts_with_a_number_sign_keeps_its_messages(school, name):
    run(school, "tina", "room", "create", "ops")
    run(school, "tina", "post", "--to", f"@{name}", "for the room")
    assert said(school.follow("tina", "--to", f"#{name}", "--since", "start", "-n", 1)) == ["tina: for the room"]
    school.group("add", f"#{name}", "tina")
    run(school, "tina", "post", "--to", f"#{name}", "for the group")
    assert "for the group" not in run(school, "tina", "history", "--to", f"@{name}")
    assert said(school.follow("tina", "--to", f"#{name}", "--since", "start", "-n", 1)) == ["tina: for the group"]


def test_a_second_destination_is_refused(school):
    for line in ("post hello --to 7b --to 8a", "post hello --with otto --with carla", "follow --to 7b --to=7b",
                 "post hello --to 7b --thread 1 --thread 2", "history --to 7b --to 8a",
                 "message purge --yes --by otto --by carla", "webhook add x --as bot --to 7b --to 8a"):
        assert "can be given only once" in run(school, "tina", *line.split(), status=USAGE), line
    assert run(school, "tina", "history") == ""


def test_members_are_listed_and_a_moderator_or_an_admin_removes_them(school):
    run(school, "tina", "room", "create", "secret", "--private")
    run(school, "tina", "room", "add", "secret", "otto", "carla")
    assert run(school, "otto", "room", "members", "#secret") == "tina (moderator)\notto\ncarla\n"
    assert "moderator" in run(school, "otto", "room", "remove", "secret", "carla", status=REFUSED)
    assert run(school, "tina", "room", "remove", "secret", "otto") == "@secret: otto is no longer a member\n"
    assert "or it is private" in run(school, "otto", "room", "members", "secret", status=REFUSED)
    error = run(school, None, "room", "remove", "secret", "otto", "carla", "--data", school.server.directory, status=REFUSED)
    assert "otto is not a member" in error and "otto was not removed" in error
    members = run(school, None, "room", "members", "secret", "--json", "--data", school.server.directory)
    assert json.loads(members)["login"] == "tina"
    assert "an admin has removed" in run(school, "tina", "room", "add", "secret", "carla", status=REFUSED)


def test_user_show_lists_only_the_rooms_whose_members_the_client_may_see(school):
    for name, *options in ("shared",), ("open",), ("secret", "--private"):
        run(school, "tina", "room", "create", name, *options)
    run(school, "otto", "room", "join", "shared")
    run(school, "otto", "room", "create", "other")
    assert "\nrooms     @shared\n" in run(school, "otto", "user", "show", "tina")
    assert "rooms" not in run(school, "carla", "user", "show", "tina")
    assert "\nrooms     @shared, @open, @secret\n" in run(school, "tina", "user", "show", "tina")
    assert "rooms_viewed" not in school.server.log_text()
    assert "\nrooms     @shared, @open, @secret\n" in run(school, None, "user", "show", "tina", token=school.token)
    eventually(lambda: "rooms_viewed" in school.server.log_text(), "the audit log records that an admin saw a private room")
    tina = json.loads(run(school, None, "user", "show", "tina", "--json", "--full", token=school.token))
    assert tina["rooms"] == ["@shared", "@open", "@secret"]
    otto = Herald(url(school.server), "otto", school.secret)
    for query in "user=tina", f"user={tina['uuid']}&members={tina['uuid']}":
        with pytest.raises(Refused, match="must be a UUID"):
            otto.request("GET", f"/v1/rooms?{query}")


def test_a_private_directory_hides_the_rooms_of_other_users(start, home):
    school = School(lambda **options: start("--directory", "admin", **options), home)
    run(school, None, "room", "create", "lunch", token=school.token)
    run(school, None, "room", "add", "lunch", "tina", "otto", token=school.token)
    tina = json.loads(run(school, None, "user", "show", "tina", "--json", token=school.token))["uuid"]
    with pytest.raises(Refused, match="only admins"):
        Herald(url(school.server), "otto", school.secret).request("GET", f"/v1/rooms?user={tina}")
    assert len(Herald(url(school.server), "tina", school.secret).request("GET", f"/v1/rooms?user={tina}")["rooms"]) == 1


def test_a_search_applies_the_filters_of_the_chat_or_refuses_them(school, tmp_path):
    (tmp_path / "plan.txt").write_text("a plan")
    for name in "lunch club", "8a":
        run(school, "tina", "room", "create", name)
    run(school, "carla", "post", "--to", "7b", "plan one, in:box")
    run(school, "tina", "post", "--to", "7b", "--attach", tmp_path / "plan.txt", "plan two")
    for where, text in ("--to=#lunch club", "three"), ("--with=otto", "four"), ("--with=tina", "five"), ("--to=#8a", "six"):
        run(school, "tina", "post", where, f"plan {text}")
    zone = f"LOC{datetime.now(timezone.utc).hour - 12}"  # It is about noon there, so the day cannot change.

    def found(text, *options):
        lines = run(school, "tina", "history", "--search", text, *options, TZ=zone).splitlines()
        return " ".join(re.search(r"plan (\w+)", line)[1] for line in lines)

    everything = "one two three four five six"
    for text, expected in {
            "from:carla plan": "one", "FROM:@carla": "one", "from:me in:7B": "two", "in:#7b": "one two", "has:file": "two",
            'in:"lunch club" plan': "three", "in:@otto": "four", "in:otto": "four", "in:me": "five", "in:#8a": "six",
            '"in:box"': "one", "From: carla": "", "after:yesterday before:9999-01-01": everything, "after:today": "",
            "before:today": "", "after:9999-01-01": "", "after:00:00 from:carla": "one"}.items():
        assert found(text) == expected, text
    run(school, "carla", "login", "--save")
    assert run(school, None, "history", "--search", "from:me").endswith(" carla: plan one, in:box\n")
    assert found("after:today", "--after", "0") == "" and found("after:yesterday", "--limit", "1") == "six"
    for text, cause in {"has:link": "use has:file", "before:April": "YYYY-MM-DD", "from: carla": "without a space",
                        "-from:carla": "negated", "from:a from:b": "one author", 'from:"Carla Lee"': "login"}.items():
        assert cause in run(school, "tina", "history", f"--search={text}", status=USAGE), text
    assert "one room" in run(school, "tina", "history", "--search", "in:7b", "--to", "8a", status=USAGE)
    for text, cause in {"in:nowhere": "none of your rooms", "in:8a": "several", "from:zelda": "no user has this login"}.items():
        assert cause in run(school, "tina", "history", "--search", text, status=REFUSED), text


def test_an_admin_adds_a_bot_that_can_post(school):
    run(school, None, "user", "add", "spam", "--bot", status=REFUSED)
    run(school, None, "user", "add", "pingbot", "--bot", "--group", "7b", "--password", school.secret, token=school.token)
    run(school, "pingbot", "post", "--to", "7b", "pong")
    page = Herald(url(school.server), "tina", school.secret).request("GET", "/v1/messages?to=7b")
    assert [author["bot"] for author in page["authors"].values()] == [True]


def test_user_token_asks_for_an_admin_token_and_not_for_a_user(school):
    for user in None, "tina":
        error = run(school, user, "user", "token", "otto", status=USAGE)
        assert "--act-for GROUP" in error and "--user" not in error
