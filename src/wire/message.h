// The messages of docs/reference/client-protocol.md and docs/reference/server-protocol.md: one table, a decoder, the encoders.
// With wire/json.c the door to yyjson.
#pragma once

#include "base/buf.h"
#include "base/err.h"
#include "base/text.h"

#include <stdbool.h>
#include <stdint.h>

// Who may send a command; the receiver's state decides the rest.
#define FROM_CLIENT 1u
#define FROM_SERVER 2u
#define FROM_EITHER 3u

// name, who sends it. HERALD is spoken between Herald servers (server-protocol.md, "Between Herald servers"), and to clients that
// have asked for it ("Clients").
#define COMMANDS(X)                                                                                          \
    X(AUTHENTICATE, FROM_SERVER)                                                                             \
    X(INVALID_MESSAGE, FROM_EITHER)                                                                          \
    X(AUTHENTICATION_FAIL, FROM_SERVER)                                                                      \
    X(LOGIN, FROM_CLIENT)                                                                                    \
    X(LOGIN_SUCCESS, 0)                                                                                      \
    X(LOGIN_FAILED, 0)                                                                                       \
    X(REDIRECT, 0)                                                                                           \
    X(LOGOUT, FROM_CLIENT)                                                                                   \
    X(ACTIVITY_MESSAGE, FROM_CLIENT)                                                                         \
    X(ACTIVITY_BROADCAST, FROM_SERVER)                                                                       \
    X(ACTIVITY_DELETE, FROM_CLIENT)                                                                          \
    X(ACTIVITY_EDIT, FROM_CLIENT)                                                                            \
    X(ROOM_READ, FROM_CLIENT)                                                                                \
    X(ROOM_MESSAGE, FROM_CLIENT)                                                                             \
    X(ROOM_BROADCAST, FROM_SERVER)                                                                           \
    X(SERVER_ANNOUNCE, FROM_SERVER)                                                                          \
    X(REGISTER, FROM_CLIENT)                                                                                 \
    X(REGISTER_SUCCESS, 0)                                                                                   \
    X(REGISTER_FAILED, 0)                                                                                    \
    X(LOCK_REQUEST, FROM_SERVER)                                                                             \
    X(LOCK_DENIED, FROM_SERVER)                                                                              \
    X(LOCK_ALLOWED, FROM_SERVER)                                                                             \
    X(HERALD, FROM_SERVER)

enum command {
#define COMMAND_ENUM(name, from) COMMAND_##name,
    COMMANDS(COMMAND_ENUM)
#undef COMMAND_ENUM
        COMMAND_COUNT
};

const char *command_name(enum command command);
unsigned command_from(enum command command);
bool command_needs_rooms(enum command command); // Only a client that has asked for rooms may send it.

#define MESSAGE_MAX_HINTS 32

// A client count sent away by REDIRECT, told to the other Herald servers so that they do not also send
// theirs there.
struct message_hint {
    struct str id; // SERVER_ANNOUNCE id of the server they were sent to
    uint32_t count;
};

// The last number that was heard (or lost) of a run of a server. 0: nothing is known of it.
struct message_run {
    struct str id;
    uint64_t last;
};

struct message_runs {
    const struct message_run *of; // NULL: the member was absent
    size_t count;
};

// One decoded command. Slices point into the parser's memory and are valid until its next use. A slice
// whose ptr is NULL was absent (or null). Which fields are set, per command:
//   AUTHENTICATE        secret; herald_id, herald_version when the peer declared itself Herald; resumes
//   INVALID_MESSAGE, *_FAILED, *_SUCCESS, AUTHENTICATION_FAIL (also spelled AUTHTENTICATION_FAIL)
//                       info (may be absent)
//   LOGIN               username; secret (absent only for anonymous); since (from where to go on)
//   REGISTER            username, secret
//   ACTIVITY_MESSAGE    username, secret (may be absent), activity
//   ACTIVITY_BROADCAST  activity; origin, sequence when the peer sent them well-formed (both or none); at_ms; to clients that
//                       asked for cursors also cursor and name
//   ACTIVITY_DELETE     name; info when it comes back
//   ACTIVITY_EDIT       name, activity
//   ROOM_MESSAGE        activity; to or with; key, thread, in_room, username and secret may be absent
//   ROOM_READ           to or with; message_id
//   ROOM_BROADCAST      as ACTIVITY_BROADCAST; to or with; author; between nodes also generation, clock and by (the run)
//   SERVER_ANNOUNCE     id, load, hostname, port; resumes
//   LOCK_REQUEST        username (may be null: a peer sends such); secret (may be absent: a peer leaves it out)
//   LOCK_DENIED         the same
//   LOCK_ALLOWED        the same; server (may be absent)
//   REDIRECT            hostname, port
//   HERALD              herald_id, herald_version (the answer to AUTHENTICATE), resumes; or heard, more; or lost; or hints; or server (who
//                       expects those it was told of); the latter two with origin (who sent them away) and
//                       sequence (the round); or id (a server that is gone); or, to clients, herald_id and
//                       herald_version with sequence (the place of what comes next), and others; to those that asked for cursors
//                       also cursor, with that or with missed or gone; to those that asked for rooms also roll with the place, or
//                       refused, code and number, or stored and key, or edited
struct message {
    enum command command;
    struct str line; // as it was given; as long as the giver keeps it
    size_t members;  // of the command object, known or not
    struct str username, secret, since, info, id, hostname, server;
    uint64_t load;             // SERVER_ANNOUNCE; at most 2^31, and 0 where it came as less
    uint16_t port;             // 1..65535
    bool port_is_text;         // it came as "4001"
    void *activity, *attached; // the parser's values of `activity`, and of a delivered message's `files`
    uint32_t herald_version;   // 0: did not declare itself Herald
    struct str herald_id, origin;
    uint64_t sequence; // 0: none
    uint64_t at_ms;    // when its first server took it; 0: not said
    struct str others; // servers with the same accounts: "host:port", with blanks between them
    struct str cursor; // where to go on behind this
    uint64_t resumes;  // not 0: it says again what was lost on the way
    struct message_runs heard, lost;
    bool more;                  // of heard comes with the next line
    struct message_run name;    // of an activity: its first server, and its number there
    struct message_run gone;    // likewise, of one that was taken back
    uint64_t by;                // by which account of this cluster it was said; 0: that is not known
    struct message_runs missed; // `last`: how many; 0: that is not known
    bool missed_rooms;          // it is of rooms, and then empty
    struct str to, with;        // the name or UUID of a group, or of the other user of a direct message
    bool has_to, has_files, has_thread; // The field (or `with`) is not null in a command that lacks it.
    uint64_t clock;                     // a database revision, as in struct live_header (room.h)
    struct str roll;                    // which one the server has
    struct str refused, code;           // why: for a person, for a program
    uint64_t number;                    // of what is refused, among all that the connection has said
    struct str room_uuid;               // the UUID of the group, or of the other user
    uint64_t read;                      // the ID at which a read marker now stands, or 0
    struct str changed;                 // what has changed for the user: "rooms"
    bool heartbeat, in_room, stores;    // `stores`: the server stores room messages and honours keys
    struct str subscription;            // the field `rooms` of a LOGIN
    struct str key;                     // the idempotency key of a room message
    const struct uuid *files;           // the IDs of the files that a ROOM_MESSAGE attaches
    size_t file_count;
    struct str author;           // the UUID of a room message's author
    uint64_t message_id, thread; // the IDs of a stored room message and of its thread's root, or 0
    uint64_t stored;             // the ID that acknowledges the message with `key`, or 0
    bool not_stored, typing;     // The message was only delivered live. For `typing`, see struct live_header.
    struct message_run edited;   // the name of the message whose new content is `activity`
    uint64_t generation;         // between nodes: the database generation of a live-only message
    struct message_hint hints[MESSAGE_MAX_HINTS];
    size_t hint_count;
};

