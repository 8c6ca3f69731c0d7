"""The sessions and grants of release 0.3.0 get the lasting `sid` and the repeated refreshes of later releases."""

from herald_harness.factors import ADDRESS
from herald_harness.openid import App, Provider, User, sid_of
from herald_harness.recorded_data import RecordedData


def test_an_old_grant_keeps_its_sid_over_a_new_sign_in_and_ends_with_its_session(start, tmp_path):
    """The refresh token of `kept` was used once. `elsewhere` belongs to another session of the user."""
    recorded = RecordedData("faf6b301/grants", tmp_path)
    provider, facts = Provider(start(address=ADDRESS, **recorded.options), ADDRESS), recorded.facts
    app, kept = App(**facts["app"]), facts["kept"]
    cookie = provider.sign_in(User(**facts["user"]), facts["cookie"])
    provider.change_app(app, claims=[{"name": "groups", "value": ["user"]}, {"name": "preferred_username", "from": "login"}])
    assert sid_of(provider.refresh(app, kept).json) == sid_of(provider.tokens(app, cookie)) == sid_of(kept)
    assert provider.userinfo(kept).json["groups"] == ["user"]
    assert provider.visit("/oauth/logout", id_token_hint=kept["id_token"]).status == 200
    assert not provider.is_signed_in(cookie) and not provider.accepts(kept) and provider.accepts(facts["elsewhere"])
