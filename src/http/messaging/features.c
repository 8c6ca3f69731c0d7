// Lists the optional features that every node supports. See features.h.
#include "http/messaging/features.h"

#include "cluster/log/order_batch.h"
#include "http/call_answer.h"
#include "store/messages/rooms.h"
#include "wire/json_writer.h"

// Each row has a feature's name, its batch level (wire/batch_rules.h), and the rest of the sentence that describes it.
// All nodes need the level, because a client's next request may reach another node. Add new rows at the end.
#define FEATURES(FIRST, NEXT)                                                                                \
    FIRST(presence, BATCH_REVISED,                                                                           \
          "stands for the values `presence` and `members` of the parameter `events`, for `online=here`, "    \
          "and for a message ID or `start` in `since`.")                                                     \
    NEXT(rooms, BATCH_COLLABORATION,                                                                         \
         "stands for user rooms, topics, notification levels, blocks, reactions, pins and typing.")          \
    NEXT(push, BATCH_COLLABORATION, "is listed while the server has Web Push turned on.")                    \
    NEXT(webhooks, BATCH_COLLABORATION, "stands for incoming and outgoing webhooks.")                        \
    NEXT(files, BATCH_FILES, "is listed while users can upload files.")                                      \
    NEXT(session_lifetimes, BATCH_LIFETIMES,                                                                 \
         "stands for the settings `herald.session.*` and the extension of sessions.")                        \
    NEXT(site_passwords, BATCH_SITE_PASSWORDS, "stands for app passwords at protected sites.")               \
    NEXT(details, BATCH_FEWER_UPDATES,                                                                       \
         "stands for the event `details`, and for the parameters `details`, `begins` and `users` of member " \
         "lists.")                                                                                           \
    NEXT(moderation, BATCH_MODERATION,                                                                       \
         "stands for the precedence of admins over moderators, the joins and creators of user rooms, the "   \
         "removal of other users' reactions, and the speakers of General.")                                  \
    NEXT(erasure, BATCH_MODERATION, "stands for erasing users.")                                             \
    NEXT(mentions, BATCH_JOINING, "stands for the parameters `mentions` and `by` of the history.")           \
    NEXT(signups, BATCH_JOINING, "stands for sign-up links.")                                                \
    NEXT(unix, BATCH_UNIX, "stands for Unix accounts, applications with `unix`, and SSH keys.")              \
    NEXT(own_avatar, BATCH_JOINING,                                                                          \
         "is listed while users may change their avatar, even if the server is private.")                    \
    NEXT(account_history, BATCH_HISTORY,                                                                     \
         "stands for the history and last activity of accounts, and for the filters and order of their "     \
         "list.")                                                                                            \
    NEXT(stable_signins, BATCH_HISTORY,                                                                      \
         "stands for late retries of a refresh, a `sid` that outlasts a second sign-in, and claim rules "    \
         "for `groups` and `preferred_username`.")                                                           \
    NEXT(leavers, BATCH_LEAVERS,                                                                             \
         "stands for back-channel logout, the expiry of accounts and admin tokens, and the erasure of "      \
         "conversations.")                                                                                   \
    NEXT(notifications, BATCH_NOTIFICATIONS,                                                                 \
         "stands for the default notification level of a room, and e-mails about missed messages.")          \
    NEXT(threads, BATCH_THREADS, "stands for the parameters `thread` and `fold`.")                           \
    NEXT(merged_sign_outs, BATCH_SESSION_ENDS,                                                               \
         "stands for ended sessions and grants that stay ended when a split cluster merges.")                \
    NEXT(complete_logouts, BATCH_ENDED_ACCESS,                                                               \
         "stands for back-channel logouts despite `offline_access`, after 400 days, and for a missing "      \
         "second factor.")                                                                                   \
    NEXT(following, BATCH_FOLLOWING,                                                                         \
         "stands for followed threads, their event, and the parameters `replies` and `in_room`.")            \
    NEXT(program_rooms, BATCH_PROGRAM_ROOMS,                                                                 \
         "stands for the `rooms` of applications, the default level `none`, and temporary rooms.")           \
    NEXT(habits, BATCH_HABITS, "stands for unread marks, saved messages, statuses and their event.")

#define FEATURE_ROW(name, level, about)        {#name, level},
#define FEATURE_SENTENCE(name, level, about)   " `" #name "` " about
#define FEATURE_FIRST_NAME(name, level, about) #name
#define FEATURE_NEXT_NAME(name, level, about)  ", " #name
#define FEATURE_SENTENCES                      FEATURES(FEATURE_SENTENCE, FEATURE_SENTENCE)
#define FEATURE_NAMES                          FEATURES(FEATURE_FIRST_NAME, FEATURE_NEXT_NAME)

