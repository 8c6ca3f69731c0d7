// Locates the user objects in a JSON file. They can be one per line, consecutive values, or nested in one
// value, as in the exports of Keycloak and Nextcloud and in most API responses.
//
//   {"realm": "harbour", "users": [ {"username": "ann", ...}, ... ], "clients": [...]}
//                                   └── a user ────────────┘
//   {"ann": {"user_id": "ann", ...}, ...}
#pragma once

#include "base/text.h"

#include <stdbool.h>

#define DOCUMENT_DEPTH 4u  // maximum nesting depth of a user list
#define DOCUMENT_NAME  16u // significant bytes of a field name

enum document_kind {
    DOCUMENT_UNKNOWN, // more input is needed to decide
    DOCUMENT_LINES,
    DOCUMENT_VALUES,
    DOCUMENT_INSIDE,
    DOCUMENT_COMMENTED, // A comment precedes one of the last two layouts, so the file cannot be read.
};

struct document {
    enum document_kind kind;
    bool keyed; // the values of the outermost object are users
    unsigned depth;
    bool quoted, escaped;
    struct {
        bool array;
        char name[DOCUMENT_NAME]; // the field that holds this array or object
    } open[DOCUMENT_DEPTH + 1];
    char name[DOCUMENT_NAME]; // the most recent string
    size_t name_len;
};

// Detects the layout from the start of the file. `last` means that no more input follows. `most` is the
// maximum size of one user in bytes.
void document_begin(struct document *document, struct str text, size_t most, bool last);
// For DOCUMENT_INSIDE, returns the number of bytes before the next user, or text.len if the text has no user.
size_t document_pass(struct document *document, struct str text);

// Returns the length of one value, including the commas and brackets before it, or 0 if the value is
// incomplete.
size_t document_measure(struct str text);
