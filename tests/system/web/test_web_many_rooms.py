"""A user who returns to many unread rooms, in Chromium."""

import pytest
from herald_harness import eventually, new_secret
from herald_harness.rooms import Person
from herald_harness.user_room_page import chat, driver, team

__all__ = ["chat", "driver", "team"]

MENTIONS = "document.querySelector('.sidebar-mentions .badge:not([hidden])')?.textContent"


def add_rooms(team, numbers):
    """Gives ann unread rooms, threads and direct conversations. Returns the number of her new mentions in rooms."""
    for number in numbers:
        room = f"room{number}"
        team.add_group(room, "ann", "bob")
        root = team.post("bob", room, "@ann" if number % 5 == 0 else "Hello")["id"]
        if number % 5 == 0:
            team.post("bob", room, "first", "second, @ann", thread=root)
            login, password = f"user{number}", new_secret()
            uuid = team.ask("POST", "/v1/identities", {"login": login, "password": password})["uuid"]
            team.people[login] = Person(login, password, uuid)
            team.post(login, "ann", "Hello")
    return 2 * len(numbers[::5])


def count_requests(team, chat, action, mentions):
    """Counts the requests to the API from an action until the page has found the mentions and shows a further message."""
    team.proxy.log.clear()
    action()
    eventually(lambda: any("unread=threads" in request for request, _ in team.proxy.log), "the page searches its threads")
    chat.wait(f"{MENTIONS} === a[0]", f"{mentions} unread")
    team.post("bob", "7b", text := f"{action.__name__} {mentions}")
    chat.receives(text)
    return [request for request, fault in team.proxy.log if " /v1/" in request and fault == "pass"]


@pytest.mark.long
def test_the_requests_of_a_page_load_a_gap_and_a_reconnect_do_not_grow_with_the_rooms(team, chat):
    def reload():
        chat.go("about:blank")
        chat.go(f"{team.address}#stream?{team.key('7b')}")

    def cause_gap():
        chat.run("document.dispatchEvent(new Event('freeze'))")
        team.proxy.cut_streams()
        team.post("bob", "10a", *map(str, range(60)))
        chat.run("document.dispatchEvent(new Event('resume'))")

    def reconnect():
        team.proxy.rule = lambda request: "502"
        team.proxy.cut_streams()
        chat.reads("Reconnecting…")
        for room in [name for name in team.groups if name.endswith(("m0", "5"))]:
            team.post("bob", room, "More")
        team.proxy.log.clear()
        team.proxy.rule = lambda request: "pass"

    chat.visit("ann", "7b")
    mentions, counts = 0, []
    for numbers in range(5), range(5, 150):
        chat.go("about:blank")
        mentions += add_rooms(team, numbers)
        counts.append([count_requests(team, chat, action, mentions) for action in (reload, cause_gap, reconnect)])
    for few, many in zip(*counts):
        # A gap starts a second round of the same requests, and timing decides how much of that round is counted.
        assert len(set(many)) <= len(set(few)) + 3 and max(map(many.count, many)) <= 3, many
