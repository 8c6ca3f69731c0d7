"""Avatars and the site's logo: their formats, who may change and read them, their limits and their replication."""

import pytest
from herald_harness import control, eventually
from herald_harness.avatars import IMAGE_MAX, LOGO, avatar_path, png, send
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.files import available
from herald_harness.replicas import await_equal_tables
from herald_harness.rooms import School
from herald_harness.user_rooms import UserRoom, access_token, ask_as

NIL = "00000000-0000-0000-0000-000000000000"
UNKNOWN = "11111111-1111-4111-8111-111111111111"
IMAGE = png()
FORMATS = {"image/png": IMAGE, "image/jpeg": b"\xff\xd8\xff\xe0" + bytes(20), "image/gif": b"GIF89a" + bytes(20),
           "image/webp": b"RIFF\x10\0\0\0WEBPVP8 " + bytes(8)}


def school_at(server):
    school = School(server, {"7b": ["ann", "bob"]}, "cem", "dan", "chief")
    assert control(server, command="admin_add", login="chief")["ok"]
    return school


@pytest.fixture
def school(start):
    return school_at(start(log_level="info"))


def avatar(school, actor, method, owner, body=None, **more):
    """Without an actor, the request has an admin token."""
    return ask_as(school, actor, method, avatar_path(school[owner].uuid), body, **more)


def stored_images(server):
    return sorted(path.read_bytes() for path in (server.directory / "files").glob("*"))


def listed_versions(school):
    """Returns the field `avatar` of ann from each response that has her name. The lookup by login uses the account cache."""
    def get(path):
        return ask_as(school, "bob", "GET", path).json
    ann = school["ann"].uuid
    lists = [get("/v1/identities")["identities"], get(f"/v1/groups/{school.groups['7b']}/members")["members"]]
    entries = [get(f"/v1/identities/{ann}"), get("/v1/identities?login=ann"), get("/v1/identities?login=ann"),
               get("/v1/messages?with=ann")["authors"][ann], get("/v1/read?with=ann")["rooms"][0],
               *(one for users in lists for one in users if one["uuid"] == ann)]
    return {entry.get("avatar", "absent") for entry in entries}


def test_only_the_current_version_of_an_image_may_be_cached(school):
    for path, current, other in ((avatar_path(school["ann"].uuid), "private, max-age=604800", "private, no-cache"),
                                 (LOGO, "max-age=3600", "no-cache")):
        version = int(ask_as(school, None, "PUT", path, IMAGE).header("herald-clock").split(".")[1])
        shown = ask_as(school, "bob", "GET", f"{path}?v={version}")
        unchanged = ask_as(school, "bob", "GET", f"{path}?v={version}", If_None_Match=shown.header("etag"))
        for response, status in (shown, 200), (unchanged, 304):
            assert (response.status, response.header("cache-control")) == (status, current)
            assert path == LOGO or response.header("vary") == "Authorization, Cookie"
        for wrong in version - 1, version + 1, "latest":
            response = ask_as(school, "bob", "GET", f"{path}?v={wrong}")
            assert (response.body, response.header("cache-control")) == (IMAGE, other)


def test_an_avatar_is_set_replaced_and_removed_and_its_version_appears_beside_the_name(school):
    assert ask_as(school, "ann", "POST", "/v1/activities?with=bob", {"text": "hello"}).status == 202
    assert listed_versions(school) == {"absent"} and avatar(school, "bob", "GET", "ann").code == "avatar_absent"
    tag = ""
    for media, image in FORMATS.items():
        stored = avatar(school, "ann", "PUT", "ann", image, Content_Type="text/html")
        assert stored.status == 204
        assert listed_versions(school) == {int(stored.header("herald-clock").split(".")[1])}
        shown = avatar(school, "bob", "GET", "ann", If_None_Match=tag or '"none"')
        assert (shown.status, shown.body, shown.header("content-type")) == (200, image, media)
        tag = shown.header("etag")
    assert shown.header("cache-control") == "private, no-cache" and shown.header("x-content-type-options") == "nosniff"
    assert avatar(school, "bob", "GET", "ann", If_None_Match=tag).status == 304
    assert ask_as(school, "ann", "GET", "/v1/files").json["files"] == []
    eventually(lambda: stored_images(school.server) == [image], "the replaced images are unlinked")

    first, second = (avatar(school, "ann", "DELETE", "ann") for _ in range(2))
    assert first.status == second.status == 204 and first.header("herald-clock") == second.header("herald-clock")
    assert listed_versions(school) == {"absent"} and avatar(school, "bob", "GET", "ann").code == "avatar_absent"


@pytest.mark.open
@pytest.mark.long
def test_a_cached_account_is_never_confirmed_after_its_avatar_has_changed(school):
    path = f"/v1/identities/{school['ann'].uuid}"
    tag = ask_as(school, "bob", "GET", path).header("etag")
    assert ask_as(school, "bob", "GET", path, If_None_Match=tag).status == 304
    for method, body in ("PUT", IMAGE), ("DELETE", None):
        assert avatar(school, "ann", method, "ann", body).status == 204
        assert ask_as(school, "bob", "GET", path, If_None_Match=tag).status == 200
    assert ask_as(school, "ann", "PATCH", path, {"name": "Ann"}, If_Match=tag).status == 200


