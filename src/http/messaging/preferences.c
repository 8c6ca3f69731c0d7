// The routes for a room's topic and default level, a user's notification levels and the users whom a user has blocked.
#include "http/call_answer.h"
#include "http/directory/edit.h"
#include "http/fields.h"
#include "http/messaging/history.h"
#include "http/messaging/room_name.h"
#include "http/signin/credentials.h"
#include "store/messages/room_preferences.h"

// Starts a change by the calling user, with a copy of `value`. These writes are idempotent, so they need no key.
static bool begin_change(struct call *call, enum change_kind kind, const struct uuid *subject,
                         struct str value) {
    if (!edit_new(call, kind)) return false;
    if (buf_append_str(&call->edit->value, value) != 0)
        return call_refuse(call, PROBLEM_BUSY, "the server is out of memory; try again later", NULL);
    call->edit->proposal.change = (struct change){.kind = kind,
                                                  .uuid = *subject,
                                                  .member = call->account.uuid,
                                                  .credential = call->account.credential_version,
                                                  .value = buf_str(&call->edit->value)};
    return true;
}

static enum step_result step_respond(struct call *call) {
    const struct proposal *proposal = &call->edit->proposal;
    struct notify_choice choice = {0};
    if (proposal->change.kind == CHANGE_NOTIFY_PUT || proposal->change.kind == CHANGE_NOTIFY_DELETE)
        (void)notify_choice_decode(proposal->change.value, &choice);
    if (proposal->answer.outcome == OUTCOME_DONE || proposal->answer.outcome == OUTCOME_REPEATED) {
        struct answer done = proposal->answer;
        done.outcome = OUTCOME_DONE; // A write without an effect is not the replay of an earlier request.
        call_changed(call, &done);
    } else if (proposal->answer.outcome == OUTCOME_ABSENT && proposal->change.kind != CHANGE_BLOCK_ADD) {
        room_name_refuse(call, choice.direct);
    } else {
        call_changed(call, &proposal->answer);
    }
    return STEP_OVER;
}

const struct step preference_write_steps[] = {
    STEPS_AUTHORIZE,   STEP(step_change), STEP(step_propose),
    STEP(step_copies), STEP(step_audit),  STEP(step_respond),
};

// --- topics and levels ---------------------------------------------------------------------------------------

static bool put_topic(struct call *call) {
    struct field topic = {.name = "topic", .required = true};
    struct room_view view;
    if (!room_name_resolve(call, call_is_admins(call), &view) || !fields_read(call, &topic, 1)) return false;
    if (topic_is_valid(value_text(topic.value)))
        return begin_change(call, CHANGE_TOPIC_PUT, &view.ref.uuid, value_text(topic.value));
    return call_refuse(call, PROBLEM_FIELD, TOPIC_RULE, "topic");
}

static bool put_own_level(struct call *call, const struct value *level) {
    struct room_view view;
    char bytes[NOTIFY_CHOICE_SIZE];
    if (call->asker != ASKER_ACCOUNT)
        return call_refuse(call, PROBLEM_FORBIDDEN, "send an account's login and password (Basic)",
                           "Authorization");
    if (!room_name_resolve(call, false, &view)) return false;
    bool deletes = value_kind(level) == VALUE_NULL;
    struct notify_choice choice = {deletes ? NOTIFY_DEFAULT : notify_level_named(value_text(level)),
                                   view.ref.direct};
    if (deletes || choice.level != NOTIFY_DEFAULT)
        return begin_change(call, deletes ? CHANGE_NOTIFY_DELETE : CHANGE_NOTIFY_PUT, &view.ref.uuid,
                            notify_choice_encode(&choice, bytes));
    return call_refuse(call, PROBLEM_FIELD, "notify must be \"all\", \"mentions\", \"none\" or null",
                       "notify");
}

