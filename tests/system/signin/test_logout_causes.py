"""Which changes make a back-channel logout due, and for which sessions.

The applications refuse connections, so due rows stay in the database. A response means that its change has marked them."""

import json
import socket
from uuid import UUID

import pytest
from herald_harness import new_name, new_secret
from herald_harness.backups import restore
from herald_harness.command import DONE, herald_run
from herald_harness.factors import ADDRESS, Site, cookie_of, credentials_of
from herald_harness.openid import sid_of
from herald_harness.replicas import tables_of
from herald_harness.server import Server

LAPTOP, PHONE = {"wiki on laptop", "mail on laptop"}, {"wiki on phone", "mail on phone"}
WIKI, ALL = {"wiki on laptop", "wiki on phone"}, LAPTOP | PHONE


@pytest.fixture(scope="module")
def site(tmp_path_factory):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        made = Site(Server(tmp_path_factory.mktemp("site") / "data", address=ADDRESS), ADDRESS)
        made.logout_url = f"http://127.0.0.1:{closed.getsockname()[1]}/logout"
        yield made
        made.server.finish()


class Staff:
    """A user has signed in to two applications on two devices. The wiki admits a group, and a colleague uses it too."""

    def __init__(self, site):
        self.site, self.user, self.colleague = site, site.add_user(), site.add_user()
        self.group = site.add_group(self.user)
        self.others = site.add_group(self.colleague)
        self.wiki = site.add_app(groups=[self.group["name"], self.others["name"]], backchannel_logout_uri=site.logout_url)
        self.mail = site.add_app(backchannel_logout_uri=site.logout_url)
        self.path, self.devices, self.tokens = f"/v1/identities/{self.user.uuid}", {}, {}
        self.laptop, self.phone, self.desk = site.sign_in(self.user), site.sign_in(self.user), site.sign_in(self.colleague)
        for session in [*sorted(ALL), "wiki on desk"]:
            self.open(session)

    def open(self, session, **parameters):
        app, device = session.split(" on ")
        self.tokens[session] = self.site.tokens(getattr(self, app), getattr(self, device), **parameters)
        self.devices[UUID(sid_of(self.tokens[session])).bytes] = device

    def rows(self, due):
        tables = tables_of(self.site.server)
        labels = {self.wiki.name: "wiki", self.mail.name: "mail"}
        apps = {uuid: labels.get(name) for uuid, name in zip(tables["apps"]["uuid"], tables["apps"]["name"])}
        rows = zip(*(tables["logouts"][column] for column in ("app", "sid", "due")))
        return {f"{apps.get(app)} on {self.devices[sid]}" for app, sid, state in rows if sid in self.devices and state == due}

    def due(self):
        return self.rows(due=True)

    def delete(self, path):
        assert self.site.send(self.laptop, "DELETE", self.path + path).status == 204

    def revoke_newest_grant(self):
        self.delete("/grants/" + self.site.manage("GET", f"{self.path}/grants")["grants"][-1]["id"])

    def revoke_tokens(self):
        for session, tokens in self.tokens.items():
            app = getattr(self, session.split()[0])
            assert self.site.post("/oauth/revoke", app, token=tokens["refresh_token"]).status == 200
            assert not self.site.accepts(tokens)

    def evict_sessions(self):
        cookies = [self.site.sign_in(self.user) for _ in range(20)]
        assert not self.site.is_signed_in(self.phone)
        for cookie in cookies:
            self.site.sign_out(cookie)

    def leave_group(self):
        self.site.manage("DELETE", f"/v1/groups/{self.group['uuid']}/members/{self.user.uuid}")

    def log_out_from_wiki(self, cookie=None):
        assert self.site.visit("/oauth/logout", cookie, id_token_hint=self.tokens["wiki on phone"]["id_token"]).status == 200


@pytest.fixture
def staff(site):
    return Staff(site)


