"""Subscribers get few `updated` events, and always a message's final state."""

import os
import random
import time
from urllib.parse import quote

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.http import basic
from herald_harness.replicas import await_equal_tables
from herald_harness.room_delivery import posted, request
from herald_harness.rooms import School
from herald_harness.sse import Reader


@pytest.fixture
def school(start):
    return School(start(), {"7b": ["x", "y", "z"]})


def subscribe(start, school, place="", login="y", server=None, query="&events=updated"):
    reader = Reader(server or school.server, f"?rooms=all{query}", place, Authorization=basic(school[login].user))
    return start.keep(reader).begun()


def post(school, room="7b", text=""):
    return posted(school, "x", f"to={room}", text)["id"]


def react(school, message, number, login="x"):
    path = f"/v1/activities/log.rooms/{message}/reactions/{quote(chr(0x1f600 + number))}"
    assert request(school, login, "PUT", path).status == 204


def receive(reader):
    """Returns the next event other than `changed`, as its name, its message and the number of emoji."""
    while (event := reader.event())[0] == "changed":
        pass
    name, data = event
    return (name, data["id"], len(data.get("reactions", []))) if isinstance(data, dict) else (name, data[1], 0)


def events_until(reader, message):
    return list(iter(lambda: receive(reader), ("room", message, 0)))


def postpone(school, reader):
    """Returns a message whose second update the reader has not got, and a later message that it has got."""
    def attempt():
        message = post(school)
        events_until(reader, message)
        react(school, message, 0)
        assert events_until(reader, post(school)) == [("updated", message, 1)]
        react(school, message, 1)
        later = post(school)
        return not events_until(reader, later) and (message, later)
    return eventually(attempt, "an update is postponed")


def test_a_message_gets_one_update_a_second_between_other_messages(start, school):
    message = post(school)
    reader, began, updates = subscribe(start, school), time.monotonic(), []
    for number in range(12):
        react(school, message, number)
        updates += events_until(reader, post(school))
        assert updates[0] == ("updated", message, 1)
    while updates[-1] != ("updated", message, 12):
        updates.append(receive(reader))
    assert len(updates) < 2 + time.monotonic() - began
    assert events_until(subscribe(start, school, reader.place), post(school)) == []


def test_a_resumed_stream_gets_a_postponed_update_also_after_a_crash(start, school):
    reader = subscribe(start, school)
    message, later = postpone(school, reader)
    assert receive(subscribe(start, school, reader.place)) == ("updated", message, 2)
    school.server.kill()
    school.server = start(data=school.server.directory)
    last = post(school)
    assert events_until(subscribe(start, school, reader.place), last) == [("updated", message, 2)]
    assert events_until(subscribe(start, school, str(later)), last)[-1] == ("updated", message, 2)
    assert events_until(subscribe(start, school, reader.place, query=""), last) == []


def postpone_across(start, school, change):
    """Makes a change while an update is postponed. Returns the message, and the subscriptions of z and y after the change."""
    def attempt():
        school.put("z", "7b")
        reader, *others = (subscribe(start, school, login=login) for login in "xzy")
        message, _ = postpone(school, reader)
        change(message)
        marker = post(school, "@general")
        return all(("updated", message, 2) not in events_until(one, marker) for one in others) and (message, *others)
    return eventually(attempt, "the update is still postponed after the change")


def test_a_postponed_update_skips_a_removed_user(start, school):
    message, removed, witness = postpone_across(start, school, lambda _: school.take_out("z", "7b"))
    resumed = subscribe(start, school, removed.place, "z")
    assert receive(witness) == ("updated", message, 2)
    last = post(school, "@general")
    assert events_until(removed, last) == events_until(resumed, last) == []


def test_a_postponed_update_skips_a_deleted_message(start, school):
    deleted, reader, witness = postpone_across(
        start, school, lambda message: school.ask("DELETE", f"/v1/activities/log.rooms/{message}"))
    later, _ = postpone(school, reader)  # Its update is due after that of the deleted message.
    assert deleted not in [event[1] for event in iter(lambda: receive(witness), ("updated", later, 2))]


@pytest.mark.long
def test_every_cursor_of_a_slow_subscriber_leads_to_each_message_once_and_to_the_final_state(start):
    seed = int(os.environ.get("HERALD_SEED", random.randrange(1 << 32)))
    print("HERALD_SEED", seed)
    chance = random.Random(seed)
    school = School(start(publish_limit="1GiB"), {"7b": ["x", "y"]})
    school.set("herald.history.rate", "1GiB")
    final, messages = {}, [post(school)]
    reader = subscribe(start, school)
    for _ in range(300):
        # The reader reads nothing yet, so these messages fill its socket and then its queue.
        messages.append(post(school, text="x" * 30_000))
        for message in chance.choices(messages[-4:], k=2):
            final[message] = final.get(message, 0) + 1
            react(school, message, final[message])

    def follow(stream, received, state):
        steps = []
        while received != messages or state != final:
            name, message, emoji = receive(stream)
            if name == "updated":
                assert emoji >= state.get(message, 0)
                state = state | {message: emoji}
            else:
                assert (name, message) == ("room", messages[len(received)])
                received = [*received, message]
            steps.append((stream.place, received, state))
        return steps
    steps = follow(reader, messages[:1], {})
    for _ in range(10):
        place, received, state = chance.choice(steps)
        steps += follow(subscribe(start, school, place), received, state)[:50]


@needs_etcd
@pytest.mark.long
def test_a_cluster_postpones_updates_and_announces_few_for_a_deleted_user(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    school = School(cluster.members[0], {"7b": ["x", "y", "leaver"]})
    messages = [post(school) for _ in range(105)]
    for message in messages:
        react(school, message, 0, "leaver")
    reader = subscribe(start, school)
    message, _ = postpone(school, reader)
    assert receive(subscribe(start, school, reader.place, server=cluster.members[1])) == ("updated", message, 2)
    reader = subscribe(start, school)
    school.ask("DELETE", f"/v1/identities/{school['leaver'].uuid}")
    assert [event[1] for event in events_until(reader, post(school))] == messages[5:]
    await_equal_tables(cluster)
