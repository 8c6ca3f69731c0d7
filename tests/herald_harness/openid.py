"""A minimal OpenID Connect client and browser, which send exactly the parameters that a test names.

    provider = Provider(server)
    app, user = provider.add_app(), provider.add_user()
    tokens = provider.tokens(app, provider.sign_in(user))
    claims = provider.verify(tokens["id_token"])

A parameter whose value is None is left out, and a list repeats the parameter."""

import base64
import copy
import hashlib
import json
from dataclasses import dataclass
from html.parser import HTMLParser
from urllib.parse import parse_qsl, quote_plus, urlencode, urlsplit

from .http import Http, admin, control
from .names import new_name, new_secret

REDIRECT = "https://app.example/callback"
AFTER_LOGOUT = "https://app.example/bye"
FORM = "application/x-www-form-urlencoded"
SAME_ORIGIN = {"Sec-Fetch-Site": "same-origin"}
CROSS_SITE = {"Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"}
VERIFIER = "a-code-verifier-that-has-more-than-43-characters.~_"
SHA256_DIGEST_INFO = bytes.fromhex("3031300d060960864801650304020105000420")


def b64(data):
    return base64.urlsafe_b64encode(data).decode().rstrip("=")


def unb64(text):
    return base64.urlsafe_b64decode(text + "=" * (-len(text) % 4))


def pkce(verifier=VERIFIER):
    """Returns the parameters of an authorization request that belong to the verifier."""
    return {"code_challenge": b64(hashlib.sha256(verifier.encode()).digest()), "code_challenge_method": "S256"}


def encode(parameters):
    return urlencode({name: value for name, value in parameters.items() if value is not None}, doseq=True)


def query_of(location):
    pairs = parse_qsl(urlsplit(location).query, strict_parsing=True)
    assert len(dict(pairs)) == len(pairs), location
    return dict(pairs)


def error_of(response, status=400):
    """Returns the error code of a response from an endpoint for clients."""
    assert (response.status, response.header("content-type")) == (status, "application/json"), response
    assert response.json["error_description"] and response.header("cache-control") == "no-store"
    return response.json["error"]


class Page(HTMLParser):
    """The elements of an HTML page, each with its tag and attributes."""

    def __init__(self, response):
        super().__init__()
        self.elements = []
        self.feed(response.body.decode())

    def handle_starttag(self, tag, attrs):
        self.elements.append((tag, dict(attrs)))

    def all(self, tag):
        return [attributes for name, attributes in self.elements if name == tag]


@dataclass
class User:
    uuid: str
    login: str
    password: str

    @property
    def basic(self) -> tuple[str, str]:
        return self.login, self.password


@dataclass
class App:
    name: str
    secret: str  # It is empty for a public client.
    redirect: str


