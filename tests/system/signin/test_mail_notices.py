"""Security notices, and the manual's steps for a stolen device."""

import contextlib
import re
import shlex
from pathlib import Path

import pytest
from herald_harness import eventually, new_name, new_secret
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.factors import ADDRESS, Site, cookie_of, credentials_of
from herald_harness.foreign_hashes import HASHES, PASSWORD
from herald_harness.mail_requests import add_user, invite, reset
from herald_harness.mail_server import MailServer
from herald_harness.server import Server
from herald_harness.ssh_keys import new_key

ADDRESS_CHANGED, PASSWORD_CHANGED = "The e-mail address was changed.", "The password was changed."
SILENT = {"Herald-Notify": "false"}
BCRYPT = HASHES["bcrypt"]


@pytest.fixture(scope="module")
def smtp(tmp_path_factory, access):
    with contextlib.closing(MailServer(tmp_path_factory.mktemp("smtp"), tls=None)) as server:
        yield server


def options(smtp):
    return {"address": ADDRESS, "smtp": f"smtp://127.0.0.1:{smtp.port}", "mail_from": "herald@example.org"}


@pytest.fixture(scope="module")
def site(tmp_path_factory, smtp, access):
    server = Server(tmp_path_factory.mktemp("notices") / "data", **options(smtp))
    yield Site(server)
    server.finish()


def notices(site, smtp, address):
    """Returns the changes that each notice lists. A notice is queued before the response to its change is sent."""
    eventually(lambda: site.manage("GET", "/v1/mail")["queued"] == 0, "the mail queue is empty")
    return [" ".join(re.findall(r"(?m)^- (.*\.)", mail.text)) for mail in smtp.sent_to(address)
            if mail.message["Subject"].startswith("Security notice")]


def new_address():
    return f"{new_name()}@example.org"


@pytest.mark.open
def test_only_the_previous_address_gets_a_notice_without_the_users_text_or_a_token(site, smtp):
    user, other, login = add_user(site, name="Visit evil.example"), new_address(), f"{new_name()}.example"
    body = {"email": other, "login": login, "password": new_secret()}
    assert site.request("PATCH", user.path, body, user=user.basic).status == 200
    site.change_user(user, password=new_secret(), email=new_address())
    assert notices(site, smtp, user.email) == [f"{ADDRESS_CHANGED} {PASSWORD_CHANGED}"] and not smtp.sent_to(other)
    text = smtp.wait(user.email).text
    assert user.uuid in text and "signed in to your account" in text and "contact an admin" in text
    assert re.findall(r"\S*example\S*", text) == [f"{ADDRESS}/"]
    site.server.wait_log(f"event=mail_queued .*uuid={user.uuid} kind=notice to={user.email}")


@pytest.mark.parametrize("change, expected", [
    ({"email": None}, "The e-mail address was removed."),
    ({"email_verified": False}, "The e-mail address is no longer verified."),
    ({"password": None}, "The password was removed."), ({"password_hash": BCRYPT}, PASSWORD_CHANGED)])
def test_an_admins_change_sends_a_notice(site, smtp, change, expected):
    user = add_user(site)
    site.change_user(user, **{"email": user.email} | change)
    assert notices(site, smtp, user.email) == [expected] and "An admin made" in smtp.wait(user.email).text


def test_links_and_the_control_socket_send_notices(site, smtp):
    user = add_user(site)
    reset(site, user.login)
    assert site.session(link=smtp.wait(user.email).token, password=new_secret()).status == 201
    link = site.control("admin_link", login=user.login)["address"].rpartition("=")[2]
    assert notices(site, smtp, user.email) == [PASSWORD_CHANGED, "The password was removed."]
    assert "password reset link" in smtp.wait(user.email, 2).text and link not in smtp.wait(user.email, 3).text


def test_adding_and_removing_an_ssh_key_send_notices(site, smtp):
    user = add_user(site)
    key = site.add(user, site.sign_in(user), "ssh_key", key=new_key())
    site.manage("DELETE", f"{credentials_of(user)}/{key['id']}")
    assert notices(site, smtp, user.email) == ["An SSH key was added.", "An SSH key was removed."]


