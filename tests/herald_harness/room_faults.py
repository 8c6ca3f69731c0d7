"""Runs random room traffic (lesson.py) on three nodes while one of them is partitioned, killed or stopped."""

from .cluster import await_tree
from .dice import new_dice
from .faults import Spread
from .lesson import PRIVATE, Lesson
from .names import new_id
from .network import network
from .survival import Surviving

FAULTS = ["none", "cut", "kill", "stop"]


def spies(dial, server):
    """A plain server, an older Herald and one of today that is no member. They have no load, so clients would be sent there."""
    today = dial(server, herald={"version": 1, "id": new_id(), "resume": 1}, announce=0)
    today.send({"command": "HERALD", "heard": []})
    return [dial(server, announce=0), dial(server, herald=True, announce=0), today]


def have_heard_nothing(peers):
    mark = new_id()
    peers[0].broadcast({"mark": mark})
    peers[1].broadcast({"mark": mark})
    for peer in peers:
        numbers = {}
        while (message := peer.receive()).get("activity", {}).get("mark") != mark:
            assert PRIVATE.encode() not in message.raw and not {"rooms", "lost", "to"} & set(message), message
            if "sequence" in message:
                run = message["origin"], message["sequence"] >> 32
                assert numbers.get(run, message["sequence"] - 1) == message["sequence"] - 1, f"a gap before {message}"
                numbers[run] = message["sequence"]
        peer.close()


def live(start, dial, tmp_path, faults):
    """The first member has the neighbours, and takes the changes; one of the others is harmed while all goes on."""
    dice = new_dice()
    with network(3) as machines:
        cluster = Spread.founded(start, tmp_path, machines)
        await_tree(cluster)
        first = cluster.members[0]
        outside = start(parent=f"{first.host}:{first.port}", secret=first.secret)
        outside.wait_log(msg="link up")
        peers = spies(dial, first)
        lesson = start.keep(Lesson(dice, cluster.members, outside))
        lesson.settle()
        for fault in faults:
            number = dice.choice([1, 2])
            lesson.play(60)
            if fault == "cut":
                Surviving.cut_off(cluster, number)
            elif fault != "none":
                getattr(cluster.members[number], fault)()
                cluster.members[number] = None
            lesson.play(200)
            for machine in machines:
                machine.mend()
            if cluster.members[number] is None:
                cluster.back(number)
            lesson.play(60)
            lesson.settle()
        have_heard_nothing(peers)
        lesson.close()
        cluster.stop()
    assert lesson.given() > 20 * len(faults)
    return lesson
