"""@GROUP mentions the members of a group who are in the room."""

import json

import pytest
from herald_harness import control
from herald_harness.backups import restore
from herald_harness.command import DONE, herald_run, url
from herald_harness.followers import Forum
from herald_harness.http import basic
from herald_harness.mail_server import MailServer
from herald_harness.missed_mail import ADDRESS, MissedSite
from herald_harness.places import WallClock
from herald_harness.push import PushService, settle
from herald_harness.replicas import tables_of
from herald_harness.rooms import Person
from herald_harness.sse import Reader
from herald_harness.user_rooms import UserRoom


class Company(Forum):
    """Ann, Bob, Cem and Dan are in the room 7b. The group ops has Bob, Cem and Eve, and the group sales has Cem."""

    def __init__(self, server):
        super().__init__(server)
        self.add_user("eve")
        self.add_group("ops", "bob", "cem", "eve")
        self.add_group("sales", "cem")

    def add_user(self, login):
        password = self["ann"].secret
        made = self.ask("POST", "/v1/identities", {"login": login, "password": password})
        self.people[login] = Person(login, password, made["uuid"])

    def mentioned(self, message):
        return {login for login in self.people
                if message in [one["id"] for one in self.get(login, "/v1/messages?mentions=true")["messages"]]}

    def groups_of(self, message, room="to=7b"):
        found = self.get("ann", f"/v1/messages?{room}&after={message - 1}&limit=1")["messages"][0]
        return {one["name"]: one["uuid"] for one in found.get("mentioned_groups", [])}

    def edit(self, message, text):
        self.expect(204, "ann", "PUT", f"/v1/activities/log.rooms/{message}", {"type": "Note", "content": text})

    def names(self, login, begins=""):
        return self.get(login, f"/v1/group-names?begins={begins}")["names"]


@pytest.fixture
def company(start):
    return Company(start())


def test_each_member_in_the_room_gets_one_push_and_nobody_else_gets_any(start):
    service = start.keep(PushService())
    company = Company(start(push_origins=service.origin))
    phones = {login: service.subscribe(company.server, person.user) for login, person in company.people.items()}
    company.expect(204, "bob", "PUT", f"/v1/blocks/{company['cem'].uuid}")
    company.expect(204, "eve", "PUT", "/v1/notify?to=ops", {"notify": "none"})
    company.post("cem", "@ops from a blocked user, or in a quiet room", room="to=ops")
    message = company.post("ann", "@ops and @Sales, and @ops again: @cem knows more")
    settle(company.server, message)
    assert [login for login, phone in phones.items() for _ in phone.requests()] == ["bob", "cem"]
    assert company.mentioned(message) == {"bob", "cem"}
    assert company.groups_of(message) == {"ops": company.groups["ops"], "Sales": company.groups["sales"]}


def test_a_name_mentions_the_user_and_the_group_but_not_from_code_a_tag_or_a_direct_message(company):
    for login in "ops", "ops,":
        company.add_user(login)
        company.put(login, "7b")
    assert company.mentioned(company.post("ann", "@ops look")) == {"ops", "bob", "cem"}
    assert company.mentioned(company.post("ann", "@ops, look")) == {"ops,", "bob", "cem"}
    assert company.mentioned(company.post("ann", "`@ops` \\@ops me@ops @ops.team", tags=["sales"])) == set()
    assert company.mentioned(company.post("ann", "@ops", room="with=bob")) == set()
    html = {"type": "Note", "mediaType": "text/html", "content": "<p>&#64;sales</p>"}
    assert company.mentioned(company.expect(202, "ann", "POST", "/v1/activities?to=7b", html).json["id"]) == {"cem"}


def test_a_message_keeps_its_groups_through_a_rename_an_edit_and_a_restore(start, company, tmp_path):
    message, ops = company.post("ann", "@ops look"), company.groups["ops"]
    company.change_group("ops", name="operations")
    company.add_group("ops", "dan")
    company.edit(message, "@ops please look")
    assert company.mentioned(message) == {"bob", "cem"} and company.mentioned(company.post("ann", "@ops")) == {"dan"}
    done = herald_run(tmp_path, "backup", tmp_path / "backup", HERALD_SERVERS=url(company.server), HERALD_TOKEN=company.token)
    assert done.returncode == DONE
    restore(tmp_path, tmp_path / "backup", tmp_path / "restored")
    company.server = start(data=tmp_path / "restored")
    assert company.groups_of(message) == {"ops": ops}
    company.edit(message, "@sales please look")
    assert company.mentioned(message) == {"cem"}
    company.edit(message, "never mind")
    assert company.groups_of(message) == {}


