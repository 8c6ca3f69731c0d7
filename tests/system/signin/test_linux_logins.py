"""Real logins with Debian's SSSD, nslcd, sshd and sudo, set up as docs/admin/linux-logins.md describes.

Setting up a host is expensive, so each test of SSSD runs several checks in turn."""

import re
import shlex
import subprocess

import pytest
from herald_harness import binary, eventually, factors
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run
from herald_harness.directory import Directory, ldap_port
from herald_harness.forward import add_password
from herald_harness.linux_host import NAME, disconnect_command, documented, linux_host
from herald_harness.released import RELEASED

pytestmark = pytest.mark.long
SUDO = "sudo -kS id -un"
# This is well above the minute for which a host caches, and below the defaults of SSSD.
CACHE_DEADLINE = 240
CACHE = "/var/lib/sss/db/cache_herald.ldb"
SSSD_PACKAGES = "sssd-ldap", "libnss-sss", "libpam-sss", "sudo", "ldap-utils"


class Site(factors.Site):
    """A server after step 2 of the manual, with alice in ops and bob in devs."""

    def __init__(self, server, host, home):
        super().__init__(server)
        self.host, self.home, self.users, self.keys = host, home, {}, {}
        self.groups = {name: self.manage("POST", "/v1/groups", {"name": name})["uuid"] for name in ("devs", "ops")}
        self.add_member("alice", "ops")
        self.add_member("bob", "devs")
        added, *_, script = (self.herald(*shlex.split(line.partition(">")[0])[1:]) for line in documented("app add").splitlines())
        self.secret = re.search(r"client_secret +(\S+)", added)[1]
        host.path("/herald-login.sh").write_text(script)
        host.run("install", "-m644", "/dev/stdin", "/srv/secret", input=self.secret + "\n")

    def herald(self, *words):
        done = herald_run(self.home, *words, "--data", self.server.directory)
        assert done.returncode == 0, done.stderr
        return done.stdout

    def set_member(self, method, group, login):
        self.manage(method, f"/v1/groups/{self.groups[group]}/members/{self.users[login].uuid}", {} if method == "PUT" else None)

    def add_member(self, login, *groups):
        user = self.users[login] = self.add_user(login)
        for group in groups:
            self.set_member("PUT", group, login)
        body = {"kind": "ssh_key", "label": "Laptop", "key": self.host.new_key(login)}
        self.keys[login] = self.request("POST", factors.credentials_of(user), body, user=(login, user.password)).json["id"]

    def add_unix_user(self, login, *options, groups=("devs",)):
        self.add_member(login, *groups)
        self.herald("unix", "add", login, *options)

    def ways_in(self, login, name=None):
        """Returns which of the user's credentials open the account `name`."""
        credentials = {"key": login, "password": self.users[login].password}
        return [way for way, value in credentials.items() if self.host.admits(name or login, **{way: value})]

    def has_sudo(self, login):
        done = self.host.ssh(login, SUDO, key=login, password=self.users[login].password)
        assert done.stdout == "root\n" or "sudoers" in done.stderr, done
        return done.returncode == 0

    def restart(self, start):
        """Restarts the server, and copies its current script to the host."""
        self.server.stop()
        self.server = start(data=self.server.directory, ldap="127.0.0.1:636", **self.host.server_options)
        self.host.path("/herald-login.sh").write_text(self.herald("app", "show", "servers", "--sssd"))

    def run_script(self, *options, **more):
        return self.host.run("bash", "herald-login.sh", *options, **more)


