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
TRANSPORTS = ("sse", "websocket")
READS = ("history", "search", "read", "rooms")
# Every way in which a user can learn of a room.
CHANNELS = (*(f"{transport} {event}" for transport in TRANSPORTS for event in ("room", "updated", "typing")), *READS)


@dataclass
class Sighting:
    """An event or a successful response that a user has received."""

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
    typists: dict[str, float] = field(default_factory=dict)  # when each user, by UUID, began to type
    periods: dict[tuple[str, str], list[Membership]] = field(default_factory=dict)  # by login and room
    sightings: list[Sighting] = field(default_factory=list)
    deliveries: list[tuple[str, Any]] = field(default_factory=list)  # `webhook-id` and body; the webhook covers OPEN

    def ids(self, *rooms: str) -> list[int]:
        return sorted(sent.id for text, sent in self.sent.items() if text.startswith(rooms))

    def events(self, login: str, channel: str) -> list[Any]:
        return [one.data for one in self.sightings if (one.login, one.channel) == (login, channel)]

    def delivered(self) -> list[int]:
        """Returns the IDs of the messages that the receiver has got, each at its first arrival."""
        return list(dict.fromkeys(body["data"]["id"] for _, body in self.deliveries if body["type"] == "message.created"))

    def reveals(self, sighting: Sighting) -> Iterator[tuple[str, float]]:
        """Yields each room whose contents or membership the sighting reveals, with the start of the revealed event."""
        data = sighting.data
        if sighting.channel == "rooms":  # Every user may know of an open room.
            data = [room for room in data.get("rooms", [data]) if room["joined"] or room["uuid"] != self.rooms[OPEN]]
        text, began = json.dumps(data), sighting.requested
        if sighting.channel.endswith(" updated"):
            began = self.reactions.get(data["id"], began)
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
        for transport in TRANSPORTS:
            ids = [event["id"] for event in self.events("stay", f"{transport} room") if event.get("group") in self.rooms.values()]
            _check_sequence(f"the {transport} subscriber", ids, self.ids(OPEN, PRIVATE))
            updated = {event["id"] for event in self.events("stay", f"{transport} updated")
                       if [one["emoji"] for one in event["reactions"]] == [EMOJI]}
            assert updated >= self.reactions.keys(), f"lost: {transport} lacks the reactions to {self.reactions.keys() - updated}"

    def _check_webhook(self) -> None:
        """A failover may repeat deliveries, which the receiver recognizes by their `webhook-id`."""
        types = {body["type"] for _, body in self.deliveries}
        assert types <= {"message.created"}, f"invented: the receiver got {types}"
        assert not set(self.delivered()) - set(self.ids(OPEN)), "leaked: the receiver got a message of another room"
        _check_sequence("the receiver", self.delivered(), self.ids(OPEN))
        pairs = {(key, body["data"]["id"]) for key, body in self.deliveries}
        assert len(pairs) == len(dict(pairs)) == len(self.delivered()), "doubled: messages and webhook-ids do not correspond"

    def _check_coverage(self) -> None:
        """The silence of a channel towards others means something only if the channel works for a member."""
        seen = {(one.channel, room) for one in self.sightings if one.login == "guest" for room, _ in self.reveals(one)}
        unused = {(channel, room) for channel in CHANNELS for room in self.rooms} - seen
        assert not unused, f"unproven: guest never got {sorted(unused)}"

    def check(self) -> None:
        self._check_privacy()
        self._check_subscriber()
        self._check_webhook()
        self._check_coverage()


def _check_sequence(who: str, received: list[int], expected: list[int]) -> None:
    assert len(set(received)) == len(received), f"doubled: {who} got a message twice"
    assert set(received) >= set(expected), f"lost: {who} never got {sorted(set(expected) - set(received))}"
    assert set(received) == set(expected), f"invented: {who} got {sorted(set(received) - set(expected))}"
    assert received == expected, f"reordered: {who} got messages out of order"
