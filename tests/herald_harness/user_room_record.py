"""The record of a story in user rooms (user_room_story.py), and its checker, which does no I/O.

Members read a room's whole past, so a user may learn of an event if they were a member at any time between the event's
start and the moment at which they saw it. A response to a linearizable read counts as an event that starts with its
request."""

import json
import math
import re
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

from .message_story import Membership, Sent

OPEN, PRIVATE = "lunch", "secret"
EMOJI = "👍"
# The events of each transport that the story causes in every round.
TRANSPORTS = {"sse": ("room", "edited", "updated", "typing"), "websocket": ("room", "edited", "updated", "typing"),
              "tcp": ("room", "edited")}
READS = ("history", "search", "read", "rooms")
# The channels that must be shown to work. The check for leaks also covers every other event, and the private room's members.
CHANNELS = (*(f"{transport} {event}" for transport, events in TRANSPORTS.items() for event in events), *READS, "push")


@dataclass
class Sighting:
    """An event, a push or a successful response that a user has received."""

    login: str
    channel: str
    data: Any
    seen: float
    requested: float = -math.inf  # Only a read has this time.


@dataclass
class Record:
    rooms: dict[str, str] = field(default_factory=dict)  # the UUID of each name
    sent: dict[str, Sent] = field(default_factory=dict)  # A text is "ROOM-NUMBER".
    reactions: dict[int, float] = field(default_factory=dict)  # when the only reaction to each message began
    edits: dict[int, float] = field(default_factory=dict)  # when the only edit of each message began
    typists: dict[str, float] = field(default_factory=dict)  # when each user, by UUID, began to type
    periods: dict[tuple[str, str], list[Membership]] = field(default_factory=dict)  # by login and room
    sightings: list[Sighting] = field(default_factory=list)
    deliveries: dict[str, list[tuple[str, Any]]] = field(default_factory=dict)  # `webhook-id` and body, by the webhook's room

    def ids(self, *rooms: str) -> list[int]:
        return sorted(sent.id for text, sent in self.sent.items() if text.startswith(rooms))

    def events(self, login: str, channel: str) -> list[Any]:
        return [one.data for one in self.sightings if (one.login, one.channel) == (login, channel)]

    def delivered(self, room: str) -> list[int]:
        """Returns the IDs of the new messages that the room's webhook has delivered, each at its first arrival."""
        return list(dict.fromkeys(body["data"]["id"] for _, body in self.deliveries[room] if body["type"] == "message.created"))

    def reveals(self, sighting: Sighting) -> Iterator[tuple[str, float]]:
        """Yields each room whose contents or membership the sighting reveals, with the start of the revealed event."""
        data = sighting.data
        if sighting.channel == "rooms":  # Every user may know of an open room.
            data = [room for room in data.get("rooms", [data]) if room["joined"] or room["uuid"] != self.rooms[OPEN]]
        text, began = json.dumps(data), sighting.requested
        if sighting.channel.endswith(" updated"):
            began = self.reactions.get(data["id"], began)
        if sighting.channel.endswith(" edited"):
            began = self.edits.get(data.get("message", data.get("id")), began)
        if sighting.channel.endswith(" typing"):
            began = self.typists[data["author"]]
        for room, uuid in self.rooms.items():
            if uuid in text or f"@{room}" in text:
                yield room, began
            for message in re.findall(rf"\b{room}-\d+", text):
                yield room, max(began, self.sent[message].began)

    def _check_privacy(self) -> None:
        for one in self.sightings:
            for room, began in self.reveals(one):
                periods = self.periods.get((one.login, room), [])
                assert any(period.adding < one.seen and began < period.removed for period in periods), \
                    f"leaked: {one.login} is not in @{room}, but got through {one.channel}: {one.data}"

    def _check_subscriber(self) -> None:
        for transport, events in TRANSPORTS.items():
            ids = [event["id"] for event in self.events("stay", f"{transport} room") if event.get("group") in self.rooms.values()]
            _check_sequence(f"the {transport} subscriber", ids, self.ids(OPEN, PRIVATE))
            if "updated" not in events:
                continue
            updated = {event["id"] for event in self.events("stay", f"{transport} updated")
                       if [one["emoji"] for one in event["reactions"]] == [EMOJI]}
            assert updated >= self.reactions.keys(), f"lost: {transport} lacks the reactions to {self.reactions.keys() - updated}"

    def _check_webhook(self, room: str) -> None:
        """A failover may repeat deliveries, which the receiver recognizes by their `webhook-id`."""
        who, deliveries = f"the receiver of @{room}", self.deliveries[room]
        types = {body["type"] for _, body in deliveries}
        assert types <= {"message.created", "message.edited"}, f"invented: {who} got {types}"
        assert {body["data"]["id"] for _, body in deliveries} <= set(self.ids(room)), f"leaked: {who} got another room's message"
        _check_sequence(who, self.delivered(room), self.ids(room))
        keys = {(key, body["type"], body["data"]["id"]) for key, body in deliveries}
        assert len(keys) == len({one[0] for one in keys}) == len({one[1:] for one in keys}), \
            f"doubled: {who} got events and webhook-ids that do not correspond"

    def _check_coverage(self) -> None:
        """The silence of a channel towards others means something only if the channel works for a member."""
        seen = {(one.channel, room) for one in self.sightings if one.login == "guest" for room, _ in self.reveals(one)}
        unused = {(channel, room) for channel in CHANNELS for room in self.rooms} - seen
        assert not unused, f"unproven: guest never got {sorted(unused)}"

    def check(self) -> None:
        self._check_privacy()
        self._check_subscriber()
        for room in self.rooms:
            self._check_webhook(room)
        self._check_coverage()


def _check_sequence(who: str, received: list[int], expected: list[int]) -> None:
    assert len(set(received)) == len(received), f"doubled: {who} got a message twice"
    assert set(received) >= set(expected), f"lost: {who} never got {sorted(set(expected) - set(received))}"
    assert set(received) == set(expected), f"invented: {who} got {sorted(set(received) - set(expected))}"
    assert received == expected, f"reordered: {who} got messages out of order"
