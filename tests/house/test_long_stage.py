"""The stage `long` builds the previous release first, runs one folder at a time, and resumes after an interruption.
CI runs a share of the long tests."""

import collections
import subprocess
import time

import outcomes
import pytest
import resume
import selection
import skips
import sources
import stages
from herald_harness import binary, earlier
from herald_harness.released import previous_release
from sources import ROOT


@pytest.fixture
def run_long(tmp_path, monkeypatch):
    """Returns a function that runs a stage `long` with the parts a, b and c, and returns the parts that it started."""
    def run(**results):
        def part(name):
            def stage():
                started.append(name)
                if results.get(name) == "interrupted":
                    raise KeyboardInterrupt
                return stages.Outcome(failed=int(name in results))
            stage.__name__ = name
            return stage
        started = []
        monkeypatch.setattr(stages, "LONG", [*map(part, "abc")])
        assert bool(stages.main()) == bool(results)
        return "".join(started)

    (tmp_path / "src").mkdir()
    monkeypatch.setattr("sys.argv", ["stages.py", "long"])
    monkeypatch.setattr(stages, "LOGS", tmp_path / "build-test" / "log")
    monkeypatch.setattr(stages, "build_releases", lambda _: None)
    for module in resume, sources, stages:
        monkeypatch.setattr(module, "ROOT", tmp_path)
    return run


def test_long_repeats_only_the_parts_that_have_not_passed_and_then_starts_over(run_long):
    assert run_long(b="interrupted") == "ab"
    assert run_long(b="failed") == "bc"
    assert run_long() == "b"
    assert run_long() == "abc"


def test_long_starts_over_after_a_change_of_the_sources(run_long, tmp_path):
    (tmp_path / "src" / "main.c").write_text("1")
    assert run_long(c="failed") == "abc"
    (tmp_path / "src" / "main.c").write_text("2")
    assert run_long() == "abc"


def test_long_builds_the_previous_release_before_its_first_test_and_covers_every_folder(monkeypatch):
    steps = []
    monkeypatch.setenv("HERALD_ETCD", "")
    monkeypatch.setattr(stages, "resumable", lambda parts: parts)
    for name in "build", "build_programs", "meson_tests":
        monkeypatch.setattr(stages, name, lambda *_: None)
    monkeypatch.setattr(stages, "run", lambda command, *_, **__: steps.append(command[-1]) or (0, ""))
    monkeypatch.setattr(stages, "pytest", lambda folders, *_, **__: steps.extend(folders))
    first, *parts = stages.choose_stages(["long"])
    first()
    assert steps == ["PREVIOUS"] and earlier.PREVIOUS.startswith(previous_release().name)
    for part in parts:
        part()
    assert {ROOT / "tests/conformance", *(file.parent for file in selection.TESTS.glob("system/*/test_*.py"))} <= set(steps)


SAMPLES = """
import pytest

@pytest.mark.long
@pytest.mark.parametrize("number", range(20))
def test_long(number):
    pass

def test_short():
    pass
"""


@pytest.fixture
def run_samples(tmp_path, monkeypatch):
    """Returns a function that runs SAMPLES with the project's conftest.py and these variables."""
    (tmp_path / "test_samples.py").write_text(SAMPLES)
    (tmp_path / "build").symlink_to(binary().parent)
    for name, value in {"ROOT": tmp_path, "LOGS": tmp_path / "log", "WORKERS": 0}.items():
        monkeypatch.setattr(stages, name, value)
    return lambda **variables: stages.pytest("test_samples.py", "build", PYTHONPATH=str(ROOT / "tests"),
                                             PYTEST_PLUGINS="conftest", **variables)


def test_four_consecutive_shares_run_each_long_test_once(run_samples):
    shares = [run_samples(HERALD_SHARE=str(week)).successes for week in range(105_701, 105_705)]
    runs = collections.Counter(name.partition("::")[2] for share in shares for name in share)
    assert runs == {f"test_long[{number}]": 1 for number in range(20)} | {"test_short": 4}
    assert all(len(share) > 1 for share in shares)


def test_no_long_test_starts_after_the_deadline_and_ci_counts_them_without_failing(run_samples):
    assert run_samples(HERALD_LONG_UNTIL=str(int(time.time()) + 3600)).passed == 21
    late = outcomes.fail_skips(run_samples(HERALD_LONG_UNTIL=str(int(time.time()) - 1)))
    assert (late.passed, late.failed) == (1, 0)
    assert skips.summary(late.skipped) == ["skipped:   20  left out, because the time for long tests was over"]


def test_both_programs_of_a_release_are_built_once_and_kept_in_the_cache(tmp_path, monkeypatch):
    def check_out(commit, source):
        checkouts.append(commit)
        source.mkdir()
        (source / "main.c").write_text("int main(void) { return 7; }")
        (source / "meson.build").write_text(
            "project('old', 'c')\nexecutable('heraldd', 'main.c')\nexecutable('herald', 'main.c')")

    checkouts = []
    monkeypatch.setenv("HERALD_CACHE", str(tmp_path))
    monkeypatch.setattr(earlier, "_check_out", check_out)
    for name in "heraldd", "herald", "heraldd":
        program = earlier.earlier(earlier.PREVIOUS, name)
        assert program.is_relative_to(tmp_path) and subprocess.run([program], check=False).returncode == 7
    assert checkouts == [earlier.PREVIOUS]
