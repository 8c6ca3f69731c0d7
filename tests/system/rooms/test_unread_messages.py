"""GET /v1/messages?unread=, which starts each room or followed thread at the user's own read marker."""

import pytest
from herald_harness.followers import Forum
from herald_harness.http import control
from herald_harness.user_rooms import access_token


@pytest.fixture
def forum(start):
    return Forum(start(publish_limit=0))


def listed(forum, login, query, **credentials):
    page = forum.get(login, f"/v1/messages?after=0&limit=1000&{query}", **credentials)
    assert page["next"] is None
    return [message["id"] for message in page["messages"]]


def test_each_room_starts_at_its_own_marker_and_hidden_messages_stay_hidden(forum):
    forum.add_group("board", "bob")
    forum.add_group("left", "ann", "bob")
    forum.post("bob", "@ann before she joins", room="to=board")
    forum.post("bob", "@ann before she leaves", room="to=left")
    forum.put("ann", "board")
    forum.take_out("ann", "left")
    old, read = forum.post("bob", "@ann", room="to=board"), forum.post("bob", "@ann")
    plain, new, direct = forum.post("bob", "plain"), forum.post("bob", "@all"), forum.post("bob", "@ann", room="with=ann")
    forum.post("ann", "own")
    forum.post("bob", "@ann", new)
    forum.delete("bob", forum.post("bob", "@ann"))
    forum.expect(204, "ann", "PUT", "/v1/read?to=7b&replies=false", {"id": read})
    assert listed(forum, "ann", "unread=rooms") == [old, plain, new, direct]
    assert listed(forum, "ann", "unread=rooms&mentions=true") == [old, new, direct]
    assert listed(forum, "ann", "unread=rooms&mentions=true&to=7b") == [new]
    backend = control(forum.server, command="token_add", label="app", act_for_everyone=True)["token"]
    assert listed(forum, None, "unread=rooms&mentions=true", token=access_token(forum, "ann", backend)) == [old, new]
    forum.expect(404, "ann", "GET", "/v1/messages?unread=rooms&to=left")
    for query in "unread=true", "unread=", "unread=rooms&to=7b&replies=false", f"unread=threads&to=7b&thread={new}":
        forum.expect(400, "ann", "GET", f"/v1/messages?{query}")


def test_each_followed_thread_starts_at_its_own_marker(forum):
    assert listed(forum, "ann", "unread=threads") == []
    roots = [forum.post("ann", "root") for _ in range(3)]
    old, read, _ = (forum.post("bob", "@ann", root) for root in roots)
    plain, new = forum.post("bob", "plain", roots[1]), forum.post("bob", "@ann", roots[1])
    forum.post("bob", "not followed", forum.post("bob", "@cem"))
    forum.update("ann", roots[1], read=read)
    forum.update("ann", roots[2], following=False)
    assert listed(forum, "ann", "unread=threads") == [old, plain, new]
    assert listed(forum, "ann", "unread=threads&mentions=true") == [old, new]
    assert listed(forum, "dan", "unread=threads") == []


def test_a_room_adds_its_first_100_messages_however_the_client_pages(forum):
    many = [forum.post("bob", "@all") for _ in range(103)]
    other = forum.post("bob", "@ann", room="with=ann")
    assert listed(forum, "ann", "unread=rooms&mentions=true") == [*many[:100], other]
    found, position = [], ""
    while position is not None:
        page = forum.get("ann", f"/v1/messages?unread=rooms&mentions=true&limit=40{position}")
        found += [message["id"] for message in page["messages"]]
        position = page["next"] and f"&after={page['next']}"
    assert found == [*many[:100], other]
    for after in many[50], many[101]:
        page = forum.get("ann", f"/v1/messages?unread=rooms&limit=1000&after={after}")
        assert [message["id"] for message in page["messages"]] == [each for each in found if each > after]
