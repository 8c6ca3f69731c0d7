// The accounts of a mirror: accounts.jsonl, and the same as accounts.csv.
//
//   the list, page by page ────────────────────────────┐
//   accounts.jsonl as it is, with each that has changed ┴──► both files, written anew as a whole
//
// Only what has changed is asked for, while that is little and the file is as it was left.
#pragma once

#include "base/uuid.h"
#include "cli/manage/api.h"
#include "cli/mirror/mirror_state.h"

#define ACCOUNTS_CHANGED 256u // at most; with more the whole list is asked for

struct account_change {
    char uuid[UUID_TEXT_SIZE];
    size_t place;    // in the order of coming
    struct buf line; // as it is now; empty: it is gone
    bool written;
};

struct accounts {
    struct api *api;
    const char *directory;
    uint64_t count; // in the files
    struct account_change changes[ACCOUNTS_CHANGED];
    size_t change_count;
    bool all;        // more have changed than are noted
    bool groups;     // the server tells of them
    unsigned filled; // the optional columns of accounts.csv (row_filled)
    // The server's roll has begun anew (another epoch) since the files were written. One that was restored has people who are in
    // them; where the first of those are all unknown it is somebody else's, or an empty one, and the files stay.
    bool anew;
    struct stamp clock;                  // of the list that is read
    struct stamp strange;                // of one that was somebody else's; 0.0: none was
    char strange_to[STAMP_OF_FILE_SIZE]; // what accounts.jsonl was then
};

void accounts_note(struct accounts *accounts, struct str uuid); // it was made, changed or deleted
void accounts_forget(struct accounts *accounts);                // all that was noted

// Are both files what was written last?
bool accounts_as_left(const struct accounts *accounts, const struct mirror_state *state);

// Is the list of `clock` known to be somebody else's? Then it need not be read.
bool accounts_are_strange(const struct accounts *accounts, const struct stamp *clock);

// Brings the files up to date; the notes are forgotten. All is taken from the list if it is to be, with too many notes, or
// where the files are not what the state says. Appends the names of the files that have changed to `changed`, a line
// each. Not DONE: it was said why, but for UNREACHABLE, and the files are as before.
enum exits accounts_update(struct accounts *accounts, struct mirror_state *state, bool all,
                           struct buf *changed);
