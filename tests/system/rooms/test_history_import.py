"""What `herald message import` makes of Mattermost's bulk export. test_history_import_refusals.py has its failures."""

import os
import pathlib
import re
import shutil
import tempfile
import time
import zipfile

import pytest
from herald_harness import eventually, needs
from herald_harness.backups import restore
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, REFUSED, herald_run
from herald_harness.files import contents
from herald_harness.mail_server import MailServer
from herald_harness.mattermost import START_MS, Export, Move, digest, leftovers, omissions, reactions, to, write_zip
from herald_harness.missed_mail import ADDRESS, MissedSite
from herald_harness.places import WallClock
from herald_harness.push import PushService
from herald_harness.receiver import Receiver
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.user_rooms import conversations

PLAN = contents(200_000)
DAY_MS = 86_400_000


def team():
    export = Export().channel("town", header="Hello\n\nall").channel("pay", type="P", purpose="Salaries")
    return export.user("ann", "town", "pay", moderates=("town",)).user("bob", "town").user("cy", "town")


def history():
    export = team()
    files = [export.file("plan.pdf", PLAN), export.file("Büro.PNG", b"picture"), export.file("empty", b"")]
    export.post("town", "ann", "Old *plan* :tada:", ("cy", "second", {"create_at": START_MS + 9000}),
                ("bob", "first", {"attachments": files}),
                edit_at=START_MS + 5000, is_pinned=True, reactions=reactions(("bob", "+1"), ("cy", "thumbsup"), ("cy", "heart")))
    export.post("pay", "ann", "raise").direct(["bob", "ann"], "bob", "psst", ("ann", "yes?"),
                                              reactions=reactions(("ann", "eyes")))
    return export.direct(["cy", "cy"], "cy", "note to self").direct(["ann", "bob", "cy"], "cy", "lunch?")


def room_of(move, login, name):
    return next(room for room in move.get(login, "/v1/read")["rooms"] if room.get("to") == name)


def only(counts, **expected):
    """Asserts that each reason has one of these words, and that word's count."""
    assert len(counts) == len(expected), counts
    assert {word: [count for reason, count in counts.items() if word.replace("_", " ") in reason.replace(".", " ")]
            for word in expected} == {word: [count] for word, count in expected.items()}, counts


@pytest.mark.quick
def test_rooms_threads_reactions_pins_and_files_arrive_as_the_preview_says(start, tmp_path):
    move = Move(start, tmp_path, history()).stop()
    before = digest(move.data)
    preview = move.run().stdout
    assert digest(move.data) == before and leftovers(move.data) == []
    report = move.run("--yes").stdout
    result, _, advice = preview.replace("Would import", "Imported").partition("To leave old messages out")
    assert result == report and advice.endswith("This was a preview, and nothing has changed. To import, add --yes.\n")
    assert "Imported 8 messages in 2 rooms, 2 direct conversations and 1 group conversation, " \
        "with 4 reactions, 1 pin and 3 files" in report
    assert re.search(r"acme/town +@Town +private +3 +3\n +acme/pay +@Pay +private +1 +1\n", report) and "Left out" not in report
    assert "age from the import" in report and "can never become open, and that affects 1 public channel." in advice

    root, first, second = move.serve().messages("cy", to("@Town"))
    assert (root["at"], root["edited_at"], root["author"], root["pinned"]) == (START_MS + 1000, START_MS + 5000,
                                                                               move["ann"].uuid, True)
    assert root["name"] == ["log.rooms", root["id"]] and root["activity"]["authenticated_user"] == "ann"
    assert [(one["emoji"], one["count"]) for one in root["reactions"]] == [("👍", 2), ("❤️", 1)]
    assert first["thread"] == second["thread"] == root["id"]
    assert move.texts("cy") == ["Old *plan* 🎉", "first", "note to self", "lunch?", "second"]
    assert [move.request("cy", "GET", f"/v1/files/{file['id']}").body for file in first["files"]] == [PLAN, b"picture", b""]
    assert [file["type"] for file in first["activity"]["object"]["attachment"]] == ["Document", "Image", "Document"]
    assert move.texts("cy", "q=buro") == ["first"] and move.texts("ann", "with=bob") == ["psst", "yes?"]
    assert [(room["topic"], room["moderator"]) for room in (room_of(move, "ann", "@Town"), room_of(move, "ann", "@Pay"))] == \
        [("Hello all", True), ("Salaries", False)]
    group = move.messages("bob", "q=lunch")[0]["to"]
    assert re.fullmatch(r"@room-\d{6}", group) and room_of(move, "bob", group)["notify_default"] == "all"
    assert "notify_default" not in room_of(move, "bob", "@Town")
    assert [move.unread(login) for login in ("ann", "bob", "cy")] == [{}, {}, {}]

    move.publish("bob", f"{to('@Town')}&thread={root['id']}", "again")
    assert move.unread("ann") == {"@Town": 1, str(root["id"]): 1}
    assert move.request("ann", "DELETE", f"/v1/activities/log.rooms/{root['id']}/pin").status == 204


