"""Outgoing webhooks on three nodes: only the coordinator sends, and its successor continues in order."""

import signal
import time

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import recover
from herald_harness.outgoing_webhooks import Site, summary
from herald_harness.receiver import HANG, Receiver
from herald_harness.replicas import await_equal_tables

pytestmark = [pytest.mark.long, needs_etcd]


@pytest.fixture
def nodes(start, tmp_path):
    return Cluster.of_three(start, tmp_path)


def coordinator(nodes):
    return nodes.number_of(eventually(lambda: nodes.status()["coordinator"], "a node is the coordinator"))


def requests_of(site, node):
    metrics = site.metrics(node)
    return sum(metrics[f'herald_webhook_requests_total{{result="{result}"}}'] for result in ("delivered", "failed"))


def test_every_message_arrives_in_order_when_the_coordinator_is_killed(start, nodes):
    receiver, first = start.keep(Receiver()), coordinator(nodes)
    site = Site(nodes.members[(first + 1) % 3])
    site.add("hook", receiver.url(), to="team")
    for number in range(10):
        site.post(str(number))
    site.await_saved("hook")
    assert len(receiver.requests) == 10 and requests_of(site, site.server) == 0

    receiver.replies = [500] * 3 + [HANG]
    for number in range(10, 20):
        site.post(str(number))
    site.await_error("hook", "the receiver responded with status 500")
    receiver.wait(14)
    nodes.kill(first)
    for number in range(20, 30):
        site.post(str(number))
    nodes.back(first)
    nodes.await_ready()
    for number in range(30, 40):
        site.post(str(number))
    site.await_saved("hook")

    ids = [one.headers["webhook-id"] for one in receiver.requests]
    assert list(dict.fromkeys(summary(receiver.requests))) == [f"created {number}" for number in range(40)]
    assert len(set(ids[10:15])) == 1 and len(set(ids)) == 40 and not set(ids[:10]) & set(ids[10:])
    site.await_error("hook", None)
    await_equal_tables(nodes)


def test_a_frozen_coordinator_sends_nothing_after_it_has_been_replaced(start, nodes):
    receiver, first = start.keep(Receiver()), coordinator(nodes)
    old, site = nodes.members[first], Site(nodes.members[(first + 1) % 3])
    site.add("hook", receiver.url(), to="team")
    receiver.replies = [HANG]
    for number in range(5):
        site.post(str(number))
    receiver.wait()
    old.halt()
    receiver.release()
    try:
        site.await_saved("hook")
    finally:
        old.signal(signal.SIGCONT)
    old.wait_log(msg="this node is no longer the coordinator")
    site.post("last")
    site.await_saved("hook")
    assert summary(receiver.requests) == [f"created {text}" for text in (0, 0, 1, 2, 3, 4, "last")]


def test_a_coordinator_sends_nothing_while_it_has_no_quorum(start, nodes):
    receiver, first = start.keep(Receiver()), coordinator(nodes)
    site, others = Site(nodes.members[first]), [(first + 1) % 3, (first + 2) % 3]
    site.add("hook", receiver.url(), to="team")
    receiver.replies = [HANG]
    site.post("first")
    site.post("second")
    receiver.wait()
    mark = site.server.log_length()
    for number in others:
        nodes.kill(number)
    site.server.wait_log(msg="the cluster has no quorum", after=mark, seconds=60)
    receiver.release()
    eventually(lambda: requests_of(site, site.server) == 1, "the first request ends")
    returned = time.monotonic()
    for number in others:
        nodes.back(number)
    site.await_saved("hook")
    assert summary(receiver.requests)[-1] == "created second" and receiver.requests[1].at > returned


def test_a_cluster_with_a_failing_webhook_writes_nothing_for_its_retries(start, nodes):
    receiver, site = start.keep(Receiver(status=500)), Site(nodes.members[coordinator(nodes)])
    site.add("hook", receiver.url(), to="team")
    site.post("first")
    for node in nodes.living():
        site.server = node
        site.await_error("hook", "the receiver responded with status 500")
    receiver.wait(3)
    before = [site.metrics(node)['herald_proposals_total{outcome="done"}'] for node in nodes.living()]
    receiver.wait(len(receiver.requests) + 1)
    assert [site.metrics(node)['herald_proposals_total{outcome="done"}'] for node in nodes.living()] == before
    for node in nodes.living():
        site.server = node
        site.await_problem("the webhook hook is failing because the receiver responded with status 500")


def test_after_a_recovery_the_waiting_account_events_are_followed_by_missed(start, nodes):
    receiver, site = start.keep(Receiver()), Site(nodes.members[0])
    site.add("hook", receiver.url(), accounts=True)
    site.pause("hook")
    site.change("alice", name="Before")
    nodes.kill(1)
    nodes.kill(2)
    recover(nodes, 0)
    nodes.await_ready()
    site.change("bob", name="After")
    site.resume("hook")
    requests = receiver.wait(3)
    assert summary(requests) == ["modify", "missed removed", "modify"]
    assert [one.json["data"].get("name") for one in requests] == ["Before", None, "After"]


def test_both_sides_of_a_split_send_and_the_merge_adds_missed(start, tmp_path):
    nodes, receiver = Cluster(start, tmp_path), start.keep(Receiver())
    site = Site(nodes.found(survive="5s"))
    site.add("hook", receiver.url(), to="team")
    site.add("accounts", receiver.url("/accounts"), accounts=True)
    site.pause("accounts")
    nodes.grow(3)
    nodes.await_voters(3)
    nodes.await_same()
    nodes.kill(1)
    nodes.kill(2)
    site.server.wait_log(msg="no quorum within the survive timeout: this node continues on its own", seconds=60)
    nodes.await_ready()
    site.post("alone")
    site.change("alice", name="Alone")
    site.await_saved("hook")

    nodes.kill(0)
    for number in (1, 2):
        nodes.back(number)
    nodes.await_ready()
    site.server = nodes.members[1]
    site.post("majority")
    site.await_saved("hook")

    nodes.back(0, survive="5s").wait_log("merged the changes", seconds=90)
    site.post("after")
    site.await_saved("hook")
    assert list(dict.fromkeys(summary(receiver.requests))) == [
        "created alone", "created majority", "missed removed", "created after"]
    site.resume("accounts")
    assert summary(receiver.wait(2, "/accounts")) == ["missed removed", "modify"]
