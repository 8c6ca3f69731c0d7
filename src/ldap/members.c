// The visible members of a group. See members.h.
#include "ldap/members.h"

#include "auth/blocked.h"

#define MEMBERS_PER_STEP 1024

struct member_reader {
    struct view *view;
    struct member_list *list;
    bool is_unix;
    unsigned left;
};

static void list_member(const struct member_reader *reader, struct str name) {
    struct buf *normal = &reader->view->normal, *names = &reader->list->names;
    buf_truncate(normal, 0);
    int rc = reader->is_unix ? buf_append_str(names, name) // A Unix name is lowercase ASCII.
             : string_normalize(name, 0, normal) == NORMALIZED ? dn_escape(buf_str(normal), names)
                                                               : -1;
    (void)view_allocated(reader->view, rc | buf_append(names, "\n", 1));
}

static bool sees_account_at(const struct member_reader *reader, uint64_t key) {
    struct entry user;
    if (!entry_at(reader->view, DN_USER, key, &user)) return false;
    return (reader->is_unix ? view_sees_account : view_sees_person)(reader->view, &user.account);
}

static bool on_member(const struct member_name *member, void *context) {
    struct member_reader *reader = context;
    reader->list->after = member->key;
    if ((member->qualifies && !blocked_any_overdue()) || sees_account_at(reader, member->key))
        list_member(reader, member->name);
    return --reader->left > 0 && !reader->view->failed;
}

// Lets the query recognize most admitted members, which then need no query of their own.
static void qualify_admitted(const struct app_settings *settings, const struct uuid *group,
                             struct member_query *query) {
    query->all_qualify = (settings->flags & APP_EVERYONE) != 0;
    for (unsigned i = 0; i < settings->group_count; i++)
        query->all_qualify |= memcmp(&settings->groups[i], group, sizeof *group) == 0;
    if (!query->all_qualify && settings->group_count > 0) query->other = settings->groups[0];
}

static void read_more(struct view *view, const struct entry *group, struct member_list *list) {
    struct member_reader reader = {view, list, group->kind == DN_UNIX_GROUP, MEMBERS_PER_STEP};
    if (view->user != NULL) { // A user sees no other members, so they are not read.
        if (!reader.is_unix && entry_is_visible(view, group)) list_member(&reader, str_of(view->user->login));
    } else if (view->app != NULL) {
        // The private group of a Unix user has no members, because no group has the key of an account.
        struct member_query query = {
            .group = list->key.group, .after = list->after, .unix_names = reader.is_unix};
        qualify_admitted(&view->app->settings, reader.is_unix ? &group->posix.owner : &group->group.uuid,
                         &query);
        (void)view_found(view, store_member_names(view->store, &query, on_member, &reader, &view->err));
    }
    list->complete = reader.left > 0;
}

bool members_read(struct view *view, struct entry *group, struct member_list *list) {
    bool is_unix = group->kind == DN_UNIX_GROUP;
    struct list_key key = {is_unix ? group->posix.holder : group->group.created, is_unix};
    uint64_t version = 0;
    if (view->app != NULL) {
        key.app_version = view->app->version;
        key.app_modified_ms = view->app->modified_ms;
        version = search_cache_lists_version(view);
    }
    if (version != 0 && search_cache_find_list(view->cache, &key, &group->members)) return true;
    if (list->key.group != key.group) {
        buf_truncate(&list->names, 0);
        *list = (struct member_list){.key = key, .version = version, .names = list->names};
    }
    // A list that spans a change, or a time with an overdue account, is right only for the search that has read it.
    if (version != list->version || memcmp(&key, &list->key, sizeof key) != 0) list->version = 0;
    if (!list->complete) read_more(view, group, list);
    if (blocked_any_overdue() || view->failed) list->version = 0;
    group->members = buf_str(&list->names);
    if (list->complete && list->version != 0) search_cache_keep_list(view->cache, &key, group->members);
    return list->complete;
}
