// The queries behind lapses and their reminders, and the record of interruptions. See lapses.h.
#include "store/directory/lapses.h"

#include "store/internal.h"

int store_lapse_record(struct store *store, struct lapse_record *record, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LAPSE_RECORD);
    int found = row_next(&row, err);
    *record = (struct lapse_record){0};
    if (found == 1)
        *record = (struct lapse_record){row_number(&row, 0), row_number(&row, 1), row_number(&row, 2),
                                        row_number(&row, 3), row_number(&row, 4), row_number(&row, 5)};
    row_end(&row);
    return found;
}

static int read_confirmations(struct row row, struct confirmation *list, struct err *err) {
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct confirmation *next = &list[count++];
        next->confirmed_ms = row_number(&row, 1);
        if (row_bytes(&row, 0, next->account.bytes, sizeof next->account.bytes)) continue;
        more = row_damaged(&row, err);
        break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_confirmations(struct store *store, struct confirmation *list, unsigned limit, struct err *err) {
    return read_confirmations(ROW_BEGIN(store, STATEMENT_LAPSE_ACTIVE, AS_NATURAL(limit)), list, err);
}

int store_unreminded(struct store *store, const char *issuer, struct confirmation *list, unsigned limit,
                     struct err *err) {
    return read_confirmations(
        ROW_BEGIN(store, STATEMENT_LAPSE_UNREMINDED, AS_NATURAL(limit), AS_TEXT(issuer)), list, err);
}

int store_lapse_counts(struct store *store, struct lapse_counts *counts, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LAPSE_COUNTS);
    int found = row_next(&row, err);
    *counts = (struct lapse_counts){0};
    if (found == 1)
        *counts = (struct lapse_counts){row_number(&row, 0), row_number(&row, 1), row_number(&row, 2)};
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_find_stranded(struct store *store, const char *issuer, struct stranded_account *account,
                        struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_LAPSE_OTHER_ISSUER, AS_TEXT(issuer));
    int found = row_next(&row, err);
    if (found == 1 && !(row_text(&row, 0, account->login, sizeof account->login) &&
                        row_text(&row, 1, account->issuer, sizeof account->issuer)))
        found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

// --- changes -----------------------------------------------------------------------------------------------

int lapses_follow(struct store *store, const struct change *change, const struct account *before,
                  const struct account *after, struct err *err) {
    bool connects = change_connects(change);
    if (!after->connected || (!connects && before != NULL && before->disabled == after->disabled)) return 0;
    if (connects && STORE_RUN(store, STATEMENT_LAPSE_RECORD_BEGIN, err, AS_NUMBER(change->at_ms)) != 0)
        return -1;
    return STORE_RUN(store, STATEMENT_LAPSE_ACTIVE_PUT, err, AS_NATURAL(after->created),
                     AS_NUMBER(!after->disabled));
}

static int write_record(struct store *store, const struct lapse_record *record, struct err *err) {
    return STORE_RUN(store, STATEMENT_LAPSE_RECORD_PUT, err, AS_NUMBER(record->running_ms),
                     AS_NUMBER(record->working_ms), AS_NUMBER(record->resumed_ms),
                     AS_NUMBER(record->restarted_ms), AS_NUMBER(record->restored_ms),
                     AS_NUMBER(record->stopped_ms));
}

int lapses_note_restore(struct store *store, int64_t now_ms, struct err *err) {
    const struct lapse_record record = {.running_ms = now_ms, .working_ms = now_ms, .restored_ms = now_ms};
    return write_record(store, &record, err);
}

// Only a clock that ran ahead can have written a time that is still far in the future.
static void forget_future(int64_t *time_ms, const struct change *change) {
    if (*time_ms - change->lasts_ms > change->at_ms) *time_ms = 0;
}

enum outcome apply_lapse_heartbeat(struct store *store, const struct change *change, struct answer *answer,
                                   struct err *err) {
    struct lapse_record record;
    int64_t now_ms = change->at_ms;
    (void)answer;
    int found = store_lapse_record(store, &record, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    forget_future(&record.resumed_ms, change);
    forget_future(&record.restarted_ms, change);
    forget_future(&record.restored_ms, change);
    if (STORE_RUN(store, STATEMENT_LAPSE_DATE_BACK, err, AS_NUMBER(now_ms),
                  AS_NUMBER(now_ms + change->lasts_ms)) != 0)
        return OUTCOME_FAILED;
    if (now_ms - record.working_ms >= change->lasts_ms) record.resumed_ms = now_ms;
    if (now_ms - record.running_ms > LAPSE_LONG_STOP_MS) {
        record.stopped_ms = record.running_ms;
        record.restarted_ms = now_ms;
    }
    if (!change->disabled || record.working_ms > now_ms) record.working_ms = now_ms;
    record.running_ms = now_ms;
    return write_record(store, &record, err) == 0 ? OUTCOME_DONE : OUTCOME_FAILED;
}

enum outcome apply_lapse_remind(struct store *store, const struct change *change, struct answer *answer,
                                struct err *err) {
    int found = store_find_uuid(store, &change->uuid, &answer->account, NULL, err);
    if (found != 1) return found < 0 ? OUTCOME_FAILED : OUTCOME_ABSENT;
    if (STORE_RUN(store, STATEMENT_LAPSE_REMIND, err, AS_NATURAL(answer->account.created),
                  AS_NUMBER(change->extension.confirmed_ms)) != 0)
        return OUTCOME_FAILED;
    return sqlite3_changes(store->db) > 0 ? OUTCOME_DONE : OUTCOME_VERSION;
}
