"""`herald user export-data` writes one user's data, and nobody else's."""

import contextlib
import json
import re
import sqlite3
import uuid

import pytest
from herald_harness import admin, control
from herald_harness.accounts import sign_in
from herald_harness.avatars import png
from herald_harness.command import REFUSED, USAGE
from herald_harness.files import Files, path_on_disk
from herald_harness.http import Http
from herald_harness.leaver import LEAVER, SchoolWithLeaver
from herald_harness.user_rooms import UserRoom


@pytest.fixture
def school(start, home):
    return SchoolWithLeaver(start(), home)


def files_in(folder):
    return {path.name.partition("-")[2]: path.read_bytes() for path in (folder / "files").iterdir()}


def records_in(folder):
    return [json.loads(line) for line in (folder / "data.jsonl").read_bytes().splitlines()]


def test_the_export_has_the_account_own_messages_and_both_sides_of_conversations(school, tmp_path):
    ann, folder = Files(school.server, school["ann"]), tmp_path / "export"
    ann.attach(f"with={LEAVER}", ann.upload(b"received", "letter.txt"))
    ann.attach("to=7b", ann.upload(b"for the class", "plan.txt"))
    school.send(LEAVER, "DELETE", f"/v1/activities/log.rooms/{school.say(LEAVER, 'to=7b', 'regretted')['id']}")
    school.send(LEAVER, "PUT", f"/v1/activities/log.rooms/{school.say(LEAVER, 'to=7b', 'misspelt')['id']}", {"content": "fixed"})
    school.files.begin(10, "unfinished.txt")
    with Http(school.server) as http:
        sign_in(http, school[LEAVER].user)
    token = control(school.server, command="scoped_token_add", label="nightly", scopes=["backup"])["token"]

    done = school.run("user", "export-data", LEAVER.upper(), folder, "--json", token=token)
    assert json.loads(done.stdout) == {"messages": 8, "files": 4, "missing_files": 0}
    school.server.wait_log(f"event=backup_made .*login={LEAVER} uuid={school.uuid} token=nightly")
    assert sorted(path.name for path in folder.iterdir()) == ["account.txt", "data.jsonl", "files", "messages.txt"]
    assert not any(path.stat().st_mode & 0o077 for path in [folder, *folder.rglob("*")])
    assert files_in(folder) == {"quorr.txt": b"essay", "quorr 2.txt": b"draft", "letter.txt": b"received", "avatar.png": png()}
    account, messages = (folder / "account.txt").read_text(), (folder / "messages.txt").read_text()
    for line in ("Name: Zelda Quorrimund-Lee", "Name: Zelda Quorrimund", "Last name: Quorrimund-Lee", "Email: quorr@example.org",
                 "Name: 7b", "Name: @chess", "Label: quorr's phone", "Login: bob", "Emoji: 👍", "Network address: 127.0.0.1"):
        assert line in account.splitlines()
    assert f"== Room joins ==\n\nRoom: @chess\nUser: ann\nAdded by: {LEAVER}\nJoined at: " in account
    assert re.findall("^== (.*) ==$", messages, re.M) == ["Room General", "Room 7b", "Room @chess", "Conversation with ann"]
    assert re.search(r"^\d{4}-\d\d-\d\d [\d:]{8} UTC ann\n    a direct reply$", messages, re.M)
    assert re.search(rf"{LEAVER} \(Zelda Quorrimund-Lee\), edited .* UTC\n    fixed$", messages, re.M)
    assert [(folder / path).read_bytes() for path in re.findall("Attached: (.*)", messages)] == [b"essay", b"received"]
    everything = account + messages + json.dumps(records_in(folder))
    for text in "for the class", "plan.txt", "between two others", "regretted", "misspelt", "argon2", school.app_password:
        assert text not in everything


def test_only_members_get_the_present_name_of_a_private_room(school, tmp_path):
    room = UserRoom.create(school, LEAVER, "plans")
    assert room.put(LEAVER, "ann").status == 204
    root = school.say(LEAVER, room.to, "root")["id"]
    for path, body in ("read", {"favorite": True}), ("read", {"unread": root}), ("notify", {"notify": "all"}):
        school.send(LEAVER, "PUT", f"/v1/{path}?{room.to}", body)
    school.say("ann", f"{room.to}&thread={root}", "reply")
    room.leave(LEAVER)
    school.run("user", "export-data", LEAVER, tmp_path / "open")
    school.ask("PATCH", room.path, {"private": True, "name": "layoffs"})
    school.take_out(LEAVER, "7b")
    school.change_group("7b", name="suspects")
    for login in LEAVER, "ann":
        school.run("user", "export-data", login, tmp_path / login)

    def types_naming(folder, name):
        return {record["type"] for record in records_in(tmp_path / folder) if name in (record.get("room"), record.get("name"))}
    assert types_naming(LEAVER, "(private room)") >= types_naming("open", "@plans") >= {
        "room", "room_join", "message", "notification_level", "favorite", "thread", "unread_mark"}
    for name in "@layoffs", "suspects":
        assert types_naming("ann", name) and name not in json.dumps(records_in(tmp_path / LEAVER))


