// The thread that writes and follows the replicated log, and the calls that other threads make to it.
//
//   write, follow ──► pending requests ──► wake ──► thread: http2 ──► feed ──► ready ──► next
#include "base/clock.h"
#include "etcd/journal_private.h"
#include "net/thread.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

// --- on the journal's thread -------------------------------------------------------------------------------

// The pending requests from other threads, copied in one step under the lock.
struct wishes {
    struct slot_wanted writes[JOURNAL_SLOTS];
    bool follows, moves, closes;
    uint64_t number, after, read_number;
    uint32_t read_patience_ms;
};

static struct wishes take_wishes(struct etcd_journal *journal) {
    struct wishes wishes;
    pthread_mutex_lock(&journal->lock);
    memcpy(wishes.writes, journal->writes, sizeof wishes.writes);
    for (int i = 0; i < JOURNAL_SLOTS; i++) journal->writes[i].wanted = false;
    wishes.follows = journal->follows;
    wishes.number = journal->follow_number;
    wishes.after = journal->follow_after;
    wishes.read_number = journal->read_number;
    wishes.read_patience_ms = journal->read_patience_ms;
    journal->read_number = 0;
    wishes.moves = journal->moves;
    wishes.closes = journal->closes;
    if (wishes.moves) journal->place = journal->move_to;
    journal->follows = journal->moves = false;
    pthread_mutex_unlock(&journal->lock);
    return wishes;
}

static void fulfil(struct etcd_journal *journal, const struct wishes *wishes) {
    if (journal->feed.ended) return; // no lock is needed, because only this thread sets the flag
    if (wishes->moves) {
        const char *why = "switched to another etcd endpoint";
        for (int i = 0; i < JOURNAL_SLOTS; i++)
            if (journal->slots[i].asks) slot_give_up(journal, &journal->slots[i], why);
        journal->write_url = journal->follow_url = rpc_next_url(&journal->place, ETCD_URLS_MAX - 1);
        // A planned move is no failure, so it causes no JOURNAL_BROKEN.
        if (journal->following.state != FOLLOW_IDLE)
            following_begin(journal, journal->following.number, journal->following.last);
        if (journal->reading.state == READ_ASKS)
            reading_begin(journal, journal->reading.number, journal->reading.patience_ms);
    }
    for (int i = 0; i < JOURNAL_SLOTS; i++)
        if (wishes->writes[i].wanted) slot_write(journal, &journal->slots[i], &wishes->writes[i]);
    if (wishes->follows) following_begin(journal, wishes->number, wishes->after);
    if (wishes->read_number != 0) reading_begin(journal, wishes->read_number, wishes->read_patience_ms);
}

static void take_ends(struct etcd_journal *journal) {
    struct http2 *ended;
    enum http_fault fault;
    while ((ended = http2_next(journal->exchanges, &fault))) {
        if (ended == &journal->following.rpc.http) following_done(journal, fault);
        if (ended == &journal->reading.rpc.http) reading_done(journal, fault);
        for (int i = 0; i < JOURNAL_SLOTS; i++)
            if (ended == &journal->slots[i].rpc.http) slot_done(journal, &journal->slots[i], fault);
    }
}

// Handles expired timeouts. Returns the number of milliseconds until the next deadline.
static int look_at_clock(struct etcd_journal *journal) {
    uint64_t now = clock_monotonic_ms(), next = now + 60000;
    following_look(journal, now);
    if (journal->following.state != FOLLOW_IDLE && !journal->following.paused)
        next = journal->following.deadline;
    reading_look(journal, now);
    if (journal->reading.state == READ_ASKS && journal->reading.deadline < next)
        next = journal->reading.deadline;
    for (int i = 0; i < JOURNAL_SLOTS; i++) {
        struct journal_slot *slot = &journal->slots[i];
        if (slot->asks && now >= slot->deadline) slot_give_up(journal, slot, "the request to etcd timed out");
        if (slot->asks && slot->deadline < next) next = slot->deadline;
    }
    return next > now ? (int)(next - now) : 0;
}

static void *journal_thread(void *context) {
    struct etcd_journal *journal = context;
    for (;;) {
        struct wishes wishes = take_wishes(journal);
        if (wishes.closes) return NULL;
        fulfil(journal, &wishes);
        http2_work(journal->exchanges);
        take_ends(journal);
        int idle_ms = look_at_clock(journal);
        if (journal->news) {
            journal->news = false;
            journal->ready(journal->context);
        }
        http2_wait(journal->exchanges, idle_ms);
    }
}

// --- on other threads --------------------------------------------------------------------------------------

static struct etcd_journal *of(struct journal *journal) {
    return (struct etcd_journal *)journal; // `journal` is the struct's first field
}

static uint32_t patience_for(const struct etcd_journal *journal, uint32_t usual_ms) {
    return journal->is_slow != NULL && *journal->is_slow ? JOURNAL_SLOW_PATIENCE_MS : usual_ms;
}

