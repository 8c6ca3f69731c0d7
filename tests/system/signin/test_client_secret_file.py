"""An application keeps its client secret, and the command ignores no credentials silently."""

from contextlib import closing
from uuid import uuid4

import pytest
from herald_harness import Server, new_name
from herald_harness.command import herald_run, url
from herald_harness.directory import BASE, OPTIONS, Ldap
from herald_harness.openid import FORM, App, Provider, encode

SECRET = "Zq3vK8mW1xT5nB7cR2yH9dL4fG6sJ0pA"
EVERY_CHARACTER = "x" + "".join(map(chr, range(32, 127)))
DIGEST = "c2FsdHNhbHRzYWx0c2FsdA$" + "aGFzaC4v" * 6
HASHES = [prefix + DIGEST for prefix in (
    "$pbkdf2-sha512$310000$", "$pbkdf2$310000$", "$argon2id$v=19$m=65536,t=3,p=4$", "$scrypt$ln=16,r=8,p=1$", "$2b$12$",
    "$bcrypt-sha256$v=2,t=2b,r=12$", "$6$rounds=50000$", "$5$", "$y$j9T$")]


@pytest.fixture(scope="module")
def provider(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("secrets") / "data", **OPTIONS)
    made = Provider(server)
    made.bot, made.chief = made.add_user(), made.add_admin()
    yield made
    server.finish()
    assert SECRET not in server.log_text()


@pytest.fixture
def app(provider):
    return provider.add_app(account=provider.bot.login, directory=True, stream=True)


def as_admin(provider, method, path, body):
    return provider.request(method, path, body, user=(provider.chief.login, provider.chief.password))


def works(provider, name, secret):
    """Tries Basic with and without form encoding, the form, both at once, and an LDAP bind. All must agree."""
    def post(user, **fields):
        return provider.request("POST", "/oauth/token", encode({"grant_type": "client_credentials"} | fields).encode(),
                                user=user, headers={"Content-Type": FORM})

    responses = [provider.client_token(App(name, secret, "")), post((name, secret)),
                 post(None, client_id=name, client_secret=secret), post((name, secret), client_secret=secret)]
    with closing(Ldap(provider.server)) as ldap:
        results = [response.status for response in responses], ldap.bind(f"cn={name},ou=apps,{BASE}", secret)
    assert results in (([200] * 4, 0), ([401] * 4, 49))
    return results[1] == 0


def run_here(provider, home, *words, **more):
    done = herald_run(home, *words, "--data", provider.server.directory, **more)
    assert SECRET not in done.stdout + done.stderr
    return done


def run_with_file(provider, home, contents, *words):
    (home / "secret").write_bytes(contents)
    return run_here(provider, home, "app", *words, "--client-secret-file", home / "secret")


def test_the_command_keeps_a_secret_over_the_control_socket_and_over_http(provider, home):
    name = new_name("app")
    done = run_with_file(provider, home, SECRET.encode(), "add", name, "--account", provider.bot.login, "--directory", "--stream")
    assert done.returncode == 0 and "client_secret" not in done.stdout and works(provider, name, SECRET)
    done = herald_run(home, "app", "secret", name, "--client-secret-file", "-", "--json", "--server", url(provider.server),
                      "--user", provider.chief.login, "--password", provider.chief.password, input=f"{SECRET}2\n")
    assert done.returncode == 0 and SECRET not in done.stdout + done.stderr
    assert works(provider, name, f"{SECRET}2") and not works(provider, name, SECRET)
    provider.server.wait_log(f"event=app_secret_replaced .* app={name}")


def test_every_permitted_character_works_with_every_method(provider, app):
    for secret in EVERY_CHARACTER, f"{SECRET}+/==", f"{SECRET}%41", f"{SECRET}%", f"{SECRET}%00", "&" * 512:
        response = as_admin(provider, "PUT", f"/v1/apps/{app.name}/secret", {"client_secret": secret})
        assert response.status == 200 and "client_secret" not in response.json
        assert works(provider, app.name, secret) and not works(provider, app.name, secret[:-1]), secret


