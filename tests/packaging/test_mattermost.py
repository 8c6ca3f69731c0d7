"""Runs docs/admin/mattermost.md as printed, with the package and systemd, on a server that production.md has set up.

A push service, a mail server and a webhook receiver run outside the machine. At the end, each of them gets something new, which
shows that the server could reach it and has nothing older left to send."""

import csv
import json
import shutil
import time
from contextlib import ExitStack, closing

import pytest
from herald_harness import eventually
from herald_harness.accounts import cookie_of
from herald_harness.browser import Driver
from herald_harness.chat_files import FileChat
from herald_harness.daemons import code_block
from herald_harness.machine import Machine
from herald_harness.mail_server import MailServer
from herald_harness.mattermost import write_zip
from herald_harness.mattermost_team import REPLY, check_nothing_is_unread, find_the_old_thread_and_reply, team_export
from herald_harness.missed_mail import DELAY
from herald_harness.network import HOME, network
from herald_harness.openid import SAME_ORIGIN
from herald_harness.pages import Step
from herald_harness.places import WallClock
from herald_harness.production import (CLONE, DOMAIN, Visitor, copy_packages, inline_code, numbered_steps, page_sections,
                                       shows_documented_output, with_text)
from herald_harness.push import PushService
from herald_harness.receiver import Receiver

PAGE = "admin/mattermost.md"
FOLDER = "/srv/move"  # Like root's home directory, it is closed to the server's user.
AUTHORITY = "/var/lib/caddy/.local/share/caddy/pki/authorities/local/root.crt"


def follow(machine, block, directory=FOLDER, succeeds=True):
    """Runs a block or a text as root, and returns its output. Only a block that starts with `apt` has a network."""
    step = Step("", "", block, "sh") if isinstance(block, str) else block
    machine.run("systemctl", "reset-failed")  # Resets systemd's limit of five starts in ten seconds.
    machine.path("/run/block.sh").write_text(f"cd {directory}; exec 2>&1\n{step.text}")
    done = machine.run("bash", "-o", "pipefail", *["-e"] * succeeds, "/run/block.sh", net=step.text.startswith("apt "),
                       check=False, HOME=FOLDER, DEBIAN_FRONTEND="noninteractive")
    print(step.text, done.stdout[-3000:])  # pytest shows this only after a failure.
    assert not succeeds or (done.returncode == 0 and shows_documented_output(step, done.stdout))
    return done.stdout


