"""Real objects and credentials for generated requests (generated_requests.py), so that those requests reach their handlers.

A new operation needs a line here only if the example in docs/openapi.yaml cannot succeed by itself."""

import itertools
from collections.abc import Callable
from functools import cached_property
from pathlib import Path
from typing import Any

from .avatars import png
from .http import basic
from .mail_server import MailServer
from .openid import SAME_ORIGIN, Provider, User
from .push import PushService
from .signups import Link
from .upstream import MockProvider, get_callback

ISSUER = "https://herald.example.org"
Headers = dict[str, str]


class Site(Provider):
    """A server with every optional feature, whose mail, pushes, webhooks and sign-ins go to servers on loopback."""

    def __init__(self, start: Any, folder: Path, **options: Any) -> None:
        self.mail, self.receiver = start.keep(MailServer(folder)), start.keep(PushService())
        self.upstream = start.keep(MockProvider())
        server = start(tls="auto", ldap="127.0.0.1:0", push_origins=self.receiver.origin, log_level="info",
                       **self.mail.options(), **self.upstream.options(address=ISSUER), **options)
        super().__init__(server, ISSUER)
        self.numbers = itertools.count()
        self.administrator = self.add_admin()
        self.customers = self.add_group()
        self.scoped_token = self.control("scoped_token_add", label="backend", scopes=["metrics", "act-as"],
                                         act_for=self.customers["name"])["token"]
        self.add_app()  # The first application creates the signing keys.

    def session(self, user: User) -> Headers:
        response = self.request("POST", "/v1/sessions", {"login": user.login, "password": user.password, "keep": True})
        assert response.status == 201, response
        return SAME_ORIGIN | {"Cookie": response.header("set-cookie").split(";")[0]}


class Objects:
    """A user and that user's objects. Each object is created when a request first needs it."""

    def __init__(self, site: Site) -> None:
        self.site = site
        self._created: dict[Any, Any] = {}

    def unused_name(self) -> str:
        return f"name{next(self.site.numbers)}"

    def once(self, method: str, path: str, body: Any = None, by: str = "admin token") -> Any:
        """Sends a request that must succeed, unless it has been sent before. Returns the JSON of its response, or {}."""
        if (method, path) not in self._created:
            response = self.site.request(method, path, body, headers=PRINCIPALS[by][1](self))
            assert response.status < 300, f"{method} {path}: {response}"
            self._created[method, path] = response.json if response.body else {}
        return self._created[method, path]

    @cached_property
    def user(self) -> User:
        login = self.unused_name()
        return self.site.add_user(login, email=f"{login}@example.org")

    @cached_property
    def session(self) -> Headers:
        return self.site.session(self.user)

    @cached_property
    def admin_session(self) -> Headers:
        return self.site.session(self.site.administrator)

    def of_user(self, method: str, rest: str, body: Any = None, by: str = "user's session") -> Any:
        return self.once(method, f"/v1/identities/{self.user.uuid}/{rest}", body, by)

    @cached_property
    def peer(self) -> Any:
        return self.once("POST", "/v1/identities", {"login": self.unused_name(), "password": None})

    @cached_property
    def bot(self) -> str:
        bot = self.site.manage("POST", "/v1/identities", {"login": self.unused_name(), "password": None, "bot": True})
        self.once("PUT", f"/v1/groups/{self.group['uuid']}/members/{bot['uuid']}", {})
        return bot["login"]

    @cached_property
    def scoped_token(self) -> str:
        self.once("PUT", f"/v1/groups/{self.site.customers['uuid']}/members/{self.user.uuid}", {})
        return self.site.scoped_token

    def _with_user(self, collection: str) -> Any:
        created = self.once("POST", collection, {"name": self.unused_name()})
        self.once("PUT", f"{collection}/{created['uuid']}/members/{self.user.uuid}", {"moderator": True})
        return created

    @cached_property
    def group(self) -> Any:
        return self._with_user("/v1/groups")

    @cached_property
    def room(self) -> Any:
        return self._with_user("/v1/rooms")

    @cached_property
    def message(self) -> Any:
        return self.once("POST", f"/v1/activities?to={self.group['name']}", {"type": "Note", "content": "Ann"}, "user's session")

    def file(self, complete: bool = True) -> str:
        file = self.once("POST", "/v1/files", {"name": "dot.png", "size": len(png())}, "user's session")["id"]
        if complete:
            self.once("PUT", f"/v1/files/{file}", png(), "user's session")
        return file

    def app(self, **settings: Any) -> str:
        settings = settings or {"redirect_uris": ["https://app.example/cb"], "claims": [{"name": "role", "value": 1}]}
        body = {"name": self.unused_name(), "groups": [self.group["name"]]} | settings
        return self.once("POST", "/v1/apps", body, "admin's session")["name"]

    def webhook(self, **settings: Any) -> Any:
        return self.once("POST", "/v1/webhooks", {"name": self.unused_name(), "to": self.group["name"]} | settings)

    @cached_property
    def grant(self) -> str:
        self.site.tokens(self.site.add_app(), self.session["Cookie"], scope="openid offline_access")
        return self.of_user("GET", "grants")["grants"][0]["id"]

    @cached_property
    def signup(self) -> Link:
        return Link(self.site, approve=True, uses=1000)

    @cached_property
    def subscription(self) -> Any:
        self.once("GET", "/v1/push", by="user's session")
        return self.site.receiver.device().subscription

    @cached_property
    def verification(self) -> str:
        self.of_user("POST", "verifications")
        return self.site.mail.wait(f"{self.user.login}@example.org").token

    @cached_property
    def signup_proof(self) -> dict[str, str]:
        address = f"{self.unused_name()}@example.org"
        request = self.signup.use(email=address).json
        self.once("POST", f"/v1/signup-requests/{request['id']}")
        return {"link": self.site.mail.wait(address).token, "receipt": request["verification"]["receipt"]}

    def former(self, collection: str, item: Any, field: str) -> str:
        """Renames an object, and returns its former name, which stays reserved."""
        self.once("PATCH", f"{collection}/{item['uuid']}", {field: self.unused_name()})
        return item[field]


