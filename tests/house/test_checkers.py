"""Neither before.txt nor checking several files in one clang-tidy process hides a finding in a new file."""

import shutil

import checkers
import pytest
import sources

GOOD = "#include <stdlib.h>\nint one(void) { return abs(-1); }\n"
NULL_DEREFERENCE = "int first(void) {\n    int *numbers = 0;\n    return *numbers;\n}\n"
MISSING_VA_END = "#include <stdarg.h>\nvoid say(int count, ...) {\n    va_list more; va_start(more, count); }\n"
BAD_MACRO = "#pragma once\n\n#define TWICE(x) x * 2\n"


@pytest.mark.parametrize("file, source, check", [
    ("faulty.c", NULL_DEREFERENCE, "core.NullDereference"),
    ("faulty.c", MISSING_VA_END, "valist.Unterminated"),
    ("faulty.h", BAD_MACRO, "bugprone-macro-parentheses"),
], ids=["null", "va_end", "header"])
@pytest.mark.sanitize
def test_a_finding_after_a_good_file_is_reported_and_only_good_files_are_remembered(file, source, check, tmp_path, monkeypatch):
    shutil.copy(checkers.ROOT / ".clang-tidy", tmp_path)
    (tmp_path / "compile_flags.txt").write_text("-std=c17\n")
    (tmp_path / "good").mkdir()
    monkeypatch.setattr(checkers, "ROOT", tmp_path)
    monkeypatch.setattr(checkers, "TIDY", tmp_path)
    monkeypatch.setattr(checkers, "is_new", lambda path: True)
    checkers._included.cache_clear()  # pytest reuses the directory of a test that has passed.
    paths = [tmp_path / name for name in ("before.c", "faulty.c", "after.c")]
    for path, text in zip(paths, (GOOD, '#include "faulty.h"\n', GOOD)):
        path.write_text(text)
    (tmp_path / file).write_text(source)

    faults = checkers._tidy_batch(paths)

    assert {(name, line) for name, line, text in faults if check in text} == {(str(tmp_path / file), 3)}
    assert [checkers._stamp(path).exists() for path in paths] == [True, False, True]


@pytest.fixture
def older_script(tmp_path, monkeypatch):
    """Returns the only file of a project. It has a finding, and before.txt lists it."""
    script = tmp_path / "scripts" / "run"
    script.parent.mkdir()
    script.write_text("#!/bin/sh\ncd folder\n")
    (tmp_path / "before.txt").write_text("# A comment.\nscripts/run\n")
    for module in (sources, checkers):
        monkeypatch.setattr(module, "ROOT", tmp_path)
        monkeypatch.setattr(module, "BEFORE", tmp_path / "before.txt")
    monkeypatch.setattr(sources, "NAMED", [tmp_path])
    sources.older_files.cache_clear()
    yield script
    sources.older_files.cache_clear()


@pytest.mark.sanitize
def test_a_new_file_with_the_name_of_an_older_file_is_checked(older_script):
    (older_script.parent / "new").mkdir()
    copy = shutil.copy(older_script, older_script.parent / "new")

    assert {name for name, _, _ in checkers.shellcheck()} == {copy}


def test_a_listed_file_that_has_moved_is_reported(older_script):
    assert not list(checkers.exemptions())

    older_script.rename(older_script.with_name("start"))

    [(path, line, text)] = checkers.exemptions()
    assert (path.name, line) == ("before.txt", 2)
    assert "there is no file scripts/run" in text


@pytest.mark.parametrize("response", [
    "call_json(call, 200)", "call_send_json(call, 200, NULL)",
    'call_refuse(call, PROBLEM_FIELD, "", NULL)', 'call_refuse_wait(call, PROBLEM_WAIT, "", 1)', "call_fail(call, NULL)",
    'step_refuse(call, PROBLEM_FIELD, "", NULL)', 'step_refuse_wait(call, PROBLEM_WAIT, "", 1)', "step_fail(call, NULL)",
], ids=lambda response: response.partition("(")[0])
@pytest.mark.sanitize
def test_using_a_call_after_its_response_is_reported(response, tmp_path, monkeypatch):
    monkeypatch.setattr(checkers, "_stamp", lambda path: tmp_path / "stamp")
    path = tmp_path / "route.c"
    path.write_text('#include "http/call_answer.h"\n'
                    f"bool faulty(struct call *call) {{\n    {response};\n    return call->kept != NULL;\n}}\n"
                    f"bool good(struct call *call) {{\n    {response};\n    return false;\n}}\n")

    assert [line for _, line, _ in checkers._uses_of_freed_call(path)] == [4]


@pytest.mark.parametrize("condition, faulty_lines", [("!permit(call)", []), ("permit(call)", [7])])
@pytest.mark.sanitize
def test_the_result_of_a_refusal_decides_whether_the_call_may_be_used(condition, faulty_lines, tmp_path, monkeypatch):
    monkeypatch.setattr(checkers, "_stamp", lambda path: tmp_path / "stamp")
    path = tmp_path / "route.c"
    path.write_text('#include "http/call_answer.h"\n'
                    "static bool permit(struct call *call) {\n    return call->certain || call_fail(call, NULL);\n}\n"
                    f"bool route(struct call *call) {{\n    if ({condition}) return false;\n    return call->kept != NULL;\n}}\n")

    assert [line for _, line, _ in checkers._uses_of_freed_call(path)] == faulty_lines


@pytest.mark.parametrize("result, function, remedy", [
    ("bool", "call_refuse", None), ("static enum step_result", "step_refuse", None),
    ("static bool", "step_fail", "call_fail"), ("enum step_result", "call_refuse", "step_refuse"),
    ("static enum step_result", "call_refuse_wait", "step_refuse_wait"),
])
def test_a_refusal_whose_result_would_mean_success_is_reported(result, function, remedy, tmp_path, monkeypatch):
    path = tmp_path / "route.c"
    path.write_text("static void first(void) {\n}\n\n"
                    f"{result} route(struct call *call,\n        int count) {{\n    return {function}(call);\n}}\n")
    monkeypatch.setattr(checkers, "files", lambda *arguments: [path])

    assert [(line, text.split()[-1]) for _, line, text in checkers.refusal_results()] == ([(6, remedy)] if remedy else [])
