"""Indexes change neither the entries that an LDAP search returns nor their order. A filter that is negated twice uses none."""

from contextlib import closing

import pytest
from herald_harness import Http, Server, eventually
from herald_harness.backups import restore
from herald_harness.dice import new_dice
from herald_harness.directory import BASE, OPTIONS, PEOPLE, Directory, Ldap, group_dn, paging, search_request, user_dn
from herald_harness.http import control
from herald_harness.unix import UNIX

USERS = 300     # Several windows of candidates. The last users are too new for the index of names.
GROUPS = {"staff": 0.8, "stars": 0.6, "Ärzte": 0.1, "arts and crafts": 0.05, "empty": 0}    # the share of users in each
# The Arabic name has a vowel mark that normalization moves in front of the mark of the first letter.
WORDS = ["Ann", "Anna", "Änne", "A\u0308nne", "ann-marie", "Müller", "Muller", "Straße", "strasse", "O’Neil", "O'Neil",
         "Łukasz", "van der Veen", "\u0623\u064e\u062d\u0645\u062f", "ﾔﾏﾀﾞ", "ヤマダ", "ＡＮＮ", "김각", "李",
         "Wolfeschlegelsteinhausenberger", '"Q"', "no\u00a0break", "zero\u200bwidth", "ΟΔΥΣΣΕΥΣ",
         "山田\u3000太郎", "Soﬁe", "Sofie", "O´Neil", "𝐀𝐧𝐧", "㈱Ⅻ", "คำดี", "ㄱㅏ"]


def escaped(value):
    return "".join(f"\\{ord(character):02x}" if character in "*()\\" else character for character in value)


def connect(directory, credentials):
    client = Ldap(directory.server)
    assert client.bind(*credentials) == 0
    return closing(client)


def add_unix(server, **fields):
    answer = control(server, command="unix_add", body=fields)
    assert answer["ok"], answer


def random_names(dice):
    """The first and the last name are stored or not, and are a part of the full name or not."""
    first, last, other = (dice.choice(WORDS) for _ in range(3))
    return dice.choice([{"name": f"{first} {last}"}, {"first_name": first, "last_name": last}, {"name": other, "last_name": last},
                        {"name": f"{other}  {last}", "first_name": first}, {"last_name": last}, {"name": ""}])


def populate(server):
    made, dice = Directory(server), new_dice()
    made.add_groups(*GROUPS)
    with Http(server) as http:
        def send(method, path, body):
            answer = http.request(method, path, body, token=made.token, check=False)
            assert answer.status < 300, answer
            return answer.json if answer.body else None

        for number in range(USERS):
            login = f"{dice.choice(['ann', 'Änne', 'mu', 'z'])}{number}"
            made.users[login] = send("POST", "/v1/identities", {
                "login": login, **random_names(dice), "email": f"{dice.choice(['Ann', 'änne', 'z'])}.{number}@example.org",
                "email_verified": dice.random() < 0.8, "disabled": dice.random() < 0.1})["uuid"]
            for group in (group for group, share in GROUPS.items() if dice.random() < share):
                send("PUT", f"/v1/groups/{made.groups[group]}/members/{made.users[login]}", {})
            if number % 2 == 0:
                add_unix(server, user=made.users[login], name=f"{dice.choice(['ann', 'st'])}{number}")
        for login in dice.sample(sorted(made.users), 40):
            send("PATCH", f"/v1/identities/{made.users[login]}", random_names(dice))
    for group in "stars", "staff":
        add_unix(server, group=made.groups[group], name=f"{group}x")
    made.app = made.add_app("mail", groups=["staff"])
    made.hosts = made.add_app("hosts", groups=["staff"], directory=False, unix=True)
    made.everyone = made.add_app("wiki", everyone=True, unix=True)
    return made


@pytest.fixture(scope="module")
def directory(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("indexes") / "data", **OPTIONS)
    yield populate(server)
    server.finish()


