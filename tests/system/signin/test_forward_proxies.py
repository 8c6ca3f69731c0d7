"""Real proxies protect two sites with the configurations that Herald prints, and the manual's examples."""

import hashlib
import os
from contextlib import closing
from types import SimpleNamespace

import pytest
from herald_harness import eventually, make_certificate, needs, reserve_port
from herald_harness.admin_page import fits, look
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.daemons import MINIFLUX, Daemon, Postgres, code_block, public_folder
from herald_harness.protected_sites import NAVIGATION, PAGE, Backend, ProtectedSites, every_proxy, needs_traefik
from herald_harness.proxies import SUB_PATH
from herald_harness.relay import Line
from herald_harness.site_browser import await_page, await_url, enter_password, new_window

FIELDS = "User", "Name", "Email", "Groups"
FORGED = [spell(f"Remote{separator}{field}") for field in FIELDS for separator in "-_" for spell in (str, str.upper)]
PUNCTUATED = [f"Remote{separator}{field}" for field in FIELDS for separator in "!#$%&'*+.^`|~"]
HANDSHAKE = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13",
             "Sec-WebSocket-Key": "AAAAAAAAAAAAAAAAAAAAAA=="}
BALANCER = """defaults
    mode http
    timeout connect 5s
    timeout client 1m
    timeout server 1m
listen herald
    bind 127.0.0.1:{port}
    balance roundrobin
    option redispatch 1
"""


@pytest.fixture
def sites(proxy, start, tmp_path):
    made = ProtectedSites(start, tmp_path, proxy)
    made.open(start(**made.server_options))
    return made


def identity(login):
    return [("remote-groups", "family"), ("remote-name", login), ("remote-user", login)]


def signed_in(sites, user):
    visitor = sites.visitor(user)
    for origin in sites.origins:
        assert ("remote-user", user.login.lower()) in visitor.open(f"{origin}/").identity
    return visitor


def check_forged_headers(sites, visitor, true_identity, names):
    """A proxy may drop a header before Herald can refuse it. The backend then gets the true identity."""
    for name in names:
        reply = visitor.request("GET", f"{sites.tv}/", {name: "admin"})
        assert reply.status == 403 or ("-" not in name and reply.identity == true_identity), name
    assert sites.visitor().request("GET", f"{sites.tv}/", dict.fromkeys(names, "admin")).status in (401, 403)
    for client in visitor, sites.visitor():
        assert client.request("GET", f"{sites.tv}/api/items", dict.fromkeys(names, "admin")).identity == []


@pytest.mark.quick
@every_proxy
def test_a_member_opens_both_sites_until_the_account_is_disabled(sites):
    ann = sites.add_member("Ann", name="Änn Lee", email="ann@example.org", email_verified=True)
    visitor = sites.visitor(ann)
    for origin in sites.origins:
        assert visitor.request("GET", f"{origin}/").status == 401
        reply = visitor.open(f"{origin}/a%20b/c?d=e&f=%2F")
        assert reply.echo["path"] == "/a%20b/c?d=e&f=%2F" and ["host", origin.removeprefix("https://")] in reply.echo["headers"]
        assert reply.identity == [("remote-email", "ann@example.org"), ("remote-groups", "family"), ("remote-name", "Änn Lee"),
                                  ("remote-user", "ann")]
    check_forged_headers(sites, visitor, reply.identity, ["Remote-User", "remote_groups"])
    sites.provider.change_user(ann, disabled=True)
    assert [visitor.request("GET", f"{origin}/").status for origin in sites.origins] == [401, 401]


@every_proxy
def test_further_path_blocks_of_a_site_are_protected_too(sites):
    urls = [f"{sites.tv}/{folder}/1" for folder in ("films", "music", "books")]
    assert [sites.visitor().request("GET", url).status for url in urls] == [401] * 3
    assert sites.visitor().request("GET", f"{sites.files}/films/1").status == 401  # This site has no exceptions.
    visitor = sites.visitor(sites.add_member("bob"))
    assert [visitor.open(url).echo["path"] for url in urls] == ["/films/1", "/1", "/books/1"]
    for url in urls:
        assert visitor.request("GET", url).identity == identity("bob")
        for headers in {"Remote_User": "admin"}, {"Connection": "keep-alive, Remote-User"}:
            reply = visitor.request("GET", url, headers)
            assert reply.status == 403 or reply.identity == identity("bob"), (url, headers)


