"""Starts ejabberd with the team's messages in its archive. The archive is in PostgreSQL, which syncs each commit."""

import contextlib
import dataclasses
import json
import pathlib
from collections.abc import Iterator, Sequence

from chat import postgres
from chat.team import Team
from chat.xmpp_client import HOST, PASSWORD, ROOMS, Client, address, archive_id
from shared import peers
from shared.common import say

DRIVER = "erlang-p1-pgsql"
# Without a node name, Erlang starts neither epmd nor a listener for other nodes. Its schedulers do not spin while they wait.
ERLANG = ("-noinput", "+sbwt", "none", "+sbwtdcpu", "none", "+sbwtdio", "none", "-s", "ejabberd", "-extra")
KIND = peers.Kind("ejabberd", "ejabberd", "", None, ERLANG, "erlexec", suffix="yml")
COLUMNS = "username, timestamp, peer, bare_peer, xml, txt, kind, nick, origin_id"


def config(site: peers.Site, database: postgres.Postgres) -> list[str]:
    """Only the modules for rooms and the archive run. Nothing is throttled, and rooms broadcast no presence."""
    return [json.dumps({
        "hosts": [HOST], "loglevel": "warning", "acme": {"auto": False}, "s2s_access": "none",
        "listen": [{"ip": "127.0.0.1", "port": site.port, "module": "ejabberd_c2s", "backlog": 1024}],
        "auth_method": "sql", "sql_type": "pgsql", "sql_server": "127.0.0.1", "sql_port": database.port,
        "sql_database": postgres.USER, "sql_username": postgres.USER, "sql_password": postgres.PASSWORD,
        "update_sql_schema": False,
        "modules": {
            "mod_mam": {"db_type": "sql", "default": "always"},
            "mod_muc": {"host": ROOMS, "history_size": 0, "max_users": 5000, "max_user_conferences": 1000,
                        "default_room_options": {"mam": True, "persistent": True, "max_users": 5000,
                                                 "presence_broadcast": []}}}})]


def archive(team: Team) -> Iterator[tuple[object, ...]]:
    """Yields the rows that mod_mam would have written. Each side of a direct conversation has its own copy."""
    for message in team.messages:
        place, sender = team.places[message.place], f"{message.author}@{HOST}"
        target, kind = address(place, message.author), "groupchat" if place.name else "chat"
        xml = (f"<message to='{target}' from='{sender}/chat' type='{kind}' id='m{message.number}' xmlns='jabber:client'>"
               f"<body>{message.text}</body></message>")
        copies = [(target, sender, message.author)] if place.name else [(message.author, target, ""),
                                                                        (place.peer_of(message.author), sender, "")]
        for owner, peer, nick in copies:
            yield owner, archive_id(message), f"{peer}/chat", peer, xml, message.text, kind, nick, f"m{message.number}"


class Ejabberd:
    has_threads, echoes_direct_messages = False, False

    def __init__(self, team: Team, process: peers.Running, database: postgres.Postgres) -> None:
        self.pids, self.port = [process.pid, database.pid], int(process.address.partition(":")[2])
        self.last_seen = archive_id(team.messages[team.unread[0].number - 1])

    def connect(self, login: str) -> Client:
        return Client(self.port, login, self.last_seen)


@contextlib.contextmanager
def running(team: Team, folder: pathlib.Path, prefix: Sequence[str]) -> Iterator[Ejabberd]:
    package, driver = peers.fetch(KIND.package, say), peers.fetch(DRIVER, say)
    libraries = [*package.root.glob("usr/lib/*-linux-gnu*"), *driver.root.glob("usr/lib/erlang/lib/p1_pgsql-*")]
    programs = pathlib.Path(package.program(KIND.program)).parent  # Debian's script `erl` works only where it is installed.
    environment = ["env", f"HOME={folder}", f"ROOTDIR={programs.parents[1]}", f"BINDIR={programs}", "EMU=beam", "PROGNAME=erl",
                   f"ERL_LIBS={':'.join(map(str, libraries))}",
                   "EJABBERD_CONFIG_PATH=ejabberd0.yml", "EJABBERD_LOG_PATH=ejabberd.log"]
    with postgres.running(folder, prefix) as database:
        with contextlib.closing(database.connect()) as connection:
            connection.query((package.root / "usr/share/ejabberd/sql/pg.sql").read_text())
            connection.copy("users (username, password)", ((login, PASSWORD) for login in team.logins))
            connection.copy(f"archive ({COLUMNS})", archive(team))
            connection.settle()
        kind = dataclasses.replace(KIND, config=lambda site: config(site, database))
        with peers.peers(kind, 1, folder, [*prefix, *environment], package) as (process,):
            server = Ejabberd(team, process, database)
            with contextlib.closing(server.connect(team.logins[-1])) as client:
                client.subscribe(team.rooms)  # The first user who joins a room creates it.
            yield server
