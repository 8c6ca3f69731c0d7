"""Lists, exports and site files with accounts that are connected to the provider, or have lapsed. All names are invented."""

import csv
import json
import uuid

import pytest
from herald_harness import Server, control, eventually, new_name
from herald_harness.command import DONE, REFUSED, herald_run, url
from herald_harness.foreign_hashes import CHEAP_SCRYPT
from herald_harness.importer import Importer, lapse
from herald_harness.mail_server import MailServer
from herald_harness.mattermost import Export, Move
from herald_harness.site_files import Site
from herald_harness.upstream import MockProvider, get_proof, post, sign_in
from herald_harness.workbooks import inline, xlsx

PASSWORD = "a long password"


@pytest.fixture(scope="module")
def provider():
    with MockProvider() as mock:
        yield mock


@pytest.fixture(scope="module")
def server(provider, tmp_path_factory):
    one = Server(tmp_path_factory.mktemp("lists") / "data", **provider.options())
    yield one
    one.finish()


@pytest.fixture(params=["command", "http"])
def importer(request, server, home, tmp_path):
    return Importer(request.param, server, home, tmp_path)


def new_subject():
    """It has 21 digits, like Google's."""
    return f"1{uuid.uuid4().int % 10**19:019}7"


def status(importer, login):
    user = importer.user(login)
    return "lapsed" if user.get("lapsed") else "disabled" if user.get("disabled") else "enabled"


def add_lapsed(importer, count):
    logins = [importer.add(provider_subject=new_subject()) for _ in range(count)]
    lapse(importer.server, *logins)
    return logins


def clock(importer):
    return Site(importer.server, importer.home).revision()


def about_lines(report):
    """Only the command's real run names the field that the server has refused."""
    return {line.replace(": provider_subject: ", ": ") for line in report.splitlines() if "line " in line}


def predicted(importer, text, *options, **more):
    """Returns the report of an import, after its dry run has written nothing and has said the same about each line."""
    before = clock(importer)
    dry = importer.report(text, "preview", *options, **more)
    assert clock(importer) == before
    report = importer.report(text, *options, **more)
    assert about_lines(dry) == about_lines(report)
    return report


def test_a_new_account_is_connected_and_gets_no_password(importer):
    logins, subjects = [new_name() for _ in range(3)], [new_subject() for _ in range(2)]
    text = (f"login,provider_subject,password,password_hash\n{logins[0]},{subjects[0]},short,\n"
            f'{logins[1]},{subjects[1]},,"{CHEAP_SCRYPT}"\n{logins[2]},,{PASSWORD},\n')
    assert predicted(importer, text).count("the password is not imported") == 1
    assert [importer.user(login).get("provider_subject") for login in logins] == [*subjects, None]
    assert importer.signs_in(logins[2], PASSWORD) and not importer.signs_in(logins[0], "short")
    before = clock(importer)
    again = f"login,provider_subject,password,admin\n{logins[0]},,{PASSWORD},yes\n"
    assert importer("a.csv", text)[0] and importer.report(text, "update") == ""
    assert importer.report(again, "update", columns="admin=admin") == "" and clock(importer) == before


def test_no_password_or_invitation_is_offered_for_a_connected_account(server, home, tmp_path):
    importer = Importer("command", server, home, tmp_path)
    old, new, local = importer.add(provider_subject=new_subject()), new_name(), new_name()
    (tmp_path / "a.csv").write_text(f"login,provider_subject\n{old},\n{new},{new_subject()}\n{local},\n")
    assert importer.command(tmp_path / "a.csv", "--passwords", tmp_path / "sheet.csv").returncode == DONE
    assert [row["login"] for row in csv.DictReader((tmp_path / "sheet.csv").read_text("utf-8-sig").splitlines())] == [local]
    (piece,) = importer.pieces(f"login,provider_subject\n{old},\n{new_name()},{new_subject()}\n".encode())
    assert (piece["made"], piece["no_password"], piece["without_password"]) == (1, 0, [])


def test_an_existing_account_is_connected_only_by_an_update_with_its_uuid(importer):
    login, subject, group = importer.add(password=PASSWORD), new_subject(), new_name()
    for options in [], ["update"]:
        report = predicted(importer, f"login,provider_subject,groups\n{login},{subject},{group}\n", *options)
        assert "only with its UUID" in report
    assert "another UUID" in predicted(importer, f"login,uuid,provider_subject\n{login},{uuid.uuid4()},{subject}\n", "update")
    text = f"login,uuid,provider_subject\n{login},{importer.user(login)['uuid']},{subject}\n"
    assert "--update connects" in predicted(importer, text)
    assert "provider_subject" not in importer.user(login) and "groups" not in importer.user(login)
    assert importer.signs_in(login, PASSWORD)

    assert "connected to the provider, and lose" in predicted(importer, text, "update")
    assert importer.user(login)["provider_subject"] == subject and not importer.signs_in(login, PASSWORD)
    history = importer.ask("GET", f"/v1/identities/{importer.user(login)['uuid']}/history")["events"]
    assert "connected" in [event["event"] for event in history]
    for other in text.replace(subject, new_subject()), f"login,provider_subject\n{login},{new_subject()}\n":
        assert "herald user disconnect" in predicted(importer, other, "update")
    assert importer.report(text.replace(subject, ""), "update") == "" and importer.user(login)["provider_subject"] == subject


