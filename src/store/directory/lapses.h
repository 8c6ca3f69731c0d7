// Finds the connected accounts (subjects.h) that lapse next, and records when their users could not sign in.
//
// While any connected account is enabled, the coordinator writes a *heartbeat* every few minutes. A gap between two
// heartbeats is an *interruption*, whether the server was stopped, had no quorum or disk space, or its clock jumped. So is
// a series of heartbeats during which the provider fails. auth/lapse.h turns that record into a postponement.
#pragma once

#include "store/directory/subjects.h"

#define LAPSE_LONG_STOP_MS (7 * 24 * INT64_C(3600000))

struct lapse_record {     // These are wall clock times. The last four may be 0.
    int64_t running_ms;   // the latest heartbeat
    int64_t working_ms;   // the latest heartbeat at which the provider worked
    int64_t resumed_ms;   // the end of the latest interruption, or its latest heartbeat if it continues
    int64_t restarted_ms; // the end of the latest gap of more than LAPSE_LONG_STOP_MS
    int64_t restored_ms;  // the latest restore
    int64_t stopped_ms;   // the start of the gap that ended at `restarted_ms`
};
// Returns 1, 0 with a record of zeros if no account has ever been connected, or -1.
int store_lapse_record(struct store *store, struct lapse_record *record, struct err *err);

struct confirmation {
    struct uuid account;
    int64_t confirmed_ms;
};
// Each reads up to `limit` confirmations of enabled accounts, oldest first, and returns their number, or -1.
int store_confirmations(struct store *store, struct confirmation *list, unsigned limit, struct err *err);
int store_unreminded(struct store *store, const char *issuer, struct confirmation *list, unsigned limit,
                     struct err *err);

struct lapse_counts {
    int64_t connected, lapsed; // `connected` includes the lapsed and the disabled accounts.
    int64_t oldest_ms;         // the oldest confirmation of an enabled account, or 0
};
int store_lapse_counts(struct store *store, struct lapse_counts *counts, struct err *err); // Returns 0 or -1.

struct stranded_account {
    char login[LOGIN_MAX_BYTES + 1], issuer[CHANGE_ISSUER_MAX + 1];
};
// Finds an enabled or lapsed account that is connected to another issuer than `issuer`. Returns 1, 0 or -1.
int store_find_stranded(struct store *store, const char *issuer, struct stranded_account *account,
                        struct err *err);

// --- for applying changes, and for a restore -----------------------------------------------------------------

// Call it after every CREATE, for which `before` is NULL, and after every MODIFY. Returns 0 or -1.
int lapses_follow(struct store *store, const struct change *change, const struct account *before,
                  const struct account *after, struct err *err);
// Forgets every interruption, including the time since the backup. Returns 0 or -1.
int lapses_note_restore(struct store *store, int64_t now_ms, struct err *err);

// LAPSE_HEARTBEAT reads lasts_ms, the shortest interruption that counts, and `disabled`, which says that the provider fails.
// It also moves confirmations that are in the future back to its own time.
enum outcome apply_lapse_heartbeat(struct store *store, const struct change *change, struct answer *answer,
                                   struct err *err);
// LAPSE_REMIND reads uuid and extension.confirmed_ms. Its proposer sends the reminder only after the outcome DONE.
// VERSION: the account is disabled, has another confirmation, or was already reminded. ABSENT.
enum outcome apply_lapse_remind(struct store *store, const struct change *change, struct answer *answer,
                                struct err *err);
