// The routes that react to a stored room message, pin it or save it.
#include "http/messaging/reactions.h"

#include "base/clock.h"
#include "base/emoji.h"
#include "base/translatable.h"
#include "http/call_answer.h"
#include "http/call_read.h"
#include "http/directory/edit.h"
#include "http/messaging/room_name.h"
#include "stream/publish.h"

#include <stdlib.h>

#define UPDATE_BYTES 256u // what publish_limit charges for an `updated` event

#define NO_SUCH_MESSAGE                                                                                      \
    TRANSLATABLE("you cannot read a stored room message with this ID; it may have been deleted, or belong "  \
                 "to the public "                                                                            \
                 "stream")

// --- requests ----------------------------------------------------------------------------------------------

// Decodes a parameter of the path into worker->text. The result is empty if the encoding is invalid.
static struct str path_parameter(struct call *call, unsigned index) {
    struct buf *text = &call->worker->text;
    buf_truncate(text, 0);
    return http_decode(call->conn->params[index], text, NULL) == 0 ? buf_str(text) : STR("");
}

static bool prepare_annotation(struct call *call, enum change_kind kind) {
    struct http_worker *worker = call->worker;
    uint64_t number;
    if (!edit_new(call, kind)) return false;
    struct change *change = &call->edit->proposal.change;
    message_change_init(change, (int)kind, clock_wall_us());
    change->message.author = call->account.uuid;
    change->message.restricted = (call->principal.limits & PRINCIPAL_NO_DIRECT) != 0;
    change->credential = call->account.credential_version;
    if (!text_parse_u64(call->conn->params[1], &number) ||
        !message_change_set_name(change, path_parameter(call, 0), number))
        return call_refuse(call, PROBLEM_NO_ACTIVITY, NO_SUCH_MESSAGE, NULL);
    uint64_t wait_ms = stream_charge(worker->stream, worker->index, &call->conn->paid_us, UPDATE_BYTES);
    if (wait_ms > 0) return call_refuse_wait(call, PROBLEM_WAIT, PUBLISH_LIMIT_EXCEEDED, wait_ms);
    return true;
}

static bool prepare_reaction(struct call *call) {
    char *emoji = call->kept = malloc(EMOJI_MAX + 1);
    call->forget = free;
    if (emoji == NULL) return call_refuse(call, PROBLEM_BUSY, publish_reason(PUBLISH_NO_MEMORY), NULL);
    if (!emoji_parse(path_parameter(call, 2), emoji))
        return call_refuse(
            call, PROBLEM_PARAMETER,
            "send one emoji of at most 64 bytes as percent-encoded UTF-8, such as %F0%9F%91%8D", "emoji");
    bool adds = call->route->method == METHOD_PUT, all = false;
    if (!adds && !call_switch(call, "all", &all)) return false;
    if (!prepare_annotation(call, adds ? CHANGE_REACT : all ? CHANGE_EMOJI_CLEAR : CHANGE_UNREACT))
        return false;
    call->edit->proposal.change.value = str_of(emoji);
    return true;
}

static bool prepare_pin(struct call *call) {
    return prepare_annotation(call, call->route->method == METHOD_PUT ? CHANGE_PIN : CHANGE_UNPIN);
}

static bool prepare_saving(struct call *call) {
    return room_name_permit_saved(call) &&
           prepare_annotation(call, call->route->method == METHOD_PUT ? CHANGE_SAVE : CHANGE_UNSAVE);
}

// --- responses ---------------------------------------------------------------------------------------------

static const char *missing_right(const struct call *call) {
    return call->route->prepare == prepare_reaction
               ? TRANSLATABLE("you cannot react here, because you are muted; ask a moderator")
               : TRANSLATABLE(
                     "only users who may post in a room can pin and unpin its messages; ask a moderator");
}

static enum step_result step_respond(struct call *call) {
    const struct answer *answer = &call->edit->proposal.answer;
    if (answer->outcome == OUTCOME_ABSENT)
        call_problem(call, PROBLEM_NO_ACTIVITY, NO_SUCH_MESSAGE, NULL);
    else if (answer->outcome == OUTCOME_MUTED)
        call_problem(call, PROBLEM_NO_SPEAKER, answer->refusal ? answer->refusal : missing_right(call), NULL);
    else if (answer->outcome == OUTCOME_FORBIDDEN)
        call_problem(call, PROBLEM_BLOCKED,
                     answer->refusal ? answer->refusal : publish_reason(PUBLISH_BLOCKED), NULL);
    else if (answer->outcome == OUTCOME_UNKNOWN)
        call_problem(call, PROBLEM_UNKNOWN,
                     "the change may have been applied; it is safe to repeat the request", NULL);
    else
        call_changed(call, answer);
    return STEP_OVER;
}

