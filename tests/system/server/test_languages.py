"""The setting herald.language, and the e-mails, pushes and pages that the server translates."""

import html
import sqlite3
from contextlib import closing

import pytest
from herald_harness import new_secret
from herald_harness.forward import NAVIGATION, Site
from herald_harness.mail_requests import add_user, invite, reset, use
from herald_harness.mail_server import MailServer
from herald_harness.openid import Page, Provider
from herald_harness.push import PushService
from herald_harness.room_delivery import request
from herald_harness.rooms import School
from herald_harness.server import Server, binary
from herald_harness.ssh_keys import new_key

pytestmark = pytest.mark.open
SETTING, CATALOG = "/v1/settings/herald.language", "/web/site_language.json"
SCHOOL, MARKUP = "Käthe-Kollwitz-Schule <b>Köln</b> {link}", "<b>Jörg</b> {username} %s"


def put(site, value, path=SETTING):
    return site.request("PUT", path, value.encode(), token=site.admin, headers={"Content-Type": "application/octet-stream"})


@pytest.fixture(scope="module")
def smtp(tmp_path_factory):
    with closing(MailServer(tmp_path_factory.mktemp("smtp"))) as server:
        yield server


@pytest.fixture(scope="module")
def site(tmp_path_factory, smtp):
    server = Server(tmp_path_factory.mktemp("languages") / "data", address="https://id.example.org", **smtp.options())
    site = Provider(server, "https://id.example.org")
    assert put(site, "de").status == put(site, SCHOOL, "/v1/settings/herald.name").status == 201
    yield site
    server.finish()


@pytest.mark.parametrize("value", ["", "xx", "German", "de-AT", "de\nfr", "../de"])
def test_an_unknown_language_is_refused_with_the_list(site, value):
    response = put(site, value)
    assert response.status == 422 and {"en", "de"} <= set(response.json["detail"].partition("one of: ")[2].split(", "))


def test_the_sites_catalog_follows_the_setting_even_without_the_web_ui(start):
    site = Provider(start(web="no"))
    assert site.request("GET", CATALOG).status == 404
    site.add_app()
    english = site.request("GET", CATALOG)
    cached = {"If-None-Match": english.header("etag")}
    assert english.json == {"language": "en", "texts": {}} and site.request("GET", CATALOG, headers=cached).status == 304
    assert put(site, "de\n").status == 201
    german = site.request("GET", CATALOG, headers=cached)
    assert german.json["language"] == "de" and german.header("cache-control") == "no-cache"


def test_a_stored_unknown_language_means_english_and_is_reported(start, smtp):
    site = Provider(start(address="https://id.example.org", **smtp.options()))
    put(site, "de")
    with closing(sqlite3.connect(site.server.directory / "state.db", timeout=30)) as database, database:
        database.execute("UPDATE settings SET value = ? WHERE key = 'herald.language'", [b"xx"])
    user = add_user(site, password=None)
    invite(site, user)
    message = smtp.wait(user.email).message
    assert (message["Subject"], message["Content-Language"]) == ("Welcome to Herald", None)
    assert site.request("GET", CATALOG).json["language"] == "en"
    assert "herald.language" in site.request("GET", "/health/ready").json["trouble"]


def german_mail(smtp, user, subject, count=1):
    mail = smtp.wait(user.email, count)
    message = mail.message
    assert (message["Subject"], message["Content-Language"]) == (subject, "de") and not message.defects
    assert (message.get_content_type(), message.get_content_charset()) == ("text/plain", "utf-8")
    assert mail.raw.isascii() and max(map(len, mail.raw.splitlines())) <= 78
    return mail


def test_a_german_invitation_has_correct_headers_a_working_link_and_names_as_text(site, smtp):
    user = add_user(site, password=None, name=MARKUP)
    assert invite(site, user).status == 202
    mail = german_mail(smtp, user, f"Willkommen bei {SCHOOL}")
    assert mail.text.splitlines()[:3] == [f"Guten Tag {MARKUP},", "", f"bei {SCHOOL} steht ein Konto für Sie bereit."]
    assert user.login in mail.text and use(site, mail.token).status == 201


def test_resets_and_verifications_are_german(site, smtp):
    user, unverified = add_user(site), add_user(site, verified=False)
    reset(site, user.login)
    assert "/#link=" in german_mail(smtp, user, f"Passwort für {SCHOOL} zurücksetzen").link
    invite(site, user)
    assert "/#link=" in german_mail(smtp, user, f"Neues Passwort für {SCHOOL} wählen", 2).link
    site.manage("POST", f"{unverified.path}/verifications")
    assert "/#verify=" in german_mail(smtp, unverified, f"E-Mail-Adresse für {SCHOOL} bestätigen").link


def test_security_notices_are_german(site, smtp):
    user, subject = add_user(site), f"Sicherheitshinweis für Ihr Konto bei {SCHOOL}"
    assert site.request("POST", f"{user.path}/credentials", {"kind": "ssh_key", "key": new_key()}, user=user.basic).status == 201
    assert "- Ein SSH-Schlüssel wurde hinzugefügt." in german_mail(smtp, user, subject).text
    site.change_user(user, email=None, password=new_secret())
    text = german_mail(smtp, user, subject, 2).text
    for part in "Adresse wurde entfernt", "Passwort wurde geändert", "Ein Admin hat", "Diese Adresse", f"Konto-ID: {user.uuid}":
        assert part in text


