"""The account pages in Chromium say what is true and ask for what is needed, also after a lost response or in a second tab."""

import sqlite3
from contextlib import closing

import pytest
from herald_harness import new_secret
from herald_harness.admin_page import check_screen, open_account_menu
from herald_harness.browser import Driver
from herald_harness.factors import Authenticator, Site, credentials_of
from herald_harness.mail_requests import add_user
from herald_harness.server import reserve_port
from herald_harness.unreliable_proxy import UnreliableProxy

pytestmark = pytest.mark.long

SIGNED_IN = "[popovertarget=account]"
ERROR = "document.querySelector('form .wrong:not(:empty)')?.textContent"
# Whether the user can click the toast's button. An element behind a modal dialog is not found at any point.
TOAST_WORKS = """const one = document.querySelector('#toasts button'), { x, y, width, height } = one.getBoundingClientRect();
    return document.elementFromPoint(x + width / 2, y + height / 2) === one"""


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def window(driver):
    with closing(driver.open("about:blank")) as one:
        yield one


@pytest.fixture
def site(start):
    port = reserve_port()
    address = f"http://localhost:{port}"  # Passkeys do not work with an IP address.
    return Site(start(http=f"127.0.0.1:{port}", address=address), address)


@pytest.fixture
def proxy(shared):
    with closing(UnreliableProxy(shared.http_port)) as one:
        one.site = Site(shared)
        yield one


def open_settings(window, address, user):
    window.go(f"{address}/#account")
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    window.press("Sign in")
    window.reads("Account history")


def press(window, text):
    """Presses a button of the open dialog, or else of the page. The account menu has some of the same labels."""
    window.click_found("[...(document.querySelector('dialog') ?? document.querySelector('.account-settings'))"
                       ".querySelectorAll('button')].find((one) => one.textContent === a[0])", text)


def retype(window, field, text):
    window.click(f"dialog [name={field}]")
    window.keys("Control+a", text)


def begin_setup(window):
    window.press("Set up authenticator app")
    app = Authenticator(window.wait("document.querySelector('dialog code').textContent").replace(" ", ""))
    window.type("dialog [name=code]", app.code())
    return app


def shown_codes(window):
    return window.wait("document.querySelector('ul.secret').innerText").split()


# --- lost responses and other tabs ---------------------------------------------------------------------------------------------


@pytest.mark.parametrize("faults", [["lose"], ["late-502", "lose"], ["502"]])
def test_the_recovery_codes_are_shown_after_a_lost_response(window, proxy, faults):
    user = proxy.site.add_user()
    open_settings(window, proxy.address, user)
    begin_setup(window)
    proxy.fail_once(f"POST {credentials_of(user)}", *faults)
    window.press("Turn on")
    if faults == ["502"]:
        assert window.wait(ERROR) == "The server cannot be reached." and proxy.site.kinds(user) == []
        window.press("Turn on")
    assert proxy.site.session(user, code=shown_codes(window)[0]).status == 201
    window.press("Done")
    window.reads("9 recovery codes left")
    window.press("New recovery codes…")
    proxy.fail_once(f"POST {credentials_of(user)}", *faults)
    window.press("Create codes")
    assert proxy.site.session(user, code=shown_codes(window)[0]).status == 201


def test_the_page_shows_an_app_password_whose_response_was_lost_and_removes_it(window, proxy):
    user = proxy.site.add_user()
    open_settings(window, proxy.address, user)
    window.press("Create app password")
    window.type("dialog [name=label]", "Phone")
    proxy.fail_once(f"POST {credentials_of(user)}", "lose")
    window.press("Create")
    window.wait(ERROR)
    window.press("Cancel")
    window.click("[aria-label='Remove: Phone']")
    proxy.fail_once("DELETE", "lose")
    window.press("Remove")
    window.wait(ERROR)
    window.press("Remove")
    window.wait("!document.querySelector(a[0])", "dialog, [aria-label='Remove: Phone']")


