"""`herald user import` asks the server for previews of single lines."""

import contextlib
import json
import threading
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import pytest
from herald_harness import Http, new_name
from herald_harness.command import herald_run, url
from herald_harness.importer import Importer


@pytest.fixture
def site(shared, home):
    return Importer("command", shared, home, home)


class Proxy(BaseHTTPRequestHandler):
    """Responds itself to the requests whose line has the server's prefix, and forwards all others."""

    def respond(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        site, status, text = self.server.site, *self.server.response
        if not self.requestline.startswith(self.server.prefix):
            with Http(site.server) as http:
                response = http.request(self.command, self.path, json.loads(body) if body else None, token=site.token)
            status, text = response.status, response.body
        self.send_response(status)
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = respond


@contextlib.contextmanager
def proxy_for(site, prefix, status, text):
    """Yields the proxy's address."""
    with ThreadingHTTPServer(("127.0.0.1", 0), Proxy) as proxy:
        proxy.site, proxy.prefix, proxy.response = site, prefix, (status, text)
        threading.Thread(target=proxy.serve_forever, args=(0.01,), daemon=True).start()
        try:
            yield f"http://127.0.0.1:{proxy.server_port}"
        finally:
            proxy.shutdown()


def import_two_lines(site, address, password, *flags):
    """Imports a new group for an account, and a new user. Returns the old account and the command's result."""
    old = site.user(site.add(name="Ida"))
    (site.home / "a.csv").write_text("login,name,email,groups,password\n"
                                     f"{old['login']},Ida,{old['login']}@example.org,{new_name()},{password}\n"
                                     f"{new_name()},Eva,,,{password}\n")
    return old, herald_run(site.home, "import", site.home / "a.csv", "--update", "--json", *flags,
                           HERALD_SERVERS=address, HERALD_TOKEN=site.token)


@pytest.mark.parametrize("status, text, cause", [
    (404, b'{"title":"No such route"}', "No such route"),
    (413, b"Too large", "413"), (404, b"Not found", "404"), (500, b'{"title":"Internal error"}', "Internal error"),
    (200, b"<html>", "200"), (200, b'{"lines":[],"trouble":"out of memory"}', "out of memory")])
def test_a_failed_preview_refuses_the_line(site, status, text, cause):
    with proxy_for(site, "POST /v1/import", status, text) as address:
        for flags, refused in (([], 1), (["--dry-run"], 2)):
            old, done = import_two_lines(site, address, "", *flags)
            assert json.loads(done.stdout)["refused"] == refused and cause in done.stderr, done
            assert site.user(old["login"]) == old


@pytest.mark.parametrize("password, flags", [("0123456789abcdef" * 2, ["--columns", "clear_password=password"]),
                                             ("{PLAIN}" + "0123456789abcdef" * 2, [])])
def test_a_confirmed_password_that_looks_like_a_digest_passes_the_preview(site, password, flags):
    _, done = import_two_lines(site, url(site.server), password, "--dry-run", *flags)
    assert done.returncode == 0, done


def test_an_account_that_is_found_but_never_changed_does_not_keep_the_import_running(site):
    with proxy_for(site, "PATCH ", 404, b"{}") as address:
        _, done = import_two_lines(site, address, "")
    assert "line 2: the server's responses keep contradicting" in done.stderr and json.loads(done.stdout)["created"] == 1


@pytest.mark.long
def test_a_rate_limit_that_never_ends_stops_the_import(site):
    with proxy_for(site, "POST /v1/identities", 429, b'{"title":"Too many requests"}') as address:
        _, done = import_two_lines(site, address, "")
    assert done.returncode != 0 and "Too many requests" in done.stderr and not json.loads(done.stdout)["whole"], done
