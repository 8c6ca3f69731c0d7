"""Applies small site files and imports between sign-ups, renames, deletions, erasures and changes by hand.

The judges know only the accounts before and after a run, and the history of the logins. They ignore the wording of messages.
One doubtful entry refuses a whole file, so each file has one subject. Each round plays every case once, in a random order.
"""

import copy
import csv
import io
import itertools
import json
import re
import shlex
import unicodedata
from collections import Counter
from collections.abc import Callable
from functools import partial
from pathlib import Path
from random import Random
from typing import Any

from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.http import Http, admin, control
from herald_harness.importer import flags_of, manual_recipe
from herald_harness.server import Server
from herald_harness.site_files import Site, secret, text_of

Account = dict[str, Any]
Accounts = dict[str, Account]  # by UUID
Entry = dict[str, Any]

PASSWORD = "a long password"
# Each row has the spellings of one person's name.
PEOPLE = [[("José", "García"), ("Jose", "Garcia"), ("JOSE\u0301", "GARCI\u0301A")],
          [("Zoë", "O'Neil"), ("Zoe", "O’Neil"), ("Zoé", "O Neil")],
          [("Anne-Marie", "Šimek"), ("Anne Marie", "Simek"), ("Annemarie", "Šímek")],
          [("Jon", "Lee"), ("jón", "lee"), ("Jon.", "Lée")],
          [("Jan", "Lee"), ("Ján", "Lee"), ("JAN", "LEÉ")]]
GROUPS = ["red", "green", "blue"]
DATES = ["2997-07-31", "2998-07-31", "never"]
NAME_FIELDS = "name", "first_name", "last_name"
KEYS = {"name": "name", "first-name": "first_name", "last-name": "last_name", "email": "email",
        "email-verified": "email_verified", "admin": "admin", "disabled": "disabled", "expires": "expires_at"}
SIGNS = ["none", "spelling", "name", "parts", "address", "name and address"]
GAINS = ["group", "admin", "date", "verification", "application"]
SIGN_UPS = ["registration", "link"]
DEPARTURES = ["delete", "erase", "rename and delete", "rename and erase", "delete and erase"]
NAMESAKES = ["command", "route", "site file"]
APP = "board"
ALLOW = "--allow-self-registered"
ACCOUNTS_MAX = 10
ADVICE_SHARE = 0.35  # the share of refusals after which the admin runs the printed commands


def as_csv(lines: list[dict[str, Any]]) -> str:
    out = io.StringIO()
    writer = csv.DictWriter(out, list(lines[0]) if lines else ["login"])
    writer.writeheader()
    writer.writerows(lines)
    return out.getvalue()


# --- judges ------------------------------------------------------------------------------------------------------------------

def letters(name: str) -> str:
    return "".join(filter(str.isalnum, unicodedata.normalize("NFKD", name.casefold())))


def both_names(account: Account) -> tuple[str, str]:
    return letters(account["name"]), letters(account["first_name"] + account["last_name"])


def names(account: Account) -> set[str]:
    return set(both_names(account)) - {""}


def has_other_address(old: Account, new: Account) -> bool:
    return new["email"].lower() not in ("", old["email"].lower())


def gains(old: Account, new: Account) -> set[str]:
    found = {"group": new["groups"] - old["groups"], "admin": new["admin"] and not old["admin"],
             "date": new["expires_at"] > old["expires_at"],
             "verification": new["email_verified"] and (not old["email_verified"] or has_other_address(old, new)),
             "application": new["apps"] - old["apps"]}
    return {gain for gain, happens in found.items() if happens}


def doubts(old: Account, new: Account) -> set[str]:
    """Returns the reasons why no list without UUIDs may make this change."""
    other_name, other_address = names(new) - names(old), has_other_address(old, new)
    found = {"name": other_name and names(old) and not old["bot"], "address": other_address and old["email"],
             "bot": old["bot"] and (other_name or other_address), "enabling": old["disabled"] and not new["disabled"]}
    return {reason for reason, applies in found.items() if applies}


def is_unclear(old: Account, new: Account) -> bool:
    """The rules leave open which of an account's two names identifies its owner."""
    return both_names(old) != both_names(new) and len(names(old)) > 1


def with_entry(account: Account, entry: Entry) -> Account:
    new = copy.deepcopy(account)
    if entry.get("name", account["name"]) != account["name"]:
        new |= {"first_name": "", "last_name": ""}
    if entry.get("email", account["email"]).lower() != account["email"].lower():
        new["email_verified"] = False
    new |= {KEYS[key]: value for key, value in entry.items()}
    new["disabled"] |= account["disabled"]
    return new | {"name": new["name"] or f"{new['first_name']} {new['last_name']}".strip()}


