"""The page "My applications" in Chromium."""

from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.admin_page import ADMIN, check_screen, fits, look, sign_in
from herald_harness.browser import Driver
from herald_harness.openid import Provider

LINKS = "Array.from(document.querySelectorAll('.launcher a'), (one) => [one.querySelector('bdi').textContent, one.href])"
TABS = "Array.from(document.querySelectorAll('#tabs a')).filter((one) => one.checkVisibility()).map((one) => one.hash)"
# Holds the response to the first request for the user's applications, until the test calls release() or fail().
HOLD_APPS = """{
    const send = fetch;
    window.fetch = async (url, options) => {
        if (!`${url}`.endsWith('/apps')) return send(url, options);
        window.fetch = send;
        // Without its signal, the request cannot time out on a slow machine.
        const response = await send(url, { ...options, signal: undefined }), text = await response.text();
        await new Promise((release, fail) => Object.assign(window, { release, fail }));
        return Object.assign(response, { text: async () => text });
    };
}"""


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def provider(start):
    provider = Provider(start())
    provider.user = provider.add_user(ADMIN[0], password=ADMIN[1])
    provider.user.password = ADMIN[1]
    return provider


@pytest.fixture
def window(driver):
    with closing(driver.open("about:blank")) as one:
        yield one


def visit(window, provider, fragment=""):
    window.go("about:blank")
    window.go(f"{provider.issuer}/{fragment}")


def shows(window, expression, expected):
    window.wait(f"JSON.stringify({expression}) === JSON.stringify(a[0])", expected)


def sign_in_with_late_apps(window, provider, there, fragment=""):
    window.tell("Page.addScriptToEvaluateOnNewDocument", source=HOLD_APPS)
    visit(window, provider, fragment)
    sign_in(window, there=there)
    window.wait("'release' in window")


def publish(provider):
    assert provider.request("POST", "/v1/activities", {"content": "for everybody"}, user=ADMIN).status == 202


def menu_entry(window):
    """Opens the account menu, and returns whether it offers the page."""
    window.click("#me [popovertarget]")
    window.reads("Account settings")
    return "My applications" in window.run("return document.getElementById('account').innerText")


def test_a_bookmark_leads_to_links_whose_names_stay_text(window, provider):
    provider.add_app(display_name="<img src=x> Wiki", url="https://wiki.example/start")
    provider.add_app(display_name="Archive", url="https://archive.example/", second_factor=True)
    provider.add_app(display_name="Payroll", url="https://payroll.example/", groups=[provider.add_group()["name"]])
    visit(window, provider, "#my-apps")
    window.reads("Sign in to open your applications.")
    sign_in(window, there=".launcher a")
    shows(window, LINKS, [["<img src=x> Wiki", "https://wiki.example/start"], ["Archive", "https://archive.example/"]])
    assert window.run("return Array.from(document.querySelectorAll('.launcher a'), (one) => /second factor/.test(one.innerText))"
                      ) == [False, True]
    assert window.run("return [document.images.length, document.title]") == [0, "My applications · Herald"]
    shows(window, TABS, ["#stream", "#my-apps"])
    look(window, "my-apps")


@pytest.mark.long
def test_the_tab_appears_only_once_the_user_may_open_something(window, provider):
    group = provider.add_group()
    provider.add_app(url="https://wiki.example/", groups=[group["name"]])
    visit(window, provider, "#my-apps")
    sign_in(window, there=".my-apps-page h1")
    window.reads("You have no applications yet.")
    look(window, "my-apps-empty")
    window.press("Chat")
    shows(window, TABS, [])
    assert not menu_entry(window)
    provider.manage("PUT", f"/v1/groups/{group['uuid']}/members/{provider.user.uuid}", {})
    window.run("document.dispatchEvent(new Event('visibilitychange'))")
    shows(window, TABS, ["#stream", "#my-apps"])
    assert window.run("return location.hash") == "#stream"


@pytest.mark.long
def test_users_start_on_the_page_unless_they_have_messages(window, provider):
    provider.add_app(url="https://wiki.example/")
    visit(window, provider)
    sign_in(window, there=".launcher a")
    assert window.run("return location.hash") == "#my-apps"
    window.press("Chat")
    window.type("textarea", "hello")
    window.keys("Enter")
    eventually(lambda: provider.request("GET", "/v1/read", user=ADMIN).json["rooms"][0]["last"], "the message to be stored")

    visit(window, provider)
    window.reads("hello")
    shows(window, TABS, ["#stream", "#my-apps"])
    assert window.run("return location.hash") == ""


@pytest.mark.long
def test_users_start_in_the_chat_if_only_the_public_stream_has_messages(window, provider):
    provider.add_app(url="https://wiki.example/")
    provider.manage("PUT", "/v1/settings/herald.general", b"off")
    publish(provider)
    visit(window, provider)
    sign_in(window, there=".message")
    shows(window, TABS, ["#stream", "#my-apps"])
    assert window.run("return location.hash") == "" and "for everybody" in window.text()


