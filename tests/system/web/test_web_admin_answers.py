"""The admin pages say who is an admin, whether anybody is chatting and that no backup is scheduled, and revoke tokens."""

import re

import pytest
from herald_harness import Http, control, eventually, new_name
from herald_harness.admin_page import (ADMIN, ask, check_screen, load, look, on_first_screen, show, signed_in, tick, unfold, user,
                                       with_admin)
from herald_harness.browser import Driver
from herald_harness.places import WallClock
from herald_harness.server import ROOT

LOGINS = "Array.from(document.querySelectorAll('.user-list tbody a'), (one) => one.querySelector('bdi').textContent).join()"
NOTICE = "[data-problem=no_backups]"


@pytest.fixture(scope="module")
def server(shared_server):
    server = with_admin(shared_server)
    load(server, "login,name,groups\n" + "".join(f"pupil{number:03},Pupil {number},choir\n" for number in range(135)))
    ask(server, "POST", "/v1/identities", {"login": "zoe", "name": "Zoe Zander"})
    assert control(server, command="admin_add", login="zoe")["ok"]
    return server


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture(scope="module")
def window(driver, server):
    window = signed_in(driver, server)
    yield window
    assert not [line for line in window.log() if "Uncaught" in line]


def has_focus(window, label):
    window.wait("(document.activeElement.ariaLabel ?? document.activeElement.textContent) === a[0]", label)


def labels(server):
    return [token["label"] for token in ask(server, "GET", "/v1/admin-tokens")["tokens"]]


def show_choir(window, server):
    show(window, f"groups?open={ask(server, 'GET', '/v1/groups?name=choir')['uuid']}")
    window.find(".members a")


def test_the_status_filter_lists_the_admins_and_a_click_on_a_row_opens_the_user(window):
    show(window, "people")
    window.click_found("Array.from(document.querySelectorAll('.user-filters option')).find((one) => one.text === 'Admins')")
    window.wait(f"{LOGINS} === 'mara,zoe'")
    window.click("tbody tr:last-child .pick label")
    window.reads("1 user selected")
    assert "open=" not in window.run("return location.hash")
    window.click("tbody tr:last-child td.full-name")
    window.wait("document.querySelector('aside [name=name]').value === 'Zoe Zander'")


@pytest.mark.long
def test_an_old_bookmark_keeps_its_status_and_an_unknown_status_lists_nobody(window):
    show(window, "people?disabled=true")
    window.reads("No users match these filters.")
    show(window, "people?status=admin")
    window.reads("This status is unknown.")
    assert window.run(f"return {LOGINS}") == ""
    show(window, "people?status=admins")
    window.reads("2 users match")
    check_screen(window, "admins")


def test_an_admin_revokes_a_token_with_the_keyboard(window, server):
    label = new_name("<b>laptop")
    control(server, command="token_add", label=label)
    show(window, "apps")
    window.press("Admin tokens…")
    window.dialog_focuses("Close")
    window.keys("Shift+Tab", "Enter")
    window.dialog_focuses("Cancel")
    window.keys("Enter")
    has_focus(window, f"Revoke…: {label}")
    assert label in labels(server)
    window.keys("Enter")
    window.dialog_focuses("Cancel")
    window.keys("Shift+Tab", "Enter")
    has_focus(window, f"The token “{label}” was revoked.")
    assert label not in labels(server) and label not in window.run("return document.querySelector('.tokens').innerText")


def test_the_revocation_dialog_says_what_ends_with_the_token(window, server):
    label = new_name("backups")
    control(server, command="token_add", label=label)
    show(window, "apps")
    window.press("Admin tokens…")
    window.click(f"[aria-label='Revoke…: {label}']")
    window.reads("Programs that use this token lose access at once.")
    window.press("Revoke token")
    window.reads(f"The token “{label}” was revoked.")


@pytest.mark.long
def test_a_revocation_asks_for_the_password_reports_a_failure_and_accepts_a_revoked_token(driver, start, tmp_path):
    clock = WallClock(tmp_path)
    server = with_admin(start(env=clock.env))
    tokens = {label: control(server, command="token_add", label=label) for label in ("laptop", "old backup job")}
    window = signed_in(driver, server)
    show(window, "apps")
    window.press("Admin tokens…")
    window.click("[aria-label='Revoke…: laptop']")
    check_screen(window, "token-confirm")
    window.run("""const real = fetch;
        window.fetch = (url, how) => how?.method === 'DELETE' && (window.fetch = real)
            ? Promise.resolve(Response.json({ code: 'forbidden', detail: 'not today' }, { status: 403 })) : real(url, how)""")
    window.press("Revoke token")
    window.wait("/not today/i.test(document.querySelector('.tokens .wrong').innerText)")
    check_screen(window, "token-failure")
    clock.jump(11 * 60)
    window.click("[aria-label='Revoke…: laptop']")
    window.press("Revoke token")
    window.type("dialog [type=password]", ADMIN[1] + "\n")
    window.reads("The token “laptop” was revoked.")
    assert "laptop" not in labels(server)
    check_screen(window, "token-revoked")
    control(server, command="token_revoke", id=tokens["old backup job"]["id"])
    window.click("[aria-label='Revoke…: old backup job']")
    window.press("Revoke token")
    window.reads("The token “old backup job” was revoked.")
    window.close()


def test_health_has_a_notice_without_backups_which_is_no_problem_of_the_server(window, server):
    show(window, "health")
    window.find(NOTICE)
    window.reads("See docs/admin/backup.md in the manual.")
    assert not [one for one in ask(server, "GET", "/v1/status")["problems"] if "backup" in one["name"]]


