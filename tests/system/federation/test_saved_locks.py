"""A registration survives a restart of a server that has only allowed its lock."""

import re
import stat

import pytest
from herald_harness import Http, admin, eventually, new_name, new_secret
from herald_harness.command import herald_run
from herald_harness.places import Volume
from herald_harness.registrations import FILE, RECORD_SIZE, await_saved, request_lock, saved, uuid_of

LOST = "pending registrations lost"


def revision(server):
    with Http(server) as http:
        return http.get("/v1/identities").header("Herald-Clock")


def killed_with_locks(start, dial, count=1):
    """Returns a killed server, and the users whose locks it had saved."""
    server = start()
    peer = dial(server)
    users = [request_lock(peer) for _ in range(count)]
    await_saved(server.directory, *dict(users))
    server.kill()
    return server, *users


def lost_count(server):
    return sum(int(line.fields["count"]) for line in server.log if line.msg == LOST)


def stop_or_kill(server, ending, login):
    if ending == "stop":
        server.stop()
    else:
        await_saved(server.directory, login)
        server.kill()


# --- restarts -----------------------------------------------------------------------------------------------------


@pytest.mark.parametrize("ending", ["stop", pytest.param("kill", marks=pytest.mark.long)])
def test_a_user_of_another_herald_server_logs_in_after_a_restart(start, ending):
    root = start()
    child = start(parent=root, real_hashing=True)
    root.wait_log(msg="server discovered")
    login, password = root.register()
    stop_or_kill(child, ending, login)
    child = start(data=child.directory, parent=root)
    assert not child.lets_in(login, new_secret())
    assert child.lets_in(login, password)
    await_saved(child.directory)
    child.kill()
    assert start.restart(child).lets_in(login, password)


@pytest.mark.parametrize("ending", [pytest.param("stop", marks=pytest.mark.long), "kill"])
def test_a_user_of_a_third_party_server_logs_in_after_two_restarts(start, dial, ending):
    server = start(confine="yes")
    login, password = request_lock(dial(server))
    stop_or_kill(server, ending, login)
    server = start.restart(server)
    server.wait_log("count=1", msg="pending registrations reloaded")
    stop_or_kill(server, ending, login)
    server = start.restart(server)
    clients = [server.client() for _ in range(5)]
    for client in clients:
        client.send_login(login.upper(), password)
    for client in clients:
        client.expect("LOGIN_SUCCESS")


def test_a_stop_during_a_flood_hashes_for_five_seconds_and_logs_how_many_locks_it_lost(start, dial):
    server = start(drain_timeout=0)
    user = server.register()
    peer = dial(server)
    for number in range(3000):  # Their hashes would take a minute.
        peer.request(f"flood-{number}", "password")
    for _ in range(3000):
        peer.expect("LOCK_ALLOWED")
    assert server.lets_in(*user)  # The sign-in does not wait for them.
    with Http(server) as http:
        metrics = http.get("/metrics", token=admin(server)).body.decode()
    assert re.search(r"(?m)^herald_hash_waiting [01]$", metrics)
    before = len(saved(server.directory))
    server.stop()
    records = len(saved(server.directory))
    assert records > before + 1, "the stop continues to hash"
    assert 0 < lost_count(server) == 3000 - records and (server.directory / FILE).stat().st_size == records * RECORD_SIZE


def test_the_file_is_private_and_has_only_slow_hashes(start, dial):
    server = start()
    peer = dial(server)
    peer.request("without-password")
    peer.expect("LOCK_ALLOWED")
    login, password = request_lock(peer)
    assert await_saved(server.directory, login)[login].hash.startswith(b"$argon2id$")
    assert stat.S_IMODE((server.directory / FILE).stat().st_mode) == 0o600
    assert not server.on_disk(password)
    server.stop()
    assert not server.count_log(msg=LOST)


@pytest.mark.long
def test_a_burst_of_500_registrations_on_three_servers_succeeds_and_survives_restarts(start):
    root = start(lock_window="1h")
    servers = [root, start(parent=root, lock_window="1h"), start(parent=root, lock_window="1h")]
    for server in servers:
        server.wait_log(msg="server discovered", count=2)
    users = [(new_name(), new_secret()) for _ in range(500)]
    clients = [servers[number % 3].client() for number in range(len(users))]
    for client, user in zip(clients, users):
        client.send_register(*user)
    for client in clients:
        client.expect("REGISTER_SUCCESS")
        client.close()
    for number, server in enumerate(servers):
        await_saved(server.directory, *(login for at, (login, _) in enumerate(users) if at % 3 != number), seconds=120)
    for server in servers:
        server.kill()
    for server in servers:
        restarted = start.restart(server, lock_window="1s")
        await_saved(restarted.directory, seconds=120)
        assert all(uuid_of(restarted, login) for login, _ in users)
        assert all(restarted.lets_in(*user) for user in users[::25])


