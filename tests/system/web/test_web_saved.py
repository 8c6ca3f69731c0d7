"""Saving messages for later, and the list Saved, in Chromium."""

import pytest
from herald_harness.habits_page import chat, post_read, save
from herald_harness.page_traffic import observed, traffic
from herald_harness.user_room_page import driver, team

__all__ = ["chat", "driver", "team"]


def test_saved_is_listed_while_it_has_a_message_that_the_user_can_read(team, chat):
    post_read(team, "7b", "one")
    secret, = post_read(team, "10a", "secret")
    chat.visit("ann", "7b").offers_saved(False)
    chat.act("one", "Save for later")
    chat.click(".sidebar-saved")
    save(team, secret)
    chat.lists_saved("secret", "one")
    chat.act("one", "Remove from saved")
    chat.lists_saved("secret")
    team.take_out("ann", "10a")
    chat.lists_saved()
    chat.offers_saved(False)


@pytest.mark.long
def test_entries_lead_to_their_messages_and_follow_edits_and_deletions(team, chat):
    (root, other), (direct,) = post_read(team, "10a", "root", "other"), post_read(team, "bob", "direct")
    reply = team.post("bob", "10a", "reply", thread=root)["id"]
    for message in other, direct, reply:
        save(team, message)
    chat.visit("ann", "7b").click(".sidebar-saved")
    for text, message, where in ("direct", direct, ".chat-main"), ("reply", reply, ".thread-panel"):
        chat.click(f".search-results a[href$='{message}']")
        chat.wait("document.querySelector(`${a[0]} .highlighted:has(.saved-mark) .message-text`).innerText === a[1]", where, text)
    chat.click(".sidebar-saved")
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{other}", {"object": {"type": "Note", "content": "edited"}})
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{reply}")
    chat.lists_saved("direct", "edited")
    save(team, direct, False)
    chat.lists_saved("edited")


@pytest.mark.long
def test_saved_stays_listed_until_the_last_entry_is_gone_although_the_page_has_loaded_only_one(team, chat):
    old, new = post_read(team, "10a", "old", "new")
    for message in old, new:
        save(team, message)
    chat.visit("ann", "7b").offers_saved()
    save(team, new, False)
    team.post("bob", "7b", "later")
    chat.receives("later")
    chat.offers_saved()
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{old}")
    chat.offers_saved(False)


@pytest.mark.long
def test_changes_from_a_time_without_a_connection_appear(team, chat):
    ids = post_read(team, "7b", "one", "two", "three")
    save(team, ids[0])
    chat.visit("ann", "7b").click(".sidebar-saved")
    chat.lists_saved("one")
    with chat.disconnected():
        save(team, ids[0], False)
        save(team, ids[1])
        save(team, ids[2])
    chat.lists_saved("three", "two")
    chat.keys("Escape")
    with chat.disconnected():
        save(team, ids[1], False)
        save(team, ids[0])
    chat.wait("[...document.querySelectorAll('.saved-mark + .message-text')].map((one) => one.innerText).join() === 'one,three'")


@pytest.mark.long
def test_a_page_load_asks_for_one_saved_message(team, driver):
    for message in post_read(team, "10a", "one", "two"):
        save(team, message)
    with observed(driver, team) as chat:
        chat.visit("ann", "7b").find(".sidebar-saved")
        assert [request for request in traffic(chat)[0] if "saved" in request] == ["GET /messages?saved=true&limit=1"]


@pytest.mark.long
def test_a_refusal_is_reported_and_undone(team, chat):
    post_read(team, "7b", "one")
    chat.visit("ann", "7b").run(r"""const real = fetch;
        window.fetch = (url, how) => real(`${url}`.replace(/\d+\/saved$/, "1/saved"), how);""")
    chat.act("one", "Save for later")
    chat.reads("Not saved")
    chat.offers_saved(False)
    chat.wait("!document.querySelector('.saved-mark')")


@pytest.mark.long
def test_the_list_works_by_keyboard_and_is_accessible(team, chat):
    for message in post_read(team, "7b", "one", "two"):
        save(team, message)
    chat.visit("ann", "7b").offers_saved()
    chat.run("document.querySelector('.sidebar-find').focus()")
    chat.reach(".sidebar-saved")
    chat.keys("Enter")
    chat.lists_saved("two", "one")
    chat.check_screen("saved-list")
    chat.reach(".search-results button")
    chat.keys("Enter")
    chat.lists_saved("one")
    chat.wait("document.activeElement.matches('.search-results a')")
    chat.keys("Escape")
    chat.wait("document.activeElement.matches('.sidebar-saved')")
    chat.check_screen("saved-message")


@pytest.mark.long
def test_a_double_click_removes_one_entry(team, chat):
    for message in post_read(team, "7b", "First", "Second", "Third"):
        save(team, message)
    chat.visit("ann", "7b").click(".sidebar-saved")
    chat.lists_saved("Third", "Second", "First")
    point = chat.wait("document.querySelector('.search-results button').getBoundingClientRect().toJSON()")
    for count in 1, 2:
        for kind in "mousePressed", "mouseReleased":
            chat.tell("Input.dispatchMouseEvent", type=kind, button="left", clickCount=count, x=point["x"] + 9, y=point["y"] + 9)
        chat.lists_saved("Second", "First")
    chat.act("First", "Remove from saved")
    chat.lists_saved("Second")