@pytest.mark.parametrize("has_app", [False, True])
def test_a_password_change_is_confirmed_after_a_lost_response(window, proxy, has_app):
    user = proxy.site.add_user()
    open_settings(window, proxy.address, user)
    if has_app:
        begin_setup(window)
        window.press("Turn on")
        window.press("Done")
        window.reads("10 recovery codes left")
    open_account_menu(window)
    window.press("Change password…")
    window.type("dialog [name=password]", new_secret())
    if not has_app:
        window.type("dialog [name=old]", user.password)
    proxy.fail_once("PATCH", "lose")
    window.press("Save")
    window.reads("Password changed.")


@pytest.mark.parametrize("faults", [["lose"], ["late-502", "502"]])
def test_an_invitee_is_signed_in_after_a_lost_response(window, proxy, faults):
    window.go(f"{proxy.address}/#link={proxy.site.link(proxy.site.add_user())}")
    window.type("[name=password]", new_secret())
    proxy.fail_once("POST /v1/sessions", *faults)
    window.press("Sign in")
    if len(faults) > 1:
        assert window.wait(ERROR) == "The server cannot be reached."
        window.press("Sign in")
    window.find(SIGNED_IN)


@pytest.mark.open
def test_a_visitor_who_creates_an_account_is_signed_in_after_a_lost_response(window, site):
    with closing(UnreliableProxy(site.server.http_port)) as proxy:
        window.go(proxy.address)
        window.press("Create account")
        window.find("[name=name]")
        window.type("[name=login]", "ann")
        window.type("[name=password]", new_secret())
        proxy.fail_once("POST /v1/identities", "lose")
        window.keys("Enter")
        window.find(SIGNED_IN)


def test_a_link_that_was_replaced_meanwhile_is_still_refused(window, proxy):
    user = proxy.site.add_user()
    window.go(f"{proxy.address}/#link={proxy.site.link(user)}")
    window.type("[name=password]", new_secret())
    proxy.site.change_user(user, password=new_secret())
    window.press("Sign in")
    assert "ask an admin for a new link" in window.wait(ERROR)


@pytest.mark.parametrize("event", ["document.dispatchEvent(new Event('visibilitychange'))", "dispatchEvent(new Event('focus'))"])
def test_a_tab_that_returns_shows_an_address_that_was_verified_elsewhere(window, site, event):
    user = add_user(site, verified=False)
    open_settings(window, site.issuer, user)
    window.reads("Not verified")
    site.change_user(user, email=user.email, email_verified=True)
    window.run(event)
    window.reads("Verified")


def test_revoking_a_session_that_has_ended_removes_its_row(window, site):
    user = site.add_user()
    cookie = site.sign_in(user)
    open_settings(window, site.issuer, user)
    open_account_menu(window)
    window.press("Sessions…")
    window.find("dialog li button")
    site.sign_out(cookie)
    press(window, "Revoke")
    window.wait("document.querySelectorAll('dialog li').length === 1 && !document.querySelector('#toasts div')")


# --- what the pages ask for ----------------------------------------------------------------------------------------------------


@pytest.mark.open
def test_a_new_address_is_asked_for_twice(window, site):
    user = add_user(site)
    open_settings(window, site.issuer, user)
    window.press("Change address…")
    retype(window, "email", "nan@example.org")
    window.press("Save")
    window.reads("The two addresses differ.")
    check_screen(window, "address-twice")
    assert site.manage("GET", user.path)["email_verified"]
    window.type("dialog [name=repeated]", "ann@example.org")
    retype(window, "email", "ann@example.org")
    window.press("Save")
    window.reads("Not verified")
    window.press("Change address…")
    retype(window, "email", "Delete")
    window.press("Save")
    window.reads("You have no e-mail address.")