@pytest.mark.parametrize("variant", ["byte order mark", "CRLF", "blank lines", "folder", "backslashes", "stored", "reversed"])
def test_other_ways_to_save_the_export_give_the_same_result(start, tmp_path, variant):
    export = history()
    move = Move(start, tmp_path, export)
    clean = move.run().stdout
    if variant == "reversed":
        export.lines[3:] = export.lines[:2:-1]
    entries = export.entries({"byte order mark": b"\xef\xbb\xbf" + export.text(), "CRLF": export.text("\r\n"),
                              "blank lines": export.text("\n \n").rstrip()}.get(variant)) | {"data/upload.jsonl": b"{"}
    if variant in ("folder", "backslashes"):
        entries = {f"export/{name}": content for name, content in entries.items()} | {"__MACOSX/export/._import.jsonl": b""}
    if variant == "backslashes":
        entries = {name.replace("/", "\\"): content for name, content in entries.items()}
    archive = write_zip(tmp_path / "other.zip", entries, zipfile.ZIP_STORED if variant == "stored" else zipfile.ZIP_DEFLATED)
    assert move.run(archive=archive).stdout == clean
    move.run("--yes", archive=archive)
    file = move.serve().messages("ann", "q=plan.pdf")[0]["files"][0]
    assert move.request("ann", "GET", f"/v1/files/{file['id']}").body == PLAN


def test_the_report_counts_every_message_that_is_left_out(start, tmp_path):
    export = team().add("bot", username="ci").add("scheme", name="x").add("novel").add("emoji", name="parrot")
    now_ms = export.now_ms = int(time.time() * 1000) - DAY_MS
    export.post("town", "ann", "joined", ("bob", "welcome"), ("cy", "hi"), type="system_join_channel")
    export.post("lost", "ann", "unlisted", ("bob", "too")).post("other/town", "ann", "unlisted")
    export.post("town", "ann", "future", create_at=now_ms + 2 * DAY_MS).post("town", "ann", "x" * (1 << 20)).post("town", "ann",
                                                                                                                  "")
    export.post("town", "ann", "old", ("bob", "recent"), create_at=now_ms - 30 * DAY_MS)
    export.post("town", "", "nobody").post("town", "ann", "timeless", create_at="soon").direct([], "ann", "nowhere")
    export.direct(["ann", "bob"], "cy", "intruder").direct(["ci", "gone"], "ci", "unread")
    export.post("town", "ann", "root", ("bob", "early", {"create_at": 5}), flagged_by=["bob"])
    move = Move(start, tmp_path, export)
    move.set("herald.history.age", "30d")
    assert "before the import" not in move.run().stdout
    report = move.run("--yes").stdout
    only(omissions(report), record_an_event=1, does_not_list=3, future=1, above_1_MiB=1, without_text=1, history_age=1,
         valid_author=3,
         not_in_the_conversation=1, have_no_account=1, saved=1, custom_emoji=1, other_types=2)
    welcome, hi, recent, root, early = move.serve().messages("ann")
    assert move.texts("ann") == ["welcome", "hi", "recent", "root", "early"]
    assert [one.get("thread") for one in (welcome, hi, recent, root, early)] == [None, welcome["id"], None, None, root["id"]]
    assert early["at"] == root["at"]


