"""The web UI says which access outlives a disabled user, edits expiry dates, and lists the admin tokens."""

import pytest
from herald_harness import eventually
from herald_harness.admin_page import ADMIN, ask, check_screen, look, show, sign_in, signed_in, tick, unfold, user, with_admin
from herald_harness.browser import Driver
from herald_harness.command import herald_run
from herald_harness.openid import Provider
from herald_harness.webhooks import add_incoming

DATE = "[name=expires_at]"
UNAVAILABLE = "new Response('', { status: 503 })"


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


def intercept(window, condition, response):
    """Replaces the response to matching requests. Both expressions can use `url`, `how` and the `real` fetch."""
    window.run(f"const real = fetch; window.fetch = async (url, how) => ({condition}) ? {response} : real(url, how)")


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
    window.press("Save")
    window.reads("Expires on Aug 1, 2098.")
    check_screen(window, "expiry-panel")
    window.press("Clear date")
    window.press("Save")
    eventually(lambda: expiry_of(site, "eva") is None, "the removal of the date")


@pytest.mark.long
def test_one_save_stores_the_name_and_the_date_and_a_past_date_stores_neither(site, window):
    show(window, f"people?open={site.add_user('ines').uuid}")
    window.type("aside [name=name]", "Ines Roth")
    assert window.run("return document.querySelectorAll('aside form .main').length") == 1
    window.type(DATE, "08012020")
    window.press("Save")
    window.find(f"{DATE}[aria-invalid]:focus")
    assert not user(site.server, "ines").get("name")
    window.type("aside [name=name]", "e")
    window.type(DATE, "08012098")
    window.press("Save")
    window.reads("Expires on Aug 1, 2098.")
    assert (user(site.server, "ines")["name"], expiry_of(site, "ines")) == ("Ines Rothe", "2098-08-01T23:59:59.000Z")


@pytest.mark.long
def test_a_date_that_was_typed_before_a_promotion_does_not_block_the_profile(site, window):
    show(window, f"people?open={site.add_user('pia').uuid}")
    window.type(DATE, "08012098")
    tick(window, "Admin")
    window.press("Make admin")
    window.reads("is now an admin")
    assert not window.run("return document.querySelector('.unsaved')")
    window.type("aside [name=name]", "Pia Lund\n")
    window.reads("Saved.")
    assert (user(site.server, "pia")["name"], expiry_of(site, "pia")) == ("Pia Lund", None)


@pytest.mark.long
def test_enabling_an_expired_user_empties_the_field(site, window):
    expired = site.add_user("old", expires_at="2020-01-31", disabled=True)
    show(window, "people")
    window.reads("expired")
    check_screen(window, "expiry-list")
    show(window, f"people?open={expired.uuid}")
    window.reads("Disabled\nExpired on Jan 31, 2020. Enabling the user removes this date.")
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


@pytest.mark.long
def test_a_stalled_list_neither_ticks_the_box_nor_prevents_the_disabling(site, window):
    show(window, f"people?open={site.add_user('stan').uuid}")
    intercept(window, "url.includes('remaining-access')",
              "new Promise((_, fail) => how.signal?.addEventListener('abort', () => fail(how.signal.reason)))")
    for _ in range(2):
        tick(window, "Disabled")
        assert window.run("return (window.checkbox = document.activeElement).checked") is False
    assert "could not be loaded" in summary(window, "dialog") and not window.run("return checkbox.checked")
    window.press("Disable")
    window.wait("checkbox.checked && !document.querySelector('dialog')")
    assert user(site.server, "stan")["disabled"]


@pytest.mark.long
def test_enabling_saves_a_typed_date_or_refuses_it(site, window):
    show(window, f"people?open={site.add_user('back', expires_at='2020-01-31', disabled=True).uuid}")
    for key, refusal in ("03", "This day has ended in UTC."), ("Backspace", "The expiry date is incomplete"):
        window.wait("(document.querySelector(a[0]).focus(), true)", DATE)
        window.keys(key)
        tick(window, "Disabled")
        window.wait("document.querySelector('.tick:focus-within .wrong').innerText.includes(a[0])", refusal)
        assert user(site.server, "back")["disabled"]
    check_screen(window, "expiry-refused")
    window.type(DATE, "08012098")
    tick(window, "Disabled")
    window.reads("is no longer disabled")
    assert expiry_of(site, "back") == "2098-08-01T23:59:59.000Z"


@pytest.mark.long
def test_a_typed_date_outlasts_a_search(site, window):
    show(window, f"people?open={site.add_user('tia').uuid}")
    window.type(DATE, "08012098")
    window.type(".admin [type=search]", "zz")
    window.reads("No users matching “zz”")
    window.press("Save")
    window.reads("Expires on Aug 1, 2098.")
    assert not window.run("return document.querySelector('.unsaved')")


@pytest.mark.long
def test_only_its_own_button_removes_the_dates_of_many_users(site, window):
    for login in "term1", "term2":
        site.add_user(login, expires_at="2097-07-31")
    select(window, "term", 2)
    window.press("Set expiry…")
    window.run("document.querySelector(arguments[0]).oninvalid = () => (window.refused = true)", DATE)
    window.keys("Enter")
    window.wait("window.refused || !document.querySelector('dialog')")
    assert expiry_of(site, "term1")
    window.press("Remove dates")
    window.reads("2 users will never expire.")
    assert (expiry_of(site, "term1"), expiry_of(site, "term2")) == (None, None)