def check_refused_setups(site, host):
    def assert_refused(cause, *options):
        done = site.run_script(*options, check=False)
        assert done.returncode == 1 and cause in done.stderr and site.secret not in done.stdout + done.stderr, done
        assert not host.path("/etc/herald-login").exists() and "sss" not in host.path("/etc/nsswitch.conf").read_text()

    assert "--allow-members" in host.run("sh", "herald-login.sh", "--help").stdout
    assert "as root" in host.run("runuser", "-u", "nobody", "bash", "herald-login.sh", check=False).stderr
    trust = "--ca", "/srv/ca.pem"
    valid = "--secret", "/srv/secret", *trust
    assert_refused("is missing")
    assert_refused("check its certificate and --ca", "--secret", "/srv/secret")
    assert_refused("readable file", *trust, "--secret", site.secret)
    assert_refused("Invalid credentials", *trust, "--secret", "/etc/debian_version")
    for cause, *options in (("unknown option", site.secret), ("only once", "--sudo", "herald-devs", "--sudo", "herald-ops"),
                            ("needs a value", "--sudo"), ("from 1000", "--min-id", "0"), ("from 1000", "--min-id", "9" * 10),
                            ("ldaps://", "--servers", f"ldap://{NAME}"), ("no server works", "--servers", "ldaps://machine"),
                            ("Unix names", "--allow-members", "ann bob"), ("one group", "--sudo", "herald-*"),
                            ("is a local", "--sudo", "users"), ("no Unix group ops", "--sudo", "ops")):
        assert_refused(cause, *valid, *options)
    host.path("/etc/sssd").mkdir()
    for path, text in {"/etc/sssd/sssd.conf": "[sssd]", "/etc/ssh/sshd_config.d/other.conf":
                       "AuthorizedKeysCommand /bin/true\nAuthorizedKeysCommandUser nobody"}.items():
        host.path(path).write_text(text + "\n")
        assert_refused(" first", *valid)
        host.path(path).unlink()


def check_first_logins(site, host):
    host.run("script", "-qec", "bash herald-login.sh --ca /srv/ca.pem", "/dev/null", input=site.secret + "\n")
    assert site.ways_in("alice") == ["key", "password"] and not site.has_sudo("alice")
    assert host.ssh("alice", "pwd; stat -c '%U %G %a' .", key="alice").stdout == "/home/alice\nalice alice 700\n"
    host.run("sh", "-ec", documented("--sudo"))
    assert site.has_sudo("alice") and not site.has_sudo("bob")
    assert site.ways_in("bob", "alice") == []
    readable = host.ssh("bob", "grep -rlsFf /srv/secret /srv/secret /etc /tmp /var/log /var/lib/sss", key="bob").stdout
    assert readable == "/srv/secret\n", "a user can read only the test's own copy of the secret"
    assert "sssd" not in host.output("systemctl", "--failed")
    site.add_unix_user("outsider", groups=())
    assert site.ways_in("outsider") == []

    site.add_unix_user("careful")
    password = add_password(site, site.users["careful"], "servers")["password"]
    site.enrol(site.users["careful"])
    assert site.ways_in("careful") == ["key"] and host.admits("careful", password=password)


def check_local_accounts(site, host):
    """The host first caches the Herald accounts, and gets the local accounts afterwards."""
    numbers = {"shipper": 30000, "builder": 30001, "wheelers": 30002, "same-uid": 30003, "same-gid": 30004, "primary": 30005,
               "former": 30006, "keeper": 30007}
    for login, number in (numbers | {"low": 1500}).items():
        site.add_unix_user(login, "--id", str(number), groups=["ops"])
    for name, number in ("releasers", 31000), ("same-number", 31001), ("low-number", 1000):
        site.herald("unix", "add", "--group", site.add_group(site.users["bob"])["name"], "--name", name, "--id", str(number))
    assert all(host.admits(login, key=login) for login in numbers)
    for path, lines in {"/etc/passwd": ["shipper:x:1000:1000::/:", "Builder:x:1001:1000::/:", "high:x:30003:30005::/:"],
                        "/etc/shadow": [f"{name}:*:::::::" for name in ("shipper", "Builder", "high")],
                        "/etc/group": ["locals:x:1000:", "wheelers:x:1002:former", "releasers:x:1003:", "first:x:30004:",
                                       "second:x:31001:"],
                        "/etc/gshadow": ["wheelers:!:keeper:"],
                        "/etc/sudoers": ["Builder, %releasers, %second, %locals ALL=(ALL) ALL"]}.items():
        host.run("tee", "-a", path, input="\n".join(lines) + "\n")
    warnings = site.run_script().stderr
    assert "cannot log in: former,keeper;" in warnings and "groups of Herald: low-number,releasers,same-number;" in warnings
    assert "users of Herald cannot log in: builder,low,primary,same-gid,same-uid,shipper,wheelers;" in warnings
    # The first request starts the process that serves keys, which must already have its filters.
    assert host.output("sss_ssh_authorizedkeys", "shipper") == ""
    for login, name in (*((login, login) for login in (*numbers, "low")), ("builder", "Builder"), ("shipper", "SHIPPER"),
                        ("shipper", "shipper@herald")):
        assert site.ways_in(login, name) == [], name
    assert host.output("id", "-Gn", "shipper") == "locals"
    assert not {"1000", "1003", "31001"} & set(host.ssh("bob", "id -G", key="bob").stdout.split())
    assert site.has_sudo("alice") and not site.has_sudo("bob")

    host.path("/etc/herald-login/sudo").unlink()
    assert "cannot log in: keeper;" in site.run_script("--min-id", "1000", "--allow-members", "former,shipper").stderr
    assert "wheelers" in host.ssh("former", "id -Gn", key="former").stdout and site.ways_in("shipper") == []
    assert host.admits("low", key="low") and "1000" not in host.run("id", "-G", "bob").stdout.split()
    assert not site.has_sudo("alice")
    site.run_script("--min-id", "20000", "--sudo", "herald-ops")


