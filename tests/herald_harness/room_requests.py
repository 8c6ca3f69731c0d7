"""Publishes, deletes and reads room messages over HTTP, retrying while a cluster is unavailable.

The tests of failures and upgrades use these functions. A message is identified by its text."""

import base64
import itertools
import threading
from typing import Any

from .clock import eventually
from .cluster import Cluster, ask
from .rooms import Person
from .server import Server

Answer = tuple[int, Any]


def request(server: Server, person: Person, method: str, path: str, body: Any = None, key: str = "",
            seconds: float = 10) -> Answer:
    """Makes one attempt. Returns status 503 if the server does not respond."""
    headers = {"Authorization": "Basic " + base64.b64encode(f"{person.login}:{person.secret}".encode()).decode()}
    try:
        return ask(server, method, path, body, headers | ({"Idempotency-Key": key} if key else {}), seconds)
    except (OSError, ValueError):
        return 503, None


def settled(server: Server, person: Person, method: str, path: str, body: Any = None, key: str = "") -> Answer:
    """Repeats the request until its status is not 503."""
    answers: list[Answer] = []

    def attempt() -> bool:
        answers.append(request(server, person, method, path, body, key))
        return answers[-1][0] != 503
    eventually(attempt, lambda: f"{method} {path} is answered: {answers[-1]}\n{server.log_text()[-3000:]}", 60)
    return answers[-1]


def publish(server: Server, person: Person, text: str, room: str = "to=team", **fields: Any) -> Any:
    """Publishes with the text as the idempotency key, and returns the response."""
    status, answer = settled(server, person, "POST", f"/v1/activities?{room}", {"text": text} | fields, text)
    assert status == 202, answer
    return answer


def path_of(name: list[Any]) -> str:
    return f"/v1/activities/{name[0]}/{name[1]}"


def history(server: Server, person: Person, room: str = "to=team") -> list[Any]:
    """Returns all messages of the room that the user can read, oldest first."""
    messages: list[Any] = []
    after = 0
    while after is not None:
        status, page = settled(server, person, "GET", f"/v1/messages?{room}&limit=1000&after={after}")
        assert status == 200, page
        messages += page["messages"]
        after = page.get("next") if page["messages"] else None
    return messages


def texts(server: Server, person: Person, room: str = "to=team") -> list[str]:
    return [message["activity"]["text"] for message in history(server, person, room)]


def await_texts(server: Server, person: Person, expected: list[str], room: str = "to=team") -> None:
    eventually(lambda: texts(server, person, room) == expected,
               lambda: f"{person.login} reads {expected[:20]}, not {texts(server, person, room)[:20]}\n"
                       f"{server.log_text()[-3000:]}", 60)


class Publisher(threading.Thread):
    """Publishes at the nodes in turn, without keys as an old client does, and records what was acknowledged."""

    def __init__(self, cluster: Cluster, person: Person) -> None:
        super().__init__(daemon=True)
        self.cluster, self.person = cluster, person
        self.acknowledged: list[str] = []
        self.stopping = threading.Event()
        self.start()

    def run(self) -> None:
        for number in itertools.count():
            if self.stopping.wait(0.02):
                return
            living, text = self.cluster.living(), f"{self.person.login} {number}"
            if request(living[number % len(living)], self.person, "POST", "/v1/activities?to=team", {"text": text})[0] == 202:
                self.acknowledged.append(text)

    def await_more(self) -> None:
        wanted = len(self.acknowledged) + 10
        eventually(lambda: len(self.acknowledged) >= wanted, "more messages are acknowledged", 60)

    def close(self) -> None:
        self.stopping.set()
        self.join()
