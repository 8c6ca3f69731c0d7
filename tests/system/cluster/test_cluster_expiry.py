"""The coordinator disables expired accounts, but never by its own clock alone."""

import pytest
from herald_harness import control, eventually, new_name
from herald_harness.cluster import await_health, needs_etcd
from herald_harness.cluster_admin import recover
from herald_harness.expiry import after, await_delay, await_disabled, delay_of, expire_another, is_disabled, path_of
from herald_harness.factors import Site
from herald_harness.faults import Clocked
from herald_harness.lifetimes import DAY, HOUR
from herald_harness.network import network
from herald_harness.replicas import await_equal_tables
from herald_harness.survival import Surviving

pytestmark = needs_etcd

YEAR = 365 * DAY


def site_at(node):
    site = Site(node)
    eventually(lambda: "leavers" in site.manage("GET", "/v1/features")["features"], "all nodes have reported")
    return site


def elect(cluster, name):
    assert cluster.elect(f"chain {name}").status in (200, 201)
    eventually(lambda: cluster.status()["coordinator"] == name, f"{name} coordinates")


@pytest.mark.long
@pytest.mark.parametrize("restarts", [False, True])
def test_a_node_a_year_ahead_of_two_others_disables_nobody_early(start, tmp_path, restarts):
    cluster = Clocked.of_three(start, tmp_path)
    site = site_at(cluster.members[0])
    user = site.add_user(expires_at=after(30 * DAY))
    token = site.control("expiring_token_add", label="short", expires_at=after(DAY))["token"]
    name = cluster.told(2)["name"]  # Nodes that join together are named in the order of their arrival.
    elect(cluster, "s1" if restarts else name)
    if restarts:
        cluster.kill(2)
    cluster.clocks[2].jump(YEAR)
    wrong = cluster.back(2) if restarts else cluster.members[2]
    await_health(wrong, 503, "a minute ahead")
    for hours, preferred in enumerate([name, "s1", name]):
        cluster.clocks[2].jump(YEAR + 2 * hours * HOUR)
        assert cluster.elect(f"chain {preferred}").status == 200
        eventually(lambda: cluster.status()["coordinator"] == "s1", "a node with the right time coordinates")
        expire_another(site)
        assert "disabled" not in site.at(wrong).request("GET", path_of(user), token=token).json
    assert site.at(wrong).request("GET", "/v1/status", token=token).status == 200
    cluster.kill(2)
    eventually(lambda: cluster.status()["coordinator"] not in (None, name), "another node coordinates")
    cluster.await_ready()
    expire_another(site)
    await_equal_tables(cluster)


@pytest.fixture
def pair(start, tmp_path):
    cluster = Clocked(start, tmp_path)
    cluster.found()
    cluster.join()
    cluster.await_ready()
    elect(cluster, "s1")
    return cluster


def test_a_coordinator_a_year_ahead_of_its_only_peer_disables_nobody_early_even_after_the_hour(pair):
    site = site_at(pair.members[0])
    user = site.add_user(expires_at=after(30 * DAY))
    pair.clocks[0].jump(YEAR)
    await_delay(site, "the clock jumped")
    pair.clocks[0].jump(YEAR + 2 * HOUR)
    await_delay(site, "not by the other nodes' clocks")
    expire_another(site)
    assert not is_disabled(site, user) and site.session(user).status == 201


@pytest.mark.long
def test_a_node_that_starts_a_year_ahead_of_its_only_peer_disables_nobody_early_even_without_that_peer(pair):
    site = site_at(pair.members[0])
    user = site.add_user(expires_at=after(30 * DAY))
    pair.members[0].stop()
    pair.clocks[0].jump(YEAR)
    site = site.at(pair.back(0))
    await_delay(site, "the clock jumped")
    pair.clocks[0].jump(YEAR + 2 * HOUR)
    await_delay(site, "not by the other nodes' clocks")
    pair.kill(1)
    site.server.wait_log("s2 has not responded", seconds=60)  # The peer's last response is outdated by then.
    expire_another(site)
    site.server.stop()
    site = site.at(pair.back(0))
    await_delay(site, "the clock jumped")
    pair.clocks[0].jump(YEAR + 4 * HOUR)
    expire_another(site)
    assert not is_disabled(site, user) and site.session(user).status == 201
    await_delay(site, "no other node confirms")
    pair.clocks[0].jump(0)
    expire_another(site)
    assert not is_disabled(site, user) and not delay_of(site)


