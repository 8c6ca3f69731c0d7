// The trunk: server links on sockets. See trunk.h for the path of the bytes; trunk_flush.c sends.
// Memory may run out while a table grows: the element then has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "stream/links/trunk_private.h"

#include "base/clock.h"
#include "base/log.h"
#include "net/sock.h"
#include "net/tls_link.h"
#include "stream/links/handoff.h"
#include "stream/links/server_id.h"
#include "wire/activity.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>

#define TRUNK_INPUT (256 * 1024)
// One read can hold thousands of lock requests. The rest wait for the next turn, so that sign-ins are served in between.
#define TURN_LOCKS_MAX 128u
static_assert(NODE_OURS == REEL_LOCAL,
              "the ring buffer must number the messages that the node publishes as its own");

static void cable_ready(void *context, unsigned events);

static struct cable *cable_find(const struct trunk *trunk, uint32_t id) {
    struct cable *cable;
    HASH_FIND(hh, trunk->cables, &id, sizeof id, cable);
    return cable;
}

// --- coming and going --------------------------------------------------------------------------------------

// Takes the contents of `connection` on success.
static struct cable *cable_open(struct trunk *trunk, struct tls_tunnel_end *connection,
                                const struct address *address, bool member) {
    struct cable *cable = calloc(1, sizeof *cable);
    if (cable == NULL) return NULL;
    struct err err;
    cable->sock = sock_open(trunk->stream->loop, connection->fd, SOCK_WANT_READ, cable_ready, cable, &err);
    if (cable->sock == NULL) {
        free(cable);
        return NULL;
    }
    cable->trunk = trunk;
    cable->address = *address;
    cable->way.member = member;
    cable->id = ++trunk->last_id;
    framer_init(&cable->framer, trunk->stream->settings.max_message + ACTIVITY_FRAME_SLACK);
    HASH_ADD(hh, trunk->cables, id, sizeof cable->id, cable);
    if (cable->hh.tbl == NULL) {
        (void)sock_detach(cable->sock);
        free(cable);
        return NULL;
    }
    cable->tls = connection->tls;
    cable->rest = connection->out;
    *connection = (struct tls_tunnel_end){.fd = -1};
    return cable;
}

static void cable_close(struct cable *cable) {
    struct trunk *trunk = cable->trunk;
    HASH_DEL(trunk->cables, cable);
    if (cable->up) atomic_fetch_sub(&trunk->stream->hub.links, 1);
    sock_close(cable->sock);
    tls_close(cable->tls);
    if (cable->accepted) door_link_gone(trunk->stream->door, &cable->address);
    framer_fini(&cable->framer);
    buf_wipe(&cable->lane);
    buf_wipe(&cable->stalled);
    buf_free(&cable->rest);
    free(cable);
}

// The socket is of no more use: the node forgets the link at once.
static void cable_lost(struct cable *cable, const char *why) {
    struct trunk *trunk = cable->trunk;
    uint32_t id = cable->id;
    if (!cable->finishing) node_link_down(&trunk->stream->node, id, why, loop_now(trunk->stream->loop));
    cable_close(cable);
    wake_send(trunk->stream->wake); // what the node tells the others of it may come after this turn's flush
}

void trunk_cut(void *context, uint32_t link, const char *why) {
    (void)why; // the node has logged it
    struct stream *stream = context;
    struct cable *cable = cable_find(stream->trunk, link);
    if (cable == NULL || cable->finishing) return;
    cable->finishing = true;
    cable->held = false;
    cable->end = cable->way.cursor;
    cable->way.lists = NULL; // the node's
    cable->deadline_ms = loop_now(stream->loop) + (stream->draining ? LINGER_STOPPING_MS : LINGER_MS);
    if (stream->trunk->deadline_ms > cable->deadline_ms) stream->trunk->deadline_ms = cable->deadline_ms;
    sock_want(cable->sock, sock_wanted(cable->sock) | SOCK_WANT_READ);
}

