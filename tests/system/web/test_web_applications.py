"""The Applications tab in Chromium."""

from urllib.parse import parse_qs, urlencode, urlsplit

import pytest
from herald_harness import Http, control, new_name
from herald_harness.admin_page import ADMIN, ask, check_screen, fits, look, show, signed_in, tick, with_admin
from herald_harness.browser import Driver
from herald_harness.clock import eventually
from herald_harness.openid import Provider
from herald_harness.server import reserve_port

ERRORS = "Array.from(document.querySelectorAll('dialog .wrong:not(:empty)'), (one) => one.textContent)"
SAVE = "aside form > .row > .main"
VALUES = """Object.fromEntries(Array.from(document.querySelectorAll(`${a[0]} dt`),
    (one) => [one.textContent, one.nextElementSibling.firstChild.textContent]))"""


@pytest.fixture(scope="module")
def server(shared_server):
    return with_admin(shared_server)


@pytest.fixture(scope="module")
def window(server):
    with Driver() as driver:
        yield signed_in(driver, server)


def values(window, within):
    window.find(f"{within} dt")
    return window.wait(VALUES, within)


def begin_adding(window, name):
    show(window, "apps")
    window.press("Add application")
    window.find("dialog [name=name]")
    window.keys(name)  # The name has the focus.


def submit(window):
    window.click("dialog form > .row > .main")


def take_secret(window):
    window.reads("Copy the secret now.")
    secret = values(window, "dialog")["Client secret"]
    window.keys("Escape", "Escape")
    window.press("Done")
    window.wait("!document.documentElement.outerHTML.includes(a[0])", secret)
    return secret


def oauth(server, endpoint, name, secret, **fields):
    """Sends a form to an OAuth endpoint as the application."""
    with Http(server) as http:
        body = urlencode(fields | {"client_id": name, "client_secret": secret}).encode()
        return http.request("POST", f"/oauth/{endpoint}", body, content_type="application/x-www-form-urlencoded", check=False)


def secret_works(server, name, secret):
    return oauth(server, "introspect", name, secret, token="none").status == 200


@pytest.mark.open
def test_an_application_is_added_edited_given_a_new_secret_and_deleted(window, server):
    name, group = new_name("Wiki"), new_name("staff")
    ask(server, "POST", "/v1/groups", {"name": group})
    begin_adding(window, name)
    window.type("dialog [name=redirect_uris]", "javascript:alert(1)")
    submit(window)
    window.reads("Choose at least one group")
    tick(window, group)
    submit(window)
    window.wait("document.activeElement.matches('[name=redirect_uris][aria-invalid]')")
    window.keys("Control+a", "https://wiki.example.org/cb")
    look(window, "app-add")
    submit(window)
    first = take_secret(window)
    app = ask(server, "GET", f"/v1/apps/{name}")
    assert (app["redirect_uris"], app["groups"], app["everyone"]) == (["https://wiki.example.org/cb"], [group], False)
    shown = values(window, "aside")
    with Http(server) as http:
        discovery = http.get(shown["Discovery URL"].removeprefix(app["issuer"]), check=False).json
    labels = {"Issuer": "issuer", "Authorization endpoint": "authorization_endpoint", "Token endpoint": "token_endpoint",
              "Userinfo endpoint": "userinfo_endpoint", "Signing keys (JWKS)": "jwks_uri",
              "Logout endpoint": "end_session_endpoint"}
    assert {label: shown[label] for label in labels} == {label: discovery[field] for label, field in labels.items()}
    assert secret_works(server, shown["Client ID"], first)
    window.click("[aria-label='Copy Issuer']")
    window.reads("Copied")
    look(window, "app")
    for text, links in ("no such name", 0), (name.lower(), 1):
        window.click(".admin [type=search]")
        window.keys("Control+a", text)
        window.wait("document.querySelectorAll('.admin ul.keys a').length === a[0]", links)

    window.press("New secret…")
    window.dialog_focuses("Cancel")
    window.press("Replace secret")
    second = take_secret(window)
    assert secret_works(server, name, second) and not secret_works(server, name, first)

    tick(window, "Everyone with an account")
    window.reads("Registration is open, so anybody can create an account")
    window.press("Save")
    window.reads("Saved.")
    app = ask(server, "GET", f"/v1/apps/{name}")
    assert (app["redirect_uris"], app["groups"], app["everyone"]) == (["https://wiki.example.org/cb"], [], True)

    before = len(ask(server, "GET", "/v1/keys")["keys"])
    window.run("scrollTo(0, 0)")  # The bar may cover the button.
    window.press("Signing keys…")
    window.dialog_focuses("Close")
    window.press("Rotate keys")
    window.reads("Signs from")
    look(window, "app-keys")
    assert len(ask(server, "GET", "/v1/keys")["keys"]) == before + 1
    window.press("Close")

    window.press("Delete…")
    window.keys(name, "Enter")
    window.wait("!document.querySelector('.admin aside')")
    assert name not in [one["name"] for one in ask(server, "GET", "/v1/apps")["apps"]]