def test_each_change_of_a_credential_sends_one_notice(site, smtp):
    user = add_user(site)
    app = site.enrol(user)
    assert site.session(user, code=app.recovery_codes[0]).status == 201
    site.add(user, app.cookie, "recovery_codes")
    site.add_passkey(user, app.cookie)
    site.add(user, app.cookie, "app_password", label="evil.example")
    ids = {one["kind"]: one["id"] for one in site.manage("GET", credentials_of(user))["credentials"]}
    for kind in ("app_password", "passkey", "totp"):
        path = f"{credentials_of(user)}/{ids[kind]}"
        assert [site.request("DELETE", path, token=site.admin).status for _ in range(2)] == [204, 404]
    site.add_passkey(user)
    for _ in range(2):
        site.manage("DELETE", credentials_of(user))
    assert notices(site, smtp, user.email) == [
        "An authenticator app was added.", "The recovery codes were replaced.", "A passkey was added.",
        "An app password was added.", "An app password was removed.", "A passkey was removed.",
        "The authenticator app was removed.", "A passkey was added.", "All second factors were removed."]
    assert not any("evil" in mail.text for mail in smtp.sent_to(user.email))


def test_refusals_replays_first_passwords_and_rehashes_send_nothing(site, smtp):
    user, invited = add_user(site), add_user(site, password=None)
    body = {"password": new_secret()}
    assert site.request("PATCH", user.path, body, user=(user.login, "wrong")).status == 401
    assert site.request("PATCH", user.path, body, token=site.admin, headers={"If-Match": '"999999"'}).status == 412
    site.change_user(user, email=user.email.upper(), name="Ann")
    site.change_user(user, email=user.email)
    for _ in range(2):
        assert site.request("PATCH", user.path, body, token=site.admin, headers={"Idempotency-Key": user.login}).status == 200
    invite(site, invited)
    assert site.session(link=smtp.wait(invited.email).token, password=new_secret()).status == 201
    moved = {"login": new_name(), "password_hash": BCRYPT, "email": new_address(), "email_verified": True}
    site.manage("POST", "/v1/identities", moved)
    assert site.session(login=moved["login"], password=PASSWORD).status == 201
    export = f"/v1/identities?secrets=true&begins={moved['login']}"
    eventually(lambda: site.manage("GET", export)["identities"][0]["password_hash"] != BCRYPT, "the hash is replaced")
    assert [notices(site, smtp, to) for to in (user.email, user.email.upper(), invited.email, moved["email"])] == [
        [PASSWORD_CHANGED], [], [], []]


@pytest.mark.open
def test_a_new_password_of_a_user_who_has_only_a_passkey_sends_a_notice(site, smtp):
    user = add_user(site)
    cookie = cookie_of(site.use_passkey(site.add_passkey(user)))
    assert site.send(cookie, "PATCH", user.path, {"password": None}).status == 200
    site.change_user(user, password=new_secret())
    assert notices(site, smtp, user.email) == ["A passkey was added.", "The password was removed.", PASSWORD_CHANGED]


def test_imports_send_no_notices_except_to_admins(site, smtp, home):
    def exported(*users):
        return "login,email,uuid,created_at,modified_at,created_from\n" + "".join(
            f"{user.login},{new_address()},{user.uuid},,,\n" for user in users)
    by_command, by_route, chief, boss = add_user(site), add_user(site), add_user(site), site.add_admin()
    site.control("admin_add", login=chief.login)
    (home / "list.csv").write_text(exported(by_command))
    done = herald_run(home, "import", home / "list.csv", "--update", "--server", url(site.server), HERALD_TOKEN=site.admin)
    assert done.returncode == 0, done.stderr
    rows = exported(by_route, chief)
    assert site.request("POST", "/v1/import?update=true", rows.encode(), user=(boss.login, boss.password)).status == 200
    assert all(site.manage("GET", user.path)["email"] != user.email for user in (by_command, by_route, chief))
    assert [notices(site, smtp, user.email) for user in (by_command, by_route, chief)] == [[], [], [ADDRESS_CHANGED]]


def test_nobody_can_turn_off_the_notices_of_their_own_account(site, smtp):
    user, body = add_user(site), {"email": new_address()}
    assert site.request("PATCH", user.path, body, user=user.basic, headers=SILENT).status == 403
    assert site.request("PATCH", user.path, body, token=site.admin, headers={"Herald-Notify": "off"}).status == 400
    site.add_admin()
    site.control("admin_add", login=user.login)
    assert site.request("PATCH", user.path, {"admin": False} | body, user=user.basic, headers=SILENT).status == 200
    assert notices(site, smtp, user.email) == [ADDRESS_CHANGED]


