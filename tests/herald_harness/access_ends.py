"""The rows of "What ends access" in SECURITY.md, and the ways to cause each of them for a user of ways_in.py.

The site must have an admin in `chief`, and its MockProvider in `upstream`."""

import re
from collections.abc import Callable
from types import SimpleNamespace
from typing import Any

from .expiry import await_disabled
from .factors import credentials_of
from .lapses import let_lapse
from .names import new_secret
from .server import ROOT
from .ways_in import WaysIn


def read_access_table() -> dict[str, dict[str, bool]]:
    """Returns {event: {column: whether the way in still works, or the logout is sent}}."""
    section = (ROOT / "SECURITY.md").read_text().partition("\n## What ends access\n")[2].partition("\n#")[0]
    (_, *columns), *rows = (line.split(" | ") for line in re.findall(r"(?m)^\| (.+) \|$", section))
    meaning = {"Works": True, "**Ends**": False, "Sent": True, "None": False}
    return {event: {column: meaning[cell] for column, cell in zip(columns, cells, strict=True)} for event, *cells in rows}


def sign_out_in_application(site: Any, ways: WaysIn) -> None:
    assert site.visit("/oauth/logout", ways.cookie, id_token_hint=ways.tokens["Tokens"]["id_token"]).status == 200


def evict_session(site: Any, ways: WaysIn) -> None:
    for _ in range(20):
        ways.sign_in()


def revoke_grants(site: Any, ways: WaysIn) -> None:
    for grant in site.manage("GET", f"{ways.path}/grants")["grants"]:
        site.manage("DELETE", f"{ways.path}/grants/{grant['id']}")


def revoke_tokens(site: Any, ways: WaysIn) -> None:
    for column, app in ways.apps.items():
        assert site.post("/oauth/revoke", app, token=ways.tokens[column]["refresh_token"]).status == 200


def change_own_password(site: Any, ways: WaysIn) -> None:
    assert site.send(ways.sign_in(), "PATCH", ways.path, {"password": new_secret()}).status == 200


def reset_factors(site: Any, ways: WaysIn) -> None:
    site.manage("DELETE", credentials_of(ways.user))


def remove_factor(site: Any, ways: WaysIn) -> None:
    listed = site.manage("GET", credentials_of(ways.user))["credentials"]
    site.manage("DELETE", f"{credentials_of(ways.user)}/{next(one['id'] for one in listed if one['kind'] == 'totp')}")


def reset_unused_passkey(site: Any, ways: WaysIn) -> None:
    site.add_passkey(ways.user)
    reset_factors(site, ways)


def require_factor(site: Any, ways: WaysIn) -> None:
    for name in ways.web_names:
        site.control("app_modify", name=name, body={"second_factor": True})


def leave_group(site: Any, ways: WaysIn) -> None:
    site.manage("DELETE", f"/v1/groups/{ways.group['uuid']}/members/{ways.user.uuid}")


def admit_another_group(site: Any, ways: WaysIn) -> None:
    groups = [site.add_group()["name"]]
    for name in ways.app_names:
        site.control("app_modify", name=name, body={"groups": groups})


def delete_applications(site: Any, ways: WaysIn) -> None:
    for name in ways.app_names:
        site.control("app_delete", name=name)


def expire(site: Any, ways: WaysIn) -> None:
    site.change_user(ways.user, expires_at="2020-01-01")
    await_disabled(site, ways.user)


def convert_twice(site: Any, ways: WaysIn) -> None:
    for guest in True, False:
        site.change_user(ways.user, guest=guest)


def case(act: Callable[[Any, Any], object], also_ends: tuple[str, ...] = (), **setup: object) -> SimpleNamespace:
    """`also_ends` names ways that end although their column works. `setup` has further arguments of WaysIn."""
    return SimpleNamespace(act=act, also_ends=also_ends, setup=setup)


CONNECTIONS = ("open stream", "open TCP connection")
ENDS = {
    "Sign out, or revoke the session": {
        "sign out": case(lambda site, ways: site.sign_out(ways.cookie)),
        "sign out in an application": case(sign_out_in_application),
        "another user signs in": case(lambda site, ways: site.sign_in(site.chief, ways.cookie)),
        "revoke the session": case(lambda site, ways: site.manage("DELETE", f"{ways.path}/sessions/{ways.sid}")),
    },
    "Revoke all sessions, or reset second factors": {
        "revoke all sessions": case(lambda site, ways: site.manage("DELETE", f"{ways.path}/sessions")),
        "reset after a passkey": case(reset_factors, factor="passkey"),
        "reset after a password": case(reset_unused_passkey),
        "reset after a code": case(reset_factors, factor="code"),
    },
    "Revoke the sign-in to the application or site": {"revoke the grants": case(revoke_grants)},
    "New password or authenticator app": {
        "the user changes the password": case(change_own_password),
        "an admin sets the password": case(lambda site, ways: site.change_user(ways.user, password=new_secret()), factor="code"),
        "new authenticator app": case(lambda site, ways: site.enrol(ways.user)),
    },
    "The application requires a second factor that the session lacks or loses": {
        "require a factor after a password": case(require_factor),
        "remove a required factor": case(remove_factor, factor="code", second_factor=True),
    },
    "The user is no longer in an admitted group": {
        "leave the group": case(leave_group),
        "admit another group": case(admit_another_group),
    },
    "The user becomes a guest or a full user": {
        # The probe's TCP login asks for the public stream.
        "become a guest": case(lambda site, ways: site.change_user(ways.user, guest=True), (*CONNECTIONS, "TCP login")),
        "become a full user again": case(convert_twice, CONNECTIONS),
    },
    "Disable, expire, delete or erase the account": {
        "disable": case(lambda site, ways: site.change_user(ways.user, disabled=True)),
        "expire": case(expire),
        "delete": case(lambda site, ways: site.manage("DELETE", ways.path)),
        "erase": case(lambda site, ways: site.manage("POST", f"{ways.path}/erasure")),
    },
    "The account [lapses](docs/reference/account-lifecycle.md#lapses)": {
        "lapse": case(lambda site, ways: let_lapse(site, ways.user), factor="provider"),
    },
    "Newer sessions evict the session": {"evict": case(evict_session)},
    "The application revokes its token": {"revoke the tokens": case(revoke_tokens)},
    "Delete the application": {"delete the applications": case(delete_applications)},
}
HARMLESS = {
    "no event": case(lambda site, ways: None),
    "sign out in another browser": case(lambda site, ways: site.sign_out(ways.sign_in())),
    "require a factor after a passkey": case(require_factor, factor="passkey"),
}
