"""The web UI shows who has access, and what has happened to an account."""

import csv
from contextlib import closing
from datetime import date

import pytest
from herald_harness import eventually
from herald_harness.admin_page import ADMIN, check_screen, load, sign_in, tick, unfold, with_admin
from herald_harness.browser import Driver
from herald_harness.factors import Site
from herald_harness.importer import lapse
from herald_harness.places import WallClock
from herald_harness.released import RELEASED, unpack
from herald_harness.unreliable_proxy import UnreliableProxy
from herald_harness.upstream import MockProvider

PUPILS = [f"pupil{number:03}" for number in range(247)]
CHOIR = PUPILS[::2]
LOGINS = "Array.from(document.querySelectorAll('.user-list tbody a'), (one) => one.querySelector('bdi').textContent)"
# A click is one action, and so is typing a word. Choosing from a drop-down list is two, of which WebDriver sends no click.
COUNT_ACTIONS = """
    window.actions = 0;
    addEventListener('click', ({ target }) => (actions += !target.closest('select')), true);
    addEventListener('change', ({ target }) => (actions += 2 * target.matches('select')), true);
    addEventListener('input', ({ target }) => (actions += target.matches('input')), true);"""
# Holds back the requests for users until release() is called.
HOLD_USERS = """
    const real = fetch, released = new Promise((resolve) => (window.release = resolve));
    window.fetch = async (...request) => (`${request[0]}`.includes('/v1/identities?') && await released, real(...request));"""


def add_school(server):
    """Creates 250 users, in reverse order. Only the admin, ann and bob sign in, and only ann has a second factor."""
    site = Site(with_admin(server))
    load(server, "login,name,groups\n" + "".join(f"{one},Pupil {one[5:]},{'choir' * (one in CHOIR)}\n" for one in PUPILS[::-1]))
    site.bob, site.ann = site.add_user("bob", name="Bob Marsh"), site.add_user("ann", name="Ann Lee")
    site.enrol(site.ann)
    site.add(site.bob, site.sign_in(site.bob), "app_password", label="Unknown phone")
    site.add_app(name="scores", groups=["choir"])
    return site


@pytest.fixture(scope="module")
def school(shared_server):
    return add_school(shared_server)


@pytest.fixture(scope="module")
def browser():
    with Driver() as driver:
        yield driver.open("about:blank")


@pytest.fixture
def window(browser):
    yield browser
    assert not [line for line in browser.log() if "Uncaught" in line or "Content Security Policy" in line]
    browser.go("about:blank")


def enter(window, address, place="people", login=ADMIN[0]):
    window.go("about:blank")
    window.tell("Network.clearBrowserCookies")
    window.go(f"{address}/#{place}")
    sign_in(window, login, "#me button")


def choose(window, text):
    window.click_found("Array.from(document.querySelectorAll('.user-filters option')).find((one) => one.text === a[0])", text)


def says(window, selector, text):
    window.wait("document.querySelector(a[0]).innerText.replace(/\\s+/g, ' ').includes(a[1])", selector, text)


def lists(window, logins, count):
    window.wait(f"{LOGINS}.join() === a[0].join()", logins[:100])
    window.wait("document.querySelector('.user-filters .row b').textContent === a[0]", count)


