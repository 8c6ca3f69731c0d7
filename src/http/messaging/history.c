// GET /v1/messages, which pages through and searches stored room messages, and DELETE /v1/messages.
#include "http/messaging/history.h"

#include "base/clock.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/messaging/history_page.h"
#include "http/messaging/room_name.h"
#include "http/signin/credentials.h"
#include "store/messages/message_json.h"
#include "stream/publish.h"

#include <string.h>

// --- GET /v1/messages --------------------------------------------------------------------------------------

bool history_read_id(struct call *call, const char *parameter, bool *found, uint64_t *id) {
    struct str value;
    if (!call_parameter(call, parameter, found, &value)) return false;
    if (!*found || (text_parse_u64(value, id) && *id <= MESSAGE_ID_MAX)) return true;
    return call_refuse(call, PROBLEM_PARAMETER,
                       "the value must be a message ID, such as \"next\" of a page or a read marker",
                       parameter);
}

bool history_read_thread(struct call *call, uint64_t *id) {
    struct str value;
    bool found;
    *id = 0;
    if (!call_parameter(call, "thread", &found, &value)) return false;
    if (!found || (text_parse_u64(value, id) && *id > 0 && *id <= MESSAGE_ID_MAX)) return true;
    return call_refuse(call, PROBLEM_PARAMETER, "the value must be the \"id\" of a stored message", "thread");
}

bool history_read_reply(struct call *call, uint64_t *thread, bool *in_room) {
    if (!history_read_thread(call, thread) || !call_switch(call, "in_room", in_room)) return false;
    if (*thread != 0 || !*in_room) return true;
    return call_refuse(call, PROBLEM_FIELD, publish_reason(PUBLISH_BAD_IN_ROOM), "in_room");
}

bool history_read_timeline(struct call *call, bool *timeline) {
    bool found, replies;
    if (!call_parameter(call, "replies", &found, &(struct str){0}) || !call_switch(call, "replies", &replies))
        return false;
    *timeline = found && !replies;
    return true;
}

static bool read_unread(struct call *call, enum unread_place *place) {
    struct str value;
    bool found;
    if (!call_parameter(call, "unread", &found, &value)) return false;
    if (found && str_equal_text(value, "rooms")) *place = UNREAD_ROOMS;
    if (found && str_equal_text(value, "threads")) *place = UNREAD_THREADS;
    return !found || *place != UNREAD_OFF ||
           call_refuse(call, PROBLEM_PARAMETER, "the value must be rooms or threads", "unread");
}

static bool read_reply_filter(struct call *call, struct page_request *request) {
    bool folds;
    if (!history_read_thread(call, &request->thread) ||
        !history_read_id(call, "fold", &folds, &request->fold) ||
        !history_read_timeline(call, &request->timeline) || !read_unread(call, &request->unread))
        return false;
    int filters = request->timeline + folds + (request->thread != 0);
    const char *parameter = request->timeline ? "replies" : folds ? "fold" : "thread";
    if (filters > 1)
        return call_refuse(call, PROBLEM_PARAMETER, "send only one of `thread`, `fold` and `replies=false`",
                           parameter);
    if (filters > 0 && request->unread != UNREAD_OFF)
        return call_refuse(call, PROBLEM_PARAMETER,
                           "send `unread` without `thread`, `fold` and `replies=false`", parameter);
    if (filters > 0 && !request->name.given)
        return call_refuse(call, PROBLEM_PARAMETER, HISTORY_THREAD_NEEDS_ROOM, parameter);
    request->timeline |= request->unread == UNREAD_ROOMS;
    request->forward |= request->unread != UNREAD_OFF;
    return true;
}

static bool read_query(struct call *call, struct page_request *request) {
    struct str value;
    if (!call_search_parameter(call, "q", &request->searches, &value)) return false;
    if (!request->searches || str_copy(value, request->query, sizeof request->query)) return true;
    return call_refuse(call, PROBLEM_PARAMETER,
                       TRANSLATABLE("a search can have at most 256 bytes; use fewer words"), "q");
}

// Resolves `by` or `to`, if the request has it. Returns false after it has sent an error response.
static bool read_target(struct call *call, const char *parameter, bool *given, struct room_ref *target) {
    bool author = strcmp(parameter, "by") == 0;
    struct str value;
    struct err err;
    if (!call_parameter(call, parameter, given, &value)) return false;
    if (!*given) return true;
    struct store *store = worker_store(call->worker);
    int found =
        author ? store_peer_named(store, value, target, &err) : store_room_named(store, value, target, &err);
    // A user who cannot read the directory must not learn which logins exist. No author has the UUID of General.
    if (found == 0 && author && !call_sees_directory(call)) {
        target->uuid = room_general;
        return true;
    }
    if (found < 0) return call_fail(call, &err);
    if (found == 0 && author)
        return call_refuse(call, PROBLEM_NO_IDENTITY,
                           "no user has this login; for a deleted account, send its UUID", parameter);
    if (found == 0)
        return call_refuse(call, PROBLEM_NO_GROUP,
                           TRANSLATABLE("no room has this name or UUID; check the spelling"), parameter);
    return true;
}

