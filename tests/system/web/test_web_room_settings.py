"""Moderators, room options and the site's settings, as an admin changes them in Chromium."""

import shutil

import pytest
from herald_harness import Http, Server, eventually, new_name
from herald_harness.admin_page import (act_on_member, ask, fits, load, look, member_is, show, signed_in, tick, unfold, user,
                                       with_admin)
from herald_harness.backlog import add_backlog
from herald_harness.browser import Driver
from herald_harness.released import RELEASED

GENERAL = "ffffffff-ffff-ffff-ffff-ffffffffffff"
PASSWORD = "chalk and board"


@pytest.fixture(scope="module")
def server(shared_server):
    return with_admin(shared_server)


@pytest.fixture(scope="module")
def window(server):
    with Driver() as driver:
        yield signed_in(driver, server)


@pytest.fixture
def room(server):
    """A group with a teacher and a pupil: its UUID and their logins."""
    teacher, pupil, group = new_name("keller"), new_name("ida"), new_name("7b")
    load(server, f"login,name,password,groups\n{teacher},Eva Keller,{PASSWORD},{group}\n{pupil},Ida Roth,{PASSWORD},{group}\n")
    return ask(server, "GET", f"/v1/groups?name={group}")["uuid"], teacher, pupil


def choose(window, label, option):
    window.wait("""Array.from(document.querySelectorAll('label:has(select)')).some((one) => {
        if (one.firstChild.textContent !== a[0]) return false;
        one.control.value = Array.from(one.control.options).find(({ text }) => text === a[1]).value;
        return ['input', 'change'].every((type) => one.control.dispatchEvent(new Event(type, { bubbles: true })));
    })""", label, option)


def post(server, login, uuid):
    with Http(server) as http:
        note = {"type": "Create", "object": {"type": "Note", "content": "Page 12"}}
        return http.request("POST", f"/v1/activities?to={uuid}", note, user=(login, PASSWORD)).status


def history(server, login, uuid):
    with Http(server) as http:
        return http.get(f"/v1/messages?to={uuid}", user=(login, PASSWORD)).json["messages"]


def setting(server, key):
    with Http(server) as http:
        answer = http.get(f"/v1/settings/{key}", token=server.token)
    return answer.body.decode() if answer.status == 200 else None


def test_a_moderator_posts_in_a_read_only_room_without_a_helper_group(window, server, room):
    uuid, teacher, pupil = room
    groups = len(ask(server, "GET", "/v1/groups")["groups"])
    show(window, f"groups?open={uuid}")
    act_on_member(window, teacher, "Make moderator")
    member_is(window, teacher, "moderator")
    unfold(window, "Room settings")
    choose(window, "Who can post", "Only moderators (read-only room)")
    window.reads("Saved.")
    assert (post(server, teacher, uuid), post(server, pupil, uuid)) == (202, 403)
    assert len(ask(server, "GET", "/v1/groups")["groups"]) == groups
    look(window, "group")

    window.press("Passwords or invitation links…")
    tick(window, "Include users who already have a password")
    window.reads("Create 1 password")  # The moderator is not included.
    window.keys("Escape")

    choose(window, "Members can read", "The whole history")
    choose(window, "Delete old messages", "After 90 days")
    window.press("Save history settings")
    window.reads("Delete old messages?")
    window.keys("Enter")  # Cancel has the focus.
    window.wait("!document.querySelector('dialog')")
    assert not ask(server, "GET", f"/v1/groups/{uuid}").get("max_age")
    window.press("Save history settings")
    window.reads("The lower age limit of this room deletes 0 messages and 0 files now.")
    window.press("Save and delete")
    eventually(lambda: ask(server, "GET", f"/v1/groups/{uuid}").get("max_age") == "90d", "the limit is saved")
    assert ask(server, "GET", f"/v1/groups/{uuid}")["past"] == "all"

    assert len(history(server, pupil, uuid)) == 1
    window.press("Delete all messages…")
    window.keys(ask(server, "GET", f"/v1/groups/{uuid}")["name"], "Enter")
    window.reads("Messages deleted.")
    assert history(server, pupil, uuid) == []


