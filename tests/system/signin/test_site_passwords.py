"""App passwords at protected sites. test_account_life.py crosses them with the events of an account's life."""

import json
import subprocess
from contextlib import closing

import pytest
from herald_harness import Http, Server, control, eventually, factors, new_name
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.command import herald_run, url
from herald_harness.directory import OPTIONS, Ldap, user_dn
from herald_harness.factors import ADDRESS, credentials_of, refusal
from herald_harness.forward import IDENTITY, NAVIGATION, Site, add_password, basic
from herald_harness.freezer import frozen
from herald_harness.http import encode_request
from herald_harness.protected_sites import ProtectedSites, needs_traefik
from herald_harness.replicas import await_equal_digests, reports

WRONG = "herald_app_" + "0" * 64
FAILURES = 6
REFUSED = 'error=invalid_grant reason="wrong app password'
LIMITS = {"login_failures": FAILURES, "login_delay": "1h", "login_delay_max": "1h"}


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("sites") / "data", **OPTIONS, **LIMITS, forwarded_from="127.0.0.1", shards=2)
    yield factors.Site(server)
    server.finish()
    assert "herald_app_" not in server.log_text()


@pytest.fixture
def site(provider):
    return Site(provider, app_passwords=True)


@pytest.fixture
def user(provider):
    return provider.add_user()


@pytest.fixture
def password(provider, user, site):
    return add_password(provider, user, site.name)["password"]


def status(site, user, password):
    """Asks each of the two workers twice, so that the second check can use the cache."""
    only, = {site.check(headers=basic(user.login, password)).status for _ in range(4)}
    return only


def test_the_commands_open_a_site_with_the_same_headers_as_a_cookie(provider, home):
    email = f"{new_name()}@example.org"
    site, user = Site(provider), provider.add_user(new_name("Änn"), email=email, email_verified=True)
    provider.add_group(user)
    assert provider.control("app_show", name=site.name)["app_passwords"] is False
    done = herald_run(home, "app", "modify", site.name, "--app-passwords", "--data", provider.server.directory)
    assert "app-passwords  yes" in done.stdout
    options = "--password", user.password, "--server", url(provider.server)
    password = herald_run(home, "credential", "add", user.login, "Phone", "--app", site.name.upper(), *options).stdout.strip()
    assert f"Phone  (only for {site.name})" in herald_run(home, "credential", "list", user.login, *options).stdout
    assert herald_run(home, "credential", "add", user.login, "Phone", "--app", "a", "--app", "b", *options).returncode == 2
    expected = site.check(cookie=site.enter(provider.sign_in(user)))
    provider.enrol(user)
    for login, method in (user.login, "GET"), (user.login.upper(), "PROPFIND"), (email, "POST"):
        response = site.check(method=method, headers=basic(login, password))
        assert all(response.header(name) == expected.header(name) for name in (*IDENTITY, "set-cookie"))
    for headers in {"Remote-User": "admin"}, {"Origin": "https://other.example"}:
        assert site.check(method="POST", headers=basic(user.login, password) | headers).status == 403
    provider.server.wait_log(f"event=app_changed .* app={site.name} .* app_passwords=yes")
    provider.server.wait_log(f"event=credential_added .* label=Phone app={site.name} ")
    assert "site_passwords" in provider.manage("GET", "/v1/features")["features"]


@pytest.mark.parametrize("short", [False, True])
def test_the_password_works_nowhere_else_and_no_other_password_opens_the_site(provider, user, short):
    site, other = Site(provider, app_passwords=True, directory=True), Site(provider, app_passwords=True)
    password = add_password(provider, user, site.name, short=short)["password"]
    ordinary = provider.add(user, provider.sign_in(user), "app_password", label="Mail", short=short)["password"]
    assert [status(site, user, one) for one in (password, ordinary, user.password)] == [200, 401, 401]
    assert not short or status(site, user, password.upper().replace("-", "")) == 200
    assert status(other, user, password) == status(site, provider.add_user(), password) == 401
    assert provider.basic(user, password).status == provider.session(user, password=password).status == 401
    assert not provider.server.lets_in(user.login, password)
    with closing(Ldap(provider.server)) as ldap:
        assert [ldap.bind(user_dn(user.login), one) for one in (password, ordinary)] == [49, 0]


