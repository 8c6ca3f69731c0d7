// Turns changes of presence, membership and topics into events. See member_events.h.
#include "stream/rooms/subscription_private.h"

#include "base/log.h"
#include "store/directory/guests.h"
#include "store/messages/room_members.h"
#include "store/messages/user_rooms.h"
#include "stream/rooms/room_details.h"

#include <utlist.h>

// What an event is about. The first two subjects have events of their own, and the others share the event `details`.
enum subject { PRESENCE, MEMBERS, DETAIL_PRESENCE, DETAIL_MEMBER, DETAIL_TOPIC, DETAIL_DELETION, SUBJECTS };

// The state of one read.
struct pass {
    struct room_feed *feed;
    struct store *store;
    unsigned presence_max; // events for one watcher
    // The number of watchers that still take each subject: in any room, and in General.
    int takers[SUBJECTS], general_takers[SUBJECTS];
    struct buf details;        // struct announcement: the `details` from the change log, without repetitions
    unsigned changed_accounts; // among those
    bool general_is_on;
    int64_t general_size; // It is counted only for events about presence.
    bool failed;
    struct err err;
};

// One event for one room. Its delivery is created for the first watcher.
struct announcement {
    enum subject subject;
    struct uuid room, user;
    bool state;       // The user is online, or has joined.
    uint64_t clock;   // the revision of the change, or UINT64_MAX for presence
    bool hides_guest; // The change concerns a guest, and the directory is private.
    // announce() sets the following fields.
    struct str room_name;
    enum room_scope scope;
    struct delivery *delivery;
};

// --- finding the watchers ----------------------------------------------------------------------------------

static bool wants_details(const struct room_subscription *watcher) {
    return watcher->events & ROOM_WANTS_DETAILS;
}

static unsigned class_of(enum subject subject) {
    return subject == PRESENCE || subject == DETAIL_PRESENCE ? ROOM_WANTS_PRESENCE : ROOM_WANTS_MEMBERS;
}

static bool takes(const struct room_subscription *watcher, enum subject subject) {
    return wants_details(watcher) == (subject >= DETAIL_PRESENCE) &&
           (watcher->events & ~watcher->left_out & class_of(subject));
}

// Access check: the member lists of General and of user rooms are as private as the directory. Guests know the
// members of their own rooms.
static bool sees(const struct room_subscription *watcher, enum subject subject, const struct uuid *room,
                 enum room_scope scope) {
    // The database no longer knows a deleted account's rooms, so every watcher gets its UUID, and nothing else.
    if (subject == DETAIL_DELETION) return true;
    return (subject == DETAIL_TOPIC || scope == ROOMS_GROUPS || watcher->admin || watcher->filter.guest ||
            !watcher->feed->settings->private_directory) &&
           room_filter_selects(&watcher->filter, &(struct room_ref){.uuid = *room}, scope);
}

static void count_taker(struct pass *pass, const struct room_subscription *watcher, int step) {
    for (enum subject subject = 0; subject < SUBJECTS; subject++) {
        if (!takes(watcher, subject)) continue;
        pass->takers[subject] += step;
        if (pass->general_is_on && sees(watcher, subject, &room_general, ROOMS_NOT_DIRECT))
            pass->general_takers[subject] += step;
    }
}

// Makes the watcher reload what it shows. Only a watcher of `details` can miss presence and nothing else.
static void leave_out_watcher(struct pass *pass, struct room_subscription *watcher, unsigned classes) {
    count_taker(pass, watcher, -1);
    watcher->left_out |=
        wants_details(watcher) && classes == ROOM_WANTS_PRESENCE ? classes : ROOM_WANTS_MEMBER_EVENTS;
    count_taker(pass, watcher, 1);
}

static void leave_out(struct pass *pass, unsigned classes) {
    struct room_subscription *watcher;
    DL_FOREACH2(pass->feed->member_events.watchers, watcher, watch_next) {
        if (watcher->events & classes) leave_out_watcher(pass, watcher, classes);
    }
}

