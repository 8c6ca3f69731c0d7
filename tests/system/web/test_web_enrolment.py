"""The enrolment that the web UI and the login page open while the server requires a second factor."""

import sqlite3
from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.browser import Driver
from herald_harness.factors import Authenticator, Site
from herald_harness.openid import encode
from herald_harness.receiver import Receiver
from herald_harness.server import reserve_port

SIGNED_IN = "document.querySelector('[popovertarget=account]')"
SET_UP = "requires a second factor. Set one up"


def new_site(start, **options):
    port = reserve_port()
    address = f"http://localhost:{port}"  # Passkeys do not work with an IP address.
    site = Site(start(http=f"127.0.0.1:{port}", address=address, open="no", **options), address)
    site.chief = site.add_admin()
    return site


def require(site):
    assert site.request("PUT", "/v1/settings/herald.second_factor", b"on", user=site.chief.basic).status == 201


@pytest.fixture
def window():
    with Driver() as driver:
        opened = driver.open("about:blank", width=390)
        opened.ask("POST", "/webauthn/authenticator", {"protocol": "ctap2", "transport": "internal", "hasResidentKey": True,
                                                       "hasUserVerification": True, "isUserVerified": True})
        yield opened


def enter_password(window, user):
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    window.press("Sign in")


def check_screen(window, text):
    window.reads(text)
    assert (window.beyond(), window.barriers()) == ([], [])


def turn_on_app(window):
    app = Authenticator(window.wait("document.querySelector('dialog code').innerText").replace(" ", ""))
    check_screen(window, "Scan this QR code")
    window.type("dialog [name=code]", app.code())
    window.press("Turn on")
    check_screen(window, "Save them now")
    window.press("Done")


def open_application(window, site, app):
    parameters = {"response_type": "code", "client_id": app.name, "redirect_uri": app.redirect, "scope": "openid", "state": "xyz"}
    window.go(f"{site.issuer}/oauth/authorize?{encode(parameters)}")


def arrives(window, site, app):
    address = eventually(lambda: (url := window.ask("GET", "/url")).startswith(app.redirect) and url, "the browser returns")
    assert site.redeem(app, site.returned(app, address)["code"]).status == 200


def test_a_user_enrols_on_the_way_to_an_application_and_to_the_chat(start, window):
    site = new_site(start)
    require(site)
    user, app = site.add_user(), site.add_app(start.keep(Receiver()).url("/callback"))
    open_application(window, site, app)
    enter_password(window, user)
    window.reads(SET_UP)
    window.press("Add passkey")
    arrives(window, site, app)

    window.tell("Network.clearBrowserCookies")
    window.go(site.issuer)
    enter_password(window, user)
    check_screen(window, "already has one")
    assert "Set up" not in window.text()
    window.press("Sign out")
    enter_password(window, site.add_user(guest=True))
    check_screen(window, SET_UP)
    assert not window.run(f"return {SIGNED_IN}")
    window.press("Set up authenticator app")
    turn_on_app(window)
    window.wait(SIGNED_IN)


@pytest.mark.long
def test_an_open_page_with_an_old_session_changes_to_the_enrolment(start, window):
    site = new_site(start)
    user = site.add_user()
    window.go(site.issuer)
    enter_password(window, user)
    window.type(".chat textarea", "a draft")
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30, isolation_level=None)) as database:
        database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000")
    require(site)
    window.reads(SET_UP)
    window.press("Add passkey")
    window.type("dialog [name=password]", user.password)
    window.press("Sign in")
    window.wait("document.querySelector('.chat textarea')?.value === 'a draft'")

    window.tell("Network.clearBrowserCookies")
    window.reload()
    enter_password(window, user)
    window.reads("already has one")
    window.press("Sign in with a passkey")
    window.wait(SIGNED_IN)


@pytest.mark.long
def test_an_admin_turns_the_setting_on_and_enrols(start, window):
    site = new_site(start)
    window.look(1440)
    window.go(f"{site.issuer}/#settings")
    enter_password(window, site.chief)
    window.click("[name=userFactor]")
    window.press("Save")
    window.reads(SET_UP)
    window.press("Set up authenticator app")
    turn_on_app(window)
    window.wait("document.querySelector('[name=userFactor]')?.checked")


@pytest.mark.long
def test_the_login_page_enrols_and_signs_out_without_the_web_ui(start, window):
    site = new_site(start, web="no")
    require(site)
    user, app = site.add_user(), site.add_app(start.keep(Receiver()).url("/callback"))
    open_application(window, site, app)
    enter_password(window, site.chief)
    check_screen(window, SET_UP)
    window.press("Sign out")
    enter_password(window, user)
    window.press("Set up authenticator app")
    turn_on_app(window)
    arrives(window, site, app)
