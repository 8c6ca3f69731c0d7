"""Sign-up links for guests. tests/unit/store/signups.c covers full rooms and the migration."""

from uuid import uuid4

import pytest
from herald_harness import new_name
from herald_harness.command import DONE, REFUSED, USAGE, herald_run, url
from herald_harness.http import Http, basic
from herald_harness.mail_server import MailServer
from herald_harness.openid import Provider
from herald_harness.server import Server
from herald_harness.signups import PASSWORD, REQUESTS, Link, add_room, members, rooms_of
from herald_harness.sse import Reader


@pytest.fixture(scope="module")
def site(tmp_path_factory, access):
    server = Server(tmp_path_factory.mktemp("guests") / "data")
    yield Provider(server)
    server.finish()


def herald(site, home, *words, status=DONE):
    result = herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=site.admin)
    assert result.returncode == status, result.stderr
    return result


def joins(site, room):
    return [(join["kind"], join["user"]["login"], join.get("by", {}).get("login"))
            for join in site.manage("GET", f"/v1/rooms/{room['uuid']}/joins")["joins"]]


def listed_request(site, request):
    return next(one for one in site.manage("GET", REQUESTS)["requests"] if one["id"] == request["id"])


def test_a_link_creates_a_guest_in_its_rooms_and_the_rooms_name_the_admin(site):
    chief, group = site.add_admin(), site.add_group()
    rooms = [add_room(site), add_room(site, private=True), add_room(site, temporary=True)]
    site.manage("PATCH", f"/v1/groups/{group['uuid']}", {"rooms": [add_room(site)["name"]]})  # Default rooms skip guests.
    named = [rooms[0]["name"], rooms[1]["uuid"], f"#{rooms[2]['name']}", f"@{rooms[0]['name'].upper()}"]
    link = Link(site, {"user": chief.basic}, guest=True, rooms=named, groups=[group["uuid"]])
    assert (link.created["guest"], link.created["rooms"], link.listed()["rooms"]) == (True, rooms, rooms)
    offer = link.check().json
    assert offer["guest"] and not any(room[field] in str(offer) for room in rooms for field in ("uuid", "name"))
    assert [link.use(guest=value).json["field"] for value in (False, True)] == ["guest"] * 2

    login, key = new_name(), {"Idempotency-Key": str(uuid4())}
    account = link.use(login, headers=key).json
    assert account["guest"] and link.use(login, headers=key).json == account
    assert rooms_of(site, account) == [room["name"] for room in rooms] and members(site, group) == [login]
    for room in rooms:
        assert site.request("POST", f"/v1/activities?to=@{room['name']}", {"content": "Hi"}, user=(login, PASSWORD)).status == 202
        assert joins(site, room) == [("added_by_admin", login, chief.login)]
    site.server.wait_log(f"event=signup_made .* signup={link.id} .* guest=yes rooms={','.join(room['uuid'] for room in rooms)}")
    site.server.wait_log(f"event=account_made .* signup={link.id} .*guest=yes")


def test_a_members_open_stream_reports_the_guest_and_delivers_the_guests_message(site, start):
    room, member = add_room(site, private=True), site.add_user()
    site.manage("PUT", f"/v1/rooms/{room['uuid']}/members/{member.uuid}")
    reader = start.keep(Reader(site.server, f"?to={room['uuid']}&events=details", Authorization=basic(member.basic))).begun()
    login = Link(site, guest=True, rooms=[room["uuid"]]).use().json["login"]
    while "member" not in (details := reader.event()[1]):
        pass
    assert (details["member"]["login"], details["member"]["guest"], details["members"]) == (login, True, 2)
    site.request("POST", f"/v1/activities?to={room['uuid']}", {"text": "Good morning"}, user=(login, PASSWORD))
    while "Good morning" not in str(event := reader.event()):
        assert event


