// Caches the room memberships of connected users. See rooms_seats.h.
// Memory may run out while a table grows: the element then has hh.tbl == NULL.
#define HASH_NONFATAL_OOM          1
#define uthash_nonfatal_oom(entry) ((void)(entry))
#include "stream/rooms/rooms_seats.h"

#include "base/log.h"
#include "store/messages/user_rooms.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <utlist.h>

#define LOG_MOST 4096u // After more changes, reloading every user is faster than reading the change log.

// --- lookups -----------------------------------------------------------------------------------------------

static struct room *room_find(const struct seats *seats, const struct uuid *group) {
    struct room *room;
    HASH_FIND(hh, seats->rooms, group, sizeof *group, room);
    return room;
}

struct person *seats_find(const struct seats *seats, const struct uuid *account) {
    struct person *person;
    HASH_FIND(hh, seats->persons, account, sizeof *account, person);
    return person;
}

const struct room *seats_room(const struct seats *seats, const struct uuid *group) {
    return room_find(seats, group);
}

enum room_scope seats_scope(const struct seats *seats, const struct room_ref *ref) {
    if (ref->direct) return ROOMS_ALL;
    if (room_is_general(&ref->uuid)) return ROOMS_NOT_DIRECT;
    const struct room *room = room_find(seats, &ref->uuid);
    return room != NULL ? room->scope : ROOMS_ALL;
}

// Compares seats or UUIDs, because a seat's first field is the UUID of its room.
static int by_group(const void *a, const void *b) {
    return memcmp(a, b, sizeof(struct uuid));
}

static bool is_of_group(const struct seat *seat) {
    return seat->room->scope == ROOMS_GROUPS;
}

const struct seat *seat_in(const struct person *person, const struct uuid *group) {
    if (person->count == 0) return NULL;
    const struct seat *seat = bsearch(group, person->seats, person->count, sizeof *person->seats, by_group);
    return seat != NULL && is_of_group(seat) ? seat : NULL;
}

// Compares the exact name first, because case folding is slower and rarely needed.
const struct seat *seat_named(const struct person *person, struct str name) {
    struct uuid group;
    struct login parsed;
    const struct seat *seat = uuid_parse(name, &group) ? seat_in(person, &group) : NULL;
    if (seat != NULL) return seat;
    for (size_t i = 0; i < person->count; i++)
        if (is_of_group(&person->seats[i]) && str_equal_text(name, person->seats[i].room->name))
            return &person->seats[i];
    if (person->count == 0 || group_name_parse(name, &parsed, NULL) != 0) return NULL;
    for (size_t i = 0; i < person->count; i++)
        if (is_of_group(&person->seats[i]) && strcmp(parsed.fold, person->seats[i].room->fold) == 0)
            return &person->seats[i];
    return NULL;
}

bool seat_speaks(const struct seat *seat) {
    const struct uuid *speakers = &seat->room->speakers;
    return !seat->muted &&
           (uuid_is_nil(speakers) || seat->moderator || seat_in(seat->person, speakers) != NULL);
}

// --- loading a user ----------------------------------------------------------------------------------------

static void room_drop_if_empty(struct seats *seats, struct room *room) {
    if (room->seats != NULL) return;
    HASH_DEL(seats->rooms, room);
    free(room->name);
    free(room->fold);
    free(room);
}

static void person_rise(struct seats *seats, struct person *person) {
    for (size_t i = 0; i < person->count; i++) {
        struct seat *seat = &person->seats[i];
        DL_DELETE(seat->room->seats, seat);
        room_drop_if_empty(seats, seat->room);
    }
    free(person->seats);
    person->seats = NULL;
    person->count = 0;
}

static int room_rename(struct room *room, const char *name) {
    struct login parsed;
    if (room->name != NULL && room->fold != NULL && strcmp(room->name, name) == 0) return 0;
    free(room->name);
    free(room->fold);
    room->name = strdup(name);
    room->fold = strdup(group_name_parse(str_of(name), &parsed, NULL) == 0 ? parsed.fold : name);
    return room->name != NULL && room->fold != NULL ? 0 : -1;
}

static struct room *room_of(struct seats *seats, const struct uuid *group) {
    struct room *room = room_find(seats, group);
    if (room != NULL) return room;
    room = calloc(1, sizeof *room);
    if (room == NULL) return NULL;
    room->uuid = *group;
    HASH_ADD(hh, seats->rooms, uuid, sizeof room->uuid, room);
    if (room->hh.tbl != NULL) return room;
    free(room);
    return NULL;
}

struct sitting {
    struct seats *seats;
    struct person *person;
    struct buf taken; // struct seat
    bool failed;
};