static void on_dialled(void *context, struct tls_tunnel_end *connection, const struct address *to,
                       const char *why) {
    struct trunk *trunk = context;
    struct stream *stream = trunk->stream;
    trunk->dial = NULL;
    if (connection->fd < 0) {
        node_dial_failed(&stream->node, why, loop_now(stream->loop));
        return;
    }
    struct cable *cable = cable_open(trunk, connection, to, trunk->target.member);
    if (cable == NULL) {
        node_dial_failed(&stream->node, "out of memory", loop_now(stream->loop));
        return;
    }
    char address[ADDRESS_TEXT_SIZE];
    address_format(to, address);
    node_linked_out(&stream->node, cable->id, address, loop_now(stream->loop));
}

void trunk_dial(void *context, const struct settings_target *target) {
    struct stream *stream = context;
    struct trunk *trunk = stream->trunk;
    struct err err;
    trunk->target = *target;
    trunk->dial = link_dial_open(stream, target, on_dialled, trunk, &err);
    if (trunk->dial == NULL) node_dial_failed(&stream->node, err.text, loop_now(stream->loop));
}

static bool is_listed(const struct tree_settings *settings, const struct settings_target *target) {
    for (size_t i = 0; i < settings->connect_count; i++)
        if (settings_target_equal(&settings->connect[i], target)) return true;
    return false;
}

void trunk_reload(struct trunk *trunk) {
    struct stream *stream = trunk->stream;
    bool has_new_secret = tls_links_set_secret(stream->hub.tls_links, stream->settings.tree.secret);
    bool ends_plaintext = trunk->target.plaintext && !is_listed(&stream->settings.tree, &trunk->target);
    // A handshake that began with the old key would send the new secret to whoever has the old secret.
    if (trunk->dial != NULL && (has_new_secret || ends_plaintext)) {
        link_dial_cancel(trunk->dial);
        trunk->dial = NULL;
        node_dial_failed(&stream->node, "the configuration changed", loop_now(stream->loop));
    }
    for (struct cable *cable = trunk->cables; ends_plaintext && cable != NULL; cable = cable->hh.next) {
        if (cable->accepted || cable->way.member || cable->finishing) continue;
        cable_lost(cable, "the option connect no longer allows this plaintext link");
        break;
    }
}

// --- what the node does ------------------------------------------------------------------------------------

void trunk_send(void *context, uint32_t link, struct str line) {
    struct stream *stream = context;
    struct cable *cable = cable_find(stream->trunk, link);
    if (cable == NULL || cable->finishing) return;
    // Too much unread, or memory is out: the flush ends it (not here: the node is in the middle of something).
    if (cable->lane.len + line.len > TRUNK_LANE_MAX || buf_append_str(&cable->lane, line) != 0)
        cable->choked = true;
}

void trunk_hold(void *context, uint32_t link, bool held) {
    struct stream *stream = context;
    struct cable *cable = cable_find(stream->trunk, link);
    if (cable != NULL) cable->held = held;
}

void trunk_up(void *context, uint32_t link, bool herald) {
    struct stream *stream = context;
    struct cable *cable = cable_find(stream->trunk, link);
    if (cable == NULL) return;
    cable->way.herald = herald;
    if (cable->up) return; // it has turned out to be Herald
    cable->up = true;
    cable->way.link = link;
    if (herald && !stream->linked) server_id_linked(stream->directory);
    stream->linked |= herald;
    cable->way.cursor = reel_head(stream->hub.reel);
    cable->end = UINT64_MAX;
    atomic_fetch_add(&stream->hub.links, 1);
}

void trunk_wait(void *context, uint32_t link) {
    struct stream *stream = context;
    struct cable *cable = cable_find(stream->trunk, link);
    if (cable == NULL) return;
    cable->end = cable->way.cursor;
    cable->has_rooms = cable->way.member;
    cable->live = (struct link_output){.link = link, .cursor = reel_head(stream->hub.live.reel)};
}

void trunk_resume(void *context, uint32_t link, const struct watermarks_list *theirs) {
    struct stream *stream = context;
    struct trunk *trunk = stream->trunk;
    struct reel *reel = stream->hub.reel;
    struct cable *cable = cable_find(trunk, link);
    if (cable == NULL) return;
    known_compare(&stream->hub.known, reel, theirs, cable->way.member);
    // A quarter of the ring is left free, or what it begins with would be gone before it is sent.
    reel_pos tail = reel_enter(reel, REEL_CORE, stream->settings.reel_segments / 4);
    // Nothing of the reel has gone out yet that counts, so what is told first may go by the lane.
    int rc = link_output_begin(&cable->way, reel, &stream->hub.known.losses, &stream->node, theirs, tail,
                               &cable->lane);
    reel_leave(reel, REEL_CORE);
    if (rc != 0) cable->choked = true;
    cable->end = UINT64_MAX;
}

