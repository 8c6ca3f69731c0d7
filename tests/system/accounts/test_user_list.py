"""The filters, the order and the activity fields of GET /v1/identities."""

import datetime
import itertools
import sqlite3
from contextlib import ExitStack, closing
from urllib.parse import quote, urlencode

import pytest
from herald_harness import directory, forward
from herald_harness.dice import new_dice
from herald_harness.factors import ADDRESS, Site, cookie_of
from herald_harness.http import Http, encode_request
from herald_harness.server import Server
from herald_harness.unix import UNIX, add_unix, unix_dn

EXAMINED = 3000  # ACCOUNT_LIST_EXAMINED_MAX
HASH = "$apr1$example$Ac5qRQi59lIvxnZMWX7vU1"
EPOCH = datetime.date(1970, 1, 1)


@pytest.fixture
def site(start):
    return Site(start(address=ADDRESS, **directory.OPTIONS), ADDRESS)


def today():
    return datetime.datetime.now(datetime.UTC).date()


def get(site, **query):
    return site.manage("GET", f"/v1/identities?{urlencode(query, quote_via=quote)}")


def pages(site, **query):
    cursors = set()
    while True:
        page = get(site, **query)
        yield [user["login"] for user in page["identities"]]
        if page["next"] is None:
            return
        assert page["next"] not in cursors
        cursors.add(page["next"])
        query["after"] = page["next"]


def logins(site, **query):
    return [login for page in pages(site, **query) for login in page]


# --- access and invalid requests ----------------------------------------------------------------------------

def test_only_admins_use_the_filters_the_order_and_the_activity(site):
    user, admin, app = site.add_user(), site.add_admin(), site.add_app(stream=True)
    session = site.sign_in(admin)
    refused = [{"Cookie": site.sign_in(user)}, {"user": user.basic},
               {"token": site.tokens(app, session, scope="openid stream")["access_token"]},
               {"user": (admin.login, site.add(admin, session, "app_password", label="Mail")["password"])},
               {"token": site.control("scoped_token_add", label="metrics", scopes=["metrics"])["token"]},
               {"token": site.control("scoped_token_add", label="backend", scopes=["act-as"],
                                      act_for=site.add_group(user)["name"])["token"]}]
    for suffix in (f"?app={app.name}", "?app=unknown", "?inactive=1d", "?without=password", "?order=login", "?activity=true",
                   f"?group={site.add_group(user)['uuid']}", "?disabled=true", "?disabled=false", "?admin=true", "?admin=false",
                   f"?login={user.login}&activity=true", f"/{user.uuid}?activity=true", f"/{user.uuid}/apps?all=true"):
        statuses = [site.request("GET", f"/v1/identities{suffix}", **credentials).status
                    for credentials in ({"Cookie": session}, {}, *refused)]
        assert statuses == [404 if "unknown" in suffix else 200, 401] + [403] * len(refused), suffix


def test_the_admin_filter_selects_the_admins_or_leaves_them_out(site):
    user, first, second = site.add_user("ann"), site.add_admin(), site.add_admin()
    group = site.add_group(user, second)["uuid"]
    assert logins(site, admin="true", limit=1) == [first.login, second.login]
    assert logins(site, admin="true", order="login") == sorted([first.login, second.login])
    assert logins(site, admin="true", group=group, disabled="false") == [second.login]
    assert (logins(site, admin="false"), logins(site, admin="true", begins="ann")) == (["ann"], [])


def test_invalid_values_and_combinations_name_their_parameter(site):
    site.add_user("ann")
    by_login, by_creation = (get(site, order=order, limit=1)["next"] for order in ("login", "created"))
    invalid = {"inactive": ["", "90", "d", "12h", "-1d", "1.5d", "36501d", "9" * 30 + "d"], "order": ["", "name"],
               "without": ["", "email", "password,", ",password", "password&without=activity"], "activity": ["yes"],
               "group": ["", "staff"], "disabled": ["", "yes", "true&disabled=false", "true&login=ann"],
               "admin": ["", "yes", "true&admin=false", "true&login=ann"],
               "after": [by_login, f"{by_creation}&order=login", "k00&order=login", f"k{'61' * 900}&order=login"]}
    queries = [f"{name}={value}" for name, values in invalid.items() for value in values]
    queries += [f"{query}&login=ann" for query in ("app=a", "group=a", "inactive=1d", "without=password", "order=login")]
    assert get(site, login="ann", begins="b", email="b@example.org")["login"] == "ann"  # Released clients may send these.
    for query in queries:
        response = site.request("GET", f"/v1/identities?{query}", token=site.admin)
        assert (response.status, response.json["field"]) == (400, query.split("=")[0]), query
    assert site.request("GET", f"/v1/identities?group={site.add_user().uuid}", token=site.admin).status == 404


