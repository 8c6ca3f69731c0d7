"""Repeats a forward-auth check until standard input closes, and then prints the longest wait in seconds.

    forward_probe.py ADDRESS ROUTE COOKIE

It is a process of its own, so that the light clients cannot delay it."""

import http.client
import select
import sys
import time

PAUSE_SECONDS = 0.002


def check(connection: http.client.HTTPConnection, route: str, cookie: str) -> float:
    began = time.monotonic()
    connection.request("GET", route, headers={"X-Forwarded-Method": "GET", "X-Forwarded-Uri": "/", "Cookie": cookie})
    response = connection.getresponse()
    response.read()
    if response.status != 200:
        sys.exit(f"a forward-auth check returned {response.status}")
    return time.monotonic() - began


def main(address: str, route: str, cookie: str) -> None:
    connection, waits = http.client.HTTPConnection(address, timeout=300), []
    check(connection, route, cookie)
    print("ready", flush=True)
    while not select.select([sys.stdin], [], [], PAUSE_SECONDS)[0]:
        waits.append(check(connection, route, cookie))
    print(max(waits))


if __name__ == "__main__":
    main(*sys.argv[1:])