static void journal_write(struct journal *base, unsigned number, uint64_t version, struct str bytes,
                          uint32_t patience_ms) {
    struct etcd_journal *journal = of(base);
    assert(number < JOURNAL_SLOTS && version > 0 && bytes.len <= JOURNAL_BATCH_MAX);
    pthread_mutex_lock(&journal->lock);
    assert(!journal->writes[number].wanted);
    journal->writes[number] = (struct slot_wanted){true, version, bytes, patience_for(journal, patience_ms)};
    pthread_mutex_unlock(&journal->lock);
    http2_wake(journal->exchanges);
}

static void journal_follow(struct journal *base, uint64_t revision) {
    struct etcd_journal *journal = of(base);
    pthread_mutex_lock(&journal->lock);
    journal->follows = true;
    journal->follow_after = revision;
    journal->follow_number = feed_follow(&journal->feed);
    pthread_mutex_unlock(&journal->lock);
    http2_wake(journal->exchanges);
}

static void journal_read(struct journal *base, uint64_t number, uint32_t patience_ms) {
    struct etcd_journal *journal = of(base);
    assert(number != 0);
    pthread_mutex_lock(&journal->lock);
    journal->read_number = number;
    journal->read_patience_ms = patience_for(journal, patience_ms);
    pthread_mutex_unlock(&journal->lock);
    http2_wake(journal->exchanges);
}

static bool journal_next(struct journal *base, struct journal_event *event) {
    struct etcd_journal *journal = of(base);
    bool eased = false, any = feed_take(&journal->feed, event, &eased);
    if (eased) http2_wake(journal->exchanges);
    return any;
}

void etcd_journal_watch_slowness(struct journal *base, const _Atomic bool *is_slow) {
    of(base)->is_slow = is_slow;
}

void etcd_journal_move(struct journal *base, const struct etcd_place *place) {
    struct etcd_journal *journal = of(base);
    pthread_mutex_lock(&journal->lock);
    journal->moves = true;
    journal->move_to = *place;
    pthread_mutex_unlock(&journal->lock);
    http2_wake(journal->exchanges);
}

// --- opening and closing -----------------------------------------------------------------------------------

static void release(struct etcd_journal *journal) {
    journal_drop(journal);
    for (int i = 0; i < JOURNAL_SLOTS; i++) rpc_fini(&journal->slots[i].rpc);
    rpc_fini(&journal->following.rpc);
    rpc_fini(&journal->reading.rpc);
    http2_close(journal->exchanges);
    feed_fini(&journal->feed);
    pthread_mutex_destroy(&journal->lock);
    free(journal);
}

static void journal_close(struct journal *base) {
    struct etcd_journal *journal = of(base);
    pthread_mutex_lock(&journal->lock);
    journal->closes = true;
    pthread_mutex_unlock(&journal->lock);
    http2_wake(journal->exchanges);
    pthread_join(journal->thread, NULL);
    release(journal);
}

static int begin(struct etcd_journal *journal, struct err *err) {
    journal->exchanges = http2_open();
    if (!journal->exchanges) return err_set(err, ERR_MEMORY, "out of memory");
    following_init(journal);
    rpc_init(&journal->reading.rpc, 4096);
    for (unsigned i = 0; i < JOURNAL_SLOTS; i++) {
        journal->slots[i].number = i;
        rpc_init(&journal->slots[i].rpc, JOURNAL_BATCH_MAX * 2);
    }
    int errnum = thread_start(&journal->thread, "journal", journal_thread, journal);
    if (errnum != 0) return err_system(err, errnum, "cannot start the thread for the replicated log");
    return 0;
}

struct journal *etcd_journal_open(const struct etcd_place *place, const char *member, const char *identity,
                                  void (*ready)(void *context), void *context, struct err *err) {
    static const struct journal_ops ops = {journal_write, journal_follow, journal_read, journal_next,
                                           journal_close};
    struct etcd_journal *journal = calloc(1, sizeof *journal);
    if (!journal) {
        err_set(err, ERR_MEMORY, "out of memory");
        return NULL;
    }
    journal->journal.ops = &ops;
    journal->place = *place;
    // Start with the first configured etcd URL.
    journal->write_url = journal->follow_url = rpc_next_url(place, ETCD_URLS_MAX - 1);
    journal->ready = ready;
    journal->context = context;
    feed_init(&journal->feed);
    pthread_mutex_init(&journal->lock, NULL);
    bool fits = str_copy(str_of(member), journal->member, sizeof journal->member);
    fits = str_copy(str_of(identity), journal->identity, sizeof journal->identity) && fits;
    assert(fits && identity[0]);
    if (begin(journal, err) == 0) return &journal->journal;
    release(journal);
    return NULL;
}
