"""Tasks that span several pages, in Chromium: each reaches its goal, and no page offers what the server would refuse."""

from contextlib import closing

import pytest
from herald_harness import eventually, new_name, new_secret
from herald_harness.admin_page import ADMIN, ask, fits, look, member_menu, open_account_menu, show, sign_in, signed_in, with_admin
from herald_harness.browser import Driver
from herald_harness.factors import Authenticator, Site
from herald_harness.mail_requests import add_user
from herald_harness.mail_server import MailServer
from herald_harness.openid import encode
from herald_harness.server import reserve_port

MENU = "[popovertarget=account]"
WAITING = "localStorage.getItem('application sign-in')"


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def smtp(tmp_path):
    with closing(MailServer(tmp_path)) as server:
        yield server


@pytest.fixture
def site(start, smtp):
    port = reserve_port()
    address = f"http://127.0.0.1:{port}"
    return Site(start(http=f"127.0.0.1:{port}", address=address, **smtp.options()), address)


def open_login_page(driver, site, **settings):
    """Registers an application whose redirect URI is a harmless route of the same server, and begins a sign-in to it."""
    app = site.add_app(f"{site.issuer}/health/live", **settings)
    query = encode({"response_type": "code", "client_id": app.name, "redirect_uri": app.redirect, "scope": "openid"})
    return app, driver.open(f"{site.issuer}/oauth/authorize?{query}", width=390)


def enter_password(window, user):
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    window.press("Sign in")


def continues_to(window, app):
    window.press(f"Continue to {app.name}")
    eventually(lambda: window.ask("GET", "/url").startswith(f"{app.redirect}?code="), "the application gets a code")
    window.close()


def test_a_password_reset_survives_a_reload_and_leads_back_to_the_application(driver, site, smtp):
    user = add_user(site)
    app, window = open_login_page(driver, site, url=f"{site.issuer}/health/ready")
    first_tab = window.ask("GET", "/window")
    window.type("[name=login]", user.login)
    window.press("Forgot password?")
    window.press("Send link")
    window.ask("POST", "/window", {"handle": window.ask("POST", "/window/new", {"type": "tab"})["handle"]})
    window.go(smtp.wait(user.email).link)
    window.reads("Choose a password")
    assert "link" not in window.ask("GET", "/url")
    window.reload()
    window.reads("Choose a password")
    window.type("[name=password]", new_secret())
    window.press("Sign in")
    window.reads("Password saved")
    look(window, "reset-continue")
    assert window.barriers() == []
    assert window.run("return sessionStorage.length") == 0
    # Only the first tab has the state that the application may have stored for its sign-in.
    window.press(f"Open {app.name}")
    eventually(lambda: window.ask("GET", "/url").endswith("/health/ready"), "the new tab opens the application afresh")
    window.ask("POST", "/window", {"handle": first_tab})
    window.run("dispatchEvent(new Event('focus'))")
    eventually(lambda: window.ask("GET", "/url").startswith(f"{app.redirect}?code="), "the application gets a code")
    window.close()


@pytest.mark.long
def test_the_next_person_in_a_tab_finds_no_unused_link_and_no_waiting_application(driver, site, smtp):
    user = add_user(site)
    _, window = open_login_page(driver, site)
    window.type("[name=login]", user.login)
    window.press("Forgot password?")
    window.press("Send link")
    link = smtp.wait(user.email).link
    for come_back in (lambda: window.go(site.issuer), lambda: window.ask("POST", "/back")):
        window.go(link)
        window.reads("Choose a password")
        window.go(f"{site.issuer}/health/live")
        come_back()
        eventually(lambda: "Forgot password?" in window.text(), "the sign-in form is shown")
    enter_password(window, user)
    open_account_menu(window)
    assert window.run(f"return {WAITING}")
    window.press("Sign out")
    window.reads("Forgot password?")
    assert not window.run(f"return {WAITING}")
    window.close()


@pytest.mark.long
def test_a_user_sets_up_the_second_factor_that_an_application_requires(driver, site, tmp_path):
    app, window = open_login_page(driver, site, second_factor=True)
    enter_password(window, site.add_user())
    window.reads("requires a second factor")
    look(window, "factor-required")
    fits(window)
    window.press("Set up a second factor")
    window.reads(f"{app.name} requires a second factor. Set up")
    window.press("Set up authenticator app")
    window.find("[aria-label='QR code']")
    window.picture(tmp_path / "code.png")
    window.type("dialog [name=code]", Authenticator.scan(tmp_path / "code.png").code())
    window.press("Turn on")
    window.press("Done")
    window.reads("You have a second factor.")
    look(window, "factor-continue")
    fits(window)
    continues_to(window, app)


@pytest.mark.long
def test_the_login_page_does_not_offer_an_account_page_that_is_turned_off(driver, start):
    site = Site(start(web="no"))
    _, window = open_login_page(driver, site, second_factor=True)
    enter_password(window, site.add_user())
    window.reads("Otherwise ask an admin for help.")
    assert "Set up" not in window.text()
    window.close()


@pytest.mark.long
def test_only_admins_are_offered_changes_that_self_service_forbids(driver, start):
    server = with_admin(start(self_service="password"))
    assert ask(server, "GET", "/v1/about")["self_service"] == "password"
    ask(server, "POST", "/v1/identities", {"login": "pupil", "password": ADMIN[1]})
    for login, offered in (("pupil", False), (ADMIN[0], True)):
        window = driver.open(f"http://127.0.0.1:{server.http_port}/#account")
        sign_in(window, login, there=MENU)
        window.reads("You have no e-mail address.")
        open_account_menu(window)
        window.reads("Change password…")
        assert ("Full name…" in window.text(), "Add address…" in window.text()) == (offered, offered)
        window.close()


@pytest.mark.long
def test_an_admin_joins_a_new_group_and_chooses_who_reads_its_history(driver, start):
    server, name = with_admin(start()), new_name("choir")
    window = signed_in(driver, server)
    show(window, "groups")
    window.press("New group")
    window.type("dialog [name=name]", name)
    window.type("dialog [name=past]", "The whole")
    look(window, "new-group")
    fits(window)
    window.press("Create group")
    window.find(member_menu(ADMIN[0]))
    assert ask(server, "GET", f"/v1/groups?name={name}")["past"] == "all"
    window.press("Chat")
    window.wait("document.querySelector('.sidebar').innerText.includes(a[0])", name)
    window.close()
