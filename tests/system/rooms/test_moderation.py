"""Admins prevail over moderators, and the audit log and the rooms show who did what to whom."""

import os
import pty
from contextlib import closing

import pytest
from herald_harness import new_name
from herald_harness.command import Command, herald_run, url
from herald_harness.files import Files
from herald_harness.moderation import GENERAL, READ_ONLY, Dispute
from herald_harness.rooms import Pupil


@pytest.fixture
def dispute(start):
    return Dispute(start())


def accepted(*answers):
    for answer in answers:
        assert answer.status < 300, answer


def refused(reason, *answers, status=403):
    for answer in answers:
        assert answer.status == status and reason in answer.json["detail"], answer


def test_moderators_cannot_restrict_an_admin_or_undo_an_admins_decision(dispute):
    room = dispute.room
    accepted(room.put("admin", "admin", moderator=True), room.put(None, "member", moderator=True))
    for role, reason in ("admin", "remove an admin"), ("member", "has appointed"):
        refused(reason, room.put("owner", role, muted=True), room.put("owner", role, moderator=False), room.remove("owner", role))
    refused("an admin's message", dispute.ask("owner", "DELETE", dispute.post("admin")))
    accepted(room.put("member", "member", moderator=False), room.put("owner", "member", muted=True),
             room.put("friend", "member", muted=False))

    own = dispute.post("owner")
    accepted(room.put("admin", "owner", muted=True), room.put("friend", "owner", muted=True), dispute.ask("owner", "DELETE", own))
    refused("while you are muted", dispute.ask("owner", "DELETE", dispute.post("member")))
    refused("only a moderator", room.put("owner", "owner", muted=False))
    accepted(room.put("admin", "owner", moderator=False), room.remove("friend", "owner"), room.put("friend", "owner"))
    refused("has muted", room.put("friend", "owner", muted=False))
    accepted(room.put("admin", "owner", muted=False), room.remove("owner", "owner"), room.put("owner", "owner"))
    refused("has demoted", room.put("friend", "owner", moderator=True))
    accepted(room.remove("admin", "owner"))
    for disabled in True, False:
        dispute.school.change("owner", disabled=disabled)
    refused("an admin has removed", room.put("friend", "owner"), room.put("owner", "owner"))
    accepted(room.put("admin", "owner"), room.remove("friend", "owner"), room.put("friend", "owner"))

    accepted(room.change("admin", name=room.name), room.change("friend", name="rude"), room.change("admin", name="polite"))
    refused("has renamed", room.change("friend", name="rude"))
    accepted(room.change("friend", name="polite", archived=True), room.change("friend", archived=False))


def test_a_room_that_an_admin_has_archived_keeps_its_contents(dispute):
    room, files = dispute.room, Files(dispute.school.server, dispute.school["owner"])
    file, own, other = files.upload(b"evidence"), dispute.post("owner"), dispute.post("member")
    files.attach(room.to, file)
    accepted(dispute.react("owner", other), room.change("owner", archived=True), room.change("admin", archived=True))
    refused("an admin has archived", room.change("owner", archived=False), room.change("owner", name="hidden"),
            room.change("owner", private=True), room.remove("owner", "member"), room.put("owner", "stranger"),
            dispute.ask("owner", "DELETE", own), dispute.ask("owner", "DELETE", other), files.delete(file),
            dispute.ask("owner", "DELETE", room.path))
    refused("is archived", dispute.ask("owner", "PUT", own, {"text": "harmless"}), dispute.clear("owner", other))
    assert dispute.ask("stranger", "DELETE", own).status == 404
    room.join("stranger")
    room.leave("stranger")
    accepted(dispute.clear("admin", other), dispute.ask("admin", "DELETE", other), room.change("admin", archived=False),
             room.change("owner", archived=True), dispute.ask("owner", "DELETE", own), files.delete(file))


def test_general_has_speakers_and_its_moderators_obey_admins(dispute, home):
    school, set_flags = dispute.school, dispute.set_in_general
    accepted(set_flags(None, "owner", moderator=True), set_flags("admin", "friend", muted=True),
             set_flags("owner", "friend", muted=True), set_flags("owner", "member", muted=True),
             set_flags("owner", "member", muted=False))
    refused("only an admin", set_flags("owner", "admin", muted=True), set_flags("owner", "friend", muted=False))

    def speakers():
        return {role for role in school.people if dispute.ask(role, "POST", "/v1/activities?to=@general", {}).status == 202}
    assert dispute.ask("owner", "PATCH", GENERAL, READ_ONLY).status == 403
    assert school.ask("PATCH", GENERAL, READ_ONLY) == school.ask("GET", GENERAL) and speakers() == {"owner"}
    assert dispute.ask(None, "PATCH", GENERAL, READ_ONLY, If_Match='"1"').status == 412
    refused("only the speakers", dispute.ask(None, "PATCH", GENERAL, {"name": "All"}),
            dispute.ask(None, "PATCH", GENERAL, READ_ONLY | {"max_age": "1d"}), status=422)
    assert dispute.ask(None, "DELETE", GENERAL).status == dispute.ask("member", "GET", GENERAL).status == 404
    school.add_group("staff", "member")
    herald_run(home, "group", "speakers", "@general", "staff", HERALD_SERVERS=url(school.server), HERALD_TOKEN=school.token)
    assert speakers() == {"owner", "member"}
    accepted(dispute.ask(None, "PATCH", GENERAL, {"speakers": None}), set_flags(None, "owner", muted=True))
    refused("while you are muted", set_flags("owner", "member", muted=True),
            dispute.ask("owner", "DELETE", dispute.post("stranger", "to=@general")))


