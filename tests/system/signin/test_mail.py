"""Password resets, invitations and address verification, with a real mail server."""

import contextlib
import email.header
import sqlite3
import subprocess
from concurrent.futures import ThreadPoolExecutor
from datetime import datetime, timezone

import pytest
from herald_harness import eventually, needs, new_name, new_secret
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run, url
from herald_harness.mail_requests import add_user, invite, reset, use
from herald_harness.mail_server import SENDER, MailServer
from herald_harness.openid import SAME_ORIGIN, Provider
from herald_harness.places import WallClock
from herald_harness.server import Server

ADDRESS = "https://id.example.org"
HEADERS = ["Date", "From", "To", "Subject", "Message-ID", "Auto-Submitted", "MIME-Version", "Content-Type",
           "Content-Transfer-Encoding"]


@pytest.fixture(scope="module")
def smtp(tmp_path_factory, access):
    with contextlib.closing(MailServer(tmp_path_factory.mktemp("smtp"))) as server:
        yield server


@pytest.fixture(scope="module")
def site(tmp_path_factory, smtp, access):
    server = Server(tmp_path_factory.mktemp("mail") / "data", address=ADDRESS, **smtp.options())
    yield Provider(server)
    server.finish()


def confirm(site, link, **more):
    return site.request("POST", "/v1/verifications", {"link": link}, **more)


def is_verified(site, user):
    return site.manage("GET", user.path).get("email_verified", False)


@pytest.mark.open
def test_public_metrics_do_not_count_single_resets(start, smtp):
    site = Provider(start(address=ADDRESS, **smtp.options()))
    users = [add_user(site) for _ in range(8)]
    names = ["herald_clock", "herald_batches_total", 'herald_proposals_total{outcome="done"}', "herald_mail_sent_total"]

    def read(**credentials):
        response = site.request("GET", "/metrics", **credentials)
        values = dict(line.rsplit(" ", 1) for line in response.body.decode().splitlines() if line[0] != "#")
        assert response.header("herald-clock").split(".")[1] == values["herald_clock"]
        return values

    samples = [read()]
    for count, user in enumerate(users, 1):
        assert reset(site, user.email)[1] == "queued"
        eventually(lambda: read(token=site.admin)["herald_mail_sent_total"] == str(count), "an admin sees the e-mail")
        samples.append(read(token="unknown"))
    exact = read(token=site.admin)
    assert exact.keys() >= samples[-1].keys() >= set(names)
    for name in names:
        shown = [int(sample[name]) for sample in samples]
        assert shown == sorted(shown) and 0 <= int(exact[name]) - shown[-1] < 32
        assert len(set(shown)) <= 5, name


def test_public_metrics_do_not_count_single_lookups_in_a_private_directory(start):
    site = Provider(start("--directory", "admin"))
    user = add_user(site)
    monitor, backup = (site.control("scoped_token_add", label=scope, scopes=[scope])["token"] for scope in ("metrics", "backup"))

    def cache(**credentials):
        lines = site.request("GET", "/metrics", **credentials).body.decode().splitlines()
        return [line for line in lines if line.startswith("herald_cache")]

    def hides_a_lookup():
        """Sometimes the lookup is the one that updates a public value."""
        other = add_user(site)
        public, exact = cache(), cache(token=monitor)
        assert site.request("GET", f"/v1/identities?login={other.login}", user=(user.login, user.password)).status == 403
        assert cache(token=monitor) != exact
        return cache(token=backup) == cache() == public
    assert any(hides_a_lookup() for _ in range(6))


def hours_left(until):
    return round((datetime.fromisoformat(until) - datetime.now(timezone.utc)).total_seconds() / 3600)


def test_a_reset_link_arrives_over_tls_and_sets_the_password_once(site, smtp):
    user = add_user(site, name="Ann Lee")
    assert reset(site, user.email.upper())[1] == "queued"
    mail = smtp.wait(user.email)
    assert (mail.sender, mail.recipients, mail.encrypted) == (SENDER, [user.email], True)
    assert mail.message.keys() == HEADERS and mail.message["Subject"] == "Reset your password for Herald"
    assert mail.link.startswith(f"{ADDRESS}/#link=") and "Hello Ann Lee," in mail.text and user.login in mail.text
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database:
        assert database.execute("SELECT lasts_ms FROM sessions WHERE mailed_to = ?", [user.email]).fetchall() == [(3_600_000,)]
    assert confirm(site, mail.token, user=user.basic).status == 422
    old_cookie, user.password = site.sign_in(user), new_secret()
    assert [use(site, mail.token, user.password).status, use(site, mail.token).status] == [201, 401]
    assert site.sign_in(user) and not site.is_signed_in(old_cookie)
    assert mail.token not in site.server.log_text()


