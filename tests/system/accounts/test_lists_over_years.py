"""A school's people marry, leave and pass their logins on, and a careless admin applies each year's list more than once.

The test knows who owns each account. Each person has a private group, so a group in another person's account is a fault.
"""

import itertools
import json
import re
import shlex
from collections import Counter
from dataclasses import dataclass, replace

import pytest
from herald_harness.dice import new_dice
from herald_harness.importer import Importer, manual_recipe
from herald_harness.site_files import Site
from list_story import as_csv

NAMES = ["Mia Weber", "Markus Weber", "Jon Lee", "Jade Lee", "Åsa Öst"]
NEWCOMERS = ["successor", "successor with the address", "namesake", "namesake with the address"]
EVENTS = [*NEWCOMERS, "marriage", "marriage with a new address", "new address", "leaver", "none"]
COLUMNS = [("name", "email"), ("name",), ("email",)]


@dataclass(frozen=True)
class Person:
    login: str
    name: str
    email: str
    group: str  # It also identifies the person.
    has_left: bool = False


class School:
    def __init__(self, way, server, home, random):
        self.way, self.random, self.numbers = way, random, itertools.count()
        self.site, self.importer = Site(server, home), Importer(way, server, home, home)
        self.owners, self.seen = {}, Counter()  # The owner of each UUID is named by that person's group.
        self.inherent = set()  # the pairs of a UUID and a person whom a list could not tell from the owner

    def address(self):
        return f"m{next(self.numbers)}@school.example"

    def person(self, login):
        return Person(login, self.random.choice(NAMES), self.address(), f"g{next(self.numbers)}")

    def accounts(self):
        page = self.importer.ask("GET", "/v1/identities?groups=true&limit=1000")
        return {one["uuid"]: {"email": "", "groups": [], "disabled": False} | one for one in page["identities"]}

    def patch(self, uuid, **fields):
        self.importer.ask("PATCH", f"/v1/identities/{uuid}", fields)

    def uuid_of(self, person):
        return next(uuid for uuid, owner in self.owners.items() if owner == person.group)

    def send(self, people, columns):
        """Returns the report."""
        lines = [{"login": one.login, "name": one.name, "email": one.email, "groups": one.group, "disabled": one.has_left}
                 for one in people]
        if self.way != "site file":
            text = as_csv([{key: line[key] for key in ("login", "disabled", *columns)} for line in lines])
            return self.importer.report(text, "update", "verified")
        files = [{"users": {line["login"]: {key: line[key] for key in ("disabled", *columns) if key != "groups"}},
                  "groups": {line["groups"]: {"members": [line["login"]]}} if "groups" in columns else {}} for line in lines]
        # One refused entry stops a whole file, and would hide what the other entries do.
        return "".join(self.site.attempt(file).stderr for file in files)

    def run(self, people, columns):
        before, listed = self.accounts(), {one.login: one for one in people}
        report, after = self.send(people, columns), self.accounts()
        print(f"--- {columns}", *people, report, sep="\n")
        for uuid, new in after.items():
            person, old = listed.get(new["login"]), before.get(uuid)
            if old is None:
                self.owners[uuid] = person.group
            elif person is None:
                assert new == old
            else:
                self.judge(person, columns, old, new)
        return report

    def judge(self, person, columns, old, new):
        assert new["disabled"] == (old["disabled"] or person.has_left), f"{person} turned {old} into {new}"
        assert all(old[key] in ("", new[key]) for key in ("name", "email")), f"{person} turned {old} into {new}"
        differs = any(old[key] not in ("", getattr(person, key)) for key in ("name", "email") if key in columns)
        if differs:
            fields = "name", "email", "email_verified", "groups"
            assert [old.get(key) for key in fields] == [new.get(key) for key in fields], f"{person} turned {old} into {new}"
        if self.owners[old["uuid"]] != person.group:
            self.seen["another person was refused" if differs else "inherent"] += 1
            if not differs:
                self.inherent.add((old["uuid"], person.group))
        strangers = set(new["groups"]) - {self.owners[old["uuid"]]}
        assert all((old["uuid"], group) in self.inherent for group in strangers), f"{new} has another person's group"

    def next_year(self, person, event):
        """Returns the person whom the next list has under this login."""
        other_name = self.random.choice([name for name in NAMES if name != person.name])
        if event in NEWCOMERS:
            if self.random.random() < 0.5:
                self.patch(self.uuid_of(person), disabled=True)
            return replace(self.person(person.login), name=person.name if "namesake" in event else other_name,
                           email=person.email if "address" in event else self.address())
        return replace(person, name=other_name if "marriage" in event else person.name, has_left=event == "leaver",
                       email=self.address() if "address" in event else person.email)

    def free_login(self, uuid, login):
        former = f"{login}.former{next(self.numbers)}"
        for words in manual_recipe(login):
            self.site.by_hand(*(word.replace(f"{login}.former1", former) for word in words))
        for group in set(self.accounts()[uuid]["groups"]) - {self.owners[uuid]}:
            self.site.by_hand("group", "remove", group, former)

    def correct(self, person, report):
        """The admin follows the refusal, or edits the user's line of an export."""
        commands = re.findall(rf"(?m): herald (user modify {person.login} .*)$", report)
        if commands and self.way != "site file" and self.random.random() < 0.5:
            line = self.accounts()[self.uuid_of(person)] | {"name": person.name, "email": person.email}
            self.importer.report(json.dumps(line), "update", name="export.jsonl")
            self.seen["edited export"] += 1
        elif commands:
            self.site.by_hand(*shlex.split(commands[0]))
            self.seen["printed command"] += 1

    def play_year(self, people, events):
        listed = [self.next_year(person, event) for person, event in zip(people, events, strict=True)]
        columns, everything = self.random.choice(COLUMNS), ("name", "email", "groups")
        # The first run must not prepare the ground for the second one.
        self.run(listed, columns)
        self.run(listed, (*columns, "groups"))
        report = self.run(listed, everything)
        for index, (old, new) in enumerate(zip(people, listed, strict=True)):
            if new.has_left:
                listed[index] = self.person(f"u{next(self.numbers)}")
            elif new.group != old.group:
                self.free_login(self.uuid_of(old), old.login)
            else:
                self.correct(new, report)
        self.run(listed, everything)
        accounts = self.accounts()
        for person in listed:
            account = accounts[self.uuid_of(person)]
            assert [account[key] for key in ("login", "name", "email", "groups", "disabled")] == [
                person.login, person.name, person.email, [person.group], False]
        return listed


@pytest.mark.parametrize("way", ["command", "http", "site file"])
@pytest.mark.parametrize("years, seed", [(2, 1), pytest.param(12, None, marks=pytest.mark.long)])
def test_nobody_gains_another_persons_account_or_groups(start, home, way, years, seed):
    random = new_dice(seed)
    school = School(way, start(), home, random)
    people = [school.person(f"p{number}") for number in range(len(EVENTS))]
    school.run(people[:2], ("name", "groups"))  # These accounts have no address in the first year.
    school.run(people[2:], ("name", "email", "groups"))
    for _ in range(years):
        people = school.play_year(people, random.sample(EVENTS, len(EVENTS)))
    assert school.seen["another person was refused"] >= 3 * years and school.seen["inherent"] >= years, school.seen
    assert school.seen["printed command"] + school.seen["edited export"] >= 2 * years, school.seen
