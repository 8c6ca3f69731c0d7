"""The LDAP server's protocol, entries and filters, on one directory that no test changes."""

import random
import re
import socket
import ssl
from contextlib import closing

import ldap3
import pytest
from herald_harness import Http, Server, trusting
from herald_harness.directory import (BASE, GROUPS, OPTIONS, PAGED, PEOPLE, WHO_AM_I, Directory, Ldap, bind_request, control_of,
                                      element, elements, group_dn, integer, paging, search_request, string, user_dn)
from herald_harness.http import local_token

ODD = '#a,b*+"\\<>;=('  # a login with every character that DNs or filters escape
ODD_RDN = r"\23a\2Cb*\2B\22\5C\3C\3E\3B\3D("
USERS = ["ann", "bob", ODD_RDN, "strasse"]
ANN, STAFF = user_dn("ann"), group_dn("Staff")
ALL_BITS, ANY_BIT = "userAccountControl:1.2.840.113556.1.4.803", "userAccountControl:1.2.840.113556.1.4.804"


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("ldap") / "data", **OPTIONS, tls="auto")
    made = Directory(server)
    made.add_groups("Staff", "r,d", "empty")
    made.add_user("Ann", "Staff", "r,d", name="Ann  Marie Müller", email="Ann@Example.org", email_verified=True)
    made.add_user("bob", "Staff", email="bob@example.org")
    made.add_user(ODD, "Staff", name="Odd")
    made.add_user("Straße", "Staff", signs_in=False, name="Zoe Zed")
    made.add_user("outsider", "r,d", email="outsider@example.org", email_verified=True)
    made.add_user("gone", "Staff", disabled=True)
    made.app = made.add_app("mail", groups=["Staff"])
    made.web_app = made.add_app("wiki", everyone=True, directory=False, redirect_uris=["https://wiki.example.org/"])
    yield made
    server.finish()


@pytest.fixture
def anonymous(directory):
    with closing(Ldap(directory.server)) as connection:
        yield connection


@pytest.fixture
def app(directory):
    with closing(Ldap(directory.server)) as connection:
        assert connection.bind(*directory.app) == 0
        yield connection


# --- operations ---------------------------------------------------------------------------------------------

def test_unsupported_requests_get_their_result_code_and_keep_the_connection(app):
    writes = {0x66: 0x67, 0x68: 0x69, 0x4a: 0x6b, 0x6c: 0x6d}
    for request, response in writes.items():
        result = app.ask(element(request, string(ANN)))
        assert (result.tag, result.code) == (response, 53) and "read-only" in result.text
    for oid in "1.3.6.1.4.1.1466.20037", "1.3.6.1.4.1.4203.1.11.1":  # StartTLS and Password Modify
        assert app.ask(element(0x77, element(0x80, oid))).code == 2
    assert app.ask(search_request(), control_of("1.2.3", True)).code == 12
    assert app.ask(element(0x77, element(0x80, WHO_AM_I)), paging(1)).code == 12
    assert app.ask(search_request("(uid=ann)"), control_of("1.2.3", False)).names == ["ann"]
    assert app.search(scope="unknown").code == 2
    assert app.search(size_limit=-1).code == 2
    assert app.search(base="not a dn").code == 34
    assert app.ask(element(0x60, integer(3), string(""), element(0xa3, string("PLAIN")))).code == 7
    assert app.ask(bind_request("", "", version=2)).code == 2


def test_unbind_closes_the_connection_and_abandon_gets_no_response(app):
    app.sock.sendall(app.message(integer(1, 0x50)))
    assert app.who_am_i()
    app.sock.sendall(app.message(element(0x42)) + app.message(search_request()))
    assert app.input.read() == b""


def test_requests_are_served_in_order_when_pipelined_split_or_followed_by_eof(directory, anonymous):
    requests = [bind_request(ANN, directory.password), search_request("(uid=*)"), bind_request(*directory.app),
                search_request("(uid=*)")]
    data = b"".join(map(anonymous.message, requests))
    anonymous.sock.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for byte in data:
        anonymous.sock.sendall(bytes([byte]))
    anonymous.sock.sendall(b"".join(map(anonymous.message, requests)))
    anonymous.sock.shutdown(socket.SHUT_WR)
    results = [anonymous.result() for _ in range(8)]
    assert [(result.number, result.code, result.names) for result in results] == [
        (number + 1, 0, names) for number, names in enumerate([[], ["ann"], [], USERS] * 2)]
    assert anonymous.input.read() == b""


