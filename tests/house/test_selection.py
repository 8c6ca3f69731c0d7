"""scripts/test runs the stages, folders and files that it is given, and refuses anything else with a remedy."""

import os

import pytest
import selection
import sources
import stages
from herald_harness import binary
from sources import ROOT

BUILD = binary().parent
FILES = sorted(file for folder in selection.PYTEST_FOLDERS for file in folder.rglob("test_*.py"))


def test_the_names_of_stages_select_them_in_the_given_order():
    names = "lint gcc clang unit corpora harness conformance system asan_system repeats packages arm threads fuzz".split()
    assert stages.choose_stages(names) == [getattr(stages, name) for name in names]


@pytest.mark.parametrize("word, remedy", [
    ("sytem", "no such stage, folder or file: sytem"),
    ("src/http", "name a path in tests/unit"),
    ("tests/soak", "use: scripts/soak"),
    ("tests/packaging/test_production.py", "use: scripts/test packages"),
    ("tests/unit/base/buf.c::one", "leave out ::one"),
])
def test_a_word_that_names_no_tests_is_refused_before_anything_is_built(word, remedy, capsys):
    with pytest.raises(SystemExit, match="2"):
        stages.choose_stages(["unit", word])
    assert remedy in capsys.readouterr().err


def test_a_path_is_relative_to_the_current_folder_or_to_the_project(monkeypatch):
    monkeypatch.chdir(ROOT / "tests" / "system")
    assert selection.parse("rooms/") == selection.parse("tests/system/rooms") == (ROOT / "tests/system/rooms", "")


def test_a_source_file_selects_its_unit_test_and_only_all_adds_the_long_tests():
    folder = ROOT / "tests/unit/store"
    assert selection.unit_tests(BUILD, folder / "model.c", False) == {"store random": ["tests/unit/store/store_random"]}
    usual, everything = (set(selection.unit_tests(BUILD, folder, with_long)) for with_long in (False, True))
    assert "store apply" in usual and "store faults" in everything - usual
    assert all(name.startswith("store ") for name in everything)


def test_a_pytest_path_builds_the_helper_programs_but_no_unit_test():
    targets = set(selection.black_box_targets(BUILD))
    assert {"heraldd", "herald", "tests/sim/history", "tests/unit/client/drive"} <= targets
    assert "tests/unit/store/store_apply" not in targets


@pytest.mark.parametrize("words, passed", [
    (["sample"], 1), (["sample", "--all"], 2), (["sample/test_long.py::test_long"], 1), (["sample/test_long.py"], 0)])
def test_a_long_test_runs_with_all_or_by_name_and_an_empty_selection_fails(words, passed, tmp_path, monkeypatch):
    folder = tmp_path / "sample"
    folder.mkdir()
    (folder / "test_usual.py").write_text("def test_usual(): pass")
    (folder / "test_long.py").write_text("import pytest\n@pytest.mark.long\ndef test_long(): pass")
    for build in "build-asan", "build-gcc":
        (tmp_path / build).symlink_to(BUILD)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HERALD_ETCD", "")
    monkeypatch.setattr(selection, "PYTEST_FOLDERS", [folder])
    for name, value in {"ROOT": tmp_path, "LOGS": tmp_path / "log", "WORKERS": 0, "build": lambda *_: None}.items():
        monkeypatch.setattr(stages, name, value)
    [stage] = stages.choose_stages(words)
    outcome = stage()
    assert (outcome.passed, outcome.failed, "add --all" in outcome.output) == (passed, not passed, not passed), outcome.output


@pytest.fixture
def record(monkeypatch):
    """Returns a function that runs scripts/test without its commands. It returns the builds, and (file, build, markers)."""
    def run(*words):
        def note_tests(what, build, *_, marks="", **__):
            for path in (ROOT / name for name in ([what] if isinstance(what, str) else what)):
                runs.extend((file, build, marks) for file in ([path] if path.is_file() else path.rglob("test_*.py")))
            return stages.Outcome()

        builds, runs = set(), []
        for name in "build", "build_programs", "meson_tests", "run_fuzzers":
            monkeypatch.setattr(stages, name, lambda folder, *_, **__: builds.add(folder))
        monkeypatch.setattr(stages, "pytest", note_tests)
        monkeypatch.setattr(stages, "lint", lambda *_: None)
        for stage in stages.choose_stages(words):
            stage()
        return builds, sorted(runs)
    monkeypatch.setenv("HERALD_ETCD", "")
    return run