def check_edited_system_files(site, host):
    # On a machine of any speed, the following runs exceed this limit unless the script resets it.
    host.run("systemctl", "edit", "--stdin", "sssd", input="[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=2\n")
    for path, edit, remedy in (("/etc/nsswitch.conf", "/^group:/s/ sss//", "add sss"),
                               ("/etc/pam.d/common-auth", "s/pam_sss/pam_deny/", "add pam_sss"),
                               ("/etc/ssh/sshd_config", "/^Include/d", 'add "Include')):
        host.run("sed", "-i.before", edit, path)
        done = site.run_script(check=False)
        assert done.returncode == 1 and remedy in done.stderr, (path, done)
        host.run("mv", f"{path}.before", path)


def check_cache_expiry(site, host):
    logins = "demoted", "disabled", "leaver", "keyless"
    for login in logins:
        site.add_unix_user(login, groups=["devs", "ops"] if login == "demoted" else ["devs"])
        assert site.ways_in(login) == ["key", "password"]
    assert site.has_sudo("demoted")
    site.set_member("DELETE", "ops", "demoted")
    site.change_user(site.users["disabled"], disabled=True)
    site.set_member("DELETE", "devs", "leaver")
    site.manage("DELETE", f"{factors.credentials_of(site.users['keyless'])}/{site.keys['keyless']}")
    # A login would refresh the cache early, so this only asks for the key.
    eventually(lambda: not host.output("sss_ssh_authorizedkeys", "keyless"), "the cache expires", CACHE_DEADLINE)
    assert [site.ways_in(login) for login in logins[1:]] == [[], [], ["password"]]
    assert not site.has_sudo("demoted")


def check_replaced_secret(site, host):
    assert host.admits("bob", key="bob")
    secret = site.control("app_secret", name="servers")["client_secret"]
    site.change_user(site.users["bob"], disabled=True)
    host.run("systemctl", "restart", "sssd")
    host.run("sss_cache", "--everything")
    assert not host.admits("bob", key="bob") and not host.admits("alice", key="alice")
    site.run_script("--secret", "/dev/stdin", input=secret + " \r\n")
    assert host.admits("alice", key="alice") and not host.admits("bob", key="bob")
    site.change_user(site.users["bob"], disabled=False)


def check_outages(site, host, cluster):
    names = NAME, f"b.{NAME}", f"c.{NAME}"
    for login in "during-failover", "during-outage":
        site.add_unix_user(login)
    site.run_script("--servers", ",".join(f"ldaps://{name}:{ldap_port(node)}" for name, node in zip(names, cluster.members)))
    assert site.has_sudo("alice") and host.admits("bob", key="bob")
    cluster.kill(0)
    assert site.ways_in("during-failover") == ["key", "password"]
    cluster.kill(1)
    cluster.kill(2)
    assert "no server works" in site.run_script(check=False).stderr
    host.run("sss_cache", "--everything")
    assert [site.ways_in(login) for login in ("alice", "bob", "during-outage")] == [["key", "password"], ["key"], []]
    assert site.has_sudo("alice")


def check_large_group(site, host, server):
    """It uses a single server, which creates the accounts faster than a cluster."""
    school = Directory(server)
    school.import_users("login,groups\n" + "".join(f"pupil{number},school\n" for number in range(2000)))
    _, secret = school.add_app("servers", unix=True, directory=False, groups=["school"])
    assert herald_run(site.home, "unix", "add", "--group", "school", "--data", server.directory, seconds=300).returncode == 0
    done = site.run_script("--secret", "/dev/stdin", "--sudo", "herald-school", input=secret)
    assert done.stderr.count("does not work\n") == 2, "the script warns of the other two nodes"
    before = server.log_text().count('msg="LDAP search"')
    assert "(herald-school)" in host.output("id", "pupil1234")
    assert 0 < server.log_text().count('msg="LDAP search"') - before <= 20
    assert host.output("getent", "group", "herald-school").count("pupil") == 2000


