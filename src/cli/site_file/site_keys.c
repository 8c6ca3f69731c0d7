// The keys of each section of a site file, and the JSON fields that they become. See site_file.h.
#include "cli/site_file/site_file.h"

#include "base/boolean.h"
#include "base/nearest.h"
#include "wire/user_attributes.h"

#include <stdlib.h>
#include <strings.h>

#define ATTRIBUTE_FIELD(field, ...) {CLI_OPTION_##field, FIELD_TEXT, #field},

static const struct option_field no_fields[] = {{0}};
static const struct option_field user_fields[] = {
    {CLI_OPTION_name, FIELD_TEXT, "name"},
    {CLI_OPTION_email, FIELD_TEXT, "email"},
    {CLI_OPTION_email_verified, FIELD_FLAG, "email_verified"},
    {CLI_OPTION_is_admin, FIELD_FLAG, "admin"},
    {CLI_OPTION_is_guest, FIELD_FLAG, "guest"},
    {CLI_OPTION_disabled, FIELD_FLAG, "disabled"},
    {CLI_OPTION_expires, FIELD_TEXT, "expires"},
    USER_ATTRIBUTES(ATTRIBUTE_FIELD){0},
};
static const struct option_field group_fields[] = {
    {CLI_OPTION_keep_history, FIELD_FLAG, "history"}, {CLI_OPTION_past, FIELD_TEXT, "past"},
    {CLI_OPTION_max_age, FIELD_TEXT, "max_age"},      {CLI_OPTION_notify, FIELD_TEXT, "notify"},
    {CLI_OPTION_group_room, FIELD_LIST, "rooms"},     {0},
};
static const struct option_field webhook_fields[] = {
    {CLI_OPTION_webhook_to, FIELD_TEXT, "to"},
    {CLI_OPTION_webhook_as, FIELD_TEXT, "as"},
    {CLI_OPTION_webhook_url, FIELD_TEXT, "url"},
    {CLI_OPTION_webhook_accounts, FIELD_FLAG, "accounts"},
    {0},
};
static const struct option_field token_fields[] = {
    {CLI_OPTION_scope, FIELD_LIST, "scopes"},
    {CLI_OPTION_act_for, FIELD_TEXT, "act_for"},
    {CLI_OPTION_act_for_everyone, FIELD_FLAG, "act_for_everyone"},
    {CLI_OPTION_expires, FIELD_TEXT, "expires"},
    {0},
};

#define SECRET_KEYS(key) key, key "-file"

const struct site_section site_sections[SITE_KIND_COUNT] = {
    [SITE_SETTING] = {"settings", "setting", "settings", no_fields, {"absent", "value"}},
    [SITE_USER] = {"users",
                   "user",
                   "user modify",
                   user_fields,
                   {NULL},
                   SECRET_KEYS("initial-password"),
                   "password",
                   true},
    [SITE_GROUP] = {"groups", "group", "group options", group_fields, {"members"}, .ignores_case = true},
    [SITE_APP] = {"apps",
                  "app",
                  "app add",
                  app_fields,
                  {"absent", "claims"},
                  SECRET_KEYS("client-secret"),
                  "client_secret",
                  true},
    [SITE_WEBHOOK] = {"webhooks",
                      "webhook",
                      "webhook add",
                      webhook_fields,
                      {"absent"},
                      SECRET_KEYS("webhook-secret"),
                      "secret",
                      true},
    [SITE_TOKEN] = {"tokens",
                    "token",
                    "admin token add",
                    token_fields,
                    {"absent"},
                    SECRET_KEYS("token-secret"),
                    "secret"},
};

