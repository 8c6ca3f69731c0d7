// Restricts a messaging command to one chat room. See room.h.
#include "cli/live/room.h"

#include "ask/basic.h"
#include "base/clock.h"
#include "cli/connect/pages.h"
#include "wire/change.h"
#include "wire/message_change.h"
#include "wire/room.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ASK_MS    2000
#define FRESH_MS  60000u      // cache lifetime of group names, which can change
#define TOLD_MOST (64u << 10) // bytes of room names remembered to avoid repeated notices
#define LIST      "herald group list --user LOGIN lists a user's groups"
#define JOIN                                                                                                 \
    "herald room list shows the user rooms, and herald room join NAME joins one; a guest must ask a "        \
    "moderator of the room"

// Until the room has been found, #NAME also matches @NAME.
static bool is_this(const struct room_watch *room, struct str text) {
    struct login name, own;
    if (text.len == 0 || group_name_parse(text, &name, NULL) != 0 ||
        group_name_parse(str_of(room->args->to), &own, NULL) != 0)
        return false;
    if (room->uuid[0] == '\0' && own.fold[0] == '#' && name.fold[0] == '@') own.fold[0] = '@';
    return strcmp(name.fold, own.fold) == 0;
}

static bool is_among(const struct buf *names, const char *name) {
    for (size_t at = 0; at < names->len; at += strlen(names->data + at) + 1)
        if (strcmp(names->data + at, name) == 0) return true;
    return false;
}

// Remembers a room name. If memory runs out, the name is skipped, which only costs an extra request or
// notice.
static void add_name(struct buf *names, struct str name) {
    size_t len = names->len;
    if (buf_append_str(names, name) || buf_append(names, "", 1)) buf_truncate(names, len);
}

void room_watch_fini(struct room_watch *room) {
    buf_free(&room->others);
    buf_free(&room->told);
}

// --- looking up the user's groups over HTTP --------------------------------------------------------------

bool room_api_share(struct api *api, struct args *args, const struct api *signed_in) {
    enum exits outcome;
    if (!api_open(api, args, &outcome)) return false;
    if (buf_append_str(&api->authorization, buf_str(&signed_in->authorization)) != 0) {
        say("out of memory");
        api_close(api);
        return false;
    }
    api->is_token = signed_in->is_token;
    api->is_access_token = signed_in->is_access_token;
    api->has_saved_password = signed_in->has_saved_password;
    api->has_session = signed_in->has_session;
    api->servers.clock = signed_in->servers.clock; // The saved revision is too high after a rollback.
    return true;
}

// A session on the stream port has no HTTP credentials to share, so it sends the user's password.
static bool open_with_password(struct api *api, struct args *args) {
    enum exits outcome;
    const char *user = route_user(args);
    if (strchr(user, ':') != NULL || !route_has_api(args) || !api_open_beside(api, args, NULL, &outcome))
        return false;
    if (basic_header(&api->authorization, str_of(user), str_of(args->secret.data)) == 0) return true;
    api_close(api);
    return false;
}

struct room_api *room_api_for(const struct args *args, const struct api *signed_in, unsigned limit_ms) {
    struct room_api *http = malloc(sizeof *http);
    if (http == NULL) return NULL;
    http->is_shared = signed_in != NULL;
    http->args = *args;
    if (args->timeout_ms == 0) http->args.timeout_ms = limit_ms;
    if (http->is_shared ? room_api_share(&http->api, &http->args, signed_in)
                        : open_with_password(&http->api, &http->args))
        return http;
    free(http);
    return NULL;
}

void room_api_close(struct room_api *http) {
    if (!http) return;
    bool interrupted = http->api.interrupted;
    http->api.has_session &= !http->is_shared;
    http->api.interrupted |=
        http->is_shared; // As in http_session_close, the cluster's nodes are not requested.
    api_close(&http->api);
    if (interrupted) (void)raise(SIGINT); // pass the interrupt on to the command
    free(http);
}

const struct value *room_api_fetch(struct api *api, struct ask *ask) {
    struct err err;
    ask->patient = false;
    bool told = api_wait(api, ask) && ask->end == ASK_ANSWERED && ask->status == 200;
    const struct value *value = told ? value_read(api->parser, buf_str(&ask->answer), &err) : NULL;
    ask_fini(ask);
    return value;
}

// Returns NULL if the request fails.
static const struct value *get(struct api *api, const char *path, struct str tail) {
    struct ask ask;
    api_fill(api, &ask, "GET", path, tail);
    return room_api_fetch(api, &ask);
}

// Fetches the groups that the user belongs to, which fit on one page. A lookup by name would not prove
// membership, because an admin can look up any group.
static const struct value *get_groups(struct api *api, const char *user) {
    char path[120];
    struct str uuid = value_member_text(get(api, "/v1/identities?login=", str_of(user)), "uuid");
    if (uuid.len != UUID_TEXT_SIZE - 1) return NULL;
    (void)snprintf(path, sizeof path, "/v1/identities/%.*s/groups?" PAGES_LIMIT, (int)uuid.len, uuid.ptr);
    return value_member(get(api, path, (struct str){0}), "groups");
}

// The following two functions read an entry of the user's groups or, with all_rooms, of GET /v1/read. A direct
// conversation has neither field.
static struct str name_of(const struct room_watch *room, const struct value *entry) {
    return value_member_text(entry, room->all_rooms ? "to" : "name");
}

