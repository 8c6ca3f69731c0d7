"""A room's member list and the profiles of users, in Chromium."""

import pytest
from herald_harness.admin_page import act_on_member, look, member_menu
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.http import basic
from herald_harness.sse import Reader

SECTIONS = """Object.fromEntries(Array.from(document.querySelectorAll('.member-list h3'), (one) =>
    [one.textContent.split(' ')[0], one.nextElementSibling.innerText]))"""
NO_POLLING = """
    const repeat = setInterval;
    window.setInterval = (action, ms) => repeat(ms === 30_000 ? () => {} : action, ms);"""


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture
def team(start):
    return Team(start())


@pytest.fixture
def chat(driver, team):
    window = driver.open("about:blank")
    yield Chat(window, team)
    assert not [line for line in window.log() if "Uncaught" in line]
    window.close()


def membership(team, room, login):
    return f"/v1/groups/{team.groups[room]}/members/{team[login].uuid}"


def lists(chat, section, name):
    chat.wait(f"{SECTIONS}[a[0]].includes(a[1])", section, name)


@pytest.mark.long
def test_the_list_follows_member_and_presence_events_without_polling(driver, team, chat):
    chat.tell("Page.addScriptToEvaluateOnNewDocument", source=NO_POLLING)
    chat.visit("ann", "10a")
    team.await_subscriptions(1)
    lists(chat, "Offline", "Bob Stone")
    bob = Chat(driver.open("about:blank"), team).visit("bob", "7b")
    lists(chat, "Online", "Bob Stone")
    bob.close()
    lists(chat, "Offline", "Bob Stone")

    team.ask("PUT", membership(team, "10a", "root"), {})
    lists(chat, "Offline", "Rita Root")
    chat.reads("4 members")
    team.ask("DELETE", membership(team, "10a", "mara"))
    chat.reads("3 members")
    chat.wait("!document.body.innerText.includes(a[0])", "Mara Keller")
    team.ask("DELETE", f"/v1/identities/{team['bob'].uuid}")
    chat.reads("2 members")
    chat.wait("!document.body.innerText.includes(a[0])", "Bob Stone")


@pytest.mark.long
def test_a_member_who_subscribes_to_another_room_is_offline(start, team, chat):
    start.keep(Reader(team.server, "?to=7b", Authorization=basic(team["bob"].user))).begun()
    chat.visit("ann", "10a")
    lists(chat, "Offline", "Bob Stone")


@pytest.mark.long
def test_a_disabled_member_is_marked_and_cannot_be_written_to(team, chat):
    team.post("bob", "General", "Goodbye")
    team.change("bob", disabled=True)
    path = f"/v1/groups/{team.groups['7b']}/members"
    assert [one["login"] for one in team.ask("GET", path)["members"] if one.get("disabled")] == ["bob"]
    chat.visit("ann", "7b")
    lists(chat, "Disabled", "Bob Stone")
    chat.click("[data-control='user bob']")
    chat.reads("Account disabled")
    look(chat, "member-disabled")
    assert "Send message" not in chat.text() and chat.barriers() == []
    chat.press("Close")

    chat.enter("General")  # Its list leaves out disabled users.
    chat.click(".message-author")
    chat.wait("!document.querySelector('dialog').innerText.includes('Send message')")


@pytest.mark.long
def test_a_new_member_is_not_told_that_a_busy_room_has_no_messages(team, chat):
    team.post("bob", "10a", "Earlier")
    team.ask("PUT", membership(team, "10a", "root"), {})
    chat.visit("root", "10a")
    chat.reads("You see the messages that were sent since you joined.")
    assert "No messages yet" not in chat.text()


@pytest.mark.long
@pytest.mark.parametrize("page", ["chat", "groups"])
def test_muting_in_an_outdated_list_does_not_add_a_removed_member_again(team, chat, page):
    chat.visit("root", "7b")
    if page == "chat":
        chat.click("[data-control='user bob']")
        chat.find(".profile")
    else:
        chat.go(f"{team.address}#groups?open={team.groups['7b']}")
        chat.find(member_menu("bob"))
    team.ask("DELETE", membership(team, "7b", "bob"))
    if page == "chat":
        chat.press("Mute")
    else:
        act_on_member(chat, "bob", "Mute")
    chat.reads("is no longer a member")
    look(chat, f"member-removed-{page}")
    chat.wait("!document.querySelector(a[0])", "[data-control='user bob']" if page == "chat" else member_menu("bob"))
    assert "bob" not in [one["login"] for one in team.ask("GET", f"/v1/groups/{team.groups['7b']}/members")["members"]]