def test_the_report_counts_files_reactions_pins_and_members_that_are_left_out(start, tmp_path):
    export = team().user("left", "town", "lost", delete_at=5, profile_image="a.png").add("direct_channel", header="Hi")
    files = [export.file("big.iso", bytes(2000)), {"path": "../../etc/passwd"},
             *(export.file(f"{n}.txt", bytes(100)) for n in range(21))]
    names = "dog cat mouse cow pig fox_face bear frog monkey ox bird snake whale fish bee ant tada eyes fire star key".split()
    export.post("town", "bob", "", attachments=files, reactions=reactions(("left", "+1"), ("bob", "parrot-dance"),
                                                                          *(("ann", name) for name in names)))
    export.post("pay", "ann", "x", reactions=reactions(("bob", "+1"))).direct(["ann", "left"], "ann", "bye", is_pinned=True)
    for _ in range(101):
        export.post("pay", "ann", "same", is_pinned=True, create_at=START_MS)
    move = Move(start, tmp_path, export)
    export.user("gone", "town", delete_at=5)
    move.set("herald.files.max", "1KiB")
    move.set("herald.files.user", "1KiB")
    report = move.run("--yes").stdout
    only(omissions(report), archive_lacks=1, files_max=1, beyond_20_in=1, unknown_emoji=1, enabled_account=1, left_the_room=1,
         beyond_20_emoji=1, no_member_can_write=1, beyond_100=1, users_without_an_account=1, does_not_list=1,
         headers=1, avatars=1)
    assert re.search(r"raise herald.files.user:\n  bob +2.0 KiB in 20 files\n\n", report), report
    message, = move.serve().messages("bob")
    assert message["activity"]["object"]["content"] == "[file big.iso]\n[file passwd]\n[file 20.txt]"
    assert len(message["files"]) == 20
    same = move.messages("ann", to("@Pay") + "&q=same")
    assert [one.get("pinned", False) for one in same] == [False] + [True] * 100


def test_rooms_get_free_names_that_fit(start, tmp_path):
    export = Export().channel("a", display_name="Town", deleted_at=5).channel("b", display_name="town").channel("general")
    export.channel("c", display_name="@ \u202eCafé\t❤️ ").channel("d", display_name="\u200b").channel("e", display_name="Old",
                                                                                                      deleted_at=5)
    export.channel("f", display_name="é" * 70, header="ö" * 200).channel("g", display_name="é" * 70).user("ann", *"abcdefg")
    export.post("e", "ann", "last words", reactions=reactions(("ann", "wave")))
    move = Move(start, tmp_path, export)
    assert move.request("ann", "POST", "/v1/rooms", {"name": "Town"}).status == 201
    report = move.run("--yes", "--open", "acme").stdout
    assert [line.split("  ")[0] for line in re.findall(r"@(.*)", report)] == \
        ["Town 3", "town 2", "General 2", "Café ❤", "d", "Old", "é" * 63, "é" * 61 + " 2"]
    only(omissions(report), too_long=3)
    assert "can never become open" not in report and room_of(move.serve(), "ann", "@" + "é" * 63)["topic"] == "ö" * 127
    assert room_of(move, "ann", "@Old")["archived"] and move.messages("ann")[0]["reactions"][0]["emoji"] == "👋"


