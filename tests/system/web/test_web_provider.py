"""Signing in through an upstream provider, in Chromium. The provider is a second Herald, or a mock."""

import json
from contextlib import closing
from urllib.parse import urlencode

import pytest
from herald_harness import eventually
from herald_harness.admin_page import check_screen
from herald_harness.browser import Driver
from herald_harness.chat_page import GENERAL, HOLD_TIMERS
from herald_harness.clock import patience
from herald_harness.daemons import public_folder
from herald_harness.factors import ADDRESS, Authenticator, Site
from herald_harness.lifetimes import DAY, HOUR
from herald_harness.mail_requests import add_user, reset
from herald_harness.mail_server import MailServer
from herald_harness.openid import User, query_of
from herald_harness.places import WallClock
from herald_harness.protected_sites import ProtectedSites
from herald_harness.provider_page import CONTINUE, Company, TwoHeralds, Visitor
from herald_harness.proxies import SUB_PATH
from herald_harness.push import PushService
from herald_harness.push_stubs import STUB_SUBSCRIBE
from herald_harness.signups import REQUESTS, Link
from herald_harness.site_browser import await_page, await_url
from herald_harness.translated_page import PSEUDO_TAG, TranslatedPage, pseudo
from herald_harness.upstream import CLIENT_ID, MockProvider

ROOM = f"#stream?room={GENERAL}"
COUNT_VISITS = "if (location.pathname === '/signin') sessionStorage.visits = Number(sessionStorage.visits ?? 0) + 1"
NOTIFICATIONS_OFF = "if (origin !== 'null') localStorage.notifications ??= 'off'"
RESOURCES = "return performance.getEntriesByType('resource').map(({ name }) => name)"


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def company(start, tmp_path):
    return TwoHeralds(start, tmp_path)


@pytest.fixture
def clock(tmp_path):
    return WallClock(tmp_path)


@pytest.fixture
def visit(driver, start):
    def open_page(company, address="/", **options):
        page = Visitor(start.keep(driver.open("about:blank", **options)), company)
        page.open(address)
        return page
    return open_page


def with_mock(start, tmp_path, **options):
    company, provider = Company(start, tmp_path), start.keep(MockProvider())
    company.open(provider.issuer, provider.secret, CLIENT_ID, **options)
    return company, provider


def start_trip(page, provider):
    """Returns the address of the provider's login page."""
    page.press(CONTINUE)
    page.find("[name=subject]")
    return page.ask("GET", "/url")


def set_up_authenticator(page):
    page.press("Set up authenticator app")
    app = Authenticator(page.wait("document.querySelector('dialog code').textContent").replace(" ", ""))
    page.type("dialog [name=code]", app.code())
    page.press("Turn on")
    page.press("Done")
    return app


def signed_in(visit, company, user, keep=False, **options):
    page = visit(company, "/" + ROOM, **options)
    if keep:
        page.click("[name=keep]")
    page.pass_provider(user)
    page.is_in(user.login)
    return page.ready()


def test_a_user_signs_in_through_a_second_herald_and_returns_to_the_same_room(company, visit):
    page = signed_in(visit, company, company.employee("ann")[0], keep=True)
    assert page.run("return location.href") == f"{company.address}/{ROOM}"
    assert page.session()["kept"] and "provider trip" not in page.run("return Object.keys(sessionStorage)")


def test_only_the_tabs_own_callback_signs_in_and_a_renewal_opens_no_session(start, tmp_path, clock, visit):
    # A token may be five minutes old, and the mock keeps the real time. A renewal is due after a tenth of the period.
    company, provider = with_mock(start, tmp_path, env=clock.env, provider_lapse="20m")
    company.connect("ann", "ann")
    bob = company.connect("bob", "bob")
    page = visit(company)
    callback = provider.authorize(start_trip(page, provider), "ann")
    page.open("/signin?" + urlencode(callback | {"state": "foreign"}))
    page.reads("was started in another browser or tab")
    assert provider.count("/token") == 0
    page.open("/signin?" + urlencode(callback))
    page.is_in("ann")
    session = page.session()["id"]

    first = lapses_at(company, bob)
    clock.jump(150)
    provider.sign_in("bob")
    page.open()
    page.is_in("ann")
    assert page.session()["id"] == session and lapses_at(company, bob) > first


