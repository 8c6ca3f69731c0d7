// libherald: a client of Herald's activity stream, for any event loop. herald(3).
//
// A session keeps itself logged in at one of several servers: it finds the nearest that answers, registers or
// logs in, follows redirects, and, when the connection is lost, starts over after a random wait. It has no
// threads and never blocks; the program's own loop drives it:
//
//     while (herald_next(session, &event) == 1) ...     // what has happened
//     poll herald_fd(session) for herald_events(session), at most herald_timeout(session) milliseconds
//     herald_step(session);                              // then again
//
// A session belongs to the thread that uses it; different sessions may live on different threads. Text is
// UTF-8. Nothing here prints, exits, installs a signal handler or raises SIGPIPE.
#ifndef HERALD_H
#define HERALD_H

#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

#define HERALD_API __attribute__((visibility("default")))

// --- what to be ----------------------------------------------------------------------------------------

// With TLS 1.3, a server must have its known key (herald_know), or else a certificate from a trusted authority.
enum herald_tls {
    HERALD_TLS_REMOTE = 0,           // TLS on every connection whose peer is not a loopback address
    HERALD_TLS_ON = 1,               // TLS on every connection
    HERALD_TLS_FIRST_USE = 2,        // as ON, but accepts an unknown server's key, and reports HERALD_MET
    HERALD_TLS_REMOTE_FIRST_USE = 3, // as REMOTE, with the same trust on first use
    HERALD_TLS_OFF = 4,              // plaintext, also for passwords that leave this machine
};

struct herald_options {
    size_t size;                // sizeof(struct herald_options): lets later versions add members
    const char *const *servers; // "host:port", "[v6]:port" or "host" (port 3780)
    size_t server_count;        // at least 1
    const char *user;           // NULL or "anonymous": anonymous
    const char *secret;         // of the user; NULL with a user: herald_open fails unless do_register
    int do_register;            // register the user first; without a secret one is made: HERALD_REGISTERED
    int once;                   // do not start over when the connection is lost: HERALD_ENDED instead
    // For one server to accept, and again to answer (a registration: 10,000 more). 0: 5,000.
    uint32_t connect_timeout_ms;
    // No login that lasted for so long: HERALD_ENDED. 0: never, but with `once` after one round of servers.
    uint32_t give_up_ms;
    uint32_t max_redirects; // in a row, without a stay; 0: 8
    uint32_t max_message;   // longest line accepted from a server, bytes; 0: 4 MiB
    uint32_t max_unsent;    // bytes of publications that may wait to be sent; 0: 4 MiB
    int tls;                // enum herald_tls
    const char *ca_file;    // with TLS: who may vouch for servers (PEM); NULL: those this machine trusts
    int leave_out; // a publication that its server refuses is left out: HERALD_LEFT_OUT; 0: it ends the session
    // Hear what was said while away, once, at whichever server; HERALD_PLACE comes, and events have a cursor. From where on: "" now,
    // "5m" ago, or a cursor of an earlier session. NULL: only what is said from a login on.
    const char *since;
    // Hear the user's rooms, too, and speak there (herald_publish_to). The session then logs in only at servers that have rooms, and
    // of those only where the roll is that of its first one; `since` NULL counts as "". Not for anonymous.
    int rooms;
    // Each of the following implies `rooms`. `to` (a group, "@general" or "@NAME") or `with` (a user) subscribes to that room only.
    const char *to, *with;
    int all_rooms; // also receive General, user rooms and direct messages
    int updates;   // also report HERALD_EDITED, HERALD_MARKED_READ and HERALD_ROOMS_CHANGED
    int files;     // also report the files of messages
};

typedef struct herald herald;

// Begins. The options are copied. NULL: `error` (of `capacity` bytes, may be NULL) says why in one sentence.
HERALD_API herald *herald_open(const struct herald_options *options, char *error, size_t capacity);
// Closes at once and frees; for an orderly end see herald_logout. Secrets are wiped. NULL is fine.
HERALD_API void herald_close(herald *session);

