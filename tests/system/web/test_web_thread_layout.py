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
