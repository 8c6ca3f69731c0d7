"""How `herald` finds the server of a data directory, and the password of --user. test_command_table.py covers each command."""

import contextlib
import http.server
import signal
import socket
import subprocess
import threading
from pathlib import Path

import pytest
from herald_harness import eventually, needs
from herald_harness.apart import apart
from herald_harness.command import DONE, REFUSED, UNKNOWN, UNREACHABLE, USAGE, Command, herald_run, url
from herald_harness.factors import Site
from herald_harness.freezer import halt
from herald_harness.http import admin, control
from herald_harness.prompts import at_a_terminal

pytestmark = pytest.mark.open
PASSWORD = "a long password"
ANN = ("-u", "ann", "--password", PASSWORD)
PROMPT = [("password for ann: ", PASSWORD + "\r")]


def succeeds(home, *words, **more):
    done = herald_run(home, *words, **more)
    assert done.returncode == DONE, done
    return done


def with_ann(server, home):
    """Registers ann, who is an admin, and returns the variable that names the server."""
    named = {"HERALD_DATA": str(server.directory)}
    succeeds(home, "register", "ann", "--password", PASSWORD, **named)
    succeeds(home, "admin", "add", "ann", **named)
    return named


# --- the server ---

@pytest.mark.parametrize("options", [
    {"listen": "0.0.0.0:4000", "tls": "auto"}, {"listen": "10.9.8.7:4000", "tls": "auto"}, {"listen": "[::1]:4000"},
    {"listen": "10.9.8.7:4000", "http": "127.0.0.1:4001", "tls": "auto"}, {"listen": "127.0.0.1:4000", "http": "off"},
    {"listen": "127.0.0.1:4000", "http": "10.9.8.7:443", "tls": "auto"}, {"listen": "10.9.8.7:4000", "plaintext": "yes"},
], ids=lambda options: "-".join(options.values()))
def test_a_data_directory_leads_to_any_stream_address(start, home, options):
    def check():
        subprocess.run([needs.program("ip"), "address", "add", "10.9.8.7/32", "dev", "lo"], check=True)
        named = with_ann(start(**options), home)
        assert succeeds(home, "post", *ANN, "--to", "@general", "hello", **named).stderr == ""
        followed = succeeds(home, "follow", *ANN, "--to", "@general", "--since", "1h", "-n", "1", **named)
        assert followed.stdout.endswith(" ann: hello\n") and ":4000" in followed.stderr
        assert not (home / ".config").exists(), "no key is saved as trusted"
    apart(home, check)


@pytest.mark.parametrize("name", ["HERALD_SERVER", "HERALD_DAT", "HERALD_SEVRERS"])
def test_a_misspelled_variable_does_not_lead_to_the_default_server(start, home, name):
    server = start()
    done = herald_run(home, "user", "disable", "sam", **{name: url(server)})
    assert done.returncode == USAGE and f"{name}: unknown variable" in done.stderr
    succeeds(home, "status", "--data", server.directory, **{name: url(server)})


def test_the_socket_names_the_stream_only_on_request(start):
    server = start()
    assert "stream" not in control(server, command="local_token")["result"]
    assert control(server, command="local_token", stream=True)["result"]["stream"] == server.address


def test_a_directory_that_gives_no_address_leads_to_no_other_server(start, home):
    def check():
        server = start(listen="127.0.0.1:3780", http="127.0.0.1:3781")
        named = with_ann(server, home)
        succeeds(home, "user", "add", "sam", **named)
        token = admin(server)
        (server.directory / "control.sock").chmod(0)
        for more, status, remedy in (({"HERALD_DATA": "/mnt/absent"}, UNREACHABLE, "correct or unset the variable"),
                                     ({"HERALD_DATA": str(container.directory)}, REFUSED, "in its container"),
                                     (named | {"under": ("setpriv", "--bounding-set=-dac_override")}, REFUSED, "--server URL")):
            for words in ("login", *ANN), ("rooms", *ANN), ("user", "disable", "sam"):
                done = herald_run(home, *words, HERALD_TOKEN=token, **more)
                assert done.returncode == status and remedy in done.stderr, done
        assert succeeds(home, "user", "list", "--status", "disabled", HERALD_TOKEN=token).stdout == ""
    container = start()
    apart(home, check)


def test_a_command_with_a_time_limit_and_a_resumed_mirror_wait_for_a_stopped_server(start, home):
    def check():
        server = start(listen="127.0.0.1:4000")
        named = with_ann(server, home)
        succeeds(home, "mirror", home / "mirror", "--once", **named)
        server.stop()
        with socket.create_server(("127.0.0.1", 3780)), socket.create_server(("127.0.0.1", 3781)):
            assert herald_run(home, "user", "list", "--timeout", "100ms", **named).returncode == UNREACHABLE
            post = start.keep(Command(home, "post", *ANN, "hello", "--timeout", "1m", **named))
            add = start.keep(Command(home, "user", "add", "bob", "--timeout", "1m", **named))
            admins = start.keep(Command(home, "admin", "list", "--timeout", "1m", **named))
            start.keep(Command(home, "mirror", home / "mirror", **named)).wait_err("waiting for the server")
            start.restart(server, listen="127.0.0.1:4000")
            post.expect_exit(DONE)
            add.expect_exit(DONE)
            admins.expect_exit(DONE)
            eventually(lambda: "bob" in (home / "mirror/accounts.csv").read_text(), "the mirror has the new user")
    apart(home, check)