CAUSES = {
    "signing out": (lambda site, staff: site.sign_out(staff.phone), PHONE),
    "signing out in an application": (lambda site, staff: staff.log_out_from_wiki(staff.phone), PHONE),
    "revoking a session": (lambda site, staff: staff.delete(f"/sessions/{sid_of(staff.tokens['wiki on phone'])}"), PHONE),
    "another user's sign-in": (lambda site, staff: site.sign_in(staff.colleague, staff.phone), PHONE),
    "signing in again and then out": (lambda site, staff: site.sign_out(site.sign_in(staff.user, staff.phone)), PHONE),
    "revoking a grant": (lambda site, staff: staff.revoke_newest_grant(), {"wiki on phone"}),
    "revoking all sessions": (lambda site, staff: staff.delete("/sessions"), ALL),
    "disabling": (lambda site, staff: site.change_user(staff.user, disabled=True), ALL),
    "deletion": (lambda site, staff: site.manage("DELETE", staff.path), ALL),
    "erasure": (lambda site, staff: site.manage("POST", f"{staff.path}/erasure"), ALL),
    "a new password": (lambda site, staff: site.change_user(staff.user, password=new_secret()), ALL),
    "a new authenticator app": (lambda site, staff: site.enrol(staff.user, staff.laptop), ALL),
    "leaving the group": (lambda site, staff: staff.leave_group(), WIKI),
    "deleting the group": (lambda site, staff: site.manage("DELETE", f"/v1/groups/{staff.group['uuid']}"), WIKI),
    "admitting fewer groups": (lambda site, staff: site.change_app(staff.wiki, groups=[staff.others["name"]]), WIKI),
    "no longer admitting everyone": (
        lambda site, staff: site.change_app(staff.mail, everyone=False, groups=[staff.others["name"]]), ALL - WIKI),
}


@pytest.mark.parametrize("cause", CAUSES)
def test_a_loss_of_access_marks_exactly_the_affected_sessions(site, staff, cause):
    act, expected = CAUSES[cause]
    act(site, staff)
    assert staff.due() == expected and staff.rows(due=False) == ALL - expected | {"wiki on desk"}


def test_changes_that_take_no_access_away_mark_nothing(site, staff):
    site.sign_in(staff.user, staff.phone)
    site.change_user(staff.user, login=new_name())
    site.manage("PUT", f"/v1/groups/{staff.others['uuid']}/members/{staff.user.uuid}", {})
    staff.leave_group()
    site.change_app(staff.wiki, backchannel_logout_uri=site.logout_url + "/moved")
    site.control("app_secret", name=staff.wiki.name)
    assert staff.rows(due=False) == ALL | {"wiki on desk"} and not staff.due()


def test_a_user_cannot_log_another_user_out(site, staff):
    grant = site.manage("GET", f"{staff.path}/grants")["grants"][0]["id"]
    for path in "/sessions", f"/grants/{grant}":
        assert site.send(staff.desk, "DELETE", staff.path + path).status == 403
        assert site.request("DELETE", staff.path + path).status == 401
    assert site.send(staff.desk, "DELETE", f"/v1/identities/{staff.colleague.uuid}/grants/{grant}").status == 404
    assert not staff.due()


@pytest.mark.parametrize("has_grants", [True, False])
def test_sessions_of_applications_outlive_herald_s_own_and_can_still_be_ended(site, staff, has_grants):
    staff.evict_sessions()
    if not has_grants:
        staff.revoke_tokens()
    assert not staff.due()
    staff.log_out_from_wiki()
    assert staff.due() == PHONE
    site.manage("DELETE", f"{staff.path}/sessions")
    assert staff.due() == ALL


def test_offline_access_keeps_only_the_grant_after_signing_out(site, staff):
    staff.tablet = site.sign_in(staff.user)
    staff.open("wiki on tablet", scope="openid offline_access")
    site.sign_out(staff.tablet)
    assert staff.due() == {"wiki on tablet"} and site.accepts(staff.tokens["wiki on tablet"])