// Adds a seat, and returns its room for the caller to update. Returns NULL if out of memory.
static struct room *sit(struct sitting *sitting, struct seat seat, const char *name, enum room_scope scope) {
    seat.person = sitting->person;
    if (buf_reserve(&sitting->taken, sizeof seat) == 0) seat.room = room_of(sitting->seats, &seat.group);
    if (seat.room != NULL) seat.room->scope = scope;
    sitting->failed = seat.room == NULL || buf_append(&sitting->taken, &seat, sizeof seat) != 0 ||
                      room_rename(seat.room, name) != 0;
    return sitting->failed ? NULL : seat.room;
}

static bool sit_in_group(const struct group *group, const struct membership *membership, void *context) {
    struct seat seat = {.group = group->uuid,
                        .since = membership->since,
                        .muted = membership->muted,
                        .moderator = membership->moderator};
    struct room *room = sit(context, seat, group->name, ROOMS_GROUPS);
    if (room == NULL) return false;
    room->members = group->members;
    room->speakers = group->speakers;
    room->live_only = group->room.live_only;
    return true;
}

static bool sit_in_user_room(const struct user_room *room, const struct room_member *member, void *context) {
    struct seat seat = {.group = room->uuid, .since = member->joined};
    return sit(context, seat, room->name, room->private_since != 0 ? ROOMS_ALL : ROOMS_NOT_DIRECT) != NULL;
}

// Reloads a user's memberships. The caller holds a snapshot of the database.
static int person_read(struct seats *seats, struct person *person, struct err *err) {
    struct account account;
    person_rise(seats, person);
    int found = store_find_uuid(seats->store, &person->account, &account, NULL, err);
    if (found <= 0 || account.disabled) return found < 0 ? -1 : 0;
    struct sitting sitting = {.seats = seats, .person = person};
    found =
        store_groups_of(seats->store, &person->account, 0, ACCOUNT_GROUPS_MOST, sit_in_group, &sitting, err);
    if (found >= 0 && !sitting.failed)
        found = store_user_rooms_of(seats->store, &person->account, sit_in_user_room, &sitting, err);
    void *taken = sitting.taken.data;
    person->seats = taken;
    person->count = sitting.taken.len / sizeof *person->seats;
    if (person->count > 1) qsort(person->seats, person->count, sizeof *person->seats, by_group);
    for (size_t i = 0; i < person->count; i++) {
        struct seat *seat = &person->seats[i];
        DL_APPEND(seat->room->seats, seat);
    }
    if (sitting.failed) return err_set(err, ERR_MEMORY, "out of memory");
    return found < 0 ? -1 : 0;
}

// --- following the change log ------------------------------------------------------------------------------

static void note_stale(struct seats *seats, struct person *person) {
    if (person == NULL || person->stale) return;
    person->stale = true;
    LL_PREPEND2(seats->stale, person, stale_next);
}

static void note_changed(struct seats *seats, struct person *person, uint64_t clock) {
    if (person == NULL) return;
    seats->changed = person->changed = clock;
    note_stale(seats, person);
}

static void note_room_changed(struct seats *seats, const struct logged *logged) {
    const struct room *room = room_find(seats, &logged->group);
    if (room_is_general(&logged->group)) seats->changed = seats->all_changed = logged->clock;
    for (const struct seat *seat = room != NULL ? room->seats : NULL; seat != NULL; seat = seat->next)
        note_changed(seats, seat->person, logged->clock);
}

static void note_topic(struct seats *seats, const struct logged *logged) {
    const struct room *room = room_find(seats, &logged->group);
    if (room_is_general(&logged->group)) seats->changed = seats->topic_changed = logged->clock;
    for (const struct seat *seat = room != NULL ? room->seats : NULL; seat != NULL; seat = seat->next)
        seats->changed = seat->person->topic_changed = logged->clock;
}

// A topic or a default level concerns all members of its room. A user's level or block concerns only that user.
static void note_preference(struct seats *seats, const struct logged *logged) {
    if (logged->kind == CHANGE_ROOM_NOTIFY_PUT)
        note_room_changed(seats, logged);
    else if (logged->kind != CHANGE_TOPIC_PUT)
        note_changed(seats, seats_find(seats, &logged->member), logged->clock);
    else
        note_topic(seats, logged);
}

