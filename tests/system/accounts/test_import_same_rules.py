"""Random lists and old exports, between renames and deletions, through `herald import` and through POST /v1/import.

Both must give the same accounts. Each is also judged by its accounts before and after, because both could be wrong.
The last test adds site files, sign-ups and erasures, with the generators and judges of list_story.py.
"""

import contextlib
import copy
import csv
import json
import re
from collections import Counter
from random import Random
from types import SimpleNamespace

import pytest
from herald_harness import Http, admin, control
from herald_harness.command import DONE, herald_run, url
from herald_harness.dice import new_dice
from herald_harness.importer import flags_of, lapse
from herald_harness.upstream import MockProvider
from list_story import GAINS, NAMESAKES, Story, as_csv, by_login, play_round

pytestmark = pytest.mark.open
PASSWORD = "a long password"
NAMES = [("Jon", "Lee"), ("Jade", "Lin"), ("Åsa", "Öst")]
PAST = "2020-07-31"
PUPILS = ["a", "b", "c", "d", "e", "f"]
KINDS = ["visitor", "admin", "bot", "disabled", *PUPILS]
OPTIONS = {"update": 0.7, "replace_groups": 0.2, "allow_self_registered": 0.3, "verified": 0.7}
UPDATES = {"update", "replace_groups"}
COLUMNS = {"name": 0.7, "email": 0.8, "groups": 0.7, "disabled": 0.4, "email_verified": 0.3, "password": 0.4, "status": 0.3,
           "account_expires_at": 0.6, "guest": 0.3, "provider_subject": 0.4}
FIELDS = ("login", "name", "first_name", "last_name", "email", "email_verified", "disabled", "admin", "bot",
          "guest", "has_password", "provider_subject")


def subject_of(login):
    return f"subject of {login}"


class Site:
    """A server with an application, which makes it reserve logins and guard self-registered accounts."""

    def __init__(self, server, home, schools):
        self.server, self.home, self.token = server, home, admin(server)
        for school in schools:
            self.ask("POST", "/v1/identities", {"login": f"visitor{school}", "name": "Jon Lee", "password": PASSWORD}, token=None)
            for kind, more in ("admin", {"password": PASSWORD}), ("bot", {"bot": True}), ("disabled", {"disabled": True}):
                self.ask("POST", "/v1/identities", {"login": f"{kind}{school}", "name": "Jon Lee", **more})
            for kind, more in (("a", {}), ("b", {"provider_subject": subject_of(f"b{school}")}), ("c", {}),
                               ("d", {"expires_at": "2998-07-31"})):
                self.ask("POST", "/v1/identities",
                         {"login": f"{kind}{school}", "name": "Jon Lee", "email": f"{kind}@a.example", **more})
            assert control(server, command="admin_add", login=f"admin{school}")["ok"]
        self.ask("POST", "/v1/identities", {"login": "head", "password": PASSWORD})
        self.ask("POST", "/v1/identities", {"login": "robot"})
        assert control(server, command="admin_add", login="head")["ok"]
        for app in ["wiki", "--directory", "--everyone"], ["timetable", "--account", "robot"]:
            assert herald_run(home, "app", "add", *app, "--data", server.directory).returncode == DONE

    def ask(self, method, path, body=None, **credentials):
        with Http(self.server) as http:
            response = http.request(method, path, body, **(credentials or {"token": self.token}))
        assert response.status < 300, response
        return response.json if response.body else None

    def change(self, login, fields):
        """Deletes the account if `fields` is None."""
        uuid = self.ask("GET", f"/v1/identities?login={login}")["uuid"]
        self.ask("PATCH" if fields else "DELETE", f"/v1/identities/{uuid}", fields)

    def export(self, from_web):
        """Returns the lines of the command's export, or those that the web UI of release 0.4.0 wrote."""
        columns = "login,name,email,groups,disabled,account_expires_at,has_password"
        done = herald_run(self.home, "export", "--format", "csv", *(["--columns", columns] if from_web else []),
                          HERALD_SERVERS=url(self.server), HERALD_TOKEN=self.token)
        lines = sorted(csv.DictReader(done.stdout.splitlines()), key=lambda line: line["login"])
        assert {line.get("disabled", "") for line in lines} <= {"", "yes", "lapsed"}
        return [line | {"disabled": line["disabled"] or "no"} for line in lines] if from_web else lines

    def by_command(self, lines, options, as_user):
        (self.home / "a.csv").write_text(as_csv(lines))
        flags = flags_of(options)
        flags += ["--user", "head", "--password", PASSWORD] if as_user else []
        done = herald_run(self.home, "import", self.home / "a.csv", *flags, HERALD_SERVERS=url(self.server),
                          HERALD_TOKEN=None if as_user else self.token)
        print(done.stdout, done.stderr)
        created, refused = re.search(r"(?m)^(?:would create|created) (\d+),.* refused (\d+);", done.stdout).groups()
        return SimpleNamespace(counts=(int(created), int(refused)), stdout=done.stdout, stderr=done.stderr)

    def by_route(self, lines, options, as_user):
        path = "/v1/import?file=a.csv&codes=true" + "".join(f"&{one}=true" for one in options)
        created, refused, notes, after = 0, [], [], ""
        while after is not None:
            piece = self.ask("POST", path + (after and f"&after={after}"), as_csv(lines).encode(),
                             **({"user": ("head", PASSWORD)} if as_user else {}))
            print(*piece["lines"], sep="\n")
            created, notes, after = created + piece["made"], notes + piece["notes"], piece["next"]
            refused += [line["line"] - 2 for line in piece["lines"]]
        return SimpleNamespace(counts=(created, len(refused)), refused=refused, notes=notes)

    def accounts(self):
        """Returns the accounts by UUID. As in a list, a lapsed account does not count as disabled."""
        page = self.ask("GET", "/v1/identities?groups=true&has_password=true&limit=1000")
        assert page["next"] is None
        return {one["uuid"]: {**{field: one.get(field) or "" for field in FIELDS},
                              "disabled": (not one.get("lapsed") and one.get("disabled")) or "",
                              "lapsed": one.get("lapsed", False), "expires_at": one.get("expires_at", "never")[:10],
                              "groups": {group.lower() for group in one.get("groups", [])}} for one in page["identities"]}

    def groups(self):
        return sorted(one["name"] for one in self.ask("GET", "/v1/groups?limit=1000")["groups"])


