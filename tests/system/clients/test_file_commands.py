"""`herald post --attach`, `herald file`, and files in the output of other commands. See also test_client_transfers.py."""

import json
import os
import queue
import re
import subprocess
import time

import pytest
from herald_harness import eventually
from herald_harness.client_libraries import Setup
from herald_harness.command import DONE, REFUSED, UNKNOWN, UNREACHABLE, USAGE, Command, herald, herald_run, url
from herald_harness.files import PUT_MAX, Files, bytes_on_disk, contents, path_on_disk
from herald_harness.rooms import School
from herald_harness.unreliable_proxy import UnreliableProxy
from herald_harness.window import Window

DATA, LARGE = contents(400_000), contents(PUT_MAX)
PNG = b"\x89PNG\r\n\x1a\n" + bytes(40)
PUT = "PUT /v1/files/"


class Terminal(Setup):
    """Runs commands through the proxy. `folder` has the file plan.pdf."""

    def __init__(self, start, tmp_path, **options):
        super().__init__(start, **options)
        self.home, self.folder = tmp_path / "home", tmp_path / "local"
        self.home.mkdir()
        self.folder.mkdir()
        self.plan = self.folder / "plan.pdf"
        self.plan.write_bytes(DATA)

    def words(self, login):
        return ["-u", login, f"--password={self[login].secret}"] if login else []

    def run(self, login, *words, status=DONE, **environment):
        done = herald_run(self.home, *words, *self.words(login), **{"HERALD_SERVERS": self.address} | environment)
        assert done.returncode == status, done.stderr
        return done

    def begin(self, login, *words, **more):
        return self.start.keep(Command(self.home, *words, *self.words(login), **{"HERALD_SERVERS": self.address} | more))

    def window(self, login, *words, then=""):
        line = " ".join(map(str, [herald(), *words, *self.words(login), then]))
        return self.start.keep(Window(self.home, line, columns=200, HERALD_SERVERS=self.address))

    def files(self, login="ann"):
        return Files(self.server, self[login])

    def local_names(self):
        return sorted(path.name for path in self.folder.iterdir())


@pytest.fixture
def site(start, tmp_path):
    return Terminal(start, tmp_path)


def test_files_are_posted_shown_downloaded_listed_and_deleted(site):
    (site.folder / "dot.png").write_bytes(PNG)
    done = site.run("ann", "post", "--with", "bob", "--attach", site.plan, "--attach", site.folder / "dot.png", "look", "here")
    assert (done.stdout, done.stderr) == ("", "")
    [message] = site.messages("with=ann")
    plan, dot = (file["id"] for file in message["files"])
    assert message["activity"]["object"]["attachment"][1] == {
        "type": "Image", "name": "dot.png", "mediaType": "image/png", "url": f"/v1/files/{dot}"}
    assert site.run("bob", "history", "--with", "ann").stdout.endswith(
        f"ann: look here [file plan.pdf, 391 KiB, {plan}] [file dot.png, 48 B, {dot}]\n")

    site.run("bob", "file", "get", plan, site.folder / "copy")
    assert (site.folder / "copy").read_bytes() == DATA
    site.run("ann", "file", "delete", dot)
    listed = site.run("ann", "file", "list")
    assert (listed.stdout, listed.stderr) == (f"{plan}    391 KiB  attached    plan.pdf\n", "herald: 391 KiB of 1 GiB used\n")


@pytest.mark.long
def test_get_replaces_a_file_only_with_force_and_ignores_the_name_on_the_server(site):
    file = site.files().upload(b"new", "../escape")
    assert "add --force" in site.run("ann", "file", "get", file, site.plan, status=REFUSED).stderr
    assert "is a directory" in site.run("ann", "file", "get", file, site.folder, status=REFUSED).stderr
    site.run("ann", "file", "get", file, site.folder, "--force", status=USAGE)
    site.run("bob", "file", "get", file, site.plan, "--force", status=REFUSED)
    assert site.plan.read_bytes() == DATA
    site.run("ann", "file", "get", file, site.plan, "--force")
    assert (site.plan.read_bytes(), site.local_names()) == (b"new", ["plan.pdf"])

    late = site.folder / "late"
    site.proxy.rule = lambda request: "pass" if late.write_bytes(b"kept") else ""
    site.run("ann", "file", "get", file, late, status=REFUSED)
    assert (late.read_bytes(), site.local_names()) == (b"kept", ["late", "plan.pdf"])
    assert "UUID" in site.run("ann", "file", "get", "plan.pdf", "-", status=USAGE).stderr


