"""The cases of scripts/bench chat."""

import dataclasses

from chat.team import BUSY, COMMON_PHRASE, COMMON_WORD, OCCASIONAL, ORDINARY, PHRASE, PROLIFIC, RARE_WORD, SHORT_WORD, Message
from shared.common import HERALD, PLAIN
from shared.earlier import EARLIER

EJABBERD, POSTGRES = "ejabberd", "postgres"
SYSTEMS = (HERALD, EJABBERD, POSTGRES, EARLIER)
PAGE, RESULTS = 50, 20  # The web UI requests this many messages of a room, and this many results of a search.
DIRECT = 2              # the size of a direct conversation


@dataclasses.dataclass(frozen=True)
class Case:
    name: str
    title: str

    peer = EJABBERD
    variants, repeats, usual, quick = (PLAIN,), 1, True, True

    @property
    def systems(self) -> tuple[str, ...]:
        return HERALD, self.peer, EARLIER


@dataclasses.dataclass(frozen=True)
class Search(Case):
    words: str = ""     # one word, or a phrase
    author: str = ""
    files: bool = False

    peer = POSTGRES

    def matches(self, message: Message) -> bool:
        return (self.author in ("", message.author) and message.has_file >= self.files
                and self.words.lower() in message.text.lower())


@dataclasses.dataclass(frozen=True)
class Wait(Case):
    """The ordinary user sends the short search while the busy user repeats the slow search."""

    short: Search
    slow: Search

    peer = POSTGRES


@dataclasses.dataclass(frozen=True)
class History(Case):
    pages: int = 1
    direct: bool = False


@dataclasses.dataclass(frozen=True)
class Return(Case):
    login: str


@dataclasses.dataclass(frozen=True)
class Delivery(Case):
    """In each of `places` rooms with about `size` members, `senders` members send a message at the same time."""

    size: int
    places: int = 1
    senders: int = 1


COMMON = Search("common", f"A common word: `{COMMON_WORD}`", COMMON_WORD)
SLOW = Search("common-phrase", f'A rare phrase of common words: `"{COMMON_PHRASE}"`', COMMON_PHRASE)
WAIT = Wait("wait", "A common word, while another user repeats the rare phrase", COMMON, SLOW)

# The deliveries come last, because the other cases do not expect their messages.
CASES: list[Case] = [
    Search("rare", f"A rare word: `{RARE_WORD}`", RARE_WORD),
    COMMON,
    Search("short", f"A rare short word: `{SHORT_WORD}`", SHORT_WORD),
    Search("phrase", f'A phrase: `"{PHRASE}"`', PHRASE),
    SLOW,
    Search("from", f"An occasional author: `from:{OCCASIONAL}`", author=OCCASIONAL),
    Search("from-prolific", f"A prolific author: `from:{PROLIFIC}`", author=PROLIFIC),
    Search("file", "`has:file`", files=True),
    Search("from-file", f"`from:{OCCASIONAL} has:file`", author=OCCASIONAL, files=True),
    Search("short-file", f"`{SHORT_WORD} has:file`", SHORT_WORD, files=True),
    Search("common-from", f"`{COMMON_WORD} from:{OCCASIONAL}`", COMMON_WORD, OCCASIONAL),
    Search("common-prolific", f"`{COMMON_WORD} from:{PROLIFIC}`", COMMON_WORD, PROLIFIC),
    WAIT,
    History("page", "The newest page of a room"),
    History("scroll", "A page while scrolling back", pages=5),
    History("page-direct", "The newest page of a direct conversation", direct=True),
    Return("return", "The ordinary user returns", ORDINARY),
    Return("return-busy", "The busy user returns", BUSY),
    Delivery("direct", "A lone direct message", DIRECT),
    Delivery("lone-10", "A lone message to 10 users", 10),
    Delivery("lone-100", "A lone message to 100 users", 100),
    Delivery("lone-500", "A lone message to 500 users", 500),
    Delivery("burst-direct", "A burst of 50 direct messages", DIRECT, places=50),
    Delivery("burst-rooms", "A burst in 20 rooms of 10 users", 10, places=20),
    Delivery("burst-100", "A burst of 20 messages to 100 users", 100, senders=20),
]
