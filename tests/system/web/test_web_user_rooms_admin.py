"""The admin page for user rooms, and the setting herald.rooms, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.admin_page import act_on_member, member_is
from herald_harness.user_room_page import ADD_MENU, chat, driver, team

__all__ = ["chat", "driver", "team"]


def press(chat, label):
    """The hidden chat has buttons with the same labels."""
    chat.wait("""
        !Array.from(document.querySelectorAll('.admin aside button')).find((one) => one.innerText === a[0]).click()""", label)


def test_an_admin_deletes_a_private_room_and_releases_its_name(team, chat):
    uuid = team.create("ann", "secret", private=True)
    chat.visit("root").choose("Manage user rooms", ADD_MENU)
    chat.click(f".keys [href$='{uuid}']")
    press(chat, "Delete room…")
    chat.type("dialog input", "secret")
    chat.confirm()
    chat.reads("No user rooms yet.")
    chat.press("Reserved names…")
    chat.click("[aria-label='Release: secret']")
    chat.reads("No names are reserved.")
    assert team.create("bob", "secret") != uuid


@pytest.mark.long
def test_an_admin_manages_a_room_without_being_a_member(team, chat):
    uuid = team.create("ann", "lunch", "bob")
    team.create("ann", "W" * 60, private=True)
    chat.visit("root").press("Groups")
    chat.find(".head [href='#rooms']")
    link, button = chat.run("""return Array.from(document.querySelectorAll('.head > :is(a, button)'), (one) =>
        [one.offsetHeight, getComputedStyle(one).borderWidth, getComputedStyle(one).textDecorationLine])""")
    assert link == button
    chat.press("User rooms")
    chat.find(f".keys [href$='{uuid}']")
    chat.check_screen("admin-rooms")
    chat.reach(f".keys [href$='{uuid}']")
    chat.keys("Enter")
    press(chat, "Make private…")
    chat.confirm()
    chat.find("aside h2 .mark")
    for label, text in ("Rename…", "dinner"), ("Edit topic…", "At seven"):
        press(chat, label)
        chat.find("dialog input:focus")
        chat.keys(text, "Enter")
        chat.wait("document.querySelector('.admin aside').innerText.includes(a[0])", text)
    act_on_member(chat, "bob", "Mute")
    member_is(chat, "bob", "muted")
    chat.check_screen("admin-room")
    act_on_member(chat, "bob", "Remove…")
    chat.reads("They can return only if an admin adds them.")
    chat.confirm()
    chat.reads("was removed from the room")
    press(chat, "Archive…")
    chat.confirm()
    chat.reads("Unarchive")
    room = team.ask("GET", team.path("lunch"))
    assert [room[field] for field in ("name", "topic", "private", "archived", "members")] == ["dinner", "At seven", True, True, 1]
    chat.press("Reserved names…")
    chat.find("[aria-label='Release: lunch']")
    chat.check_screen("admin-reserved-names")


@pytest.mark.long
def test_an_admin_chooses_who_can_create_rooms(team, chat):
    chat.visit("root").press("Settings")
    chat.type("select[name=rooms]", "Only admins")
    chat.look(360, 640)
    chat.run("document.querySelector('select[name=rooms]').scrollIntoView({ block: 'center' })")
    chat.check_screen("admin-room-setting")
    chat.press("Save")
    eventually(lambda: not team.request("ann", "GET", "/v1/rooms")["can_create"], "the setting to apply")