@pytest.mark.long
def test_get_writes_to_standard_output_unless_it_is_a_terminal(site):
    file = site.files().upload(LARGE)
    site.proxy.fail_once("GET /v1/files/", "partial", "no-range")
    with (site.folder / "out").open("wb") as out:
        site.begin("ann", "file", "get", file, "-", stdout=out).expect_exit(DONE)
    assert (site.folder / "out").read_bytes() == LARGE
    with open("/dev/full", "wb") as full:
        command = site.begin("ann", "file", "get", file, "-", stdout=full)
        command.expect_exit(REFUSED)
    assert "No space left" in command.err[0]
    with subprocess.Popen(["true"], stdin=subprocess.PIPE) as reader:
        site.begin("ann", "file", "get", file, "-", stdout=reader.stdin).expect_exit(DONE)
    site.window("ann", "file", "get", file, "-", then="; cat").wait("refusing to write a file to a terminal")


@pytest.mark.long
def test_post_checks_everything_before_it_uploads(site):
    os.mkfifo(site.folder / "pipe")
    (site.folder / "bell\a").touch()
    (site.folder / "large").write_bytes(DATA + b"x")
    site.set("herald.files.max", str(len(DATA)))
    site.set("herald.files.user", str(len(DATA) + 1))
    for words, status, complaint in [
        (["--attach", site.folder], USAGE, "is a directory"),
        (["--attach", site.folder / "pipe"], USAGE, "not a regular file"),
        (["--attach", site.folder / "absent"], USAGE, "cannot open"),
        (["--attach", site.folder / "bell\a"], USAGE, "without control characters"),
        (["--attach", site.plan] * 20, USAGE, "at most 20 files"),
        ([site.folder / "large"], USAGE, "repeat --attach"),
        (["-"], USAGE, "only as arguments"),
        (["--key", "k"], USAGE, "--key"),
        (["--as", "bob"], USAGE, "--as"),
        (["--token-file", "token"], USAGE, "--token-file"),
        (["--server", site.server.address], USAGE, "need the HTTP API"),
        (["--attach", site.folder / "large"], REFUSED, "large is larger than"),
        (["--attach", site.plan], REFUSED, "herald.files.user"),
    ]:
        assert complaint in site.run("ann", "post", "--to", "7b", "--attach", site.plan, *words, status=status).stderr, words
    assert "refused" in site.run("ann", "post", "--to", "9z", "--attach", site.plan, status=REFUSED).stderr
    assert "needs a room" in site.run("ann", "post", "--attach", site.plan, status=USAGE).stderr
    assert "name a user" in site.run(None, "post", "--to", "7b", "--attach", site.plan, status=USAGE).stderr
    assert site.proxy.count("POST") == 0


@pytest.mark.long
def test_post_takes_a_password_from_a_file_or_standard_input(site):
    (secret := site.folder / "secret").touch(0o600)
    secret.write_text(site["ann"].secret)
    site.run(None, "post", "-u", "ann", "--password-file", secret, "--to", "7b", "--attach", site.plan)
    site.run(None, "post", "-u", "ann", "--password", "-", "--to", "7b", "--attach", site.plan, input=site["ann"].secret + "\n")
    assert len(site.messages()) == 2


@pytest.mark.long
def test_post_deletes_its_uploads_if_a_file_changes_or_the_message_is_refused(site):
    (log := site.folder / "growing.log").write_bytes(DATA)

    def grow(request):
        if request.startswith(PUT) and site.proxy.count("POST /v1/files") == 2:
            log.write_bytes(DATA + b"more")
        return "pass"
    site.proxy.rule = grow
    done = site.run("ann", "post", "--to", "7b", "--attach", site.plan, "--attach", log, status=REFUSED)
    assert "growing.log changed during the upload" in done.stderr and done.stderr.endswith("nothing was posted\n")
    site.put("ann", "7b", muted=True)
    site.run("ann", "post", "--to", "7b", "--attach", site.plan, status=REFUSED)
    assert (site.files().ids(), site.messages()) == ([], [])


