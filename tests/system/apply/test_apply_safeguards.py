"""Which changes by hand a site file undoes, and what never follows from a file."""

import base64
import contextlib
import hmac
import re
import shlex
import sqlite3

import pytest
from herald_harness.backups import restore
from herald_harness.command import DONE, herald_run, url
from herald_harness.expiry import after, await_disabled
from herald_harness.http import control
from herald_harness.openid import Provider, User
from herald_harness.receiver import Receiver
from herald_harness.signups import Link
from herald_harness.site_files import Site, secret, signing_secret

PASSWORD = secret("password")
ADMIN = {"admin": True, "initial-password": PASSWORD}
WIKI = {"redirect": ["https://wiki.example/cb"], "group": ["family"], "client-secret": secret("wiki")}
ALERTS = {"to": "family", "as": "monitoring", "webhook-secret": secret("alerts")}
PROMETHEUS = {"scope": ["metrics"], "token-secret": secret("prometheus")}
FILE = {"settings": {"herald.name": "Home", "shop/key": "none"},
        "users": {"ida": ADMIN, "tom": {"name": "Tom", "admin": False, "initial-password": PASSWORD}},
        "groups": {"family": {"members": ["tom", "monitoring"], "past": "all"}},
        "apps": {"wiki": WIKI}, "webhooks": {"alerts": ALERTS}, "tokens": {"prometheus": PROMETHEUS}}


@pytest.fixture
def site(start, home):
    site = Site(start(), home)
    site.apply(FILE)
    return site


def test_a_file_creates_and_converts_guests_but_makes_no_guest_a_full_user(site):
    guests = {"users": {"carl": {"guest": True}, "tom": {"guest": True}}}
    assert site.converge(guests) == ["user carl: created", "user tom: changed guest (was no)"]
    for entry, cause in ({}, "stays a guest although"), ({"guest": False}, "a run never makes a guest a full user"):
        done = site.attempt({"users": {"carl": entry}})
        assert done.stdout == "changed 0\n" and cause in done.stderr and "user modify LOGIN --guest no" in done.stderr, done
    assert site.user("carl")["guest"] and site.user("tom")["guest"]
    warnings = site.attempt({"groups": {"family": {"members": ["carl"]}}}).stderr
    assert "carl is a guest, and gets this group's room and applications" in warnings


def test_a_file_makes_no_guest_an_admin_and_no_admin_or_bot_a_guest(site):
    site.apply({"users": {"carl": {"guest": True}, "eve": ADMIN}})
    hook = {"webhooks": {"other": ALERTS | {"as": "new", "webhook-secret": secret("other")}}}
    for login, entry, more, cause in [("carl", {"admin": True, "guest": False}, {}, "a guest cannot be an admin"),
                                      ("eve", {"guest": True}, {}, "an admin cannot be a guest"),
                                      ("monitoring", {"guest": True}, {}, "a bot cannot be a guest"),
                                      ("new", {"guest": True}, hook, "a bot cannot be a guest")]:
        assert cause in site.refusal({"users": {login: entry}} | more)
    site.apply({"users": {"eve": {"admin": False, "guest": True}}})
    assert site.user("eve")["guest"]


def test_each_change_by_hand_is_undone_and_printed(site, start, home):
    (token,) = control(site.server, command="token_list")["tokens"]
    for command in ("settings set herald.name Away", f"settings set shop/key {secret('shop')}", "user modify tom --name Tóm",
                    "admin add tom", "group options family --past joined", "group remove family tom", "group add family ida",
                    "app modify wiki --unset group --everyone", "app claim add wiki role 1", "app secret wiki",
                    "webhook delete alerts", f"admin token revoke {token['id']}"):
        site.by_hand(*command.split())
    renewed = {"apps": {"wiki": WIKI | {"client-secret": secret("wiki2")}},
               "webhooks": {"alerts": ALERTS | {"webhook-secret": secret("alerts2")}},
               "tokens": {"prometheus": PROMETHEUS | {"token-secret": secret("prometheus2")}}}
    assert site.converge(FILE | renewed) == [
        'setting herald.name: changed (was "Away")', "setting shop/key: changed",
        'user tom: changed name (was "Tóm"), admin (was yes)',
        'group family: changed past (was "joined")', "group family: added tom", "group family: removed ida",
        'app wiki: changed group (was []), claims (was [{"name":"role","value":1}]), everyone (was yes)',
        "app wiki: changed client-secret", "webhook alerts: created", "token prometheus: created"]
    untouched = Site(start(), home)
    untouched.apply(FILE | renewed)
    assert site.state() == untouched.state()
    site.server.wait_log(r"event=member_removed .*login=ida .*via=control_socket")


