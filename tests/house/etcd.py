"""The etcd that tests run: Debian's package, unpacked as the servers are that measurements compare Herald with. It is
neither installed nor started as a service.

    etcd.py     prints the program's path: HERALD_ETCD=$(./scripts/env python3 -B tests/house/etcd.py)
"""

import os
import shutil
import sys

from sources import ROOT

VARIABLE = "HERALD_ETCD"


def provide() -> str:
    """Sets HERALD_ETCD for the programs that are run from now on, unless it is set, and puts its folder into PATH, where
    heraldd looks for it. Where none can be had it is empty, and their tests skip themselves; then this says why."""
    if VARIABLE in os.environ:
        return ""
    if os.environ.get("IN_HERALD_ROOT") and (unpacked := shutil.which("etcd")):  # An unpacked root includes etcd.
        os.environ[VARIABLE] = unpacked
        return ""
    sys.path.append(str(next((ROOT / "bench").rglob("peers.py")).parent))
    import peers
    os.environ[VARIABLE] = ""
    try:
        program = peers.fetch("etcd-server", lambda text: print(text, file=sys.stderr)).program("etcd")
        os.environ[VARIABLE] = program
        os.environ["PATH"] += os.pathsep + os.path.dirname(program)
    except peers.Unavailable as fault:
        return f"no etcd: {fault}"
    return ""


if __name__ == "__main__":
    WHY = provide()
    print(WHY or os.environ[VARIABLE])
    sys.exit(1 if WHY else 0)
