"""Back-channel logout with Apache's mod_auth_openidc and express-openid-connect, and a leaver who loses every kind of access.

Apache has the manual's recipe without its periodic userinfo request, so only a logout token can end a session in either
application. With -s, the leaver's test prints how long each service took to refuse him."""

import json
import os
import re
import time

import pytest
from herald_harness import eventually, needs, reserve_port
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat
from herald_harness.command import herald_run
from herald_harness.daemons import Daemon, apache, code_block, node_modules, public_folder
from herald_harness.factors import credentials_of
from herald_harness.linux_host import NAME, linux_host
from herald_harness.logouts import await_due
from herald_harness.protected_sites import NAVIGATION, ProtectedSites
from herald_harness.proxies import replaced
from herald_harness.server import ROOT
from herald_harness.site_browser import await_url, enter_password

pytestmark = [pytest.mark.long, needs.mark(needs.root)]

PAGE = "admin/openid-connect.md"
SERVICES = ["apache", "express", "site"]
LEAVER_DEADLINE = 120


class Office:
    """Herald and a protected site behind nginx, and the two applications. All of them admit the group `family`."""

    def __init__(self, start, folder, modules, **options):
        self.driver = start.keep(Driver())  # It is closed first, because Apache waits for open connections when it stops.
        self.sites = ProtectedSites(start, folder, "nginx")
        self.server = start(**options | self.sites.server_options)
        self.sites.open(self.server)
        self.provider, self.folder, self.urls = self.sites.provider, folder, {"site": f"{self.sites.tv}/"}
        daemons = start.keep(self.start_apache()), start.keep(self.start_express(modules))
        eventually(lambda: all(daemon.listens() for daemon in daemons), "both applications listen")

    def start_apache(self):
        origin = f"http://127.0.0.1:{(port := reserve_port())}"
        url = self.urls["apache"] = f"{origin}/wiki"
        path, = re.findall(r"--backchannel-logout 'https://wiki.example.org(\S+)'", (ROOT / "docs" / PAGE).read_text())
        app = self.provider.add_app(f"{url}/callback", name="wiki", groups=["family"], after_logout_uris=[url],
                                    backchannel_logout_uri=origin + path)
        (self.folder / "wiki").write_text('<!--#echo var="REMOTE_USER" -->')
        site = replaced(code_block(PAGE, "apache"), {
            "https://id.example.org": self.provider.issuer, "https://wiki.example.org": origin, "CLIENT_SECRET": app.secret,
            "/etc/ssl/certs/ca-certificates.crt": str(self.sites.tls[0]), "editors": "family", "OIDCUserInfoRefresh": "#"})
        return apache(self.folder, port, ["include", "auth_openidc"], "ForceType text/html\nSetOutputFilter INCLUDES\n" + site)

    def start_express(self, modules):
        origin = self.urls["express"] = f"http://127.0.0.1:{(port := reserve_port())}"
        app = self.provider.add_app(f"{origin}/callback", name="portal", groups=["family"], after_logout_uris=[origin],
                                    backchannel_logout_uri=f"{origin}/backchannel-logout")
        options = {"issuerBaseURL": self.provider.issuer, "baseURL": origin, "clientID": app.name, "clientSecret": app.secret,
                   "secret": os.urandom(32).hex()}
        return Daemon(self.folder, json.dumps(options), port, "node", str(ROOT / "tests/herald_harness/express_app.cjs"),
                      env={"NODE_PATH": modules, "NODE_EXTRA_CA_CERTS": str(self.sites.tls[0])})

    def await_deliveries(self):
        """Afterwards, no logout that is still on its way can end a session."""
        await_due(self.server)
        assert not self.server.count_log("stopped retrying a logout")


