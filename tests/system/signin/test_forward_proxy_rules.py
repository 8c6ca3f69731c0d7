"""The rules by network, group and origin of docs/admin/proxy-rules.md, alone and together, behind real proxies."""

import re

import pytest
from herald_harness.protected_sites import (EXCEPTION, GROUP, NETWORK, PAGE, RULES_PAGE, Backend, ProtectedSites, every_proxy,
                                            needs_traefik)
from herald_harness.server import ROOT
from herald_harness.site_browser import await_page, enter_password, new_window

PREFLIGHT = "Requests from other origins"
ALL = EXCEPTION, NETWORK, GROUP, PREFLIGHT
ADMIN_PATHS = ("/admin", "/admin/users", "/ADMIN", "//admin", "/%61dmin", "/./admin", "/%2fadmin", "/admin;a", "/a/../admin",
               "/a/..;/admin", "/admin/..%2fa", "/a%2f%2e%2e%2fadmin", "/api/../admin")


def test_the_manual_has_no_untested_example():
    sections = [text for page in (PAGE, RULES_PAGE) for text in (ROOT / "docs" / page).read_text().split("\n## ")]
    assert {text.partition("\n")[0] for text in sections if re.search("```(nginx|caddyfile|yaml)", text)} == set(ALL)


@pytest.fixture
def sites(proxy, start, tmp_path):
    return ProtectedSites(start, tmp_path, proxy)


@pytest.mark.long
@pytest.mark.parametrize("examples", [[NETWORK], ALL], ids=["alone", "together"])
@every_proxy
def test_a_site_admits_only_signed_in_users_of_one_network(sites, examples, start):
    sites.example_values = {"192.168.0.0/16": "127.0.0.1/32"}
    sites.open(start(**sites.server_options), examples=examples)
    visitor, paths = sites.visitor(sites.add_member()), ["/", "/films/1", "/music/1", "/books/1", "/api/1"]
    assert [visitor.open(sites.tv + path).status for path in paths] == [200] * 5
    visitor.address = "127.0.0.2"
    for path in *paths, "/admin":
        assert visitor.request("GET", sites.tv + path, {"X-Forwarded-For": "127.0.0.1"}).status == 403, path
    assert len(sites.backend.paths) == 5 and visitor.open(f"{sites.files}/").status == 200


@pytest.mark.long
@pytest.mark.parametrize("examples", [[GROUP], ALL], ids=["alone", "together"])
@every_proxy
def test_a_path_admits_only_one_group(sites, examples, start):
    sites.example_values = {"192.168.0.0/16": "127.0.0.1/32"}
    sites.open(start(**sites.server_options), examples=examples)
    ann, bob = sites.add_member("ann"), sites.add_member("bob")
    for name, user in ("parents", ann), ("grandparents", bob), ("x,parents", bob), ("parents2", bob):
        group = sites.provider.manage("POST", "/v1/groups", {"name": name})
        sites.provider.manage("PUT", f"/v1/groups/{group['uuid']}/members/{user.uuid}", {})
    parent, child, url = sites.visitor(ann), sites.visitor(bob), f"{sites.tv}/admin/users?page=2"
    assert ("remote-user", "ann") in parent.open(url).identity
    assert parent.request("POST", url, body=b"text").echo["method"] == "POST"
    assert child.open(f"{sites.tv}/films/admin").status == 200 and sites.visitor().request("GET", url).status == 401
    for path in *ADMIN_PATHS, "/music/..%5cadmin":
        assert child.request("GET", sites.tv + path).status in (400, 403, 404), path
    assert child.request("GET", url, {"Remote-Groups": "parents"}).status == 403
    assert len(sites.backend.paths) == 3


@pytest.mark.long
@needs_traefik
@pytest.mark.parametrize("name", ["herald-site-tv", "websecure", "herald-check-tv"], ids=["service", "entry point", "middleware"])
def test_a_wrong_name_in_the_group_rule_for_traefik_closes_the_path(name, start, tmp_path):
    sites = ProtectedSites(start, tmp_path, "traefik")
    sites.example_values = {name: "misspelled"}
    sites.open(start(**sites.server_options), examples=[GROUP])
    child = sites.visitor(sites.add_member())
    assert child.open(f"{sites.tv}/").status == 200 and child.open(f"{sites.tv}/admin").status == 404
    for path in ADMIN_PATHS:
        assert child.request("GET", sites.tv + path).status in (400, 404), path
    assert sites.backend.paths == ["/"]


@pytest.mark.long
@every_proxy
def test_a_preflight_reaches_no_backend_even_if_its_rule_comes_last(sites, start):
    sites.examples_last = True
    sites.open(start(**sites.server_options), examples=[EXCEPTION, PREFLIGHT])
    headers = {"Origin": "https://dashboard.example.net", "Access-Control-Request-Method": "POST"}
    for path in "/", "/films/1", "/music/1", "/books/1", "/admin/1":
        assert sites.visitor().request("OPTIONS", sites.tv + path, headers).status in (200, 204), path
    assert sites.backend.paths == []


@pytest.mark.long
@every_proxy
def test_a_dashboard_posts_json_once_the_user_has_opened_the_site(sites, start):
    dashboard = f"https://tv.example.net:{start.keep(Backend(tls=sites.tls)).server_port}"
    sites.example_values = {"192.168.0.0/16": "127.0.0.1/32", "https://dashboard.example.net": dashboard}
    sites.backend.headers = {"Access-Control-Allow-Origin": dashboard, "Access-Control-Allow-Credentials": "true"}
    sites.open(start(**sites.server_options), examples=ALL)
    sites.provider.control("app_modify", name="tv", body={"allow_origin": [dashboard]})
    url, window, ann = f"{sites.tv}/films/1", new_window(start), sites.add_member()

    def post():
        window.go(dashboard)
        return window.run("""return fetch(arguments[0], {method: 'POST', credentials: 'include', body: '{}',
            headers: {'Content-Type': 'application/json'}}).then(({status}) => status, () => 'failed')""", url)

    for origin, statuses in (dashboard, (200, 204)), (sites.files, (401,)):
        headers = {"Origin": origin, "Access-Control-Request-Method": "POST"}
        assert sites.visitor().request("OPTIONS", url, headers).status in statuses
    sites.visitor().request("OPTIONS", url, {"Origin": dashboard})
    assert post() == "failed" and sites.backend.paths == []
    window.go(sites.tv)
    enter_password(sites, window, ann)
    await_page(window, f"{sites.tv}/", ann)
    assert post() == 200 and sites.backend.paths.count("/films/1") == 1
