"""A group names open user rooms, which its members join."""

import json
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from herald_harness import new_name
from herald_harness.chat_page import GENERAL
from herald_harness.clock import patience
from herald_harness.command import REFUSED, USAGE, url
from herald_harness.http import Http, basic
from herald_harness.restoring import Restorable
from herald_harness.room_delivery import posted, request
from herald_harness.rooms import School
from herald_harness.signups import REQUESTS, Link
from herald_harness.site_files import Site as SiteFiles
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom, ask_as


@pytest.fixture
def school(start):
    return School(start(), {"staff": ["ann", "bob"], "choir": []}, "cy", "mara")


@pytest.fixture
def news(school):
    return UserRoom.create(school, "mara", "news")


@pytest.fixture
def site(home, tmp_path):
    site = Restorable(home, tmp_path / "data")
    yield site
    site.server.finish()


def path_of(school, group="staff"):
    return f"/v1/groups/{school.groups[group]}"


def rooms_of(school, group="staff"):
    return school.ask("GET", path_of(school, group)).get("rooms", [])


def members(room):
    logins = list(room.members())
    assert room.get(None).json["members"] == len(logins)
    return logins


def subscribe(start, school, login, query):
    return start.keep(Reader(school.server, f"?{query}", Authorization=basic(school[login].user))).begun()


def test_present_and_new_members_join_and_nobody_leaves_with_the_group(school, news):
    posted(school, "mara", news.to, 1)
    school.change("bob", disabled=True)
    school.change_group("staff", rooms=["#NEWS", news.uuid, "news"])
    school.change("bob", disabled=False)
    school.put("cy", "staff")
    assert rooms_of(school) == ["@news"] and members(news) == ["mara", "ann", "bob", "cy"]
    posted(school, "mara", news.to, 2)
    for login in "bob", "cy":
        rooms = request(school, login, "GET", "/v1/read").json["rooms"]
        assert [room["unread"] for room in rooms if room["name"] == "news"] == [1]
    assert news.get("mara", "/joins").json["joins"] == []
    school.take_out("ann", "staff")
    assert news.change("mara", name="updates").status == 200
    school.change_group("staff", name="crew")
    assert rooms_of(school) == ["@updates"]
    school.change_group("staff", rooms=None)
    assert rooms_of(school) == []
    school.change_group("staff", rooms=["@updates"])
    school.ask("DELETE", path_of(school))
    assert members(news) == ["mara", "ann", "bob", "cy"]


def test_users_who_left_or_were_removed_stay_out_until_they_join_or_are_added(school, news):
    assert news.remove("mara", "cy").status == 204
    school.change_group("staff", rooms=["@news"])
    news.leave("ann")
    assert news.remove("mara", "bob").status == 204
    school.change_group("staff", rooms=[])
    for group in "staff", "choir":
        school.change_group(group, rooms=["@news"])
    school.take_out("ann", "staff")
    for login in "ann", "bob", "cy":
        school.put(login, "staff")
        school.put(login, "choir")
    assert members(news) == ["mara"]
    assert [news.put(login, login).status for login in ("ann", "bob", "cy")] == [204, 403, 403]
    assert news.put("mara", "bob").status == 204 and members(news) == ["mara", "ann", "bob"]


def test_only_admins_set_and_see_the_list_and_it_takes_only_open_rooms(school, news):
    hidden, old = UserRoom.create(school, "mara", "hidden", private=True), UserRoom.create(school, "mara", "old")
    assert old.change("mara", archived=True).status == 200
    for rooms, cause in ((["@news", "@hidden"], '"@hidden": this room is private'), ([hidden.uuid], "is private"),
                         (["@old"], "is archived"), (["choir"], "no such user room"), ([GENERAL], "no such user room"),
                         ([""], "1 to 63"), ("@news", "must be a list"), ([7], "must be a list"), (["@news"] * 65, "at most 64")):
        for method, path in ("PATCH", path_of(school)), ("POST", "/v1/groups"):
            body = {"name": "other", "rooms": rooms}
            refusal = ask_as(school, None, method, path, body, check=False).json
            assert refusal["code"] == "field_invalid" and cause in refusal["detail"], refusal
    for rooms in ["@news"], ["@hidden"], ["@absent"]:  # The status does not reveal whether the room exists.
        for login, status in (None, 401), ("ann", 403):
            assert request(school, login, "PATCH", path_of(school), {"rooms": rooms}).status == status
    assert ask_as(school, None, "PATCH", f"/v1/groups/{GENERAL}", {"speakers": None, "rooms": []}).code == "field_invalid"
    assert rooms_of(school) == [] and members(news) == members(hidden) == ["mara"]
    school.change_group("staff", rooms=["@news"])
    assert [group.get("rooms") for group in school.ask("GET", "/v1/groups")["groups"]] == [["@news"], None]
    assert "rooms" not in request(school, "ann", "GET", path_of(school)).json
    assert "rooms" not in request(school, "ann", "GET", "/v1/groups").json["groups"][0]


