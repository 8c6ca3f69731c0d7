// Rooms in `herald chat`: recent messages, the read marker, the list of rooms, and changing the room. See chat.h.
//
// The TCP protocol has neither history nor unread counts, so both come from the HTTP API.
#include "cli/live/chat.h"

#include "cli/live/event_stream.h"
#include "cli/live/room_messages.h"
#include "cli/signals.h"
#include "wire/change.h"
#include "wire/message_change.h"

#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define RECENT_COUNT 50
#define COUNT_MAX    1000u // Counting the unread messages that were not shown stops here.
#define REQUEST_MS   5000u
#define NO_API       "the address of the HTTP API is unknown; use --server URL"
#define NO_RESPONSE  "the request to the HTTP API has failed; try again later"

// --- recent messages --------------------------------------------------------------------------------------

// The HTTP request may go to another node than the subscription. A linearizable read includes every message that
// the subscription has skipped, but it needs quorum.
static const struct value *fetch_recent(struct api *api, const struct args *args, bool linearizable,
                                        unsigned *status) {
    struct ask ask;
    char limit[16];
    (void)snprintf(limit, sizeof limit, "%d", RECENT_COUNT);
    api_fill(api, &ask, "GET", "/v1/messages?limit=", str_of(limit));
    api_add_parameter(&ask, "to", args->to);
    api_add_parameter(&ask, "with", args->with);
    ask.condition = linearizable ? "Herald-Consistency: linearizable" : NULL;
    const struct value *page = room_api_fetch(api, &ask);
    *status = ask.status;
    return page;
}

// The page has the newest message first.
static void print_page(struct chat *chat, struct parser *parser, const struct value *page) {
    struct value_walk walk = value_walk(value_member(page, "messages"));
    const struct value *messages[RECENT_COUNT];
    struct buf activity = {0};
    size_t count = 0;
    while (count < RECENT_COUNT && (messages[count] = value_next(&walk)) != NULL) count++;
    while (count-- > 0) {
        struct herald_event event = {.kind = HERALD_ACTIVITY};
        if (event_stream_describe(parser, messages[count], &activity, &event) != 0) continue;
        chat_print_activity(chat, &event, value_member(messages[count], "edited_at") != NULL);
        chat_note_shown(chat, &event);
        chat->loaded_id = event.id;
    }
    buf_free(&activity);
}

void chat_load_recent(struct chat *chat) {
    unsigned status = 0;
    chat->wants_recent = false;
    if (chat->call->room.absent) return;
    struct room_api *http = call_api_open(chat->call, REQUEST_MS);
    const struct value *page = http != NULL ? fetch_recent(&http->api, chat->args, true, &status) : NULL;
    bool may_lag = http != NULL && page == NULL && !http->api.interrupted && (status == 0 || status == 503);
    if (may_lag) page = fetch_recent(&http->api, chat->args, false, &status);
    if (page == NULL)
        chat_print_about(chat, "earlier messages are not shown: ", http != NULL ? NO_RESPONSE : NO_API, "");
    else
        print_page(chat, http->api.parser, page);
    if (page != NULL && may_lag) chat_print_own(chat, ROOM_MISSED);
    room_api_close(http);
}

// --- the read marker --------------------------------------------------------------------------------------

uint64_t chat_number_of(const struct value *object, const char *field) {
    uint64_t number;
    return text_parse_u64(value_member_text(object, field), &number) ? number : 0;
}

static const struct value *fetch_for_room(struct api *api, const struct args *args, const char *path) {
    struct ask ask;
    api_fill(api, &ask, "GET", path, STR(""));
    api_add_parameter(&ask, "to", args->to);
    api_add_parameter(&ask, "with", args->with);
    return room_api_fetch(api, &ask);
}

// Counts other users' messages between the read marker and the first message that was shown. The server's own count
// stops at 100 and includes later messages. Returns -1 if a request fails.
static int count_skipped(struct chat *chat, struct api *api) {
    struct value_walk rooms = value_walk(value_member(fetch_for_room(api, chat->args, "/v1/read"), "rooms"));
    const struct value *room = value_next(&rooms), *message;
    if (room == NULL) return -1;
    uint64_t after = chat_number_of(room, "read");
    if (chat_number_of(room, "unread") == 0 || after >= chat->first_id) return 0;
    for (unsigned count = 0;;) {
        char path[80];
        (void)snprintf(path, sizeof path, "/v1/messages?after=%" PRIu64 "&limit=%u", after, COUNT_MAX / 4);
        const struct value *page = fetch_for_room(api, chat->args, path);
        if (page == NULL) return -1;
        struct value_walk walk = value_walk(value_member(page, "messages"));
        while ((message = value_next(&walk)) != NULL) {
            if (chat_number_of(message, "id") >= chat->first_id || count == COUNT_MAX) return (int)count;
            struct str author = value_member_text(value_member(message, "activity"), "authenticated_user");
            count += author.len == 0 || !chat_is_own(chat, author.ptr);
        }
        if (chat_number_of(page, "next") <= after) return (int)count;
        after = chat_number_of(page, "next");
    }
}

