"""How `herald apply` reads a site file, and how it reports mistakes."""

import json
import re

import pytest
import yaml
from herald_harness.command import DONE, REFUSED, USAGE
from herald_harness.rooms import School
from herald_harness.site_files import Site, secret, signing_secret

SECRET = secret("any")
APP = f"redirect: https://a.example/cb, everyone: yes, client-secret: {SECRET}"
HOOK = f"to: '@general', as: bot, webhook-secret: {SECRET}"
TOKEN = f"scope: metrics, token-secret: {SECRET}"

# The mistake is on the last line of each text.
READER_MISTAKES = {
    "users:\n  ida:\n    emial: a@example.org": "user ida: unknown key; did you mean email?",
    "apps:\n  a:\n    redirect_uris: []": "did you mean redirect?",
    "user: {}": "unknown section",
    **{f"apps:\n  a:\n    claims: [{{name: is_admin, value: {value}}}]": "write true or false for a boolean, or put quotes"
       for value in ("no", "False", "[ON]", "{a: y}")},
    "users:\n  ida:\n    name: A\n    name: B": "duplicate key, which is also on line 4",
    "users:\n  ida:\n  ida:": "duplicate key, which is also on line 3",
    "users:\n  ida:\n  IDA:": "duplicate key, because names ignore case",
    "users: {}\nusers: {}": "duplicate key",
    "users:\n  - ida": "expected lines of the form KEY: VALUE",
    "users:\n  ida: {<<: {}, <<: {}}": "to merge several mappings",
    "users:\n  ida: " + "{<<: " * 9 + "{}" + "}" * 9: "8 levels of merge keys",
    **{f"users:\n  ida: {{initial-password: '{text}'}}": "a path or an unfilled template"
       for text in ("{{ vault_password }}", "${PASSWORD}", "$PASSWORD", "secrets/ida", "/etc/passwd")},
    "users:\n  ida: {name: {{ name }} }": "template",
    "users:\n  ida: {name: !vault x}": "YAML tag",
    "---\nusers: {}": "a second document",
    "users:\n  ida:\n    admin: maybe": "admin: must be yes or no",
    "users:\n  ida:\n    disabled: enabled": "disabled: must be yes or no",
    "users:\n  ida:\n    name: [a]": "name: expected one value",
    "users:\n  ida:\n    room: [atlas]": "user ida: room: a file cannot add a user to a user room; use herald room add",
    "users:\n  ida:\n    absent: yes": "never deletes a user",
    "groups:\n  g:\n    absent: yes": "never deletes a group",
    "groups:\n  g:\n    members:": "members: the value is missing",
    "tokens:\n  t:\n    token-secret-file: nowhere": "cannot open the secret file (No such file",
    f"tokens:\n  t:\n    token-secret-file: {SECRET}": "cannot open the secret file",
    f"tokens:\n  t: {{token-secret:{SECRET}}}": "unknown key",
    f"users:\n  ida: {{initial-password: with, {SECRET}}}": "unknown key",
    "users:\n  ida: {initial-password: ''}": "must not be empty",
    f"tokens:\n  t: {{{TOKEN}, token-secret-file: f}}": "keep only one",
    "apps:\n  a:\n    claims: [{name: r, value: 1, gruop: ops}]": "claims: unknown key",
    "apps:\n  a:\n    claims: [{name: r, value: [[[[[[1]]]]]]}]": "the limit is 5 levels",
    "users:" + "".join(f"\n  u{number}:" for number in range(1000)): "the limit is 1000 entries",
}
SERVER_MISTAKES = {
    "groups:\n  g:\napps:\n  a:\n    group:\n      - g\n      - famly": 'app a: group: "famly": there is no such group',
    "apps:\n  a:\n    claims:\n      - {name: r, value: 1}\n      - {name: r, value: 2, group: x}": '"x": there is no such group',
    "users:\n  ida:\ngroups:\n  g:\n    members:\n      - ida\n      - tmo": 'members: "tmo": there is no such user',
    "webhooks:\n  w:\n    as: bot\n    to: nowhere": "to: there is no such room",
    "tokens:\n  t:\n    scope: act-as\n    act-for: nobody": "act-for: there is no such group",
    "groups:\n  g:\n    members: ida, tom": "into brackets",
    f"users:\n  ida: {{initial-password: {'x' * 1025}}}": "the limit is 1024 bytes",
    f"apps:\n  a: {{{APP}, backchannel-logout: 'http://a.example/{SECRET}'}}": "backchannel-logout: http would expose",
    f"apps:\n  a: {{{APP[:-1]}}}": "32 characters; create one with: openssl",
    f"webhooks:\n  w: {{{HOOK.replace(SECRET, 'https://a.example/hooks/' + SECRET)}}}": "only the part after /hooks/",
    "webhooks:" + "".join(f"\n  w{number}: {{{HOOK}{number}}}" for number in range(201)): "the limit is 200 webhooks",
    "users:\n  anonymous:": "this login is reserved",
    "users:\n  ida roth:": "user ida roth: ",
    'users:\n  ida:\n    name: "a\\nb"': "one line",
    "users:\n  ida:\n    email: nothing": "user ida: email: ",
    "users:\n  ida:\n    expires: 30d": "relative expiry",
    "users:\n  ida:\n    expires: 2020-01-01": "in the past",
    "users:\n  ida: {expires: 2090-01-01, admin: yes}": "an admin cannot have an expiry date",
    "users:\n  ida:\n    initial-password: short": "initial-password: the password is too short",
    "users:\n  a: {email: a@a.example, email-verified: yes}\n  b: {email: A@a.example, email-verified: yes}": "verified e-mail",
    "groups:\n  g:\n    past: some": "must be joined or all",
    "groups:\n  g:\n    notify: loud": "must be all, mentions or none",
    "groups:\n  g:\n    max-age: 90": "must be a duration",
    "groups:\n  '@general': {members: []}": "only the key notify",
    "groups:\n  '@chess':": "user room",
    "apps:\n  a: {redirect: https://a.example/cb, everyone: yes}": "client-secret-file: this application needs a secret",
    f"apps:\n  a: {{{APP}, public: yes}}": "a public client has no secret",
    f"apps:\n  a b: {{{APP}}}": "the name must have",
    f"apps:\n  a: {{{APP}, display-name: {'x' * 17000}}}": "the limit is 16 KiB",
    f"users:\n  ida: {{admin: yes}}\napps:\n  a: {{{APP}, account: ida}}": "cannot act as an admin",
    f"users:\n  bot: {{email: a@a.example}}\nwebhooks:\n  w: {{{HOOK}}}": "cannot post as a person",
    f"webhooks:\n  v: {{{HOOK}}}\n  w: {{{HOOK}}}": "another webhook has this secret",
    f"webhooks:\n  w: {{{HOOK}, accounts: yes}}": "an incoming webhook has the keys",
    f"webhooks:\n  w: {{accounts: yes, url: 'http://127.0.0.1:9/', webhook-secret: {SECRET}}}": "whsec_ and 32 bytes",
    "groups:\n  g: {history: no}\nwebhooks:\n  w: {to: g, as: bot}": "stores its messages",
    f"tokens:\n  s: {{{TOKEN}}}\n  t: {{{TOKEN}}}": "another token has this secret",
    f"tokens:\n  t: {{token-secret: {SECRET}}}": "scope: a token in a file needs",
    f"tokens:\n  t: {{scope: [], token-secret: {SECRET}}}": "scope: a token in a file needs",
    f"tokens:\n  t: {{scope: act-as, token-secret: {SECRET}}}": "the scope act-as",
    f"tokens:\n  t: {{scope: all, act-for-everyone: yes, token-secret: {SECRET}}}": "scope: a token in a file needs",
    f"tokens:\n  t: {{{TOKEN}, expires: 2020-01-01}}": "in the past",
    f"tokens:\n  t: {{{TOKEN[:-1]}}}": "32 to 128",
    f"tokens:\n  t: {{{TOKEN}{'x' * 97}}}": "32 to 128",
    f"tokens:\n  t: {{{TOKEN}/}}": "32 to 128",
    f"tokens:\n  t: {{scope: metrics, token-secret: herald_at_{SECRET}}}": "reserved",
}


