"""Follows production.md, ldap.md and cluster/setup.md on three machines, and then cuts their power while users work.

The blocks run with the host name and the addresses that the pages print. Only the certificate authority differs."""

import concurrent.futures
import contextlib
import itertools
import json
import re
import threading
from http.client import HTTPException

import pytest
from herald_harness import eventually
from herald_harness.browser import Driver
from herald_harness.chat_page import GENERAL, Chat
from herald_harness.daemons import code_block
from herald_harness.http import basic
from herald_harness.openid import SAME_ORIGIN
from herald_harness.production import (ADMIN, Visitor, accepts_anonymous_bind, follow, numbered_steps, page_sections,
                                       turn_on_ldaps, with_text)
from herald_harness.proxies import replaced
from herald_harness.site_browser import await_url
from herald_harness.three_machines import ADDRESSES, CERTIFICATE, CLIENT, FLOATING, HERALD, KEY, OUTSIDE, TV, WIKI, three_machines

PRODUCTION = numbered_steps(local_names=False)
SETUP = numbered_steps("cluster/setup.md", local_names=False)
WIKI_SITE = f"""<VirtualHost *:443>
    SSLEngine on
    SSLCertificateFile {CERTIFICATE}
    SSLCertificateKeyFile {KEY}
    <Location />
        AuthType openid-connect
        Require user admin
    </Location>
</VirtualHost>
"""


@pytest.fixture
def site(packages, tmp_path):
    with three_machines(tmp_path, packages) as site:
        yield site
        for machine in site.machines:  # pytest shows this only after a failure.
            log = machine.run("journalctl", "-n150", "-uherald", "-ucaddy", "-ukeepalived", check=False).stdout
            print(machine.address, log, sep="\n")


def visit(site, address):
    return Visitor("/proc/self/ns/net", CLIENT, address, site.authority, HERALD)


def secret_in(output):
    return re.search(r"(?mi)^ *(?:client.secret|bind password|secret):? +(\S+)", output)[1]


def holder_among(machines):
    def holders():
        return [one for one in machines if f" {FLOATING}/" in one.run("ip", "-brief", "address").stdout]
    return eventually(lambda: len(found := holders()) == 1 and found[0], "exactly one machine has the floating address")


def await_no_problems(site):
    for machine in site.machines:
        def status():
            return machine.run("herald", "status", check=False).stdout
        eventually(lambda: "problems: none" in status(), status)


def set_up_production(site):
    """Returns the admin's cookie, and the output of `herald app add`. It also turns on e-mail and LDAPS."""
    first = site.machines[0]
    (install,), (configure,), (link,), (application,), (backups, status) = PRODUCTION.values()
    follow(first, install)
    follow(first, configure)
    cookie = visit(site, first.address).open_admin_link(follow(first, link))
    credentials = follow(first, application)
    first.path("/etc/herald/smtp_password").write_text("the password of the mail account\n")
    for step in backups, *page_sections(local_names=False)["Add e-mail (optional)"], status:
        follow(first, step)
    turn_on_ldaps(first, HERALD)
    return cookie, credentials


def add_machine(first, machine):
    send, join = (with_text(step, ADDRESSES[1], machine.address) for step in SETUP[2])
    follow(first, send)
    follow(machine, join)


def set_up_cluster(site):
    first, *others = site.machines
    (start,), _, (certificate,), keepalived, (check,) = SETUP.values()
    follow(first, start)
    for machine in others:
        follow(machine, PRODUCTION[1][0])
        add_machine(first, machine)
    for step in certificate, *keepalived:
        for machine in site.machines:
            follow(machine, step)
    for machine in site.machines:
        visit(site, machine.address).check_private()
        follow(machine, check)
    site.point_names_at(FLOATING)
    for machine in others:
        turn_on_ldaps(machine, HERALD)


