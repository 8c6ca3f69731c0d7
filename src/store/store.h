// The state in SQLite: opening, looking up, applying. The door to SQLite.
//
// One writer (the storage thread, cluster/log/propose.c) and any number of readers, each on a thread of its
// own, with its own connection (WAL: readers never wait for the writer).
#pragma once

#include "base/err.h"
#include "store/account.h"
#include "wire/app.h"
#include "wire/change.h"

struct store;
struct cache; // cache.h

#define STORE_FILE           "state.db"
#define STORE_SCHEMA_VERSION 40

#define STORE_CHANGES_KEPT     1000000             // of the change log
#define STORE_REQUESTS_KEPT    100000              // requests that a repeat is recognised of ...
#define STORE_REQUESTS_KEPT_MS (24 * 3600 * 1000L) // ... for this long, in elapsed time (store_tick),
#define STORE_REQUESTS_MIN_MS  (60 * 1000L)        // and for this long however many there are

// Creates the directory (0700) and the database if needed, and migrates an older schema. It refuses a newer
// schema (ERR_VERSION), a directory that others can write to, and one that another writer holds (ERR_BUSY).
struct store *store_open_writer(const char *directory, struct err *err);
struct store *store_open_reader(const char *directory, struct err *err); // after the writer
// Fails if the database lacks a table or column. Only a schema that somebody has altered makes this slow.
int store_check_schema(struct store *writer, struct err *err);
void store_close(struct store *store); // NULL is fine

// What a reader finds by login it looks for in memory first, and leaves there (once it has held: before, it does not know
// what its view is worth). What a writer changes is forgotten there. Not owned; NULL: none, as at first.
void store_use(struct store *store, struct cache *cache);

// From here on a reader sees the roll as it is at its first look, until store_release: many looks then lock
// and unlock once. `as_of`: what is durable by now; 0 when it is not known. -1: it goes on without. Not for
// long: what is held keeps the write-ahead log from being emptied. The writer can hold between its transactions.
int store_hold(struct store *store, uint64_t as_of, struct err *err);
void store_release(struct store *store);

// --- accounts ---------------------------------------------------------------------------------------------
struct credential { // wipe when done
    struct secret_key key;
    char hash[SECRET_HASH_SIZE]; // empty: no password
};

// By case-folded login, by uuid. `credential` may be NULL. 1 found, 0 not there, -1 the database failed.
int store_find(struct store *store, const char *fold, struct account *account, struct credential *credential,
               struct err *err);
int store_find_uuid(struct store *store, const struct uuid *uuid, struct account *account,
                    struct credential *credential, struct err *err);

// Lists call back once for each row, in order, while it is borrowed, and end early when that returns false. They return how
// many rows they gave, or -1. Do not dawdle: an open list keeps the write-ahead log from being emptied.

// Lists the accounts created after revision `after`, oldest first. The next cursor is the last `created`.
int store_accounts(struct store *store, uint64_t after, unsigned limit,
                   bool (*each)(const struct account *account, void *context), void *context,
                   struct err *err);

// --- settings ---------------------------------------------------------------------------------------------
struct setting {
    char key[CHANGE_SETTING_MAX + 1];
    uint64_t version; // event clock of its last change
    int64_t modified_ms;
    size_t size;      // of the value, bytes
    struct str value; // borrowed
};

// 1 found, 0 not there, -1. The value is appended to `value` (may be NULL); setting->value is not set.
int store_setting(struct store *store, const char *key, struct setting *setting, struct buf *value,
                  struct err *err);
// In the order of their bytes, those that begin with `prefix` and come after the key `after` (both may be
// empty). `values`: also their values; else setting->value is empty.
int store_settings(struct store *store, const char *prefix, const char *after, unsigned limit, bool values,
                   bool (*each)(const struct setting *setting, void *context), void *context,
                   struct err *err);

// --- admin tokens -----------------------------------------------------------------------------------------
struct admin_token {
    struct uuid id;
    char label[CHANGE_LABEL_MAX + 1];
    int64_t created_ms, expires_ms; // A token that never expires has 0.
    uint64_t created;               // event clock
    uint8_t scopes;                 // TOKEN_SCOPE_..., or 0 for a token with full rights
};

// 1 found, 0 not there, -1.
int store_find_token(struct store *store, const struct secret_digest *token, struct admin_token *found,
                     struct err *err);
int store_knows_token(struct store *store, const struct uuid *id, struct err *err);
int store_token(struct store *store, const struct uuid *id, struct admin_token *token,
                struct secret_digest *digest, struct err *err);
// In the order of creation; the cursor is `created`.
int store_tokens(struct store *store, uint64_t after, unsigned limit,
                 bool (*each)(const struct admin_token *token, void *context), void *context,
                 struct err *err);

// --- the whole ---------------------------------------------------------------------------------------------
struct store_meta {
    uint64_t epoch;     // which history this is: a new, restored or recovered roll has a later one
    uint64_t clock;     // the event clock: the number of changes done
    int64_t at_ms;      // replicated time: the latest at_ms of all changes done; never goes back
    int64_t elapsed_ms; // what store_tick has added up
    uint64_t accounts, settings, tokens;
    uint64_t changes_after;              // the log has every change after this clock
    uint64_t requests;                   // with an idempotency key, done so far
    uint64_t reserved, groups, sessions; // now
};
int store_meta(struct store *store, struct store_meta *meta, struct err *err); // cheap: one row
int store_clock(struct store *store, uint64_t *clock, struct err *err);
// Gets a number that changes whenever store_image_take replaces the database, after which a clock may mean another state.
int store_replacements(struct store *store, uint64_t *count, struct err *err);
int store_count(struct store *store, uint64_t *accounts, struct err *err);