def test_the_script_names_each_source_of_another_key_command(start, tmp_path, home):
    options = "-o 'AuthorizedKeysCommand /bin/true' -o AuthorizedKeysCommandUser=nobody"
    settings = "AuthorizedKeysCommand /bin/true\nAuthorizedKeysCommandUser nobody"
    unit = "[Service]\nExecStart=\nExecStart=/usr/sbin/sshd -D"
    drop_ins, other = "/usr/lib/systemd/system/ssh.service.d", "/etc/ssh/sshd_config.d/other.conf"
    with linux_host(tmp_path, *SSSD_PACKAGES) as host:
        site = Site(start(ldap="127.0.0.1:636", **host.server_options), host, home)
        valid = "--secret", "/srv/secret", "--ca", "/srv/ca.pem"

        def write(path, text):
            host.run("install", "-Dm644", "/dev/stdin", path, input=text + "\n")
            host.run("systemctl", "daemon-reload")

        def assert_refused(source):
            done = site.run_script(*valid, check=False)
            assert done.returncode == 1 and "AuthorizedKeysCommand" in done.stderr and f"from {source}" in done.stderr, done
            assert not host.path("/etc/herald-login").exists()

        for path, text in {f"{drop_ins}/cloud.conf": f"{unit} {options}", other: settings,
                           "/etc/default/ssh": 'SSHD_OPTS="-oauthorizedkeyscommand=/bin/true"'}.items():
            write(path, text)
            assert_refused(path)
            write(path, re.sub("(?m)^", "# ", text))
        write(f"{drop_ins}/cloud.conf", f"{unit} {options}")
        host.run("systemctl", "restart", "ssh")
        write(f"{drop_ins}/override.conf", f"{unit} -o AuthorizedKeysCommand=/usr/bin/sss_ssh_authorizedkeys "
              "-o AuthorizedKeysCommandUser=nobody")
        assert_refused("the running ssh.service")
        host.run("systemctl", "restart", "ssh")
        write(other, f"Match User git\n{settings}")
        assert f"warning: another AuthorizedKeysCommand is in {other};" in site.run_script(*valid).stderr
        assert site.ways_in("alice") == ["key", "password"]


@needs_etcd
def test_the_printed_setup_works_with_sssd(start, tmp_path, home):
    with linux_host(tmp_path, *SSSD_PACKAGES, "sssd-tools") as host:
        ports = [638, 637, 636]
        cluster = Cluster.of_three(lambda **more: start(ldap=f"127.0.0.1:{ports.pop()}", **host.server_options, **more), tmp_path)
        site = Site(cluster.members[0], host, home)
        check_refused_setups(site, host)
        check_first_logins(site, host)
        check_edited_system_files(site, host)
        check_local_accounts(site, host)
        check_cache_expiry(site, host)
        host.apt("install", "--no-install-recommends", "sssd-tools")
        check_replaced_secret(site, host)
        check_outages(site, host, cluster)
        check_large_group(site, host, start(ldap="127.0.0.1:636", **host.server_options))


def cached(host, login, attribute):
    """Returns the values in SSSD's cache. Unlike a lookup, reading the file refreshes nothing."""
    found = host.run("ldbsearch", "-H", CACHE, f"(&(objectCategory=user)(name={login}@herald))", attribute).stdout
    return re.findall(rf"(?mi)^{attribute}::? (.*)", found)


def age_password(host, login, days):
    """Moves back the time at which Herald last accepted the user's password. A host has no clock of its own to advance."""
    [name], [accepted] = cached(host, login, "dn"), cached(host, login, "lastOnlineAuth")
    host.run("ldbmodify", "-H", CACHE,
             input=f"dn: {name}\nchangetype: modify\nreplace: lastOnlineAuth\nlastOnlineAuth: {int(accepted) - days * 86400}\n")


