"""Only the room of all users is called General, so that a webhook for "General" cannot post elsewhere."""

import sqlite3
from contextlib import closing

import pytest
from herald_harness import Http, new_name
from herald_harness.importer import Importer
from herald_harness.site_files import Site


def status_of(site, method, path, **body):
    with Http(site.server) as http:
        return http.request(method, path, body, token=site.token).status


@pytest.mark.parametrize("name", ["General", "general", "GENERAL"])
def test_no_route_or_site_file_gives_a_group_that_name(shared, home, name):
    site = Importer("http", shared, home, home)
    path = "/v1/groups/" + site.ask("POST", "/v1/groups", {"name": new_name()})["uuid"]
    assert status_of(site, "POST", "/v1/groups", name=name) == status_of(site, "PATCH", path, name=name) == 422
    assert "reserved for the room of all users" in Site(shared, home).refusal({"groups": {name: None}})


def test_a_group_of_an_earlier_release_keeps_that_name_and_gets_members(start, home):
    site = Importer("http", start(), home, home)
    path = "/v1/groups/" + site.ask("POST", "/v1/groups", {"name": "old"})["uuid"]
    site.server.stop()
    with closing(sqlite3.connect(site.server.directory / "state.db")) as database, database:
        database.execute("UPDATE groups SET name = 'General', fold = 'general'")
    server = start.restart(site.server)
    for way in "http", "command":
        site = Importer(way, server, home, home)
        assert site.report(f"login,groups\n{way},General\n") == "" and site.user(way)["groups"] == ["General"]
    assert Site(server, home).apply({"groups": {"General": {"members": ["http"]}}}) == ["group General: removed command"]
    assert status_of(site, "PATCH", path, name="General", past="all") == 200
