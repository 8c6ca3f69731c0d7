// Who asks, as Authorization says: an account by login and password, which the desk verifies; or an admin by a token, whose
// digest is looked up here. Without it, whoever is signed in by the cookie (sessions.c).
#include "http/signin/credentials.h"
#include "auth/audit.h"
#include "base/base64.h"
#include "base/clock.h"
#include "base/expiry_date.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/handlers.h"
#include "http/oauth/access_tokens.h"
#include "http/server_private.h"
#include "http/signin/cookie.h"
#include "http/signin/local_token.h"
#include "http/signin/token.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

// --- reading --------------------------------------------------------------------------------------------

bool credentials_take_scheme(struct str *value, const char *scheme) {
    size_t len = strlen(scheme);
    if (value->len <= len || strncasecmp(value->ptr, scheme, len) != 0 || value->ptr[len] != ' ')
        return false;
    while (len < value->len && value->ptr[len] == ' ') len++;
    *value = (struct str){value->ptr + len, value->len - len};
    return true;
}

bool credentials_read_basic(struct credentials *credentials, struct str encoded) {
    credentials->kind = CREDENTIALS_BASIC;
    if (base64_decode(encoded, &credentials->text) != 0 || credentials->text.len == 0) return false;
    struct str text = buf_str(&credentials->text);
    const char *colon = memchr(text.ptr, ':', text.len);
    if (colon == NULL) return false;
    size_t len = (size_t)(colon - text.ptr);
    credentials->login = (struct str){text.ptr, len};
    credentials->secret = (struct str){colon + 1, text.len - len - 1};
    return true;
}

static bool read_cookie(struct call *call) {
    struct str value;
    if (!call_cookie(call, &value)) return false;
    if (value.len == 0 || cookie_is_foreign(call)) return true;
    if (!guard_cookie(call)) return false;
    call->credentials.kind = CREDENTIALS_COOKIE;
    token_digest(value, &call->credentials.token);
    return true;
}

static bool read_bearer(struct call *call, struct str token) {
    struct credentials *credentials = &call->credentials;
    if (local_token_is_valid(&call->worker->server->local_key, clock_monotonic_ms(), token)) {
        credentials->kind = CREDENTIALS_LOCAL_TOKEN;
        return true;
    }
    credentials->kind = token_has_kind(token, TOKEN_ACCESS) ? CREDENTIALS_ACCESS_TOKEN : CREDENTIALS_BEARER;
    if (credentials->kind == CREDENTIALS_ACCESS_TOKEN) credentials->secret = token;
    token_digest(token, &credentials->token);
    return true;
}

static bool next_entry(struct str *list, struct str *entry) {
    size_t start = 0, end;
    while (start < list->len && strchr(", \t", list->ptr[start]) != NULL) start++;
    for (end = start; end < list->len && strchr(", \t", list->ptr[end]) == NULL;) end++;
    if (end == start) return false;
    *entry = (struct str){list->ptr + start, end - start};
    *list = (struct str){list->ptr + end, list->len - end};
    return true;
}

bool credentials_find_subprotocol(const struct call *call, const char *prefix, struct str *rest) {
    static const char header[] = "Sec-WebSocket-Protocol";
    size_t len = strlen(prefix);
    struct str name, list, entry;
    for (size_t i = 0; http_header_at(call->request, i, &name, &list); i++) {
        if (name.len != strlen(header) || strncasecmp(name.ptr, header, name.len) != 0) continue;
        while (next_entry(&list, &entry)) {
            if (entry.len < len || memcmp(entry.ptr, prefix, len) != 0) continue;
            *rest = (struct str){entry.ptr + len, entry.len - len};
            return true;
        }
    }
    return false;
}

bool credentials_read(struct call *call) {
    struct credentials *credentials = &call->credentials;
    struct str value;
    bool found;
    if (call->route->who == WHO_SIGNS_IN) return guard_cookie(call); // they come in the body
    if (!call_header(call, "Authorization", &found, &value)) return false;
    // A script cannot set Authorization on a WebSocket, and a token in the URL would end up in logs.
    if (!found && call->route->handle == websocket_open &&
        credentials_find_subprotocol(call, "bearer.", &value))
        return read_bearer(call, value);
    if (!found) return read_cookie(call);
    if (buf_reserve(&credentials->text, value.len) !=
        0) { // so that what is wrong from here on is what they sent
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    }
    if (credentials_take_scheme(&value, "Basic") && credentials_read_basic(credentials, value)) return true;
    if (credentials->kind == CREDENTIALS_NONE && credentials_take_scheme(&value, "Bearer"))
        return read_bearer(call, value);
    return call_refuse(
        call, PROBLEM_CREDENTIALS_WRONG,
        "Authorization must be Basic with base64 of LOGIN:PASSWORD, or Bearer with an admin token",
        "Authorization");
}

