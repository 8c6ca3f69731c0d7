"""Invitations that are not sent at once: restarts, changes to the account, failures, and inviting again."""

import base64
import contextlib
import hashlib
import signal

import pytest
from herald_harness import Http, eventually, new_name, new_secret
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.http import encode_request
from herald_harness.mail_requests import add_user, invite, reset, use
from herald_harness.mail_server import MailServer
from herald_harness.openid import Provider, User
from herald_harness.places import WallClock


@pytest.fixture
def smtp(tmp_path):
    with contextlib.closing(MailServer(tmp_path)) as server:
        yield server


def add_pupil(site):
    """Adds a user without a password."""
    login = new_name()
    user = User(site.manage("POST", "/v1/identities", {"login": login, "email": f"{login}@example.org"})["uuid"], login, "")
    user.email, user.path = f"{login}@example.org", f"/v1/identities/{user.uuid}"
    return user


def unsent(site):
    """Returns the logins with the error or else the state, from pages of two."""
    found, after = [], ""
    while after is not None:
        page = site.manage("GET", f"/v1/mail/invitations?limit=2{after}")
        found += [(one["login"], one.get("error", one["state"])) for one in page["invitations"]]
        after = page["next"] and f"&after={page['next']}"
    assert len(dict(found)) == len(found), found
    return dict(found)


def settled(site):
    eventually(lambda: "waiting" not in unsent(site).values() and site.manage("GET", "/v1/mail")["queued"] == 0,
               "no invitation waits")
    return unsent(site)


@pytest.mark.quick
@pytest.mark.parametrize("event", ["kill", pytest.param("stop", marks=pytest.mark.long),
                                   pytest.param("none", marks=pytest.mark.long)])
def test_waiting_invitations_follow_the_account_and_survive_a_restart(start, smtp, tmp_path, event):
    site = Provider(start(**smtp.options()))
    smtp.close()
    users = plain, twice, renamed, by_admin, moved, by_demoted, disabled, deleted, with_password = [
        add_pupil(site) for _ in range(9)]
    site.add_admin()  # The last admin could not be demoted.
    issuers = {by_admin.uuid: site.add_admin(), by_demoted.uuid: site.add_admin()}
    for user in (*users, twice):
        issuer = issuers.get(user.uuid)
        who = {"user": (issuer.login, issuer.password)} if issuer else {"token": site.admin}
        assert site.request("POST", f"{user.path}/invitations", **who).status == 202
    assert unsent(site) == {user.login: "waiting" for user in users}

    new_login = new_name()
    site.change_user(renamed, login=new_login)
    site.change_user(moved, email="moved@example.org")
    site.change_user(disabled, disabled=True)
    site.change_user(with_password, password=new_secret())
    site.manage("DELETE", deleted.path)
    site.control("admin_remove", login=issuers[by_demoted.uuid].login)
    if event == "none":
        smtp.start()
        site.server.signal(signal.SIGHUP)
    else:
        getattr(site.server, event)()
        assert "dropped" not in site.server.log_text()
        smtp.start()
        site = site.at(start(data=site.server.directory.rename(tmp_path / "moved"), **smtp.options()))

    failed = settled(site)
    assert failed.keys() == {moved.login, by_demoted.login} and all("link ended" in why for why in failed.values())
    assert sorted(mail.recipients[0] for mail in smtp.received) == sorted(user.email for user in users[:4])
    assert f"username is: {new_login}" in smtp.wait(renamed.email).text
    stored = b"".join(file.read_bytes() for file in site.server.directory.iterdir() if file.is_file())
    assert not any(mail.token.encode() in stored for mail in smtp.received)
    site.control("admin_remove", login=issuers[by_admin.uuid].login)
    assert [use(site, smtp.wait(user.email).token).status for user in (plain, twice, renamed, by_admin)] == [201, 201, 201, 401]
    events = site.manage("GET", f"{by_admin.path}/history")["events"]
    assert {entry["by"]["kind"] for entry in events if entry["event"] == "link_made"} == {"admin"}


