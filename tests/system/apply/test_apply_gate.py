"""A site file hands no account to another person, brings no leaver back, and warns alike in a dry run. All names are invented."""

import shlex

import pytest
from herald_harness import Http
from herald_harness.importer import manual_recipe, recipe_in
from herald_harness.site_files import Site, secret

PASSWORD = secret("password")
CLIENT = {"redirect": "https://board.example/cb", "public": True}


@pytest.fixture
def site(start, home):
    site = Site(start(), home)
    mia = {"name": "Mia Weber", "email": "mia@example.org", "expires": "2090-01-01", "initial-password": PASSWORD}
    site.apply({"users": {"mweber": mia}, "groups": {"staff": None, "office": None}})
    return site


def run_remedies(site, report):
    """Runs the command at the end of each line that follows the advice."""
    advice, *lines, _ = [line for line in report.splitlines() if not line.startswith(("herald: warning: ", "herald: - "))]
    assert advice.startswith("herald: refused, because ") and all("standard input: line " in line for line in lines), report
    for line in lines:
        site.by_hand(*shlex.split(line.split(": herald ")[-1]))
    return lines


def warnings(site, file, *options):
    """Returns the warnings of a run, after it has checked that the dry run prints the same."""
    dry, real = site.attempt(file, "--dry-run", *options), site.attempt(file, *options)
    assert (real.returncode, dry.stdout) == (0, real.stdout), real
    assert dry.stderr.removesuffix("herald: this was a dry run, so nothing was changed\n") == real.stderr
    return real.stderr


@pytest.mark.parametrize("name", [{"name": "Markus O'Weber"}, {"first-name": "Markus", "last-name": "Weber"}])
@pytest.mark.parametrize("keys, sections", [
    ({}, {}), ({"admin": True, "expires": "never"}, {}),
    ({"expires": "2091-01-01"}, {}), ({"email": "markus@example.org"}, {}),
    ({"email": "mia@example.org", "email-verified": True}, {}),
    ({}, {"groups": {"staff": {"members": ["MWeber"]}, "office": {"members": ["mweber"]}}}),
    ({}, {"apps": {"robot": {"account": "mweber", "client-secret": secret("robot")}}})],
    ids=["alone", "role", "expiry", "address", "verification", "groups", "application"])
def test_another_name_needs_the_printed_command(site, name, keys, sections):
    file = {"users": {"mweber": name | keys}} | sections
    (line,) = run_remedies(site, site.refusal(file))
    assert '"Mia Weber" to "Markus ' in line
    assert bool(site.converge(file)) == (keys not in ({}, {"email": "markus@example.org"}) or bool(sections))


def test_the_printed_commands_give_the_login_to_another_person(site):
    address = {"email": "mweber@example.org", "email-verified": True}
    site.by_hand("user", "modify", "mweber", "--email", address["email"], "--email-verified", "yes")
    pupil, markus = site.user("mweber")["uuid"], {"name": "Markus Weber", "admin": True, "expires": "never"}
    file = {"users": {"mweber": markus | address}}
    assert recipe_in(site.refusal(file), "mweber") == manual_recipe("mweber")
    for words in manual_recipe("mweber"):
        site.by_hand(*words)
    assert site.converge(file) == ["user mweber: created"]
    assert (site.user("mweber.former1")["uuid"], site.user("mweber.former1")["disabled"]) == (pupil, True)
    site.by_hand("user", "modify", "mweber", "--login", "markus")
    assert "mweber, renamed to markus" in site.refusal(file)


def test_a_corrected_spelling_and_a_missing_value_need_no_command(site):
    assert len(site.converge({"users": {"mweber": {"name": "Mía Weber"}}, "groups": {"staff": {"members": "mweber"}}})) == 2
    site.apply({"users": {"tom": None}})
    assert len(site.converge({"users": {"tom": {"name": "Tom Berg", "email": "tom@example.org"}}})) == 1
    assert len(site.converge({"users": {"mweber": {"first-name": "Mia"}}, "groups": {"office": {"members": "mweber"}}})) == 2


@pytest.mark.parametrize("keys", [{"email": "markus@example.org"}, {"email": ""}, {"name": ""}, {"first-name": "Markus"}])
def test_an_entry_neither_replaces_nor_removes_a_name_or_an_address(site, keys):
    file = {"users": {"mweber": keys}}
    run_remedies(site, site.refusal(file))
    assert site.converge(file) == []


def test_a_run_reports_that_linux_hosts_lock_all_users_out(site):
    def locks_out(entry):
        return "refuse all users of Herald" in warnings(site, {"apps": {"servers": entry}})
    hosts = {"unix": True, "everyone": True, "client-secret": secret("first")}
    replaced = hosts | {"client-secret": secret("second")}
    assert not locks_out(hosts) and locks_out(replaced) and not locks_out(replaced)
    assert locks_out(replaced | {"unix": False, "directory": True}) and not locks_out(replaced)
    assert locks_out({"absent": True})


@pytest.mark.parametrize("keys, sections", [
    ({"admin": True, "expires": "never"}, {}), ({}, {"groups": {"staff": {"members": "mweber"}}})])