@pytest.mark.parametrize("data", [
    b"GET / HTTP/1.1\r\n\r\n", b"\x30\x80\x02\x01\x01\x42\x00\x00\x00", b"\x30\x00", b"\x30\x03\x02\x05\x01",
    element(0x30, integer(0), element(0x42)), element(0x30, integer(1 << 40), element(0x42)),
    element(0x30, integer(1), element(0x61)), element(0x30, integer(1), element(0x63, string(BASE))),
    element(0x30, integer(1), search_request(), element(0xa0, control_of(PAGED, False, b"junk")))], ids=range(9))
def test_a_malformed_message_ends_the_connection_with_a_notice(anonymous, data):
    anonymous.sock.sendall(data)
    assert anonymous.disconnection().code == 2


def test_a_request_that_lacks_its_last_fields_is_not_served(directory):
    compare = element(0x6e, string(ANN), element(0x30, string("uid"), string("ann")))
    for request in bind_request(*directory.app), search_request(), compare, element(0x77, element(0x80, WHO_AM_I)):
        [(tag, body)] = elements(request)
        fields = [element(*field) for field in elements(body)]
        for count in range(len(fields)):
            with closing(Ldap(directory.server)) as connection:
                connection.sock.sendall(connection.message(element(tag, *fields[:count])))
                assert connection.disconnection().code == 2


@pytest.mark.parametrize("name", ["#", "#04", "#0481", "#0404616e6e", "#0403616e6ex", "ann\0", "ann,ou=x", "ann" + " " * 5000],
                         ids=range(8))
def test_a_malformed_name_does_not_bind_as_the_user_whom_it_resembles(directory, anonymous, name):
    assert (anonymous.bind(user_dn(name), directory.password), anonymous.who_am_i()) == (49, "")


def test_a_user_cannot_find_a_foreign_group_by_its_members(directory, anonymous):
    assert anonymous.bind(user_dn("bob"), directory.password) == 0
    result = anonymous.search("(member=*)", base=group_dn(r"r\2Cd"), scope="base")
    assert (result.code, result.entries) == (32, [])


def test_a_request_may_have_64_kib_and_a_longer_one_is_refused_by_its_header(app):
    overhead = len(app.message(search_request(f"(uid={'x' * 60000})"))) - 60000
    assert app.search(f"(uid={'x' * (65536 - overhead)})").code == 0
    app.sock.sendall(app.message(search_request(f"(uid={'x' * (65537 - overhead)})"))[:5])
    assert "64 KiB" in app.disconnection().text


def test_a_filter_may_have_32_levels(app):
    assert app.search("(&" * 31 + "(uid=ann)" + ")" * 31).names == ["ann"]
    for levels in 32, 5000:
        result = app.search("(&" * levels + "(uid=ann)" + ")" * levels)
        assert result.code == 2 and "32 levels" in result.text
    assert app.search(element(0xa2)).code == 2


def test_tls_1_2_works_only_on_the_ldap_port_and_only_with_strong_ciphers(directory):
    for version in ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3:
        context = trusting()
        context.maximum_version = version
        with closing(Ldap(directory.server, tls=context)) as connection:
            assert connection.bind(*directory.app) == 0 and connection.search("(uid=*)").names == USERS
    context.maximum_version = ssl.TLSVersion.TLSv1_2
    with pytest.raises(ssl.SSLError):
        Http(directory.server, tls=context)
    context.set_ciphers("ECDHE-ECDSA-AES128-SHA256")
    with pytest.raises(ssl.SSLError):
        Ldap(directory.server, tls=context)


# --- binds and visibility -----------------------------------------------------------------------------------

