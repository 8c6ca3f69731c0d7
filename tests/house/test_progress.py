"""scripts/test reads its progress from the logs of Ninja, Meson and pytest. test_timeouts.py checks their real output."""

import io
import os
import pty

import pytest
from herald_harness import eventually
from progress import Progress, summary, without_progress

NINJA = "ninja: Entering directory `b'\n[1/40] Compiling a.o\n[2/40] Compiling b.o\nFAILED: b.o\nb.c:1: error: no\n[3/4"
MESON = (" 1/12 herald:unit / base text      OK       0.10s\n"
         " 2/12 herald:unit / net loop       TIMEOUT  120.01s   killed by signal 15 SIGTERM\n"
         " 3/12 herald:unit / etcd wal       SKIP     0.01s   exit status 77\n")


@pytest.mark.parametrize("log, expected", [
    ("", ""),
    ("The Meson build system\nVersion: 1.7.0\n", ""),
    (NINJA, "2/40, 1 failed"),
    (MESON, "3/12, 1 failed"),
    (MESON + "\nSummary of Failures:\n\n" + MESON.splitlines(True)[1], "3/12, 1 failed"),
    ("bringing up nodes...\n\n..s", "3"),
    ("bringing up nodes...\n\n..F.. [  5/100]\n.E", "7/100, 2 failed"),
    (".F   [2/2]\n=== FAILURES ===\nE\n...\n", "2/2, 1 failed"),
])
def test_summary_counts_finished_and_failed_steps(log, expected):
    assert summary(log) == expected


def test_a_failure_report_keeps_the_errors_and_omits_the_progress():
    assert without_progress(NINJA) == "ninja: Entering directory `b'\nFAILED: b.o\nb.c:1: error: no\n[3/4"
    assert without_progress(MESON) == MESON.partition("\n")[2]


def test_a_command_is_shown_only_while_it_runs(tmp_path):
    progress, build = Progress(io.StringIO()), tmp_path / "build.log"
    build.write_text("[1/2] cc\n")
    with progress.command(build):
        assert progress.line("gcc", 65) == "  gcc 1:05  build.log  1/2"
    assert progress.line("lint", 4) == "  lint 0:04"


def test_a_log_file_gets_whole_lines_without_control_codes():
    out = io.StringIO()
    with Progress(out, seconds=0.01).stage("unit"):
        eventually(lambda: out.getvalue().count("\n") >= 2, "two lines of progress")
    assert all(line.startswith("  unit 0:") and line.isprintable() for line in out.getvalue().split("\n")[:-1])


def test_a_short_stage_adds_nothing_to_a_log_file():
    out = io.StringIO()
    with Progress(out).stage("unit"):
        pass
    assert out.getvalue() == ""


def test_a_terminal_gets_one_line_that_fits_and_is_erased_at_the_end(monkeypatch):
    monkeypatch.setenv("COLUMNS", "9")
    reader, writer = pty.openpty()
    with open(reader, "rb", buffering=0) as screen, open(writer, "w", encoding="utf-8") as terminal:
        with Progress(terminal, seconds=0.01).stage("conformance"):
            shown = screen.read(1000)
        os.write(writer, b"end")
        while not shown.endswith(b"end"):
            shown += screen.read(1000)
    first, *lines, last = shown.split(b"\r\033[K")
    assert (first, set(lines), last) == (b"", {b"  confor"}, b"end")
