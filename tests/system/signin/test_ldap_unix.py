"""The LDAP subtree ou=unix, with the requests that SSSD and nslcd send."""

import pytest
from herald_harness.directory import BASE, OPTIONS, PEOPLE, Ldap, bind_request, group_dn, paging, search_request, user_dn
from herald_harness.factors import ADDRESS, Site, credentials_of
from herald_harness.ssh_keys import new_key
from herald_harness.unix import UNIX, add_unix, unix_dn

INVALID_CREDENTIALS, NO_SUCH_OBJECT, NO_ACCESS = 49, 32, 50


class Hosts(Site):
    """Ann, Bob and Dora are admitted, but Dora has no Unix account. Carl has one, and is not admitted."""

    def __init__(self, start, **options):
        super().__init__(start(address=ADDRESS, **OPTIONS, **options), ADDRESS)
        self.keep = start.keep
        self.ann = self.add_user("Ann", name="Ann: Lée")
        self.bob, self.carl, self.dora = map(self.add_user, ["bob", "carl", "dora"])
        self.devs, ops = self.add_group(self.ann, self.bob, self.dora), self.add_group(self.ann, self.carl)
        for fields in ({"user": "ann", "name": "alee"}, {"user": "bob"}, {"user": "carl"},
                       {"group": self.devs["uuid"], "name": "devs"}, {"group": ops["uuid"], "name": "ops", "id": 3000}):
            add_unix(self, **fields)
        self.host = self.application("servers", unix=True, groups=[self.devs["uuid"]])

    def connect(self, *credentials):
        connection = self.keep(Ldap(self.server))
        assert not credentials or connection.bind(*credentials) == 0
        return connection

    def application(self, name, **settings):
        app = self.control("app_add", body={"name": name} | settings)
        return self.connect(app["bind_dn"], app["client_secret"])

    def find(self, query):
        return self.host.search(query, base=UNIX).names

    def values(self, query, attribute):
        ((_, entry),) = self.host.search(query, attribute, base=UNIX).entries
        return entry.get(attribute, [])


@pytest.fixture
def site(start):
    return Hosts(start)


def test_a_host_finds_admitted_users_and_their_groups_by_name_number_and_member(site):
    keys = [new_key(), new_key()]
    for key in keys:
        site.add(site.ann, site.sign_in(site.ann), "ssh_key", label="Laptop", key=f"{key} ann@laptop")
    site.enrol(site.ann)
    assert site.host.search("(uid=ALEE)", "*", "modifyTimestamp", base=UNIX).entries == [(unix_dn("alee"), {
        "objectClass": ["top", "account", "posixAccount", "ldapPublicKey"], "uid": ["alee"], "cn": ["alee"],
        "uidNumber": ["20000"], "gidNumber": ["20000"], "homeDirectory": ["/home/alee"], "loginShell": ["/bin/bash"],
        "gecos": ["Ann Lée"], "sshPublicKey": keys})]
    assert site.host.search("(cn=ops)", "*", "modifyTimestamp", base=UNIX).entries == [(f"cn=ops,ou=groups,{UNIX}", {
        "objectClass": ["top", "posixGroup"], "cn": ["ops"], "gidNumber": ["3000"], "memberUid": ["alee"]})]
    for query, names in {
            "(objectClass=posixAccount)": "alee bob", "(objectClass=posixGroup)": "ops alee bob devs",
            "(&(uidNumber=20001)(objectClass=posixAccount)(uid=*)(&(uidNumber=*)(!(uidNumber=0))))": "bob",
            "(&(gidNumber=20001)(objectClass=posixGroup))": "bob", "(|(cn=devs)(gidNumber=20003))": "devs",
            "(&(memberuid=alee)(objectClass=posixGroup)(cn=*)(!(gidNumber=0)))": "ops devs", "(memberUid=*)": "ops devs",
            "(&(cn=ops)(memberUid=bob))": "", "(memberUid=b*)": "devs", "(memberUid>=b)": "devs", "(gidNumber<=10000)": "ops",
            "(sshPublicKey=*)": "alee", "(|(uid=ann)(uid=dora)(uid=devs)(uidNumber=3000)(memberUid=devs)(uid=))": "",
            "(|(cn=carl)(gidNumber=20002)(memberUid=carl)(uidNumber=x)(uidNumber=4294987296))": ""}.items():
        assert site.find(query) == names.split(), query
    assert [site.host.compare(f"cn=ops,ou=groups,{UNIX}", "memberUid", name) for name in ("alee", "carl")] == [6, 5]
    for hidden in unix_dn("carl"), group_dn(site.devs["name"]):
        result = site.host.search(base=hidden, scope="base")
        assert (result.code, result.entries) == (NO_SUCH_OBJECT, [])
    assert [site.host.search(base=base, scope="one").names for base in (BASE, UNIX)] == [["unix"], ["users", "groups"]]
    paged, cookie = [], b""
    while not paged or cookie:
        page = site.host.ask(search_request(), paging(1, cookie))
        paged, cookie = paged + page.names, page.cookie
    assert paged == "example users groups alee bob ops alee bob devs unix".split()


