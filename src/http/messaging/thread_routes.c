// GET /v1/threads, which lists the threads that a user follows, and PUT /v1/threads, which follows or reads one.
#include "base/clock.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/messaging/history.h"
#include "http/messaging/thread_list.h"
#include "wire/value.h"

#define NEEDS_THREAD "name a thread of the room with thread=ID"

// --- GET /v1/threads ---------------------------------------------------------------------------------------

static enum step_result step_list_request(struct call *call) {
    struct thread_request *request = history_job_new(call, sizeof *request);
    bool paged;
    if (request == NULL) return STEP_OVER;
    request->before = MESSAGE_ID_MAX;
    if (!room_name_read(call, &request->name) || !history_read_thread(call, &request->thread) ||
        !history_read_id(call, "before", &paged, &request->before))
        return STEP_OVER;
    if (request->name.given != (request->thread != 0))
        return step_refuse(call, PROBLEM_PARAMETER,
                           request->name.given ? NEEDS_THREAD : HISTORY_THREAD_NEEDS_ROOM, "thread");
    if (paged && request->name.given)
        return step_refuse(call, PROBLEM_PARAMETER, "send either `thread` or `before`, not both", "before");
    request->job.query = thread_list_query;
    request->job.lane = HISTORY_PAGES;
    request->job.direct = request->name.direct;
    return STEP_DONE;
}

static enum step_result step_list_response(struct call *call) {
    const struct thread_request *request = call->kept;
    if (request->job.result == 0 && request->has_room)
        return step_refuse(call, PROBLEM_NO_ACTIVITY, HISTORY_NO_SUCH_THREAD, "thread");
    return step_history_job(call);
}

static const struct step list_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_list_request),
    STEP(step_history_query),
    STEP(step_list_response),
};

// --- PUT /v1/threads ---------------------------------------------------------------------------------------

static bool prepare_choice(struct call *call, const struct room_ref *room, uint64_t thread, bool following) {
    enum change_kind kind = following ? CHANGE_FOLLOW : CHANGE_UNFOLLOW;
    if (!edit_new(call, kind)) return false;
    struct change *change = &call->edit->proposal.change;
    message_change_init(change, (int)kind, clock_wall_us());
    change->credential = call->account.credential_version;
    change->message.author = call->account.uuid;
    change->message.room = *room;
    change->message.id = thread;
    return true;
}

static bool prepare_update(struct call *call) {
    struct room_view view;
    uint64_t thread;
    if (!room_name_resolve(call, false, &view) || !history_read_thread(call, &thread)) return false;
    if (thread == 0) return call_refuse(call, PROBLEM_PARAMETER, NEEDS_THREAD, "thread");
    const struct value *body = fields_read_object(call);
    if (body == NULL) return false;
    const struct value *following = value_member(body, "following");
    if (value_count(body) == 1 && value_kind(following) == VALUE_BOOL)
        return prepare_choice(call, &view.ref, thread, value_is_true(following));
    return read_marker_prepare(call, &view.ref, thread, body);
}

// --- the routes --------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/v1/threads", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .steps = list_steps, .limited = true,
     .room = ROOM_IN_QUERY, .query = "to with thread before", .guests = true, .operation = "listThreads",
     .tag = "activities", .summary = "List followed threads",
     .about =
         "Returns up to 100 followed threads that have a readable reply or a mark, the most recently active "
         "first. The first page ends with up to 100 older threads that have a mark, which later pages "
         "repeat. With a room and `thread`, it returns only that thread, followed or not. It needs the "
         "feature `following`.",
     .gives = "200 Threads,404"},
    {METHOD_PUT, "/v1/threads", WHO_ACCOUNT, TAKES_JSON, JSON_MAX, .prepare = prepare_update,
     .steps = read_marker_steps, .limited = true, .room = ROOM_IN_QUERY, .query = "to with thread",
     .guests = true, .operation = "updateThread", .tag = "activities",
     .summary = "Follow a thread, or mark it",
     .about = "Needs a room and `thread`. A marker can take a second, never moves "
              "back, and is ignored unless the user follows the thread. `unread` also follows the thread.",
     .body = "ThreadUpdate", .gives = "204,404,409"},
};

static const struct openapi_parameter parameters[] = {
    {"to", "query", "{type: string}", "The name or UUID of a group or a user room, or `@general`."},
    {"with", "query", "{type: string}", "The login or UUID of the other user of a direct conversation."},
    {"before", "query", "{type: integer, format: int64, minimum: 0}", "The `next` of the previous page."},
    {0},
};

#define STATE_PROPERTIES                                                                                     \
    ROOM_PROPERTIES, "        thread: {type: integer, format: int64, description: The ID of the root.}",     \
        "        following: {type: boolean}",                                                                \
        "        read: {type: integer, format: int64, description: The replies up to this ID are read.}",    \
        "        unread: {type: integer, maximum: 100, description: It is 0 unless the user follows.}"

static const char *const schemas[] = {
    "    ThreadUpdate:",
    "      type: object",
    "      additionalProperties: false",
    "      minProperties: 1",
    "      maxProperties: 1",
    "      properties:",
    "        read: {type: integer, format: int64, minimum: 0, description: The last reply that was read.}",
    "        following: {type: boolean}",
    UNREAD_PROPERTY,
    "    ThreadEvent:",
    "      description: The user's new state in a thread. It is sent only with `events=threads`.",
    "      type: object",
    "      required: [thread, following, read, unread]",
    "      properties:",
    STATE_PROPERTIES,
    "    Thread:",
    "      type: object",
    "      required: [thread, following, read, unread, replies, root, reply]",
    "      properties:",
    STATE_PROPERTIES,
    "        marked: {$ref: '#/components/schemas/Mark'}",
    "        replies: {$ref: '#/components/schemas/Replies'}",
    "        root:",
    "          description: It is null if the root is gone or the user cannot read it.",
    "          oneOf: [{$ref: '#/components/schemas/StoredMessage'}, {type: 'null'}]",
    "        reply:",
    "          description: The first unread reply, or else the newest.",
    "          oneOf: [{$ref: '#/components/schemas/StoredMessage'}, {type: 'null'}]",
    "        authors: {$ref: '#/components/schemas/Authors'}",
    "    ThreadPage:",
    "      type: object",
    "      required: [threads, authors, next]",
    "      properties:",
    "        threads: {type: array, items: {$ref: '#/components/schemas/Thread'}}",
    "        authors: {$ref: '#/components/schemas/Authors'}",
    "        next: {type: [integer, 'null'], format: int64, description: It can follow a short page.}",
    "    Threads:",
    "      oneOf: [{$ref: '#/components/schemas/ThreadPage'}, {$ref: '#/components/schemas/Thread'}]",
    NULL,
};

static const struct openapi_example examples[] = {
    {"ThreadUpdate", NULL, "{following: true}"},
    {"Threads", NULL, "{threads: [], next: null, authors: {}}"},
    {0},
};

const struct api_section threads_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                        examples};
