// Describes webhooks to admins. See webhook_admin.h.
#include "http/webhooks/webhook_admin.h"

#include "auth/blocked.h"
#include "http/call_answer.h"
#include "http/server.h"
#include "store/messages/rooms.h"
#include "store/messages/user_rooms.h"
#include "store/send_cursors.h"

#include <stdio.h>

static int find_general(struct store *store, struct webhook_room *room, struct err *err) {
    struct room_settings settings;
    if (store_room_settings(store, &settings, err) != 0) return -1;
    if (!settings.general) room->obstacle = "its room is turned off";
    return 1;
}

int webhook_find_room(struct store *store, const struct uuid *uuid, struct webhook_room *room,
                      struct err *err) {
    struct group group;
    struct user_room user_room;
    *room = (struct webhook_room){.to = GENERAL_ALIAS};
    if (room_is_general(uuid)) return find_general(store, room, err);
    int found = store_group(store, uuid, &group, err);
    if (found == 1) {
        room->live_only = group.room.live_only;
        if (room->live_only) room->obstacle = "its room no longer stores messages";
        return str_copy(str_of(group.name), room->to, sizeof room->to);
    }
    if (found == 0) found = store_user_room(store, uuid, &user_room, err);
    if (found != 1) return found;
    room->is_private = user_room.private_since != 0;
    if (user_room.archived) room->obstacle = "its room is archived";
    return str_copy(str_of(user_room.name), room->to, sizeof room->to);
}

static int find_bot_obstacle(struct store *store, const struct webhook_settings *settings,
                             const char **obstacle, struct err *err) {
    struct account bot;
    struct room_view view;
    int found = store_find_uuid(store, &settings->bot, &bot, NULL, err);
    if (found < 0) return -1;
    if (found == 0 || !webhook_may_post_as(&bot) || account_is_blocked(&bot)) {
        *obstacle = "its bot is disabled, was deleted or has become an admin";
        return 0;
    }
    if (*obstacle != NULL) return 0;
    const struct change post = {.kind = CHANGE_WEBHOOK_POST,
                                .message = {.room.uuid = settings->room, .author = bot.uuid}};
    enum outcome outcome = store_may_post(store, &post, &view, err);
    if (outcome == OUTCOME_MUTED)
        *obstacle = view.muted ? "its bot is muted in its room"
                               : "its bot may not post in its room; add the bot to the room and make it a "
                                 "moderator, or change who can post there";
    return outcome == OUTCOME_FAILED ? -1 : 0;
}

int webhook_find_obstacle(struct store *store, const struct webhook *webhook, const char **obstacle,
                          struct err *err) {
    const struct webhook_settings *settings = &webhook->settings;
    struct webhook_room room = {0};
    int found = uuid_is_nil(&settings->room) ? 1 : webhook_find_room(store, &settings->room, &room, err);
    if (found < 0) return -1;
    *obstacle = found == 0 ? "its room was deleted" : room.obstacle;
    return found == 0 || settings->outgoing ? 0 : find_bot_obstacle(store, settings, obstacle, err);
}

// --- one webhook -------------------------------------------------------------------------------------------

struct listing {
    struct call *call;
    struct json_writer json;
    bool failed; // `err` has the cause.
    struct err err;
};

static int put_room(struct listing *listing, const struct uuid *uuid) {
    struct webhook_room room;
    int found = webhook_find_room(worker_store(listing->call->worker), uuid, &room, &listing->err);
    json_put_text(&listing->json, "to", found == 1 ? room.to : NULL);
    json_put_uuid(&listing->json, "group", uuid);
    return found;
}

static int put_bot(struct listing *listing, const struct uuid *uuid) {
    struct account bot;
    int found = store_find_uuid(worker_store(listing->call->worker), uuid, &bot, NULL, &listing->err);
    json_put_text(&listing->json, "as", found == 1 ? bot.login : NULL);
    return found;
}

// Reads the status that the coordinator has replicated, and writes all of it except the error.
static int put_delivery(struct listing *listing, const struct uuid *uuid, struct send_cursor *cursor) {
    int found = store_send_cursor(worker_store(listing->call->worker), uuid, cursor, &listing->err);
    if (cursor->failing_ms != 0) json_put_time(&listing->json, "failing_since", cursor->failing_ms);
    if (cursor->skipped != 0) json_put_int(&listing->json, "skipped", (int64_t)cursor->skipped);
    if (cursor->skipped_ms != 0) json_put_time(&listing->json, "skipped_at", cursor->skipped_ms);
    return found;
}