@pytest.mark.long
def test_of_an_invitation_that_a_kill_makes_arrive_twice_the_second_link_works(start, smtp):
    site = Provider(start(**smtp.options()))
    user, smtp.hang_at = add_pupil(site), "ACCEPT"
    invite(site, user)
    eventually(lambda: smtp.hanging, "the mail server has the e-mail")
    site.server.kill()
    smtp.hang_at = None
    site = site.at(start.restart(site.server, **smtp.options()))
    assert settled(site) == {} and [use(site, mail.token).status for mail in smtp.received] == [401, 201]
    site.server.wait_log(f"event=link_\\w+ .*uuid={user.uuid} .*via=mail_queue")
    assert (site.server.directory / "invitations").stat().st_size == 0


def test_the_command_lists_unsent_invitations_and_invites_only_those_who_need_one(start, smtp, home):
    site = Provider(start(**smtp.options()))

    def run(*words):
        return herald_run(home, "mail", *words, "--server", url(site.server), HERALD_TOKEN=site.admin)

    (sent, rejected, waiting, new), teacher = (add_pupil(site) for _ in range(4)), add_user(site)
    group = site.add_group(sent, rejected, waiting, new, teacher)["name"]
    smtp.replies[rejected.email] = ["550 No such mailbox"]
    invite(site, sent)
    invite(site, rejected)
    settled(site)
    smtp.close()
    invite(site, waiting)
    assert sorted(run("invitations").stdout.splitlines()) == sorted([
        f"{rejected.login}\tfailed\t{rejected.email}\tthe mail server replied: 550 No such mailbox",
        f"{waiting.login}\twaiting\t{waiting.email}"])
    assert "2 invited, 2 with a valid invitation, 1 with a password" in run("invite", group, "--unsent").stderr
    assert unsent(site) == {user.login: "waiting" for user in (rejected, waiting, new)}
    assert [invite(site, teacher, query).status for query in ("?unsent=true", "?unsent=maybe")] == [204, 400]
    assert run("status", "--unsent").returncode == 2
    assert site.request("GET", "/v1/mail/invitations", user=teacher.basic).status == 403
    assert site.request("GET", "/v1/mail/invitations?after=!", token=site.admin).status == 400
    site.control("admin_add", login=teacher.login)
    assert invite(site, teacher).status == 403 and teacher.login not in unsent(site)
    assert use(site, smtp.wait(sent.email).token).status == 201


def test_unsent_leaves_a_printed_link_alone(start, smtp):
    site = Provider(start(**smtp.options()))
    user = add_pupil(site)
    printed = site.manage("POST", f"{user.path}/links")["address"].split("#link=")[1]
    assert invite(site, user, "?unsent=true").status == 204
    assert use(site, printed).status == 201


@pytest.mark.long
def test_a_resumed_invitation_waits_while_the_user_has_a_reset_link(start, smtp, tmp_path):
    clock = WallClock(tmp_path)
    site = Provider(start(**smtp.options()))
    active, idle, other = (add_user(site) for _ in range(3))
    for user in (active, idle, other):
        smtp.replies[user.email] = ["450 Try again later"] * 100
        invite(site, user)
    site.server.stop()
    invitations = site.server.directory / "invitations"
    records = invitations.read_bytes()
    invitations.unlink()  # This start sends only the reset links.
    smtp.replies.clear()
    site = site.at(start.restart(site.server, **smtp.options()))
    assert [reset(site, user.login)[1] for user in (active, idle)] == ["queued"] * 2
    link, _ = (smtp.wait_link(user.email) for user in (active, idle))
    site.server.stop()
    invitations.write_bytes(records)

    site = site.at(start.restart(site.server, **smtp.options()))
    smtp.wait(other.email)
    assert use(site, link).status == 201
    eventually(lambda: unsent(site) == {idle.login: "waiting"}, "only the user with an unused reset link is listed")
    site.server.stop()
    clock.jump(3601)
    site = site.at(start.restart(site.server, env=clock.env, **smtp.options()))
    assert settled(site) == {} and smtp.received[-1].recipients == [idle.email]
    assert use(site, smtp.received[-1].token).status == 201


