// Access tokens and refresh tokens, and the route at which a backend gets tokens for its users. See
// access_tokens.h.
#include "http/oauth/access_tokens.h"

#include "auth/keyring.h"
#include "auth/uses.h"
#include "base/clock.h"
#include "base/expiry_date.h"
#include "base/quantity.h"
#include "http/call_answer.h"
#include "http/call_audit.h"
#include "http/call_read.h"
#include "http/fields.h"
#include "http/oauth/oauth_routes.h"
#include "http/oauth/provider.h"
#include "http/server_private.h"
#include "http/signin/credentials.h"
#include "oauth/scope.h"
#include "store/signin/apps.h"

#include <string.h>

#define BACKEND_TTL_MAX_MS (24 * 3600 * UINT64_C(1000))

// The prefix lets people and secret scanners recognize a token. It is also the purpose under which the token is
// sealed, so exchanging the prefix does not turn one kind into the other.
static const char *const prefixes[] = {[TOKEN_ACCESS] = "herald_at_", [TOKEN_REFRESH] = "herald_rt_"};

bool token_has_kind(struct str text, enum token_kind kind) {
    size_t len = strlen(prefixes[kind]);
    return text.len >= len && memcmp(text.ptr, prefixes[kind], len) == 0;
}

// --- issuing ----------------------------------------------------------------------------------------------

struct oauth_token token_for(enum oauth_origin origin, const struct account *account, unsigned scopes) {
    int64_t now_ms = clock_wall_ms();
    return (struct oauth_token){.origin = origin,
                                .scopes = scopes,
                                .account = account->uuid,
                                .credential_version = account->credential_version,
                                .account_version = account->version,
                                .issued_ms = now_ms,
                                .expires_ms = now_ms + OAUTH_ACCESS_MS};
}

int token_seal(struct call *call, enum token_kind kind, const struct oauth_token *contents, struct buf *out) {
    struct buf plain = {0};
    bool failed = buf_reserve(&plain, TOKEN_BYTES_MAX) != 0 || oauth_token_encode(contents, &plain) != 0 ||
                  buf_append_text(out, prefixes[kind]) != 0 ||
                  keyring_seal(call->worker->provider->keys, prefixes[kind], buf_str(&plain),
                               contents->issued_ms, out) != 0;
    buf_free(&plain);
    return failed ? -1 : 0;
}

void token_describe(struct json_writer *json, const struct oauth_token *contents, struct str text) {
    char scope[OAUTH_SCOPE_TEXT_SIZE];
    oauth_scope_format(contents->scopes, scope);
    json_put_str(json, "access_token", text);
    json_put_text(json, "token_type", "Bearer");
    json_put_int(json, "expires_in", (contents->expires_ms - contents->issued_ms) / 1000);
    json_put_text(json, "scope", scope);
}

// --- verifying --------------------------------------------------------------------------------------------

enum step_result token_open(struct call *call, enum token_kind kind, struct str text,
                            struct presented_token *token, bool *opened) {
    char plain[TOKEN_BYTES_MAX];
    size_t skipped = strlen(prefixes[kind]), len;
    *opened = false;
    if (!token_has_kind(text, kind)) return STEP_DONE;
    if (!provider_load_keys(call)) return STEP_OVER;
    const struct keyring_key *key = keyring_unseal(call->worker->provider->keys, prefixes[kind],
                                                   (struct str){text.ptr + skipped, text.len - skipped},
                                                   clock_wall_ms(), plain, sizeof plain, &len);
    if (key == NULL) return steps_confirm_absence(call);
    token->key = key->id;
    *opened = oauth_token_decode((struct str){plain, len}, &token->contents);
    return STEP_DONE;
}

static struct principal principal_of_token(const struct presented_token *token) {
    static const enum principal_method methods[] = {[OAUTH_FROM_GRANT] = PRINCIPAL_GRANT_TOKEN,
                                                    [OAUTH_FROM_CLIENT] = PRINCIPAL_CLIENT_TOKEN,
                                                    [OAUTH_FROM_BACKEND] = PRINCIPAL_BACKEND_TOKEN};
    const struct oauth_token *contents = &token->contents;
    return (struct principal){.method = methods[contents->origin],
                              .limits = PRINCIPAL_MESSAGING_ONLY |
                                        (contents->origin == OAUTH_FROM_BACKEND ? PRINCIPAL_NO_DIRECT : 0u),
                              .id = contents->account,
                              .credential_version = contents->credential_version,
                              .as_of = contents->account_version,
                              .expires_ms = contents->expires_ms,
                              .source = contents->source,
                              .key = token->key,
                              .app = contents->app,
                              .secret_version = contents->source_version,
                              .scopes = contents->scopes};
}

enum step_result token_check(struct call *call, struct presented_token *token, bool *valid) {
    struct principal principal = principal_of_token(token);
    struct err err;
    int rc = principal_verify(&principal, worker_store(call->worker), NULL, clock_wall_ms(), &token->account,
                              &token->rooms, &err);
    *valid = rc == 1;
    if (rc < 0) return step_fail(call, &err);
    if (*valid) return STEP_DONE;
    return expiry_has_passed(principal.expires_ms, clock_wall_ms()) ? STEP_DONE : steps_confirm_absence(call);
}

