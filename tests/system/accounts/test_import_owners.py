"""A list keeps each account with its owner. All names are invented."""

import pytest
from herald_harness import new_name
from herald_harness.importer import Importer

PASSWORD = "a long password"


@pytest.fixture(params=["command", "http"])
def site(request, shared, home, tmp_path):
    return Importer(request.param, shared, home, tmp_path)


def address():
    return f"{new_name()}@example.org"


def refusal(site, login, text, *options):
    """Returns the report, after it has checked that the dry run agrees and that the account stays as it is."""
    before = site.user(login)
    predicted, report = site.report(text, *options, "preview"), site.report(text, *options)
    assert predicted == report and site.user(login) == before
    return report


@pytest.mark.parametrize("name, status, options", [
    ("René Müller", "", ["enable_listed"]), ("Rene Mueller", "", ["enable_listed"]), ("", "", ["enable_listed"]),
    ("René Müller", "active", [])])
def test_reassigning_never_enables_the_leavers_account(site, name, status, options):
    login, group = site.add(name="René Müller", password=PASSWORD, disabled=True), new_name()
    leaver, text = site.user(login), f"login,name,groups,status\n{login},{name},{group},{status}\n"
    assert "new owner" in site.report(text, "reassign", *options, "preview") and site.user(login) == leaver
    site.report(text, "reassign", *options)
    old, new = site.user(f"{login}.former1"), site.user(login)
    assert (old["uuid"], old["disabled"], old.get("groups")) == (leaver["uuid"], True, None)
    assert (new["groups"], new.get("disabled")) == ([group], None) and not site.signs_in(login, PASSWORD)
    site.report(text, "reassign", *options)
    assert site.user(login) == new


def test_a_plain_import_adds_no_group_that_an_update_would_refuse(site):
    group, taken = new_name(), address()
    site.add(email=taken, email_verified=True)
    for fields, heading, cells, cause in [
            ({"email": address()}, "email", address(), "another person"),
            ({"email": address()}, "email,disabled", f"{address()},yes", "another person"),
            ({"disabled": True}, "email", address(), "another person"),
            ({"bot": True}, "name,email", f"Mia Weber,{address()}", "for a bot"),
            ({}, "name,email,email_verified", f"Mia Weber,{taken},yes", "as unverified in the file")]:
        login = site.add(name="Mia Weber", **fields)
        assert cause in refusal(site, login, f"login,groups,{heading}\n{login},{group},{cells}\n")
        assert cause not in refusal(site, login, f"login,{heading}\n{login},{cells}\n")
    login = site.add(name="Mia Weber", email=address())
    before = site.user(login)
    site.report(f"login,groups\n{login},{group}a\n")
    site.report(f"login,name,email,email_verified,groups\n{login},Mia Weber,{address()},yes,{group}b\n")
    assert site.user(login) == before | {"groups": [f"{group}a", f"{group}b"]}


@pytest.mark.parametrize("heading, cells, field", [
    ("last name", "Lang", "last_name"), ("first name,last name", "Lang,", "first_name"), ("Name,Vorname", "Lang,", "last_name")])
def test_one_part_of_a_name_never_replaces_a_full_name(site, heading, cells, field):
    named, nameless, group = site.add(name="Tom Kurz"), site.add(), new_name()
    option = "--" + field.replace("_", "-")
    assert f"{named} {option} Lang\n" in refusal(site, named, f"login,groups,{heading}\n{named},{group},{cells}\n", "update")
    site.report(f"login,{heading}\n{named},{cells}\n{nameless},{cells}\n", "update")
    assert [(user["name"], user[field]) for user in map(site.user, [named, nameless])] == [("Tom Kurz", "Lang"), ("Lang", "Lang")]
    site.report(f"login,name,groups\n{named},Tom Kurz,{group}\n", "update")
    assert site.user(named)["groups"] == [group]


def test_a_matching_last_name_is_no_other_name_and_does_not_identify_a_user(site):
    login, group, other = site.add(name="Nora van der Veen", email=address()), new_name(), address()
    text = f"login,groups,last name,email\n{login},{group},van der Veen,"
    assert f"herald user modify {login} --email {other}\n" in refusal(site, login, text + other, "update")
    site.report(text, "update")
    assert (site.user(login)["name"], site.user(login)["groups"]) == ("Nora van der Veen", [group])