@pytest.mark.long
def test_the_form_reports_all_mistakes_at_once_and_keeps_its_buttons_in_view(window, server):
    def refused(*starts):
        submit(window)
        window.wait(f"{ERRORS}.length === a.length && {ERRORS}.every((text, i) => text.startsWith(a[i]))", *starts)

    window.look(360, 640)
    begin_adding(window, "School Wiki")
    window.type("dialog [name=redirect_uris]", "wiki.example.org/cb")
    refused("The name must", "“wiki.example.org/cb” is not a complete URI", "Choose at least one group")
    assert window.run("return document.activeElement.name") == "name"
    look(window, "app-errors")
    assert window.run("return document.querySelector('dialog form > .row > .main').getBoundingClientRect().bottom") < 624
    fits(window)

    retype(window, "dialog [name=name]", name := new_name("wiki"))
    retype(window, "dialog [name=redirect_uris]", "http://wiki.example.org/cb")
    tick(window, "Everyone with an account")
    refused("“http://wiki.example.org/cb” would expose")
    assert "--allow-http" not in window.text()
    retype(window, "dialog [name=redirect_uris]", "http://localhost:8080/cb#top")
    refused("“http://localhost:8080/cb#top”: The URI must not have a fragment")
    retype(window, "dialog [name=redirect_uris]", "http://localhost:8080/cb")
    submit(window)
    take_secret(window)
    assert ask(server, "GET", f"/v1/apps/{name}")["redirect_uris"] == ["http://localhost:8080/cb"]


@pytest.mark.long
def test_a_host_and_port_without_a_scheme_is_refused_unless_it_is_stored(window, server):
    begin_adding(window, new_name("spa"))
    tick(window, "Browser or mobile app")
    tick(window, "Everyone with an account")
    for uri in "localhost:8000/app/", "app.example.org:8443":
        retype(window, "dialog [name=redirect_uris]", uri)
        submit(window)
        window.reads(f"“{uri}” has no scheme.")
    check_screen(window, "app-no-scheme")

    name, uris = register(server, redirect_uris=["localhost:8000/app/"]), ["localhost:8000/app/", "app.example:2fa/done"]
    show(window, f"apps?open={name}")
    retype(window, "aside [name=redirect_uris]", "\n".join(uris))
    save(window)
    assert sorted(ask(server, "GET", f"/v1/apps/{name}")["redirect_uris"]) == sorted(uris)


@pytest.mark.long
def test_editing_a_field_clears_only_its_own_error(window):
    def remaining():
        return [text.split()[0] for text in window.run(f"return {ERRORS}")], window.run(
            "return Array.from(document.querySelectorAll('dialog [aria-invalid], dialog [aria-describedby]'), (one) => one.name)")

    begin_adding(window, "School Wiki")
    submit(window)
    window.wait(f"{ERRORS}.length === 3")
    window.type("dialog [name=redirect_uris]", "h")
    assert remaining() == (["The", "Choose"], ["name", "admission"])
    tick(window, "Everyone with an account")
    assert remaining() == (["The"], ["name"])
    window.type("dialog [name=name]", "s")
    assert remaining() == ([], [])
    submit(window)
    window.wait(f"{ERRORS}.length === 2")


