// The state of `herald chat`, which chat.c (keys, commands and events), chat_view.c, chat_rooms.c and chat_unread.c share.
#pragma once

#include "cli/live/call.h"
#include "cli/live/display.h"
#include "cli/live/recent.h"
#include "cli/live/screen.h"
#include "cli/live/typing.h"

struct chat {
    struct live_call *call; // the session of the current room
    struct args *args;
    struct chat_room *room; // owns `call` and `args` after a change of room; NULL at first
    struct screen screen;
    struct typing *typing;
    struct display *display;
    bool colours;
    bool connected, ended, quits;
    bool resumed; // a SIGCONT is still to come for what was done already
    unsigned losses;
    struct herald_event end; // once `ended`
    char keys[1024];         // read and not taken yet
    size_t keys_at, keys_len;
    const char *instead; // of a sequence of keys: characters that are still to be taken
    wchar_t last;        // character that was taken
    bool pastes;         // what comes is pasted, says the terminal
    struct buf held;     // lines that are to be posted when nothing more comes, each with its newline
    unsigned held_count;
    bool asks;     // whether they are to be
    unsigned owed; // posted lines that the server has not sent back yet
    struct buf line, plain, scratch;
    struct recent said;
    uint64_t read_id;  // the last message that was shown and is not marked as read yet, or 0
    uint64_t first_id; // the first message that was shown in this room, or 0
    // Whether the read marker may move. It may not if unread messages before first_id were not shown.
    enum { MARKER_UNCHECKED, MARKER_MOVES, MARKER_STAYS } marker;
    char room_uuid[UUID_TEXT_SIZE];
    bool named_guests;          // chat_name_guests has printed a notice since the last change of the room.
    bool wants_recent;          // The room's recent messages have yet to be loaded.
    uint64_t loaded_id;         // the newest of those messages, or 0
    struct chat_unread *unread; // NULL if the HTTP API cannot be used
};

// --- chat_view.c ------------------------------------------------------------------------------------------

bool chat_is_own(const struct chat *chat, const char *user);
// Prints a message. A HERALD_EDITED event replaces the line of the original, if the original was shown.
void chat_print_activity(struct chat *chat, const struct herald_event *event, bool edited);
// Replaces the line of a deleted message, if the message was shown.
void chat_print_gone(struct chat *chat, const struct herald_event *event);
void chat_print_kept(struct chat *chat,
                     const struct herald_event *event); // reports a refused edit or deletion
// These print a notice, which may contain untrusted text.
void chat_print_own(struct chat *chat, const char *text);
void chat_print_about(struct chat *chat, const char *first, const char *second, const char *third);
void chat_print_news(struct chat *chat); // prints the pending notice about the room, if there is one
void chat_show_status(struct chat *chat);
void chat_show(struct chat *chat); // also draws the input line

// --- chat_rooms.c -----------------------------------------------------------------------------------------

// Says once that guests read the current room or conversation. `list` is from GET /v1/read.
void chat_name_guests(struct chat *chat, const struct value *list);
// A session for a room that the user has changed to.
struct chat_room {
    struct live_call call;
    struct args args; // a shallow copy, which owns nothing
    struct login name;
};

// Logs in a second session, so that the current one continues if that fails. `name` is a group, a user if
// `direct`, or empty for the public stream. Prints a notice and returns NULL on failure.
struct chat_room *chat_room_open(struct chat *chat, struct str name, bool direct);
void chat_room_close(struct chat_room *room); // accepts NULL
// Announces the room of chat->call, and forgets the messages of the previous room.
void chat_room_begin(struct chat *chat);
// Prints the room's latest messages. It must be called after the subscription has begun, so that no message falls
// between the two. The caller then skips live messages up to chat->loaded_id.
void chat_load_recent(struct chat *chat);
void chat_note_shown(struct chat *chat, const struct herald_event *message); // for a stored room message
// Moves the read marker to the last message that was shown, unless that would skip unread messages.
void chat_mark_read(struct chat *chat);
void chat_list_rooms(struct chat *chat);
bool chat_is_here(const struct chat *chat, const struct value *room);   // for an entry of GET /v1/read
uint64_t chat_number_of(const struct value *object, const char *field); // 0 if the field is missing

// --- chat_unread.c ----------------------------------------------------------------------------------------

void chat_unread_open(struct chat *chat);
void chat_unread_close(struct chat *chat);
void chat_unread_reset(struct chat *chat); // after a change of room
// Advances the requests without blocking. Returns the milliseconds until the next call is due, or -1 for no limit.
int chat_unread_step(struct chat *chat);
// Appends the counts as a part of the status line, or nothing if all are 0. Returns -1 if out of memory.
int chat_unread_write(const struct chat *chat, struct buf *out);