class Provider:
    def __init__(self, server, issuer=None):
        self.server = server
        self.issuer = issuer or f"http://127.0.0.1:{server.http_port}"
        self.admin = admin(server)

    def at(self, server):
        """Returns the same provider, reached through another node."""
        other = copy.copy(self)
        other.server = server
        return other

    def request(self, method, path, body=None, **more):
        host = self.server.host if self.server.host.startswith("10.") else "127.0.0.1"  # See network.py.
        with Http(self.server, host=host) as http:
            return http.request(method, path, body, check=path.startswith("/v1/"), **more)

    # --- administration -------------------------------------------------------------------------------------
    def manage(self, method, path, body=None):
        response = self.request(method, path, body, token=self.admin)
        assert response.status < 300, response
        return response.json if response.body else None

    def control(self, command, **more):
        result = control(self.server, command=command, **more)
        assert result["ok"], result
        return result.get("result", result)

    def add_user(self, login=None, **fields):
        login, password = login or new_name(), new_secret()
        made = self.manage("POST", "/v1/identities", {"login": login, "password": password} | fields)
        return User(made["uuid"], login, password)

    def add_admin(self):
        user = self.add_user()
        self.control("admin_add", login=user.login)
        return user

    def change_user(self, user, **fields):
        self.manage("PATCH", f"/v1/identities/{user.uuid}", fields)

    def add_group(self, *members):
        group = self.manage("POST", "/v1/groups", {"name": new_name("group")})
        for member in members:
            self.manage("PUT", f"/v1/groups/{group['uuid']}/members/{member.uuid}", {})
        return group

    def add_app(self, redirect=REDIRECT, **settings):
        body = {"name": new_name("app"), "redirect_uris": [redirect], "after_logout_uris": [AFTER_LOGOUT],
                "everyone": "groups" not in settings and "account" not in settings} | settings
        if settings.get("stream"):
            body.setdefault("rooms", None)
        return App(body["name"], self.control("app_add", body=body).get("client_secret", ""), redirect)

    def change_app(self, app, **settings):
        self.control("app_modify", name=app.name, body=settings)

    # --- the browser ----------------------------------------------------------------------------------------
    def sign_in(self, user, cookie=None):
        """Returns the new session's cookie."""
        response = self.request("POST", "/v1/sessions", {"login": user.login, "password": user.password},
                                headers=SAME_ORIGIN | ({"Cookie": cookie} if cookie else {}))
        assert response.status == 201, response
        return response.header("set-cookie").split(";")[0]

    def is_signed_in(self, cookie):
        return self.request("GET", "/v1/sessions/self", Cookie=cookie).status == 200

    def sign_out(self, cookie):
        assert self.request("DELETE", "/v1/sessions/self", headers=SAME_ORIGIN, Cookie=cookie).status == 204

    def visit(self, path, cookie=None, **parameters):
        """Follows a link from another site."""
        return self.request("GET", f"{path}?{encode(parameters)}", headers=CROSS_SITE | ({"Cookie": cookie} if cookie else {}))

    def authorize(self, app, cookie=None, **parameters):
        usual = {"response_type": "code", "client_id": app.name, "redirect_uri": app.redirect, "scope": "openid", "state": "xyz"}
        return self.visit("/oauth/authorize", cookie, **usual | ({} if app.secret else pkce()) | parameters)

    def returned(self, app, location, state="xyz"):
        """Checks the address at which the browser returns to the application, and returns its other parameters."""
        if not isinstance(location, str):
            assert location.status == 303, location
            location = location.header("location")
        assert location.startswith(app.redirect + ("&" if "?" in app.redirect else "?")), location
        parameters = query_of(location)
        assert (parameters.pop("state", None), parameters.pop("iss")) == (state, self.issuer)
        return parameters

    def posted(self, app, response, state="xyz"):
        """Checks the page of response_mode=form_post, and returns the other fields of its form."""
        assert (response.status, response.header("content-type")) == (200, "text/html; charset=utf-8"), response
        page = Page(response)
        form, = page.all("form")
        assert (form["method"], form["action"]) == ("post", app.redirect)
        fields = {field["name"]: field["value"] for field in page.all("input")}
        assert (fields.pop("state", None), fields.pop("iss")) == (state, self.issuer)
        return fields

    def pending(self, response):
        """Checks a redirect to the login page, and returns the pending request."""
        assert response.status == 303, response
        page, _, request = response.header("location").partition("#")
        assert page == f"{self.issuer}/signin" and request, response
        return request

    def proceed(self, request, cookie=None, **choice):
        """Asks for the next step, as the login page does."""
        response = self.request("POST", "/v1/authorizations", {"request": request} | choice,
                                headers=SAME_ORIGIN | ({"Cookie": cookie} if cookie else {}))
        assert response.status == 200, response
        return response.json

    def code(self, app, cookie, **parameters):
        return self.returned(app, self.authorize(app, cookie, **parameters))["code"]

    # --- the application ------------------------------------------------------------------------------------
    def post(self, path, app=None, headers=(), **parameters):
        """Posts a form. A confidential client authenticates with Basic, and a public client names itself."""
        user = (quote_plus(app.name), quote_plus(app.secret)) if app and app.secret else None
        own = {"client_id": app.name} if app and not app.secret else {}
        return self.request("POST", path, encode(own | parameters).encode(), user=user,
                            headers={"Content-Type": FORM} | dict(headers))

    def redeem(self, app, code, **parameters):
        usual = {"grant_type": "authorization_code", "code": code, "redirect_uri": app.redirect,
                 "code_verifier": None if app.secret else VERIFIER}
        return self.post("/oauth/token", app, **usual | parameters)

    def tokens(self, app, cookie, **parameters):
        response = self.redeem(app, self.code(app, cookie, **parameters))
        assert response.status == 200, response
        return response.json

    def refresh(self, app, tokens, **parameters):
        return self.post("/oauth/token", app, grant_type="refresh_token", refresh_token=tokens["refresh_token"], **parameters)

    def client_token(self, app, **parameters):
        return self.post("/oauth/token", app, grant_type="client_credentials", **parameters)

    def userinfo(self, tokens):
        return self.request("GET", "/oauth/userinfo", token=tokens["access_token"])

    def accepts(self, tokens):
        status = self.userinfo(tokens).status
        assert status in (200, 401)
        return status == 200

    def keys(self):
        response = self.request("GET", "/oauth/jwks")
        assert response.status == 200, response
        return response.json["keys"]

    def verify(self, id_token):
        """Checks the RS256 signature against the published keys, by RFC 8017 and without a library. Returns the claims."""
        header, claims, signature = id_token.split(".")
        assert json.loads(unb64(header))["alg"] == "RS256"
        key, = (key for key in self.keys() if key["kid"] == key_id(id_token))
        modulus, exponent = (int.from_bytes(unb64(key[name]), "big") for name in "ne")
        digest = SHA256_DIGEST_INFO + hashlib.sha256(f"{header}.{claims}".encode()).digest()
        padded = b"\0\1" + b"\xff" * (256 - 3 - len(digest)) + b"\0" + digest
        assert pow(int.from_bytes(unb64(signature), "big"), exponent, modulus).to_bytes(256, "big") == padded
        claims = json.loads(unb64(claims))
        assert claims["iss"] == self.issuer
        return claims


def key_id(id_token):
    return json.loads(unb64(id_token.split(".")[0]))["kid"]


def sid_of(tokens):
    return json.loads(unb64(tokens["id_token"].split(".")[1]))["sid"]


def tampered(text):
    """Changes one character near the end of a token."""
    return text[:-5] + ("A" if text[-5] != "A" else "B") + text[-4:]