@pytest.mark.long
def test_the_site_is_named_and_its_chat_is_configured(window, server):
    show(window, "settings")
    window.type("[name=name]", "Harbour <b>School")
    assert "Turn both on" not in window.text()
    choose(window, "Direct messages", "Only between members of a group")
    choose(window, "Storage for all messages", "512 MiB")
    window.press("Save")
    window.press("Save and delete")
    window.wait("document.title === `Settings · ${a[0]}` && document.getElementById('place').textContent === a[0]",
                "Harbour <b>School")
    assert [setting(server, f"herald.{key}") for key in ("direct", "history.size", "history.age", "general")] == [
        "shared", "512MiB", None, None]
    window.reads("Saved.")  # The title changes before the form is drawn again.
    look(window, "settings")
    choose(window, "Storage for all messages", "No limit (default)")
    window.press("Save")
    eventually(lambda: setting(server, "herald.history.size") is None, "the default is restored")


@pytest.mark.long
def test_a_save_compares_with_the_present_limits_and_reports_what_it_stored(start):
    server = with_admin(start())
    load(server, f"login,password,groups\nida,{PASSWORD},7b\n")
    uuid = ask(server, "GET", "/v1/groups?name=7b")["uuid"]
    post(server, "ida", uuid)
    server.stop()
    add_backlog(server, 2, days=10)
    server, token = start.restart(server), server.token
    server.token = token

    def set_age(value):
        with Http(server) as http:
            assert http.request("PUT", "/v1/settings/herald.history.age", value, token=server.token).status < 300

    with Driver() as driver:
        window = signed_in(driver, server)
        set_age(b"365d")
        show(window, "settings")
        window.run("""const real = fetch; globalThis.fetch = (url, options) => {
            if (options?.method !== 'PUT' || !String(url).endsWith('herald.files.user')) return real(url, options);
            globalThis.fetch = real;
            return new Response('{"code":"internal","detail":"The disk has failed."}', { status: 500 });
        }""")
        choose(window, "Delete old messages", "After 30 days")
        choose(window, "Storage for each user", "5 GiB")
        window.press("Save")
        window.press("Save and delete")
        window.reads("Saved: Delete old messages (After 30 days). Not saved: Storage for each user (5 GiB).")
        choose(window, "Delete old messages", "After 1 year")
        window.press("Save")
        window.reads("Saved. Changed: Delete old messages (After 1 year), Storage for each user (5 GiB).")
        assert setting(server, "herald.history.age") == "365d"

        # The page shows a limit of 30 days, and another admin removes it.
        set_age(b"30d")
        window.reload()
        choose(window, "Delete old messages", "After 90 days")
        set_age(b"none")
        window.press("Save")
        window.reads("The lower age limit for messages deletes 0 messages and 0 files now.")
        window.press("Cancel")
        choose(window, "Delete old messages", "After 7 days")
        window.press("Save")
        window.reads("The lower age limit for messages deletes 3 messages and 0 files now.")
        window.press("Cancel")
        assert not setting(server, "herald.history.age") and len(history(server, "ida", uuid)) == 3


@pytest.mark.long
def test_session_lifetimes_are_configured_and_a_lower_one_asks_first(window, server):
    def settings():
        return [setting(server, f"herald.session.{key}") for key in ("length", "keep", "max")]
    show(window, "settings")
    choose(window, "Session length", "8 hours")
    choose(window, "Idle timeout of kept sessions", "90 days")
    choose(window, "Maximum length of kept sessions", "180 days")
    window.press("Save")
    window.reads("Shorten existing sessions?")
    assert settings() == [None] * 3
    window.press("Save and shorten")
    eventually(lambda: settings() == ["8h", "90d", "180d"], "the settings are saved")
    window.reload()
    choose(window, "Session length", "12 hours (default)")
    window.press("Save")
    window.reads("Saved.")
    assert settings() == [None, "90d", "180d"]

    login = new_name()
    account = ask(server, "POST", "/v1/identities", {"login": login, "password": PASSWORD})
    with Http(server) as http:
        assert http.post("/v1/sessions", {"login": login, "password": PASSWORD, "keep": True}).status == 201
    show(window, f"people?open={account['uuid']}")
    unfold(window, "Sessions")
    window.reads("Kept signed in. Without use, it ends")