static bool put_default_level(struct call *call, const struct value *level) {
    const struct notify_choice choice = {.level = notify_level_named(value_text(level))};
    struct room_view view;
    char bytes[NOTIFY_CHOICE_SIZE];
    if (!room_name_resolve(call, call_is_admins(call), &view)) return false;
    if (view.ref.direct)
        return call_refuse(
            call, PROBLEM_FIELD,
            "the default of a direct conversation cannot be changed; choose your own level with notify",
            "default");
    if (choice.level == NOTIFY_DEFAULT)
        return call_refuse(call, PROBLEM_FIELD, "default must be \"all\", \"mentions\" or \"none\"",
                           "default");
    return begin_change(call, CHANGE_ROOM_NOTIFY_PUT, &view.ref.uuid, notify_choice_encode(&choice, bytes));
}

static bool put_level(struct call *call) {
    struct field body[] = {{.name = "notify", .nullable = true}, {.name = "default"}};
    if (!fields_read(call, body, sizeof body / sizeof *body)) return false;
    const struct value *own = body[0].value, *preset = body[1].value;
    if ((own == NULL) != (preset == NULL))
        return own != NULL ? put_own_level(call, own) : put_default_level(call, preset);
    return call_refuse(call, PROBLEM_FIELD, "send either notify or default", "notify");
}

// An admin's list of rooms lacks the groups of which the admin is not a member.
static void get_default_level(struct call *call) {
    struct room_view view;
    struct notify_default preset;
    struct err err;
    if (!call_saw_all(call) || !room_name_resolve(call, call_is_admins(call), &view)) return;
    if (store_notify_default(worker_store(call->worker), &view.ref, &preset, &err) != 0) {
        call_broken(call, &err);
        return;
    }
    struct json_writer json = call_begin_json(call);
    json_put_text(&json, "default", notify_level_name(preset.level));
    call_send_json(call, 200, &json);
}

// --- blocks --------------------------------------------------------------------------------------------------

// A block names a direct conversation, so it needs credentials that cover those.
static bool permit_blocks(struct call *call) {
    if ((call->principal.limits & PRINCIPAL_NO_DIRECT) == 0) return true;
    room_name_refuse_credentials(call);
    return false;
}

static bool block(struct call *call) {
    if (!permit_blocks(call)) return false;
    if (!uuid_equal(&call->target, &call->account.uuid))
        return begin_change(call, CHANGE_BLOCK_ADD, &call->target, STR(""));
    return call_refuse(call, PROBLEM_FIELD, "you cannot block yourself; name another user", "uuid");
}

static bool unblock(struct call *call) {
    return permit_blocks(call) && begin_change(call, CHANGE_BLOCK_REMOVE, &call->target, STR(""));
}

struct block_list {
    const struct call *call;
    struct json_writer json;
};

static bool write_blocked(const struct account *blocked, void *context) {
    struct block_list *list = context;
    json_begin_object(&list->json, NULL);
    json_put_uuid(&list->json, "uuid", &blocked->uuid);
    if (call_knows(list->call, &blocked->uuid, NULL) == 1) {
        json_put_text(&list->json, "login", blocked->login);
        json_put_text(&list->json, "name", blocked->name);
    }
    json_end_object(&list->json);
    return true;
}

static void list_blocks(struct call *call) {
    struct err err;
    if (!permit_blocks(call) || !call_saw_all(call)) return;
    struct block_list list = {.call = call, .json = call_begin_json(call)};
    json_begin_array(&list.json, "blocks");
    if (store_blocked_accounts(worker_store(call->worker), &call->account.uuid, write_blocked, &list, &err) <
        0) {
        call_broken(call, &err);
        return;
    }
    json_end_array(&list.json);
    call_send_json(call, 200, &list.json);
}

// --- the routes ----------------------------------------------------------------------------------------------

