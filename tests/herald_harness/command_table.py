"""The commands of `herald`, as its help lists them, and a site on which the example of each command works."""

import functools
import json
import re
import shlex
import shutil
import subprocess
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .avatars import png
from .command import DONE, herald_run
from .factors import ADDRESS, Site
from .mail_server import MailServer
from .mattermost import Export, write_zip
from .signups import Link
from .upstream import MockProvider

PASSWORD = "a long password"


@dataclass(frozen=True)
class Row:
    name: str
    usage: str
    example: tuple[str, ...]  # the words after "herald"
    common: frozenset[str]  # the common options that the help names

    @property
    def short_form_of(self) -> str | None:
        return f"user {self.name}" if self.name in ("modify", "delete", "import", "export", "link", "token") else None


@functools.cache
def rows() -> tuple[Row, ...]:
    def page(name: str = "") -> str:
        return herald_run("/absent", "help", *name.split()).stdout

    found = []
    for command in *re.findall(r"(?m)^  ([a-z-]+) ", page()), "link", "token":
        overview = page(command)
        for name in re.findall(rf"(?m)^  ({command}(?: [a-z-]+)+)", overview) if "SUBCOMMAND" in overview else [command]:
            text = page(name)
            (usage,), (example,) = re.findall(r"(?m)^Usage: herald (.*)", text), re.findall(r"\nExample:\n  herald (.*)", text)
            (common,) = re.findall(r"(?m)^Common options, such as (.*): herald help options$", text)
            assert example.startswith(name), text
            found.append(Row(name, usage, tuple(shlex.split(example)), frozenset(re.findall(r"--[a-z]+", common))))
    return tuple(found)


SET_UP = """
    user add boss --password PASSWORD; admin add boss; user add alice --password PASSWORD --email alice@example.org
    user add bob --password PASSWORD; user add dan; user add erin; user add frank; user add jan
    user add judy --provider-subject 1001
    user add mia Mia Lee --email mia@example.org --email-verified yes
    user add nina --email nina@example.org; group add newcomers nina
    group add staff alice bob dan; group add band; group add interns; group add news; group add devs dan
    app add wiki --redirect https://wiki.example.org/ --everyone; app add forum --redirect https://forum.example.org/ --everyone
    app claim add wiki team --from groups; user delete jan; unix add alice; unix add bob
    settings set herald.name School; settings set herald.files.max 20MB
    webhook add builds --to staff --as robot; webhook add archive --to news --url http://127.0.0.1:9/
    room create chess -u boss --password PASSWORD; room create poker -u boss --password PASSWORD
    post -u bob --password PASSWORD --to staff hello; post -u bob --password PASSWORD --to @general --attach logo.png
    backup herald.backup
"""


class ExampleSite:
    """A server with everything that the examples name. `home` is also the working directory of the commands."""

    def __init__(self, start: Any, home: Path, **options: Any) -> None:
        self.home = home
        provider = start.keep(MockProvider()).options(address=ADDRESS)
        self.server = start(**provider | start.keep(MailServer(home.parent)).options() | options)
        (home / "logo.png").write_bytes(png())
        (home / "users.csv").write_text("login,name\nlena,Lena Ott\n")
        (home / "site.yaml").write_text("groups:\n  family: {}\n")
        write_zip(home / "export.zip", Export().channel("town", team="staff").user("mia", "staff/town").entries())
        for line in SET_UP.strip().replace("\n", ";").split(";"):
            self.run(*(PASSWORD if word == "PASSWORD" else word for word in line.split()))
        alice, site = ("-u", "alice", "--password", PASSWORD), Site(self.server)
        (home / "shop.token").touch(0o600)
        (home / "shop.token").write_text(self.object("admin", "token", "add", "shop", "--act-for", "staff")["token"])
        link = Link(site, approve=True, uses=3)
        assert link.use("henry").status == link.use("ivy").status == 202
        message = self.object("post", *alice, "--to", "staff", "Lunch?")["id"]
        self.run("post", *alice, "--to", "staff", "--attach", "logo.png")
        file = self.object("file", "list", *alice)["id"]
        self.ids = {"signup delete": Link(site).id, "reverse-lookup": self.object("lookup", "alice")["uuid"],
                    "credential remove": self.object("credential", "add", "alice", "old", *alice)["id"],
                    "admin token revoke": self.object("admin", "token", "add", "old")["id"],
                    "message edit": message, "message delete": message, "file get": file, "file delete": file}

    @property
    def inside(self) -> tuple[str, ...]:
        """The prefix of a command that runs in `home`."""
        return shutil.which("env") or "env", "--chdir", str(self.home)

    def run(self, *words: object) -> subprocess.CompletedProcess[str]:
        done: subprocess.CompletedProcess[str] = herald_run(self.home, *words, "--data", self.server.directory, under=self.inside)
        assert done.returncode == DONE, done
        return done

    def object(self, *words: object) -> Any:
        return json.loads(self.run(*words, "--json").stdout)

    def words(self, row: Row) -> list[str]:
        """Returns the example, with this site's ID in the place of the example's."""
        return [str(self.ids[row.name]) if re.fullmatch(r"[0-9a-f-]{8,}", word) else word for word in row.example]
