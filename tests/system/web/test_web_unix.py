"""Unix accounts and groups in the admin's panels, in Chromium."""

import sqlite3
from contextlib import closing

import pytest
from herald_harness.admin_page import ADMIN, ask, check_screen, load, show, signed_in, user, with_admin
from herald_harness.browser import Driver
from herald_harness.directory import OPTIONS
from herald_harness.http import control


@pytest.fixture(scope="module")
def driver():
    with Driver() as running:
        yield running


@pytest.fixture
def server(start):
    running = with_admin(start(**OPTIONS))
    load(running, "login,groups\nann,devs\nbob,devs\ncarl,Équipe\n")
    return running


def admit(server, group):
    assert control(server, command="app_add", body={"name": "hosts", "unix": True, "groups": [group]})["ok"]


def entries(server):
    return {entry["name"]: entry for entry in ask(server, "GET", "/v1/unix")["entries"]}


def open_group(window, server, name):
    [uuid] = [group["uuid"] for group in ask(server, "GET", "/v1/groups")["groups"] if group["name"] == name]
    show(window, f"groups?open={uuid}")
    window.reads("Delete group…")


def open_user(window, server, login):
    show(window, f"people?open={user(server, login)['uuid']}")
    window.reads("Second factors")


def submit(window, **values):
    for field, value in values.items():
        window.click(f"dialog [name={field}]")
        window.keys("Control+a", value)
    window.keys("Enter")


def refusal_at(window, field):
    window.find(f"dialog [name={field}][aria-invalid]:focus")
    return window.run("return document.getElementById(document.activeElement.getAttribute('aria-describedby')).textContent")


def finished(window):
    window.find(".unix h3:focus")


def age_sessions(server):
    with closing(sqlite3.connect(server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000")


def test_an_admitted_group_offers_unix_accounts_for_its_members_and_for_a_new_member(server, driver):
    admit(server, "devs")
    window = signed_in(driver, server)
    open_group(window, server, "devs")
    window.reads("Members without a Unix account: 2")
    window.press("Add Unix group and accounts…")
    window.press("Add all")
    finished(window)
    assert set(entries(server)) == {"herald-devs", "ann", "bob"} and "without a Unix account" not in window.text()
    window.click(".members input")
    window.paste("carl")
    window.click("[aria-label='Add: carl']")
    window.press("Add Unix accounts…")
    window.keys("Tab", "Enter")
    finished(window)
    assert "carl" in entries(server)


@pytest.mark.long
def test_an_admin_adds_edits_and_deletes_a_unix_account(server, driver):
    assert control(server, command="unix_add", body={"user": "ann"})["ok"]
    window = signed_in(driver, server)
    open_user(window, server, "bob")
    window.press("Add Unix account…")
    submit(window, name="ann")
    assert refusal_at(window, "name") == "another user or group has this Unix name; choose another"
    check_screen(window, "unix-add")
    for field, values in [("id", {"name": "rob", "id": "1e4"}), ("id", {"id": "20000"}),
                          ("home", {"id": "1500", "home": "/home/a b"}), ("shell", {"home": "/srv/rob", "shell": "zsh"})]:
        submit(window, **values)
        assert refusal_at(window, field) and set(entries(server)) == {"ann"}
    submit(window, shell="/bin/zsh")
    finished(window)
    window.reads("Warning: an ID below 20000")
    check_screen(window, "unix-account")

    window.press("Edit Unix account…")
    assert control(server, command="unix_modify", uuid=user(server, "bob")["uuid"], body={"shell": "/bin/sh"})["ok"]
    age_sessions(server)
    submit(window, id="30000")
    window.press("Not now")
    window.reads("This change needs a recent sign-in.")
    window.keys("Enter")
    submit(window, password=ADMIN[1])
    finished(window)
    assert [entries(server)["rob"][field] for field in ("id", "home", "shell")] == [30000, "/srv/rob", "/bin/sh"]
    assert "Warning: an ID" not in window.text()

    window.press("Delete Unix account…")
    window.dialog_focuses("Cancel")
    check_screen(window, "unix-delete")
    window.press("Delete Unix account")
    finished(window)
    assert set(entries(server)) == {"ann"}


@pytest.mark.long
def test_a_group_of_2000_gets_its_accounts_after_one_sign_in_and_names_the_skipped_members(server, driver):
    load(server, "login,groups\nroot,Équipe\n7up,Équipe\n")
    admit(server, "Équipe")
    window = signed_in(driver, server)
    open_group(window, server, "Équipe")
    window.reads("Members without a Unix account: 3")
    check_screen(window, "unix-group")
    window.press("Add Unix group and accounts…")
    window.press("Add all")
    assert "choose a Unix name" in refusal_at(window, "name") and not entries(server)
    check_screen(window, "unix-members")
    submit(window, name="equipe")
    window.dialog_focuses("Close")
    check_screen(window, "unix-skipped")
    assert set(entries(server)) == {"equipe", "carl"}

    load(server, "login,groups\n" + "".join(f"user{number},Équipe\n" for number in range(1998)))
    open_group(window, server, "Équipe")
    window.reads("Members without a Unix account: 2,000")
    age_sessions(server)
    window.press("Add Unix accounts…")
    window.press("Add all")
    submit(window, password=ADMIN[1])
    for done in range(100, 2000, 100):
        window.wait("!(document.querySelector('dialog progress')?.value < a[0])", done)
    window.dialog_focuses("Close")
    window.reads("Unix accounts added: 1,998")
    window.wait("['root', '7up'].every((login) => RegExp(`${login}: .*choose a Unix name`).test(document.body.innerText))")
    window.press("Close")
    finished(window)
    window.reads("Members without a Unix account: 2\n")


@pytest.mark.long
def test_the_sections_appear_only_where_linux_logins_are_in_use(server, driver):
    window = signed_in(driver, server)
    for open_panel, name in (open_user, "bob"), (open_group, "devs"):
        open_panel(window, server, name)
        assert "Unix" not in window.text()
    admit(server, "Équipe")
    open_group(window, server, "devs")
    assert "without a Unix account" not in window.text()
    window.press("Add Unix group…")
    submit(window)
    window.reads("Members without a Unix account: 2")