def bearer(token: str) -> Headers:
    return {"Authorization": f"Bearer {token}"}


# Each principal has its security scheme in the document, and its headers.
PRINCIPALS: dict[str, tuple[str | None, Callable[[Objects], Headers]]] = {
    "admin token": ("admin", lambda o: bearer(o.site.admin)),
    "user's session": ("session", lambda o: o.session),
    "admin's session": ("session", lambda o: o.admin_session),
    "user's password": ("account", lambda o: {"Authorization": basic(o.user.basic)}),
    "access token": ("accessToken", lambda o: bearer(o.of_user("POST", "tokens", by="scoped token")["access_token"])),
    "scoped token": ("scopedToken", lambda o: bearer(o.scoped_token)),
    "nobody": (None, lambda o: {}),
}

# The values of path parameters, by the end of their path, and of other parameters and fields, by their name.
VALUES: dict[str, Callable[[Objects], Any]] = {
    **dict.fromkeys(["identities/{uuid}", "members/{member}", "file-usage/{uuid}", "by", "users"], lambda o: o.user.uuid),
    **dict.fromkeys(["to", "group", "groups", "speakers"], lambda o: o.group["name"]),
    **dict.fromkeys(["login", "user", "account", "begins", "as"], lambda o: o.user.login),
    **dict.fromkeys(["apps/{name}", "app"], Objects.app),
    **dict.fromkeys(["files/{id}", "files"], Objects.file),
    "groups/{uuid}": lambda o: o.group["uuid"],
    "rooms/{uuid}": lambda o: o.room["uuid"],
    "blocks/{uuid}": lambda o: o.peer["uuid"],
    "sessions/{session}": lambda o: o.of_user("GET", "sessions")["sessions"][0]["id"],
    "grants/{grant}": lambda o: o.grant,
    "credentials/{credential}": lambda o: o.of_user("POST", "credentials", {"kind": "app_password", "label": "Phone"})["id"],
    "activities/{origin}": lambda o: o.message["name"][0],
    "{origin}/{number}": lambda o: o.message["name"][1],
    "reactions/{emoji}": lambda o: "👍",
    "settings/{key}": lambda o: o.once("PUT", "/v1/settings/theme", b"dark")["key"],
    "reserved-logins/{login}": lambda o: o.former("/v1/identities", o.peer, "login"),
    "room-names/{name}": lambda o: o.former("/v1/rooms", o.room, "name"),
    "webhooks/{name}": lambda o: o.webhook(url=o.site.receiver.url())["name"],
    "hooks/{secret}": lambda o: o.webhook(**{"as": o.bot})["url"].rpartition("/")[2],
    "admin-tokens/{id}": lambda o: o.site.control("token_add", label=o.unused_name())["id"],
    "signups/{id}": lambda o: o.signup.id,
    "signup-requests/{id}": lambda o: o.signup.use().json["id"],
    "unix/{uuid}": lambda o: o.once("POST", "/v1/unix", {"user": o.peer["login"]}, "admin's session")["uuid"],
    "signup": lambda o: o.signup.secret,
    "with": lambda o: o.peer["login"],
    "name": Objects.unused_name,
    "email": lambda o: f"{o.unused_name()}@example.org",
    "url": lambda o: o.site.receiver.url(),
    "Herald-Write-Concern": lambda o: "all",
}

