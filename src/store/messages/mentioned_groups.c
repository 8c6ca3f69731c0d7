// Reads the groups that a user may mention, and their members. See mentioned_groups.h.
#include "store/messages/mentioned_groups.h"

#include "store/directory/directory.h"
#include "store/messages/messages_private.h"

int store_mentionable_group(struct store *store, const struct mentioner *user, const char *fold,
                            struct uuid *group, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MENTIONABLE_GROUP, AS_ID(&user->account),
                               AS_NUMBER(user->sees_directory), AS_TEXT(fold));
    int found = row_next(&row, err);
    if (found == 1 && !row_uuid(&row, 0, group)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_mentionable_groups(struct store *store, const struct mentioner *user, const char *begins,
                             unsigned limit, bool (*each)(struct str name, void *context), void *context,
                             struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MENTIONABLE_GROUPS_BEGINNING, AS_ID(&user->account),
                               AS_NUMBER(user->sees_directory), AS_TEXT(begins), AS_NUMBER(limit));
    struct str name;
    int more, count = 0;
    while ((more = row_next(&row, err)) == 1) {
        if (!row_str(&row, 0, &name)) more = row_damaged(&row, err);
        count++;
        if (more < 0 || !each(name, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_is_in_mentioned_group(struct store *store, const struct uuid *account, struct str list,
                                struct err *err) {
    int found = 0;
    for (struct group_mention mention; found == 0 && group_mention_next(&list, &mention);)
        found = store_membership(store, &mention.group, account, &(struct membership){0}, err);
    return found;
}

int store_group_members_in_room(struct store *store, const struct uuid *group, int64_t room,
                                struct buf *accounts, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GROUP_MEMBERS_IN_ROOM, AS_ID(group), AS_NUMBER(room));
    return row_append_uuids(&row, accounts, err);
}
