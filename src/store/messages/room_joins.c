// Records and lists who has joined a user room. See room_joins.h.
#include "store/messages/room_joins.h"

#include "store/messages/messages_private.h"

int store_room_joins(struct store *store, const struct room_join_query *query,
                     bool (*each)(const struct room_join *join, void *context), void *context,
                     struct err *err) {
    int count = 0, more;
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_JOINS, AS_NATURAL(query->room),
                               AS_NATURAL(query->before != 0 ? query->before : INT64_MAX),
                               AS_ID_OR_NULL(&query->concerning), AS_NATURAL(query->limit));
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
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_JOIN_EXISTS, AS_ID(&join->account), AS_NATURAL(room),
                               AS_NUMBER(join->at_ms));
    return row_take_number(&row, &(int64_t){0}, err);
}

static int trim(struct store *store, uint64_t room, const struct uuid *account, struct err *err) {
    return STORE_RUN(store, STATEMENT_ROOM_JOINS_TRIM, err, AS_ID_OR_NULL(account), AS_NATURAL(room),
                     AS_NUMBER(ROOM_JOINS_KEPT));
}

int room_joins_add(struct store *store, uint64_t room, const struct room_join *join, struct err *err) {
    if (STORE_RUN(store, STATEMENT_ROOM_JOIN_ADD, err, AS_NATURAL(join->revision), AS_NATURAL(room),
                  AS_ID_OR_NULL(&join->account), AS_ID_OR_NULL(&join->added_by), AS_NUMBER(join->kind),
                  AS_NUMBER(join->at_ms)) != 0 ||
        trim(store, room, &join->account, err) != 0)
        return -1;
    return trim(store, room, &(struct uuid){0}, err);
}

int room_joins_drop_account(struct store *store, const struct uuid *account, struct err *err) {
    return STORE_RUN(store, STATEMENT_ROOM_JOINS_ANONYMIZE, err, AS_ID(account));
}
