// Reads and writes the field `rooms` of an application. See app_reading.h.
#include "http/apps/app_reading.h"

#include "store/messages/rooms.h"

static bool add_room(const struct app_reading *reading, struct str name) {
    struct room_limit *limit = &reading->app->settings.rooms;
    struct room_ref room;
    struct err err;
    int found = planned_room(reading->server->planned, reading->server->store, name, &room, &err);
    if (found < 0) return app_refuse_storage(reading->refusal, &err);
    if (found == 0)
        return app_refuse_value(reading, name,
                                "there is no such room; name a group, @general, or a user room as @NAME, "
                                "and give each room its own line or --room");
    if (!room_limit_covers(limit, &room.uuid)) limit->rooms[limit->count++] = room.uuid;
    return true;
}

bool app_read_rooms(const struct app_reading *reading, const struct value *list) {
    struct value_walk walk = value_walk(list);
    reading->app->settings.rooms = (struct room_limit){.applies = value_kind(list) != VALUE_NULL};
    if (value_kind(list) == VALUE_NULL) return true;
    if (!app_expect_texts(reading, list, "the value must be an array of room names, or null for all rooms"))
        return false;
    if (value_count(list) > ROOM_LIMIT_MAX)
        return app_refuse_field(reading, "the limit is 16 rooms per application");
    for (const struct value *item; (item = value_next(&walk)) != NULL;)
        if (!add_room(reading, value_text(item))) return false;
    return true;
}

// A bot has an account and no redirect URI, so its tokens reach only the rooms of that account.
bool app_reads_all_user_rooms(const struct app_settings *settings) {
    bool is_bot = !uuid_is_nil(&settings->account) && settings->redirects[0] == '\0';
    return settings->flags & APP_STREAM && !settings->rooms.applies && !is_bot;
}

// A limit stays while messaging is off, so that turning it on again does not open all rooms.
bool app_check_rooms(const struct app_reading *reading, const struct value *body, bool had_all_rooms) {
    const struct app_settings *settings = &reading->app->settings;
    const struct value *rooms = value_member(body, "rooms");
    if (rooms == NULL && !had_all_rooms && app_reads_all_user_rooms(settings))
        return app_refuse(
            reading->refusal, PROBLEM_FIELD, "rooms",
            "messaging needs a choice of rooms; use --room ROOM, or --all-rooms for all rooms and "
            "direct messages of each user (all-rooms: yes in a site file, \"rooms\":null in the API)");
    if (settings->flags & APP_STREAM || value_kind(rooms) != VALUE_ARRAY) return true;
    return app_refuse(reading->refusal, PROBLEM_FIELD, "rooms",
                      "rooms apply only to messaging; allow messaging in the web UI, or add --stream");
}

unsigned app_put_rooms(struct json_writer *json, struct store *store, const struct room_limit *limit,
                       const struct uuid *reader) {
    unsigned count = 0;
    if (!limit->applies) return 0;
    json_begin_array(json, "rooms");
    for (const struct uuid *room = limit->rooms; room < limit->rooms + limit->count; room++) {
        struct room_view view;
        int found = reader != NULL
                        ? store_room_view(store, reader, &(struct room_ref){.uuid = *room}, &view, NULL)
                        : store_whole_room(store, room, &view, NULL);
        if (found == 1) json_put_text(json, NULL, view.name);
        json->failed |= found < 0;
        count += found == 1;
    }
    json_end_array(json);
    return count;
}