def test_every_revocation_applies_to_the_next_request(provider, user):
    group = provider.add_group(user)
    site = Site(provider, app_passwords=True, groups=[group["name"]])
    membership = f"/v1/groups/{group['uuid']}/members/{user.uuid}"
    added = add_password(provider, user, site.name)
    assert status(site, user, added["password"]) == 200
    for change, expected in ((lambda: provider.manage("DELETE", membership), 403),
                             (lambda: provider.manage("PUT", membership, {}), 200),
                             (lambda: provider.change_user(user, disabled=True), 401),
                             (lambda: provider.change_user(user, disabled=False), 200),
                             (lambda: provider.change_app(site, app_passwords=False, second_factor=True), 401),
                             (lambda: provider.change_app(site, app_passwords=True, second_factor=False), 200),
                             (lambda: provider.manage("DELETE", f"{credentials_of(user)}/{added['id']}"), 401)):
        change()
        assert status(site, user, added["password"]) == expected


def test_a_new_application_of_the_same_name_does_not_inherit_passwords(provider, site, user, password):
    kept = add_password(provider, user, Site(provider, app_passwords=True).name)
    assert status(site, user, password) == 200
    provider.control("app_delete", name=site.name)
    assert status(Site(provider, name=site.name, app_passwords=True), user, password) == 401
    assert provider.basic(user, password).status == 401
    assert [one["app"] for one in provider.manage("GET", credentials_of(user))["credentials"]] == [kept["app"]]


def test_the_option_needs_a_site_without_a_second_factor(provider, site):
    new = {"name": new_name(), "everyone": True, "app_passwords": True}
    for command, name, body, cause in (
            ("app_add", "", new, "only to a protected site"), ("app_modify", site.name, {"forward": None}, "only to a protected"),
            ("app_add", "", new | {"forward": site.origin, "second_factor": True}, "bypass"),
            ("app_modify", site.name, {"second_factor": True}, "bypass"),
            ("app_modify", Site(provider, second_factor=True).name, {"app_passwords": True}, "bypass")):
        assert cause in control(provider.server, command=command, name=name, body=body)["error"]


def test_a_password_can_be_created_only_for_a_site_that_would_admit_it(provider, site, user):
    cookie = provider.sign_in(user)
    names = {"", "unknown", Site(provider).name, Site(provider, app_passwords=True, groups=[provider.add_group()["name"]]).name}
    for body in [{"kind": "app_password", "label": "TV", "app": name} for name in (*names, None, 1)] + [
            {"kind": "recovery_codes", "app": site.name}]:
        assert refusal(provider.send(cookie, "POST", credentials_of(user), body))[::2] == (422, "app"), body
    offered = {app["name"] for app in provider.manage("GET", f"/v1/identities/{user.uuid}/apps")["apps"] if "name" in app}
    assert site.name in offered and not offered & names


def test_programs_get_a_challenge_and_browsers_do_not(provider, site):
    for headers in ({}, {"User-Agent": "Java/17", "Accept": "text/html, */*"}, {"User-Agent": "Mozilla/5.0 PowerShell/7.4"},
                    NAVIGATION | basic(new_name(), WRONG)):
        for response in site.check(headers=headers), site.for_nginx().check(headers=headers):
            assert (response.status, response.header("location")) == (401, None)
            assert response.header("www-authenticate") == f'Basic realm="{site.name}", charset="UTF-8"'
    for headers, expected in ((NAVIGATION, 303), ({"Accept": "text/html"}, 303), ({"Sec-Fetch-Mode": "no-cors"}, 401),
                              ({"Referer": site.origin}, 401), ({"Origin": site.origin, "Upgrade": "websocket"}, 401)):
        response = site.check(headers={"User-Agent": "Mozilla/5.0"} | headers)
        assert (response.status, response.header("www-authenticate")) == (expected, None), headers
    assert Site(provider).check().header("www-authenticate") is None