@pytest.mark.long
@pytest.mark.parametrize("stalled, status", [("POST /v1/files", REFUSED), (PUT, REFUSED), ("POST /v1/activities", UNKNOWN)])
def test_ctrl_c_deletes_the_uploads_unless_the_message_may_be_posted(site, stalled, status):
    site.proxy.fail_once(stalled, "stall")
    command = site.begin("ann", "post", "--to", "7b", "--attach", site.plan)
    eventually(lambda: site.proxy.count(stalled) and site.files().ids() and (status == REFUSED or site.messages()),
               "the request has stalled")
    command.signal()
    command.expect_exit(status)
    assert len(site.files().ids()) == len(site.messages()) == (status == UNKNOWN)


@pytest.mark.long
def test_ctrl_c_leaves_no_part_of_a_download(site):
    file = site.files().upload(LARGE)
    site.proxy.fail_once("GET /v1/files/", "partial", "stall")
    command = site.begin("ann", "file", "get", file, site.folder / "copy")
    eventually(lambda: site.proxy.count("GET /v1/files/") == 2, "the download has stalled")
    command.signal()
    command.expect_exit(REFUSED)
    assert site.local_names() == ["plan.pdf"]


@pytest.mark.long
def test_ctrl_c_cancels_a_download_that_is_still_looking_for_other_nodes(site):
    file = site.files().upload(LARGE)
    started = queue.Queue()

    def interrupt(request):
        if not request.startswith("GET /v1/cluster"):
            return "pass"
        started.get().signal()
        return "stall"
    site.proxy.rule = interrupt
    command = site.begin("ann", "file", "get", file, site.plan, "--force")
    started.put(command)
    command.expect_exit(REFUSED)
    assert (site.local_names(), site.plan.read_bytes()) == (["plan.pdf"], DATA)


@pytest.mark.long
def test_a_transfer_ends_when_the_server_stays_down(site):
    file = site.files().upload(DATA)
    site.proxy.rule = lambda request: "502" if request.startswith((PUT, "DELETE")) else "pass"
    done = site.run("ann", "post", "--to", "7b", "--attach", site.plan, "--timeout", "3s", status=UNREACHABLE)
    lines = done.stderr.splitlines()
    assert "trying again" in lines[0] and "use your quota for a day" in lines[-1]
    site.kill()
    site.run("ann", "file", "get", file, site.folder / "copy", status=UNREACHABLE, HERALD_SERVERS=site.direct)


@pytest.mark.long
def test_only_a_terminal_gets_a_progress_bar(site):
    site.proxy.fail_once(PUT, "502", "502", "pass", "stall")
    site.window("ann", "post", "--to", "7b", "--attach", site.plan).wait(r"^\[=+> +\] 16%  64 KiB  \d+ KiB/s")
    site.proxy.fail_once(PUT, "502", "502")
    assert "\r" not in site.run("ann", "post", "--to", "7b", "--attach", site.plan).stderr


@pytest.mark.long
def test_follow_and_chat_show_files_with_safe_names(site):
    def post(text):
        file = site.files().upload(b"12345", "gpj.\u202eexe")
        message = site.files().attach("to=7b", file, activity={"type": "Note", "content": text})
        return file, message, re.escape(f"ann: {text} [file gpj.\\u202eexe, 5 B, {file}]")
    _, _, earlier = post("earlier")
    followers = [site.begin("bob", "follow", "--to", "7b").ready(),
                 site.begin(None, "follow", "--to", "7b", HERALD_TOKEN=site.access_token("bob")).ready()]
    for_programs = site.begin("bob", "follow", "--to", "7b", "--json", "--ids").ready()
    chat = site.window("bob", "chat", "--to", "7b")
    chat.wait(earlier)
    file, message, line = post("live")
    chat.wait(line)
    site.files().request("PUT", f"/v1/activities/log.rooms/{message}", {"type": "Note", "content": "edited"})
    edited = line.replace("live", "edited") + r" \(edited\)"
    chat.wait(edited)
    for follower in followers:
        follower.wait_out(line + "$")
        follower.wait_out(edited)
    assert json.loads(for_programs.wait_out())["files"] == [{"id": file, "name": "gpj.\u202eexe", "size": 5}]


