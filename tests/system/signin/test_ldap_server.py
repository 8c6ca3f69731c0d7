"""The LDAP server's options, revocation, rate limits, back-pressure, and behaviour in a cluster."""

import re
import signal
import ssl
from contextlib import closing, suppress

import pytest
from herald_harness import Http, eventually, make_certificate, new_secret, run, trusting
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.command import herald_run
from herald_harness.directory import (BASE, OPTIONS, PEOPLE, Directory, Ldap, bind_request, group_dn, integer, paging,
                                      search_request, user_dn)
from herald_harness.http import local_token
from herald_harness.network import HOME, network

ANN = user_dn("ann")
CROWD = 3000


def connect(start, server, *credentials, **options):
    connection = start.keep(Ldap(server, **options))
    if credentials:
        assert connection.bind(*credentials) == 0
    return connection


def staffed(server):
    directory = Directory(server)
    directory.add_groups("staff")
    directory.add_user("ann", "staff")
    directory.app = directory.add_app("mail", groups=["staff"])
    return directory


def metric(server, name):
    with Http(server) as http:
        return int(re.search(rf"(?m)^{name} (\d+)$", http.get("/metrics", token=local_token(http.server)).body.decode())[1])


def test_ldap_is_off_by_default_and_its_options_are_checked(start):
    assert start().count_log(msg="listening for LDAP") == 0
    assert "passwords would be sent in the clear" in run("--check", ldap="0.0.0.0:636").stderr
    for base in "example.org", "cn=x", "dc=a,", "dc=a+o=b", "dc=":
        assert "is not a valid base DN" in run("--check", ldap_base=base).stderr
    for base, classes in (None, ["top", "domain"]), ("O=Acme\\, Inc, c=US", ["top", "organization"]):
        server = start(ldap="127.0.0.1:0", ldap_base=base)
        app = connect(start, server, *Directory(server).add_app("mail", everyone=True))
        ((dn, entry),) = app.search(base=base or "dc=herald", scope="base").entries
        assert (dn, entry["objectClass"]) == (base or "dc=herald", classes)


def test_app_add_prints_the_bind_dn_and_explains_what_ldap_cannot_enforce(start, home):
    server = start(**OPTIONS)
    Directory(server).add_groups("staff")
    add = "app", "add", "mail", "--directory", "--group", "staff", "--data", server.directory
    assert herald_run(home, *add, "--second-factor").returncode != 0
    done = herald_run(home, *add)
    assert "search" in done.stderr
    printed = dict(line.split(None, 1) for line in done.stdout.splitlines())
    assert connect(start, server).bind(printed["bind_dn"], printed["client_secret"]) == 0


def test_an_application_with_capitals_binds_in_any_case(start):
    server = start(**OPTIONS)
    dn, secret = Directory(server).add_app("MailServer", everyone=True)
    for spelling in dn, dn.lower(), dn.upper():
        assert connect(start, server, spelling, secret).who_am_i() == f"dn:cn=MailServer,ou=apps,{BASE}"
    assert connect(start, server).bind(dn, "wrong") == 49
    server.wait_log("event=client_refused .*app=MailServer")


def test_a_bound_user_loses_access_when_the_account_changes(start):
    directory = staffed(start(**OPTIONS))
    user, app = connect(start, directory.server, ANN, directory.password), connect(start, directory.server, *directory.app)
    directory.set_member("DELETE", "staff", "ann")
    assert user.search().code == 50 and app.search("(uid=ann)").names == []
    directory.set_member("PUT", "staff", "ann")
    assert user.bind(ANN, directory.password) == 0
    directory.change_user("ann", disabled=True)
    assert user.search().code == user.compare(ANN, "uid", "ann") == 50 and app.search("(uid=ann)").names == []
    directory.change_user("ann", disabled=False)
    assert user.who_am_i() == "" and user.bind(ANN, directory.password) == 0
    directory.change_user("ann", password=new_secret())
    assert user.search().code == 50 and user.bind(ANN, directory.password) == 49
    directory.add_user("ß" * 64, "staff")  # Its folded form is longer than a login may be.
    assert user.bind(app.search("(uid=ss*)").entries[0][0], directory.password) == 0
    directory.request("DELETE", f"/v1/identities/{directory.users['ß' * 64]}")
    assert user.search().code == 50


