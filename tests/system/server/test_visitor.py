"""Sends every request that heraldd knows as a visitor of a server without options, and finds no private data in any response."""

import json
import re
import subprocess
import uuid

import pytest
from herald_harness import Http, Server, built, openapi
from herald_harness.directory import (BASE, OPTIONS, PEOPLE, WHO_AM_I, Ldap, bind_request, element, integer, search_request,
                                      string, user_dn)
from herald_harness.openid import Provider
from herald_harness.server import ROOT

WORD = "zebrafinch"  # It is part of a login, a name, an address, a group, a setting, a file and every message.
PUBLIC = {
    "GET": """/ /web/{file} /sw.js /signin /v1/about /v1/features /v1/logo /openapi.yaml /health/live /health/ready
              /.well-known/openid-configuration /.well-known/oauth-authorization-server /oauth/jwks /oauth/authorize
              /oauth/response /oauth/userinfo /oauth/logout /forward/{app} /forward/{app}/auth-request /unsubscribe/{token}""",
    "POST": """/v1/sessions /v1/challenges /v1/authorizations /v1/resets /v1/links/check /v1/signups/check /v1/signups/verify
               /oauth/authorize /oauth/token /oauth/userinfo /oauth/introspect /oauth/revoke /oauth/logout /hooks/{secret}
               /unsubscribe/{token} /v1/proofs"""}
# The server validates a body before it checks permissions, so each route gets a valid one.
BODIES = {"NewIdentity": {"login": "visitor", "password": "long enough"}, "IdentityPatch": {"name": "Visitor"},
          "SignIn": {"login": "visitor", "password": "long enough"}, "NewGroup": {"name": "visitors"},
          "GroupPatch": {"name": "visitors"}, "Membership": {}, "Activity": {"type": "Note"}, "Value": b"login\nvisitor\n"}


def requests_of(protocol):
    lines = subprocess.run([built("tests", "list_requests")], capture_output=True, text=True, check=True).stdout.splitlines()
    found = [words[1:] for words in map(str.split, lines) if words[0] == protocol]
    assert found
    return found


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    """The options choose only the ports and the data directory."""
    data = tmp_path_factory.mktemp("visitor") / "data"
    server = Server(data, "--listen", "127.0.0.1:0", plain=True, data=data, **OPTIONS)
    site = Provider(server)
    site.user = site.add_user(WORD, name=f"Ms {WORD}", email=f"{WORD}@example.org", email_verified=True)
    site.group = site.manage("POST", "/v1/groups", {"name": f"{WORD}es"})["uuid"]
    site.manage("PUT", f"/v1/groups/{site.group}/members/{site.user.uuid}", {})
    site.manage("PUT", "/v1/settings/motd", WORD.encode())
    site.app = site.add_app()

    def as_user(method, path, body=None):
        response = site.request(method, path, body, user=(WORD, site.user.password))
        assert response.status < 300, response
        return response
    site.room = as_user("POST", "/v1/rooms", {"name": f"{WORD}-room", "topic": WORD}).json["uuid"]
    site.file = as_user("POST", "/v1/files", {"name": f"{WORD}.txt", "size": len(WORD)}).json["id"]
    as_user("PUT", f"/v1/files/{site.file}?offset=0", WORD.encode())
    site.messages = [as_user("POST", f"/v1/activities{query}", {"type": "Note", "content": WORD}).json["name"]
                     for query in ("", f"?to=@general&files={site.file}", f"?to={site.group}", f"?to={site.room}")]
    assert WORD.encode() in as_user("GET", "/v1/identities").body
    yield site
    server.finish()


def body_of(method, path):
    operation = openapi()["paths"].get(path, {}).get(method.lower(), {})
    if "requestBody" not in operation:
        return None
    content = next(iter(operation["requestBody"]["content"].values()))
    if "example" not in content:  # The body is a file.
        return b"GIF89a"
    return BODIES.get(content["schema"].get("$ref", "Value").rsplit("/", 1)[-1], content["example"])


def paths_of(site, pattern):
    """Returns the path with each planted object in place of its parameters."""
    values = dict.fromkeys(["session", "grant", "credential", "id"], uuid.uuid4()) | {
        "member": site.user.uuid, "key": "motd", "emoji": "x", "name": site.app.name, "app": site.app.name, "login": WORD,
        "proxy": "nginx", "secret": "unknown", "token": "unknown", "file": "app.js"}
    objects = zip([site.user.uuid, site.file, site.group, site.room], site.messages, strict=True)
    return {pattern.format(uuid=one, origin=origin, number=number, **values) for one, (origin, number) in objects}


