"""Choosing the browser's language and the site's language in Chromium."""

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