def check_setup_after_upgrade(site, host, start):
    """Follows the changelog of 0.4.0: the new script needs no options, and empties the cache."""
    site.run_script("--ca", "/srv/ca.pem", "--secret", "/srv/secret", "--sudo", "herald-ops")
    assert site.has_sudo("alice") and host.admits("bob", key="bob")
    site.change_user(site.users["bob"], disabled=True)
    site.restart(start)
    assert cached(host, "bob", "dn") and cached(host, "alice", "cachedPassword")
    assert "Group with sudo: herald-ops" in site.run_script().stdout
    assert not cached(host, "bob", "dn") and not cached(host, "alice", "cachedPassword")
    assert site.has_sudo("alice")


def check_removals_before_an_outage(site, host):
    gone, users = ("disabled", "leaver", "deleted", "erased", "non-unix"), site.users
    for login in *gone, "suspended", "keyless", "reset", "demoted":
        site.add_unix_user(login, groups=["devs", "ops"] if login == "demoted" else ["ops"])
        assert site.has_sudo(login) and cached(host, login, "sshPublicKey")
    for login in "disabled", "suspended":
        site.change_user(users[login], disabled=True)
    for login in "leaver", "demoted":
        site.set_member("DELETE", "ops", login)
    site.manage("DELETE", f"/v1/identities/{users['deleted'].uuid}")
    site.manage("POST", f"/v1/identities/{users['erased'].uuid}/erasure")
    site.herald("unix", "delete", "non-unix")
    site.manage("DELETE", f"{factors.credentials_of(users['keyless'])}/{site.keys['keyless']}")
    site.change_user(users["reset"], password="a new password")

    def stale():
        return [login for login in (*gone, "suspended", "keyless", "reset") if cached(host, login, "sshPublicKey")] + \
            [group for group in cached(host, "demoted", "memberOf") if "herald-ops" in group]
    eventually(lambda: not stale(), lambda: f"the host refreshes {stale()} without a lookup", CACHE_DEADLINE)
    site.change_user(users["suspended"], disabled=False)
    eventually(lambda: host.admits("suspended", key="suspended"), "the host admits the user again", CACHE_DEADLINE)

    site.server.kill()
    expected = {login: [] for login in ("bob", *gone)} | {
        "alice": ["key", "password"], "keyless": ["password"], "suspended": ["key"],
        "reset": ["password"]}  # The manual warns that the old password stays in the cache.
    assert {login: site.ways_in(login) for login in expected} == expected
    assert site.has_sudo("alice") and not site.has_sudo("demoted")


def check_password_expiry_during_an_outage(site, host):
    for days, expected in (29, [["password"], ["key", "password"]]), (1, [[], ["key"]]):
        for login in "reset", "alice":
            age_password(host, login, days)
        assert [site.ways_in("reset"), site.ways_in("alice")] == expected
    assert "incorrect password" in host.ssh("alice", SUDO, key="alice", password=site.users["alice"].password).stderr


@pytest.fixture
def released_site(start, tmp_path, home):
    """The host has the script that 0.3.0 printed."""
    with linux_host(tmp_path, *SSSD_PACKAGES, "ldb-tools") as host:
        host.apt("install", "--no-install-recommends", "ldb-tools")
        site = Site(start(ldap="127.0.0.1:636", **host.server_options), host, home)
        host.path("/herald-login.sh").write_text((RELEASED / "faf6b301/herald-login.sh.txt").read_text())
        yield site


def test_an_outage_restores_no_removed_access_on_a_host_that_was_first_set_up_by_0_3_0(released_site, start):
    site, host = released_site, released_site.host
    check_setup_after_upgrade(site, host, start)
    check_removals_before_an_outage(site, host)
    check_password_expiry_during_an_outage(site, host)


def remove_home_mode(host):
    """Debian 12 lacks this setting."""
    host.run("sed", "-i", "/^HOME_MODE/d", "/etc/login.defs")


def check_private_homes(site, host, start):
    remove_home_mode(host)
    site.run_script("--ca", "/srv/ca.pem", "--secret", "/srv/secret", "--sudo", "herald-ops")
    assert host.ssh("alice", "stat -c %a .", key="alice").stdout == "755\n"
    site.restart(start)
    host.run("sh", "-ec", site.run_script().stderr.partition("to close them, run: ")[2])
    edited = "/etc/sudo.conf", "/etc/pam.d/common-session"
    before = host.output("cat", *edited).split()
    assert "warning" not in site.run_script().stderr
    host.run("pam-auth-update", "--package", DEBIAN_FRONTEND="noninteractive")
    assert host.output("cat", *edited).split() == before
    assert host.ssh("bob", "stat -c %a . ../alice", key="bob").stdout == "700\n700\n"

    host.run("sed", "-i.before", "s/umask=0077/umask=0022/; s/^Set group_source dynamic/Set group_source static/", *edited)
    before, warnings = host.output("cat", *edited).split(), site.run_script().stderr
    assert "umask=0077" in warnings and "group_source" in warnings
    assert host.output("cat", *edited).split() == before, "the script keeps an admin's own values"
    for path in edited:
        host.run("mv", f"{path}.before", path)


