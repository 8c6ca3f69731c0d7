"""What the users of a private server may do, the options that tighten an open server, and the hint for the first admin."""

import re
import shlex
import signal
import unicodedata

import pytest
from herald_harness import Http, admin, new_name, new_secret
from herald_harness.browser import Driver
from herald_harness.command import herald_run

SHORT = "at least 8 characters"
TIGHT = "--registration admin --stream-registration closed --anonymous refuse --directory authenticated --metrics admin " \
        "--self-service password"


@pytest.fixture(params=["", f"--open {TIGHT}"], ids=["default", "open with single options"])
def private(request, start):
    return start(*request.param.split())


def add_user(http, token):
    """Returns the path and the credentials of a new user."""
    user = new_name(), new_secret()
    made = http.post("/v1/identities", {"login": user[0], "password": user[1]}, token=token)
    return f"/v1/identities/{made.json['uuid']}", user


def test_visitors_can_neither_register_nor_read(private):
    with Http(private) as http:
        for route in "/v1/identities", "/v1/settings", "/v1/changes", "/v1/activities", "/metrics":
            assert http.get(route).status == 401
        assert http.post("/v1/identities", {"login": new_name()}).status == 401
    assert not private.registers(new_name(), new_secret())
    assert not private.lets_in("anonymous", "")


def test_a_private_server_hides_addresses_and_refuses_short_passwords(private):
    token = admin(private)
    with Http(private) as http:
        (path, _), (_, other) = add_user(http, token), add_user(http, token)
        assert http.get(path, user=other).json["created_from"] == ""
        assert http.get("/metrics", user=other).status == 403
        assert SHORT in http.request("PATCH", path, {"password": "1234567"}, token=token).json["detail"]


def test_the_metrics_option_decides_who_reads_metrics(start, tmp_path):
    (config := tmp_path / "herald.conf").write_text("")
    server = start("-c", config, open=True)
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
    server = start(open=True, password_min=8)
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
    """The test follows the printed command, and the web UI asks for eight characters."""
    server = start()
    words = shlex.split(server.wait_log(msg="this server has no admin yet").fields["cure"].split(": herald ")[1])
    with Driver() as driver:
        window = driver.open(f"http://127.0.0.1:{server.http_port}/")
        window.reads("To become its admin, run herald admin link")
        window.go("about:blank")
        window.go(re.search(r"http\S+#link=\S+", herald_run(home, *words).stdout)[0])
        window.type("[name=password]", "oak-fig")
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
