"""A test is skipped only if the machine lacks something, and each cause has one reason."""

import os

import pytest

from . import needs

KINDS = {"net": "network", "mount": "mount", "pid": "PID", "user": "user"}


def reason(need, *arguments):
    """Returns None if the test would run. An uncaught skip would hide a failure here."""
    try:
        need(*arguments)
    except pytest.skip.Exception as skipped:
        return skipped.msg
    return None


@pytest.fixture
def install(tmp_path, monkeypatch):
    """Empties PATH, and returns a function that adds a shell script to it."""
    def add(name, script=""):
        (tmp_path / name).write_text(f"#!/bin/sh\n{script}\n")
        (tmp_path / name).chmod(0o755)
        return str(tmp_path / name)
    monkeypatch.setenv("PATH", str(tmp_path))
    monkeypatch.delenv("IN_HERALD_ROOT", raising=False)
    needs._succeeds.cache_clear()
    yield add
    needs._succeeds.cache_clear()


@pytest.mark.parametrize("kind", KINDS)
def test_a_refused_namespace_skips_also_for_root(install, monkeypatch, kind):
    monkeypatch.setattr(os, "geteuid", lambda: 0)
    install("unshare", "exit 1")
    assert reason(needs.namespaces, kind) == f"this machine lacks {KINDS[kind]} namespaces"


def test_a_machine_without_unshare_has_no_namespaces(install):
    assert reason(needs.namespaces, "pid") == "this machine lacks PID namespaces"


def test_each_namespace_is_tried_once(install, tmp_path):
    install("unshare", 'echo >>"$0.calls"')
    assert reason(needs.namespaces, *KINDS, *KINDS) is None
    assert (tmp_path / "unshare.calls").read_text() == "\n" * len(KINDS)


@pytest.mark.parametrize("user, status, expected", [(0, 0, None), (1000, 0, "this machine lacks root privileges"),
                                                    (0, 127, "this machine lacks a build that other users can run")])
def test_another_user_needs_root_and_a_program_that_starts(install, monkeypatch, user, status, expected):
    monkeypatch.setattr(os, "geteuid", lambda: user)
    install("setpriv", f"exit {status}")
    assert reason(needs.other_user, "heraldd") == expected


def test_a_program_or_file_is_found_once_it_is_installed(install, tmp_path):
    assert reason(needs.program, "tool") == reason(needs.program, f"{tmp_path}/tool") == "this machine lacks the program tool"
    assert reason(needs.file, f"{tmp_path}/t*", "tools") == "this machine lacks the package tools"
    path = install("tool")
    assert reason(needs.program, "tool") is reason(needs.file, f"{tmp_path}/t*", "tools") is None
    assert needs.program("tool") == str(needs.file(f"{tmp_path}/t*", "tools")) == path


def test_outside_the_debian_root_only_its_own_programs_count(install, tmp_path, monkeypatch):
    monkeypatch.setenv("IN_HERALD_ROOT", str(tmp_path))
    (tmp_path / "usr/wrappers").mkdir(parents=True)
    for name in "node", "git", "usr/wrappers/curl":
        install(name)
    assert reason(needs.program, "node") == "this machine lacks the program node"
    assert reason(needs.program, "git") is reason(needs.program, "curl") is None


def test_a_folder_is_not_a_module(tmp_path, monkeypatch):
    (tmp_path / "plain_folder").mkdir()
    monkeypatch.syspath_prepend(tmp_path)
    for name in "plain_folder", "absent_module":
        assert reason(needs.module, name) == f"this machine lacks the Python module {name}"
    assert reason(needs.module, "pytest") is None


def test_the_variable_names_etcd_unless_it_is_empty(install, monkeypatch):
    monkeypatch.setenv("HERALD_ETCD", "")
    assert reason(needs.etcd) == "this machine lacks etcd"
    in_path, named = install("etcd"), install("other")
    assert reason(needs.etcd) is None and needs.etcd() == in_path
    monkeypatch.setenv("HERALD_ETCD", named)
    assert reason(needs.etcd) is None and needs.etcd() == named


def test_a_mark_skips_with_the_same_reason(install):
    assert needs.mark(needs.program, "tool") == pytest.mark.skipif(True, reason="this machine lacks the program tool")
    install("tool")
    assert needs.mark(needs.program, "tool").args == (False,)
