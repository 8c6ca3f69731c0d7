"""The setting herald.language, and the e-mails, pushes and pages that the server translates."""

import pytest
from herald_harness.openid import Provider
from herald_harness.server import Server

SETTING, CATALOG = "/v1/settings/herald.language", "/web/site_language.json"


def put(site, value, path=SETTING):
    return site.request("PUT", path, value.encode(), token=site.admin, headers={"Content-Type": "application/octet-stream"})


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("languages") / "data")
    yield Provider(server)
    server.finish()


@pytest.mark.parametrize("value", ["", "xx", "German", "de-AT", "de\nfr", "../de"])
def test_an_unknown_language_is_refused_with_the_list(site, value):
    response = put(site, value)
    assert response.status == 422 and {"en", "de"} <= set(response.json["detail"].partition("one of: ")[2].split(", "))


def test_the_sites_catalog_follows_the_setting_even_without_the_web_ui(start):
    site = Provider(start(web="no"))
    assert site.request("GET", CATALOG).status == 404
    site.add_app()
    english = site.request("GET", CATALOG)
    cached = {"If-None-Match": english.header("etag")}
    assert english.json == {"language": "en", "texts": {}} and site.request("GET", CATALOG, headers=cached).status == 304
    assert put(site, "de\n").status == 201
    german = site.request("GET", CATALOG, headers=cached)
    assert german.json["language"] == "de" and german.header("cache-control") == "no-cache"