def test_every_failed_bind_gets_the_same_response_and_leaves_the_connection_anonymous(directory, app):
    password, secret = directory.password, directory.app[1]
    attempts = [(ANN, "wrong"), (user_dn("nobody"), password), (user_dn("gone"), password), (user_dn("outsider"), password),
                (user_dn("strasse"), password), (user_dn("ann@example.org"), password), (user_dn("ann\\00"), password),
                ("ann", password), ("", password), ("uid=ann,ou=people,dc=other", password), (STAFF, password), (ANN, secret),
                (directory.app[0], "wrong"), (f"cn=nothing,ou=apps,{BASE}", secret), directory.web_app]
    for dn, attempt in attempts:
        assert app.bind(*directory.app) == 0
        result = app.ask(bind_request(dn, attempt))
        assert (result.code, result.matched, result.text) == (49, "", "unknown DN or wrong password"), dn
        assert app.who_am_i() == "" and app.search().code == 50


def test_a_dn_with_an_empty_password_is_refused(directory, app):
    for dn in ANN, directory.app[0], user_dn("nobody"):
        assert app.bind(*directory.app) == 0
        assert app.bind(dn, "") == 53 and app.who_am_i() == ""
    assert app.bind(*directory.app) == 0
    assert app.ask(bind_request(*directory.app), control_of("1.2.3", True)).code == 12 and app.who_am_i() == ""
    assert app.bind(*directory.app) == 0
    assert app.bind("", "") == 0 and app.who_am_i() == ""


def test_anonymous_clients_read_only_the_root_dse(anonymous):
    ((dn, root),) = anonymous.search("(objectClass=*)", "*", "+", base="", scope="base").entries
    assert dn == "" and root.items() >= {
        "namingContexts": [BASE], "supportedLDAPVersion": ["3"], "supportedControl": [PAGED], "supportedExtension": [WHO_AM_I],
        "subschemaSubentry": ["cn=subschema"]}.items()
    for base in "", BASE, ANN, user_dn("nobody"), "cn=subschema":
        result = anonymous.search(base=base)
        assert (result.code, result.entries) == (50, [])
    assert anonymous.compare(ANN, "uid", "ann") == 50
    assert anonymous.ask(search_request(), paging(9, (3).to_bytes(8) + bytes(24))).code == 50


def test_a_user_sees_only_their_own_entry_and_groups(directory, anonymous):
    assert anonymous.bind("UID = ANN , OU=People, DC=Example,DC=org", directory.password) == 0
    assert anonymous.who_am_i() == f"dn:{ANN}"
    assert anonymous.search().names == ["example", "people", "groups", "ann", "Staff", r"r\2Cd"]
    assert anonymous.search(f"(|(uid=bob)(member={user_dn('bob')})(cn=empty))").names == []
    for dn in user_dn("bob"), group_dn("empty"):
        assert anonymous.search(base=dn, scope="base").code == 32 and anonymous.compare(dn, "cn", "x") == 32


def test_a_user_is_the_only_visible_member_of_their_groups(directory, anonymous):
    bob, foreign = user_dn("bob"), group_dn(r"r\2Cd")
    assert anonymous.bind(bob, directory.password) == 0
    own = [(STAFF, {"member": [bob], "uniqueMember": [bob]})]
    assert anonymous.search("(&)", "member", "uniqueMember", base=STAFF, scope="base").entries == own
    for query in f"(member={bob})", f"(uniqueMember={bob})", "(member=*)", "(|(cn=staff)(cn=r,d))", "(cn=*)", \
                 f"(entryUUID={directory.groups['Staff']})", f"(!(member={ANN}))":
        assert anonymous.search(query, "member", "uniqueMember", base=GROUPS, scope="one").entries == own, query
    for query in f"(member={ANN})", f"(&(cn=staff)(uniqueMember={ANN}))", f"(entryUUID={directory.groups['r,d']})":
        assert anonymous.search(query).names == [], query
    assert anonymous.search(f"(memberOf={STAFF})").names == ["bob"]
    assert [anonymous.compare(STAFF, "member", dn) for dn in (bob, ANN, user_dn("nobody"))] == [6, 5, 5]
    assert anonymous.compare(foreign, "member", ANN) == anonymous.search(base=foreign).code == 32
    assert anonymous.bind(ANN, directory.password) == 0
    request = search_request(f"(|(cn=r,d)(member={ANN}))", "member")
    first = anonymous.ask(request, paging(1))
    second = anonymous.ask(request, paging(1, first.cookie))
    assert first.entries + second.entries == [(dn, {"member": [ANN]}) for dn in (STAFF, foreign)] and second.cookie == b""


