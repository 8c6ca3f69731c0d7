"""Apache's mod_auth_openidc, Miniflux and Authlib sign users in, with the recipes of docs/admin/openid-connect.md.

The documented text is changed only in its addresses, secrets, trusted certificates and refresh interval. Herald is at
https://localhost and the applications are at http://127.0.0.1, so Chromium applies its cookie rules for different sites."""

import re
import subprocess

import pytest
from herald_harness import eventually, make_certificate, needs, reserve_port
from herald_harness.browser import Driver
from herald_harness.clock import patience
from herald_harness.cluster import Cluster, ask, needs_etcd
from herald_harness.daemons import MINIFLUX, Daemon, Postgres, apache, code_block, haproxy, public_folder
from herald_harness.openid import Provider
from herald_harness.proxies import replaced

pytestmark = needs.mark(needs.root)

PAGE = "admin/openid-connect.md"
SYSTEM_CERTIFICATES = "/etc/ssl/certs/ca-certificates.crt"
WIKI_PAGE = 'Wiki of <!--#echo var="REMOTE_USER" --> in <!--#echo var="OIDC_CLAIM_groups" -->'
WIKI_SITE = "ForceType text/html\nSetOutputFilter INCLUDES\n"
APACHE_TLS = """SSLEngine on
SSLCertificateFile {folder}/server.crt
SSLCertificateKeyFile {folder}/server.key
CustomLog {folder}/requests.log %r
"""
HAPROXY = """frontend web
    bind 127.0.0.1:{port} ssl crt {folder}/haproxy.pem
    log stderr format raw local0
    log-format "%s %ST %HM %HP"
    default_backend herald
"""


