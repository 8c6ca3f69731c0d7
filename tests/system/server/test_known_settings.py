"""The herald.* settings: accepted spellings, refusals, warnings, and the question before a limit is lowered."""

import json
import os
import pty
import re
import sqlite3
import subprocess
from contextlib import closing

import pytest
from herald_harness import Deadline, Http, admin, control, eventually, new_secret
from herald_harness.command import DONE, REFUSED, Command, command_environment, herald, herald_run, url
from herald_harness.server import ROOT

pytestmark = pytest.mark.open
SIZE, AGE, RATE = "herald.history.size", "herald.history.age", "herald.history.rate"
FACTOR = "herald.admin_second_factor"


class Site:
    def __init__(self, server, home):
        self.server, self.home, self.token = server, home, admin(server)
        self.environment = {"HERALD_SERVERS": url(server), "HERALD_TOKEN": self.token}

    def request(self, method, path, body=None):
        with Http(self.server) as http:
            return http.request(method, path, body, token=self.token)

    def put(self, key, value):
        return self.request("PUT", f"/v1/settings/{key}", value.encode())

    def get(self, key):
        response = self.request("GET", f"/v1/settings/{key}")
        return response.body.decode() if response.status == 200 else None

    def metric(self, name):
        return int(re.search(rf"^{name} (\d+)$", self.request("GET", "/metrics").body.decode(), re.M)[1])

    def run(self, *words):
        return herald_run(self.home, *words, **self.environment)

    def on_terminal(self, answer, *words):
        """Returns the exit status and whether the command asked its question."""
        ours, theirs = pty.openpty()
        try:
            os.write(ours, answer)
            done = subprocess.run([herald(), "settings", *words], stdin=theirs, stdout=theirs, stderr=theirs, check=False,
                                  env=command_environment(self.home, **self.environment), timeout=Deadline().seconds)
            os.write(theirs, b"<end>")
            shown = b""
            while b"<end>" not in shown:
                shown += os.read(ours, 4096)
            return done.returncode, b"Continue?" in shown
        finally:
            os.close(ours)
            os.close(theirs)


@pytest.fixture
def site(start, home):
    return Site(start(log_level="info"), home)


def test_usual_spellings_are_stored_in_a_form_that_every_release_reads(site):
    for key, typed, stored in [
        ("herald.general", "False", "off"), ("herald.general", "on\n", "on\n"), ("herald.direct", "no", "off"),
        ("herald.direct", " Shared", "shared"), ("herald.direct", "yes", "anyone"), (RATE, "1.5 MB", "1500000"),
        (AGE, "2 weeks", "14d"), (AGE, "1.5h", "90m"), (AGE, "1y", "365d"), (AGE, "6m", "6m"), (AGE, "none", ""),
    ]:
        assert site.put(key, typed).status < 300 and site.get(key) == stored, (key, typed)
    for typed, limit in ("10GB", 10**10), ("4.5GiB", 9 << 29), ("1TiB", 1 << 40), ("64k\n", 1 << 16), (" 70000", 70000):
        assert site.put(SIZE, typed).status < 300 and site.metric("herald_history_limit_bytes") == limit, typed


def test_each_spelling_of_on_requires_a_second_factor(site):
    user = ("rhea", new_secret())
    assert site.request("POST", "/v1/identities", {"login": user[0], "password": user[1]}).status == 201
    assert control(site.server, command="admin_add", login=user[0])["ok"]
    with Http(site.server) as http:
        assert http.request("PUT", f"/v1/settings/{FACTOR}", b"perhaps", user=user).status == 422
        for typed, stored in ("No", "off"), ("off\r\n", "off"), ("yes", "on"):
            assert http.request("PUT", f"/v1/settings/{FACTOR}", typed.encode(), user=user).status < 300
            assert site.get(FACTOR) == stored
        assert http.get("/v1/servers", user=user).status == 403


def test_other_values_are_refused_and_change_nothing(site):
    for key, values in {
        SIZE: ["10", "65535", "0", "-1GiB", "1,5GB", "1.GB", "4GiB 2", "99999999999TiB", "1GiB\0x"],
        AGE: ["30", "0", "999ms", "101y", "6 months", "6M", "6 M"], RATE: ["0", "0.1b", "fast"],
        "herald.general": ["", "perhaps"], "herald.direct": ["all"], "herald.name": ["\nSchool"],
    }.items():
        for value in values:
            assert site.put(key, value).status == 422, (key, value)
        assert site.get(key) is None
    done = site.run("settings", "set", SIZE, "10")
    assert done.returncode == REFUSED and "at least 64KiB" in done.stderr
    for key in SIZE, RATE:
        assert "below 8388608TiB" in site.put(key, "99999999TB").json["detail"]
        assert site.put(key, "8388608TiB").status == 422 and site.put(key, "8388607TiB").status == 201


def test_the_manual_has_the_table_of_the_code(site):
    manual = (ROOT / "docs" / "reference/configuration.md").read_text().replace("`", "")
    documented = re.findall(r"^\| (herald\.\S+) \| (.+?) \| (\S+) \|", manual, re.M)
    table = re.findall(r'\{"(herald\.[^"]+)",[^"]+"([^"]+)",\s+"([^"]*)",', (ROOT / "src/wire/known_settings.c").read_text())
    assert documented == [(key, values, default or "none") for key, values, default in table]
    read = {key for file in (ROOT / "src").rglob("*") if file.suffix in (".c", ".h", ".js") and file.stem != "known_settings"
            for key in re.findall(r'"(herald\.[a-z_.]{2,})"', file.read_text())}
    defaults = {key: default for key, _, default in table}
    assert read == defaults.keys() | {"herald.private"}  # That key only records a review.
    before = site.metric("herald_history_limit_bytes")
    assert site.put(SIZE, defaults[SIZE] or "none").status == 201 and site.metric("herald_history_limit_bytes") == before