def test_unlisted_objects_and_keys_and_a_changed_password_stay(site):
    for command in ("user add guest", "group add guests tom", "group promote family tom", "group options family --notify all",
                    f"user modify tom --email tom@example.org --new-password {secret('new')}", "admin token add laptop"):
        site.by_hand(*command.split())
    assert site.converge(FILE) == site.converge({"groups": {"family": None}, "users": None}) == []
    assert site.apply({"users": {"tom": {"name": "TOM", "initial-password": PASSWORD}}}) == [
        'user tom: changed name (was "Tom")']
    assert site.server.lets_in("tom", secret("new"))


def test_no_key_enables_a_user(site):
    site.by_hand("user", "disable", "tom", "monitoring")
    assert site.converge(FILE) == []
    assert "its bot is disabled" in site.attempt(FILE).stderr
    assert site.converge({"users": {"tom": {"name": "TOM", "expires": "2090-01-01"}}})
    assert not site.server.lets_in("tom", PASSWORD)
    done = site.attempt({"users": {"tom": {"disabled": False}}})
    assert done.stdout == "changed 0\n" and "herald user enable" in done.stderr and not site.server.lets_in("tom", PASSWORD)


def test_a_file_stays_valid_when_its_expiry_date_has_passed(site):
    provider, date = Provider(site.server), after(-1)
    tom = User(site.user("tom")["uuid"], "tom", PASSWORD)
    provider.change_user(tom, expires_at=date)
    await_disabled(provider, tom)
    assert site.converge({"users": {"tom": {"expires": date}}}) == []
    assert site.converge({"users": {"tom": {"expires": date, "disabled": False}}}) == []
    site.by_hand("user", "enable", "tom")
    assert "in the past" in site.refusal({"users": {"tom": {"expires": date}}})


def test_an_expired_token_causes_a_warning_and_is_not_created_again(site):
    with contextlib.closing(sqlite3.connect(f"{site.server.directory}/state.db", timeout=60)) as database, database:
        database.execute("UPDATE tokens SET expires_ms = unixepoch('2020-01-01') * 1000")
    token = PROMETHEUS | {"expires": "2020-01-01T00:00:00Z"}
    done = site.attempt({"tokens": {"prometheus": token}})
    assert done.stdout == "changed 0\n" and "warning: token prometheus: it has expired" in done.stderr
    assert "in the past" in site.refusal({"tokens": {"prometheus": token | {"token-secret": secret("another")}}})


def test_the_limit_on_applications_counts_the_existing_and_the_deleted_ones(site):
    apps = {f"app{number}": {"redirect": "https://app.example/cb", "public": True, "everyone": True} for number in range(1000)}
    site.apply({"apps": {"app0": apps.pop("app0")}})
    error, _ = site.refusal({"apps": apps}).splitlines()
    assert "app999" in error and "the limit is 1000 applications" in error
    assert len(site.apply({"apps": apps | {"wiki": {"absent": True}}}, "--dry-run")) == 1000


@pytest.mark.parametrize("command", ["delete tom", "modify tom --login thomas", "delete monitoring"])
def test_no_account_is_created_with_a_reserved_login(site, command):
    site.by_hand("user", *command.split())
    file = FILE | {"webhooks": {"alerts": ALERTS | {"webhook-secret": secret("new")}}}
    advice, *_, error, _ = site.refusal(file).splitlines()
    assert "the login is reserved" in advice
    site.by_hand(*error.split(": herald ")[-1].split())
    assert f"user {command.split()[1]}: created" in site.apply(file)