// BLAKE2b over every row, messages included: only equal states have equal digests. Reads everything.
int store_digest(struct store *store, struct secret_digest *digest, struct err *err);

// --- the change log ---------------------------------------------------------------------------------------
// What was done, without secrets and without the values of settings.
struct logged {
    uint64_t clock;
    enum change_kind kind;
    unsigned sets;    // MODIFY, GROUP_MODIFY: CHANGE_SETS_...; USER_ERASE: 1 if it erased conversations
    struct uuid uuid; // of an account or a token
    // change_is_of_group: which one, also when it is no more; MEMBER_...: the account. Whoever serves them decides who may
    // see them, and gives them neither `uuid` nor `key`: `herald mirror` would misread them.
    struct uuid group, member;
    struct str login; // of an account or a member, as it is after the change; a DELETE: as it was
    struct str name;  // real name of an account; key of a setting; label of a token; name of a group
    int64_t at_ms;
};

#define STORE_CHANGES_GONE (-2)
// Those after `since`, oldest first. -2: some are no longer kept, or `since` is ahead of the clock: begin with the lists.
int store_changes(struct store *store, uint64_t since, unsigned limit,
                  bool (*each)(const struct logged *logged, void *context), void *context, struct err *err);

// --- answers -----------------------------------------------------------------------------------------------
struct answer {
    enum outcome outcome;
    enum change_kind kind;
    uint64_t clock;    // DONE, REPEATED: the event clock after that change
    int64_t at_ms;     // DONE, REPEATED: when that change was made
    uint64_t version;  // DONE, REPEATED: of the thing after it (0: deleted); VERSION: the current one, or 0
    uint64_t message;  // DONE, REPEATED: The ID of the room message (wire/message_change.h).
    uint64_t received; // Only for the changes of wire/file_change.h.
    uint32_t unix_number;   // Only for the changes of wire/unix_change.h.
    const char *unix_field; // The same.
    bool over_quota;
    // DONE, REPEATED: as it is after it, or last was. change_is_of_group: the group's uuid and name, the member's login
    struct account account;
    bool made;            // DONE, REPEATED of a SETTING_PUT: there was none before
    bool reserved, email; // TAKEN: for an account that is to come; it is the e-mail that is another's
    const char *refusal;  // FORBIDDEN, TAKEN, FULL: A static text with cause and remedy, or NULL.
    bool ended;           // DONE: whoever was let in as `whose` before must go
    struct uuid whose;    // an account: CHANGE_SETS_ENDING, or it was deleted; a token that was revoked
    struct account_before before; // DONE of a MODIFY or of a change of credentials
    unsigned also_sets;           // DONE: the CHANGE_SETS_... bits that only apply knows
    char app[APP_NAME_MAX + 1];   // DONE of a CREDENTIAL_ADD: the application of an app password, or empty
    bool ban_lifted;              // DONE of a ROOM_MEMBER_SET: The account may join again, but was not added.
    // DONE: The room of a message that was deleted, pinned or unpinned, or lost an emoji. `account` is its author.
    struct room_ref message_room;
};

// Returns why the disk rejects writes, such as "the disk is full", or NULL. Unauthenticated clients may see the text.
// Any thread may call this. It writes nothing, and notices an aborted file system up to a second late.
const char *store_trouble(struct store *store);

// Was this request done before? 1: the answer is REPEATED or KEY_REUSED; 0: it is new, or too long ago; -1.
// Asked before anything costly is made for a change; store_apply decides it again.
int store_repeat(struct store *store, const struct change_request *request, struct answer *answer,
                 struct err *err);
// Finds the idempotency key of the change with this revision and kind. Returns 1, 0 if none is known, or -1.
int store_request_of(struct store *store, uint64_t clock, enum change_kind kind,
                     struct change_request *request, struct err *err);

// --- the writer's -----------------------------------------------------------------------------------------
// begin; apply any number; commit (durable when it returns 0) or roll back. A failed commit has rolled back.
int store_begin(struct store *store, struct err *err);
int store_commit(struct store *store, struct err *err);
void store_rollback(struct store *store);
// The disk took the last commit that failed, but did not say that it is there to stay: after a power cut it could be
// found. Settling overwrites it: once that returns 0, nothing of it will ever come back. Outside a transaction.
bool store_unsettled(const struct store *store);
int store_settle(struct store *store, struct err *err);

// Applies one change within a transaction: a pure function of both (store/apply.c), and the one place where uniqueness is
// decided. What is not DONE leaves state and clock alone. On FAILED the transaction must be rolled back.
enum outcome store_apply(struct store *store, const struct change *change, struct answer *answer,
                         struct err *err);

// So much time has passed since the last tick. Requests are forgotten by it, and reservations end, and by no clock: a
// wrong one could do so too soon. Within a transaction, which must be rolled back on -1.
int store_tick(struct store *store, uint32_t ms, struct err *err);

// Moves committed changes from the write-ahead log into the database when that log is larger than `over`
// bytes. store_close and store_scrub do so too. Outside a transaction; does not wait for readers. A
// failure loses nothing: the changes stay in the log.
int store_checkpoint(struct store *store, uint64_t over, struct err *err);