@pytest.mark.long
@pytest.mark.parametrize("then", ["responds", "fails", "chats"])
def test_a_late_response_takes_nobody_away_from_the_chat(window, provider, then):
    provider.add_app(url="https://wiki.example/")
    provider.control("admin_add", login=ADMIN[0])  # An admin has tabs from the start.
    sign_in_with_late_apps(window, provider, ".chat")
    window.wait("performance.getEntriesByType('resource').some(({ name }) => name.endsWith('/v1/servers'))")
    assert window.run("return document.querySelector('.composer')") is None
    if then == "responds":
        window.run("release()")
        window.find(".launcher a")
        return
    if then == "chats":
        window.press("Chat")
    else:
        # The retry is held too. If its response came before the chat is drawn, the page would rightly open the applications.
        window.run(f"delete window.release; {HOLD_APPS} fail(new TypeError('offline'))")
    window.type(".composer textarea", "a draft")
    window.wait("'release' in window")
    window.run("release()")
    window.find("#tabs [href='#my-apps']")
    window.type(".composer textarea", " and more")
    assert window.run("return location.hash") == ("#stream" if then == "chats" else "")


@pytest.mark.long
def test_an_outdated_response_does_not_remove_the_tab(window, provider):
    sign_in_with_late_apps(window, provider, ".composer", "#stream")
    provider.add_app(url="https://wiki.example/")
    window.run("document.dispatchEvent(new Event('visibilitychange'))")
    shows(window, TABS, ["#stream", "#my-apps"])
    window.run("release()")
    assert menu_entry(window)


@pytest.mark.long
def test_the_page_replaces_a_chat_that_is_off(window, provider):
    provider.add_app(url="https://wiki.example/")
    publish(provider)
    for setting in "general", "direct", "public_stream":
        provider.manage("PUT", f"/v1/settings/herald.{setting}", b"off")
    visit(window, provider)
    sign_in(window, there=".launcher a")
    shows(window, TABS, [])
    assert menu_entry(window)
    window.press("Account settings")
    window.press("Back to my applications")
    window.find(".launcher a")
    provider.add_group(provider.user)
    shows(window, TABS, ["#stream", "#my-apps"])


@pytest.mark.long
def test_an_admin_searches_many_applications_on_any_screen(window, provider):
    provider.control("admin_add", login=ADMIN[0])
    for number in range(20):
        provider.add_app(display_name=f"Board {number}", url=f"https://board{number}.example/")
    provider.add_app(display_name="W" * 60, url=f"https://{'w' * 60}.example/", second_factor=True)
    window.look(360, 640)
    visit(window, provider, "#people")
    sign_in(window, there="#tabs [href='#apps']")
    window.wait("document.querySelector('#tabs [href=\"#my-apps\"]')")
    assert "#my-apps" not in window.wait(TABS) and menu_entry(window)
    window.click("#account .my-apps")
    window.wait(f"{LINKS}.length === 21")
    assert [name for name, _ in window.wait(LINKS)[:3]] == ["Board 0", "Board 1", "Board 2"]
    look(window, "my-apps-phone")
    fits(window)
    look(window, "my-apps-admin")
    for width in 780, 1030:
        window.look(width)
        assert window.beyond() == []
    assert "#my-apps" in window.wait(TABS)
    window.type(".my-apps-page [type=search]", "BOARD17.ex")
    shows(window, LINKS, [["Board 17", "https://board17.example/"]])
    window.keys("z")
    window.reads("No matching applications.")


@pytest.mark.long
def test_a_user_revokes_the_sign_ins_to_an_application_without_an_address(window, provider):
    lobby, wiki = provider.add_app(display_name="<b>Lobby</b>"), provider.add_app(display_name="Wiki")
    *revoked, kept = (provider.tokens(app, provider.sign_in(provider.user)) for app in (lobby, lobby, wiki))
    visit(window, provider)
    sign_in(window, there=".composer")
    window.press("My applications")
    window.reads("<b>Lobby</b>")
    assert "no applications" not in window.text() and window.text().count("Lobby") == 1
    check_screen(window, "my-apps-signed-in")
    window.click("[aria-label='Revoke: <b>Lobby</b>']")
    window.wait("document.querySelectorAll('.sign-ins li').length === 1")
    assert [provider.accepts(tokens) for tokens in (*revoked, kept)] == [False, False, True]
    provider.manage("DELETE", f"/v1/identities/{provider.user.uuid}/grants/"
                    + provider.manage("GET", f"/v1/identities/{provider.user.uuid}/grants")["grants"][0]["id"])
    window.click("[aria-label='Revoke: Wiki']")
    window.reads("You have no applications yet.")