// These are the commands' other options, and keys that admins expect.
static const struct {
    enum site_kind kind;
    const char *keys, *reason;
} refused_keys[] = {
    {SITE_USER, "login",
     "a file knows a user by the login; rename the user with herald user modify, and then edit the file"},
    {SITE_USER, "new-password new-password-file password password-file remove-ssh-keys",
     "a file sets a password only for a new user; write initial-password-file"},
    {SITE_USER, "provider-subject",
     "a file cannot connect a user to the provider; use herald user import or herald user modify"},
    {SITE_USER, "avatar", "a file cannot set an avatar; use herald user modify"},
    {SITE_USER, "group groups", "list the user under members in the section groups"},
    {SITE_USER, "room rooms", "a file cannot add a user to a user room; use herald room add NAME LOGIN"},
    {SITE_USER, "absent", "a file never deletes a user; write disabled: yes, or use herald user delete"},
    {SITE_GROUP, "absent", "a file never deletes a group with its messages; use herald group delete"},
    {SITE_GROUP, "no-rooms", "a file states the whole list; write room: []"},
    {SITE_GROUP, "yes", "a file cannot confirm the deletion of messages; use herald group options"},
};

// --- keys --------------------------------------------------------------------------------------------------

static const char *key_of_field(const struct option_field *field) {
    return cli_option(field->option)->long_form + 2;
}

const char *site_key_of(const struct site_object *object, struct str field) {
    const struct site_section *section = &site_sections[object->kind];
    for (const struct option_field *each = section->fields; each->name != NULL; each++)
        if (str_equal_text(field, each->name)) return key_of_field(each);
    if (section->secret_field != NULL && str_equal_text(field, section->secret_field))
        return site_find_pair(&object->keys, section->secret_key) != NULL ? section->secret_key
                                                                          : section->secret_file_key;
    return str_equal_text(field, "claims") ? "claims" : str_equal_text(field, "value") ? "value" : NULL;
}

// Returns the section's key that equals or resembles `typed`, or NULL.
static const char *nearest_key(const struct site_section *section, const char *typed) {
    const char *others[] = {section->other_keys[0], section->other_keys[1], section->secret_key,
                            section->secret_file_key},
               *found = NULL;
    struct nearest nearest = nearest_to(str_of(typed));
    for (const struct option_field *each = section->fields; each->name != NULL; each++)
        if (nearest_offer(&nearest, key_of_field(each)) || nearest_offer(&nearest, each->name))
            found = key_of_field(each);
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (others[i] != NULL && nearest_offer(&nearest, others[i])) found = others[i];
    if (section->secret_key != NULL && text_has("secret secret-file", str_of(typed)))
        return section->secret_file_key;
    return found;
}

static bool check_key(struct site_file *file, const struct site_object *object,
                      const struct site_pair *pair) {
    const struct site_section *section = &site_sections[object->kind];
    const char *nearest = nearest_key(section, pair->key);
    if (nearest != NULL && strcmp(nearest, pair->key) == 0) return true;
    for (size_t i = 0; i < sizeof refused_keys / sizeof *refused_keys; i++)
        if (refused_keys[i].kind == object->kind && text_has(refused_keys[i].keys, str_of(pair->key)))
            return site_mistake(file, pair->line, object, pair->key, "%s", refused_keys[i].reason);
    if (object->kind == SITE_SETTING)
        return site_mistake(file, pair->line, object, NULL,
                            "unknown key; write each setting on one line, as in herald.name: Home");
    if (nearest != NULL)
        return site_mistake(file, pair->line, object, NULL, "unknown key; did you mean %s?", nearest);
    return site_mistake(file, pair->line, object, NULL,
                        "unknown key; use the options of herald %s, without their dashes", section->command);
}

// --- values ------------------------------------------------------------------------------------------------

static bool read_flag(struct site_file *file, const struct site_object *object,
                      const struct site_pair *pair) {
    const char *text = yaml_tree_text(&file->tree, pair->value).ptr;
    enum boolean meaning = boolean_parse(str_of(text));
    // Either of these two words would mean its opposite after the key `disabled`.
    if (meaning == BOOLEAN_INVALID || strcasecmp(text, "enabled") == 0 || strcasecmp(text, "disabled") == 0)
        return site_mistake(file, pair->line, object, pair->key, "must be yes or no");
    return meaning == BOOLEAN_YES;
}

