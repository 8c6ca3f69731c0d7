// Looks up and describes one member of a room. See room_members.h.
#include "store/messages/room_members.h"

#include "store/directory/guests.h"
#include "store/messages/messages_private.h"

int store_member_of(struct store *store, const struct room_view *room, const struct account *account,
                    struct membership *membership, struct err *err) {
    struct row row = ROW_BEGIN(store, room->user_room ? STATEMENT_ROOM_MEMBER_JOINED : STATEMENT_MEMBER,
                               AS_NATURAL(account->created), AS_NUMBER(room->number));
    int found = row_next(&row, err);
    *membership = found == 1 ? membership_at(&row, 0) : (struct membership){0};
    if (found == 1 && room->user_room) membership->position = row_natural(&row, 4);
    row_end(&row);
    if (found < 0 || room->number != ROOM_GENERAL) return found;
    // General keeps rows only for the flags.
    membership->joined = membership->since = membership->position = account->created;
    return account_is_everybody(account);
}

int store_count_members(struct store *store, const struct room_view *room, int64_t *count, struct err *err) {
    *count = (int64_t)room->members;
    if (room->number != ROOM_GENERAL) return 0;
    struct row row = ROW_BEGIN(store, STATEMENT_GENERAL_SIZE);
    return row_take_number(&row, count, err) < 0 ? -1 : 0;
}

int room_write_guests(struct json_writer *json, struct store *store, const struct room_view *room,
                      bool with_names, struct err *err) {
    if (room->number <= ROOM_GENERAL) return 0;
    struct row row =
        ROW_BEGIN(store, STATEMENT_GUESTS_OF_ROOM, AS_NUMBER(room->number), AS_NUMBER(NAMED_GUESTS_MAX));
    struct str name;
    int64_t count = 0;
    int more = 0;
    while (more >= 0 && (more = row_next(&row, err)) == 1) {
        if (count == 0) {
            json_begin_object(json, "guests");
            json_begin_array(json, "names");
        }
        count = row_number(&row, 1);
        if (!with_names) break;
        if (row_str(&row, 0, &name))
            json_put_str(json, NULL, name);
        else
            more = row_damaged(&row, err);
    }
    row_end(&row);
    if (more < 0 || count == 0) return more;
    json_end_array(json);
    json_put_int(json, "count", count);
    json_end_object(json);
    return 0;
}

void member_write_flags(struct json_writer *json, const struct membership *membership) {
    if (membership->muted) json_put_bool(json, "muted", true);
    if (membership->moderator) json_put_bool(json, "moderator", true);
}

void member_write_fields(struct json_writer *json, const struct account *account,
                         const struct membership *membership, bool with_position) {
    json_put_uuid(json, "uuid", &account->uuid);
    json_put_text(json, "login", account->login);
    json_put_text(json, "name", account->name);
    if (account->avatar != 0) json_put_int(json, "avatar", (int64_t)account->avatar);
    member_write_flags(json, membership);
    if (account->guest) json_put_bool(json, "guest", true);
    if (account_is_shut(account)) json_put_bool(json, "disabled", true);
    if (with_position) json_put_int(json, "position", (int64_t)membership->position);
}