def test_other_authorization_values_are_left_to_the_backend(provider, site, user):
    for headers in (basic(user.login, user.password), basic(user.login, "Backend123456789"), basic("", ""),
                    *({"Authorization": value} for value in (f"Bearer {WRONG}", "Basic", "Basic !", "Basic YQ==", ["a", "b"]))):
        assert [site.check(headers=headers | more).status for more in ({}, NAVIGATION)] == [401, 303], headers
    assert site.check(cookie=site.enter(provider.sign_in(user)), headers=basic(user.login, WRONG)).status == 200
    assert site.check(headers=basic(user.login, "k7mp-x2qd-9fhw-3tzb")).status == 401
    provider.server.wait_log(f"event=oauth_refused .* app={site.name} {REFUSED}")
    assert provider.server.count_log(f"app={site.name} {REFUSED}") == 1


def test_a_monitor_with_a_refused_password_never_reaches_the_login_page(provider, site, user, password):
    def statuses(secret, clients):
        return {site.check(headers=basic(user.login, secret) | {"Accept": "text/html"} | one).status for one in clients}

    monitors = {}, {"User-Agent": "Mozilla/5.0 (compatible; Monitor)"}, {"Sec-Fetch-Mode": "cors"}
    browsers = NAVIGATION, {"Sec-Fetch-Site": "same-origin"}, {"Upgrade-Insecure-Requests": "1"}
    assert statuses(WRONG, monitors + browsers) == {401}
    for short in "k7mp-x2qd-9fhw-3tzb", "k7mpx2qd9fhw3tzb":  # In a browser, this may be the backend's own password.
        assert (statuses(short, monitors), statuses(short, browsers)) == ({401}, {303})
    provider.change_app(site, app_passwords=False)
    assert (statuses(password, monitors), statuses(password, browsers)) == ({401}, {303})


def test_wrong_passwords_always_get_401_delay_no_login_and_cannot_flood_the_log(start):
    # Applications can share a budget of log lines, so this test needs a server of its own.
    provider = factors.Site(start(**OPTIONS, **LIMITS, forwarded_from="127.0.0.1", shards=2))
    site, user = Site(provider, app_passwords=True), provider.add_user()
    password = add_password(provider, user, site.name)["password"]

    def check(guess):
        return site.check(headers=basic(user.login, guess) | {"X-Forwarded-For": "192.0.2.7"}).status

    assert {check(f"{WRONG}{number}") for number in range(30)} == {401} and check(password) == 200
    own = provider.request("GET", credentials_of(user), user=(user.login, user.password), X_Forwarded_For="192.0.2.7")
    assert own.status == 200
    provider.control("app_delete", name=site.name)
    provider.server.wait_log(f"event=app_deleted .*app={site.name}")
    provider.server.wait_log(f"event=oauth_refused address=192.0.2.7 login={user.login} .*app={site.name} {REFUSED}")
    assert provider.server.count_log(f"app={site.name} {REFUSED}") <= 20  # ten lines for each worker
    assert provider.server.count_log("event=login_failed address=192.0.2.7") == 0


def test_a_monitor_that_waits_for_each_challenge_causes_no_failure_and_no_write(provider, site, user, password):
    before = provider.request("GET", f"/v1/identities/{user.uuid}").header("herald-clock")
    for _ in range(11 * FAILURES):
        assert [site.check(headers=headers).status for headers in ({}, basic(user.login, password))] == [401, 200]
    assert before and provider.request("GET", f"/v1/identities/{user.uuid}").header("herald-clock") == before
    assert provider.server.count_log(f"app={site.name} {REFUSED}") == 0


@pytest.mark.long
def test_a_restored_password_still_opens_only_its_site(provider, site, user, password, home, start):
    done = herald_run(home, "backup", home / "backup", "--server", url(provider.server), HERALD_TOKEN=provider.admin)
    assert done.returncode == 0 and password.encode() not in (home / "backup").read_bytes()
    assert herald_run(home, "restore", home / "backup", "--data", home / "restored").returncode == 0
    restored = provider.at(start(data=home / "restored"))
    assert (status(site.at(restored), user, password), restored.basic(user, password).status) == (200, 401)


