"""Erased text leaves the data directory: its backups after 7 days, and the copies that rotation does not reach after 30."""

import shutil

import pytest
from herald_harness import eventually
from herald_harness.backups import age, restore, uploader
from herald_harness.command import DONE, herald_run
from herald_harness.places import WallClock
from herald_harness.released import RELEASED, unpack
from herald_harness.room_requests import publish

MADE, KEEPING = "backup created", "keeping an old copy of the database for 30 days"
DAY, TEXT = 86400, b"my-private-diagnosis"


def files_with_text(directory):
    found = set()
    for path in directory.rglob("*"):
        try:
            if path.is_file() and TEXT in path.read_bytes():
                found.add(str(path.relative_to(directory)))
        except FileNotFoundError:  # The server has just deleted it.
            continue
    return found


def write_text(server):
    ann = uploader(server)
    ann.attach("to=team", ann.upload(TEXT))
    publish(server, ann.person, "note", content=TEXT.decode())


def erase(home, server):
    done = herald_run(home, "user", "erase", "ann", "--yes", "--data", server.directory)
    assert done.returncode == DONE and "backups keep it for 7 days" in done.stderr and "a reset for 30" in done.stderr, done


def test_old_copies_are_deleted_30_days_after_the_server_found_them_with_a_set_clock(start, tmp_path):
    clock, server = WallClock(tmp_path), start(backup_dir=None)
    data = server.directory
    write_text(server)
    server.stop()
    age(data / "backups")
    server = start(data=data, backup_dir=None)
    backup = data / server.wait_log(msg=MADE).fields["file"]
    server.stop()
    for name in "earlier-20200101T000000Z/cluster", "reset-20200101T000000Z", "earlier-mine":
        (data / name).mkdir(parents=True)
        shutil.copy(data / "state.db", data / name)
    (data / "reset-20200101T000000Z/link").symlink_to(data / "files")
    shutil.copy(data / "state.db", data / "before-upgrade.db")
    shutil.copy(backup, data / "backups/mine.backup")
    copies = files_with_text(data)

    def run_until_swept(ahead):
        clock.jump(ahead)
        with_clock = start(data=data, env=clock.env)  # Backups are off.
        with_clock.wait_log(msg=KEEPING, pattern="backups/files-")
        return with_clock

    run_until_swept(-20 * 365 * DAY).stop()
    run_until_swept(400 * DAY).stop()
    run_until_swept(0).stop()
    (data / "backups/files-00000000-1").mkdir()  # The sweep reaches this new folder last.
    run_until_swept(30 * DAY - 600).stop()
    assert files_with_text(data) == copies

    clock.jump(30 * DAY + 600)
    start(data=data, env=clock.env)
    kept = {name for name in copies if name.startswith(("state.db", "files/", "earlier-mine/", "backups/mine", "backups/files-"))}
    eventually(lambda: files_with_text(data) == kept, lambda: files_with_text(data) - kept)
    assert len(copies - kept) >= 4


@pytest.mark.long
def test_erased_text_leaves_the_default_backups_after_7_days(start, home, tmp_path):
    clock, server = WallClock(tmp_path), start()
    write_text(server)
    server.stop()
    for day in range(8):
        clock.jump(day * (DAY + 1))
        server = start(data=server.directory, backup_dir=None, env=clock.env)
        server.wait_log(msg=MADE)
        if day == 0:
            erase(home, server)
            eventually(lambda: not list(server.directory.glob("files/*")), "the file is unlinked")
        server.stop()
        assert bool(files_with_text(server.directory)) == (day < 7), (day, files_with_text(server.directory))


@pytest.mark.long
def test_erased_text_leaves_the_copies_of_an_upgrade_and_a_restore_after_30_days(start, home, tmp_path):
    unpack(RELEASED / "7c1c9cca/diagnosis", tmp_path / "recorded")
    clock, data = WallClock(tmp_path), tmp_path / "recorded/data"
    server = start(data=data, backup_dir=None)
    backup = server.wait_log(msg=MADE).fields["file"]
    server.stop()
    assert herald_run(home, "cluster", "reset", "--yes", "--data", data).returncode == DONE
    restore(home, backup, data, "--yes")

    server = start(data=data, backup_dir=None, backup_keep=1, backup_every="1s", env=clock.env)
    server.wait_log(msg=KEEPING, pattern="backups/files-")
    erase(home, server)
    for days in 29, 30:
        clock.jump(days * DAY + 600)
        server.wait_log(msg=MADE, count=2, after=server.log_length())
        expected = {"before-upgrade.db", "backups", next(data.glob("reset-*")).name} if days == 29 else set()
        eventually(lambda: {name.partition("/")[0] for name in files_with_text(data)} == expected,  # noqa: B023
                   lambda: files_with_text(data), 90)
    assert list(data.glob("backups/*.backup"))
    eventually(lambda: not (data / "old_copies").exists(), "the record is deleted")
