"""A failed `herald message import` names its cause, and leaves the database and the folder of files unchanged."""

import contextlib
import itertools
import json
import os
import pty
import re
import shlex
import shutil
import signal
import struct
import subprocess
import time
import zipfile
import zlib

import pytest
from herald_harness import eventually, run
from herald_harness.command import DONE, REFUSED, UNKNOWN, USAGE, command_environment, herald, herald_run
from herald_harness.files import contents
from herald_harness.mattermost import Export, Move, digest, leftovers, write_zip
from herald_harness.server import is_sanitized
from herald_harness.write_faults import WriteFaults

MIB = 1 << 20


def small():
    export = Export().channel("town").user("ann", "town")
    for number in range(2):
        export.post("town", "ann", f"post {number}", attachments=[export.file("notes.txt", contents(3000, number))])
    return export


@pytest.fixture
def move(start, tmp_path):
    return Move(start, tmp_path, small())


def refuses_entries(move, entries, **more):
    return move.refuses(archive=write_zip(move.home / "bad.zip", entries), **more)


def with_line(move, line):
    return move.export.entries(move.export.text() + line)


def patch_entry(archive, name, crc, size):
    """Changes what both headers of an entry state."""
    with zipfile.ZipFile(archive) as opened:
        entry = opened.getinfo(name)
    stated = struct.pack("<III", entry.CRC, entry.compress_size, entry.file_size)
    data = archive.read_bytes()
    assert data.count(stated) == 2
    archive.write_bytes(data.replace(stated, struct.pack("<III", crc, entry.compress_size, size)))
    return archive


# --- the server and the command line --------------------------------------------------------------------------------------


def test_it_needs_a_stopped_server_with_a_database(move, tmp_path):
    running = herald_run(tmp_path, *move.words("--yes"))
    assert running.returncode == REFUSED and "stop the server first" in running.stderr and move.texts("ann") == []
    missing = herald_run(tmp_path, *move.words("--yes")[:3], HERALD_DATA=str(tmp_path / "missing"))
    assert missing.returncode == REFUSED and "has no database" in missing.stderr and not (tmp_path / "missing").exists()
    for option in "--server=localhost", "--user=ann", "--timeout=1s":
        assert "is not an option of message import" in move.refuses(option, status=USAGE)


def test_a_second_import_is_refused(move):
    move.run("--yes")
    assert "restore a backup from before the first import" in move.refuses()


def test_an_unknown_team_is_a_usage_error_that_lists_the_teams(move):
    move.export.add("team", name="empty")
    assert "no team Acme; its teams are: acme, empty" in move.refuses("--open", "acme", "--open", "Acme", status=USAGE)


# --- the archive and its lines ---------------------------------------------------------------------------------------------


def test_a_file_that_is_no_export_is_refused(move, tmp_path):
    text = move.export.text()
    assert "cannot open" in move.refuses(archive=tmp_path / "missing.zip")
    assert "not a folder or a pipe" in move.refuses(archive=tmp_path)
    whole = write_zip(tmp_path / "whole.zip", move.export.entries()).read_bytes()
    for content in text, whole[:-30], b"":
        (tmp_path / "bad.zip").write_bytes(content)
        assert "not a ZIP archive, or it is incomplete" in move.refuses(archive=tmp_path / "bad.zip")
    for names in ["data/upload.jsonl"], ["import.json"], ["a/b/import.jsonl"]:
        assert "has no .jsonl file at its top" in refuses_entries(move, dict.fromkeys(names, text))
    assert "more than one .jsonl file" in refuses_entries(move, {"a.jsonl": text, "b.jsonl": text})
    assert "compression method 12" in move.refuses(archive=write_zip(tmp_path / "bad.zip", {"a.jsonl": text}, zipfile.ZIP_BZIP2))
    (tmp_path / "bad.zip").write_bytes(whole.replace(b"\x14\0\0\0\x08\0", b"\x14\0\x01\0\x08\0"))
    assert "is encrypted" in move.refuses(archive=tmp_path / "bad.zip")
    for other, cause in [(text.replace(b'"version":1', b'"version":2'), "line 1: the export's version is not 1"),
                         (text.partition(b"\n")[2], "line 1: the .jsonl file does not start with a version line"),
                         (b"", "does not start with a version line"), (text.decode().encode("utf-16"),
                                                                       "is UTF-16 text; save it as UTF-8")]:
        assert cause in refuses_entries(move, move.export.entries(other))