def test_bots_webhooks_and_leavers_get_names_that_no_account_has(start, tmp_path):
    export = team().add("bot", username="ci")
    hook = {"from_webhook": "true", "override_username": "bob",
            "attachments": [{"fallback": "Build :x:"}, {"fallback": "[no preview]", "title": "Log", "text": "ok"},
                            {"fields": [{"title": "Branch", "value": "main"}]}]}
    export.post("town", "ci", "built").post("town", "ann", "", props=hook | {"webhook_display_name": "Unused"})
    export.post("town", "ann", "ping", props={"from_webhook": "true", "webhook_display_name": "Pager"})
    export.direct(["ann", "bob"], "ann", "", props=hook).direct(["gone", "bob"], "gone", "farewell")
    move = Move(start, tmp_path, export)
    export.user("gone", delete_at=5)
    authors = dict(re.findall(r"^  (\w+ \(imported\)) .* (\S{36})$", move.run("--yes").stdout, re.M))
    *in_rooms, by_webhook, farewell = move.serve().messages("bob")
    assert {one["activity"]["authenticated_user"]: one["author"] for one in [*in_rooms, farewell]} == authors
    assert sorted(authors) == ["Pager (imported)", "bob (imported)", "ci (imported)", "gone (imported)"]
    assert (by_webhook["with"], by_webhook["activity"]["actor"]["name"]) == ("ann", "bob (imported)")
    assert move.get("bob", f"/v1/read?with={authors['gone (imported)']}")["rooms"][0]["name"] == "gone (imported)"
    purge = herald_run(tmp_path, "message", "purge", "--yes", "--by", authors["ci (imported)"], "--data", move.data)
    cards = "Build ❌\nLog\nok\nBranch: main"
    assert purge.returncode == DONE and move.texts("bob") == [cards, "ping", cards, "farewell"]


def test_a_post_of_mattermost_keeps_its_cards_its_code_and_its_author(start, tmp_path):
    export = Export().channel("town", header=":tada: Q&amp;A").user("ann", "town")
    build = {"color": "good", "title": "Build 7", "title_link": "https://ci.example.org/7", "text": "@all pass\0ed",
             "fields": [{"title": "Cached", "value": True}], "author_name": "Bo", "footer": "CI"}
    export.post("town", "ann", "a &lt; b `&lt;`", attachments=[export.file("F09CL92N3B2_a.txt", b"a"), {"path": "lost.txt"}],
                props={"from_webhook": "true", "attachments": [build, {"image_url": "https://ci.example.org/7.png"}]},
                reactions=reactions(("ann", "flag-br"), ("ann", "male-technologist_dark_skin_tone")))
    export.post("town", "ann", "@ann has joined the channel")
    move = Move(start, tmp_path, export)
    assert "warnings.txt" not in move.run().stdout
    archive = write_zip(tmp_path / "warned.zip", export.entries() | {"warnings.txt": b"a.txt"})
    assert "Warning: the archive has a file warnings.txt" in move.run("--yes", archive=archive).stdout
    assert move.serve().texts("ann") == [
        "a < b `&lt;`\n[Build 7](https://ci.example.org/7)\n@all passed\nCached: true\nBo\nCI\n"
        "https://ci.example.org/7.png\n[file lost.txt]", "@ann has joined the channel"]
    message = move.messages("ann")[0]
    assert message["activity"]["object"]["cards"] == [
        {"color": "#2eb886", "title": 1, "text": 2, "fields": [3], "labels": [1], "footer": 4, "end": 6},
        {"title": 6, "text": 6, "fields": [], "footer": 6, "end": 7}]
    assert (message["author"], message["files"][0]["name"]) == (move["ann"].uuid, "F09CL92N3B2_a.txt")
    assert {one["emoji"] for one in message["reactions"]} == {"🇧🇷", "👨🏿\u200d💻"}
    assert room_of(move, "ann", "@Town")["topic"] == "🎉 Q&A" and move.unread("ann") == {}


def test_an_export_of_slack_loses_its_escapes_its_notices_and_the_prefixes_of_its_files(start, tmp_path):
    export = Export().channel("town", header="<https://example.org/?a&amp;b|Rules>").user("ann", "town").user("bob", "town")
    del export.lines[0]["info"]
    files = [export.file(name, b"a") for name in ("F09CL92N3B2_plan_B.png", "FAQ_2.txt", "F09CL92N3B2_")]
    export.post("town", "ann", "@ann has joined the channel", ("bob", "`x &lt;- 1` <https://example.org/?a&amp;b>"))
    export.post("town", "bob", "@bob has left the channel").post("town", "bob", "@ann has joined the channel")
    export.post("town", "bob", "@bob has left the channel now").post("town", "u01", "<@U01> has joined the channel")
    export.post("town", "ann", "@ann has left the channel", attachments=files)
    move = Move(start, tmp_path, export)
    only(omissions(move.run("--yes").stdout), record_an_event=3)
    assert move.serve().texts("ann") == ["`x <- 1` https://example.org/?a&b", "@ann has joined the channel",
                                         "@bob has left the channel now", "@ann has left the channel"]
    assert [file["name"] for file in move.messages("ann")[-1]["files"]] == ["plan_B.png", "FAQ_2.txt", "F09CL92N3B2_"]
    assert room_of(move, "ann", "@Town")["topic"] == "[Rules](https://example.org/?a&b)"


