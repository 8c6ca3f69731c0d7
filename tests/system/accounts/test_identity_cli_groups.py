"""herald group, and what else there is to say of people: who they are, who may no longer log in, who is an admin."""

import json

import pytest

from herald_harness import admin, new_name, new_secret
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, url

pytestmark = pytest.mark.open


@pytest.fixture
def run(home, shared):
    """Runs herald against the shared server, as an admin."""
    token = admin(shared)
    return lambda *words, **more: herald_run(
        home, *words, **{"HERALD_SERVERS": url(shared), "HERALD_TOKEN": token, **more})


def person(run, *more):
    name, password = new_name(), new_secret()
    assert run("create", name, *more, "--password", password).returncode == DONE
    return name, password


@pytest.mark.quick
def test_a_group_is_made_filled_renamed_and_deleted(run):
    group, (carla, password), (carl, _) = new_name("class"), person(run), person(run)
    made = run("group", "add", group, carla, carl)
    assert made.stdout.splitlines() == [f"{group}: created", f"{group}: {carla} is a member", f"{group}: {carl} is a member"]
    assert run("group", "add", group.upper(), carla).stdout == f"{group.upper()}: {carla} is a member\n"  # once more
    assert run("group", "list", group).stdout.split() == [carla, carl]
    assert group in run("group", "list").stdout.split()
    assert run("group", "remove", group, carl).stdout == f"{group}: {carl} is no longer a member\n"
    for name, cause in (group, f"{carl} is not a member of {group}"), ("@general", "every user is a member"):
        refused = run("group", "remove", name, carl)
        assert refused.returncode == REFUSED and cause in refused.stderr and "not found" not in refused.stderr, refused
    assert run("group", "rename", group, group + " b").stdout == f"renamed {group} to {group} b\n"
    members = run("group", "list", group + " b", "--json")
    assert [json.loads(line)["login"] for line in members.stdout.splitlines()] == [carla]
    # She sees what she is in, and changes nothing.
    herself = ("--user", carla, "--password", password)
    assert run("group", "list", *herself).stdout == f"{group} b\n"
    refused = run("group", "add", group + " b", carl, *herself)
    assert refused.returncode == REFUSED and "admin" in refused.stderr
    assert run("group", "delete", group + " b").stdout == f"{group} b: deleted the group and all its messages\n"
    gone = run("group", "list", group + " b")
    assert gone.returncode == REFUSED and "herald group list" in gone.stderr


def test_of_several_members_those_that_are_there_are_taken(run):
    group, (carla, _) = new_name("class"), person(run)
    done = run("group", "add", group, "nobody-at-all", carla)
    assert done.returncode == REFUSED and "User not found" in done.stderr
    assert run("group", "list", group).stdout == f"{carla}\n"


@pytest.mark.parametrize("words", [("group",), ("group", "make", "x"), ("group", "remove", "x"), ("group", "rename", "x"),
                                   ("admin", "add"), ("modify", "x", "--disabled", "maybe")])
def test_a_wrong_line_says_how_it_goes(run, words):
    done = run(*words)
    assert done.returncode == USAGE and done.stderr


def test_who_is_disabled_is_refused_until_enabled(run):
    name, password = person(run)
    assert run("modify", name, "--disabled", "yes", "--email", "c@example.org").returncode == DONE
    shown = dict(line.split(None, 1) for line in run("lookup", name).stdout.splitlines())
    assert (shown["e-mail"], shown["disabled"]) == ("c@example.org", "cannot log in")
    assert run("delete", name, "--user", name, "--password", password).returncode == REFUSED
    assert run("modify", name, "--disabled", "no", "--email", "").returncode == DONE
    assert "e-mail" not in run("lookup", name).stdout
    assert run("delete", name, "--user", name, "--password", password).returncode == DONE


def test_an_admin_is_made_on_the_machine_and_makes_others(run, shared):
    (first, password), (second, _) = person(run), person(run)
    refused = run("modify", second, "--admin", "yes")
    assert refused.returncode == REFUSED and "sign in as an admin" in refused.stderr
    assert run("admin", "add", first, "--data", str(shared.directory)).stdout == f"{first} is an admin\n"
    mine = ("--user", first, "--password", password)
    assert run("modify", second, "--admin", "yes", *mine).returncode == DONE
    assert run("modify", second, "--admin", "no", *mine).returncode == DONE
    assert run("admin", "remove", first, "--data", str(shared.directory)).returncode == REFUSED  # the last one


def test_an_admin_who_is_a_person_imports_and_exports(start, home, tmp_path):
    server, secret, path = start(registration="admin", registers_per_minute=1), new_secret(), tmp_path / "people.csv"
    token = admin(server)

    def as_tina(*words, password=secret):
        return herald_run(home, *words, "--user", "tina", "--password", password, HERALD_SERVERS=url(server))

    assert herald_run(home, "create", "tina", "-p", secret, HERALD_SERVERS=url(server), HERALD_TOKEN=token).returncode == DONE
    path.write_text("login,groups\nann,7b\nbob,7b\ncid,7b\n")
    refused = as_tina("import", path)
    assert refused.returncode == REFUSED and "tina is not an admin" in refused.stderr and not refused.stdout
    assert herald_run(home, "admin", "add", "tina", "--data", server.directory).returncode == DONE
    refused = as_tina("import", path, password="wrong")
    assert refused.returncode == REFUSED and "check the login and the password" in refused.stderr and not refused.stdout
    assert as_tina("import", path).stdout.startswith("created 3,")
    path.write_text("login,groups\nann,8b\nbob,7b\n")
    assert as_tina("import", path, "--update", "--disable-missing", "--yes").returncode == DONE
    rows = as_tina("export", "--format", "csv", "--columns", "login,groups,disabled").stdout.split()
    assert sorted(rows[2:]) == ["ann,8b,", "bob,7b,", "cid,7b,yes"]


def test_people_are_listed_by_how_a_word_begins(run):
    mark = new_name("zq").replace("-", "")
    one, _ = person(run, "Juliane", f"{mark}berg")
    two, _ = person(run, f"{mark}", "Jürgens")
    assert run("list", "users", mark).stdout.split() == [one, two]
    assert run("list", "users", mark, "jurg").stdout.split() == [two]