static void put_fields(struct listing *listing, const struct webhook *webhook) {
    const struct webhook_settings *settings = &webhook->settings;
    struct json_writer *json = &listing->json;
    int has_room = 1, has_bot = 1;
    json_put_text(json, "name", webhook->name);
    json_put_text(json, "direction", settings->outgoing ? "outgoing" : "incoming");
    if (uuid_is_nil(&settings->room))
        json_put_bool(json, "accounts", true);
    else
        has_room = put_room(listing, &settings->room);
    if (settings->outgoing)
        json_put_text(json, "url", settings->url);
    else
        has_bot = put_bot(listing, &settings->bot);
    json_put_time(json, "created_at", webhook->created_ms);
    json_put_bool(json, "paused", settings->pause != WEBHOOK_ACTIVE);
    if (settings->pause != WEBHOOK_ACTIVE)
        json_put_text(json, "paused_reason", webhook_pause_name(settings->pause));
    struct send_cursor cursor;
    int has_cursor = put_delivery(listing, &webhook->uuid, &cursor);
    const char *error = NULL;
    int rc = webhook_find_obstacle(worker_store(listing->call->worker), webhook, &error, &listing->err);
    if (has_room == 1 && has_bot == 1) {
        if (cursor.error[0] != '\0') error = cursor.error;
        if (settings->pause > WEBHOOK_PAUSED_BY_ADMIN) error = webhook_pause_cause(settings->pause);
    }
    json_put_text(json, "error", error);
    listing->failed = rc < 0 || has_room < 0 || has_bot < 0 || has_cursor < 0;
}

// The URL of an outgoing webhook may contain a secret too, so no response may be cached.
static void finish(struct listing *listing, unsigned status) {
    struct call *call = listing->call;
    if (listing->failed) {
        call_broken(call, &listing->err);
        return;
    }
    call->secret = true;
    call_send_json(call, status, &listing->json);
}

// --- responses ---------------------------------------------------------------------------------------------

void webhook_respond_absent(struct call *call) {
    call_problem(call, PROBLEM_NO_WEBHOOK, "no webhook has this name; check it with herald webhook list",
                 NULL);
}

void webhook_respond_taken(struct call *call) {
    call_problem(call, PROBLEM_WEBHOOK_TAKEN,
                 "a webhook with this name exists, ignoring case; choose another name", "name");
}

static bool put_entry(const struct webhook *webhook, void *context) {
    struct listing *listing = context;
    json_begin_object(&listing->json, NULL);
    put_fields(listing, webhook);
    json_end_object(&listing->json);
    return !listing->failed;
}

void webhook_respond_list(struct call *call) {
    struct store *store = worker_store(call->worker);
    if (!call_saw_all(call)) return;
    struct listing listing = {.call = call, .json = call_begin_json(call)};
    json_begin_array(&listing.json, "webhooks");
    if (store_webhooks(store, put_entry, &listing, &listing.err) < 0) listing.failed = true;
    json_end_array(&listing.json);
    finish(&listing, 200);
}

static void put_incoming_url(struct listing *listing, const char *secret) {
    const struct http_worker *worker = listing->call->worker;
    char home[HTTP_HOME_SIZE], url[HTTP_HOME_SIZE + TOKEN_TEXT_SIZE + sizeof "/hooks/"];
    (void)snprintf(url, sizeof url, "%s/hooks/%s", worker_home(worker, home), secret);
    json_put_text(&listing->json, "url", url);
    secret_wipe(url, sizeof url);
}

static void respond_webhook(struct call *call, const struct answer *answer) {
    const struct webhook_edit *edit = call->kept;
    bool adds = answer->kind == CHANGE_WEBHOOK_ADD;
    struct webhook webhook;
    call_begin_answer(call, answer);
    struct listing listing = {.call = call, .json = json_begin(&call->worker->body)};
    int found =
        store_webhook(worker_store(call->worker), &call->edit->proposal.change.uuid, &webhook, &listing.err);
    if (found == 0) {
        webhook_respond_absent(call);
        return;
    }
    listing.failed = found < 0;
    if (found == 1) put_fields(&listing, &webhook);
    if (found == 1 && adds && webhook.settings.outgoing) json_put_text(&listing.json, "secret", edit->secret);
    if (found == 1 && adds && !webhook.settings.outgoing) put_incoming_url(&listing, edit->secret);
    secret_wipe(&webhook, sizeof webhook);
    finish(&listing, adds ? 201 : 200);
}

enum step_result webhook_step_respond(struct call *call) {
    const struct answer *answer = &call->edit->proposal.answer;
    if (answer->outcome == OUTCOME_DONE && answer->kind != CHANGE_WEBHOOK_DELETE)
        respond_webhook(call, answer);
    else if (answer->outcome == OUTCOME_ABSENT)
        webhook_respond_absent(call);
    else if (answer->outcome == OUTCOME_TAKEN)
        webhook_respond_taken(call);
    else if (answer->outcome == OUTCOME_UNKNOWN)
        call_problem(call, PROBLEM_UNKNOWN,
                     "check the result with herald webhook list; if a new webhook exists, delete it and add "
                     "it again to get its secret",
                     NULL);
    else
        call_changed(call, answer);
    return STEP_OVER;
}