@pytest.mark.parametrize("kind", ["csv", "jsonl"])
def test_an_old_export_does_not_reconnect_a_disconnected_account(importer, provider, kind):
    subject, name = new_subject(), f"a.{kind}"
    login = importer.add(provider_subject=subject)
    lines = Site(importer.server, importer.home).by_hand("user", "export", "--format", kind).splitlines(keepends=True)
    text = "".join(line for line in lines if login in line or line.startswith("login,"))
    importer.modify(login, provider_subject=None)
    importer.modify(login, password=PASSWORD)
    for options in ["update"], []:
        report = predicted(importer, text, *options, name=name)
        assert "provider_subject" not in importer.user(login) and importer.signs_in(login, PASSWORD)
        assert "empty the line's provider_issuer" in report
    predicted(importer, text.replace(provider.issuer, ""), "update", name=name)
    assert importer.user(login)["provider_subject"] == subject


@pytest.mark.long
@pytest.mark.parametrize("way", ["command", "http"])
def test_an_edited_export_moves_accounts_to_a_new_provider_and_revives_none(way, start, provider, home, tmp_path):
    importer = Importer(way, start(**provider.options()), home, tmp_path)
    (lapsed,), kept = add_lapsed(importer, 1), importer.add(provider_subject="7")
    text = Site(importer.server, home).by_hand("user", "export", "--format", "csv")
    text = text.replace(f"'{importer.user(lapsed)['provider_subject']},{provider.issuer}", "new,")
    importer.server.stop()
    with MockProvider() as successor:
        importer = Importer(way, start.restart(importer.server, **successor.options()), home, tmp_path)
        predicted(importer, text, "update")
        assert (status(importer, lapsed), importer.user(kept)["provider_subject"]) == ("lapsed", "7")
        assert [sign_in(importer.server, successor, subject).status for subject in ("new", "7")] == [201, 401]


@pytest.mark.parametrize("way", ["command", "http"])
def test_an_export_never_takes_its_subjects_to_another_provider(way, start, provider, home, tmp_path):
    same = Importer(way, start(**provider.options()), home, tmp_path)
    login = same.add(provider_subject="7")
    exports = {f"a.{kind}": Site(same.server, home).by_hand("user", "export", "--format", kind) for kind in ("csv", "jsonl")}
    same.server.stop()
    with MockProvider() as successor:
        same = Importer(way, start.restart(same.server, **successor.options()), home, tmp_path)
        empty = Importer(way, start(**successor.options()), home, tmp_path)
        exports["late.jsonl"] = json.dumps(same.user(login))
        same.modify(login, provider_subject=None)
        for name, text in exports.items():
            reports = predicted(empty, text, name=name), predicted(same, text, "update", name=name)
            assert (empty.user(login), same.user(login).get("provider_subject")) == (None, None)
            assert all("provider_issuer is not this server's provider" in report for report in reports)
        done, report = empty("late.jsonl", exports["late.jsonl"], "provider_subject=")
        assert done and "provider_subject" not in empty.user(login), report
        assert not any(column in report for column in ("provider_issuer", "other_provider", "lapses_at"))


def test_admins_bots_and_taken_or_repeated_subjects_are_refused_line_by_line(importer, provider):
    taken, repeated, waiting = (new_subject() for _ in range(3))
    proof = get_proof(importer.server, provider, waiting)["proof"]  # An account takes the place of a sign-up request.
    assert post(importer.server, "/v1/identities", {"proof": proof, "login": new_name()}).status == 202
    holder, local = importer.add(provider_subject=taken), importer.add()
    boss, bot, first = importer.add(password=PASSWORD), importer.add(bot=True), new_name()
    assert control(importer.server, command="admin_add", login=boss)["ok"]
    role, has = "an admin or a bot cannot", f"the account {holder} has this provider_subject"
    lines = [(first, repeated, ",", None), (new_name(), repeated, ",", "line 2 has the same provider_subject"),
             (new_name(), taken, ",", has), (boss, new_subject(), ",", role), (bot, new_subject(), ",", role),
             (new_name(), new_subject(), "yes,", role), (new_name(), new_subject(), ",yes", role),
             (new_name(), "x" * 256, ",", "255 bytes"), (new_name(), waiting, ",", None)]
    for batch in lines, [(local, taken, ",", has)]:
        report = predicted(importer, "login,uuid,provider_subject,admin,bot\n" + "".join(
            f"{login},{(importer.user(login) or {}).get('uuid', '')},{subject},{roles}\n" for login, subject, roles, _ in batch),
            "update", columns="admin=admin,bot=bot")
        for number, (login, subject, _, why) in enumerate(batch, 2):
            said = [line for line in report.splitlines() if f"line {number}: " in line]
            assert len(said) == bool(why) and all(why in line for line in said), report
            assert (importer.user(login) or {}).get("provider_subject") == (None if why else subject)


