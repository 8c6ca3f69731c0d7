"""The job title in the HTTP API, the CLI, exports, LDAP and OpenID Connect."""

import json
from contextlib import closing

import pytest
from herald_harness import admin
from herald_harness.command import DONE, herald_run, url
from herald_harness.directory import BASE, OPTIONS, Ldap
from herald_harness.openid import Provider

pytestmark = pytest.mark.open


def command(home, server):
    token = admin(server)

    def run(*words):
        done = herald_run(home, *words, HERALD_SERVERS=url(server), HERALD_TOKEN=token)
        assert done.returncode == DONE, done.stderr
        return done.stdout
    return run


def test_only_admins_set_a_job_title_and_ldap_has_it(start):
    site = Provider(start(**OPTIONS))
    user, app = site.add_user(job_title="Engineer"), site.add_app(directory=True)
    path = f"/v1/identities/{user.uuid}"
    assert site.request("POST", "/v1/identities", {"login": "eve", "job_title": "Boss"}).status == 401
    assert site.request("PATCH", path, {"job_title": "Boss"}, user=(user.login, user.password)).status == 403
    site.change_user(user, name="Another Name")
    assert site.request("GET", path).json["job_title"] == "Engineer"
    with closing(Ldap(site.server)) as ldap:
        assert ldap.bind(f"cn={app.name},ou=apps,{BASE}", app.secret) == 0
        for term in "(title=engineer)", "(title=eng*)", "(title=*)":
            assert [entry for _, entry in ldap.search(term, "title").entries] == [{"title": ["Engineer"]}]
    assert "Engineer" not in site.userinfo(site.tokens(app, site.sign_in(user), scope="openid profile")).json.values()
    assert "" not in site.request("GET", "/.well-known/openid-configuration").json["claims_supported"]


@pytest.mark.parametrize("name", ["users.csv", "users.jsonl"])
def test_the_commands_set_export_import_and_remove_a_job_title(start, home, name):
    old, new = command(home, start()), command(home, start())
    old("user", "add", "nora", "Nora Veen", "--job-title", "Engineer")
    old("user", "add", "ida")
    for title, options in ("Engineer", ()), ("Head of support", ("--update",)):
        old("user", "modify", "nora", "--job-title", title)
        old("user", "export", home / name)
        new("user", "import", home / name, "--dry-run", *options)
        new("user", "import", home / name, *options)
        assert f"\nname      Nora Veen\njob       {title}\n" in new("user", "show", "nora")
    assert "job_title" not in json.loads(new("user", "modify", "nora", "--job-title", "", "--json"))


def test_another_list_gives_job_titles_only_on_request(start, home):
    run = command(home, start())
    for login, options, title in ("ida", (), None), ("ben", ("--columns", "job_title=Job title"), "Cook"):
        (home / "list.csv").write_text(f"login,Job title\n{login},Cook\n")
        run("user", "import", home / "list.csv", *options)
        assert json.loads(run("user", "show", login, "--json")).get("job_title") == title


def test_an_import_says_that_it_leaves_out_an_invalid_job_title(start, home):
    server = start()
    (home / "list.csv").write_text(f"login,title\nida,{'x' * 257}\n")
    done = herald_run(home, "user", "import", home / "list.csv", "--columns", "job_title=title", "--data", server.directory)
    assert done.returncode == DONE and "job title is invalid" in done.stderr
