// Looks up planned accounts and groups. See planned.h.
#include "http/directory/planned.h"

#include "store/messages/rooms.h"

#include <stdlib.h>
#include <string.h>

#define HASH_NONFATAL_OOM 1
#include <uthash.h>

struct planned_object {
    union {
        struct account account;
        struct group group;
    };
    UT_hash_handle hh;
    char fold[];
};

static void free_all(struct planned_object **table) {
    struct planned_object *object = *table, *next;
    HASH_CLEAR(hh, *table);
    for (; object != NULL; object = next) {
        next = object->hh.next;
        free(object);
    }
}

void planned_fini(struct planned *planned) {
    free_all(&planned->accounts);
    free_all(&planned->groups);
}

static struct planned_object *add(struct planned_object **table, const char *fold) {
    size_t size = strlen(fold) + 1;
    struct planned_object *object = calloc(1, sizeof *object + size);
    if (object == NULL) return NULL;
    memcpy(object->fold, fold, size);
    HASH_ADD_STR(*table, fold, object);
    if (object->hh.tbl != NULL) return object;
    free(object);
    return NULL;
}

static const struct planned_object *find(struct planned_object *table, const char *fold) {
    struct planned_object *object;
    HASH_FIND_STR(table, fold, object);
    return object;
}

int planned_add_account(struct planned *planned, const char *fold, const struct account *account) {
    struct planned_object *object = add(&planned->accounts, fold);
    if (object != NULL) object->account = *account;
    return object != NULL ? 0 : -1;
}

int planned_add_group(struct planned *planned, const char *fold, const struct group *group) {
    struct planned_object *object = add(&planned->groups, fold);
    if (object != NULL) object->group = *group;
    return object != NULL ? 0 : -1;
}

int planned_account(const struct planned *planned, struct store *store, struct str login,
                    struct account *account, struct err *err) {
    struct login parsed;
    if (login_parse(login, &parsed, NULL) != 0) return 0;
    const struct planned_object *object = planned != NULL ? find(planned->accounts, parsed.fold) : NULL;
    if (object == NULL) return store_find(store, parsed.fold, account, NULL, err);
    *account = object->account;
    return 1;
}

int planned_group(const struct planned *planned, struct store *store, struct str name, struct group *group,
                  struct err *err) {
    struct login parsed;
    if (group_name_parse(name, &parsed, NULL) != 0) return 0;
    const struct planned_object *object = planned != NULL ? find(planned->groups, parsed.fold) : NULL;
    if (object == NULL) return store_group_named(store, parsed.fold, group, err);
    *group = object->group;
    return 1;
}

int planned_room(const struct planned *planned, struct store *store, struct str name, struct room_ref *room,
                 struct err *err) {
    struct group group;
    int found = store_room_named(store, name, room, err);
    if (found != 0) return found;
    found = planned_group(planned, store, name, &group, err);
    if (found == 1) room->uuid = group.uuid;
    return found;
}