@pytest.mark.long
def test_a_user_revokes_a_sign_in_to_an_application(window, server):
    name, redirect = new_name("wiki"), "https://wiki.example.org/cb"
    with Http(server) as http:
        app = {"name": name, "redirect_uris": [redirect], "everyone": True}
        secret = http.request("POST", "/v1/apps", app, user=ADMIN).json["client_secret"]
        cookie = http.request("POST", "/v1/sessions", {"login": ADMIN[0], "password": ADMIN[1]}).header("set-cookie")
        query = urlencode({"client_id": name, "redirect_uri": redirect, "response_type": "code", "scope": "openid"})
        location = http.get(f"/oauth/authorize?{query}", cookie=cookie.split(";")[0], check=False).header("location")
    code = parse_qs(urlsplit(location).query)["code"][0]
    tokens = oauth(server, "token", name, secret, grant_type="authorization_code", code=code, redirect_uri=redirect).json

    def active():
        return oauth(server, "introspect", name, secret, token=tokens["access_token"]).json["active"]

    assert active()
    show(window, "apps")
    window.click("#me [popovertarget]")
    window.press("Sessions…")
    window.click(f"[aria-label='Revoke: Application {name}']")
    window.wait("!document.querySelector('dialog').innerText.includes(a[0])", name)
    assert not active()


@pytest.mark.long
def test_each_type_of_application_gets_its_flags_and_fits_every_screen(window, server):
    robot, names = new_name("robot"), {kind: new_name(kind) for kind in ("mail", "phone", "bot")}
    ask(server, "POST", "/v1/identities", {"login": robot})

    begin_adding(window, names["mail"])
    fits(window)
    tick(window, "LDAP client")
    tick(window, "Everyone with an account")
    submit(window)
    window.reads("Copy the secret now.")
    look(window, "app-secret")
    fits(window)
    take_secret(window)
    shown = values(window, "aside")
    assert shown["Bind DN"] == ask(server, "GET", f"/v1/apps/{names['mail']}")["bind_dn"]
    assert (shown["Base DN"], shown["Users"]) == ("dc=herald", "ou=people,dc=herald") and "Issuer" not in shown
    window.reads("This server does not listen for LDAP")
    fits(window)
    look(window, "app-ldap")
    window.look(320, 640, dark=True)
    look(window, "app-ldap-phone")
    window.look(1440)

    begin_adding(window, names["phone"])
    tick(window, "Browser or mobile app")
    window.type("dialog [name=redirect_uris]", "app.example:/cb")
    tick(window, "Everyone with an account")
    submit(window)
    assert values(window, "aside")["Client ID"] == names["phone"]
    assert ask(server, "GET", f"/v1/apps/{names['phone']}")["public"] and "New secret" not in window.text()

    begin_adding(window, names["bot"])
    tick(window, "Bot")
    window.type("dialog [name=account]", robot)
    tick(window, "All rooms")
    submit(window)
    take_secret(window)
    app = ask(server, "GET", f"/v1/apps/{names['bot']}")
    assert (app["account"], app["stream"], app["everyone"]) == (robot, True, False)


def register(server, **fields):
    name = new_name("app")
    assert control(server, command="app_add", body={"name": name, "everyone": True} | fields)["ok"]
    return name


def focus(window, selector):
    """Works wherever the page is scrolled to. A click could hit the navigation bar or a toast instead."""
    window.find(selector)
    window.run("document.querySelector(arguments[0]).focus()", selector)


def activate(window, selector):
    focus(window, f"{selector}:not(:disabled)")
    window.keys("Enter")


def retype(window, selector, text):
    focus(window, selector)
    window.keys("Control+a", "Backspace")
    window.paste(text)


def save(window):
    window.run("document.getElementById('toasts').replaceChildren()")
    activate(window, SAVE)
    window.reads("Saved.")


@pytest.mark.long
def test_a_site_behind_a_proxy_gets_configurations_and_no_secret(window, server):
    name = new_name("tv")
    begin_adding(window, name)
    tick(window, "Site behind a proxy")
    tick(window, "Everyone with an account")
    submit(window)
    window.reads("Enter the origin of the site.")
    window.paste("https://tv.example.net")
    activate(window, "dialog details:has([name=display_name]) summary")
    retype(window, "dialog [name=display_name]", "Television")
    look(window, "app-forward-add")
    submit(window)

    def shows_configuration(proxy):
        with Http(server) as http:
            text = http.get(f"/v1/apps/{name}/proxies/{proxy}", token=server.token).body.decode()
        window.wait("document.querySelector('.proxy pre').textContent === a[0]", text)
        return text

    for label in "Traefik", "Caddy", "nginx":
        tick(window, label)
        shows_configuration(label.lower())
    assert window.run("return document.querySelector('dialog')") is None
    panel = window.run("return document.querySelector('.admin aside').innerText")
    assert not any(text in panel for text in ("secret", "Client ID", "Redirect URIs", "Default scopes"))
    window.find("#tabs [href='#my-apps']")
    look(window, "app-forward")

    retype(window, "[name=forward]", "https://films.example.net")
    activate(window, "aside details:has([name=allow_origin]) summary")
    retype(window, "[name=allow_origin]", "https://remote.example.net")
    tick(window, "Allow app passwords")
    tick(window, "Require a second factor")
    activate(window, SAVE)
    window.reads("An app password would bypass the second factor.")
    look(window, "app-forward-passwords")
    tick(window, "Require a second factor")
    save(window)
    text = shows_configuration("nginx")
    window.run("navigator.clipboard.writeText = async (text) => window.copied = text")
    activate(window, "[aria-label='Copy configuration']")
    assert window.wait("window.copied") == text and "films.example.net" in text
    app = ask(server, "GET", f"/v1/apps/{name}")
    assert (app["forward"], app["allow_origin"], app["display_name"]) == (
        "https://films.example.net", ["https://remote.example.net"], "Television")
    assert app["app_passwords"] and not app["second_factor"]


