"""The message field's buttons for emoji and for the formatting hints, in Chromium."""

import pytest
from herald_harness.chat_page import FIELD
from herald_harness.user_room_page import SCREENS, chat, driver, team

__all__ = ["chat", "driver", "team"]
pytestmark = pytest.mark.long

EMOJI = "[title='Insert emoji']"
HELP = ".composer-help"


def has_loaded(chat, module):
    return chat.run("return performance.getEntriesByType('resource').some(({ name }) => name.includes(arguments[0]))", module)


def test_the_picker_loads_on_demand_and_inserts_an_emoji_at_the_caret(team, chat):
    chat.visit("ann", "7b").write("Well done")
    chat.run("document.activeElement.setSelectionRange(4, 5)")
    assert not has_loaded(chat, "chat_picker") and not has_loaded(chat, "chat_emoji")
    chat.check_screen("composer-buttons")
    chat.reach(EMOJI)
    chat.keys("Enter")
    chat.find(".emoji-picker input:focus")
    assert not chat.run("return document.querySelector('.emoji-grid [aria-pressed]')")
    chat.check_screen("composer-emoji")
    chat.keys("tada", "Enter")
    chat.find(f"{FIELD}:focus")
    chat.keys("!")
    assert chat.draft() == "Well🎉!done"

    chat.click(EMOJI)
    chat.wait("document.querySelector('.emoji-picker').getBoundingClientRect().bottom"
              " <= document.querySelector('.composer .main').getBoundingClientRect().top")
    chat.keys("Escape", " ")
    chat.find(f"{FIELD}:focus")
    chat.send()
    chat.shows("Well🎉! done")


def test_an_emoji_goes_to_the_draft_of_the_field_whose_button_was_pressed(team, chat):
    team.post("bob", "7b", "Lunch?")
    chat.visit("ann", "7b").act("Lunch?", "Reply in thread")
    chat.click(f".thread-panel {EMOJI}")
    chat.type(".emoji-picker input", "pizza\n")
    chat.find(f".thread-panel {FIELD}:focus")
    chat.reload()
    chat.wait("[...document.querySelectorAll(a[0])].map((one) => one.value).join() === ',🍕'", FIELD)


def test_the_formatting_help_opens_and_keeps_the_draft(team, chat):
    chat.visit("ann", "7b").write("Hello")
    chat.find(HELP)
    chat.look(*SCREENS[0])
    assert not has_loaded(chat, "chat_format_help")
    chat.click(HELP)
    chat.reads("**bold**")
    chat.dialog_focuses("Close")
    for result in "strong", ".code-block small", "a .host", "h2", "input:checked", "table":
        chat.find(f".format-help dd {result}")
    chat.check_screen("format-help")
    chat.press("Close")
    chat.find(f"{FIELD}:focus")
    chat.reach(HELP)
    chat.keys("Enter")
    chat.find(".format-help")
    chat.keys("Escape")
    chat.find(f"{FIELD}:focus")
    assert chat.draft() == "Hello"
