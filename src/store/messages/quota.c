// The quota of stored messages for each account. See retention.h.
#include "store/messages/messages_private.h"
#include "store/messages/retention.h"

int store_near_quota(struct store *store, uint64_t bytes,
                     bool (*each)(const char *login, uint64_t bytes, void *context), void *context,
                     struct err *err) {
    struct room_settings settings;
    char login[LOGIN_MAX_BYTES + 1];
    struct row row = ROW_BEGIN(store, STATEMENT_USAGE_ABOVE, AS_NATURAL(bytes));
    int found = row_next(&row, err);
    // The settings come second, because every batch of messages asks, and usually no account is that large.
    if (found == 1)
        found = store_room_settings(store, &settings, err) != 0 ? -1 : settings.size == HISTORY_UNLIMITED;
    for (int more = found; more == 1 && each != NULL;) {
        more = !row_text(&row, 0, login, sizeof login)      ? row_damaged(&row, err)
               : each(login, row_natural(&row, 1), context) ? row_next(&row, err)
                                                            : 0;
        if (more < 0) found = -1;
    }
    row_end(&row);
    return found;
}

int store_exceeds_quota(struct store *store, const struct change *change, struct err *err) {
    const struct message_change *message = &change->message;
    int64_t bytes = 0;
    if (change->kind != CHANGE_MESSAGE && change->kind != CHANGE_WEBHOOK_POST && change->kind != CHANGE_EDIT)
        return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_USAGE_OF_ACCOUNT, AS_ID(&message->author));
    if (row_take_number(&row, &bytes, err) < 0) return -1;
    if (bytes < (int64_t)HISTORY_QUOTA) return 0;
    int is_retry = message_find_key(store, &message->key, &(uint64_t){0}, &(bool){false}, err);
    return is_retry < 0 ? -1 : !is_retry;
}
