"""Runs scripts/bench import on a small scale, with invented text. These tests never judge speed."""

import contextlib
import sqlite3

import pytest
from herald_harness import binary
from history_import import exports, import_runs
from shared.common import Failed
from year import processes, texts

TEAM = exports.Team(users=12, channels=5, joined=3, pairs=6, groups=2)


@pytest.fixture(autouse=True)
def invented_text(monkeypatch):
    monkeypatch.setattr(texts, "messages", lambda _: ["Lunch is at noon.", "We do yoga today.", ">See <https://example.org>."])


def test_both_sizes_are_imported_and_every_figure_is_measured(tmp_path, monkeypatch):
    monkeypatch.setattr(import_runs, "SAMPLE", 0.001)
    runs = import_runs.measure(binary().parent, tmp_path, TEAM, [200, 2000], 1)
    (large,) = runs[2000]
    assert list(runs) == [200, 2000] and set(large) == set(import_runs.ROWS)
    assert min(large[key] for key in ("cpu", "rss", "history", "growth", "files")) > 0


def test_a_changed_message_fails_the_run(tmp_path, monkeypatch):
    monkeypatch.setattr(import_runs, "SAMPLE", 0.001)
    contents, data = exports.write(tmp_path / "export.zip", TEAM, 500), processes.data_of(tmp_path)
    import_runs.create_accounts(binary().parent, tmp_path, TEAM)
    import_runs.import_history(binary().parent, tmp_path, tmp_path / "export.zip")
    import_runs.verify(data, contents)
    with contextlib.closing(sqlite3.connect(data / "state.db")) as database, database:
        database.execute("UPDATE messages SET at_ms = at_ms + 1 WHERE id = (SELECT min(id) FROM messages)")
    with pytest.raises(Failed, match="but the export has"):
        import_runs.verify(data, contents)


@pytest.mark.parametrize("cpu, rss, status", [(13, 128, 0), (13.1, 128, 1), (13, 129, 1)])
def test_the_benchmark_fails_if_it_misses_a_target(monkeypatch, tmp_path, cpu, rss, status):
    small = dict.fromkeys(import_runs.ROWS, 1)
    monkeypatch.setattr(import_runs, "measure", lambda *_: {1: [small], 10: [small | {"cpu": cpu, "rss": rss}]})
    assert import_runs.main(["--programs", str(tmp_path)]) == status