def test_a_room_that_was_deleted_archived_or_made_private_since_is_skipped(site):
    def change_three():
        deleted, archived, hidden = (f"/v1/rooms/{rooms.pop()['uuid']}" for _ in range(3))
        site.manage("DELETE", deleted)
        site.manage("PATCH", archived, {"archived": True})
        site.manage("PATCH", hidden, {"private": True})
    rooms, chief = [add_room(site, private=True)] + [add_room(site) for _ in range(7)], site.add_admin()
    site.manage("PATCH", f"/v1/rooms/{rooms[1]['uuid']}", {"private": True})
    rooms[1]["private"] = True
    direct, guarded = (Link(site, guest=True, rooms=[room["uuid"] for room in rooms], approve=flag) for flag in (False, True))
    change_three()
    account, request = direct.use().json, guarded.use().json
    assert rooms_of(site, account) == [room["name"] for room in rooms]
    assert direct.listed()["rooms"] == listed_request(site, request)["rooms"] == rooms

    site.manage("DELETE", f"/v1/signups/{guarded.id}")
    change_three()
    assert listed_request(site, request)["guest"] and listed_request(site, request)["rooms"] == rooms
    approved = site.request("POST", f"{REQUESTS}/{request['id']}", user=chief.basic).json
    assert approved["guest"] and rooms_of(site, approved) == [room["name"] for room in rooms]
    assert joins(site, rooms[0]) == [("added_by_admin", approved["login"], chief.login),
                                     ("added_by_admin", account["login"], None)]


def test_unsuitable_rooms_are_refused(site):
    def refusal(**terms):
        response = site.request("POST", "/v1/signups", {"guest": True} | terms, token=site.admin)
        assert (response.status, response.json["field"]) == (422, next(iter(terms))), response
        return response.json["detail"]
    room, archived, conversation = add_room(site), add_room(site), add_room(site, private=True, conversation=True)
    site.manage("PATCH", f"/v1/rooms/{archived['uuid']}", {"archived": True})
    for entry, cause in [(archived["uuid"], f'"{archived["name"]}": this room is archived'),
                         (conversation["name"], "conversation"),
                         ("general", "no such user room"), (str(uuid4()), "no such user room"),
                         (site.add_group()["name"], "no such user room"), ("", "1 to 63"), (1, "array")]:
        assert cause in refusal(rooms=[room["uuid"], entry])
    assert [site.manage("GET", f"/v1/rooms/{one['uuid']}").get("conversation") for one in (room, conversation)] == [None, True]
    assert "array" in refusal(rooms=room["name"]) and "at most 20" in refusal(rooms=[room["name"]] * 21)
    assert "set guest" in refusal(rooms=[room["name"]], guest=False) and refusal(guest="yes")
    ordinary = Link(site, guest=False, rooms=[])
    for fields in ordinary.created, ordinary.check().json, ordinary.use().json:
        assert "guest" not in fields and "rooms" not in fields
    assert Link(site, guest=True).use().json["guest"]


def test_a_guest_corrects_only_an_unverified_address_and_learns_nothing_about_other_addresses(site):
    account, address = Link(site, guest=True).use(email="typo@example.org").json, f"{new_name()}@example.org"
    site.add_user(email=address, email_verified=True)

    def change(**fields):
        return site.request("PATCH", f"/v1/identities/{account['uuid']}", fields, user=(account["login"], PASSWORD)).status
    assert [change(email=address), change(email="carl@example.org"), change(name="Boss")] == [200, 200, 403]
    assert Link(site, guest=True).use(email=address).status == 201
    site.manage("PATCH", f"/v1/identities/{account['uuid']}", {"email": "carl@example.org", "email_verified": True})
    assert change(email="other@example.org") == 403


