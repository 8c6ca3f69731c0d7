"""scripts/bench ldap compares equal answers, and judges its targets. These tests never judge speed."""

import argparse
import contextlib
import os

import pytest
from herald_harness.bench_inquire import package_of
from herald_harness.server import binary
from ldap_searches import ldap_page, ldap_runs
from ldap_searches.searches import CHANGING, GROUPS, LARGE, SEARCHES, SLAPD, SMALL
from shared import peers
from shared.common import HERALD, Failed
from shared.earlier import EARLIER
from shared.figures import NOT_MET


def results(case, costs):
    return {"sizes": {SMALL: 2000, LARGE: 20000}, "runs": [
        {"case": case, "variant": size, "system": system, "result": {"server_cpu_us": cost, "entries": 1, "disturbed": False}}
        for (system, size), cost in costs.items()]}


@pytest.mark.parametrize("case, costs, missed", [
    ("share-2", {}, 0), ("share-2", {(SLAPD, SMALL): 99}, 1), ("share-2", {(SLAPD, LARGE): 199}, 1),
    ("share-2", {(HERALD, SMALL): 99}, 1), ("share-2", {(EARLIER, LARGE): 1}, 0), ("changed", {(SLAPD, LARGE): 1}, 0),
    ("contacts-part", {(SLAPD, LARGE): 100, (SLAPD, SMALL): 1}, 0), ("contacts-part", {(SLAPD, LARGE): 99}, 1),
    ("gitea-groups", {(SLAPD, LARGE): 40}, 0), ("gitea-groups", {(SLAPD, LARGE): 39}, 1),
    ("sssd-staff", {(SLAPD, LARGE): 199}, 1),
    ("sssd-staff", {(HERALD, CHANGING): 9, (EARLIER, CHANGING): 9}, 0),
    ("sssd-staff", {(HERALD, CHANGING): 9, (EARLIER, CHANGING): 8}, 1)])
def test_each_target_is_missed_just_beyond_its_bound(case, costs, missed):
    at_the_bounds = {(HERALD, SMALL): 100, (SLAPD, SMALL): 100, (HERALD, LARGE): 200, (SLAPD, LARGE): 200}
    assert ldap_page.targets(results(case, at_the_bounds | costs)).count(NOT_MET) == missed


@pytest.mark.long
@pytest.mark.skipif(0 not in os.sched_getaffinity(0), reason="the benchmark pins its servers to the first core")
def test_openldap_returns_the_same_entries_for_every_search_and_a_difference_is_noticed(tmp_path):
    package_of(SLAPD, peers.ROLLS[SLAPD])
    arguments = argparse.Namespace(rolls=tmp_path, earlier=None, heraldd=str(binary()), systems=[HERALD, SLAPD])
    with contextlib.ExitStack() as stack:
        organization = ldap_runs.start(stack, 60, arguments)
        for search in SEARCHES:
            for system in HERALD, SLAPD:
                found = organization.measure(system, search, 0.02, CHANGING in search.variants)["entries"]
                assert (found > 0) == (search.name not in ("changed", "contacts-absent")), search.name
        assert organization.servers[HERALD].clients[GROUPS].bind("uid=admin,ou=people,dc=bench", "wrong") != 0
        staff = next(search for search in SEARCHES if search.name == "staff")
        with pytest.raises(Failed, match="returned 50"):
            organization.measure(HERALD, staff, 0)
        organization.round, organization.answers = (staff.name, 2), [[("cn=another", {})]]
        with pytest.raises(Failed, match="different entries"):
            organization.measure(SLAPD, staff, 0)
