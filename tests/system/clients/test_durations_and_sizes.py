"""Both programs read durations and sizes with one grammar, and the client sends a spelling that released servers accept."""

import json
import subprocess

from herald_harness.command import DONE, REFUSED, USAGE, herald_run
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


def test_messages_name_the_option_the_missing_unit_and_the_exact_limit(start, home, tmp_path):
    school = School(start, home)
    for age in "90", "500ms", "101y", "1.5M":
        refusal = school.group("options", "7b", "--max-age", age, status=USAGE)
        assert refusal.startswith("herald: --max-age: must be a duration") and refusal.endswith("or default\n")
    assert "warning: --timeout 9000 means 9000ms" in run(school, "group", "list", "--timeout", "9000").stderr
    assert run(school, "group", "list", "--timeout", "9s").stderr == ""
    run(school, "settings", "set", "herald.files.max", "20KB")
    (tmp_path / "large").write_bytes(bytes(20001))
    assert "larger than 20 KB," in school.post("tina", "--to", "7b", "--attach", tmp_path / "large", status=REFUSED)


def test_heraldd_takes_the_units_of_the_settings(tmp_path):
    (tmp_path / "herald.conf").write_text("backup_every = 1 week\nheartbeat = 1.5min\nlogin_delay = 250\n")
    done = subprocess.run([binary(), "-c", "herald.conf", "--max-message", "20MB", "--print-config"],
                          cwd=tmp_path, capture_output=True, text=True, check=False)
    for line in "backup_every = 168h", "heartbeat = 90s", "login_delay = 250ms", "max_message = 20000000":
        assert line in done.stdout, done.stderr