// Appends an option and its value, which is quoted if a shell would change it.
static int add_option(struct buf *line, const char *option, const char *value) {
    if (strpbrk(value, " !\"#$&'()*;<>?[\\]`{|}~") == NULL) return buf_printf(line, " %s %s", option, value);
    int status = buf_printf(line, " %s '", option);
    for (; *value != '\0' && status == 0; value++)
        status = *value == '\'' ? buf_append_text(line, "'\\''") : buf_append(line, value, 1);
    return status || buf_append_text(line, "'");
}

static void print_skipped(struct chat *chat, unsigned count) {
    const struct args *args = chat->args;
    struct buf line = {0};
    if (!buf_printf(&line,
                    "%u%s earlier unread message%s; the room stays unread until you run: herald history",
                    count, count == COUNT_MAX ? "+" : "", count == 1 ? "" : "s") &&
        (!args->has_secret || !add_option(&line, "-u", route_user(args))) &&
        !add_option(&line, args->to ? "--to" : "--with", args->to ? args->to : args->with) &&
        !buf_printf(&line, " --unread --mark-read --limit %u%c", COUNT_MAX, 0))
        chat_print_own(chat, line.data);
    buf_free(&line);
}

// A marker never moves back, so it also stays if the check fails.
static void check_marker(struct chat *chat) {
    struct room_api *http = call_api_open(chat->call, REQUEST_MS);
    int skipped = http != NULL ? count_skipped(chat, &http->api) : -1;
    chat->marker = skipped == 0 ? MARKER_MOVES : MARKER_STAYS;
    if (skipped > 0) print_skipped(chat, (unsigned)skipped);
    if (skipped < 0)
        chat_print_about(chat, "messages are not marked as read: ", http != NULL ? NO_RESPONSE : NO_API, "");
    room_api_close(http);
}

void chat_note_shown(struct chat *chat, const struct herald_event *message) {
    if (chat->first_id == 0) chat->first_id = message->id;
    chat->read_id = message->id;
    (void)str_copy(str_of(message->room_uuid), chat->room_uuid, sizeof chat->room_uuid);
}

void chat_mark_read(struct chat *chat) {
    if (chat->read_id == 0 || chat->ended || chat->call->leaving) return;
    if (chat->marker == MARKER_UNCHECKED) check_marker(chat);
    if (chat->marker == MARKER_MOVES && call_mark_read(chat->call, chat->room_uuid, chat->read_id) == 0)
        chat->read_id = 0;
}

// --- /rooms -----------------------------------------------------------------------------------------------

bool chat_is_here(const struct chat *chat, const struct value *room) {
    bool direct = value_member(room, "with") != NULL;
    const char *current = direct ? chat->args->with : chat->args->to;
    return current != NULL &&
           str_equal_caseless(str_of(current), value_member_text(room, direct ? "with" : "to"));
}

// A row starts with the command that opens the room. The current room has no count, because its messages are shown
// and the server stores the read marker with a delay.
static void print_room(struct chat *chat, const struct value *room) {
    bool direct = value_member(room, "with") != NULL;
    struct str name = value_member_text(room, direct ? "with" : "to"),
               unread = value_member_text(room, "unread");
    char count[40] = ": you are here";
    if (name.len == 0) return; // The other user was deleted, so the conversation cannot be opened by name.
    if (!chat_is_here(chat, room))
        (void)snprintf(count, sizeof count, ": %.*s%s unread", (int)unread.len,
                       unread.len > 0 ? unread.ptr : "", unread_suffix(unread));
    chat_print_about(chat, direct ? "/with " : "/to ", name.ptr, count);
}

void chat_name_guests(struct chat *chat, const struct value *list) {
    struct value_walk walk = value_walk(value_member(list, "rooms"));
    for (const struct value *room; !chat->named_guests && (room = value_next(&walk)) != NULL;) {
        bool is_guest = value_is_true(value_member(room, "guest"));
        if (!chat_is_here(chat, room) || (!is_guest && value_member(room, "guests") == NULL)) continue;
        chat_print_own(chat, is_guest ? "this user is a guest" : "guests read this room");
        chat->named_guests = true;
    }
}

