// Readers of a simulated roll: each has a view of it, and accounts in memory before that (store/directory/cache.h).
#include "roll.h"

#include <inttypes.h>

static void let_go(struct view *view) {
    if (view->held) store_release(view->store);
    view->held = false;
}

// Opened when it is needed: that takes longer than all else.
static struct store *hold(struct world *world, const struct member *member, struct view *view) {
    struct err err = {0};
    if (!view->store) view->store = store_open_reader(member->directory, &err);
    if (!view->store) wrong(world, "member %u cannot be read: %s", member->index, err.text);
    store_use(view->store, member->cache);
    view->clock = member->replica.clock;
    if (store_hold(view->store, view->clock, &err) != 0)
        wrong(world, "member %u cannot look: %s", member->index, err.text);
    view->held = true;
    return view->store;
}

void close_views(struct member *member) {
    let_go(&member->view);
    let_go(&member->slow);
    store_close(member->view.store);
    store_close(member->slow.store);
    member->view = member->slow = (struct view){0};
}

struct store *view_now(struct world *world, struct member *member) {
    if (member->view.held && member->view.clock == member->replica.clock) return member->view.store;
    let_go(&member->view);
    return hold(world, member, &member->view);
}

static bool find(struct world *world, struct member *member, const struct view *view, const char *fold,
                 struct account *account) {
    struct account there;
    struct credential secret; // who wants it is not answered from memory
    struct err err = {0};
    int found = store_find(view->store, fold, account, NULL, &err);
    int really = store_find(view->store, fold, &there, &secret, &err);
    if (found < 0 || really < 0) wrong(world, "member %u cannot look: %s", member->index, err.text);
    bool newer = found == 1 && account->version > view->clock;
    if (!newer && (found != really || (found == 1 && account->version != there.version)))
        wrong(world, "member %u has %s in memory as of clock %" PRIu64 ", and in its roll as of %" PRIu64,
              member->index, fold, account->version, really ? there.version : 0);
    return found == 1;
}

bool find_login(struct world *world, struct member *member, const char *fold, struct account *account) {
    (void)view_now(world, member);
    return find(world, member, &member->view, fold, account);
}

// What it finds in its old view may be left in memory only if it is still so. The more has changed, the more it looks for.
static void step_slow(struct world *world, struct member *member) {
    struct view *view = &member->slow;
    struct account account;
    uint64_t clock;
    char fold[16];
    if (view->until_ms > world->now_ms) return;
    if (!view->held && !view->store && dice_below(&world->dice, 3)) {
        view->until_ms = world->now_ms + 1000;
        return;
    }
    if (!view->held) {
        (void)store_clock(hold(world, member, view), &clock, NULL); // a view is of its first look
        view->until_ms = world->now_ms + dice_below(&world->dice, 2000);
        return;
    }
    uint64_t first = dice_below(&world->dice, LOGINS), changes = member->replica.clock - view->clock;
    for (uint64_t i = 0; i < LOGINS && i < changes; i++) {
        snprintf(fold, sizeof fold, "user%u", (unsigned)((first + i) % LOGINS));
        (void)find(world, member, view, fold, &account);
        (void)find_login(world, member, fold, &account);
    }
    let_go(view);
    view->until_ms =
        world->now_ms + dice_below(&world->dice, 1000); // a disk that has failed is mended between readers
}

// What is held keeps the write-ahead log from being emptied, so nobody holds it from one turn to the next.
void step_views(struct world *world, struct member *member) {
    let_go(&member->view);
    step_slow(world, member);
}
