"""What a server tells of itself, and what examples/ makes of it: alert rules and a dashboard, with a real Prometheus."""

import json
import re
import subprocess
import urllib.error
import urllib.parse
import urllib.request
from pathlib import Path

import pytest
from herald_harness import Http, eventually, new_name, new_secret
from herald_harness.command import herald, herald_run, url
from herald_harness.server import ROOT
from herald_harness.window import Window
from shared import peers

pytestmark = pytest.mark.open
EXAMPLES = ROOT / "examples"


def metrics(http):
    """{name and labels: value}"""
    lines = http.get("/metrics").body.decode().splitlines()
    return {name: float(value) for name, value in (line.rsplit(" ", 1) for line in lines if not line.startswith("#"))}


# --- what it tells ----------------------------------------------------------------------------------------------
def test_what_the_kernel_counts_is_told_by_the_usual_names(start):
    server = start()
    with Http(server) as http:
        told = metrics(http)
        files = {path.name for path in Path(f"/proc/{server.process.pid}/fd").iterdir()}
        status = Path(f"/proc/{server.process.pid}/status").read_text()
        limit = re.search(r"(?m)^Max open files +(\d+)", Path(f"/proc/{server.process.pid}/limits").read_text())[1]
    assert told["process_open_fds"] in (len(files), len(files) + 1)  # the one that is read just then
    assert told["process_max_fds"] == int(limit)
    assert told["process_threads"] == int(re.search(r"(?m)^Threads:\s+(\d+)", status)[1])
    resident = int(re.search(r"(?m)^VmRSS:\s+(\d+)", status)[1]) * 1024
    assert 0.5 * resident < told["process_resident_memory_bytes"] < 2 * resident
    assert told["process_resident_memory_bytes"] < told["process_virtual_memory_bytes"]
    assert 0 < told["process_cpu_seconds_total"] < 60
    assert told["herald_ready"] == 1


def test_logins_are_counted_by_what_became_of_them(start):
    server, login, password = start(), new_name(), new_secret()
    with Http(server) as http:
        assert http.post("/v1/identities", {"login": login, "password": password}).status == 201
        for given, status in ((password, 202), (password, 202), ("wrong", 401)):
            assert http.post("/v1/activities", {"type": "Note"}, user=(login, given)).status == status
        told = metrics(http)
    assert (told["herald_logins_succeeded_total"], told["herald_logins_failed_total"]) == (2, 1)


def test_who_reads_slowly_is_seen_before_it_is_closed(start):
    server = start(reel_segments=16, reel_segment_size="1200KiB", publish_limit=0)
    slow, loud = server.anonymous(), server.anonymous()
    with Http(server) as http:
        assert metrics(http)["herald_stream_behind"] == 0
        for _ in range(12):
            loud.publish({"content": "x" * 900000})
            loud.hear()
        told = eventually(lambda: (now := metrics(http))["herald_stream_behind"] and now, "one takes nothing")
        assert told["herald_stream_behind"] == 1
        assert 1 << 20 < told["herald_stream_behind_bytes"] < told["herald_stream_behind_limit_bytes"]
        slow.close()
        eventually(lambda: metrics(http)["herald_stream_behind"] == 0, "it is gone")


# --- on one screen ----------------------------------------------------------------------------------------------
def test_a_server_is_told_of_in_a_few_lines(start, home):
    server = start()
    with Http(server) as http:
        for _ in range(3):
            assert http.post("/v1/identities", {"login": new_name()}).status == 201
        server.anonymous().proves_to_stay()
    done = herald_run(home, "top", "--server", url(server))
    assert done.returncode == 0 and not done.stderr, done
    assert "\033" not in done.stdout
    assert re.match(rf"{url(server)}  ready  up 0 min \d+ s\n\nstream    messages 0/s  deliveries 0/s", done.stdout), done
    assert re.search(r"(?m)^clients   1 subscribed  .*  0 linked servers$", done.stdout), done
    assert re.search(r"(?m)^accounts  3  changes 0/s", done.stdout), done
    server.stop()
    assert herald_run(home, "top", "--server", url(server)).returncode == 3


@pytest.mark.long
def test_a_window_shows_what_happens_also_after_a_new_start(start, home):
    server = start()
    window = start.keep(Window(home, f"{herald()} top --server {url(server)}; echo status $?; sleep 60"))
    window.wait("^accounts  0  changes 0/s")
    with Http(server) as http:
        assert http.post("/v1/identities", {"login": new_name()}).status == 201
    window.wait("^accounts  1  ")
    server.stop()
    window.wait("  not responding  ")
    start.restart(server, http=url(server).split("//")[1])
    window.wait(r"  ready  up \d+ s")
    window.keys("C-c")
    window.wait("^status 0")


