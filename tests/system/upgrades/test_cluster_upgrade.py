"""A cluster that goes over to the next Herald, member by member, while accounts are made. Real processes."""

import itertools
import sqlite3

import pytest
from herald_harness import Http, admin, binary, control, eventually, new_name, new_secret
from herald_harness.accounts import cookie_of, is_dead, make, make_link, own, patch, sign_in, use_link
from herald_harness.clock import Metronome
from herald_harness.cluster import Cluster, Writer, ask, needs_etcd
from herald_harness.cluster_admin import await_equal_sessions, upgrade
from herald_harness.earlier import LEVEL_4, LEVEL_28, earlier
from herald_harness.foreign_hashes import let_in, move
from herald_harness.later import VERSION, later
from herald_harness.room_requests import Publisher, await_texts, publish, texts
from herald_harness.rooms import School

pytestmark = needs_etcd


def is_renewed(cluster, number, login):
    """Whether that member's disk has a hash of our own by now."""
    roll = sqlite3.connect(f"file:{cluster.options[number]['data']}/state.db?mode=ro", uri=True)
    try:
        return roll.execute("SELECT secret_hash FROM accounts WHERE login = ?", (login,)).fetchone()[0].startswith("$argon2id$")
    finally:
        roll.close()


def test_a_loaded_cluster_is_upgraded_member_by_member(start, tmp_path, monkeypatch):
    program, cluster = later(tmp_path / "later"), Cluster(start, tmp_path)
    founder = cluster.found()
    cluster.grow(3)
    cluster.await_voters(3)
    people = [move(founder, admin(founder), login=f"moved{number}")[0] for number in range(3)]
    bearer, metronome = {"Authorization": f"Bearer {admin(founder)}"}, start.keep(Metronome())
    monkeypatch.setenv("HERALDD", str(program))
    writers = [Writer(cluster, f"writer{number}-") for number in range(3)]
    for writer in writers:
        writer.start()
    for number, user in enumerate(people):
        server = upgrade(cluster, number)
        assert let_in(server, user)
        with Http(server) as http:  # in memory, as long as there are older members
            assert own(http, cookie_of(sign_in(http, user))).json["login"] == user[0]
        if number < 2:  # a new hash is something that older ones could not read
            for made in range(3):  # what was proposed before is applied by then
                assert ask(server, "POST", "/v1/identities", {"login": f"after{number}-{made}"})[0] == 201
            assert not is_renewed(cluster, number, user[0])
    eventually(lambda: {member["version"] for member in cluster.status()["members"]} == {VERSION}, "each is known to be new")
    eventually(lambda: ask(cluster.members[0], "POST", "/v1/groups", {"name": "new"}, bearer)[0] in (201, 409),
               "the first does what older ones could not read")
    assert let_in(cluster.members[0], people[1])  # a member that has not seen the secret, and looks at the hash
    eventually(lambda: all(is_renewed(cluster, number, people[1][0]) for number in range(3)), "what all know is done")
    made = set().union(*(writer.stop() for writer in writers))
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert {row[3] for row in rolls[0]["accounts"]} >= made
    waits = sorted(itertools.chain.from_iterable(writer.waits for writer in writers))
    print(f"{len(made)} accounts, the slowest after {waits[-1]:.2f} s")
    assert waits[-1] - metronome.late < 3


def change_accounts(server, token):
    """Makes the changes whose effect differs between levels 4 and 5.

    Returns links by the event that ends them at level 5, and the status of creating a login that is a verified address."""
    with Http(server) as http:
        address, lost = f"{new_name()}@example.org", control(server, command="token_add", label="lost")
        accounts = {event: make(http, token)[0] for event in ("newer", "email", "promoted", "revoked")}
        links = {event: make_link(http, one, token=lost["token"] if event == "revoked" else token)
                 for event, one in accounts.items()}
        make_link(http, accounts["newer"], token=token)
        patch(http, accounts["email"], {"email": address, "email_verified": True}, token=token)
        assert control(server, command="admin_add", login=accounts["promoted"]["login"])["ok"]
        assert control(server, command="token_revoke", id=lost["id"])["ok"]
        user = use_link(http, make_link(http, make(http, token)[0], token=token), new_secret()).json
        assert http.request("DELETE", f"/v1/identities/{user['uuid']}/sessions", token=token).status == 204
        assert http.request("DELETE", f"/v1/identities/{user['uuid']}", token=token).status == 204
        return links, http.post("/v1/identities", {"login": address}, token=token).status


