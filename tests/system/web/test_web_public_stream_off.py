"""The chat in Chromium while the setting herald.public_stream is off."""

from contextlib import closing

import pytest
from herald_harness.admin_page import fits, look, tick
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.unreliable_proxy import UnreliableProxy

SETTING = "/v1/settings/herald.public_stream"
LISTED = "document.querySelector('.sidebar a[href$=public]')"
OFF = "An admin has turned it off for this site."


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def team(start):
    return Team(start())


@pytest.fixture
def chat(driver, team):
    with closing(driver.open("about:blank")) as window:
        yield Chat(window, team)
        assert not [line for line in window.log() if "Uncaught" in line]


def test_an_open_tab_follows_the_setting_and_keeps_the_draft(team, chat):
    chat.visit("ann", "public")
    team.await_subscriptions(1)
    chat.write("a draft")
    team.ask("PUT", SETTING, b"off")
    chat.reads(OFF)
    assert chat.draft() == "a draft"
    team.ask("PUT", SETTING, b"on")
    chat.find(".timeline")
    chat.send()
    chat.shows("a draft")


@pytest.mark.long
def test_an_admin_turns_it_off_and_the_chat_no_longer_offers_it(team, chat):
    chat.visit("root")
    chat.press("Settings")
    tick(chat, "Public stream")
    chat.press("Save")
    chat.reads("Saved.")
    chat.press("Chat")
    chat.wait(f"!{LISTED}")
    chat.keys("Control+k", "public")
    chat.reads("Nothing matches this name.")
    chat.keys("Escape")
    chat.go(f"{team.address}#stream?room=public")
    chat.reload()
    chat.reads(OFF)
    assert not chat.run("return document.querySelector('.composer form').checkVisibility()")
    look(chat, "stream-off")
    fits(chat)


@pytest.mark.long
def test_a_message_that_was_waiting_is_reported_and_kept(team, chat):
    with closing(UnreliableProxy(team.server.http_port)) as proxy:
        team.address = proxy.address + "/"
        chat.visit("ann", "public")
        proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
        chat.send("too late")
        chat.enter("7b")
        team.ask("PUT", SETTING, b"off")
        proxy.rule = lambda _: "pass"
        chat.reads("Your message to Public stream was not sent")
        chat.enter("public")
        chat.reads("too late")
        chat.press("Edit")
        chat.reads(OFF)
        assert chat.draft() == "too late"


@pytest.mark.long
def test_a_user_without_any_room_is_told_so(team, chat):
    for group in ("7b", "10a"):
        team.ask("DELETE", f"/v1/groups/{team.groups[group]}/members/{team['ann'].uuid}")
    for setting in (SETTING, "/v1/settings/herald.general"):
        team.ask("PUT", setting, b"off")
    chat.visit("ann")
    chat.reads("No conversation is open")
    assert "Public stream" not in chat.text()
    look(chat, "no-room")
    fits(chat)
    team.await_subscriptions(1)
    team.ask("PUT", f"/v1/groups/{team.groups['7b']}/members/{team['ann'].uuid}", {})
    chat.enter("7b")


@pytest.mark.open
@pytest.mark.long
def test_an_anonymous_reader_returns_to_a_sign_in_page_that_no_longer_offers_the_stream(team, chat):
    chat.go(team.address)
    chat.press("Continue anonymously")
    chat.reads("You are reading anonymously.")
    team.ask("PUT", SETTING, b"off")
    chat.hide(False)
    chat.reads("The public stream can no longer be read anonymously.")
    chat.reads("Create account")
    assert "Continue anonymously" not in chat.text()