@pytest.mark.long
def test_going_back_to_the_provider_replaces_the_earlier_user(start, tmp_path, visit):
    company, provider = with_mock(start, tmp_path)
    page = visit(company)
    location = start_trip(page, provider)
    for subject, label in ("ann", "ann@example.org"), ("bob", "<b>{username}</b>"):
        provider.sign_in(subject, email=None, name=label, preferred_username=label)
        page.open(location)
        page.reads(f"{label} is not connected")
    provider.suspend("bob")
    page.open(location)
    page.reads("access_denied")
    page.reload()
    page.reads("This sign-in has expired")


@pytest.mark.long
def test_connecting_needs_the_account_that_was_shown_and_a_required_factor(start, tmp_path, visit):
    company, provider = with_mock(start, tmp_path)
    lee, kim = company.add_user("lee"), company.add_user("kim")
    provider.sign_in("ann")
    page = visit(company)
    page.press(CONTINUE)
    page.press("I already have an account")
    page.enter_password(lee)
    page.reads("will sign in as lee from now on.")
    # Another tab signs in.
    assert page.run("return fetch('v1/sessions', { method: 'POST', headers: { 'Content-Type': 'application/json' },"
                    "body: JSON.stringify(arguments[0]) }).then((one) => one.status)",
                    {"login": kim.login, "password": kim.password}) == 201
    page.press("Connect")
    page.reads("Sign in to the account that you want to connect")
    assert "provider_subject" not in company.identity(kim)

    assert company.send(company.enrol(company.chief).cookie, "PUT", "/v1/settings/herald.second_factor", b"on").status == 201
    page.enter_password(lee)
    set_up_authenticator(page)
    page.press("Connect")
    page.is_in("lee")
    assert company.identity(lee)["provider_subject"] == "ann"


@pytest.mark.long
def test_neither_a_mailed_link_nor_a_password_connects_past_a_passkey_and_the_page_says_so(start, tmp_path, visit):
    mail = start.keep(MailServer(tmp_path))
    company, provider = with_mock(start, tmp_path, **mail.options())
    user = add_user(company)
    company.restart(address=ADDRESS)  # Passkeys need a host name.
    company.add_passkey(user)
    company.restart()
    provider.sign_in("ann")
    reset(company, user.login)
    page = visit(company, f"/#link={mail.wait_link(user.email)}")
    page.press(CONTINUE)
    page.press("Connect")
    page.reads("has a passkey, so this link cannot connect it.")
    check_screen(page, "provider-link-passkey")
    page.press("Continue")
    page.reads("Choose how you sign in")

    page.open()
    page.press(CONTINUE)
    page.press("I already have an account")
    page.enter_password(user)
    page.press("Connect")
    page.reads("sign in again with your passkey. Sign in to the account that you want to connect")


@pytest.mark.long
def test_a_connected_user_is_told_of_no_passkey_or_password_when_an_application_needs_a_factor(start, tmp_path, visit):
    company, provider = with_mock(start, tmp_path)
    company.connect("ann", "ann")
    provider.sign_in("ann")
    app = company.add_app(f"{company.address}/health", display_name="Wiki", second_factor=True)
    page = visit(company, company.authorize(app).header("location"))
    page.press(CONTINUE)
    page.reads("Wiki requires a second factor")
    assert "passkey" not in page.text()
    page.press("Set up a second factor")
    page.reads("Wiki requires a second factor. Set up an authenticator app below.")
    page.press("Set up authenticator app")
    assert "password" not in page.wait("document.querySelector('dialog').textContent")


@pytest.mark.long
def test_a_server_without_a_provider_shows_and_loads_nothing_of_it(start, driver):
    site = Site(start())
    site.add_admin()
    with closing(driver.open(f"{site.issuer}/signin?code=a&state=b")) as window:
        page = Visitor(window, site)
        page.reads("Nothing to sign in to")
        loaded = page.run(RESOURCES)
        page.go(site.issuer)
        page.find("[name=login]")
        assert "Continue with" not in page.text()
        page.enter_password(site.add_user())
        page.ready()
        assert not [name for name in loaded + page.run(RESOURCES) if "provider" in name]
        page.go(f"{site.issuer}/#account")
        page.reads("Passkeys")
        assert "Connect" not in page.text()


