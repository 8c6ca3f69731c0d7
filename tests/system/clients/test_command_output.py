"""What `herald` prints for a change and for a list: on a terminal, with --json, and in a pipe."""

import json
import re
import socket
from datetime import datetime, timedelta, timezone

import pytest
from herald_harness.client_libraries import Setup
from herald_harness.command import DONE, REFUSED, UNREACHABLE, USAGE, Command, herald_run, terminal_lines
from herald_harness.mattermost import Export, Move
from herald_harness.places import FakeTime

PNG = b"\x89PNG\r\n\x1a\n" + bytes(40)


class Site(Setup):
    """Runs each command as ann if its line starts with "ann: ", and otherwise as the admin on the server."""

    def __init__(self, start, home):
        super().__init__(start)
        self.home, self.picture = home, home / "dot.png"
        self.picture.write_bytes(PNG)

    def words(self, line, *more):
        words = [*line.removeprefix("ann: ").split(), *more]
        if line.startswith("ann: "):
            return [*words, "--server", self.direct, "-u", "ann", f"--password={self['ann'].secret}"]
        return [*words, "--data", self.server.directory]

    def pipe(self, line, *more, status=DONE, **how):
        done = herald_run(self.home, *self.words(line, *more), **how)
        assert done.returncode == status, done
        return done

    def objects(self, line, *more, **how):
        return [json.loads(text) for text in self.pipe(line, *more, "--json", **how).stdout.splitlines()]

    def terminal(self, line, *more, **environment):
        return terminal_lines(self.home, *self.words(line, *more), **environment)

    def table(self, line, **environment):
        """Returns a dictionary for each row. Cutting the rows at the headings also checks the alignment."""
        heading, *rows = self.terminal(line, **environment)
        columns = list(re.finditer(r"\S+( \S+)*", heading))
        ends = [column.start() for column in columns[1:]] + [None]
        assert heading.isupper() and not any(text.endswith(" ") for text in [heading, *rows])
        return [{column[0]: row[column.start():end].rstrip() for column, end in zip(columns, ends)} for row in rows]

    def attach(self):
        [posted] = self.objects("ann: post --to 7b --attach", self.picture)
        [message] = [one for one in self.messages() if one["id"] == posted["id"]]
        return message["files"][0]["id"]


@pytest.fixture
def site(start, home):
    return Site(start, home)


def test_a_post_is_reported_once_with_its_id(site):
    assert site.pipe("ann: post --to 7b quiet").stdout == ""
    assert site.terminal("ann: post --to 7b shown") == [f"posted message {site.messages()[-1]['id']} to 7b"]
    assert site.objects("ann: post --with bob hi") == [{"posted": 1, "with": "bob", "id": site.messages("with=ann")[-1]["id"]}]
    assert site.objects("ann: post --to 7b -", input="one\ntwo\n") == [{"posted": 2, "to": "7b"}]
    assert site.terminal("ann: post hello") == ["posted 1 message to the public stream"]
    number = int(site.pipe("ann: post --to 7b --key k once").stdout)
    assert site.objects("ann: post --to 7b --key k once") == [{"posted": 1, "to": "7b", "id": number}]
    assert site.terminal("ann: post --to 7b --key k once") == [f"posted message {number} to 7b"]
    done = herald_run(site.home, *"post --to 7b --as bob hi --json --server".split(), site.direct, HERALD_TOKEN=site.backend)
    assert json.loads(done.stdout) == {"posted": 1, "to": "7b", "id": site.messages()[-1]["id"]}


def test_changes_of_messages_are_reported_except_in_a_pipe(site):
    first, second, third, fourth = (site.post("ann", "text")["id"] for _ in range(4))
    assert site.terminal(f"ann: message edit {first} new") == [f"edited message {first}"]
    assert site.objects(f"ann: message edit {first} newer") == [{"edited": first}]
    assert site.objects(f"ann: message delete {first} {second}") == [{"deleted": first}, {"deleted": second}]
    assert site.terminal(f"ann: message delete {third}") == [f"deleted message {third}"]
    assert site.terminal("message purge --by bob --to 7b --yes") == ["deleted all messages by bob in 7b"]
    assert site.objects("message purge --to 8a --yes") == [{"purged": True, "to": "8a"}]
    for line in f"ann: message edit {fourth} new", f"ann: message delete {fourth}", "message purge --to 7b --yes":
        done = site.pipe(line)
        assert (done.stdout, done.stderr) == ("", "")


