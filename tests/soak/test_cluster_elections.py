"""The coordinator of a cluster dies again and again, by each rule of election, while accounts are made."""

import itertools
import os

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, Writer, needs_etcd

pytestmark = needs_etcd

ROUNDS = int(os.environ.get("HERALD_ROUNDS", "20"))
# Who may have it in the end, of those that are there, when `held` had the role before.
RULES = {
    "stable": lambda there, held: {held} & there or there,  # whoever had caught up in that moment, and keeps it
    "bully": lambda there, held: {max(there)},
    "random": lambda there, held: there,  # by numbers that nobody else sees
    "rank": lambda there, held: {min(there)},
    "chain s2 s3 s1": lambda there, held: {next(name for name in ("s2", "s3", "s1") if name in there)},
}


def coordinator(cluster):
    """Whom all that are there see, or None."""
    seen = {cluster.status(server)["coordinator"] for server in cluster.living()}
    return seen.pop() if len(seen) == 1 else None


@pytest.mark.parametrize("rule", RULES)
def test_whoever_the_rule_names_coordinates(start, tmp_path, row, rule):
    cluster, names = Cluster.of_three(start, tmp_path), RULES[rule]
    numbers = {name: cluster.number_of(name) for name in ("s1", "s2", "s3")}
    assert cluster.elect(rule).status == 201
    writers = [Writer(cluster, f"writer{number}-") for number in range(2)]
    for writer in writers:
        writer.start()

    def await_elected(there, held):
        return eventually(lambda: (name := coordinator(cluster)) in names(there, held) and name,
                          lambda: f"{rule}: {coordinator(cluster)} coordinates among {sorted(there)}, after {held}", 60)
    held = await_elected(set(numbers), "s1")
    for _ in range(ROUNDS):
        dead = held
        cluster.kill(numbers[dead])
        held = await_elected(set(numbers) - {dead}, dead)
        cluster.back(numbers[dead])
        cluster.await_ready()
        held = await_elected(set(numbers), held)
    made = set().union(*(writer.stop() for writer in writers))
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert {line[3] for line in rolls[0]["accounts"]} == made
    row(f"a coordinator that dies, by {rule.split()[0]}", f"{ROUNDS} kills", f"{len(made)} accounts, each there once",
        worst=max(itertools.chain.from_iterable(writer.waits for writer in writers)))
