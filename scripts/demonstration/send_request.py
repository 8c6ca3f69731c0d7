"""The HTTP client of the demonstrations. It prints only the lines of a request and its response that a step is about.

scripts/demo passes its folder, where the latest Herald-Clock is kept, and then the arguments of `request` or `window`."""

from __future__ import annotations

import argparse
import http.client
import json
import re
import ssl
import statistics
import sys
import time
import uuid
from pathlib import Path

FOLDER = Path(sys.argv[1])
WINDOW_WRITES = 20
DESIGN_WINDOW_MS = 50


def connect(node: str) -> http.client.HTTPConnection:
    port = 3901 + 10 * int(node.lstrip("s"))
    if not (FOLDER / "containers").exists():
        return http.client.HTTPConnection("127.0.0.1", port, timeout=30)
    context = ssl.create_default_context()  # The containers have a self-signed certificate.
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return http.client.HTTPSConnection("127.0.0.1", port, timeout=30, context=context)


def request(node: str, action: str, login: str, copies: int | None, clock: str | None) -> None:
    headers = {"Herald-Write-Concern": str(copies)} if copies is not None else {}
    if clock and not (FOLDER / "clock").exists():
        sys.exit("scripts/demo: --clock needs the response to an earlier request that created a user")
    if clock:
        headers["Herald-Clock"] = (FOLDER / "clock").read_text(encoding="utf-8") + ("0" if clock == "future" else "")
    creates = action == "create"
    method, path = ("POST", "/v1/identities") if creates else ("GET", f"/v1/identities?login={login}")
    body = json.dumps({"login": login}, separators=(",", ":")) if creates else None
    print(f"> {method} {path} {body or ''}".rstrip(), *(f"> {name}: {value}" for name, value in headers.items()), sep="\n")
    connection = connect(node)
    connection.request(method, path, body, {**headers, "Content-Type": "application/json"} if creates else headers)
    response = connection.getresponse()
    print("<", response.status, response.reason)
    if response.status == 201:
        (FOLDER / "clock").write_text(response.headers["Herald-Clock"], encoding="utf-8")
        for name in ["Herald-Clock", *(["Herald-Copies", "Herald-Away"] if copies else [])]:
            if name in response.headers:
                print(f"< {name}: {response.headers[name]}")
    else:
        for field in re.findall(r'"(?:login|code)":"[^"]*"', response.read().decode()):
            print("<", field)


def window() -> None:
    """Fails if a write misses a node, but never because it is slow."""
    token = (FOLDER / "config" / "herald" / "token").read_text(encoding="utf-8").strip()
    headers = {"Content-Type": "application/json", "Herald-Write-Concern": "3", "Authorization": f"Bearer {token}"}
    connection, times_ms = connect("s1"), []
    for _ in range(WINDOW_WRITES):
        started = time.monotonic()
        connection.request("POST", "/v1/identities", json.dumps({"login": f"user-{uuid.uuid4().hex[:12]}"}), headers)
        response = connection.getresponse()
        response.read()
        times_ms.append(1000 * (time.monotonic() - started))
        if response.status != 201 or response.headers["Herald-Copies"] != "3":
            sys.exit(f"scripts/demo: a write did not reach three nodes (status {response.status}); run: ./scripts/demo heal")
    print(f"{WINDOW_WRITES} writes each reached all 3 nodes")
    print(f"inconsistency window: {statistics.median(times_ms):.1f} ms (median), {max(times_ms):.1f} ms (slowest); "
          f"the design asks for at most {DESIGN_WINDOW_MS} ms")


def main() -> None:
    parser = argparse.ArgumentParser(prog="scripts/demo")
    commands = parser.add_subparsers(dest="command", required=True)
    commands.add_parser("window")
    one = commands.add_parser("request")
    one.add_argument("node", choices=["s1", "s2", "s3"])
    one.add_argument("action", choices=["create", "find"])
    one.add_argument("login")
    one.add_argument("--copies", type=int, metavar="N", help="wait until N nodes have the change")
    one.add_argument("--clock", choices=["latest", "future"], help="send the latest revision, or ten times that revision")
    words = vars(parser.parse_args(sys.argv[2:]))
    try:
        if words.pop("command") == "window":
            window()
        else:
            request(**words)
    except (OSError, http.client.HTTPException) as error:
        sys.exit(f"scripts/demo: the request failed: {error}; check the nodes with: ./scripts/demo herald cluster status")


if __name__ == "__main__":
    main()
