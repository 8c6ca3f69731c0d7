"""A small client for Herald's HTTP API, with which benchmarks prepare their rooms."""

import contextlib
import http.client
import json
from typing import Any

from shared.common import Failed
from shared.servers import PATIENCE, admin

from herald_harness.http import control  # shared.servers has put the tests on the path.


class Api:
    """A persistent HTTP connection to Herald, which keeps a session cookie."""

    def __init__(self, address: str, headers: dict[str, str]) -> None:
        self.connection = http.client.HTTPConnection(address, timeout=PATIENCE)
        self.headers = {"Content-Type": "application/json", **headers}

    def close(self) -> None:
        self.connection.close()

    def send(self, method: str, path: str, body: Any = None) -> bytes:
        """Sends a string as a form, and any other body as JSON. Returns the response body, or raises Failed unless it is 2xx."""
        if isinstance(body, str):
            form = {"Content-Type": "application/x-www-form-urlencoded"}
            self.connection.request(method, path, body.encode(), self.headers | form)
        else:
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


def publisher_headers(server: Any, host: str) -> dict[str, str]:
    """Creates a user, and returns a header line with its session "cookie" and one with an access "token" for a bot.

    The cookie's name depends on `host`, the Host header of the requests that will use it."""
    user = {"login": "publisher", "password": "correct horse"}
    with contextlib.closing(Api(server.http, {"Host": host})) as api:
        api.send("POST", "/v1/identities", user)
        app = control(server, command="app_add", body={"name": "bot", "account": user["login"], "stream": True})
        if not app["ok"]:
            raise Failed(f"cannot add an application: {app}")
        form = f"grant_type=client_credentials&client_id=bot&client_secret={app['result']['client_secret']}"
        token = json.loads(api.send("POST", "/oauth/token", form))["access_token"]
        api.send("POST", "/v1/sessions", user)
        return {"cookie": f"Cookie: {api.headers['Cookie']}", "token": f"Authorization: Bearer {token}"}


def turn_history_off(server: Any) -> None:
    with admin_api(server) as api:
        for group in groups(api):
            api.send("PATCH", f"/v1/groups/{group}", {"history": False})