def test_a_bad_line_is_refused_with_its_number(move):
    for line, cause in [(b'{"type":"post",\n', "JSON parse error"), (b'{"type":"post","post":"\xff"}\n', "the line is not UTF-8"),
                        (b" " * (64 * MIB) + b"{}\n", "the line is longer than 64 MiB"),
                        (b'{"type":"user","user":{"username":"ann"}}', "line 3 has a user with the same name"),
                        (b'{"type":"bot","bot":{"username":"ann"}}', "line 3 has a user with the same name"),
                        (b'{"type":"channel","channel":{"team":"acme","name":"town"}}',
                         "line 2 has a channel with the same name"),
                        (b'{"type":"user","user":{"username":"bob","delete_at":true}}',
                         "the field delete_at is missing or invalid"),
                        (b'{"type":"channel","channel":{"name":"pay"}}', "the field team is missing or invalid")]:
        assert f"bad.zip, line 6: {cause}" in refuses_entries(move, with_line(move, line))


def test_an_archive_or_a_line_that_is_cut_off_is_refused(move, tmp_path):
    inner = write_zip(tmp_path / "inner.zip", small().entries()).read_bytes()
    move.export.post("town", "ann", "an older export", attachments=[move.export.file("export.zip", inner)])
    whole = write_zip(tmp_path / "whole.zip", move.export.entries(), zipfile.ZIP_STORED).read_bytes()
    # After the last cut, the file ends like a complete archive.
    for end in 10, whole.index(b"post 1"), whole.rindex(b"PK\1\2"), len(whole) - 8, whole.index(inner) + len(inner):
        (tmp_path / "bad.zip").write_bytes(whole[:end])
        assert "not a ZIP archive, or it is incomplete" in move.refuses(archive=tmp_path / "bad.zip"), end
    for line in b"{", b'{"type":"post","post":{}', '{"type":"post","post":"é'.encode()[:-1]:
        error = refuses_entries(move, with_line(move, line))
        assert "line 7: the .jsonl file ends within this line, so the export is cut short" in error


def test_an_export_whose_job_has_failed_is_reported_wherever_it_ends(start, tmp_path):
    export = Export().channel("town").user("ann", "town").user("bob", "town")
    export.lines[2]["user"]["teams"][0]["channels"][0]["msg_count"] = 5
    for _ in range(2):
        export.post("town", "ann", "root", ("bob", "reply"))
    export.add("direct_channel", participants=[{"username": "ann", "msg_count": 3}, {"username": "bob", "msg_count": 2}])
    for _ in range(3):
        export.direct(["ann", "bob"], "ann", "hello", attachments=[export.file("notes.txt", b"notes")])
    move, lines, files = Move(start, tmp_path, export), export.lines, list(export.files.items())

    def signs(line_count, file_count, *options):
        export.lines, export.files = lines[:line_count], dict(files[:file_count])
        done = move.run("--json", *options)
        warning = done.stderr.partition("Warning: the export seems cut short.\n")[2]
        assert json.loads(done.stdout)["seems_cut_short"] == ("mmctl export job show ID" in warning)
        return " ".join(re.findall(r"\d+ messages in \w+, but the export has \d+|no direct|last attachment", warning))
    assert signs(10, 3) == ""
    assert signs(10, 2) == "last attachment"
    assert signs(8, 0) == "3 messages in conversations, but the export has 1 last attachment"
    assert signs(6, 0) == signs(2, 0) == "no direct"
    assert signs(5, 0) == "5 messages in channels, but the export has 2 no direct"
    del lines[0]["info"]  # A converter's export often has no conversations.
    assert signs(6, 0) == ""
    assert signs(7, 0, "--yes") == "3 messages in conversations, but the export has 0"


