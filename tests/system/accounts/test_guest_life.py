"""A guest through expiry, disabling, the export of its data and erasure, and on an open server."""

import json

import pytest
from herald_harness.clock import eventually
from herald_harness.command import herald_run
from herald_harness.expiry import await_disabled
from herald_harness.openid import Provider

CLOSED = {"registration": "admin", "stream_registration": "closed", "directory": "authenticated", "anonymous": "refuse"}


@pytest.mark.long
def test_a_guest_stays_one_through_expiry_and_disabling_until_the_erasure(start, home):
    site = Provider(start())
    guest, other = site.add_user(guest=True, expires_at="2020-01-01"), site.add_user()
    path = f"/v1/identities/{guest.uuid}"

    def herald(*words):
        done = herald_run(home, "user", *words, "--data", site.server.directory)
        assert done.returncode == 0, done
        return done.stdout

    await_disabled(site, guest)
    for command in "enable", "disable", "enable":
        herald(command, guest.login)
        assert site.manage("GET", path)["guest"]
    for value in False, True:
        site.change_user(guest, guest=value)
    history = herald("history", guest.login)
    assert "made the user a guest" in history and "made the guest a full user" in history
    for user in guest, other:
        herald("export-data", user.login, home / user.login)
        records = map(json.loads, (home / user.login / "data.jsonl").read_text().splitlines())
        assert ({"type": "role", "name": "guest"} in records) == (user is guest)
    assert "guest" in (home / guest.login / "account.txt").read_text()
    herald("erase", guest.login, "--yes")
    assert site.manage("GET", "/v1/identities?guest=true")["identities"] == []


def flags(options):
    return [word for option, value in options.items() for word in (f"--{option.replace('_', '-')}", value)]


def problems(site):
    return {one["name"]: one for one in site.control("status")["status"]["problems"]}


@pytest.mark.open
@pytest.mark.parametrize("option, value, right", [
    ("registration", "open", "register"),
    pytest.param("stream_registration", "open", "register", marks=pytest.mark.long),
    pytest.param("directory", "public", "list all users", marks=pytest.mark.long),
    pytest.param("anonymous", "accept", "read the public stream", marks=pytest.mark.long)])
def test_an_enabled_guest_is_a_problem_while_visitors_get_more(start, option, value, right):
    site = Provider(start(*flags(CLOSED | {option: value})))
    guest = site.add_user(guest=True)
    eventually(lambda: "guests" in problems(site), "the problem appears")
    assert right in problems(site)["guests"]["cause"] and "remove the option open" in problems(site)["guests"]["remedy"]
    site.change_user(guest, disabled=True)
    eventually(lambda: "guests" not in problems(site), "the problem ends")


@pytest.mark.long
@pytest.mark.parametrize("options", [{}, pytest.param(CLOSED, marks=pytest.mark.open)])
def test_a_guest_is_no_problem_if_visitors_get_nothing(start, options):
    site = Provider(start(*flags(options)))
    site.add_user(guest=True)
    site.server.finish()
    site.server = site.server.restart(*flags(options))  # A server runs its checks when it starts.
    assert "guests" not in problems(site)
