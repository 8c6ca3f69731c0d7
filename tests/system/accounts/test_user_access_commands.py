"""`herald user list`, `show`, `history` and `export` tell admins who has access, and what happened to an account."""

import json
import re

import pytest
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, terminal_lines, url
from herald_harness.factors import ADDRESS, Site
from herald_harness.released import RELEASED, unpack
from herald_harness.server import Server

DAY = r"\d{4}-\d\d-\d\d"
TRICK = 'x" \u2028\u202e  admin'
ESCAPED = r'x" \u202e admin'


class Office(Site):
    def __init__(self, server, home):
        super().__init__(server, ADDRESS)
        self.home, self.environment = home, {"HERALD_SERVERS": url(server), "HERALD_TOKEN": self.admin}

    def run(self, line, *words, status=DONE):
        done = herald_run(self.home, *line.split(), *words, **self.environment)
        assert done.returncode == status, done.stderr
        return done

    def on_terminal(self, line):
        return terminal_lines(self.home, *line.split(), **self.environment)


def cells(lines):
    return [re.split("  +", re.sub(DAY + r"( [\d:]{8})?", "DATE", line)) for line in lines]


def as_user(user):
    return f"--user {user.login} --password={user.password}"


@pytest.fixture(scope="module")
def office(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("office") / "data", address=ADDRESS)
    office = Office(server, tmp_path_factory.mktemp("home"))
    office.zoe, office.bob = office.add_user("zoë", name="Zoë Lee"), office.add_user("bob", name=TRICK + "\x9b")
    office.add_user("ann", password=None, disabled=True)
    office.run("group add staff ann bob zoë")
    office.add_app(name="wiki", groups=["staff"])
    office.add_app(name="vault", second_factor=True)
    office.control("unix_add", body={"user": "bob"})
    office.enrol(office.zoe)
    office.sign_in(office.bob)
    yield office
    server.finish()


def test_an_admin_gets_an_aligned_table_on_a_terminal(office):
    lines = office.on_terminal("user list")
    assert cells(lines) == [["LOGIN", "STATUS", "LAST ACTIVE", "PASSWORD", "SECOND FACTOR", "NAME"],
                            ["ann", "disabled", "never", "none", "none"],
                            ["bob", "-", "DATE", "yes", "none", ESCAPED + r"\u009b"],
                            ["zoë", "-", "DATE", "yes", "totp", "Zoë Lee"], ["3 users"]]
    assert lines[0].index("NAME") == lines[3].index("Zoë")
    assert office.on_terminal("user list --app vault")[-1] == "1 user"
    heading, *rows = office.on_terminal(f"user list {as_user(office.bob)}")
    assert heading.split() == ["UUID", "CREATED", "LOGIN", "NAME"]
    assert [row.split()[0] for row in rows] == office.run("list uuids").stdout.split()


@pytest.mark.parametrize("filters, logins", [
    ("--without password", "ann"), ("--without activity", "ann"), ("--inactive 90d", "ann"), ("--app wiki", "zoë bob"),
    ("--app wiki --without second_factor", "bob"), ("--app wiki lee", "zoë"),
    ("--without password --without second_factor", "ann"), ("--without second_factor,activity,activity", "ann"),
    ("--status disabled", "ann"), ("--status enabled", "zoë bob"), ("--status enabled --without second_factor", "bob"),
    ("--status disabled --app wiki", ""),
])
def test_filters_combine_and_a_pipe_gets_the_released_columns(office, filters, logins):
    done = office.run(f"user list {filters}")
    assert [line.split()[2] for line in done.stdout.splitlines()] == logins.split() and done.stderr == ""


def test_json_and_csv_gain_fields_only_on_request(office):
    plain, filtered = (json.loads(office.run(f"user list ann --json {more}").stdout) for more in ("", "--inactive 1d"))
    assert filtered == plain | {"last_active": None, "has_password": False, "second_factors": []} != plain
    assert "has_password" not in office.run("user export --format csv").stdout
    table = office.run("user export --format csv --columns login,last_active,has_password,second_factors").stdout
    assert re.sub(DAY, "DATE", table).splitlines()[1:] == ["zoë,DATE,yes,totp", "bob,DATE,yes,", "ann,never,no,"]


@pytest.mark.parametrize("filters, status, error", [
    ("--inactive 90", USAGE, "such as 90d"), ("--inactive 3m", USAGE, "such as 90d"), ("--inactive=", USAGE, "such as 90d"),
    ("--without email", USAGE, "must be password"), ("--without password,", USAGE, "must be password"),
    ("--app wiki --app vault", USAGE, "only once"), ("--app wiko", REFUSED, "(wiko)"), ("--app=", REFUSED, "pplication"),
    ("--status expired", USAGE, "enabled, disabled, lapsed"), ("--status=", USAGE, "enabled, disabled, lapsed"),
    ("--status enabled --status disabled", USAGE, "only once"),
])
def test_a_wrong_filter_lists_nobody(office, filters, status, error):
    done = office.run(f"user list {filters}", status=status)
    assert error in done.stderr and done.stdout == ""


