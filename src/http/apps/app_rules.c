// Reads, adds and removes the claim rules of an application. See app_reading.h.
#include "http/apps/app_reading.h"

#include <assert.h>
#include <string.h>

static bool is_same_group(const struct uuid *a, const struct uuid *b) {
    return memcmp(a, b, sizeof *a) == 0;
}

// --- adding ------------------------------------------------------------------------------------------------

// A misspelled or repeated "group" must not turn a rule into one for everybody.
static bool check_fields(const struct app_reading *reading, const struct value *object) {
    struct value_walk walk = value_walk(object);
    char field[sizeof "value"];
    if (value_kind(object) != VALUE_OBJECT)
        return app_refuse_field(reading, "a claim rule must be an object with name, and with value or from");
    for (const struct value *value; (value = value_next(&walk)) != NULL;) {
        if (!text_has("name value from group", walk.name))
            return app_refuse_value(reading, walk.name,
                                    "this field of a claim rule is unknown; use name, value, from and group");
        (void)str_copy(walk.name, field, sizeof field);
        if (value != value_member(object, field))
            return app_refuse_value(reading, walk.name, "the field appears more than once; send it once");
    }
    return true;
}

static bool read_name(const struct app_reading *reading, const struct value *value, struct app_claim *rule) {
    struct str name = value_text(value);
    if (value_kind(value) != VALUE_TEXT || !app_claim_name_valid(name))
        return app_refuse_field(reading,
                                "a claim's name must have 1 to 128 ASCII characters, without spaces, "
                                "quotes or backslashes");
    if (app_claim_name_reserved(name) && !text_has(GROUPS_CLAIM " " USERNAME_CLAIM, name))
        return app_refuse_value(reading, name,
                                "this claim is reserved, because Herald issues it or applications verify it; "
                                "choose another name");
    return str_copy(name, rule->name, sizeof rule->name);
}

static bool read_group(const struct app_reading *reading, const struct value *value, struct app_claim *rule) {
    if (value == NULL || value_kind(value) == VALUE_NULL) return true;
    if (value_kind(value) != VALUE_TEXT)
        return app_refuse_field(reading, "a rule's group must be one name; add a rule for each group");
    return app_read_group(reading, value_text(value), &rule->group);
}

// NOLINTNEXTLINE(misc-no-recursion): `levels` bounds the recursion.
static bool fits_levels(const struct value *value, unsigned levels) {
    struct value_walk walk = value_walk(value);
    if (value_kind(value) != VALUE_ARRAY && value_kind(value) != VALUE_OBJECT) return true;
    if (levels == 0) return false;
    for (const struct value *item; (item = value_next(&walk)) != NULL;)
        if (!fits_levels(item, levels - 1)) return false;
    return true;
}

// NOLINTNEXTLINE(misc-no-recursion): fits_levels has bounded the recursion.
static bool repeats_key(const struct value *value) {
    struct value_walk walk = value_walk(value);
    for (const struct value *item; (item = value_next(&walk)) != NULL;) {
        if (repeats_key(item)) return true;
        for (struct value_walk rest = walk; value_kind(value) == VALUE_OBJECT && value_next(&rest) != NULL;)
            if (str_equal(rest.name, walk.name)) return true;
    }
    return false;
}

// The rule borrows its value from `text`.
static bool read_source(const struct app_reading *reading, const struct value *object, struct app_claim *rule,
                        struct buf *text) {
    const struct value *value = value_member(object, "value"), *from = value_member(object, "from");
    if ((value == NULL) == (from == NULL))
        return app_refuse_field(reading, "a claim rule needs either value or from");
    if (from != NULL) {
        rule->source = app_claim_source_named(value_text(from));
        return rule->source != APP_CLAIM_VALUE ||
               app_refuse_value(reading, value_text(from),
                                "a claim can come from login, name, email or groups");
    }
    if (!fits_levels(value, APP_CLAIM_DEPTH_MAX))
        return app_refuse_field(reading, "the limit is 5 levels of arrays and objects in a claim's value");
    if (value_write(reading->parser, value, text) != 0)
        return app_refuse(reading->refusal, PROBLEM_BUSY, "", "the server is out of memory; try again later");
    // Strict JWT libraries would reject the whole token. append_rule refuses a value that is too long to search.
    if (text->len <= APP_CLAIMS_BYTES && repeats_key(value))
        return app_refuse_field(reading, "an object in the claim's value repeats a key; give each key once");
    rule->value = buf_str(text);
    return true;
}

static bool is_list_of_names(const struct value *value) {
    struct value_walk walk = value_walk(value);
    for (const struct value *item; (item = value_next(&walk)) != NULL;)
        if (value_kind(item) != VALUE_TEXT || value_text(item).len == 0) return false;
    return value_kind(value) == VALUE_ARRAY;
}

