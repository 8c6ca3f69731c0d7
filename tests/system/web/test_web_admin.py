"""The pages for who looks after the servers, in Chromium: import, servers, health."""

import contextlib
import csv
import sqlite3

import pytest
from herald_harness import Http, admin, eventually, keycloak, new_name
from herald_harness.admin_page import ADMIN, ask, fits, load, look, show, signed_in, unfold, user, with_admin
from herald_harness.browser import Driver
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.server import reserve_port, version

MARKED = """getComputedStyle(document.querySelector('#tabs [href="#servers"]'), '::after').content.includes('!')"""


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


@pytest.fixture(scope="module")
def roll(shared_server):
    return with_admin(shared_server)


@pytest.fixture(scope="module")
def window(driver, roll):
    return signed_in(driver, roll)


@pytest.mark.long
def test_the_import_asks_about_digests_and_offers_to_keep_the_entry_uuid(window, roll, tmp_path):
    login, old = new_name(), "0f0f1f0e-0000-4000-8000-000000000077"
    file = tmp_path / "old.ldif"
    file.write_text(f"dn: uid={login}\nuid: {login}\nuserPassword: Kp4/tWn8.xZbM\nentryUUID: {old}\n")
    window.press("Users")
    window.press("Import users")
    window.type("[type=file]:not([hidden])", str(file))
    window.press("These are the real passwords")
    window.press("Keep each user’s entryUUID")
    window.wait("!document.body.innerText.includes('Keep each user')")
    window.press("Import 1 user")
    window.reads("1 user imported")
    assert ask(roll, "GET", f"/v1/identities?login={login}")["uuid"] == old


@pytest.mark.long
def test_the_import_of_a_keycloak_realm_offers_to_keep_the_ids_and_names_lost_second_factors(window, roll, tmp_path):
    user, file = keycloak.user(new_name(), "otp"), tmp_path / "acme-realm.json"
    file.write_text(keycloak.realm(user, keycloak.service_account("wiki")))
    window.press("Users")
    window.press("Import users")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("without their password and second factor")
    window.reads("is a bot or a service account")
    window.press("Keep each user’s id")
    window.wait("!document.body.innerText.includes('Keep each user')")
    window.press("Import 1 user")
    window.reads("1 user imported")
    window.reads("without their password and second factor")
    assert ask(roll, "GET", f"/v1/identities?login={user['username']}")["uuid"] == user["id"]


@pytest.mark.long
def test_the_import_stops_retrying_and_can_be_resumed(window, tmp_path):
    file = tmp_path / "one.csv"
    file.write_text(f"login\n{new_name()}\n")
    window.press("Users")
    window.press("Import users")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("Import 1 user")
    window.run("""const later = setTimeout, online = window.online = fetch;
                  window.setTimeout = (run, ms) => later(run, ms === 1000 ? 0 : ms);
                  window.fetch = async (address, how) =>
                      String(address).includes('/v1/import') ? new Response('{}', {status: 500}) : online(address, how)""")
    window.press("Import 1 user")
    window.reads("The server is still busy or unreachable.")
    window.run("window.fetch = online")
    window.press("Resume")
    window.reads("1 user imported")


@pytest.mark.long
def test_the_user_file_of_authelia_is_previewed_and_imported_with_its_identifiers(window, roll, tmp_path):
    login, sub = new_name(), "0f0f1f0e-0000-4000-8000-000000000078"
    file = tmp_path / "all.yml"
    file.write_text(f"users:\n  {login}:\n    displayname: Ida Moss\n    password: $plaintext$Secret-7\n    nickname: Id\n"
                    f"---\nidentifiers:\n  - {{username: {login}, identifier: {sub}}}\n")
    window.press("Users")
    window.press("Import users")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("Ida Moss")
    look(window, "import-authelia")
    window.press("Keep each user’s sub")
    window.wait("!document.body.innerText.includes('Keep each user')")
    window.press("Import 1 user")
    window.reads("1 user imported")
    assert ask(roll, "GET", f"/v1/identities?login={login}")["uuid"] == sub


