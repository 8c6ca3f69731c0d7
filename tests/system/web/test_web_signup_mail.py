"""A German member's way from a sign-up link to a verified address and back into the account, in Chromium with real SMTP."""

import sys

import pytest
from herald_harness.admin_page import check_screen
from herald_harness.browser import Driver
from herald_harness.mail_server import MailServer
from herald_harness.openid import Provider
from herald_harness.server import ROOT
from herald_harness.signups import PASSWORD, REQUESTS, Link
from herald_harness.translated_page import TranslatedPage

sys.path.append(str(ROOT / "src" / "languages"))
import catalogs  # noqa: E402

pytestmark = pytest.mark.long
EMAIL = "ann@example.org"


@pytest.fixture
def site(start, tmp_path, request):
    smtp = start.keep(MailServer(tmp_path))
    site = Provider(start(registers_per_minute=getattr(request, "param", 9), **smtp.options()))
    site.smtp, site.group = smtp, site.manage("POST", "/v1/groups", {"name": "Chor"})["uuid"]
    site.add_admin()
    return site


@pytest.fixture
def page(site):
    with Driver() as driver:
        texts = catalogs.translations(catalogs.paths()["de"])
        yield TranslatedPage(driver.open("about:blank", width=360, height=740), "de", texts, [])


def visit(page, address):
    """Opens the address without a session."""
    page.window.go("about:blank")
    page.window.tell("Network.clearBrowserCookies")
    page.window.go(address)


def new_link(site, **terms):
    return f"{site.issuer}/#signup={Link(site, groups=[site.group], **terms).secret}"


def shows(page, beginning, screen=""):
    """Waits for the translation of the text with this beginning."""
    [english] = [text for text in page.texts if text.startswith(beginning)]
    text = page.translate(english)
    page.window.reads((text[0].upper() + text[1:]).format(address=EMAIL, reason="", username="ann"))
    if screen:
        check_screen(page.window, screen)


def field(page, name):
    return page.window.wait("(({ value, checked }) => ({ value, checked }))(document.querySelector(a[0]))", f"[name={name}]")


def in_group(page):
    page.window.wait("document.querySelector('.chat-title h1').innerText.includes('Chor')")


def join(site, page, login):
    visit(page, new_link(site))
    page.submit(login=login, email=EMAIL, password=PASSWORD)
    shows(page, "Until you open the link")


@pytest.mark.parametrize("site", [1], indirect=True, ids=["one e-mail for each client"])
def test_a_member_who_forgot_the_password_before_the_verification_gets_back_in(site, page):
    visit(page, new_link(site))
    page.submit(login="ann", email=EMAIL, password=PASSWORD)
    in_group(page)
    shows(page, "A verification link is on its way to {address}. If none", "signup-sent")
    visit(page, f"{site.issuer}/#verify=expired")
    shows(page, "This link has been used or has expired. Sign in")
    visit(page, site.smtp.wait(EMAIL).link)
    shows(page, "Your e-mail address is verified.", "signup-verified")
    page.press("Forgot password?", "Send link")
    shows(page, "If your address is not verified yet", "signup-forgot")
    visit(page, site.smtp.wait(EMAIL, 2).link)
    page.submit(password="a new password")
    in_group(page)
    visit(page, new_link(site))
    page.submit(login="bob", email="bob@example.org", password=PASSWORD)
    shows(page, "The verification e-mail could not be sent.")


def test_an_applicant_waits_and_then_opens_the_email_in_another_browser(site, page):
    visit(page, new_link(site, approve=True))
    page.submit(login="ann", email=EMAIL, password=PASSWORD)
    shows(page, "You will then get an e-mail", "signup-waits")
    page.press("Continue to sign-in")
    page.submit(password=PASSWORD)
    shows(page, "your request still awaits approval", "signup-still-waits")
    page.submit(login=EMAIL, password=PASSWORD)
    shows(page, "Incorrect username or password. If your e-mail address")
    site.manage("POST", f"{REQUESTS}/{site.manage('GET', REQUESTS)['requests'][0]['id']}")
    page.window.run("localStorage.clear()")
    visit(page, site.smtp.wait(EMAIL).link)
    shows(page, "Sign in with your username to verify", "signup-other-browser")
    page.submit(login="ann", password=PASSWORD)
    shows(page, "E-mail address verified")
    in_group(page)


def test_two_members_share_a_browser_and_a_mailbox_and_open_a_link_again(site, page):
    for login in "ann", "bob":
        join(site, page, login)
    first, second = (site.smtp.wait(EMAIL, number).link for number in (1, 2))
    visit(page, first)
    shows(page, "Your e-mail address is verified.")
    assert field(page, "login")["value"] == "ann"
    visit(page, second)
    shows(page, "Another account already has this address.", "signup-shared-mailbox")
    page.window.run("localStorage.clear()")
    visit(page, first)
    shows(page, "This link has been used or has expired. Sign in", "signup-spent")
    page.submit(login="ann", password=PASSWORD)
    in_group(page)
    assert not page.window.run("return document.querySelector('dialog')")
    page.visit(first)
    shows(page, "The address of {username}", "signup-already-verified")