def protect_a_site(site):
    """The challenges for its certificates arrive at the floating address, as those of every renewal will."""
    first = site.machines[0]
    (relay,) = page_sections("cluster/setup.md", local_names=False)["What to repeat on every machine"]
    first.run("herald", "app", "add", "tv", "--forward", f"https://{TV}", "--everyone")
    configuration = first.run("herald", "app", "show", "tv", "--proxy", "caddy").stdout
    for machine in site.machines:
        follow(machine, relay)
    for machine in site.machines:
        with machine.path("/etc/caddy/Caddyfile").open("a") as file:
            file.write(configuration + ':8080 {\n\tbind 127.0.0.1\n\trespond "TV for {header.Remote-User} at {uri}"\n}\n')
        machine.run("systemctl", "reload", "caddy")
    for machine in site.machines:
        visitor = visit(site, machine.address)
        eventually(lambda: visitor.site_leads_to_the_sign_in(TV), f"{machine.address} has a certificate for the site")


def start_wiki(outside, credentials):
    """Apache with mod_auth_openidc is the application of production.md."""
    outside.apt("install", "--no-install-recommends", "apache2", "libapache2-mod-auth-openidc")
    options = replaced(code_block("admin/openid-connect.md", "apache").partition("\n\n")[0],
                       {"id.example.org": HERALD, "CLIENT_SECRET": secret_in(credentials), "/wiki/callback": "/callback"})
    outside.path("/etc/apache2/sites-enabled/wiki.conf").write_text(f"{options}\n{WIKI_SITE}")
    outside.path("/var/www/html/index.html").write_text("Welcome to the wiki")
    outside.run("a2enmod", "ssl", "auth_openidc")
    outside.run("systemctl", "restart", "apache2")


class Writer:
    """Posts numbered messages to General, and remembers those that were acknowledged."""

    def __init__(self, cookie):
        self.headers, self.numbers, self.acknowledged = SAME_ORIGIN | {"Cookie": cookie}, itertools.count(), []

    def post(self, visitor):
        text = f"message {next(self.numbers)}"
        with contextlib.suppress(OSError, HTTPException):
            response = visitor.request("POST", "/v1/activities?to=@general", {"content": text}, headers=self.headers)
            assert response.status in (202, 502, 503, 504), response
            if response.status == 202:
                self.acknowledged.append(text)

    @contextlib.contextmanager
    def running(self, visitor):
        def write():
            while not stop.wait(0.2):
                self.post(visitor)
        stop, visitor.timeout = threading.Event(), 5  # A machine without power resets no connection.
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            try:
                yield
            finally:
                stop.set()
                writing.result()

    def await_writes(self):
        goal = len(self.acknowledged) + 3
        eventually(lambda: len(self.acknowledged) >= goal, "writes are acknowledged")

    def missing_at(self, visitor):
        missing, after = set(self.acknowledged), 0
        while after is not None:
            page = visitor.request("GET", f"/v1/messages?to=@general&after={after}", headers=self.headers).json
            missing -= {message["activity"].get("content") for message in page["messages"]}
            after = page["next"]
        return missing


class Users:
    """An LDAPS client, and two browsers that enter their password only once: one stays in the chat, and one visits the sites."""

    def __init__(self, site, driver):
        self.site, self.rounds = site, itertools.count()
        self.secret = secret_in(site.machines[0].run("herald", "app", "add", "mail", "--directory", "--everyone").stdout)
        self.chat = Chat(self.sign_in(driver, f"https://{HERALD}/#stream?room={GENERAL}"), None).ready()
        self.browser = self.sign_in(driver, f"https://{WIKI}/")
        await_url(self.browser, f"https://{WIKI}/")

    @staticmethod
    def sign_in(driver, url):
        # All other clients verify the certificates.
        window = driver.open(url, any_certificate=True, hosts={HERALD: FLOATING, TV: FLOATING, WIKI: OUTSIDE})
        window.type("[name=login]", ADMIN.login)
        window.type("[name=password]", ADMIN.password)
        window.run("document.querySelector('[name=password]').form.requestSubmit()")
        return window

    def check_ldaps(self):
        found = self.site.outside.run("ldapsearch", "-xH", f"ldaps://{HERALD}", "-D", "cn=mail,ou=apps,dc=example,dc=org",
                                      "-w", self.secret, "-b", "dc=example,dc=org", "(uid=admin)",
                                      LDAPTLS_CACERT="/etc/ssl/certs/ca-certificates.crt")
        assert "\nuid: admin\n" in found.stdout

    def check(self, writer):
        number = next(self.rounds)
        writer.await_writes()
        self.check_ldaps()
        self.chat.receives(writer.acknowledged[-1])
        self.chat.send(f"typed {number}")
        self.chat.receives(f"typed {number}")
        self.browser.go(f"https://{TV}/{number}")
        self.browser.reads(f"TV for admin at /{number}")
        self.browser.go(f"https://{WIKI}/?{number}")
        self.browser.reads("Welcome to the wiki")
        self.browser.ask("DELETE", "/cookie")  # The next visit to the wiki needs Herald's session and a new code.


