"""The connection to the mail server: options, TLS, retries, outages and the queue's limit."""

import contextlib
import re
import signal
import socket
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import Http, eventually, make_certificate, run
from herald_harness.command import herald_run
from herald_harness.http import admin
from herald_harness.mail_requests import add_user, invite, reset
from herald_harness.mail_server import SENDER, MailServer
from herald_harness.openid import Provider

# libcurl resolves this name to loopback, but Herald treats it like the name of another machine.
REMOTE = "mail.localhost"


@pytest.fixture
def mail_server(tmp_path):
    with contextlib.ExitStack() as stack:
        yield lambda **options: stack.enter_context(contextlib.closing(MailServer(tmp_path, **options)))


def send_test(site, to="ann@example.org"):
    return site.request("POST", "/v1/mail/test", {"to": to}, token=site.admin)


def metrics(site):
    text = site.request("GET", "/metrics", token=site.admin).body.decode()
    return {name: int(value) for name, value in re.findall(r"(?m)^herald_mail_(\w+) (\d+)$", text)}


def test_without_smtp_nothing_is_sent_and_admins_learn_why(start):
    site = Provider(start())
    user = add_user(site)
    assert "mail" not in site.manage("GET", "/v1/about") and not site.manage("GET", "/v1/mail")["enabled"]
    assert site.request("POST", "/v1/resets", {"login": user.login}).status == 202
    eventually(lambda: site.server.count_log("result=mail_off") == 1, "the log has the dropped request")
    assert invite(site, user).code == send_test(site).code == "mail_off"
    assert site.request("GET", "/v1/mail", user=user.basic).status == 403
    assert site.request("POST", "/v1/mail/test", {"to": user.email}, user=user.basic).status == 403


def test_wrong_options_are_refused_at_startup(tmp_path):
    private, readable = tmp_path / "private", tmp_path / "readable"
    for file, mode in ((private, 0o600), (readable, 0o644)):
        file.write_text("two\nlines\n")
        file.chmod(mode)
    with_user = {"smtp": "smtps://u@localhost"}
    for options, words in (({"smtp": "http://localhost"}, "not a valid URL"), ({"mail_from": None}, "needs mail_from"),
                           ({"smtp": "smtps://u:hunter2@localhost"}, "must not contain a password"),
                           ({"mail_from": "A <a@example.org>"}, "a plain address"), (with_user, "needs smtp_password_file"),
                           ({"smtp_password_file": private}, "needs a user"), ({"smtp_ca": tmp_path / "none"}, "cannot read"),
                           (with_user | {"smtp_password_file": readable}, "chmod 600"),
                           (with_user | {"smtp_password_file": private}, "one line")):
        done = run(check=True, **{"data": tmp_path, "smtp": "smtp://localhost", "mail_from": SENDER} | options)
        assert done.returncode != 0 and words in done.stderr and "hunter2" not in done.stderr, done.stderr


@pytest.mark.parametrize("tls, host, ca, error", [
    ("implicit", "localhost", "own", None),
    ("starttls", "127.0.0.1", None, None),
    (None, "127.0.0.1", None, None),
    (None, REMOTE, None, "must offer TLS"),
    ("starttls", REMOTE, None, "smtp_ca"),
    ("starttls", REMOTE, "own", "check the host name"),
    ("starttls", "127.0.0.1", "other", "smtp_ca"),
])
def test_verified_tls_is_required_except_on_loopback(start, mail_server, tmp_path, tls, host, ca, error):
    smtp = mail_server(tls=tls)
    file = smtp.certificate if ca == "own" else ca and make_certificate(tmp_path)[0]
    response = send_test(Provider(start(**smtp.options(host, smtp_ca=file))))
    if error is None:
        assert response.status == 204 and smtp.received[0].encrypted == (tls is not None)
    else:
        assert error in response.json["detail"] and not smtp.received and smtp.logins == 0


def test_smtp_and_the_command_trust_the_cas_in_ssl_cert_file(start, mail_server, tmp_path, home):
    smtp = mail_server(names=f"DNS:{REMOTE},IP:127.0.0.1")
    trust = {"SSL_CERT_FILE": str(smtp.certificate)}
    assert send_test(Provider(start(env=trust, **smtp.options(REMOTE, smtp_ca=None)))).status == 204
    server = start(tls="file", tls_certificate=smtp.certificate, tls_key=tmp_path / "smtp.key")
    words = ("mail", "status", "--server", f"https://127.0.0.1:{server.http_port}")
    token = {"HERALD_TOKEN": admin(server)}
    trusted = herald_run(home, *words, **token, **trust)
    assert (trusted.returncode, trusted.stderr) == (0, "")
    assert "fingerprint" in herald_run(home, *words, **token).stderr, "an unknown certificate is pinned on first use"


