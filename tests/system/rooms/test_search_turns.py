"""Searches run in slices and take turns, so a user's long searches do not hold up other users."""

import http.client
import json
import select
import socket
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import pytest
from herald_harness import eventually
from herald_harness.clock import patience
from herald_harness.followers import Forum
from herald_harness.freezer import threads
from herald_harness.http import basic
from herald_harness.search_clock import SearchClock
from herald_harness.server import is_sanitized

SEARCHES_SHARE, PAGES_SHARE = 256, 1024


@pytest.fixture(scope="module")
def clock(tmp_path_factory):
    return SearchClock(tmp_path_factory.mktemp("clock"))


@pytest.fixture
def forum(start, clock):
    return Forum(start(env=clock.env))


def ids_of(page):
    return [message["id"] for message in page["messages"]]


def answered(sockets):
    poll = select.poll()
    for each in sockets:
        poll.register(each, select.POLLIN)
    ready = dict(poll.poll(0))
    return [each for each in sockets if each.fileno() in ready]


def send(start, forum, query, count, login="ann"):
    """Sends a request on each of `count` new sockets, and returns them."""
    head = f"GET /v1/messages?{query} HTTP/1.1\r\nHost: localhost\r\nAuthorization: {basic(forum[login].user)}\r\n\r\n".encode()
    address = forum.server.host, forum.server.http_port
    sockets = [start.keep(socket.create_connection(address, patience())) for _ in range(count)]
    for each in sockets:
        each.sendall(head)
    return sockets


def page_from(connection):
    with http.client.HTTPResponse(connection) as response:
        response.begin()
        assert response.status == 200
        return json.load(response)


def fill_queue(start, forum, query, share):
    """Sends two requests more than ann's share of the queue, and returns the sockets of those that wait."""
    sockets = send(start, forum, query, share + 2)
    eventually(lambda: len(answered(sockets)) == 2, "two requests are refused")
    for each in answered(sockets):
        response = each.recv(4096)
        assert response[9:12] == b"503" and b"too many history requests" in response
        sockets.remove(each)
    return sockets


@pytest.mark.parametrize("slow, short, share", [
    ("q=of", "mentions=true&unread=rooms", SEARCHES_SHARE),
    pytest.param("to=7b", "limit=1", PAGES_SHARE, marks=pytest.mark.long)])
def test_a_user_who_fills_the_queue_gets_503_and_does_not_hold_up_others(start, forum, clock, slow, short, share):
    for _ in range(4):
        forum.post("ann", "nothing")
    mention = forum.post("ann", "@bob", room="with=bob")
    forum.room("bob")  # The server now knows the password.
    with clock.slow():
        sockets = fill_queue(start, forum, slow, share)
        assert ids_of(forum.get("bob", f"/v1/messages?with=ann&{short}")) == [mention]
        assert answered(sockets) == []
    assert {each.recv(4096)[9:12] for each in sockets} == {b"200"}


@pytest.mark.parametrize("activity, count", [({"content": "hay" * 200_000}, 40), ({"content": "hay", "x": [0] * 250_000}, 4)],
                         ids=["text", "parse tree"])
def test_paused_searches_keep_little_memory(start, forum, clock, activity, count):
    for _ in range(2):
        forum.expect(202, "ann", "POST", "/v1/activities?to=7b", activity)
    for login in "ann", "bob":
        forum.get(login, "/v1/messages?q=of")
    before = forum.server.peak_rss()
    with clock.hold():
        sockets = [each for login in ("ann", "bob") for each in send(start, forum, "q=of", count, login)]
        clock.await_held()
        forum.get("ann", "/v1/about")
    assert all(page_from(each)["messages"] == [] for each in sockets)
    assert is_sanitized() or forum.server.peak_rss() - before < 16 << 20  # A sanitizer keeps freed memory.