def random_filter(dice, entries, depth):
    """Builds terms from the values of `entries`, some of which the searching application does not see."""
    if depth > 0 and dice.random() < 0.8:
        operator = dice.choice("&&|||!")
        count = 1 if operator == "!" else dice.randrange(1, 4)
        return f"({operator}{''.join(random_filter(dice, entries, depth - 1) for _ in range(count))})"
    name, values = dice.choice(list(dice.choice(entries).items()))
    value = dice.choice(values)
    if name in ("displayName", "givenName", "sn") and dice.random() < 0.3:
        name = dice.choice(["displayName", "givenName", "sn", "cn", "mail"])
    value = dice.choice([value, value, value.upper()])
    start = value[:dice.randrange(1, len(value) + 1)]
    if name in ("memberOf", "member", "uniqueMember", "objectClass", "entryUUID", "uidNumber", "gidNumber"):
        return f"({name}={escaped(value)})"
    part = start[dice.randrange(len(start)):]
    pattern = dice.choice(["{0}", "{1}*", "{1}*", "{2}*", "{2}*{3}", "*{3}", "*{4}*", "*{4}*", "*{0}", "*{2}*{4}*{3}"])
    return f"({name}={pattern.format(*map(escaped, (value, start, value[0], value[-1], part)))})"


def paged(client, query, base, size):
    pages = [client.ask(search_request(query, "1.1", base=base), paging(size))]
    while pages[-1].cookie:
        pages.append(client.ask(search_request(query, "1.1", base=base), paging(size, pages[-1].cookie)))
    assert all(len(page.entries) == size for page in pages[:-1]), query
    return [entry for page in pages for entry in page.entries]