static void record_loss(struct stream *stream, uint32_t link, uint32_t origin, uint64_t after, uint64_t until,
                        bool quietly) {
    struct loss loss = {.at = reel_head(stream->hub.reel),
                        .source = link,
                        .origin = origin,
                        .after = after,
                        .until = until,
                        .quietly = quietly};
    known_lose(&stream->hub.known, &loss, node_origin(&stream->node, origin).ptr);
    stream->trunk->appended = true; // clients are told
}

void trunk_lose(void *context, uint32_t link, uint32_t origin, uint64_t after, uint64_t until, bool quietly) {
    struct stream *stream = context;
    const struct cable *cable = cable_find(stream->trunk, link);
    if (!quietly) known_gap(&stream->hub.known, stream->hub.reel, origin, cable != NULL && cable->way.member);
    record_loss(stream, link, origin, after, until, quietly);
}

// Who is named when a frame of theirs comes, or something of them is noted.
static void trunk_name(struct trunk *trunk, uint32_t until) {
    for (; trunk->named < until; trunk->named++)
        reel_name_next(trunk->stream->hub.reel, node_origin(&trunk->stream->node, trunk->named + 1));
}

void trunk_note(struct trunk *trunk) {
    struct stream *stream = trunk->stream;
    trunk->segment = reel_head(stream->hub.reel) >> 32;
    trunk_name(trunk, node_origins(&stream->node));
    reel_note_heard(stream->hub.reel, &stream->node.heard);
}

int trunk_remember(struct trunk *trunk, uint64_t ended) {
    struct stream *stream = trunk->stream;
    struct known *known = &stream->hub.known;
    if (link_output_remember(stream->hub.reel, &known->losses, &stream->node, ended) != 0) return -1;
    trunk->named = node_origins(&stream->node);
    trunk->segment = reel_head(stream->hub.reel) >> 32;
    return known_remember(known, &stream->node);
}

static void trunk_take_back(struct hub *hub, const struct message_run *name) {
    struct reel_frame frame;
    reel_pos tail = reel_enter(hub->reel, REEL_CORE, 0);
    if (known_find(&hub->known, hub->reel, tail, name, &frame)) reel_take_back(hub->reel, &frame);
    reel_leave(hub->reel, REEL_CORE);
}

bool trunk_publish(void *context, const struct message *message, struct str user, uint32_t link,
                   uint32_t origin, uint64_t sequence) {
    struct stream *stream = context;
    struct trunk *trunk = stream->trunk;
    buf_truncate(&trunk->frame, 0);
    const char *why = NULL, *name = node_origin(&stream->node, origin).ptr;
    enum reel_result result = REEL_OK;
    bool deletes =
        origin != NODE_OURS && message->gone.id.len > 0; // a server that names nothing takes nothing back
    if (activity_encode(trunk->parser, message, user, &trunk->frame) != 0)
        why = "out of memory";
    else if (trunk->frame.len > stream->settings.reel_segment_size) // a peer with a larger max_message
        why = "the message is longer than reel_segment_size";
    struct reel_frame frame = {.bytes = buf_str(&trunk->frame),
                               .source = link,
                               .origin = origin,
                               .sequence = sequence,
                               .author = deletes                               ? REEL_DELETES
                                         : cable_find(trunk, link)->way.member ? message->by
                                                                               : 0,
                               .at_ms = message->at_ms != 0 ? message->at_ms : (uint64_t)clock_wall_ms()};
    trunk_name(trunk, origin);
    if (why == NULL && known_publish(&stream->hub.known, stream->hub.reel, &frame, name, &result) != 0)
        why = "out of memory";
    if (why != NULL) {
        log_warn(L_MSG("message dropped"), L_STR("why", why));
        if (deletes) trunk_take_back(&stream->hub, &message->gone);
        if (origin != NODE_OURS) record_loss(stream, link, origin, sequence - 1, sequence, false);
        return true;
    }
    if (result == REEL_BUSY) return false;
    trunk->appended = true;
    if (deletes) trunk_take_back(&stream->hub, &message->gone);
    return true;
}