@pytest.mark.long
def test_claim_rules_are_added_reordered_and_removed(window, server):
    group = new_name("ops")
    ask(server, "POST", "/v1/groups", {"name": group})
    # JavaScript would round the number.
    rules = [{"name": "quota", "value": 2**63 - 1}, {"name": "nothing", "value": None}, {"name": "user", "from": "login"}]
    name = register(server, redirect_uris=["https://files.example/cb"], claims=rules)
    show(window, f"apps?open={name}")
    activate(window, ".claims > :last-child > button")
    window.paste("sub")
    window.keys("Tab", group, "Tab", "Tab")
    window.paste("admin")
    activate(window, SAVE)
    window.reads("The value is not JSON.")
    window.keys("Control+a")
    window.paste('["admin"]')
    activate(window, SAVE)
    window.wait("document.querySelector('[name=claims][aria-invalid]')")
    retype(window, ".claim:last-child input", "roles")
    activate(window, "[aria-label='Move up rule 4']")
    tick(window, "groups")
    save(window)
    app = ask(server, "GET", f"/v1/apps/{name}")
    assert app["claims"] == [*rules[:2], {"name": "roles", "value": ["admin"], "group": group}, rules[2]]
    assert app["scopes"] == ["groups"]
    window.run("document.querySelector('.claims').scrollIntoView({ block: 'center' })")
    look(window, "app-claims")
    fits(window)

    assert control(server, command="app_modify", name=name, body={"claims": rules})["ok"]
    for _ in range(4):
        activate(window, "[aria-label='Remove rule 1']")
    activate(window, SAVE)
    window.reads("Someone else edited this: the list of claim rules has changed.")
    save(window)
    assert "claims" not in ask(server, "GET", f"/v1/apps/{name}")


@pytest.mark.long
def test_a_rule_keeps_its_group_even_if_the_form_does_not_know_it_or_it_is_deleted(window, server):
    name = register(server, redirect_uris=["https://files.example/cb"])
    show(window, f"apps?open={name}")
    retype(window, "[name=display_name]", "Files")
    group = ask(server, "POST", "/v1/groups", {"name": new_name("ops")})
    rule = {"name": "roles", "value": ["admin"], "group": group["name"]}
    assert control(server, command="app_modify", name=name, body={"claims": [rule]})["ok"]
    save(window)
    activate(window, "aside details:has(.claims) summary")
    retype(window, ".claim input", "rights")
    save(window)
    assert ask(server, "GET", f"/v1/apps/{name}")["claims"] == [rule | {"name": "rights"}]

    ask(server, "DELETE", f"/v1/groups/{group['uuid']}")
    retype(window, ".claim input", "roles")
    activate(window, SAVE)
    window.wait("document.querySelector('[name=claims][aria-invalid]')")
    assert "claims" not in ask(server, "GET", f"/v1/apps/{name}")


@pytest.mark.long
@pytest.mark.parametrize("kind", [{"forward": "https://tv.example.net", "allow_origin": ["https://remote.example.net"]},
                                  {"redirect_uris": ["https://wiki.example/cb"], "scopes": ["email"], "require_pkce": True},
                                  {"directory": True, "claims": [{"name": "user", "from": "login"}]}, {}])
