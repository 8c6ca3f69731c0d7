// Turns changes of presence and membership into events. See member_events.h.
#include "stream/rooms/subscription_private.h"

#include "base/log.h"
#include "store/messages/user_rooms.h"

#include <utlist.h>

// The state of one read.
struct pass {
    struct room_feed *feed;
    struct store *store;
    unsigned events_max; // for a watcher of presence
    // The watchers that still take events: their number, those among them that want presence, and those of General.
    unsigned active, active_presence;
    struct room_subscription *general;
    bool failed;
    struct err err;
    const struct presence_change *change; // the one whose rooms are being listed
};

// One event for one room. Its delivery is created for the first watcher.
struct announcement {
    struct room_event event;
    enum room_scope scope; // of the room
    uint64_t clock;        // the revision of a change of membership, or UINT64_MAX
    struct delivery *delivery;
};

// --- finding the watchers ----------------------------------------------------------------------------------

// Access check: the member lists of General and of user rooms are as private as the directory.
static bool sees_members(const struct room_subscription *watcher, const struct uuid *room,
                         enum room_scope scope) {
    return (scope == ROOMS_GROUPS || watcher->admin || !watcher->feed->settings->private_directory) &&
           room_filter_selects(&watcher->filter, &(struct room_ref){.uuid = *room}, scope);
}

static void find_watchers(struct pass *pass, bool general_is_on) {
    const struct room_feed *feed = pass->feed;
    struct room_subscription *watcher;
    DL_FOREACH2(feed->member_events.watchers, watcher, watch_next) {
        if (watcher->events_left_out) continue;
        pass->active++;
        pass->active_presence += (watcher->events & ROOM_WANTS_PRESENCE) != 0;
        if (general_is_on && sees_members(watcher, &room_general, ROOMS_NOT_DIRECT))
            LL_PREPEND2(pass->general, watcher, general_next);
    }
}

// Makes the watcher reload its member lists.
static void leave_out_watcher(struct pass *pass, struct room_subscription *watcher) {
    if (watcher->events_left_out) return;
    watcher->events_left_out = true;
    pass->active--;
    pass->active_presence -= (watcher->events & ROOM_WANTS_PRESENCE) != 0;
}

static void offer(struct pass *pass, struct announcement *announcement, struct room_subscription *watcher) {
    const struct room_event *event = &announcement->event;
    unsigned wanted = event->kind == ROOM_EVENT_PRESENCE ? ROOM_WANTS_PRESENCE : ROOM_WANTS_MEMBERS;
    if (!(watcher->events & wanted) || watcher->events_left_out ||
        announcement->clock <= watcher->watched_at ||
        !sees_members(watcher, &event->room, announcement->scope))
        return;
    unsigned max = watcher->events & ROOM_WANTS_PRESENCE ? pass->events_max : MEMBER_EVENTS_MAX;
    if (++watcher->events_queued > max || subscription_is_full(watcher)) {
        leave_out_watcher(pass, watcher);
        return;
    }
    if (announcement->delivery == NULL) announcement->delivery = delivery_new(event);
    subscription_offer(watcher, announcement->delivery, 0);
}

// Access check: only the members of a room may see its member list.
static void announce(struct pass *pass, struct room_event event, uint64_t clock) {
    const struct room_feed *feed = pass->feed;
    struct announcement announcement = {.event = event,
                                        .scope =
                                            seats_scope(&feed->seats, &(struct room_ref){.uuid = event.room}),
                                        .clock = clock};
    const struct room *room = seats_room(&feed->seats, &event.room);
    struct room_subscription *watcher;
    if (room_is_general(&event.room)) {
        announcement.event.room_name = STR(GENERAL_ALIAS);
        for (struct room_subscription **link = &pass->general; (watcher = *link) != NULL;) {
            offer(pass, &announcement, watcher);
            if (watcher->events_left_out)
                *link = watcher->general_next;
            else
                link = &watcher->general_next;
        }
    } else if (room != NULL) {
        announcement.event.room_name = str_of(room->name);
        for (const struct seat *seat = room->seats; seat != NULL; seat = seat->next) {
            if (seat->since > clock) continue;
            DL_FOREACH2(seat->person->subscriptions, watcher, same_next) offer(pass, &announcement, watcher);
        }
    }
    delivery_unref(announcement.delivery);
}

static void leave_out(struct pass *pass, unsigned events) {
    struct room_subscription *watcher;
    DL_FOREACH2(pass->feed->member_events.watchers, watcher, watch_next) {
        if (watcher->events & events) leave_out_watcher(pass, watcher);
    }
}

// --- presence ----------------------------------------------------------------------------------------------