def test_a_host_sees_each_change_at_once(site):
    cookie = site.sign_in(site.bob)
    key = site.add(site.bob, cookie, "ssh_key", label="Laptop", key=new_key())
    assert site.find("(sshPublicKey=*)") == ["bob"]
    site.send(cookie, "DELETE", f"{credentials_of(site.bob)}/{key['id']}")
    assert site.find("(sshPublicKey=*)") == []
    site.change_user(site.bob, login="robert")
    assert site.values("(uid=bob)", "uidNumber") == ["20001"] and site.values("(cn=devs)", "memberUid") == ["alee", "bob"]
    bob, ann = site.connect(unix_dn("bob"), site.bob.password), site.connect(unix_dn("alee"), site.ann.password)
    site.change_user(site.bob, disabled=True)
    assert site.find("(|(cn=bob)(memberUid=bob))") == [] and site.values("(cn=devs)", "memberUid") == ["alee"]
    site.control("unix_delete", uuid=site.ann.uuid)
    assert site.find("(cn=*)") == ["ops", "devs"]
    for connection, name, user in (bob, "bob", site.bob), (ann, "alee", site.ann):
        assert (connection.search().code, connection.bind(unix_dn(name), user.password)) == (NO_ACCESS, INVALID_CREDENTIALS)
    site.control("app_modify", name="servers", body={"unix": False})
    assert site.host.search(base=UNIX).code == NO_SUCH_OBJECT


def test_each_subtree_is_closed_to_the_clients_of_the_other(site):
    assert site.connect().bind(user_dn("bob"), site.bob.password) == INVALID_CREDENTIALS
    for base in PEOPLE, user_dn("bob"), f"ou=groups,{BASE}":
        result = site.host.search(base=base)
        assert (result.code, result.matched) == (NO_SUCH_OBJECT, BASE)
    wiki = site.application("wiki", directory=True, everyone=True)
    both = site.application("both", directory=True, unix=True, everyone=True)
    for client in wiki, site.connect(user_dn("bob"), site.bob.password):
        assert {(one.code, one.matched) for one in (client.search(base=UNIX), client.search(base=unix_dn("bob")))} == {(32, BASE)}
        assert "PublicKey" not in str(client.search("(objectClass=*)", "+", base="cn=subschema", scope="base").entries)
    for client in wiki, both:
        assert [dn for dn, _ in client.search("(|(uid=bob)(ou=unix)(uidNumber=*)(!(memberUid=x)))").entries] == [user_dn("bob")]
    assert both.search("(uidNumber=*)", base=UNIX).names == ["alee", "bob", "carl"]
    schema = str(site.host.search("(objectClass=*)", "+", base="cn=subschema", scope="base").entries)
    assert schema.count("NAME 'uidNumber'") == schema.count("NAME 'sshPublicKey'") == schema.count("NAME 'ldapPublicKey'") == 1


def test_a_paging_cookie_opens_no_other_subtree(site):
    wiki = site.application("wiki", directory=True, everyone=True)
    for owner, other, base in (site.host, wiki, UNIX), (wiki, site.host, PEOPLE):
        cookie = owner.ask(search_request(base=base), paging(1)).cookie
        assert cookie and other.ask(search_request(base=base), paging(99, cookie)).entries == []


