"""Runs the power losses of scripts/bench cluster on a small scale. These tests never judge speed."""

from contextlib import ExitStack

import pytest
from cluster import cluster, power_loss
from herald_harness import binary
from herald_harness.cluster import needs_etcd
from herald_harness.one_host_name import FloatingSite
from organization.population import populate
from shared.common import Failed


@needs_etcd
@pytest.mark.long
def test_each_page_gets_every_message_once_through_a_power_loss_and_a_restart(tmp_path):
    users = populate(binary(), tmp_path / "prepared", 100)
    with ExitStack() as stack:
        ((loss, restart),) = power_loss.run_rounds(FloatingSite(stack, tmp_path / "prepared/data"), users, 1)
    assert all(outage.cpu[program] > 0 for outage in (loss, restart) for program in ("Herald", "etcd", "Caddy"))


@pytest.mark.parametrize("received", ["a", "aab", "abc"])
def test_a_lost_doubled_or_unknown_message_fails_the_run(received):
    power_loss.check_delivery("ann", list("ba"), list("ab"))
    with pytest.raises(Failed, match="ann has lost"):
        power_loss.check_delivery("ann", list(received), list("ab"))


@pytest.mark.parametrize("figures, missed", [((5.1, 20, 4), "writes"), ((5, 20.1, 4), "pages"), ((5, 20, 4.1), "CPU")])
def test_only_a_median_above_its_target_fails_the_run(figures, missed):
    def result(written, shown, cpu):
        return power_loss.Outage(written, shown, 1, 30, {"Herald": cpu}), power_loss.Outage(1, 1, 1, 9, {"Herald": 4})
    fast, slow = result(5, 20, 4), result(*figures)
    power_loss.report([fast, fast, slow])
    with pytest.raises(Failed, match=f"^[^;]*{missed}[^;]*$"):
        power_loss.report([fast, slow, slow])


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