def test_a_bound_application_follows_changes_to_its_registration(start):
    directory = staffed(start(**OPTIONS))
    directory.add_user("bob", signs_in=False)
    app, user = connect(start, directory.server, *directory.app), connect(start, directory.server)
    assert app.search("(uid=*)").names == ["ann"]
    directory.app_command("modify", name="mail", body={"everyone": True, "groups": []})
    assert app.search("(uid=*)").names == ["ann", "bob"]
    directory.app_command("modify", name="mail", body={"directory": False, "redirect_uris": ["https://example.org/"]})
    assert app.search().code == 50 and user.bind(ANN, directory.password) == 49
    directory.app_command("modify", name="mail", body={"directory": True})
    assert app.search().code == 0
    secret = directory.app_command("secret", name="mail")["client_secret"]
    assert app.search().code == 50 and app.bind(*directory.app) == 49 and app.bind(directory.app[0], secret) == 0
    directory.app_command("delete", name="mail")
    directory.add_app("mail", everyone=True)
    assert app.search().code == 50


def test_failed_binds_are_audited_and_throttled_but_not_per_address_behind_an_application(start):
    directory = staffed(start(**OPTIONS, login_failures=1, login_delay="1h", login_delay_max="1h"))
    server = directory.server
    connect(start, server, *directory.app, source="127.0.0.2")
    shared, other = connect(start, server, source="127.0.0.2"), connect(start, server, source="127.0.0.3")
    assert other.bind(directory.app[0], "wrong") == 49
    server.wait_log("event=client_refused address=127.0.0.3 app=mail")
    for number in range(10):
        assert shared.bind(user_dn(f"typo{number}"), "wrong") == other.bind(user_dn(f"typo{number}"), "wrong") == 49
    server.wait_log("event=login_failed address=127.0.0.2 reason=", count=10)
    throttled = other.ask(bind_request(ANN, directory.password))
    assert throttled.code == 49 and "too many failed binds" in throttled.text
    assert shared.bind(ANN, directory.password) == 0
    assert shared.bind(ANN, "wrong") == shared.bind(ANN, directory.password) == 49


def test_both_spellings_of_a_users_dn_share_one_failure_count(start):
    directory = staffed(start(**OPTIONS, login_failures=2, login_delay="1h", login_delay_max="1h"))
    client, alias = connect(start, directory.server), ANN.replace("uid=", "cn=")
    assert client.bind(ANN, "one guess") == client.bind(alias, "another guess") == 49
    for dn in ANN, alias:
        assert "too many failed binds" in client.ask(bind_request(dn, directory.password)).text


def test_refused_binds_are_logged_with_their_reason_up_to_a_limit(start):
    directory = staffed(start(**OPTIONS))
    server, password = directory.server, directory.password
    directory.add_user("outsider")
    directory.add_user("gone", "staff", disabled=True)
    directory.add_user("invited", "staff", signs_in=False)
    web_app = directory.add_app("wiki", everyone=True, directory=False, redirect_uris=["https://wiki.example.org/"])
    client = connect(start, server, *directory.app)
    attempts = [(ANN, password + "x", "login=ann .*wrong password"), (user_dn("nobody"), password, "unknown user"),
                (user_dn("outsider"), password, "application admits"), (user_dn("gone"), password, "disabled"),
                (user_dn("invited"), password, "has no password"), (directory.app[0], password, "app=mail .*wrong client secret"),
                (*web_app, "not registered with --directory"), (f"cn=x,ou=apps,{BASE}", password, "unknown application"),
                ("ann", password, "dn=ann .*ldap_base"), (ANN, "", "needs a password")]
    for dn, attempt, reason in attempts:
        assert client.bind(dn, attempt) == (49 if attempt else 53)
        server.wait_log(reason, msg="LDAP bind refused")
    for _ in range(70):
        assert client.bind(ANN, "") == 53
    assert client.bind("last", password) == 49
    server.wait_log("event=login_failed address=127.0.0.1 reason=.*ldap_base", count=2)
    assert server.count_log(msg="LDAP bind refused") == 60
    assert password not in server.log_text() and web_app[1] not in server.log_text()


def test_searches_are_logged_at_debug_without_passwords(start):
    directory = staffed(start(**OPTIONS, log_level="debug"))
    app = connect(start, directory.server, *directory.app)
    query = "(|(uid=a*n*)(!(sn>=Z))(cn=*x)(mail=*)(cn:=x)(userPassword={0})(unicodePwd={0}))"
    assert app.search(query.format(directory.password), "*", "1.1", "jpegPhoto", "shoeSize", base=PEOPLE, scope="one").code == 0
    assert directory.server.wait_log(msg="LDAP search").fields.items() >= {
        "app": "mail", "result": "0", "entries": "1", "base": PEOPLE, "scope": "one", "filter": query.format("..."),
        "unknown_attributes": "unicodePwd,shoeSize"}.items()
    for hostile in "(&" * 5000 + "(uid=ann)" + ")" * 5000, f"(uid={'x' * 60000})", b"\xa3\x00", b"\xa9\x00", b"\x87\x00":
        assert app.search(hostile).entries == []
    assert len(directory.server.wait_log(msg="LDAP search", count=3).fields["filter"]) == 1000


