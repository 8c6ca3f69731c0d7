"""Random lists give the same accounts and groups through `herald import` and through POST /v1/import."""

import json
import re

import pytest
from herald_harness import Http, admin, control
from herald_harness.command import DONE, herald_run, url
from herald_harness.dice import new_dice
from herald_harness.importer import flags_of

PASSWORD = "a long password"
NAMES = [("Jon", "Lee"), ("Jade", "Lin"), ("Åsa", "Öst")]
KINDS = ["visitor", "admin", "bot", "disabled", "a", "b", "c", "d"]
OPTIONS = {"update": 0.5, "replace_groups": 0.2, "enable_listed": 0.3, "reassign": 0.4, "allow_self_registered": 0.3,
           "verified": 0.7}
COLUMNS = {"name": 0.8, "email": 0.8, "groups": 0.8, "disabled": 0.3, "email_verified": 0.3, "password": 0.3, "status": 0.3,
           "account_expires_at": 0.5}


class Site:
    """A server with an application, which makes it reserve logins and guard self-registered accounts."""

    def __init__(self, server, home, schools):
        self.server, self.home, self.token = server, home, admin(server)
        for school in schools:
            self.ask("POST", "/v1/identities", {"login": f"visitor{school}", "name": "Jon Lee", "password": PASSWORD}, token=None)
            for kind, more in ("admin", {"password": PASSWORD}), ("bot", {"bot": True}), ("disabled", {"disabled": True}):
                self.ask("POST", "/v1/identities", {"login": f"{kind}{school}", "name": "Jon Lee", **more})
            assert control(server, command="admin_add", login=f"admin{school}")["ok"]
        self.ask("POST", "/v1/identities", {"login": "head", "password": PASSWORD})
        assert control(server, command="admin_add", login="head")["ok"]
        assert herald_run(home, "app", "add", "wiki", "--directory", "--everyone", "--data", server.directory).returncode == DONE

    def ask(self, method, path, body=None, **credentials):
        with Http(self.server) as http:
            response = http.request(method, path, body, **(credentials or {"token": self.token}))
        assert response.status < 300, response
        return response.json

    def by_command(self, text, options, as_user):
        """Returns the numbers of created and refused lines, and the logins that are reported as enabled."""
        (self.home / "a.csv").write_text(text)
        flags = flags_of(options)
        flags += ["--user", "head", "--password", PASSWORD] if as_user else []
        done = herald_run(self.home, "import", self.home / "a.csv", "--json", *flags, HERALD_SERVERS=url(self.server),
                          HERALD_TOKEN=None if as_user else self.token)
        print(done.stderr)
        result = json.loads(done.stdout)
        return result["created"], result["refused"], set(re.findall(r"(\S+) \w+ disabled, and this import", done.stderr))

    def by_route(self, text, options, as_user):
        path = "/v1/import?file=a.csv&codes=true" + "".join(f"&{one}=true" for one in options)
        created, refused, enabled, after = 0, 0, set(), ""
        while after is not None:
            piece = self.ask("POST", path + (after and f"&after={after}"), text.encode(),
                             **({"user": ("head", PASSWORD)} if as_user else {}))
            print(*piece["lines"], sep="\n")
            created, refused, after = created + piece["made"], refused + piece["refused"], piece["next"]
            enabled |= {note["login"] for note in piece["notes"] if note.get("code") == "enabled"}
        return created, refused, enabled

    def accounts(self):
        page = self.ask("GET", "/v1/identities?groups=true&has_password=true&limit=1000")
        assert page["next"] is None
        fields = ("name", "first_name", "last_name", "email", "email_verified", "disabled", "admin", "bot", "has_password",
                  "expires_at")
        return {one["login"]: [*map(one.get, fields), sorted(one.get("groups", []))] for one in page["identities"]}

    def groups(self):
        return sorted(one["name"] for one in self.ask("GET", "/v1/groups?limit=1000")["groups"])


def random_line(random, login, school, accounts):
    """Each school has few addresses and groups, so that its lines compete for them."""
    first, last = random.choice(NAMES)
    if login in accounts and accounts[login][0] and random.random() < 0.7:
        first, last = accounts[login][0].split()
    return {"login": login, "name": f"{first} {last}" if random.random() < 0.9 else "", "first_name": first, "last_name": last,
            "email": random.choices([f"{random.choice('pqrsP')}@s{school}.example", "", "invalid"], [16, 3, 1])[0],
            "groups": ";".join(f"{group}{school}" for group in random.sample("wxyzXY", random.randrange(3))),
            "disabled": random.choice(["", "", "no", "yes"]), "email_verified": random.choice(["", "no", "yes"]),
            "account_expires_at": random.choices(["", "never", "2020-07-31", "2998-07-31", "2999-07-31T12:00Z", "03/04/2999"],
                                                 [20, 10, 15, 10, 10, 1])[0],
            "status": random.choice(["", "Member", "Member", "Single-Channel Guest", "Bot", "Deactivated"]),
            "password": random.choice(["", "", "", PASSWORD])}  # Later lines overtake a line whose password is hashed.


def random_list(random, schools, accounts):
    columns = ["login", *(column for column, share in COLUMNS.items() if random.random() < share)]
    columns += random.choice([[], [], ["first_name", "last_name"]])
    lines = [random_line(random, f"{kind}{school}", school, accounts) for school in schools for kind in random.sample(KINDS, 6)]
    if random.random() < 0.3:
        lines.append(random.choice(lines) | random.choice([{}, {"name": "Second Line"}]))
    heading = ",".join(columns).replace(",name", ",full name")
    return heading + "\n" + "".join(",".join(line[column] for column in columns) + "\n" for line in lines)


@pytest.mark.parametrize("rounds", [10, pytest.param(60, marks=pytest.mark.long)])
def test_the_command_and_the_route_give_the_same_accounts_and_groups(start, home, rounds):
    random, schools, lists = new_dice(), range(4), []
    one, other = Site(start(), home, schools), Site(start(), home, schools)
    for _ in range(rounds):
        # If an earlier list is imported again, the server replays its responses to the command.
        text = random.choice(lists) if lists and random.random() < 0.2 else random_list(random, schools, one.accounts())
        lists.append(text)
        options, as_user = [option for option, share in OPTIONS.items() if random.random() < share], random.random() < 0.3
        print(f"--- {options}, {as_user=}\n{text}")
        predicted = [way(text, [*options, "preview"], as_user) for way in (one.by_command, other.by_route)]
        counts = [way(text, options, as_user) for way in (one.by_command, other.by_route)]
        assert one.accounts() == other.accounts()
        assert one.groups() == other.groups()
        assert counts[0] == counts[1] and predicted == counts
