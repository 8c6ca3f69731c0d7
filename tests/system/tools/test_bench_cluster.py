"""Runs the power losses of scripts/bench cluster on a small scale. These tests never judge speed."""

from contextlib import ExitStack

import pytest
from cluster import power_loss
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
