// Presents accounts and groups as directory entries, and decides which of them a client may see.
//
//   anonymous     the root DSE
//   a user        also the schema, the base, ou=people, ou=groups, the user's own entry, and the user's groups;
//                 `member` lists only that user
//   application   also all groups, and the users that it admits; `member` lists only those users
//
// An application needs APP_DIRECTORY for ou=people and ou=groups, and APP_UNIX for ou=unix (unix_subtree.h). A user who
// has bound below ou=unix sees no user or group but that entry, which nslcd reads to confirm the bind.
#pragma once

#include "ldap/dn.h"
#include "ldap/filter.h"
#include "store/directory/index_lists.h"
#include "store/directory/unix_entries.h"
#include "store/signin/apps.h"

// The directory as one client sees it. A database error or a lack of memory sets `failed`, and the functions
// below then return false. The caller must check `failed` before it trusts any result.
struct view {
    struct store *store;
    struct search_cache *cache; // of that store
    const struct dn_base *base;
    const struct app *app;       // the application that is bound, or NULL
    const struct account *user;  // the user who is bound, or NULL
    bool sees_people, sees_unix; // the subtrees that are open to the client
    bool
        is_former_host; // The client is anonymous, but has bound with a retired secret (store/signin/apps.h).
    bool failed;
    struct err err;
    struct buf value, normal; // scratch space
};

void view_free(struct view *view);
bool view_is_anonymous(const struct view *view);
bool view_sees_account(struct view *view, const struct account *account);
// The same for ou=people and ou=groups, where an application also sees lapsed users, so that their mail does not bounce.
bool view_sees_person(struct view *view, const struct account *account);
// Records the failure of a store function, and returns whether its result is positive.
bool view_found(struct view *view, int result);
// Records a lack of memory unless `rc` is 0, and returns whether it is 0.
bool view_allocated(struct view *view, int rc);

struct entry {
    enum dn_kind kind;
    union {
        struct account account;  // DN_USER
        struct group group;      // DN_GROUP
        struct unix_entry posix; // DN_UNIX_USER, DN_UNIX_GROUP
    };
    // A group needs its members (members.h) only to write MEMBER_ATTRIBUTES, and for filter.listed. Each line has a Unix
    // name, or a case-folded login with the escapes of a DN.
    struct str members;
};

#define MEMBER_ATTRIBUTES                                                                                    \
    (ATTRIBUTE_BIT(member) | ATTRIBUTE_BIT(uniqueMember) | ATTRIBUTE_BIT(unix_memberUid))
#define OR_USER_ATTRIBUTE(field, label, ldap, ...) | ATTRIBUTE_BIT(ldap)
#define LOGIN_ATTRIBUTES                           (ATTRIBUTE_BIT(uid) | ATTRIBUTE_BIT(cn))
#define NAME_ATTRIBUTES                            (LOGIN_ATTRIBUTES | ATTRIBUTE_BIT(displayName) USER_ATTRIBUTES(OR_USER_ATTRIBUTE))

// Loads the entry that a DN names, whether or not it is visible. Returns false if there is none.
bool entry_find(struct view *view, const struct dn_target *target, struct entry *entry);
// The same for a key (store/directory/index_lists.h), and for the UUID of a DN_USER or DN_GROUP.
bool entry_at(struct view *view, enum dn_kind kind, uint64_t key, struct entry *entry);
bool entry_with_uuid(struct view *view, enum dn_kind kind, const struct uuid *uuid, struct entry *entry);
uint64_t entry_key(const struct entry *entry);
// Loads the entry whose DN view->user has used to bind.
bool entry_of_client(struct view *view, struct entry *entry);
bool entry_is_visible(struct view *view, const struct entry *entry);

uint64_t entry_attributes(enum dn_kind kind); // Returns the attributes that such an entry can have.
// Returns whether the entry satisfies a term of the filter.
bool entry_satisfies(struct view *view, const struct entry *entry, const struct filter *filter,
                     const struct filter_node *term);
bool entry_has(struct view *view, const struct entry *entry, enum attribute attribute);
// Calls `each` with every value of the `selected` attributes, in the normal form in which filters compare it.
typedef void value_callback(enum attribute attribute, struct str value, void *context);
void entry_normal_values(struct view *view, const struct entry *entry, uint64_t selected,
                         value_callback *each, void *context);

void entry_write_dn(struct view *view, const struct entry *entry, struct buf *out);
// Appends the search result for the request `id`, with those of the `selected` attributes that have values.
void entry_write(struct view *view, const struct entry *entry, struct codec *codec, int id, uint64_t selected,
                 bool types_only, struct buf *out);
