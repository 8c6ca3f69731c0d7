"""The e-mails about sign-ups over real SMTP, the receipt of a sign-up, and signing in while a request waits."""

import contextlib
import hashlib
import sqlite3
import time
from contextlib import closing
from uuid import UUID

import pytest
from herald_harness import eventually, frozen, new_name
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import DONE, herald_run, url
from herald_harness.http import Http, encode_request
from herald_harness.mail_requests import add_user, reset, use
from herald_harness.mail_server import MailServer
from herald_harness.openid import SAME_ORIGIN, Provider, User
from herald_harness.places import WallClock
from herald_harness.replicas import await_equal_tables, tables_of
from herald_harness.signups import PASSWORD, REQUESTS, Link

HOUR, DAY = 3600, 86400


@pytest.fixture(autouse=True)
def smtp(tmp_path):
    """As the first fixture, the mail server outlives the servers that are connected to it."""
    with closing(MailServer(tmp_path)) as server:
        yield server


@pytest.fixture
def site(start, smtp):
    return Provider(start(**smtp.options()))


def join(link, login="", **fields):
    """Signs up with an address, and returns the response's fields and that address."""
    email = fields.pop("email", f"{new_name()}@example.org")
    response = link.use(login, email=email, **fields)
    assert response.status in (201, 202), response
    return response.json | response.json["verification"] | {"email": email}


def verify(site, token, receipt):
    return site.request("POST", "/v1/signups/verify", {"link": token, "receipt": receipt})


def sign_in(site, login, password=PASSWORD):
    return site.request("POST", "/v1/sessions", {"login": login, "password": password}, headers=SAME_ORIGIN)


def link_mails(site, smtp):
    """Leaves out the e-mails about problems, such as a nearly full disk, which an admin can get at any time."""
    eventually(lambda: site.manage("GET", "/v1/mail")["queued"] == 0, "the mail queue is empty")
    return [one for one in smtp.received if "/#signups" in one.text or "/#verify=" in one.text]


def all_recipients(site, smtp):
    return [one.recipients[0] for one in link_mails(site, smtp)]


def add_admin(site, **fields):
    admin = add_user(site, **fields)
    site.control("admin_add", login=admin.login)
    return admin.email


def summaries(smtp, address):
    """Returns the number of requests in each summary."""
    return [int(one.text.split(": ")[1].split()[0]) for one in smtp.sent_to(address) if "/#signups" in one.text]


def expect_summaries(smtp, address, numbers, quiet=0):
    """No event shows that a summary is held back, so the mailbox is watched for `quiet` further seconds."""
    eventually(lambda: len(summaries(smtp, address)) >= len(numbers), "the summary arrives")
    until = time.monotonic() + quiet
    eventually(lambda: summaries(smtp, address) != numbers or time.monotonic() >= until, "the observation ends")
    assert summaries(smtp, address) == numbers


@pytest.mark.open
def test_only_a_link_sends_the_verification_once_and_without_the_visitors_text(site, smtp):
    link = Link(site, uses=9)
    assert site.request("POST", "/v1/identities", {"login": "bob", "password": PASSWORD, "email": "b@example.org"}).status == 201
    assert "verification" not in link.use().json
    for is_first in True, False:
        response = link.use("pills.example", name="Cheap pills", email="ann@example.org", headers={"Idempotency-Key": "once"})
        assert response.status == 201 and ("verification" in response.json) == is_first
    assert all_recipients(site, smtp) == ["ann@example.org"]
    mail = smtp.received[0]
    assert "pills" not in mail.text + str(mail.message.items())
    assert sign_in(site, "ann@example.org").status == 401
    assert site.request("POST", "/v1/verifications", {"link": mail.token}, user=("pills.example", PASSWORD)).status == 200
    assert sign_in(site, "ann@example.org").json["from_signup"] and "from_signup" not in sign_in(site, "bob").json


def test_the_link_and_the_receipt_recover_a_password_only_together(site, smtp):
    add_admin(site)
    link = Link(site, uses=2)
    ann = join(link, "ann")
    token, other = smtp.wait(ann["email"]).token, join(link, email=ann["email"])
    assert [verify(site, token, wrong).status for wrong in ("", other["receipt"], ann["receipt"] * 9)] == [403] * 3
    assert (verify(site, "wrong", ann["receipt"]).status, use(site, token).status) == (422, 401)
    assert reset(site, "ann")[1] == "no_verified_address"
    verified = verify(site, token, ann["receipt"])
    assert verified.json["email_verified"] and verified.header("set-cookie") is None
    assert verify(site, token, ann["receipt"]).status == 422
    assert verify(site, smtp.wait(ann["email"], 2).token, other["receipt"]).code == "email_taken"
    assert reset(site, ann["email"])[1] == "queued"
    assert use(site, smtp.wait_link(ann["email"])).json["login"] == "ann"