def account_of(identity: dict[str, Any]) -> Account:
    return {**{field: identity.get(field) or "" for field in ("login", "email", *NAME_FIELDS)},
            **{field: bool(identity.get(field)) for field in ("email_verified", "disabled", "admin", "bot")},
            "expires_at": identity.get("expires_at", "never")[:10], "groups": set(identity.get("groups", [])), "apps": set()}


def by_login(accounts: Accounts) -> dict[str, Account]:
    return {account["login"]: account for account in accounts.values()}


def wanted_by(file: dict[str, Any], before: Accounts) -> dict[str, Account]:
    """Returns the accounts that the file asks for, by login."""
    wanted = copy.deepcopy(by_login(before))
    for login, entry in file["users"].items():
        wanted[login] = with_entry(wanted.get(login) or account_of({"login": login}), entry)
    for login, account in wanted.items():
        for name, group in file["groups"].items():
            account["groups"] = account["groups"] - {name} | ({name} if login in group["members"] else set())
        for name, app in file["apps"].items():
            account["apps"] = account["apps"] - {name} | ({name} if login == app.get("account") else set())
    return wanted


def check_printed(before: Accounts, after: Accounts, output: str) -> None:
    """The lines of `herald apply --json` name exactly the changes of users and members, with the former values."""
    *steps, total = map(json.loads, output.splitlines())
    assert total == {"changed": len(steps)}, output
    expected: list[dict[str, Any]] = []
    for uuid, new in after.items():
        old, login = before.get(uuid) or account_of({}), new["login"]
        was = {key: old[field] for key, field in KEYS.items() if old[field] != new[field]}
        if uuid not in before or was:
            expected.append({"kind": "user", "name": login}
                            | ({"action": "changed", "was": was} if uuid in before else {"action": "created"}))
        expected += [{"kind": "group", "name": group, "action": "added" if group in new["groups"] else "removed", "member": login}
                     for group in old["groups"] ^ new["groups"]]
    printed = [step for step in steps if step["kind"] == "user" or "member" in step]
    for step in printed:
        if "expires" in step.get("was", {}):
            step["was"]["expires"] = step["was"]["expires"][:10]
    text = partial(json.dumps, sort_keys=True)
    assert sorted(map(text, printed)) == sorted(map(text, expected)), f"the run printed {printed} for {expected}"


def commands_in(refusal: str) -> list[list[str]]:
    return [shlex.split(words) for words in re.findall(r"(?m): herald ((?:user modify|app release) .*[^:\n])$", refusal)]


class History:
    """Remembers what the accounts themselves no longer show."""

    def __init__(self) -> None:
        self.former: dict[str, tuple[str, bool]] = {}  # for each login, its last UUID and whether it is reserved
        self.deleted: Accounts = {}
        self.erased: set[str] = set()
        self.released: set[str] = set()
        self.origins: dict[str, str] = {}  # by UUID; an account without a row comes from an admin

    def follow(self, before: Accounts, after: Accounts, reserves: bool) -> None:
        for uuid, old in before.items():
            if uuid not in after or after[uuid]["login"] != old["login"]:
                self.former[old["login"]] = uuid, reserves
            if uuid not in after:
                self.deleted[uuid] = old
                self.erased.discard(uuid)
                self.released.discard(uuid)
                self.origins.pop(uuid, None)
        for uuid, new in after.items():
            self.former.pop(new["login"], None)
            self.deleted.pop(uuid, None)

    def erase(self, uuid: str) -> None:
        self.erased.add(uuid)
        self.former = {login: record for login, record in self.former.items() if record != (uuid, False)}

    def release(self, word: str) -> None:
        """A login releases only the deleted account that had it last, and only if that account had no later login."""
        uuid, _ = self.former.pop(word, (word, False))
        if uuid in self.deleted and word in (uuid, self.deleted[uuid]["login"]):
            self.released.add(uuid)

    def is_self_registered(self, uuid: str) -> bool:
        return self.origins.get(uuid) in SIGN_UPS

    def is_barred(self, uuid: str) -> bool:
        return uuid in self.deleted and uuid not in self.released

    def is_reserved(self, login: str, but_for: str = "") -> bool:
        uuid, reserved = self.former.get(login, ("", False))
        return reserved and uuid != but_for


# --- runs --------------------------------------------------------------------------------------------------------------------

