"""Sessions with a choice of "Keep me signed in", their lifetimes, and the settings that control them."""

import resource
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime
from typing import Any

from .clock import eventually
from .factors import Site, cookie_of
from .openid import SAME_ORIGIN, User

HOUR, DAY = 3600, 86400


def seconds_of(time: str) -> float:
    return datetime.fromisoformat(time).timestamp()


@contextmanager
def full_disk(server: Any) -> Iterator[None]:
    """Makes every write fail, so that the server keeps sign-ins and sign-outs in memory."""
    resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
    yield
    resource.prlimit(server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)


class Sessions(Site):
    def open(self, user: User, keep: bool, cookie: str = "") -> Any:
        """Signs in, over `cookie` if there is one, and returns the response."""
        response = self.request("POST", "/v1/sessions", {"login": user.login, "password": user.password, "keep": keep},
                                headers=SAME_ORIGIN | ({"Cookie": cookie} if cookie else {}))
        assert response.status == 201, response
        return response

    def keep(self, user: User, cookie: str = "") -> str:
        return cookie_of(self.open(user, True, cookie))

    def set_lifetime(self, name: str, value: str) -> Any:
        return self.request("PUT", f"/v1/settings/herald.session.{name}", value.encode(), token=self.admin)

    def listed(self, user: User) -> Any:
        """Returns the user's sessions without using them."""
        return self.request("GET", f"/v1/identities/{user.uuid}/sessions", token=self.admin).json["sessions"]

    def hours(self, user: User) -> list[int]:
        """Returns the hours from the sign-in to the end of each of the user's sessions."""
        return [round((seconds_of(one["until"]) - seconds_of(one["since"])) / HOUR) for one in self.listed(user)]

    def await_days(self, user: User, *days: float) -> None:
        eventually(lambda: self.hours(user) == [24 * count for count in days],
                   lambda: f"the sessions last {days} days: {self.listed(user)}")

    def await_earlier_writes(self) -> None:
        """A node applies its writes in order, so any extension that it has started is decided afterwards."""
        self.add_group()

    def await_lifetimes(self) -> None:
        eventually(lambda: "session_lifetimes" in self.request("GET", "/v1/features").json.get("features", []),
                   "every node supports session lifetimes")