// With TLS: the key that `server` has to have, as HERALD_MET told it, or heraldd when it started. Before the
// first step, for the servers that are listed, or later. -1: herald_error says why.
HERALD_API int herald_know(herald *session, const char *server, const char *key);

// --- driving it ----------------------------------------------------------------------------------------

#define HERALD_READ  1
#define HERALD_WRITE 2

HERALD_API int herald_fd(const herald *session);     // the same for the session's whole life; never read it
HERALD_API int herald_events(const herald *session); // HERALD_READ | HERALD_WRITE: what to poll herald_fd for
// Milliseconds until herald_step is due anyway; -1: only by events. It changes: ask before each wait.
HERALD_API int herald_timeout(const herald *session);
// Does what can be done now. Call it when the descriptor is ready, when the timeout is over, and whenever you like.
HERALD_API void herald_step(herald *session);
// Steps once, waiting at most `timeout_ms` (-1: without end) for something to do: a loop for programs without
// one. A signal ends the wait; so do events that were not taken yet.
HERALD_API void herald_wait(herald *session, int timeout_ms);

// --- what happens --------------------------------------------------------------------------------------

enum herald_kind {
    HERALD_CONNECTED = 1, // server: connected and asked, not logged in yet; latency_ms: until it accepted
    HERALD_REGISTERED,    // user; text: the secret (also when it was given); server; comes once
    HERALD_LOGGED_IN,     // user; server; from now on it hears, and what was published is sent
    HERALD_ACTIVITY,      // json: the activity object, one line of text; user: its authenticated_user
    HERALD_REDIRECTED,    // server: where it is going
    HERALD_LOST,          // text: why; server: which, "" when none answered. It starts over after wait_ms
    HERALD_ENDED,         // for good: status, text. Nothing follows
    HERALD_MET,           // server; text: its key, "SHA256:...", known from now on, for nobody vouches for it
    HERALD_MISSED, // back at server; text: how many activities were missed since it was lost, in digits
    HERALD_LEFT_OUT, // json: a publication that server has refused, number: which; text: why. What follows it goes out
    // With `since`; HERALD_MISSED then comes with origin, once for each, and "" for what is not known.
    HERALD_PLACE, // cursor: it goes on from here. Before all that is heard, where the server knows cursors
    HERALD_GONE,  // origin, number: an activity that was taken back, heard or not
    HERALD_KEPT,  // origin, number: one that is not taken back, as herald_take_back has asked; text: why
    // With `rooms`; HERALD_LEFT_OUT then comes for who may not speak whatever `leave_out` is, with a code.
    HERALD_MISSED_ROOMS, // server: some of what was said in rooms may be missing; nobody tells how much, or of which
    HERALD_STORED, // key, number, json: herald_publish_keyed has succeeded. id: the message's ID, or 0 if it is live-only
    HERALD_EDITED,        // as HERALD_ACTIVITY, with the new content of an earlier room message
    HERALD_MARKED_READ,   // room or with, id: the user's read marker has moved
    HERALD_ROOMS_CHANGED, // the user's memberships or room options have changed
};

// How a session ended.
enum herald_status {
    HERALD_DONE = 0,        // as asked, by herald_logout: the server has taken everything and closed its side
    HERALD_REFUSED = 1,     // a server refused: wrong secret, taken name, a wrong message; text: its words
    HERALD_UNREACHABLE = 3, // no server answered, or redirects without end; text tells of each
    HERALD_UNKNOWN = 4,     // a connection was lost while publications, or the registration, were under way:
                            // they may have been taken. Publications that were heard back have been
    HERALD_NO_MEMORY = 5,
};

