// Orders a cluster's batches of changes through a replicated log ("journal") in etcd. Each node appends by
// writing new versions of its own two etcd keys, called slots.
//
//              append            write                      WRITTEN
//   batch ───────────► slot ──────────────► the log ──────┬────────────► awaits delivery ──BATCH──► own
//                       ▲                                 │
//                       ├── REFUSED, UNSURE: repeat the same write after a delay
//                       └── PASSED: already written, or an earlier process advanced the slot: use the next version
//
// Rules:
//  1. A slot has one batch in flight. It is free once that batch has been delivered and the write has been
//     answered.
//  2. A retry writes the same bytes at the same version, so a batch cannot be applied twice.
//  3. The versions of a slot are consecutive. A gap means that batches are missing and a snapshot is needed.
//  4. A batch whose every write was refused is not in the log. After one uncertain write, it may appear at
//     any time.
//  5. Following the log resumes after the last applied batch, never after one that was only received.
//  6. A log that lacks batches which this node has applied is unusable, because new writes would be ordered
//     before this node's position.
//  7. A batch that only reads takes no slot, but it is the one batch in flight. Only a read that began after the
//     batch was appended can place it.
#include "cluster/log/order.h"
#include "etcd/journal.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uthash.h>
#include <utlist.h>

#define AGAIN_MS 50u
// Write timeouts. A dead etcd leader never responds, and a new one is elected within 0.5 to 1 s. The first
// attempts time out quickly, to reach the new leader soon. Later attempts wait longer, in case the disk is
// slow.
#define PATIENCE_MS  200u
#define PATIENCE_MAX 1000u
#define HASTY_TRIES  5u

static_assert(JOURNAL_MEMBER_SIZE == STORE_MEMBER_SIZE, "node IDs must have the same size");

struct slot_seen { // the latest version seen of one node's log key ("slot")
    struct {
        char member[STORE_MEMBER_SIZE];
        uint8_t slot;
    } key;
    uint64_t version;
    UT_hash_handle hh;
};

struct own_slot {
    struct batch *batch; // NULL if the slot is empty or its batch has been delivered
    bool writing;        // a write is awaiting its response
    bool written;        // the batch is in the log
    bool late;           // a snapshot has passed this write; return ORDER_MISSED when it ends
    struct buf lent;     // bytes of a delivered batch that a pending retry still refers to
    uint64_t again_ms;   // time of the next retry; 0 if none
    uint32_t patience_ms;
    unsigned tries;
};

struct own_read {
    struct batch *batch; // NULL if no batch is reading
    uint64_t number;     // of the latest attempt
    uint64_t again_ms;   // time of the next attempt; 0 if none
    unsigned tries;
};

struct journaled {
    struct order order;
    struct journal *journal;
    char member[STORE_MEMBER_SIZE];
    struct slot_seen *seen;
    uint64_t revision; // revision of the last delivered batch
    uint64_t now_ms, follow_ms;
    bool following, lost, ended;
    struct own_slot slots[JOURNAL_SLOTS];
    struct own_read read;
    struct batch *given;  // own batches that were delivered but are not applied yet
    struct batch *again;  // own batches that failed to apply and will be delivered again
    struct batch *missed; // own batches that an installed snapshot may already contain
};

// --- versions of the nodes' log keys ("slots") ------------------------------------------------------------

static struct slot_seen *seen_of(struct journaled *to, const char *member, unsigned slot) {
    struct slot_seen *seen, look;
    memset(&look.key, 0, sizeof look.key); // also zero the padding, which is hashed
    (void)snprintf(look.key.member, sizeof look.key.member, "%s", member);
    look.key.slot = (uint8_t)slot;
    HASH_FIND(hh, to->seen, &look.key, sizeof look.key, seen);
    if (seen) return seen;
    seen = calloc(1, sizeof *seen);
    if (!seen) return NULL;
    seen->key = look.key;
    seen->version = 1; // a node's log keys are created empty, at version 1, when it is admitted
    HASH_ADD(hh, to->seen, key, sizeof seen->key, seen);
    return seen;
}

static void forget_seen(struct journaled *to) {
    struct slot_seen *seen, *next;
    HASH_ITER(hh, to->seen, seen, next) {
        HASH_DEL(to->seen, seen);
        free(seen);
    }
}

static uint64_t version_of(struct journaled *to, unsigned slot) {
    struct slot_seen *seen = seen_of(to, to->member, slot);
    return seen ? seen->version : 1;
}

// --- reading ----------------------------------------------------------------------------------------------

