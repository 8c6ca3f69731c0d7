"""`herald user disable` says which access has ended and which remains, and only admins can learn that."""

import json
import re
import uuid

import pytest
from herald_harness import eventually
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.factors import ADDRESS, Site
from herald_harness.signups import Link

UNUSED_URL = "http://127.0.0.1:1/unused"
ADMIN_KINDS = {"sessions": [], "admin_links": [], "admin_knowledge": []}

REMINDER = "herald: if a site file or a list for imports has this user, change it too, or its next run can restore access\n"


class Firm(Site):
    def __init__(self, server, home):
        super().__init__(server, ADDRESS)
        self.home = home

    def run(self, line, *words, status=DONE, **environment):
        """Without an environment, the command runs as on the server's machine, with no credentials."""
        done = herald_run(self.home, *line.split(), *words, **environment or {"HERALD_DATA": str(self.server.directory)})
        assert done.returncode == status, done.stderr
        return done

    def access(self, user):
        items = self.manage("GET", f"/v1/identities/{user.uuid}/remaining-access")["access"]
        return {item["kind"]: item["names"] for item in items}

    def disabled(self):
        return [user["login"] for user in self.manage("GET", "/v1/identities?limit=1000")["identities"] if user.get("disabled")]


@pytest.fixture
def firm(start, home):
    return Firm(start(address=ADDRESS, log_level="info"), home)


def test_the_commands_name_what_remains_for_this_user(firm):
    ivo, ann = firm.add_user("ivo"), firm.add_user("ann")
    staff = [firm.add_group(ivo)["name"]]
    firm.add_app(name="wiki", groups=staff)
    firm.add_app(name="cloud", groups=staff, backchannel_logout_uri=UNUSED_URL)
    firm.add_app(name="payroll", groups=[firm.add_group()["name"]])
    for name, kind in {"mail": {"directory": True}, "fleet": {"unix": True},
                       "graphs": {"forward": "https://graphs.example"}}.items():
        firm.control("app_add", body={"name": name, "groups": staff} | kind)
    firm.run("unix add ivo --id 23456")
    cookie, before = firm.sign_in(ivo), firm.access(ivo)
    done = firm.run("user disable ivo")
    assert not firm.is_signed_in(cookie) and done.stderr == REMINDER
    assert before == firm.access(ivo) == {
        "sessions": [], "protected_sites": ["graphs"], "apps_without_logout": ["wiki"], "apps_with_logout": ["cloud"],
        "ldap_apps": ["mail"], "linux_hosts": ["fleet"], "processes": ["23456"]}
    advice = done.stdout.removeprefix("disabled ivo\n")
    ended, remains = advice.split("Herald cannot end:\n")
    assert "graphs" in ended and "without a logout URL: wiki\n" in remains and remains.endswith(" sudo pkill -KILL -U 23456\n")
    for app in "wiki", "cloud", "mail":
        assert re.search(f"phone or desktop apps .*: {app}\n +Disable the user in each application", remains), app
    assert ended.startswith("The user can no longer sign in. Herald's sessions, connections, "
                            "and unused invitation and reset links have ended.\nHerald has also ended:\n")
    assert firm.run("user disable ivo").stdout == done.stdout and firm.run("user show ivo").stderr == advice
    assert firm.run("user enable ivo").stdout == "enabled ivo\n" and firm.sign_in(ivo)
    for line, output, error in (("modify ivo --disabled yes", f"modified ivo: {ivo.uuid}\n", advice + REMINDER),
                                ("modify ivo --disabled no", f"modified ivo: {ivo.uuid}\n", ""),
                                ("delete ivo", "deleted ivo\n", advice + REMINDER)):
        done = firm.run(f"user {line}")
        assert (done.stdout, done.stderr) == (output, error)
    assert firm.access(ann) == {"sessions": []} and "cannot end" not in firm.run("user disable ann").stdout
    assert firm.run("user delete ann").stderr == REMINDER


