// Builds a link's output from the ring buffer. See link_output.h.
//
//   ring buffer:  [frame 1][frame 2][frame 3] ...
//   batch:        [envelope 1|body 1][envelope 3|body 3] ...     to a Herald server, which sent frame 2
//                 [frame 1][frame 3] ...                         to a third-party server
//
// Copying frames into a batch is cheaper than one sendmsg iovec per frame (docs/decisions/0014-tried-and-dropped.md), and links at
// the same position share a batch.
#include "stream/links/link_output.h"

#include "wire/activity.h"

// --- lost messages -----------------------------------------------------------------------------------------

void losses_note(struct losses *losses, const struct loss *loss) {
    losses->ring[losses->count++ % LOSSES_MAX] = *loss;
}

uint64_t losses_oldest(const struct losses *losses) {
    return losses->count > LOSSES_MAX ? losses->count - LOSSES_MAX : 0;
}

const struct loss *loss_at(const struct losses *losses, uint64_t number) {
    return &losses->ring[number % LOSSES_MAX];
}

uint64_t losses_from(const struct losses *losses, reel_pos pos) {
    uint64_t next = losses->count;
    while (next > losses_oldest(losses) && loss_at(losses, next - 1)->at > pos) next--;
    return next;
}

// --- after a restart ---------------------------------------------------------------------------------------

// Marks a server's messages up to sequence number `until` as received, and records any gap as lost at
// position `at`. Messages before the first retained one of a server process were evicted, not lost.
static int heard_before(struct losses *losses, struct watermarks_list *list, reel_pos at, uint32_t origin,
                        uint64_t until) {
    struct watermarks *heard = watermarks_at(list, origin);
    if (heard == NULL) return -1;
    struct loss loss = {.at = at,
                        .source = REEL_LOCAL,
                        .origin = origin,
                        .after = watermarks_until(heard, until),
                        .until = until};
    if ((uint32_t)loss.after != 0 && loss.after < until) losses_note(losses, &loss);
    watermarks_raise(heard, until);
    return 0;
}

static int remember_frames(struct reel *reel, struct losses *losses, struct watermarks_list *list,
                           reel_pos pos) {
    struct reel_frame frame;
    reel_pos head = reel_head(reel);
    for (bool more = reel_frame(reel, pos, head, &frame); more; more = reel_frame_next(reel, head, &frame)) {
        reel_pos at = frame.next - frame.bytes.len;
        if (heard_before(losses, list, at, frame.origin, frame.sequence - 1) != 0) return -1;
        watermarks_raise(&list->of[frame.origin], frame.sequence);
    }
    return 0;
}

// Writes the last sequence numbers of each server into `list`, which indexes servers as the ring buffer does.
static int link_output_recall(struct reel *reel, struct losses *losses, struct watermarks_list *list,
                              uint64_t ended) {
    struct str id;
    struct watermarks last;
    reel_pos tail = reel_enter(reel, 0, 0);
    int rc = remember_frames(reel, losses, list, tail);
    reel_leave(reel, 0);
    // Trust a saved "last received" sequence number only if the ring buffer holds no message from that server
    // process. After a machine crash the number may cover messages that were lost here, and that other
    // servers can still replay.
    for (uint32_t origin = 1; rc == 0 && reel_was_heard(reel, origin, &id, &last); origin++) {
        struct watermarks *heard = watermarks_at(list, origin);
        for (unsigned i = WATERMARKS_RUNS; heard != NULL && i-- > 0;)
            if ((uint32_t)watermarks_until(heard, last.last[i]) == 0) watermarks_raise(heard, last.last[i]);
    }
    if (rc == 0 && ended != 0) rc = heard_before(losses, list, reel_head(reel), REEL_OURSELVES, ended);
    return rc;
}

int link_output_remember(struct reel *reel, struct losses *losses, struct node *node, uint64_t ended) {
    struct str id = str_of(node->id);
    struct watermarks last;
    // Messages that this server published before its restart are tracked like another server's.
    if (node_origin_of(node, id) == NULL) return -1;
    for (uint32_t origin = 1; reel_was_heard(reel, origin, &id, &last); origin++)
        if (node_origin_of(node, id) == NULL) return -1;
    return link_output_recall(reel, losses, &node->heard, ended);
}

// --- a link's starting position ----------------------------------------------------------------------------

