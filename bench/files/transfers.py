"""The clients and the measurements of scripts/bench files."""

import concurrent.futures
import contextlib
import dataclasses
import http.client
import json
import pathlib
import random
import statistics
import threading
import time
from collections.abc import Callable, Iterator, Sequence
from typing import Any

from shared.common import Failed, memory_bytes
from shared.herald_api import Api, admin_api
from shared.servers import CHEAP_SECRET, PATIENCE, seat
from year.processes import cpu_time, machine_cpu_time

from herald_harness.clock import eventually  # shared.servers has put the tests on the path.
from herald_harness.veil import trusting

MIB = 1 << 20
FILE_SIZE = 100 * MIB
UPLOADERS, POSTS_PER_SECOND = 3, 50
RETRY_SECONDS = 1  # the server's Retry-After


def contents(size: int) -> bytes:
    return b"".join(random.Random(at).randbytes(min(MIB, size - at)) for at in range(0, size, MIB))


@dataclasses.dataclass
class Site:
    """A running server or cluster. `nodes` has the HTTP addresses, and `directory` belongs to the first node."""

    nodes: Sequence[str]
    pids: Sequence[int]
    directory: pathlib.Path
    logins: Sequence[str] = ()

    @property
    def http(self) -> str:
        return self.nodes[0]

    def prepare(self, herald: str, folder: pathlib.Path) -> "Site":
        """Creates the users and the room r0000 with the program `herald`, and lifts the quotas."""
        self.logins = seat(herald, self, self.http, UPLOADERS + 1, 1, folder).read_text().split()[::2]
        with admin_api(self) as api:
            for key in "size", "user":
                api.send("PUT", f"/v1/settings/herald.files.{key}", "100GiB")
        return self

    def sign_in(self, user: int = 0) -> contextlib.closing[Api]:
        """Spreads the users over the nodes."""
        api = Api(self.nodes[user % len(self.nodes)], {"Sec-Fetch-Site": "same-origin"})
        api.send("POST", "/v1/sessions", {"login": self.logins[user], "password": CHEAP_SECRET})
        return contextlib.closing(api)


@contextlib.contextmanager
def cpu_use(pids: Sequence[int]) -> Iterator[dict[str, float]]:
    """Afterwards, the result has the elapsed `seconds`, the servers' `cpu` seconds, and the cores that other processes used."""
    def readings() -> tuple[float, ...]:
        return time.monotonic(), cpu_time(*pids), time.process_time(), machine_cpu_time()

    result: dict[str, float] = {}
    before = readings()
    yield result
    seconds, servers, own, machine = (after - first for first, after in zip(before, readings()))
    result |= {"seconds": seconds, "cpu": servers, "others_cpu": max(0.0, machine - servers - own) / seconds}


# --- uploading and downloading ------------------------------------------------------------------------------

def upload(api: Api, data: bytes, stop: threading.Event | None = None) -> tuple[str, int]:
    """Uploads until the file is complete or `stop` is set, but tries at least one request.

    Returns the file's ID and the bytes that the server has."""
    stop = stop or threading.Event()
    file, received = json.loads(api.send("POST", "/v1/files", {"name": "video.mp4", "size": len(data)}))["id"], 0
    headers = api.headers | {"Content-Type": "application/octet-stream"}
    while True:
        api.connection.request("PUT", f"/v1/files/{file}?offset={received}", memoryview(data)[received:received + MIB], headers)
        response = api.connection.getresponse()
        body = response.read()
        if response.status == 503:
            stop.wait(RETRY_SECONDS)
        elif response.status == 200:
            received = json.loads(body)["received"]
        else:
            raise Failed(f"an upload got status {response.status}: {body!r}")
        if received == len(data) or stop.is_set():
            return file, received


@dataclasses.dataclass
class Download:
    """A file at a server, and the bytes that it must have."""

    address: str
    path: str
    headers: dict[str, str]
    data: bytes

    def connect(self, tls: bool) -> contextlib.closing[http.client.HTTPConnection]:
        return contextlib.closing(http.client.HTTPSConnection(self.address, timeout=PATIENCE, context=trusting()) if tls else
                                  http.client.HTTPConnection(self.address, timeout=PATIENCE))

    def fetch(self, connection: http.client.HTTPConnection, into: bytearray) -> None:
        connection.request("GET", self.path, headers=self.headers)
        response = connection.getresponse()
        if response.status != 200 or response.length != len(into) or response.readinto(into) != len(into) or into != self.data:
            raise Failed(f"a download with status {response.status} differs from the file")


