// The proposals that wait for a batch. Account changes, room messages and uploads have separate queues, so that a
// flood of messages or uploads never delays an account change by more than one batch:
//
//   account changes, barriers ──► all that fit ─────────────────────────────────┐
//                                                                               │
//   room messages ──► rate limit ──► QUEUE_MESSAGE_BYTES, or one larger message ├──► batch
//                                                                               │
//   uploads ──► uploaders take turns ──► rate limit ──► one chunk ──────────────┘
//
// An account change waits for its own batch and for the batches that other nodes have in flight. While accounts
// are changing anywhere in the cluster, every node therefore puts only QUEUE_YIELD_BYTES of messages in a batch.
//
// A chunk costs its batch a second sync. It therefore gets a batch of its own when nothing else waits, and joins other
// proposals only after QUEUE_UPLOAD_PATIENCE batches have overtaken it. A batch has one chunk even on a single server,
// because the next message waits for that batch. Uploads are served in rounds, in which every uploader has one turn.
// "Chunk" stands for any proposal of that queue, including a new file's description and an avatar.
//
// In a cluster, a message also waits for the chunks of all other nodes, which every node must sync. While any node
// writes messages or account changes, each chunk is therefore followed by a pause. The pause is a multiple of the time
// that the chunk took, so uploads back off further when the cluster is slow.
//
// The first two queues and each uploader's chunks are first in, first out. This module does no I/O and takes no lock.
// Times are in microseconds.
#pragma once

#include "cluster/log/propose.h"

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define QUEUE_MESSAGE_BYTES (64u * 1024) // of messages in one batch, each with MESSAGE_OVERHEAD
#define QUEUE_YIELD_BYTES   (8u * 1024)  // the same while accounts are changing
// Publishers stop at PROPOSER_MESSAGE_MEMORY, but the messages of closed connections stay in the queue. Above
// this many bytes, new messages are refused.
#define QUEUE_MEMORY_MAX (64u << 20)
#define QUEUE_BURST_US   1000000u // the rate limit saves up unused time for this long

#define QUEUE_UPLOAD_PATIENCE 3u
#define QUEUE_CHUNKS_MAX      1024u // Chunks have at most 64 KiB, so they occupy at most 64 MiB.
#define QUEUE_OWN_CHUNKS_MAX  128u  // It keeps one uploader from filling the queue.
#define QUEUE_CHUNK_OVERHEAD  256u  // The rate limit counts this many bytes for a chunk besides its value.
#define QUEUE_PAUSE_FACTOR    5u
#define QUEUE_PAUSE_MAX_US    1000000u
#define QUEUE_BUSY_US         250000u // Chunks have pauses for this long after another write.

struct proposal_list {
    struct proposal *first, *last;
    uint64_t count;
};

struct queue_rate {
    uint64_t bytes;   // per second; 0 means unlimited
    uint64_t paid_us; // The proposals taken so far have used up the rate until this time.
};

struct propose_queue { // zero-initialised
    struct proposal_list accounts, messages;
    struct proposal_list chunks; // They are sorted by their round, which is in `place`.
    struct queue_rate message_rate, upload_rate;
    uint64_t message_bytes;   // of the queued messages, with their overhead
    uint64_t round;           // of the chunk that was taken last
    unsigned overtaken;       // how many batches have left a waiting chunk behind since that chunk
    uint64_t chunks_since_us; // when `chunks` was last empty
    uint64_t busy_until_us;   // Chunks have pauses until then.
    uint64_t ready_us;        // when a batch could last be taken; the caller sets it
    uint64_t clock;           // the current database revision; the caller sets it
    uint64_t batch_clock;     // `clock` when the previous batch was taken
    const char *refusal;      // why no proposal may be added, or NULL; the caller sets it
};

static inline bool proposal_is_upload(const struct proposal *proposal) {
    return change_queue(proposal->change.kind) == CHANGE_QUEUE_FILES;
}

void queue_add(struct propose_queue *queue, struct proposal *proposal);
uint64_t queue_length(const struct propose_queue *queue);
// Returns NULL if the proposal may be added, and otherwise a sentence with the reason, such as a limit of its queue.
const char *queue_refusal(const struct propose_queue *queue, const struct proposal *proposal);

// Sets the rate limits, in bytes per second. A new rate forgives the waiting time that the previous rate has imposed.
void queue_set_rates(struct propose_queue *queue, uint64_t messages, uint64_t uploads);

// Notes the proposals that a commit has answered, and whether it had a message or an account change of any node. The
// pause after a chunk counts as a part of the rate limit, so there is none without a limit.
void queue_note_commit(struct propose_queue *queue, const struct proposal *answered, bool busy,
                       uint64_t now_us);

// Returns how many account changes and messages the rate limit allows to be taken now. Returns BATCH_CHANGES or more
// if waiting for further messages would not make the batch larger.
uint64_t queue_gathered(const struct propose_queue *queue, uint64_t now_us);
// Returns the same number, or 1 if only a chunk can be taken now.
uint64_t queue_available(const struct propose_queue *queue, uint64_t now_us);
// Returns when the next pause of a rate limit ends, or UINT64_MAX if there is no pause.
uint64_t queue_throttled_until(const struct propose_queue *queue, uint64_t now_us);
// Returns true if the queued messages occupy PROPOSER_MESSAGE_MEMORY, or will have to wait for the rate limit.
bool queue_is_congested(const struct propose_queue *queue, uint64_t now_us);

// Removes and returns the proposals of the next batch. A chunk comes last in it.
struct proposal_list queue_take_batch(struct propose_queue *queue, uint64_t now_us);
// Removes and returns the proposals that have waited for `timeout_us`. The time during which a message or a chunk
// only waited for its turn or for the rate limit does not count, so a flood slows clients down without failing their
// writes. All chunks expire together, because a chunk is useless without the one before it.
struct proposal *queue_take_expired(struct propose_queue *queue, uint64_t timeout_us, uint64_t now_us);
// Returns when the next proposal expires, or UINT64_MAX if the queue is empty.
uint64_t queue_next_expiry(const struct propose_queue *queue, uint64_t timeout_us);
struct proposal *queue_take_all(struct propose_queue *queue);