def test_a_damaged_attachment_is_refused_and_the_earlier_files_are_removed(move, tmp_path):
    archive = write_zip(tmp_path / "bad.zip", move.export.entries())
    patch_entry(archive, list(move.export.entries())[-1], 1, 3000)
    assert "line 5: the ZIP archive is damaged, because an entry has a wrong size or checksum" in move.refuses(archive=archive)


@pytest.mark.parametrize("position", [0, -1], ids=["lines", "attachment"])
def test_an_entry_that_expands_past_its_stated_size_is_refused_in_little_memory(move, tmp_path, position):
    """The stated size and checksum are those of the entry's beginning, so only the surplus can reveal the fault."""
    entries = move.export.entries()
    name, start = list(entries.items())[position]
    archive = patch_entry(write_zip(tmp_path / "bomb.zip", entries | {name: start + bytes(100 * MIB)}), name, zlib.crc32(start),
                          len(start))
    # AddressSanitizer reserves more address space than any useful limit allows.
    limits = ["prlimit", f"--fsize={MIB}", *([] if is_sanitized(herald()) else [f"--data={32 * MIB}"])]
    assert "an entry expands past its stated size" in move.refuses(archive=archive, under=limits)


# --- users -----------------------------------------------------------------------------------------------------------------


def test_active_users_without_an_account_are_listed_with_commands_that_work(move, tmp_path):
    move.export.user("new", last_name="O'Neil").user("-dash").user("moved").user("married").user("unverified").user("renamed")
    move.account("moved", "Moved Lee", "old@example.org")
    move.account("married", "Married Kim", "married@example.org")
    move.account("unverified", "", "unverified@example.org", verified=False)
    move.account("r.lee", "Renamed Lee", "renamed@example.org")
    error = move.refuses()
    assert "6 active users have no account" in error and "belongs to another person" in error
    assert 'line 8: moved, "Moved Lee": the account moved is "Moved Lee" with the address old@example.org; for the same' in error
    move.serve()
    for command in re.findall(r"^herald: line .*: herald (.*)$", error, re.M):
        done = herald_run(tmp_path, *shlex.split(command), HERALD_DATA=str(move.data))
        assert done.returncode == DONE, done
    move.run()
    move.export.user("two words").user("mailless", email="").user("left", email="", delete_at=5)
    error = move.refuses()
    assert "not a valid login" in error and "--default-email-domain users.invalid" in error and "2 active users" in error
    move.export.user("anonymous").user("local", email="local@my_host.lan")
    error = move.refuses()
    assert (error.count("not a valid login"), error.count("no valid e-mail"), error.count("herald user add")) == (2, 2, 0)


def test_an_account_that_only_has_the_address_gets_the_advice_for_another_person(move):
    move.export.user("new")
    move.account("old", "", "new@example.org")
    assert "belongs to another person" in move.refuses()


def test_two_spellings_of_a_login_cannot_share_an_account(move):
    move.export.user("ANN", email="ann@example.org").direct(["ANN"], "ANN", "a note")
    assert "line 6: line 3 has a user who matches the same account" in move.refuses()


# --- limits ----------------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("setting, value, line", [("herald.history.size", "64KiB", 6), ("herald.files.size", "5000", 5),
                                                  ("herald.files.size", "0", 4)])
def test_an_import_above_a_size_limit_is_refused_with_a_setting_that_suffices(move, tmp_path, setting, value, line):
    move.export.post("town", "ann", "x" * 65_000)
    move.set(setting, value)
    error = move.refuses()
    assert f"line {line}: the import exceeds {setting}" in error
    command = re.search(r"run herald (.*),", error)[1]
    assert herald_run(tmp_path, *command.split(), "--data", move.serve().data).returncode == DONE
    assert "Imported 3 messages" in move.run("--yes").stdout