def test_the_default_run_makes_one_build_and_runs_each_file_once(record):
    assert record() == ({"build-gcc"}, [(file, "build-gcc", "not long and not sanitize") for file in FILES])


def test_sanitize_adds_what_the_default_run_leaves_out_and_repeats_adds_the_remaining_files(record):
    _, runs = record("--sanitize")
    assert {build for _, build, _ in runs} == {"build-asan"}
    assert set(selection.marked_files("sanitize")) <= {file for file, _, marks in runs if "not sanitize" not in marks}
    whole = [file for file, _, marks in runs if "sanitize" not in marks]
    assert selection.ALWAYS_SANITIZED <= {file.name for file in whole}
    repeated = [file for file, build, marks in record("repeats")[1] if (build, marks) == ("build-asan", "not long")]
    assert sorted(whole + repeated) == FILES


def test_sanitize_changes_the_build_of_a_path_and_refuses_a_stage(record, capsys):
    assert record("tests/conformance")[0] == {"build-gcc"}
    assert record("--sanitize", "tests/conformance")[0] == {"build-asan"}
    with pytest.raises(SystemExit, match="2"):
        stages.choose_stages(["--sanitize", "unit"])
    assert "name a path" in capsys.readouterr().err


def test_only_the_long_web_tests_run_without_sanitizers(record, monkeypatch):
    monkeypatch.setattr(stages, "build_releases", lambda _: None)
    expected = {("web", "build-gcc", "long"), ("cluster", "build-asan", "long")}
    for words in ["long_web", "long_cluster"], ["long_share"]:
        assert {(file.parent.name, build, marks) for file, build, marks in record(*words)[1]} == expected
    assert record("long_web")[0] == {"build-gcc"}


@pytest.mark.parametrize("changes", [None, [], [ROOT / "docs/faq.md", ROOT / "src/store/store.c"]])
def test_changed_runs_everything_without_a_known_change_or_after_a_change_that_no_rule_knows(monkeypatch, changes):
    monkeypatch.setattr(sources, "changed", lambda: changes)
    assert stages.choose_stages(["--changed"]) == stages.DEFAULT


@pytest.mark.parametrize("changes, names", [
    (["docs/pictures/stream.webp"], ["changed", "changed_lint"]),
    (["tests/unit/store/apply.c"], ["unit", "changed", "changed_lint"])])
def test_changed_runs_only_the_stages_that_a_change_needs(monkeypatch, changes, names):
    monkeypatch.setattr(sources, "changed", lambda: [ROOT / name for name in changes])
    assert [stage.__name__ for stage in stages.choose_stages(["--changed"])] == names


def test_changed_refuses_a_path(capsys):
    with pytest.raises(SystemExit, match="2"):
        stages.choose_stages(["--changed", "tests/unit"])
    assert "chooses the tests itself" in capsys.readouterr().err


def test_pytest_runs_at_the_priority_of_the_runner(tmp_path, monkeypatch):
    (tmp_path / "test_sample.py").write_text(f"import os\ndef test_priority(): assert os.nice(0) == {os.nice(0)}")
    for name, value in {"ROOT": tmp_path, "LOGS": tmp_path / "log", "WORKERS": 0}.items():
        monkeypatch.setattr(stages, name, value)
    assert stages.pytest("test_sample.py", "out").passed == 1


def test_the_folder_of_each_feature_has_a_quick_test():
    features = {file.parent.name for file in (ROOT / "tests" / "system").rglob("test_*.py")} - {"docs", "tools"}
    assert features - {file.parent.name for file in selection.marked_files("quick")} == set()
