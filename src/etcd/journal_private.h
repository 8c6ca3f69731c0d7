// Internals of the replicated log in etcd (etcd/journal.h). These parts run on the journal's thread.
//
//   journal_thread.c   the thread, and the calls that other threads make to it
//   journal_write.c    writing to a slot: the transaction, its response and its timeout
//   journal_follow.c   following the log: the identity check, then the watch
//   journal_read.c     waiting until the watch has reached etcd's current revision
//   journal.c          shared helpers
#pragma once

#include "etcd/journal.h"
#include "etcd/rpc.h"

#include <pthread.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define IDENTITY_KEY  "herald/id"
#define IDENTITY_SIZE 65 // with the terminator
// Timeout of the etcd watch, in ms. etcd sends a message every second.
#define FOLLOW_SILENT 2500
#define WORDS(event)  (event)->text, sizeof(event)->text

// The feed is the FIFO queue of events from the journal's thread to the consumer's thread.

// Reading from etcd pauses while the event queue holds more bytes than this.
#define FEED_MOST (8u << 20)

struct feed_entry {
    struct feed_entry *next;
    uint64_t following;
    struct journal_event event;
    char bytes[];
};
struct feed {
    pthread_mutex_t lock; // guards all fields below
    struct feed_entry *first, **last;
    // The queue entry taken last, whose bytes the consuming thread is still using.
    struct feed_entry *lent;
    size_t bytes; // memory used by the queued entries
    // Serial number of the latest request to read the log (`follow`). Events of earlier requests are dropped.
    uint64_t following;
    bool ended; // no more events will be queued
};

void feed_init(struct feed *feed);
void feed_fini(struct feed *feed);

// Queues a copy of the event and its bytes. `following` is the serial number of the request to read the log
// (`follow`) that the event belongs to, or 0 for none. Nothing is queued after a JOURNAL_FOREIGN event.
// Returns -1 if out of memory.
int feed_put(struct feed *feed, const struct journal_event *event, uint64_t following);
bool feed_full(struct feed *feed);

// Takes the oldest event, or returns false if there is none. Sets *eased if a full queue has room again.
bool feed_take(struct feed *feed, struct journal_event *event, bool *eased);
// Registers a new request to read the log (`follow`) and returns its serial number, which is never 0.
uint64_t feed_follow(struct feed *feed);

struct journal_slot {
    struct rpc rpc;
    bool asks;
    unsigned number;
    uint64_t version, deadline;
};

struct following {
    struct rpc rpc;
    enum { FOLLOW_IDLE, FOLLOW_CHECKS, FOLLOW_WATCHES } state;
    uint64_t number;          // serial number of this request to read the log, from feed_follow
    uint64_t asked, last;     // the etcd revision to start after, and that of the latest batch received
    uint64_t reached;         // the watch has delivered every batch up to this revision
    uint64_t cluster;         // ID of the etcd cluster that was verified to hold the expected log
    uint64_t deadline;        // time by which etcd's next watch response must arrive
    bool paused;              // reading from etcd is paused because the event queue is full
    struct journal_event end; // why the watch is ending, once that is known
};

struct reading {
    struct rpc rpc;
    enum { READ_IDLE, READ_ASKS, READ_WAITS } state;
    uint64_t number, deadline;
    uint64_t revision; // etcd's revision at the time of the read
    uint32_t patience_ms;
};

struct etcd_journal {
    struct journal journal; // must be the first field
    struct feed feed;
    char member[JOURNAL_MEMBER_SIZE], identity[IDENTITY_SIZE];
    void (*ready)(void *context);
    void *context;
    const _Atomic bool *is_slow; // may be NULL
    pthread_t thread;
    struct http2_many *exchanges; // requests in progress

    pthread_mutex_t lock; // guards the following requests from other threads
    struct slot_wanted {
        bool wanted;
        uint64_t version;
        struct str bytes;
        uint32_t patience_ms;
    } writes[JOURNAL_SLOTS];
    bool follows, moves, closes;
    uint64_t follow_number, follow_after;
    uint64_t read_number; // 0 if no read is wanted
    uint32_t read_patience_ms;
    struct etcd_place move_to;

    // The remaining fields are used only by the thread that talks to etcd:
    struct etcd_place place;
    unsigned write_url, follow_url;
    struct journal_slot slots[JOURNAL_SLOTS];
    struct following following;
    struct reading reading;
    bool news; // events were queued, so `ready` must be called
};

// Queues an event like feed_put, but retries while out of memory, because an event must not be lost.
void journal_tell(struct etcd_journal *journal, const struct journal_event *event, uint64_t following);
// Handles an etcd that holds a different replicated log than this node expects. With remote endpoints this is
// not final, because only some of them may have switched to a new log after a cluster recovery. With the
// local etcd, all reading and writing of the log ends. Returns true if it ends.
bool journal_foreign(struct etcd_journal *journal, const char *why);
void journal_drop(struct etcd_journal *journal); // cancels all requests in progress

void slot_write(struct etcd_journal *journal, struct journal_slot *slot, const struct slot_wanted *wish);
// Called when a request to write a batch of changes to an etcd key (`slot`) has finished.
void slot_done(struct etcd_journal *journal, struct journal_slot *slot, enum http_fault fault);
void slot_give_up(struct etcd_journal *journal, struct journal_slot *slot, const char *why);

void reading_begin(struct etcd_journal *journal, uint64_t number, uint32_t patience_ms);
void reading_drop(struct etcd_journal *journal); // cancels the read without an event
void reading_done(struct etcd_journal *journal, enum http_fault fault);
// Checks the read for a timeout, and reports JOURNAL_CURRENT once the watch has reached its revision.
void reading_look(struct etcd_journal *journal, uint64_t now);

void following_init(struct etcd_journal *journal);
void following_begin(struct etcd_journal *journal, uint64_t number, uint64_t after);
// Called when a request for reading the log has finished: either the check that etcd holds the expected log,
// or the watch.
void following_done(struct etcd_journal *journal, enum http_fault fault);
// Handles one watch response. Returns false if the watch must end, with the reason in following.end.
bool following_take(struct etcd_journal *journal, struct str message);
// Checks the etcd watch for a timeout, and resumes a paused watch if the event queue has space again.
void following_look(struct etcd_journal *journal, uint64_t now);
