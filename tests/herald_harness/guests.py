"""A company with a guest, in which everything that the guest must not see contains WORD.

    firm = Firm(server)      firm.get(firm.carl, "/v1/read")      firm.assert_secret(response.body)

Ann moderates the open room atlas and is in the group suppliers. The guest Carl is in both. Zelda shares nothing with him."""

from typing import Any

from .avatars import avatar_path, png
from .http import Answer
from .openid import Provider, User
from .server import Server

WORD = "zebrafinch"
EMOJI = "%F0%9F%91%8D"


class Firm(Provider):
    def __init__(self, server: Server, issuer: str | None = None) -> None:
        super().__init__(server, issuer)
        self.ann, self.carl = self.add_person("ann"), self.add_person("carl", guest=True)
        self.zelda, self.boss = self.add_person(WORD), self.add_person(f"{WORD}-boss")
        self.control("admin_add", login=self.boss.login)
        self.atlas = self.add_room(self.ann, "atlas")
        self.add_member(self.boss, self.atlas, self.carl)
        # The expiry date names the admin in Carl's history.
        self.act(self.boss, "PATCH", f"/v1/identities/{self.carl.uuid}",
                 {"name": "Carl Ostrow", "expires_at": "2999-01-01T00:00:00Z"})
        self.suppliers = self.add_named_group("suppliers", self.ann, self.carl)
        self.plant()

    def plant(self) -> None:
        zelda = self.zelda
        self.open = self.add_room(zelda, f"{WORD}-open", topic=WORD)
        self.private = self.add_room(zelda, f"{WORD}-private", topic=WORD, private=True)
        self.group = self.add_named_group(f"{WORD}es", zelda, self.ann)
        self.manage("PATCH", f"/v1/groups/{self.suppliers}", {"rooms": [self.open]})
        self.manage("PUT", f"/v1/settings/{WORD}", WORD.encode())
        self.manage("PUT", "/v1/topic?to=@general", {"topic": WORD})
        self.act(zelda, "PUT", f"/v1/identities/{zelda.uuid}/status", {"text": WORD})
        self.act(zelda, "PUT", avatar_path(zelda.uuid), png())
        self.file = self.act(zelda, "POST", "/v1/files", {"name": f"{WORD}.txt", "size": len(WORD)})["id"]
        self.act(zelda, "PUT", f"/v1/files/{self.file}?offset=0", WORD.encode())
        self.messages = [self.post_secret(f"to=@general&files={self.file}"), *map(self.post_secret, self.hidden_places()[1:])]
        for origin, number in self.messages[:2]:
            self.act(zelda, "PUT", f"/v1/activities/{origin}/{number}/reactions/{EMOJI}")
        self.act(self.boss, "PUT", "/v1/activities/{}/{}/pin".format(*self.messages[0]))
        self.post_secret(f"to=@general&thread={self.messages[0][1]}")
        self.post_secret(f"to={self.open}&thread={self.messages[1][1]}")

    def hidden_places(self) -> list[str]:
        """Returns the query of each place to which Zelda can post. The last is the public stream."""
        return ["to=@general", f"to={self.open}", f"to={self.private}", f"to={self.group}", "with=ann", ""]

    def add_person(self, login: str, **fields: Any) -> User:
        user: User = self.add_user(login, name=login.title(), email=f"{login}@example.org", email_verified=True, **fields)
        return user

    def add_named_group(self, name: str, *members: User) -> str:
        group = str(self.manage("POST", "/v1/groups", {"name": name})["uuid"])
        for member in members:
            self.manage("PUT", f"/v1/groups/{group}/members/{member.uuid}", {})
        return group

    def add_room(self, creator: User, name: str, **fields: Any) -> str:
        return str(self.act(creator, "POST", "/v1/rooms", {"name": name} | fields)["uuid"])

    def add_member(self, actor: User, room: str, member: User, **flags: bool) -> None:
        self.act(actor, "PUT", f"/v1/rooms/{room}/members/{member.uuid}", flags or None)

    def ask(self, user: User, method: str, path: str, body: Any = None) -> Answer:
        answer: Answer = self.request(method, path, body, user=user.basic)
        return answer

    def act(self, user: User, method: str, path: str, body: Any = None) -> Any:
        response = self.ask(user, method, path, body)
        assert response.status < 300, response
        return response.json if response.body else None

    def get(self, user: User, path: str) -> Any:
        return self.act(user, "GET", path)

    def say(self, user: User, place: str, text: str) -> list[Any]:
        """Returns the message's origin and number."""
        return list(self.act(user, "POST", f"/v1/activities?{place}", {"type": "Note", "content": text})["name"])

    def post_secret(self, place: str) -> list[Any]:
        return self.say(self.zelda, place, f"{WORD} for @carl, @dana, @suppliers and @all")

    def assert_secret(self, received: Any, context: Any = "") -> None:
        text = str(received).lower()
        for secret in WORD, self.zelda.uuid, self.boss.uuid, self.open, self.private, self.group, self.file:
            assert secret not in text, (context, received)