@pytest.mark.long
def test_an_admin_sees_the_usage_and_deletes_the_files_of_a_user(site):
    site.files().upload(DATA)
    unfinished = site.files("bob").begin(5, "a\u202eb")
    assert site.run("bob", "file", "list").stdout == f"{unfinished}        5 B  incomplete  a\\u202eb\n"
    listed = site.run("bob", "file", "list", "--json")
    assert (json.loads(listed.stdout)["received"], listed.stderr) == (0, "")
    site.run("ann", "file", "usage", status=REFUSED)
    site.ask("DELETE", f"/v1/identities/{site['bob'].uuid}")
    usage = site.run(None, "file", "usage", HERALD_TOKEN=site.token)
    assert usage.stdout.startswith(f"{site['ann'].uuid}    391 KiB       1 file   ann\n")
    assert usage.stderr == "herald: 391 KiB of 10 GiB used\n"
    assert "give the UUID" in site.run(None, "file", "purge", "bob", HERALD_TOKEN=site.token, status=REFUSED).stderr
    purged = site.run(None, "file", "purge", "ann", "--yes", HERALD_TOKEN=site.token)
    assert purged.stderr == "herald: deleted 1 file (391 KiB) of ann\n"
    site.run(None, "file", "purge", site["bob"].uuid, "--yes", HERALD_TOKEN=site.token)
    assert site.run(None, "file", "usage", "--json", HERALD_TOKEN=site.token).stdout == ""


@pytest.mark.open
@pytest.mark.long
def test_an_avatar_and_the_logo_are_set_and_removed(site):
    (picture := site.folder / "dot.png").write_bytes(PNG)
    avatar = f"/v1/identities/{site['ann'].uuid}/avatar"
    assert "at most 64 KiB" in site.run("ann", "modify", "ann", "--avatar", site.plan, status=USAGE).stderr
    assert site.run("ann", "modify", "ann", "--avatar", picture).stdout.startswith("modified ")
    site.run("ann", "file", "logo", picture, status=REFUSED)
    site.run(None, "file", "logo", picture, HERALD_TOKEN=site.token)
    assert [site.files("bob").request("GET", path).body for path in (avatar, "/v1/logo")] == [PNG, PNG]
    assert "annie" in site.run("ann", "modify", "ann", "--avatar", "", "--login", "annie").stdout
    site.run(None, "file", "logo", "", HERALD_TOKEN=site.token)
    assert [site.files("bob").request("GET", path).status for path in (avatar, "/v1/logo")] == [404, 404]


@pytest.mark.long
def test_a_user_who_may_not_set_an_avatar_is_not_told_to_create_an_admin_token(start, tmp_path):
    site = Terminal(start, tmp_path, self_service="password")
    (picture := site.folder / "dot.png").write_bytes(PNG)
    assert site.run("ann", "modify", "ann", "--avatar", picture, status=REFUSED).stderr.endswith("admin for other changes\n")


@pytest.mark.long
def test_the_lists_say_that_uploads_are_off(site):
    site.set("herald.files.size", "0")
    for done in site.run("ann", "file", "list"), site.run(None, "file", "usage", HERALD_TOKEN=site.token):
        assert re.fullmatch(r"herald: 0 B used; uploads are off .*herald\.files\.size\n", done.stderr)


@pytest.mark.long
def test_the_first_bytes_decide_whether_a_file_is_an_image(site):
    (site.folder / "fake.png").write_text("text")
    (site.folder / "real").write_bytes(PNG)
    (site.folder / "film").write_bytes(b"\0\0\0 ftypisom")
    site.run("ann", "post", "--to", "7b", "--attach", site.folder / "fake.png", "--attach", site.folder / "real",
             "--attach", site.folder / "film")
    assert [(one["type"], one["mediaType"]) for one in site.messages()[0]["activity"]["object"]["attachment"]] == [
        ("Document", "application/octet-stream"), ("Image", "image/png"), ("Document", "video/mp4")]