def test_a_receipt_ends_with_the_password_the_address_or_the_access(site, smtp):
    link = Link(site, uses=4)
    for change in {"password": "another password"}, {"password": None}, {"email": "new@example.org"}:
        user = join(link)
        site.manage("PATCH", f"/v1/identities/{user['uuid']}", change)
        site.manage("POST", f"/v1/identities/{user['uuid']}/verifications")
        all_recipients(site, smtp)
        assert verify(site, smtp.received[-1].token, user["receipt"]).status == 403
    user = join(link)
    site.manage("PATCH", f"/v1/identities/{user['uuid']}", {"disabled": True})
    assert verify(site, smtp.wait(user["email"]).token, user["receipt"]).status == 422


def test_a_receipt_needs_an_account_from_a_link_that_has_a_password(site, smtp):
    link = Link(site, uses=2)
    join(link, "ann")
    site.manage("PATCH", f"/v1/identities/{join(link, 'bob')['uuid']}", {"password": None})
    site.manage("POST", "/v1/identities", {"login": "eve", "password": PASSWORD, "email": "eve@example.org"})
    accounts = tables_of(site.server)["accounts"]
    for login, status in ("ann", 200), ("bob", 403), ("eve", 403):
        uuid, key, hashed = (accounts[column][accounts["login"].index(login)] for column in ("uuid", "secret_key", "secret_hash"))
        address = site.manage("POST", f"/v1/identities/{UUID(bytes=uuid)}/verifications")["to"]
        key, hashed = key or bytes(32), hashed or ""
        receipt = hashlib.blake2b(len(hashed).to_bytes(8, "little") + (hashed + address).encode(), key=key, digest_size=32)
        assert verify(site, link_mails(site, smtp)[-1].token, receipt.hexdigest()).status == status, login


def test_a_verification_refuses_an_unknown_parameter_or_write_concern(site, smtp):
    ann = join(Link(site))
    proof = {"link": smtp.wait(ann["email"]).token, "receipt": ann["receipt"]}
    for query, concern, status in ("?bogus=1", "all", 400), ("", "nonsense", 400), ("", "all", 200):
        response = site.request("POST", f"/v1/signups/verify{query}", proof, headers={"Herald-Write-Concern": concern})
        assert response.status == status


def test_no_email_links_to_a_web_ui_that_is_off(start, smtp):
    site = Provider(start(web="no", **smtp.options()))
    admin, request = add_admin(site), join(Link(site, approve=True))
    assert not join(Link(site))["sent"]
    eventually(lambda: any("herald signup requests" in one.text for one in smtp.sent_to(admin)), "the summary names the command")
    site.manage("POST", f"{REQUESTS}/{request['id']}")
    assert all_recipients(site, smtp) == []


def test_a_mailbox_and_a_client_get_few_emails_and_resets_still_work(start, smtp):
    site = Provider(start(registers_per_minute=6, **smtp.options()))
    link, guarded = Link(site, uses=9), Link(site, uses=2, approve=True)
    assert [join(link, email=f"victim+{n}@example.org")["sent"] for n in range(6)] == [True] * 5 + [False]
    assert [join(link)["sent"] for _ in range(2)] == [True, False]
    for address in "victim@example.org", "ann@example.org":
        site.manage("POST", f"{REQUESTS}/{join(guarded, email=address)['id']}")
    assert all_recipients(site, smtp)[6:] == ["ann@example.org"]
    site.server.wait_log(msg="sign-up e-mail not sent", count=3)
    assert reset(site, add_user(site).login)[1] == "queued"


@pytest.mark.long
def test_all_links_together_send_a_hundred_emails(start, smtp):
    site = Provider(start(registers_per_minute=0, **smtp.options()))
    links = [Link(site, uses=99) for _ in range(2)]
    assert [join(link)["sent"] for link in links * 51] == [True] * 100 + [False] * 2
    assert reset(site, add_user(site).login)[1] == "queued"


