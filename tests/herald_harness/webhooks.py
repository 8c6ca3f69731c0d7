"""Creates rooms, bots and webhooks, and posts through incoming webhooks."""

from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

from .http import Answer, Http
from .names import new_name
from .openid import Provider, User
from .server import reserve_port

# The port is reserved and nothing listens on it, so an event that a test causes by the way reaches no other program.
UNUSED_ORIGIN = f"http://127.0.0.1:{reserve_port()}"
UNUSED_URL = f"{UNUSED_ORIGIN}/unused"


@dataclass
class Incoming:
    """An incoming webhook of a group that has one member."""

    site: Provider
    name: str
    url: str
    bot: dict[str, Any]
    group: dict[str, Any]
    reader: User

    @property
    def path(self) -> str:
        return urlsplit(self.url).path

    def post(self, body: object, **headers: Any) -> Answer:
        with Http(self.site.server) as http:
            response: Answer = http.request("POST", self.path, body, **headers)
        return response

    def messages(self) -> list[Any]:
        """Returns the room's messages, oldest first."""
        response = self.site.request("GET", f"/v1/messages?to={self.group['uuid']}&after=0",
                                     user=(self.reader.login, self.reader.password))
        assert response.status == 200, response
        return list(response.json["messages"])

    def texts(self) -> list[str]:
        return [message["activity"]["object"]["content"] for message in self.messages()]


def add_bot(site: Provider) -> dict[str, Any]:
    return dict(site.manage("POST", "/v1/identities", {"login": new_name("bot"), "bot": True}))


def add_incoming(site: Provider) -> Incoming:
    reader, bot = site.add_user(), add_bot(site)
    group = site.add_group(reader)
    webhook = site.manage("POST", "/v1/webhooks", {"name": new_name("hook"), "to": group["name"], "as": bot["login"]})
    return Incoming(site, webhook["name"], webhook["url"], bot, group, reader)


def listed(site: Provider, name: str) -> Any:
    """Returns the webhook's entry in the list, or None."""
    return next((one for one in site.manage("GET", "/v1/webhooks")["webhooks"] if one["name"] == name), None)
