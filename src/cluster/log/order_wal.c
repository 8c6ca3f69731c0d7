// Implements order.h, read-only, over the write-ahead log of the stopped local etcd. It delivers the batches
// that the account database lacks. Afterwards the database has every change that this machine ever received.
#include "base/log.h"
#include "base/secret.h"
#include "cluster/log/order.h"
#include "etcd/wal.h"

#include <stdlib.h>
#include <string.h>
#include <utlist.h>

struct remain {
    struct store_slot slot; // the etcd key and key version under which it was written
    struct buf bytes;
    struct remain *next;
};

struct remains {
    struct order order;
    struct remain *left, *given; // oldest first
    struct remain *last;         // last entry of `left`
    uint64_t revision;           // stays unchanged, because a new log will follow this one
};

// --- reading ----------------------------------------------------------------------------------------------

static int keep(void *context, const struct wal_batch *batch, struct err *err) {
    struct remains *remains = context;
    struct remain *remain = calloc(1, sizeof *remain);
    if (!remain || buf_append_str(&remain->bytes, batch->bytes) != 0) {
        free(remain);
        return err_set(err, ERR_MEMORY, "out of memory");
    }
    (void)str_copy(str_of(batch->member), remain->slot.member, sizeof remain->slot.member);
    remain->slot.slot = batch->slot;
    remain->slot.version = batch->version;
    if (remains->last)
        remains->last->next = remain;
    else
        remains->left = remain;
    remains->last = remain;
    return 0;
}

static void drop(struct remain *remain) {
    buf_wipe(&remain->bytes);
    free(remain);
}

static void drop_all(struct remain **list) {
    while (*list) {
        struct remain *next = (*list)->next;
        drop(*list);
        *list = next;
    }
}

// --- the order interface -----------------------------------------------------------------------------------

static bool ready(const struct order *order) {
    (void)order;
    return false;
}

static void append(struct order *order, struct batch *batch) {
    (void)order, (void)batch;
    abort(); // unreachable: a read-only log never accepts a batch
}

// The latest version seen of each node's log keys ("slots").
struct remains_seen {
    struct store_slot *slots;
    size_t count;
    bool failed; // out of memory
};

static void see(void *context, const struct store_slot *slot) {
    struct remains_seen *seen = context;
    struct store_slot *more = realloc(seen->slots, (seen->count + 1) * sizeof *more);
    seen->failed |= !more;
    if (!more) return;
    seen->slots = more;
    seen->slots[seen->count++] = *slot;
}

static struct store_slot *find(struct remains_seen *seen, const struct store_slot *slot) {
    for (size_t i = 0; i < seen->count; i++)
        if (seen->slots[i].slot == slot->slot && strcmp(seen->slots[i].member, slot->member) == 0)
            return &seen->slots[i];
    struct store_slot made = *slot;
    made.version = 1; // a node's log keys are created empty, at version 1, when it is admitted
    see(seen, &made);
    return seen->failed ? NULL : &seen->slots[seen->count - 1];
}

static struct store_slot *find_slot_of(struct remains_seen *seen, const struct wal_batch *batch) {
    struct store_slot key = {.slot = batch->slot};
    (void)str_copy(str_of(batch->member), key.member, sizeof key.member);
    return find(seen, &key);
}

// etcd also logs a write that it refused, because its sender was still in an earlier generation.
static bool is_foreign(const struct wal_batch *batch, const char *identity) {
    return batch->identity.len > 0 && identity[0] && !str_equal_text(batch->identity, identity);
}

// Filters the batches from etcd's write-ahead log. Keeps those that continue the database without a gap in
// the versions of their etcd key, and drops repeated writes. A gap means that a batch which other nodes had
// is missing, so everything after it is dropped instead of being reordered. Adds the number of batches from
// the gap onwards to *lost.
static int sift(struct remains *remains, struct remains_seen *seen, uint64_t *lost, struct err *err) {
    struct remain **at = &remains->left;
    while (*at) {
        struct remain *remain = *at;
        struct store_slot *slot = find(seen, &remain->slot);
        if (!slot) return err_set(err, ERR_MEMORY, "out of memory");
        bool follows = remain->slot.version == slot->version + 1;
        if (remain->slot.version > slot->version && (*lost > 0 || !follows || remain->bytes.len == 0)) {
            *lost += remain->slot.version - slot->version;
            slot->version = remain->slot.version;
        } else if (follows) {
            slot->version++;
            at = &remain->next;
            continue;
        }
        *at = remain->next;
        drop(remain);
    }
    return 0;
}

