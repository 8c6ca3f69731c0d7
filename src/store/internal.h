// What the files of this folder share. Nobody else includes it.
#pragma once

#include "store/checkpoint.h"
#include "store/damage_private.h"
#include "store/directory/cache.h"
#include "store/directory/directory.h"
#include "store/directory/index_lists.h"
#include "store/disk.h"
#include "store/files/file_bytes.h"
#include "store/files/file_unlink.h"
#include "store/messages/messages.h"
#include "store/rows.h"

#include <sqlite3.h>

struct store {
    sqlite3 *db;
    char *directory; // as given, for messages
    bool writer;
    struct cache *cache;     // not owned; NULL: none
    uint64_t as_of;          // the reader's: durable before what it holds, or held last, was begun
    int lock;                // the writer's: a descriptor whose flock keeps other writers out; -1: none
    bool unsettled, doubted; // the writer's: see store_unsettled; a sync has failed (disk.c)
    uint64_t wal_bytes;      // the writer's: size of the write-ahead log after the last commit
    struct scrub scrub;      // the writer's
    struct file_id files[2]; // the database and its write-ahead log as they were opened; zeros if unknown
    // Any thread: whether the file system has aborted, and the monotonic time at which store_trouble checks again.
    _Atomic bool aborted;
    _Atomic uint64_t abort_check_ms;
    // The writer's, within a transaction: the row of `meta`, which is written back at its end.
    struct store_meta meta;
    bool changed;                         // it, and hence the state, in this transaction
    uint64_t changes_kept, requests_kept; // STORE_..._KEPT; tests have smaller ones
    // The writer keeps the row of `history` and the parsed `herald.*` settings during a transaction.
    struct history_state history;
    struct room_settings room_settings;
    bool history_changed, knows_room_settings;
    struct index_writer *index; // the writer's state for message_index.c
    struct {
        size_t len;
        char keys[4096]; // each after a comma
    } outdated;          // the accounts that await search_flush
    struct file_writer file_writer;
    struct unlinking unlinking;
    // Whether the table `former_logins` has rows. The writer checks that once in a transaction.
    enum { FORMER_LOGINS_UNKNOWN, FORMER_LOGINS_NONE, FORMER_LOGINS_SOME } former_logins;
    // The writer's state for damage.c.
    struct store *next_writer;
    bool damaged;
    bool needs_no_admin;   // A restore may end the access of the last admin (backup/replay.h).
    bool ages_signups;     // See store_choose_signup_ageing.
    bool upgrades_logouts; // See store_choose_logout_rules.
    enum cleanup failed_cleanup;
    int64_t suspended_until_ms[CLEANUP_COUNT]; // elapsed time; 0 if the clean-up was never suspended
    sqlite3_stmt *statements[STATEMENT_END];
};

// Turns what SQLite last said into a sentence with cause and cure. `rc` is its result code. Returns -1.
int store_refused(const struct store *store, int rc, struct err *err);

// --- store.c ------------------------------------------------------------------------------------------------
int store_prepare_all(struct store *writer,
                      struct err *err); // now, instead of each statement at its first use
// Opens a data directory that only its owner may write in, and locks it: *lock is closed to let it go. The directory's
// descriptor; -1.
int store_enter(const char *directory, int *lock, struct err *err);
bool store_room(const char *path, struct store_room *room); // false: it cannot be told

// --- disk.c -------------------------------------------------------------------------------------------------
void disk_note_files(struct store *store); // Call it once the database is open.
// Returns true if a name in the data directory no longer leads to the file that the store has open.
bool disk_lost_files(const struct store *store);
#define DISK_LOST_FILES "the database files were deleted, replaced or moved"

// --- journal.c ---------------------------------------------------------------------------------------------
uint64_t epoch_next(uint64_t epoch, int64_t now_ms); // the time: one that no other server has begun

// --- schema.c ---------------------------------------------------------------------------------------------
// Prepare: checks whose database it is and of which version, before anything is written.
int schema_check(struct store *store, int64_t *version, struct err *err);
// Brings it from `version` to STORE_SCHEMA_VERSION in one transaction.
int schema_migrate(struct store *store, int64_t version, struct err *err);
// Sums up the definitions of all tables, indexes and triggers, in any order. The migrations lead to SCHEMA_CHECKSUM.
int schema_checksum(struct store *store, uint64_t *checksum, struct err *err);
#define SCHEMA_CHECKSUM UINT64_C(0x5079071535a32e28)

int meta_read(struct store *store, struct store_meta *meta, struct err *err); // accounts.c: the row itself

// --- accounts.c: with what only applying needs -------------------------------------------------------------
struct holding { // wipe when done
    struct account account;
    struct credential credential;
    char fold[LOGIN_MAX_BYTES * 3 + 1];
};
int holding_find(struct store *store, const struct uuid *uuid, struct holding *holding, struct err *err);
int fold_owner(struct store *store, const char *fold, uint64_t *created, struct err *err); // 1, 0, -1
// `created` of the one row that a statement finds by a uuid. 1, 0, -1.
int uuid_owner(struct store *store, enum statement which, const struct uuid *uuid, uint64_t *created,
               struct err *err);
// Calls `each` with the first column of each row, as the lists of index_lists.h do, and ends the run.
int give_keys(struct row row, key_callback *each, void *context, struct err *err);
// All rows of a list of accounts.
int give_accounts(struct row *row, bool (*each)(const struct account *account, void *context), void *context,
                  struct err *err);