// Keys of one asker must not meet those of another. It is who they say they are: a repeat is answered before
// anything is verified, to whoever knows the key. Without credentials it is their address.
void credentials_scope(const struct call *call, struct secret_digest *scope) {
    static const struct secret_key key = {.bytes = "herald idempotency scope"};
    const struct credentials *credentials = &call->credentials;
    struct login login = {0};
    struct str name;
    struct address_key from;
    char address[sizeof from.bytes + 1];
    switch (credentials->kind) {
    case CREDENTIALS_BASIC:
    case CREDENTIALS_COOKIE: // who signs in anew repeats what they have asked before
        name = credentials->kind == CREDENTIALS_BASIC ? credentials->login : str_of(call->account.login);
        if (login_parse(name, &login, NULL) != 0) login.fold[0] = '\0';
        secret_digest2(&key, STR("login"), str_of(login.fold), scope);
        break;
    case CREDENTIALS_BEARER:
    case CREDENTIALS_ACCESS_TOKEN:
        secret_digest2(&key, STR("token"),
                       (struct str){(const char *)credentials->token.bytes, sizeof credentials->token.bytes},
                       scope);
        break;
    case CREDENTIALS_LOCAL_TOKEN: // A retry has another token.
        secret_digest2(&key, STR("control socket"), STR(""), scope);
        break;
    case CREDENTIALS_LINK: // has no key
    case CREDENTIALS_NONE:
        from = address_key(&call->conn->from);
        memcpy(address, from.bytes, sizeof from.bytes);
        address[sizeof from.bytes] = (char)from.family;
        secret_digest2(&key, STR("address"), (struct str){address, sizeof address}, scope);
        break;
    }
}

// --- verifying ------------------------------------------------------------------------------------------

bool credentials_is_admin(struct call *call) {
    struct admin_token token;
    struct err err;
    return store_find_token(worker_store(call->worker), &call->credentials.token, &token, &err) != 0;
}

// Once a connection: an import asks thousands of times.
static void audit_use(struct call *call, const struct admin_token *token) {
    struct conn *conn = call->conn;
    if (memcmp(&conn->token, &token->id, sizeof token->id) == 0) return;
    conn->token = token->id;
    audit_from(AUDIT_token_used, &conn->from, (struct audit){.token = token->label});
}

static bool refuse_expired(struct call *call, const struct admin_token *token) {
    char date[EXPIRY_TEXT_SIZE], detail[160];
    (void)snprintf(detail, sizeof detail,
                   "the admin token has expired (%s); create a new one with herald admin token add",
                   expiry_format(token->expires_ms, date));
    audit_from(AUDIT_token_refused, &call->conn->from,
               (struct audit){.token = token->label, .details = {L_STR("reason", "expired")}});
    return call_refuse(call, PROBLEM_CREDENTIALS_WRONG, detail, "Authorization");
}

bool credentials_admin(struct call *call) {
    struct admin_token token;
    struct err err;
    int found = store_find_token(worker_store(call->worker), &call->credentials.token, &token, &err);
    if (found < 0) return call_fail(call, &err);
    if (found == 0) {
        audit_from(AUDIT_token_refused, &call->conn->from, (struct audit){0});
        return call_refuse(call, PROBLEM_CREDENTIALS_WRONG, "the admin token is unknown or was revoked",
                           "Authorization");
    }
    if (expiry_has_passed(token.expires_ms, clock_wall_ms())) return refuse_expired(call, &token);
    call->asker = ASKER_ADMIN;
    call->principal = (struct principal){.method = PRINCIPAL_ADMIN_TOKEN,
                                         .id = token.id,
                                         .as_of = call->worker->held_clock,
                                         .expires_ms = token.expires_ms,
                                         .token_scopes = token.scopes};
    str_copy(str_of(token.label), call->label, sizeof call->label);
    audit_use(call, &token);
    return permit_scopes(call);
}

void credentials_local(struct call *call) {
    call->asker = ASKER_ADMIN;
    call->principal = (struct principal){.method = PRINCIPAL_LOCAL_TOKEN};
}

void credentials_restrict(struct call *call) {
    call->lacks_factor = call->account.admin &&
                         principal_restrict(&call->principal, worker_store(call->worker), &call->account);
}

int credentials_check(struct http_worker *worker, const struct principal *principal, struct account *account,
                      struct err *err) {
    return principal_check(principal, worker_store(worker), worker->server->signed_in, clock_wall_ms(),
                           account, err);
}

bool credentials_hold(struct call *call) {
    struct account now;
    struct err err;
    int found = credentials_check(call->worker, &call->principal, &now, &err);
    if (found < 0) return call_fail(call, &err);
    if (found == 1 && call->asker == ASKER_ACCOUNT)
        found = now.admin == call->account.admin && strcmp(now.login, call->account.login) == 0;
    if (found == 0)
        return call_refuse(
            call, PROBLEM_CREDENTIALS_WRONG,
            TRANSLATABLE(
                "the credentials were changed or revoked during the request; send the new credentials"),
            "Authorization");
    call->principal.as_of = call->worker->held_clock;
    return true;
}

// --- admin tokens. A digest without argon2id is enough: nobody guesses 256 bits ----------------------------

void token_make(char text[TOKEN_TEXT_SIZE]) {
    uint8_t bits[32];
    secret_random(bits, sizeof bits);
    size_t len = (size_t)snprintf(text, TOKEN_TEXT_SIZE, "herald_");
    for (size_t i = 0; i < sizeof bits; i++, len += 2) {
        text[len] = "0123456789abcdef"[bits[i] >> 4];
        text[len + 1] = "0123456789abcdef"[bits[i] & 15];
    }
    text[len] = '\0';
    secret_wipe(bits, sizeof bits);
}
