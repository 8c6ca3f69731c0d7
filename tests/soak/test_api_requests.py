"""The long forms of tests/system/api/test_generated_requests.py. Unlike the other soak tests, they use the sanitized server."""

from functools import partial

import pytest
from herald_harness.api_objects import Site
from herald_harness.dice import new_dice
from herald_harness.failing_allocations import FailingAllocations
from herald_harness.generated_requests import operations
from herald_harness.network import network
from herald_harness.server import ROOT, Server


@pytest.fixture(autouse=True)
def sanitized_and_without_a_route(monkeypatch):
    monkeypatch.setenv("HERALDD", "build-asan/heraldd")
    monkeypatch.setattr(Server, "cheap_hash", ROOT / "build-asan" / "tests" / "cheap_hash.so")
    with network(0):
        yield


def test_every_operation_responds_as_documented_to_many_requests(start, tmp_path, row):
    every = operations(Site(start, tmp_path), new_dice())
    for operation in every:
        operation.check(invalid=None, valid=30, damaged=10, rounds=5)
    row("generated API requests", f"{sum(operation.sent for operation in every)} requests", "every response as documented")


@pytest.fixture(params=[1, 1000], ids=["one allocation", "all further allocations"])
def allocations(request, tmp_path):
    return FailingAllocations(tmp_path, request.param)


def test_every_operation_survives_failing_allocations(start, tmp_path, allocations, row):
    for operation in operations(Site(start, tmp_path, **allocations.options), new_dice()):
        usual = allocations.check_operation(operation)
        for data in [operation.encode(operation.valid(usual)) for _ in range(20)]:
            allocations.during(partial(operation.exchange, data))
            while allocations.failed:
                allocations.during(partial(operation.exchange, data))
    assert allocations.total > 1000
    row(f"API, {allocations.in_a_row} failed in a row", f"{allocations.total} requests without memory", "no incomplete response")


def test_openid_connect_and_pages_survive_failing_allocations(start, tmp_path, allocations):
    """docs/openapi.yaml does not list these routes."""
    site = Site(start, tmp_path, **allocations.options)
    app, cookie, scope = site.add_app(), site.session(site.administrator)["Cookie"], "openid profile email groups offline_access"
    site.add_group(site.administrator)
    tokens = partial(site.tokens, app, cookie, scope=scope)

    for path in "/", "/signin", "/.well-known/openid-configuration", "/oauth/jwks", "/oauth/authorize", "/oauth/logout":
        allocations.check_read(partial(site.request, "GET", path))
    allocations.check_read(partial(site.authorize, app))
    allocations.check_read(partial(site.authorize, app, cookie, response_mode="form_post"))
    allocations.check_read(partial(site.userinfo, tokens()))
    allocations.check_read(partial(site.post, "/oauth/introspect", app, token=tokens()["access_token"]))
    assert allocations.successes(lambda: partial(site.redeem, app, site.code(app, cookie, scope=scope)))
    assert allocations.successes(lambda: partial(site.refresh, app, tokens()))
    assert allocations.successes(lambda: partial(site.post, "/oauth/revoke", app, token=tokens()["refresh_token"]))
