"""Finding rooms and users in the chat, writing to several users, and arriving in a room with a history, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.chat_page import FIELD
from herald_harness.user_room_page import SCREENS, chat, driver, team
from herald_harness.user_rooms import conversations

__all__ = ["chat", "driver", "team"]
pytestmark = pytest.mark.long

OFFERED = "Array.from(document.querySelectorAll('.finder [role=option] b'), (one) => one.textContent).join()"
WITH_KEYBOARD = (360, 330)


def add_users(team, count):
    team.import_users("login,name\n" + "".join(f"user{number:02},User {number}\n" for number in range(count)))


def check_dialog(chat, name):
    chat.look(*WITH_KEYBOARD)
    chat.wait("document.querySelector('dialog').getBoundingClientRect().bottom <= innerHeight")
    chat.look(*SCREENS[0])
    chat.wait("document.querySelector('dialog').scrollHeight === document.querySelector('dialog').clientHeight")
    chat.check_screen(name, SCREENS)


def test_go_to_finds_an_open_room_which_opens_at_its_end(team, chat):
    team.create("bob", "lunch")
    team.create("bob", "lunch secrets", private=True)
    team.create("ann", "lunch club")
    team.post("bob", "lunch", "@all hello", *(f"old {number}" for number in range(60)))
    chat.visit("ann", "7b").find(".member")
    chat.keys("Control+k", "lunch")
    chat.wait(f"{OFFERED} === '#lunch,#lunch club'")
    check_dialog(chat, "go-to-open-room")
    chat.keys("Enter")
    chat.press("Join room")
    chat.receives("old 59")
    eventually(lambda: chat.in_view("old 59"), "the newest message is in view")
    chat.wait("!document.querySelector('.sidebar :is(.badge, .activity-dot)')")


def test_go_to_finds_the_conversation_with_oneself(team, chat):
    chat.visit("ann", "7b").keys("Control+k", "ann")
    chat.wait(f"{OFFERED} === 'Ann Lee'")
    chat.keys("Enter")
    chat.reads("Only you take part in this conversation, so you can keep notes here. Admins can export it.")
    chat.send("Call the venue")
    chat.shows("Call the venue")
    assert team.history("ann", "ann") == [("ann", "Call the venue")]
    chat.offers({"Pinned messages"}, {"Block user…"})
    chat.check_screen("own-conversation")
    chat.keys("Control+k", "me")
    chat.wait(f"{OFFERED}.includes('Ann Lee')")


def test_the_user_follows_namesakes_and_is_not_offered_among_several_users(team, chat):
    team.change("bob", name="Ann Stone")
    chat.visit("ann", "7b").click("[title='New direct message']")
    chat.type(".finder input", "an")
    chat.wait(f"{OFFERED} === 'Ann Stone,Ann Lee'")
    chat.press("Select several users")
    chat.wait(f"{OFFERED} === 'Ann Stone'")


def test_an_empty_go_to_lists_the_sidebar_with_the_unread_conversations_first(team, chat):
    team.create("ann", "sensors", "bob")
    team.request("ann", "PUT", f"/v1/notify?{team.query('sensors')}", {"default": "none"})
    team.create("ann", "lunch", "bob")
    team.post("bob", "sensors", "21 degrees")
    team.post("bob", "10a", "One", "Two")
    team.post("mara", "ann", "Do you have a minute?")
    root = team.post("ann", "lunch", "Pizza?")["id"]
    team.post("bob", "lunch", "@ann which one?", thread=root)
    chat.visit("ann", "7b").find(".sidebar-mentions .badge")
    chat.keys("Control+k")
    chat.wait(f"{OFFERED} === '#lunch,Mara Keller,10a,General,7b'")
    chat.reads("Type to find more.")
    assert chat.run("return Array.from(document.querySelectorAll('.finder .badge'), (one) => one.textContent)") == [
        "@mentions you", "1 unread", "2 unread"]
    check_dialog(chat, "go-to-unread")
    chat.keys("Enter")
    chat.wait("document.querySelector('.thread-panel')?.innerText.includes('which one?')")
    chat.keys("Control+k", "sens")
    chat.wait(f"{OFFERED} === '#sensors'")


def test_an_added_user_notices_the_room_and_posting_at_the_end_marks_a_room_as_read(team, chat):
    team.post("bob", "7b", *(f"unread {number}" for number in range(80)))
    team.create("bob", "lunch")
    team.post("bob", "lunch", "@all hello", "Pizza?")
    chat.visit("ann", "7b").find(".member")
    chat.click(".jump")
    chat.wait("document.querySelector('.jump').hidden")
    chat.send("Caught up")
    eventually(lambda: team.unread("ann")["7b"] == 0, "the room is read")
    team.request("bob", "PUT", team.member_path("lunch", "ann"))
    team.create("bob", "empty", "ann")
    chat.counts(**{"#lunch": 1})
    chat.find(f".sidebar [href$='{team.key('empty')}'] .activity-dot")
    chat.enter("empty")
    chat.wait("!document.querySelector('.sidebar :is(.urgent, .activity-dot)')")


def test_a_disabled_user_is_neither_offered_nor_counted(team, chat):
    add_users(team, 25)
    late = team.ask("POST", "/v1/identities", {"login": "abe"})["uuid"]  # The first page of users lacks this user.
    team.post("mara", "ann", "Goodbye")
    chat.visit("ann", "General").find("[data-control='user abe']")
    for uuid in late, team["bob"].uuid, team["mara"].uuid:
        team.ask("PATCH", f"/v1/identities/{uuid}", {"disabled": True})
    chat.reads("27 members")
    chat.keys("Control+k", "mara")
    chat.wait(f"{OFFERED} === 'Mara Keller'")
    chat.keys("Control+a", "user")
    chat.reads("Type to find more.")
    check_dialog(chat, "go-to")
    for login in "abe", "bob":
        chat.keys("Control+a", login)
        chat.reads("Nothing matches this name.")
    chat.keys("Escape")
    chat.click("[title='New direct message']")
    chat.wait(f"{OFFERED}.startsWith('Rita Root')")


def test_add_people_shows_that_more_users_follow(team, chat):
    add_users(team, 25)
    team.create("ann", "lunch")
    team.change("bob", disabled=True)
    chat.visit("ann", "lunch").choose("Add people…")
    chat.reads("Showing the first 18")
    check_dialog(chat, "add-people-more")
    chat.press("More")
    chat.find("li:focus [aria-label='Add: user16']")
    chat.click("[aria-label='Add: user24']")
    chat.reads("Added")


def test_add_member_of_a_group_shows_that_more_users_follow(team, chat):
    add_users(team, 10)
    chat.visit("root", "7b").go(f"{team.address}#groups?open={team.groups['7b']}")
    chat.type("input[aria-label='Add member']", "user")
    chat.reads("Showing the first 8")
    chat.check_screen("add-member-more")
    chat.press("More")
    chat.find("[aria-label='Add: user09']")


def test_the_keyboard_alone_writes_to_several_users(team, chat):
    add_users(team, 10)
    chat.visit("ann", "7b").find(".member")
    chat.reach("[title='New direct message']", "Shift+Tab")
    chat.keys("Enter")
    chat.reads("Select several users")
    check_dialog(chat, "new-message")
    chat.keys("Tab", "Tab", "Enter", "bob", "Enter", "mara", "Enter", "root", "Enter")
    check_dialog(chat, "several-users")
    chat.keys("Shift+Tab", "Enter", "Tab", "Enter")
    chat.find("dialog [name=name]:focus")
    check_dialog(chat, "private-room")
    chat.keys("Enter")
    chat.find(f"{FIELD}[placeholder*='Bob Stone'][placeholder*='Mara Keller']:focus")
    chat.reads("3 members")
    chat.find(".chat-title [aria-label='3 members']")


def test_a_typed_name_is_shown_although_it_looks_like_a_suggestion(team, chat):
    chat.visit("ann", "7b").select_users("bob", "mara")
    chat.type("dialog [name=name]", "room-202702")
    chat.confirm()
    chat.reads("3 members")
    chat.find(f"{FIELD}[placeholder*='room-202702']")
    assert conversations(team, "ann") == {}


def test_writing_to_several_users_respects_blocks_and_settings(team, chat):
    def refuses(text):
        chat.wait("document.querySelector('.finder .wrong').textContent.replace(/\\p{Cf}/gu, '').includes(a[0])", text)
    block = f"/v1/blocks/{team['ann'].uuid}"
    team.request("mara", "PUT", block)
    team.set("herald.direct", "shared")
    team.set("herald.rooms", "anyone")
    chat.visit("ann", "7b").select_users("bob", "mara", "root")
    refuses("You cannot send messages to Mara Keller.")
    team.take_out("root", "7b")
    chat.press("Continue")
    refuses("You cannot send messages to Mara Keller and Rita Root.")
    chat.click("[aria-label='Remove Rita Root']")
    team.request("mara", "DELETE", block)
    chat.press("Continue")
    chat.find("dialog [name=name]")
    team.request("mara", "PUT", block)
    chat.confirm()
    chat.reads("was not added")
    chat.reads("2 members")

    team.set("herald.rooms", "admins")
    chat.select_users("bob", "mara")
    refuses("Ask an admin to create one.")
    chat.click("[aria-label='Remove Mara Keller']")
    chat.press("Continue")
    chat.is_in("Bob Stone")
    chat.keys("Control+k", "root")
    chat.reads("Nothing matches this name.")
