// A way through the reel of rooms. See rooms_walk.h.
#include "stream/rooms/rooms_walk.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#define LIST_MOST (CURSOR_MAX / 4) // bytes of a list, before it is spelled: the common half needs room, too
#define MARK_SIZE 36               // NAME-CLOCK

void walk_fini(struct walk *walk) {
    watermarks_fini(&walk->heard);
    cursor_free(&walk->strange);
    buf_free(&walk->half);
    *walk = (struct walk){0};
}

int walk_copy(struct walk *walk, const struct walk *from) {
    walk_fini(walk);
    *walk = (struct walk){
        .name = from->name, .at = from->at, .scan = from->scan, .loss = from->loss, .as_far = from->as_far};
    return watermarks_copy(&from->heard, &walk->heard);
}

int walk_from_now(struct walk *walk, const struct rooms_now *now) {
    return walk_copy(walk, &(struct walk){.heard = now->heard,
                                          .name = now->name,
                                          .at = now->head,
                                          .scan = now->head,
                                          .loss = now->losses.count});
}

static int raise_to(struct walk *walk, uint32_t origin, uint64_t number) {
    struct watermarks *heard = watermarks_at(&walk->heard, origin);
    if (heard == NULL) return -1;
    watermarks_raise(heard, number);
    buf_truncate(&walk->half, 0);
    return 0;
}

int walk_anew(struct walk *walk, const struct rooms_now *now) {
    walk->name = walk->clock = 0;
    for (uint32_t origin = 0; origin < now->heard.count; origin++)
        for (unsigned i = 0; i < WATERMARKS_RUNS && now->heard.of[origin].last[i] != 0; i++)
            if (raise_to(walk, origin, now->heard.of[origin].last[i]) != 0) return -1;
    return 0;
}

bool walk_is_ahead(const struct walk *walk, const struct watermarks_list *of) {
    uint32_t from = 0;
    return walk->strange.count > 0 || watermarks_ahead(&walk->heard, of, &from);
}

// --- as text -----------------------------------------------------------------------------------------------

// Of what is strange, what this server has heard of by now. Without memory it stays strange.
static int recognise(struct walk *walk, const struct walk_view *view) {
    const struct watermarks_list *ours = &view->now->heard;
    for (uint32_t origin = 0; origin < ours->count && walk->strange.count > 0; origin++) {
        for (unsigned i = 0; i < WATERMARKS_RUNS && ours->of[origin].last[i] != 0; i++) {
            uint64_t run = ours->of[origin].last[i] >> 32;
            const struct cursor_run *found =
                cursor_find(&walk->strange, cursor_tag(known_name(&view->rooms->known, origin), run));
            if (found == NULL) continue;
            if (raise_to(walk, origin, run << 32 | found->place) != 0) return -1;
            cursor_drop(&walk->strange, found);
        }
        if (ours->of[origin].last[0] == 0) continue;
        uint64_t floor = cursor_tag(known_name(&view->rooms->known, origin), CURSOR_FLOOR);
        if (cursor_take_floor(&walk->strange, floor, &ours->of[origin], &walk->heard, origin) < 0) return -1;
    }
    return 0;
}

static bool read_mark(struct str text, uint64_t *name, uint64_t *clock) {
    char mark[MARK_SIZE], *dash, *end;
    if (!str_copy(text, mark, sizeof mark)) return false;
    *name = strtoull(mark, &dash, 16);
    if (dash == mark || *dash != '-') return false;
    *clock = strtoull(dash + 1, &end, 16);
    return end > dash + 1 && *end == '\0';
}

bool walk_read(struct walk *walk, const struct walk_view *view, struct str half) {
    struct walk read = {0};
    if (cursor_read(half, &read.strange) != 0) return false;
    if (!read_mark(read.strange.behind, &read.name, &read.clock)) {
        walk_fini(&read);
        return false;
    }
    read.strange.behind = (struct str){0}; // the caller's
    walk_fini(walk);
    *walk = read;
    (void)recognise(walk, view); // again before anything is given
    return true;
}

