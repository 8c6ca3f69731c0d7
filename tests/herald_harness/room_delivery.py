"""Publishes and receives numbered room messages as the users of a School (rooms.py)."""

import json

from .http import Http
from .rooms import TABS, Pupil


class Subscriber(Pupil):
    """A TCP client whose LOGIN has further fields. `with_` stands for `with`."""

    def __init__(self, server, person, since=None, tabs=TABS, **fields):
        self.fields = {name.rstrip("_"): value for name, value in fields.items()}
        super().__init__(server, person, since, tabs)

    def log_in(self, person, since=None, tabs=TABS):
        login = {"command": "LOGIN", "username": person.login, "secret": person.secret, "since": since}
        self.send(json.dumps(login | self.fields).encode() + tabs)
        self.expect("LOGIN_SUCCESS")


def message(number, **fields):
    return {"command": "ROOM_MESSAGE", "activity": {"n": number}} | {name.rstrip("_"): value for name, value in fields.items()}


def request(school, login, method, path, body=None, server=None, **more):
    with Http(server or school.server) as http:
        return http.request(method, path, body, user=school[login].user if login else None, **more)


def post(school, login, query, number, **more):
    return request(school, login, "POST", f"/v1/activities?{query}", {"n": number}, **more)


def posted(school, login, query, number, **more):
    answer = post(school, login, query, number, **more)
    assert answer.status == 202, answer
    return answer.json
