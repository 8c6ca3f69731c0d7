"""The account page and the sign-in with a second factor, in Chromium with its virtual authenticator."""

import os
from contextlib import closing
from pathlib import Path

import pytest
from herald_harness import eventually, forward, new_secret
from herald_harness.admin_page import open_account_menu
from herald_harness.browser import Driver
from herald_harness.factors import Authenticator, Site, credentials_of
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.openid import encode
from herald_harness.server import reserve_port

SIGNED_IN = "document.querySelector('[popovertarget=account]')"


@pytest.fixture
def smtp(tmp_path):
    with closing(MailServer(tmp_path)) as server:
        yield server


@pytest.fixture
def site(start, smtp):
    port = reserve_port()
    address = f"http://localhost:{port}"  # Passkeys do not work with an IP address.
    return Site(start(http=f"127.0.0.1:{port}", address=address, **smtp.options()), address)


@pytest.fixture
def window(site):
    with Driver() as driver:
        opened = driver.open(site.issuer, width=390)
        opened.ask("POST", "/webauthn/authenticator", {"protocol": "ctap2", "transport": "internal", "hasResidentKey": True,
                                                       "hasUserVerification": True, "isUserVerified": True})
        yield opened


def check_screen(window, name):
    """Set HERALD_PICTURES to a folder to keep the screens."""
    assert window.beyond() == []
    if "HERALD_PICTURES" in os.environ:
        window.picture(Path(os.environ["HERALD_PICTURES"]) / f"{name}.png")


def enter_password(window, user):
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    window.press("Sign in")


def choose(window, entry):
    open_account_menu(window)
    window.press(entry)


def set_up_app(window, picture):
    window.press("Set up authenticator app")
    window.find("[aria-label='QR code']")
    check_screen(window, "qr-code")
    window.picture(picture)
    app = Authenticator.scan(picture)
    window.type("dialog [name=code]", app.code())
    window.press("Turn on")
    app.recovery_codes = window.wait("document.querySelector('ul.secret').innerText").split()
    check_screen(window, "recovery-codes")
    return app


def test_a_user_sets_up_each_kind_of_credential_and_signs_in_with_it(site, window, tmp_path):
    user = site.add_user()
    enter_password(window, user)
    window.wait(SIGNED_IN)
    assert not window.run("return performance.getEntriesByType('resource').some(({name}) => /account_|passkey/.test(name))")
    choose(window, "Account settings")
    window.look(390, dark=True)
    app = set_up_app(window, tmp_path / "screen.png")
    window.look(390)
    window.press("Done")
    window.reads("10 recovery codes left")
    window.press("New recovery codes…")
    window.dialog_focuses("Cancel")
    window.keys("Enter")
    window.run("""delete AuthenticatorAttestationResponse.prototype.getAuthenticatorData;
                  AuthenticatorAttestationResponse.prototype.getPublicKey = () => null""")  # Some password managers do this.
    window.press("Add passkey")
    window.type("dialog [name=label]", "<b>Laptop</b>")
    window.press("Continue")
    window.reads("<b>Laptop</b>")
    window.press("Create app password")
    window.type("dialog [name=label]", "Phone")
    window.press("Create")
    password = window.wait("document.querySelector('code.secret').innerText")
    window.press("Done")
    assert site.basic(user, password).status == 200
    check_screen(window, "account")
    window.click("[aria-label='Remove: Phone']")
    window.dialog_focuses("Cancel")
    window.press("Remove")
    eventually(lambda: site.basic(user, password).status == 401, "the app password is revoked")
    window.wait("!document.querySelector(a[0])", "dialog, [aria-label='Remove: Phone']")  # The redraw moves the buttons.
    window.run("document.getElementById('toasts').replaceChildren()")  # The passkey's toast can cover the next one.
    window.press("Create app password")
    window.type("dialog [name=label]", "TV")
    window.click("dialog [name=short]")
    check_screen(window, "short-app-password")
    window.press("Create")
    short = window.wait("document.querySelector('code.secret').innerText")
    window.press("Done")
    assert (len(password), len(short)) == (75, 19) and site.basic(user, short).status == 200
    window.wait("!document.querySelector('dialog')")
    films = forward.Site(site, name="films", display_name="<b>Family films</b>", app_passwords=True)
    window.press("Create app password")
    window.type("dialog [name=label]", "Tablet")
    window.run("document.querySelector('dialog [name=app]').value = 'films'")
    check_screen(window, "site-password")
    window.press("Create")
    password = window.wait("document.querySelector('code.secret').innerText")
    check_screen(window, "site-password-created")
    window.press("Done")
    assert (films.check(headers=forward.basic(user.login, password)).status, site.basic(user, password).status) == (200, 401)
    window.wait("!document.querySelector('dialog')")
    window.reads("Works only at <b>Family films</b>")
    window.run("document.querySelector(arguments[0]).scrollIntoView({block: 'center'})", "[aria-label='Remove: Tablet']")
    check_screen(window, "site-password-listed")

    choose(window, "Sign out")
    enter_password(window, user)
    window.type("[name=code]", app.wrong_code())
    check_screen(window, "sign-in")
    window.press("Sign in")
    window.reads("The code is wrong")
    window.run("document.querySelector('[name=code]').value = arguments[0]", app.next_code())
    window.press("Sign in")
    choose(window, "Change password…")
    window.type("dialog [name=password]", new_secret())
    window.press("Save")
    window.reads("Sign in again")
    check_screen(window, "sign-in-again")
    window.press("Sign in with a passkey")
    window.wait("!document.querySelector('dialog')")
    choose(window, "Sign out")
    window.find("[name=login]")

    payroll = site.add_app(f"{site.issuer}/health/live", second_factor=True)
    window.go(f"{site.issuer}/oauth/authorize?" + encode({"response_type": "code", "client_id": payroll.name, "state": "xyz",
                                                         "redirect_uri": payroll.redirect, "scope": "openid"}))
    window.press("Sign in with a passkey")
    arrival = eventually(lambda: (now := window.ask("GET", "/url")).startswith(payroll.redirect) and now,
                         "the application gets a code")
    assert site.verify(site.redeem(payroll, site.returned(payroll, arrival)["code"]).json["id_token"])["amr"] == ["pop", "mfa"]

    window.go(f"{site.issuer}/#link={site.link(user)}")
    window.type("[name=password]", new_secret())
    window.press("Sign in")
    window.type("[name=code]", app.recovery_codes[0])
    window.press("Sign in")
    window.wait(SIGNED_IN)
    assert site.kinds(user) == ["totp"]


