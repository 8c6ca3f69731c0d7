"""What a private server refuses, however it was made private, the options that it uses, and the hint for the first admin."""

import re
import shlex
import signal
import unicodedata
import uuid

import pytest
from herald_harness import Http, admin, control, new_name, new_secret, openapi
from herald_harness.browser import Driver
from herald_harness.command import herald_run
from herald_harness.server import ROOT, run

PUBLIC = {"GET /openapi.yaml", "GET /v1/about", "GET /v1/features", "GET /health/live", "GET /health/ready"}
# These routes are part of signing in, so they need no credentials.
SIGN_IN = {"POST /v1/challenges": 409, "POST /v1/resets": 202, "POST /v1/authorizations": 422, "POST /v1/signups/check": 403,
           "POST /v1/signups/verify": 422}
HOOK = {"POST /hooks/{secret}": 404}  # The URL is the credential.
LOGO = {"GET /v1/logo": 404}  # The sign-in page shows the logo.
# The server validates a body before it checks permissions, so each route gets a valid one.
BODIES = {"NewIdentity": {"login": "visitor", "password": "long enough"}, "IdentityPatch": {"name": "Visitor"},
          "SignIn": {"login": "visitor", "password": "long enough"}, "NewGroup": {"name": "visitors"},
          "GroupPatch": {"name": "visitors"}, "Membership": {}, "Activity": {"type": "Note"}, "Value": b"login\nvisitor\n"}
SHORT = "at least 8 characters"
RECIPE = re.search(r"```ini\n(.*?)```", (ROOT / "SECURITY.md").read_text(encoding="utf-8"), re.S)[1]


@pytest.fixture(params=["option", "setting", "single options"])
def private(request, start, tmp_path):
    (tmp_path / "herald.conf").write_text("[server]\n" + {"option": "private = yes\n", "setting": ""}.get(request.param, RECIPE))
    server = start("-c", tmp_path / "herald.conf")
    if request.param == "setting":
        assert control(server, command="private", value="on")["ok"]
    server.has_switch = request.param != "single options"
    return server


def add_user(http, token):
    """Returns the path and the credentials of a new user."""
    user = new_name(), new_secret()
    made = http.post("/v1/identities", {"login": user[0], "password": user[1]}, token=token)
    return f"/v1/identities/{made.json['uuid']}", user


def body_of(operation):
    if "requestBody" not in operation:
        return None
    content = next(iter(operation["requestBody"]["content"].values()))
    if "example" not in content:  # The body is a file.
        return b"GIF89a"
    return BODIES.get(content["schema"].get("$ref", "Value").rsplit("/", 1)[-1], content["example"])


def test_a_private_server_refuses_unauthenticated_clients_on_every_route(private):
    with Http(private) as http:
        account = add_user(http, admin(private))[0].rsplit("/", 1)[1]
    values = {"uuid": account, "member": account, "session": uuid.uuid4(), "key": "motd",
              "origin": "x", "number": 1, "emoji": "x", "name": "s1", "login": "visitor", "grant": uuid.uuid4(),
              "credential": uuid.uuid4(), "proxy": "nginx", "secret": "unknown", "id": uuid.uuid4()}
    statuses = {}
    for path, operations in openapi()["paths"].items():
        for method, operation in operations.items():
            with Http(private) as http:
                answer = http.request(method.upper(), path.format(**values), body_of(operation))
            statuses[f"{method.upper()} {path}"] = answer.status
    expected = dict.fromkeys(PUBLIC, 200) | SIGN_IN | HOOK | LOGO
    assert {route: status for route, status in statuses.items() if status != 401} == expected
    with Http(private) as http:
        assert set(http.get("/v1/about").json) == {"name", "version", "registration", "anonymous", "max_message", "has_admin",
                                                   "self_service", "web", "password_min",
                                                   "stream_port", "stream_tls", *["private"] * private.has_switch}
        assert http.request("HEAD", "/metrics").status == 401
        assert http.get("/v1/stream", connection="Upgrade", upgrade="websocket", sec_websocket_version="13",
                        sec_websocket_key="AAAAAAAAAAAAAAAAAAAAAA==").status == 401
    assert not private.registers(new_name(), new_secret())
    assert not private.lets_in("anonymous", "")


def test_a_private_server_hides_addresses_and_refuses_short_passwords(private):
    token = admin(private)
    with Http(private) as http:
        (path, _), (_, other) = add_user(http, token), add_user(http, token)
        assert http.get(path, user=other).json["created_from"] == ""
        assert http.get("/metrics", user=other).status == 403
        assert SHORT in http.request("PATCH", path, {"password": "1234567"}, token=token).json["detail"]


