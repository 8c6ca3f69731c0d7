"""Which actions in the web UI mark unseen messages and mentions as read, in Chromium."""

import pytest
from herald_harness import eventually
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

BUDGET, VENUE = "@Ann Lee, is the budget fine?", "@Ann Lee, we need a venue"
BADGED = """Array.from(document.querySelectorAll('.search-results a:has(.badge:not([hidden])) .search-text'),
    (one) => one.textContent)"""


def backlog(team, *parts):
    """Posts texts and numbers of other lines in 7b. Returns the ID of each part's last message."""
    return [team.post("bob", "7b", *([part.replace("@Ann Lee", "@ann")] if isinstance(part, str) else
                                     (f"line {index}.{number}" for number in range(part))))["id"]
            for index, part in enumerate(parts)]


def counts_mentions(chat, count):
    chat.wait("parseInt(document.querySelector('.sidebar-mentions .badge')?.textContent ?? 0) === a[0]", count)


def open_message(chat, message):
    chat.run("location.hash = arguments[0]", f"stream?{chat.team.key('7b')}&message={message}")
    chat.find(".highlighted")


def reports(chat, text):
    chat.wait("document.querySelector('.receipt b').textContent.startsWith(a[0])", text)


def saved_unread(team, chat):
    """Returns the server's count for 7b. A marker can wait for the previous one, so this saves two of another room first."""
    for text in "read next", "read last":
        team.post("bob", "10a", text)
        chat.enter("10a")
        eventually(lambda: team.unread("ann")["10a"] == 0, "the markers to be saved")
    return team.unread("ann")["7b"]


def test_answering_one_mention_keeps_the_place_the_backlog_and_the_other_mention(team, chat):
    backlog(team, 15, BUDGET, 25, VENUE)
    chat.look(1440, 500)
    chat.visit("ann", "10a").click(".sidebar-mentions")
    chat.wait(f"{BADGED}.length === 2")
    chat.click(".search-results li:last-child a")
    chat.wait(f"{BADGED}.join() === a[0]", VENUE)
    chat.send("It is fine")
    reports(chat, "Sent")
    assert chat.in_view(BUDGET) and saved_unread(team, chat) == 42
    chat.reload()
    chat.ready().click(".sidebar-mentions")
    chat.wait(f"{BADGED}.join() === a[0]", VENUE)
    counts_mentions(chat, 1)


@pytest.mark.long
def test_nothing_that_a_user_does_at_a_linked_last_message_skips_the_backlog(team, chat):
    _, last = backlog(team, 60, BUDGET)
    counts_mentions(chat.visit("ann", "10a"), 1)
    open_message(chat, last)
    counts_mentions(chat, 0)
    chat.send("Yes")
    chat.receives("Yes")
    assert chat.in_view("Yes")
    chat.act("Yes", "Edit")
    chat.send(", it is")
    chat.receives("Yes, it is (edited)")
    chat.run("document.querySelector('.highlighted .quick').click()")
    chat.find(".reactions [aria-pressed=true]")
    team.proxy.cut_streams()
    team.post("ann", "7b", "from another device")
    chat.receives("from another device")
    chat.tell("Input.dispatchKeyEvent", type="keyDown", key="Escape", autoRepeat=True)
    assert saved_unread(team, chat) == 61


@pytest.mark.long
def test_posting_after_a_jump_to_the_end_skips_the_backlog_unless_it_has_an_unseen_mention(team, chat):
    _, mention, _ = backlog(team, 45, VENUE, 45)

    def post_at_the_end(text):
        chat.enter("7b")
        chat.click(".jump")
        chat.wait("document.querySelector('.jump').hidden")
        chat.send(text)
        chat.receives(text)
    chat.look(1440, 500)
    counts_mentions(chat.visit("ann", "10a"), 1)
    post_at_the_end("I am back")
    assert saved_unread(team, chat) > 46
    open_message(chat, mention)
    counts_mentions(chat, 0)
    chat.enter("10a")
    post_at_the_end("I will find one")
    assert saved_unread(team, chat) == 0


@pytest.mark.long
@pytest.mark.parametrize("keep", [False, True])
def test_a_seen_mention_loses_its_badge_in_other_tabs(team, chat, keep):
    _, mention, *_ = backlog(team, 30, BUDGET, 40, VENUE)
    counts_mentions(chat.visit("ann", "10a", keep), 2)
    first, address = chat.ask("GET", "/window"), chat.ask("GET", "/url")
    chat.new_tab(address)
    open_message(chat.ready(), mention)
    counts_mentions(chat, 1)
    chat.switch(first)
    counts_mentions(chat, 1)
    assert chat.run("return JSON.stringify(localStorage).includes(arguments[0])", str(mention)) == keep
    if keep:
        chat.new_tab(address)
        counts_mentions(chat, 1)


@pytest.mark.long
def test_an_answer_that_is_out_of_sight_reports_its_delay_and_its_refusal(team, chat):
    _, mention, _ = backlog(team, 30, BUDGET, 160)
    open_message(chat.visit("ann", "10a"), mention)
    team.proxy.rule = lambda request: "502" if request.startswith("POST /v1/activities") else "pass"
    chat.send("The budget is fine, provided that the hall costs no more than last year")
    reports(chat, "Sending…")
    team.proxy.rule = lambda request: "pass"
    reports(chat, "Sent")
    chat.check_screen("receipt")
    team.proxy.body_max = 100
    chat.send("One more thing")
    reports(chat, "Not sent")
    chat.check_screen("receipt-refused")
    team.proxy.body_max = None
    chat.click(".receipt button")
    chat.wait("document.querySelector('.receipt:empty')")
    chat.press("Retry")
    chat.receives("One more thing")
    assert saved_unread(team, chat) == 100


@pytest.mark.long
@pytest.mark.parametrize("purges", [False, True])
def test_the_receipt_of_a_deleted_answer_disappears(team, chat, purges):
    backlog(team, 60)
    chat.visit("ann", "7b").find(".member")
    chat.send("A mistake")
    reports(chat, "Sent")
    [answer] = team.request("ann", "GET", "/v1/messages?to=7b&limit=1")["messages"]
    team.ask("DELETE", "/v1/messages?by=ann" if purges else f"/v1/activities/log.rooms/{answer['id']}")
    chat.wait("document.querySelector('.receipt:empty')")