def test_an_approval_sends_a_link_for_seven_days_in_the_language_of_the_site(start, smtp, home, tmp_path):
    clock = WallClock(tmp_path)
    site = Provider(start(env=clock.env, **smtp.options()))
    site.manage("PUT", "/v1/settings/herald.language", b"de")
    link = Link(site, uses=3, approve=True)
    early, late, rejected = (join(link, f"pills{n}", name="Cheap pills") for n in range(3))
    site.manage("DELETE", f"{REQUESTS}/{rejected['id']}")
    assert not early["sent"] and all_recipients(site, smtp) == []
    admin, _ = add_admin(site), add_admin(site, verified=False)
    expect_summaries(smtp, admin, [2])
    assert f"{site.issuer}/#signups" in smtp.wait(admin).text
    words = "signup", "approve", "pills0", "pills1", "--server", url(site.server)
    assert herald_run(home, *words, HERALD_TOKEN=site.admin).returncode == DONE
    assert all_recipients(site, smtp) == [admin, early["email"], late["email"]]
    for mail in link_mails(site, smtp):
        assert mail.text.startswith("Guten Tag") and "pills" not in mail.text + str(mail.message.items())
    for user, age, status in (early, 7 * DAY - HOUR, 200), (late, 7 * DAY + HOUR, 422):
        clock.jump(age)
        assert verify(site, smtp.wait(user["email"]).token, user["receipt"]).status == status


def test_only_the_right_password_reveals_a_request_and_guesses_are_throttled(start):
    site = Provider(start(login_failures=3, login_delay="10m", login_delay_max="10m"))
    link, unknown = Link(site, uses=4, approve=True), sign_in(site, "nobody").json
    ids = {login: link.use(login).json["id"] for login in ("ann", "guessed", "rejected", "taken")}
    for _ in range(4):
        waits = sign_in(site, "ANN")
        assert (waits.status, waits.json["field"], waits.header("set-cookie")) == (401, "login", None)
    assert "awaits approval" in waits.json["detail"]
    assert site.request("GET", "/v1/read", user=("ann", PASSWORD)).json["detail"] == unknown["detail"]
    assert [sign_in(site, "guessed", f"guess {n}").json for n in range(3)] == [unknown] * 3
    assert sign_in(site, "guessed").status == 429
    site.manage("DELETE", f"{REQUESTS}/{ids['rejected']}")
    site.sign_in(site.add_user("taken"))
    assert sign_in(site, "rejected").json == sign_in(site, "taken").json == unknown
    site.manage("POST", f"{REQUESTS}/{ids['ann']}")
    site.sign_in(User("", "ann", PASSWORD))


@pytest.mark.long
def test_admins_get_one_summary_an_hour_despite_a_crash_a_rejection_and_a_restore(start, smtp, home, tmp_path):
    clock, data = WallClock(tmp_path), tmp_path / "data"
    options = {"data": data, "env": clock.env} | smtp.options()
    site = Provider(start(**options))
    admin, link = add_admin(site), Link(site, uses=9, approve=True)
    link.use()
    expect_summaries(smtp, admin, [1])
    link.use()
    link.use()
    site.server.kill()
    site.server = start(**options)
    expect_summaries(smtp, admin, [1], quiet=4)
    smtp.replies[admin] = ["550 5.1.1 No such user"]
    clock.jump(HOUR + 60)
    site.server.wait_log("e-mail not sent.* kind=signups")
    clock.jump(3 * HOUR)
    expect_summaries(smtp, admin, [1, 3], quiet=2)
    clock.jump(5 * HOUR)
    assert herald_run(home, "backup", home / "backup", "--server", url(site.server), HERALD_TOKEN=site.admin).returncode == DONE
    site.server.stop()
    for file in data.glob("state.db*"):
        file.unlink()
    restored = herald_run(home, "restore", home / "backup", "--data", data)
    assert restored.returncode == DONE, restored.stderr
    site.server = start(**options)
    expect_summaries(smtp, admin, [1, 3], quiet=4)
    Link(site, approve=True).use()
    expect_summaries(smtp, admin, [1, 3, 4])


@needs_etcd
@pytest.mark.long
def test_a_cluster_sends_one_summary_also_after_its_sender_fails(start, smtp, tmp_path):
    cluster = Cluster(lambda **options: start(address="https://id.example.org", **smtp.options() | options), tmp_path)
    cluster.found()
    cluster.grow(3)
    cluster.await_voters(3)
    site = Provider(cluster.members[2])
    admin, link = add_admin(site), Link(site, uses=9, approve=True)
    ann = join(link, "ann")
    expect_summaries(smtp, admin, [1], quiet=3)
    assert sign_in(site.at(cluster.members[1]), "ann").json["field"] == "login"
    site.manage("POST", f"{REQUESTS}/{ann['id']}")
    assert verify(site.at(cluster.members[1]), smtp.wait(ann["email"]).token, ann["receipt"]).status == 200
    link.use()
    await_equal_tables(cluster)
    eventually(lambda: all((node.directory / "signup_summary").exists() for node in cluster.members), "all nodes know")
    [sender] = [number for number in range(3) if cluster.members[number].count_log("kind=signups")]
    cluster.kill(sender)
    for _ in range(3):
        expect_summaries(smtp, admin, [1], quiet=7)
    assert len(smtp.sent_to(ann["email"])) == 1


