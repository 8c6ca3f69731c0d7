"""Whatever lowers a limit says how many messages and files it deletes, and needs a confirmation."""

import json

import pytest
from herald_harness import eventually
from herald_harness.backlog import add_backlog, count_rows
from herald_harness.command import Command, herald_run
from herald_harness.files import Files
from herald_harness.room_requests import path_of, publish, request, texts
from herald_harness.rooms import School
from herald_harness.site_files import Site
from herald_harness.unreliable_proxy import UnreliableProxy

AGE, SIZE, FILE_AGE = "herald.history.age", "herald.history.size", "herald.files.age"


@pytest.fixture
def school(start):
    """Messages from 40 days ago: 3 in team, of which one has a file, and 1 in board. Each room also has a new one."""
    made = School(start(), {"team": ["ann", "bob"], "board": ["ann"], "empty": []})
    server, ann = made.server, made["ann"]
    publish(server, ann, "old")
    files = Files(server, ann)
    files.attach("to=team", files.upload(b"minutes"), activity={"text": "minutes"})
    publish(server, ann, "old plan", "to=board")
    assert request(server, ann, "DELETE", path_of(publish(server, ann, "deleted")["name"]))[0] == 204
    server.stop()
    add_backlog(server, 1, days=40)
    server = made.server = start.restart(server)
    for room in "team", "board":
        publish(server, ann, f"new in {room}", f"to={room}")
    return made


def loss(school, query):
    preview = school.ask("GET", f"/v1/retention?{query}")
    return (preview["messages"], preview["files"]) if preview["lowers"] else None


def test_the_server_compares_with_the_present_limit_and_counts_what_it_then_deletes(school):
    server, ann = school.server, school["ann"]
    assert [loss(school, f"setting={AGE}&value={age}") for age in ("30d", "50d", "none")] == [(4, 1), (0, 0), None]
    assert [loss(school, f"to={room}") for room in ("team&value=30d", "team&value=0", "team", "empty&value=0")] == [
        (3, 1), (4, 1), None, (0, 0)]
    school.change_group("board", max_age="90d")
    assert loss(school, f"setting={AGE}&value=30d") == (3, 1)
    school.set(AGE, "30d")
    assert texts(server, ann) == ["new in team"]
    assert [loss(school, query) for query in ("value=30d", "to=board", "to=team&value=20d")] == [None, (1, 0), (0, 0)]

    admin = Files(server, ann, token=school.token)
    for query, status in ("value=30", 400), ("setting=herald.name", 400), (f"setting={AGE}&to=team", 400), ("to=absent", 404):
        assert admin.request("GET", f"/v1/retention?{query}").status == status, query
    assert request(server, ann, "GET", "/v1/retention")[0] == 403


def test_the_count_for_a_size_limit_equals_the_eviction(start):
    school = School(start(), {"team": ["ann", "bob", "cat"]})
    for login in "ann", "bob", "cat":
        publish(school.server, school[login], login * 30)
    for number in range(12):
        request(school.server, school["bob"], "POST", "/v1/activities?to=team", {"text": "x" * 1000 * number})
    school.server.stop()
    add_backlog(school.server, 400, days=0)
    server = school.server = start.restart(school.server)
    assert loss(school, f"setting={SIZE}&value=1MiB") == (0, 0)
    messages, _ = loss(school, f"setting={SIZE}&value=64KiB")
    school.set(SIZE, "64KiB")
    eventually(lambda: school.ask("GET", "/v1/status")["history"]["bytes"] <= 65536, "the history fits")
    assert count_rows(server) == 415 - messages and loss(school, f"setting={SIZE}") is None