def test_a_private_archived_or_deleted_room_leaves_every_group(school, news):
    hidden, old = (UserRoom.create(school, "mara", name) for name in ("hidden", "old"))
    brief = UserRoom.create(school, "mara", "brief", temporary=True)
    for group in "staff", "choir":
        school.change_group(group, rooms=["@news", "@hidden", "@old", "@brief"])
    assert members(brief) == ["mara", "ann", "bob"]
    assert hidden.change("mara", private=True).status == old.change("mara", archived=True).status == 200
    assert old.change("mara", archived=False).status == 200
    assert ask_as(school, "mara", "DELETE", brief.path).status == 204
    assert rooms_of(school) == rooms_of(school, "choir") == ["@news"]
    school.put("cy", "choir")
    assert [("cy" in members(room)) for room in (news, hidden, old)] == [True, False, False]
    assert hidden.get("cy").status == 404


def test_members_who_joined_together_are_paginated_without_loss(school, news):
    school.import_users("login,groups\n" + "".join(f"p{number},staff\n" for number in range(5)))
    school.change_group("staff", rooms=["@news"])
    news.join("cy")
    assert news.put("mara", "bob", muted=True).status == 204
    listed, after = [], ""
    while after is not None:
        page = news.get("mara", f"/members?details=true&limit=2{after and '&after=' + after}").json
        listed, after = listed + page["members"], page["next"]
    assert [member["login"] for member in listed] == ["mara", "ann", "bob", "p0", "p1", "p2", "p3", "p4", "cy"]
    positions = [member["position"] for member in listed]
    assert positions == sorted(set(positions))
    assert news.get("mara", "/members?details=true&users=p4").json["members"] == [listed[-2]]


def test_subscribers_get_the_room_and_its_members_learn_of_newcomers(start, school, news):
    ann, cy = (subscribe(start, school, login, "rooms=all") for login in ("ann", "cy"))
    watcher = subscribe(start, school, "mara", f"{news.to}&events=details")

    def next_change(reader, field):
        while field not in (data := reader.event()[1]):
            assert "online" in data, data
        return data

    school.change_group("staff", rooms=["@news"])
    assert ann.event()[0] == "changed" and next_change(watcher, "missed")["missed"] == "all"
    plain, outsider = (subscribe(start, school, login, f"rooms=all&events={events}")
                       for login, events in (("mara", "members"), ("bob", "members")))
    news.leave("bob")
    assert outsider.event()[0] == "changed" and plain.event()[1]["joined"] is False
    assert next_change(watcher, "member")["member"] is None
    school.put("cy", "staff")
    assert cy.event()[0] == "changed" and next_change(watcher, "member")["member"]["login"] == "cy"
    assert plain.event()[1].items() >= {"to": "@news", "user": school["cy"].uuid, "joined": True}.items()
    assert outsider.event()[1]["to"] == "staff"
    posted(school, "mara", news.to, 1)
    posted(school, "ann", "to=staff", 2)
    assert [reader.event()[1]["activity"]["n"] for reader in (ann, cy, outsider)] == [1, 1, 2]


def test_the_change_is_audited_and_idempotent_and_appears_in_the_feed(school, news):
    since, key = school.clock, {"Idempotency-Key": new_name()}
    with Http(school.server) as http:
        first, repeat, other = (http.request("PATCH", path_of(school), {"rooms": rooms}, key, token=school.token)
                                for rooms in (["@news"], ["@news"], []))
    assert first.json["rooms"] == ["@news"] and repeat.header("idempotency-replayed") and other.status == 422
    school.put("cy", "staff")
    feed = Request(f"{url(school.server)}/v1/changes?since={since}", headers={"Authorization": f"Bearer {school.token}"})
    with build_opener(ProxyHandler({})).open(feed, timeout=patience()) as lines:
        kinds = (json.loads(line.removeprefix(b"data:"))["kind"] for line in lines if b'"kind"' in line)
        assert [next(kinds), next(kinds)] == ["group_modify", "member_add"]
    school.server.wait_log(f"changed=rooms rooms={news.uuid}")


