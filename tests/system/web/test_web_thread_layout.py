"""The layout of threads in narrow columns, in Chromium."""

import pytest
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

pytestmark = pytest.mark.long


def test_the_summary_of_a_thread_with_a_draft_fits_a_phone_in_spanish(team, chat):
    root = team.post("ann", "7b", "Which day?")["id"]
    chat.go(f"{team.address}#stream?{team.key('7b')}&thread={root}")
    chat.sign_in("ann")
    chat.type(".thread-panel textarea", "Perhaps")
    chat.click(".thread-close")
    chat.wait("!location.hash.includes('thread')")
    for login in "bob", "mara", "root":
        team.post(login, "7b", *["Monday"] * 4, thread=root)
    chat.prefer_language("es")
    chat.look(360, 740)
    chat.reload()
    chat.reads("Borrador")
    chat.find(".new-replies")
    assert chat.beyond() == []


def test_the_actions_of_a_reply_leave_its_author_clickable(team, chat):
    root = team.post("bob", "7b", "Which day?")["id"]
    reply = team.post("ann", "7b", "Monday", thread=root)["id"]
    chat.look(1024, 768)
    chat.go(f"{team.address}#stream?{team.key('7b')}&thread={root}")
    chat.sign_in("ann")
    row = f".thread-panel [data-key$='{reply}']"
    chat.click(f"{row} .message-text")
    chat.find(f"{row} .message-actions")
    assert chat.run("""const name = document.querySelector(arguments[0]), box = name.getBoundingClientRect();
        return name.contains(document.elementFromPoint(box.right - 2, box.top + box.height / 2))""", f"{row} .message-author")


def test_the_menu_of_a_message_has_words_and_stays_on_the_screen(team, chat):
    team.post("ann", "7b", *(f"line {number}." for number in range(40)))
    chat.visit("ann", "7b").receives("line 39.")
    for width, height in (360, 740), (1440, 900):
        for dark, where in (True, "at(-1)"), (False, "find((row) => row.getBoundingClientRect().top > 200)"):
            chat.look(width, height, dark)
            chat.run(f"[...document.querySelectorAll('.message')].{where}.focus()")
            chat.click(".message:focus-within [title='More actions']")
            chat.find(".menu:popover-open")
            items = chat.run("return [...document.querySelectorAll('.menu:popover-open button')].map((one) => one.textContent)")
            assert items == ["Quote", "Copy", "Copy link", "Mark as unread", "Save for later", "Pin", "Edit", "Delete"]
            assert chat.run("""const menu = document.querySelector('.menu:popover-open'), box = menu.getBoundingClientRect();
                return box.top >= 0 && box.left >= 0 && box.bottom <= innerHeight && box.right <= innerWidth
                    && menu.scrollHeight <= menu.clientHeight""")
            assert chat.barriers() == []
            chat.keys("Escape")
            chat.wait("!document.querySelector('.menu:popover-open') && document.activeElement.title === 'More actions'")


def test_a_thread_that_covers_its_room_says_that_the_page_is_reconnecting(team, chat):
    root = team.post("bob", "7b", "Which day?")["id"]
    chat.look(360)
    chat.go(f"{team.address}#stream?{team.key('7b')}&thread={root}")
    chat.sign_in("ann").find(".thread-panel .message")
    team.server.kill()
    chat.find(".thread-panel > .chat-notice")
    chat.look(1440)
    chat.wait("[...document.querySelectorAll('.chat-notice.warning')].filter((one) => one.checkVisibility()).length === 1")