@pytest.mark.long
def test_files_are_configured_and_a_lower_age_limit_asks_first(window, server):
    def settings():
        return [setting(server, f"herald.files.{key}") for key in ("size", "user", "max", "age", "rate")]
    show(window, "settings")
    window.wait("document.querySelector('[name=filesSize]')?.value === '10GiB'")
    for label, option in {"Storage for all files": "Uploads are off", "Storage for each user": "5 GiB", "Largest file": "25 MiB",
                          "Delete old files": "After 30 days", "Upload speed of a cluster node": "8 MiB"}.items():
        choose(window, label, option)
    window.press("Save")
    window.reads("Delete old files?")
    assert settings() == [None] * 5
    window.press("Save and delete")
    eventually(lambda: settings() == ["0", "5GiB", "25MiB", "30d", "8MiB"], "the settings are saved")
    show(window, "texts?open=herald.files.age")
    window.wait("(document.querySelector('aside textarea') ?? {}).value === '30d'")
    window.run("document.querySelector('aside textarea').value = ''")
    window.type("aside textarea", "1d")
    window.press("Save")
    window.reads("Delete old files?")
    window.press("Cancel")
    assert setting(server, "herald.files.age") == "30d"


@pytest.mark.long
def test_an_upgraded_site_offers_to_turn_on_general_and_direct_messages(window, tmp_path):
    shutil.copytree(RELEASED / "f3cb9a8" / "stopped" / "data", tmp_path / "data", ignore=shutil.ignore_patterns("*.xz"))
    upgraded = Server(tmp_path / "data")
    try:
        other = signed_in(window.driver, with_admin(upgraded))
        other.press("Settings")
        other.reads("General and direct messages are off.")
        other.wait("document.querySelector('[name=filesSize]').selectedOptions[0].text === 'Uploads are off'")
        look(other, "settings-upgraded")
        other.type("[name=name]", "Harbour School")
        other.press("Keep them off")
        other.reads("Discard unsaved changes?")
        other.press("Cancel")
        other.wait("!document.querySelector('dialog[open]') && document.querySelector('[name=name]').value === a[0]",
                   "Harbour School")
        other.press("Turn both on")
        other.press("Discard")
        other.wait("document.querySelector('[name=general]').checked && !document.querySelector('.admin .note')")
        assert (setting(upgraded, "herald.general"), setting(upgraded, "herald.direct")) == ("on", "anyone")
        other.close()
    finally:
        upgraded.finish()


@pytest.mark.long
def test_general_gets_a_moderator(window, server, room):
    _, teacher, _ = room
    show(window, "groups")
    window.click(f".keys [href$='{GENERAL}']")
    window.reads("No moderators yet.")
    window.click("aside [type=search]")
    window.paste(teacher)
    window.click(f"[aria-label='Add: {teacher}']")
    member_is(window, teacher, "moderator")
    members = ask(server, "GET", f"/v1/groups/{GENERAL}/members")["members"]
    assert [one["uuid"] for one in members if one.get("moderator")] == [user(server, teacher)["uuid"]]
    look(window, "general")
    fits(window)
    act_on_member(window, teacher, "Remove moderator")
    window.reads("No moderators yet.")


@pytest.mark.long
def test_the_settings_of_the_site_and_of_a_room_fit_every_screen(window, room):
    for place, loaded in (("settings", "[name=size]"), (f"groups?open={room[0]}", ".members a")):
        show(window, place)
        window.find(loaded)
        fits(window)
        window.look(320, 1500, dark=True)
        look(window, f"{place[:6]}-phone")
        window.look(1440)