@pytest.mark.long
@pytest.mark.parametrize("proxy, local_port", [
    ("nginx", False), ("nginx", True), ("caddy", False), ("caddy", True),
    pytest.param("traefik", False, marks=needs_traefik)])
def test_curl_answers_the_challenge_behind_a_real_proxy(proxy, local_port, start, tmp_path):
    sites = ProtectedSites(start, tmp_path, proxy)
    server = start(**sites.server_options, **LIMITS)
    sites.open(server, nodes=[server.http_port] * local_port)
    sites.provider.control("app_modify", name="tv", body={"app_passwords": True})
    ann = sites.add_member("ann")
    password = add_password(sites.provider, ann, "tv")["password"]

    def curl(origin, secret, *options):
        output = subprocess.run(["curl", "-sS", "--noproxy", "*", "--connect-to", "::127.0.0.1:", "--interface", "127.0.0.7",
                                 "--cacert", sites.tls[0], "--anyauth", "--user", f"ann:{secret}", "-w", "%{http_code}",
                                 "-H", "X-Forwarded-For: 192.0.2.1", *options, origin], capture_output=True, check=True).stdout
        return int(output[-3:]), output[:-3]

    for options in (), ("--data", "text"), ("-H", "Accept: text/html"):
        headers = dict(json.loads(curl(sites.tv, password, *options)[1])["headers"])
        assert (headers["remote-user"], headers["authorization"]) == ("ann", basic("ann", password)["Authorization"])
    assert curl(sites.files, password, "--basic")[0] == curl(sites.tv, ann.password)[0] == 401
    statuses = [curl(sites.tv, f"{WRONG}{number}")[0] for number in range(FAILURES + 1)]
    assert statuses == [401] * (FAILURES + 1)
    # A Caddy in front of Herald replaces X-Forwarded-For.
    address = "127.0.0.1" if proxy == "caddy" and not local_port else "127.0.0.7"
    server.wait_log(f"event=oauth_refused address={address} login=ann .*app=tv {REFUSED}", count=FAILURES)
    assert curl(sites.tv, password)[0] == sites.visitor(ann).open(f"{sites.tv}/").status == 200
    sites.provider.manage("DELETE", sites.membership(ann))
    assert curl(sites.tv, password)[0] == 403


@needs_etcd
@pytest.mark.long
def test_a_password_and_its_removal_apply_at_every_node(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, shards=1, **options), tmp_path)
    first = factors.Site(cluster.members[0], ADDRESS)
    site, user = Site(first), first.add_user()
    ordinary = first.add(user, first.sign_in(user), "app_password", label="TV", short=True)["password"]
    first.change_app(site, app_passwords=True)
    nodes = [first.at(node) for node in cluster.members]
    eventually(lambda: all(site.at(node).check().header("www-authenticate") for node in nodes), "every node has the option")
    with Http(nodes[2].server) as proxy:
        with frozen(nodes[2].server, "storage"):
            added = add_password(first, user, site.name)
            proxy.send(encode_request("GET", site.route, X_Forwarded_Uri="/", **basic(user.login, added["password"])))
            assert nodes[2].request("GET", "/health/live").status == 200  # The only worker has read the check.
        assert proxy.answer().status == 200
    for node in nodes:
        assert [status(site.at(node), user, one) for one in (added["password"], ordinary)] == [200, 401]
        assert [node.basic(user, one).status for one in (added["password"], ordinary)] == [401, 200]
    removal = first.request("DELETE", f"{credentials_of(user)}/{added['id']}", token=first.admin, Herald_Write_Concern="all")
    assert removal.status == 204 and {status(site.at(node), user, added["password"]) for node in nodes} == {401}
    add_password(first, user, site.name)
    first.control("app_delete", name=site.name)
    written = max(report["applied"] for report in reports(first.server))
    upgrade(cluster, 1)  # A restart makes the nodes compare their digests.
    await_equal_digests(cluster, written)
    assert not any(node.count_log("diverged") for node in start.servers)