# --- the activity -------------------------------------------------------------------------------------------

def test_activity_shows_sign_ins_and_factors_although_the_etag_stays(site):
    user, bot = site.add_user(), site.add_user(bot=True, password=None)
    path = f"/v1/identities/{user.uuid}"
    plain = site.request("GET", path, token=site.admin)
    assert get(site, login=user.login, activity="true") == plain.json | {"last_active": None, "second_factors": []}
    assert logins(site, without="activity") == logins(site, inactive="90d") == [user.login, bot.login]
    before = today()
    site.add_passkey(user, site.enrol(user).cookie)
    cached = {"token": site.admin, "If_None_Match": plain.header("etag")}
    assert site.request("GET", path, **cached).status == 304
    shown = site.request("GET", f"{path}?activity=true", **cached).json
    assert shown["last_active"] in (str(before), str(today())) and shown["second_factors"] == ["totp", "passkey"]
    assert get(site, activity="true")["identities"][0] == shown
    for missing in "activity", "second_factor", "password":
        assert logins(site, without=missing) == [bot.login]


# --- applications -------------------------------------------------------------------------------------------

def test_the_users_of_an_application_are_those_who_can_sign_in_to_it(site):
    users = {login: site.add_user(login) for login in ("plain", "totp", "passkey", "unix", "disabled", "former", "outsider")}
    sessions = {login: site.sign_in(user) for login, user in users.items()}
    passwords = {login: user.password for login, user in users.items()}
    sessions["totp"] = cookie_of(site.session(users["totp"], code=site.enrol(users["totp"]).next_code()))
    sessions["passkey"] = cookie_of(site.use_passkey(site.add_passkey(users["passkey"])))
    for login in "totp", "plain":
        passwords[login] = site.add(users[login], sessions[login], "app_password", label="LDAP")["password"]
    for login in "unix", "disabled", "former", "outsider":
        add_unix(site, user=login)
    staff, deleted = site.add_group(*list(users.values())[:5]), site.add_group(users["former"])
    groups = [deleted["name"], staff["name"]]

    def openid(**settings):
        app = site.add_app(**settings)
        return app.name, lambda login: site.authorize(app, sessions[login]).header("location").startswith(f"{app.redirect}?code=")

    def protected(**settings):
        app = forward.Site(site, **settings)

        def opens(login):
            location = app.authorize(app.navigate(), sessions[login]).header("location")
            return location.startswith(app.origin) and app.admits(app.enter(sessions[login]))
        return app.name, opens

    def ldap(kind, base, dn_of):
        app = site.control("app_add", body={"name": kind, kind: True, "groups": groups})

        def opens(login):
            with closing(directory.Ldap(site.server)) as connection:
                assert connection.bind(app["bind_dn"], app["client_secret"]) == 0
                found = connection.search(f"(uid={login})", base=base).names
                return found and connection.bind(dn_of(login), passwords[login]) == 0
        return kind, opens

    members, with_factor = ["plain", "totp", "passkey", "unix"], ["totp", "passkey"]
    cases = [(openid(), [*members, "former", "outsider"]), (openid(groups=groups), members), (openid(groups=groups[:1]), []),
             (openid(second_factor=True), with_factor), (openid(groups=groups, unix=True), members),
             (openid(account="outsider"), ["outsider"]), (protected(groups=groups[1:]), members),
             (protected(groups=groups, second_factor=True), with_factor),
             (ldap("directory", directory.PEOPLE, directory.user_dn), members), (ldap("unix", UNIX, unix_dn), ["unix"])]
    site.change_user(users["disabled"], disabled=True)
    site.manage("DELETE", f"/v1/groups/{deleted['uuid']}")
    recreated = site.manage("POST", "/v1/groups", {"name": deleted["name"]})
    site.manage("PUT", f"/v1/groups/{recreated['uuid']}/members/{users['former'].uuid}", {})
    lacks = {login: {app["name"]: app.get("lacks")
                     for app in site.manage("GET", f"/v1/identities/{user.uuid}/apps?all=true")["apps"]}
             for login, user in users.items()}
    for (name, opens), expected in cases:
        assert logins(site, app=name.upper()) == list(filter(opens, users)) == expected
        assert [login for login in users if (name, None) in lacks[login].items()] == expected
    assert list(filter(None, lacks["plain"].values())) == ["second_factor", "second_factor", "unix_account"]


