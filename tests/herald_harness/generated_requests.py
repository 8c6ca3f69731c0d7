"""Generates requests for every operation of docs/openapi.yaml, and checks the properties of their responses.

Each operation starts from its *usual* request, which is the document's example with real objects (api_objects.py) and must
succeed. The other requests are variants of it, so the server refuses an invalid variant because of its one fault."""

import contextlib
import itertools
import json
import random
import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import Any
from urllib.parse import quote

from .api_objects import ARGUMENTS, PRINCIPALS, VALUES, Objects, Site
from .avatars import png
from .http import Answer, Http, check_answer, encode_request, published_openapi
from .schema_values import Generator, Schema, matches, near_misses

# These operations get every kind of request, but cannot succeed because the server is not a node of a cluster.
NEVER_SUCCEED = {"getCluster", "makeJoinToken", "removeMember"}
# Released servers accept invalid values of these parameters and fields, so clients may depend on that.
TOLERATED = {
    "metrics": {"Herald-Consistency"},  # Metrics that need no credentials do not read the database.
    "getAvatar": {"v"},  # It only distinguishes addresses for caches.
    "addCredential": {"passkey"},  # Only the kind `passkey` reads it.
    "postToWebhook": {"text", "blocks", "attachments"},  # A webhook posts the parts that it understands.
}

WEBSOCKET = {"Connection": "Upgrade", "Upgrade": "websocket", "Sec-WebSocket-Version": "13", "Sec-WebSocket-Key": "A" * 22 + "=="}
DAMAGE = [b"\xff", b"\xc3", b"\xed\xa0\x80", b"\xc0\xaf", b"\0", b"\\ud800", b'"', b"[" * 300, b",", b"e999"]
NO_BODY = object()  # None is JSON's null.


@dataclass(frozen=True)
class Request:
    principal: str
    arguments: dict[str, Any]  # the parameters in the path, the query and the headers
    body: Any
    media: str | None


def as_bytes(value: Any) -> bytes:
    return value if isinstance(value, bytes) else (value if isinstance(value, str) else json.dumps(value)).encode()


def as_body(value: Any) -> bytes:
    return value if isinstance(value, bytes) else json.dumps(value, ensure_ascii=False).encode()


