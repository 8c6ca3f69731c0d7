// Lists of keys, and the names of a group's members. See index_lists.h.
#include "store/directory/index_lists.h"

#include "store/signin/signin_private.h"

int give_keys(struct row row, key_callback *each, void *context, struct err *err) {
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        count++;
        if (!each(row_natural(&row, 0), context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_key_list(struct store *store, enum key_list list, uint64_t owner, uint64_t after,
                   key_callback *each, void *context, struct err *err) {
    static const enum statement statements[] = {
        [KEYS_ACCOUNTS] = STATEMENT_KEYS_ACCOUNTS,   [KEYS_GROUPS] = STATEMENT_KEYS_GROUPS,
        [KEYS_UNIX] = STATEMENT_KEYS_UNIX,           [KEYS_MEMBERS] = STATEMENT_KEYS_MEMBERS,
        [KEYS_GROUPS_OF] = STATEMENT_KEYS_GROUPS_OF, [KEYS_UNIX_GROUPS_OF] = STATEMENT_KEYS_UNIX_GROUPS_OF};
    return give_keys(ROW_BEGIN(store, statements[list], AS_NATURAL(owner), AS_NATURAL(after)), each, context,
                     err);
}

int store_keys_by_prefix(struct store *store, enum prefix_list list, struct str prefix, key_callback *each,
                         void *context, struct err *err) {
    static const enum statement statements[] = {[PREFIX_EMAIL] = STATEMENT_PREFIX_EMAIL,
                                                [PREFIX_GROUP_NAME] = STATEMENT_PREFIX_GROUP_NAME,
                                                [PREFIX_UNIX_NAME] = STATEMENT_PREFIX_UNIX_NAME};
    return give_keys(ROW_BEGIN(store, statements[list], AS_STR(prefix)), each, context, err);
}

int store_is_member_of_named(struct store *store, uint64_t account, struct str fold, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_IS_MEMBER_OF_NAMED, AS_NATURAL(account), AS_STR(fold));
    return row_exists(&row, err);
}

int store_member_names(struct store *store, const struct member_query *query,
                       bool (*each)(const struct member_name *member, void *context), void *context,
                       struct err *err) {
    struct row row =
        ROW_BEGIN(store, query->unix_names ? STATEMENT_MEMBER_UNIX_NAMES : STATEMENT_MEMBER_LOGINS,
                  AS_NATURAL(query->group), AS_NATURAL(query->after), AS_NUMBER(query->all_qualify),
                  AS_ID_OR_NULL(&query->other));
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        struct member_name member = {.key = row_natural(&row, 0), .qualifies = row_number(&row, 2) != 0};
        if (!row_str(&row, 1, &member.name)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&member, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}
