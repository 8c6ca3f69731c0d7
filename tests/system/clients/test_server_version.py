"""Every response states the server's version, and the command refuses a server that is older than the previous release."""

import re
import socket

import pytest
from herald_harness import admin, control
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.older_server import OlderServer
from herald_harness.server import ROOT

VERSION = re.findall(r"\bversion ?: '(.*?)'", (ROOT / "meson.build").read_text())[0]
OLDEST = re.findall(r'SERVER_VERSION_OLDEST +"(.*?)"', (ROOT / "src/cli/connect/server_version.h").read_text())[0]
REFUSAL = f" is older than Herald {OLDEST}; upgrade and restart heraldd, or use the herald of the server's release\n"
MESSAGE = f"herald: the server{REFUSAL}"
UPGRADE = ("Connection: Upgrade\r\nUpgrade: websocket\r\nSec-WebSocket-Version: 13\r\n"
           "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n")


def naming(server):
    return f"herald: {server.address}{REFUSAL}"


def run(home, server, line):
    return herald_run(home, *line.split(), HERALD_SERVERS=server.address, HERALD_TOKEN="herald_" + "a" * 43)


@pytest.mark.open
def test_every_kind_of_http_response_states_the_version(start):
    server = start()
    for status, line, headers in [(200, "GET /v1/about", ""), (200, "HEAD /", ""), (204, "OPTIONS /v1/about", ""),
                                  (401, "GET /v1/status", ""), (404, "GET /v1/absent", ""), (400, "GET /", "no header\r\n"),
                                  (200, "GET /v1/changes", "Accept: text/event-stream\r\n"), (101, "GET /v1/stream", UPGRADE)]:
        with socket.create_connection(("127.0.0.1", server.http_port), timeout=30) as sock, sock.makefile("rb") as response:
            sock.sendall(f"{line} HTTP/1.1\r\nHost: 127.0.0.1\r\n{headers}\r\n".encode())
            head = list(iter(lambda: response.readline().decode().strip(), ""))
        assert head[0].split()[1] == str(status) and head.count(f"Herald-Version: {VERSION}") == 1, (line, head)


def test_every_control_response_states_the_version(start):
    server = start()
    source = "".join(path.read_text() for path in (ROOT / "src/http/internal").glob("control*.c"))
    commands = set(re.findall(r'\{"([a-z_]+)", [a-z_]+[,}]', source))
    assert {"token_add", "status", "app_list", "cluster_losses"} <= commands
    for command in [*sorted(commands), "unix_list", "apply_begin", "unknown"]:
        assert control(server, command=command, label="ci", login="ann")["version"] == VERSION, command


@pytest.mark.parametrize("status", [200, 400, 404])
@pytest.mark.parametrize("line", ["user list --status disabled", "user show ann", "settings list", "cluster status", "status",
                                  "history --to team", "register ann", "top", "cluster events", "user list --timeout 5m"])
def test_no_response_of_an_older_server_is_used(start, home, line, status):
    server = start.keep(OlderServer("0.6.0", home))
    server.status = status
    done = run(home, server, line)
    assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", naming(server))
    assert len(server.requests) == 1


def test_no_byte_of_a_download_from_an_older_server_is_used(start, home):
    server = start.keep(OlderServer("0.6.0", home))
    done = run(home, server, "backup -")
    assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", naming(server))


@pytest.mark.parametrize("version, is_supported", [("0.1.0", False), (f"{OLDEST}-dev", False), (OLDEST, True),
                                                   ("0.100.0-dev", True), ("10.0.0", True)])
def test_the_version_needs_no_request_and_is_compared_by_its_numbers(start, home, version, is_supported):
    server = start.keep(OlderServer(version, home))
    done = run(home, server, "user list --status disabled")
    assert (done.returncode, done.stderr) == ((DONE, "") if is_supported else (REFUSED, naming(server)))
    assert "GET /v1/about" not in server.requests and ("ann" in done.stdout) == is_supported


def test_a_server_that_states_no_version_is_taken_for_release_0_8_0(start, home):
    server = start.keep(OlderServer("0.8.0", home, states_version=False))
    done = run(home, server, "user list --status disabled")
    assert (done.returncode, done.stderr) == (DONE, "") and "GET /v1/about" not in server.requests
    server.requests.clear()
    done = herald_run(home, "admin", "remove", "ann", "--data", home)
    assert (done.returncode, done.stderr, server.requests) == (DONE, "", ["admin_remove"])


