"""Generated requests for every operation of docs/openapi.yaml, and failing allocations. tests/soak has longer runs of both.

Generated requests run in a network namespace without a route, because they can name addresses that the server calls."""

import pytest
from herald_harness.api_objects import Site
from herald_harness.dice import new_dice
from herald_harness.failing_allocations import FailingAllocations
from herald_harness.generated_requests import operations
from herald_harness.network import network
from herald_harness.openid import Provider


def test_every_operation_responds_as_documented_to_valid_and_invalid_requests(start, tmp_path):
    with network(0):
        for operation in operations(Site(start, tmp_path), new_dice(1)):
            operation.check(invalid=5, valid=6, damaged=2)


@pytest.mark.sanitize
def test_a_failed_allocation_causes_neither_a_crash_nor_an_incomplete_response(start, tmp_path):
    allocations = FailingAllocations(tmp_path)
    site = Provider(start(**allocations.options))
    path, chief = f"/v1/apps/{site.add_app().name}", site.add_admin()

    allocations.check_read(lambda: site.request("GET", path, token=site.admin))
    assert allocations.successes(lambda: lambda: site.request("PATCH", path, {"stream": True, "rooms": None}, user=chief.basic))
    allocations.check_read(lambda: site.request("GET", "/oauth/jwks"))
    allocations.check_read(lambda: site.request("GET", path))  # This is refused.
    allocations.check_read(lambda: site.request("GET", "/v1/servers", token=site.admin))
    app = site.add_app(groups=[site.add_group(chief)["name"]]).name
    users = f"/v1/identities?app={app}&begins={chief.login}&without=second_factor&order=login&activity=true&groups=true"
    allocations.check_read(lambda: site.request("GET", users, token=site.admin))
    allocations.successes(lambda: lambda: site.request("POST", "/v1/import?preview=true", b"login\nann\n", token=site.admin))
    assert allocations.total > 50
