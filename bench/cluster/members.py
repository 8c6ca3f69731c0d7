"""The members that scripts/bench measures: those of scripts/cluster.py, with data of their own."""

import http.client
import itertools
import json
import os
import pathlib
import signal
import subprocess
import sys
import time
from collections.abc import Sequence

from shared.common import BUILD, ROOT, Failed

PORT = 4800
MEMBERS = 3
PATIENCE = 30.0


class Members:
    def __init__(self, folder: pathlib.Path, prefix: Sequence[str] = (), program: str = str(ROOT / BUILD / "heraldd"),
                 port: int = PORT) -> None:
        self.port = port
        """prefix: what each command is started with."""
        self.folder, self.prefix = folder, prefix
        self.environment = os.environ | {"CLUSTER_FOLDER": str(folder), "CLUSTER_PORT": str(port),
                                         "HERALDD": program, "HERALD_REGISTERS_PER_MINUTE": "0",
                                         "HERALD_CONNECTIONS_PER_ADDRESS": "0", "HERALD_OPEN": "yes"}
        self.logins = itertools.count()

    def do(self, *words: str) -> float:
        """One command of it; how long it took, in seconds."""
        began = time.monotonic()
        done = subprocess.run([*self.prefix, sys.executable, "-B", str(ROOT / "scripts" / "cluster.py"), *words], text=True,
                              env=self.environment, capture_output=True, check=False)
        if done.returncode != 0:
            raise Failed(f"scripts/cluster {' '.join(words)}: {done.stderr.strip()}")
        seconds = time.monotonic() - began
        if words[0] in ("up", "heal"):
            self.share_priority()
        return seconds

    def share_priority(self) -> None:
        """Applies --urgent to the nodes. Each runs in its own session, which the kernel may schedule as a group."""
        nice = os.getpriority(os.PRIO_PROCESS, 0)
        for number in range(1, MEMBERS + 1):
            group = pathlib.Path(f"/proc/{self.pid(number)}/autogroup")
            if nice < 0 and group.exists():
                group.write_text(str(nice), encoding="ascii")

    def pid(self, number: int) -> int:
        return int((self.folder / str(number) / "pid").read_text(encoding="utf-8"))

    def kill(self, number: int) -> None:
        os.kill(self.pid(number), signal.SIGKILL)

    def create(self, number: int, login: str) -> bool:
        """Whether the member says that it is done."""
        connection = http.client.HTTPConnection("127.0.0.1", self.port + 10 * number + 1, timeout=PATIENCE)
        try:
            connection.request("POST", "/v1/identities", json.dumps({"login": login}),
                               {"Content-Type": "application/json", "Idempotency-Key": f"{login}, which is made once"})
            return connection.getresponse().status == 201
        except (OSError, http.client.HTTPException):
            return False
        finally:
            connection.close()

    def next_create(self, without: int) -> float:
        """Seconds until an account is made through one of the others."""
        others = itertools.cycle(number for number in range(1, MEMBERS + 1) if number != without)
        login, began = f"user{next(self.logins)}", time.monotonic()
        while not self.create(next(others), login):
            if time.monotonic() - began > PATIENCE:
                raise Failed(f"no write succeeded within {PATIENCE:.0f} s after node {without} was killed")
        return time.monotonic() - began