@pytest.mark.parametrize("has_grants", [True, False])
def test_requiring_a_second_factor_marks_only_the_sessions_without_one(site, staff, has_grants):
    staff.tablet = cookie_of(site.use_passkey(site.add_passkey(staff.user, staff.laptop)))
    staff.open("wiki on tablet")
    if not has_grants:
        staff.revoke_tokens()
    site.change_app(staff.wiki, second_factor=True)
    assert staff.due() == WIKI | {"wiki on desk"}


def test_a_new_url_gets_the_logouts_of_grants_that_had_stopped_working(site, staff):
    site.change_app(staff.wiki, second_factor=True, backchannel_logout_uri=None)
    site.change_app(staff.wiki, backchannel_logout_uri=site.logout_url)
    assert staff.due() == WIKI | {"wiki on desk"}


def test_removing_the_authenticator_app_marks_the_sessions_that_need_a_second_factor(site, staff):
    staff.tablet = site.enrol(staff.user).cookie
    for session in "wiki on tablet", "mail on tablet":
        staff.open(session)
    site.change_app(staff.wiki, second_factor=True)
    assert staff.rows(due=False) == {"wiki on tablet", "mail on tablet"}
    totp, = site.manage("GET", credentials_of(staff.user))["credentials"]
    site.manage("DELETE", f"{credentials_of(staff.user)}/{totp['id']}")
    assert "wiki on tablet" in staff.due() and staff.rows(due=False) == {"mail on tablet"}
    site.change_app(staff.mail, second_factor=True)
    assert "mail on tablet" in staff.due()


@pytest.mark.parametrize("has_session", [True, False])
def test_removing_a_passkey_marks_the_sessions_that_began_with_it(site, staff, has_session):
    staff.tablet = cookie_of(site.use_passkey(site.add_passkey(staff.user, staff.laptop)))
    kept = site.add_passkey(staff.user, staff.tablet)
    staff.open("wiki on tablet")
    if not has_session:
        staff.evict_sessions()
        staff.revoke_tokens()
    staff.watch = cookie_of(site.use_passkey(kept))
    staff.open("wiki on watch")
    passkey, _ = site.manage("GET", credentials_of(staff.user))["credentials"]
    site.manage("DELETE", f"{credentials_of(staff.user)}/{passkey['id']}")
    assert staff.due() == {"wiki on tablet"}


def test_a_new_grant_does_not_cancel_a_due_logout(site, staff):
    staff.revoke_newest_grant()
    staff.open("wiki on phone")
    assert staff.due() == {"wiki on phone"} and "wiki on phone" in staff.rows(due=False)
    site.sign_out(staff.phone)
    assert staff.due() == PHONE and not PHONE & staff.rows(due=False)


def test_only_applications_with_a_url_have_rows_and_setting_it_records_existing_grants(site, staff):
    site.sign_out(staff.phone)
    site.control("app_delete", name=staff.mail.name)
    site.change_app(staff.wiki, backchannel_logout_uri=None)
    staff.open("wiki on laptop")
    staff.leave_group()
    assert not staff.due() and not staff.rows(due=False)
    site.change_app(staff.wiki, backchannel_logout_uri=site.logout_url)
    assert staff.due() == {"wiki on laptop"} and staff.rows(due=False) == {"wiki on desk"}


def test_a_restore_forgets_all_rows_and_an_export_lists_the_user_s_own(site, staff, start, home, tmp_path):
    site.sign_out(staff.phone)
    (tmp_path / "backup").write_bytes(site.request("GET", "/v1/backup", token=site.admin).body)
    assert "no back-channel logout" in restore(home, tmp_path / "backup", tmp_path / "restored")
    assert staff.due() == PHONE and not tables_of(start(data=tmp_path / "restored"))["logouts"]["sid"]

    done = herald_run(home, "user", "export-data", staff.user.login, tmp_path / "export", "--data", site.server.directory)
    assert done.returncode == DONE, done
    records = [json.loads(line) for line in (tmp_path / "export" / "data.jsonl").read_text().splitlines()]
    assert sorted((record["name"], record["logout_pending"]) for record in records if record["type"] == "application_session") \
        == sorted((app.name, pending) for app in (staff.wiki, staff.mail) for pending in (False, True))
