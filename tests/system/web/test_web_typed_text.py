"""Text that a user types or pastes keeps its meaning, and reaches the intended users, in Chromium."""

import pytest
from herald_harness.chat_files import chat, team, window

__all__ = ["chat", "team", "window"]


@pytest.mark.long
def test_the_markers_of_lists_and_quotes_are_shown_copied_and_quoted(team, chat):
    lines = ["+ 5", "- 350 EUR", "25. November", "30) Dezember, with enough words for a second line on a phone", "  * 1970",
             "> 5 kg", "< 9 kg"]
    team.post("bob", "7b", "\n".join(lines))
    chat.visit("ann", "7b").act("350", "Reply")
    chat.send("Thanks")
    chat.receives("Thanks")
    chat.wait("document.querySelector('.message-quote').textContent.endsWith(a[0])", " ".join(" ".join(lines).split()))
    chat.check_screen("markers")
    selected = chat.run("getSelection().selectAllChildren(document.querySelector('.message-text')); return `${getSelection()}`")
    assert [line for line in selected.splitlines() if line] == lines
