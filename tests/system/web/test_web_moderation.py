"""Moderation in the web UI, in Chromium: who joined a room, reactions, mentions from blocked users, and a read-only General."""

import pytest
from herald_harness import eventually
from herald_harness.collaboration import THUMB
from herald_harness.moderation import GENERAL
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

pytestmark = pytest.mark.long

LINES = "Array.from(document.querySelectorAll('.join > span, .message-text'), (one) => one.innerText)"


def shows_lines(chat, *lines):
    eventually(lambda: chat.run(f"return {LINES}") == list(lines), lambda: str(chat.run(f"return {LINES}")))


def test_a_private_room_shows_who_was_added_and_that_an_admin_has_visited(team, chat):
    team.change("mara", name="<b>Mara</b>")
    team.create("bob", "secret", private=True)
    for login in "ann", "mara":
        team.request("bob", "PUT", team.member_path("secret", login), {})
    team.post("bob", "secret", "Before")
    chat.visit("ann", "secret").reads("Admins can join it.")
    added = "Bob Stone (@bob) added Ann Lee (@ann), <b>Mara</b> (@mara)."
    shows_lines(chat, added, "Before")
    team.await_subscriptions(1)
    for method in "PUT", "DELETE":
        team.request("root", method, team.member_path("secret", "root"))
    rest = ["Before", "Rita Root (@root) joined as an admin."]
    shows_lines(chat, added, *rest)
    team.post("bob", "secret", "After")
    shows_lines(chat, added, *rest, "After")
    chat.check_screen("joins")
    team.ask("DELETE", f"/v1/identities/{team['mara'].uuid}")
    shows_lines(chat, "Bob Stone (@bob) added Ann Lee (@ann), Deleted user.", *rest, "After")


def test_later_additions_do_not_hide_an_earlier_line(team, chat):
    team.create("ann", "secret", private=True)
    team.request("root", "PUT", team.member_path("secret", "root"))
    for number in range(101):
        uuid = team.ask("POST", "/v1/identities", {"login": f"user{number}"})["uuid"]
        team.ask("PUT", f"{team.path('secret')}/members/{uuid}", {})
    lines = chat.visit("ann", "secret").wait(f"{LINES}.length === 7 && {LINES}")
    assert (lines[0], lines[-1]) == ("Rita Root (@root) joined as an admin.", "An admin added @user100.")


def test_a_moderator_removes_a_reaction_until_an_admin_mutes_her(team, chat):
    team.post("ann", "7b", "My poem")
    message, = team.request("bob", "GET", "/v1/messages?to=7b")["messages"]
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{message['id']}/reactions/{THUMB}")
    chat.visit("mara", "7b").find(".reactions button")
    chat.act("My poem", "'Add reaction'")
    chat.reads("Remove for everyone")
    chat.check_screen("remove-reaction")
    chat.click("[aria-label^='Remove for everyone']")
    chat.wait("!document.querySelector('.reactions button')")
    assert "Delete" in chat.actions("My poem")
    team.put("mara", "7b", muted=True)
    eventually(lambda: "Delete" not in chat.actions("My poem"), "the button disappears")


def test_mentions_from_a_blocked_user_raise_no_badge(team, chat):
    team.request("ann", "PUT", f"/v1/blocks/{team['bob'].uuid}")
    team.post("bob", "7b", "@ann before the visit")
    chat.visit("ann", "General")
    team.await_subscriptions(1)
    team.post("bob", "7b", "@ann during the visit")
    team.post("mara", "10a", "@ann hello")
    chat.counts(**{"7b": 2, "10a": 1})
    chat.find(f".sidebar a[href$='{team.key('10a')}'] .urgent")
    assert chat.run("return document.querySelectorAll('.sidebar a .urgent').length") == 1
    chat.wait("document.querySelector('.sidebar-mentions .badge')?.textContent === '1 unread'")
    team.request("ann", "DELETE", f"/v1/blocks/{team['bob'].uuid}")
    team.post("bob", "7b", "@ann sorry")
    chat.find(f".sidebar a[href$='{team.key('7b')}'] .urgent")


def test_an_admin_makes_general_read_only_and_finds_the_creator_of_a_room(team, chat):
    room = team.create("bob", "den")
    chat.visit("root", "General").press("Make read-only")
    chat.reads("Read-only")
    chat.press("Room settings")
    chat.wait("document.querySelector('section.form select')?.selectedOptions[0].text === 'Only moderators (read-only room)'")
    chat.check_screen("general-panel")
    chat.run("document.querySelector('section.form select').focus()")
    chat.keys("Up")
    eventually(lambda: "speakers" not in team.ask("GET", GENERAL), "everybody can post")
    chat.run("location.hash = arguments[0]", f"rooms?open={room}")
    chat.reads("Creator: bob")
    chat.check_screen("room-creator")
    chat.run("Array.from(document.querySelectorAll('button')).find((one) => one.checkVisibility() && "
             "one.innerText === 'Archive…').click()")
    chat.reads("Only admins can then delete its messages")


def test_an_open_page_learns_that_general_has_become_read_only(team, chat):
    chat.visit("ann", "General")
    team.await_subscriptions(1)
    team.ask("PATCH", GENERAL, {"speakers": team.groups["7b"]})
    chat.reads("Read-only")
