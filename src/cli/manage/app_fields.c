// The fields of an application. See app_fields.h.
#include "cli/manage/app_fields.h"

#include "render/plain.h"

#include <string.h>

const struct option_field app_fields[] = {
    {CLI_OPTION_display_name, FIELD_TEXT, "display_name"},
    {CLI_OPTION_app_url, FIELD_TEXT, "url"},
    {CLI_OPTION_forward, FIELD_TEXT, "forward"},
    {CLI_OPTION_allow_origin, FIELD_LIST, "allow_origin"},
    {CLI_OPTION_redirect, FIELD_LIST, "redirect_uris"},
    {CLI_OPTION_after_logout, FIELD_LIST, "after_logout_uris"},
    {CLI_OPTION_backchannel_logout, FIELD_TEXT, "backchannel_logout_uri"},
    {CLI_OPTION_app_group, FIELD_LIST, "groups"},
    {CLI_OPTION_app_scope, FIELD_LIST, "scopes"},
    {CLI_OPTION_app_account, FIELD_TEXT, "account"},
    {CLI_OPTION_everyone, FIELD_FLAG, "everyone"},
    {CLI_OPTION_public_client, FIELD_FLAG, "public"},
    {CLI_OPTION_stream, FIELD_FLAG, "stream"},
    {CLI_OPTION_app_room, FIELD_LIST, "rooms"},
    {CLI_OPTION_app_all_rooms, FIELD_NULL, "rooms"},
    {CLI_OPTION_directory, FIELD_FLAG, "directory"},
    {CLI_OPTION_app_unix, FIELD_FLAG, "unix"},
    {CLI_OPTION_require_pkce, FIELD_FLAG, "require_pkce"},
    {CLI_OPTION_allow_http, FIELD_FLAG, "allow_http"},
    {CLI_OPTION_second_factor, FIELD_FLAG, "second_factor"},
    {CLI_OPTION_app_passwords, FIELD_FLAG, "app_passwords"},
    {CLI_OPTION_groups_from_rules, FIELD_FLAG, "groups_from_rules"},
    {0},
};
#define FIELDS (sizeof app_fields / sizeof *app_fields - 1)

// Returns the name of a field's option without its dashes, which is how --unset and `show` spell it.
static const char *label_of(const struct option_field *field) {
    return cli_option(field->option)->long_form + 2;
}

bool app_fields_is_unset(const struct args *args, const char *label) {
    for (size_t i = 0; i < args->listed_count; i++)
        if (args->listed[i].option == CLI_OPTION_unset && strcmp(args->listed[i].value, label) == 0)
            return true;
    return false;
}

bool app_fields_check_unset(const struct args *args, const char *label) {
    if (text_has("room all-rooms", str_of(label))) {
        say("--unset cannot change the rooms; use --room ROOM or --all-rooms");
        return false;
    }
    for (size_t i = 0; i < FIELDS; i++) {
        if (strcmp(label, label_of(&app_fields[i])) != 0) continue;
        if (args_listed(args, app_fields[i].option) == NULL) return true;
        say("--%s and --unset %s contradict each other; use only one", label, label);
        return false;
    }
    say("--unset needs the name of an option without its dashes, such as: --unset everyone");
    return false;
}

// Commas and spaces separate scopes. A value without any scope is sent as it is, and the server refuses it.
void option_put_items(struct json_writer *json, enum cli_option option, const char *value) {
    const char *item = value + strspn(value, ", ");
    if ((option != CLI_OPTION_app_scope && option != CLI_OPTION_scope) || item[0] == '\0') {
        json_put_text(json, NULL, value);
        return;
    }
    while (item[0] != '\0') {
        size_t len = strcspn(item, ", ");
        json_put_str(json, NULL, (struct str){item, len});
        item += len + strspn(item + len, ", ");
    }
}

static void put_field(struct json_writer *json, const struct args *args, const struct option_field *field) {
    const char *value = args_listed(args, field->option);
    if (value == NULL && !app_fields_is_unset(args, label_of(field))) return;
    if (field->type == FIELD_FLAG) json_put_bool(json, field->name, value != NULL);
    if (field->type == FIELD_TEXT) json_put_text(json, field->name, value);
    if (field->type == FIELD_NULL) json_put_text(json, field->name, NULL);
    if (field->type != FIELD_LIST) return;
    json_begin_array(json, field->name);
    for (size_t i = 0; i < args->listed_count; i++)
        if (args->listed[i].option == field->option)
            option_put_items(json, field->option, args->listed[i].value);
    json_end_array(json);
}

int app_fields_add_label(struct buf *out, const char *label) {
    return buf_printf(out, "%s%-14s ", out->len > 0 ? "\n" : "", label);
}

int app_fields_add_row(struct buf *out, const char *label, struct str value) {
    return value.len > 0 && (app_fields_add_label(out, label) || plain_append(out, value));
}

static int add_field(struct buf *out, const struct option_field *field, const struct value *app,
                     bool is_for_person) {
    const struct value *value = value_member(app, field->name), *item;
    struct value_walk walk = value_walk(value);
    if (field->option == CLI_OPTION_everyone && value_is_true(value) && is_for_person)
        return app_fields_add_row(out, label_of(field), STR("yes, except guests"));
    if (field->option == CLI_OPTION_app_all_rooms)
        return value == NULL && value_is_true(value_member(app, "stream")) &&
               app_fields_add_row(out, label_of(field), STR("yes"));
    if (field->option == CLI_OPTION_app_room && value != NULL && value_count(value) == 0)
        return app_fields_add_row(out, label_of(field), STR("(none)"));
    int status =
        app_fields_add_row(out, label_of(field), value_is_true(value) ? STR("yes") : value_text(value));
    while (!status && (item = value_next(&walk)) != NULL)
        status = app_fields_add_row(out, label_of(field), value_text(item));
    return status;
}

void app_fields_put(struct json_writer *json, const struct args *args) {
    for (size_t i = 0; i < FIELDS; i++) put_field(json, args, &app_fields[i]);
}

int app_fields_describe(struct buf *out, const struct value *app, bool is_for_person) {
    int status = 0;
    for (size_t i = 0; i < FIELDS && !status; i++)
        status = add_field(out, &app_fields[i], app, is_for_person);
    return status;
}