def test_international_domains_are_sent_in_ascii(start, mail_server):
    smtp = mail_server()
    site = Provider(start(**smtp.options(mail_from="herald@straße.example")))
    assert send_test(site, "Ida@BÜCHER.example").status == 204
    mail = smtp.wait("Ida@xn--bcher-kva.example")
    assert mail.sender == "herald@xn--strae-oqa.example" and mail.raw.isascii()
    # IDNA would turn the full-width characters into ">" and ",".
    assert send_test(site, "ida@a\uff1e\uff0cb.example").status == 204
    assert smtp.received[1].recipients == ["ida@a\uff1e\uff0cb.example"]


@pytest.mark.parametrize("address, path, greeting", [
    ("https://id.example.org:8443/herald", "", "id.example.org"),
    ("http://192.0.2.7", "/", "[192.0.2.7]"),
    ("http://[2001:db8::7]:8080", "", "[IPv6:2001:db8::7]"),
    (None, "", "[127.0.0.1]"),
    ("https://id.example.org", "/out.example.org", "out.example.org"),
])
def test_ehlo_has_a_qualified_name_or_an_address_literal(start, mail_server, address, path, greeting):
    smtp = mail_server()
    site = Provider(start(**smtp.options(address=address, smtp=smtp.options()["smtp"] + path)))
    assert (send_test(site).status, smtp.greeting) == (204, greeting)


@pytest.mark.parametrize("option, choices", [
    ("", {"CRAM-MD5 LOGIN": "LOGIN", "CRAM-MD5 PLAIN": "PLAIN", "CRAM-MD5": "CRAM-MD5"}),
    (";AUTH=CRAM-MD5", {"CRAM-MD5 LOGIN PLAIN": "CRAM-MD5"}),
])
def test_the_login_prefers_plain_and_login_unless_the_url_names_a_mechanism(start, mail_server, option, choices):
    smtp = mail_server()
    site = Provider(start(**smtp.options(smtp=smtp.options()["smtp"].replace("@", f"{option}@"))))
    for smtp.mechanisms, chosen in choices.items():
        assert (send_test(site).status, smtp.mechanism) == (204, chosen)
        smtp.close()
        smtp.start()


def test_an_outage_is_reported_and_the_queue_is_sent_afterwards_with_resets_first(start, mail_server):
    smtp = mail_server()
    site = Provider(start(**smtp.options()))
    invited, forgetful = [add_user(site) for _ in range(3)], add_user(site)
    smtp.close()
    assert [invite(site, user).status for user in invited] == [202] * 3 and reset(site, forgetful.login)[1] == "queued"
    site.server.wait_log(msg="mail server unavailable")
    assert metrics(site) == {"queued": 4, "sent_total": 0, "failed_total": 0, "unavailable": 1}
    assert "check the host and port" in site.manage("GET", "/v1/mail")["trouble"]
    assert site.request("GET", "/health/ready").status == 200

    smtp.password = "changed"
    smtp.start()
    assert re.search("535 .*smtp_password_file", send_test(site).json["detail"])
    smtp.password_file.write_text("changed\r\n", encoding="utf-8-sig")  # as Windows saves it
    site.server.signal(signal.SIGHUP)
    eventually(lambda: metrics(site) == {"queued": 0, "sent_total": 4, "failed_total": 1, "unavailable": 0}, "the queue is sent")
    assert smtp.received[0].recipients == [forgetful.email] and len(smtp.received) == 4
    site.server.wait_log(msg="mail server available again")


def test_a_deferred_email_is_retried_and_a_rejected_one_is_not(start, mail_server):
    smtp = mail_server()
    site = Provider(start(**smtp.options()))
    rejected, deferred = add_user(site), add_user(site)
    smtp.replies = {rejected.email: ["550 No such mailbox"], deferred.email: ["450 Greylisted"]}
    invite(site, rejected)
    invite(site, deferred)
    eventually(lambda: metrics(site) == {"queued": 0, "sent_total": 1, "failed_total": 1, "unavailable": 0}, "the queue is empty")
    assert [one.recipients for one in smtp.received] == [[deferred.email]]
    failure = site.manage("GET", "/v1/mail")["last_failure"]
    assert (failure["to"], failure["error"]) == (rejected.email, "the mail server replied: 550 No such mailbox")
    site.server.wait_log(f"e-mail not sent.*to={rejected.email} .*550")


