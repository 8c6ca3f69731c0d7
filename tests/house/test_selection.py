"""scripts/test runs the stages, folders and files that it is given, and refuses anything else with a remedy."""

import subprocess

import pytest
import selection
import sources
import stages
from herald_harness import binary
from sources import ROOT

BUILD = binary().parent


def test_the_names_of_stages_select_them_in_the_given_order():
    names = "lint gcc clang unit corpora harness conformance system long repeats packages arm threads fuzz".split()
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
    (tmp_path / "build-asan").symlink_to(BUILD)
    monkeypatch.chdir(tmp_path)
    monkeypatch.setenv("HERALD_ETCD", "")
    monkeypatch.setattr(selection, "PYTEST_FOLDERS", [folder])
    for name, value in {"ROOT": tmp_path, "LOGS": tmp_path / "log", "WORKERS": 0, "NICE": 0, "build": lambda *_: None}.items():
        monkeypatch.setattr(stages, name, value)
    [stage] = stages.choose_stages(words)
    outcome = stage()
    assert (outcome.passed, outcome.failed, "add --all" in outcome.output) == (passed, not passed, not passed), outcome.output


def test_each_system_test_runs_once_by_default_and_with_sanitizers_under_all(monkeypatch):
    runs = []

    def record(files, build, *_, **options):
        if options.get("marks") == "not long":
            runs.extend((file, build) for file in files)
        return stages.Outcome()

    monkeypatch.setenv("HERALD_ETCD", "")
    for name, value in {"pytest": record, "build": lambda *_: None, "build_programs": lambda _: None}.items():
        monkeypatch.setattr(stages, name, value)
    files = sorted((ROOT / "tests" / "system").rglob("test_*.py"))
    stages.system()
    assert sorted(file for file, _ in runs) == files
    assert selection.ALWAYS_SANITIZED <= {file.name for file, build in runs if build == "build-asan"}
    stages.repeats()
    assert sorted(file for file, build in runs if build == "build-asan") == files


def test_the_folder_of_each_feature_has_a_quick_test():
    features = {file.parent.name for file in (ROOT / "tests" / "system").rglob("test_*.py")} - {"docs", "tools"}
    assert features - {file.parent.name for file in selection.quick_files()} == set()


def test_uncommitted_files_are_those_that_are_changed_staged_renamed_or_new(tmp_path, monkeypatch):
    def shell(script):
        subprocess.run(["sh", "-ec", script], cwd=tmp_path, check=True, capture_output=True)

    monkeypatch.setattr(sources, "ROOT", tmp_path)
    assert sources.uncommitted() == [tmp_path]
    shell("git init; for name in same changed staged old; do echo $name >$name; done; echo ignored >.gitignore; git add .;"
          "git -c user.name=Test -c user.email=test@example.org -c commit.gpgsign=false commit -m first")
    assert sources.uncommitted() == []
    shell("echo >changed; echo >staged; git add staged; git mv old renamed; mkdir new; touch 'new/a file' ignored")
    assert set(sources.uncommitted()) == {tmp_path / name for name in ("changed", "staged", "old", "renamed", "new/a file")}
