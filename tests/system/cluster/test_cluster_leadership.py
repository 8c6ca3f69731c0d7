"""etcd drops all writes while it transfers its leadership. These tests cover when a transfer starts, and what users see."""

import re
import signal
import threading
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import eventually
from herald_harness.cluster import Writer, needs_etcd
from herald_harness.cluster_admin import status_of
from herald_harness.faults import OnDisks
from herald_harness.freezer import send_signal
from herald_harness.openid import Provider
from herald_harness.replicas import await_equal_digests, reports

pytestmark = needs_etcd

ISSUER = "https://id.example.org"
TRANSFER = "starts to transfer leadership to"
SLOW = "writes are slow on this node"


def leader(cluster):
    """Returns the number of the node whose etcd leads, or None until the log of every running node shows that election."""
    latest = {number: re.findall(r"became (\w+) at term (\d+)", server.log_text())[-1]
              for number, server in enumerate(cluster.members) if server}
    if len({term for _, term in latest.values()}) > 1:
        return None
    return next((number for number, (role, _) in latest.items() if role == "leader"), None)


def choose_coordinator(cluster, number):
    assert cluster.elect(f"chain {cluster.told(number)['name']}").status < 300


@pytest.fixture
def cluster(start, tmp_path):
    """Three voters whose etcd logs its elections. Node 1 is the coordinator and the etcd leader."""
    cluster = OnDisks.of_three(lambda **options: start(address=ISSUER, **options), tmp_path)
    choose_coordinator(cluster, 1)
    eventually(lambda: cluster.members[1].count_log(msg="this node is now the coordinator") and leader(cluster) == 1,
               "the etcd of the coordinator leads")
    return cluster


@pytest.mark.long
def test_a_new_coordinator_starts_no_comparison_of_the_databases_while_clients_fail_over(cluster):
    def applied():
        return sorted(report["applied"] for report in reports(survivor))[-2]
    survivor = cluster.members[0]
    await_equal_digests(cluster, 0)
    moment, site = reports(survivor)[0]["moment"], Provider(survivor, ISSUER)
    assert cluster.elect(f"chain {cluster.told(1)['name']},{cluster.told(2)['name']}").status < 300
    cluster.kill(1)
    cluster.members[2].wait_log(msg="this node is now the coordinator")
    for _ in range(3):  # The survivors would report a new digest with their progress.
        before = applied()
        site.add_user()
        eventually(lambda: applied() > before, "both survivors report their progress")
    assert {report["moment"] for report in reports(survivor)} == {moment}
    cluster.back(1)
    await_equal_digests(cluster, moment)


@pytest.mark.long
def test_a_new_leader_does_not_transfer_the_leadership_to_a_coordinator_that_has_stopped(cluster):
    survivors = {server: server.log_length() for server in (cluster.members[0], cluster.members[2])}
    dead = re.search(r"(\w+) became leader at term", cluster.members[1].log_text())[1]
    cluster.members[1].halt()  # Its connections stay open, so the others still count it as online.
    send_signal(cluster.members[1].children(), signal.SIGKILL)
    eventually(lambda: any(server.count_log(msg="this node is now the coordinator", after=mark)
                           for server, mark in survivors.items()), "another node is the coordinator")
    cluster.kill(1)
    assert [server.count_log(f"{TRANSFER} {dead}", after=mark) for server, mark in survivors.items()] == [0, 0]


@pytest.mark.long
def test_the_leadership_follows_the_coordinator_only_after_a_stopped_voter_is_known_to_be_offline(cluster):
    mark = cluster.members[1].log_length()
    cluster.kill(2)
    choose_coordinator(cluster, 0)
    eventually(lambda: cluster.told(2)["state"] == "away", "the stopped voter is offline")
    assert cluster.members[1].count_log(TRANSFER, after=mark) == 0
    eventually(lambda: leader(cluster) == 0, "the etcd of the new coordinator leads", 30)


@pytest.mark.long
def test_users_sign_in_to_applications_while_the_leadership_moves(cluster):
    """etcd refuses requests for the moment in which it has no leader. That is no loss of quorum."""
    cluster.await_ready()
    first = Provider(cluster.members[0], ISSUER)
    app, user = first.add_app(), first.add_user()
    cookie, ended = first.sign_in(user), first.sign_in(user)
    first.sign_out(ended)  # A node asks etcd whether it has missed a session that it does not know.
    cluster.await_same()
    finished = threading.Event()

    def sign_in(node):
        assert node.accepts(node.tokens(app, cookie))

    def open_login_page(node):
        assert node.proceed(node.pending(node.authorize(app, ended)), ended)["step"] == "sign_in"
        assert node.request("GET", "/health/ready").status == 200

    def repeat(action, server):
        node = first.at(server)
        while not finished.is_set():
            action(node)

    def move_to(number):
        """On a busy machine, a node can find its writes slow, and then declines the leadership for a minute."""
        choose_coordinator(cluster, number)
        eventually(lambda: leader(cluster) == number or cluster.members[number].count_log(SLOW),
                   "the etcd of the new coordinator leads", 30)

    elections = cluster.leaders()
    for disk in cluster.disks:
        disk.delay(0.01)  # An election waits for several syncs.
    with ThreadPoolExecutor(6) as pool:
        users = [pool.submit(repeat, action, server) for action in (sign_in, open_login_page) for server in cluster.members]
        try:
            for number in (0, 2, 1) * 2:
                move_to(number)
        finally:
            finished.set()
    for user in users:
        user.result()
    moves = cluster.leaders() - elections
    if 0 < moves < 6 and any(server.count_log(SLOW) for server in cluster.members):
        pytest.skip("the machine is so busy that nodes declined the leadership")
    assert moves >= 6


@pytest.mark.long
def test_frequent_elections_are_a_problem_that_names_stalling_disks(cluster):
    writer = Writer(cluster, "user")
    writer.start()

    def stall_the_leader():
        number = eventually(lambda: (found := leader(cluster)) is not None and [found], "etcd has a leader")[0]
        cluster.disks[number].delay(1.5, overlapping=True)
        eventually(lambda: leader(cluster) != number, "the stall ends the leadership")
        cluster.disks[number].delay(0)
        made = len(writer.made)
        eventually(lambda: len(writer.made) > made + 50, "writes continue")
        return "etcd's leader has changed five times" in (status := status_of(cluster, 0)) and status
    try:
        assert "problems: none" in status_of(cluster, 0)
        assert "check the voters for disks that stall" in eventually(stall_the_leader, lambda: status_of(cluster, 0), 120)
    finally:
        writer.stop()
