// The queues of proposals. See propose_queue.h.
#include "cluster/log/propose_queue.h"

#include "cluster/log/order_batch.h"
#include "store/messages/messages.h"

// --- lists ------------------------------------------------------------------------------------------------

static void list_append(struct proposal_list *list, struct proposal *proposal) {
    proposal->next = NULL;
    if (list->first)
        list->last->next = proposal;
    else
        list->first = proposal;
    list->last = proposal;
    list->count++;
}

static void move_first(struct proposal_list *from, struct proposal_list *to) {
    struct proposal *proposal = from->first;
    from->first = proposal->next;
    from->count--;
    list_append(to, proposal);
}

static uint64_t message_cost(const struct proposal *proposal) {
    return proposal->change.value.len + MESSAGE_OVERHEAD;
}

static void move_first_message(struct propose_queue *queue, struct proposal_list *to) {
    queue->message_bytes -= message_cost(queue->messages.first);
    move_first(&queue->messages, to);
}

void queue_add(struct propose_queue *queue, struct proposal *proposal) {
    bool is_message = change_is_of_messages(proposal->change.kind);
    if (is_message) queue->message_bytes += message_cost(proposal);
    list_append(is_message ? &queue->messages : &queue->accounts, proposal);
}

static uint64_t message_memory(const struct propose_queue *queue) {
    return queue->message_bytes + queue->messages.count * sizeof(struct proposal);
}

bool queue_admits(const struct propose_queue *queue, const struct proposal *proposal) {
    return !change_is_of_messages(proposal->change.kind) || message_memory(queue) < QUEUE_MEMORY_MAX;
}

uint64_t queue_length(const struct propose_queue *queue) {
    return queue->accounts.count + queue->messages.count;
}

// --- the rate limit ---------------------------------------------------------------------------------------

// Returns the time until which the rate is used up after `bytes` more.
static uint64_t paid_until(const struct propose_queue *queue, uint64_t bytes, uint64_t now_us) {
    if (queue->rate == 0) return 0;
    uint64_t earliest_us = now_us > QUEUE_BURST_US ? now_us - QUEUE_BURST_US : 0;
    return (queue->paid_us > earliest_us ? queue->paid_us : earliest_us) + bytes * 1000000 / queue->rate;
}

void queue_set_rate(struct propose_queue *queue, uint64_t rate) {
    if (rate != queue->rate) queue->paid_us = 0;
    queue->rate = rate;
}

static bool is_throttled(const struct propose_queue *queue, uint64_t now_us) {
    return queue->rate > 0 && queue->paid_us > now_us;
}

uint64_t queue_throttled_until(const struct propose_queue *queue, uint64_t now_us) {
    return is_throttled(queue, now_us) ? queue->paid_us : UINT64_MAX;
}

uint64_t queue_available(const struct propose_queue *queue, uint64_t now_us) {
    if (is_throttled(queue, now_us)) return queue->accounts.count;
    return queue->message_bytes >= QUEUE_MESSAGE_BYTES ? BATCH_CHANGES : queue_length(queue);
}

bool queue_is_congested(const struct propose_queue *queue, uint64_t now_us) {
    return message_memory(queue) >= PROPOSER_MESSAGE_MEMORY ||
           paid_until(queue, queue->message_bytes, now_us) > now_us;
}

// --- taking -----------------------------------------------------------------------------------------------

// Returns an upper bound on the encoded size of the messages that it took.
static size_t take_messages(struct propose_queue *queue, struct proposal_list *taken, uint64_t now_us) {
    bool yields = queue->accounts.first != NULL || queue->clock != queue->batch_clock;
    uint64_t cost = 0, limit = yields ? QUEUE_YIELD_BYTES : QUEUE_MESSAGE_BYTES;
    size_t size = 0;
    if (is_throttled(queue, now_us)) return 0;
    for (const struct proposal *next; (next = queue->messages.first) != NULL;) {
        if (cost > 0 && cost + message_cost(next) > limit) break;
        cost += message_cost(next);
        size += batch_room(next);
        move_first_message(queue, taken);
    }
    queue->paid_us = paid_until(queue, cost, now_us);
    return size;
}

// The messages are chosen first although they come last in the batch. Otherwise a steady stream of account
// changes would never leave space for the largest message.
struct proposal_list queue_take_batch(struct propose_queue *queue, uint64_t now_us) {
    struct proposal_list batch = {0}, messages = {0};
    size_t size = take_messages(queue, &messages, now_us);
    queue->batch_clock = queue->clock;
    while (queue->accounts.first && batch.count < BATCH_CHANGES) {
        size += batch_room(queue->accounts.first);
        if (size > BATCH_BYTES) break;
        move_first(&queue->accounts, &batch);
    }
    while (messages.first) move_first(&messages, &batch);
    return batch;
}

static uint64_t account_expiry(const struct propose_queue *queue, uint64_t timeout_us) {
    return queue->accounts.first ? queue->accounts.first->proposed_us + timeout_us : UINT64_MAX;
}

static uint64_t message_expiry(const struct propose_queue *queue, uint64_t timeout_us) {
    if (!queue->messages.first) return UINT64_MAX;
    uint64_t proposed_us = queue->messages.first->proposed_us;
    return (proposed_us > queue->ready_us ? proposed_us : queue->ready_us) + timeout_us;
}

uint64_t queue_next_expiry(const struct propose_queue *queue, uint64_t timeout_us) {
    uint64_t account_us = account_expiry(queue, timeout_us), message_us = message_expiry(queue, timeout_us);
    return account_us < message_us ? account_us : message_us;
}

struct proposal *queue_take_expired(struct propose_queue *queue, uint64_t timeout_us, uint64_t now_us) {
    struct proposal_list expired = {0};
    while (account_expiry(queue, timeout_us) <= now_us) move_first(&queue->accounts, &expired);
    while (message_expiry(queue, timeout_us) <= now_us) move_first_message(queue, &expired);
    return expired.first;
}

struct proposal *queue_take_all(struct propose_queue *queue) {
    return queue_take_expired(queue, 0, UINT64_MAX - 1);
}
