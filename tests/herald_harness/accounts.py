"""Creates accounts, signs them in and uses their password reset links, over HTTP."""

import contextlib
import sqlite3

from .http import control, local_token
from .names import new_name, new_secret

HERE = {"Sec-Fetch-Site": "same-origin"}


def make(http, token=None, **more):
    user = new_name("user"), new_secret()
    answer = http.post("/v1/identities", {"login": user[0], "password": user[1]} | more,
                       token=token or local_token(http.server))
    assert answer.status == 201, answer
    return answer.json, user


def sign_in(http, user, headers=(), **more):
    return http.post("/v1/sessions", {"login": user[0], "password": user[1]} | more, headers=headers)


def cookie_of(answer):
    assert answer.status == 201, answer
    return answer.header("set-cookie").split(";")[0]


def own(http, cookie, **more):
    return http.get("/v1/sessions/self", Cookie=cookie, **more)


def make_link(http, identity, **who):
    answer = http.request("POST", f"/v1/identities/{identity['uuid']}/links", **who)
    assert answer.status == 201, answer
    return answer.json["address"]


def use_link(http, address, password, headers=()):
    return http.post("/v1/sessions", {"link": address.split("#link=")[1], "password": password}, headers=headers)


def make_admin(http, server):
    identity, user = make(http)
    assert control(server, command="admin_add", login=user[0])["ok"]
    return identity, user


def path(identity, rest=""):
    return f"/v1/identities/{identity['uuid']}{rest}"


def patch(http, identity, body, **who):
    answer = http.request("PATCH", path(identity), body, **who)
    assert answer.status == 200, answer


def is_dead(http, link):
    answer = use_link(http, link, new_secret())
    return (answer.status, answer.json.get("field")) == (401, "link")


def browser(http, server, user, minutes):
    """Returns the headers of a browser that signed in `minutes` ago. The session's time is moved back in the database."""
    cookie = cookie_of(sign_in(http, user))
    with contextlib.closing(sqlite3.connect(server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE sessions SET made_ms = made_ms - ? WHERE number = (SELECT max(number) FROM sessions)",
                         (minutes * 60_000,))
    return HERE | {"Cookie": cookie}