static int add_run(struct buf *raw, uint64_t tag, uint32_t place) {
    return place != 0 && raw->len < LIST_MOST ? cursor_add(raw, tag, place) : 0;
}

static int write_half(struct walk *walk, const struct known *known) {
    struct buf raw = {0};
    char mark[MARK_SIZE];
    int rc = 0;
    for (uint32_t origin = 0; origin < walk->heard.count; origin++) {
        const uint64_t *last = walk->heard.of[origin].last;
        for (unsigned i = 0; i < WATERMARKS_RUNS && last[i] != 0; i++)
            rc |= add_run(&raw, cursor_tag(known_name(known, origin), last[i] >> 32), (uint32_t)last[i]);
        uint32_t floor = cursor_floor(&walk->heard.of[origin]);
        uint64_t tag = floor != 0 ? cursor_tag(known_name(known, origin), CURSOR_FLOOR) : 0;
        if (cursor_find(&walk->strange, tag) == NULL) rc |= add_run(&raw, tag, floor);
    }
    for (size_t i = 0; i < walk->strange.count; i++)
        rc |= add_run(&raw, walk->strange.runs[i].tag, walk->strange.runs[i].place);
    (void)snprintf(mark, sizeof mark, "%" PRIx64 "-%" PRIx64, walk->name, walk->half_clock);
    buf_truncate(&walk->half, 0);
    if (rc == 0) rc = cursor_end(&raw, str_of(mark), &walk->half);
    buf_free(&raw);
    return rc;
}

int walk_half(struct walk *walk, const struct known *known, uint64_t clock, struct str *half) {
    if (clock < walk->clock) clock = walk->clock;
    bool written = walk->half.len > 0 && walk->half_clock == clock;
    walk->half_clock = clock;
    if (!written && write_half(walk, known) != 0) return -1;
    *half = buf_str(&walk->half);
    return 0;
}

// --- where it begins ---------------------------------------------------------------------------------------

static reel_pos floor_of(const struct walk_view *view) {
    return view->tail > view->now->floor ? view->tail : view->now->floor;
}

void walk_back(struct walk *walk, const struct walk_view *view,
               int (*wanted)(void *context, const struct reel_frame *frame), void *context) {
    const struct reel *reel = view->rooms->reel;
    const reel_pos head = walk->at;
    struct reel_frame frame;
    if (head <= floor_of(view)) return;
    struct reel_back back = reel_back_from(reel, head);
    for (int wish = 0; wish >= 0 && reel_frame_before(reel, floor_of(view), &back, &frame);) {
        wish = wanted(context, &frame);
        if (wish > 0) walk->at = walk->scan = back.pos;
    }
    for (bool more = reel_frame(reel, walk->at, head, &frame); more;
         more = reel_frame_next(reel, head, &frame))
        watermarks_lower(&walk->heard.of[frame.origin], frame.sequence - 1);
    walk->loss = losses_from(&view->now->losses, walk->at);
}

// To where it lacks something. What is gone is a step; `passes`: that has been told.
static int seek(struct walk *walk, const struct walk_view *view, struct walk_step *step, bool passes) {
    const struct rooms_now *now = view->now;
    struct watermarks_list had = {0};
    struct link_output way = {0};
    struct lacks lacks;
    uint32_t at = 0, origin;
    uint64_t until;
    int rc = watermarks_copy(&walk->heard, &had);
    if (rc != 0 || lacks_begin(&lacks, &now->heard, &had) != 0) {
        watermarks_fini(&had);
        return -1;
    }
    link_output_back(&way, view->rooms->reel, &now->losses, now->head, floor_of(view), &lacks);
    if (!passes && walk->name != now->name) {
        *step = (struct walk_step){.kind = WALK_GONE, .word.of = WALK_EVERYBODY};
    } else if (!passes && lacks.all > 0) {
        step->word.of = rooms_gone_clock(view->rooms, view->tail);
        if (step->word.of <= view->as_far) step->kind = WALK_GONE;
    } else {
        while (rc == 0 && lacks_gone(&lacks, &at, &origin, &until)) rc = raise_to(walk, origin, until);
        if (walk->name != now->name) walk->clock = 0;
        buf_truncate(&walk->half, 0);
        walk->name = now->name;
        walk->at = walk->scan = way.cursor;
        walk->loss = way.loss;
    }
    lacks_end(&lacks);
    watermarks_fini(&had);
    return rc;
}