@pytest.mark.long
def test_the_provider_asks_again_only_after_a_sign_out(company, visit):
    (ann, _), (bob, _) = company.employee("ann"), company.employee("bob")
    page = visit(company)
    page.find(".provider:focus")
    check_screen(page, "provider-sign-in")
    page.pass_provider(ann)
    page.is_in("ann")
    assert not page.session().get("kept")
    page.sign_out()
    page.pass_provider(bob)
    page.is_in("bob")
    page.ask("DELETE", "/cookie")
    page.open()
    page.press(CONTINUE)
    page.is_in("bob")


@pytest.mark.long
def test_a_callback_that_cannot_continue_says_so_and_starts_again(company, visit):
    ann, _ = company.employee("ann")
    page = visit(company, "/signin?error=call&error_description=555-0100&state=a")
    page.reads("was started in another browser or tab")
    assert "555" not in page.text() and page.run("return location.search") == ""
    check_screen(page, "provider-elsewhere")
    page.press("Start again")
    page.find(".provider")

    def leave():
        page.open("/" + ROOM)
        page.press(CONTINUE)
        page.reads("Sign in to continue to")
        page.open("/web/icon.svg")
        return json.loads(page.run("return sessionStorage['provider trip']"))["state"]

    page.open(f"/signin?error=access_denied&error_description=<b>No</b>&state={leave()}")
    page.reads("access_denied: <b>No</b>")
    check_screen(page, "provider-error")
    page.press("Cancel")
    page.wait("location.hash === a[0] && document.querySelector('.provider')", ROOM)
    page.open(f"/signin?code=wrong&state={leave()}")
    page.reads("The sign-in with Acme ID did not work.")
    page.press("Start again")
    page.answer_provider(company.upstream.add_user("outsider"))
    page.wait("document.querySelector('.wrong').textContent.includes('groups')")
    page.press("Start again")
    page.answer_provider(ann)
    page.is_in("ann")
    assert page.run("return location.hash") == ROOM


@pytest.mark.long
def test_an_invitation_connects_its_account_after_showing_who_signed_in(company, visit):
    (bob, _), ann = company.employee("bob"), company.hire("ann")
    invited = User(company.manage("POST", "/v1/identities", {"login": "annie"})["uuid"], "annie", "")
    admin_link = company.send(company.sign_in(company.chief), "POST", f"/v1/identities/{company.add_admin().uuid}/links")
    page = visit(company, admin_link.json["address"])
    page.reads("Choose a password")
    assert CONTINUE not in page.text()
    page.open(f"/#link={company.link(invited)}")
    page.reads("Your username is annie.")
    check_screen(page, "provider-invitation")
    page.pass_provider(bob)
    page.reads("bob@acme.example is already connected to the account bob.")
    check_screen(page, "provider-other-account")
    page.press("Cancel")
    page.reads("Your username is annie.")
    page.click("[name=keep]")
    page.pass_provider(ann)
    page.reads("ann@acme.example at Acme ID will sign in as annie from now on.")
    page.reload()  # The language menu does this.
    page.reads("password and passkeys are removed")
    check_screen(page, "provider-connect")
    assert "provider_subject" not in company.identity(invited)
    page.press("Connect")
    page.is_in("annie")
    assert company.identity(invited)["provider_subject"] == ann.uuid and page.session()["kept"]


@pytest.mark.long
def test_a_newcomer_waits_for_approval(company, visit):
    ann = company.hire("ann")
    company.add_user("taken")
    page = visit(company)
    page.pass_provider(ann)
    page.wait("document.activeElement.textContent === 'I already have an account'")
    assert page.run("return document.querySelector('[name=login]').value") == "ann"
    check_screen(page, "provider-sign-up")
    submit = TranslatedPage(page.window, "en", {}, []).submit
    submit(login="taken")
    page.reads("This username is taken.")
    submit(login="annie")
    page.reads("Your request awaits approval")
    check_screen(page, "provider-waiting")
    page.press("Continue to sign-in")
    page.press(CONTINUE)
    page.reads("Your request awaits approval")
    request, = company.manage("GET", REQUESTS)["requests"]
    company.manage("POST", f"{REQUESTS}/{request['id']}")
    page.press("Continue to sign-in")
    page.press(CONTINUE)
    page.is_in("annie")


