"""People over HTTP: e-mail, who is disabled, who is an admin, groups; and who is told of it."""


from unittest.mock import ANY

import pytest
from herald_harness import Http, Server, admin, control, new_name, new_secret
from herald_harness.http import basic

pytestmark = pytest.mark.open


@pytest.fixture(scope="module")
def roll(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("people") / "data")
    server.token = admin(server)
    yield server
    server.finish()


@pytest.fixture
def http(roll):
    with Http(roll) as connection:
        yield connection


def make(http, **more):
    """An account with a password: (identity, (login, password))."""
    body = {"login": new_name("user"), "password": new_secret()} | more
    token = http.token if more else None
    answer = http.post("/v1/identities", body, token=token)
    assert answer.status == 201, answer
    return answer.json, (body["login"], body["password"])


@pytest.fixture(autouse=True)
def token(http, roll):
    http.token = roll.token


def path(identity):
    return f"/v1/identities/{identity['uuid']}"


def patch(http, identity, **members):
    body = dict(members)
    who = {name: body.pop(name) for name in ("user", "token") if name in body}
    return http.request("PATCH", path(identity), body, **who)


def make_group(http, **more):
    answer = http.post("/v1/groups", {"name": new_name("class")} | more, token=http.token)
    assert answer.status == 201, answer
    return answer.json


# --- what an account has ------------------------------------------------------------------------------------------
def test_email_disabled_and_admin_are_told_to_the_account_and_to_admins_alone(http):
    identity, login = make(http, email="Alice@Example.org", email_verified=True)
    assert identity["email"] == "Alice@Example.org" and identity["email_verified"] is True
    public = http.get(path(identity)).json
    assert "email" not in public and "email_verified" not in public
    other = make(http)[1]
    assert "email" not in http.get(path(identity), user=other).json
    assert http.get(path(identity), user=login).json == identity
    assert http.get(path(identity), token=http.token).json == identity


def test_a_verified_address_is_nobody_else_s(http):
    address = f"{new_name('mail')}@example.org"
    first, _ = make(http, email=address, email_verified=True)
    second, login = make(http)
    assert patch(http, second, user=login, email=address.upper()).status == 200  # they say so, and no more
    refused = patch(http, second, token=http.token, email=address, email_verified=True)
    assert (refused.status, refused.code, refused.json["field"]) == (409, "email_taken", "email")
    found = http.get(f"/v1/identities?email={address}", token=http.token).json["identities"]
    assert [one["uuid"] for one in found] == [first["uuid"], second["uuid"]]
    assert http.get(f"/v1/identities?email={address}").status == 401
    assert http.get(f"/v1/identities?email={address}", user=login).status == 403


@pytest.mark.parametrize("member", ["email_verified", "disabled", "admin"])
def test_what_only_admins_say_is_refused_from_others(http, member):
    identity, login = make(http)
    refused = patch(http, identity, user=login, email="a@example.org", **{member: True})
    assert (refused.status, refused.json["field"]) == (403, member)
    refused = http.post("/v1/identities", {"login": new_name("user"), "email": "a@example.org", member: True})
    assert (refused.status, refused.json["field"]) == (401, member)


@pytest.mark.parametrize("looks_like", ["\u0430dmin", "\uff41\uff44\uff4d\uff49\uff4e", "ad\u217fin"])
def test_a_login_that_looks_like_another_is_given_by_admins_alone(http, roll, looks_like):
    login = looks_like + new_name("")
    _, other = make(http)
    refused = http.post("/v1/identities", {"login": login, "password": "wonderland"})
    assert (refused.status, refused.json["field"]) == (422, "login")
    client = roll.client()
    client.send_register(login, "wonderland")
    assert client.expect("REGISTER_FAILED")["info"] == (
        "a username must not mix letters of different scripts or contain look-alike characters")
    made = http.post("/v1/identities", {"login": login, "password": "wonderland"}, token=http.token)
    assert made.status == 201
    assert http.get(f"/v1/identities/{made.json['uuid']}", user=(login, "wonderland")).status == 200
    assert patch(http, made.json, user=(login, "wonderland"), name="Ida Moss").status == 200
    assert http.request("PATCH", f"/v1/identities/{made.json['uuid']}", {"login": login},
                        user=(login, "wonderland")).status == 200