def test_a_reply_about_the_sender_counts_as_an_outage_and_a_reply_about_the_recipient_does_not(start, mail_server):
    smtp = mail_server()
    site = Provider(start(**smtp.options()))
    for reply, outage in (("550 5.4.5 Daily user sending limit exceeded", 1), ("552 5.2.2 Mailbox is over quota", 0),
                          ("554 5.7.1 <ann@example.org>: Relay access denied", 1), ("550 5.1.1 No such user", 0),
                          (f"554 Message rejected: {SENDER} is not verified", 1), ("550 5.7.1 Blocked by the recipient", 0),
                          ("554 5.2.252 SendAsDenied", 1), ("554 Message rejected: ann@example.org is not verified", 0)):
        smtp.replies["ann@example.org"] = [reply]
        assert reply in send_test(site).json["detail"] and metrics(site)["unavailable"] == outage, reply


@pytest.mark.parametrize("reply", ["421 4.7.0 Try again later", "450 4.2.0 Greylisted",
                                   pytest.param("550 5.4.5 Daily limit exceeded", marks=pytest.mark.long)])
def test_a_failing_email_is_kept_and_reported_and_does_not_block_the_others(start, mail_server, reply):
    smtp = mail_server()
    site = Provider(start(**smtp.options()))
    stuck, other = add_user(site), add_user(site)
    smtp.replies[stuck.email] = [reply] * 100
    assert reset(site, stuck.login)[1] == "queued"
    invite(site, other)
    smtp.wait(other.email)
    eventually(lambda: site.manage("GET", "/v1/mail")["sent"] == 1, "the other e-mail is counted")
    status = site.manage("GET", "/v1/mail")
    assert (status["queued"], status["failed"]) == (1, 0) and reply in status["trouble"]
    smtp.replies.clear()
    site.server.signal(signal.SIGHUP)
    smtp.wait(stuck.email)
    eventually(lambda: "trouble" not in site.manage("GET", "/v1/mail"), "the status is clear")


@pytest.mark.long
def test_a_deferred_reset_does_not_wait_for_all_untried_invitations(start, mail_server):
    smtp = mail_server()
    site = Provider(start(**smtp.options()))
    invited, forgetful = [add_user(site) for _ in range(10)], add_user(site)
    smtp.replies = {user.email: ["450 Greylisted"] for user in (forgetful, *invited)}
    smtp.close()
    assert [invite(site, user).status for user in invited] == [202] * 10 and reset(site, forgetful.login)[1] == "queued"
    smtp.start()
    site.server.signal(signal.SIGHUP)
    smtp.wait(forgetful.email)
    assert sum(not smtp.replies[user.email] for user in invited) < 5, "most invitations are still untried"


@pytest.mark.parametrize("command", ["DATA", "QUIT"])
def test_a_hanging_mail_server_delays_neither_requests_nor_shutdown(start, mail_server, command):
    smtp = mail_server()
    smtp.hang_at = command
    site = Provider(start(**smtp.options()))
    user = add_user(site)
    invite(site, user)
    eventually(lambda: smtp.hanging, "the mail server hangs")
    assert reset(site, user.login)[1] == "queued" and site.sign_in(user)
    site.server.stop(seconds=10)  # The SMTP timeout is 25 seconds.


def test_shutdown_answers_a_test_email_that_waits_for_a_silent_server(start):
    with socket.create_server(("127.0.0.1", 0)) as silent, ThreadPoolExecutor(1) as pool:
        silent.settimeout(10)
        site = Provider(start(smtp=f"smtp://127.0.0.1:{silent.getsockname()[1]}", mail_from=SENDER))
        waiting = pool.submit(send_test, site)
        with silent.accept()[0]:
            site.server.stop(seconds=10)
        assert waiting.result().json["detail"] == "the server is stopping"
    site.server.wait_log("unsent e-mails were dropped at shutdown.* count=1")


@pytest.mark.long
def test_a_full_queue_refuses_invitations_but_still_takes_resets(start, mail_server):
    smtp = mail_server()
    smtp.close()
    site = Provider(start(**smtp.options()))
    user = add_user(site)
    with Http(site.server) as http:
        for number in range(9000):  # A second invitation for one user would cancel the first.
            body = {"login": f"pupil{number}", "email": f"pupil{number}@example.org"}
            uuid = http.request("POST", "/v1/identities", body, token=site.admin, check=False).json["uuid"]
            assert http.request("POST", f"/v1/identities/{uuid}/invitations", token=site.admin, check=False).status == 202
    refused = invite(site, user)
    assert refused.status == 503 and "9000" in refused.json["detail"] and refused.header("retry-after")
    assert reset(site, user.login)[1] == "queued" and metrics(site)["queued"] == 9001