def check_node(site, machine, writer):
    visitor = visit(site, machine.address)
    eventually(lambda: not writer.missing_at(visitor), lambda: f"{machine.address} lacks {writer.missing_at(visitor)}")
    with visitor.tls.wrap_socket(visitor.dial(636), server_hostname=HERALD) as connection:
        assert accepts_anonymous_bind(connection)
    for port in 3780, 3781:
        with pytest.raises(ConnectionRefusedError):
            visitor.dial(port)
    nodes = machine.run("herald", "cluster", "status").stdout
    assert tuple(re.findall(r" voter .* ([\d.]+):3782", nodes)) == ADDRESSES, nodes
    assert json.loads(machine.run("herald", "status", "--json").stdout)["backup"]["last"]


def restore_cluster(site):
    first, *others = site.machines
    first.run("herald", "backup", "/var/backups/herald/latest")
    (stop,) = page_sections("cluster/cluster-recovery.md")["Restore a cluster"]
    (restore,) = (step for step in page_sections("admin/backup.md")["Restore a backup"] if "systemctl stop" in step.text)
    for machine in site.machines:
        follow(machine, stop)
    follow(first, with_text(restore, "FILE", "latest"))
    for machine in others:
        add_machine(first, machine)
    await_no_problems(site)


def test_three_machines_set_up_as_documented_survive_power_losses(site):
    first, *others = machines = site.machines
    cookie, credentials = set_up_production(site)
    writer = Writer(cookie)
    writer.post(visit(site, first.address))
    assert writer.acknowledged
    set_up_cluster(site)
    protect_a_site(site)
    start_wiki(site.outside, credentials)
    await_no_problems(site)
    for machine in machines:
        machine.run("sync", "-f", "/etc")  # Linux would write the admin's files within half a minute.

    with Driver() as driver, writer.running(visit(site, FLOATING)):
        users = Users(site, driver)
        users.check(writer)
        waiting = list(machines)
        while waiting:
            victim = holder if (holder := holder_among(machines)) in waiting else waiting[0]
            waiting.remove(victim)
            print(f"{victim.address} loses power, and {holder.address} has the floating address")
            victim.lose_power()
            users.check(writer)
            victim.boot()
            await_no_problems(site)
            users.check(writer)

        first.lose_power(*others)
        first.boot()
        holder_among([first])
        eventually(lambda: "quorum" in first.run("herald", "status", check=False).stdout, "the first node runs alone")
        users.check_ldaps()
        for machine in others:
            machine.boot()
        await_no_problems(site)
        users.check(writer)

    for machine in machines:
        check_node(site, machine, writer)
        follow(machine, SETUP[5][0])
    print(f"{len(writer.acknowledged)} writes were acknowledged")

    restore_cluster(site)
    writer.headers = {"Authorization": basic(ADMIN.basic)}
    for machine in machines:
        eventually(lambda: not writer.missing_at(visit(site, machine.address)), f"{machine.address} has the restored messages")