@pytest.mark.long
@pytest.mark.parametrize("proxy, front, prefix", [
    ("nginx", "", ""), ("nginx", "", SUB_PATH), ("nginx", "caddy", ""), ("caddy", "", ""), ("caddy", "", SUB_PATH),
    ("caddy", "nginx", ""), pytest.param("traefik", "caddy", "", marks=needs_traefik),
    pytest.param("traefik", "nginx", SUB_PATH, marks=needs_traefik)])
def test_the_backend_gets_all_groups_and_no_header_of_the_client(proxy, front, prefix, start, tmp_path):
    sites = ProtectedSites(start, tmp_path, proxy, front, prefix)
    sites.open(start(**sites.server_options))
    bob = sites.add_member("bob")
    visitor = signed_in(sites, bob)
    assert visitor.request("GET", f"{sites.tv}/").identity == identity("bob")  # Remote-Email is empty.
    check_forged_headers(sites, visitor, identity("bob"), [*FORGED, "remote-user", "rEMOTE_uSER"])
    check_forged_headers(sites, visitor, identity("bob"), PUNCTUATED)
    check_forged_headers(sites, visitor, identity("bob"), [name.swapcase() for name in PUNCTUATED])
    # A proxy removes the headers that Connection names, and so does a backend that is a proxy itself.
    for name in "Remote-User", "Remote_User", "Remote-Email", "REMOTE-GROUPS":
        for more in {}, {name: "admin"}:
            reply = visitor.request("GET", f"{sites.tv}/", {"Connection": f"keep-alive, {name}"} | more)
            assert reply.status == 403 or (reply.identity == identity("bob") and name not in reply.body.decode()), name

    names = [f"{'界' * 60}{number}" for number in range(200)]
    for name in names:
        group = sites.provider.manage("POST", "/v1/groups", {"name": name})
        sites.provider.manage("PUT", f"/v1/groups/{group['uuid']}/members/{bob.uuid}", {})
    groups = dict(visitor.request("GET", f"{sites.tv}/").identity)["remote-groups"]
    assert sorted(groups.split(",")) == sorted(["family", *names])


@pytest.mark.long
@every_proxy
def test_the_exception_for_a_path_opens_no_other_path(sites):
    visitor = sites.visitor()
    reply = visitor.request("POST", f"{sites.tv}/api/items?page=2", {"Authorization": "Bearer key"}, b"{}")
    assert reply.echo["path"] == "/api/items?page=2" and ["authorization", "Bearer key"] in reply.echo["headers"]
    assert visitor.request("GET", f"{sites.files}/api/items").status == 401
    for path in "/api/v1.2/a.txt?range=1..2", "/api/Wait...%20what.mp3", "/api/a%2Fb", "/api/a?folder=/../b":
        assert visitor.request("GET", sites.tv + path).echo["path"] == path
    paths = ["/apis", "/API/x", "/api/../admin", "/api/%2e%2e/admin", "/api/..%2fadmin", "/api/%2e%2e%2fadmin", "//api/x",
             "/admin/../api/x", "/admin/..%2fapi/x", "/admin?/api/", "/.herald/check", "/api/a%2fb/../../x",
             "/api/a%2fb/%2e%2e/%2E./x", "/api/%7B/../../admin/%7D", "/api/..;/admin", "/api/%2e%2e;/admin", "/api/..\\admin",
             "/api/..%5cadmin", "/api/a\\..\\..\\admin", "/api/a%5C.%2E%5c..%5cadmin", "/api/a%2F..%2F..%2Fadmin"]
    for path in paths:
        reply = visitor.request("GET", sites.tv + path, {"X-Forwarded-Uri": "/api/x"})
        assert reply.status in (200, 400, 401, 403, 404), path
    assert set(sites.backend.paths[5:]) <= {"/api/x"}


@pytest.mark.long
@every_proxy
def test_uploads_and_the_authorization_header_reach_the_backend(sites):
    visitor, body = signed_in(sites, sites.add_member()), os.urandom(70 << 20)  # more than Herald's own site accepts
    for method, more in ("POST", {}), ("PUT", {"Expect": "100-continue"}):
        headers = {"Origin": sites.tv, "Authorization": "Basic eDp5", "Content-Type": "video/mp4"} | more
        echo = visitor.request(method, f"{sites.tv}/upload", headers, body).echo
        assert (echo["method"], echo["sha256"]) == (method, hashlib.sha256(body).hexdigest())
        assert ["authorization", "Basic eDp5"] in echo["headers"]
    reply = sites.visitor().request("POST", f"{sites.tv}/refused", NAVIGATION | {"X-Forwarded-Method": "GET"}, b"text")
    assert reply.status == 303 and "prompt=consent" in reply.headers["Location"]
    reply = visitor.request("POST", f"{sites.tv}/refused", {"Origin": sites.files, "X-Forwarded-Method": "GET"}, b"text")
    assert reply.status == 403 and "/refused" not in sites.backend.paths
    sites.provider.control("app_modify", name="tv", body={"allow_origin": [sites.files]})
    assert visitor.request("POST", f"{sites.tv}/", {"Origin": sites.files}, b"text").status == 200