def test_the_account_of_an_application_needs_no_second_factor(site):
    bot = site.add_user(bot=True, password=None)
    app = site.add_app(account=bot.login, second_factor=True, stream=True)
    assert site.client_token(app).status == 200 and logins(site, app=app.name) == [bot.login]
    assert site.manage("GET", f"/v1/identities/{bot.uuid}/apps?all=true")["apps"] == [
        {"name": app.name, "display_name": app.name, "url": "", "second_factor": True}]
    site.change_user(bot, disabled=True)
    assert site.client_token(app).status != 200 and logins(site, app=app.name) == []


# --- paging -------------------------------------------------------------------------------------------------

def test_paging_by_login_neither_skips_nor_repeats_unchanged_users(site):
    users = {login: site.add_user(login, password=None) for login in ("Émile", "fay", "Dan", "bo", "Cy", "eve", "ß" * 64)}
    listing = pages(site, order="login", limit=2)
    assert next(listing) == ["bo", "Cy"]
    site.manage("DELETE", f"/v1/identities/{users['Cy'].uuid}")
    site.add_user("ann")
    site.add_user("cyril")
    assert next(listing) == ["cyril", "Dan"]
    site.change_user(users["Dan"], login="gus")
    assert list(listing) == [["eve", "fay"], ["gus", "ß" * 64], ["Émile"]]


def test_the_users_of_one_address_can_be_paged_and_searched(site):
    for login in "cy", "bo", "ann":
        site.add_user(login, email="home@example.org", email_verified=login == "bo")
    assert logins(site, email="home@example.org", limit=1) == ["bo", "cy", "ann"]
    assert logins(site, email="home@example.org", begins="a") == ["ann"]


def random_user(dice, number):
    return {"login": f"{dice.choice('aAbBé')}{dice.randrange(100)}x{number}",
            "name": dice.choice(["Ann Lee", "Ann Roy", "Cy Lee"]),
            "email": dice.choice(["", "all@home.example", f"desk{number % 50}@work.example"]),
            "password_hash": dice.choice(["", HASH]), "disabled": dice.random() < 0.1,
            "groups": [group for group, share in (("most", 0.7), ("some", 0.1), ("few", 0.003))
                       if dice.random() < share or number == 0],
            "age": dice.choice([None, 0, 1, 89, 90, 91]), "credentials": dice.choice([[], [4, 5], [1, 3], [2, 2], [1, 2]])}


APPS = {"all": {}, "most": {"groups": ["most"]}, "few": {"groups": ["few"]}, "both": {"groups": ["few", "some"]},
        "strict": {"groups": ["most", "some"], "second_factor": True}}


def send_all(site, requests):
    """Uses many connections, so that the writes share commits."""
    responses = []
    with ExitStack() as stack:
        connections = [stack.enter_context(Http(site.server)) for _ in range(60)]
        for batch in itertools.batched(requests, len(connections)):
            for http, request in zip(connections, batch):
                http.send(encode_request(*request, token=site.admin))
            responses += [http.answer() for http in connections[:len(batch)]]
    assert [response for response in responses if response.status >= 300] == []
    return responses


@pytest.fixture(scope="module")
def crowd(tmp_path_factory, access):
    """A server with more users than one request examines, and its users in order of creation."""
    dice, site = new_dice(), Site(Server(tmp_path_factory.mktemp("list") / "data"))
    users = {user["login"]: user for user in (random_user(dice, number) for number in range(EXAMINED + 400))}
    groups = site.groups = {name: site.manage("POST", "/v1/groups", {"name": name})["uuid"] for name in ("most", "some", "few")}
    fields = "login", "name", "email", "password_hash", "disabled"
    created = send_all(site, [("POST", "/v1/identities", {name: user[name] for name in fields if user[name]})
                              for user in users.values()])
    send_all(site, [("PUT", f"/v1/groups/{groups[name]}/members/{response.json['uuid']}", {"moderator": False})
                    for user, response in zip(users.values(), created) for name in user["groups"]])
    # No request creates past activity. The credentials are added in the same way, which saves thousands of sign-ins.
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        numbers = dict(database.execute("SELECT login, created FROM accounts ORDER BY created"))
        for login, user in users.items():
            user["day"] = None if user["age"] is None else today() - datetime.timedelta(user["age"])
            if user["day"]:
                database.execute("INSERT INTO last_active VALUES (?, ?)", (numbers[login], (user["day"] - EPOCH).days))
            database.executemany("INSERT INTO credentials (id, account, kind, label, lookup, revision, added_ms, data) "
                                 "VALUES (randomblob(16), ?, ?, '', randomblob(32), 1, 0, x'')",
                                 [(numbers[login], kind) for kind in user["credentials"]])
    for name, settings in APPS.items():
        site.add_app(name=name, **settings)
    site.add_app(name="last", groups=[site.add_group(site.add_user("ω", password=None))["name"]])
    last = {"login": "ω", "name": "", "email": "", "password_hash": "", "disabled": False, "groups": [],
            "day": None, "credentials": []}
    yield site, [*(users[login] for login in numbers), last]
    site.server.finish()


