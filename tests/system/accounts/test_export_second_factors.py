"""Second factors cannot move to another server, so the passwords that they protect do not move either."""

import pytest
from herald_harness.command import DONE, herald_run
from herald_harness.factors import ADDRESS, Site
from herald_harness.importer import Importer


@pytest.mark.parametrize("name", ["accounts.jsonl", "accounts.csv"])
def test_a_user_with_a_second_factor_arrives_without_a_password(start, home, name):
    old = Site(start(address=ADDRESS), ADDRESS)
    new = Importer("command", start(), home, home)
    plain, with_app, with_passkey = users = [old.add_user() for _ in range(3)]
    old.enrol(with_app)
    old.add_passkey(with_passkey)
    done = herald_run(home, "user", "export", home / name, "--with-secrets", "--data", old.server.directory)
    assert done.returncode == DONE and f"herald user link LOGIN for: {with_app.login}, {with_passkey.login}\n" in done.stderr
    assert "last_active" not in (home / name).read_text()
    assert new.command(home / name).returncode == DONE
    assert [new.signs_in(user.login, user.password) for user in users] == [True, False, False]
    assert all(new.user(user.login)["uuid"] == user.uuid for user in users) and plain.login not in done.stderr
