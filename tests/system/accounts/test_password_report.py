"""`herald user modify --new-password` names exactly the credentials that the server removes."""

import json
import re
from contextlib import closing

import pytest
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.factors import ADDRESS, Site, cookie_of, credentials_of
from herald_harness.server import Server
from herald_harness.ssh_keys import new_key
from herald_harness.unreliable_proxy import UnreliableProxy

NAMES = {"app_password": 'app password "Phone"', "ssh_key": 'SSH key "Laptop"', "passkey": "passkey"}


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("site") / "data", address=ADDRESS)
    site = Site(server, ADDRESS)
    site.chief = site.add_admin()
    yield site
    server.finish()


def add_credentials(site, user):
    cookie = site.sign_in(user)
    site.control("unix_add", body={"user": user.login})
    site.add(user, cookie, "app_password", label="Phone")
    assert site.send(cookie, "POST", credentials_of(user), {"kind": "ssh_key", "label": "Laptop", "key": new_key()}).status == 201
    return cookie_of(site.use_passkey(site.add_passkey(user, cookie)))


def kinds(site, user):
    """An admin token cannot list the credentials of an admin."""
    response = site.request("GET", credentials_of(user), user=(site.chief.login, site.chief.password))
    return {credential["kind"] for credential in response.json["credentials"]}


def modify(site, home, user, *options, server=None):
    return herald_run(home, "user", "modify", user.login, "--new-password", "another password", *options,
                      HERALD_SERVERS=server or url(site.server), HERALD_TOKEN=site.admin)


def removals(done):
    assert done.returncode == DONE and "ended any sessions" in done.stderr, done
    return sorted(re.findall("^herald: removed (.*)", done.stderr, re.MULTILINE))


@pytest.mark.parametrize("actor, options, count", [
    ("token", [], 3), ("admin", [], 3), ("user", [], 1), ("user", ["--remove-ssh-keys"], 2),
    ("same admin", [], 1), ("same admin", ["--first-name", "Ann"], 1),
])
def test_the_command_names_each_removed_credential(site, home, actor, options, count):
    user = site.add_admin() if actor == "same admin" else site.add_user()
    app = site.enrol(user, add_credentials(site, user))
    own = [f"--password={user.password}", "--code", app.next_code()]
    credentials = {"token": [], "admin": ["--user", site.chief.login, f"--password={site.chief.password}"],
                   "user": own, "same admin": ["--user", user.login.upper(), *own]}[actor]
    before = kinds(site, user)
    done = modify(site, home, user, *credentials, *options)
    lost = before - kinds(site, user)
    assert removals(done) == sorted(f"the {NAMES[kind]}" for kind in lost) and len(lost) == count
    assert done.stdout == f"modified {user.login}: {user.uuid}\n" and not site.is_signed_in(app.cookie)


def test_a_refused_or_repeated_change_reports_no_removal(site, home):
    user = site.add_user()
    add_credentials(site, user)
    refused = modify(site, home, user, "--login", site.chief.login)
    assert refused.returncode == REFUSED and "removed" not in refused.stderr and "ended" not in refused.stderr
    done = modify(site, home, user, "--json")
    assert len(removals(done)) == 3 and json.loads(done.stdout)["uuid"] == user.uuid
    assert removals(modify(site, home, user)) == []


def test_the_command_names_the_kinds_if_it_cannot_list_the_credentials(site, home):
    user = site.add_user()
    with closing(UnreliableProxy(site.server.http_port)) as proxy:
        proxy.fail_once(f"GET {credentials_of(user)}", "404")
        assert removals(modify(site, home, user, server=proxy.address)) == ["any SSH keys", "any app passwords", "any passkeys"]
