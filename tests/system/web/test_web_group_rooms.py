"""An admin gives a group its user rooms in Chromium, and the chat of a member follows."""

import pytest
from herald_harness.admin_page import fits, look, unfold
from herald_harness.user_room_page import chat, driver, team
from herald_harness.user_rooms import UserRoom

__all__ = ["chat", "driver", "team"]

SEARCH = "input[aria-label='Add room']"


@pytest.mark.long
def test_an_admin_adds_and_removes_rooms_beside_another_admin(team, chat):
    news, _, lunch = (UserRoom.create(team, "mara", name, private=name == "new plans") for name in ("news", "new plans", "lunch"))
    path = f"/v1/groups/{team.groups['10a']}"
    chat.visit("root", "7b")
    chat.go(f"{team.address}#groups?open={team.groups['10a']}")
    unfold(chat, "Default rooms")
    chat.reads("No default rooms yet.")
    team.change_group("10a", rooms=["@lunch"])
    chat.type(SEARCH, "#new")
    chat.reads("Private")
    look(chat, "group-rooms-search")
    chat.click("[aria-label='Add: news']")
    chat.find("[aria-label='Remove: news']")
    chat.find(f"{SEARCH}:focus")
    assert team.ask("GET", path)["rooms"] == ["@lunch", "@news"] and list(news.members()) == ["mara", "ann", "bob"]
    chat.type(SEARCH, "lun")
    chat.reads("Already added")
    fits(chat)
    look(chat, "group-rooms")
    chat.click("[aria-label='Remove: lunch']")
    chat.reads("Its members stay.")
    assert team.ask("GET", path)["rooms"] == ["@news"] and len(lunch.members()) == 3


@pytest.mark.long
def test_an_open_chat_shows_a_room_that_the_user_has_joined_through_a_group(team, chat):
    news, lunch = (UserRoom.create(team, "mara", name) for name in ("news", "lunch"))
    chat.visit("ann", "7b")
    team.change_group("10a", rooms=["@news"])
    chat.find(f"a[href*='{news.uuid}']")
    team.add_group("choir")
    team.change_group("choir", rooms=["@lunch"])
    team.put("ann", "choir")
    chat.find(f"a[href*='{lunch.uuid}']")
