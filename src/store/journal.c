// The database's position in the replicated log. See journal.h.
#include "store/journal.h"

#include "base/slow_clock.h"
#include "store/messages/messages_private.h"

int store_journal(struct store *store, struct store_journal *journal, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_JOURNAL);
    int found = row_next(&row, err);
    if (found == 1) {
        journal->revision = row_natural(&row, 1);
        if (!row_text(&row, 0, journal->identity, sizeof journal->identity)) found = row_damaged(&row, err);
    }
    row_end(&row);
    if (found == 0) return store_refused(store, SQLITE_CORRUPT, err); // the row must always exist
    return found == 1 ? 0 : -1;
}

int store_slots(struct store *store, void (*each)(void *context, const struct store_slot *slot),
                void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SLOTS);
    int more;
    while ((more = row_next(&row, err)) == 1) {
        struct store_slot slot = {.slot = (unsigned)row_natural(&row, 1), .version = row_natural(&row, 2)};
        if (!row_text(&row, 0, slot.member, sizeof slot.member)) {
            more = row_damaged(&row, err);
            break;
        }
        each(context, &slot);
    }
    row_end(&row);
    return more;
}

static int keep_journal(struct store *store, const struct store_journal *journal, struct err *err) {
    return STORE_RUN(store, STATEMENT_JOURNAL_BEGIN, err, AS_TEXT(journal->identity),
                     AS_NATURAL(journal->revision));
}

// Remembers the id of the replicated log from which the database has received its changes so far. The table
// is not in the schema, so it is created on demand.
static int note_before(struct store *store, struct err *err) {
    struct store_journal before = {0};
    if (store_journal(store, &before, err) != 0) return -1;
    if (!before.identity[0]) return 0;
    return store_exec(
        store,
        "CREATE TABLE IF NOT EXISTS journals_before ("
        "  number INTEGER PRIMARY KEY, identity TEXT NOT NULL UNIQUE) STRICT;"
        "INSERT OR REPLACE INTO journals_before (identity) SELECT identity FROM journal;"
        "DELETE FROM journals_before WHERE number <= (SELECT max(number) FROM journals_before) - 8",
        err);
}

int store_journals_before(struct store *store, char identities[STORE_JOURNALS_BEFORE][STORE_JOURNAL_ID_SIZE],
                          size_t *count, struct err *err) {
    struct row row = {.store = store};
    int64_t there;
    int more;
    *count = 0;
    if (store_ask(store, "SELECT count(*) FROM sqlite_schema WHERE name = 'journals_before'", &there, err) !=
        0)
        return -1;
    if (there == 0) return 0;
    if (sqlite3_prepare_v2(store->db, "SELECT identity FROM journals_before", -1, &row.statement, NULL) !=
        SQLITE_OK)
        return store_refused(store, sqlite3_errcode(store->db), err);
    while ((more = row_next(&row, err)) == 1 && *count < STORE_JOURNALS_BEFORE)
        *count += row_text(&row, 0, identities[*count], STORE_JOURNAL_ID_SIZE);
    (void)sqlite3_finalize(row.statement);
    return more < 0 ? -1 : 0;
}

int store_journal_begin(struct store *store, const struct store_journal *journal, struct err *err) {
    if (note_before(store, err) != 0) return -1;
    history_new_generation(store);
    return keep_journal(store, journal, err) != 0 ? -1 : STORE_RUN(store, STATEMENT_SLOTS_FORGET, err);
}

uint64_t epoch_next(uint64_t epoch, int64_t now_ms) {
    uint64_t now = now_ms > 0 ? (uint64_t)now_ms : 0;
    return now > epoch ? now : slow_clock_after(epoch, now);
}

// Starts a new epoch, a section of the database's history that begins when changes may have been lost. The
// previous epoch's change log is kept for store_history, within the usual retention limit.
static int begin_epoch(struct store *store, uint64_t epoch, uint64_t clock, struct err *err) {
    uint64_t until, before = store->meta.clock;
    if (store_history_back(store, before, (unsigned)store->changes_kept, &until, err) != 0) return -1;
    history_new_generation(store);
    store->meta.epoch = epoch;
    store->meta.clock = store->meta.changes_after = clock;
    store->changed = true;
    if (STORE_RUN(store, STATEMENT_LOG_FORGET, err, AS_NATURAL(until)) != 0) return -1;
    return search_follow(store, before, err);
}

int store_epoch_begin(struct store *store, int64_t now_ms, struct err *err) {
    // The lost changes may have used up or deleted a sign-up link, or assigned Unix numbers.
    if (STORE_RUN(store, STATEMENT_SIGNUPS_END, err) != 0 ||
        STORE_RUN(store, STATEMENT_UNIX_SKIP_RECOVERED, err) != 0)
        return -1;
    return begin_epoch(store, epoch_next(store->meta.epoch, now_ms), store->meta.clock + STORE_EPOCH_CLOCKS,
                       err);
}

// Starts a new epoch (section of the database's history) after two copies of the database have diverged. Its
// number and revisions exceed those of both copies, so that clients of either can continue and no revision
// decreases.
enum outcome apply_epoch(struct store *store, const struct change *change, struct answer *answer,
                         struct err *err) {
    const struct store_meta *meta = &store->meta;
    uint64_t epoch = change->epoch > meta->epoch ? change->epoch : meta->epoch;
    uint64_t clock = change->clock > meta->clock ? change->clock : meta->clock;
    (void)answer;
    return begin_epoch(store, epoch + 1, clock, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

int store_journal_on(struct store *store, const struct store_slot *slot, uint64_t revision, struct err *err) {
    if (STORE_RUN(store, STATEMENT_SLOT_KEEP, err, AS_TEXT(slot->member), AS_NATURAL(slot->slot),
                  AS_NATURAL(slot->version)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_JOURNAL_ON, err, AS_NATURAL(revision));
}
