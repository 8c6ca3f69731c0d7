// A server's life cycle among linked servers: startup, announcements, finding a parent, and timers. See
// node.h.
#include "tree/node_private.h"

#include "base/log.h"

#include <stdlib.h>
#include <string.h>

// --- setup and configuration -------------------------------------------------------------------------------

void node_init(struct node *node, const struct node_identity *identity, const struct tree_settings *settings,
               const struct node_ops *ops, void *context, uint64_t now_ms) {
    *node = (struct node){.settings = settings,
                          .port = identity->port,
                          .loopback = identity->loopback,
                          .ops = ops,
                          .context = context};
    str_copy(str_of(identity->id), node->id, sizeof node->id);
    str_copy(str_of(identity->hostname), node->hostname, sizeof node->hostname);
    dice_seed(&node->dice, identity->dice_seed);
    peers_init(&node->peers, settings->announce_interval_ms);
    locks_init(&node->locks, identity->key, str_of(node->id), &node_lock_ops, node);
    locks_set_times(&node->locks, settings->register_timeout_ms, settings->lock_window_ms);
    tree_init(&node->tree, settings, &node->dice, now_ms);
    node_circle_init(node);
    node->announce_ms = now_ms + settings->announce_interval_ms;
    node->first = identity->first;
    node->catching_up = true;
    bool alone = settings->connect_count == 0 && !identity->linked;
    node->open_ms = node->lists_ms = now_ms + (alone ? 0 : NODE_LIST_MS);
}

void node_fini(struct node *node) {
    struct node_link *link, *next_link;
    HASH_ITER(hh, node->links, link, next_link) node_link_free(node, link);
    struct node_origin *origin, *next_origin;
    HASH_ITER(hh, node->origins, origin, next_origin) {
        HASH_DEL(node->origins, origin);
        free(origin);
    }
    free((void *)node->origin_by_index);
    watermarks_fini(&node->heard);
    node_rounds_fini(node);
    peers_fini(&node->peers);
    locks_fini(&node->locks);
    buf_wipe(&node->line);
}

void node_settings_changed(struct node *node, uint64_t now_ms) {
    node->peers.interval_ms = node->settings->announce_interval_ms;
    locks_set_times(&node->locks, node->settings->register_timeout_ms, node->settings->lock_window_ms);
    tree_set_targets(&node->tree, node->settings, &node->cluster, now_ms);
    node_announce_by(node, now_ms + node->settings->announce_interval_ms);
}

// Enforces rule 3 of cluster_peers.h (only the coordinator dials servers outside the cluster) for a link that
// was dialled before the coordinator changed. Returns why the link must end, or NULL.
static const char *wrong_parent(const struct node *node, const struct cluster_peers *cluster,
                                const struct node_link *link) {
    if (!link->dialled) return NULL;
    if (node->dialled_member)
        return !cluster->follows && node->settings->connect_count > 0
                   ? "this node is now the coordinator, and links to the servers in the connect option"
                   : NULL;
    if (cluster->follows) return "only the coordinator links to the servers in the connect option";
    return cluster_peer_find(cluster, str_of(link->herald_id)) != NULL
               ? "the connect option names a node of this cluster; nodes link through their cluster ports"
               : NULL;
}

void node_cluster_changed(struct node *node, const struct cluster_peers *cluster, uint64_t now_ms) {
    struct node_link *link, *next;
    HASH_ITER(hh, node->links, link, next) {
        struct str id = str_of(link->herald_id);
        const char *why = wrong_parent(node, cluster, link);
        if (cluster_peer_find(&node->cluster, id) != NULL && cluster_peer_find(cluster, id) == NULL)
            why = "the cluster reports that node as offline";
        if (why != NULL) node_cut(node, link, why, now_ms);
    }
    node->cluster = *cluster;
    tree_set_targets(&node->tree, node->settings, &node->cluster, now_ms);
}

// --- announcements -----------------------------------------------------------------------------------------

static void node_announce(struct node *node, uint64_t now_ms) {
    node->announced_ms = now_ms;
    node->announce_ms = now_ms + node->settings->announce_interval_ms;
    struct node_link *link, *next;
    HASH_ITER(hh, node->links, link, next) {
        if (!link->quiet) continue;
        if (now_ms - link->since_ms < NODE_QUIET_MS) {
            // A newly linked third-party server must be sent nothing for NODE_QUIET_MS, so send this server's
            // announcement after that time.
            node_announce_by(node, link->since_ms + NODE_QUIET_MS);
            continue;
        }
        link->quiet = false;
        node->ops->hold(node->context, link->id, false);
    }
    node_tell_announce(node, 0, NULL);
}