def test_the_file_may_come_from_windows(provider, app, home):
    for text, encoding in ("{} \r\n\r\n", "utf-8-sig"), ("{}\r\n", "utf-16"), ("\ufeff\n\t{}", "utf-16-be"):
        secret = uuid4().hex
        assert run_with_file(provider, home, text.format(secret).encode(encoding), "secret", app.name).returncode == 0
        assert works(provider, app.name, secret), encoding


def test_an_unusable_file_changes_nothing(provider, app, home):
    for contents, cause in (b"", "on one line"), (f"{SECRET}\nmore".encode(), "on one line"), (b"\xe4" * 40, "UTF-8"), \
                           (b"x" * 5000, "longer than"):
        done = run_with_file(provider, home, contents, "secret", app.name)
        assert done.returncode == 2 and cause in done.stderr
    for pasted, cause in (SECRET, "does not exist"), (SECRET * 9, "name too long"):
        done = run_here(provider, home, "app", "secret", app.name, "--client-secret-file", pasted)
        assert cause in done.stderr and SECRET not in done.stderr
    assert works(provider, app.name, app.secret)


def test_hashes_and_other_mistakes_are_refused_with_a_remedy(provider, app):
    path = f"/v1/apps/{app.name}/secret"
    mistakes = dict.fromkeys([*HASHES, f"client_secret: '{HASHES[0]}'"], "application's own settings") | {
        SECRET[:31]: "at least 32", "": "at least 32", SECRET * 16 + "x": "512", f"$plaintext${SECRET}": "what follows",
        f"{SECRET}é": "ASCII", f"{SECRET}\n": "ASCII", f'"{SECRET}"': "only the secret", f"{SECRET} ": "only the secret",
        f"OAUTH_CLIENT_SECRET={SECRET}": "only the secret", None: "string", 10 ** 40: "string"}
    for secret, remedy in mistakes.items():
        response = as_admin(provider, "PUT", path, {"client_secret": secret})
        assert (response.status, response.json["field"]) == (422, "client_secret") and remedy in response.json["detail"], secret
        assert SECRET[:31] not in response.json["detail"]
    new = {"name": new_name(), "everyone": True, "client_secret": SECRET}
    for request in (("PUT", path, {}), ("PUT", path, new), ("PATCH", f"/v1/apps/{app.name}", {"client_secret": SECRET}),
                    ("POST", "/v1/apps", new | {"public": True}), ("POST", "/v1/apps", new | {"client_secret": HASHES[0]})):
        assert as_admin(provider, *request).json["field"] == "client_secret", request
    assert provider.request("PUT", path, {"client_secret": SECRET}, token=provider.admin).status == 403
    assert works(provider, app.name, app.secret)


def test_an_admins_password_is_not_taken_for_a_client_secret(provider, app, home):
    for words in ("add", "wiki", "--everyone", "--secret", SECRET), ("secret", app.name, "--secret-file", "old.txt"):
        done = run_here(provider, home, "app", *words)
        assert done.returncode == 2 and "--client-secret-file" in done.stderr
    assert works(provider, app.name, app.secret)


def test_no_credential_is_ignored_beside_the_control_socket(provider, home):
    for words, cause in ((["status", "--secret", SECRET], "needs a user"),
                         (["cluster", "token", "--user", "ann"], "--password-file"),
                         (["cluster", "token", "--code", "123456"], "needs a user"),
                         (["cluster", "token", "--tls"], "remove the options for TLS"),
                         (["status", "--token-file", "token"], "--token-file")):
        done = herald_run(home, *words, "--data", provider.server.directory)
        assert (done.returncode, done.stdout) == (2, "") and cause in done.stderr, done
    done = herald_run(home, "app", "list", "--server", url(provider.server), "--token-file", "token",
                      "--user", provider.chief.login, "--password", provider.chief.password)
    assert done.returncode == 2 and "--token-file: cannot be combined" in done.stderr
