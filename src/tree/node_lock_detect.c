// Detects how a third-party server expects its LOCK_REQUESTs to be answered. The protocol has no negotiation,
// so the format is inferred from the server's own messages:
//
// - Some servers close the link when LOCK_ALLOWED lacks `server`, and others when it has that field. Each gets
//   the form that it uses itself, which a probe (node_probe.c) finds out. A parent that accepted the field
//   `herald` in our handshake tolerates unknown fields, so it gets `server` until it answers without it.
// - Most expect a LOCK_ALLOWED from every server that was ever announced to them. This server answers on
//   behalf of those that have left.
// - One implementation expects a single LOCK_ALLOWED per link, and stops reading after a second one. It is
//   recognized by announcing its port as a string. It gets one answer, once all servers behind this server
//   have allowed the name.
#include "tree/node_private.h"

#include "tree/lock_seen.h"

#include <stdlib.h>
#include <string.h>

// --- whether to send the `server` field --------------------------------------------------------------------

static bool link_minds_nothing(const struct node_link *link) {
    return link->dialled && link->greeted_herald;
}

bool node_kind_signs(const struct node *node, const struct node_link *link) {
    switch (node->settings->lock_allowed_server) {
    case LOCK_SERVER_YES: return true;
    case LOCK_SERVER_NO: return false;
    case LOCK_SERVER_AUTO: break;
    }
    return link->herald || link->signs || (!link->bare && link_minds_nothing(link));
}

bool node_kind_is_known(const struct node *node, const struct node_link *link) {
    return link->signs || link->bare || link_minds_nothing(link) ||
           node->settings->lock_allowed_server != LOCK_SERVER_AUTO;
}

void node_kind_heard(struct node_link *link, const struct message *message) {
    if (message->command == COMMAND_LOCK_ALLOWED)
        *(message->server.ptr != NULL ? &link->signs : &link->bare) = true;
}

// --- one answer per server, or one per link ----------------------------------------------------------------

// Decides whether the parent is a server that announces its port as a string. An announcement does not reveal
// whether it is the parent's own or was forwarded. The dialled port is only a hint, because it may be a
// forwarded port, and because servers on different hosts may use the same port.
static bool parent_port_is_text(const struct node *node, const struct node_link *link) {
    struct str host, port;
    uint64_t dialled = 0;
    size_t all = 0, all_text = 0, matching = 0, matching_text = 0;
    address_cut(str_of(link->address), &host, &port);
    if (!text_parse_u64(port, &dialled)) dialled = 0;
    struct peer *peer, *next;
    HASH_ITER(hh, node->peers.table, peer, next) {
        if (peer->link != link->id) continue;
        all++;
        all_text += peer->port_is_text;
        matching += peer->port == dialled;
        matching_text += peer->port == dialled && peer->port_is_text;
    }
    if (all_text == 0 || all_text == all) return all_text > 0;
    if (matching > 0 && matching_text == matching) return true;
    // A server that sends one LOCK_ALLOWED for all servers behind it also expects only one in return.
    if (link->probe.style != NODE_ANSWERS_UNKNOWN) return link->probe.style == NODE_ANSWERS_ONCE;
    // In doubt, send one LOCK_ALLOWED. Too few fail one registration, but too many make the parent stop
    // reading from the link for good.
    return matching == 0 || matching_text > 0;
}

bool node_kind_wants_one_answer(const struct node *node, const struct node_link *link) {
    if (link->herald) return false;
    return link->dialled ? parent_port_is_text(node, link) : link->first_port_is_text;
}

// Returns how many LOCK_ALLOWED messages a registration waits for from this link.
static size_t link_owes(const struct node *node, const struct node_link *link) {
    if (link->state != NODE_LINK_UP) return 0;
    if (!link->announced) return link->unanswered < NODE_UNANSWERED;
    size_t count = 0;
    struct peer *peer, *next;
    HASH_ITER(hh, node->peers.table, peer, next) {
        count += peer->link == link->id && peer->unanswered < NODE_UNANSWERED;
    }
    return count;
}

bool node_kind_is_told(struct node *node, const struct node_link *link, const struct lock_answer *answer) {
    if (!node_kind_wants_one_answer(node, link)) return true;
    struct node_link *other, *next;
    HASH_ITER(hh, node->links, other, next) {
        if (other != link && lock_seen_permissions(&node->locks, answer, other->id) < link_owes(node, other))
            return false;
    }
    return lock_seen_name(&node->locks, answer,
                          str_of(link->address)); // true only once per lock request
}

// --- servers that have left --------------------------------------------------------------------------------

void node_is_gone(struct node *node, const struct peer *peer) {
    struct node_link *link, *next;
    HASH_ITER(hh, node->links, link, next) {
        bool knows = link->state == NODE_LINK_UP && link->id != peer->link && link->since_ms <= peer->told_ms;
        if (!knows || link->herald || link->gone_count == NODE_GONE_MAX) continue;
        void *grown = realloc(link->gone, (link->gone_count + 1) * sizeof *link->gone);
        if (grown == NULL) continue;
        link->gone = grown;
        memcpy(link->gone[link->gone_count++], peer->id, sizeof peer->id);
    }
}

void node_is_back(struct node *node, const struct peer *peer) {
    struct node_link *link, *next;
    HASH_ITER(hh, node->links, link, next) {
        for (size_t i = 0; i < link->gone_count; i++) {
            if (strcmp(link->gone[i], peer->id) != 0) continue;
            memmove(link->gone[i], link->gone[link->gone_count - 1], sizeof *link->gone);
            link->gone_count--;
            break;
        }
    }
}
