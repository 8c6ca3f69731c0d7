// Queries for Unix accounts and groups. wire/unix_change.h describes the changes.
//
// An entry gives an account or a group, its owner, a name and a number. An account's entry also stands for its private
// group, so all entries share one set of names and numbers. Files on the hosts outlive an entry. Its name, number and
// home therefore stay reserved for the owner, and pass to another owner only if an admin chooses them.
//
// Lookups return 1 if found, 0 if not, and -1 on error, and lists work as in store.h.
#pragma once

#include "store/directory/directory.h"
#include "wire/unix_change.h"

struct unix_entry {
    struct uuid owner;
    struct unix_fields fields;
    // The remaining fields describe the owner. They are zero unless the entry is active.
    uint64_t holder;                 // its `created`
    char label[LOGIN_MAX_BYTES + 1]; // its login, or the group's name
    char full_name[CHANGE_NAME_MAX + 1];
    bool disabled, guest;
};

// These find active entries only.
int store_unix_of(struct store *store, const struct uuid *owner, struct unix_entry *entry, struct err *err);
int store_unix_named(struct store *store, struct str name, struct unix_entry *entry, struct err *err);
int store_unix_numbered(struct store *store, uint64_t number, struct unix_entry *entry, struct err *err);

// Finds the owner's active entry, or else its most recent one. Values that a merge has reserved come last.
int store_unix_latest(struct store *store, const struct uuid *owner, struct unix_entry *entry,
                      struct err *err);
// Finds the entry as the change with this revision left it.
int store_unix_at(struct store *store, uint64_t revision, struct unix_entry *entry, struct err *err);
// Returns 1 if the owner has or had an entry with the same name, number and home, 0 if not, and -1 on error.
int store_unix_is_recorded(struct store *store, const struct unix_entry *entry, struct err *err);

// Lists the active entries with a number above `after`, by number.
int store_unix_entries(struct store *store, uint64_t after, unsigned limit,
                       bool (*each)(const struct unix_entry *entry, void *context), void *context,
                       struct err *err);
// Like store_members, for the members who have no entry.
int store_unix_missing(struct store *store, const struct group *group, uint64_t after, unsigned limit,
                       member_callback *each, void *context, struct err *err);