def test_only_four_formats_of_at_most_64_kib_are_accepted(school):
    for path in avatar_path(school["ann"].uuid), LOGO:
        for body in b"", b"GIF", b"<svg xmlns='http://www.w3.org/2000/svg'/>", b"RIFF\x10\0\0\0WAVEfmt ":
            assert ask_as(school, None, "PUT", path, body, Content_Type="image/png").status == 415
        refusal = ask_as(school, None, "PUT", path, Content_Length=IMAGE_MAX + 1)
        assert refusal.status == 413 and str(IMAGE_MAX) in refusal.json["detail"]
        assert ask_as(school, None, "PUT", path, IMAGE.ljust(IMAGE_MAX)).status == 204
        assert len(ask_as(school, None, "GET", path).body) == IMAGE_MAX
    for uuid in NIL, UNKNOWN:
        assert ask_as(school, None, "PUT", avatar_path(uuid), IMAGE).code == "identity_absent"
        assert ask_as(school, None, "DELETE", avatar_path(uuid)).code == "identity_absent"
        assert ask_as(school, None, "GET", avatar_path(uuid)).code == "avatar_absent"


@pytest.mark.open
@pytest.mark.parametrize("self_service", ["all", "password"])
def test_an_avatar_needs_the_same_rights_as_the_full_name_on_an_open_server(start, self_service):
    school = school_at(start(self_service=self_service))
    backend = control(school.server, command="scoped_token_add", label="app", scopes=["act-as"], act_for_everyone=True)["token"]
    clients = {"visitor": {}, "admin token": {"token": school.token}, "scoped token": {"token": backend},
               "access token": {"token": access_token(school, "ann", backend)},
               **{login: {"user": school[login].user} for login in ("ann", "bob", "chief")}}
    allowed = set()
    for client, credentials in clients.items():
        for owner in "ann", "chief":
            uuid = school[owner].uuid
            renamed = send(school.server, "PATCH", f"/v1/identities/{uuid}", {"name": client}, **credentials).status
            for method, body in ("PUT", IMAGE), ("DELETE", None):
                status = send(school.server, method, avatar_path(uuid), body, **credentials).status
                assert status == {200: 204}.get(renamed, renamed), (client, owner, method)
            allowed |= {(client, owner)} if renamed == 200 else set()
    assert allowed - {("ann", "ann")} == {("admin token", "ann"), ("chief", "ann"), ("chief", "chief")}
    assert (("ann", "ann") in allowed) == (self_service == "all")

    school.server.stop()
    school.server = start.restart(school.server, open="no", self_service=self_service)
    assert ask_as(school, "ann", "PATCH", f"/v1/identities/{school['ann'].uuid}", {"name": "Head"}).status == 403
    for method, body in ("PUT", IMAGE), ("DELETE", None):
        assert avatar(school, "ann", method, "ann", body).status == (204 if self_service == "all" else 403)
        assert avatar(school, "bob", method, "ann", body).status == 403
    assert ("own_avatar" in ask_as(school, "ann", "GET", "/v1/features").json["features"]) == (self_service == "all")


@pytest.mark.long
def test_changes_are_audited(school):
    assert avatar(school, "chief", "PUT", "ann", IMAGE).status == 204
    fields = school.server.wait_log("changed=avatar").fields
    assert (fields["event"], fields["login"], fields["by"], "removed" in fields) == ("account_changed", "ann", "chief", False)
    assert avatar(school, "ann", "DELETE", "ann").status == ask_as(school, "chief", "PUT", LOGO, IMAGE).status == 204
    assert school.server.wait_log("removed=yes").fields["by"] == "ann"
    assert school.server.wait_log("event=logo_changed").fields["by"] == "chief"


@pytest.mark.long
def test_reading_needs_a_signed_in_user_even_if_the_directory_is_public(school):
    assert avatar(school, "ann", "PUT", "ann", IMAGE).status == 204
    assert send(school.server, "GET", avatar_path(school["ann"].uuid)).status == 401
    school.change("ann", disabled=True)
    assert avatar(school, "cem", "GET", "ann").body == IMAGE
    assert avatar(school, "ann", "GET", "ann").status == avatar(school, "ann", "DELETE", "ann").status == 401


def test_without_the_directory_only_users_who_see_the_name_see_the_avatar(start):
    school = school_at(start("--directory", "admin"))
    backend = control(school.server, command="token_add", label="app", act_for_everyone=True)["token"]
    UserRoom.create(school, "chief", "lunch", "ann", "cem")  # Its members do not see each other's names either.
    assert ask_as(school, "chief", "POST", "/v1/activities?with=dan", {"text": "hello"}).status == 202
    for login in "ann", "chief", "dan":
        assert avatar(school, login, "PUT", login, IMAGE).status == 204

    def readers(owner):
        return {login for login in school.people if avatar(school, login, "GET", owner).status == 200}
    assert (readers("ann"), readers("chief"), readers("dan")) == ({"ann", "bob", "chief"}, {"chief", "dan"}, {"chief", "dan"})
    assert avatar(school, "cem", "GET", "ann").json == avatar(school, "cem", "GET", "cem").json
    for login, owner, status in ("bob", "ann", 200), ("dan", "chief", 404):  # These tokens do not cover direct messages.
        assert avatar(school, None, "GET", owner, token=access_token(school, login, backend)).status == status
    school.take_out("bob", "7b")
    assert readers("ann") == {"ann", "chief"}


