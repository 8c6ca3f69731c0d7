"""The CPU time that one message costs for each push subscription (scripts/bench push).

    one message with @all ──► heraldd ──► TLS ──► a push service in this process, on loopback

Each subscription belongs to another user. Every run starts a new server, so it includes the TLS handshakes."""

import argparse
import base64
import contextlib
import os
import pathlib
import statistics
import sys
import tempfile

from cryptography.hazmat.primitives import serialization
from cryptography.hazmat.primitives.asymmetric import ec

from shared.common import BUILD, ROOT, Failed, build, cpu_seconds, describe, say, stoppable
from shared.herald_api import Api
from shared.servers import CHEAP_SECRET, heraldds, seat

from herald_harness.clock import eventually  # shared.servers has put the tests on the path.
from herald_harness.receiver import Receiver

TARGET_MS = 1.0
TEXT = "@all The fire drill starts at ten. Please leave the building by the north stairs, and meet at the fountain."


def base64url(data: bytes) -> str:
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def signed_in(address: str, login: str) -> Api:
    api = Api(address, {"Sec-Fetch-Site": "same-origin"})
    api.send("POST", "/v1/sessions", {"login": login, "password": CHEAP_SECRET, "keep": True})
    return api


def subscribe(address: str, login: str, endpoint: str) -> None:
    point = ec.generate_private_key(ec.SECP256R1()).public_key().public_bytes(
        serialization.Encoding.X962, serialization.PublicFormat.UncompressedPoint)
    keys = {"p256dh": base64url(point), "auth": base64url(os.urandom(16))}
    with contextlib.closing(signed_in(address, login)) as api:
        api.get("/v1/push")
        api.send("PUT", "/v1/push", {"endpoint": endpoint, "keys": keys})


def run(folder: pathlib.Path, programs: str, count: int) -> tuple[float, float]:
    """Returns the milliseconds of CPU time for each subscription, and the seconds from the first push to the last."""
    with Receiver(201, tls=folder) as service, \
            heraldds(1, folder, ["--http", "127.0.0.1:0", "--push-origins", service.origin],
                     ["env", f"SSL_CERT_FILE={service.certificate}"], program=f"{programs}/heraldd") as (server,):
        address = server.wait_for(r'msg="listening for HTTP" address=(\S+:\d+)').group(1)
        author, *logins = seat(f"{programs}/herald", server, address, count + 1, 1, folder).read_text().split()[::2]
        for login in logins:
            subscribe(address, login, service.url(f"/send/{login}/{base64url(os.urandom(120))}"))
        with contextlib.closing(signed_in(address, author)) as api:
            before = cpu_seconds(server.pid)
            api.send("POST", "/v1/activities?to=r0000", {"type": "Create", "object": {"type": "Note", "content": TEXT}})
            try:
                eventually(lambda: len(service.requests) >= count, "every push arrives", 60)
                eventually(lambda: b"\nherald_push_pending 0\n" in api.send("GET", "/metrics"), "every response is read")
            except AssertionError as failure:
                raise Failed(str(failure)) from failure
            used = cpu_seconds(server.pid) - before
        if len({request.path for request in service.requests}) != count or len(service.requests) != count:
            raise Failed("a push was lost or repeated")
        return used * 1000 / count, service.requests[-1].at - service.requests[0].at


def main(words: list[str]) -> int:
    parser = argparse.ArgumentParser(prog="scripts/bench push", description="measures one message to many push subscriptions")
    parser.add_argument("--subscriptions", type=int, default=1000, help="number of subscriptions (default 1000)")
    parser.add_argument("--runs", type=int, default=3, help="number of runs; the median is reported (default 3)")
    parser.add_argument("--programs", metavar="FOLDER", help="measure heraldd and herald in this folder, and build nothing")
    arguments = parser.parse_args(words)
    costs = []
    try:
        if arguments.programs is None:
            build("heraldd", "herald")
        programs = arguments.programs or BUILD
        with stoppable():
            describe(arguments.programs)
            for number in range(1, arguments.runs + 1):
                with tempfile.TemporaryDirectory(dir=ROOT / programs, prefix="push-") as name:
                    cost, seconds = run(pathlib.Path(name), programs, arguments.subscriptions)
                say(f"run {number}: {arguments.subscriptions:,} pushes in {seconds:.2f} s, {cost:.2f} ms of heraldd's CPU each")
                costs.append(cost)
        median = statistics.median(costs)
        say(f"median: {median:.2f} ms of CPU for each subscription (target: at most {TARGET_MS:g} ms)")
        if median > TARGET_MS:
            raise Failed(f"the median misses the target of {TARGET_MS:g} ms")
    except Failed as failure:
        print(f"scripts/bench: {failure}", file=sys.stderr)
        return 1
    return 0
