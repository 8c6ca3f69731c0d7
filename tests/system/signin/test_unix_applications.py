"""Applications with --unix, and their script for hosts. test_linux_logins.py runs the script."""

import configparser

import pytest
from herald_harness import Server, control, new_name
from herald_harness.command import herald_run, url
from herald_harness.directory import ldap_port
from herald_harness.openid import Provider

LDAPS = {"ldap": "127.0.0.1:0", "tls": "auto", "address": "https://id.example.org"}


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("unix") / "data", http="127.0.0.1:0", open="no")
    yield Provider(server)
    server.finish()


def test_the_command_sets_and_clears_the_flag(provider, home):
    name, group, data = new_name(), provider.add_group(provider.add_user()), ("--data", provider.server.directory)
    done = herald_run(home, "app", "add", name, "--unix", "--group", group["name"], *data)
    assert f"cn={name},ou=apps,dc=herald" in done.stdout and "client_secret" in done.stdout
    assert "unix           yes" in herald_run(home, "app", "show", name, *data).stdout
    app = provider.manage("GET", f"/v1/apps/{name}")
    assert app["unix"] and not app["directory"]
    no_ldap, no_tls = app["warnings"]
    assert "set the option ldap" in no_ldap and "tls = file" in no_tls
    provider.server.wait_log(f"event=app_made .* app={name} unix=yes")
    herald_run(home, "app", "modify", name, "--unset", "unix", *data)
    app = provider.manage("GET", f"/v1/apps/{name}")
    assert app["unix"] is False and "bind_dn" not in app


@pytest.mark.parametrize("first, second", [("unix", "second_factor"), ("second_factor", "unix"), ("public", "unix")])
def test_a_second_factor_and_a_public_client_are_refused(provider, first, second):
    both = {"name": new_name(), "everyone": True, first: True, second: True}
    assert "--unix" in control(provider.server, command="app_add", body=both)["error"]
    app = provider.add_app(**{first: True})
    assert "--unix" in control(provider.server, command="app_modify", name=app.name, body={second: True})["error"]
    assert not provider.control("app_show", name=app.name).get(second)


@pytest.mark.parametrize("first, second", [("unix", "app_passwords"), ("app_passwords", "unix")])
def test_a_protected_site_cannot_share_its_app_passwords_with_linux_hosts(provider, first, second):
    app = provider.add_app(forward=f"https://{new_name()}.example.net", **{first: True})
    response = control(provider.server, command="app_modify", name=app.name, body={second: True})
    assert "separate applications" in response.get("error", "")
    assert not provider.control("app_show", name=app.name).get(second)


def test_the_command_and_the_route_return_the_same_script_without_the_secret(start, home):
    provider = Provider(start(**LDAPS))
    app, data = provider.add_app(name="Servers", unix=True), ("--data", provider.server.directory)
    script = provider.request("GET", "/v1/apps/servers/sssd", token=provider.admin).body.decode("ascii")
    assert f"app='Servers' base='dc=herald' default_server='ldaps://id.example.org:{ldap_port(provider.server)}'\n" in script
    assert script.startswith("#!/bin/bash\n") and script.endswith('main "$@"\n') and app.secret not in script
    for way in data, ("--server", url(provider.server)):
        assert herald_run(home, "app", "show", "servers", "--sssd", *way, HERALD_TOKEN=provider.admin).stdout == script
    assert "herald app show servers --sssd" in herald_run(home, "app", "show", "servers", *data).stderr
    assert herald_run(home, "app", "show", "servers", "--sssd", "--proxy", "nginx", *data).returncode == 2
    assert provider.request("GET", "/v1/apps/servers/sssd").status == 401
    assert "--unix" in control(provider.server, command="app_sssd", name=provider.add_app().name)["error"]


def test_the_script_makes_hosts_refresh_their_cache_and_expire_cached_passwords(start):
    """SSSD ignores an option in the wrong section. test_linux_logins.py checks the effects on a real host."""
    provider, config = Provider(start(**LDAPS)), configparser.ConfigParser()
    script = provider.request("GET", f"/v1/apps/{provider.add_app(unix=True).name}/sssd", token=provider.admin).body.decode()
    config.read_string(script.split("/etc/sssd/sssd.conf <<EOF\n")[1].split("\nEOF\n")[0])
    domain = config["domain/herald"]
    assert 0 < int(domain["refresh_expired_interval"]) < int(domain["entry_cache_timeout"]) <= 60
    assert config["pam"]["offline_credentials_expiration"] == "30"


@pytest.mark.parametrize("option, value, remedy", [("ldap", "off", "LDAPS"), ("tls", "off", "LDAPS"),
                                                   ("address", None, "option address"), ("ldap_base", "o=Ann's", "ldap_base")])
def test_a_server_that_hosts_cannot_use_prints_no_script(start, option, value, remedy):
    provider = Provider(start(**LDAPS | {option: value}))
    response = provider.request("GET", f"/v1/apps/{provider.add_app(unix=True).name}/sssd", token=provider.admin)
    assert response.status == 404 and remedy in response.json["detail"]