def test_neither_a_removal_nor_a_reaction_bypasses_the_setting_for_direct_messages(dispute):
    room, school = dispute.room, dispute.school
    direct = dispute.post("stranger", f"with={school['owner'].uuid}")
    school.set("herald.direct", "off")
    refused("cannot react here", dispute.react("owner", direct))
    accepted(room.remove("owner", "stranger"))
    path, key = f"{room.path}/members/{school['stranger'].uuid}", new_name("a key ") * 2
    for reason in "no longer banned", "cannot add":
        refused(reason, dispute.ask("owner", "PUT", path, Idempotency_Key=key), status=404)
    school.server.wait_log("ban_lifted=yes")
    assert not room.get("stranger").json["joined"]
    room.join("stranger")


def test_blocks_purges_and_moderators_stop_reactions_and_protect_pins(dispute):
    school, message, elsewhere = dispute.school, dispute.post("member"), dispute.post("member", "to=@general")
    accepted(*(dispute.react(role, one) for role in ("owner", "friend") for one in (message, elsewhere)))
    for scope, left in (f"&{dispute.room.to}", 2), ("", 1):
        accepted(dispute.ask(None, "DELETE", f"/v1/messages?by={school['friend'].uuid}{scope}"))
        assert (dispute.count_reactions(), dispute.count_reactions("to=@general")) == (1, left)
    accepted(dispute.ask("member", "PUT", f"/v1/blocks/{school['friend'].uuid}"), dispute.room.put(None, "owner", muted=True))
    refused("has blocked you", dispute.react("friend", message))
    refused("only an admin, or a moderator", dispute.clear("member", message), dispute.clear("owner", message))
    accepted(dispute.clear("friend", message))
    assert dispute.count_reactions() == 0

    pin = dispute.post("friend") + "/pin"
    accepted(*(dispute.ask("member", method, pin) for method in ("PUT", "DELETE", "PUT")), dispute.ask("friend", "PUT", pin),
             dispute.ask("member", "PUT", pin))
    refused("a moderator's message", dispute.ask("member", "DELETE", pin))
    accepted(dispute.ask("admin", "PUT", pin), dispute.ask("friend", "PUT", pin))
    refused("an admin has pinned", dispute.ask("friend", "DELETE", pin))
    accepted(dispute.ask("admin", "PUT", f"{message}/pin"))
    refused("an admin has pinned", dispute.ask("friend", "DELETE", message))
    accepted(dispute.ask("member", "DELETE", message))
    accepted(dispute.ask("admin", "DELETE", pin), dispute.ask("friend", "PUT", pin), dispute.ask("friend", "DELETE", pin))


def test_the_audit_log_names_who_did_what_to_whom_without_any_text(dispute):
    room, school, server = dispute.room, dispute.school, dispute.school.server
    first, second, third = (dispute.post("member") for _ in range(3))
    room.join("stranger")
    accepted(dispute.ask("stranger", "DELETE", dispute.post("stranger")), room.remove("stranger", "stranger"),
             dispute.react("friend", first), dispute.ask("member", "PUT", f"{first}/pin"))
    for _ in range(2):
        accepted(dispute.clear("owner", first), dispute.ask("owner", "DELETE", f"{first}/pin"),
                 dispute.ask("owner", "PUT", f"{second}/pin"))
    direct = dispute.post("owner", f"with={school['stranger'].uuid}")
    accepted(dispute.ask("member", "DELETE", f"{second}/pin"), dispute.ask("stranger", "PUT", f"{direct}/pin"),
             dispute.ask("owner", "DELETE", first), dispute.ask(None, "DELETE", second),
             dispute.ask("owner", "PUT", f"/v1/topic?{room.to}", {"topic": "confidential"}),
             room.change("owner", name="renamed"), room.put("owner", "member", muted=True), room.remove("owner", "member"))
    with closing(Pupil(server, school["owner"])) as client:
        client.send({"command": "ACTIVITY_DELETE", "name": ["log.rooms", int(third.split("/")[-1])]})
    server.wait_log("event=message_deleted", count=3)

    by = f"by={school['owner'].login} by_uuid={school['owner'].uuid}"
    whom = f"login={school['member'].login} uuid={school['member'].uuid}"
    for event, fields, count in [
            ("room_made", by, 1), ("room_changed", by, 1), ("topic_changed", by, 1), ("room_member_set", f"{whom} {by}", 2),
            ("room_member_removed", f"{whom} {by}", 1), ("reactions_removed", f"{whom} {by}", 1),
            ("message_unpinned", f"{whom} {by}", 1), ("message_deleted", f"{whom} {by}", 2),
            ("message_pinned", f"{whom} {by}", 1), ("message_unpinned", f"{whom} by={school['member'].login}", 1),
            ("message_deleted", f"{whom} token=", 1)]:
        assert server.count_log(f"event={event} address=127.0.0.1 {fields}.*{room.uuid}") == count, event
    assert server.count_log("event=message_deleted") == 3
    assert not server.count_log(f"confidential|by_uuid={school['stranger'].uuid}")


