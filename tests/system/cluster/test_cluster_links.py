"""The links between the nodes of a cluster: with the option `connect`, and when they are missing."""

import pytest
from herald_harness import control, Http, admin, eventually, frozen
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.command import herald_run
from herald_harness.rooms import Pupil, School

pytestmark = needs_etcd


def children_of(outside, token):
    """Returns the addresses of the servers that have dialled `outside`."""
    servers = ask(outside, "GET", "/v1/servers", headers={"Authorization": "Bearer " + token})[1]["servers"]
    return [server["address"] for server in servers if server["parent"] == servers[0]["id"]]


def test_only_the_coordinator_dials_out_and_rooms_reach_every_node(start, tmp_path):
    outside = start()
    cluster = Cluster(start, tmp_path)
    connect = {"connect": outside.address, "secret": outside.secret}
    nodes = [cluster.found(**connect), cluster.join(**connect), cluster.join(**connect)]
    cluster.await_ready()
    school = School(nodes[0], {"team": ["ann", "bob"]})
    cluster.await_all_on()
    token = admin(outside)
    subscribers = [Pupil.staying(node, school["bob"]) for node in nodes]
    for coordinator in (0, 2):
        assert cluster.elect(f"chain {cluster.told(coordinator)['name']}", school.token).status < 300
        expected = [nodes[coordinator].address]
        eventually(lambda expected=expected: children_of(outside, token) == expected, "only the coordinator dials out", 60)
        for number, node in enumerate(nodes):
            with Http(node) as http:
                assert http.post("/v1/activities?to=team", {"n": number}, user=school["ann"].user).status == 202
            for subscriber in subscribers:
                subscriber.hears(number, "team")
    # A busy machine can cause another election.
    assert nodes[1].count_log(f"peer={outside.address}") == 0 or nodes[1].count_log(msg="this node is now the coordinator")


@pytest.mark.long
def test_a_missing_link_appears_in_status_and_health(start, tmp_path, home):
    cluster = Cluster(start, tmp_path)
    first = cluster.found()
    cluster.grow(2)

    def trouble():
        status, health = ask(first, "GET", "/health/ready")
        return health.get("trouble", "") if status == 200 else health["detail"]

    first.wait_log(msg="link up")
    with frozen(cluster.members[1], "core"):  # Its links fall silent, but another thread keeps it online in the cluster.
        eventually(lambda: "no link to s2" in trouble(), trouble, 60)
        assert "no link to s2" in herald_run(home, "cluster", "status", "--server", f"http://127.0.0.1:{first.http_port}").stdout
        problem, = control(first, command="status")["status"]["problems"][:1]
        assert problem["name"] == "cluster" and problem["remedy"].startswith("check that the nodes reach")
        first.wait_log("problem=cluster .*no link to s2")
    eventually(lambda: trouble() == "", trouble, 60)
