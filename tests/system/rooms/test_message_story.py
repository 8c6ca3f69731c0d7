"""Stored room messages on three real nodes that are killed, partitioned, replaced and restored.

No acknowledged message is lost, doubled or reordered, none reaches a non-member, no deleted message comes back, and all
nodes return the same history. In user rooms, a webhook's receiver also gets every message in order. HERALD_SEED repeats
the faults of a run."""

import dataclasses
import math
import shutil
import time

import pytest
from herald_harness import Http, eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import remove
from herald_harness.command import herald_run
from herald_harness.dice import new_dice
from herald_harness.faults import Spread
from herald_harness.later import later
from herald_harness.message_story import Story
from herald_harness.network import network
from herald_harness.push import PushService
from herald_harness.receiver import HANG, Receiver
from herald_harness.survival import Surviving
from herald_harness.user_room_record import CHANNELS, OPEN, PRIVATE, Sighting
from herald_harness.user_room_story import UserRoomStory

pytestmark = [pytest.mark.open, needs_etcd]


def start_again(story, number, **options):
    began = time.monotonic()
    story.check_restarted(story.cluster.back(number, **options), began)


def kill(story, number):
    story.cluster.kill(number)
    story.carry_on()
    start_again(story, number)


def kill_all(story, _number):
    for number in range(3):
        story.cluster.kill(number)
    for number in range(3):
        story.cluster.back(number)


def partition(story, number):
    Surviving.cut_off(story.cluster, number)
    story.carry_on()
    for machine in story.cluster.machines:
        machine.mend()


def restart_ten_times(story, number):
    for restart in range(10):
        if restart % 2:
            story.cluster.members[number].stop()
        else:
            story.cluster.members[number].kill()
        story.cluster.members[number] = None
        story.delete_one()
        start_again(story, number)
        story.await_messages(5)


def replace_disk(story, number):
    cluster = story.cluster
    name = cluster.told(number)["name"]
    cluster.kill(number)
    shutil.rmtree(cluster.options[number]["data"])
    story.carry_on()
    remove(cluster, name)
    start_again(story, number, join_file=cluster.new_token())
    cluster.await_voters(3)


def restore(story, number):
    """The publishers pause, because a restore loses everything after its backup."""
    cluster, backup = story.cluster, story.cluster.folder / "backup"
    story.pause()
    server = cluster.members[number]
    story.await_caught_up(server)
    with Http(server, host=server.host) as http:
        backup.write_bytes(http.get("/v1/backup", token=story.school.token).body)
    for each in range(3):
        cluster.kill(each)
        shutil.rmtree(cluster.options[each]["data"])
    assert herald_run(cluster.folder, "restore", backup, "--data", cluster.options[0]["data"]).returncode == 0
    story.restores += 1
    start_again(story, 0)
    story.resume()
    for each in (1, 2):
        start_again(story, each, join_file=cluster.token)
    cluster.await_voters(3)


def tell(start, tmp_path, faults):
    dice = new_dice()
    dice.shuffle(faults)
    plan = [(fault, dice.randrange(3)) for fault in faults]
    with network(3) as machines:
        story = start.keep(Story(Spread.founded(start, tmp_path, machines), dice))
        story.carry_on()
        for fault, number in plan:
            print(f"{fault.__name__} at node {number}, after {len(story.sent)} messages")
            fault(story, number)
            story.cluster.await_ready()
            story.carry_on()
        story.check()
        story.cluster.stop()


def test_messages_survive_a_kill_and_a_partition(start, tmp_path):
    tell(start, tmp_path, [kill, partition])


@pytest.mark.long
def test_messages_survive_every_kind_of_fault(start, tmp_path):
    tell(start, tmp_path, [kill, kill, kill_all, partition, partition, restart_ten_times, replace_disk, restore])


# --- user rooms, reactions, webhooks and push -----------------------------------------------------------------------


def coordinator(cluster):
    return cluster.number_of(cluster.status()["coordinator"])


def leaks(record):
    """Yields sightings that each reveal one room through one channel to a user who was not a member."""
    for channel in CHANNELS:
        for room in (OPEN, PRIVATE):
            real = next(one for one in record.sightings if (one.login, one.channel) == ("guest", channel)
                        and room in dict(record.reveals(one)))
            yield dataclasses.replace(real, login="outsider")
            # guest sees it before joining.
            yield dataclasses.replace(real, seen=record.periods["guest", OPEN][0].adding)
            # guest sees what has happened since leaving. The story ends while guest is not a member.
            removed = record.periods["guest", PRIVATE][-1].removed
            if real.requested > -math.inf:
                yield dataclasses.replace(real, requested=removed, seen=math.inf)
            else:
                late = [one for one in record.sightings if (one.login, one.channel) == ("stay", channel)
                        and room in dict(record.reveals(one))][-1]
                yield dataclasses.replace(late, login="guest")


