// Turns requests about Unix accounts and groups into changes and responses. See unix_admin.h.
#include "http/unix/unix_admin.h"

#include "cluster/members/member.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

#define NO_ENTRY "this user or group has no Unix name; add one first"

// `result` is that of a store function.
static bool was_read(int result, struct app_refusal *refusal) {
    return result >= 0 ||
           app_refuse(refusal, PROBLEM_STORAGE, "", "the server cannot read its database; try again later");
}

// --- finding the owner -------------------------------------------------------------------------------------

static bool find_group(struct store *store, struct str text, struct group *group,
                       struct app_refusal *refusal) {
    struct login name;
    struct uuid uuid;
    int found = 0;
    if (uuid_parse(text, &uuid))
        found = store_group(store, &uuid, group, NULL);
    else if (group_name_parse(text, &name, NULL) == 0)
        found = store_group_named(store, name.fold, group, NULL);
    return found != 0
               ? was_read(found, refusal)
               : app_refuse(refusal, PROBLEM_NO_GROUP, "group", "this group does not exist; check its name");
}

static bool find_user(struct store *store, struct str text, struct account *account,
                      struct app_refusal *refusal) {
    struct login login;
    struct uuid uuid;
    int found = 0;
    if (uuid_parse(text, &uuid))
        found = store_find_uuid(store, &uuid, account, NULL, NULL);
    else if (login_parse(text, &login, NULL) == 0)
        found = store_find(store, login.fold, account, NULL, NULL);
    return found != 0 ? was_read(found, refusal)
                      : app_refuse(refusal, PROBLEM_NO_IDENTITY, "user",
                                   "this user does not exist; check the login");
}

// Makes `entry` an empty entry of the selected owner.
static bool find_owner(struct store *store, struct unix_selector selector, struct unix_entry *entry,
                       struct app_refusal *refusal) {
    struct account account = {0};
    struct group group = {0};
    bool is_group = selector.group.ptr != NULL;
    if (is_group == (selector.user.ptr != NULL))
        return app_refuse(refusal, PROBLEM_FIELD, "user", "name either a user or a group");
    if (is_group ? !find_group(store, selector.group, &group, refusal)
                 : !find_user(store, selector.user, &account, refusal))
        return false;
    *entry = (struct unix_entry){.owner = is_group ? group.uuid : account.uuid, .fields.is_group = is_group};
    (void)str_copy(str_of(is_group ? group.name : account.login), entry->label, sizeof entry->label);
    return true;
}

bool unix_find(struct store *store, const struct uuid *owner, struct unix_entry *entry,
               struct app_refusal *refusal) {
    int found = store_unix_of(store, owner, entry, NULL);
    return found != 0 ? was_read(found, refusal) : app_refuse(refusal, PROBLEM_NO_UNIX, "", NO_ENTRY);
}

// --- requests ----------------------------------------------------------------------------------------------

// Returns the cause if the field is refused.
static const char *read_field(struct str name, const struct value *value, struct unix_fields *fields) {
    struct str text = value_text(value);
    bool is_home = str_equal_text(name, "home");
    if (str_equal_text(name, "id")) {
        fields->chosen |= UNIX_NUMBER;
        return unix_number_problem(value_kind(value) == VALUE_NUMBER ? text : STR(""), &fields->number);
    }
    if (value_kind(value) != VALUE_TEXT) text = STR("");
    if (str_equal_text(name, "name")) {
        fields->chosen |= UNIX_NAME;
        (void)str_copy(text, fields->name, sizeof fields->name);
        return unix_name_problem(text, fields->is_group);
    }
    if (!is_home && !str_equal_text(name, "shell")) return "this field is unknown; leave it out";
    if (fields->is_group) return "a group has neither a home directory nor a shell";
    fields->chosen |= is_home ? UNIX_HOME : UNIX_SHELL;
    (void)str_copy(text, is_home ? fields->home : fields->shell, UNIX_PATH_MAX + 1);
    return unix_path_problem(text);
}