@pytest.mark.long
def test_history_shows_each_file_once_and_marks_deleted_files(site):
    kept, deleted = site.files().upload(b"12345", "kept"), site.files().upload(PNG, "dot.png")
    described = [{"type": "Document", "url": f"/v1/files/{kept}"},
                 {"type": "Image", "name": "dot.png", "url": f"/v1/files/{deleted}"}]
    site.files().attach("to=7b", kept, deleted, activity={"type": "Note", "content": "", "attachment": described})
    for file, shown in (deleted, f"[file kept, 5 B, {kept}]"), (kept, "[deleted file]"):
        site.files().request("DELETE", f"/v1/files/{file}")
        assert site.run("bob", "history", "--to", "7b").stdout.endswith(f"ann: {shown} [deleted file dot.png]\n")


@pytest.mark.open
@pytest.mark.long
def test_a_client_with_one_address_learns_the_other_nodes(cluster, tmp_path):
    school, first = School(cluster.members[0], {"7b": ["ann"]}), url(cluster.members[0])
    ann = ["-u", "ann", f"--password={school['ann'].secret}"]
    eventually(lambda: "files" in Files(school.server, school["ann"]).request("GET", "/v1/features").json["features"],
               "the cluster accepts files")
    file = Files(school.server, school["ann"]).upload(DATA)
    eventually(lambda: all(bytes_on_disk(node, file) == DATA for node in cluster.members), "every node has the file")
    cache = tmp_path / ".local/state/herald/members"
    cache.parent.mkdir(parents=True)

    def learns(*words):
        """Starts with the cache of a client that has just seen the first node as a single server."""
        cache.write_text(f"{first} {int(time.time())} -\n")
        done = herald_run(tmp_path, *words, HERALD_SERVERS=first)
        return done.returncode == DONE and url(cluster.members[2]) in cache.read_text()
    results = [learns("cluster", "status"), learns("status")]
    path_on_disk(school.server, file).write_bytes(bytes(len(DATA)))
    assert results + [learns("file", "get", file, tmp_path / "copy", *ann)] == [True] * 3
    assert (tmp_path / "copy").read_bytes() == DATA


@pytest.mark.long
def test_transfers_continue_at_another_node(start, cluster, tmp_path):
    school, data = School(cluster.members[0], {"7b": ["ann"]}), contents(3 * PUT_MAX)
    (tmp_path / "source").write_bytes(data)
    eventually(lambda: all("files" in Files(node, school["ann"]).request("GET", "/v1/features").json.get("features", [])
                           for node in cluster.members), "every node accepts files")

    def run(number, prefix, faults, *words):
        """Kills the node behind a proxy in the middle of the command, which has only the proxy's address."""
        proxy, left = start.keep(UnreliableProxy(cluster.members[number].http_port)), list(faults)

        def rule(request):
            if request.startswith(prefix) and not left and cluster.members[number]:
                cluster.kill(number)
            return left.pop(0) if request.startswith(prefix) and left else "pass"
        proxy.rule = rule
        (home := tmp_path / f"home{number}").mkdir()
        done = herald_run(home, *words, "-u", "ann", f"--password={school['ann'].secret}", seconds=120,
                          HERALD_SERVERS=proxy.address)
        assert done.returncode == DONE and not left, done.stderr

    run(0, PUT, ["pass", "pass"], "post", "--to", "7b", "--attach", tmp_path / "source")
    assert cluster.members[0] is None
    [message] = Files(cluster.members[2], school["ann"]).request("GET", "/v1/messages?to=7b").json["messages"]
    file = message["files"][0]["id"]
    eventually(lambda: bytes_on_disk(cluster.members[1], file) == data, "the third node has the file")
    run(1, "GET /v1/files/", ["partial"], "file", "get", file, tmp_path / "copy")
    assert (tmp_path / "copy").read_bytes() == data
