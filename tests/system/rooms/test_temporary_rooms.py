"""Temporary rooms: what their members see, who can delete them, and what remains."""

import json
from urllib.request import Request, urlopen

import pytest
from herald_harness import new_name
from herald_harness.backups import restore
from herald_harness.command import DONE, herald_run, url
from herald_harness.moderation import Dispute
from herald_harness.user_rooms import UserRoom


@pytest.fixture
def dispute(start):
    return Dispute(start(), temporary=True)


def delete(dispute, actor, **more):
    return dispute.ask(actor, "DELETE", dispute.room.path, **more)


def renew(dispute, **fields):
    dispute.room = UserRoom.create(dispute.school, "owner", new_name("game"), "member", "admin", **{"temporary": True} | fields)
    return dispute.room


def refuses(answer, reason, status=403):
    return answer.status == status and reason in answer.json["detail"]


def entry(dispute, room):
    return dispute.ask("member", "GET", f"/v1/read?{room.to}").json["rooms"][0]


def listed(dispute, query):
    return [room["uuid"] for room in dispute.ask("owner", "GET", f"/v1/rooms?{query}").json["rooms"]]


def test_a_room_is_temporary_only_from_its_creation_and_says_so(dispute):
    game, ordinary = dispute.room, renew(dispute, temporary=False)
    dispute.post("owner", game.to)
    assert entry(dispute, game).items() >= {"temporary": True, "notify_default": "none", "unread": 1}.items()
    assert game.get("stranger").json["temporary"] is True
    assert not {"temporary", "notify_default"} & {*entry(dispute, ordinary), *ordinary.get("owner").json}
    assert ordinary.change("owner", temporary=True).status == game.change(None, temporary=False).status == 422
    assert refuses(delete(dispute, "owner"), "only admins")
    assert dispute.ask("owner", "POST", "/v1/rooms", {"name": "x", "temporary": "yes"}).status == 422
    assert [listed(dispute, query) for query in ("", "temporary=true", "temporary=false&limit=1")] == [
        [game.uuid, ordinary.uuid], [game.uuid], [ordinary.uuid]]
    assert dispute.ask("owner", "GET", "/v1/rooms?temporary=1").status == 400
    dispute.school.set("herald.rooms", "admins")
    assert refuses(dispute.ask("owner", "POST", "/v1/rooms", {"name": "x", "temporary": True}), "herald.rooms")


def test_only_a_moderator_changes_whether_a_room_is_quiet(dispute):
    for room, level in (dispute.room, "mentions"), (renew(dispute, temporary=False), "none"):
        assert [dispute.ask(actor, "PUT", f"/v1/notify?{room.to}", {"default": level}).status
                for actor in ("stranger", "member", "owner")] == [404, 403, 204]
        assert entry(dispute, room)["notify_default"] == level


def test_a_temporary_room_never_passes_for_a_conversation(dispute):
    room = UserRoom.create(dispute.school, "owner", "room-123456", "member", "friend", private=True, temporary=True)
    members = f"members={dispute.school['member'].uuid}+{dispute.school['friend'].uuid}"
    assert "participants" not in entry(dispute, room)
    assert listed(dispute, members) == [] and listed(dispute, f"{members}&temporary=true") == [room.uuid]


def test_only_a_current_unmuted_moderator_deletes_the_room_which_frees_its_names(dispute):
    room = dispute.room
    dispute.post("member")
    assert room.change("owner", name="renamed").status == 200
    assert room.put("owner", "member", moderator=True, muted=True).status == 204
    room.leave("owner")
    room.join("owner")
    for actor in "owner", "member", "stranger":
        assert refuses(delete(dispute, actor), "a moderator who is not muted"), actor
    assert room.change("friend", private=True, archived=True).status == 200
    assert delete(dispute, "stranger").status == 404
    assert [delete(dispute, "friend", headers={"Idempotency-Key": key}).status for key in "aab"] == [204, 204, 404]
    server = dispute.school.server
    assert server.wait_log("event=room_made").fields["temporary"] == "yes"
    assert {room.uuid, dispute.school["friend"].login} <= set(server.wait_log("event=room_deleted").fields.values())
    for name in room.name, "renamed":
        dispute.room = UserRoom.create(dispute.school, "stranger", name, temporary=True)
        assert dispute.ask("stranger", "GET", f"/v1/messages?{dispute.room.to}").json["messages"] == []
        assert dispute.ask("member", "GET", f"/v1/messages?{dispute.room.to}").status == 404
        assert delete(dispute, None).status == 204
    assert dispute.school.ask("GET", "/v1/room-names")["names"] == []