@pytest.fixture
def site(start, home):
    return Site(start(password_min=8), home)


@pytest.mark.parametrize("mistakes, status", [(READER_MISTAKES, USAGE), (SERVER_MISTAKES, REFUSED)], ids=["reader", "server"])
def test_a_mistake_changes_nothing_and_is_named_with_its_line(site, mistakes, status):
    for text, cause in mistakes.items():
        error, _ = site.refusal(f"settings: {{herald.name: Home}}\n{text}\n", status).splitlines()
        assert f"standard input: line {len(text.splitlines()) + 1}: " in error and cause in error, (text[:200], error)


def test_all_mistakes_in_settings_are_named_in_one_run(site):
    keys = ["herald.nmae: x", "herlad.general: on", "general: on", "herald.direct: sometimes", "herald.language: xx", "a b: c"]
    errors = site.refusal("\n  ".join(["settings:", *keys, "shop/colour: blue"]))
    assert re.findall(r"line (\d)", errors) == list("234567") and errors.count("did you mean herald.general?") == 2
    errors = site.refusal("settings:\n  herald.name:\n  herald: {name: Home}\n  x: {}", USAGE)
    assert re.findall(r"line (\d)", errors) == list("234")


def test_a_missing_empty_binary_or_huge_file_names_the_cause(site):
    assert "cannot open the file: No such file" in site.run("apply", "nowhere.yaml").stderr
    assert "the file is empty" in site.refusal("# nothing\n", USAGE)
    assert "line 2: this is not UTF-8" in site.refusal("users:\n  jörg:\n".encode("cp1252"), USAGE)
    assert re.search("line 2: .* indent with spaces", site.refusal("users:\n\tida:", USAGE))
    assert "starts with @ needs quotes" in site.refusal("groups:\n  @general:", USAGE)
    assert "ansible-vault" in site.refusal("$ANSIBLE_VAULT;1.1;AES256\n6162", USAGE)
    assert "not plain text in UTF-8" in site.refusal("users:\n  tom:\n".encode("utf-16-le"), USAGE)
    assert "not plain text" in site.refusal(b"PK\3\4" + bytes(100), USAGE)
    assert "the limit is 4 MiB" in site.refusal("#" * (5 << 20), USAGE)


