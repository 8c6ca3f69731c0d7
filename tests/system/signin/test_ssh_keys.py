"""SSH keys in the API and the command. test_account_life.py crosses them with the events of an account's life."""

import base64
import subprocess

import pytest
from herald_harness import Server, needs, new_name, new_secret
from herald_harness.cluster import Cluster, needs_etcd
from herald_harness.cluster_admin import upgrade
from herald_harness.command import herald_run, url
from herald_harness.factors import ADDRESS, Site, credentials_of, refusal
from herald_harness.replicas import await_equal_digests, reports
from herald_harness.server import reserve_port
from herald_harness.ssh_keys import encode_key, new_key, rsa_key

KEY = encode_key("ssh-ed25519", bytes(range(32)))
POINT = b"\4" + bytes(64)


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    server = Server(tmp_path_factory.mktemp("keys") / "data", address=ADDRESS)
    yield Site(server, ADDRESS)
    server.finish()
    assert "PRIVATE" not in server.log_text() and " AAAA" not in server.log_text()


@pytest.fixture
def user(site):
    return site.add_user()


def keygen(*words, text=None):
    return subprocess.run([needs.program("ssh-keygen"), *words], input=text, capture_output=True, text=True, check=True).stdout


def generate(path, *options):
    keygen("-q", "-N", "", "-C", "Änn's laptop", "-f", path, *options)
    return path.with_suffix(".pub").read_text()


def add(site, user, key, **fields):
    body = {"kind": "ssh_key", "label": "Laptop", "key": key} | fields
    return site.request("POST", credentials_of(user), body, user=user.basic)


def keys_of(site, user):
    return [one["key"] for one in site.manage("GET", credentials_of(user))["credentials"]]


def run_as(home, site, user, *words, **more):
    return herald_run(home, *words, "--password", user.password, "--server", url(site.server), **more)


def test_every_type_is_stored_without_its_comment_and_has_the_fingerprint_of_ssh_keygen(site, user, tmp_path):
    keys = [generate(tmp_path / f"{kind}{bits}", "-t", kind, "-b", str(bits))
            for kind, bits in [("ecdsa", 256), ("ecdsa", 384), ("ecdsa", 521), ("ed25519", 256), ("rsa", 2048)]]
    point = base64.b64decode(keys[0].split()[1])[-65:]
    keys += [rsa_key(8192), encode_key("sk-ssh-ed25519@openssh.com", bytes(range(32)), b"ssh:"),
             encode_key("sk-ecdsa-sha2-nistp256@openssh.com", b"nistp256", point, b"ssh:work")]
    added = [add(site, user, key).json for key in keys]
    assert [one["fingerprint"] for one in added] == [keygen("-lf", "-", text=key).split()[1] for key in keys]
    assert [one["key"] for one in added] == [" ".join(key.split()[:2]) for key in keys]
    assert site.manage("GET", credentials_of(user)) == {"credentials": added, "recovery_codes_left": 0}
    site.server.wait_log("event=credential_added .* kind=ssh_key label=Laptop fingerprint=" +
                         added[0]["fingerprint"].replace("+", "[+]"))


