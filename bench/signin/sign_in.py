"""scripts/bench signin: compares OAuth tokens with Glewlwyd and LDAP searches with OpenLDAP, and measures idle memory.

Herald and its peer stay up during a case, and take turns under the load of bench/inquire."""

import argparse
import contextlib
import dataclasses
import pathlib
import tempfile
from collections.abc import Iterator
from typing import Any

from identity import identity
from shared import peers
from shared.campaign import Campaign, bound, go, processor
from shared.common import HERALD, PLAIN, Failed
from shared.servers import Heraldd
from signin import glewlwyd, sign_in_page

from herald_harness.http import control  # shared.servers has put the tests on the path.

USERS, QUICK_USERS, IDLE_USERS = 100_000, 10_000, 1000
LDAP = "--ldap", "127.0.0.1:0", "--ldap-base", "dc=bench"
# slapd stores the attributes that Herald returns for a user.
ENTRY = ("objectClass: top\nobjectClass: person\nobjectClass: organizationalPerson\nobjectClass: inetOrgPerson\n"
         "uid: {login}\ncn: {login}\ndisplayName: {first} {last}\ngivenName: {first}\nsn: {last}\n")
KINDS = {"glewlwyd": glewlwyd.KIND, "slapd": peers.ROLLS["slapd"]}


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    systems: tuple[str, ...]
    variants: tuple[str, ...] = (PLAIN,)
    repeats: int = 1
    usual: bool = True
    quick: bool = True


CASES = [Case("tokens", (HERALD, "glewlwyd")), Case("searches", (HERALD, "slapd")), Case("idle", (HERALD,))]


@dataclasses.dataclass(frozen=True)
class Target:
    """One protocol of a running server."""

    manner: str
    address: str
    pid: int
    login: pathlib.Path | None = None

    def load(self, work: str, *words: object) -> dict[str, Any]:
        login = ["--login", self.login] if self.login else []
        report, failure = identity.inquire(self.manner, self.address, self.pid, work, *login, *words)
        if failure:
            raise Failed(failure)
        return dict(report)


def create_herald(folder: pathlib.Path, users: int) -> None:
    """Creates a data directory with users and one application, and the application's login files."""
    folder.mkdir()
    with identity.herald(folder, *LDAP) as server:
        Target(HERALD, server.http, server.pid).load("fill", "--records", users)
        settings = {"name": "bench", "account": "user00000000", "stream": True, "directory": True, "everyone": True}
        response = control(server, command="app_add", body=settings)
        if not response["ok"]:
            raise Failed(f"cannot add an application: {response}")
        app = response["result"]
        (folder / "tokens").write_text(f"bench {app['client_secret']}\n")
        (folder / "searches").write_text(f"{app['bind_dn']} {app['client_secret']}\n")


def targets_of(server: Heraldd, http: str, folder: pathlib.Path) -> dict[str, Target]:
    ldap = server.wait_for(r'msg="listening for LDAP" address=(\S+)').group(1)
    return {"tokens": Target(HERALD, http, server.pid, folder / "tokens"),
            "searches": Target("ldap", ldap, server.pid, folder / "searches")}


class Servers:
    """Starts each server at its first use. The stack stops them."""

    def __init__(self, stack: contextlib.ExitStack, folder: pathlib.Path, users: int) -> None:
        self.stack, self.folder, self.users = stack, folder, users
        self.targets: dict[str, dict[str, Target]] = {}

    def target(self, system: str, case: str) -> Target:
        if system not in self.targets:
            start = {HERALD: self.start_herald, "glewlwyd": self.start_glewlwyd, "slapd": self.start_slapd}[system]
            self.targets[system] = start()
        return self.targets[system][case]

    def start_herald(self) -> dict[str, Target]:
        folder = self.folder / HERALD
        create_herald(folder, self.users)
        server = self.stack.enter_context(identity.herald(folder, *LDAP))
        identity.seconds_until_cached(server, self.users)
        identity.await_rest(server)
        return targets_of(server, server.http, folder)

    def start_glewlwyd(self) -> dict[str, Target]:
        (server,) = self.stack.enter_context(peers.peers(glewlwyd.KIND, 1, self.folder, processor(0)))
        login = self.folder / "glewlwyd-client"
        login.write_text(f"{glewlwyd.CLIENT} {glewlwyd.SECRET}\n")
        return {"tokens": Target("glewlwyd", server.address, server.pid, login)}

    def start_slapd(self) -> dict[str, Target]:
        logins = (f"user{number:08}" for number in range(self.users))
        people = ((login, "The person called", login) for login in logins)
        kind = dataclasses.replace(
            KINDS["slapd"], prepare=lambda package, config, site: peers.slapd_prepare(package, config, site, people, ENTRY))
        (server,) = self.stack.enter_context(peers.peers(kind, 1, self.folder, processor(0)))
        return {"searches": Target("ldap", server.address, server.pid)}


def measure_idle(parent: pathlib.Path) -> dict[str, Any]:
    """Reads the memory of a new server after it has used both protocols, so that its keys and code are loaded."""
    with tempfile.TemporaryDirectory(dir=parent) as name:
        folder = pathlib.Path(name) / HERALD
        create_herald(folder, IDLE_USERS)
        with identity.herald(folder, *LDAP) as server:
            targets = targets_of(server, server.http, folder)
            briefly = "--connections", 1, "--seconds", 0.2, "--warmup", 0
            targets["tokens"].load("token", *briefly)
            return {"server_rss": targets["searches"].load("lookup", "--records", IDLE_USERS, *briefly)["server_rss"]}


def run_once(system: str, case: Case, _variant: str, arguments: argparse.Namespace) -> dict[str, Any]:
    try:
        with bound():
            if case.name == "idle":
                return measure_idle(arguments.rolls)
            target = arguments.servers.target(system, case.name)
            if case.name == "tokens":
                return dict(target.load("token", "--connections", 16, *identity.seconds(arguments)))
            return dict(target.load("lookup", "--connections", 100, "--records", arguments.records,
                                    *identity.seconds(arguments)))
    except (Failed, peers.Unavailable, OSError) as error:
        return {"failure": str(error)}


@contextlib.contextmanager
def during(arguments: argparse.Namespace) -> Iterator[dict[str, Any]]:
    arguments.records, arguments.data = QUICK_USERS if arguments.quick else USERS, None
    with identity.disk_of(arguments) as facts, contextlib.ExitStack() as stack:
        arguments.servers = Servers(stack, arguments.rolls, arguments.records)
        yield facts | {"idle_users": IDLE_USERS}


CAMPAIGN = Campaign(
    name="signin", about=__doc__.splitlines()[0], cases=CASES, kinds=KINDS, systems=(HERALD, *KINDS),
    quick_systems=(HERALD, *KINDS), programs=("heraldd", "bench/inquire"), run_once=run_once, brief=identity.brief,
    page=sign_in_page.page, targets=sign_in_page.targets, during=during)


def main(words: list[str]) -> int:
    return int(go(CAMPAIGN, words))