def edit_own(site, user, **fields):
    return site.request("PATCH", f"/v1/identities/{user['uuid']}", fields, user=(user["login"], PASSWORD))


def test_a_private_site_lets_a_user_from_a_link_set_the_address_until_it_is_verified(site, smtp):
    visitor = site.manage("POST", "/v1/identities", {"login": "visitor", "password": PASSWORD})
    with contextlib.closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE accounts SET creator = 2 WHERE login = 'visitor'")  # It registered while the server was open.
    added = site.manage("POST", "/v1/identities", {"login": "added", "password": PASSWORD})
    link = Link(site, uses=2)
    nina, paul = join(link), link.use().json
    own, mistyped = {"user": (nina["login"], PASSWORD)}, smtp.wait(nina["email"])
    statuses = [edit_own(site, user, email="nina@example.org").status for user in (visitor, added, nina, paul)]
    assert statuses == [403, 403, 200, 200]
    assert edit_own(site, nina, email="no address").status == 422
    assert edit_own(site, nina | {"uuid": paul["uuid"]}, email="other@example.org").status == 403
    for more in {"name": "Boss"}, {"login": "boss"}, {"email_verified": True}, {"password": None}, {"expires_at": None}:
        assert edit_own(site, nina, email="other@example.org", **more).status == 403, more

    assert site.request("POST", "/v1/verifications", {"link": mistyped.token}, **own).status == 422
    assert site.request("POST", f"/v1/identities/{nina['uuid']}/verifications", **own).status == 202
    assert site.request("POST", "/v1/verifications", {"link": smtp.wait("nina@example.org").token}, **own).status == 200
    assert [edit_own(site, nina, email=email).status for email in ("other@example.org", None)] == [403, 403]


def test_the_option_self_service_also_fixes_the_address_of_a_sign_up(start):
    site = Provider(start(self_service="password"))
    assert edit_own(site, Link(site).use().json, email="nina@example.org").status == 403


def test_corrected_addresses_share_the_limit_for_the_e_mails_of_sign_ups(start, smtp):
    site = Provider(start(open="no", registers_per_minute=2, **smtp.options()))
    nina = join(Link(site))
    addresses = nina["email"], "a@example.org", "b@example.org", "a@example.org", None
    assert [edit_own(site, nina, email=email).status for email in addresses] == [200, 200, 429, 200, 200]


def test_one_account_cannot_use_up_the_e_mails_of_sign_ups(start, smtp):
    site = Provider(start(open="no", **smtp.options()))
    link = Link(site, uses=2)
    nina = join(link)
    responses = [edit_own(site, nina, email=f"nina{number}@example.org") for number in range(101)]
    assert [one.status for one in responses] == [200] * 5 + [429] * 96
    assert HOUR < int(responses[-1].header("Retry-After")) <= DAY / 5
    paul = join(link)
    smtp.wait(paul["email"])
    assert edit_own(site, paul, email="paul@example.org").status == 200


def test_a_correction_is_refused_if_the_address_is_verified_while_it_waits(start):
    site = Provider(start(open="no", shards=1))
    nina = Link(site).use(email="nina@example.org").json
    path, cookie = f"/v1/identities/{nina['uuid']}", sign_in(site, nina["login"]).header("Set-Cookie").partition(";")[0]
    verified = {"email": "nina@example.org", "email_verified": True}
    with Http(site.server) as admin, Http(site.server) as user:
        with frozen(site.server, "storage"):
            for http, body, headers in ((admin, verified, {"Authorization": f"Bearer {site.admin}"}),
                                        (user, {"email": "other@example.org"}, SAME_ORIGIN | {"Cookie": cookie})):
                assert http.get(path, headers=headers).status == 200
                http.send(encode_request("PATCH", path, body, headers))
                site.request("GET", "/health/live")  # The only worker has now queued the change.
        assert (admin.answer().status, user.answer().status) == (200, 403)
    assert site.manage("GET", path).items() >= verified.items()