// --- reading -----------------------------------------------------------------------------------------------

// False: the reel is busy.
static bool cable_rooms(struct cable *cable, const struct message *message, uint64_t now_ms) {
    struct trunk *trunk = cable->trunk;
    struct stream *stream = trunk->stream;
    if (!cable->has_rooms) {
        node_invalid(
            &stream->node, cable->id,
            "room messages are accepted only from nodes of the same cluster, after the resume handshake",
            now_ms);
        return true;
    }
    enum live_result result =
        live_ring_receive(&stream->hub.live, cable->id, trunk->parser, message, &trunk->frame);
    cable->choked |= result == LIVE_NO_MEMORY;
    trunk->appended |= result == LIVE_APPENDED;
    if (result == LIVE_APPENDED) user_presence_receive(&stream->hub.presence, message, now_ms);
    return result != LIVE_BUSY;
}

// Returns false if the message must be repeated in the next turn.
static bool cable_message(struct cable *cable, const struct message *message, uint64_t now_ms) {
    if (message->command == COMMAND_ROOM_BROADCAST) return cable_rooms(cable, message, now_ms);
    if (message->command == COMMAND_LOCK_REQUEST && ++cable->turn_locks > TURN_LOCKS_MAX) return false;
    return node_message(&cable->trunk->stream->node, cable->id, message, now_ms) != NODE_AGAIN;
}

// Returns false if the line was kept for the next turn.
static bool cable_line(struct cable *cable, struct str line) {
    struct trunk *trunk = cable->trunk;
    struct stream *stream = trunk->stream;
    uint64_t now = loop_now(stream->loop);
    struct message message;
    struct err err;
    bool taken = true;
    if (message_parse(trunk->parser, line, &message, &err) != 0) {
        node_invalid(&stream->node, cable->id, err.text, now);
    } else if (!cable_message(cable, &message, now)) {
        taken = false;
        if (line.ptr != cable->stalled.data && buf_append_str(&cable->stalled, line) != 0)
            cable->choked = true;
    }
    parser_forget(trunk->parser);
    return taken;
}

static void cable_take(struct cable *cable, struct str input) {
    struct trunk *trunk = cable->trunk;
    struct str line;
    while (!cable->finishing && !cable->choked) {
        if (cable->stalled.len > 0) { // The link is not read until that line has been handled.
            if (framer_keep(&cable->framer, &input) != 0) cable->choked = true;
            sock_want(cable->sock, sock_wanted(cable->sock) & ~SOCK_WANT_READ);
            return;
        }
        switch (framer_next(&cable->framer, &input, &line)) {
        case FRAME_MORE: return;
        case FRAME_TOO_LONG:
            node_invalid(&trunk->stream->node, cable->id, "the line is longer than max_message",
                         loop_now(trunk->stream->loop));
            return;
        case FRAME_MEMORY: cable->choked = true; return;
        case FRAME_LINE: cable_line(cable, line); break;
        }
    }
    if (cable->finishing)
        framer_fini(&cable->framer); // A refused peer must not hold memory while it lingers.
}

static void cable_retry(struct cable *cable) {
    cable->turn_locks = 0;
    if (cable->stalled.len == 0 || cable->finishing) return;
    if (!cable_line(cable, buf_str(&cable->stalled))) return;
    buf_wipe(&cable->stalled);
    sock_want(cable->sock, sock_wanted(cable->sock) | SOCK_WANT_READ);
    cable_take(cable, (struct str){0});
}

static void cable_decrypt(struct cable *cable, struct str cipher) {
    struct buf *plain = &cable->trunk->decrypted;
    struct err err;
    buf_truncate(plain, 0);
    // The buffer never grows, because that would leave passwords in freed memory.
    int rc = buf_reserve(plain, TRUNK_INPUT + 2 * (size_t)TLS_RECORD_MAX) == 0
                 ? tls_receive(cable->tls, cipher, plain, &cable->rest, &err)
                 : err_set(&err, ERR_MEMORY, "out of memory");
    if (rc != 0) {
        cable_lost(cable, err.text);
        return;
    }
    // A peer can ask for key updates without reading. Otherwise, `rest` holds one lane or one batch.
    cable->choked |=
        cable->rest.len > 2 * (size_t)TRUNK_LANE_MAX + cable->trunk->stream->settings.reel_segment_size;
    cable_take(cable, buf_str(plain));
}

