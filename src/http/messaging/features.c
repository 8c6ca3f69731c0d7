// Lists the server's features. See features.h.
#include "http/messaging/features.h"

#include "http/call_answer.h"
#include "store/messages/rooms.h"
#include "wire/json_writer.h"

// Add new names at the end.
// clang-format off
#define FEATURES(FIRST, NEXT)                                                                                \
    FIRST(presence) NEXT(rooms) NEXT(push) NEXT(webhooks) NEXT(files) NEXT(session_lifetimes)                \
    NEXT(site_passwords) NEXT(details) NEXT(moderation) NEXT(erasure) NEXT(mentions) NEXT(signups)           \
    NEXT(unix) NEXT(own_avatar) NEXT(account_history) NEXT(stable_signins) NEXT(leavers)                     \
    NEXT(notifications) NEXT(threads) NEXT(merged_sign_outs) NEXT(complete_logouts) NEXT(following)          \
    NEXT(program_rooms) NEXT(habits) NEXT(favorites) NEXT(group_mentions)
// clang-format on

#define FEATURE_ROW(name)        #name,
#define FEATURE_FIRST_NAME(name) #name
#define FEATURE_NEXT_NAME(name)  ", " #name
#define FEATURE_NAMES            FEATURES(FEATURE_FIRST_NAME, FEATURE_NEXT_NAME)

static const char *const features[] = {FEATURES(FEATURE_ROW, FEATURE_ROW)};

bool features_has_uploads(struct http_worker *worker) {
    struct room_settings settings;
    return store_room_settings(worker_store(worker), &settings, NULL) == 0 && settings.files.size > 0;
}

static bool is_turned_off(struct http_worker *worker, const char *feature) {
    if (strcmp(feature, "files") == 0) return !features_has_uploads(worker);
    if (strcmp(feature, "own_avatar") == 0) return worker->settings.given_self_service != SELF_SERVICE_ALL;
    return strcmp(feature, "push") == 0 && worker->settings.push_origins[0] == '\0';
}

static void list_features(struct call *call) {
    struct http_worker *worker = call->worker;
    struct json_writer json = call_begin_json(call);
    json_begin_array(&json, "features");
    for (size_t i = 0; i < sizeof features / sizeof *features; i++)
        if (!is_turned_off(worker, features[i])) json_put_text(&json, NULL, features[i]);
    json_end_array(&json);
    json.failed |= buf_append_text(&worker->header, "Cache-Control: no-cache\r\n") != 0;
    call_send_json(call, 200, &json);
}

static const struct route routes[] = {
    {METHOD_GET, "/v1/features", WHO_ANYONE, TAKES_NOTHING, JSON_MAX, .handle = list_features,
     .operation = "listFeatures", .tag = "activities", .summary = "List optional features",
     .about = "Lists `files` while users can upload files, `push` while Web Push is on, and `own_avatar` "
              "while users may change their avatar. The other features are always listed.",
     .gives = "200 Features"},
};

static const struct openapi_parameter parameters[] = {
    {"events", "query", "{type: string}",
     "Further events for a subscription to rooms, separated by commas. They are `updated`, "
     "`typing`, `threads`, `habits`, `presence`, `members`, and `details`, which replaces the last two."},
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
    "        guests: {$ref: '#/components/schemas/RoomGuests'}",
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