static void begin_read(struct journaled *to) {
    struct own_read *read = &to->read;
    read->again_ms = 0;
    to->journal->ops->read(to->journal, ++read->number,
                           read->tries++ < HASTY_TRIES ? PATIENCE_MS : PATIENCE_MAX);
}

static void take_read(struct journaled *to, const struct journal_event *event) {
    struct own_read *read = &to->read;
    if (!read->batch || event->version != read->number) return; // rule 7
    if (event->kind == JOURNAL_CURRENT) {
        read->batch->placed = true;
        read->batch->revision = to->revision;
        return;
    }
    read->again_ms = to->now_ms + AGAIN_MS;
    if (event->text[0]) (void)snprintf(to->order.why, sizeof to->order.why, "%s", event->text);
}

// --- writing ----------------------------------------------------------------------------------------------

static void write_slot(struct journaled *to, unsigned number) {
    struct own_slot *slot = &to->slots[number];
    slot->writing = true;
    slot->again_ms = 0;
    to->journal->ops->write(to->journal, number, slot->batch->version, buf_str(&slot->batch->bytes),
                            slot->patience_ms);
    if (++slot->tries < HASTY_TRIES) return;
    slot->patience_ms = slot->patience_ms * 2 < PATIENCE_MAX ? slot->patience_ms * 2 : PATIENCE_MAX;
}

// Only one batch is written to etcd at a time, and new changes accumulate meanwhile. Two at a time would mean
// twice as many batches of half the size, and etcd's cost is per batch. The node's second log key ("slot") is
// used when a batch has been delivered but the response to its write is still pending.
static bool ready(const struct order *order) {
    const struct journaled *to = (const struct journaled *)order;
    bool room = false;
    for (unsigned i = 0; i < JOURNAL_SLOTS; i++) {
        const struct own_slot *slot = &to->slots[i];
        if (slot->batch) return false;
        room |= !slot->writing;
    }
    return room && !to->read.batch && to->following && !to->lost && !to->ended;
}

static void append(struct order *order, struct batch *batch) {
    struct journaled *to = (struct journaled *)order;
    unsigned number = 0;
    if (batch->reads) {
        to->read = (struct own_read){.batch = batch, .number = to->read.number};
        begin_read(to);
        return;
    }
    while (to->slots[number].batch || to->slots[number].writing) number++;
    assert(number < JOURNAL_SLOTS);
    batch->slot = number;
    batch->version = version_of(to, number) + 1;
    to->slots[number] = (struct own_slot){.batch = batch, .patience_ms = PATIENCE_MS};
    write_slot(to, number);
}

static bool is_ours(const struct batch *batch, struct str bytes) {
    return batch->bytes.len == bytes.len && memcmp(batch->bytes.data, bytes.ptr, bytes.len) == 0;
}

static void answered(struct journaled *to, const struct journal_event *event) {
    struct own_slot *slot = &to->slots[event->slot];
    slot->writing = false;
    buf_wipe(&slot->lent);
    if (!slot->batch) return; // the batch was delivered before this response
    if (slot->late) {
        LL_APPEND2(to->missed, slot->batch, link);
        slot->batch = NULL;
        return;
    }
    // The first write can overtake the check of etcd's revision, and raise that revision enough to pass it.
    bool is_too_early = event->kind == JOURNAL_WRITTEN && event->revision <= to->revision;
    if (is_too_early || (event->kind == JOURNAL_PASSED && event->version > 0 &&
                         event->version < version_of(to, event->slot))) { // rule 6: etcd has lost batches
        to->ended = true;
        (void)snprintf(to->order.why, sizeof to->order.why,
                       "the replicated log has lost changes of this server");
        return;
    }
    if (event->kind == JOURNAL_PASSED && !is_ours(slot->batch, event->bytes)) {
        slot->batch->version = event->version + 1;
        write_slot(to, event->slot);
        return;
    }
    if (event->kind == JOURNAL_UNSURE) slot->batch->unsure = true;
    slot->written = event->kind == JOURNAL_WRITTEN || event->kind == JOURNAL_PASSED;
    if (!slot->written) slot->again_ms = to->now_ms + AGAIN_MS;
    if (event->kind == JOURNAL_REFUSED)
        (void)snprintf(to->order.why, sizeof to->order.why, "%s", event->text);
}

// --- following the log -------------------------------------------------------------------------------------

// Returns this node's pending batch that matches the event, or NULL.
static struct batch *take_own(struct journaled *to, const struct journal_event *event) {
    struct batch *batch = to->slots[event->slot].batch;
    if (strcmp(event->member, to->member) != 0) return NULL;
    if (batch && is_ours(batch, event->bytes)) {
        to->slots[event->slot].batch = NULL;
        LL_APPEND2(to->given, batch, link);
        return batch;
    }
    LL_FOREACH2(to->again, batch, link) {
        if (!is_ours(batch, event->bytes)) continue;
        LL_DELETE2(to->again, batch, link);
        LL_APPEND2(to->given, batch, link);
        return batch;
    }
    return NULL;
}

