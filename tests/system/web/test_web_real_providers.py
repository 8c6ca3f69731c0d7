"""A newcomer signs up, renews and signs in again through oidc-provider and through Gitea, in Chromium.

Debian has no Gitea, so the environment variable GITEA names that program."""

import base64
import json
import os
import subprocess
from pathlib import Path
from urllib.request import ProxyHandler, Request, build_opener

import pytest
from herald_harness import eventually, reserve_port
from herald_harness.browser import Driver
from herald_harness.clock import patience
from herald_harness.daemons import Daemon, node_modules
from herald_harness.openid import User, query_of
from herald_harness.places import WallClock
from herald_harness.provider_page import CLIENT_ID, CONTINUE, Company, Visitor
from herald_harness.server import ROOT
from herald_harness.signups import Link
from herald_harness.site_browser import await_url

pytestmark = pytest.mark.long

GITEA = os.environ.get("GITEA", "")
GITEA_CONFIG = """I_AM_BEING_UNSAFE_RUNNING_AS_ROOT = true
WORK_PATH = {folder}
[server]
HTTP_ADDR = 127.0.0.1
HTTP_PORT = {port}
ROOT_URL = http://localhost:{port}/
DISABLE_SSH = true
OFFLINE_MODE = true
[database]
DB_TYPE = sqlite3
SQLITE_JOURNAL_MODE = OFF
[security]
INSTALL_LOCK = true
[oauth2]
JWT_SIGNING_ALGORITHM = ES256
[cron.update_checker]
ENABLED = false
"""
PASSWORD = "a password at the provider"
# A token may be five minutes old, and the providers keep the real time. After a tenth of this period a renewal is due.
LAPSE, JUMP_SECONDS = "20m", 150


class OidcProvider:
    """Its ID tokens have neither the address nor the required claim."""

    def __init__(self, start, company, **options):
        port = reserve_port()
        self.issuer, secret = f"http://localhost:{port}", "a secret of the client"
        config = {"modules": node_modules("oidc-provider"), "issuer": self.issuer,
                  "client": {"client_id": CLIENT_ID, "client_secret": secret, "redirect_uris": [company.callback]}}
        script = str(ROOT / "tests/herald_harness/oidc_provider.mjs")
        eventually(start.keep(Daemon(company.folder, json.dumps(config), port, "node", script)).listens, "oidc-provider listens")
        company.open(self.issuer, secret, **options)

    def sign_in(self, page, login):
        await_url(page, self.issuer)
        page.type("[name=login]", login)
        page.type("[name=password]", PASSWORD)
        page.press("Sign-in")
        page.press("Continue")


class Gitea:
    """The members of the organization `staff` have the required claim."""

    def __init__(self, start, company, **options):
        if not GITEA:
            pytest.skip("Debian has no Gitea; set GITEA to the path of the program")
        port, folder = reserve_port(), company.folder / "gitea"
        folder.mkdir()
        self.issuer, self.port = f"http://localhost:{port}", port
        env = {"HOME": str(folder), "USER": "git", "PATH": f"{Path(GITEA).parent}:{os.environ['PATH']}"}
        daemon = start.keep(Daemon(folder, GITEA_CONFIG.format(folder=folder, port=port), port, GITEA, "web", "-c", env=env))
        eventually(daemon.listens, "Gitea listens", 6 * patience())
        for login in "ann", "outsider":
            subprocess.run([GITEA, "-c", daemon.config, "admin", "user", "create", "--username", login, "--password", PASSWORD,
                            "--email", f"{login}@acme.example", "--must-change-password=false"],
                           env=env, check=True, timeout=3 * patience())
        self.post("orgs", username="staff")
        app = self.post("user/applications/oauth2", name=CLIENT_ID, redirect_uris=[company.callback], confidential_client=True)
        company.open(self.issuer, app["client_secret"], app["client_id"], **options)

    def post(self, path, **body):
        headers = {"Content-Type": "application/json",
                   "Authorization": "Basic " + base64.b64encode(f"ann:{PASSWORD}".encode()).decode()}
        request = Request(f"http://127.0.0.1:{self.port}/api/v1/{path}", json.dumps(body).encode(), headers)
        with build_opener(ProxyHandler({})).open(request, timeout=patience()) as response:
            return json.load(response)

    def sign_in(self, page, login):
        await_url(page, self.issuer)
        page.type("[name=user_name]", login)
        page.type("[name=password]", PASSWORD)
        page.keys("Enter")
        page.click("#authorize-app")


@pytest.mark.parametrize("kind", [OidcProvider, Gitea])
def test_a_newcomer_signs_up_renews_and_continues_to_an_application(start, tmp_path, kind):
    company, clock = Company(start, tmp_path), WallClock(tmp_path)
    provider = kind(start, company, env=clock.env, provider_lapse=LAPSE)
    page = Visitor(start.keep(Driver()).open("about:blank"), company)
    link = f"/#signup={Link(company, approve=False).secret}"

    page.open(link)
    page.press(CONTINUE)
    provider.sign_in(page, "outsider")
    page.wait("document.querySelector('.wrong').textContent.includes('groups')")
    page.tell("Network.clearBrowserCookies")

    page.open(link)
    page.press(CONTINUE)
    provider.sign_in(page, "ann")
    page.reads("ann@acme.example is not connected to an account here yet.")
    page.press("Create account")
    page.is_in("ann")
    account = User(page.session()["uuid"], "ann", "")
    first = company.identity(account)
    assert first["email"] == "ann@acme.example"

    clock.jump(JUMP_SECONDS)
    page.open()
    page.is_in("ann")
    assert company.identity(account)["lapses_at"] > first["lapses_at"]

    app = company.add_app(f"{company.address}/health")
    page.ask("DELETE", "/cookie")
    page.open(company.authorize(app).header("location"))
    page.press(CONTINUE)
    await_url(page, app.redirect)
    code = query_of(page.ask("GET", "/url"))["code"]
    assert company.verify(company.redeem(app, code).json["id_token"])["sub"] == account.uuid
