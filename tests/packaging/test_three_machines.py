"""Follows production.md, ldap.md and cluster/setup.md on three machines, and takes the site through a year of failures while
users work: power losses, network cuts, crashed services, lost data, a replacement and restores.

The blocks run with the host name and the addresses that the pages print. Only the certificate authority differs."""

import concurrent.futures
import contextlib
import itertools
import json
import re
import subprocess
import threading
import time
from http.client import HTTPException

import pytest
from herald_harness import Deadline, eventually
from herald_harness.browser import Driver
from herald_harness.chat_page import GENERAL, Chat
from herald_harness.daemons import code_block
from herald_harness.files import contents
from herald_harness.http import basic
from herald_harness.openid import SAME_ORIGIN
from herald_harness.pages import Step
from herald_harness.production import (ADMIN, Visitor, accepts_anonymous_bind, follow, inline_code, numbered_steps,
                                       page_sections, paste, turn_on_ldaps, with_text)
from herald_harness.proxies import replaced
from herald_harness.site_browser import await_url
from herald_harness.three_machines import (ADDRESSES, CERTIFICATE, CLIENT, FLOATING, HERALD, KEY, OUTSIDE, SPARE, TV, WIKI,
                                           three_machines)

PRODUCTION = numbered_steps(local_names=False)
SETUP = numbered_steps("cluster/setup.md", local_names=False)
RECOVERY = "cluster/cluster-recovery.md"
CUT_SECONDS = 6
RETURN_SECONDS = 10  # The site must respond this soon after a cut.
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


def holders_among(machines):
    return [one for one in machines if f" {FLOATING}/" in one.run("ip", "-brief", "address").stdout]


def holder_among(machines):
    return eventually(lambda: len(found := holders_among(machines)) == 1 and found[0], "one machine has the floating address")


def without(machines, machine):
    return [one for one in machines if one is not machine]


def nodes_at(machine):
    """Returns {name: (state, role, address)} from `herald cluster status`."""
    status = machine.run("herald", "cluster", "status").stdout
    return {name: tuple(rest) for name, *rest in re.findall(r"(?m)^(s\d+) +(\w+) +(\w+) (?:.* ([\d.]+):3782)?", status)}


def node_of(machine):
    """A node that has just started may not have reported its address yet."""
    (name,) = eventually(lambda: [name for name, (*_, address) in nodes_at(machine).items() if address == machine.address],
                         lambda: nodes_at(machine))
    return name


def await_three_voters(site):
    expected = sorted(("voter", machine.address) for machine in site.machines)
    for machine in site.machines:
        eventually(lambda: sorted(node[1:] for node in nodes_at(machine).values()) == expected, lambda: nodes_at(machine))
    await_no_problems(site)


def log_since(machine, start):
    return machine.run("journalctl", "-uherald", f"--since=@{start:.6f}", "--output=cat").stdout


def quorum_losses(machine, start):
    return re.findall(r".*problem=quorum why=.*", log_since(machine, start))


@contextlib.contextmanager
def keeping_quorum(machines):
    start = time.time()
    yield
    for machine in machines:
        assert not quorum_losses(machine, start), machine.address


def process_of(machine, unit):
    """Returns the ID of a service's main process, or 0."""
    return int(machine.run("systemctl", "show", "--value", "--property=MainPID", unit).stdout)


def step_5(site):
    return with_text(SETUP[5][0], " ".join(ADDRESSES), " ".join(machine.address for machine in site.machines))


def await_step_5(site):
    """keepalived may still be moving the address."""
    first = site.machines[0]
    eventually(lambda: paste(first, step_5(site)).returncode == 0, lambda: paste(first, step_5(site)).stdout)


def await_no_problems(site):
    for machine in site.machines:
        def status():
            return machine.run("herald", "status", check=False).stdout
        eventually(lambda: "problems: none" in status(), status)
        visit(site, machine.address)  # This waits until the node is ready.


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


def join_block(machine):
    return with_text(SETUP[2][1], ADDRESSES[1], machine.address)


def join(working, machine):
    follow(working, join_block(machine))
    assert not machine.path("/etc/herald/cluster.token").exists()


def add_machine(working, machine):
    follow(working, with_text(SETUP[2][0], ADDRESSES[1], machine.address))
    join(working, machine)


