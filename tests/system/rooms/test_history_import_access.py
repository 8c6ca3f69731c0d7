"""After `herald message import`, every user reads exactly what the same person could read in the export."""

import contextlib
import dataclasses
import re
import shlex
import sqlite3
import uuid

import pytest
from herald_harness.command import DONE, REFUSED, herald_run
from herald_harness.dice import new_dice
from herald_harness.mattermost import Export, Move, omissions

TEAMS = ["school", "staff", "board"]
# The account that has a user's login in Herald: whether it belongs to the same person, and how it differs from the export.
ACTIVE = {
    "member": (True, {}),
    "respelled": (True, {"name": "RENE MUELLER"}),
    "nameless": (True, {"name": ""}),
    "guest": (True, {"guest": True}),
    "suspended": (True, {"disabled": True}),
    "address": (False, {"email": "other@example.net"}),
    "unverified": (False, {"verified": False}),
    "name": (False, {"name": "Mia Weber"}),
}
DEACTIVATED = {
    "leaver": (True, {"disabled": True}),
    "gone": (False, None),
    "namesake": (False, {}),
    "successor": (False, {"name": "Mia Weber"}),
    "paused": (False, {"name": "Mia Weber", "disabled": True}),
    "former": (False, {"email": "former@example.net", "disabled": True}),
    "claimed": (False, {"verified": False, "disabled": True}),
}


@dataclasses.dataclass
class Story:
    dice: object
    export: Export = dataclasses.field(default_factory=Export)
    users: list = dataclasses.field(default_factory=list)
    readers: dict = dataclasses.field(default_factory=dict)  # the usernames that could read each message
    public: set = dataclasses.field(default_factory=set)  # the messages in the public channels of the open team
    dropped: set = dataclasses.field(default_factory=set)  # the direct messages whose author is not in the conversation

    def message(self, user, readers, is_public=False):
        """The file of a message has its text as its name and contents."""
        text = f"secret-{len(self.readers)}"
        self.readers[text] = set(readers)
        self.public |= {text} if is_public else set()
        fields = {"attachments": [self.export.file(text, text.encode())]} if self.dice.random() < 0.15 else {}
        if self.dice.random() < 0.1:
            fields["props"] = {"from_webhook": "true", "override_username": self.dice.choice(self.users)}
        return user, text, fields | {"create_at": self.dice.randrange(10**12, 10**12 + 40)}

    def thread(self, add, place, authors, readers, is_public=False):
        (user, text, fields), *replies = messages = [self.message(author, readers, is_public) for author in authors]
        add(place, user, text, *replies, **fields)
        return messages


def tell_story(dice):
    story = Story(dice, users=[*ACTIVE, *DEACTIVATED, "member2", "Member"])
    export, everybody = story.export, [*story.users, "bot", "unlisted"]
    channels = {f"{team}/{name}": dice.sample(story.users, dice.randint(2, 7)) for team in TEAMS for name in ("town", "ideas",
                                                                                                              "pay")}
    for channel, members in channels.items():
        team, name = channel.split("/")
        export.channel(name, team, type="P" if name == "pay" else "O", deleted_at=dice.choice([0, 0, 5]))
        for _ in range(2):
            story.thread(export.post, channel, dice.choices(everybody, k=dice.randint(1, 3)), members,
                         team == "school" and name != "pay")
    for login in story.users:
        export.user(login, *(channel for channel, members in channels.items() if login in members), first_name="René",
                    last_name="Müller", delete_at=5 if login in [*DEACTIVATED, "Member"] else 0,
                    roles="system_guest" if login == "guest" else "system_user",
                    email="capital@example.org" if login == "Member" else f"{login}@example.org")
    export.add("bot", username="bot", owner="member")
    for login in everybody:
        for others in [dice.choice(everybody)], ["member2"], dice.sample(everybody, 3):
            members = dice.sample([login, *others], len(others) + 1)
            authors = dice.sample([login, dice.choice(members), dice.choice(story.users)], 3)
            story.dropped |= {text for user, text,
                              _ in story.thread(export.direct, members, authors, members) if user not in members}
    export.lines[1:] = dice.sample(export.lines[1:], len(export.lines) - 1)
    return story


def create_accounts(move):
    """Returns the export's username of the person behind each login, or None for another person."""
    owners = {}
    for login, (is_same,
                changes) in (ACTIVE | DEACTIVATED | {"member2": (True, {}), "bot": (False, {}), "unlisted": (False, {})}).items():
        if changes is not None:
            move.account(login, **{"name": "René Müller", "email": f"{login}@example.org"} | changes)
            owners[login] = login if is_same else None
    for name in "Town", "Pay":  # Old history must not enter the rooms that exist.
        assert move.request("namesake", "POST", "/v1/rooms", {"name": name}).status == 201
    return owners