class Device:
    """A browser in which the user has signed in to every service, and which then shows the chat."""

    def __init__(self, office, user):
        self.office, self.user, self.cookies = office, user, {}
        self.window = Chat(office.driver.open("about:blank", any_certificate=True), None)
        self.sign_in()

    def sign_in(self):
        self.window.go(self.office.urls["apache"])
        enter_password(self.office.sites, self.window, self.user)
        await_url(self.window, self.office.urls["apache"])
        self.open_services()

    def open_services(self):
        for name, url in self.office.urls.items():
            self.window.go(url)
            await_url(self.window, url)
            self.window.reads(self.user.login)
            self.cookies[name] = "; ".join(f"{one['name']}={one['value']}" for one in self.window.ask("GET", "/cookie"))
        self.window.go(f"{self.office.sites.herald}/#stream")
        self.window.ready()
        assert self.sessions() == SERVICES

    def sessions(self):
        """Returns the services that accept the cookies of the last sign-in. The browser itself would just sign in again."""
        visitor = self.office.sites.visitor()
        statuses = {name: visitor.request("GET", self.office.urls[name], NAVIGATION | {"Cookie": self.cookies[name]}).status
                    for name in SERVICES}
        assert set(statuses.values()) <= {200, 302, 303}, statuses
        return [name for name in SERVICES if statuses[name] == 200]

    def shows_chat(self):
        return self.window.run("return !document.querySelector('[name=password]')")

    def choose(self, entry):
        self.window.click("[popovertarget=account]")
        self.window.press(entry)


@pytest.fixture
def folder():
    with public_folder() as path:
        yield path


@pytest.fixture
def modules():
    return node_modules("express-app")


@pytest.fixture
def office(folder, start, modules):
    return Office(start, folder, modules)


@pytest.fixture
def devices(office):
    user = office.sites.add_member("ann")
    return Device(office, user), Device(office, user)


def sessions_of(devices):
    devices[0].office.await_deliveries()
    return [device.sessions() for device in devices]


def test_signing_out_of_herald_or_of_an_application_leaves_the_other_device_signed_in(office, devices):
    laptop, urls = devices[0], office.urls
    for logout in None, f"{urls['apache']}/callback?logout={urls['apache']}", f"{urls['express']}/logout":
        if logout:
            laptop.window.go(logout)
        else:
            laptop.choose("Sign out")
        eventually(lambda: not laptop.sessions(), lambda: f"{laptop.sessions()} refuse the laptop after {logout}")
        assert sessions_of(devices) == [[], SERVICES]
        laptop.sign_in()
        assert sessions_of(devices) == [SERVICES, SERVICES]


def test_a_browser_signs_in_again_with_the_same_sid_after_its_grants_were_revoked(office):
    def grants():
        return {grant["id"] for grant in office.provider.manage("GET", path)["grants"]}

    user = office.sites.add_member("ann")
    path, phone = f"/v1/identities/{user.uuid}/grants", Device(office, user)
    of_phone, laptop = grants(), Device(office, user)
    for _ in range(2):
        for grant in grants() - of_phone:
            office.provider.manage("DELETE", f"{path}/{grant}")
        assert sessions_of([laptop, phone]) == [[], SERVICES]
        laptop.open_services()
        assert sessions_of([laptop, phone]) == [SERVICES, SERVICES]


def test_a_sign_in_after_a_new_password_does_not_restore_the_sessions_of_the_other_device(devices):
    laptop = devices[0]
    laptop.choose("Change password…")
    laptop.window.type("dialog [name=old]", laptop.user.password)
    laptop.window.type("dialog [name=password]", "a new and long password")
    laptop.window.press("Save")
    laptop.window.wait("!document.querySelector('dialog [name=old]')")
    assert sessions_of(devices) == [[], []]
    laptop.open_services()
    assert sessions_of(devices) == [SERVICES, []]


def test_a_user_who_is_enabled_again_signs_in_but_gets_no_old_session_back(office, devices):
    for disabled in True, False:
        office.provider.change_user(devices[0].user, disabled=disabled)
        assert sessions_of(devices) == [[], []]
    devices[0].sign_in()
    assert sessions_of(devices) == [SERVICES, []]


