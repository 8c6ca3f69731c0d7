"""Times for expiry dates, and the state of accounts that have one."""

import time

from .clock import eventually
from .openid import Provider, User


def after(seconds: float) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%S.000Z", time.gmtime(time.time() + seconds))


def path_of(user: User) -> str:
    return f"/v1/identities/{user.uuid}"


def is_disabled(site: Provider, user: User) -> bool:
    return "disabled" in site.manage("GET", path_of(user))


def await_disabled(site: Provider, user: User) -> None:
    eventually(lambda: is_disabled(site, user), lambda: f"the account expires\n{site.server.log_text()}", 60)


def expire_another(site: Provider) -> None:
    """Returns once the server has looked for expired accounts, which shows that it has spared the others."""
    await_disabled(site, site.add_user(expires_at="2020-01-01"))


def delay_of(site: Provider) -> str:
    """Returns the cause of the problem `expiry`, or an empty text."""
    problems = site.control("status")["status"].get("problems", [])
    return "".join(problem["cause"] for problem in problems if problem["name"] == "expiry")


def await_delay(site: Provider, cause: str) -> None:
    eventually(lambda: cause in delay_of(site), lambda: f"the problem says {cause}\n{site.server.log_text()}")