static bool has_user(struct chat *chat) {
    if (chat->args->target->identity == AS_NOBODY)
        chat_print_own(chat, "anonymous users cannot use rooms; start the chat with -u USER");
    return chat->args->target->identity != AS_NOBODY;
}

void chat_list_rooms(struct chat *chat) {
    const struct value *rooms = NULL, *room;
    struct ask ask;
    if (!has_user(chat)) return;
    struct room_api *http = call_api_open(chat->call, REQUEST_MS);
    if (http != NULL) {
        api_fill(&http->api, &ask, "GET", "/v1/read", STR(""));
        rooms = value_member(room_api_fetch(&http->api, &ask), "rooms");
    }
    if (rooms == NULL)
        chat_print_about(chat, "cannot list your rooms: ", http != NULL ? NO_RESPONSE : NO_API, "");
    else if (value_count(rooms) == 0)
        chat_print_own(chat, "you have no rooms yet");
    struct value_walk walk = value_walk(rooms);
    while ((room = value_next(&walk)) != NULL) print_room(chat, room);
    room_api_close(http);
}

// --- changing the room ------------------------------------------------------------------------------------

// A group is named as with --to, which does not accept its UUID here.
static bool read_name(struct str text, bool direct, struct login *name) {
    struct uuid uuid;
    if (direct) return login_parse(text, name, NULL) == 0;
    if (str_equal_text(text, GENERAL_ALIAS)) return str_copy(text, name->name, sizeof name->name);
    return !uuid_parse(text, &uuid) && group_name_parse(text, name, NULL) == 0;
}

// Returns NULL on success, and otherwise the cause, which lives as long as the session. The events after the login
// stay in the session.
static const char *log_in(struct chat *chat, struct live_call *call) {
    const struct call_wait wait = {.input = -1, .output = -1, .most_ms = -1};
    struct herald_event event;
    call->silent = true;
    for (;;) {
        while (call_next(call, &event)) {
            if (event.kind == HERALD_ENDED) return event.text;
            if (event.kind == HERALD_LOGGED_IN) return call->room.absent ? room_absence(&call->room) : NULL;
        }
        int number = call_wait(call, &wait) & CALL_SIGNAL ? signals_take(call->signals) : 0;
        if (number == SIGWINCH) screen_enter(&chat->screen);
        if (number == SIGTERM || number == SIGHUP) chat->quits = true;
        if (number == SIGINT || chat->quits) return "interrupted";
    }
}

struct chat_room *chat_room_open(struct chat *chat, struct str name, bool direct) {
    const char *failure = "out of memory";
    if (name.len > 0 && !has_user(chat)) return NULL;
    struct chat_room *room = calloc(1, sizeof *room);
    if (room != NULL) {
        room->call.signals = -1;
        room->args = *chat->args;
        room->args.to = name.len > 0 && !direct ? room->name.name : NULL;
        room->args.with = direct ? room->name.name : NULL;
        // A position belongs to the room that the command line has named.
        room->args.since = room->args.cursor_file = NULL;
        if (name.len > 0 && !read_name(name, direct, &room->name))
            failure = "the name is not valid";
        else if (call_open_beside(&room->call, &room->args, chat->call))
            failure = log_in(chat, &room->call);
        else
            failure = "cannot open another connection";
    }
    if (failure == NULL) return room;
    chat_print_about(chat, "room not changed: ", failure, "; /rooms lists your rooms");
    chat_room_close(room);
    return NULL;
}

void chat_room_close(struct chat_room *room) {
    if (room != NULL) call_close(&room->call);
    free(room);
}

void chat_room_begin(struct chat *chat) {
    const struct args *args = chat->args;
    if (args->to != NULL)
        chat_print_about(chat, "this is the room ", args->to, ": only its members receive these messages");
    else if (args->with != NULL)
        chat_print_about(chat, "these are direct messages with ", args->with, "");
    else
        chat_print_own(chat, "this is the public stream: everyone receives these messages");
    chat_unread_reset(chat);
    memset(&chat->said, 0, sizeof chat->said);
    chat->owed = 0;
    chat->named_guests = false;
    chat->read_id = chat->first_id = chat->loaded_id = 0;
    chat->marker = MARKER_UNCHECKED;
    chat->wants_recent = (args->to != NULL || args->with != NULL) && !chat->call->replays;
}