def test_an_application_sees_all_groups_but_only_the_enabled_users_that_it_admits(directory, app):
    assert app.who_am_i() == f"dn:cn=mail,ou=apps,{BASE}"
    assert app.search().names == ["example", "people", "groups", *USERS, "Staff", r"r\2Cd", "empty"]
    assert app.search("(cn=r,d)", "member").entries[0][1] == {"member": [ANN]}
    for login in "outsider", "gone":
        terms = f"(uid={login})(mail={login}@example.org)(entryUUID={directory.users[login]})(member={user_dn(login)})"
        assert app.search(f"(|{terms})").names == app.search(f"(!(!(|{terms})))").names == []
        hidden, missing = app.search(base=user_dn(login)), app.search(base=user_dn("nobody"))
        assert (hidden.code, hidden.matched, hidden.text) == (32, PEOPLE, missing.text)
        assert app.compare(STAFF, "member", user_dn(login)) == app.compare(group_dn("r\\,d"), "member", user_dn(login)) == 5


# --- entries ------------------------------------------------------------------------------------------------

def test_the_attributes_of_users_and_groups(directory, app):
    entries = dict(app.search().entries)
    classes = ["top", "person", "organizationalPerson", "inetOrgPerson"]
    assert entries[ANN] == {
        "objectClass": classes, "uid": ["ann"], "cn": ["ann"], "displayName": ["Ann  Marie Müller"], "givenName": ["Ann  Marie"],
        "sn": ["Müller"], "mail": ["Ann@Example.org"], "memberOf": [STAFF, group_dn(r"r\2Cd")]}
    assert entries[user_dn("bob")] == {
        "objectClass": classes, "uid": ["bob"], "cn": ["bob"], "displayName": ["bob"], "sn": ["bob"], "memberOf": [STAFF]}
    members = [user_dn(login) for login in USERS]
    assert entries[STAFF] == {
        "objectClass": ["top", "groupOfNames", "groupOfUniqueNames"], "cn": ["Staff"], "member": members, "uniqueMember": members}
    assert set(entries[group_dn("empty")]) == {"objectClass", "cn"}
    assert entries[BASE] == {"objectClass": ["top", "domain"], "dc": ["example"]}
    assert entries[GROUPS] == {"objectClass": ["top", "organizationalUnit"], "ou": ["groups"]}
    for query, uuid in ("(uid=ann)", directory.users["Ann"]), ("(cn=staff)", directory.groups["Staff"]):
        operational = app.search(query, "+").entries[0][1]
        assert set(operational) == {"entryDN", "entryUUID", "createTimestamp", "modifyTimestamp", "subschemaSubentry"}
        assert operational["entryUUID"] == [uuid] and re.fullmatch(r"20\d{12}Z", operational["modifyTimestamp"][0])


def test_attribute_lists(app):
    def returned(*attributes, **options):
        return app.search("(uid=ann)", *attributes, **options).entries[0][1]

    assert set(returned("MAIL", "surname", "2.5.4.3", "entryuuid", "userPassword", "mail")) == {"mail", "sn", "cn", "entryUUID"}
    assert returned("1.1") == {} and set(returned("1.1", "uid")) == {"uid"}
    assert returned("*") == returned() and returned("*", "+") == returned("*") | returned("+")
    assert returned("uid", "memberOf", types_only=True) == {"uid": [], "memberOf": []}


def test_special_characters_in_dns_are_escaped_and_compared_decoded(directory, app):
    for spelling in ODD_RDN, r"\#A\,B*\+\"\\\<\>\;=(", "#040d" + ODD.encode().hex():
        assert app.search(base=user_dn(spelling), scope="base").entries[0][1]["uid"] == [ODD]
        assert app.compare(STAFF, "uniqueMember", user_dn(spelling)) == 6
    assert app.search(base=f"userid=STRA\\C3\\9FE,2.5.4.11=people,{BASE}").names == ["strasse"]
    assert app.search("(uid=*\\2a*)").names == [ODD_RDN] and app.search("(uid=\\2a)").names == []
    for invalid in "uid=a\\", "uid=a\\zz", "uid=a,", "=a", "uid=\\ff", 'uid=a"b':
        assert app.search(base=invalid).code == 34, invalid
    assert app.search(base=f"uid=ann\\2Cou=people,{BASE}").code == 32
    assert app.bind(user_dn(ODD_RDN), directory.password) == 0 and app.who_am_i() == f"dn:{user_dn(ODD_RDN)}"


