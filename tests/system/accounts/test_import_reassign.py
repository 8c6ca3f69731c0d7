"""Reassigning a login creates a new account, with the command and over HTTP."""

import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from herald_harness import Http, Server, admin, new_name
from herald_harness.command import herald_run, url
from herald_harness.importer import manual_recipe, recipe_in


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    """Has an application, so that the logins of renamed accounts are reserved."""
    data = tmp_path_factory.mktemp("reassign") / "data"
    server = Server(data)
    added = herald_run(tmp_path_factory.mktemp("home"), "app", "add", "wiki", "--directory", "--everyone", "--data", data)
    assert added.returncode == 0, added
    yield server
    server.finish()


class Site:
    def __init__(self, server, home, way):
        self.server, self.home, self.way, self.token = server, home, way, admin(server)

    def ask(self, method, path, body=None):
        with Http(self.server) as http:
            response = http.request(method, path, body, token=self.token)
        assert response.status < 300, response
        return response.json

    def user(self, login):
        return self.ask("GET", f"/v1/identities?groups=true&login={login}")

    def load(self, text, name="a.csv", columns=None):
        """Returns the numbers of created, changed and refused lines."""
        if self.way == "http":
            query = f"file={name}&reassign=true&verified=true" + (f"&columns={columns}" if columns else "")
            result = self.ask("POST", f"/v1/import?{query}", text.encode())
            return result["made"], result["updated"], result["refused"]
        (self.home / name).write_text(text)
        done = herald_run(self.home, "import", self.home / name, "--reassign", "--email-verified", "yes", "--json",
                          *(["--columns", columns] if columns else []),
                          HERALD_SERVERS=url(self.server), HERALD_TOKEN=self.token)
        result = json.loads(done.stdout)
        return result["created"], result["changed"], result["refused"]


@pytest.fixture(params=["command", "http"])
def site(server, home, request):
    return Site(server, home, request.param)


def test_each_new_owner_gets_a_new_account(site):
    login, group = new_name(), new_name()
    address = f"{login}@example.org"
    first = site.ask("POST", "/v1/identities",
                     {"login": login, "name": "Ida", "email": address, "email_verified": True, "disabled": True})
    text = f"login,name,email,groups\n{login},Ivo,{address},{group}\n"
    assert site.load(text) == (0, 1, 0)
    old, second = site.user(f"{login}.former1"), site.user(login)
    assert (old["uuid"], old["name"], old["disabled"], old.get("email")) == (first["uuid"], "Ida", True, None)
    assert second["uuid"] != first["uuid"] and second["email_verified"] and second["groups"] == [group]
    assert site.load(text) == (0, 0, 0)

    assert site.load(f"login,name,email,groups\n{login},Eva,eva.{address},{new_name()}\n") == (0, 1, 0)
    old = site.user(f"{login}.former2")
    assert (old["uuid"], old["disabled"], old["email"]) == (second["uuid"], True, address)
    assert group not in site.user(login)["groups"]


@pytest.mark.parametrize("suffix, counts", [(".former1", (1, 0, 0)), (".other", (0, 0, 1))])
def test_a_reserved_login_is_released_only_after_an_interrupted_reassignment(site, suffix, counts):
    login = new_name()
    old = site.ask("POST", "/v1/identities", {"login": login, "name": "Ida"})
    site.ask("PATCH", f"/v1/identities/{old['uuid']}", {"login": login + suffix, "disabled": True})
    assert site.load(f"login,name,groups\n{login},Ivo,{new_name()}\n") == counts