# --- reloaded locks -----------------------------------------------------------------------------------------------


def test_a_reloaded_lock_becomes_an_account_with_the_saved_uuid_and_hash(start, dial):
    server, (login, password) = killed_with_locks(start, dial)
    record = saved(server.directory)[login]
    server = start.restart(server, lock_window="1s")
    await_saved(server.directory)
    assert uuid_of(server, login) == record.uuid
    assert not (server.directory / FILE).exists() and server.on_disk(record.hash.decode())
    assert server.lets_in(login, password)


def test_a_reloaded_lock_keeps_its_username_taken(start, dial):
    server, (login, password) = killed_with_locks(start, dial)
    server = start.restart(server)
    assert not server.registers(login, new_secret())
    peer = dial(server)
    peer.request(login, new_secret())
    peer.expect("LOCK_DENIED", username=login)
    assert server.lets_in(login, password)


def test_guesses_at_a_reloaded_lock_are_throttled(start, dial):
    server, (login, password) = killed_with_locks(start, dial)
    server = start.restart(server, login_failures=1, login_delay="1m", login_delay_max="1m")
    server.wait_log(msg="pending registrations reloaded")
    guesses = new_secret(), new_secret(), password
    with Http(server) as http:
        statuses = [http.get("/v1/messages?to=general", user=(login, guess)).status for guess in guesses]
    assert statuses[0] == 401 and statuses[-1] == 429


def test_only_a_denial_with_the_password_removes_a_reloaded_lock(start, dial):
    server, kept, guessed, denied = killed_with_locks(start, dial, 3)
    server = start.restart(server)
    peer = dial(server)
    peer.deny(kept[0])
    peer.deny(kept[0], new_secret())
    for _ in range(8):  # The server checks no more denials of one lock.
        peer.deny(guessed[0], new_secret())
    peer.deny(*guessed)
    peer.deny(*denied)
    await_saved(server.directory, kept[0], guessed[0])
    assert server.lets_in(*kept) and server.lets_in(*guessed) and not server.lets_in(*denied)


@pytest.mark.parametrize("change", ["delete", "erase", "rename", "password"])
def test_a_leftover_record_does_not_undo_a_change_of_its_account(start, dial, change):
    """A crash between the creation of the account and the removal of its record leaves such a record."""
    server, user = killed_with_locks(start, dial)
    leftover = (server.directory / FILE).read_bytes()
    server = start.restart(server)
    assert server.lets_in(*user)
    path = f"/v1/identities/{uuid_of(server, user[0])}"
    request = {"delete": ("DELETE", path), "erase": ("POST", f"{path}/erasure"), "rename": ("PATCH", path, {"login": new_name()}),
               "password": ("PATCH", path, {"password": new_secret()})}[change]
    with Http(server) as http:
        assert http.request(*request, token=admin(server)).status in (200, 204)
    server.stop()
    (server.directory / FILE).write_bytes(leftover)
    server = start.restart(server)
    await_saved(server.directory)
    assert not server.lets_in(*user)


# --- refused registrations ----------------------------------------------------------------------------------------


def test_a_denial_removes_a_lock_before_during_and_after_its_hash(start, dial):
    server = start()
    peer, before = dial(server), revision(server)
    first, hashed = request_lock(peer), request_lock(peer)
    await_saved(server.directory, first[0], hashed[0])
    peer.deny(*hashed)
    hashing, waiting = request_lock(peer), request_lock(peer)
    peer.deny(*waiting)
    peer.deny(*hashing)
    retried = hashing[0], new_secret()  # This lock must not get the hash of the denied one.
    peer.request(*retried)
    peer.expect("LOCK_ALLOWED", username=retried[0])
    await_saved(server.directory, first[0], retried[0])
    assert revision(server) == before and not server.on_disk(hashed[0])
    server.kill()
    server = start.restart(server)
    assert [server.lets_in(*user) for user in (hashed, waiting, hashing, retried)] == [False, False, False, True]


