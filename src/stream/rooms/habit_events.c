// Writes the fields of the event `habit`. See habit_events.h.
#include "stream/rooms/habit_events.h"

#include "base/clock.h"
#include "store/messages/follows.h"

static int write_mark(struct json_writer *json, struct store *store, const struct changed_habit *habit,
                      const struct room_view *view, struct err *err) {
    struct thread_state state = {0};
    int rc = habit->id != 0 ? store_thread_state(store, &habit->account, view, habit->id, &state, err)
                            : store_room_mark(store, &habit->account, view, true, &state.mark, err);
    if (habit->id != 0) json_put_int(json, "thread", (int64_t)habit->id);
    unread_mark_write(json, &state.mark);
    return rc;
}

static int write_saved(struct json_writer *json, struct store *store, const struct changed_habit *habit,
                       struct err *err) {
    int saved = store_is_saved(store, &habit->account, habit->id, err);
    json_put_int(json, "id", (int64_t)habit->id);
    json_put_bool(json, "saved", saved == 1);
    return saved < 0 ? -1 : 0;
}

static int write_favorite(struct json_writer *json, struct store *store, const struct changed_habit *habit,
                          struct err *err) {
    int favorite = store_is_favorite(store, &habit->account, &habit->room, err);
    json_put_bool(json, "favorite", favorite == 1);
    return favorite < 0 ? -1 : 0;
}

static int write_status(struct json_writer *json, struct store *store, const struct uuid *account,
                        struct err *err) {
    struct user_status status;
    if (store_user_status(store, account, clock_wall_ms(), &status, err) != 0) return -1;
    json_begin_object(json, "status");
    user_status_write_fields(json, &status);
    json_end_object(json);
    return 0;
}

int habit_event_write(struct buf *out, struct store *store, const struct changed_habit *habit,
                      struct room_view *view, struct err *err) {
    // Access check: the user may have left the room since the change.
    int found =
        habit->kind == HABIT_STATUS ? 1 : store_room_view(store, &habit->account, &habit->room, view, err);
    if (found != 1) return found;
    struct json_writer json = json_begin(out);
    int rc = habit->kind == HABIT_MARK       ? write_mark(&json, store, habit, view, err)
             : habit->kind == HABIT_SAVED    ? write_saved(&json, store, habit, err)
             : habit->kind == HABIT_FAVORITE ? write_favorite(&json, store, habit, err)
                                             : write_status(&json, store, &habit->account, err);
    if (rc != 0) return -1;
    return json_end(&json) == 0 ? 1 : err_set(err, ERR_MEMORY, "out of memory");
}
