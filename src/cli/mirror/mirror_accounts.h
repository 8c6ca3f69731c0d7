// The accounts of a mirror: accounts.jsonl, and the same data as accounts.csv.
//
//   the server's full list, page by page ──────────────┐
//   the existing accounts.jsonl plus changed accounts ─┴──► both files, rewritten completely
//
// Only the changed accounts are fetched, provided that they are few and the file was not modified locally.
#pragma once

#include "base/uuid.h"
#include "cli/manage/api.h"
#include "cli/mirror/mirror_state.h"

#define ACCOUNTS_CHANGED 256u // with more changes, the full list is downloaded

struct account_change {
    char uuid[UUID_TEXT_SIZE];
    size_t place;    // order of arrival
    struct buf line; // the current JSON line; empty if the account was deleted
    bool written;
};

struct accounts {
    struct api *api;
    const char *directory;
    uint64_t count; // number of accounts in the files
    struct account_change changes[ACCOUNTS_CHANGED];
    size_t change_count;
    bool all;        // too many changes to note; download everything
    bool groups;     // the server reports group membership
    unsigned filled; // the optional columns of accounts.csv (row_filled)
    // The server's database has a new epoch since the files were written. A restored database still has
    // accounts from the files. If it has none of the first accounts, it is unrelated or empty, and the files
    // are kept.
    bool anew;
    struct stamp clock;                  // revision of the list being read
    struct stamp strange;                // revision of a list found to be unrelated; 0.0 for none
    char strange_to[STAMP_OF_FILE_SIZE]; // stamp of accounts.jsonl at that time
};

void accounts_note(struct accounts *accounts, struct str uuid); // notes a created, changed or deleted account
void accounts_forget(struct accounts *accounts);                // discards all noted changes

// Returns true if both files are unmodified since the mirror wrote them.
bool accounts_as_left(const struct accounts *accounts, const struct mirror_state *state);

// Returns true if the list at revision `clock` is already known to be unrelated, and so need not be
// downloaded.
bool accounts_are_strange(const struct accounts *accounts, const struct stamp *clock);

// Updates the files and clears the noted changes. Downloads the full list if `all` is set, if there are too
// many changes, or if the files do not match the state. Appends the names of changed files to `changed`, one
// per line. On failure the files are unchanged, and the error has been reported unless it is
// EXIT_UNREACHABLE.
enum exits accounts_update(struct accounts *accounts, struct mirror_state *state, bool all,
                           struct buf *changed);