// Texts are never NULL ("" when there is nothing to say); they live until the next call of herald_next or
// herald_close. Words and names are a stranger's: make them safe before showing them.
struct herald_event {
    enum herald_kind kind;
    enum herald_status status;
    const char *server; // "host:port"
    const char *user;
    const char *text;
    const char *json;
    size_t json_len;
    uint32_t latency_ms;
    uint32_t wait_ms;
    // With `since`, where the server knows cursors:
    const char *cursor; // to go on behind this event, at any time and server; "": it has none
    const char *origin; // an activity's name, the same for everybody: the server that took it first,
    uint64_t number;    // and its number there
    uint64_t at_ms;     // when that was, in ms since 1970; 0: not known
    // With `rooms`:
    const char *
        room; // HERALD_ACTIVITY: the name of the group that it was said to, "": to everybody. HERALD_LEFT_OUT: as it was given
    const char *
        code; // HERALD_LEFT_OUT: "group_absent", "not_a_speaker", "clock_not_reached"; "": it was a wrong message
    const char *with;               // the other user of a direct message; `room` is then ""
    const char *room_uuid, *author; // the UUID of the group or other user, and the sender's UUID
    const char *key;                // HERALD_STORED, HERALD_LEFT_OUT: the idempotency key
    uint64_t id;                    // the ID of a stored room message, or 0
    // With `files`:
    const char *files; // the message's files as a JSON array of {"id","name","size"}, or "" if it has none
};

// 1: *event is the oldest that was not given yet. 0: none now. Memory is bounded: while 512 events or 1 MiB
// of them wait to be taken, the session does not read from the server.
HERALD_API int herald_next(herald *session, struct herald_event *event);

// --- what to do ----------------------------------------------------------------------------------------

// Publishes one JSON object, which is copied. It is sent when the session is logged in. What was not sent
// when a connection is lost goes out on the next one; what was sent is not sent again, unless the server has
// redirected us and cannot have taken it. 0: taken. -1: not a JSON object, too long, or the session is over
// (herald_error says which). -2: max_unsent is reached, step and try again.
HERALD_API int herald_publish(herald *session, const char *json, size_t len);
// The same for the members of one group alone; `room` is its name, in any case, or its uuid. It is never said to anybody else. -1 also:
// the session has not asked for `rooms`, or `room` is NULL or empty.
HERALD_API int herald_publish_to(herald *session, const char *room, const char *json, size_t len);
// Publishes to the room `to` or to the user `with`; the other must be NULL. After a reconnect, the session resends the message
// with the same idempotency `key` (NULL generates a key), until HERALD_STORED or HERALD_LEFT_OUT. Returns as herald_publish.
HERALD_API int herald_publish_keyed(herald *session, const char *to, const char *with, const char *key,
                                    const char *json, size_t len);
// Replaces one of the user's room messages. HERALD_EDITED or HERALD_KEPT follows. Returns as herald_take_back.
HERALD_API int herald_edit(herald *session, const char *origin, uint64_t number, const char *json,
                           size_t len);
// Moves the user's read marker in the room `to` or `with` forwards to the message `id`. Returns as herald_take_back.
HERALD_API int herald_mark_read(herald *session, const char *to, const char *with, uint64_t id);
// Takes back the activity of that name (events have it), which this user has said at the server where the session is: who heard it is
// told, and who comes later does not hear it. 0: asked; HERALD_GONE follows, or HERALD_KEPT, or neither when the connection is
// lost meanwhile. -1: it cannot be asked (herald_error). -2: not now, step and try again.
HERALD_API int herald_take_back(herald *session, const char *origin, uint64_t number);
HERALD_API size_t herald_unsent(const herald *session); // bytes
// Which publication was left out last: 1 is the first that herald_publish or herald_publish_to took; 0: none.
HERALD_API uint64_t herald_left_out(const herald *session);

// Sends the unsent messages and LOGOUT. HERALD_ENDED follows with HERALD_DONE when the server has closed its side.
// Without a login, and with nothing to send or to register, the session ends at once.
HERALD_API void herald_logout(herald *session);

HERALD_API const char *herald_error(const herald *session); // of the last call that failed; never NULL
HERALD_API const char *herald_version(void);

#ifdef __cplusplus
}
#endif
#endif