def test_of_two_sessions_with_one_sid_express_ends_both_and_apache_only_the_newer(office):
    """For this reason, the manual's recipe for Apache also requests userinfo. test_openid_applications.py tests that."""
    laptop = Device(office, office.sites.add_member("ann"))
    first = dict(laptop.cookies)
    laptop.window.go(office.urls["apache"])
    laptop.window.ask("DELETE", "/cookie")
    laptop.open_services()
    office.provider.change_user(laptop.user, disabled=True)
    assert sessions_of([laptop]) == [[]]
    laptop.cookies = first
    assert laptop.sessions() == ["apache"]


def connect_host(office, host, herald, users):
    """Runs the printed setup on the host, and gives each user an SSH key."""
    secret = json.loads(herald("app", "add", "servers", "--unix", "--group", "family", "--json"))["client_secret"]
    herald("unix", "add", "--group", "family")
    host.path("/herald-login.sh").write_text(herald("app", "show", "servers", "--sssd"))
    host.run("bash", "herald-login.sh", "--ca", "/srv/ca.pem", "--servers", f"ldaps://{NAME}", "--secret", "/dev/stdin",
             input=secret)
    for user in users:
        key = {"kind": "ssh_key", "label": "Laptop", "key": host.new_key(user.login)}
        assert office.provider.request("POST", credentials_of(user), key, user=user.basic).status == 201


def test_one_command_ends_every_access_of_a_leaver_and_of_nobody_else(folder, start, modules, tmp_path, home):
    def herald(*words):
        done = herald_run(home, *words, "--data", office.server.directory)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def ssh_logins(user):
        credentials = {"key": user.login, "password": user.password}
        return {f"sshd by {way}" for way, value in credentials.items() if host.admits(user.login, **{way: value})}

    def access(*devices):
        return {name for one in devices for name in one.sessions() + ["chat"] * one.shows_chat()} | ssh_logins(devices[0].user)

    with linux_host(tmp_path, "sssd-ldap", "libnss-sss", "libpam-sss", "sudo", "ldap-utils") as host:
        office = Office(start, folder, modules, ldap="127.0.0.1:636", **host.server_options)
        try:
            leaver, colleague = users = [office.sites.add_member(login) for login in ("leaver", "colleague")]
            connect_host(office, host, herald, users)
            laptop, phone, other = Device(office, leaver), Device(office, leaver), Device(office, colleague)
            everything = {*SERVICES, "chat", "sshd by key", "sshd by password"}
            laptop.window.send("Goodbye")
            for device in other, laptop, phone:
                device.window.receives("Goodbye")
                assert access(device) == everything

            began = time.monotonic()
            print(herald("user", "disable", leaver.login))
            refusals = {name: lambda name=name: name not in laptop.sessions() + phone.sessions() for name in SERVICES}
            refusals["chat"] = lambda: not laptop.shows_chat() and not phone.shows_chat()
            # A login would make the host refresh its cache early, so this only asks for the key, as sshd does.
            refusals["sshd"] = lambda: "ssh-" not in host.output("sss_ssh_authorizedkeys", leaver.login)
            for name, refuses in refusals.items():
                eventually(refuses, f"{name} refuses the leaver", began + LEAVER_DEADLINE - time.monotonic())
                print(f"{name} refuses the leaver after {time.monotonic() - began:.1f} s")
            office.await_deliveries()
            assert (access(laptop, phone), access(other)) == (set(), everything)
            other.window.send("Still here")
            other.window.shows("Goodbye", "Still here")
            for url in office.urls.values():
                laptop.window.go(url)
                enter_password(office.sites, laptop.window, leaver)
                laptop.window.wait("document.querySelector('form [role=alert]').innerText.includes('password')")
        finally:
            for window in office.driver.windows:  # The driver is reachable only from the host's network.
                window.close()

        office.server.stop()
        assert (ssh_logins(leaver), ssh_logins(colleague)) == (set(), {"sshd by key", "sshd by password"})