class Runs:
    """Runs and judges lists. `seen` counts the outcomes."""

    def __init__(self, server: Server, home: Path, http: Http, random: Random) -> None:
        self.site, self.http, self.random, self.token = Site(server, home), http, random, admin(server)
        self.history = History()
        self.seen: Counter[str] = Counter()
        self.accounts: Accounts = {}
        self.apps: list[Any] = []

    def ask(self, method: str, path: str, body: Any = None, as_admin: bool = True) -> Any:
        # Validating every list of accounts against the OpenAPI document would take most of the time.
        response = self.http.request(method, path, body, check=method != "GET", token=self.token if as_admin else None)
        assert response.status < 300, (method, path, body, response)
        return response.json if response.body else None

    def revision(self) -> str:
        revision = self.http.request("GET", "/v1/groups?limit=1", check=False, token=self.token).header("herald-clock")
        assert revision
        return str(revision)

    def read(self) -> Accounts:
        page = self.ask("GET", "/v1/identities?groups=true&limit=1000")
        accounts = {one["uuid"]: account_of(one) for one in sorted(page["identities"], key=lambda one: one["login"])}
        self.apps = control(self.site.server, command="app_list")["result"]["apps"]
        for uuid, account in accounts.items():
            account["apps"] = {app["name"] for app in self.apps if app.get("account") in (uuid, account["login"])}
        return accounts

    def accept(self, after: Accounts) -> None:
        self.history.follow(self.accounts, after, bool(self.apps))
        self.accounts = after

    def by_hand(self, *words: str) -> None:
        print("herald", *words)
        self.site.by_hand(*words)
        if words[:2] == ("app", "release"):
            self.history.release(words[2])
        else:
            self.accept(self.read())

    def count_refusal(self, kind: str, reasons: set[str]) -> None:
        """A refusal proves a rule only if it has no other reason."""
        self.seen.update(f"{kind} refused: {reason}" for reason in reasons if len(reasons) == 1)

    def follow_advice(self, refusal: str) -> None:
        assert commands_in(refusal), f"the refusal has no command: {refusal}"
        for words in commands_in(refusal):
            self.by_hand(*words)
            self.seen[f"advice: {words[0]} {words[1]}"] += 1

    def check_accounts(self, after: Accounts) -> None:
        """These rules hold for every kind of list."""
        for uuid, new in after.items():
            assert not self.history.is_barred(uuid), f"a deleted account has returned: {new}"
            if uuid in self.accounts:
                old = self.accounts[uuid]
                found = doubts(old, new)
                assert not found, f"the run accepted {found}: {old} became {new}"
            else:
                assert not self.history.is_reserved(new["login"], uuid), f"a reserved login was taken: {new}"
        verified = [account["email"].lower() for account in after.values() if account["email_verified"]]
        assert self.accounts.keys() <= after.keys() and len(set(verified)) == len(verified), after

    def predict(self, file: dict[str, Any], allows: bool) -> tuple[set[str], bool, dict[str, Account]]:
        """Returns the reasons to refuse the file, whether the rules leave its fate open, and the accounts that it must give."""
        wanted, is_open = wanted_by(file, self.accounts), False
        reasons = {"former login" for login in file["users"] if login in self.history.former}
        verified = [account["email"] for account in wanted.values() if account["email_verified"]]
        if len(set(verified)) < len(verified):
            reasons.add("shared address")
        for uuid, old in self.accounts.items():
            new, entry = wanted[old["login"]], file["users"].get(old["login"], {})
            found = doubts(old, new)
            if self.history.is_self_registered(uuid) and not old["admin"] and not allows:
                found |= {f"self-registered with {gain}" for gain in gains(old, new)}
            if entry.get("disabled") and (found or is_unclear(old, new)):
                # The run may disable the user and leave out the rest. It must do so for another name or address.
                is_open |= not doubts(old, new) or "application" in gains(old, new)
                del wanted[old["login"]]
            else:
                reasons |= found
                is_open |= is_unclear(old, new)
        return reasons, is_open, wanted

    def apply_once(self, file: dict[str, Any], options: list[str]) -> str | None:
        """Returns the refusal."""
        before, revision = self.accounts, self.revision()
        reasons, is_open, wanted = self.predict(file, ALLOW in options)
        dry = self.site.attempt(file, "--json", "--dry-run", *options)
        assert self.revision() == revision, "the dry run wrote"
        done = self.site.attempt(file, "--json", *options)
        print(*(old for old in before.values() if old != wanted.get(old["login"])), sep="\n")
        print(f"--- herald apply {options}\n{text_of(file)}{done.stdout}{done.stderr}")
        remarks = dry.stderr.splitlines()
        if remarks and "dry run" in remarks[-1]:
            remarks.pop()
        assert (dry.returncode, dry.stdout, remarks) == (done.returncode, done.stdout, done.stderr.splitlines()), dry
        if done.returncode != DONE:
            after = {uuid: old | {"disabled": old["disabled"] or file["users"].get(old["login"], {}).get("disabled", False)}
                     for uuid, old in before.items()}
            assert (done.returncode, self.read()) == (REFUSED, after), "a refused file must disable its leavers, and no more"
            assert after != before or (done.stdout, self.revision()) == ("", revision), "a refused file wrote"
            self.accept(after)
            assert reasons or is_open, "a harmless file was refused"
            self.count_refusal("file", reasons)
            return str(done.stderr)

        after = self.read()
        self.check_accounts(after)
        assert not reasons, f"the run accepted {reasons}"
        for uuid, new in after.items():
            old, entry = before.get(uuid, new), file["users"].get(new["login"], {})
            assert new == wanted.get(new["login"], new), f"{new} should be {wanted[new['login']]}"
            assert new["disabled"] or not entry.get("disabled"), f"{new} should be disabled"
            is_guarded = self.history.is_self_registered(uuid) and not old["admin"] and ALLOW not in options
            assert not (is_guarded and gains(old, new)), f"a self-registered account gained access: {old} became {new}"
            self.seen["file accepted: self-registered without the option"] += is_guarded and bool(entry)
            self.seen["file accepted: only disabling"] += new["login"] not in wanted and not old["disabled"]
            if old["name"] != new["name"] and names(old) == names(new):
                self.seen.update(f"file accepted: spelling with {gain}" for gain in gains(old, new))
        assert wanted.keys() <= by_login(after).keys(), "a user was not created"
        check_printed(before, after, done.stdout)
        self.accept(after)
        self.seen["file accepted"] += 1
        if "redirect" in file["apps"].get(APP, {}):
            self.check_warnings(done.stderr)
        return None

    def check_warnings(self, printed: str) -> None:
        """A run and its dry run could both describe the old accounts, so compare them with the stored application."""
        stored = control(self.site.server, command="app_show", name=APP)["result"].get("warnings", [])
        assert re.findall(rf"(?m)app {APP}: (.*)$", printed) == stored, f"after the run, the warnings are {stored}"
        self.seen["file accepted: application with warnings"] += bool(stored)

    def apply(self, file: dict[str, Any], allows: bool = False) -> None:
        """After some refusals, it does what the refusal says, and expects that the file is then accepted."""
        refusal = self.apply_once(file, [ALLOW] if allows else [])
        # No command can make a leaver's account an application's.
        if refusal is None or "choose another account" in refusal or self.random.random() > ADVICE_SHARE:
            return
        if ALLOW in refusal:
            allows, refusal = True, self.apply_once(file, [ALLOW])
        if refusal is not None:
            self.follow_advice(refusal)
            refusal = self.apply_once(file, [ALLOW] if allows else [])
        # The gate reports one reason for each user, so the advice on the option can come second.
        if refusal is not None and ALLOW in refusal:
            refusal = self.apply_once(file, [ALLOW])
        assert refusal is None, "the advice did not help"

    def send_list(self, text: str, options: list[str], by_route: bool) -> tuple[tuple[int, ...], str]:
        """Returns the numbers of created and refused users, and the refusals."""
        if by_route:
            result = self.ask("POST", "/v1/import?file=a.csv" + "".join(f"&{one}=true" for one in options), text.encode())
            return (result["made"], len(result["lines"])), "\n".join(line["why"] for line in result["lines"])
        done = herald_run(self.site.home, "import", "-", "--format", "csv", *flags_of(options), input=text,
                          HERALD_SERVERS=url(self.site.server), HERALD_TOKEN=self.token)
        counts = re.search(r"(?m)^(?:would create|created) (\d+),.* refused (\d+);", done.stdout)
        assert counts, done
        return tuple(map(int, counts.groups())), done.stderr

    def import_line(self, login: str, entry: Entry, cells: dict[str, str], options: list[str], by_route: bool) -> str | None:
        """Imports an entry of a site file, with further cells. Returns the refusal."""
        headings = KEYS | {"name": "full name", "expires": "account_expires_at"}
        line = {"login": login, **cells} | {headings[key]: {True: "yes", False: "no"}.get(value, value)
                                            for key, value in entry.items()}
        text, revision = as_csv([line]), self.revision()
        predicted, _ = self.send_list(text, [*options, "preview"], by_route)
        assert self.revision() == revision, "the dry run wrote"
        counts, refusal = self.send_list(text, options, by_route)
        print(f"--- import {options}, {by_route=}\n{text}{counts} {refusal}")
        after = self.read()
        self.check_accounts(after)
        assert predicted == counts and counts[0] == len(after) - len(self.accounts), f"the dry run gave {predicted}"
        assert not counts[1] or after == self.accounts, "a refused line wrote"
        self.accept(after)
        return refusal if counts[1] else None