@pytest.mark.long
def test_bulk_actions_explain_their_effect_on_expired_users(site, window):
    site.add_user("late1", expires_at="2020-01-31", disabled=True)
    site.add_user("late2")
    select(window, "late", 2)
    window.press("Enable…")
    window.reads("This removes the past expiry date of 1 user")
    check_screen(window, "expiry-enable")
    window.press("Cancel")
    window.press("Set expiry…")
    window.type(DATE, "07312097")
    window.press("Set expiry")
    window.reads("The following users are still disabled.")
    assert window.run("return document.querySelector('dialog ul').innerText") == "late1"
    check_screen(window, "expiry-extended")


@pytest.mark.long
def test_a_repeated_deletion_keeps_the_remaining_access(site, window):
    for number in 31001, 31002:
        add_with_shell(site, f"again{number}", number)
    select(window, "again", 2)
    intercept(window, "how.method === 'DELETE' && !window.failed", f"(window.failed = real(url, how)).then(() => {UNAVAILABLE})")
    window.press("Delete…")
    window.type("dialog [name=typed]", "delete 2\n")
    text = summary(window, "dialog")
    assert "31001" in text and "31002" in text


@pytest.mark.long
@pytest.mark.parametrize("result, number", [("deleted", 32001), ("erased", 32002)])
def test_the_remaining_access_is_shown_after_one_user_is_removed(site, window, result, number):
    show(window, f"people?open={add_with_shell(site, f'gone{number}', number).uuid}")
    window.click("aside button.alarm")
    if result == "erased":
        window.press("Erase…")
        window.find("dialog:only-of-type [name=conversations]")
    window.type("dialog [name=typed]", f"gone{number}\n")
    window.wait("!document.querySelector('.admin aside, [name=typed]')")
    assert f"User {result}" in window.text() and f"pkill -KILL -U {number}" in window.text()
    check_screen(window, f"leaver-{result}")


@pytest.mark.long
def test_deleting_a_linux_application_warns_about_app_passwords(site, window):
    site.control("app_add", body={"name": "lab", "unix": True, "everyone": True})
    show(window, "apps?open=lab")
    window.press("Delete…")
    window.reads("“All Linux machines”")
    check_screen(window, "leaver-hosts")
    window.type("dialog [name=typed]", "lab\n")
    window.wait("!document.querySelector('.admin aside')")


@pytest.mark.long
def test_an_outage_is_reported_instead_of_the_erasure_dialog(site, window):
    show(window, f"people?open={site.add_user('otto').uuid}")
    window.click("aside button.alarm")
    intercept(window, "url.includes('/erasure')", UNAVAILABLE)
    window.press("Erase…")
    window.reads("cannot be reached")
    window.wait("!document.querySelector('dialog')")


@pytest.mark.long
def test_a_user_without_sessions_can_be_signed_out_of_applications(site, window):
    show(window, f"people?open={ask(site.server, 'POST', '/v1/identities', {'login': 'idle'})['uuid']}")
    unfold(window, "Sessions")
    window.reads("No active sessions")
    window.press("Revoke all…")
    window.press("Revoke sessions")
    window.wait("!document.querySelector('dialog')")
    window.look(360, 740)
    window.run("document.activeElement.scrollIntoView()")
    check_screen(window, "leaver-sessions")


@pytest.mark.long
def test_the_history_shows_expiry_events_in_the_language_of_the_user(site, window):
    greta = {"login": "greta", "password": ADMIN[1], "expires_at": "2020-01-31"}
    uuid = ask(site.server, "POST", "/v1/identities", greta)["uuid"]
    eventually(lambda: user(site.server, "greta").get("disabled"), "the expiry")
    ask(site.server, "PATCH", f"/v1/identities/{uuid}", {"disabled": False})
    show(window, f"people?open={uuid}")
    unfold(window, "History")
    for text in "Account expired", "Expiry date removed", "Expiry date set · Jan 31, 2020\n":
        window.reads(text)
    ask(site.server, "PATCH", f"/v1/identities/{uuid}", {"expires_at": "2097-03-04T00:30:00Z"})
    with Driver() as driver:
        own = driver.open(f"{site.issuer}/#account")
        sign_in(own, "greta", ".account-history")
        own.run("localStorage.language = 'de'")
        own.reload()
        for text in "Konto abgelaufen", "Ablaufdatum entfernt", "Ablaufdatum festgelegt · 04.03.2097, 00:30 UTC":
            own.reads(text)
        own.look(360, 740)
        own.run("document.querySelector('.account-history').scrollIntoView()")
        check_screen(own, "expiry-history")


@pytest.mark.long
@pytest.mark.parametrize("width", [360, 1440])
def test_disabling_scrolls_to_the_remaining_access(site, window, width):
    window.look(width, 740)
    show(window, f"people?open={add_with_shell(site, f'view{width}', 33000 + width).uuid}")
    tick(window, "Disabled")
    window.press("Disable")
    window.wait("""[document.querySelector('aside .remaining-access h3')].every((heading) => {
        const { x, y } = heading.getBoundingClientRect();
        return document.elementFromPoint(x + 2, y + 2) === heading;
    })""")
    assert window.run("return document.activeElement.matches('.remaining-access')")
    look(window, f"leaver-scrolled-{width}")