static enum step_result step_page_request(struct call *call) {
    struct page_request *request = history_job_new(call, sizeof *request);
    bool bounded;
    if (request == NULL) return STEP_OVER;
    request->before = MESSAGE_ID_MAX;
    if (!room_name_read(call, &request->name) ||
        !history_read_id(call, "before", &bounded, &request->before) ||
        !history_read_id(call, "after", &request->forward, &request->after) ||
        !call_limit(call, &request->limit) || !call_switch(call, "pinned", &request->pinned) ||
        !call_switch(call, "mentions", &request->mentions) || !read_query(call, request) ||
        !call_switch(call, "saved", &request->saved) || (request->saved && !room_name_permit_saved(call)) ||
        !read_reply_filter(call, request) ||
        !read_target(call, "by", &request->has_author, &request->author) ||
        !call_switch(call, "files", &request->files))
        return STEP_OVER;
    (void)str_copy(str_of(call->account.login), request->login, sizeof request->login);
    request->job.query = history_page_query;
    request->job.fini = history_page_fini;
    bool filters = request->searches || request->mentions || request->has_author || request->files;
    request->job.lane = filters || request->unread != UNREAD_OFF ? HISTORY_SEARCHES : HISTORY_PAGES;
    request->job.direct = request->name.direct;
    return STEP_DONE;
}

static const struct step page_steps[] = {
    STEPS_AUTHORIZE,
    STEP(step_page_request),
    STEP(step_history_job),
};

// --- DELETE /v1/messages -----------------------------------------------------------------------------------

static bool prepare_deletion(struct call *call) {
    struct room_ref author = {0}, room = {0};
    bool by, to;
    if (!read_target(call, "by", &by, &author) || !read_target(call, "to", &to, &room)) return false;
    if (!by && !to)
        return call_refuse(call, PROBLEM_PARAMETER,
                           "name the messages to delete with by=USER, to=ROOM or both", "by");
    if (!edit_new(call, CHANGE_ERASE)) return false;
    struct change *change = &call->edit->proposal.change;
    message_change_init(change, CHANGE_ERASE, clock_wall_us());
    change->message.scope = !by ? ERASE_ROOM : to ? ERASE_AUTHOR_IN_ROOM : ERASE_AUTHOR;
    change->message.author = author.uuid;
    change->message.room = room;
    return true;
}

// --- the routes --------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_GET, "/v1/messages", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .steps = page_steps, .limited = true,
     .room = ROOM_IN_QUERY,
     .query = "to with before after limit q pinned by mentions thread fold replies files saved unread",
     .guests = true, .operation = "listMessages", .tag = "activities",
     .summary = "Read or search message history",
     .about = "Returns a page of the stored messages of one room, or of all the user's rooms. The newest "
              "message comes "
              "first, unless `after` or `unread` is given. A page has at most 1 MiB, and may be short or "
              "empty although "
              "`next` is set.",
     .gives = "200 MessagePage,404"},
    {METHOD_DELETE, "/v1/messages", WHO_ADMIN, TAKES_NOTHING, JSON_MAX, .prepare = prepare_deletion,
     .steps = authenticated_write_steps, .query = "by to", .operation = "deleteMessages", .tag = "activities",
     .summary = "Delete messages in bulk",
     .about = "Deletes all stored messages of a user, of a room, or of a user in a room. They are unreadable "
              "at once. A user's reactions are removed too.",
     .gives = "204,404"},
};