def test_a_reset_request_does_not_reveal_the_account_and_mails_only_eligible_users(site, smtp):
    eligible, unverified, disabled, chief, last = (add_user(site, verified=n != 1) for n in range(5))
    site.change_user(disabled, disabled=True)
    site.control("admin_add", login=chief.login)
    cases = [(eligible.login, "queued"), (eligible.email, "too_soon"), (new_name(), "unknown_user"), ("", "unknown_user"),
             (unverified.login, "no_verified_address"), (unverified.email, "unknown_user"), (disabled.login, "disabled"),
             (chief.login, "admin"), (site.add_user().login, "no_verified_address"), (last.login, "queued")]
    seen = set()
    for login, expected in cases:
        response, result = reset(site, login)
        assert result == expected, login
        seen.add((response.status, response.body, tuple(header for header in response.headers if header[0] != "date")))
    assert len(seen) == 1 and seen.pop()[0] == 202
    smtp.wait(last.email)
    assert [len(smtp.sent_to(user.email)) for user in (eligible, unverified, disabled, chief)] == [1, 0, 0, 0]
    assert site.request("POST", "/v1/resets", {"login": "x" * 5000}).status == 202
    assert site.request("POST", "/v1/resets", {}).status == 422


def test_another_reset_is_possible_after_five_minutes_and_replaces_the_link(start, smtp, tmp_path):
    clock = WallClock(tmp_path)
    site = Provider(start(env=clock.env, **smtp.options()))
    user = add_user(site)
    for ahead, expected in ((0, "queued"), (240, "too_soon"), (360, "queued")):
        clock.jump(ahead)
        assert reset(site, user.login)[1] == expected
    first, second = smtp.wait(user.email), smtp.wait(user.email, 2)
    assert second.link.startswith(f"http://127.0.0.1:{site.server.http_port}/#"), "the Host header must not be used"
    assert [use(site, first.token).status, use(site, second.token).status] == [401, 201]


def test_an_invitation_verifies_the_address_and_dies_when_the_address_changes(site, smtp):
    user, moved = add_user(site, verified=False), add_user(site)
    queued = invite(site, user)
    assert (queued.status, queued.json["to"], hours_left(queued.json["until"])) == (202, user.email, 7 * 24)
    site.server.wait_log(f"event=mail_queued .*uuid={user.uuid} .*kind=invitation to={user.email}")
    assert not is_verified(site, user) and use(site, smtp.wait(user.email).token).status == 201 and is_verified(site, user)
    invite(site, moved)
    token = smtp.wait(moved.email).token
    site.change_user(moved, email=f"{new_name()}@example.org")
    assert use(site, token).status == 401

    assert site.request("POST", f"{moved.path}/invitations", user=moved.basic).status == 403
    site.control("admin_add", login=user.login)
    assert invite(site, user).status == 403, "an admin token must not get at an admin's account"
    for change in ({"disabled": True}, {"disabled": False, "email": ""}):
        site.change_user(moved, **change)
        assert invite(site, moved).code == "not_mailable"
    site.manage("DELETE", moved.path)
    assert invite(site, moved).status == 404


@pytest.mark.parametrize("used", [0, 1], ids=["invitation", "reset"])
def test_a_reset_request_does_not_end_an_invitation_but_using_either_link_ends_both(site, smtp, used):
    user = add_user(site)
    invite(site, user)
    tokens = [smtp.wait(user.email).token]
    assert reset(site, user.login)[1] == "queued"
    tokens.append(smtp.wait(user.email, 2).token)
    assert [use(site, tokens[used]).status, use(site, tokens[1 - used]).status] == [201, 401]


def test_a_verification_link_only_verifies_and_only_for_its_own_user(site, smtp):
    user, other = add_user(site, verified=False, name="Buy cheap pills"), add_user(site)
    assert site.request("POST", f"{user.path}/verifications", user=other.basic).status == 403
    assert site.request("POST", f"{other.path}/verifications", user=other.basic).code == "not_mailable"
    queued = site.request("POST", f"{user.path}/verifications", user=user.basic)
    assert (queued.status, queued.header("set-cookie"), hours_left(queued.json["until"])) == (202, None, 24)
    mail = smtp.wait(user.email)
    assert mail.link.startswith(f"{ADDRESS}/#verify=") and "pills" not in mail.text
    assert site.manage("GET", f"{user.path}/sessions")["sessions"] == []
    cookie_name = site.sign_in(user).partition("=")[0]
    assert not site.is_signed_in(f"{cookie_name}={mail.token}") and use(site, mail.token).status == 401
    others = ({}, {"user": other.basic}, {"token": site.admin})
    assert [confirm(site, mail.token, **who).status for who in others] == [401, 403, 403]
    assert not is_verified(site, user)
    assert confirm(site, mail.token, user=user.basic).json["email_verified"]
    assert confirm(site, mail.token, user=user.basic).status == 422
    site.server.wait_log(f"event=email_verified .*uuid={user.uuid}")

    first, second = f"{new_name()}@example.org", f"{new_name()}@example.org"
    site.change_user(user, email=first)
    site.request("POST", f"{user.path}/verifications", user=user.basic)
    site.change_user(user, email=second)
    assert confirm(site, smtp.wait(first).token, user=user.basic).status == 422 and not is_verified(site, user)