def set_up_cluster(site):
    first, *others = site.machines
    (start,), _, (certificate,), keepalived, _ = SETUP.values()
    follow(first, start)
    for machine in others:
        follow(machine, PRODUCTION[1][0])
        add_machine(first, machine)
    for step in certificate, *keepalived:
        for machine in site.machines:
            follow(machine, step)
    for machine in site.machines:
        visit(site, machine.address).check_private()
    await_step_5(site)
    follow(first, step_5(site))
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
    """Posts numbered messages and files to General, and remembers those that were acknowledged."""

    def __init__(self, cookie):
        self.headers, self.numbers, self.acknowledged = SAME_ORIGIN | {"Cookie": cookie}, itertools.count(), []
        self.files = {}

    def post(self, visitor):
        """Returns whether the message was acknowledged."""
        text = f"message {next(self.numbers)}"
        with contextlib.suppress(OSError, HTTPException):
            response = visitor.request("POST", "/v1/activities?to=@general", {"content": text}, headers=self.headers)
            assert response.status in (202, 502, 503, 504), response
            if response.status == 202:
                self.acknowledged.append(text)
                return True
        return False

    def upload(self, visitor):
        data = contents(100_000, len(self.files))
        file = visitor.request("POST", "/v1/files", {"name": "minutes.pdf", "size": len(data)}, headers=self.headers).json["id"]
        assert visitor.request("PUT", f"/v1/files/{file}?offset=0", data, headers=self.headers).status == 200
        response = visitor.request("POST", f"/v1/activities?to=@general&files={file}", {"content": "file"}, headers=self.headers)
        assert response.status == 202, response
        self.files[file] = data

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
        return missing | {file for file, data in self.files.items()
                          if visitor.request("GET", f"/v1/files/{file}", headers=self.headers).body != data}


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


def check_writes(site, writer):
    for machine in site.machines:
        visitor = visit(site, machine.address)
        eventually(lambda: not writer.missing_at(visitor), lambda: f"{machine.address} lacks {writer.missing_at(visitor)}")


def check_machines(site, writer):
    await_three_voters(site)
    await_step_5(site)
    check_writes(site, writer)
    for machine in site.machines:
        visitor = visit(site, machine.address)
        with visitor.tls.wrap_socket(visitor.dial(636), server_hostname=HERALD) as connection:
            assert accepts_anonymous_bind(connection)
        for port in 3780, 3781:
            with pytest.raises(ConnectionRefusedError):
                visitor.dial(port)
        eventually(lambda: visitor.site_leads_to_the_sign_in(TV), f"{machine.address} has a certificate for the site")
        assert json.loads(machine.run("herald", "status", "--json").stdout)["backup"]["last"]


# --- the first year ---------------------------------------------------------------------------------------------


def lose_power(site, users, writer):
    """Each machine loses power alone, and then all together."""
    first, *others = machines = site.machines
    for machine in machines:
        machine.run("sync", "-f", "/etc")  # Linux would write the admin's files within half a minute.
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

    start = time.time()
    first.lose_power(*others)
    first.boot()
    holder_among([first])
    eventually(lambda: quorum_losses(first, start), "the first node runs alone")
    users.check_ldaps()
    for machine in others:
        machine.boot()
    await_no_problems(site)


def move_address(site, target):
    def has_arrived():
        if (holder := holder_among(site.machines)) is not target:
            holder.run("sh", "-ec", "systemctl reset-failed; systemctl restart keepalived")
        return holder is target
    eventually(has_arrived, f"{target.address} has the floating address")


def cut_off_holder(site, writer):
    """Only the machine with the highest address takes the floating address back, and only while its checks have not failed, which
    a pause ensures. It then announces the address unless it advertises first, so the cuts begin at several points of a second."""
    *others, highest = site.machines
    visitor = visit(site, FLOATING)
    visitor.timeout = 2
    for paused, delay in itertools.product((False, True), (0, 0.2, 0.4, 0.6, 0.8)):
        move_address(site, highest)
        writer.await_writes()
        eventually(Deadline(delay).passed, "the start of the cut")
        with keeping_quorum(others):
            with highest.cut_off(paused):
                end = Deadline(CUT_SECONDS)
                holder_among(others)
                eventually(end.passed, "the end of the cut")
            returned = time.monotonic()
            holder = holder_among(site.machines)  # Until then, clients still reach the machine that took over.
            eventually(lambda: writer.post(visitor), "the site responds", RETURN_SECONDS)
            waited = time.monotonic() - returned
            print(f"{waited:.1f} s after a {'pause' if paused else 'cut'}, the holder {holder.address} responds")
            assert waited < RETURN_SECONDS
            await_no_problems(site)