@pytest.mark.parametrize("body, field", [
    ({"email": "nobody"}, "email"),
    ({"email": "a b@example.org"}, "email"),
    ({"email": "a" * 250 + "@example.org"}, "email"),
    ({"email_verified": True}, "email_verified"),
    ({"disabled": "yes"}, "disabled"),
    ({"admin": None}, "admin"),
])
def test_what_is_no_such_thing_is_refused_by_name(http, body, field):
    identity, _ = make(http)
    refused = patch(http, identity, token=http.token, **body)
    assert (refused.status, refused.json["field"]) == (422, field)


# --- who may no longer log in -------------------------------------------------------------------------------------
def test_a_disabled_account_is_let_in_nowhere_until_it_is_enabled(http, roll):
    identity, login = make(http)
    assert http.get(path(identity), user=login).status == 200  # its password is remembered now
    assert patch(http, identity, token=http.token, disabled=True).json["disabled"] is True
    assert http.post("/v1/activities", {"type": "Note"}, user=login).code == "credentials_wrong"
    assert http.get(path(identity)).json["login"] == login[0]  # its login stays taken
    assert http.post("/v1/identities", {"login": login[0]}).code == "login_taken"
    assert patch(http, identity, user=login, name="Back").code == "credentials_wrong"
    assert "disabled" not in patch(http, identity, token=http.token, disabled=False).json
    assert http.post("/v1/activities", {"type": "Note"}, user=login).status == 202


def test_who_is_disabled_while_listening_is_out(http, roll):
    identity, login = make(http)
    client = roll.client().login(*login)
    assert patch(http, identity, token=http.token, disabled=True).status == 200
    assert "log in again" in client.expect("AUTHENTICATION_FAIL")["info"]
    client.expect_close()
    again = roll.client()
    again.send_login(*login)
    assert "wrong password" in again.expect("LOGIN_FAILED")["info"]


# --- admins are people --------------------------------------------------------------------------------------------
def test_the_server_s_machine_makes_the_first_admin_who_makes_others(http, roll):
    first, login = make(http)
    second, _ = make(http)
    assert patch(http, second, token=http.token, admin=True).code == "forbidden"  # a token is no person
    assert control(roll, command="admin_add", login=login[0].upper()) == {"ok": True, "version": ANY, "login": login[0]}
    assert http.get(path(first), user=login).json["admin"] is True
    assert patch(http, second, user=login, admin=True).json["admin"] is True
    # May what a token may.
    assert http.request("PUT", "/v1/settings/people/test", b"1", user=login).status == 201
    assert patch(http, make(http)[0], user=login, name="Renamed").json["name"] == "Renamed"
    # An admin is not changed by a token.
    assert patch(http, second, token=http.token, password=new_secret()).code == "forbidden"
    assert patch(http, second, token=http.token, disabled=True).code == "forbidden"
    assert http.request("DELETE", path(second), token=http.token).code == "forbidden"
    assert patch(http, second, user=login, admin=False).status == 200
    refused = patch(http, first, user=login, admin=False)
    assert (refused.status, refused.code) == (409, "last_admin")
    assert control(roll, command="admin_remove", login=login[0])["code"] == "last_admin"
    assert control(roll, command="admin_add", login="nobody")["code"] == "absent"


# --- finding ------------------------------------------------------------------------------------------------------
def test_people_are_found_by_how_a_word_begins(http):
    mark = new_name("zz").replace("-", "")
    made = [make(http, name=name)[0] for name in (f"Jürgen {mark}ford", f"Car {mark}", f"{mark.upper()} Ångström")]
    other = http.post("/v1/identities", {"login": f"{mark}x"}).json

    def found(begins, **more):
        more = "".join(f"&{name}={value}" for name, value in more.items())
        return http.get(f"/v1/identities?begins={begins}{more}").json

    assert [one["uuid"] for one in found(mark)["identities"]] == [one["uuid"] for one in (*made, other)]
    assert [one["uuid"] for one in found(f"{mark}%20jurg")["identities"]] == [made[0]["uuid"]]
    assert [one["uuid"] for one in found(f"angs%20{mark}")["identities"]] == [made[2]["uuid"]]
    page = found(mark, limit=3)
    assert [one["uuid"] for one in found(mark, after=page["next"])["identities"]] == [other["uuid"]]
    assert found("%20")["identities"] == []


