// Reads the provider's responses. See responses.h.
#include "upstream/responses.h"

#include "base/base64.h"
#include "base/glyph.h"
#include "base/translatable.h"
#include "wire/value.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#define ERROR_CODE_MAX   40
#define ISSUER_SHOWN_MAX 120

#define MISSING_CLAIM                                                                                        \
    TRANSLATABLE("this account may not sign in here, because the claim {claim} is missing "                  \
                 "(provider_require); use another account, or ask an admin")
#define WRONG_CLAIM                                                                                          \
    TRANSLATABLE("this account may not sign in here, because the claim {claim} lacks the required value "    \
                 "(provider_require); use another account, or ask an admin")

__attribute__((format(printf, 3, 4))) static enum upstream_verdict
refuse(enum upstream_verdict verdict, struct err *err, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    err->code = ERR_INVALID;
    (void)vsnprintf(err->text, sizeof err->text, format, arguments);
    va_end(arguments);
    return verdict;
}

// --- JSON -------------------------------------------------------------------------------------------------

static const struct value *read_object(struct parser *parser, struct str text) {
    struct err ignored;
    const struct value *value = value_read(parser, text, &ignored);
    return value_kind(value) == VALUE_OBJECT ? value : NULL;
}

// Returns NULL with `err` unless the response is a JSON object with status 200.
static const struct value *read_success(struct parser *parser, const char *what, unsigned status,
                                        struct str body, struct err *err) {
    const struct value *object = status == 200 ? read_object(parser, body) : NULL;
    if (status != 200)
        err_set(err, ERR_INVALID, "the provider's %s responded with status %u", what, status);
    else if (object == NULL)
        err_set(err, ERR_INVALID, "the provider's %s did not respond with a JSON object", what);
    return object;
}

// Returns whether the text consists of 1 to `most` ASCII characters without spaces.
static bool is_word(struct str text, size_t most) {
    for (size_t i = 0; i < text.len; i++)
        if ((unsigned char)text.ptr[i] <= ' ' || (unsigned char)text.ptr[i] > '~') return false;
    return text.len > 0 && text.len <= most;
}

static bool equals(const struct value *value, struct str wanted) {
    if (value_kind(value) == VALUE_BOOL)
        return str_equal_text(wanted, value_is_true(value) ? "true" : "false");
    return str_equal(value_text(value), wanted);
}

// `wanted` is never empty, so that it matches no absent value.
static bool holds(const struct value *value, struct str wanted) {
    if (value_kind(value) != VALUE_ARRAY) return equals(value, wanted);
    struct value_walk walk = value_walk(value);
    for (const struct value *each; (each = value_next(&walk)) != NULL;)
        if (equals(each, wanted)) return true;
    return false;
}

// Fills an empty field. A value is never cut, because two subjects could then become equal.
static void take_line(const struct value *claims, const char *name, char *field, size_t size) {
    struct str text = value_member_text(claims, name);
    if (field[0] == '\0' && text.len > 0 && text.len < size && text_is_one_line(text))
        str_copy(text, field, size);
}

// --- discovery --------------------------------------------------------------------------------------------

static int take_endpoint(const struct upstream_options *options, const struct value *document,
                         const char *name, char url[UPSTREAM_URL_MAX + 1], struct err *err) {
    struct str text = value_member_text(document, name);
    if (upstream_url_is_safe(options, text) && str_copy(text, url, UPSTREAM_URL_MAX + 1)) return 0;
    return err_set(err, ERR_INVALID, "%s in the provider's discovery document is %s", name,
                   text.len == 0 ? "missing" : "too long or not an https:// URL");
}

int upstream_read_discovery(const struct upstream_options *options, struct parser *parser, unsigned status,
                            struct str body, struct upstream_metadata *metadata, struct err *err) {
    struct str claim, value;
    const struct value *document = read_success(parser, "discovery document", status, body, err);
    if (document == NULL) return -1;
    *metadata = (struct upstream_metadata){0};
    struct str issuer = value_member_text(document, "issuer");
    if (!str_equal_text(issuer, options->issuer)) {
        if (!is_word(issuer, ISSUER_SHOWN_MAX)) issuer = STR("missing or invalid");
        return err_set(err, ERR_INVALID,
                       "the option provider must equal the issuer in the discovery document, which is %.*s",
                       (int)issuer.len, issuer.ptr);
    }
    if (take_endpoint(options, document, "authorization_endpoint", metadata->authorization, err) != 0 ||
        take_endpoint(options, document, "token_endpoint", metadata->token, err) != 0 ||
        (value_member_text(document, "userinfo_endpoint").len > 0 &&
         take_endpoint(options, document, "userinfo_endpoint", metadata->userinfo, err) != 0))
        return -1;
    metadata->claim_is_scope = upstream_required_claim(options, &claim, &value) &&
                               !text_has("openid email profile", claim) &&
                               holds(value_member(document, "scopes_supported"), claim);
    return 0;
}