def doctored(record):
    """Yields the finding that the checker must report, and the fields of the record that differ."""
    sightings = record.sightings
    for leak in leaks(record):
        yield f"leaked: {leak.login} .* through {leak.channel}:", {"sightings": [leak, *sightings]}
    members = Sighting("outsider", "members", {"of": f"/v1/rooms/{record.rooms[PRIVATE]}/members"}, math.inf)
    yield "leaked: outsider .* through members:", {"sightings": [members, *sightings]}
    for room, other_room in ((OPEN, PRIVATE), (PRIVATE, OPEN)):
        deliveries = record.deliveries[room]
        key, body = deliveries[0]
        others = [one for one in deliveries if one[0] != key]
        for finding, altered in {"lost": others, "reordered": [*others, (key, body)], "doubled": [*deliveries, ("another", body)],
                                 "leaked": [*deliveries, record.deliveries[other_room][0]],
                                 "invented": [*deliveries, ("another", {"type": "missed"})]}.items():
            yield f"{finding}: the receiver of @{room}", {"deliveries": record.deliveries | {room: altered}}
    event = next(one for one in sightings if (one.login, one.channel) == ("stay", "sse room") and one.data.get("to") == "@lunch")
    rest = [one for one in sightings if one is not event]
    yield "lost: the sse subscriber", {"sightings": rest}
    yield "reordered: the sse subscriber", {"sightings": [*rest, event]}
    yield "doubled: the sse subscriber", {"sightings": [*sightings, event]}
    yield "lost: websocket lacks the reactions", {"sightings": [one for one in sightings if one.channel != "websocket updated"]}
    yield "unproven: ", {"sightings": [one for one in sightings if one.channel != "search"]}


@pytest.mark.long
def test_user_rooms_leak_nothing_and_a_webhook_loses_nothing_when_the_coordinator_is_killed(start, tmp_path):
    receiver, service = start.keep(Receiver()), start.keep(PushService())

    class Pushing(Cluster):
        def _options(self):
            return super()._options() | {"push_origins": service.origin}

    cluster = Pushing.of_three(start, tmp_path)
    story = start.keep(UserRoomStory(cluster, new_dice(), receiver, service))
    story.carry_on()
    for interrupts_delivery in (True, False):
        number = coordinator(cluster)
        if interrupts_delivery:
            receiver.replies.append(HANG)
            eventually(lambda: not receiver.replies, "a delivery waits for its response")
        kill(story, number)  # guest leaves during the first outage, and returns during the second.
        cluster.await_ready()
        receiver.release()
        if interrupts_delivery:
            story.carry_on()
            story.carry_on()
    story.carry_on()
    story.check()
    cluster.stop()

    record = story.record
    keys = [(room, key) for room, deliveries in record.deliveries.items() for key, _ in deliveries]
    assert len(keys) > len(set(keys)), "the next coordinator did not repeat the interrupted delivery"
    for finding, fields in doctored(record):
        with pytest.raises(AssertionError, match=finding):
            dataclasses.replace(record, **fields).check()


# --- the checker finds servers that are broken on purpose -----------------------------------------------------------

APPLY = r"store_apply\(replica->store, change, answer, err\)"


def pretend(condition):
    """Returns an edit after which the server acknowledges the changes that meet the condition without applying them."""
    fake = "*answer = (struct answer){.outcome = OUTCOME_DONE, .kind = change->kind, .clock = step->last, " \
           ".message = change->message.now_us}"
    return APPLY, lambda call: f"({condition}) ? ({fake}).outcome : {call[0]}"


BROKEN = {
    "lost": ("cluster/log/order_replica",
             pretend('change->kind == CHANGE_MESSAGE && memmem(change->value.ptr, change->value.len, "cat-", 4)')),
    "came back": ("cluster/log/order_replica", pretend("change->kind == CHANGE_ERASE")),
    "leaked": ("cluster/log/order_replica", pretend("change->kind == CHANGE_MEMBER_REMOVE")),
    "doubled": ("cluster/log/propose", (r"proposal->err = \(struct err\)\{0\};",
                                        r"\g<0> proposal->change.message.key = (struct message_key){0};")),
    "reordered": ("cluster/log/propose_queue", (r"while \(messages.first\) move_first\(&messages, &batch\);",
                                                r"if (messages.first) move_first(&messages, &messages); \g<0>")),
}


@pytest.mark.long
@pytest.mark.parametrize("finding", BROKEN)
def test_the_checker_finds_a_broken_server(start, tmp_path, monkeypatch, finding):
    stem, edit = BROKEN[finding]
    monkeypatch.setenv("HERALDD", str(later(tmp_path / "broken", {f"src/{stem}.c": edit}, [stem, "daemon/main"])))
    cluster = Cluster(start, tmp_path)
    cluster.found()
    cluster.await_ready()
    story = start.keep(Story(cluster, new_dice()))
    with pytest.raises(AssertionError, match=f"{finding}: "):
        for _ in range(6):
            story.carry_on()
        story.check()