// Removes from `lacks` the messages recorded as lost at or after position `pos`, because the replay will
// report those.
static void count_losses(const struct losses *losses, reel_pos pos, uint64_t *next, struct lacks *lacks) {
    for (; lacks->all > 0 && *next > losses_oldest(losses); --*next) {
        const struct loss *loss = loss_at(losses, *next - 1);
        if (loss->at < pos) return;
        lacks_found(lacks, loss->origin, loss->after, loss->until);
    }
}

void link_output_back(struct link_output *way, const struct reel *reel, const struct losses *losses,
                      reel_pos head, reel_pos tail, struct lacks *lacks) {
    struct reel_back back = reel_back_from(reel, head);
    struct reel_frame frame;
    way->cursor = head;
    way->loss = losses->count;
    way->ahead = 0;
    while (lacks->all > 0 && reel_frame_before(reel, tail, &back, &frame)) {
        count_losses(losses, frame.next, &way->loss, lacks);
        if (lacks->all == 0) return;
        lacks_found(lacks, frame.origin, frame.sequence - 1, frame.sequence);
        way->cursor = back.pos;
    }
    count_losses(losses, tail, &way->loss, lacks);
}

void link_output_back_untracked(struct link_output *way, const struct reel *reel, const struct losses *losses,
                                reel_pos tail, const struct lacks *lacks) {
    struct reel_back back = reel_back_from(reel, way->cursor);
    struct reel_frame frame;
    reel_pos start = way->cursor;
    bool any = false;
    for (uint32_t origin = 0; origin < lacks->ours->count; origin++)
        any |= lacks_untracked_runs(lacks, origin);
    while (any && reel_frame_before(reel, tail, &back, &frame))
        if (lacks_untracked(lacks, frame.origin, frame.sequence)) way->cursor = back.pos;
    if (way->cursor < start) way->loss = losses_from(losses, way->cursor);
}

static int tell_gone(const struct lacks *lacks, const struct node *node, struct buf *out) {
    uint32_t at = 0, origin;
    uint64_t until;
    size_t taken;
    while (lacks_gone(lacks, &at, &origin, &until)) {
        struct message_run run = {node_origin(node, origin), until};
        if (message_write_runs(out, false, &run, 1, &taken) != 0) return -1;
    }
    return 0;
}

int link_output_begin(struct link_output *way, struct reel *reel, const struct losses *losses,
                      struct node *node, const struct watermarks_list *theirs, reel_pos tail,
                      struct buf *first) {
    uint64_t count, number;
    struct lacks lacks;
    reel_pos head = reel_here(reel, &count, &number); // workers may append concurrently
    way->lists = theirs;
    way->resumes = true;
    if (lacks_begin(&lacks, node_heard(node, number), theirs) != 0) return -1;
    link_output_back(way, reel, losses, head, tail, &lacks);
    int rc = tell_gone(&lacks, node, first);
    link_output_back_untracked(way, reel, losses, tail, &lacks);
    lacks_end(&lacks);
    return rc;
}

// --- building batches --------------------------------------------------------------------------------------

void link_output_go(struct link_output *way, reel_pos cursor, uint64_t loss) {
    way->cursor = cursor;
    if (way->resumes) way->loss = loss;
}

void link_output_settle(struct link_output *way, const struct watermarks_list *ours, reel_pos head) {
    if (way->lists != NULL && !watermarks_ahead(way->lists, ours, &way->ahead) && way->cursor >= head)
        way->lists = NULL;
}

bool link_output_more(const struct link_output *way, const struct losses *losses, reel_pos head) {
    return way->cursor < head || (way->resumes && way->loss < losses->count);
}

bool batch_serves(const struct link_batch *batch, const struct link_output *way, reel_pos head) {
    if (batch->from.cursor != way->cursor || batch->head != head || batch->from.herald != way->herald ||
        batch->from.resumes != way->resumes || batch->from.member != way->member ||
        batch->from.loss != way->loss || batch->from.lists != NULL || way->lists != NULL ||
        batch->left_out > 0)
        return false;
    for (size_t i = 0; i < batch->count; i++)
        if (batch->frames[i].source == way->link) return false;
    return true;
}

static void batch_added(struct link_batch *batch, int said, uint32_t source) {
    if (said == 0) {
        batch->left_out++;
        return;
    }
    batch->frames[batch->count].source = source;
    batch->frames[batch->count].next = batch->next;
    batch->frames[batch->count].next_loss = batch->next_loss;
    batch->frames[batch->count].end = batch->bytes.len;
    batch->count++;
}