def test_events_have_the_groups_and_a_deletion_leaves_no_name(start, company):
    events = start.keep(Reader(company.server, "?rooms=all", Authorization=basic(company["bob"].user))).begun()
    message = company.post("ann", "@ops look")
    assert events.event()[1]["mentioned_groups"] == [{"uuid": company.groups["ops"], "name": "ops"}]
    company.edit(message, "@sales look")
    assert events.event()[1]["mentioned_groups"] == [{"uuid": company.groups["sales"], "name": "sales"}]
    company.delete("ann", message)
    assert "sales" not in json.dumps(events.event()) and not any(tables_of(company.server)["messages"]["mentioned_groups"])


def test_the_members_follow_a_thread_unless_their_group_is_large(company):
    company.add_group("legal", "dan")
    root = company.post("ann", "@legal a question")
    reply = company.post("ann", "@sales", root)
    assert [company.state(login, root)["following"] for login in ("bob", "cem", "dan")] == [False, True, True]
    assert company.mentioned(reply) == {"cem"} and len(company.timeline("bob")) == 1
    company.import_users("login,groups\n" + "".join(f"user{number},ops\n" for number in range(100)))
    large = company.post("ann", "@ops", root)
    # A list of followers that tags have filled must not show whether a group has a member in the room.
    company.post("ann", "@sales", root, tags=[f"user{number}" for number in range(100)])
    assert {one["id"] for one in company.timeline("bob")} == {root, large} and not company.state("bob", root)["following"]


def test_the_members_of_a_room_reveal_no_group_and_a_private_directory_only_the_users_own(start, company):
    room = UserRoom.create(company, "ann", "probe", "dan", private=True)
    assert list(company.groups_of(company.post("ann", "@ops @nothing", room=room.to), room.to)) == ["ops"]
    assert [company.names("ann", begins) for begins in ("", "O", "x" * 300)] == [["7b", "ops", "sales"], ["ops"], []]
    company.server.stop()
    company.server = start("--directory", "admin", data=company.server.directory)
    assert (company.names("ann"), company.names("bob")) == (["7b"], ["7b", "ops"])
    assert company.groups_of(company.post("ann", "@ops @sales")) == {}
    assert company.mentioned(company.post("bob", "@ops @sales")) == {"cem"}
    control(company.server, command="admin_add", login="ann")
    assert company.names("ann") == ["7b", "ops", "sales"]


def test_a_webhook_mentions_a_group_except_from_quoted_text(company):
    company.ask("POST", "/v1/identities", {"login": "alerts", "bot": True})
    hook = company.ask("POST", "/v1/webhooks", {"name": "alerts", "to": "7b", "as": "alerts"})
    for body, groups, users in [
        ({"text": "Disk full, @ops"}, ["ops"], {"bob", "cem"}),
        (b"Disk full, @ops", ["ops"], {"bob", "cem"}),
        ({"attachments": [{"text": "<!subteam^S1|@ops> and <@sales>"}]}, ["ops", "sales"], {"bob", "cem"}),
        ({"text": "New issue for @sales", "attachments": [{"title": "@ops", "text": "Hello @ops"}]}, ["sales"], {"cem"}),
        ({"text": "<https://example.org/1|Hello @ops>"}, [], set()),
        ({"attachments": [{"text": "```\n<@ops>\n```"}]}, [], set()),
    ]:
        company.expect(200, None, "POST", "/hooks/" + hook["url"].rsplit("/", 1)[1], body)
        message = max(one["id"] for one in company.timeline("ann"))
        assert (list(company.groups_of(message)), company.mentioned(message)) == (groups, users), body


def test_a_retry_after_the_group_has_changed_is_the_same_message(company):
    def post():
        return company.expect(202, "ann", "POST", "/v1/activities?to=7b", {"content": "@ops"}, headers={"Idempotency-Key": "a"})
    message = post().json["id"]
    company.ask("DELETE", f"/v1/groups/{company.groups['ops']}")
    assert post().json["id"] == message and company.mentioned(message) == set()


@pytest.mark.long
def test_only_the_first_twenty_groups_count(company):
    names = [f"team{number}" for number in range(21)]
    for name in names:
        company.add_group(name)
    assert list(company.groups_of(company.post("ann", " ".join(f"@{name}" for name in names)))) == names[:20]


@pytest.mark.long
def test_a_member_who_misses_the_message_gets_one_email(start, tmp_path):
    clock, smtp = WallClock(tmp_path), start.keep(MailServer(tmp_path))
    site = MissedSite(start(env=clock.env, address=ADDRESS, **smtp.options()), smtp, clock.jump)
    users = member, other, outsider = site.users(3)
    room, group = site.add_group(site.author, member, other), site.add_group(member, outsider)
    site.post(f"to={room['name']}", f"@{group['name']} please look")
    site.settle()
    assert site.received(*users) == [1, 0, 0]
