// Resumes the stream after a link breaks. Herald servers exchange lists of watermarks, and each replays the
// messages that the other lacks.
//
//   link up ──► send our list, once no other link is catching up     ┐ in either order
//           ◄── receive the peer's list; send no messages until then ┘
//           ──► replay what the peer lacks, then continue normally (stream/links/link_output.h)
//
// A server catches up on one link at a time. Otherwise a server that has just started would get the whole
// history from every neighbour. The next link gets our list once we have every message in the first link's
// list, or after NODE_LIST_MS.
//
// A third-party server strips the IDs from the messages that it forwards. A server that is announced through
// such a path appears in our list without a number (heard.vague), which requests only its messages since the
// link came up.
//
// After startup, a server accepts clients only once it has caught up with one neighbour, so that they do not
// receive old messages as new ones.
#include "tree/node_private.h"

#include "base/log.h"

#include <stdlib.h>
#include <string.h>

const struct watermarks_list *node_heard(struct node *node, uint64_t number) {
    struct watermarks *own = watermarks_at(&node->heard, NODE_OURS);
    if (own == NULL) return &node->heard;
    // If the sequence number has overflowed into its upper 32 bits since startup, every earlier block of 2^32
    // numbers was used in full.
    for (uint64_t run = node->first >> 32; run < number >> 32; run++)
        watermarks_raise(own, run << 32 | UINT32_MAX);
    if ((uint32_t)number != 0) watermarks_raise(own, number);
    return &node->heard;
}

bool node_is_ours(const struct node *node, struct str id, uint64_t number) {
    return number >= node->first && str_equal_text(id, node->id);
}

// Records that a server's messages after the last one received, up to sequence number `until`, will never
// arrive.
static void node_lose(struct node *node, const struct node_link *link, uint32_t origin, uint64_t until,
                      bool quietly) {
    struct watermarks *heard = &node->heard.of[origin];
    uint64_t after = watermarks_until(heard, until);
    if (until <= after) return;
    watermarks_raise(heard, until);
    node->ops->lose(node->context, link->id, origin, after, until, quietly);
    if (!quietly && node->open) // before clients are accepted, none can miss the lost messages
        log_warn(L_MSG("messages lost"), L_STRN("server", node_origin(node, origin)),
                 L_UINT("count", until - after), L_STR("peer", link->address));
}

void node_skipped(struct node *node, const struct node_link *link, uint32_t origin, uint64_t number) {
    const struct watermarks *heard = &node->heard.of[origin];
    // A server without `resume` may number its messages from anywhere after a restart, so a jump before its first
    // message is not reported as a loss. Every server that it announces is marked `vague` (its messages may
    // lack IDs), but on its link a later jump in the numbers is the only sign of a loss.
    bool quietly = link->resumes ? heard->vague : (uint32_t)watermarks_until(heard, number) == 0;
    if ((uint32_t)number > 1) node_lose(node, link, origin, number - 1, quietly);
}

// --- sending our watermarks --------------------------------------------------------------------------------

static size_t list_runs(const struct node *node, struct message_run *runs) {
    size_t count = 0;
    for (uint32_t origin = 0; origin < node->heard.count; origin++) {
        const struct watermarks *heard = &node->heard.of[origin];
        if (heard->vague) runs[count++] = (struct message_run){.id = node_origin(node, origin)};
        for (unsigned i = WATERMARKS_RUNS; !heard->vague && i-- > 0;)
            if (heard->last[i] != 0)
                runs[count++] = (struct message_run){node_origin(node, origin), heard->last[i]};
    }
    return count;
}

static void list_say(struct node *node, struct node_link *link, uint64_t now_ms) {
    node_heard(node, node->ops->number(node->context));
    struct message_run *runs = calloc(node->heard.count * (size_t)WATERMARKS_RUNS + 1, sizeof *runs);
    size_t count = runs != NULL ? list_runs(node, runs) : 0, said = 0, taken;
    link->listed = true;
    link->listed_ms = now_ms;
    do {
        buf_truncate(&node->line, 0);
        if (runs == NULL || message_write_runs(&node->line, true, runs + said, count - said, &taken) != 0) {
            node_cut(node, link, "out of memory", now_ms);
            break;
        }
        node_send(node, link);
        said += taken;
    } while (said < count);
    free(runs);
}

// Returns true if the peer's list of received messages is incomplete, or includes messages that have not
// arrived here yet.
static bool link_is_behind(struct node *node, struct node_link *link) {
    return !link->whole || watermarks_ahead(&link->theirs, &node->heard, &link->ahead);
}

