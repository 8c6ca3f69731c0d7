// The endpoints that take an existing token: userinfo, introspection (RFC 7662) and revocation (RFC 7009).
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/oauth/endpoint.h"
#include "http/oauth/oauth_routes.h"
#include "http/oauth/provider.h"
#include "http/oauth/redeem.h"
#include "http/oauth/user_claims.h"
#include "http/signin/credentials.h"
#include "oauth/scope.h"

// --- userinfo ---------------------------------------------------------------------------------------------

static enum step_result send_claims(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    const struct oauth_token *token = &state->token.contents;
    struct oauth_user user;
    // A backend's token has no application, and so no claim rules.
    if (store_app(worker_store(call->worker), &token->app, &state->app, NULL) < 0 ||
        oauth_load_user(call, token->scopes, &user) != 0)
        return step_refuse(call, PROBLEM_STORAGE, "the server cannot read the user's groups; try again later",
                           NULL);
    struct json_writer json = oauth_begin_json(call);
    oauth_put_user_claims(&json, &user, token->scopes);
    return oauth_send_json(call, 200, &json);
}

static enum step_result step_userinfo(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    // A token in the URL is ignored, because URLs end up in logs.
    struct str header, text = call->route->method == METHOD_POST ? state->form.access_token : STR("");
    struct oauth_error error = oauth_form_error(&state->form);
    bool has_header, valid;
    if (error.code != NULL) return oauth_send_error(call, 400, error);
    if (!call_header(call, "Authorization", &has_header, &header)) return STEP_OVER;
    bool has_bearer = has_header && credentials_take_scheme(&header, "Bearer");
    if (has_header && text.len > 0 && !(has_bearer && str_equal(header, text)))
        return oauth_send_error(
            call, 400,
            oauth_error("invalid_request",
                        "the tokens in Authorization and in the body differ; send only one"));
    if (has_bearer) text = header;
    if (text.len == 0) { // RFC 6750 wants no error code if the request has no token.
        oauth_log_refusal(
            call,
            oauth_error("invalid_request",
                        "the userinfo request has no access token in Authorization or in the body"),
            STR(""));
        call_fresh(call);
        if (buf_append_text(&call->worker->header, "WWW-Authenticate: Bearer realm=\"herald\"\r\n") != 0)
            call->conn->doomed = true;
        call_reply(call, 401, NULL);
        return STEP_OVER;
    }
    enum step_result result = token_verify(call, TOKEN_ACCESS, text, &state->token, &valid);
    if (result != STEP_DONE) return result;
    if (valid) return send_claims(call);
    return oauth_send_error(
        call, 401, oauth_error("invalid_token", "the access token is invalid, has expired or was revoked"));
}

const struct step userinfo_steps[] = {STEP(step_oauth_form), STEP(step_started), STEP(step_userinfo)};

// --- introspection and revocation -------------------------------------------------------------------------

// Decrypts the parameter `token`. Jumps unless the token was issued to the client, so that a client learns
// nothing about the tokens of others. The token's prefix makes token_type_hint unnecessary.
static enum step_result step_open_own_token(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    bool opened;
    if (state->form.token.len == 0)
        return oauth_send_error(call, 400, oauth_error("invalid_request", "the parameter token is missing"));
    state->refreshes = token_has_kind(state->form.token, TOKEN_REFRESH);
    enum step_result result = token_open(call, state->refreshes ? TOKEN_REFRESH : TOKEN_ACCESS,
                                         state->form.token, &state->token, &opened);
    if (result != STEP_DONE) return result;
    return opened && uuid_equal(&state->token.contents.app, &state->app.uuid) ? STEP_DONE : STEP_JUMP;
}

// Jumps if the token is not active.
static enum step_result step_check_active(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    struct oauth_token *contents = &state->token.contents;
    bool valid;
    if (state->refreshes) contents->scopes &= oauth_scope_allowed(&state->app.settings);
    enum step_result result = token_check(call, &state->token, &valid);
    if (result != STEP_DONE) return result;
    if (valid && state->refreshes)
        valid = store_grant(worker_store(call->worker), &contents->source, &state->grant,
                            &state->token.account, NULL) == 1 &&
                redeem_decide_refresh(call) != OAUTH_REFRESH_REUSED;
    return valid ? STEP_DONE : STEP_JUMP;
}

static enum step_result step_send_active(struct call *call) {
    const struct oauth_call *state = oauth_call_of(call);
    const struct oauth_token *contents = &state->token.contents;
    int64_t expires_ms =
        state->refreshes ? state->grant.refreshed_ms + state->grant.lasts_ms : contents->expires_ms;
    if (state->refreshes && contents->source_version < state->grant.generation)
        expires_ms = state->grant.spent_ms + OAUTH_REFRESH_RETRY_MS;
    char scope[OAUTH_SCOPE_TEXT_SIZE];
    oauth_scope_format(state->refreshes ? oauth_scope_granted(&state->app.settings, state->grant.scopes)
                                        : contents->scopes,
                       scope);
    struct json_writer json = oauth_begin_json(call);
    json_put_bool(&json, "active", true);
    json_put_text(&json, "iss", provider_issuer(call->worker));
    json_put_text(&json, "client_id", state->app.name);
    json_put_uuid(&json, "sub", &contents->account);
    oauth_put_username(&json, "username", state->token.account.login);
    json_put_text(&json, "scope", scope);
    if (!state->refreshes) json_put_text(&json, "token_type", "Bearer");
    json_put_int(&json, "iat", contents->issued_ms / 1000);
    json_put_int(&json, "exp", expires_ms / 1000);
    return oauth_send_json(call, 200, &json);
}

static enum step_result step_send_inactive(struct call *call) {
    struct json_writer json = oauth_begin_json(call);
    json_put_bool(&json, "active", false);
    return oauth_send_json(call, 200, &json);
}

static const struct step inactive_steps[] = {STEP(step_send_inactive)};

const struct step introspect_steps[] = {
    STEP(step_oauth_form),
    STEP(step_started),
    STEP(step_oauth_client),
    STEP_OR(step_open_own_token, inactive_steps),
    STEP_OR(step_check_active, inactive_steps),
    STEP(step_send_active),
};

static enum step_result step_has_grant(struct call *call) {
    struct oauth_call *state = oauth_call_of(call);
    state->end_reason = "revoked";
    if (state->token.contents.origin == OAUTH_FROM_GRANT) return STEP_DONE;
    return oauth_send_error(call, 400,
                            oauth_error("unsupported_token_type",
                                        "a client_credentials token cannot be revoked by "
                                        "itself; replace the secret with `herald app secret`"));
}

static enum step_result step_send_revoked(struct call *call) {
    if (call->edit != NULL && !oauth_grant_ended(call)) return STEP_OVER;
    struct json_writer json = oauth_begin_json(call);
    return oauth_send_json(call, 200, &json);
}

static const struct step revoked_steps[] = {STEP(step_send_revoked)};

const struct step revoke_steps[] = {
    STEP(step_oauth_form),   STEP(step_started),
    STEP(step_oauth_client), STEP_OR(step_open_own_token, revoked_steps),
    STEP(step_has_grant),    STEP(step_oauth_end_grant),
    STEP(step_propose),      STEP_GOTO(revoked_steps),
};