@pytest.mark.long
@every_proxy
def test_a_websocket_is_checked_when_it_opens_and_then_continues(sites):
    user = sites.add_member()
    visitor, url = signed_in(sites, user), f"{sites.tv}/socket"
    assert visitor.request("GET", url, HANDSHAKE | {"Origin": sites.files}).status == 403
    with closing(visitor.send("GET", url, HANDSHAKE | {"Origin": sites.tv})) as connection, \
            connection.sock.makefile("rb") as stream:
        assert stream.readline().split()[1] == b"101"
        while stream.readline().strip():
            pass
        sites.provider.change_user(user, disabled=True)
        assert visitor.request("GET", url, HANDSHAKE | {"Origin": sites.tv}).status == 401
        connection.sock.sendall(b"still open\n")
        assert stream.readline() == b"still open\n"


@pytest.mark.long
@every_proxy
def test_the_sites_are_closed_while_herald_is_down(proxy, start, tmp_path):
    sites = ProtectedSites(start, tmp_path, proxy)
    options = sites.server_options | {"http": f"127.0.0.1:{reserve_port()}", "data": tmp_path / "data"}
    server = start(**options)
    sites.open(server)
    visitor = signed_in(sites, sites.add_member("bob"))
    server.kill()
    assert visitor.request("GET", f"{sites.tv}/closed", NAVIGATION).status >= 500
    assert "/closed" not in sites.backend.paths
    start(**options)
    eventually(lambda: visitor.request("GET", f"{sites.tv}/").status == 200, "the cookie works again")


@pytest.mark.long
@pytest.mark.parametrize("proxy", ["nginx", "caddy"])
def test_a_proxy_reuses_its_connection_to_a_local_port(proxy, start, tmp_path):
    sites = ProtectedSites(start, tmp_path, proxy, prefix=SUB_PATH)
    server = start(**sites.server_options)
    relay = start.keep(Line(SimpleNamespace(port=server.http_port)))
    sites.open(server, nodes=[relay.listener.getsockname()[1]])
    visitor, before = signed_in(sites, sites.add_member("bob")), len(relay.ends)
    for _ in range(50):
        assert visitor.request("GET", f"{sites.tv}/").identity == identity("bob")
    assert len(relay.ends) - before < 25


@pytest.mark.long
def test_nginx_asks_the_next_node_after_503(start, tmp_path):
    sites, stale_node = ProtectedSites(start, tmp_path, "nginx"), start.keep(Backend(status=503))
    server = start(**sites.server_options)
    sites.open(server, nodes=[stale_node.server_port, server.http_port])
    visitor = signed_in(sites, sites.add_member())
    assert [visitor.request("POST", f"{sites.tv}/", body=b"text").status for _ in range(4)] == [200] * 4
    assert "/forward/tv/auth-request" in stale_node.paths


@pytest.mark.long
@pytest.mark.parametrize("names, status", [("DNS:localhost", 401), ("DNS:other.example", 500)])
@every_proxy
def test_a_proxy_verifies_the_certificate_that_herald_serves_itself(proxy, names, status, start, tmp_path):
    certificate, key = make_certificate(tmp_path, "herald", names)
    port, sites = reserve_port(), ProtectedSites(start, tmp_path, proxy)
    with sites.tls[0].open("a") as trusted:
        trusted.write(certificate.read_text())
    server = start(http=f"127.0.0.1:{port}", address=f"https://localhost:{port}", tls="file", tls_certificate=certificate,
                   tls_key=key)
    sites.open(server, expected=range(status, status + 3))


# --- in Chromium -------------------------------------------------------------------------------------------------


def open_both_sites(sites, window, user):
    """The user types the password once, in a browser without cookies."""
    window.tell("Network.clearBrowserCookies")
    window.go(f"{sites.tv}/films/?page=2")
    enter_password(sites, window, user)
    await_page(window, f"{sites.tv}/films/?page=2", user)
    window.run("location.href = arguments[0]", f"{sites.files}/folder")
    await_page(window, f"{sites.files}/folder", user)


def check_both_sites_are_closed(sites, window):
    for origin in sites.origins:
        window.go(f"{origin}/closed")
        await_url(window, f"{sites.herald}/signin")
    assert "/closed" not in sites.backend.paths