@pytest.mark.open
@pytest.mark.parametrize("way", ["registration", "link"])
def test_a_self_registered_account_needs_the_option_only_to_gain_access(site, way):
    if way == "link":
        assert Link(Provider(site.server), approve=False).use("eve").status == 201
    else:
        assert site.server.registers("eve", PASSWORD)
    assert "cannot post as a person" in site.refusal({"webhooks": {"alerts": ALERTS | {"as": "eve"}}})
    site.by_hand("user", "modify", "eve", "--expires", "2090-01-01")
    assert site.converge({"users": {"eve": {"name": "Eve Eng", "email": "eve@example.org", "disabled": True}}})
    for file in ({"groups": {"family": {"members": ["EVE"]}}}, {"apps": {"wiki": WIKI | {"account": "eve"}}},
                 {"users": {"eve": {"expires": "never"}}},
                 {"users": {"eve": {"email": "eve@example.org", "email-verified": True}}}, {"users": {"eve": {"admin": True}}}):
        assert re.search(r"is self-registered.*\n.* add --allow-self-registered.*\n.*: eve: ", site.refusal(file))
        assert site.apply(file, "--allow-self-registered") and site.apply(file) == []


def test_an_address_is_verified_only_together_with_the_address(site):
    verified = {"email": "tom@example.org", "email-verified": True}
    site.by_hand("user", "modify", "tom", "--email", "boss@example.org")
    assert "email-verified: this needs the key email" in site.refusal({"users": {"tom": {"email-verified": True}}})
    site.by_hand("user", "modify", "tom", "--email", "tom@example.org")
    site.apply({"users": {"tom": verified}})
    assert site.apply({"users": {"tom": {"email": "tom@example.org"}}}) == []
    assert "the account tom has this verified e-mail address" in site.refusal({"users": {"ida": verified}})
    assert site.converge({"users": {"tom": verified | {"email-verified": False, "admin": False}, "ida": verified}})[0] == (
        "user tom: changed email-verified (was yes)")


def test_lower_retention_needs_the_printed_command(site):
    def confirm(file):
        site.by_hand(*shlex.split(re.search(r"first run: herald (.*)", site.refusal(file))[1]))
        site.apply(file)
    for key, value in ("herald.history.age", "90 days"), ("herald.files.age", "30d"):
        confirm({"settings": {key: value}})
    assert len(site.converge({"settings": {"herald.history.size": "2GiB", "herald.files.age": {"absent": True}},
                              "groups": {"family": {"max-age": "120d"}, "new": {"max-age": "1d"}}})) == 4
    assert site.converge({"settings": {"herald.history.size": {"absent": True}}})
    for age in "default", "30d":
        confirm({"groups": {"family": {"max-age": age}}})


def test_a_file_cannot_open_a_server(site):
    assert site.converge({"settings": {"herald.private": True}})
    for value in "off", {"absent": True}:
        assert "set open = yes" in site.refusal({"settings": {"herald.private": value}})


def test_the_last_admin_stays_and_can_hand_over_in_any_order(site):
    for keys in {"admin": False}, {"disabled": True}:
        assert "no other admin has a password" in site.refusal({"users": {"ida": keys, "new": {"admin": True}}})
    for flag in True, False:
        assert site.apply({"users": {"ida": {"admin": flag, "disabled": flag}, "new": ADMIN}}, "--dry-run")
    assert site.converge({"users": {"ida": {"admin": False}, "new": ADMIN}}) == [
        "user new: created", "user ida: changed admin (was yes)"]


