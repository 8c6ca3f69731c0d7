// Reads unread marks, saved messages, favourites and statuses. See habits.h.
#include "store/messages/habits.h"

#include "store/messages/habits_private.h"
#include "store/messages/threads.h"

#define CHANGES_SCAN 1000 // rows for one call of store_habits_after

// --- marks and saved messages --------------------------------------------------------------------------------

int store_room_mark(struct store *store, const struct uuid *account, const struct room_view *view,
                    bool timeline, struct unread_mark *mark, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_MARK, AS_ID(account), AS_NUMBER(view->number));
    int found = row_next(&row, err);
    uint64_t id = found == 1 ? row_natural(&row, 0) : 0, created = found == 1 ? row_natural(&row, 1) : 0;
    row_end(&row);
    *mark = (struct unread_mark){0};
    if (found == 1) found = store_thread_root(store, view, id, &(uint64_t){0}, err); // Access check.
    if (found != 1) return found;
    struct room_unread unread = {.read = id - 1};
    if (markers_count_unread(store, created, view, timeline, &unread, err) != 0) return -1;
    *mark = (struct unread_mark){id, unread.unread > 0 ? unread.unread : 1};
    return 0;
}

void unread_mark_write(struct json_writer *json, const struct unread_mark *mark) {
    if (mark->id == 0) {
        json_put_text(json, "marked", NULL);
        return;
    }
    json_begin_object(json, "marked");
    json_put_int(json, "id", (int64_t)mark->id);
    json_put_int(json, "count", mark->count);
    json_end_object(json);
}

int store_is_saved(struct store *store, const struct uuid *account, uint64_t message, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_SAVED, AS_ID(account), AS_NATURAL(message));
    return row_take_number(&row, &(int64_t){0}, err);
}

// --- favourites ----------------------------------------------------------------------------------------------

int store_is_favorite(struct store *store, const struct uuid *account, const struct room_ref *room,
                      struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_FAVORITE, AS_ID(account), AS_ID(&room->uuid), AS_NUMBER(room->direct));
    return row_take_number(&row, &(int64_t){0}, err);
}

int store_favorite_direct_rooms(struct store *store, const struct uuid *account,
                                bool (*each)(const struct room_view *view, void *context), void *context,
                                struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_FAVORITE_PEERS, AS_ID(account));
    struct room_ref room = {.direct = true};
    struct room_view view;
    int rc, count = 0;
    while ((rc = row_next(&row, err)) == 1) {
        rc = row_uuid(&row, 0, &room.uuid) ? store_room_view(store, account, &room, &view, err)
                                           : row_damaged(&row, err);
        count += rc == 1;
        if (rc < 0 || (rc == 1 && !each(&view, context))) break;
    }
    row_end(&row);
    return rc < 0 ? -1 : count;
}

// --- statuses ------------------------------------------------------------------------------------------------

int store_user_status(struct store *store, const struct uuid *account, int64_t now_ms,
                      struct user_status *status, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USER_STATUS, AS_ID(account));
    int found = row_next(&row, err);
    *status = (struct user_status){0};
    if (found == 1) {
        status->text_until_ms = row_number(&row, 1);
        status->paused_until_ms = row_number(&row, 2);
        if (!row_text(&row, 0, status->text, sizeof status->text)) found = row_damaged(&row, err);
    }
    row_end(&row);
    user_status_expire(status, now_ms);
    return found < 0 ? -1 : 0;
}

int store_is_paused(struct store *store, const struct uuid *account, int64_t now_ms, struct err *err) {
    struct user_status status;
    return store_user_status(store, account, now_ms, &status, err) != 0 ? -1 : status.paused_until_ms != 0;
}

void user_status_write_fields(struct json_writer *json, const struct user_status *status) {
    if (status->text[0] != '\0') json_put_text(json, "text", status->text);
    if (status->text_until_ms != 0) json_put_time(json, "text_until", status->text_until_ms);
    if (status->paused_until_ms != 0) json_put_time(json, "paused_until", status->paused_until_ms);
}

// --- changes -------------------------------------------------------------------------------------------------

int store_habits_after(struct store *store, uint64_t *serial,
                       int (*each)(const struct changed_habit *habit, void *context, struct err *err),
                       void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_HABIT_CHANGES_AFTER, AS_NATURAL(*serial));
    int more;
    for (unsigned i = 0; (more = row_next(&row, err)) == 1 && i < CHANGES_SCAN; i++) {
        struct changed_habit habit = {.kind = (enum habit_kind)row_number(&row, 1),
                                      .room.direct = row_number(&row, 4) != 0,
                                      .id = row_natural(&row, 5)};
        bool whole = row_uuid(&row, 2, &habit.account) && row_uuid(&row, 3, &habit.room.uuid);
        more = whole ? each(&habit, context, err) : row_damaged(&row, err);
        if (more < 0) break;
        *serial = row_natural(&row, 0);
    }
    row_end(&row);
    return more;
}

int store_message_habits(struct store *store, uint64_t after, struct buf *habits, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_MESSAGE_HABITS, AS_NATURAL(after), AS_NUMBER(CHANGE_SAVE),
                               AS_NUMBER(CHANGE_MARK), AS_NUMBER(CHANGE_REACT));
    int more;
    while ((more = row_next(&row, err)) == 1) {
        struct message_habit habit = {.kind = (enum change_kind)row_number(&row, 0),
                                      .message = row_natural(&row, 2),
                                      .in_thread = row_number(&row, 3) != 0};
        if (!row_uuid(&row, 1, &habit.account) || !row_text(&row, 4, habit.emoji, sizeof habit.emoji))
            more = row_damaged(&row, err);
        else if (buf_append(habits, &habit, sizeof habit) != 0)
            more = err_set(err, ERR_MEMORY, "out of memory");
        if (more < 0) break;
    }
    row_end(&row);
    return more;
}
