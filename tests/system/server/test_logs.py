"""What heraldd tells of itself, and that nobody has to listen."""

import json
import os
import re
import signal
import subprocess

import pytest
from herald_harness import Deadline, Http, eventually, new_secret, reserve_port, run
from herald_harness.places import JOURNAL
from herald_harness.server import binary, environment

pytestmark = pytest.mark.open


def dropped(server):
    """Log lines that nobody took, by the metrics."""
    with Http(server) as http:
        return int(re.search(rb"(?m)^herald_log_lines_dropped_total (\d+)$", http.get("/metrics").body).group(1))


def chatter(server, lines):
    """Gives it something to log until so many lines were dropped."""
    def enough():
        for _ in range(20):
            client = server.client()
            client.send({"command": "AUTHENTICATE", "secret": new_secret()})
            client.read_to_close()
        return dropped(server) >= lines
    eventually(enough, "lines are dropped")


def test_a_log_that_nobody_reads_holds_up_nobody(start):
    """Who has stopped reading is told of what was dropped when he reads again, though nothing else is logged."""
    server = start()
    assert dropped(server) == 0
    server.ignore_log()
    chatter(server, 50)
    server.register()
    count = dropped(server)
    server.heed_log()
    told = server.wait_log(msg="log lines were dropped")
    assert told.fields["level"] == "warn" and int(told.fields["lines"]) >= count
    server.register()


@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGINT])
def test_a_server_whose_log_nobody_reads_can_be_stopped(start, number):
    """It ends with status 0, and soon."""
    server = start()
    server.ignore_log()
    chatter(server, 1)
    server.signal(number)
    assert server.process.wait(Deadline().left()) == 0
    server.heed_log()
    server.wait_exit()


# --- what stays wrong ---------------------------------------------------------------------------------------------


def test_a_parent_that_stays_away_is_told_of_once(start):
    """At the first try, not at each further one; again when it is lost anew."""
    port = reserve_port()
    child = start(connect=f"127.0.0.1:{port}", announce_interval="100ms")
    child.wait_log(msg="connect failed", count=20)
    assert child.count_log("level=warn", msg="connect failed") == 1
    parent = start(listen=f"127.0.0.1:{port}", secret=child.secret, announce_interval="100ms")
    child.wait_log("level=info", msg="link up")
    parent.stop()
    child.wait_log("level=warn", msg="connect failed", count=2)


def test_a_secret_that_stays_wrong_is_told_of_once(start):
    """Its child knocks on, and the parent says who it is."""
    parent = start(announce_interval="100ms")
    child = start(connect=parent.address, announce_interval="100ms")
    child.wait_log(msg="the server secret is wrong", count=10)
    child.wait_log(msg="link refused", count=10)
    assert child.count_log("level=error", msg="the server secret is wrong") == 1
    assert child.count_log("level=info", msg="link refused") == 1


def test_a_low_limit_of_open_files_is_told_at_the_start(start):
    """With what it means, and what helps; not where so few connections are wanted."""
    few = ["sh", "-c", 'ulimit -n 300 && exec "$@"', "few"]
    told = start(under=few, max_connections=None).wait_log(msg="the open file limit is low")
    assert told.fields["open_files"] == "300" and 0 < int(told.fields["connections"]) < 300
    assert "LimitNOFILE" in told.fields["cure"]
    assert start(under=few, max_connections=100).count_log(msg="the open file limit is low") == 0


# --- journald, and JSON -------------------------------------------------------------------------------------------


def test_a_log_file_may_be_moved_away_or_emptied(tmp_path):
    """As logrotate does it, without and with copytruncate."""
    log = tmp_path / "log"
    words = [str(binary()), "--data", str(tmp_path / "data"), "--listen", "127.0.0.1:0", "--http", "off"]
    with log.open("w") as out:
        process = subprocess.Popen(words, stderr=out, stdin=subprocess.DEVNULL, env=environment())

    def told(what):
        eventually(lambda: log.exists() and what in log.read_text(), f"the log has: {what}")

    try:
        told("listening")
        log.rename(tmp_path / "log.1")
        process.send_signal(signal.SIGHUP)
        told("log file reopened")
        told("configuration reloaded")
        os.truncate(log, 0)
        process.send_signal(signal.SIGHUP)
        told("configuration reloaded")
        assert b"\0" not in log.read_bytes()
    finally:
        process.terminate()
        assert process.wait(Deadline().seconds) == 0


def test_lines_for_the_journal_have_their_priority_and_no_secret(start):
    """The server secret that was made stands in a file that the line names, and lets others join."""
    server = start(under=JOURNAL, secret=None, tls="auto", connections_per_address=3)
    said = server.wait_log("generated a server secret")
    path = server.directory / "server_secret"
    secret = path.read_text().strip()
    assert said.fields["file"] == str(path) and path.stat().st_mode & 0o777 == 0o600
    assert secret and secret not in server.log_text()
    start(connect=server.address, secret=None, secret_file=path).wait_log(msg="link up")
    crowd = [server.client() for _ in range(4)]
    crowd[-1].read_to_close()
    server.wait_log(msg="connection refused")
    levels = {"error": 3, "warn": 4, "info": 6, "debug": 7}
    for line in server.log:
        assert line.text.startswith(f"<{levels[line.fields.get('level', 'info')]}>"), line.text
    assert {line.text[:3] for line in server.log} >= {"<4>", "<6>"}


def test_another_journal_is_not_ours(start):
    """Who started us was a service, and has sent our log elsewhere."""
    server = start(env={"JOURNAL_STREAM": "1:2"}, secret=None)
    assert server.count_log("^server secret: ") == 1 and server.count_log("^<") == 0


def test_with_log_format_json_every_line_is_json(start):
    """Also what is told to whoever starts it: the secret, the fingerprint, what is wrong."""
    server = start(secret=None, tls="auto", log_format="json", advertise="herald.example")
    lines = [json.loads(line.text) for line in server.log]
    (secret,) = [line["secret"] for line in lines if "secret" in line]
    assert [line["fingerprint"] for line in lines if "fingerprint" in line]
    assert [line["why"] for line in lines if line["msg"] == "configuration"]
    start(connect=server.address, secret=secret).wait_log(msg="link up")
    done = run("--log-format", "json", "--shards", "none", "--max-depth", "1")
    assert done.returncode == 2
    assert [json.loads(line)["level"] for line in done.stderr.splitlines()] == ["error"] * 2
