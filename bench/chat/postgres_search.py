"""A search of the team's messages in PostgreSQL, as a chat server would build it."""

import contextlib
import pathlib
from collections.abc import Iterator, Sequence

from chat import postgres
from chat.chat_cases import RESULTS, Search
from chat.team import Line, Team

# The configuration `simple` keeps stop words and endings, as Herald does.
TABLES = """
CREATE TABLE members (login text, place int, PRIMARY KEY (login, place));
CREATE TABLE messages (id int, place int, author text, body text, has_file bool,
                       words tsvector GENERATED ALWAYS AS (to_tsvector('simple', body)) STORED);
ALTER TABLE messages ALTER words SET STATISTICS 1000, ALTER author SET STATISTICS 1000"""
INDEXES = """
ALTER TABLE messages ADD PRIMARY KEY (id);
CREATE INDEX ON messages USING gin (words);
CREATE INDEX ON messages (author, id);
CREATE INDEX ON messages (id) WHERE has_file"""


class Client:
    def __init__(self, connection: postgres.Connection, login: str) -> None:
        self.connection, self.login = connection, login
        self.prepared: dict[Search, str] = {}

    def close(self) -> None:
        self.connection.close()

    def search(self, search: Search) -> list[Line]:
        if search not in self.prepared:
            name = self.prepared[search] = f"search{len(self.prepared)}"
            filters = (" AND words @@ phraseto_tsquery('simple', $2)" * bool(search.words)
                       + " AND author = $3" * bool(search.author) + " AND has_file" * search.files)
            self.connection.query(f"PREPARE {name} (text, text, text) AS SELECT author, body, id, place, has_file FROM messages "
                                  f"WHERE place IN (SELECT place FROM members WHERE login = $1){filters} "
                                  f"ORDER BY id DESC LIMIT {RESULTS}")
        rows = self.connection.query(f"EXECUTE {self.prepared[search]} ('{self.login}', '{search.words}', '{search.author}')")
        return [(author, text) for author, text, *_ in rows]


class Searcher:
    def __init__(self, database: postgres.Postgres) -> None:
        self.database, self.pids = database, [database.pid]

    def connect(self, login: str) -> Client:
        return Client(self.database.connect(), login)


@contextlib.contextmanager
def running(team: Team, folder: pathlib.Path, prefix: Sequence[str]) -> Iterator[Searcher]:
    with postgres.running(folder, prefix) as database:
        with contextlib.closing(database.connect()) as connection:
            connection.query(TABLES)
            connection.copy("members", ((login, number) for number, place in enumerate(team.places) for login in place.members))
            connection.copy("messages", ((one.number, one.place, one.author, one.text, one.has_file) for one in team.messages))
            connection.query(INDEXES)
            connection.settle()
        yield Searcher(database)