def test_connection_limits_deadlines_and_shutdown(start):
    server = start(**OPTIONS, connections_per_address=1, first_message_timeout="300ms", tls="auto", forwarded_from="127.0.0.1")
    credentials = Directory(server).add_app("mail", everyone=True)
    idle = connect(start, server, *credentials, source="127.0.0.2")
    assert connect(start, server, source="127.0.0.2").input.read() == b""
    server.wait_log("connections_per_address", msg="LDAP connection refused")
    silent, slow = connect(start, server, source="127.0.0.3"), connect(start, server, "", "", source="127.0.0.4")
    silent.sock.sendall(b"\x16\x03\x01")  # the start of a TLS handshake
    slow.sock.sendall(slow.message(search_request())[:-1])
    assert silent.input.read() == b"" and "first_message_timeout" in slow.disconnection().text
    with closing(Ldap(server, source="127.0.0.5")) as hasty:  # It leaves while its password is being checked.
        hasty.sock.sendall(hasty.message(bind_request(ANN, "wrong")) * 2)
    eventually(lambda: metric(server, "herald_ldap_connections") == 1, "only the idle connection is left")
    assert idle.who_am_i() == f"dn:{credentials[0]}"
    idle.sock.sendall(idle.message(bind_request(ANN, "wrong")))
    server.signal(signal.SIGTERM)
    assert server.wait_exit() == 0 and b"1.3.6.1.4.1.1466.20036" not in idle.input.read()


def test_a_stopping_server_closes_connections_without_a_notice_that_clients_would_take_for_a_result(start):
    server = start(**OPTIONS, tls="auto")
    credentials = Directory(server).add_app("mail", everyone=True)
    idle = [connect(start, server, *credentials), connect(start, server, *credentials, tls=trusting()), connect(start, server)]
    assert [len(connection.search(scope="base", base="").entries) for connection in idle] == [1, 1, 1]
    server.stop()
    assert [connection.input.read() for connection in idle] == [b"", b"", b""]


def test_a_connection_may_wait_before_its_first_request(start):
    server = start(**OPTIONS, first_message_timeout="300ms", tls="auto", shards=1)
    unused = [connect(start, server), connect(start, server, tls=trusting())]
    slow = connect(start, server)
    slow.sock.sendall(b"\x30")
    assert "first_message_timeout" in slow.disconnection().text
    assert [connection.who_am_i() for connection in unused] == ["", ""]


def test_the_oldest_unbound_connection_gives_way_at_a_limit(start):
    server = start(**OPTIONS, max_connections=5, connections_per_address=3)
    directory = staffed(server)
    user = connect(start, server, ANN, directory.password, source="127.0.0.2")
    oldest = connect(start, server, source="127.0.0.3")
    older, newer = (connect(start, server, "", "", source="127.0.0.2") for _ in range(2))
    app = connect(start, server, *directory.app, source="127.0.0.2")
    assert older.input.read() == b"" and oldest.who_am_i() == newer.who_am_i() == ""
    server.wait_log("limit=connections_per_address")
    connect(start, server, *directory.app, source="127.0.0.4")
    assert metric(server, "herald_ldap_connections") >= 3  # An HTTP client is admitted too.
    assert oldest.input.read() == b"" and user.who_am_i() and app.who_am_i()


def test_an_idle_connection_gives_way_once_its_bind_is_revoked(start):
    server = start(**OPTIONS, connections_per_address=3, forwarded_from="127.0.0.1")
    directory = staffed(server)
    kept, user, app = (connect(start, server, *credentials, source="127.0.0.2") for credentials in (
        directory.app, (ANN, directory.password), directory.add_app("old", everyone=True)))

    def is_admitted():
        with suppress(ValueError, ConnectionError):  # A refused connection is closed without a response.
            return connect(start, server, *directory.app, source="127.0.0.2")

    assert not is_admitted()
    directory.change_user("ann", disabled=True)
    eventually(is_admitted, "a new connection replaces the user's")
    assert user.input.read() == b""
    directory.app_command("secret", name="old")
    eventually(is_admitted, "a new connection replaces the application's")
    assert app.input.read() == b"" and kept.who_am_i()