def break_failover(site):
    """Step 5 reports whatever would prevent a failover, and the services return after a crash."""
    def check_failure(cause, step=step_5(site)):
        done = paste(site.machines[0], step)
        assert done.returncode != 0 and re.search(cause, done.stdout), done.stdout

    def nft(command):
        for machine in site.machines:
            subprocess.run(["nsenter", f"--target={machine.first}", "--net", "nft", command], check=True)

    spare = without(site.machines, holder_among(site.machines))[0]
    for unit, cause in ("keepalived", "Error: keepalived is down"), ("caddy", "curl: "):
        spare.run("systemctl", "stop", unit)
        check_failure(f"Checking {spare.address}\n(?:(?!Checking).*\n)*{cause}")
        spare.run("systemctl", "start", unit)
    await_step_5(site)
    check_failure("Holder: none\nError: exactly one", with_text(step_5(site), FLOATING, "10.0.0.11"))

    nft("table ip firewall { chain input { type filter hook input priority 0; ip protocol vrrp drop; }; }")
    eventually(lambda: holders_among(site.machines) == site.machines, "every machine takes the address")
    check_failure(f"Holder: {' '.join(machine.address for machine in site.machines)}\nError: exactly one")
    nft("delete table ip firewall")

    holder = holder_among(site.machines)
    for unit in "caddy", "keepalived":
        killed = process_of(holder, unit)
        holder.run("systemctl", "kill", "--signal=KILL", unit)
        eventually(lambda: process_of(holder, unit) not in (0, killed), f"{unit} returns")
        await_step_5(site)


def check_refusal(machine, data):
    start = time.time()
    assert machine.run("systemctl", "start", "herald", check=False).returncode != 0
    remedy = "run herald cluster token on a working node"
    eventually(lambda: remedy in log_since(machine, start), lambda: log_since(machine, start))
    assert not list(machine.path(data).iterdir())


def start_without_data(site, data_directories):
    """An empty file system hides each machine's data in turn. A join block that gets no token must leave its target alone."""
    for machine in site.machines:
        data, others = data_directories.get(machine, "/var/lib/herald"), without(site.machines, machine)
        with keeping_quorum(others):
            machine.run("sh", "-ec", f"systemctl stop herald; mount -t tmpfs -o mode=700,uid=herald empty {data}")
            check_refusal(machine, data)
            process = process_of(others[0], "herald")
            assert paste(machine, join_block(others[0])).returncode != 0
            assert process_of(others[0], "herald") == process and not others[0].path("/etc/herald/cluster.token").exists()
            machine.run("sh", "-ec", f"systemctl stop herald; umount {data}; systemctl start herald")
            await_no_problems(site)


def undo_mistaken_join(site):
    """The join block refuses a running node. A node that was reset while it was stopped returns, even after a failed join."""
    working, victim, other = site.machines
    process = process_of(victim, "herald")
    refused = paste(working, join_block(victim))
    assert refused.returncode != 0 and "already a running node" in refused.stdout and process_of(victim, "herald") == process
    token = working.run("herald", "cluster", "token").stdout
    for machine in victim, other:
        machine.run("systemctl", "stop", "herald.socket", "herald")
    eventually(lambda: "problem quorum" in working.run("herald", "status", check=False).stdout, "the quorum is lost")
    folder = re.search(r"reset-\w+", victim.run("sh", "-c", "herald cluster reset 2>&1").stdout)[0]
    victim.run("install", "-m600", "-oherald", "/dev/stdin", "/etc/herald/cluster.token", input=token)
    start = time.time()
    assert victim.run("systemctl", "start", "herald", check=False).returncode != 0
    assert f"{victim.address}:3782: nothing is listening" not in log_since(victim, start)
    follow(victim, with_text(page_sections(RECOVERY)["Undo a reset"][0], "reset-TIME", folder))
    visit(site, victim.address)  # Quorum needs its vote.
    other.run("systemctl", "start", "herald")
    await_no_problems(site)


def move_to_other_disk(site, machine, page):
    site.add_disk(machine, "/mnt/data")
    follow(machine, Step("", "", code_block(page, "sh", "systemctl stop"), "sh"))


def mount_data_directory(site, machine):
    machine.run("sh", "-ec", "systemctl stop herald; mv /var/lib/herald /srv/data")
    site.add_disk(machine, "/var/lib/herald")
    machine.run("sh", "-ec", "cp -a /srv/data/. /var/lib/herald; rm -r /srv/data; systemctl start herald")


def remove_node(working, name):
    working.run(*inline_code(RECOVERY, "herald cluster remove").replace("s2", name).split())


