// The directory's schema: attribute types, object classes, and the normal form in which values are compared.
// The entry cn=subschema is generated from the same tables that searches use.
#pragma once

#include "base/buf.h"
#include "ldap/valueless.h"

enum syntax {
    SYNTAX_STRING,
    // A person's name or title, which is compared in NFKC. Logins, addresses and group names are not, because two of them
    // can differ only in the width of a letter, and applications grant access by them.
    SYNTAX_PROSE,
    SYNTAX_DN,
    SYNTAX_OID,
    SYNTAX_TIME,
    SYNTAX_UUID,
    SYNTAX_INTEGER,
    SYNTAX_ID, // a UID or GID
    SYNTAX_OCTETS,
    SYNTAX_ATTRIBUTE_TYPE,
    SYNTAX_OBJECT_CLASS,
};

// Operational attributes describe an entry or the server. Clients get them only on request.
enum attribute_usage { USAGE_USER, USAGE_ENTRY, USAGE_SERVER };

// Each row has the name, an alias, the OID, the syntax and the usage.
#define ATTRIBUTES(X)                                                                                        \
    X(objectClass, NULL, "2.5.4.0", OID, USER)                                                               \
    X(uid, "userid", "0.9.2342.19200300.100.1.1", STRING, USER)                                              \
    X(cn, "commonName", "2.5.4.3", STRING, USER)                                                             \
    X(ou, "organizationalUnitName", "2.5.4.11", STRING, USER)                                                \
    X(dc, "domainComponent", "0.9.2342.19200300.100.1.25", STRING, USER)                                     \
    X(o, "organizationName", "2.5.4.10", STRING, USER)                                                       \
    X(displayName, NULL, "2.16.840.1.113730.3.1.241", PROSE, USER)                                           \
    X(givenName, "gn", "2.5.4.42", PROSE, USER)                                                              \
    X(sn, "surname", "2.5.4.4", PROSE, USER)                                                                 \
    X(title, NULL, "2.5.4.12", PROSE, USER)                                                                  \
    X(mail, "rfc822Mailbox", "0.9.2342.19200300.100.1.3", STRING, USER)                                      \
    X(memberOf, NULL, "1.2.840.113556.1.2.102", DN, USER)                                                    \
    X(member, NULL, "2.5.4.31", DN, USER)                                                                    \
    X(uniqueMember, NULL, "2.5.4.50", DN, USER)                                                              \
    X(entryDN, NULL, "1.3.6.1.1.20", DN, ENTRY)                                                              \
    X(entryUUID, NULL, "1.3.6.1.1.16.4", UUID, ENTRY)                                                        \
    X(createTimestamp, NULL, "2.5.18.1", TIME, ENTRY)                                                        \
    X(modifyTimestamp, NULL, "2.5.18.2", TIME, ENTRY)                                                        \
    X(subschemaSubentry, NULL, "2.5.18.10", DN, ENTRY)                                                       \
    X(attributeTypes, NULL, "2.5.21.5", ATTRIBUTE_TYPE, ENTRY)                                               \
    X(objectClasses, NULL, "2.5.21.6", OBJECT_CLASS, ENTRY)                                                  \
    X(namingContexts, NULL, "1.3.6.1.4.1.1466.101.120.5", DN, SERVER)                                        \
    X(supportedLDAPVersion, NULL, "1.3.6.1.4.1.1466.101.120.15", INTEGER, SERVER)                            \
    X(supportedControl, NULL, "1.3.6.1.4.1.1466.101.120.13", OID, SERVER)                                    \
    X(supportedExtension, NULL, "1.3.6.1.4.1.1466.101.120.7", OID, SERVER)                                   \
    X(supportedFeatures, NULL, "1.3.6.1.4.1.4203.1.3.5", OID, SERVER)