def test_scopes_and_missing_bases(app):
    assert app.search(scope="base").names == ["example"]
    assert app.search(scope="one").names == ["people", "groups"]
    assert app.search(base=PEOPLE, scope="one").names == app.search(base=PEOPLE, scope="children").names == USERS
    assert app.search(base=GROUPS).names == ["groups", "Staff", r"r\2Cd", "empty"]
    assert app.search(base=ANN).names == ["ann"] and app.search(base=ANN, scope="one").names == []
    for base, matched in {"dc=org": "", "": "", "xdc=example,dc=org": "", f"ou=x,{BASE}": BASE, f"cn=mail,ou=apps,{BASE}": BASE,
                          f"cn=ann,{PEOPLE}": PEOPLE, group_dn("nothing"): GROUPS}.items():
        result = app.search(base=base)
        assert (result.code, result.matched) == (32, matched), base


def test_ldap3_parses_the_schema_and_every_entry_conforms_to_it(directory, app):
    connection = directory.ldap3(*directory.app)
    schema = connection.server.schema
    assert connection.server.info.naming_contexts == [BASE]
    assert connection.extend.standard.who_am_i() == f"dn:{directory.app[0]}"
    found = connection.extend.standard.paged_search(BASE, "(objectClass=person)", attributes=[ldap3.ALL_ATTRIBUTES],
                                                    paged_size=1, generator=False)
    assert {entry["dn"] for entry in found} == set(map(user_dn, USERS))
    connection.unbind()
    for dn, entry in app.search("(objectClass=*)", "*", "+").entries + app.search("(&)", "*", "+", base="cn=subschema").entries:
        classes = [schema.object_classes[name] for name in entry["objectClass"]]
        required = {name for one in classes for name in one.must_contain}
        allowed = required | {name for one in classes for name in one.may_contain}
        assert required <= set(entry), dn
        for name, values in entry.items():
            assert name in allowed or schema.attribute_types[name].no_user_modification, (dn, name)
            assert len(values) == 1 or not schema.attribute_types[name].single_value


def test_compare(app):
    assert app.compare(ANN, "MAIL", "ann@example.ORG") == app.compare(ANN, "memberOf", STAFF.upper()) == 6
    assert app.compare(STAFF, "member", ANN) == 6 and app.compare(group_dn("empty"), "member", ANN) == 5
    assert app.compare(ANN, "uid", "bob") == 5
    assert app.compare(user_dn("bob"), "mail", "bob@example.org") == 16
    assert app.compare(ANN, "userPassword", "x") == 16 and app.compare(ANN, "shoeSize", "x") == 17
    assert app.compare("cn=subschema", "objectClasses", "top") == 18
    assert app.compare(STAFF, "member", "ann") == 21


def test_lldaps_spellings_of_dns_work_in_binds_and_memberships_and_change_no_response(directory, app, anonymous):
    ann, staff = f"CN=Ann, {PEOPLE}", f"UID=staff, {GROUPS}"
    assert anonymous.bind(ann, directory.password) == 0 and anonymous.who_am_i() == f"dn:{ANN}"
    for dn in f"cn=gone,{PEOPLE}", f"cn=outsider,{PEOPLE}", f"cn=Odd,{PEOPLE}", f"sn=ann,{PEOPLE}", f"uid=ann,{GROUPS}":
        assert anonymous.bind(dn, directory.password) == 49, dn
    assert anonymous.bind(f"uid=mail,ou=apps,{BASE}", directory.app[1]) == 49
    for query in "(memberOf={staff})", "(!(memberOf={staff}))", "(member={ann})", "(&(uid=bob)(memberOf={staff}))":
        found = app.search(query.format(ann=ann, staff=staff)).entries
        assert found and found == app.search(query.format(ann=ANN, staff=STAFF)).entries, query
    assert app.search(f"(|(memberOf={staff})(memberOf={STAFF}))").names == USERS
    assert app.search(f"(|(memberOf=uid=empty,{GROUPS})(memberOf=uid=staff,{PEOPLE})(member=cn=outsider,{PEOPLE}))").names == []
    assert [app.compare(ANN, "memberOf", dn) for dn in (staff, f"uid=empty,{GROUPS}")] == [6, 5]
    assert app.compare(STAFF, "member", ann) == 6