def test_files_as_people_save_them_give_the_same_result(site):
    text = "users:\n  jörg:\n    name: Jörg 🏠\n    admin: yes\ngroups:\n  7:\n    members: [jörg]\n"
    lines = site.apply(text, "--dry-run")
    forms = [text.replace("\n", "\r\n"), text.replace("\n", "\r"), text.encode("utf-8-sig"), text.encode("utf-16"), text.rstrip(),
             "# Home\n---\n" + text.replace("\n", "  # a comment\n") + "---\n", text.replace(": ", ":\t"),
             text.replace("Jörg 🏠", '"Jörg 🏠"').replace("yes", "'True'").replace("[jörg]", "jörg"),
             text.replace("admin: yes", "<<: {admin: on, name: Other}").replace("[jörg]", "[jörg, JÖRG]"),
             json.dumps(yaml.safe_load(text), indent="\t", sort_keys=True)]
    assert [site.apply(form, "--dry-run") for form in forms] == [lines] * len(forms)
    assert site.apply(text) == ["user jörg: created", "group 7: created", "group 7: added jörg"]
    assert [site.apply(form) for form in forms] == [[]] * len(forms)


def test_json_keeps_a_backslash_before_an_escape(site):
    value = "\\ud83c\\🏠🏠\"é"
    site.apply(json.dumps({"settings": {"shop/sign": value}}))
    assert site.by_hand("settings", "get", "shop/sign") == value


def test_secret_files_may_come_from_windows_and_must_be_private(site, tmp_path):
    path = tmp_path / "token"
    file = {"tokens": {"t": {"scope": "metrics", "token-secret-file": str(path)}}}
    site.apply(f"tokens: {{t: {{{TOKEN}}}}}")
    path.touch(0o600)
    for encoding in "ascii", "utf-8-sig", "utf-16":
        path.write_bytes(f"{SECRET} \r\n".encode(encoding))
        assert site.apply(file) == []
    path.chmod(0o644)
    assert "line 4: token t: token-secret-file: other users can read" in site.refusal(file, USAGE)
    assert site.apply(file, CREDENTIALS_DIRECTORY=str(tmp_path)) == []
    path.write_text(f"tokens:\n  t: {{{TOKEN}}}")
    assert "contains a secret, and other users can read it" in site.run("apply", path).stderr
    path.chmod(0o600)
    assert site.run("apply", path).stderr == ""
    assert "must be one line" in site.refusal(file, USAGE)


def test_an_unquoted_claim_keeps_its_json_type(site):
    value = """[true, "true", 5, '5', 007, 1.5, null, "no", {'"': x}]"""
    site.converge(f"apps:\n  a: {{{APP}, claims: [{{name: 1, value: {value}}}]}}")
    assert json.loads(site.by_hand("app", "claim", "list", "a", "--json")) == {
        "name": "1", "value": [True, "true", 5, "5", "007", 1.5, None, "no", {'"': "x"}]}


def test_respelled_names_and_values_and_a_large_application_change_only_once(site):
    uris = [f"https://a.example/{number}/{'x' * 900}" for number in range(4)]
    site.converge({"settings": {"herald.history.size": "4.5 GB", "herald.general": "yes"},
                   "users": {"Ida": {"name": "", "first-name": " Ida ", "expires": "2090/1/1"}},
                   "groups": {"Class 7B": {"members": ["IDA"], "max-age": "48h"}, "@general": {"notify": "none"}},
                   "apps": {"tv": {"forward": "https://TV.example:443/", "group": ["class 7b", "CLASS 7B"], "public": True,
                                   "scope": "groups, email", "redirect": uris, "after-logout": uris}}})


