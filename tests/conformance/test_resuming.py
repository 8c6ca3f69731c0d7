"""server-protocol.md, Resuming a link: what was lost on the way is said again, to those who say that they know it."""

import time

import pytest
from herald_harness import new_id
from herald_harness.peer import PATIENT

RUN = 1 << 32


@pytest.fixture
def dial_resuming(dial):
    """Makes child peers that resume; they have been told what the server has heard (`heard`)."""
    def make(server, name=None):
        peer = dial(server, herald={"version": 1, "id": name or new_id(), "resume": 1})
        answer = peer.expect("HERALD")
        assert answer["resume"] == 1
        peer.server_id, peer.heard = answer["id"], []
        more = True
        while more:
            line = peer.expect("HERALD")
            peer.heard += line["heard"]
            more = line.get("more", False)
        return peer
    return make


def say(client, *numbers):
    for n in numbers:
        client.publish({"n": n})
        client.hear(n=n)


def test_what_a_list_lacks_is_said_again_and_no_more(start, dial_resuming):
    server = start(**PATIENT)
    client = server.anonymous()
    say(client, 1, 2, 3)
    peer = dial_resuming(server)
    assert peer.heard == [[peer.server_id, 3]]
    say(client, 4)  # waits, as all does, until the list is here
    peer.send({"command": "HERALD", "heard": [["far", 7]], "more": True}, {"command": "HERALD", "heard": [[peer.server_id, 2]]})
    for n in (3, 4):
        heard = peer.expect("ACTIVITY_BROADCAST")
        assert (heard["origin"], heard["sequence"], heard["activity"]["n"]) == (peer.server_id, n, n)
    peer.sync()


def test_who_wants_somebody_from_now_on_gets_nothing_older(start, dial_resuming):
    server = start(**PATIENT)
    client = server.anonymous()
    say(client, 1, 2)
    peer = dial_resuming(server)
    say(client, 3)
    peer.send({"command": "HERALD", "heard": [[peer.server_id]]})
    assert peer.expect("ACTIVITY_BROADCAST")["sequence"] == 3
    peer.sync()


def test_it_goes_on_from_others_in_the_order_of_their_coming(start, dial_resuming):
    server = start(**PATIENT)
    first = dial_resuming(server)
    first.send({"command": "HERALD", "heard": []})
    for origin, sequence in (("b", 5 * RUN + 1), ("a", 1), ("b", 5 * RUN + 2), ("a", 2)):
        first.send({"command": "ACTIVITY_BROADCAST", "origin": origin, "sequence": sequence, "activity": {}})
    first.sync()
    second = dial_resuming(server)
    assert sorted(second.heard) == [["a", 2], ["b", 5 * RUN + 2]]
    second.send({"command": "HERALD", "heard": [["a", 1]]})
    got = [second.expect("ACTIVITY_BROADCAST") for _ in range(3)]
    assert [(one["origin"], one["sequence"]) for one in got] == [("b", 5 * RUN + 1), ("b", 5 * RUN + 2), ("a", 2)]


def test_each_tells_when_its_first_server_took_it(start, dial, dial_resuming):
    server = start(**PATIENT)
    client = server.anonymous()
    began = time.time_ns() // 1_000_000
    say(client, 1)
    first = dial_resuming(server)
    first.send({"command": "HERALD", "heard": []})
    assert began <= first.expect("ACTIVITY_BROADCAST")["at"] <= time.time_ns() // 1_000_000
    first.send({"command": "ACTIVITY_BROADCAST", "origin": "a", "sequence": 1, "at": 1234567890123, "activity": {}},
               {"command": "ACTIVITY_BROADCAST", "origin": "a", "sequence": 2, "at": "then", "activity": {}})
    first.sync()
    second = dial_resuming(server)
    second.send({"command": "HERALD", "heard": [[second.server_id, 1]]})
    assert second.expect("ACTIVITY_BROADCAST")["at"] == 1234567890123
    assert second.expect("ACTIVITY_BROADCAST")["at"] >= began  # nobody knows better
    older = dial(server, herald=True)
    older.expect("HERALD")
    say(server.anonymous(), 2)
    assert "at" not in older.expect("ACTIVITY_BROADCAST")


def test_what_has_left_the_reel_is_told_first_and_a_loss_at_its_place(start, dial_resuming):
    server = start(reel_segments=4, reel_segment_size="96KiB", max_message="16KiB", **PATIENT)
    client = server.anonymous()
    for n in range(1, 101):
        client.publish({"n": n, "t": "x" * 8000})
        client.hear(n=n)
    peer, other = dial_resuming(server), dial_resuming(server)
    peer.send({"command": "HERALD", "heard": [[peer.server_id, 10]]})
    lost = peer.expect("HERALD")["lost"]
    assert len(lost) == 1 and lost[0][0] == peer.server_id and 10 < lost[0][1] < 100
    assert (100 - lost[0][1]) * 8000 <= 2 * 96 * 1024, "one segment is the next to be written, and a quarter is left free"
    for n in range(lost[0][1] + 1, 101):
        assert peer.expect("ACTIVITY_BROADCAST")["sequence"] == n
    other.send({"command": "HERALD", "heard": [[peer.server_id, 100]]})
    peer.send({"command": "ACTIVITY_BROADCAST", "origin": "far", "sequence": 1, "activity": {}},
              {"command": "HERALD", "lost": [["far", 3]]},
              {"command": "ACTIVITY_BROADCAST", "origin": "far", "sequence": 4, "activity": {}})
    assert other.expect("ACTIVITY_BROADCAST")["sequence"] == 1
    assert other.expect("HERALD")["lost"] == [["far", 3]]
    assert other.expect("ACTIVITY_BROADCAST")["sequence"] == 4
    server.wait_log(msg="messages lost")


def test_a_list_is_refused_where_none_is_expected(start, dial, dial_resuming):
    server = start(**PATIENT)
    older = dial(server, herald=True)
    assert "resume" not in older.expect("HERALD")
    again = dial_resuming(server)
    again.send({"command": "HERALD", "heard": []})
    for peer in (older, again):
        peer.send({"command": "HERALD", "heard": []})
        peer.expect_refusal("INVALID_MESSAGE")


@pytest.mark.parametrize("members", [{"heard": 5}, {"heard": [5]}, {"heard": [[]]}, {"heard": [["x", 0]]}, {"lost": [["x", "y"]]},
                                     {"heard": [], "more": 1}], ids=repr)
def test_a_malformed_list_is_refused(start, dial_resuming, members):
    peer = dial_resuming(start(**PATIENT))
    peer.send({"command": "HERALD", **members})
    peer.expect_refusal("INVALID_MESSAGE")
