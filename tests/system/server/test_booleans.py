"""The spellings of yes and no, in the server's options and the command's flags."""

import json
import re

import pytest
from herald_harness import admin, new_name, run
from herald_harness.command import DONE, USAGE, herald_run, url

OPTIONS = ["open", "web", "plaintext", "discover", "backup_files", "lock_allowed_server"]


@pytest.mark.parametrize("meaning, spellings", [("yes", "true On 1 YES enabled"), ("no", "False off 0 NO disabled")])
def test_every_source_of_options_accepts_the_usual_spellings(tmp_path, meaning, spellings):
    values = dict(zip(OPTIONS, spellings.split() * 2))
    (tmp_path / "herald.conf").write_text("".join(f"{key} = {value}\n" for key, value in values.items()))
    flags = [word for key, value in values.items() for word in (f"--{key.replace('_', '-')}", value)]
    for done in (run("--print-config", "-c", tmp_path / "herald.conf"), run("--print-config", *flags),
                 run("--print-config", under=["env", *(f"HERALD_{key.upper()}={value}" for key, value in values.items())])):
        assert done.returncode == DONE, done.stderr
        assert {re.search(rf"(?m)^#?{key} = (\w+)", done.stdout)[1] for key in OPTIONS} == {meaning}


def test_other_words_and_other_choices_keep_their_meaning():
    assert "voters = 1" in run("--print-config", "--voters", "1").stdout
    for flag in "--open=ture", "--open=2", "--tls=true", "--voters=true":
        assert run("--check", flag).returncode == USAGE, flag


def test_the_flags_of_the_command_accept_the_usual_spellings(start, home):
    server, name = start(), new_name()
    variables = {"HERALD_SERVERS": url(server), "HERALD_TOKEN": admin(server)}

    def herald(*words):
        done = herald_run(home, *words, "--json", **variables)
        assert done.returncode == DONE, done.stderr
        return json.loads(done.stdout)
    herald("user", "add", name)
    herald("group", "create", name)
    for meaning in True, False:
        assert herald("user", "modify", name, "--disabled", meaning).get("disabled", False) is meaning
        assert herald("group", "options", name, "--history", meaning)["history"] is meaning
        assert herald("signup", "add", "--approve", meaning)["approve"] is meaning
    for ambiguous in "disabled", "Enabled":
        assert herald_run(home, "user", "modify", name, "--disabled", ambiguous, **variables).returncode == USAGE