# --- filters and paging -------------------------------------------------------------------------------------

def test_filters(directory, app):
    modified = app.search("(uid=ann)", "modifyTimestamp").entries[0][1]["modifyTimestamp"][0]
    expected = {
        "(uid=ANN)": ["ann"], "(cn= ann )": ["ann"], "(uid~=ann)": ["ann"], "(uid=STRAßE)": ["strasse"], "(uid=ann\\00)": [],
        "(mail=ann@example.org)": ["ann"], "(mail=bob@example.org)": [], "(mail=*)": ["ann"],
        f"(entryUUID={directory.users['bob'].upper()})": ["bob"], f"(memberOf=CN=R\\5c,D, {GROUPS})": ["ann"],
        "(displayName=ann marie mu\u0308ller)": ["ann"], "(displayName=a*MAR*ler)": ["ann"], "(displayName=* zed)": ["strasse"],
        "(uid=an*nn)": [], "(uid=*s*s*s*)": ["strasse"], "(uid=*s*s*s*s*)": [],
        "(uid>=bob)": ["bob", "strasse"], "(sn<=Müller)": ["ann", "bob"], "(objectClass=2.5.6.6)": USERS,
        "(&(uid=*)(!(givenName=*)))": ["bob", ODD_RDN], "(&)": USERS, "(|)": [], "(!(objectClass=computer))": USERS,
        "(modifyTimestamp>=20000101000000Z)": USERS, "(modifyTimestamp<=2000010100+0130)": [],
        "(modifyTimestamp>=00000101000000Z)": USERS, "(modifyTimestamp<=99991231235959-1200)": USERS,
        f"(&(uid=ann)(modifyTimestamp={modified[:-1]}.0+0000))": ["ann"],
        f"(&(uid=ann)(modifyTimestamp>={modified[:-1]}.5Z))": [],
        f"(&(uid=ann)(modifyTimestamp>={modified[:-1]}+0100)(modifyTimestamp<={modified[:-1]}-0100))": ["ann"]}
    for undefined in "(x=1)", "(x=*)", "(cn;binary=ann)", "(uid:=ann)", "(memberOf=*a*)", "(entryUUID=1)", "(uid=\\ff)", \
                     "(modifyTimestamp>=today)":
        expected |= {undefined: [], f"(!{undefined})": [], f"(|{undefined}(uid=bob))": ["bob"],
                     f"(!(&{undefined}(!(uid=bob))))": ["bob"]}
    assert {query: app.search(query, base=PEOPLE, scope="one").names for query in expected} == expected
    assert app.search(f"(&(objectClass=groupOfNames)(member={ANN}))").names == ["Staff", r"r\2Cd"]
    assert app.search("(&(cn=*)(!(member=*)))", base=GROUPS).names == ["empty"]


def test_entry_dn_can_be_read_searched_and_compared(app):
    for dn, entry in app.search("(&)", "entryDN").entries:
        assert entry == {"entryDN": [dn]} and app.compare(dn, "entryDN", dn.upper()) == 6
        assert app.search(element(0xa3, string("entryDN"), string(dn.upper())), "1.1").entries == [(dn, {})]
    assert app.search(f"(entryDN={user_dn('outsider')})").names == []


def test_standard_attributes_are_declared_and_terms_with_them_are_false(directory, app):
    for term in "(pwdAccountLockedTime=*)", "(pwdAccountLockedTime=000001010000Z)", "(nsAccountLock=TRUE)", "(shadowExpire>=0)", \
                "(userAccountControl:=2)", "(description=*a*)", "(jpegPhoto=\\ff)", f"(manager={ANN})", \
                "(lockoutTime>=1)", "(userAccountControl=514)", f"({ALL_BITS}:=2)", f"({ALL_BITS}:=16)", f"({ANY_BIT}:=18)":
        assert app.search(term).names == [] and app.search(f"(&(uid=*)(!{term}))").names == USERS, term
    connection = directory.ldap3(*directory.app)
    assert connection.search(BASE, "(|(uid=ann)(objectClass=posixAccount))", attributes=["uid", "description", "jpegPhoto"])
    assert [entry.description.values for entry in connection.entries] == [[]]
    schema = connection.server.schema
    connection.unbind()
    for one in schema.object_classes.values():
        assert all(name in schema.attribute_types for name in one.must_contain + one.may_contain), one


