"""Connected accounts through a restore, an export and an erasure. The unit test restore_subjects.c covers each rule."""

import json

import pytest
from herald_harness.expiry import path_of
from herald_harness.factors import cookie_of
from herald_harness.lapses import add_connected, age, has_lapsed, let_lapse
from herald_harness.names import new_name
from herald_harness.replicas import tables_of
from herald_harness.restoring import Restorable
from herald_harness.upstream import MockProvider, sign_in

DAY = 86400


@pytest.fixture
def site(home, tmp_path):
    with MockProvider() as provider:
        site = Restorable(home, tmp_path / "data", provider)
        yield site
        site.server.finish()


def enter(site, user):
    return sign_in(site.server, site.upstream, user.login)


def test_a_restore_brings_no_leaver_password_or_subject_back(site):
    leaver, active, disconnected = (add_connected(site) for _ in range(3))
    later = site.add_user()
    app_password = site.add(leaver, cookie_of(enter(site, leaver)), "app_password", label="phone")["password"]
    age(site, active, 6 * DAY)
    backup = site.back_up()
    let_lapse(site, leaver)
    assert enter(site, active).status == 201
    lapses_at = site.manage("GET", path_of(active))["lapses_at"]
    site.change_user(disconnected, provider_subject=None)
    site.change_user(later, provider_subject=later.login)
    done = site.restore(backup)

    assert f"{leaver.login} has lapsed" in done.stdout and "later confirmation of 1 account\n" in done.stderr
    assert has_lapsed(site, leaver) and site.basic(leaver, app_password).status == 401
    assert site.manage("GET", path_of(active))["lapses_at"] == lapses_at
    assert [enter(site, user).status for user in (leaver, disconnected, later)] == [201, 401, 401]
    assert (site.basic(leaver, app_password).status, site.session(later).status) == (200, 401)
    site.undo(done.stdout)
    assert [enter(site, user).status for user in (disconnected, later)] == [201, 201]


@pytest.mark.long
def test_the_export_has_the_subject_and_a_deletion_or_an_erasure_leaves_it_in_no_table(site):
    for command in "delete", "erase":
        login, subject = new_name(), new_name("subject")
        body = {"login": login, "provider_subject": subject}
        created = site.request("POST", "/v1/identities", body, token=site.admin, Idempotency_Key=new_name("a key ") * 2)
        assert created.status == 201
        assert sign_in(site.server, site.upstream, subject).status == 201
        site.herald("user", "export-data", login, site.home / login)
        [record] = [one for one in map(json.loads, (site.home / login / "data.jsonl").read_text().splitlines())
                    if one["type"] == "provider"]
        assert record.pop("confirmed_at") and subject in (site.home / login / "account.txt").read_text()
        assert record == {"type": "provider", "issuer": site.upstream.issuer, "subject": subject, "lapsed": False}
        assert subject in str(tables_of(site.server))
        site.herald("user", command, login, "--yes")
        assert subject not in str(tables_of(site.server))
        assert sign_in(site.server, site.upstream, subject).status == 401