// A user who has closed one subscription can still be online in the room through another.
static void announce_presence(struct pass *pass, const struct uuid *account, const struct uuid *room,
                              bool online) {
    struct room_event event = {
        .kind = ROOM_EVENT_PRESENCE, .room = *room, .author = *account, .state = online};
    if (user_presence_is_online(pass->feed->presence, account, room) == online)
        announce(pass, event, UINT64_MAX);
}

static void announce_change_in(struct pass *pass, const struct uuid *room) {
    const struct presence_change *change = pass->change;
    if (uuid_is_nil(&change->key.room) || uuid_equal(&change->key.room, room))
        announce_presence(pass, &change->key.account, room, change->online);
}

static bool take_group(const struct group *group, const struct membership *membership, void *context) {
    (void)membership;
    announce_change_in(context, &group->uuid);
    return true;
}

static bool take_user_room(const struct user_room *room, const struct room_member *member, void *context) {
    (void)member;
    announce_change_in(context, &room->uuid);
    return true;
}

static void read_presence(struct pass *pass) {
    struct room_feed *feed = pass->feed;
    struct buf copy = {0};
    if (!user_presence_changes(feed->presence, &feed->member_events.presence_serial, &copy))
        leave_out(pass, ROOM_WANTS_PRESENCE);
    const struct presence_change *changes = (const void *)copy.data;
    for (size_t i = 0; i < copy.len / sizeof *changes && !pass->failed && pass->active_presence > 0; i++) {
        pass->change = &changes[i];
        announce_change_in(pass, &room_general);
        pass->failed =
            store_groups_of(pass->store, &changes[i].key.account, 0, ACCOUNT_GROUPS_MOST, take_group, pass,
                            &pass->err) < 0 ||
            store_user_rooms_of(pass->store, &changes[i].key.account, take_user_room, pass, &pass->err) < 0;
    }
    buf_free(&copy);
}

// --- membership --------------------------------------------------------------------------------------------

static void announce_member(struct pass *pass, const struct uuid *account, const struct uuid *room,
                            bool joined, uint64_t clock) {
    struct room_event event = {
        .kind = ROOM_EVENT_MEMBERS, .room = *room, .author = *account, .state = joined};
    announce(pass, event, clock);
    if (joined) announce_presence(pass, account, room, true);
}

// The same kind of change also mutes a member or appoints a moderator, which keeps the revision of joining.
static void take_addition(struct pass *pass, const struct logged *logged) {
    struct membership membership;
    int found = store_membership(pass->store, &logged->group, &logged->member, &membership, &pass->err);
    pass->failed = found < 0;
    if (found == 1 && membership.joined == logged->clock)
        announce_member(pass, &logged->member, &logged->group, true, logged->clock);
}

static void take_room_member(struct pass *pass, const struct logged *logged) {
    struct room_member member;
    pass->failed = store_room_member(pass->store, &logged->group, &logged->member, &member, &pass->err) != 0;
    bool joins = logged->kind == CHANGE_ROOM_MEMBER_SET;
    if (!pass->failed && (!joins || member.joined == logged->clock))
        announce_member(pass, &logged->member, &logged->group, joins, logged->clock);
}

// The members of General are the enabled accounts.
static void take_account(struct pass *pass, const struct logged *logged) {
    struct account account;
    int found = store_find_uuid(pass->store, &logged->uuid, &account, NULL, &pass->err);
    pass->failed = found < 0;
    if (found == 1 && !(account.disabled && logged->kind == CHANGE_CREATE))
        announce_member(pass, &logged->uuid, &room_general, !account.disabled, logged->clock);
}

static bool take_change(const struct logged *logged, void *context) {
    struct pass *pass = context;
    bool of_group = change_is_of_group(logged->kind) && !room_is_general(&logged->group);
    if (logged->kind == CHANGE_MEMBER_ADD && of_group) {
        take_addition(pass, logged);
    } else if (logged->kind == CHANGE_MEMBER_REMOVE && of_group) {
        announce_member(pass, &logged->member, &logged->group, false, logged->clock);
    } else if (change_family(logged->kind) == FAMILY_ROOM_MEMBER) {
        take_room_member(pass, logged);
    } else if (logged->kind == CHANGE_CREATE ||
               (logged->kind == CHANGE_MODIFY && (logged->sets & CHANGE_SETS_DISABLED))) {
        take_account(pass, logged);
    } else if (logged->kind == CHANGE_DELETE) {
        // The database no longer knows the account's groups.
        announce_member(pass, &logged->uuid, &room_general, false, logged->clock);
        leave_out(pass, ROOM_WANTS_MEMBERS | ROOM_WANTS_PRESENCE);
    }
    return !pass->failed && pass->active > 0;
}

