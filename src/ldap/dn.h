// Distinguished names (RFC 4514), and the layout of the directory:
//
//   ""                  the root DSE
//   cn=subschema
//   BASE ─┬─ ou=people ─── uid=LOGIN
//         ├─ ou=groups ─── cn=NAME
//         ├─ ou=unix ─┬─ ou=users ──── uid=NAME
//         │           └─ ou=groups ─── cn=NAME
//         └─ ou=apps ───── cn=NAME     only for binding; these are not entries
#pragma once

#include "ldap/attributes.h"

#define DN_BASE_MAX 255 // bytes
#define DN_SCHEMA   "cn=subschema"

// Appends the normal form of a DN, in which equal names have equal bytes. Attribute types have their first name,
// and values are unescaped and normalized. The separators are bytes that UTF-8 never contains. Spaces around
// separators are accepted, because many configurations have them.
enum normalized dn_normalize(struct str dn, struct buf *out);

// Appends an attribute value with the escapes that a DN needs. Returns -1 when out of memory.
int dn_escape(struct str value, struct buf *out);

struct dn_base {
    char text[DN_BASE_MAX + 1]; // as configured
    struct buf normal;
    enum attribute attribute; // of its first component: dc, o or ou
    struct str value;         // of its first component; points into `normal`
};

// Returns false, with nothing to free, if the text is not a valid base or memory runs out.
bool dn_base_init(struct dn_base *base, const char *text);
void dn_base_fini(struct dn_base *base);

enum dn_kind {
    DN_NOTHING,
    DN_ROOT,
    DN_SUBSCHEMA,
    DN_BASE,
    DN_PEOPLE,
    DN_GROUPS,
    DN_USER,
    DN_GROUP,
    DN_APP,
    // The remaining kinds form the subtree ou=unix.
    DN_UNIX,
    DN_UNIX_USERS,
    DN_UNIX_GROUPS,
    DN_UNIX_USER,
    DN_UNIX_GROUP,
};

struct dn_target {
    enum dn_kind kind;
    struct str name;        // of a user, group or application: case-folded, and without NUL bytes
    enum dn_kind container; // the nearest entry above it that can have children
};

// Finds the place of a normalized DN in the layout. The name points into `normal`.
struct dn_target dn_locate(const struct dn_base *base, struct str normal);
// The same for binds and memberships, which also accept lldap's cn=LOGIN,ou=people and uid=NAME,ou=groups.
struct dn_target dn_locate_with_aliases(const struct dn_base *base, struct str normal);

// Appends the DN of an entry. `name` is used for users, groups and applications. Returns -1 when out of memory.
int dn_write(const struct dn_base *base, enum dn_kind kind, struct str name, struct buf *out);