def export(window, folder):
    saved = folder / "people.csv"
    saved.unlink(missing_ok=True)
    window.tell("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(folder))
    window.press("Export")
    eventually(lambda: saved.exists() and saved.stat().st_size > 0, "the file is saved")
    return {row["login"]: row for row in csv.DictReader(saved.read_text("utf-8-sig").splitlines())}


def has_selection(window):
    return window.run("return !!document.querySelector('.selection:not([hidden]), .user-list :checked')")


def last_active(site, user):
    return site.manage("GET", f"/v1/identities/{user.uuid}?activity=true")["last_active"]


def test_each_filter_takes_three_actions_and_a_users_history_four(window, school):
    def begin():
        window.press("Chat")
        window.find(".composer textarea")
        window.run("actions = 0")
        window.press("Users")
        lists(window, ["ann", "bob", "mara", *PUPILS], "250 users")

    enter(window, school.issuer, "stream")
    window.run(COUNT_ACTIONS)
    for choice, logins in ("Never signed in", PUPILS), ("No second factor", ["bob", "mara", *PUPILS]), ("scores", CHOIR):
        begin()
        choose(window, choice)
        lists(window, logins, f"{len(logins)} users match")
        assert window.run("return actions") == 3
    begin()
    window.paste("marsh")
    lists(window, ["bob"], "1 user matches")
    window.click("tbody a")
    window.click("aside summary")
    says(window, ".account-history", "App password added · Unknown phone")
    says(window, ".account-history", "Signed in with the password")
    assert window.run("return actions") == 4
    assert window.run("return document.querySelector('.account-history').getBoundingClientRect().bottom < innerHeight")


def test_the_status_filter_selects_the_disabled_users_or_leaves_them_out(window, start):
    site = Site(with_admin(start()))
    for login in "ann", "bob", "cleo":
        site.add_user(login, disabled=login != "bob")
    enter(window, site.issuer)
    lists(window, ["ann", "bob", "cleo", "mara"], "4 users")
    choose(window, "Disabled")
    lists(window, ["ann", "cleo"], "2 users match")
    window.click("thead input")
    says(window, ".selection", "2 users selected")
    window.type(".admin [type=search]", "b")
    window.reads("No users match these filters.")
    choose(window, "Enabled")
    lists(window, ["bob"], "1 user matches")


def test_markup_stays_text_in_the_list_and_in_both_histories(window, start):
    login, chief, label, group, title, token = (f"<img/src=x/onerror=alert({number})>{{name}}" for number in range(6))
    site = Site(start())
    site.admin = site.control("token_add", label=token)["token"]
    user = site.add_user("ann")
    cookie = site.sign_in(user)
    site.add(user, cookie, "app_password", label=label)
    site.tokens(site.add_app(name="wiki", display_name=title), cookie)
    site.manage("POST", "/v1/groups", {"name": group})
    site.change_user(user, login=login, password=ADMIN[1])
    for _ in range(8):  # The older events move to the second page.
        site.manage("DELETE", f"/v1/groups/{site.add_group(user)['uuid']}")
    site.add_user(chief, password=ADMIN[1])
    site.control("admin_add", login=chief)

    def check_history():
        says(window, ".account-history", f"Added to a group · {group}")
        window.run("document.querySelector('.account-history button').focus()")
        window.keys("Enter")
        for text in label, f"ann → {login}", f"by the admin {chief}", f"by the admin token {token}", "to an application · wiki":
            says(window, ".account-history", text)
        assert window.run("return document.querySelector('[onerror]')") is None

    enter(window, site.issuer, f"people?app=wiki&open={user.uuid}", chief)
    tick(window, group)
    lists(window, [login, chief], "2 users match")
    unfold(window, "History")
    says(window, ".user-list", group)
    says(window, ".user-facts", f"Groups {group} Applications {title}")
    says(window, "[data-filter=app]", title)
    check_history()
    enter(window, site.issuer, "account", login)
    check_history()


def test_an_action_covers_the_whole_result_and_nobody_whom_a_filter_hides(window, school):
    target = school.add_group()
    enter(window, school.issuer)
    window.click("[aria-label='Select ann']")
    window.run(HOLD_USERS)
    choose(window, "No password")
    lists(window, [], "")
    assert not has_selection(window)
    window.click("thead input")
    says(window, ".selection", "Selecting…")
    choose(window, "scores")
    window.wait("document.querySelector('.selection').hidden")
    window.run("release()")
    lists(window, CHOIR, "124 users match")
    assert not has_selection(window)
    window.click("thead input")
    says(window, ".selection", "124 users selected")
    window.type(".admin [type=search]", "p")
    assert not has_selection(window), "users whom the admin has not seen do not outlast a search"
    window.click("thead input")
    says(window, ".selection", "124 users selected")
    window.press("Add to group…")
    window.run("document.querySelector('dialog select').value = arguments[0]", target["uuid"])
    window.press("Add to group")
    window.reads("124 users added")
    members = school.manage("GET", f"/v1/groups/{target['uuid']}/members?limit=1000")["members"]
    assert sorted(one["login"] for one in members) == CHOIR


def test_a_selection_loses_users_who_leave_the_filter_or_would_hide_in_a_larger_result(window, school):
    leavers = school.add_group(school.ann, school.bob)
    enter(window, school.issuer, f"people?group={leavers['uuid']}&open={school.ann.uuid}")
    lists(window, ["ann", "bob"], "2 users match")
    window.click("thead input")
    says(window, ".selection", "2 users selected")
    tick(window, leavers["name"])
    window.press("Remove from group")
    lists(window, ["bob"], "1 user matches")
    says(window, ".selection", "1 user selected Clear")

    window.run("location.hash = 'people'")
    window.click("[aria-label='Select ann']")
    window.type(".admin [type=search]", "pupil")
    lists(window, PUPILS, "247 users match")
    window.click("thead input")
    says(window, ".selection", "247 users selected")
    window.run("window.fetch = async () => new Response('', { status: 500 })")
    window.type(".admin [type=search]", "0")
    lists(window, [], "")


@pytest.mark.long
def test_the_export_has_the_whole_result_of_the_filters_and_the_search(window, school, tmp_path):
    enter(window, school.issuer)
    lists(window, ["ann", "bob", "mara", *PUPILS], "250 users")
    rows = export(window, tmp_path)
    assert [[rows[login][key] for key in ("last_active", "has_password", "second_factors")] for login in ("ann", "pupil246")] == [
        [last_active(school, school.ann), "yes", "totp"], ["never", "no", ""]]
    choose(window, "choir")
    lists(window, CHOIR, "124 users match")
    assert list(export(window, tmp_path)) == CHOIR
    window.reads("It has only the users who match")
    choose(window, "Never signed in")
    window.reads("does not see logins with SSH keys")
    assert "recorded only since" not in window.text()
    window.type(".admin [type=search]", "pupil1")
    window.reload()
    lists(window, CHOIR[50:100], "50 users match")
    assert list(export(window, tmp_path)) == CHOIR[50:100]
    window.press("Applications")
    window.click(".keys a")
    window.reads("Show who can open it")
    check_screen(window, "access-application")
    window.press("Show who can open it")
    lists(window, CHOIR, "124 users match")


@pytest.mark.long
def test_a_failed_page_selects_and_exports_nobody(window, school):
    with closing(UnreliableProxy(school.server.http_port)) as proxy:
        proxy.rule = lambda request: "502" if "/v1/identities?" in request and "limit=1000" in request else "pass"
        enter(window, proxy.address, "people?without=password")
        lists(window, PUPILS, "At least 100 users match")
        window.press("Export")
        window.find("#toasts > div")
        window.click("thead input")
        window.reads("The users could not be selected.")
        assert not has_selection(window) and "Saved people.csv" not in window.text()
        proxy.rule = lambda request: "pass"
        window.click("thead input")
        says(window, ".selection", "247 users selected")
        window.go(f"{proxy.address}/#people?app=deleted")
        window.find(".foot .wrong")
        lists(window, [], "")
        says(window, "[data-filter=app] :checked", "deleted")


@pytest.mark.long
def test_a_users_page_is_current_after_each_action_of_the_admin(window, start):
    site = add_school(start())
    site.control("app_add", body={"name": "hosts", "unix": True, "everyone": True})

    def press(*labels):
        for label in labels:
            window.press(label)

    def shows(event, fact):
        says(window, ".account-history li", event)
        says(window, ".account-history li", "by the admin mara")
        says(window, ".user-facts", fact)

    enter(window, site.issuer, f"people?begins=ann&open={site.ann.uuid}")
    says(window, ".user-facts", "Second factors Authenticator app Groups None Applications hosts (needs a Unix account)")
    unfold(window, "History")
    press("Add Unix account…", "Add Unix account")
    says(window, ".user-facts", "Applications hosts Unix account ann")
    tick(window, "choir")
    shows("Added to a group · choir", "Groups choir Applications hosts, scores")
    press("Reset second factors", "Reset")
    shows("Second factors reset", "Second factors None")
    says(window, ".user-list tbody", "None")
    site.change_user(site.ann, password=None)
    press("Reset password…", "Create reset link", "Done")
    shows("Password link created", "No password")
    press("Reset password…", "Set password", "Done")
    shows("Password changed", "Password Set")
    window.type("aside [name=login]", "a\n")
    shows("Username changed · ann → anna", "")
    window.type("aside [name=name]", " unsaved")
    window.click("[aria-label='Select anna']")
    press("Disable…", "Disable", "Close")
    shows("Account disabled", "Applications No new sign-ins")
    press("Add user")
    window.type("dialog [name=login]", "annika\n")
    press("Discard")
    says(window, ".user-facts", "Last active Never Password No password")
    press("Continue", "Done", "Close anyway")
    shows("Password changed", "Password Set")
    window.click("[aria-label='Select annika']")
    site.manage("PATCH", f"/v1/identities/{site.manage('GET', '/v1/identities?login=annika')['uuid']}", {"password": None})
    press("Invitation links…", "Create 1 invitation link", "Done", "Close anyway")
    shows("Password link created", "No password")


@pytest.mark.long
def test_the_screens_work_by_keyboard_and_pass_axe(window, school):
    window.tell("Emulation.setTimezoneOverride", timezoneId="Pacific/Honolulu")
    enter(window, school.issuer)
    lists(window, ["ann", "bob", "mara", *PUPILS], "250 users")
    shown = window.run("return document.querySelector('td.activity').textContent")
    assert str(date.fromisoformat(last_active(school, school.ann)).day) in shown.replace(",", "").split()
    check_screen(window, "access-list")
    window.keys(*["Tab"] * 4, "Down")
    lists(window, PUPILS, "247 users match")
    window.keys("Tab", "Tab", "Tab", "Space")
    says(window, ".selection", "247 users selected")
    check_screen(window, "access-filtered")
    window.keys(*["Shift+Tab"] * 3, "Enter")
    window.reads("Disable 247 users?")
    window.keys("Escape", *["Shift+Tab"] * 7, "Enter")
    lists(window, ["ann", "bob", "mara", *PUPILS], "250 users")
    window.keys("/", "Down", "Down", "Enter")
    unfold(window, "History")
    says(window, ".account-history", "Unknown phone")
    check_screen(window, "access-user")
    for _ in range(2):
        assert school.session(login=ADMIN[0], password=ADMIN[1]).status == 201
    window.go(f"{school.issuer}/#account")
    says(window, ".single .account-history", "times since")
    window.look(360, 740)
    window.run("document.querySelector('.single .account-history').scrollIntoView()")
    check_screen(window, "access-account")
    window.tell("Emulation.setTimezoneOverride", timezoneId="")


@pytest.mark.long
def test_20000_users_are_loaded_only_on_request_and_empty_pages_are_followed(window, start, tmp_path):
    site = Site(with_admin(start()))
    logins = [f"user{number:05}" for number in range(19_999)]
    load(site.server, "login,name\n" + "".join(f"{login},Zoe\n" for login in logins[:-1]))
    site.add_app(name="rare", groups=[site.add_group(site.add_user("zoe"))["name"]])
    with closing(UnreliableProxy(site.server.http_port)) as proxy:
        enter(window, proxy.address)
        lists(window, ["mara", *logins], "At least 1,100 users")
        assert proxy.count("GET /v1/identities?groups") == 2
        window.press("Count all")
        lists(window, ["mara", *logins], "20,000 users")
        window.click("thead input")
        says(window, ".selection", "20,000 users selected")
        assert proxy.count("GET /v1/identities?groups") == 21
        assert len(export(window, tmp_path)) == 20_000
        choose(window, "rare")
        lists(window, ["zoe"], "1 user matches")
        window.go(f"{proxy.address}/#people?begins=zoe")
        window.wait(f"{LOGINS}.slice(0, 2).join() === 'zoe,user00000'")
        choose(window, "No password")  # The exact match has a password.
        window.wait(f"{LOGINS}[0] === 'user00000'")


@pytest.mark.long
def test_a_filter_warns_only_if_it_reaches_back_before_the_recording(window, start, tmp_path):
    clock = WallClock(tmp_path)
    clock.jump(-60 * 86400)
    unpack(RELEASED / "f3cb9a8" / "stopped", tmp_path / "old")  # Release 0.1.0b did not record activity.
    site = Site(with_admin(start(data=tmp_path / "old/data", env=clock.env)))
    unrecorded = sorted(user["login"] for user in site.manage("GET", "/v1/identities")["identities"] if user["login"] != ADMIN[0])
    site.sign_in(site.add_user("zoe"))
    site.server.stop()
    enter(window, Site(start(data=tmp_path / "old/data")).issuer, "people?inactive=30d")
    lists(window, [*unrecorded, "zoe"], f"{len(unrecorded) + 1} users match")
    says(window, ".user-list tbody tr", "Not since")
    assert "recorded only since" not in window.text()
    choose(window, "Not for 90 days")
    lists(window, unrecorded, f"{len(unrecorded)} users match")
    window.reads("recorded only since")
    check_screen(window, "access-warning")


@pytest.mark.long
def test_the_export_keeps_subjects_and_lapses_and_its_import_changes_nothing(window, start, tmp_path):
    with MockProvider() as provider:
        server = with_admin(start(**provider.options()))
        load(server, "login,provider_subject\nida,108234567890123456789\ntom,7\n")
        lapse(server, "tom")
        enter(window, f"http://127.0.0.1:{server.http_port}")
        lists(window, sorted([ADMIN[0], "ida", "tom"]), "3 users")
        rows = export(window, tmp_path)
        assert [(rows[login]["provider_subject"], rows[login]["disabled"]) for login in ("ida", "tom")] == [
            ("'108234567890123456789", ""), ("7", "lapsed")]
        assert rows["ida"]["provider_issuer"] == provider.issuer
        window.press("Import users")
        window.type("[type=file]:not([hidden])", str(tmp_path / "people.csv"))
        window.reads("ID at the provider")
        tick(window, "Update existing users")
        window.wait("!document.body.innerText.includes('To change users who already exist')")
        says(window, ".counts", "3 already exist")
