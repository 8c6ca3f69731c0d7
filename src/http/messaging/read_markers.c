// GET /v1/read, which lists a user's conversations with their unread counts, and PUT /v1/read, which moves a
// read marker, marks a message as unread or chooses a favourite.
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/json_entries.h"
#include "http/messaging/history.h"
#include "http/messaging/history_pool.h"
#include "http/messaging/room_name.h"
#include "store/messages/habits.h"
#include "store/messages/history_import.h"
#include "store/messages/participants.h"
#include "store/messages/room_members.h"
#include "store/messages/room_preferences.h"
#include "store/messages/webhooks.h"
#include "stream/rooms/room_lookup.h"
#include "wire/value.h"

// Besides favourites, the list has at most this many direct conversations, the last to be started.
#define LISTED_DIRECT_MAX 2000

// --- GET /v1/read ------------------------------------------------------------------------------------------

struct list_request {
    struct history_job job;
    struct room_name name;
    bool timeline;
};

struct room_list {
    struct list_request *request;
    struct store *store;
    struct json_writer json;
    unsigned direct_rooms;
    int64_t oldest_direct; // the number of the last direct room that store_room_views has listed
    bool failed;
};

static int write_title(struct room_list *list, const struct room_view *view) {
    struct err *err = &list->request->job.err;
    struct account peer = {0};
    char imported[IMPORTED_NAME_MAX + 1] = "";
    if (view->ref.direct) {
        int found = store_find_uuid(list->store, &view->ref.uuid, &peer, NULL, err);
        if (found == 0) found = store_imported_author(list->store, &view->ref.uuid, imported, err);
        if (found < 0) return -1;
    }
    const char *title = view->number == ROOM_GENERAL ? GENERAL_NAME
                        : view->user_room            ? view->name + 1
                        : peer.name[0] != '\0'       ? peer.name
                        : imported[0] != '\0'        ? imported
                                                     : view->name;
    json_put_text(&list->json, "name", title);
    if (peer.avatar != 0) json_put_int(&list->json, "avatar", (int64_t)peer.avatar);
    if (peer.guest) json_put_bool(&list->json, "guest", true);
    return 0;
}

static int write_permissions(struct room_list *list, const struct room_view *view) {
    int may_post =
        store_view_may_post(list->store, &list->request->name.reader, view, &list->request->job.err);
    json_put_bool(&list->json, "can_post", may_post == 1);
    json_put_bool(&list->json, "muted", view->muted);
    json_put_bool(&list->json, "moderator", view->moderator);
    if (!uuid_is_nil(&view->speakers)) json_put_uuid(&list->json, "speakers", &view->speakers);
    return may_post < 0 ? -1 : 0;
}

// Writes only the values that have been set.
static int write_preferences(struct room_list *list, const struct room_ref *room) {
    const struct uuid *reader = &list->request->name.reader;
    struct err *err = &list->request->job.err;
    struct room_topic topic = {0};
    enum notify_level level;
    struct notify_default preset;
    int blocked = room->direct ? store_blocks(list->store, reader, &room->uuid, err) : 0;
    if (blocked < 0 || store_notify_level(list->store, reader, room, &level, err) != 0) return -1;
    if (!room->direct && store_room_topic(list->store, &room->uuid, &topic, err) != 0) return -1;
    if (store_notify_default(list->store, room, &preset, err) != 0) return -1;
    if (topic.text[0] != '\0') json_put_text(&list->json, "topic", topic.text);
    if (level != NOTIFY_DEFAULT) json_put_text(&list->json, "notify", notify_level_name(level));
    if (preset.version != 0 || preset.level == NOTIFY_NONE)
        json_put_text(&list->json, "notify_default", notify_level_name(preset.level));
    if (blocked == 1) json_put_bool(&list->json, "blocked", true);
    return 0;
}

struct webhook_names {
    struct json_writer *json;
    bool begun; // The array has been opened.
};

static bool add_webhook_name(const struct webhook *webhook, void *context) {
    struct webhook_names *names = context;
    if (!names->begun) json_begin_array(names->json, "webhooks");
    names->begun = true;
    json_put_text(names->json, NULL, webhook->name);
    return true;
}