static void node_let_in(struct node *node) {
    node->open = true;
    node->ops->open(node->context);
}

void node_lists_turn(struct node *node, uint64_t now_ms) {
    struct node_link *link, *next, *first = NULL;
    bool caught_up = now_ms >= node->open_ms;
    uint64_t busy_ms = 0; // deadline of a link that is catching up; 0 if there is none
    HASH_ITER(hh, node->links, link, next) {
        if (link->state != NODE_LINK_UP) continue;
        if (link->resumes && !link->listed) {
            if (first == NULL) first = link;
            continue;
        }
        if (link->resumes && link_is_behind(node, link))
            busy_ms = link->listed_ms + NODE_LIST_MS > busy_ms ? link->listed_ms + NODE_LIST_MS : busy_ms;
        else
            caught_up = true;
    }
    if (!node->open && caught_up) node_let_in(node);
    if (first != NULL && busy_ms <= now_ms) {
        list_say(node, first, now_ms);
        busy_ms = now_ms + NODE_LIST_MS;
    }
    node->catching_up = !node->open || first != NULL;
    node->lists_ms = first != NULL ? busy_ms : UINT64_MAX;
    if (!node->open && node->open_ms < node->lists_ms) node->lists_ms = node->open_ms;
}

void node_resume_up(struct node *node, struct node_link *link, uint64_t now_ms) {
    if (link->resumes) node->ops->wait(node->context, link->id);
    if (link->resumes &&
        watermarks_copy(node_heard(node, node->ops->number(node->context)), &link->before) != 0)
        node_cut(node, link, "out of memory", now_ms);
    node_lists_turn(node, now_ms);
}

// --- receiving the peer's watermarks -----------------------------------------------------------------------

static struct watermarks *list_place(struct node *node, struct node_link *link,
                                     const struct message_run *run) {
    if (node_is_ours(node, run->id, run->last)) return watermarks_at(&link->theirs, NODE_OURS);
    const struct node_origin *origin = node_origin_of(node, run->id);
    return origin != NULL ? watermarks_at(&link->theirs, origin->index) : NULL;
}

// If either end of the link receives some server's messages without IDs, treats that end as having all of
// that server's messages up to the time when the link came up.
static void list_settle(struct node *node, struct node_link *link) {
    for (uint32_t origin = 0; origin < link->theirs.count && origin < node->heard.count; origin++) {
        struct watermarks *theirs = &link->theirs.of[origin], *ours = &node->heard.of[origin];
        const struct watermarks *before = origin < link->before.count ? &link->before.of[origin] : NULL;
        for (unsigned i = WATERMARKS_RUNS; ours->vague && i-- > 0;)
            if (theirs->last[i] != 0) node_lose(node, link, origin, theirs->last[i], true);
        for (unsigned i = WATERMARKS_RUNS; theirs->vague && before != NULL && i-- > 0;)
            if (before->last[i] != 0) watermarks_raise(theirs, before->last[i]);
    }
    watermarks_fini(&link->before);
}

void node_list_heard(struct node *node, struct node_link *link, const struct message *message,
                     uint64_t now_ms) {
    if (!link->resumes || link->whole) {
        node_refuse(node, link, COMMAND_INVALID_MESSAGE, "the field heard is not expected", now_ms);
        return;
    }
    for (size_t i = 0; i < message->heard.count; i++) {
        const struct message_run *run = &message->heard.of[i];
        struct watermarks *place = list_place(node, link, run);
        struct watermarks *own =
            str_equal_text(run->id, node->id) ? watermarks_at(&link->theirs, NODE_OURS) : NULL;
        if (place != NULL && run->last != 0) watermarks_raise(place, run->last);
        if (place != NULL && run->last == 0) place->vague = true;
        if (own != NULL && run->last == 0) own->vague = true;
    }
    if (message->more) return;
    link->whole = true;
    node_heard(node, node->ops->number(node->context));
    list_settle(node, link);
    node->ops->resume(node->context, link->id, &link->theirs);
    node_lists_turn(node, now_ms);
}

void node_lost_heard(struct node *node, struct node_link *link, const struct message *message,
                     uint64_t now_ms) {
    for (size_t i = 0; i < message->lost.count; i++) {
        const struct message_run *run = &message->lost.of[i];
        if (run->last == 0 || node_is_ours(node, run->id, run->last)) continue;
        const struct node_origin *origin = node_origin_of(node, run->id);
        if (origin != NULL)
            node_lose(node, link, origin->index, run->last, node->heard.of[origin->index].vague);
    }
    if (node->catching_up) node_lists_turn(node, now_ms);
}