@pytest.mark.long
def test_a_user_can_change_the_avatar_20_times_in_an_hour_and_can_always_remove_it(school):
    assert avatar(school, "ann", "PUT", "ann", b"not an image").status == 415
    assert [avatar(school, "ann", "PUT", "ann", IMAGE).status for _ in range(20)] == [204] * 20
    refusal = avatar(school, "ann", "PUT", "ann", IMAGE)
    assert refusal.status == 429 and "20 times" in refusal.json["detail"] and int(refusal.header("retry-after")) > 3000
    assert avatar(school, "ann", "DELETE", "ann").status == avatar(school, "bob", "PUT", "bob", IMAGE).status == 204
    assert avatar(school, "chief", "PUT", "ann", IMAGE).status == 204


def test_the_logo_is_public_and_needs_an_admin_but_no_quota(start):
    school = school_at(start(open="no"))
    server = school.server
    school.set("herald.files.size", "0")
    refusal = avatar(school, "chief", "PUT", "ann", IMAGE)
    assert refusal.code == "storage_full" and "herald.files.size" in refusal.json["detail"]
    assert send(server, "GET", LOGO).code == "avatar_absent" and "logo" not in send(server, "GET", "/v1/about").json
    assert ask_as(school, "ann", "PUT", LOGO, IMAGE).status == 403
    versions = []
    for admin in "chief", None:
        assert ask_as(school, admin, "PUT", LOGO, IMAGE).status == 204
        versions.append(send(server, "GET", "/v1/about").json["logo"])
    assert versions[0] < versions[1] and send(server, "GET", LOGO).body == IMAGE
    assert ask_as(school, "ann", "DELETE", LOGO).status == 403 and ask_as(school, "chief", "DELETE", LOGO).status == 204
    assert send(server, "GET", LOGO).code == "avatar_absent" and "logo" not in send(server, "GET", "/v1/about").json


@pytest.mark.long
def test_an_avatar_survives_kill_9_and_is_unlinked_with_its_account(start, school):
    assert avatar(school, "ann", "PUT", "ann", IMAGE).status == 204
    school.server.kill()
    school.server = start(data=school.server.directory)
    assert avatar(school, "bob", "GET", "ann").body == IMAGE
    school.ask("DELETE", f"/v1/identities/{school['ann'].uuid}")
    assert avatar(school, "bob", "GET", "ann").code == "avatar_absent"
    eventually(lambda: stored_images(school.server) == [], "the image is unlinked")


@pytest.mark.long
def test_uploading_the_same_image_again_replaces_a_lost_file(school):
    assert avatar(school, "ann", "PUT", "ann", IMAGE).status == 204
    next((school.server.directory / "files").iterdir()).unlink()
    assert avatar(school, "bob", "GET", "ann").code == "file_missing"
    assert avatar(school, "ann", "PUT", "ann", IMAGE).status == 204
    assert avatar(school, "bob", "GET", "ann").body == IMAGE


@pytest.mark.long
def test_a_backup_has_the_avatars_and_the_logo(start, school, home, tmp_path):
    images = {avatar_path(school["ann"].uuid): png(2), LOGO: png(3)}
    for path, image in images.items():
        school.ask("PUT", path, image)
    backup = herald_run(home, "backup", tmp_path / "backup", HERALD_SERVERS=url(school.server), HERALD_TOKEN=school.token)
    restore = herald_run(home, "restore", tmp_path / "backup", "--data", tmp_path / "restored")
    assert backup.returncode == restore.returncode == 0, backup.stderr + restore.stderr
    school.server = start(data=tmp_path / "restored")
    assert {path: ask_as(school, "bob", "GET", path).body for path in images} == images


@needs_etcd
@pytest.mark.long
def test_every_node_serves_the_images_and_unlinks_them(start, tmp_path):
    cluster = Cluster.of_three(start, tmp_path)
    cluster.await_ready()
    school, logo = school_at(cluster.members[0]), png(2)
    for number, login in enumerate(["ann", "bob", "cem"]):
        image = png(3 + number).ljust(IMAGE_MAX)
        available(lambda: avatar(school, login, "PUT", login, image, server=cluster.members[number]), 204)
        assert all(avatar(school, "dan", "GET", login, server=node).body == image for node in cluster.members)
        school.ask("DELETE", f"/v1/identities/{school[login].uuid}")
    school.ask("PUT", LOGO, logo)
    await_equal_tables(cluster)
    assert all(send(node, "GET", LOGO).body == logo for node in cluster.members)
    eventually(lambda: all(stored_images(node) == [logo] for node in cluster.members), "only the logo is left", 60)