// Members can see which programs post to their room or receive its messages.
static int write_webhooks(struct room_list *list, const struct room_view *view) {
    struct webhook_names names = {.json = &list->json};
    if (view->ref.direct) return 0;
    int count = store_webhooks_of_room(list->store, &view->ref.uuid, add_webhook_name, &names,
                                       &list->request->job.err);
    if (names.begun) json_end_array(&list->json);
    return count < 0 ? -1 : 0;
}

// Access check: the members of a user room are as private as the directory, except for its guests.
static bool sees_members(const struct room_name *name, const struct room_view *view) {
    return !view->user_room || name->sees_directory || name->guest;
}

static int write_participants(struct room_list *list, const struct room_view *view) {
    struct list_request *request = list->request;
    struct participants others;
    if (!sees_members(&request->name, view)) return 0;
    if (store_participants(list->store, &request->name.reader, view, &others, &request->job.err) != 0)
        return -1;
    if (others.is_conversation) json_put_bool(&list->json, "conversation", true);
    if (others.count == 0) return 0;
    json_begin_array(&list->json, "participants");
    for (const struct account *user = others.accounts; user < others.accounts + others.count; user++) {
        json_begin_object(&list->json, NULL);
        json_put_uuid(&list->json, "uuid", &user->uuid);
        json_put_text(&list->json, "login", user->login);
        json_put_text(&list->json, "name", user->name);
        if (user->avatar != 0) json_put_int(&list->json, "avatar", (int64_t)user->avatar);
        if (user->guest) json_put_bool(&list->json, "guest", true);
        json_end_object(&list->json);
    }
    json_end_array(&list->json);
    return 0;
}

// Returns 1, or 0 for a direct conversation of which nothing is left to list, or -1.
static int find_unread(struct room_list *list, const struct room_view *view, bool is_favorite,
                       struct room_unread *unread) {
    const struct list_request *request = list->request;
    const struct uuid *reader = &request->name.reader;
    struct err *err = &list->request->job.err;
    struct room_unread with_replies = {0};
    if ((request->timeline ? store_timeline_unread : store_unread)(list->store, reader, view, unread, err) !=
        0)
        return -1;
    if (!view->ref.direct || unread->last != 0 || request->name.given || is_favorite) return 1;
    if (request->timeline && store_unread(list->store, reader, view, &with_replies, err) != 0) return -1;
    return with_replies.last != 0;
}

static int write_mark(struct room_list *list, const struct room_view *view) {
    struct list_request *request = list->request;
    struct unread_mark mark;
    if (store_room_mark(list->store, &request->name.reader, view, request->timeline, &mark,
                        &request->job.err) != 0)
        return -1;
    if (mark.id != 0) unread_mark_write(&list->json, &mark);
    return 0;
}

static int write_room(struct room_list *list, const struct room_view *view) {
    const struct room_name *name = &list->request->name;
    struct json_writer *json = &list->json;
    struct room_unread unread;
    int favorite = store_is_favorite(list->store, &name->reader, &view->ref, &list->request->job.err);
    int listed = favorite < 0 ? -1 : find_unread(list, view, favorite == 1, &unread);
    if (listed != 1) return listed;
    json_begin_object(json, NULL);
    room_write_fields(json, view);
    if (write_title(list, view) != 0) return -1;
    json_put_int(json, "read", (int64_t)unread.read);
    json_put_int(json, "last", (int64_t)unread.last);
    json_put_int(json, "unread", unread.unread);
    if (write_mark(list, view) != 0) return -1;
    if (favorite == 1) json_put_bool(json, "favorite", true);
    // The size of General is the number of accounts, which belongs to the directory.
    if (view->number != ROOM_GENERAL || name->sees_directory) {
        int64_t members;
        if (store_count_members(list->store, view, &members, &list->request->job.err) != 0) return -1;
        json_put_int(json, "members", members);
    }
    if (write_permissions(list, view) != 0 || write_preferences(list, &view->ref) != 0) return -1;
    if (view->user_room) {
        json_put_bool(json, "user_room", true);
        json_put_bool(json, "private", view->is_private);
        json_put_bool(json, "archived", view->archived);
        if (view->temporary) json_put_bool(json, "temporary", true);
    }
    room_options_write(json, &view->options);
    if (write_webhooks(list, view) != 0 || write_participants(list, view) != 0 ||
        room_write_guests(json, list->store, view, sees_members(name, view), &list->request->job.err) != 0)
        return -1;
    json_end_object(json);
    return 0;
}