static enum order_news take_batch(struct journaled *to, const struct journal_event *event,
                                  struct ordered *ordered) {
    if (event->revision <= to->revision || event->version == 1) return ORDER_NOTHING;
    struct slot_seen *seen = event->slot < JOURNAL_SLOTS ? seen_of(to, event->member, event->slot) : NULL;
    if (!seen || event->version != seen->version + 1) { // rule 3: after a gap, download a snapshot
        to->following = false;
        to->lost = true;
        return ORDER_LOST;
    }
    seen->version = event->version;
    to->revision = event->revision;
    to->order.why[0] = '\0';
    *ordered = (struct ordered){.own = take_own(to, event),
                                .ours = strcmp(event->member, to->member) == 0,
                                .bytes = event->bytes,
                                .slot = {.slot = event->slot, .version = event->version},
                                .revision = event->revision};
    (void)snprintf(ordered->slot.member, sizeof ordered->slot.member, "%s", event->member);
    return ORDER_BATCH;
}

static enum order_news take_event(struct journaled *to, const struct journal_event *event,
                                  struct ordered *ordered) {
    switch (event->kind) {
    case JOURNAL_BATCH: return take_batch(to, event, ordered);
    case JOURNAL_WRITTEN:
    case JOURNAL_PASSED:
    case JOURNAL_REFUSED:
    case JOURNAL_UNSURE: answered(to, event); return ORDER_NOTHING;
    case JOURNAL_CURRENT:
    case JOURNAL_UNREAD: take_read(to, event); return ORDER_NOTHING;
    case JOURNAL_BROKEN:
        to->following = false;
        to->follow_ms = to->now_ms + AGAIN_MS;
        (void)snprintf(to->order.why, sizeof to->order.why, "%s", event->text);
        return ORDER_NOTHING;
    case JOURNAL_GONE:
        to->following = false;
        to->lost = true;
        return ORDER_LOST;
    case JOURNAL_FOREIGN:
        to->ended = true;
        (void)snprintf(to->order.why, sizeof to->order.why, "%s", event->text);
        return ORDER_ENDED;
    }
    return ORDER_NOTHING;
}

// Call this before a batch is handed back to the caller. If a pending etcd write still refers to the batch's
// bytes, they are moved out of the batch so that they stay valid.
static void let_go(struct journaled *to, struct batch *batch) {
    struct own_slot *slot = &to->slots[batch->slot];
    if (!slot->writing || slot->batch || slot->lent.data) return;
    slot->lent = batch->bytes;
    batch->bytes = (struct buf){0};
}

static enum order_news give_missed(struct journaled *to, struct ordered *ordered) {
    *ordered = (struct ordered){.own = to->missed};
    let_go(to, to->missed);
    to->missed = to->missed->link;
    return ORDER_MISSED;
}

static enum order_news next(struct order *order, struct ordered *ordered) {
    struct journaled *to = (struct journaled *)order;
    struct journal_event event;
    if (to->missed) return give_missed(to, ordered);
    if (to->ended) return ORDER_ENDED;
    while (to->journal->ops->next(to->journal, &event)) {
        // Ignore leftover events of an earlier watch, which do not continue from the current position.
        bool of_watch =
            event.kind == JOURNAL_BATCH || event.kind == JOURNAL_GONE || event.kind == JOURNAL_CURRENT;
        if (!to->following && of_watch) continue;
        enum order_news news = take_event(to, &event, ordered);
        if (news != ORDER_NOTHING) return news;
        if (to->ended) return ORDER_ENDED;
        if (to->missed) return give_missed(to, ordered);
    }
    return to->lost ? ORDER_LOST : ORDER_NOTHING;
}

static struct batch *applied(struct order *order) {
    struct journaled *to = (struct journaled *)order;
    struct batch *given = to->given, *batch;
    to->given = NULL;
    LL_FOREACH2(given, batch, link) let_go(to, batch);
    return given;
}

// --- resuming ----------------------------------------------------------------------------------------------

struct resuming {
    struct journaled *to;
    bool failed;
};

static void read_slot(void *context, const struct store_slot *slot) {
    struct resuming *reading = context;
    struct slot_seen *seen = seen_of(reading->to, slot->member, slot->slot);
    if (seen) seen->version = slot->version;
    reading->failed |= !seen;
}