def factors_of(user):
    return [name for kind, name in ((1, "totp"), (2, "passkey")) if kind in user["credentials"]]


def matches(user, name, value, day):
    if name == "app":
        app = APPS[value]
        return not user["disabled"] and ("groups" not in app or set(app["groups"]) & set(user["groups"])) and (
            "second_factor" not in app or factors_of(user))
    if name == "disabled":
        return bool(user["disabled"]) == (value == "true")
    if name == "group":
        return value in user["groups"]
    if name == "inactive":
        return user["day"] is None or (day - user["day"]).days > int(value[:-1])
    if name == "without":
        has = {"password": user["password_hash"], "second_factor": factors_of(user), "activity": user["day"]}
        return not any(has[thing] for thing in value.split(","))
    if name == "begins":
        words = f" {user['login']} {user['name']}".lower().replace("é", "e")
        return value and all(f" {word}" in words for word in value.split()) or (len(value) >= 3 and value in user["email"])
    return name != "email" or user["email"] == value


def random_query(dice):
    choices = {"app": list(APPS), "inactive": ["0d", "1d", "90d", "36500d"], "order": ["login", "login", "login", "created"],
               "without": [",".join(dice.sample(["password", "second_factor", "activity"], dice.randint(1, 3)))],
               "disabled": ["true", "false"],
               "begins": ["a", "e", "b1", "lee", "ann roy", "work", "desk7", "nobody", ""], "group": ["most", "some", "few"],
               "email": ["all@home.example", "desk7@work.example"], "activity": ["true"], "secrets": ["true"], "groups": ["true"]}
    return {name: dice.choice(values) for name, values in choices.items()
            if dice.random() < {"order": 0.7, "email": 0.15}.get(name, 0.4)}


@pytest.mark.parametrize("rounds", [80, pytest.param(600, marks=pytest.mark.long)])
def test_random_filters_and_page_sizes_agree_with_a_model(crowd, rounds):
    (site, users), dice = crowd, new_dice()
    for _ in range(rounds):
        query, day, listed, after = random_query(dice), today(), [], ""
        expected = [user for user in users if all(matches(user, name, value, day) for name, value in query.items())]
        if "group" in query:
            query["group"] = site.groups[query["group"]]
        if query.get("order") == "login":
            expected.sort(key=lambda user: user["login"].lower())
        with Http(site.server) as http:
            while after is not None and len(listed) <= len(users):
                limit = dice.choice([1, 2, 7, 100, 1000])
                path = f"/v1/identities?limit={limit}{after}&{urlencode(query, quote_via=quote)}".rstrip("&")
                page = http.get(path, token=site.admin, check=limit == 1).json
                assert len(page["identities"]) <= limit
                listed += page["identities"]
                after = page["next"] and f"&after={page['next']}"
        if day != today():  # The meaning of `inactive` changed at midnight.
            continue
        assert [user["login"] for user in listed] == [user["login"] for user in expected], query
        for shown, user in zip(listed, expected):
            moves_password = "secrets" in query and user["password_hash"] and not factors_of(user)
            assert bool(shown.get("password_hash")) == bool(moves_password)
            assert {"most", "some", "few"} & set(shown.get("groups", [])) == set(user["groups"] if "groups" in query else [])
            assert (shown.get("last_active"), shown.get("second_factors")) == (
                (user["day"] and str(user["day"]), factors_of(user)) if "activity" in query else (None, None))


@pytest.mark.parametrize("order", ["login", "created"])
def test_one_request_examines_a_limited_number_of_users(crowd, order):
    site, users = crowd
    assert list(pages(site, app="last", order=order)) == [[], [], ["ω"]]
    assert list(pages(site, app="last", order=order, begins="ω")) == [["ω"]]
    ordered = sorted(users, key=lambda user: user["login"].lower()) if order == "login" else users
    after = get(site, app="last", order=order)["next"]
    assert next(pages(site, order=order, after=after, limit=1)) == [ordered[EXAMINED // 2]["login"]]


def test_a_site_up_to_that_limit_gets_full_pages_with_all_filters(site):
    send_all(site, [("POST", "/v1/identities", {"login": f"user{number}"}) for number in range(EXAMINED - 1)])
    app = site.add_app(groups=[site.add_group(site.add_user("userz", password=None))["name"]])
    assert list(pages(site, app=app.name, without="password,second_factor,activity", begins="user", order="login")) == [["userz"]]
