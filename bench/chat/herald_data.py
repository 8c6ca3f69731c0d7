"""Loads a team into Herald: the history with `herald message import`, and the unread messages over HTTP."""

import base64
import collections
import contextlib
import json
import pathlib
import subprocess
import time
import zipfile
from typing import Any

from chat.team import Message, Team
from shared.common import Failed
from shared.herald_api import Api, admin_api
from shared.servers import CHEAP_HASH, CHEAP_SECRET
from year.measures import metric
from year.processes import LONGEST, data_of, running

from herald_harness.mattermost import TEAM, Export  # shared.servers has put the tests on the path.


def write_export(team: Team, path: pathlib.Path) -> None:
    export, joined, replies = Export(), collections.defaultdict(list), collections.defaultdict(list)

    def fields(message: Message) -> dict[str, Any]:
        files = [export.file("report.pdf", b"%PDF-1.4")] if message.has_file else []
        return {"user": message.author, "message": message.text, "create_at": message.at_ms, "attachments": files}

    for room in team.rooms:
        export.channel(room.name, display_name=room.name)
        for login in room.members:
            joined[login].append(room.name)
    for login in team.logins:
        export.user(login, *joined[login], first_name="", last_name="")
    history = team.messages[:team.unread[0].number]
    for message in history:
        if message.root is not None:
            replies[message.root].append(fields(message))
    with zipfile.ZipFile(path, "w") as archive:
        with archive.open("import.jsonl", "w") as lines:
            lines.write(export.text())
            for message in history:
                if message.root is None:
                    name, members = team.places[message.place]
                    kind = "post" if name else "direct_post"
                    where = {"team": TEAM, "channel": name} if name else {"channel_members": members}
                    post = where | fields(message) | {"replies": replies.get(message.number, [])}
                    lines.write(json.dumps({"type": kind, kind: post}).encode() + b"\n")
        for name, content in export.files.items():
            archive.writestr(f"data/{name}", content)


def command(heraldd: str, folder: pathlib.Path, *words: object) -> None:
    """Runs the `herald` that lies beside this server."""
    done = subprocess.run([pathlib.Path(heraldd).with_name("herald"), *map(str, words), "--data", data_of(folder)],
                          env={"HOME": str(folder)}, stdin=subprocess.DEVNULL, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise Failed(f"herald {words[0]} {words[1]} failed: {(done.stderr or done.stdout)[-500:]}")


def basic(login: str) -> str:
    return "Basic " + base64.b64encode(f"{login}:{CHEAP_SECRET}".encode()).decode()


def await_index(server: Any) -> None:
    end = time.monotonic() + LONGEST
    with admin_api(server) as api:
        while metric(api, "herald_history_indexing"):
            if time.monotonic() > end:
                raise Failed(f"the search index is incomplete after {LONGEST:.0f} s")
            time.sleep(0.1)


def fill(team: Team, heraldd: str, folder: pathlib.Path) -> None:
    users, export = folder / "users.csv", folder / "export.zip"
    users.write_text("login,email,password_hash\n"
                     + "".join(f"{login},{login}@example.org,{CHEAP_HASH}\n" for login in team.logins))
    with running(heraldd, folder):
        command(heraldd, folder, "user", "import", users, "--email-verified", "yes")
    write_export(team, export)
    command(heraldd, folder, "message", "import", export, "--open", TEAM, "--yes")
    export.unlink()
    with running(heraldd, folder) as server:
        await_index(server)
        with contextlib.closing(Api(server.http, {})) as api:
            for message in team.unread:
                api.headers["Authorization"] = basic(message.author)
                api.send("POST", f"/v1/activities?to=@{team.places[message.place].name}",
                         {"type": "Note", "content": message.text})
