"""The output and exit status of scripts/run, with a real server. test_tutorial.py runs it without options."""

import re
import shlex
import socket
import stat
import urllib.request

import pytest
from herald_harness import needs
from herald_harness.run_script import Checkout, press_ctrl_c, read_to_end, read_until

RUN = "./scripts/run --listen 127.0.0.1:0"


@pytest.fixture
def checkout(start, tmp_path):
    return start.keep(Checkout(tmp_path / "a b"))


def output_of(checkout, command):
    """Starts the server, stops it, and returns all output."""
    server = checkout.terminal(command)
    return "\n".join(read_until(server, "Web address") + press_ctrl_c(server))


@pytest.mark.parametrize("log_format, data", [("text", "build/run-data"), ("text", "é 'x\" \\n;y"), ("json", "é 'x\" \\n;y")])
def test_the_first_start_ends_with_the_address_and_a_command_that_works_in_any_directory(checkout, log_format, data):
    server = checkout.terminal(f"{RUN} --log-format {log_format} --data {shlex.quote(data)}")
    lines = read_until(server, "admin link")
    assert len(lines) < 15 and not re.search("secret|level.{1,3}info", "\n".join(lines)), lines
    url = lines[-4].removeprefix("  Web address").strip()
    link = read_to_end(checkout.terminal(f"env -C / {lines[-1]}"))
    assert any(line.startswith(f"{url}/#link=") for line in link), link
    later = press_ctrl_c(server)
    assert later[0] == "" and "stopping" in "\n".join(later) and "stopped" in later[-1]


def test_a_server_with_an_admin_ends_with_the_address(checkout):
    server = checkout.terminal(RUN)
    link = read_until(checkout.terminal(read_until(server, "admin link")[-1]), "#link=")[-1]
    url, token = link.split("/#link=")
    body = f'{{"link":"{token}","password":"correct horse"}}'.encode()
    urllib.request.urlopen(urllib.request.Request(f"{url}/v1/sessions", body, {"Content-Type": "application/json"})).close()
    press_ctrl_c(server)
    assert re.search(r"Web address +http://127.0.0.1:\d+\n\n.*msg=stopping", output_of(checkout, RUN))


def test_the_saved_secret_is_private_survives_a_refused_second_start_and_links_a_server(checkout, start):
    server = checkout.terminal(RUN)
    address = read_until(server, "TCP clients")[-1].split()[-1]
    assert "cannot start" in read_to_end(checkout.terminal(RUN), status=1)[-1]
    log = checkout.path / "build" / "run-data" / "startup.log"
    assert stat.S_IMODE(log.stat().st_mode) == 0o600
    start(connect=address, secret=re.search(r"server secret: (\S+)", log.read_text())[1])
    read_until(server, "link up")


def test_lines_that_cannot_be_saved_are_shown(checkout):
    (checkout.path / "data").mkdir(0o700)
    (checkout.path / "data" / "startup.log").mkdir()
    assert "server secret: " in output_of(checkout, f"{RUN} --data data")


@pytest.mark.parametrize("options, expected", [
    ("--tls auto", r"TLS fingerprint: .*Web address +https://127.0.0.1:"),
    ("--http off", r"Web address +none, because HTTP is off\n\ntime="),
    ("--web no", r"herald admin add LOGIN.*Web address +\S+\n\ntime="),
])
def test_the_output_follows_the_options(checkout, options, expected):
    assert re.search(expected, output_of(checkout, f"{RUN} {options}"), re.DOTALL)


def test_a_warning_is_shown_before_the_summary(checkout):
    assert re.search(r"(?s)level=warn msg=.the open file limit.*Herald is running", output_of(checkout, f"prlimit -n=512 {RUN}"))


def test_nothing_is_held_back_if_the_log_level_hides_the_startup(checkout):
    server = checkout.terminal(f"{RUN} --log-level error")
    assert read_until(server, "FILE (mode 0600)")[0].startswith("server secret: ")
    assert press_ctrl_c(server) == []


@needs.mark(needs.root)
def test_the_admin_command_has_sudo_if_the_script_had(checkout):
    assert re.search(r"\n  sudo /.* admin link ", output_of(checkout, f"env SUDO_USER=ann {RUN}"))


def test_a_port_in_use_fails_with_the_error_and_a_remedy(checkout):
    with socket.create_server(("127.0.0.1", 0)) as taken:
        command = f"./scripts/run --listen 127.0.0.1:{taken.getsockname()[1]} --http 127.0.0.1:0"
        output = "\n".join(read_to_end(checkout.terminal(command), status=1))
    assert "Address already in use" in output and RUN in output and "Herald is running" not in output


@pytest.mark.parametrize("option, status", [("--help", 0), ("--version", 0), ("--no-such-option", 2)])
def test_an_option_that_starts_no_server_prints_only_the_output_of_heraldd(checkout, option, status):
    direct = read_to_end(checkout.terminal(f"build/heraldd {option}"), status)
    assert read_to_end(checkout.terminal(f"./scripts/run {option}"), status) == direct != []