def test_parts_that_differ_from_the_full_name_give_no_access(site, keys, sections):
    parts = {"first-name": "Markus", "last-name": "Weber"}
    site.apply({"users": {"mweber": {"name": "Mia Weber"} | parts}})
    assert site.converge({"users": {"mweber": parts}}) == []
    file = {"users": {"mweber": parts | keys}} | sections
    (line,) = run_remedies(site, site.refusal(file))
    assert '"Mia Weber" to "Markus Weber"' in line and site.converge(file)


@pytest.mark.parametrize("last", ["Berg", ""])
def test_the_right_full_name_does_not_replace_a_stored_part(site, last):
    site.apply({"users": {"mweber": {"first-name": "Mia", "last-name": "Weber"}}})
    file = {"users": {"mweber": {"name": "Mia Weber", "last-name": last}}}
    (line,) = run_remedies(site, site.refusal(file))
    assert f'"Weber" to "{last}"' in line and site.converge(file) == []


def test_a_changed_login_gets_the_command_that_keeps_the_account(site):
    address, uuid = {"email": "mia@example.org", "email-verified": True}, site.user("mweber")["uuid"]
    site.apply({"users": {"mweber": address}})
    file = {"users": {"mia": address}}
    site.by_hand(*shlex.split(site.refusal(file).splitlines()[0].split("first run: herald ")[1]))
    assert site.converge(file) == [] and site.user("mia")["uuid"] == uuid


def test_an_entry_without_a_name_cannot_bring_another_address_and_a_group(site):
    file = {"users": {"mweber": {"email": "markus@example.org"}}, "groups": {"staff": {"members": "mweber"}}}
    run_remedies(site, site.refusal(file))
    assert site.converge(file) == ["group staff: added mweber"]


def test_a_bot_gets_another_name_only_together_with_its_webhook(site):
    hook = {"webhooks": {"alerts": {"to": "staff", "as": "robot", "webhook-secret": secret("alerts")}}}
    site.apply(hook)
    assert "for a bot" in site.refusal({"users": {"robot": {"name": "Rob Ott"}}})
    assert site.converge({"users": {"robot": {"name": "Alerts"}}} | hook)


def test_a_disabled_account_keeps_its_name_and_a_doubtful_entry_still_disables(site):
    markus = {"name": "Markus Weber", "email": "markus@example.org", "expires": "never", "admin": True}
    file = {"users": {"mweber": markus | {"disabled": True}}, "groups": {"staff": {"members": "mweber"}}}
    before = site.user("mweber")
    assert "keeps its name and address" in warnings(site, file)
    assert site.converge(file) == []
    assert site.user("mweber") | {"modified_at": ""} == before | {"disabled": True, "modified_at": ""}
    assert site.state()["groups"]["staff"] == [None]
    robot = {"apps": {"robot": {"account": "mweber", "client-secret": secret("robot")}}}
    assert "account: this user's entry could mean another person" in site.refusal(file | robot)
    for keys in {}, {"disabled": False}:
        assert "could mean another person" in site.refusal({"users": {"mweber": {"name": "Markus Weber"} | keys}})


@pytest.mark.parametrize("keys, sections", [
    ({"email": "home@example.org"}, {"groups": {"staff": {"members": "nobody"}}}), ({"email": "no address"}, {}),
    ({}, {"groups": {"staff": {"members": "nobody"}}})], ids=["doubt", "invalid entry", "other entry"])
def test_a_refused_file_still_disables_its_leavers(site, keys, sections):
    site.apply({"users": {"head": {"admin": True, "initial-password": PASSWORD}}})
    users = {"head": {"disabled": True}, "mweber": keys | {"disabled": True}, "new": {"disabled": True}, "tom": None}
    file, expected = {"users": users} | sections, site.state()
    for options in ["--dry-run"], []:
        assert site.state() == expected
        done = site.attempt(file, *options)
        assert (done.returncode, done.stdout) == (1, "user mweber: changed disabled (was no)\n"), done
        assert "are disabled anyway" in done.stderr and "warning: user head: stays enabled" in done.stderr
    expected["users"]["mweber"][4] = 1
    assert site.state() == expected and site.refusal(file)


@pytest.mark.parametrize("command", ["delete mweber", "modify mweber --login mia"])
def test_a_former_login_is_refused_without_an_application(site, command):
    file = {"users": {"MWeber": {"admin": True, "initial-password": PASSWORD}}, "groups": {"staff": {"members": "mweber"}}}
    site.by_hand("user", *command.split())
    (line,) = run_remedies(site, site.refusal(file))
    assert ("deleted" if "delete" in command else "renamed to mia") in line
    assert site.converge(file) == ["user MWeber: created", "group staff: added MWeber"]


@pytest.mark.open
def test_the_record_stops_only_site_files_and_an_erasure_removes_it(site):
    file = {"users": {"mweber": None}}
    site.by_hand("user", "delete", "mweber")
    assert site.server.registers("mweber", PASSWORD) and site.converge(file) == []
    assert "remove the user from your lists of users and site files" in site.run("user", "erase", "mweber", "--yes").stderr
    assert not site.select("SELECT * FROM former_logins")
    assert site.converge(file) == ["user mweber: created"]