def test_a_replaced_or_deleted_secret_stops_working(site):
    def works(hook, token):
        return [provider.request("POST", f"/hooks/{secret(hook)}", {"text": "x"}).status == 200,
                provider.request("GET", "/metrics", token=secret(token)).status == 200]
    provider, absent = Provider(site.server), {"absent": True}
    hook, token = ALERTS | {"webhook-secret": secret("new")}, PROMETHEUS | {"token-secret": secret("new")}
    assert site.converge({"webhooks": {"alerts": hook}, "tokens": {"prometheus": token}}) == [
        "webhook alerts: changed webhook-secret", "token prometheus: changed token-secret"]
    assert not any(works("alerts", "prometheus"))
    assert site.refusal({"webhooks": {"renamed": hook}, "tokens": {"renamed": token}}).count("has this secret") == 2
    site.converge({"webhooks": {"renamed": hook, "alerts": absent}, "tokens": {"renamed": token, "prometheus": absent}})
    assert all(works("new", "new"))
    assert site.converge({"webhooks": {"renamed": absent}, "tokens": {"renamed": absent | {"token-secret-file": "gone"}}}) == [
        "webhook renamed: deleted", "token renamed: deleted"]
    assert not any(works("new", "new"))


def test_a_duplicate_label_and_a_client_id_in_another_case_are_refused(site):
    site.by_hand("admin", "token", "add", "prometheus")
    assert "2 tokens have this label" in site.refusal(FILE)
    assert "its case cannot change; write wiki" in site.refusal({"apps": {"Wiki": WIKI}})


def test_a_private_room_gets_no_webhook(site, home):
    done = herald_run(home, "room", "create", "plans", "--private", "-u", "tom", "-p", PASSWORD, "--server", url(site.server))
    assert done.returncode == DONE, done
    outgoing = {"url": "http://127.0.0.1:9/", "webhook-secret": signing_secret("log")}
    for keys in ALERTS, outgoing:
        assert "private room needs an admin who is a member" in site.refusal({"webhooks": {"alerts": keys | {"to": "@plans"}}})


def test_a_restored_server_matches_the_file_and_its_outgoing_webhook_stays_paused(site, start, home, tmp_path):
    receiver = start.keep(Receiver())
    log = {"to": "family", "url": receiver.url(), "webhook-secret": signing_secret("log")}
    site.apply({"webhooks": {"log": log}})
    Provider(site.server).request("POST", "/v1/activities?to=family", {"type": "Note", "content": "hi"}, user=("tom", PASSWORD))
    (request,) = receiver.wait()
    signed = f"{request.headers['webhook-id']}.{request.headers['webhook-timestamp']}.".encode() + request.body
    signature = hmac.digest(base64.b64decode(signing_secret("log").removeprefix("whsec_")), signed, "sha256")
    assert request.headers["webhook-signature"] == "v1," + base64.b64encode(signature).decode()
    site.by_hand("backup", tmp_path / "site.backup")
    restore(home, tmp_path / "site.backup", tmp_path / "copy")
    copy = Site(start(data=tmp_path / "copy"), home)
    assert copy.converge(FILE) == []
    for keys in {}, {"url": receiver.url("/moved")}:
        assert "warning: webhook log: it stays paused" in copy.attempt({"webhooks": {"log": log | keys}}).stderr
        assert "paused" in copy.by_hand("webhook", "list")
    assert "replace a paused webhook" in copy.refusal({"webhooks": {"log": log | {"webhook-secret": signing_secret("new")}}})


def test_the_warnings_of_the_commands_are_printed(site):
    assert "cannot use any room" in site.attempt({"apps": {"wiki": WIKI | {"stream": True, "room": [], "unix": True}}}).stderr
    for login, keys, warning in (("monitoring", {"initial-password": PASSWORD}, "the account has no password"),
                                 ("ida", {"admin": False}, "any outgoing webhook"), ("tom", {"disabled": True}, "some access")):
        assert f"warning: user {login}: {warning}" in site.attempt({"users": {login: keys, "new": ADMIN}}).stderr


@pytest.mark.open
def test_a_file_cannot_contradict_the_option_private(start, home):
    assert "set open = yes" in Site(start(open="no"), home).refusal({"settings": {"herald.private": False}})
    assert "remove that option" in Site(start(open="yes"), home).refusal({"settings": {"herald.private": True}})
