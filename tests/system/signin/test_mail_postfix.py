"""A whole school is invited through Debian's Postfix."""

import signal
import zipfile

import pytest
from herald_harness import eventually, needs, new_secret
from herald_harness.clock import patience
from herald_harness.command import herald_run, url
from herald_harness.daemons import public_folder
from herald_harness.mail_requests import use
from herald_harness.mail_server import SENDER
from herald_harness.openid import Provider
from herald_harness.postfix import Postfix

pytestmark = needs.mark(needs.root)


@pytest.fixture
def postfix():
    with public_folder() as folder:
        server = Postfix(folder)
        yield server
        server.close()


def write_workbook(path, rows):
    cells = ("".join(f'<c t="inlineStr"><is><t>{text}</t></is></c>' for text in row) for row in rows)
    with zipfile.ZipFile(path, "w", zipfile.ZIP_DEFLATED) as book:
        book.writestr("xl/workbook.xml", '<workbook xmlns:r="r"><sheets><sheet r:id="a"/></sheets></workbook>')
        book.writestr("xl/_rels/workbook.xml.rels",
                      '<Relationships><Relationship Id="a" Target="worksheets/sheet1.xml"/></Relationships>')
        book.writestr("xl/worksheets/sheet1.xml",
                      f"<worksheet><sheetData><row>{'</row><row>'.join(cells)}</row></sheetData></worksheet>")


@pytest.mark.long
def test_700_users_from_an_xlsx_file_get_a_working_link_across_a_refusal_of_the_sender_and_a_kill(start, postfix, home):
    options = {"smtp": f"smtp://127.0.0.1:{postfix.port}", "mail_from": SENDER, "address": "https://id.example.org"}
    logins = {f"pupil{number}@example.org": f"pupil{number}" for number in range(700)}
    site, newest, slow = Provider(start(**options)), {}, 12 * patience()

    def run(*words):
        done = herald_run(home, *words, "--server", url(site.server), HERALD_TOKEN=site.admin, seconds=slow)
        assert done.returncode == 0, done.stderr
        return done

    def wait_for_trouble(reply):
        eventually(lambda: reply in site.manage("GET", "/v1/mail").get("trouble", ""), f"Postfix replies {reply}", slow)

    def collect():
        received = postfix.collect()
        newest.update((mail.recipients[0], mail) for mail in received)
        return len(received)

    # Postfix accepts 250 e-mails, and then refuses the sender, at first temporarily and then permanently.
    postfix.start(smtpd_client_message_rate_limit=250)
    write_workbook(home / "school.xlsx", [("Username", "Name", "Email", "Groups"),
                                          *((login, f"Zoë {login}", address, "school") for address, login in logins.items())])
    run("import", home / "school.xlsx")
    assert "700 invited" in run("mail", "invite", "school").stderr
    wait_for_trouble("too much mail")
    assert collect() == 250
    postfix.start(smtpd_sender_restrictions=f"check_sender_access inline:{{{SENDER}=REJECT}}")
    site.server.signal(signal.SIGHUP)
    wait_for_trouble("554 5.7.1")

    # The first kill happens during the refusal, and the second while e-mails are being sent.
    site.server.kill()
    site = site.at(start.restart(site.server, **options))
    wait_for_trouble("554 5.7.1")
    waiting = [f"{login}\twaiting\t{address}" for address, login in logins.items() if address not in newest]
    assert sorted(run("mail", "invitations").stdout.splitlines()) == sorted(waiting)
    postfix.start(smtpd_client_message_rate_limit=400)
    site.server.signal(signal.SIGHUP)
    eventually(lambda: postfix.count() >= 50, "the queue is moving", slow)
    site.server.kill()
    later = collect()
    postfix.start()
    site = site.at(start.restart(site.server, **options))
    eventually(lambda: site.manage("GET", "/v1/mail/invitations?limit=1000")["invitations"] == [], "all are sent", slow)
    assert later + collect() in (450, 451), "only the e-mail that was being sent may arrive twice"
    assert "0 invited, 700 with a valid invitation" in run("mail", "invite", "school", "--unsent").stderr

    assert newest.keys() == logins.keys()
    for address, mail in newest.items():
        password = new_secret()
        assert use(site, mail.token, password).status == 201, address
        assert site.request("POST", "/v1/sessions", {"login": logins[address], "password": password}).status == 201
