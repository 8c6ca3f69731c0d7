"""Creates and uses sign-up links over HTTP."""

from typing import Any

from .names import new_name
from .openid import Provider

PASSWORD = "a sign-up password"
REQUESTS = "/v1/signup-requests"


class Link:
    """A new link with these terms. `by` has the admin's credentials, and defaults to the site's token."""

    def __init__(self, site: Provider, by: dict[str, Any] | None = None, **terms: object) -> None:
        response = site.request("POST", "/v1/signups", terms, **by or {"token": site.admin})
        assert response.status == 201, response
        self.site, self.created = site, response.json
        self.id, self.secret = self.created["id"], self.created["url"].split("/#signup=")[1]

    def check(self) -> Any:
        return self.site.request("POST", "/v1/signups/check", {"signup": self.secret})

    def use(self, login: str = "", at: Provider | None = None, headers: Any = (), **fields: object) -> Any:
        body = {"login": login or new_name(), "password": PASSWORD, "signup": self.secret} | fields
        return (at or self.site).request("POST", "/v1/identities", body, headers=headers)

    def refusal(self) -> str:
        """Returns the reason with which both a check and a sign-up are refused."""
        check, use = self.check(), self.use()
        assert (check.status, check.json.get("code"), check.json) == (403, "signup_invalid", use.json), (check, use)
        return check.json["reason"]

    def listed(self) -> Any:
        links = self.site.manage("GET", "/v1/signups?limit=1000")["signups"]
        return next((link for link in links if link["id"] == self.id), None)


def waiting(site: Provider) -> list[str]:
    return [request["login"] for request in site.manage("GET", REQUESTS)["requests"]]


def members(site: Provider, group: dict[str, Any]) -> list[str]:
    return sorted(member["login"] for member in site.manage("GET", f"/v1/groups/{group['uuid']}/members")["members"])


def add_room(site: Provider, **fields: object) -> dict[str, Any]:
    """Returns a new user room in the form in which a link lists it."""
    room = site.manage("POST", "/v1/rooms", {"name": new_name()} | fields)
    return {field: room[field] for field in ("uuid", "name", "private")}


def rooms_of(site: Provider, account: dict[str, Any]) -> list[str]:
    return [room["name"] for room in site.manage("GET", f"/v1/rooms?user={account['uuid']}")["rooms"]]


def write_signups(site: Provider) -> None:
    """Makes every write that the API offers, and leaves a link and a request."""
    groups = [site.add_group()["uuid"]]
    direct, guarded = Link(site, groups=groups, approve=False), Link(site, groups=groups, approve=True, uses=3)
    assert direct.use().status == 201
    for method in "POST", "DELETE":
        site.manage(method, f"{REQUESTS}/{guarded.use().json['id']}")
    assert guarded.use().status == 202
    site.manage("DELETE", f"/v1/signups/{direct.id}")


def write_guest_signups(site: Provider) -> None:
    """Creates a guest at once and another by approval, and leaves a link and a request."""
    rooms = [add_room(site, private=private)["name"] for private in (False, True)]
    direct, guarded = (Link(site, guest=True, rooms=rooms, approve=approve, uses=3) for approve in (False, True))
    for account in direct.use().json, site.manage("POST", f"{REQUESTS}/{guarded.use().json['id']}"):
        assert account["guest"] and rooms_of(site, account) == rooms
    assert guarded.use().status == 202