@pytest.mark.open
def test_a_user_who_takes_a_former_login_by_a_rename_counts_as_self_registered(site):
    file = {"users": {"tom": {"name": "Tom Berg", "admin": True, "expires": "never"}}}
    site.apply(file)
    site.by_hand("user", "delete", "tom")
    with Http(site.server) as http:
        path = f"/v1/identities/{site.user('mweber')['uuid']}"
        assert http.request("PATCH", path, {"login": "tom", "name": "Tom Berg"}, user=("mweber", PASSWORD)).status == 200
    assert "tom: it would become an admin" in site.refusal(file)
    site.by_hand("app", "release", "tom")
    assert site.converge(file)


def test_disabling_and_deleting_name_the_site_file(site):
    for command in "disable mweber", "modify mweber --disabled yes", "delete mweber":
        assert "if a site file or a list" in site.run("user", *command.split()).stderr


def test_a_file_neither_enables_an_account_nor_extends_an_expired_one(site):
    site.by_hand("user", "disable", "mweber")
    assert "user mweber: stays disabled" in warnings(site, {"users": {"mweber": {"disabled": False}}})
    assert site.user("mweber")["disabled"]
    site.apply({"users": {"mweber": {"disabled": True, "expires": "2020-07-31"}}})
    expired, file = site.user("mweber"), {"users": {"mweber": {"disabled": False, "expires": "never"}}}
    assert "user mweber: has expired and keeps its date" in warnings(site, file) and site.user("mweber") == expired
    assert "the account has expired" in site.refusal({"users": {"mweber": {"admin": True, "expires": "never"}}})
    site.by_hand("user", "enable", "mweber")
    assert warnings(site, file) == "" and not {"disabled", "expires_at"} & site.user("mweber").keys()


def test_a_role_or_status_that_the_entry_lacks_stays_with_a_warning(site):
    assert warnings(site, {"users": {"ida": {"admin": True}}}) == ""
    assert "user ida: stays an admin although the entry does not say so" in warnings(site, {"users": {"ida": None}})
    assert site.user("ida")["admin"]
    site.by_hand("user", "disable", "mweber")
    assert "user mweber: stays disabled although the entry does not say so" in warnings(site, {"users": {"mweber": None}})


@pytest.mark.open
def test_the_warnings_about_an_application_describe_the_server_after_the_run(site):
    def check(file, *options):
        printed = warnings(site, file, *options).splitlines()
        *_, name = file["apps"]
        stored = [line for line in site.run("app", "show", name).stderr.splitlines() if "warning: " in line]
        assert [line.replace(f"app {name}: ", "") for line in printed if f"app {name}: " in line] == stored
        return "\n".join(stored)
    assert site.server.registers("eve", PASSWORD)
    assert "registration is open" in check({"apps": {"board": CLIENT | {"everyone": True, "stream": True, "room": []}}})
    users = {"ann": None, "bob": {"email": "bob@example.org"}, "cat": {"disabled": True}, "dan": None}
    rules = [{"name": "role", "value": 1, "group": "team"}, {"name": "role", "value": 2, "group": "team"}]
    text = check({"users": users, "groups": {"team": {"members": ["ann", "bob", "cat", "eve", "mweber"]}},
                  "apps": {"board": CLIENT | {"group": "team", "claims": rules, "stream": True, "room": "team"}}},
                 "--allow-self-registered")
    assert "2 users who can sign in have an unverified" in text and "2 users who can sign in have no e-mail" in text
    assert "1 self-registered account, eve," in text and "never applies" in text
    text = check({"users": {"bob": {"email": "bob@example.org", "email-verified": True}},
                  "groups": {"team": {"members": ["ann", "bob"]}}, "apps": {"board": CLIENT | {"group": "team"}}})
    assert text.count("\n") == 0 and "1 user who can sign in has no e-mail" in text
    logins = [f"pupil{number}" for number in range(1001)]
    site.run("user", "import", "-", "--format", "csv", input="\n".join(["login", *logins]))
    many = {"groups": {"pupils": {"members": logins}}, "apps": {"board": CLIENT | {"group": "pupils"}}}
    assert "at least 1000 users who can sign in have no e-mail" in site.attempt(many, "--dry-run").stderr
    protected = {"forward": "https://files.example", "group": "team"}
    assert "one protects the same site" in check({"apps": {"one": protected, "two": protected}})
    assert "same site" not in check({"apps": {"one": {"absent": True}, "two": {"absent": True}, "three": protected}})


@pytest.mark.open
def test_an_account_that_a_doubtful_entry_disables_is_not_said_to_sign_in(site):
    assert site.server.registers("eve", PASSWORD)
    site.by_hand("user", "modify", "eve", "--name", "Eve Lee")
    site.apply({"groups": {"team": {"members": ["eve"]}}}, "--allow-self-registered")
    leaver = {"name": "Jan Ott", "disabled": True}
    printed = warnings(site, {"users": {"eve": leaver}, "apps": {"board": CLIENT | {"group": "team"}}})
    assert "keeps its name and address" in printed and "can sign in" not in printed