// Only the entries below ou=unix have these attributes. Elsewhere the same names are valueless or unknown.
#define UNIX_ATTRIBUTES(X)                                                                                   \
    X(uidNumber, NULL, "1.3.6.1.1.1.1.0", ID, USER)                                                          \
    X(gidNumber, NULL, "1.3.6.1.1.1.1.1", ID, USER)                                                          \
    X(gecos, NULL, "1.3.6.1.1.1.1.2", PROSE, USER)                                                           \
    X(homeDirectory, NULL, "1.3.6.1.1.1.1.3", STRING, USER)                                                  \
    X(loginShell, NULL, "1.3.6.1.1.1.1.4", STRING, USER)                                                     \
    X(memberUid, NULL, "1.3.6.1.1.1.1.12", STRING, USER)                                                     \
    X(sshPublicKey, NULL, "1.3.6.1.4.1.24552.500.1.1.1.13", OCTETS, USER)

enum attribute {
#define ATTRIBUTE_ENUM(name, ...) ATTRIBUTE_##name,
#define UNIX_ENUM(name, ...)      ATTRIBUTE_unix_##name,
    ATTRIBUTES(ATTRIBUTE_ENUM) UNIX_ATTRIBUTES(UNIX_ENUM) VALUELESS_ATTRIBUTES(ATTRIBUTE_ENUM)
#undef UNIX_ENUM
#undef ATTRIBUTE_ENUM
        ATTRIBUTE_UNKNOWN // also the number of attributes
};

#define ATTRIBUTE_BIT(name) (UINT64_C(1) << ATTRIBUTE_##name) // A set of attributes is a uint64_t.
uint64_t attribute_bit(enum attribute attribute);             // 0 for a valueless or unknown attribute
bool attribute_is_valueless(enum attribute attribute);
// Returns whether terms with the attribute are Undefined: it is unknown, or it is valueless although other servers
// would have a value for the same user or group. A FALSE term would let every entry pass its negation.
bool attribute_is_undefined(enum attribute attribute);

// Finds an attribute by name or alias in any case, or by OID. `in_unix` includes UNIX_ATTRIBUTES.
enum attribute attribute_find(struct str description, bool in_unix);
struct str attribute_name(enum attribute attribute);
enum syntax attribute_syntax(enum attribute attribute);
// Returns the attributes that one item of a search's attribute list selects: a name, "*" or "+".
uint64_t attribute_selection(struct str item, bool in_unix);

enum match_kind { MATCH_EQUALITY = 1, MATCH_ORDERING = 2, MATCH_SUBSTRINGS = 4 };
bool attribute_supports(enum attribute attribute, enum match_kind kind); // false if attribute_is_undefined

// Append definitions in the format of RFC 4512. They return -1 when out of memory.
int attribute_describe(enum attribute attribute, struct buf *out);
int object_class_describe(unsigned index, struct buf *out);
unsigned object_class_count(bool with_unix);

// The result of normalizing. After a failure, the output buffer may have grown.
enum normalized { NORMALIZED, NORMALIZED_INVALID, NORMALIZED_NO_MEMORY };

enum { TRIM_START = 1, TRIM_END = 2 };
// Appends the text case-folded and in NFC, with each run of any spaces reduced to a plain one. `trim` names the ends at which
// spaces are removed.
enum normalized string_normalize(struct str text, unsigned trim, struct buf *out);
// Does the same for a part of the attribute's value, but in NFKC for SYNTAX_PROSE.
enum normalized substring_normalize(enum attribute attribute, struct str text, unsigned trim,
                                    struct buf *out);
// Appends a form of the value that can be compared and ordered bytewise.
enum normalized attribute_normalize(enum attribute attribute, struct str value, struct buf *out);

#define TIMESTAMP_SIZE 16 // "20260131235959Z" and the terminator
// Formats a Generalized Time. Returns false if the year does not have four digits.
bool timestamp_format(int64_t unix_s, char text[TIMESTAMP_SIZE]);