static void cable_ready(void *context, unsigned events) {
    struct cable *cable = context;
    struct trunk *trunk = cable->trunk;
    if ((events & SOCK_WANT_WRITE) != 0) cable->blocked = false; // the turn's flush follows
    if ((events & SOCK_WANT_READ) == 0) return;
    if (cable->finishing) {
        if (linger_read(sock_fd(cable->sock), trunk->input, TRUNK_INPUT, &cable->thrown) != LINGER_ON)
            cable_close(cable);
        return;
    }
    ssize_t got = recv(sock_fd(cable->sock), trunk->input, TRUNK_INPUT, MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got <= 0) {
        cable_lost(cable, got == 0 ? "the peer closed the connection" : strerror(errno));
        return;
    }
    struct str input = {.ptr = trunk->input, .len = (size_t)got};
    if (cable->tls != NULL)
        cable_decrypt(cable, input);
    else
        cable_take(cable, input);
}

// A member's certificate says more than the server secret does, which each may have of its own.
static bool is_welcome(struct stream *stream, const struct handoff *adoption, struct message *message) {
    if (!adoption->member) return true;
    if (message->command == COMMAND_AUTHENTICATE) message->secret = str_of(stream->settings.tree.secret);
    return message->command == COMMAND_AUTHENTICATE &&
           cluster_peer_find(&stream->node.cluster, message->herald_id) != NULL;
}

// A connection that a shard took for a client has authenticated as a server, or a member has connected.
void trunk_adopt(struct mail *mail, void *context) {
    struct stream *stream = context;
    struct trunk *trunk = stream->trunk;
    struct handoff *adoption = (struct handoff *)mail;
    struct message message;
    struct err err;
    struct cable *cable = NULL;
    if (trunk != NULL && !stream->draining &&
        message_parse(trunk->parser, buf_str(&adoption->line), &message, &err) == 0 &&
        is_welcome(stream, adoption, &message))
        cable = cable_open(trunk, &adoption->connection, &adoption->from, adoption->member);
    if (cable == NULL) {
        if (trunk != NULL) parser_forget(trunk->parser);
        if (!adoption->member) door_link_gone(stream->door, &adoption->from);
        handoff_free(adoption);
        return;
    }
    cable->accepted = !adoption->member;
    framer_fini(&cable->framer);
    cable->framer = adoption->framer;
    cable->framer.max = stream->settings.max_message + ACTIVITY_FRAME_SLACK;
    framer_init(&adoption->framer, 0);
    char from[ADDRESS_TEXT_SIZE];
    address_format(&adoption->from, from);
    node_linked_in(&stream->node, cable->id, from, &message, loop_now(stream->loop));
    parser_forget(trunk->parser);
    handoff_free(adoption);
    cable_take(cable, (struct str){0});
}

// --- the turn ----------------------------------------------------------------------------------------------

static void trunk_retry(struct trunk *trunk) {
    struct cable *cable, *next;
    HASH_ITER(hh, trunk->cables, cable, next) cable_retry(cable);
}

static void trunk_flush_all(struct trunk *trunk) {
    struct reel *reel = trunk->stream->hub.reel, *live = trunk->stream->hub.live.reel;
    struct trunk_pass pass;
    struct cable *cable, *next;
    pass.live_tail = reel_enter(live, REEL_CORE, 0);
    pass.live_head = reel_head(live); // first: what was public before a word is then below the other head
    pass.tail = reel_enter(reel, REEL_CORE, 0);
    pass.head = reel_head(reel);
    HASH_ITER(hh, trunk->cables, cable, next) cable->result = cable_flush(cable, &pass);
    reel_leave(reel, REEL_CORE);
    reel_leave(live, REEL_CORE);
}

// All that was to be said on it is sent.
static void cable_shut(struct cable *cable, uint64_t now_ms) {
    uint64_t until = now_ms + (cable->trunk->stream->draining ? LINGER_STOPPING_MS : LINGER_MS);
    if (cable->deadline_ms > until) cable->deadline_ms = until;
    cable->shut = true;
    linger_begin(sock_fd(cable->sock));
}

