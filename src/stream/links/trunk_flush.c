// Sending on a link. What comes next for it is gathered from the reel (link_output.h) and goes out in one call. When the socket takes only
// a part, what is left of the frame that was cut is copied into `rest`, so that the cursor always stands between frames. Words for rooms
// follow when all is sent that was public before them.
#include "stream/links/trunk_private.h"

// One of the two reels, as a link goes through it.
struct source {
    const struct reel *reel;
    const struct losses *losses;
    struct link_output_words words;
    struct link_batch *batch;
    reel_pos head;
};

// TLS takes all of `plain`, so no frame is cut. The records that do not fit in the socket wait in `rest`.
static enum sent send_encrypted(struct cable *cable, struct str plain) {
    struct buf *records = &cable->trunk->encrypted;
    buf_truncate(records, 0);
    if (tls_send(cable->tls, plain, records, NULL) != 0) return SENT_LOST;
    return send_held(sock_fd(cable->sock), &cable->rest, buf_str(records));
}

static enum sent lane_send(struct cable *cable) {
    if (cable->tls == NULL || cable->lane.len == 0)
        return send_held(sock_fd(cable->sock), &cable->lane, (struct str){0});
    enum sent sent = send_encrypted(cable, buf_str(&cable->lane));
    buf_wipe(&cable->lane);
    return sent;
}

static enum reader_result batch_send(const struct link_batch *batch, struct cable *cable,
                                     struct link_output *way) {
    struct str rest = buf_str(&batch->bytes);
    enum sent sent =
        cable->tls != NULL ? send_encrypted(cable, rest) : send_bytes(sock_fd(cable->sock), &rest);
    if (cable->tls != NULL) rest.len = 0;
    bool begun = rest.len < batch->bytes.len;
    if (begun && batch_sent(batch, way, batch->bytes.len - rest.len, &cable->rest) != 0) return READER_GONE;
    return (enum reader_result)sent;
}

static enum reader_result way_flush(struct cable *cable, struct link_output *way, const struct source *from) {
    struct link_batch *batch = from->batch;
    while (link_output_more(way, from->losses, from->head)) {
        if (!batch_serves(batch, way, from->head) &&
            batch_fill(batch, way, from->reel, from->losses, &from->words, from->head) != 0) {
            batch->head = 0; // it serves nobody
            return READER_GONE;
        }
        if (batch->count == 0) { // nothing but what it has
            struct link_output before = *way;
            link_output_go(way, batch->next, batch->next_loss);
            if (way->cursor == before.cursor && way->loss == before.loss) break;
            continue;
        }
        enum reader_result result = batch_send(batch, cable, way);
        if (result != READER_DONE) return result;
    }
    return READER_DONE;
}

static enum reader_result cable_flush_reel(struct cable *cable, reel_pos head) {
    struct stream *stream = cable->trunk->stream;
    struct source from = {stream->hub.reel, &stream->hub.known.losses, link_output_link_words(&stream->node),
                          &cable->trunk->batch, head};
    enum reader_result result = way_flush(cable, &cable->way, &from);
    if (result == READER_DONE) link_output_settle(&cable->way, &stream->node.heard, head);
    return result;
}

// Live-only messages arrive at most once, so a link skips those that were overwritten and reports no loss.
static enum reader_result cable_flush_live(struct cable *cable, const struct trunk_pass *pass) {
    static const struct losses no_losses;
    const struct reel *reel = cable->trunk->stream->hub.live.reel;
    struct source from = {
        reel, &no_losses, {.frame = live_frame_forward}, &cable->trunk->words, pass->live_head};
    if (reel_lapped(reel, &cable->live.cursor, pass->live_tail)) cable->live.cursor = pass->live_tail;
    return way_flush(cable, &cable->live, &from);
}

enum reader_result cable_flush(struct cable *cable, const struct trunk_pass *pass) {
    const struct hub *hub = &cable->trunk->stream->hub;
    int fd = sock_fd(cable->sock);
    bool hears = cable->up && cable->way.cursor < cable->end;
    bool rooms = cable->has_rooms && (cable->end == UINT64_MAX || (cable->parts && !cable->shut));
    if (hears && reel_lapped(hub->reel, &cable->way.cursor, pass->tail)) return READER_LAPPED;
    if (cable->blocked) return READER_BLOCKED;
    enum sent sent = send_held(fd, &cable->rest, (struct str){0});
    if (sent == SENT_ALL && !cable->held) sent = lane_send(cable);
    if (sent != SENT_ALL || cable->held) return (enum reader_result)sent;
    enum reader_result result =
        hears ? cable_flush_reel(cable, pass->head < cable->end ? pass->head : cable->end) : READER_DONE;
    return result == READER_DONE && rooms ? cable_flush_live(cable, pass) : result;
}