@pytest.mark.parametrize("term", [
    "(name=ann)", "(name=a*)", "(name=*)", "(name>=a)", "(name:=ann)", "(2.5.4.41~=ann)", f"(distinguishedName={ANN})",
    "(distinguishedName=*ou=people*)", "(gecos=Odd)", "(memberUid=ann)", "(userPassword=*)", "(userAccountControl=*)",
    "(userAccountControl=512)", "(userAccountControl>=2)", f"({ALL_BITS}:=512)", f"({ALL_BITS}:=x)", f"({ANY_BIT}:=514)",
    "(userAccountControl:1.2.3:=2)"])
def test_a_term_that_could_be_true_on_another_server_matches_nothing_even_under_not(app, term):
    assert app.search(f"(|{term}(!{term})(uid=bob))").names == ["bob"]


def test_indexes_and_pages_return_exactly_what_a_scan_returns(directory, app):
    terms = ["(uid=ann)", "(cn=ann)", "(uid=bob)", "(uid=gone)", "(cn=staff)", "(mail=ann@example.org)", f"(memberOf={STAFF})",
             f"(memberOf=cn=r\\5c2Cd,{GROUPS})", f"(member={ANN})", f"(uniqueMember={user_dn('outsider')})", "(uid=ann\\00)",
             f"(entryUUID={directory.groups['r,d']})", "(objectClass=person)", "(objectClass=groupOfNames)", "(x=1)", "(cn=*a*)",
             f"(entryDN={ANN})", f"(entryDN={STAFF})", f"(entryDN={PEOPLE})", "(description=x)",
             f"(memberOf=uid=staff,{GROUPS})", f"(member=cn=ann,{PEOPLE})", f"(entryDN=cn=ann,{PEOPLE})"]
    dice = random.Random(1)

    def generate(depth):
        if depth == 0 or dice.random() < 0.2:
            return dice.choice(terms)
        operator = dice.choice("&|||!")
        return f"({operator}{''.join(generate(depth - 1) for _ in range(1 if operator == '!' else dice.randrange(4)))})"

    for _ in range(150):
        query = generate(dice.randrange(1, 4))
        indexed = app.search(query, "1.1").names
        assert sorted(indexed) == sorted(app.search(f"(!(!{query}))", "1.1").names), query
        pages = [app.ask(search_request(query, "1.1"), paging(2))]
        while pages[-1].cookie:
            pages.append(app.ask(search_request(query, "1.1"), paging(2, pages[-1].cookie)))
        assert [page.names for page in pages] == [indexed[at:at + 2] for at in range(0, len(indexed) or 1, 2)], query
        assert pages[-1].cookie == b""


def test_size_limits_and_paging_errors(app):
    request = search_request("(uid=*)", size_limit=3)
    assert app.search("(uid=*)", size_limit=4).code == 0
    result = app.ask(request)
    assert (result.code, result.names, result.cookie) == (4, USERS[:3], None)
    first = app.ask(request, paging(2))
    second = app.ask(request, paging(2, first.cookie))
    assert (first.code, second.code, first.names + second.names, second.cookie) == (0, 4, USERS[:3], b"")
    given_up = app.ask(request, paging(0, first.cookie))
    assert (given_up.code, given_up.names, given_up.cookie) == (0, [], b"")
    for cookie in b"short", b"\xff" * 32:
        assert app.ask(request, paging(2, cookie)).code == 53
    # A forged cookie returns only entries that match the filter.
    assert app.ask(search_request("(uid=ann)"), paging(2, (3).to_bytes(8) + (7).to_bytes(8) + bytes(16))).names == ["ann"]


def test_metrics_count_connections_results_and_entries(directory, app):
    def metrics():
        with Http(directory.server) as http:
            text = http.get("/metrics", token=local_token(http.server)).body.decode()
        return {name: int(value) for name, value in re.findall(r"(?m)^herald_ldap_(\S+) (\d+)$", text)}

    before = metrics()
    app.search("(uid=*)", size_limit=2)
    after, limited = metrics(), 'requests_total{operation="search",result="4"}'
    assert after["connections"] >= 1 and after["entries_total"] == before["entries_total"] + 2
    assert after[limited] == before.get(limited, 0) + 1