@pytest.mark.parametrize("way", ["command", "http"])
def test_a_server_without_a_provider_refuses_only_the_lines_with_a_subject(way, shared, home, tmp_path):
    importer, connected, local = Importer(way, shared, home, tmp_path), new_name(), new_name()
    text = f"login,provider_subject\n{connected},7\n{local},\n"
    assert "the server has no provider" in predicted(importer, text)
    assert importer.user(connected) is None and importer.user(local)
    assert importer("a.csv", text, "provider_subject=")[0] and importer.user(connected)


@pytest.mark.open
def test_only_an_admin_can_import_a_subject(start, provider, home):
    (home / "a.csv").write_text("login,provider_subject\nida,7\n")
    done = herald_run(home, "import", home / "a.csv", "--server", url(start(**provider.options())))
    assert done.returncode == REFUSED and "only an admin can import a provider_subject" in done.stderr


def test_a_subject_that_a_spreadsheet_has_rounded_is_refused(importer):
    rounded = ["1.08E+20", "1,08235E+20", "1E+20", "108234567890123000000"]
    report = predicted(importer, "login;provider_subject\n" + "".join(f"{new_name()};{cell}\n" for cell in rounded))
    assert report.count("a spreadsheet has rounded") == len(rounded)
    exact = {new_name(): cell for cell in (new_subject(), f"'{new_subject()}", f"'{new_subject()[:15]}000000")}
    rows = [inline("login", "provider_subject"), inline(new_name()) + "<c><v>1.08234567890123E+20</v></c>",
            *(inline(*row) for row in exact.items())]
    report = importer.report(xlsx("".join(f"<row>{row}</row>" for row in rows)), name="a.xlsx")
    assert report.count("a spreadsheet has rounded") == 1 and "line 2: " in report
    assert [importer.user(login)["provider_subject"] for login in exact] == [cell.lstrip("'") for cell in exact.values()]
    assert "must be a string" in importer.report(f'{{"login":"{new_name()}","provider_subject":{new_subject()}}}', name="a.json")


def test_a_list_never_revives_a_lapsed_account_and_can_disable_it(importer):
    kept, leaver, refused, guest = add_lapsed(importer, 4)
    report = predicted(importer, f"login,disabled,email,account_expires_at\n{kept},no,{kept}@example.org,2999-01-01\n"
                                 f"{leaver},yes,,\n{refused},yes,invalid,\n", "update", "verified")
    assert [status(importer, login) for login in (kept, leaver, refused)] == ["lapsed", "disabled", "disabled"]
    assert importer.user(kept)["email"] and "user enable" not in report
    importer.report(json.dumps(importer.user(kept)), "update", name="a.jsonl")
    assert status(importer, kept) == "lapsed"
    assert "stays a full user" in importer.report(f"login,guest\n{guest},yes\n")
    assert "stays disabled" not in importer.report(f"login,disabled\n{leaver},lapsed\n", "update")
    assert status(importer, leaver) == "disabled"


def test_a_lapsed_user_who_is_missing_from_the_list_is_disabled(start, provider, home, tmp_path):
    importer = Importer("command", start(**provider.options()), home, tmp_path)
    listed, missing = add_lapsed(importer, 2)
    (tmp_path / "a.csv").write_text(f"login\n{listed}\n")
    (preview,) = importer.pieces(f"login\n{listed}\n".encode(), preview="true", update="true", moves="true")
    assert preview["first_missing"] == [missing]
    assert importer.command(tmp_path / "a.csv", "--disable-missing", "--yes").returncode == DONE
    assert (status(importer, listed), status(importer, missing)) == ("lapsed", "disabled")


@pytest.mark.parametrize("way, name", [("command", "accounts.csv"),
                                       pytest.param("http", "accounts.jsonl", marks=pytest.mark.long),
                                       pytest.param("command", "accounts.jsonl", marks=pytest.mark.long),
                                       pytest.param("http", "accounts.csv", marks=pytest.mark.long)])
