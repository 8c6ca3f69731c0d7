"""A sign-in to an application survives a lost response to a refresh, and a second sign-in in the same browser."""

import resource
from concurrent.futures import ThreadPoolExecutor

import pytest
from herald_harness import eventually
from herald_harness.openid import AFTER_LOGOUT, Provider, error_of, sid_of
from herald_harness.places import WallClock
from herald_harness.server import Server

HOUR, DAY = 3600, 86400


class Phone(Provider):
    """A provider with a public client, and with a clock that only moves forward."""

    def __init__(self, folder):
        self.clock, self.ahead = WallClock(folder), 0
        super().__init__(Server(folder / "data", env=self.clock.env, address="https://id.example.org"), "https://id.example.org")
        self.app = self.add_app(public=True)

    def advance(self, seconds):
        self.ahead += seconds
        self.clock.jump(self.ahead)

    def crash(self):
        self.server.kill()
        self.server.finish()
        self.server = self.server.restart(env=self.clock.env, address=self.issuer)

    def renew(self, tokens):
        response = self.refresh(self.app, tokens)
        assert response.status == 200, response
        return response.json

    def refuses(self, *sets):
        return all(error_of(self.refresh(self.app, tokens)) == "invalid_grant" for tokens in sets)

    def describe(self, tokens):
        return self.post("/oauth/introspect", self.app, token=tokens["refresh_token"]).json

    def log_out(self, tokens, cookie=None):
        response = self.visit("/oauth/logout", cookie, id_token_hint=tokens["id_token"], post_logout_redirect_uri=AFTER_LOGOUT)
        assert response.header("location") == AFTER_LOGOUT


@pytest.fixture(scope="module")
def phone(tmp_path_factory):
    made = Phone(tmp_path_factory.mktemp("phone"))
    yield made
    made.server.finish()


@pytest.fixture
def user(phone):
    return phone.add_user()


@pytest.fixture
def cookie(phone, user):
    return phone.sign_in(user)


@pytest.fixture
def first(phone, cookie):
    return phone.tokens(phone.app, cookie)


# --- lost responses -----------------------------------------------------------------------------------------------
def test_the_last_used_token_works_for_a_day_from_its_first_use_also_after_a_crash(phone, first):
    phone.advance(2 * DAY)
    first_use = phone.describe(phone.renew(first))["iat"]
    for seconds in 45, HOUR:
        phone.advance(seconds)
        phone.renew(first)
    phone.crash()
    phone.advance(22 * HOUR)
    latest = phone.renew(first)
    assert first_use + DAY - HOUR < phone.describe(first)["exp"] <= first_use + DAY
    phone.advance(HOUR)
    assert not phone.describe(first)["active"] and phone.describe(latest)["active"]
    assert phone.refuses(first, latest)


def test_each_token_has_a_day_of_its_own(phone, first):
    tokens = first
    for _ in range(3):
        phone.renew(tokens)
        phone.advance(20 * HOUR)
        tokens = phone.renew(tokens)
    assert phone.accepts(tokens)


@pytest.mark.parametrize("pause", [0, 45])
@pytest.mark.parametrize("stale", ["older", "replaced", "replaced earlier", "succeeded"])
def test_any_other_token_ends_the_grant(phone, user, first, stale, pause):
    tokens = {"older": first, "succeeded": phone.renew(first)}
    for name in "replaced earlier", "replaced", "latest":
        phone.advance(45)
        tokens[name] = phone.renew(tokens["succeeded"])
    latest = phone.renew(tokens["latest"]) if stale == "succeeded" else tokens["latest"]
    phone.advance(pause)
    assert phone.refuses(tokens[stale], latest) and not phone.accepts(latest)
    phone.server.wait_log(f"event=grant_ended.*{user.uuid}.*refresh_token_reused")


