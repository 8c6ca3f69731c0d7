// Reports the tree of linked servers as this server sees it. See say.h.
#include "stream/say.h"

#include "base/problem_list.h"
#include "stream/stream_private.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ORPHAN_MS 10000u // A parent restarts sooner, and a fallback parent is found sooner.

// Returns the id of the server at the other end of a link. A third-party server does not identify itself, so
// the first server announced through that link is used.
static const char *neighbour(const struct node *node, const struct node_link *link) {
    const struct peer *peer = node->peers.table;
    if (link->herald_id[0]) return link->herald_id;
    while (peer != NULL && peer->link != link->id) peer = peer->hh.next;
    return peer != NULL ? peer->id : "";
}

// Lists the servers reached through a directly linked server as that server's children, because only directly
// linked servers report their parent.
static void add_behind(struct stream_servers *all, const struct node *node, const struct node_link *link) {
    const char *by = neighbour(node, link);
    for (const struct peer *peer = node->peers.table; peer != NULL; peer = peer->hh.next) {
        if (peer->link != link->id) continue;
        bool near = strcmp(peer->id, by) == 0;
        struct stream_server *one = &all->servers[all->count++];
        str_copy(str_of(peer->id), one->id, sizeof one->id);
        str_copy(str_of(!near ? by : link->dialled ? "" : node->id), one->parent, sizeof one->parent);
        str_copy(str_of(peer->hostname), one->hostname, sizeof one->hostname);
        one->port = peer->port;
        one->clients = peer->load % PRIVATE_LOAD;
    }
}

static void look(struct mail *mail, void *context) {
    struct stream_servers *all = (struct stream_servers *)mail;
    struct stream *stream = context;
    const struct node *node = &stream->node;
    all->servers = calloc(peers_count(&node->peers) + 1, sizeof *all->servers);
    if (all->servers != NULL) {
        struct stream_server *self = &all->servers[all->count++];
        str_copy(str_of(node->id), self->id, sizeof self->id);
        str_copy(str_of(node->hostname), self->hostname, sizeof self->hostname);
        self->port = node->port;
        pthread_mutex_lock(&stream->hub.balance_lock);
        self->clients = balance_load(stream->hub.balance);
        pthread_mutex_unlock(&stream->hub.balance_lock);
        for (const struct node_link *link = node->links; link != NULL; link = link->hh.next) {
            if (link->dialled) str_copy(str_of(neighbour(node, link)), self->parent, sizeof self->parent);
            add_behind(all, node, link);
        }
    }
    all->mail.deliver = all->done;
    mailbox_post(all->home, &all->mail);
}

void stream_look(struct stream *stream, struct stream_servers *all) {
    all->mail.deliver = look;
    mailbox_post(stream->mailbox, &all->mail);
}

void stream_check_parent(struct stream *stream, uint64_t now_ms) {
    const struct settings_target *parent = node_missing_parent(&stream->node);
    char cause[LISTED_TEXT_SIZE], address[ADDRESS_HOST_MAX + 16];
    if (parent == NULL && stream->orphan_ms != 0) problem_list_clear(LISTED_PARENT);
    if (parent == NULL || stream->orphan_ms == 0) stream->orphan_ms = parent != NULL ? now_ms : 0;
    if (parent == NULL || now_ms - stream->orphan_ms < ORPHAN_MS) return;
    (void)address_join(str_of(parent->host), parent->port, address, sizeof address);
    (void)snprintf(cause, sizeof cause,
                   "%s does not accept a link, so the two parts of the tree exchange no messages, and can "
                   "register the same username",
                   address);
    problem_list_set(LISTED_PARENT, cause,
                     "start that server, or add a fallback parent to the option connect; if that server "
                     "runs, look for \"connect failed\" and \"link refused\" in this server's log");
}

// --- federated servers outside the cluster ----------------------------------------------------------------

static int add_once(struct buf *addresses, const char *address) {
    for (size_t at = 0; at < addresses->len; at += strlen(addresses->data + at) + 1)
        if (strcmp(addresses->data + at, address) == 0) return 0;
    return buf_append(addresses, address, strlen(address) + 1);
}

static int add_host(struct buf *addresses, const char *host, uint16_t port) {
    char address[ADDRESS_HOST_MAX + 16];
    (void)snprintf(address, sizeof address, strchr(host, ':') ? "[%s]:%u" : "%s:%u", host, port);
    return add_once(addresses, address);
}

int stream_list_federation(const struct stream *stream, struct buf *addresses) {
    const struct node *node = &stream->node;
    const struct tree_settings *tree = &stream->settings.tree;
    int rc = 0;
    for (size_t i = 0; i < tree->connect_count; i++)
        rc |= add_host(addresses, tree->connect[i].host, tree->connect[i].port);
    for (const struct peer *peer = node->peers.table; peer != NULL; peer = peer->hh.next)
        if (cluster_peer_find(&node->cluster, str_of(peer->id)) == NULL)
            rc |= add_host(addresses, peer->hostname, peer->port);
    for (const struct node_link *link = node->links; link != NULL; link = link->hh.next)
        if (link->state == NODE_LINK_UP && !link->dialled && !link->herald && !link->announced)
            rc |= add_once(addresses, link->address);
    return rc;
}

static void list_federation(struct mail *mail, void *context) {
    struct stream_federation *federation = (struct stream_federation *)mail;
    federation->status = stream_list_federation(context, &federation->addresses);
    federation->mail.deliver = federation->done;
    mailbox_post(federation->home, &federation->mail);
}

void stream_ask_federation(struct stream *stream, struct stream_federation *federation) {
    federation->mail.deliver = list_federation;
    mailbox_post(stream->mailbox, &federation->mail);
}
