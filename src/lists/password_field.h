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
    PASSWORD_PLACEHOLDER, // The value is "x", a reference such as "{SASL}ann@REALM", or similar.
    PASSWORD_LOCKED,      // The value marks a locked account, like "!$6$..." or "*LK*".
    PASSWORD_HASH,        // The value is a hash, possibly of a type that Herald cannot verify.
    PASSWORD_CLEAR,
};

// Classifies *value. Trims a hash, and removes a prefix such as "{CLEARTEXT}" from a clear-text password.
enum password_kind password_field_classify(struct str *value, enum password_column column);

// Returns true if the text starts with "{CLEARTEXT}", "{CLEAR}" or "{PLAIN}".
bool password_field_has_clear_scheme(struct str text);

// The shapes of digests without a scheme. A random password can have them too.
enum digest_shape {
    SHAPE_ORDINARY,
    SHAPE_DES,    // DES crypt. A quarter of all passwords with 13 letters and digits have this shape.
    SHAPE_DIGEST, // MD5 or SHA in hexadecimal or base 64, or a hash of MySQL or ASP.NET
};
enum digest_shape password_field_digest_shape(struct str text);
