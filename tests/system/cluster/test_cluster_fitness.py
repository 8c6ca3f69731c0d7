"""A node whose database or clock fails is unfit. It leaves the load balancer, and another node does the coordinator's work."""

import contextlib
import itertools

import pytest
from herald_harness import Http, admin, eventually
from herald_harness.clock import Deadline
from herald_harness.cluster import Cluster, ask, await_health, needs_etcd
from herald_harness.cluster_admin import await_status
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.factors import ADDRESS
from herald_harness.failing_database import FailingNodes
from herald_harness.lifetimes import DAY
from herald_harness.logouts import LogoutReceiver
from herald_harness.openid import Provider, sid_of
from herald_harness.places import Volume
from herald_harness.replicas import reports

pytestmark = needs_etcd

REPLACEMENT_S = 30
# Each fault has its name in the API, a part of the health check's reason, and a part of the status on the other nodes.
FAULTS = {"read_only": ("failing", "writes are currently rejected", "the database of this node rejects writes"),
          "hung": ("hung", "has not finished for ten seconds", "has not finished for ten seconds"),
          "outvoted": ("wrong_clock", "a minute behind the other nodes", "a minute behind the other nodes")}
logins = (f"user{number}" for number in itertools.count())


@pytest.fixture
def cluster(start, tmp_path):
    return FailingNodes.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)


@contextlib.contextmanager
def failing(cluster, number, fault):
    if fault != "outvoted":
        with getattr(cluster.databases[number], fault)():
            yield
        return
    cluster.clocks[number].jump(-30 * DAY)
    yield
    cluster.clocks[number].jump(0)


def write(node):
    """A fault of the database shows with the next write that the node applies."""
    eventually(lambda: ask(node, "POST", "/v1/identities", {"login": next(logins)})[0] == 201, "a write succeeds")


def fitness_of(node, name):
    with Http(node) as http:
        return next(one["fitness"] for one in http.get("/v1/cluster?election=true").json["members"] if one["name"] == name)


def await_coordinator(cluster, *names, seconds=None):
    def agreed():
        seen = {cluster.status(node)["coordinator"] for node in cluster.living()}
        return len(seen) == 1 and seen <= set(names) and seen.pop()
    return eventually(agreed, lambda: f"one of {names} coordinates: {cluster.status()}", seconds)


def count_elections(cluster):
    return sum(node.count_log("this node is now the coordinator") for node in cluster.members)


def choose_rule(cluster, rule):
    """Returns the name of the coordinator that the rule prefers."""
    if rule != "stable":
        assert cluster.elect(rule).status == 201
    if rule == "random":
        return await_coordinator(cluster, f"s{max(range(1, 4), key=lambda rank: drawn_number(cluster, rank))}")
    return await_coordinator(cluster, {"stable": "s1", "rank": "s1", "bully": "s3", "chain s2 s3": "s2"}[rule])


def drawn_number(cluster, rank):
    server = cluster.members[cluster.number_of(f"s{rank}")]
    return next(one["number"] for one in reports(server) if one["http"].endswith(f":{server.http_port}"))


def check_replacement(cluster, name, fault):
    """Breaks the coordinator `name`, and returns the name of its successor."""
    state, reason, advice = FAULTS[fault]
    number = cluster.number_of(name)
    broken, healthy = cluster.members[number], cluster.members[(number + 1) % 3]
    site = Provider(healthy, ADDRESS)
    with LogoutReceiver(site) as application:
        leaver = site.add_user()
        tokens = site.tokens(application.app, site.sign_in(leaver))
        with failing(cluster, number, fault):
            site.change_user(leaver, disabled=True)
            successor = await_coordinator(cluster, *{"s1", "s2", "s3"} - {name}, seconds=REPLACEMENT_S)
            assert application.await_sessions() == {sid_of(tokens): leaver.uuid}
            await_health(broken, 503, reason)
            await_health(healthy, 200, "ready")  # etcd's leadership is moving too.
            assert fitness_of(healthy, name) == state
            assert advice in cluster.told(number)["trouble"]
            await_status(cluster, (number + 1) % 3, advice)
    await_health(broken, 200)
    eventually(lambda: {fitness_of(node, name) for node in cluster.members} == {"recovering"}, f"all see that {name} recovers")
    return successor


def test_a_coordinator_with_a_read_only_database_is_replaced_and_does_not_take_the_role_back_at_once(cluster, home):
    successor = check_replacement(cluster, choose_rule(cluster, "stable"), "read_only")
    node = cluster.members[cluster.number_of(successor)]
    status = herald_run(home, "cluster", "status", HERALD_SERVERS=url(node))
    assert status.returncode == DONE and status.stdout.count("was unfit within the last minute") == 1
    refused = herald_run(home, "cluster", "transfer", "s1", HERALD_SERVERS=url(node), HERALD_TOKEN=admin(node))
    assert refused.returncode == REFUSED and "s1 was unfit within the last minute" in refused.stderr
    assert cluster.status(node)["coordinator"] == successor


@pytest.mark.long
@pytest.mark.parametrize("rule", ["stable", "bully", "random", "rank", "chain s2 s3"])
def test_each_rule_replaces_a_coordinator_that_hangs_is_read_only_or_is_outvoted(cluster, rule):
    """The third successor is still recovering from the first fault."""
    coordinator = choose_rule(cluster, rule)
    for fault in "hung", "read_only", "outvoted":
        coordinator = check_replacement(cluster, coordinator, fault)


@pytest.mark.long
def test_a_disk_that_flaps_for_a_minute_causes_two_elections(cluster):
    choose_rule(cluster, "rank")
    healthy, before, minute, states = cluster.members[1], count_elections(cluster), Deadline(60), []
    with cluster.databases[0].flapping():
        while not minute.passed():
            write(healthy)
            states.append(fitness_of(healthy, "s1"))
    assert [state for state, _ in itertools.groupby(states)].count("failing") >= 3
    assert count_elections(cluster) == before + 1
    await_coordinator(cluster, "s1", seconds=120)
    assert count_elections(cluster) == before + 2


@pytest.mark.long
def test_the_rule_alone_decides_if_no_node_is_fit(cluster):
    choose_rule(cluster, "bully")
    with contextlib.ExitStack() as faults:
        for database in cluster.databases:
            faults.enter_context(database.read_only())
        assert ask(cluster.members[0], "POST", "/v1/identities", {"login": "late"})[0] == 503
        eventually(lambda: {fitness_of(cluster.members[0], f"s{rank}") for rank in (1, 2, 3)} == {"failing"}, "no node is fit")
        await_coordinator(cluster, "s3")
    cluster.await_ready()
    write(cluster.members[0])


@pytest.mark.long
def test_an_idle_standby_on_an_aborted_file_system_is_unfit(start, tmp_path):
    cluster, disk = Cluster(lambda **options: start(voters=1, **options), tmp_path), start.keep(Volume(tmp_path / "disk", "400m"))
    first = cluster.found()
    standby = cluster.join(data=disk.directory, under=disk.under)
    cluster.await_ready()
    assert cluster.role(1) == "standby"
    with disk.aborted():
        await_health(standby, 503, "the disk is read-only")
        eventually(lambda: fitness_of(first, "s2") == "failing", "the other node knows that the standby is unfit")
        assert cluster.is_ready(first)
    cluster.await_ready()