def test_a_bad_key_is_refused_with_its_cause(site, user, tmp_path):
    generate(tmp_path / "id")
    keygen("-s", tmp_path / "id", "-I", "ann", tmp_path / "id.pub")
    private = (tmp_path / "id").read_text()
    causes = {
        "private key": [private, f"{KEY} {' '.join(private.split())}", "PuTTY-User-Key-File-3: ssh-ed25519\r\nEncryption: none",
                        "---- BEGIN SSH2 ENCRYPTED PRIVATE KEY ----"],
        "certificate": [(tmp_path / "id-cert.pub").read_text()],
        "ssh-keygen -i": [keygen("-ef", tmp_path / "id.pub")],
        "DSA keys": [encode_key("ssh-dss", b"\3", b"\3", b"\3", b"\3")],
        "2048 to 8192": [rsa_key(2047), rsa_key(8193)],
        "options": [f'command="echo a" {KEY}', f"cert-authority {KEY}"],
        "one key at a time": [f"{KEY}{between}{KEY}" for between in ("\n", "\r", " ", " ann@laptop")],
        "not an Ed25519": ["", "~/.ssh/id_ed25519.pub", KEY.split()[1], encode_key("ssh-ed448", bytes(57))],
        "damaged": ["ssh-ed25519", KEY[:-4], KEY + "!", KEY[:-2] + "é", KEY.replace("ssh-ed25519", "ssh-rsa"),
                    encode_key("ssh-ed25519", bytes(33)), encode_key("ssh-ed25519", bytes(32), b""),
                    encode_key("sk-ssh-ed25519@openssh.com", bytes(32)),
                    encode_key("sk-ssh-ed25519@openssh.com", bytes(32), b"s" * 256),
                    encode_key("ecdsa-sha2-nistp256", b"nistp384", POINT),
                    encode_key("ecdsa-sha2-nistp256", b"nistp256", bytes(65)),
                    *(rsa_key(2048, exponent) for exponent in (b"", b"\0", b"\1", b"\4", b"\0\3", b"\x81", b"\1" * 9))]}
    for cause, keys in causes.items():
        for key in keys:
            response = add(site, user, key)
            assert (response.status, response.json.get("field")) == (422, "key") and cause in response.json["detail"], key
    assert refusal(add(site, user, KEY, kind="app_password"))[::2] == (422, "key")
    assert refusal(site.request("POST", credentials_of(user), {"kind": "ssh_key"}, user=user.basic))[::2] == (422, "key")
    assert keys_of(site, user) == []


def test_a_key_is_unique_only_within_its_account(site, user):
    other = site.add_user()
    theirs, own = add(site, other, KEY).json, add(site, user, KEY).json
    assert refusal(add(site, user, "\ufeff " + KEY.replace(" ", "\t ") + " again\r\n"))[:2] == (409, "credential_taken")
    assert site.send(site.sign_in(user), "DELETE", f"{credentials_of(user)}/{theirs['id']}").status == 404
    site.manage("DELETE", f"{credentials_of(user)}/{own['id']}")
    assert (keys_of(site, user), keys_of(site, other)) == ([], [KEY])
    assert add(site, user, KEY).status == 201


def test_only_the_user_adds_a_key_and_needs_the_second_factor(site, user):
    chief, body = site.add_admin(), {"kind": "ssh_key", "key": KEY}
    app_password = site.add(user, site.sign_in(user), "app_password", label="Phone")["password"]
    for caller in {"token": site.admin}, {"user": chief.basic}, {"user": (user.login, app_password)}:
        assert site.request("POST", credentials_of(user), body, **caller).status == 403
    site.add_passkey(user)
    assert add(site, user, KEY).status == 401 and "ssh_key" not in site.kinds(user)


def test_an_application_cannot_add_a_key_with_the_users_access_token(site, user):
    token = site.tokens(site.add_app(stream=True), site.sign_in(user), scope="openid stream")["access_token"]
    assert site.request("POST", credentials_of(user), {"kind": "ssh_key", "key": KEY}, token=token).status == 403


@pytest.mark.parametrize("body", [{"password": "chosen by the admin"}, {"password": None}], ids=["set", "removed"])
def test_a_signed_in_admin_who_changes_the_password_removes_the_keys(site, user, body):
    assert add(site, user, KEY).status == 201
    assert site.request("PATCH", f"/v1/identities/{user.uuid}", body, user=site.add_admin().basic).status == 200
    assert keys_of(site, user) == []


def test_the_command_adds_files_from_any_system_and_lists_and_removes_keys(site, user, home, tmp_path):
    keys = {encoding: new_key() for encoding in ("utf-8", "utf-8-sig", "utf-16")}
    for encoding, key in keys.items():
        (tmp_path / "id.pub").write_bytes(f"{key} Änn\r\n".encode(encoding))
        done = run_as(home, site, user, "credential", "add", user.login, encoding, "--ssh-key", tmp_path / "id.pub")
        assert done.returncode == 0 and "SHA256:" in done.stdout, done
    assert run_as(home, site, user, "credential", "add", user.login, "Piped", "--ssh-key", "-", input=KEY).returncode == 0
    row = run_as(home, site, user, "credential", "list", user.login).stdout.splitlines()[-1].split()
    assert row[-2:] == ["Piped", keygen("-lf", "-", text=KEY).split()[1]]
    run_as(home, site, user, "credential", "remove", user.login, row[0])
    assert keys_of(site, user) == list(keys.values())


