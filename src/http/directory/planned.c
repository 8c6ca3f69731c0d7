// Looks up planned objects. See planned.h.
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
        char forward[sizeof((struct app_settings *)0)->forward];
    };
    UT_hash_handle hh;
    char fold[];
};

struct membership_key {
    struct uuid group, account;
};

// With a nil group, it only notes an account that has planned memberships but no planned object.
struct planned_membership {
    struct membership_key key;
    bool joins;
    UT_hash_handle hh;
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
    free_all(&planned->sites);
    struct planned_membership *membership = planned->memberships, *next;
    HASH_CLEAR(hh, planned->memberships);
    for (; membership != NULL; membership = next) {
        next = membership->hh.next;
        free(membership);
    }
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

int planned_add_site(struct planned *planned, const char *app, const char *forward) {
    struct planned_object *object = add(&planned->sites, app);
    if (object != NULL) (void)str_copy(str_of(forward), object->forward, sizeof object->forward);
    return object != NULL ? 0 : -1;
}

static const struct planned_membership *find_membership(const struct planned *planned,
                                                        struct membership_key key) {
    struct planned_membership *membership;
    HASH_FIND(hh, planned->memberships, &key, sizeof key, membership);
    return membership;
}

static int add_membership(struct planned *planned, struct membership_key key, bool joins) {
    struct planned_membership *membership = calloc(1, sizeof *membership);
    if (membership == NULL) return -1;
    membership->key = key;
    membership->joins = joins;
    HASH_ADD(hh, planned->memberships, key, sizeof key, membership);
    if (membership->hh.tbl != NULL) return 0;
    free(membership);
    return -1;
}

int planned_add_membership(struct planned *planned, const struct uuid *group, const struct account *account,
                           bool joins) {
    const struct membership_key only_account = {.account = account->uuid};
    struct login login;
    bool is_known = find_membership(planned, only_account) != NULL ||
                    (login_parse(str_of(account->login), &login, NULL) == 0 &&
                     find(planned->accounts, login.fold) != NULL);
    if (!is_known && add_membership(planned, only_account, false) != 0) return -1;
    return add_membership(planned, (struct membership_key){*group, account->uuid}, joins);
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

int planned_app_admits(const struct planned *planned, struct store *store, const struct app *app,
                       const struct account *account, struct err *err) {
    const struct app_settings *settings = &app->settings;
    if (planned == NULL || account->disabled || app_admits_without_group(app, account))
        return store_app_admits(store, app, account, err);
    int admits = 0;
    for (unsigned i = 0; i < settings->group_count && admits == 0; i++) {
        const struct planned_membership *membership =
            find_membership(planned, (struct membership_key){settings->groups[i], account->uuid});
        admits = membership != NULL ? membership->joins
                                    : store_is_member(store, &settings->groups[i], account, err);
    }
    return admits;
}

struct site_search {
    struct planned_object *sites;
    const struct app *app;
    char *other;
};

static bool check_site(const char *name, const char *forward, const struct site_search *search) {
    if (strcmp(forward, search->app->settings.forward) != 0 || strcmp(name, search->app->name) == 0)
        return true;
    (void)str_copy(str_of(name), search->other, APP_NAME_MAX + 1);
    return false;
}

static bool check_stored_site(const struct app *other, void *context) {
    const struct site_search *search = context;
    return find(search->sites, other->name) != NULL ||
           check_site(other->name, other->settings.forward, search);
}

int planned_same_site(const struct planned *planned, struct store *store, const struct app *app,
                      char other[APP_NAME_MAX + 1], struct err *err) {
    struct site_search search = {planned != NULL ? planned->sites : NULL, app, other};
    other[0] = '\0';
    for (const struct planned_object *site = search.sites; site != NULL; site = site->hh.next)
        if (!check_site(site->fold, site->forward, &search)) return 1;
    return store_apps(store, 0, APPS_MOST, check_stored_site, &search, err) < 0 ? -1 : other[0] != '\0';
}

int planned_each_account(const struct planned *planned, struct store *store, planned_visitor *each,
                         void *context, struct err *err) {
    struct account before;
    unsigned members = 0;
    if (planned == NULL) return 0;
    for (const struct planned_object *object = planned->accounts; object != NULL; object = object->hh.next) {
        int found = store_find_uuid(store, &object->account.uuid, &before, NULL, err);
        if (found < 0 || each(found == 1 ? &before : NULL, &object->account, context) != 0) return -1;
    }
    for (const struct planned_membership *one = planned->memberships; one != NULL; one = one->hh.next) {
        if (!uuid_is_nil(&one->key.group)) continue;
        if (members++ == PLANNED_MEMBERS_VISITED) return 1;
        int found = store_find_uuid(store, &one->key.account, &before, NULL, err);
        if (found < 0 || (found == 1 && each(&before, &before, context) != 0)) return -1;
    }
    return 0;
}