static struct str uuid_of(const struct room_watch *room, const struct value *entry) {
    return value_member_text(entry, room->all_rooms ? "group" : "uuid");
}

const char *room_absence(const struct room_watch *room) {
    return room->all_rooms ? "you are not a member of a room with that name"
                           : "you are not a member of a group with that name";
}

// Finds the room by its known UUID, otherwise by name. Returns NULL if the user is not a member.
static const struct value *find_own(const struct room_watch *room, const struct value *groups) {
    struct value_walk walk = value_walk(groups);
    const struct value *group, *named = NULL;
    while ((group = value_next(&walk))) {
        if (room->uuid[0] && str_equal_text(uuid_of(room, group), room->uuid)) return group;
        // As on the server, a group called #NAME comes before the user room @NAME.
        struct str name = name_of(room, group);
        if (is_this(room, name) && (named == NULL || name.ptr[0] == '#')) named = group;
    }
    return named;
}

static void take_groups(struct room_watch *room, const struct value *groups) {
    const struct value *own = find_own(room, groups), *group;
    struct value_walk walk = value_walk(groups);
    struct login renamed;
    if (!own && !room->absent)
        (void)snprintf(room->news, sizeof room->news,
                       "%s, so you receive no messages until you are added; %s", room_absence(room),
                       room->all_rooms ? JOIN : LIST ", and a user room's name starts with @");
    room->absent = !own;
    if (!own) return;
    while ((group = value_next(&walk)))
        if (group != own) add_name(&room->others, name_of(room, group));
    struct str name = name_of(room, own);
    bool is_renamed = !is_this(room, name);
    (void)str_copy(uuid_of(room, own), room->uuid, sizeof room->uuid);
    if (is_this(room, name) || group_name_parse(name, &renamed, NULL)) return;
    if (is_renamed)
        (void)snprintf(room->news, sizeof room->news, "%s was renamed to %s", room->args->to, renamed.name);
    room->name = renamed;
    room->args->to = room->name.name;
}

// Refreshes the user's groups. Returns false if the HTTP API cannot be used for that.
static bool look(struct room_watch *room) {
    struct room_api *http = room_api_for(room->args, room->signed_in, ASK_MS);
    const struct value *groups = !http ? NULL
                                 : room->all_rooms
                                     ? value_member(get(&http->api, "/v1/read", STR("")), "rooms")
                                     : get_groups(&http->api, route_user(room->args));
    bool known = http != NULL;
    buf_truncate(&room->others, 0);
    if (value_kind(groups) == VALUE_ARRAY) take_groups(room, groups);
    room_api_close(http);
    room->stale_ms = clock_monotonic_ms() + FRESH_MS;
    return known;
}

// --- incoming events -------------------------------------------------------------------------------------

// Handles a message with a different room name, which may be this room's new name.
static void take_other(struct room_watch *room, const char *name) {
    bool told = is_among(&room->told, name), passed = told || is_among(&room->others, name);
    if (passed && clock_monotonic_ms() < room->stale_ms) return;
    (void)look(room);
    bool own = is_this(room, str_of(name));
    size_t len = strlen(room->news);
    if (own && passed) (void)snprintf(room->news + len, sizeof room->news - len, "; " ROOM_MISSED);
    if (own || told || is_among(&room->others, name)) return;
    if (room->told.len > TOLD_MOST) buf_truncate(&room->told, 0);
    add_name(&room->told, str_of(name));
    if (len > 0) return; // the lookup's notice takes priority
    (void)snprintf(room->news, sizeof room->news,
                   "a message in room %s is not shown; if you meant that room, or yours was renamed to it, "
                   "restart with that name and --since 5m",
                   name);
}

bool room_is_origin(const char *origin) {
    const char *dot = strrchr(origin, '.');
    return dot && strcmp(dot, ROOM_ORIGIN) == 0;
}

void room_sift(struct room_watch *room, struct herald_event *event) {
    if (event->kind == HERALD_LOGGED_IN && !room->stale_ms && !look(room))
        (void)snprintf(room->news, sizeof room->news, "%s",
                       room->all_rooms ? "cannot check your membership through this address; " JOIN
                                       : "cannot check your group membership through this address; " LIST);
    if (event->kind == HERALD_LEFT_OUT && strcmp(event->code, "group_absent") == 0 && room->uuid[0] &&
        !room->absent && is_this(room, str_of(event->room)))
        (void)look(room);
    if ((event->kind == HERALD_ACTIVITY || event->kind == HERALD_EDITED) && event->room[0] &&
        !is_this(room, str_of(event->room)))
        take_other(room, event->room);
    if (event->kind == HERALD_MISSED ||
        ((event->kind == HERALD_ACTIVITY || event->kind == HERALD_EDITED) &&
         !is_this(room, str_of(event->room))) ||
        (event->kind == HERALD_GONE && !room_is_origin(event->origin)))
        event->kind = HERALD_PLACE;
}

const char *room_cure(const struct herald_event *left_out) {
    bool is_user_room = left_out->room[0] == '@' && strcmp(left_out->room, GENERAL_ALIAS) != 0;
    if (is_user_room) return strcmp(left_out->code, "group_absent") == 0 ? JOIN : NULL;
    if (strcmp(left_out->code, "group_absent") == 0) return LIST;
    if (strcmp(left_out->code, "not_a_speaker") == 0 && !strstr(left_out->text, ROOM_STREAM_OFF))
        return "an admin can allow posting with herald group unmute or herald group speakers";
    return NULL;
}
