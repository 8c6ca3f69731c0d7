"""Both programs read durations and sizes with one grammar, and the client sends a spelling that released servers accept."""

import json
import os
import subprocess
from datetime import datetime, timedelta, timezone

import pytest

from herald_harness.command import DONE, REFUSED, USAGE, herald_run
from herald_harness.http import Http
from herald_harness.room_commands import School, said
from herald_harness.server import binary


def run(school, *words, status=DONE):
    done = herald_run(school.home, *words, HERALD_SERVERS=school.servers(), HERALD_TOKEN=school.token)
    assert done.returncode == status, done.stderr
    return done


def test_every_option_takes_the_units_of_the_settings(start, home, tmp_path):
    school = School(start, home)
    assert school.group("options", "7b", "--max-age", "1y", "--timeout", "1.5 minutes").endswith("max age 365d\n")
    assert run(school, "user", "list", "--inactive", "2w").stdout == run(school, "user", "list", "--inactive", "14d").stdout
    run(school, "signup", "add", "--expires", "2 weeks")
    run(school, "user", "modify", "otto", "--expires", "1.5y")
    (tmp_path / "site.yaml").write_text("groups:\n  9c: {max-age: 2w}\n")
    applied = herald_run(home, "apply", tmp_path / "site.yaml", "--data", school.server.directory)
    assert applied.returncode == DONE, applied.stderr
    assert school.group("options", "9c").endswith("max age 14d\n")
    backend = herald_run(home, *"admin token add backend --act-for 7b --data".split(), school.server.directory).stdout.strip()
    token = herald_run(home, "user", "token", "carla", "--ttl", "1.5 hours", "--json", HERALD_SERVERS=school.servers(),
                       HERALD_TOKEN=backend)
    assert json.loads(token.stdout)["expires_in"] == 5400
    school.post("tina", "--to", "7b", "earlier")
    assert said(school.follow("carla", "--to", "7b", "--since", "1w", "-n", 1)) == ["tina: earlier"]


def test_since_and_expires_read_a_time_without_a_zone_as_local(start, home):
    school = School(start, home)
    # The zone is chosen so that it is about noon there, and at least three hours east or west of UTC.
    hours = 12 - datetime.now(timezone.utc).hour
    hours += 6 if abs(hours) < 3 else 0
    now = datetime.now(timezone(timedelta(hours=hours)))

    def local(*words, status=DONE, token=school.token):
        done = herald_run(home, *words, HERALD_SERVERS=school.servers(), HERALD_TOKEN=token, TZ=f"LOC{-hours}")
        assert done.returncode == status, done.stderr
        return done.stdout if status == DONE else done.stderr

    follow = "follow", "--to", "7b", "-n", 1, "-u", "carla", "--password", school.secret, "--since"
    school.post("tina", "--to", "7b", "rehearsal at six")
    printed = local(*follow, (now - timedelta(minutes=10)).strftime("%Y-%m-%dT%H:%M"), token=None)
    assert printed.endswith(" tina: rehearsal at six\n")
    assert local(*follow, printed.split()[0], token=None) == printed
    assert "later today" in local(*follow, (now + timedelta(hours=1)).strftime("%H:%M"), status=USAGE, token=None)

    later = (now + timedelta(days=2)).replace(second=0, microsecond=0)
    for typed in later.strftime("%Y-%m-%d %H:%M"), later.strftime("%Y/%m/%d %H:%M:%S"), later.isoformat():
        user = json.loads(local("user", "modify", "otto", "--expires", typed, "--json"))
        assert datetime.fromisoformat(user["expires_at"]) == later
    user = json.loads(local("user", "modify", "otto", "--expires", "2097/7/31", "--json"))
    assert user["expires_at"] == "2097-07-31T23:59:59.000Z"
    link = json.loads(local("signup", "add", "--expires", later.strftime("%Y-%m-%d %H:%M"), "--json"))
    assert later <= datetime.fromisoformat(link["expires_at"]) < later + timedelta(hours=1)
    for typed in "2020-01-01", "2097-07-31":
        assert "within the next 365 days" in local("signup", "add", "--expires", typed, status=USAGE)


