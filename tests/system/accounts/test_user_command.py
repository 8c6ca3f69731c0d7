"""`herald user`: adding a user with each kind of credentials, and the subcommands that also have a short form."""

import json
import shlex

import pytest
from herald_harness import admin, new_name, new_secret
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, terminal_lines, url

pytestmark = pytest.mark.open


class Site:
    def __init__(self, server, home):
        self.server, self.home, self.token = server, home, admin(server)

    def run(self, *words, status=DONE, token=True, **more):
        done = herald_run(self.home, *words, HERALD_SERVERS=url(self.server), HERALD_TOKEN=self.token if token else None, **more)
        assert done.returncode == status, done.stderr
        return done

    def show(self, login):
        return json.loads(self.run("user", "show", login, "--json").stdout)


@pytest.fixture
def site(shared, home):
    return Site(shared, home)


def link_command(done):
    return shlex.split(done.stderr.partition("run: herald ")[2])


def test_a_new_user_gets_an_address_no_unix_name_and_a_working_link_command(site):
    login = new_name()
    done = site.run("user", "add", login, "--email", f"{login}@example.org", "--server", url(site.server))
    user = site.show(login)
    assert done.stdout == f"created {login}: {user['uuid']}\n" and "not verified" in done.stderr
    assert (user["name"], user["email"]) == ("", f"{login}@example.org")
    assert link_command(done) == ["user", "link", login, "--server", url(site.server)]
    assert site.run(*link_command(done)).stdout.startswith("http")


def test_create_takes_an_address_and_keeps_its_default_name(site):
    login = new_name()
    site.run("create", login, "--email", f"{login}@example.org", "--email-verified", "yes")
    user = site.show(login)
    assert user["name"] and (user["email"], user["email_verified"]) == (f"{login}@example.org", True)


@pytest.mark.parametrize("option", ["--password", "--new-password"])
def test_without_an_admin_either_option_sets_the_new_password(site, option):
    login, password = new_name(), new_secret()
    assert site.run("user", "add", login, option, password, token=False).stderr == ""
    site.run("user", "delete", login, "--password", password, token=False)


def test_an_admin_adds_users_to_a_private_server(start, home):
    site, admins, bobs = Site(start(open="no"), home), new_secret(), new_secret()
    site.run("user", "add", "root", "--password", admins)
    site.run("admin", "add", "root", "--data", site.server.directory)
    assert "--user ADMIN" in site.run("user", "add", "bob", token=False, status=REFUSED).stderr
    assert "--new-password" in site.run("user", "add", "bob", "-u", "root", "-p", bobs, token=False, status=REFUSED).stderr

    site.run("user", "add", "bob", "-u", "root", "-p", "-", "--new-password", "-", input=f"{admins}\n{bobs}\n", token=False)
    site.run("user", "show", "bob", "-u", "bob", "-p", bobs)
    site.run("user", "add", "eve", "-u", "bob", "-p", bobs, status=REFUSED)

    done = site.run("user", "add", "cy", "-u", "root", "-p", admins, token=False)
    assert link_command(done) == ["user", "link", "cy", "--user", "root"]
    site.run("user", "show", "cy", "-u", "cy", "-p", admins, status=REFUSED)


@pytest.mark.parametrize("options, status, error", [
    ("--email nowhere", REFUSED, "email"),
    ("--password one --new-password two", USAGE, "add --user ADMIN"),
    ("--name Ida Berg", USAGE, "quote a name"),
    ("--group nowhere", REFUSED, "group nowhere does not exist"),
    ("--code 123456", USAGE, "add --user ADMIN"),
    ("--last-name von Berg", USAGE, "quote a name"),
])
def test_wrong_options_create_no_user(site, options, status, error):
    login = new_name()
    assert error in site.run("user", "add", login, *options.split(), status=status).stderr
    site.run("user", "show", login, status=REFUSED)


def test_a_taken_login_is_refused(site):
    login = new_name()
    site.run("user", "add", login, "Ida", "Berg", "--last-name", "Berg")
    error = site.run("user", "add", login.upper(), status=REFUSED).stderr
    assert "herald user show" in error and "user link" not in error and site.show(login)["name"] == "Ida Berg"


def test_the_subcommands_print_the_same_as_their_short_forms(start, home):
    site = Site(start(), home)
    site.run("user", "import", "-", "--format", "csv", input="login,name\nann,Ann Lee\nbob,Bob\n")
    uuid = site.show("ann")["uuid"]
    for user, short in ("ann", "lookup"), (uuid, "reverse-lookup"):
        assert site.run("user", "show", user).stdout.startswith(site.run(short, user).stdout + "password  none\n")
    for new, short in [("show ann --json", "lookup ann --json"), ("list", "list all"),
                       ("list lee", "list all lee"), ("export", "export"), ("modify bob --name B", "modify bob --name B")]:
        assert site.run("user", *new.split()).stdout == site.run(*short.split()).stdout != ""
    assert "bob" not in site.run("user", "list", "lee").stdout
    site.token = site.run("admin", "token", "create", "bot", "--act-for-everyone", "--scope", "all",
                          "--data", site.server.directory).stdout.strip()
    assert json.loads(site.run("user", "token", "ann", "--ttl", "5m", "--json").stdout)["expires_in"] == 300
    assert site.run("user", "remove", "bob").stdout == "deleted bob\n"