def test_verification_requests_count_against_registers_per_minute(start, smtp):
    site = Provider(start(registers_per_minute=2, **smtp.options()))
    user = add_user(site, verified=False)
    assert [site.request("POST", f"{user.path}/verifications", user=user.basic).status for _ in range(3)] == [202, 202, 429]
    assert site.request("POST", f"{user.path}/verifications", token=site.admin).status == 202


def test_a_mailbox_gets_five_verification_emails_from_all_accounts_together(site):
    stem = new_name()
    first, second = (add_user(site, verified=False, email=address)
                     for address in (f"{stem}@example.org", f"{stem}+x@EXAMPLE.org"))
    other = add_user(site, verified=False)
    responses = [site.request("POST", f"{user.path}/verifications", user=user.basic) for user in [first, second] * 3 + [other]]
    assert [response.status for response in responses] == [202] * 5 + [429, 202] and responses[5].header("retry-after")
    assert site.request("POST", f"{first.path}/verifications", token=site.admin).status == 202


def test_resets_are_limited_per_client_address_with_the_same_response(start, smtp):
    site = Provider(start(registers_per_minute=2, **smtp.options()))
    results = [reset(site, login) for login in (new_name(), add_user(site).login, add_user(site).login)]
    assert [(response.status, result) for response, result in results] == [
        (202, "unknown_user"), (202, "queued"), (202, "rate_limited")]


@pytest.mark.parametrize("name", ['Zoë, "Å" <eve@example.org>; ' + "東京" * 20, 'A", <eve@example.org>, "B',
                                  "=?UTF-8?Q?x=0D=0ABcc:_eve@example.org?=", "a\u2028Bcc: eve@example.org\u0085."])
def test_names_cannot_add_a_header_or_a_recipient(site, smtp, name):
    user = add_user(site, email=f"jürgen.{new_name()}@example.org")
    # Earlier releases and imports may have stored names that the API refuses today.
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE accounts SET name = ? WHERE email = ?", [f"{name}\r\n.\r\nRCPT TO:<eve@x.org>", user.email])
    site.manage("PUT", "/v1/settings/herald.name", f"{name}\r\nBcc: eve@example.org".encode())
    try:
        assert invite(site, user).status == 202
    finally:
        site.manage("DELETE", "/v1/settings/herald.name")
    mail, shown = smtp.wait(user.email), name.replace("\u2028", " ").replace("\u0085", " ")
    assert mail.recipients == [user.email] and mail.message.keys() == HEADERS
    raw = dict(mail.message.raw_items())
    assert raw["To"] == f"<{user.email}>" and [one.addr_spec for one in mail.message["From"].addresses] == [SENDER]
    sender = str(email.header.make_header(email.header.decode_header(raw["From"].replace("\r\n", ""))))
    assert sender in (f"{shown} <{SENDER}>", f'"{shown}" <{SENDER}>')
    assert mail.message["Subject"] == f"Choose a new password for {shown}"
    assert mail.text.splitlines()[0] == f"Hello {shown}  .  RCPT TO:<eve@x.org>,"
    assert all(line.isascii() for line in mail.raw.split(b"\r\n") if not line.startswith(b"To:"))
    assert use(site, mail.token).status == 201


def test_addresses_cannot_add_a_header_or_a_recipient(site, smtp):
    user, before = add_user(site), len(smtp.received)
    for address in ("a@example.org,b@example.org", "x>,<y@example.org", "a@example.org\r\nBcc: b@example.org", 'a"b@example.org',
                    "a;b@example.org", "a>\u0338b@example.org", "=?utf-8?q?b=40x?=@example.org", "a@example.org\0b", "a b@x.org"):
        assert site.request("POST", "/v1/mail/test", {"to": address}, token=site.admin).status == 422, address
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE accounts SET email = 'x>,<y@example.org' WHERE email = ?", [user.email])
    assert invite(site, user).code == "not_mailable"
    # A notice that an earlier test has caused may still arrive.
    assert [mail for mail in smtp.received[before:] if not mail.message["Subject"].startswith("Security notice")] == []


def totp(secret, seconds):
    needs.program("oathtool")
    return subprocess.run(["oathtool", "--totp", "-b", "-N", f"now + {seconds} seconds", secret], capture_output=True, text=True,
                          check=True).stdout.strip()


