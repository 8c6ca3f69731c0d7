"""Rooms at their limits: full queues, lagging nodes, and refusals that must not reveal or lose anything."""

import json
import sqlite3
from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.cluster import await_tree, needs_etcd
from herald_harness.freezer import frozen
from herald_harness.places import Volume
from herald_harness.room_delivery import Subscriber, message, post, posted, request
from herald_harness.room_requests import texts
from herald_harness.rooms import Pupil, School


def test_a_reused_key_does_not_reveal_which_groups_and_users_exist(start):
    school = School(start(), {"7b": ["x"], "secret": ["y"]})
    school.set("herald.direct", "shared")
    first = posted(school, "x", "to=7b", 1, Idempotency_Key="k")
    for hidden, unknown in (("to=secret", "to=nowhere"), ("with=y", "with=nobody")):
        responses = [post(school, "x", query, 1, Idempotency_Key="k") for query in (hidden, unknown)]
        assert [response.status for response in responses] == [404, 404]
        assert responses[0].json["detail"] == responses[1].json["detail"]
    school.take_out("x", "7b")
    assert posted(school, "x", "to=7b", 1, Idempotency_Key="k") == first


@pytest.mark.parametrize("last_line, reply", [(b"{oops\n", "INVALID_MESSAGE"), (b"x" * 5000 + b"\n", "INVALID_MESSAGE"),
                                              (b'{"command":"LOGOUT"}\n', None)], ids=["malformed", "too long", "logout"])
def test_the_results_of_earlier_messages_precede_a_line_that_ends_the_connection(start, last_line, reply):
    school = School(start(max_message="4KiB"), {"7b": ["x"]})
    x = Subscriber(school.server, school["x"], to="7b")
    x.send(b"".join(json.dumps(message(n, to="7b", key=f"k{n}")).encode() + b"\n" for n in range(3)) + last_line)
    lines = [json.loads(line) for line in x.read_to_close()]
    assert [line["key"] for line in lines if "stored" in line] == ["k0", "k1", "k2"]
    assert reply in (None, lines[-1]["command"])


@pytest.mark.open
@pytest.mark.long
def test_closed_connections_cannot_queue_messages_without_limit(start):
    school = School(start(max_message="1MiB", publish_limit=0), {"7b": ["x"]})
    line = json.dumps(message("x" * 1_000_000, to="7b", key="k")).encode() + b"\n"

    def waiting():
        metrics = request(school, None, "GET", "/metrics", check=False).body.decode()
        return int(metrics.split("\nherald_proposals_waiting ")[1].split()[0])

    with frozen(school.server, "storage"):
        for count in range(1, 71):
            x = Subscriber(school.server, school["x"], to="7b")
            x.send(line)
            eventually(lambda: waiting() == count or not x.quiet_now(), "the message is queued or refused")
            if waiting() < count:
                break
            x.abort()
        assert 60 < count < 70
        assert "64 MiB" in x.is_refused("storage_unavailable")["refused"]
    eventually(lambda: post(school, "x", "to=7b", 1).status == 202, "messages are accepted again")


def test_a_full_disk_keeps_old_messages_and_accepts_new_ones_after_a_deletion(start, tmp_path):
    volume = start.keep(Volume(tmp_path / "data", "16m"))
    server = start(data=volume.directory, under=volume.under, max_message="1MiB", publish_limit=0)
    server.directory = volume.inside()
    school = School(server, {"7b": ["x"]})
    oldest = posted(school, "x", "to=7b", "oldest")["id"]
    for _ in range(100):
        if (response := post(school, "x", "to=7b", "x" * 200_000)).status != 202:
            break
    assert response.code == "storage_unavailable" and "free some disk space" in response.json["detail"]
    assert request(school, "x", "GET", "/v1/messages?to=7b&after=0&limit=1").json["messages"][0]["id"] == oldest
    school.ask("DELETE", "/v1/messages?to=7b")
    eventually(lambda: post(school, "x", "to=7b", "x" * 200_000).status == 202, "messages are accepted again")


@pytest.mark.long
@needs_etcd
def test_a_cluster_ticks_after_a_message_adopts_a_new_rate_and_restarts_without_quorum(cluster):
    first = cluster.members[0]
    school = School(first, {"team": ["x"], "ticker": ["x"]})
    school.change_group("ticker", history=False)
    cluster.await_all_on()

    def messages_before_the_last_tick():
        with closing(sqlite3.connect(f"file:{first.directory}/state.db?mode=ro", uri=True)) as database:
            query = "SELECT count(*) FROM messages, meta WHERE messages.elapsed_ms < meta.elapsed_ms"
            return database.execute(query).fetchone()[0]

    def store(text, node=first):
        assert request(school, "x", "POST", "/v1/activities?to=team", {"text": text}, server=node).status == 202

    school.set("herald.history.rate", "1")
    store("slow")  # At one byte per second, the next message would have to wait for minutes.
    school.set("herald.history.rate", "2MiB")
    store("fast")
    store("elsewhere", cluster.members[2])
    eventually(lambda: messages_before_the_last_tick() == 3, "a tick follows the last message", 30)

    for number in range(3):
        cluster.kill(number)
    school.server = cluster.back(0)
    assert texts(school.server, school["x"]) == ["slow", "fast", "elsewhere"]
    x = Subscriber(school.server, school["x"])
    assert posted(school, "x", "to=ticker", 1)["stored"] is False
    x.hears(1, "ticker")
    assert post(school, "x", "to=team", 2).status == 503


@needs_etcd
@pytest.mark.long
def test_a_lagging_node_drops_live_messages_that_it_cannot_check_and_delivers_its_own(cluster):
    await_tree(cluster)
    first, _, third = cluster.members
    school = School(first, {"ticker": ["x", "y", "z"]})
    school.change_group("ticker", history=False)
    cluster.await_all_on()
    x, y = Pupil.staying(first, school["x"]), Pupil.staying(third, school["y"])
    with frozen(third, "storage"):
        school.take_out("z", "ticker")
        x.tells("needs the removal", "ticker")
        for _ in range(2):  # The second public message crosses the link behind the live one.
            x.tells("public")
            y.hears("public")
        y.tells("local", "ticker")
    x.hears("local", "ticker")
    cluster.await_all_on()
    x.tells("after catching up", "ticker")
    y.hears("after catching up", "ticker")