@pytest.mark.long
@pytest.mark.parametrize("number", [0, 1], ids=["coordinator", "recovered follower"])
def test_a_jump_before_any_account_has_a_date_stays_in_doubt_until_an_admin_confirms_it(pair, number):
    site = site_at(pair.members[0]).at(pair.members[number])
    pair.clocks[number].jump(YEAR)
    pair.kill(1 - number)
    if number == 1:
        recover(pair, 1)
        pair.await_ready()
    else:
        site.server.wait_log("s2 has not responded", seconds=60)
    user = site.add_user(expires_at=after(30 * DAY))
    eventually(lambda: delay_of(site) or is_disabled(site, user), "the node has seen the date")
    pair.clocks[number].jump(YEAR + 4 * HOUR)
    expire_another(site)
    assert not is_disabled(site, user) and delay_of(site)
    site.server.stop()
    (site.server.directory / "last_running").write_text(after(YEAR).replace(".000", "") + "\n")
    site = site.at(pair.back(number))
    await_disabled(site, user)


@pytest.mark.long
def test_a_jump_of_both_clocks_is_trusted_after_the_hour(pair):
    site = site_at(pair.members[0])
    user = site.add_user(expires_at=after(30 * DAY))
    for clock in pair.clocks:
        clock.jump(YEAR)
    await_delay(site, "the clock jumped")
    assert not is_disabled(site, user) and site.session(user).status == 201
    for clock in pair.clocks:
        clock.jump(YEAR + 2 * HOUR)
    await_disabled(site, user)


def jump_together(pair):
    for clock in reversed(pair.clocks):
        clock.jump(YEAR)
    pair.members[0].wait_log("another node confirms the jump")


@pytest.mark.long
def test_a_confirmed_jump_is_trusted_although_the_peer_stops_within_the_hour(pair):
    site = site_at(pair.members[0])
    user = site.add_user(expires_at=after(30 * DAY))
    jump_together(pair)
    pair.kill(1)
    site.server.wait_log("s2 has not responded", seconds=60)
    assert not is_disabled(site, user) and site.session(user).status == 201
    pair.clocks[0].jump(YEAR + 2 * HOUR)
    await_disabled(site, user)


@pytest.mark.long
def test_a_peer_that_falls_a_year_behind_does_not_lower_the_trusted_time(pair):
    site = site_at(pair.members[0])
    jump_together(pair)  # This shows that the nodes have compared their clocks.
    for clock in reversed(pair.clocks):
        clock.jump(YEAR + 2 * HOUR)
    await_disabled(site, site.add_user(expires_at=after(YEAR + HOUR)))
    eventually(lambda: not delay_of(site), "the nodes agree")
    pair.clocks[1].jump(0)
    eventually(lambda: site.add_user(expires_at=after(DAY)) and delay_of(site), "the node has seen its peer's time")
    user = site.add_user(expires_at=after(DAY))
    pair.kill(1)
    site.server.wait_log("s2 has not responded", seconds=60)
    site.server.stop()
    await_disabled(site.at(pair.back(0)), user)


@pytest.mark.long
def test_a_follower_a_year_ahead_has_no_effect_and_a_cluster_catches_up_after_a_night(pair):
    site = site_at(pair.members[0])
    user = site.add_user(expires_at=after(5 * HOUR))
    for ahead in YEAR, YEAR + 2 * HOUR:
        pair.clocks[1].jump(ahead)
        expire_another(site)
    assert not is_disabled(site, user) and site.session(user).status == 201
    for number in 1, 0:
        pair.kill(number)
        pair.clocks[number].jump(12 * HOUR)
    site = site.at(pair.back(0))
    pair.back(1)
    pair.await_ready()
    await_disabled(site, user)
    await_equal_tables(pair)


@pytest.mark.long
def test_a_merge_keeps_the_earlier_date_and_the_expiry_of_a_token(start, tmp_path):
    early, late = after(DAY), after(2 * DAY)
    with network(3) as machines:
        cluster = Surviving.founded(start, tmp_path, machines)
        site = site_at(cluster.members[1])
        users = [site.add_user(), site.add_user()]
        await_equal_tables(cluster)
        cluster.cut_off(0)
        alone = site_at(cluster.goes_on(0))
        for user, here, there in zip(users, (early, late), (late, early)):
            alone.change_user(user, expires_at=here)
            site.change_user(user, expires_at=there)
        users.append(alone.add_user(expires_at=early))
        token = alone.control("expiring_token_add", label=new_name(), expires_at=late)
        cluster.come_together()
        await_equal_tables(cluster)
        assert [site.manage("GET", path_of(user))["expires_at"] for user in users] == [early] * 3
        assert [each["expires_at"] for each in site.control("token_list")["tokens"] if each["id"] == token["id"]] == [late]
        assert [change["uuid"] for change in control(alone.server, command="cluster_conflicts")["changes"]] == [users[1].uuid]