static int write_details(struct pass *pass, const struct announcement *announcement, struct buf *out) {
    if (announcement->subject == DETAIL_PRESENCE)
        return room_details_of_user(out, &announcement->user, "online", announcement->state, &pass->err);
    if (announcement->subject == DETAIL_DELETION)
        return room_details_of_user(out, &announcement->user, "deleted", true, &pass->err);
    if (announcement->subject == DETAIL_TOPIC)
        return room_details_of_topic(out, pass->store, &announcement->room, &pass->err);
    return room_details_of_member(out, pass->store, pass->feed->presence, &announcement->room,
                                  &announcement->user, &pass->err);
}

// Returns false if there is nothing to send.
static bool create_delivery(struct pass *pass, struct announcement *announcement) {
    struct room_event event = {.kind = announcement->subject == PRESENCE  ? ROOM_EVENT_PRESENCE
                                       : announcement->subject == MEMBERS ? ROOM_EVENT_MEMBERS
                                                                          : ROOM_EVENT_DETAILS,
                               .room = announcement->room,
                               .room_name = announcement->room_name,
                               .author = announcement->user,
                               .state = announcement->state};
    struct buf object = {0};
    int found = event.kind == ROOM_EVENT_DETAILS ? write_details(pass, announcement, &object) : 1;
    if (object.len > 0)
        event.annotations = (struct str){object.data + 1, object.len - 2}; // without the braces
    if (found == 1) announcement->delivery = delivery_new(&event);
    buf_free(&object);
    pass->failed |= found < 0;
    return found == 1;
}

static void offer(struct pass *pass, struct announcement *announcement, struct room_subscription *watcher) {
    enum subject subject = announcement->subject;
    const struct uuid *room = &announcement->room;
    if (pass->failed || !takes(watcher, subject) || announcement->clock <= watcher->watched_at) return;
    if (!sees(watcher, subject, room, announcement->scope)) {
        // A member who may not see the member list must still learn that guests read the room.
        if (announcement->hides_guest && !room_is_general(room) &&
            sees(watcher, DETAIL_TOPIC, room, announcement->scope))
            leave_out_watcher(pass, watcher, ROOM_WANTS_MEMBERS);
        return;
    }
    unsigned max =
        subject == DETAIL_PRESENCE || takes(watcher, PRESENCE) ? pass->presence_max : MEMBER_EVENTS_MAX;
    // During an import, the events up to the limit would be wasted, because the watcher must reload anyway.
    if (subject == DETAIL_MEMBER && pass->changed_accounts > max && room_is_general(&announcement->room))
        max = 0;
    if (++watcher->events_queued > max || subscription_is_full(watcher))
        leave_out_watcher(pass, watcher, class_of(subject));
    else if (announcement->delivery != NULL || create_delivery(pass, announcement))
        subscription_offer(watcher, announcement->delivery, 0);
}

// Access check: only the members of a room may see its member list and its topic.
static void announce(struct pass *pass, struct announcement announcement) {
    bool in_general = room_is_general(&announcement.room);
    if ((in_general ? pass->general_takers : pass->takers)[announcement.subject] == 0) return;
    const struct room_feed *feed = pass->feed;
    const struct room *room = seats_room(&feed->seats, &announcement.room);
    struct room_subscription *watcher;
    announcement.scope = seats_scope(&feed->seats, &(struct room_ref){.uuid = announcement.room});
    if (in_general || announcement.subject == DETAIL_DELETION) {
        announcement.room_name = STR(GENERAL_ALIAS);
        DL_FOREACH2(feed->member_events.watchers, watcher, watch_next) offer(pass, &announcement, watcher);
    } else if (room != NULL) {
        announcement.room_name = str_of(room->name);
        for (const struct seat *seat = room->seats; seat != NULL; seat = seat->next) {
            if (seat->since > announcement.clock) continue;
            DL_FOREACH2(seat->person->subscriptions, watcher, same_next) offer(pass, &announcement, watcher);
        }
    }
    delivery_unref(announcement.delivery);
}

static bool is_guest(struct pass *pass, const struct uuid *user) {
    struct account account;
    int found = store_find_uuid(pass->store, user, &account, NULL, &pass->err);
    pass->failed |= found < 0;
    return found == 1 && account.guest;
}

