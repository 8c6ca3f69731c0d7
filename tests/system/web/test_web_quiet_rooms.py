"""Quiet rooms and temporary rooms, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.user_room_page import ADD_MENU, chat, driver, team

__all__ = ["chat", "driver", "team"]

pytestmark = pytest.mark.long

BADGES = "document.querySelectorAll('.sidebar .badge').length"


def test_a_quiet_room_is_folded_away_and_uncounted_until_the_user_chooses_a_level(team, chat):
    team.create("ann", "sensors", "bob")
    team.post("ann", "sensors", "root")
    root = team.request("ann", "GET", "/v1/read?to=@sensors")["rooms"][0]["last"]
    chat.visit("ann", "sensors").choose("Default notifications…")
    chat.click("[name=level][value=none]")
    chat.check_screen("quiet-default")
    chat.confirm()
    chat.find(".sidebar-quiet:has([aria-expanded=false]) [aria-current]")
    chat.choose("Notification preferences")
    chat.reads("Currently: Nothing")
    chat.keys("Escape")
    chat.enter("7b")
    chat.lists("#sensors", False)
    team.post("bob", "sensors", "21 degrees", "@ann")
    team.post("bob", "sensors", "reply", thread=root)
    team.post("bob", "General", "Hello")
    chat.wait(f"document.title.startsWith('(1)') && {BADGES} === 1")
    chat.click(".sidebar-quiet h2 button")
    chat.lists("#sensors")
    chat.look(360, 640)
    chat.click(".chat-menu")
    chat.check_screen("quiet-drawer", [(360, 640)])
    chat.keys("Escape")
    chat.check_screen("quiet-list")
    chat.wait(f"document.title.startsWith('(1)') && {BADGES} === 1")
    chat.click(".sidebar-quiet h2 button")
    chat.lists("#sensors", False)

    team.request("ann", "PUT", "/v1/notify?to=@sensors", {"notify": "mentions"})
    chat.lists("#sensors")
    chat.wait("document.title.startsWith('(4)') && !document.querySelector('.sidebar-quiet').checkVisibility()")
    chat.find(".sidebar-threads .badge")


def test_members_see_that_a_room_is_temporary_and_its_moderator_deletes_it(team, chat):
    team.create("bob", "game-open", temporary=True)
    team.create("bob", "game-club")
    team.create("bob", "chess", "ann", temporary=True)
    chat.visit("ann", "chess").choose("Browse rooms", ADD_MENU)
    chat.reads("game-club")
    assert "game-open" not in chat.text()
    chat.keys("Escape")
    chat.wait("!document.querySelector('dialog')")
    chat.keys("Control+k", "game")
    chat.reads("game-club")
    assert "game-open" not in chat.text()
    chat.press("Cancel")
    chat.reads("Temporary")
    chat.check_screen("temporary-room")
    chat.offers({"Room details"}, {"Delete room…"})
    chat.choose("Room details")
    chat.reads("Its moderators can delete this room")
    chat.check_screen("temporary-details")
    chat.keys("Escape")
    team.request("bob", "PUT", team.member_path("chess", "ann"), {"moderator": True})
    chat.choose("Delete room…")
    chat.reads("Delete #chess?")
    chat.check_screen("temporary-delete")
    chat.confirm()
    chat.is_in("General")
    chat.lists("#chess", False)
    assert team.ask("GET", "/v1/rooms?q=chess")["rooms"] == []


def test_an_admin_creates_a_quiet_group_and_sees_temporary_rooms(team, chat):
    game = team.create("bob", "chess", temporary=True)
    chat.visit("root", "7b").run("location.hash = 'groups'")
    chat.press("New group")
    chat.type("dialog [name=name]", "Sensors")
    chat.type("dialog [name=default]", "n")
    chat.confirm()
    eventually(lambda: team.ask("GET", "/v1/notify?to=Sensors") == {"default": "none"}, "the default is saved")
    chat.run("location.hash = arguments[0]", f"rooms?open={game}")
    chat.reads("Creator: bob")
    chat.reads("temporary")
    chat.wait("document.querySelector('aside [name=default]:not([hidden] *)').value === 'none'")
    chat.check_screen("temporary-admin")
