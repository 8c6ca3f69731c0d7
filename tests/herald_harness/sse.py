"""A subscriber that receives messages as Server-Sent Events."""

import json
from urllib.request import Request, urlopen

from .clock import Deadline
from .http import validate


class Reader:
    """Begins at `place`, as a browser says it, or where `query` says."""

    def __init__(self, server, query="", place="", port=None, host="127.0.0.1", **headers):
        self.place = place
        headers |= {"Last-Event-ID": place} if place else {}
        address = f"http://{host}:{port or server.http_port}/v1/activities{query}"
        self.answer = urlopen(Request(address, headers=headers), timeout=Deadline().seconds)

    def event(self):
        """The next one that says something: (what, data). None at the end."""
        event, deadline = {}, Deadline()
        while line := self.answer.readline().decode():
            assert not (line.startswith(":") and deadline.passed()), "the stream carries only keepalive comments"
            name, _, value = line.rstrip("\n").partition(": ")
            event[name] = value
            if line != "\n":
                continue
            self.place = event.get("id", self.place)
            if "data" in event:
                data = json.loads(event["data"])
                validate("MessageEvents", {event.get("event", "message"): data})
                return event.get("event", "heard"), data
            event = {}
        return None

    def begun(self):
        """Until it has its first place."""
        while not self.place:
            line = self.answer.readline().decode()
            assert line, "ended before it began"
            self.place = line.partition("id: ")[2].strip()
        return self

    def numbers(self, count):
        """`n` of the next activities."""
        heard = [self.event() for _ in range(count)]
        assert all(what == "heard" for what, _ in heard), heard
        return [data["activity"]["n"] for _, data in heard]

    def close(self):
        self.answer.close()
