"""Writes a seeded bulk export in Mattermost's format. It keeps no post in memory, so the export may have any size."""

import dataclasses
import itertools
import json
import pathlib
import random
import re
import zipfile
import zlib
from collections.abc import Iterator
from typing import Any

from organization.population import FIRST_NAMES, SYLLABLES
from year import texts

from herald_harness.mattermost import START_MS, TEAM, Export  # shared.servers has put the tests on the path.

YEARS_MS = 3 * 365 * 86_400_000
REPLY_MS = 2 * 86_400_000                           # A thread lasts at most this long.
DIRECT_SHARE, GROUP_SHARE = 0.25, 0.05              # of the posts
THREAD_SHARE, MEAN_REPLIES = 0.15, 4
REACTIONS = (0,) * 19 + (1, 1, 1, 1, 2, 4)          # The mean is 0.4 for each message.
EMOJI = ("+1", "+1", "+1", "heart", "tada", "smile", "eyes", "white_check_mark")
FILE_SHARE, FILE_BYTES = 0.005, 40_000              # The sizes are spread evenly up to FILE_BYTES.
CONVERTED = re.compile("[<>]")                      # The import rewrites Slack's links and quotes.


@dataclasses.dataclass(frozen=True)
class Team:
    users: int = 500
    channels: int = 300
    joined: int = 20    # the channels of each user
    pairs: int = 2000   # direct conversations
    groups: int = 200   # group conversations


@dataclasses.dataclass
class Contents:
    """What an export has, and what the database must have after the import."""

    messages: int = 0
    replies: int = 0
    checksum: int = 0  # The order of the messages does not affect it.
    reactions: int = 0
    files: int = 0
    file_bytes: int = 0


def checksum(login: str, at_ms: int, text: str) -> int:
    return zlib.crc32(f"{login} {at_ms} {text}".encode())


def popularity(count: int) -> list[float]:
    """Returns cumulative weights by Zipf's law, so a few places get most of the posts."""
    return list(itertools.accumulate(1 / rank for rank in range(1, count + 1)))


class Generator:
    def __init__(self, team: Team) -> None:
        self.dice, self.contents = random.Random(1), Contents()
        self.sentences = [text for text in texts.messages("en") if not CONVERTED.search(text)]
        self.files: dict[str, int] = {}  # the size of each path
        self.head = Export()             # the lines before the posts
        logins = [f"{''.join(self.dice.choices(SYLLABLES, k=3))}{number}" for number in range(team.users)]
        members: dict[str, list[str]] = {f"channel-{number}": [] for number in range(team.channels)}
        general, *others = members
        for number, name in enumerate(members):
            self.head.channel(name, type="P" if number % 4 == 3 else "O")
        for login in logins:
            joined = [general, *self.dice.sample(others, team.joined - 1)]
            self.head.user(login, *joined, first_name=self.dice.choice(FIRST_NAMES), last_name=login.title())
            for name in joined:
                members[name].append(login)
        self.channels = [(name, listed) for name, listed in members.items() if listed]
        self.pairs = [self.dice.sample(logins, 2) for _ in range(team.pairs)]
        self.groups = [self.dice.sample(logins, self.dice.randint(3, 8)) for _ in range(team.groups)]

    def message(self, members: list[str], at_ms: int) -> dict[str, Any]:
        dice, contents = self.dice, self.contents
        author, text = dice.choice(members), dice.choice(self.sentences)
        reactions = [{"user": user, "emoji_name": dice.choice(EMOJI), "create_at": at_ms}
                     for user in dice.sample(members, min(len(members), dice.choice(REACTIONS)))]
        message = self.head.message(author, text, create_at=at_ms, reactions=reactions)
        contents.messages += 1
        contents.checksum += checksum(author, at_ms, text)
        contents.reactions += len(reactions)
        if dice.random() < FILE_SHARE:
            path = f"20200913/teams/noteam/{contents.files}/report.pdf"
            self.files[path] = dice.randint(1, FILE_BYTES)
            message["attachments"] = [{"path": path}]
            contents.files += 1
            contents.file_bytes += self.files[path]
        return message

    def thread(self, members: list[str], most: int) -> dict[str, Any]:
        """Returns a post at a random time. With its unsorted replies, it has at most `most` messages."""
        at_ms = START_MS + self.dice.randrange(YEARS_MS)
        count = 1 + round(self.dice.expovariate(1 / (MEAN_REPLIES - 1))) if self.dice.random() < THREAD_SHARE else 0
        replies = [self.message(members, at_ms + self.dice.randint(1, REPLY_MS)) for _ in range(min(count, most - 1))]
        self.contents.replies += len(replies)
        return self.message(members, at_ms) | {"replies": replies}

    def posts(self, count: int) -> Iterator[dict[str, Any]]:
        channels, pairs, groups = (popularity(len(places)) for places in (self.channels, self.pairs, self.groups))
        while (left := count - self.contents.messages) > 0:
            kind = self.dice.random()
            if kind < DIRECT_SHARE + GROUP_SHARE:
                places, weights = (self.pairs, pairs) if kind < DIRECT_SHARE else (self.groups, groups)
                (members,) = self.dice.choices(places, cum_weights=weights)
                yield {"type": "direct_post", "direct_post": {"channel_members": members} | self.thread(members, left)}
            else:
                ((name, members),) = self.dice.choices(self.channels, cum_weights=channels)
                yield {"type": "post", "post": {"team": TEAM, "channel": name} | self.thread(members, left)}


def users(team: Team) -> bytes:
    """Returns the lines that precede the posts in every export of this team."""
    return bytes(Generator(team).head.text())


def write(path: pathlib.Path, team: Team, messages: int) -> Contents:
    generator = Generator(team)
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED, compresslevel=1) as archive:
        with archive.open("import.jsonl", "w", force_zip64=True) as lines:
            lines.write(generator.head.text())
            for line in generator.posts(messages):
                lines.write(json.dumps(line).encode() + b"\n")
        for name, size in generator.files.items():
            archive.writestr(f"data/{name}", generator.dice.randbytes(size))
    return generator.contents