static int resume(struct order *order, struct store *store, struct err *err) {
    struct remains *remains = (struct remains *)order;
    struct store_journal journal;
    struct remains_seen seen = {0};
    uint64_t lost = 0;
    while (remains->given) { // deliver unapplied batches again
        struct remain *again = remains->given;
        LL_DELETE(remains->given, again);
        LL_PREPEND(remains->left, again);
    }
    int rc = store_journal(store, &journal, err) != 0 || store_slots(store, see, &seen, err) != 0 ? -1 : 0;
    if (rc == 0) rc = sift(remains, &seen, &lost, err);
    if (rc == 0 && lost > 0)
        log_error(L_MSG("some batches of changes are unreadable in this node's etcd log"),
                  L_UINT("batches", lost));
    remains->revision = journal.revision;
    free(seen.slots);
    return rc;
}

static enum order_news next(struct order *order, struct ordered *ordered) {
    struct remains *remains = (struct remains *)order;
    struct remain *remain = remains->left;
    if (!remain) return ORDER_NOTHING;
    LL_DELETE(remains->left, remain);
    LL_PREPEND(remains->given, remain);
    *ordered = (struct ordered){
        .bytes = buf_str(&remain->bytes), .slot = remain->slot, .revision = remains->revision};
    return ORDER_BATCH;
}

static struct batch *applied(struct order *order) {
    drop_all(&((struct remains *)order)->given);
    return NULL;
}

static bool withdraw(struct order *order, struct batch *batch) {
    (void)order, (void)batch;
    return false;
}

static uint64_t step(struct order *order, uint64_t now_ms) {
    return ((struct remains *)order)->left ? now_ms : UINT64_MAX;
}

static void close_order(struct order *order) {
    struct remains *remains = (struct remains *)order;
    drop_all(&remains->left);
    drop_all(&remains->given);
    free(remains);
}

