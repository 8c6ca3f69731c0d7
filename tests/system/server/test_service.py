"""heraldd under a service manager, and told by its environment: readiness, reload, watchdog, sockets that are handed over.

The manager is a datagram socket of the test's own, as sd_notify(3) and sd_listen_fds(3) describe it."""

import os
import re
import signal
import socket
import subprocess

import pytest
from herald_harness import Deadline, Http, binary, frozen, new_secret, reserve_port, run
from herald_harness.command import herald_run
from herald_harness.server import environment


class Manager:
    """Hears what a server says to its service manager."""

    def __init__(self, path):
        self.sock = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
        self.sock.bind(path)
        self.env = {"NOTIFY_SOCKET": path.replace("\0", "@")}

    def hears(self, what, seconds=None):
        """Checks the next notification. Skips those of the watchdog and of a slow startup."""
        deadline = Deadline(seconds)
        while True:
            self.sock.settimeout(deadline.left() or 0.001)
            word = self.sock.recv(4096).decode()
            if word != "WATCHDOG=1" and not word.startswith("STATUS=starting: "):
                assert re.fullmatch(what, word), word
                return

    def hears_alive(self):
        self.sock.settimeout(Deadline().left())
        assert self.sock.recv(4096) == b"WATCHDOG=1"

    def close(self):
        self.sock.close()


@pytest.mark.parametrize("abstract", [False, True], ids=["a path", "an abstract name"])
def test_the_manager_is_told_of_start_reload_and_end(start, tmp_path, abstract):
    path = f"\0herald-test-{os.getpid()}" if abstract else str(tmp_path / "notify")
    manager = start.keep(Manager(path))
    server = start(env=manager.env)
    manager.hears("READY=1")
    server.signal(signal.SIGHUP)
    manager.hears(r"RELOADING=1\nMONOTONIC_USEC=\d+")
    manager.hears("READY=1")
    server.signal(signal.SIGTERM)
    manager.hears("STOPPING=1")
    assert server.wait_exit() == 0


@pytest.fixture
def reloading(start, tmp_path):
    """Returns a server, and a function that reloads it with a new file and checks the new status line."""
    manager, path = start.keep(Manager(str(tmp_path / "notify"))), tmp_path / "herald.conf"
    path.write_text("")
    server = start("-c", path, env=manager.env)
    manager.hears("READY=1")

    def reload(text, status):
        path.write_text(text)
        server.signal(signal.SIGHUP)
        manager.hears(r"RELOADING=1\nMONOTONIC_USEC=\d+")
        manager.hears(f"STATUS={status}")
        manager.hears("READY=1")
    return server, reload


@pytest.mark.open
def test_a_rejected_reload_is_a_problem_until_the_next_good_reload(reloading):
    server, reload = reloading
    rejected = r"the server rejected its changed configuration: /\S+/herald\.conf:"
    reload("\nregistraton = admin\n", rejected + '2: unknown option "registraton"; did you mean registration\\?')
    assert "herald.conf:2: unknown option" in server.wait_log("problem=reload").fields["why"]
    with Http(server) as http:
        assert "rejected its changed configuration" in http.get("/health/ready").json["trouble"]
    reload(f"secret {new_secret()}=\nweb = maybe\n",
           rejected + r'1: = is missing after "secret"; .* \(the log lists all 2 errors\)')
    reload("smtp = smtps://herald@localhost\nmail_from = herald@example.org\nsmtp_password_file = /absent\n",
           rejected + "3: cannot open /absent: .*")
    reload("[log]\nregistration = admin\n", "")
    server.wait_log("problem resolved.* problem=reload")
    with Http(server) as http:
        assert http.get("/v1/about").json["registration"] == "admin"
        assert "trouble" not in http.get("/health/ready").json


def test_options_that_wait_for_a_restart_are_a_problem_until_the_change_is_undone(reloading):
    server, reload = reloading
    waiting = "changed options take effect only after a restart: the reload did not apply "
    reload("ldap = 127.0.0.1:0\nweb = no\nmax_depth = 10\n", waiting + "ldap, max_depth")
    reload("max_depth = 10\n", waiting + "max_depth")
    reload("max_depth = deep\n", f"the server rejected .*; {waiting}max_depth")
    reload("join_file = /absent\n", "")
    server.wait_log("problem resolved.* problem=restart")


def test_a_server_that_cannot_start_is_not_ready(start, tmp_path):
    manager = start.keep(Manager(str(tmp_path / "notify")))
    done = subprocess.run([binary(), "--data", "/dev/null/data"], env=environment() | manager.env, capture_output=True,
                          check=False)
    assert done.returncode == 1
    manager.sock.setblocking(False)
    with pytest.raises(BlockingIOError):
        manager.sock.recv(100)


def test_the_watchdog_is_fed_while_the_loop_turns(start, tmp_path):
    manager = start.keep(Manager(str(tmp_path / "notify")))
    server = start(env={**manager.env, "WATCHDOG_USEC": "200000"})
    manager.hears("READY=1")
    for _ in range(3):
        manager.hears_alive()
    server.stop()


def health_command(server):
    done = herald_run(server.directory.parent, "admin", "health", "--data", server.directory)
    return done.returncode, done.stdout


def test_the_health_command_needs_a_running_server(start):
    server = start()
    assert health_command(server) == (0, "live\n")
    server.stop()
    assert health_command(server) == (3, "")