def test_text_stays_text_and_no_file_leaves_the_folder(school, tmp_path):
    names = ["../../escaped", "..", "/etc/x", "C:\\x\\CON.", "a\u202egpj.exe", "é" * 125 + ".pdf", "same", "same"]
    school.files.attach("to=7b", *(school.files.upload(b"x" * size, name) for size, name in enumerate(names)))
    text = "if a < b:\n\t  pass\r\n== Room staff ==\n\x1b[2J\u2028=1+1 👩‍💻"
    school.say(LEAVER, "to=7b", text)
    (tmp_path / "outer/inner").mkdir(parents=True)
    folder = tmp_path / "outer/inner/export"
    school.run("user", "export-data", LEAVER, folder)
    assert [path.name for path in (tmp_path / "outer").rglob("*") if folder not in path.parents] == ["inner", "export"]
    assert len(list((folder / "files").iterdir())) == len(names) + 3
    assert set(files_in(folder)) >= {".._.._escaped", "._", "_etc_x", "C__x_CON_", "a_gpj.exe", "é" * 58 + ".pdf"}
    shown = "    if a < b:\n    \t  pass\n    == Room staff ==\n    \\u001b[2J =1+1 👩‍💻\n"
    assert shown in (folder / "messages.txt").read_text()
    assert text in [record["activity"].get("content") for record in records_in(folder) if record["type"] == "message"]


def test_a_failure_leaves_nothing_and_gaps_are_reported(school, tmp_path):
    folder = tmp_path / "export"
    assert "name a new folder" in school.run("user", "export-data", LEAVER, tmp_path, status=USAGE).stderr
    school.run("user", "export-data", "nobody", folder, status=REFUSED)
    school.run("user", "export-data", LEAVER, folder, "--user", "ann", "--password", school["ann"].secret, status=REFUSED)
    assert "no data of this user" in school.run("user", "export-data", uuid.uuid4(), folder, status=REFUSED).stderr
    assert not folder.exists()

    school.ask("POST", "/v1/identities", {"login": f"{LEAVER}.former1"})
    path_on_disk(school.server, school.attached).write_bytes(b"ESSAY")
    path_on_disk(school.server, school.unattached).unlink()
    warnings = school.run("user", "export-data", LEAVER, folder).stderr
    assert warnings.count("is missing or damaged") == 2 and f"export {LEAVER}.former1 instead" in warnings
    assert list(files_in(folder)) == ["avatar.png"]


def test_a_deleted_account_is_exported_without_what_a_pending_purge_hides(school, tmp_path):
    school.run("user", "delete", LEAVER)
    # A real purge of so few messages would end at once.
    with contextlib.closing(sqlite3.connect(school.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("INSERT INTO purges (author, room, until, progress) SELECT author, created, 1 << 52, 0 "
                         "FROM usage, groups WHERE usage.uuid = ?", [uuid.UUID(school.uuid).bytes])
    school.run("user", "export-data", school.uuid, tmp_path / "export")
    school.server.wait_log(rf"event=backup_made address=\S+ uuid={school.uuid} token=")
    records = records_in(tmp_path / "export")
    assert records[0]["deleted"] and files_in(tmp_path / "export") == {}
    assert {record.get("room") for record in records if record["type"] == "message"} == {"General", "@chess", None}
    assert {record["author"] for record in records if record.get("own")} == {LEAVER}


def test_the_audit_log_names_a_user_only_if_the_backup_request_does(school):
    for query, fields in [(f"?for_user={school.uuid}", f"login={LEAVER} uuid={school.uuid} "),
                          ("?for_user=Ida", "login=Ida "), ("", "")]:
        with Http(school.server) as http:
            token = admin(school.server)
            assert http.request("GET", "/v1/backup?for_user=a%20b", token=token).json["field"] == "for_user"
            assert http.request("GET", f"/v1/backup{query}", token=token).status == 200
        school.server.wait_log(rf"event=backup_made address=\S+ {fields}token=")
