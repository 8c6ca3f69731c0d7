// Reads what a change log has deleted or revoked. merge.h declares these functions.
#include "cluster/merge/merge.h"

#include "store/directory/subjects.h"

#include <stdlib.h>
#include <string.h>

static struct uuid name_thing(const struct logged *logged) {
    struct uuid thing = uuid_is_nil(&logged->group) ? logged->uuid : logged->group;
    if (!uuid_is_nil(&thing) && uuid_is_nil(&logged->member)) return thing;
    const struct secret_key nobody = {0};
    struct secret_digest digest;
    if (uuid_is_nil(&thing))
        secret_digest(&nobody, logged->name, &digest);
    else // a group membership
        secret_digest2(&nobody, (struct str){(const char *)thing.bytes, sizeof thing.bytes},
                       (struct str){(const char *)logged->member.bytes, sizeof thing.bytes}, &digest);
    memcpy(thing.bytes, digest.bytes, sizeof thing.bytes);
    return thing;
}

struct ends_reading {
    struct merge_ends *ends;
    bool whole;
};

static struct uuid name_event(enum change_kind kind, struct uuid uuid) {
    struct secret_digest digest;
    secret_digest(&(struct secret_key){{(uint8_t)kind}},
                  (struct str){(const char *)uuid.bytes, sizeof uuid.bytes}, &digest);
    memcpy(uuid.bytes, digest.bytes, sizeof uuid.bytes);
    return uuid;
}

static bool note_thing(struct ends_reading *reading, struct uuid thing) {
    struct merge_ends *ends = reading->ends;
    if ((ends->count & (ends->count - 1)) == 0) { // the array is full at 0 and at each power of two
        struct uuid *more = realloc(ends->things, (ends->count ? 2 * ends->count : 1) * sizeof *more);
        reading->whole = more != NULL;
        if (!more) return false;
        ends->things = more;
    }
    ends->things[ends->count++] = thing;
    return true;
}

bool merge_resets_password(const struct logged *logged) {
    return logged->kind == CHANGE_MODIFY && logged->sets & CHANGE_SETS_SECRET &&
           !(logged->sets & LOGGED_KEEPS_KEYS);
}

static bool note_end(const struct logged *logged, void *context) {
    enum change_kind kind = logged->kind;
    if (change_deletes(kind) || kind == CHANGE_MEMBER_REMOVE || kind == CHANGE_ROOM_MEMBER_LEAVE)
        return note_thing(context, name_thing(logged));
    if (kind == CHANGE_USER_ROOM_MODIFY) return note_thing(context, name_event(kind, logged->group));
    if (kind == CHANGE_CREDENTIAL_ADD && !note_thing(context, name_event(kind, logged->member))) return false;
    if (kind == CHANGE_MODIFY && logged->sets & CHANGE_SETS_SUBJECT &&
        !note_thing(context, name_event(CHANGE_CONFIRM, logged->uuid)))
        return false;
    bool notable = kind == CHANGE_CREDENTIAL_ADD || kind == CHANGE_CREDENTIAL_REMOVE ||
                   kind == CHANGE_APP_MODIFY || merge_resets_password(logged);
    return !notable || note_thing(context, name_event(kind, logged->uuid));
}

static int compare_things(const void *one, const void *other) {
    return memcmp(one, other, sizeof(struct uuid));
}

int merge_ends_read(struct merge_ends *ends, struct store *store, uint64_t after, struct err *err) {
    struct ends_reading reading = {.ends = ends, .whole = true};
    *ends = (struct merge_ends){0};
    int given = store_history(store, after, UINT32_MAX, note_end, &reading, err);
    if (given < 0 || !reading.whole) {
        merge_ends_free(ends);
        return given < 0 ? -1 : err_set(err, ERR_MEMORY, "out of memory");
    }
    if (ends->count > 0) qsort(ends->things, ends->count, sizeof *ends->things, compare_things);
    return 0;
}

bool merge_has_ended(const struct merge_ends *ends, const struct logged *logged) {
    struct uuid thing = name_thing(logged);
    return ends->count > 0 &&
           bsearch(&thing, ends->things, ends->count, sizeof thing, compare_things) != NULL;
}

bool merge_has_event(const struct merge_ends *ends, enum change_kind kind, const struct uuid *uuid) {
    return merge_has_ended(ends, &(struct logged){.uuid = name_event(kind, *uuid)});
}

void merge_ends_free(struct merge_ends *ends) {
    free(ends->things);
    *ends = (struct merge_ends){0};
}
