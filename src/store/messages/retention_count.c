// Counts what a lower limit would delete, without changing anything. See retention.h.
#include "store/messages/messages_private.h"
#include "store/messages/retention.h"
#include "store/messages/retention_private.h"

#define TIME_LAG_MS 60000 // An idle server stores the elapsed time this often (REPLICA_TICK_MS).

static int add_counts(struct row *row, struct retention_loss *loss, struct err *err) {
    int found = row_next(row, err);
    if (found == 1) {
        loss->messages += row_natural(row, 0);
        loss->files += row_natural(row, 1);
    }
    row_end(row);
    return found < 0 ? -1 : 0;
}

// --- by age --------------------------------------------------------------------------------------------------

static int count_expired(struct store *store, const struct retention_limit *limit, uint64_t last_id,
                         struct retention_loss *loss, struct err *err) {
    struct store_meta meta;
    uint64_t until;
    if (store_meta(store, &meta, err) != 0) return -1;
    int64_t cutoff_ms = meta.elapsed_ms + TIME_LAG_MS - (int64_t)loss->proposed;
    if (limit->kind == RETENTION_FILE_AGE) {
        struct row files =
            ROW_BEGIN(store, STATEMENT_LOSS_OF_FILES, AS_NUMBER(cutoff_ms), AS_NUMBER(meta.elapsed_ms));
        return add_counts(&files, loss, err);
    }
    if (expiry_find_cutoff(store, last_id, cutoff_ms, &until, err) != 0) return -1;
    struct row row =
        ROW_BEGIN(store, STATEMENT_LOSS_OF_ROOMS,
                  limit->kind == RETENTION_ROOM_AGE ? AS_ID(&limit->room) : AS_NULL, AS_NATURAL(until));
    return add_counts(&row, loss, err);
}

// --- by size -------------------------------------------------------------------------------------------------

struct author {
    int64_t number, bytes;
    uint64_t until; // The rows up to this ID are evicted.
};

// Appends the authors in the order of `is_before`, which makes them a heap.
static int read_authors(struct store *store, struct buf *authors, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USAGE_ALL);
    int more;
    while ((more = row_next(&row, err)) == 1) {
        const struct author author = {.number = row_number(&row, 0), .bytes = row_number(&row, 1)};
        if (buf_append(authors, &author, sizeof author) == 0) continue;
        more = err_set(err, ERR_MEMORY, "out of memory");
        break;
    }
    row_end(&row);
    return more;
}

static bool is_before(const struct author *one, const struct author *other) {
    return one->bytes != other->bytes ? one->bytes > other->bytes : one->number > other->number;
}

static void sift_down(struct author *heap, size_t count) {
    for (size_t at = 0, child; (child = 2 * at + 1) < count; at = child) {
        if (child + 1 < count && is_before(&heap[child + 1], &heap[child])) child++;
        if (!is_before(&heap[child], &heap[at])) return;
        const struct author parent = heap[at];
        heap[at] = heap[child];
        heap[child] = parent;
    }
}

// Mirrors one call of `evict` in retention.c. Returns the number of rows, or -1.
static int evict_chunk(struct store *store, struct author *author, uint64_t *bytes, uint64_t goal,
                       struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_REMOVALS_OF_AUTHOR, AS_NUMBER(author->number),
                               AS_NATURAL(author->until), AS_NATURAL(MESSAGE_ID_MAX));
    int count = 0, more = 0;
    for (; count < CHUNK_ROWS && *bytes > goal && (more = row_next(&row, err)) == 1; count++) {
        int64_t size = MESSAGE_OVERHEAD + row_number(&row, 5);
        author->until = row_natural(&row, 0);
        author->bytes -= size;
        *bytes -= (uint64_t)size;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

static int count_evicted(struct store *store, uint64_t bytes, struct retention_loss *loss, struct err *err) {
    struct buf list = {0};
    if (bytes <= loss->proposed) return 0;
    int rc = read_authors(store, &list, err);
    struct author *authors = (void *)list.data;
    size_t count = list.len / sizeof *authors;
    while (rc == 0 && count > 0 && bytes > loss->proposed) {
        int rows = evict_chunk(store, &authors[0], &bytes, retention_goal(loss->proposed), err);
        if (rows < 0) rc = -1;
        if (rows <= 0) break;
        sift_down(authors, count);
    }
    for (size_t i = 0; rc == 0 && i < count; i++) {
        struct row row = ROW_BEGIN(store, STATEMENT_LOSS_OF_AUTHOR, AS_NUMBER(authors[i].number),
                                   AS_NATURAL(authors[i].until));
        rc = add_counts(&row, loss, err);
    }
    buf_free(&list);
    return rc;
}

// --- comparing the limits --------------------------------------------------------------------------------------

bool retention_kind_of(struct str key, enum retention_kind *kind) {
    static const char *const keys[] = {[RETENTION_SIZE] = "herald.history.size",
                                       [RETENTION_AGE] = "herald.history.age",
                                       [RETENTION_FILE_AGE] = "herald.files.age"};
    for (*kind = RETENTION_SIZE; *kind < RETENTION_ROOM_AGE; (*kind)++)
        if (str_equal_text(key, keys[*kind])) return true;
    return false;
}

static uint64_t age_or(uint64_t age_ms, uint64_t fallback) {
    return age_ms != 0 ? age_ms : fallback;
}

int store_count_loss(struct store *store, const struct retention_limit *limit, struct retention_loss *loss,
                     struct err *err) {
    struct history_state state;
    struct room_settings settings;
    struct room_view view;
    uint64_t fallback = HISTORY_UNLIMITED;
    *loss = (struct retention_loss){0};
    if (store_history_state(store, &state, err) != 0 || store_room_settings(store, &settings, err) != 0)
        return -1;
    int found = limit->kind == RETENTION_ROOM_AGE ? store_whole_room(store, &limit->room, &view, err) : 1;
    if (found != 1) return found;
    switch (limit->kind) {
    case RETENTION_SIZE:
        fallback = history_default_size(&state);
        loss->present = settings.size;
        break;
    case RETENTION_AGE: loss->present = age_or(settings.age_ms, fallback); break;
    case RETENTION_FILE_AGE: loss->present = age_or(settings.files.age_ms, fallback); break;
    case RETENTION_ROOM_AGE:
        fallback = age_or(settings.age_ms, fallback);
        loss->present = age_or(view.options.max_age_ms, fallback);
        break;
    }
    loss->proposed = limit->value == RETENTION_DEFAULT ? fallback : limit->value;
    if (loss->proposed >= loss->present) return 1;
    int rc = limit->kind == RETENTION_SIZE ? count_evicted(store, state.bytes, loss, err)
                                           : count_expired(store, limit, state.last_id, loss, err);
    return rc == 0 ? 1 : -1;
}