class Operation:
    """Generates and sends the requests of one operation."""

    def __init__(self, site: Site, path: str, method: str, seed: float) -> None:
        self.spec = published_openapi()["paths"][path][method]
        self.site, self.path, self.method, self.name = site, path, method.upper(), self.spec["operationId"]
        self.parameters = {parameter["name"]: parameter for parameter in self.spec.get("parameters", [])}
        self.content = self.spec.get("requestBody", {}).get("content", {})
        self.schema: Schema | None = self.content.get("application/json", {}).get("schema")
        schemes = [next(iter(requirement), None) for requirement in self.spec.get("security") or [{}]]
        self.principals = [name for name, (scheme, _) in PRINCIPALS.items() if scheme in schemes]
        self.dice = random.Random(f"{seed} {self.name}")
        self.generator = Generator(self.dice, self._known)
        self.objects = Objects(site)
        self.sent = 0

    def _known(self, name: str) -> Any:
        return VALUES[name](self.objects) if name in VALUES else None

    # --- generating -----------------------------------------------------------------------------------------
    def usual(self, principal: str) -> Request:
        given = ARGUMENTS[self.name](self.objects) if self.name in ARGUMENTS else {}
        arguments = {name: value for name, value in given.items() if name in self.parameters}
        for before, segment in itertools.pairwise(self.path.split("/")):
            if (name := segment.strip("{}")) != segment and name not in arguments:
                arguments[name] = self._known(f"{before}/{segment}") or self.parameters[name]["schema"].get("enum", ["a"])[0]
        if not self.content:
            return Request(principal, arguments, NO_BODY, None)
        media, content = next(iter(self.content.items()))
        example = content.get("example", png())
        body = {name: given.get(name, value) for name, value in example.items()} if self.schema else as_bytes(example)
        return Request(principal, arguments, body, media)

    def valid(self, usual: Request) -> Request:
        """Returns a random request that matches the document. Its principal may lack the permission."""
        dice, arguments, body = self.dice, dict(usual.arguments), usual.body
        for name, parameter in self.parameters.items():
            if dice.random() < (2 / (len(self.parameters) + 2) if parameter["in"] == "query" else 0.1):
                arguments[name] = self.generator.valid(parameter["schema"], name)
        if self.schema:
            body = self.generator.valid(self.schema, usual=body)
        elif self.content and dice.random() < 0.5:
            body = self.generator.text().encode()
        principal = usual.principal if dice.random() < 0.6 else dice.choice(list(PRINCIPALS))
        return Request(principal, arguments, body, dice.choice(list(self.content) or [None]))

    def damaged(self, request: Request) -> Request:
        """Inserts bytes into the body or a parameter, and may cut off the rest. The result may still be valid."""
        def damage(data: bytes) -> bytes:
            at = self.dice.randint(0, len(data))
            return data[:at] + self.dice.choice(DAMAGE) + (data[at:] if self.dice.random() < 0.8 else b"")
        if not self.parameters or (self.content and self.dice.random() < 0.7):
            return replace(request, body=damage(as_body(request.body if self.content else {})))
        name = self.dice.choice(list(self.parameters))
        return replace(request, arguments=request.arguments | {name: damage(as_bytes(request.arguments.get(name, "")))})

    def invalid(self, usual: Request) -> Iterator[Request]:
        """Yields, in random order, every variant that breaks one rule of the document."""
        tolerated = TOLERATED.get(self.name, ())
        variants = [(name, value) for name, parameter in self.parameters.items() if name not in tolerated
                    for value in near_misses(parameter["schema"], None)]
        if self.schema:
            variants += [(None, body) for body in near_misses(self.schema, usual.body, tolerated)]
        self.dice.shuffle(variants)
        for name, value in variants:
            if name is None:
                if not matches(self.schema, value):
                    yield replace(usual, body=value)
            elif not any(matches(self.parameters[name]["schema"], form) for form in (value, as_bytes(value).decode())):
                yield replace(usual, arguments=usual.arguments | {name: value})

    # --- sending --------------------------------------------------------------------------------------------
    def encode(self, request: Request) -> bytes:
        path, query = self.path, []
        headers = PRINCIPALS[request.principal][1](self.objects) | (WEBSOCKET if "101" in self.spec["responses"] else {})
        for name, value in request.arguments.items():
            data, place = as_bytes(value), self.parameters[name]["in"]
            if place == "path":
                path = path.replace(f"{{{name}}}", quote(data, safe=""))
            elif place == "query":
                query.append(f"{name}={quote(data, safe='')}")
            else:  # The fuzzers test the syntax of HTTP.
                headers[name] = re.sub(r"[\0-\x1f\x7f]", "?", data.decode(errors="replace"))
        if request.media:
            headers["Content-Type"] = request.media
        target = f"{path}?{'&'.join(query)}" if query else path
        return encode_request(self.method, target, None if request.body is NO_BODY else as_body(request.body), headers)

    @contextlib.contextmanager
    def reporting(self, data: bytes) -> Iterator[None]:
        try:
            yield
        except Exception as error:
            error.add_note(f"{self.name} was sent {data!r}")
            raise

    def exchange(self, data: bytes) -> Answer:
        """Sends a request, and checks the properties of every response. It reads only the head of an endless stream."""
        self.sent += 1
        with self.reporting(data), Http(self.site.server) as http:
            http.send(data)
            response = http.head()
            media = response.header("content-type") or ""
            if not media.startswith("text/event-stream"):
                http.read_body(response)
            assert response.status != 500, response
            if re.match("text/|.*(json|yaml)", media):
                response.body.decode("utf-8")
            check_answer(self.method, data.split()[1].decode(), response)
        return response

    def send(self, request: Request, statuses: range = range(100, 600)) -> Answer:
        data = self.encode(request)
        response = self.exchange(data)
        with self.reporting(data):
            assert response.status in statuses, response
        return response

    def renewed(self, usual: Request) -> Request:
        """Returns the usual request for new objects if a success may have changed the present ones."""
        if self.method == "GET":
            return usual
        self.objects = Objects(self.site)
        return self.usual(usual.principal)

    # --- the properties -------------------------------------------------------------------------------------
    def find_success(self) -> Request:
        """Returns the usual request of the first principal for which it succeeds."""
        refusals = {}
        for principal in self.principals:
            response = self.send(usual := self.usual(principal))
            if response.status < 300:
                assert self.name not in NEVER_SUCCEED, f"remove {self.name} from NEVER_SUCCEED"
                return self.renewed(usual)
            refusals[principal] = response.body
        assert self.name in NEVER_SUCCEED, f"{self.name} never succeeds; add its objects to api_objects.py: {refusals}"
        return self.usual(self.principals[0])

    def check(self, invalid: int | None, valid: int, damaged: int, rounds: int = 1) -> None:
        """Sends these numbers of requests, where None means all. Each round of valid and damaged requests has new objects."""
        usual = self.find_success()
        if "nobody" not in self.principals:
            self.send(replace(usual, principal="nobody"), range(401, 402))
        for request in itertools.islice(self.invalid(usual), invalid):
            self.send(request, range(400, 500))
        for number in range(rounds):
            usual = self.renewed(usual) if number else usual
            requests = [self.valid(usual) for _ in range(valid)] + [self.damaged(self.valid(usual)) for _ in range(damaged)]
            # Encoding creates credentials, so it must precede a request that deletes their user.
            for data in [self.encode(request) for request in requests]:
                self.exchange(data)


def operations(site: Site, dice: random.Random) -> list[Operation]:
    seed = dice.random()
    return [Operation(site, path, method, seed) for path, methods in published_openapi()["paths"].items() for method in methods]