# Each option has the other keys that it needs, and two values.
OIDC = {"redirect": "https://a.example/cb", "client-secret": SECRET, "group": "one"}
SITE = {"forward": "https://a.example", "group": "one"}
URLS, FLAG, NAMES, DATES = ("https://one.example", "https://two.example"), (False, True), ("one", "two"), ("never", "2090-01-01")
OUTGOING = {"url": "http://127.0.0.1:9/", "webhook-secret": signing_secret("any"), "to": "one"}
ACTING = {"scope": "act-as", "token-secret": SECRET}
SAMPLES = {
    ("users", "user modify"): {
        "name": ({}, ("one", "One")),
        **dict.fromkeys(["first-name", "last-name", "job-title"], ({"name": "One"}, ("one", "One"))),
        "disabled": ({}, FLAG), "admin": ({}, FLAG[::-1]), "guest": ({}, FLAG),
        "email": ({}, ("", "a@a.example")), "email-verified": ({"email": "a@a.example"}, FLAG), "expires": ({}, DATES)},
    ("groups", "group options"): {
        "history": ({}, FLAG), "past": ({}, ("joined", "all")), "max-age": ({}, ("30d", "default")),
        "notify": ({}, ("all", "none")), "room": ({}, ([], "@lunch"))},
    ("apps", "app add"): {
        **dict.fromkeys(["redirect", "after-logout", "backchannel-logout", "forward", "url"], (OIDC, URLS)),
        **dict.fromkeys(["display-name", "group", "account"], (OIDC, NAMES)),
        **dict.fromkeys(["groups-from-rules", "directory", "unix", "require-pkce", "allow-http", "second-factor"], (OIDC, FLAG)),
        "allow-origin": (SITE, URLS), "app-passwords": (SITE, FLAG), "scope": (OIDC, ("email", "groups")),
        "all-rooms": (OIDC | {"stream": True, "room": []}, FLAG), "stream": (OIDC | {"all-rooms": True}, FLAG),
        "room": (OIDC | {"stream": True}, ([], "two")), "everyone": ({"account": "one", "client-secret": SECRET}, FLAG),
        "public": ({"group": "one"}, FLAG), "client-secret": (OIDC, (SECRET, secret("other")))},
    ("webhooks", "webhook add"): {
        "to": (OUTGOING, NAMES), "url": (OUTGOING, ("http://127.0.0.1:9/", f"http://127.0.0.1:9/{SECRET}")),
        "as": ({"to": "one", "webhook-secret": SECRET}, ("bot1", "bot2")), "accounts": (OUTGOING, FLAG)},
    ("tokens", "admin token add"): {
        "scope": (ACTING, ("metrics", "backup,metrics")), "act-for": (ACTING, NAMES),
        "expires": (ACTING | {"act-for": "one"}, DATES), "act-for-everyone": (ACTING | {"act-for": "one"}, FLAG)},
}
REPLACES = {"accounts": "to", "act-for-everyone": "act-for", "all-rooms": "room"}


@pytest.mark.parametrize("section, command", SAMPLES)
def test_each_option_of_the_commands_is_compared_or_refused_with_a_reason(site, section, command):
    def options(words):
        return set(re.findall(r"(?m)^ +(?:-\w, )?--([a-z-]+)", site.by_hand(*words.split(), "--help")))
    site.apply({"users": dict.fromkeys(NAMES), "groups": dict.fromkeys(NAMES)})
    if section == "groups":
        School(site.server, {}).ask("POST", "/v1/rooms", {"name": "lunch"})
    samples = SAMPLES[section, command]
    own = {name.replace("secret-file", "secret") for name in options(command) - options("webhook list")}
    assert own >= samples.keys()
    for key in own - samples.keys():
        assert f"x: {key}: a file " in site.refusal({section: {"x": {key: "yes"}}}, USAGE)
    for key, (others, (first, second)) in samples.items():
        name = key if section == "groups" else "x"
        site.apply({section: {name: others | {key: first}}})
        file = {section: {name: {other: others[other] for other in others.keys() - {REPLACES.get(key)}} | {key: second}}}
        done = site.attempt(file, "--json")
        assert done.returncode == DONE, done
        *changes, total = map(json.loads, done.stdout.splitlines())
        assert total == {"changed": len(changes)} and {"all-rooms": "room"}.get(key, key) in changes[-1].pop("was"), done
        assert changes[-1] == {"kind": section[:-1], "name": name, "action": "changed"}
        assert site.apply(file) == []