// Decoding needs memory that is kept from one message to the next. One per thread.
struct parser;
// max_line: longest line that will be given; max_depth: deepest nesting accepted. NULL: memory is out.
struct parser *parser_open(size_t max_line, unsigned max_depth);
void parser_close(struct parser *parser); // wipes

// Decodes one line. 0, or -1 with err->text the `info` of the INVALID_MESSAGE to send: it names the fault
// and never repeats a value. Strict RFC 8259 and UTF-8; a duplicated member of the command object is a
// fault, unknown members are not. Numbers of port and load: integers, "4001", 1.0 and 1e3 are accepted.
// An activity in ACTIVITY_BROADCAST may be a JSON string that holds an object (a peer sends it so).
int message_parse(struct parser *parser, struct str line, struct message *message, struct err *err);

// Forgets (and wipes) the last message: its slices become invalid.
void parser_forget(struct parser *parser);

// --- encoders: each appends one line with its newline; -1: memory is out, `out` as before --------------

int message_write_info(struct buf *out, enum command command, const char *info); // any that carries `info`
int message_write_redirect(struct buf *out, struct str hostname, uint16_t port);
// herald_id empty: plain, as a peer that refuses extra members wants it.
int message_write_authenticate(struct buf *out, struct str secret, struct str herald_id);
int message_write_herald(struct buf *out, struct str herald_id, bool resumes);
// As many of the runs as a line may have, *taken: of one server they stand together. heard: a list of what was heard, which
// ends with the line that takes the last one; else what is lost.
#define MESSAGE_RUNS_LINE 2048 // fits into a line at every max_message
int message_write_runs(struct buf *out, bool heard, const struct message_run *runs, size_t count,
                       size_t *taken);
// `by` has sent these away in its round `round`, and: `id` expects those that it was told of.
int message_write_hints(struct buf *out, const struct message_hint *hints, size_t count, struct str by,
                        uint64_t round);
int message_write_expected(struct buf *out, struct str id, struct str by, uint64_t round);
int message_write_goodbye(struct buf *out, struct str id); // server `id` is gone, or going
// To a client: the next activity has the number `next` among those of `id`. Empty: the others are left out.
int message_write_place(struct buf *out, struct str id, uint64_t next, struct str others, struct str roll,
                        struct str cursor);
// To one that goes on by cursors. activity: the object as JSON; at_ms 0: not known. missed: `last` of each is how many.
int message_write_heard(struct buf *out, struct str cursor, uint64_t at_ms, const struct message_run *name,
                        struct str activity);
int message_write_missed(struct buf *out, struct str cursor, const struct message_run *missed, size_t count);
int message_write_gone(struct buf *out, struct str cursor, const struct message_run *name); // taken back
// info: why it is not taken back, to who has asked for it; NULL: the question.
int message_write_delete(struct buf *out, const struct message_run *name, const char *info);
int message_write_announce(struct buf *out, struct str id, uint64_t load, struct str hostname, uint16_t port,
                           bool resumes);
// command: LOCK_REQUEST, LOCK_DENIED or LOCK_ALLOWED; `secret` and `server` with ptr NULL are left out.
int message_write_lock(struct buf *out, enum command command, struct str username, struct str secret,
                       struct str server);
// Client side: LOGIN or REGISTER; `secret` with ptr NULL is left out, and so is `since` (of a LOGIN: from where to go on).
int message_write_login(struct buf *out, enum command command, struct str username, struct str secret,
                        struct str since);

#define HERALD_PROTOCOL_VERSION 1u
