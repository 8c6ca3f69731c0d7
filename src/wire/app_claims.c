// The encoding of claim rules. Each rule is:
//
//   source (1) | group (16) | name | value
#include "wire/app_claims.h"

#include "wire/coder.h"
#include "wire/user_attributes.h"

#include <assert.h>
#include <string.h>

#define RULE_OVERHEAD (1 + 16 + 2 + 4) // the source, the group, and the lengths of the name and the value

static const char *const source_names[] = {[APP_CLAIM_VALUE] = "",
                                           [APP_CLAIM_LOGIN] = "login",
                                           [APP_CLAIM_NAME] = "name",
                                           [APP_CLAIM_EMAIL] = "email",
                                           [APP_CLAIM_GROUPS] = "groups"};

const char *app_claim_source_name(enum app_claim_source source) {
    return source_names[source];
}

enum app_claim_source app_claim_source_named(struct str name) {
    for (unsigned source = APP_CLAIM_LOGIN; source <= APP_CLAIM_GROUPS; source++)
        if (str_equal_text(name, source_names[source])) return (enum app_claim_source)source;
    return APP_CLAIM_VALUE;
}

bool app_claim_name_valid(struct str name) {
    for (size_t i = 0; i < name.len; i++)
        if (name.ptr[i] < '!' || name.ptr[i] > '~' || name.ptr[i] == '"' || name.ptr[i] == '\\') return false;
    return name.len > 0 && name.len <= APP_CLAIM_NAME_MAX;
}

bool app_claim_name_reserved(struct str name) {
    char lower[APP_CLAIM_NAME_MAX + 1];
    if (!str_copy(name, lower, sizeof lower)) return false;
    for (size_t i = 0; i < name.len; i++)
        if (lower[i] >= 'A' && lower[i] <= 'Z') lower[i] = (char)(lower[i] - 'A' + 'a');
    return text_has("iss sub aud exp nbf iat jti "
                    "auth_time nonce acr amr azp at_hash c_hash s_hash sid cnf act may_act events sub_jwk "
                    "client_id scope _claim_names _claim_sources "
                    "name preferred_username email email_verified groups" USER_CLAIMS,
                    (struct str){lower, name.len});
}

struct str app_claims_rules(const struct app_claims *claims) {
    return (struct str){claims->bytes, claims->len};
}

bool app_claim_next(struct str *rules, struct app_claim *rule) {
    struct coder coder = {.left = *rules};
    uint64_t source = code_natural(&coder, 0, 1);
    code_bytes(&coder, rule->group.bytes, sizeof rule->group.bytes);
    CODE_TEXT(&coder, rule->name, 1);
    rule->value = (struct str){0};
    code_value(&coder, &rule->value, APP_CLAIMS_BYTES);
    if (coder.status != 0 || source > APP_CLAIM_GROUPS) return false;
    rule->source = (enum app_claim_source)source;
    *rules = coder.left;
    return true;
}

bool app_claims_have(const struct app_claims *claims, const char *name) {
    struct str rules = app_claims_rules(claims);
    for (struct app_claim rule; app_claim_next(&rules, &rule);)
        if (strcmp(rule.name, name) == 0) return true;
    return false;
}

bool app_claim_gives_username(const struct app_claim *rule) {
    return strcmp(rule->name, USERNAME_CLAIM) == 0 &&
           (rule->source == APP_CLAIM_LOGIN || rule->source == APP_CLAIM_EMAIL);
}

static bool is_valid(const struct app_claim *rule) {
    for (size_t i = 0; i < rule->value.len; i++)
        if ((unsigned char)rule->value.ptr[i] < ' ') return false;
    return app_claim_name_valid(str_of(rule->name)) && text_is_utf8(rule->value) &&
           (rule->source == APP_CLAIM_VALUE) == (rule->value.len > 0);
}

static void put_bytes(struct app_claims *claims, const void *bytes, size_t len) {
    if (len > 0) memcpy(claims->bytes + claims->len, bytes, len);
    claims->len += (unsigned)len;
}

static void put_natural(struct app_claims *claims, size_t value, unsigned width) {
    for (unsigned i = 0; i < width; i++) claims->bytes[claims->len++] = (char)(uint8_t)(value >> (8 * i));
}

bool app_claims_add(struct app_claims *claims, const struct app_claim *rule) {
    size_t name_len = strlen(rule->name);
    assert(is_valid(rule));
    if (claims->count == APP_CLAIMS_MAX ||
        RULE_OVERHEAD + name_len + rule->value.len > APP_CLAIMS_BYTES - claims->len)
        return false;
    put_natural(claims, rule->source, 1);
    put_bytes(claims, rule->group.bytes, sizeof rule->group.bytes);
    put_natural(claims, name_len, 2);
    put_bytes(claims, rule->name, name_len);
    put_natural(claims, rule->value.len, 4);
    put_bytes(claims, rule->value.ptr, rule->value.len);
    claims->count++;
    return true;
}

bool app_claims_decode(struct str rules, struct app_claims *claims) {
    struct app_claim rule;
    claims->count = claims->len = 0;
    while (rules.len > 0)
        if (!app_claim_next(&rules, &rule) || !is_valid(&rule) || !app_claims_add(claims, &rule))
            return false;
    return true;
}