def test_a_mailed_link_does_not_bypass_totp(site, smtp):
    user = add_user(site)
    own = {"headers": SAME_ORIGIN, "Cookie": site.sign_in(user)}
    challenge = site.request("POST", "/v1/challenges", {"kind": "totp"}, **own).json
    added = site.request("POST", f"{user.path}/credentials",
                         {"kind": "totp", "challenge": challenge["challenge"], "code": totp(challenge["secret"], 0)}, **own)
    assert added.status == 201, added
    assert "An authenticator app was added" in smtp.wait(user.email).text
    for count, send in enumerate((lambda: invite(site, user), lambda: reset(site, user.login)), 2):
        send()
        token = smtp.wait(user.email, count).token
        assert use(site, token).code == "code_required" and use(site, token, code="12345").status == 401
        assert site.is_signed_in(own["Cookie"]), "the password must be unchanged"
    password = new_secret()
    assert use(site, token, password, code=totp(challenge["secret"], 30)).status == 201
    assert site.request("POST", "/v1/sessions", {"login": user.login, "password": password}).code == "code_required"


def test_the_command_invites_users_and_groups_and_verifies_addresses(site, smtp, home):
    def run(*words, token=site.admin, **more):
        return herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=token, **more)

    group, stem, teacher = new_name("7b"), new_name("s"), add_user(site, verified=False)
    (home / "class.csv").write_text(f"login,email,groups\n{stem}x,,{group}\n"
                                    + "".join(f"{stem}{n},{stem}{n}@example.org,{group}\n" for n in range(5)))
    assert run("import", home / "class.csv").returncode == run("group", "add", group, teacher.login).returncode == 0
    done = run("mail", "invite", group)
    assert done.returncode == 0 and len(done.stdout.splitlines()) == 5, done.stderr
    assert f"{stem}x was not invited: no e-mail address" in done.stderr and "5 invited, 1 with a password" in done.stderr
    assert {smtp.wait(f"{stem}{n}@example.org").message["Subject"] for n in range(5)} == {"Welcome to Herald"}
    assert not smtp.sent_to(teacher.email) and run("mail", "invite", new_name()).returncode == 1

    assert run("link", f"{stem}0", "--mail").stdout == f"{stem}0: e-mail queued for {stem}0@example.org\n"
    assert use(site, smtp.wait(f"{stem}0@example.org", 2).token).status == 201
    assert "no e-mail address" in run("link", f"{stem}x", "--mail").stderr

    as_teacher = {"token": "", "input": teacher.password + "\n"}
    assert run("mail", "verify", teacher.login, "--password", "-", **as_teacher).returncode == 0
    done = run("mail", "verify", teacher.login, smtp.wait(teacher.email).link, "--password", "-", **as_teacher)
    assert done.stdout == f"verified {teacher.email}\n" and is_verified(site, teacher)

    smtp.replies["nobody@example.org"] = ["550 5.1.1 No such mailbox"]
    refused = run("mail", "test", "nobody@example.org")
    assert refused.returncode == 1 and "550 5.1.1 No such mailbox" in refused.stderr
    assert "to nobody@example.org: the mail server replied: 550" in run("mail", "status").stdout
    assert run("mail", "test", "nobody@example.org").returncode == 0 and smtp.sent_to("nobody@example.org")
    assert run("mail", "test", "nobody@example.org", "--json").stdout == '{"to":"nobody@example.org"}\n'
    assert run("mail", "test").returncode == 2


@pytest.mark.long
@needs_etcd
def test_on_three_nodes_one_reset_is_mailed_and_no_link_works_twice(start, smtp, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **smtp.options(), **options), tmp_path)
    first = Provider(cluster.members[0], ADDRESS)
    nodes = [first.at(node) for node in cluster.members]
    user, invited, unverified = add_user(first), add_user(first), add_user(first, verified=False)
    for node in nodes:
        eventually(lambda node=node: node.request("GET", unverified.path, token=node.admin).status == 200,
                   "the node has the users")

    def everywhere(request):
        with ThreadPoolExecutor(3) as pool:
            return sorted(pool.map(request, nodes))

    assert everywhere(lambda node: reset(node, user.login)[1]) == ["queued", "too_soon", "too_soon"]
    assert everywhere(lambda node: reset(node, user.email)[1]) == ["too_soon"] * 3
    invite(nodes[1], invited)
    nodes[2].request("POST", f"{unverified.path}/verifications", user=unverified.basic)
    for token in (smtp.wait(user.email).token, smtp.wait(invited.email).token):
        assert everywhere(lambda node, token=token: use(node, token).status) == [201, 401, 401]
    token = smtp.wait(unverified.email).token
    assert everywhere(lambda node: confirm(node, token, user=unverified.basic).status) == [200, 422, 422]
    assert "The password was changed" in smtp.wait(user.email, 2).text and len(smtp.sent_to(user.email)) == 2