@pytest.mark.long
@pytest.mark.parametrize("place", ["reset", "account", "sign-in"])
def test_a_user_reactivates_a_passkey_after_a_reset_by_mail(site, smtp, window, place):
    user = add_user(site)
    enter_password(window, user)
    choose(window, "Account settings")
    window.press("Add passkey")
    window.press("Continue")
    window.reads("Passkey added.")
    reset(site, user.login)
    password = new_secret()
    window.go(f"{site.issuer}/health/live")
    window.go(f"{site.issuer}/#link={smtp.wait_link(user.email)}")
    window.type("[name=password]", password)
    window.press("Sign in")
    window.reads("Reactivate your passkey")
    check_screen(window, "reactivate")
    window.press("Use passkey" if place == "reset" else "Not now")
    if place == "account":
        choose(window, "Account settings")
        window.reads("A password reset has suspended your passkeys")
        check_screen(window, "suspended")
        window.press("Reactivate a passkey")
    elif place == "sign-in":
        choose(window, "Sign out")
        window.press("Sign in with a passkey")
    if place != "reset":
        window.type("dialog [name=password]", user.password)
        window.press("Reactivate")
        window.reads("Incorrect password.")
        check_screen(window, "reactivate-dialog")
        window.run("document.querySelector('dialog [name=password]').value = arguments[0]", password)
        window.press("Reactivate")
    eventually(lambda: "suspended" not in site.manage("GET", credentials_of(user))["credentials"][0], "the passkey is active")
    window.wait(SIGNED_IN)


@pytest.mark.long
def test_an_admin_requires_a_second_factor_sets_one_up_and_resets_those_of_a_user(site, window, tmp_path):
    chief, user = site.add_admin(), site.add_user()
    site.enrol(user)
    window.look(1200)
    enter_password(window, chief)
    window.press("Settings")
    window.click("[name=factor]")
    window.press("Save")
    eventually(lambda: "Admins need a second factor" in window.text(), "the page is loaded again without admin rights")
    check_screen(window, "admin-notice")
    set_up_app(window, tmp_path / "screen.png")
    window.press("Done")
    eventually(lambda: "Applications" in window.text(), "the page is loaded again with admin rights")
    window.go(f"{site.issuer}/#people?open={user.uuid}")
    window.press("Reset second factors")
    check_screen(window, "reset")
    window.dialog_focuses("Cancel")
    window.press("Reset")
    window.reads("Second factors reset.")
    assert site.manage("GET", credentials_of(user))["credentials"] == []


# The first change of a password gets the response of a throttled network.
THROTTLE_ONCE = """const real = fetch;
    window.changes = 0;
    window.fetch = async (url, how) => how?.method === 'PATCH' && ++changes === 1
        ? Response.json({ code: 'too_many_requests' }, { status: 429, headers: { 'Retry-After': '3' } }) : real(url, how);
    window.save = document.querySelector('dialog .main');"""


def test_closing_a_dialog_ends_its_retries(site, window):
    user = site.add_user()
    enter_password(window, user)
    window.wait(SIGNED_IN)
    choose(window, "Change password…")
    window.type("dialog [name=old]", user.password)
    window.type("dialog [name=password]", new_secret())
    window.run(THROTTLE_ONCE)
    window.press("Save")
    window.reads("Retrying in")
    window.press("Cancel")
    window.wait("!save.disabled")
    assert window.run("return changes") == 1 and site.is_signed_in(site.sign_in(user))


def test_leaving_an_invitation_shows_that_the_browser_is_still_signed_in(site, window):
    user, invited = site.add_user(), site.add_user()
    enter_password(window, user)
    window.wait(SIGNED_IN)
    window.go(site.manage("POST", f"/v1/identities/{invited.uuid}/links")["address"])
    window.reads("Choose a password")
    window.press("Back to sign-in")
    window.wait(SIGNED_IN)
