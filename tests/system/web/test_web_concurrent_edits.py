"""Admin forms in Chromium: they keep the changes of another admin, and ask before an action that cannot be reversed."""

import pytest
from herald_harness import Http, control, eventually, new_name
from herald_harness.admin_page import ask, fits, look, show, signed_in, tick, unfold, user, with_admin
from herald_harness.browser import Driver


@pytest.fixture(scope="module")
def server(shared_server):
    return with_admin(shared_server)


@pytest.fixture(scope="module")
def window(server):
    with Driver() as driver:
        yield signed_in(driver, server)


def add_user(server):
    login = new_name()
    return login, ask(server, "POST", "/v1/identities", {"login": login, "email": f"{login}@old.example"})["uuid"]


def add_group(server, **options):
    return ask(server, "POST", "/v1/groups", {"name": new_name("7b")} | options)


def has_value(window, field, value):
    window.wait("document.querySelector(`aside [name=${a[0]}]`).value === a[1]", field, value)


def test_saving_a_name_keeps_the_address_that_another_admin_set(window, server):
    login, uuid = add_user(server)
    show(window, f"people?open={uuid}")
    window.type("aside [name=name]", "Ida Roth")
    ask(server, "PATCH", f"/v1/identities/{uuid}", {"email": f"{login}@new.example"})
    window.press("Save")
    window.reads("Saved.")
    assert (user(server, login)["name"], user(server, login)["email"]) == ("Ida Roth", f"{login}@new.example")
    has_value(window, "email", f"{login}@new.example")


@pytest.mark.long
def test_an_address_that_the_admin_has_not_seen_is_not_verified(window, server):
    login, uuid = add_user(server)
    show(window, f"people?open={uuid}")
    window.click("aside [name=verified]")
    ask(server, "PATCH", f"/v1/identities/{uuid}", {"email": f"{login}@new.example"})
    tick(window, "Admin")  # This checkbox saves at once, which gives the page the new ETag.
    window.press("Make admin")
    window.reads("is now an admin")
    window.press("Save")
    window.reads(f"the e-mail address is now “{login}@new.example”")
    assert "email_verified" not in user(server, login)
    has_value(window, "email", f"{login}@new.example")
    window.press("Save")
    eventually(lambda: user(server, login).get("email_verified"), "the address is verified")
    assert user(server, login)["email"] == f"{login}@new.example"


@pytest.mark.long
def test_saving_one_room_option_keeps_the_others(window, server):
    path = f"/v1/groups/{add_group(server)['uuid']}"
    show(window, path.replace("/v1/groups/", "groups?open="))
    unfold(window, "Room settings")
    window.type("aside [name=past]", "The whole")
    ask(server, "PATCH", path, {"max_age": "12h", "history": False})
    window.press("Save history settings")
    window.reads("Saved.")
    assert ask(server, "GET", path).items() >= {"past": "all", "max_age": "12h", "history": False}.items()
    has_value(window, "max_age", "12h")


@pytest.mark.long
def test_saving_an_application_keeps_the_restrictions_that_another_admin_added(window, server):
    name, group = new_name("app"), add_group(server)["name"]
    app = {"name": name, "redirect_uris": ["https://a.example/"], "everyone": True}
    assert control(server, command="app_add", body=app)["ok"]
    show(window, f"apps?open={name}")
    window.type("aside [name=redirect_uris]", "\nhttps://b.example/")
    restrictions = {"everyone": False, "groups": [group], "second_factor": True}
    assert control(server, command="app_modify", name=name, body=restrictions)["ok"]
    window.press("Save")
    window.reads("Saved.")
    wanted = restrictions | {"redirect_uris": ["https://a.example/", "https://b.example/"]}
    assert ask(server, "GET", f"/v1/apps/{name}").items() >= wanted.items()
    window.wait("['second_factor', 'groups'].every((one) => document.querySelector(`aside [name=${one}]:checked`))")


@pytest.mark.long
def test_removing_disabling_and_a_retention_limit_ask_first(window, server):
    (login, uuid), group = add_user(server), add_group(server)
    ask(server, "PUT", f"/v1/groups/{group['uuid']}/members/{uuid}", {})
    show(window, f"people?open={uuid}")
    for label, warning in {group["name"]: "access to earlier messages", "Disabled": "links stop working for good"}.items():
        tick(window, label)
        window.reads(warning)
        look(window, "confirm-disable" if label == "Disabled" else "confirm-removal")
        fits(window)
        window.press("Cancel")
        window.wait("!document.querySelector('dialog') && document.querySelectorAll('aside fieldset :checked').length === 1")
    assert user(server, login)["groups"] == [group["name"]] and "disabled" not in user(server, login)

    show(window, "texts?open=herald.history.age")
    window.type("aside textarea", "1d")
    window.press("Save")
    window.reads("Delete old messages?")
    window.press("Cancel")
    with Http(server) as http:
        assert http.get("/v1/settings/herald.history.age", token=server.token).status == 404