def test_a_refused_registration_leaves_nothing_on_linked_servers_and_a_retry_works(start, dial):
    root = start()
    child = start(parent=root)
    root.wait_log(msg="server discovered")
    judge, login, password = dial(child, announce=1000), new_name(), new_secret()
    root.wait_log(judge.id, msg="server discovered")
    before = [revision(root), revision(child)]
    for verdict, response in (judge.deny, "REGISTER_FAILED"), (judge.allow, "REGISTER_SUCCESS"):
        await_saved(child.directory)
        assert [revision(root), revision(child)] == before
        client = root.client()
        client.send_register(login, password)
        judge.expect("LOCK_REQUEST", username=login)
        await_saved(child.directory, login)
        verdict(login, password)
        client.expect(response)
    assert child.lets_in(login, password)


# --- other features -----------------------------------------------------------------------------------------------


def test_a_private_server_saves_no_lock_and_admits_no_reloaded_one(start, dial):
    server, user = killed_with_locks(start, dial)
    server = start.restart(server, open="no")
    request_lock(dial(server))
    assert not server.lets_in(*user)
    server.stop()
    assert list(saved(server.directory)) == [user[0]] and not server.count_log(msg=LOST)
    server = start.restart(server, open="no", lock_window="1s")
    await_saved(server.directory)
    server.stop()
    assert not start.restart(server).lets_in(*user)


def test_a_reset_sets_the_locks_aside_and_a_restore_does_not_bring_them_back(start, dial, tmp_path):
    server, user = killed_with_locks(start, dial)
    assert herald_run(tmp_path, "cluster", "reset", "--data", server.directory).returncode == 0
    folder, = server.directory.glob("reset-*")
    assert herald_run(tmp_path, "restore", folder / "state.db", "--data", server.directory).returncode == 0
    assert not start.restart(server).lets_in(*user)
    assert start(data=folder).lets_in(*user)


def test_damaged_and_truncated_records_are_reported_and_the_others_work(start, dial):
    server, damaged, sound, truncated = killed_with_locks(start, dial, 3)
    data = bytearray((server.directory / FILE).read_bytes())
    data[40] ^= 1
    (server.directory / FILE).write_bytes(data[:-RECORD_SIZE // 2])
    server = start.restart(server)
    server.wait_log("count=2", msg=LOST)
    await_saved(server.directory, sound[0])
    assert [server.lets_in(*user) for user in (damaged, sound, truncated)] == [False, True, False]


def test_a_link_in_place_of_the_file_is_reported_and_not_followed(start, dial, tmp_path):
    server = start()
    server.stop()
    (target := tmp_path / "target").write_text("unchanged")
    (server.directory / FILE).symlink_to(target)
    server = start.restart(server)
    server.wait_log(msg="cannot read pending registrations")
    request_lock(dial(server))
    server.wait_log(msg="cannot save pending registrations")
    server.stop()
    assert lost_count(server) == 1 and target.read_text() == "unchanged"


def test_on_a_full_disk_denials_remove_records_and_new_locks_are_saved_later(start, dial, tmp_path):
    disk = start.keep(Volume(tmp_path / "disk", "8m"))
    server = start(data=disk.directory / "data", under=disk.under)
    directory, peer = disk.inside() / "data", dial(server)
    users = [request_lock(peer) for _ in range(8)]  # They fill a page of the file system.
    await_saved(directory, *dict(users))
    disk.fill()
    users.append(request_lock(peer))
    server.wait_log("No space", msg="cannot save pending registrations")
    peer.deny(*users.pop(0))
    await_saved(directory, *dict(users[:-1]))
    disk.empty()
    await_saved(directory, *dict(users))
    assert server.count_log(msg="cannot save pending registrations") == 1


@pytest.mark.long
def test_a_lock_stays_saved_while_its_account_cannot_be_stored(start, dial, tmp_path):
    disk = start.keep(Volume(tmp_path / "disk", "8m"))
    options = {"data": disk.directory / "data", "under": disk.under}
    server = start(**options)
    user = request_lock(dial(server))
    await_saved(disk.inside() / "data", user[0])
    disk.fill_for_good("data/state.db")
    assert not server.lets_in(*user)
    server.kill()
    disk.empty()
    server = start(**options)
    eventually(lambda: server.lets_in(*user), "the user logs in")
