// Lists that read little more than an index, for searches that examine many accounts or groups and return few.
//
// A *key* orders the entries of one kind. It is the `created` revision of an account or a group, and the number of an
// active Unix entry. Each list calls `each` until that returns false, and returns the number of calls, or -1 on error.
#pragma once

#include "store/directory/directory.h"

typedef bool key_callback(uint64_t key, void *context);

enum key_list {
    KEYS_ACCOUNTS,
    KEYS_GROUPS,
    KEYS_UNIX,
    // These three have an owner: the `created` revision of a group or an account.
    KEYS_MEMBERS,
    KEYS_GROUPS_OF,
    KEYS_UNIX_GROUPS_OF,
};
// Lists the keys above `after` in ascending order.
int store_key_list(struct store *store, enum key_list list, uint64_t owner, uint64_t after,
                   key_callback *each, void *context, struct err *err);

enum prefix_list { PREFIX_EMAIL, PREFIX_GROUP_NAME, PREFIX_UNIX_NAME };
// Lists the entries whose case-folded value starts with `prefix`, in the order of the values and not of the keys.
int store_keys_by_prefix(struct store *store, enum prefix_list list, struct str prefix, key_callback *each,
                         void *context, struct err *err);

// Lists keys above `after` in ascending order. They include every account whose login, full name or attribute has
// `prefix` at the start of a word, and some with similar names. Returns 1, or 0 without listing anything if the prefix
// has only accents or invisible characters, or -1. It is defined in search.c.
int store_keys_by_name(struct store *store, struct str prefix, uint64_t after, key_callback *each,
                       void *context, struct err *err);

// These return 1 if found, 0 if not, and -1 on error.
int store_account_at(struct store *store, uint64_t key, struct account *account, struct err *err);
int store_group_at(struct store *store, uint64_t key, struct group *group, struct err *err);

// Returns 1 if the account is in the group with this case-folded name, 0 if not, and -1 on error.
int store_is_member_of_named(struct store *store, uint64_t account, struct str fold, struct err *err);

struct member_query {
    uint64_t group, after; // keys
    bool unix_names;       // List Unix names instead of logins, and omit the members who have none.
    // All members qualify, or else those who are also in the group `other`, which may be nil.
    bool all_qualify;
    struct uuid other;
};
struct member_name {
    uint64_t key;
    struct str name; // It is valid during the callback.
    bool qualifies;  // It is false for a guest and a disabled account. With `unix_names`, a lapse counts too.
};
// Lists a group's members in the order of their keys.
int store_member_names(struct store *store, const struct member_query *query,
                       bool (*each)(const struct member_name *member, void *context), void *context,
                       struct err *err);
