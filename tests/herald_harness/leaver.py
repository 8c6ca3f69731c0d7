"""A school in which one user, the leaver, has data of every kind. Everything personal about the leaver contains MARK."""

import json
from urllib.parse import quote

from .avatars import avatar_path, png
from .command import DONE, herald_run, url
from .files import Files
from .names import new_secret
from .rooms import Person, School
from .user_rooms import UserRoom, ask_as

MARK = "quorr"
LEAVER = "zquorr"


class SchoolWithLeaver(School):
    def __init__(self, server, home):
        super().__init__(server, {"7b": ["ann", "bob"]})
        self.home = home
        self.creation = {"login": LEAVER, "name": "Zelda Quorrimund", "password": new_secret()}
        self.uuid = self.repeat_creation()["uuid"]
        self.people[LEAVER] = Person(LEAVER, self.creation["password"], self.uuid)
        self.change(LEAVER, name="Zelda Quorrimund-Lee", last_name="Quorrimund-Lee", email="quorr@example.org")
        self.put(LEAVER, "7b")
        self.room = UserRoom.create(self, LEAVER, "chess", "ann")
        self.app_password = self.send(LEAVER, "POST", f"/v1/identities/{self.uuid}/credentials",
                                      {"kind": "app_password", "label": "quorr's phone"})["password"]
        self.ask("PUT", avatar_path(self.uuid), png())
        self.send(LEAVER, "PUT", f"/v1/blocks/{self['bob'].uuid}")
        for place in "to=7b", "to=@general", self.room.to, "with=ann", "":
            self.say(LEAVER, place, f"quorr wrote {place}")
        self.files = Files(server, self[LEAVER])
        self.attached, self.unattached = self.files.upload(b"essay", "quorr.txt"), self.files.upload(b"draft", "quorr 2.txt")
        self.files.attach("to=7b", self.attached)
        liked = self.say("ann", "to=7b", "for the class")["id"]
        self.send(LEAVER, "PUT", f"/v1/activities/log.rooms/{liked}/reactions/{quote('👍')}")
        self.say("ann", f"with={LEAVER}", "a direct reply")
        self.say("ann", "with=bob", "between two others")
        self.say("ann", "", "in public")

    def repeat_creation(self):
        return self.send(None, "POST", "/v1/identities", self.creation, Idempotency_Key="the-leaver")

    def send(self, login, method, path, body=None, **more):
        """Sends a request as a user, or with the admin token if `login` is None."""
        answer = ask_as(self, login, method, path, body, **more)
        assert answer.status < 300, answer
        return json.loads(answer.body or "null")

    def say(self, login, place, text, **more):
        return self.send(login, "POST", f"/v1/activities?{place}", {"type": "Note", "content": text}, **more)

    def run(self, *words, status=DONE, token=None):
        done = herald_run(self.home, *words, HERALD_SERVERS=url(self.server), HERALD_TOKEN=token or self.token)
        assert done.returncode == status, done.stderr
        return done