def test_an_export_changes_nothing_here_and_admits_no_lapsed_user_elsewhere(way, name, start, provider, home, tmp_path):
    old, new = (Importer(way, start(**provider.options()), home, tmp_path) for _ in range(2))
    subjects = [new_subject(), f"{new_subject()[:15]}000000", "007", "'007", "=1", "7"]
    logins = [*(old.add(provider_subject=subject) for subject in subjects), old.add(provider_subject="left", disabled=True)]
    (lapsed,), site = add_lapsed(old, 1), Site(old.server, home)
    site.by_hand("user", "export", home / name)
    site.by_hand("mirror", home / "mirror", "--once")
    text = (home / name).read_text()
    assert text == (home / "mirror" / name).read_text() and "lapses_at" not in text
    if name.endswith("csv"):
        rows = list(csv.DictReader(text.splitlines()))
        assert [row["provider_subject"] for row in rows[:6]] == [*(f"'{subject}" for subject in subjects[:5]), "7"]
        assert [row["disabled"] for row in rows[5:]] == ["", "yes", "lapsed"]
    else:
        assert json.loads(text.splitlines()[-1]).items() >= {"disabled": True, "lapsed": True}.items()

    before = clock(old)
    assert lapsed not in old.report(text, "update", name=name) and clock(old) == before
    report = predicted(new, text, name=name)
    assert f"{lapsed} had lapsed, and is created disabled" in report and "look like a status" not in report
    assert [new.user(login)["provider_subject"] for login in logins] == [*subjects, "left"]
    assert [status(new, login) for login in (logins[0], logins[-1], lapsed)] == ["enabled", "disabled", "disabled"]


def test_a_site_file_never_revives_a_lapsed_account_and_can_disable_it(server, home, tmp_path):
    importer, site, group = Importer("command", server, home, tmp_path), Site(server, home), new_name()
    kept, leaver, anyway = add_lapsed(importer, 3)
    file = {"users": {kept: {"name": "Ida Roth", "disabled": False, "expires": "2999-01-01"}, leaver: {"disabled": True}},
            "groups": {group: {"members": [kept]}}}
    site.converge(file)
    assert "stays disabled" not in site.attempt(file).stderr and importer.user(kept)["groups"] == [group]
    assert site.attempt({"users": {anyway: {"disabled": True}, new_name(): {"email": "invalid"}}}).returncode == REFUSED
    assert [status(importer, login) for login in (kept, leaver, anyway)] == ["lapsed", "disabled", "disabled"]


def test_a_site_file_connects_nobody_and_gives_a_connected_user_no_password_or_role(server, home, tmp_path):
    site, login = Site(server, home), Importer("command", server, home, tmp_path).add(provider_subject=new_subject())
    done = site.attempt({"users": {login: {"admin": True, "initial-password": PASSWORD}}})
    assert (done.returncode, done.stdout) == (DONE, "changed 0\n")
    assert "does not become an admin" in done.stderr and "user link" not in done.stderr
    done = site.attempt({"users": {new_name(): {"provider-subject": "7"}}})
    assert done.returncode != DONE and "a file cannot connect a user" in done.stderr


def test_a_lapsed_successor_does_not_get_the_messages_of_a_deactivated_user(start, provider, tmp_path):
    export = Export()
    export.user("ida", delete_at=5)
    export.user("tom")
    export.direct(["ida", "tom"], "ida", "private")
    move = Move(start, tmp_path, export, **provider.options())
    move.change("ida", disabled=False, provider_subject="7")
    lapse(move.server, "ida")
    move.run("--yes")
    (message,) = move.serve().messages("tom")
    assert "ida (imported)" in str(message) and move["ida"].uuid not in str(message)


@pytest.mark.long
@pytest.mark.parametrize("way", ["command", "http"])
def test_a_list_sends_no_mail_and_its_users_sign_in_until_it_disables_them(way, start, provider, home, tmp_path):
    mail = start.keep(MailServer(tmp_path))
    importer = Importer(way, start(**provider.options(lapse="10s"), **mail.options()), home, tmp_path)
    old = importer.add(password=PASSWORD, email="old@example.org", email_verified=True)
    text = (f"login,uuid,email,provider_subject,password\n{old},{importer.user(old)['uuid']},old@example.org,1,{PASSWORD}\n"
            f"new,,new@example.org,2,{PASSWORD}\n")
    for _ in range(2):
        importer.report(text, "update", "verified")
    Site(importer.server, home).by_hand("mail", "test", "last@example.org")
    assert mail.wait("last@example.org") and len(mail.received) == 1
    eventually(lambda: status(importer, old) == status(importer, "new") == "lapsed", "both accounts lapse", seconds=60)
    assert importer.report(text, "update", "verified") == "" and status(importer, old) == "lapsed"
    importer.report("login,disabled\nnew,yes\n", "update")
    assert [sign_in(importer.server, provider, subject).status for subject in "12"] == [201, 401]
    assert (status(importer, old), status(importer, "new")) == ("enabled", "disabled")
