// Reads Unix accounts and groups. See unix_entries.h.
#include "store/directory/unix_entries.h"

#include "store/signin/signin_private.h"

static int next_entry(struct row *row, struct unix_entry *entry, struct err *err) {
    struct unix_fields *fields = &entry->fields;
    int found = row_next(row, err);
    if (found != 1) return found;
    *entry = (struct unix_entry){
        .holder = row_natural(row, 0),
        .fields = {.is_group = row_number(row, 2) != 0, .number = (uint32_t)row_natural(row, 3)},
        .disabled = row_number(row, 9) != 0,
        .guest = row_number(row, 10) != 0};
    bool whole = row_id(row, 1, &entry->owner) && row_text(row, 4, fields->name, sizeof fields->name) &&
                 row_text(row, 5, fields->home, sizeof fields->home) &&
                 row_text(row, 6, fields->shell, sizeof fields->shell) &&
                 row_text(row, 7, entry->label, sizeof entry->label) &&
                 row_text(row, 8, entry->full_name, sizeof entry->full_name);
    return whole ? 1 : row_damaged(row, err);
}

static int only_entry(struct row row, struct unix_entry *entry, struct err *err) {
    int found = next_entry(&row, entry, err);
    row_end(&row);
    return found;
}

int unix_find_by_text(struct store *store, enum statement which, struct str text, struct unix_entry *entry,
                      struct err *err) {
    struct row row = ROW_BEGIN(store, which, AS_STR(text));
    return only_entry(row, entry, err);
}

int unix_find_by_number(struct store *store, enum statement which, uint64_t number, struct unix_entry *entry,
                        struct err *err) {
    struct row row = ROW_BEGIN(store, which, AS_NATURAL(number));
    return only_entry(row, entry, err);
}

int store_unix_of(struct store *store, const struct uuid *owner, struct unix_entry *entry, struct err *err) {
    return only_entry(ROW_BEGIN(store, STATEMENT_UNIX_OF, AS_ID(owner)), entry, err);
}

int store_unix_named(struct store *store, struct str name, struct unix_entry *entry, struct err *err) {
    return unix_find_by_text(store, STATEMENT_UNIX_NAMED, name, entry, err);
}

int store_unix_numbered(struct store *store, uint64_t number, struct unix_entry *entry, struct err *err) {
    return number <= UINT32_MAX ? unix_find_by_number(store, STATEMENT_UNIX_NUMBERED, number, entry, err) : 0;
}

int store_unix_latest(struct store *store, const struct uuid *owner, struct unix_entry *entry,
                      struct err *err) {
    return only_entry(ROW_BEGIN(store, STATEMENT_UNIX_LATEST_OF, AS_ID(owner)), entry, err);
}

int store_unix_at(struct store *store, uint64_t revision, struct unix_entry *entry, struct err *err) {
    return unix_find_by_number(store, STATEMENT_UNIX_AT, revision, entry, err);
}

int store_unix_is_recorded(struct store *store, const struct unix_entry *entry, struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_UNIX_RECORDED, AS_ID(&entry->owner), AS_NATURAL(entry->fields.number),
                  AS_TEXT(entry->fields.name), AS_TEXT(entry->fields.home));
    return row_exists(&row, err);
}

int store_unix_entries(struct store *store, uint64_t after, unsigned limit,
                       bool (*each)(const struct unix_entry *entry, void *context), void *context,
                       struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_UNIX_ENTRIES, AS_NATURAL(after), AS_NATURAL(limit));
    struct unix_entry entry;
    int count = 0, more;
    while ((more = next_entry(&row, &entry, err)) == 1) {
        count++;
        if (!each(&entry, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_unix_missing(struct store *store, const struct group *group, uint64_t after, unsigned limit,
                       member_callback *each, void *context, struct err *err) {
    return give_members(ROW_BEGIN(store, STATEMENT_UNIX_MISSING, AS_NATURAL(group->created),
                                  AS_NATURAL(after), AS_NATURAL(limit)),
                        each, context, err);
}