def test_the_hints_name_pages_that_the_manual_has():
    files = (ROOT / "src/web/admin").glob("*.js")
    pages = {page for file in files for page in re.findall(r'seeManual\("(.*?)"', file.read_text())}
    assert pages and all((ROOT / "docs" / page).is_file() for page in pages)


@pytest.mark.long
def test_the_chart_counts_room_direct_and_public_messages_since_the_start(driver, start, tmp_path):
    def post(*places):
        with Http(server) as http:
            for place in places:
                assert http.request("POST", f"/v1/activities{place}", {"type": "Note", "content": "Hi"}, user=ADMIN).status == 202

    def totals():
        with Http(server) as http:
            history = http.get("/v1/load", token=server.token).json
        assert all(len(step) == len(history["numbers"]) for step in history["steps"])
        return {name: sum(step[i] for step in history["steps"]) for i, name in enumerate(history["numbers"])}

    server = with_admin(start(data=tmp_path / "data"))
    ask(server, "POST", "/v1/identities", {"login": "bob"})
    post("?to=@general")
    server.stop()
    (tmp_path / "backups").mkdir()
    token, server = server.token, start(data=tmp_path / "data", backup_dir=tmp_path / "backups")
    server.token = token
    post("?to=@general", "?to=@general", "?with=bob", "")
    eventually(lambda: totals()["room_messages"] >= 3, "the samples have the messages", 30)
    counted = totals()
    assert (counted["room_messages"], counted["activities"]) == (3, 1)
    window = signed_in(driver, server)
    show(window, "health")
    label = window.wait("document.querySelector('.chart input').ariaLabel")
    assert int(re.match(r"Messages, peak (\d+)", label)[1]) >= 12, "two of the four messages are in the same sample"
    assert "Directory:" in window.text() and not window.run("return document.querySelector(arguments[0])", NOTICE)
    window.close()


@pytest.mark.long
def test_the_admin_pages_share_one_width_and_hints_name_the_manual(window):
    window.look(1440)
    edges = set()
    for place, text in {"people": "Pupil 1", "groups": "choir", "apps": "No applications yet", "servers": "Version",
                        "health": "docs/admin/mail.md", "settings": "docs/reference/configuration.md",
                        "files": "Nobody has uploaded", "signups": "New link", "import": "File"}.items():
        show(window, place)
        window.reads(text)
        edges.add(window.run("return document.querySelector('.admin:not([hidden]) > main').offsetWidth"))
        if place in ("health", "settings", "files", "signups"):
            check_screen(window, place, whole=True)
    assert len(edges) == 1


@pytest.mark.long
def test_a_group_starts_with_its_members_and_folds_the_settings_of_its_room(window, server):
    show_choir(window, server)
    for width, height in (360, 740), (1440, 900):
        window.look(width, height)
        assert on_first_screen(window, ".members [type=search], .members li:first-child [data-member]")
        assert window.run("return document.querySelector('aside').offsetHeight") < 1.5 * height
    assert "Who can post" not in window.text()
    check_screen(window, "group-folded", whole=True)
    unfold(window, "Room settings")
    window.reads("Who can post")
    check_screen(window, "group-unfolded", whole=True)
    window.look(1440)


def test_each_member_of_a_group_has_one_menu(window, server):
    show_choir(window, server)
    assert window.run("return Array.from(document.querySelectorAll('.members li:first-child button'))"
                      ".filter((one) => one.checkVisibility()).length") == 1
    window.run("document.querySelector('[aria-label=\"Actions: pupil001\"][data-member]').focus()")
    window.keys("Enter", "Down", "Escape")
    window.wait("!document.querySelector(':popover-open')")
    assert "open=" in window.run("return location.hash"), "Escape closes only the menu"
    window.keys("Enter", "Down", "Down", "Enter")
    window.wait("document.querySelector('.members li:focus-within .mark').textContent === 'muted'")
    has_focus(window, "Actions: pupil001")


@pytest.mark.long
def test_the_menu_of_a_member_stays_on_the_screen(window, server):
    show_choir(window, server)
    check_screen(window, "group")
    for width, block in (360, "end"), (1440, "center"):
        window.look(width, 740, dark=width == 360)
        opener = f"[data-member='{user(server, 'pupil050')['uuid']}']"
        window.run("document.querySelector(arguments[0]).scrollIntoView({ block: arguments[1] }); scrollBy(0, 80)", opener, block)
        window.click(opener)
        window.wait("""Array.from(document.querySelectorAll('.menu:popover-open button')).filter((one) => {
            const { left, right, top, bottom } = one.getBoundingClientRect();
            return left >= 0 && right <= innerWidth && top >= 0 && bottom <= innerHeight;
        }).length === 3""")
        look(window, f"member-menu-{width}")
        assert window.barriers() == []
        window.run("document.querySelector(arguments[0]).closest('.people').scrollTop -= 40", opener)
        window.wait("!document.querySelector('.menu:popover-open')")


@pytest.mark.long
def test_a_new_application_needs_only_a_name_an_address_and_its_users(window, server):
    visible = "[...document.querySelectorAll('dialog [name]')].filter((one) => one.checkVisibility()).map((one) => one.name)"
    show(window, "apps")
    window.press("Add application")
    window.find("dialog [name=name]")
    assert list(dict.fromkeys(window.run(f"return {visible}"))) == ["name", "type", "redirect_uris", "admission", "groups"]
    check_screen(window, "app-add")
    tick(window, "Bot")
    assert list(dict.fromkeys(window.run(f"return {visible}"))) == ["name", "type", "account", "all_rooms", "rooms"]
    check_screen(window, "app-add-bot")
    window.press("Cancel")