def random_line(random, login, school, account):
    """Each school has few addresses and groups, so that its lines compete for them."""
    first, last = random.choice(NAMES)
    if account.get("name") and random.random() < 0.6:
        first, last = account["name"].split()
    return {"login": login, "name": f"{first} {last}" if random.random() < 0.8 else "", "first_name": first, "last_name": last,
            "email": random.choices([f"{random.choice('pqrsP')}@s{school}.example", account.get("email", ""), "", "invalid"],
                                    [16, 6, 3, 1])[0],
            "groups": ";".join(f"{group}{school}" for group in random.sample("wxyzXY", random.randrange(3))),
            "disabled": random.choice(["", "no", "no", "yes"]), "email_verified": random.choice(["", "no", "yes"]),
            "account_expires_at": random.choices(["", "never", PAST, "2998-07-31", "2999-07-31T12:00Z", "03/04/2999"],
                                                 [30, 30, 15, 40, 30, 1])[0],
            "status": random.choice(["", "Member", "Member", "Single-Channel Guest", "Bot", "Deactivated"]),
            "guest": random.choices(["", "no", "yes"], [4, 2, 1])[0],
            "provider_subject": random.choices(["", subject_of(login), subject_of(f"b{school}"), "1.08E+20"], [40, 20, 4, 1])[0],
            # Later lines overtake a line whose password is hashed.
            "password": random.choices(["", PASSWORD, "short"], [12, 1, 1])[0]}


def random_list(random, schools, accounts):
    columns = ["login", *(column for column, share in COLUMNS.items() if random.random() < share)]
    columns += random.choice([[], [], ["first_name", "last_name"]])
    lines = [random_line(random, f"{kind}{school}", school, accounts.get(f"{kind}{school}", {}))
             for school in schools for kind in random.sample(KINDS, 8)]
    if random.random() < 0.2:
        lines.append(random.choice(lines) | random.choice([{}, {"name": "Second Line"}]))
    return [{"full name" if column == "name" else column: line[column] for column in columns} for line in lines]


