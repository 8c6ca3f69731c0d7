"""Counts the skipped tests by reason, and decides which skips fail a run in CI."""

import collections
import re
from typing import NamedTuple

PREFIX = "this machine lacks "  # herald_harness/needs.py starts its reasons with this.
STRICT = "HERALD_FULL_MACHINE"  # .ci/run sets this variable, because its machine must be able to run every test.


class Skip(NamedTuple):
    test: str
    reason: str

    def is_fault_of_machine(self) -> bool:
        """Returns whether a namespace, root, etcd or a package of tests/packages is missing."""
        return self.reason.startswith(PREFIX)


def printed_reason(output: str) -> str:
    """Returns the reason that a unit test printed before it skipped itself."""
    found = re.search(r"(?m)^skipped: (.+)", output)
    return found[1] if found else "no reason given"


def of_cmocka(program: str, output: str) -> list[Skip]:
    """Returns the skipped cases in the standard output of a cmocka program."""
    cases = (case.partition("\n") for case in output.split("[ RUN      ] ")[1:])
    return [Skip(f"{program} {name}", printed_reason(text)) for name, _, text in cases if f"[  SKIPPED ] {name}\n" in text]


def summary(skips: list[Skip]) -> list[str]:
    """Returns a line for each reason, starting with the most frequent."""
    counts = collections.Counter(skip.reason.partition("\n")[0] for skip in skips)
    return [f"skipped: {count:4}  {reason}" for reason, count in counts.most_common()]