def test_saving_changes_only_the_edited_fields(window, server, kind):
    name = register(server, display_name="Old", **kind)
    show(window, f"apps?open={name}")
    retype(window, "[name=display_name]", "")
    retype(window, "[name=url]", "https://start.example/home")
    # Another admin sets a field that not every form shows.
    assert control(server, command="app_modify", name=name, body={"after_logout_uris": ["https://bye.example/"]})["ok"]
    before = ask(server, "GET", f"/v1/apps/{name}")
    save(window)
    after = ask(server, "GET", f"/v1/apps/{name}")
    assert before.pop("display_name") == "Old"
    assert after == before | {"url": "https://start.example/home", "modified_at": after["modified_at"]}
    if "forward" in kind:
        window.find(".proxy pre")
        fits(window)


@pytest.mark.long
def test_a_rule_for_groups_hides_the_other_groups_until_the_admin_turns_that_off(window, server):
    name = register(server, forward="https://chosen.example.net")
    show(window, f"apps?open={name}")
    activate(window, "aside details:has(.claims) summary")
    activate(window, ".claims > :last-child > button")
    window.paste("groups")
    retype(window, ".claim [name$=value]", '["admin"]')
    save(window)
    window.wait("document.querySelector('[name=groups_from_rules]').checked")
    window.run("document.querySelector('.claims').scrollIntoView({ block: 'center' })")
    look(window, "app-groups-from-rules")
    activate(window, "[aria-label='Remove rule 1']")
    save(window)
    window.reads("gets no groups")
    assert ask(server, "GET", f"/v1/apps/{name}")["groups_from_rules"]
    tick(window, "Groups only from rules")
    save(window)
    assert ask(server, "GET", f"/v1/apps/{name}")["groups_from_rules"] is False


def test_deleting_the_only_group_of_an_application_warns(window, server):
    group, name = ask(server, "POST", "/v1/groups", {"name": new_name("tmp")}), new_name("tv")
    assert control(server, command="app_add", body={"name": name, "groups": [group["name"]]})["ok"]
    show(window, f"groups?open={group['uuid']}")
    window.press("Delete group…")
    window.reads(f"Users can no longer sign in to the applications that have no other group: {name}.")
    look(window, "group-delete")
    window.press("Cancel")


@pytest.mark.long
def test_the_dialogs_say_that_linux_hosts_will_refuse_all_users(window, server):
    name = register(server, unix=True, redirect_uris=["https://wiki.example.org/cb"])
    show(window, f"apps?open={name}")
    window.press("New secret…")
    window.reads("Linux hosts refuse all users of Herald until a local admin gives them the new secret.")
    window.press("Replace secret")
    window.reads("Copy the secret now.")
    check_screen(window, "app-unix-secret")
    take_secret(window)
    window.press("Delete…")
    window.reads("The Linux hosts of this application refuse all users")
    check_screen(window, "app-unix-delete")
    window.press("Cancel")
    window.wait("!document.querySelector('dialog')")
    tick(window, "Also allow Linux logins")
    window.press("Save")
    window.reads("The Linux hosts of this application refuse all users")
    window.press("Done")
    window.wait("!document.querySelector('dialog')")
    window.press("Delete…")
    window.reads("the next run of herald apply creates it again")
    assert "The Linux hosts" not in window.text()
    window.press("Cancel")


@pytest.mark.long
def test_linux_hosts_get_a_secret_and_a_script(start):
    port = reserve_port()
    server = with_admin(start(ldap="127.0.0.1:0", tls="auto", http=f"127.0.0.1:{port}", address=f"http://127.0.0.1:{port}"))
    with Driver() as driver:
        window = signed_in(driver, server)
        begin_adding(window, "servers")
        tick(window, "Linux hosts")
        tick(window, "Everyone with an account")
        check_screen(window, "app-unix-add")
        submit(window)
        take_secret(window)
        window.find(".proxy pre")
        check_screen(window, "app-unix")
        window.run("navigator.clipboard.writeText = async (text) => window.copied = text")
        activate(window, "[aria-label='Copy configuration']")
        assert window.wait("window.copied") == control(server, command="app_sssd", name="servers")["result"]["configuration"]
        assert "OpenID Connect" not in window.run("return document.querySelector('.admin aside').innerText")
    assert not ask(server, "GET", "/v1/apps/servers")["directory"]


