"""scripts/test --repeat counts the failures of each test, beside a CPU load that never outlives the run."""

import os
import subprocess
from pathlib import Path

import pytest
import selection
import stages
from herald_harness import eventually

# This test fails in its second run. Each run appends the number of processes that cpu_load.py has started beside pytest.
FLAKY_TEST = """
import os, pathlib

def test_flaky():
    parent = os.getppid()
    started = pathlib.Path(f"/proc/{parent}/task/{parent}/children").read_text().split()
    with open("runs", "a") as runs:
        print(len(started) - 1, file=runs)
    assert len(pathlib.Path("runs").read_text().split()) != 2

def test_steady():
    pass
"""


@pytest.fixture
def project(tmp_path, monkeypatch):
    """An empty project that needs no build, and whose tests are in the folder `sample`."""
    (tmp_path / "sample").mkdir()
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HERALD_ETCD", "")
    monkeypatch.setenv("PYTEST_DISABLE_PLUGIN_AUTOLOAD", "1")
    monkeypatch.setenv("PYTEST_PLUGINS", "xdist.plugin")
    for name, value in {"ROOT": tmp_path, "LOGS": tmp_path / "log", "WORKERS": 0, "build": lambda *_: None,
                        "build_programs": lambda _: None}.items():
        monkeypatch.setattr(stages, name, value)
    return tmp_path


def run(*words):
    [stage] = stages.choose_stages(words)
    return stage()


def test_each_pytest_test_is_repeated_under_load_and_its_failures_are_counted(project, monkeypatch):
    monkeypatch.setattr(selection, "PYTEST_FOLDERS", [project / "sample"])
    (project / "sample" / "test_it.py").write_text(FLAKY_TEST)
    outcome = run("--all", "--repeat", "3", "sample")
    assert outcome.report.splitlines() == ["0 of 3 runs failed: build-asan-sample sample.test_it::test_steady",
                                           "1 of 3 runs failed: build-asan-sample sample.test_it::test_flaky"], outcome.output
    assert (outcome.passed, outcome.failed) == (5, 1)
    assert outcome.output.startswith("run 2 of 3:") and "run 3" not in outcome.output and "killed" not in outcome.output
    assert (project / "runs").read_text().split() == [str(len(os.sched_getaffinity(0)))] * 3


def test_a_unit_test_is_repeated(project, monkeypatch):
    monkeypatch.setattr(selection, "MESON_FOLDERS", [project / "sample"])
    (project / "sample" / "flaky.sh").write_text("mkdir fails_if_it_exists")
    (project / "meson.build").write_text("project('sample')\ntest('flaky', find_program('sh'), args: files('sample/flaky.sh'))")
    subprocess.run(["meson", "setup", "build-gcc"], check=True, capture_output=True)
    outcome = run("--quick", "--repeat", "2", "sample")
    assert outcome.report == "1 of 2 runs failed: build-gcc flaky\n", outcome.output


@pytest.mark.parametrize("words, remedy", [
    ("--repeat 0 tests/unit", "at least 1"), ("--repeat 2", "name a path"), ("--repeat 2 tests/unit lint", "name a path")])
def test_repeat_needs_a_count_and_paths(words, remedy, capsys):
    with pytest.raises(SystemExit, match="2"):
        stages.choose_stages(words.split())
    assert remedy in capsys.readouterr().err


def test_the_load_ends_when_its_parent_is_killed():
    def has_ended(pid):
        try:
            return "\nState:\tZ" in Path(f"/proc/{pid}/status").read_text()
        except (FileNotFoundError, ProcessLookupError):
            return True

    words = [*stages.UNDER_LOAD, "sh", "-c", "echo $$; read line"]
    with subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as parent:
        command = parent.stdout.readline().decode().strip()
        load = set(Path(f"/proc/{parent.pid}/task/{parent.pid}/children").read_text().split()) - {command}
        assert load and not any(map(has_ended, load))
        parent.kill()
        eventually(lambda: all(map(has_ended, load)), "the end of the load")
