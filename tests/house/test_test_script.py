"""scripts/test downloads only what the chosen tests need, and lints the files that have changed."""

import shutil
import subprocess

import checkers
import pytest
import sources
import stages
from herald_harness import needs
from sources import ROOT

COMMIT = "git -c user.name=Test -c user.email=test@example.org -c commit.gpgsign=false commit -am change"


@pytest.fixture
def shell(tmp_path, monkeypatch):
    """Returns a function that runs a script in a project with scripts/test, whose scripts/env only prints its packages."""
    needs.program("git")
    monkeypatch.setattr(sources, "ROOT", tmp_path)
    monkeypatch.setenv("TRAEFIK", "unused")
    monkeypatch.setenv("GITEA", "unused")
    for name in "scripts/test", "tests/house/changed-files":
        (tmp_path / name).parent.mkdir(parents=True)
        shutil.copy(ROOT / name, tmp_path / name)
    (tmp_path / "scripts/env").write_text('#!/bin/sh\necho "$HERALD_PACKAGES:$1"')
    (tmp_path / "scripts/env").chmod(0o755)
    return lambda script: subprocess.check_output(["sh", "-ec", script], cwd=tmp_path, text=True)


def provided(shell, arguments):
    return {word.rpartition("/")[2] for word in shell(f"scripts/test {arguments}").strip().split(":")} - {"python3"}


def test_the_default_tests_download_the_linters_only_for_a_change(shell):
    assert provided(shell, "") == {"packages", "--partial"}
    shell(f"git init; git add .; {COMMIT}")
    for arguments in "", "--quick", "--changed", *(stage.__name__ for stage in stages.DEFAULT + stages.QUICK):
        assert provided(shell, arguments) == {"packages", "--partial"}
    shell("touch new.c")
    assert provided(shell, "") == provided(shell, "--quick") == provided(shell, "--changed") == \
        {"packages", "packages-checkers", "--partial"}
    assert provided(shell, "tests/unit") == {"packages", "--partial"}


def test_every_other_stage_gets_its_packages(shell):
    for arguments in "--sanitize", "--coverage", "lint", *(stage.__name__ for stage in stages.SANITIZE + stages.RARE):
        assert provided(shell, arguments) - {f"packages-{arguments}"} == {"packages", "packages-checkers"}
    for arguments in "long", "long_share", *(stage.__name__ for stage in stages.LONG):
        assert provided(shell, arguments) == {"packages", "packages-checkers", "packages-long"}
    assert provided(shell, "--all") == {"packages", "packages-checkers", "packages-long", "packages-arm"}


def test_long_tests_download_nothing_once_their_time_is_over(shell, monkeypatch):
    monkeypatch.setenv("HERALD_LONG_UNTIL", "1")
    assert provided(shell, "long_share") == {"packages", "--partial"}


def test_the_help_of_the_benchmarks_lists_every_mode():
    text = subprocess.check_output([ROOT / "scripts/bench", "--help"], text=True)
    assert all(f"\n  {mode} " in text for mode in ("fanout", "ldap", "cluster", "load"))


def test_help_and_a_mistyped_option_download_nothing(shell):
    shell("rm scripts/env")
    assert "\n  --sanitize " in shell("scripts/test --help")
    assert shell("scripts/test --quik 2>&1 || echo $?") == "scripts/test: unknown option --quik; --help lists the options\n2\n"


def test_changed_files_differ_from_the_merge_base_with_origin_or_else_from_head(shell, tmp_path):
    assert sources.changed() is None
    shell("git init; for name in same changed staged old; do echo $name >$name; done; echo ignored >.gitignore")
    shell(f"git add .; {COMMIT}")
    assert sources.changed() == []
    shell("echo >changed; echo >staged; git add staged; git mv old renamed; mkdir new; touch 'new/a file' ignored")
    shell("touch -d 2001-01-01 same")
    expected = {tmp_path / name for name in ("changed", "staged", "old", "renamed", "new/a file")}
    assert set(sources.changed()) == expected
    shell(f"git add .; {COMMIT}")
    assert sources.changed() == []
    shell(f"git checkout HEAD~; echo >same; {COMMIT}; git update-ref refs/remotes/origin/main HEAD; git checkout -")
    assert set(sources.changed()) == expected


def test_the_week_of_a_commit_starts_on_monday_also_across_a_year_with_53_weeks(shell):
    def week(date):
        shell(f"echo {date} >file; git add .; GIT_COMMITTER_DATE={date}T23:30:00-08:00 {COMMIT}")
        return sources.week_of_commit()
    today = sources.week_of_commit()
    shell("git init")
    weeks = [week(date) for date in ("2020-12-27", "2020-12-28", "2021-01-03", "2021-01-04")]
    assert [one - weeks[0] for one in weeks] == [0, 1, 1, 2] and today > weeks[-1]


def test_lint_runs_only_for_a_change_and_says_why_it_is_skipped(shell, monkeypatch):
    monkeypatch.setattr(stages, "lint", lambda *options: options)
    monkeypatch.delenv("IN_HERALD_ROOT", raising=False)
    assert "needs git" in stages.changed_lint().skipped[0].reason
    shell(f"git init; git add .; {COMMIT}")
    assert "nothing to lint" in stages.changed_lint().report
    shell("touch new.c")
    monkeypatch.setattr(checkers, "PROGRAMS", ["sh"])
    assert stages.changed_lint() == ("--changed",)
    monkeypatch.setattr(checkers, "PROGRAMS", ["sh", "absent"])
    assert "tests/packages-checkers" in stages.changed_lint().skipped[0].reason


@pytest.mark.parametrize("name", ["scripts/run", "scripts/package", "scripts/packages", "src/web/pack.py"])
def test_git_for_windows_leaves_the_line_ends_alone(shell, tmp_path, name):
    for copied in name, ".gitattributes":
        (tmp_path / copied).parent.mkdir(parents=True, exist_ok=True)
        shutil.copy(ROOT / copied, tmp_path / copied)
    shell("git init; git add .; git -c core.autocrlf=true checkout-index --all --prefix=windows/")
    assert b"\r" not in (tmp_path / "windows" / name).read_bytes()