static bool has_its_place(struct walk *walk, const struct walk_view *view) {
    if (walk->name != view->now->name || walk->at < view->now->floor ||
        walk->loss < losses_oldest(&view->now->losses) ||
        reel_lapped(view->rooms->reel, &walk->at, view->tail))
        return false;
    if (walk->scan < walk->at || walk->as_far != view->as_far) walk->scan = walk->at;
    walk->as_far = view->as_far;
    return true;
}

// --- walking -----------------------------------------------------------------------------------------------

static void step_over(struct walk *walk, const struct reel_frame *frame) {
    if (walk->at == walk->scan) walk->at = frame->next;
    walk->scan = frame->next;
}

// The loss that stands where it is, if it has not heard of that.
static const struct loss *loss_next(struct walk *walk, const struct losses *losses) {
    for (; walk->loss < losses->count; walk->loss++) {
        const struct loss *loss = loss_at(losses, walk->loss);
        if (loss->at > walk->scan) break;
        if (!watermarks_has(&walk->heard, loss->origin, loss->until)) return loss;
    }
    return NULL;
}

// One that was taken back has lost its clock: it must not pass an earlier one of its sender.
static bool may_pass(const struct walk *walk, const struct walk_view *view, const struct walk_step *step) {
    const struct reel_frame *frame = &step->frame;
    return step->word.clock <= view->as_far &&
           (walk->at == walk->scan || watermarks_has(&walk->heard, frame->origin, frame->sequence - 1));
}

static void walk_on(struct walk *walk, const struct walk_view *view, struct walk_step *step) {
    const struct reel *reel = view->rooms->reel;
    struct reel_frame *frame = &step->frame;
    for (;;) {
        const struct loss *loss = loss_next(walk, &view->now->losses);
        if (loss != NULL) {
            step->word = (struct room_word){.of = loss->clock};
            if (walk->at == walk->scan && loss->clock <= view->as_far) step->kind = WALK_LOSS;
            return;
        }
        if (!(frame->next == walk->scan ? reel_frame_next(reel, view->now->head, frame)
                                        : reel_frame(reel, walk->scan, view->now->head, frame)))
            return;
        // The reel was emptied since the look: that is a loss, and told after the next one.
        if (frame->gone && atomic_load(&view->rooms->emptied) != view->now->emptied) return;
        step->word = (struct room_word){0};
        if (!frame->gone) (void)rooms_word(frame, &step->word);
        if (watermarks_has(&walk->heard, frame->origin, frame->sequence)) {
            step_over(walk, frame);
        } else if (may_pass(walk, view, step)) {
            step->kind = WALK_WORD;
            return;
        } else {
            walk->scan = frame->next;
        }
    }
}

int walk_peek(struct walk *walk, const struct walk_view *view, struct walk_step *step) {
    step->kind = WALK_END;
    if (walk->name == view->now->name && walk->clock > view->as_far) return 0;
    if (!step->begun) {
        if (view->now->head < view->tail) return 0; // it looks anew in the next turn
        if (recognise(walk, view) != 0) return -1;
        if (!has_its_place(walk, view) && seek(walk, view, step, false) != 0) return -1;
        step->begun = step->kind == WALK_END && has_its_place(walk, view);
    }
    if (step->begun) walk_on(walk, view, step);
    return 0;
}

int walk_pass(struct walk *walk, const struct walk_view *view, const struct walk_step *step) {
    if (step->kind == WALK_GONE) return seek(walk, view, NULL, true);
    if (step->kind == WALK_LOSS) {
        const struct loss *loss = loss_at(&view->now->losses, walk->loss++);
        return raise_to(walk, loss->origin, loss->until);
    }
    step_over(walk, &step->frame);
    return raise_to(walk, step->frame.origin, step->frame.sequence);
}