static const struct route routes[] = {
    {METHOD_PUT, "/v1/topic", WHO_KNOWN, TAKES_JSON, JSON_MAX, .prepare = put_topic,
     .steps = preference_write_steps, .limited = true, .query = "to", .operation = "setTopic",
     .tag = "activities", .summary = "Set the topic of a room",
     .about = "Needs a moderator of the room or an admin. An empty topic removes it.", .body = "Topic",
     .gives = "204,403,404"},
    {METHOD_GET, "/v1/notify", WHO_KNOWN, TAKES_NOTHING, JSON_MAX, .handle = get_default_level,
     .limited = true, .room = ROOM_IN_QUERY, .query = "to", .guests = true,
     .operation = "getNotificationDefault", .tag = "activities",
     .summary = "Get the default notification level", .about = "Needs a member of the room or an admin.",
     .gives = "200 NotificationDefault,404"},
    {METHOD_PUT, "/v1/notify", WHO_KNOWN, TAKES_JSON, JSON_MAX, .prepare = put_level,
     .steps = preference_write_steps, .limited = true, .query = "to with", .guests = true,
     .operation = "setNotificationLevel", .tag = "activities",
     .summary = "Choose the notification level of a room",
     .about = "`notify` selects which messages of the room notify the user, and null returns to the room's "
              "default. That is `all` for a direct conversation. In other rooms it is `mentions`, until a "
              "moderator or an admin sets `default`.",
     .body = "NotificationLevel", .gives = "204,403,404,409"},
    {METHOD_GET, "/v1/blocks", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .handle = list_blocks, .limited = true,
     .guests = true, .operation = "listBlocks", .tag = "activities", .summary = "List blocked users",
     .about = "Returns the users whom the calling user has blocked.", .gives = "200 Blocks"},
    {METHOD_PUT, "/v1/blocks/{uuid}", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = block,
     .steps = preference_write_steps, .limited = true, .guests = true, .operation = "blockUser",
     .tag = "activities", .summary = "Block a user",
     .about =
         "The blocked user can no longer send direct messages to the calling user, or add them to a room.",
     .gives = "204,404,409,422"},
    {METHOD_DELETE, "/v1/blocks/{uuid}", WHO_ACCOUNT, TAKES_NOTHING, JSON_MAX, .prepare = unblock,
     .steps = preference_write_steps, .limited = true, .guests = true, .operation = "unblockUser",
     .tag = "activities", .summary = "Unblock a user", .about = "Succeeds also if the user is not blocked.",
     .gives = "204,404"},
};

static const char *const schemas[] = {
    "    Topic:",
    "      type: object",
    "      additionalProperties: false",
    "      required: [topic]",
    "      properties:",
    "        topic: {type: string, description: \"One line of at most 255 bytes.\"}",
    "    NotificationLevel:",
    "      type: object",
    "      additionalProperties: false",
    "      oneOf: [{required: [notify]}, {required: [default]}]",
    "      properties:",
    "        notify: {enum: [all, mentions, none, null]}",
    "        default: {enum: [all, mentions, none]}",
    "    NotificationDefault:",
    "      type: object",
    "      required: [default]",
    "      properties:",
    "        default: {enum: [all, mentions, none]}",
    "    Blocks:",
    "      type: object",
    "      required: [blocks]",
    "      properties:",
    "        blocks:",
    "          type: array",
    "          items:",
    "            type: object",
    "            description: With `directory = admin`, only a user with a direct conversation has names.",
    "            required: [uuid]",
    "            properties:",
    "              uuid: {$ref: '#/components/schemas/Uuid'}",
    "              login: {type: string}",
    "              name: {type: string}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"Topic", NULL, "{topic: Lunch is at noon}"},
    {"NotificationLevel", NULL, "{notify: all}"},
    {"NotificationDefault", NULL, "{default: mentions}"},
    {"Blocks", NULL, "{blocks: [{uuid: 6f1c2a94-0b7e-4d35-9a61-3c8e5d20f7b4, login: bob, name: ''}]}"},
    {0},
};

const struct api_section preferences_api = {routes, sizeof routes / sizeof routes[0], NULL, schemas,
                                            examples};