def check_sudo_group_without_admitted_members(site):
    site.add_unix_user("outsider", groups=())
    site.herald("unix", "add", "--group", site.add_group(site.users["outsider"])["name"], "--name", "herald-it")
    assert "no member of herald-it can log in" in site.run_script("--sudo", "herald-it").stderr
    assert "warning" not in site.run_script("--sudo", "alice").stderr


def add_local_user(host, name):
    host.run("useradd", "--create-home", "--groups", "sudo", name)
    host.run("chpasswd", input=f"{name}:a local password\n")


def check_conversion(site, host):
    for name in "rescue", "olga":
        add_local_user(host, name)
    host.run("runuser", "-u", "olga", "touch", "/home/olga/notes", "/var/tmp/draft")
    site.add_unix_user("olga")
    done = site.run_script("--sudo", "herald-ops")
    assert "cannot log in: olga;" in done.stderr and "other users can now log in" in done.stdout and site.ways_in("olga") == []
    done = host.run("sh", "-c", documented("userdel"))
    assert done.stdout.endswith("herald-ops\n/var/tmp/draft\n") and "warning" not in done.stderr, done
    assert site.ways_in("olga") == ["key", "password"] and not host.admits("olga", password="a local password")
    assert host.ssh("olga", "stat -c '%U %G' . notes; id -Gn", key="olga").stdout == "olga olga\nolga olga\nolga herald-devs\n"


def check_demotion_in_an_open_shell(site, host):
    site.add_unix_user("demoted", groups=["devs", "ops"])
    sudo = f"echo {shlex.quote(site.users['demoted'].password)} | {SUDO}"
    shell = f"{sudo}; mkfifo resume; (cat resume; {sudo}; echo finished) >result 2>&1 &"
    assert host.ssh("demoted", shell, key="demoted").stdout == "root\n"
    site.set_member("DELETE", "ops", "demoted")
    eventually(lambda: not site.has_sudo("demoted"), "a new login has no sudo", CACHE_DEADLINE)
    host.run("tee", "/home/demoted/resume")
    result = host.path("/home/demoted/result")
    eventually(lambda: "finished" in result.read_text(), "the open shell runs sudo")
    assert "sudoers" in result.read_text()


def check_former_secret_of_an_idle_host(site, host):
    assert host.admits("bob", key="bob")
    secret = site.control("app_secret", name="servers")["client_secret"]
    site.change_user(site.users["bob"], disabled=True)
    eventually(lambda: not cached(host, "bob", "dn"), "the host drops a user whom nobody looks up", CACHE_DEADLINE)
    site.run_script("--secret", "/dev/stdin", input=secret)
    assert site.ways_in("bob") == [] and site.has_sudo("alice")


def check_disconnection(site, host):
    assert site.has_sudo("alice")
    host.run("sh", "-c", disconnect_command())
    assert site.ways_in("alice") == [] and not host.path(CACHE).exists()
    host.run("systemctl", "start", "sssd", check=False)  # An upgrade of the package may do this.
    assert site.ways_in("alice") == []
    assert host.ssh("rescue", SUDO, password="a local password").stdout == "root\n"
    site.herald("app", "delete", "servers")
    secret = site.add_app(name="servers", unix=True).secret
    site.run_script("--ca", "/srv/ca.pem", "--secret", "/dev/stdin", input=secret)
    assert site.ways_in("alice") == ["key", "password"]


@pytest.mark.timeout(30 * 60)  # It waits for the real intervals of SSSD, about ten minutes in total.
def test_the_printed_advice_removes_access_on_a_host_that_was_first_set_up_by_0_3_0(released_site, start):
    site, host = released_site, released_site.host
    check_private_homes(site, host, start)
    check_sudo_group_without_admitted_members(site)
    check_conversion(site, host)
    check_demotion_in_an_open_shell(site, host)
    check_former_secret_of_an_idle_host(site, host)
    check_disconnection(site, host)


