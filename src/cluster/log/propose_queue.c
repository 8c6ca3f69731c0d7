// The queues of proposals. See propose_queue.h.
#include "cluster/log/propose_queue.h"

#include "cluster/log/order_batch.h"
#include "store/messages/messages.h"

static uint64_t earlier(uint64_t one_us, uint64_t other_us) {
    return one_us < other_us ? one_us : other_us;
}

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

static uint64_t message_memory(const struct propose_queue *queue) {
    return queue->message_bytes + queue->messages.count * sizeof(struct proposal);
}

uint64_t queue_length(const struct propose_queue *queue) {
    return queue->accounts.count + queue->messages.count + queue->chunks.count;
}

// --- adding -----------------------------------------------------------------------------------------------

// Returns how many chunks of the proposal's uploader are waiting, and sets *last to the newest of them or to NULL.
static uint64_t find_own_chunks(const struct propose_queue *queue, const struct proposal *proposal,
                                const struct proposal **last) {
    uint64_t count = 0;
    *last = NULL;
    for (const struct proposal *p = queue->chunks.first; p; p = p->next) {
        if (!uuid_equal(&p->change.member, &proposal->change.member)) continue;
        *last = p;
        count++;
    }
    return count;
}

// A chunk never joins the current round, in which its uploader may have had a turn already.
static void add_chunk(struct propose_queue *queue, struct proposal *proposal) {
    const struct proposal *previous;
    struct proposal **at = &queue->chunks.first;
    (void)find_own_chunks(queue, proposal, &previous);
    proposal->place = (previous ? previous->place : queue->round) + 1;
    while (*at && (*at)->place <= proposal->place) at = &(*at)->next;
    proposal->next = *at;
    *at = proposal;
    if (!proposal->next) queue->chunks.last = proposal;
    if (queue->chunks.count++ == 0) queue->chunks_since_us = proposal->proposed_us;
}

void queue_add(struct propose_queue *queue, struct proposal *proposal) {
    switch (change_queue(proposal->change.kind)) {
    case CHANGE_QUEUE_ACCOUNTS: list_append(&queue->accounts, proposal); break;
    case CHANGE_QUEUE_MESSAGES:
        queue->message_bytes += message_cost(proposal);
        list_append(&queue->messages, proposal);
        break;
    case CHANGE_QUEUE_FILES: add_chunk(queue, proposal); break;
    }
}

const char *queue_refusal(const struct propose_queue *queue, const struct proposal *proposal) {
    const struct proposal *last;
    if (queue->refusal != NULL) return queue->refusal;
    if (change_is_of_messages(proposal->change.kind) && message_memory(queue) >= QUEUE_MEMORY_MAX)
        return "64 MiB of room messages are waiting to be stored; try again later";
    if (!proposal_is_upload(proposal)) return NULL;
    if (find_own_chunks(queue, proposal, &last) >= QUEUE_OWN_CHUNKS_MAX)
        return "128 chunks of your uploads are waiting to be stored; upload fewer files at once";
    // Other users' uploads must not prevent the removal of an avatar, which has no value.
    if (queue->chunks.count >= QUEUE_CHUNKS_MAX && proposal->change.value.len > 0)
        return "1,024 chunks of uploads are waiting to be stored; try again later";
    return NULL;
}

// --- the rate limits --------------------------------------------------------------------------------------

// Returns the time until which the rate is used up after `bytes` more.
static uint64_t paid_until(const struct queue_rate *rate, uint64_t bytes, uint64_t now_us) {
    if (rate->bytes == 0) return 0;
    uint64_t earliest_us = now_us > QUEUE_BURST_US ? now_us - QUEUE_BURST_US : 0;
    return (rate->paid_us > earliest_us ? rate->paid_us : earliest_us) + bytes * 1000000 / rate->bytes;
}

static void set_rate(struct queue_rate *rate, uint64_t bytes) {
    if (bytes != rate->bytes) *rate = (struct queue_rate){.bytes = bytes};
}

void queue_set_rates(struct propose_queue *queue, uint64_t messages, uint64_t uploads) {
    set_rate(&queue->message_rate, messages);
    set_rate(&queue->upload_rate, uploads);
}

void queue_note_commit(struct propose_queue *queue, const struct proposal *answered, bool busy,
                       uint64_t now_us) {
    struct queue_rate *rate = &queue->upload_rate;
    if (busy) queue->busy_until_us = now_us + QUEUE_BUSY_US;
    if (rate->bytes == 0 || now_us >= queue->busy_until_us) return;
    for (const struct proposal *p = answered; p; p = p->next) {
        if (!proposal_is_upload(p)) continue;
        uint64_t took_us = now_us - p->proposed_us - p->waited_us;
        uint64_t until_us = now_us + earlier(QUEUE_PAUSE_FACTOR * took_us, QUEUE_PAUSE_MAX_US);
        if (until_us > rate->paid_us) rate->paid_us = until_us;
    }
}

static bool is_throttled(const struct queue_rate *rate, uint64_t now_us) {
    return rate->paid_us > now_us;
}

static uint64_t end_of_pause(const struct queue_rate *rate, uint64_t now_us) {
    return is_throttled(rate, now_us) ? rate->paid_us : UINT64_MAX;
}

uint64_t queue_throttled_until(const struct propose_queue *queue, uint64_t now_us) {
    return earlier(end_of_pause(&queue->message_rate, now_us), end_of_pause(&queue->upload_rate, now_us));
}

