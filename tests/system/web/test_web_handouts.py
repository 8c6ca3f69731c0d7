"""The admin's work with many users in Chromium: an import that updates, handouts, selections, and password links."""

import base64
import csv
import io
import re

import pytest
from herald_harness import control, eventually, new_name
from herald_harness.admin_page import (ask, check_screen, fits, load, look, show, signed_in, signs_in, tick, unfold, user,
                                       with_admin)
from herald_harness.browser import Driver

SLIPS = """Array.from(document.querySelectorAll('.slip'),
    (slip) => Array.from(slip.querySelectorAll('dd'), (one) => one.textContent))"""


@pytest.fixture(scope="module")
def server(shared_server):
    return with_admin(shared_server)


@pytest.fixture(scope="module")
def window(server):
    with Driver() as driver:
        yield signed_in(driver, server)


def downloaded(window, folder, name):
    window.tell("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    window.press("Download CSV")
    eventually(lambda: (folder / name).exists() and (folder / name).stat().st_size > 0, "the file is saved")
    return list(csv.DictReader(io.StringIO((folder / name).read_text(encoding="utf-8-sig"))))


def test_an_imported_class_gets_passwords_on_paper_and_the_teacher_keeps_hers(window, server, tmp_path):
    teacher, pupil, group = new_name("keller"), new_name("s"), new_name("7b")
    load(server, f"login,name,password,email,groups\n{teacher},Eva Kéller,chalk and board,{teacher}@school.example,{group}\n")
    ask(server, "PUT", "/v1/settings/herald.name", b"Harbour School")
    file = tmp_path / "class.csv"
    file.write_text(f"login,name,email,groups\n{teacher},Eva Keller,{teacher}@school.example,{group}\n"
                    f"{pupil}0,=1+1,{pupil}@school.example,{group}\n"
                    + "".join(f"{pupil}{n},Pupil {n},,{group}\n" for n in range(1, 14)))
    show(window, "import")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("Import 14 users")
    tick(window, "Update existing users")
    window.reads('the full name changes from "Eva Kéller" to "Eva Keller"')
    look(window, "import-update")
    window.press("Import 14 users and update 1")
    window.reads("14 users imported, 1 user updated")
    assert user(server, f"{pupil}0")["email_verified"]
    look(window, "import-next")
    window.keys("Enter")  # The next step has the focus.
    window.reads("Create 14 passwords")
    window.keys("Enter")
    window.reads("14 passwords created.")
    window.keys("Escape", "Escape", "Escape")
    window.press("Done")
    window.press("Go back")
    look(window, "handout")

    slips = window.run(f"return {SLIPS}")
    assert {login for _, login, _ in slips} == {f"{pupil}{n}" for n in range(14)}
    assert {address for address, _, _ in slips} == {f"http://127.0.0.1:{server.http_port}"}
    assert signs_in(server, *slips[-1][1:]) and signs_in(server, teacher, "chalk and board")
    rows = downloaded(window, tmp_path, "passwords.csv")
    assert [[row["address"], row["login"], row["password"]] for row in rows] == slips
    assert "'=1+1" in [row["name"] for row in rows]

    window.tell("Emulation.setEmulatedMedia", media="print")
    paper = window.text()
    assert paper.count("Harbour School") == 14 and all(password in paper for _, _, password in slips) and "Print" not in paper
    assert window.run("return document.querySelector('.slip').getBoundingClientRect().top + scrollY") == 0
    look(window, "handout-paper")
    pdf = base64.b64decode(window.tell("Page.printToPDF")["data"])
    assert len(re.findall(rb"/Type /Page\b", pdf)) == 2
    window.look(1440)
    window.press("Done")
    window.wait("!document.documentElement.outerHTML.includes(a[0])", slips[0][2])
    window.reads("Next step: choose moderators")


@pytest.mark.long
def test_the_preview_and_the_result_of_a_yearly_list_agree(start, tmp_path):
    server = with_admin(start())
    load(server, "login,groups\nann,8b\nbo,8b\ncy,8b\n")
    for name, text in ("next.csv", "login,groups\nann,9c\nbo,9 c\n"), ("empty.csv", ""), ("heading.csv", "login,groups\n"):
        (tmp_path / name).write_text(text)
    with Driver() as driver:
        window = signed_in(driver, server)
        show(window, "import")
        window.type("[type=file]:not([hidden])", str(tmp_path / "next.csv"))
        window.reads("Add 2 users to groups")
        tick(window, "Update existing users")
        tick(window, "Remove them from all other groups")
        window.reads("memberships to remove")
        text = " ".join(window.text().split())
        assert "2 already exist 2 to add to groups 2 memberships to remove 2 new groups: 9c, 9 c 1 not in the file" in text
        assert "not changed or disabled: cy" in text
        window.press("Change the groups")
        window.reads("2 users added to groups, 2 memberships removed")
        assert "new groups: 9c, 9 c" in window.text() and user(server, "bo")["groups"] == ["9 c"]
        for name in "empty.csv", "heading.csv":
            window.type("[type=file]:not([hidden])", str(tmp_path / name))
            window.wait("document.querySelector('.head .soft').textContent.startsWith(a[0])"
                        " && !document.querySelector('[inert]')", name)
            window.reads("This file has no users.")
        assert not window.run("return document.querySelector('[name=replace_groups]').checked")


@pytest.mark.long
def test_the_import_of_one_user_is_described_in_the_singular(window, tmp_path):
    file = tmp_path / "one.csv"
    file.write_text(f"login\n{new_name('solo')}\n")
    show(window, "import")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("of them has no password")
    assert "First 1 of 1" not in window.text()
    window.press("Import 1 user")
    window.reads("Next step: hand out passwords or invitation links.")


@pytest.mark.long
def test_revoking_all_sessions_asks_first(window, server):
    login = new_name("ann")
    uuid = ask(server, "POST", "/v1/identities", {"login": login, "password": "chalk and board"})["uuid"]
    assert signs_in(server, login, "chalk and board")
    show(window, f"people?open={uuid}")
    unfold(window, "Sessions")
    window.press("Revoke all…")
    window.reads("Revoke all sessions?")
    window.keys("Enter")  # Cancel has the focus.
    window.wait("!document.querySelector('dialog')")
    assert ask(server, "GET", f"/v1/identities/{uuid}/sessions")["sessions"]
    window.press("Revoke all…")
    window.press("Revoke sessions")
    window.reads("No active sessions")
    assert not ask(server, "GET", f"/v1/identities/{uuid}/sessions")["sessions"]


@pytest.mark.long
def test_the_tabs_and_the_search_hint_fit_a_small_phone(window, server):
    ask(server, "POST", "/v1/groups", {"name": new_name("a-group-with-a-long-name")})
    show(window, "people")
    window.look(360, 640)
    window.wait("document.querySelectorAll('.left option').length > 1")
    look(window, "users-phone")
    gap, spare = window.run("""
        const labels = Array.from(document.querySelectorAll('#tabs a:not([href="#apps"])'), (tab) => {
            const range = document.createRange();
            range.selectNode(tab.lastChild);
            return range.getBoundingClientRect();
        });
        const input = document.querySelector('.admin [type=search]');
        input.value = input.placeholder;
        const spare = input.clientWidth - input.scrollWidth;
        input.value = '';
        return [Math.min(...labels.slice(1).map((label, i) => label.left - labels[i].right)), spare];""")
    window.look(1440)
    assert (gap >= 10, spare >= 0) == (True, True), (gap, spare)


def test_selected_users_change_together(window, server):
    base, group = new_name("u"), new_name("choir")
    logins = [f"{base}{n}" for n in range(3)]
    load(server, "login\n" + "\n".join(logins))
    uuid = ask(server, "POST", "/v1/groups", {"name": group})["uuid"]
    show(window, f"people?begins={base}")
    window.reads("All 3 users")

    def act(action, confirm, result):
        window.keys("Space")  # "Select all" has the focus.
        window.reads("3 users selected")
        window.press(action)
        if "group" in action:
            window.run("document.querySelector('dialog select').value = arguments[0]", uuid)
        else:
            window.dialog_focuses("Cancel")
        window.press(confirm)
        window.reads(result)
        return [user(server, login) for login in logins]

    window.run("document.querySelector('thead input').focus()")
    assert all(one["groups"] == [group] for one in act("Add to group…", "Add to group", f"3 users added to {group}."))
    assert all(one["disabled"] for one in act("Disable…", "Disable", "3 users disabled."))
    assert not any("disabled" in one for one in act("Enable…", "Enable", "3 users enabled."))
    assert not any("groups" in one for one in act("Remove from group…", "Remove from group", "3 users removed from"))

    window.keys("Space")
    window.click(f"[aria-label='Select {logins[0]}']")
    window.type("[type=search]", "x")
    window.reads("2 users selected, 2 not listed here")
    window.keys("Control+a", "mara")
    window.click("[aria-label='Select mara']")
    window.press("Delete…")
    window.reads("Your own account is left out.")
    window.keys("delete 2", "Enter")
    window.reads("2 users deleted.")
    assert [one["login"] for one in ask(server, "GET", f"/v1/identities?begins={base}")["identities"]] == logins[:1]


@pytest.mark.long
def test_a_password_that_was_chosen_in_the_meantime_is_kept(window, server):
    base, group = new_name("u"), new_name("class")
    load(server, f"login,groups\n{base}a,{group}\n{base}b,{group}\n")
    show(window, f"groups?open={ask(server, 'GET', f'/v1/groups?name={group}')['uuid']}")
    window.find(".members a")
    window.press("Passwords or invitation links…")
    window.reads("Create 2 passwords")
    ask(server, "PATCH", f"/v1/identities/{user(server, f'{base}a')['uuid']}", {"password": "my own choice"})
    window.press("Create 2 passwords")
    window.reads("its password was kept")
    assert [login for _, login, _ in window.run(f"return {SLIPS}")] == [f"{base}b"]
    assert signs_in(server, f"{base}a", "my own choice")
    window.press("Done")
    window.press("Close anyway")


@pytest.mark.long
def test_an_invitation_link_works_in_an_open_page_and_only_once(window, server, tmp_path):
    login = new_name("ann")
    load(server, f"login,name\n{login},Ann Lee\n")
    ask(server, "PUT", "/v1/settings/herald.name", b"Harbour School")
    show(window, f"people?begins={login}")
    window.click(f"[aria-label='Select {login}']")
    window.press("Invitation links…")
    window.press("Create 1 invitation link")
    link = downloaded(window, tmp_path, "links.csv")[0]["link"]
    window.press("Done")

    guest = window.driver.open(f"http://127.0.0.1:{server.http_port}/")
    guest.wait("document.querySelector('h1').textContent === a[0] && document.title === a[0]", "Harbour School")
    guest.go(link)
    guest.reads(f"Your username is {login}.")
    guest.type("[name=password]", "my own choice")
    guest.keys("Enter")
    guest.find("#me [popovertarget]")
    guest.go(link)
    guest.reads("This link is no longer valid")
    look(guest, "link-used")
    assert guest.run("return document.querySelector('input')") is None
    guest.keys("Enter")
    guest.find("#me [popovertarget]")
    guest.close()


@pytest.mark.long
def test_an_address_that_the_admin_enters_is_verified_unless_unticked(window, server):
    login = new_name("ann")
    show(window, "people")
    window.press("Add user")
    window.type("dialog [name=login]", login)
    window.type("dialog [name=email]", f"{login}@school.example")
    check_screen(window, "add-user")
    window.press("Create user")
    window.press("Continue")
    window.reads("1 password created.")
    check_screen(window, "add-user-password")
    window.keys("Escape", "Escape")
    window.press("Done")
    window.press("Close anyway")
    assert user(server, login)["email_verified"]
    window.type("aside [name=email]", "s")
    window.press("Save")
    eventually(lambda: user(server, login)["email"].endswith("examples"), "the address is saved")
    assert user(server, login)["email_verified"]
    window.reads("Saved.")
    look(window, "user")
    tick(window, "E-mail address is verified")
    window.press("Save")
    eventually(lambda: "email_verified" not in user(server, login), "the address is no longer verified")


@pytest.mark.long
def test_selections_and_handouts_fit_every_screen(window, server):
    def check(name):
        fits(window)
        look(window, name)
        window.look(320, 640, dark=True)
        look(window, f"{name}-phone")
        window.look(1440)

    base = new_name("v")[:8]
    load(server, f"login,name,groups,password\n{base}1,Ida Roth,7b,\n{base}2,Tim Aas,7c,\n{base}3,Eva Keller,7b,her own choice\n")
    show(window, f"people?begins={base}")
    window.reads("All 3 users")
    window.click("thead input")
    check("selection")
    window.press("Invitation links…")
    window.reads("Create 2 invitation links")
    check("chooser")
    window.press("Create 2 invitation links")
    window.reads("2 invitation links created.")
    check("links")
    window.press("Done")
    window.press("Close anyway")


@pytest.mark.open
def test_an_import_asks_before_it_gives_a_self_registered_account_access(window, server, tmp_path):
    login, group = new_name("eve"), new_name("staff")
    assert server.registers(login, "a visitor's password")
    ask(server, "POST", "/v1/groups", {"name": group})
    control(server, command="app_add", name="mail", body={"name": "mail", "directory": True, "groups": [group]})
    file = tmp_path / "staff.csv"
    file.write_text(f"login,groups\n{login},{group}\n")
    show(window, "people")
    show(window, "import")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("Refused, because the account is self-registered")
    window.reads(f"Line 2: {login}: the application mail admits")
    look(window, "import-self-registered")
    tick(window, "Allow self-registered accounts")
    window.press("Add 1 user to groups")
    eventually(lambda: user(server, login).get("groups") == [group], "the user has joined the group")