static bool check_standard_claim(const struct app_reading *reading, const struct value *object,
                                 const struct app_claim *rule) {
    if (strcmp(rule->name, USERNAME_CLAIM) == 0 && !app_claim_gives_username(rule))
        return app_refuse_field(reading, "applications identify users by preferred_username, so it must come "
                                         "from the login or the verified e-mail address");
    if (strcmp(rule->name, GROUPS_CLAIM) == 0 && rule->source != APP_CLAIM_GROUPS &&
        !is_list_of_names(value_member(object, "value")))
        return app_refuse_field(reading, "the claim groups must be an array of names, such as [\"admin\"]");
    return true;
}

static bool has_rule(const struct app_claims *claims, const struct app_claim *wanted) {
    struct str rules = app_claims_rules(claims);
    for (struct app_claim rule; app_claim_next(&rules, &rule);)
        if (strcmp(rule.name, wanted->name) == 0 && rule.source == wanted->source &&
            str_equal(rule.value, wanted->value) && is_same_group(&rule.group, &wanted->group))
            return true;
    return false;
}

static bool refuse_count(const struct app_reading *reading) {
    static_assert(APP_CLAIMS_MAX == 32, "the refusal names the limit");
    return app_refuse_field(reading, "the limit is 32 claim rules per application; remove a rule first");
}

static bool append_rule(const struct app_reading *reading, const struct app_claim *rule) {
    struct app_claims *claims = &reading->app->settings.claims;
    if (has_rule(claims, rule) || app_claims_add(claims, rule)) return true;
    if (claims->count == APP_CLAIMS_MAX) return refuse_count(reading);
    return app_refuse_field(reading,
                            "the limit is 8192 bytes for all claim rules of an application; shorten the "
                            "value, or remove a rule");
}

bool app_add_rule(const struct app_reading *reading, const struct value *object) {
    struct app_claim rule = {0};
    struct buf text = {0};
    bool added = check_fields(reading, object) && read_name(reading, value_member(object, "name"), &rule) &&
                 read_source(reading, object, &rule, &text) && check_standard_claim(reading, object, &rule) &&
                 read_group(reading, value_member(object, "group"), &rule) && append_rule(reading, &rule);
    buf_free(&text);
    return added;
}

bool app_read_rules(const struct app_reading *reading, const struct value *list) {
    struct value_walk walk = value_walk(list);
    if (value_kind(list) != VALUE_ARRAY)
        return app_refuse_field(reading, "the value must be an array of claim rules");
    if (value_count(list) > APP_CLAIMS_MAX) return refuse_count(reading);
    reading->app->settings.claims = (struct app_claims){0};
    for (const struct value *item; (item = value_next(&walk)) != NULL;)
        if (!app_add_rule(reading, item)) return false;
    return true;
}

bool app_follow_group_rules(const struct app_reading *reading, const struct value *body) {
    struct app_settings *settings = &reading->app->settings;
    const struct value *choice = value_member(body, "groups_from_rules");
    if (!app_claims_have(&settings->claims, GROUPS_CLAIM)) return true;
    settings->flags |= APP_GROUPS_FROM_RULES;
    return choice == NULL || value_is_true(choice) ||
           app_refuse(reading->refusal, PROBLEM_FIELD, "groups_from_rules",
                      "the application has rules for the claim groups; remove them before you turn this off");
}

// --- removing ----------------------------------------------------------------------------------------------

bool app_remove_rules(const struct app_reading *reading, const struct app_request *request) {
    struct app_claims *claims = &reading->app->settings.claims, kept = {0};
    struct str rules = app_claims_rules(claims);
    struct uuid group = {0};
    if (request->has_group && !app_read_group(reading, request->group, &group)) return false;
    for (struct app_claim rule; app_claim_next(&rules, &rule);)
        if (!str_equal_text(request->claim, rule.name) ||
            (request->has_group && !is_same_group(&rule.group, &group)))
            (void)app_claims_add(&kept, &rule);
    if (kept.count == claims->count)
        return app_refuse(reading->refusal, PROBLEM_NO_CLAIM, "",
                          "the application has no such rule; herald app claim list %s shows its rules",
                          reading->app->name);
    *claims = kept;
    return true;
}

bool app_drop_rules_of_deleted_groups(const struct app_reading *reading) {
    struct app_claims *claims = &reading->app->settings.claims, kept = {0};
    struct str rules = app_claims_rules(claims);
    struct group group;
    struct err err;
    for (struct app_claim rule; app_claim_next(&rules, &rule);) {
        int found =
            uuid_is_nil(&rule.group) ? 1 : store_group(reading->server->store, &rule.group, &group, &err);
        if (found < 0) return app_refuse_storage(reading->refusal, &err);
        if (found == 1) (void)app_claims_add(&kept, &rule);
    }
    *claims = kept;
    return true;
}