def test_access_that_the_user_lost_earlier_is_still_named(firm):
    ivo = firm.add_user("ivo")
    group = firm.add_group(ivo)["name"]
    firm.control("app_add", body={"name": "mail", "groups": [group], "directory": True})
    wiki = firm.add_app(name="wiki")
    firm.tokens(wiki, firm.sign_in(ivo))
    firm.change_app(wiki, everyone=False, groups=[firm.add_group()["name"]])
    for line in ("unix add ivo --id 23456", "unix remove ivo", f"group remove {group} ivo", "user disable ivo"):
        firm.run(line)
    assert firm.access(ivo) == {"sessions": [], "apps_without_logout": ["wiki"], "ldap_apps": ["mail"], "processes": ["23456"]}
    firm.add_user("heir")
    firm.run("unix add heir --id 23456")
    assert "processes" not in firm.access(ivo), "the command would end the processes of the number's new owner"


@pytest.mark.parametrize("demoted", [False, True])
def test_secrets_outlive_an_admin_until_they_are_replaced(firm, demoted):
    ivo, _ = firm.add_admin(), firm.add_admin()
    usual = ADMIN_KINDS | {"admin_tokens": [token["label"] for token in firm.control("token_list")["tokens"]]}
    assert firm.access(ivo) == usual
    group = firm.add_group()["name"]
    app, token, link = firm.add_app(name="wiki", groups=[group]), firm.control("token_add", label="lap\u202etop"), Link(firm)
    firm.add_app(public=True, groups=[group])
    firm.run(f"webhook add alerts --to {group} --as robot")
    firm.run(f"webhook add archive --to {group} --url {UNUSED_URL}")
    if demoted:
        firm.run("admin remove", ivo.login)
    assert r"lap\u202etop" in firm.run("user disable", ivo.login).stdout
    assert firm.access(ivo) == usual | {"admin_tokens": usual["admin_tokens"] + [token["label"]], "app_secrets": ["wiki"],
                                        "incoming_webhooks": ["alerts"], "outgoing_webhooks": ["archive"], "signup_links": []}
    shown = firm.run("user disable --json", ivo.login).stdout + json.dumps(firm.manage("GET", "/v1/admin-tokens"))
    assert not any(secret in shown for secret in (app.secret, token["token"], link.secret, UNUSED_URL, "/hooks/"))
    for line in (f"admin token revoke {token['id']}", "app secret wiki", "webhook delete alerts", "webhook delete archive",
                 f"webhook add alerts --to {group} --as robot", f"signup delete {link.id}", f"user disable {ivo.login}"):
        firm.run(line)
    assert firm.access(ivo) == usual
    firm.run(f"user modify {ivo.login} --disabled no --admin yes")
    assert firm.access(ivo) == usual | {"app_secrets": ["wiki"], "incoming_webhooks": ["alerts"]}


@pytest.mark.open
def test_only_admins_read_the_remaining_access_and_the_tokens(firm):
    user, admin = firm.add_user(), firm.add_admin()
    scoped = firm.control("scoped_token_add", label="probe", scopes=["metrics", "backup"])["token"]
    cookie, admin_cookie = firm.sign_in(user), firm.sign_in(admin)
    access_token = firm.tokens(firm.add_app(stream=True), admin_cookie, scope="openid stream")["access_token"]
    for path in (f"/v1/identities/{user.uuid}/remaining-access", "/v1/admin-tokens"):
        for status, credentials in ((401, {}), (403, {"Cookie": cookie}), (403, {"token": scoped}),
                                    (403, {"token": access_token}),
                                    (200, {"Cookie": admin_cookie}), (200, {"token": firm.admin})):
            response = firm.request("GET", path, **credentials)
            assert response.status == status, (path, credentials)
        assert response.header("cache-control") == "no-store"
    first = firm.manage("GET", "/v1/admin-tokens?limit=1")
    rest = firm.manage("GET", f"/v1/admin-tokens?after={first['next']}")
    assert first["tokens"] + rest["tokens"] == firm.control("token_list")["tokens"]
    own = f"--user {user.login} --password={user.password}"
    assert "only admins" in firm.run(f"user disable {user.login} {own}", status=REFUSED, HERALD_SERVERS=url(firm.server)).stderr
    assert firm.run(f"user delete {user.login} {own}", HERALD_SERVERS=url(firm.server)).stderr == ""
    assert firm.request("GET", f"/v1/identities/{user.uuid}/remaining-access", token=firm.admin).status == 404