def test_a_read_moves_on_from_an_older_server(start, home):
    old, new = start.keep(OlderServer("0.6.0", home)), start()
    done = herald_run(home, "user", "list", "--json", HERALD_SERVERS=f"{old.address},{url(new)}", HERALD_TOKEN=admin(new))
    assert (done.returncode, done.stdout, done.stderr) == (DONE, "", naming(old))


def test_a_first_write_that_the_server_has_accepted_succeeds_so_that_no_script_repeats_it(start, home):
    server = start.keep(OlderServer("0.6.0", home))
    done = run(home, server, "user add ann --new-password a-long-password")
    assert (done.returncode, done.stderr) == (DONE, naming(server)) and done.stdout.startswith("created ann")
    done = herald_run(home, "admin", "remove", "ann", "--data", home)
    assert (done.returncode, done.stdout, done.stderr) == (DONE, "ann is no longer an admin\n", MESSAGE)
    server.status = 422
    done = run(home, server, "user add ann --expires 30d")
    assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", naming(server))


@pytest.mark.parametrize("states_version", [True, False])
@pytest.mark.parametrize("line", ["user import FILE", "user import FILE --dry-run", "user export --with-secrets"])
def test_no_user_moves_to_or_from_an_older_server(start, home, line, states_version):
    server = start.keep(OlderServer("0.7.0", home, states_version))
    (home / "users.csv").write_text("login,account_expires_at\nann,2097-07-31\nbob,\n")
    done = run(home, server, line.replace("FILE", str(home / "users.csv")))
    assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", naming(server))
    assert server.requests == ["GET /v1/about"]


def test_the_status_of_an_older_server_is_refused_although_it_states_no_version(start, home):
    server = start.keep(OlderServer("0.7.0", home, states_version=False))
    for done in run(home, server, "status"), herald_run(home, "status", "--data", home):
        assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", MESSAGE)


@pytest.mark.parametrize("states_version", [True, False])
def test_an_import_moves_on_from_an_older_server(start, home, states_version):
    old, new = start.keep(OlderServer("0.7.0", home, states_version)), start()
    (home / "users.csv").write_text("login\nann\n")
    done = herald_run(home, "user", "import", home / "users.csv", HERALD_SERVERS=f"{old.address},{url(new)}",
                      HERALD_TOKEN=admin(new))
    assert done.returncode == DONE and naming(old) in done.stderr, done
    assert old.requests == ["GET /v1/about"]
    assert herald_run(home, "user", "show", "ann", "--data", new.directory).returncode == DONE


@pytest.mark.parametrize("status", [401, 403, 404, 502])
def test_an_export_with_secrets_works_behind_a_proxy_that_refuses_the_about_route(start, home, status):
    server = start.keep(OlderServer("0.8.0", home, states_version=False))
    server.statuses["/v1/about"] = status
    done = run(home, server, "user export --with-secrets")
    assert done.returncode == DONE and '"ann"' in done.stdout, done


@pytest.mark.parametrize("status, outcome", [(400, REFUSED), (403, DONE), (404, REFUSED)])
def test_a_users_rooms_are_left_out_only_after_a_refusal_of_access(start, home, status, outcome):
    server = start.keep(OlderServer(VERSION, home))
    server.statuses["/v1/rooms"] = status
    done = run(home, server, "user show ann")
    assert done.returncode == outcome and "GET /v1/rooms" in server.requests, done


@pytest.mark.parametrize("line", ["status", "admin list", "admin link ann", "admin token add ci --scope backup",
                                  "apply site.yaml", "group list"])
def test_the_control_socket_of_an_older_server_gets_the_same_message(start, home, line):
    server = start.keep(OlderServer("0.6.0", home))
    (home / "site.yaml").write_text("groups:\n  team:\n")
    done = herald_run(home, *line.replace("site.yaml", str(home / "site.yaml")).split(), "--data", home)
    assert (done.returncode, done.stdout, done.stderr.removesuffix("herald: nothing was changed\n")) == (REFUSED, "", MESSAGE)
    assert len(server.requests) == 1


def test_an_older_server_in_the_data_variable_does_not_lead_to_the_default_address(start, home):
    start.keep(OlderServer("0.6.0", home))
    done = herald_run(home, "post", "--user", "ann", "--password", "a-long-password", "hello", HERALD_DATA=str(home))
    assert (done.returncode, done.stderr) == (REFUSED, MESSAGE)