def test_a_push_uses_the_sites_language(start):
    service = start.keep(PushService())
    site = Provider(start(push_origins=service.origin))
    put(site, "de")
    phone = service.subscribe(site.server, site.add_user().basic)
    phone.request("POST", "/v1/push/test")
    assert phone.texts() == ["Benachrichtigungen funktionieren auf diesem Gerät."]


@pytest.mark.long
def test_a_message_push_translates_its_title_and_leaves_users_text_alone(start):
    service = start.keep(PushService(503))  # The service accepts no push until the author has been deleted.
    school = School(start(push_origins=service.origin), {"team": ["ann", "bo"], "choir": ["cy", "bo"]})
    put(Provider(school.server), "de")
    school.change("ann", name="{room}" + "ö" * 100)
    phone = service.subscribe(school.server, school["bo"].user)
    for login, room in ("ann", "team"), ("cy", "@general"):
        note = {"type": "Note", "content": "@bo Grüße {author}"}
        assert request(school, login, "POST", f"/v1/activities?to={room}", note).status == 202
    school.ask("DELETE", f"/v1/identities/{school['cy'].uuid}")
    service.status = 201
    assert {push["title"] for push in phone.wait(2)} == {"Gelöschter Benutzer in Allgemein", "{room}" + "ö" * 94 + "…"}
    assert phone.texts() == ["@bo Grüße {author}"] * 2


@pytest.mark.parametrize("accepted, language", [
    ("", "de"), ("xx, *", "de"), ("en-US,de", "en"), ("xx, DE-at;q=0.9, en;q=0.8", "de"), ("de;q=0.5, en", "en"),
    ("en;q=0", "de"), (';,-,"><b>;q=,en;q=x', "de"), ("den, en;q=0.1", "en")])
def test_a_page_uses_the_browsers_language_or_else_the_sites(site, accepted, language):
    headers = {"Accept-Language": accepted} if accepted else {}
    denied = Site(site).with_route("/forward/unknown").check(headers=NAVIGATION | headers)
    signed_out = site.request("GET", "/oauth/logout", headers=headers)
    expected = {"de": ["<p>Diese Website ist nicht", "<h1>Abgemeldet"], "en": ["<p>This site is not", "<h1>Signed out"]}
    for response, text in zip([denied, signed_out], expected[language]):
        assert Page(response).all("html") == [{"lang": language}] and response.header("vary") == "Accept-Language"
        assert text in response.body.decode()


def test_programs_get_english_and_a_page_marks_an_untranslated_detail(site):
    protected, german = Site(site), {"Accept-Language": "de"}
    assert protected.check(headers=german).body.startswith(b"you are not signed in")
    refused = site.request("GET", "/v1/groups", user=("nobody", "x"), headers=german)
    assert refused.json["detail"] == "unknown user or wrong password"
    assert b'<p lang="en">The request has a header' in protected.check(headers=NAVIGATION | {"Remote-User": "ann"}).body
    too_large = site.request("POST", "/oauth/authorize", b"a" * 70_000,
                             headers={"Content-Type": "application/x-www-form-urlencoded"})
    assert b'<p lang="en">the form exceeds' in too_large.body


@pytest.fixture
def start_reworded(start, tmp_path, monkeypatch):
    """Starts a German site. Replacing texts in a copy of the program saves a build."""
    def start_copy(replacements, **options):
        program, copy = binary().read_bytes(), tmp_path / "heraldd"
        for old, new in replacements.items():
            assert old.encode() in program and len(new.encode()) <= len(old.encode())
            program = program.replace(old.encode(), new.encode().ljust(len(old.encode())))
        copy.write_bytes(program)
        copy.chmod(0o700)
        with monkeypatch.context() as patch:
            patch.setattr("herald_harness.server.binary", lambda: copy)
            site = Provider(start(real_hashing=True, **options))
        put(site, "de")
        return site
    return start_copy


@pytest.mark.long
@pytest.mark.parametrize("translation, sentence", [("échec", "Échec."), ("wirklich?", "Wirklich?"), ("未登録。", "未登録。")])
def test_a_translated_refusal_becomes_a_sentence(start_reworded, translation, sentence):
    site = start_reworded({"diese Website ist nicht": f"{translation}\0"})
    assert f"<p>{sentence}\n" in Site(site).with_route("/forward/unknown").check(headers=NAVIGATION).body.decode()


def test_a_line_break_in_a_translated_subject_adds_no_header(start_reworded, smtp):
    site = start_reworded({"Willkommen bei {site}": "Hi\r\nX-Added: {site}\0"},
                          address="https://id.example.org", **smtp.options())
    user = add_user(site, password=None)
    invite(site, user)
    assert "X-Added" not in german_mail(smtp, user, "Hi  X-Added: Herald").message


def test_markup_in_a_translation_or_a_value_stays_text(start_reworded):
    site = start_reworded(dict.fromkeys(["Unbekannte Anwendung", "Zugriff verweigert", "diese Website ist nicht"], "<b>%s&amp;"))
    denied = Site(site).with_route("/forward/unknown").check(headers=NAVIGATION)
    unknown = site.visit("/oauth/authorize", client_id="<b>{uri}", redirect_uri="https://app.example/")
    for response in denied, unknown:
        assert not Page(response).all("b") and "<b>%s&amp;" in html.unescape(response.body.decode())
    assert "„<b>{uri}“" in html.unescape(unknown.body.decode())