// Adds to the batch a report for each gap of lost messages up to ring buffer position `pos`.
static int batch_add_losses(struct link_batch *batch, const struct losses *losses,
                            const struct link_output_words *words, reel_pos pos) {
    if (batch->next_loss < losses_oldest(losses)) batch->next_loss = losses_oldest(losses);
    while (batch->next_loss < losses->count && batch->count < BATCH_FRAMES) {
        const struct loss *loss = loss_at(losses, batch->next_loss);
        if (loss->at > pos) return 0;
        batch->next_loss++;
        int said = words->loss(words->context, &batch->bytes, &batch->from, loss);
        if (said < 0) return -1;
        batch_added(batch, said, loss->source);
    }
    return 0;
}

int batch_fill(struct link_batch *batch, const struct link_output *way, const struct reel *reel,
               const struct losses *losses, const struct link_output_words *words, reel_pos head) {
    struct reel_frame frame;
    buf_truncate(&batch->bytes, 0);
    batch->from = *way;
    batch->next = way->cursor;
    batch->next_loss = way->resumes ? way->loss : UINT64_MAX;
    batch->head = head;
    batch->count = batch->left_out = 0;
    bool more = reel_frame(reel, way->cursor, head, &frame);
    for (; more && batch->bytes.len < LINK_BATCH_BYTES; more = reel_frame_next(reel, head, &frame)) {
        if (batch->next_loss < losses->count &&
            batch_add_losses(batch, losses, words, frame.next - frame.bytes.len) != 0)
            return -1;
        if (batch->count == BATCH_FRAMES) return 0;
        batch->next = frame.next;
        int said = words->frame(words->context, &batch->bytes, way, &frame);
        if (said < 0) return -1;
        batch_added(batch, said, frame.source);
    }
    return !more && batch->next_loss < losses->count ? batch_add_losses(batch, losses, words, head) : 0;
}

int batch_sent(const struct link_batch *batch, struct link_output *way, size_t sent, struct buf *rest) {
    if (sent == batch->bytes.len) {
        link_output_go(way, batch->next, batch->next_loss);
        return 0;
    }
    size_t i = 0;
    while (batch->frames[i].end < sent) i++;
    link_output_go(way, batch->frames[i].next, batch->frames[i].next_loss);
    return buf_append(rest, batch->bytes.data + sent, batch->frames[i].end - sent);
}

// --- encoding for server links -----------------------------------------------------------------------------

bool link_output_knows(const struct link_output *way, uint32_t source, uint32_t origin, uint64_t sequence) {
    return source == way->link || (way->lists != NULL && watermarks_has(way->lists, origin, sequence));
}

static int link_frame(void *node, struct buf *out, const struct link_output *way,
                      const struct reel_frame *frame) {
    const size_t before = sizeof ACTIVITY_FRAME_PREFIX - 1;
    struct message_run name = {node_origin(node, frame->origin), frame->sequence};
    if (link_output_knows(way, frame->source, frame->origin, frame->sequence)) return 0;
    int rc = way->herald ? activity_envelope(out, name.id, name.last, way->resumes ? frame->at_ms : 0)
                         : buf_append_text(out, ACTIVITY_FRAME_PREFIX);
    struct message_run gone = name; // a deleted message is still sent, as a placeholder with its ID
    bool deletes = frame->gone || (frame->author == REEL_DELETES && activity_gone(frame->bytes, &gone));
    if (rc == 0 && deletes && way->resumes) rc = activity_envelope_gone(out, &gone);
    if (rc == 0 && !deletes && way->herald && way->member && frame->author != 0)
        rc = activity_envelope_by(out, frame->author);
    if (rc == 0 && frame->gone)
        rc = activity_write_gone(out, &name, STR(LOGIN_ANONYMOUS), true);
    else if (rc == 0)
        rc = buf_append(out, frame->bytes.ptr + before, frame->bytes.len - before);
    return rc == 0 ? 1 : -1;
}

static int link_loss(void *node, struct buf *out, const struct link_output *way, const struct loss *loss) {
    struct message_run run = {node_origin(node, loss->origin), loss->until};
    size_t taken;
    if (link_output_knows(way, loss->source, loss->origin, loss->until)) return 0;
    return message_write_runs(out, false, &run, 1, &taken) == 0 ? 1 : -1;
}

struct link_output_words link_output_link_words(const struct node *node) {
    return (struct link_output_words){
        .frame = link_frame, .loss = link_loss, .context = (void *)(uintptr_t)node};
}
