// Plans the updates of an import. See import_update.h.
#include "http/directory/import_update.h"

#include "http/call_answer.h"
#include "http/call_read.h"
#include "lists/line_check.h"

#include <string.h>

bool import_read_text(struct call *call, const char *name, char text[IMPORT_TEXT_SIZE]) {
    struct str value;
    bool found;
    if (!call_parameter(call, name, &found, &value)) return false;
    if (str_copy(value, text, IMPORT_TEXT_SIZE)) return true;
    call_problem(call, PROBLEM_PARAMETER, "the parameter must be at most 1023 bytes long", name);
    return false;
}

bool import_read_options(struct call *call, struct import_options *options) {
    if (!call_switch(call, "update", &options->update) ||
        !call_switch(call, "replace_groups", &options->replace_groups) ||
        !call_switch(call, "enable_listed", &options->enable_listed) ||
        !call_switch(call, "reassign", &options->reassign) ||
        !call_switch(call, "allow_self_registered", &options->allow_self_registered) ||
        !call_switch(call, "verified", &options->verified))
        return false;
    options->update |= options->replace_groups || options->enable_listed || options->reassign;
    return true;
}

struct list_source import_source(const char *file, const char *encoding, struct str text) {
    enum list_format format = list_format_of(file, LIST_ANY);
    return (struct list_source){.name = file,
                                .fd = -1,
                                .text = text,
                                .format = format == LIST_ANY ? LIST_CSV : format,
                                .encoding = encoding[0] ? encoding : NULL,
                                .chosen.moves = true};
}

// --- groups -------------------------------------------------------------------------------------------------

void import_scan_add(struct import_scan *scan, enum list_result result, const struct list_record *record) {
    const struct buf *names = &record->groups;
    if (result == LIST_WRONG || result == LIST_FAILED) scan->incomplete = true;
    if (result != LIST_RECORD) return;
    for (size_t at = 0; at < names->len; at += strlen(names->data + at) + 1) {
        struct login name;
        bool same;
        if (group_name_parse(str_of(names->data + at), &name, NULL) != 0) continue;
        if (scan->groups.places == 0) seen_init(&scan->groups);
        if (seen_add(&scan->groups, str_of(name.fold), STR(""), 1, &same) < 0) scan->incomplete = true;
    }
}

void import_scan_fini(struct import_scan *scan) {
    seen_fini(&scan->groups);
}

bool import_gains_group(struct store *store, const struct list_record *record,
                        const struct account *account) {
    const struct buf *names = &record->groups;
    for (size_t at = 0; at < names->len; at += strlen(names->data + at) + 1) {
        struct membership membership;
        struct group group;
        struct login name;
        if (group_name_parse(str_of(names->data + at), &name, NULL) != 0 ||
            store_group_named(store, name.fold, &group, NULL) != 1 ||
            store_membership(store, &group.uuid, &account->uuid, &membership, NULL) != 1)
            return true;
    }
    return false;
}

static bool lists_group(const struct list_record *record, const char *fold) {
    const struct buf *names = &record->groups;
    struct login name;
    for (size_t at = 0; at < names->len; at += strlen(names->data + at) + 1)
        if (group_name_parse(str_of(names->data + at), &name, NULL) == 0 && strcmp(name.fold, fold) == 0)
            return true;
    return false;
}

struct departures {
    const struct import_options *options;
    const struct import_scan *scan;
    const struct list_record *record;
    struct buf *leaving, *names;
    int status;
};

static bool add_departure(const struct group *group, const struct membership *membership, void *context) {
    struct departures *found = context;
    struct login name;
    (void)membership;
    if (group_name_parse(str_of(group->name), &name, NULL) != 0 || lists_group(found->record, name.fold))
        return true;
    if (!found->options->replace_groups && !seen_has(&found->scan->groups, str_of(name.fold))) return true;
    found->status = buf_append(found->leaving, &group->uuid, sizeof group->uuid) |
                    buf_printf(found->names, "%s%s", found->names->len > 0 ? ", " : "", group->name);
    return found->status == 0;
}

int import_groups_to_leave(struct store *store, const struct import_options *options,
                           const struct import_scan *scan, const struct list_record *record,
                           const struct account *account, struct buf *leaving, struct buf *names,
                           struct err *err) {
    struct departures found = {options, scan, record, leaving, names, 0};
    if (scan->groups.count == 0) return 0; // A file without groups says nothing about memberships.
    if (store_groups_of(store, &account->uuid, 0, ACCOUNT_GROUPS_MOST, add_departure, &found, err) < 0)
        return -1;
    return found.status == 0 ? 0 : err_set(err, ERR_MEMORY, "out of memory");
}

