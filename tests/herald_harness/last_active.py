"""A calendar for servers, and the days of last activity on their disks."""

import re
import sqlite3
import time
from contextlib import closing
from pathlib import Path

from .clock import eventually
from .http import Http
from .lifetimes import DAY, HOUR
from .places import WallClock
from .server import Server


class Calendar:
    """Servers that get `env` start at 01:00 UTC on day 0, which is tomorrow. No test therefore meets a real midnight."""

    def __init__(self, folder: Path) -> None:
        self._clock, self._began = WallClock(folder), int(time.time())
        self.env, self.first_day = self._clock.env, self._began // DAY + 1
        self.go_to(0)

    def go_to(self, day: int, hour: int = 1, minute: int = 0) -> int:
        """Returns the seconds by which the servers are now ahead."""
        ahead = (self.first_day + day) * DAY + hour * HOUR + minute * 60 - self._began
        self._clock.jump(ahead)
        return ahead

    def days(self, server: Server) -> dict[str, int]:
        """Returns the day of each login that has one."""
        with closing(sqlite3.connect(f"file:{server.directory}/state.db?mode=ro", uri=True)) as database:
            return dict(database.execute("SELECT login, day - ? FROM last_active LEFT JOIN accounts ON created = account",
                                         (self.first_day,)))

    def await_days(self, server: Server, expected: dict[str, int]) -> None:
        eventually(lambda: self.days(server) == expected, lambda: f"the days are {expected}, and not {self.days(server)}")


def count_writes(server: Server, token: str, outcome: str = "done") -> int:
    with Http(server) as http:
        metrics = http.request("GET", "/metrics", token=token).body.decode()
    return int(re.findall(rf'^herald_proposals_total{{outcome="{outcome}"}} (\d+)', metrics, re.M)[0])