@pytest.mark.open
def test_limits_withhold_neither_the_first_notice_nor_a_change_of_address(start, smtp):
    site = Site(start(registers_per_minute=12, **options(smtp)))
    first, second, third = (add_user(site) for _ in range(3))
    for user, changes in ((first, 11), (second, 3), (third, 2)):
        cookie = site.sign_in(user)
        for _ in range(changes):
            site.add(user, cookie, "app_password", label="phone")
        assert site.send(cookie, "PATCH", user.path, {"email": new_address()}).status == 200
    added = ["An app password was added."]
    assert [notices(site, smtp, user.email) for user in (first, second, third)] == [
        added * count + [ADDRESS_CHANGED] for count in (10, 1, 1)]
    site.server.wait_log(msg="security notice not sent")


@pytest.mark.long
def test_a_notice_goes_before_waiting_invitations(start, tmp_path):
    with contextlib.closing(MailServer(tmp_path, tls=None)) as smtp:
        site = Site(start(**options(smtp)))
        smtp.close()
        user = add_user(site)
        for _ in range(3):
            assert invite(site, add_user(site, password=None)).status == 202
        site.change_user(user, password=new_secret())
        smtp.start()
        smtp.wait(user.email)
        assert [user.email] in [mail.recipients for mail in smtp.received[:2]]  # One invitation may be in progress.


def test_without_smtp_nothing_is_queued_or_logged(start):
    site = Site(start())
    site.change_user(add_user(site), password=new_secret(), email=None)
    assert site.manage("GET", "/v1/mail") == {"enabled": False, "queued": 0, "sent": 0, "failed": 0}
    assert "notice" not in site.server.log_text().replace(str(site.server.directory), "")


@pytest.mark.open
def test_the_documented_steps_for_a_stolen_device_lock_the_intruder_out(site, smtp, home):
    user, theirs = add_user(site), new_address()
    stolen = site.sign_in(user)
    site.send(stolen, "PATCH", user.path, {"email": theirs})
    site.send(stolen, "POST", f"{user.path}/verifications")
    assert site.send(stolen, "POST", "/v1/verifications", {"link": smtp.wait(theirs).token}).json["email_verified"]
    app, passkey = site.enrol(user, stolen), site.add_passkey(user, stolen)
    app_password = site.add(user, stolen, "app_password", label="mine")["password"]
    assert reset(site, theirs)[1] == "queued"
    link = eventually(lambda: [mail.token for mail in smtp.sent_to(theirs) if "#link=" in mail.text], "the link arrives")[0]

    manual = (Path(__file__).parents[3] / "docs/admin/second-factors.md").read_text()
    commands = re.search(r"(?s)## Stolen device.*?```console\n(.*?)```", manual)[1]
    password = new_secret()
    for line in commands.replace("bob@example.org", user.email).replace(" bob", f" {user.login}").splitlines():
        words = shlex.split(line.replace("--new-password", f"--new-password={password}"), comments=True)[1:]
        done = herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=site.admin)
        assert done.returncode == 0, done.stderr

    assert not site.is_signed_in(stolen) and site.kinds(user) == []
    attempts = (site.session(link=link, password=new_secret(), code=app.recovery_codes[0]), site.use_passkey(passkey),
                site.basic(user, app_password), site.session(user))
    assert [response.status for response in attempts] == [401] * 4
    assert [reset(site, name)[1] for name in (theirs, user.login)] == ["unknown_user", "queued"]
    eventually(lambda: any("#link=" in mail.text for mail in smtp.sent_to(user.email)), "the link goes to the owner")
    assert site.session(login=user.login, password=password).status == 201


@pytest.mark.long
@needs_etcd
def test_three_nodes_send_one_notice_for_each_change(start, smtp, tmp_path):
    cluster = Cluster.of_three(lambda **more: start(**options(smtp), **more), tmp_path)
    first = Site(cluster.members[0], ADDRESS)
    nodes, user = [first.at(node) for node in cluster.members], add_user(first)
    for body in ({"password": new_secret()}, {"email": None}):
        for node in nodes:
            response = node.request("PATCH", user.path, body, token=first.admin, headers={"Idempotency-Key": next(iter(body))})
            assert response.status == 200
    assert [notices(node, smtp, user.email) for node in nodes][-1] == [PASSWORD_CHANGED, "The e-mail address was removed."]
