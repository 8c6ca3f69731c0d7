"""A user who has come in by every way at once, and probes that tell which ways still work.

A probe's result has the key (column, way). The columns are those of "What ends access" in SECURITY.md.
The server needs the OPTIONS of directory.py. It must refuse anonymous clients, so that each stream needs its credentials."""

import contextlib
from collections.abc import Callable
from typing import Any

from . import forward
from .clock import Deadline
from .directory import Ldap, ldap_port, user_dn
from .factors import cookie_of
from .lapses import add_connected, try_sign_in
from .logouts import await_due, token_of
from .names import new_name
from .openid import User, error_of, sid_of
from .receiver import Receiver
from .sse import Reader
from .unix import UNIX, add_unix

RECHECK_SECONDS = 5  # An open stream's credentials are checked this often.
SCOPES = {"Tokens": "openid stream", "Offline tokens": "openid stream offline_access"}
Results = dict[tuple[str, str], bool]


def succeeded(result: int, success: int = 200, refusal: int = 401) -> bool:
    assert result in (success, refusal), result
    return result == success


class WaysIn:
    """The user has applications of their own, which admit only `group`. `cleanup` closes the connections.

    The session begins with `factor`: "password", "passkey", "code" or "provider". With the last two, other clients use
    an app password. `settings` apply to the protected site and to the applications that use OpenID Connect."""

    def __init__(self, site: Any, receiver: Receiver, cleanup: contextlib.ExitStack, factor: str = "password",
                 **settings: object) -> None:
        self.site, self.receiver, self.user = site, receiver, add_connected(site) if factor == "provider" else site.add_user()
        self.path, self.group = f"/v1/identities/{self.user.uuid}", site.add_group(self.user)
        self.password = self.user.password
        self.sign_in = self._set_up_factor(factor)
        self.cookie = self.sign_in()

        admission = {"groups": [self.group["name"]]}
        self.apps = {column: self._add_app(admission | settings) for column in SCOPES}
        self.protected = forward.Site(site, **admission | settings)
        self.directory = site.control("app_add", body={"name": new_name("ldap"), "directory": True, "unix": True} | admission)
        self.web_names = [self.protected.name, *(app.name for app in self.apps.values())]
        self.app_names = [*self.web_names, self.directory["name"]]
        self.unix_name = add_unix(site, user=self.user.uuid)["name"]
        self.earlier_sid = self._sign_in_and_out()

        self.tokens = {column: site.tokens(self.apps[column], self.cookie, scope=scope) for column, scope in SCOPES.items()}
        self.sid = sid_of(self.tokens["Tokens"])
        self.site_cookie = self.protected.enter(self.cookie)
        self.ldap_port = ldap_port(site.server)
        self.tcp = site.server.client().login(self.user.login, self.password)
        self.streams = self._open_streams()
        for connection in self.tcp, *self.streams.values():
            cleanup.callback(connection.close)

    def _set_up_factor(self, factor: str) -> Callable[[], str]:
        """Returns a function that begins a session and returns its cookie."""
        site, user = self.site, self.user
        if factor == "code":
            authenticator = site.enrol(user)
            self.password = site.add(user, authenticator.cookie, "app_password", label="phone")["password"]
            return lambda: cookie_of(site.session(user, code=authenticator.recovery_codes.pop()))
        if factor == "provider":
            self.password = site.add(user, cookie_of(try_sign_in(site, user)), "app_password", label="phone")["password"]
            return lambda: cookie_of(try_sign_in(site, user))
        if factor == "passkey":
            passkey = site.add_passkey(user)
            return lambda: cookie_of(site.use_passkey(passkey))
        return lambda: cookie_of(site.session(user))

    def _add_app(self, settings: dict[str, Any]) -> Any:
        name = new_name("app")
        return self.site.add_app(name=name, stream=True, backchannel_logout_uri=self.receiver.url(f"/{name}"), **settings)

    def _sign_in_and_out(self) -> Any:
        """Causes a logout for another session, which shows that logouts reach both applications. Returns its `sid`."""
        cookie = self.sign_in()
        sid, = {sid_of(self.site.tokens(app, cookie)) for app in self.apps.values()}
        self.site.sign_out(cookie)
        return sid

    def _open_streams(self) -> dict[str, Reader]:
        """The name of the cookie depends on Host, so that header is the same as in the sign-in."""
        headers = {"Session": {"Cookie": self.cookie}, "Password": forward.basic(self.user.login, self.password)}
        headers |= {column: {"Authorization": f"Bearer {tokens['access_token']}"} for column, tokens in self.tokens.items()}
        return {column: Reader(self.site.server, f"?heartbeat={RECHECK_SECONDS}", Host="herald", **header).begun()
                for column, header in headers.items()}

    def _probe_protected_site(self) -> bool:
        """Both workers have a cache, and they take turns at new connections. A deleted site gets 404."""
        status, = {self.protected.check(cookie=self.site_cookie).status for _ in range(2)}
        return status != 404 and succeeded(status)

    def probe_requests(self) -> Results:
        site, login = self.site, self.user.login
        results = {
            ("Session", "cookie"): succeeded(site.request("GET", "/v1/sessions/self", Cookie=self.cookie).status),
            ("Password", "Basic"): succeeded(site.basic(self.user, self.password).status),
            ("Password", "TCP login"): site.server.lets_in(login, self.password),
            ("Protected site", "cookie"): self._probe_protected_site(),
        }
        for column, tokens in self.tokens.items():
            results[column, "access token"] = site.accepts(tokens)
            response = site.refresh(self.apps[column], tokens)
            assert response.status == 200 or error_of(response, response.status) in ("invalid_grant", "invalid_client")
            results[column, "refresh token"] = response.status == 200
        with contextlib.closing(Ldap(self.ldap_port)) as ldap:
            results["LDAP bind", "bind"] = succeeded(ldap.bind(user_dn(login), self.password), 0, 49)
            ldap.bind(self.directory["bind_dn"], self.directory["client_secret"])
            results["Linux host", "search"] = bool(ldap.search(f"(uid={self.unix_name})", base=UNIX).entries)
        return results

    def probe_logouts(self) -> Results:
        """A change queues its logouts in its own transaction, so none can follow once the queue is empty."""
        await_due(self.site.server)
        results = {}
        for column, app in self.apps.items():
            sids = {self.site.verify(token_of(request))["sid"] for request in self.receiver.sent_to(f"/{app.name}")}
            assert sids - {self.sid} == {self.earlier_sid}
            results["Logout", f"for {column.lower()}"] = self.sid in sids
        return results

    def probe_connections(self, marker: str) -> Results:
        """Each connection either receives the latest message of publish_marker(), or ends."""
        results = {(column, "open stream"): _receives(stream, marker) for column, stream in self.streams.items()}
        messages = iter(self.tcp.receive, None)
        results["Password", "open TCP connection"] = any(one.get("activity", {}).get("marker") == marker for one in messages)
        return results

    def await_recheck(self, marker: str) -> None:
        """Returns once the server has checked each stream's credentials since it sent the marker.

        A heartbeat follows RECHECK_SECONDS of silence, and the server makes a due check before it sends a heartbeat."""
        for stream in self.streams.values():
            if _receives(stream, marker):
                assert _next_event(stream) in (None, ("heartbeat", True))


def publish_marker(site: Any, author: User) -> str:
    marker = str(new_name("marker"))
    assert site.request("POST", "/v1/activities", {"marker": marker}, user=author.basic).status == 202
    return marker


def _next_event(stream: Reader) -> Any:
    with contextlib.suppress(ConnectionResetError):
        return stream.event()
    return None


def _receives(stream: Reader, marker: str) -> bool:
    deadline = Deadline()
    while event := _next_event(stream):
        kind, data = event
        if kind == "heard" and data["activity"].get("marker") == marker:
            return True
        assert not deadline.passed(), "the stream stays open but does not deliver the marker"
    return False