def test_top_has_plain_wording_on_a_terminal_and_ends_on_q(start, home):
    server = start()
    line = f"before=$(stty -g); {herald()} top --server {url(server)}; echo status $?; [ $before = $(stty -g) ] && echo restored"
    window = start.keep(Window(home, f"{line}; sleep 60"))
    for row in r"  ready  up \d+ s$", "^stream    messages 0/s", " 1 connection  ", "^sign-ins  succeeded 0/s  failed 0/s":
        window.wait(row)
    window.text("xq")
    window.wait("^status 0")
    window.wait("^restored")


# --- what examples make of it -----------------------------------------------------------------------------------
def expressions():
    """{where: expression} of the dashboard and the rules."""
    panels = json.loads((EXAMPLES / "grafana.json").read_text())["panels"]
    found = {f"{panel['title']} {target['refId']}": target["expr"] for panel in panels for target in panel.get("targets", [])}
    rules = re.findall(r"alert: (\w+)\n +expr: (.*)", (EXAMPLES / "alerts.yml").read_text())
    assert len(found) > 20 and len(rules) > 8
    return found | dict(rules)


def test_each_metric_that_examples_name_is_told(start):
    server = start()
    with Http(server) as http:
        text = http.get("/metrics").body.decode()
    told = set(re.findall(r"(?m)^(?:# TYPE )?(\w+)", text))
    for where, expression in expressions().items():
        names = re.findall(r"\b(?:herald|process)_\w+", expression)
        assert names and set(names) <= told or expression.startswith("up{"), where
        for label in re.findall(r'(?:reason|outcome)=~?"([^"]+)"', expression):
            for value in label.split("|"):
                assert f'="{value}"}}' in text, (where, value)


class Prometheus:
    """Debian's, with examples/prometheus.yml, but for how often it looks and where."""

    def __init__(self, start, folder, server, **tls):
        try:
            self.package = peers.fetch("prometheus")
        except peers.Unavailable as error:
            print(error)
            pytest.skip("prometheus cannot be fetched")
        config = (EXAMPLES / "prometheus.yml").read_text()
        if tls:
            config = re.sub(r"(?m)^    # (scheme|tls_config)", r"    \1", config)
            (folder / "tls_certificate.pem").write_bytes((server.directory / "tls_certificate.pem").read_bytes())
        created = herald_run(folder, "admin", "token", "add", "prometheus", "--scope", "metrics", "--data", server.directory)
        (folder / "metrics.token").write_text(created.stdout)
        (folder / "alerts.yml").write_bytes((EXAMPLES / "alerts.yml").read_bytes())
        self.config = folder / "prometheus.yml"
        self.config.write_text(config.replace("15s", "1s").replace("127.0.0.1:3781", f"127.0.0.1:{server.http_port}"))
        (self.port,) = peers.free_ports(1)
        self.log = open(folder / "log", "wb")
        command = [self.package.program("prometheus"), f"--config.file={self.config}", f"--storage.tsdb.path={folder}/data",
                   f"--web.listen-address=127.0.0.1:{self.port}"]
        self.process = subprocess.Popen(command, stdout=self.log, stderr=self.log, env=self.package.environment())
        start.keep(self)

    def close(self):
        self.process.kill()
        self.process.wait()
        self.log.close()

    def ask(self, path, **words):
        address = f"http://127.0.0.1:{self.port}/api/v1/{path}?{urllib.parse.urlencode(words)}"
        try:
            with urllib.request.urlopen(address) as answer:
                return json.load(answer)["data"]
        except urllib.error.HTTPError as error:
            if error.code == 503:  # it is starting
                return None
            raise AssertionError(error.read().decode()) from error
        except OSError:
            return None

    def finds(self, expression):
        return self.ask("query", query=expression)["result"]


@pytest.fixture(params=["http", pytest.param("https", marks=pytest.mark.long)])
def prometheus(request, start, tmp_path):
    tls = {"tls": "auto"} if request.param == "https" else {}
    server = start(open="no", **tls)
    folder = tmp_path / "prometheus"
    folder.mkdir()
    watching = Prometheus(start, folder, server, **tls)
    eventually(lambda: (watching.ask("query", query="up") or {}).get("result"), "it has looked")
    return watching


@pytest.mark.long
def test_prometheus_scrapes_a_server_and_no_panel_is_empty(prometheus):
    assert prometheus.finds("up")[0]["value"][1] == "1", prometheus.ask("targets")
    for where, expression in expressions().items():
        expression = expression.replace("$__rate_interval", "1m").replace("$job", "herald").replace("$instance", ".*")
        if where.startswith("Herald"):
            prometheus.finds(expression)  # nothing is wrong, so nothing is found
        else:
            eventually(lambda expression=expression: prometheus.finds(expression), f"{where} has something to show")


def test_the_alert_rules_are_good(prometheus):
    done = subprocess.run([prometheus.package.program("promtool"), "check", "config", prometheus.config], capture_output=True,
                          text=True, check=False)
    assert done.returncode == 0 and "SUCCESS: 18 rules found" in done.stdout, done
