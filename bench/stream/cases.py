"""The cases of scripts/bench fanout. In each round, a case runs once with each of its systems."""

import dataclasses

from shared.common import HERALD, LIMIT, PLAIN

NATS, REDIS, BUN = "nats", "redis", "bun"
SSE = "herald-sse"      # Herald with SSE subscribers. It counts as a system, so that it is paired with Herald's WebSocket.
SYSTEMS = (HERALD, SSE, BUN, NATS, REDIS, LIMIT)
TCP = (HERALD, NATS, REDIS, LIMIT)
# The load generator's dialect for each system, over TCP and over WebSocket.
DIALECTS = {HERALD: "seed004", LIMIT: "bare", NATS: "nats", REDIS: "redis"}
WEB_DIALECTS = {HERALD: "seed004-web", SSE: "sse", BUN: "seed004-web"}
STALLED = "stalled"     # the variant with an additional subscriber that never reads
CURSORS = "cursors"     # the variant in which TCP clients ask for cursors, and its dialect
COOKIE, TOKEN = "cookie", "token"
SIZE = 300              # bytes per message


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    kind: str = "load"             # load, idle, stuck or post
    readers: int = 100
    publishers: int = 1
    rooms: int = 0                 # Subscribers and publishers are divided among the rooms. 0 means the public stream.
    window: int = 256
    rate: float = 0                # messages per second; 0 keeps the window full
    servers: int = 1
    pinned: bool = True            # The servers run on core 0, and the load generator on core 1.
    web: bool = False              # The clients use WebSocket or SSE instead of TCP.
    tls: bool = False
    credential: str = ""           # of publishers over HTTP: COOKIE or TOKEN
    systems: tuple = TCP
    variants: tuple = (PLAIN,)
    repeats: int = 1               # in each round
    once: bool = False             # The case measures memory, which needs a new server, so it runs only in the first round.
    usual: bool = True             # The case runs without --all.
    quick: bool = False

    def dialect(self, system, variant):
        if self.kind == "post":
            return "post"
        if self.rooms and system == HERALD:
            return "rooms"
        return CURSORS if variant == CURSORS else (WEB_DIALECTS if self.web else DIALECTS)[system]

    def words(self, variant, seconds):
        """Returns the load generator's options."""
        stuck = int(variant == STALLED)
        posters = self.publishers if self.kind == "post" else 0
        return ["--clients", self.readers + stuck + posters, "--stuck", stuck, "--publishers", self.publishers,
                *(["--rooms", self.rooms] if self.rooms else []), *(["--tls"] if self.tls else []), "--size", SIZE,
                *(["--rate", self.rate] if self.rate else ["--window", self.window]),
                "--seconds", seconds, "--warmup", 0.2, "--deadline", 20]


def four(name, **options):
    """Yields the cases with 100 and 1,000 subscribers, each with a window of 256 and of 1."""
    for window, suffix in ((256, ""), (1, "-window-1")):
        for readers in (100, 1000):
            yield Case(f"{name}-{readers}{suffix}", readers=readers, window=window, quick=readers == 100, **options)


def idle(name, systems, **options):
    """Every client receives a probe and one message, and the memory is read a second later."""
    return Case(name, kind="idle", readers=10000, rate=0.5, systems=systems, once=True, **options)


def in_rooms(rooms, window, usual):
    """Each room has ten subscribers, one of which publishes."""
    return Case(f"rooms-{rooms}-{window}", readers=10 * rooms, publishers=rooms, rooms=rooms, window=window * rooms,
                systems=(HERALD, NATS), usual=usual)


WEB_CASES = list(four("web", web=True, systems=(HERALD, SSE, BUN)))
TLS_CASES = list(four("tls", web=True, tls=True, systems=(HERALD, BUN)))
TCP_CASES = list(four("tcp"))
OTHER_CASES = [dataclasses.replace(case, usual=False) for case in (
    Case("window-16", window=16),
    Case("tls-sse", web=True, tls=True, systems=(HERALD, SSE)),
    Case("rate-100-250", rate=250),
    Case("rate-1000-3000", readers=1000, rate=3000),
    Case("tree-100", servers=3, systems=(HERALD, NATS)),
    Case("tree-1000", readers=1000, servers=3, systems=(HERALD, NATS)),
    Case("tree-cursors", servers=5, systems=(HERALD,), variants=(PLAIN, CURSORS)),
    Case("free-100-1", pinned=False),
    Case("free-1000-4", readers=1000, publishers=4, pinned=False),
)]
CASES = [
    *WEB_CASES, *TLS_CASES, *TCP_CASES,
    Case("rate-1000-50", readers=1000, rate=50, systems=(HERALD, NATS, REDIS)),
    *(Case(f"post-{credential}", kind="post", readers=1, publishers=100, window=100, web=True, credential=credential,
           systems=(HERALD, BUN)) for credential in (COOKIE, TOKEN)),
    in_rooms(100, 1, True), in_rooms(100, 16, True), in_rooms(100, 256, False), in_rooms(1000, 1, False),
    Case("stuck", kind="stuck", readers=20, systems=(HERALD, NATS, REDIS), variants=(PLAIN, STALLED), once=True),
    idle("idle-web", (HERALD, SSE, BUN), web=True),
    idle("idle-web-tls", (HERALD, SSE, BUN), web=True, tls=True),
    idle("idle", (HERALD, NATS, REDIS)),
    idle("idle-tls", (HERALD,), tls=True),
    *OTHER_CASES,
]
BY_NAME = {case.name: case for case in CASES}
