// Writes and reads ID tokens, and writes logout tokens. See claims.h.
#include "oauth/claims.h"

#include "base/base64.h"
#include "oauth/sealed.h"
#include "wire/signin_change.h"
#include "wire/value.h"

#include <string.h>

// Applications reject a token that was issued in their future, so `iat` allows for a clock that is late.
#define ISSUED_EARLY_S 5
#define LOGOUT_VALID_S 120

const char *oauth_full_name(const struct oauth_user *user) {
    return user->name[0] != '\0' ? user->name : user->login;
}

void oauth_put_username(struct json_writer *json, const char *field, const char *login) {
    struct login parsed;
    json_put_text(json, field, login_parse(str_of(login), &parsed, NULL) == 0 ? parsed.fold : login);
}

static void put_attributes(struct json_writer *json, const struct oauth_user *user) {
    const struct user_names names = {user->login, user->name, user->attributes};
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        struct str value = user_attribute_for_apps(&names, each);
        if (value.len > 0 && user_attributes[each].claim[0] != '\0')
            json_put_str(json, user_attributes[each].claim, value);
    }
}

void oauth_put_user_claims(struct json_writer *json, const struct oauth_user *user, unsigned scopes) {
    json_put_uuid(json, "sub", &user->uuid);
    if ((scopes & SCOPE_PROFILE) != 0) {
        json_put_text(json, "name", oauth_full_name(user));
        if (!user->username_from_rules) oauth_put_username(json, USERNAME_CLAIM, user->login);
        put_attributes(json, user);
    }
    // Many applications link accounts by address without reading email_verified.
    if ((scopes & SCOPE_EMAIL) != 0 && user->verified_email != NULL) {
        json_put_text(json, "email", user->verified_email);
        json_put_bool(json, "email_verified", true);
    }
    if ((scopes & SCOPE_GROUPS) != 0 || user->groups_from_rules)
        json_put_raw(json, GROUPS_CLAIM, user->groups);
    if (user->rule_claims.len > 0) json_put_raw(json, NULL, user->rule_claims);
}

// Returns the authentication method references for `amr`, as IANA has registered them. Herald does not know how the
// provider has authenticated a user.
static const char *methods_of(const struct oauth_id_token *token) {
    if ((token->factors & FACTOR_PASSKEY) != 0) return "pop mfa";
    if ((token->factors & FACTORS_CODE) != 0) return token->by_provider ? "otp mfa" : "pwd otp mfa";
    if ((token->factors & FACTOR_PROVIDER) != 0) return "mfa";
    return token->by_provider ? "" : "pwd";
}

static int write_claims(const struct oauth_id_token *token, struct buf *out) {
    struct secret_digest digest;
    struct buf access_hash = {0};
    secret_sha256(token->access_token, &digest);
    if (base64url_encode((struct str){(const char *)digest.bytes, sizeof digest.bytes / 2}, &access_hash) !=
        0)
        return -1;
    struct json_writer json = json_begin(out);
    json_put_text(&json, "iss", token->issuer);
    json_put_text(&json, "aud", token->client_id);
    json_put_int(&json, "iat", token->now_ms / 1000 - ISSUED_EARLY_S);
    json_put_int(&json, "exp", (token->now_ms + OAUTH_ACCESS_MS) / 1000);
    json_put_int(&json, "auth_time", token->auth_ms / 1000);
    json_put_uuid(&json, "sid", &token->session);
    json_put_words(&json, "amr", methods_of(token));
    if (token->nonce[0] != '\0') json_put_text(&json, "nonce", token->nonce);
    json_put_str(&json, "at_hash", buf_str(&access_hash));
    oauth_put_user_claims(&json, token->user, token->scopes);
    buf_free(&access_hash);
    return json_end(&json);
}

static int write_parts(const char *type, const struct uuid *key, struct str claims, struct buf *out) {
    struct buf header = {0};
    struct json_writer json = json_begin(&header);
    json_put_text(&json, "alg", "RS256");
    json_put_text(&json, "typ", type);
    json_put_uuid(&json, "kid", key);
    bool failed = json_end(&json) != 0 || base64url_encode(buf_str(&header), out) != 0 ||
                  buf_append_text(out, ".") != 0 || base64url_encode(claims, out) != 0;
    buf_free(&header);
    return failed ? -1 : 0;
}

int oauth_id_token_write(const struct oauth_id_token *token, struct buf *out) {
    struct buf claims = {0};
    int rc = write_claims(token, &claims) == 0 ? write_parts("JWT", &token->key, buf_str(&claims), out) : -1;
    buf_free(&claims);
    return rc;
}

int oauth_logout_token_write(const struct oauth_logout_token *token, struct buf *out) {
    struct buf claims = {0};
    struct json_writer json = json_begin(&claims);
    int64_t issued = token->now_ms / 1000 - ISSUED_EARLY_S;
    json_put_text(&json, "iss", token->issuer);
    json_put_text(&json, "aud", token->client_id);
    json_put_int(&json, "iat", issued);
    json_put_int(&json, "exp", issued + LOGOUT_VALID_S);
    json_put_uuid(&json, "jti", &token->id);
    json_put_raw(&json, "events", STR("{\"http://schemas.openid.net/event/backchannel-logout\":{}}"));
    json_put_uuid(&json, "sid", &token->session);
    if (token->subject != NULL) json_put_uuid(&json, "sub", token->subject);
    int rc = json_end(&json) == 0 ? write_parts("logout+jwt", &token->key, buf_str(&claims), out) : -1;
    buf_free(&claims);
    return rc;
}

bool oauth_id_token_split(struct str token, struct str *signed_part, struct str *signature) {
    const char *dot = token.len > 0 ? memrchr(token.ptr, '.', token.len) : NULL;
    if (dot == NULL) return false;
    *signed_part = (struct str){token.ptr, (size_t)(dot - token.ptr)};
    *signature = (struct str){dot + 1, token.len - signed_part->len - 1};
    return true;
}

bool oauth_hint_read(struct parser *parser, struct str signed_part, const char *issuer,
                     struct oauth_hint *hint) {
    struct str header, encoded;
    struct buf text = {0};
    struct err err;
    const struct value *claims = NULL;
    if (oauth_id_token_split(signed_part, &header, &encoded) && encoded.len > 0 &&
        base64url_decode(encoded, &text) == 0)
        claims = value_read(parser, buf_str(&text), &err);
    // The same key signs logout tokens. Only they have `events`, because claim rules cannot use that name.
    bool valid = claims != NULL && value_member(claims, "events") == NULL &&
                 str_equal_text(value_member_text(claims, "iss"), issuer) &&
                 uuid_parse(value_member_text(claims, "sub"), &hint->subject) &&
                 uuid_parse(value_member_text(claims, "sid"), &hint->session) &&
                 str_copy(value_member_text(claims, "aud"), hint->client_id, sizeof hint->client_id);
    buf_free(&text);
    return valid;
}
