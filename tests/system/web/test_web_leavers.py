"""The web UI says which access outlives a disabled user, edits expiry dates, and lists the admin tokens."""

import pytest
from herald_harness import eventually
from herald_harness.admin_page import check_screen, show, signed_in, tick, user, with_admin
from herald_harness.browser import Driver
from herald_harness.command import herald_run
from herald_harness.openid import Provider
from herald_harness.webhooks import add_incoming

DATE = "[name=expires_at]"


@pytest.fixture(scope="module")
def site(shared_server):
    site = Provider(with_admin(shared_server))
    site.add_app(name="wiki")
    return site


@pytest.fixture(scope="module")
def window(site):
    with Driver() as driver:
        window = signed_in(driver, site.server)
        yield window
        assert not [line for line in window.log() if "Uncaught" in line]


def add_with_shell(site, login, number):
    added = site.add_user(login)
    site.control("unix_add", body={"user": login, "id": number})
    return added


def summary(window, place):
    window.find(f"{place} .remaining-access")
    return window.run("return document.querySelector(arguments[0]).innerText", f"{place} .remaining-access")


def select(window, prefix, count):
    show(window, f"people?begins={prefix}")
    window.wait("document.querySelectorAll('.user-list tbody tr').length === a[0]", count)
    window.click("thead .pick input")
    window.reads(f"{count} users selected")


def expiry_of(site, login):
    return user(site.server, login).get("expires_at")


def test_the_dialog_and_the_page_of_a_disabled_user_name_what_remains(site, window):
    show(window, f"people?open={add_with_shell(site, 'ivo', 23456).uuid}")
    tick(window, "Disabled")
    before = summary(window, "dialog")
    assert "without a logout URL: wiki" in before and "pkill -KILL -U 23456" in before and "token" not in before
    window.press("Disable")
    assert summary(window, "aside") == before.replace("will end", "has ended")
    tick(window, "Disabled")
    window.wait("!document.querySelector('.remaining-access')")


@pytest.mark.long
def test_the_dialogs_for_an_admin_name_secrets(site, window):
    site.control("token_add", label="<b>laptop</b>")
    add_incoming(site)
    show(window, f"people?open={site.add_admin().uuid}")
    tick(window, "Disabled")
    assert "<b>laptop</b>" in summary(window, "dialog") and "incoming webhooks" in summary(window, "dialog")
    check_screen(window, "leaver-dialog")
    window.press("Disable")
    window.find("aside .remaining-access")
    window.reload()
    assert "laptop" in summary(window, "aside")
    check_screen(window, "leaver-page")
    window.click("aside button.alarm")
    assert "laptop" in summary(window, "dialog")
    check_screen(window, "leaver-delete")


@pytest.mark.long
def test_a_bulk_action_ends_with_one_summary(site, window):
    for number in 30001, 30002:
        add_with_shell(site, f"temp{number}", number)
    select(window, "temp", 2)
    window.press("Disable…")
    window.press("Disable")
    text = summary(window, "dialog")
    assert text.count("wiki") == 1 and ("30001,30002" in text or "30002,30001" in text)
    check_screen(window, "leaver-bulk")
    select(window, "temp", 2)
    window.press("Delete…")
    window.type("dialog [name=typed]", "delete 2\n")
    assert "30002" in summary(window, "dialog")


@pytest.mark.long
def test_a_failure_to_load_the_list_does_not_prevent_the_disabling(site, window):
    show(window, f"people?open={site.add_user('una').uuid}")
    window.run("const real = fetch;"
               "window.fetch = (url, ...more) => real(`${url}`.replace('remaining-access', 'absent'), ...more)")
    tick(window, "Disabled")
    assert "could not be loaded" in summary(window, "dialog")
    window.press("Disable")
    assert "running shells" in summary(window, "aside") and user(site.server, "una")["disabled"]


@pytest.mark.long
@pytest.mark.parametrize("island", ["Kiritimati", "Niue"])
def test_a_date_is_the_same_day_in_every_time_zone(site, window, island):
    window.tell("Emulation.setTimezoneOverride", timezoneId=f"Pacific/{island}")
    show(window, "people")
    window.press("Add user")
    window.type(f"dialog {DATE}", "07312097")
    window.type("dialog [name=login]", f"{island}\n")
    window.reads("Expires on Jul 31, 2097.")
    window.reads("expires Jul 31, 2097")
    window.wait("document.querySelector(a[0]).value === '2097-07-31'", f"aside {DATE}")
    assert expiry_of(site, island) == "2097-07-31T23:59:59.000Z"


@pytest.mark.long
def test_only_a_complete_future_date_replaces_a_stored_time(site, window):
    stored = "2097-03-04T00:30:00.000Z"
    show(window, f"people?open={site.add_user('eva', expires_at=stored).uuid}")
    window.reads("Expires on Mar 4, 2097, 00:30 UTC.")
    window.press("Save date")
    window.reads("Saved.")
    window.type("aside [name=name]", "Eva Lind\n")
    window.wait("document.querySelector('.user-list').innerText.includes('Eva Lind')")
    window.run("const field = document.querySelector(arguments[0]); field.focus();"
               "field.oninvalid = () => (window.refused = true)", DATE)
    window.keys("Backspace", "Enter")  # Backspace empties the month.
    window.wait("window.refused")
    window.keys("030497", "Enter")
    window.reads("This day has ended in UTC.")
    assert expiry_of(site, "eva") == stored
    window.reload()
    window.type(DATE, "08012098")
    window.press("Save date")
    window.reads("Expires on Aug 1, 2098.")
    check_screen(window, "expiry-panel")
    window.press("Remove date")
    eventually(lambda: expiry_of(site, "eva") is None, "the removal of the date")


@pytest.mark.long
def test_enabling_an_expired_user_empties_the_field(site, window):
    expired = site.add_user("old", expires_at="2020-01-31", disabled=True)
    show(window, "people")
    window.reads("expired")
    check_screen(window, "expiry-list")
    show(window, f"people?open={expired.uuid}")
    window.reads("Expired on Jan 31, 2020.")
    tick(window, "Disabled")
    window.wait("document.querySelector(a[0]).value === ''", DATE)


@pytest.mark.long
def test_admins_get_no_date(site, window):
    site.add_user("crew1")
    show(window, "people")
    window.press("Add user")
    window.type(f"dialog {DATE}", "07312097")
    check_screen(window, "expiry-add")
    tick(window, "Admin: ")
    window.type("dialog [name=login]", "crew2\n")
    window.wait("document.querySelector(a[0])?.checkVisibility() === false", f"aside {DATE}")
    select(window, "crew", 2)
    window.press("Set expiry…")
    window.type(f"dialog {DATE}", "07312097")
    check_screen(window, "expiry-bulk")
    window.press("Set expiry")
    window.reads("1 user will expire on Jul 31, 2097.")
    assert (expiry_of(site, "crew1"), expiry_of(site, "crew2")) == ("2097-07-31T23:59:59.000Z", None)


@pytest.mark.long
def test_the_admin_tokens_are_listed(site, window, home):
    herald_run(home, *"admin token add prometheus --scope metrics --expires 2097-07-31 --data".split(), site.server.directory)
    show(window, "apps")
    window.reads("wiki")
    check_screen(window, "tokens-tab")
    window.press("Admin tokens…")
    window.reads("prometheus\nOnly metrics · Expires on Jul 31, 2097")
    window.reads("Full rights · Never expires")
    check_screen(window, "tokens")