def test_concurrent_retries_share_one_successor_and_one_audit_line(phone, user, first):
    lost = phone.renew(first)
    phone.advance(45)
    with ThreadPoolExecutor(6) as pool:
        raced = list(pool.map(phone.renew, [first] * 6))
    assert all(phone.describe(tokens)["active"] for tokens in raced) and phone.refuses(lost)
    phone.server.wait_log(f"event=grant_ended.*{user.uuid}")
    assert phone.server.count_log(f"event=refresh_retried.*{user.uuid}.*app={phone.app.name}") == 1


def test_a_disabled_user_cannot_retry(phone, user, first):
    phone.renew(first)
    phone.advance(45)
    for disabled in True, False:
        phone.change_user(user, disabled=disabled)
        assert phone.refuses(first)


def test_extending_a_grant_does_not_revive_a_token_of_a_formerly_public_client(phone, cookie):
    app = phone.add_app(public=True)
    old = phone.tokens(app, cookie)
    latest = phone.refresh(app, old).json
    phone.change_app(app, public=False)
    app.secret = phone.control("app_secret", name=app.name)["client_secret"]
    phone.advance(2 * DAY)
    assert phone.refresh(app, latest).status == 200 and error_of(phone.refresh(app, old)) == "invalid_grant"


# --- a second sign-in ---------------------------------------------------------------------------------------------
@pytest.mark.parametrize("session_is", ["current", "without its cookie", "evicted"])
def test_a_chain_of_sign_ins_has_one_sid_and_one_logout_ends_it(phone, user, cookie, first, session_is):
    grants, elsewhere = [first], phone.tokens(phone.app, phone.sign_in(user))
    offline = phone.tokens(phone.app, cookie, scope="openid offline_access")
    for _ in range(3):
        cookie = phone.sign_in(user, cookie)
        grants = [*map(phone.renew, grants), phone.tokens(phone.app, cookie)]
        assert set(map(sid_of, grants)) == {sid_of(first)} != {sid_of(elsewhere)}
    if session_is == "evicted":
        for _ in range(20):
            phone.sign_in(user)
        assert not phone.is_signed_in(cookie)
    phone.log_out(first, cookie if session_is == "current" else None)
    assert not phone.is_signed_in(cookie) and phone.refuses(*grants)
    assert phone.accepts(elsewhere) and sid_of(phone.renew(offline)) == sid_of(first)


def test_a_code_of_the_replaced_session_does_not_get_the_new_sign_in(phone, user, cookie, first):
    code = phone.code(phone.app, cookie)
    phone.sign_in(user, cookie)
    assert error_of(phone.redeem(phone.app, code)) == "invalid_grant" and sid_of(phone.renew(first)) == sid_of(first)


@pytest.mark.parametrize("reason", ["another user", "signed out", "expired", "already replaced"])
def test_only_a_live_session_of_the_same_user_passes_on_its_sid(phone, user, cookie, first, reason):
    offline = phone.tokens(phone.app, cookie, scope="openid offline_access")
    cookie = phone.sign_in(user, cookie)
    if reason == "signed out":
        phone.sign_out(cookie)
    elif reason == "expired":
        phone.advance(DAY)
    elif reason == "already replaced":
        phone.sign_in(user, cookie)
    new = phone.sign_in(phone.add_user() if reason == "another user" else user, cookie)
    later = phone.tokens(phone.app, new)
    assert sid_of(later) != sid_of(first) == sid_of(phone.renew(offline))
    phone.log_out(first)
    assert phone.refuses(first) and phone.is_signed_in(new) and phone.accepts(later)


def test_a_session_whose_sign_out_is_not_written_yet_passes_nothing_on(phone, user, cookie, first):
    resource.prlimit(phone.server.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
    page = phone.visit("/oauth/logout", cookie, id_token_hint=first["id_token"])
    assert page.status == 503 and b"could not save that yet" in page.body and "Max-Age=0" in page.header("set-cookie")
    resource.prlimit(phone.server.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
    assert sid_of(phone.tokens(phone.app, phone.sign_in(user, cookie))) != sid_of(first)
    eventually(lambda: not phone.accepts(first), "the sign-out ends the grant")
