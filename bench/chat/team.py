"""A seeded team with its rooms and messages. Every system loads it, and each response is compared with it."""

import bisect
import dataclasses
import itertools
import random
import re
from collections.abc import Callable, Iterable, Sequence
from typing import NamedTuple

BUSY, ORDINARY = "busy", "ordinary"         # the users who read
PROLIFIC, OCCASIONAL = "ann", "cleo"        # the authors whom they search for
RARE_WORD, SHORT_WORD, COMMON_WORD = "stopwatch", "Q3", "because"
PHRASE, COMMON_PHRASE = "real world", "to be or"
PLANTED = 30                                # messages with each of RARE_WORD and SHORT_WORD
START_MS, STEP_MS = 1_700_000_000_000, 200_000
DIRECT_SHARE, REPLY_SHARE, FILE_SHARE, MENTION_SHARE = 0.2, 0.1, 0.025, 0.002
PROLIFIC_SHARE, OCCASIONAL_SHARE = 0.05, 0.003  # of the messages in their rooms
UNREAD_MESSAGES, MENTION_EVERY = 5, 4       # Each unread room has five new messages, and every fourth room has a mention.

Line = tuple[str, str]              # a message's author and text, as a client sees them
Unread = tuple[int, list[Line]]     # a room's number of unread messages, and those that mention the user


@dataclasses.dataclass(frozen=True)
class Size:
    messages: int = 300_000
    users: int = 2000
    rooms: int = 400
    conversations: int = 3000
    busy_rooms: int = 150
    busy_conversations: int = 200
    unread_rooms: int = 100
    ordinary_rooms: int = 20


class Place(NamedTuple):
    """A room, or a direct conversation if it has no name."""

    name: str
    members: list[str]

    def peer_of(self, login: str) -> str:
        return self.members[self.members[0] == login]


class Message(NamedTuple):
    number: int     # its position in Team.messages
    place: int      # its position in Team.places
    author: str
    text: str
    has_file: bool = False
    root: int | None = None     # the number of the message that it replies to

    @property
    def at_ms(self) -> int:
        return START_MS + self.number * STEP_MS


def comparable(text: str) -> bool:
    """Whether all systems store this text unchanged, and agree on the searches that find it.

    Herald also finds parts of words, and PostgreSQL ignores the punctuation inside a phrase."""
    lower = text.lower()
    if not text.isascii() or re.search(rf"[@<>&`\\]|:\S+:|{RARE_WORD}|{SHORT_WORD.lower()}", lower):
        return False
    return all(not re.search(r"\W*".join(term.split()), lower) or re.search(rf"(^| ){term}[.,!?]?( |$)", lower)
               for term in (COMMON_WORD, PHRASE, COMMON_PHRASE))


def zipf(dice: random.Random, count: int, exponent: float) -> Callable[[], int]:
    """Returns a function that draws a number below `count`. Low numbers are the most frequent."""
    weights = list(itertools.accumulate(rank ** -exponent for rank in range(1, count + 1)))
    return lambda: bisect.bisect(weights, dice.random() * weights[-1])


