"""Tests how `herald import` and POST /v1/import read user lists. All names are invented.

tests/unit/lists covers the rules for single values. These tests cover what needs a server or a generated file.
"""

import base64
import urllib.parse

import pytest
from herald_harness import Http, admin, new_name
from herald_harness.command import DONE, herald_run, url


class Importer:
    """Imports files into the shared server, with the command or over HTTP."""

    def __init__(self, way, server, home, folder):
        self.way, self.server, self.home, self.folder, self.token = way, server, home, folder, admin(server)

    def command(self, *words, **more):
        return herald_run(self.home, "import", *words, HERALD_SERVERS=url(self.server), HERALD_TOKEN=self.token, **more)

    def __call__(self, name, content, columns=None):
        """Returns whether the whole file was accepted, and everything that the import reported."""
        content = content if isinstance(content, bytes) else content.encode()
        if self.way == "command":
            (self.folder / name).write_bytes(content)
            done = self.command(self.folder / name, *(["--columns", columns] if columns else []))
            return done.returncode == DONE, done.stderr
        query, reports = {"file": name, **({"columns": columns} if columns else {})}, []
        with Http(self.server) as http:
            while query.get("after", "") is not None:
                piece = http.request("POST", "/v1/import?" + urllib.parse.urlencode(query, quote_via=urllib.parse.quote), content,
                                     token=self.token).json
                reports += [f"line {line['line']}: {line['why']}" for line in piece["lines"]]
                reports += [piece["trouble"]] if "trouble" in piece else []
                query["after"] = piece["next"]
        return not reports, "\n".join(reports)

    def user(self, login):
        with Http(self.server) as http:
            response = http.request("GET", f"/v1/identities?groups=true&login={urllib.parse.quote(login)}", token=self.token)
        return response.json if response.status == 200 else None

    def signs_in(self, login, password):
        with Http(self.server) as http:
            return http.request("GET", "/v1/groups", user=(login, password)).status == 200


@pytest.fixture(params=["command", "http"])
def importer(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


def ldif_entry(login, more=""):
    return f"dn: uid={login},dc=example\nobjectClass: inetOrgPerson\nuid: {login}\n{more}\n"


def test_a_placeholder_in_ldif_does_not_become_the_password(importer):
    values = {new_name(): value for value in ("{crypt}x", "{SASL}ida@EXAMPLE.ORG", "{CLEARTEXT}Fir-1")}
    accepted, report = importer("users.ldif", "".join(
        ldif_entry(login, f"userPassword:: {base64.b64encode(value.encode()).decode()}\n") for login, value in values.items()))
    assert accepted, report
    assert importer.way == "http" or "line 1 and 1 more: " in report
    for login, value in values.items():
        assert importer.user(login) and not importer.signs_in(login, value)
    assert importer.signs_in(list(values)[-1], "Fir-1")


def test_a_truncated_ldap_search_creates_no_account(importer):
    login = new_name()
    accepted, report = importer("users.ldif", ldif_entry(login) + "search: 2\nresult: 4 Size limit exceeded\n")
    assert not accepted and 'line 5: the LDAP search ended with "4 Size limit exceeded"' in report
    assert importer.user(login) is None


def test_a_referral_is_skipped_and_a_permanent_lock_disables(importer):
    login = new_name()
    accepted, report = importer("users.ldf", "ref: ldap://far.example/dc=example\n\n" + ldif_entry(
        login, "pwdAccountLockedTime: 000001010000Z\n") + "search: 2\nresult: 0 Success\n")
    assert accepted, report
    assert importer.user(login)["disabled"]
