"""Fills Herald with a seeded organization, and OpenLDAP with a copy of the entries that Herald then returns."""

import base64
import contextlib
import dataclasses
import itertools
import json
import pathlib
import random
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

from identity import identity
from ldap_searches.searches import GROUPS, PEOPLE, UNIX
from organization.population import send_all
from shared import peers
from shared.campaign import processor
from shared.common import Failed
from shared.herald_api import Api, admin_api

from herald_harness.directory import Directory, Ldap  # shared.servers has put the tests on the path.
from herald_harness.http import control

BASE = "dc=bench"
OPTIONS = "--ldap", "127.0.0.1:0", "--ldap-base", BASE
TEAM_SIZE, DEPARTMENTS = 25, 10
# An index for presence would slow slapd down, because nearly every entry has these attributes.
INDEXES = ("uid,cn,displayName,givenName,sn,mail eq,sub", "entryUUID,member,memberOf,memberUid,uidNumber,gidNumber eq",
           "modifyTimestamp eq")
# slapd needs no overlay for memberOf, because the entries contain its values.
SLAPD_SETTINGS = [
    "attributetype ( 1.2.840.113556.1.2.102 NAME 'memberOf' EQUALITY distinguishedNameMatch "
    "SYNTAX 1.3.6.1.4.1.1466.115.121.1.12 )",
    "objectclass ( 1.3.6.1.4.1.24552.500.1.1.2.0 NAME 'ldapPublicKey' SUP top AUXILIARY )",
    "sortvals member memberUid", "index_substr_if_minlen 1", "sizelimit unlimited"]

User = dict[str, Any]


@dataclasses.dataclass
class Served:
    """A running server, with a bound connection for each base of a search."""

    pid: int
    clients: dict[str, Ldap]
    change_account: Callable[[], object] = lambda: None     # A change costs OpenLDAP's later searches nothing.


def connect(stack: contextlib.ExitStack, port: int, dn: str, password: str) -> Ldap:
    client: Ldap = stack.enter_context(contextlib.closing(Ldap(port)))
    if code := client.bind(dn, password):
        raise Failed(f"the bind as {dn} returned {code}")
    return client


# --- Herald -----------------------------------------------------------------------------------------------------

def word(dice: random.Random, syllables: int) -> str:
    return "".join(dice.choice("bdfghjklmnprstvwz") + dice.choice("aeiou") for _ in range(syllables))


def account(dice: random.Random, number: int) -> dict[str, Any]:
    first, last = word(dice, 2).title(), word(dice, 3).title()
    login = f"{first[0]}{last}{number}".lower()
    last += "ström" if number % 10 == 0 else ""
    return {"login": login, "name": f"{first} {last}", "first_name": first, "last_name": last,
            "email": f"{login}@example.org", "email_verified": True}


def describe(user: User, staff: User, department: User, team: User) -> User:
    """Returns the values for the placeholders of a filter."""
    def dn(group: User) -> str:
        return f"cn={group['name']},{GROUPS},{BASE}"

    return {"login": user["login"], "name": user["name"], "first": user["first_name"], "last": user["last_name"],
            "mail": user["email"], "uuid": user["uuid"], "id": user["unix"]["id"], "dn": f"uid={user['login']},{PEOPLE},{BASE}",
            "staff": dn(staff), "unix_staff": staff["unix"]["name"], "department": dn(department),
            "team": team["name"], "team_dn": dn(team), "unix_team": team["unix"]["name"], "team_id": team["unix"]["id"]}


def populate(server: Any, size: int) -> list[User]:
    """Puts each user into the group `staff`, a department and a team. All users and groups get Unix entries."""
    with contextlib.closing(Api(server.http, {"Host": "localhost"})) as api:  # An admin token cannot add Unix entries.
        admin = {"login": "admin", "password": "correct horse"}
        api.send("POST", "/v1/identities", admin)
        control(server, command="admin_add", login=admin["login"])
        api.send("POST", "/v1/sessions", admin)
    credential, dice = f"Cookie: {api.headers['Cookie']}\r\n", random.Random(1)

    def post(path: str, bodies: list[dict[str, Any]]) -> list[User]:
        return [json.loads(response.body) for response in send_all(server, ((credential, "POST", path, body) for body in bodies))]

    def create(path: str, kind: str, bodies: list[dict[str, Any]]) -> list[User]:
        created = post(path, bodies)
        return [one | {"unix": unix} for one, unix in zip(created, post("/v1/unix", [{kind: one["uuid"]} for one in created]))]

    users = create("/v1/identities", "user", [account(dice, number) for number in range(size)])
    names = ["staff", *(f"department{number}" for number in range(DEPARTMENTS)),
             *(f"{word(dice, 3)}{first}" for first in range(0, size, TEAM_SIZE))]
    staff, *groups = create("/v1/groups", "group", [{"name": name} for name in names])
    departments, teams = groups[:DEPARTMENTS], groups[DEPARTMENTS:]
    rows = [(user, staff, dice.choice(departments), teams[index % len(teams)]) for index, user in enumerate(users)]
    send_all(server, ((credential, "PUT", f"/v1/groups/{group['uuid']}/members/{user['uuid']}", {"moderator": False})
                      for user, *own in rows for group in own))
    return [describe(*row) for row in rows]


