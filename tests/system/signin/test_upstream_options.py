"""What `heraldd --check` says about the options of the upstream provider. No test here starts a server."""

import pytest
from herald_harness.server import run

SECRET = "the-client-secret"
ENTRA = "https://login.microsoftonline.com"


@pytest.fixture
def valid(tmp_path):
    secret = tmp_path / "secret"
    secret.touch(0o600)
    secret.write_text(SECRET + "\n")
    return {"provider": "https://id.example.org/", "provider_client_id": "herald", "provider_secret_file": secret,
            "provider_require": "groups=staff", "address": "https://herald.example.org"}


@pytest.mark.parametrize("changes, words", [
    *[({name: None}, f"provider needs {name}")
      for name in ("provider_client_id", "provider_secret_file", "provider_require", "address")],
    ({"provider": None}, "provider_client_id requires provider"),
    ({"provider": "http://id.example.org"}, "provider must be an https:// URL"),
    ({"provider": "http://localhost:80@id.example.org"}, "provider must be an https:// URL"),
    ({"provider": "https://id.example.org/?realm=a"}, "provider must be an https:// URL"),
    ({"provider": "https://id.example.org/.well-known/openid-configuration"}, "provider must be the issuer's URL"),
    ({"provider": "https://Accounts.Google.com/", "provider_require": "everybody"}, "provider_require = everybody"),
    *[({"provider": f"{ENTRA}/{tenant}/v2.0", "provider_require": "everybody"}, "provider_require = everybody")
      for tenant in ("common", "organizations", "consumers", "9188040d-6c67-4c5b-b112-36a304b66dad")],
    *[({"provider_require": text}, "provider_require must be CLAIM=VALUE")
      for text in ("staff", "hd=", "=staff", "hd = acme.example")],
    *[({"provider_subject": claim}, "provider_subject names an address") for claim in ("email", "preferred_username", "UPN")],
    ({"provider_lapse": "9s"}, "--provider-lapse: \"9s\" is not valid; expected 10s"),
    ({"provider_secret_file": "/dev/null"}, "provider_secret_file: "),
    ({"web": "no"}, "provider needs web = yes"),
], ids=lambda value: ",".join(f"{name}={text}" for name, text in value.items()) if isinstance(value, dict) else "")
def test_the_check_names_the_wrong_option(valid, changes, words):
    checked = run("--check", **valid | changes)
    assert checked.returncode != 0 and words in checked.stderr, checked.stderr


@pytest.mark.parametrize("changes", [
    {"provider": "http://localhost:3000", "provider_require": "everybody", "provider_lapse": "10s"},
    {"provider": "https://accounts.google.com", "provider_require": "hd=acme.example"},
    {"provider": f"{ENTRA}/1234/v2.0", "provider_require": "roles=herald", "provider_subject": "oid"},
], ids=["loopback", "google", "entra"])
def test_usual_options_pass_and_no_output_has_the_secret(valid, changes):
    for wish in ("--check", "--print-config"):
        done = run(wish, **valid | changes)
        assert done.returncode == 0 and SECRET not in done.stdout + done.stderr, done.stderr


def test_other_users_must_not_read_the_secret(valid):
    valid["provider_secret_file"].chmod(0o644)
    assert "chmod 600" in run("--check", **valid).stderr


def test_without_a_provider_only_the_defaults_of_its_options_pass():
    assert run("--check", provider_lapse="168h", provider_name="").returncode == 0
    assert "provider_second_factor requires provider" in run("--check", provider_second_factor=True).stderr