static const struct openapi_parameter parameters[] = {
    {"to", "query", "{type: string}", "The name or UUID of a group or a user room, or `@general`."},
    {"with", "query", "{type: string}", "The login or UUID of the other user of a direct conversation."},
    {"by", "query", "{type: string}", "The login or UUID of the author. A deleted account needs its UUID."},
    {"flagged", "query", "{type: boolean, default: false}", "Return only moderators and muted members."},
    {"online", "query", "{oneOf: [{type: boolean}, {type: string, enum: [here]}], default: false}",
     "`true` returns only members who subscribe to any room right now, and `here` only those who subscribe "
     "to this room. A page may be short while `next` is "
     "set."},
    {"before", "query", "{type: integer, format: int64, minimum: 0}",
     "Return only messages with a lower ID."},
    {"after", "query", "{type: integer, format: int64, minimum: 0}",
     "Return only messages with a higher ID, oldest first."},
    {"pinned", "query", "{type: boolean, default: false}", "Return only pinned messages."},
    {"saved", "query", "{type: boolean, default: false}",
     "Return only the messages that the user has saved."},
    {"mentions", "query", "{type: boolean, default: false}",
     "Return only mentions of the user or the user's groups, and `@all`, but not those by blocked users."},
    {"unread", "query", "{type: string, enum: [rooms, threads]}",
     "Return only the unread messages of the timelines, or of the followed threads, oldest first. All "
     "pages together have only the first 100 matches of each room."},
    {"files", "query", "{type: boolean, default: false}", "Return only messages that have a file."},
    {"thread", "query", "{type: integer, format: int64, minimum: 1}",
     "Selects a thread of the room by the ID of its root or of a reply."},
    {"replies", "query", "{type: boolean, default: true}",
     "With `false`, the request covers only the timeline, which omits the replies without `in_room`."},
    {"in_room", "query", "{type: boolean, default: false}",
     "Puts a reply into the room's timeline too. It needs `thread`."},
    {"fold", "query", "{type: integer, format: int64, minimum: 0}",
     "Omit the replies up to this ID whose root the user can read. It needs a room, and excludes "
     "`thread`."},
    {"q", "query", "{type: string, maxLength: 256}",
     "Return only messages that contain all of these words or parts of words, ignoring case, accents and "
     "width. "
     "Words in double quotes must occur as a phrase."},
    {0},
};

static const char *const schemas[] = {
    "    StoredMessage:",
    "      type: object",
    "      required: [id, name, at, author, activity]",
    "      properties:",
    "        id: {type: integer, format: int64, description: \"IDs increase with time across all rooms.\"}",
    "        name: {$ref: '#/components/schemas/MessageName'}",
    "        at: {type: integer, format: int64, description: \"Milliseconds since 1970.\"}",
    ("        edited_at: {type: integer, format: int64, description: \"The time of the last edit, if there "
     "was one.\"}"),
    "        author: {$ref: '#/components/schemas/Uuid'}",
    ROOM_PROPERTIES,
    "        activity: {$ref: '#/components/schemas/Activity'}",
    ANNOTATION_PROPERTIES,
    THREAD_PROPERTY,
    IN_ROOM_PROPERTY,
    MENTIONED_GROUPS_PROPERTY,
    "        saved: {const: true, description: The user has saved the message. Nobody else sees the field.}",
    "        deleted:",
    "          const: true",
    "          description: A deleted root under `replies=false`, with a nil author and an empty activity.",
    "        replies: {$ref: '#/components/schemas/Replies'}",
    "    Replies:",
    "      type: object",
    "      description: The replies that the user can read. A message without any lacks the field.",
    "      required: [count, last]",
    "      properties:",
    "        count: {type: integer, minimum: 0, maximum: 100, description: Counting stops at 100.}",
    "        last: {type: integer, format: int64, description: The ID of the newest reply.}",
    "        authors:",
    "          description: With `replies=false`, up to three recent authors, newest first.",
    "          type: array",
    "          items: {$ref: '#/components/schemas/Uuid'}",
    "    Authors:",
    "      type: object",
    "      description: The current names, by UUID, of the authors that the user may look up.",
    "      additionalProperties:",
    "        type: object",
    "        required: [login, name]",
    "        properties:",
    "          login: {type: string}",
    "          name: {type: string}",
    "          bot: {const: true}",
    "          guest: {const: true}",
    "          avatar: {$ref: '#/components/schemas/ImageVersion'}",
    "    MessagePage:",
    "      type: object",
    "      required: [messages, authors, next]",
    "      properties:",
    "        messages: {type: array, items: {$ref: '#/components/schemas/StoredMessage'}}",
    "        authors: {$ref: '#/components/schemas/Authors'}",
    "        next:",
    "          type: [integer, 'null']",
    "          format: int64",
    "          description: The value of `before` for the next page, or of `after` when paging forwards.",
    NULL,
};

#define ALICE "019b7a2e-5c41-7d3a-9f06-2b8e41c7d905"

static const struct openapi_example examples[] = {
    {"MessagePage", NULL,
     "{messages: [{id: 1796000704364021, name: [log.rooms, 1796000704364021], at: 1796000704364, "
     "author: " ALICE ", to: '@general', group: ffffffff-ffff-ffff-ffff-ffffffffffff, activity: {content: "
     "hello, authenticated_user: alice}}], "
     "authors: {" ALICE ": {login: alice, name: Alice Smith}}, next: null}"},
    {0},
};

const struct api_section history_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                        examples};
