"""Choosing the browser's language and the site's language in Chromium."""

import re

import pytest
from herald_harness.admin_page import ask, check_screen, open_account_menu, show, sign_in, with_admin
from herald_harness.browser import Driver


def choose(window, value, language):
    window.find(".language select")
    window.run("""const menu = document.querySelector('.language select');
        menu.value = arguments[0];
        menu.dispatchEvent(new Event('change'))""", value)
    window.wait("document.documentElement.lang === a[0] && document.querySelector('.language select').value === a[1]",
                language, value)


@pytest.mark.long
def test_the_choice_keeps_a_pending_link_and_survives_signing_out(start):
    server = with_admin(start())
    address = f"http://127.0.0.1:{server.http_port}/"
    with Driver() as driver:
        window = driver.open(f"{address}#{ask(server, 'POST', '/v1/signups', {})['url'].split('#')[1]}")
        choose(window, "de", "de")
        window.find("[name=email]")
        check_screen(window, "language-signup")
        window.go(f"{address}signin#request")
        choose(window, "", "en")
        assert window.run("return location.hash") == "#request"
        window.go(f"{address}#settings")
        sign_in(window)
        window.type("select[name=language]", "Deutsch")
        window.press("Save")
        window.reads("Saved.")
        assert window.run("return fetch('v1/settings/herald.language').then((response) => response.text())") == "de"
        show(window, "account")
        open_account_menu(window)
        choose(window, "de", "de")
        open_account_menu(window)
        check_screen(window, "language-account")
        window.click("#account > button:last-child")
        window.find("[name=login]")
        window.reload()
        window.wait("document.querySelector('.language select:lang(de)').selectedOptions[0].text === 'Deutsch'")


@pytest.fixture
def window():
    with Driver() as driver:
        yield driver.open("about:blank")


def load(window, server, languages, path=""):
    """Opens the sign-in page, and returns its language and the names of the files that it has requested."""
    window.tell("Emulation.setUserAgentOverride", userAgent="Chrome", acceptLanguage=languages)
    window.go("about:blank")
    window.go(f"http://127.0.0.1:{server.http_port}/{path}")
    window.find(".language select")
    names = window.run("return performance.getEntriesByType('resource').map(({ name }) => name)")
    files = [re.sub(r".*/|\.[0-9a-f]{16}", "", name) for name in names if "/web/" in name and "/icon" not in name]
    return window.run("return document.documentElement.lang"), sorted(files)


@pytest.mark.long
@pytest.mark.parametrize("path", ["", "signin"])
def test_the_choice_precedes_the_browser_and_the_site_and_a_translation_costs_one_request(start, window, path):
    server = with_admin(start())
    language, files = load(window, server, "en-US,de", path)
    assert language == "en" and files and not [name for name in files if name.endswith(".json")]
    german, by_site = sorted([*files, "de.json"]), sorted([*files, "site_language.json"])
    assert load(window, server, "zu,de-AT,en", path) == ("de", german)
    assert load(window, server, "zu", path) == ("en", by_site)
    ask(server, "PUT", "/v1/settings/herald.language", b"de")
    assert load(window, server, "zu", path) == ("de", by_site)
    assert load(window, server, "zu,en", path) == ("en", files)
    choose(window, "de", "de")
    assert load(window, server, "en", path) == ("de", german)
    choose(window, "en", "en")
    assert load(window, server, "de", path) == ("en", files)


@pytest.mark.long
@pytest.mark.parametrize("response", ["Promise.reject(new TypeError())", "new Response('', { status: 404 })",
                                      "new Response('<html>')", "Response.json({ error: 'A proxy has responded.' })"])
def test_the_page_is_english_if_the_catalog_does_not_arrive(shared_server, window, response):
    window.tell("Page.addScriptToEvaluateOnNewDocument", source=f"""const real = fetch;
        window.fetch = async (to, ...more) => String(to).endsWith(".json") ? {response} : real(to, ...more);""")
    assert load(window, shared_server, "de")[0] == "en"
    window.reads("Forgot password?")