def moderation_steps(dispute):
    """Each step takes the actor, the room and a member's message, and returns its responses."""
    ask = dispute.ask
    return {
        "mute": lambda actor, room, _: [room.put(actor, "member", muted=muted) for muted in (True, False)],
        "demote": lambda actor, room, _: [room.put(actor, "member", moderator=role) for role in (True, False)],
        "remove": lambda actor, room, _: [room.remove(actor, "member"), room.put(actor, "member")],
        "rename": lambda actor, room, _: [room.change(actor, name=new_name())],
        "archive": lambda actor, room, _: [room.change(actor, archived=archived) for archived in (True, False)],
        "make private": lambda actor, room, _: [room.change(actor, private=True)],
        "delete": lambda actor, _, message: [ask(actor, "DELETE", message)],
        "pin": lambda actor, _, message: [ask(actor, "PUT", f"{message}/pin")],
        "unpin": lambda actor, _, message: [ask("member", "PUT", f"{message}/pin"), ask(actor, "DELETE", f"{message}/pin")],
        "clear": lambda actor, _, message: [dispute.react("member", message), dispute.clear(actor, message)],
        "purge": lambda actor, room, _: [ask(actor, "DELETE", f"/v1/messages?{room.to}&by={dispute.school['member'].uuid}")],
    }


@pytest.mark.parametrize("actor, unavailable", [("admin", []), (None, ["pin", "unpin", "clear"]), ("owner", ["purge"])])
def test_only_an_admins_moderation_ends_the_right_to_delete(dispute, actor, unavailable):
    for name, step in moderation_steps(dispute).items():
        if name in unavailable:
            continue
        room = renew(dispute)
        answers = [*step(actor, room, dispute.post("member")), room.change("owner", archived=False)]
        assert all(answer.status < 300 for answer in answers), (name, answers)
        assert actor == "owner" or refuses(delete(dispute, "owner"), "an admin has moderated"), name
        assert delete(dispute, actor).status == 204, name


def test_an_admin_who_sets_up_a_room_or_takes_part_does_not_end_that_right(dispute):
    room = dispute.room
    answers = [room.put(None, "stranger", moderator=True), dispute.ask(None, "PUT", f"/v1/topic?{room.to}", {"topic": "Chess"}),
               dispute.react("admin", dispute.post("admin")), dispute.ask("admin", "DELETE", dispute.post("admin")),
               room.remove("admin", "admin"), delete(dispute, "stranger")]
    assert all(answer.status < 300 for answer in answers), answers


def test_the_change_feed_reveals_no_temporary_room(dispute):
    assert delete(dispute, "owner").status == 204
    dispute.school.add_group("sentinel")
    feed = Request(f"{url(dispute.school.server)}/v1/changes?since=0",
                   headers={"Authorization": f"Bearer {dispute.school.token}", "Accept": "text/event-stream"})
    with urlopen(feed, timeout=30) as lines:
        while "sentinel" not in (line := next(lines).decode()):
            assert dispute.room.name not in line and dispute.room.uuid not in line


@pytest.mark.long
def test_deleting_a_room_frees_a_place_in_the_quota(dispute):
    for number in range(99):
        UserRoom.create(dispute.school, "owner", f"game-{number}", temporary=True)
    assert refuses(dispute.ask("owner", "POST", "/v1/rooms", {"name": "x", "temporary": True}), "your temporary rooms", 409)
    assert delete(dispute, "friend").status == 204
    renew(dispute)


def run_as_admin(dispute, home, *words):
    done = herald_run(home, *words, HERALD_SERVERS=url(dispute.school.server), HERALD_TOKEN=dispute.school.token)
    assert done.returncode == DONE, done


def test_the_protection_survives_an_erasure_and_a_restore(start, dispute, home, tmp_path):
    protected, game = dispute.room, renew(dispute)
    assert protected.put("admin", "friend", muted=True).status == 204
    run_as_admin(dispute, home, "user", "erase", dispute.school["friend"].login, "--yes")
    run_as_admin(dispute, home, "backup", tmp_path / "backup")
    restore(home, tmp_path / "backup", tmp_path / "restored")
    dispute.school.server = start(data=tmp_path / "restored")
    assert entry(dispute, game).items() >= {"temporary": True, "notify_default": "none"}.items()
    assert refuses(dispute.ask("owner", "DELETE", protected.path), "an admin has moderated")
    assert delete(dispute, "owner").status == 204


@pytest.mark.long
def test_an_export_has_the_room_and_its_messages_until_it_is_deleted(dispute, home, tmp_path):
    def exported(folder):
        run_as_admin(dispute, home, "user", "export-data", dispute.school["member"].login, folder)
        return [json.loads(line) for line in (folder / "data.jsonl").read_text().splitlines()
                if dispute.room.name in line or "confidential" in line or "notification_level" in line]
    dispute.post("member")
    dispute.ask("member", "PUT", f"/v1/notify?{dispute.room.to}", {"notify": "all"})
    assert {record["type"] for record in exported(tmp_path / "before")} == {"room", "room_join", "notification_level", "message"}
    assert delete(dispute, "owner").status == 204
    assert exported(tmp_path / "after") == []