static bool read_fields(const struct value *body, bool adds, struct unix_fields *fields,
                        struct app_refusal *refusal) {
    struct value_walk walk = value_walk(body);
    for (const struct value *value; (value = value_next(&walk)) != NULL;) {
        char name[sizeof refusal->field];
        if (!str_copy(walk.name, name, sizeof name)) name[0] = '\0';
        bool names_owner = adds && str_equal_text(walk.name, fields->is_group ? "group" : "user");
        const char *problem = names_owner ? NULL : read_field(walk.name, value, fields);
        if (problem == NULL && value_member(body, name) != value)
            problem = "the field appears twice; send it once";
        if (problem != NULL) return app_refuse(refusal, PROBLEM_FIELD, name, "%s", problem);
    }
    return adds || fields->chosen != 0 ||
           app_refuse(refusal, PROBLEM_FIELD, "",
                      "nothing to change; give a name, ID, home directory or shell");
}

static struct str text_or_nothing(const struct value *body, const char *name) {
    const struct value *value = value_member(body, name);
    return value_kind(value) == VALUE_TEXT ? value_text(value) : (struct str){0};
}

struct unix_selector unix_selector_of(const struct value *object) {
    return (struct unix_selector){text_or_nothing(object, "user"), text_or_nothing(object, "group")};
}

// An owner who had an entry before gets its values back.
static bool begin_entry(struct store *store, const struct value *body, struct unix_entry *entry,
                        struct app_refusal *refusal) {
    struct unix_entry former;
    if (!find_owner(store, unix_selector_of(body), entry, refusal)) return false;
    int found = store_unix_latest(store, &entry->owner, &former, NULL);
    if (found == 1 && former.fields.is_group == entry->fields.is_group) entry->fields = former.fields;
    return was_read(found, refusal);
}

static bool set_default_name(struct unix_entry *entry, struct app_refusal *refusal) {
    char name[sizeof UNIX_GROUP_PREFIX + sizeof entry->label];
    (void)snprintf(name, sizeof name, "%s%s", entry->fields.is_group ? UNIX_GROUP_PREFIX : "", entry->label);
    for (char *at = name; *at != '\0'; at++) *at = (char)(*at == ' ' ? '-' : tolower((unsigned char)*at));
    const char *problem = unix_name_problem(str_of(name), entry->fields.is_group);
    if (problem == NULL) return str_copy(str_of(name), entry->fields.name, sizeof entry->fields.name);
    return app_refuse(refusal, PROBLEM_FIELD, "name", "%s; choose a Unix name (--name)", problem);
}

static bool set_defaults(struct member *node, struct unix_entry *entry, struct app_refusal *refusal) {
    struct unix_fields *fields = &entry->fields;
    if (fields->name[0] == '\0' && !set_default_name(entry, refusal)) return false;
    if (!fields->is_group && fields->home[0] == '\0')
        (void)snprintf(fields->home, sizeof fields->home, "/home/%s", fields->name);
    if (!fields->is_group && fields->shell[0] == '\0')
        (void)str_copy(STR("/bin/bash"), fields->shell, sizeof fields->shell);
    if (fields->number != 0 || !member_may_be_split(node)) return true;
    return app_refuse(
        refusal, PROBLEM_STORAGE, "id",
        "with survive, a node that is offline could assign the same ID; bring all nodes online, or "
        "choose an ID (--id)");
}

bool unix_prepare(struct store *store, struct member *node, const struct value *body, struct change *change,
                  struct buf *value, struct app_refusal *refusal) {
    struct unix_entry entry = {0};
    bool adds = change->kind == CHANGE_UNIX_ADD;
    if (change->kind == CHANGE_UNIX_DELETE) return true;
    if (value_kind(body) != VALUE_OBJECT)
        return app_refuse(refusal, PROBLEM_JSON, "", "the body must be a single JSON object");
    bool found =
        adds ? begin_entry(store, body, &entry, refusal) : unix_find(store, &change->member, &entry, refusal);
    if (!found || !read_fields(body, adds, &entry.fields, refusal) || !set_defaults(node, &entry, refusal))
        return false;
    if (unix_fields_encode(&entry.fields, value) != 0)
        return app_refuse(refusal, PROBLEM_BUSY, "", "the server is out of memory; try again later");
    change->member = entry.owner;
    change->value = buf_str(value);
    return true;
}

// --- responses ---------------------------------------------------------------------------------------------