// A user who has closed one subscription can still be online in the room through another.
static void announce_presence(struct pass *pass, struct announcement announcement, bool with_details) {
    if (user_presence_is_online(pass->feed->presence, &announcement.user, &announcement.room) !=
            announcement.state ||
        (room_is_general(&announcement.room) && is_guest(pass, &announcement.user)))
        return;
    announcement.clock = UINT64_MAX;
    announcement.subject = PRESENCE;
    announce(pass, announcement);
    announcement.subject = DETAIL_PRESENCE;
    if (with_details) announce(pass, announcement);
}

// --- all rooms of a user -----------------------------------------------------------------------------------

struct room_walk {
    struct pass *pass;
    struct announcement announcement; // If its room is not nil, the other rooms are skipped.
};

static bool visit_room(const struct room_walk *walk, const struct uuid *room, uint64_t members) {
    struct announcement announcement = walk->announcement;
    if (!uuid_is_nil(&announcement.room) && !uuid_equal(&announcement.room, room)) return true;
    announcement.room = *room;
    if (announcement.subject == PRESENCE)
        announce_presence(walk->pass, announcement, members <= DETAILS_PRESENCE_MEMBERS_MAX);
    else
        announce(walk->pass, announcement);
    return true;
}

static bool visit_group(const struct group *group, const struct membership *membership, void *context) {
    (void)membership;
    return visit_room(context, &group->uuid, group->members);
}

static bool visit_user_room(const struct user_room *room, const struct room_member *member, void *context) {
    (void)member;
    return visit_room(context, &room->uuid, room->members);
}

static void announce_in_rooms_of_user(struct pass *pass, struct announcement announcement) {
    struct room_walk walk = {pass, announcement};
    const struct uuid *user = &announcement.user;
    (void)visit_room(&walk, &room_general, (uint64_t)pass->general_size);
    if (store_groups_of(pass->store, user, 0, ACCOUNT_GROUPS_MOST, visit_group, &walk, &pass->err) < 0 ||
        store_user_rooms_of(pass->store, user, visit_user_room, &walk, &pass->err) < 0)
        pass->failed = true;
}

// --- presence ----------------------------------------------------------------------------------------------

static void read_presence(struct pass *pass) {
    struct room_feed *feed = pass->feed;
    struct buf copy = {0};
    if (!user_presence_changes(feed->presence, &feed->member_events.presence_serial, &copy))
        leave_out(pass, ROOM_WANTS_PRESENCE);
    const struct presence_change *changes = (const void *)copy.data;
    const struct room_view general = {.number = ROOM_GENERAL};
    if (copy.len > 0 && store_count_members(pass->store, &general, &pass->general_size, &pass->err) != 0)
        pass->failed = true;
    for (size_t i = 0; i < copy.len / sizeof *changes; i++) {
        if (pass->failed || pass->takers[PRESENCE] + pass->takers[DETAIL_PRESENCE] == 0) break;
        announce_in_rooms_of_user(pass, (struct announcement){.subject = PRESENCE,
                                                              .room = changes[i].key.room,
                                                              .user = changes[i].key.account,
                                                              .state = changes[i].online});
    }
    buf_free(&copy);
}

// --- the event `members` -----------------------------------------------------------------------------------