def test_the_command_creates_and_lists_links_for_guests(site, home):
    first, second = add_room(site)["name"], add_room(site, private=True)["name"]
    link = Link(site)
    printed = herald(site, home, "signup", "add", "--guest", "--room", first, "--room", f"@{second}", "--approve", "yes")
    assert "request a guest account" in printed.stderr and "whole past" in printed.stderr
    link.secret = printed.stdout.strip().split("/#signup=")[1]
    assert link.use().status == 202
    for word in "list", "requests":
        assert herald(site, home, "signup", word).stdout.endswith(f"  guest in {first}, {second}\n")
    assert "without any room" in herald(site, home, "signup", "add", "--guest").stderr and "without any" not in printed.stderr
    herald(site, home, "group", "add", group := new_name())
    assert "without any" not in herald(site, home, "signup", "add", "--guest", "--group", group).stderr
    assert "needs --guest" in herald(site, home, "signup", "add", "--room", first, status=USAGE).stderr
    assert '"nowhere"' in herald(site, home, "signup", "add", "--guest", "--room", "nowhere", status=REFUSED).stderr


@pytest.mark.long
def test_a_link_for_guests_needs_approval_with_an_application_and_tests_a_limited_number_of_logins(start):
    site = Provider(start())
    link, taken = Link(site, guest=True), site.add_user().login
    site.add_app()
    assert link.check().json["needs_approval"]
    with Http(site.server) as http:
        body = {"login": taken, "password": PASSWORD, "signup": link.secret}
        assert {http.request("POST", "/v1/identities", body).status for _ in range(200)} == {409}
    assert [link.use(taken).status, link.use().status] == [429, 429]


@pytest.mark.long
def test_a_restored_request_creates_a_guest(site, start, home, tmp_path):
    kept, hidden = add_room(site, private=True), add_room(site)
    request = Link(site, guest=True, rooms=[kept["uuid"], hidden["uuid"]], approve=True).use().json
    herald(site, home, "backup", home / "backup")
    assert herald_run(home, "restore", home / "backup", "--data", tmp_path / "restored").returncode == DONE
    restored = site.at(start(data=tmp_path / "restored"))
    restored.manage("PATCH", f"/v1/rooms/{hidden['uuid']}", {"private": True})
    account = restored.manage("POST", f"{REQUESTS}/{request['id']}")
    assert account["guest"] and rooms_of(restored, account) == [kept["name"]]


@pytest.mark.long
def test_erasing_the_guest_and_the_admin_leaves_an_anonymous_entry_in_the_room(site):
    room, chief, _ = add_room(site, private=True), site.add_admin(), site.add_admin()
    account = Link(site, {"user": chief.basic}, guest=True, rooms=[room["uuid"]]).use().json
    site.manage("PATCH", f"/v1/identities/{account['uuid']}", {"disabled": True})
    site.manage("POST", f"/v1/identities/{account['uuid']}/erasure")
    site.control("admin_remove", login=chief.login)
    site.manage("POST", f"/v1/identities/{chief.uuid}/erasure")
    entry, = site.manage("GET", f"/v1/rooms/{room['uuid']}/joins")["joins"]
    assert sorted(entry) == ["at", "kind"] and site.manage("GET", f"/v1/rooms/{room['uuid']}")["members"] == 0


@pytest.mark.long
def test_the_e_mail_says_that_the_account_is_a_guest_and_its_link_works(start, tmp_path):
    smtp = start.keep(MailServer(tmp_path))
    site = Provider(start(**smtp.options()))
    room = add_room(site, private=True)
    for guest, approve in (True, False), (True, True), (False, False):
        login = new_name()
        link = Link(site, guest=guest, rooms=[room["uuid"]] * guest, approve=approve)
        response = link.use(login, email=f"{login}@example.org").json
        if approve:
            site.manage("POST", f"{REQUESTS}/{response['id']}")
        mail = smtp.wait(f"{login}@example.org")
        assert ("You join as a guest" in mail.text) == guest and room["name"] not in mail.text
        receipt = response["verification"]["receipt"]
        verified = (site.request("POST", "/v1/verifications", {"link": mail.token}, user=(login, PASSWORD)) if approve else
                    site.request("POST", "/v1/signups/verify", {"link": mail.token, "receipt": receipt}))
        assert verified.json["email_verified"], verified