@pytest.mark.long
def test_a_repeated_search_finds_its_pages_in_the_cache(start):
    def bytes_read():
        [task] = [task for task, name in threads(forum.server).items() if name == "search"]
        return int(Path(f"/proc/{forum.server.process.pid}/task/{task}/io").read_text().split()[1])

    def reads_little():
        before, position = bytes_read(), 1 << 52
        while position:
            position = forum.get("ann", f"/v1/messages?q=of&before={position}")["next"]
        return bytes_read() - before < 1 << 20

    forum = Forum(start(publish_limit=0))
    for _ in range(700):
        forum.post("ann", "hay" * 1000)  # Each message fills a page of the database.
    assert not reads_little()
    eventually(reads_little, "no write has emptied the cache", 5)


def test_a_search_ends_with_a_short_page_once_its_client_has_hung_up(start, forum, clock):
    posted = [forum.post("ann", "hay") for _ in range(5)]
    assert forum.get("ann", "/v1/messages?q=of")["next"] is None
    with clock.hold():
        [client] = send(start, forum, "q=of", 1)
        clock.await_held()
        client.shutdown(socket.SHUT_WR)
    assert page_from(client)["next"] == posted[-1]


def test_late_pages_of_unread_messages_get_past_the_messages_that_they_count_again(forum):
    posted = [forum.post("ann", "@all") for _ in range(103)]
    found, pages, after = [], 0, 0
    while after is not None:
        page = forum.get("bob", f"/v1/messages?unread=rooms&limit=1000&after={after}")
        found, pages, after = found + ids_of(page), pages + 1, page["next"]
    assert found == posted[:100] and 1 < pages < 8


def test_a_late_page_ends_at_a_readable_message_and_can_be_continued(forum):
    wanted = forum.post("ann", "needle")
    readable = []
    for _ in range(40):
        readable.append(forum.post("ann", "hay"))
        forum.post("ann", "needle", room="with=cem")
    first = forum.get("bob", "/v1/messages?by=ann&q=needle")
    assert first["messages"] == [] and first["next"] in readable
    rest = forum.get("bob", f"/v1/messages?by=ann&q=needle&before={first['next']}")
    assert (ids_of(rest), rest["next"]) == ([wanted], None)


@pytest.mark.parametrize("rejoins", [False, True])
def test_a_paused_search_returns_nothing_more_from_a_room_that_the_user_has_left(forum, clock, rejoins):
    direct = forum.post("ann", "needle", room="with=bob")
    edited = forum.post("ann", "hay")
    for _ in range(5):
        forum.post("ann", "hay")
    with ThreadPoolExecutor() as threads:
        with clock.hold():
            page = threads.submit(forum.get, "bob", "/v1/messages?q=needle")
            clock.await_held()
            forum.take_out("bob", "7b")
            forum.expect(204, "ann", "PUT", f"/v1/activities/log.rooms/{edited}", {"content": "a secret needle"})
            if rejoins:
                forum.put("bob", "7b")
        assert ids_of(page.result()) == [direct]


def test_a_paused_page_of_a_room_that_the_user_has_left_gets_404_instead_of_ending_early(forum, clock):
    for _ in range(5):
        forum.post("ann", "hay")
    with ThreadPoolExecutor() as threads:
        with clock.hold():
            page = threads.submit(forum.expect, 404, "bob", "GET", "/v1/messages?to=7b")
            clock.await_held()
            forum.take_out("bob", "7b")
        assert "messages" not in page.result().json


@pytest.mark.long
def test_paused_searches_get_503_and_do_not_delay_a_shutdown(start, forum, clock):
    for _ in range(20):
        forum.post("ann", "hay")
    with clock.slow():
        sockets = fill_queue(start, forum, "q=of", SEARCHES_SHARE)
        forum.server.process.terminate()
        eventually(lambda: answered(sockets), "a search has ended")
    assert forum.server.wait_exit() == 0
    assert {each.recv(4096)[9:12] for each in sockets} == {b"503"}
