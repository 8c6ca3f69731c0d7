"""Runs the measurements of scripts/bench year on a small scale, with invented text. These tests never judge speed."""

import json

import pytest
from herald_harness import binary
from shared import campaign
from shared.common import HERALD, Failed
from shared.earlier import EARLIER
from year import databases, history, measures, texts, year_page, year_runs
from year.year_cases import CASES


@pytest.fixture
def site(tmp_path, monkeypatch):
    sentences = {"en": ["Lunch is at noon.", "We do yoga today."], "de": ["Viele Grüße!"], "zh": ["明天见。"]}
    monkeypatch.setattr(texts, "messages", sentences.get)
    monkeypatch.setattr(history, "HERALD_COMMAND", binary().with_name("herald"))
    return measures.Site(str(binary()), tmp_path)


@pytest.mark.long
def test_a_search_fails_unless_it_finds_the_planted_messages(site, monkeypatch):
    source = databases.cached(site.folder / "cache", databases.fill_for_search, site.program, 1200)
    assert measures.first_start(site, source)["database"] > 1200 * 100
    with site.running() as server:
        expected = {}
        searches = measures.search(server, expected)["searches"]
        assert [len(one["found"]) for one in searches.values()] == [4] * 5 + [6] * 5
        expected["all zh"][0] += 1
        with pytest.raises(Failed, match="but earlier in"):
            measures.search(server, expected)
        monkeypatch.setitem(history.RARE_WORDS, "en", "absent")
        with pytest.raises(Failed, match="found 0 of the 4"):
            measures.search(server, {})


@pytest.mark.long
def test_nine_tenths_of_the_messages_expire(site):
    source = databases.cached(site.folder / "cache", databases.fill_for_expiry, site.program, 2000)
    assert measures.expiry(site, source, 2000, with_accounts=True)["cpu"] > 0


@pytest.mark.long
def test_stored_messages_take_disk_space(site):
    assert measures.store(site, 800, full=False)["disk"] > 50


@pytest.mark.long
def test_text_that_is_not_deleted_is_reported_as_remaining(site, monkeypatch):
    send = history.Api.send
    monkeypatch.setattr(history.Api, "send", lambda api, method, *rest: method == "DELETE" or send(api, method, *rest))
    assert measures.erase(site, 0)["remains"]


def test_cookies_lose_their_colours_attributions_and_offensive_sets(tmp_path):
    (tmp_path / "off").mkdir()
    (tmp_path / "off" / "rude").write_text("Left out.\n")
    (tmp_path / "kind").write_text("\x1b[33mGood\x1b[m\n\tmorning.\n\t-- Someone\n%\n明天\n见。\n")
    assert list(texts.cookies(tmp_path)) == ["Good morning.", "明天见。"]


def results(names, value):
    """The current server measures `value` everywhere, and the earlier server 777 times as much."""
    def result(figure):
        keys = "cpu written disk rss seconds latency slowest ready peak_rss database requests"
        plain = dict.fromkeys(keys.split(), figure)
        return plain | {"disturbed": False, "hidden": True, "remains": False, "upgraded": True, "start": plain,
                        "searches": {f"{reader} {name}": plain for reader in history.READERS for name in history.RARE_WORDS}}

    runs = [{"case": case.name, "variant": variant, "system": system, "result": result(value * factor)}
            for case in CASES if case.name in names for variant in case.variants
            for system, factor in ((HERALD, 1), (EARLIER, 777))]
    return {"facts": {"versions": f"heraldd at {value}, cc"}, "packages": {}, "begun": "today", "rounds": 1, "runs": runs,
            "quick": False, "text_bytes": 90, "texts": "fortunes", "storage": {"type": "ext4", "sync_ms": 1.0}}


def test_only_the_targets_compare_with_the_earlier_server():
    found = results([case.name for case in CASES], 1)
    assert year_page.page(found).count("\n## ") == 7 and "777" not in year_page.page(found)
    assert "| Search, all zh, CPU ms: 1,000 ÷ 777,000 | 0.00 (0.00 to 0.00) | ≤ 0.03 | met |" in year_page.targets(found)


def test_a_run_without_an_earlier_server_describes_no_upgrade():
    found = results([case.name for case in CASES], 1)
    found["runs"] = [run | {"result": run["result"] | {"upgraded": False}} for run in found["runs"] if run["system"] == HERALD]
    page = year_page.page(found)
    assert year_page.FULL_SERVER in page and "upgrade" not in page.lower() and "earlier" not in page


def test_an_update_replaces_only_its_own_cases(tmp_path):
    assert campaign.update(year_runs.CAMPAIGN, results(["store", "search", "idle"], 1), tmp_path)[1] == ["erase", "expiry"]
    merged, missing = campaign.update(year_runs.CAMPAIGN, results(["idle", "erase", "expiry"], 2), tmp_path)
    assert not missing and merged == json.loads((tmp_path / "results.json").read_text())
    assert {(run["case"], run["result"]["cpu"]) for run in merged["runs"] if run["system"] == HERALD} == {
        ("store", 1), ("search", 1), ("idle", 2), ("erase", 2), ("expiry", 2)}
    assert "| case `idle` | heraldd at 2; today |" in year_page.page(merged)
    elsewhere = results(["idle"], 3)
    elsewhere["facts"]["machine"] = "ARM"
    assert campaign.update(year_runs.CAMPAIGN, elsewhere, tmp_path)[0]["updates"]["idle"] == "heraldd at 3; ARM; today"


@pytest.mark.parametrize("words", [["--update"], ["--update", "--cases", "idle", "--quick"], ["--earlier", "absent"],
                                   ["--systems", EARLIER], ["--seconds", "1"]])
def test_options_that_cannot_work_are_refused(words):
    with pytest.raises(SystemExit):
        campaign.parse(year_runs.CAMPAIGN, words)