def test_no_command_or_file_deletes_messages_without_a_terminal_or_yes(school, tmp_path):
    site, server, ann = Site(school.server, tmp_path), school.server, school["ann"]
    for line, words in [(f"settings set {AGE} 30d",
                         f"lowers {AGE} from unlimited to 30 days, which permanently deletes 4 messages and 1 file"),
                        (f"settings set {FILE_AGE} 1s", "deletes 0 messages and 1 file"),
                        ("group options board --max-age 30d", "deletes 1 message and 0 files"),
                        ("group delete team", "deletes 4 messages and 1 file"),
                        ("message purge --by ann", "all messages by ann"), ("file purge ann", "all files of ann")]:
        done = site.run(*line.split())
        assert done.returncode == 1 and words in done.stderr and "nothing was changed; add --yes" in done.stderr, done
    assert "deletes 4 messages and 1 file; if you mean it" in site.attempt({"settings": {AGE: "30d"}}, "--dry-run").stderr
    assert "deletes 3 messages and 1 file; if you mean it" in site.refusal({"groups": {"team": {"max-age": "30d"}}})
    lines = [{"setting": AGE, "value": "30 days"}, {"group_settings": "team", "max_age": "30d"},
             {"setting": SIZE, "value": "1GiB"}]
    (tmp_path / "limits.jsonl").write_text("".join(json.dumps(line) + "\n" for line in lines))
    for options in ["--dry-run"], []:
        done = site.run("import", tmp_path / "limits.jsonl", *options)
        assert done.returncode == 1 and "line 1: this limit would delete 4 messages and 1 file" in done.stderr, done
        assert "line 2: this limit would delete 3 messages and 1 file" in done.stderr and "line 3" not in done.stderr
    assert site.by_hand("settings", "get", SIZE) == "1GiB"
    assert len(texts(server, ann)) == 4 and len(Files(server, ann).ids()) == 1

    site.by_hand("group", "delete", "empty")
    site.by_hand("settings", "set", AGE, "50d")
    assert "deletes 3 messages and 1 file" in site.run("group", "options", "team", "--max-age", "30d", "--yes").stderr
    assert texts(server, ann) == ["new in team"]


def test_no_limit_is_set_after_a_proxy_has_refused_its_count(school, start, tmp_path):
    proxy = start.keep(UnreliableProxy(school.server.http_port))
    (tmp_path / "limit.jsonl").write_text(json.dumps({"group_settings": "team", "max_age": "30d"}) + "\n")
    for status in "403", "404", "429":
        proxy.rule = lambda line, status=status: status if line.startswith("GET /v1/retention") else "pass"
        for words in ("settings", "set", AGE, "30d"), ("import", tmp_path / "limit.jsonl"):
            done = herald_run(tmp_path, *words, "--server", proxy.address, HERALD_TOKEN=school.token)
            assert done.returncode == 1 and "the server has not counted" in done.stderr, done
    assert len(texts(school.server, school["ann"])) == 4


@pytest.mark.long
def test_the_mirror_uploads_only_a_limit_that_deletes_nothing(school, start, tmp_path):
    school.set(AGE, "90d")
    proxy = start.keep(UnreliableProxy(school.server.http_port))
    proxy.fail_once("GET /v1/retention", "429")
    mirror = start.keep(Command(tmp_path, "mirror", tmp_path / "mirror", "--both-ways", "--server", proxy.address,
                                HERALD_TOKEN=school.token))
    mirror.wait_err("1 settings")
    (tmp_path / "mirror/settings" / AGE).write_text("30d\n")
    mirror.wait_err("was not uploaded: this limit would delete 4 messages and 1 file")
    (tmp_path / "mirror/settings" / AGE).write_text("50d\n")
    mirror.wait_err(f"{AGE}: uploaded")
    assert len(texts(school.server, school["ann"])) == 4


def test_a_site_file_sets_only_a_size_limit_that_deletes_nothing(start, tmp_path):
    school = School(start(), {"team": ["ann"]})
    site = Site(school.server, tmp_path)
    for _ in range(3):
        request(school.server, school["ann"], "POST", "/v1/activities?to=team", {"text": "x" * 30_000})
    assert site.apply({"settings": {SIZE: "1MiB"}})
    assert "deletes 1 message and 0 files; if you mean it" in site.refusal({"settings": {SIZE: "64KiB"}})