@pytest.mark.long
def test_a_sign_up_link_gives_its_group_without_approval(company, visit):
    group = company.add_group()
    ended, link = (Link(company, groups=[group["uuid"]], approve=False) for _ in range(2))
    page = visit(company, f"/#signup={ended.secret}")
    page.find(".provider")
    check_screen(page, "provider-sign-up-link")
    page.pass_provider(company.hire("ann"))
    page.reads("I already have an account")
    company.manage("DELETE", f"/v1/signups/{ended.id}")
    page.press("Create account")
    page.reads("An admin has deleted this link.")
    page.open(f"/#signup={link.secret}")
    page.press(CONTINUE)
    page.reads("I already have an account")
    page.press("Create account")
    page.is_in("ann")
    page.wait("document.querySelector('.chat-title').textContent.includes(a[0])", group["name"])


@pytest.mark.long
def test_a_user_with_an_account_signs_in_once_and_connects_it_but_an_admin_cannot(company, visit):
    ann, local, admin = company.hire("ann"), company.add_user("lee"), company.add_admin()
    page = visit(company)
    page.pass_provider(ann)
    page.press("I already have an account")
    page.reads("Sign in to the account that you want to connect to Acme ID.")
    check_screen(page, "provider-existing")
    page.enter_password(admin)
    page.reads("cannot be connected to Acme ID")
    check_screen(page, "provider-admin")
    page.press("Continue")
    page.is_in(admin.login)
    page.open("/#account")
    page.reads("Passkeys")
    assert "Acme ID" not in page.text()

    page.sign_out()
    page.pass_provider(ann)
    page.press("I already have an account")
    page.enter_password(local)
    page.reads("ann@acme.example at Acme ID will sign in as lee from now on.")
    page.press("Connect")
    page.is_in("lee")
    assert company.identity(local)["provider_subject"] == ann.uuid and Site.session(company, local).status == 401


@pytest.mark.long
def test_the_account_page_connects_and_then_asks_the_provider_in_place_of_the_password(start, tmp_path, clock, visit):
    company = TwoHeralds(start, tmp_path, clock.env)
    ann, local = company.hire("ann"), company.add_user("lee")
    page = visit(company, "/#account")
    page.enter_password(local)
    page.reads("Connecting removes your password and passkeys.")
    check_screen(page, "provider-account-local", whole=True)
    clock.jump(HOUR)
    page.press("Connect to Acme ID")
    page.answer_provider(ann)
    page.press("Connect")
    page.reads("Sign in to the account that you want to connect")  # The session is no longer recent.
    page.enter_password(local)
    page.press("Connect")
    for text in "You sign in with Acme ID", "Connected to the identity provider", "Signed in with the identity provider":
        page.reads(text)
    assert "Change password" not in page.text() and "Passkeys" not in page.text()
    assert "Change password" not in page.run("return document.querySelector('#account').textContent")
    check_screen(page, "provider-account-connected", whole=True)

    def create_app_password():
        page.press("Create app password")
        page.type("dialog [name=label]", "Mail")
        page.press("Create")

    clock.jump(2 * HOUR)
    create_app_password()
    page.reads("This needs a recent sign-in, lee.")
    assert not page.run("return document.querySelector('[type=password]')")
    check_screen(page, "provider-recent")
    page.press(CONTINUE)
    page.wait("location.hash === '#account' && !document.querySelector('dialog') && document.querySelector('section')")
    create_app_password()
    page.reads("Enter this in Mail")


@pytest.mark.long
def test_an_ended_session_keeps_its_draft_and_accepts_no_other_account(company, visit):
    (ann, account), (bob, _) = company.employee("ann"), company.employee("bob")
    page = signed_in(visit, company, ann)
    page.write("a draft")
    company.upstream.manage("DELETE", f"/v1/identities/{ann.uuid}/sessions")
    company.manage("DELETE", f"/v1/identities/{account.uuid}/sessions")
    page.reads("Your session has ended, ann.")
    check_screen(page, "provider-ended")
    page.pass_provider(bob)
    page.reads("bob@acme.example is not connected to the account ann.")
    page.press("Use another account")
    page.answer_provider(ann)
    page.is_in("ann")
    assert page.ready().draft() == "a draft"


