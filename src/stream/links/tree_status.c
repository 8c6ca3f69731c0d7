// Reports the tree of linked servers as this server sees it. See say.h.
#include "stream/say.h"

#include "stream/stream_private.h"

#include <stdlib.h>
#include <string.h>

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
        one->clients = peer->load;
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