void node_goodbye(struct node *node) {
    buf_truncate(&node->line, 0);
    if (message_write_goodbye(&node->line, str_of(node->id)) == 0) node_send_others(node, 0, true);
}

// --- finding a parent --------------------------------------------------------------------------------------

static bool is_us(const struct node *node, const struct settings_target *target) {
    if (target->port != node->port) return false;
    if (strcmp(target->host, node->hostname) == 0) return true;
    struct address address;
    return node->loopback &&
           (strcmp(target->host, "localhost") == 0 ||
            (address_parse(target->host, target->port, &address) && address_is_loopback(&address)));
}

// Returns true if the target is a cluster node that is already reachable through some link, which means that
// it is below this server in the tree.
static bool is_linked_member(struct node *node, const struct settings_target *target) {
    for (size_t i = 0; i < node->cluster.above; i++) {
        const struct cluster_peer *one = &node->cluster.others[i];
        if (one->target.port == target->port && strcmp(one->target.host, target->host) == 0)
            return peers_find(&node->peers, str_of(one->id)) != NULL;
    }
    return false;
}

// Returns why a server that `connect` names cannot be the parent, or NULL.
static const char *refusal_of(struct node *node, const struct settings_target *target) {
    if (is_us(node, target)) return "the address is this server's own";
    if (peers_at(&node->peers, node_target_host(target), target->port) == NULL) return NULL;
    return "that server is already linked to this one; a second link would form a cycle";
}

const struct settings_target *node_missing_parent(struct node *node) {
    const struct tree *tree = &node->tree;
    for (size_t i = 0; tree->state != TREE_LINKED && i < tree->count; i++)
        if (!tree->targets[i].member && refusal_of(node, &tree->targets[i]) == NULL) return &tree->targets[i];
    return NULL;
}

static bool target_refused(void *context, const struct settings_target *target) {
    struct node *node = context;
    if (target->member) return is_linked_member(node, target);
    const char *why = refusal_of(node, target);
    if (why == NULL) return false;
    // This parent may stay unusable for good, so warn only until the retry delay is at its maximum.
    enum log_level level = node->tree.backoff_ms < node->tree.most_ms ? LOG_WARN : LOG_DEBUG;
    log_write(level, (const struct log_field[]){L_MSG("not connecting"),
                                                L_STR("host", target->host),
                                                L_UINT("port", target->port),
                                                L_STR("why", why),
                                                {0}});
    return true;
}

void node_dial_failed(struct node *node, const char *why, uint64_t now_ms) {
    log_write(node_away(node, LOG_WARN, "connect failed", why, now_ms),
              (const struct log_field[]){L_MSG("connect failed"), L_STR("why", why), {0}});
    tree_failed(&node->tree, now_ms);
}

// --- timers ------------------------------------------------------------------------------------------------

static void peer_forgotten(void *context, const struct peer *peer) {
    struct node *node = context;
    log_info(L_MSG("server removed from the tree"), L_STR("id", peer->id),
             L_STR("why", "no announcement for three intervals"));
    node_must_speak(node, peer);
    node_forget(node, peer);
}

void node_tick(struct node *node, uint64_t now_ms) {
    if (node->announce_ms <= now_ms) node_announce(node, now_ms);
    node_links_tick(node, now_ms);
    if (node->catching_up) node_lists_turn(node, now_ms);
    peers_expire(&node->peers, now_ms, peer_forgotten, node);
    locks_tick(&node->locks, now_ms);
    node_probes_tick(node, now_ms);
    node_rounds_tick(node, now_ms);
    node_circle_tick(node, now_ms);
    const struct settings_target *target = tree_dial(&node->tree, target_refused, node, now_ms);
    if (target == NULL) return;
    node->dialled_member = target->member;
    node->ops->dial(node->context, target);
}

static uint64_t least(uint64_t a, uint64_t b) {
    return a < b ? a : b;
}

uint64_t node_deadline(const struct node *node) {
    uint64_t when = least(node->announce_ms, tree_deadline(&node->tree));
    when = least(when, node_links_deadline(node));
    when = least(when, node->lists_ms);
    when = least(when, peers_deadline(&node->peers));
    when = least(when, node_rounds_deadline(node));
    when = least(when, node_probes_deadline(node));
    if (node->circle.cut_ms != 0) when = least(when, node->circle.cut_ms);
    return least(when, locks_deadline(&node->locks));
}