@pytest.mark.parametrize("disabled", [False, True])
def test_the_command_names_the_commands_for_an_unclear_line(server, home, disabled):
    site, login = Site(server, home, "command"), new_name()
    site.ask("POST", "/v1/identities", {"login": login, "name": "Ida", "disabled": disabled})
    (home / "a.csv").write_text(f"login,name,groups\n{login},Ivo,{'' if disabled else new_name()}\n")
    why = herald_run(home, "import", home / "a.csv", "--update", HERALD_SERVERS=url(server), HERALD_TOKEN=site.token).stderr
    cause, other, free, same, line = why.splitlines()
    assert cause.endswith("could mean another person") and "for the same person, run the command below" in same
    assert other.endswith("use another login") and recipe_in(free, login) == manual_recipe(login)
    assert line.endswith(f": herald user modify {login} --name Ivo") and ("for a disabled account" in line) == disabled


def test_a_line_that_cannot_be_created_leaves_the_old_account_alone(site):
    login = new_name()
    old = site.ask("POST", "/v1/identities", {"login": login, "name": "Ida"})
    line = {**old, "name": "Ivo", "email": f"{login}@example.org", "groups": [new_name()]}  # as in an edited export
    assert site.load(json.dumps(line) + "\n", "a.jsonl") == (0, 0, 1)
    assert site.user(login) == old


@pytest.mark.parametrize("field", ["uuid", "admin"])
def test_a_chosen_column_that_prevents_the_new_account_leaves_the_old_account_alone(site, field):
    login = new_name()
    old = site.ask("POST", "/v1/identities", {"login": login, "name": "Ida"})
    value = old["uuid"] if field == "uuid" else "yes"  # An admin token cannot create an admin.
    text = f"login,name,email,groups,extra\n{login},Ivo,{login}@example.org,{new_name()},{value}\n"
    assert site.load(text, columns=f"{field}=extra") == (0, 0, 1)
    assert site.user(login) == old


class FailingPreview(BaseHTTPRequestHandler):
    """A proxy that responds to previews itself, and forwards all other requests."""

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        status, text = self.server.preview
        if not self.path.startswith("/v1/import"):
            with Http(self.server.site.server) as http:
                response = http.request(self.command, self.path, json.loads(body) if body else None, token=self.server.site.token)
            status, text = response.status, response.body
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond


def import_two_lines(site, address, password, *flags):
    """Imports a new owner for an account and a new user. Returns the old account and the command's result."""
    login = new_name()
    old = site.ask("POST", "/v1/identities", {"login": login, "name": "Ida"})
    (site.home / "a.csv").write_text("login,name,email,groups,password\n"
                                     f"{login},Ivo,{login}@example.org,{new_name()},{password}\n"
                                     f"{new_name()},Eva,,,{password}\n")
    return old, herald_run(site.home, "import", site.home / "a.csv", "--reassign", "--json", *flags,
                           HERALD_SERVERS=address, HERALD_TOKEN=site.token)


@pytest.mark.parametrize("status, text, cause", [
    (404, b'{"title":"No such route"}', "No such route"),
    (413, b"Too large", "413"), (404, b"Not found", "404"), (500, b'{"title":"Internal error"}', "Internal error"),
    (200, b"<html>", "200"), (200, b'{"lines":[],"trouble":"out of memory"}', "out of memory")])
def test_a_failed_preview_refuses_the_line(server, home, status, text, cause):
    site = Site(server, home, "command")
    with ThreadingHTTPServer(("127.0.0.1", 0), FailingPreview) as proxy:
        proxy.site, proxy.preview = site, (status, text)
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        try:
            for flags, refused in (([], 1), (["--dry-run"], 2)):
                old, done = import_two_lines(site, f"http://127.0.0.1:{proxy.server_port}", "", *flags)
                assert json.loads(done.stdout)["refused"] == refused and cause in done.stderr, done
                assert site.user(old["login"]) == old
        finally:
            proxy.shutdown()


@pytest.mark.parametrize("password, flags", [("0123456789abcdef" * 2, ["--columns", "clear_password=password"]),
                                             ("{PLAIN}" + "0123456789abcdef" * 2, [])])
def test_a_confirmed_password_that_looks_like_a_digest_passes_the_preview(server, home, password, flags):
    _, done = import_two_lines(Site(server, home, "command"), url(server), password, "--dry-run", *flags)
    assert done.returncode == 0, done