// --- the user's claims ------------------------------------------------------------------------------------

static enum upstream_verdict lacks_claim(const struct upstream_signin *signin, bool is_present,
                                         struct err *err) {
    struct str claim, value;
    const char *sentence = is_present ? WRONG_CLAIM : MISSING_CLAIM, *placeholder = strchr(sentence, '{');
    (void)upstream_required_claim(signin->options, &claim, &value);
    return refuse(UPSTREAM_LACKS_CLAIM, err, "%.*s%.*s%s", (int)(placeholder - sentence), sentence,
                  (int)claim.len, claim.ptr, strchr(placeholder, '}') + 1);
}

// Adds what the user still lacks, so the ID token wins over userinfo. Returns false if the required claim is different.
static bool take_claims(struct upstream_signin *signin, const struct value *claims) {
    struct upstream_user *user = &signin->user;
    struct str claim, value;
    struct email email;
    struct err ignored;
    char name[UPSTREAM_CLAIM_MAX + 1];
    take_line(claims, signin->options->subject, user->subject, sizeof user->subject);
    take_line(claims, "name", user->name, sizeof user->name);
    user->name[glyph_unless_blank(str_of(user->name)).len] = '\0';
    take_line(claims, "preferred_username", user->username, sizeof user->username);
    if (user->email[0] == '\0' && email_parse(value_member_text(claims, "email"), &email, &ignored) == 0) {
        memcpy(user->email, email.text, sizeof user->email);
        user->email_verified = equals(value_member(claims, "email_verified"), STR("true"));
    }
    if (!upstream_required_claim(signin->options, &claim, &value)) signin->has_claim = true;
    if (signin->has_claim) return true;
    str_copy(claim, name, sizeof name);
    const struct value *found = value_member(claims, name);
    signin->has_claim = holds(found, value);
    return signin->has_claim || found == NULL || value_kind(found) == VALUE_NULL;
}

static enum upstream_verdict conclude(const struct upstream_signin *signin, struct err *err) {
    if (!signin->has_claim) return lacks_claim(signin, false, err);
    if (signin->user.subject[0] != '\0') return UPSTREAM_OK;
    return refuse(UPSTREAM_WRONG, err,
                  "the claim %s is missing, or is not one line of at most %d bytes (option provider_subject)",
                  signin->options->subject, CHANGE_SUBJECT_MAX);
}

enum upstream_verdict upstream_read_userinfo(struct upstream_signin *signin, unsigned status, struct str body,
                                             struct err *err) {
    const struct value *claims = read_success(signin->parser, "userinfo endpoint", status, body, err);
    if (claims == NULL) return UPSTREAM_UNAVAILABLE;
    if (!str_equal_text(value_member_text(claims, "sub"), signin->sub))
        return refuse(UPSTREAM_WRONG, err, "the claim sub differs between the ID token and userinfo");
    return take_claims(signin, claims) ? conclude(signin, err) : lacks_claim(signin, true, err);
}

// --- tokens -----------------------------------------------------------------------------------------------

static bool mentions_secret(struct str text) {
    for (; text.len > 0; text.ptr++, text.len--)
        if (str_starts_caseless(text, "secret")) return true;
    return false;
}

// RFC 6749 prescribes invalid_client for a wrong secret. Keycloak sends unauthorized_client with status 401. Gitea sends
// that code with status 400, also for a wrong code, so only its description differs.
static enum upstream_verdict read_refusal(struct upstream_signin *signin, unsigned status, struct str body,
                                          struct err *err) {
    const struct value *refusal = read_object(signin->parser, body);
    struct str code = value_member_text(refusal, "error");
    signin->invalid_client = str_equal_text(code, "invalid_client");
    bool is_about_client = signin->invalid_client ||
                           (status == 401 && !str_equal_text(code, "invalid_grant")) ||
                           (str_equal_text(code, "unauthorized_client") &&
                            mentions_secret(value_member_text(refusal, "error_description")));
    if (is_about_client) return refuse(UPSTREAM_BAD_CLIENT, err, UPSTREAM_CLIENT_REFUSED);
    if (!is_word(code, ERROR_CODE_MAX))
        return refuse(UPSTREAM_UNAVAILABLE, err, "the provider's token endpoint responded with status %u",
                      status);
    return refuse(UPSTREAM_WRONG, err, "the provider refused the code with the error %.*s", (int)code.len,
                  code.ptr);
}