struct order *order_remains_of(remains_reader *read, void *log, struct err *err) {
    static const struct order_ops ops = {.ready = ready,
                                         .append = append,
                                         .next = next,
                                         .applied = applied,
                                         .resume = resume,
                                         .withdraw = withdraw,
                                         .step = step,
                                         .close = close_order};
    struct remains *remains = calloc(1, sizeof *remains);
    if (!remains) {
        (void)err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    remains->order = (struct order){.ops = &ops, .encodes = true};
    if (read(log, keep, remains, err) == 0) return &remains->order;
    close_order(&remains->order);
    return NULL;
}

// --- writes after a position -------------------------------------------------------------------------------

static bool may_write(struct str batch) {
    struct batch_header header;
    struct change change;
    struct str rest;
    int more;
    if (batch_open(batch, &header, &rest) != 0) return true;
    do more = batch_next(&rest, &change);
    while (more == 1 && change_family(change.kind) == FAMILY_CURSOR);
    secret_wipe(&change, sizeof change);
    return more != 0;
}

// Advances the position over a batch without writes. Any other new batch stops the reading.
static int pass_idle(void *position, const struct wal_batch *batch, struct err *err) {
    struct store_slot *slot = find_slot_of(position, batch);
    if (slot && batch->version <= slot->version) return 0;
    if (!slot || batch->version != slot->version + 1 || may_write(batch->bytes))
        return err_set(err, ERR_EXISTS, "the log may have a later write");
    slot->version++;
    return 0;
}

bool order_remains_end_at(remains_reader *read, void *log, struct store *store,
                          const struct store_slot *slots, size_t count) {
    struct remains_seen position = {0}, applied = {0};
    struct err err;
    for (size_t i = 0; i < count; i++) see(&position, &slots[i]);
    bool ends = !position.failed && read(log, pass_idle, &position, &err) == 0 &&
                store_slots(store, see, &applied, &err) == 0 && !applied.failed;
    for (size_t i = 0; ends && i < applied.count;
         i++) { // The database can have batches that the log has dropped.
        const struct store_slot *slot = find(&position, &applied.slots[i]);
        ends = slot && applied.slots[i].version <= slot->version;
    }
    free(position.slots);
    free(applied.slots);
    return ends;
}

// --- the end of the log ------------------------------------------------------------------------------------

struct measurement {
    struct remains_seen position;
    const char *identity;
    const struct log_end *witness;
    struct log_end *end;
    bool has_gap;
};

static uint64_t mark_of(const struct remains_seen *position) {
    uint32_t mark = 0;
    for (size_t i = 0; i < position->count; i++) {
        const struct store_slot *slot = &position->slots[i];
        uint32_t hash = 2166136261u + slot->slot; // FNV-1a
        for (const char *at = slot->member; *at; at++) hash = (hash ^ (uint8_t)*at) * 16777619u;
        mark += hash * (uint32_t)(slot->version - 1);
    }
    return mark;
}

// Counts the batches that `sift` would keep.
static int count_batch(void *context, const struct wal_batch *batch, struct err *err) {
    struct measurement *measurement = context;
    struct log_end *end = measurement->end;
    if (measurement->has_gap || is_foreign(batch, measurement->identity)) return 0;
    struct store_slot *slot = find_slot_of(&measurement->position, batch);
    if (!slot) return err_set(err, ERR_MEMORY, "out of memory");
    if (batch->version > slot->version) {
        measurement->has_gap = batch->version != slot->version + 1 || batch->bytes.len == 0;
        if (measurement->has_gap) return 0;
        slot->version++;
        end->batches++;
        // A node without a log has no term, but its database proves that other batches were committed instead.
        const struct log_end *witness = measurement->witness;
        measurement->has_gap =
            end->batches == witness->applied && mark_of(&measurement->position) != witness->mark;
        if (measurement->has_gap) end->batches = end->applied;
    }
    if (batch->term > end->term) end->term = batch->term;
    return 0;
}

int order_remains_measure(remains_reader *read, void *log, struct store *store, const char *identity,
                          const struct log_end *witness, struct log_end *end, struct err *err) {
    struct measurement measurement = {.identity = identity, .witness = witness, .end = end};
    struct remains_seen *position = &measurement.position;
    struct store_journal journal;
    *end = (struct log_end){0};
    if (store_journal(store, &journal, err) != 0) return -1;
    if (strcmp(journal.identity, identity) != 0) return 0;
    int rc = store_slots(store, see, position, err);
    if (position->failed) rc = err_set(err, ERR_MEMORY, "out of memory");
    for (size_t i = 0; i < position->count; i++) end->applied += position->slots[i].version - 1;
    end->batches = end->applied;
    end->mark = mark_of(position);
    if (rc == 0) rc = read(log, count_batch, &measurement, err);
    free(position->slots);
    return rc;
}

// --- etcd's files -------------------------------------------------------------------------------------------

int order_read_wal(void *log, int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                   void *context, struct err *err) {
    return wal_read(log, each, context, err) == 0 || err->code == ERR_ABSENT ? 0 : -1;
}

struct etcd_log {
    const char *directory;
    struct remains_seen applied; // the slot versions of the database
    struct store_journal journal;
    int (*each)(void *context, const struct wal_batch *batch, struct err *err);
    void *context;
};

// The database usually has nearly all of the log, so this keeps hundreds of megabytes out of memory.
static int skip_applied(void *context, const struct wal_batch *batch, struct err *err) {
    const struct etcd_log *log = context;
    if (is_foreign(batch, log->journal.identity)) return 0;
    for (size_t i = 0; i < log->applied.count; i++) {
        const struct store_slot *slot = &log->applied.slots[i];
        if (slot->slot == batch->slot && strcmp(slot->member, batch->member) == 0 &&
            batch->version <= slot->version)
            return 0;
    }
    return log->each(log->context, batch, err);
}

static int read_directory(void *opaque,
                          int (*each)(void *context, const struct wal_batch *batch, struct err *err),
                          void *context, struct err *err) {
    struct etcd_log *log = opaque;
    log->each = each;
    log->context = context;
    return wal_read(log->directory, skip_applied, log, err);
}

struct order *order_remains_open(const char *directory, const char *data, struct err *err) {
    struct etcd_log log = {.directory = directory};
    // After a failure here, `resume` still compares every batch with the database.
    struct store *reader = store_open_reader(data, NULL);
    if (reader) (void)store_slots(reader, see, &log.applied, NULL);
    if (reader) (void)store_journal(reader, &log.journal, NULL);
    store_close(reader);
    struct order *order = order_remains_of(read_directory, &log, err);
    free(log.applied.slots);
    return order;
}
