// Evaluates claim rules. See claim_rules.h.
#include "oauth/claim_rules.h"

#include "wire/value.h"

#include <string.h>

// The rules that match the user, in their order.
struct matches {
    struct app_claim rules[APP_CLAIMS_MAX];
    size_t count;
};

static void find_matches(const struct app_claims *claims, const bool is_member[APP_CLAIMS_MAX],
                         const struct oauth_user *user, struct matches *matches) {
    struct str rest = app_claims_rules(claims);
    struct app_claim rule;
    matches->count = 0;
    for (size_t i = 0; i < APP_CLAIMS_MAX && app_claim_next(&rest, &rule); i++) {
        // A node of another release may have accepted a name that this release issues itself.
        bool may_replace = strcmp(rule.name, GROUPS_CLAIM) == 0 || app_claim_gives_username(&rule);
        if (!is_member[i] || (app_claim_name_reserved(str_of(rule.name)) && !may_replace)) continue;
        if (rule.source == APP_CLAIM_EMAIL && user->verified_email == NULL) continue;
        if (rule.source == APP_CLAIM_GROUPS) rule.value = user->groups;
        matches->rules[matches->count++] = rule;
    }
}

static bool is_array(const struct app_claim *rule) {
    return rule->value.len > 0 && rule->value.ptr[0] == '[';
}

// Writes the elements of `array` that are not in `seen`, and adds them to it. In `seen`, each element is between two
// newlines, which JSON without whitespace does not contain.
static void put_new_elements(struct json_writer *json, struct parser *parser, struct str array,
                             struct buf *seen) {
    struct err err;
    const struct value *whole = value_read(parser, array, &err), *element;
    json->failed |= whole == NULL;
    for (struct value_walk walk = value_walk(whole); (element = value_next(&walk)) != NULL;) {
        size_t start = seen->len;
        json->failed |= buf_append_text(seen, "\n") != 0 || value_write(parser, element, seen) != 0 ||
                        buf_append_text(seen, "\n") != 0;
        if (json->failed) return;
        struct str line = {seen->data + start, seen->len - start};
        if (memmem(seen->data, start, line.ptr, line.len) != NULL)
            buf_truncate(seen, start);
        else
            json_put_raw(json, NULL, (struct str){line.ptr + 1, line.len - 2});
    }
}

static void put_merged(struct json_writer *json, struct parser *parser, const struct matches *matches,
                       const char *name, const char *field) {
    struct buf seen = {0};
    json_begin_array(json, field);
    for (const struct app_claim *rule = matches->rules; rule < matches->rules + matches->count; rule++)
        if (is_array(rule) && strcmp(rule->name, name) == 0)
            put_new_elements(json, parser, rule->value, &seen);
    json_end_array(json);
    buf_free(&seen);
}

static bool is_first_with_its_name(const struct matches *matches, const struct app_claim *rule) {
    const struct app_claim *first = matches->rules;
    while (strcmp(first->name, rule->name) != 0) first++;
    return first == rule;
}

int oauth_claim_rules_write(const struct app_claims *claims, const bool is_member[APP_CLAIMS_MAX],
                            const struct oauth_user *user, struct parser *parser, struct buf *out) {
    struct json_writer json = {.out = out};
    struct matches matches;
    find_matches(claims, is_member, user, &matches);
    for (const struct app_claim *rule = matches.rules; rule < matches.rules + matches.count; rule++) {
        if (!is_first_with_its_name(&matches, rule) || strcmp(rule->name, GROUPS_CLAIM) == 0) continue;
        if (is_array(rule))
            put_merged(&json, parser, &matches, rule->name, rule->name);
        else if (rule->source == APP_CLAIM_LOGIN)
            oauth_put_username(&json, rule->name, user->login);
        else if (rule->source == APP_CLAIM_NAME)
            json_put_text(&json, rule->name, oauth_full_name(user));
        else if (rule->source == APP_CLAIM_EMAIL)
            json_put_text(&json, rule->name, user->verified_email);
        else
            json_put_raw(&json, rule->name, rule->value);
    }
    return json.failed ? -1 : 0;
}

int oauth_claim_rules_groups(const struct app_claims *claims, const bool is_member[APP_CLAIMS_MAX],
                             struct str all_groups, struct parser *parser, struct buf *out) {
    struct json_writer json = {.out = out};
    struct matches matches;
    find_matches(claims, is_member, &(struct oauth_user){.groups = all_groups}, &matches);
    put_merged(&json, parser, &matches, GROUPS_CLAIM, NULL);
    return json.failed ? -1 : 0;
}