enum step_result token_verify(struct call *call, enum token_kind kind, struct str text,
                              struct presented_token *token, bool *valid) {
    enum step_result result = token_open(call, kind, text, token, valid);
    return result == STEP_DONE && *valid ? token_check(call, token, valid) : result;
}

enum step_result step_access_token(struct call *call) {
    struct presented_token token;
    bool valid;
    enum step_result result = token_verify(call, TOKEN_ACCESS, call->credentials.secret, &token, &valid);
    if (result != STEP_DONE) return result;
    if (!valid)
        return step_refuse(call, PROBLEM_CREDENTIALS_WRONG,
                           "the access token is invalid, has expired or was revoked; get a new token",
                           "Authorization");
    if ((token.contents.scopes & SCOPE_STREAM) == 0)
        return step_refuse(
            call, PROBLEM_FORBIDDEN,
            "the access token lacks the scope `stream`; register the application with --stream, and "
            "request that scope",
            "Authorization");
    call->asker = ASKER_ACCOUNT;
    call->account = token.account;
    call->principal = principal_of_token(&token);
    call->principal.as_of = call->worker->held_clock;
    call->principal.rooms_fingerprint = room_limit_fingerprint(&token.rooms);
    call->rooms = token.rooms;
    uses_note_principal(call->worker->server->on.desk, &call->principal);
    if (call_is_expected_account(call)) return STEP_DONE;
    return step_refuse(call, PROBLEM_FORBIDDEN,
                       "the access token belongs to another user than Herald-Account names",
                       "Herald-Account");
}

// --- tokens for a backend's own users ---------------------------------------------------------------------

// Finds the user in the path, and checks that the request's admin token may act for that user.
static enum step_result step_acts_for(struct call *call) {
    struct store *store = worker_store(call->worker);
    struct err err;
    if (call->asker != ASKER_ADMIN)
        return step_refuse(
            call, PROBLEM_FORBIDDEN,
            "this route needs an admin token that was created with --act-for; run on the server: "
            "herald admin token add LABEL --act-for GROUP",
            "Authorization");
    int found = store_find_uuid(store, &call->target, &call->account, NULL, &err);
    int allowed = found == 1 ? store_token_acts_for(store, &call->principal.id, &call->account, &err) : found;
    if (allowed == 1) return STEP_DONE;
    if (allowed < 0) return step_fail(call, &err);
    if (steps_catch_up(call)) return STEP_WAITING;
    if (found == 0) return step_refuse(call, PROBLEM_NO_IDENTITY, "no user has this UUID", NULL);
    return step_refuse(
        call, PROBLEM_FORBIDDEN,
        "the token may act only for enabled users who are not admins and belong to the group that "
        "it was created for (--act-for)",
        "Authorization");
}

// Reads `ttl` from the optional body. Returns false after it has sent an error response.
static bool read_ttl(struct call *call, uint64_t *ttl_ms) {
    struct field ttl = {.name = "ttl", .any_kind = true};
    uint64_t seconds;
    *ttl_ms = OAUTH_ACCESS_MS;
    if (call->request->body.len > 0 && !fields_read(call, &ttl, 1)) return false;
    if (ttl.value == NULL) return true;
    struct str text = value_text(ttl.value);
    bool is_bare = text_parse_u64(text, &seconds); // The field is in seconds, also as a string.
    if (is_bare)
        *ttl_ms = seconds <= BACKEND_TTL_MAX_MS ? seconds * 1000 : 0;
    else if (!quantity_parse_duration(text, ttl_ms))
        *ttl_ms = 0;
    if (*ttl_ms >= 1000 && *ttl_ms <= BACKEND_TTL_MAX_MS) return true;
    return call_refuse_duration(
        call, PROBLEM_FIELD,
        "ttl must be a number of seconds from 1 to 86400, or a duration up to a day, such as \"15m\"", "ttl",
        value_kind(ttl.value) == VALUE_TEXT && !is_bare ? text : STR(""));
}

static enum step_result step_issue(struct call *call) {
    struct oauth_token token = token_for(OAUTH_FROM_BACKEND, &call->account, SCOPE_STREAM);
    struct buf text = {0};
    uint64_t ttl_ms;
    if (!read_ttl(call, &ttl_ms)) return STEP_OVER;
    token.source = call->principal.id;
    token.expires_ms = expiry_earlier(token.issued_ms + (int64_t)ttl_ms, call->principal.expires_ms);
    int rc = token_seal(call, TOKEN_ACCESS, &token, &text);
    struct json_writer json = call_begin_json(call);
    token_describe(&json, &token, buf_str(&text));
    json_put_uuid(&json, "uuid", &call->account.uuid);
    json_put_text(&json, "login", call->account.login);
    rc |= buf_append_text(&call->worker->header, "Cache-Control: no-store\r\n");
    if (rc != 0) call->conn->doomed = true;
    buf_wipe(&text);
    metrics_token(&call->worker->metrics, METRICS_TOKEN_backend);
    call_audit(call, AUDIT_access_token_made,
               (struct audit){.login = str_of(call->account.login),
                              .uuid = &call->account.uuid,
                              .details = {L_UINT("ttl", ttl_ms / 1000)}});
    call_send_json(call, 201, &json);
    return STEP_OVER;
}

const struct step backend_token_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_acts_for),
    STEP(step_encryption_key),
    STEP(step_issue),
};
