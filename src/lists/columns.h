// What the columns of a list of people are: the names that Herald gives them, and those that others do.
//
//   "First Name [Required]" ──► firstname ──► COLUMN_FIRST
//
// Names are compared without case, blanks, quotes and punctuation. What stands in brackets may be the name, as
// Microsoft has it, or be no part of it, as Google has it.
#pragma once

#include "base/buf.h"
#include "base/err.h"

#include <stdbool.h>

enum column {
    COLUMN_LOGIN,
    COLUMN_NAME,
    COLUMN_FIRST,
    COLUMN_LAST,
    COLUMN_PASSWORD,
    COLUMN_HASH,
    COLUMN_EMAIL,
    COLUMN_VERIFIED, // that the address is the person's
    COLUMN_DISABLED, // who may not log in: any of several columns says so
    COLUMN_ENABLED,
    COLUMN_DELETED,
    COLUMN_STATUS, // a word for all that
    COLUMN_GROUPS, // of several columns
    COLUMN_ADMIN, // only where Herald has written it, or a person says so: who rules elsewhere may not rule here
    COLUMN_UUID, // from here on: what herald export tells of an identity, to be the same elsewhere
    COLUMN_CREATED,
    COLUMN_MODIFIED,
    COLUMN_FROM,
    COLUMN_COUNT
};

#define COLUMN_ABSENT SIZE_MAX
#define COLUMN_MORE   16u // columns beside the first that say the same

#define COLUMN_CANDIDATES 32u

enum candidate_kind {
    CANDIDATE_PLAIN,
    CANDIDATE_ID,           // The column holds either the login or an internal ID.
    CANDIDATE_REPLACES_ID,  // The column is the login in rows whose ID is internal.
    CANDIDATE_PARTIAL_NAME, // The column holds either the full name or one part of it.
};

struct column_candidate {
    enum column is;
    size_t at;
    enum candidate_kind kind;
};

// Which of the columns of a file each one is, from 0.
struct column_places {
    size_t at[COLUMN_COUNT];
    struct {
        enum column is;
        size_t at;
    } more[COLUMN_MORE];
    size_t more_count;
    // The columns that can give the login, the name and the address, best first. cells.h chooses among them for each row.
    struct column_candidate candidates[COLUMN_CANDIDATES];
    size_t candidate_count;
    // The unused columns whose heading suggests a status.
    struct column_candidate suspects[COLUMN_MORE];
    size_t suspect_count;
    size_t former_logins[2]; // The columns from which Herald 0.1.0 may have taken the login.
    bool loose;              // the status may be a part of the country, too, as others call that
    bool mixed;              // the passwords are in a column where others keep hashes of them, too
};

// --columns: which one is what, where the names do not say so. Empty: such a column is not read.
struct columns_choice {
    bool given[COLUMN_COUNT];
    struct str names[COLUMN_COUNT]; // point into what was read
    bool prefers_id; // A column "id" is a better candidate for the login than an e-mail address.
    bool moves;      // an admin asks: who was exported is to be the same
};
// "login=Email,name=Full name". -1: `err`.
int columns_choose(const char *text, struct columns_choice *args, struct err *err);
bool columns_chosen(const struct columns_choice *args); // anything

// Finds out what columns with these names are. -1: `err`: there is no login, one that is chosen for is not
// there, or one that is needed is there twice.
int columns_find(const struct columns_choice *args, const struct str *names, size_t count,
                 struct column_places *columns, struct err *err);
unsigned columns_known(const struct column_places *columns); // how many were found
const char *columns_key(enum column column);                 // Returns the name that --columns uses.

// Herald's name for what the column at that place is; NULL: it is not used.
const char *columns_is(const struct column_places *columns, size_t at);

// In words: which were found under another name than Herald's, and which are not used. Nothing, if there is
// nothing to tell. -1: memory is out.
int columns_tell(const struct column_places *columns, const struct str *names, size_t count, struct buf *out);

// All names that are known, for --help.
void columns_help(struct buf *out);
