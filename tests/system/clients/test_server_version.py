"""The command refuses a server that is older than the previous release, with one general message."""

import re
import signal

import pytest
from herald_harness import eventually
from herald_harness.command import DONE, REFUSED, Command, herald_run
from herald_harness.older_server import OlderServer
from herald_harness.server import ROOT

OLDEST = re.findall(r'SERVER_VERSION_OLDEST "(.*?)"', (ROOT / "src/cli/connect/server_version.h").read_text())[0]
REFUSAL = f" is older than Herald {OLDEST}; upgrade and restart heraldd, or use the herald of the server's release\n"
MESSAGE = f"herald: the server{REFUSAL}"


def naming(server):
    return f"herald: {server.address}{REFUSAL}"


def run(home, server, line):
    return herald_run(home, *line.split(), HERALD_SERVERS=server.address, HERALD_TOKEN="herald_" + "a" * 43)


@pytest.mark.parametrize("status", [200, 400, 404])
@pytest.mark.parametrize("line", ["user list --status disabled", "user show ann", "settings list", "cluster status", "status",
                                  "history --to team", "register ann"])
def test_no_response_of_an_older_server_is_used(start, home, line, status):
    server = start.keep(OlderServer("0.6.0", home))
    server.status = status
    done = run(home, server, line)
    assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", naming(server))
    assert len(server.requests) <= 2 and server.requests[-1] == "GET /v1/about"


@pytest.mark.parametrize("version, is_supported", [("0.1.0", False), (f"{OLDEST}-dev", False), (OLDEST, True),
                                                   ("0.100.0-dev", True), ("10.0.0", True)])
def test_the_version_is_requested_once_and_compared_by_its_numbers(start, home, version, is_supported):
    server = start.keep(OlderServer(version, home))
    done = run(home, server, "user list --status disabled")
    assert (done.returncode, done.stderr) == ((DONE, "") if is_supported else (REFUSED, naming(server)))
    assert server.requests.count("GET /v1/about") == 1 and ("ann" in done.stdout) == is_supported


def test_a_first_write_that_the_server_has_accepted_succeeds_so_that_no_script_repeats_it(start, home):
    server = start.keep(OlderServer("0.6.0", home))
    done = run(home, server, "user add ann --new-password a-long-password")
    assert (done.returncode, done.stderr) == (DONE, naming(server)) and done.stdout.startswith("created ann")
    server.status = 422
    done = run(home, server, "user add ann --expires 30d")
    assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", naming(server))


@pytest.mark.parametrize("flags", ["", "--dry-run"])
def test_an_import_sends_no_record(start, home, flags):
    server = start.keep(OlderServer("0.6.0", home))
    (home / "users.csv").write_text("login,account_expires_at\nann,2097-07-31\nbob,\n")
    done = run(home, server, f"user import {home / 'users.csv'} {flags}")
    assert (done.returncode, done.stdout, done.stderr) == (REFUSED, "", naming(server))
    assert server.requests == ["GET /v1/about"]


@pytest.mark.parametrize("has_status", [True, False])
@pytest.mark.parametrize("line", ["status", "admin list", "admin link ann", "admin token add ci --scope backup",
                                  "apply site.yaml"])
def test_the_control_socket_of_an_older_server_gets_the_same_message(start, home, line, has_status):
    server = start.keep(OlderServer("0.6.0", home, has_status))
    (home / "site.yaml").write_text("groups:\n  team:\n")
    done = herald_run(home, *line.replace("site.yaml", str(home / "site.yaml")).split(), "--data", home)
    assert (done.returncode, done.stdout, done.stderr.removesuffix("herald: nothing was changed\n")) == (REFUSED, "", MESSAGE)
    assert server.requests[1:] == ["status"]


def test_an_older_server_in_the_data_variable_does_not_lead_to_the_default_address(start, home):
    start.keep(OlderServer("0.6.0", home))
    done = herald_run(home, "post", "--user", "ann", "--password", "a-long-password", "hello", HERALD_DATA=str(home))
    assert done.returncode == REFUSED and MESSAGE.removeprefix("herald: ") in done.stderr


def test_an_interrupt_during_the_request_for_the_version_keeps_the_result_of_a_write(start, home):
    server = start.keep(OlderServer(OLDEST, home))
    server.answers_about.clear()
    command = start.keep(Command(home, "user", "add", "ann", "--new-password", "a-long-password",
                                 HERALD_SERVERS=server.address, HERALD_TOKEN="herald_" + "a" * 43))
    eventually(lambda: "GET /v1/about" in server.requests, "the command has the response to its write")
    command.signal(signal.SIGINT)
    command.expect_exit(DONE)


def test_an_interrupt_during_the_request_for_the_version_stops_a_command_that_has_only_read(start, home):
    server = start.keep(OlderServer(OLDEST, home))
    server.answers_about.clear()
    command = start.keep(Command(home, "credential", "reset", "ann", "--yes",
                                 HERALD_SERVERS=server.address, HERALD_TOKEN="herald_" + "a" * 43))
    eventually(lambda: "GET /v1/about" in server.requests, "the command has the response to its read")
    command.signal(signal.SIGINT)
    command.expect_exit(REFUSED)
    assert all(request.startswith("GET ") for request in server.requests)