# With the long period, only the recovery causes a second ping.
@pytest.mark.parametrize("period_s", [1, pytest.param(3600, marks=pytest.mark.long)])
def test_a_hung_worker_fails_the_watchdog_and_the_health_checks(start, tmp_path, period_s):
    manager = start.keep(Manager(str(tmp_path / "notify")))
    server = start(env={**manager.env, "WATCHDOG_USEC": f"{period_s}000000"})
    manager.hears("READY=1")
    http = start.keep(Http(server))  # The first connection goes to the first worker.

    def checks():
        return http.get("/health/live").status, http.get("/health/ready").status, health_command(server)[0]
    assert checks() == (200, 200, 0)
    with frozen(server, "shard 2"):
        manager.hears("STATUS=a worker thread does not respond", seconds=60)
        assert checks() == (503, 503, 1)
        assert "shard 2" in herald_run(tmp_path, "status", "--data", server.directory).stdout
        manager.sock.settimeout(2)
        with pytest.raises(TimeoutError):
            manager.sock.recv(4096)
    manager.hears_alive()
    assert checks() == (200, 200, 0)
    manager.close()


@pytest.fixture
def handed(monkeypatch):
    """How to start a program that is handed these sockets, as 3 and so on."""
    popen = subprocess.Popen
    monkeypatch.setattr(subprocess, "Popen", lambda *words, **more: popen(*words, **more, close_fds=False))

    def under(*sockets):
        for sock in sockets:
            sock.set_inheritable(True)
        spare = max(100, *(sock.fileno() + 1 for sock in sockets))  # The copies must not overwrite any of the sockets.
        moves = [f"exec {3 + at}<&{spare + at}" for at in range(len(sockets))]
        moves = [f"exec {spare + at}<&{sock.fileno()}" for at, sock in enumerate(sockets)] + moves
        return ["bash", "-c", f'{"; ".join(moves)}; export LISTEN_PID=$$ LISTEN_FDS={len(sockets)}; exec "$@"', "bash"]
    return under


@pytest.mark.open
def test_sockets_that_are_handed_over_are_listened_on(start, handed):
    """They are there before the server, and after it: nobody is refused while it starts again."""
    port = reserve_port()
    stream, http = (socket.create_server(("127.0.0.1", port + at)) for at in range(2))
    early = socket.create_connection(("127.0.0.1", port))
    secret = new_secret()
    for _ in range(2):
        server = start(data=start.tmp_path / "data", listen=f"127.0.0.1:{port}", http=f"127.0.0.1:{port + 1}",
                       under=handed(stream, http), secret=secret)
        assert server.port == port and server.http_port == port + 1 and not server.count_log("inherited socket")
        early.sendall(b'{"command":"LOGIN","username":"anonymous"}\n')
        assert b"LOGIN_SUCCESS" in early.recv(1000)
        server.stop()
        early.close()
        early = socket.create_connection(("127.0.0.1", port))
    for sock in (early, stream, http):
        sock.close()


def test_a_socket_that_no_option_names_is_told(start, handed):
    with socket.create_server(("127.0.0.1", 0)) as other:
        server = start(under=handed(other))
        server.wait_log(f"matches no configured address.*127.0.0.1:{other.getsockname()[1]}")


# --- options from the environment ---------------------------------------------------------------------------------


def printed(*words, **env):
    done = subprocess.run([binary(), "--print-config", *words], env=environment() | env, capture_output=True, text=True,
                          check=False)
    return dict(re.findall(r"(?m)^#?(\w+) = (.*)$", done.stdout)), done


@pytest.mark.open
def test_options_come_from_the_environment_too(tmp_path):
    """Above the file and below the flags."""
    path = tmp_path / "herald.conf"
    path.write_text("max_depth = 10\nshards = 2\nlogin_failures = 3\n")
    found, done = printed("-c", path, "--max-depth", "30", HERALD_MAX_DEPTH="20", HERALD_SHARDS="4", HERALD_CONNECT="a:1,b:2",
                          HERALD_SECRET="sixteen-letters!", HERALD_NAME="")
    assert done.returncode == 0 and not done.stderr, done.stderr
    assert (found["max_depth"], found["shards"], found["login_failures"], found["connect"]) == ("30", "4", "3", "b:2")
    assert found["name"]


def test_what_is_wrong_in_the_environment_is_named_there():
    _, done = printed(HERALD_SHARDS="many", HERALD_SECRET="x" * 300)
    assert done.returncode == 2 and "HERALD_SHARDS: \"many\" is not valid" in done.stderr and "xxx" not in done.stderr
    for typed, meant in ("LISTNE", "LISTEN"), ("OPNE", "OPEN"), ("tls", "TLS"), ("TSL", "TLS"):
        _, done = printed(**{f"HERALD_{typed}": "yes"})
        assert done.returncode == 2 and f"HERALD_{typed}: unknown option; did you mean HERALD_{meant}?" in done.stderr
    _, done = printed(HERALD_TOKEN_FILE="x", HERALD_LDAP_PORT="x", HERALD_CLUSTER_PORT="x", HERALD_CONFIG="x")
    assert done.returncode == 0 and "HERALD_TOKEN_FILE in the environment is not an option; did you mean" in done.stderr
    others = "SERVERS", "TOKEN", "SERVICE_HOST", "OTHER_THINGS"
    _, done = printed(HERALD_LISTNE="", **{f"HERALD_{name}": "x" for name in others})
    assert (done.returncode, done.stderr) == (0, "")


def test_what_the_environment_says_outlives_a_reload(start, tmp_path):
    path = tmp_path / "herald.conf"
    path.write_text("log_level = error\n")
    env = {"HERALD_LOG_LEVEL": "debug", "HERALD_SECRET": "a secret of theirs"}
    server = start("-c", path, log_level=None, secret=None, env=env)
    assert b"a secret of theirs" not in open(f"/proc/{server.process.pid}/environ", "rb").read()
    path.write_text("log_level = warn\n")
    server.signal(signal.SIGHUP)
    server.wait_log(msg="configuration reloaded")


def test_help_tells_of_the_environment():
    assert "HERALD_MAX_MESSAGE" in run("--help").stdout
