"""Blocking and unblocking a user, in Chromium."""

import pytest
from herald_harness.admin_page import open_account_menu
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

NOTICE = "You have blocked this user"


def blocked(team, login):
    return [one["login"] for one in team.request(login, "GET", "/v1/blocks")["blocks"]]


def test_a_user_blocks_and_unblocks_the_other_user_of_a_conversation(team, chat):
    chat.visit("ann", "bob").choose("Block user…")
    chat.confirm()
    chat.reads(NOTICE)
    assert blocked(team, "ann") == ["bob"]
    chat.choose("Unblock user")
    chat.wait("!document.body.innerText.includes(a[0])", NOTICE)
    assert blocked(team, "ann") == []


@pytest.mark.long
def test_a_member_is_blocked_in_the_profile_and_unblocked_in_the_list_by_keyboard(team, chat):
    chat.visit("ann", "7b").reach("[data-control='user bob']")
    chat.keys("Enter")
    chat.reads("Block…")
    chat.keys("Tab", "Enter")
    chat.reads("Block Bob Stone?")
    chat.check_screen("block")
    chat.keys("Shift+Tab", "Enter")
    chat.reads("Bob Stone is blocked.")
    chat.go(f"{team.address}#stream?{team.key('bob')}")
    chat.reads(NOTICE)
    chat.check_screen("blocked-conversation")
    open_account_menu(chat)
    chat.press("Blocked users…")
    chat.reach("[aria-label='Unblock: bob']", "Shift+Tab")
    chat.check_screen("blocked-users")
    chat.keys("Enter")
    chat.reads("You have not blocked anyone.")
    chat.keys("Enter")
    chat.wait("!document.querySelector('dialog') && !document.body.innerText.includes(a[0])", NOTICE)
    assert blocked(team, "ann") == []


@pytest.mark.long
def test_a_blocked_sender_is_told_why_a_message_or_an_invitation_fails(team, chat):
    team.create("bob", "lunch")
    chat.visit("bob", "ann")
    team.proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
    chat.send("Hello")
    team.request("ann", "PUT", f"/v1/blocks/{team['bob'].uuid}")
    team.proxy.rule = lambda request: "pass"
    chat.wait("/Not sent: .*blocked/.test(document.querySelector('.message-status').innerText)")
    chat.reads("They have blocked you")
    chat.check_screen("blocked-sender")
    chat.enter("lunch")
    chat.choose("Add people…")
    chat.click("[aria-label='Add: ann']")
    chat.wait("document.querySelector('.choices [role=alert]').innerText.includes('blocked you')")


@pytest.mark.long
def test_a_message_to_a_disabled_user_fails_with_a_fitting_reason(team, chat):
    team.post("ann", "bob", "Earlier")
    chat.visit("bob", "ann").shows("Earlier")
    team.proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
    chat.send("Hello")
    team.ask("PATCH", f"/v1/identities/{team['ann'].uuid}", {"disabled": True})
    team.proxy.rule = lambda request: "pass"
    chat.reads("Not sent: this user’s account is disabled or deleted")
