"""What a restore does with the database that it replaces. test_restore_access.py has the rules of the replay."""

import contextlib
import json
import os
import shutil
import signal
import sqlite3
import subprocess

import pytest
from herald_harness import needs
from herald_harness.command import DONE, REFUSED, herald_run
from herald_harness.places import WallClock
from herald_harness.prompts import at_a_terminal
from herald_harness.released import RELEASED, unpack
from herald_harness.restoring import OPTIONS, Restorable
from herald_harness.server import run

UNREADABLE = "cannot read all the access that has ended in"
UNKNOWN = "revoked credentials work again"
KILL_AT_RENAME = """
#include <signal.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

int renameat(int from, const char *name, int to, const char *new_name) {
    static int count;
    if (++count == atoi(getenv("KILL_AT"))) raise(SIGKILL);
    return (int)syscall(SYS_renameat2, from, name, to, new_name, 0);
}
"""


@pytest.fixture
def site(home, tmp_path):
    """The user `leaver` is disabled after `backup`, and the user `newcomer` is created."""
    site = Restorable(home, tmp_path / "data")
    site.add_user("leaver")
    site.backup = site.back_up()
    site.herald("user", "disable", "leaver")
    site.add_user("newcomer")
    site.server.finish()
    yield site
    site.server.finish()


def users(site):
    return dict(site.query("SELECT login, disabled FROM accounts WHERE NOT admin"))


def folders(site):
    return sorted(site.data.glob("earlier-*"))


def execute(database, sql):
    with contextlib.closing(sqlite3.connect(database)) as connection, connection:
        connection.execute(sql)


def test_a_restore_asks_before_it_replaces_a_database_and_can_be_undone(site):
    refused = site.run("restore", site.backup)
    assert refused.returncode == REFUSED and "add --yes to set it aside" in refused.stderr
    status, shown = at_a_terminal(site.home, ["restore", site.backup, "--data", site.data], [("Continue", "n\n")])
    assert status == REFUSED and "1 later restriction of access will stay" in shown and "nothing was changed" in shown
    assert users(site) == {"leaver": 1, "newcomer": 0} and not folders(site) and not (site.data / "restoring").exists()

    status, shown = at_a_terminal(site.home, ["restore", site.backup, "--data", site.data], [("Continue", "y\n")])
    folder, = folders(site)
    assert status == DONE and str(folder) in shown and UNKNOWN not in shown and users(site) == {"leaver": 1}
    assert f"herald --data {site.data} user enable leaver  # leaver is disabled\n" in shown

    result = json.loads(site.herald("restore", folder / "state.db", "--exact", "--yes", "--json").stdout)
    assert users(site) == {"leaver": 1, "newcomer": 0}
    assert (result["restrictions"], result["folder"]) == (0, folders(site)[1].name)


def test_a_damaged_backup_leaves_the_database_in_place(site):
    site.backup.write_bytes(site.backup.read_bytes()[:-1])
    assert site.run("restore", site.backup, "--yes").returncode == REFUSED
    assert users(site) == {"leaver": 1, "newcomer": 0} and not folders(site)


def test_the_folder_of_a_reset_is_replayed_without_a_question(site):
    site.herald("cluster", "reset")
    assert "user enable leaver" in site.herald("restore", site.backup).stdout and users(site) == {"leaver": 1}


def test_an_unreadable_database_needs_a_confirmation_and_the_others_are_still_replayed(site):
    site.herald("cluster", "reset")
    (damaged := site.data / "earlier-20990101T000000Z").mkdir()
    (damaged / "state.db").write_bytes(b"not a database" * 1000)
    refused = site.run("restore", site.backup)
    assert refused.returncode == REFUSED and f"{UNREADABLE} {damaged}/state.db" in refused.stderr
    assert "add --yes" in refused.stderr and not (site.data / "state.db").exists()
    assert UNKNOWN in site.herald("restore", site.backup, "--yes").stderr and users(site) == {"leaver": 1}


def test_a_change_log_that_does_not_reach_back_to_the_backup_is_reported(site):
    execute(site.data / "state.db", "DELETE FROM changes WHERE clock < (SELECT max(clock) FROM changes)")
    assert "its change log no longer reaches back to the backup" in site.herald("restore", site.backup, "--yes").stderr


def test_a_database_with_another_history_changes_nothing(site, tmp_path):
    other = Restorable(site.home, tmp_path / "other")
    other.herald("settings", "set", "herald.direct", "off")
    other.server.finish()
    done = other.herald("restore", site.backup, "--yes")
    assert (done.stdout, users(other), other.query("SELECT * FROM settings")) == ("", {"leaver": 0}, [])
    assert UNKNOWN in done.stderr and UNREADABLE not in done.stderr


