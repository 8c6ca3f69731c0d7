"""The load generator of scripts/bench signin and forward counts only correct responses. These tests never judge speed."""

import pytest
from herald_harness.bench_inquire import INQUIRE, SHORT, all_well, inquire, package_of
from herald_harness.directory import Directory, ldap_port
from herald_harness.forward import Site
from herald_harness.openid import Provider
from shared import peers
from signin import glewlwyd

pytestmark = [pytest.mark.long,
              pytest.mark.skipif(not INQUIRE.exists(), reason=f"no {INQUIRE.name} beside heraldd: build bench/inquire")]


def check_secret_is_needed(folder, address, work, client, secret, **options):
    login = folder / "login"
    login.write_text(f"{client} {secret}\n")
    all_well(inquire(address, work, login=login, **SHORT | {"connections": 2}, **options))
    login.write_text(f"{client} wrong\n")
    assert "refused" in inquire(address, work, status=1, login=login, **SHORT | {"connections": 1}, **options)[1]


@pytest.mark.open
def test_herald_issues_tokens_and_finds_users_only_with_the_right_secret(start, tmp_path):
    server = start(ldap="127.0.0.1:0", ldap_base="dc=bench", registers_per_minute=0)
    http, ldap = f"127.0.0.1:{server.http_port}", f"127.0.0.1:{ldap_port(server)}"
    inquire(http, "fill", records=20)
    dn, secret = Directory(server).add_app("bench", account="user00000000", stream=True, everyone=True)
    check_secret_is_needed(tmp_path, ldap, "lookup", dn, secret, manner="ldap", records=20)
    check_secret_is_needed(tmp_path, http, "token", "bench", secret)


def test_glewlwyd_issues_tokens_only_with_the_right_secret(tmp_path):
    with peers.peers(glewlwyd.KIND, 1, tmp_path, package=package_of("glewlwyd", glewlwyd.KIND)) as (server,):
        check_secret_is_needed(tmp_path, server.address, "token", glewlwyd.CLIENT, glewlwyd.SECRET, manner="glewlwyd")


def test_a_check_counts_only_with_a_valid_cookie_and_the_right_user(start, tmp_path):
    provider = Provider(start())
    address, user = f"127.0.0.1:{provider.server.http_port}", provider.add_user("nora")
    cookie = Site(provider, name="bench").enter(provider.sign_in(user))
    check_secret_is_needed(tmp_path, address, "check", user.login, cookie)
    (tmp_path / "login").write_text(f"nor {cookie}\n")
    assert "another user" in inquire(address, "check", status=1, login=tmp_path / "login", **SHORT)[1]
