"""From ./scripts/run to a team, and the pages of a server that has no admin, in Chromium."""

from contextlib import closing

import pytest
from herald_harness import Http, control
from herald_harness.admin_page import check_screen
from herald_harness.browser import Driver
from herald_harness.chat_page import FIELD
from herald_harness.run_script import Checkout, press_ctrl_c, read_until

HINT = "This server has no admin yet. To become one, run herald admin link"
HEADING = "document.querySelector('h1').textContent === a[0]"


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def window(driver):
    with closing(driver.open("about:blank")) as one:
        yield one
        assert not [line for line in one.log() if "Uncaught" in line]


def submit(window, **fields):
    for name, value in fields.items():
        window.find(f"[name={name}]")
        window.run("document.querySelector(`[name=${arguments[0]}]`).focus()", name)
        window.paste(value)
    window.keys("Enter")


def test_the_printed_link_leads_to_a_message_from_the_third_invited_colleague(driver, window, start, tmp_path):
    server = start.keep(Checkout(tmp_path / "herald")).terminal("./scripts/run --listen 127.0.0.1:0", tty=True)
    window.go(read_until(server, "#link=")[-1].strip())
    submit(window, password="harbour lights")
    submit(window, full_name="Ada Anchor", name="Harbour")
    window.find("[data-step=name][data-state=done]")
    window.press("Create a sign-up link")
    window.press("Create link")
    window.reads("The link works for up to 25 users")
    link = window.run("return document.querySelector('dialog code').textContent")
    window.press("Done")
    window.press("Chat")

    with closing(driver.open("about:blank")) as colleague:
        for login in "bo", "carl", "dora":
            colleague.go("about:blank")
            colleague.tell("Network.clearBrowserCookies")
            colleague.go(link)
            submit(colleague, login=login, password="sailing boats")
            colleague.find(FIELD)
        colleague.reads("Ada Anchor")
        colleague.type(FIELD, "Hi from Dora")
        colleague.keys("Enter")
        window.reads("Hi from Dora")
    press_ctrl_c(server)


@pytest.mark.open
def test_the_way_to_become_admin_comes_first_and_stays_after_a_sign_in_until_there_is_an_admin(window, start):
    server = start()
    window.go(f"http://127.0.0.1:{server.http_port}/")
    window.wait(HEADING, "This server has no admin yet")
    window.press("Create account")
    window.wait(HEADING, "This server has no admin yet")
    submit(window, login="ann", password="long enough")
    window.find(FIELD)
    window.reads(HINT)

    token = control(server, command="admin_link", login="admin")["address"].split("#link=")[1]
    with Http(server) as http:
        assert http.post("/v1/sessions", {"link": token, "password": "harbour lights"}).status == 201
    window.run("document.dispatchEvent(new Event('visibilitychange'))")
    window.wait("!document.body.innerText.includes('no admin')")


@pytest.mark.open
@pytest.mark.long
def test_the_hint_goes_if_somebody_became_admin_while_the_sign_in_form_was_open(window, start):
    server = start()
    with Http(server) as http:
        for login in "ann", "mara":
            assert http.post("/v1/identities", {"login": login, "password": "long enough"}).status == 201
    window.go(f"http://127.0.0.1:{server.http_port}/")
    window.wait(HEADING, "This server has no admin yet")
    assert control(server, command="admin_add", login="mara")["ok"]
    submit(window, login="ann", password="long enough")
    window.find(FIELD)
    window.wait("!document.body.innerText.includes('no admin')")


@pytest.mark.open
@pytest.mark.long
@pytest.mark.parametrize("language", ["en", "de"])
def test_the_screens_of_a_server_without_an_admin_fit_and_work_by_keyboard(window, start, language):
    server = start()
    window.prefer_language(language)
    window.go(f"http://127.0.0.1:{server.http_port}/")
    window.find("[name=login]:focus")
    check_screen(window, f"no-admin-{language}", whole=True)
    window.keys(*["Tab"] * 6, "Enter")
    window.find("[name=name]")
    check_screen(window, f"no-admin-create-{language}", whole=True)
    window.keys("ann", "Tab", "Tab", "long enough", "Enter")
    window.find(FIELD)
    window.find(".no-admin")
    check_screen(window, f"no-admin-chat-{language}")


@pytest.mark.long
def test_the_guide_and_a_link_for_one_user_fit_and_work_by_keyboard(window, start):
    window.go(control(start(), command="admin_link", login="admin")["address"])
    submit(window, password="harbour lights")
    window.find("[name=full_name]:focus")
    check_screen(window, "first-guide")
    window.press("Create a sign-up link")
    window.find("[name=uses]:focus")
    check_screen(window, "first-invitation")
    window.keys("1", "Enter")
    window.reads("The link works for only 1 user, and expires on ")
    check_screen(window, "first-link")