@pytest.mark.parametrize("is_reset", [False, True])
def test_a_backup_of_a_trial_server_keeps_what_the_original_server_has_ended_meanwhile(site, tmp_path, is_reset):
    site.start()
    site.add_user("late")
    first = site.back_up()
    site.herald("user", "disable", "newcomer")
    trial = Restorable(site.home, tmp_path / "trial")
    trial.restore(first)
    site.herald("user", "disable", "late")
    trial.herald("user", "enable", "leaver")
    backup = trial.back_up()
    trial.server.finish()
    site.server.finish()
    if is_reset:
        site.herald("cluster", "reset")
        next(site.data.glob("reset-*")).rename(site.data / "reset-20990101T000000Z")
    site.herald("restore", backup, "--yes")
    assert users(site) == {"leaver": 0, "newcomer": 1, "late": 1}


def test_a_restore_warns_if_the_database_that_continued_the_backup_is_gone(site):
    site.start()
    newer = site.back_up()
    site.restore(site.backup)
    site.add_user("latest")
    shutil.rmtree(folders(site)[0])
    assert UNKNOWN in site.restore(newer).stderr


def test_a_clock_that_was_ahead_hides_no_revocation(site, tmp_path):
    clock = WallClock(tmp_path)
    clock.jump(3 * 86400)
    site.server = site.server.restart(env=clock.env, **OPTIONS)
    site.add_user("late")
    backup = site.back_up()
    clock.jump(0)
    site.herald("user", "disable", "late")
    site.restore(backup)
    assert users(site)["late"] == 1


def test_a_killed_restore_never_leaves_a_server_without_the_revocation(site, tmp_path):
    """The command is killed at each of its renames."""
    original, killer = tmp_path / "original", tmp_path / "killer.so"
    subprocess.run([needs.program("cc"), "-shared", "-fPIC", "-x", "c", "-o", killer, "-"], input=KILL_AT_RENAME, text=True,
                   check=True)
    site.data.rename(original)
    for number in range(1, 20):
        subprocess.run(["rm", "-rf", site.data], check=True)
        subprocess.run(["cp", "-a", original, site.data], check=True)
        done = herald_run(site.home, "restore", site.backup, "--yes", "--data", site.data, LD_PRELOAD=str(killer),
                          KILL_AT=str(number), ASAN_OPTIONS="verify_asan_link_order=0")
        if done.returncode == DONE:
            break
        assert done.returncode == -signal.SIGKILL and "reset" in run("--data", site.data, "--listen", "127.0.0.1:0").stderr
        if "herald cluster reset" in site.run("restore", site.backup, "--yes").stderr:
            site.herald("cluster", "reset")
            site.herald("restore", site.backup)
        assert users(site) == {"leaver": 1}
    assert done.returncode == DONE and number > 3


def test_root_leaves_the_earlier_database_to_the_owner_of_the_directory(site):
    needs.root()
    subprocess.run(["chown", "-R", "54321:54321", site.data], check=True)
    site.herald("restore", site.backup, "--yes")
    site.herald("restore", site.backup, "--yes")
    assert {os.lstat(path).st_uid for path in site.data.rglob("*")} == {54321} and len(folders(site)) == 2


def test_a_database_with_an_older_schema_is_replayed_and_stays_unchanged(home, tmp_path):
    unpack(RELEASED / "7c1c9cca/stopped", place := tmp_path / "place")
    database = place / "data/state.db"
    execute(database, "UPDATE accounts SET disabled = 1 WHERE login = 'bob'")
    execute(database, "INSERT INTO changes SELECT clock + 1, 2, 16, uuid, login, name, at_ms, NULL "
                      "FROM meta, accounts WHERE disabled")
    contents = database.read_bytes()
    done = herald_run(home, "restore", place / "herald.backup", "--data", place / "data", "--yes")
    assert done.returncode == DONE and "user enable bob" in done.stdout and UNREADABLE not in done.stderr
    folder, = (place / "data").glob("earlier-*")
    assert (folder / "state.db").read_bytes() == contents and not (place / "data/restoring").exists()


@pytest.mark.long
def test_revocations_on_0_7_0_survive_a_restore_by_this_release(home, start, tmp_path):
    unpack(RELEASED / "7c1c9cca/revoked", place := tmp_path / "place")
    done = herald_run(home, "restore", place / "herald.backup", "--data", place / "data", "--yes")
    assert "user enable leaver" in done.stdout and "is erased" in done.stdout
    assert not start(data=place / "data").lets_in("leaver", "tangerine-harbour")