static bool add_room(const struct room_view *view, void *context) {
    struct room_list *list = context;
    list->failed = write_room(list, view) != 0;
    list->direct_rooms += view->ref.direct;
    if (view->ref.direct) list->oldest_direct = view->number;
    return !list->failed && list->direct_rooms < LISTED_DIRECT_MAX;
}

// Adds a favourite direct room that has no message yet, or is too old for the list.
static bool add_unlisted_favorite(const struct room_view *view, void *context) {
    struct room_list *list = context;
    const struct room_name *name = &list->request->name;
    if (view->number != ROOM_UNUSED && view->number <= list->oldest_direct) return true;
    int found =
        room_is_reachable(list->store, &name->reader, view, !name->sees_directory, &list->request->job.err);
    list->failed = found < 0 || (found == 1 && write_room(list, view) != 0);
    return !list->failed;
}

static int query_rooms(struct history_job *job, struct store *store) {
    struct room_list list = {
        .request = (struct list_request *)job, .store = store, .json = json_begin(&job->body)};
    const struct room_name *name = &list.request->name;
    struct room_settings settings;
    struct room_view view = {0};
    int found = name->given ? room_name_find(name, store, &view, &job->err) : 1;
    if (found != 1) return found;
    if (store_room_settings(store, &settings, &job->err) != 0) return -1;
    json_put_bool(&list.json, "general", settings.general && !name->guest);
    json_put_text(&list.json, "direct", direct_policy_name(settings.direct));
    if (!settings.public_stream || name->guest) json_put_bool(&list.json, "public_stream", false);
    json_begin_array(&list.json, "rooms");
    int rc = name->given ? write_room(&list, &view)
                         : store_room_views(store, &name->reader, name->scope, add_room, &list, &job->err);
    if (rc >= 0 && !list.failed && !name->given && name->scope == ROOMS_ALL)
        rc = store_favorite_direct_rooms(store, &name->reader, add_unlisted_favorite, &list, &job->err);
    if (rc < 0 || list.failed) return -1;
    json_end_array(&list.json);
    return json_end(&list.json) == 0 ? 1 : err_set(&job->err, ERR_MEMORY, "out of memory");
}

static enum step_result step_list_request(struct call *call) {
    struct list_request *request = history_job_new(call, sizeof *request);
    if (request == NULL || !room_name_read(call, &request->name) ||
        !history_read_timeline(call, &request->timeline))
        return STEP_OVER;
    request->job.query = query_rooms;
    request->job.lane = HISTORY_PAGES;
    request->job.direct = request->name.direct;
    return STEP_DONE;
}

static const struct step list_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_list_request),
    STEP(step_history_job),
};

// --- PUT /v1/read ------------------------------------------------------------------------------------------

static bool prepare_marker(struct call *call, const struct room_ref *room, uint64_t thread, uint64_t id) {
    const struct read_marker marker = {.account = call->account.uuid, .room = *room, .id = id};
    if (!edit_new(call, CHANGE_READ)) return false;
    struct change *change = &call->edit->proposal.change;
    struct buf *value = &call->edit->value;
    if (read_marker_append(value, &marker) != 0)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    message_change_init(change, CHANGE_READ, clock_wall_us());
    change->value = buf_str(value);
    change->extension.reads_thread = thread != 0;
    change->extension.thread = thread;
    return true;
}

static bool prepare_habit(struct call *call, enum change_kind kind, const struct room_ref *room) {
    if (!edit_new(call, kind)) return false;
    call->edit->proposal.change = (struct change){.kind = kind,
                                                  .credential = call->account.credential_version,
                                                  .message = {.author = call->account.uuid, .room = *room}};
    return true;
}

static bool prepare_mark(struct call *call, const struct room_ref *room, uint64_t thread,
                         const struct value *unread) {
    uint64_t id = 0;
    if (value_kind(unread) != VALUE_NULL &&
        (value_kind(unread) != VALUE_NUMBER || !text_parse_u64(value_text(unread), &id) || id == 0))
        return call_refuse(call, PROBLEM_FIELD,
                           "unread must be the ID of a message, or null to clear the mark", "unread");
    if (!prepare_habit(call, CHANGE_MARK, room)) return false;
    call->edit->proposal.change.message.id = id;
    call->edit->proposal.change.extension.thread = thread;
    return true;
}

