"""The public stream keeps its ring buffer through restarts and accidents, and reports every gap."""

import os
import shutil
from datetime import datetime, timedelta, timezone
from urllib.parse import quote

import pytest
from herald_harness import Http, Server, admin
from herald_harness.cursors import Listener, stays
from herald_harness.places import Volume
from herald_harness.sse import Reader

SMALL = {"max_message": "4KiB", "reel_segments": 8, "reel_segment_size": "8KiB"}
END = -1


def replay(server, query, final=False):
    """Returns the events that a subscription replays, each as (kind, data, cursor).

    A message marks the end of the replay. Unless this is the final replay, that message is deleted afterwards."""
    reader, events = Reader(server, "?" + query).begun(), []
    with Http(server) as http:
        publish(server, [END])
        while (event := reader.event())[0] != "heard" or event[1]["activity"]["n"] != END:
            events.append((*event, reader.place))
        if not final:
            delete(http, server, event[1]["name"])
    reader.close()
    return events


def delete(http, server, name):
    assert http.request("DELETE", "/v1/activities/%s/%d" % tuple(name), token=token_of(server)).status == 204


def token_of(server):
    if not hasattr(server, "admin_token"):
        server.admin_token = admin(server)
    return server.admin_token


def numbers(events):
    """Returns `n` of each message, and "missed" for each gap."""
    return [data["activity"]["n"] if kind == "heard" else kind for kind, data, _ in events if kind != "gone"]


def publish(server, values, size=0):
    """Returns the last message, as a subscriber has received it."""
    client = stays(server)
    for number in values:
        client.send({"command": "ACTIVITY_MESSAGE", "username": "anonymous", "activity": {"n": number, "text": "x" * size}})
        message = client.expect("ACTIVITY_BROADCAST")
    client.close()
    return message


def restart(start, server, **options):
    server.stop()
    return start.restart(server, **options)


# --- the file --------------------------------------------------------------------------------------------------------


def test_a_copied_directory_keeps_messages_ids_cursors_and_deletions(start, tmp_path):
    original = start()
    first, deleted, last = (publish(original, [number]) for number in (1, 2, 3))
    with Http(original) as http:
        delete(http, original, deleted["name"])
    original.stop()
    shutil.copytree(original.directory, tmp_path / "copy", ignore=shutil.ignore_patterns("*.sock"))
    copy = start.add(Server(tmp_path / "copy"))
    assert publish(copy, [4])["name"][0] != last["name"][0]
    copy = restart(start, copy)
    assert numbers(replay(copy, "last=50")) == [1, 3, 4]
    resumed = replay(copy, "since=" + first["cursor"])
    assert numbers(resumed) == [3, 4] and resumed[0][1]["name"] == last["name"]


def test_a_change_of_size_keeps_what_fits_and_logs_the_rest(start):
    server = start(**SMALL)
    cursor = publish(server, [0])["cursor"]
    publish(server, range(1, 11), size=3000)
    server = restart(start, server, max_message="2MiB", reel_segments=16)
    assert numbers(replay(server, "since=1h")) == list(range(11))
    assert server.count_log(msg="recent public messages were lost") == 0
    server = restart(start, server, **SMALL | {"reel_segments": 4})
    server.wait_log(r"/reel .*do not fit.* messages=5")
    assert numbers(replay(server, "since=" + cursor)) == ["missed", *range(5, 11)]


def test_damage_is_logged_with_its_amount_and_reported_as_a_gap(start):
    server = start(**SMALL)
    cursor = publish(server, [1])["cursor"]
    publish(server, [2, 333333, 4])
    server.stop()
    file = server.directory / "reel"
    with file.open("r+b") as damaged:
        damaged.seek(file.read_bytes().index(b"333333"))
        damaged.write(b"9")
    server = start.restart(server, **SMALL)
    server.wait_log(r"/reel .*damaged.* messages=2")
    assert numbers(replay(server, "since=" + cursor)) == [2, "missed"]
    server.stop()
    file.write_bytes(bytes(file.stat().st_size))  # A power cut can leave only zeros.
    assert "bytes" not in start.restart(server, **SMALL).wait_log(msg="recent public messages were lost").fields


@pytest.mark.parametrize("accident", [lambda file: os.truncate(file, 0), os.unlink], ids=["truncated", "removed"])
def test_the_file_is_written_again_after_it_was(start, accident):
    server = start()
    publish(server, [1])
    accident(server.directory / "reel")
    publish(server, [2])
    server.stop()
    server.wait_log(r"/reel .*truncated or removed")
    assert numbers(replay(start.restart(server), "last=50")) == [1, 2]


def test_a_start_on_a_full_disk_keeps_the_file(start, tmp_path):
    disk = start.keep(Volume(tmp_path / "disk", "8m"))
    server = start.add(Server(disk.directory, under=disk.under))
    publish(server, [1, 2])
    disk.fill(server)
    server.kill()  # The database's log stays allocated, so that the next start succeeds.
    server = start.restart(server, under=disk.under)
    server.wait_log(r"/reel .*No space left")
    server.kill()
    disk.empty(server)
    assert numbers(replay(start.restart(server, under=disk.under), "last=50", final=True)) == [1, 2]