def test_a_conversation_keeps_the_name_of_its_imported_author_until_a_purge_or_an_erasure(start, tmp_path):
    names, export = ["ci", "gone", "x" * 256], team()
    for name in names:
        export.post("town", name, "in a room").direct(["ann", name], "ann", "unanswered")
    move = Move(start, tmp_path, export.direct(["ann", "silent"], "ann", "unanswered"))
    authors = dict(re.findall(r"^  (\w+) \(imported\) .* (\S{36})$", move.run("--yes").stdout, re.M))

    def titles():
        return {room["name"] for room in move.get("ann", "/v1/read")["rooms"] if "with" in room}
    assert tables_of(move.serve().server)["send_cursors"]["id"] == []
    move.ask("DELETE", f"/v1/messages?by={authors['ci']}&to=@Town")
    assert titles() == {"", *(f"{name} (imported)" for name in names)}
    move.ask("DELETE", f"/v1/messages?by={authors['ci']}")
    move.ask("POST", f"/v1/identities/{authors['gone']}/erasure")
    assert titles() == {"", f"{names[2]} (imported)"}


def test_only_a_group_conversation_becomes_a_conversation(start, tmp_path):
    export = Export().channel("room-123456", display_name="room-123456").direct(["ann", "bob", "cy"], "bob", "to both")
    for login in "ann", "bob", "cy":
        export.user(login, "room-123456")
    move = Move(start, tmp_path, export)
    move.run("--yes")
    (name, participants), = conversations(move.serve(), "ann").items()
    assert name != "room-123456" and sorted(participants) == ["bob", "cy"] and room_of(move, "ann", "@room-123456")["private"]