def test_the_command_and_a_site_file_set_the_list(school, news, home):
    files, lunch = SiteFiles(school.server, home), UserRoom.create(school, "mara", "lunch")
    assert files.by_hand("group", "options", "staff", "--room", "#news", "--room", "lunch").endswith(", rooms @lunch, @news\n")
    assert files.run("group", "options", "staff", "--room", "@news", "--no-rooms").returncode == USAGE
    assert files.run("group", "options", "staff", "--room", "@absent").returncode == REFUSED
    assert files.converge({"groups": {"staff": {"room": ["@news", "@lunch"]}, "choir": {"room": []}}}) == []
    assert files.converge({"groups": {"staff": {"past": "joined"}}}) == []
    assert files.converge({"groups": {"staff": {"room": "@news"}, "band": {"room": [lunch.uuid], "members": ["cy"]}}}) == [
        'group staff: changed room (was ["@lunch","@news"])', "group band: created", "group band: added cy"]
    assert (members(news), members(lunch)) == (["mara", "ann", "bob"], ["mara", "ann", "bob", "cy"])
    assert "line 3: group band: room: " in files.refusal({"groups": {"band": {"room": "x" * 64}}})
    assert "rooms" not in json.loads(files.by_hand("group", "options", "staff", "--no-rooms", "--json"))


def test_a_renamed_room_stays_in_the_list_of_a_site_file(school, news, home):
    files = SiteFiles(school.server, home)
    files.converge({"groups": {"staff": {"room": [news.uuid]}}})
    assert news.change("mara", name="updates").status == 200
    assert files.converge({"groups": {"staff": {"room": ["@news"], "members": ["ann"]}}}) == ["group staff: removed bob"]
    assert rooms_of(school) == ["@updates"]
    assert ask_as(school, None, "PATCH", path_of(school), {"rooms": ["@news"]}).code == "field_invalid"


def test_a_site_file_skips_unsuitable_rooms_and_still_revokes(school, news, home):
    files = SiteFiles(school.server, home)
    hidden, old, gone = (UserRoom.create(school, "mara", name) for name in ("hidden", "old", "gone"))
    UserRoom.create(school, "mara", "brief", temporary=True)
    assert hidden.change("mara", private=True, name="renamed").status == old.change("mara", archived=True).status == 200
    school.ask("DELETE", gone.path)
    UserRoom.create(school, "mara", "next")
    causes = {"@absent": "no such user room", "@gone": "no such user room", "@hidden": "is private", "@old": "is archived",
              "@brief": "is temporary"}
    file = {"groups": {"staff": {"room": [*causes, news.uuid], "members": []}, "band": {"room": "@absent"}}}
    warnings = files.attempt(file, "--dry-run").stderr.splitlines()
    for (room, cause), line in zip(causes.items(), warnings[:-2], strict=True):
        assert f'warning: group staff: skipped the room "{room}": ' in line and cause in line
    assert "group band: created" in files.converge(file)
    assert rooms_of(school) == ["@news"] and school.ask("GET", path_of(school))["members"] == 0


def test_a_user_who_takes_a_name_in_a_site_file_gets_no_members(site, home):
    files, admin, leaver, mara = SiteFiles(site.server, home), site.add_admin(), site.add_user(), site.add_user()
    names = ["#token", "@admin", "@moved", "@made", "@orphan", "@renamed"]
    file = {"groups": {"staff": {"room": names, "members": [admin.login]}}}
    files.converge(file)
    rooms = {name: site.manage("POST", "/v1/rooms", {"name": name})["uuid"] for name in ("token", "first", "second")}
    for user, name in (admin, "admin"), (mara, "made"), (leaver, "orphan"):
        rooms[name] = site.request("POST", "/v1/rooms", {"name": name}, user=user.basic).json["uuid"]
    site.manage("DELETE", f"/v1/identities/{leaver.uuid}")
    site.manage("PATCH", f"/v1/rooms/{rooms['first']}", {"name": "moved"})
    site.manage("PUT", f"/v1/rooms/{rooms['second']}/members/{mara.uuid}", {"moderator": True})
    assert site.request("PATCH", f"/v1/rooms/{rooms['second']}", {"name": "renamed"}, user=mara.basic).status == 200
    warnings = files.attempt(file).stderr
    assert sorted(site.manage("GET", "/v1/groups?name=staff")["rooms"]) == ["@admin", "@moved", "@token"]
    for name in "made", "orphan", "second":
        assert f"write its UUID instead: {rooms[name]}" in warnings


def test_a_site_file_adds_no_leaver_to_a_new_room_and_no_newcomer_to_a_dropped_room(school, news, home):
    files, lunch = SiteFiles(school.server, home), UserRoom.create(school, "mara", "lunch")
    school.change_group("staff", rooms=["@lunch"])
    files.converge({"groups": {"staff": {"past": "all", "room": news.uuid, "members": ["ann", "cy"]}}})
    assert (members(news), members(lunch)) == (["mara", "ann", "cy"], ["mara", "ann", "bob"])
    assert files.converge({"groups": {"staff": {"room": lunch.uuid}}}) == ['group staff: changed room (was ["@news"])']