static const struct {
    const char *name;
    uint8_t level;
} features[] = {FEATURES(FEATURE_ROW, FEATURE_ROW)};

bool features_has_uploads(struct http_worker *worker) {
    struct room_settings settings;
    return proposer_level(worker->proposer) >= BATCH_FILES &&
           store_room_settings(worker_store(worker), &settings, NULL) == 0 && settings.files.size > 0;
}

static bool is_turned_off(struct http_worker *worker, const char *feature) {
    if (strcmp(feature, "files") == 0) return !features_has_uploads(worker);
    if (strcmp(feature, "own_avatar") == 0) return worker->configured.self_service != SELF_SERVICE_ALL;
    return strcmp(feature, "push") == 0 && worker->settings.push_origins[0] == '\0';
}

bool features_require_level(struct call *call, uint8_t level) {
    char why[PROPOSER_WHY];
    if (proposer_supports(call->worker->proposer, level, why)) return true;
    return call_refuse(call, PROBLEM_STORAGE, why, NULL);
}

bool features_require_collaboration(struct call *call) {
    return features_require_level(call, BATCH_COLLABORATION);
}

enum step_result step_collaboration(struct call *call) {
    return step_done_if(features_require_collaboration(call));
}

static void list_features(struct call *call) {
    struct http_worker *worker = call->worker;
    if (!proposer_knows_level(worker->proposer)) {
        call_problem(call, PROBLEM_BUSY, "this node has not reached its cluster yet; try again later", NULL);
        return;
    }
    struct json_writer json = call_begin_json(call);
    json_begin_array(&json, "features");
    for (size_t i = 0; i < sizeof features / sizeof *features; i++)
        if (proposer_level(worker->proposer) >= features[i].level && !is_turned_off(worker, features[i].name))
            json_put_text(&json, NULL, features[i].name);
    json_end_array(&json);
    json.failed |= buf_append_text(&worker->header, "Cache-Control: no-cache\r\n") != 0;
    call_send_json(call, 200, &json);
}

static const struct route routes[] = {
    {METHOD_GET, "/v1/features", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = list_features,
     .operation = "listFeatures", .tag = "activities", .summary = "List optional features",
     .about = "Lists the optional features that every node of the cluster supports." FEATURE_SENTENCES,
     .gives = "200 Features"},
};

static const struct openapi_parameter parameters[] = {
    {"events", "query", "{type: string}",
     "Further events for a subscription to rooms, separated by commas. `presence` and `members` need the "
     "feature `presence` in `GET /v1/features`. `updated` and `typing` need the feature `rooms`. "
     "`details` needs the feature `details`, and replaces `presence` and `members`. `threads` needs the "
     "feature `following`, and `habits` the feature `habits`."},
    {0},
};

static const char *const schemas[] = {
    "    Features:",
    "      type: object",
    "      required: [features]",
    "      properties:",
    "        features:",
    "          type: array",
    ("          items: {type: string, x-extensible-enum: [" FEATURE_NAMES "]}"),
    "    PresenceEvent:",
    "      description: A member has come online or gone offline. Sent only with `events=presence`.",
    "      type: object",
    "      required: [user, online]",
    "      properties:",
    ROOM_PROPERTIES,
    "        user: {$ref: '#/components/schemas/Uuid'}",
    "        online: {type: boolean}",
    "    MembersEvent:",
    "      description: A user has joined or left a room. Sent only with `events=members`.",
    "      type: object",
    "      required: [user, joined]",
    "      properties:",
    ROOM_PROPERTIES,
    "        user: {$ref: '#/components/schemas/Uuid'}",
    "        joined: {type: boolean}",
    "    DetailsEvent:",
    "      description: One detail of a room has changed. Sent only with `events=details`.",
    "      type: object",
    "      properties:",
    ROOM_PROPERTIES,
    "        topic: {type: string}",
    "        members: {type: integer, format: int32, description: The number of members.}",
    "        user: {$ref: '#/components/schemas/Uuid'}",
    "        member: {type: [object, 'null'], description: The entry in the member list.}",
    "        deleted: {const: true, description: The account was deleted and has left all rooms.}",
    "        online: {type: boolean, description: Only rooms of up to 200 members report it.}",
    "        missed: {enum: [presence, all], description: Such events were left out.}",
    NULL,
};

static const struct openapi_example examples[] = {
    {"Features", NULL, "{features: [presence, rooms, webhooks]}"},
    {0},
};

const struct api_section features_api = {routes, sizeof routes / sizeof routes[0], parameters, schemas,
                                         examples};
