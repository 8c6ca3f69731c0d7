// A reader's part of a pass: from the reel's memory to the socket, with the lane where it belongs.
//
//              ┌──────────────────────────┐
//   reel ──────┤ up to lane_at, end, head │──► send ──► socket       one send for each contiguous run, never
//   lane ──────┤ once lane_at is reached  │                          one for each frame
//              └──────────────────────────┘
#include "stream/ring/reader.h"

#define NEVER UINT64_MAX

static reel_pos earlier(reel_pos a, reel_pos b) {
    return a < b ? a : b;
}

void reader_init(struct reader *reader) {
    *reader = (struct reader){.end = NEVER};
}

void reader_fini(struct reader *reader) {
    buf_wipe(&reader->lane);
}

void reader_listen(struct reader *reader, reel_pos pos) {
    if (reader->listening) return;
    reader->cursor = pos;
    reader->lane_at = earlier(reader->lane_at, pos); // what waits in the lane is heard first
    reader->listening = true;
}

void reader_finish(struct reader *reader, reel_pos head) {
    reader->end = earlier(reader->end, head);
}

struct buf *reader_lane(struct reader *reader, reel_pos head) {
    if (reader->lane.len == 0) reader->lane_at = head;
    return &reader->lane;
}

// Needs nothing more of the reel, though there may be more of it.
static bool past_end(const struct reader *reader) {
    return !reader->listening || reader->cursor >= reader->end;
}

// What was sent last was no frame to its end: nothing may come between.
static bool is_cut(const struct reader *reader) {
    return reader->listen != NULL && subscriber_is_cut(reader->listen);
}

static bool lane_next(const struct reader *reader) {
    if (reader->lane_cut && reader->lane.len > 0) return true;
    return !is_cut(reader) && reader->lane.len > 0 && (past_end(reader) || reader->cursor >= reader->lane_at);
}

static struct reader_run lane_run(const struct reader *reader) {
    return (struct reader_run){.bytes = buf_str(&reader->lane), .lane = true};
}

// With cursors. What it has heard elsewhere is passed over: then the lane may be next.
static struct reader_run listen_run(struct reader *reader, reel_pos end) {
    struct reader_run run = {.bytes = subscriber_next(reader->listen, &reader->cursor, end)};
    return run.bytes.len == 0 && lane_next(reader) ? lane_run(reader) : run;
}

struct reader_run reader_next(struct reader *reader, const struct reel *reel, reel_pos head) {
    if (lane_next(reader)) return lane_run(reader);
    if (past_end(reader) && !is_cut(reader)) return (struct reader_run){0};
    reel_pos end = earlier(head, reader->end);
    if (reader->lane.len > 0) end = earlier(end, reader->lane_at);
    if (reader->listen != NULL) return listen_run(reader, end);
    return (struct reader_run){.bytes = reel_span(reel, &reader->cursor, end)};
}

// The lane is freed as soon as it is empty: idle connections hold nothing.
static void lane_sent(struct reader *reader, size_t len) {
    if (len > 0) reader->lane_cut = len < reader->lane.len;
    if (len == reader->lane.len)
        buf_wipe(&reader->lane);
    else
        buf_consume(&reader->lane, len);
}

void reader_sent(struct reader *reader, const struct reader_run *run, size_t len) {
    if (run->lane)
        lane_sent(reader, len);
    else if (reader->listen != NULL)
        subscriber_sent(reader->listen, &reader->cursor, len);
    else
        reader->cursor += (reel_pos)len;
}

bool reader_lapped(struct reader *reader, const struct reel *reel, reel_pos tail) {
    return !past_end(reader) && reel_lapped(reel, &reader->cursor, tail);
}

void reader_mute(struct reader *reader) {
    reader->end = reader->cursor;
    reader->listen = NULL;
    buf_wipe(&reader->lane);
}

static enum reader_result send_all(struct reader *reader, const struct reel *reel, int fd, reel_pos head) {
    for (;;) {
        struct reader_run run = reader_next(reader, reel, head);
        if (run.bytes.len == 0) return READER_DONE;
        struct str rest = run.bytes;
        enum sent sent = send_bytes(fd, &rest);
        reader_sent(reader, &run, run.bytes.len - rest.len);
        if (sent != SENT_ALL) return (enum reader_result)sent;
    }
}

enum reader_result reader_flush(struct reader *reader, const struct reel *reel, int fd, reel_pos head,
                                reel_pos tail, uint64_t *delivered) {
    if (reader_lapped(reader, reel, tail)) return READER_LAPPED;
    reel_pos begun = reader->cursor;
    enum reader_result result = send_all(reader, reel, fd, head);
    if (reader->cursor > begun) *delivered += reel_frames_between(reel, begun, reader->cursor);
    return result;
}

bool reader_pending(const struct reader *reader, reel_pos head) {
    return reader->lane.len > 0 || is_cut(reader) || (!past_end(reader) && reader->cursor < head);
}