class Site:
    """The production server, and everything that it can notify."""

    def __init__(self, stack, folder):
        names = f"IP:{HOME}"
        self.push = stack.enter_context(PushService(tls=folder, names=names, host=HOME))
        self.hooks = stack.enter_context(Receiver(tls=folder, names=names, host=HOME))
        self.smtp = stack.enter_context(closing(MailServer(folder, names=names, host=HOME)))
        self.machine = stack.enter_context(closing(Machine(folder / "machine", "10.77.0.1")))

    def set_up(self, packages):
        machine = self.machine
        machine.path("/etc/hosts").write_text("127.0.0.1 localhost\n")  # Debian's installer writes this, and Caddy needs it.
        machine.path(FOLDER).mkdir(0o700)
        copy_packages(machine, packages)
        for number, receiver in enumerate((self.push, self.hooks, self.smtp)):
            shutil.copy(receiver.certificate, machine.path(f"/usr/local/share/ca-certificates/{number}.crt"))
        machine.run("update-ca-certificates")
        (install,), (configure,), (link,), _, (backups, _) = numbered_steps().values()
        for step in install, configure, backups:
            follow(machine, step, CLONE)
        eventually(machine.path(AUTHORITY).exists, "Caddy creates its internal CA")
        self.visitor = Visitor("/proc/thread-self/ns/net", HOME, machine.address, machine.path(AUTHORITY).read_text())
        self.visitor.open_admin_link(follow(machine, link))

        shutil.copy(self.smtp.password_file, machine.path("/etc/herald/smtp_password"))
        follow(machine, f"echo 'push_origins = {self.push.origin}' >> /etc/herald/herald.conf")
        (mail,) = page_sections()["Add e-mail (optional)"]
        follow(machine, with_text(mail, "smtps://herald@mail.example.org", self.smtp.options(HOME)["smtp"]))
        self.herald("settings", "set", "herald.mail.missed", "200")

    def herald(self, *words):
        return self.machine.run("herald", *words).stdout

    def subscribe(self, login, password):
        eventually(self.visitor.is_ready, "the server is ready")
        device, headers = self.push.device(), SAME_ORIGIN | {"Origin": self.visitor.issuer}
        credentials = {"login": login, "password": password, "keep": True}
        headers["Cookie"] = cookie_of(self.visitor.request("POST", "/v1/sessions", credentials, headers=headers))
        assert self.visitor.request("GET", "/v1/push", headers=headers).status == 200
        assert self.visitor.request("PUT", "/v1/push", device.subscription, headers=headers).status == 204
        return device

    def get(self, user, path):
        response = self.visitor.request("GET", path, user=user)
        assert response.status == 200, response
        return response.json

    def count_messages(self, user):
        eventually(self.visitor.is_ready, "the server is ready")
        return len(self.get(user, "/v1/messages?limit=1000")["messages"])

    def advance_clock_until_all_mail_is_sent(self, author):
        """The e-mail to a first new user shows that a round has begun, and that to a second user shows that it has ended."""
        folder = self.machine.path("/opt/clock")
        folder.mkdir()
        clock = WallClock(folder)
        follow(self.machine, "systemctl edit --stdin herald <<< '[Service]\n"
               "Environment=LD_PRELOAD=/opt/clock/wall_clock.so WALL_CLOCK=/opt/clock/wall_clock'\nsystemctl restart herald")
        eventually(self.visitor.is_ready, "the server is ready")
        for number, login in enumerate(("first", "second"), 1):
            self.herald("user", "add", login, "--email", f"{login}@example.org", "--email-verified", "yes")
            assert self.visitor.request("POST", f"/v1/activities?with={login}", {"text": "hello"}, user=author).status == 202
            clock.jump(number * DELAY)
            self.smtp.wait(f"{login}@example.org")


@pytest.fixture
def site(packages, tmp_path):
    with network(0), ExitStack() as stack:
        site = Site(stack, tmp_path)
        site.set_up(packages)
        yield site
        print(site.machine.run("journalctl", "-n100", "-uherald", check=False).stdout)


def copy_export(machine):
    """The last messages are new, because Herald would not notify of an old message, or of a message from before a restore."""
    export = team_export()
    now = {"create_at": int(time.time() * 1000)}
    export.post("town-square", "gus", "@all @ann @bob the export starts now", **now)
    export.direct(["ann", "bob"], "bob", "Are you there?", **now).direct(["bob", "mara"], "mara", "Are you there?", **now)
    write_zip(machine.path(f"{FOLDER}/export.zip"), export.entries()).chmod(0o600)
    assert machine.run("runuser", "-u", "herald", "cat", f"{FOLDER}/export.zip", check=False).returncode != 0


def import_users(site, blocks):
    """Returns the login and the password of each user who got a password."""
    for block in blocks:
        follow(site.machine, block)
    users = {row["login"]: row for row in csv.DictReader(site.herald("user", "export", "--format", "csv").splitlines())}
    assert set(users) == {"admin", "ann", "bob", "mara", "leo", "gus"}
    assert {login for login, row in users.items() if row["disabled"] == "yes"} == {"leo"}
    assert {login for login, row in users.items() if row["guest"] == "yes"} == {"gus"}
    sheet = site.machine.path(f"{FOLDER}/sheet.csv")
    assert sheet.stat().st_mode & 0o077 == 0
    return {row["login"]: (row["login"], row["password"]) for row in csv.DictReader(sheet.read_text("utf-8-sig").splitlines())}


