// The users and groups below ou=unix, in the schema of RFC 2307. A Unix account appears twice: as a user, and as its
// private group, which lists no members.
//
// The entries have no modifyTimestamp. SSSD would skip a group whose timestamp is unchanged, although its visible members
// also depend on their accounts. Groups list names and not DNs, which a client would look up one by one.
#pragma once

#include "ldap/entries.h"

#define UNIX_OF_GROUP (ATTRIBUTE_BIT(cn) | ATTRIBUTE_BIT(unix_gidNumber) | ATTRIBUTE_BIT(unix_memberUid))
#define UNIX_OF_USER                                                                                         \
    (ATTRIBUTE_BIT(uid) | ATTRIBUTE_BIT(cn) | UNIX_NUMBERS | ATTRIBUTE_BIT(unix_homeDirectory) |             \
     ATTRIBUTE_BIT(unix_loginShell) | ATTRIBUTE_BIT(unix_gecos) | ATTRIBUTE_BIT(unix_sshPublicKey))
#define UNIX_NUMBERS (ATTRIBUTE_BIT(unix_uidNumber) | ATTRIBUTE_BIT(unix_gidNumber))

bool unix_entry_is_visible(struct view *view, const struct entry *entry);
// Finds the user with this Unix name. Returns false unless the client may see the user.
bool unix_find_user(struct view *view, struct str name, struct unix_entry *user);
bool unix_has_member(struct view *view, const struct unix_entry *group, struct str name);
// Appends the values of one of the attributes above, except memberUid, separated by newlines.
void unix_write_values(struct view *view, const struct entry *entry, enum attribute attribute,
                       struct buf *out);