static void put_option(struct site_file *file, struct site_object *object, const struct site_pair *pair,
                       const struct option_field *field, struct json_writer *json) {
    if (field->type == FIELD_FLAG) {
        bool on = read_flag(file, object, pair);
        json_put_bool(json, field->name, on);
        object->disables |= field->option == CLI_OPTION_disabled && on;
        object->loses_rights |= field->option == (on ? CLI_OPTION_disabled : CLI_OPTION_is_admin);
        object->gains_rights |= field->option == CLI_OPTION_is_admin && on;
    } else if (field->option == CLI_OPTION_app_all_rooms) {
        if (!read_flag(file, object, pair)) return;
        if (site_find_pair(&object->keys, "room") != NULL)
            site_mistake(file, pair->line, object, pair->key, "contradicts the key room; use only one");
        json_put_text(json, field->name, NULL);
    } else if (field->type == FIELD_TEXT) {
        json_put_text(json, field->name, site_read_text(file, object, pair->key, pair->value));
    } else {
        json_begin_array(json, field->name);
        for (const struct tree_node *item = NULL; (item = site_next_item(file, pair->value, item)) != NULL;) {
            const char *text = site_read_text(file, object, pair->key, item);
            if (text != NULL) option_put_items(json, field->option, text);
        }
        json_end_array(json);
    }
}

static void put_rule(struct site_file *file, const struct site_object *object, const struct tree_node *node,
                     struct json_writer *json) {
    struct site_mapping rule = {0};
    struct buf value = {0};
    (void)site_read_mapping(file, node, object, &rule);
    json_begin_object(json, NULL);
    for (size_t i = 0; i < rule.count; i++) {
        const struct site_pair *pair = &rule.pairs[i];
        if (text_has("name from group", str_of(pair->key)))
            json_put_text(json, pair->key, site_read_text(file, object, "claims", pair->value));
        else if (strcmp(pair->key, "value") != 0)
            site_mistake(file, pair->line, object, "claims",
                         "unknown key; a rule has name, value or from, and group");
        else if (site_write_json(file, object, pair->value, &value))
            json_put_raw(json, "value", buf_str(&value));
    }
    json_end_object(json);
    buf_free(&value);
    free(rule.pairs);
}

static void put_pair(struct site_file *file, struct site_object *object, const struct site_pair *pair,
                     struct json_writer *json) {
    const struct option_field *field = site_sections[object->kind].fields;
    const struct tree_node *item = NULL;
    while (field->name != NULL && strcmp(pair->key, key_of_field(field)) != 0) field++;
    if (field->name != NULL) {
        put_option(file, object, pair, field, json);
    } else if (strcmp(pair->key, "value") == 0) {
        json_put_text(json, "value", site_read_text(file, object, NULL, pair->value));
    } else if (strcmp(pair->key, "members") == 0) {
        object->members = pair->value;
        while ((item = site_next_item(file, pair->value, item)) != NULL)
            (void)site_read_text(file, object, pair->key, item);
    } else if (strcmp(pair->key, "claims") == 0) {
        json_begin_array(json, "claims");
        while ((item = site_next_item(file, pair->value, item)) != NULL) put_rule(file, object, item, json);
        json_end_array(json);
    } else if (strcmp(pair->key, "absent") != 0) {
        site_put_secret(file, object, pair, json);
    }
}

// An absent entry can keep its other keys, as in Ansible. Its secret file may be gone, so their values are not read.
void site_read_keys(struct site_file *file, struct site_object *object) {
    const struct site_pair *absent = site_find_pair(&object->keys, "absent");
    struct json_writer json = json_begin(&object->body);
    unsigned mistakes = file->mistakes;
    object->absent = absent != NULL && read_flag(file, object, absent);
    for (size_t i = 0; i < object->keys.count; i++)
        if (check_key(file, object, &object->keys.pairs[i]) && !object->absent)
            put_pair(file, object, &object->keys.pairs[i], &json);
    if (json_end(&json) != 0) site_mistake(file, object->line, NULL, NULL, "out of memory");
    if (file->mistakes == mistakes && object->kind == SITE_SETTING && !object->absent &&
        site_find_pair(&object->keys, "value") == NULL)
        site_mistake(file, object->line, object, NULL,
                     "the value is missing; to delete the setting, write {absent: yes}");
}
