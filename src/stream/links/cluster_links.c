// Stream links between cluster nodes. See cluster_links.h.
#include "stream/links/cluster_links.h"

#include "base/log.h"
#include "net/tls.h"
#include "net/tls_tunnel.h"
#include "stream/links/handoff.h"
#include "stream/links/trunk_private.h"
#include "stream/stream_private.h"

#include <string.h>

int cluster_links_seal(struct stream *stream, int fd, const char *host, struct err *err) {
    struct tls_tunnel_end far = {.fd = fd};
    far.tls = tls_connect(stream->visitor, &(struct tls_wish){.host = host}, &far.out, err);
    int near = far.tls != NULL ? tls_tunnel_open(&stream->pipes, stream->loop, &far, err) : -1;
    tls_tunnel_end_close(&far);
    return near;
}

// Packs an incoming server connection for the main thread. `words` holds the bytes read so far: the
// AUTHENTICATE line and anything after it.
static struct handoff *adoption_of(const struct address *from, struct str words) {
    const char *end = memchr(words.ptr, '\n', words.len);
    if (end == NULL) return NULL; // the whole line arrives in one TLS record
    size_t len = (size_t)(end - words.ptr);
    struct str rest = {end + 1, words.len - len - 1};
    struct handoff *adoption = handoff_new(from, (struct str){words.ptr, len});
    if (adoption == NULL) return NULL;
    adoption->member = true;
    framer_init(&adoption->framer, 0);
    if (framer_keep(&adoption->framer, &rest) == 0) return adoption;
    handoff_free(adoption);
    return NULL;
}

bool stream_take_member(struct stream *stream, unsigned index, struct tls_tunnel_end *far,
                        const struct address *from, struct str words) {
    struct shard *shard = &stream->shards[index];
    struct err err;
    struct handoff *adoption = adoption_of(from, words);
    if (adoption == NULL) return false;
    adoption->connection.fd = tls_tunnel_open(&shard->pipes, shard->loop, far, &err);
    if (adoption->connection.fd < 0) {
        log_warn(L_MSG("cannot accept a stream link from a cluster node"), L_STR("why", err.text));
        handoff_free(adoption);
        return false;
    }
    adoption->mail.deliver = trunk_adopt;
    mailbox_post(stream->hub.core_mailbox, &adoption->mail);
    return true;
}

void stream_meet(struct stream *stream, struct tls_context *visitor, const struct cluster_peers *cluster) {
    stream->visitor = visitor;
    if (stream->draining || stream->stopped) return;
    node_cluster_changed(&stream->node, cluster, loop_now(stream->loop));
    wake_send(stream->wake);
}

bool stream_hears(struct stream *stream, const char *id) {
    return peers_find(&stream->node.peers, str_of(id)) != NULL;
}

bool stream_reaches_member(struct stream *stream, const char *id) {
    const struct peer *peer = peers_find(&stream->node.peers, str_of(id));
    struct cable *cable = NULL;
    if (peer != NULL) HASH_FIND(hh, stream->trunk->cables, &peer->link, sizeof peer->link, cable);
    return cable != NULL && cable->way.member;
}