def test_the_option_has_exactly_the_documented_effect(tmp_path):
    before, after = (set(run("--print-config", *flags, data=tmp_path).stdout.splitlines()) for flags in ([], ["--private"]))
    assert after - before == {"private = yes", *RECIPE.splitlines()}


def test_the_metrics_option_decides_who_reads_metrics(start, tmp_path):
    (config := tmp_path / "herald.conf").write_text("")
    server = start("-c", config)
    token = admin(server)
    with Http(server) as http:
        _, user = add_user(http, token)
        assert http.get("/metrics", token="wrong").status == 200  # Public metrics ignore credentials.
        for reloads, (value, expected) in enumerate({"authenticated": [401, 200, 200], "admin": [401, 403, 200]}.items(), 1):
            config.write_text(f"metrics = {value}\n")
            server.signal(signal.SIGHUP)
            server.wait_log(msg="configuration reloaded", count=reloads)
            with Http(server) as later:
                assert [later.get("/metrics", **who).status for who in ({}, {"user": user}, {"token": token})] == expected


def test_managed_users_change_only_their_password(private):
    token = admin(private)
    with Http(private) as http:
        path, user = add_user(http, token)
        cookie = http.post("/v1/sessions", {"login": user[0], "password": user[1]}).header("set-cookie").split(";")[0]
        changes = [{"login": "ms.keller"}, {"name": "Ms Keller"}, {"email": "keller@school.example"}, {"password": None},
                   {"password": new_secret(), "login": "ms.keller"}]
        for who in ({"user": user}, {"cookie": cookie, "sec_fetch_site": "same-origin"}):
            for change in changes:
                assert "ask an admin" in http.request("PATCH", path, change, **who).json.get("detail", ""), change
            assert http.request("DELETE", path, **who).status == 403
        assert http.request("DELETE", path + "/sessions", user=user).status == 204
        assert http.request("PATCH", path, {"password": new_secret()}, user=user).status == 200
        assert http.request("PATCH", path, {"login": new_name(), "name": "Renamed"}, token=token).status == 200
        assert http.request("DELETE", path, token=token).status == 204


def test_short_passwords_are_refused_wherever_a_password_is_set(start):
    server = start(password_min=8)
    token = admin(server)
    with Http(server) as http:
        path, user = add_user(http, token)
        link = http.request("POST", path + "/links", token=token).json["address"].split("#link=")[1]
        # Each has seven characters. The last two have more than eight bytes, and the last has 14 code points.
        for short in ("1234567", "ä" * 7, unicodedata.normalize("NFD", "ä" * 7)):
            for refusal in (http.post("/v1/identities", {"login": new_name(), "password": short}),
                            http.post("/v1/identities", {"login": new_name(), "password": short}, token=token),
                            http.request("PATCH", path, {"password": short}, user=user),
                            http.request("PATCH", path, {"password": short}, token=token),
                            http.post("/v1/sessions", {"link": link, "password": short})):
                assert refusal.status == 422 and refusal.json["field"] == "password" and SHORT in refusal.json["detail"]
            assert SHORT in server.answer_to("REGISTER", new_name(), short)["info"]
            for query in ("?preview=true", ""):
                report = http.post("/v1/import" + query, f"login,password\nann,{short}\n".encode(), token=token).json
                assert report["made"] == 0 and SHORT in report["lines"][0]["why"]
        assert http.post("/v1/sessions", {"link": link, "password": "8 kettle"}).status == 201
    assert server.registers(new_name(), "ä" * 8)


def test_a_new_server_explains_how_to_become_its_first_admin(start, home):
    """The test follows the printed command, and the web UI asks for eight characters although the API accepts one."""
    server = start()
    words = shlex.split(server.wait_log(msg="this server has no admin yet").fields["cure"].split(": herald ")[1])
    with Driver() as driver:
        window = driver.open(f"http://127.0.0.1:{server.http_port}/")
        window.reads("To become its admin, run herald admin link")
        window.go("about:blank")
        window.go(re.search(r"http\S+#link=\S+", herald_run(home, *words).stdout)[0])
        window.type("[name=password]", "1234567")
        assert window.run("return document.querySelector('[name=password]').validity.tooShort")
        window.type("[name=password]", "8")
        window.press("Sign in")
        window.click("[popovertarget=account]")
        window.press("Sign out")
        window.find("[name=login]")
        assert "no admin" not in window.text()
    with Http(server) as http:
        assert http.get("/v1/about").json["has_admin"] is True
    server.stop()
    assert start(data=server.directory).count_log(msg="this server has no admin yet") == 0
