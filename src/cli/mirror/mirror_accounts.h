// The accounts of a mirror: accounts.jsonl, and the same data as accounts.csv.
//
//   the server's full list, page by page ──────────────┐
//   the existing accounts.jsonl plus changed accounts ─┴──► both files, rewritten completely
//
// Only the changed accounts are fetched, provided that they are few and the file was not modified locally.
#pragma once

#include "base/uuid.h"
#include "cli/connect/api.h"
#include "cli/mirror/mirror_state.h"

#define ACCOUNTS_CHANGED 256u // if more accounts change, all accounts are downloaded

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
    bool all;        // too many changes to track; download all accounts
    bool is_admin;   // The server returns groups and the status only to an admin.
    unsigned filled; // the optional columns of accounts.csv (row_filled)
    // True if the server's database was restored or replaced (it has a new epoch) since the files were
    // written. A restored database still has accounts from the files. If the database has none of the first
    // accounts in the files, it is unrelated or empty, and the files are kept.
    bool anew;
    struct stamp clock;                  // database revision of the accounts being downloaded
    struct stamp strange;                // revision at which the database proved unrelated; 0.0 for none
    char strange_to[STAMP_OF_FILE_SIZE]; // size, time and inode of accounts.jsonl at that point
};

// Records that an account must be fetched again.
void accounts_note(struct accounts *accounts, struct str uuid);
void accounts_forget(struct accounts *accounts); // discards all pending changes

// Returns true if accounts.jsonl and accounts.csv are unmodified since the mirror wrote them.
bool accounts_as_left(const struct accounts *accounts, const struct mirror_state *state);

// Returns true if the server's database at revision `clock` is already known to be unrelated to the mirrored
// files, so that its accounts need not be downloaded again.
bool accounts_are_strange(const struct accounts *accounts, const struct stamp *clock);

// Updates the account files and clears the pending changes. Downloads all accounts if `all` is set, if there
// are too many changes, or if the files do not match the state file. Appends the names of changed files to
// `changed`, one per line. On failure the files are unchanged, and the error has been reported unless it is
// EXIT_UNREACHABLE.
enum exits accounts_update(struct accounts *accounts, struct mirror_state *state, bool all,
                           struct buf *changed);