// After the sweep, never inside it. Returns when to look at it again; UINT64_MAX: when its socket says so.
static uint64_t cable_settle(struct cable *cable, uint64_t now_ms) {
    switch (cable->choked ? READER_LAPPED : cable->result) {
    case READER_DONE:
        sock_want(cable->sock, sock_wanted(cable->sock) & ~SOCK_WANT_WRITE);
        if (cable->finishing && !cable->shut) cable_shut(cable, now_ms);
        break;
    case READER_BLOCKED:
        cable->blocked = true;
        sock_want(cable->sock, sock_wanted(cable->sock) | SOCK_WANT_WRITE);
        break;
    case READER_LAPPED:
        hub_count_closed(&cable->trunk->stream->hub, CLOSE_LAPPED);
        cable_lost(cable, close_words(CLOSE_LAPPED));
        return UINT64_MAX;
    case READER_GONE: cable_lost(cable, "the peer closed the connection"); return UINT64_MAX;
    }
    if (!cable->finishing) return cable->stalled.len > 0 ? now_ms + 1 : UINT64_MAX;
    if (cable->deadline_ms > now_ms) return cable->deadline_ms;
    cable_close(cable);
    return UINT64_MAX;
}

void trunk_turn(struct trunk *trunk) {
    uint64_t now = loop_now(trunk->stream->loop);
    trunk_retry(trunk);
    if (trunk->appended) hub_wake_readers(&trunk->stream->hub, REEL_CORE);
    trunk->appended = false;
    trunk->deadline_ms = UINT64_MAX;
    if (trunk->segment != reel_head(trunk->stream->hub.reel) >> 32) trunk_note(trunk);
    if (trunk->cables == NULL) return;
    trunk_flush_all(trunk);
    struct cable *cable, *next;
    HASH_ITER(hh, trunk->cables, cable, next) {
        uint64_t due = cable_settle(cable, now);
        if (due < trunk->deadline_ms) trunk->deadline_ms = due;
    }
}

uint64_t trunk_deadline(const struct trunk *trunk) {
    return trunk->deadline_ms;
}

// --- life --------------------------------------------------------------------------------------------------

struct trunk *trunk_open(struct stream *stream, struct err *err) {
    struct trunk *trunk = calloc(1, sizeof *trunk);
    if (trunk != NULL) {
        trunk->stream = stream;
        trunk->deadline_ms = UINT64_MAX;
        trunk->input = malloc(TRUNK_INPUT);
        trunk->parser =
            parser_open(stream->settings.max_message + ACTIVITY_FRAME_SLACK, stream->settings.max_depth);
        if (trunk->input != NULL && trunk->parser != NULL) return trunk;
        trunk_close(trunk);
    }
    err_set(err, ERR_MEMORY, "out of memory");
    return NULL;
}

void trunk_finish(struct trunk *trunk) {
    link_dial_cancel(trunk->dial);
    trunk->dial = NULL;
    struct stream *stream = trunk->stream;
    node_goodbye(&stream->node);
    struct cable *cable, *next;
    HASH_ITER(hh, trunk->cables, cable, next) {
        if (cable->finishing) continue;
        uint32_t id = cable->id;
        bool hears = cable->up && cable->end == UINT64_MAX;
        trunk_cut(stream, id, close_words(CLOSE_STOPPING));
        if (hears) cable->end = reel_head(stream->hub.reel); // what the clients said last is still sent
        cable->parts = hears;
        cable->deadline_ms = stream->drain_until_ms;
        node_link_down(&stream->node, id, close_words(CLOSE_STOPPING), loop_now(stream->loop));
    }
}

bool trunk_idle(const struct trunk *trunk) {
    return trunk->cables == NULL;
}

void trunk_close(struct trunk *trunk) {
    if (trunk == NULL) return;
    link_dial_cancel(trunk->dial);
    struct cable *cable, *next;
    HASH_ITER(hh, trunk->cables, cable, next) cable_close(cable);
    if (trunk->parser != NULL) parser_close(trunk->parser);
    buf_free(&trunk->frame);
    buf_wipe(&trunk->decrypted);
    buf_free(&trunk->encrypted);
    buf_free(&trunk->batch.bytes);
    buf_free(&trunk->words.bytes);
    if (trunk->input != NULL) secret_wipe(trunk->input, TRUNK_INPUT);
    free(trunk->input);
    free(trunk);
}
