"""GET /v1/messages?files=true, which lists the messages that have a file."""

import pytest
from herald_harness.chat_page import Team
from herald_harness.dice import new_dice
from herald_harness.files import Files
from herald_harness.http import control
from herald_harness.user_rooms import access_token


@pytest.fixture
def team(start):
    return Team(start())


def share(team, login, room, text="", query="", count=1):
    user = Files(team.server, team[login])
    files = [user.upload(b"contents") for _ in range(count)]
    return user.attach(team.query(room) + query, *files, activity={"object": {"type": "Note", "content": text}})


def listed(team, login, query="", **credentials):
    answer = Files(team.server, team[login], **credentials).request("GET", f"/v1/messages?files=true{query}")
    assert answer.status == 200 and answer.json["next"] is None, answer
    return [message["id"] for message in answer.json["messages"]]


def test_the_filter_shows_no_message_that_the_caller_cannot_read(team):
    team.add_group("board", "bob")
    early = share(team, "bob", "board")
    team.put("ann", "board")
    team.take_out("ann", "10a")
    late, left, direct, shared = (share(team, "bob", room) for room in ("board", "10a", "mara", "7b"))
    assert listed(team, "bob") == [shared, direct, left, late, early]
    assert listed(team, "ann") == [shared, late]
    assert listed(team, "ann", "&after=0") == [late, shared]
    assert listed(team, "ann", "&with=mara") == []
    assert listed(team, "root") == [shared]
    assert Files(team.server, team["ann"]).request("GET", "/v1/messages?files=true&to=10a").status == 404
    backend = control(team.server, command="token_add", label="app", act_for_everyone=True)["token"]
    assert listed(team, "bob", token=access_token(team, "bob", backend)) == [shared, left, late, early]


def test_a_message_is_listed_once_and_only_while_it_has_a_file(team):
    bob = Files(team.server, team["bob"])
    deleted, emptied, kept = (share(team, "bob", "7b", count=count) for count in (1, 1, 3))
    team.post("bob", "7b", "a reply keeps the placeholder of its root", thread=deleted)
    assert listed(team, "ann") == [kept, emptied, deleted]
    team.request("bob", "DELETE", f"/v1/activities/log.rooms/{deleted}")
    for message in emptied, kept:
        assert bob.delete(next(file["id"] for file in bob.page()["files"] if file["message"] == message)).status == 204
    assert listed(team, "ann") == listed(team, "ann", "&to=7b&replies=false") == [kept]


def test_the_filter_combines_with_the_others(team):
    root = share(team, "bob", "7b", "budget for @ann")
    team.request("bob", "PUT", "/v1/activities/log.rooms/{id}/pin".format(**team.post("bob", "7b", "budget for @ann")))
    team.post("bob", "7b", "budget", thread=root)
    reply = share(team, "mara", "7b", "photo", f"&thread={root}")
    other = share(team, "mara", "10a", "budget")
    team.request("bob", "PUT", f"/v1/activities/log.rooms/{root}/pin")
    for query, expected in {
        "to=7b": [reply, root], "q=budget": [other, root], "q=bu": [other, root], "by=mara": [other, reply], "by=bob": [root],
        "mentions=true": [root], "pinned=true": [root], f"to=7b&thread={root}": [reply, root], "to=7b&replies=false": [root],
        f"to=7b&fold={other}": [root], f"before={other}": [reply, root], f"after={root}&before={other}": [reply],
    }.items():
        assert listed(team, "ann", f"&{query}") == expected, query


def test_pins_saved_messages_and_threads_are_filtered_by_author_and_files_in_both_directions(team):
    root = share(team, "bob", "7b")
    texts = [team.post(login, "7b", "no file", thread=root)["id"] for login in ("bob", "mara")]
    files = [share(team, login, "7b", query=f"&thread={root}") for login in ("mara", "bob")]
    share(team, "bob", "7b")
    for message in root, *texts, *files:
        team.request("bob", "PUT", f"/v1/activities/log.rooms/{message}/pin")
        team.request("ann", "PUT", f"/v1/activities/log.rooms/{message}/saved")
    filters = {"by=bob": [root, texts[0], files[1]], "files=true": [root, *files], "by=mara&files=true": [files[0]]}
    for source in "pinned=true", "saved=true", f"to=7b&thread={root}":
        for query, expected in filters.items():
            for start, step in ("after=0", 1), (f"before={2**53}", -1):
                page = team.request("ann", "GET", f"/v1/messages?{source}&{query}&{start}")
                assert [message["id"] for message in page["messages"]] == expected[::step], (source, query, start)


@pytest.mark.long
def test_pages_in_both_directions_find_every_file_among_other_messages(team):
    dice, expected = new_dice(), []
    for room in dice.choices(["7b", "10a", "General", "mara"], k=30):
        if dice.random() < 0.5:
            team.post("bob", room, "no file")
        elif room == "mara":
            share(team, "bob", room)
        else:
            expected.append(share(team, "bob", room))
    for direction, position in ("after", 0), ("before", 2**53):
        found = []
        while position is not None:
            page = team.request("ann", "GET", f"/v1/messages?files=true&limit=3&{direction}={position}")
            found, position = found + [message["id"] for message in page["messages"]], page["next"]
        assert found == sorted(expected, reverse=direction == "before")


def test_false_lists_every_message_and_other_values_are_refused(team):
    team.post("bob", "7b", "no file")
    assert len(team.request("ann", "GET", "/v1/messages?files=false")["messages"]) == 1
    for value in "", "1", "yes", "TRUE", "true&files=false":
        answer = Files(team.server, team["ann"]).request("GET", f"/v1/messages?files={value}")
        assert (answer.status, answer.json["field"]) == (400, "files"), value