@pytest.mark.long
def test_a_required_second_factor_is_enrolled_and_then_asked_for(company, visit):
    ann, _ = company.employee("ann")
    assert company.send(company.enrol(company.chief).cookie, "PUT", "/v1/settings/herald.second_factor", b"on").status == 201
    page = visit(company)
    page.pass_provider(ann)
    app = set_up_authenticator(page)
    page.is_in("ann")
    page.sign_out()
    page.pass_provider(ann)
    page.reads("ann also needs a code to sign in.")
    check_screen(page, "provider-code")
    submit = TranslatedPage(page.window, "en", {}, []).submit
    submit(code=app.wrong_code())
    page.find("[name=code][aria-invalid]")
    submit(code=app.next_code())
    page.is_in("ann")
    page.ready()


@pytest.mark.long
def test_a_waiting_application_gets_its_code_and_can_demand_a_new_sign_in(company, visit):
    ann, account = company.employee("ann")
    app = company.add_app(f"{company.upstream.issuer}/health", display_name="Wiki")

    def request(**parameters):
        return company.authorize(app, **parameters).header("location")

    def subject():
        await_url(page, app.redirect)
        code = query_of(page.ask("GET", "/url"))["code"]
        return company.verify(company.redeem(app, code).json["id_token"])["sub"]

    page = visit(company, request())
    page.reads("Sign in to continue to Wiki.")
    check_screen(page, "provider-application")
    page.pass_provider(ann)
    assert subject() == account.uuid
    for parameters, asks in ({}, False), ({"prompt": "login"}, True), ({"max_age": "60"}, True):
        page.open("/web/icon.svg")
        page.ask("DELETE", "/cookie")
        page.open(request(**parameters))
        page.press(CONTINUE)
        if asks:
            page.answer_provider(ann)
        assert subject() == account.uuid


@pytest.mark.long
def test_a_protected_site_gets_its_visitor_with_the_fragment_also_if_herald_has_a_sub_path(start, tmp_path, visit):
    with public_folder() as folder:
        sites = ProtectedSites(start, folder, "nginx", prefix=SUB_PATH)
        company = TwoHeralds(start, tmp_path, **sites.server_options)
        sites.open(company.server)
        ann, account = company.employee("ann")
        company.manage("PUT", sites.membership(account), {})
        page = visit(company, f"{sites.tv}/films/?year=1999#second", any_certificate=True)
        page.pass_provider(ann)
        await_page(page, f"{sites.tv}/films/?year=1999#second", account)


@pytest.mark.long
def test_a_page_at_another_address_moves_first_and_a_failing_provider_is_explained(company, visit):
    page = visit(company, f"http://plain.test:{company.port}/{ROOM}")
    page.press(CONTINUE)
    await_url(page, f"{company.address}/{ROOM}")
    page.find(".provider")
    company.upstream.server.stop()
    company.restart()  # The server forgets the discovery document.
    page.press(CONTINUE)
    page.wait("document.querySelector('.provider + [role=alert]').textContent")


@pytest.mark.long
def test_the_screens_have_no_untranslated_or_cut_off_text(company, visit):
    ann, local = company.hire("ann"), company.add_user("lee")
    visitor = visit(company, "about:blank", width=320)
    texts = {english: [pseudo(english)] for english in company.request("GET", "/web/de.json").json["texts"]}
    page = TranslatedPage(visitor.window, PSEUDO_TAG, texts, ["Herald", "Acme ID", "ann@acme.example", "lee"])
    visitor.open()
    page.check("provider-sign-in", "Or use a password:")
    visitor.click(".provider")
    await_url(visitor, company.upstream.issuer)
    page.submit(login=ann.login, password=ann.password)
    page.check("provider-sign-up", "I already have an account")
    page.press("I already have an account")
    page.check("provider-existing", "Sign in to the account that you want to connect to {provider}.")
    page.submit(login=local.login, password=local.password)
    page.check("provider-connect", "Connect your account")
    page.press("Connect")
    visitor.ready()
    company.manage("DELETE", f"/v1/identities/{local.uuid}/sessions")
    visitor.find("dialog .provider")
    assert page.cut_off() == []
    visitor.open("/signin?state=a")
    page.check("provider-elsewhere", "Start again")
    assert page.problems == {}


# --- renewal ---


def lapses_at(company, account):
    return company.identity(account)["lapses_at"]


def visits(page):
    return page.run("return Number(sessionStorage.visits ?? 0)")