# The parameters and fields that replace or complete an operation's example. Some rows only create an object.
ARGUMENTS: dict[str, Callable[[Objects], dict[str, Any]]] = {
    **dict.fromkeys(["createGroup", "modifyGroup", "createRoom"], lambda o: {"name": o.unused_name()}),
    **dict.fromkeys(["postActivity", "setTopic", "setNotificationLevel", "getNotificationDefault", "announceTyping"],
                    lambda o: {"to": o.group["name"]}),
    **dict.fromkeys(["listMessages", "markRead"], lambda o: {"to": o.group["name"], "id": o.message["id"]}),
    **dict.fromkeys(["getAvatar", "removeAvatar"], lambda o: o.of_user("PUT", "avatar", png())),
    **dict.fromkeys(["getLogo", "removeLogo"], lambda o: o.once("PUT", "/v1/logo", png())),
    **dict.fromkeys(["testPush", "unsubscribeFromPush"], lambda o: o.once("PUT", "/v1/push", o.subscription, "user's session")),
    "updateThread": lambda o: {"to": o.group["name"], "thread": o.message["id"]},
    "subscribeToPush": lambda o: o.subscription,
    "createIdentity": lambda o: {"login": o.unused_name()},
    "signIn": lambda o: {"login": o.user.login, "password": o.user.password},
    "createProof": lambda o: get_callback(o.site.server, o.site.upstream, o.unused_name()),
    "checkLink": lambda o: {"link": o.of_user("POST", "links", by="admin token")["address"].rpartition("=")[2]},
    "confirmVerification": lambda o: {"link": o.verification},
    "continueAuthorization": lambda o: {"request": o.site.pending(o.site.authorize(o.site.add_app()))},
    "addApp": lambda o: {"name": o.unused_name(), "groups": [o.group["name"]]},
    "modifyApp": lambda o: {"groups": [o.group["name"]]},
    "addAppClaim": lambda o: {"group": o.group["name"]},
    "removeAppClaim": lambda o: {"claim": "role"},
    "getProxyConfiguration": lambda o: {"name": o.app(forward=f"https://{o.unused_name()}.example.org")},
    "getSssdSetup": lambda o: {"name": o.app(unix=True)},
    "deleteMessages": lambda o: {"by": o.user.uuid},
    "addWebhook": lambda o: {"name": o.unused_name(), "to": o.group["name"], "as": o.bot},
    "writeFile": lambda o: {"id": o.file(complete=False)},
    "verifySignup": lambda o: o.signup_proof,
    "checkSignup": lambda o: {"signup": o.signup.secret},
    "addUnixEntry": lambda o: {"user": o.peer["login"]},
    "listUnixCandidates": lambda o: {"group": o.group["name"]},
}
