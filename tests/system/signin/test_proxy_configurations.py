"""Tests `herald app show --proxy` and its route. test_forward_proxies.py runs the configurations."""

import json
import re
import subprocess
from functools import partial

import pytest
from herald_harness import Http, admin, make_certificate, needs, new_name
from herald_harness.apart import apart
from herald_harness.command import herald_run, url
from herald_harness.openid import Provider
from herald_harness.server import Server

ADDRESS = "https://id.example.org/herald"
SITE = "https://tv.example.net"


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    started = Server(tmp_path_factory.mktemp("proxies") / "data", address=ADDRESS)
    Provider(started).control("app_add", body={"name": "TV", "forward": SITE, "everyone": True})
    Provider(started).add_app(name="wiki")
    yield started
    started.finish()


@pytest.fixture
def get(server):
    token = admin(server)
    with Http(server) as http:
        yield lambda path: http.request("GET", f"/v1/apps/{path}", token=token)


@pytest.mark.parametrize("proxy", ["nginx", "caddy", "traefik"])
def test_the_route_returns_a_configuration_with_marked_values(proxy, get):
    response = get(f"tv/proxies/{proxy}")
    text = response.body.decode("ascii")
    assert (response.status, response.header("content-type")) == (200, "text/plain; charset=utf-8")
    assert text.startswith(f"# Protects {SITE} ") and "/herald/forward/TV" in text and "id.example.org" in text
    assert re.search(r"127\.0\.0\.1:8080;? # CHANGE", text) and not re.search(r"@[\w.]+@", text)


def test_the_command_prints_the_configuration_of_the_route(server, get, home):
    text, here = get("tv/proxies/caddy").body.decode(), ("--data", server.directory)
    for way in here, ("--server", url(server)):
        done = herald_run(home, "app", "show", "tv", "--proxy", "caddy", *way, HERALD_TOKEN=admin(server))
        assert (done.returncode, done.stdout, done.stderr) == (0, text, "")
    done = herald_run(home, "app", "show", "tv", "--proxy", "caddy", "--json", *here)
    assert json.loads(done.stdout) == {"configuration": text}
    assert "herald app show TV --proxy" in herald_run(home, "app", "show", "tv", *here).stderr
    assert "--proxy" not in herald_run(home, "app", "show", "wiki", *here).stderr


def test_a_configuration_needs_an_admin_a_site_and_a_known_proxy(server, get, home):
    for path, words in ("tv/proxies/apache", "nginx, caddy or traefik"), ("wiki/proxies/nginx", "--forward URL"):
        assert get(path).status == 404 and words in get(path).json["detail"]
    assert get("absent/proxies/nginx").json["code"] == "app_absent"
    with Http(server) as http:
        assert http.request("GET", "/v1/apps/tv/proxies/nginx").status == 401
    for words, status, hint in (("tv", "--proxy", "../x"), 2, "nginx, caddy or traefik"), \
                               (("wiki", "--proxy", "nginx"), 1, "--forward URL"):
        done = herald_run(home, "app", "show", *words, "--data", server.directory)
        assert (done.returncode, done.stdout) == (status, "") and hint in done.stderr


@pytest.mark.long
def test_an_address_cannot_add_directives_to_a_configuration(start):
    provider = Provider(start(address="https://id.example.org;{}"))
    provider.control("app_add", body={"name": "tv", "forward": SITE, "everyone": True})
    response = provider.request("GET", "/v1/apps/tv/proxies/nginx", token=provider.admin)
    assert response.status == 404 and "set the option address" in response.json["detail"]


@pytest.mark.long
@pytest.mark.parametrize("address", ["", "https://localhost", "https://localhost:8443/a/b", "https://[::1]:8443"])
def test_the_configurations_of_many_applications_are_valid_together(address, start, tmp_path):
    provider, (certificate, key) = Provider(start(**{"address": address} if address else {})), make_certificate(tmp_path)
    sites = {"a-b": SITE, "a.b": "https://files.example.org:8444", "a_b": "http://plain.example.org",
             "A..": "http://127.0.0.1:8081", "0": "http://[::1]:8082", new_name().ljust(64, "x"): "https://192.0.2.1"}
    for name, origin in sites.items():
        provider.control("app_add", body={"name": name, "forward": origin, "everyone": True, "allow_http": True})
    nginx, caddy = ("".join(provider.control("app_proxy", name=name, body={"proxy": proxy})["configuration"]
                            for name in sites) for proxy in ("nginx", "caddy"))
    nginx = re.sub(r"\S+/privkey\.pem", str(key), re.sub(r"\S+/fullchain\.pem", str(certificate), nginx))
    (tmp_path / "nginx.conf").write_text(f"pid {tmp_path}/pid;\nevents {{}}\nhttp {{\naccess_log off;\n{nginx}}}\n")
    (tmp_path / "Caddyfile").write_text(caddy)
    for command in ([needs.program("nginx"), "-t", "-e", "stderr", "-c", tmp_path / "nginx.conf"],
                    [needs.program("caddy"), "validate", "--adapter", "caddyfile", "--config", tmp_path / "Caddyfile"]):
        # nginx -t binds the ports, so it gets a network of its own.
        done = apart(tmp_path, partial(subprocess.run, command, env={"HOME": str(tmp_path)}, capture_output=True, text=True))
        assert done.returncode == 0, done.stderr
