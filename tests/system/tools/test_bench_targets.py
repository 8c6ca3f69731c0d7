"""scripts/bench exits with status 1 after a missed target. Invented results replace the measurements."""

import contextlib
import dataclasses
import json
import re
import sys

import pytest
from files import files_page
from identity import identity, identity_page, user_list
from rooms import push_fanout, rooms_page
from shared import campaign, manual
from shared.common import Failed
from shared.earlier import EARLIER
from shared.figures import NONE, NOT_MET, judged, verdicts
from signin import forward_auth_page, sign_in, sign_in_page
from stream import tables
from year import year_page


@pytest.mark.parametrize("ratios, bound, row", [
    ([1.21, 0.9, 1.77], {"most": 1}, ["1.21 (0.90 to 1.77)", "≤ 1", "met"]),
    ([1.21, 1.0, 1.77], {"most": 1}, ["1.21 (1.00 to 1.77)", "≤ 1", "met"]),
    ([1.21, 1.01, 1.77], {"most": 1}, ["1.21 (1.01 to 1.77)", "≤ 1", NOT_MET]),
    ([0.3, 0.5, 0.2], {"least": 0.5}, ["0.30 (0.20 to 0.50)", "≥ 0.5", "met"]),
    ([0.3, 0.49, 0.2], {"least": 0.5}, ["0.30 (0.20 to 0.49)", "≥ 0.5", NOT_MET]),
    ([], {"most": 1}, [NONE, "≤ 1", "not measured"]),
    ([2, 1, 4], {}, ["2.00 (1.00 to 4.00)", NONE, ""])])
def test_a_target_with_rounds_is_missed_only_if_every_round_misses_it(ratios, bound, row):
    assert judged("CPU", ratios, **bound) == ["CPU", *row]


@pytest.mark.parametrize("best, missed", [(1, 0), (100, 1)])
@pytest.mark.parametrize("page, case, field, peer", [
    (tables, "web-100", "server_cpu_per_million", "bun"),
    (rooms_page, "stored-1-100", "message_cpu_us", "js-always"),
    (rooms_page, "stored-1-100", "message_cpu_us", EARLIER),
    (files_page, "repeated", "cpu_ms_per_gib", "nginx"),
    (year_page, "store", "cpu", EARLIER),
    (forward_auth_page, "keep-alive", "server_cpu_us", "nginx"),
    (forward_auth_page, "keep-alive", "server_cpu_us", EARLIER),
    (sign_in_page, "tokens", "server_cpu_us", "glewlwyd"),
    (identity_page, "lookups", "server_cpu_us", "redis"),
    (identity_page, "creates", "server_cpu_us", EARLIER),
    (identity_page, "creates-1", "server_cpu_us", EARLIER)])
def test_one_good_round_meets_the_target_of_each_comparison(page, case, field, peer, best, missed):
    runs = [{"case": case, "variant": "", "system": system, "result": {field: cpu, "disturbed": False}}
            for own in (200, best, 300) for system, cpu in (("herald", own), (peer, 20))]
    assert page.targets({"runs": runs, "million": 1}).count(NOT_MET) == missed


@pytest.mark.parametrize("words", [[], ["--quick"], ["--report"]], ids=str)
@pytest.mark.parametrize("ratio, status", [(1.0, 0), (None, 0), (1.1, 1)])
def test_a_comparison_writes_its_page_and_fails_if_it_misses_a_target(words, ratio, status, tmp_path, monkeypatch, capsys):
    results = {"runs": [], "ratio": ratio}
    mode = dataclasses.replace(
        sign_in.CAMPAIGN, page=lambda _: "the page", during=lambda _: contextlib.nullcontext({}),
        targets=lambda results: "\n".join(verdicts([judged("CPU", results["ratio"], most=1), judged("Rate", 2, least=1)])))
    for name, value in {"ROOT": tmp_path, "build": lambda *_: None, "measure": lambda *_: results}.items():
        monkeypatch.setattr(campaign, name, value)
    updates = []
    monkeypatch.setattr(manual, "update", lambda *arguments: updates.append(arguments))
    monkeypatch.setattr("os.sched_getaffinity", lambda _: {0, 1})
    folder = campaign.parse(mode, words).folder
    folder.mkdir(parents=True)
    (folder / "results.json").write_text(json.dumps(results))

    assert campaign.go(mode, words) == status
    assert ("miss 1 of the targets" in capsys.readouterr().err) == bool(status)
    assert [page.read_text() for page in tmp_path.rglob("signin.md")] == ["the page"]
    assert updates == ([] if "--quick" in words else [("signin", "the page")])