def resolve_collisions(move, owners):
    """Follows the refusal's advice for an account of another person, and returns the logins that it names."""
    refused = herald_run(move.home, *move.stop().words())
    logins = re.findall(r"^herald: line \d+: (\w+),", refused.stderr, re.M)
    assert refused.returncode == (REFUSED if logins else DONE), refused
    advice = re.search(r"belongs to another person.*LOGIN is that account's login.*: herald (.*) and then herald (.*)",
                       refused.stderr)
    move.serve()
    for login in logins:
        for command in advice.groups():
            words = shlex.split(command.replace("LOGIN", login).replace("NEW", f"{login}.other"))
            assert herald_run(move.home, *words, "--data", move.data).returncode == DONE
        move.people[f"{login}.other"] = dataclasses.replace(move[login], login=f"{login}.other")
        move.account(login, "René Müller", f"{login}@example.org")
        owners |= {f"{login}.other": None, login: login}
    return logins


def read_everything(move, login, files):
    """Returns the texts that the user gets from the history, from a search and from downloads."""
    downloads = [move.request(login, "GET", f"/v1/files/{file}") for file in files]
    assert {response.status for response in downloads} <= {200, 404}
    return set(move.texts(login)), set(move.texts(login,
                                                  "q=secret")), {one.body.decode() for one in downloads if one.status == 200}


@pytest.mark.parametrize("repeat", [0, *(pytest.param(number, marks=pytest.mark.long) for number in range(1, 10))])
def test_no_user_reads_what_the_same_person_could_not_read(start, tmp_path, repeat):
    story = tell_story(new_dice())
    move = Move(start, tmp_path, story.export, accounts=False)
    owners = create_accounts(move)
    refused = resolve_collisions(move, owners)
    move.run("--yes", "--open", "school")
    with contextlib.closing(sqlite3.connect(move.data / "state.db")) as database:
        files = {uuid.UUID(bytes=file): name for file, name in database.execute("SELECT id, name FROM files")}
    rooms = [room["uuid"] for room in move.serve().ask("GET", "/v1/rooms?all=true&limit=1000")["rooms"]]
    assert len(rooms) > 11 and files
    seen = {}
    for login, person in owners.items():
        move.change(login, disabled=False)
        assert move.unread(login) == {}, login
        own = {text for text, readers in story.readers.items() if person in readers}
        before = read_everything(move, login, [])
        assert set.union(*before) <= own, f"{login} reads the messages of others"
        for room in rooms:
            move.request(login, "PUT", f"/v1/rooms/{room}/members/{move[login].uuid}")
        after = read_everything(move, login, files)
        public = set() if login == "guest" else story.public
        assert set.union(*after) <= own | public, f"{login} can join a room of others"
        seen[login] = before[0], after, own - story.dropped, public
    assert sorted(refused) == ["address", "name", "unverified"]
    for login, (before, (history, found, downloads), own, public) in seen.items():
        assert before == own and history == found == own | public, login
        assert downloads == history & set(files.values()), login


def test_the_preview_lists_the_users_whom_an_open_team_newly_admits(start, home):
    export = Export().add("team", name="acme").add("team", name="beta").channel("plans").channel("news", "beta")
    export.user("ann", "plans").user("bob", "beta/news").user("quentin", teams=None).user("gone", teams=None, delete_at=1)
    move = Move(start, home, export.user("gus", "beta/news", roles="system_guest"))
    move.account("root", "Rita Root", "root@example.org")
    section = move.run("--open", "acme").stdout.partition("whom --open admits")[2].partition("\n\n")[0]
    assert [line.split()[:2] for line in section.splitlines()[2:]] == [["acme", "bob"], ["acme", "quentin"], ["acme", "root"]]
    assert "whom --open admits" not in move.run().stdout


def test_a_guest_keeps_own_channels_and_conversations_and_moderates_nothing(start, home):
    export = Export().channel("town-square").channel("atlas", type="P").user("ann", "town-square", "atlas").user("bob")
    export.user("gus", "atlas", moderates=("atlas",), roles="system_guest")
    export.post("town-square", "gus", "before leaving").post("town-square", "ann", "for staff")
    export.post("atlas", "gus", "plan", is_pinned=True).direct(["ann", "gus"], "gus", "direct")
    move = Move(start, home, export.direct(["ann", "bob", "gus"], "bob", "three"))
    report = move.run("--yes", "--open", "acme").stdout
    assert omissions(report) == {"moderator roles of guests": 1} and "accounts are full users" not in report
    assert move.serve().texts("gus") == ["plan", "direct", "three"]
    assert move.texts("ann") == ["before leaving", "for staff", "plan", "direct", "three"]
    rooms = move.get("gus", "/v1/rooms")["rooms"]
    assert "@Atlas" in [room["to"] for room in rooms] and not any(room.get("moderator") for room in rooms)


@pytest.mark.long
def test_the_advice_creates_a_missing_guest_as_a_guest_and_the_report_names_a_guest_with_a_full_account(start, home):
    export = Export().channel("atlas").user("gus", "atlas", roles="system_guest").user("ida", "atlas", roles="system_guest")
    move = Move(start, home, export, accounts=False)
    move.account("ida", "Ida Lee", "ida@example.org")
    advice = re.search("no account has this login: herald (.*)", move.refuses())[1]
    assert herald_run(home, *shlex.split(advice), "--data", move.serve().data).returncode == DONE
    assert move.ask("GET", "/v1/identities?login=gus")["guest"]
    assert move.run().stdout.partition("accounts are full users")[2].partition("\n\n")[0].splitlines()[1:] == ["  ida"]