static const struct step steps[] = {
    STEPS_AUTHORIZE,   STEP(step_change), STEP(step_propose),
    STEP(step_copies), STEP(step_audit),  STEP(step_respond),
};

// --- the routes --------------------------------------------------------------------------------------------

#define REACTION "/v1/activities/{origin}/{number}/reactions/{emoji}"
#define PIN      "/v1/activities/{origin}/{number}/pin"
#define SAVED    "/v1/activities/{origin}/{number}/saved"

static const struct route routes[] = {
    {METHOD_PUT, REACTION, WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = prepare_reaction, .steps = steps,
     .limited = true, .room = ROOM_OF_MESSAGE, .guests = true, .operation = "addReaction",
     .tag = "activities", .summary = "React to a message",
     .about = "Adds the user's reaction to a stored room message. Every reader of the message who is not "
              "muted or blocked by its author can react. Repeating the request changes nothing.",
     .gives = "204,403,404,409"},
    {METHOD_DELETE, REACTION, WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = prepare_reaction,
     .steps = steps, .limited = true, .room = ROOM_OF_MESSAGE, .query = "all", .guests = true,
     .operation = "removeReaction", .tag = "activities", .summary = "Remove a reaction",
     .about = "Removes the user's own reaction, if there is one.", .gives = "204,403,404"},
    {METHOD_PUT, PIN, WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = prepare_pin, .steps = steps,
     .limited = true, .room = ROOM_OF_MESSAGE, .guests = true, .operation = "pinMessage", .tag = "activities",
     .summary = "Pin a message",
     .about = "Pins a stored room message for all its readers. The user needs the right to post in the room. "
              "Repeating the request changes nothing.",
     .gives = "204,403,404,409"},
    {METHOD_DELETE, PIN, WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = prepare_pin, .steps = steps,
     .limited = true, .room = ROOM_OF_MESSAGE, .guests = true, .operation = "unpinMessage",
     .tag = "activities", .summary = "Unpin a message",
     .about = "Removes a message's pin. The user needs the right to post in the room. A moderator's message "
              "needs a moderator or the user who pinned it, and an admin's pin needs an admin.",
     .gives = "204,403,404"},
    {METHOD_PUT, SAVED, WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = prepare_saving, .steps = steps,
     .limited = true, .guests = true, .operation = "saveMessage", .tag = "activities",
     .summary = "Save a message",
     .about = "Adds a stored room message to the user's private list of at most 1,000. "
              "Repeating the request changes nothing.",
     .gives = "204,403,404,409"},
    {METHOD_DELETE, SAVED, WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = prepare_saving, .steps = steps,
     .limited = true, .guests = true, .operation = "unsaveMessage", .tag = "activities",
     .summary = "Remove a saved message", .about = "Removes a message from the user's list, if it is there.",
     .gives = "204,403,404"},
};

static const struct openapi_parameter parameters[] = {
    {"emoji", "path", "{type: string}", "One emoji of at most 64 bytes, with or without U+FE0F."},
    {"all", "query", "{type: boolean, default: false}",
     "Remove every user's reaction with this emoji. Only moderators and admins can."},
    {0},
};

static const char *const schemas[] = {
    "    Reaction:",
    "      type: object",
    "      required: [emoji, count, users]",
    "      properties:",
    "        emoji: {type: string, description: The emoji in its fully qualified form.}",
    "        count: {type: integer, format: int32, minimum: 1}",
    "        users:",
    "          description: The first 20 users who reacted with this emoji.",
    "          type: array",
    "          maxItems: 20",
    "          items: {$ref: '#/components/schemas/Uuid'}",
    "        me: {type: boolean, description: Whether the user has this reaction. Events lack the field.}",
    "    UpdatedEvent:",
    "      description: A message's files, reactions or pin have changed. Sent only with `events=updated`.",
    "      type: object",
    "      required: [id, files, reactions, pinned]",
    "      properties:",
    ROOM_PROPERTIES,
    "        id: {type: integer, format: int64, description: The ID of the message.}",
    ANNOTATION_PROPERTIES,
    NULL,
};

const struct api_section reactions_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                          NULL};