def replace_coordinator(site, working, dead, new, writer):
    """The new machine is installed beforehand, so that the dead node is removed while etcd still has requests for it."""
    name, survivors = node_of(dead), without(site.machines, dead)
    working.run("herald", "cluster", "transfer", name)
    eventually(lambda: nodes_at(working)[name][0] == "coordinator", f"{name} is the coordinator")
    visitor = visit(site, working.address)
    with keeping_quorum(survivors):
        start = time.monotonic()
        dead.lose_power()
        # If the dead machine also led etcd, a join token is refused like any write until etcd has elected another leader.
        eventually(lambda: writer.post(visitor), "the cluster accepts writes", RETURN_SECONDS)
        site.machines = [*survivors, new]
        for machine in survivors:
            machine.run("sed", "-i", rf"s/\b{dead.address}\b/{new.address}/", "/etc/caddy/herald.caddy")
            machine.run("systemctl", "reload", "caddy")
        add_machine(working, new)
        remove_node(working, name)
        print(f"{name} was replaced {time.monotonic() - start:.1f} s after it lost power")
        new.run(*inline_code(RECOVERY, "systemctl reload").split())
        for step in SETUP[4]:
            follow(new, step)
        await_step_5(site)
        turn_on_ldaps(new, HERALD)
        await_three_voters(site)
        for machine in site.machines:
            assert writer.post(visit(site, machine.address))


def lose_data(site, machine):
    working, *_ = others = without(site.machines, machine)
    name = node_of(machine)
    with keeping_quorum(others):
        machine.run("sh", "-ec", "systemctl stop herald; find /var/lib/herald -mindepth 1 -delete")
        check_refusal(machine, "/var/lib/herald")
        join(working, machine)
        remove_node(working, name)
        await_three_voters(site)


def restore_cluster(site, founder, writer):
    founder.run("herald", "backup", "/var/backups/herald/latest")
    reset, restore = page_sections(RECOVERY)["Restore a cluster"]
    for machine in site.machines:
        follow(machine, reset)
    follow(founder, with_text(restore, "FILE", "/var/backups/herald/latest"))
    for machine in without(site.machines, founder):
        join(founder, machine)
    await_three_voters(site)
    writer.headers = {"Authorization": basic(ADMIN.basic)}  # A restore ends all sessions.
    writer.upload(visit(site, founder.address))
    check_writes(site, writer)


def replace_machine_and_add_disks(site, writer):
    """Afterwards, the first machine has disks at /var/lib/herald and for its uploads, and the others have the option `data`."""
    mounted, dead, moved = site.machines
    mount_data_directory(site, mounted)
    await_no_problems(site)
    lose_data(site, mounted)
    move_to_other_disk(site, mounted, "admin/rooms-and-files.md")
    await_no_problems(site)
    move_to_other_disk(site, moved, "admin/installation.md")
    new = site.blank_machine(SPARE)
    follow(new, PRODUCTION[1][0])
    move_to_other_disk(site, new, "admin/installation.md")
    await_no_problems(site)
    replace_coordinator(site, moved, dead, new, writer)


def restore_on_other_disks(site, writer):
    mounted, moved, new = site.machines
    folders = {mounted: "/mnt/data/herald-files", moved: "/mnt/data/herald/files", new: "/mnt/data/herald/files"}
    for founder in moved, mounted:
        restore_cluster(site, founder, writer)
        for machine, folder in folders.items():
            assert {file.name for file in machine.path(folder).glob("[!.]*")} == set(writer.files), machine.address
    start_without_data(site, {moved: "/mnt/data/herald", new: "/mnt/data/herald"})


def test_three_machines_set_up_as_documented_survive_their_first_year(site):
    cookie, credentials = set_up_production(site)
    writer = Writer(cookie)
    assert writer.post(visit(site, ADDRESSES[0]))
    writer.upload(visit(site, ADDRESSES[0]))
    set_up_cluster(site)
    protect_a_site(site)
    start_wiki(site.outside, credentials)
    await_no_problems(site)

    with Driver() as driver, writer.running(visit(site, FLOATING)):
        users = Users(site, driver)
        users.check(writer)
        lose_power(site, users, writer)
        users.check(writer)
        cut_off_holder(site, writer)
        break_failover(site)
        start_without_data(site, {})
        undo_mistaken_join(site)
        users.check(writer)
        replace_machine_and_add_disks(site, writer)
        users.check(writer)
    check_machines(site, writer)
    print(f"{len(writer.acknowledged)} writes were acknowledged")

    restore_on_other_disks(site, writer)
    check_machines(site, writer)