def open_ten_tabs(sites, window):
    """Returns the handles of the new tabs, and the URLs that they were opened with."""
    urls, before = [f"{sites.origins[number % 2]}/tab/{number}" for number in range(10)], window.ask("GET", "/window/handles")
    window.run("for (const url of arguments[0]) open(url, '_blank', 'noopener')", urls)
    eventually(lambda: len(window.ask("GET", "/window/handles")) == len(before) + 10, "ten tabs are open")
    return [tab for tab in window.ask("GET", "/window/handles") if tab not in before], urls


def in_each(window, tabs):
    for tab in tabs:
        window.ask("POST", "/window", {"handle": tab})
        yield window


def check_tabs(sites, window, tabs, urls, user):
    reached = []
    for tab in in_each(window, tabs):
        await_page(tab, tuple(urls), user)
        reached.append(tab.ask("GET", "/url"))
    assert sorted(reached) == sorted(urls)


@pytest.mark.long
@every_proxy
def test_one_sign_in_opens_both_sites_until_access_ends(sites, start):
    ann, window = sites.add_member("ann"), new_window(start)
    open_both_sites(sites, window, ann)
    cookies = [cookie for cookie in window.tell("Network.getAllCookies")["cookies"] if cookie["domain"] != "localhost"]
    assert {cookie["domain"] for cookie in cookies} == {"tv.example.net", "files.example.org"}
    assert all(cookie["name"].startswith("__Host-") and cookie["httpOnly"] for cookie in cookies)
    assert window.run("return fetch('/form', {method: 'POST', body: 'text'}).then((response) => response.status)") == 200

    sites.provider.manage("DELETE", sites.membership(ann))
    check_both_sites_are_closed(sites, window)
    window.reads("Ask an admin for access.")
    sites.provider.manage("PUT", sites.membership(ann), {})

    open_both_sites(sites, window, ann)
    window.go(f"{sites.files}/.herald/logout")
    question = window.ask("GET", "/url")
    window.press("Sign out")
    eventually(lambda: window.ask("GET", "/url") != question, "the browser returns through the site to the login page")
    await_url(window, f"{sites.herald}/signin")
    window.find("[name=login]")
    check_both_sites_are_closed(sites, window)

    open_both_sites(sites, window, ann)
    sites.provider.change_user(ann, disabled=True)
    check_both_sites_are_closed(sites, window)


@pytest.mark.long
@every_proxy
def test_a_refused_sign_in_shows_a_page(sites, start):
    window = new_window(start)
    window.go(f"{sites.tv}/.herald/callback?code=wrong&state=wrong")
    assert window.run("return performance.getEntriesByType('navigation')[0].responseStatus") == 403
    assert window.run("return document.title") == "Access denied" and window.run("return document.styleSheets.length") == 1
    fits(window)
    window.look(360, 640)
    look(window, f"refused-{sites.proxy}")
    window.press("Try again")
    ann = sites.add_member("ann")
    enter_password(sites, window, ann)
    await_page(window, f"{sites.tv}/", ann)

    sites.provider.control("app_delete", name="tv")
    window.reload()
    assert "ask an admin" in window.text()
    look(window, f"deleted-{sites.proxy}")
    window.press("Sign out")
    await_url(window, f"{sites.herald}/signin")
    window.reads("You are signed in as ann.")
    window.press("Sign out")
    window.reads("Signed out")


@pytest.mark.long
@pytest.mark.parametrize("web", ["yes", "no"])
def test_the_login_page_does_not_send_a_refused_user_back_to_the_site(web, start, tmp_path):
    sites = ProtectedSites(start, tmp_path, "caddy")
    sites.open(start(**sites.server_options, web=web))
    window, ann, has_web = new_window(start), sites.add_member("ann"), web == "yes"

    def check_step(title, buttons):
        window.reads(title)
        assert window.run("return [...document.querySelectorAll('button')].map((one) => one.textContent)") == buttons
        assert window.run("return document.activeElement.textContent") == buttons[0] and "You will return" not in window.text()
        fits(window)
        window.look(360, 640)
        look(window, f"{title.split()[0]}-web-{web}")

    window.go(sites.tv)
    enter_password(sites, window, sites.provider.add_user("bob"))
    check_step("No access to tv", ["My applications"] * has_web + ["Use another account"])
    window.press("Use another account")
    enter_password(sites, window, ann)
    await_page(window, f"{sites.tv}/", ann)

    sites.provider.control("app_modify", name="tv", body={"second_factor": True})
    window.reload()
    check_step("Second factor required",
               ["Set up a second factor", "Sign in again", "My applications"] if has_web else ["Sign in again"])
    window.press("My applications" if has_web else "Sign in again")
    window.reads("files.example.org" if has_web else "Sign in to continue to tv.")
    window.close()  # Caddy does not stop while the web UI's event stream is open.