def test_a_user_in_too_many_rooms_is_refused(move):
    for number in range(1000):
        move.export.channel(f"c{number}", display_name="Same")
    move.export.lines[2]["user"]["teams"][0]["channels"] += [{"name": f"c{number}"} for number in range(1000)]
    assert "line 3: ann would be a member of more than 1,000 rooms" in move.refuses()


def test_files_are_not_written_to_an_empty_mount_point(move):
    (move.stop().data / "files_volume").touch()
    assert "the folder files in the data directory is not mounted" in move.refuses()


# --- interruptions ---------------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("number", [signal.SIGKILL, signal.SIGINT, 0], ids=["kill", "interrupt", "full disk"])
def test_an_interruption_at_any_step_leaves_nothing_or_everything(move, tmp_path, number):
    faults, original, outcomes = WriteFaults(tmp_path), move.stop().data, set()
    before, move.data = digest(original), tmp_path / "copy"
    for step in itertools.count():
        shutil.rmtree(move.data, ignore_errors=True)
        shutil.copytree(original, move.data)
        done = herald_run(tmp_path, *move.words("--yes"), **faults.at(step, number))
        if "injected" not in done.stdout:
            break
        left = leftovers(move.data)
        # The next start or import removes what a killed import has left.
        is_complete = herald_run(tmp_path, *move.words()).returncode == REFUSED
        assert len(leftovers(move.data)) == 2 * is_complete and (digest(move.data) != before) == is_complete, (step, done)
        if number != signal.SIGKILL and done.returncode != UNKNOWN:
            assert done.returncode == (DONE if is_complete else REFUSED), (step, done)
        if number == signal.SIGINT:
            assert len(left) == 2 * is_complete and (is_complete or "cancelled" in done.stderr), (step, done)
        outcomes.add(is_complete)
    assert outcomes == {False, True} and done.returncode == DONE


def test_the_next_start_removes_the_files_of_a_killed_import_and_no_others(move, tmp_path):
    faults, before = WriteFaults(tmp_path), digest(move.stop().data)
    other = move.data / "files" / "0b0e5c0a-3f0e-4c56-9d0c-5a3f6f0f2a11"
    other.parent.mkdir(mode=0o700)
    other.touch()
    for step in itertools.count():
        assert herald_run(tmp_path, *move.words("--yes"), **faults.at(step, signal.SIGKILL)).returncode == -signal.SIGKILL
        if len(leftovers(move.data)) == 4:
            break
    assert digest(move.data) == before
    assert move.serve().texts("ann") == [] and leftovers(move.data) == [other.name]


def test_a_terminal_shows_the_progress_and_no_server_starts_meanwhile(move, tmp_path):
    ours, theirs = pty.openpty()
    env = command_environment(tmp_path, **WriteFaults(tmp_path).at(4, signal.SIGSTOP))
    with open(ours, "rb", buffering=0) as screen, subprocess.Popen([herald(), *map(str, move.stop().words("--yes"))], env=env,
                                                                   stdout=subprocess.DEVNULL, stderr=theirs) as command:
        os.close(theirs)
        assert os.WIFSTOPPED(os.waitpid(command.pid, os.WUNTRACED)[1])
        try:
            stopped = time.monotonic()
            assert "import is using the data directory" in run(data=move.data, listen="127.0.0.1:0").stderr
            eventually(lambda: time.monotonic() > stopped + 0.3, "the import has taken long enough to show its progress")
        finally:
            command.send_signal(signal.SIGCONT)
        shown = b""
        with contextlib.suppress(OSError):  # A closed terminal ends with EIO.
            while piece := screen.read(4096):
                shown += piece
    assert command.returncode == DONE and re.search(rb"\r\[=*> *\] \d+%  \d messages", shown), shown