def test_a_bind_takes_only_the_unix_name_of_an_admitted_user_and_shows_only_that_user(site):
    ann = site.connect(unix_dn("alee"), site.ann.password)
    assert ann.who_am_i() == f"dn:{unix_dn('alee')}"
    assert ann.search(base=unix_dn("alee"), scope="base").names == ann.search("(cn=*)").names == ["alee"]
    assert {ann.search(base=base).code for base in (unix_dn("bob"), user_dn("ann"), f"cn=devs,ou=groups,{UNIX}")} == {32}
    site.application("wiki", directory=True, everyone=True)
    for name, user in ("ann", site.ann), ("carl", site.carl), ("dora", site.dora), ("devs", site.ann), ("alee", site.bob):
        assert ann.bind(unix_dn(name), user.password) == INVALID_CREDENTIALS
    site.server.wait_log('unix_name=carl why="no --unix application admits the user"')
    site.server.wait_log("event=login_failed .*login=Ann")


def test_failed_binds_count_against_the_login_of_the_owner(start):
    site = Hosts(start, login_failures=2, login_delay="1h", login_delay_max="1h")
    site.application("wiki", directory=True, everyone=True)
    client = site.connect()
    assert client.bind(unix_dn("ann"), "one guess") == client.bind(unix_dn("ann"), "another guess") == INVALID_CREDENTIALS
    assert client.bind(user_dn("ann"), site.ann.password) == 0
    assert client.bind(unix_dn("alee"), "one guess") == client.bind(user_dn("ann"), "another guess") == INVALID_CREDENTIALS
    for dn in unix_dn("alee"), user_dn("ann"), unix_dn("ann"):
        assert "too many failed binds" in client.ask(bind_request(dn, site.ann.password)).text
    assert client.bind(unix_dn("bob"), site.bob.password) == 0


def test_the_login_that_counts_the_failures_of_an_unknown_name_cannot_bind_with_that_name(site):
    site.change_user(site.bob, login="unix/deploy")
    assert [site.connect().bind(unix_dn(name), site.bob.password) for name in ("deploy", "bob")] == [INVALID_CREDENTIALS, 0]


@pytest.mark.long
def test_a_group_lists_more_members_than_one_step_reads(site):
    names = [f"u{number}" for number in range(300)]
    for name in names:
        uuid = site.manage("POST", "/v1/identities", {"login": name})["uuid"]
        site.manage("PUT", f"/v1/groups/{site.devs['uuid']}/members/{uuid}", {})
        add_unix(site, user=uuid)
    assert site.values("(cn=devs)", "memberUid") == site.find("(uid=*)") == ["alee", "bob", *names]


def test_a_user_with_an_authenticator_app_binds_with_an_app_password_for_the_hosts(site):
    site.control("app_add", body={"name": "tv", "forward": "https://tv.example.net", "app_passwords": True, "everyone": True})
    site.application("wiki", directory=True, everyone=True)
    cookie, client = site.enrol(site.bob).cookie, site.connect()
    own, *others = (site.add(site.bob, cookie, "app_password", label="x", **fields)["password"]
                    for fields in ({"app": "servers"}, {"app": "tv"}, {}))
    assert [client.bind(unix_dn("bob"), password) for password in (own, *others, site.bob.password)] == [0, 49, 49, 49]
    assert site.connect(unix_dn("bob"), own).search(base=unix_dn("bob"), scope="base").names == ["bob"]
    assert client.bind(user_dn("bob"), own) == INVALID_CREDENTIALS and site.basic(site.bob, own).status == 401
    site.control("app_modify", name="tv", body={"app_passwords": False, "unix": True})
    assert client.bind(unix_dn("bob"), others[0]) == INVALID_CREDENTIALS
    site.application("lab", unix=True, everyone=True)
    site.manage("DELETE", f"/v1/groups/{site.devs['uuid']}/members/{site.bob.uuid}")
    assert client.bind(unix_dn("bob"), own) == INVALID_CREDENTIALS


def test_unsetting_unix_removes_the_app_passwords_and_another_change_keeps_them(site):
    site.add(site.bob, site.enrol(site.bob).cookie, "app_password", label="x", app="servers")
    for change, count in ({"display_name": "Servers"}, 1), ({"unix": False}, 0):
        site.control("app_modify", name="servers", body=change)
        kinds = [credential["kind"] for credential in site.manage("GET", credentials_of(site.bob))["credentials"]]
        assert kinds.count("app_password") == count
