// Shares the record of received and lost public messages among threads. See known.h.
#include "stream/ring/known.h"

#include "tree/node.h"

#include <stdlib.h>

int known_open(struct known *known, const char *id) {
    known->names = calloc(NODE_ORIGINS_MAX, sizeof *known->names); // Untouched pages take no memory.
    if (known->names == NULL) return -1;
    pthread_mutex_init(&known->lock, NULL); // It cannot fail without attributes.
    atomic_store(&known->names[NODE_OURS], id);
    return 0;
}

void known_close(struct known *known) {
    if (known->names == NULL) return;
    pthread_mutex_destroy(&known->lock);
    watermarks_fini(&known->heard);
    free(known->names);
    known->names = NULL;
}

// Returns an origin's watermarks, or NULL if out of memory, and records its ID. The caller holds the lock.
static struct watermarks *place_of(struct known *known, uint32_t origin, const char *name) {
    struct watermarks *heard = watermarks_at(&known->heard, origin);
    if (atomic_load_explicit(&known->names[origin], memory_order_relaxed) == NULL)
        atomic_store_explicit(&known->names[origin], name, memory_order_release);
    return heard;
}

int known_remember(struct known *known, const struct node *node) {
    for (uint32_t origin = 1; origin <= node_origins(node); origin++)
        if (place_of(known, origin, node_origin(node, origin).ptr) == NULL) return -1;
    atomic_store(&known->lost, known->losses.count);
    return watermarks_copy(&node->heard, &known->heard);
}

int known_publish(struct known *known, struct reel *reel, const struct reel_frame *frame, const char *name,
                  enum reel_result *result) {
    pthread_mutex_lock(&known->lock);
    struct watermarks *heard = place_of(known, frame->origin, name);
    if (heard != NULL) *result = reel_append(reel, frame);
    if (heard != NULL && *result == REEL_OK && frame->origin != NODE_OURS)
        watermarks_raise(heard, frame->sequence);
    pthread_mutex_unlock(&known->lock);
    return heard != NULL ? 0 : -1;
}

void known_lose(struct known *known, const struct loss *loss, const char *name) {
    pthread_mutex_lock(&known->lock);
    struct watermarks *heard = place_of(known, loss->origin, name);
    if (heard != NULL) watermarks_raise(heard, loss->until);
    losses_note(&known->losses, loss);
    atomic_store_explicit(&known->lost, known->losses.count, memory_order_release);
    pthread_mutex_unlock(&known->lock);
}

static uint64_t newest_received(const struct known *known, uint32_t origin) {
    return origin < known->heard.count ? known->heard.of[origin].last[0] : 0;
}

void known_gap(const struct known *known, struct reel *reel, uint32_t origin, bool member) {
    // A server deletes only its own cluster's messages, so joining a federation hides nothing.
    if (member || newest_received(known, origin) != 0) reel_forbid_replay(reel);
}

void known_compare(const struct known *known, struct reel *reel, const struct watermarks_list *theirs,
                   bool member) {
    for (uint32_t origin = REEL_OURSELVES + 1; origin < theirs->count; origin++)
        if (watermarks_predates(newest_received(known, origin), &theirs->of[origin]))
            known_gap(known, reel, origin, member);
}

struct str known_name(const struct known *known, uint32_t origin) {
    return str_of(atomic_load_explicit(&known->names[origin], memory_order_acquire));
}

// This server's earlier runs have an origin of their own (REEL_OURSELVES), so two origins can share an ID.
bool known_find(struct known *known, const struct reel *reel, reel_pos tail, const struct message_run *name,
                struct reel_frame *frame) {
    pthread_mutex_lock(&known->lock);
    uint32_t count = known->heard.count;
    pthread_mutex_unlock(&known->lock);
    for (uint32_t origin = NODE_OURS; origin == NODE_OURS || origin < count; origin++)
        if (str_equal(known_name(known, origin), name->id) &&
            reel_find(reel, tail, origin, name->last, frame))
            return true;
    return false;
}

static void copy_losses(const struct known *known, struct losses *losses) {
    uint64_t from = losses->count, count = known->losses.count;
    if (count - from > LOSSES_MAX) from = count - LOSSES_MAX;
    for (; from < count; from++) losses->ring[from % LOSSES_MAX] = known->losses.ring[from % LOSSES_MAX];
    losses->count = count;
}

void known_losses(struct known *known, struct losses *losses) {
    if (atomic_load_explicit(&known->lost, memory_order_acquire) == losses->count) return;
    pthread_mutex_lock(&known->lock);
    copy_losses(known, losses);
    pthread_mutex_unlock(&known->lock);
}

int known_here(struct known *known, struct reel *reel, struct watermarks_list *heard, struct losses *losses,
               reel_pos *head) {
    uint64_t count, number;
    pthread_mutex_lock(&known->lock);
    int rc = watermarks_copy(&known->heard, heard);
    copy_losses(known, losses);
    *head = reel_here(reel, &count, &number);
    pthread_mutex_unlock(&known->lock);
    struct watermarks *ours = rc == 0 ? watermarks_at(heard, NODE_OURS) : NULL;
    if (ours == NULL) return -1;
    watermarks_raise(ours, number);
    if (ours->last[0] == 0) ours->last[0] = number; // Name the current run even before its first message.
    return 0;
}