def test_a_remote_client_without_tls_is_told_to_use_it(start):
    with network(0):
        server = start(**OPTIONS, tls="auto")
        plain = connect(start, server, source=HOME)
        plain.sock.sendall(plain.message(bind_request(ANN, "wrong")))
        assert plain.disconnection().code == 13 and server.count_log("login_failed") == 0
        assert connect(start, server, source=HOME, tls=trusting()).who_am_i() == ""


def test_the_proxy_protocol_names_the_client_and_sighup_renews_the_certificate(start, tmp_path):
    certificate, key = make_certificate(tmp_path)
    server = start(**OPTIONS, tls="file", tls_certificate=certificate, tls_key=key, proxy_from="127.0.0.2")
    old = trusting(certificate)
    proxied = connect(start, server, source="127.0.0.2", tls=old, preamble=b"PROXY TCP4 192.0.2.7 192.0.2.1 5000 636\r\n")
    assert proxied.bind("cn=x", "wrong") == 49
    server.wait_log("event=login_failed address=192.0.2.7 ")
    make_certificate(tmp_path)
    server.signal(signal.SIGHUP)
    server.wait_log(msg="configuration reloaded")
    assert connect(start, server, tls=trusting(certificate)).who_am_i() == proxied.who_am_i() == ""
    with pytest.raises(ssl.SSLError):
        Ldap(server, tls=old)


@pytest.mark.long
def test_large_results_are_sent_in_steps_and_can_be_abandoned_or_revoked(start):
    server = start(**OPTIONS, shards=1)
    directory = Directory(server)
    logins = [f"user{number:04}" for number in range(CROWD)]
    rows = "login,name,groups\n" + "".join(f"{login},{'N' * 250},crowd\n" for login in logins)
    directory.import_users(rows)
    credentials = directory.add_app("mail", groups=["crowd"])
    app, other = connect(start, server, *credentials), connect(start, server, *credentials)
    assert sorted(app.search(f"(memberOf={group_dn('crowd')})", "1.1").names) == logins
    assert sorted(app.search("(member=*)", "member").entries[0][1]["member"]) == list(map(user_dn, logins))

    # This filter takes thousands of queries per entry, so the search would run for many seconds.
    endless = "(!(|" + f"(memberOf={group_dn('none')})" * 1000 + "(uid=user*)))"
    app.sock.sendall(app.message(search_request(endless, base=PEOPLE)))
    assert app.receive()[1][0] == 0x64  # the entry ou=people
    assert other.search("(uid=user0001)").names == ["user0001"]
    app.sock.sendall(app.message(integer(app.number, 0x50)))
    assert app.who_am_i()
    assert app.search(endless, time_limit=1).code == 3

    # The client does not read, so the server must stop long before it has produced all 250 MB.
    before = metric(server, "herald_ldap_entries_total")
    app.sock.sendall(b"".join(app.message(search_request("(uid=*)")) for _ in range(100)))
    counts = [before]
    eventually(lambda: counts.append(metric(server, "herald_ldap_entries_total")) or before < counts[-2] == counts[-1],
               "the server pauses")
    directory.app_command("secret", name="mail")
    codes = [app.result().code for _ in range(100)]
    assert codes == sorted(codes) and codes.count(50) >= 90


@pytest.mark.long
@needs_etcd
def test_binds_and_paging_across_nodes_and_without_quorum(start, tmp_path):
    cluster = Cluster(start, tmp_path)
    nodes = [cluster.found(**OPTIONS), cluster.join(**OPTIONS), cluster.join(**OPTIONS)]
    cluster.await_ready()
    cluster.await_voters(3)
    directory = staffed(nodes[0])
    first, second = connect(start, nodes[0], *directory.app), connect(start, nodes[1], *directory.app)
    for _ in range(20):  # The second node often lags behind the write that the first has just acknowledged.
        directory.app = directory.app[0], directory.app_command("secret", name="mail")["client_secret"]
        assert second.bind(*directory.app) == 0
    directory.add_user("bob", "staff")
    assert second.bind(user_dn("bob"), directory.password) == first.bind(*directory.app) == second.bind(*directory.app) == 0
    page = first.ask(search_request("(uid=*)"), paging(1))
    assert page.names + second.ask(search_request("(uid=*)"), paging(1, page.cookie)).names == ["ann", "bob"]
    cluster.kill(0)
    cluster.kill(2)
    assert second.bind(ANN, directory.password) == second.bind(*directory.app) == 0
    assert second.search("(uid=*)", base=BASE).names == ["ann", "bob"]