@pytest.mark.long
def test_a_logout_url_is_checked_saved_and_removed(window, server):
    name, field, url = new_name("wiki"), "backchannel_logout_uri", "https://wiki.example.org/logout"
    begin_adding(window, name)
    tick(window, "Everyone with an account")
    activate(window, f"dialog details:has([name={field}]) summary")
    window.type(f"dialog [name={field}]", "http://wiki.example.org/logout")
    activate(window, "dialog details[open] summary")  # A mistake opens the section again.
    submit(window)
    window.reads("Back-channel logout needs a redirect URI.")
    window.type("dialog [name=redirect_uris]", "https://wiki.example.org/cb")
    for cause, correction in ("allow plain HTTP under", f"{url}#part"), ("fragment", url):
        submit(window)
        window.reads(cause)
        window.wait(f"document.activeElement.matches('[name={field}][aria-invalid]')")
        window.keys("Control+a", correction)
    check_screen(window, "app-logout")
    submit(window)
    take_secret(window)
    assert ask(server, "GET", f"/v1/apps/{name}")[field] == url
    window.click(f"aside [name={field}]")
    window.keys("Control+a", "Backspace")
    window.click(SAVE)
    window.reads("Saved.")
    assert field not in ask(server, "GET", f"/v1/apps/{name}")


@pytest.mark.long
def test_the_form_limits_an_application_to_rooms_and_tells_no_room_from_all_rooms(window, server):
    name, robot = new_name("bot"), ask(server, "POST", "/v1/identities", {"login": new_name()})["login"]
    group = ask(server, "POST", "/v1/groups", {"name": new_name("green house")})

    def rooms():
        return ask(server, "GET", f"/v1/apps/{name}").get("rooms")

    begin_adding(window, name)
    tick(window, "Bot")
    window.type("dialog [name=account]", robot)
    window.reads("including direct messages")
    submit(window)
    window.reads("Enter at least one room")
    window.keys("absent")
    submit(window)
    window.reads("There is no such room")
    window.keys("Control+a", group["name"], "Enter", "@general")
    check_screen(window, "app-rooms")
    submit(window)
    take_secret(window)
    assert rooms() == [group["name"], "@general"]

    window.click("aside [name=rooms]")
    window.keys("Control+a", "Backspace")
    for expected in [], None, []:
        window.click(SAVE)
        window.wait("document.body.innerText.includes('cannot use any room') === a[0]", expected == [])
        assert rooms() == expected
        tick(window, "All rooms")

    for limit in [], None:
        Provider(server).control("app_modify", name=name, body={"rooms": limit})
        Provider(server).control("app_modify", name=name, body={"stream": False})
        window.ask("POST", "/refresh", {})
        tick(window, "Allow messaging")
        if limit is None:
            window.click(SAVE)
            window.reads("Enter at least one room")
        tick(window, "All rooms")
        window.click(SAVE)
        window.reads("Saved.")
        assert rooms() is None and ask(server, "GET", f"/v1/apps/{name}")["stream"]


def test_the_consent_page_names_the_rooms_or_includes_direct_messages(window, server):
    site, group = Provider(server), ask(server, "POST", "/v1/groups", {"name": new_name("others")})["name"]
    try:
        for rooms, text in ((None, "as you, including your direct messages"), (["@general", group], "as you, only in General"),
                            ([group], "as you, only in rooms that an admin has chosen")):
            response = site.authorize(site.add_app(stream=True, rooms=rooms), scope="openid stream", prompt="consent")
            window.ask("POST", "/url", {"url": response.header("location")})
            window.reads(text)
            assert group not in window.text()
    finally:
        window.ask("POST", "/url", {"url": site.issuer})


@pytest.mark.long
def test_an_application_for_everyone_also_admits_the_guests_of_chosen_groups(window, server):
    def save():
        before = ask(server, "GET", path)
        window.click(SAVE)
        eventually(lambda: ask(server, "GET", path) != before, "the application is saved")
        window.reads("Saved")
        return [ask(server, "GET", path)[field] for field in ("everyone", "groups")]

    provider = Provider(server)
    staff, guests = (provider.add_group(provider.add_user(guest=guest))["name"] for guest in (False, True))
    name = provider.add_app(groups=[staff]).name
    path = f"/v1/apps/{name}"
    show(window, f"apps?open={name}")
    tick(window, "Everyone with an account")
    activate(window, "aside details:has([name=groups]) summary")
    tick(window, guests)
    check_screen(window, "app-guests")
    assert save() == [True, [guests]]
    window.type("aside [name=display_name]", "Git")
    assert save() == [True, [guests]]