@pytest.mark.parametrize("base, count", [(BASE, 250), (UNIX, 80)], ids=["people", "unix"])
def test_random_filters_return_the_entries_of_a_scan_in_its_order(directory, base, count):
    dice, sizes = new_dice(), []
    with connect(directory, directory.everyone) as everyone:
        found = everyone.search("(cn=*)", "*", "entryUUID", base=base).entries
    entries = [attributes for dn, attributes in found for _ in range(20 if "ou=groups" in dn and base == BASE else 1)]
    with connect(directory, directory.app if base == BASE else directory.hosts) as app:
        assert len(app.search("(cn=*)", "1.1", base=base).entries) < len(found)
        for _ in range(count):
            query = random_filter(dice, entries, dice.randrange(3))
            scanned = app.search(f"(!(!{query}))", "1.1", base=base).entries
            assert len({dn for dn, _ in scanned}) == len(scanned), query
            assert app.search(query, "1.1", base=base).entries == scanned, query
            assert paged(app, query, base, 1 + len(scanned) // dice.randrange(1, 6)) == scanned, query
            sizes.append(len(scanned))
    assert sum(size > 0 for size in sizes) > count / 4


def change_something(made, dice, number):
    login = dice.choice([login for login in sorted(made.users) if not login.endswith("x")])
    group = dice.choice(["staff", "stars", "Ärzte"])
    text = f"{dice.choice(['neu', 'Öl'])}{number}x"
    match number % 12:
        case 0: made.change_user(login, **random_names(dice) | {"last_name": text})
        case 1: made.change_user(login, login=text)
        case 2: made.change_user(login, email=f"{text}@example.org", email_verified=True)
        case 3: made.change_user(login, disabled=dice.random() < 0.5, expires_at=None)
        case 4:
            made.change_user(login, expires_at="2020-01-01")
            eventually(lambda: "disabled" in made.request("GET", f"/v1/identities/{made.users[login]}"), "the account expires")
        case 5: made.app_command("modify", name=dice.choice(["mail", "hosts"]), body={"groups": [group]})
        case 6:
            made.add_user(text, "staff", "stars", "Ärzte", signs_in=False, **random_names(dice))
            made.newcomer = text
        case 7: made.request("PATCH", f"/v1/groups/{made.groups['arts and crafts']}", {"name": text})
        case 8: made.request("DELETE", f"/v1/identities/{made.users.pop(login)}")
        case 9: made.set_member("DELETE", "stars", made.newcomer)
        case 10: made.set_member("PUT", "stars", made.newcomer)
        case 11: add_unix(made.server, user=made.users[made.newcomer], name=f"new{number}")
    return text


def assert_memory_agrees_with_a_scan(app, host, texts):
    for text in texts:
        query = "(|" + "".join(f"({name}=*{escaped(text)}*)" for name in ("cn", "displayName", "givenName", "sn", "mail")) + ")"
        assert app.search(query, "1.1").entries == app.search(f"(!(!{query}))", "1.1").entries, query
    for group in "staff", "stars":
        members = [dn for dn, _ in app.search(f"(!(!(memberOf={group_dn(group)})))", "1.1", base=PEOPLE).entries]
        listed = app.search(f"(cn={group})", "member", "uniqueMember").entries[0][1]
        assert listed.get("member", []) == listed.get("uniqueMember", []) == members
    # A compare looks the member up, and reads no list.
    (dn, listed), = host.search("(cn=starsx)", "memberUid", base=UNIX).entries
    names = host.search("(objectClass=posixAccount)", "1.1", base=UNIX).names
    assert sorted(listed.get("memberUid", [])) == sorted(name for name in names if host.compare(dn, "memberUid", name) == 6)


def test_text_anywhere_and_member_lists_agree_with_a_scan_after_every_change_and_a_restore(start, home, tmp_path):
    made, dice, texts = populate(start(**OPTIONS, shards=1)), new_dice(), []
    with connect(made, made.app) as app, connect(made, made.hosts) as host, Http(made.server) as http:
        for number in range(24):
            if number == 12:
                (tmp_path / "backup").write_bytes(http.request("GET", "/v1/backup", token=made.token).body)
            texts.append(change_something(made, dice, number)[1:])
            assert_memory_agrees_with_a_scan(app, host, [texts[-1], dice.choice(WORDS)[:3]])
        assert len(app.search("(cn=*19x*)", "1.1").entries) == 1
    made.server.stop()
    restore(home, tmp_path / "backup", tmp_path / "restored")
    made.server = start(data=tmp_path / "restored", **OPTIONS)
    with connect(made, made.app) as app, connect(made, made.hosts) as host:
        assert_memory_agrees_with_a_scan(app, host, texts)
        found = [app.search(f"(cn=*{text}*)", "1.1", base=f"ou=groups,{BASE}") for text in (texts[7], texts[19])]
        assert [len(result.entries) for result in found] == [1, 0]


def test_a_search_continues_beyond_the_users_that_the_index_has_reached(start):
    """The first search indexes 256 users. Users beyond the limit of the index take the same path."""
    directory = Directory(start(**OPTIONS, shards=1))
    directory.import_users("login\n" + "".join(f"user{number}\n" for number in range(300)))
    with connect(directory, directory.add_app("mail", everyone=True)) as app:
        cookie = app.ask(search_request("(uid=*)", "1.1", base=PEOPLE), paging(280)).cookie
        assert app.ask(search_request("(uid=*r29*)", "1.1", base=PEOPLE), paging(99, cookie)).names == [
            f"user{number}" for number in range(290, 300)]


def test_every_prefix_of_every_name_finds_its_users(directory):
    with connect(directory, directory.everyone) as app:
        users = app.search("(uid=*)", "displayName", "givenName", "sn", base=PEOPLE).entries
        for word in WORDS:
            for name in "displayName", "givenName", "sn":
                owners = {dn for dn, attributes in users if attributes.get(name, [""])[0].startswith(word)}
                # A prefix that ends before a character that joins the previous one does not match the composed letter.
                for end in (end for end in range(1, len(word) + 1) if word[end:end + 1] not in ("\u0308", "ﾞ", "ㅏ")):
                    query = f"({name}={escaped(word[:end])}*)"
                    assert owners <= {dn for dn, _ in app.search(query, "1.1", base=PEOPLE).entries}, query


@pytest.mark.parametrize("later_users", [0, 512], ids=["new", "indexed"])
def test_names_match_in_any_width_but_logins_addresses_and_groups_stay_distinct(start, later_users):
    directory = Directory(start(**OPTIONS))
    directory.add_groups("ops team", "ｏｐｓ team")
    directory.add_user("john", "ops team", signs_in=False, name="Soﬁe Lee", email="j@example.org", email_verified=True)
    directory.add_user("ｊｏｈｎ", "ｏｐｓ team", name="Ｊｏｈｎ Ｄｏｅ", job_title="ＣＴＯ", email="ｊ@example.org", email_verified=True)
    directory.add_user("taro", signs_in=False, name="山田\u3000太郎", last_name="ﾔﾏﾀﾞ")
    directory.add_user("jean", signs_in=False, name="Jean\u00a0\u2003Dupont")
    directory.import_users("login\nuser\n" + "".join(f"user{number}\n" for number in range(later_users)))
    expected = {
        "taro": ["(displayName=*山田 太*)", "(displayName=山田 太郎)", "(sn=ヤマダ)", "(sn=ヤマ*)", "(sn=*マダ)"],
        "jean": ["(displayName=*jean d*)", "(displayName=jean\u3000d*)", "(displayName=\u3000ＪＥＡＮ dupont\u00a0)",
                 "(sn=dupont)", "(sn=dup*)", "(givenName=jean)"],
        "john": ["(givenName=sofie)", "(givenName=sofi*)", "(displayName=*fie l*)", "(sn=ＬＥＥ)", "(uid=john)", "(cn=joh*)",
                 "(uid=*oh*)", "(mail=j@example.org)", "(mail=j*)", f"(memberOf={group_dn('ops team')})",
                 f"(entryDN={user_dn('john')})"],
        "ｊｏｈｎ": ["(displayName=*john*)", "(displayName=john doe)", "(givenName=jo*)", "(title=cto)", "(&(sn>=doe)(sn<=doe))",
                 "(uid=ＪＯＨＮ)", "(cn=ｊｏｈ*)", "(uid=*ｏｈ*)", "(mail=ｊ@example.org)", f"(memberOf={group_dn('ｏｐｓ team')})"],
        "ops team": ["(cn=ops team)", "(cn=*ops\u3000t*)", "(cn=ops\u00a0*)", f"(member={user_dn('john')})"]}
    with connect(directory, directory.add_app("mail", everyone=True)) as app:
        for name, queries in expected.items():
            for query in queries:
                assert app.search(query, "1.1").names == app.search(f"(!(!{query}))", "1.1").names == [name], query
        assert [app.compare(user_dn("ｊｏｈｎ"), *pair) for pair in (("sn", "doe"), ("uid", "john"))] == [6, 5]
        assert app.search("(title=*)", "uid", "sn").entries == [(user_dn("ｊｏｈｎ"), {"uid": ["ｊｏｈｎ"], "sn": ["Ｄｏｅ"]})]


def test_a_group_lists_the_users_whom_the_application_sees(directory):
    with connect(directory, directory.app) as app, connect(directory, directory.hosts) as host:
        unix_names = {entry["uid"][0] for _, entry in host.search("(uid=*)", "uid", base=UNIX).entries}
        for group in "staff", "stars":
            members = [dn for dn, _ in app.search(f"(!(!(memberOf={group_dn(group)})))", "1.1", base=PEOPLE).entries]
            assert app.search(f"(cn={group})", "member").entries == [(group_dn(group), {"member": members})]
            numbers = {"".join(filter(str.isdigit, dn)) for dn in members}
            listed = host.search(f"(cn={group}x)", "memberUid", base=UNIX).entries[0][1]["memberUid"]
            assert sorted(listed) == sorted(name for name in unix_names if name.lstrip("anst") in numbers)


def test_paging_continues_when_the_smaller_of_two_groups_becomes_the_larger(start):
    directory = Directory(start(**OPTIONS))
    directory.add_groups("a", "b")
    for login in "ann", "bob", "cem", "dan", "eve":
        directory.add_user(login, signs_in=False)
    for group, logins in ("a", "ann bob cem"), ("b", "dan cem bob ann"):
        for login in logins.split():
            directory.set_member("PUT", group, login)
    request = search_request(f"(&(memberOf={group_dn('b')})(memberOf={group_dn('a')}))", "1.1")
    with connect(directory, directory.add_app("mail", everyone=True)) as app:
        first = app.ask(request, paging(1))
        directory.set_member("DELETE", "b", "dan")
        directory.set_member("PUT", "a", "eve")
        assert first.names + app.ask(request, paging(9, first.cookie)).names == ["ann", "bob", "cem"]


def test_a_paging_cookie_does_not_reveal_whether_a_hidden_user_matches(start):
    directory = Directory(start(**OPTIONS))
    directory.add_groups("staff")
    directory.add_user("ann", "staff", signs_in=False)
    directory.add_user("hidden", signs_in=False, name="Secret Person", email="secret@example.org")
    directory.add_user("bob", "staff", signs_in=False)
    with connect(directory, directory.add_app("mail", groups=["staff"])) as app:
        pages = [app.ask(search_request(f"(|(entryDN={user_dn('ann')})(uid=bob){guess})", "1.1"), paging(1))
                 for guess in ("(sn=nobody)", "(sn=pers*)", "(mail=secret*)", "(uid=hidden)")]
    assert pages[0].cookie and {(*page.names, page.cookie) for page in pages} == {("ann", pages[0].cookie)}


def test_a_stored_last_name_is_found_over_ldap_but_not_by_the_search_for_users(directory):
    login = next(iter(directory.users))
    with connect(directory, directory.everyone) as app:
        directory.change_user(login, name="Nick", last_name="Official", disabled=False)
        directory.change_user(login, last_name="Married")
        assert [len(app.search(f"(sn={prefix}*)", "1.1").entries) for prefix in ("offi", "marr")] == [0, 1]
    found = [directory.request("GET", f"/v1/identities?begins={prefix}")["identities"] for prefix in ("marr", "nick")]
    assert [len(users) for users in found] == [0, 1]