def suspicious_list(random, accounts, number):
    """Each line has one sign of another person and at most one gain, so that no rule hides the lack of another."""
    lines = []
    for login, account in sorted(accounts.items()):
        if login[:-1] not in KINDS:
            continue
        name = {"name": random.choice([" ".join(name) for name in NAMES if " ".join(name) != account["name"]])}
        address, group = {"email": f"{login}@year{number}.example"}, {"groups": f"year{number}"}
        later = {"account_expires_at": "never"}
        if account["disabled"]:
            cells = [name, name | {"disabled": "no"}, address | {"disabled": "no"}]
        elif account["expires_at"] != "never":
            cells = [name | later, address | later]
        else:
            cells = [name | address, name | group, address | group, name | address | group, {"account_expires_at": "2998-07-31"}]
        lines.append(dict.fromkeys([*name, *address, *group, *later, "disabled"], "") | {"login": login} | random.choice(cells))
    return lines


def change_by_hand(random, sites, number):
    pupils = sorted(login for login in by_login(sites[0].accounts()) if login[:-1] in PUPILS)
    changes = [None, {"login": f"renamed{number}"}, *[{"disabled": True}] * 2, *[{"disabled": False}] * 6]
    for login, fields in zip(random.sample(pupils, len(pupils)), changes, strict=False):
        releases = not (fields and "disabled" in fields) and random.random() < 0.6
        reuses = releases and random.random() < 0.7
        for site in sites:
            site.change(login, fields)
            if releases:
                site.ask("DELETE", f"/v1/reserved-logins/{login}")
            if reuses:
                site.ask("POST", "/v1/identities", {"login": login})
    if number % 4 != 0:
        return
    absent = [login for login, account in sorted(by_login(sites[0].accounts()).items())
              if account["provider_subject"] and not account["disabled"] and not account["lapsed"] and random.random() < 0.6]
    for site in sites:
        lapse(site.server, *absent)


def connecting_list(random, accounts):
    """An admin adds subjects to a fresh export, and a few of them are another user's."""
    logins = {uuid: account["login"] for uuid, account in sorted(accounts.items(), key=lambda item: item[1]["login"])}
    return [{"login": login, "uuid": uuid,
             "provider_subject": random.choices(["", subject_of(login), subject_of("b0")], [10, 5, 1])[0]}
            for uuid, login in logins.items() if login[:-1] in KINDS]


def check_access(before, after, lines, options):
    """No account passes to another person, and no export brings a leaver back."""
    listed = {line["login"]: line for line in reversed(lines)}
    exported = any("uuid" in line or "has_password" in line for line in lines)
    if exported and UPDATES & set(options):
        assert after.keys() == before.keys(), "an update created an account from an export"
    for uuid, old in before.items():
        new, line = after[uuid], listed.get(old["login"], {})
        assert new["login"] == old["login"] and (new["disabled"] or not old["disabled"]), f"{old} became {new}"
        if line.get("uuid", uuid) != uuid:
            assert new == old, "the export of another account took effect"
        assert new["guest"] or not old["guest"], f"{line} made {old} a full user"  # No export says "no".
        assert not old["lapsed"] or new["lapsed"] or new["disabled"], f"{line} revived {old}"
        assert old["provider_subject"] in ("", new["provider_subject"]), f"{old} became {new}"
        assert not (new["provider_subject"] and (new["has_password"] or new["admin"] or new["bot"])), new
        if line.get("uuid") == uuid:
            continue
        assert old["provider_subject"] == new["provider_subject"], f"{line} connected {old}"
        assert old["name"] in ("", new["name"]) or old["bot"], f"{old} became {new}"
        assert old["email"].lower() in ("", new["email"].lower()), f"{old} became {new}"
        name = line.get("name") or line.get("full name") or old["name"]
        if old["name"] not in ("", name) or (old["email"] and line.get("email", "").lower() not in ("", old["email"].lower())):
            assert new["groups"] <= old["groups"] and new["expires_at"] <= old["expires_at"], f"{line} turned {old} into {new}"


