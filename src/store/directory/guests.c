// Stores the flag of a guest, and decides whom a user knows. See guests.h.
#include "store/directory/guests.h"

#include "store/internal.h"

int store_knows(struct store *store, const struct uuid *reader, const struct uuid *other, bool in_private,
                struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_KNOWS, AS_ID(reader), AS_ID(other), AS_NUMBER(in_private));
    return row_exists(&row, err);
}

int store_has_enabled_guests(struct store *store, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_GUESTS_ENABLED);
    return row_exists(&row, err);
}

int store_next_moderated_room(struct store *store, const struct uuid *account, struct uuid *room,
                              enum change_kind *kind, struct err *err) {
    const struct uuid after = *room;
    struct row row =
        ROW_BEGIN(store, STATEMENT_NEXT_MODERATED_ROOM, AS_ID(account), AS_ID(&after), AS_ID(&room_general));
    int found = row_next(&row, err);
    if (found == 1) *kind = row_number(&row, 1) != 0 ? CHANGE_ROOM_MEMBER_SET : CHANGE_MEMBER_ADD;
    if (found == 1 && !row_bytes(&row, 0, room->bytes, sizeof room->bytes)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

enum outcome guests_permit(const struct account *account, struct answer *answer) {
    if (account->guest && account->bot)
        return answer_refuse(answer, OUTCOME_FORBIDDEN,
                             "a bot cannot be a guest; create an ordinary account instead");
    if (account->guest && account->admin)
        return answer_refuse(answer, OUTCOME_FORBIDDEN,
                             "an admin cannot be a guest; remove one of the two roles first");
    return OUTCOME_DONE;
}

int guests_write(struct store *store, const struct account *before, const struct account *after,
                 struct err *err) {
    if (before->guest == after->guest && (!after->guest || account_is_shut(before) == account_is_shut(after)))
        return 0;
    if (STORE_RUN(store, STATEMENT_GUEST_PUT, err, AS_NATURAL(after->created), AS_NUMBER(after->guest),
                  AS_NATURAL(after->enabled)) != 0)
        return -1;
    if (STORE_RUN(store, STATEMENT_GUEST_IN_GROUPS, err, AS_NATURAL(after->created)) != 0) return -1;
    return STORE_RUN(store, STATEMENT_GUEST_IN_ROOMS, err, AS_NATURAL(after->created),
                     AS_NUMBER(LOCK_PROMOTED));
}
