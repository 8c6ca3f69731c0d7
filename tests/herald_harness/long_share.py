"""Limits the long tests of a run, so that CI can afford some of them.

    HERALD_SHARE=N          selects a quarter of them; four consecutive numbers select each test once
    HERALD_LONG_UNTIL=TIME  starts none after this time, in seconds since 1970"""

import os
import time
import zlib

import pytest

SHARES = 4


def includes(test: pytest.Item) -> bool:
    """A test's share depends only on its name, so adding other tests does not move it."""
    share = os.environ.get("HERALD_SHARE")
    return not (share and test.get_closest_marker("long")) or zlib.crc32(test.nodeid.encode()) % SHARES == int(share) % SHARES


def skip_if_late(test: pytest.Item) -> None:
    if test.get_closest_marker("long") and time.time() > float(os.environ.get("HERALD_LONG_UNTIL", "inf")):
        pytest.skip("left out, because the time for long tests was over")