def check_leavers(before, after, lines, options, as_user):
    """An update disables every user whom the first line with that login marks as disabled, whatever else the line has."""
    listed = {line["login"]: line for line in reversed(lines)}
    for uuid, old in before.items():
        line = listed.get(old["login"], {})
        marks = line.get("disabled") == "yes" or line.get("status") == "Deactivated" or line.get("account_expires_at") == PAST
        if marks and UPDATES & set(options) and line.get("uuid", uuid) == uuid and (as_user or not old["admin"]):
            assert after[uuid]["disabled"], f"{line} has left {old} enabled"


def check_dry_run(before, after, dry):
    """Carries out the printed lines on a copy of the accounts."""
    expected, actual = copy.deepcopy(by_login(before)), by_login(after)
    for verb, login, rest in re.findall(r"(?m)^(create|change|join|leave|disable) +(\S+) *(.*)", dry.stdout):
        if verb == "create" or login not in expected:
            assert login in actual and rest.startswith(actual[login]["name"]), f"the dry run promised {login}"
            expected[login] = actual[login] | {"groups": set(), "disabled": "(disabled)" in rest or "",
                                               "guest": "(guest)" in rest or ""}
        elif verb == "change":
            fields = {field: value or "" for field, value in json.loads(rest[rest.index("{"):]).items()}
            expected[login] |= ({"email_verified": ""} if "email" in fields else {}) | fields
            expected[login]["expires_at"] = expected[login]["expires_at"][:10] or "never"
            if "provider_subject" in fields:
                expected[login]["has_password"] = ""
            if "name" in fields:  # The parts of the old name go with it.
                expected[login] |= {part: fields.get(part, "") for part in ("first_name", "last_name")}
        elif verb == "disable":
            expected[login]["disabled"] = True
        else:
            (set.add if verb == "join" else set.remove)(expected[login]["groups"], rest.lower())
    for account in expected.values():
        account["lapsed"] &= not account["disabled"]
    assert actual == expected, "the import differs from its dry run"


def check_preview(before, after, preview):
    """The notes announce exactly the changes of existing accounts."""
    assert len(after) - len(before) == preview.counts[0], "the import differs from its preview"
    for uuid, old in before.items():
        new, notes = after[uuid], "; ".join(note["why"] for note in preview.notes if note["login"] == old["login"])
        changed = {field for field in old if old[field] != new[field]}
        notes = notes.replace("is disabled, although", "the account is disabled")
        announcements = {f'" to "{new["name"]}"': "name" in changed, "expiry date changes": "expires_at" in changed,
                         f"address becomes {new['email']}": changed & {"email", "email_verified"},
                         "the account is ": "disabled" in changed, "gets new groups": new["groups"] - old["groups"],
                         "is connected to the provider": "provider_subject" in changed,
                         "the user becomes a guest": "guest" in changed, "leaves ": old["groups"] - new["groups"]}
        for text, happened in announcements.items():
            assert (text in notes) == bool(happened), (text, notes, old, new)


def check_missing(before, after, lines, refused):
    """Returns the logins that --disable-missing has disabled."""
    listed = {line["login"] for line in lines}
    missing = {uuid for uuid, old in before.items() if old["login"] not in listed and not old["disabled"]}
    disabled = {uuid for uuid in missing if after[uuid]["disabled"]}
    people = {uuid for uuid in missing if not (before[uuid]["admin"] or before[uuid]["bot"] or before[uuid]["login"] == "robot")}
    if not any(line.get("guest") == "yes" or "Guest" in line.get("status", "") for line in lines):
        people = {uuid for uuid in people if not before[uuid]["guest"]}
    if any(lines[index]["login"] not in by_login(after) for index in refused):
        assert not disabled, "a refused line without an account did not stop --disable-missing"
    assert disabled == people or (refused and not disabled), "--disable-missing disabled the wrong users"
    return [before[uuid]["login"] for uuid in disabled]


@pytest.fixture
def provider():
    with MockProvider() as mock:
        yield mock


