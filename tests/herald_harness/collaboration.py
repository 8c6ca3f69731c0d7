"""Fills a server with one of everything that belongs to user rooms, reactions, webhooks and push, and checks that it is kept.

    site = Workspace(start(push_origins=service.origin), service, receiver)
    before = site.describe()
    site.server = another_server
    assert site.describe() == before
    site.check_rules()"""

import base64
import hmac
from typing import Any
from urllib.parse import quote, urlsplit

from .http import Answer
from .outgoing_webhooks import Site, summary
from .push import PushService
from .receiver import Receiver
from .room_requests import path_of
from .server import Server
from .user_rooms import UserRoom, ask_as

THUMB = quote("👍")


class Workspace(Site):
    """alice and bob moderate @lunch. The other users are named after their state there, and alice blocks `removed`."""

    def __init__(self, server: Server, service: PushService, receiver: Receiver) -> None:
        super().__init__(server, "muted", "muted_and_left", "removed")
        self.service, self.receiver = service, receiver
        self.set("herald.rooms", "anyone")
        self._add_rooms()
        self._add_messages()
        self._add_webhooks()
        self.phone = service.subscribe(server, self["muted_and_left"].user)

    def _add_rooms(self) -> None:
        self.lunch = UserRoom.create(self, "alice", "lunch", "bob", "muted", "muted_and_left", "removed", topic="Where?")
        self.archived = UserRoom.create(self, "bob", "archived")
        UserRoom.create(self, "alice", "private", "bob", private=True)
        responses = [self.lunch.put("alice", "bob", moderator=True), self.lunch.put("alice", "muted", muted=True),
                     self.lunch.put("alice", "muted_and_left", muted=True), self.lunch.remove("alice", "removed"),
                     self.archived.change("bob", archived=True),
                     UserRoom.create(self, "bob", "former").change("bob", name="renamed")]
        assert all(response.status < 300 for response in responses), responses
        self.lunch.leave("muted_and_left")
        self.ask("DELETE", UserRoom.create(self, "alice", "deleted").path)

    def _add_messages(self) -> None:
        for room in "to=@lunch", "to=@private", "to=team", "to=@general", "with=bob":
            message = path_of(self.post("annotated", room)["name"])
            self.request("PUT", f"{message}/reactions/{THUMB}", login="bob")
            self.request("PUT", f"{message}/pin")
            self.request("PUT", f"/v1/notify?{room}", {"notify": "none"})
        for room in "team", "@general":
            self.ask("PUT", f"/v1/topic?to={room}", {"topic": f"The topic of {room}"})
        self.request("PUT", f"/v1/blocks/{self['removed'].uuid}")

    def _add_webhooks(self) -> None:
        self.ask("POST", "/v1/identities", {"login": "robot", "bot": True})
        self.hook_urls = {name: self.ask("POST", "/v1/webhooks", {"name": name, "to": "@lunch", "as": "robot"})["url"]
                          for name in ("incoming", "paused-incoming")}
        self.pause("paused-incoming")
        assert self.post_to_hook("incoming").status == 200
        self.secret = self.add("outgoing", self.receiver.url("/outgoing"), to="@lunch")
        self.add("paused-outgoing", self.receiver.url("/paused-outgoing"), to="@lunch")
        self.pause("paused-outgoing")
        self.add("accounts", self.receiver.url("/accounts"), accounts=True)
        self.post("first", "to=@lunch")
        self.await_saved("outgoing")

    def post_to_hook(self, name: str) -> Answer:
        return ask_as(self, None, "POST", urlsplit(self.hook_urls[name]).path, b"alert", token=None)

    def describe(self) -> dict[str, Any]:
        """Returns what an admin and the users read through the API, by reader and path."""
        members = [f"/v1/rooms/{room['uuid']}/members" for room in self.ask("GET", "/v1/rooms?all=true")["rooms"]]
        found = {path: self.ask("GET", path) for path in (
            "/v1/rooms?all=true", *members, "/v1/room-names", "/v1/webhooks", "/v1/identities?login=robot", "/v1/features")}
        for login in "alice", "bob", "muted", "removed":
            for path in "/v1/read", "/v1/rooms", "/v1/blocks", "/v1/messages":
                found[f"{login} {path}"] = self.request("GET", path, login=login)
        found["pins"] = self.request("GET", "/v1/messages?to=@lunch&pinned=true")
        found["/v1/push"] = self.service.device().sign_in(self.server, self["bob"].user).request("GET", "/v1/push").json
        return found

    def check_rules(self) -> None:
        """Checks the state that only a write reveals. This changes the server's data."""
        def post(login: str, room: str) -> Answer:
            return ask_as(self, login, "POST", f"/v1/activities?{room}", {"text": "refused"})
        self.lunch.join("muted_and_left")
        for login, room in ("muted", "to=@lunch"), ("muted_and_left", "to=@lunch"), ("bob", "to=@archived"):
            assert post(login, room).code == "not_a_speaker"
        assert self.lunch.put("removed", "removed").status == 403
        assert post("removed", "to=@private").code == "group_absent" and post("removed", "with=alice").code == "blocked"
        for name in "former", "deleted", "lunch":
            assert ask_as(self, "alice", "POST", "/v1/rooms", {"name": name}).code == "room_taken"
        assert (self.post_to_hook("incoming").status, self.post_to_hook("paused-incoming").status) == (200, 403)

    def await_delivered(self, *texts: str) -> None:
        """Waits until the webhook `outgoing` has sent each message once, signed with its original secret."""
        requests = self.receiver.wait(len(texts), "/outgoing")
        assert summary(requests) == [f"created {text}" for text in texts] and not self.receiver.sent_to("/paused-outgoing")
        for one in requests:
            signed = f"{one.headers['webhook-id']}.{one.headers['webhook-timestamp']}.".encode() + one.body
            signature = hmac.digest(base64.b64decode(self.secret.removeprefix("whsec_")), signed, "sha256")
            assert one.headers["webhook-signature"] == f"v1,{base64.b64encode(signature).decode()}"
