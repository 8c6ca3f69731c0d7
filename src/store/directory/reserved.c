// Username reservations. A reservation lasts from the lock request to other servers until the account is
// created or they deny it. Meanwhile no node of the cluster gives the name to anyone else.
//
//   RESERVE ──► a row ──CREATE with its uuid──► the account
//                 └── RELEASE, or expiry ──► the name is free
//
// Time advances by ticks in the replicated log (store_tick), so a reservation expires at the same change on
// every node. Ticks can be far apart, and a tick also covers time before the reservation was made. The
// lifetime therefore starts at the next tick.
#include "store/directory/reserved.h"

#include "store/signin/signin_private.h"

#include <assert.h>
#include <string.h>

int store_reserved(struct store *store, const char *fold, struct reservation *reservation, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_RESERVED, AS_TEXT(fold));
    int found = row_next(&row, err);
    if (found == 1 && (!row_bytes(&row, 0, reservation->uuid.bytes, sizeof reservation->uuid.bytes) ||
                       !row_text(&row, 1, reservation->server, sizeof reservation->server)))
        found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

void store_forget_reserved(struct store *store) {
    if (store_begin(store, NULL) != 0) return;
    if (STORE_RUN(store, STATEMENT_RESERVED_FORGET, NULL) != 0) {
        store_rollback(store);
        return;
    }
    store->changed |= store->meta.reserved > 0;
    store->meta.reserved = 0;
    (void)store_commit(store, NULL);
}

enum outcome reserved_meet(struct store *store, const struct change *change, struct answer *answer,
                           struct err *err) {
    struct reservation reservation;
    enum outcome outcome = former_login_meet(store, change, answer, err);
    if (outcome != OUTCOME_DONE || store->meta.reserved == 0) return outcome;
    int found = store_reserved(store, change->login.fold, &reservation, err);
    if (found < 0) return OUTCOME_FAILED;
    answer->reserved = found == 1 && memcmp(&reservation.uuid, &change->uuid, sizeof change->uuid) != 0;
    return answer->reserved ? OUTCOME_TAKEN : OUTCOME_DONE;
}

int reserved_end(struct store *store, const struct change *change, struct err *err) {
    if (store->meta.reserved == 0) return 0;
    if (STORE_RUN(store, STATEMENT_RELEASE, err, AS_TEXT(change->login.fold), AS_ID(&change->uuid)) != 0)
        return -1;
    if (sqlite3_changes(store->db) == 0) return 0;
    store->meta.reserved--;
    return 1;
}

int reserved_age(struct store *store, struct err *err) {
    if (STORE_RUN(store, STATEMENT_RESERVED_END, err, AS_NUMBER(store->meta.elapsed_ms)) != 0) return -1;
    store->meta.reserved -= (uint64_t)sqlite3_changes(store->db);
    return STORE_RUN(store, STATEMENT_RESERVED_BEGIN, err, AS_NUMBER(store->meta.elapsed_ms));
}

// --- changes ----------------------------------------------------------------------------------------------

// Reserves a username. Repeating a reservation with the same UUID, as happens when the outcome of the first
// attempt is unknown, changes nothing.
enum outcome apply_reserve(struct store *store, const struct change *change, struct answer *answer,
                           struct err *err) {
    uint64_t owner;
    assert(change->login.fold[0] && memchr(change->login.fold, '\0', sizeof change->login.fold));
    assert(change->server[0] && memchr(change->server, '\0', sizeof change->server));
    int found = fold_owner(store, change->login.fold, &owner, err);
    if (found != 0) return found < 0 ? OUTCOME_FAILED : OUTCOME_TAKEN;
    enum outcome outcome = reserved_meet(store, change, answer, err);
    if (outcome != OUTCOME_DONE) return outcome;
    if (STORE_RUN(store, STATEMENT_RESERVE, err, AS_TEXT(change->login.fold), AS_ID(&change->uuid),
                  AS_TEXT(change->server), AS_NATURAL(change->lasts_ms)) != 0)
        return OUTCOME_FAILED;
    store->meta.reserved += (uint64_t)sqlite3_changes(store->db);
    return OUTCOME_DONE;
}

enum outcome apply_release(struct store *store, const struct change *change, struct answer *answer,
                           struct err *err) {
    (void)answer;
    assert(memchr(change->login.fold, '\0', sizeof change->login.fold));
    int ended = reserved_end(store, change, err);
    return ended < 0 ? OUTCOME_FAILED : ended == 0 ? OUTCOME_ABSENT : OUTCOME_DONE;
}