@pytest.mark.parametrize("rounds, seed", [(12, 1), pytest.param(36, None, marks=pytest.mark.long)])
def test_the_command_and_the_route_give_the_same_accounts_and_groups(start, home, provider, rounds, seed):
    random, schools, lists, exports = new_dice(seed), range(4), [], []
    one, other = sites = [Site(start(password_min=8, **provider.options()), home, schools) for _ in range(2)]
    for number in range(rounds):
        if number % 4 == 1:
            exports.append([site.export(from_web=number % 8 == 5) for site in sites])
        change_by_hand(random, sites, number)
        before = [site.accounts() for site in sites]
        options, as_user = [option for option, share in OPTIONS.items() if random.random() < share], random.random() < 0.3
        if number % 12 in (3, 7):
            files, options = exports[-1], ["update"]
        elif number % 12 == 11:
            files = random.choice(exports)
        elif number % 12 == 5:
            salt, options = random.random(), sorted({*options, "update"})
            files = [connecting_list(Random(salt), accounts) for accounts in before]
        elif number % 4 == 2:
            files, options = [suspicious_list(random, by_login(before[0]), number)] * 2, sorted({*options, "update"})
        else:
            # If an earlier list is imported again, the server replays its responses to the command.
            repeats = lists and random.random() < 0.2
            lists.append(random.choice(lists[-3:]) if repeats else random_list(random, schools, by_login(before[0])))
            files = [lists[-1]] * 2
        missing = ["disable_missing", "yes"] if number % 12 in (4, 8, 9, 11) else []
        if number % 12 == 11 and not UPDATES & set(options):
            missing = []  # The route lacks that option, which refuses an export's deleted users.
        if number % 12 == 8:  # The admin removes the lines that a preview has refused.
            refused = other.by_route(files[1], [*options, "preview"], as_user).refused
            files = [[line for index, line in enumerate(lines) if index not in refused] for lines in files]
        print(f"--- {options + missing}, {as_user=}\n{as_csv(files[0])}")

        dry, done = [one.by_command(files[0], options + missing + more, as_user) for more in (["preview"], [])]
        preview, result = [other.by_route(files[1], options + more, as_user) for more in (["preview"], [])]
        after = [site.accounts() for site in sites]
        for states in zip(before, after, files, strict=True):
            check_access(*states, options)
            check_leavers(*states, options, as_user)
        check_dry_run(before[0], after[0], dry)
        check_preview(before[1], after[1], preview)
        assert dry.counts == done.counts == preview.counts == result.counts and preview.refused == result.refused
        for login in check_missing(before[0], after[0], files[0], result.refused) if missing else []:
            other.change(login, {"disabled": True})  # The route lacks that option.
        assert by_login(after[0]) == by_login(other.accounts())
        assert one.groups() == other.groups()


def check_variety(stories, rounds):
    """Every rule has been the only reason for a refusal, and enough lists were accepted."""
    both = ["name", "address"]
    only_files = [f"self-registered with {gain}" for gain in GAINS] + ["bot", "shared address"]
    least = {f"file refused: {reason}": 1 for reason in both + only_files} | {f"import refused: {reason}": 1 for reason in both}
    least |= {f"file accepted: spelling with {gain}": 1 for gain in GAINS}
    least |= {"file accepted": 35, "file accepted: only disabling": 6, "file accepted: application with warnings": 3,
              "file accepted: self-registered without the option": 2, "import accepted: spelling with group": 1,
              "advice: user modify": 4, "advice: app release": 2}
    for_each = {"file refused: former login": 3, "import refused: deleted account": 2, "import refused: erased account": 3,
                "import of a released account": 2} | {f"namesake: {way}": 1 for way in NAMESAKES}
    for seen, numbers in (sum((story.seen for story in stories), Counter()), least), *((one.seen, for_each) for one in stories):
        print(*sorted(seen.items()), "", sep="\n")
        assert not {outcome: seen[outcome] for outcome, number in numbers.items() if seen[outcome] < number * rounds}


@pytest.mark.parametrize("with_apps, rounds, seed", [
    pytest.param(["always", "never"], 1, 1, id="short"),
    pytest.param(["always", "never", "sometimes"], 4, None, id="long", marks=pytest.mark.long)])
def test_no_site_file_or_import_hands_an_account_over_or_brings_one_back(start, home, with_apps, rounds, seed):
    random, servers = new_dice(seed), [start(password_min=8, registers_per_minute=0) for _ in with_apps]
    with contextlib.ExitStack() as stack:
        stories = [Story(server, home, stack.enter_context(Http(server)), random, kind)
                   for server, kind in zip(servers, with_apps, strict=True)]
        for _ in range(rounds):
            play_round(stories, random)
    check_variety(stories, rounds)
