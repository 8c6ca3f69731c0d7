// The proposals that wait for a batch. Account changes and room messages have separate queues, so that a
// flood of messages never delays an account change by more than one batch:
//
//   account changes, barriers ──► all that fit ─────────────────────────────────┐
//                                                                               ├──► batch
//   room messages ──► rate limit ──► QUEUE_MESSAGE_BYTES, or one larger message ┘
//
// An account change waits for its own batch and for the batches that other nodes have in flight. While accounts
// are changing anywhere in the cluster, every node therefore puts only QUEUE_YIELD_BYTES of messages in a batch.
//
// Each queue is first in, first out. This module does no I/O and takes no lock; times are in microseconds.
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

struct proposal_list {
    struct proposal *first, *last;
    uint64_t count;
};

struct propose_queue { // zero-initialised
    struct proposal_list accounts, messages;
    uint64_t message_bytes; // of the queued messages, with their overhead
    uint64_t rate;          // bytes of messages per second; 0 means unlimited
    uint64_t paid_us;       // the messages taken so far have used up the rate until this time
    uint64_t ready_us;      // when a batch could last be taken; the caller sets it
    uint64_t clock;         // the current database revision; the caller sets it
    uint64_t batch_clock;   // `clock` when the previous batch was taken
};

void queue_add(struct propose_queue *queue, struct proposal *proposal);
uint64_t queue_length(const struct propose_queue *queue);
// Returns false if the proposal is a message and the queued messages occupy QUEUE_MEMORY_MAX.
bool queue_admits(const struct propose_queue *queue, const struct proposal *proposal);

// Sets the rate limit. A new rate forgives the waiting time that the previous rate has imposed.
void queue_set_rate(struct propose_queue *queue, uint64_t rate);

// Returns how many proposals the rate limit allows to be taken now. Returns BATCH_CHANGES or more if waiting
// for further messages would not make the batch larger.
uint64_t queue_available(const struct propose_queue *queue, uint64_t now_us);
// Returns when the rate limit next allows a message, or UINT64_MAX if it does now.
uint64_t queue_throttled_until(const struct propose_queue *queue, uint64_t now_us);
// Returns true if the queued messages occupy PROPOSER_MESSAGE_MEMORY, or will have to wait for the rate limit.
bool queue_is_congested(const struct propose_queue *queue, uint64_t now_us);

// Removes and returns the proposals of the next batch.
struct proposal_list queue_take_batch(struct propose_queue *queue, uint64_t now_us);
// Removes and returns the proposals that have waited for `timeout_us`. The time during which a message only
// waited for its turn does not count, so a flood slows publishers down without failing their messages.
struct proposal *queue_take_expired(struct propose_queue *queue, uint64_t timeout_us, uint64_t now_us);
// Returns when the next proposal expires, or UINT64_MAX if the queue is empty.
uint64_t queue_next_expiry(const struct propose_queue *queue, uint64_t timeout_us);
struct proposal *queue_take_all(struct propose_queue *queue);
