"""scripts/test counts its skips by reason, and only CI fails on the skips for something that the machine lacks."""

import os
import shutil
import subprocess

import pytest
import skips
import stages
from sources import ROOT

PYTESTS = """
import pytest
from herald_harness import needs

@pytest.mark.parametrize("case", [1, 2])
def test_tool(case):
    needs.program("absent")

def test_optional():
    pytest.skip("no IPv6")

def test_passes():
    pass
"""
CMOCKA = """#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>
#include <stdio.h>
#include <cmocka.h>
static void mounts(void **state) { puts("skipped: this machine lacks mount namespaces"); skip(); }
static void silent(void **state) { skip(); }
static void passes(void **state) {}
int main(int count, char **words) {
    const struct CMUnitTest tests[] = {cmocka_unit_test(mounts), cmocka_unit_test(silent), cmocka_unit_test(passes)};
    if (count == 1) return cmocka_run_group_tests(tests, NULL, NULL);
    puts("skipped: this machine lacks etcd");
    return 77;
}"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    for name, value in {"ROOT": tmp_path, "LOGS": tmp_path / "log", "WORKERS": 0, "SLOWEST": 0}.items():
        monkeypatch.setattr(stages, name, value)
    return tmp_path


def test_skips_are_counted_by_reason_and_fail_only_in_ci(project, monkeypatch, capsys):
    (project / "test_cases.py").write_text(PYTESTS)
    (project / "test_file.py").write_text("from herald_harness import needs\nneeds.program('absent')")
    outcome = stages.pytest(".", "out", "sample", PYTHONPATH=str(ROOT / "tests"))
    monkeypatch.setattr(stages, "choose_stages", lambda _: [lambda: outcome])

    assert stages.main() == 0, outcome.output
    assert capsys.readouterr().out.splitlines()[-3:] == [
        "skipped:    3  this machine lacks the program absent", "skipped:    1  no IPv6", "1 passed, 0 failed, 4 skipped"]
    assert "test_optional: no IPv6\n" in (project / "log" / "skipped.log").read_text()

    monkeypatch.setenv(skips.STRICT, "1")
    assert stages.main() == 1
    assert capsys.readouterr().out.splitlines()[-2:] == [
        "failed: out-sample test_cases::test_tool[2], because this machine lacks the program absent",
        "1 passed, 3 failed, 1 skipped"]


def test_a_skipped_unit_test_is_counted_once_with_its_reason(project):
    (project / "sample.c").write_text(CMOCKA)
    subprocess.run(["cc", "sample.c", "-lcmocka"], cwd=project, check=True)
    (project / "meson.build").write_text("""project('sample')
        test('cases', find_program('a.out'))
        test('whole', find_program('a.out'), args: 'skip')""")
    subprocess.run(["meson", "setup", "out"], cwd=project, check=True, capture_output=True)
    outcome = stages.meson_tests("out")
    assert (outcome.passed, outcome.failed) == (1, 0), outcome.output
    assert sorted(outcome.skipped) == [("cases mounts", "this machine lacks mount namespaces"),
                                       ("cases silent", "no reason given"), ("whole", "this machine lacks etcd")]


@pytest.mark.parametrize("failing", ["none", "", "--sanitize", "lint", "long_share"])
def test_ci_runs_the_command_of_the_readme_then_sanitizers_lint_and_long_tests_and_fails_with_each(tmp_path, failing):
    shutil.copytree(ROOT / ".ci", tmp_path / ".ci")
    (tmp_path / "scripts").mkdir()
    (tmp_path / "scripts/test").write_text(
        f'#!/bin/sh\necho "${skips.STRICT}" "$0" "$@" $HERALD_LONG_UNTIL\n[ "$*" != "{failing}" ]')
    (tmp_path / "scripts/test").chmod(0o755)
    (tmp_path / "date").write_text("#!/bin/sh\necho 1000000")
    (tmp_path / "date").chmod(0o755)
    done = subprocess.run([tmp_path / ".ci/run"], capture_output=True, text=True, check=False,
                          env={"PATH": f"{tmp_path}:{os.environ['PATH']}"})
    assert done.stdout.splitlines() == ["1 ./scripts/test", "1 ./scripts/test --sanitize", "1 ./scripts/test lint",
                                        f"1 ./scripts/test long_share {1000000 + 65 * 60}"]
    assert (done.returncode == 0) == (failing == "none")
