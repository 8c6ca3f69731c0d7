"""SSH keys on the account page, in the password dialogs and in the admin's view of a user."""

import pytest
from herald_harness import new_secret
from herald_harness.admin_page import check_screen, open_account_menu, show, unfold
from herald_harness.browser import Driver
from herald_harness.factors import Site, credentials_of
from herald_harness.ssh_keys import new_key, rsa_key

pytestmark = pytest.mark.long
COUNT_REQUESTS = "const send = fetch; window.sent = 0; window.fetch = (...all) => (sent += !!all[1]?.body, send(...all))"


@pytest.fixture
def site(start):
    return Site(start())


@pytest.fixture
def window(site):
    with Driver() as driver:
        yield driver.open(site.issuer)


def enter(window, user, place, code=None):
    window.type("[name=login]", user.login)
    window.type("[name=password]", user.password)
    window.press("Sign in")
    if code:
        window.type("[name=code]", code + "\n")
    window.find("[popovertarget=account]")
    show(window, place)


def submit_key(window, text, outcome):
    window.run("document.querySelector('[name=key]').value = arguments[0]", text)
    window.press("Add key")
    window.reads(outcome)


def test_a_user_with_a_unix_account_manages_keys_and_an_app_password(site, window):
    user, chief = site.add_user(), site.add_admin()
    for name in "servers", "lab":
        site.control("app_add", body={"name": name, "unix": True, "groups": [site.add_group(user)["name"]]})
    enter(window, user, "account")
    window.reads("App passwords")
    assert "SSH" not in window.text()
    assert site.request("POST", "/v1/unix", {"user": user.login, "name": "ann"}, user=chief.basic).status == 201
    window.reload()
    window.reads("Unix username: ann")
    window.press("Add SSH key")
    window.type("dialog [name=label]", "<b>Laptop</b>")
    window.run(COUNT_REQUESTS)
    submit_key(window, f"{new_key()}\n-----BEGIN OPENSSH PRIVATE KEY-----", "it was not sent")
    submit_key(window, "b3BlbnNzaC1rZXktdjEAAAAA", "not an OpenSSH public key")
    submit_key(window, "PuTTY-User-Key-File-3: ssh-ed25519", "it was not sent")
    check_screen(window, "ssh-add")
    submit_key(window, rsa_key(1024), "2048 to 8192 bits")
    assert window.run("return sent") == 1
    submit_key(window, f"{new_key()} ann@laptop\n", "SSH key added.")
    window.reads(site.manage("GET", credentials_of(user))["credentials"][0]["fingerprint"])
    window.run("document.querySelector('section code').scrollIntoView({block: 'center'})")
    check_screen(window, "ssh-list")

    window.click("[aria-label='Remove: <b>Laptop</b>']")
    window.press("Remove")
    window.wait("!document.body.innerText.includes('SHA256:')")
    window.press("Create app password")
    window.type("dialog [name=label]", "sudo")
    choices = window.run("return Array.from(document.querySelectorAll('dialog option'), (one) => one.text)")
    assert choices == ["Chat and other programs", "All Linux machines"]
    window.run("document.querySelector('dialog select').value = 'servers'")
    window.press("Create")
    window.reads("asks for the password of ann")
    assert [one["app"] for one in site.manage("GET", credentials_of(user))["credentials"]] == ["servers"]
    window.press("Done")
    window.reads("Works on all Linux machines")


@pytest.mark.parametrize("has_totp, removes", [(False, False), (False, True), (True, True)])
def test_the_password_dialog_offers_to_remove_the_keys(site, window, has_totp, removes):
    user = site.add_user()
    site.add(user, site.sign_in(user), "ssh_key", key=new_key())
    enter(window, user, "account", site.enrol(user).next_code() if has_totp else None)
    window.reads("once an admin has given you a Unix account")
    open_account_menu(window)
    window.press("Change password…")
    window.type("dialog [name=password]", new_secret())
    if not has_totp:
        window.type("dialog [name=old]", user.password)
    if removes:
        window.click("[name=removeKeys]")
    else:
        check_screen(window, "ssh-password")
    window.press("Save")
    window.reads("Password changed.")
    assert ("ssh_key" in site.kinds(user)) != removes
    window.wait("document.body.innerText.includes('SHA256:') !== arguments[0]", removes)


def test_an_admin_removes_a_key_and_a_new_password_removes_the_rest(site, window):
    user = site.add_user()
    for label in "Laptop", "Desktop":
        site.add(user, site.sign_in(user), "ssh_key", label=label, key=new_key())
    enter(window, site.add_admin(), f"people?open={user.uuid}")
    window.click("[aria-label='Remove: Laptop']")
    window.press("Remove")
    window.wait("!document.querySelector(a[0])", "[aria-label='Remove: Laptop']")
    unfold(window, "History")
    window.reads("SSH key removed · Laptop")
    assert site.kinds(user) == ["ssh_key"]
    check_screen(window, "ssh-admin")
    window.press("Reset password…")
    window.reads("also removes the user's SSH keys")
    window.press("Set password")
    window.wait("!document.body.innerText.includes('SHA256:')")


def test_admins_who_reset_their_own_password_get_the_same_offer(site, window):
    chief = site.add_admin()
    site.add(chief, site.sign_in(chief), "ssh_key", key=new_key())
    enter(window, chief, f"people?open={chief.uuid}")
    window.press("Reset password…")
    window.click("[name=removeKeys]")
    window.press("Set password")
    window.reads("New password for")
    window.wait("!document.body.innerText.includes('SHA256:')")
