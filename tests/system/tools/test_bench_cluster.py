"""Runs the power losses of scripts/bench cluster on a small scale. These tests never judge speed."""

from contextlib import ExitStack

import pytest
from cluster import cluster, power_loss
from herald_harness.cluster import needs_etcd
from herald_harness.one_host_name import FloatingSite
from shared.common import Failed


@needs_etcd
@pytest.mark.long
def test_a_page_shows_every_message_once_although_the_holder_of_the_address_loses_power():
    with ExitStack() as stack:
        assert len(power_loss.lose_power(FloatingSite(stack), 1)) == 1


@pytest.mark.parametrize("slow, missed", [((5.1, 12), "writes"), ((5, 12.1), "a page")])
def test_only_a_median_above_its_target_fails_the_run(slow, missed):
    power_loss.report([(5, 12), (5, 12), slow])
    with pytest.raises(Failed, match=f"^the time until {missed}[^;]*$"):
        power_loss.report([(5, 12), slow, slow])


@pytest.fixture
def measured(monkeypatch):
    """Records the arguments of the measurements that --programs leaves out, and runs nothing."""
    calls = []
    for name in ("build", "describe", "measure_power_losses", "report"):
        monkeypatch.setattr(cluster, name, lambda *_: None)
    for name in ("measure", "measure_large"):
        monkeypatch.setattr(cluster, name, lambda *arguments: calls.append(arguments))
    return calls


@pytest.mark.parametrize("option", ["--kills", "--accounts", "--rate"])
def test_programs_refuses_an_option_that_would_have_no_effect(option, measured, capsys):
    with pytest.raises(SystemExit, match="2"):
        cluster.main(["--programs", "build", option, "20"])
    assert f"leave out either {option} or --programs" in capsys.readouterr().err


@pytest.mark.parametrize("words, expected", [
    ("", [(20,), (1_000_000, 1000)]), ("--kills 0 --accounts 5", [(5, 1000)]), ("--programs build --kills 0", [])])
def test_the_options_select_the_measurements(words, expected, measured):
    assert cluster.main(words.split()) == 0
    assert measured == expected
