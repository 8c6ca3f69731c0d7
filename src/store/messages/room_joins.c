// Records and lists who has joined a user room. See room_joins.h.
#include "store/messages/room_joins.h"

#include "store/messages/messages_private.h"

int store_room_joins(struct store *store, const struct room_join_query *query,
                     bool (*each)(const struct room_join *join, void *context), void *context,
                     struct err *err) {
    int count = 0, more;
    struct row row = row_begin(store, STATEMENT_ROOM_JOINS);
    row_put_natural(&row, query->room);
    row_put_natural(&row, query->before != 0 ? query->before : INT64_MAX);
    row_put_uuid(&row, &query->concerning);
    row_put_natural(&row, query->limit);
    while ((more = row_next(&row, err)) == 1) {
        int64_t kind = row_number(&row, 3);
        struct room_join join = {
            .revision = row_natural(&row, 0), .kind = (enum join_kind)kind, .at_ms = row_number(&row, 4)};
        if (kind < JOIN_SELF || kind > JOIN_BY_ADMIN || !row_uuid(&row, 1, &join.account) ||
            !row_uuid(&row, 2, &join.added_by)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(&join, context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_has_room_join(struct store *store, uint64_t room, const struct room_join *join, struct err *err) {
    struct row row = row_begin_with_id(store, STATEMENT_ROOM_JOIN_EXISTS, &join->account);
    row_put_natural(&row, room);
    row_put_number(&row, join->at_ms);
    return row_take_number(&row, &(int64_t){0}, err);
}

static int trim(struct store *store, uint64_t room, const struct uuid *account, struct err *err) {
    struct row row = row_begin(store, STATEMENT_ROOM_JOINS_TRIM);
    row_put_uuid(&row, account);
    row_put_natural(&row, room);
    row_put_number(&row, ROOM_JOINS_KEPT);
    return row_run(&row, err);
}

int room_joins_add(struct store *store, uint64_t room, const struct room_join *join, struct err *err) {
    struct row row = row_begin(store, STATEMENT_ROOM_JOIN_ADD);
    row_put_natural(&row, join->revision);
    row_put_natural(&row, room);
    row_put_uuid(&row, &join->account);
    row_put_uuid(&row, &join->added_by);
    row_put_number(&row, join->kind);
    row_put_number(&row, join->at_ms);
    if (row_run(&row, err) != 0 || trim(store, room, &join->account, err) != 0) return -1;
    return trim(store, room, &(struct uuid){0}, err);
}

int room_joins_drop_account(struct store *store, const struct uuid *account, struct err *err) {
    struct row row = row_begin_with_id(store, STATEMENT_ROOM_JOINS_ANONYMIZE, account);
    return row_run(&row, err);
}