def await_level(server, token, level):
    """Waits until the node proposes changes of this level, 4 or 5."""
    def reached():
        address = f"{new_name()}@example.org"
        with Http(server) as http:
            verified = {"login": new_name(), "email": address, "email_verified": True}
            if http.post("/v1/identities", verified, token=token).status != 201:
                return False
            return level == 4 or http.post("/v1/identities", {"login": address}, token=token).status == 409
    eventually(reached, f"the node uses batch level {level}")


@pytest.mark.long
def test_a_rolling_upgrade_from_level_4_keeps_the_nodes_equal_and_starts_the_new_rules_at_its_end(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_4)))
    cluster = Cluster.of_three(start, tmp_path)
    token = admin(cluster.members[0])
    monkeypatch.setenv("HERALDD", str(current))
    new = upgrade(cluster, 0)
    for server in (cluster.members[1], new):
        await_level(server, token, 4)
        links, status = change_accounts(server, token)
        assert status == 201
        await_equal_sessions(cluster)
    with Http(new) as http:  # An upgraded node already checks the issuer of a link when the link is used.
        assert is_dead(http, links["revoked"]) and is_dead(http, links["promoted"])

    # A stopped node holds the level back. It later applies the entries that it missed with the new program.
    upgrade(cluster, 1)
    cluster.members[2].stop()
    cluster.members[2] = None
    await_level(new, token, 4)
    assert change_accounts(new, token)[1] == 201
    cluster.back(2)
    cluster.await_ready()
    await_equal_sessions(cluster)

    await_level(new, token, 5)
    links, status = change_accounts(new, token)
    assert status == 409
    await_equal_sessions(cluster)
    with Http(cluster.members[2]) as http:
        assert [event for event, link in links.items() if not is_dead(http, link)] == []
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]


@pytest.mark.long
def test_a_rolling_upgrade_from_the_last_release_keeps_every_acknowledged_account_and_message(start, tmp_path, monkeypatch):
    current = binary()
    monkeypatch.setenv("HERALDD", str(earlier(LEVEL_28)))
    cluster = Cluster.of_three(start, tmp_path)
    school = School(cluster.members[0], {"team": ["ann", "bob"]})
    cluster.await_same()
    publisher, writer = start.keep(Publisher(cluster, school["ann"])), Writer(cluster, "writer-")
    writer.start()

    def await_more_writes():
        wanted = len(writer.made) + 10
        eventually(lambda: len(writer.made) >= wanted, lambda: f"more accounts are created: {writer.wrong}", 60)
        publisher.await_more()

    monkeypatch.setenv("HERALDD", str(current))
    for number in range(3):
        await_more_writes()
        upgrade(cluster, number)
    await_more_writes()
    publisher.close()
    accounts = writer.stop()
    publish(cluster.members[0], school["bob"], "the end")
    stored = texts(cluster.members[0], school["bob"])
    assert [text for text in stored if text in publisher.acknowledged] == publisher.acknowledged
    for server in cluster.members:
        await_texts(server, school["bob"], stored)
    cluster.await_same()
    cluster.stop()
    rolls = cluster.rolls()
    assert rolls[0] == rolls[1] == rolls[2]
    assert {row[3] for row in rolls[0]["accounts"]} >= set(accounts)
    assert not any(node.count_log("diverged") for node in start.servers)