static void read_members(struct pass *pass) {
    const struct room_feed *feed = pass->feed;
    struct member_events *events = &pass->feed->member_events;
    // The worker may not know yet that a later revision has revoked a watcher's credentials.
    uint64_t clock = feed->told < feed->seats.clock ? feed->told : feed->seats.clock;
    bool same_generation = events->generation == feed->seats.generation;
    if (same_generation && clock <= events->clock) return;
    uint64_t count = clock - events->clock;
    int rc = same_generation && count <= MEMBER_CHANGES_MAX
                 ? store_changes(pass->store, events->clock, (unsigned)count, take_change, pass, &pass->err)
                 : STORE_CHANGES_GONE;
    if (rc == STORE_CHANGES_GONE) leave_out(pass, ROOM_WANTS_MEMBERS | ROOM_WANTS_PRESENCE);
    pass->failed |= rc == -1;
    events->generation = feed->seats.generation;
    events->clock = clock;
}

// --- the worker's loop -------------------------------------------------------------------------------------

// Sends `changed` to the watchers that were left out, or postpones it.
static void finish_read(struct member_events *events, uint64_t now_ms) {
    struct room_subscription *watcher;
    events->changed_ms = 0;
    DL_FOREACH2(events->watchers, watcher, watch_next) {
        watcher->events_queued = 0;
        if (!watcher->events_left_out) continue;
        if (now_ms >= watcher->changed_ms) {
            subscription_notice(watcher, ROOM_EVENT_CHANGED);
            watcher->events_left_out = false;
            watcher->changed_ms = now_ms + MEMBER_CHANGED_INTERVAL_MS;
        } else if (events->changed_ms == 0 || watcher->changed_ms < events->changed_ms) {
            events->changed_ms = watcher->changed_ms;
        }
    }
}

static void read_snapshot(struct room_feed *feed) {
    struct pass pass = {.feed = feed,
                        .store = feed->seats.store,
                        .events_max =
                            MEMBER_EVENTS_MAX * atomic_load(&feed->presence->pause_ms) / PRESENCE_PAUSE_MS};
    struct room_settings settings = {0};
    pass.failed = store_room_settings(pass.store, &settings, &pass.err) != 0;
    find_watchers(&pass, settings.general);
    if (!pass.failed) read_members(&pass);
    if (!pass.failed) read_presence(&pass);
    if (pass.failed) {
        log_error(L_MSG("cannot read room members for subscribers"), L_STR("why", pass.err.text));
        leave_out(&pass, ROOM_WANTS_MEMBERS | ROOM_WANTS_PRESENCE);
    }
    finish_read(&feed->member_events, feed->listeners->now_ms);
}

// Returns the time of the next read, or UINT64_MAX if nothing waits.
static uint64_t next_read_ms(const struct room_feed *feed) {
    const struct member_events *events = &feed->member_events;
    if (events->watchers == NULL) return UINT64_MAX;
    if (events->generation != feed->seats.generation || events->clock < feed->told ||
        events->presence_serial != atomic_load(&feed->presence->serial))
        return events->next_ms;
    if (events->changed_ms == 0) return UINT64_MAX;
    return events->changed_ms > events->next_ms ? events->changed_ms : events->next_ms;
}

void member_events_read(struct room_feed *feed) {
    struct member_events *events = &feed->member_events;
    uint64_t now_ms = feed->listeners->now_ms;
    if (now_ms >= next_read_ms(feed)) {
        events->next_ms = now_ms + MEMBER_EVENTS_INTERVAL_MS;
        if (seats_hold(&feed->seats) == 0) {
            read_snapshot(feed);
            seats_release(&feed->seats);
        }
    }
    uint64_t due_ms = next_read_ms(feed);
    events->due_ms = due_ms != UINT64_MAX ? due_ms : 0;
}

void member_events_watch(struct room_subscription *subscription) {
    struct room_feed *feed = subscription->feed;
    struct member_events *events = &feed->member_events;
    if (subscription->events & ROOM_WANTS_PRESENCE) user_presence_watch(feed->presence, true);
    if (events->watchers == NULL)
        *events = (struct member_events){.generation = feed->seats.generation,
                                         .clock = feed->seats.clock,
                                         .presence_serial = atomic_load(&feed->presence->serial)};
    subscription->watched_at = feed->seats.clock;
    DL_APPEND2(events->watchers, subscription, watch_prev, watch_next);
}

void member_events_unwatch(struct room_subscription *subscription) {
    struct room_feed *feed = subscription->feed;
    DL_DELETE2(feed->member_events.watchers, subscription, watch_prev, watch_next);
    if (subscription->events & ROOM_WANTS_PRESENCE) user_presence_watch(feed->presence, false);
}