def test_a_refused_user_does_not_stop_the_others(firm):
    ann, bob, last_admin = firm.add_user("ann"), firm.add_user("bob"), firm.add_admin()
    firm.add_app(name="wiki")
    for number, user in enumerate((ann, bob, last_admin), 30001):
        firm.run(f"unix add {user.login} --id {number}")
    done = firm.run(f"user disable ann nobody {last_admin.login} bob", status=REFUSED)
    assert firm.disabled() == ["ann", "bob"] and done.stderr.endswith(f"not disabled: nobody {last_admin.login}\n")
    assert done.stdout.count("wiki") == 1 and done.stdout.endswith("-U 30001,30002\n") and "admin" not in done.stdout
    lines = [json.loads(line) for line in firm.run("user disable --json ann", bob.uuid).stdout.splitlines()]
    assert [(line["disabled"], line["access"][-1]["names"]) for line in lines] == [("ann", ["30001"]), (bob.uuid, ["30002"])]
    assert json.loads(firm.run("user enable --json nobody ann", status=REFUSED).stdout) == {"enabled": "ann", "uuid": ann.uuid}
    assert firm.disabled() == ["bob"]


def test_a_login_that_looks_like_a_uuid_does_not_select_another_user(firm):
    ann = firm.add_user("ann")
    twin, other = firm.add_user(ann.uuid), firm.add_user(str(uuid.uuid4()))
    for line in f"disable {twin.login} {other.login}", f"erase {twin.login} --yes", f"history {twin.login}":
        assert twin.uuid in firm.run(f"user {line}", status=REFUSED).stderr
    assert firm.disabled() == [other.login]
    firm.run("user delete ann")
    firm.run("user erase --yes", ann.uuid)
    firm.run("user disable", twin.uuid)


def test_an_erasure_names_the_remaining_access_and_no_conversations_that_do_not_exist(firm):
    firm.add_user("ann")
    firm.add_app(name="wiki")
    report = firm.run("user erase ann --yes").stderr
    assert ("without a logout URL: wiki" in report, "--conversations" in report) == (True, False)


def test_the_command_stops_when_its_credentials_end(firm):
    ivo, _ = firm.add_admin(), firm.add_admin()
    done = firm.run(f"user disable {ivo.login} ann bob --user {ivo.login} --password={ivo.password}", status=REFUSED,
                    HERALD_SERVERS=url(firm.server))
    assert "Admin tokens:" in done.stdout and done.stderr.count("refused") == 1
    assert done.stderr.endswith("not disabled: ann bob\n")


@pytest.mark.long
def test_an_expired_token_is_not_named(firm):
    ivo = firm.add_admin()
    firm.run("admin token add brief --expires 5s")
    firm.run("admin token add lasting --expires 30d")
    eventually(lambda: "brief" not in firm.access(ivo)["admin_tokens"], "the token's expiry")
    assert "lasting" in firm.access(ivo)["admin_tokens"]


@pytest.mark.long
@needs_etcd
def test_join_tokens_outlive_the_admin_of_a_cluster(start, tmp_path, home):
    firm = Firm(Cluster(start, tmp_path).found(), home)
    ivo, _ = firm.add_admin(), firm.add_admin()
    assert "Join tokens" in firm.run("user disable", ivo.login).stdout


@pytest.mark.long
def test_500_users_get_one_summary(firm, tmp_path):
    logins = [f"pupil{number}" for number in range(500)]
    (tmp_path / "users.csv").write_text("\n".join(["login", *logins]))
    firm.run("user import --data", firm.server.directory, tmp_path / "users.csv")
    firm.add_app(name="wiki")
    assert firm.run("user disable", *logins).stdout.count("wiki") == 1 and len(firm.disabled()) == 500