class Applications:
    """The three applications, and one browser that uses them."""

    def __init__(self, start, folder, provider):
        self.provider, self.folder = provider, folder
        self.ann = provider.add_user("Ann", email="ann@example.org", email_verified=True)
        self.bob, self.outsider = provider.add_user("bob"), provider.add_user("outsider")
        self.groups = {}
        for name, members in ("staff", [self.ann, self.bob]), ("editors", [self.ann, self.outsider]):
            self.groups[name] = "/v1/groups/" + provider.manage("POST", "/v1/groups", {"name": name})["uuid"]
            for member in members:
                provider.manage("PUT", f"{self.groups[name]}/members/{member.uuid}", {})
        web, reader = reserve_port(), reserve_port()
        self.web, self.reader = f"http://127.0.0.1:{web}", f"http://127.0.0.1:{reader}"

        # The browser is started first and so closed first, because Apache waits for open connections when it stops.
        self.window = start.keep(Driver()).open("about:blank")
        self.window.tell("Security.setIgnoreCertificateErrors", ignore=True)

        (folder / "wiki").write_text(WIKI_PAGE)
        (folder / "callback").write_text("The portal")
        site = replaced(self.recipe("apache", "wiki", "https://wiki.example.org", self.web, "/wiki/callback"), {
            SYSTEM_CERTIFICATES: str(folder / "server.crt"), "RefreshInterval 60": "RefreshInterval 0"})
        self.apache = start.keep(apache(folder, web, ["include", "auth_openidc"], WIKI_SITE + site))

        database = start.keep(Postgres(folder))
        eventually(database.listens, "PostgreSQL accepts connections")
        config = MINIFLUX.format(data=database.data, port=reader) + self.recipe(
            "ini", "miniflux", "https://reader.example.org", self.reader, "/oauth2/oidc/callback")
        self.miniflux = start.keep(Daemon(folder, config, reader, "miniflux", "-c",
                                          env={"SSL_CERT_FILE": str(folder / "server.crt")}))

        self.portal = {}
        exec(self.recipe("python", "portal", "https://portal.example.org", self.web, "/callback"), self.portal)
        eventually(lambda: self.apache.listens() and self.miniflux.listens(), "Apache and Miniflux listen")

    def recipe(self, language, name, documented_origin, origin, callback):
        """Registers an application, and returns its configuration."""
        app = self.provider.add_app(origin + callback, name=name, groups=["staff"])
        text = replaced(code_block(PAGE, language), {"https://id.example.org": self.provider.issuer, documented_origin: origin})
        return re.sub(r"\bCLIENT_SECRET\b", app.secret, text)

    def follow(self, url):
        """Follows a link from the applications' site. An address that the driver opens would count as typed by the user."""
        self.window.go(f"{self.web}/callback")
        self.window.run("location.href = arguments[0]", url)
        eventually(lambda: self.url() != f"{self.web}/callback", "the browser follows the link")

    def url(self):
        return self.window.ask("GET", "/url")

    def await_login_page(self, app):
        self.window.reads(f"Sign in to continue to {app}.")

    def enter_password(self, app, user):
        self.await_login_page(app)
        self.window.type("[name=login]", user.login)
        self.window.type("[name=password]", user.password)
        self.window.press("Sign in")

    def return_to(self, origin):
        return eventually(lambda: (url := self.url()).startswith(origin) and url, f"the browser returns to {origin}")

    def forget_cookies(self):
        self.window.tell("Network.clearBrowserCookies")

    def open_wiki(self):
        self.follow(f"{self.web}/wiki")

    def open_reader(self):
        self.window.go(self.reader)
        self.window.press("Sign in with Herald")
        eventually(lambda: self.url() != f"{self.reader}/", "the browser leaves the login page of Miniflux")

    def reader_username(self):
        self.return_to(f"{self.reader}/unread")
        self.window.go(f"{self.reader}/settings")
        return self.window.wait("document.querySelector('[name=username]').value")

    def open_portal(self):
        session = {}
        self.follow(self.portal["start_sign_in"](session))
        return session

    def sign_in_everywhere(self):
        """Ann types her password once, in a browser without cookies. Returns her session of the portal."""
        self.forget_cookies()
        self.open_wiki()
        self.enter_password("wiki", self.ann)
        self.return_to(self.web)
        self.window.reads("Wiki of ann in staff,editors")
        self.open_reader()
        assert self.reader_username() == "ann@example.org"
        session = self.open_portal()
        claims = self.portal["finish_sign_in"](session, self.return_to(self.web))
        assert (claims["sub"], claims["preferred_username"], claims["groups"]) == (self.ann.uuid, "ann", ["staff", "editors"])
        self.check_access(session)
        return session

    def check_access(self, session):
        self.open_wiki()
        self.window.reads("Wiki of ann in staff,editors")
        assert self.portal["current_groups"](session) == ["staff", "editors"]

    def check_access_is_lost(self, session):
        assert self.portal["current_groups"](session) is None
        self.open_wiki()
        self.await_login_page("wiki")
        self.open_portal()
        self.await_login_page("portal")

        self.window.go(self.reader)
        assert self.reader_username() == "ann@example.org"  # As documented, Miniflux keeps its own session.
        subprocess.run([needs.program("miniflux"), "-c", self.miniflux.config, "-flush-sessions"], check=True, timeout=patience())
        self.open_reader()
        self.enter_password("miniflux", self.ann)
        self.window.wait("document.querySelector('form [role=alert]').innerText.includes('password')")


@pytest.fixture
def folder(monkeypatch):
    """A folder with the provider's certificate, which Requests trusts."""
    with public_folder() as path:
        monkeypatch.setenv("REQUESTS_CA_BUNDLE", str(make_certificate(path)[0]))
        yield path


def server_options(folder, port):
    return {"address": f"https://localhost:{port}", "tls": "file", "tls_certificate": folder / "server.crt",
            "tls_key": folder / "server.key"}


@pytest.mark.long
def test_applications_sign_in_see_groups_and_lose_a_disabled_user(folder, start):
    port = reserve_port()
    server = start(http=f"127.0.0.1:{port}", **server_options(folder, port))
    apps = Applications(start, folder, Provider(server, f"https://localhost:{port}"))
    session = apps.sign_in_everywhere()
    apps.provider.manage("DELETE", f"{apps.groups['editors']}/members/{apps.ann.uuid}")
    assert apps.portal["current_groups"](session) == ["staff"]
    apps.open_wiki()
    assert apps.window.text() == "Wiki of ann in staff"  # As documented, `Require claim` still reads the old ID token.
    apps.provider.change_user(apps.ann, disabled=True)
    apps.check_access_is_lost(session)

    # Bob is admitted, but he is no editor and has no e-mail address.
    apps.open_wiki()
    apps.enter_password("wiki", apps.bob)
    apps.return_to(apps.web)
    apps.window.reads("Unauthorized")
    apps.open_reader()
    assert apps.reader_username() == "bob"
    apps.provider.manage("DELETE", f"{apps.groups['staff']}/members/{apps.bob.uuid}")
    apps.open_wiki()
    apps.window.reads("Ask an admin for access.")

    apps.forget_cookies()
    apps.open_reader()
    apps.enter_password("miniflux", apps.outsider)
    apps.window.reads("Ask an admin for access.")