def download_cost(download: Download, pid: int, tls: bool, seconds: float, before_each: Callable[[], None]) -> dict[str, Any]:
    """Downloads the file again and again over one connection. The first download does not count."""
    into, gibibytes = bytearray(len(download.data)), 0.0
    with download.connect(tls) as connection:
        download.fetch(connection, into)
        with cpu_use([pid]) as used:
            end = time.monotonic() + seconds
            while gibibytes == 0 or time.monotonic() < end:
                before_each()
                download.fetch(connection, into)
                gibibytes += len(into) / 2**30
    return used | {"cpu_ms_per_gib": 1000 * used["cpu"] / gibibytes, "mib_per_second": 1024 * gibibytes / used["seconds"]}


def peak_memory(site: Site, data: bytes) -> dict[str, Any]:
    """Uploads a file to a single server, and downloads it with and without TLS."""
    (pid,) = site.pids
    with site.sign_in() as api:
        pathlib.Path(f"/proc/{pid}/clear_refs").write_text("5", encoding="ascii")  # This resets the peak.
        before = memory_bytes(pid, "VmRSS")
        download = Download(site.http, f"/v1/files/{upload(api, data)[0]}", api.headers, data)
        after_upload = memory_bytes(pid, "VmHWM")
        for tls in False, True:
            with download.connect(tls) as connection:
                download.fetch(connection, bytearray(len(data)))
    return {"before_mib": before / MIB, "upload_mib": after_upload / MIB, "peak_mib": memory_bytes(pid, "VmHWM") / MIB}


# --- posting during uploads ---------------------------------------------------------------------------------

def post(api: Api, seconds: float) -> list[float]:
    """Returns each message's milliseconds from its scheduled time to the response. A refused message fails the run."""
    began, delays = time.monotonic(), []
    for number in range(round(seconds * POSTS_PER_SECOND)):
        due = began + number / POSTS_PER_SECOND
        time.sleep(max(0.0, due - time.monotonic()))
        api.send("POST", "/v1/activities?to=r0000", {"type": "Note", "content": "The build is green again."})
        delays.append(1000 * (time.monotonic() - due))
    return delays


def keep_uploading(api: Api, data: bytes, stop: threading.Event) -> int:
    total = upload(api, data, stop)[1]
    while not stop.is_set():
        total += upload(api, data, stop)[1]
    return total


def delete_uploads(site: Site, uploaders: Sequence[Api]) -> None:
    """Also waits for the unlinking, which would otherwise fall into the next run."""
    paths = []
    for api in uploaders:
        for file in api.get("/v1/files?limit=1000")["files"]:
            api.send("DELETE", f"/v1/files/{file['id']}")
            paths.append(site.directory / "files" / file["id"])
    eventually(lambda: not any(path.exists() for path in paths), "the uploads are unlinked", 90)


def posting(site: Site, uploaders: int, data: bytes, seconds: float) -> dict[str, Any]:
    stop = threading.Event()
    with contextlib.ExitStack() as stack:
        poster, *others = (stack.enter_context(site.sign_in(user)) for user in range(uploaders + 1))
        with cpu_use(site.pids) as used, concurrent.futures.ThreadPoolExecutor(UPLOADERS) as pool:
            uploads = [pool.submit(keep_uploading, api, data, stop) for api in others]
            try:
                delays = post(poster, seconds)
            finally:
                stop.set()
        uploaded = sum(one.result() for one in uploads)
        delete_uploads(site, others)
    if others and uploaded == 0:
        raise Failed("the server accepted no upload during the run")
    percentiles = statistics.quantiles(delays, n=100, method="inclusive")
    return used | {"p50_ms": percentiles[49], "p99_ms": percentiles[98], "mib_per_second": uploaded / MIB / used["seconds"]}
