"""Default notification levels and conversations of several users, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.admin_page import unfold
from herald_harness.chat_page import RECORD_NOTIFICATIONS
from herald_harness.user_room_page import chat, driver, team, title_of

__all__ = ["chat", "driver", "team"]

TRIO = "bob-ann-mara-402917"
DIRECT = ".sidebar-direct"
ADMIN_CHOICE = "aside [name=default]:not([hidden] *)"
BELL = "document.querySelector('.sidebar [aria-current] [title^=Notifies]')"


def default_of(team, room):
    return team.ask("GET", f"/v1/notify?to={room}")["default"]


def test_a_conversation_names_all_current_members_and_never_passes_for_one_user(team, chat):
    team.create("bob", TRIO, "ann", private=True)
    chat.visit("ann", TRIO)
    team.ask("PUT", team.member_path(TRIO, "mara"), {})
    chat.is_in(title_of("Bob Stone", "Mara Keller"))
    chat.find(f"{DIRECT} [aria-label='3 members']")
    chat.wait("document.title.includes('Mara Keller')")
    chat.keys("Control+k", "mar")
    chat.find(".finder [role=option] ~ [role=option] .head-count")
    chat.keys("Enter")
    chat.is_in("Mara Keller")

    team.ask("PUT", team.member_path(TRIO, "root"), {})
    chat.lists(title_of("Bob Stone", "Mara Keller", "Rita Root"))
    team.change("bob", name="Rob Stone")
    chat.lists(title_of("Rob Stone", "Mara Keller", "Rita Root"))
    team.ask("DELETE", f"/v1/identities/{team['mara'].uuid}")
    chat.lists(title_of("Rob Stone", "Rita Root"))
    team.ask("DELETE", team.member_path(TRIO, "root"))
    chat.find(f".sidebar-rooms [href$='{team.groups[TRIO]}'] [aria-label=Private]")


@pytest.mark.long
def test_an_open_page_follows_a_new_default_and_notifies_of_an_answer(team, chat):
    team.create("bob", TRIO, "ann", "mara", private=True)
    chat.visit("ann", "7b").run(RECORD_NOTIFICATIONS + "localStorage.setItem('notifications', 'on')")
    chat.find(f"{DIRECT} [title='Notifies of mentions']")
    team.await_subscriptions(1)
    team.request("bob", "PUT", f"/v1/notify?to=@{TRIO}", {"default": "all"})
    chat.wait("!document.querySelector('[title^=Notifies]')")
    team.post("bob", TRIO, "Yes")
    assert chat.wait("notified[0]?.title") == "Bob Stone to Mara Keller and you"
    chat.find(f"{DIRECT} .count.urgent")


@pytest.mark.long
def test_a_long_name_does_not_hide_the_number_of_members(team, chat):
    team.change("bob", name="Bob Stone of the Department for Very Long Names")
    team.create("bob", TRIO, "ann", "mara", private=True)
    chat.visit("ann", TRIO).check_screen("conversation")
    chat.look(360, 640)
    chat.wait("document.querySelector('.chat-title .head-count').checkVisibility()")
    chat.choose("Add people…")
    chat.wait("document.querySelector('dialog h2')?.textContent.includes('Mara Keller')")


@pytest.mark.long
def test_a_moderator_sets_the_default_and_the_bell_marks_a_different_choice(team, chat):
    def save(level):
        chat.click(f"[name=level][value='{level}']")
        chat.confirm()
    team.create("ann", "lunch", "bob")
    team.request("ann", "PUT", "/v1/notify?to=@lunch", {"notify": "mentions"})
    chat.visit("ann", "lunch").choose("Default notifications…")
    chat.find("[value=mentions]:checked")
    chat.wait(f"!{BELL}")
    chat.check_screen("default-level")
    save("all")
    chat.wait(f"{BELL}?.title === 'Notifies of mentions'")
    chat.choose("Notification preferences")
    chat.reads("Currently: All messages")
    chat.check_screen("own-level")
    save("")
    chat.wait(f"!{BELL}")
    assert "notify" not in team.request("ann", "GET", "/v1/read?to=@lunch")["rooms"][0]


@pytest.mark.long
def test_a_new_group_notifies_of_all_messages_and_an_admin_changes_any_room(team, chat):
    def change(room, before, after):
        chat.wait("document.querySelector(a[0])?.value === a[1]", ADMIN_CHOICE, before)
        chat.type(ADMIN_CHOICE, after[0])
        eventually(lambda: default_of(team, room) == after, "the default is saved")
    lunch = team.create("ann", "lunch", private=True)
    chat.visit("root", "7b").run("location.hash = 'groups'")
    chat.press("New group")
    chat.type("dialog [name=name]", "Choir")
    chat.click("dialog .tick input")  # The admin does not join.
    chat.check_screen("new-group")
    chat.confirm()
    assert default_of(team, "Choir") == "all"
    unfold(chat, "Room settings")
    change("Choir", "all", "mentions")
    chat.check_screen("group-level")
    chat.click("[href*='open=ffffffff']")
    chat.reads("Moderators and muted users")
    change("@general", "mentions", "all")
    chat.run("location.hash = arguments[0]", f"rooms?open={lunch}")
    change(lunch, "mentions", "all")
    chat.check_screen("user-room-level")


@pytest.mark.long
def test_a_conversation_whose_default_was_not_saved_starts_with_a_mention_of_all(team, chat):
    chat.visit("ann", "7b").select_users("bob", "mara")
    team.proxy.fail_once("PUT /v1/notify", "400")
    chat.confirm()
    chat.reads("notifies its members only of mentions")
    chat.is_in(title_of("Bob Stone", "Mara Keller"))
    chat.send("Lunch?")
    chat.shows("@all Lunch?")


@pytest.mark.long
def test_go_to_offers_a_conversation_only_for_names_that_also_find_its_members(team, chat):
    team.create("bob", TRIO, "ann", "mara", private=True)
    chat.visit("ann", "7b").keys("Control+k", "ara")
    chat.reads("Nothing matches this name.")
    for text in "mara bob", title_of("Bob Stone", "Mara Keller"):
        chat.keys("Control+a", text)
        chat.find(".finder [aria-selected=true] .head-count")


@pytest.mark.long
def test_a_new_tab_opens_an_unread_room_that_notifies_of_all_messages(team, chat):
    team.ask("PUT", "/v1/notify?to=10a", {"default": "all"})
    team.post("bob", "General", "Hello")
    team.post("bob", "10a", "No rehearsal")
    chat.visit("ann", "7b", True).new_tab(f"{team.address}#stream")
    chat.is_in("10a")