// Marks the cached memberships that an event may have changed. Missing one would leak a room's messages.
static bool note_change(const struct logged *logged, void *context) {
    struct seats *seats = context;
    switch (change_family(logged->kind)) {
    case FAMILY_ACCOUNT:
        if (logged->kind != CHANGE_CREATE && logged->kind != CHANGE_RENEW)
            note_stale(seats, seats_find(seats, &logged->uuid));
        break;
    case FAMILY_SETTING:
        if (str_equal_text(logged->name, "herald.general") || str_equal_text(logged->name, "herald.direct") ||
            str_equal_text(logged->name, "herald.public_stream") ||
            str_equal_text(logged->name, "herald.files.size") ||
            str_equal_text(logged->name, ROOM_CREATORS_SETTING))
            seats->changed = seats->all_changed = logged->clock;
        break;
    case FAMILY_GROUP:
        if (logged->kind != CHANGE_GROUP_ADD) note_room_changed(seats, logged);
        break;
    case FAMILY_USER_ROOM: // The member of this event is the creator of a new room.
        note_room_changed(seats, logged);
        note_changed(seats, seats_find(seats, &logged->member), logged->clock);
        break;
    case FAMILY_ROOM_MEMBER:
    case FAMILY_MEMBERSHIP: note_changed(seats, seats_find(seats, &logged->member), logged->clock); break;
    case FAMILY_PREFERENCE: note_preference(seats, logged); break;
    // Clients show the webhooks of a room. The event does not name the room, but it is rare.
    case FAMILY_WEBHOOK:
        if (logged->kind != CHANGE_WEBHOOK_MODIFY) seats->changed = seats->all_changed = logged->clock;
        break;
    case FAMILY_TOKEN: // These families do not affect rooms.
    case FAMILY_EPOCH:
    case FAMILY_APP:
    case FAMILY_KEYS:
    case FAMILY_CREDENTIAL:
    case FAMILY_LOGIN:
    case FAMILY_AVATAR:
    case FAMILY_ERASURE:
    case FAMILY_UNIX:
    case FAMILY_SIGNUP:
    case FAMILY_RESERVATION:
    case FAMILY_CURSOR:
    case FAMILY_FILE:
    case FAMILY_SESSION:
    case FAMILY_PUSH:
    case FAMILY_MESSAGE:
    case FAMILY_GRANT: break; // These have no events.
    }
    return true;
}

static int follow(struct seats *seats, struct err *err) {
    struct generation now;
    struct person *person, *next;
    if (generation_of(seats->store, &now, err) != 0) return -1;
    bool goes_on = now.tag == seats->generation && now.clock - seats->clock <= LOG_MOST;
    if (!goes_on || (now.clock > seats->clock &&
                     store_changes(seats->store, seats->clock, LOG_MOST, note_change, seats, err) < 0)) {
        HASH_ITER(hh, seats->persons, person, next) note_stale(seats, person);
        seats->changed = seats->all_changed = now.clock;
    }
    for (; seats->stale != NULL; seats->stale = seats->stale->stale_next) {
        if (person_read(seats, seats->stale, err) != 0) return -1;
        seats->stale->stale = false;
    }
    seats->generation = now.tag;
    seats->clock = now.clock;
    return 0;
}

int seats_hold(struct seats *seats) {
    struct err err;
    if (seats->store == NULL) seats->store = store_open_reader(seats->directory, &err);
    int rc = seats->store != NULL ? store_hold(seats->store, 0, &err) : -1;
    if (rc == 0) {
        rc = follow(seats, &err);
        if (rc != 0) store_release(seats->store);
    }
    if (rc == 0) seats->failing = false;
    if (rc == 0) return 0;
    if (!seats->failing)
        log_error(L_MSG("room delivery is paused: cannot read group memberships"), L_STR("why", err.text));
    seats->generation = 0;
    seats->failing = true;
    for (; seats->stale != NULL; seats->stale = seats->stale->stale_next) seats->stale->stale = false;
    return -1;
}

void seats_release(struct seats *seats) {
    store_release(seats->store);
}

int seats_look(struct seats *seats) {
    if (seats_hold(seats) != 0) return -1;
    seats_release(seats);
    return 0;
}

// --- adding and removing users -----------------------------------------------------------------------------

void seats_leave(struct seats *seats, struct person *person) {
    if (person->idle) return;
    person->idle = true;
    LL_PREPEND2(seats->idle, person, idle_next);
}

struct person *seats_person(struct seats *seats, const struct uuid *account) {
    struct person *person = seats_find(seats, account);
    if (person != NULL) return seats->generation != 0 || seats_look(seats) == 0 ? person : NULL;
    person = calloc(1, sizeof *person);
    if (person == NULL) return NULL;
    *person = (struct person){.account = *account};
    HASH_ADD(hh, seats->persons, account, sizeof person->account, person);
    if (person->hh.tbl == NULL) {
        free(person);
        return NULL;
    }
    seats_leave(seats, person); // The next sweep removes the user unless a subscription begins.
    note_stale(seats, person);
    return seats_look(seats) == 0 ? person : NULL;
}

void seats_sweep(struct seats *seats) {
    while (seats->idle != NULL) {
        struct person *person = seats->idle;
        seats->idle = person->idle_next;
        person->idle = false;
        if (person->subscriptions != NULL) continue;
        person_rise(seats, person);
        assert(seats->persons != NULL); // The table contains this user.
        HASH_DEL(seats->persons, person);
        free(person);
    }
}

void seats_rest(struct seats *seats) {
    store_close(seats->store);
    seats->store = NULL;
}

void seats_fini(struct seats *seats) {
    seats_sweep(seats);
    seats_rest(seats);
}
