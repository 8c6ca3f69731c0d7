"""The list of mentions, and searches that name a user, in Chromium."""

import pytest
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

TEXTS = "[...document.querySelectorAll('.search-text')].map((one) => one.textContent)"
UNREAD = "document.querySelectorAll('.search-results .badge:not([hidden])').length"


def lists(chat, *texts):
    chat.wait(f"JSON.stringify({TEXTS}) === JSON.stringify(a[0])", texts)


def search(chat, text):
    """Returns the results, or else the explanation that the panel shows."""
    chat.run("document.querySelector('.search-status')?.replaceChildren(); document.querySelector('.search input').focus()")
    chat.run("document.activeElement.value = arguments[0]", text)
    chat.keys("Enter")
    status = chat.wait("document.querySelector('.search-status')?.textContent.replace('Searching…', '')")
    return chat.run(f"return {TEXTS}") or status


def test_mentions_and_replies_from_all_rooms_are_listed_and_stay_current(team, chat):
    team.post("bob", "10a", "Agenda for @ann", "Not for her")
    chat.visit("ann", "7b").click(".sidebar-mentions")
    lists(chat, "Agenda for @Ann Lee")
    chat.wait(f"{UNREAD} === 1")
    reply = {"type": "Note", "content": "Yes", "tag": [{"type": "Mention", "name": "@ann"}]}
    path = "/v1/activities/log.rooms/{id}".format(**team.request("mara", "POST", "/v1/activities?to=@general", reply))
    lists(chat, "Yes", "Agenda for @Ann Lee")
    team.request("mara", "PUT", path, reply | {"content": "No"})
    lists(chat, "No", "Agenda for @Ann Lee")
    team.request("mara", "DELETE", path)
    lists(chat, "Agenda for @Ann Lee")
    chat.click(".search-results a")
    chat.receives("Not for her")
    chat.wait(f"{UNREAD} === 0")
    team.post("mara", "10a", "Another agenda")
    assert search(chat, "from:@bob agenda") == ["Agenda for @Ann Lee"]


@pytest.mark.long
def test_the_sidebar_counts_unread_mentions(team, chat):
    count = "document.querySelector('.sidebar-mentions .badge:not([hidden])')?.textContent"
    team.post("bob", "10a", "Agenda for @ann", "Not for her")
    chat.visit("ann", "7b").wait(f"{count} === '1 unread'")
    team.post("bob", "General", "@channel Hello")
    chat.wait(f"{count} === '2 unread'")
    chat.enter("10a")
    chat.wait(f"{count} === '1 unread'")
    chat.enter("General")
    chat.wait(f"{count} === undefined")


@pytest.mark.long
def test_the_mentions_show_names_that_are_learned_later_and_highlight_a_mention_of_everyone(team, chat):
    team.import_users("login,name\nzoe,Zoë Müller\n")
    team.post("bob", "10a", "@channel Welcome @zoe")
    chat.visit("ann", "7b").click(".sidebar-mentions")
    lists(chat, "@channel Welcome @Zoë Müller")
    assert chat.run("return document.querySelector('.search-text mark').textContent") == "@channel"
    chat.reach(".search-results a")
    team.change("bob", name="Robert Stone")
    chat.wait("document.querySelector('.search-results a:focus b').textContent.includes('Robert Stone')")


@pytest.mark.long
def test_a_search_understands_the_names_of_authors_and_of_mentioned_users(team, chat):
    team.change("mara", name="Daniel Weber")
    team.request("root", "PATCH", f"/v1/identities/{team['root'].uuid}", {"name": "Daniel <b>Roth</b>"})
    for login in "ann", "bob", "mara", "root":
        team.post(login, "7b", f"agenda {len(login)}{login[0]}")
    team.post("mara", "10a", "Thanks @bob", "From: office")
    team.change("mara", disabled=True)
    chat.visit("ann", "General")
    for text in ("from:@mara agenda", "agenda FROM:mara", "from:weber agenda", 'from:"Daniel W" agenda',
                 "from:@Daniel Weber agenda"):
        assert search(chat, text) == ["agenda 4m"], text
    assert search(chat, "from:me") == ["agenda 3a"]
    assert search(chat, "from:Bob Stone") == ["agenda 3b"]
    assert search(chat, "From: office") == ["From: office"]
    assert "No user has the name" in search(chat, "from:nobody agenda")
    assert "only one" in search(chat, "from:ann from:bob")

    assert "Several users" in search(chat, "from:Daniel agenda")
    chat.check_screen("search-authors")
    chat.press("From Daniel <b>Roth</b> (@root)")
    lists(chat, "agenda 4r")
    advice = search(chat, "Daniel agenda")
    assert "No messages match" in advice and "from:name" in advice
    chat.check_screen("search-advice")
    chat.reach(".search-others button")
    chat.keys("Enter")
    lists(chat, "agenda 4m")
    chat.wait("document.activeElement.matches('.search-results a')")
    search(chat, "Bob Stone")
    chat.press("Mentions of Bob Stone (@bob)")
    lists(chat, "Thanks @Bob Stone")
    assert chat.run("return document.querySelector('.search-text mark').textContent") == "@Bob Stone"


@pytest.mark.long
def test_the_mentions_work_by_keyboard_and_on_a_phone(team, chat):
    chat.visit("ann", "7b").reach(".sidebar-mentions", "Shift+Tab")
    chat.keys("Enter")
    chat.reads("Messages that mention or quote you appear here.")
    team.request("ann", "PUT", f"/v1/blocks/{team['mara'].uuid}")
    team.post("mara", "10a", "Blocked @ann")
    team.post("bob", "General", *(f"@all number {number}" for number in range(24)), "Can you bring the keys, @ann?")
    chat.reads("bring the keys")
    assert "Blocked" not in chat.text() and "appear here" not in chat.text()
    chat.check_screen("mentions")
    chat.keys("Escape")
    chat.wait("document.activeElement.matches('.sidebar-mentions')")

    chat.look(360)
    chat.click(".chat-menu")
    chat.click(".sidebar-mentions")
    chat.press("Show more results")
    chat.wait(f"{TEXTS}.length === 25")
    chat.keys("Enter")
    chat.receives("@all number 4")
    chat.run("history.back()")
    chat.wait("document.activeElement.matches('.search-results a')")
    chat.keys("Escape")
    chat.wait("document.activeElement.matches('.chat-menu')")
