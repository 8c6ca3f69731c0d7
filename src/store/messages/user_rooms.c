// Reads user rooms, their members and their reserved names. See user_rooms.h.
#include "store/messages/user_rooms.h"

#include "store/messages/messages_private.h"

enum { // USER_ROOM_COLUMNS
    COLUMN_ID,
    COLUMN_VERSION,
    COLUMN_UUID,
    COLUMN_NAME,
    COLUMN_PRIVATE_SINCE,
    COLUMN_ARCHIVED,
    COLUMN_MEMBERS,
    COLUMN_LOCKS,
    COLUMN_TEMPORARY,
    COLUMN_KIND,
    COLUMN_END,
};

// --- rooms ---------------------------------------------------------------------------------------------------

static bool copy_room(struct row *row, struct user_room *room) {
    *room = (struct user_room){.created = row_natural(row, COLUMN_ID),
                               .version = row_natural(row, COLUMN_VERSION),
                               .private_since = row_natural(row, COLUMN_PRIVATE_SINCE),
                               .archived = row_number(row, COLUMN_ARCHIVED) != 0,
                               .temporary = row_number(row, COLUMN_TEMPORARY) != 0,
                               .kind = (enum room_kind)row_natural(row, COLUMN_KIND),
                               .members = row_natural(row, COLUMN_MEMBERS),
                               .locks = (unsigned)row_natural(row, COLUMN_LOCKS) & LOCKS_ALL};
    return row_uuid(row, COLUMN_UUID, &room->uuid) &&
           row_text(row, COLUMN_NAME, room->name, sizeof room->name);
}

// Reads ROOM_MEMBER_COLUMNS, which start at `column`.
static struct room_member member_at(struct row *row, int column) {
    struct room_member member = {.joined = row_natural(row, column),
                                 .muted = row_number(row, column + 1) != 0,
                                 .moderator = row_number(row, column + 2) != 0,
                                 .removed = row_number(row, column + 3) != 0,
                                 .locks = (unsigned)row_natural(row, column + 4) & LOCKS_ALL};
    member.stays_out =
        sqlite3_column_type(row->statement, column) != SQLITE_NULL && !room_member_is_known(&member);
    return member;
}

static int take_room(struct row *row, struct user_room *room, struct err *err) {
    int found = row_next(row, err);
    if (found == 1 && !copy_room(row, room)) found = row_damaged(row, err);
    row_end(row);
    return found;
}

int store_user_room(struct store *store, const struct uuid *uuid, struct user_room *room, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USER_ROOM, AS_ID(uuid));
    return take_room(&row, room, err);
}

int store_user_room_named(struct store *store, const char *fold, struct user_room *room, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USER_ROOM_NAMED, AS_TEXT(fold));
    return take_room(&row, room, err);
}

int store_room_creator(struct store *store, const struct user_room *room, struct uuid *creator,
                       struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USER_ROOM_CREATOR, AS_NATURAL(room->created));
    int found = row_next(&row, err);
    if (found == 1 && !row_uuid(&row, 0, creator)) found = row_damaged(&row, err);
    row_end(&row);
    return found;
}

int store_room_is_named_by_admin(struct store *store, const struct user_room *room, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USER_ROOM_NAMED_BY_ADMIN, AS_NATURAL(room->created),
                               AS_NUMBER(room->locks & LOCK_RENAMED));
    return row_exists(&row, err);
}

int give_user_rooms(struct row *row, user_room_callback *each, void *context, struct err *err) {
    struct user_room room;
    int count = 0, more;
    while ((more = row_next(row, err)) == 1) {
        struct room_member member = member_at(row, COLUMN_END);
        if (!copy_room(row, &room)) {
            more = row_damaged(row, err);
            break;
        }
        count++;
        if (!each(&room, &member, context)) break;
    }
    row_end(row);
    return more < 0 ? -1 : count;
}

int store_user_rooms(struct store *store, const struct user_room_query *query, user_room_callback *each,
                     void *context, struct err *err) {
    struct row row =
        ROW_BEGIN(store, STATEMENT_USER_ROOMS, AS_ID(&query->account), AS_NATURAL(query->after),
                  AS_NATURAL(query->limit), AS_NUMBER(query->all), AS_NUMBER(query->own_private),
                  AS_TEXT(query->part), AS_NUMBER(query->omits_temporary), AS_NUMBER(query->only_temporary));
    return give_user_rooms(&row, each, context, err);
}

int store_user_rooms_of(struct store *store, const struct uuid *account, user_room_callback *each,
                        void *context, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_USER_ROOMS_OF, AS_ID(account));
    return give_user_rooms(&row, each, context, err);
}

// --- members -------------------------------------------------------------------------------------------------

int store_room_member(struct store *store, const struct uuid *room, const struct uuid *account,
                      struct room_member *member, struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_MEMBER, AS_ID(account), AS_ID(room));
    int found = row_next(&row, err);
    *member = found == 1 ? member_at(&row, 0) : (struct room_member){0};
    row_end(&row);
    return found < 0 ? -1 : 0;
}

int store_room_members(struct store *store, const struct uuid *room, uint64_t after, unsigned limit,
                       member_callback *each, void *context, struct err *err) {
    return give_members(ROW_BEGIN(store, STATEMENT_ROOM_MEMBERS, AS_ID(room), AS_NATURAL(after),
                                  AS_NATURAL(limit), AS_NUMBER(false)),
                        each, context, err);
}

int store_flagged_room_members(struct store *store, const struct uuid *room, uint64_t after, unsigned limit,
                               member_callback *each, void *context, struct err *err) {
    return give_members(ROW_BEGIN(store, STATEMENT_ROOM_MEMBERS, AS_ID(room), AS_NATURAL(after),
                                  AS_NATURAL(limit), AS_NUMBER(true)),
                        each, context, err);
}

// --- reserved names ------------------------------------------------------------------------------------------

int store_reserved_room_names(struct store *store, uint64_t after, unsigned limit,
                              bool (*each)(const char *name, uint64_t freed, void *context), void *context,
                              struct err *err) {
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_NAMES, AS_NATURAL(after), AS_NATURAL(limit));
    char name[LOGIN_MAX_BYTES + 1];
    int count = 0, more;
    while ((more = row_next(&row, err)) == 1) {
        if (!row_text(&row, 1, name, sizeof name)) {
            more = row_damaged(&row, err);
            break;
        }
        count++;
        if (!each(name, row_natural(&row, 0), context)) break;
    }
    row_end(&row);
    return more < 0 ? -1 : count;
}

int store_room_name_owner(struct store *store, const char *fold, uint64_t *room, struct err *err) {
    int64_t number = 0;
    struct row row = ROW_BEGIN(store, STATEMENT_ROOM_NAME_OWNER, AS_TEXT(fold));
    int found = row_take_number(&row, &number, err);
    *room = (uint64_t)number;
    return found;
}

// --- the setting ---------------------------------------------------------------------------------------------

int store_anyone_creates_rooms(struct store *store, struct err *err) {
    struct room_settings settings;
    struct str value = {0};
    if (store_room_settings(store, &settings, err) != 0) return -1;
    struct row row = ROW_BEGIN(store, STATEMENT_USER_ROOM_CREATORS);
    int anyone = row_next(&row, err);
    if (anyone == 1 && !row_str(&row, 1, &value)) anyone = row_damaged(&row, err);
    value = setting_trim_end(value);
    if (anyone == 1 && !str_equal_text(value, "anyone"))
        anyone =
            !str_equal_text(value, "admins") && row_number(&row, 0) == 0 && settings.direct == DIRECT_ANYONE;
    row_end(&row);
    return anyone;
}
