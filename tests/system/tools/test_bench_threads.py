"""Runs the cases `threads` and `following` of scripts/bench rooms on a small scale. These tests never judge speed."""

import random
import statistics

import pytest
from herald_harness import binary
from rooms import rooms_page, thread_reads
from rooms.room_cases import FEW, FOLLOWED, LONG, MANY, NO_THREADS, THREAD_MESSAGES, TYPICAL
from shared.common import HERALD, Failed
from shared.figures import NOT_MET


def results(measured, case="threads"):
    return {"facts": {}, "packages": {}, "begun": "today", "rounds": 1, "seconds": 1, "storage": {"type": "ext4", "sync_ms": 1},
            "runs": [{"case": case, "variant": variant, "system": HERALD, "result": result | {"disturbed": False}}
                     for variant, result in measured.items()]}


@pytest.mark.parametrize("variant, fewest, share", [(NO_THREADS, 0, 0), (TYPICAL, 1, 0.78), (LONG, 100, 0.99)])
def test_the_rooms_have_the_replies_that_the_page_describes(variant, fewest, share):
    room = thread_reads.Room("room", variant)
    roots = [root for _, root in thread_reads.conversation(room, range(1, 20_001), random.Random(1))]
    assert min(room.replies.values()) == fewest
    assert 1 - roots.count(None) / len(roots) == pytest.approx(share, abs=0.01)


@pytest.mark.parametrize("newest, older, missed", [(200, 200, 0), (201, 200, 1), (200, 201, 1)])
def test_typical_threads_may_double_the_cost_of_a_page(newest, older, missed):
    costs = {NO_THREADS: (100, 100), TYPICAL: (newest, older), LONG: (900, 900)}
    found = results({variant: dict(zip(("newest_us", "random_us"), pair)) for variant, pair in costs.items()})
    assert rooms_page.targets(found).count(NOT_MET) == missed


@pytest.mark.parametrize("cost, missed", [(200, 0), (201, 1)])
def test_following_many_threads_may_double_the_cost_of_the_list(cost, missed):
    assert rooms_page.targets(results({FEW: {"list_us": 100}, MANY: {"list_us": cost}}, "following")).count(NOT_MET) == missed


def test_the_database_has_enough_threads_to_follow():
    length = 1 + statistics.mean(thread_reads.REPLIES[TYPICAL])
    assert THREAD_MESSAGES / len(thread_reads.REPLIES) / length > 1.1 * FOLLOWED[MANY]


@pytest.mark.long
def test_every_kind_of_page_is_measured_and_a_wrong_count_is_noticed(tmp_path):
    with thread_reads.server_with_threads(str(binary()), tmp_path, 21_000, rooms_per_variant=1) as server:
        measured = {variant: thread_reads.measure_pages(server, variant, 0.1) for variant in thread_reads.REPLIES}
        assert rooms_page.page(results(measured)).count("\n| 50 ") == 3
        lists = {variant: thread_reads.measure_list(server, variant, 0.1) for variant in FOLLOWED}
        assert "| following 20,000 |" in rooms_page.page(results(lists, "following"))
        with pytest.raises(Failed, match="is incomplete"):
            thread_reads.measure_list(server, "user0", 0.1)

        (replies,) = (room.replies for room in server.rooms if room.variant == TYPICAL)
        replies[max(replies)] += 1
        with pytest.raises(Failed, match="wrong messages or numbers of replies"):
            thread_reads.measure_pages(server, TYPICAL, 0.1)