static bool prepare_favorite(struct call *call, const struct room_ref *room, const struct value *favorite) {
    if (value_kind(favorite) != VALUE_BOOL)
        return call_refuse(call, PROBLEM_FIELD, "favorite must be true or false", "favorite");
    return prepare_habit(call, value_is_true(favorite) ? CHANGE_FAVORITE : CHANGE_UNFAVORITE, room);
}

bool read_marker_prepare(struct call *call, const struct room_ref *room, uint64_t thread,
                         const struct value *body) {
    const char *field = thread != 0 ? "read" : "id";
    const struct value *read = value_member(body, field), *unread = value_member(body, "unread");
    uint64_t id;
    if (value_count(body) == 1 && unread != NULL) return prepare_mark(call, room, thread, unread);
    if (value_count(body) == 1 && value_kind(read) == VALUE_NUMBER && text_parse_u64(value_text(read), &id))
        return prepare_marker(call, room, thread, id);
    if (thread == 0)
        return call_refuse(
            call, PROBLEM_FIELD,
            "send one field: id with the ID of the last message that was read, unread, or favorite", field);
    return call_refuse(call, PROBLEM_FIELD,
                       "send one field: read with the ID of a reply, following with true or false, or unread",
                       value_member(body, "following") != NULL ? "following" : field);
}

static bool prepare_update(struct call *call) {
    struct room_view view;
    bool timeline;
    if (!room_name_resolve(call, false, &view) || !history_read_timeline(call, &timeline)) return false;
    const struct value *body = fields_read_object(call);
    if (body == NULL) return false;
    const struct value *favorite = value_member(body, "favorite");
    if (favorite != NULL && value_count(body) == 1) return prepare_favorite(call, &view.ref, favorite);
    if (!read_marker_prepare(call, &view.ref, 0, body)) return false;
    struct change *change = &call->edit->proposal.change;
    change->extension.reads_timeline = timeline && change->kind == CHANGE_READ;
    return true;
}

static enum step_result step_update_response(struct call *call) {
    const struct answer *answer = &call->edit->proposal.answer;
    const struct change *change = &call->edit->proposal.change;
    if (answer->outcome == OUTCOME_ABSENT &&
        (change->kind == CHANGE_FAVORITE || change->kind == CHANGE_UNFAVORITE)) {
        room_name_refuse(call, change->message.room.direct);
        return STEP_OVER;
    }
    if (answer->outcome == OUTCOME_ABSENT && text_has(call->route->query, STR("thread")))
        return step_refuse(call, PROBLEM_NO_ACTIVITY, HISTORY_NO_SUCH_THREAD, "thread");
    if (answer->outcome == OUTCOME_ABSENT)
        return step_refuse(
            call, PROBLEM_NO_ACTIVITY,
            TRANSLATABLE(
                "this conversation has no such message; it may have been deleted, or be a reply in a thread"),
            "unread");
    call_changed(call, answer);
    return STEP_OVER;
}

const struct step read_marker_steps[] = {
    STEPS_AUTHORIZE, STEP(step_change), STEP(step_propose), STEP(step_copies), STEP(step_update_response),
};

// --- the routes --------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/v1/read", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .steps = list_steps, .limited = true,
     .room = ROOM_IN_QUERY, .query = "to with replies", .guests = true, .operation = "listConversations",
     .tag = "activities", .summary = "List rooms with unread counts",
     .about = "Returns General and the user's groups, user rooms and direct conversations, or only the named "
              "room.",
     .gives = "200 Conversations,404"},
    {METHOD_PUT, "/v1/read", WHO_ACCOUNT, TAKES_JSON, JSON_MAX, .prepare = prepare_update,
     .steps = read_marker_steps, .limited = true, .room = ROOM_IN_QUERY, .query = "to with replies",
     .guests = true, .operation = "markRead", .tag = "activities",
     .summary = "Mark a room as read, unread or favourite",
     .about = "Advances the user's read marker in a room. A lower ID changes nothing. The server stores "
              "markers once a "
              "second, so the response can take that long. `unread` sets or clears a mark instead, and "
              "`favorite` a favourite.",
     .body = "ReadMarker", .gives = "204,404,409"},
};

static const struct openapi_parameter parameters[] = {
    {"to", "query", "{type: string}", "The name or UUID of a group or a user room, or `@general`."},
    {"with", "query", "{type: string}", "The login or UUID of the other user of a direct conversation."},
    {0},
};

