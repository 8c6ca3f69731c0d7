"""The last activity on three nodes: the number of writes, shutdowns, and a merge."""

from contextlib import closing
from email.utils import parsedate_to_datetime

import pytest
from herald_harness import Http, eventually
from herald_harness.cluster import Cluster, await_health, needs_etcd
from herald_harness.directory import OPTIONS, Ldap, user_dn
from herald_harness.forward import Site
from herald_harness.http import encode_request
from herald_harness.last_active import Calendar, count_writes
from herald_harness.lifetimes import Sessions
from herald_harness.network import network
from herald_harness.survival import Surviving

ISSUER = "https://id.example.org"

pytestmark = needs_etcd


def upgraded_provider(node):
    provider = Sessions(node, ISSUER)
    eventually(lambda: "account_history" in provider.request("GET", "/v1/features").json.get("features", []), "the batch level")
    return provider


@pytest.mark.parametrize("count, rounds", [(4, 10), pytest.param(100, 100, marks=pytest.mark.long)])
def test_many_binds_and_checks_cause_one_write_that_reaches_every_node(start, tmp_path, count, rounds):
    calendar = Calendar(tmp_path)
    cluster = Cluster.of_three(lambda **options: start(address=ISSUER, env=calendar.env, **OPTIONS, **options), tmp_path)
    node, *others = cluster.members
    provider = upgraded_provider(node)
    provider.add_app(directory=True)
    site, users = Site(provider), [provider.add_user() for _ in range(count)]
    cookies = [site.enter(provider.keep(user)) for user in users]

    def writes():
        return sum(count_writes(each, provider.admin) for each in cluster.members)

    def use_accounts(times):
        with closing(Ldap(node)) as ldap, Http(node) as proxy:
            for user, cookie in list(zip(users, cookies)) * times:
                assert ldap.bind(user_dn(user.login), user.password) == 0
                proxy.send(encode_request("GET", site.route, Cookie=cookie, X_Forwarded_Uri="/"))
                assert proxy.answer().status == 200

    def on_day(day):
        return {user.login: day for user in users}

    def begin_day(day):
        """Waits for the flush that the jump of the clock causes, so that the next flush is an hour away."""
        witness = provider.add_user()
        assert provider.basic(witness, witness.password).status == 200
        cluster.await_time(calendar.go_to(day))
        eventually(lambda: witness.login in calendar.days(node), "the flush")
        provider.manage("DELETE", f"/v1/identities/{witness.uuid}")

    begin_day(1)
    before = writes()
    use_accounts(rounds)
    assert (writes(), calendar.days(node)) == (before, on_day(0))
    cluster.await_time(calendar.go_to(1, 2))
    for each in cluster.members:
        calendar.await_days(each, on_day(1))
        listed = provider.at(each).request("GET", f"/v1/identities?activity=true&limit={count}", token=provider.admin)
        today = parsedate_to_datetime(listed.header("date")).date().isoformat()
        assert [user["last_active"] for user in listed.json["identities"]] == [today] * count
    eventually(lambda: writes() > before, "the write is counted")
    assert writes() == before + 1
    assert node.count_log("event=signed_in .*protocol=ldap") == count

    begin_day(2)
    use_accounts(1)
    assert calendar.days(node) == on_day(1)
    node.stop()
    for each in others:
        calendar.await_days(each, on_day(2))


@pytest.mark.open
@pytest.mark.long
def test_a_node_without_quorum_serves_users_and_stops(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    provider = upgraded_provider(cluster.members[0])
    user = provider.add_user()
    cluster.kill(1)
    cluster.kill(2)
    await_health(provider.server, 503, "unreachable")
    assert provider.basic(user, user.password).status == 200
    provider.server.signal(15)
    assert provider.server.wait_exit() == 0
    assert not Calendar(tmp_path).days(provider.server)


@pytest.mark.long
def test_a_merge_keeps_the_activity_of_both_sides(start, tmp_path):
    calendar = Calendar(tmp_path)
    with network(3) as machines:
        cluster = Surviving.founded(lambda **options: start(env=calendar.env, **options), tmp_path, machines)
        provider = upgraded_provider(cluster.members[0])
        here, there = provider.add_user(), provider.add_user()
        cluster.await_same()
        cluster.cut_off(2)
        alone = provider.at(cluster.goes_on(2))
        newcomer = alone.add_user()
        for side, user in (provider, here), (alone, there), (alone, newcomer):
            side.sign_in(user)
        cluster.come_together()
        for node in cluster.members:
            calendar.await_days(node, {user.login: 0 for user in (here, there, newcomer)})
        cluster.stop()