def create_database(folder: pathlib.Path, size: int, program: str) -> tuple[list[User], dict[str, tuple[str, str]]]:
    """Returns the users, and the DN and the secret with which to search each base."""
    folder.mkdir()
    with identity.herald(folder, *OPTIONS, program=program) as server:
        server.http_port = int(server.http.rpartition(":")[2])
        users, directory = populate(server, size), Directory(server)
        app = directory.add_app("app", groups=["staff"])
        return users, {PEOPLE: app, GROUPS: app, UNIX: directory.add_app("hosts", groups=["staff"], directory=False, unix=True)}


@contextlib.contextmanager
def herald(folder: pathlib.Path, program: str, credentials: dict[str, tuple[str, str]]) -> Iterator[Served]:
    with identity.herald(folder, *OPTIONS, program=program) as server, contextlib.ExitStack() as stack:
        port = int(server.wait_for(r'msg="listening for LDAP" address=\S+:(\d+)').group(1))
        api, numbers = stack.enter_context(admin_api(server)), itertools.count()
        # No application admits this user, so its changes leave the results equal to OpenLDAP's.
        path = "/v1/identities/" + json.loads(api.send("POST", "/v1/identities", {"login": "changing", "password": None}))["uuid"]
        identity.await_rest(server)

        def change_account() -> None:
            api.close()     # The server may have closed the idle connection.
            api.send("PATCH", path, {"name": f"Name {next(numbers)}"})

        yield Served(server.pid, {base: connect(stack, port, *credential) for base, credential in credentials.items()},
                     change_account)


# --- OpenLDAP ---------------------------------------------------------------------------------------------------

def ldif_of(source: Served) -> Iterator[str]:
    """Yields Herald's entries in Herald's order, so that both servers return the same first page of any search."""
    yield f"dn: {BASE}\nobjectClass: domain\ndc: bench\n"
    for base, client in source.clients.items():
        entries = client.search("(objectClass=*)", "*", "entryUUID", "modifyTimestamp", base=f"{base},{BASE}").entries
        # Herald returns ou=unix after its children.
        for dn, attributes in sorted(entries, key=lambda entry: entry[0].count(",")):
            attributes.pop("uniqueMember", None)  # A group in OpenLDAP has only one of the two attributes.
            yield f"\ndn: {dn}\n" + "".join(f"{name}:: {base64.b64encode(value.encode()).decode()}\n"
                                            for name, values in attributes.items() for value in values)


def slapd_config(site: peers.Site) -> list[str]:
    lines: list[str] = peers.slapd_config(site, INDEXES)
    at = lines.index("database mdb")
    return [*lines[:at], f"include {site.root}/etc/ldap/schema/nis.schema", *SLAPD_SETTINGS, *lines[at:]]


@contextlib.contextmanager
def slapd(folder: pathlib.Path, source: Served) -> Iterator[Served]:
    def load(package: peers.Package, config: pathlib.Path, _site: peers.Site) -> None:
        # -s turns the schema check off, because the standard classes do not allow memberOf.
        done = subprocess.run([package.program("slapadd"), "-q", "-s", "-f", config], input="".join(ldif_of(source)), text=True,
                              env=package.environment(), capture_output=True, check=False)
        if done.returncode != 0:
            raise Failed(f"slapadd failed: {done.stderr.strip()[-500:]}")

    folder.mkdir()
    kind = dataclasses.replace(peers.ROLLS["slapd"], config=slapd_config, prepare=load)
    with peers.peers(kind, 1, folder, processor(0)) as (server,), contextlib.ExitStack() as stack:
        client = connect(stack, int(server.address.rpartition(":")[2]), f"cn=manager,{BASE}", "secret")
        yield Served(server.pid, dict.fromkeys(source.clients, client))
