"""Browsers that can sign in but are too old for the chat (docs/faq.md). Chromium stands in for them, with features removed."""

import re

import pytest
from herald_harness import eventually
from herald_harness.admin_page import look
from herald_harness.browser import Driver
from herald_harness.chat_page import Team
from herald_harness.openid import Provider

REMOVE_FEATURES = """delete AbortSignal.timeout;
    for (const name of ["popover", "showPopover", "hidePopover", "togglePopover"]) delete HTMLElement.prototype[name];
    // The attribute `popover` keeps the page's styles, but no longer hides an element or lets a button show it.
    const sheet = new CSSStyleSheet();
    sheet.replaceSync(":where([popover]:not([hidden])) { display: block; position: static; }");
    document.adoptedStyleSheets = [sheet];
    addEventListener("beforetoggle", (event) => event.target.matches("[popover]") && event.preventDefault(), true);"""


@pytest.fixture
def window(start):
    window = start.keep(Driver()).open("about:blank")
    window.tell("Page.addScriptToEvaluateOnNewDocument", source=REMOVE_FEATURES)
    return window


def test_an_old_browser_gets_a_notice_instead_of_the_chat_and_can_sign_out(start, window):
    provider = Provider(start())
    user = provider.add_user()
    window.tell("Page.addScriptToEvaluateOnNewDocument", source="localStorage.setItem('language', 'de')")
    window.go(provider.issuer)
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    window.press("Anmelden")
    window.reads("Dieser Browser ist zu alt für den Chat.")
    assert "Herunterladen" not in window.text() and "Abmelden" not in window.text()
    for width in 1440, 360:
        window.look(width)
        assert (window.beyond(), window.barriers()) == ([], [])
        look(window, f"old-browser-{width}")
    window.click("#me > button")
    look(window, "old-browser-menu")
    window.press("Abmelden")
    window.find("[name=password]")


@pytest.mark.long
def test_an_old_browser_signs_in_to_an_application(start, window):
    provider = Provider(start())
    callback = f"http://localhost:{provider.server.http_port}/health/live"
    user, app = provider.add_user(), provider.add_app(callback)
    window.go(provider.authorize(app).header("location"))
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    assert window.run("""const signal = AbortSignal.timeout(1);
        return new Promise((done) => (signal.onabort = () => done(signal.reason.name)))""") == "TimeoutError"
    window.press("Sign in")
    eventually(lambda: re.match(rf"{callback}\?.*code=", window.ask("GET", "/url")), "the application gets a code")


@pytest.mark.long
def test_an_admin_page_with_a_lookbehind_is_not_reported_as_a_failed_download(start, window):
    team = Team(start())
    window.tell("Page.addScriptToEvaluateOnNewDocument", source="""RegExp = new Proxy(RegExp, {
        construct: (real, [pattern, flags]) => new real(/\\(\\?<[=!]/.test(pattern) ? "(" : pattern, flags) });""")
    window.go(f"{team.address}#groups")
    window.type("[name=login]", "root")
    window.type("[name=password]", team["root"].user[1])
    window.press("Sign in")
    window.reads("This browser is too old for this page.")