def test_messages_are_saved_once_a_full_disk_has_space_again(start, tmp_path):
    disk = start.keep(Volume(tmp_path / "disk", "8m"))
    server = start.add(Server(disk.directory, under=disk.under))
    disk.fill(server)
    publish(server, range(30), size=3000)
    server.wait_log(r"/reel .*No space left")
    disk.empty(server)
    server.wait_log(msg="message history is saved again")
    publish(server, [30])
    server.kill()
    assert numbers(replay(start.restart(server, under=disk.under), "last=50", final=True)) == list(range(31))


def test_ids_do_not_repeat_after_the_files_were_rolled_back(start):
    server = start(**SMALL)
    publish(server, [1])
    server.stop()
    snapshot = {file: file.read_bytes() for file in server.directory.iterdir() if file.is_file()}
    server = start.restart(server, **SMALL)
    undone = publish(server, [2])
    server.stop()
    for file, content in snapshot.items():
        file.write_bytes(content)
    server = start.restart(server, **SMALL)
    assert publish(server, [3])["name"] != undone["name"]
    assert numbers(replay(server, "since=" + undone["cursor"])) == [3]


# --- many restarts ---------------------------------------------------------------------------------------------------


@pytest.mark.long
def test_every_cursor_resumes_after_many_restarts(start):
    server = start(**SMALL)
    early = Listener(server).cursor
    published = []
    for run in range(7):
        published += [publish(server, [number])["cursor"] for number in (2 * run, 2 * run + 1)]
        server = restart(start, server, **SMALL)
    replayed = replay(server, "since=" + early)
    assert numbers(replayed) == list(range(14))
    for cursors in (published, [cursor for _, _, cursor in replayed], [cursor for _, _, cursor in replay(server, "last=14")]):
        for number, cursor in enumerate(cursors[:14]):
            assert numbers(replay(server, "since=" + cursor)) == list(range(number + 1, 14))


@pytest.mark.long
def test_overwritten_messages_of_an_untracked_run_are_reported(start):
    server = start(**SMALL)
    publish(server, [0])
    server = restart(start, server, **SMALL)
    cursor = publish(server, [1])["cursor"]
    publish(server, range(2, 30), size=3000)
    for number in range(30, 35):
        server = restart(start, server, **SMALL)
        publish(server, [number])
    events = replay(server, "since=" + cursor)
    first = numbers(events)[1]
    assert numbers(events) == ["missed", *range(first, 35)]
    assert numbers(replay(server, "since=" + events[0][2])) == list(range(first, 35))


# --- deletions that a server has missed ------------------------------------------------------------------------------


@pytest.mark.long
@pytest.mark.parametrize("cause", ["overwriting", "restarts"])
def test_a_server_does_not_replay_messages_from_before_a_gap(start, cause):
    north = start(**SMALL)
    south = start(parent=north, **SMALL)
    south.wait_links(1)
    watcher = stays(south)
    early, name = watcher.cursor, publish(north, [0])["name"]
    watcher.expect("ACTIVITY_BROADCAST")
    south.stop()
    with Http(north) as http:
        delete(http, north, name)
    publish(north, range(1, 30), size=3000)
    for number in range(30, 34 if cause == "restarts" else 0):
        north = restart(start, north, **SMALL)
        publish(north, [number])
    south = start.restart(south, connect=north.address, **SMALL)
    south.wait_links(1)
    for _ in range(2):
        replayed = numbers(replay(south, "since=" + early))
        assert "missed" in replayed and 29 in replayed and 0 not in replayed
        assert 0 not in numbers(replay(south, "last=50"))
        south.kill()
        south = start.restart(south, **SMALL)


# --- last and since --------------------------------------------------------------------------------------------------


def test_last_counts_neither_deleted_messages_nor_deletions(start):
    server = start()
    publish(server, range(5))
    with Http(server) as http:
        for _ in range(3):
            delete(http, server, publish(server, [99])["name"])
    assert numbers(replay(server, "last=3")) == [2, 3, 4]


def test_since_takes_days_and_dates_and_reports_a_gap(start):
    server = start(**SMALL)
    at = publish(server, [1])["at"]
    moment = datetime.fromtimestamp(0, timezone(timedelta(hours=-5))) + timedelta(milliseconds=at)
    utc = moment.astimezone(timezone.utc)
    for since in ("1d", at, utc.date(), moment.isoformat(), utc.isoformat(), f"{utc:%Y-%m-%dT%H:%MZ}"):
        assert numbers(replay(server, "since=" + quote(str(since)))) == [1], since
    for since in (at + 1, (moment + timedelta(milliseconds=1)).isoformat()):
        assert numbers(replay(server, f"since={since}")) == [], since
    for since in ("2026-02-30", "2026-01-31T08", "2026-01-31T08:00+25:00"):
        assert numbers(replay(server, "since=" + quote(since))) == ["missed"], since
    at = publish(server, range(2, 30), size=3000)["at"]
    assert numbers(replay(server, "since=5m"))[0] == "missed"
    assert "missed" not in numbers(replay(server, f"since={at + 1}"))
