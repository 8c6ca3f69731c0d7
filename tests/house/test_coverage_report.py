"""scripts/test --coverage counts every process of a small sample project, and sums the counts by folder."""

import os
import signal
import subprocess
import tempfile
from pathlib import Path

import coverage_report
import pytest
import stages
from herald_harness import needs

SAMPLE = {
    "meson.build": """project('sample', 'c')
        executable('heraldd', 'src/http/main.c', 'src/http/signin/check.c')
        executable('herald', 'src/cli/main.c')
        subdir('tests')""",
    "tests/meson.build": "shared_module('cheap_hash', 'hash.c', name_prefix: '')",
    "tests/hash.c": "int hash(void) { return 0; }",
    "src/cli/main.c": "int main(void) { return 0; }",
    "src/http/main.c": """int check(char);
        int main(int count, char **words) { return words[1][0] == '-' ? 0 : check(words[1][0]); }""",
    "src/http/signin/check.c": """#include <signal.h>
        int check(char letter) {
            if (letter == 'k')
                return raise(SIGKILL);
            if (letter == 'r')
                return 3;
            return 0;
        }""",
}


@pytest.fixture(scope="module")
def build():
    with tempfile.TemporaryDirectory(prefix="with space ") as name:
        root = Path(name).resolve()
        root.chmod(0o755)
        for file, text in SAMPLE.items():
            (root / file).parent.mkdir(parents=True, exist_ok=True)
            (root / file).write_text(text)
        for command in (["meson", "setup", "out", *coverage_report.meson_options(root / "out")], ["ninja", "-C", "out"]):
            subprocess.run(command, cwd=root, env=os.environ | {"CC": "clang"}, check=True)
        yield root / "out"


def run(build, word, **options):
    done = subprocess.run([build / "heraldd", word], cwd=build, env={"LD_PRELOAD": coverage_report.PRELOADED},
                          capture_output=True, check=False, **options)
    assert done.stdout + done.stderr == b""
    return done.returncode


def rows(build):
    return [" ".join(row.split()) for row in coverage_report.report(build).splitlines()[1:-1]]


@pytest.mark.sanitize
def test_killed_processes_count_in_profiles_that_do_not_grow_and_earlier_runs_do_not_count(build):
    def sizes():
        return {file: file.stat().st_size for file in build.parent.rglob("*.profraw")}

    assert run(build, "refuse") == 3
    coverage_report.reset(build)
    before = sizes()
    assert [run(build, "kill") for _ in range(3)] == [-signal.SIGKILL] * 3 and sizes() == before
    assert rows(build) == ["cli 1/1 100.0% 0/0 -", "http 4/8 50.0% 3/6 50.0%", "http/signin 3/7 42.8% 1/4 25.0%",
                           "total 5/9 55.5% 3/6 50.0%"]
    [annotated] = (build / "report").rglob("check.c.txt")
    lines = annotated.read_text().replace(" ", "").splitlines()
    assert "4|3|returnraise(SIGKILL);" in lines and "6|0|return3;" in lines


@pytest.mark.sanitize
def test_a_process_of_another_user_counts(build):
    needs.root()
    coverage_report.reset(build)
    assert run(build, "refuse", user=65534, group=65534) == 3
    assert "http/signin 5/7 71.4% 2/4 50.0%" in rows(build)


def test_paths_run_with_the_coverage_build_and_stages_of_other_builds_are_refused(monkeypatch, capsys):
    monkeypatch.setattr(stages, "pytest_path", lambda path, test, folder, with_long, count: folder)
    first, path, last = stages.choose_stages(["--coverage", "tests/system/signin"])
    assert (first, path(), last) == (stages.cover_build, "build-coverage", stages.cover_report)
    with pytest.raises(SystemExit, match="2"):
        stages.choose_stages(["--coverage", "unit"])
    assert "such as tests/unit" in capsys.readouterr().err