def fill_backlog(server, stack):
    """Connects to the control socket of a hung server until its backlog is full. `stack` closes the connections."""
    with pytest.raises(BlockingIOError):
        while True:
            waiting = stack.enter_context(socket.socket(socket.AF_UNIX, socket.SOCK_STREAM | socket.SOCK_NONBLOCK))
            waiting.connect(str(server.directory / "control.sock"))


def test_a_command_keeps_its_time_limit_while_the_server_hangs(start, home):
    def status_of(line):
        return herald_run(home, *line.split(), "--timeout", "200ms", "--data", server.directory).returncode
    server, reads = start(), ["status", "admin list", "admin private", "app list", "unix list", "cluster conflicts", "user list"]
    with contextlib.ExitStack() as stack:
        server.process.send_signal(signal.SIGSTOP)
        stack.callback(server.process.send_signal, signal.SIGCONT)
        assert [status_of(line) for line in reads] == [UNREACHABLE] * len(reads)
        assert [status_of(line) for line in ("admin add ann", "app secret wiki --yes")] == [UNKNOWN] * 2
        fill_backlog(server, stack)
        assert [status_of(line) for line in ("status", "user list", "admin add ann")] == [UNREACHABLE] * 3


def test_a_suspended_command_goes_on_waiting_for_a_hung_server(start, home):
    def waits_on_a_socket():
        is_asleep = ") S " in (process / "stat").read_text()
        with contextlib.suppress(FileNotFoundError):  # The command closes files while it starts.
            return is_asleep and any(str(fd.readlink()).startswith("socket:") for fd in (process / "fd").iterdir())
    server = start()
    with contextlib.ExitStack() as stack:
        halt(server.process.pid)
        stack.callback(server.process.send_signal, signal.SIGCONT)
        fill_backlog(server, stack)
        command = start.keep(Command(home, "user", "list", "--timeout", "1m", "--data", server.directory))
        process = Path(f"/proc/{command.process.pid}")
        eventually(waits_on_a_socket, "the command connects")
        halt(command.process.pid)
        command.signal(signal.SIGCONT)
    command.expect_exit(DONE)


def test_the_saved_password_of_a_stopped_server_does_not_go_to_the_default_port(start, home):
    def check():
        server = start(listen="127.0.0.1:4000")
        named = {"HERALD_SERVERS": url(server)}
        with_ann(server, home)
        succeeds(home, "login", *ANN, "--save", **named)
        server.stop()
        with_ann(start(listen="127.0.0.1:3780"), home)
        done = herald_run(home, "post", "-u", "ann", "--to", "@general", "secret", **named)
        assert done.returncode == UNREACHABLE and "3780" not in done.stderr, done
    apart(home, check)


def test_cluster_commands_use_no_other_node_if_the_directory_gives_none(start, home):
    server = start()
    done = herald_run(home, "cluster", "status", "--data", home / "absent", HERALD_SERVERS=url(server))
    assert done.returncode == UNREACHABLE and "absent/control.sock: the server is not running" in done.stderr


# --- the password ---