// --- apply_*.c: one kind of change each; the clock of a change that is DONE will be meta.clock + 1 ---------
typedef enum outcome apply_function(struct store *store, const struct change *change, struct answer *answer,
                                    struct err *err);
apply_function apply_create, apply_modify, apply_delete, apply_renew; // apply_account.c
apply_function apply_setting_put, apply_setting_delete;               // apply_setting.c
apply_function apply_token_add, apply_token_revoke;                   // apply_setting.c
apply_function apply_user_erase;                                      // erasure.c
apply_function apply_group_add, apply_group_modify, apply_group_delete, apply_member_add,
    apply_member_remove;                             // groups.c
apply_function apply_session_add, apply_session_end; // sessions.c

// Sets answer->refusal to a static text, and returns `outcome`.
enum outcome answer_refuse(struct answer *answer, enum outcome outcome, const char *reason);

// These return whether an admin user or the machine, or the account itself, has authorized the change. apply.c has
// verified the admin.
bool person_allows(const struct change *change);
bool change_is_own(const struct change *change);

// apply_account.c: returns DONE if the credentials of the change would allow it to set the account's full name.
// Otherwise returns CREDENTIAL or FORBIDDEN.
enum outcome account_permit_edit(struct store *store, const struct change *change,
                                 const struct account *account, struct err *err);

// apply_account.c: checks every rule for the login of a CREATE, except that no account has that login.
apply_function account_permit_login;

// privacy.c: returns FORBIDDEN if herald.private is on, and the change is a registration from an old log, or turns
// the setting off without `may_open`. Otherwise returns DONE or FAILED.
apply_function privacy_permit;

// --- search.c: by which words an account is found ------------------------------------------------------------
// Created accounts are found as the clock goes on: whoever moves it calls search_follow with what it was before.
int search_follow(struct store *store, uint64_t before, struct err *err);
// Notes that an account's words have changed, or that it is being deleted. search_flush then updates the index.
int search_outdate(struct store *store, uint64_t created, struct err *err);
int search_flush(struct store *store, struct err *err);
int search_fill(struct store *store,
                struct err *err); // For migrations: adds the accounts that the index lacks.

// --- groups.c, sessions.c: what an account takes along -------------------------------------------------------
int groups_leave(struct store *store, uint64_t account, struct err *err);
// Reads the columns of STATEMENT_MEMBER, which start at `column`.
struct membership membership_at(struct row *row, int column);
// Lists the rows of a query that has the columns of STATEMENT_MEMBERS, and ends it.
int give_members(struct row row, member_callback *each, void *context, struct err *err);
int sessions_end(struct store *store, const struct change *change, const struct account *account,
                 struct err *err);
int sessions_age(struct store *store, struct err *err); // time has passed
int sessions_forget(struct store *store, struct err *err);
int sessions_drop(struct store *store, struct row *row, struct err *err); // Runs a DELETE of sessions.
// Looks up a session or link by its ID, and sets *of_admin if its account is an admin. Returns 1, 0 (absent) or -1.
int session_owner(struct store *store, const struct uuid *id, bool *of_admin, struct err *err);

// --- links.c: what ends a password link early ---------------------------------------------------------------
int links_end(struct store *store, uint64_t account, struct err *err); // Ends the links to an account.
// Ends the links that a token or an admin account issued.
int links_revoke(struct store *store, const struct uuid *issuer, struct err *err);
// Applies the effect of a change of an account on links. `after` is NULL if the account was deleted.
int links_follow(struct store *store, const struct change *change, const struct account *before,
                 const struct account *after, struct err *err);
// Returns 1 if the issuer of the link could still issue it for `account`, 0 if not, or -1.
int link_issuer_holds(struct store *store, const struct stored_session *link, const struct account *account,
                      struct err *err);

// --- unix_entries.c, apply_unix.c --------------------------------------------------------------------------
apply_function apply_unix;
// Ends the entry of the account or group whose `created` is `holder`, if it has one.
int unix_entry_end(struct store *store, uint64_t holder, struct err *err);
// These run a query of unix_sql.h that has one parameter. They return 1, 0 (absent) or -1.
struct unix_entry;
int unix_find_by_text(struct store *store, enum statement which, struct str text, struct unix_entry *entry,
                      struct err *err);
int unix_find_by_number(struct store *store, enum statement which, uint64_t number, struct unix_entry *entry,
                        struct err *err);

// --- reserved.c --------------------------------------------------------------------------------------------
apply_function apply_reserve, apply_release, apply_epoch; // journal.c has the last
// May the change's account have the change's login? DONE, TAKEN (it is reserved for another), FAILED.
apply_function reserved_meet;
// 1: it was reserved for that account, and is not any more; 0: it was not; -1.
int reserved_end(struct store *store, const struct change *change, struct err *err);
int reserved_age(struct store *store, struct err *err); // time has passed

// --- changes.c, requests.c: what is remembered of changes that were done -----------------------------------
int changes_note(struct store *store, const struct change *change, const struct answer *answer,
                 struct err *err);
int changes_forget(struct store *store, struct err *err); // beyond changes_kept
// 1 known (the answer is filled), 0 not, -1. `meta`: as of now.
int request_find(struct store *store, const struct store_meta *meta, const struct change_request *request,
                 struct answer *answer, struct err *err);
int request_note(struct store *store, const struct change *change, const struct answer *answer,
                 struct err *err);
int requests_forget(struct store *store, struct err *err); // those too old and too many
