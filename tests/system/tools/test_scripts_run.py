"""The output and exit status of scripts/run, with a real server. test_tutorial.py runs it without options."""

import json
import re
import shlex
import socket
import stat
import urllib.error
import urllib.request

import pytest
from herald_harness import eventually, needs
from herald_harness.server import membership
from herald_harness.run_script import Checkout, press_ctrl_c, read_to_end, read_until

RUN = "./scripts/run --listen 127.0.0.1:0"


@pytest.fixture
def checkout(start, tmp_path):
    return start.keep(Checkout(tmp_path / "a b"))


def output_of(checkout, command):
    """Starts the server, stops it, and returns all output."""
    server = checkout.terminal(command)
    return "\n".join(read_until(server, "Web address") + press_ctrl_c(server))


def web_address(server):
    return read_until(server, "Web address")[-1].split()[-1]


def ask(url, body=None):
    """Returns the JSON of the response, also of a refusal."""
    request = urllib.request.Request(url, body and json.dumps(body).encode(), {"Content-Type": "application/json"})
    try:
        with urllib.request.urlopen(request) as response:
            return json.load(response)
    except urllib.error.HTTPError as refusal:
        with refusal:
            return json.load(refusal)


def offer(server):
    """Returns the line after the summary that has the link or the command."""
    read_until(server, "admin")
    return server.next().strip()


def prints_the_command(server):
    web_address(server)
    return " admin link --data " in offer(server)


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
    assert ask(f"{url}/v1/sessions", {"link": token, "password": "correct horse"})["admin"]
    press_ctrl_c(server)
    assert re.search(r"Web address +http://127.0.0.1:\d+\n\n.*msg=stopping", output_of(checkout, RUN))


@pytest.mark.parametrize("options", ["", "--data 'é d' --log-format json", "--data=data --log-level debug"])
def test_the_first_start_in_a_terminal_prints_a_link_that_is_in_no_log_and_a_later_start_keeps_the_password(checkout, options):
    server = checkout.terminal(f"{RUN} {options}", tty=True)
    url = web_address(server)
    token = offer(server).removeprefix(f"{url}/#link=")
    assert ask(f"{url}/v1/sessions", {"link": token, "password": "correct horse"}).get("admin"), token
    assert token not in "\n".join(press_ctrl_c(server))
    files = [file for file in checkout.path.rglob("*") if file.is_file() and not file.is_symlink()]
    assert "startup.log" in [file.name for file in files]
    assert [file for file in files if token.encode() in file.read_bytes()] == []

    server = checkout.terminal(f"{RUN} {options}", tty=True)
    assert ask(f"{web_address(server)}/v1/sessions", {"login": "admin", "password": "correct horse"})["admin"]
    assert not re.search("#link=|admin link", "\n".join(press_ctrl_c(server)))


def test_a_start_without_a_terminal_creates_no_account_and_a_later_start_leaves_a_user_named_admin_alone(checkout):
    account = {"login": "admin", "password": "correct horse"}
    server = checkout.terminal(f"{RUN} --open")
    url = web_address(server)
    assert " admin link --data " in offer(server)
    assert ask(f"{url}/v1/identities")["identities"] == []
    assert ask(f"{url}/v1/identities", account)["login"] == "admin"
    press_ctrl_c(server)

    server = checkout.terminal(RUN, tty=True)
    url = web_address(server)
    assert " admin link --data " in offer(server)
    assert ask(f"{url}/v1/sessions", account)["admin"] is False


def test_a_later_start_prints_the_command_while_the_link_is_unused(checkout):
    server = checkout.terminal(RUN, tty=True)
    read_until(server, "#link=")
    press_ctrl_c(server)
    assert prints_the_command(checkout.terminal(RUN, tty=True))


def test_a_log_that_is_redirected_from_a_terminal_gets_the_command(checkout):
    log = checkout.path / "log"
    checkout.terminal(f"{RUN} 2>log", tty=True)
    eventually(lambda: log.exists() and re.search("#link=| admin link ", log.read_text()), "the summary")
    assert "#link=" not in log.read_text()


def test_a_server_with_a_parent_prints_the_command(checkout, start):
    parent = start(secret="shared by both")
    assert prints_the_command(checkout.terminal(f"{RUN} --connect {parent.address} --secret 'shared by both'", tty=True))


@pytest.mark.long
def test_a_node_of_a_cluster_prints_the_command(checkout):
    options = shlex.join(f"--{key}={value}" for key, value in membership().items())
    server = checkout.terminal(f"{RUN} --data d {options}", tty=True)  # The default path would be too long for etcd's socket.
    assert prints_the_command(server)
    press_ctrl_c(server)


def test_the_command_is_printed_if_the_link_cannot_be_created(checkout):
    (checkout.path / "build" / "herald").unlink()
    assert prints_the_command(checkout.terminal(RUN, tty=True))


def test_the_saved_secret_is_private_survives_a_refused_second_start_and_links_a_server(checkout, start):
    server = checkout.terminal(f"{RUN} --open")
    address = read_until(server, "TCP clients")[-1].split()[-1]
    assert "cannot start" in read_to_end(checkout.terminal(RUN), status=1)[-1]
    log = checkout.path / "build" / "run-data" / "startup.log"
    assert stat.S_IMODE(log.stat().st_mode) == 0o600
    start(connect=address, secret=re.search(r"server secret: (\S+)", log.read_text())[1])
    read_until(server, "link up")


def test_lines_that_cannot_be_saved_are_shown(checkout):
    (checkout.path / "data").mkdir(0o700)
    (checkout.path / "data" / "startup.log").mkdir()
    assert "server secret: " in output_of(checkout, f"{RUN} --open --data data")


@pytest.mark.parametrize("options, expected", [
    ("", r"Access +private; .* ./scripts/run --open\n"),
    ("--open", r"Access +open; "),
    ("--tls auto", r"TLS fingerprint: .*Web address +https://127.0.0.1:"),
    ("--http off", r"Web address +none, because HTTP is off\n\ntime="),
    ("--web no", r"herald admin add LOGIN.*Web address +\S+\n\ntime="),
])
def test_the_output_follows_the_options(checkout, options, expected):
    assert re.search(expected, output_of(checkout, f"{RUN} {options}"), re.DOTALL)


def test_a_warning_is_shown_before_the_summary(checkout):
    assert re.search(r"(?s)level=warn msg=.the open file limit.*Herald is running", output_of(checkout, f"prlimit -n=512 {RUN}"))


def test_nothing_is_held_back_if_the_log_level_hides_the_startup(checkout):
    server = checkout.terminal(f"{RUN} --open --log-level error")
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
