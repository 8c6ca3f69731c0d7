"""`#name` in a message as a link to a room, in Chromium."""

import pytest
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

LINKS = "[...document.querySelectorAll('.message-text a[href^=\"#\"]')].map((one) => one.textContent).join()"


def test_only_the_readers_own_rooms_become_links_and_none_is_looked_up(team, chat):
    team.create("bob", "lunch", "ann")
    team.create("bob", "secret", private=True)
    team.create("bob", "open")
    requests = []
    team.proxy.rule = lambda request: requests.append(request) or "pass"
    text = "See #lunch, #secret, #open, #10a, #general and #nothing."
    team.post("bob", "7b", text)
    chat.visit("ann", "7b").shows(text)
    chat.wait(f"{LINKS} === '#lunch,#10a,#general'")
    chat.click(".message-text a")
    chat.is_in("#lunch")
    assert not [request for request in requests if any(part in request for part in ("/v1/rooms?", "secret", "open", "nothing"))]


@pytest.mark.long
def test_a_link_covers_the_longest_whole_name_outside_of_code_and_addresses(team, chat):
    for name in "lunch", "lunch club", "<b>", "Café":
        team.create("bob", name, "ann")
    team.post("bob", "7b", "#lunch club, (#LUNCH) **#lunch** #lunch clubs #<b> #café.\n- #lunch",
              "#lunches #lunch-2 a#lunch ##lunch `#lunch` https://example.org/#lunch docs/#lunch\n```\n#lunch\n```")
    chat.visit("ann", "7b").wait(f"{LINKS} === '#lunch club,#LUNCH,#lunch,#lunch,#<b>,#café,#lunch'")
    chat.check_screen("room-links")
    chat.run("document.querySelector('.message').focus()")
    chat.reach(".message-text a")
    chat.keys("Enter")
    chat.is_in("#lunch club")


@pytest.mark.long
def test_links_follow_the_list_of_rooms(team, chat):
    team.create("bob", "lunch", private=True)
    team.post("bob", "7b", "#lunch or #dinner")
    chat.visit("ann", "7b").shows("#lunch or #dinner")
    team.request("bob", "PUT", team.member_path("lunch", "ann"))
    chat.wait(f"{LINKS} === '#lunch'")
    team.request("bob", "PATCH", team.path("lunch"), {"name": "dinner"})
    chat.wait(f"{LINKS} === '#dinner'")
    team.request("bob", "DELETE", team.member_path("lunch", "ann"))
    chat.wait(f"{LINKS} === ''")


@pytest.mark.long
def test_a_user_room_cannot_take_the_link_of_a_group(team, chat):
    group = team.groups["10a"]
    team.create("bob", "10a", "ann")
    team.post("bob", "7b", "#10a")
    chat.visit("ann", "7b").find(f".message-text a[href$='{group}']")


@pytest.mark.long
def test_the_message_field_suggests_rooms(team, chat):
    for name in "web-design", "design", "lunch":
        team.create("bob", name, "ann")
    team.create("bob", "desk", private=True)
    chat.visit("ann", "7b").write("See #des")
    chat.wait("document.querySelector('.composer .suggestions').innerText.split(/\\s+/).join() === '#design,#web-design'")
    chat.check_screen("room-suggestions")
    chat.keys("Enter", "and #gen", "Tab", "for `#lu")
    chat.wait("document.querySelector('.composer .suggestions').hidden")
    chat.keys("` or issue #1", "Enter")
    chat.shows("See #design and #General for #lu or issue #1")
    chat.wait(f"{LINKS} === '#design,#General'")