static void announce_member(struct pass *pass, const struct uuid *account, const struct uuid *room,
                            bool joined, uint64_t clock) {
    struct announcement announcement = {
        .subject = MEMBERS, .room = *room, .user = *account, .state = joined, .clock = clock};
    announce(pass, announcement);
    if (joined) announce_presence(pass, announcement, false);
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

// The members of General are the enabled and the lapsed full users.
static void take_account(struct pass *pass, const struct logged *logged) {
    struct account account;
    int found = store_find_uuid(pass->store, &logged->uuid, &account, NULL, &pass->err);
    pass->failed = found < 0;
    if (found != 1) return;
    bool is_member = account_is_everybody(&account);
    bool may_have_left =
        logged->kind == CHANGE_MODIFY && (!account.guest || logged->sets & CHANGE_SETS_GUEST);
    if (is_member || may_have_left)
        announce_member(pass, &logged->uuid, &room_general, is_member, logged->clock);
}

// Colleagues do not learn of a lapse or a return.
static bool is_lapse(const struct logged *logged) {
    return logged->kind == CHANGE_MODIFY && logged->sets & CHANGE_SETS_LAPSE;
}

static void report_membership(struct pass *pass, const struct logged *logged) {
    bool of_group = change_is_of_group(logged->kind) && !room_is_general(&logged->group);
    if (logged->kind == CHANGE_MEMBER_ADD && of_group) {
        take_addition(pass, logged);
    } else if (logged->kind == CHANGE_MEMBER_REMOVE && of_group) {
        announce_member(pass, &logged->member, &logged->group, false, logged->clock);
    } else if (change_family(logged->kind) == FAMILY_ROOM_MEMBER) {
        take_room_member(pass, logged);
    } else if (logged->kind == CHANGE_CREATE ||
               (logged->kind == CHANGE_MODIFY && !is_lapse(logged) &&
                (logged->sets & (CHANGE_SETS_DISABLED | CHANGE_SETS_GUEST)))) {
        take_account(pass, logged);
    } else if (logged->kind == CHANGE_DELETE) {
        // The database no longer knows the account's groups.
        struct room_subscription *watcher;
        announce_member(pass, &logged->uuid, &room_general, false, logged->clock);
        DL_FOREACH2(pass->feed->member_events.watchers, watcher, watch_next) {
            if (!wants_details(watcher)) leave_out_watcher(pass, watcher, ROOM_WANTS_MEMBERS);
        }
    }
}

// --- the change log ----------------------------------------------------------------------------------------

// An event describes the snapshot, so one event covers several changes of the same entry. A nil room stands for all
// of the user's rooms.
static void add_detail(struct pass *pass, enum subject subject, const struct logged *logged,
                       struct uuid user) {
    struct announcement added = {
        .subject = subject, .room = logged->group, .user = user, .clock = logged->clock};
    struct announcement *all = (void *)pass->details.data;
    added.hides_guest =
        subject == DETAIL_MEMBER && change_family(logged->kind) != FAMILY_AVATAR &&
        pass->feed->settings->private_directory &&
        ((logged->kind == CHANGE_MODIFY && logged->sets & CHANGE_SETS_GUEST) || is_guest(pass, &user));
    for (size_t i = 0; i < pass->details.len / sizeof *all; i++) {
        if (all[i].subject != subject || !uuid_equal(&all[i].user, &user) ||
            !uuid_equal(&all[i].room, &added.room))
            continue;
        added.hides_guest |= all[i].hides_guest;
        all[i] = added;
        return;
    }
    pass->changed_accounts += subject == DETAIL_MEMBER && uuid_is_nil(&added.room);
    if (buf_append(&pass->details, &added, sizeof added) == 0) return;
    err_set(&pass->err, ERR_MEMORY, "out of memory");
    pass->failed = true;
}

static void collect_details(struct pass *pass, const struct logged *logged) {
    const unsigned listed_fields =
        CHANGE_SETS_LOGIN | CHANGE_SETS_NAME | CHANGE_SETS_DISABLED | CHANGE_SETS_GUEST;
    if (is_lapse(logged)) return;
    enum change_kind kind = logged->kind;
    enum change_family family = change_family(kind);
    if (family == FAMILY_MEMBERSHIP || family == FAMILY_ROOM_MEMBER ||
        (family == FAMILY_AVATAR && !uuid_is_nil(&logged->member)))
        add_detail(pass, DETAIL_MEMBER, logged, logged->member);
    if (kind == CHANGE_CREATE || kind == CHANGE_DELETE ||
        (kind == CHANGE_MODIFY && (logged->sets & listed_fields)))
        add_detail(pass, DETAIL_MEMBER, logged, logged->uuid);
    // An import can have created the same UUID again.
    if (kind == CHANGE_DELETE &&
        store_find_uuid(pass->store, &logged->uuid, &(struct account){0}, NULL, NULL) != 1)
        add_detail(pass, DETAIL_DELETION, logged, logged->uuid);
    if (kind == CHANGE_TOPIC_PUT) add_detail(pass, DETAIL_TOPIC, logged, (struct uuid){0});
}

static void announce_details(struct pass *pass) {
    const struct announcement *all = (const void *)pass->details.data;
    for (size_t i = 0; i < pass->details.len / sizeof *all && pass->takers[DETAIL_MEMBER] > 0; i++) {
        if (all[i].subject == DETAIL_MEMBER && uuid_is_nil(&all[i].room))
            announce_in_rooms_of_user(pass, all[i]);
        else
            announce(pass, all[i]);
    }
    buf_free(&pass->details);
}

// A user who joins a group joins its user rooms in the same revision (store/messages/group_rooms.h).
static bool visit_joined_room(const struct user_room *room, const struct room_member *member, void *context) {
    const struct room_walk *walk = context;
    struct announcement detail = walk->announcement;
    if (member->joined != detail.clock) return true;
    detail.room = room->uuid;
    announce_member(walk->pass, &detail.user, &detail.room, true, detail.clock);
    announce(walk->pass, detail);
    return true;
}

static void report_group_rooms(struct pass *pass, const struct logged *logged) {
    struct room_walk walk = {pass,
                             {.subject = DETAIL_MEMBER, .user = logged->member, .clock = logged->clock}};
    if (logged->kind == CHANGE_MEMBER_ADD &&
        store_user_rooms_of(pass->store, &logged->member, visit_joined_room, &walk, &pass->err) < 0)
        pass->failed = true;
    // A whole group may have joined, and the change log names neither the users nor the rooms.
    if (logged->kind == CHANGE_GROUP_MODIFY && logged->sets & CHANGE_SETS_ROOMS)
        leave_out(pass, ROOM_WANTS_MEMBERS);
}

static bool take_change(const struct logged *logged, void *context) {
    struct pass *pass = context;
    const int *takers = pass->takers;
    if (takers[PRESENCE] + takers[MEMBERS] > 0) report_membership(pass, logged);
    if (takers[DETAIL_MEMBER] > 0) collect_details(pass, logged);
    if (takers[PRESENCE] + takers[MEMBERS] + takers[DETAIL_MEMBER] > 0) report_group_rooms(pass, logged);
    return !pass->failed && takers[PRESENCE] + takers[MEMBERS] + takers[DETAIL_MEMBER] > 0;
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
    if (rc == STORE_CHANGES_GONE) leave_out(pass, ROOM_WANTS_MEMBER_EVENTS);
    pass->failed |= rc == -1;
    announce_details(pass);
    events->generation = feed->seats.generation;
    events->clock = clock;
}

// --- the worker's loop -------------------------------------------------------------------------------------

static void report_left_out(struct room_subscription *watcher) {
    struct room_event event = {.kind = wants_details(watcher) ? ROOM_EVENT_DETAILS : ROOM_EVENT_CHANGED,
                               .annotations = watcher->left_out == ROOM_WANTS_PRESENCE
                                                  ? STR("\"missed\":\"presence\"")
                                                  : STR("\"missed\":\"all\"")};
    struct delivery *delivery = delivery_new(&event);
    subscription_offer(watcher, delivery, 0);
    delivery_unref(delivery);
}

// Notifies the watchers that were left out, or postpones that.
static void finish_read(struct member_events *events, uint64_t now_ms) {
    struct room_subscription *watcher;
    events->changed_ms = 0;
    DL_FOREACH2(events->watchers, watcher, watch_next) {
        watcher->events_queued = 0;
        if (watcher->left_out == 0) continue;
        if (now_ms >= watcher->changed_ms) {
            report_left_out(watcher);
            watcher->left_out = 0;
            watcher->changed_ms = now_ms + MEMBER_CHANGED_INTERVAL_MS;
        } else if (events->changed_ms == 0 || watcher->changed_ms < events->changed_ms) {
            events->changed_ms = watcher->changed_ms;
        }
    }
}

static void read_snapshot(struct room_feed *feed) {
    struct pass pass = {.feed = feed,
                        .store = feed->seats.store,
                        .presence_max =
                            MEMBER_EVENTS_MAX * atomic_load(&feed->presence->pause_ms) / PRESENCE_PAUSE_MS};
    struct room_settings settings = {0};
    struct room_subscription *watcher;
    pass.failed = store_room_settings(pass.store, &settings, &pass.err) != 0;
    pass.general_is_on = settings.general;
    DL_FOREACH2(feed->member_events.watchers, watcher, watch_next) count_taker(&pass, watcher, 1);
    if (!pass.failed) read_members(&pass);
    if (!pass.failed) read_presence(&pass);
    if (pass.failed) {
        log_error(L_MSG("cannot read room members for subscribers"), L_STR("why", pass.err.text));
        leave_out(&pass, ROOM_WANTS_MEMBER_EVENTS);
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
