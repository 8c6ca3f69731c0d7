// Applies the changes of Unix accounts and groups. See wire/unix_change.h and unix_entries.h.
#include "store/directory/unix_entries.h"
#include "store/signin/signin_private.h"

#include <string.h>

#define RESERVED(what, option)                                                                               \
    "the " what                                                                                              \
    " is reserved, because another user or group had it and may still own files; choose another, or "        \
    "give this one explicitly (" option ")"

static const struct claim {
    unsigned field;
    const char *name, *in_use, *reserved;
} claims[] = {
    {UNIX_NAME, "name", "another user or group has this Unix name; choose another (--name)",
     RESERVED("Unix name", "--name")},
    {UNIX_NUMBER, "id", "another user or group has this ID; choose another (--id)", RESERVED("ID", "--id")},
    {UNIX_HOME, "home", NULL, RESERVED("home directory", "--home")}, // An admin may let users share a home.
};

static int find_claimant(struct store *store, unsigned field, const struct unix_fields *fields,
                         struct unix_entry *other, struct err *err) {
    if (field == UNIX_NAME)
        return unix_find_by_text(store, STATEMENT_UNIX_LATEST_NAMED, str_of(fields->name), other, err);
    if (field == UNIX_NUMBER)
        return unix_find_by_number(store, STATEMENT_UNIX_LATEST_NUMBERED, fields->number, other, err);
    return fields->is_group
               ? 0
               : unix_find_by_text(store, STATEMENT_UNIX_LATEST_AT_HOME, str_of(fields->home), other, err);
}

// Checks that the entry takes no value from another owner, except for the `chosen` values that are only reserved.
static enum outcome check_claims(struct store *store, const struct unix_entry *entry, unsigned chosen,
                                 struct answer *answer, struct err *err) {
    for (const struct claim *claim = claims; claim < claims + sizeof claims / sizeof *claims; claim++) {
        struct unix_entry other;
        int found = find_claimant(store, claim->field, &entry->fields, &other, err);
        if (found < 0) return OUTCOME_FAILED;
        if (found == 0 || uuid_equal(&other.owner, &entry->owner)) continue;
        bool in_use = other.holder != 0 && claim->in_use != NULL;
        if (!in_use && (chosen & claim->field) != 0) continue;
        answer->unix_field = claim->name;
        return answer_refuse(answer, OUTCOME_TAKEN, in_use ? claim->in_use : claim->reserved);
    }
    return OUTCOME_DONE;
}

static enum outcome take_number(struct store *store, uint32_t *number, struct answer *answer,
                                struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_UNIX_FREE_NUMBER);
    int found = row_next(&row, err);
    uint64_t next = found == 1 ? row_natural(&row, 0) : 0;
    row_end(&row);
    if (found < 0) return OUTCOME_FAILED;
    if (next < UNIX_NUMBER_FIRST || next > UNIX_NUMBER_LAST)
        return answer_refuse(answer, OUTCOME_FULL,
                             "the automatic IDs from 20000 to 59999 are used up; choose an ID (--id)");
    *number = (uint32_t)next;
    return STORE_RUN(store, STATEMENT_UNIX_NUMBER_TAKE, err, AS_NATURAL(next)) == 0 ? OUTCOME_DONE
                                                                                    : OUTCOME_FAILED;
}

static int find_holder(struct store *store, struct unix_entry *entry, struct err *err) {
    struct account account;
    struct group group;
    bool is_group = entry->fields.is_group;
    int found = is_group ? store_group(store, &entry->owner, &group, err)
                         : store_find_uuid(store, &entry->owner, &account, NULL, err);
    if (found != 1) return found;
    entry->holder = is_group ? group.created : account.created;
    (void)str_copy(str_of(is_group ? group.name : account.login), entry->label, sizeof entry->label);
    return 1;
}

static enum outcome complete_new(struct store *store, struct unix_entry *entry, struct answer *answer,
                                 struct err *err) {
    int exists = store_unix_of(store, &entry->owner, &(struct unix_entry){0}, err);
    if (exists < 0) return OUTCOME_FAILED;
    if (exists == 1)
        return answer_refuse(answer, OUTCOME_TAKEN,
                             "this user or group already has a Unix name; modify it instead");
    enum outcome outcome = outcome_of(find_holder(store, entry, err), OUTCOME_ABSENT);
    if (outcome == OUTCOME_DONE) outcome = check_claims(store, entry, entry->fields.chosen, answer, err);
    if (outcome == OUTCOME_DONE && entry->fields.number == 0)
        outcome = take_number(store, &entry->fields.number, answer, err);
    return outcome;
}

int unix_entry_end(struct store *store, uint64_t holder, struct err *err) {
    return STORE_RUN(store, STATEMENT_UNIX_END, err, AS_NATURAL(holder));
}

// Ends the owner's active entry, and copies it to `entry` except for the chosen fields.
static enum outcome succeed_active(struct store *store, struct unix_entry *entry, struct answer *answer,
                                   struct err *err) {
    const struct unix_entry wanted = *entry;
    const struct unix_fields *from = &wanted.fields;
    enum outcome outcome = outcome_of(store_unix_of(store, &wanted.owner, entry, err), OUTCOME_ABSENT);
    if (outcome != OUTCOME_DONE) return outcome;
    if (from->chosen & UNIX_NUMBER) entry->fields.number = from->number;
    if (from->chosen & UNIX_NAME) memcpy(entry->fields.name, from->name, sizeof from->name);
    if (from->chosen & UNIX_HOME) memcpy(entry->fields.home, from->home, sizeof from->home);
    if (from->chosen & UNIX_SHELL) memcpy(entry->fields.shell, from->shell, sizeof from->shell);
    outcome = check_claims(store, entry, UNIX_FIELDS_ALL, answer, err);
    return outcome == OUTCOME_DONE && unix_entry_end(store, entry->holder, err) != 0 ? OUTCOME_FAILED
                                                                                     : outcome;
}

enum outcome apply_unix(struct store *store, const struct change *change, struct answer *answer,
                        struct err *err) {
    struct unix_entry entry = {.owner = change->member};
    bool deletes = change->kind == CHANGE_UNIX_DELETE;
    enum outcome outcome = OUTCOME_DONE;
    if (!person_allows(change) || (!deletes && !unix_fields_decode(change->value, &entry.fields)))
        return OUTCOME_FORBIDDEN;
    if (change->kind == CHANGE_UNIX_ADD) outcome = complete_new(store, &entry, answer, err);
    if (change->kind == CHANGE_UNIX_MODIFY || deletes) outcome = succeed_active(store, &entry, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    (void)str_copy(str_of(entry.label), answer->account.login, sizeof answer->account.login);
    (void)str_copy(str_of(entry.fields.name), answer->account.name, sizeof answer->account.name);
    answer->unix_number = entry.fields.number;
    int rc = STORE_RUN(store, STATEMENT_UNIX_APPEND, err, AS_NATURAL(store->meta.clock + 1),
                       AS_NATURAL(deletes ? 0 : entry.holder), AS_ID(&entry.owner),
                       AS_NATURAL(entry.fields.is_group), AS_NATURAL(entry.fields.number),
                       AS_TEXT(entry.fields.name), AS_TEXT(entry.fields.home), AS_TEXT(entry.fields.shell),
                       AS_NATURAL(change->kind == CHANGE_UNIX_RETIRE));
    return rc == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}