static const char *const schemas[] = {
    "    ReadMarker:",
    "      type: object",
    "      additionalProperties: false",
    "      minProperties: 1",
    "      maxProperties: 1",
    "      properties:",
    UNREAD_PROPERTY,
    "        favorite: {type: boolean}",
    ("        id: {type: integer, format: int64, minimum: 0, description: \"The ID of the last message that "
     "was read.\"}"),
    "    Conversation:",
    "      type: object",
    "      required: [name, read, last, unread, can_post, muted, moderator, history, past, max_age]",
    "      properties:",
    ROOM_PROPERTIES,
    "        name: {type: string, description: \"The title to show. It is empty for a deleted user.\"}",
    "        avatar: {$ref: '#/components/schemas/ImageVersion'}",
    "        read: {type: integer, format: int64, description: \"The user's read marker, or 0.\"}",
    "        last: {type: integer, format: int64, description: \"The ID of the newest message, or 0.\"}",
    "        unread: {type: integer, maximum: 100, description: \"Others' messages after the marker.\"}",
    "        marked: {$ref: '#/components/schemas/Mark'}",
    "        favorite: {type: boolean, description: Present only for a favourite of the user.}",
    ("        members: {type: integer, format: int32, description: \"For General, it depends on the option "
     "`directory`.\"}"),
    "        guest: {const: true, description: The other user of a direct conversation is a guest.}",
    "        guests: {$ref: '#/components/schemas/RoomGuests'}",
    "        can_post: {type: boolean}",
    "        muted: {type: boolean}",
    "        webhooks: {type: array, items: {type: string}, description: The names of its webhooks.}",
    "        moderator: {type: boolean}",
    "        speakers: {$ref: '#/components/schemas/Uuid'}",
    "        history: {type: boolean}",
    "        past: {enum: [joined, all]}",
    "        max_age: {type: [string, 'null']}",
    "        user_room: {type: boolean, description: \"Present only for a user room, like the next two.\"}",
    "        private: {type: boolean}",
    "        archived: {type: boolean}",
    "        temporary: {type: boolean, description: Present only for a temporary room.}",
    "        topic: {type: string, description: Present only if the room has a topic.}",
    "        notify: {enum: [all, mentions, none], description: Present only if the user has set it.}",
    "        notify_default: {enum: [all, mentions, none], description: Present only if it has been set.}",
    "        blocked: {type: boolean, description: Present only if the user has blocked the other user.}",
    "        conversation: {type: boolean, description: Present only for a conversation of several users.}",
    "        participants:",
    "          description: The other members of such a conversation, while it has 3 to 21 members.",
    "          type: array",
    "          items:",
    "            type: object",
    "            required: [uuid, login, name]",
    "            properties:",
    "              uuid: {$ref: '#/components/schemas/Uuid'}",
    "              login: {type: string}",
    "              name: {type: string}",
    "              avatar: {$ref: '#/components/schemas/ImageVersion'}",
    "              guest: {const: true}",
    "    RoomGuests:",
    "      description: The enabled guests of a room. Absent if it has none.",
    "      type: object",
    "      required: [count, names]",
    "      properties:",
    "        count: {type: integer, format: int32}",
    "        names:",
    "          description: Up to five of them. Empty if the reader may not list the room's members.",
    "          type: array",
    "          items: {type: string}",
    "    Conversations:",
    "      type: object",
    "      required: [general, direct, rooms]",
    "      properties:",
    "        general: {type: boolean, description: \"Whether the user has General (`herald.general`).\"}",
    "        direct: {enum: [anyone, shared, 'off'], description: \"The value of `herald.direct`.\"}",
    "        public_stream: {type: boolean, description: Present only if the user has no public stream.}",
    "        rooms: {type: array, items: {$ref: '#/components/schemas/Conversation'}}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"ReadMarker", NULL, "{id: 1796000704364021}"},
    {"Conversations", NULL,
     ("{general: true, direct: anyone, rooms: [{to: '@general', group: ffffffff-ffff-ffff-ffff-ffffffffffff, "
      "name: General, "
      "read: 0, last: 1796000704364021, unread: 1, members: 2, can_post: true, muted: false, moderator: "
      "false, history: true, "
      "past: all, max_age: null}]}")},
    {0},
};

const struct api_section read_markers_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                             examples};