// Returns NULL if the token is not HEADER.PAYLOAD.SIGNATURE with an object as its payload. Reuses the parser.
static const struct value *read_payload(struct parser *parser, struct str token) {
    const char *first = token.len > 0 ? memchr(token.ptr, '.', token.len) : NULL;
    if (first == NULL) return NULL;
    const char *second = memchr(first + 1, '.', token.len - (size_t)(first + 1 - token.ptr));
    struct buf json = {0};
    const struct value *claims = NULL;
    if (second != NULL && base64url_decode((struct str){first + 1, (size_t)(second - first - 1)}, &json) == 0)
        claims = read_object(parser, buf_str(&json));
    buf_wipe(&json);
    return claims;
}

static bool is_issuer(const struct upstream_options *options, struct str named) {
    struct str issuer = str_of(options->issuer);
    return str_equal(named, issuer) ||
           (upstream_is_google(options) && str_take_prefix(&issuer, "https://") && str_equal(named, issuer));
}

// A token for several clients must name this client as the one that asked for it.
static bool is_authorized_party(const struct value *claims, struct str client_id) {
    const struct value *party = value_member(claims, "azp");
    if (party != NULL) return str_equal(value_text(party), client_id);
    return value_count(value_member(claims, "aud")) <= 1;
}

static bool is_current(const struct value *expiry, int64_t now_ms) {
    struct str text = value_text(expiry);
    uint64_t seconds;
    if (value_kind(expiry) != VALUE_NUMBER) return false;
    const char *point = memchr(text.ptr, '.', text.len);
    if (point != NULL) text.len = (size_t)(point - text.ptr);
    return text_parse_u64(text, &seconds) && seconds <= INT64_MAX &&
           (int64_t)seconds > (now_ms - UPSTREAM_SKEW_MS) / 1000;
}

// Returns the fault of an ID token, or NULL.
static const char *check_id_token(struct upstream_signin *signin, const struct value *claims) {
    const struct str client_id = str_of(signin->options->client_id);
    if (claims == NULL) return "is missing or malformed";
    if (!is_issuer(signin->options, value_member_text(claims, "iss")))
        return "has a claim iss that differs from the option provider";
    if (!holds(value_member(claims, "aud"), client_id))
        return "has a claim aud that lacks provider_client_id";
    if (!is_authorized_party(claims, client_id))
        return "has a claim azp that differs from provider_client_id";
    if (!str_equal_text(value_member_text(claims, "nonce"), signin->nonce))
        return "has a claim nonce that belongs to another sign-in";
    if (!is_current(value_member(claims, "exp"), signin->now_ms))
        return "has a claim exp that is invalid or past; check the clocks of this server and the provider";
    take_line(claims, "sub", signin->sub, sizeof signin->sub);
    return signin->sub[0] == '\0' ? "has a claim sub that is missing, too long or not one line" : NULL;
}

static enum upstream_verdict read_id_token(struct upstream_signin *signin, struct str token,
                                           struct err *err) {
    const struct value *claims = read_payload(signin->parser, token);
    const char *fault = check_id_token(signin, claims);
    if (fault != NULL) return refuse(UPSTREAM_WRONG, err, "the provider's ID token %s", fault);
    if (!take_claims(signin, claims)) return lacks_claim(signin, true, err);
    bool is_complete = signin->has_claim && signin->user.subject[0] != '\0' && signin->user.email[0] != '\0';
    return is_complete || signin->access_token.len == 0 ? conclude(signin, err) : UPSTREAM_NEEDS_USERINFO;
}

enum upstream_verdict upstream_read_tokens(struct upstream_signin *signin, unsigned status, struct str body,
                                           struct err *err) {
    if (status >= 400 && status < 500 && status != 429) return read_refusal(signin, status, body, err);
    const struct value *tokens = read_success(signin->parser, "token endpoint", status, body, err);
    if (tokens == NULL) return UPSTREAM_UNAVAILABLE;
    struct str access_token = value_member_text(tokens, "access_token");
    // The token goes into a header, so it must have no line break.
    if (signin->has_userinfo && is_word(access_token, SIZE_MAX) &&
        buf_append_str(&signin->access_token, access_token) != 0)
        return refuse(UPSTREAM_UNAVAILABLE, err, "out of memory");
    enum upstream_verdict verdict = read_id_token(signin, value_member_text(tokens, "id_token"), err);
    if (verdict != UPSTREAM_NEEDS_USERINFO) buf_wipe(&signin->access_token);
    return verdict;
}

// --- names ------------------------------------------------------------------------------------------------

const char *upstream_user_label(const struct upstream_user *user) {
    if (user->email[0] != '\0') return user->email;
    if (user->username[0] != '\0') return user->username;
    return user->name[0] != '\0' ? user->name : user->subject;
}

static bool login_from(const char *text, struct login *login) {
    struct err ignored;
    return login_parse((struct str){text, strcspn(text, "@")}, login, &ignored) == 0 &&
           !login_is_anonymous(login) && !login_deceives(login) && strchr(login->name, ':') == NULL;
}

bool upstream_user_login(const struct upstream_user *user, struct login *login) {
    return login_from(user->username, login) || login_from(user->email, login);
}
