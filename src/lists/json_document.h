// Where the people are in a file of JSON: one on each line, one value after the other, or somewhere inside one value,
// as Keycloak, Nextcloud and the answers of most interfaces have them.
//
//   {"realm": "harbour", "users": [ {"username": "ann", ...}, ... ], "clients": [...]}
//                                   └── a person ──────────┘
//   {"ann": {"user_id": "ann", ...}, ...}
#pragma once

#include "base/text.h"

#include <stdbool.h>

#define DOCUMENT_DEPTH 4u  // how deep a list may lie
#define DOCUMENT_NAME  16u // bytes of a name that count

enum document_kind {
    DOCUMENT_UNKNOWN, // more of it is needed to tell
    DOCUMENT_LINES,
    DOCUMENT_VALUES,
    DOCUMENT_INSIDE,
};

struct document {
    enum document_kind kind;
    bool keyed; // the outermost object has people as its members
    unsigned depth;
    bool quoted, escaped;
    struct {
        bool array;
        char name[DOCUMENT_NAME]; // of the member that it is
    } open[DOCUMENT_DEPTH + 1];
    char name[DOCUMENT_NAME]; // the text that came last
    size_t name_len;
};

// What it is, by its beginning. `last`: nothing more comes; `most`: bytes that a person may have.
void document_begin(struct document *document, struct str text, size_t most, bool last);
// Inside: how many bytes come before the next person. All: there is none in them.
size_t document_pass(struct document *document, struct str text);

// One value, with the commas and brackets before it. 0: it does not end here.
size_t document_measure(struct str text);
