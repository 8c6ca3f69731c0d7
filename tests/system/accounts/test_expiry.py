"""Expiry dates of accounts: who can set them, and what happens when they pass."""

import pytest
from herald_harness import control, new_name
from herald_harness.factors import ADDRESS, Site
from herald_harness.server import Server

DATE, END_OF_DATE = "2097-07-31", "2097-07-31T23:59:59.000Z"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("expiry") / "data", address=ADDRESS)
    yield Site(server, ADDRESS)
    server.finish()


def path_of(user):
    return f"/v1/identities/{user.uuid}"


def test_only_admins_set_a_date_and_only_they_and_the_user_see_it(site):
    user, other = site.add_user(expires_at=DATE), site.add_user()
    scoped = site.control("scoped_token_add", label="backend", scopes=["act-as", "backup"], act_for_everyone=True)["token"]
    for credentials in {"user": user.basic}, {"user": other.basic}, {"token": scoped}:
        for date in None, "2098-01-01":
            assert site.request("PATCH", path_of(user), {"expires_at": date}, **credentials).status == 403
    assert site.request("POST", "/v1/identities", {"login": new_name(), "expires_at": DATE}).status in (401, 403)
    for path in path_of(user), f"/v1/identities?login={user.login}":
        assert site.manage("GET", path)["expires_at"] == site.request("GET", path, user=user.basic).json["expires_at"] == END_OF_DATE
        assert "expires_at" not in site.request("GET", path, user=other.basic).json
    assert "expires_at" not in site.manage("PATCH", path_of(user), {"expires_at": None})


def test_no_path_gives_an_admin_a_date(site):
    chief, user = site.add_admin(), site.add_user(expires_at=DATE)
    for method, path, body in [("PATCH", path_of(chief), {"expires_at": DATE}), ("PATCH", path_of(user), {"admin": True}),
                               ("POST", "/v1/identities", {"login": new_name(), "admin": True, "expires_at": DATE})]:
        response = site.request(method, path, body, user=chief.basic)
        assert response.status == 403 and "an admin cannot have an expiry date" in response.json["detail"]
    for command in "admin_add", "admin_link":
        assert "--expires never" in control(site.server, command=command, login=user.login)["error"]
    assert site.sign_in(user)  # The refused link has not removed the password.
    assert site.request("PATCH", path_of(user), {"admin": True, "expires_at": None}, user=chief.basic).json["admin"]
    assert site.request("PATCH", path_of(user), {"admin": False, "expires_at": DATE}, user=chief.basic).status == 200