def test_show_names_the_access_of_a_user(office):
    assert cells(office.run("user show bob").stdout.splitlines()[5:]) == [
        ["password", "yes"], ["factors", "none"], ["active", "DATE"], ["groups", "staff"],
        ["apps", "wiki, vault (needs a second factor)"], ["unix", "bob, UID 20000, /home/bob, /bin/bash"]]
    assert office.run("user show ann").stdout.endswith("active    never\ngroups    staff\napps      none\nunix      none\n")


def test_a_user_sees_only_their_own_history_and_no_details_of_others(office):
    bob = as_user(office.bob)
    assert "signed in" in office.run(f"user history bob --password={office.bob.password}").stdout
    assert office.run(f"user history zoë {bob}", status=REFUSED).stdout == ""
    shown = office.run(f"user show zoë {bob}")
    assert (shown.stdout, shown.stderr) == (office.run(f"lookup zoë {bob}").stdout, "")
    for line in "list --without password", "export --format csv --columns login,has_password":
        assert "only admins" in office.run(f"user {line} {bob}", status=REFUSED).stderr


def test_on_the_server_no_credentials_are_needed(office):
    for line in "list", "list --app wiki", "show bob", "history bob", "export --format csv --columns login,last_active":
        shown = terminal_lines(office.home, "user", *line.split(), HERALD_DATA=str(office.server.directory))
        assert shown == office.on_terminal(f"user {line}")


def test_the_history_shows_an_intrusion_and_the_reset(start, home):
    office = Office(start(address=ADDRESS), home)
    ida, chief = office.add_user("ida", email="ida@example.org"), office.add_admin()
    office.sign_in(ida)
    cookie = office.sign_in(ida)
    office.tokens(office.add_app(name="wiki"), cookie)
    office.add(ida, cookie, "app_password", label=TRICK)
    for line in ("user modify ida --new-password another-password", "group add staff ida", "user modify ida --email=",
                 "user modify ida eva"):
        office.run(f"{line} {as_user(chief)}")
    rows, by_chief = cells(office.on_terminal("user history eva")), f'admin "{chief.login}"'
    piped = office.run("user history eva").stdout
    assert cells(re.sub(r"T[\d:.]{12}Z", "", piped).splitlines()) == rows[1:] and re.match(DAY + "T", piped)
    assert rows[:-1] == [["TIME", "BY", "ADDRESS", "EVENT"]] + [["DATE", by, "127.0.0.1", event] for by, event in [
        (by_chief, 'changed the login from "ida" to "eva"'),
        (by_chief, 'removed the e-mail address "ida@example.org"'),
        (by_chief, 'added the user to the group "staff"'),
        (by_chief, "changed the password"),
        (by_chief, r'removed an app password "x\" \u202e admin"'),
        ("user", r'added an app password "x\" \u202e admin"'),
        ("user", "signed in to wiki"),
        ("user", "signed in with a password (the last of 2 since DATE)")]]
    assert rows[-1][1].startswith('token "') and rows[-1][3] == "created the account"
    printed = office.run(f"user history {ida.uuid} --json").stdout.rstrip().split("\n")
    assert list(map(json.loads, printed)) == office.manage("GET", f"/v1/identities/{ida.uuid}/history")["events"]
    office.add_admin()
    office.control("admin_remove", login=chief.login)
    office.run("user delete", chief.login)
    assert "admin (deleted)" in office.run("user history eva").stdout


def test_accounts_from_before_the_history_are_not_called_unused(start, home, tmp_path):
    unpack(RELEASED / "faf6b301" / "stopped", tmp_path)  # Release 0.3.0 recorded no activity.
    office = Office(start(data=tmp_path / "data"), home)
    office.add_user("new")
    assert "no events are recorded" in office.run("user history ann").stderr
    active = {row[0]: row[2] for row in cells(office.on_terminal("user list"))[1:-1]}
    assert (active["ann"], active["new"]) == ("not since DATE", "never")
    assert re.search(f"active    not since {DAY}", office.run("user show ann").stdout)
    old = list(active.values()).count("not since DATE")
    for filters in "--inactive 90d", "--without activity":
        assert re.search(f"recorded only since {DAY}, so {old} of these", office.run(f"user list {filters}").stderr)
    assert office.run("user list --without password").stderr == ""
    ann, new = (office.manage("GET", f"/v1/identities?login={login}&activity=true") for login in ("ann", "new"))
    assert ann["last_active"] is None and re.fullmatch(DAY, ann["not_active_since"])
    assert new["last_active"] is None and "not_active_since" not in new
