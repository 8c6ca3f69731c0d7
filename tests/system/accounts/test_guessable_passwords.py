"""Users of a private server cannot choose a password that anybody would guess first."""

import pytest
from herald_harness import new_name
from herald_harness.factors import Site
from herald_harness.openid import Provider
from herald_harness.server import Server
from herald_harness.signups import Link

GOOD = "seven green kettles"


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("guessable") / "data")
    yield Provider(server)
    server.finish()


def new_user():
    return {"login": new_name("Jürgen-Reed"), "email": f"{new_name('Mail')}@example.org"}


def assert_refuses(choose, user):
    for password, cause in [(user["login"], "your username"), (user["login"].swapcase(), "your username"),
                            (user["login"].replace("ü", "u\u0308"), "your username"),
                            (user["email"].swapcase(), "your e-mail address"), (" " * 8, "only spaces"),
                            (" \t\u00a0\u3000" * 3, "only spaces"), ("password", "too common"), ("12345678", "too common"),
                            ("QwertyUIOP", "too common"), ("motdepasse", "too common")]:
        response = choose(password)
        assert (response.status, response.json.get("field")) == (422, "password") and cause in response.json["detail"], password


def password_link(site, user):
    uuid = site.manage("POST", "/v1/identities", user)["uuid"]
    link = site.manage("POST", f"/v1/identities/{uuid}/links")["address"].partition("#link=")[2]
    return lambda password: site.request("POST", "/v1/sessions", {"link": link, "password": password},
                                         Sec_Fetch_Site="same-origin")


@pytest.mark.parametrize("password", [{}, {"password": "the forgotten one"}], ids=["invitation", "reset"])
def test_a_password_link_refuses_them_and_stays_valid(site, password):
    user = new_user()
    choose = password_link(site, user | password)
    assert_refuses(choose, user)
    assert choose(GOOD).status == 201


def test_a_refusal_spends_no_one_time_code(site):
    factors, user = Site(site.server), site.add_user()
    fields = {"code": factors.enrol(user).next_code(), "link": factors.link(user)}
    assert [factors.session(password=password, **fields).status for password in ("password", GOOD)] == [422, 201]


def test_a_sign_up_link_refuses_them_and_keeps_its_use(site):
    user, link = new_user(), Link(site, uses=1, approve=False)
    assert_refuses(lambda password: link.use(password=password, **user), user)
    assert link.use(password="passwordkettle", **user).status == 201


def test_an_admin_can_set_one_that_works_until_the_user_changes_it(site):
    user = new_user()
    path = "/v1/identities/" + site.manage("POST", "/v1/identities", user | {"password": user["login"]})["uuid"]
    site.manage("PATCH", path, {"password": "12345678"})
    assert site.request("PATCH", path, {"password": "password"}, user=site.add_admin().basic).status == 200

    def choose(password, current="password"):
        return site.request("PATCH", path, {"password": password}, user=(user["login"], current))

    assert_refuses(choose, user)
    assert choose(user["email"], "a wrong password").status == 401  # The refusal must not confirm a guessed address.
    assert choose(GOOD).status == 200


def test_admins_cannot_choose_one_for_themselves(site):
    admin, user = site.add_admin(), new_user()
    assert_refuses(lambda password: site.request("PATCH", f"/v1/identities/{admin.uuid}", user | {"password": password},
                                                 user=admin.basic), user)


def test_an_open_server_accepts_them(start):
    assert password_link(Provider(start(open=True)), new_user())("password").status == 201