@pytest.mark.long
def test_the_import_names_who_is_disabled_and_the_export_has_the_dates(driver, start, tmp_path):
    server = with_admin(start())
    window, file, saved = signed_in(driver, server), tmp_path / "members.csv", tmp_path / "people.csv"
    ask(server, "POST", "/v1/identities", {"login": "lea", "disabled": True})
    file.write_text("login,status,Until\nlea,Member,\ngus,Guest,2999-07-31\nold,Member,2020-07-31\nkit,Bot,\n")
    window.press("Users")
    window.press("Import users")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("kit is a bot")
    window.click("[name=update]")
    window.reads("lea stays disabled")
    assert "2999-07-31" not in window.text()
    window.run("""const one = document.querySelectorAll('.picks select')[2];
                  one.value = 'account_expires_at'; one.dispatchEvent(new Event('change'))""")
    notes = "lea stays disabled", "old has an expiry date in the past"
    for text in "2999-07-31", "Enabled guest", *notes:
        window.reads(text)
    look(window, "import-status")
    window.press("Import 2 users")
    for text in "2 users imported", *notes:
        window.reads(text)
    window.tell("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(tmp_path))
    window.press("View users")
    window.press("Export")
    eventually(lambda: saved.exists() and saved.stat().st_size > 0, "the file is saved")
    dates = {row["login"]: row["account_expires_at"] for row in csv.DictReader(saved.read_text("utf-8-sig").splitlines())}
    assert [dates[login] for login in ("lea", "gus", "old")] == ["", "2999-07-31", "2020-07-31"]
    assert [row["login"] for row in csv.DictReader(saved.read_text("utf-8-sig").splitlines()) if row["guest"]] == ["gus"]
    assert {row["disabled"] for row in csv.DictReader(saved.read_text("utf-8-sig").splitlines())} == {"", "yes"}
    ask(server, "DELETE", f"/v1/identities/{user(server, 'lea')['uuid']}")
    refused, = ask(server, "POST", "/v1/import?update=true&preview=true", saved.read_bytes())["lines"]
    assert refused["login"] == "lea" and "comes from an export" in refused["why"]


@pytest.mark.long
def test_the_import_shows_rare_moves_and_disables_the_user_of_a_refused_line(driver, start, tmp_path):
    server = with_admin(start())
    window, file = signed_in(driver, server), tmp_path / "next.csv"
    ask(server, "POST", "/v1/import", b"login,groups\nls,12c\nlea,12c\n")
    window.press("Users")
    window.press("Import users")
    file.write_text("login,groups\nls,5b\nlea,12c\n")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("Add 1 user to groups")
    window.click("[name=update]")
    for text in "with a rare change of groups", "ls 12c to 5b":
        window.reads(text)
    (tmp_path / "both.csv").write_text("login,email,status,groups\nlea,no address,inactive,\nls,,,12c;choir\n")
    window.type("[type=file]:not([hidden])", str(tmp_path / "both.csv"))
    window.reads("Add 1 user to groups and disable 1")
    (tmp_path / "left.csv").write_text("login,email,status\nlea,no address,inactive\n")
    window.type("[type=file]:not([hidden])", str(tmp_path / "left.csv"))
    window.press("Disable 1 user")
    window.reads("disabled anyway:")
    assert user(server, "lea")["disabled"]


def test_the_import_asks_which_of_several_columns_is_the_username(window, tmp_path):
    window.press("Users")
    window.press("Import users")
    for number, heading in enumerate(["Portal Login", "Email"]):
        file = tmp_path / f"{number}.csv"
        file.write_text(f"ID,{heading}\n17,{new_name()}@x.example\n")
        window.type("[type=file]:not([hidden])", str(file))
        window.reads("More than one column could be the username.")
        assert "No username column" not in window.text()
        window.run("""const one = document.querySelectorAll('.picks select')[1];
                      one.value = 'login'; one.dispatchEvent(new Event('change'))""")
        window.reads("Import 1 user")


def test_a_list_is_seen_and_then_its_people_are_made_and_exported(window, roll, start, tmp_path):
    ann, bo, here, group = new_name("ann"), new_name("bo"), new_name("here"), new_name("7b")
    ask(roll, "POST", "/v1/identities", {"login": here, "name": "Here"})
    file = tmp_path / "class.csv"
    file.write_bytes(f"Kürzel;Name;Password;House;groups\r\n{ann};Ann Lee;Secret-7;N;{group}\r\n"
                     f"{bo};=Bo;;P;\r\n{here};Here;;P;\r\nvan der Berg;Jan;;P;\r\n".encode("cp1252"))
    window.press("Users")
    window.press("Import users")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("This file is not UTF-8.")
    window.run("""const one = document.querySelector('fieldset select');
                  one.value = 'windows-1252'; one.dispatchEvent(new Event('change', { bubbles: true }))""")
    window.reads("No username column found.")
    look(window, "import-choice")
    window.run("""const one = document.querySelector('.picks select');
                  one.value = 'login'; one.dispatchEvent(new Event('change'))""")
    window.reads("Import 2 users")
    text = window.text()
    assert "semicolons between fields" in text and "Ann Lee" in text and "Secret-7" not in text
    assert "Line 5: van der Berg" in text and "already exist" in text
    look(window, "import")
    fits(window)
    window.press("Import 2 users")
    window.reads("2 users imported")
    look(window, "import-done")
    assert ask(roll, "GET", f"/v1/identities?login={ann}&groups=true")["groups"] == [group]
    assert window.run("return document.querySelector('a[download]').href").startswith("blob:")
    assert not [line for line in window.log() if "/v1/import" in line or "Security" in line]

    for login, names in {ann: ("Sales; North, 1", "/x"), bo: ("-1, 2",)}.items():
        who = ask(roll, "GET", f"/v1/identities?login={login}")["uuid"]
        for name in names:
            ask(roll, "PUT", f"/v1/groups/{ask(roll, 'POST', '/v1/groups', {'name': name})['uuid']}/members/{who}", {})
    ask(roll, "PATCH", f"/v1/identities/{who}", {"name": "'=Bö \"B\"", "email": "bo@harbour.example", "disabled": True})
    window.tell("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(tmp_path))
    window.press("Users")
    window.press("Export")
    saved = tmp_path / "people.csv"
    eventually(lambda: saved.exists() and saved.stat().st_size > 0, "the file is saved")
    assert b"\"'-1, 2;\"" in saved.read_bytes(), "a spreadsheet computes nothing"
    other = start()
    other.token = admin(other)
    after = ""
    while after is not None:
        after = ask(other, "POST", f"/v1/import{after and f'?after={after}'}", saved.read_bytes())["next"]

    def everybody(server):
        return {one["login"]: (one["name"], one.get("email"), one.get("disabled"), sorted(one.get("groups", [])))
                for one in ask(server, "GET", "/v1/identities?groups=true")["identities"]}
    assert everybody(other) == everybody(roll)


# --- servers ------------------------------------------------------------------------------------------------------
def test_the_tree_is_told_with_whom_is_whose_parent(start):
    """root ── middle ── leaf: each tells of all."""
    root = start()
    middle = start(parent=root)
    leaf = start(parent=middle)
    for server in (root, middle, leaf):
        server.token = admin(server)

        def whole(server=server):
            return len(ask(server, "GET", "/v1/servers")["servers"]) == 3
        eventually(whole, f"{server.address} knows all three")
    told = ask(middle, "GET", "/v1/servers")["servers"]
    assert (told[0]["version"], told[0]["state"], told[0]["address"]) == (version(), "linked", middle.address)
    by_address = {one["address"]: one for one in told}
    assert told[0]["parent"] == by_address[root.address]["id"] and by_address[root.address]["parent"] == ""
    assert by_address[leaf.address]["parent"] == told[0]["id"]
    far = {one["address"]: one for one in ask(leaf, "GET", "/v1/servers")["servers"]}
    assert far[root.address]["parent"] == far[middle.address]["id"]  # by whom it is heard
    with Http(root) as http:
        assert http.request("GET", "/v1/servers").status == 401


def test_a_single_server_is_one_card_that_says_what_that_means(window, roll):
    window.press("Servers")
    window.reads("if its disk fails, all accounts are lost")
    cards = window.run("""return Array.from(document.querySelectorAll('.servers .left :is(.sheet, .note, a)'))
        .filter((one) => one.checkVisibility() && one.clientLeft).map((one) => one.innerText)""")  # These have a border.
    assert len(cards) == 1 and all(text in cards[0] for text in (roll.address, version(), "Keep a backup"))


@pytest.mark.long
def test_a_server_that_does_not_answer_is_told_until_it_is_back(driver, start):
    server = start(listen=f"127.0.0.1:{reserve_port()}")
    window = signed_in(driver, with_admin(server))
    window.press("Servers")
    window.reads("if its disk fails")
    server.kill()
    window.reads("Retrying…")
    window.wait(MARKED)
    start.restart(server, listen=server.address)
    window.reads("is responding again")
    window.reads("if its disk fails")
    window.wait(f"!({MARKED})")
    assert "Retrying" not in window.text()
    window.close()


@needs_etcd
@pytest.mark.long
def test_a_cluster_says_who_is_missing_and_gives_the_role_to_another(driver, start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    first = cluster.members[0]
    window = signed_in(driver, with_admin(first))
    window.press("Servers")
    window.wait("document.querySelectorAll('.tree a.follower').length === 2")
    window.wait("document.querySelector('.admin:not([hidden]) [role=status]:not(.alarm)')?.innerText.trim() === a[0]",
                "An acknowledged write is on at least 2 nodes, and 1 more node can fail without stopping writes.")
    window.wait(f"!({MARKED})")
    # A join token needs a recent sign-in. The session's time is moved back in every node's database, so that they stay equal.
    cluster.await_same()
    for options in cluster.options:
        with contextlib.closing(sqlite3.connect(options["data"] / "state.db", timeout=30)) as database, database:
            database.execute("UPDATE sessions SET made_ms = made_ms - 11 * 60000")
    window.press("Add node…")
    window.type("dialog [name=password]", ADMIN[1])
    window.click("dialog .main")
    window.reads("heraldd --cluster ADDRESS --join-file cluster.token")
    window.press("Close")
    window.click(".tree a.follower")
    other = window.wait("document.querySelector('.admin aside h2')?.textContent")
    look(window, "servers")
    window.press("Make coordinator")
    window.wait("document.querySelector('.tree a.coordinator b').textContent === a[0]", other)
    eventually(lambda: cluster.status()["election"] == "stable", "the rule is as it was")
    gone = next(number for number in (1, 2) if cluster.told(number)["state"] == "follower")
    name = cluster.told(gone)["name"]
    window.press("Users")
    cluster.kill(gone)
    eventually(lambda: any(one["state"] == "away" for one in ask(first, "GET", "/v1/servers")["servers"]), "it is missed")
    window.wait(MARKED)
    look(window, "people-marked")
    window.press("Servers")
    window.reads(f"{name} is offline.")
    window.wait("document.querySelector('.tree a.away')")
    window.click(".tree a.away")
    look(window, "servers-away")
    window.press("Remove…")
    window.type("dialog input", name)
    window.press("Remove node")
    window.wait("!document.querySelector('dialog')")
    window.wait("document.querySelectorAll('.tree a').length === 2")
    window.wait(f"!({MARKED})")
    fits(window)
    cluster.kill(3 - gone)
    window.find("#banner [data-problem=quorum]")
    window.press("Health")
    window.find(".health [data-problem=quorum]")


# --- health -------------------------------------------------------------------------------------------------------
@pytest.mark.long
def test_the_last_hour_is_told_in_steps(driver, start):
    """As numbers, and as charts with a sentence each."""
    roll = with_admin(start())
    window = signed_in(driver, roll)

    def count(name):
        load = ask(roll, "GET", "/v1/load")
        return sum(step[load["numbers"].index(name)] for step in load["steps"])
    with Http(roll) as http:
        for _ in range(3):
            assert http.request("POST", "/v1/activities", {"type": "Like"}, user=ADMIN).status == 202
        assert http.request("POST", "/v1/activities", {"type": "Like"}, user=(ADMIN[0], "wrong")).status == 401
        assert http.request("GET", "/v1/load?since=x", token=roll.token).json["field"] == "since"
        assert http.request("GET", "/v1/load", user=(new_name("nobody"), "x")).status == 401
    eventually(lambda: count("activities") == 3 and count("wrong") >= 1, "a step has what was said", 25)
    load = ask(roll, "GET", "/v1/load")
    assert len(load["steps"][-1]) == len(load["numbers"]) and load["steps"][-1][load["numbers"].index("disk_free")] > 0
    assert ask(roll, "GET", f"/v1/load?since={load['steps'][-1][0]}")["steps"] in ([], ask(roll, "GET", "/v1/load")["steps"][-1:])
    window.press("Health")
    window.reads("No backup is scheduled")
    assert "No problems detected." not in window.text()
    window.wait("document.querySelectorAll('.chart').length === 6")
    assert "peak" in window.run("return document.querySelector('.chart').innerText")
    look(window, "health")
    fits(window)
    window.run("document.querySelector('.chart input').focus()")
    window.keys("Home")
    chart = "document.querySelector('.chart')"
    window.wait(f"/ at [0-9]+:/.test({chart}.innerText) || {chart}.querySelector('input').max === '0'")
    assert not [line for line in window.log() if "Security" in line]
    window.close()


@pytest.mark.long
def test_first_and_last_names_are_previewed_imported_and_edited(window, roll, tmp_path):
    login, file = new_name(), tmp_path / "names.csv"
    file.write_text(f"login,full name,first name,last name\n{login},Dr. V,Nora,van der Veen\n")
    show(window, "people")
    window.press("Import users")
    window.type("[type=file]:not([hidden])", str(file))
    window.reads("van der Veen")
    look(window, "import-names")
    window.press("Import 1 user")
    window.reads("1 user imported")
    show(window, f"people?open={user(roll, login)['uuid']}")
    window.wait("document.querySelector('aside [name=last_name]')?.value === 'van der Veen'")
    unfold(window, "First and last name")
    look(window, "user-names")
    window.type("aside [name=first_name]", " Lee")
    window.press("Save")
    window.reads("Saved.")
    assert (user(roll, login)["first_name"], user(roll, login)["last_name"]) == ("Nora Lee", "van der Veen")
    window.reload()
    window.type("aside [name=name]", "een")
    window.reads("Changing only the full name clears both.")
    window.press("Save")
    window.wait("document.querySelector('aside [name=last_name]').value === ''")
    assert not {"first_name", "last_name"} & user(roll, login).keys()


@pytest.mark.long
def test_the_first_and_last_name_of_an_added_user_are_exported(window, roll, start, tmp_path):
    login, saved = new_name(), tmp_path / "people.csv"
    show(window, "people")
    window.press("Add user")
    for field, text in {"login": login, "first_name": "=Nora", "last_name": "van der Veen"}.items():
        window.type(f"dialog [name={field}]", text)
    look(window, "add-user-names")
    window.press("Create user")
    window.press("Later")
    show(window, "people")
    window.tell("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(tmp_path))
    window.press("Export")
    eventually(lambda: saved.exists() and saved.stat().st_size > 0, "the file is saved")
    assert b'"\'=Nora","van der Veen",' in saved.read_bytes(), "a spreadsheet does not take the name for a formula"
    other = start()
    other.token = admin(other)
    load(other, saved.read_text())
    for account in user(roll, login), user(other, login):
        assert (account["name"], account["first_name"], account["last_name"]) == ("=Nora van der Veen", "=Nora", "van der Veen")
