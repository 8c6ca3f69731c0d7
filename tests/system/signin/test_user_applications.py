"""What users learn about applications: the list of those that they may open, and the names on the login page and in grants."""

import uuid

import pytest
from herald_harness.openid import AFTER_LOGOUT, SAME_ORIGIN, Provider


@pytest.fixture
def provider(start):
    return Provider(start())


def listed(provider, user, **credentials):
    return provider.request("GET", f"/v1/identities/{user.uuid}/apps", **credentials or {"token": provider.admin})


def test_the_list_has_only_applications_that_admit_the_user_and_have_an_address(provider):
    user, other = provider.add_user(), provider.add_user()
    own, foreign = provider.add_group(user), provider.add_group(other)
    assert listed(provider, user).json == {"apps": []}
    provider.add_app(display_name='Team "wiki"', url="https://wiki.example/start?a=b", groups=[foreign["name"], own["name"]])
    provider.add_app(display_name="Payroll", url="https://payroll.example/", groups=[foreign["name"]])
    provider.add_app(display_name="No address")
    provider.control("app_add", body={"name": "tv", "forward": "https://tv.example", "everyone": True, "second_factor": True})
    wiki = {"display_name": 'Team "wiki"', "url": "https://wiki.example/start?a=b", "second_factor": False}
    tv = {"display_name": "tv", "url": "https://tv.example", "second_factor": True}
    response = listed(provider, user, Cookie=provider.sign_in(user))
    assert (response.json, response.header("cache-control")) == ({"apps": [wiki, tv]}, "no-store")

    provider.manage("DELETE", f"/v1/groups/{own['uuid']}/members/{user.uuid}")
    assert listed(provider, user).json == {"apps": [tv]}
    provider.change_user(user, disabled=True)
    assert listed(provider, user).json == {"apps": []}


def test_only_the_user_and_admins_read_the_list(provider):
    user, other, admin = provider.add_user(), provider.add_user(), provider.add_admin()
    app = provider.add_app(url="https://wiki.example/", stream=True)
    limited = provider.tokens(app, provider.sign_in(user), scope="openid stream")["access_token"]
    statuses = [listed(provider, user, **credentials).status for credentials in (
        {"Cookie": provider.sign_in(user)}, {"Cookie": provider.sign_in(admin)}, {"Cookie": provider.sign_in(other)},
        {"token": limited}, {"headers": {}})]
    assert statuses == [200, 200, 403, 403, 401]
    assert provider.request("GET", f"/v1/identities/{uuid.uuid4()}/apps", token=provider.admin).status == 404


@pytest.mark.long
def test_the_list_says_whether_the_public_stream_has_messages_also_after_a_restart(start, provider):
    user = provider.add_user()
    for expected in {}, {"public_messages": True}:
        assert listed(provider, user).json == {"apps": []} | expected
        provider.server.stop()
        provider = provider.at(start.restart(provider.server))
        assert listed(provider, user).json == {"apps": []} | expected
        assert provider.request("POST", "/v1/activities", {"content": "hello"}, user=(user.login, user.password)).status == 202


@pytest.mark.long
def test_the_list_is_complete_with_the_most_applications(provider):
    user = provider.add_user()
    group = provider.add_group(user)["name"]
    names = [f"Application {number}" for number in range(1000)]
    for name in names:
        provider.add_app(display_name=name, url=f"https://app.example/{'x' * 200}", groups=[group])
    assert [app["display_name"] for app in listed(provider, user).json["apps"]] == names


def test_responses_have_the_display_name_if_it_is_set_and_the_destination(provider):
    user = provider.add_user()
    app, cookie = provider.add_app(), provider.sign_in(user)
    provider.tokens(app, cookie)
    request = provider.pending(provider.authorize(app))

    def grant():
        return provider.manage("GET", f"/v1/identities/{user.uuid}/grants")["grants"][0]

    def destination(pending, value="true"):
        return provider.request("POST", f"/v1/authorizations?destination={value}", {"request": pending}, headers=SAME_ORIGIN,
                                Cookie=cookie)

    assert provider.proceed(request).keys() == {"step", "app", "scopes", "destination"} and "display_name" not in grant()
    provider.change_app(app, display_name="Wiki")
    for described in provider.proceed(request), grant():
        assert (described["app"], described["display_name"]) == (app.name, "Wiki")

    assert destination(provider.pending(provider.authorize(app, cookie, prompt="consent"))).json["destination"] == app.redirect
    for uri, expected in (AFTER_LOGOUT, AFTER_LOGOUT), ("https://unregistered.example/", None):
        logout = provider.pending(provider.visit("/oauth/logout", cookie, client_id=app.name, post_logout_redirect_uri=uri))
        assert destination(logout).json.get("destination") == expected
    assert destination(request, "perhaps").status == 400


def test_the_list_says_whether_the_user_is_signed_in_to_an_application(provider):
    user, app = provider.add_user(), provider.add_app()
    cookie = provider.sign_in(user)
    provider.tokens(app, cookie)
    assert listed(provider, user, Cookie=cookie).json == {"apps": [], "has_grants": True}
    assert listed(provider, user).json == {"apps": []}
    grant, = provider.manage("GET", f"/v1/identities/{user.uuid}/grants")["grants"]
    provider.manage("DELETE", f"/v1/identities/{user.uuid}/grants/{grant['id']}")
    assert listed(provider, user, Cookie=cookie).json == {"apps": []}
