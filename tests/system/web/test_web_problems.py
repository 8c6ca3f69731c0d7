"""The banner with the server's problems, the Health page and the history's usage, in Chromium."""

from contextlib import closing

import pytest
from herald_harness import eventually
from herald_harness.admin_page import ask, check_screen, fits, look, sign_in, with_admin
from herald_harness.backlog import add_backlog, stall_removal
from herald_harness.browser import Driver
from herald_harness.chat_page import Chat, Team
from herald_harness.mail_server import MailServer

LIMIT = "/v1/settings/herald.history.size"
REQUESTED = "performance.getEntriesByType('resource').some(({ name }) => new RegExp(a[0]).test(name))"


@pytest.fixture(scope="module")
def driver():
    with Driver() as one:
        yield one


def visit(driver, team, login):
    return closing(Chat(driver.open("about:blank"), team).visit(login))


def problem(team, name):
    return next((one for one in team.ask("GET", "/v1/status")["problems"] if one["name"] == name), None)


@pytest.mark.long
def test_a_problem_appears_on_every_page_of_an_admin_and_clears(driver, start):
    team = Team(start())
    with visit(driver, team, "root") as root, visit(driver, team, "ann") as ann:
        team.ask("PUT", LIMIT, b"128KiB")
        while team.ask("GET", "/v1/status")["history"]["bytes"] < 0.85 * 128 * 1024:
            team.post("bob", "7b", "tide " * 600)
        root.find("#banner [data-problem=history]")
        listed = problem(team, "history")
        root.reads(listed["cause"][1:])
        root.reads("Raise the size limit, or set an age limit.")
        assert "Dismiss" not in root.text() and "herald settings" not in root.text()
        look(root, "banner")
        root.look(360, 640)
        look(root, "banner-360")
        assert root.run("return document.getElementById('banner').offsetHeight") < 64
        root.press("Details")
        root.reads(listed["remedy"][1:])
        root.ask("POST", "/back")
        root.find(".chat:not([hidden])")
        fits(root)
        root.press("Go to Settings")
        root.wait("/ of 128 KiB used \\(8\\d%\\)/.test(document.querySelector('.usage').innerText)")
        assert root.run("return document.querySelector('[name=age]').selectedOptions[0].text") == "Not by age"
        root.find("#banner [data-problem=history]")
        root.press("Health")
        root.reads("1 problem needs attention.")
        root.reads("Scheduled backups are off.")
        assert root.text().count(listed["remedy"][1:]) == 1
        look(root, "health-problem")
        fits(root)

        team.ask("DELETE", LIMIT)
        root.wait("!document.querySelector('[data-problem=history]') && !document.body.innerText.includes('needs attention')")
        root.wait("document.getElementById('banner').hidden")
        assert not ann.run(f"const a = arguments; return {REQUESTED}", "v1/status|web/problems|setup")


@pytest.mark.long
def test_a_lower_age_limit_empties_an_open_chat_and_settings_shows_the_progress(driver, start):
    team = Team.restartable(start)
    team.post("bob", "7b", "old news")
    team.server.stop()
    add_backlog(team.server, 1499, days=40)
    stall_removal(team.server, after_id=0)
    team.restart()
    team.post("bob", "7b", "recent")
    with visit(driver, team, "root") as root, visit(driver, team, "ann") as ann:
        ann.enter("7b")
        ann.reads("old news")
        team.ask("PUT", "/v1/settings/herald.history.age", b"30d")
        ann.shows("recent")
        root.press("Settings")
        root.reads("Remaining: 1,500")
        root.run("document.querySelector('.usage').scrollIntoView()")
        look(root, "expiry")
        fits(root)


def once_open(start, **options):
    """Returns a private server with an account that registered while the server was open."""
    server = start(open=True)
    server.register()
    server.stop()
    return start.restart(server, **options)


@pytest.mark.long
def test_a_notice_stays_dismissed(driver, start):
    team = Team(once_open(start))
    with visit(driver, team, "root") as root:
        root.find("#banner [data-problem=closed]")
        look(root, "notice")
        fits(root)
        root.run("document.querySelector('#banner button').focus()")
        root.keys("Enter")
        root.wait("document.getElementById('banner').hidden && document.activeElement.matches('#tabs a')")
        root.reload()
        root.wait("document.querySelector('#banner ul').dataset.told")
        assert root.run("return document.getElementById('banner').hidden")


def only_banner(window, text):
    window.wait("""(([first, second]) => first?.innerText.includes(a[0]) && !second && !/herald [a-z]/.test(first.innerText))(
        [...document.querySelectorAll('#banner li, .notification-offer')].filter((one) => one.checkVisibility()))""", text)


@pytest.mark.long
def test_a_new_admin_gets_one_banner_at_a_time_without_commands(driver, start, tmp_path):
    server = with_admin(start(**start.keep(MailServer(tmp_path)).options()))
    with closing(driver.open(f"http://127.0.0.1:{server.http_port}/", notifications=True)) as window:
        sign_in(window)
        window.wait("document.querySelector('[data-problem=recipients]')")
        only_banner(window, "Continue the setup")
        only_banner(window, "Invite users")
        check_screen(window, "banner-setup")
        ask(server, "PUT", "/v1/settings/herald.setup", b"finished")
        only_banner(window, "You are the only user")
        check_screen(window, "banner-invitation")
        window.press("Invite users")
        window.wait("location.hash.startsWith('#signups') && document.querySelector('[name=uses]')")
        ask(server, "POST", "/v1/identities", {"login": "ann"})
        window.go(f"http://127.0.0.1:{server.http_port}/")
        only_banner(window, "Go to Account settings")
        check_screen(window, "banner-recipients")
        window.press("Dismiss")
        only_banner(window, "Get notified")


@pytest.mark.long
def test_the_invitation_stays_dismissed(driver, start):
    server = with_admin(start())
    ask(server, "PUT", "/v1/settings/herald.setup", b"finished")
    with closing(driver.open(f"http://127.0.0.1:{server.http_port}/")) as window:
        sign_in(window)
        window.press("Dismiss")
        window.reload()
        window.wait("document.querySelector('#banner[hidden] ul').dataset.told")
        assert window.run("return Object.values(localStorage).includes('invitation')")


@pytest.mark.long
def test_the_health_page_shows_the_last_backup(driver, start, tmp_path):
    (tmp_path / "backups").mkdir()
    team = Team(start(backup_dir=tmp_path / "backups"))
    eventually(lambda: team.ask("GET", "/v1/status")["backup"].get("last"), "the first backup")
    with visit(driver, team, "root") as root:
        root.press("Health")
        root.reads("Last backup: ")
        root.reads(str(tmp_path / "backups"))
        assert "Invalid" not in root.text()
        root.reads("No problems detected.")


@pytest.mark.long
@pytest.mark.parametrize("notice", ["no_backups", "closed"])
def test_the_health_page_does_not_say_no_problems_above_a_notice(driver, start, tmp_path, notice):
    (tmp_path / "backups").mkdir()
    server = once_open(start, backup_dir=tmp_path / "backups") if notice == "closed" else start()
    with visit(driver, Team(server), "root") as root:
        root.press("Health")
        root.find(f".health [data-problem={notice}]")
        assert root.run("return document.querySelector('.health [role=status]').textContent") == ""
        check_screen(root, f"health-{notice}")