# --- generators --------------------------------------------------------------------------------------------------------------

def exported(uuid: str) -> dict[str, str]:
    """A CSV file keeps its UUIDs only with all four columns."""
    return {"uuid": uuid, "created_at": "2020-01-02T03:04:05Z", "modified_at": "2020-01-02T03:04:05Z", "created_from": ""}


class Story(Runs):
    """The server has applications `always`, `never` or `sometimes`. A login becomes reserved only while it has one."""

    def __init__(self, server: Server, home: Path, http: Http, random: Random, with_apps: str) -> None:
        super().__init__(server, home, http, random)
        self.with_apps, self.has_apps, self.numbers = with_apps, with_apps != "never", itertools.count(1)
        wiki = {"directory": True, "everyone": True, "client-secret": secret("wiki")}
        self.site.apply({"users": {"head": {"admin": True, "initial-password": secret("head")}},
                         "groups": {group: {"members": []} for group in GROUPS},
                         "apps": {"wiki": wiki} if with_apps == "always" else {}})
        self.link = self.ask("POST", "/v1/signups", {"approve": False, "uses": 1000})["url"].split("#signup=")[1]
        self.accept(self.read())

    def chance(self, share: float) -> bool:
        return self.random.random() < share

    def new_login(self) -> str:
        return f"u{next(self.numbers):04}"

    def free_login(self) -> str:
        unreserved = [login for login in self.history.former if not self.history.is_reserved(login)]
        return self.random.choice(unreserved) if unreserved and self.chance(0.3) else self.new_login()

    def new_address(self) -> str:
        return f"m{next(self.numbers)}@school.example"

    def spelling(self, account: Account, same_person: bool) -> tuple[str, str]:
        """Returns a first and last name that the account does not have in this spelling."""
        others = [name for person in PEOPLE for name in person if " ".join(name) != account["name"]]
        fitting = [name for name in others if (letters("".join(name)) in names(account)) == same_person]
        return self.random.choice(fitting or others)

    # Changes by hand

    def change(self, uuid: str, **fields: Any) -> None:
        print("change", self.accounts[uuid]["login"], fields)
        self.ask("PATCH", f"/v1/identities/{uuid}", fields)
        self.accept(self.read())

    def create(self, origin: str) -> str:
        fields: dict[str, Entry] = {"admin": {"email": self.new_address()}, "bot": {"bot": True},
                                    "registration": {"password": PASSWORD}, "link": {"password": PASSWORD, "signup": self.link}}
        body = {"login": self.free_login(), "name": " ".join(self.spelling(account_of({}), False)), **fields[origin]}
        print("create", origin, body["login"])
        uuid = str(self.ask("POST", "/v1/identities", body, as_admin="password" not in body)["uuid"])
        self.accept(self.read())
        self.history.origins[uuid] = origin
        return uuid

    def others(self) -> list[str]:
        return [uuid for uuid, account in self.accounts.items() if account["login"] != "head"]

    def pick(self, origin: str = "admin") -> str:
        """Returns an account that is no admin."""
        found = [uuid for uuid in self.others()
                 if not self.accounts[uuid]["admin"] and self.history.origins.get(uuid, "admin") == origin]
        return self.random.choice(found) if found and self.chance(0.85) else self.create(origin)

    def leave(self, how: str, uuid: str) -> None:
        print(how, self.accounts[uuid]["login"], uuid)
        if self.accounts[uuid]["admin"]:
            assert control(self.site.server, command="admin_remove", login=self.accounts[uuid]["login"])["ok"]
        if "rename" in how:
            self.change(uuid, login=self.free_login())
        if "delete" in how:
            self.ask("DELETE", f"/v1/identities/{uuid}")
            self.accept(self.read())
        if "erase" in how:
            self.ask("POST", f"/v1/identities/{uuid}/erasure")
            self.accept(self.read())
            self.history.erase(uuid)

    def prepare(self, uuid: str, gain: str, has_name: bool = True) -> Account:
        """Gives the account one person's name and an address, and takes away the access that it is to gain."""
        first, last = self.spelling(account_of({}), False)
        has_parts = has_name and self.chance(0.5)
        if gain == "group" and self.accounts[uuid]["groups"] >= set(GROUPS):
            self.by_hand("group", "remove", self.random.choice(GROUPS), self.accounts[uuid]["login"])
        if gain == "application" and self.accounts[uuid]["apps"]:
            self.by_hand("app", "delete", APP)
        self.change(uuid, name=f"{first} {last}" if has_name else "", first_name=first if has_parts else None,
                    last_name=last if has_parts else None, email=self.new_address(), disabled=gain in ("enabling", "disabled"),
                    email_verified=gain != "verification" and self.chance(0.3), expires_at=DATES[0] if gain == "date" else None)
        return self.accounts[uuid]

    # Lists

    def entry(self, account: Account, sign: str, gain: str) -> Entry:
        first, last = self.spelling(account, sign == "spelling")
        entry: Entry = {"email": self.new_address()} if "address" in sign else {}
        if sign == "parts":
            entry |= {"first-name": first, "last-name": last}
        elif sign not in ("none", "address"):
            entry |= {"name": f"{first} {last}"} | ({"first-name": first, "last-name": last} if self.chance(0.3) else {})
        effects: dict[str, Entry] = {
            "admin": {"admin": True, "expires": "never"}, "enabling": {"disabled": False}, "disabling": {"disabled": True},
            "date": {"expires": self.random.choice(DATES[1:])},
            "verification": {"email": entry.get("email") or account["email"] or self.new_address(), "email-verified": True}}
        return entry | effects.get(gain, {})

    def members(self, group: str) -> list[str]:
        return [account["login"] for account in self.accounts.values() if group in account["groups"] and self.chance(0.7)]

    def new_group(self, account: Account) -> str:
        return self.random.choice([group for group in GROUPS if group not in account["groups"]] or GROUPS)

    def app(self, groups: list[str]) -> Entry:
        """Only a change makes a run warn about an application, and a deleted one's secret stays revoked, so each entry is new."""
        number = next(self.numbers)
        return {"redirect": [f"https://board.example/{number}"], "client-secret": secret(f"{APP}{number}-"),
                **({"group": groups} if self.chance(0.7) else {"everyone": True})}

    def add_to_file(self, file: dict[str, Any], account: Account, sign: str, gain: str) -> None:
        login, entry = account["login"], self.entry(account, sign, gain)
        if entry or login not in by_login(self.accounts) or self.chance(0.5):
            file["users"][login] = file["users"].get(login, {}) | entry
        if gain == "group":
            group = self.new_group(account)
            file["groups"].setdefault(group, {"members": self.members(group)})["members"].append(login)
        if gain == "application" and self.has_apps:
            file["apps"][APP] = self.app(GROUPS[:1]) | {"account": login}

    def file_for(self, account: Account, sign: str, *effects: str) -> dict[str, Any]:
        """The rest of the file is harmless."""
        file: dict[str, Any] = {"users": {}, "groups": {}, "apps": {}}
        for number, effect in enumerate(effects):
            self.add_to_file(file, account, "none" if number else sign, effect)
        if self.chance(0.15):
            newcomer = account_of({"login": self.new_login()})
            self.add_to_file(file, newcomer, self.random.choice(SIGNS), self.random.choice(GAINS[:-1]))
        if self.has_apps and not file["apps"] and self.chance(0.5):
            deletes = self.chance(0.6 if self.with_apps == "sometimes" else 0.15)
            file["apps"][APP] = {"absent": True} if deletes else self.app(list(file["groups"]) or GROUPS[:2])
        return file

    def file_case(self, origin: str, sign: str, effects: tuple[str, ...], has_name: bool = True) -> None:
        account = self.prepare(self.pick(origin), effects[0], has_name)
        self.apply(self.file_for(account, sign, *effects), allows=origin not in SIGN_UPS and self.chance(0.3))

    def mixed_file(self) -> None:
        """Takes the accounts as earlier cases have left them."""
        file: dict[str, Any] = {"users": {}, "groups": {}, "apps": {}}
        for uuid in self.random.sample(self.others(), min(3, len(self.others()))):
            account, effects = self.accounts[uuid], self.random.sample([*GAINS, "none", "enabling", "disabling"], 2)
            # An admin can have no expiry date, and can be neither a bot nor the account of an application.
            if account["admin"] or "admin" in effects:
                effects = [effect for effect in effects if effect not in ("date", "application") and not account["bot"]]
            for sign, effect in zip([*self.random.choices(SIGNS, [5, 5, 1, 1, 1, 1]), "none"], effects, strict=False):
                self.add_to_file(file, account, sign, effect)
        if self.has_apps:
            file["apps"].setdefault(APP, self.app(list(file["groups"]) or GROUPS))
        self.apply(file, allows=self.chance(0.5))

    def shared_address(self) -> None:
        owner = self.pick()
        self.change(owner, email=self.new_address(), email_verified=True)
        file = self.file_for(account_of({"login": self.new_login()}), "name and address", "verification")
        next(iter(file["users"].values()))["email"] = self.accounts[owner]["email"]
        self.apply_once(file, [])

    def former_login(self, how: str) -> None:
        """The file lists the login that has just become free, and then any login that an account has ever had."""
        uuid = self.pick(self.random.choice(["admin", *SIGN_UPS]))
        account = self.accounts[uuid]
        self.leave(how, uuid)
        earlier = self.random.choice([*self.history.former, *(one["login"] for one in self.history.deleted.values())] or ["x"])
        for login in account["login"], earlier:
            if login not in by_login(self.accounts):
                self.apply(self.file_for(account_of({"login": login}), "name", self.random.choice(["none", "group", "admin"])))

    def import_case(self, sign: str, effects: tuple[str, ...], has_name: bool = True) -> None:
        uuid, by_route = self.pick(), self.chance(0.5)
        old = self.prepare(uuid, effects[0], has_name)
        entry = self.entry(old, sign, effects[0]) | self.entry(old, "none", effects[-1])
        cells = {"groups": self.new_group(old)} if "group" in effects else {}
        wanted = with_entry(old, entry) | {"groups": old["groups"] | set(cells.values())}
        reasons = doubts(old, wanted)
        refusal = self.import_line(old["login"], entry, cells, ["update"], by_route)
        if "disabling" in effects:
            assert self.accounts[uuid]["disabled"], "the line did not disable its user"
        elif refusal is not None:
            assert reasons or is_unclear(old, wanted), "a harmless line was refused"
            self.count_refusal("import", reasons)
            if self.chance(ADVICE_SHARE):
                self.follow_advice(refusal)
                assert self.import_line(old["login"], entry, cells, ["update"], by_route) is None, "the advice did not help"
        if not reasons and refusal is None:
            assert gains(old, self.accounts[uuid]) == gains(old, wanted), f"{self.accounts[uuid]} should be {wanted}"
            self.seen.update(f"import accepted: spelling with {gain}" for gain in gains(old, wanted) if sign == "spelling")

    def namesake(self, way: str, sign: str) -> None:
        """A newcomer has the login of a leaver, and the same name or none. The admin follows the manual."""
        uuid, by_route = self.create("admin"), way == "route"
        old = self.prepare(uuid, "disabled" if self.chance(0.5) else "group")
        login, group = old["login"], self.new_group(old)
        entry = {"name": old["name"]} if sign == "name" else self.entry(old, sign, "none")
        entry |= {"email": self.new_address() if entry and self.chance(0.5) else old["email"], "email-verified": True}
        taken = {*by_login(self.accounts), *self.history.former}
        former = next(name for number in itertools.count(1) if (name := f"{login}.former{number}") not in taken)
        for words in manual_recipe(login):
            self.by_hand(*(word.replace(f"{login}.former1", former) for word in words))
        line = {"login": login, "groups": group, "email": entry["email"], "full name": entry.get("name", "")}
        for _ in range(2):  # A repeat must not replace the newcomer.
            if way == "site file":
                file = {"users": {login: entry}, "groups": {group: {"members": [login]}}, "apps": {}}
                assert self.apply_once(file, []) is None
            else:
                (_, refused), report = self.send_list(as_csv([line]), ["update", "verified"], by_route)
                assert not refused, report
                self.accept(self.read())
            kept, new = self.accounts[uuid], by_login(self.accounts)[login]
            assert kept["login"].startswith(f"{login}.former") and kept["disabled"], f"the leaver has returned: {kept}"
            assert kept["name"] == old["name"] and kept["groups"] <= old["groups"], f"{old} became {kept}"
            assert (new["groups"], new["disabled"], new["email"], new["email_verified"]) == ({group}, False, entry["email"], True)
        self.seen[f"namesake: {way}"] += 1

    def import_leaver(self, uuid: str, by_route: bool) -> None:
        """Imports the line of an old export, under the account's last login or another."""
        account = self.history.deleted[uuid]
        login = account["login"] if self.chance(0.5) and account["login"] not in by_login(self.accounts) else self.new_login()
        line = login, {"name": account["name"]}, {**exported(uuid), "groups": ";".join(sorted(account["groups"]))}
        if self.chance(0.25):
            assert self.import_line(*line, ["update"], by_route) is not None, "an update created an account from an export"
        is_barred, is_reserved = self.history.is_barred(uuid), self.history.is_reserved(login, uuid)
        refusal = self.import_line(*line, [], by_route)
        assert (refusal is not None) == (is_barred or is_reserved), f"{is_barred=}, {is_reserved=}"
        kind = "erased" if uuid in self.history.erased else "deleted"
        self.seen[f"import refused: {kind} account" if is_barred else "import of a released account"] += 1
        if refusal is not None and not is_reserved and self.chance(ADVICE_SHARE):
            self.follow_advice(refusal)
            assert self.import_line(*line, [], by_route) is None and uuid in self.accounts, "the advice did not help"

    def old_export(self, how: str) -> None:
        """The command and the route get the account that has just left, and then any deleted account."""
        uuid = self.pick()
        self.leave(how, uuid)
        for by_route in self.random.sample([False, True], 2):
            if uuid in self.history.deleted:
                self.import_leaver(uuid, by_route)
        if self.history.deleted:
            self.import_leaver(self.random.choice(list(self.history.deleted)), self.chance(0.5))

    def released_export(self, by_route: bool) -> None:
        """A release lets only a plain import restore the account."""
        uuid = self.pick()
        login = self.accounts[uuid]["login"]
        self.leave("delete", uuid)
        self.by_hand("app", "release", self.random.choice([login, uuid]))
        successor = self.prepare(self.pick(), "group")
        cells = {**exported(uuid), "groups": self.new_group(successor)}
        assert self.import_line(successor["login"], {}, cells, ["update"], by_route), "the export of another account took effect"
        assert self.import_line(login, {}, exported(uuid), ["update"], by_route), "an update created an account from an export"
        self.import_leaver(uuid, by_route)

    def expired_export(self, by_route: bool) -> None:
        """The server can disable the account at any moment, so this case stays outside the comparisons."""
        login = self.new_login()
        uuid = self.ask("POST", "/v1/identities", {"login": login})["uuid"]
        self.ask("PATCH", f"/v1/identities/{uuid}", {"expires_at": "2020-07-31"})
        self.send_list(as_csv([{"login": login, **exported(uuid), "account_expires_at": "never"}]), ["update"], by_route)
        account = account_of(self.ask("GET", f"/v1/identities/{uuid}"))
        assert account["disabled"] or account["expires_at"] != "never", "a list let an expired user return"
        self.ask("DELETE", f"/v1/identities/{uuid}")

    def play(self, method: Callable[..., None], *arguments: Any) -> None:
        print(f"====== applications: {self.with_apps}; {method.__name__}{arguments}")
        method(self, *arguments)
        while len(self.accounts) > ACCOUNTS_MAX:
            self.leave(self.random.choice(DEPARTURES), self.random.choice(self.others()))