# --- groups -------------------------------------------------------------------------------------------------------
def test_a_group_is_seen_by_its_members_and_by_admins(http):
    group = make_group(http)
    pupil, login = make(http)
    stranger = make(http)[1]
    where = f"/v1/groups/{group['uuid']}"
    assert http.request("PUT", f"{where}/members/{pupil['uuid']}", {"muted": True}, token=http.token).status == 204
    assert http.get(where, user=login).json == group | {"members": 1}
    assert http.get(f"/v1/groups?name={group['name'].upper()}", user=login).json["uuid"] == group["uuid"]
    members = [{"uuid": pupil["uuid"], "login": pupil["login"], "name": "", "muted": True}]
    assert http.get(f"{where}/members", user=login).json == {"members": members, "next": None}
    assert http.get(f"{path(pupil)}/groups", user=login).json["groups"] == [group | {"members": 1, "muted": True}]
    assert [one["uuid"] for one in http.get("/v1/groups", user=login).json["groups"]] == [group["uuid"]]
    for question in (where, f"{where}/members", f"/v1/groups?name={group['name']}"):
        hidden = http.get(question, user=stranger)
        assert (hidden.status, hidden.code) == (404, "group_absent")
        assert hidden.json["detail"] == http.get(f"/v1/groups/{pupil['uuid']}", user=stranger).json["detail"]
        assert http.get(question).status == 401
    assert http.get("/v1/groups", user=stranger).json["groups"] == []
    assert http.get(f"{path(pupil)}/groups", user=stranger).status == 403
    assert http.request("DELETE", f"{where}/members/{pupil['uuid']}", token=http.token).status == 204
    assert http.get(where, user=login).status == 404
    assert http.request("DELETE", f"{where}/members/{pupil['uuid']}", token=http.token).code == "identity_absent"


def test_groups_are_made_changed_and_deleted_by_admins(http):
    group, other = make_group(http), make_group(http)
    where = f"/v1/groups/{group['uuid']}"
    assert http.post("/v1/groups", {"name": group["name"].upper()}, token=http.token).code == "group_taken"
    assert http.post("/v1/groups", {"name": "x"}, user=make(http)[1]).status == 403
    changed = http.request("PATCH", where, {"name": group["name"] + " b", "speakers": other["uuid"]}, token=http.token)
    assert (changed.json["name"], changed.json["speakers"]) == (group["name"] + " b", other["uuid"])
    assert "speakers" not in http.request("PATCH", where, {"speakers": None}, token=http.token).json
    assert http.request("PATCH", where, {}, token=http.token).status == 422
    stale = http.request("DELETE", where, headers=[("If-Match", changed.header("etag"))], token=http.token)
    assert stale.status == 412
    assert http.request("DELETE", where, token=http.token).status == 204
    assert http.get(where, token=http.token).code == "group_absent"


def test_lists_of_admins_have_the_groups_of_each(http):
    identity, _ = make(http)
    names = sorted(make_group(http)["name"] for _ in range(2))
    for name in names:
        group = http.get(f"/v1/groups?name={name}", token=http.token).json
        assert http.request("PUT", f"/v1/groups/{group['uuid']}/members/{identity['uuid']}", {},
                            token=http.token).status == 204
    found = http.get(f"/v1/identities?begins={identity['login']}&groups=true", token=http.token).json["identities"]
    assert sorted(found[0]["groups"]) == names
    assert http.get("/v1/identities?groups=true").status == 401


# --- the change log -----------------------------------------------------------------------------------------------
def events(http, until):
    found = []
    while not found or found[-1]["kind"] != until:
        event = http.event()
        if event.get("data"):
            found.append(event["data"])
    return found


@pytest.mark.long
def test_the_change_log_tells_of_groups_and_rights_only_whom_they_concern(http, roll):
    pupil, login = make(http)
    stranger = make(http)[1]
    with Http(roll) as admins, Http(roll) as members, Http(roll) as others, Http(roll) as anybody:
        admins.follow(Authorization=f"Bearer {http.token}")
        members.follow(Authorization=basic(login))
        others.follow(Authorization=basic(stranger))
        anybody.follow()
        group = make_group(http)
        where = f"/v1/groups/{group['uuid']}/members/{pupil['uuid']}"
        assert http.request("PUT", where, {}, token=http.token).status == 204
        assert patch(http, pupil, token=http.token, email="p@example.org").status == 200
        assert http.request("DELETE", where, token=http.token).status == 204
        http.request("PUT", "/v1/settings/people/end", b"1", token=http.token)
        seen = {name: [(event["kind"], event.get("sets")) for event in events(one, "setting_put")]
                for name, one in (("admin", admins), ("member", members), ("other", others), ("anybody", anybody))}
    assert seen["admin"] == [("group_add", None), ("member_add", None), ("modify", ["email"]), ("member_remove", None),
                             ("setting_put", None)]
    assert seen["member"] in (seen["admin"][1:], seen["admin"])  # of its making, too, if that is sent when they are in it
    assert seen["other"] == seen["anybody"] == [("modify", None), ("setting_put", None)]