// --- the fields of an account -------------------------------------------------------------------------------

struct import_plan import_plan(const struct import_options *options, const struct list_record *record,
                               const struct account *account, bool gains_group) {
    struct str name = str_of(account->name), email = str_of(account->email);
    bool renames = line_renames(record, name);
    bool enables = account->disabled && line_enables(record, options->enable_listed);
    struct import_plan plan = {
        .disabled = record->disabled || (account->disabled && !enables),
        .new_owner = account->bot
                         ? line_takes_over_bot(record, name, email)
                         : line_changes_owner(record, name, email, account->disabled, gains_group || enables),
    };
    // Applications link accounts by verified address. If the name changes and the password stays, the address
    // could belong to somebody other than the person who knows that password.
    plan.may_verify = !renames;
    if (renames) plan.sets |= CHANGE_SETS_NAME;
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++)
        if (line_sets_attribute(record, each, user_list_get(str_of(account->attributes), each), renames))
            user_list_add(plan.attributes, each, user_list_get(str_of(record->attributes), each));
    if (plan.attributes[0]) plan.sets |= CHANGE_SETS_ATTRIBUTES;
    if (record->email.len > 0 && !str_equal_text(buf_str(&record->email), account->email))
        plan.sets |= CHANGE_SETS_EMAIL;
    if (plan.disabled != account->disabled) plan.sets |= CHANGE_SETS_DISABLED;
    if (plan.new_owner && account->admin)
        plan.refusal = "an import never gives an admin's account to another person; use another login";
    else if (plan.new_owner && !options->reassign)
        plan.refusal =
            "the account seems to belong to another person; use another login, delete the account, "
            "or reassign it";
    return plan;
}

bool import_verify_email(struct store *store, struct change *change, const struct account *owner,
                         struct seen *previewed, uint64_t line) {
    struct account other;
    bool same;
    if (change->verified || !change->email.text[0]) return true;
    bool taken = store_find_verified(store, change->email.fold, &other, NULL) == 1 &&
                 (owner == NULL || other.created != owner->created);
    if (!taken && previewed != NULL) {
        if (previewed->places == 0) seen_init(previewed);
        taken = seen_add(previewed, str_of(change->email.fold), STR(""), line, &same) != 0;
    }
    change->verified = !taken;
    return !taken;
}

bool import_plan_drop_attributes(struct import_plan *plan) {
    if (plan->sets != CHANGE_SETS_ATTRIBUTES) return false;
    plan->sets = 0;
    plan->attributes[0] = '\0';
    return true;
}

void import_plan_to_change(const struct import_plan *plan, const struct account *account, struct edit *edit) {
    struct change *change = &edit->proposal.change;
    memcpy(edit->attributes, plan->attributes, sizeof edit->attributes);
    struct change update = {.kind = CHANGE_MODIFY,
                            .expects = true,
                            .expected = account->version,
                            .uuid = account->uuid,
                            .sets = plan->sets,
                            .attributes = str_of(edit->attributes)};
    if (plan->sets & CHANGE_SETS_NAME) memcpy(update.name, change->name, sizeof update.name);
    if (plan->sets & CHANGE_SETS_DISABLED) update.disabled = plan->disabled;
    if (plan->sets & CHANGE_SETS_EMAIL) {
        update.email = change->email;
        update.verified = change->verified;
    }
    *change = update;
    secret_wipe(&update, sizeof update);
}

// Returns the separator that must precede the next part of a description.
static const char *separator(const struct buf *out) {
    return out->len > 0 ? "; " : "";
}

int import_describe(const struct change *change, const struct account *account, struct buf *out) {
    int status = 0;
    if (change->sets & CHANGE_SETS_NAME)
        status |= buf_printf(out, "the full name changes from \"%s\" to \"%s\", and the password is kept",
                             account->name, change->name);
    for (enum user_attribute each = 0; each < USER_ATTRIBUTE_COUNT; each++) {
        struct str value = user_list_get(change->attributes, each);
        if (value.len > 0 && !str_equal(value, user_list_get(str_of(account->attributes), each)))
            status |= buf_printf(out, "%sthe %s becomes \"%.*s\"", separator(out),
                                 user_attributes[each].label, (int)value.len, value.ptr);
    }
    if (change->sets & CHANGE_SETS_EMAIL)
        status |= buf_printf(out, "%sthe e-mail address becomes %s (%s)", separator(out), change->email.text,
                             change->verified ? "verified" : "not verified");
    if (change->sets & CHANGE_SETS_DISABLED)
        status |=
            buf_printf(out, "%sthe account is %s", separator(out), change->disabled ? "disabled" : "enabled");
    return status;
}
