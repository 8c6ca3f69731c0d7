// Decides how an imported record affects an existing account with the same login.
//
// A login can pass to another person: a pupil leaves and a new pupil gets the same login, or a visitor
// registers a teacher's login first. The previous owner's password must not give access to the new owner's
// groups.
#include "cli/import/work.h"

#include "lists/line_check.h"
#include "wire/change.h"

#include <string.h>

static bool is_disabled(const struct value *identity) {
    return value_is_true(value_member(identity, "disabled"));
}

static bool is_member(const struct value *identity, const char *name) {
    struct value_walk walk = value_walk(value_member(identity, "groups"));
    const struct value *group;
    struct login wanted, held;
    if (group_name_parse(str_of(name), &wanted, NULL) != 0) return false;
    while ((group = value_next(&walk)))
        if (group_name_parse(value_text(group), &held, NULL) == 0 && strcmp(held.fold, wanted.fold) == 0)
            return true;
    return false;
}

bool existing_gains_group(const struct import *import, const struct value *identity,
                          const struct slot *slot) {
    const struct buf *groups = &slot->record.groups;
    if (!work_has_groups(import, slot)) return false;
    for (size_t at = 0; at < groups->len; at += strlen(groups->data + at) + 1)
        if (!is_member(identity, groups->data + at)) return true;
    return false;
}

bool existing_is_renamed(const struct value *identity, const struct slot *slot) {
    return line_renames(&slot->record, value_member_text(identity, "name"));
}

bool existing_is_enabled(const struct import *import, const struct value *identity, const struct slot *slot) {
    const struct args *args = import->api.args;
    return args->update && is_disabled(identity) && line_enables(&slot->record, args->enable_listed);
}

bool existing_changes_owner(const struct import *import, const struct value *identity,
                            const struct slot *slot) {
    bool gains_access =
        existing_gains_group(import, identity, slot) || existing_is_enabled(import, identity, slot);
    struct str name = value_member_text(identity, "name"), email = value_member_text(identity, "email");
    if (value_is_true(value_member(identity, "bot"))) return line_takes_over_bot(&slot->record, name, email);
    return line_changes_owner(&slot->record, name, email, is_disabled(identity), gains_access);
}

// Applications link accounts by verified address. If the name changes and the password stays, the address could
// belong to somebody other than the person who knows that password.
bool existing_may_verify(const struct import *import, const struct value *identity, const struct slot *slot) {
    return import->source.verifies &&
           (!existing_is_renamed(identity, slot) || existing_changes_owner(import, identity, slot));
}

bool existing_verifies(const struct import *import, const struct value *identity, const struct slot *slot) {
    struct str email = buf_str(&slot->record.email);
    bool readdressed = email.len > 0 && !str_equal(value_member_text(identity, "email"), email);
    return existing_may_verify(import, identity, slot) && slot->record.verified &&
           (readdressed || !value_is_true(value_member(identity, "email_verified")));
}

void existing_note(struct import *import, const struct value *identity, const struct slot *slot) {
    const struct list_record *record = &slot->record;
    struct str login = buf_str(&record->login), none = {0};
    bool update = import->api.args->update;
    struct uuid held;
    if (uuid_parse(value_member_text(identity, "uuid"), &held) && line_has_other_uuid(record, &held))
        noted_add(&import->other_uuid, login, none);
    if (existing_gains_group(import, identity, slot)) noted_add(&import->joined, login, none);
    if (is_disabled(identity) && !record->disabled && !existing_is_enabled(import, identity, slot))
        noted_add(&import->still_disabled, login, none);
    if (import->api.is_admin && !is_disabled(identity) && record->disabled && !update)
        noted_add(&import->still_enabled, login, none);
    bool same_address = str_equal(value_member_text(identity, "email"), buf_str(&record->email));
    bool unverified = same_address ? !value_is_true(value_member(identity, "email_verified")) : update;
    if (unverified && !(update && existing_may_verify(import, identity, slot)))
        work_note_unverified(import, record);
}