def test_the_log_has_known_values_and_unknown_keys_are_refused(site):
    site.put(SIZE, "4.5GiB")
    assert site.server.wait_log(f"event=setting_changed.*key={SIZE}").fields["value"] == "4608MiB"
    done = site.run("settings", "set", "herald.histroy.age", "90d")
    assert done.returncode == REFUSED and f"did you mean {AGE}?" in done.stderr
    refused = site.put("Herald.admin_second_facter", "on")
    assert refused.status == 422 and FACTOR in refused.json["detail"] and site.get("herald.histroy.age") is None
    assert "warning" not in site.run("settings", "set", "app/key", "private").stderr
    assert "value" not in site.server.wait_log("event=setting_changed.*key=app/key").fields


def test_the_command_warns_of_a_known_key_without_its_prefix(site):
    for key in SIZE, FACTOR:
        done = site.run("settings", "set", key.removeprefix("herald."), "on")
        assert done.returncode == DONE and f"did you mean {key}?" in done.stderr and site.get(key) is None


def test_the_command_prints_a_limit_and_asks_before_it_lowers_one(site):
    assert "deleted after 6 minutes" in site.run("settings", "set", AGE, "6m").stderr
    assert "reaches 10 GB" in site.run("settings", "set", SIZE, "10GB").stderr
    assert site.on_terminal(b"", "set", SIZE, "20GiB") == (DONE, False)
    assert site.on_terminal(b"\n", "set", SIZE, "2GiB") == (REFUSED, True)
    assert site.get(SIZE) == "20GiB"
    assert site.on_terminal(b"", "delete", SIZE) == (DONE, False)
    assert site.on_terminal(b"", "delete", AGE) == (DONE, False)
    assert site.on_terminal(b"y\n", "set", AGE, "1y") == (DONE, True)
    assert site.get(AGE) == "365d"


def test_the_command_asks_before_it_lowers_the_age_limit_of_files(site):
    assert site.on_terminal(b"n\n", "set", "herald.files.age", "30d") == (REFUSED, True) and site.get("herald.files.age") is None
    assert "files are deleted after 30 days" in site.run("settings", "set", "herald.files.age", "30d").stderr
    assert site.on_terminal(b"", "set", "herald.files.age", "90d") == (DONE, False)
    assert site.on_terminal(b"", "set", "herald.files.size", "0") == (DONE, False)  # A lower quota deletes nothing.
    assert "as long as their messages" in site.run("settings", "delete", "herald.files.age").stderr


def test_an_invalid_stored_value_keeps_its_meaning_and_is_reported(site):
    site.put(SIZE, "4GiB")
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE settings SET value = ? WHERE key = ?", [b"10GB", SIZE])
    ready = site.request("GET", "/health/ready")
    assert ready.status == 200 and SIZE in ready.json["trouble"]
    assert site.metric("herald_history_limit_bytes") >= 2 ** 63 - 1
    site.put(SIZE, "10GB")
    assert "trouble" not in site.request("GET", "/health/ready").json


def test_all_invalid_stored_values_are_reported_at_once(site):
    keys = re.findall(r'\{"(herald\.[^"]+)"', (ROOT / "src/wire/known_settings.c").read_text())
    for key in keys:
        site.put(f"app/{key}", "\nperhaps")
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE settings SET key = substr(key, 5) WHERE key LIKE 'app/%'")
    trouble = site.request("GET", "/health/ready").json["trouble"]
    assert trouble == f"these settings have invalid values: {', '.join(keys)}; set them again"


@pytest.mark.long
def test_a_mirror_and_an_import_follow_the_same_rules(site, start, tmp_path):
    file = tmp_path / "settings.jsonl"
    file.write_text(json.dumps({"setting": "herald.general", "value": "yes"}) + "\n")
    for _ in range(2):
        done = site.run("import", file)
        assert done.returncode == DONE and site.get("herald.general") == "on", done.stderr
    mirror = start.keep(Command(site.home, "mirror", tmp_path / "mirror", "--both-ways", **site.environment))
    mirror.wait_err("1 settings")
    file = tmp_path / "mirror" / "settings" / "herald.general"
    file.write_text("No\n")
    eventually(lambda: file.read_text() == "off", "the file has the stored spelling")
    file.write_text("perhaps\n")
    mirror.wait_err("must be on or off")
    assert site.get("herald.general") == "off"


@pytest.mark.parametrize("flags", [["--dry-run"], []])
def test_an_import_refuses_a_misspelled_setting_and_takes_the_others(site, tmp_path, flags):
    (tmp_path / "a.jsonl").write_text('{"setting":"herald.histroy.age","value":"90d"}\n{"setting":"app/theme","value":"dark"}\n')
    done = site.run("user", "import", tmp_path / "a.jsonl", *flags)
    assert done.returncode == REFUSED and f"line 1: Herald does not read this setting; did you mean {AGE}?" in done.stderr
    assert (site.get("app/theme") is None) == bool(flags)