bool unix_check_outcome(const struct answer *answer, struct app_refusal *refusal) {
    if (answer->outcome == OUTCOME_TAKEN)
        return app_refuse(refusal, PROBLEM_UNIX_TAKEN, answer->unix_field ? answer->unix_field : "", "%s",
                          answer->refusal);
    if (answer->outcome == OUTCOME_FULL)
        return app_refuse(refusal, PROBLEM_FULL, "id", "%s", answer->refusal);
    return answer->outcome != OUTCOME_ABSENT ||
           app_refuse(refusal, PROBLEM_NO_UNIX, "",
                      answer->kind == CHANGE_UNIX_ADD ? "this user or group has been deleted" : NO_ENTRY);
}

void unix_write(struct json_writer *json, const struct unix_entry *entry) {
    const struct unix_fields *fields = &entry->fields;
    json_put_uuid(json, "uuid", &entry->owner);
    json_put_text(json, fields->is_group ? "group" : "login", entry->label);
    json_put_text(json, "name", fields->name);
    json_put_int(json, "id", fields->number);
    if (!fields->is_group) {
        json_put_text(json, "home", fields->home);
        json_put_text(json, "shell", fields->shell);
    }
    if (fields->number < UNIX_NUMBER_FIRST)
        json_put_text(json, "warning",
                      "an ID below 20000 may belong to a host's own user, and hosts ignore it until you "
                      "run their setup script with --min-id");
}

void unix_write_result(struct json_writer *json, struct store *store, const struct answer *answer) {
    struct unix_entry entry = {0};
    json->failed |= store_unix_at(store, answer->clock, &entry, NULL) != 1;
    (void)str_copy(str_of(answer->account.login), entry.label, sizeof entry.label);
    unix_write(json, &entry);
}

static bool list_entry(const struct unix_entry *entry, void *context) {
    struct list_page *page = context;
    json_begin_object(&page->json, NULL);
    unix_write(&page->json, entry);
    json_end_object(&page->json);
    page->last = entry->fields.number;
    return true;
}

bool unix_list_entries(struct store *store, struct unix_selector selector, struct list_page *page,
                       struct app_refusal *refusal) {
    struct unix_entry selected = {0}, entry;
    bool all = selector.user.ptr == NULL && selector.group.ptr == NULL;
    if (!all && !find_owner(store, selector, &selected, refusal)) return false;
    int count = all ? store_unix_entries(store, page->last, page->limit, list_entry, page, NULL)
                    : store_unix_of(store, &selected.owner, &entry, NULL);
    // An imported account can have the UUID of a group.
    if (!all && count == 1 && entry.fields.is_group == selected.fields.is_group)
        (void)list_entry(&entry, page);
    list_page_end(page, all && count == (int)page->limit);
    return was_read(count, refusal);
}

static bool list_member(const struct account *account, const struct membership *membership, void *context) {
    struct list_page *page = context;
    json_begin_object(&page->json, NULL);
    json_put_uuid(&page->json, "uuid", &account->uuid);
    json_put_text(&page->json, "login", account->login);
    json_end_object(&page->json);
    page->last = membership->joined;
    return true;
}

struct admission {
    const struct uuid *group;
    bool admitted;
};

static bool note_admission(const struct app *app, void *context) {
    struct admission *admission = context;
    for (unsigned i = 0; (app->settings.flags & APP_UNIX) != 0 && i < app->settings.group_count; i++)
        admission->admitted |= uuid_equal(&app->settings.groups[i], admission->group);
    return !admission->admitted;
}

bool unix_list_missing(struct store *store, struct unix_selector selector, struct list_page *page,
                       struct app_refusal *refusal) {
    struct group group;
    struct admission admission = {.group = &group.uuid};
    if (selector.group.ptr == NULL)
        return app_refuse(refusal, PROBLEM_PARAMETER, "group", "name a group, as in ?group=devs");
    if (!find_group(store, selector.group, &group, refusal) ||
        !was_read(store_apps(store, 0, APPS_MOST, note_admission, &admission, NULL), refusal))
        return false;
    int count = store_unix_missing(store, &group, page->last, page->limit, list_member, page, NULL);
    list_page_end(page, count == (int)page->limit);
    json_put_bool(&page->json, "admitted", admission.admitted);
    return was_read(count, refusal);
}