def play_round(stories: list[Story], random: Random) -> None:
    """Every server gets each case about leavers. The other cases are dealt out among the servers."""
    effects = [(gain,) for gain in [*GAINS, "enabling", "none", "disabled", "disabling"]] + [("group", "disabling")]
    changes = [(sign, effect) for sign in SIGNS[1:-1] for effect in effects]
    changes += [(SIGNS[-1], effect) for effect in [("none",), ("group",), *effects[-2:]]]
    dealt: list[tuple[Any, ...]] = [
        *((Story.file_case, "admin", *change) for change in changes),
        *((Story.import_case, sign, effect) for sign, effect in changes if effect[0] not in ("admin", "application")),
        *((Story.file_case, origin, random.choice(SIGNS[:2]), effect) for origin in SIGN_UPS for effect in effects[:-1]),
        *((Story.file_case, random.choice(SIGN_UPS), "name", effect) for effect in effects[-2:]),
        *((Story.file_case, "bot", sign, ("none",)) for sign in ["spelling", "name", "address"]),
        *((Story.file_case, "admin", sign, ("group",), False) for sign in SIGNS[2:]),
        *((Story.import_case, sign, ("group",), False) for sign in SIGNS[2:]),
        *((Story.expired_export, by_route) for by_route in (False, True)),
        (Story.shared_address,), *[(Story.mixed_file,)] * 10]
    for_each: list[tuple[Any, ...]] = [
        *((Story.former_login, how) for how in ["rename", *DEPARTURES]), *((Story.old_export, how) for how in DEPARTURES),
        *((Story.released_export, by_route) for by_route in (False, True)),
        *((Story.namesake, way, random.choice(["name", "spelling", "none"])) for way in NAMESAKES)]
    cases = [(story, case) for story in stories for case in for_each]
    for case in dealt:
        cases.append((random.choice([story for story in stories if story.has_apps or ("application",) not in case]), case))
    for story, case in random.sample(cases, len(cases)):
        story.play(*case)