def test_messages_name_the_option_and_the_exact_limit(start, home, tmp_path):
    school = School(start, home)
    for age in "0", "500ms", "101y":
        refusal = school.group("options", "7b", "--max-age", age, status=USAGE)
        assert refusal.startswith("herald: --max-age: must be a duration") and refusal.endswith("or default\n")
    assert run(school, "group", "list", "--timeout", "9s").stderr == ""
    run(school, "settings", "set", "herald.files.max", "20KB")
    (tmp_path / "large").write_bytes(bytes(20001))
    assert "larger than 20 KB," in school.post("tina", "--to", "7b", "--attach", tmp_path / "large", status=REFUSED)


def test_heraldd_takes_the_units_of_the_settings(tmp_path):
    (tmp_path / "herald.conf").write_text("backup_every = 1 week\nheartbeat = 1.5min\nlogin_delay = 0\n")
    done = subprocess.run([binary(), "-c", "herald.conf", "--max-message", "20MB", "-a", "700", "--print-config"],
                          cwd=tmp_path, capture_output=True, text=True, check=False)
    for line in "backup_every = 168h", "heartbeat = 90s", "login_delay = 0", "announce_interval = 700ms", \
                "max_message = 20000000":
        assert line in done.stdout, done.stderr


MISSPELLED = {"6M": "write min for minutes, or d for days", "9000": "the unit is missing: add ms, s, min, h or d"}


@pytest.mark.parametrize("typed", MISSPELLED)
def test_heraldd_refuses_months_and_bare_numbers_from_every_source(tmp_path, typed):
    (tmp_path / "herald.conf").write_text(f"backup_every = {typed}\n")
    done = subprocess.run([binary(), "-c", "herald.conf", "--heartbeat", typed, "--print-config"], cwd=tmp_path,
                          env={**os.environ, "HERALD_LOCK_WINDOW": typed}, capture_output=True, text=True, check=False)
    assert done.returncode == 2 and done.stderr.count(MISSPELLED[typed]) == 3, done.stderr


def test_commands_files_and_the_api_refuse_months_and_bare_numbers(start, home, tmp_path):
    school = School(start, home)
    http = start.keep(Http(school.server))
    admin = {"Authorization": f"Bearer {school.token}"}
    backend = herald_run(home, *"admin token add backend --act-for 7b --data".split(), school.server.directory).stdout.strip()
    carla = json.loads(run(school, "user", "show", "carla", "--json").stdout)["uuid"]
    as_backend = {"Authorization": f"Bearer {backend}"}
    for typed, advice in MISSPELLED.items():
        for line in ("group options 7b --max-age", "group list --timeout", "signup add --expires", "user token carla --ttl",
                     "user modify otto --expires", "user list --inactive", "follow --since"):
            assert advice in run(school, *line.split(), typed, status=USAGE).stderr, line
        assert advice in run(school, "settings", "set", "herald.history.age", typed, status=REFUSED).stderr
        (tmp_path / "groups.jsonl").write_text(json.dumps({"group_settings": "7b", "max_age": typed}) + "\n")
        assert advice in run(school, "user", "import", tmp_path / "groups.jsonl", status=REFUSED).stderr
        for text in f"groups:\n  9c: {{max-age: {typed}}}\n", f"settings:\n  herald.files.age: {typed}\n":
            (tmp_path / "site.yaml").write_text(text)
            applied = herald_run(home, "apply", tmp_path / "site.yaml", "--data", school.server.directory)
            assert applied.returncode != DONE and advice in applied.stderr, text
        for response in (http.request("POST", "/v1/groups", {"name": "9c", "max_age": typed}, **admin),
                         http.request("POST", "/v1/signups", {"expires": typed}, **admin),
                         http.request("GET", f"/v1/identities?inactive={typed}", **admin),
                         http.request("GET", f"/v1/retention?to=7b&value={typed}", **admin),
                         http.request("GET", f"/v1/activities?since={typed}", **admin)):
            assert response.status in (400, 422) and advice in response.json["detail"], response.json
    assert MISSPELLED["6M"] in http.request("POST", f"/v1/identities/{carla}/tokens", {"ttl": "6M"}, **as_backend).json["detail"]
    assert http.request("POST", "/v1/groups", {"name": "9c", "max_age": "6min"}, **admin).json["max_age"] == "6m"