@pytest.mark.parametrize("is_admin", [False, True])
def test_a_user_with_a_passkey_is_asked_for_it_and_not_for_the_password(window, site, is_admin):
    window.ask("POST", "/webauthn/authenticator", {"protocol": "ctap2", "transport": "internal", "hasResidentKey": True,
                                                   "hasUserVerification": True, "isUserVerified": True})
    open_settings(window, site.issuer, site.add_admin() if is_admin else site.add_user())
    window.press("Add passkey")
    window.press("Continue")
    window.reads("Passkey added.")
    window.press("Create app password")
    window.type("dialog [name=label]", "Phone")
    window.press("Create")
    window.reads("Changes to your account need your passkey.")
    assert not window.run("return document.querySelector('[type=password]')")
    assert ("Use password" in window.text()) == is_admin
    if is_admin:
        window.press("Use password")
        window.find("dialog [type=password]")
    else:
        check_screen(window, "confirm-with-passkey")
    window.press("Sign in with a passkey")
    window.find("code.secret")


@pytest.mark.open
def test_the_settings_have_the_name_the_password_and_the_sessions(window, site):
    user, password = site.add_user(), new_secret()
    open_settings(window, site.issuer, user)
    check_screen(window, "account-settings", whole=True)
    for name, shown in ("Ann Lee", "Ann Lee"), ("   ", "You have no full name"):
        press(window, "Change name…")
        retype(window, "name", name)
        window.press("Save")
        window.wait("!document.querySelector('dialog') && document.querySelector('.account-settings').innerText.includes(a[0])",
                    shown)
    press(window, "Show sessions…")
    window.reads("This session")
    window.press("Close")
    press(window, "Change password…")
    window.type("dialog [name=old]", user.password)
    window.type("dialog [name=password]", password)
    window.press("Save")
    window.reads("Password changed.")
    assert site.basic(user, password).status == 200


def test_a_user_whose_login_has_a_colon_changes_the_password(window, start):
    site, password = Site(start()), new_secret()
    user = site.add_user()
    site.server.stop()
    with closing(sqlite3.connect(site.server.directory / "state.db")) as database, database:
        database.execute("UPDATE accounts SET login = 'a:b', fold = 'a:b'")
    site, user.login = Site(start.restart(site.server)), "a:b"
    open_settings(window, site.issuer, user)
    open_account_menu(window)
    window.press("Change password…")
    window.type("dialog [name=password]", password)
    window.press("Save")
    window.reads("Password changed.")
    assert site.session(login="a:b", password=password).status == 201


# --- messages ------------------------------------------------------------------------------------------------------------------


@pytest.mark.open
def test_errors_are_sentences_without_the_terms_of_the_api(window, site):
    open_settings(window, site.issuer, site.add_user())
    for entry, fields, error in (
            ("Change password…", {"old": "not it", "password": new_secret()}, "Incorrect password."),
            ("Full name…", {"name": "é" * 129}, "This is too long, or has characters that are not allowed."),
            ("Add address…", {"email": "ann", "repeated": "ann"}, "Enter an address like name@example.org."),
            ("Set up authenticator app", {"code": "12"},
             "The code is wrong; enter the app's current code, and check the device's clock.")):
        if entry in ("Change password…", "Full name…"):
            open_account_menu(window)
        window.press(entry)
        for field, text in fields.items():
            window.type(f"dialog [name={field}]", text)
        window.keys("Enter")
        assert window.wait(ERROR) == error
        window.press("Cancel")
        window.wait("!document.querySelector('dialog')")


def test_a_toast_stays_above_dialogs_and_outlasts_them(window, site):
    open_settings(window, site.issuer, site.add_user())
    window.run("""document.getElementById('toasts').appendChild(document.createElement('div'))
        .append('Your message was not sent.', Object.assign(document.createElement('button'), { textContent: 'Open' }))""")
    open_account_menu(window)
    window.press("Sessions…")
    window.press("Revoke all others…")
    for left, closer in (1, "Cancel"), (0, "Close"):
        window.reads(closer)
        assert window.run(TOAST_WORKS)
        check_screen(window, f"toast-above-{left + 1}-dialogs")
        window.press(closer)
        window.wait("document.querySelectorAll('dialog').length === a[0]", left)
    assert window.run(TOAST_WORKS)