def test_changes_of_files_are_reported_except_in_a_pipe(site):
    first, second, third, _ = (site.attach() for _ in range(4))
    copy = site.home / "copy"
    assert site.terminal("ann: file get", first, copy) == [f"wrote {copy}"]
    assert site.objects("ann: file get --force", first, copy) == [{"wrote": str(copy), "id": first}]
    assert site.pipe("ann: file get --json", first, "-").stdout == PNG.decode("utf-8", "backslashreplace")
    assert site.terminal("ann: file delete", first) == [f"deleted the file {first}"]
    assert site.objects("ann: file delete", second) == [{"deleted": second}]
    assert site.terminal("file logo", site.picture) == ["set the logo"]
    assert site.objects("file logo", "") == [{"logo": False}]
    for words in ("ann: file get --force", third, copy), ("ann: file delete", third), ("file logo", site.picture):
        assert site.pipe(*words).stdout == ""
    assert site.objects("file purge ann --yes") == [{"purged": "ann", "files": 1, "bytes": len(PNG)}]
    assert site.terminal("file purge ann --yes") == ["deleted 0 files (0 B) of ann"]


def test_groups_rooms_and_users_say_what_has_happened(site):
    assert site.terminal("group add 7b") == ["7b: already exists"] and site.pipe("group add 7b").stdout == ""
    assert site.objects("group add 7b") == [{"group": "7b", "made": False}]
    assert site.terminal("group rename 8a 9a") == ["renamed 8a to 9a"]
    assert site.terminal("group delete 9a --yes") == ["9a: deleted the group and all its messages"]
    site.pipe("ann: room create lunch")
    assert site.terminal("room delete lunch --yes") == ["@lunch: deleted the room and all its messages"]
    site.post("bob", "text")
    assert "exported 1 message and 0 files;" in site.pipe("user export-data bob", site.home / "bob").stderr
    assert site.terminal("user disable bob")[1].startswith("The user can no longer sign in.")
    assert site.terminal("user disable ann bob")[2].startswith("These users can no longer sign in.")
    assert site.terminal("user erase bob --yes") == [f"erased the account and the data of {site['bob'].uuid}"]


def test_logout_prints_an_object(site):
    words = ["ann", "--server", f"127.0.0.1:{site.server.port}"]
    assert herald_run(site.home, "login", *words, "--save", f"--password={site['ann'].secret}").returncode == DONE
    assert json.loads(herald_run(site.home, "logout", *words, "--json").stdout) == {"removed": "ann"}


def test_commands_that_write_a_file_or_a_data_directory_print_an_object(site):
    backup, users, data = site.home / "all.backup", site.home / "users.csv", site.home / "restored"
    assert site.objects("user export", users) == [{"wrote": str(users), "users": 2}]
    assert [user["login"] for user in site.objects("user export")] == ["ann", "bob"]
    for line in "user export --format csv --json", "backup - --json":
        assert site.pipe(line, status=USAGE).stdout == ""
    [line] = site.terminal("backup", backup)
    assert re.fullmatch(rf"{backup}: \d+ KiB, database revision \d+\.\d+", line)
    done = site.pipe("backup", backup)
    assert (done.stdout, done.stderr) == ("", "")
    [saved] = site.objects("backup", backup)
    assert (saved["wrote"], saved["bytes"], saved["revision"]) == (str(backup), backup.stat().st_size, line.split()[-1])

    def offline(*words):
        return json.loads(herald_run(site.home, *words, "--data", data, "--json").stdout)
    restored = offline("restore", backup)
    assert (restored["restored"], restored["accounts"], restored["messages"]) == (str(data), 2, 0)
    assert offline("shrink")["bytes"] == (data / "state.db").stat().st_size
    reset = offline("cluster", "reset")
    assert reset["reset"] and (data / reset["folder"] / "state.db").exists()
    assert offline("cluster", "reset") == {"reset": False, "directory": str(data)}


def test_an_import_of_messages_prints_an_object_and_keeps_its_text_on_standard_error(start, home):
    move = Move(start, home, Export().channel("town").user("ann", "town").post("town", "ann", "hello"))
    for options, imported in ([], False), (["--yes"], True):
        done = move.run("--json", *options)
        totals = json.loads(done.stdout)
        assert (totals["imported"], totals["messages"]) == (imported, 1) and "Rooms:" in done.stderr


