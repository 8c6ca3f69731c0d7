"""Follows the procedures of docs/admin/backup.md for moving a server to another domain or machine."""

import shutil

import pytest
from herald_harness.factors import ADDRESS, Passkey, Site, cookie_of, credentials_of

NEW_HOST = "id.example.net"
NEW_ADDRESS = f"https://{NEW_HOST}"
AT_NEW_HOST = {"rp_id": NEW_HOST, "origin": NEW_ADDRESS}


@pytest.fixture
def site(start):
    return Site(start(address=ADDRESS), ADDRESS)


def new_passkey_status(site, user, cookie):
    """Tries to add a passkey at the new host name, and returns the status of the first refusal or of the success."""
    challenge = site.send(cookie, "POST", "/v1/challenges", {"kind": "passkey"})
    if challenge.status != 201:
        return challenge.status
    passkey = Passkey(user).create(challenge.json["challenge"], **AT_NEW_HOST)
    return site.send(cookie, "POST", credentials_of(user), {"kind": "passkey", "passkey": passkey}).status


def test_a_new_domain_keeps_applications_and_user_ids_but_needs_new_passkeys(site, start):
    app, ann, bob = site.add_app(), site.add_user(), site.add_user()
    old_passkey = site.add_passkey(ann)
    authenticator = site.enrol(bob)
    site.add_passkey(bob, authenticator.cookie)
    site.server.stop()
    site = Site(start.add(site.server.restart(address=NEW_ADDRESS)), NEW_ADDRESS)

    claims = site.verify(site.tokens(app, site.sign_in(ann))["id_token"])
    assert (claims["iss"], claims["sub"]) == (NEW_ADDRESS, ann.uuid)
    assert site.use_passkey(old_passkey).status == 401
    assert new_passkey_status(site, bob, cookie_of(site.session(bob, code=authenticator.next_code()))) == 201
    assert new_passkey_status(site, ann, site.sign_in(ann)) in (401, 403)
    site.manage("DELETE", credentials_of(ann))
    assert new_passkey_status(site, ann, site.sign_in(ann)) == 201


def test_a_copied_data_directory_keeps_sessions_passkeys_and_signing_keys(site, start, tmp_path):
    app, ann = site.add_app(), site.add_user()
    cookie = site.sign_in(ann)
    passkey, tokens = site.add_passkey(ann, cookie), site.tokens(app, cookie)
    site.server.stop()
    site = site.at(start(data=shutil.copytree(site.server.directory, tmp_path / "copy"), address=ADDRESS))

    assert site.is_signed_in(cookie) and site.use_passkey(passkey).status == 201
    assert site.verify(tokens["id_token"])["sub"] == ann.uuid and site.refresh(app, tokens).status == 200