class Team:
    """Room N has a share of 1/N of the users. The last `len(unread)` messages arrived after everybody had left."""

    def __init__(self, size: Size, sentences: Iterable[str]) -> None:
        self.size, self.dice = size, random.Random(1)
        self.sentences = list(filter(comparable, sentences))
        named = [BUSY, ORDINARY, PROLIFIC, OCCASIONAL]
        self.others = [f"user{number:04}" for number in range(size.users - len(named))]
        self.logins = named + self.others
        self.rooms = self._rooms()
        self.places = self.rooms + self._conversations()
        self.messages = self._history(size.messages - size.unread_rooms * UNREAD_MESSAGES)
        self.unread = self._unread()
        self.messages += self.unread
        self.by_place: list[list[Message]] = [[] for _ in self.places]
        for message in self.messages:
            self.by_place[message.place].append(message)

    def _rooms(self) -> list[Place]:
        size, dice = self.size, self.dice

        def largest_and_random(count: int, largest: int) -> set[int]:
            return {*range(largest), *dice.sample(range(largest, size.rooms), count - largest)}

        joined = {BUSY: largest_and_random(size.busy_rooms, size.busy_rooms * 2 // 3),
                  ORDINARY: largest_and_random(size.ordinary_rooms, 1),
                  PROLIFIC: largest_and_random(size.busy_rooms // 2, size.busy_rooms // 4),
                  OCCASIONAL: largest_and_random(size.ordinary_rooms, size.ordinary_rooms // 2)}
        rooms = []
        for number in range(size.rooms):
            named = [login for login, own in joined.items() if number in own]
            others = dice.sample(self.others, max(size.users // (number + 1) - len(named), 1))
            rooms.append(Place(f"room{number + 1}", sorted(others) + named))
        return rooms

    def _conversations(self) -> list[Place]:
        pairs = {(peer, BUSY) for peer in self.dice.sample(self.others, self.size.busy_conversations)}
        while len(pairs) < self.size.conversations:
            first, second = sorted(self.dice.sample(self.others, 2))
            pairs.add((first, second))
        return [Place("", list(pair)) for pair in self.dice.sample(sorted(pairs), len(pairs))]

    def _author(self, place: Place) -> str:
        """The first members of a room write most."""
        chance = self.dice.random()
        if place.name and chance < OCCASIONAL_SHARE + PROLIFIC_SHARE:
            named = OCCASIONAL if chance < OCCASIONAL_SHARE else PROLIFIC
            if named in place.members[-2:]:
                return named
        author = place.members[int(len(place.members) * self.dice.random() ** (2 if place.name else 1))]
        return place.members[0] if author == OCCASIONAL else author

    def _history(self, count: int) -> list[Message]:
        size, dice = self.size, self.dice
        room, conversation = zipf(dice, size.rooms, 0.7), zipf(dice, size.conversations, 0.5)
        planted = dict(zip(dice.sample(range(count), 2 * PLANTED), itertools.cycle((RARE_WORD, SHORT_WORD))))
        messages, latest_root = [], dict[int, int]()
        for number in range(count):
            if number < size.conversations:     # A conversation exists only if it has a message.
                place = size.rooms + number
            else:
                place = size.rooms + conversation() if dice.random() < DIRECT_SHARE else room()
            author, text = self._author(self.places[place]), dice.choice(self.sentences)
            has_file = dice.random() < (0.3 if number in planted else FILE_SHARE)
            if number in planted:
                text += f" See the {planted[number]} notes."
            elif place < size.rooms and dice.random() < MENTION_SHARE:
                text = f"@{dice.choice(self.places[place].members)} {text}"
            root = latest_root.get(place) if place < size.rooms and dice.random() < REPLY_SHARE else None
            if root is None:
                latest_root[place] = number
            messages.append(Message(number, place, author, text, has_file, root))
        return messages

    def _unread(self) -> list[Message]:
        rooms = self.dice.sample([place for place in self.places_of(BUSY) if place < self.size.rooms], self.size.unread_rooms)
        numbers = itertools.count(len(self.messages))
        return [Message(next(numbers), place, self.places[place].members[0],
                        f"@{BUSY} " * (turn == 1 and rank % MENTION_EVERY == 0) + self.dice.choice(self.sentences))
                for turn in range(UNREAD_MESSAGES) for rank, place in enumerate(rooms)]

    def places_of(self, login: str) -> list[int]:
        return [number for number, place in enumerate(self.places) if login in place.members]

    def newest(self, places: Sequence[int], limit: int, matches: Callable[[Message], bool]) -> list[Message]:
        """Scans all messages, and returns the newest matches in these places, the newest first."""
        wanted = set(places)
        return list(itertools.islice((one for one in reversed(self.messages) if one.place in wanted and matches(one)), limit))
