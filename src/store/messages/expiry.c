// Decides which rows have expired, and hides them until retention.c has removed them.
//
// Age follows the order of the IDs, so the expired rows of a room are those up to one ID:
//
//   removed │ hidden                      │ readable
//           ▲ rooms.next_removal          ▲ rooms.expired
//
// `expired` never moves back. Raising a limit therefore restores nothing, however far the removal has come.
#include "store/journal.h"
#include "store/messages/messages_private.h"

#include <stdlib.h>

// --- age -----------------------------------------------------------------------------------------------------

// A row gets the elapsed time of the last tick. On a single server that tick is in the row's own batch. In a
// cluster only the coordinator's batches advance time, so a row can be younger than it seems, by up to the length
// of the next tick. The rows before a longer tick than this get its time, and all rows are kept this much longer.
#define CLUSTER_MARGIN_MS 2000

// Returns the margin that applies to this database, or -1 on error.
static int find_margin_ms(struct store *store, struct err *err) {
    struct store_journal journal;
    if (store_journal(store, &journal, err) != 0) return -1;
    return journal.identity[0] != '\0' ? CLUSTER_MARGIN_MS : 0;
}

// The new time is one millisecond before the tick's end, which distinguishes these rows from those that follow it.
int expiry_restamp(struct store *store, uint32_t tick_ms, struct err *err) {
    int64_t now_ms = store->meta.elapsed_ms;
    int margin_ms = tick_ms > CLUSTER_MARGIN_MS ? find_margin_ms(store, err) : 0;
    if (margin_ms <= 0) return margin_ms;
    return STORE_RUN(store, STATEMENT_MESSAGES_RESTAMP, err, AS_NUMBER(now_ms - tick_ms),
                     AS_NUMBER(now_ms - 1));
}

static int take_earlier(struct row *row, struct due_room *due, struct err *err) {
    int found = row_next(row, err);
    if (found == 1 && row_number(row, 1) < due->due_ms)
        *due = (struct due_room){row_number(row, 0), row_number(row, 1), row_number(row, 2)};
    row_end(row);
    return found < 0 ? -1 : 0;
}

int expiry_find_due_room(struct store *store, struct due_room *due, struct err *err) {
    struct room_settings settings;
    if (store_room_settings(store, &settings, err) != 0) return -1;
    *due = (struct due_room){.due_ms = INT64_MAX};
    struct row own = ROW_BEGIN(store, STATEMENT_ROOM_DUE_OWN);
    if (take_earlier(&own, due, err) != 0) return -1;
    if (settings.age_ms > 0) {
        struct row others = ROW_BEGIN(store, STATEMENT_ROOM_DUE_DEFAULT, AS_NATURAL(settings.age_ms));
        if (take_earlier(&others, due, err) != 0) return -1;
    }
    int margin_ms = due->due_ms != INT64_MAX ? find_margin_ms(store, err) : 0;
    if (margin_ms < 0) return -1;
    due->due_ms += margin_ms;
    due->age_ms += margin_ms;
    return 0;
}

// --- hiding --------------------------------------------------------------------------------------------------

struct cutoff {
    int64_t elapsed_ms;
    uint64_t id; // See expiry_find_cutoff.
};

// Bisects the IDs, because reading every expired row would take too long for one change.
int expiry_find_cutoff(struct store *store, uint64_t highest, int64_t elapsed_ms, uint64_t *id,
                       struct err *err) {
    for (*id = 0; *id < highest;) {
        uint64_t middle = *id + (highest - *id) / 2;
        struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE_NEXT_AGE, AS_NATURAL(middle));
        int found = row_next(&row, err);
        if (found == 1 && row_number(&row, 0) <= elapsed_ms)
            *id = row_natural(&row, 1);
        else
            highest = middle;
        row_end(&row);
        if (found < 0) return -1;
    }
    return 0;
}

// Returns the number of rows that it has hidden, or -1.
static int64_t hide_room(struct store *store, int64_t room, const struct cutoff *cutoff, struct err *err) {
    int64_t count = 0;
    struct row rows =
        ROW_BEGIN(store, STATEMENT_ROOM_COUNT_EXPIRING, AS_NUMBER(room), AS_NATURAL(cutoff->id));
    if (row_take_number(&rows, &count, err) < 0) return -1;
    store->history.expired_rows += (uint64_t)count;
    store->history_changed = true;
    int rc = STORE_RUN(store, STATEMENT_ROOM_EXPIRE, err, AS_NUMBER(room), AS_NATURAL(cutoff->id),
                       AS_NUMBER(cutoff->elapsed_ms));
    return rc != 0 ? -1 : count;
}

