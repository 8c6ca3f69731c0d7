"""Browsers that reconnect at once after a restart lose nothing. This runs scripts/bench reconnect on a small scale."""

import pytest
from herald_harness import binary
from rooms import reconnect
from shared.common import Failed


@pytest.fixture(scope="module")
def outage(tmp_path_factory):
    return reconnect.prepare(tmp_path_factory.mktemp("reconnect") / "prepared", binary(), 200)


@pytest.mark.long
@pytest.mark.parametrize("tls", [False, True])
def test_each_browser_receives_what_it_missed_once_and_in_order(outage, tls):
    assert reconnect.run(outage, tls, idle=False)["retries"] == 0


def test_the_benchmark_notices_a_lost_message(outage, monkeypatch):
    monkeypatch.setitem(outage.missed, "r10-7", [1, *outage.missed["r10-7"]])
    with pytest.raises(Failed, match="user0007. expected the message 1,"):
        reconnect.run(outage, tls=False, idle=False)