@pytest.mark.long
def test_a_request_that_a_stopping_server_refuses_is_not_listed(start, smtp):
    """The admin's password hash is slow, so the server begins to stop while it checks the password."""
    site = Provider(start(**smtp.options()))
    user, login, password, rounds = add_pupil(site), new_name(), new_secret(), 1_000_000
    digest = base64.b64encode(hashlib.pbkdf2_hmac("sha256", password.encode(), b"saltsalt", rounds)).decode()
    site.manage("POST", "/v1/identities", {"login": login, "password_hash": f"pbkdf2_sha256${rounds}$saltsalt${digest}"})
    site.control("admin_add", login=login)
    with Http(site.server) as http:
        http.send(encode_request("POST", f"{user.path}/invitations", user=(login, password)))
        unsent(site)
        site.server.signal(signal.SIGTERM)
        response = http.answer()
    site.server.stop()
    site = site.at(start.restart(site.server, **smtp.options()))
    assert settled(site) == {} and bool(smtp.received) == (response.status == 202)


@pytest.mark.long
@pytest.mark.parametrize("event, error", [("restore", "link ended"), ("mail off", "turned off"), ("4 days", "too long")])
def test_an_invitation_that_cannot_be_resumed_is_listed_as_failed_and_can_be_repeated(start, smtp, home, tmp_path, event, error):
    clock = WallClock(tmp_path)
    site = Provider(start(**smtp.options()))
    smtp.close()
    user, data = add_pupil(site), site.server.directory
    invite(site, user)
    assert herald_run(home, "backup", home / "saved", "--server", url(site.server), HERALD_TOKEN=site.admin).returncode == 0
    site.server.stop()
    smtp.start()
    if event == "restore":
        for file in data.glob("state.db*"):
            file.unlink()
        assert herald_run(home, "restore", home / "saved", "--data", data).returncode == 0
    clock.jump(4 * 86400 if event == "4 days" else 0)
    site = site.at(start.restart(site.server, env=clock.env, **({} if event == "mail off" else smtp.options())))
    assert error in settled(site)[user.login] and not smtp.received
    site.server.wait_log(f"e-mail not sent.*to={user.email} .*{error}")

    site.server.kill()
    with open(data / "invitations", "ab") as file:
        file.write(b"\xff" * 511 + b"\nhalf a line")
    site = site.at(start.restart(site.server, **smtp.options()))
    site.server.wait_log("damaged records .* count=2")
    assert error in unsent(site)[user.login] and invite(site, user, "?unsent=true").status == 202
    assert settled(site) == {} and use(site, smtp.wait(user.email).token).status == 201


@pytest.mark.long
@needs_etcd
def test_a_node_resumes_its_own_invitations_and_every_node_knows_who_needs_one(start, smtp, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(**smtp.options(), **options), tmp_path)
    first = Provider(cluster.members[0])
    last = first.at(cluster.members[2])
    rejected, waiting, disabled, replaced = (add_pupil(first) for _ in range(4))
    smtp.replies[rejected.email] = ["550 No such mailbox"]
    invite(last, rejected)
    assert settled(last).keys() == {rejected.login}
    smtp.close()
    assert [invite(last, user).status for user in (waiting, disabled, replaced)] == [202] * 3
    cluster.kill(2)
    smtp.start()
    cluster.await_ready()
    first.change_user(disabled, disabled=True)
    assert [invite(first, user, "?unsent=true").status for user in (rejected, waiting)] == [202, 204]
    invite(first, replaced)
    cluster.back(2)
    cluster.await_ready()
    assert settled(first) == settled(first.at(cluster.members[2])) == {}
    assert sorted(mail.recipients[0] for mail in smtp.received) == sorted(user.email for user in (rejected, waiting, replaced))
    assert [use(first, mail.token).status for mail in smtp.received] == [201] * 3
    cluster.await_same()