def test_every_way_into_a_group_leads_into_its_rooms(site, home):
    room = site.manage("POST", "/v1/rooms", {"name": "news"})
    group = site.manage("POST", "/v1/groups", {"name": "staff", "rooms": ["@news"]})
    site.herald("group", "add", "staff", site.add_user("command").login)
    site.manage("POST", "/v1/import", b"login,groups\nupload,staff\n")
    (home / "users.csv").write_text("login,groups\nimport,staff\n")
    site.herald("user", "import", home / "users.csv")
    assert Link(site, groups=[group["uuid"]], approve=False).use("link").status == 201
    site.manage("POST", f"{REQUESTS}/{Link(site, groups=[group['uuid']], approve=True).use('approval').json['id']}")
    site.manage("PUT", f"/v1/groups/{group['uuid']}/members/{site.add_user('robot', bot=True).uuid}", {})
    assert [member["login"] for member in site.manage("GET", f"/v1/rooms/{room['uuid']}/members")["members"]] == [
        "command", "upload", "import", "link", "approval", "robot"]


def test_a_restore_keeps_the_list_and_keeps_users_out(site):
    stays, leaves, removed, later = (site.add_user() for _ in range(4))
    room, closed = (f"/v1/rooms/{site.manage('POST', '/v1/rooms', {'name': name})['uuid']}" for name in ("news", "closed"))
    group = f"/v1/groups/{site.add_group(stays, leaves, removed)['uuid']}"
    site.manage("PATCH", group, {"rooms": ["@news", "@closed"]})
    backup = site.back_up()
    site.manage("PUT", f"{group}/members/{later.uuid}", {})
    for user in leaves, later:
        assert site.request("DELETE", f"{room}/members/{user.uuid}", user=user.basic).status == 204
    site.manage("DELETE", f"{room}/members/{removed.uuid}")
    site.manage("PATCH", closed, {"private": True})
    site.restore(backup)
    assert site.manage("GET", group)["rooms"] == ["@news"]
    site.add_group(leaves, removed, later)
    for other in site.manage("GET", "/v1/groups")["groups"]:
        site.manage("PATCH", f"/v1/groups/{other['uuid']}", {"rooms": ["@news"]})
    assert [member["login"] for member in site.manage("GET", f"{room}/members")["members"]] == [stays.login]
    assert site.request("PUT", f"{room}/members/{removed.uuid}", {}, user=removed.basic).status == 403


def test_the_record_of_leaving_is_exported_and_deleted_with_its_user(school, news, home):
    files = SiteFiles(school.server, home)
    school.change_group("staff", rooms=["@news"])
    news.leave("ann")
    files.by_hand("user", "export-data", "ann", home / "export")
    assert any("@news" in path.read_text() for path in (home / "export").glob("*.json*"))
    files.by_hand("user", "delete", "ann", "--yes")
    assert files.select("SELECT count(*) FROM user_room_members") == [(2,)] and members(news) == ["mara", "bob"]


@pytest.mark.long
def test_one_request_adds_at_most_500000_memberships_and_a_site_file_takes_several_steps(school, home):
    files, rooms = SiteFiles(school.server, home), [f"@room{number}" for number in range(64)]
    school.import_users("login,groups\n" + "".join(f"p{number},staff\n" for number in range(7811)))
    for room in rooms:
        school.ask("POST", "/v1/rooms", {"name": room[1:]})
    refusal = ask_as(school, None, "PATCH", path_of(school), {"rooms": rooms}, check=False).json
    assert refusal.get("code") == "field_invalid" and "add at most 63 rooms at a time" in refusal["detail"]
    done = files.run("group", "options", "staff", *(word for room in rooms for word in ("--room", room)))
    assert done.returncode == REFUSED and "500,000" in done.stderr and rooms_of(school) == []
    assert len(files.converge({"groups": {"staff": {"room": rooms}}})) == 2
    assert files.select("SELECT count(*) FROM user_rooms WHERE members = 7813") == [(64,)]
    school.change_group("staff", rooms=rooms)  # Only new rooms count.


@pytest.mark.long
def test_thousands_of_members_join_at_once_and_one_by_one(school, news):
    names = [f"p{number}" for number in range(4000)]
    school.import_users("login,groups\n" + "".join(f"{login},staff\n" for login in names[:3000]))
    school.change_group("staff", rooms=["@news"])
    school.import_users("login,groups\n" + "".join(f"{login},staff\n" for login in names[3000:]))
    listed, after = [], ""
    while after is not None:
        page = news.get(None, f"/members?limit=1000{after and '&after=' + after}").json
        listed, after = listed + [member["login"] for member in page["members"]], page["next"]
    assert sorted(listed) == sorted(["mara", "ann", "bob", *names]) and news.get(None).json["members"] == len(listed)