def test_lists_are_tables_on_a_terminal(site):
    site.attach()
    site.post("bob", "hi", "with=ann")
    for line in ("group mute 7b bob", "ann: room create lunch --private", "ann: room add lunch bob", "unix add ann",
                 "webhook add alerts --to 7b --as robot", "webhook add log --accounts --url https://example.org/secret",
                 "signup add --group 7b --uses 3", "app add wiki --group 7b --group 8a --redirect https://example.org/",
                 'app claim add wiki role ["editor"] --group 7b'):
        site.pipe(line)
    site.app_password("ann")
    for line, expected in (
            ("group list", {"GROUP": "7b", "MEMBERS": "2"}),
            ("group list 7b", {"LOGIN": "bob", "STATUS": "muted"}),
            ("list users", {"LOGIN": "ann"}),
            ("list uuids", {"UUID": site["ann"].uuid}),
            ("ann: rooms", {"NAME": "bob", "KIND": "direct", "UNREAD": "1"}),
            ("ann: room list", {"ROOM": "@lunch", "MEMBERS": "2", "STATUS": "private, joined"}),
            ("ann: room joins lunch", {"USER": "bob", "EVENT": "was added by ann"}),
            ("ann: file list", {"SIZE": "48 B", "STATE": "attached", "NAME": "dot.png"}),
            ("file usage", {"SIZE": "48 B", "FILES": "1", "LOGIN": "ann"}),
            ("credential list ann", {"KIND": "app_password", "LABEL": "bot"}),
            ("unix list", {"NAME": "ann", "HOME": "/home/ann", "USER": "ann"}),
            ("webhook list", {"NAME": "alerts", "KIND": "incoming", "ROOM": "7b", "BOT OR RECEIVER": "robot"}),
            ("webhook list", {"NAME": "log", "KIND": "outgoing", "BOT OR RECEIVER": "https://example.org"}),
            ("signup list", {"USED": "0", "LIMIT": "3", "GROUPS": "7b"}),
            ("app list", {"NAME": "wiki", "ADMITS": "7b, 8a"}),
            ("app claim list wiki", {"CLAIM": "role", "VALUE": '["editor"]', "FOR GROUP": "7b"})):
        rows = site.table(line)
        assert any(expected.items() <= row.items() for row in rows), (line, rows)
    assert site.table("group list 8a") == [{"LOGIN": "ann"}, {"LOGIN": "bob"}]  # An empty column is left out.
    assert site.terminal("signup requests") == ["ID  LOGIN  E-MAIL  GUEST  GROUPS  NAME"]
    assert site.pipe("signup requests").stdout == ""


def test_a_terminal_shows_every_time_in_the_local_zone(site):
    site.pipe("ann: room create lunch")
    site.pipe("ann: room add lunch bob")
    for line, column in ("list all", "CREATED"), ("user history ann", "TIME"), ("ann: room joins lunch", "TIME"):
        shown = datetime.strptime(site.table(line, TZ="XYZ-9")[0][column] + " +0900", "%Y-%m-%d %H:%M:%S %z")
        assert abs(datetime.now(timezone.utc) - shown) < timedelta(minutes=10), line


def test_a_post_that_fails_before_its_first_message_reports_no_success(site):
    assert site.pipe("post --raw --json -", input="{\n", status=REFUSED).stdout == ""


@pytest.mark.parametrize("line", ["list 7b", "add 7b ann", "remove 7b ann", "rename 7b 8b", "delete 7b", "mute 7b ann",
                                  "unmute 7b ann", "promote 7b ann", "demote 7b ann", "speakers 7b", "options 7b"])
def test_group_commands_exit_with_3_without_a_server(home, line):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"http://127.0.0.1:{closed.getsockname()[1]}"
        done = herald_run(home, "group", *line.split(), "--server", address, "--timeout", "50ms", HERALD_TOKEN="token")
    assert done.returncode == UNREACHABLE, done


def test_an_import_exits_with_3_if_the_server_is_lost_during_a_lookup(site):
    users = site.home / "users.csv"
    users.write_text("email,uid\ncy@example.org,1007\n")
    site.proxy.rule = lambda request: "lose" if "login=" in request else "pass"
    done = herald_run(site.home, "user", "import", users, "--server", site.address, "--timeout", "300ms", HERALD_TOKEN=site.token)
    assert done.returncode == UNREACHABLE, done


@pytest.mark.long
def test_a_backup_says_once_that_it_waits_for_a_silent_server(start, home, plain, monkeypatch):
    monkeypatch.setenv("HERALD", str(plain / "herald"))
    clock = FakeTime(home)
    with socket.create_server(("127.0.0.1", 0)) as silent:
        address = f"http://127.0.0.1:{silent.getsockname()[1]}"
        command = start.keep(Command(home, "backup", home / "all.backup", "--server", address, "--timeout", "20m",
                                     HERALD_TOKEN="token", **clock.env))
        silent.settimeout(10)
        with silent.accept()[0] as connection:
            assert connection.recv(4096).startswith(b"GET /v1/backup")
            clock.set(310)
            command.wait_err("still waiting: the server has sent nothing for 5 minutes")
            clock.set(1300)
            command.expect_exit(UNREACHABLE)
    assert len(command.err) == 2 and "--timeout" in command.err[1] and command.out == []
