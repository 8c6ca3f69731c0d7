// Records each login of an import file with its line number, to detect duplicates.
#pragma once

#include "base/secret.h"

#include <stdbool.h>
#include <stdint.h>

// An entry of the hash table. It takes 24 bytes, so a million logins need at most 48 MiB.
struct seen_login {
    uint64_t login, record; // digests of the login and of the whole record
    uint64_t line;          // 0 for an empty slot
};
struct seen {
    struct seen_login *logins;
    size_t count, places; // `places` is the capacity: a power of two, or 0
    struct secret_table_key key;
};

void seen_init(struct seen *seen);
void seen_fini(struct seen *seen);
// Adds a normalized login with its record and line. Returns 0 if the login is new, or -1 if out of memory.
// For a duplicate, it keeps the first entry, returns that entry's line, and sets *same if the records are
// identical.
int64_t seen_add(struct seen *seen, struct str login, struct str record, uint64_t line, bool *same);
bool seen_has(const struct seen *seen, struct str login);
uint64_t seen_line(const struct seen *seen, struct str login); // Returns 0 if the login is unknown.
// Like seen_add, for a set of any texts. Such a set needs no seen_init if it is zeroed.
int64_t seen_put(struct seen *seen, struct str text, uint64_t line);
