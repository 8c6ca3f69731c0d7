"""Neither a site file nor a command brings a revoked secret back. tests/unit/cluster/merge_secrets.c covers splits."""

import pytest
from herald_harness.backups import restore
from herald_harness.command import REFUSED
from herald_harness.http import Http, control
from herald_harness.site_files import Site, secret

WIKI = {"redirect": ["https://wiki.example/cb"], "everyone": True, "client-secret": secret("wiki")}
ALERTS = {"to": "ops", "as": "monitoring", "webhook-secret": secret("alerts")}
NIGHTLY = {"scope": ["backup"], "token-secret": secret("nightly")}
FILE = {"groups": {"ops": {}}, "apps": {"wiki": WIKI}, "webhooks": {"alerts": ALERTS}, "tokens": {"nightly": NIGHTLY}}
SECTIONS = {"apps": "wiki", "webhooks": "alerts", "tokens": "nightly"}
REVOKED = "this secret was revoked or replaced, and can never be used again; create a new one with: openssl rand -hex 32"


@pytest.fixture
def site(start, home):
    site = Site(start(), home)
    site.apply(FILE)
    return site


def working(site):
    """Returns the names whose first secret works."""
    with Http(site.server) as http:
        responses = {"wiki": http.request("POST", "/oauth/revoke", b"token=none", user=("wiki", secret("wiki")), check=False,
                                          Content_Type="application/x-www-form-urlencoded"),
                     "alerts": http.request("POST", f"/hooks/{secret('alerts')}", {"text": "x"}, check=False),
                     "nightly": http.request("GET", "/v1/backup", token=secret("nightly"), check=False)}
    return [name for name, response in responses.items() if response.status == 200]


def with_new_secrets(file):
    return file | {section: {name: {key: secret(f"new-{name}") if key.endswith("secret") else value
                                    for key, value in file[section][name].items()}} for section, name in SECTIONS.items()}


def revoke_by_hand(site):
    (token,) = control(site.server, command="token_list")["tokens"]
    for command in "app secret wiki", "webhook delete alerts", f"admin token revoke {token['id']}":
        site.by_hand(*command.split())


def assert_all_refused(site):
    refusal, dry_run = site.refusal(FILE), site.attempt(FILE, "--dry-run")
    assert refusal.count(REVOKED) == 3 and (dry_run.returncode, dry_run.stderr) == (REFUSED, refusal)
    assert working(site) == []


@pytest.mark.parametrize("revoke", [revoke_by_hand, lambda site: site.apply(with_new_secrets(FILE)),
                                    lambda site: site.apply({key: {name: {"absent": True}} for key, name in SECTIONS.items()})],
                         ids=["by hand", "replaced in the file", "absent in the file"])
def test_a_file_with_a_revoked_secret_is_refused_until_it_has_a_new_one(site, revoke):
    revoke(site)
    assert_all_refused(site)
    site.converge(with_new_secrets(FILE))
    assert working(site) == []


def test_a_changed_entry_keeps_its_secret_until_that_is_revoked(site):
    site.converge({"webhooks": {"alerts": ALERTS | {"to": "@general"}},
                   "tokens": {"nightly": NIGHTLY | {"scope": ["backup", "metrics"]}},
                   "apps": {"renamed": WIKI, "wiki": {"absent": True}}})
    site.converge(FILE | {"apps": {"renamed": {"absent": True}, "wiki": WIKI}})
    assert working(site) == ["wiki", "alerts", "nightly"]
    revoke_by_hand(site)
    assert_all_refused(site)


@pytest.mark.parametrize("command", ["group delete ops --yes", "user delete monitoring --yes", "user erase monitoring --yes"])
def test_a_webhook_stays_dead_after_its_room_or_bot_was_deleted(site, command):
    site.by_hand(*command.split())
    hook = ALERTS | {"as": "another-bot"}
    for hooks in {"alerts": hook}, {"alerts": {"absent": True}, "renamed": hook}:
        assert "revoked when its webhook's room or bot was deleted; create a new one" in site.refusal(FILE | {"webhooks": hooks})
    site.converge(FILE | {"webhooks": {"alerts": hook | {"webhook-secret": secret("new")}}})
    assert "alerts" not in working(site)


def test_the_commands_refuse_a_former_client_secret_but_accept_the_current_one(site, tmp_path):
    (file := tmp_path / "secret").touch(0o600)
    file.write_text(secret("wiki"))
    site.by_hand("app", "secret", "wiki", "--client-secret-file", file)
    assert "wiki" in working(site)
    site.by_hand("app", "secret", "wiki")
    for command in "app secret wiki", "app add other --everyone --redirect https://other.example/cb":
        done = site.run(*command.split(), "--client-secret-file", file)
        assert (done.returncode, done.stderr) == (REFUSED, f"herald: refused: {REVOKED}\n")
    assert "wiki" not in working(site)


def test_a_restored_backup_still_refuses_the_secrets(site, start, home, tmp_path):
    revoke_by_hand(site)
    site.by_hand("backup", tmp_path / "site.backup")
    restore(home, tmp_path / "site.backup", tmp_path / "copy")
    assert_all_refused(Site(start(data=tmp_path / "copy"), home))