def test_only_the_routes_that_security_md_lists_are_public():
    public = {(method, path) for method, path, access in requests_of("http") if access == "public"}
    assert public == {(method, path) for method, paths in PUBLIC.items() for path in paths.split()}
    table = (ROOT / "SECURITY.md").read_text(encoding="utf-8").split("| Purpose | Routes |")[1].split("\n\n")[0]
    assert set(re.findall(r"`(/\S*?)`", table)) == {path for _, path in public}


@pytest.mark.parametrize("credentials", [{}, {"token": "herald_" + "0" * 64}], ids=["none", "wrong"])
def test_every_other_route_refuses_a_visitor_and_no_route_reveals_anything(site, credentials):
    for method, pattern, access in requests_of("http"):
        for path in paths_of(site, pattern):
            for verb in [method, "HEAD"] if method == "GET" else [method]:
                with Http(site.server) as http:
                    response = http.request(verb, path, body_of(method, pattern), check=False, **credentials)
                assert response.status in (401, 429) if credentials and access == "guarded" else \
                    response.status == 401 or access == "public", (verb, path, response)
                assert WORD not in f"{response.headers} {response.body}".lower(), (verb, path, response)


def test_queries_and_upgrades_reveal_nothing_to_a_visitor(site):
    upgrade = {"connection": "Upgrade", "upgrade": "websocket", "sec_websocket_version": "13",
               "sec_websocket_key": "AAAAAAAAAAAAAAAAAAAAAA=="}
    for path, headers in [(f"/v1/identities?login={WORD}", {}), ("/v1/identities?begins=z", {}), ("/v1/changes?since=0", {}),
                          ("/v1/activities?last=50", {}), ("/v1/activities?to=@general", {}), ("/v1/stream?last=50", upgrade)]:
        assert site.request("GET", path, **headers).status == 401, path
    about = site.request("GET", "/v1/about").json
    assert set(about) == {"name", "version", "private", "registration", "anonymous", "max_message", "has_admin", "self_service",
                          "web", "password_min", "stream_port", "stream_tls"}
    assert "--open" in site.request("POST", "/v1/identities", BODIES["NewIdentity"]).json["detail"]


@pytest.mark.parametrize("username", ["anonymous", "visitor"])
def test_every_tcp_command_of_a_visitor_ends_the_connection(site, username):
    fields = {"username": username, "secret": "long enough", "activity": {"type": "Note"}, "to": "@general", "info": "",
              "id": "x", "load": 0, "hostname": "localhost", "port": 1, "server": "x"}
    responses = {}
    for (command,) in requests_of("tcp"):
        with site.server.connect() as sock, sock.makefile("rb") as lines:
            sock.sendall(json.dumps(fields | {"command": command}).encode() + b"\n")
            received = lines.read().decode()  # This times out unless the server closes the connection.
        assert WORD not in received
        responses[command] = json.loads(received) if received else {"command": None}
    assert {one["command"] for one in responses.values()} == {
        None, "INVALID_MESSAGE", "AUTHENTICATION_FAIL", "LOGIN_FAILED", "REGISTER_FAILED"}
    command = "LOGIN" if username == "anonymous" else "REGISTER"
    assert responses[command]["command"] == f"{command}_FAILED" and "--open" in responses[command]["info"]


def test_every_ldap_operation_reveals_nothing_to_a_visitor(site, start):
    target = string(user_dn(WORD))
    operations = {
        "bind": [bind_request("", ""), bind_request(user_dn(WORD), "")],
        "search": [search_request("(objectClass=*)", "*", "+", base=base, scope=scope)
                   for base in ("", BASE, PEOPLE, user_dn(WORD)) for scope in ("base", "sub")],
        "modify": [element(0x66, target, element(0x30))], "add": [element(0x68, target, element(0x30))],
        "delete": [element(0x4a, user_dn(WORD))], "rename": [element(0x6c, target, string("uid=x"), element(1, b"\0"))],
        "compare": [element(0x6e, target, element(0x30, string("uid"), string(WORD)))],
        "extended": [element(0x77, element(0x80, WHO_AM_I))], "abandon": [integer(1, 0x50)], "unbind": [element(0x42)]}
    known = requests_of("ldap")
    assert {name for name, _, _ in known} == set(operations)
    for name, request_tag, response_tag in known:
        for operation in operations[name]:
            assert operation[0] == int(request_tag)
            ldap = start.keep(Ldap(site.server))
            if response_tag == "0":
                ldap.sock.sendall(ldap.message(operation) + ldap.message(element(0x42)))
                assert ldap.input.read() == b""
                continue
            result = ldap.ask(operation)
            assert WORD not in repr(result) and {dn for dn, _ in result.entries} <= {""}, (name, result)
            assert result.code not in (0, 5, 6) or name in ("bind", "search", "extended"), (name, result)
