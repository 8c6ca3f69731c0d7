"""Stored room messages on three real nodes that are killed, partitioned, replaced and restored.

No acknowledged message is lost, doubled or reordered, none reaches a non-member, no deleted message comes back, and all
nodes return the same history. HERALD_SEED repeats the faults of a run."""

import shutil
import time

import pytest
from herald_harness import Http
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import remove
from herald_harness.command import herald_run
from herald_harness.dice import new_dice
from herald_harness.faults import Spread
from herald_harness.later import later
from herald_harness.message_story import Story
from herald_harness.network import network
from herald_harness.survival import Surviving

pytestmark = needs_etcd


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
