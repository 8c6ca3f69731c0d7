"""A small client for Herald's HTTP API, with which benchmarks prepare their rooms."""

import contextlib
import http.client
import json
from typing import Any

from shared.common import Failed
from shared.servers import PATIENCE, admin


class Api:
    """A persistent HTTP connection to Herald, which keeps a session cookie."""

    def __init__(self, address: str, headers: dict[str, str]) -> None:
        self.connection = http.client.HTTPConnection(address, timeout=PATIENCE)
        self.headers = {"Content-Type": "application/json", **headers}

    def close(self) -> None:
        self.connection.close()

    def send(self, method: str, path: str, body: Any = None) -> bytes:
        """Returns the response body. Raises Failed unless the status is 2xx."""
        self.connection.request(method, path, None if body is None else json.dumps(body).encode(), self.headers)
        response = self.connection.getresponse()
        data = response.read()
        if response.status >= 300:
            raise Failed(f"{method} {path} returned {response.status}: {data.decode(errors='replace')}")
        if cookie := response.getheader("Set-Cookie"):
            self.headers["Cookie"] = cookie.partition(";")[0]
        return data

    def get(self, path: str) -> Any:
        return json.loads(self.send("GET", path))


def admin_api(server: Any) -> contextlib.closing[Api]:
    """Connects with a new admin token. `server` needs the attributes `http` and `directory`."""
    return contextlib.closing(Api(server.http, {"Authorization": f"Bearer {admin(server)}"}))


def groups(api: Api) -> list[str]:
    """Returns the UUIDs of all groups, sorted by name."""
    return [group["uuid"] for group in sorted(api.get("/v1/groups?limit=1000")["groups"], key=lambda group: group["name"])]


def turn_history_off(server: Any) -> None:
    with admin_api(server) as api:
        for group in groups(api):
            api.send("PATCH", f"/v1/groups/{group}", {"history": False})