uint64_t queue_gathered(const struct propose_queue *queue, uint64_t now_us) {
    if (is_throttled(&queue->message_rate, now_us)) return queue->accounts.count;
    if (queue->message_bytes >= QUEUE_MESSAGE_BYTES) return BATCH_CHANGES;
    return queue->accounts.count + queue->messages.count;
}

static bool has_chunk(const struct propose_queue *queue, uint64_t now_us) {
    return queue->chunks.first != NULL && !is_throttled(&queue->upload_rate, now_us);
}

uint64_t queue_available(const struct propose_queue *queue, uint64_t now_us) {
    uint64_t gathered = queue_gathered(queue, now_us);
    return gathered == 0 && has_chunk(queue, now_us) ? 1 : gathered;
}

bool queue_is_congested(const struct propose_queue *queue, uint64_t now_us) {
    return message_memory(queue) >= PROPOSER_MESSAGE_MEMORY ||
           paid_until(&queue->message_rate, queue->message_bytes, now_us) > now_us;
}

// --- taking -----------------------------------------------------------------------------------------------

// Returns an upper bound on the encoded size of the messages that it took.
static size_t take_messages(struct propose_queue *queue, struct proposal_list *taken, uint64_t now_us) {
    bool yields = queue->accounts.first != NULL || queue->clock != queue->batch_clock;
    uint64_t cost = 0, limit = yields ? QUEUE_YIELD_BYTES : QUEUE_MESSAGE_BYTES;
    size_t size = 0;
    if (is_throttled(&queue->message_rate, now_us)) return 0;
    for (const struct proposal *next; (next = queue->messages.first) != NULL;) {
        if (cost > 0 && cost + message_cost(next) > limit) break;
        cost += message_cost(next);
        size += batch_room(next);
        move_first_message(queue, taken);
    }
    queue->message_rate.paid_us = paid_until(&queue->message_rate, cost, now_us);
    return size;
}

// Returns an upper bound on the encoded size of the chunk, or 0 if it took none.
static size_t take_chunk(struct propose_queue *queue, struct proposal_list *taken, uint64_t now_us) {
    const struct proposal *chunk = queue->chunks.first;
    if (!has_chunk(queue, now_us)) return 0;
    if (queue_gathered(queue, now_us) > 0 && queue->overtaken++ < QUEUE_UPLOAD_PATIENCE) return 0;
    queue->overtaken = 0;
    queue->round = chunk->place;
    queue->upload_rate.paid_us =
        paid_until(&queue->upload_rate, chunk->change.value.len + QUEUE_CHUNK_OVERHEAD, now_us);
    move_first(&queue->chunks, taken);
    return batch_room(chunk);
}

// The chunk and the messages are chosen first although they come last in the batch. Otherwise a steady stream of
// account changes would never leave space for them.
struct proposal_list queue_take_batch(struct propose_queue *queue, uint64_t now_us) {
    struct proposal_list batch = {0}, messages = {0}, chunk = {0};
    size_t size = take_chunk(queue, &chunk, now_us);
    size += take_messages(queue, &messages, now_us);
    queue->batch_clock = queue->clock;
    while (queue->accounts.first && batch.count < BATCH_CHANGES) {
        size += batch_room(queue->accounts.first);
        if (size > BATCH_BYTES) break;
        move_first(&queue->accounts, &batch);
    }
    while (messages.first) move_first(&messages, &batch);
    if (chunk.first) move_first(&chunk, &batch);
    return batch;
}

static uint64_t account_expiry(const struct propose_queue *queue, uint64_t timeout_us) {
    return queue->accounts.first ? queue->accounts.first->proposed_us + timeout_us : UINT64_MAX;
}

// Returns since when a proposal has waited for something other than its turn.
static uint64_t stalled_since(const struct propose_queue *queue, uint64_t proposed_us) {
    return proposed_us > queue->ready_us ? proposed_us : queue->ready_us;
}

static uint64_t message_expiry(const struct propose_queue *queue, uint64_t timeout_us) {
    const struct proposal *first = queue->messages.first;
    return first ? stalled_since(queue, first->proposed_us) + timeout_us : UINT64_MAX;
}

static uint64_t chunk_expiry(const struct propose_queue *queue, uint64_t timeout_us) {
    return queue->chunks.first ? stalled_since(queue, queue->chunks_since_us) + timeout_us : UINT64_MAX;
}

uint64_t queue_next_expiry(const struct propose_queue *queue, uint64_t timeout_us) {
    return earlier(account_expiry(queue, timeout_us),
                   earlier(message_expiry(queue, timeout_us), chunk_expiry(queue, timeout_us)));
}

struct proposal *queue_take_expired(struct propose_queue *queue, uint64_t timeout_us, uint64_t now_us) {
    struct proposal_list expired = {0};
    while (account_expiry(queue, timeout_us) <= now_us) move_first(&queue->accounts, &expired);
    while (message_expiry(queue, timeout_us) <= now_us) move_first_message(queue, &expired);
    while (chunk_expiry(queue, timeout_us) <= now_us) move_first(&queue->chunks, &expired);
    return expired.first;
}

struct proposal *queue_take_all(struct propose_queue *queue) {
    return queue_take_expired(queue, 0, UINT64_MAX - 1);
}