def test_a_member_whose_email_was_lost_is_offered_another(site, page):
    join(site, page, "ann")
    page.visit(f"{site.issuer}/#verify=expired")
    shows(page, "The address was not verified")
    visit(page, site.issuer)
    page.submit(login="ann", password=PASSWORD)
    in_group(page)
    shows(page, "{address} is not verified yet", "signup-offer")
    page.press("Send verification e-mail")
    has_receipt = "return Object.values(localStorage).join().includes('receipt')"
    assert page.window.run(has_receipt)
    page.visit(site.smtp.wait(EMAIL, 2).link)
    shows(page, "E-mail address verified")
    assert not page.window.run(has_receipt)


def test_an_approved_member_stays_signed_in_on_the_phone_and_needs_no_new_link(site, page):
    page.window.tell("Emulation.setDeviceMetricsOverride", width=360, height=740, screenWidth=360, screenHeight=740,
                     deviceScaleFactor=1, mobile=True)
    page.window.tell("Emulation.setTouchEmulationEnabled", enabled=True)
    link = new_link(site, approve=True)
    visit(page, link)
    page.submit(login="ann", email=EMAIL, password=PASSWORD)
    shows(page, "You will then get an e-mail")
    site.manage("POST", f"{REQUESTS}/{site.manage('GET', REQUESTS)['requests'][0]['id']}")
    visit(page, site.smtp.wait(EMAIL).link)
    assert field(page, "keep")["checked"]
    page.submit(password=PASSWORD)
    in_group(page)
    page.visit(link)
    shows(page, "This link creates a new account.")
    visit(page, link)
    shows(page, "Already have an account?", "signup-used-up-de")


def test_a_failed_request_does_not_blame_the_browser_and_keeps_the_link(site, page):
    join(site, page, "ann")
    page.window.tell("Network.enable")
    page.window.tell("Network.setBlockedURLs", urls=["*/v1/signups/verify"])
    visit(page, site.smtp.wait(EMAIL).link)
    shows(page, "Your address was not verified:")
    page.submit(login="ann", password=PASSWORD)
    shows(page, "E-mail address verified")


def test_the_admin_sees_how_many_emails_an_approval_sends(site, page):
    link, admin = Link(site, uses=2, approve=True), site.add_admin()
    link.use()
    link.use(email=EMAIL)
    visit(page, f"{site.issuer}/#signups")
    page.submit(login=admin.login, password=admin.password)
    page.window.reads(EMAIL)
    page.window.click(".signups thead input")
    page.window.press("Approve…")
    page.window.reads("get an e-mail (1 in all).")
    check_screen(page.window, "signup-approve")


def test_only_the_sign_up_form_on_a_phone_keeps_the_session_by_default(site, page):
    link = new_link(site)
    for address, width, touch, kept in [(link, 360, False, False), (link, 360, True, True), (link, 800, True, False),
                                        (site.issuer, 360, True, False)]:
        page.window.tell("Emulation.setDeviceMetricsOverride", width=width, height=900, screenWidth=width, screenHeight=900,
                         deviceScaleFactor=1, mobile=touch)
        page.window.tell("Emulation.setTouchEmulationEnabled", enabled=touch)
        visit(page, address)
        assert field(page, "keep")["checked"] == kept, (address, width, touch)


def test_refusals_are_translated_and_a_taken_username_leads_to_the_sign_in(site, page):
    site.add_app()
    user = site.add_user("ann")
    visit(page, new_link(site, approve=False))
    page.submit(login=EMAIL, password=PASSWORD)
    shows(page, "Other users see your username", "signup-address")
    for fields, refusal in [({"login": EMAIL}, "only an admin can create a login"),
                            ({"login": "anonymous"}, 'the login "anonymous"'),
                            ({"login": "a\u200bb"}, "a user name must not contain invisible formatting"),
                            ({"login": "bob", "password": "x" * 1025}, "This is too long, or has")]:
        page.submit(**fields)
        shows(page, refusal)
    page.submit(login="ann", password=PASSWORD)
    shows(page, "This username is taken. If it is yours, sign in", "signup-taken")
    page.press("Sign in with this username")
    shows(page, "Sign in to read")
    assert field(page, "login")["value"] == "ann"
    page.submit(password=user.password)
    page.window.find(".composer textarea")


def test_a_member_corrects_a_mistyped_address_until_it_is_verified(site, page):
    visit(page, new_link(site))
    page.submit(login="ann", email="nan@example.org", password=PASSWORD)
    in_group(page)
    page.press("Close")
    page.window.go(f"{site.issuer}/#account")
    shows(page, "Change address…", "address-unverified")
    page.press("Change address…")
    page.window.click("dialog [name=email]")
    page.window.keys("Control+a", EMAIL, "Tab", EMAIL, "Enter")
    page.window.go(site.smtp.wait(EMAIL).link)
    page.press("Continue")
    page.window.go(f"{site.issuer}/#account")
    shows(page, "On this server, only an admin can change your address.")
    assert page.translate("Change address…") not in page.window.text()