REPORT = """## Wide

| | A | B | C |
|---|---|---|---|
| one | 1 | 2 | 3 |

## Narrow

| | A | B |
|---|---|---|
| one | 4 | 5 |
| two | 6 | 7 |

Herald's CPU time relative to its peer's: **0.5 (0.4 to 0.6)**.

## Hardware and configuration

|  |  |
|---|---|
| machine | ARM, 2 cores, 24 GiB; load 1 |
| versions | heraldd 9.0.0 at abc, cc 14 |
| peers | peer 3 |
"""
SECTION = """## Ours

Measured with `scripts/bench ours` on {}.

| | A | C |
|---|---|---|
| one | {} | {} |

| | A | B |
|---|---|---|
| one | {} | – |

| | two | Ratio |
|---|---|---|
| Narrow | {} | {} |

"""


def test_the_manual_takes_its_rows_from_a_report_or_stays_unchanged(tmp_path, monkeypatch):
    monkeypatch.setattr(manual, "PAGE", tmp_path / "README.md")
    old = SECTION.format(*["old"] * 6)
    other = old.replace("bench ours", "bench other")
    manual.PAGE.write_text(old + other)

    with pytest.raises(Failed, match='no row "Narrow"'):
        manual.update("ours", REPORT.replace("Narrow", "Renamed"))
    assert manual.PAGE.read_text() == old + other

    manual.update("ours", REPORT)
    assert manual.PAGE.read_text() == SECTION.format("heraldd 9.0.0 at abc; ARM; peer 3", 1, 3, 4, 6, "0.5 (0.4 to 0.6)") + other


@pytest.mark.parametrize("factor, status", [(1.0, 0), (1.1, 1)])
def test_the_push_benchmark_fails_if_it_misses_its_target(factor, status, tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(push_fanout, "run", lambda *_: (push_fanout.TARGET_MS * factor, 1.0))
    assert push_fanout.main(["--programs", str(tmp_path)]) == status
    assert ("misses the target" in capsys.readouterr().err) == bool(status)


def test_the_header_names_the_programs_that_were_measured(tmp_path, monkeypatch, capsys):
    monkeypatch.setattr(push_fanout, "run", lambda *_: (0.1, 1.0))
    assert push_fanout.main(["--programs", str(tmp_path)]) == 0
    output = capsys.readouterr().out
    assert str(tmp_path) in output and "meson setup" not in output and not re.search(r"heraldd \S+ at ", output)


def test_a_full_run_of_the_account_benchmark_includes_openldap():
    assert "slapd" in campaign.parse(identity.CAMPAIGN, []).systems


@pytest.mark.parametrize("filtered, status", [(999, 0), (1001, 1)])
def test_the_benchmark_of_the_user_list_fails_if_any_filter_misses_its_target(monkeypatch, tmp_path, filtered, status):
    monkeypatch.setattr(user_list, "run", lambda *_: {"app=wiki": [(100, 2000), (100, filtered), (100, 2000)],
                                                      "inactive=90d": [(100, 100)]})
    assert user_list.main(["--programs", str(tmp_path)]) == status


@pytest.mark.parametrize("name", ["million", "search-name"])
def test_both_database_sizes_alternate_in_every_round(name):
    runs = campaign.plan([case for case in identity.CASES if case.name == name], identity.SYSTEMS, 3)
    assert [variant for _, _, variant, _ in runs] == ["", "many", "many", "", "", "many"]


@pytest.mark.parametrize("words, order", [([], ["own"] * 2), (["--earlier", sys.executable], ["own", "other", "other", "own"])])
@pytest.mark.parametrize("name", ["creates", "creates-1"])
def test_creations_alternate_with_an_earlier_build_only_if_it_is_given(name, words, order, tmp_path, monkeypatch):
    started = []

    def start(*_, program):
        started.append({identity.HERALDD: "own", sys.executable: "other"}[program])
        raise OSError("not started")

    monkeypatch.setattr(identity, "herald", start)
    monkeypatch.setattr(identity, "bound", contextlib.nullcontext)
    monkeypatch.setattr(identity, "SYNCS", 1)
    arguments = campaign.parse(identity.CAMPAIGN, [*words, "--cases", name, "--data", str(tmp_path)])
    with identity.during(arguments):
        systems = [system for system in arguments.systems if system.startswith("herald")]
        for _, case, variant, system in campaign.plan(campaign.choose(identity.CAMPAIGN, arguments), systems, 2):
            identity.run_once(system, case, variant, arguments)
    assert started == order