def test_a_url_that_reports_no_port_leads_to_no_other_port(start, home):
    def check():
        with_ann(start(listen="127.0.0.1:3780", http="off"), home)
        with http.server.HTTPServer(("127.0.0.1", 3781), Stranger) as stranger:
            threading.Thread(target=stranger.serve_forever, daemon=True).start()
            for words, named in ([], {"HERALD_SERVERS": "http://127.0.0.1:3781"}), (["--server", "http://127.0.0.1:3781"], {}):
                done = herald_run(home, "login", *ANN, *words, **named)
                assert done.returncode == UNREACHABLE and "does not report its stream port" in done.stderr, done
            stranger.shutdown()
        assert set(seen) == {None}

    class Stranger(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            seen.append(self.headers["Authorization"])
            self.send_error(404)

    seen = []
    apart(home, check)


def test_a_refused_saved_password_leads_to_a_prompt_or_names_the_remedy(start, home):
    server = start()
    named = with_ann(server, home)
    succeeds(home, "user", "modify", "ann", "--new-password", "old password", **named)
    succeeds(home, "login", "ann", "--password", "old password", "--save", **named)
    succeeds(home, "user", "modify", "ann", "--new-password", PASSWORD, **named)
    for words in ["post", "hello"], ["login"], ["group", "list"], ["rooms"], ["lookup", "ann"]:
        status, seen = at_a_terminal(home, [*words, "-u", "ann"], PROMPT, **named)
        assert status == DONE and "refused the saved password of ann" in seen and "password for ann: " in seen, seen
        done = herald_run(home, *words, "-u", "ann", **named)
        assert done.returncode == REFUSED and "refused the saved password" in done.stderr


def test_another_refusal_does_not_blame_the_saved_password(start, home):
    named = with_ann(start(), home)
    succeeds(home, "login", *ANN, "--save", **named)
    status, seen = at_a_terminal(home, ["follow", "-u", "ann", "--with", "nobody"], **named)
    assert status == REFUSED and "password" not in seen, seen


def test_a_terminal_prompts_for_an_admin_command_if_an_app_password_is_saved(start, home):
    site = Site(start())
    user, named = site.add_user("ann"), {"HERALD_DATA": str(site.server.directory)}
    succeeds(home, "admin", "add", "ann", **named)
    password = site.add(user, site.sign_in(user), "app_password", label="chat")["password"]
    succeeds(home, "login", "ann", "--password", password, "--save", **named)
    assert at_a_terminal(home, ["rooms", "-u", "ann"], **named)[0] == DONE
    assert herald_run(home, "group", "add", "ops", "-u", "ann", **named).returncode == REFUSED
    assert at_a_terminal(home, ["group", "add", "staff", "-u", "ann"], [("ann: ", user.password + "\r")], **named)[0] == DONE


def test_a_saved_password_goes_only_to_its_own_server(start, home):
    server, other = start(), start()
    named = with_ann(server, home)
    with_ann(other, home)
    succeeds(home, "login", *ANN, "--save", "--server", server.address)
    succeeds(home, "group", "list", "-u", "ann", **named)
    for words in ["group", "list", "-u", "ann", "--server", url(other)], ["delete", "ann"]:
        assert herald_run(home, *words, **named).returncode == USAGE
    succeeds(home, "login", "ann", "--save", "--server", url(server))
    succeeds(home, "group", "list", "-u", "ann", "--server", url(server))
    succeeds(home, "logout", "ann", "--server", server.address)
    assert (home / ".config/herald/secrets").read_text() == ""


def test_logout_by_url_needs_no_running_server(start, home):
    def check():
        server, secrets = start(listen="127.0.0.1:4000"), home / ".config/herald/secrets"
        named, other = with_ann(server, home), "ann@127.0.0.1:3780 another password\n"
        succeeds(home, "login", *ANN, "--save", "--server", url(server))
        saved = secrets.read_text()
        server.stop()
        for words, variables in (["--server", url(server)], {}), ([], {"HERALD_SERVERS": url(server)}):
            secrets.write_text(other + saved)
            succeeds(home, "logout", "ann", *words, **variables)
            assert secrets.read_text() == other
        done = herald_run(home, "logout", "ann", "--data", named["HERALD_DATA"])
        assert done.returncode == UNREACHABLE and "name its address with --server" in done.stderr, done
    apart(home, check)


def test_a_server_after_the_short_option_s_is_not_silently_taken_for_a_password(home):
    def check():
        for other in ["--password", PASSWORD], ["--password-file", home / "file"]:
            done = herald_run(home, "post", "-u", "ann", "-s", "127.0.0.1:4000", *other, "hello")
            assert "warning: -s is the password here" in done.stderr and "name a server with --server" in done.stderr, done
    apart(home, check)


def test_a_named_user_is_used_instead_of_a_token(start, home):
    server = start()
    named = with_ann(server, home) | {"HERALD_TOKEN": admin(server)}
    succeeds(home, "login", *ANN, "--save", **named)
    assert succeeds(home, "group", "add", "staff", "-u", "ann", **named).stderr == ""
    assert " token=" not in server.wait_log("group_made").text
    for user in "nobody", "anonymous":
        assert herald_run(home, "group", "add", "ops", "-u", user, **named).returncode == USAGE
    assert succeeds(home, "group", "list", **named).stdout.split()[0::3] == ["staff"]


def test_a_named_user_without_a_password_does_not_become_anonymous(start, home):
    named = with_ann(start(), home)
    done = herald_run(home, "lookup", "ann", "-u", "ann", **named)
    assert done.returncode == USAGE and "--password" in done.stderr and done.stdout == "", done
    assert succeeds(home, "lookup", "ann", "-u", "anonymous", **named).stderr == ""


# --- advice ---

def test_a_refused_user_is_not_told_to_create_an_admin_token(start, home):
    server = start(open="no")
    named = {"HERALD_DATA": str(server.directory)}
    succeeds(home, "user", "add", "ann", "--password", PASSWORD, **named)
    succeeds(home, "user", "add", "bob", **named)
    for line in "top", "signup list", "webhook list", "settings set a b", "user export --with-secrets", "backup -":
        done = herald_run(home, *line.split(), *ANN, **named)
        assert done.returncode == REFUSED and "admin" in done.stderr, done
        assert not {"create", "route", "parameter"} & set(done.stderr.split()), done
    done = herald_run(home, "credential", "recovery-codes", "ann", *ANN, **named)
    assert done.returncode == REFUSED and "token" not in done.stderr, done
    assert "another name" not in herald_run(home, "register", "cleo", **named).stderr