// Finds this node's pending batches that an installed database snapshot has already passed. They will never
// be delivered, so they are reported with an unknown result.
static void pass_own(struct journaled *to) {
    struct batch *batch, *after;
    LL_CONCAT2(to->again, to->given, link);
    to->given = NULL;
    LL_FOREACH_SAFE2(to->again, batch, after, link) {
        if (batch->version > version_of(to, batch->slot)) continue;
        LL_DELETE2(to->again, batch, link);
        LL_APPEND2(to->missed, batch, link);
    }
    for (unsigned i = 0; i < JOURNAL_SLOTS; i++) {
        struct own_slot *slot = &to->slots[i];
        if (!slot->batch || slot->batch->version > version_of(to, i)) continue;
        if (slot->writing) {
            slot->late = true;
        } else if (slot->written || slot->batch->unsure) {
            LL_APPEND2(to->missed, slot->batch, link);
            slot->batch = NULL;
        } else {
            slot->batch->version = version_of(to, i) + 1;
        }
    }
}

static int resume(struct order *order, struct store *store, struct err *err) {
    struct journaled *to = (struct journaled *)order;
    struct store_journal journal;
    struct resuming reading = {.to = to};
    to->following = false;
    forget_seen(to);
    if (store_journal(store, &journal, err) != 0 || store_slots(store, read_slot, &reading, err) != 0)
        return -1;
    if (reading.failed) return err_set(err, ERR_MEMORY, "out of memory");
    to->revision = journal.revision; // rule 5: resume after the last applied batch
    to->lost = false;
    to->follow_ms = 0;
    pass_own(to);
    return 0;
}

static bool withdraw(struct order *order, struct batch *batch) {
    struct journaled *to = (struct journaled *)order;
    struct own_slot *slot = &to->slots[batch->slot];
    if (batch->reads) {
        to->read = (struct own_read){.number = to->read.number};
        return true;
    }
    // Rule 4: a batch that may be in the log cannot be withdrawn.
    if (slot->batch != batch || slot->writing || slot->written || batch->unsure) return false;
    slot->batch = NULL;
    return true;
}

static uint64_t step(struct order *order, uint64_t now_ms) {
    struct journaled *to = (struct journaled *)order;
    uint64_t again_ms = UINT64_MAX;
    to->now_ms = now_ms;
    if (to->ended || to->lost) return again_ms;
    if (!to->following && now_ms >= to->follow_ms) {
        to->following = true;
        to->order.why[0] = '\0';
        to->journal->ops->follow(to->journal, to->revision);
        if (to->read.batch && !to->read.batch->placed) begin_read(to);
    } else if (!to->following) {
        again_ms = to->follow_ms;
    }
    if (to->read.again_ms > 0 && to->read.again_ms <= now_ms) begin_read(to);
    if (to->read.again_ms > 0 && to->read.again_ms < again_ms) again_ms = to->read.again_ms;
    bool busy = to->read.batch != NULL;
    for (unsigned i = 0; i < JOURNAL_SLOTS; i++) {
        struct own_slot *slot = &to->slots[i];
        busy |= slot->batch != NULL;
        if (!slot->batch || slot->again_ms == 0) continue;
        if (slot->again_ms <= now_ms)
            write_slot(to, i);
        else if (slot->again_ms < again_ms)
            again_ms = slot->again_ms;
    }
    if (to->following && !busy) to->order.why[0] = '\0'; // nothing is pending, so an old error is stale
    return again_ms;
}

static void free_batches(struct batch *list) {
    struct batch *batch, *after;
    LL_FOREACH_SAFE2(list, batch, after, link) {
        batch_free(batch);
    }
}

static void close_journaled(struct order *order) {
    struct journaled *to = (struct journaled *)order;
    to->journal->ops->close(to->journal); // close it first, because it reads the batches' bytes
    for (unsigned i = 0; i < JOURNAL_SLOTS; i++) {
        batch_free(to->slots[i].batch);
        buf_wipe(&to->slots[i].lent);
    }
    batch_free(to->read.batch);
    free_batches(to->given);
    free_batches(to->again);
    free_batches(to->missed);
    forget_seen(to);
    free(to);
}

struct order *order_journal_open(struct journal *journal, const char *member) {
    static const struct order_ops ops = {
        .ready = ready,
        .append = append,
        .next = next,
        .applied = applied,
        .resume = resume,
        .withdraw = withdraw,
        .step = step,
        .close = close_journaled,
    };
    struct journaled *to = calloc(1, sizeof *to);
    if (!to) return NULL;
    to->order.ops = &ops;
    to->order.encodes = true;
    to->journal = journal;
    (void)snprintf(to->member, sizeof to->member, "%s", member);
    return &to->order;
}