def rehearse_twice(machine, rehearsal, user):
    """The second rehearsal really imports, and a server shows its result."""
    follow(machine, rehearsal)
    follow(machine, inline_code(PAGE, "rm -r rehearsal"))
    follow(machine, rehearsal.text.rstrip() + " --yes")
    server = inline_code("admin/backup.md", "heraldd --data restored").replace("restored", "rehearsal")
    follow(machine, f"systemd-run --unit=rehearsal --service-type=notify --same-dir {server}")
    assert "Small talk" in machine.run("herald", "history", "--to", "@Town Square", "--server", "http://127.0.0.1:4781",
                                       "--user", user[0], "--password", user[1]).stdout
    follow(machine, inline_code(PAGE, "herald backup moved.backup"))
    follow(machine, "systemctl stop rehearsal")


def test_the_page_moves_a_team_without_notifying_anybody(site, tmp_path):
    machine, steps = site.machine, numbered_steps(PAGE)
    assert list(steps) == [1, 2, 3, 4, 5]
    (rehearsal,), (backup, history) = steps[3], steps[4]
    copy_export(machine)
    users = import_users(site, steps[2])
    ann = users["ann"]

    # ann and mara would get pushes, and bob would get an e-mail.
    site.herald("webhook", "add", "room", "--to", "@general", "--url", site.hooks.url("/room"))
    site.herald("webhook", "add", "accounts", "--accounts", "--url", site.hooks.url("/accounts"))
    old_phones = {login: site.subscribe(*users[login]) for login in ("ann", "mara")}
    copy_export(machine)
    rehearse_twice(machine, rehearsal, ann)
    assert site.count_messages(ann) == 0
    follow(machine, backup)
    follow(machine, history)
    imported, report = site.count_messages(ann), machine.path(f"{FOLDER}/report.txt").read_text()
    assert imported > 100 and "deploy (imported)" in report

    # An admin who pastes the block again keeps the report, and can still undo the import.
    assert "already has an imported history" in follow(machine, history, succeeds=False)
    assert machine.path(f"{FOLDER}/report.txt").read_text() == report
    restore = code_block("admin/backup.md", "sh", "systemctl stop")
    follow(machine, restore.replace("FILE", "before.backup --yes"))
    assert site.count_messages(ann) == 0

    # The restore has ended all sessions, and paused the webhooks.
    phones = {login: site.subscribe(*users[login]) for login in ("ann", "mara")}
    for name in "room", "accounts":
        site.herald("webhook", "resume", name)
    copy_export(machine)
    follow(machine, rehearsal)
    follow(machine, backup)
    follow(machine, history)
    assert site.count_messages(ann) == imported

    machine.reboot()
    eventually(site.visitor.is_ready, "both services are back")
    with Driver() as driver:
        chat = FileChat(driver.open(f"https://{DOMAIN}/", any_certificate=True, hosts={DOMAIN: machine.address}), None, tmp_path)
        chat.type("[name=login]", ann[0])
        chat.type("[name=password]", ann[1])
        chat.press("Sign in")
        check_nothing_is_unread(chat.ready())
        assert (site.push.requests, site.hooks.requests, site.smtp.received) == ([], [], [])
        find_the_old_thread_and_reply(chat)
    assert [push["body"] for push in phones["mara"].wait()] == [REPLY], "mara still follows her thread"
    old_phones["mara"].wait()

    assert site.visitor.request("POST", "/v1/activities?to=@general", {"text": "hello"}, user=ann).status == 202
    site.advance_clock_until_all_mail_is_sent(ann)
    assert [one.recipients for one in site.smtp.received] == [["first@example.org"], ["second@example.org"]]
    assert site.hooks.wait(1, "/room")[0].json["data"]["activity"]["text"] == "hello"
    assert site.hooks.wait(1, "/accounts")[0].json["data"]["identity"]["login"] == "first"
    assert (phones["ann"].texts(), set(phones["mara"].texts())) == ([], {REPLY})  # A restart can repeat a push.
    assert (old_phones["ann"].texts(), set(old_phones["mara"].texts())) == ([], {"Sign in to see new messages"})
    follow(machine, inline_code(PAGE, "herald admin add").replace("LOGIN", "ann"))
    problems = json.loads(machine.run("herald", "status", "--json", check=False).stdout)["problems"]
    assert {one["name"] for one in problems} <= {"recipients"}, problems  # The first admin has no e-mail address.
