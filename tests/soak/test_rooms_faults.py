"""Rooms in a cluster whose members are cut off, killed and stopped, at length: tests/system/rooms/test_rooms_cluster.py."""

from herald_harness.cluster import needs_etcd
from herald_harness.room_faults import FAULTS, live

ROUNDS = 5


@needs_etcd
def test_rooms_under_faults(start, dial, tmp_path, row):
    lesson = live(start, dial, tmp_path, FAULTS * ROUNDS)
    row("rooms in a cluster", f"{len(lesson.words)} activities, {len(FAULTS) * ROUNDS} rounds, {lesson.redirects} redirects",
        f"{lesson.given()} words given, each once and to a member; none is lacking")