@pytest.mark.long
def test_apache_signs_in_by_form_post_and_admits_by_a_role_claim(folder, start):
    port, web = reserve_port(), reserve_port()
    provider = Provider(start(http=f"127.0.0.1:{port}", **server_options(folder, port)), f"https://localhost:{port}")
    ann, bob, origin = provider.add_user("ann"), provider.add_user("bob"), f"https://127.0.0.1:{web}"
    app = provider.add_app(f"{origin}/wiki/callback", name="wiki", claims=[
        {"name": "roles", "value": ["admin"], "group": provider.add_group(ann)["name"]}, {"name": "roles", "value": ["reader"]}])
    (folder / "wiki").write_text(replaced(WIKI_PAGE, {"_groups": "_roles"}))
    site = replaced(code_block(PAGE, "apache").partition("<Location")[0], {
        "https://id.example.org": provider.issuer, "https://wiki.example.org": origin, "CLIENT_SECRET": app.secret,
        SYSTEM_CERTIFICATES: str(folder / "server.crt")})
    window = start.keep(Driver()).open("about:blank")
    window.tell("Security.setIgnoreCertificateErrors", ignore=True)
    server = start.keep(apache(folder, web, ["include", "ssl", "auth_openidc"],
                               APACHE_TLS.format(folder=folder) + WIKI_SITE + site + code_block(PAGE, "apacheconf")))
    eventually(server.listens, "Apache listens")

    for user, outcome in (ann, "Wiki of ann in admin,reader"), (bob, "Unauthorized"):
        window.tell("Network.clearBrowserCookies")
        window.go(f"{origin}/wiki")
        window.type("[name=login]", user.login)
        window.type("[name=password]", user.password)
        window.press("Sign in")
        eventually(lambda: window.ask("GET", "/url") == f"{origin}/wiki", "the browser returns to the wiki")
        window.reads(outcome)

    def callbacks():
        return re.findall(r"(?m)^\w+ /wiki/callback.*", (folder / "requests.log").read_text())

    eventually(lambda: callbacks() == ["POST /wiki/callback HTTP/1.1"] * 2, "Apache logs two posted forms")


@needs_etcd
@pytest.mark.long
def test_applications_work_through_a_load_balancer_while_a_node_is_killed(folder, start, tmp_path):
    port = reserve_port()
    options = server_options(folder, port)
    cluster = Cluster.of_three(lambda **more: start(**options | more), tmp_path)
    cluster.await_ready()
    (folder / "haproxy.pem").write_text((folder / "server.crt").read_text() + (folder / "server.key").read_text())
    documented = code_block("cluster/features.md", "haproxy", "backend herald")
    backend = replaced(documented, {"/etc/haproxy/nodes.pem": str(folder / "server.crt")} | {
        f"10.0.0.{number + 1}:3781": f"127.0.0.1:{node.http_port}" for number, node in enumerate(cluster.members)})
    proxy = start.keep(haproxy(folder, port, HAPROXY.format(port=port, folder=folder) + backend))
    eventually(proxy.listens, "HAProxy listens")
    apps = Applications(start, folder, Provider(cluster.members[0], options["address"]))

    def change_ann(**fields):
        request = "PATCH", f"/v1/identities/{apps.ann.uuid}", fields, {"Authorization": f"Bearer {apps.provider.admin}"}
        eventually(lambda: all(ask(node, *request)[0] == 200 for node in cluster.living()), "the nodes accept a write", 30)

    session = apps.sign_in_everywhere()
    assert all(f"node{number} 200 " in proxy.output.read_text() for number in (1, 2, 3))
    for victim in 1, 2, 0:  # One of the three is the leader.
        cluster.kill(victim)
        apps.check_access(session)
        change_ann(name=f"Ann {victim}")  # A new sign-in is a write, which has to wait for an election.
        session = apps.sign_in_everywhere()
        if victim != 0:
            cluster.back(victim, **options)
            cluster.await_ready()
    change_ann(disabled=True)
    cluster.await_same()
    apps.check_access_is_lost(session)
