// What all files of a node stand on: origins, what it announces, whom it forgets. See node.h.
// Memory may run out while a table grows: the element then has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "tree/node_private.h"

#include <stdlib.h>
#include <string.h>

// --- origins -----------------------------------------------------------------------------------------------

static bool origins_reserve(struct node *node, uint32_t index) {
    if (watermarks_at(&node->heard, index) == NULL) return false;
    if (index < node->origin_capacity) return true;
    size_t capacity = node->origin_capacity == 0 ? 64 : node->origin_capacity * 2;
    struct node_origin **grown = realloc(node->origin_by_index, capacity * sizeof(struct node_origin *));
    if (grown == NULL) return false;
    node->origin_by_index = grown;
    node->origin_capacity = capacity;
    return true;
}

// Origins are never given up: frames in the reel refer to them. Past NODE_ORIGINS_MAX (so many restarts of
// other servers were seen) newcomers' activities are numbered as ours.
struct node_origin *node_origin_of(struct node *node, struct str id) {
    struct node_origin *origin = node->recent;
    if (origin != NULL && str_equal_text(id, origin->id)) return origin;
    HASH_FIND(hh, node->origins, id.ptr, id.len, origin);
    if (origin != NULL) return node->recent = origin;
    uint32_t index = HASH_COUNT(node->origins) + 1;
    if (id.len == 0 || id.len > PEER_ID_MAX || memchr(id.ptr, '\0', id.len) != NULL) return NULL; // no name
    if (index >= NODE_ORIGINS_MAX || !origins_reserve(node, index)) return NULL;
    origin = calloc(1, sizeof *origin);
    if (origin == NULL) return NULL;
    str_copy(id, origin->id, sizeof origin->id);
    origin->index = index;
    HASH_ADD_KEYPTR(hh, node->origins, origin->id, id.len, origin);
    if (origin->hh.tbl == NULL) {
        free(origin);
        return NULL;
    }
    node->origin_by_index[index] = origin;
    return origin;
}

uint32_t node_origins(const struct node *node) {
    return HASH_COUNT(node->origins);
}

struct str node_origin(const struct node *node, uint32_t index) {
    return str_of(index == NODE_OURS ? node->id : node->origin_by_index[index]->id);
}

// --- announcing --------------------------------------------------------------------------------------------

uint64_t node_silence_ms(const struct node *node) {
    return PEERS_FORGET_INTERVALS * node->settings->announce_interval_ms;
}

void node_announce_by(struct node *node, uint64_t when_ms) {
    if (when_ms < node->announce_ms) node->announce_ms = when_ms;
}

void node_load_changed(struct node *node, uint64_t now_ms) {
    uint64_t gap = node->settings->announce_interval_ms / 4;
    // Each announce goes to every server: the more there are, the rarer it has to be.
    uint64_t most = 250 + 5 * (uint64_t)peers_count(&node->peers);
    if (gap > most) gap = most;
    uint64_t when = node->announced_ms + gap;
    node_announce_by(node, when > now_ms ? when : now_ms);
}

void node_write_announce(struct node *node, const struct node_link *link, const struct peer *peer) {
    buf_truncate(&node->line, 0);
    // Out of memory leaves the line empty: one announce is missed, the next one comes.
    if (peer == NULL)
        (void)message_write_announce(&node->line, str_of(node->id), node->ops->load(node->context),
                                     str_of(node->hostname), node->port, link->resumes);
    else
        (void)message_write_announce(&node->line, str_of(peer->id), peer->load, str_of(peer->hostname),
                                     peer->port, link->resumes && peer->resumes);
}

void node_tell_announce(struct node *node, uint32_t except, const struct peer *peer) {
    const struct node_link *written = NULL; // the line is for links like this one
    struct node_link *link, *next;
    HASH_ITER(hh, node->links, link, next) {
        if (link->state != NODE_LINK_UP || link->id == except || (peer == NULL && link->quiet)) continue;
        if (written == NULL || written->resumes != link->resumes) node_write_announce(node, link, peer);
        written = link;
        node_send(node, link);
    }
}

enum log_level node_away(struct node *node, enum log_level usual, const char *why, const char *whose,
                         uint64_t now_ms) {
    return log_backoff_is(&node->away, why, whose, now_ms) ? usual : LOG_DEBUG;
}

// --- others -----------------------------------------------------------------------------------------------

const char *node_target_host(const struct settings_target *target) {
    return strcmp(target->host, "localhost") == 0 ? "127.0.0.1" : target->host;
}

void node_forget(struct node *node, const struct peer *peer) {
    node->ops->server_gone(node->context, peer);
    locks_server_gone(&node->locks, str_of(peer->id));
    node_is_gone(node, peer);
}