def test_a_used_server_keeps_its_unread_messages_and_its_deletions(start, tmp_path):
    export = team().direct(["ann", "bob"], "bob", "old").direct(["ann", "cy"], "cy", "old")
    export.post("town", "cy", "purged", ("bob", "reply"), attachments=[export.file("a", b"a")])
    move = Move(start, tmp_path, export)
    move.publish("cy", "with=bob", "regret")
    assert herald_run(tmp_path, "message", "purge", "--yes", "--by", "cy", "--data", move.data).returncode == DONE
    taken = move.publish("bob", "with=ann", "unread")
    eventually(lambda: time.time() * 1e6 > taken + 3000, "a later millisecond begins")
    for _ in range(1001):  # These take every ID of the millisecond.
        export.direct(["ann", "bob"], "ann", "beside", create_at=taken // 1000)
    only(omissions(move.run("--yes").stdout), purge=2)
    assert move.serve().unread("ann") == {"bob": 1} and move.unread("bob") == {}
    assert sorted(move.texts("ann")) == ["beside"] * 1001 + ["old", "reply", "unread"]
    eventually(lambda: leftovers(move.data) == [], "the file of the purged message is gone")


def test_nobody_gets_a_push_an_email_or_a_webhook(start, tmp_path):
    clock, smtp = WallClock(tmp_path), start.keep(MailServer(tmp_path))
    service, receiver = start.keep(PushService()), start.keep(Receiver())
    export = team()
    move = Move(start, tmp_path, export, env=clock.env, address=ADDRESS, push_origins=service.origin, **smtp.options())
    move.set("herald.mail.missed", "200")
    phone = service.subscribe(move.server, move["ann"].user)
    for name, source in ("accounts", {"accounts": True}), ("general", {"to": "@general"}):
        move.ask("POST", "/v1/webhooks", {"name": name, "url": receiver.url(f"/{name}")} | source)
    move.stop()
    now_ms = int(time.time() * 1000) - 1  # The messages are newer than every cursor.
    export.channel("general").post("general", "bob", "@all", create_at=now_ms).post("town", "bob", "@ann @cy", create_at=now_ms)
    for login in "ann", "cy":
        export.direct([login, "bob"], "bob", "hi", ("bob", f"@{login}", {"create_at": now_ms}), create_at=now_ms,
                      reactions=reactions(("bob", "+1")))
    assert "Imported 6 messages" in move.run("--yes").stdout
    move.serve().publish("bob", "with=ann", "new")
    move.publish("bob", "to=@general", "new")
    assert [push["body"] for push in phone.wait()] == ["new"]
    MissedSite(move.server, smtp, clock.jump).settle()
    assert not smtp.sent_to("cy@example.org") and not smtp.sent_to("bob@example.org") and phone.texts() == ["new"]
    assert [one.json["data"]["activity"]["object"]["content"] for one in receiver.wait(path="/general")] == ["new"]
    assert receiver.wait(path="/accounts")[0].json["type"] == "account.create"  # It is about the witness of MissedSite.


def test_erasure_and_a_restore_treat_the_history_like_other_messages(start, tmp_path):
    move = Move(start, tmp_path, history())
    move.run("--yes")
    expected = move.serve().messages("ann")
    assert herald_run(tmp_path, "backup", tmp_path / "after.backup", "--data", move.data).returncode == DONE
    for login in "bob", "cy", "ann":
        assert herald_run(tmp_path, "user", "erase", login, "--yes", "--data", move.data).returncode == DONE
        if login == "bob":
            assert move.texts("ann") == ["Old *plan* 🎉", "raise", "yes?", "lunch?", "second"]
            assert [one["count"] for one in move.messages("ann")[0]["reactions"]] == [1, 1]
            eventually(lambda: leftovers(move.data) == [], "the files of the erased user are gone")
    assert "already has an imported history" in move.refuses()  # It would bring the erased messages back.

    move.data = tmp_path / "restored"
    restore(tmp_path, tmp_path / "after.backup", move.data)
    assert "already has an imported history" in move.refuses()
    move.server = start(data=move.data)
    assert move.messages("ann") == expected and move.unread("ann") == {}
    assert move.request("ann", "GET", f"/v1/files/{expected[1]['files'][0]['id']}").body == PLAN


@needs_etcd
def test_a_cluster_forms_from_the_result_and_refuses_an_import(start, tmp_path):
    move = Move(start, tmp_path, history())
    move.run("--yes")
    cluster = Cluster(start, tmp_path)
    cluster.found(move.data)
    cluster.await_ready()
    move.server = cluster.join()
    cluster.await_ready()
    root, first, _ = move.messages("bob", to("@Town"))
    assert move.request("bob", "GET", f"/v1/files/{first['files'][0]['id']}").body == PLAN and move.unread("bob") == {}
    assert move.request("ann", "PUT", f"/v1/activities/log.rooms/{root['id']}", {"object": {"content": "edited"}}).status < 300
    move.publish("bob", f"{to('@Town')}&thread={root['id']}", "again")
    await_equal_tables(cluster)
    move.server.stop()  # A running node would change its database during the comparison.
    move.data = move.server.directory
    assert "belongs to a cluster node: restore a backup" in move.refuses()


def test_root_reads_the_archive_and_then_acts_as_the_owner(start, tmp_path):
    needs.root()
    move = Move(start, tmp_path, history()).stop()
    with tempfile.TemporaryDirectory() as parent:
        move.data = pathlib.Path(shutil.move(move.data, parent))
        for path in (move.data, *move.data.iterdir()):
            os.chown(path, 4242, 4243)
        assert "owner (user 4242) cannot access" in move.run("--yes", status=REFUSED).stderr
        os.chmod(parent, 0o711)
        move.run("--yes", ASAN_OPTIONS="detect_leaks=0")  # The leak checker cannot trace a process that has changed its user.
        assert len(leftovers(move.data)) == 2 and {path.stat().st_uid for path in move.data.rglob("*")} == {4242}