def age_renewal(page, hours):
    page.run("localStorage[`renewal ${origin}`] = Date.now() - arguments[0] * 3_600_000", hours)


@pytest.mark.long
def test_a_page_renews_silently_and_keeps_its_session_draft_and_fragment(start, tmp_path, clock, visit):
    company = TwoHeralds(start, tmp_path, clock.env)
    ann, account = company.employee("ann")
    company.upstream.manage("PUT", "/v1/settings/herald.session.length", b"30d")
    page = signed_in(visit, company, ann, keep=True)
    page.tell("Page.addScriptToEvaluateOnNewDocument", source=COUNT_VISITS)
    page.write("a draft")
    session, first = page.session()["id"], lapses_at(company, account)

    def load(count):
        page.open("/" + ROOM)
        page.is_in("ann")
        assert (page.ready().draft(), visits(page), page.run("return location.hash")) == ("a draft", count, ROOM)

    load(0)
    clock.jump(DAY)
    offline = page.tell("Page.addScriptToEvaluateOnNewDocument",
                        source="Object.defineProperty(navigator, 'onLine', { value: false })")
    load(0)
    page.tell("Page.removeScriptToEvaluateOnNewDocument", **offline)
    load(1)
    second = lapses_at(company, account)
    assert second > first and page.session()["id"] == session

    # The provider refuses a leaver. The page ignores that, and tries again after a tenth of the seven days.
    company.upstream.change_user(ann, disabled=True)
    clock.jump(2 * DAY)
    for hours, count in (16, 1), (17, 2):
        age_renewal(page, hours)
        load(count)
    load(2)
    assert lapses_at(company, account) == second

    # The page opens although the server cannot start a renewal.
    age_renewal(page, 24)
    page.tell("Network.enable")
    page.tell("Network.setBlockedURLs", urls=["*/v1/challenges"])
    load(2)


@pytest.mark.long
def test_a_page_that_has_been_open_for_days_offers_to_stay_signed_in(start, tmp_path, clock, visit):
    company = TwoHeralds(start, tmp_path, clock.env)
    ann, account = company.employee("ann")
    page = signed_in(visit, company, ann, keep=True)
    page.tell("Page.addScriptToEvaluateOnNewDocument", source=HOLD_TIMERS % 3_600_000)
    page.reload()
    page.ready().write("a draft")
    first = lapses_at(company, account)
    assert "Stay signed in" not in page.text()
    clock.jump(6 * DAY)
    page.wait("(expire(), document.body.innerText.includes('unless you confirm it with Acme ID'))")
    check_screen(page, "provider-stay")
    page.press("Stay signed in")
    page.answer_provider(ann)
    page.is_in("ann")
    assert page.ready().draft() == "a draft" and lapses_at(company, account) > first and "Stay signed in" not in page.text()


@pytest.mark.long
def test_pushes_start_after_the_provider_has_kept_the_session_and_resume_after_a_lapse(start, tmp_path, visit):
    service = start.keep(PushService())
    company = TwoHeralds(start, tmp_path, push_origins=service.origin)
    (ann, account), device = company.employee("ann"), service.device()
    page = visit(company, notifications=True)
    for script in STUB_SUBSCRIBE % json.dumps(device.subscription), NOTIFICATIONS_OFF:
        page.tell("Page.addScriptToEvaluateOnNewDocument", source=script)
    page.tell("Browser.setPermission", permission={"name": "notifications"}, setting="granted")

    def await_subscription():
        page.is_in("ann")
        eventually(lambda: page.run("return fetch('v1/push?endpoint=true').then((one) => one.json())").get("endpoint"),
                   "the server has the subscription")

    page.pass_provider(ann)
    page.is_in("ann")
    page.ready().click(".sidebar-footer")
    page.click("[role=switch]")
    page.reads("this device must stay signed in")
    page.press(CONTINUE)
    page.wait("!document.querySelector('dialog')")
    await_subscription()

    page.go("about:blank")
    company.restart(provider_lapse="10s")
    eventually(lambda: company.identity(account).get("lapsed"), "the account lapses", 10 + patience())
    company.restart(provider_lapse="7d")
    page.open("/#account")
    page.click("[name=keep]")
    page.press(CONTINUE)
    await_subscription()
    for text in "Access paused", "Access restored":
        page.reads(text)
