// User attributes: optional texts of an account, which the database keeps in one table with a row for each value.
// They have the same audience as the full name.
//
// Changes, accounts and import records all carry them as a *list*, which has one line for each attribute:
//
//   first_name=Nora
//   last_name=van der Veen
//
// In a change, an empty value removes the attribute. An account's list has no empty values.
#pragma once

#include "base/buf.h"

// This says who may set an attribute. Whoever creates an account may also give it the parts of its name.
enum user_writer { USER_WRITER_ADMINS, USER_WRITER_OWNER_OR_ADMINS };

// The columns are the JSON field, which also names the value in the database; the label for messages; the LDAP
// attribute; the claim of the scope `profile`, or ""; the permitted writers; and whether it is a part of the full name. Add new
// rows at the end, with a new batch level (batch_level_for).
#define USER_ATTRIBUTES(X)                                                                                   \
    X(first_name, "first name", givenName, "given_name", USER_WRITER_ADMINS, true)                           \
    X(last_name, "last name", sn, "family_name", USER_WRITER_ADMINS, true)                                   \
    X(job_title, "job title", title, "", USER_WRITER_ADMINS, false)

#define USER_CLAIM_WORD(field, label, ldap, claim, ...) " " claim
#define USER_CLAIMS                                     USER_ATTRIBUTES(USER_CLAIM_WORD) // all claims, each after a space

enum user_attribute {
#define USER_ATTRIBUTE_ENUM(field, ...) USER_##field,
    USER_ATTRIBUTES(USER_ATTRIBUTE_ENUM)
#undef USER_ATTRIBUTE_ENUM
        USER_ATTRIBUTE_COUNT
};

struct user_attribute_row {
    const char *field, *label, *claim;
    enum user_writer writer;
    bool part_of_name;
};
extern const struct user_attribute_row user_attributes[USER_ATTRIBUTE_COUNT];

#define USER_FIELD_MAX 15  // bytes of a JSON field
#define USER_VALUE_MAX 256 // bytes of a value
#define USER_LIST_SIZE (USER_ATTRIBUTE_COUNT * (USER_FIELD_MAX + USER_VALUE_MAX + 2) + 1)

// Returns the attribute with this JSON field, or USER_ATTRIBUTE_COUNT.
enum user_attribute user_attribute_named(struct str field);
// Returns true for at most USER_VALUE_MAX bytes of UTF-8 without control characters.
bool user_value_is_valid(struct str value);
struct str user_value_trim(struct str value); // Removes the spaces at both ends.

// Returns true if the list has only complete lines with known attributes, in the order of USER_ATTRIBUTES, and if their
// values are valid and trimmed.
bool user_list_is_valid(struct str list);
// Appends a line to a terminated list. The value must be valid, and the list must not have the attribute yet.
void user_list_add(char list[USER_LIST_SIZE], enum user_attribute attribute, struct str value);
// Returns the value, which points into the list. Its pointer is NULL if the list has no line for the attribute.
struct str user_list_get(struct str list, enum user_attribute attribute);
// Returns the bit `1 << attribute` for each line.
unsigned user_list_bits(struct str list);
// Appends `,"FIELD":"VALUE"` for each value that is not empty. Returns -1 if out of memory.
int user_list_write_json(struct buf *out, struct str list);

// The texts from which applications learn a user's names.
struct user_names {
    const char *login, *full_name, *attributes;
};

// Returns the full name without surrounding spaces, or the login if there is no full name.
struct str user_display_name(const struct user_names *user);
// Returns the value that LDAP and OpenID Connect give to applications, which is empty if there is none. A first or last
// name that is not stored is taken from the display name. If that name begins or ends with the other, stored part, the
// result is its remainder. Otherwise its last word is the last name, and the words before it are the first name.
struct str user_attribute_for_apps(const struct user_names *user, enum user_attribute attribute);
// Writes the first and the last name of the list as a full name, which is shortened if it does not fit.
void user_list_join_name(struct str list, char *full_name, size_t capacity);
