"""Opening and closing threads in Chromium never sends a message to another room than the one on the screen."""

import pytest
from herald_harness import eventually
from herald_harness.dice import new_dice
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

ROOMS = ["7b", "10a", "General"]
MAIN_FIELD = ".chat-main textarea"
# The name of the room whose message field the user can see, or null.
VISIBLE_ROOM = """const main = document.querySelector('.chat-main');
    const isVisible = !main.inert && !main.matches('.covered') && main.querySelector('textarea');
    return isVisible ? main.querySelector('h1').innerText : null"""


def click_in_sidebar(chat, selector):
    if chat.run("return Boolean(document.querySelector('.chat-menu').offsetParent)"):
        chat.click(".chat-menu")
    chat.click(selector)


def enter(chat, room):
    chat.run("location.hash = arguments[0]", f"stream?{chat.team.key(room)}")
    chat.wait("document.querySelector('.chat-main h1').innerText === a[0] && !document.querySelector('.thread-panel')", room)


def open_thread(chat, way, room, root, reply):
    if way == "room":
        enter(chat, room)
        chat.click(f"[data-key$='/{root}'] .replies")
    elif way == "threads":
        click_in_sidebar(chat, ".sidebar-threads")
        chat.click(f"[data-thread='{root}']")
    elif way == "sidebar":
        chat.team.post("bob", room, "@ann are you there?", thread=root)
        entry = f".sidebar a[href$='{chat.team.key(room)}&thread={root}']"
        chat.wait("document.querySelector(a[0])", entry)
        click_in_sidebar(chat, entry)
    elif way == "link":
        chat.run("location.hash = arguments[0]", f"stream?{chat.team.key(room)}&message={reply}")
    else:
        if way == "mentions":
            click_in_sidebar(chat, ".sidebar-mentions")
        else:
            chat.run("document.querySelector('.chat [type=search]').value = ''")  # A narrow window keeps the last search.
            chat.type(".chat [type=search]", "approve\n")
        chat.click(f".search-results a[href$='{reply}']")
    chat.wait("document.querySelector('.thread-panel .message') && location.hash.includes(`&thread=${a[0]}`)", root)


def close_thread(chat, way):
    if way == "button":
        chat.click(".thread-close")
    elif way == "Back":
        chat.run("history.back()")
    else:
        chat.keys(way)
    chat.wait("!document.querySelector('.thread-panel') && !location.hash.includes('thread=')")


def finish_message(chat, room, text):
    """Sends what the field has, together with more typing, and checks which room gets it."""
    assert chat.run(VISIBLE_ROOM) == room
    chat.click(MAIN_FIELD)
    chat.keys("End")
    chat.paste(" end")
    chat.keys("Enter")
    eventually(lambda: chat.team.history("ann", room)[-1] == ("ann", f"{text} end"), f"the message in {room}")


def start_threads(team):
    roots = {room: team.post("bob", room, "The offer letter")["id"] for room in ROOMS}
    return {room: (root, team.post("bob", room, "@ann please approve", thread=root)["id"]) for room, root in roots.items()}


def test_closing_the_thread_of_a_mention_keeps_its_room(team, chat):
    threads = start_threads(team)
    open_thread(chat.visit("ann", "General"), "mentions", "7b", *threads["7b"])
    chat.type(MAIN_FIELD, "About the salary")
    close_thread(chat, "button")
    finish_message(chat, "7b", "About the salary")


@pytest.mark.long
@pytest.mark.parametrize("seed", [1, 2])
def test_a_message_goes_to_the_room_in_which_its_typing_began(team, chat, seed):
    dice, threads = new_dice(seed), start_threads(team)
    chat.visit("ann", "General")
    for room in ROOMS:  # An entry of the sidebar leads to a thread only if its timeline is read.
        team.request("ann", "PUT", f"/v1/read?{team.query(room)}&replies=false", {"id": threads[room][0]})
    ways = "room", "threads", "sidebar", "link", "mentions", "search"
    cases = [(way, width) for way in ways for width in (360, 1024, 1440)]
    for number, (way, width) in enumerate(dice.sample(cases, len(cases))):
        first, room = dice.sample(ROOMS, 2)
        closing, text = dice.choice(["button", "Back", "Escape"]), f"text {number}"
        widens = width == 360 and (seed + number) % 2 == 0
        print(way, width, first, room, closing, widens)
        chat.look(width, 2000)
        enter(chat, first)
        open_thread(chat, way, room, *threads[room])
        if widens:
            chat.look(1440, 2000)
            chat.wait("!document.querySelector('.chat-main').inert")
        beside = chat.run(VISIBLE_ROOM)
        assert beside == (room if way != "threads" and (width > 360 or widens) else None)
        if beside:
            chat.type(MAIN_FIELD, text)
        close_thread(chat, closing)
        if way in ("mentions", "search"):
            chat.click(".chat-panel:has(.search-results a) [title^=Close]")
        if way == "threads":
            enter(chat, room)
        shown = eventually(lambda: chat.run(VISIBLE_ROOM), "a room is on the screen")
        if not beside:
            chat.type(MAIN_FIELD, text)
        finish_message(chat, beside or shown, text)
    assert not [line for line in chat.log() if "Uncaught" in line]
