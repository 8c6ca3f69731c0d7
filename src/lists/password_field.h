// Classifies the value in a password or hash field of a user list.
//
// Many exports put something other than a password there. A value that is mistaken for a password admits anybody who
// can guess or has seen that value, so every reader of lists uses these rules.
#pragma once

#include "base/text.h"

enum password_column {
    PASSWORD_COLUMN_PLAIN, // The column should contain only clear-text passwords.
    PASSWORD_COLUMN_MIXED, // The column contains passwords or hashes, like userPassword in LDAP.
    PASSWORD_COLUMN_HASH,  // The column contains only hashes.
};

enum password_kind {
    PASSWORD_EMPTY,
    PASSWORD_PLACEHOLDER, // The value is "x", a locked hash, a reference such as "{SASL}ann@REALM", or similar.
    PASSWORD_HASH,        // The value is a hash, possibly of a type that Herald cannot verify.
    PASSWORD_CLEAR,
};

// Classifies *value. Trims a hash, and removes a prefix such as "{CLEARTEXT}" from a clear-text password.
enum password_kind password_field_classify(struct str *value, enum password_column column);

// Returns true if the text has the length and the digits of a hexadecimal MD5, SHA-1 or SHA-256 digest.
bool password_field_may_be_digest(struct str text);
