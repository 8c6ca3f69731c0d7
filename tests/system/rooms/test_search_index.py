"""A server builds the search index in the background, and searches are complete with and without it."""

import contextlib
import sqlite3
from urllib.parse import quote

import pytest
from herald_harness import Http, admin, new_name, new_secret
from herald_harness.command import herald_run, url
from herald_harness.rooms import School

pytestmark = pytest.mark.open
BUILDING = "building the search index; searches are complete but slower until it is ready"


def run_sql(server, script):
    with contextlib.closing(sqlite3.connect(server.directory / "state.db")) as database:
        database.executescript(script)


def post(server, user, content):
    with contextlib.closing(Http(server)) as http:
        return http.request("POST", "/v1/activities?to=@general", {"content": content}, user=user).json["id"]


def search(server, user, words, direction="before", start=2**53, more=""):
    ids = []
    with contextlib.closing(Http(server)) as http:
        while start is not None:
            page = http.request("GET", f"/v1/messages?q={quote(words)}&limit=1&{direction}={start}{more}", user=user).json
            ids += [message["id"] for message in page["messages"]]
            start = page["next"]
    return ids


def is_indexing(server):
    with contextlib.closing(Http(server)) as http:
        return b"\nherald_history_indexing 1\n" in http.get("/metrics").body


def test_searches_are_complete_during_and_after_the_build(start, home, tmp_path):
    server = start(log_level="info")
    user = new_name("ann"), new_secret()
    with contextlib.closing(Http(server)) as http:
        assert http.request("POST", "/v1/identities", {"login": user[0], "password": user[1]}, token=admin(server)).status == 201
    post(server, user, "nothing of interest")
    newest = post(server, user, "Fjord 熊猫 ox")
    server.stop()
    # Adds 13,000 older messages, of which two match. The trigger makes the build fail after its first step.
    run_sql(server, """
        WITH RECURSIVE ids (copy) AS (SELECT 1 UNION ALL SELECT copy + 1 FROM ids WHERE copy < 13000)
        INSERT INTO messages (id, room, author, kind, imported, clock, at_ms, elapsed_ms, edited_ms, number, body)
        SELECT copy, room, author, kind, imported, clock, at_ms, 0, edited_ms, number, body FROM ids, messages
        WHERE id = iif(copy IN (7, 12000), (SELECT max(id) FROM messages), (SELECT min(id) FROM messages));
        UPDATE history SET row_count = row_count + 13000;
        CREATE TRIGGER stall BEFORE UPDATE ON signatures_until WHEN old.id > 0 BEGIN SELECT raise(ABORT, 'stall'); END""")

    server = start(data=server.directory, log_level="info")
    server.wait_log(msg=BUILDING)
    server.wait_log(msg="the search index is paused")
    assert is_indexing(server)
    assert "the index is being built" in herald_run(home, "status", "--data", server.directory).stdout
    assert search(server, user, "fjord") == [newest, 12000, 7]
    latest = post(server, user, "another fjord")
    server.kill()
    run_sql(server, "DROP TRIGGER stall")

    server = start(data=server.directory, log_level="info")
    server.wait_log(msg="the search index is ready")
    assert not is_indexing(server)
    assert "indexing" not in herald_run(home, "status", "--json", "--data", server.directory).stdout
    assert search(server, user, "fjord") == [latest, newest, 12000, 7]
    assert search(server, user, "熊猫", "after", 0) == [7, 12000, newest]
    assert search(server, user, "jor", "after", 7, f"&before={newest}&to=@general") == [12000]
    assert search(server, user, "ox", start=100) == [7]
    password = tmp_path / "password"
    password.touch(mode=0o600)
    password.write_text(user[1])
    printed = herald_run(home, "history", "-u", user[0], "--password-file", password, "--to", "@general", "--search", "猫",
                         HERALD_SERVERS=url(server))
    assert printed.returncode == 0 and printed.stdout.count("Fjord 熊猫 ox") == 3, printed


def test_the_index_finds_every_kind_of_mention(start):
    school = School(start(), {}, "ann", "Zoë", "x")
    texts = ["@ZOË", "＠Zoë", "@all", "@channel", "@here", "@Everyone", "@x", "nothing of interest"]
    ids = [post(school.server, school["ann"].user, text) for text in texts]
    school.server.stop()
    run_sql(school.server, """
        WITH RECURSIVE ids (copy) AS (SELECT 1 UNION ALL SELECT copy + 1 FROM ids WHERE copy < 9000)
        INSERT INTO messages (id, room, author, kind, imported, clock, at_ms, elapsed_ms, edited_ms, number, body)
        SELECT copy, room, author, kind, imported, clock, at_ms, 0, edited_ms, number, body FROM ids, messages
        WHERE id = (SELECT max(id) FROM messages);
        UPDATE history SET row_count = row_count + 9000""")
    server = start(data=school.server.directory, log_level="info")
    server.wait_log(msg="the search index is ready")
    assert search(server, school["Zoë"].user, "@", "after", 0, "&mentions=true") == ids[:-2]
    assert search(server, school["x"].user, "@", "after", 9000, "&mentions=true") == ids[2:-1]