static int hide_due_rooms(struct store *store, bool announce, struct err *err) {
    struct cutoff cutoff = {.elapsed_ms = INT64_MIN};
    struct due_room due;
    uint64_t lost = 0;
    while (expiry_find_due_room(store, &due, err) == 0) {
        if (due.due_ms > store->meta.elapsed_ms) return 0;
        int64_t elapsed_ms = store->meta.elapsed_ms - due.age_ms;
        if (elapsed_ms != cutoff.elapsed_ms &&
            expiry_find_cutoff(store, store->history.last_id, elapsed_ms, &cutoff.id, err) != 0)
            break;
        cutoff.elapsed_ms = elapsed_ms;
        int64_t hidden = hide_room(store, due.room, &cutoff, err);
        if (hidden < 0) break;
        if (hidden == 0 || !announce) continue;
        // A new ID reaches subscribers who are up to date, so that they drop the messages that they show.
        if (lost == 0) lost = history_next_id(store, NULL);
        if (STORE_RUN(store, STATEMENT_ROOM_LOSE, err, AS_NUMBER(due.room), AS_NUMBER((int64_t)lost)) != 0)
            break;
    }
    return -1;
}

int expiry_hide(struct store *store, bool announce, struct err *err) {
    if (!store->history.hides_expired || cleanup_is_suspended(store, CLEANUP_HIDING)) return 0;
    return cleanup_result(store, CLEANUP_HIDING, hide_due_rooms(store, announce, err));
}

int store_adopt_hiding(struct store *store, struct err *err) {
    if (store->history.hides_expired || store->history.last_id == 0) return 0;
    store->history.hides_expired = store->history_changed = true;
    return expiry_hide(store, false, err);
}

// --- the order of removal ------------------------------------------------------------------------------------
// Each page of the table holds rows of many rooms. Removing the lowest IDs of all rooms together frees whole pages,
// whereas a removal room by room would rewrite each page once for every room.

static int compare_ids(const void *left, const void *right) {
    uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

// Keeps the lowest `limit` IDs, and lowers *bound to the highest of them once there are that many.
static void keep_lowest(struct expired_list *list, size_t limit, uint64_t *bound) {
    qsort(list->ids, list->count, sizeof *list->ids, compare_ids);
    if (list->count < limit) return;
    list->count = limit;
    *bound = list->ids[limit - 1];
}

// The list has space for twice its limit, so that it needs sorting only now and then.
static int add_room(struct store *store, struct row *room, size_t limit, struct expired_list *list,
                    uint64_t *bound, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE_IDS, AS_NUMBER(row_number(room, 0)),
                               AS_NATURAL(row_natural(room, 2)));
    int more;
    while ((more = row_next(&row, err)) == 1 && row_natural(&row, 0) <= *bound) {
        list->ids[list->count++] = row_natural(&row, 0);
        if (list->count == 2 * limit) keep_lowest(list, limit, bound);
    }
    row_end(&row);
    return more < 0 ? -1 : 0;
}

// Does the work of expiry_list for the IDs up to `bound`.
static int list_until(struct store *store, size_t limit, uint64_t bound, struct expired_list *list,
                      struct err *err) {
    int more, found = store->history.expired_rows > 0; // The count can outlast a deleted room.
    list->count = 0;
    struct row room = ROW_BEGIN(store, STATEMENT_ROOMS_EXPIRED);
    while (found >= 0 && (more = row_next(&room, err)) == 1 && row_natural(&room, 1) <= bound)
        found = add_room(store, &room, limit, list, &bound, err) == 0 ? 1 : -1;
    row_end(&room);
    keep_lowest(list, limit, &bound);
    return more < 0 ? -1 : found;
}

// Usually most rows after the first expired one have expired too. A first attempt within that range saves reading
// and sorting the later IDs of every room.
int expiry_list(struct store *store, size_t limit, struct expired_list *list, struct err *err) {
    int64_t near = 0;
    *list = (struct expired_list){.ids = calloc(2 * limit, sizeof *list->ids)};
    if (list->ids == NULL) return err_set(err, ERR_MEMORY, "out of memory");
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE_AFTER_EXPIRED, AS_NATURAL(limit + limit / 4));
    int rc = row_take_number(&row, &near, err);
    if (rc == 1) rc = list_until(store, limit, (uint64_t)near, list, err);
    return rc < 0 || list->count == limit ? rc : list_until(store, limit, MESSAGE_ID_MAX, list, err);
}

int expiry_advance(struct store *store, uint64_t until, size_t count, struct err *err) {
    struct history_state *history = &store->history;
    bool finished = until == MESSAGE_ID_MAX || count >= history->expired_rows;
    history->expired_rows = finished ? 0 : history->expired_rows - count;
    store->history_changed = true;
    return STORE_RUN(store, STATEMENT_ROOMS_EXPIRED_ADVANCE, err, AS_NUMBER((int64_t)until));
}