def test_list_says_that_the_word_all_is_a_filter(site):
    assert "to list all users, run: herald user list" in site.run("user", "list", "all").stderr
    assert site.run("list", "all").stderr == site.run("user", "list", "al").stderr == ""


@pytest.mark.parametrize("verb", ["show", "list"])
def test_user_without_a_password_is_not_ignored(site, verb):
    login = new_name()
    site.run("user", "add", login)
    assert "password" in site.run("user", verb, login, "--user", login, status=USAGE, token=False).stderr
    assert "password" in site.run("lookup", login, "--user", login, status=USAGE, token=False).stderr


def test_a_new_user_gets_a_name_and_only_from_an_admin_also_groups(site):
    login, other, first, second, password = new_name(), new_name(), new_name(), new_name() + ", b", new_secret()
    for group in first, second:
        site.run("group", "add", group)
    done = site.run("user", "add", login, "--name", "Ida Berg", "--group", first, "--group", second, "-p", password)
    assert done.stdout.splitlines()[1:] == [f"{group}: {login} is a member" for group in (first, second)]
    assert site.show(login)["name"] == "Ida Berg" and site.run("group", "list", second).stdout == f"{login}\n"
    for who in [], ["-u", login, "-p", password]:
        assert "only admins" in site.run("user", "add", other, "--group", first, *who, token=False, status=REFUSED).stderr
    assert json.loads(site.run("user", "add", other, "--group", first, "--json").stdout)["login"] == other
    assert site.run("group", "list", first).stdout.split() == [login, other]


def test_group_add_creates_no_group_from_swapped_or_unknown_names(site):
    ann, bob, staff = new_name(), new_name(), new_name()
    for words in ("user", "add", ann), ("user", "add", bob), ("group", "add", staff):
        site.run(*words)
    for logins in [staff], [bob, staff]:
        assert f"{staff} is a group, not a user" in site.run("group", "add", ann, *logins, status=REFUSED).stderr
    error = site.run("group", "add", ann, "nobody1", "nobody2", status=REFUSED).stderr
    assert "(nobody1)" in error and "(nobody2)" in error and "was not created" in error
    assert ann not in site.run("group", "list").stdout
    site.run("group", "add", f"{staff}2", ann, staff, status=REFUSED)
    assert site.run("group", "list", f"{staff}2").stdout.split() == [ann]


@pytest.mark.parametrize("command", ["user show", "user delete", "user link", "user erase", "credential list"])
def test_an_error_names_the_missing_user(site, command):
    assert "User not found (zoë&50%)" in site.run(*command.split(), "zoë&50%", status=REFUSED).stderr


@pytest.mark.parametrize("words, error", [
    ("user add di --admin", "--admin: is not an option of user add"),
    ("user add --admin di", "--admin: is not an option of user add"),
    ("user add --app di", "--app: is not an option of user add"),
    ("--disabled maybe user list", "--disabled: is not an option of user list"),
    ("admin token list --scope", "--scope: is not an option of admin token list"),
    ("user add di --admn", "herald help user add lists the options"),
    ("user modify di --admn", "did you mean --admin?"),
    ("user modify di --admin", "needs a value"),
])
def test_an_error_recommends_only_options_that_apply(home, words, error):
    done = herald_run(home, *words.split())
    assert done.returncode == USAGE and error in done.stderr


def test_disabled_users_are_marked_only_on_a_terminal(site):
    login, group = new_name(), new_name()
    site.run("user", "import", "-", "--format", "csv",
             input=f"login,disabled,groups\n{login}a,yes,{group}\n{login}b,no,{group}\n")
    for words in ("group", "list", group), ("list", "users", login), ("list", "all", login), ("user", "list", login):
        lines = terminal_lines(site.home, *words, HERALD_SERVERS=url(site.server), HERALD_TOKEN=site.token)
        assert [f"{login}a" in line for line in lines if "disabled" in line] == [True]
        assert "disabled" not in site.run(*words).stdout


def test_an_import_skips_the_read_only_columns_without_a_remark(site):
    login = new_name()
    rows = f"login,last_active,has_password,second_factors\n{login},never,yes,totp; passkey\n{login}b,2026-01-31,no,\n"
    done = site.run("user", "import", "-", "--format", "csv", input=rows)
    assert done.stdout.startswith("created 2") and "disabled" not in site.show(login)
    assert not any(column in done.stderr for column in ("last_active", "has_password", "second_factors"))