@pytest.mark.long
@every_proxy
def test_ten_tabs_of_a_signed_in_user_open_at_once(sites, start):
    ann, window = sites.add_member("ann"), new_window(start)
    open_both_sites(sites, window, ann)
    for cookie in window.tell("Network.getAllCookies")["cookies"]:
        if cookie["domain"] != "localhost":
            window.tell("Network.deleteCookies", name=cookie["name"], domain=cookie["domain"])
    check_tabs(sites, window, *open_ten_tabs(sites, window), ann)


@pytest.mark.long
@every_proxy
def test_ten_tabs_at_the_login_page_need_one_password(sites, start):
    ann, window = sites.add_member("ann"), new_window(start)
    tabs, urls = open_ten_tabs(sites, window)
    for tab in in_each(window, tabs):
        await_url(tab, f"{sites.herald}/signin")
        tab.find("[name=login]")
    for tab in in_each(window, tabs[:1]):
        enter_password(sites, tab, ann)
        await_page(tab, tuple(urls), ann)
    for tab in in_each(window, tabs[1:]):
        tab.reload()
    check_tabs(sites, window, tabs, urls, ann)


@pytest.fixture
def folder():
    with public_folder() as path:
        yield path


@pytest.mark.long
@needs.mark(needs.root)
def test_miniflux_takes_the_user_from_the_header(folder, start, tmp_path):
    sites, database, port = ProtectedSites(start, tmp_path, "caddy"), start.keep(Postgres(folder)), reserve_port()
    eventually(database.listens, "PostgreSQL accepts connections")
    config = MINIFLUX.format(data=database.data, port=port) + code_block(PAGE, "ini")
    eventually(start.keep(Daemon(folder, config, port, "miniflux", "-c")).listens, "Miniflux listens")
    sites.open(start(**sites.server_options), backend_port=port)
    window = new_window(start)
    window.go(sites.tv)
    enter_password(sites, window, sites.add_member("Ann"))
    await_url(window, f"{sites.tv}/unread")
    window.go(f"{sites.tv}/settings")
    assert window.wait("document.querySelector('[name=username]').value") == "ann"


@needs_etcd
@pytest.mark.long
@every_proxy
def test_the_sites_stay_open_while_one_of_three_nodes_is_killed(proxy, start, tmp_path):
    """nginx and Caddy ask the nodes directly. Traefik and the browser reach them through HAProxy."""
    sites, port = ProtectedSites(start, tmp_path, proxy), reserve_port()
    options = sites.server_options | {"private": "no"}  # The harness reads the cluster's status without credentials.
    cluster = Cluster.of_three(lambda **more: start(**options | more), tmp_path)
    cluster.await_ready()
    nodes = [node.http_port for node in cluster.members]
    config = BALANCER.format(port=port) + "".join(f"    server node{node} 127.0.0.1:{node}\n" for node in nodes)
    eventually(start.keep(Daemon(tmp_path, config, port, "haproxy", "-db", "-n", "200", "-f")).listens, "HAProxy listens")
    sites.open(cluster.members[0], herald_port=port, nodes=nodes if proxy != "traefik" else ())
    ann, window = sites.add_member("ann"), new_window(start)

    def change_ann(**fields):
        request = "PATCH", f"/v1/identities/{ann.uuid}", fields, {"Authorization": f"Bearer {sites.provider.admin}"}
        eventually(lambda: all(ask(node, *request, seconds=60)[0] == 200 for node in cluster.living()),
                   "the nodes accept a write", 60)

    change_ann(name="Ann")
    visitor = signed_in(sites, ann)
    for victim in 1, 2, 0:  # One of the three is the leader.
        change_ann(name=f"Ann {victim}")  # All nodes now know the visitor's grants.
        cluster.kill(victim)
        for method, body in [("GET", None), ("POST", b"text")] * 3:
            assert [visitor.request(method, f"{origin}/", body=body).status for origin in sites.origins] == [200, 200]
        change_ann(name="Ann")  # A new sign-in is a write, which has to wait for an election.
        open_both_sites(sites, window, ann)
        if victim != 0:
            cluster.back(victim)
            cluster.await_ready()
    change_ann(disabled=True)
    check_both_sites_are_closed(sites, window)