def test_the_command_refuses_a_bad_file_before_it_connects(home, tmp_path):
    generate(tmp_path / "id")
    public, closed = tmp_path / "id.pub", f"http://127.0.0.1:{reserve_port()}"
    for cause, *words in [("private key", tmp_path / "id"), ("does not exist", KEY), ("one file", public, "--ssh-key", public),
                          ("only for app passwords", public, "--short"), ("only for app passwords", public, "--app", "tv")]:
        done = herald_run(home, "credential", "add", "ann", "Laptop", "--server", closed, "--ssh-key", *words)
        assert done.returncode == 2 and cause in done.stderr and "AAAA" not in done.stderr, done


def test_removing_the_keys_needs_a_new_password(site, user, home):
    add(site, user, KEY)
    for body in {"name": "Ann", "remove_ssh_keys": True}, {"password": new_secret(), "remove_ssh_keys": False}:
        response = site.request("PATCH", f"/v1/identities/{user.uuid}", body, token=site.admin)
        assert refusal(response)[::2] == (422, "remove_ssh_keys")
    command = "user", "modify", user.login, "--remove-ssh-keys"
    assert "needs --new-password" in run_as(home, site, user, *command).stderr and keys_of(site, user) == [KEY]
    assert run_as(home, site, user, *command, "--new-password", new_secret()).returncode == 0 and keys_of(site, user) == []
    site.server.wait_log(f"uuid={user.uuid} .*remove_ssh_keys=yes")


def test_keys_are_exported_restored_and_erased(site, user, home, start, tmp_path):
    def run(*words):
        done = herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=site.admin)
        assert done.returncode == 0, done

    key = add(site, user, new_key()).json["key"]
    run("user", "export-data", user.login, tmp_path / "export")
    assert all(key in (tmp_path / "export" / name).read_text() for name in ("account.txt", "data.jsonl"))
    run("backup", tmp_path / "before")
    site.manage("POST", f"/v1/identities/{user.uuid}/erasure")
    run("backup", tmp_path / "after")
    for name in "before", "after":
        assert herald_run(home, "restore", tmp_path / name, "--data", tmp_path / f"{name}.data").returncode == 0
        assert (key.encode() in (tmp_path / f"{name}.data/state.db").read_bytes()) == (name == "before")
    assert keys_of(Site(start(data=tmp_path / "before.data")), user) == [key]


def test_an_admitted_user_creates_an_app_password_for_linux_hosts(site, user, home):
    name, outsider, chief = new_name(), site.add_user(), site.add_admin()
    site.control("app_add", body={"name": name, "unix": True, "groups": [site.add_group(user)["name"]]})
    for one, apps in (user, [{"name": name, "display_name": name}]), (outsider, []):
        unix = site.request("POST", "/v1/unix", {"user": one.login}, user=chief.basic).json
        listing = site.manage("GET", credentials_of(one))
        assert (listing["unix_name"], listing["unix_apps"]) == (unix["name"], apps)
    refused = run_as(home, site, outsider, "credential", "add", outsider.login, "sudo", "--app", name)
    assert "admits you" in refused.stderr and "--unix" in refused.stderr
    done = run_as(home, site, user, "credential", "add", user.login, "sudo", "--app", name)
    assert done.returncode == 0 and site.basic(user, done.stdout.strip()).status == 401


@needs_etcd
@pytest.mark.long
def test_keys_and_their_removal_reach_every_node(start, tmp_path):
    cluster = Cluster.of_three(lambda **options: start(address=ADDRESS, **options), tmp_path)
    site = Site(cluster.members[0], ADDRESS)
    user, other = site.add_user(), site.add_user()
    assert add(site, user, KEY).status == add(site, other, KEY).status == 201
    body = {"password": user.password, "remove_ssh_keys": True}
    assert site.request("PATCH", f"/v1/identities/{user.uuid}", body, user=user.basic).status == 200
    written = max(report["applied"] for report in reports(site.server))
    upgrade(cluster, 1)  # A restart makes the nodes compare their digests.
    await_equal_digests(cluster, written)
    assert [keys_of(site.at(cluster.members[2]), one) for one in (user, other)] == [[], [KEY]]
    assert not any(node.count_log("diverged") for node in start.servers)