def give_hosts_the_next_secret(site, host, folder):
    """Follows the manual as a Herald user with sudo. Returns a function that runs its last block."""
    def run_on_server(text):
        block = folder / "block.sh"
        function = f'herald() {{ "{binary().with_name("herald")}" "$@" --data "{site.server.directory}"; }}'
        block.write_text(f"{function}\n{documented(text)}")
        subprocess.run(["bash", "-e", block], cwd=folder, check=True, stdin=subprocess.DEVNULL)

    run_on_server("openssl rand")
    (folder / "on-host.sh").write_text(documented("--secret new-secret"))
    for name in "new-secret", "herald-login.sh", "on-host.sh":
        host.run("install", "-oalice", "-m600", "/dev/stdin", f"/home/alice/{name}", input=(folder / name).read_text())
    done = host.ssh("alice", "sudo -kS bash -e on-host.sh", key="alice", password=site.users["alice"].password)
    assert done.returncode == 0 and "this host keeps the old one" in done.stdout, done
    return lambda: run_on_server("--client-secret-file")


@pytest.mark.timeout(15 * 60)
def test_the_manual_replaces_the_secret_without_a_local_admin_and_a_former_secret_empties_the_cache(start, tmp_path, home):
    with linux_host(tmp_path, *SSSD_PACKAGES, "ldb-tools") as host:
        host.apt("install", "--no-install-recommends", "ldb-tools")
        site = Site(start(ldap="127.0.0.1:636", **host.server_options), host, home)
        site.run_script("--ca", "/srv/ca.pem", "--secret", "/srv/secret", "--sudo", "herald-ops")
        assert site.has_sudo("alice")
        assert "at least 32 characters" in site.run_script("--secret", "/etc/debian_version", check=False).stderr
        replace_on_server = give_hosts_the_next_secret(site, host, tmp_path)
        assert "keeps the old one" in site.run_script().stdout and site.has_sudo("alice")
        assert host.output("systemctl", "is-enabled", "herald-next-secret") == "enabled"
        secret = (tmp_path / "new-secret").read_text().strip()
        assert not host.ssh("bob", "grep -rlsFf - /etc /tmp /var/log", key="bob", password=secret).stdout

        replace_on_server()
        eventually(lambda: host.path("/etc/herald-login/secret").read_text() == secret, "the host switches", CACHE_DEADLINE)
        site.add_unix_user("newcomer")
        assert site.has_sudo("alice") and site.ways_in("newcomer") == ["key", "password"]
        assert "no server works" in site.run_script("--secret", "/srv/secret", check=False).stderr

        site.herald("app", "delete", "servers")
        eventually(lambda: not cached(host, "alice", "dn") + cached(host, "newcomer", "dn"), "the idle host drops its users",
                   CACHE_DEADLINE)
        site.server.stop()
        eventually(lambda: site.ways_in("alice") == site.ways_in("newcomer") == [], "an outage restores no access",
                   CACHE_DEADLINE)


def test_the_documented_setup_works_with_nslcd(start, tmp_path, home):
    with linux_host(tmp_path, "nslcd", "libnss-ldapd", "libpam-ldapd") as host:
        site = Site(start(ldap="127.0.0.1:636", **host.server_options), host, home)
        site.herald("unix", "add", "--group", site.add_group(site.users["alice"])["name"], "--name", "low-number", "--id", "1000")
        remove_home_mode(host)
        host.run("bash", "-ec", documented("nslcd.conf").replace("CLIENT_SECRET", site.secret)
                 .replace("/etc/ssl/certs/ca-certificates.crt", "/srv/ca.pem"))
        assert re.fullmatch(r"alice:.:(2\d{4}):\1:.*:/home/alice:/bin/bash", host.output("getent", "passwd", "alice"))
        assert host.output("getent", "group", "herald-devs").endswith(":bob")
        assert host.ssh("alice", "pwd; id -Gn", password=site.users["alice"].password).stdout == "/home/alice\nalice herald-ops\n"
        assert host.output("stat", "-c", "%a", "/home/alice") == "700"
        assert site.ways_in("bob", "alice") == []
        site.change_user(site.users["alice"], disabled=True)
        assert site.ways_in("alice") == []