def test_members_see_who_joined_and_admins_see_who_created_a_room(start, home):
    dispute = Dispute(start(), private=True)
    room, school = dispute.room, dispute.school
    owner, member, admin = (school[role].login for role in ("owner", "member", "admin"))
    room.leave("admin")
    earlier = [("joined", "admin", ""), ("added", "member", "owner"), ("added", "friend", "owner")]
    for _ in range(11):
        accepted(room.put(None, "stranger"), room.put("owner", "stranger"), room.remove("stranger", "stranger"))
    assert dispute.joins() == [("added_by_admin", "stranger", "")] * 10 + earlier
    assert dispute.joins(query=f"after={room.get('member', '/joins?limit=10').json['next']}") == earlier
    assert room.get("stranger", "/joins").status == 404
    assert dispute.ask("member", "GET", f"/v1/messages?{room.to}").json["messages"] == []
    assert "creator" not in room.get("admin").json and room.get("admin", "?creator=true").json["creator"]["login"] == owner
    refused("only admins", room.get("member", "?creator=true"), dispute.ask("member", "GET", "/v1/rooms?creator=true"))

    as_admin = {"HERALD_SERVERS": url(school.server), "HERALD_TOKEN": school.token}
    ours, theirs = pty.openpty()
    with open(ours) as terminal, closing(Command(home, "room", "list", stdout=theirs, **as_admin)) as command:
        os.close(theirs)
        command.expect_exit(0)
        assert terminal.readline().split() == ["ROOM", "MEMBERS", "STATUS", "CREATOR"]
        assert terminal.readline().split() == [f"@{room.name}", "3", "private", owner]

    def herald(*words):
        return herald_run(home, "room", *words, **as_admin).stdout
    assert herald("list") == f"@{room.name}: 3 members, private\n"
    assert "creator" not in herald("list", "--json")
    joins = herald("joins", room.name)
    assert all(text in joins for text in (f" {admin} joined\n", f" {member} was added by {owner}\n", " was added by an admin\n"))
    school.ask("DELETE", f"/v1/identities/{school['friend'].uuid}")
    assert herald_run(home, "user", "erase", owner, "--yes", **as_admin).returncode == 0
    assert dispute.joins()[-2:] == [("added", "member", ""), ("added", "", "")]
    assert "creator" not in room.get("admin", "?creator=true").json

    school.server.stop()
    school.server = start("--directory", "admin", data=school.server.directory)
    assert dispute.joins() == [("joined", "admin", ""), ("added", "member", "")] and len(dispute.joins("admin")) == 13
    accepted(room.put(None, "admin"))
    assert dispute.joins()[0] == ("added_by_admin", "admin", "")


def test_a_restore_keeps_the_decisions_of_admins_and_the_joins(dispute, start, home, tmp_path):
    room, school, pin = dispute.room, dispute.school, dispute.post("member") + "/pin"
    accepted(dispute.ask("admin", "PUT", pin), room.put("admin", "member", muted=True), room.remove("admin", "friend"),
             room.change("admin", name="polite", archived=True), dispute.set_in_general(None, "owner", moderator=True),
             dispute.set_in_general(None, "friend", muted=True))
    general, joins = school.ask("PATCH", GENERAL, READ_ONLY), dispute.joins()
    (tmp_path / "backup").write_bytes(dispute.ask(None, "GET", "/v1/backup", check=False).body)
    assert herald_run(home, "restore", tmp_path / "backup", "--data", tmp_path / "restored").returncode == 0
    school.server = start(data=tmp_path / "restored")

    assert school.ask("GET", GENERAL) == general
    assert dispute.ask("member", "POST", "/v1/activities?to=@general", {}).status == 403
    refused("an admin has archived", room.change("owner", archived=False))
    accepted(room.change("admin", archived=False), room.put("owner", "stranger"))
    refused("an admin has", room.change("owner", name="rude"), room.put("owner", "member", muted=False),
            room.put("owner", "friend"), dispute.ask("owner", "DELETE", pin),
            dispute.set_in_general("owner", "friend", muted=False))
    assert dispute.joins() == [("added", "stranger", "owner"), *joins]


def test_an_open_room_records_only_additions_and_shows_them_only_to_members(dispute):
    assert dispute.joins() == [("added", "member", "owner"), ("added", "friend", "owner")]
    refused("join it first", dispute.room.get("stranger", "/joins"))
